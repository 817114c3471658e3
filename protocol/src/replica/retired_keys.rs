//! The positions at which this node retired its agency's earlier keys.
//!
//! Peers that have not heard of a new key still follow a thief of the old one. A node that has lost
//! its store would fetch the thief's catalogue from them, and sign it with the new key. The driver
//! therefore keeps these positions with the keys, and not in the store.
//!
//! Invariant: nothing that a key signed after its known retirement enters our own catalogue.

use std::collections::BTreeMap;

use super::Replica;
use crate::head::Head;
use crate::id::HeadId;
use crate::record::{Position, Record};
use crate::store::Store;

/// The last head of our own catalogue before one of its keys was retired.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct Retirement {
    /// The head's position, or [`Position::START`] if there was none.
    pub position: Position,
    /// The head's id, because a thief can sign another head for the same position.
    pub head: HeadId,
}

impl Retirement {
    /// Returns the retirement of a key whose last head has this position and id.
    pub const fn new(position: Position, head: HeadId) -> Self {
        Self { position, head }
    }
}

impl<S: Store> Replica<S> {
    /// Returns the known retirements of our agency's earlier keys, by key index.
    ///
    /// Save it with the keys after [`Replica::change_key`], before performing the outputs. The
    /// positions are valid only in this federation.
    pub fn retired_keys(&self) -> BTreeMap<u32, Retirement> {
        self.own.as_ref().map_or_default(|own| own.retired.clone())
    }

    /// Restores the saved result of [`Replica::retired_keys`]. Call it before the first input.
    pub fn set_retired_keys(&mut self, retired: BTreeMap<u32, Retirement>) -> Result<(), S::Error> {
        let Some(own) = &mut self.own else { return Ok(()) };
        own.retired = retired;
        own.retired.retain(|key_index, _| *key_index < own.signer.key_index);

        let agency = own.signer.agency();
        match self.missed_retirement() {
            // The high-water mark may be as old as the store.
            Some(position) => self.begin_epoch(agency, position),
            None => Ok(()),
        }
    }

    /// Returns whether records have come back from peers that a thief of a retired key could have
    /// signed, since the last call. A person should then check the catalogue.
    pub fn take_retired_key_warning(&mut self) -> bool {
        self.own.as_mut().is_some_and(|own| core::mem::take(&mut own.has_doubtful_records))
    }

    /// Returns the retirement of one of our keys, if it is known.
    pub(super) fn retirement(&self, key_index: u32) -> Option<Retirement> {
        self.own.as_ref()?.retired.get(&key_index).copied()
    }

    /// Returns whether a record of our own agency was signed after its key was retired.
    pub(super) fn is_void_record(&self, record: &Record) -> bool {
        self.retirement(record.key_index()).is_some_and(|last| record.position() >= last.position)
    }

    /// Returns whether a head of our own agency was signed after its key was retired.
    pub(super) fn is_void_head(&self, head: &Head) -> bool {
        let retirement = self.retirement(head.key_index());
        retirement.is_some_and(|last| head.position() >= last.position && head.id() != last.head)
    }

    /// Returns the position of the last retirement, if our catalogue is from before it.
    pub(super) fn missed_retirement(&self) -> Option<Position> {
        let (retired_key_index, retirement) = self.own.as_ref()?.retired.last_key_value()?;
        let catalogue = self.own_catalogue()?;
        let held_key_index = catalogue.head.as_ref().map_or(0, Head::key_index);

        let had_published = retirement.position > Position::START;
        let is_behind =
            (held_key_index, catalogue.held_position()) < (*retired_key_index, retirement.position);
        (had_published && is_behind).then_some(retirement.position)
    }

    /// Returns whether a thief could have signed a head of our own agency, because its key is
    /// retired and it is not known to be that key's last.
    pub(super) fn may_be_forged_head(&self, head: &Head) -> bool {
        let key_index = head.key_index();
        let is_retired = self.own.as_ref().is_some_and(|own| key_index < own.signer.key_index);
        is_retired && self.retirement(key_index).is_none_or(|last| last.head != head.id())
    }
}
