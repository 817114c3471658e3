//! Rewrites one table as a part of a multi-file table.
//!
//! Invariant: every row is kept, and text stays exactly as it is written. Only the notation of
//! numbers, dates and booleans changes. A cell that has no such value keeps its text.

use std::borrow::Cow;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::model::column::{Column, Values};
use crate::model::table::Table;
use crate::schema::{ColumnRole, ColumnSchema, Summing};
use crate::specification::conform::{self, added, blank, build, too_large, unreadable};
use crate::specification::notation::{self, Order};
use crate::specification::{
    Conformed, Definition, Format, Matched, MatchedBy, Report, Term, columns, units,
};
use crate::store::scan::Cells;
use crate::store::{QueryError, TableFile};
use crate::text::kind::{Kind, Writing, rank};
use crate::text::number::with_leading_minus;
use crate::text::sentence::{excerpt, sentence};
use crate::text::warning::{Warning, WarningCode};

/// How one table supplies its columns to a multi-file table.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Alignment {
    /// The names and types that its columns get.
    definition: Definition,
    /// The name of each of them in the file.
    sources: Vec<String>,
}

impl Alignment {
    /// `places` has the table's columns by their indices in `terms`.
    pub(super) fn new(terms: &[Term], places: &BTreeMap<usize, &ColumnSchema>) -> Self {
        let own = places.iter().filter_map(|(place, column)| {
            let term = terms.get(*place)?;
            let mut own = Term { name: term.name.clone(), kind: term.kind, ..Term::default() };
            // The other files show how to read a column that is ambiguous in this one.
            if column.kind != Some(term.kind) {
                own.unit.clone_from(&term.unit);
                own.decimal_comma = term.decimal_comma;
                own.month_first = term.month_first;
            }
            Some((own, column.name.clone()))
        });
        let (columns, sources) = own.unzip();
        let mut definition = Definition { columns, ..Definition::default() };

        // Parts are compared by their dates and one column of numbers, to find repeated months.
        if definition.amount_column().is_none()
            && let Some(last) =
                definition.columns.iter_mut().rfind(|term| term.kind == Kind::Number)
        {
            last.meaning.summing = Summing::Always;
        }
        Self { definition, sources }
    }

    /// Returns the columns of the part.
    pub const fn definition(&self) -> &Definition {
        &self.definition
    }

    /// Returns the name of each column in the multi-file table, and its name in the file.
    pub fn names(&self) -> impl Iterator<Item = (&str, &str)> {
        let terms = self.definition.columns.iter();
        terms.zip(&self.sources).map(|(term, source)| (term.name.as_str(), source.as_str()))
    }

    /// Rewrites the table. The part ends with an empty column, which stands in for those it lacks.
    pub fn apply(&self, table: &TableFile) -> Result<Conformed, QueryError> {
        let scan = table.scan();
        let rows = table.rows();
        let mut report = Report { rows: rows as u64, ..Report::default() };
        let mut inherited = table.outline().warnings().to_vec();
        let mut unused: BTreeMap<_, _> =
            scan.columns().map(|cells| (cells.column.key(), cells)).collect();

        let mut built = Vec::new();
        for (term, source) in self.definition.columns.iter().zip(&self.sources) {
            let Some(cells) = unused.remove(source.as_str()) else { continue };
            let column = rewrite(term, cells, rows).ok_or_else(too_large)?;

            let own = inherited.extract_if(.., |warning| warning.column.as_ref() == Some(source));
            report.warnings.extend(about_column(cells.column, &column, own.collect()));
            let matched =
                Matched { term: term.name.clone(), column: source.clone(), by: MatchedBy::Name };
            report.mapping.matched.push(matched);
            built.push(column);
        }
        let left_out = unused.into_iter().find(|(_, cells)| cells.column.ranked > 0);
        report.warnings.extend(left_out.map(|(name, _)| column_left_out(name)));
        report.warnings.extend(inherited);
        report.period = self.definition.period(&built);
        scan.finish(Ok(()))?;

        built.push(conform::empty(&added(columns::ROW, Kind::Text, ColumnRole::Other), rows));
        let part = Table { columns: built, rows, is_cut: table.outline().is_cut, ..Table::empty() };
        Ok(Conformed { part, report, assumed_unit: units::scale_in_notes(table.outline()) })
    }
}

/// Returns a column in the notation of the table, unless its text is too long to store.
fn rewrite(term: &Term, cells: Cells<'_>, rows: usize) -> Option<Column> {
    let reader = CellReader::new(term, cells);
    let mut values = Values::default();
    values.add("");
    let mut new_codes = Vec::with_capacity(cells.len() as usize);
    cells.each(0..cells.len(), |code, cell| {
        let text = reader.rewrite(code, cell);
        new_codes.push(if text.is_empty() { Some(0) } else { values.add(&text) });
    });
    let new_codes: Vec<u32> = new_codes.into_iter().collect::<Option<_>>()?;

    let mut codes = Vec::new();
    cells.codes(0..rows, &mut codes);
    for code in &mut codes {
        *code = new_codes.get(*code as usize).copied().unwrap_or_default();
    }
    let mut column = build(term, values, codes);
    column.heading.crs = cells.column.heading.crs;
    Some(column)
}

