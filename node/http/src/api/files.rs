//! API endpoints for uploading, downloading and removing shared files.
//!
//! Invariant: a browser never renders an untrusted file as a page of this site (XSS). The file is
//! served as an attachment, with the media type that its agency declared.

use axum::Json;
use axum::body::Body;
use axum::extract::Request;
use axum::http::header::{CONTENT_DISPOSITION, CONTENT_LENGTH, CONTENT_SECURITY_POLICY, ETAG};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse as _, Redirect, Response};
use dela_core::files::uploads::UploadId;
use dela_core::publish::storage::edition_files::SharedEdition;
use dela_core::publish::{EditionOptions, Submitter};
use dela_core::query::DatasetName;
use dela_core::usage::UsageKind;
use dela_files::Received;
use dela_protocol::api::{EditionReport, Extended};
use dela_protocol::id::FileId;

use super::multi_file::{PartOf, PartPeriod, read_table_and_period};
use super::redaction::RedactParameter;
use super::schemas::SuppliedSchemas;
use super::uploads;
use crate::app::App;
use crate::error::{ApiError, ApiResult};
use crate::middleware::usage::{UsageRecorder, Use};
use crate::request::openapi::{DatasetPath, DryRunParameter, LanguageParameter};
use crate::request::preconditions::{self, PreconditionHeaders};
use crate::request::upload::{number, write};
use crate::request::{Parameters, Segment, Segments, blocking, media_type, run_to_completion};
use crate::response::attachment::attachment_disposition;
use crate::response::conditional::check_file_conditions;
use crate::response::{Accounted, set_header};
use crate::tables::urls::{Extent, FOLLOWED_TABLE, download};

mod content;

/// Upload a file to a dataset
///
/// This node stores the file and announces it to all other nodes in a signed edition, which
/// includes the columns and first rows of its tables. Uploading a file with the same name creates a
/// new edition, and uploading the same bytes again changes nothing. A file with personal identity
/// numbers or hidden workbook content is rejected with `findings`, unless `anyway` is set. A
/// dataset with restricted or non-public access rights cannot have files. If the node's copy of the
/// current edition is lost or damaged, uploading it again repairs it.
///
/// The tables are read by the schema in `schema`, or else by the one that was last confirmed for
/// the file, or else by inference. The response has the schemas, the warnings about the tables, and
/// the difference from the previous edition.
///
/// A file that follows a table is rejected as a failed export if it is empty, a web page or an error
/// document, or has no rows and none of the previous columns, unless `anyway` is set. A sharp
/// change, which is mostly a breach of the file's contract, is published with a warning.
/// With `guard`, or if the dataset's guard is on, it is held for review instead.
///
/// If the file has redaction rules, the node publishes a redacted file instead of the upload. One that
/// the rules do not fit is held, also with `anyway`.
///
/// A file can have at most 1 GiB. A larger `Content-Length` gets status 413 at once.
///
/// Instead of sending a body, you can name a completed resumable upload with `upload`. The body is
/// the file itself: a multipart form or a compressed body gets status 415.
#[utoipa::path(
    post,
    path = "/api/v1/datasets/{id}/files",
    operation_id = "put",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(
        DatasetPath,
        ("name" = String, Query, description = "The name of the file"),
        ("anyway" = Option<bool>, Query, 
            description = "Share the file despite privacy findings or a failed export"),
        ("guard" = Option<bool>, Query,
            description = "Hold the file for review if it has a sharp change"),
        ("ask" = Option<bool>, Query,
            description = "Reject the file for any finding, so that the client can ask its user \
            and repeat the request with `anyway`"),
        ("upload" = Option<String>, Query,
            description = "The id of a completed upload at `/api/v1/uploads`, instead of a request \
            body"),
        ("schema" = Option<String>, Query,
            description = "The id of a completed upload with a Table Schema or CSVW document"),
        ("replaces" = Option<String>, Query,
            description = "The name of the dataset's file that this is a new edition of, if that \
            has another name"),
        ("conforms_to" = Option<Vec<String>>, Query,
            description = "A specification for the dataset to join, by its IRI or id (repeatable)"),
        PartOf,
        PartPeriod,
        RedactParameter,
        DryRunParameter,
        LanguageParameter,
        PreconditionHeaders,
    ),
    request_body(content = Vec<u8>, content_type = "application/octet-stream",
        description = "The file"),
    responses(
        (status = 200, body = EditionReport, description = "The file's edition"),
        (status = 409, description = "The file is held for review, for the reasons in `findings`"),
        (status = 412, description = "A precondition failed, and nothing was changed"),
        (status = 422, description = "The file was rejected for the reasons in `findings`"),
    )
)]
pub(crate) async fn put(
    app: App,
    Segment(id): Segment,
    headers: HeaderMap,
    mut parameters: Parameters,
    stream: Body,
) -> ApiResult<Response> {
    let name = required_file_name(&mut parameters)?;
    let dataset = id.parse::<DatasetName>()?;
    let mut options = read_edition_options(&name, &mut parameters, &headers)?;
    let upload = uploads::upload_parameter(&mut parameters)?;
    let schema = SuppliedSchemas::upload_parameter(&mut parameters)?;
    parameters.finish()?;

    let is_dry_run = options.dry_run;
    let etag_header = |edition: FileId| (!is_dry_run).then(|| [(ETAG, format!("\"{edition}\""))]);

    // The upload may already have been shared, by a request whose response was lost.
    if let Some(upload) = upload.clone() {
        let id = app.publisher.own_dataset(dataset.clone()).await?;
        if let Some(report) = app.publisher.shared_upload(id, name, upload).await? {
            return Ok((etag_header(report.edition.file), Json(report)).into_response());
        }
    }

    let supplied = SuppliedSchemas::from_upload(&app, schema, options.language).await?;
    let received = receive(&app, upload.clone(), &headers, stream).await?;
    let report = run_to_completion(Box::pin(async move {
        options.dataset = Some(app.publisher.own_dataset(dataset).await?);
        let (plan, notices) = supplied.prepare(&app, received, options).await?;
        // The receipt comes before the commit, so that a repeated request finds it.
        if let Some(upload) = upload {
            uploads::keep_receipt(&app, upload, plan.file.edition.file).await?;
        }
        Ok::<_, ApiError>(Extended { base: app.publisher.commit(plan).await?, more: notices })
    }));
    let report = report.await?;
    Ok((etag_header(report.edition.file), Json(report)).into_response())
}

