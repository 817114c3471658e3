//! The stored state of one job: its definition, its schedule and its log.

use std::io;
use std::time::Duration;

use dela_protocol::api::{JobChange, JobOutcome, JobRun, NewJob};
use dela_protocol::id::EntityId;
use dela_protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use super::rhythm::{Rhythm, is_next_year};
use super::series::Series;
use super::source::unmasked;
use super::target::{DatasetFiles, SourceState, Target};
use super::{JobError, Reason};
use crate::fetch::backoff::{self, RunResult};

const DAY_MINUTES: u32 = 24 * 60;

/// The runs in a job's log: a month of daily ones.
const RUNS_MAX: usize = 31;

/// The longest interval while files wait for the review of a job's first, so that they follow it soon.
const WAITING_INTERVAL_MAX: Duration = Duration::from_secs(60 * 60);

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct JobEntry {
    pub(super) id: String,
    pub(super) definition: NewJob,
    pub(super) dataset: EntityId,
    pub(super) title: String,
    pub(super) is_paused: bool,
    /// Whether nested JSON objects become columns. A job from an earlier release keeps its columns.
    #[serde(default)]
    pub(super) flattens: bool,
    /// Whether it waits for a person, because the node has gone back in time.
    #[serde(skip)]
    pub(super) is_restored: bool,
    /// It changes only when a run ends, so an interrupted run is repeated after a restart.
    pub(super) next_at: Timestamp,
    /// The requests for a run that no finished run has served.
    pub(super) requests: u32,
    /// The state of its file, unless it publishes every matching file.
    #[serde(flatten)]
    single: SourceState,
    /// The state of its files, if it does.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) series: Option<Series>,
    /// The history of its source.
    #[serde(default, alias = "arrivals")]
    pub(super) rhythm: Rhythm,
    pub(super) runs: Vec<JobRun>,
}

/// Returns a job's interval and its time of day, in minutes.
pub(super) fn schedule(job: &NewJob) -> Result<(u32, Option<u32>), JobError> {
    let invalid = || Reason::Schedule.because("the interval or the time of day is invalid");
    let every_minutes = job.every_minutes.unwrap_or(DAY_MINUTES);
    if !(1..=366 * DAY_MINUTES).contains(&every_minutes) {
        return Err(invalid());
    }

    let Some(time_of_day) = &job.at else { return Ok((every_minutes, None)) };
    // A time of day needs an interval of whole days.
    if !every_minutes.is_multiple_of(DAY_MINUTES) {
        return Err(invalid());
    }
    let minute_of_day = parse_time_of_day(time_of_day).ok_or_else(invalid)?;
    Ok((every_minutes, Some(minute_of_day)))
}

/// Reads `05:30` or `05.30` as minutes after midnight.
fn parse_time_of_day(text: &str) -> Option<u32> {
    let (hour, minute) = text.trim().split_once([':', '.'])?;
    let hour: u32 = hour.parse().ok()?;
    let minute: u32 = minute.parse().ok()?;
    (hour < 24 && minute < 60).then(|| hour * 60 + minute)
}

