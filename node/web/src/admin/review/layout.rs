//! The corrections that decide where a table is: its sheet, encoding, delimiter, header and notes.
//!
//! Invariant: another header gives other columns, so it discards the columns and the chart.

use dela_catalogue::language::Words;
use dela_tables::schema::{Dialect, TableSchema};
use dela_tables::{HeadRow, Kind, TableFile};
use maud::{Html, html};

use super::edits::Effect;
use super::form::Form;
use super::{coordinates, range};
use crate::admin::auth::Fields;
use crate::admin::field::Input;
use crate::admin::waiting::{WaitingFile, layout_only};
use crate::components::text::shorten;
use crate::i18n::redaction::LAYOUT_FIXED;
use crate::i18n::{general, review as msg};
use crate::public::table::truncate;

/// The encodings that are offered, by their labels in a dialect.
const ENCODINGS: [(&str, Words); 8] = [
    ("utf-8", msg::UTF_8),
    ("windows-1252", msg::WESTERN),
    ("windows-1250", msg::CENTRAL),
    ("windows-1257", msg::BALTIC),
    ("windows-1251", msg::CYRILLIC),
    ("utf-16le", msg::UTF_16),
    ("macintosh", msg::MAC),
    ("ibm850", msg::DOS),
];

/// The delimiters that are offered, by their names in the form.
const DELIMITERS: [(&str, char, Words); 6] = [
    ("semicolon", ';', msg::SEMICOLON),
    ("comma", ',', msg::COMMA),
    ("tab", '\t', msg::TAB),
    ("bar", '|', msg::BAR),
    ("space", ' ', msg::SPACE),
    ("none", '\0', msg::ONE_COLUMN),
];

/// How many characters of a row identify it in a list of choices.
const ROW_LABEL_CHARS_MAX: usize = 40;

/// How many cells of the table's last row are quoted.
const LAST_ROW_CELLS: usize = 4;

/// Shows the fields that decide where the table in view is.
pub(super) fn panel(form: &Form<'_>) -> Html {
    let Some(schema) = form.schema() else { return html! {} };
    form.panel(form.text(msg::CORRECT), "show", &html! {
        (main_table(form))
        @if form.file.read.redacted().is_some() { p.quiet { (form.text(LAYOUT_FIXED)) } } @else {
            p.hint { (form.text(msg::LAYOUT_HINT)) }
            (encoding_and_delimiter_fields(form, &schema.dialect))
            (range::field(form, &schema.dialect))
            (row_fields(form, &schema.dialect))
        }
        (coordinates::field(form, schema))
        p { (super::button(form.ui, "plain", "start-over", &form.text(msg::START_OVER))) }
    })
}

/// Applies those fields. `read` is the dialect that the table was last read by.
pub(super) fn apply(
    schema: &mut TableSchema,
    read: &Dialect,
    table: Option<&TableFile>,
    fields: &Fields,
    effect: &mut Effect,
) {
    set_encoding_and_delimiter(schema, read, fields);
    range::apply(schema, read, fields, effect);
    set_rows(schema, read, table, fields);
}

/// The list that chooses the main table of a file with several.
fn main_table(form: &Form<'_>) -> Html {
    let sheets = form.sheets.iter().enumerate();
    let tables: Vec<_> = sheets
        .filter_map(|(at, sheet)| Some((sheet.table?.to_string(), sheet.label(at))))
        .collect();
    html! { @if tables.len() > 1 { (form.select(Input::new("table", msg::MAIN_TABLE, "0"), &tables)) } }
}

/// Returns the schema of the table that is chosen as the main one, unless it is that already.
pub(super) fn chosen_main(file: &WaitingFile, fields: &Fields) -> Option<TableSchema> {
    let index = fields.value("table").parse().ok().filter(|index: &usize| *index > 0)?;
    file.schemas.get(index).map(|schema| file.stated_part(schema))
}

