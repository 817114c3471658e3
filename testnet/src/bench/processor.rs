//! CPU time of a thread or process, which measures the cost of its work regardless of other load on
//! the machine. It is read from `/proc`, so it is available only on Linux.

use std::fs;
use std::thread::sleep;
use std::time::{Duration, Instant};

/// A stopwatch for the wall-clock time and CPU time of the current thread.
#[derive(Debug)]
pub(super) struct Stopwatch {
    begun: Instant,
    busy: Option<Duration>,
}

impl Stopwatch {
    /// Returns only the CPU time of [`Self::stop`].
    pub(super) fn cpu_time(self) -> Duration {
        let (_, cpu_time) = self.stop();
        cpu_time
    }

    pub(super) fn start() -> Self {
        Self { begun: Instant::now(), busy: of_this_thread() }
    }

    /// Returns the wall-clock time and the CPU time. The latter is zero if the system does not
    /// report it.
    pub(super) fn stop(self) -> (Duration, Duration) {
        let took = self.begun.elapsed();
        let busy = self.busy.zip(of_this_thread());
        (took, busy.map_or(Duration::ZERO, |(before, after)| after.saturating_sub(before)))
    }
}

/// Returns the CPU time of this process.
pub(super) fn of_all_threads() -> Duration {
    of_process(std::process::id()).unwrap_or_default()
}

/// Returns the CPU time of a process, including its finished threads and children. The resolution
/// is 10 ms.
pub(super) fn of_process(process: u32) -> Option<Duration> {
    let stat = fs::read_to_string(format!("/proc/{process}/stat")).ok()?;
    // The program name is in parentheses and may contain spaces. After it, fields 12 to 15 are the
    // user and system times of the process and of its children.
    let ticks = stat.rsplit_once(')')?.1.split_whitespace().skip(11).take(4);
    let ticks: u64 = ticks.filter_map(|ticks| ticks.parse::<u64>().ok()).sum();
    Some(Duration::from_millis(ticks * 10))
}

/// Returns the running children of a process.
pub(super) fn children(parent: u32) -> impl Iterator<Item = u32> {
    fs::read_dir("/proc").into_iter().flatten().flatten().filter_map(move |entry| {
        let process: u32 = entry.file_name().to_str()?.parse().ok()?;
        let stat = fs::read_to_string(entry.path().join("stat")).ok()?;
        // The program name in parentheses is followed by the state and the parent's id.
        let (_, after_name) = stat.rsplit_once(')')?;
        let its_parent: u32 = after_name.split_whitespace().nth(1)?.parse().ok()?;
        (its_parent == parent).then_some(process)
    })
}

/// Waits until a process is idle, and returns its CPU time. The search index keeps merging segments
/// after everything is searchable.
pub(super) fn cpu_time_when_idle(process: u32) -> Duration {
    const SAMPLE_INTERVAL: Duration = Duration::from_secs(1);
    const BUSY_MAX: Duration = Duration::from_millis(50);
    let mut before = Duration::ZERO;
    loop {
        let busy = of_process(process).unwrap_or_default();
        if busy.saturating_sub(before) <= BUSY_MAX {
            return busy;
        }
        before = busy;
        sleep(SAMPLE_INTERVAL);
    }
}

/// Returns the CPU time of this thread, which is the first field of `schedstat`, in nanoseconds.
fn of_this_thread() -> Option<Duration> {
    let text = fs::read_to_string("/proc/thread-self/schedstat").ok()?;
    text.split(' ').next()?.parse().ok().map(Duration::from_nanos)
}
