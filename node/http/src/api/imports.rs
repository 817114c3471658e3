//! The API endpoint that imports a catalogue file, replacing the agency's catalogue.

use axum::Json;
use axum::body::Body;
use axum::http::HeaderMap;
use dela_catalogue::import::Form;
use dela_catalogue::rdf::Format;
use dela_core::publish::{ImportOutcome, ImportRequest, UploadPolicy, refuse_errors};
use dela_protocol::api::ImportReport;
use dela_protocol::limits::FILE_BYTES_MAX;

use super::check::check_options;
use crate::app::App;
use crate::error::{ApiError, ApiResult, HINT_FORMATS, Kind};
use crate::inventory;
use crate::limits::IMPORT_TIMEOUT;
use crate::request::openapi::{DryRunParameter, LanguageParameter, WithdrawFilesParameter};
use crate::request::{Parameters, body, media_type, run_to_completion, shown, with_timeout};

/// Import a catalogue file
///
/// Makes this agency's catalogue match the file: new entries are created, changed entries are
/// updated, and missing entries are withdrawn. The agency's profile and the entries managed by a
/// source are not touched. Importing the same file again changes nothing.
///
/// A file that would remove more than a fifth of the datasets, and at least five, is rejected
/// unless `allow_shrink` is set. With `strict`, validation errors reject the file, even in a dry
/// run. Otherwise they are only reported.
///
/// A dataset that has uploaded files stays published and is listed in `kept_for_files`, unless
/// `withdraw_files` is set. `trashed_files` lists the files that move to the trash.
///
/// A spreadsheet (xlsx, ods, xls or CSV) with one dataset per row changes only the properties that
/// it has columns for, and withdraws only datasets. `GET /api/v1/inventory` returns such a file.
///
/// With `address`, the node fetches the file itself and the request has no body.
#[utoipa::path(
    post,
    path = "/api/v1/imports",
    operation_id = "import",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(
        ("address" = Option<String>, Query,
            description = "A URL to fetch the file from, instead of a request body"),
        DryRunParameter,
        ("allow_shrink" = Option<bool>, Query,
            description = "Accept the file even if it removes many datasets"),
        ("add_only" = Option<bool>, Query,
            description = "Create and update entries, but withdraw none"),
        WithdrawFilesParameter,
        ("strict" = Option<bool>, Query,
            description = "Reject the file if it has validation errors"),
        ("profile" = Option<String>, Query,
            description = "The rules to validate against: dcat-ap-se or dcat-ap"),
        LanguageParameter,
        ("format" = Option<String>, Query,
            description = "The format, if it cannot be detected from Content-Type or the content: \
            turtle, rdf-xml, json-ld, n-triples, n-quads, trig, dcat-us, ckan or dcat-ap-feed"),
        ("base" = Option<String>, Query, description = "The base for relative IRIs"),
    ),
    request_body(content = String, content_type = "text/turtle", description = "The file"),
    responses(
        (status = 200, body = ImportReport, description = "The changes"),
        (status = 502, description = "The URL could not be read"),
        (status = 409, description = "The catalogue would lose many datasets"),
        (status = 422,
            description = "The file could not be parsed, or was rejected for the errors in \
            `findings`"),
    )
)]
pub(crate) async fn import(
    app: App,
    headers: HeaderMap,
    mut parameters: Parameters,
    stream: Body,
) -> ApiResult<Json<ImportOutcome>> {
    let dry_run = parameters.flag("dry_run")?;
    let allow_shrink = parameters.flag("allow_shrink")?;
    let strict = parameters.flag("strict")?;
    let check = check_options(&mut parameters)?;
    let adds_only = parameters.flag("add_only")?;
    let uploads = UploadPolicy::from_flag(parameters.flag("withdraw_files")?);
    let request = ImportRequest {
        dry_run,
        allow_shrink,
        adds_only,
        strict,
        check,
        ..ImportRequest::default()
    };

    if let Some(address) = parameters.one("address")? {
        parameters.finish()?;
        let report = import_from(&app, address, request, uploads).await?;
        return Ok(Json(app.clear_unread_links(report)));
    }

    let (format, base) = format_and_base(&mut parameters, &headers)?;
    parameters.finish()?;
    let importing = async {
        let bytes = body(&headers, stream, FILE_BYTES_MAX).await?;
        let request = ImportRequest { format, base, ..request };
        let publisher = app.publisher.clone();
        run_to_completion(async move { publisher.import_with(bytes, request, uploads).await }).await
    };
    let report = with_timeout(IMPORT_TIMEOUT, importing).await?;
    Ok(Json(app.clear_unread_links(report)))
}

/// Fetches a catalogue from a URL and imports it.
async fn import_from(
    app: &App,
    address: String,
    request: ImportRequest,
    uploads: UploadPolicy,
) -> ApiResult<ImportOutcome> {
    let scheduler = app.scheduler()?.clone();
    let publisher = app.publisher.clone();
    run_to_completion(async move {
        let check = request.strict.then_some(request.check);
        let fetched = scheduler.read_once(&address, check).await??;
        refuse_errors(fetched.account.findings(), request.check.profile)?;
        Ok::<_, ApiError>(publisher.import_read_with(fetched, &request, uploads).await?)
    })
    .await
}

/// Returns a file's format, if the request states one, and the base for its relative IRIs.
pub(crate) fn format_and_base(
    parameters: &mut Parameters,
    headers: &HeaderMap,
) -> ApiResult<(Option<Form>, Option<String>)> {
    let base = parameters.one("base")?;
    if let Some(base) = &base
        && oxiri::Iri::parse(base.as_str()).is_err()
    {
        return Err(ApiError::bad_request(
            format!("base={} is not an absolute IRI", shown(base)),
            "expected the URL that the file comes from, such as https://example.org/catalogue",
        ));
    }

    // A spreadsheet needs no format, because it is recognised by its content.
    let format = match parameters.one("format")? {
        Some(name) if inventory::FORMAT_NAMES.contains(&name.as_str()) => None,
        Some(name) => Some(form_named(&name)?),
        None => form_from_content_type(headers)?,
    };
    Ok((format, base))
}

/// Returns the format that `Content-Type` states, or `None` if it must be detected from the content.
fn form_from_content_type(headers: &HeaderMap) -> ApiResult<Option<Form>> {
    let Some(media_type) = media_type(headers) else { return Ok(None) };
    let is_client_default =
        matches!(media_type, "application/octet-stream" | "application/x-www-form-urlencoded")
            || media_type.eq_ignore_ascii_case("text/plain");
    let is_spreadsheet =
        inventory::MEDIA_TYPES.iter().any(|known| known.eq_ignore_ascii_case(media_type));
    if is_client_default || is_spreadsheet {
        // The format is detected from the content.
        return Ok(None);
    }

    match Format::from_media_type(media_type) {
        Some(format) => Ok(Some(format.into())),
        None => Err(ApiError::new(
            Kind::UnsupportedMediaType,
            format!("Content-Type {} is not a supported catalogue format", shown(media_type)),
            HINT_FORMATS,
        )),
    }
}

/// Finds a format by its name, media type or file extension.
fn form_named(name: &str) -> ApiResult<Form> {
    let by_extension = || Format::from_file_name(&format!("x.{name}"));
    let rdf_format = || Format::from_media_type(name).or_else(by_extension).map(Form::Rdf);
    Form::from_name(name).or_else(rdf_format).ok_or_else(|| {
        let names = Form::ALL.map(Form::name).join(", ");
        ApiError::bad_request(
            format!("unknown value in format={}", shown(name)),
            format!("expected one of {names}"),
        )
    })
}
