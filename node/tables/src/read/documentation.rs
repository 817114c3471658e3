//! Distinguishes documentation from data, so that the first table of a file is its main one.
//!
//! Invariant: the order of the tables changes only if the first is documentation and another
//! plainly holds data.

use std::collections::BTreeSet;

use crate::limits::{DOCUMENTATION_ROWS_MAX, HEAD_ROWS};
use crate::model::column::Column;
use crate::model::table::Table;
use crate::text::kind::Kind;
use crate::text::sentence::is_listed;

/// Words in the names of files and sheets that are never the main table.
const ACCOMPANYING: &str = "readme läsmig lasmig laesmig licens licence license copying copyright \
    changelog metadata datapackage schema.json villkor användarvillkor";

/// Words that begin the name of a file or sheet which often explains another one.
const EXPLAINING: &str = "om about info information notice note notes noter anteckningar \
    anmärkningar kommentarer fotnoter footnotes description descriptions documentation \
    dokumentation förklaring förklaringar teckenförklaring definitioner definitions legend \
    innehåll innehållsförteckning contents försättsblad titelsida cover introduktion introduction \
    inledning instruktion instruktioner instructions variabler variabellista variables fält fields \
    kodbok codebook dictionary disclaimer terms vägledning läsanvisning guidance";

/// Returns the words of a sheet's name or of the last part of a path, in lower case.
fn name_words(name: &str) -> Vec<String> {
    let name = name.rsplit('/').next().unwrap_or(name).to_lowercase();
    let words = name.split(|mark: char| !mark.is_alphabetic()).filter(|word| !word.is_empty());
    words.map(str::to_owned).collect()
}

/// Returns whether a name is that of a readme, a licence or a metadata file.
pub(super) fn is_accompanying(name: &str) -> bool {
    let words = name_words(name);
    let mut pairs = words.windows(2).flat_map(|pair| [pair.concat(), pair.join(".")]);
    words.iter().any(|word| is_listed(word, ACCOMPANYING))
        || pairs.any(|pair| is_listed(&pair, ACCOMPANYING))
}

/// Returns whether a name suggests notes, descriptions or another kind of documentation.
pub(super) fn has_documentation_name(name: &str) -> bool {
    let is_explaining = |word: &String| {
        is_listed(word, EXPLAINING) || word.trim_end_matches("ar").ends_with("beskrivning")
    };
    is_accompanying(name) || name_words(name).first().is_some_and(is_explaining)
}

/// Returns whether most of the first lines of a text have the same number of delimiters.
pub(super) fn is_delimited(text: &str) -> bool {
    let lines = text.split(['\n', '\r']).filter(|line| !line.trim().is_empty());
    let lines: Vec<&str> = lines.take(HEAD_ROWS).collect();
    ['\t', ';', '|', ','].into_iter().any(|delimiter| {
        let counts = lines.iter().map(|line| count_delimiters(line, delimiter));
        let mut counts: Vec<usize> = counts.filter(|count| *count > 0).collect();
        counts.sort_unstable();
        let lines_alike = counts.chunk_by(|a, b| a == b).map(<[usize]>::len).max().unwrap_or(0);
        lines_alike > 1 && lines_alike * 3 >= lines.len() * 2
    })
}

fn count_delimiters(line: &str, delimiter: char) -> usize {
    // In prose, a space follows a comma or a semicolon.
    let follows_punctuation = |part: &&str| part.starts_with(' ') && ",;".contains(delimiter);
    let later_parts = line.trim_end_matches([',', ';']).split(delimiter).skip(1);
    later_parts.filter(|part| !follows_punctuation(part)).count()
}

/// Moves the first table with data to the front, if only documentation comes before it.
pub(super) fn put_data_first(tables: &mut [Table]) {
    move_ahead(tables, is_notes);
}

/// Like [`put_data_first`], for a workbook, which may also begin with a cover or a list of contents.
pub(super) fn put_main_sheet_first(sheets: &mut [Table]) {
    let most_numbers = sheets.iter().map(number_cells).max().unwrap_or(0);
    move_ahead(sheets, |sheet| is_notes(sheet) || is_front_page(sheet, most_numbers));
}

