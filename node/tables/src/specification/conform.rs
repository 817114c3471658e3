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
use crate::store::scan::{Cells, Scan};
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
struct Conformer<'d, 'f> {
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
        let cells_of = |term: &Term| scan.named(mapping.column(&term.name)?).ok();
        let sources: Vec<Source<'_, '_>> =
            self.columns.iter().map(|term| self.source(term, cells_of(term))).collect();

        let mut conformer = Conformer::new(self, table, &scan, &sources);
        let mut part_columns = Vec::new();
        for source in &sources {
            part_columns.push(conformer.conform_column(source).ok_or_else(too_large)?);
        }

        if sources.iter().any(Source::is_measure) {
            let left_out = mapping.unmatched.iter().filter_map(|name| scan.named(name).ok());
            let doubts = context::doubts(table.outline(), left_out, conformer.assumed_unit);
            conformer.warnings.extend(doubts);
        }

        let mut report = Report {
            rows: rows as u64,
            identical_rows: count_identical_rows(table, &scan)?,
            missing_required: missing_required(&sources),
            period: self.period(&part_columns),
            warnings: kept_warnings(table),
            ..Report::default()
        };

        let mut map_columns = Vec::new();
        if let Some(axes @ (north, _)) = self.coordinates() {
            let mut coordinates = coordinates_in_file(axes, &sources, &scan);
            add_aliased_coordinates(&mut coordinates, axes, &part_columns);
            map_columns = conformer.locate(north, &coordinates, &mut report)?;
        }
        report.warnings.extend(conformer.warnings);
        report.warnings.extend(self.repeated_key_warning(&part_columns, rows));

        let (deviations, deviation_codes) =
            conformer.marks.finish(&mut report).ok_or_else(too_large)?;
        let deviations_term = added_term(columns::DEVIATIONS, Kind::Text, ColumnRole::Other);
        part_columns.push(row_numbers(rows).ok_or_else(too_large)?);
        part_columns.push(build(&deviations_term, deviations, deviation_codes));
        part_columns.extend(map_columns);

        scan.finish(Ok(()))?;
        report.mapping = mapping;
        let part = self.assemble_part(part_columns, rows, table.outline().is_cut);
        Ok(Conformed { part, report, assumed_unit: conformer.assumed_unit })
    }

    fn source<'d, 's>(&self, term: &'d Term, cells: Option<Cells<'s>>) -> Source<'d, 's> {
        let is_coordinate =
            self.coordinates().is_some_and(|(north, east)| term.name == north || term.name == east);
        let order = match cells {
            Some(cells) if term.kind == Kind::Date => Order::of(cells),
            _ => Order::Open,
        };
        Source { term, cells, is_coordinate, order }
    }

    fn assemble_part(&self, columns: Vec<Column>, rows: usize, is_cut: bool) -> Table {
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
        let days_of = |code| DayRange::parse_day_first(column.values.text(code));
        let earliest = days_of(0)?;
        let latest = days_of(column.ranked.checked_sub(1)?)?;
        Some(earliest.hull(latest).iso_days().into())
    }

    /// Returns a warning if rows repeat a key. An empty or placeholder key is not compared.
    fn repeated_key_warning(&self, columns: &[Column], rows: usize) -> Option<Warning> {
        let key_columns: Vec<&Column> =
            columns.iter().filter(|column| self.key.contains(&column.key)).collect();
        // A column with as many distinct values as rows already makes the key unique.
        if key_columns.is_empty() || key_columns.iter().any(|column| column.ranked as usize == rows)
        {
            return None;
        }

        let groups = group_rows_by_key(&key_columns, rows);
        let mut seen = HashSet::new();
        let mut repeated = groups.iter().filter(|(_, group)| !seen.insert(*group));
        let (row, _) = repeated.next()?;
        let count = repeated.count() + 1;

        let names = excerpt(&self.key.join(", "));
        let example = excerpt(
            &key_columns.iter().map(|column| column.value(*row)).collect::<Vec<_>>().join(", "),
        );
        let message = sentence!(
            "Nyckeln ”{names}” upprepas på {count} av raderna, till exempel ”{example}”.",
            "The key “{names}” is repeated in {count} of the rows, such as “{example}”."
        );
        Some(Warning::from_code(WarningCode::DuplicateKey, message))
    }
}

