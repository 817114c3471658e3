//! Statistics on the amount, openness and history of the data, as JSON and CSV.

use axum::Json;
use axum::http::header::{CONTENT_DISPOSITION, CONTENT_TYPE};
use axum::response::{IntoResponse as _, Response};
use dela_catalogue::calendar::Day;
use dela_catalogue::language::Language;
use dela_core::query::{Index, IndexError};
use dela_os::clock::now;
use dela_protocol::api::{
    AgencyInsightList, Breakdown, CountReport, HistoryPoint, InsightReport, InsightSort,
    QualityReport, Sought,
};
use dela_protocol::counts::Uses;
use dela_protocol::dcat::Text;
use dela_protocol::id::AgencyId;

use super::usage;
use crate::app::App;
use crate::error::{ApiError, ApiResult, Kind};
use crate::request::lists::INSIGHT_SORTS;
use crate::request::openapi::{AgencyParameter, LanguageParameter};
use crate::request::{Parameters, Segment, blocking, shown};
use crate::response::csv;
use crate::response::csv::Table;

/// The maximum number of agencies on a page.
const LIMIT_MAX: usize = super::agencies::LIMIT_MAX;

/// The default number of agencies on a page.
const LIMIT: usize = 100;

/// Get statistics
///
/// Returns statistics for one agency or for all: datasets, licences, formats, themes, high-value
/// datasets, quality and the daily history.
#[utoipa::path(
    get,
    path = "/api/v1/insight",
    operation_id = "insight",
    tag = "insight",
    params(AgencyParameter, LanguageParameter),
    responses((status = 200, body = InsightReport, description = "The statistics"))
)]
pub(crate) async fn insight(
    app: App,
    mut parameters: Parameters,
) -> ApiResult<Json<InsightReport>> {
    let agency = parameters.one("agency")?;
    let language = parameters.language()?;
    parameters.finish()?;
    blocking(move || {
        let agency = agency.map(|name| app.index.agency_named(&name)).transpose()?;
        app.index.insight(agency.as_ref(), language)
    })
    .await
    .map(Json)
}

/// List statistics per agency
#[utoipa::path(
    get,
    path = "/api/v1/insight/agencies",
    operation_id = "list_agency_statistics",
    tag = "insight",
    params(
        ("sort" = Option<InsightSort>, Query,
            description = "The sort order (default: most datasets first)"),
        ("limit" = Option<u64>, Query, minimum = 1, maximum = 1000,
            description = "The maximum number of agencies to return (default: 100)"),
        ("after" = Option<String>, Query, description = "The `next` value of the previous page"),
    ),
    responses(
        (status = 200, body = AgencyInsightList,
            description = "A page of agencies with their statistics"),
    )
)]
pub(crate) async fn agencies(
    app: App,
    mut parameters: Parameters,
) -> ApiResult<Json<AgencyInsightList>> {
    let sort = parameters.word("sort", &INSIGHT_SORTS)?.unwrap_or_default();
    let limit = parameters.limit(LIMIT, LIMIT_MAX)?;
    let after: Option<AgencyId> =
        parameters.parsed("after", "the `next` value of the previous page")?;
    parameters.finish()?;
    blocking(move || app.index.insight_of_agencies(sort, limit, after.as_ref())).await.map(Json)
}

/// The subject of a CSV table of statistics.
#[derive(Debug, Clone, Copy)]
enum Subject {
    Agencies,
    Licences,
    Formats,
    Themes,
    HighValue,
    Years,
    Quality,
    History,
    Uses,
    Months,
    Sought,
}

const SUBJECTS: [(&str, Subject); 11] = [
    ("agencies.csv", Subject::Agencies),
    ("licences.csv", Subject::Licences),
    ("formats.csv", Subject::Formats),
    ("themes.csv", Subject::Themes),
    ("high-value.csv", Subject::HighValue),
    ("years.csv", Subject::Years),
    ("quality.csv", Subject::Quality),
    ("history.csv", Subject::History),
    ("uses.csv", Subject::Uses),
    ("uses-by-month.csv", Subject::Months),
    ("sought.csv", Subject::Sought),
];

/// Serves a table of statistics as a CSV download. Programs fetch these files too, so unknown
/// parameters are rejected as in the API.
pub(crate) async fn table(
    app: App,
    Segment(name): Segment,
    mut parameters: Parameters,
) -> ApiResult<Response> {
    let entry = SUBJECTS.iter().find(|(file_name, _)| *file_name == name);
    let (name, subject) = entry.copied().ok_or_else(|| {
        let names: Vec<&str> = SUBJECTS.iter().map(|(name, _)| *name).collect();
        let hint = format!("the available tables are {}", names.join(", "));
        ApiError::new(Kind::NotFound, format!("there is no table {}", shown(&name)), hint)
    })?;

    let agency = match subject {
        Subject::Agencies | Subject::Sought => None,
        _ => parameters.one("agency")?,
    };
    // Links from the web UI give the language as `lang`.
    let lang = parameters.one("lang")?;
    let language = match lang.as_deref().and_then(Language::of_tag) {
        Some(language) => language,
        None => parameters.language()?,
    };
    parameters.finish()?;

    let table = blocking(move || {
        let agency = agency.map(|name| app.index.agency_named(&name)).transpose()?;
        build_table(&app.index, subject, agency.as_ref(), language)
    });
    let disposition = format!("attachment; filename=\"{name}\"");
    let headers = [(CONTENT_TYPE, csv::MEDIA_TYPE.to_owned()), (CONTENT_DISPOSITION, disposition)];
    Ok((headers, table.await?.into_string()).into_response())
}

