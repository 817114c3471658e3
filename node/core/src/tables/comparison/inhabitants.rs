//! Divides each municipality's own rows by its inhabitants.
//!
//! A file may also have a neighbour's rows. If the specification has a municipal code, such rows are
//! left out.

use std::collections::{BTreeMap, BTreeSet};

use dela_catalogue::organisation::{Area, Level};
use dela_tables::basis::DayRange;
use dela_tables::specification::columns::PUBLISHER;
use dela_tables::{
    BETWEEN, Comparison, Filter, GroupBy, Query, QueryError, Request, Warning, WarningCode,
};

use super::{ComparedAs, Figures, Method, refused};
use crate::basis::messages::{naming, sentence};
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
            let area = Area::of_label(cells.value(row))
                .filter(|area| area.level == Level::Municipality && area.code.is_some());
            codes
                .entry(names.value(row).to_owned())
                .or_default()
                .extend(area.map(|area| (cells.value(row).to_owned(), area)));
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
        let public = organisations
            .iter()
            .map(|(name, publisher)| (*name, *publisher))
            .filter(|(_, publisher)| !publisher.is_other_body);
        let mut areas: BTreeMap<_, _> = public
            .clone()
            .filter_map(|(name, publisher)| {
                Some((name, publisher.area.clone().or_else(|| Area::of_label(name))?))
            })
            .collect();
        let mut population = read_population(&areas)?;

        // A municipality that was not found by its name is looked up by the code in its rows.
        let unknown = public.filter(|(name, publisher)| {
            publisher.is_municipality()
                && publisher.municipal_code().is_none()
                && !population.inhabitants.contains_key(*name)
        });
        let by_code: Vec<_> = unknown
            .filter_map(|(name, _)| Some((name, only_area(&codes, name)?.clone())))
            .collect();
        if !by_code.is_empty() {
            areas.extend(by_code);
            population = read_population(&areas)?;
        }
        if method.compared_as == ComparedAs::PerInhabitant {
            let foreign = foreign_cells(&codes, &areas, &population);
            self = self.without_foreign_rows(source, request, &foreign)?;
            for figure in &mut self.all {
                let inhabitants = population.inhabitants.get(&figure.publisher);
                figure.value = figure.value.zip(inhabitants).map(|(total, count)| total / count);
            }
            if let (Some(rows_year), Some(population_year)) = (year, population.year) {
                self.warn(about_years(rows_year, population_year));
            }
        }
        Ok(Self { population, ..self })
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

        let mut rows = source.table.matching_rows(&Query::default())?;
        for (index, (publisher, cells)) in foreign.iter().enumerate().take(SEPARATED_MAX + 1) {
            let one_of = |column: &str, values: &[&str]| Filter {
                column: column.to_owned(),
                comparison: Comparison::In,
                // With a separator, a comma in a name is not taken for one.
                value: [values, &values[..1]].concat().join(&BETWEEN.to_string()),
            };
            let filters = if index < SEPARATED_MAX {
                vec![one_of(PUBLISHER, &[publisher]), one_of(column, cells)]
            } else {
                // The publishers beyond the limit lose all their rows, in one pass.
                let remaining: Vec<_> = foreign.keys().copied().skip(index).collect();
                vec![one_of(PUBLISHER, &remaining)]
            };
            rows.subtract(&source.table.matching_rows(&Query { filters, ..Query::default() })?);
        }

        request.within = Some((vec![PUBLISHER.to_owned()], rows));
        let mut own = Self::totals(source, &request)?;
        let mut affected = BTreeSet::new();
        for figure in &mut self.all {
            let rows_before = figure.rows;
            let position = own.all.iter().position(|other| other.publisher == figure.publisher);
            if let Some(index) = position {
                *figure = own.all.swap_remove(index);
            } else {
                figure.value = None;
                figure.rows = 0;
            }
            if figure.rows < rows_before {
                let left_out = rows_before - figure.rows;
                affected.insert(format!("{:.60} ({left_out})", figure.publisher));
            }
        }

        self.basis = own.basis;
        self.warn(naming(WarningCode::OtherMunicipalities, affected, (
            "Rader som kan gälla en annan kommun enligt sin kommunkod delas inte med utgivarens folkmängd. Utelämnade rader: {}.",
            "Rows whose code may be another municipality's are not divided by the publisher's inhabitants. Rows left out: {}.",
        )));
        Ok(self)
    }
}

/// Returns each municipality's codes that are not known to be its own, if they can be another's.
fn foreign_cells<'a>(
    codes: &'a RowCodes,
    areas: &BTreeMap<&str, Area>,
    population: &Population,
) -> BTreeMap<&'a str, Vec<&'a str>> {
    let listed = |area: &Area| {
        population.areas.iter().map(|(listed, _)| listed).find(|listed| listed.is(area))
    };
    let foreign = codes.iter().filter_map(|(publisher, cells)| {
        let municipality = listed(areas.get(&**publisher)?)
            .filter(|municipality| municipality.level == Level::Municipality)?;
        // One code that names no known place says nothing against the publisher's name.
        if only_area(codes, publisher).is_some_and(|only| listed(only).is_none()) {
            return None;
        }
        let others: Vec<&str> = cells
            .iter()
            .filter(|(_, area)| !area.is(municipality))
            .map(|(cell, _)| &**cell)
            .collect();
        (!others.is_empty()).then_some((&**publisher, others))
    });
    foreign.collect()
}

fn about_years(rows: i64, people: i64) -> Option<Warning> {
    let message = sentence(
        format!("Raderna gäller {rows}, men folkmängden gäller {people}."),
        format!("The rows are from {rows}, but the population is that of {people}."),
    );
    (rows.abs_diff(people) > YEARS_APART_MAX)
        .then(|| Warning::from_code(WarningCode::PopulationDoubtful, message))
}