/// The fields for the encoding and the delimiter of a text file.
fn encoding_and_delimiter_fields(form: &Form<'_>, dialect: &Dialect) -> Html {
    if dialect.encoding.is_none() && dialect.delimiter.is_none() {
        return html! {};
    }
    let select_with_current = |line: Input<'_>, choices: &[(&str, Words)]| {
        let is_listed = choices.iter().any(|(value, _)| *value == line.value);
        let unlisted = (!is_listed).then_some((line.value, msg::AS_NOW));
        let options =
            unlisted.iter().chain(choices).map(|(value, label)| (*value, form.text(*label)));
        form.fields().select(line, &options.collect::<Vec<_>>())
    };
    let delimiter = DELIMITERS.iter().find(|(_, mark, _)| Some(*mark) == dialect.delimiter);
    html! {
        @if let Some(encoding) = &dialect.encoding {
            (select_with_current(Input::new("encoding", msg::ENCODING, encoding).hint(msg::ENCODING_HINT), &ENCODINGS))
        }
        @if dialect.delimiter.is_some() {
            @let line = Input::new("delimiter", msg::DELIMITER, delimiter.map_or("", |(name, ..)| name));
            (select_with_current(line, &DELIMITERS.map(|(name, _, label)| (name, label))))
        }
    }
}

/// States the encoding and the delimiter.
fn set_encoding_and_delimiter(schema: &mut TableSchema, read: &Dialect, fields: &Fields) {
    let chosen_encoding = ENCODINGS.iter().find(|(label, _)| *label == fields.value("encoding"));
    let encoding =
        chosen_encoding.map(|(label, _)| (*label).to_owned()).or_else(|| read.encoding.clone());
    let chosen_delimiter = DELIMITERS.iter().find(|(name, ..)| *name == fields.value("delimiter"));
    let delimiter = chosen_delimiter.map(|(_, mark, _)| *mark).or(read.delimiter);

    if delimiter != read.delimiter {
        // The header was detected with the old delimiter, so it is detected again.
        *schema = layout_only(&schema.source, Dialect::default());
    } else if encoding != read.encoding {
        *schema = layout_only(&schema.source, schema.dialect.clone());
    } else {
        return;
    }
    schema.dialect.encoding = encoding;
    schema.dialect.delimiter = delimiter;
}

/// The answers in the form for the header and the notes. `None` is the first choice of each list.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct RowChoices {
    header: Option<usize>,
    header_end: Option<usize>,
    units: Option<usize>,
    first: Option<usize>,
    footer: Option<usize>,
}

impl RowChoices {
    fn from_dialect(dialect: &Dialect, head: &[HeadRow]) -> Self {
        let header = dialect.header_rows.as_deref().unwrap_or_default();
        let last_heading_row = header.last().copied().max(dialect.unit_row).unwrap_or_default();
        // The first row of data counts as a choice only if it skips rows below the header and
        // units.
        let row_after_heading =
            head.iter().map(|row| row.number).find(|number| *number > last_heading_row);
        Self {
            header: header.first().copied(),
            header_end: if header.len() > 1 { header.last().copied() } else { None },
            units: dialect.unit_row,
            first: dialect.first_row.filter(|first| {
                row_after_heading.is_none_or(|row_after_heading| *first > row_after_heading)
            }),
            footer: dialect.footer_rows,
        }
    }

    /// Reads the answers. If the header has moved, rows that were chosen for the old header and
    /// left untouched no longer apply.
    fn from_fields(fields: &Fields, before: Self) -> Self {
        let number = |name| fields.value(name).trim().parse().ok();
        let header = number("header");
        let unless_stale = |name, old: Option<usize>| {
            number(name).filter(|new| header == before.header || Some(*new) != old)
        };
        Self {
            header,
            header_end: unless_stale("header_end", before.header_end),
            units: unless_stale("units", before.units),
            first: unless_stale("first", before.first),
            footer: number("footer"),
        }
    }

