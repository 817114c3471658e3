//! Lets the newest edition of a file take the room of earlier editions.
//!
//! Invariant: a stored copy that is displaced is only marked as leaving. Like any other, it is not
//! deleted before its publisher has passed an audit.

use super::{Listing, LocalCopy, State};
use crate::file_replicas::planner::{Deletion, Planner};
use crate::file_replicas::room::cost;
use crate::file_replicas::{FileKey, Role};

impl Planner {
    /// Notes whether a copy is of an earlier edition, and since when.
    pub(in crate::file_replicas::planner) fn note_age(&mut self, key: &FileKey) {
        if self.copies.get(key).is_some()
            && self.listings.get(key).is_some_and(|listing| !listing.is_newest)
        {
            self.copies.earlier.entry(*key).or_insert(self.now);
        } else {
            self.copies.earlier.remove(key);
        }
    }

    /// Returns the earlier editions that must leave so that a newest one fits, if that is enough.
    /// Its own agency's go first, and among those the oldest.
    pub(super) fn displaced_by(
        &self,
        key: &FileKey,
        listing: &Listing,
    ) -> Option<Vec<(FileKey, LocalCopy)>> {
        let exceeds_share = cost(listing.bytes) > self.copies.room.share_bytes();
        if !listing.is_newest || exceeds_share || self.copies.earlier.is_empty() {
            return None;
        }

        let mut earlier: Vec<_> = self.copies.earlier.iter().collect();
        // The same agency's editions go first, and among those the oldest.
        earlier.sort_by_key(|(other, since)| (other.agency != key.agency, **since));

        // The copies are released from a clone of the room. One that does not reduce the shortage
        // is put back.
        let mut room = self.copies.room.clone();
        let mut displaced = Vec::new();
        for (other, _) in earlier {
            let Some(copy) = self.copies.get(other).filter(|copy| self.may_leave(other, copy))
            else {
                continue;
            };

            let shortage_before = room.lacking(&key.agency, listing.bytes);
            room.release(copy.role, &other.agency, copy.bytes);
            let shortage = room.lacking(&key.agency, listing.bytes);

            if shortage == 0 {
                displaced.push((*other, *copy));
                return Some(displaced);
            } else if shortage < shortage_before {
                displaced.push((*other, *copy));
            } else {
                room.take(copy.role, &other.agency, copy.bytes);
            }
        }
        None
    }

    /// A stored copy whose publisher is away could not be deleted, so it would free no space.
    fn may_leave(&self, key: &FileKey, copy: &LocalCopy) -> bool {
        let has_publisher = self.offers.get(&key.agency).is_some()
            && self.peers.get(&key.agency).is_none_or(|peer| peer.away_since.is_none());
        copy.role == Role::Replica
            && copy.state != State::Leaving
            && (has_publisher || !copy.is_stored())
    }

    /// Frees room for a replica that does not fit, if it is a newest edition.
    pub(super) fn displace_for(&mut self, key: &FileKey, listing: &Listing) {
        for (other, copy) in self.displaced_by(key, listing).unwrap_or_default() {
            if copy.is_stored() {
                self.copies.room.release(copy.role, &other.agency, copy.bytes);
                self.copies.update(&other, |copy| copy.state = State::Leaving);
                self.watches.review(other, self.now).release_at = None;
            } else {
                self.delete(&other, Deletion::Released);
            }
        }
    }
}
