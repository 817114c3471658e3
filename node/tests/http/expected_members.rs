//! The automatic votes of a seat for the agencies on its list of expected members.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use dela_node::belonging::Founding;
use dela_node::council::Council;
use dela_protocol::api::DomainOutcome::{self, Confirmed, Failed, Missing, Other};
use dela_protocol::api::{DomainAnswer, DomainCheck};
use dela_protocol::federation::card::{Card, CardStatement};
use dela_protocol::federation::charter::{Guests, Thresholds};
use dela_protocol::federation::decision::Vote;
use dela_protocol::federation::{Act, Federation};
use dela_protocol::id::{AgencyId, FederationId, MotionId};
use dela_protocol::key::SecretKey;
use dela_protocol::time::Timestamp;
use serde_json::{Value, json};

use super::assert_contains;
use super::council::{agency_card, deliver_act, found_federation, propose};
use super::fixture::{Node, agency_from_seed, council_key, empty_node};

/// An agency's name, organisation number and domain.
#[derive(Debug, Clone, Copy)]
struct Details {
    name: &'static str,
    number: &'static str,
    domain: &'static str,
}

/// The result of one round of automatic votes.
struct Round {
    checked_a_domain: bool,
}

const ABY: Details = Details { name: "Aby", number: "412000-1070", domain: "aby.example" };
const BEBY: Details = Details { name: "Beby", number: "412000-1088", domain: "beby.example" };

/// The seeds of two applicants' keys.
const FIRST_KEYS: u8 = 10;
const SECOND_KEYS: u8 = 12;

const NOW: Timestamp = Timestamp::from_millis(1_790_000_000_000);

/// Returns a check with this result over HTTPS. DNS always confirms, which must not be enough.
fn checked(card: &Card, outcome: DomainOutcome) -> DomainCheck {
    let answer = |outcome| DomainAnswer { outcome, detail: String::new() };
    let domain = card.statement().domain.clone();
    DomainCheck { domain, at: NOW, web: answer(outcome), dns: answer(Confirmed) }
}

/// Returns the key of the second seat.
fn other_key() -> SecretKey {
    SecretKey::from_bytes(&[33; 32])
}

struct Seat {
    node: Node,
    federation: FederationId,
}

impl Seat {
    /// Returns the only seat of a council.
    async fn expecting(list: &[Details]) -> Self {
        let (node, federation) = found_federation(empty_node(), "Provet");
        let seat = Self { node, federation };
        seat.set_expected(list).await.unwrap();
        seat
    }

    /// Returns a seat whose vote alone admits nobody.
    fn one_of_two() -> Self {
        let founding = Founding {
            name: "Provet".to_owned(),
            purpose: String::new(),
            cards: vec![
                agency_card(1, "Älvars kommun", FederationId::ANY, &council_key()),
                agency_card(3, "Ekby", FederationId::ANY, &other_key()),
            ],
            thresholds: Thresholds::usual(2),
            guests: Guests::Read,
        };
        let (federation, acts) = founding.clone().acts(&council_key(), NOW).unwrap();
        let mut state = Federation::chartered(federation);
        state.take(&acts).unwrap();
        state.take(&founding.acts(&other_key(), NOW).unwrap().1).unwrap();
        let node = empty_node();
        node.govern(state);
        Self { node, federation }
    }

    fn council(&self) -> Council {
        self.node.app.council().unwrap()
    }

    async fn set_expected(&self, list: &[Details]) -> Result<(), String> {
        let entry = |Details { name, number, domain }: &Details| json!({ "name": name, "organisation_number": number, "domain": domain });
        let list = json!({ "members": list.iter().map(entry).collect::<Value>() });
        let saved = self.council().set_expected(serde_json::from_value(list).unwrap()).await;
        saved.map(drop).map_err(|error| error.to_string())
    }

    /// Returns the card of the agency whose keys come from `seed`.
    fn card(&self, seed: u8, Details { name, number, domain }: Details) -> Card {
        let (agency, key) = agency_from_seed(seed);
        let statement = CardStatement {
            federation: self.federation,
            name: name.to_owned(),
            organisation_number: number.to_owned(),
            domain: domain.to_owned(),
            council_key: SecretKey::from_bytes(&[seed + 100; 32]).public(),
            issued_at: NOW,
        };
        Card::sign(&agency, &key, statement).unwrap()
    }

