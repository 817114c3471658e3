//! API endpoints for publishing, editing and withdrawing a dataset, and withdrawing everything.

use axum::Json;
use axum::body::{Body, Bytes};
use axum::extract::Extension;
use axum::http::HeaderMap;
use axum::http::header::ETAG;
use axum::response::{IntoResponse as _, Response};
use dela_catalogue::reading::Place;
use dela_core::files::uploads::UploadId;
use dela_core::publish::community::specifications::Joining;
use dela_core::publish::{
    DatasetFields, EditionOptions, EditionPlan, EntryChange, ImportOutcome, Publisher,
    WriteOptions, WrittenEntry,
};
use dela_core::query::DatasetName;
use dela_protocol::api::{
    DatasetPatch, Extended, ImportReport, NewDataset, NewDatasetDetails, PublishReport,
};
use serde_json::{Map, Value};

use super::check::check_options;
use super::datasets::TaggedDataset;
use super::imports::format_and_base;
use super::multi_file::{PartOf, PartPeriod, read_table_and_period};
use super::redaction::RedactParameter;
use super::schemas::{PROGRAM, SuppliedSchemas, TableNotices};
use super::{files, uploads};
use crate::app::App;
use crate::error::{ApiError, ApiResult};
use crate::limits::JSON_BYTES_MAX;
use crate::middleware::auth::About;
use crate::request::json_body::is_plain_object;
use crate::request::openapi::{DatasetPath, DryRunParameter, LanguageParameter};
use crate::request::preconditions::{self, PreconditionHeaders};
use crate::request::{
    Parameters, Segment, blocking, body, json, media_type, run_to_completion, sent,
};

/// The maximum length of the reason for a withdrawal: a few sentences, which every node stores.
const REASON_CHARS_MAX: usize = 1_000;

/// Publish a dataset
///
/// Send JSON, or RDF that describes a single entry. Other entries are not changed. A text can be a
/// plain string, and a list can be its only item: `{"title": "Badplatser", "description": "Alla bad"}`.
///
/// If the dataset exists, RDF replaces its whole description. JSON replaces its texts, keywords,
/// themes, licence, contact and links, even if it omits them, and keeps all other properties.
/// `removed` in the response lists the values that are gone. To change single fields, use `PATCH`.
///
/// With `upload` and without `iri`, another dataset with the same title gives status 409.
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
        PartOf,
        PartPeriod,
        RedactParameter,
        ("schema" = Option<String>, Query,
            description = "The id of a completed upload with a Table Schema or CSVW document for \
            the file"),
        ("anyway" = Option<bool>, Query, description = "Share the file despite privacy findings"),
        DryRunParameter,
        PreconditionHeaders,
    ),
    request_body(
        content((NewDataset = "application/json"), (String = "text/turtle")),
        description = "The dataset"
    ),
    responses(
        (status = 200, body = PublishReport, description = "The dataset was published"),
        (status = 412, description = "A precondition failed, and nothing was changed"),
        (status = 422,
            description = "The dataset could not be parsed, or was rejected for the errors in \
            `findings`"),
    )
)]
pub(crate) async fn publish(
    app: App,
    Extension(audit): Extension<About>,
    headers: HeaderMap,
    mut parameters: Parameters,
    stream: Body,
) -> ApiResult<Response> {
    let options = write_options(&mut parameters, &headers)?;
    let bytes = body(&headers, stream, JSON_BYTES_MAX).await?;

    let (written, notices) = if is_json_body(&headers, &bytes) {
        let file = AttachedFile::read(&mut parameters, &options)?;
        parameters.finish()?;
        let (dataset, details) = parse_new_dataset(&bytes)?;
        let fields = app.publisher.dataset_fields(dataset, details).await?;
        run_to_completion(Box::pin(publish_fields(app.clone(), fields, file, options))).await?
    } else {
        let (form, base) = format_and_base(&mut parameters, &headers)?;
        parameters.finish()?;
        let place = Place::File { form, base, is_whole: true };
        let work = publish_rdf(app.publisher.clone(), bytes, place, options);
        (run_to_completion(Box::pin(work)).await?, TableNotices::default())
    };
    audit.set_target(written.report.id);
    respond_with_report(app, written, notices).await
}

fn is_json_body(headers: &HeaderMap, body: &[u8]) -> bool {
    match media_type(headers).map(str::to_ascii_lowercase).as_deref() {
        Some("application/json") => true,
        // Clients send these when their user has named no type, as with `curl -d`.
        None | Some("application/x-www-form-urlencoded" | "text/plain") => is_plain_object(body),
        Some(_) => false,
    }
}

