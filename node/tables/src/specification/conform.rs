//! Rewrites a table in the columns and the notation of a specification.
//!
//! Each distinct value of a column is checked once, and the rows only look up the results.

use std::collections::{BTreeMap, HashMap, HashSet};

use super::cell::{Checker, Fault, Style};
use super::notation::{self, Order};
use super::patterns::Budget;
use super::report::Marks;
use super::spellings::{Spellings, clean};
use super::{Definition, Report, Term, columns, context, coordinates, totals, units};
use crate::limits::CELLS_MAX;
use crate::map::coordinates::{Written, locate_stated};
use crate::model::column::{Column, Heading, Values};
use crate::model::crs::Crs;
use crate::model::infer::{Notation, Typing};
use crate::model::table::Table;
use crate::query::tally::remove_masked;
use crate::schema::{ColumnRole, Meaning, Status, Summing};
use crate::store::bits::Bits;
use crate::store::scan::Cells;
use crate::store::{QueryError, TableFile};
use crate::text::days::DayRange;
use crate::text::kind::{Kind, is_missing};
use crate::text::sentence::{Refusal, Sentence, excerpt, say, sentence};
use crate::text::warning::{Warning, WarningCode};

/// A table in the form of a specification.
#[derive(Debug, Clone, PartialEq)]
#[non_exhaustive]
pub struct Conformed {
    /// The terms in order, then [`columns::ROW`] and [`columns::DEVIATIONS`], and with coordinates
    /// [`columns::LATITUDE`] and [`columns::LONGITUDE`]. All parts of one definition have the same
    /// headings, kinds and notation.
    pub part: Table,
    /// The deviations and warnings.
    pub report: Report,
    /// The unit that amounts of money are taken to have, if their column states none.
    pub(crate) assumed_unit: Option<&'static str>,
}

/// A term, and its column in the file.
pub(super) struct Source<'d, 's> {
    pub(super) term: &'d Term,
    pub(super) cells: Option<Cells<'s>>,
    is_coordinate: bool,
    order: Order,
}

impl Source<'_, '_> {
    /// Returns whether the term's values are quantities.
    pub(super) fn is_measure(&self) -> bool {
        self.term.kind == Kind::Number
            && !self.is_coordinate
            && self.term.meaning.role.is_none_or(|role| role == ColumnRole::Measure)
    }
}

/// The state of conforming one table.
struct Work<'d, 'f> {
    file: &'f TableFile,
    marks: Marks,
    shared: Spellings<'d>,
    budget: Budget,
    totals: Vec<usize>,
    /// The order of day and month that the file's columns agree on.
    order: Order,
    warnings: Vec<Warning>,
    assumed_unit: Option<&'static str>,
}

/// The reader's warnings that rows may be lost or misread, which concern the combined table too.
const KEPT_WARNINGS: [WarningCode; 18] = [
    WarningCode::PartialTable,
    WarningCode::TablesLeftOut,
    WarningCode::MemberUnreadable,
    WarningCode::RowsLeftOut,
    WarningCode::RowsRedacted,
    WarningCode::RowsSkipped,
    WarningCode::ItemsLeftOut,
    WarningCode::NumbersSplit,
    WarningCode::FormulasWithoutResult,
    WarningCode::ColumnsLeftOut,
    WarningCode::HeaderGuessed,
    WarningCode::FooterGuessed,
    WarningCode::UnitsGuessed,
    WarningCode::DelimiterGuessed,
    WarningCode::AnotherTable,
    WarningCode::NotOneTable,
    WarningCode::QuoteUnclosed,
    WarningCode::SchemaMisfit,
];

