//! Health checks: the view of the node's problems by part, for `dela doctor`, the web UI and the
//! metrics.
//!
//! The modules below observe one part each, and find either a problem or a fact.
//!
//! Invariants:
//! - A check warns or fails only because of a problem, and has the state of its worst one.
//! - A check never reports a good state that the node cannot verify.

use core::cmp::Reverse;
use core::time::Duration;
use std::fs;
use std::path::{Path, PathBuf};

use dela_catalogue::language::Language;
use dela_os::atomic_file::unless_missing;
use dela_os::data_folder;
use dela_protocol::agency::Agency;
use dela_protocol::api::{HealthCheck, HealthState, NodeProblem};
use dela_protocol::time::Timestamp;

use super::backup;
use super::problems::{self, Problem, Survey};
use crate::identity::{self, key_check, key_file};

pub(crate) mod files;
pub(crate) mod links;
mod node;
pub(crate) mod records;
pub mod replicas;
pub(crate) mod space;

pub use node::Examined;

const DAY: u64 = 24 * 60 * 60;

/// The kind of the problems that are named after their checks, such as `health-disk`.
pub(crate) const KIND: &str = "health";

/// How many causes the message of a check quotes. The list of problems has the rest.
const CAUSES_MAX: usize = 10;

/// A data folder, as the health checks inspect it.
#[derive(Debug, Clone, Default)]
pub struct DataFolder(PathBuf);

impl DataFolder {
    /// Wraps the path of a data folder.
    pub fn new(folder: &Path) -> Self {
        Self(folder.to_owned())
    }

    /// Returns the time of the latest backup, if there is one.
    pub fn backed_up_at(&self) -> Option<Timestamp> {
        backup::made_at(self.path()?)
    }

    /// Returns the folder, unless the node has none.
    #[doc(hidden)]
    pub fn path(&self) -> Option<&Path> {
        Some(self.0.as_path()).filter(|path| !path.as_os_str().is_empty())
    }

    /// Returns whether the node runs with old settings because a reload failed.
    pub(crate) fn has_failed_reload(&self) -> bool {
        self.0.join(data_folder::RELOAD_FAILED).exists()
    }

    /// Returns the problems with the keys and the backup. `known` has the agency's key statements
    /// as they are in the store.
    pub(crate) fn problems(
        &self,
        known: Option<&Agency>,
        now: Timestamp,
        say: Localiser,
    ) -> Vec<Problem> {
        let Some(folder) = self.path() else { return Vec::new() };
        let mut found = problems::keys::find(folder, known, say);
        found.extend(problems::backup::find(folder, known, now, say));
        found
    }

    /// Records whether the settings were loaded, so that a failed reload shows in the report.
    pub fn note_reload(&self, has_succeeded: bool) {
        let path = self.0.join(data_folder::RELOAD_FAILED);
        let noted = if has_succeeded { fs::remove_file(path) } else { fs::write(path, "") };
        if let Err(error) = unless_missing(noted) {
            tracing::warn!(%error, "could not record the result of reloading the settings");
        }
    }

    /// Returns whether all keys of the agency are encrypted.
    fn has_encrypted_keys(&self) -> bool {
        key_check::key_files(&self.0)
            .is_ok_and(|names| names.iter().all(|name| key_file::is_locked(&self.0.join(name))))
    }

    /// Returns whether the agency could be recovered without its keys.
    pub(crate) fn has_recovery_keys(&self) -> bool {
        identity::stated(&self.0).is_ok_and(|agency| !agency.current().recovery_keys.is_empty())
    }
}

/// The state of one part of the node. Each variant has a message, and then a hint.
#[derive(Debug, Clone)]
pub(crate) enum Observation {
    /// Nothing is wrong.
    Good(String, Option<String>),
    /// The part cannot be checked now.
    Unknown(String, Option<String>),
    /// Something could be better, or will pass by itself. Nobody is notified.
    Advice(String, String),
    /// The part fails because of an urgent problem that is listed by itself.
    Consequence(String, String),
    /// A person is needed soon.
    Warning(String, String),
    /// A person is needed now.
    Urgent(String, String),
}

impl Survey {
    /// Records the observation of a part, as a problem or as the fact to show if it has none.
    pub(crate) fn observe(&mut self, part: &str, observation: Observation) {
        let mut fact = HealthCheck::new(part, HealthState::Good, String::new(), None);
        let problem = |cause, remedy| Problem::new(KIND, part, cause, remedy);
        match observation {
            Observation::Good(message, hint) => {
                fact = HealthCheck::new(part, HealthState::Good, message, hint);
            }
            Observation::Unknown(message, hint) => {
                fact = HealthCheck::new(part, HealthState::Unknown, message, hint);
                self.unchecked.push(format!("{KIND}-{part}"));
            }
            Observation::Advice(cause, remedy) => self.advice.push(problem(cause, remedy)),
            Observation::Consequence(cause, remedy) => {
                self.advice.push(problem(cause, remedy).urgent());
            }
            Observation::Warning(cause, remedy) => self.found.push(problem(cause, remedy)),
            Observation::Urgent(cause, remedy) => self.found.push(problem(cause, remedy).urgent()),
        }
        self.facts.push(fact);
    }