async fn publish_rdf(
    publisher: Publisher,
    rdf: Bytes,
    place: Place,
    options: WriteOptions,
) -> ApiResult<WrittenEntry> {
    let change = publisher.read_entry(rdf, place, options.check, options.strict).await?;
    // The file has been validated as a whole.
    let options = WriteOptions { strict: false, ..options };
    Ok(publisher.write_entry(change, options, None).await?)
}

fn write_options(parameters: &mut Parameters, headers: &HeaderMap) -> ApiResult<WriteOptions> {
    Ok(WriteOptions {
        follows_files: false,
        check: check_options(parameters)?,
        strict: parameters.flag("strict")?,
        dry_run: parameters.flag("dry_run")?,
        precondition: preconditions::read(headers),
    })
}

/// An uploaded file that is shared together with its dataset.
struct AttachedFile {
    upload: UploadId,
    schema: Option<UploadId>,
    options: EditionOptions,
}

impl AttachedFile {
    fn read(parameters: &mut Parameters, write: &WriteOptions) -> ApiResult<Option<Self>> {
        let anyway = parameters.flag("anyway")?;
        let Some(upload) = uploads::upload_parameter(parameters)? else { return Ok(None) };
        let name = files::required_file_name(parameters)?;
        let mut options = EditionOptions::new(None, &name, PROGRAM, write.check.language);
        options.anyway = anyway;
        options.dry_run = write.dry_run;
        options.redaction = RedactParameter::read(parameters)?;
        read_table_and_period(parameters, &mut options)?;
        Ok(Some(Self { upload, schema: SuppliedSchemas::upload_parameter(parameters)?, options }))
    }

    /// Plans the file's edition, unless an earlier request has shared this upload.
    async fn prepare(
        self,
        app: &App,
        fields: &mut DatasetFields,
    ) -> ApiResult<Option<(EditionPlan, TableNotices)>> {
        let Self { upload, schema, mut options } = self;

        // The upload may already have been shared, by a request whose response was lost.
        let earlier = app.publisher.shared_upload(fields.id, options.name.clone(), upload.clone());
        if let Some(report) = earlier.await? {
            fields.file = Some(report.edition.file);
            return Ok(None);
        }

        options.dataset = fields.exists.then_some(fields.id);
        options.conforms_to.clone_from(&fields.conforms_to);
        let supplied = SuppliedSchemas::from_upload(app, schema, options.language).await?;
        let received = uploads::completed_file(app, upload.clone()).await?;
        let (plan, notices) = supplied.prepare(app, received, options).await?;
        fields.file = Some(plan.file.edition.file);
        uploads::keep_receipt(app, upload, plan.file.edition.file).await?;
        Ok(Some((plan, notices)))
    }
}

async fn publish_fields(
    app: App,
    mut fields: Box<DatasetFields>,
    file: Option<AttachedFile>,
    options: WriteOptions,
) -> ApiResult<(WrittenEntry, TableNotices)> {
    let prepared = match file {
        Some(file) => Box::pin(file.prepare(&app, &mut fields)).await?,
        None => None,
    };
    let (mut plan, notices) = prepared.unzip();

    // The request names specifications, and the record states their IRIs. A file's plan has already
    // resolved them.
    let names = core::mem::take(&mut fields.conforms_to);
    let joining = match &mut plan {
        Some(plan) => core::mem::take(&mut plan.joining),
        None => app.publisher.plan_joining(None, names, options.check.language).await?,
    };
    fields.conforms_to.clone_from(&joining.iris);
    let written = write_and_join(app, EntryChange::Fields(fields), options, plan, joining);
    Ok((Box::pin(written).await?, notices.unwrap_or_default()))
}

/// Writes an entry, and waits until the specifications that it joins list it.
async fn write_and_join(
    app: App,
    change: EntryChange,
    options: WriteOptions,
    plan: Option<EditionPlan>,
    joining: Joining,
) -> ApiResult<WrittenEntry> {
    let mut written = Box::pin(app.publisher.write_entry(change, options, plan)).await?;
    if !joining.iris.is_empty() {
        app.publisher.wait_for_participants().await?;
    }
    // The warnings about joining come first.
    written.report.base.warnings.splice(..0, joining.warnings);
    Ok(written)
}

