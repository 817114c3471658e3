//! CPU time of a thread or process, which measures the cost of its work regardless of other load on
//! the machine. It is read from `/proc`, so it is available only on Linux.

use std::fs;
use std::thread::sleep;
use std::time::{Duration, Instant};

/// Measures what a thread does, by the clock and of processor time.
#[derive(Debug)]
pub(super) struct Watch {
    begun: Instant,
    busy: Option<Duration>,
}

impl Watch {
    /// Begins.
    pub(super) fn start() -> Self {
        Self { begun: Instant::now(), busy: of_this_thread() }
    }

    /// Returns how long it was, and how long of it on a processor; nothing of
    /// the latter where the system does not tell.
    pub(super) fn stop(self) -> (Duration, Duration) {
        let took = self.begun.elapsed();
        let busy = self.busy.zip(of_this_thread());
        (took, busy.map_or(Duration::ZERO, |(before, after)| after.saturating_sub(before)))
    }
}

/// Returns how long this process has been on processors.
pub(super) fn of_all_threads() -> Duration {
    of_process(std::process::id()).unwrap_or_default()
}

/// Returns how long a process has been on processors, with the threads and children that have
/// ended. The system counts it in hundredths of a second.
pub(super) fn of_process(process: u32) -> Option<Duration> {
    let stat = fs::read_to_string(format!("/proc/{process}/stat")).ok()?;
    // The name of the program stands in brackets, and may have spaces. From the eleventh number
    // after the state on stands what it took for itself and in the system, and its children.
    let ticks = stat.rsplit_once(')')?.1.split_whitespace().skip(11).take(4);
    let ticks: u64 = ticks.filter_map(|ticks| ticks.parse::<u64>().ok()).sum();
    Some(Duration::from_millis(ticks * 10))
}

/// Returns the same once it does nothing any more: a search goes on merging what it has written
/// after everything can be found.
pub(super) fn at_rest(process: u32) -> Duration {
    const LOOK_AFTER: Duration = Duration::from_secs(1);
    const BUSY_MAX: Duration = Duration::from_millis(50);
    let mut before = Duration::ZERO;
    loop {
        let busy = of_process(process).unwrap_or_default();
        if busy.saturating_sub(before) <= BUSY_MAX {
            return busy;
        }
        before = busy;
        sleep(LOOK_AFTER);
    }
}

/// Returns the time of this thread: the first number of `schedstat`, in nanoseconds.
fn of_this_thread() -> Option<Duration> {
    let text = fs::read_to_string("/proc/thread-self/schedstat").ok()?;
    text.split(' ').next()?.parse().ok().map(Duration::from_nanos)
}
