//! A table of data, which becomes a list of labelled cards where its columns do not fit.
//!
//! CSS cannot detect overflow, so the width that the table needs is estimated here and stated in a
//! class. A container query in `tables.css` compares it with the available width.
//!
//! Invariant: every value is visible without scrolling sideways, also without JavaScript. The markup
//! is a table in both layouts.

use maud::{Markup, html};

/// A width in hundredths of a rem.
type Width = usize;

/// The widths in rem that `tables.css` has a class for. They include those of a phone (21), a
/// dataset's main column (45) and a whole page (69).
const STEPS: [usize; 21] =
    [14, 17, 19, 21, 23, 26, 29, 32, 35, 38, 41, 45, 49, 53, 57, 61, 65, 69, 75, 81, 110];

/// The width of a phone, in rem.
const PHONE: usize = 21;

/// The padding of a cell, and the border of the table.
const PADDING: Width = 100;
const BORDER: Width = 15;

/// The font size of a table, in hundredths of a rem.
const FONT_SIZE: Width = 92;

/// The least width of a cell with a mark or a note, and the width of the mark.
const MARKED_MIN: Width = 600;
const MARK: Width = 100;

/// The widest values of each size. A short one fits one field of a card.
const SHORT_MAX: Width = 900;
const PHRASE_MAX: Width = 1_800;
const SENTENCE_MAX: Width = 3_600;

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
}

/// The heading of a column.
pub(crate) struct Column {
    name: String,
    note: Option<String>,
    flow: Flow,
    link: Option<Markup>,
    order: Option<&'static str>,
}

impl Column {
    pub(crate) fn new(name: String, flow: Flow) -> Self {
        Self { name, note: None, flow, link: None, order: None }
    }

    /// Adds a unit or a period, which follows the name in parentheses.
    pub(crate) fn with_note(self, note: Option<&str>) -> Self {
        let note = note.filter(|note| !note.is_empty()).map(|note| format!("({note})"));
        Self { note, ..self }
    }

    /// Shows a link in place of the name. `descends` is set if the rows are sorted by this column.
    pub(crate) fn sorted_by(self, link: Markup, descends: Option<bool>) -> Self {
        let order = descends.map(|descends| if descends { "descending" } else { "ascending" });
        Self { link: Some(link), order, ..self }
    }

    /// Returns the name with its note.
    pub(crate) fn label(&self) -> String {
        match &self.note {
            Some(note) => format!("{} {note}", self.name),
            None => self.name.clone(),
        }
    }
}

/// A cell of a row.
pub(crate) struct Cell {
    /// The visible value, by which the cell is measured.
    text: String,
    content: Markup,
    is_heading: bool,
    is_marked: bool,
}

impl Cell {
    pub(crate) fn new(text: String, content: Markup) -> Self {
        Self { text, content, is_heading: false, is_marked: false }
    }

    pub(crate) fn plain(text: String) -> Self {
        let content = html! { (text) };
        Self::new(text, content)
    }

    /// Makes it the heading of its row.
    pub(crate) fn heading(self) -> Self {
        Self { is_heading: true, ..self }
    }

    /// Leaves room for a mark or a short note beside the value.
    pub(crate) fn marked(self, is_marked: bool) -> Self {
        Self { is_marked, ..self }
    }

    fn is_blank(&self) -> bool {
        self.content.0.trim().is_empty()
    }

    /// Returns the width that the cell needs for a text of this width.
    fn room(&self, text: Width) -> Width {
        if self.is_marked { (text + MARK).max(MARKED_MIN) } else { text }
    }
}

/// The measurements of a column.
struct Extent {
    /// The classes of its cells.
    class: Option<String>,
    /// The least width at which it is readable.
    least: Width,
    /// Its least width if texts break within words.
    tight: Width,
}

impl Extent {
    fn new<'a>(column: &Column, cells: impl Iterator<Item = &'a Cell>) -> Self {
        let (mut line, mut word) = (0, 0);
        for cell in cells {
            line = line.max(cell.room(text_width(&cell.text)));
            word = word.max(cell.room(longest_word(&cell.text)));
        }
        // The least widths are those in `tables.css`. They keep long texts to a few lines, and only
        // the longest texts break within words, as URLs must.
        let (size, wrapped) = match line {
            _ if line <= SHORT_MAX => (None, word),
            _ if line <= PHRASE_MAX => (Some("phrase"), word.max(700)),
            _ if line <= SENTENCE_MAX => (Some("sentence"), 1_100),
            _ => (Some("paragraph"), 1_700),
        };
        let (flow, least) = match column.flow {
            Flow::Amount => (Some("amount"), line),
            Flow::Brief => (Some("brief"), line),
            // A single word such as `A-061` would wrap at its hyphen.
            Flow::Text if line == word && line <= PHRASE_MAX => (Some("brief"), line),
            Flow::Text => (None, wrapped),
        };
        let class = [flow, size].into_iter().flatten().collect::<Vec<_>>().join(" ");
        Self {
            class: (!class.is_empty()).then_some(class),
            least: least.max(longest_word(&column.label())) + PADDING,
            tight: if flow.is_some() { line.max(300) } else { wrapped.min(800) } + PADDING / 2,
        }
    }
}

/// Estimates the width of a text in a wide font, so that it also fits in the usual ones.
fn text_width(text: &str) -> Width {
    let character = |character: char| -> Width {
        match character {
            'i' | 'j' | 'l' | 'I' | 'J' | ' ' | '\u{a0}' | '.' | ',' | '\'' => 32,
            'f' | 'r' | 't' | '-' | ':' | ';' | '/' | '(' | ')' => 41,
            'c' | 's' | 'z' | '_' => 55,
            'm' | 'W' | '%' | '@' => 100,
            'w' | 'M' | '−' | '+' | '=' | '<' | '>' | '#' | '&' => 86,
            _ if character.is_ascii_digit() || character.is_ascii_lowercase() => 64,
            'à'..='ž' => 64,
            ' '..='Þ' => 76,
            _ => 100,
        }
    };
    text.chars().map(character).sum::<Width>() * FONT_SIZE / 100
}

