//! Divides each municipality's own rows by its inhabitants.
//!
//! A file may also have a neighbour's rows. If the specification has a municipal code, such rows are
//! left out.

use std::collections::{BTreeMap, BTreeSet};

use dela_catalogue::organisation::{Area, Level, Organisation};
use dela_tables::basis::DayRange;
use dela_tables::specification::columns::PUBLISHER;
use dela_tables::{
    BETWEEN, Comparison, Filter, GroupBy, Query, QueryError, Request, Warning, WarningCode,
};

use super::{ComparedAs, Figure, Figures, Method, refused};
use crate::basis::messages::{sentence, warning_naming};
use crate::combined::CombinedTable;
use crate::tables::population::Population;

/// A population is published after its year, so it may be this many years from the rows.
const YEARS_APART_MAX: u64 = 2;

/// The most publishers whose rows are separated by code. Each takes a pass over the table.
const SEPARATED_MAX: usize = 16;

/// The municipal codes in each publisher's rows, by the cells that have them.
type RowCodes = BTreeMap<String, BTreeMap<String, Area>>;

/// Returns the municipalities that each publisher's rows name, with the cell values that name them.
fn row_codes(source: &CombinedTable) -> Result<RowCodes, QueryError> {
    let mut codes = RowCodes::new();
    let Some(column) = source.specification.definition.municipality_column() else {
        return Ok(codes);
    };

    let mut request = Request::from(Query { limit: usize::MAX, ..Query::default() });
    request.groups = [PUBLISHER, column].map(|name| GroupBy::new(name, None)).into();
    let mut cursor = source.table.run(&request)?;

    while let Some(batch) = cursor.next_batch()? {
        let [names, cells] = batch.table().columns() else { break };
        for row in 0..batch.table().rows() {
            let cell = cells.value(row);
            let publisher_codes = codes.entry(names.value(row).to_owned()).or_default();
            if let Some(area) = Area::of_label(cell)
                && area.level == Level::Municipality
                && area.code.is_some()
            {
                publisher_codes.insert(cell.to_owned(), area);
            }
        }
    }
    Ok(codes)
}

/// Returns the area of a publisher's rows, if all have the same code.
fn only_area<'a>(codes: &'a RowCodes, publisher: &str) -> Option<&'a Area> {
    let mut areas = codes.get(publisher)?.values();
    let first = areas.next()?;
    areas.all(|other| other.is(first)).then_some(first)
}

impl Figures {
    /// Reads the population in the last year of the rows, and divides by it if the method says so.
    pub(super) fn with_population(
        mut self,
        source: &CombinedTable,
        request: Request,
        method: &Method,
    ) -> Result<Self, QueryError> {
        let table = method.population.as_ref().ok_or_else(|| {
            refused(
                "Ingen befolkningstabell är vald, eller så går den inte att hämta just nu.",
                "No population table is chosen, or it cannot be fetched at the moment.",
            )
        })?;
        let year = self.basis.periods.all().extent().map(DayRange::last_year);
        let codes = row_codes(source)?;
        let read_population = |areas: &BTreeMap<&str, Area>| {
            Population::read(&table.file, &method.chosen, areas, year.unwrap_or(i64::MAX))
        };

        let organisations = source.organisations();
        let mut areas = areas_by_name(&organisations);
        let mut population = read_population(&areas)?;

        // A municipality that was not found by its name is looked up by the code in its rows.
        let by_code = areas_by_row_code(&organisations, &codes, &population);
        if !by_code.is_empty() {
            areas.extend(by_code);
            population = read_population(&areas)?;
        }

        if method.compared_as == ComparedAs::PerInhabitant {
            let foreign = foreign_cells(&codes, &areas, &population);
            self = self.without_foreign_rows(source, request, &foreign)?;
            self.divide_by_inhabitants(&population);
            if let (Some(rows_year), Some(population_year)) = (year, population.year) {
                self.add_warnings(distant_year_warning(rows_year, population_year));
            }
        }
        Ok(Self { population, ..self })
    }

    fn divide_by_inhabitants(&mut self, population: &Population) {
        for figure in &mut self.all {
            figure.value = match (figure.value, population.inhabitants.get(&figure.publisher)) {
                (Some(total), Some(inhabitants)) => Some(total / inhabitants),
                _ => None,
            };
        }
    }

    /// Replaces each figure with the publisher's in `replacements`. Returns a label for each publisher
    /// that loses rows, with their number.
    fn replace_figures(&mut self, mut replacements: Vec<Figure>) -> BTreeSet<String> {
        let mut losses = BTreeSet::new();
        for figure in &mut self.all {
            let rows_before = figure.rows;
            let position =
                replacements.iter().position(|other| other.publisher == figure.publisher);
            if let Some(index) = position {
                *figure = replacements.swap_remove(index);
            } else {
                figure.value = None;
                figure.rows = 0;
            }
            if figure.rows < rows_before {
                let left_out = rows_before - figure.rows;
                losses.insert(format!("{:.60} ({left_out})", figure.publisher));
            }
        }
        losses
    }

