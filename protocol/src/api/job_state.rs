//! The states of jobs as types. The API sends them as strings, so that a release can add more.

use super::{Job, JobFile, JobRun};

/// How a run of a job ended.
#[doc(hidden)]
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum JobOutcome {
    /// A new edition was signed.
    Published,
    /// The source has the same rows as before.
    Unchanged,
    /// The file waits for a person's review.
    Held,
    /// No file was submitted, or it was refused.
    Failed,
}

impl JobOutcome {
    /// Returns its name in the API and in a job's stored log.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Published => "published",
            Self::Unchanged => "unchanged",
            Self::Held => "held",
            Self::Failed => "failed",
        }
    }

    fn from_name(name: &str) -> Option<Self> {
        let all = [Self::Published, Self::Unchanged, Self::Held, Self::Failed];
        all.into_iter().find(|outcome| outcome.as_str() == name)
    }
}

/// The state of a job.
#[doc(hidden)]
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum JobState {
    /// It waits for its first run.
    New,
    /// A run has started, or a person has requested one.
    Running,
    /// A person has paused it.
    Paused,
    /// Its file was removed, so it waits for a person to resume it.
    Removed,
    /// It waits for its next run, after one with this outcome.
    Idle(JobOutcome),
}

impl JobState {
    /// Returns its name in the API.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::New => "new",
            Self::Running => "running",
            Self::Paused => "paused",
            Self::Removed => "removed",
            Self::Idle(outcome) => outcome.as_str(),
        }
    }

    fn from_name(name: &str) -> Option<Self> {
        let others = [Self::New, Self::Running, Self::Paused, Self::Removed];
        let idle = JobOutcome::from_name(name).map(Self::Idle);
        idle.or_else(|| others.into_iter().find(|state| state.as_str() == name))
    }

    /// Returns whether the job's file will stay outdated unless something is corrected.
    pub const fn needs_attention(self) -> bool {
        matches!(self, Self::Removed | Self::Idle(JobOutcome::Held | JobOutcome::Failed))
    }
}

impl Job {
    /// Returns its state, or `None` for one of a later release.
    #[doc(hidden)]
    pub fn known_state(&self) -> Option<JobState> {
        JobState::from_name(&self.state)
    }

    /// Returns whether it is in this state.
    #[doc(hidden)]
    pub fn is(&self, state: JobState) -> bool {
        self.state == state.as_str()
    }
}

impl JobFile {
    /// Returns its state, or `None` for one of a later release.
    #[doc(hidden)]
    pub fn known_state(&self) -> Option<JobState> {
        JobState::from_name(&self.state)
    }
}

impl JobRun {
    /// Returns its outcome, or `None` for one of a later release.
    #[doc(hidden)]
    pub fn known_outcome(&self) -> Option<JobOutcome> {
        JobOutcome::from_name(&self.outcome)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_released_names_are_known_and_others_are_not_guessed() {
        let parse = |name: &str| Job { state: name.to_owned(), ..Job::default() }.known_state();
        for name in "new running paused removed published unchanged held failed".split(' ') {
            assert_eq!(parse(name).map(JobState::as_str), Some(name));
        }
        assert_eq!(parse("postponed"), None);
    }
}
