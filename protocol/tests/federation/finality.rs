//! What an honest seat signs, so that no late vote reverses a later decision.

use dela_protocol::federation::{Objection, Outcome};

use super::*;

/// A stand-in for the generation, which `Meeting::propose` replaces with the right one.
const UNRANKED: Generation = Generation(0);

const TEN_MINUTES_LATER: Timestamp = Timestamp::from_millis(NOW.as_millis() + 600 * 1000);

/// A council that has admitted one agency, which all its decisions are about. All seats share its view.
struct Meeting {
    council: Council,
    federation: Federation,
    party: Party,
}

impl Meeting {
    fn with_member_named(name: &str) -> Self {
        let council = Council::of_five_seats();
        let federation = council.founded_federation();
        let mut meeting = Self { council, federation, party: Party::new(9) };
        meeting.decide(meeting.admission_as(name));
        meeting
    }

    fn card_named(&self, name: &str) -> Card {
        let statement = CardStatement {
            name: name.to_owned(),
            ..self.party.card(self.council.id).statement().clone()
        };
        Card::sign(&self.party.agency, &self.party.key, statement).unwrap()
    }

    /// Returns an admission with a card that has this name.
    fn admission_as(&self, name: &str) -> Decision {
        Decision::Admit { card: self.card_named(name), generation: UNRANKED.0 }
    }

    fn suspension(&self) -> Decision {
        suspend(&self.party, UNRANKED)
    }

    fn revocation(&self, disposition: Disposition) -> Decision {
        revoke(&self.party, UNRANKED, disposition)
    }

    fn quota_of(&self, records_max: u64) -> Decision {
        quota(&self.party, UNRANKED, Serial(0), records_max)
    }

    /// Makes the first seat propose a decision, with the right generation and serial.
    fn propose(&mut self, decision: Decision) -> MotionId {
        let key = &self.council.seats[0].council_key;
        let decision = self.federation.ranked(&key.public(), decision);
        let motion = self.federation.propose(key, decision, String::new(), NOW).unwrap();
        self.federation.take(&[encode_motion(&motion)]).unwrap();
        motion.id()
    }

    /// Casts votes as seats would that have missed everything since the proposal.
    fn vote_through(&mut self, motion: MotionId) {
        let votes = [1, 2, 3].map(|seat| self.council.vote_for(&self.council.seats[seat], motion));
        self.federation.take(&votes).unwrap();
    }

    fn decide(&mut self, decision: Decision) {
        let motion = self.propose(decision);
        self.vote_through(motion);
    }

    /// Makes a seat propose a decision exactly as it is, from its own view of the federation.
    fn propose_later(&mut self, seat: usize, view: &Federation, decision: Decision) -> Motion {
        let key = &self.council.seats[seat].council_key;
        let motion = view.propose(key, decision, String::new(), TEN_MINUTES_LATER).unwrap();
        self.federation.take(&[encode_motion(&motion)]).unwrap();
        motion
    }

    fn objection_of(&self, seat: usize, motion: &Motion) -> Option<Objection> {
        self.federation.objection(&self.council.seats[seat].council_key.public(), motion)
    }

    fn member(&self) -> &Member {
        self.federation.member(&self.party.id()).unwrap()
    }

    fn admittance(&self) -> Admittance<'_> {
        self.federation.admittance(&self.party.id())
    }
}

#[test]
fn an_admission_with_a_new_name_only_renames_the_member() {
    let mut meeting = Meeting::with_member_named("Exempelby");
    meeting.decide(meeting.quota_of(7));
    meeting.decide(meeting.suspension());

    for name in ["Nyby", "Storby", "Exempelby", "Nyby", "Lillby"] {
        meeting.decide(meeting.admission_as(name));

        assert_eq!(meeting.member().card.statement().name, name);
        assert_eq!(meeting.member().records_max, 7);
        assert_eq!(meeting.member().standing, Standing::Suspended);
    }

    // With an unchanged name, the admission is a readmission.
    meeting.decide(meeting.admission_as("Lillby"));
    assert_eq!(meeting.member().standing, Standing::Member);
}

