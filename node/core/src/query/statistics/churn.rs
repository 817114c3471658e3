//! Change statistics: the numbers of new, updated and withdrawn records.
//!
//! The change log records that an entity changed, but not how. The kind of change is derived when
//! it is counted. An entity that is now withdrawn counts as a withdrawal. Of the rest, the number
//! of new records is the catalogue's growth plus its losses.
//!
//! Invariants: each change is counted once, even after a crash. Records do not count as new merely
//! because this node fetched them on first seeing the agency or after losing its store.

use std::collections::{BTreeMap, BTreeSet};

use dela_protocol::api::HistoryPoint;
use dela_protocol::catalogue::Catalogue;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::record::RecordKind;

use super::history::{Churn, LogPosition, Today};
use crate::query::quality::point;
use crate::query::{Index, IndexError};

/// The batch size for reading the change log. Each change takes 64 bytes of memory, and may need a
/// lookup.
const CHANGES_PER_STEP: usize = 10_000;

/// The numbers of an agency's entities that changed in a range of the log.
#[derive(Debug, Clone, Copy, Default)]
struct AgencyChurn {
    /// Changed entities that are now live.
    live: u64,
    /// Changed entities that are now withdrawn.
    withdrawn: u64,
}

/// Derives the numbers of created, changed and withdrawn records for a catalogue whose size went
/// from `before` to `after`.
fn churn_of(before: u64, after: u64, seen: AgencyChurn) -> Churn {
    let grown = after.saturating_sub(before);
    let shrunk = before.saturating_sub(after);
    // New records account for the growth and replace the withdrawn ones. Any further shrinkage had
    // no withdrawals, which happens when an agency starts a new epoch.
    let created = grown.saturating_add(seen.withdrawn).saturating_sub(shrunk);
    let withdrawn = seen.withdrawn.max(shrunk);
    Churn { created, withdrawn, changed: seen.live.saturating_sub(created) }
}

impl Index {
    /// Returns the statistics of all catalogues for `date`. `since` is the log position of the
    /// previous count, and `sizes_before` has the size of each complete catalogue at that time.
    pub fn today(
        &self,
        date: &str,
        since: Option<LogPosition>,
        sizes_before: &BTreeMap<AgencyId, u64>,
    ) -> Result<Today, IndexError> {
        self.demand_ready()?;
        let (catalogues, through) = self.parts.reader.catalogues_through();
        let counted_through = LogPosition { origin: self.parts.reader.origin(), through };

        // Counting restarts if the position belongs to another log, or the log has pruned changes
        // that were not counted.
        let first = self.parts.reader.first_change()?;
        let since = since.filter(|since| {
            let is_in_this_log = since.origin == counted_through.origin && since.through <= through;
            let is_pruned = since.through.saturating_add(1) < first;
            is_in_this_log && !is_pruned
        });
        let changed_entities = match since {
            Some(since) => self.count_changed(since.through, through, sizes_before)?,
            None => BTreeMap::new(),
        };

        let mut total_churn = since.map(|_| Churn::default());
        let mut points = Vec::with_capacity(catalogues.len() + 1);
        for catalogue in &catalogues {
            let id = catalogue.id();
            let churn = if since.is_some()
                && is_whole(catalogue)
                && let Some(before) = sizes_before.get(&id)
            {
                let changed_entities = changed_entities.get(&id).copied().unwrap_or_default();
                Some(churn_of(*before, catalogue.live_count, changed_entities))
            } else {
                None
            };
            total_churn = total_churn.map(|total_churn| total_churn.and(churn.unwrap_or_default()));
            let state = HistoryPoint {
                records: is_whole(catalogue).then_some(catalogue.live_count),
                ..point(date, &self.tally(Some(&id))?)
            };
            points.push((Some(id), with_churn(state, churn)));
        }

        let federation = HistoryPoint {
            agencies: Some(catalogues.len() as u64),
            records: Some(catalogues.iter().map(|catalogue| catalogue.live_count).sum()),
            ..point(date, &self.tally(None)?)
        };
        points.insert(0, (None, with_churn(federation, total_churn)));
        Ok(Today { counted: counted_through, points })
    }

    /// Counts the changed entities of the agencies in `sizes_before`, in a range of the change log.
    fn count_changed(
        &self,
        after: u64,
        through: u64,
        sizes_before: &BTreeMap<AgencyId, u64>,
    ) -> Result<BTreeMap<AgencyId, AgencyChurn>, IndexError> {
        let mut churn_by_agency: BTreeMap<AgencyId, AgencyChurn> = BTreeMap::new();
        let mut after = after;
        while after < through {
            let changes = self.parts.reader.changes_after(after, CHANGES_PER_STEP)?;
            let Some(last) = changes.last() else { break };
            after = last.number;
            let of_interest = changes
                .iter()
                .filter(|change| {
                    change.number <= through && sizes_before.contains_key(&change.agency)
                })
                .map(|change| (change.agency, change.entity));
            let distinct: BTreeSet<(AgencyId, EntityId)> = of_interest.collect();
            for (agency, entity) in distinct {
                let Some(record) = self.parts.reader.newest(&entity)? else { continue };
                let churn = churn_by_agency.entry(agency).or_default();
                match record.kind() {
                    RecordKind::Withdrawal => churn.withdrawn += 1,
                    _ => churn.live += 1,
                }
            }
        }
        Ok(churn_by_agency)
    }
}

/// Returns whether the node has held the complete catalogue, so that further records count as new.
const fn is_whole(catalogue: &Catalogue) -> bool {
    catalogue.head.is_some()
}

fn with_churn(point: HistoryPoint, churn: Option<Churn>) -> HistoryPoint {
    HistoryPoint {
        created: churn.map(|churn| churn.created),
        changed: churn.map(|churn| churn.changed),
        withdrawn: churn.map(|churn| churn.withdrawn),
        ..point
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_untouched_catalogue_has_no_churn() {
        let churn = churn_of(10, 10, AgencyChurn { live: 0, withdrawn: 0 });
        assert_eq!(churn, Churn { created: 0, changed: 0, withdrawn: 0 });
    }

    #[test]
    fn growth_counts_as_created_and_the_rest_as_changed() {
        let grown = churn_of(10, 13, AgencyChurn { live: 5, withdrawn: 0 });
        assert_eq!(grown, Churn { created: 3, changed: 2, withdrawn: 0 });

        let shrunk = churn_of(10, 8, AgencyChurn { live: 1, withdrawn: 2 });
        assert_eq!(shrunk, Churn { created: 0, changed: 1, withdrawn: 2 });
    }

    #[test]
    fn records_that_make_up_for_withdrawals_count_as_created() {
        let churn = churn_of(10, 10, AgencyChurn { live: 2, withdrawn: 2 });
        assert_eq!(churn, Churn { created: 2, changed: 0, withdrawn: 2 });
    }

    #[test]
    fn a_record_created_and_withdrawn_between_counts_is_both() {
        let churn = churn_of(10, 10, AgencyChurn { live: 0, withdrawn: 1 });
        assert_eq!(churn, Churn { created: 1, changed: 0, withdrawn: 1 });
    }

    #[test]
    fn a_loss_without_withdrawals_counts_as_withdrawn() {
        // An agency started a new epoch and republished three of its ten records.
        let churn = churn_of(10, 3, AgencyChurn { live: 3, withdrawn: 0 });
        assert_eq!(churn, Churn { created: 0, changed: 3, withdrawn: 7 });
    }
}
