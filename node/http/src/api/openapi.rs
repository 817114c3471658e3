//! The OpenAPI document, generated from the handlers' annotations.
//!
//! Invariants:
//! - The document allows no more than the server accepts. The valid values of a parameter are
//!   defined here once, for every operation that uses it ([`narrow_parameter`]).
//! - Every error response is described as a problem. An annotation lists only the status and the
//!   description of a specific error, and [`complete`] adds the rest.
//! - Every operation sets its `operation_id` explicitly. Generated clients use the ids as method
//!   names, so they must not change when a handler is renamed.

use dela_catalogue::export::Profile;
use dela_catalogue::import::Form;
use dela_catalogue::language::Language;
use dela_catalogue::quality::Rating;
use dela_catalogue::rdf::Format;
use dela_core::reports::replicas::rules::RULES;
use dela_protocol::api::{AgencySort, InsightSort, Problem, Sort};
use dela_protocol::id::{AgencyId, EntityId};
use utoipa::openapi::path::{Operation, Parameter, ParameterIn, PathItem};
use utoipa::openapi::schema::{ArrayBuilder, ObjectBuilder, Schema, SchemaFormat, Type};
use utoipa::openapi::security::{HttpAuthScheme, HttpBuilder, SecurityScheme};
use utoipa::openapi::{
    ComponentsBuilder, Content, InfoBuilder, LicenseBuilder, OpenApi, OpenApiBuilder, Ref, RefOr,
    Response,
};

use crate::request::writes::refuses_empty;

mod bodies;
mod extensions;

/// Returns the document without its paths.
pub(crate) fn base_document() -> OpenApi {
    let licence =
        LicenseBuilder::new().name("MIT OR Apache-2.0").identifier(Some("MIT OR Apache-2.0"));
    let info = InfoBuilder::new()
        .title("Dela")
        .version("1")
        .description(Some(
            "A federated catalogue of open data. Public data can be read without authentication. \
             Writing needs one of the node's tokens, with the role listed for the operation: read, \
             publish or govern. Each role includes the ones before it. Every error is an RFC 9457 \
             problem with a hint. Times are RFC 3339 in UTC, and identifiers are lower-case \
             hexadecimal. New fields may be added within /api/v1, and existing fields keep their \
             meaning.",
        ))
        .license(Some(licence.build()));

    let token = HttpBuilder::new()
        .scheme(HttpAuthScheme::Bearer)
        .description(Some(
            "The operator's token is in the node's data folder, and GET /api/v1/token-file returns \
             its path. POST /api/v1/tokens creates other tokens.",
        ))
        .build();

    // Only parameters refer to the sort orders, and utoipa does not collect the schemas of
    // parameters.
    let components = ComponentsBuilder::new()
        .schema_from::<Sort>()
        .schema_from::<AgencySort>()
        .schema_from::<InsightSort>()
        .schema_from::<Problem>()
        .security_scheme("token", SecurityScheme::Http(token))
        .build();
    OpenApiBuilder::new().info(info.build()).components(Some(components)).build()
}

/// The operations that have no `default` error response: the probes, and those with a fixed body.
const WITHOUT_DEFAULT_ERROR: [&str; 5] = ["ability", "healthz", "metrics", "openapi", "readyz"];

/// Completes the document with the parts that the annotations leave out: the fields of extended
/// bodies, the valid values of parameters, and the bodies of errors.
pub(crate) fn complete(mut api: OpenApi) -> OpenApi {
    if let Some(components) = &mut api.components {
        extensions::apply(components);
        bodies::add_schemas(components);
        bodies::remove_null_defaults(components);
    }

    for (path, item) in &mut api.paths.paths {
        let PathItem { get, put, post, delete, patch, head, options, .. } = item;
        for operation in [get, put, post, delete, patch, head, options].into_iter().flatten() {
            describe_errors(operation);
            bodies::replace_placeholders(path, operation);
            for parameter in operation.parameters.iter_mut().flatten() {
                if let RefOr::T(parameter) = parameter {
                    narrow_parameter(path, parameter);
                }
            }
        }
        forbid_empty_values(path, item);
    }
    api
}

/// Removes `allowEmptyValue` from the parameters of writes that refuse an empty value.
fn forbid_empty_values(path: &str, item: &mut PathItem) {
    let PathItem { put, post, patch, delete, .. } = item;
    let writes = [(put, false), (post, false), (patch, false), (delete, true)];
    for (operation, is_deletion) in writes {
        let Some(operation) = operation else { continue };
        for parameter in operation.parameters.iter_mut().flatten() {
            if let RefOr::T(parameter) = parameter
                && refuses_empty(is_deletion, path, &parameter.name)
            {
                // `allowEmptyValue` is a parameter's only extension.
                parameter.extensions = None;
            }
        }
    }
}

