//! Compares the publishers of a combined table: in total, per inhabitant, by share or by change.
//!
//! Invariant: a figure that lacks its population, or the same days of the year before, is absent
//! rather than estimated.

mod change;
mod inhabitants;

use dela_tables::basis::DaySet;
use dela_tables::schema::Summing;
use dela_tables::specification::PopulationTable;
use dela_tables::specification::columns::PUBLISHER;
use dela_tables::{
    Aggregate, Field, Function, GroupBy, QueryError, Refusal, Request, Warning, WarningCode,
    plain_cell,
};

use super::OpenTable;
use super::population::Population;
use crate::basis::Basis;
use crate::basis::messages::{sentence, warning_naming};
use crate::combined::CombinedTable;

/// What a measure is related to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ComparedAs {
    /// Nothing.
    Total,
    /// The publisher's inhabitants.
    PerInhabitant,
    /// The sum of all publishers, in per cent.
    Share,
    /// The same days of the year before, in per cent.
    Change,
}

impl ComparedAs {
    /// Each choice, after its name in requests.
    pub const NAMED: [(&str, Self); 4] = [
        ("total", Self::Total),
        ("per-inhabitant", Self::PerInhabitant),
        ("share", Self::Share),
        ("change", Self::Change),
    ];

    /// Returns whether it means anything for a function. A mean has no share, for example.
    const fn suits(self, function: Function) -> bool {
        match self {
            Self::Total | Self::Change => true,
            Self::PerInhabitant => {
                matches!(function, Function::Sum | Function::Count | Function::Distinct)
            }
            Self::Share => matches!(function, Function::Sum | Function::Count),
        }
    }
}

/// How publishers are to be compared.
#[derive(Debug, Clone)]
pub struct Method {
    /// What the measure is related to.
    pub compared_as: ComparedAs,
    /// The publisher whose size the others must have.
    pub similar_to: Option<String>,
    /// The choice of the population table, its column and its rows.
    pub chosen: PopulationTable,
    /// That table, if it is needed and available.
    pub population: Option<OpenTable>,
}

impl Method {
    /// Returns whether it needs the numbers of inhabitants.
    pub fn needs_population(&self) -> bool {
        self.compared_as == ComparedAs::PerInhabitant || self.similar_to.is_some()
    }
}

/// The figure of one publisher.
#[derive(Debug)]
pub struct Figure {
    /// Its name.
    pub publisher: String,
    /// The cell of the measure.
    pub cell: String,
    /// The measure as a number.
    pub total: Option<f64>,
    /// The measure as it is compared.
    pub value: Option<f64>,
    /// The number of its matching rows.
    pub rows: u64,
}

/// The result of a comparison.
#[derive(Debug)]
pub struct Figures {
    /// In the order of the publishers' names.
    pub all: Vec<Figure>,
    /// The column of the measure.
    pub field: Option<Field>,
    /// The rows and days that the figures rest on, with all warnings.
    pub basis: Basis,
    /// The inhabitants, if the method needs them.
    pub population: Population,
    /// For a change: the earlier days and the later ones.
    pub compared: Option<[DaySet; 2]>,
}

fn refused(swedish: &str, english: &str) -> QueryError {
    QueryError::Refused(Refusal { message: sentence(swedish, english), hint: None })
}

/// Returns the sum of the main amount if the rows have periods, and otherwise the number of rows.
pub fn default_measure(source: &CombinedTable) -> Aggregate {
    let is_dated = source.coverage.values().any(|coverage| !coverage.days.is_empty());
    let mut terms = source.specification.definition.columns.iter();
    match terms.find(|term| is_dated && term.meaning.summing == Summing::Always) {
        Some(term) => Aggregate::new(&*term.name, Function::Sum),
        None => Aggregate::new("", Function::Count),
    }
}

/// Returns a request for the measure and the number of rows of every publisher, in the same rows.
fn request_by_publisher(request: &Request, measure: &Aggregate) -> Request {
    let mut request = request.clone();
    request.groups = vec![GroupBy::new(PUBLISHER, None)];
    request.aggregates = vec![measure.clone(), Aggregate::new("", Function::Count)];
    request.query.after = 0;
    request.query.limit = usize::MAX;
    request.query.sort = None;
    request.query.columns.clear();
    request
}