impl Definition {
    /// Rewrites a table in the specification's columns, and reports the deviations.
    pub fn conform(&self, table: &TableFile) -> Result<Conformed, QueryError> {
        let rows = table.rows();
        if rows.saturating_mul(self.columns.len()) > CELLS_MAX {
            return Err(too_large());
        }

        let mapping = self.mapping(table.schema());
        let scan = table.scan();
        let source = |term| {
            self.source(term, mapping.column(&term.name).and_then(|key| scan.named(key).ok()))
        };
        let sources: Vec<Source<'_, '_>> = self.columns.iter().map(source).collect();
        let stated = table.fields().iter().filter_map(|field| field.column.notation.month_first);
        let orders = sources.iter().map(|source| source.order).chain(stated.map(Order::Known));

        let mut budget = Budget::new();
        let mut work = Work {
            file: table,
            marks: Marks::new(rows),
            shared: Spellings::new(&[], &self.value_aliases, &mut budget),
            budget,
            totals: totals::rows(table, &scan, &sources),
            order: orders.fold(Order::Open, Order::and),
            warnings: Vec::new(),
            assumed_unit: None,
        };
        let built: Option<Vec<Column>> = sources.iter().map(|source| work.column(source)).collect();
        let mut built = built.ok_or_else(too_large)?;

        if sources.iter().any(Source::is_measure) {
            let left_out = mapping.unmatched.iter().filter_map(|name| scan.named(name).ok());
            work.warnings.extend(context::doubts(table.outline(), left_out, work.assumed_unit));
        }

        let mut report = Report { rows: rows as u64, ..Report::default() };
        let mut copies = Bits::none(rows);
        table.each_copy(&Bits::all(rows), |_, copy| copies.insert(copy))?;
        remove_masked(&scan, &mut copies);
        report.identical_rows = copies.count() as u64;

        let mut placed = Vec::new();
        if let Some((north, east)) = self.coordinates() {
            let geometry = scan.columns().find(|cells| cells.column.kind == Kind::Geometry);
            let source_of = |name| sources.iter().find(|source| source.term.name == name);
            let axes = source_of(north).zip(source_of(east));
            let mut pairs = axes.map_or_default(|axes| pairs(axes, geometry, rows));
            add_replaced(&mut pairs, (north, east), &built);
            placed = work.locate(north, &pairs, &mut report)?;
        }

        let is_missing =
            |source: &&Source<'_, '_>| source.term.is_required && source.cells.is_none();
        report.missing_required =
            sources.iter().filter(is_missing).map(|source| source.term.name.clone()).collect();
        report.period = self.period(&built);
        let inherited = table.outline().warnings().iter();
        report.warnings =
            inherited.filter(|warning| warning.is_any_of(&KEPT_WARNINGS)).cloned().collect();
        report.warnings.extend(work.warnings.into_iter().chain(self.repeated_keys(&built, rows)));

        let (values, codes) = work.marks.finish(&mut report).ok_or_else(too_large)?;
        built.push(row_numbers(rows).ok_or_else(too_large)?);
        built.push(build(
            &added(columns::DEVIATIONS, Kind::Text, ColumnRole::Other),
            values,
            codes,
        ));
        built.extend(placed);
        scan.finish(Ok(()))?;
        report.mapping = mapping;
        Ok(Conformed {
            part: self.part(built, rows, table.outline().is_cut),
            report,
            assumed_unit: work.assumed_unit,
        })
    }

    fn source<'d, 's>(&self, term: &'d Term, cells: Option<Cells<'s>>) -> Source<'d, 's> {
        let is_coordinate =
            self.coordinates().is_some_and(|it| term.name == it.0 || term.name == it.1);
        let order = match cells {
            Some(cells) if term.kind == Kind::Date => Order::of(cells),
            _ => Order::Open,
        };
        Source { term, cells, is_coordinate, order }
    }

    fn part(&self, columns: Vec<Column>, rows: usize, is_cut: bool) -> Table {
        // A specification that says nothing of sums neither allows nor forbids them.
        let states_sums = |term: &Term| {
            term.meaning.summing != Summing::Never || term.meaning.role == Some(ColumnRole::Measure)
        };
        let is_stated = self.columns.iter().any(states_sums);
        let status = if is_stated { Status::Confirmed } else { Status::Inferred };
        Table { status, columns, rows, is_cut, ..Table::empty() }
    }

    /// Returns the first and the last day, if the rows are amounts that a column dates.
    pub(super) fn period(&self, built: &[Column]) -> Option<(String, String)> {
        let (date, _) = self.event_columns()?;
        let column = built.iter().find(|column| column.key == date)?;
        let days = |code| DayRange::parse(column.values.text(code), false);
        Some(days(0)?.hull(days(column.ranked.checked_sub(1)?)?).iso_days().into())
    }

