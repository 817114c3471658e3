//! The form that chooses the columns of a table page.
//!
//! Invariant: if the page leaves out columns, it states how many it shows.

use dela_tables::{BETWEEN, Field};
use maud::{Html, html};

use super::listing::Listing;
use super::sheet::{TableView, is_column_choice};
use super::{COLUMNS_SHOWN, number};
use crate::components::data_table::Screen;
use crate::components::layout::Frame;
use crate::components::visualisation::options::WIDE;
use crate::i18n::{general, table as msg};

/// A table with at most this many columns needs no choice.
const FEW: usize = 4;

/// The most columns that the form offers. The URL can name all of them.
const OFFERED_MAX: usize = 2 * COLUMNS_SHOWN;

pub(super) fn has_choice(sheet: &TableView) -> bool {
    sheet.non_empty_pairs().any(|(name, _)| is_column_choice(name))
}

/// Shows the form, unless the rows are grouped. No ticked box means all columns.
pub(super) fn form(frame: &Frame, sheet: &TableView, listing: &Listing) -> Html {
    if listing.request.is_grouped() || sheet.fields().nth(FEW).is_none() {
        return html! {};
    }
    let chosen: &[Field] = if has_choice(sheet) { &listing.fields } else { &[] };
    let kept = sheet.non_empty_pairs().chain(sheet.chart.pairs());
    let kept = kept.filter(|(name, _)| !is_column_choice(name));
    html! {
        details.column-choice {
            summary { (frame.text(msg::CHOOSE_COLUMNS)) }
            form method="get" action=(format!("{}#rows", sheet.path())) {
                (sheet.hidden_fields(frame, kept))
                fieldset {
                    legend { (frame.text(msg::CHOOSE_COLUMNS_HINT)) }
                    @for field in sheet.fields().take(OFFERED_MAX) {
                        @let is_chosen = chosen.iter().any(|other| other.key() == field.key());
                        label {
                            input type="checkbox" name="_col" value=(column_parameter_value(field)) checked[is_chosen];
                            (sheet.title(field))
                        }
                    }
                }
                p.buttons { button.button type="submit" { (frame.text(general::SHOW)) } }
            }
        }
    }
}

/// Returns the value that names a column. The separator keeps a key with commas whole.
fn column_parameter_value(field: &Field) -> String {
    let key = field.key();
    if key.contains(',') { format!("{key}{BETWEEN}") } else { key.to_owned() }
}

/// States how many of the columns are shown, if some are not, and links to all of them.
pub(super) fn shown_count_note(frame: &Frame, sheet: &TableView, listing: &Listing) -> Html {
    let shown = listing.fields.len();
    let all = sheet.fields().count();
    html! {
        @if !listing.request.is_grouped() && shown < all {
            p.quiet.rests {
                (count(frame, shown, all))
                @if has_choice(sheet) {
                    @let link = sheet.link(frame, |name, _| !is_column_choice(name), None);
                    " " a href=(format!("{link}#rows")) { (frame.text(msg::ALL_COLUMNS)) }
                }
            }
        }
    }
}

/// States how many columns fit each screen that has no room for all, and links to all of them.
pub(super) fn fitted_count_notes(
    frame: &Frame,
    sheet: &TableView,
    screens: &[Option<Screen>],
) -> Html {
    let link = sheet.link_with(frame, [(WIDE, "on")]);
    let widths =
        [(Screen::Phone, "on-phone"), (Screen::Tablet, "on-tablet"), (Screen::Laptop, "on-laptop")];
    html! {
        @for (width, class) in widths {
            @let shown = screens.iter().flatten().filter(|screen| **screen <= width).count();
            @if shown < screens.len() { p class=(class) {
                a href={ (link) "#rows" } rel="nofollow" { (frame.text(msg::ALL_COLUMNS)) }
                " (" (shown) " " (frame.text(general::OF)) " " (screens.len()) " " (frame.text(msg::ARE_SHOWN)) ")"
            } }
        }
    }
}

/// Returns the sentence that counts the columns.
pub(crate) fn count(frame: &Frame, shown: usize, all: usize) -> String {
    let shown = number(frame, shown);
    let all = number(frame, all);
    format!("{} {shown} {} {all}.", frame.text(msg::COLUMNS_SHOWN), frame.text(general::OF))
}