    fn without_foreign_rows(
        mut self,
        source: &CombinedTable,
        mut request: Request,
        foreign: &BTreeMap<&str, Vec<&str>>,
    ) -> Result<Self, QueryError> {
        let column = source.specification.definition.municipality_column();
        let Some(column) = column else { return Ok(self) };
        if foreign.is_empty() {
            return Ok(self);
        }

        let mut own_rows = source.table.matching_rows(&Query::default())?;
        for query in foreign_row_queries(column, foreign) {
            own_rows.subtract(&source.table.matching_rows(&query)?);
        }
        request.within = Some((vec![PUBLISHER.to_owned()], own_rows));

        let own_totals = Self::totals(source, &request)?;
        let affected = self.replace_figures(own_totals.all);
        self.basis = own_totals.basis;
        self.add_warnings(warning_naming(WarningCode::OtherMunicipalities, affected, (
            "Rader som kan gälla en annan kommun enligt sin kommunkod delas inte med utgivarens folkmängd. Utelämnade rader: {}.",
            "Rows whose code may be another municipality's are not divided by the publisher's inhabitants. Rows left out: {}.",
        )));
        Ok(self)
    }
}

/// Returns the area of each publisher that may be a municipality or a region: its stated one, or else
/// the one that its name suggests.
fn areas_by_name<'a>(organisations: &BTreeMap<&'a str, &Organisation>) -> BTreeMap<&'a str, Area> {
    let mut areas = BTreeMap::new();
    for (&name, organisation) in organisations {
        if !organisation.is_other_body
            && let Some(area) = organisation.area.clone().or_else(|| Area::of_label(name))
        {
            areas.insert(name, area);
        }
    }
    areas
}

/// Returns the area in the rows of each municipality that has no stated code, and no inhabitants yet.
fn areas_by_row_code<'a>(
    organisations: &BTreeMap<&'a str, &Organisation>,
    codes: &RowCodes,
    population: &Population,
) -> Vec<(&'a str, Area)> {
    let mut areas = Vec::new();
    for (&name, organisation) in organisations {
        let is_municipality = !organisation.is_other_body && organisation.is_municipality();
        let is_unidentified =
            organisation.municipal_code().is_none() && !population.inhabitants.contains_key(name);
        if is_municipality
            && is_unidentified
            && let Some(area) = only_area(codes, name)
        {
            areas.push((name, area.clone()));
        }
    }
    areas
}

/// Returns the queries for the rows in which publishers have their `foreign` cells in `column`.
fn foreign_row_queries(column: &str, foreign: &BTreeMap<&str, Vec<&str>>) -> Vec<Query> {
    let query = |filters| Query { filters, ..Query::default() };
    let mut queries = Vec::new();
    for (publisher, cells) in foreign.iter().take(SEPARATED_MAX) {
        queries.push(query(vec![one_of(PUBLISHER, &[publisher]), one_of(column, cells)]));
    }

    // The publishers beyond the limit lose all their rows, in one pass.
    let remaining: Vec<_> = foreign.keys().copied().skip(SEPARATED_MAX).collect();
    if !remaining.is_empty() {
        queries.push(query(vec![one_of(PUBLISHER, &remaining)]));
    }
    queries
}

/// Returns a filter that admits `values`, of which there is at least one.
fn one_of(column: &str, values: &[&str]) -> Filter {
    // Repeating the first value ensures a separator, so that a comma in a name is not taken for one.
    let value = [values, &values[..1]].concat().join(&BETWEEN.to_string());
    Filter { column: column.to_owned(), comparison: Comparison::In, value }
}

/// Returns each municipality's codes that are not known to be its own, if they can be another's.
fn foreign_cells<'a>(
    codes: &'a RowCodes,
    areas: &BTreeMap<&str, Area>,
    population: &Population,
) -> BTreeMap<&'a str, Vec<&'a str>> {
    let known_area =
        |area: &Area| population.areas.iter().map(|(known, _)| known).find(|known| known.is(area));

    let mut foreign = BTreeMap::new();
    for (publisher, area_by_cell) in codes {
        let Some(own_area) = areas.get(publisher.as_str()).and_then(known_area) else { continue };
        // One code that names no known place says nothing against the publisher's name.
        let has_one_unknown_code =
            only_area(codes, publisher).is_some_and(|area| known_area(area).is_none());
        if own_area.level != Level::Municipality || has_one_unknown_code {
            continue;
        }

        let other_areas = area_by_cell.iter().filter(|(_, area)| !area.is(own_area));
        let cells: Vec<&str> = other_areas.map(|(cell, _)| cell.as_str()).collect();
        if !cells.is_empty() {
            foreign.insert(publisher.as_str(), cells);
        }
    }
    foreign
}

fn distant_year_warning(rows_year: i64, population_year: i64) -> Option<Warning> {
    let message = sentence(
        format!("Raderna gäller {rows_year}, men folkmängden gäller {population_year}."),
        format!("The rows are from {rows_year}, but the population is that of {population_year}."),
    );
    (rows_year.abs_diff(population_year) > YEARS_APART_MAX)
        .then(|| Warning::from_code(WarningCode::PopulationDoubtful, message))
}
