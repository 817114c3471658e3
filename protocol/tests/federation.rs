//! Tests of how council acts are evaluated, and the council that signs acts for them.

use core::time::Duration;
use std::collections::BTreeMap;

use dela_protocol::agency::{Agency, Keys};
use dela_protocol::federation::card::{Card, CardStatement};
use dela_protocol::federation::charter::{
    Charter, CharterError, CharterStatement, Guests, Seat, Thresholds,
};
use dela_protocol::federation::decision::{
    Decision, DecisionError, Disposition, Motion, MotionStatement, Vote,
};
use dela_protocol::federation::{
    Act, ActKey, Admittance, Federation, FederationError, Member, Progress, Standing,
};
use dela_protocol::id::{AgencyId, CharterId, FederationId, MotionId};
use dela_protocol::key::{KeyError, SecretKey};
use dela_protocol::limits::{MOTIONS_PER_SEAT_MAX, RECORDS_PER_AGENCY_MAX};
use dela_protocol::time::Timestamp;

mod charters;
mod finality;
mod ordering;
mod resignation;
mod succession;

const NOW: Timestamp = Timestamp::from_millis(1_800_000_000_000);

/// Which admission of an agency a decision is about. A founder has 0, a first admission 1, and each
/// readmission a higher one.
#[derive(Clone, Copy)]
struct Generation(u32);

/// The rank of a quota within its generation. The highest prevails.
#[derive(Clone, Copy)]
struct Serial(u32);

/// The number of seats in favour of a motion, including its mover.
#[derive(Clone, Copy)]
struct SeatsInFavour(usize);

/// The encoded acts of one decision: a motion, followed by votes for it.
type Acts = Vec<Vec<u8>>;

/// An agency with its two keys.
#[derive(Clone)]
struct Party {
    agency: Agency,
    key: SecretKey,
    council_key: SecretKey,
}

impl Party {
    fn new(number: u16) -> Self {
        let secret = |which: u8| {
            let mut bytes = [which; 32];
            bytes[..2].copy_from_slice(&number.to_be_bytes());
            SecretKey::from_bytes(&bytes)
        };
        let keys = Keys {
            key: secret(1).public(),
            next_key_commitment: secret(2).public().commitment(),
            recovery_threshold: 0,
            recovery_keys: Vec::new(),
            issued_at: NOW,
        };
        let agency = Agency::open(vec![keys.sign_inception(&secret(1))]).unwrap();
        Self { agency, key: secret(1), council_key: secret(3) }
    }

    fn id(&self) -> AgencyId {
        self.agency.id()
    }

    fn card(&self, federation: FederationId) -> Card {
        self.card_issued_at(federation, NOW)
    }

    fn card_issued_at(&self, federation: FederationId, issued_at: Timestamp) -> Card {
        let statement = CardStatement {
            federation,
            name: "Exempelby kommun".to_owned(),
            organisation_number: String::new(),
            domain: String::new(),
            council_key: self.council_key.public(),
            issued_at,
        };
        Card::sign(&self.agency, &self.key, statement).unwrap()
    }

    fn seat(&self) -> Seat {
        let key = self.council_key.public();
        Seat { agency: self.id(), key, name: "Exempelby".to_owned() }
    }
}

/// A council that signs acts for a test.
struct Council {
    id: FederationId,
    first_charter: Charter,
    seats: Vec<Party>,
}

impl Council {
    /// Creates five seats, of which three can admit, and four can revoke or amend.
    fn of_five_seats() -> Self {
        let seats: Vec<Party> = (0..5).map(Party::new).collect();
        let first = Charter::write(&first_charter_statement(&seats)).unwrap();
        Self { id: first.federation(), first_charter: first, seats }
    }

    /// Returns the first charter, followed by every seat's vote for it.
    fn founding_acts(&self) -> Acts {
        let founding = MotionId::founding(&self.first_charter.id());
        let vote = |seat: &Party| self.vote_for(seat, founding);
        let first = [Act::Charter(self.first_charter.clone()).encode()];
        first.into_iter().chain(self.seats.iter().map(vote)).collect()
    }

    fn founded_federation(&self) -> Federation {
        let mut federation = Federation::chartered(self.id);
        federation.take(&self.founding_acts()).unwrap();
        federation
    }

    fn vote(&self, voter: &Party, motion: MotionId, is_for: bool, at: Timestamp) -> Vec<u8> {
        Act::Vote(Vote::sign(&voter.council_key, &self.id, motion, is_for, at)).encode()
    }

