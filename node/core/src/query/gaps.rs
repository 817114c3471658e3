//! The records that this node knows it lacks. Every answer that covers several agencies takes its
//! warning from [`Index::gaps`].
//!
//! Invariants:
//! - A gap is reported whatever its cause, and ends by itself when the records arrive.
//! - Records that are on their way to a node that has caught up are no gap until `IN_FLIGHT_MAX`
//!   has passed, so an ordinary publication marks no answer.
//! - An agency that the operator blocks, or whose records the council deleted, is no gap.

use core::time::Duration;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use dela_catalogue::cause::from_message;
use dela_catalogue::language::words;
use dela_protocol::catalogue::Catalogue;
use dela_protocol::federation::{Admittance, Standing};
use dela_protocol::head::Head;
use dela_protocol::id::AgencyId;
use dela_protocol::record::Position;
use dela_tables::Sentence;
use tokio::time::{Instant, sleep};

use super::{Index, IndexError, printable};
use crate::control::status::DriverStatus;
use crate::tasks::{Backoff, Work};

/// How long announced records may take to arrive. They normally take less than a second.
const IN_FLIGHT_MAX: Duration = Duration::from_secs(10);

/// How often the records in flight are timed.
const TIMED_EVERY: Duration = Duration::from_millis(500);

/// How many agencies a message names.
const NAMED_MAX: usize = 5;

/// The longest name in a message. Any member can choose its name.
const NAME_CHARS_MAX: usize = 100;

/// The indexer retries by itself, so the backoff only spaces the reports.
static INDEXING: Work = Work {
    id: "search-index",
    what: words("uppdatera sökindexet", "update the search index"),
    backoff: Backoff::new(Duration::from_secs(5), Duration::from_secs(60)),
};

/// The reason why this node lacks records.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum GapReason {
    /// They are being fetched or verified.
    CatchingUp,
    /// The agency is a member, but the node has not yet compared catalogues with a peer.
    NotReceived,
    /// The agency is suspended, and nothing is accepted from it.
    Suspended,
    /// The node accepts no records while its disk is nearly full.
    LowDisk,
    /// The agency exceeds a quota.
    OverQuota,
    /// No peer delivers them.
    Withheld,
    /// A removal has erased lists of files, and their replacements have not arrived.
    FileLists,
    /// The clock is so wrong that the node rejects new records.
    Clock,
    /// The node has them, but cannot write its search index.
    NotIndexed,
}

impl GapReason {
    /// Returns its name in the API.
    pub const fn code(self) -> &'static str {
        match self {
            Self::CatchingUp => "catching-up",
            Self::NotReceived => "not-received",
            Self::Suspended => "suspended",
            Self::LowDisk => "low-disk",
            Self::OverQuota => "over-quota",
            Self::Withheld => "withheld",
            Self::FileLists => "file-lists",
            Self::Clock => "clock",
            Self::NotIndexed => "not-indexed",
        }
    }

    /// Returns a few words in Swedish and in English.
    const fn words(self) -> (&'static str, &'static str) {
        match self {
            Self::CatchingUp => ("hämtas just nu", "still being fetched"),
            Self::NotReceived => ("ännu inte mottagna", "not received yet"),
            Self::Suspended => ("avstängd medlem", "suspended member"),
            Self::LowDisk => ("ont om lagringsutrymme här", "low disk space here"),
            Self::OverQuota => ("över sin kvot", "over its quota"),
            Self::Withheld => ("går inte att hämta", "cannot be fetched"),
            Self::FileLists => ("listor över filer saknas", "lists of files are missing"),
            Self::Clock => ("klockan går fel här", "wrong clock here"),
            Self::NotIndexed => ("sökningen kan inte uppdateras", "search cannot be updated"),
        }
    }
}

/// Records that this node lacks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct Gap {
    /// Their agency, or `None` if they may be any agency's.
    pub agency: Option<AgencyId>,
    /// The reason.
    pub reason: GapReason,
}

/// The times for which records have been in flight.
#[derive(Debug, Default)]
pub(super) struct Arrivals {
    /// For each agency that is being fetched, the position of its last complete catalogue, and the
    /// time since which the node has waited for a newer one.
    waiting: BTreeMap<Option<AgencyId>, (Option<Position>, Instant)>,
    /// The time of the first comparison with a peer.
    compared_at: Option<Instant>,
    /// Whether the node has had all that its peers announce, at some time since its start.
    has_caught_up: bool,
    /// The time since which the node has had no peer, although there are other members.
    isolated_since: Option<Instant>,
}

