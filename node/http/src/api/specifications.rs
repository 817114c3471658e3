//! API endpoints for listing, publishing and withdrawing specifications.

use axum::Json;
use axum::body::Body;
use axum::extract::Extension;
use axum::http::HeaderMap;
use axum::http::header::{CONTENT_DISPOSITION, CONTENT_TYPE};
use axum::response::{IntoResponse as _, Response};
use dela_catalogue::language::Language;
use dela_core::publish::community::specifications::SpecificationDraft;
use dela_core::publish::in_language;
use dela_core::query::{DatasetName, IndexError};
use dela_protocol::api::{
    Finding, PublishReport, Severity, SpecificationColumn, SpecificationList, SpecificationView,
};
use dela_protocol::id::EntityId;
use dela_tables::specification::{Definition, Term};
use dela_tables::{Refusal, Warning};
use serde::Deserialize;
use serde_json::Value;
use utoipa::ToSchema;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::publish;
use crate::app::App;
use crate::error::{ApiError, ApiResult, HINT_API, Kind};
use crate::middleware::auth::About;
use crate::request::openapi::{LanguageParameter, SpecificationPath};
use crate::request::table::TableRequest;
use crate::request::{
    NoParameters, Parameters, Segment, blocking, blocking_large, run_to_completion, sent,
};
use crate::response::attachment::attachment_disposition;
use crate::response::workbook;

pub(crate) mod conformance;
mod template;

/// The default number of specifications on a page.
const LIMIT: usize = 100;

/// The most specifications on a page. Each takes a search, to count its datasets.
const LIMIT_MAX: usize = 500;

/// Returns the routes, with their description.
pub(crate) fn routes() -> OpenApiRouter<App> {
    OpenApiRouter::new()
        .routes(routes!(list_specifications, add_specification))
        .routes(routes!(get_specification, withdraw_specification))
        .routes(routes!(specification_schema))
        .routes(routes!(specification_template))
}

/// A specification to publish. Give either `schema` or `from`.
#[derive(Debug, Clone, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct NewSpecification {
    /// Its title.
    pub(crate) title: String,
    /// Its description.
    pub(crate) description: Option<String>,
    /// A label for this version, such as `1.0`.
    pub(crate) version: Option<String>,
    /// The IRIs by which it is known, the main one first (default: a generated IRI).
    #[serde(default)]
    pub(crate) iris: Vec<String>,
    /// A Table Schema or CSVW document, as an object or as its JSON text.
    #[schema(value_type = Option<Object>)]
    pub(crate) schema: Option<Value>,
    /// The texts of CSV files with aliases of columns or of values. They need `schema`.
    #[serde(default)]
    pub(crate) aliases: Vec<String>,
    /// A shared table to take the columns from.
    pub(crate) from: Option<SourceTable>,
}

/// A table in a dataset's file.
#[derive(Debug, Clone, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct SourceTable {
    /// The dataset's id, the first 8 or more digits of its id, or its IRI.
    pub(crate) dataset: String,
    /// The name of the file, if there are several.
    pub(crate) file: Option<String>,
    /// The index of the table in the file, starting at 0.
    pub(crate) table: Option<usize>,
}

async fn specification_view(app: &App, name: &str) -> ApiResult<SpecificationView> {
    let specification = app.specification(name).await?;
    let index = app.index.clone();
    blocking(move || {
        let mut view = SpecificationView::from(index.specification_summary(&specification)?);
        view.columns = specification.definition.columns.iter().map(column_view).collect();
        view.key.clone_from(&specification.definition.key);
        Ok::<_, IndexError>(view)
    })
    .await
}

fn column_view(term: &Term) -> SpecificationColumn {
    let mut column = SpecificationColumn::default();
    column.name.clone_from(&term.name);
    column.title.clone_from(&term.title);
    column.description.clone_from(&term.description);
    if let Ok(Value::String(name)) = serde_json::to_value(term.kind) {
        column.value_type = name;
    }
    column.unit.clone_from(&term.unit);
    column.required = term.is_required;
    column.allowed.clone_from(&term.allowed);
    column.aliases.clone_from(&term.aliases);
    column
}

