//! The keys that vote for a seat: the one in the charter, and any that a recovery has added.
//!
//! An agency that has lost its council key recovers its identity with its recovery keys, and signs
//! a card with a new council key. The old key stays valid until the next charter, because its
//! earlier votes cannot be distinguished from later ones.
//!
//! Invariants: a seat has one vote, whichever keys it uses. A recovery adds a key only to a seat
//! whose key is older than the recovery.

use super::act::{AnyAct, key_of, kind};
use super::card::Card;
use super::charter::{Charter, Seat};
use super::flaw::RuleFlaw;
use super::{Act, ActKey, ActOutcome, Federation, proposed_charter};
use crate::agency::{Agency, Change};
use crate::key::PublicKey;
use crate::limits::RESTATEMENTS_MAX;
use crate::time::Timestamp;

impl Agency {
    /// Returns the time of its newest recovery.
    pub(super) fn recovered_at(&self) -> Option<Timestamp> {
        let recoveries = self.history().filter(|(_, change)| *change == Change::Recovery);
        recoveries.map(|(keys, _)| keys.issued_at).max()
    }
}

/// Returns the key of the act with this card. Signing the card again does not change it.
pub(super) fn act_key(card: &Card) -> ActKey {
    let at = card.agency().recovered_at().unwrap_or_default().as_millis().to_be_bytes();
    let key = card.statement().council_key;
    key_of(kind::RECOVERED_SEAT, &[card.id().as_bytes().as_slice(), key.as_bytes(), &at].concat())
}

/// Orders an agency's cards by their last recovery, and then by their own time.
fn recency(card: &Card) -> (Option<Timestamp>, Timestamp) {
    (card.agency().recovered_at(), card.statement().issued_at)
}

impl Federation {
    /// Returns whether a card gives a seat a new key, after a recovery that is later than the first
    /// charter with the seat's key.
    fn replaces(&self, card: &Card, seat: &Seat) -> bool {
        let is_for_seat = card.id() == seat.agency && card.statement().federation == self.id;
        if !is_for_seat || card.statement().council_key == seat.key {
            return false;
        }
        if self.breaks(RuleFlaw::SkipsRecovery) {
            return true;
        }

        // Only a recovery after the key got its seat shows that the key may be lost.
        let first_with_key = self.chain.iter().find(|charter| charter.seat(&seat.key).is_some());
        first_with_key.is_some_and(|charter| {
            card.agency().recovered_at() > Some(charter.statement().issued_at)
        })
    }

    /// Returns the keys that vote for a seat, the newest last.
    #[doc(hidden)]
    pub fn keys_of<'a>(&'a self, seat: &'a Seat) -> impl Iterator<Item = &'a PublicKey> {
        let cards = self.recovered.iter().filter(|card| self.replaces(card, seat));
        core::iter::once(&seat.key).chain(cards.map(|card| &card.statement().council_key))
    }

    /// Returns the seat of a council that a key votes for.
    #[doc(hidden)]
    pub fn seat_of<'a>(&self, council: &'a Charter, key: &PublicKey) -> Option<&'a Seat> {
        let mut seats = council.statement().seats.iter();
        council.seat(key).or_else(|| seats.find(|seat| self.keys_of(seat).any(|it| it == key)))
    }

    /// Returns whether a seat's newest key may be lost: the member's card has a later one, or the
    /// agency has been recovered since it last named the key. `history` is the agency's key history.
    #[doc(hidden)]
    pub fn has_lost_key(&self, seat: &Seat, history: Option<&Agency>) -> bool {
        let member_card = self.member(&seat.agency).map(|member| &member.card);
        let recovery_cards = self.recovered.iter().filter(|card| card.id() == seat.agency);
        let Some(newest_card) = recovery_cards.chain(member_card).max_by_key(|card| recency(card))
        else {
            return false;
        };

        let is_recovered_since =
            history.and_then(Agency::recovered_at) > newest_card.agency().recovered_at();
        let seat_has_card_key =
            self.keys_of(seat).any(|key| *key == newest_card.statement().council_key);
        is_recovered_since || !seat_has_card_key
    }

    /// Returns the encoded act that gives a recovered agency its seat back, if the card can.
    #[doc(hidden)]
    pub fn reclaim_seat(&self, card: &Card) -> Option<Vec<u8>> {
        let seats = &self.charter()?.statement().seats;
        let act = || self.encode(&AnyAct::RecoveredSeat(card.clone()));
        seats.iter().any(|seat| self.replaces(card, seat)).then(act)
    }

    /// Returns whether the council could still amend its charter without any one of its seats.
    #[doc(hidden)]
    pub fn survives_a_lost_seat(&self) -> bool {
        self.charter().map(Charter::statement).is_none_or(|terms| {
            usize::from(terms.thresholds.amend) < terms.seats.len()
                || self.breaks(RuleFlaw::IgnoresUnanimity)
        })
    }

    pub(super) fn take_recovered_seat(&mut self, card: Card) -> ActOutcome {
        let mut seats = self.chain.iter().rev().flat_map(|charter| &charter.statement().seats);
        let Some(seat) = seats.find(|seat| self.replaces(&card, seat)) else {
            // The charter with this seat may not have arrived yet.
            return ActOutcome::Deferred;
        };

        let is_known = self.recovered.iter().any(|stored| act_key(stored) == act_key(&card));
        if is_known || self.keys_of(seat).count() > RESTATEMENTS_MAX {
            return ActOutcome::Known;
        }

        self.recovered.push(card);
        self.recovered.sort_by_key(recency);
        self.follow_charters();
        ActOutcome::New
    }

    /// Returns whether an accepted act is signed by a key that its charters do not list.
    pub(super) fn is_by_recovered_key(&self, act: &Act) -> bool {
        if self.recovered.is_empty() {
            return false;
        }
        let is_listed_in = |charter: Option<&Charter>, key| {
            charter.is_some_and(|charter| charter.seat(key).is_some())
        };
        match act {
            Act::Charter(_) => false,
            Act::Motion(motion) => !is_listed_in(self.council_of(motion), motion.mover()),
            Act::Vote(vote) => {
                let Some(motion) = self.motions.get(&vote.motion()) else { return false };
                !is_listed_in(self.council_of(motion), vote.voter())
                    && !is_listed_in(proposed_charter(motion), vote.voter())
            }
        }
    }
}
