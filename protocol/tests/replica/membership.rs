//! Tests that council decisions apply to the data that nodes store, accept, serve and forward.

use core::time::Duration;

use dela_protocol::agency::{Agency, Keys};
use dela_protocol::federation::card::{Card, CardStatement};
use dela_protocol::federation::certificate;
use dela_protocol::federation::charter::{Charter, CharterStatement, Guests, Seat, Thresholds};
use dela_protocol::federation::decision::{Decision, Disposition, Motion, MotionStatement, Vote};
use dela_protocol::federation::{Act, Federation, Standing};
use dela_protocol::head::Head;
use dela_protocol::id::{FederationId, HeadId, MotionId};
use dela_protocol::key::SecretKey;
use dela_protocol::limits::CERTIFICATE_LIFETIME;
use dela_protocol::record::{Position, Record};
use dela_protocol::replica::{ChangeKeyError, Input, PublishError, Replica, Verdict};
use dela_protocol::store::{MemoryStore, Store as _};
use dela_protocol::wire::membership::{Answer, Introduction, Question};
use dela_protocol::wire::{Announcement, Request, Response};

use super::harness::{BERG, LUFT, SKOG, Town, VATTEN, node, scribe, stranger};
use crate::agencies::{START, Scribe, at, dataset, federation};

pub(super) const MINUTES: Duration = Duration::from_secs(200);

/// Returns the first publishing key of a replica's agency.
fn publishing(index: usize) -> SecretKey {
    SecretKey::from_bytes(&[u8::try_from(index).unwrap() + 1; 32])
}

/// The key that the inception of every scribe commits to.
pub(super) fn next(index: usize) -> SecretKey {
    SecretKey::from_bytes(&[(u8::try_from(index).unwrap() + 1) ^ 0x80; 32])
}

/// Returns the key with which a replica's agency votes.
fn council(index: usize) -> SecretKey {
    SecretKey::from_bytes(&[u8::try_from(index).unwrap() + 50; 32])
}

fn card(index: usize, federation: FederationId) -> Card {
    let statement = CardStatement {
        federation,
        name: format!("Provby {index}"),
        organisation_number: String::new(),
        domain: String::new(),
        council_key: council(index).public(),
        issued_at: START,
    };
    Card::sign(&scribe(index).agency, &publishing(index), statement).unwrap()
}