    /// Returns a warning if rows repeat a key. An empty or placeholder key is not compared.
    fn repeated_keys(&self, built: &[Column], rows: usize) -> Option<Warning> {
        let key: Vec<&Column> =
            built.iter().filter(|column| self.key.contains(&column.key)).collect();
        // A column with as many distinct values as rows already makes the key unique.
        if key.is_empty() || key.iter().any(|column| column.ranked as usize == rows) {
            return None;
        }

        let has_key = |row: &usize| key.iter().all(|column| !is_missing(column.value(*row)));
        let mut groups: Vec<(usize, usize)> =
            (0..rows).filter(has_key).map(|row| (row, 0)).collect();
        // Each key column splits the groups further, so rows end in one group only if their keys
        // are equal.
        for column in &key {
            let mut ids = HashMap::new();
            for (row, group) in &mut groups {
                let next = ids.len();
                *group = *ids.entry((*group, column.code(*row))).or_insert(next);
            }
        }

        let mut seen = HashSet::new();
        let mut repeated = groups.iter().filter(|(_, group)| !seen.insert(*group));
        let (row, _) = repeated.next()?;
        let count = repeated.count() + 1;

        let names = excerpt(&self.key.join(", "));
        let example =
            excerpt(&key.iter().map(|column| column.value(*row)).collect::<Vec<_>>().join(", "));
        let message = sentence!(
            "Nyckeln ”{names}” upprepas på {count} av raderna, till exempel ”{example}”.",
            "The key “{names}” is repeated in {count} of the rows, such as “{example}”."
        );
        Some(Warning::from_code(WarningCode::DuplicateKey, message))
    }
}

