//! Notifications: open motions and applications, which anyone can follow, and urgent health alerts
//! for the operator.

use dela_catalogue::language::{Language, Words, words};
use dela_core::ops::webhook::Notice;
use dela_core::query::IndexError;
use dela_protocol::api::{HealthState, MotionProgress};
use serde::Serialize;
use serde_json::Value;

use crate::{App, ui};

const TO_VOTE_ON: Words = words("Att rösta om", "To vote on");
const APPLIES: Words = words("ansöker om medlemskap", "applies for membership");
const CANNOT_WAIT: Words = words("Noden behöver dig", "The node needs attention");

impl App {
    /// Returns what waits for the council, the newest first.
    pub(crate) fn waiting_for_council(&self, language: Language) -> Vec<Notice> {
        let Some(council) = &self.council else { return Vec::new() };
        let report = council.report();
        let open = report.motions.iter().filter(|one| one.progress == MotionProgress::Open);
        let motions = open.map(|one| {
            let what = ui::motion_name(one.kind).text(language);
            Notice {
                id: format!("motion-{}", one.id),
                kind: "motion",
                title: format!("{}: {what} {}", TO_VOTE_ON.text(language), one.name),
                text: one.reason.clone(),
                since: one.issued_at,
                data: told(one),
            }
        });
        let unanswered = report.applications.iter().filter(|one| one.refused.is_none());
        let applications = unanswered.map(|one| Notice {
            id: format!("application-{}", one.agency),
            kind: "application",
            title: format!("{} {}", one.name, APPLIES.text(language)),
            text: one.domain.clone(),
            since: one.since,
            data: told(one),
        });
        let mut all: Vec<Notice> = motions.chain(applications).collect();
        all.sort_by_key(|notice| core::cmp::Reverse(notice.since));
        all
    }

    /// Returns all that waits for people.
    ///
    /// # Errors
    ///
    /// When it cannot be known how the node is.
    pub fn waiting(&self, language: Language) -> Result<Vec<Notice>, IndexError> {
        let health = self.health_with(&self.status()?, language);
        let bad = health.all().filter(|part| part.state == HealthState::Bad);
        let of_node = bad.map(|part| Notice {
            id: format!("health-{}", part.part),
            kind: "health",
            title: format!("{}: {}", CANNOT_WAIT.text(language), part.message),
            text: part.hint.clone().unwrap_or_default(),
            since: health.examined_at,
            data: told(&part),
        });
        let mut all: Vec<Notice> = of_node.collect();
        all.extend(self.waiting_for_council(language));
        Ok(all)
    }
}

fn told(of: &impl Serialize) -> Value {
    serde_json::to_value(of).unwrap_or_default()
}