/// Publishes a specification, and returns it with the warnings about it.
pub(crate) async fn publish_specification(
    app: &App,
    new: NewSpecification,
    language: Language,
) -> ApiResult<SpecificationView> {
    let NewSpecification { title, description, version, iris, schema, aliases, from } = new;
    let (definition, ignored_parts) = match (schema, from) {
        (Some(schema), None) => {
            blocking_large(move || import_definition(schema, &aliases, language)).await?
        }
        (None, Some(from)) if aliases.is_empty() => {
            (Box::pin(definition_from_table(app, from, language)).await?, Vec::new())
        }
        _ => {
            let detail = "give either `schema`, with any `aliases`, or `from`";
            return Err(ApiError::new(Kind::BadContent, detail, HINT_API));
        }
    };

    let draft = SpecificationDraft { title, description, version, iris, definition };
    let publisher = app.publisher.clone();
    let added =
        run_to_completion(async move { publisher.add_specification(draft, language).await });
    let added = added.await?;

    let mut view = specification_view(app, &added.id.to_string()).await?;
    view.change = added.change;
    view.warnings = added.warnings;
    view.warnings.extend(ignored_parts.iter().map(|warning| finding(warning, "schema", language)));
    Ok(view)
}

fn import_definition(
    schema: Value,
    aliases: &[String],
    language: Language,
) -> ApiResult<(Definition, Vec<Warning>)> {
    let schema = match schema {
        Value::String(text) => text,
        object => object.to_string(),
    };
    let aliases: Vec<&[u8]> = aliases.iter().map(String::as_bytes).collect();
    Definition::import(schema.as_bytes(), &aliases)
        .map_err(|refusal| schema_error(&refusal, language))
}

async fn definition_from_table(
    app: &App,
    from: SourceTable,
    language: Language,
) -> ApiResult<Definition> {
    let table_request = TableRequest { file: from.file, ..TableRequest::default() };
    let shared = app.edition(from.dataset.parse::<DatasetName>()?, &table_request).await?;
    let table = Box::pin(app.table(&shared, from.table.unwrap_or_default())).await?;
    blocking_large(move || table.definition().map_err(|error| schema_error(&error, language))).await
}

fn schema_error(refusal: &Refusal, language: Language) -> ApiError {
    let hint = refusal.hint.as_ref().map(|hint| in_language(hint, language));
    let hint = hint.unwrap_or_else(|| "correct the schema and try again".to_owned());
    ApiError::new(Kind::BadContent, in_language(&refusal.message, language), hint)
}

fn finding(warning: &Warning, subject: &str, language: Language) -> Finding {
    Finding {
        severity: Severity::Warning,
        rule: warning.code.clone(),
        subject: subject.to_owned(),
        path: warning.column.clone(),
        line: None,
        message: in_language(&warning.message, language),
        why: String::new(),
        remedy: String::new(),
    }
}

/// List specifications
///
/// Returns the specifications of all agencies, ordered by title. With `q`, the best match is first.
#[utoipa::path(
    get,
    path = "/api/v1/specifications",
    operation_id = "list_specifications",
    tag = "specifications",
    params(
        ("q" = Option<String>, Query,
            description = "Words in the title, description or columns, or an IRI"),
        ("limit" = Option<u64>, Query, minimum = 1, maximum = 500,
            description = "The maximum number of specifications to return (default: 100)"),
        ("after" = Option<String>, Query, description = "The `next` value of the previous page"),
    ),
    responses((status = 200, body = SpecificationList, description = "A page"))
)]
async fn list_specifications(
    app: App,
    mut parameters: Parameters,
) -> ApiResult<Json<SpecificationList>> {
    let words = parameters.one("q")?;
    let limit = parameters.limit(LIMIT, LIMIT_MAX)?;
    let after: Option<EntityId> = parameters.parsed("after", "the `next` value of a page")?;
    parameters.finish()?;

    blocking(move || {
        let index = &app.index;
        let matching = match words {
            Some(words) => index.find_specifications(&words)?,
            None => index.specifications()?,
        };
        let start = match after {
            Some(id) => {
                let position = matching.iter().position(|specification| specification.id == id);
                position.ok_or(IndexError::BadCursor)? + 1
            }
            None => 0,
        };

        let mut list = SpecificationList::default();
        list.total = matching.len() as u64;
        for specification in matching.iter().skip(start).take(limit) {
            list.specifications.push(index.specification_summary(specification)?);
        }
        let has_more = start + limit < matching.len();
        if has_more {
            list.next = list.specifications.last().map(|summary| summary.id);
        }
        Ok::<_, IndexError>(Json(list))
    })
    .await
}