/// Returns each row that has a whole key, with a number that only equal keys share.
fn group_rows_by_key(key_columns: &[&Column], rows: usize) -> Vec<(usize, usize)> {
    let has_key = |row: &usize| key_columns.iter().all(|column| !is_missing(column.value(*row)));
    let mut groups: Vec<(usize, usize)> = (0..rows).filter(has_key).map(|row| (row, 0)).collect();

    // All rows begin in one group, which each column splits further.
    for column in key_columns {
        let mut subgroups = HashMap::new();
        for (row, group) in &mut groups {
            let unused_number = subgroups.len();
            *group = *subgroups.entry((*group, column.code(*row))).or_insert(unused_number);
        }
    }
    groups
}

fn count_identical_rows(table: &TableFile, scan: &Scan<'_>) -> Result<u64, QueryError> {
    let mut copies = Bits::none(table.rows());
    table.each_copy(&Bits::all(table.rows()), |_, copy| copies.insert(copy))?;
    remove_masked(scan, &mut copies);
    Ok(copies.count() as u64)
}

fn missing_required(sources: &[Source<'_, '_>]) -> Vec<String> {
    let missing = sources.iter().filter(|source| source.term.is_required && source.cells.is_none());
    missing.map(|source| source.term.name.clone()).collect()
}

fn kept_warnings(table: &TableFile) -> Vec<Warning> {
    let warnings = table.outline().warnings().iter();
    warnings.filter(|warning| warning.is_any_of(&KEPT_WARNINGS)).cloned().collect()
}

/// The faults that also give a warning about the whole column.
const FAULTS_WITH_WARNINGS: [(Fault, WarningCode); 3] = [
    (Fault::AmbiguousNumber, WarningCode::AmbiguousNumber),
    (Fault::AmbiguousDate, WarningCode::AmbiguousDate),
    (Fault::OtherUnit, WarningCode::OtherUnit),
];

/// The code of the empty value in a column that is being built.
const EMPTY_CODE: u32 = 0;

/// A column's distinct cells after they have been checked.
struct CheckedValues {
    /// The conformed texts. The first is empty.
    values: Values,
    /// For each code in the file, the code among `values` and the fault.
    results: Vec<(u32, Option<Fault>)>,
    /// Whether all texts could be stored.
    fits: bool,
}

/// Checks each distinct cell once. `target` is the conformed column, without cells.
fn check_values(cells: Cells<'_>, checker: &mut Checker<'_, '_>, target: &Column) -> CheckedValues {
    let mut values = Values::default();
    values.add("");
    let mut results = Vec::with_capacity(cells.len() as usize);
    let mut fits = true;

    cells.each(0..cells.len(), |_, cell| {
        let (text, fault) = match checker.check(cell) {
            Ok(text) => (text, None),
            Err(Fault::Required) => ("".into(), Some(Fault::Required)),
            Err(fault) => {
                let has_other_unit = fault == Fault::OtherUnit;
                let unit = if has_other_unit { checker.style.unit.as_deref() } else { None };
                (mark_unreadable(clean(cell), unit, target).into(), Some(fault))
            }
        };
        let code = if text.is_empty() { Some(EMPTY_CODE) } else { values.add(&text) };
        fits &= code.is_some();
        results.push((code.unwrap_or(EMPTY_CODE), fault));
    });
    CheckedValues { values, results, fits }
}

impl<'d, 'f> Conformer<'d, 'f> {
    fn new(
        definition: &'d Definition,
        file: &'f TableFile,
        scan: &Scan<'_>,
        sources: &[Source<'_, '_>],
    ) -> Self {
        let stated_orders =
            file.fields().iter().filter_map(|field| field.column.notation.month_first);
        let date_orders =
            sources.iter().map(|source| source.order).chain(stated_orders.map(Order::Known));

        let mut budget = Budget::new();
        Self {
            file,
            marks: Marks::new(file.rows()),
            shared: Spellings::new(&[], &definition.value_aliases, &mut budget),
            budget,
            totals: totals::rows(file, scan, sources),
            order: date_orders.fold(Order::Open, Order::and),
            warnings: Vec::new(),
            assumed_unit: None,
        }
    }
    /// Conforms one column. Returns `None` if its text is too long to store.
    fn conform_column(&mut self, source: &Source<'d, '_>) -> Option<Column> {
        let term = source.term;
        let Some(cells) = source.cells else { return Some(self.absent_column(term)) };

        let style = self.column_style(source, cells);
        let target = blank(term);
        let mut checker =
            Checker::new((term, cells.column), style, &mut self.shared, &mut self.budget);
        let mut checked = check_values(cells, &mut checker, &target);

        self.warnings.extend(column_doubts(term, &checker));
        if core::mem::take(&mut self.budget.has_skipped) {
            let message = patterns_not_applied(term);
            self.warnings.push(
                Warning::from_code(WarningCode::PatternsNotApplied, message).about(&term.name),
            );
        }

        let codes = self.conform_rows(source, cells, &mut checked, &target)?;
        checked.fits.then(|| build(term, checked.values, codes))
    }

