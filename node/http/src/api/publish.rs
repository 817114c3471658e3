//! API endpoints for publishing a dataset, withdrawing one, and withdrawing everything.

use axum::Json;
use axum::body::Body;
use axum::extract::Extension;
use axum::http::HeaderMap;
use dela_catalogue::reading::Place;
use dela_core::publish::{EditionOptions, ImportOutcome};
use dela_core::query::DatasetName;
use dela_protocol::api::{Extended, ImportReport, NewDataset, NewDatasetDetails, PublishReport};
use dela_protocol::record::RecordKind;
use serde_json::{Map, Value};

use super::check::check_options;
use super::imports::format_and_base;
use super::redaction::RedactParameter;
use super::schemas::{PROGRAM, Supplied, TableNotices};
use super::{files, uploads};
use crate::app::App;
use crate::error::{ApiError, ApiResult};
use crate::limits::JSON_BYTES_MAX;
use crate::middleware::auth::About;
use crate::request::openapi::{DatasetPath, DryRunParameter, LanguageParameter};
use crate::request::{Parameters, Segment, body, json, media_type, run_to_completion};

/// The maximum length of the reason for a withdrawal: a few sentences, which every node stores.
const REASON_CHARS_MAX: usize = 1_000;

/// Publish a dataset
///
/// Send JSON, or RDF that describes a single entry. Other entries are not changed.
#[utoipa::path(
    post,
    path = "/api/v1/datasets",
    operation_id = "publish",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(
        ("format" = Option<String>, Query,
            description = "The format of an RDF body, as for POST /api/v1/imports"),
        ("base" = Option<String>, Query, description = "The base for relative IRIs in an RDF body"),
        ("strict" = Option<bool>, Query,
            description = "Reject the dataset if it has validation errors"),
        ("profile" = Option<String>, Query,
            description = "The rules to validate against: dcat-ap-se or dcat-ap"),
        LanguageParameter,
        ("upload" = Option<String>, Query,
            description = "The id of a completed upload at `/api/v1/uploads`, to share with the \
            dataset"),
        ("name" = Option<String>, Query, description = "The name of the uploaded file"),
        RedactParameter,
        ("schema" = Option<String>, Query,
            description = "The id of a completed upload with a Table Schema or CSVW document for \
            the file"),
        ("anyway" = Option<bool>, Query, description = "Share the file despite privacy findings"),
    ),
    request_body(
        content((NewDataset = "application/json"), (String = "text/turtle")),
        description = "The dataset"
    ),
    responses(
        (status = 200, body = PublishReport, description = "The dataset was published"),
        (status = 422,
            description = "The dataset could not be parsed, or was rejected for the errors in \
            `findings`"),
    )
)]
pub(crate) async fn publish(
    app: App,
    Extension(about): Extension<About>,
    headers: HeaderMap,
    mut parameters: Parameters,
    stream: Body,
) -> ApiResult<Json<Extended<PublishReport, TableNotices>>> {
    let is_json =
        media_type(&headers).is_some_and(|found| found.eq_ignore_ascii_case("application/json"));
    let options = check_options(&mut parameters)?;
    let strict = parameters.flag("strict")?;
    let publisher = app.publisher.clone();
    let done = if is_json {
        let upload = uploads::named(&mut parameters)?;
        let name = upload.iter().map(|_| files::named(&mut parameters)).next().transpose()?;
        let anyway = parameters.flag("anyway")?;
        let schema = if upload.is_some() { Supplied::named(&mut parameters)? } else { None };
        let redaction =
            if upload.is_some() { RedactParameter::read(&mut parameters)? } else { None };
        parameters.finish()?;
        let (dataset, mut details) = new_dataset(&body(&headers, stream, JSON_BYTES_MAX).await?)?;
        run_to_completion(Box::pin(async move {
            let (names, language) = (core::mem::take(&mut details.conforms_to), options.language);
            let (plan, joining, more) = if let Some((upload, name)) = upload.zip(name) {
                let supplied = Supplied::uploaded(&app, schema, language).await?;
                let mut edition = EditionOptions::new(None, &name, PROGRAM, language);
                (edition.anyway, edition.conforms_to) = (anyway, names);
                edition.redaction = redaction;
                let received = uploads::completed(&app, upload).await?;
                let (mut plan, more) = supplied.prepare(&app, received, edition).await?;
                let joining = core::mem::take(&mut plan.joining);
                (Some(plan), joining, more)
            } else {
                (
                    None,
                    publisher.plan_joining(None, names, language).await?,
                    TableNotices::default(),
                )
            };
            details.conforms_to.clone_from(&joining.iris);
            let description = publisher.compose(dataset, details, options, strict).await?;
            let published =
                publisher.publish_entry(RecordKind::Dataset, description, options, plan);
            let mut base = published.await?;
            if !joining.iris.is_empty() {
                publisher.wait_for_participants().await?;
            }
            base.warnings.splice(..0, joining.warnings);
            Ok::<_, ApiError>(Extended { base, more })
        }))
        .await
    } else {
        let (form, base) = format_and_base(&mut parameters, &headers)?;
        parameters.finish()?;
        let bytes = body(&headers, stream, JSON_BYTES_MAX).await?;
        let place = Place::File { form, base, is_whole: true };
        let work = async move { publisher.publish_rdf(bytes, place, options, strict).await };
        run_to_completion(work).await.map(|base| Extended { base, more: TableNotices::default() })
    };
    done.inspect(|report| about.set_target(report.id)).map(Json)
}