    fn vote_for(&self, voter: &Party, motion: MotionId) -> Vec<u8> {
        self.vote_for_at(voter, motion, NOW)
    }

    fn vote_for_at(&self, voter: &Party, motion: MotionId, at: Timestamp) -> Vec<u8> {
        self.vote(voter, motion, true, at)
    }

    fn vote_against(&self, voter: &Party, motion: MotionId) -> Vec<u8> {
        self.vote(voter, motion, false, NOW)
    }

    /// Returns a motion under the first charter.
    fn motion_by(&self, mover: &Party, decision: Decision) -> Motion {
        self.motion_under(&self.first_charter, mover, decision)
    }

    fn motion_under(&self, charter: &Charter, mover: &Party, decision: Decision) -> Motion {
        let statement = MotionStatement {
            charter: charter.id(),
            decision,
            reason: String::new(),
            issued_at: NOW,
        };
        Motion::sign(&mover.council_key, &self.id, &statement).unwrap()
    }

    /// Returns a motion under the first charter, with as many votes as its threshold requires.
    fn pass(&self, decision: Decision) -> Acts {
        let needs_three = matches!(decision, Decision::Admit { .. } | Decision::Quota { .. });
        self.propose(decision, SeatsInFavour(if needs_three { 3 } else { 4 }))
    }

    fn pass_unanimously(&self, decision: Decision) -> Acts {
        self.propose(decision, SeatsInFavour(5))
    }

    fn propose(&self, decision: Decision, support: SeatsInFavour) -> Acts {
        self.propose_under(&self.first_charter, decision, support)
    }

    /// Returns a motion by the first seat, and votes for it from the seats that follow.
    fn propose_under(&self, charter: &Charter, decision: Decision, support: SeatsInFavour) -> Acts {
        let motion = self.motion_under(charter, &self.seats[0], decision);
        let mut acts = vec![encode_motion(&motion)];
        acts.extend(self.seats[1..support.0].iter().map(|seat| self.vote_for(seat, motion.id())));
        acts
    }

    /// Returns `count` different motions by the first seat, without any votes.
    fn pending_motions_of_first_seat(&self, charter: &Charter, count: usize) -> Acts {
        let motions = (0..u32::try_from(count).unwrap()).map(|serial| {
            let decision = quota(&self.seats[1], Generation(0), Serial(serial), 1);
            encode_motion(&self.motion_under(charter, &self.seats[0], decision))
        });
        motions.collect()
    }

    fn admit(&self, party: &Party, Generation(generation): Generation) -> Decision {
        Decision::Admit { card: party.card(self.id), generation }
    }

    /// Returns the vote with which an agency resigns, if it is a member by this card.
    fn resignation(&self, signer: &Party, card: &Card) -> Vec<u8> {
        self.vote_for(signer, card.resignation())
    }

    fn founders_resignation(&self, founder: &Party) -> Vec<u8> {
        self.resignation(founder, &founder.card(FederationId::ANY))
    }

    /// Drafts a second charter with these seats, which carries over no decision.
    fn second_charter(&self, seats: &[Party]) -> Charter {
        self.second_charter_carrying(seats, Vec::new())
    }

    fn second_charter_carrying(&self, seats: &[Party], carried: Vec<MotionId>) -> Charter {
        successor(&self.first_charter, seats, carried)
    }
}

fn first_charter_statement(seats: &[Party]) -> CharterStatement {
    CharterStatement {
        name: "Exempellän".to_owned(),
        purpose: String::new(),
        number: 1,
        previous: None,
        seats: seats.iter().map(Party::seat).collect(),
        thresholds: Thresholds::usual(seats.len()),
        records_max: 1000,
        guests: Guests::Apply,
        founders: seats.iter().map(|seat| seat.card(FederationId::ANY)).collect(),
        carried: Vec::new(),
        review_by: NOW,
        issued_at: NOW,
    }
}

/// Drafts a successor to a charter.
fn successor(of: &Charter, seats: &[Party], carried: Vec<MotionId>) -> Charter {
    let statement = CharterStatement {
        number: of.statement().number + 1,
        previous: Some(of.id()),
        seats: seats.iter().map(Party::seat).collect(),
        thresholds: Thresholds::usual(seats.len()),
        founders: Vec::new(),
        carried,
        ..of.statement().clone()
    };
    Charter::write(&statement).unwrap()
}

fn suspend(party: &Party, Generation(generation): Generation) -> Decision {
    Decision::Suspend { agency: party.id(), generation }
}

