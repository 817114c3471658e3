//! API endpoints for the suggestions of what the agency could publish or improve.

use axum::Json;
use dela_catalogue::language::Language;
use dela_core::reports::suggestions::{Action, Suggestion};
use dela_protocol::id::EntityId;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::app::App;
use crate::error::{ApiError, ApiResult, Kind};
use crate::request::openapi::LanguageParameter;
use crate::request::{JsonBody, Parameters, Segment, blocking, shown};

pub(crate) fn routes() -> OpenApiRouter<App> {
    OpenApiRouter::new().routes(routes!(list)).routes(routes!(change))
}

/// The agency's suggestions, the most useful first.
#[derive(Debug, Serialize, ToSchema)]
struct SuggestionList {
    /// The suggestions.
    suggestions: Vec<ListedSuggestion>,
}

/// Something that the agency could do.
#[derive(Debug, Serialize, ToSchema)]
struct ListedSuggestion {
    /// Its id, which stays the same for as long as the reason lasts.
    id: String,
    /// The suggested task.
    title: String,
    /// The reason for the suggestion.
    reason: String,
    /// The first step: `follow`, `answer`, `update`, `improve`, `import`, `share` or `read`.
    action: &'static str,
    /// The specification to follow, the note to answer or read, or the dataset to update.
    target: Option<EntityId>,
    /// Whether staff have dismissed it.
    dismissed: bool,
}

impl From<Suggestion> for ListedSuggestion {
    fn from(suggestion: Suggestion) -> Self {
        let (action, target) = match suggestion.action {
            Action::Follow(id) => ("follow", Some(id)),
            Action::Answer(id) | Action::Reply(id) => ("answer", Some(id)),
            Action::Read(id) => ("read", Some(id)),
            Action::Attend => ("read", None),
            Action::Update(id) => ("update", Some(id)),
            Action::Improve(_) | Action::ReadLinks | Action::Deliver | Action::GiveAddress => {
                ("improve", None)
            }
            Action::Import => ("import", None),
            _ => ("share", None),
        };
        let Suggestion { id, title, reason, is_dismissed, .. } = suggestion;
        Self { id, title, reason, action, target, dismissed: is_dismissed }
    }
}

/// A change to a suggestion.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct SuggestionChange {
    /// Whether it is dismissed, for all staff.
    dismissed: bool,
}

fn current_suggestions(app: &App, language: Language) -> ApiResult<Vec<Suggestion>> {
    let reporter = app.reporter();
    Ok(reporter.suggestions(&reporter.problems(language)?.list, language)?)
}

/// List suggestions of what to publish or improve
#[utoipa::path(
    get,
    path = "/api/v1/suggestions",
    operation_id = "list_suggestions",
    tag = "publishing",
    security(("token" = ["read"])),
    params(("all" = Option<bool>, Query, description = "Include the dismissed ones"), LanguageParameter),
    responses((status = 200, body = SuggestionList, description = "The suggestions"))
)]
async fn list(app: App, mut parameters: Parameters) -> ApiResult<Json<SuggestionList>> {
    let includes_dismissed = parameters.flag("all")?;
    let language = parameters.language()?;
    parameters.finish()?;
    let mut suggestions = blocking(move || current_suggestions(&app, language)).await?;
    suggestions.retain(|suggestion| includes_dismissed || !suggestion.is_dismissed);
    Ok(Json(SuggestionList { suggestions: suggestions.into_iter().map(Into::into).collect() }))
}

/// Dismiss a suggestion, or bring it back
#[utoipa::path(
    patch,
    path = "/api/v1/suggestions/{id}",
    operation_id = "change_suggestion",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(("id" = String, Path, description = "The suggestion's id")),
    request_body = SuggestionChange,
    responses((status = 200, body = ListedSuggestion, description = "The suggestion"))
)]
async fn change(
    app: App,
    Segment(id): Segment,
    JsonBody(SuggestionChange { dismissed }): JsonBody<SuggestionChange>,
) -> ApiResult<Json<ListedSuggestion>> {
    blocking(move || {
        let suggestions = current_suggestions(&app, Language::English)?;
        let Some(suggestion) = suggestions.into_iter().find(|suggestion| suggestion.id == id)
        else {
            let detail = format!("there is no suggestion {}", shown(&id));
            let hint = "`dela suggestions --all` (GET /api/v1/suggestions?all) lists them";
            return Err(ApiError::new(Kind::NotFound, detail, hint));
        };

        let saved = app.reporter().set_dismissed(&suggestion, dismissed);
        saved.map_err(|error| ApiError::internal_for_operator(&error))?;
        Ok(Json(ListedSuggestion { dismissed, ..suggestion.into() }))
    })
    .await
}