/// Publish a specification
///
/// Signs a specification and replicates it to every node. It replaces this agency's specification
/// with the same main IRI, and keeps that one's id. Without an IRI, the title identifies it.
#[utoipa::path(
    post,
    path = "/api/v1/specifications",
    operation_id = "add_specification",
    tag = "specifications",
    security(("token" = ["publish"])),
    params(LanguageParameter),
    request_body(content = NewSpecification, description = "The specification"),
    responses(
        (status = 200, body = SpecificationView, description = "The specification was published"),
        (status = 422, description = "A field, the schema or an alias file is invalid"),
    )
)]
async fn add_specification(
    app: App,
    Extension(audit): Extension<About>,
    headers: HeaderMap,
    mut parameters: Parameters,
    stream: Body,
) -> ApiResult<Json<SpecificationView>> {
    let language = parameters.language()?;
    let new = sent(parameters, &headers, stream).await?;
    let view = publish_specification(&app, new, language).await?;
    audit.set_target(view.id);
    Ok(Json(view))
}

/// Get a specification and its columns
#[utoipa::path(
    get,
    path = "/api/v1/specifications/{id}",
    operation_id = "specification",
    tag = "specifications",
    params(SpecificationPath),
    responses(
        (status = 200, body = SpecificationView, description = "The specification"),
        (status = 410, description = "The specification was withdrawn"),
    )
)]
async fn get_specification(
    app: App,
    Segment(id): Segment,
    _: NoParameters,
) -> ApiResult<Json<SpecificationView>> {
    specification_view(&app, &id).await.map(Json)
}

/// Withdraw a specification
///
/// Its combined table ends on every node. The datasets that have joined it are not changed.
#[utoipa::path(
    delete,
    path = "/api/v1/specifications/{id}",
    operation_id = "withdraw_specification",
    tag = "specifications",
    security(("token" = ["publish"])),
    params(
        SpecificationPath,
        ("reason" = Option<String>, Query,
            description = "The reason, which is shown to anyone who requests the specification"),
    ),
    responses(
        (status = 200, body = PublishReport, description = "The specification was withdrawn"),
    )
)]
async fn withdraw_specification(
    app: App,
    Segment(name): Segment,
    mut parameters: Parameters,
) -> ApiResult<Json<PublishReport>> {
    let reason = publish::withdrawal_reason(&mut parameters)?;
    parameters.finish()?;
    let finder = app.publisher.clone();
    let id = blocking(move || finder.own_specification(&name)).await?;
    let withdrawal = async move { app.publisher.withdraw_specification(id, &reason).await };
    run_to_completion(withdrawal).await.map(Json)
}

/// Get a specification as a Table Schema
#[utoipa::path(
    get,
    path = "/api/v1/specifications/{id}/schema.json",
    operation_id = "specification_schema",
    tag = "specifications",
    params(SpecificationPath),
    responses((status = 200, body = Object, description = "The Table Schema"))
)]
async fn specification_schema(
    app: App,
    Segment(id): Segment,
    _: NoParameters,
) -> ApiResult<Json<Value>> {
    let specification = app.specification(&id).await?;
    let mut schema = specification.definition.to_table_schema();
    if let Some(members) = schema.as_object_mut() {
        let metadata = [
            ("title", Some(specification.title.as_str())),
            ("description", specification.description.as_deref()),
            ("version", specification.version.as_deref()),
        ];
        for (key, text) in metadata {
            if let Some(text) = text {
                members.insert(key.to_owned(), text.into());
            }
        }
    }
    Ok(Json(schema))
}

/// Download an empty workbook for a specification
///
/// The first sheet has the columns, with their cell formats and drop-down lists. The second sheet
/// explains them.
#[utoipa::path(
    get,
    path = "/api/v1/specifications/{id}/template.xlsx",
    operation_id = "specification_template",
    tag = "specifications",
    params(SpecificationPath, LanguageParameter),
    responses(
        (status = 200, body = Vec<u8>,
            content_type = "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
            description = "The workbook"),
    )
)]
async fn specification_template(
    app: App,
    Segment(id): Segment,
    mut parameters: Parameters,
) -> ApiResult<Response> {
    let language = parameters.language()?;
    parameters.finish()?;

    let specification = app.specification(&id).await?;
    // The title becomes a file name, which must have no path separators.
    let name = specification.title.replace(['/', '\\'], "-");
    let file = blocking_large(move || {
        let version = specification.version.as_deref().unwrap_or_default();
        let title = format!("{} {version}", specification.title);
        let about = [title.trim_end(), &specification.agency_name, specification.iri()].join("\n");
        template::workbook(&specification.definition, &about, language)
            .and_then(|mut workbook| workbook.save_to_buffer())
            .map_err(|error| ApiError::internal(&error))
    });

    let headers = [
        (CONTENT_TYPE, workbook::MEDIA_TYPE.to_owned()),
        (CONTENT_DISPOSITION, attachment_disposition(&format!("{name}.xlsx"))),
        (axum::http::header::VARY, "Accept-Language".to_owned()),
    ];
    Ok((headers, file.await?).into_response())
}
