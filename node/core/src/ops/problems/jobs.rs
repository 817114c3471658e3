//! Problems with jobs. A held file is reported as an edition instead.

use dela_protocol::api::{JobOutcome, JobState};

use super::{Problem, quoted};
use crate::jobs::{Jobs, Reason};
use crate::ops::health::Localiser;

pub(crate) const KIND: &str = "job";

pub(crate) fn find(jobs: &Jobs, say: Localiser) -> Vec<Problem> {
    let failing = jobs.list().jobs.into_iter().filter_map(|job| {
        let state = job.known_state()?;
        let last = job.last_run.unwrap_or_default();
        let (reason, detail) = match state {
            _ if jobs.awaits_review(&job.id) => (Reason::Restored, None),
            JobState::Paused => return None,
            JobState::Removed => (Reason::Removed, None),
            JobState::Idle(JobOutcome::Held) if jobs.has_discarded_file(&job.id) => {
                (Reason::Discarded, None)
            }
            JobState::Idle(JobOutcome::Unchanged) if jobs.has_diverged(&job.id) => {
                (Reason::Diverged, None)
            }
            JobState::New | JobState::Running | JobState::Idle(_) => {
                (Reason::from_code(&last.reason?)?, last.message)
            }
        };
        let (name, title) = (quoted(&job.definition.file), quoted(&job.title));
        let cause = say.of(
            format!("{name} i ”{title}” uppdateras inte av sitt jobb."),
            format!("{name} in \"{title}\" is not being updated by its job."),
        );
        let problem = Problem::new(KIND, &job.id, cause, reason.remedy().text(say.0).to_owned());
        let problem = problem
            .urgent_if(!matches!(reason, Reason::Removed | Reason::Discarded))
            .with_detail(detail);
        Some(problem.about(job.definition.dataset.parse().ok()?))
    });
    failing.collect()
}
