//! The files whose holders this node checks, with the last result for each holder.
//!
//! Invariant: the files that are watched only because a visitor or another node asked are bounded.

use core::time::Duration;
use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::peer::Peer;
use super::schedule::Schedule;
use super::{HOUR, MINUTE, Timing};
use crate::file_replicas::wire::Reply;
use crate::file_replicas::{FileKey, HolderState};
use crate::id::AgencyId;
use crate::limits::SHARED_FILE_BYTES_MAX;
use crate::time::Timestamp;

/// The maximum number of files watched for visitors, and separately for other nodes' proposals. A
/// watch takes up to 1 KB.
const REQUESTS_MAX: usize = 10_000;

/// The slowest link on which a promised file arrives in time: 1.2 Mbit/s.
const BYTES_PER_SECOND_MIN: u64 = 150_000;

/// A holder's last reply about a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Outcome {
    Passed,
    /// It passed, but a later challenge has not been answered.
    Unconfirmed,
    Fetching,
    Unlisted,
    Refused(HolderState),
}

impl Outcome {
    /// Returns the outcome of a reply. A proof does not count until it is verified.
    pub(super) const fn of(reply: &Reply) -> Self {
        Self::Refused(match reply {
            Reply::Fetching => return Self::Fetching,
            Reply::Unlisted => return Self::Unlisted,
            Reply::Proof(_) | Reply::Absent | Reply::Removed | Reply::Kept => HolderState::Absent,
            Reply::Full => HolderState::Full,
            Reply::OverShare => HolderState::OverShare,
            Reply::Declined => HolderState::Declined,
            Reply::Unobtainable => HolderState::Unobtainable,
        })
    }
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Check {
    pub(super) outcome: Outcome,
    pub(super) at: Timestamp,
    /// The time of the first reply since the holder last passed, or was first asked to hold.
    pub(super) since: Timestamp,
    pub(super) was_wanted: bool,
    /// The last two times that the holder lacked the file after passing an audit, the latest first.
    pub(super) losses: [Option<Timestamp>; 2],
}

impl Check {
    /// Returns the check for a new outcome, which carries on the history of the previous one.
    pub(super) fn following(
        previous: Option<Self>,
        outcome: Outcome,
        was_wanted: bool,
        now: Timestamp,
    ) -> Self {
        let mut check = Self { outcome, at: now, since: now, was_wanted, losses: [None; 2] };
        let Some(previous) = previous else { return check };

        // The wait for the file goes on, unless the holder had it or is now asked for the first time.
        let is_first_request = was_wanted && !previous.was_wanted;
        if !previous.has_passed() && !is_first_request {
            check.since = previous.since;
        }

        let lacks_file =
            matches!(outcome, Outcome::Fetching | Outcome::Refused(HolderState::Absent));
        let [latest_loss, _] = previous.losses;
        check.losses = if previous.has_passed() && lacks_file {
            [Some(now), latest_loss]
        } else {
            previous.losses
        };
        check
    }

    /// Returns whether the holder had the file when it last answered.
    pub(super) const fn has_passed(&self) -> bool {
        matches!(self.outcome, Outcome::Passed | Outcome::Unconfirmed)
    }

    /// Returns whether the holder has recently lost the file twice. It may be deleting the file
    /// after each audit, and fetching it again for the next.
    pub(super) fn keeps_losing(&self, timing: &Timing) -> bool {
        let [_, earlier] = self.losses;
        earlier.is_some_and(|at| self.at.since(at) < timing.probation())
    }