fn longest_word(text: &str) -> Width {
    text.split_ascii_whitespace().map(text_width).max().unwrap_or(0)
}

/// Rows below their headings.
pub(crate) struct DataTable<'a> {
    /// The name of the table for screen readers.
    name: &'a str,
    columns: Vec<Column>,
    rows: Vec<Vec<Cell>>,
    caption: Option<&'a str>,
    id: Option<&'a str>,
    tools: Option<Markup>,
}

impl<'a> DataTable<'a> {
    pub(crate) fn new(name: &'a str, columns: Vec<Column>, rows: Vec<Vec<Cell>>) -> Self {
        Self { name, columns, rows, caption: None, id: None, tools: None }
    }

    pub(crate) fn with_caption(self, caption: &'a str) -> Self {
        Self { caption: Some(caption).filter(|text| !text.is_empty()), ..self }
    }

    /// Adds an id for links, and the controls that replace the headings' links above cards.
    pub(crate) fn with_tools(self, id: &'a str, tools: Markup) -> Self {
        Self { id: Some(id), tools: Some(tools), ..self }
    }

    fn extents(&self) -> Vec<Extent> {
        let cells = |place: usize| self.rows.iter().filter_map(move |row| row.get(place));
        self.columns.iter().enumerate().map(|(place, it)| Extent::new(it, cells(place))).collect()
    }

    pub(crate) fn show(&self) -> Markup {
        let extents = self.extents();
        let step = step(&extents);
        // A few columns stay a table on a phone, in smaller type.
        let is_tight = step.is_none_or(|it| it > PHONE)
            && extents.len() <= 6
            && extents.iter().map(|it| it.tight).sum::<Width>() <= PHONE * 115;
        let class = match step {
            _ if is_tight => format!("records tight needs-{PHONE}"),
            Some(step) => format!("records needs-{step}"),
            None => "records".to_owned(),
        };
        // The narrowest tables never become cards.
        let has_labels = step != STEPS.first().copied();
        let label = |column: &Column| has_labels.then(|| column.label());
        let labels: Vec<Option<String>> = self.columns.iter().map(label).collect();
        html! {
            div class=(class) id=[self.id] {
                @if let Some(tools) = self.tools.as_ref().filter(|_| has_labels) { div.card-tools { (tools) } }
                div.rows role="region" tabindex="0" aria-label=(self.name) {
                    table {
                        @if let Some(text) = self.caption { caption { (text) } }
                        thead { tr { @for column in &self.columns { (heading(column, has_labels)) } } }
                        tbody { @for row in &self.rows { tr {
                            @for ((cell, extent), label) in row.iter().zip(&extents).zip(&labels) {
                                @if cell.is_heading {
                                    th class=[&extent.class] data-th=[label] scope="row" { (cell.content) }
                                } @else if cell.is_blank() {
                                    td {}
                                } @else {
                                    td class=[&extent.class] data-th=[label] { (cell.content) }
                                }
                            }
                        } } }
                    }
                }
            }
        }
    }
}

/// Returns the first step in which the columns fit, if there is one.
fn step(extents: &[Extent]) -> Option<usize> {
    let needed = BORDER + extents.iter().map(|extent| extent.least).sum::<Width>();
    STEPS.into_iter().find(|step| step * 100 >= needed)
}

/// Shows a heading. Above cards, its link is hidden, and screen readers get the plain name.
fn heading(column: &Column, has_cards: bool) -> Markup {
    html! {
        th class=[(column.flow == Flow::Amount).then_some("amount")] scope="col" aria-sort=[column.order] {
            @if let Some(link) = &column.link {
                (link)
                @if has_cards { span.card-heading { (column.name) } }
            } @else {
                (column.name)
            }
            @if let Some(note) = &column.note { " " span.quiet { (note) } }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn table(flow: Flow, row: &[&str]) -> DataTable<'static> {
        let columns = row.iter().map(|_| Column::new("Ort".to_owned(), flow)).collect();
        let cells = row.iter().map(|text| Cell::plain((*text).to_owned())).collect();
        DataTable::new("Orter", columns, vec![cells])
    }

    #[test]
    fn the_style_sheet_has_every_step() {
        let style = include_str!("../assets/style/tables.css");
        assert!(style.contains(&format!(".needs-{} {{ container-type: normal; }}", STEPS[0])));
        for step in &STEPS[1..] {
            let rule = format!(".needs-{step} {{ font-size: {}.{}rem; }}", step / 10, step % 10);
            assert!(style.contains(&rule), "{rule}");
        }
    }

    #[test]
    fn texts_wrap_and_numbers_do_not() {
        let row = ["123 456 789 012"; 3];
        assert_eq!(step(&table(Flow::Text, &row).extents()), Some(14));
        assert_eq!(step(&table(Flow::Amount, &row).extents()), Some(29));
        assert_eq!(step(&table(Flow::Amount, &["123 456"; 60]).extents()), None);
    }

    #[test]
    fn only_cells_that_may_be_shown_in_a_card_have_a_label() {
        assert!(!table(Flow::Text, &["Åby"]).show().into_string().contains("data-th"));
        let wide = table(Flow::Brief, &["2025-01-01", " ", "2025-01-02", "2025-01-03"]).show();
        assert_eq!(wide.0.matches("data-th=\"Ort\"").count(), 3, "{}", wide.0);
        assert!(wide.0.contains("<td></td>"), "{}", wide.0);
    }
}
