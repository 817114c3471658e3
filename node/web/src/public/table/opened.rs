//! A row that is opened to show all its values, each with the links that filter by it.

use dela_tables::{Field, Kind};
use maud::{Html, html};

use super::listing::{Cell, Listing};
use super::sheet::TableView;
use super::{PAGED_FROM, number, paging_pin};
use crate::components::drill::{Drill, Parameter};
use crate::components::layout::Frame;
use crate::i18n::{general, groups, table as msg};
use crate::public::dataset::reading;

/// The parameter with the position of the opened row in the result. No link keeps it.
pub(super) const OPEN: &str = "_open";

/// Puts the rows in the form that their buttons submit. A link in each row would repeat the whole query.
pub(super) fn form(frame: &Frame, sheet: &TableView, listing: &Listing, rows: &Html) -> Html {
    html! {
        form method="get" action=(format!("{}#open", sheet.path())) {
            (sheet.hidden_fields(frame, sheet.non_empty_pairs().chain(sheet.chart.pairs())))
            @if listing.after > 0 {
                input type="hidden" name="_after" value=(listing.after);
                input type="hidden" name=(PAGED_FROM) value=(paging_pin(&sheet.table));
            }
            (rows)
        }
    }
}

/// Returns the button that opens or closes the row at a position in the result.
pub(super) fn button(frame: &Frame, sheet: &TableView, position: usize) -> Html {
    let name = |verb| {
        format!("{} {} {}", frame.text(verb), frame.text(general::ROW), number(frame, position + 1))
    };
    html! {
        @if sheet.open_row == Some(position) {
            button.close formaction=(format!("{}#rows", sheet.path())) aria-label=(name(msg::CLOSE)) {}
        } @else {
            button name=(OPEN) value=(position) aria-label=(name(msg::OPEN)) {}
        }
    }
}

/// Lists the values of a row.
pub(super) fn values(frame: &Frame, sheet: &TableView, listing: &Listing, row: &[Cell]) -> Html {
    html! {
        dl.record { @for (field, cell) in listing.fields.iter().zip(row) {
            @let text = text(sheet, field, cell);
            div {
                dt { (sheet.title(field)) }
                dd {
                    span { @if text.is_empty() { "–" } @else { (reading::cell(frame, &text, cell.is_odd)) } }
                    @if cell.is_whole && !text.is_empty() && field.column().kind() != Kind::Geometry {
                        (filter_links(frame, sheet, field, cell))
                    }
                }
            }
        } }
    }
}

/// Returns a value with its unit, as people read it.
pub(super) fn text(sheet: &TableView, field: &Field, cell: &Cell) -> String {
    let shown = sheet.decimals.show(field.key(), sheet.wording(field, &cell.text), cell.is_odd);
    let is_bare_number = shown.ends_with(|last: char| last.is_ascii_digit()) && !cell.is_odd;
    match field.column().unit() {
        Some(unit) if is_bare_number => format!("{shown} {unit}"),
        _ if cell.is_whole => shown.trim().to_owned(),
        _ => format!("{shown}…"),
    }
}

fn filter_links(frame: &Frame, sheet: &TableView, field: &Field, cell: &Cell) -> Html {
    let Drill { selecting, excluding } = Drill::of_value(field.key(), &cell.text);
    let is_active = |(name, value): &Parameter| {
        sheet.non_empty_pairs().any(|pair| pair == (name.as_str(), value.as_str()))
    };
    let links = [(selecting.first(), groups::SHOW_ONLY), (excluding.as_ref(), groups::EXCLUDE)];
    html! {
        @if !selecting.iter().any(is_active) { span.narrowing {
            @for (filter, verb) in links { @if let Some((name, value)) = filter {
                @let link = sheet.link_with(frame, [(name.as_str(), value.as_str())]);
                a href={ (link) "#result" } rel="nofollow" {
                    (frame.text(verb)) span.hidden { " " (sheet.title(field)) }
                }
            } }
        } }
    }
}
