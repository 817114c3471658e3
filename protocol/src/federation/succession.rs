//! The fate of a replaced council's decisions under the lasting rules.
//!
//! A charter lists the decisions that were in force when it was written, but more can pass before
//! it does. Acts have no order, so those look like decisions that are signed with the old keys
//! years later. Each seat therefore signs a closing when it sees the new charter, with the unlisted
//! motions that it saw pass, and the first admissions that it supported.
//!
//! Invariant: an unlisted decision lapses only if the closings of enough seats to pass an
//! amendment, in both councils, leave it out, and its supporters could not pass it in the new one.

use std::collections::BTreeSet;

use super::act::{key_of, kind};
use super::charter::{Charter, Seat};
use super::decision::{Decision, DecisionError, Motion};
use super::flaw::RuleFlaw;
use super::prevailing::Prevailing;
use super::{ActKey, ActOutcome, Federation, proposed};
use crate::codec;
use crate::cose::{self, Domain};
use crate::id::{CharterId, FederationId, MotionId};
use crate::key::{PublicKey, SecretKey};
use crate::limits::{CARRIED_MAX, RESTATEMENTS_MAX};

/// The size of a closing with [`CARRIED_MAX`] ids.
const BYTES_MAX: usize = 34 * CARRIED_MAX + 512;

/// A seat's statement that it signs nothing more under the charters before `charter`.
#[derive(Debug, Clone)]
pub(crate) struct Closing {
    pub(super) bytes: Vec<u8>,
    pub(super) key: ActKey,
    pub(crate) charter: CharterId,
    pub(crate) signer: PublicKey,
    /// The motions of earlier councils that it vouches for.
    pub(crate) kept: BTreeSet<MotionId>,
}

impl Closing {
    /// Signs a closing, and returns it as an encoded act.
    pub(crate) fn sign(
        key: &SecretKey,
        federation: &FederationId,
        charter: CharterId,
        kept: &[MotionId],
    ) -> Vec<u8> {
        let payload = codec::encode(&(charter, key.public(), kept));
        [vec![kind::CLOSING], cose::sign(key, Domain::Closing, federation, &payload)].concat()
    }

    pub(crate) fn decode(bytes: &[u8], federation: &FederationId) -> Result<Self, DecisionError> {
        let opened = cose::open(bytes, BYTES_MAX)?;
        let (charter, signer, kept): (_, _, Vec<_>) = codec::decode(&opened.payload, BYTES_MAX)?;
        cose::verify(&signer, Domain::Closing, federation, &opened.payload, &opened.signature)?;
        let key = key_of(kind::CLOSING, &opened.payload);
        Ok(Self { bytes: bytes.to_vec(), key, charter, signer, kept: kept.into_iter().collect() })
    }
}

impl Federation {
    /// Returns whether a charter, in force or proposed, is under the lasting rules. Once adopted,
    /// they apply to all later charters.
    #[doc(hidden)]
    pub fn has_lasting_rules(&self, charter: &Charter) -> bool {
        charter.adopts_lasting_rules()
            || self.lasting_from.is_some_and(|first| first < charter.statement().number)
    }

    /// Returns each replaced charter with its successor, where that is under the lasting rules.
    fn successions(&self) -> impl DoubleEndedIterator<Item = [&Charter; 2]> {
        let pairs = self.chain.iter().zip(self.chain.iter().skip(1));
        pairs.filter(|(_, new)| self.has_lasting_rules(new)).map(|(old, new)| [old, new])
    }

    fn closings_by(&self, charter: &Charter, key: &PublicKey) -> &[Closing] {
        self.closings.get(&(charter.id(), *key.as_bytes())).map_or(&[], Vec::as_slice)
    }

