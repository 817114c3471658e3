//! Finds the rows that have a personal identity number, or that lack an organisation's number.
//!
//! Invariant: every row that the privacy check would report is among them.

use super::SourceTable;
use super::selection::{codes_in, header, rows_flagged, rows_where};
use crate::model::column::Column;
use crate::model::role::{Likeness, likeness};
use crate::model::table::{Table, fold_name};
use crate::privacy::{self, Finding};
use crate::schema::TableSchema;
use crate::store::bits::Bits;
use crate::text::kind::Kind;
use crate::text::sentence::{is_blank, is_listed};

/// How many values decide which of the masked columns has the names.
const NAMES_SAMPLED: usize = 1_000;

/// Returns the rows of a table that are about a person. `masked` are the columns to mask in them.
pub(super) fn rows(table: &Table, masked: &[&Column]) -> Bits {
    let mut rows = Bits::none(table.rows);
    let mut id_columns = Vec::new();
    for column in table.columns.iter().filter(|column| column.kind != Kind::Geometry) {
        let flags = privacy::values_with_identity_numbers(column);
        if let Some(flags) = &flags {
            rows.union(&rows_flagged(table, column, flags));
        }
        if privacy::lists_legal_ids(header(column), column) {
            // A mistyped number still identifies its owner.
            rows.union(&rows_where(table, column, privacy::has_birth_date_number));
            let is_masked = masked.iter().any(|other| other.key == column.key);
            id_columns.push(IdColumn { column, is_personal: is_masked || flags.is_some() });
        }
    }

    let names = column_of_names(masked, &id_columns);
    if let Some(ids) = column_of_suppliers(&id_columns)
        && let Some(names) = names
    {
        rows.union(&unidentified_rows(table, ids, names));
    }
    rows
}

/// A column that identifies organisations or persons.
struct IdColumn<'t> {
    column: &'t Column,
    /// Whether it is masked, or has identity numbers.
    is_personal: bool,
}

/// Returns the masked column of text with the most names of companies. Among equals, it is the
/// first.
fn column_of_names<'t>(masked: &[&'t Column], id_columns: &[IdColumn<'_>]) -> Option<&'t Column> {
    let may_have_names = |column: &&Column| {
        column.kind == Kind::Text && id_columns.iter().all(|ids| ids.column.key != column.key)
    };
    let company_names = |column: &&Column| {
        column.different().take(NAMES_SAMPLED).filter(|name| has_legal_form(name)).count()
    };
    masked.iter().copied().rev().filter(may_have_names).max_by_key(company_names)
}

/// Returns the column with the numbers of the other parties. A ledger also has the buyer's number,
/// which varies less than the supplier's.
fn column_of_suppliers<'t>(id_columns: &[IdColumn<'t>]) -> Option<&'t Column> {
    let with_organisations = id_columns
        .iter()
        .filter(|ids| ids.column.different().any(privacy::has_organisation_number));
    let likeliest = with_organisations.max_by_key(|ids| (ids.is_personal, ids.column.ranked))?;
    Some(likeliest.column)
}

/// Returns whether a column has both organisation numbers and identity numbers, so that only some of
/// its rows are about persons.
pub fn has_sole_traders(column: &Column) -> bool {
    column.different().any(privacy::has_organisation_number)
        && column.different().any(privacy::has_identity_number)
}

/// Returns whether a table identifies several organisations by their numbers. One is only the buyer.
pub(super) fn has_organisation_numbers(table: &Table) -> bool {
    table.columns.iter().any(|column| {
        privacy::lists_legal_ids(header(column), column)
            && column.different().filter(|id| privacy::has_organisation_number(id)).nth(1).is_some()
    })
}

/// Returns the rows with a name that nothing shows to be an organisation's. A person's number may be
/// missing, partial or rounded by a spreadsheet.
fn unidentified_rows(table: &Table, ids: &Column, names: &Column) -> Bits {
    let identifies_organisation =
        |id: &str| privacy::has_organisation_number(id) || is_foreign_vat_number(id);
    let names_of_organisations =
        codes_in(names, rows_where(table, ids, identifies_organisation).iter_from(0));
    let names_of_persons =
        codes_in(names, rows_where(table, ids, privacy::has_birth_date_number).iter_from(0));

    let may_be_person = |(code, name): (u32, &str)| {
        let has_only_organisation_numbers =
            names_of_organisations.contains(code) && !names_of_persons.contains(code);
        let is_organisation = has_only_organisation_numbers || has_legal_form(name);
        !is_organisation && !is_blank(name) && likeness(name) != Some(Likeness::Label)
    };
    let flags: Vec<bool> = (0..).zip(names.different()).map(may_be_person).collect();
    rows_flagged(table, names, &flags)
}

fn is_foreign_vat_number(id: &str) -> bool {
    let country = id.trim().get(..2).unwrap_or_default();
    country != "SE"
        && country.bytes().all(|byte| byte.is_ascii_uppercase())
        && id.bytes().filter(u8::is_ascii_digit).count() >= 7
}

/// Returns whether a name ends or begins with a legal form that no sole trader has.
fn has_legal_form(name: &str) -> bool {
    const FORMS: &str = "ab aktiebolag (publ) hb handelsbolag kb kommun region stiftelsen \
        förening as a/s aps oy gmbh ag bv ltd limited inc llc";
    let mut words = name.split_whitespace();
    let ends = [words.next(), words.next_back()];
    ends.into_iter().flatten().any(|word| is_listed(&word.to_lowercase().replace('.', ""), FORMS))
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
    const IMPERSONAL: [&str; 8] =
        ["konto", "account", "kommun", "förvaltning", "köpare", "kopare", "nämnd", "namnd"];

    let mut suggested = Vec::new();
    for (index, schema) in schemas.iter().enumerate() {
        let reported_columns = findings.iter().filter(|finding| finding.table == index);
        let reported_columns: Vec<_> =
            reported_columns.filter_map(|finding| finding.column.as_ref()).collect();
        for (column, header) in schema.columns.iter().zip(SourceTable::from_schema(schema).columns)
        {
            let name = fold_name(&column.name);
            let has_any = |words: &[&str]| words.iter().any(|word| name.contains(word));
            let is_personal = !reported_columns.is_empty()
                && matches!(column.kind, Some(Kind::Text | Kind::Code))
                && has_any(&PERSONAL)
                && !has_any(&IMPERSONAL);
            if (is_personal || reported_columns.contains(&&column.name))
                && !suggested.contains(&header)
            {
                suggested.push(header);
            }
        }
    }
    suggested
}