/// Moves the first table that is not documentation to the front, if it has rows and several
/// columns.
fn move_ahead(tables: &mut [Table], is_preface: impl Fn(&Table) -> bool) {
    let headers: Vec<BTreeSet<String>> = tables.iter().map(column_names).collect();

    let is_documentation = |(index, table): (usize, &Table)| {
        let mut others = headers.iter().enumerate().filter(|(other, _)| *other != index);
        let names = listed_names(table);
        is_preface(table) || others.any(|(_, header)| describes(&names, header))
    };
    let Some(index) = tables.iter().enumerate().position(|table| !is_documentation(table)) else {
        return;
    };
    if tables.get(index).is_some_and(|table| table.columns().len() > 1 && table.rows() > 0) {
        tables.get_mut(..=index).unwrap_or_default().rotate_right(1);
    }
}

fn number_cells(table: &Table) -> usize {
    table.rows() * table.columns().iter().filter(|column| column.kind() == Kind::Number).count()
}

/// Returns whether a sheet has almost none of its file's numbers, and is no plain list either.
fn is_front_page(table: &Table, most_numbers: usize) -> bool {
    let is_named_as_documentation = has_documentation_name(&table.source);
    let has_almost_no_numbers = number_cells(table) * 20 + table.rows() < most_numbers;

    table.rows() <= DOCUMENTATION_ROWS_MAX
        && has_almost_no_numbers
        && (is_named_as_documentation || (is_short_text(table) && !is_plain_list(table)))
}

/// Returns whether a table has several named columns of short values, and no doubts.
fn is_plain_list(table: &Table) -> bool {
    let columns = table.columns();
    let mut first_values = columns.iter().flat_map(Column::different).take(DOCUMENTATION_ROWS_MAX);
    columns.len() > 2
        && table.warnings().is_empty()
        && columns.iter().all(|column| !column.name().is_empty())
        && first_values.all(|text| text.split_whitespace().count() < 12)
}

/// Returns whether a table is short, and has few enough numbers to be documentation.
fn is_short_text(table: &Table) -> bool {
    let numbers = table.columns().iter().filter(|column| column.kind() == Kind::Number).count();
    table.rows() <= DOCUMENTATION_ROWS_MAX && numbers * 2 < table.columns().len()
}

/// Returns whether a table consists of sentences, or is narrow and named as documentation.
fn is_notes(table: &Table) -> bool {
    let is_prose = |column: &Column| {
        let lines = column.different().chain([column.name()]).filter(|line| !line.is_empty());
        let (lines, words) = lines.fold((0, 0), |(lines, words), line| {
            (lines + 1, words + line.split_whitespace().count())
        });
        words >= lines * 4
    };
    match table.columns() {
        _ if !is_short_text(table) => false,
        [only] if is_prose(only) => true,
        // A sentence is no heading.
        [_, text] if text.name().split_whitespace().count() > 12 && is_prose(text) => true,
        columns => {
            is_accompanying(&table.source)
                || (columns.len() <= 4 && has_documentation_name(&table.source))
        }
    }
}

fn column_names(table: &Table) -> BTreeSet<String> {
    table.columns().iter().filter_map(|column| field_name(column.name())).collect()
}

/// Returns the distinct values of the first columns, where field descriptions name their fields.
fn listed_names(table: &Table) -> Vec<Vec<String>> {
    let columns = table.columns().iter().take(if is_short_text(table) { 3 } else { 0 });
    columns.map(|column| column.different().filter_map(field_name).collect()).collect()
}

/// Normalises a possible field name. Years and other numbers are values in many tables.
fn field_name(text: &str) -> Option<String> {
    text.contains(char::is_alphabetic).then(|| text.trim().to_lowercase())
}

/// Returns whether one of the lists consists mostly of the column names of another table.
fn describes(lists: &[Vec<String>], header: &BTreeSet<String>) -> bool {
    lists.iter().any(|names| {
        let shared = names.iter().filter(|name| header.contains(*name)).count();
        shared >= 2 && shared * 2 > names.len()
    })
}
