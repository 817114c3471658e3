//! The card that opens on the map when a place is tapped.

use maud::{Html, html};

use super::content::{MapData, Marker, Target};
use super::links::Links;
use super::notes;
use super::view::View;
use crate::components::layout::Frame;
use crate::i18n::{general, map as msg};

impl MapData {
    /// Returns the marker that the visitor has tapped, if the map still has it.
    fn tapped(&self) -> Option<&Marker> {
        let mut all = self.markers.iter().chain(self.sides.iter().flatten());
        all.find(|marker| self.is_tapped(marker))
    }

    pub(super) fn is_tapped(&self, marker: &Marker) -> bool {
        matches!(marker.target, Target::Rows { first, .. } if Some(first) == self.place)
    }

    /// Returns the position in the table of the row whose card is open.
    pub(crate) fn card_row(&self) -> Option<u32> {
        self.tapped().and(self.place)
    }
}

/// Shows the card in the half of the map that its place is not in.
pub(super) fn show(frame: &Frame, data: &MapData, view: &View, links: &Links) -> Html {
    let Some(marker) = data.tapped() else { return html! {} };
    let Target::Rows { rows, .. } = marker.target else { return html! {} };
    let name = notes::marker_name(frame, marker);
    let is_in_view = data.markers.iter().any(|candidate| data.is_tapped(candidate));
    let is_in_lower_half = marker.pixel.1 > view.size.1 / 2.0;
    let other_fields = data.card.iter().filter(|(_, value)| *value != name);
    html! {
        section.place-card.high[is_in_lower_half] tabindex="0" aria-label=(name) {
            p {
                strong { (name) }
                a href=(links.card(data.chosen_view(), None)) rel="nofollow" { (frame.text(msg::CLOSE)) }
            }
            @if rows > 1 { p.quiet { (frame.text(msg::FIRST_OF_ROWS)) } }
            dl.record { @for (title, value) in other_fields { div { dt { (title) } dd { (value) } } } }
            p {
                a href=(links.target(&marker.target)) target=[links.window] rel="nofollow" {
                    (frame.text(msg::IN_TABLE))
                    @if rows > 1 { " (" (notes::counted(frame, rows, [general::ROWS; 2])) ")" }
                }
                @if is_in_view {
                    a href=(notes::street_map_url(view, marker)) target=[links.window] { (frame.text(msg::AT_OPENSTREETMAP)) }
                }
            }
        }
    }
}