/// Returns a federation of LUFT, SKOG and VATTEN, in which two seats can decide.
fn founded(guests: Guests) -> Federation {
    let founders: Vec<Card> = (0..3).map(|index| card(index, FederationId::ANY)).collect();
    let charter = Charter::write(&CharterStatement {
        name: "Prov".to_owned(),
        purpose: String::new(),
        number: 1,
        previous: None,
        seats: founders.iter().map(Seat::of).collect(),
        thresholds: Thresholds::usual(3),
        records_max: 4,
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
        (0..3).map(|index| Act::Vote(Vote::sign(&council(index), &id, founding, true, START)));
    let acts: Vec<Vec<u8>> =
        core::iter::once(Act::Charter(charter)).chain(votes).map(|act| act.encode()).collect();
    let mut federation = Federation::chartered(id);
    federation.take(&acts).unwrap();
    assert!(federation.charter().is_some());
    federation
}

/// Returns `count` connected nodes. The first three are the founders, with a quota of 4 records
/// each, and a fourth is a guest.
pub(crate) fn town(count: usize, guests: Guests) -> Town {
    let mut town = Town::in_federation(count, founded(guests));
    town.connect_all();
    town
}

/// Returns a town in which BERG has been admitted, and all nodes have its one dataset.
pub(super) fn town_with_berg() -> Town {
    let mut town = town(4, Guests::Read);
    admit(&mut town, BERG, 1);
    town.publish(BERG, vec![dataset("berg", "Berg")]);
    town.pass(MINUTES);
    town
}

/// Returns a town of the three founders, all of which have one dataset of LUFT.
pub(super) fn town_with_dataset(guests: Guests) -> Town {
    let mut town = town(3, guests);
    town.publish(LUFT, vec![dataset("luft", "Luft")]);
    town.pass(MINUTES);
    town
}

/// Passes a decision: LUFT moves it, and SKOG votes for it.
fn decide(town: &mut Town, decision: Decision) {
    let known = town.replicas[LUFT].federation();
    let federation = known.id();
    let charter = known.charter().unwrap().id();
    let statement =
        MotionStatement { charter, decision, reason: String::new(), issued_at: town.now };
    let motion = Motion::sign(&council(LUFT), &federation, &statement).unwrap();
    let vote = Vote::sign(&council(SKOG), &federation, motion.id(), true, town.now);
    for (index, act) in [(LUFT, Act::Motion(motion)), (SKOG, Act::Vote(vote))] {
        let now = town.now;
        let (taken, outputs) = town.replicas[index].take_acts(&[act.encode()], now).unwrap();
        assert_eq!(taken, Ok(1));
        town.carry_out(index, outputs);
        town.settle();
    }
}

/// Admits an agency. `generation` is 1 for its first admission, and 2 for a readmission.
pub(crate) fn admit(town: &mut Town, index: usize, generation: u32) {
    let federation = town.replicas[LUFT].federation().id();
    decide(town, Decision::Admit { card: card(index, federation), generation });
}

/// Revokes an agency's first admission. `Keep` pins its catalogue at the head that LUFT has.
pub(crate) fn revoke(town: &mut Town, index: usize, disposition: Disposition) {
    let last_head = (disposition == Disposition::Keep).then(|| town.head(LUFT, index).unwrap());
    let agency = scribe(index).agency.id();
    decide(
        town,
        Decision::Revoke { agency, generation: 1, disposition, last_head, successor: None },
    );
}

/// Returns the number of an agency's datasets that a node shows.
pub(crate) fn shown(town: &Town, index: usize, of: usize) -> usize {
    let agency = scribe(of).agency.id();
    let store = town.replicas[index].store();
    let shown = |entity| store.shown(&agency, &entity).is_some();
    town.live(index, of).into_iter().filter(|record| shown(record.entity())).count()
}

#[test]
fn only_the_records_of_admitted_agencies_are_stored() {
    let mut town = town(4, Guests::Read);
    town.publish(LUFT, vec![dataset("luft", "Luft")]);
    town.publish(BERG, vec![dataset("berg", "Berg")]);
    town.pass(MINUTES);
    assert_eq!(town.live(BERG, LUFT).len(), 1, "a guest reads");
    for index in [LUFT, SKOG, VATTEN] {
        assert!(town.held(index, BERG).is_empty() && town.head(index, BERG).is_none());
    }

    admit(&mut town, BERG, 1);
    town.pass(MINUTES);
    for index in [LUFT, SKOG, VATTEN] {
        assert_eq!(shown(&town, index, BERG), 1, "{index}");
    }
    assert!(town.agrees());
    assert!((0..4).all(|index| town.blamed(index).is_empty()));
}

#[test]
fn where_guests_may_only_apply_a_stranger_learns_the_charter_and_no_record() {
    let mut town = town(4, Guests::Apply);
    town.publish(LUFT, vec![dataset("luft", "Luft")]);
    town.pass(MINUTES);
    assert!(town.held(BERG, LUFT).is_empty());
    assert_eq!(town.live(SKOG, LUFT).len(), 1);

    admit(&mut town, BERG, 1);
    town.pass(MINUTES);
    assert_eq!(town.live(BERG, LUFT).len(), 1);
    assert!(town.agrees());
}

#[test]
fn a_newcomer_learns_the_members_from_the_federation_id_alone() {
    let id = founded(Guests::Read).id();
    let mut town = Town::in_federation(2, Federation::chartered(id));
    let acts: Vec<Vec<u8>> = founded(Guests::Read).acts().iter().map(Act::encode).collect();
    let now = town.now;
    let (taken, _) = town.replicas[LUFT].take_acts(&acts, now).unwrap();
    // The acts are the charter and the three founding votes.
    assert_eq!(taken, Ok(4));
    town.publish(LUFT, vec![dataset("luft", "Luft")]);
    town.connect_all();
    town.pass(MINUTES);
    assert_eq!(town.replicas[SKOG].federation().members().count(), 3);
    assert_eq!(town.live(SKOG, LUFT).len(), 1);

    town.restart(SKOG, MemoryStore::lose);
    assert!(town.replicas[SKOG].federation().charter().is_some(), "it survives the store");
}

#[test]
fn purged_is_gone_everywhere_and_stays_gone() {
    let mut town = town_with_berg();
    revoke(&mut town, BERG, Disposition::Purge);
    town.publish(BERG, vec![dataset("mer", "Mer")]);
    town.pass(MINUTES);
    for index in [LUFT, SKOG, VATTEN] {
        assert!(town.held(index, BERG).is_empty() && town.head(index, BERG).is_none());
        town.restart(index, |_| {});
        assert!(town.held(index, BERG).is_empty());
    }
    assert!(town.agrees());
    assert!((0..4).all(|index| town.blamed(index).is_empty()), "nobody is to blame");
}

#[test]
fn a_purge_that_was_interrupted_is_finished_at_the_next_start() {
    let mut town = town_with_berg();
    let mut interrupted = town.replicas[VATTEN].store().clone();
    revoke(&mut town, BERG, Disposition::Purge);
    town.pass(MINUTES);

    // The copy gets the decision but keeps the record, as if the node had stopped in between.
    let known = interrupted.acts().unwrap();
    let mut decision = town.replicas[VATTEN].store().acts().unwrap();
    decision.retain(|act| !known.contains(act));
    interrupted.add_acts(&decision).unwrap();

    let agency = scribe(BERG).agency.id();
    assert_eq!(interrupted.positions(&agency).unwrap().len(), 1);
    town.restart(VATTEN, |store| *store = interrupted);
    assert_eq!(town.replicas[VATTEN].store().positions(&agency).unwrap(), []);
}

#[test]
fn hidden_records_are_kept_but_not_shown_or_served_until_readmission() {
    let mut town = town_with_berg();
    revoke(&mut town, BERG, Disposition::Hide);
    town.pass(MINUTES);
    for index in [LUFT, SKOG, VATTEN] {
        assert_eq!((town.live(index, BERG).len(), shown(&town, index, BERG)), (1, 0), "{index}");
        town.restart(index, |_| {});
        assert_eq!((town.live(index, BERG).len(), shown(&town, index, BERG)), (1, 0), "{index}");
    }

    // The hidden records are not served either.
    town.connect_all();
    let agency = scribe(BERG).agency.id();
    let asked = Request::Since { agency, after: Position::START };
    assert_eq!(town.requested(node(SKOG), LUFT, asked), Response::NotReady);

    admit(&mut town, BERG, 2);
    town.pass(MINUTES);
    for index in [LUFT, SKOG, VATTEN] {
        assert_eq!(shown(&town, index, BERG), 1, "{index}");
    }
    assert!(town.agrees());
}

#[test]
fn late_verification_results_do_not_undo_a_revocation() {
    for disposition in [Disposition::Hide, Disposition::Purge] {
        let mut town = town(4, Guests::Read);
        admit(&mut town, BERG, 1);
        let agency = scribe(BERG).agency.id();
        // The charter's quota is only 4 records.
        decide(&mut town, Decision::Quota { agency, generation: 1, serial: 1, records_max: 1000 });
        // Enough records that they are not verified immediately.
        let many = (0..200).map(|one| dataset(&format!("d{one}"), "D")).collect();
        town.slow_checks = Some(Vec::new());
        town.publish(BERG, many);
        town.settle();
        assert_eq!((town.live(SKOG, BERG).len(), shown(&town, SKOG, BERG)), (200, 0));

        revoke(&mut town, BERG, disposition);
        town.end_checks();
        assert_eq!(shown(&town, SKOG, BERG), 0);
        let mut catalogues = town.replicas[SKOG].catalogues();
        let checked = catalogues.find(|one| one.id() == agency).map(|one| one.checked);
        if disposition == Disposition::Purge {
            assert_eq!(checked, Some(Position::START), "what comes again is checked again");
        }
    }
}

#[test]
fn a_readmitted_agency_returns_with_a_previously_known_head() {
    for disposition in [Disposition::Hide, Disposition::Purge, Disposition::Keep] {
        let mut town = town_with_berg();
        let first = town.head(LUFT, BERG).unwrap();
        town.publish(BERG, vec![dataset("dal", "Dal")]);
        town.pass(MINUTES);

        // With `Keep`, the council pins the older of the two heads.
        let revoke = Decision::Revoke {
            agency: scribe(BERG).agency.id(),
            generation: 1,
            disposition,
            last_head: (disposition == Disposition::Keep).then_some(first),
            successor: None,
        };
        decide(&mut town, revoke);
        town.pass(MINUTES);

        admit(&mut town, BERG, 2);
        town.pass(MINUTES);
        for index in [LUFT, SKOG, VATTEN] {
            assert_eq!(shown(&town, index, BERG), 2, "{index} after {disposition:?}");
        }
        assert!(town.agrees());
    }
}

#[test]
fn a_pinned_member_and_its_peers_have_equal_digests() {
    let mut town = town_with_berg();
    revoke(&mut town, BERG, Disposition::Keep);
    // The revoked agency keeps publishing.
    town.publish(BERG, vec![dataset("mer", "Mer")]);
    town.pass(MINUTES);
    assert!(town.agrees(), "at what is kept");
    let known: Vec<_> = town.replicas.iter().map(Replica::known).collect();
    assert!(known.iter().all(|one| *one == known[LUFT]), "or they would compare for ever");
    let agency = scribe(BERG).agency.id();
    let asked = Request::Since { agency, after: Position::START };
    assert_eq!(
        town.requested(node(SKOG), BERG, asked),
        Response::NotReady,
        "it tells no more than the others"
    );
}

#[test]
fn a_kept_catalogue_has_what_was_published_during_the_vote_and_nothing_later() {
    let mut town = town(4, Guests::Read);
    admit(&mut town, BERG, 1);
    town.publish(BERG, vec![dataset("berg", "Berg"), dataset("dal", "Dal")]);
    town.pass(MINUTES);
    let pinned = town.head(LUFT, BERG).unwrap();

    // LUFT is offline while BERG keeps publishing. The council then pins LUFT's head.
    for other in [SKOG, VATTEN, BERG] {
        town.disconnect(LUFT, other);
    }
    town.publish(BERG, vec![dataset("mer", "Mer"), dataset("dal", "Ändrad")]);
    town.pass(MINUTES);
    assert_eq!(town.live(VATTEN, BERG).len(), 3);

    for other in [SKOG, VATTEN, BERG] {
        town.connect(LUFT, other);
    }
    town.settle();

    let agency = scribe(BERG).agency.id();
    let revoke = Decision::Revoke {
        agency,
        generation: 1,
        disposition: Disposition::Keep,
        last_head: Some(pinned),
        successor: None,
    };
    let published = town.live(BERG, BERG);
    decide(&mut town, revoke);
    town.publish(BERG, vec![dataset("sedan", "Sedan")]);
    town.pass(MINUTES);

    // Two seats renew the decision with the later head, which they have in full.
    for seat in [SKOG, VATTEN] {
        let now = town.now;
        let due = town.replicas[seat].federation().sign_due_renewals(
            &council(seat),
            |_| town.head(seat, BERG),
            now,
        );
        let acts: Vec<_> = due.unwrap().iter().map(Act::encode).collect();
        let (taken, outputs) = town.replicas[seat].take_acts(&acts, now).unwrap();
        assert_eq!(taken, Ok(1));
        town.carry_out(seat, outputs);
        town.pass(MINUTES);
    }

    // A node that starts from nothing gets the same records.
    town.restart(VATTEN, MemoryStore::lose);
    town.connect(VATTEN, LUFT);
    town.pass(MINUTES);
    for index in [LUFT, SKOG, VATTEN] {
        assert_eq!(town.live(index, BERG), published, "{index}");
    }
}

#[test]
fn a_node_without_a_seat_retains_what_the_seats_have_missed() {
    let mut town = town_with_berg();
    let last_head = town.head(LUFT, BERG);
    town.publish(BERG, vec![dataset("sist", "Sist")]);
    town.pass(MINUTES);
    let missed = town.head(BERG, BERG).unwrap();
    let agency = missed.agency();
    decide(
        &mut town,
        Decision::Revoke {
            agency,
            generation: 1,
            disposition: Disposition::Keep,
            last_head,
            successor: None,
        },
    );
    town.pass(MINUTES);
    town.publish(BERG, vec![dataset("sedan", "Sedan")]);
    let council = town.replicas[LUFT].federation();
    assert!(council.is_left_out(&missed));
    assert!(!council.is_left_out(&town.head(BERG, BERG).unwrap()));
}

#[test]
fn a_newcomer_gets_a_pinned_catalogue() {
    let mut town = town_with_berg();
    revoke(&mut town, BERG, Disposition::Keep);
    for other in [LUFT, SKOG, VATTEN] {
        town.disconnect(BERG, other);
    }

    // Without its store, VATTEN is a newcomer, and BERG is out of its reach.
    town.restart(VATTEN, MemoryStore::lose);
    town.connect(VATTEN, LUFT);
    town.pass(MINUTES);
    assert_eq!(shown(&town, VATTEN, BERG), 1);
    assert_eq!(town.head(VATTEN, BERG), town.head(LUFT, BERG));
}

#[test]
fn a_newcomer_gets_a_catalogue_pinned_after_a_key_rotation() {
    let mut town = town_with_berg();
    rotate(&mut town, BERG);
    town.publish(BERG, vec![dataset("mer", "Mer")]);
    town.pass(MINUTES);
    revoke(&mut town, BERG, Disposition::Keep);
    for other in [LUFT, SKOG, VATTEN] {
        town.disconnect(BERG, other);
    }

    // Without its store, VATTEN is a newcomer, and BERG is out of its reach.
    town.restart(VATTEN, MemoryStore::lose);
    town.connect(VATTEN, LUFT);
    town.pass(MINUTES);
    assert_eq!(shown(&town, VATTEN, BERG), 2);
    assert_eq!(town.head(VATTEN, BERG), town.head(LUFT, BERG));
}

#[test]
fn suspended_is_frozen_and_goes_on_when_it_is_admitted_again() {
    let mut town = town_with_berg();
    let agency = scribe(BERG).agency.id();
    decide(&mut town, Decision::Suspend { agency, generation: 1 });
    town.publish(BERG, vec![dataset("mer", "Mer")]);
    town.pass(MINUTES);
    assert_eq!(shown(&town, SKOG, BERG), 1);

    admit(&mut town, BERG, 2);
    town.pass(MINUTES);
    assert_eq!(shown(&town, SKOG, BERG), 2);
    assert!(town.agrees());
}

#[test]
fn a_key_that_was_replaced_during_a_suspension_is_accepted_after_the_readmission() {
    let mut town = town(4, Guests::Apply);
    admit(&mut town, BERG, 1);
    town.publish(BERG, vec![dataset("berg", "Berg")]);
    town.pass(MINUTES);
    decide(&mut town, Decision::Suspend { agency: scribe(BERG).agency.id(), generation: 1 });
    rotate(&mut town, BERG);

    // On each new connection, BERG introduces itself with its new key.
    for other in [LUFT, SKOG, VATTEN] {
        town.disconnect(BERG, other);
        town.connect(BERG, other);
    }
    town.pass(MINUTES);
    assert!(!town.replicas[LUFT].is_member(&node(BERG)));

    admit(&mut town, BERG, 2);
    town.pass(MINUTES);
    assert!(town.replicas[LUFT].is_member(&node(BERG)));
}

#[test]
fn a_member_publishes_no_more_than_the_council_lets_it() {
    let mut town = town(3, Guests::Read);
    let many = |count: usize| (0..count).map(|one| dataset(&format!("d{one}"), "D")).collect();
    // The charter's quota is 4 records.
    let refused = town.try_publish(LUFT, many(5));
    assert!(matches!(refused, Err(PublishError::TooMany { records: 5, records_max: 4 })));
    town.publish(LUFT, many(4));
    town.pass(MINUTES);
    assert_eq!(town.live(SKOG, LUFT).len(), 4);

    // The council raises the quota. A founder's generation is 0.
    let agency = scribe(LUFT).agency.id();
    let quota =
        |records_max, serial| Decision::Quota { agency, generation: 0, serial, records_max };
    decide(&mut town, quota(6, 1));
    town.publish(LUFT, many(6));
    town.pass(MINUTES);
    assert_eq!(town.live(SKOG, LUFT).len(), 6);

    // If the quota is lowered below the agency's size, other nodes wait for it to shrink.
    for other in [SKOG, VATTEN] {
        town.disconnect(LUFT, other);
    }
    town.restart(VATTEN, MemoryStore::lose);
    town.connect(VATTEN, SKOG);
    decide_without_luft(&mut town, quota(3, 2));
    town.pass(MINUTES);
    assert!(town.live(VATTEN, LUFT).is_empty());
    let throttled = town.replicas[VATTEN].throttled_agencies();
    assert_eq!(throttled.iter().map(|one| one.agency).collect::<Vec<_>>(), [agency]);
    assert_eq!(throttled[0].quota.to_string(), "the agency has 6 records, but its quota is 3");
}

/// Passes a decision while LUFT is offline, by submitting both acts at SKOG.
fn decide_without_luft(town: &mut Town, decision: Decision) {
    let known = town.replicas[SKOG].federation();
    let federation = known.id();
    let charter = known.charter().unwrap().id();
    let statement =
        MotionStatement { charter, decision, reason: String::new(), issued_at: town.now };
    let motion = Motion::sign(&council(SKOG), &federation, &statement).unwrap();
    let vote = Vote::sign(&council(VATTEN), &federation, motion.id(), true, town.now);
    let acts = [Act::Motion(motion).encode(), Act::Vote(vote).encode()];
    let now = town.now;
    let (taken, outputs) = town.replicas[SKOG].take_acts(&acts, now).unwrap();
    assert_eq!(taken, Ok(2));
    town.carry_out(SKOG, outputs);
    town.settle();
}

#[test]
fn a_key_is_not_replaced_before_recovery_has_finished() {
    let mut town = town_with_dataset(Guests::Read);
    // It has lost everything but its keys.
    town.restart(LUFT, |store| *store = MemoryStore::default());
    town.replicas[LUFT].confirm();
    let (statement, _) = rotation(&town, LUFT);
    let now = town.now;
    let refused = town.replicas[LUFT].change_key(statement.clone(), next(LUFT), now);
    assert!(matches!(refused, Err(ChangeKeyError::Unconfirmed)), "{refused:?}");

    // The peers report a head, so the node goes from confirming to recovering.
    town.connect_all();
    while !town.replicas[LUFT].is_recovering() {
        town.pass(Duration::from_millis(10));
    }
    let now = town.now;
    let refused = town.replicas[LUFT].change_key(statement, next(LUFT), now);
    assert!(matches!(refused, Err(ChangeKeyError::Recovering)), "{refused:?}");

    town.pass(MINUTES);
    rotate(&mut town, LUFT);
    town.pass(MINUTES);
    assert_eq!((shown(&town, LUFT, LUFT), shown(&town, SKOG, LUFT)), (1, 1));
    assert!(town.agrees());
}

/// Returns an agency's rotation statement, and the agency after it.
fn rotation(town: &Town, index: usize) -> (Vec<u8>, Agency) {
    let mut agency = scribe(index).agency;
    let keys = Keys {
        key: next(index).public(),
        next_key_commitment: [9; 32],
        recovery_threshold: 0,
        recovery_keys: Vec::new(),
        issued_at: town.now,
    };
    let statement = agency.sign_rotation(&keys, &publishing(index), &next(index));
    agency.follow(statement.clone()).unwrap();
    (statement, agency)
}

/// Replaces the key of an agency at its own node, and returns the agency.
pub(super) fn rotate(town: &mut Town, index: usize) -> Agency {
    let (statement, agency) = rotation(town, index);
    let now = town.now;
    let outputs = town.replicas[index].change_key(statement, next(index), now).unwrap();
    town.carry_out(index, outputs);
    agency
}

#[test]
fn a_thief_of_a_key_that_was_replaced_adds_nothing_however_far_it_runs_ahead() {
    let mut town = town_with_dataset(Guests::Read);

    // The thief has LUFT's first key, and signs at the last position available to it.
    let thief = scribe(LUFT);
    let far = Position::last_of_key(0);
    let federation = town.replicas[LUFT].federation().id();
    let forged = |previous: HeadId| {
        let commitment = thief.commitment(far, previous, &[]);
        let head = Head::sign(&thief.signer, &federation, &commitment);
        Announcement {
            statements: thief.agency.statements().to_vec(),
            head: head.bytes().to_vec(),
            records: Vec::new(),
        }
    };

    // SKOG accepts the thief's head before the key is replaced.
    // No delivered message has this token, so the harness does not forward the announcement.
    let token = 1_000_000;
    let bytes = forged(HeadId::NONE).encode();
    town.handle(SKOG, Input::Announced { from: node(VATTEN), token, bytes: bytes.clone() });

    rotate(&mut town, LUFT);
    town.pass(MINUTES);
    for index in [SKOG, VATTEN] {
        assert_eq!(town.head(index, LUFT).unwrap().key_index(), 1, "{index}");
        assert_eq!(shown(&town, index, LUFT), 1, "old records stay valid");
    }
    assert!(town.agrees());

    assert_eq!(town.announced_by(node(VATTEN), SKOG, bytes), Verdict::Ignore);
    town.publish(LUFT, vec![dataset("nytt", "Nytt")]);
    town.pass(MINUTES);
    assert_eq!(shown(&town, VATTEN, LUFT), 2);
}

#[test]
fn the_old_key_adds_nothing_even_where_the_new_one_is_not_known_yet() {
    let mut town = town_with_dataset(Guests::Read);
    for other in [SKOG, VATTEN] {
        town.disconnect(LUFT, other);
    }
    let rotated = rotate(&mut town, LUFT);

    let thief = scribe(LUFT);
    let before = town.head(VATTEN, LUFT).unwrap();
    let next = Position { seq: before.position().seq + 1, ..before.position() };
    let commitment = thief.commitment(next, before.id(), &[]);
    let federation = town.replicas[LUFT].federation().id();
    let head = Head::sign(&thief.signer, &federation, &commitment);

    // The thief only needs the agency's later key statements.
    let told = Announcement {
        statements: rotated.statements().to_vec(),
        head: head.bytes().to_vec(),
        records: Vec::new(),
    };

    town.clear_log();
    town.handle(
        VATTEN,
        Input::Announced { from: node(SKOG), token: 1_000_000, bytes: told.encode() },
    );
    assert_eq!(town.head(VATTEN, LUFT), Some(before));
    assert_eq!(town.replicas[VATTEN].behind(), 0, "nothing of it is waited for");

    town.connect(LUFT, VATTEN);
    town.pass(MINUTES);
    assert_eq!(town.head(VATTEN, LUFT).unwrap().key_index(), 1);
    assert_eq!(shown(&town, VATTEN, LUFT), 1);
}

#[test]
fn a_node_with_the_old_key_stops_signing_once_it_learns_of_the_new_one() {
    let mut town = Town::in_federation(3, founded(Guests::Read));
    town.connect(LUFT, SKOG);
    town.publish(LUFT, vec![dataset("luft", "Luft")]);
    town.settle();

    // VATTEN's node becomes a second node of LUFT's agency, with the old key.
    let copy = town.replicas[LUFT].store().clone();
    town.impersonate(VATTEN, LUFT, copy);
    rotate(&mut town, LUFT);
    town.settle();
    town.connect(VATTEN, SKOG);
    town.pass(MINUTES);
    let refused = town.try_publish(VATTEN, vec![dataset("tjuv", "Tjuv")]);
    assert!(
        matches!(refused, Err(PublishError::KeyReplaced | PublishError::Recovering)),
        "{refused:?}"
    );
    assert_eq!(town.live(SKOG, LUFT).len(), 1);
}

#[test]
fn a_non_member_exchanges_no_gossip_and_applies_only_for_itself() {
    let mut town = town(3, Guests::Apply);
    // The stranger introduces itself without a certificate, so it is no member.
    town.handle(LUFT, Input::Connected(stranger()));
    let (asker, id, request) = town.asked.pop().unwrap();
    assert!(matches!(request, Request::Membership(Question::Hello(_))));
    let hello = Answer::Hello(Introduction::default());
    town.handle(asker, Input::Answered { id, response: Response::Membership(hello) });

    // Its gossip is ignored, although the head is authentic.
    town.publish(SKOG, vec![dataset("skog", "Skog")]);
    town.settle();
    let skog = scribe(SKOG);
    let head = town.head(SKOG, SKOG).unwrap();
    let told = Announcement {
        statements: skog.agency.statements().to_vec(),
        head: head.bytes().to_vec(),
        records: Vec::new(),
    };
    assert_eq!(town.announced(LUFT, told.encode()), Verdict::Ignore);

    // It submits the card of an agency for which it has no certificate.
    let known = town.replicas[LUFT].federation().id();
    let card = card(BERG, known).bytes().to_vec();
    let request = Request::Membership(Question::Apply { card });
    town.handle(LUFT, Input::Requested { from: stranger(), token: 0, request });
    assert_eq!(town.replicas[LUFT].applications().count(), 0, "it has not shown to be BERG's");
}

#[test]
fn an_application_reaches_all_members_and_is_gone_with_the_admission() {
    let mut town = Town::in_federation(4, founded(Guests::Read));
    let id = town.replicas[LUFT].federation().id();
    town.replicas[BERG].apply_with(card(BERG, id));
    for (one, other) in [(LUFT, SKOG), (SKOG, VATTEN), (BERG, VATTEN)] {
        town.connect(one, other);
    }
    town.settle();
    for index in [LUFT, SKOG, VATTEN] {
        let applying: Vec<_> =
            town.replicas[index].applications().map(|(card, _)| card.id()).collect();
        assert_eq!(applying, [scribe(BERG).agency.id()], "{index}");
    }
    admit(&mut town, BERG, 1);
    town.pass(MINUTES);
    for index in [LUFT, SKOG, VATTEN, BERG] {
        assert_eq!(town.replicas[index].applications().count(), 0, "{index}");
        let member = town.replicas[index].federation().member(&scribe(BERG).agency.id());
        assert_eq!(member.unwrap().standing, Standing::Member);
    }
}

#[test]
fn objects_made_for_another_federation_are_refused() {
    let mut town = town(3, Guests::Read);
    // This is SKOG, but `federation()` is the open federation of the other tests.
    let skog = Scribe::new(2);
    let commitment = skog.commitment(at(2), HeadId::NONE, &[]);
    let head = Head::sign(&skog.signer, &federation(), &commitment);
    let bytes = skog.announcement(&head, &[]);
    assert_eq!(town.announced_by(node(VATTEN), LUFT, bytes), Verdict::Reject);

    let elsewhere = card(BERG, federation()).bytes().to_vec();
    let request = Request::Membership(Question::Apply { card: elsewhere });
    town.handle(LUFT, Input::Requested { from: node(SKOG), token: 0, request });
    assert_eq!(town.replicas[LUFT].applications().count(), 0);
}

#[test]
fn a_hello_with_an_invalid_certificate_grants_no_access() {
    let mut town = town(3, Guests::Apply);
    town.publish(SKOG, vec![dataset("skog", "Skog")]);
    town.pass(MINUTES);

    let here = town.replicas[LUFT].federation().id();
    let now = town.now;
    let skog = scribe(SKOG);
    let sign =
        |federation: &FederationId, node, at| certificate::sign(&skog.signer, federation, node, at);
    // By then, a certificate from the start has expired.
    town.now = now.after(CERTIFICATE_LIFETIME * 2);
    let forged = [
        ("of another node", sign(&here, node(SKOG), town.now)),
        ("of another federation", sign(&federation(), stranger(), town.now)),
        ("of another agency", {
            certificate::sign(&scribe(BERG).signer, &here, stranger(), town.now)
        }),
        ("that has ended", sign(&here, stranger(), START)),
        ("that is none", vec![1, 2, 3]),
    ];

    for (what, certificate) in forged {
        town.handle(LUFT, Input::Connected(stranger()));
        let statements = skog.agency.statements().to_vec();
        let hello = Question::Hello(Introduction { statements, certificate });
        drop(town.requested(stranger(), LUFT, Request::Membership(hello)));

        let asked = Request::Since { agency: skog.agency.id(), after: Position::START };
        let told = town.requested(stranger(), LUFT, asked);
        let is_refused = matches!(told, Response::Membership(Answer::Denied) | Response::NotReady);
        assert!(is_refused, "a certificate {what} was believed: {told:?}");

        town.handle(LUFT, Input::Disconnected(stranger()));
        // Let the strikes expire.
        town.now = town.now.after(Duration::from_secs(3 * 3600));
    }
}

#[test]
fn guests_that_may_only_apply_get_only_membership_responses() {
    let mut town = town_with_dataset(Guests::Apply);
    town.handle(LUFT, Input::Connected(stranger()));
    let agency = scribe(LUFT).agency.id();
    let after = Position::START;
    let positions = vec![town.held(LUFT, LUFT)[0].position()];
    for closed in [
        Request::Status { root: town.replicas[LUFT].known() },
        Request::Summaries { buckets: (0..=u8::MAX).collect() },
        Request::Heads { agencies: vec![agency] },
        Request::Since { agency, after },
        Request::Map { agency, after },
        Request::Records { agency, positions },
    ] {
        let told = town.requested(stranger(), LUFT, closed.clone());
        assert_eq!(told, Response::Membership(Answer::Denied), "to {closed:?}");
    }

    // A request about the council's acts is still answered.
    let digest = town.replicas[LUFT].federation().digest();
    let asked = Request::Membership(Question::Acts { digest });
    assert_eq!(town.requested(stranger(), LUFT, asked), Response::Membership(Answer::Noted));
}

#[test]
fn a_head_and_a_record_made_for_another_federation_with_a_charter_are_refused() {
    let mut town = town(3, Guests::Read);
    // Another federation with the same founders, whose charter differs in one field.
    let elsewhere = founded(Guests::Apply).id();
    assert_ne!(elsewhere, town.replicas[LUFT].federation().id());
    let here = town.replicas[LUFT].federation().id();
    let skog = scribe(SKOG);
    let statement = dataset("skog", "Skog");
    for (of_head, of_record) in [(elsewhere, elsewhere), (here, elsewhere)] {
        let record = Record::sign(&skog.signer, &of_record, at(1), &statement, START);
        let commitment = skog.commitment(at(2), HeadId::NONE, core::slice::from_ref(&record));
        let head = Head::sign(&skog.signer, &of_head, &commitment);
        let bytes = skog.announcement(&head, &[record]);
        assert_eq!(town.announced_by(node(VATTEN), LUFT, bytes), Verdict::Reject);
        assert!(town.held(LUFT, SKOG).is_empty() && town.head(LUFT, SKOG).is_none());
    }
}
