//! Notifications: open motions and applications, which anyone can follow, and the node's problems
//! for the operator.

use dela_catalogue::language::{Language, Words, words};
use dela_protocol::api::{
    Extended, HealthCheck, HealthState, MotionKind, MotionProgress, NodeProblem,
};
use serde::Serialize;
use serde_json::Value;

use super::health::HealthReporter;
use crate::ops::health;
use crate::ops::webhook::{self, Notice, Notifications};
use crate::query::IndexError;

const TO_VOTE_ON: Words = words("Att rösta om", "To vote on");
const APPLIES: Words = words("ansöker om medlemskap", "applies for membership");
const CANNOT_WAIT: Words = words("Webbplatsen behöver dig", "The node needs attention");

/// The name of a motion to admit.
pub const ADMIT: Words = words("Anta", "Admit");
/// The name of a motion to refuse.
pub const REFUSE: Words = words("Avslå ansökan från", "Refuse the application from");
/// The name of a motion to suspend.
pub const SUSPEND: Words = words("Stäng av", "Suspend");
/// The name of a motion to revoke.
pub const REVOKE: Words = words("Uteslut", "Expel");
const QUOTA: Words = words("Ändra högsta antal poster för", "Change the record limit for");
const AMEND: Words = words("Ändra stadgan för", "Change the charter of");

/// Returns the name of a kind of motion, which is followed by the agency's name.
pub const fn motion_name(kind: MotionKind) -> Words {
    match kind {
        MotionKind::Admit => ADMIT,
        MotionKind::Refuse => REFUSE,
        MotionKind::Suspend => SUSPEND,
        MotionKind::Revoke => REVOKE,
        MotionKind::Quota => QUOTA,
        MotionKind::Amend => AMEND,
    }
}

impl HealthReporter<'_> {
    /// Returns the open motions and applications, newest first.
    pub fn waiting_for_council(&self, language: Language) -> Vec<Notice> {
        let Some(council) = self.council else { return Vec::new() };
        let report = council.report();

        let open = report.motions.iter().filter(|motion| motion.progress == MotionProgress::Open);
        let motions = open.map(|motion| {
            let action = motion_name(motion.kind).text(language);
            Notice {
                id: format!("motion-{}", motion.id),
                kind: "motion",
                title: format!("{}: {action} {}", TO_VOTE_ON.text(language), motion.name),
                text: motion.reason.clone(),
                since: motion.issued_at,
                data: to_json(motion),
            }
        });

        let unanswered =
            report.applications.iter().filter(|application| application.refused.is_none());
        let applications = unanswered.map(|application| Notice {
            id: format!("application-{}", application.agency),
            kind: "application",
            title: format!("{} {}", application.name, APPLIES.text(language)),
            text: application.domain.clone(),
            since: application.since,
            data: to_json(application),
        });

        let mut notices: Vec<Notice> = motions.chain(applications).collect();
        notices.sort_by_key(|notice| core::cmp::Reverse(notice.since));
        notices
    }

    /// Returns all notifications in the order of their delivery: urgent problems, motions and
    /// applications, and other problems.
    ///
    /// # Errors
    ///
    /// Fails if the node's status cannot be read.
    pub fn notifications(&self, language: Language) -> Result<Notifications, IndexError> {
        let current = self.problems(language)?;
        let (urgent, others): (Vec<_>, Vec<_>) =
            current.list.into_iter().partition(|problem| problem.state == HealthState::Bad);
        let mut notices: Vec<Notice> =
            urgent.into_iter().map(|problem| notice(problem, language)).collect();
        notices.extend(self.waiting_for_council(language));
        notices.extend(others.into_iter().map(|problem| notice(problem, language)));
        Ok(Notifications { notices, unconfirmed: current.unconfirmed })
    }
}

fn notice(mut problem: NodeProblem, language: Language) -> Notice {
    problem.detail = None;
    let NodeProblem { id, state, cause, remedy, since, .. } = problem.clone();
    let title = format!("{}: {cause}", CANNOT_WAIT.text(language));
    let (kind, data) = match health::part_in(&id) {
        // A message about a health check also has the fields of that check.
        Some(name) => {
            let check = HealthCheck::new(name, state, cause, Some(remedy.clone()));
            (webhook::HEALTH, to_json(&Extended { base: check, more: problem }))
        }
        None => (webhook::PROBLEM, to_json(&problem)),
    };
    Notice { id, kind, title, text: remedy, since, data }
}

fn to_json(of: &impl Serialize) -> Value {
    serde_json::to_value(of).unwrap_or_default()
}
