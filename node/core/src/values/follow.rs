//! Keeps the ledger's list of files in step with the catalogues, the council and the policy.
//!
//! The search index lists the datasets that have tables, so no catalogue is scanned. The change log
//! then shows which of the known ones must be looked at again.
//!
//! Invariant: a dataset whose files cannot be determined has no values until they can.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::Arc;
use std::time::Duration;

use dela_catalogue::language::words;
use dela_protocol::edition::Editions;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::limits::SMALL_FILE_BYTES_MAX;
use dela_protocol::table_schema::FileSchemas;

use super::Shared;
use super::ledger::Source;
use crate::files::availability::servable_editions;
use crate::files::cache::{DatasetRef, Revision};
use crate::files::tables::{instructions, usable_editions};
use crate::query::{Index, IndexError};
use crate::tasks::{Backoff, Work};

/// How long changes gather after a pass. They come by the thousand when a catalogue arrives.
const BURST: Duration = Duration::from_millis(250);

/// The pause before datasets whose files are unknown are looked at again.
const RETRY: Duration = Duration::from_secs(2);

static LISTING: Work = Work {
    id: "searchable-values",
    what: words("göra tabellernas värden sökbara", "make the values in tables searchable"),
    backoff: Backoff::new(RETRY, Duration::from_secs(60)),
};

/// The most changes that are read from the log. After more, every known dataset is looked at.
const CHANGES_MAX: usize = 20_000;

/// The most datasets with tables that are followed: four times all of Sweden's datasets.
const DATASETS_MAX: usize = 100_000;

#[derive(Debug, Default)]
struct Follower {
    /// The state of the node at the last pass.
    seen: Option<Revision>,
    /// For each dataset, its agency and the records that decide its files.
    datasets: BTreeMap<EntityId, (AgencyId, Vec<EntityId>)>,
    /// The datasets whose files could not be determined.
    unknown: BTreeSet<EntityId>,
}

pub(super) async fn run(shared: &Arc<Shared>) {
    let mut live = shared.index.live();
    let mut follower = Follower::default();
    let reporter = LISTING.reporter();
    loop {
        let pass = shared.blocking(move |shared| {
            let is_current = follower.pass(shared).map_err(io::Error::other)?;
            // After a failure the follower starts again, which repeats the deletions.
            shared.ledger().take_failure()?;
            Ok((follower, is_current))
        });
        let pass = pass.await;
        tokio::time::sleep(BURST).await;
        let is_current;
        (follower, is_current) = match pass {
            Ok(result) => {
                reporter.succeeded();
                result
            }
            Err(error) => {
                tokio::time::sleep(reporter.failed(&error)).await;
                (Follower::default(), false)
            }
        };
        if !is_current {
            continue;
        }

        let Some(seen) = &follower.seen else { continue };
        let changed = async { live.wait_for(|live| !seen.is_current(live)).await.is_ok() };
        tokio::select! {
            is_running = changed => if !is_running { return },
            () = tokio::time::sleep(RETRY), if !follower.unknown.is_empty() => {}
        }
    }
}

impl Follower {
    /// Updates the ledger. Returns whether the search index had listed every dataset. Blocks.
    fn pass(&mut self, shared: &Shared) -> Result<bool, IndexError> {
        let index = &shared.index;
        // The first pass deletes the values of all files that it does not find.
        if self.seen.is_none() && !index.is_ready()? {
            return Ok(false);
        }

        let (revision, has_same_rules) = {
            let live = index.driver_status();
            (Revision::of(&live), self.seen.as_ref().is_some_and(|seen| seen.has_same_rules(&live)))
        };
        let is_current = index.search_behind()? == 0;
        let with_tables = index.datasets_with_tables(DATASETS_MAX)?;

        let mut due = self.changed_datasets(index, has_same_rules)?;
        due.append(&mut self.unknown);
        let has_tables = |dataset: &EntityId| with_tables.binary_search(dataset).is_ok();
        due.extend(self.datasets.keys().filter(|dataset| !has_tables(dataset)));
        due.extend(with_tables.iter().filter(|dataset| !self.datasets.contains_key(*dataset)));

        for dataset in due {
            self.update_dataset(shared, dataset, has_tables(&dataset));
        }

        let is_first_pass = self.seen.replace(revision).is_none();
        if is_first_pass {
            shared.ledger().remove_unlisted(|dataset| self.datasets.contains_key(dataset));
        }
        shared.has_work.notify_one();
        Ok(is_current)
    }

