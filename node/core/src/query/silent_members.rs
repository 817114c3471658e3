//! The members whose answers a node waits for after it has lost data.

use std::collections::BTreeSet;

use dela_protocol::id::AgencyId;

use super::Index;
use crate::control::answer_wait::AnswerWait;

/// How many members a message names. Any one of them would end the wait.
const NAMED_MAX: usize = 10;

/// The members that have not said what they hold of the agency's catalogue.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct SilentMembers {
    /// Their names, sorted.
    pub names: Vec<String>,
    /// Whether any peer has answered. Only then can a person let the node continue.
    pub has_answer: bool,
}

impl SilentMembers {
    /// Returns the first names, separated by commas.
    pub(crate) fn list(&self) -> String {
        let mut names: Vec<&str> = self.names.iter().take(NAMED_MAX).map(String::as_str).collect();
        if self.names.len() > NAMED_MAX {
            names.push("…");
        }
        names.join(", ")
    }
}

impl Index {
    /// Returns the channel on which the driver reports its wait for answers.
    #[doc(hidden)]
    pub fn answer_wait(&self) -> AnswerWait {
        self.caches.answer_wait.clone()
    }

    /// Returns the members that the node waits for, if it has lost data and too few have answered.
    #[doc(hidden)]
    pub fn silent_members(&self) -> Option<SilentMembers> {
        let missing = self.caches.answer_wait.missing()?;
        let council = self.live_federation();

        let mut silent = missing.silent;
        if council.is_open() {
            // No peer proves its agency here, so its own claim decides who is named.
            let topology = self.topology();
            let claimed = |node| topology.nodes.get(node)?.agency;
            let answered: BTreeSet<AgencyId> =
                missing.answered.iter().filter_map(claimed).collect();
            silent.retain(|agency| !answered.contains(agency));
        }
        if silent.is_empty() {
            return None;
        }

        let name = |agency: &AgencyId| match council.member(agency) {
            Some(member) => member.card.statement().name.clone(),
            None => self.profile(agency).map_or_else(|_| agency.short(), |profile| profile.name),
        };
        let mut names: Vec<String> = silent.iter().map(name).collect();
        names.sort();
        Some(SilentMembers { names, has_answer: !missing.answered.is_empty() })
    }

    /// Returns the reason why the node cannot publish, with the members that it waits for.
    pub(crate) fn reason_to_wait(&self) -> Option<String> {
        let reason = self.driver_status().reason()?;
        if self.driver_status().is_held_for_twin() {
            return Some(reason);
        }
        let Some(silent) = self.silent_members() else { return Some(reason) };

        let names = silent.list();
        Some(if silent.has_answer {
            format!(
                "the node has lost data, and too few members have said what they hold of the \
                 agency's catalogue. No answer from: {names}. `dela resume --accept-loss` continues \
                 without them, and loses the changes that only they have"
            )
        } else {
            format!("{reason}. No answer from: {names}")
        })
    }
}
