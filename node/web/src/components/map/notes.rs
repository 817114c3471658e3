//! The texts beside a map: the rows that it leaves out, where it is, how exact it is, and its
//! sources.

use crate::components::text::shorten;
use dela_catalogue::language::Words;
use dela_core::site::Tiles;
use maud::{Html, html};

use super::basemap::{self, Accuracy};
use super::content::{MapData, Marker, Target};
use super::links::Links;
use super::view::View;
use crate::components::layout::Frame;
use crate::i18n::language::Localised as _;
use crate::i18n::{general, map as msg};

/// The zoom level from which the nearest town is named, and its greatest distance in kilometres.
const NEAR_ZOOM_MIN: f64 = 10.0;
const NEAR_KILOMETRES_MAX: f64 = 100.0;

/// Returns a number with the singular or the plural of a text.
pub(super) fn counted(frame: &Frame, count: usize, noun: [Words; 2]) -> String {
    frame.counted(count as u64, noun)
}

/// Returns the name of a marker's link.
pub(super) fn marker_name(frame: &Frame, marker: &Marker) -> String {
    match &marker.target {
        Target::Closer(_) => counted(frame, marker.places, [msg::CLUSTER; 2]),
        Target::Rows { name, first, rows: 1, .. } if name.is_empty() => {
            format!(
                "{} {}",
                frame.text(general::ROW_HEADING),
                frame.language.number(u64::from(*first) + 1)
            )
        }
        Target::Rows { name, rows: 1, .. } => name.clone(),
        Target::Rows { name, rows, .. } if name.is_empty() => {
            counted(frame, *rows, [general::ROWS; 2])
        }
        Target::Rows { name, rows, .. } => {
            format!("{name} ({})", counted(frame, *rows, [general::ROWS; 2]))
        }
    }
}

impl MapData {
    /// Returns its title and the sentences below it.
    pub(crate) fn texts(&self, frame: &Frame) -> (String, String) {
        if let Some(ranking) = self.ranking() {
            return (ranking.title.clone(), ranking.details.clone());
        }
        (counted(frame, self.places, msg::PLACES), self.selection.clone().unwrap_or_default())
    }

    /// States what is not drawn and why, and how many rows were turned.
    pub(super) fn undrawn(&self, frame: &Frame) -> Vec<String> {
        let counts = self.counts;
        let notes = [
            (counts.unread, msg::UNREAD),
            (counts.missing, msg::MISSING),
            (counts.unsupported, msg::UNSUPPORTED),
            (counts.implausible, msg::IMPLAUSIBLE),
            (counts.turned, msg::TURNED),
        ];

        let mut sentences = Vec::new();
        for (count, text) in notes {
            if count > 0 {
                sentences.push(counted(frame, count, text));
            }
        }
        if let Some(regions) = &self.regions
            && !regions.unplaced.is_empty()
        {
            let count = regions.unplaced.len();
            let labels = regions.unplaced.join(", ");
            sentences.push(format!(
                "{} {count} ({}).",
                frame.text(msg::NOT_PLACED),
                shorten(&labels, 200)
            ));
        }
        sentences
    }

    /// Returns whether it would be dots on a blank ground without streets.
    pub(crate) const fn needs_streets(&self) -> bool {
        !self.listed.is_empty()
    }

    /// States everything that a picture of it leaves out.
    pub(crate) fn omissions(&self, frame: &Frame) -> Vec<String> {
        let mut notes = self.undrawn(frame);
        if self.outside > 0 {
            notes.push(counted(frame, self.outside, msg::OUTSIDE));
        }
        if self.polygons.is_thinned || self.lines.is_thinned {
            notes.push(frame.text(msg::THINNED).to_owned());
        }
        notes
    }
}

/// Returns the URL of a place on a street map.
pub(super) fn street_map_url(view: &View, place: &Marker) -> String {
    let offset = (place.pixel.0 / view.size.0 - 0.5, place.pixel.1 / view.size.1 - 0.5);
    let (x, y) = view.panned(offset).position();
    format!("https://www.openstreetmap.org/?mlat={y:.5}&mlon={x:.5}&zoom=17")
}

