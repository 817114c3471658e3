//! The text of an e-mail about the problems that have begun and ended since the last one, with reminders.

use std::collections::BTreeMap;

use dela_catalogue::language::Language;
use dela_protocol::api::NodeProblem;
use dela_protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use super::KIND;
use crate::ops::health::Localiser;
use crate::ops::problems::{CurrentProblems, is_reminder_due, remedy_page};

/// The problems that a recipient knows of, by their ids.
pub(super) type Reported = BTreeMap<String, Announcement>;

/// The last message about a problem.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(untagged)]
pub(super) enum Announcement {
    Dated {
        cause: String,
        at: Timestamp,
    },
    /// Release 0.3.0 stored only the cause.
    Undated(String),
}

impl Announcement {
    fn cause(&self) -> &str {
        let (Self::Dated { cause, .. } | Self::Undated(cause)) = self;
        cause
    }

    const fn at(&self) -> Option<Timestamp> {
        match self {
            Self::Dated { at, .. } => Some(*at),
            Self::Undated(_) => None,
        }
    }
}

pub(super) struct Digest {
    pub(super) subject: String,
    pub(super) text: String,
    /// The problems that the recipient knows of once it is delivered.
    pub(super) reported: Reported,
}

/// Returns a problem's cause, its remedy and a link to the page for that.
fn list_item(problem: &NodeProblem, site: &str, language: Language) -> String {
    let page = remedy_page(problem).unwrap_or("/share/health");
    let link = format!("{site}{page}?lang={}", language.tag());
    format!("* {}\n  {}\n  {link}\n", problem.cause, problem.remedy)
}

impl Digest {
    /// Returns `None` if there is nothing to report. `site` is the node's URL.
    pub(super) fn new(
        before: &Reported,
        current: &CurrentProblems,
        site: &str,
        language: Language,
    ) -> Option<Self> {
        let lasts = |id: &String| {
            current.unconfirmed.contains(id) || current.list.iter().any(|problem| problem.id == *id)
        };
        let (mut reported, ended): (Reported, Reported) =
            before.clone().into_iter().partition(|(id, _)| lasts(id));
        let ended = ended.values().map(|last| format!("* {}\n", last.cause())).collect();

        let now = current.examined_at;
        let mut begun = Vec::new();
        let mut reminders = Vec::new();
        // A problem with e-mail has ended by the time that a message arrives.
        for problem in current.list.iter().filter(|problem| problem.kind != KIND) {
            let last_announced_at =
                reported.get(&problem.id).map(|last| last.at().unwrap_or(problem.since));
            let announced_at = match last_announced_at {
                None => {
                    begun.push(list_item(problem, site, language));
                    now
                }
                Some(at) if is_reminder_due(problem, at, now) => {
                    reminders.push(list_item(problem, site, language));
                    now
                }
                Some(at) => at,
            };
            let announcement =
                Announcement::Dated { cause: problem.cause.clone(), at: announced_at };
            reported.insert(problem.id.clone(), announcement);
        }

        let say = Localiser(language);
        let mut counts = Vec::new();
        let mut sections = Vec::new();
        for (heading, items) in [
            (say.of("Nya problem", "New problems"), begun),
            (say.of("Påminnelser", "Reminders"), reminders),
            (say.of("Lösta problem", "Resolved problems"), ended),
        ] {
            if !items.is_empty() {
                counts.push(format!("{heading} ({})", items.len()));
                sections.push(format!("{heading}\n\n{}", items.join("\n")));
            }
        }

        if sections.is_empty() {
            return None;
        }
        Some(Self {
            subject: format!("Dela: {}", counts.join(", ")),
            text: format!("{}\n-- \n{site}/share\n", sections.join("\n")),
            reported,
        })
    }
}