/// The result of comparing catalogues with the connected peers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Comparison {
    NotMade,
    Different,
    Same,
}

impl Arrivals {
    /// Takes the gaps that exist at `now`, each with the position of the catalogue that the node
    /// has. Returns those to report.
    fn update(
        &mut self,
        gaps: &[(Gap, Option<Position>)],
        comparison: Comparison,
        now: Instant,
    ) -> Vec<Gap> {
        // The wait for an agency starts again whenever a newer catalogue of it has arrived.
        let waiting_before = core::mem::take(&mut self.waiting);
        for (gap, position) in gaps.iter().filter(|(gap, _)| gap.reason == GapReason::CatchingUp) {
            let waiting_since = match waiting_before.get(&gap.agency) {
                Some((position_before, since)) if position_before == position => *since,
                _ => now,
            };
            self.waiting.insert(gap.agency, (*position, waiting_since));
        }

        if comparison != Comparison::NotMade {
            // After a difference, the peer's heads take a moment to arrive.
            let compared_at = *self.compared_at.get_or_insert(now);
            let knows_all_heads =
                comparison == Comparison::Same || now - compared_at >= IN_FLIGHT_MAX;
            self.has_caught_up |= knows_all_heads && self.waiting.is_empty();
        }
        let is_late = |gap: &Gap| {
            self.waiting.get(&gap.agency).is_some_and(|(_, since)| now - *since >= IN_FLIGHT_MAX)
        };
        let is_reported = |gap: &Gap| match gap.reason {
            GapReason::CatchingUp => !self.has_caught_up || is_late(gap),
            // If the peers announce nothing for a member, it has published nothing.
            GapReason::NotReceived => !self.has_caught_up,
            _ => true,
        };
        gaps.iter().map(|(gap, _)| *gap).filter(is_reported).collect()
    }
}

/// Returns whether the driver fetches more agencies than can be named. The store learns of a head only
/// with its first records, so only the driver counts the others.
fn is_behind_on_unknown_agency(live: &DriverStatus, catalogues: &[Arc<Catalogue>]) -> bool {
    let announced = catalogues.iter().filter(|catalogue| catalogue.claimed.is_some());
    let mut known: BTreeSet<AgencyId> =
        announced.map(|catalogue| catalogue.id()).chain(live.throttled.keys().copied()).collect();
    known.retain(|agency| !live.withheld.contains(agency));
    live.behind > known.len() as u64
}

impl Index {
    /// Returns the records that this node knows it lacks. Does not read the disk.
    pub fn gaps(&self) -> Vec<Gap> {
        let indexed = self.parts.indexer.indexed();
        let catalogues = self.catalogues();
        let live = self.driver_status();
        let mut gaps = self.gaps_of_agencies(&live, &catalogues);

        let is_index_behind = indexed.failure.is_some() && indexed.change < live.last_change;
        let general_gaps = [
            (is_behind_on_unknown_agency(&live, &catalogues), GapReason::CatchingUp),
            (live.is_out_of_step, GapReason::Clock),
            (is_index_behind, GapReason::NotIndexed),
        ];
        for (applies, reason) in general_gaps {
            if applies {
                gaps.push((Gap { agency: None, reason }, None));
            }
        }

        let comparison = match live.peers.iter().filter_map(|peer| peer.same_root).max() {
            None => Comparison::NotMade,
            Some(false) => Comparison::Different,
            Some(true) => Comparison::Same,
        };
        let is_other_member = |agency: &AgencyId| {
            *agency != self.own() && live.council.admittance(agency) == Admittance::Full
        };
        let is_isolated = live.peers.is_empty()
            && catalogues.iter().any(|catalogue| is_other_member(&catalogue.id()));
        drop(live);

        let mut arrivals = self.caches.arrivals.lock();
        arrivals.isolated_since =
            is_isolated.then(|| arrivals.isolated_since.unwrap_or_else(Instant::now));
        arrivals.update(&gaps, comparison, Instant::now())
    }

    /// Returns for how long the node has had no peer, if it holds catalogues of other members.
    pub(crate) fn isolated_for(&self) -> Option<Duration> {
        self.caches.arrivals.lock().isolated_since.map(|since| since.elapsed())
    }

