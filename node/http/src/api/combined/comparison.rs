//! The API endpoint that compares the publishers of a combined table.

use std::sync::Arc;

use axum::Json;
use axum::http::{HeaderMap, Uri};
use axum::response::{IntoResponse as _, Response};

use super::{SourceParameters, add_table_headers, refuse_file_parameters};
use crate::app::App;
use crate::error::ApiResult;
use crate::public_url::PublicAddress;
use crate::request::Segment;
use crate::request::openapi::SpecificationPath;
use crate::request::table::TableRequest;
use crate::response::conditional::Version;
use crate::tables::cached::Subject;
use crate::tables::comparison::PublisherComparison;

#[derive(utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[expect(dead_code, reason = "the fields exist only for the OpenAPI document")]
struct ComparisonParameters {
    /// total (the default), per-inhabitant, share or change
    #[param(rename = "_as", required = false)]
    compared_as: String,
    /// The aggregate, such as `belopp__sum` or `__count` (default: the sum of the main amount)
    #[param(rename = "_measure", required = false)]
    measure: String,
    /// Keep only this publisher and the ten closest in population
    #[param(rename = "_similar_to", required = false)]
    similar_to: String,
    /// Return an error if the table lacks rows of its sources
    #[param(rename = "_complete", required = false)]
    complete: bool,
    /// Also return an error instead of a result that has a warning, other than about licences
    #[param(rename = "_strict", required = false)]
    strict: bool,
    /// Filters, each as a parameter of its own, such as `datum=2025`
    #[param(style = Form, explode, required = false)]
    filters: std::collections::BTreeMap<String, String>,
}

/// Compare the publishers of a combined table
///
/// Returns one figure for each publisher: a total, that total per inhabitant, its share, or its change
/// from the same days a year earlier. It takes the filters of `rows`.
#[utoipa::path(
    get,
    path = "/api/v1/specifications/{id}/comparison",
    operation_id = "compare_publishers",
    tag = "specifications",
    params(SpecificationPath, ComparisonParameters, SourceParameters),
    responses((status = 200, description = "The figures, with their basis", body = PublisherComparison))
)]
pub(super) async fn comparison(
    app: App,
    Segment(id): Segment,
    base_url: PublicAddress,
    uri: Uri,
    headers: HeaderMap,
) -> Response {
    let request_version = Version::of("comparison").with(base_url.of(&uri.to_string()));
    let comparison = compare(app.clone(), id.clone(), base_url, uri);
    let compute = Box::pin(async { comparison.await.into_response() });
    app.once_per_version(Subject::Comparison(id), request_version, &headers, compute).await
}

async fn compare(
    app: App,
    id: String,
    base_url: PublicAddress,
    uri: Uri,
) -> ApiResult<(HeaderMap, Json<PublisherComparison>)> {
    let mut table_request = TableRequest::read(uri.query().unwrap_or_default())?;
    refuse_file_parameters(&mut table_request)?;
    let combined = app.combined_if(&id, &table_request.conditions()?).await?;
    let result = Box::pin(app.compare_publishers(Arc::clone(&combined), table_request)).await?;
    let mut headers = HeaderMap::new();
    add_table_headers(&combined, &base_url, &mut headers);
    Ok((headers, Json(result)))
}
