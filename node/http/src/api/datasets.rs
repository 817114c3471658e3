//! API endpoints for searching and reading datasets.

use axum::Json;
use axum::http::header::{CONTENT_TYPE, ETAG};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse as _, Response};
use dela_core::publish::dataset_version;
use dela_core::query::{DatasetName, Index};
use dela_protocol::api::EntryListing;
use dela_protocol::api::{
    DatasetSpecifications, DatasetView, Extended, MultiFileTableView, Proof, SearchPage, Sort,
};
use dela_protocol::note::NoteKind;
use serde::Serialize;
use serde_json::{Value, json};
use utoipa::ToSchema;

use crate::app::App;
use crate::error::{ApiError, ApiResult, Kind};
use crate::public_url::PublicAddress;
use crate::request::lists::{FilterParameters, LIMIT_MAX};
use crate::request::openapi::DatasetPath;
use crate::request::preconditions::dataset_tag;
use crate::request::{NoParameters, Parameters, Segment, blocking};
use crate::response::conditional::check_file_conditions;
use crate::response::openapi::NotModified;
use crate::search::SearchDetails;
use crate::tables::urls::Urls;

/// The media type of a signed record (RFC 9052, section 2).
const COSE_SIGN1: &str = "application/cose; cose-type=\"cose-sign1\"";

/// Search datasets
///
/// Finds datasets that match the search terms best, or have all of them with `match=all`. The last
/// term may be a prefix. Values of the same filter are combined with OR, and different filters with
/// AND. Filter values may be in any letter case, and may be labels, IRIs or common names.
///
/// A name in a cell of a table also finds its dataset, and `values` then links to its rows.
#[utoipa::path(
    get,
    path = "/api/v1/datasets",
    operation_id = "search",
    tag = "datasets",
    params(
        FilterParameters,
        ("iri" = Option<String>, Query,
            description = "Instead of searching, return each agency's description of this IRI"),
        ("publisher" = Option<Vec<String>>, Query,
            description = "Filter by publisher name, which differs from the agency if the agency \
            republishes others' data (repeatable)"),
        ("conforms_to" = Option<Vec<String>>, Query,
            description = "Filter by the IRI of a specification that the entry conforms to \
            (repeatable)"),
        ("address" = Option<Vec<String>>, Query,
            description = "Filter by a word in one of the entry's URLs, such as pxweb or wfs \
            (repeatable)"),
        ("note" = Option<Vec<NoteKind>>, Query,
            description = "Return notes of this kind (repeatable)"),
        ("about" = Option<Vec<String>>, Query,
            description = "Return notes about this IRI (repeatable)"),
        ("match" = Option<String>, Query,
            description = "`all` requires every term. `most` (the default) also accepts most of \
            the terms, and synonyms, if few entries match them all"),
        ("sort" = Option<Sort>, Query,
            description = "The sort order (default: best match first). Use `id` to list everything, \
                           because no change moves an entry between its pages"),
        ("limit" = Option<u64>, Query, minimum = 1, maximum = 100,
            description = "The maximum number of results to return (default: 20)"),
        ("after" = Option<String>, Query, description = "The `next` value of the previous page"),
    ),
    responses((status = 200, body = SearchPage, description = "A page of results"))
)]
pub(crate) async fn search(app: App, mut parameters: Parameters) -> ApiResult<Response> {
    let iri = parameters.one("iri")?;
    let index = app.index.clone();
    let page = if let Some(iri) = iri {
        // A lookup by IRI takes no search parameters.
        parameters.finish()?;
        let base = blocking(move || app.index.about_iri(&iri)).await?;
        Extended { base, more: SearchDetails::default() }
    } else {
        crate::search::search(app, parameters).await?
    };
    blocking(move || respond_with_listings(&index, &page)).await
}

/// Responds with a page of hits. Their released struct cannot get fields, so a listed entry gets
/// them as JSON.
fn respond_with_listings(
    index: &Index,
    page: &Extended<SearchPage, SearchDetails>,
) -> ApiResult<Response> {
    let mut hits = Vec::new();
    for dataset in &page.datasets {
        let listing = index.entry_listing(&dataset.agency, dataset.id)?;
        hits.push(Extended { base: dataset, more: listing });
    }
    if hits.iter().all(|hit| hit.more.listed_by.is_none()) {
        return Ok(Json(page).into_response());
    }

    // The released type of a hit cannot get fields, so the hits are replaced in the JSON.
    let mut body = json!(page);
    if let Some(datasets) = body.get_mut("datasets") {
        *datasets = json!(hits);
    }
    Ok(Json(body).into_response())
}