    /// Returns the time of the next request to the holder.
    pub(super) fn due(&self, schedule: &Schedule, peer: &Peer, timing: &Timing) -> Timestamp {
        // The longer a holder has lacked the file, the less often it is asked.
        let waited = self.at.since(self.since);
        let back_off =
            |wait_min: Duration| self.at.after(waited.max(wait_min).min(timing.audit_every));

        let due = match self.outcome {
            Outcome::Passed => schedule.round_after(self.at, timing.audit_every),
            Outcome::Unconfirmed => self.at,
            Outcome::Fetching | Outcome::Unlisted if self.is_unlikely_to_deliver(peer, timing) => {
                back_off(timing.probe_every)
            }
            Outcome::Fetching | Outcome::Unlisted => {
                let wait = waited.max(Duration::from_millis(512));
                schedule.poll_after(self.at, wait.min(timing.probe_every))
            }
            Outcome::Refused(_) => back_off(timing.short_grace()),
        };
        peer.recheck_of(self.at).map_or(due, |recheck| recheck.min(due))
    }

    /// Returns whether a holder keeps losing the file, or has broken its promise to fetch it.
    fn is_unlikely_to_deliver(&self, peer: &Peer, timing: &Timing) -> bool {
        let has_waited_long = self.at.since(self.since) >= HOUR;
        let promised_until = self.promised_until(peer, SHARED_FILE_BYTES_MAX);
        let has_broken_promise =
            has_waited_long && promised_until.is_some_and(|until| until <= self.at);
        self.keeps_losing(timing) || has_broken_promise
    }

    /// Returns how long to wait for a holder that does not have the file yet. A long queue extends
    /// the deadline by up to a day, while the holder delivers other files.
    pub(super) fn promised_until(&self, peer: &Peer, bytes: u64) -> Option<Timestamp> {
        let patience = HOUR + Duration::from_secs(bytes / BYTES_PER_SECOND_MIN);
        match self.outcome {
            Outcome::Unlisted => Some(self.since.after(5 * MINUTE)),
            Outcome::Fetching => {
                let last_progress_at =
                    peer.delivered_at.clamp(self.since, self.since.after(super::DAY));
                Some(last_progress_at.after(patience))
            }
            Outcome::Passed | Outcome::Unconfirmed | Outcome::Refused(_) => None,
        }
    }
}

/// The state of one watched file.
#[derive(Debug, Default)]
pub(super) struct Watch {
    /// The agencies that the last walk visited, each with its last reply.
    pub(super) checks: Vec<(AgencyId, Option<Check>)>,
    /// Whether that walk visited every agency that might hold the file.
    pub(super) is_exhaustive: bool,
    /// Whether it found enough verified holders ahead of this node.
    pub(super) is_covered: bool,
    /// The time of the last walk.
    pub(super) reviewed_at: Option<Timestamp>,
    /// A visitor has asked for the status, which is kept until then.
    pub(super) inspected_until: Timestamp,
    /// Another holder has asked this node to hold the file, which is considered until then.
    pub(super) proposed_until: Timestamp,
    /// The last time that such a request made this node audit the holders again.
    pub(super) proposed_at: Option<Timestamp>,
    /// The time of the next attempt to release this node's copy.
    pub(super) release_at: Option<Timestamp>,
    /// The last time that too few copies were reachable.
    pub(super) endangered_at: Option<Timestamp>,
}

impl Watch {
    pub(super) fn check(&self, agency: &AgencyId) -> Option<Check> {
        self.checks.iter().find(|(other, _)| other == agency).and_then(|(_, check)| *check)
    }

    pub(super) fn check_mut(&mut self, agency: &AgencyId) -> Option<&mut Option<Check>> {
        self.checks.iter_mut().find(|(other, _)| other == agency).map(|(_, check)| check)
    }

    /// Discards the passed audits, because another node doubts them.
    pub(super) fn reconsider(&mut self, now: Timestamp) {
        self.is_covered = false;
        self.proposed_at = Some(now);
        for check in self.checks.iter_mut().filter_map(|(_, check)| check.as_mut()) {
            if check.outcome == Outcome::Passed {
                check.outcome = Outcome::Unconfirmed;
            }
        }
    }