fn revoke(party: &Party, Generation(generation): Generation, disposition: Disposition) -> Decision {
    let last_head = None;
    let successor = None;
    Decision::Revoke { agency: party.id(), generation, disposition, last_head, successor }
}

fn quota(
    party: &Party,
    Generation(generation): Generation,
    Serial(serial): Serial,
    records_max: u64,
) -> Decision {
    Decision::Quota { agency: party.id(), generation, serial, records_max }
}

/// Returns the id of the motion that comes first in these acts.
fn motion_id(acts: &[Vec<u8>]) -> MotionId {
    // The first byte of an act is its kind.
    MotionId::of(&acts[0][1..])
}

fn encode_motion(motion: &Motion) -> Vec<u8> {
    Act::Motion(motion.clone()).encode()
}

/// Returns all acts of a federation, as it would store them or send them to a peer.
fn exported_acts(federation: &Federation) -> Acts {
    federation.acts().iter().map(Act::encode).collect()
}

/// Returns the state of a new or restarted node that is given all acts of a federation.
fn rebuild_from_acts(federation: &Federation) -> Federation {
    let mut rebuilt = Federation::chartered(federation.id());
    rebuilt.take(&exported_acts(federation)).unwrap();
    rebuilt
}

/// Submits one valid act, and returns how many acts the federation has added.
fn take_one(federation: &mut Federation, act: &[u8]) -> usize {
    federation.take(&[act.to_vec()]).unwrap().len()
}

/// Submits acts, and returns why they are refused.
fn refusal_of(federation: &mut Federation, acts: &[Vec<u8>]) -> FederationError {
    federation.take(acts).unwrap_err().1
}

fn is_member(federation: &Federation, party: &Party) -> bool {
    federation.member(&party.id()).is_some()
}

fn members(federation: &Federation) -> BTreeMap<AgencyId, Member> {
    federation.members().map(|(id, member)| (*id, member.clone())).collect()
}

type Evaluation = (BTreeMap<AgencyId, Member>, Vec<CharterId>, dela_protocol::id::Digest);

fn evaluated_state(federation: &Federation) -> Evaluation {
    let charters = federation.charters().map(|(charter, _)| charter.id()).collect();
    (members(federation), charters, federation.digest())
}

/// Submits acts one at a time, repeatedly, until none is new.
fn take_until_nothing_changes(federation: &mut Federation, acts: &[Vec<u8>]) {
    let mut is_changing = true;
    while is_changing {
        is_changing = false;
        for act in acts {
            is_changing |= take_one(federation, act) > 0;
        }
    }
}

#[test]
fn a_federation_is_founded_when_every_seat_has_voted_for_it() {
    let council = Council::of_five_seats();
    let founding = MotionId::founding(&council.first_charter.id());
    let (last_seat, other_seats) = council.seats.split_last().unwrap();
    let mut federation = Federation::chartered(council.id);

    federation.take(&[Act::Charter(council.first_charter.clone()).encode()]).unwrap();
    for seat in other_seats {
        federation.take(&[council.vote_for(seat, founding)]).unwrap();
    }
    assert_eq!(federation.charter(), None);

    federation.take(&[council.vote_against(last_seat, founding)]).unwrap();
    assert_eq!(federation.charter(), None);

    federation.take(&[council.vote_for(last_seat, founding)]).unwrap();
    assert_eq!(federation.charter(), Some(&council.first_charter));
    assert_eq!(federation.members().count(), 5);
}

#[test]
fn a_threshold_is_met_by_different_seats_only() {
    let council = Council::of_five_seats();
    let mut federation = council.founded_federation();
    let [mover, second_seat, third_seat, ..] = &council.seats[..] else { unreachable!() };
    let applicant = Party::new(9);
    let motion = council.motion_by(mover, council.admit(&applicant, Generation(1)));
    let later = NOW.after(Duration::from_millis(1));

    // An admission needs three seats, and these acts come from only two that are in favour.
    let acts = [
        encode_motion(&motion),
        council.vote_for(mover, motion.id()),
        council.vote_for(second_seat, motion.id()),
        council.vote_for_at(second_seat, motion.id(), later),
        council.vote_against(second_seat, motion.id()),
        council.vote_against(third_seat, motion.id()),
    ];
    federation.take(&acts).unwrap();
    assert_eq!(federation.motion(&motion.id()).unwrap().seats_for.len(), 2);
    assert_eq!(federation.admittance(&applicant.id()), Admittance::None);

    federation.take(&[council.vote_for(third_seat, motion.id())]).unwrap();
    assert_eq!(federation.admittance(&applicant.id()), Admittance::Full);
}