    /// Returns the gaps that may concern some agencies, or all gaps if `agencies` is empty.
    pub fn gaps_among(&self, agencies: &[AgencyId]) -> Vec<Gap> {
        let has_others = agencies.iter().any(|agency| *agency != self.own());
        let mut gaps = self.gaps();
        gaps.retain(|gap| match gap.agency {
            _ if agencies.is_empty() => true,
            Some(agency) => agencies.contains(&agency),
            None => has_others || gap.reason == GapReason::NotIndexed,
        });
        gaps
    }

    /// Fails while a new or restored node lacks whole catalogues that it expects soon. A harvester
    /// would take their datasets for deleted.
    pub fn demand_first_sync(&self, gaps: &[Gap]) -> Result<(), IndexError> {
        if self.caches.arrivals.lock().has_caught_up {
            return Ok(());
        }
        let expected = gaps
            .iter()
            .filter(|gap| matches!(gap.reason, GapReason::CatchingUp | GapReason::NotReceived));
        let is_absent = |agency: &AgencyId| {
            let catalogue = self.reader().catalogue(agency);
            catalogue.is_none_or(|catalogue| catalogue.head.is_none() || !catalogue.is_checked())
        };
        let absent = expected.filter_map(|gap| gap.agency).find(is_absent);
        match absent {
            Some(agency) => Err(IndexError::Incomplete(agency)),
            None => Ok(()),
        }
    }

    /// Runs for as long as it is polled. It times the records in flight, whose time would otherwise
    /// begin with the first request, and reports the failures of the search indexer's thread.
    pub(crate) async fn watch_gaps(self) {
        let reporter = INDEXING.reporter();
        let mut report_at = Instant::now();
        loop {
            self.gaps();
            if report_at <= Instant::now() {
                let indexed = self.parts.indexer.indexed().failure.map_or(Ok(()), Err);
                report_at = Instant::now() + reporter.record(indexed).unwrap_or_default();
            }
            sleep(TIMED_EVERY).await;
        }
    }

    fn gaps_of_agencies(
        &self,
        live: &DriverStatus,
        catalogues: &[Arc<Catalogue>],
    ) -> Vec<(Gap, Option<Position>)> {
        let mut agencies: BTreeMap<AgencyId, Option<&Catalogue>> = BTreeMap::new();
        let members = live.council.members().map(|(agency, _)| agency);
        let known = members.chain(live.throttled.keys()).chain(&live.withheld);
        agencies.extend(known.map(|agency| (*agency, None)));
        agencies.extend(catalogues.iter().map(|catalogue| (catalogue.id(), Some(&**catalogue))));

        let gaps = agencies.into_iter().filter_map(|(agency, catalogue)| {
            let reason = if agency == self.own() {
                live.is_recovering().then_some(GapReason::CatchingUp)
            } else {
                gap_reason(live, &agency, catalogue)
            };
            let position =
                catalogue.and_then(|catalogue| catalogue.head.as_ref()).map(Head::position);
            Some((Gap { agency: Some(agency), reason: reason? }, position))
        });
        gaps.collect()
    }

    /// Returns a sentence that names the agencies and the reasons, unless `gaps` is empty.
    pub fn gap_message(&self, gaps: &[Gap]) -> Result<Option<Sentence>, IndexError> {
        if gaps.is_empty() {
            return Ok(None);
        }
        let mut named = BTreeSet::new();
        for gap in gaps.iter().take(NAMED_MAX) {
            let name = gap.agency.map(|agency| self.name_or_card(&agency)).transpose()?;
            named.insert((name, gap.reason));
        }

        let mut swedish = Vec::new();
        let mut english = Vec::new();
        for (name, reason) in &named {
            let (in_swedish, in_english) = reason.words();
            let name = name.as_deref();
            swedish.push(format!("{} ({in_swedish})", name.unwrap_or("vissa organisationer")));
            english.push(format!("{} ({in_english})", name.unwrap_or("some agencies")));
        }
        let more = gaps.len().saturating_sub(NAMED_MAX);
        if more > 0 {
            swedish.push(format!("och {more} till"));
            english.push(format!("and {more} more"));
        }

        Ok(Some(Sentence {
            swedish: format!(
                "Webbplatsen saknar uppgifter från {}, så listor och summor kan vara ofullständiga \
                 eller inaktuella.",
                swedish.join(", ")
            ),
            english: format!(
                "This site lacks records from {}, so lists and sums may be incomplete or out of \
                 date.",
                english.join(", ")
            ),
        }))
    }

