//! A table of data, which scrolls sideways under its headings where its columns do not fit.
//!
//! Invariant: a wide table scrolls inside its frame, also without JavaScript. The page itself does
//! not.

use maud::{Html, ToHtml, html};

use super::html_source::HtmlSource as _;

/// How the values of a column are set.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Flow {
    /// Numbers, which are right-aligned and do not wrap.
    Amount,
    /// Dates, codes and other short values, which do not wrap.
    Brief,
    Text,
}

impl Flow {
    /// Returns the flow for a type in an edition's outline.
    pub(crate) fn of_kind(kind: &str) -> Self {
        match kind {
            "number" => Self::Amount,
            "date" | "code" | "boolean" => Self::Brief,
            _ => Self::Text,
        }
    }

    const fn class(self) -> Option<&'static str> {
        match self {
            Self::Amount => Some("amount"),
            Self::Brief => Some("brief"),
            Self::Text => None,
        }
    }
}

/// The narrowest screen that shows a column.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Screen {
    Phone,
    Tablet,
    Laptop,
}

impl Screen {
    /// Returns the class that hides an element on narrower screens.
    pub(crate) const fn class(self) -> Option<&'static str> {
        match self {
            Self::Phone => None,
            Self::Tablet => Some("tablet"),
            Self::Laptop => Some("laptop"),
        }
    }
}

/// The heading of a column.
pub(crate) struct Column {
    name: Html,
    note: Option<String>,
    flow: Flow,
    order: Option<&'static str>,
    screen: Screen,
}

impl Column {
    pub(crate) fn new(name: impl ToHtml, flow: Flow) -> Self {
        Self { name: name.to_html(), note: None, flow, order: None, screen: Screen::Phone }
    }

    pub(crate) fn shown_from(self, screen: Screen) -> Self {
        Self { screen, ..self }
    }

    /// Returns the classes of a cell with this flow.
    fn classes(&self, flow: Flow) -> Option<String> {
        let classes: Vec<_> = flow.class().into_iter().chain(self.screen.class()).collect();
        (!classes.is_empty()).then(|| classes.join(" "))
    }

    /// Adds a unit or a period, which follows the name in parentheses.
    pub(crate) fn with_note(self, note: Option<&str>) -> Self {
        let note = note.filter(|note| !note.is_empty()).map(|note| format!("({note})"));
        Self { note, ..self }
    }

    /// Sets whether the rows are sorted by this column, and in which direction.
    pub(crate) fn sorted(self, descends: Option<bool>) -> Self {
        let order = descends.map(|descends| if descends { "descending" } else { "ascending" });
        Self { order, ..self }
    }

    fn heading_cell(&self) -> Html {
        let flow = if self.flow == Flow::Amount { Flow::Amount } else { Flow::Text };
        html! {
            th class=[self.classes(flow)] scope="col" aria-sort=[self.order] {
                (self.name)
                @if let Some(note) = &self.note { " " span.quiet { (note) } }
            }
        }
    }

    fn body_cell(&self, cell: &Cell) -> Html {
        html! {
            @if cell.is_heading {
                th class=[self.classes(self.flow)] scope="row" { (cell.content) }
            } @else if cell.content.source().trim().is_empty() {
                td class=[self.screen.class()] {}
            } @else {
                td class=[self.classes(self.flow)] { (cell.content) }
            }
        }
    }
}

/// A cell of a row.
pub(crate) struct Cell {
    content: Html,
    is_heading: bool,
}

impl Cell {
    pub(crate) fn new(content: impl ToHtml) -> Self {
        Self { content: content.to_html(), is_heading: false }
    }

    /// Makes it the heading of its row.
    pub(crate) fn heading(self) -> Self {
        Self { is_heading: true, ..self }
    }
}

/// Rows below their headings.
pub(crate) struct DataTable<'a> {
    /// The name of the table for screen readers.
    name: &'a str,
    columns: Vec<Column>,
    rows: Vec<Vec<Cell>>,
    caption: Option<&'a str>,
    /// The row that is opened, and what is shown below it.
    opened: Option<(usize, Html)>,
}

impl<'a> DataTable<'a> {
    pub(crate) const fn new(name: &'a str, columns: Vec<Column>, rows: Vec<Vec<Cell>>) -> Self {
        Self { name, columns, rows, caption: None, opened: None }
    }

    pub(crate) fn with_opened(self, opened: Option<(usize, Html)>) -> Self {
        Self { opened, ..self }
    }

    pub(crate) fn with_caption(self, caption: &'a str) -> Self {
        Self { caption: Some(caption).filter(|text| !text.is_empty()), ..self }
    }

    pub(crate) fn show(&self) -> Html {
        html! {
            div.rows role="region" tabindex="0" aria-label=(self.name) {
                table {
                    @if let Some(text) = self.caption { caption { (text) } }
                    thead { tr { @for column in &self.columns { (column.heading_cell()) } } }
                    tbody { @for (number, row) in self.rows.iter().enumerate() {
                        @let opened = self.opened.as_ref().filter(|(opened, _)| *opened == number);
                        tr id=[opened.map(|_| "open")] {
                            @for (cell, column) in row.iter().zip(&self.columns) { (column.body_cell(cell)) }
                        }
                        @if let Some((_, content)) = opened {
                            tr.opened { td colspan=(self.columns.len()) { (content) } }
                        }
                    } }
                }
            }
        }
    }
}