impl<'d> Work<'d, '_> {
    /// Conforms one column. Returns `None` if its text is too long to store.
    fn column(&mut self, source: &Source<'d, '_>) -> Option<Column> {
        let term = source.term;
        let rows = self.file.rows();
        let mut values = Values::default();
        values.add("");
        let Some(cells) = source.cells else {
            if term.is_required && rows > 0 {
                let fault = Fault::MissingColumn;
                let index = self.marks.begin(&term.name, fault.code(), fault.message(term));
                (0..rows).for_each(|row| self.marks.mark(index, row, || None));
            }
            return Some(empty(term, rows));
        };

        let style = self.style(source, cells);
        let blank = blank(term);
        let mut checker =
            Checker::new((term, cells.column), style, &mut self.shared, &mut self.budget);
        let mut results = Vec::with_capacity(cells.len() as usize);
        let mut fits = true;
        cells.each(0..cells.len(), |_, cell| {
            let (text, fault) = match checker.check(cell) {
                Ok(text) => (text, None),
                Err(Fault::Required) => ("".into(), Some(Fault::Required)),
                Err(fault) => {
                    let has_other_unit = fault == Fault::OtherUnit;
                    let unit = if has_other_unit { checker.style.unit.as_deref() } else { None };
                    (unreadable(clean(cell), unit, &blank).into(), Some(fault))
                }
            };
            let code = if text.is_empty() { Some(0) } else { values.add(&text) };
            fits &= code.is_some();
            results.push((code.unwrap_or(0), fault));
        });

        self.warnings.extend(doubts(term, &checker));
        if core::mem::take(&mut self.budget.has_skipped) {
            self.warnings.push(
                Warning::from_code(WarningCode::PatternsNotApplied, skipped(term))
                    .about(&term.name),
            );
        }

        let mut codes = Vec::new();
        cells.codes(0..rows, &mut codes);
        let mut begun = BTreeMap::new();
        let mut totals = self.totals.iter().peekable();
        for (row, code) in codes.iter_mut().enumerate() {
            let old = *code;
            let (new, mut fault) = results.get(*code as usize).copied().unwrap_or_default();
            *code = new;
            // In a total row, the amount is made unreadable so that sums skip it, and other faults
            // are ignored.
            if totals.next_if(|total| **total == row).is_some() {
                fault = (source.is_measure() && new != 0).then_some(Fault::TotalRow);
                if fault.is_some() {
                    *code = values.add(&unreadable(clean(&cells.text(old)), None, &blank))?;
                }
            }
            if let Some(fault) = fault {
                let begin = || self.marks.begin(&term.name, fault.code(), fault.message(term));
                let index = *begun.entry(fault).or_insert_with(begin);
                self.marks.mark(index, row, || Some(cells.text(old).into_owned()));
            }
        }

        for (fault, code) in [
            (Fault::AmbiguousNumber, WarningCode::AmbiguousNumber),
            (Fault::AmbiguousDate, WarningCode::AmbiguousDate),
            (Fault::OtherUnit, WarningCode::OtherUnit),
        ] {
            let warning = begun.contains_key(&fault).then(|| about_column(term, fault, code));
            self.warnings.extend(warning);
        }
        fits.then(|| build(term, values, codes))
    }

    fn style(&mut self, source: &Source<'_, '_>, cells: Cells<'_>) -> Style {
        let term = source.term;
        let month_first = source.order.settle(self.order, term);
        let mut style =
            Style { month_first, is_coordinate: source.is_coordinate, ..Style::default() };
        if term.kind == Kind::Number {
            style.decimal_comma = notation::decimal_comma(cells, term);
        }
        if source.is_measure() {
            let is_money = match units::Expected::of(term).unit() {
                Some(unit) => unit.ends_with("kr"),

                None => ["belopp", "kostnad", "amount"]
                    .iter()
                    .any(|word| term.name.to_lowercase().contains(word)),
            };
            style.unit = units::of_column(cells.column, self.file.outline(), is_money);
            style.is_money = is_money || blank(term).is_money();
            if style.is_money && style.unit.is_none() {
                self.assumed_unit = self
                    .assumed_unit
                    .or(units::money(units::Expected::of(term).unit().unwrap_or("kr")));
            }
        }
        style
    }

    /// Places the rows, marks their faults in the column `name`, and returns the map's columns.
    fn locate(
        &mut self,
        name: &str,
        pairs: &[Written],
        report: &mut Report,
    ) -> Result<Vec<Column>, QueryError> {
        let located = locate_stated(pairs);
        let mut begun = BTreeMap::new();
        for (row, (flag, &(north, east, _))) in located.flags.iter().zip(pairs).enumerate() {
            let Some(flag) = flag else { continue };
            let begin = || self.marks.begin(name, flag.code(), flag.message());
            let index = *begun.entry(flag.code()).or_insert_with(begin);
            let shown = |number: Option<f64>| {
                number.map_or_else(|| "–".to_owned(), |value| value.to_string())
            };
            self.marks.mark(index, row, || Some(format!("{}, {}", shown(north), shown(east))));
        }

        let column = |(name, is_north): (&str, bool)| {
            let mut values = Values::default();
            values.add("");
            let code = |position: &Option<(f64, f64)>| {
                let Some((east, north)) = position else { return Some(0) };
                // Seven decimals are a centimetre, and hide how platforms differ in rounding.
                let text = format!("{:.7}", if is_north { north } else { east });
                values.add(text.trim_end_matches('0').trim_end_matches('.'))
            };
            let codes = located.positions.iter().map(code).collect::<Option<_>>()?;
            Some(build(&added(name, Kind::Number, ColumnRole::Coordinate), values, codes))
        };

        let both = [(columns::LATITUDE, true), (columns::LONGITUDE, false)];
        let both: Option<Vec<Column>> = both.into_iter().map(column).collect();
        report.coordinates = Some(located.summary);
        both.ok_or_else(too_large)
    }
}

