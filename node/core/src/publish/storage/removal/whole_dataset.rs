//! Retracts the files of withdrawn and restricted datasets.
//!
//! The record that withdraws a dataset's list of files does not reach a node that is low on disk,
//! nor any node while the agency is suspended or after it has moved. A retraction does. It deletes
//! nothing here, so the files stay in the trash.
//!
//! Invariant: a list that this node has just signed is never retracted.

use std::collections::BTreeMap;

use dela_os::clock::now;
use dela_protocol::edition::Editions;
use dela_protocol::id::EntityId;
use dela_protocol::record::RecordKind;
use dela_protocol::removal::retraction::Retraction;
use dela_protocol::time::Timestamp;
use dela_store::FileList;

use crate::publish::storage::own_files::OwnFiles;
use crate::publish::{PublishError, PublishGuard, Publisher};

/// The datasets whose lists of files a publication replaces, with the time of each present list.
pub(crate) type ReplacedLists = BTreeMap<EntityId, Timestamp>;

impl OwnFiles {
    /// Returns the kind and the time of the record about a dataset's list of files.
    fn list_record(
        &self,
        dataset: &EntityId,
    ) -> Result<Option<(RecordKind, Timestamp)>, PublishError> {
        Ok(match self.index.reader().file_list(&self.index.own(), dataset)? {
            Some(FileList::Signed(record)) => Some((record.kind(), record.issued_at())),
            _ => None,
        })
    }

    /// Returns the times of these datasets' lists, before a publication replaces them.
    pub(crate) fn replaced_lists(
        &self,
        datasets: impl Iterator<Item = EntityId>,
    ) -> Result<ReplacedLists, PublishError> {
        let time_of = |dataset: EntityId| {
            Ok((dataset, self.list_record(&dataset)?.map_or_default(|(_, at)| at)))
        };
        datasets.map(time_of).collect()
    }

    /// Retracts the withdrawn ones among these lists, and exempts the others.
    fn follow_lists(&self, lists: &ReplacedLists) -> Result<(), PublishError> {
        let mut retractions = Vec::new();
        let mut still_shared = Vec::new();
        for (dataset, earlier_list_at) in lists {
            match self.list_record(dataset)? {
                Some((RecordKind::Withdrawal, at)) => {
                    // The clock may have been set back since the earlier list.
                    retractions.push(Retraction::of_dataset(*dataset, at.max(*earlier_list_at)));
                }
                Some((_, at)) => still_shared.push((*dataset, at)),
                None => {}
            }
        }

        if retractions.is_empty() && self.own_removals().is_none() {
            return Ok(());
        }
        Ok(self.change_removals(|set| {
            set.retract(&retractions, now());
            for (dataset, signed_at) in &still_shared {
                set.exempt_list(*dataset, *signed_at, now());
            }
        })?)
    }
}

impl PublishGuard {
    /// Brings the retractions in step with lists that were just published.
    pub(crate) async fn retract_lists(&self, lists: ReplacedLists) -> Result<(), PublishError> {
        if lists.is_empty() {
            return Ok(());
        }
        self.blocking(move |this| this.own_files.follow_lists(&lists)).await?;
        if !self.publisher.index.reader().removals().is_stored(&self.publisher.index.own()) {
            self.publisher.save_removals().await?;
        }
        Ok(())
    }

    /// Retracts all withdrawn lists, including those of earlier releases, and any whose retraction
    /// a crash prevented.
    pub(crate) async fn retract_withdrawn_lists(&self) -> Result<(), PublishError> {
        let lists = self.blocking(|Publisher { index, .. }| {
            let mut lists = ReplacedLists::new();
            for record in index.reader().records_of_kind(&index.own(), RecordKind::Withdrawal) {
                let record = record?;
                let iri = record.iri().ok().flatten();
                let dataset = iri.as_deref().and_then(Editions::dataset_of);
                lists.extend(dataset.map(|dataset| (dataset, record.issued_at())));
            }
            Ok(lists)
        });
        self.retract_lists(lists.await?).await
    }
}