#[test]
fn a_vote_by_a_member_without_a_seat_is_refused() {
    let council = Council::of_five_seats();
    let mut federation = council.founded_federation();
    let member = Party::new(9);
    let admission = council.pass(council.admit(&member, Generation(1)));
    federation.take(&admission).unwrap();

    let vote = council.vote_for(&member, motion_id(&admission));

    assert_eq!(refusal_of(&mut federation, &[vote]), FederationError::NoSeat);
}

#[test]
fn revocation_beats_suspension_and_a_higher_generation_beats_both() {
    let council = Council::of_five_seats();
    let party = Party::new(9);
    let decisions_and_results = [
        (council.admit(&party, Generation(1)), Admittance::Full),
        (revoke(&party, Generation(1), Disposition::Hide), Admittance::Hidden),
        (suspend(&party, Generation(1)), Admittance::Hidden),
        (revoke(&party, Generation(1), Disposition::Purge), Admittance::None),
        (council.admit(&party, Generation(2)), Admittance::Full),
        (revoke(&party, Generation(1), Disposition::Hide), Admittance::Full),
        (suspend(&party, Generation(2)), Admittance::Frozen),
        (council.admit(&party, Generation(1)), Admittance::Frozen),
        (council.admit(&party, Generation(u32::MAX)), Admittance::Full),
        (suspend(&party, Generation(u32::MAX)), Admittance::Frozen),
    ];

    let mut federation = council.founded_federation();
    let mut all_acts = council.founding_acts();
    for (step, (decision, expected)) in decisions_and_results.into_iter().enumerate() {
        let acts = council.propose(decision, SeatsInFavour(4));
        federation.take(&acts).unwrap();
        assert_eq!(federation.admittance(&party.id()), expected, "after step {step}");
        all_acts.extend(acts);
    }

    // The same acts in reverse give the same result.
    all_acts.reverse();
    let mut backwards = Federation::chartered(council.id);
    take_until_nothing_changes(&mut backwards, &all_acts);
    assert_eq!(evaluated_state(&backwards), evaluated_state(&federation));
}

#[test]
fn the_quota_with_the_highest_serial_in_the_generation_prevails() {
    let council = Council::of_five_seats();
    let mut federation = council.founded_federation();
    let founder = &council.seats[4];
    let charters_quota = council.first_charter.statement().records_max;
    let decisions_and_resulting_quotas = [
        (quota(founder, Generation(0), Serial(2), 50), 50),
        (quota(founder, Generation(0), Serial(1), 70), 50),
        // Of two quotas with one serial, the larger prevails.
        (quota(founder, Generation(0), Serial(2), 60), 60),
        // A quota for a later generation waits for that admission.
        (quota(founder, Generation(1), Serial(9), 90), 60),
        (council.admit(founder, Generation(1)), 90),
        (council.admit(founder, Generation(2)), charters_quota),
    ];

    for (step, (decision, expected)) in decisions_and_resulting_quotas.into_iter().enumerate() {
        federation.take(&council.pass(decision)).unwrap();

        let member = federation.member(&founder.id()).unwrap();
        assert_eq!(member.records_max, expected, "after step {step}");
    }
}

#[test]
fn motions_beyond_a_seats_limit_are_dropped_until_there_is_room() {
    let council = Council::of_five_seats();
    let mut federation = council.founded_federation();
    let motions =
        council.pending_motions_of_first_seat(&council.first_charter, MOTIONS_PER_SEAT_MAX + 1);
    let mut excess = motions[MOTIONS_PER_SEAT_MAX..].to_vec();
    let excess_id = motion_id(&excess);

    let taken = federation.take(&motions).unwrap();
    assert_eq!(taken.len(), MOTIONS_PER_SEAT_MAX);
    assert!(federation.motion(&excess_id).is_none());

    // A motion that arrives with enough votes is not pending, so the limit does not apply.
    excess.push(council.vote_for(&council.seats[1], excess_id));
    excess.push(council.vote_for(&council.seats[2], excess_id));
    let taken_with_votes = federation.take(&excess).unwrap();
    assert_eq!(taken_with_votes.len(), 3);
    assert_eq!(federation.motion(&excess_id).unwrap().progress, Progress::Passed);
}

