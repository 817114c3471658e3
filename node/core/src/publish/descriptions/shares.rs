//! Ownership of entries: those that each source manages, and the rest, which are published
//! manually.
//!
//! Invariants:
//! - If two sources have the same entity, the agency's own catalogue provides its description before
//!   a listed one, and otherwise the older source.
//! - An entry that a source manages is withdrawn only by that source, and only if no other source
//!   has it.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use dela_protocol::id::EntityId;
use dela_protocol::record::Statement;
use parking_lot::RwLock;

use crate::publish::{PublishError, Publisher};

/// The entries that each source owns, in the order in which the sources were added. Clones share
/// their state.
#[derive(Debug, Clone, Default)]
pub struct Shares {
    shares: Arc<RwLock<Vec<Share>>>,
    /// Incremented whenever the kind of a source changes.
    revision: Arc<AtomicU64>,
}

/// Whose entries a source has, and what happens to their linked files.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum ShareKind {
    /// The agency's own.
    #[default]
    Own,
    /// Listed, with their files.
    Copied,
    /// Listed. Their files stay, but are not fetched until a person resumes the restored source.
    Waiting,
    /// Listed, without their files.
    Described,
}

#[derive(Debug, Clone)]
struct Share {
    source: String,
    entities: Arc<BTreeSet<EntityId>>,
    kind: ShareKind,
}

impl Shares {
    /// Sets the entries that a source owns. An unknown source is added as the newest.
    pub fn set(&self, source: &str, entities: Arc<BTreeSet<EntityId>>) {
        let mut shares = self.shares.write();
        match shares.iter_mut().find(|share| share.source == source) {
            Some(share) => share.entities = entities,
            None => {
                shares.push(Share { source: source.to_owned(), entities, kind: ShareKind::Own });
            }
        }
    }

    /// Sets the kind of a known source.
    pub(crate) fn set_kind(&self, source: &str, kind: ShareKind) {
        let mut shares = self.shares.write();
        if let Some(share) =
            shares.iter_mut().find(|share| share.source == source && share.kind != kind)
        {
            share.kind = kind;
            self.revision.fetch_add(1, Ordering::Relaxed);
        }
    }

    pub(crate) fn revision(&self) -> u64 {
        self.revision.load(Ordering::Relaxed)
    }

    /// Returns the sources, each before those that it takes precedence over.
    fn in_order(&self) -> Vec<Share> {
        let mut shares = self.shares.read().clone();
        shares.sort_by_key(|share| share.kind != ShareKind::Own);
        shares
    }

    /// Returns the entries of the sources of these kinds.
    pub(crate) fn of_kind(&self, is_wanted: impl Fn(ShareKind) -> bool) -> SourceEntities {
        SourceEntities(self.matching(|share| is_wanted(share.kind)))
    }

    /// Removes a source. Its entries then count as published manually.
    pub fn remove(&self, source: &str) {
        let mut shares = self.shares.write();
        shares.retain(|share| share.source != source);
    }

    /// Returns the source that provides an entity's description.
    pub fn keeper(&self, entity: &EntityId) -> Option<String> {
        let shares = self.shares.read();
        let owners = shares.iter().filter(|share| share.entities.contains(entity));
        let share = owners.min_by_key(|share| share.kind != ShareKind::Own)?;
        Some(share.source.clone())
    }

    /// Returns the entries that any source owns.
    pub(crate) fn all(&self) -> SourceEntities {
        SourceEntities(self.matching(|_| true))
    }

    /// Returns the entries of the sources that take precedence over this one.
    pub(crate) fn before(&self, source: &str) -> SourceEntities {
        let mut is_older = true;
        SourceEntities(self.matching(|share| {
            is_older &= share.source != source;
            is_older
        }))
    }

    /// Returns the entries of all sources except this one.
    pub(crate) fn beside(&self, source: &str) -> SourceEntities {
        SourceEntities(self.matching(|share| share.source != source))
    }

    fn matching(&self, mut wanted: impl FnMut(&Share) -> bool) -> Vec<Arc<BTreeSet<EntityId>>> {
        self.in_order()
            .into_iter()
            .filter(|share| wanted(share))
            .map(|share| share.entities)
            .collect()
    }
}

impl Publisher {
    /// Withdraws the entries that only this source owns, in one publication.
    pub(crate) async fn withdraw_share(&self, source: String) -> Result<(), PublishError> {
        let locked = self.lock_for_publishing().await?;
        let plan_withdrawals = move |this: &Self| {
            let of_other_sources = this.shares.beside(&source);
            let shares = this.shares.matching(|share| share.source == source);
            let owned_ids = shares.iter().flat_map(|ids| ids.iter());

            let mut statements = Vec::new();
            for id in owned_ids.filter(|id| !of_other_sources.contains(id)) {
                if let Some((_, description)) = this.published_entry(id)? {
                    statements.push(Statement::withdraw(description.iri(), ""));
                }
            }
            Ok(statements)
        };

        let statements = self.blocking(plan_withdrawals).await?;
        if !statements.is_empty() {
            locked.send(statements).await?;
        }
        Ok(())
    }
}

/// The entries of a selection of sources.
#[derive(Debug, Clone, Default)]
pub(crate) struct SourceEntities(Vec<Arc<BTreeSet<EntityId>>>);

impl SourceEntities {
    /// Adds further entries.
    pub(crate) fn and(mut self, entities: BTreeSet<EntityId>) -> Self {
        self.0.push(Arc::new(entities));
        self
    }
    /// Returns whether any of the sources owns an entity.
    pub(crate) fn contains(&self, entity: &EntityId) -> bool {
        self.0.iter().any(|entities| entities.contains(entity))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entity(number: u8) -> EntityId {
        EntityId::from_bytes([number; 16])
    }

    fn entities(numbers: &[u8]) -> Arc<BTreeSet<EntityId>> {
        Arc::new(numbers.iter().copied().map(entity).collect())
    }

    #[test]
    fn the_older_source_takes_precedence_for_an_entity_that_two_have() {
        let shares = Shares::default();
        shares.set("older", entities(&[1, 2]));
        shares.set("newer", entities(&[2, 3]));
        let in_both = entity(2);

        assert_eq!(shares.keeper(&in_both).as_deref(), Some("older"));
        assert!(shares.before("newer").contains(&in_both));
        assert!(!shares.before("older").contains(&in_both));
        assert!(shares.beside("older").contains(&in_both));
    }

    #[test]
    fn all_covers_the_entities_of_every_source() {
        let shares = Shares::default();
        shares.set("older", entities(&[1, 2]));
        shares.set("newer", entities(&[2, 3]));

        assert!(shares.all().contains(&entity(3)));
        assert!(!shares.all().contains(&entity(4)));
    }

    #[test]
    fn the_newer_source_takes_over_when_the_older_is_removed() {
        let shares = Shares::default();
        shares.set("older", entities(&[1, 2]));
        shares.set("newer", entities(&[2, 3]));

        shares.remove("older");

        assert_eq!(shares.keeper(&entity(2)).as_deref(), Some("newer"));
        assert_eq!(shares.keeper(&entity(1)), None);
    }
}