fn build_table(
    index: &Index,
    subject: Subject,
    agency: Option<&AgencyId>,
    language: Language,
) -> Result<Table, IndexError> {
    let insight = || index.insight(agency, language);
    Ok(match subject {
        Subject::Agencies => agency_table(index)?,
        Subject::Quality => quality_table(&index.quality(agency, language)?),
        Subject::Uses => dataset_use_table(&index.uses(agency, usage::LIMIT_MAX, today())?),
        // The limit is 0, because this table needs only the months and no datasets.
        Subject::Months => monthly_use_table(&index.uses(agency, 0, today())?),
        Subject::Sought => failed_search_table(&index.sought(today())?),
        Subject::Licences => breakdown_table("licence", &insight()?.licences),
        Subject::Formats => breakdown_table("format", &insight()?.formats),
        Subject::Themes => breakdown_table("theme", &insight()?.themes),
        Subject::HighValue => high_value_table(&insight()?),
        Subject::Years => year_table(&insight()?),
        Subject::History => history_table(&insight()?.history),
    })
}

fn agency_table(index: &Index) -> Result<Table, IndexError> {
    let mut table = Table::new(&[
        "agency",
        "name",
        "datasets",
        "distributions",
        "data_services",
        "open_licence",
        "without_licence",
        "machine_readable",
        "high_value",
        "points",
        "created_30_days",
        "changed_30_days",
        "withdrawn_30_days",
    ]);

    let insight = index.insight_of_agencies(InsightSort::Name, usize::MAX, None)?;
    for agency in insight.agencies {
        table.row().text(&agency.id.to_string()).text(&agency.name);
        table.number(agency.datasets).number(agency.distributions).number(agency.data_services);
        table.number(agency.open_licence).number(agency.without_licence);
        table.number(agency.machine_readable).number(agency.high_value).decimal(agency.points);
        table.number(agency.created).number(agency.changed).number(agency.withdrawn);
    }
    Ok(table)
}

fn today() -> Day {
    Day::of(now())
}

/// Adds a cell for each kind of use, and one for the number of agencies that counted.
fn add_uses(table: &mut Table, uses: Uses, counted_by: u64) {
    table.number(uses.opened).number(uses.files).number(uses.tables).number(counted_by);
}

fn dataset_use_table(report: &CountReport) -> Table {
    let mut table = Table::new(&[
        "dataset",
        "title",
        "agency",
        "agency_name",
        "opened",
        "files",
        "tables",
        "counted_by",
    ]);
    for dataset in &report.datasets {
        table.row().text(&dataset.dataset.to_string());
        table.text(Text::in_languages(&dataset.title, &["sv", "en"]).unwrap_or_default());
        table.text(&dataset.agency.to_string()).text(&dataset.agency_name);
        add_uses(&mut table, dataset.uses, dataset.counted_by);
    }
    table
}

fn monthly_use_table(report: &CountReport) -> Table {
    let mut table = Table::new(&["month", "opened", "files", "tables", "counted_by"]);
    for month in &report.months {
        table.row().text(&month.month);
        add_uses(&mut table, month.uses, month.counted_by);
    }
    table
}

fn failed_search_table(sought: &[Sought]) -> Table {
    let mut table = Table::new(&["words", "days", "counted_by", "month"]);
    for search in sought {
        table.row().text(&search.words).number(search.days).number(search.counted_by);
        table.text(&search.month);
    }
    table
}

fn breakdown_table(column: &str, breakdown: &Breakdown) -> Table {
    let mut table = Table::new(&[column, "label", "datasets"]);
    for group in &breakdown.values {
        table.row().text(&group.value).text(&group.label).number(group.datasets);
    }
    table
}

fn high_value_table(report: &InsightReport) -> Table {
    let mut table = Table::new(&["category", "label", "datasets"]);
    for category in &report.high_value.categories {
        table.row().text(&category.iri).text(&category.label).number(category.datasets);
    }
    table
}

fn year_table(report: &InsightReport) -> Table {
    let mut table = Table::new(&["year", "datasets"]);
    for year in &report.changed_in {
        table.row().number(year.year.into()).number(year.datasets);
    }
    table
}

fn quality_table(report: &QualityReport) -> Table {
    let mut table = Table::new(&[
        "indicator",
        "dimension",
        "label",
        "of",
        "met",
        "total",
        "checked",
        "points",
        "points_max",
    ]);
    for indicator in &report.indicators {
        table
            .row()
            .text(&indicator.name)
            .text(&indicator.dimension)
            .text(&indicator.label)
            .text(&indicator.of);
        table.number(indicator.met).number(indicator.total);
        table.text(if indicator.checked { "true" } else { "false" }).decimal(indicator.points);
        table.number(indicator.points_max.into());
    }
    table
}

fn history_table(history: &[HistoryPoint]) -> Table {
    let mut table = Table::new(&[
        "date",
        "agencies",
        "datasets",
        "distributions",
        "open_licence",
        "without_licence",
        "machine_readable",
        "high_value",
        "points",
        "records",
        "created",
        "changed",
        "withdrawn",
    ]);
    for day in history {
        table.row().text(&day.date).optional(day.agencies).number(day.datasets);
        table.number(day.distributions).number(day.open_licence).optional(day.without_licence);
        table.optional(day.machine_readable).number(day.high_value).decimal(day.points);
        table
            .optional(day.records)
            .optional(day.created)
            .optional(day.changed)
            .optional(day.withdrawn);
    }
    table
}