    fn header_rows(self, head: &[HeadRow]) -> Vec<usize> {
        let Some(first) = self.header else { return Vec::new() };
        let is_further = |number: &usize| *number > first && Some(*number) <= self.header_end;
        [first].into_iter().chain(head.iter().map(|row| row.number).filter(is_further)).collect()
    }
}

/// The fields for the header, the units, the first row of data and the notes below.
fn row_fields(form: &Form<'_>, dialect: &Dialect) -> Html {
    let table = form.table.filter(|table| !table.outline().head().is_empty());
    let Some(table) = table else { return html! {} };
    let head = table.outline().head();
    let chosen = RowChoices::from_dialect(dialect, head);

    let number_text = |number: Option<usize>| number.map_or_default(|number| number.to_string());
    let row_select = |name, label, value, no_row: Words, prefix: Words| {
        let row = |row: &HeadRow| (row.number.to_string(), row_label(form.text(prefix), row));
        let no_row = (String::new(), form.text(no_row).to_owned());
        let choices: Vec<_> = [no_row].into_iter().chain(head.iter().map(row)).collect();
        form.select(Input::new(name, label, &number_text(value)), &choices)
    };

    let last_row = table.last_row().unwrap_or_default();
    let last: Vec<String> =
        last_row.iter().take(LAST_ROW_CELLS).map(|cell| truncate(cell)).collect();
    let footer = number_text(chosen.footer);
    html! {
        (row_select("header", msg::HEADER_ROW, chosen.header, msg::NO_HEADER, general::ROW_HEADING))
        (row_select("header_end", msg::HEADER_END, chosen.header_end, msg::NO, msg::UP_TO_ROW))
        (row_select("units", msg::UNIT_ROW, chosen.units, msg::NO_UNIT_ROW, general::ROW_HEADING))
        (row_select("first", msg::FIRST_ROW, chosen.first, msg::NEXT_ROW, general::ROW_HEADING))
        (form.fields().input(Input::new("footer", msg::FOOTER_ROWS, &footer).hint(msg::FOOTER_HINT).kind("numeric")))
        p.hint { (form.text(msg::LAST_ROW)) " " (last.join(" · ")) }
    }
}

fn row_label(prefix: &str, row: &HeadRow) -> String {
    let cells = row.cells.iter().map(|cell| cell.trim()).filter(|cell| !cell.is_empty());
    let cells = cells.collect::<Vec<_>>().join(", ");
    format!("{prefix} {}: {}", row.number, shorten(&cells, ROW_LABEL_CHARS_MAX))
}

/// States the rows of the header, the units, the data and the notes.
fn set_rows(schema: &mut TableSchema, read: &Dialect, table: Option<&TableFile>, fields: &Fields) {
    let head = table.map_or_default(|table| table.outline().head());
    let before = RowChoices::from_dialect(read, head);
    let chosen = RowChoices::from_fields(fields, before);
    if fields.sent("header").is_none() || chosen == before {
        return;
    }

    let is_same_header = chosen.header == before.header && chosen.header_end == before.header_end;
    // With the same header and units, the table keeps its columns and only gets other rows.
    if is_same_header && chosen.units == before.units {
        infer_texts_again(schema);
    } else {
        *schema = layout_only(&schema.source, schema.dialect.clone());
    }

    let dialect = &mut schema.dialect;
    dialect.header_rows = match &read.header_rows {
        Some(rows) if is_same_header => Some(rows.clone()),
        _ => Some(chosen.header_rows(head)),
    };
    dialect.unit_row = chosen.units;
    dialect.first_row = chosen.first;
    dialect.footer_rows = chosen.footer;
    dialect.footer_label = None;
}

/// Keeps the corrections of columns that get other rows. A column may have been text only because
/// of the rows that are now left out.
pub(super) fn infer_texts_again(schema: &mut TableSchema) {
    for column in &mut schema.columns {
        column.kind.take_if(|kind| *kind == Kind::Text);
        column.file_mark = None;
    }
}
