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
use super::{Act, ActKey, ActOutcome, Federation, proposed};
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

impl Federation {
    /// Returns whether a card gives a seat a new key, after a recovery that is later than the first
    /// charter with the seat's key.
    fn replaces(&self, card: &Card, seat: &Seat) -> bool {
        let is_recovered_since_seated = || {
            let seated_by = self.chain.iter().find(|charter| charter.seat(&seat.key).is_some());
            seated_by.is_some_and(|charter| {
                card.agency().recovered_at() > Some(charter.statement().issued_at)
            })
        };

        card.id() == seat.agency
            && card.statement().federation == self.id
            && card.statement().council_key != seat.key
            && (self.breaks(RuleFlaw::SkipsRecovery) || is_recovered_since_seated())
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
        let listed = self.member(&seat.agency).map(|member| &member.card);
        let cards = self.recovered.iter().filter(|card| card.id() == seat.agency).chain(listed);
        let newest =
            cards.max_by_key(|card| (card.agency().recovered_at(), card.statement().issued_at));
        newest.is_some_and(|card| {
            history.and_then(Agency::recovered_at) > card.agency().recovered_at()
                || self.keys_of(seat).all(|key| *key != card.statement().council_key)
        })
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
        self.recovered
            .sort_by_key(|card| (card.agency().recovered_at(), card.statement().issued_at));
        self.follow_charters();
        ActOutcome::New
    }

    /// Returns whether an accepted act is signed by a key that its charters do not list.
    pub(super) fn is_by_recovered_key(&self, act: &Act) -> bool {
        let lacks = |council: Option<&Charter>, key| {
            council.is_none_or(|charter| charter.seat(key).is_none())
        };
        !self.recovered.is_empty()
            && match act {
                Act::Charter(_) => false,
                Act::Motion(motion) => lacks(self.council_of(motion), motion.mover()),
                Act::Vote(vote) => self.motions.get(&vote.motion()).is_some_and(|motion| {
                    lacks(self.council_of(motion), vote.voter())
                        && lacks(proposed(motion), vote.voter())
                }),
            }
    }
}