    /// Makes this the only application, and returns the applicant's id.
    fn receive_application(&self, seed: u8, details: Details) -> AgencyId {
        let card = self.card(seed, details);
        self.node.hears_of(card.clone());
        card.id()
    }

    /// Runs one round, in which every domain check has this outcome.
    async fn run_round(&self, outcome: DomainOutcome) -> Round {
        self.run_round_with(move |_| outcome).await
    }

    /// Runs one round in which `check_domain` gives the outcome for each applicant.
    async fn run_round_with(
        &self,
        check_domain: impl Fn(&Card) -> DomainOutcome + Clone + Send + Sync + 'static,
    ) -> Round {
        let check = move |card: &Card| Some(checked(card, check_domain(card)));
        let checked_a_domain =
            self.council().admit_expected(&mut BTreeMap::new(), check).await.unwrap();
        Round { checked_a_domain }
    }

    /// Delivers the second seat's vote for a motion.
    fn receive_other_seats_vote(&self, motion: MotionId) {
        let vote = Vote::sign(&other_key(), &self.federation, motion, true, NOW);
        deliver_act(&self.node, &Act::Vote(vote));
    }

    /// Returns the agencies whose admission has been proposed.
    fn proposed_admissions(&self) -> Vec<AgencyId> {
        let state = Arc::clone(&self.node.index.live().borrow().council);
        state.motions().iter().filter_map(|state| state.motion.admitted()).map(Card::id).collect()
    }

    /// Returns for each entry of the list the agency that got its vote.
    fn vote_of_each_entry(&self) -> Vec<Option<AgencyId>> {
        self.council().expected().unwrap().members.iter().map(|entry| entry.used_for).collect()
    }
}

#[tokio::test]
async fn a_vote_needs_every_detail_of_one_entry_and_a_proof_over_https() {
    let untidy_aby = Details { name: " Aby ", number: "4120001070", domain: "ABY.example" };
    let seat = Seat::expecting(&[untidy_aby, BEBY]).await;

    for mixed in [
        Details { name: BEBY.name, ..ABY },
        Details { number: BEBY.number, ..ABY },
        Details { domain: BEBY.domain, ..ABY },
    ] {
        seat.receive_application(FIRST_KEYS, mixed);
        let round = seat.run_round(Confirmed).await;
        assert!(!round.checked_a_domain, "{mixed:?}");
    }

    // Letter case and spaces do not matter, but the proof does.
    let details = Details { name: "Aby", number: "4120001070", domain: "Aby.Example" };
    let aby = seat.receive_application(FIRST_KEYS, details);
    for unproven in [Missing, Other, Failed] {
        let round = seat.run_round(unproven).await;
        assert!(round.checked_a_domain, "{unproven:?}");
        assert_eq!(seat.proposed_admissions(), [], "{unproven:?}");
        assert_eq!(seat.vote_of_each_entry(), [None, None], "{unproven:?}");
    }

    seat.run_round(Confirmed).await;
    assert_eq!(seat.proposed_admissions(), [aby]);
    assert_eq!(seat.vote_of_each_entry(), [Some(aby), None]);
}

#[tokio::test]
async fn listed_agencies_may_share_a_domain_and_write_their_names_in_capitals() {
    let beby_at_abys_domain = Details { domain: ABY.domain, ..BEBY };
    let seat = Seat::expecting(&[ABY, beby_at_abys_domain]).await;

    let aby = seat.receive_application(FIRST_KEYS, ABY);
    seat.run_round(Confirmed).await;
    let beby =
        seat.receive_application(SECOND_KEYS, Details { name: "BEBY", ..beby_at_abys_domain });
    seat.run_round(Confirmed).await;

    assert_eq!(seat.vote_of_each_entry(), [Some(aby), Some(beby)]);
}