/// Returns the coordinates of each row as they are written, even if they are outside the limits
/// of their terms. A file without the terms is located by its own `geometry`, if it has one.
fn pairs(
    (north, east): (&Source<'_, '_>, &Source<'_, '_>),
    geometry: Option<Cells<'_>>,
    rows: usize,
) -> Vec<Written> {
    let shapes = if north.cells.or(east.cells).is_none() {
        geometry
    } else if north.term.name == east.term.name {
        north.cells
    } else {
        None
    };
    if let Some(cells) = shapes {
        let crs = cells.column.crs();
        let centres = by_row(cells, rows, |text| {
            let (north, east) = coordinates::centre(text)?;
            Some((Some(north), Some(east), Crs::of_geometry(text).or(crs)))
        });
        return centres.into_iter().map(Option::unwrap_or_default).collect();
    }

    let numbers = |source: &Source<'_, '_>| {
        let Some(cells) = source.cells else { return vec![None; rows] };
        let mark = notation::decimal_comma(cells, source.term);
        by_row(cells, rows, |text| {
            let is_stated = cells.column.missing_values.contains(text)
                || source.term.missing_values.iter().any(|marker| marker == text);
            if is_stated {
                return None;
            }
            notation::coordinate(text, mark).ok()?.parse().ok()
        })
    };

    let crs = north.cells.into_iter().chain(east.cells).find_map(|cells| cells.column.crs());
    // Attributes beside a geometry are either degrees, or in the geometry's system.
    let of_file =
        geometry.and_then(|cells| cells.column.crs().or_else(|| Crs::of_geometry(&cells.text(0))));
    let stated =
        |y: Option<f64>| crs.or(of_file.filter(|system| *system != Crs::WGS84 && y > Some(180.0)));
    numbers(north).into_iter().zip(numbers(east)).map(|(y, x)| (y, x, stated(y))).collect()
}

/// Fills in the coordinates that are numbers only after an alias has replaced them.
fn add_replaced(pairs: &mut [Written], names: (&str, &str), built: &[Column]) {
    let named =
        |name| built.iter().find(|column| column.key == name && column.kind == Kind::Number);
    let Some((north, east)) = named(names.0).zip(named(names.1)) else { return };
    for (row, pair) in pairs.iter_mut().enumerate() {
        pair.0 = pair.0.or_else(|| north.number(north.code(row)));
        pair.1 = pair.1.or_else(|| east.number(east.code(row)));
    }
}

/// Reads each distinct cell once, and returns the result for each row.
pub(super) fn by_row<T: Copy>(
    cells: Cells<'_>,
    rows: usize,
    read: impl Fn(&str) -> Option<T>,
) -> Vec<Option<T>> {
    let mut values = Vec::new();
    let mut codes = Vec::new();
    cells.each(0..cells.len(), |_, text| values.push(read(clean(text))));
    cells.codes(0..rows, &mut codes);
    codes.into_iter().map(|code| values.get(code as usize).copied().flatten()).collect()
}

/// Returns the text of a deviating cell in a form that its column does not read as a value: as it
/// is if possible, else with its unit or a question mark.
pub(super) fn unreadable(text: &str, unit: Option<&str>, column: &Column) -> String {
    let is_value =
        |text: &str| column.kind.has_ranks() && !column.is_odd(text) && !is_missing(text);
    let is_bare = crate::text::number::is_number(text) && !text.ends_with('%');
    let text = match unit {
        Some(unit) if is_bare => format!("{text} {unit}"),
        _ => text.to_owned(),
    };
    if is_value(&text) { format!("{text} (?)") } else { text }
}

/// Returns the warnings about a column whose cells may all be valid.
fn doubts(term: &Term, checker: &Checker<'_, '_>) -> Vec<Warning> {
    let name = excerpt(&term.name);
    let mut doubts = Vec::new();
    if checker.has_dropped_time {
        let message = sentence!(
            "Kolumnen ”{name}” har klockslag i filen. Bara dagen tas med.",
            "The column “{name}” has times of day in the file. Only the day is kept."
        );
        doubts.push(Warning::from_code(WarningCode::TimesLeftOut, message).about(&term.name));
    }
    let unit = checker.style.unit.as_deref().filter(|unit| checker.expected.is_unchecked(unit));
    if let Some(unit) = unit.map(excerpt) {
        let message = sentence!(
            "Kolumnen ”{name}” har enheten ”{unit}”, men specifikationen anger ingen.",
            "The column “{name}” has the unit “{unit}”, but the specification states none."
        );
        doubts.push(Warning::from_code(WarningCode::UnitUnchecked, message).about(&term.name));
    }
    doubts
}

