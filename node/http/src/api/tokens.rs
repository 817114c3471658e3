//! API endpoints for named tokens, sessions and the audit log.

use axum::Json;
use axum::extract::Extension;
use axum::http::{HeaderMap, StatusCode};
use dela_catalogue::language::Language;
use dela_core::identity::actor::Actor;
use dela_core::query::DatasetName;
use dela_core::resume::{accept_loss, preview, resume as resume_node};
use dela_os::clock::now;
use dela_protocol::api::{
    CurrentToken, Deed, Extended, MadeToken, NamedToken, NewToken, Resumed, Role, SessionList,
    TokenFile, TokenList, TokenScope, Trace, UserAccess,
};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::access::ClientAddress;
use crate::access::audit_sentence::sentence;
use crate::app::App;
use crate::error::{ApiError, ApiResult, Kind};
use crate::middleware::audit::read_log;
use crate::middleware::auth::{About, is_local};
use crate::middleware::signed_in::{end_access, users};
use crate::request::{JsonBody, NoParameters, Parameters, Segment, blocking};

/// The default number of audit entries on a page.
const LIMIT: usize = 100;

/// The maximum number of audit entries on a page, as in other lists.
const LIMIT_MAX: usize = 100;

/// The fields that were added to an audit log entry after its release.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct DeedSentence {
    /// The entry as an English sentence for people. Its wording may change.
    sentence: String,
}

/// A [`Trace`] whose entries have sentences.
#[derive(Debug, Serialize)]
pub(crate) struct AuditPage {
    deeds: Vec<Extended<Deed, DeedSentence>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    next: Option<u64>,
}

/// The fields that were added to a listed token after its release.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct TokenCreator {
    /// The token's creator, as named in the audit log. Not set for the operator, or if it is not
    /// known. Only the list of tokens has this field.
    #[serde(skip_serializing_if = "Option::is_none")]
    made_by: Option<String>,
    /// Set if the token does not work until it is enabled, because the node has gone back in time.
    #[serde(skip_serializing_if = "Option::is_none")]
    is_disabled: Option<bool>,
}

/// A [`TokenList`] whose tokens have creators.
#[derive(Debug, Serialize)]
pub(crate) struct TokensWithCreators {
    tokens: Vec<Extended<Extended<NamedToken, TokenScope>, TokenCreator>>,
}

/// A [`NewToken`] with its [`TokenScope`]. A misspelt field must not give an unlimited token, and serde
/// cannot refuse unknown fields in flattened structs.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct TokenRequest {
    name: String,
    role: Option<Role>,
    until: Option<String>,
    dataset: Option<String>,
}

impl TokenRequest {
    /// Returns the new token's role. A token for one dataset always has the role `publish`.
    fn role(&self) -> ApiResult<Role> {
        match (self.role, &self.dataset) {
            (Some(role), None) => Ok(role),
            (None | Some(Role::Publish), Some(_)) => Ok(Role::Publish),
            (Some(role), Some(_)) => {
                let detail = format!("a token for one dataset cannot have the role `{role}`");
                Err(ApiError::new(Kind::BadContent, detail, "omit the role, or use `publish`"))
            }
            (None, None) => {
                let hint = r#"add "role": "publish", or the id of one dataset as "dataset""#;
                Err(ApiError::new(Kind::BadContent, "invalid JSON: missing field `role`", hint))
            }
        }
    }
}

/// Returns the routes of this part of the API.
pub(crate) fn api() -> OpenApiRouter<App> {
    OpenApiRouter::new()
        .routes(routes!(token_file))
        .routes(routes!(current))
        .routes(routes!(list, add))
        .routes(routes!(revoke))
        .routes(routes!(enable))
        .routes(routes!(resume))
        .routes(routes!(confirm_only_node))
        .routes(routes!(sessions, end_sessions))
        .routes(routes!(trace))
}

/// Get the path of the operator's token file
///
/// Only clients on the same machine get the path, so that a client run by the node's user can find
/// the token automatically. The token itself is never sent.
#[utoipa::path(
    get,
    path = "/api/v1/token-file",
    operation_id = "token_file",
    tag = "node",
    responses((status = 200, body = TokenFile, description = "The path"))
)]
pub(crate) async fn token_file(
    app: App,
    client: Option<Extension<ClientAddress>>,
    headers: HeaderMap,
    _: NoParameters,
) -> ApiResult<Json<TokenFile>> {
    if is_local(client.map(|Extension(address)| address), &headers) {
        return Ok(Json(TokenFile { path: app.access.token_file() }));
    }
    Err(ApiError::new(
        Kind::Forbidden,
        "the path of the token file is only available to clients on the node's machine",
        "get a token from the node's operator, and pass it explicitly",
    ))
}