#[tokio::test]
async fn a_domain_matches_with_or_without_www() {
    let seat = Seat::expecting(&[Details { domain: "www.aby.example", ..ABY }, BEBY]).await;

    let aby = seat.receive_application(FIRST_KEYS, ABY);
    seat.run_round(Confirmed).await;
    let beby =
        seat.receive_application(SECOND_KEYS, Details { domain: "www.beby.example", ..BEBY });
    seat.run_round(Confirmed).await;

    assert_eq!(seat.vote_of_each_entry(), [Some(aby), Some(beby)]);
}

#[tokio::test]
async fn an_impostor_does_not_share_the_proof_of_the_real_agency() {
    for real_keys in [FIRST_KEYS, SECOND_KEYS] {
        let seat = Seat::expecting(&[ABY]).await;
        seat.node.hears_of_all(&[seat.card(FIRST_KEYS, ABY), seat.card(SECOND_KEYS, ABY)]);
        let real = seat.card(real_keys, ABY).id();

        seat.run_round_with(move |card| if card.id() == real { Confirmed } else { Other }).await;

        assert_eq!(seat.proposed_admissions(), [real]);
    }
}

#[tokio::test]
async fn an_entry_gives_one_vote_even_if_the_list_is_replaced() {
    let seat = Seat::one_of_two();
    seat.set_expected(&[ABY]).await.unwrap();
    seat.node.hears_of_all(&[seat.card(FIRST_KEYS, ABY), seat.card(SECOND_KEYS, ABY)]);

    seat.run_round(Confirmed).await;
    let proposed = seat.proposed_admissions();
    assert_eq!(proposed.len(), 1);

    seat.set_expected(&[BEBY, Details { name: "Aby kommun", ..ABY }]).await.unwrap();
    assert_eq!(seat.vote_of_each_entry(), [None, Some(proposed[0])]);

    seat.set_expected(&[]).await.unwrap();
    seat.set_expected(&[ABY]).await.unwrap();
    let round = seat.run_round(Confirmed).await;
    assert!(!round.checked_a_domain, "the open motion already has this seat's vote");
}

#[tokio::test]
async fn a_motion_that_expired_with_its_council_is_made_again() {
    let seat = Seat::one_of_two();
    seat.set_expected(&[ABY]).await.unwrap();
    let aby = seat.receive_application(FIRST_KEYS, ABY);
    seat.run_round(Confirmed).await;

    // An amendment passes, which ends the council and its open motion.
    let amendment = json!({ "kind": "amend", "purpose": "Ett nytt syfte", "reason": "" });
    let amendment_id = propose(&seat.node, &amendment).await.id;
    seat.receive_other_seats_vote(amendment_id);

    let round = seat.run_round(Confirmed).await;
    assert!(round.checked_a_domain);
    assert_eq!(seat.proposed_admissions(), [aby, aby]);
}

#[tokio::test]
async fn a_former_member_gets_no_vote_with_new_keys_and_a_new_domain_or_number() {
    let seat = Seat::expecting(&[ABY]).await;
    let aby = seat.receive_application(FIRST_KEYS, ABY);
    seat.run_round(Confirmed).await;
    let expulsion =
        json!({ "kind": "revoke", "agency": aby, "disposition": "purge", "reason": "" });
    propose(&seat.node, &expulsion).await;
    // After an amendment, the admission belongs to an earlier council.
    propose(&seat.node, &json!({ "kind": "amend", "purpose": "Ett nytt syfte", "reason": "" }))
        .await;

    for details in
        [ABY, Details { domain: BEBY.domain, ..ABY }, Details { number: BEBY.number, ..ABY }]
    {
        seat.set_expected(&[]).await.unwrap();
        seat.set_expected(&[details]).await.unwrap();
        seat.receive_application(SECOND_KEYS, details);

        let round = seat.run_round(Confirmed).await;
        assert!(!round.checked_a_domain, "{details:?}");
    }
}

#[tokio::test]
async fn an_applicant_that_the_seat_has_refused_gets_no_vote() {
    for seat in [Seat::expecting(&[]).await, Seat::one_of_two()] {
        let aby = seat.receive_application(FIRST_KEYS, ABY);
        propose(&seat.node, &json!({ "kind": "refuse", "agency": aby, "reason": "" })).await;
        seat.set_expected(&[ABY]).await.unwrap();
        seat.node.hears_of_all(&[seat.card(FIRST_KEYS, ABY), seat.card(SECOND_KEYS, ABY)]);

        let round = seat.run_round(Confirmed).await;

        assert!(!round.checked_a_domain);
    }
}