    /// Returns the check of each observed part.
    pub(crate) fn checks(&self) -> Vec<HealthCheck> {
        let check = |fact: &HealthCheck| self.summary(&fact.part).unwrap_or_else(|| fact.clone());
        self.facts.iter().map(check).collect()
    }

    /// Returns the check of a part that has problems, with the worst one first.
    fn summary(&self, part: &str) -> Option<HealthCheck> {
        let all_problems = self.found.iter().chain(&self.advice).map(Problem::view);
        let mut problems: Vec<_> =
            all_problems.filter(|problem| part_of(problem) == Some(part)).collect();
        problems.sort_by_key(|problem| Reverse(problem.state));
        let worst = problems.first()?;

        let mut causes: Vec<&str> = problems.iter().map(|problem| problem.cause.as_str()).collect();
        causes.dedup();
        if causes.len() > CAUSES_MAX {
            causes.truncate(CAUSES_MAX);
            causes.push("…");
        }
        if part == "reach" {
            causes.splice(..0, self.role.as_deref());
        }
        Some(HealthCheck::new(part, worst.state, causes.join(" "), Some(worst.remedy.clone())))
    }
}

/// Returns the name of the check that shows a problem, if one does.
fn part_of(problem: &NodeProblem) -> Option<&str> {
    match &*problem.kind {
        problems::backup::KIND => Some("backup"),
        problems::council::KIND => Some("council"),
        problems::hubs::KIND => Some("reach"),
        problems::keys::KIND => Some("keys"),
        problems::sources::KIND => Some("sources"),
        _ => part_in(&problem.id),
    }
}

/// Returns the name of the check in the id of a problem of the kind [`KIND`].
pub(crate) fn part_in(id: &str) -> Option<&str> {
    id.strip_prefix(KIND)?.strip_prefix('-')
}

/// Chooses texts in one language.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Localiser(pub(crate) Language);

impl Localiser {
    pub(crate) fn of(self, swedish: impl Into<String>, english: impl Into<String>) -> String {
        match self.0 {
            Language::Swedish => swedish.into(),
            Language::English => english.into(),
        }
    }

    /// Returns the observation of a part that works.
    fn good(self, swedish: impl Into<String>, english: impl Into<String>) -> Observation {
        Observation::Good(self.of(swedish, english), None)
    }

    /// Returns the observation of a part that cannot be checked.
    fn unknown(self, swedish: impl Into<String>, english: impl Into<String>) -> Observation {
        Observation::Unknown(self.of(swedish, english), None)
    }

    /// Formats a duration in its largest unit.
    pub(crate) fn ago(self, time: Duration) -> String {
        let seconds = time.as_secs();
        let (count, (swedish_singular, swedish_plural), english) = match seconds {
            0..60 => (seconds, ("sekund", "sekunder"), "second"),
            60..3_600 => (seconds / 60, ("minut", "minuter"), "minute"),
            3_600..DAY => (seconds / 3_600, ("timme", "timmar"), "hour"),
            _ => (seconds / DAY, ("dag", "dagar"), "day"),
        };
        let is_one = count == 1;
        self.of(
            format!("{count} {}", if is_one { swedish_singular } else { swedish_plural }),
            format!("{count} {english}{}", if is_one { "" } else { "s" }),
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_check_has_the_state_of_its_worst_problem() {
        let mut survey = Survey::default();
        survey.observe("clock", Observation::Good("Correct.".into(), None));
        survey.observe("backup", Observation::Good("Made today.".into(), None));
        let backup_problem =
            Problem::new(problems::backup::KIND, "key", "Old key.".into(), "Back up.".into());
        survey.found.push(backup_problem.urgent());

        let [clock, backup] = survey.checks().try_into().unwrap();

        assert_eq!(clock.state, HealthState::Good);
        assert_eq!(clock.message, "Correct.");
        assert_eq!(backup.state, HealthState::Bad);
        assert_eq!(backup.message, "Old key.");
        assert_eq!(survey.found[0].view().id, "backup-key");
    }

    #[test]
    fn advice_is_shown_as_a_warning_but_is_not_listed_as_a_problem() {
        let mut survey = Survey::default();
        survey.observe("keys", Observation::Advice("No recovery.".into(), "Add one.".into()));
        survey.observe("disk", Observation::Warning("Low.".into(), "Free some.".into()));

        let checks = survey.checks();
        let shown: Vec<_> = checks.iter().map(|check| (check.state, &*check.message)).collect();
        assert_eq!(shown, [(HealthState::Warning, "No recovery."), (HealthState::Warning, "Low.")]);

        let listed: Vec<_> = survey.found.iter().map(|problem| &problem.view().id).collect();
        assert_eq!(listed, ["health-disk"]);
    }

    #[test]
    fn a_duration_is_shown_in_its_largest_unit() {
        let english = Localiser(Language::English);
        let swedish = Localiser(Language::Swedish);
        assert_eq!(english.ago(Duration::from_secs(61)), "1 minute");
        assert_eq!(swedish.ago(Duration::from_secs(2 * DAY + 5)), "2 dagar");
        assert_eq!(swedish.ago(Duration::from_secs(3_600)), "1 timme");
    }
}
