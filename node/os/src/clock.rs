//! The system clock. Every timestamp that is signed, displayed or stored is read here.
//!
//! The system clock can be wrong for a while, in either direction. Work that cannot be undone
//! therefore reads a [`SteadyClock`], which believes a jump only after it has lasted.
//!
//! Invariants:
//! - Only the node's running time, by the monotonic clock, makes a jump believed.
//! - Downtime looks like a jump, and is treated as one. Running time adds up across restarts, so
//!   every jump that lasts is believed in the end.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use dela_protocol::limits::CLOCK_SET_BACK;
use dela_protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use crate::state_file::StateFile;

/// The file in the data folder with the last trusted time.
const FILE_NAME: &str = "clock";

const FILE: StateFile<ClockState> = StateFile::declared(FILE_NAME);

/// A jump is believed after this part of its length: an hour for each day. A night's downtime then
/// delays little, and the jumps that do the most harm wait the longest.
const JUMP_PER_WAIT: u32 = 24;

/// The longest wait. Time synchronisation corrects a clock in minutes, and an operator in hours.
const WAIT_MAX: Duration = Duration::from_secs(6 * 60 * 60);

/// The smallest jump that a [`JumpDetector`] reports. Its two clocks are not read at the same instant.
const JUMP_MIN: Duration = Duration::from_secs(1);

/// The open clocks, by data folder.
static CLOCKS: Mutex<BTreeMap<PathBuf, Weak<SharedClock>>> = Mutex::new(BTreeMap::new());

/// Returns the current system time.
pub fn now() -> Timestamp {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    Timestamp::from_millis(u64::try_from(since.as_millis()).unwrap_or(u64::MAX))
}

/// The range that the real time is in. Both ends are equal unless the clock has jumped recently.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct TimeBounds {
    /// The time that has certainly come. Use it to decide that something has expired or is due.
    pub earliest: Timestamp,
    /// The time that has certainly not passed. Use it to date something that will expire.
    pub latest: Timestamp,
}

impl TimeBounds {
    /// Returns whether a stored time has not come yet, and so was read from a wrong clock.
    pub fn is_future(self, time: Timestamp) -> bool {
        time > self.latest.after(CLOCK_SET_BACK)
    }
}

/// A node's check on the system clock. Clones share their state.
#[derive(Debug, Clone)]
pub struct SteadyClock(Arc<SharedClock>);

#[derive(Debug)]
struct SharedClock {
    file: PathBuf,
    /// The state, and the time of its last update.
    state: Mutex<(ClockState, Instant)>,
}

/// The contents of the file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct ClockState {
    /// The last time that was believed, plus the running time since.
    trusted: Timestamp,
    /// The jump that is not believed yet.
    doubted: Option<DoubtedTime>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct DoubtedTime {
    /// The time after the jump, plus the running time since.
    time: Timestamp,
    /// That running time.
    lasted: Duration,
}

fn distance(one: Timestamp, other: Timestamp) -> Duration {
    one.since(other).max(other.since(one))
}

/// Moves `time` as far as it is from `from` to `to`.
fn shifted(time: Timestamp, from: Timestamp, to: Timestamp) -> Timestamp {
    let millis = time.as_millis().saturating_add(to.as_millis());
    Timestamp::from_millis(millis.saturating_sub(from.as_millis()))
}

impl ClockState {
    /// Takes a reading of the system clock, after `elapsed` of running time.
    fn advance(&mut self, elapsed: Duration, system: Timestamp) {
        self.trusted = self.trusted.after(elapsed);
        if let Some(DoubtedTime { time, lasted }) = self.doubted.take() {
            let jump =
                DoubtedTime { time: time.after(elapsed), lasted: lasted.saturating_add(elapsed) };
            self.reconsider_jump(jump, system);
        }

        let system_agrees = distance(system, self.trusted) <= CLOCK_SET_BACK;
        if system_agrees {
            *self = Self { trusted: system, doubted: None };
        } else if self.doubted.is_none() {
            self.doubted = Some(DoubtedTime { time: system, lasted: Duration::ZERO });
        }
    }

