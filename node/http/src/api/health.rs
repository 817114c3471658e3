//! The API endpoint for the node's health checks.

use axum::Json;
use axum::extract::State;
use axum::http::HeaderMap;
use dela_catalogue::language::{Language, Words, words};
use dela_core::federation::council::Council;
use dela_core::ops::health::{Examined, files};
use dela_core::publish::inbox::{Inbox, Received};
use dela_core::publish::own_files::Depth;
use dela_core::query::IndexError;
use dela_os::clock::now;
use dela_protocol::api::{
    Extended, HealthChecks, HealthPart, HealthReport, HealthState, Role, Status,
};
use dela_protocol::time::Timestamp;

use super::check::language_of;
use crate::App;
use crate::error::{Problems, Refusal};
use crate::request::{Parameters, blocking};

/// The health report with all its checks.
pub(crate) type FullHealth = Extended<HealthReport, HealthChecks>;

/// How many requests that wait are counted: who has more knows it.
const ASKED_MAX: usize = 50;

const NONE_OVERDUE: Words = words(
    "Ingen fråga har väntat en vecka på svar.",
    "No question has waited a week for an answer.",
);
const OVERDUE: Words = words(
    "Någon har väntat på svar i minst en vecka.",
    "A question has waited a week or more for an answer.",
);

/// The lowest role that sees unpublished submissions from the public.
pub(crate) const SEES_SUBMISSIONS: Role = Role::Publish;

impl App {
    /// Returns the unpublished submissions that a role may see.
    pub(crate) fn submissions_for(&self, role: Role) -> Vec<Received> {
        let inbox = self.inbox.as_ref().filter(|_| role >= SEES_SUBMISSIONS);
        inbox.map(Inbox::waiting).unwrap_or_default()
    }

    /// Examines the node for the holder of a token. Below [`SEES_SUBMISSIONS`], the report says
    /// only whether an answer is overdue, as `/metrics` does, and counts no submissions.
    pub(crate) fn health_for(
        &self,
        role: Role,
        language: Language,
    ) -> Result<FullHealth, IndexError> {
        let mut report = self.health(language)?;
        let questions = report.base.parts.iter_mut().find(|one| one.part == HealthPart::Questions);
        if let Some(questions) = questions.filter(|_| role < SEES_SUBMISSIONS) {
            let message = if questions.state == HealthState::Good { NONE_OVERDUE } else { OVERDUE };
            message.text(language).clone_into(&mut questions.message);
        }
        Ok(report)
    }

    /// Examines the node for a person, which includes a fresh check of its files.
    pub(crate) fn health(&self, language: Language) -> Result<FullHealth, IndexError> {
        Ok(self.examine(&self.status()?, language, Depth::Thorough))
    }

    /// Returns since when people wait for the agency's word, one for each, the first first. While
    /// the index cannot tell, these are who wrote to this node.
    pub(crate) fn asked(&self, role: Role) -> Vec<Timestamp> {
        let letters = self.submissions_for(role);
        let notes = self.index.asked_of_own(ASKED_MAX).map(|list| list.notes).unwrap_or_default();
        let mut since: Vec<_> = letters.iter().map(|one| one.at).collect();
        since.extend(notes.iter().map(|one| one.signed_at));
        since.sort_unstable();
        since
    }

    /// Examines the node for metrics and notifications, which are requested often.
    pub(crate) fn health_with(&self, status: &Status, language: Language) -> FullHealth {
        self.examine(status, language, Depth::Quick)
    }

    fn examine(&self, status: &Status, language: Language, depth: Depth) -> FullHealth {
        let head = self.index.head_of(&self.index.own());
        let examined = Examined {
            folder: &self.folder,
            status,
            peers: &self.index.peers().peers,
            published_at: head.map(|head| head.commitment().issued_at),
            awaiting: self.council.as_ref().map_or(0, Council::awaiting_own),
            applications: self.index.applications().len(),
            asked: self.asked(SEES_SUBMISSIONS),
        };
        let is_recovering = self.index.live().borrow().is_recovering();
        let checks =
            files::checks(&self.publisher.own_files().check(depth), is_recovering, language);
        Extended { base: examined.report(now(), language), more: checks.into() }
    }
}

/// Run the node's health checks
///
/// Returns the state of each area that needs an operator's attention, with advice on fixing
/// problems. `dela doctor` prints this report.
#[utoipa::path(
    get,
    path = "/api/v1/health",
    operation_id = "health",
    tag = "node",
    security(("token" = ["read"])),
    params(
        ("language" = Option<String>, Query,
            description = "The language of messages: sv or en (default: from Accept-Language, \
            otherwise English)"),
    ),
    responses((status = 200, body = HealthReport, description = "The health report"), Problems)
)]
pub(crate) async fn health(
    State(app): State<App>,
    headers: HeaderMap,
    mut parameters: Parameters,
) -> Result<Json<FullHealth>, Refusal> {
    let language = language_of(&mut parameters, &headers)?;
    parameters.finish()?;
    let role = app.access.who(&headers)?.role;
    blocking(move || app.health_for(role, language)).await.map(Json)
}
