//! Finds table content that a person should review before publishing: personal identity numbers and
//! hidden content.
//!
//! Invariant: a finding gives the location of a number or name and never repeats it.

use serde::{Deserialize, Serialize};

use crate::model::column::Column;
use crate::model::table::{Hidden, Table};
use crate::privacy::mask_identity_numbers;
use crate::privacy::tally::{CellNumbers, Field, Hit, Sieve, Tally};
use crate::text::kind::Kind;
use crate::text::sentence::{Sentence, excerpt, say, sentence};

/// Content that may be unsuitable for publication.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Finding {
    /// The zero-based index of its table. Also zero for a finding outside the tables.
    pub table: usize,
    /// The key of its column, if it is in one.
    pub column: Option<String>,
    /// A description of the content and its location.
    pub message: Sentence,
    /// The suggested remedy.
    pub remedy: Sentence,
}

/// Searches all tables of a file for content that is often shared by mistake: personal identity
/// numbers, and hidden parts of workbooks. [`check_privacy`](crate::check_privacy) also covers the
/// rest of the file.
pub fn findings(tables: &[Table]) -> Vec<Finding> {
    in_tables(tables).0
}

/// Returns the findings in the tables, and the numbers in their cells.
pub(crate) fn in_tables(tables: &[Table]) -> (Vec<Finding>, CellNumbers) {
    let mut findings = Vec::new();
    let mut numbers = CellNumbers::default();
    for (index, table) in tables.iter().enumerate() {
        let columns = table.columns.iter().filter(|column| column.kind() != Kind::Geometry);
        findings.extend(columns.filter_map(|column| in_column(index, column, &mut numbers)));

        let title = excerpt(&mask_identity_numbers(table.title().unwrap_or_default()));
        findings.extend(table.hidden().iter().map(|hidden| Finding {
            table: index,
            column: None,
            message: found_hidden(hidden, &title),
            remedy: say(
                "Ta bort det som inte ska publiceras, eller visa det, och spara filen på nytt.",
                "Delete the hidden content, or unhide it if it should be shared, and save the \
                 file again.",
            ),
        }));
    }
    (findings, numbers)
}

fn found_hidden(hidden: &Hidden, title: &str) -> Sentence {
    match hidden {
        Hidden::Sheet(name) => {
            let name = excerpt(&mask_identity_numbers(name));
            sentence!(
                "Arbetsboken har ett dolt blad, ”{name}”.",
                "The workbook has a hidden sheet, “{name}”."
            )
        }
        Hidden::Rows(count) => sentence!(
            "Bladet ”{title}” har dolda rader: {count}.",
            "The sheet “{title}” has hidden rows: {count}."
        ),
        Hidden::Columns(count) => sentence!(
            "Bladet ”{title}” har dolda kolumner: {count}.",
            "The sheet “{title}” has hidden columns: {count}."
        ),
        Hidden::Comments(count) => sentence!(
            "Bladet ”{title}” har kommentarer: {count}.",
            "The sheet “{title}” has comments: {count}."
        ),
    }
}

/// Flags each distinct value of a column that has an identity number, or returns `None` if none has.
pub(crate) fn values_with_identity_numbers(column: &Column) -> Option<Vec<bool>> {
    flag_values(column, &search_values(column, Tally::default()))
}

/// Searches each distinct value once, in the order of the rows. A hit's position is its code.
fn search_values(column: &Column, mut tally: Tally<'_>) -> Vec<Hit> {
    let field = Field { name: column.name(), ..Field::default() };
    let sieve = Sieve::of(field.name);
    let mut is_unsearched: Vec<bool> = column.different().map(|text| sieve.passes(text)).collect();
    let mut unsearched_count = is_unsearched.iter().filter(|flag| **flag).count();

    for code in column.codes.iter() {
        if unsearched_count == 0 {
            break;
        }
        if is_unsearched.get_mut(code as usize).is_some_and(core::mem::take) {
            tally.add_sifted(column.values.text(code), field, code as usize);
            unsearched_count -= 1;
        }
    }
    tally.finish()
}

/// Flags the distinct values that have hits, or returns `None` if there are none.
fn flag_values(column: &Column, hits: &[Hit]) -> Option<Vec<bool>> {
    if hits.is_empty() {
        return None;
    }

    let mut flags = vec![false; column.values.ends.len()];
    for hit in hits {
        if let Some(flag) = flags.get_mut(hit.position) {
            *flag = true;
        }
    }
    Some(flags)
}

/// Finds identity numbers in a column of the table with this index, and records all its numbers.
fn in_column(table: usize, column: &Column, numbers: &mut CellNumbers) -> Option<Finding> {
    let hits = search_values(column, Tally::recording(numbers));
    numbers.reported.extend(hits.iter().map(|hit| hit.number));

    let flags = flag_values(column, &hits)?;
    let has_identity_number = |code: u32| flags.get(code as usize).copied().unwrap_or_default();
    let first = column.codes.iter().position(has_identity_number)? + 1;
    let count = column.codes.iter().filter(|code| has_identity_number(*code)).count();

    let key = mask_identity_numbers(column.key());
    let name = excerpt(&key);
    let (swedish, english) = if count == 1 { ("rad", "row") } else { ("rader", "rows") };
    Some(Finding {
        table,
        column: Some(key),
        message: sentence!(
            "Kolumnen ”{name}” har personnummer i {count} {swedish}, den första är rad {first}.",
            "The column “{name}” has personal identity numbers in {count} {english}, starting at \
             row {first}."
        ),
        remedy: say(
            "Maskera eller ta bort numren. En enskild firma har ägarens personnummer som organisationsnummer.",
            "Mask or delete the numbers. A sole trader's company number is the owner's identity number.",
        ),
    })
}