    pub(super) fn involves(&self, agency: &AgencyId) -> bool {
        self.checks.iter().any(|(other, _)| other == agency)
    }
}

/// The watched files, and when each is reviewed next.
#[derive(Debug, Default)]
pub(super) struct Watches {
    files: BTreeMap<FileKey, (Watch, Timestamp)>,
    due: BTreeSet<(Timestamp, FileKey)>,
    inspected: VecDeque<FileKey>,
    proposed: VecDeque<FileKey>,
}

impl Watches {
    pub(super) fn get(&self, key: &FileKey) -> Option<&Watch> {
        self.files.get(key).map(|(watch, _)| watch)
    }

    /// Schedules a review of a file for `at` or earlier, and watches it until then.
    pub(super) fn review(&mut self, key: FileKey, at: Timestamp) -> &mut Watch {
        let (watch, due) = self.files.entry(key).or_insert_with(|| (Watch::default(), at));
        self.due.remove(&(*due, key));
        *due = at.min(*due);
        self.due.insert((*due, key));
        watch
    }

    /// Like [`Self::review`], but only for a file that is watched already.
    pub(super) fn review_if_watched(&mut self, key: FileKey, at: Timestamp) -> Option<&mut Watch> {
        self.files.contains_key(&key).then(|| self.review(key, at))
    }

    pub(super) fn review_all(&mut self, at: Timestamp, filter: impl Fn(&FileKey, &Watch) -> bool) {
        for (key, (watch, due)) in &mut self.files {
            if *due > at && filter(key, watch) {
                self.due.remove(&(*due, *key));
                self.due.insert((at, *key));
                *due = at;
            }
        }
    }

    /// Returns a file whose review is due. The caller must [`Self::take`] its watch.
    pub(super) fn pop_due(&mut self, now: Timestamp) -> Option<FileKey> {
        self.due.first().filter(|(due, _)| *due <= now)?;
        self.due.pop_first().map(|(_, key)| key)
    }

    pub(super) fn take(&mut self, key: &FileKey) -> Option<Watch> {
        let (watch, due) = self.files.remove(key)?;
        self.due.remove(&(due, *key));
        Some(watch)
    }

    pub(super) fn is_due(&self, key: &FileKey, now: Timestamp) -> bool {
        self.files.get(key).is_some_and(|(_, due)| *due <= now)
    }

    pub(super) fn next_due(&self) -> Option<Timestamp> {
        self.due.first().map(|(due, _)| *due)
    }

    /// Watches a file for a visitor.
    pub(super) fn inspect(&mut self, key: FileKey, now: Timestamp, until: Timestamp) {
        self.start_timed_watch(
            key,
            now,
            until,
            |it| &mut it.inspected,
            |it| &mut it.inspected_until,
        );
    }

    /// Watches a file that another holder wants this node to hold.
    pub(super) fn propose(&mut self, key: FileKey, now: Timestamp, until: Timestamp) {
        self.start_timed_watch(key, now, until, |it| &mut it.proposed, |it| &mut it.proposed_until);
        // A repeated request extends the watch, so that this node sees the same losses as the
        // sender.
        if let Some((watch, _)) = self.files.get_mut(&key) {
            watch.proposed_until = until;
        }
    }

    /// Starts a request unless one is running, and ends the oldest if there are too many.
    fn start_timed_watch(
        &mut self,
        key: FileKey,
        now: Timestamp,
        until: Timestamp,
        queue_of: fn(&mut Self) -> &mut VecDeque<FileKey>,
        end_of: fn(&mut Watch) -> &mut Timestamp,
    ) {
        let is_running = self.files.get_mut(&key).is_some_and(|(watch, _)| *end_of(watch) > now);
        if is_running {
            return;
        }
        if queue_of(self).len() >= REQUESTS_MAX
            && let Some(oldest) = queue_of(self).pop_front()
            && let Some(watch) = self.review_if_watched(oldest, now)
        {
            *end_of(watch) = now;
        }
        queue_of(self).push_back(key);
        *end_of(self.review(key, now)) = until;
    }
}