#[tokio::test]
async fn an_application_that_changes_during_the_domain_check_gets_no_vote() {
    let seat = Arc::new(Seat::expecting(&[ABY, BEBY]).await);
    seat.receive_application(FIRST_KEYS, ABY);
    let same_seat = Arc::clone(&seat);
    let change_application_and_confirm = move |_: &Card| {
        same_seat.receive_application(FIRST_KEYS, BEBY);
        Confirmed
    };

    let round = seat.run_round_with(change_application_and_confirm).await;

    assert!(round.checked_a_domain);
    assert_eq!(seat.proposed_admissions(), []);
}

#[tokio::test]
async fn an_entry_that_is_removed_during_the_domain_check_gives_no_vote() {
    let seat = Arc::new(Seat::expecting(&[ABY, BEBY]).await);
    seat.receive_application(FIRST_KEYS, ABY);
    let same_seat = Arc::clone(&seat);
    let clear_list_and_confirm = move |_: &Card| {
        tokio::runtime::Handle::current().block_on(same_seat.set_expected(&[])).unwrap();
        Confirmed
    };

    let round = seat.run_round_with(clear_list_and_confirm).await;

    assert!(round.checked_a_domain);
    assert_eq!(seat.proposed_admissions(), []);
}

#[tokio::test(start_paused = true)]
async fn a_domain_without_a_proof_is_checked_with_backoff() {
    let seat = Seat::expecting(&[ABY]).await;
    seat.receive_application(FIRST_KEYS, ABY);
    let mut attempts = BTreeMap::new();
    let mut is_checked_after = async |seconds| {
        tokio::time::advance(Duration::from_secs(seconds)).await;
        let no_proof = |_: &Card| None;
        seat.council().admit_expected(&mut attempts, no_proof).await.unwrap()
    };

    assert!(is_checked_after(0).await);
    // The delay doubles from 15 seconds up to 15 minutes.
    for delay in [15, 30, 60, 120, 240, 480, 900, 900] {
        assert!(!is_checked_after(delay - 1).await, "before {delay} s");
        assert!(is_checked_after(1).await, "after {delay} s");
    }
    assert_eq!(seat.proposed_admissions(), []);
}

#[tokio::test]
async fn a_list_with_an_invalid_entry_is_refused_whole() {
    let seat = Seat::expecting(&[ABY]).await;
    let wrong_check_digit = "412000-1089";
    let abys_number_without_hyphen = "4120001070";

    for (invalid, reason) in [
        (Details { name: " ", ..BEBY }, "needs the name"),
        (Details { number: wrong_check_digit, ..BEBY }, "valid organisation number"),
        (Details { domain: "https://beby.example", ..BEBY }, "needs a domain"),
        (Details { number: abys_number_without_hyphen, ..BEBY }, "repeats"),
    ] {
        let error = seat.set_expected(&[ABY, invalid]).await.unwrap_err();
        assert_contains(&error, "entry 2");
        assert_contains(&error, reason);
    }

    assert_eq!(seat.vote_of_each_entry(), [None], "the list still has its one entry");
}

#[tokio::test]
async fn a_node_without_a_council_accepts_only_an_empty_list() {
    let seat = Seat { node: empty_node(), federation: FederationId::ANY };

    seat.set_expected(&[ABY]).await.unwrap_err();
    seat.set_expected(&[]).await.unwrap();
}

#[tokio::test]
async fn a_restored_list_gives_no_vote_until_a_person_gives_it_again() {
    let seat = Seat::expecting(&[ABY]).await;
    // This marks the data folder as restored from a backup.
    dela_os::data_folder::went_back::set(seat.node.dir.path(), None).unwrap();
    let aby = seat.receive_application(FIRST_KEYS, ABY);

    seat.run_round(Confirmed).await;
    assert_eq!(seat.proposed_admissions(), []);

    seat.set_expected(&[ABY]).await.unwrap();
    seat.run_round(Confirmed).await;
    assert_eq!(seat.proposed_admissions(), [aby]);
}