/// Responds with the report of a write, and the entity tag of the version that it left.
async fn respond_with_report(
    app: App,
    written: WrittenEntry,
    notices: TableNotices,
) -> ApiResult<Response> {
    let name = DatasetName::Id(written.report.id);
    // The entry may be hidden, or another write may have followed. The version alone then does.
    let current = blocking(move || TaggedDataset::read(&app.index, &name)).await.ok();
    let tag = written.version.map(|version| match current {
        Some(current) if current.version == version => [(ETAG, current.tag)],
        _ => [(ETAG, preconditions::dataset_tag(&version, &[]))],
    });
    Ok((tag, Json(Extended { base: written.report, more: notices })).into_response())
}

/// Change some fields of a dataset
///
/// Omitted fields keep their values, and so do all properties that have no field. `removed` and
/// `added` in the response list the differences. Restricting a dataset moves its files to the trash.
#[utoipa::path(
    patch,
    path = "/api/v1/datasets/{id}",
    operation_id = "edit_dataset",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(
        DatasetPath,
        ("strict" = Option<bool>, Query,
            description = "Reject the change if the result has validation errors"),
        ("profile" = Option<String>, Query,
            description = "The rules to validate against: dcat-ap-se or dcat-ap"),
        DryRunParameter,
        LanguageParameter,
        PreconditionHeaders,
    ),
    request_body = DatasetPatch,
    responses(
        (status = 200, body = PublishReport, description = "The changes"),
        (status = 412, description = "A precondition failed, and nothing was changed"),
    )
)]
pub(crate) async fn edit(
    app: App,
    Segment(id): Segment,
    headers: HeaderMap,
    mut parameters: Parameters,
    stream: Body,
) -> ApiResult<Response> {
    let options = write_options(&mut parameters, &headers)?;
    let mut patch: Box<DatasetPatch> = sent(parameters, &headers, stream).await?;
    let id = app.publisher.own_dataset(id.parse::<DatasetName>()?).await?;

    let mut joining = Joining::default();
    if let Some(names) = patch.conforms_to.take() {
        joining = app.publisher.plan_joining(None, names, options.check.language).await?;
        patch.conforms_to = Some(joining.iris.clone());
    }

    let work = write_and_join(app.clone(), EntryChange::Patch(id, patch), options, None, joining);
    let written = run_to_completion(Box::pin(work)).await?;
    respond_with_report(app, written, TableNotices::default()).await
}

/// Parses a new dataset. The released struct rejects unknown fields, so later ones are split off.
fn parse_new_dataset(bytes: &[u8]) -> ApiResult<(NewDataset, NewDatasetDetails)> {
    let mut fields: Map<String, Value> = json(bytes)?;
    let field_count = fields.len();
    fields.retain(|name, _| !NewDatasetDetails::has_field(name));
    let has_details = fields.len() < field_count;
    if !has_details {
        return Ok((json(bytes)?, NewDatasetDetails::default()));
    }

    // `NewDataset` rejects unknown fields, so it is parsed without the details. The line numbers of
    // that text would mean nothing to the client.
    let without_details = Value::Object(fields).to_string();
    let dataset = json(without_details.as_bytes()).map_err(|error| error.at_line(None))?;
    let details = json(bytes)?;
    Ok((dataset, details))
}

/// Returns the `reason` of a withdrawal.
pub(super) fn withdrawal_reason(parameters: &mut Parameters) -> ApiResult<String> {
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
        PreconditionHeaders,
        LanguageParameter,
    ),
    responses((status = 200, body = PublishReport, description = "The dataset was withdrawn"))
)]
pub(crate) async fn withdraw(
    app: App,
    Segment(id): Segment,
    headers: HeaderMap,
    mut parameters: Parameters,
) -> ApiResult<Json<PublishReport>> {
    let reason = withdrawal_reason(&mut parameters)?;
    let language = parameters.language()?;
    parameters.finish()?;

    let name = id.parse::<DatasetName>()?;
    let precondition = preconditions::read(&headers);
    let withdraw = async move {
        let withdrawal = app.publisher.withdraw_if(&precondition, name.clone(), reason, language);
        // The scheduler keeps later harvests from listing the dataset again.
        match app.scheduler() {
            Ok(scheduler) => scheduler.withdraw_for_good::<_, ApiError>(name, withdrawal).await,
            Err(_) => Ok(withdrawal.await?),
        }
    };
    run_to_completion(Box::pin(withdraw)).await.map(Json)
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