/// Describe the request's token
///
/// Returns the name and the role of the token in `Authorization`, and the dataset that it is limited to.
#[utoipa::path(
    get,
    path = "/api/v1/token",
    operation_id = "current_token",
    tag = "node",
    responses(
        (status = 200, body = CurrentToken, description = "The token"),
        (status = 401, description = "The request has no token"),
        (status = 403, description = "The token is not valid"),
    )
)]
pub(crate) async fn current(
    app: App,
    headers: HeaderMap,
    _: NoParameters,
) -> ApiResult<Json<CurrentToken>> {
    if let Some(token) = app.access.dataset_token(&headers) {
        let scope = TokenScope::new(Some(token.dataset.to_string()));
        return Ok(Json(CurrentToken::new(token.name, Role::Publish, scope)));
    }
    let holder = app.access.authenticate(&headers)?;
    Ok(Json(CurrentToken::new(holder.name, holder.role, TokenScope::default())))
}

/// List the named tokens
///
/// Returns each token's name, role, expiry date and creator. The operator's token is not included.
#[utoipa::path(
    get,
    path = "/api/v1/tokens",
    operation_id = "list_tokens",
    tag = "node",
    security(("token" = ["govern"])),
    responses((status = 200, body = TokenList, description = "The tokens"))
)]
pub(crate) async fn list(app: App, _: NoParameters) -> ApiResult<Json<TokensWithCreators>> {
    let stored = app.access.tokens();
    let tokens = stored.list(now()).tokens.into_iter().map(|token| {
        let is_disabled = stored.is_disabled(&token.name).then_some(true);
        let creator = TokenCreator { made_by: stored.made_by(&token.name), is_disabled };
        let scope = TokenScope::new(stored.dataset_of(&token.name).map(|id| id.to_string()));
        Extended { base: Extended { base: token, more: scope }, more: creator }
    });
    Ok(Json(TokensWithCreators { tokens: tokens.collect() }))
}

/// Create a token
///
/// Create one token for each person or program. The secret is returned only in this response. With
/// `dataset`, the token can only upload files to that dataset.
#[utoipa::path(
    post,
    path = "/api/v1/tokens",
    operation_id = "add_token",
    tag = "node",
    security(("token" = ["govern"])),
    request_body(content = NewToken, description = "The token's name, role and expiry date"),
    responses(
        (status = 201, body = MadeToken, description = "The new token, with its secret"),
        (status = 409, description = "A token with that name already exists"),
    )
)]
pub(crate) async fn add(
    app: App,
    Extension(audit): Extension<About>,
    headers: HeaderMap,
    JsonBody(request): JsonBody<TokenRequest>,
) -> ApiResult<(StatusCode, Json<MadeToken>)> {
    let new = NewToken { role: request.role()?, name: request.name, until: request.until };
    let mut dataset = None;
    if let Some(name) = request.dataset {
        let id = app.publisher.own_dataset(name.parse::<DatasetName>()?).await?;
        audit.set_target(format_args!("{}: {} ({})", new.name, new.role, id.short()));
        dataset = Some(id);
    } else {
        audit.set_target(format_args!("{}: {}", new.name, new.role));
    }

    let tokens = app.access.tokens().clone();
    let creator = app.access.authenticate(&headers)?;
    let made =
        blocking(move || tokens.add_for(dataset, new, Actor::parse(&creator.name), now())).await?;
    Ok((StatusCode::CREATED, Json(made)))
}

/// Revoke a token
///
/// The token stops working immediately, and web UI sessions that were started with it end.
#[utoipa::path(
    delete,
    path = "/api/v1/tokens/{name}",
    operation_id = "revoke",
    tag = "node",
    security(("token" = ["govern"])),
    params(("name" = String, Path, description = "The name of the token")),
    responses((status = 200, body = NamedToken, description = "The revoked token"))
)]
pub(crate) async fn revoke(
    app: App,
    Segment(name): Segment,
    _: NoParameters,
) -> ApiResult<Json<NamedToken>> {
    let tokens = app.access.tokens().clone();
    blocking(move || tokens.revoke(&name, now())).await.map(Json)
}

/// Enable a token
///
/// After a restore or a return to a snapshot, each named token is disabled, because it may have been
/// revoked since.
#[utoipa::path(
    post,
    path = "/api/v1/tokens/{name}/enable",
    operation_id = "enable_token",
    tag = "node",
    security(("token" = ["govern"])),
    params(("name" = String, Path, description = "The name of the token")),
    responses((status = 200, body = NamedToken, description = "The token"))
)]
pub(crate) async fn enable(
    app: App,
    Segment(name): Segment,
    _: NoParameters,
) -> ApiResult<Json<NamedToken>> {
    let tokens = app.access.tokens().clone();
    blocking(move || tokens.enable(&name, now())).await.map(Json)
}