fn about_column(term: &Term, fault: Fault, code: WarningCode) -> Warning {
    let name = excerpt(&term.name);
    let Sentence { swedish, english } = fault.message(term);
    let message = sentence!(
        "Vissa värden i kolumnen ”{name}” kan inte jämföras med andras. {swedish}",
        "Some values of the column “{name}” cannot be compared with others. {english}"
    );
    Warning::from_code(code, message).about(&term.name)
}

fn skipped(term: &Term) -> Sentence {
    let name = excerpt(&term.name);
    sentence!(
        "Specifikationens mönster kunde inte prövas på alla värden i kolumnen ”{name}”.",
        "The specification's patterns could not be applied to all values of “{name}”."
    )
}

pub(super) fn too_large() -> QueryError {
    let refusal = Refusal::with_hint(
        say(
            "Tabellen är för stor för att jämföras med specifikationen.",
            "the table is too large to be compared with the specification",
        ),
        say("Dela upp den i flera filer.", "split it into several files"),
    );
    QueryError::Refused(refusal)
}

fn row_numbers(rows: usize) -> Option<Column> {
    let mut values = Values::default();
    let codes = (1..=rows).map(|row| values.add(&row.to_string())).collect::<Option<Vec<_>>>()?;
    let term = added(columns::ROW, Kind::Number, ColumnRole::Other);
    let mut column = Column::unsorted(heading(&term), values, codes, false);
    column.set_notation(typing(&term));
    column.ranked = column.values.len();
    Some(named(column, &term))
}

/// Describes a column that every part has.
pub(super) fn added(name: &str, kind: Kind, role: ColumnRole) -> Term {
    let meaning = Meaning { role: Some(role), ..Meaning::default() };
    Term { name: name.to_owned(), kind, meaning, ..Term::default() }
}

impl Term {
    /// Returns the meaning of its column in a table. A term that says nothing does not forbid sums.
    pub(super) fn column_meaning(&self) -> Meaning {
        let mut meaning = self.meaning.clone();
        if self.kind == Kind::Number && meaning.summing == Summing::Never && meaning.role.is_none()
        {
            meaning.forbids_sums.get_or_insert(false);
        }
        meaning
    }
}

fn heading(term: &Term) -> Heading {
    Heading {
        corrected_name: None,
        name: term.name.clone(),
        unit: term.unit.clone(),
        description: term.description.clone(),
        meaning: term.column_meaning(),
        crs: None,
        declared: Some(term.kind),
    }
}

fn typing(term: &Term) -> Typing {
    let decimal_comma = (term.kind == Kind::Number).then_some(false);
    Typing { kind: term.kind, notation: Notation { decimal_comma, ..Notation::default() } }
}

fn named(column: Column, term: &Term) -> Column {
    Column { key: term.name.clone(), title: term.title.clone(), ..column }
}

/// Returns a column whose cells are all empty. It takes no space for its rows.
pub(super) fn empty(term: &Term, rows: usize) -> Column {
    let mut values = Values::default();
    values.add("");
    let mut column = Column::unsorted(heading(term), values, Vec::new(), rows > 0);
    column.set_type(typing(term));
    named(column, term)
}

pub(super) fn blank(term: &Term) -> Column {
    build(term, Values::default(), Vec::new())
}

/// Makes a term's column of values that may be in any order, and repeated.
pub(super) fn build(term: &Term, values: Values, codes: Vec<u32>) -> Column {
    let mut column = Column::unsorted(heading(term), values, codes, false);
    column.set_type(typing(term));
    let values = &column.values;
    if (1..values.len()).any(|code| values.bytes(code) == values.bytes(code - 1)) {
        let mut distinct = Values::default();
        let mut firsts = Vec::new();
        let mut merged = Vec::new();
        for code in 0..values.len() {
            if code == 0 || values.bytes(code) != values.bytes(code - 1) {
                distinct.add(values.text(code));
                firsts.push(code);
            }
            merged.push(distinct.len() - 1);
        }
        (column.ranked, column.odd) = column.count_classes(&firsts);
        column.codes.translate(&merged, distinct.len());
        column.values = distinct;
    }
    named(column, term)
}