#[test]
fn signatures_for_another_federation_are_refused() {
    let council = Council::of_five_seats();
    let mut federation = council.founded_federation();
    let elsewhere = Council { id: FederationId::open("elsewhere"), ..Council::of_five_seats() };
    let seats = &council.seats;
    let motion = elsewhere.motion_by(&seats[0], suspend(&seats[1], Generation(0)));
    let vote = elsewhere.vote_for(&seats[1], MotionId::founding(&council.first_charter.id()));

    let bad_signature = FederationError::Decision(DecisionError::Signature(KeyError::BadSignature));
    assert_eq!(refusal_of(&mut federation, &[encode_motion(&motion)]), bad_signature);
    assert_eq!(refusal_of(&mut federation, &[vote]), bad_signature);
}

#[test]
fn a_card_for_another_federation_cannot_be_proposed_for_admission() {
    let council = Council::of_five_seats();
    let card = Party::new(9).card(FederationId::open("elsewhere"));
    let statement = MotionStatement {
        charter: council.first_charter.id(),
        decision: Decision::Admit { card, generation: 1 },
        reason: String::new(),
        issued_at: NOW,
    };

    let refused = Motion::sign(&council.seats[0].council_key, &council.id, &statement);

    assert!(matches!(refused, Err(DecisionError::Codec(_))));
}

#[test]
fn acts_before_an_invalid_one_are_kept() {
    let council = Council::of_five_seats();
    let mut federation = council.founded_federation();
    let mut acts = council.propose(suspend(&council.seats[4], Generation(0)), SeatsInFavour(4));
    let empty_act = Vec::new();
    acts.insert(3, empty_act);

    let (kept, error) = federation.take(&acts).unwrap_err();

    assert!(matches!(error, FederationError::Codec(_)), "{error:?}");
    assert_eq!(kept.len(), 3);
    assert_eq!(federation.motion(&motion_id(&acts)).unwrap().seats_for.len(), 3);
}

#[test]
fn acts_of_a_later_version_are_skipped_and_the_rest_are_added() {
    let council = Council::of_five_seats();
    let mut federation = council.founded_federation();
    let applicant = Party::new(40);
    let admission = council.pass(council.admit(&applicant, Generation(1)));
    // The first byte of an act is its kind.
    let of_unknown_kinds = vec![vec![200, 1, 2, 3], vec![255]];

    let taken = federation.take(&[of_unknown_kinds, admission.clone()].concat()).unwrap();

    assert_eq!(taken.len(), admission.len());
    assert!(is_member(&federation, &applicant));
}

#[test]
fn a_federation_of_two_thousand_members_survives_an_amendment_and_a_restart() {
    let council = Council::of_five_seats();
    let mut acts = council.founding_acts();
    for applicant in (0..2_000).map(|number| Party::new(100 + number)) {
        acts.extend(council.pass(council.admit(&applicant, Generation(1))));
    }
    let mut federation = Federation::chartered(council.id);
    let taken = federation.take(&acts).unwrap();
    assert_eq!(taken.len(), acts.len());
    assert_eq!(federation.members().count(), 2_005, "the five founders are members too");

    let admissions = federation.motions().iter().map(|state| state.motion.id()).collect();
    let next = council.second_charter_carrying(&council.seats, admissions);
    federation.take(&council.pass(Decision::Amend(next))).unwrap();
    assert_eq!(federation.members().count(), 2_005);

    let restarted = rebuild_from_acts(&federation);
    assert_eq!(evaluated_state(&restarted), evaluated_state(&federation));
}

#[test]
fn a_refusal_is_recorded_and_does_not_prevent_admission() {
    let council = Council::of_five_seats();
    let mut federation = council.founded_federation();
    let applicant = Party::new(40);

    // A refusal is a revocation in generation 0, before the first admission.
    let refusal = council.pass(revoke(&applicant, Generation(0), Disposition::Purge));
    federation.take(&refusal).unwrap();
    assert_eq!(federation.refusal(&applicant.id()).unwrap().id(), motion_id(&refusal));
    assert!(!is_member(&federation, &applicant));
    let to_carry_over = federation.effective(&council.first_charter);
    assert_eq!(to_carry_over, [], "the next charter need not list a refusal");

    federation.take(&council.pass(council.admit(&applicant, Generation(1)))).unwrap();
    assert_eq!(federation.member(&applicant.id()).unwrap().standing, Standing::Member);
    assert!(federation.refusal(&applicant.id()).is_none());
}

#[test]
fn revoking_a_founder_is_no_refusal() {
    let council = Council::of_five_seats();
    let revocation = revoke(&council.seats[4], Generation(0), Disposition::Purge);

    assert_eq!(council.founded_federation().refused_by(&revocation), None);
}