    /// Believes a jump that has lasted long enough, and forgets one that the system clock has
    /// undone.
    fn reconsider_jump(&mut self, jump: DoubtedTime, system: Timestamp) {
        // A further jump ahead, such as the next night's downtime, does not contradict this one.
        let has_gone_back_since = system.after(CLOCK_SET_BACK) < jump.time;
        let is_backward_jump_undone = jump.time <= self.trusted && system >= self.trusted;
        if has_gone_back_since || is_backward_jump_undone {
            return;
        }

        let wait = (distance(jump.time, self.trusted) / JUMP_PER_WAIT).min(WAIT_MAX);
        if jump.lasted >= wait {
            self.trusted = jump.time;
        } else {
            self.doubted = Some(jump);
        }
    }
}

impl SteadyClock {
    /// Returns the clock of the node with this data folder. All its services get the same one.
    pub fn of(data: &Path) -> Self {
        Self::open(data, None)
    }

    /// Like [`Self::of`]. If the folder has no usable file, the clock starts at `last_known`, such as
    /// the time of the store's last change, or else at the system time.
    pub fn open(data: &Path, last_known: Option<Timestamp>) -> Self {
        let file = data.canonicalize().unwrap_or_else(|_| data.to_owned()).join(FILE_NAME);

        // All services of a node must share one clock, so an open one is reused.
        let mut clocks = CLOCKS.lock().unwrap_or_else(PoisonError::into_inner);
        clocks.retain(|_, clock| clock.strong_count() > 0);
        if let Some(shared) = clocks.get(&file).and_then(Weak::upgrade) {
            return Self(shared);
        }
        let state = FILE.load(&file).unwrap_or_else(|| ClockState {
            trusted: last_known.unwrap_or_else(now),
            doubted: None,
        });
        let state = Mutex::new((state, Instant::now()));
        let shared = Arc::new(SharedClock { file: file.clone(), state });
        clocks.insert(file, Arc::downgrade(&shared));
        Self(shared)
    }

    /// Returns the bounds of the real time, given that the system clock has just shown `now`.
    pub fn bounds(&self, now: Timestamp) -> TimeBounds {
        let (state, system) = self.read();
        let trusted = shifted(now, system, state.trusted);
        TimeBounds { earliest: now.min(trusted), latest: now.max(trusted) }
    }

    /// Stores the trusted time, against which the next start checks the system clock.
    pub fn save(&self) -> io::Result<()> {
        FILE.write(&self.0.file, &self.read().0)
    }

    fn read(&self) -> (ClockState, Timestamp) {
        let mut guard = self.0.state.lock().unwrap_or_else(PoisonError::into_inner);
        let (state, read_at) = &mut *guard;
        // Timestamps have whole milliseconds, so the remainder is left for the next reading.
        let millis = u64::try_from(read_at.elapsed().as_millis()).unwrap_or_default();
        let elapsed = Duration::from_millis(millis);
        let system = now();
        *read_at += elapsed;
        state.advance(elapsed, system);
        (*state, system)
    }
}

/// Detects jumps of the system clock, so that a short deadline keeps its distance from the present.
#[derive(Debug)]
pub struct JumpDetector {
    system: Timestamp,
    read_at: Instant,
}

impl JumpDetector {
    /// Starts with the time that the system clock has just shown.
    pub fn new(system: Timestamp) -> Self {
        Self { system, read_at: Instant::now() }
    }

