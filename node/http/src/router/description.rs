//! The finished OpenAPI document: the endpoint that serves it, and the roles that it declares.
//!
//! Invariant: the role that the document lists for an operation is the role that is enforced
//! ([`requirements`]).

use std::sync::LazyLock;

use axum::http::Method;
use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse as _, Response};
use dela_protocol::api::Role;
use utoipa::openapi::OpenApi;
use utoipa::openapi::path::Operation;

use super::api_description;
use crate::middleware::auth::{Requirements, RouteRequirement};
use crate::request::writes::DeclaredParameter;

/// The document as JSON, rendered on first use.
static TEXT: LazyLock<String> =
    LazyLock::new(|| api_description().to_pretty_json().unwrap_or_default() + "\n");

/// Returns the requirement of each operation in a document that needs a token.
pub(super) fn requirements(document: &OpenApi) -> Requirements {
    let mut requirements = Requirements::default();
    for (path, item) in &document.paths.paths {
        for (method, operation) in [
            (Method::GET, &item.get),
            (Method::HEAD, &item.head),
            (Method::POST, &item.post),
            (Method::PUT, &item.put),
            (Method::PATCH, &item.patch),
            (Method::DELETE, &item.delete),
            (Method::OPTIONS, &item.options),
            (Method::TRACE, &item.trace),
        ] {
            if let Some(requirement) = operation.as_ref().and_then(requirement_of) {
                requirements.insert(method, path, requirement);
            }
        }
    }
    requirements
}

/// Returns an operation's requirement, or `None` if it is public.
fn requirement_of(operation: &Operation) -> Option<RouteRequirement> {
    // utoipa has no accessor for the scopes.
    let security = serde_json::to_value(operation.security.as_ref()?).unwrap_or_default();
    let role = security[0]["token"][0].as_str().and_then(|role| role.parse().ok());
    // A role that cannot be parsed counts as the highest.
    let role = role.unwrap_or(Role::Govern);

    let parameters_json = serde_json::to_value(&operation.parameters).unwrap_or_default();
    let declared =
        parameters_json.as_array().into_iter().flatten().map(|parameter| DeclaredParameter {
            name: parameter["name"].as_str().unwrap_or_default().to_owned(),
            is_flag: parameter["schema"]["type"] == "boolean",
        });
    let parameters: Vec<_> = declared.collect();
    let has_dry_run = parameters.iter().any(|parameter| parameter.name == "dry_run");
    Some(RouteRequirement { role, has_dry_run, parameters })
}

/// Get this OpenAPI document
#[utoipa::path(
    get,
    path = "/api/v1/openapi.json",
    operation_id = "openapi",
    tag = "node",
    responses((status = 200, body = Object, description = "The document, in OpenAPI 3.1"))
)]
pub(crate) async fn openapi() -> Response {
    ([(CONTENT_TYPE, "application/json")], TEXT.as_str()).into_response()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::router::api_routes;

    /// The operations with other methods than GET and HEAD that need no token, because they change
    /// nothing.
    const OPEN: [(&str, &str); 3] = [
        // Validates the request body. The handler itself requires a token before it fetches a URL.
        ("/api/v1/check", "post"),
        // Runs a read-only query.
        ("/api/v1/sql", "post"),
        // Lists the supported tus features.
        ("/api/v1/uploads", "options"),
    ];

    /// Returns every operation in the document, labelled with its method and path.
    fn operations(document: &serde_json::Value) -> Vec<(String, &serde_json::Value)> {
        let mut operations = Vec::new();
        for (path, item) in document["paths"].as_object().unwrap() {
            for (method, operation) in item.as_object().unwrap() {
                operations.push((format!("{method} {path}"), operation));
            }
        }
        assert!(!operations.is_empty());
        operations
    }

    /// Returns the target of every `$ref` in a value.
    fn references(value: &serde_json::Value) -> Vec<&str> {
        match value {
            serde_json::Value::Object(fields) => {
                let own = fields.get("$ref").and_then(serde_json::Value::as_str);
                own.into_iter().chain(fields.values().flat_map(references)).collect()
            }
            serde_json::Value::Array(elements) => elements.iter().flat_map(references).collect(),
            _ => Vec::new(),
        }
    }

    #[test]
    fn operation_ids_are_unique() {
        let document = serde_json::to_value(api_description()).unwrap();
        let mut seen = BTreeMap::new();
        for (label, operation) in operations(&document) {
            let id = operation["operationId"].as_str().unwrap();
            assert_eq!(seen.insert(id, label.clone()), None, "{label} reuses the id {id}");
        }
    }

    #[test]
    fn every_reference_resolves() {
        let document = serde_json::to_value(api_description()).unwrap();
        let targets = references(&document);
        assert!(targets.contains(&"#/components/schemas/Problem"));
        for target in targets {
            let found = target.strip_prefix('#').and_then(|pointer| document.pointer(pointer));
            assert!(found.is_some(), "{target} is not defined");
        }
    }

    /// OpenAPI 3.1 requires the description, and utoipa omits it unless it is set.
    #[test]
    fn every_response_has_a_description() {
        let document = serde_json::to_value(api_description()).unwrap();
        for (label, operation) in operations(&document) {
            for (status, response) in operation["responses"].as_object().unwrap() {
                assert!(response["description"].is_string(), "{label}: {status} has none");
            }
        }
    }

    #[test]
    fn the_router_enforces_the_requirements_of_the_published_document() {
        assert_eq!(requirements(api_routes().get_openapi()), requirements(&api_description()));
    }

    #[test]
    fn every_route_that_changes_state_declares_a_role() {
        let enforced = requirements(api_routes().get_openapi());
        let document = serde_json::to_value(api_description()).unwrap();
        let roles = Role::ALL.map(Role::name);

        for (label, operation) in operations(&document) {
            let (method, path) = label.split_once(' ').unwrap();
            let Some(security) = operation.get("security") else {
                let changes_nothing =
                    ["get", "head"].contains(&method) || OPEN.contains(&(path, method));
                assert!(changes_nothing, "{label} takes no role: name one with `security`");
                continue;
            };

            let declared = security[0]["token"][0].as_str().unwrap_or_default();
            assert!(roles.contains(&declared), "{label}: {declared:?} is none of {roles:?}");

            let requirement = enforced.of(&method.to_ascii_uppercase().parse().unwrap(), path);
            assert_eq!(requirement.unwrap().role.name(), declared, "{label}");
        }
    }

    #[test]
    fn the_requirements_of_a_route_follow_its_description() {
        let enforced = requirements(api_routes().get_openapi());

        let health = enforced.of(&Method::HEAD, "/api/v1/health").unwrap();
        assert_eq!(health.role, Role::Read);
        assert!(!health.has_dry_run);

        let import = enforced.of(&Method::POST, "/api/v1/imports").unwrap();
        assert!(import.has_dry_run);

        assert_eq!(enforced.of(&Method::GET, "/api/v1/datasets"), None, "it is public");
    }
}
