//! What an honest seat signs, so that no late vote reverses a later decision.

use dela_protocol::federation::{Objection, Outcome};

use super::*;

/// A council that has admitted one agency. All seats share its view.
struct Meeting {
    hall: Hall,
    federation: Federation,
    party: Party,
}

impl Meeting {
    fn new() -> Self {
        let hall = Hall::new();
        let mut meeting = Self { federation: hall.founded(), hall, party: Party::new(9) };
        meeting.decide(meeting.card("Exempelby"));
        meeting
    }

    /// Returns an admission with a card that has this name.
    fn card(&self, name: &str) -> Decision {
        let statement = CardStatement {
            name: name.to_owned(),
            ..self.party.card(self.hall.id).statement().clone()
        };
        let card = Card::sign(&self.party.agency, &self.party.key, statement).unwrap();
        Decision::Admit { card, generation: 0 }
    }

    /// Makes the first seat propose a decision. Its generation and serial are replaced with the
    /// right ones, so the tests pass 0.
    fn propose(&mut self, decision: Decision) -> MotionId {
        let key = &self.hall.seats[0].council_key;
        let decision = self.federation.ranked(&key.public(), decision);
        let motion = self.federation.propose(key, decision, String::new(), NOW).unwrap();
        let id = motion.id();
        self.federation.take(&[Act::Motion(motion).encode()]).unwrap();
        id
    }

    /// Casts votes as seats would that have missed everything since the proposal.
    fn pass(&mut self, motion: MotionId) {
        let votes = [1, 2, 3].map(|seat| self.hall.cast(&self.hall.seats[seat], motion, true));
        self.federation.take(&votes).unwrap();
    }

    fn decide(&mut self, decision: Decision) {
        let motion = self.propose(decision);
        self.pass(motion);
    }

    fn member(&self) -> &Member {
        self.federation.member(&self.party.id()).unwrap()
    }
}

#[test]
fn each_new_name_prevails_and_keeps_the_quota_and_the_suspension() {
    let mut meeting = Meeting::new();
    meeting.decide(quota(&meeting.party, 0, 0, 7));
    meeting.decide(suspend(&meeting.party, 0));
    for name in ["Nyby", "Storby", "Exempelby", "Nyby", "Lillby"] {
        meeting.decide(meeting.card(name));
        let member = meeting.member();
        assert_eq!(member.card.statement().name, name);
        assert_eq!((member.records_max, &member.standing), (7, &Standing::Suspended));
    }

    // With an unchanged name, the admission is a readmission.
    meeting.decide(meeting.card("Lillby"));
    assert_eq!(meeting.member().standing, Standing::Member);
}

#[test]
fn late_votes_for_a_new_card_or_a_readmission_undo_no_revocation() {
    for name in ["Nyby", "Exempelby"] {
        let mut meeting = Meeting::new();
        meeting.decide(suspend(&meeting.party, 0));
        let stale = meeting.propose(meeting.card(name));
        meeting.decide(revoke(&meeting.party, 0, Disposition::Hide));
        meeting.pass(stale);
        assert_eq!(
            meeting.federation.admittance(&meeting.party.id()),
            Admittance::Hidden,
            "{name}"
        );
    }
}

#[test]
fn late_votes_neither_purge_nor_change_a_quota_after_a_later_decision() {
    let mut meeting = Meeting::new();
    let stale = meeting.propose(quota(&meeting.party, 0, 0, 90));
    meeting.decide(quota(&meeting.party, 0, 0, 7));
    meeting.pass(stale);
    assert_eq!(meeting.member().records_max, 7);

    let stale = meeting.propose(revoke(&meeting.party, 0, Disposition::Purge));
    meeting.decide(revoke(&meeting.party, 0, Disposition::Hide));
    meeting.pass(stale);
    assert_eq!(meeting.federation.admittance(&meeting.party.id()), Admittance::Hidden);
}

#[test]
fn a_seat_does_not_support_a_motion_that_its_earlier_vote_could_undo() {
    let mut meeting = Meeting::new();
    let unaware = meeting.federation.clone();
    let purge = meeting.propose(revoke(&meeting.party, 0, Disposition::Purge));

    // Seat 0 supports the purge by proposing it. Seat 4 has not seen it, and proposes to hide.
    let [supporter, other, mover] = [0, 1, 4].map(|seat| &meeting.hall.seats[seat].council_key);
    let later = NOW.after(core::time::Duration::from_secs(600));
    let hide = unaware
        .propose(mover, revoke(&meeting.party, 1, Disposition::Hide), String::new(), later)
        .unwrap();
    meeting.federation.take(&[Act::Motion(hide.clone()).encode()]).unwrap();
    assert_eq!(
        meeting.federation.objection(&supporter.public(), &hide),
        Some(Objection::OutOfOrder(purge))
    );
    assert_eq!(meeting.federation.objection(&other.public(), &hide), None);
}

#[test]
fn seats_that_propose_the_same_at_once_gather_on_one_motion() {
    let Meeting { hall, mut federation, party } = Meeting::new();
    let motions = [0, 1, 2, 3].map(|seat| hall.motion(seat, &hall.first, suspend(&party, 1)));
    federation.take(&motions.clone().map(|it| Act::Motion(it).encode())).unwrap();
    for seat in &hall.seats {
        for vote in federation.sign_due_votes(&seat.council_key, NOW) {
            federation.take(&[Act::Vote(vote).encode()]).unwrap();
        }
    }
    let passed = motions.iter().filter(|it| federation.outcome(&it.id()) == Some(Outcome::Passed));
    assert_eq!(passed.count(), 1);
    assert_eq!(federation.open_motions().count(), 0);
}

#[test]
fn a_council_key_that_a_new_card_has_replaced_is_lost() {
    let mut meeting = Meeting::new();
    let old = meeting.party.seat();
    assert!(!meeting.federation.has_lost_key(&old, None));
    meeting.party.council_key = SecretKey::from_bytes(&[7; 32]);
    meeting.decide(meeting.card("Exempelby"));
    assert!(meeting.federation.has_lost_key(&old, None));
    assert!(!meeting.federation.has_lost_key(&meeting.party.seat(), None));
}

#[test]
fn a_new_name_that_would_also_readmit_gets_no_vote() {
    let mut meeting = Meeting::new();
    meeting.decide(suspend(&meeting.party, 0));
    let Decision::Admit { card, .. } = meeting.card("Nyby") else { unreachable!() };
    let Meeting { hall, mut federation, .. } = meeting;
    let later = NOW.after(core::time::Duration::from_secs(600));
    let motion = federation
        .propose(
            &hall.seats[0].council_key,
            Decision::Admit { card, generation: 2 },
            String::new(),
            later,
        )
        .unwrap();
    federation.take(&[Act::Motion(motion.clone()).encode()]).unwrap();
    assert_eq!(
        federation.objection(&hall.seats[1].council_key.public(), &motion),
        Some(Objection::TwoDecisions)
    );
}
