//! Fixtures for a federation with a charter: its founders, their keys and their council's decisions.

use dela_protocol::agency::{Keys, Signer};
use dela_protocol::federation::card::{Card, CardStatement};
use dela_protocol::federation::charter::{Charter, CharterStatement, Guests, Seat, Thresholds};
use dela_protocol::federation::decision::{Decision, Disposition, Motion, MotionStatement, Vote};
use dela_protocol::federation::{Act, Federation};
use dela_protocol::head::Head;
use dela_protocol::id::{FederationId, MotionId};
use dela_protocol::key::SecretKey;

use super::harness::{A_FEW_MINUTES, BERG, Cluster, LUFT, SKOG, VATTEN, agency_id, test_agency};
use super::inspect::Inspect as _;
use crate::agencies::{START, TestAgency, dataset};

/// The agencies that found the federation, and have its seats.
pub(crate) const FOUNDERS: [usize; 3] = [LUFT, SKOG, VATTEN];

/// The number of records that the charter allows each member.
const RECORD_QUOTA: u64 = 4;

/// Returns the first publishing key of a replica's agency.
pub(crate) fn first_key(index: usize) -> SecretKey {
    SecretKey::from_bytes(&[u8::try_from(index).unwrap() + 1; 32])
}

/// The key that the inception of every test agency commits to.
pub(crate) fn next_key(index: usize) -> SecretKey {
    SecretKey::from_bytes(&[(u8::try_from(index).unwrap() + 1) ^ 0x80; 32])
}

/// Returns the key with which a replica's agency votes.
fn council_key(index: usize) -> SecretKey {
    SecretKey::from_bytes(&[u8::try_from(index).unwrap() + 50; 32])
}

pub(crate) fn card(index: usize, federation: FederationId) -> Card {
    let statement = CardStatement {
        federation,
        name: format!("Provby {index}"),
        organisation_number: String::new(),
        domain: String::new(),
        council_key: council_key(index).public(),
        issued_at: START,
    };
    Card::sign(&test_agency(index).agency, &first_key(index), statement).unwrap()
}

/// Returns a federation of LUFT, SKOG and VATTEN, in which two seats can decide.
pub(crate) fn federation_of_three_founders(guests: Guests) -> Federation {
    let founders: Vec<Card> = (0..3).map(|index| card(index, FederationId::ANY)).collect();
    let charter = Charter::write(&CharterStatement {
        name: "Prov".to_owned(),
        purpose: String::new(),
        number: 1,
        previous: None,
        seats: founders.iter().map(Seat::of).collect(),
        thresholds: Thresholds::usual(3),
        records_max: RECORD_QUOTA,
        guests,
        founders,
        carried: Vec::new(),
        review_by: START,
        issued_at: START,
    })
    .unwrap();
    let id = charter.federation();
    let founding = MotionId::founding(&charter.id());
    let votes =
        (0..3).map(|index| Act::Vote(Vote::sign(&council_key(index), &id, founding, true, START)));
    let acts: Vec<Vec<u8>> =
        core::iter::once(Act::Charter(charter)).chain(votes).map(|act| act.encode()).collect();
    let mut federation = Federation::chartered(id);
    federation.take(&acts).unwrap();
    assert!(federation.charter().is_some());
    federation
}

impl Cluster {
    /// Returns the connected nodes of the founders.
    pub(crate) fn of_three_members(guests: Guests) -> Self {
        let mut cluster = Self::disconnected_in(3, federation_of_three_founders(guests));
        cluster.connect_all();
        cluster
    }

    /// Returns the connected nodes of the founders and of BERG, which is no member.
    pub(crate) fn of_three_members_and_guest_berg(guests: Guests) -> Self {
        let mut cluster = Self::disconnected_in(4, federation_of_three_founders(guests));
        cluster.connect_all();
        cluster
    }

    /// Returns the founders' nodes, all of which have one dataset of LUFT.
    pub(crate) fn with_one_dataset_of_member_luft(guests: Guests) -> Self {
        let mut cluster = Self::of_three_members(guests);
        cluster.publish(LUFT, vec![dataset("luft", "Luft")]);
        cluster.run_for(A_FEW_MINUTES);
        cluster
    }

    /// Returns four nodes that have one dataset of BERG, which the council has admitted.
    pub(crate) fn with_one_dataset_of_member_berg() -> Self {
        let mut cluster = Self::of_three_members_and_guest_berg(Guests::Read);
        cluster.council_admits(BERG);
        cluster.publish(BERG, vec![dataset("berg", "Berg")]);
        cluster.run_for(A_FEW_MINUTES);
        cluster
    }

    pub(crate) fn federation_id(&self) -> FederationId {
        self[LUFT].federation().id()
    }

