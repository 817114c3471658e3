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
use crate::specification::conform::{self, added_term, blank, build, mark_unreadable, too_large};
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
    /// `file_columns` has the table's columns by their indices in `terms`.
    pub(super) fn new(terms: &[Term], file_columns: &BTreeMap<usize, &ColumnSchema>) -> Self {
        let mut definition = Definition::default();
        let mut sources = Vec::new();
        for (&index, column) in file_columns {
            let Some(shared) = terms.get(index) else { continue };
            let mut term = Term { name: shared.name.clone(), kind: shared.kind, ..Term::default() };
            // The other files show how to read a column that is ambiguous in this one.
            if column.kind != Some(shared.kind) {
                term.unit.clone_from(&shared.unit);
                term.decimal_comma = shared.decimal_comma;
                term.month_first = shared.month_first;
            }
            definition.columns.push(term);
            sources.push(column.name.clone());
        }

        // Parts are compared by their dates and one column of numbers, to find repeated months.
        if definition.amount_column().is_none()
            && let Some(last_number) =
                definition.columns.iter_mut().rfind(|term| term.kind == Kind::Number)
        {
            last_number.meaning.summing = Summing::Always;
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
        let mut reader_warnings = table.outline().warnings().to_vec();
        let mut unused: BTreeMap<_, _> =
            scan.columns().map(|cells| (cells.column.key(), cells)).collect();

        let mut rewritten = Vec::new();
        for (term, source) in self.definition.columns.iter().zip(&self.sources) {
            let Some(cells) = unused.remove(source.as_str()) else { continue };
            let column = rewrite_column(term, cells, rows).ok_or_else(too_large)?;

            let source_warnings =
                reader_warnings.extract_if(.., |warning| warning.column.as_ref() == Some(source));
            report.warnings.extend(column_warnings(
                cells.column,
                &column,
                source_warnings.collect(),
            ));
            let matched =
                Matched { term: term.name.clone(), column: source.clone(), by: MatchedBy::Name };
            report.mapping.matched.push(matched);
            rewritten.push(column);
        }
        let left_out = unused.into_iter().find(|(_, cells)| cells.column.ranked > 0);
        report.warnings.extend(left_out.map(|(name, _)| column_left_out(name)));
        report.warnings.extend(reader_warnings);
        report.period = self.definition.period(&rewritten);
        scan.finish(Ok(()))?;

        // This empty column stands in for those that only other files have.
        let stand_in = added_term(columns::ROW, Kind::Text, ColumnRole::Other);
        rewritten.push(conform::empty(&stand_in, rows));
        let part =
            Table { columns: rewritten, rows, is_cut: table.outline().is_cut, ..Table::empty() };
        Ok(Conformed { part, report, assumed_unit: units::scale_in_notes(table.outline()) })
    }
}

/// Returns a column in the notation of the table, unless its text is too long to store.
fn rewrite_column(term: &Term, cells: Cells<'_>, rows: usize) -> Option<Column> {
    let reader = CellReader::new(term, cells);
    let mut values = Values::default();
    let empty_code = values.add("");
    let mut new_codes = Vec::with_capacity(cells.len() as usize);
    cells.each(0..cells.len(), |code, cell| {
        let text = reader.rewrite(code, cell);
        new_codes.push(if text.is_empty() { empty_code } else { values.add(&text) });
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
        let is_blank = code >= self.source.odd_codes().end;
        if !self.term.kind.has_ranks() || is_blank {
            return Cow::Borrowed(cell);
        }

        let is_odd = self.source.kind == self.term.kind && code >= self.source.ranked;
        let value = if is_odd { None } else { self.canonical_value(cell.trim()) };
        Cow::Owned(value.unwrap_or_else(|| self.as_odd_text(cell)))
    }

    fn canonical_value(&self, cell: &str) -> Option<String> {
        match self.term.kind {
            Kind::Number if self.source.kind == Kind::Number => {
                let plain = self.source.plain_number(cell)?;
                let decimal_comma = Some(false);
                Some(notation::number_with_zeros(&plain, decimal_comma, None).unwrap_or(plain))
            }
            Kind::Number => self.number_in_text(cell),
            Kind::Date => {
                let (iso, _) = notation::date(cell, self.month_first, self.date_format).ok()?;
                Some(iso)
            }
            _ => {
                let is_true = rank(cell, Kind::Boolean, Writing::default())? > 0.0;
                Some(is_true.to_string())
            }
        }
    }

    fn number_in_text(&self, cell: &str) -> Option<String> {
        if cell.bytes().all(|byte| byte.is_ascii_digit()) {
            // It may be a code, whose leading zeros matter.
            return Some(cell.to_owned());
        }
        let signed = if self.target.is_money() { with_leading_minus(cell) } else { cell.into() };
        let term_unit = self.term.unit.as_deref();
        let (digits, cell_unit) = units::split_cell(&signed, term_unit);
        if cell_unit.is_some() && !units::may_be_mixed(term_unit, cell_unit) {
            return None;
        }
        notation::number_with_zeros(digits, self.decimal_comma, None).ok()
    }

    /// Returns a cell in a form that is no value, whichever unit another file gives the column.
    fn as_odd_text(&self, cell: &str) -> String {
        let unit = self.source.unit();
        let has_unit =
            self.term.kind == Kind::Number && units::split_cell(cell.trim(), unit).1.is_some();
        if has_unit { format!("{cell} (?)") } else { mark_unreadable(cell, None, &self.target) }
    }
}

/// Returns the warnings about a rewritten column. `warnings` are the reader's own.
fn column_warnings(source: &Column, column: &Column, mut warnings: Vec<Warning>) -> Vec<Warning> {
    let name = excerpt(column.key());
    let is_retyped = source.kind != column.kind;
    let all_cells_parse = column.kind.has_ranks() && column.odd == 0;
    if is_retyped && all_cells_parse {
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
