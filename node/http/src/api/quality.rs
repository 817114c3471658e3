//! API endpoints for metadata quality scores.

use axum::Json;
use dela_core::query::DatasetName;
use dela_protocol::api::{DatasetQuality, QualityReport};

use crate::app::App;
use crate::error::ApiResult;
use crate::request::openapi::{AgencyParameter, DatasetPath, LanguageParameter};
use crate::request::{Parameters, Segment, blocking};

/// Get metadata quality scores
///
/// Scores one agency or all agencies by the Metadata Quality Assessment of data.europa.eu.
/// Indicators for whether URLs respond are not checked, and are reported separately. The indicator
/// with the greatest `points_max - points` has the most room for improvement.
#[utoipa::path(
    get,
    path = "/api/v1/quality",
    operation_id = "quality",
    tag = "quality",
    params(AgencyParameter, LanguageParameter),
    responses((status = 200, body = QualityReport, description = "The scores"))
)]
pub(crate) async fn quality(
    app: App,
    mut parameters: Parameters,
) -> ApiResult<Json<QualityReport>> {
    let agency = parameters.one("agency")?;
    let language = parameters.language()?;
    parameters.finish()?;
    blocking(move || {
        let agency = agency.map(|name| app.index.agency_named(&name)).transpose()?;
        app.index.quality(agency.as_ref(), language)
    })
    .await
    .map(Json)
}

/// Get a dataset's quality score and possible improvements
#[utoipa::path(
    get,
    path = "/api/v1/datasets/{id}/quality",
    operation_id = "dataset_quality",
    tag = "quality",
    params(DatasetPath, LanguageParameter),
    responses((status = 200, body = DatasetQuality, description = "The score"))
)]
pub(crate) async fn dataset_quality(
    app: App,
    Segment(id): Segment,
    mut parameters: Parameters,
) -> ApiResult<Json<DatasetQuality>> {
    let language = parameters.language()?;
    parameters.finish()?;
    let name = id.parse::<DatasetName>()?;
    blocking(move || app.index.dataset_quality(&name, language)).await.map(Json)
}
