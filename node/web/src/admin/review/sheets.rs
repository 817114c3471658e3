//! The sheets and columns of the original with their "publish" ticks, and the redaction rules that
//! the ticks stand for.
//!
//! Invariant: every column that will be public belongs to one sheet here.

use core::ops::Range;
use std::collections::{BTreeMap, VecDeque};

use dela_tables::redaction::{Action, Rule, SourceTable};
use dela_tables::schema::TableSchema;

use super::view::View;
use crate::admin::auth::Fields;
use crate::admin::waiting::WaitingFile;
use crate::public::table::truncate;

/// How many columns of a sheet one page shows.
pub(super) const COLUMNS_PER_PAGE: usize = 100;

/// The field that shows that a form has ticks. A box without a tick is not sent.
pub(super) const HAS_TICKS: &str = "ticks";

/// A sheet, list or archive member of the original.
pub(super) struct Sheet {
    name: String,
    /// Its position among the tables that will be public.
    pub(super) table: Option<usize>,
    pub(super) is_ticked: bool,
    pub(super) columns: Vec<SheetColumn>,
}

/// A column of the original.
pub(super) struct SheetColumn {
    pub(super) header: String,
    /// Its position in the public table.
    pub(super) place: Option<usize>,
    pub(super) is_ticked: bool,
}

pub(super) fn sheet_tick(sheet: usize) -> String {
    format!("sheet-{sheet}")
}

pub(super) fn column_tick(column: usize) -> String {
    format!("publish-{column}")
}

fn applies_to(rule: &Rule, sheet: &str) -> bool {
    rule.sheet.as_ref().is_none_or(|own| own.to_lowercase() == sheet.to_lowercase())
}

fn drops_sheet(rule: &Rule, sheet: &str) -> bool {
    rule.action == Action::DropSheet && applies_to(rule, sheet)
}

fn drops_column(rule: &Rule, sheet: &str, header: &str) -> bool {
    rule.action == Action::DropColumns && applies_to(rule, sheet) && rule.names_column(header)
}

/// Lists the sheets of a file, each beside the public table that it becomes.
pub(super) fn all(file: &WaitingFile) -> Vec<Sheet> {
    let rules = file.rules();
    let sources =
        if file.read.redacted().is_some() { file.read.source_tables() } else { Vec::new() };
    let mut unpaired_tables: Vec<usize> = (0..file.schemas.len()).collect();
    let source_of = |table: usize| file.schemas.get(table).map_or("", |schema| &schema.source);

    let mut sheets = Vec::new();
    for source in &sources {
        let is_dropped =
            |header: &String| rules.iter().any(|rule| drops_column(rule, &source.name, header));
        let is_ticked = !rules.iter().any(|rule| drops_sheet(rule, &source.name));
        let is_public = is_ticked && !source.columns.iter().all(is_dropped);

        // Writing the redacted file may change a sheet's name, but not the order.
        let by_name = unpaired_tables.iter().position(|table| source_of(*table) == source.name);
        let first_renamed = || {
            let is_new =
                |table: &usize| sources.iter().all(|original| original.name != source_of(*table));
            unpaired_tables.iter().position(is_new)
        };
        let position = if is_public { by_name.or_else(first_renamed) } else { None };
        let table = position.map(|position| unpaired_tables.remove(position));

        let columns = match table.and_then(|table| file.schemas.get(table)) {
            Some(schema) => columns_with_dropped(&source.columns, schema),
            None => source
                .columns
                .iter()
                .map(|header| SheetColumn {
                    header: header.clone(),
                    place: None,
                    is_ticked: !is_dropped(header),
                })
                .collect(),
        };
        sheets.push(Sheet { name: source.name.clone(), table, is_ticked, columns });
    }

    for table in unpaired_tables {
        let Some(schema) = file.schemas.get(table) else { continue };
        let name = schema.source.clone();
        let columns = columns_with_dropped(&[], schema);
        sheets.push(Sheet { name, table: Some(table), is_ticked: true, columns });
    }
    sheets
}