    /// Returns an empty column for a term that the file lacks, and marks all rows if it is
    /// required.
    fn absent_column(&mut self, term: &Term) -> Column {
        let rows = self.file.rows();
        if term.is_required && rows > 0 {
            let fault = Fault::MissingColumn;
            let deviation = self.marks.begin(&term.name, fault.code(), fault.message(term));
            (0..rows).for_each(|row| self.marks.mark(deviation, row, || None));
        }
        empty(term, rows)
    }

    /// Marks the rows that deviate, and returns the code of each row among the checked values.
    fn conform_rows(
        &mut self,
        source: &Source<'d, '_>,
        cells: Cells<'_>,
        checked: &mut CheckedValues,
        target: &Column,
    ) -> Option<Vec<u32>> {
        let term = source.term;
        let CheckedValues { values, results, .. } = checked;
        let results = results.as_slice();
        let mut codes = Vec::new();
        cells.codes(0..self.file.rows(), &mut codes);

        let mut deviation_by_fault = BTreeMap::new();
        let mut total_rows = self.totals.iter().peekable();
        for (row, code) in codes.iter_mut().enumerate() {
            let file_code = *code;
            let (new_code, mut fault) =
                results.get(file_code as usize).copied().unwrap_or_default();
            *code = new_code;

            // In a total row, the amount is made unreadable so that sums skip it, and other faults
            // are ignored.
            if total_rows.next_if(|total| **total == row).is_some() {
                fault = None;
                if source.is_measure() && new_code != EMPTY_CODE {
                    fault = Some(Fault::TotalRow);
                    *code = values.add(&mark_unreadable(
                        clean(&cells.text(file_code)),
                        None,
                        target,
                    ))?;
                }
            }

            if let Some(fault) = fault {
                let begin = || self.marks.begin(&term.name, fault.code(), fault.message(term));
                let deviation = *deviation_by_fault.entry(fault).or_insert_with(begin);
                self.marks.mark(deviation, row, || Some(cells.text(file_code).into_owned()));
            }
        }

        for (fault, code) in FAULTS_WITH_WARNINGS {
            if deviation_by_fault.contains_key(&fault) {
                self.warnings.push(fault_warning(term, fault, code));
            }
        }
        Some(codes)
    }

    fn column_style(&mut self, source: &Source<'_, '_>, cells: Cells<'_>) -> Style {
        let term = source.term;
        let month_first = source.order.settle(self.order, term);
        let mut style =
            Style { month_first, is_coordinate: source.is_coordinate, ..Style::default() };
        if term.kind == Kind::Number {
            style.decimal_comma = notation::decimal_comma(cells, term);
        }
        if !source.is_measure() {
            return style;
        }

        let expected = units::Expected::of(term);
        let expects_money = match expected.unit() {
            Some(unit) => unit.ends_with("kr"),
            None => ["belopp", "kostnad", "amount"]
                .iter()
                .any(|word| term.name.to_lowercase().contains(word)),
        };
        style.unit = units::of_column(cells.column, self.file.outline(), expects_money);
        style.is_money = expects_money || blank(term).is_money();

        if style.is_money && style.unit.is_none() {
            let default_unit = units::money(expected.unit().unwrap_or("kr"));
            self.assumed_unit = self.assumed_unit.or(default_unit);
        }
        style
    }