/// Get a dataset and the agency that signed it
///
/// Returns the dataset's DCAT properties with their values as published. The complete description,
/// including properties that this view omits, is served as RDF at `/dataset/{id}.ttl`.
///
/// Send the `ETag` of the response as `If-Match` with a write, to detect changes by others.
#[utoipa::path(
    get,
    path = "/api/v1/datasets/{id}",
    operation_id = "dataset",
    tag = "datasets",
    params(DatasetPath),
    responses(
        (status = 200, body = DatasetView, description = "The dataset"),
        NotModified,
        (status = 410, description = "The dataset was withdrawn"),
    )
)]
pub(crate) async fn dataset(
    app: App,
    Segment(id): Segment,
    _: NoParameters,
    base_url: PublicAddress,
    mut headers: HeaderMap,
) -> ApiResult<Response> {
    let name = id.parse()?;
    let (body, dataset) = blocking(move || -> ApiResult<_> {
        let dataset = TaggedDataset::read(&app.index, &name)
            .or_else(|error| Err(with_successor_hint(&app.index, &name, error)?))?;
        Ok((dataset.json_with_urls(&app.index, &base_url)?, dataset))
    })
    .await?;

    let changed_error =
        || ApiError::new(Kind::Precondition, "the dataset has changed", "omit If-Match");
    let client_is_current = check_file_conditions(&mut headers, &dataset.tag, changed_error)?;
    let validators = [(ETAG, dataset.tag)];
    if client_is_current {
        return Ok((StatusCode::NOT_MODIFIED, validators).into_response());
    }
    Ok((validators, Json(body)).into_response())
}

/// Names the dataset that has taken the place of a withdrawn one, in the hint of its error.
fn with_successor_hint(
    index: &Index,
    name: &DatasetName,
    mut error: ApiError,
) -> ApiResult<ApiError> {
    if error.status() == StatusCode::GONE
        && let Some(id) = index.moved_to(name)?
    {
        error.problem.hint = Some(format!("it has moved to the dataset {id}"));
    }
    Ok(error)
}

/// A further field of a dataset.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct StatedTables {
    /// Its multi-file tables.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    tables: Vec<MultiFileTableView>,
}

/// The response about a dataset, with its validators.
pub(super) struct TaggedDataset {
    body: Extended<DatasetView, Extended<DatasetSpecifications, EntryListing>>,
    pub(super) version: String,
    pub(super) tag: String,
}

impl TaggedDataset {
    /// Looks up a dataset. It reads the disk.
    pub(super) fn read(index: &Index, name: &DatasetName) -> ApiResult<Self> {
        let view = index.dataset(name)?;
        let summary = &view.summary;
        let specifications = joined_specifications(index, &view)?;
        let version = dataset_version(&summary.provenance.record, &view.files);
        let listing = index.entry_listing(&summary.agency, summary.id)?;
        let mut body =
            Extended { base: view, more: Extended { base: specifications, more: listing } };

        // This time changes whenever the agency publishes anything, so the tag leaves it out.
        let confirmed_at = body.base.summary.provenance.confirmed_at.take();
        let mut tagged_bytes =
            serde_json::to_vec(&body).map_err(|error| ApiError::internal(&error))?;
        tagged_bytes.extend(index.file_groups(&body.base)?.grouping().encode());
        body.base.summary.provenance.confirmed_at = confirmed_at;

        Ok(Self { body, tag: dataset_tag(&version, &tagged_bytes), version })
    }

    /// Returns the body. The released struct of a file cannot get fields, so they are added as JSON.
    fn json_with_urls(&self, index: &Index, base_url: &PublicAddress) -> ApiResult<Value> {
        let view = &self.body.base;
        let groups = index.file_groups(view)?;
        let urls = Urls { base_url, dataset: view.summary.id };
        let tables = StatedTables { tables: super::multi_file::table_views(&groups, urls) };

        let urls_and_tables = Extended { base: urls.of_dataset(&groups), more: tables };
        let mut body = json!(Extended { base: &self.body, more: urls_and_tables });

        // The released type of a file cannot get fields, so the files are replaced in the JSON.
        if let Some(files) = body.get_mut("files") {
            let with_urls =
                |file| json!(Extended { base: file, more: urls.of_file(&groups, file) });
            *files = view.files.iter().map(with_urls).collect();
        }
        Ok(body)
    }
}

fn joined_specifications(index: &Index, view: &DatasetView) -> ApiResult<DatasetSpecifications> {
    let specifications = index.specifications_of(&view.summary.agency, &view.summary.id)?;
    let mut joined = DatasetSpecifications::default();
    for specification in specifications.iter().take(LIMIT_MAX) {
        joined.specifications.push(index.specification_summary(specification)?);
    }
    Ok(joined)
}

/// Get the proof of a dataset's signature
///
/// Returns everything needed to verify the signature without Dela.
#[utoipa::path(
    get,
    path = "/api/v1/datasets/{id}/proof",
    operation_id = "proof",
    tag = "datasets",
    params(DatasetPath),
    responses((status = 200, body = Proof, description = "The proof"))
)]
pub(crate) async fn proof(
    app: App,
    Segment(id): Segment,
    _: NoParameters,
) -> ApiResult<Json<Proof>> {
    let name = id.parse()?;
    blocking(move || app.index.proof(&name)).await.map(Json)
}

/// Download a dataset's signed record
#[utoipa::path(
    get,
    path = "/api/v1/datasets/{id}/record",
    operation_id = "record",
    tag = "datasets",
    params(DatasetPath),
    responses(
        (status = 200, body = Vec<u8>, content_type = "application/cose",
            description = "The record, exactly as it was signed"),
    )
)]
pub(crate) async fn record(app: App, Segment(id): Segment, _: NoParameters) -> ApiResult<Response> {
    let name = id.parse()?;
    let record = blocking(move || app.index.record(&name)).await?;
    Ok(([(CONTENT_TYPE, COSE_SIGN1)], record.bytes().to_vec()).into_response())
}