    /// Returns the seats of `council` that have no such closing for `new`, or none if enough have.
    fn missing_closings<'a>(
        &self,
        council: &'a Charter,
        new: &Charter,
        counts: impl Fn(&Closing) -> bool,
    ) -> Vec<&'a Seat> {
        let terms = council.statement();
        let is_missing = |seat: &&Seat| {
            !self.keys_of(seat).flat_map(|key| self.closings_by(new, key)).any(&counts)
        };
        let missing: Vec<&Seat> = terms.seats.iter().filter(is_missing).collect();
        let is_enough = terms.seats.len() - missing.len() >= usize::from(terms.thresholds.amend);
        if is_enough { Vec::new() } else { missing }
    }

    pub(super) fn take_closing(&mut self, closing: Closing) -> ActOutcome {
        let councils = self.successions().find(|[_, new]| new.id() == closing.charter);
        // The signer may be a recovered key that is not known yet.
        let has_seat = |council: &Charter| self.seat_of(council, &closing.signer).is_some();
        if !councils.is_some_and(|[old, new]| has_seat(old) || has_seat(new)) {
            return ActOutcome::Deferred;
        }

        let held = self.closings.entry((closing.charter, *closing.signer.as_bytes())).or_default();
        if held.len() >= RESTATEMENTS_MAX || held.iter().any(|stored| stored.key == closing.key) {
            return ActOutcome::Known;
        }
        held.push(closing);
        ActOutcome::New
    }

    /// Returns whether the closing of a council has ended a motion that was put to `council`.
    pub(super) fn has_lapsed(&self, motion: &Motion, council: &Charter) -> bool {
        if self.carried.contains(&motion.id()) || self.breaks(RuleFlaw::IgnoresClosings) {
            return false;
        }

        let omits = |closing: &Closing| !closing.kept.contains(&motion.id());
        let number = council.statement().number;
        self.successions().filter(|[old, _]| old.statement().number >= number).any(|[old, new]| {
            let is_closed = |charter| self.missing_closings(charter, new, omits).is_empty();
            self.breaks(RuleFlaw::EndsUnlisted)
                || (!self.is_approved_by(motion, new) && is_closed(old) && is_closed(new))
        })
    }

    /// Returns the selected decisions that no charter lists. If there are too many, those that
    /// determine a membership come first.
    fn unlisted(&self, is_selected: impl Fn(&Motion) -> bool) -> Vec<MotionId> {
        let prevailing: BTreeSet<MotionId> =
            self.prevailing().values().flat_map(Prevailing::decisions).collect();

        let mut motions: Vec<&Motion> = self.motions.values().collect();
        motions.retain(|motion| {
            proposed(motion).is_none()
                && !self.carried.contains(&motion.id())
                && is_selected(motion)
        });
        motions
            .sort_by_key(|motion| (!prevailing.contains(&motion.id()), !self.is_in_force(motion)));
        motions.into_iter().take(CARRIED_MAX).map(Motion::id).collect()
    }

    /// Returns the decisions that a new charter lists.
    #[doc(hidden)]
    pub fn to_carry(&self) -> Vec<MotionId> {
        self.unlisted(|motion| self.is_in_force(motion))
    }

    /// Signs the closing that a seat owes for the charter in force, as an encoded act.
    #[doc(hidden)]
    pub fn sign_due_closing(&self, key: &SecretKey) -> Option<Vec<u8>> {
        let [old, new] = self.successions().next_back()?;
        let public = key.public();
        let seat = self.seat_of(old, &public).or_else(|| self.seat_of(new, &public))?;
        if !self.closings_by(new, &public).is_empty() {
            return None;
        }

        let kept = self.unlisted(|motion| {
            // A first admission may have passed unseen, and a late one takes nothing away.
            let may_pass_late =
                matches!(motion.statement().decision, Decision::Admit { generation: 1, .. })
                    || self.breaks(RuleFlaw::VouchesForUnpassed);
            motion.statement().charter != new.id()
                && (self.is_in_force(motion) || (may_pass_late && self.is_for(motion, seat)))
        });
        Some(Closing::sign(key, &self.id, new.id(), &kept))
    }

    /// Returns the seats whose closings are needed before the previous council loses its power. If
    /// the amendment left the council as it was, none are.
    #[doc(hidden)]
    pub fn awaited_closings(&self) -> Vec<&Seat> {
        let mut awaited = Vec::new();
        for [old, new] in self.successions().rev() {
            let missing =
                [old, new].map(|council| self.missing_closings(council, new, |_| true)).concat();
            if missing.is_empty() {
                break;
            }
            if awaited.is_empty() {
                awaited = missing;
            }

            let before = old.statement();
            let after = new.statement();
            if before.seats != after.seats || before.thresholds != after.thresholds {
                awaited.sort_by_key(|seat| seat.agency);
                awaited.dedup_by_key(|seat| seat.agency);
                return awaited;
            }
        }
        Vec::new()
    }

    /// Returns whether release 0.2.0 would put other decisions or charters in force.
    #[doc(hidden)]
    pub fn differs_from_earlier_rules(&self) -> bool {
        self.motions.values().any(|motion| {
            let mut chain =
                self.chain.iter().skip_while(|charter| charter.id() != motion.statement().charter);
            let Some(council) = chain.next() else { return false };
            let seats = council.statement().seats.iter();
            let votes = seats.filter(|seat| self.signed_at(motion, &seat.key, true).is_some());
            let had_votes = council.seat(motion.mover()).is_some()
                && votes.count() >= motion.statement().decision.threshold(council);

            if proposed(motion).is_some() {
                return !had_votes && self.amendments.contains(&motion.id());
            }

            let is_listed =
                chain.next().is_none_or(|next| next.statement().carried.contains(&motion.id()));
            self.refused_by(&motion.statement().decision).is_none()
                && (had_votes && is_listed) != self.is_in_force(motion)
        })
    }
}