impl Figures {
    /// Computes a measure of the rows that a request selects. It reads the disk.
    pub fn new(
        source: &CombinedTable,
        request: &Request,
        measure: &Aggregate,
        method: &Method,
    ) -> Result<Self, QueryError> {
        if !method.compared_as.suits(measure.function) {
            return Err(refused(
                "Det här måttet kan inte visas så. Välj en summa eller ett antal.",
                "This measure cannot be shown that way. Choose a sum or a count.",
            ));
        }

        let request = request_by_publisher(request, measure);

        let mut figures = Self::totals(source, &request)?;
        match method.compared_as {
            ComparedAs::Change => figures = figures.into_change(source, &request)?,
            ComparedAs::Share => figures.divide_by_sum(),
            ComparedAs::Total | ComparedAs::PerInhabitant => {}
        }
        if method.needs_population() {
            figures = figures.with_population(source, request, method)?;
        }

        if let Some(name) = &method.similar_to {
            figures.retain_similar_to(name);
        }
        Ok(figures)
    }

    /// Keeps only one publisher, and those of about its size.
    fn retain_similar_to(&mut self, name: &str) {
        let similar = self.population.similar_to(name);
        let is_kept = |publisher: &str| publisher == name || similar.contains(publisher);
        self.all.retain(|figure| is_kept(&figure.publisher));
        self.basis.publishers.retain(|basis| basis.publisher.as_deref().is_some_and(is_kept));
    }

    /// Puts the largest figure first.
    pub fn sort_by_size(&mut self) {
        let size = |figure: &Figure| figure.value.unwrap_or(f64::NEG_INFINITY);
        self.all.sort_by(|one, other| size(other).total_cmp(&size(one)));
    }

    /// Runs a request for the publisher, the measure and the number of rows.
    fn totals(source: &CombinedTable, request: &Request) -> Result<Self, QueryError> {
        let (mut cursor, tally) = source.table.run_tallied(request)?;
        let mut all = Vec::new();
        while let Some(batch) = cursor.next_batch()? {
            let (names, measures, row_counts) = match batch.table().columns() {
                [names, measures, row_counts] => (names, measures, row_counts),
                // If the measure is itself the number of rows, one column serves as both.
                [names, row_counts] => (names, row_counts, row_counts),
                _ => break,
            };
            for row in 0..batch.table().rows() {
                let cell = measures.value(row);
                let total = plain_cell(measures, cell).trim_end_matches(['%', ' ']).parse().ok();
                all.push(Figure {
                    publisher: names.value(row).to_owned(),
                    cell: cell.to_owned(),
                    total,
                    value: total,
                    rows: row_counts.value(row).parse().unwrap_or_default(),
                });
            }
        }

        let mut basis = source.basis(tally);
        basis.warnings.splice(..0, cursor.warnings().iter().cloned());
        basis.notes.extend_from_slice(cursor.notes());
        let measure_field = cursor.fields().get(1).cloned();
        Ok(Self {
            all,
            field: measure_field,
            basis,
            population: Population::default(),
            compared: None,
        })
    }

    fn add_warnings(&mut self, warnings: impl IntoIterator<Item = Warning>) {
        for warning in warnings {
            if !self.basis.warnings.contains(&warning) {
                self.basis.warnings.push(warning);
            }
        }
    }

    /// Turns each total into a percentage of the sum. There are no shares if the signs differ.
    fn divide_by_sum(&mut self) {
        let sum: f64 = self.all.iter().filter_map(|figure| figure.total).sum();
        let with_opposite_sign =
            self.all.iter().filter(|figure| figure.total.is_some_and(|total| total * sum < 0.0));
        let warning = warning_naming(
            WarningCode::OppositeSigns,
            with_opposite_sign.map(|figure| &figure.publisher),
            (
                "Summan för {} har omvänt tecken, så andelar kan inte beräknas.",
                "The sum for {} has the opposite sign, so there are no shares.",
            ),
        );

        let has_shares = warning.is_none();
        for figure in &mut self.all {
            let share = figure.total.map(|total| 100.0 * total / sum);
            figure.value = if has_shares { share.filter(|share| share.is_finite()) } else { None };
        }

        let absent = self.basis.absent.take();
        self.add_warnings(warning.into_iter().chain(absent));
    }
}