    /// Moves deadlines as far as the system clock has jumped since the last call.
    pub fn adjust<'a>(&mut self, deadlines: impl IntoIterator<Item = &'a mut Timestamp>) {
        let before = core::mem::replace(self, Self::new(now()));
        let expected = before.system.after(self.read_at - before.read_at);
        if distance(expected, self.system) >= JUMP_MIN {
            for deadline in deadlines {
                *deadline = shifted(*deadline, expected, self.system);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const START: Timestamp = Timestamp::from_millis(1_800_000_000_000);
    const MINUTE: Duration = Duration::from_secs(60);
    const HOUR: Duration = Duration::from_secs(60 * 60);
    const DAY: Duration = Duration::from_secs(24 * 60 * 60);

    /// Runs a node whose system clock begins at `system`, and returns that clock's last time.
    fn run_for(state: &mut ClockState, mut system: Timestamp, duration: Duration) -> Timestamp {
        state.advance(Duration::ZERO, system);
        for _ in 0..duration.as_secs() / MINUTE.as_secs() {
            system = system.after(MINUTE);
            state.advance(MINUTE, system);
        }
        system
    }

    fn trusting_start() -> ClockState {
        ClockState { trusted: START, doubted: None }
    }

    #[test]
    fn a_brief_jump_is_never_believed_however_often_it_happens() {
        let year_1970 = Timestamp::default();
        for wrong_time in [START.after(DAY * 400), START.after(DAY * 70), year_1970] {
            let mut clock = trusting_start();
            let mut real_time = START;

            for _ in 0..5 {
                run_for(&mut clock, wrong_time, HOUR * 5);
                real_time = real_time.after(HOUR * 5);
                assert_eq!(clock.trusted, real_time);

                // The system clock is corrected.
                real_time = run_for(&mut clock, real_time, MINUTE);
                assert_eq!(clock, ClockState { trusted: real_time, doubted: None });
            }
        }
    }

    #[test]
    fn a_jump_is_believed_when_it_has_lasted_for_its_wait() {
        let year_1970 = Timestamp::default();
        for (jumped_to, wait) in
            [(START.after(DAY * 200), HOUR * 6), (START.after(DAY), HOUR), (year_1970, HOUR * 6)]
        {
            let mut clock = trusting_start();

            let a_minute_early = run_for(&mut clock, jumped_to, wait.saturating_sub(MINUTE));
            assert_ne!(clock.trusted, a_minute_early);

            let after_the_wait = run_for(&mut clock, a_minute_early, MINUTE);
            assert_eq!(clock, ClockState { trusted: after_the_wait, doubted: None });
        }
    }

    #[test]
    fn a_node_that_runs_ten_minutes_a_day_follows_the_calendar() {
        let mut clock = trusting_start();
        for day in 1..400 {
            let system_time = run_for(&mut clock, START.after(DAY * day), MINUTE * 10);
            assert!(system_time.since(clock.trusted) < DAY * 75, "day {day}");
        }
    }

    #[test]
    fn a_wrong_clock_gains_nothing_from_the_wait_after_real_downtime() {
        let mut clock = trusting_start();
        let real_time = run_for(&mut clock, START.after(DAY * 30), WAIT_MAX.saturating_sub(MINUTE));

        run_for(&mut clock, START.after(DAY * 400), HOUR);

        assert_eq!(clock.trusted, real_time.after(HOUR));
    }

    #[test]
    fn a_jump_between_two_runs_is_noticed() {
        let folder = tempfile::tempdir().unwrap();
        let stopped_at = Timestamp::parse_rfc3339("2020-01-01T00:00:00Z").unwrap();
        SteadyClock::open(folder.path(), Some(stopped_at)).save().unwrap();
        let system_time = now();

        let bounds = SteadyClock::of(folder.path()).bounds(system_time);

        assert!(distance(bounds.earliest, stopped_at) < HOUR);
        assert_eq!(bounds.latest, system_time);
    }

    #[test]
    fn a_clock_with_a_damaged_file_trusts_the_system_time() {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join(FILE_NAME), "damaged").unwrap();
        let system_time = now();

        let bounds = SteadyClock::of(folder.path()).bounds(system_time);

        assert_eq!(bounds.earliest, system_time);
        assert_eq!(bounds.latest, system_time);
    }

    #[test]
    fn the_stored_format_is_fixed() {
        let json = r#"{"trusted":"2027-01-15T08:00:00Z","doubted":{"time":"2027-01-16T08:00:00Z","lasted":{"secs":60,"nanos":0}}}"#;
        let doubted = Some(DoubtedTime { time: START.after(DAY), lasted: MINUTE });
        assert_eq!(
            serde_json::from_str::<ClockState>(json).unwrap(),
            ClockState { trusted: START, doubted }
        );
    }
}