/// Parses a new dataset. The released struct rejects unknown fields, so later ones are split off.
fn new_dataset(bytes: &[u8]) -> ApiResult<(NewDataset, NewDatasetDetails)> {
    let mut fields: Map<String, Value> = json(bytes)?;
    let count = fields.len();
    fields.retain(|name, _| !NewDatasetDetails::FIELDS.contains(&name.as_str()));
    if fields.len() == count {
        return Ok((json(bytes)?, NewDatasetDetails::default()));
    }
    let released = json(Value::Object(fields).to_string().as_bytes());
    Ok((released.map_err(|error| error.at_line(None))?, json(bytes)?))
}

/// Returns the `reason` of a withdrawal.
pub(super) fn reason(parameters: &mut Parameters) -> ApiResult<String> {
    let reason = parameters.one("reason")?.unwrap_or_default();
    if reason.chars().count() > REASON_CHARS_MAX {
        let hint = format!("use at most {REASON_CHARS_MAX} characters");
        return Err(ApiError::bad_request("the reason is too long", hint));
    }
    Ok(reason)
}

/// Withdraw a dataset
///
/// The withdrawal is signed and replicated to every node, like the dataset itself.
#[utoipa::path(
    delete,
    path = "/api/v1/datasets/{id}",
    operation_id = "withdraw",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(
        DatasetPath,
        ("reason" = Option<String>, Query,
            description = "The reason, which is shown to anyone who requests the dataset"),
        LanguageParameter,
    ),
    responses((status = 200, body = PublishReport, description = "The dataset was withdrawn"))
)]
pub(crate) async fn withdraw(
    app: App,
    Segment(id): Segment,
    mut parameters: Parameters,
) -> ApiResult<Json<PublishReport>> {
    let reason = reason(&mut parameters)?;
    let language = parameters.language()?;
    parameters.finish()?;
    let name = id.parse::<DatasetName>()?;
    let publisher = app.publisher.clone();
    run_to_completion(async move { publisher.withdraw(name, reason, language).await })
        .await
        .map(Json)
}

/// Withdraw everything
///
/// Withdraws all of this agency's entries in one publication, and then its specifications, which
/// `warnings` lists. Entries managed by a source are kept, so remove the sources first. The
/// agency's name is kept. With `dry_run`, nothing changes, and the response lists what would be
/// withdrawn.
#[utoipa::path(
    post,
    path = "/api/v1/withdrawals",
    operation_id = "withdraw_all",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(DryRunParameter),
    responses((status = 200, body = ImportReport, description = "The changes"))
)]
pub(crate) async fn withdraw_all(
    app: App,
    mut parameters: Parameters,
) -> ApiResult<Json<ImportOutcome>> {
    let dry_run = parameters.flag("dry_run")?;
    parameters.finish()?;
    let publisher = app.publisher.clone();
    run_to_completion(async move { publisher.withdraw_all_with_files(dry_run).await })
        .await
        .map(Json)
}
