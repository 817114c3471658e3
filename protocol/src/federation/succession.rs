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
use super::{ActKey, ActOutcome, FOR, Federation, proposed_charter};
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

    /// Returns the seats of `council` that have no such closing for `successor`, or none if enough have.
    fn missing_closings<'a>(
        &self,
        council: &'a Charter,
        successor: &Charter,
        is_counted: impl Fn(&Closing) -> bool,
    ) -> Vec<&'a Seat> {
        let statement = council.statement();
        let is_missing = |seat: &&Seat| {
            !self.keys_of(seat).flat_map(|key| self.closings_by(successor, key)).any(&is_counted)
        };
        let missing: Vec<&Seat> = statement.seats.iter().filter(is_missing).collect();
        let closed_count = statement.seats.len() - missing.len();
        let is_enough = closed_count >= usize::from(statement.thresholds.amend);
        if is_enough { Vec::new() } else { missing }
    }

    pub(super) fn take_closing(&mut self, closing: Closing) -> ActOutcome {
        let councils = self.successions().find(|[_, new]| new.id() == closing.charter);
        // The signer may be a recovered key that is not known yet.
        let has_seat = |council: &Charter| self.seat_of(council, &closing.signer).is_some();
        if !councils.is_some_and(|[old, new]| has_seat(old) || has_seat(new)) {
            return ActOutcome::Deferred;
        }

        let signer_closings =
            self.closings.entry((closing.charter, *closing.signer.as_bytes())).or_default();
        if signer_closings.len() >= RESTATEMENTS_MAX
            || signer_closings.iter().any(|stored| stored.key == closing.key)
        {
            return ActOutcome::Known;
        }
        signer_closings.push(closing);
        ActOutcome::New
    }

    /// Returns whether the closing of a council has ended a motion that was put to `council`.
    pub(super) fn has_lapsed(&self, motion: &Motion, council: &Charter) -> bool {
        if self.carried.contains(&motion.id()) || self.breaks(RuleFlaw::IgnoresClosings) {
            return false;
        }

        let omits_motion = |closing: &Closing| !closing.kept.contains(&motion.id());
        let ends_motion = |[old, new]: [&Charter; 2]| {
            // Enough seats of both councils must have closed without it, and the new one not approve it.
            let has_closed_without =
                |charter| self.missing_closings(charter, new, omits_motion).is_empty();
            !self.is_approved_by(motion, new) && has_closed_without(old) && has_closed_without(new)
        };

        let council_number = council.statement().number;
        let mut later_successions =
            self.successions().filter(|[old, _]| old.statement().number >= council_number);
        later_successions
            .any(|succession| self.breaks(RuleFlaw::EndsUnlisted) || ends_motion(succession))
    }

    /// Returns the selected decisions that no charter lists. If there are too many, those that
    /// determine a membership come first.
    fn unlisted_decisions(&self, is_selected: impl Fn(&Motion) -> bool) -> Vec<MotionId> {
        let prevailing: BTreeSet<MotionId> =
            self.prevailing().values().flat_map(Prevailing::decisions).collect();

        let mut motions: Vec<&Motion> = self.motions.values().collect();
        motions.retain(|motion| {
            proposed_charter(motion).is_none()
                && !self.carried.contains(&motion.id())
                && is_selected(motion)
        });
        // If there are too many, those that determine a membership come first, and then those in force.
        motions
            .sort_by_key(|motion| (!prevailing.contains(&motion.id()), !self.is_in_force(motion)));
        motions.into_iter().take(CARRIED_MAX).map(Motion::id).collect()
    }

    /// Returns the decisions that a new charter lists.
    #[doc(hidden)]
    pub fn to_carry(&self) -> Vec<MotionId> {
        self.unlisted_decisions(|motion| self.is_in_force(motion))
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

        let kept = self.unlisted_decisions(|motion| {
            // A first admission may have passed unseen, and a late one takes nothing away.
            let may_pass_late =
                matches!(motion.statement().decision, Decision::Admit { generation: 1, .. })
                    || self.breaks(RuleFlaw::VouchesForUnpassed);
            let is_from_earlier_council = motion.statement().charter != new.id();
            let vouches_for_it =
                || self.is_in_force(motion) || (may_pass_late && self.is_for(motion, seat));
            is_from_earlier_council && vouches_for_it()
        });
        Some(Closing::sign(key, &self.id, new.id(), &kept))
    }

    /// Returns the seats whose closings are needed before the previous council loses its power. If
    /// the amendment left the council as it was, none are.
    #[doc(hidden)]
    pub fn awaited_closings(&self) -> Vec<&Seat> {
        let missing_seats = |[old, new]: [_; 2]| {
            [old, new].map(|council| self.missing_closings(council, new, |_| true)).concat()
        };
        let changes_council = |[old, new]: [&Charter; 2]| {
            let (old, new) = (old.statement(), new.statement());
            old.seats != new.seats || old.thresholds != new.thresholds
        };

        // Closings matter only if one of the amendments since the last closed one changed the council.
        let mut unclosed = self
            .successions()
            .rev()
            .take_while(|succession| !missing_seats(*succession).is_empty());
        if !unclosed.any(changes_council) {
            return Vec::new();
        }

        let mut awaited = self.successions().next_back().map_or_default(missing_seats);
        awaited.sort_by_key(|seat| seat.agency);
        awaited.dedup_by_key(|seat| seat.agency);
        awaited
    }

    /// Returns whether release 0.2.0 would put other decisions or charters in force.
    #[doc(hidden)]
    pub fn differs_from_earlier_rules(&self) -> bool {
        self.motions.values().any(|motion| self.is_judged_differently(motion))
    }

    /// Returns whether release 0.2.0 would come to another conclusion about a motion.
    fn is_judged_differently(&self, motion: &Motion) -> bool {
        let mut from_council =
            self.chain.iter().skip_while(|charter| charter.id() != motion.statement().charter);
        let Some(council) = from_council.next() else { return false };
        let passed_earlier = self.passes_with_listed_keys(motion, council);
        if proposed_charter(motion).is_some() {
            return !passed_earlier && self.amendments.contains(&motion.id());
        }
        if self.refused_by(&motion.statement().decision).is_some() {
            return false;
        }

        // Under the earlier rules, a decision lapses unless the next charter lists it.
        let is_carried =
            from_council.next().is_none_or(|next| next.statement().carried.contains(&motion.id()));
        let was_in_force_earlier = passed_earlier && is_carried;
        was_in_force_earlier != self.is_in_force(motion)
    }

    /// Returns whether a motion has its votes without recovered keys and without raised thresholds.
    fn passes_with_listed_keys(&self, motion: &Motion, council: &Charter) -> bool {
        let seats = council.statement().seats.iter();
        let votes = seats.filter(|seat| self.signed_at(motion, &seat.key, FOR).is_some());
        council.seat(motion.mover()).is_some()
            && votes.count() >= motion.statement().decision.threshold(council)
    }
}