fn read_edition_options(
    name: &str,
    parameters: &mut Parameters,
    headers: &HeaderMap,
) -> ApiResult<EditionOptions> {
    let is_guarded = parameters.flag("guard")?;
    let asks_user = parameters.flag("ask")?;
    let submitter = if asks_user && !is_guarded {
        Submitter::Person
    } else {
        Submitter::Program { is_guarded }
    };
    let language = parameters.language()?;

    let mut options = EditionOptions::new(None, name, submitter, language);
    options.media_type = media_type(headers).map(str::to_owned);
    options.anyway = parameters.flag("anyway")?;
    options.dry_run = parameters.flag("dry_run")?;
    options.redaction = RedactParameter::read(parameters)?;
    read_table_and_period(parameters, &mut options)?;
    options.precondition = preconditions::read(headers);
    options.file.replaces = parameters.one("replaces")?;
    options.conforms_to = parameters.many("conforms_to");
    Ok(options)
}

/// Returns the file of a request: a completed upload, or else the body.
pub(crate) async fn receive(
    app: &App,
    upload: Option<UploadId>,
    headers: &HeaderMap,
    body: Body,
) -> ApiResult<Received> {
    if let Some(upload) = upload {
        return uploads::completed_file(app, upload).await;
    }
    let declared = number(headers, &CONTENT_LENGTH).unwrap_or_default();
    write(app.publisher.files(), body.into_data_stream(), declared).await
}

/// Returns the required `name` parameter.
pub(crate) fn required_file_name(parameters: &mut Parameters) -> ApiResult<String> {
    parameters.one("name")?.ok_or_else(|| {
        let hint = "add a name such as ?name=prover.csv; it stays the same across editions";
        ApiError::bad_request("the file has no name", hint)
    })
}

