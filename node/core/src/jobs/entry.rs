//! The stored state of one job: its definition, its schedule and its log.

use std::io;
use std::time::Duration;

use dela_catalogue::fetch::Validators;
use dela_protocol::api::{Job, JobChange, JobProgress, JobRun, JobState, NewJob};
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use super::interruption::Interruption;
use super::source::masked;
use super::{JobError, Reason};
use crate::fetch::backoff::{self, RunResult};

const DAY_MINUTES: u32 = 24 * 60;

/// The runs in a job's log: a month of daily ones.
const RUNS_MAX: usize = 31;

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct JobEntry {
    pub(super) id: String,
    pub(super) definition: NewJob,
    pub(super) dataset: EntityId,
    pub(super) title: String,
    pub(super) is_paused: bool,
    /// Whether it was restored from a backup, and no person has resumed it since.
    #[serde(skip)]
    pub(super) is_restored: bool,
    /// Whether it was resumed after a restore, and its delivery has not been public since. The public
    /// edition may then be a person's correction, or the job's own from after the backup.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    pub(super) may_have_diverged: bool,
    /// Why its next new file waits for a person, until one of its files is public again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) interruption: Option<Interruption>,
    /// The file's editions when the job was added. They matter until its first delivery.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) first_editions: Option<Vec<FileId>>,
    /// The file's last removal when a person added or resumed the job.
    pub(super) known_removal: Option<Timestamp>,
    /// It changes only when a run ends, so an interrupted run is repeated after a restart.
    pub(super) next_at: Timestamp,
    /// The requests for a run that no finished run has served.
    pub(super) requests: u32,
    pub(super) delivered: Option<Delivery>,
    /// The last file that was held.
    pub(super) held: Option<FileId>,
    pub(super) runs: Vec<JobRun>,
}

/// The last file that a job published.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Delivery {
    pub(super) file: FileId,
    pub(super) digest: Option<u64>,
    pub(super) validators: Validators,
    pub(super) fetched_at: Timestamp,
    /// When the file in a folder was last modified.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) modified_at: Option<Timestamp>,
}

impl Delivery {
    /// Returns the delivery of a file that a person has reviewed and published.
    pub(super) fn reviewed(file: FileId, fetched_at: Timestamp) -> Self {
        Self {
            file,
            digest: None,
            validators: Validators::default(),
            fetched_at,
            modified_at: None,
        }
    }

    /// Returns whether it has the same bytes, or the same rows in another order.
    pub(super) fn has_same_rows(&self, other: &Self) -> bool {
        self.file == other.file || (self.digest.is_some() && self.digest == other.digest)
    }
}

/// Returns a job's interval and its time of day, in minutes.
pub(super) fn schedule(job: &NewJob) -> Result<(u32, Option<u32>), JobError> {
    let every = job.every_minutes.unwrap_or(DAY_MINUTES);
    let minute = |at: &str| {
        let (hour, minute) = at.trim().split_once([':', '.'])?;
        let (hour, minute): (u32, u32) = (hour.parse().ok()?, minute.parse().ok()?);
        (hour < 24 && minute < 60 && every.is_multiple_of(DAY_MINUTES)).then(|| hour * 60 + minute)
    };
    let at = job.at.as_deref().map(minute);
    if at == Some(None) || !(1..=366 * DAY_MINUTES).contains(&every) {
        return Err(Reason::Schedule.because("the interval or the time of day is invalid"));
    }
    Ok((every, at.flatten()))
}

impl JobEntry {
    pub(super) fn new(
        mut definition: NewJob,
        dataset: EntityId,
        title: String,
    ) -> io::Result<Self> {
        definition.dataset = dataset.to_string();
        definition.every_minutes.get_or_insert(DAY_MINUTES);
        let random = getrandom::u64().map_err(|error| io::Error::other(error.to_string()))?;
        Ok(Self {
            id: format!("{:012x}", random >> 16),
            definition,
            dataset,
            title,
            is_paused: false,
            is_restored: false,
            may_have_diverged: false,
            interruption: None,
            first_editions: None,
            known_removal: None,
            next_at: Timestamp::default(),
            requests: 0,
            delivered: None,
            held: None,
            runs: Vec::new(),
        })
    }

    fn every(&self) -> Duration {
        Duration::from_secs(60) * self.definition.every_minutes.unwrap_or(DAY_MINUTES)
    }

    /// Returns a number that spreads jobs over time.
    fn jitter(&self) -> u64 {
        u64::from_str_radix(&self.id, 16).unwrap_or_default()
    }

    /// Returns the next run after a successful one. Whole days keep to their time of day.
    pub(super) fn next_regular(&self, now: Timestamp) -> Timestamp {
        const DAY: u64 = DAY_MINUTES as u64;
        match schedule(&self.definition) {
            Ok((every, at)) if every.is_multiple_of(DAY_MINUTES) => {
                let minute = now.as_millis() / 60_000;
                let time_of_day = at.map_or(3 * 60 + self.jitter() % 60, u64::from);
                let minutes_late = (minute + DAY - time_of_day) % DAY;
                Timestamp::from_millis((minute + u64::from(every) - minutes_late) * 60_000)
            }
            _ => now.after(self.every()),
        }
    }

