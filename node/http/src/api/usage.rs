//! API endpoints for usage counts and for searches without results.

use axum::Json;
use dela_catalogue::calendar::Day;
use dela_core::query::DatasetName;
use dela_os::clock::now;
use dela_protocol::api::{CountReport, DayList, SoughtList};

use crate::app::App;
use crate::error::ApiResult;
use crate::request::openapi::AgencyParameter;
use crate::request::{NoParameters, Parameters, blocking};

/// The maximum and the default number of listed datasets.
pub(crate) const LIMIT_MAX: usize = 1_000;
const LIMIT: usize = 20;

/// Get usage counts
///
/// Returns the counts for the last twelve complete months: for all agencies, for one agency, or for
/// one dataset broken down by the agency that counted. They are lower bounds, taken from the counts
/// that agencies recorded on their own nodes and signed. They are also available as CSV at
/// `/insight/uses.csv` and `/insight/uses-by-month.csv`.
#[utoipa::path(
    get,
    path = "/api/v1/counts",
    operation_id = "counts",
    tag = "insight",
    params(
        AgencyParameter,
        ("dataset" = Option<String>, Query,
            description = "Only this dataset: its id, the first 8 or more digits of its id, or its \
            IRI"),
        ("limit" = Option<u64>, Query, minimum = 1, maximum = 1000,
            description = "The maximum number of datasets to list (default: 20)"),
    ),
    responses((status = 200, body = CountReport, description = "The usage counts"))
)]
pub(crate) async fn counts(app: App, mut parameters: Parameters) -> ApiResult<Json<CountReport>> {
    let agency = parameters.one("agency")?;
    let dataset = parameters.one("dataset")?;
    let limit = parameters.limit(LIMIT, LIMIT_MAX)?;
    parameters.finish()?;
    let dataset = dataset.map(|name| name.parse::<DatasetName>()).transpose()?;
    blocking(move || {
        let today = Day::of(now());
        if let Some(name) = dataset {
            return app.index.uses_of(&name, today);
        }
        let agency = agency.map(|name| app.index.agency_named(&name)).transpose()?;
        app.index.uses(agency.as_ref(), limit, today)
    })
    .await
    .map(Json)
}

/// List searches without results
///
/// Returns search terms from the last twelve complete months that still find nothing. A term is
/// listed only if several people searched for it, on at least five days of a month. The list is
/// also available as CSV at `/insight/sought.csv`.
#[utoipa::path(
    get,
    path = "/api/v1/counts/searches",
    operation_id = "searches",
    tag = "insight",
    responses((status = 200, body = SoughtList, description = "The search terms"))
)]
pub(crate) async fn searches(app: App, _: NoParameters) -> ApiResult<Json<SoughtList>> {
    let found = blocking(move || app.index.sought(Day::of(now())));
    Ok(Json(SoughtList { searches: found.await?.to_vec() }))
}

/// Get this node's daily usage counts
///
/// Includes counts that this agency has not signed yet. The list is empty if counting is disabled.
#[utoipa::path(
    get,
    path = "/api/v1/counts/days",
    operation_id = "days",
    tag = "insight",
    responses((status = 200, body = DayList, description = "The counts for each day"))
)]
pub(crate) async fn days(app: App, _: NoParameters) -> ApiResult<Json<DayList>> {
    let days = app.usage_counter.as_ref().map(dela_core::usage::UsageCounter::days);
    Ok(Json(DayList { days: days.unwrap_or_default() }))
}