/// Continue after a restore or a return to a snapshot
///
/// Serves the files, and lets the jobs, sources, link checks and automatic votes continue, that wait
/// because the node has gone back in time. The problem `restore-went-back` says what to check first.
#[utoipa::path(
    post,
    path = "/api/v1/resume",
    operation_id = "resume_node",
    tag = "node",
    security(("token" = ["govern"])),
    params(("accept_loss" = Option<bool>, Query,
        description = "Only end the wait for the members in the problem `restore-silent-members`. \
            The changes that only they have may be lost."),
        ("dry_run" = Option<bool>, Query,
            description = "Only list what waits, with the files that would become public")),
    responses(
        (status = 200, body = Resumed, description = "The result"),
        (status = 503, description = "`accept_loss` was given, but no peer has answered"),
    )
)]
pub(crate) async fn resume(app: App, mut parameters: Parameters) -> ApiResult<Json<Resumed>> {
    let accepts_loss = parameters.flag("accept_loss")?;
    let is_dry_run = parameters.flag("dry_run")?;
    parameters.finish()?;
    if is_dry_run {
        let list = move || preview(&app.reporter()).map_err(|error| ApiError::internal(&error));
        return blocking(list).await.map(Json);
    }
    if accepts_loss {
        let hint = "wait for a peer; if all other nodes are gone for good, start once with `delad \
                    --reset-catalogue`";
        let accept = move || {
            accept_loss(&app.reporter())
                .map_err(|error| ApiError::new(Kind::Recovering, error.to_string(), hint))
        };
        return blocking(accept).await.map(Json);
    }

    let publisher = app.publisher.clone();
    let resume = move || resume_node(&app.reporter()).map_err(|error| ApiError::internal(&error));
    let resumed = blocking(resume).await?;
    publisher.take_turn().await?;
    Ok(Json(resumed))
}

/// Confirm that this is the agency's only node
///
/// A node that was restored or copied publishes and removes nothing once a peer has seen a second node
/// with its identity. It then has the problem `restore-twin`. Stop the other node for good first.
#[utoipa::path(
    post,
    path = "/api/v1/resume/only-node",
    operation_id = "confirm_only_node",
    tag = "node",
    security(("token" = ["govern"])),
    responses((status = 200, body = Resumed, description = "The node is confirmed"))
)]
async fn confirm_only_node(app: App, _: NoParameters) -> ApiResult<Json<Resumed>> {
    app.publisher.confirm_only_node().await?;
    Ok(Json(Resumed::default()))
}

/// List the sessions of the web UI
///
/// Returns each user who is signed in or has created tokens, with their sessions and tokens.
#[utoipa::path(
    get,
    path = "/api/v1/sessions",
    operation_id = "list_sessions",
    tag = "node",
    security(("token" = ["govern"])),
    params(("user" = Option<String>, Query,
        description = "Return only this user: an id, or a name that fits only one user")),
    responses(
        (status = 200, body = SessionList, description = "The users"),
        (status = 409, description = "Several users have that name"),
    )
)]
pub(crate) async fn sessions(app: App, mut parameters: Parameters) -> ApiResult<Json<SessionList>> {
    let user = parameters.one("user")?;
    parameters.finish()?;
    let mut list = SessionList::default();
    list.users = match user {
        Some(name) => vec![users(&app).find(&name)?],
        None => users(&app).list(),
    };
    Ok(Json(list))
}

/// End a user's sessions and revoke their tokens
///
/// Revokes the user's own token, the tokens that the user created, and the tokens that were created
/// with those. The operator's token is never revoked. A work account can sign in again until the
/// identity provider refuses it.
#[utoipa::path(
    delete,
    path = "/api/v1/sessions",
    operation_id = "end_sessions",
    tag = "node",
    security(("token" = ["govern"])),
    params(("user" = String, Query, description = "An id, or a name that fits only one user")),
    responses(
        (status = 200, body = UserAccess, description = "The ended sessions and revoked tokens"),
        (status = 409, description = "Several users have that name"),
    )
)]
pub(crate) async fn end_sessions(
    app: App,
    Extension(audit): Extension<About>,
    mut parameters: Parameters,
) -> ApiResult<Json<UserAccess>> {
    let name = parameters.one("user")?;
    parameters.finish()?;
    let name = name.ok_or_else(|| {
        let hint = "pass an id from GET /api/v1/sessions, such as user=token:import";
        ApiError::bad_request("the parameter `user` is missing", hint)
    })?;
    blocking(move || end_access(&app, &name, &audit)).await.map(Json)
}

/// Read the audit log, newest first
///
/// The log records every change made or denied through a token or the web UI, with the user, the
/// time and the outcome.
#[utoipa::path(
    get,
    path = "/api/v1/trace",
    operation_id = "trace",
    tag = "node",
    security(("token" = ["govern"])),
    params(
        ("limit" = Option<usize>, Query,
            description = "The number of entries to return, at most 100"),
        ("after" = Option<u64>, Query, description = "The `next` value of the previous page"),
    ),
    responses((status = 200, body = Trace, description = "A page of audit entries"))
)]
pub(crate) async fn trace(app: App, mut parameters: Parameters) -> ApiResult<Json<AuditPage>> {
    let limit = parameters.limit(LIMIT, LIMIT_MAX)?;
    let after = parameters.parsed("after", "the `next` value of the previous page")?;
    parameters.finish()?;
    let (entries, next) = blocking(move || read_log(&app, after, limit)).await?;
    let deeds = entries.into_iter().map(|entry| {
        let more = DeedSentence { sentence: sentence(&entry, Language::English) };
        Extended { base: entry.base, more }
    });
    Ok(Json(AuditPage { deeds: deeds.collect(), next }))
}