    /// Gives the ledger a dataset's present files, and notes the records that decide them.
    fn update_dataset(&mut self, shared: &Shared, dataset: EntityId, has_tables: bool) {
        let index = &shared.index;
        let known_agency = self.datasets.remove(&dataset).map(|(agency, _)| agency);
        let Some(agency) = known_agency.or_else(|| index.reader().agency_of(&dataset)) else {
            return;
        };

        let dataset_ref = DatasetRef { agency, dataset };
        let sources = servable_sources(index, dataset_ref);
        if sources.is_none() && has_tables {
            self.unknown.insert(dataset);
        }

        let sources = sources.unwrap_or_default();
        if has_tables || !sources.is_empty() {
            let schemas = sources.iter().map(|source| FileSchemas::iri(&dataset, &source.name));
            let iris = schemas.chain([Editions::iri(&dataset)]);
            let records = iris.map(|iri| EntityId::of(&agency, &iri)).chain([dataset]);
            self.datasets.insert(dataset, (agency, records.collect()));
        }
        shared.ledger().list(dataset_ref, &sources);
    }

    /// Returns the known datasets whose files may have changed since the last pass.
    fn changed_datasets(
        &self,
        index: &Index,
        has_same_rules: bool,
    ) -> Result<BTreeSet<EntityId>, IndexError> {
        let all = || self.datasets.keys().copied().collect();
        let Some(seen) = &self.seen else { return Ok(all()) };
        if !has_same_rules || self.datasets.is_empty() {
            return Ok(all());
        }

        let changes = index.reader().changes_after(seen.last_change, CHANGES_MAX)?;
        let has_gap = changes.first().is_some_and(|first| first.number > seen.last_change + 1);
        if has_gap || changes.len() >= CHANGES_MAX {
            return Ok(all());
        }

        let changed: BTreeSet<EntityId> = changes.iter().map(|change| change.entity).collect();
        let mut datasets = BTreeSet::new();
        for (dataset, (_, records)) in &self.datasets {
            if records.iter().any(|record| changed.contains(record)) {
                datasets.insert(*dataset);
            }
        }
        Ok(datasets)
    }
}

/// Returns the editions of a dataset's servable files with tables, the newest first, if they are
/// known. A small file is always read again, so it needs only the newest.
fn servable_sources(index: &Index, named: DatasetRef) -> Option<Vec<Source>> {
    let is_listed = index.marks(&named.agency).ok()?.is_listed(&named.dataset);
    let mut sources = Vec::new();
    for file in servable_editions(index, named)? {
        let Some(newest) = file.newest().filter(|edition| !edition.tables.is_empty()) else {
            continue;
        };
        // A leaf may go on using an earlier edition of another agency's large file.
        let may_use_earlier = newest.bytes > SMALL_FILE_BYTES_MAX
            && named.agency != index.own()
            && index.topology().is_hub != Some(true);
        let editions = if may_use_earlier {
            usable_editions(index, named, &file).ok()?
        } else {
            core::slice::from_ref(newest)
        };
        for edition in editions {
            let how = instructions(index, named, &file.name, edition).ok()?;
            let name = file.name.clone();
            let key = how.key();
            sources.push(Source {
                named,
                name,
                edition: edition.file,
                bytes: edition.bytes,
                key,
                is_listed,
            });
        }
    }
    Some(sources)
}