/// Reads the cells of a file's column as values of the table's type.
struct CellReader<'a> {
    term: &'a Term,
    source: &'a Column,
    target: Column,
    decimal_comma: Option<bool>,
    month_first: Option<bool>,
    date_format: Format,
}

impl<'a> CellReader<'a> {
    fn new(term: &'a Term, cells: Cells<'a>) -> Self {
        let source = cells.column;
        let mut reader = Self {
            term,
            source,
            target: blank(term),
            decimal_comma: None,
            month_first: None,
            date_format: Format::Any,
        };

        match term.kind {
            kind if kind == source.kind => reader.month_first = Some(source.writing.month_first),
            Kind::Number => {
                reader.decimal_comma = notation::decimal_comma(cells, term).or(term.decimal_comma);
            }
            Kind::Date => reader.month_first = Order::of(cells).settle(Order::Open, term),
            _ => {}
        }
        if term.kind == Kind::Date && reader.has_only_days(cells) {
            reader.date_format = Format::Day;
        }
        reader
    }

    /// Returns whether no date has a time other than midnight, which some programs add to every day.
    fn has_only_days(&self, cells: Cells<'_>) -> bool {
        let mut are_days = true;
        cells.each(0..cells.column.ranked, |_, cell| {
            are_days = are_days
                && notation::date(cell.trim(), self.month_first, Format::Day)
                    .is_ok_and(|(_, has_time)| !has_time);
        });
        are_days
    }

    fn rewrite<'t>(&self, code: u32, cell: &'t str) -> Cow<'t, str> {
        if self.source.missing_values.contains(cell.trim()) {
            return Cow::Borrowed("");
        }
        if !self.term.kind.has_ranks() || code >= self.source.odd_codes().end {
            return Cow::Borrowed(cell);
        }
        let is_odd = self.source.kind == self.term.kind && code >= self.source.ranked;
        let value = if is_odd { None } else { self.value(cell.trim()) };
        Cow::Owned(value.unwrap_or_else(|| self.odd(cell)))
    }

    fn value(&self, cell: &str) -> Option<String> {
        match self.term.kind {
            Kind::Number if self.source.kind == Kind::Number => {
                let plain = self.source.plain_number(cell)?;
                Some(notation::number_with_zeros(&plain, Some(false), None).unwrap_or(plain))
            }
            Kind::Number => self.number_in_text(cell),
            Kind::Date => Some(notation::date(cell, self.month_first, self.date_format).ok()?.0),
            _ => Some((rank(cell, Kind::Boolean, Writing::default())? > 0.0).to_string()),
        }
    }

    fn number_in_text(&self, cell: &str) -> Option<String> {
        if cell.bytes().all(|byte| byte.is_ascii_digit()) {
            // It may be a code, whose leading zeros matter.
            return Some(cell.to_owned());
        }
        let signed = if self.target.is_money() { with_leading_minus(cell) } else { cell.into() };
        let expected = self.term.unit.as_deref();
        let (bare, unit) = units::split_cell(&signed, expected);
        if unit.is_some() && !units::may_be_mixed(expected, unit) {
            return None;
        }
        notation::number_with_zeros(bare, self.decimal_comma, None).ok()
    }

    /// Returns a cell in a form that is no value, whichever unit another file gives the column.
    fn odd(&self, cell: &str) -> String {
        let unit = self.source.unit();
        let has_unit =
            self.term.kind == Kind::Number && units::split_cell(cell.trim(), unit).1.is_some();
        if has_unit { format!("{cell} (?)") } else { unreadable(cell, None, &self.target) }
    }
}

/// Returns the warnings about a rewritten column. `warnings` are the reader's own.
fn about_column(source: &Column, column: &Column, mut warnings: Vec<Warning>) -> Vec<Warning> {
    let name = excerpt(column.key());
    let is_retyped = source.kind != column.kind;
    if is_retyped && column.kind.has_ranks() && column.odd == 0 {
        for warning in &mut warnings {
            if warning.is_any_of(&[WarningCode::AmbiguousDate, WarningCode::AmbiguousNumber]) {
                warning.message = sentence!(
                    "Värdena i ”{name}” kan läsas på två sätt. De läses som i de andra filerna.",
                    "The values of “{name}” can be read in two ways. They are read as in the other files."
                );
            }
        }
    }

    let loses_values = column.kind == Kind::Text && source.kind.has_ranks() && source.ranked > 0;
    if is_retyped && (column.odd > 0 || loses_values) {
        let message = sentence!(
            "Kolumnen ”{name}” har en annan typ av värden än i de andra filerna. De läses som text.",
            "The column “{name}” has another type of values than in the other files. They are read as text."
        );
        warnings.push(Warning::from_code(WarningCode::TypesDiffer, message));
    }
    warnings.into_iter().map(|warning| warning.about(column.key())).collect()
}

fn column_left_out(name: &str) -> Warning {
    let name = excerpt(name);
    let message = sentence!(
        "Vissa kolumner, som ”{name}”, är inte med. De visas om filen öppnas för sig.",
        "Some columns, such as “{name}”, are left out. Open the file on its own to see them."
    );
    Warning::from_code(WarningCode::ColumnsLeftOut, message)
}