    const fn is_scheduled(&self) -> bool {
        !self.is_paused && !self.is_restored
    }

    pub(super) fn is_due(&self, now: Timestamp) -> bool {
        self.is_scheduled() && backoff::is_due(now, self.next_at, self.every())
    }

    /// Applies a change, and returns whether a current run is no longer wanted.
    pub(super) fn apply(&mut self, change: JobChange, now: Timestamp) -> bool {
        let before = self.definition.clone();
        let job = &mut self.definition;
        let stated = |text: &String| !text.trim().is_empty();
        if let Some(from) = change.from.filter(|from| *from != masked(&job.from)) {
            job.from = from;
        }
        job.query = change.query.or(job.query.take()).filter(stated);
        job.every_minutes = change.every_minutes.or(job.every_minutes);
        let is_daily = job.every_minutes.is_none_or(|minutes| minutes.is_multiple_of(DAY_MINUTES));
        job.at = change.at.or(job.at.take().filter(|_| is_daily)).filter(stated);
        let has_new_source = (&job.from, &job.query) != (&before.from, &before.query);
        if has_new_source || change.is_paused == Some(false) {
            self.interruption =
                self.interruption.max(self.is_restored.then_some(Interruption::Restore));
            self.may_have_diverged = core::mem::take(&mut self.is_restored);
            self.delivered.take_if(|_| has_new_source);
            self.next_at = now;
        } else if self.definition != before {
            self.next_at = self.next_regular(now);
        }
        self.is_paused = change.is_paused.unwrap_or(self.is_paused);
        if change.is_paused == Some(true) {
            self.requests = 0;
        }
        has_new_source || change.is_paused.is_some()
    }

    /// Logs a run, and schedules the next.
    pub(super) fn record(&mut self, run: JobRun, error: Option<&JobError>) {
        let now = run.ended_at;
        self.runs.insert(0, run);
        self.runs.truncate(RUNS_MAX);
        self.next_at = self.next_regular(now);
        if let Some(&JobError { retry_after, .. }) =
            error.filter(|error| error.reason.is_transient())
        {
            let failures = self.runs.iter().take_while(|run| run.reason.is_some()).count();
            let failures = u32::try_from(failures).unwrap_or(u32::MAX);
            let ended = RunResult::Failure { failures, is_transient: true, retry_after };
            self.next_at = backoff::next(now, self.next_at.since(now), ended, self.jitter());
        }
    }

    fn state(&self, has_started: bool, is_removed: bool) -> JobState {
        if has_started || self.requests > 0 {
            JobState::Running
        } else if self.is_paused {
            JobState::Paused
        } else if is_removed {
            JobState::Removed
        } else if self.is_restored {
            JobState::Paused
        } else {
            self.runs.first().and_then(JobRun::known_outcome).map_or(JobState::New, JobState::Idle)
        }
    }

    pub(super) fn view(&self, progress: Option<JobProgress>, is_removed: bool) -> Job {
        let mut job = Job::default();
        job.id.clone_from(&self.id);
        job.title.clone_from(&self.title);
        job.definition = self.definition.clone();
        job.definition.from = masked(&self.definition.from);
        job.state = self.state(progress.is_some(), is_removed).as_str().into();
        job.next_at = (self.is_scheduled() && !is_removed).then_some(self.next_at);
        job.progress = progress;
        job.last_run = self.runs.first().cloned();
        job
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_daily_job_keeps_its_time_and_backs_off_after_failures() {
        let mut new = NewJob::default();
        new.at = Some("5.30".to_owned());
        let mut job =
            JobEntry::new(new, EntityId::from_bytes([0; EntityId::BYTES]), String::new()).unwrap();
        let mut wait_after = |minute: u64, error: Option<JobError>| {
            let mut run = JobRun::default();
            run.ended_at = Timestamp::from_millis(minute * 60_000);
            run.reason = error.as_ref().and_then(|error| error.reason.code());
            job.record(run, error.as_ref());
            job.next_at.as_millis() / 60_000 - minute
        };
        assert_eq!([300, 330, 345].map(|minute| wait_after(minute, None)), [30, 1_440, 1_425]);
        let down = Reason::Unreachable.because("");
        assert!((3..=6).contains(&wait_after(330, Some(down.clone()))));
        assert!((7..=12).contains(&wait_after(330, Some(down.clone()))));
        assert_eq!(
            wait_after(
                329,
                Some(JobError { retry_after: Some(Duration::from_secs(7_200)), ..down })
            ),
            120
        );
        assert_eq!(wait_after(330, Some(Reason::Query.because(""))), 1_440);
    }
}