    /// Places the rows, marks their faults in the column `name`, and returns the map's columns.
    fn locate(
        &mut self,
        name: &str,
        coordinates: &[Written],
        report: &mut Report,
    ) -> Result<Vec<Column>, QueryError> {
        let located = locate_stated(coordinates);
        let or_dash =
            |number: Option<f64>| number.map_or_else(|| "–".to_owned(), |value| value.to_string());

        let mut deviation_by_flag = BTreeMap::new();
        for (row, (flag, &(north, east, _))) in located.flags.iter().zip(coordinates).enumerate() {
            let Some(flag) = flag else { continue };
            let begin = || self.marks.begin(name, flag.code(), flag.message());
            let deviation = *deviation_by_flag.entry(flag.code()).or_insert_with(begin);
            self.marks
                .mark(deviation, row, || Some(format!("{}, {}", or_dash(north), or_dash(east))));
        }

        let positions = || located.positions.iter();
        let latitudes = positions().map(|position| position.map(|(_, north)| north));
        let longitudes = positions().map(|position| position.map(|(east, _)| east));
        report.coordinates = Some(located.summary);
        Ok(vec![
            degrees_column(columns::LATITUDE, latitudes).ok_or_else(too_large)?,
            degrees_column(columns::LONGITUDE, longitudes).ok_or_else(too_large)?,
        ])
    }
}

/// Makes one of the map's columns. Returns `None` if its text is too long to store.
fn degrees_column(name: &str, degrees: impl Iterator<Item = Option<f64>>) -> Option<Column> {
    let mut values = Values::default();
    values.add("");
    let code_of = |degrees: Option<f64>| {
        let Some(degrees) = degrees else { return Some(EMPTY_CODE) };
        // Seven decimals are a centimetre, and hide how platforms differ in rounding.
        let text = format!("{degrees:.7}");
        values.add(text.trim_end_matches('0').trim_end_matches('.'))
    };
    let codes = degrees.map(code_of).collect::<Option<_>>()?;
    Some(build(&added_term(name, Kind::Number, ColumnRole::Coordinate), values, codes))
}

/// Returns the coordinates of each row as they are written, even if they are outside the limits
/// of their terms. A file without the terms is located by its own geometry, if it has one.
fn coordinates_in_file(
    (north_name, east_name): (&str, &str),
    sources: &[Source<'_, '_>],
    scan: &Scan<'_>,
) -> Vec<Written> {
    let source_of = |name| sources.iter().find(|source| source.term.name == name);
    let (Some(north), Some(east)) = (source_of(north_name), source_of(east_name)) else {
        return Vec::new();
    };
    let geometry = scan.columns().find(|cells| cells.column.kind == Kind::Geometry);

    let shapes = if north.cells.is_none() && east.cells.is_none() {
        geometry
    } else if north_name == east_name {
        // The specification locates its rows by one column of geometries.
        north.cells
    } else {
        None
    };
    match shapes {
        Some(shapes) => centres_of(shapes, scan.rows),
        None => coordinate_pairs(north, east, geometry, scan.rows),
    }
}

fn centres_of(shapes: Cells<'_>, rows: usize) -> Vec<Written> {
    let column_crs = shapes.column.crs();
    let centres = by_row(shapes, rows, |text| {
        let (north, east) = coordinates::centre(text)?;
        Some((Some(north), Some(east), Crs::of_geometry(text).or(column_crs)))
    });
    centres.into_iter().map(Option::unwrap_or_default).collect()
}

fn coordinate_pairs(
    north: &Source<'_, '_>,
    east: &Source<'_, '_>,
    geometry: Option<Cells<'_>>,
    rows: usize,
) -> Vec<Written> {
    let stated_crs = north.cells.into_iter().chain(east.cells).find_map(|cells| cells.column.crs());
    let geometry_crs =
        geometry.and_then(|cells| cells.column.crs().or_else(|| Crs::of_geometry(&cells.text(0))));

    // Attributes beside a geometry are either degrees, or in the geometry's system.
    let crs_of = |northing: Option<f64>| {
        let is_projected = northing > Some(180.0);
        stated_crs.or(geometry_crs.filter(|crs| is_projected && *crs != Crs::WGS84))
    };
    let pairs = read_axis(north, rows).into_iter().zip(read_axis(east, rows));
    pairs.map(|(northing, easting)| (northing, easting, crs_of(northing))).collect()
}

