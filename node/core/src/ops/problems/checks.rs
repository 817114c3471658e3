//! Problems from the health checks that have no source of their own.

use core::time::Duration;

use dela_protocol::api::{HealthCheck, HealthState, NodeState, Status};
use dela_protocol::time::Timestamp;

use super::{Problem, Survey};
use crate::ops::health::{DataFolder, Localiser};

pub(crate) const KIND: &str = "health";

/// The checks that summarise the problems of other sources.
const SUMMARIES: [&str; 4] = ["keys", "backup", "council", "reach"];

/// The checks whose warnings need a person. Other warnings are advice, or pass by themselves.
const WARNINGS: [&str; 4] = ["disk", "files", "links", "removals"];

/// How long a node may wait for a peer's confirmation after a start. It normally takes seconds.
const CONFIRMED_WITHIN: Duration = Duration::from_secs(60 * 60);

/// Returns the name of the check that a problem's id refers to, if it refers to one.
pub(crate) fn name_in(id: &str) -> Option<&str> {
    id.strip_prefix(KIND)?.strip_prefix('-')
}

/// Returns a problem for each failure or warning that needs a person, except in the checks that
/// summarise others, and lists the checks whose state is unknown.
pub(crate) fn survey(
    checks: impl Iterator<Item = HealthCheck>,
    status: &Status,
    folder: &DataFolder,
    now: Timestamp,
    say: Localiser,
) -> Survey {
    let is_stuck =
        status.state == NodeState::Confirming && now.since(status.started_at) > CONFIRMED_WITHIN;
    let mut survey = Survey::default();
    for check in checks.filter(|check| !SUMMARIES.contains(&check.part.as_str())) {
        let name = check.part.as_str();
        let is_problem = match check.state {
            HealthState::Good => false,
            HealthState::Unknown => {
                survey.unchecked.push(format!("{KIND}-{name}"));
                false
            }
            HealthState::Warning if name == "service" => is_stuck || folder.has_failed_reload(),
            HealthState::Warning => WARNINGS.contains(&name),
            HealthState::Bad => true,
        };
        if name == "service" && status.state == NodeState::Impaired {
            survey.found.push(impaired(status, say));
        } else if is_problem {
            let remedy =
                check.hint.unwrap_or_else(|| say.of("Se `dela doctor`.", "See `dela doctor`."));
            let problem = Problem::new(KIND, name, check.message, remedy);
            survey.found.push(problem.urgent_if(check.state == HealthState::Bad));
        }
    }
    survey
}

/// The check's own texts refer to the other checks, and its hint is a cause rather than a remedy.
fn impaired(status: &Status, say: Localiser) -> Problem {
    let cause = say.of(
        "Webbplatsen fungerar inte fullt ut, på grund av ett annat brådskande problem.",
        "The node is not fully operational, because of another urgent problem.",
    );
    let remedy = say.of(
        "Åtgärda det problemet. `dela doctor` visar det.",
        "Resolve that problem. `dela doctor` lists it.",
    );
    Problem::new(KIND, "service", cause, remedy).urgent().with_detail(status.reason.clone())
}
