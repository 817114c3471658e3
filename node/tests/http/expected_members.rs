//! The automatic votes of a seat for the agencies on its list of expected members.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use dela_node::belonging::Founding;
use dela_node::council::Council;
use dela_protocol::api::DomainOutcome::{self, Confirmed, Failed, Missing, Other};
use dela_protocol::api::{DomainAnswer, DomainCheck, Voted};
use dela_protocol::federation::card::{Card, CardStatement};
use dela_protocol::federation::charter::{Guests, Thresholds};
use dela_protocol::federation::decision::Vote;
use dela_protocol::federation::{Act, Federation};
use dela_protocol::id::{AgencyId, FederationId};
use dela_protocol::key::SecretKey;
use dela_protocol::time::Timestamp;
use serde_json::{Value, json};

use super::council::{agency_card, found_federation, post_to_council};
use super::fixture::{Node, agency_from_seed, council_key, empty_node};

/// A name, an organisation number and a domain.
type Details = [&'static str; 3];

const ABY: Details = ["Aby", "412000-1070", "aby.example"];
const BEBY: Details = ["Beby", "412000-1088", "beby.example"];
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
        seat.expect(list).await.unwrap();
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

    async fn expect(&self, list: &[Details]) -> Result<(), String> {
        let entry = |[name, number, domain]: &Details| json!({ "name": name, "organisation_number": number, "domain": domain });
        let list = json!({ "members": list.iter().map(entry).collect::<Value>() });
        let saved = self.council().set_expected(serde_json::from_value(list).unwrap()).await;
        saved.map(drop).map_err(|error| error.to_string())
    }

    /// Returns the card of the agency whose keys come from `seed`.
    fn card(&self, seed: u8, [name, number, domain]: Details) -> Card {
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
    fn apply(&self, seed: u8, details: Details) -> AgencyId {
        let card = self.card(seed, details);
        self.node.hears_of(card.clone());
        card.id()
    }

    /// Runs one round, and returns whether it checked any domain.
    async fn round(&self, outcome: DomainOutcome) -> bool {
        let check = move |card: &Card| Some(checked(card, outcome));
        self.council().admit_expected(&mut BTreeMap::new(), check).await.unwrap()
    }

    /// Returns the agencies whose admission has been proposed.
    fn supported(&self) -> Vec<AgencyId> {
        let state = Arc::clone(&self.node.index.live().borrow().council);
        state.motions().iter().filter_map(|state| state.motion.admitted()).map(Card::id).collect()
    }

    /// Returns for each entry of the list the agency that got its vote.
    fn used_for(&self) -> Vec<Option<AgencyId>> {
        self.council().expected().unwrap().members.iter().map(|entry| entry.used_for).collect()
    }

    async fn propose(&self, motion: Value) -> Voted {
        let (status, response) =
            post_to_council(&self.node, "/api/v1/federation/motions", &motion.to_string()).await;
        assert_eq!(status, 201, "{}", response.text());
        response.json()
    }
}

#[tokio::test]
async fn a_vote_needs_every_detail_of_one_entry_and_a_proof_over_https() {
    let seat = Seat::expecting(&[[" Aby ", "4120001070", "ABY.example"], BEBY]).await;
    // An application that mixes the details of two entries is not even checked.
    for field in 0..3 {
        let mut mixed = ABY;
        mixed[field] = BEBY[field];
        seat.apply(10, mixed);
        assert!(!seat.round(Confirmed).await, "{mixed:?}");
    }

    // Letter case, spaces and the hyphen do not matter, but the proof does.
    let aby = seat.apply(10, ["Aby", "4120001070", "Aby.Example"]);
    for outcome in [Missing, Other, Failed] {
        assert!(seat.round(outcome).await);
        assert_eq!((seat.supported(), seat.used_for()), (vec![], vec![None, None]), "{outcome:?}");
    }
    seat.round(Confirmed).await;
    assert_eq!((seat.supported(), seat.used_for()), (vec![aby], vec![Some(aby), None]));
}

#[tokio::test]
async fn listed_agencies_may_share_a_domain_and_write_their_names_in_capitals() {
    let seat = Seat::expecting(&[ABY, [BEBY[0], BEBY[1], ABY[2]]]).await;
    let aby = seat.apply(10, ABY);
    seat.round(Confirmed).await;
    let beby = seat.apply(12, ["BEBY", BEBY[1], ABY[2]]);
    seat.round(Confirmed).await;
    assert_eq!(seat.used_for(), [Some(aby), Some(beby)]);
}

#[tokio::test]
async fn a_domain_matches_with_or_without_www() {
    let seat = Seat::expecting(&[[ABY[0], ABY[1], "www.aby.example"], BEBY]).await;
    let aby = seat.apply(10, ABY);
    seat.round(Confirmed).await;
    let beby = seat.apply(12, [BEBY[0], BEBY[1], "www.beby.example"]);
    seat.round(Confirmed).await;
    assert_eq!(seat.used_for(), [Some(aby), Some(beby)]);
}

#[tokio::test]
async fn an_impostor_does_not_share_the_proof_of_the_real_agency() {
    for real in 0..2 {
        let seat = Seat::expecting(&[ABY]).await;
        let cards = [seat.card(10, ABY), seat.card(12, ABY)];
        seat.node.hears_of_all(&cards);
        let real = cards[real].id();
        let check = move |card: &Card| {
            Some(checked(card, if card.id() == real { Confirmed } else { Other }))
        };
        seat.council().admit_expected(&mut BTreeMap::new(), check).await.unwrap();
        assert_eq!(seat.supported(), [real]);
    }
}

#[tokio::test]
async fn an_entry_gives_one_vote_even_if_the_list_is_replaced() {
    let seat = Seat::one_of_two();
    seat.expect(&[ABY]).await.unwrap();
    seat.node.hears_of_all(&[seat.card(10, ABY), seat.card(12, ABY)]);
    seat.round(Confirmed).await;
    let [chosen] = seat.supported()[..] else { panic!("{:?}", seat.supported()) };

    seat.expect(&[BEBY, ["Aby kommun", ABY[1], ABY[2]]]).await.unwrap();
    assert_eq!(seat.used_for(), [None, Some(chosen)]);
    seat.expect(&[]).await.unwrap();
    seat.expect(&[ABY]).await.unwrap();
    assert!(!seat.round(Confirmed).await, "the open motion already has this seat's vote");
}

#[tokio::test]
async fn a_motion_that_expired_with_its_council_is_made_again() {
    let seat = Seat::one_of_two();
    seat.expect(&[ABY]).await.unwrap();
    let aby = seat.apply(10, ABY);
    seat.round(Confirmed).await;

    let amendment = json!({ "kind": "amend", "purpose": "Ett nytt syfte", "reason": "" });
    let amendment = seat.propose(amendment).await.motion.unwrap().id;
    let vote = Vote::sign(&other_key(), &seat.federation, amendment, true, NOW);
    let mut state = Federation::clone(&seat.node.index.live().borrow().council);
    state.take(&[Act::Vote(vote).encode()]).unwrap();
    seat.node.govern(state);

    assert!(seat.round(Confirmed).await);
    assert_eq!(seat.supported(), [aby, aby]);
}

#[tokio::test]
async fn a_former_member_gets_no_vote_with_new_keys_and_a_new_domain_or_number() {
    let seat = Seat::expecting(&[ABY]).await;
    let aby = seat.apply(10, ABY);
    seat.round(Confirmed).await;
    seat.propose(json!({ "kind": "revoke", "agency": aby, "disposition": "purge", "reason": "" }))
        .await;
    // The admission then belongs to an earlier council.
    seat.propose(json!({ "kind": "amend", "purpose": "Ett nytt syfte", "reason": "" })).await;
    for details in [ABY, ["Aby", ABY[1], BEBY[2]], ["Aby", BEBY[1], ABY[2]]] {
        seat.expect(&[]).await.unwrap();
        seat.expect(&[details]).await.unwrap();
        seat.apply(12, details);
        assert!(!seat.round(Confirmed).await, "{details:?}");
    }
}

#[tokio::test]
async fn an_applicant_that_the_seat_has_refused_gets_no_vote() {
    for seat in [Seat::expecting(&[]).await, Seat::one_of_two()] {
        let aby = seat.apply(10, ABY);
        seat.propose(json!({ "kind": "refuse", "agency": aby, "reason": "" })).await;
        seat.expect(&[ABY]).await.unwrap();
        seat.node.hears_of_all(&[seat.card(10, ABY), seat.card(12, ABY)]);
        assert!(!seat.round(Confirmed).await);
    }
}

#[tokio::test]
async fn a_change_during_the_check_cancels_the_vote() {
    let changes: [fn(&Seat); 2] = [
        |seat| _ = seat.apply(10, BEBY),
        |seat| tokio::runtime::Handle::current().block_on(seat.expect(&[])).unwrap(),
    ];
    for change in changes {
        let seat = Arc::new(Seat::expecting(&[ABY, BEBY]).await);
        seat.apply(10, ABY);
        let shared = Arc::clone(&seat);
        let check = move |card: &Card| {
            change(&shared);
            Some(checked(card, Confirmed))
        };
        assert!(seat.council().admit_expected(&mut BTreeMap::new(), check).await.unwrap());
        assert_eq!(seat.supported(), []);
    }
}

#[tokio::test(start_paused = true)]
async fn a_domain_without_a_proof_is_checked_with_backoff() {
    let seat = Seat::expecting(&[ABY]).await;
    seat.apply(10, ABY);
    let mut tried = BTreeMap::new();
    let mut is_checked_after = async |seconds| {
        tokio::time::advance(Duration::from_secs(seconds)).await;
        seat.council().admit_expected(&mut tried, |_| None).await.unwrap()
    };
    assert!(is_checked_after(0).await);
    // The delay doubles from 15 seconds up to 15 minutes.
    for wait in [15, 30, 60, 120, 240, 480, 900, 900] {
        assert!(!is_checked_after(wait - 1).await, "before {wait} s");
        assert!(is_checked_after(1).await, "after {wait} s");
    }
    assert_eq!(seat.supported(), []);
}

#[tokio::test]
async fn an_invalid_list_is_refused_whole() {
    let seat = Seat::expecting(&[ABY]).await;
    for (entry, expected) in [
        ([" ", BEBY[1], BEBY[2]], "needs the name"),
        // The check digit is wrong.
        (["Beby", "412000-1089", BEBY[2]], "valid organisation number"),
        (["Beby", BEBY[1], "https://beby.example"], "needs a domain"),
        // This is Aby's number without its hyphen.
        (["Beby", "4120001070", BEBY[2]], "repeats"),
    ] {
        let error = seat.expect(&[ABY, entry]).await.unwrap_err();
        assert!(error.contains("entry 2") && error.contains(expected), "{error}");
    }
    assert_eq!(seat.used_for(), [None]);

    let without_council = Seat { node: empty_node(), federation: FederationId::ANY };
    without_council.expect(&[ABY]).await.unwrap_err();
    without_council.expect(&[]).await.unwrap();
}

#[tokio::test]
async fn a_restored_list_gives_no_vote_until_a_person_gives_it_again() {
    let seat = Seat::expecting(&[ABY]).await;
    // This marks the data folder as restored from a backup.
    dela_os::data_folder::went_back::set(seat.node.dir.path(), None).unwrap();
    let aby = seat.apply(10, ABY);
    seat.round(Confirmed).await;
    assert_eq!(seat.supported(), []);

    seat.expect(&[ABY]).await.unwrap();
    seat.round(Confirmed).await;
    assert_eq!(seat.supported(), [aby]);
}