    /// Adds acts at a node, all of which must be new to it.
    pub(crate) fn submit_acts(&mut self, index: usize, acts: &[Act]) {
        let encoded: Vec<Vec<u8>> = acts.iter().map(Act::encode).collect();
        let (taken, outputs) = self.replicas[index].take_acts(&encoded, self.now).unwrap();
        assert_eq!(taken, Ok(acts.len()));
        self.carry_out(index, outputs);
    }

    /// Returns a motion by one seat and another's vote for it, which are enough to decide.
    fn sign_decision(&self, mover: usize, voter: usize, decision: Decision) -> [Act; 2] {
        let federation = self.federation_id();
        let charter = self[mover].federation().charter().unwrap().id();
        let statement =
            MotionStatement { charter, decision, reason: String::new(), issued_at: self.now };
        let motion = Motion::sign(&council_key(mover), &federation, &statement).unwrap();
        let vote = Vote::sign(&council_key(voter), &federation, motion.id(), true, self.now);
        [Act::Motion(motion), Act::Vote(vote)]
    }

    /// Passes a decision: LUFT moves it, and SKOG votes for it.
    pub(crate) fn council_decides(&mut self, decision: Decision) {
        let [motion, vote] = self.sign_decision(LUFT, SKOG, decision);
        for (index, act) in [(LUFT, motion), (SKOG, vote)] {
            self.submit_acts(index, &[act]);
            self.deliver_all();
        }
    }

    /// Passes a decision while LUFT is offline, by submitting both acts at SKOG.
    pub(crate) fn council_decides_without_luft(&mut self, decision: Decision) {
        let acts = self.sign_decision(SKOG, VATTEN, decision);
        self.submit_acts(SKOG, &acts);
        self.deliver_all();
    }

    pub(crate) fn council_admits(&mut self, index: usize) {
        let card = card(index, self.federation_id());
        self.council_decides(Decision::Admit { card, generation: 1 });
    }

    pub(crate) fn council_readmits(&mut self, index: usize) {
        let card = card(index, self.federation_id());
        self.council_decides(Decision::Admit { card, generation: 2 });
    }

    pub(crate) fn council_suspends(&mut self, index: usize) {
        self.council_decides(Decision::Suspend { agency: agency_id(index), generation: 1 });
    }

    /// Revokes an agency's first admission. `Keep` pins its catalogue at the head that LUFT has.
    pub(crate) fn council_revokes(&mut self, index: usize, disposition: Disposition) {
        let current = self[LUFT].complete_head_of(index);
        self.council_revokes_at_head(index, disposition, current);
    }

    /// Revokes an agency's first admission. `Keep` pins its catalogue at `head`.
    pub(crate) fn council_revokes_at_head(
        &mut self,
        index: usize,
        disposition: Disposition,
        head: Option<Head>,
    ) {
        self.council_decides(Decision::Revoke {
            agency: agency_id(index),
            generation: 1,
            disposition,
            last_head: (disposition == Disposition::Keep).then(|| head.unwrap()),
            successor: None,
        });
    }

    /// Makes a seat renew the decision to keep a catalogue, with the head that the seat has.
    pub(crate) fn renew_pin_of(&mut self, revoked: usize, seat: usize) {
        let head = |_: &_| self[seat].complete_head_of(revoked);
        let due = self[seat].federation().sign_due_renewals(&council_key(seat), head, self.now);
        let due = due.unwrap();
        assert_eq!(due.len(), 1);
        self.submit_acts(seat, &due);
    }

    /// Returns the statement that replaces an agency's first key with its next one.
    pub(crate) fn sign_rotation_of(&self, index: usize) -> Vec<u8> {
        let keys = Keys {
            key: next_key(index).public(),
            next_key_commitment: [9; 32],
            recovery_threshold: 0,
            recovery_keys: Vec::new(),
            issued_at: self.now,
        };
        test_agency(index).agency.sign_rotation(&keys, &first_key(index), &next_key(index))
    }

    /// Replaces the key of an agency at its own node, and returns the agency with its new key.
    pub(crate) fn rotate_key_of(&mut self, index: usize) -> TestAgency {
        let rotation = self.sign_rotation_of(index);
        self.change_key(index, rotation.clone(), next_key(index));

        let mut agency = test_agency(index).agency;
        agency.follow(rotation).unwrap();
        let signer = Signer::new(&agency, next_key(index)).unwrap();
        TestAgency { agency, signer }
    }

    pub(crate) fn change_key(&mut self, index: usize, statement: Vec<u8>, key: SecretKey) {
        let outputs = self.replicas[index].change_key(statement, key, self.now).unwrap();
        self.carry_out(index, outputs);
    }
}