/// Returns the path of all rows of the table with this address, if it has several files.
async fn whole_table_path(
    app: App,
    dataset: DatasetName,
    address: String,
) -> ApiResult<Option<String>> {
    blocking(move || -> ApiResult<_> {
        let view = app.index.dataset(&dataset)?;
        let table = app.index.file_groups(&view)?.find_table(&address);
        let has_several_files = table.is_some_and(|table| table.files.len() > 1);
        if !has_several_files {
            return Ok(None);
        }
        let rows_path = format!("/api/v1/datasets/{}/rows", view.summary.id);
        Ok(Some(download(&rows_path, "csv", &[("_file", &address)], Extent::Whole)))
    })
    .await
}

/// Download a dataset's file
///
/// Returns the newest edition, or the immutable edition whose hash is given in `edition`. `Range`
/// requests are supported. A node that lacks the file sends verified bytes while it fetches the
/// rest, and closes the connection before `Content-Length` is reached if that fails.
#[utoipa::path(
    get,
    path = "/dataset/{id}/file/{name}",
    operation_id = "file",
    tag = "datasets",
    params(
        DatasetPath,
        ("name" = String, Path, description = "The name of the file"),
        ("edition" = Option<String>, Query,
            description = "The BLAKE3 hash of the edition to download"),
        ("table" = Option<String>, Query,
            description = "The address of a table to follow instead of the name. The response is \
            its only file, or a redirect to all its rows as CSV once it has several."),
    ),
    responses(
        (status = 200, description = "The file, with the media type of its edition",
            content((Vec<u8> = "application/octet-stream"), (Vec<u8> = "*/*"))),
        (status = 206, description = "The requested range", content((Vec<u8> = "*/*"))),
        (status = 304, description = "The edition matches `If-None-Match`"),
        (status = 307, description = "The followed table has several files"),
    )
)]
pub(crate) async fn file(
    app: App,
    Segments(segments): Segments,
    mut parameters: Parameters,
    request: Request,
) -> ApiResult<Response> {
    let [id, name] = <[String; 2]>::try_from(segments).unwrap_or_default();
    let edition: Option<FileId> = parameters.parsed("edition", "the hash of an edition")?;
    // Links from the web UI carry the page's language, which is ignored here.
    parameters.one("lang")?;
    let table_address = parameters.one(FOLLOWED_TABLE)?;
    parameters.finish()?;

    // A link that follows a table gets its only file, or all its rows once it has several.
    let followed_table = if edition.is_some() { None } else { table_address };
    if let Some(address) = followed_table.clone()
        && let Some(rows_path) = whole_table_path(app.clone(), id.parse()?, address).await?
    {
        return Ok(Redirect::temporary(&rows_path).into_response());
    }

    let name = followed_table.unwrap_or(name);
    let finder = app.clone();
    let dataset = id.parse()?;
    let find = move || finder.tables.edition(&dataset, Some(&name), edition.as_ref());
    let shared = blocking(find).await?;
    send_as_attachment(&app, &shared, request).await
}

/// Responds with an edition, or with status 304 if the client has it.
async fn send_as_attachment(
    app: &App,
    shared: &SharedEdition,
    mut request: Request,
) -> ApiResult<Response> {
    let tag = format!("\"{}\"", shared.edition.file);
    let hint = "download it again from the start, or name an edition with ?edition=HASH";
    let changed_error = || ApiError::bad_request("the file has changed", hint);
    let client_is_current = check_file_conditions(request.headers_mut(), &tag, changed_error)?;
    if client_is_current {
        let headers = [(ETAG, tag), (axum::http::header::ACCEPT_RANGES, "bytes".to_owned())];
        return Ok((StatusCode::NOT_MODIFIED, headers).into_response());
    }

    let mut response = Box::pin(app.send_file(shared, request)).await?;
    set_header(&mut response, CONTENT_DISPOSITION, &attachment_disposition(&shared.name));
    set_header(&mut response, CONTENT_SECURITY_POLICY, "sandbox; default-src 'none'");
    set_header(&mut response, ETAG, &tag);
    // It is streamed from the disk, so it does not count against the client's memory.
    response.extensions_mut().insert(Accounted);
    UsageRecorder::here().put(Use::Of(shared.named.dataset, UsageKind::File));
    Ok(response)
}