/// Returns each row's number in one column of coordinates.
fn read_axis(source: &Source<'_, '_>, rows: usize) -> Vec<Option<f64>> {
    let Some(cells) = source.cells else { return vec![None; rows] };
    let decimal_comma = notation::decimal_comma(cells, source.term);
    by_row(cells, rows, |text| {
        let is_stated_missing = cells.column.missing_values.contains(text)
            || source.term.missing_values.iter().any(|marker| marker == text);
        if is_stated_missing {
            return None;
        }
        notation::coordinate(text, decimal_comma).ok()?.parse().ok()
    })
}

/// Fills in the coordinates that are numbers only after an alias has replaced them.
fn add_aliased_coordinates(
    coordinates: &mut [Written],
    (north_name, east_name): (&str, &str),
    conformed: &[Column],
) {
    let numbers_named =
        |name| conformed.iter().find(|column| column.key == name && column.kind == Kind::Number);
    let (Some(north), Some(east)) = (numbers_named(north_name), numbers_named(east_name)) else {
        return;
    };
    for (row, (northing, easting, _)) in coordinates.iter_mut().enumerate() {
        *northing = northing.or_else(|| north.number(north.code(row)));
        *easting = easting.or_else(|| east.number(east.code(row)));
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
pub(super) fn mark_unreadable(text: &str, unit: Option<&str>, column: &Column) -> String {
    let reads_as_value =
        |text: &str| column.kind.has_ranks() && !column.is_odd(text) && !is_missing(text);
    let lacks_unit = crate::text::number::is_number(text) && !text.ends_with('%');
    let text = match unit {
        Some(unit) if lacks_unit => format!("{text} {unit}"),
        _ => text.to_owned(),
    };
    if reads_as_value(&text) { format!("{text} (?)") } else { text }
}

/// Returns the warnings about a column whose cells may all be valid.
fn column_doubts(term: &Term, checker: &Checker<'_, '_>) -> Vec<Warning> {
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

fn fault_warning(term: &Term, fault: Fault, code: WarningCode) -> Warning {
    let name = excerpt(&term.name);
    let Sentence { swedish, english } = fault.message(term);
    let message = sentence!(
        "Vissa värden i kolumnen ”{name}” kan inte jämföras med andras. {swedish}",
        "Some values of the column “{name}” cannot be compared with others. {english}"
    );
    Warning::from_code(code, message).about(&term.name)
}

fn patterns_not_applied(term: &Term) -> Sentence {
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
    let term = added_term(columns::ROW, Kind::Number, ColumnRole::Other);
    let mut column = Column::unsorted(heading(&term), values, codes, false);
    column.set_notation(typing(&term));
    column.ranked = column.values.len();
    Some(with_term_names(column, &term))
}

/// Describes a column that every part has.
pub(super) fn added_term(name: &str, kind: Kind, role: ColumnRole) -> Term {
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

fn with_term_names(column: Column, term: &Term) -> Column {
    Column { key: term.name.clone(), title: term.title.clone(), ..column }
}

/// Returns a column whose cells are all empty. It takes no space for its rows.
pub(super) fn empty(term: &Term, rows: usize) -> Column {
    let mut values = Values::default();
    values.add("");
    let mut column = Column::unsorted(heading(term), values, Vec::new(), rows > 0);
    column.set_type(typing(term));
    with_term_names(column, term)
}

pub(super) fn blank(term: &Term) -> Column {
    build(term, Values::default(), Vec::new())
}

/// Makes a term's column of values that may be in any order, and repeated.
pub(super) fn build(term: &Term, values: Values, codes: Vec<u32>) -> Column {
    let mut column = Column::unsorted(heading(term), values, codes, false);
    column.set_type(typing(term));
    merge_equal_values(&mut column);
    with_term_names(column, term)
}

/// Gives equal values one code. They are neighbours, because the column is sorted.
fn merge_equal_values(column: &mut Column) {
    let values = &column.values;
    let repeats_previous = |code: u32| code > 0 && values.bytes(code) == values.bytes(code - 1);
    if !(0..values.len()).any(repeats_previous) {
        return;
    }

    let mut distinct = Values::default();
    let mut kept_codes = Vec::new();
    let mut new_codes = Vec::new();
    for code in 0..values.len() {
        if !repeats_previous(code) {
            distinct.add(values.text(code));
            kept_codes.push(code);
        }
        new_codes.push(distinct.len() - 1);
    }

    (column.ranked, column.odd) = column.count_classes(&kept_codes);
    column.codes.translate(&new_codes, distinct.len());
    column.values = distinct;
}