/// Sets the fields that a change gives. An empty query or time of day removes it.
fn update_definition(job: &mut NewJob, change: JobChange) -> Result<(), JobError> {
    let is_stated = |text: &String| !text.trim().is_empty();
    if let Some(from) = change.from {
        job.from = unmasked(&from, &job.from)?;
    }
    job.query = change.query.or(job.query.take()).filter(is_stated);
    job.every_minutes = change.every_minutes.or(job.every_minutes);

    // A time of day is kept only while the interval is a whole number of days.
    let is_daily = job.every_minutes.is_none_or(|minutes| minutes.is_multiple_of(DAY_MINUTES));
    let previous_time = if is_daily { job.at.take() } else { None };
    job.at = change.at.or(previous_time).filter(is_stated);
    Ok(())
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
            // The shift leaves 48 bits, which are 12 hexadecimal digits.
            id: format!("{:012x}", random >> 16),
            series: definition.is_every_file().then(Series::default),
            definition,
            dataset,
            title,
            is_paused: false,
            flattens: true,
            is_restored: false,
            next_at: Timestamp::default(),
            requests: 0,
            single: SourceState::default(),
            rhythm: Rhythm::default(),
            runs: Vec::new(),
        })
    }

    /// Returns its file, unless it publishes every matching file.
    pub(super) fn only_target(&self) -> Option<Target> {
        self.series.is_none().then(|| Target {
            job: self.id.clone(),
            dataset: self.dataset,
            name: self.definition.file.clone(),
            source: self.single.clone(),
            changed_at: None,
        })
    }

    /// Returns all its files.
    pub(super) fn targets(&self) -> Vec<Target> {
        let members = self.series.iter().flat_map(|series| series.targets(&self.id, self.dataset));
        members.chain(self.only_target()).collect()
    }

    /// Replaces the state of one of its files.
    pub(super) fn store(&mut self, target: Target) {
        if let Some(at) = target.changed_at {
            self.note_change(at);
        }
        match &mut self.series {
            Some(series) => series.members.entry(target.name).or_default().state = target.source,
            None => self.single = target.source,
        }
    }

    /// Records that its current run has found new data.
    fn note_change(&mut self, now: Timestamp) {
        let is_complete = |run: &&JobRun| {
            matches!(run.known_outcome(), Some(JobOutcome::Unchanged | JobOutcome::Published))
        };
        let previous = self.runs.first().filter(is_complete);
        self.rhythm.note_change(previous.map(|run| run.started_at), now);
    }

    /// Returns whether it fetches the following year from the source of an earlier job.
    pub(super) fn succeeds(&self, earlier: &Self) -> bool {
        let source =
            |job: &NewJob| format!("{} {}", job.from, job.query.as_deref().unwrap_or_default());
        self.definition.from.len() == earlier.definition.from.len()
            && is_next_year(&source(&earlier.definition), &source(&self.definition))
    }

    /// Takes over the state of the files from a run's copy of the job.
    pub(super) fn adopt(&mut self, copy: &Self) {
        self.single.clone_from(&copy.single);
        self.series.clone_from(&copy.series);
        self.rhythm.clone_from(&copy.rhythm);
    }

    /// Returns whether it keeps its dataset's file with this name up to date.
    pub(super) fn publishes(&self, files: &DatasetFiles, name: &str) -> bool {
        if self.series.is_none() {
            return files.file(&self.id, &self.definition.file).name == name;
        }
        files.submitted_by(&self.id).any(|(file, own)| file == name && self.has_source_for(own))
    }

    /// Returns whether its source has one of its files. An archived file does not count.
    pub(super) fn has_source_for(&self, name: &str) -> bool {
        let member = self.series.as_ref().and_then(|series| series.members.get(name));
        member.map_or(self.series.is_none(), |member| member.is_present)
    }

    pub(super) fn every(&self) -> Duration {
        Duration::from_secs(60) * self.definition.every_minutes.unwrap_or(DAY_MINUTES)
    }

    /// Returns a number that spreads jobs over time.
    fn jitter(&self) -> u64 {
        u64::from_str_radix(&self.id, 16).unwrap_or_default()
    }

    /// Returns the next run after a successful one. Whole days keep to their time of day.
    pub(super) fn next_regular(&self, now: Timestamp) -> Timestamp {
        const DAY: u64 = DAY_MINUTES as u64;
        const MINUTE_MILLIS: u64 = 60_000;

        let (every_minutes, stated_time) = match schedule(&self.definition) {
            Ok((every, at)) if every.is_multiple_of(DAY_MINUTES) => (every, at),
            _ => return now.after(self.every()),
        };

        // Without a stated time, jobs are spread over the hour from 03:00 UTC.
        let default_time = 3 * 60 + self.jitter() % 60;
        let time_of_day = stated_time.map_or(default_time, u64::from);
        let now_minutes = now.as_millis() / MINUTE_MILLIS;
        let minutes_late = (now_minutes + DAY - time_of_day) % DAY;
        Timestamp::from_millis(
            (now_minutes + u64::from(every_minutes) - minutes_late) * MINUTE_MILLIS,
        )
    }

    pub(super) const fn is_scheduled(&self) -> bool {
        !self.is_paused && !self.is_restored
    }

    pub(super) fn is_due(&self, now: Timestamp) -> bool {
        self.is_scheduled() && backoff::is_due(now, self.next_at, self.every())
    }

    /// Applies a change, and returns whether a current run is no longer wanted.
    pub(super) fn apply(&mut self, change: JobChange, now: Timestamp) -> Result<bool, JobError> {
        let before = self.definition.clone();
        let is_paused = change.is_paused;
        update_definition(&mut self.definition, change)?;

        let has_new_source =
            self.definition.from != before.from || self.definition.query != before.query;
        if has_new_source {
            self.single.last_fetch = None;
            self.rhythm = Rhythm::default();
        }

        let is_resumed = is_paused == Some(false);
        if has_new_source || is_resumed {
            self.is_restored = false;
            self.next_at = now;
        } else if self.definition != before {
            self.next_at = self.next_regular(now);
        }

        self.is_paused = is_paused.unwrap_or(self.is_paused);
        if is_paused == Some(true) {
            self.requests = 0;
        }
        Ok(has_new_source || is_paused.is_some())
    }

    /// Logs a run, and schedules the next.
    pub(super) fn record(&mut self, run: JobRun, error: Option<&JobError>) {
        let now = run.ended_at;
        if error.is_none() {
            self.rhythm.note_look(now);
        }
        self.runs.insert(0, run);
        self.runs.truncate(RUNS_MAX);

        self.next_at = self.next_regular(now);
        if self.series.as_ref().is_some_and(Series::has_waiting_files) {
            self.next_at = self.next_at.min(now.after(WAITING_INTERVAL_MAX));
        }

        // After a temporary failure, the job is retried before its next regular run.
        if let Some(error) = error
            && error.reason.is_transient()
        {
            let retry_after = error.retry_after;
            let failures = self.runs.iter().take_while(|run| run.reason.is_some()).count();
            let failures = u32::try_from(failures).unwrap_or(u32::MAX);
            let ended = RunResult::Failure { failures, is_transient: true, retry_after };
            self.next_at = backoff::next(now, self.next_at.since(now), ended, self.jitter());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn daily_job_at(time: &str) -> JobEntry {
        let mut new = NewJob::default();
        new.at = Some(time.to_owned());
        JobEntry::new(new, EntityId::from_bytes([0; EntityId::BYTES]), String::new()).unwrap()
    }

    /// Records a run that ended at a time of day, and returns the minutes until the next.
    fn minutes_to_next_run(job: &mut JobEntry, ended_at: &str, error: Option<&JobError>) -> u64 {
        let ended_at = Timestamp::parse_rfc3339(&format!("1970-01-01T{ended_at}:00Z")).unwrap();
        let mut run = JobRun::default();
        run.ended_at = ended_at;
        run.reason = error.and_then(|error| error.reason.code());
        job.record(run, error);
        job.next_at.since(ended_at).as_secs() / 60
    }

    #[test]
    fn a_daily_job_keeps_its_time_whenever_a_run_ends() {
        let mut job = daily_job_at("5.30");

        for (ended_at, expected) in [("05:00", 30), ("05:30", 24 * 60), ("05:45", 24 * 60 - 15)] {
            let wait = minutes_to_next_run(&mut job, ended_at, None);
            assert_eq!(wait, expected, "{ended_at}");
        }
    }

    #[test]
    fn a_job_backs_off_while_its_source_is_unreachable() {
        let mut job = daily_job_at("5.30");
        let unreachable = Reason::Unreachable.because("");

        let first_wait = minutes_to_next_run(&mut job, "05:30", Some(&unreachable));
        let second_wait = minutes_to_next_run(&mut job, "05:30", Some(&unreachable));

        // The waits have jitter.
        assert!((3..=6).contains(&first_wait));
        assert!((7..=12).contains(&second_wait));
    }

    #[test]
    fn a_job_honours_retry_after_even_past_its_daily_time() {
        let mut job = daily_job_at("5.30");
        let retry_after = Some(Duration::from_mins(120));
        let error = JobError { retry_after, ..Reason::Unreachable.because("") };

        let wait = minutes_to_next_run(&mut job, "05:29", Some(&error));

        assert_eq!(wait, 120);
    }

    #[test]
    fn a_faulty_query_is_not_retried_until_the_next_day() {
        let mut job = daily_job_at("5.30");
        let wait = minutes_to_next_run(&mut job, "05:30", Some(&Reason::Query.because("")));
        assert_eq!(wait, 24 * 60);
    }
}