/// Returns the columns of a public table, with those that it has lost at their original positions.
fn columns_with_dropped(original: &[String], public: &TableSchema) -> Vec<SheetColumn> {
    let headers = SourceTable::from_schema(public).columns;
    let mut places: BTreeMap<&str, VecDeque<usize>> = BTreeMap::new();
    for (place, header) in headers.iter().enumerate() {
        places.entry(header).or_default().push_back(place);
    }
    let mut claim_place = |header: &String| {
        let place = places.get_mut(header.as_str()).and_then(VecDeque::pop_front);
        SheetColumn { header: header.clone(), place, is_ticked: place.is_some() }
    };
    let mut columns: Vec<SheetColumn> = original.iter().map(&mut claim_place).collect();
    columns.extend(headers.iter().map(claim_place).filter(|column| column.is_ticked));
    columns
}

impl Sheet {
    /// Returns its name, or else its number.
    pub(super) fn label(&self, position: usize) -> String {
        if self.name.is_empty() { (position + 1).to_string() } else { truncate(&self.name) }
    }

    /// Returns the positions of the columns that a view shows.
    pub(super) fn shown(&self, view: View) -> Range<usize> {
        let count = self.columns.len();
        let start = view.from.min(count.saturating_sub(1)) / COLUMNS_PER_PAGE * COLUMNS_PER_PAGE;
        start..count.min(start + COLUMNS_PER_PAGE)
    }
}

/// Changes the rules by the ticks of a form. Returns how many public columns they leave out.
pub(super) fn apply(rules: &mut Vec<Rule>, sheets: &[Sheet], view: View, fields: &Fields) -> usize {
    if fields.sent(HAS_TICKS).is_none() {
        return 0;
    }
    let mut left_out = 0;
    for (position, sheet) in sheets.iter().enumerate() {
        let is_ticked = sheets.len() == 1 || fields.sent(&sheet_tick(position)).is_some();
        let mut dropped_columns = 0;
        if position == view.sheet && sheet.is_ticked {
            dropped_columns = apply_to_columns(rules, sheets, sheet, view, fields);
        }
        if sheet.is_ticked && !is_ticked {
            rules.push(Rule::drop_sheet(&sheet.name));
            dropped_columns = sheet.columns.iter().filter(|column| column.place.is_some()).count();
        } else if is_ticked && !sheet.is_ticked {
            rules.retain(|rule| !drops_sheet(rule, &sheet.name));
        }
        left_out += dropped_columns;
    }
    left_out
}

/// Turns the ticks of the columns in view into rules, and returns how many of the table's columns
/// were left out.
fn apply_to_columns(
    rules: &mut Vec<Rule>,
    sheets: &[Sheet],
    sheet: &Sheet,
    view: View,
    fields: &Fields,
) -> usize {
    let mut left_out = 0;
    for position in sheet.shown(view) {
        let Some(column) = sheet.columns.get(position) else { continue };
        let is_ticked_now = fields.sent(&column_tick(position)).is_some();
        if column.is_ticked && !is_ticked_now {
            leave_out(rules, &column.header);
            left_out += usize::from(column.place.is_some());
        } else if is_ticked_now && !column.is_ticked {
            put_back(rules, sheets, sheet, &column.header);
        }
    }
    left_out
}

/// Leaves a column out of every sheet, so that the names of the other months are not overlooked.
pub(super) fn leave_out(rules: &mut Vec<Rule>, header: &str) {
    let rule = Rule::new(Action::DropColumns, vec![header.to_owned()]);
    if !rules.iter().any(|known| known.covers(&rule)) {
        rules.push(rule);
    }
}

/// Puts a column back into one sheet. It stays out of the others.
fn put_back(rules: &mut Vec<Rule>, sheets: &[Sheet], sheet: &Sheet, header: &str) {
    let removed_rules: Vec<Rule> =
        rules.extract_if(.., |rule| drops_column(rule, &sheet.name, header)).collect();
    // A rule can name several columns and cover several sheets. It is split into narrower rules for
    // everything but this column in this sheet.
    for rule in removed_rules {
        for name in &rule.columns {
            let mut single_column_rule = Rule::new(Action::DropColumns, vec![name.clone()]);
            single_column_rule.sheet.clone_from(&rule.sheet);
            if !single_column_rule.names_column(header) {
                rules.push(single_column_rule);
                continue;
            }
            let has_column = |other: &&Sheet| {
                let mut columns = other.columns.iter();
                other.name != sheet.name
                    && other.is_ticked
                    && columns.any(|column| {
                        drops_column(&single_column_rule, &other.name, &column.header)
                    })
            };
            for other in sheets.iter().filter(has_column) {
                let mut scoped = single_column_rule.clone();
                scoped.sheet = Some(other.name.clone());
                rules.push(scoped);
            }
        }
    }
}
