//! Simple tables and their heading rows.

use dela_catalogue::language::Words;
use maud::{Html, html};

use super::layout::Frame;

/// The heading of a column, by the column's style.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Heading {
    Plain(Words),
    /// Right-aligned.
    Number(Words),
    /// Hidden on narrow screens.
    Optional(Words),
    /// A bar with a percentage.
    Share(Words),
}

/// Returns the `thead` of a table.
pub(crate) fn headings(frame: &Frame, columns: impl IntoIterator<Item = Heading>) -> Html {
    let cells = columns.into_iter().map(|column| match column {
        Heading::Plain(name) => (name, None),
        Heading::Number(name) => (name, Some("number")),
        Heading::Optional(name) => (name, Some("later")),
        Heading::Share(name) => (name, Some("share")),
    });
    html! {
        thead { tr { @for (name, class) in cells { th class=[class] scope="col" { (frame.text(name)) } } } }
    }
}

/// Returns a table that scrolls sideways on narrow screens.
pub(crate) fn scrolling_table(
    frame: &Frame,
    columns: impl IntoIterator<Item = Heading>,
    rows: &Html,
) -> Html {
    html! { div.scroll { table { (headings(frame, columns)) tbody { (rows) } } } }
}
