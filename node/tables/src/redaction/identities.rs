//! Finds the rows that have a personal identity number.
//!
//! Invariant: every row that the privacy check would report is among them.

use std::collections::HashSet;

use super::SourceTable;
use super::selection::{header, rows_flagged, rows_where};
use crate::model::column::Column;
use crate::model::table::{Table, fold_name};
use crate::privacy::{self, Finding};
use crate::schema::TableSchema;
use crate::store::bits::Bits;
use crate::text::kind::Kind;

/// Returns the rows of a table that are about a person. `masked` are the columns to mask in them.
pub(super) fn rows(table: &Table, masked: &[&Column]) -> Bits {
    let mut rows = Bits::none(table.rows);
    let mut organisations = None;
    for column in table.columns.iter().filter(|column| column.kind != Kind::Geometry) {
        if let Some(flags) = privacy::values_with_identity_numbers(column) {
            rows.union(&rows_flagged(table, column, &flags));
        }
        if privacy::lists_legal_ids(header(column), column) {
            // A mistyped number still identifies its owner.
            rows.union(&rows_where(table, column, privacy::has_birth_date_number));
            let found = rows_where(table, column, privacy::has_organisation_number);
            organisations.get_or_insert_with(|| Bits::none(table.rows)).union(&found);
        }
    }
    let Some(organisations) = organisations else { return rows };
    let numbered = rows.clone();
    for column in masked.iter().filter(|column| column.kind == Kind::Text) {
        rows.union(&rows_of_same_persons(table, column, &numbered, &organisations));
    }
    rows
}

/// Returns the rows with a name that only persons have, so that a row that lacks its number is found.
fn rows_of_same_persons(
    table: &Table,
    column: &Column,
    persons: &Bits,
    organisations: &Bits,
) -> Bits {
    let values = column.values.len() as usize;
    let codes_in = |rows: &Bits| {
        let mut codes = Bits::none(values);
        rows.iter_from(0).for_each(|row| codes.insert(column.code(row as usize)));
        codes
    };
    let shared = codes_in(organisations);
    let personal = codes_in(persons);
    let names = personal
        .iter_from(0)
        .filter(|code| !shared.contains(*code))
        .map(|code| column.values.text(code));
    let names: HashSet<_> = names.filter(|name| may_be_name(name)).map(fold_name).collect();
    let flags = (0..)
        .zip(column.different())
        .map(|(code, text)| !shared.contains(code) && names.contains(&fold_name(text)));
    rows_flagged(table, column, &flags.collect::<Vec<_>>())
}

/// Returns whether a text has the two words that it takes to name a person.
pub(super) fn may_be_name(text: &str) -> bool {
    text.split_whitespace().filter(|word| word.contains(char::is_alphabetic)).nth(1).is_some()
}

/// Proposes the columns to mask: those with identity numbers, and those that seem to name the person.
/// Returns none if no finding is about a column.
pub fn suggested_mask(schemas: &[TableSchema], findings: &[Finding]) -> Vec<String> {
    const PERSONAL: [&str; 14] = [
        "namn",
        "name",
        "leverant",
        "supplier",
        "vendor",
        "mottagare",
        "recipient",
        "firma",
        "företag",
        "sökande",
        "ägare",
        "adress",
        "telefon",
        "e-post",
    ];
    const IMPERSONAL: [&str; 6] = ["konto", "account", "kommun", "förvaltning", "köpare", "kopare"];
    let mut suggested = Vec::new();
    for (index, schema) in schemas.iter().enumerate() {
        let found = findings.iter().filter(|finding| finding.table == index);
        let found: Vec<_> = found.filter_map(|finding| finding.column.as_ref()).collect();
        for (column, header) in schema.columns.iter().zip(SourceTable::from_schema(schema).columns)
        {
            let name = fold_name(&column.name);
            let has_any = |words: &[&str]| words.iter().any(|word| name.contains(word));
            let is_personal = !found.is_empty()
                && matches!(column.kind, Some(Kind::Text | Kind::Code))
                && has_any(&PERSONAL)
                && !has_any(&IMPERSONAL);
            if (is_personal || found.contains(&&column.name)) && !suggested.contains(&header) {
                suggested.push(header);
            }
        }
    }
    suggested
}
