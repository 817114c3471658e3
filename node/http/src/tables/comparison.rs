//! Runs a comparison of publishers, for the web UI, the API and MCP.

use std::sync::Arc;

use dela_core::basis::intervals;
use dela_core::combined::CombinedTable;
use dela_core::query::DatasetName;
use dela_core::tables::OpenTable;
use dela_core::tables::comparison::{ComparedAs, Figures, Method, default_measure};
use dela_protocol::api::{PublisherBasis, SqlSource};
use dela_tables::specification::PopulationTable;
use dela_tables::{Aggregate, Warning};
use serde::Serialize;
use utoipa::ToSchema;

use crate::app::App;
use crate::error::{ApiError, ApiResult};
use crate::request::table::TableRequest;
use crate::request::{blocking, blocking_query, word};

/// The parameter that says what the measure is related to.
pub const COMPARED_AS: &str = "_as";

/// The parameter that selects publishers of a similar size.
pub const SIMILAR_TO: &str = "_similar_to";

/// The parameter with the key of the aggregate, such as `amount__sum`.
pub const MEASURE: &str = "_measure";

const HINT_MEASURE: &str = "name one aggregate, as in _measure=belopp__sum or _measure=__count";

/// One figure for each publisher of a combined table.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct PublisherComparison {
    /// The aggregate that is compared, such as `belopp__sum`.
    pub(crate) measure: String,
    /// The figures, the largest first.
    pub(crate) figures: Vec<PublisherFigure>,
    /// For a change, the earlier days as ISO 8601 intervals. `basis` has the later ones.
    pub(crate) earlier_days: Option<Vec<String>>,
    /// The origin of the numbers of inhabitants.
    pub(crate) population: Option<PopulationOrigin>,
    /// The rows and days that the figures rest on.
    pub(crate) basis: Vec<PublisherBasis>,
    /// The warnings, each with `code` and `message`.
    #[schema(value_type = Vec<Object>)]
    pub(crate) warnings: Vec<Warning>,
    /// The doubts that seldom make a figure wrong, in the same form.
    #[schema(value_type = Vec<Object>)]
    pub(crate) notes: Vec<Warning>,
    /// Whether the table lacks rows that are publicly shared.
    partial: bool,
    /// The version of the table.
    version: String,
}

/// The figure of one publisher.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct PublisherFigure {
    /// Its name.
    publisher: String,
    /// The code of its municipality or county.
    code: Option<String>,
    /// The figure, or null if it cannot be computed. A share and a change are in per cent.
    value: Option<f64>,
    /// The measure itself.
    total: Option<f64>,
    /// The number of inhabitants, if it was needed and found.
    inhabitants: Option<f64>,
}

/// The table, the column and the year of the numbers of inhabitants.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct PopulationOrigin {
    /// The table.
    source: SqlSource,
    /// The name of the column.
    column: String,
    /// The year, if the table states it.
    year: Option<i64>,
}

impl PublisherComparison {
    fn new(
        table: &CombinedTable,
        measure: &Aggregate,
        Figures { all, basis, population, compared, .. }: Figures,
        population_source: Option<SqlSource>,
    ) -> Self {
        let organisations = table.organisations();
        let area_code = |publisher: &str| organisations.get(publisher)?.area.clone()?.code;
        let figures = all.into_iter().map(|figure| PublisherFigure {
            code: area_code(&figure.publisher),
            inhabitants: population.inhabitants.get(&figure.publisher).copied(),
            publisher: figure.publisher,
            value: figure.value,
            total: figure.total,
        });

        Self {
            measure: measure.key(),
            figures: figures.collect(),
            earlier_days: compared.map(|[earlier, _]| intervals(&earlier)),
            population: population_source.map(|source| PopulationOrigin {
                source,
                column: population.column,
                year: population.year,
            }),
            basis: basis.publishers,
            warnings: basis.warnings,
            notes: basis.notes,
            partial: table.is_partial(),
            version: table.version.clone(),
        }
    }
}

/// Parses the key of an aggregate, as a query parameter without a value, such as `belopp__sum=`.
fn parse_measure(table: &OpenTable, key: &str) -> ApiResult<Aggregate> {
    let aggregate =
        table.request([(key, "")]).ok().and_then(|mut request| request.aggregates.pop());
    aggregate.ok_or_else(|| ApiError::bad_request("the measure is not an aggregate", HINT_MEASURE))
}

#[doc(hidden)]
impl App {
    /// Returns the operator's choice of a population table, or else that of the specification.
    pub fn population_of<'a>(&'a self, source: &'a CombinedTable) -> &'a PopulationTable {
        if self.population.dataset.is_empty() {
            &source.specification.definition.population
        } else {
            &self.population
        }
    }

    /// Reads the method of a comparison. If it needs the population table, this opens it and also
    /// returns its origin. Without that table, the comparison itself is refused.
    pub async fn comparison_method(
        &self,
        source: &CombinedTable,
        compared_as: Option<&str>,
        similar_to: Option<String>,
    ) -> ApiResult<(Method, Option<SqlSource>)> {
        let compared_as = word(COMPARED_AS, compared_as.unwrap_or("total"), &ComparedAs::NAMED)?;
        let chosen = self.population_of(source).clone();
        let population_request = TableRequest {
            file: Some(chosen.file.clone()).filter(|name| !name.is_empty()),
            ..TableRequest::default()
        };

        let mut method = Method { compared_as, similar_to, chosen, population: None };
        if method.needs_population()
            && let Some(dataset) = self.population_dataset(&method.chosen).await?
            && let Ok(table) = Box::pin(self.find_table(dataset, &population_request)).await
        {
            method.population = Some(table.clone());
            let tables = self.tables.clone();
            return Ok((method, Some(blocking(move || tables.source("", &table)).await?)));
        }
        Ok((method, None))
    }

    async fn population_dataset(&self, chosen: &PopulationTable) -> ApiResult<Option<DatasetName>> {
        let index = self.index.clone();
        let name = chosen.dataset.clone();
        blocking(move || index.population_dataset(&name)).await
    }

    /// Runs the comparison that some URL parameters describe.
    pub(crate) async fn compare_publishers(
        &self,
        source: Arc<CombinedTable>,
        mut table_request: TableRequest,
    ) -> ApiResult<PublisherComparison> {
        let [compared_as, similar_to, measure] = table_request.options(|parameters| {
            Ok([
                parameters.one(COMPARED_AS)?,
                parameters.one(SIMILAR_TO)?,
                parameters.one(MEASURE)?,
            ])
        })?;

        let table = OpenTable::from(Arc::clone(&source));
        let conditions = table_request.take_conditions(Some(&table))?;
        table.require(&conditions)?;
        let request = table_request.request(&table)?;
        if request.is_grouped() {
            return Err(ApiError::bad_request(
                "a comparison takes no groups or aggregates",
                HINT_MEASURE,
            ));
        }
        table_request.refuse_unusable()?;

        let measure = match measure {
            Some(key) => parse_measure(&table, &key)?,
            None => default_measure(&source),
        };
        let (method, population_source) =
            self.comparison_method(&source, compared_as.as_deref(), similar_to).await?;

        blocking_query(move || -> ApiResult<_> {
            let mut figures = Figures::new(&source, &request, &measure, &method)?;
            figures.sort_by_size();
            if let Some(population) = &method.population {
                figures.basis.warnings.extend(population.outline().warnings().iter().cloned());
            }
            conditions.refuse_doubts(&figures.basis)?;
            Ok(PublisherComparison::new(&source, &measure, figures, population_source))
        })
        .await
    }
}