    /// Returns an agency's name. The profile may be among the missing records, so the card that the
    /// council admitted takes its place.
    fn name_or_card(&self, agency: &AgencyId) -> Result<String, IndexError> {
        let profile = self.profile(agency)?;
        let council = self.live_federation();
        let member = if profile.names.is_empty() { council.member(agency) } else { None };
        let name = member.map_or(&profile.name, |member| &member.card.statement().name);
        Ok(printable(name, NAME_CHARS_MAX))
    }
}

/// Returns the reason why the node lacks records of another agency, if it does.
fn gap_reason(
    live: &DriverStatus,
    agency: &AgencyId,
    catalogue: Option<&Catalogue>,
) -> Option<GapReason> {
    let admittance = live.council.admittance(agency);
    if live.policy.blocks(agency) || matches!(admittance, Admittance::Hidden | Admittance::None) {
        return None;
    }
    let is_complete = catalogue.is_some_and(Catalogue::is_complete);
    if admittance == Admittance::Frozen && !is_complete {
        // An agency that was revoked without a head had no records to keep.
        let member = live.council.member(agency)?;
        return (member.standing == Standing::Suspended).then_some(GapReason::Suspended);
    }

    if let Some(throttled) = live.throttled.get(agency) {
        let soon = dela_os::clock::now().after(IN_FLIGHT_MAX);
        return Some(match throttled.until {
            Some(until) if until <= soon => GapReason::CatchingUp,
            _ if from_message::is_low_on_disk(throttled) => GapReason::LowDisk,
            _ => GapReason::OverQuota,
        });
    }

    if live.withheld.contains(agency) {
        return Some(GapReason::Withheld);
    }
    let Some(catalogue) =
        catalogue.filter(|catalogue| catalogue.head.is_some() || catalogue.claimed.is_some())
    else {
        return Some(GapReason::NotReceived);
    };
    if !is_complete || !catalogue.is_checked() {
        return Some(GapReason::CatchingUp);
    }
    super::agencies::lacks_erased_records(catalogue).then_some(GapReason::FileLists)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn gap_at_sequence(reason: GapReason, seq: u64) -> (Gap, Option<Position>) {
        let agency = Some(AgencyId::from_bytes([1; 32]));
        (Gap { agency, reason }, Some(Position { epoch: 0, seq }))
    }

    #[test]
    fn records_in_flight_are_a_gap_only_after_ten_seconds_without_progress() {
        let mut arrivals = Arrivals::default();
        let start = Instant::now();
        let mut reported_at_second = |second, gaps: &[_]| {
            arrivals.update(gaps, Comparison::Same, start + Duration::from_secs(second)).len()
        };
        assert_eq!(reported_at_second(0, &[]), 0);

        let stalled = [gap_at_sequence(GapReason::CatchingUp, 1)];
        assert_eq!(reported_at_second(1, &stalled), 0);
        assert_eq!(reported_at_second(10, &stalled), 0);
        assert_eq!(reported_at_second(11, &stalled), 1);

        for sequence in 2..10 {
            let advancing = [gap_at_sequence(GapReason::CatchingUp, sequence)];
            assert_eq!(reported_at_second(sequence * 9, &advancing), 0);
        }

        let not_in_flight = [gap_at_sequence(GapReason::LowDisk, 10)];
        assert_eq!(reported_at_second(90, &not_in_flight), 1);
    }

    #[test]
    fn a_node_reports_every_gap_at_once_until_it_has_caught_up() {
        let mut arrivals = Arrivals::default();
        let start = Instant::now();

        for (second, reason, comparison, reported_count) in [
            (60, GapReason::NotReceived, Comparison::NotMade, 1),
            (61, GapReason::NotReceived, Comparison::Different, 1),
            (62, GapReason::CatchingUp, Comparison::Same, 1),
            // Ten seconds after its first comparison, with nothing in flight, it has caught up.
            (71, GapReason::NotReceived, Comparison::Different, 0),
            (72, GapReason::NotReceived, Comparison::NotMade, 0),
        ] {
            let now = start + Duration::from_secs(second);
            let reported = arrivals.update(&[gap_at_sequence(reason, 1)], comparison, now);
            assert_eq!(reported.len(), reported_count, "at second {second}");
        }
    }
}
