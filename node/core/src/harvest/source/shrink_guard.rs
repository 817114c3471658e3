//! The shrink guard: decides when to withdraw entries that are missing from a harvest.
//!
//! A dataset may be missing because it was withdrawn, or because the source was partly unavailable.
//! One response cannot distinguish the two cases. New and changed entries are therefore published
//! immediately, while missing entries get a grace period.
//!
//! Invariants:
//! - A missing entry is withdrawn only after it has been absent from several consecutive responses
//!   over the grace period, unless someone accepts the withdrawal or the grace period is zero.
//! - If so many entries are missing that an error is likely, the same set must stay absent for a
//!   week. An empty response withdraws nothing until someone accepts it.
//! - An entry that reappears is treated as if it had never been missing.

use core::time::Duration;
use std::collections::{BTreeMap, BTreeSet};

use dela_protocol::api::{Suspicion, Waiting};
use dela_protocol::id::EntityId;
use dela_protocol::record::RecordKind;
use dela_protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use crate::publish::is_suspicious;

/// The number of consecutive responses from which an entry must be missing. One may be a glitch,
/// and two the same glitch. This also keeps a clock jump from ending the grace period.
const RESPONSES_MIN: u32 = 3;

/// How long a suspicious loss must stay the same: a weekend, and a few days to notice it and fix
/// the source.
const SUSPICIOUS_HOLD: Duration = Duration::from_secs(7 * 24 * 60 * 60);

/// An entry that is missing from its source but is still published.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct MissingEntry {
    /// When it was first found missing.
    pub(super) since: Timestamp,
    /// The number of consecutive responses that lacked it.
    pub(super) answers: u32,
    /// Whether someone has accepted its withdrawal.
    pub(super) agreed: bool,
}

/// A loss that may be a mistake.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct SuspectedLoss {
    /// The hash of the missing ids. A different set counts as a new loss.
    pub(super) set: String,
    /// When it was first seen.
    pub(super) since: Timestamp,
    /// The number of consecutive responses with this loss.
    pub(super) answers: u32,
}

/// The guard's state between harvests.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct GuardState {
    pub(super) missing: BTreeMap<EntityId, MissingEntry>,
    pub(super) suspect: Option<SuspectedLoss>,
}

impl GuardState {
    /// Accepts the withdrawal of the entries that are missing now.
    pub(super) fn agree(&mut self) {
        for missing in self.missing.values_mut() {
            missing.agreed = true;
        }
    }
}

/// The entries in a response, and those that the source owned before it.
#[derive(Debug)]
pub(super) struct HarvestedEntries<'a> {
    /// The published entries that only this source owns.
    pub(super) kept: &'a BTreeMap<EntityId, RecordKind>,
    /// The entries in the response.
    pub(super) entries: &'a BTreeMap<EntityId, RecordKind>,
    /// The number of datasets in the response that are not published.
    pub(super) new_datasets: u64,
}

/// The guard's decision on a response.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Verdict {
    /// The entries to withdraw.
    pub(super) withdraw: BTreeSet<EntityId>,
    /// Whether new entries are held back, because the response may be a different catalogue.
    pub(super) hold_new: bool,
    /// The guard's new state.
    pub(super) memory: GuardState,
    /// The pending withdrawals, for the source's status.
    pub(super) waiting: Option<Waiting>,
}

/// Decides which of the entries that are missing from a response to withdraw. The real time is
/// between `earliest` and `latest`, so a wrong clock can only lengthen a grace period.
pub(super) fn judge_between(
    answer: &HarvestedEntries<'_>,
    memory: &GuardState,
    grace: Duration,
    earliest: Timestamp,
    latest: Timestamp,
) -> Verdict {
    let mut verdict = judge(answer, memory, grace, earliest);
    // A wait that begins now counts from the latest possible time, so a wrong clock cannot shorten it.
    let GuardState { missing, suspect } = &mut verdict.memory;
    for entry in missing.values_mut().filter(|entry| entry.answers == 1) {
        entry.since = latest;
    }
    if let Some(suspect) = suspect.as_mut().filter(|suspect| suspect.answers == 1) {
        suspect.since = latest;
    }
    verdict
}