#[test]
fn late_votes_for_a_new_card_or_a_readmission_undo_no_revocation() {
    for name in ["Nyby", "Exempelby"] {
        let mut meeting = Meeting::with_member_named("Exempelby");
        meeting.decide(meeting.suspension());
        let stale_motion = meeting.propose(meeting.admission_as(name));
        meeting.decide(meeting.revocation(Disposition::Hide));

        meeting.vote_through(stale_motion);

        assert_eq!(meeting.admittance(), Admittance::Hidden, "{name}");
    }
}

#[test]
fn late_votes_do_not_change_a_quota_after_a_later_decision() {
    let mut meeting = Meeting::with_member_named("Exempelby");
    let stale_motion = meeting.propose(meeting.quota_of(90));
    meeting.decide(meeting.quota_of(7));

    meeting.vote_through(stale_motion);

    assert_eq!(meeting.member().records_max, 7);
}

#[test]
fn late_votes_do_not_purge_after_a_later_decision_to_hide() {
    let mut meeting = Meeting::with_member_named("Exempelby");
    let stale_motion = meeting.propose(meeting.revocation(Disposition::Purge));
    meeting.decide(meeting.revocation(Disposition::Hide));

    meeting.vote_through(stale_motion);

    assert_eq!(meeting.admittance(), Admittance::Hidden);
}

#[test]
fn a_seat_does_not_support_a_motion_that_its_earlier_vote_could_undo() {
    let mut meeting = Meeting::with_member_named("Exempelby");
    let [purges_mover, bystander, unaware_seat] = [0, 1, 4];
    let view_without_purge = meeting.federation.clone();
    let purge = meeting.propose(meeting.revocation(Disposition::Purge));

    let hiding = revoke(&meeting.party, Generation(1), Disposition::Hide);
    let hide = meeting.propose_later(unaware_seat, &view_without_purge, hiding);

    assert_eq!(meeting.objection_of(purges_mover, &hide), Some(Objection::OutOfOrder(purge)));
    assert_eq!(meeting.objection_of(bystander, &hide), None);
}

#[test]
fn seats_that_propose_the_same_at_once_gather_on_one_motion() {
    let Meeting { council, mut federation, party } = Meeting::with_member_named("Exempelby");
    let propose_suspension = |seat| council.motion_by(seat, suspend(&party, Generation(1)));
    let motions: Vec<Motion> = council.seats[..4].iter().map(propose_suspension).collect();
    federation.take(&motions.iter().map(encode_motion).collect::<Acts>()).unwrap();

    for seat in &council.seats {
        for vote in federation.sign_due_votes(&seat.council_key, NOW) {
            federation.take(&[Act::Vote(vote).encode()]).unwrap();
        }
    }

    let has_passed = |motion: &&Motion| federation.outcome(&motion.id()) == Some(Outcome::Passed);
    assert_eq!(motions.iter().filter(has_passed).count(), 1);
    assert_eq!(federation.open_motions().count(), 0);
}

#[test]
fn a_council_key_that_a_new_card_has_replaced_is_lost() {
    let mut meeting = Meeting::with_member_named("Exempelby");
    let key_history = None;
    let seat_with_old_key = meeting.party.seat();
    assert!(!meeting.federation.has_lost_key(&seat_with_old_key, key_history));

    meeting.party.council_key = SecretKey::from_bytes(&[7; 32]);
    meeting.decide(meeting.admission_as("Exempelby"));

    let seat_with_new_key = meeting.party.seat();
    assert!(meeting.federation.has_lost_key(&seat_with_old_key, key_history));
    assert!(!meeting.federation.has_lost_key(&seat_with_new_key, key_history));
}

#[test]
fn a_new_name_that_would_also_readmit_gets_no_vote() {
    let mut meeting = Meeting::with_member_named("Exempelby");
    let [mover, voter] = [0, 1];
    meeting.decide(meeting.suspension());

    // The next generation would end the suspension.
    let renaming = Decision::Admit { card: meeting.card_named("Nyby"), generation: 2 };
    let motion = meeting.propose_later(mover, &meeting.federation.clone(), renaming);

    assert_eq!(meeting.objection_of(voter, &motion), Some(Objection::TwoDecisions));
}
