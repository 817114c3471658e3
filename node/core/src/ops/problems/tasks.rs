//! Problems with background work that keeps failing.

use std::fmt::Write as _;
use std::time::Duration;

use super::{Problem, Survey};
use crate::ops::health::Localiser;
use crate::tasks::TaskMonitor;

pub(crate) const KIND: &str = "task";

/// Work that has failed for this long will not recover by itself.
const URGENT_AFTER: Duration = Duration::from_secs(60 * 60);

/// Adds a problem for each kind of work whose failures last.
pub(crate) fn survey(monitor: &TaskMonitor, survey: &mut Survey, say: Localiser) {
    for status in monitor.statuses() {
        let work = status.work;
        let Some(failures) = status.lasting_failures() else {
            // A restart does not end a problem; only a success does.
            if !status.is_working() {
                survey.unchecked.push(format!("{KIND}-{}", work.id));
            }
            continue;
        };
        let cause = say.of(
            format!("Webbplatsen kan inte {}.", work.what.swedish),
            format!("The node cannot {}.", work.what.english),
        );
        let remedy = say.of(
            "Be IT att rätta felet. `dela doctor` och loggen visar det.",
            "Ask the operator to correct the error. `dela doctor` and the log show it.",
        );
        let mut detail = format!("{} ({} failures in a row", failures.last_error, failures.count);
        if let Some(at) = status.succeeded_at {
            let _ = write!(detail, "; last success {} minutes ago", at.elapsed().as_secs() / 60);
        }
        let problem = Problem::new(KIND, work.id, cause, remedy).with_detail(detail + ")");
        survey.found.push(problem.urgent_if(failures.since.elapsed() >= URGENT_AFTER));
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicBool, Ordering};

    use dela_catalogue::language::{Language, words};
    use dela_protocol::api::HealthState;
    use tokio::time::sleep;

    use super::*;
    use crate::tasks::{Backoff, Tasks, Work};

    const MINUTE: Duration = Duration::from_secs(60);

    static SWEEPING: Work = Work {
        id: "sweeping",
        what: words("sopa", "sweep"),
        backoff: Backoff::new(MINUTE, Duration::from_secs(10 * 60)),
    };

    fn survey_of(monitor: &TaskMonitor) -> Survey {
        let mut found = Survey::default();
        survey(monitor, &mut found, Localiser(Language::English));
        found
    }

    /// Starts the work, which fails with `error` for as long as the returned flag is set.
    fn start_failing_sweeper(tasks: &Tasks, error: &'static str) -> Arc<AtomicBool> {
        let is_broken = Arc::new(AtomicBool::new(true));
        let switch = Arc::clone(&is_broken);
        let step = move || if switch.load(Ordering::Relaxed) { Err(error) } else { Ok(MINUTE) };
        let stop = tasks.token();
        tasks.spawn("sweeper", async move { SWEEPING.repeat(&stop, step).await });
        is_broken
    }

    #[tokio::test(start_paused = true)]
    async fn a_failing_task_grows_into_a_problem_until_it_succeeds() {
        let tasks = Tasks::default();
        let is_broken = start_failing_sweeper(&tasks, "no broom");

        sleep(4 * MINUTE).await;
        let at_first = survey_of(tasks.monitor());
        assert!(at_first.found.is_empty());
        assert_eq!(at_first.unchecked, ["task-sweeping"]);

        sleep(2 * MINUTE).await;
        let problem = survey_of(tasks.monitor()).found[0].view().clone();
        assert_eq!(problem.state, HealthState::Warning);
        assert_eq!(problem.cause, "The node cannot sweep.");
        assert_eq!(problem.detail.unwrap(), "no broom (3 failures in a row)");

        sleep(60 * MINUTE).await;
        assert_eq!(survey_of(tasks.monitor()).found[0].view().state, HealthState::Bad);

        is_broken.store(false, Ordering::Relaxed);
        sleep(11 * MINUTE).await;
        let after_success = survey_of(tasks.monitor());
        assert!(after_success.found.is_empty());
        assert!(after_success.unchecked.is_empty());
    }

    #[tokio::test(start_paused = true)]
    async fn a_failing_subject_is_a_problem_beside_working_ones_until_it_is_gone() {
        let monitor = TaskMonitor::default();
        let reporter = monitor.reporter(&SWEEPING);

        for _ in 0..3 {
            let backoff = reporter.about("attic").failed(&"locked");
            sleep(backoff).await;
            reporter.about("hall").succeeded();
        }
        let detail = survey_of(&monitor).found[0].view().detail.clone().unwrap();
        assert!(detail.starts_with("attic: locked (3 failures"), "{detail}");

        // A subject that is no longer reported is forgotten after half an hour.
        sleep(31 * MINUTE).await;
        assert!(survey_of(&monitor).found.is_empty());
    }

    #[tokio::test(start_paused = true)]
    async fn a_check_that_keeps_failing_is_a_problem() {
        let monitor = TaskMonitor::default();
        let mut results = Survey::default();

        for _ in 0..3 {
            let failed_check: Result<Vec<Problem>, _> = Err(std::io::Error::other("unreadable"));
            results.add("edition", failed_check, &monitor);
            sleep(5 * MINUTE).await;
        }

        survey(&monitor, &mut results, Localiser(Language::English));
        assert_eq!(results.found[0].view().id, "task-problem-checks");
    }
}