/// Decides as if the time were exactly `now`.
fn judge(
    answer: &HarvestedEntries<'_>,
    memory: &GuardState,
    grace: Duration,
    now: Timestamp,
) -> Verdict {
    let mut missing = count_absences(answer, memory, now);

    // A suspicious loss is accepted once it has recurred for long enough, unless the source has
    // been emptied.
    let suspicion = find_suspicion(answer, &missing);
    let hold = grace.max(SUSPICIOUS_HOLD);
    let suspect =
        suspicion.is_some().then(|| continue_loss(&missing, memory.suspect.as_ref(), now));
    let has_lasted =
        |loss: &SuspectedLoss| loss.answers >= RESPONSES_MIN && now.since(loss.since) >= hold;
    let is_loss_accepted =
        suspect.as_ref().is_some_and(has_lasted) && suspicion != Some(Suspicion::Emptied);

    let is_due = |entry: &MissingEntry| {
        let has_waited = entry.answers >= RESPONSES_MIN && now.since(entry.since) >= grace;
        let is_past_grace = grace.is_zero() || has_waited;
        entry.agreed || is_loss_accepted || (suspicion.is_none() && is_past_grace)
    };
    let withdraw: BTreeSet<EntityId> =
        missing.iter().filter(|(_, entry)| is_due(entry)).map(|(id, _)| *id).collect();
    missing.retain(|id, _| !withdraw.contains(id));

    let (suspicion, suspect) = if is_loss_accepted { (None, None) } else { (suspicion, suspect) };
    let withdrawn_after = match (suspicion, &suspect) {
        (Some(Suspicion::Emptied), _) => None,
        (Some(_), Some(suspect)) => Some(suspect.since.after(hold)),
        _ => missing.values().map(|entry| entry.since.after(grace)).min(),
    };
    Verdict {
        withdraw,
        hold_new: suspicion == Some(Suspicion::Replaced),
        waiting: pending_withdrawals(answer, &missing, suspicion, withdrawn_after),
        memory: GuardState { missing, suspect },
    }
}

/// Returns the entries that a response lacks, each with one more absence than it had before.
fn count_absences(
    answer: &HarvestedEntries<'_>,
    memory: &GuardState,
    now: Timestamp,
) -> BTreeMap<EntityId, MissingEntry> {
    let newly_missing = MissingEntry { since: now, answers: 0, agreed: false };
    let mut missing = BTreeMap::new();
    for id in answer.kept.keys().filter(|id| !answer.entries.contains_key(id)) {
        let mut entry = memory.missing.get(id).copied().unwrap_or(newly_missing);
        entry.answers = entry.answers.saturating_add(1);
        missing.insert(*id, entry);
    }
    missing
}

/// Returns the reason that the missing entries may be a mistake. Accepted withdrawals are ignored.
fn find_suspicion(
    answer: &HarvestedEntries<'_>,
    missing: &BTreeMap<EntityId, MissingEntry>,
) -> Option<Suspicion> {
    let unaccepted = missing.iter().filter(|(_, entry)| !entry.agreed);
    let unaccepted: Vec<EntityId> = unaccepted.map(|(id, _)| *id).collect();
    if unaccepted.is_empty() {
        return None;
    }

    let lost_datasets = count_datasets(unaccepted.iter().filter_map(|id| answer.kept.get(id)));
    let datasets_before = count_datasets(answer.kept.values());
    let datasets_after = count_datasets(answer.entries.values());
    if answer.entries.is_empty() || (datasets_before > 0 && datasets_after == 0) {
        Some(Suspicion::Emptied)
    } else if !is_suspicious(datasets_before, lost_datasets) {
        None
    } else if answer.new_datasets.saturating_mul(2) >= lost_datasets {
        Some(Suspicion::Replaced)
    } else {
        Some(Suspicion::Shrunk)
    }
}

/// Returns the current loss, continuing `known` if the same entries are missing.
fn continue_loss(
    missing: &BTreeMap<EntityId, MissingEntry>,
    known: Option<&SuspectedLoss>,
    now: Timestamp,
) -> SuspectedLoss {
    let mut hasher = blake3::Hasher::new();
    for (id, _) in missing.iter().filter(|(_, entry)| !entry.agreed) {
        hasher.update(id.as_bytes());
    }
    let set = hasher.finalize().to_hex().to_string();

    match known.filter(|known| known.set == set) {
        Some(known) => SuspectedLoss { answers: known.answers.saturating_add(1), ..known.clone() },
        None => SuspectedLoss { set, since: now, answers: 1 },
    }
}