/// Lists the places of a town, each with a link to its rows and to a street map.
pub(super) fn place_list(
    frame: &Frame,
    data: &MapData,
    view: &View,
    links: Option<&Links>,
) -> Html {
    let window = links.and_then(|links| links.window);
    html! {
        ul.place-list { @for place in &data.listed { li {
            @let name = marker_name(frame, place);
            @match links {
                Some(links) => a href=(links.target(&place.target)) target=[window] rel="nofollow" { (name) },
                None => span { (name) },
            }
            a.quiet href=(street_map_url(view, place)) target=[window] { (frame.text(msg::ON_STREET_MAP)) span.hidden { ": " (name) } }
        } } }
        @if data.places > data.listed.len() {
            p.rests { (counted(frame, data.places - data.listed.len(), [msg::NOT_LISTED; 2])) }
        }
    }
}

/// States how many places are outside the view, and lists the strays.
pub(super) fn outside_notes(frame: &Frame, data: &MapData, links: Option<&Links>) -> Html {
    let noun = if data.is_chosen { msg::OUTSIDE } else { msg::STRAYS };
    // A wide screen also shows the sides, so the style sheet picks one of two counts.
    let counts = if links.is_some() && data.outside_sides < data.outside {
        vec![(data.outside, "rests without-sides"), (data.outside_sides, "rests with-sides")]
    } else {
        vec![(data.outside, "rests")]
    };

    html! {
        @for (count, class) in counts.into_iter().filter(|(count, _)| *count > 0) {
            p class=(class) {
                (counted(frame, count, noun))
                @if let Some(links) = links {
                    " " a href=(links.view(data.whole)) rel="nofollow" { (frame.text(msg::SHOW_ALL)) }
                }
            }
        }
        @if !data.strays.is_empty() {
            ul.strays.without-sides[data.outside_sides < data.outside] {
                @for stray in &data.strays {
                    li {
                        @if let Some(links) = links {
                            a href=(links.target(&stray.target)) target=[links.window] rel="nofollow" { (marker_name(frame, stray)) }
                        } @else {
                            (marker_name(frame, stray))
                        }
                    }
                }
                @if data.outside > data.strays.len() {
                    li { (counted(frame, data.outside - data.strays.len(), [msg::MORE; 2])) }
                }
            }
        }
    }
}

/// States where a close view is, and warns if the coast is imprecise or shapes are omitted.
pub(super) fn view_notes(
    frame: &Frame,
    data: &MapData,
    view: &View,
    tiles: Option<&Tiles>,
) -> Html {
    let accuracy = tiles.is_none().then(|| basemap::accuracy(view));
    let nearby_town = basemap::nearest_town(view)
        .filter(|(_, distance)| view.zoom >= NEAR_ZOOM_MIN && *distance <= NEAR_KILOMETRES_MAX);
    html! {
        @if data.polygons.is_thinned || data.lines.is_thinned { p.rests { (frame.text(msg::THINNED)) } }
        @if let Some((town, distance)) = nearby_town {
            p.quiet.rests {
                (frame.text(msg::CENTRE_IS)) " " (frame.language.decimal(distance.max(1.0), 0)) " "
                (frame.text(msg::KILOMETRES_FROM)) " " (town) "."
            }
        }
        @if accuracy == Some(Accuracy::Approximate) {
            p.quiet.rests {
                (frame.text(msg::APPROXIMATE)) " " (basemap::error_kilometres(view)) " "
                (frame.text(msg::KILOMETRES_OR_MORE))
            }
        }
        @if accuracy == Some(Accuracy::Hidden) { p.quiet.rests { (frame.text(msg::TOO_COARSE)) } }
    }
}

/// Credits the sources of the background.
pub(super) fn credit(frame: &Frame) -> Html {
    html! { p.quiet.credit { (frame.text(msg::CREDIT)) } }
}

fn tile_credit(tiles: &Tiles) -> Html {
    html! { @match tiles.licence_url() {
        Some(url) => a href=(url) target="_blank" { (tiles.attribution()) },
        None => (tiles.attribution()),
    } }
}

/// Shows the button that loads or hides the streets, and says where they come from.
pub(super) fn streets_button(frame: &Frame, data: &MapData, tiles: &Tiles, links: &Links) -> Html {
    let (_, host) = tiles.origin().split_once("//").unwrap_or_default();
    html! {
        p.streets {
            a.button.second[links.has_streets] href=(links.other_background(data.chosen_view(), data.card_row())) rel="nofollow" {
                (frame.text(if links.has_streets { msg::HIDE_STREETS } else { msg::SHOW_STREETS }))
            }
            small.quiet {
                @if links.has_streets { (tile_credit(tiles)) } @else { (frame.text(msg::LOADED_FROM)) " " (host) }
            }
        }
    }
}