/// Adds the `default` error response to an operation, and gives each of its errors a problem body.
fn describe_errors(operation: &mut Operation) {
    let responses = &mut operation.responses.responses;
    if !WITHOUT_DEFAULT_ERROR.contains(&operation.operation_id.as_deref().unwrap_or_default()) {
        let any_error = Response::new("An error, as an RFC 9457 problem with a hint");
        responses.insert("default".to_owned(), any_error.into());
    }
    for (status, response) in responses {
        if let RefOr::T(response) = response
            && (status == "default" || status.starts_with(['4', '5']))
        {
            let problem = Content::new(Some(Ref::from_schema_name("Problem")));
            response.content.insert("application/problem+json".to_owned(), problem.into());
        }
    }
}

/// Narrows the schema of a parameter to the values that the server accepts.
fn narrow_parameter(path: &str, parameter: &mut Parameter) {
    let is_list = matches!(parameter.schema, Some(RefOr::T(Schema::Array(_))));
    if let Some(schema) = valid_values(path, &parameter.name, is_list) {
        parameter.schema = Some(if is_list {
            ArrayBuilder::new().items(schema).build().into()
        } else {
            schema.build().into()
        });
    }
    // HTML forms submit blank fields as empty values. A flag is set by its name alone.
    let is_in_query = parameter.parameter_in == ParameterIn::Query;
    let needs_value = parameter.name == "sql";
    if is_in_query && !is_flag(parameter) && !needs_value {
        parameter.extensions = Some([("allowEmptyValue", true)].into_iter().collect());
    }
}

fn is_flag(parameter: &Parameter) -> bool {
    let Some(RefOr::T(Schema::Object(object))) = &parameter.schema else { return false };
    object.schema_type == Type::Boolean.into() && object.enum_values.is_none()
}

/// Returns the schema of a parameter that is restricted to certain words or to a pattern.
fn valid_values(path: &str, name: &str, is_list: bool) -> Option<ObjectBuilder> {
    if is_list {
        return (name == "quality").then(|| one_of(Rating::ALL.map(Rating::name)));
    }
    let sends_file = ["/api/v1/check", "/api/v1/datasets", "/api/v1/imports"].contains(&path);
    let names_entry = ["/api/v1/datasets/", "/api/v1/notes/", "/api/v1/replicas/rules/datasets/"]
        .iter()
        .any(|prefix| path.starts_with(prefix));

    let schema = match name {
        "profile" => one_of(Profile::NAMES.map(|(name, _)| name)),
        "language" => one_of([Language::Swedish.tag(), Language::English.tag()]),
        "format" if path == "/api/v1/inventory" => one_of(["xlsx", "csv"]),
        "format" if sends_file => one_of(Form::ALL.map(Form::name)),
        "format" => one_of(Format::ALL.map(Format::name)),
        "api" | "has_table" => {
            ObjectBuilder::new().schema_type(Type::Boolean).enum_values(Some([true]))
        }
        "rule" => one_of(RULES.map(|(name, _)| name)),
        "base" => text_with_format("uri"),
        "modified_since" => text_with_format("date-time"),
        "after" => text_matching(cursor_pattern(path)?),
        // An id, at least its first 8 digits, or an IRI.
        "id" if names_entry => {
            text_matching(format!("^([0-9a-fA-F]{{8,{}}}|[a-z]+:.+)$", EntityId::BYTES * 2))
        }
        "Last-Event-ID" => ObjectBuilder::new().schema_type(Type::Integer).minimum(Some(0)),
        _ => return None,
    };
    Some(schema)
}

/// Returns the pattern of a list's `after` parameter, unless that is a number.
fn cursor_pattern(path: &str) -> Option<String> {
    let hex_id = |bytes: usize| format!("^[0-9a-fA-F]{{{}}}$", bytes * 2);
    match path {
        "/api/v1/datasets" | "/api/v1/notes" => Some("^[A-Za-z0-9_-]+$".to_owned()),
        "/api/v1/datasets.csv" | "/api/v1/specifications" | "/catalog" => {
            Some(hex_id(EntityId::BYTES))
        }
        // These cursors are plain numbers.
        "/api/v1/events" | "/api/v1/events/batch" | "/api/v1/trace" => None,
        _ if path.starts_with("/api/v1/replicas/") => Some("^[0-9]+(-[0-9a-f]+){3}$".to_owned()),
        _ => Some(hex_id(AgencyId::BYTES)),
    }
}

fn one_of(words: impl IntoIterator<Item = &'static str>) -> ObjectBuilder {
    ObjectBuilder::new().schema_type(Type::String).enum_values(Some(words))
}

fn text_matching(pattern: String) -> ObjectBuilder {
    ObjectBuilder::new().schema_type(Type::String).pattern(Some(pattern))
}

fn text_with_format(name: &str) -> ObjectBuilder {
    let format = SchemaFormat::Custom(name.to_owned());
    ObjectBuilder::new().schema_type(Type::String).format(Some(format))
}