fn pending_withdrawals(
    answer: &HarvestedEntries<'_>,
    missing: &BTreeMap<EntityId, MissingEntry>,
    suspicion: Option<Suspicion>,
    until: Option<Timestamp>,
) -> Option<Waiting> {
    let since = missing.values().map(|entry| entry.since).min()?;
    Some(Waiting {
        records: missing.len() as u64,
        datasets: count_datasets(missing.keys().filter_map(|id| answer.kept.get(id))),
        since,
        withdrawn_after: until,
        suspicion,
        held_back: 0,
    })
}

fn count_datasets<'a>(kinds: impl Iterator<Item = &'a RecordKind>) -> u64 {
    kinds.map(|kind| u64::from(*kind == RecordKind::Dataset)).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: Duration = Duration::from_secs(60 * 60);
    const GRACE_OF_72_HOURS: Duration = Duration::from_secs(72 * 60 * 60);

    /// A source whose entries follow the guard's verdicts.
    struct SimulatedSource {
        kept: BTreeMap<EntityId, RecordKind>,
        memory: GuardState,
        now: Timestamp,
    }

    fn entries(numbers: impl IntoIterator<Item = u16>) -> BTreeMap<EntityId, RecordKind> {
        let id = |n: u16| {
            let [high, low] = n.to_be_bytes();
            EntityId::from_bytes([high, low, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0])
        };
        numbers.into_iter().map(|n| (id(n), RecordKind::Dataset)).collect()
    }

    impl SimulatedSource {
        fn with_entries(numbers: impl IntoIterator<Item = u16>) -> Self {
            let now = Timestamp::from_millis(1_000_000_000_000);
            Self { kept: entries(numbers), memory: GuardState::default(), now }
        }

        /// Judges a response, and then advances the clock by `pass`.
        fn harvest_then_wait(
            &mut self,
            numbers: impl IntoIterator<Item = u16>,
            pass: Duration,
        ) -> Verdict {
            let entries = entries(numbers);
            let new = entries.keys().filter(|id| !self.kept.contains_key(id)).count();
            let answer =
                HarvestedEntries { kept: &self.kept, entries: &entries, new_datasets: new as u64 };
            let verdict = judge(&answer, &self.memory, GRACE_OF_72_HOURS, self.now);
            self.memory = verdict.memory.clone();
            self.kept.retain(|id, _| !verdict.withdraw.contains(id));
            if !verdict.hold_new {
                self.kept.extend(entries);
            }
            self.now = self.now.after(pass);
            verdict
        }
    }

    #[test]
    fn a_missing_entry_is_withdrawn_after_72_hours() {
        let mut source = SimulatedSource::with_entries(0..100);
        let all_but_one = 1..100;

        for _ in 0..72 / 8 {
            let verdict = source.harvest_then_wait(all_but_one.clone(), 8 * HOUR);
            assert!(verdict.withdraw.is_empty());
            let waiting = verdict.waiting.unwrap();
            assert_eq!(waiting.records, 1);
            assert_eq!(waiting.suspicion, None);
        }

        let verdict = source.harvest_then_wait(all_but_one, HOUR);
        assert_eq!(verdict.withdraw.len(), 1);
        assert_eq!(verdict.waiting, None);
        assert_eq!(verdict.memory, GuardState::default());
    }

    #[test]
    fn a_withdrawal_needs_several_responses_however_long_they_span() {
        let mut source = SimulatedSource::with_entries(0..100);
        for _ in 0..2 {
            assert!(source.harvest_then_wait(1..100, 100 * HOUR).withdraw.is_empty());
        }
        assert_eq!(source.harvest_then_wait(1..100, HOUR).withdraw.len(), 1);
    }

    #[test]
    fn an_entry_that_keeps_reappearing_is_never_withdrawn() {
        let mut source = SimulatedSource::with_entries(0..100);
        for _ in 0..50 {
            assert!(source.harvest_then_wait(1..100, 71 * HOUR).withdraw.is_empty());
            assert_eq!(source.harvest_then_wait(0..100, HOUR).waiting, None);
        }
    }

    #[test]
    fn losing_half_of_the_entries_withdraws_them_only_after_a_week() {
        let mut source = SimulatedSource::with_entries(0..100);

        for _day in 0..7 {
            let verdict = source.harvest_then_wait(0..50, 24 * HOUR);
            assert!(verdict.withdraw.is_empty());
            assert_eq!(verdict.waiting.unwrap().suspicion, Some(Suspicion::Shrunk));
        }

        let after_a_week = source.harvest_then_wait(0..50, HOUR);
        assert_eq!(after_a_week.withdraw.len(), 50);
    }

    #[test]
    fn a_suspicious_loss_that_keeps_changing_withdraws_nothing() {
        let mut source = SimulatedSource::with_entries(0..100);
        for round in 0..100_u16 {
            let from = round % 40;
            assert!(source.harvest_then_wait(from..from + 50, 24 * HOUR).withdraw.is_empty());
        }
        assert_eq!(source.kept.len(), 100);
    }

    #[test]
    fn an_empty_response_withdraws_nothing_until_it_is_accepted() {
        let mut source = SimulatedSource::with_entries(0..3);

        for _day in 0..100 {
            let verdict = source.harvest_then_wait([], 24 * HOUR);
            assert!(verdict.withdraw.is_empty());
            let waiting = verdict.waiting.unwrap();
            assert_eq!(waiting.suspicion, Some(Suspicion::Emptied));
            assert_eq!(waiting.withdrawn_after, None);
        }

        source.memory.agree();
        let accepted = source.harvest_then_wait([], HOUR);
        assert_eq!(accepted.withdraw.len(), 3);
    }

    #[test]
    fn a_catalogue_of_entirely_other_entries_is_held_until_it_is_accepted() {
        let mut source = SimulatedSource::with_entries(0..100);

        let held = source.harvest_then_wait(1000..1100, HOUR);
        assert!(held.hold_new);
        assert!(held.withdraw.is_empty());
        assert_eq!(held.waiting.unwrap().suspicion, Some(Suspicion::Replaced));

        source.memory.agree();
        let accepted = source.harvest_then_wait(1000..1100, HOUR);
        assert!(!accepted.hold_new);
        assert_eq!(accepted.withdraw.len(), 100);
    }

    #[test]
    fn acceptance_covers_only_the_entries_that_were_missing_then() {
        let mut source = SimulatedSource::with_entries(0..100);
        source.harvest_then_wait(0..50, HOUR);
        source.memory.agree();
        let verdict = source.harvest_then_wait(0..10, HOUR);
        assert_eq!(verdict.withdraw.len(), 50, "those agreed to, and not the other forty");
        assert_eq!(verdict.waiting.unwrap().suspicion, Some(Suspicion::Shrunk));
    }

    #[test]
    fn without_a_grace_period_only_a_small_loss_is_withdrawn_at_once() {
        let kept = entries(0..100);
        let grace = Duration::ZERO;
        let now = Timestamp::from_millis(1);

        for (harvested, withdrawn_count) in [(entries(1..100), 1), (entries(0..50), 0)] {
            let response = HarvestedEntries { kept: &kept, entries: &harvested, new_datasets: 0 };
            let verdict = judge(&response, &GuardState::default(), grace, now);
            assert_eq!(verdict.withdraw.len(), withdrawn_count);
        }
    }

    #[test]
    fn a_clock_that_is_wrong_in_either_direction_shortens_no_grace_period() {
        let day = |number: u32| Timestamp::default().after(24 * HOUR * number);
        let one_missing =
            HarvestedEntries { kept: &entries(0..100), entries: &entries(0..99), new_datasets: 0 };
        let mut memory = GuardState::default();

        // The entry goes missing on day 100. The real time is between `earliest` and `latest`.
        for (case, earliest, latest, withdrawn_count) in [
            ("the clock is behind", day(10), day(100), 0),
            ("it is corrected", day(100), day(100), 0),
            ("a day has passed", day(101), day(101), 0),
            ("the clock is ahead", day(101), day(500), 0),
            ("three days have passed", day(103), day(103), 1),
        ] {
            let verdict = judge_between(&one_missing, &memory, GRACE_OF_72_HOURS, earliest, latest);
            assert_eq!(verdict.withdraw.len(), withdrawn_count, "{case}");
            memory = verdict.memory;
        }
    }
}
