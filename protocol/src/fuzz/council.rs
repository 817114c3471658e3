//! Fuzz harnesses for agency cards, and for a council whose seats and outsiders sign arbitrary
//! acts.
//!
//! The input of [`act`] is interpreted as a sequence of steps. A step either submits raw bytes as
//! an act, or has a key sign an arbitrary motion, vote or closing. A fuzzer cannot guess a
//! signature, so it would otherwise never reach the vote counting.
//!
//! Invariant: after every step, a federation rebuilt from the acts of another evaluates to the same
//! result, lists each act once, and keeps no more open motions per seat than the limit allows.

use std::collections::BTreeMap;
use std::collections::BTreeSet;
use std::sync::LazyLock;

use super::replica::Script;
use super::{FIXTURE, NOW, assert_canonical, envelope, open};
use crate::agency::Agency;
use crate::cose::{self, Domain};
use crate::federation::act::kind;
use crate::federation::card::{Card, CardStatement};
use crate::federation::charter::{
    Charter, CharterStatement, Guests, LASTING_RULES_MARK, Seat, Thresholds,
};
use crate::federation::decision::{Decision, Disposition, Motion, MotionStatement, Vote};
use crate::federation::succession::Closing;
use crate::federation::{Act, Federation, Progress};
use crate::id::{FederationId, MotionId};
use crate::key::SecretKey;
use crate::limits::{
    CARD_BYTES_MAX, CARD_TEXT_BYTES_MAX, CHARTER_BYTES_MAX, MOTION_BYTES_MAX, MOTIONS_PER_SEAT_MAX,
    VOTE_BYTES_MAX,
};

/// The maximum number of steps in one run.
const STEPS_MAX: usize = 48;

/// Checks the input as a whole card, and as a card's payload.
pub fn card(data: &[u8]) {
    check_card_bytes(data);
    check_card_bytes(&envelope(data, &[0; 64]));
    let anywhere = &FederationId::ANY;
    let signed = cose::sign(&FIXTURE.key, Domain::Card, anywhere, data);
    if check_card_bytes(&signed) {
        for forged in [
            cose::sign(&FIXTURE.foreign_key, Domain::Card, anywhere, data),
            cose::sign(&FIXTURE.key, Domain::Card, &FIXTURE.federation, data),
            cose::sign(&FIXTURE.key, Domain::Vote, anywhere, data),
        ] {
            assert!(!check_card_bytes(&forged), "a forged card was accepted");
        }
    }
}

fn check_card_bytes(bytes: &[u8]) -> bool {
    let Ok(card) = Card::decode(bytes.to_vec()) else { return false };
    assert_canonical(bytes, card.bytes(), CARD_BYTES_MAX);
    let CardStatement { name, organisation_number, domain, .. } = card.statement();
    for text in [name, organisation_number, domain] {
        assert!(text.len() <= CARD_TEXT_BYTES_MAX && !text.chars().any(char::is_control));
    }
    assert_eq!(card.id(), card.agency().id());
    true
}

/// A founded federation, with the keys of its seats and of outsiders.
struct Council {
    first: Charter,
    founded: Federation,
    /// Three hold a seat, the fourth may get one, and the fifth is an outsider.
    keys: Vec<SecretKey>,
    agencies: Vec<Agency>,
    cards: Vec<Card>,
}

static COUNCIL: LazyLock<Council> = LazyLock::new(|| {
    let keys: Vec<SecretKey> = (20..25).map(|byte| SecretKey::from_bytes(&[byte; 32])).collect();
    let owners: Vec<SecretKey> = (30..35).map(|byte| SecretKey::from_bytes(&[byte; 32])).collect();
    let agencies: Vec<Agency> = owners.iter().map(|owner| open(owner).0).collect();
    let cards = |federation| -> Vec<Card> {
        let everybody = agencies.iter().zip(&owners).zip(&keys);
        let card = |((agency, owner), key): ((&Agency, &SecretKey), &SecretKey)| {
            let statement = CardStatement {
                federation,
                name: "A".to_owned(),
                organisation_number: String::new(),
                domain: String::new(),
                council_key: key.public(),
                issued_at: NOW,
            };
            Card::sign(agency, owner, statement).expect("a card with a name")
        };
        everybody.map(card).collect()
    };
    let mut founders = cards(FederationId::ANY);
    founders.truncate(3);
    let statement = CharterStatement {
        name: "Fuzzed".to_owned(),
        purpose: String::new(),
        number: 1,
        previous: None,
        seats: seats(&agencies, &keys, 0b111),
        thresholds: Thresholds::usual(3),
        records_max: 9,
        guests: Guests::Apply,
        founders,
        carried: Vec::new(),
        review_by: NOW,
        issued_at: NOW,
    };
    let first = Charter::write(&statement).expect("a charter of three seats");
    let federation = first.federation();
    let founding = MotionId::founding(&first.id());
    let vote = |key| Act::Vote(Vote::sign(key, &federation, founding, true, NOW)).encode();
    let mut acts = vec![Act::Charter(first.clone()).encode()];
    acts.extend(keys.iter().take(3).map(vote));
    let mut founded = Federation::chartered(federation);
    founded.take(&acts).expect("all seats are for it");
    let cards = cards(federation);
    Council { first, founded, keys, agencies, cards }
});

/// Returns the seats of the agencies whose bit is set in `mask`.
fn seats(agencies: &[Agency], keys: &[SecretKey], mask: u8) -> Vec<Seat> {
    let everybody = agencies.iter().zip(keys).enumerate();
    let sits = everybody.filter(|(bit, _)| mask >> bit & 1 == 1);
    sits.map(|(_, (agency, key))| Seat {
        agency: agency.id(),
        key: key.public(),
        name: String::new(),
    })
    .collect()
}

/// Checks the input as a raw act, and as a script of signed acts.
pub fn act(data: &[u8]) {
    check_act_bytes(data, &mut COUNCIL.founded.clone());
    if let Ok(charter) = Charter::decode(data.to_vec()) {
        assert_canonical(data, charter.bytes(), CHARTER_BYTES_MAX);
    }

    let mut script = Script(data);
    let mut federation = COUNCIL.founded.clone();
    for _ in 0..STEPS_MAX {
        if script.0.is_empty() {
            break;
        }
        let bytes = next_act(&mut script, &federation);
        check_act_bytes(&bytes, &mut federation);
    }

    check_restart(&federation);
    check_waiting_motions(&federation);
}

/// Checks that a federation that is rebuilt from its acts is the same.
fn check_restart(federation: &Federation) {
    let acts = federation.encoded_acts(|_| true);
    let keys: BTreeSet<_> = federation.all_keys().into_iter().collect();
    assert_eq!(keys.len(), acts.len(), "an act that is named twice, or by nothing");

    let mut rebuilt = Federation::chartered(federation.id());
    let (taken, error) = rebuilt.take_encoded(&acts);
    assert!(error.is_none(), "a stored act is invalid: {error:?}");
    assert_eq!(taken.len(), acts.len());
    assert_eq!(rebuilt.digest(), federation.digest());
    assert!(rebuilt.members().eq(federation.members()), "other members after a restart");
    assert!(rebuilt.charters().eq(federation.charters()), "other charters after a restart");
}

/// Checks that no seat has more motions that have not passed than its limit.
fn check_waiting_motions(federation: &Federation) {
    let mut waiting_by_mover: BTreeMap<[u8; 32], usize> = BTreeMap::new();
    for state in federation.motions() {
        if state.progress != Progress::Passed {
            *waiting_by_mover.entry(*state.motion.mover().as_bytes()).or_default() += 1;
        }
    }
    assert!(waiting_by_mover.values().all(|count| *count <= MOTIONS_PER_SEAT_MAX));
}

/// Submits bytes to a federation, and checks that a rejected act changes nothing.
fn check_act_bytes(bytes: &[u8], federation: &mut Federation) {
    if let Ok(act) = Act::decode(bytes, &federation.id()) {
        let bytes_max = match &act {
            Act::Charter(_) => CHARTER_BYTES_MAX,
            Act::Motion(_) => MOTION_BYTES_MAX,
            Act::Vote(_) => VOTE_BYTES_MAX,
        };
        // The byte for the kind is not counted.
        assert_canonical(bytes, &act.encode(), bytes_max + 1);
        assert!(!matches!(&act, Act::Motion(_) | Act::Vote(_)) || !is_elsewhere(bytes));
    }
    let before = federation.digest();
    match federation.take_encoded(&[bytes.to_vec()]) {
        (new, None) if !new.is_empty() => assert_ne!(federation.digest(), before),
        (_, None) => assert_eq!(federation.digest(), before, "changed by what is not new"),
        (new, Some(_)) => assert!(new.is_empty() && federation.digest() == before),
    }
}

/// Returns whether an act is valid in another federation.
fn is_elsewhere(bytes: &[u8]) -> bool {
    Act::decode(bytes, &FIXTURE.elsewhere).is_ok()
}

/// Returns the act for the script's next step.
fn next_act(script: &mut Script<'_>, federation: &Federation) -> Vec<u8> {
    let Council { first, keys, .. } = &*COUNCIL;
    let id = federation.id();
    let choice = script.byte();
    let Some(key) = script.pick(keys) else { return Vec::new() };
    let charters: Vec<&Charter> = federation.charters().map(|(charter, _)| charter).collect();
    let motions: Vec<MotionId> =
        federation.motions().into_iter().map(|state| state.motion.id()).collect();

    // An act of this kind with a valid signature on a payload that the script supplies.
    let signed_payload = |act_kind: u8, domain, script: &mut Script<'_>| {
        [&[act_kind], &*cose::sign(key, domain, &id, &script.chunk())].concat()
    };

    match choice % 9 {
        0 => script.chunk(),
        1 => {
            let founding = MotionId::founding(&first.id());
            let motion = script.pick(&motions).copied().unwrap_or(founding);
            let is_for = !script.byte().is_multiple_of(4);
            Act::Vote(Vote::sign(key, &id, motion, is_for, NOW)).encode()
        }
        2 => signed_payload(kind::MOTION, Domain::Motion, script),
        3 => signed_payload(kind::VOTE, Domain::Vote, script),
        4 => corrupted_act(script, federation),
        6 => {
            let charter = script.pick(&charters).map_or(first.id(), |charter| charter.id());
            let kept: Vec<MotionId> = script.some(&motions).into_iter().copied().collect();
            Closing::sign(key, &id, charter, &kept)
        }
        7 => signed_payload(kind::CLOSING, Domain::Closing, script),
        8 => {
            let Some(motion) = script.pick(&motions) else { return Vec::new() };
            let vote = Act::Vote(Vote::sign(key, &id, *motion, true, NOW));
            [&[kind::BY_RECOVERED_KEY], &*vote.encode()].concat()
        }
        _ => {
            let Some(council) = script.pick(&charters) else { return Vec::new() };
            let decision = decision(script, council, &motions);
            let reason = String::new();
            let statement =
                MotionStatement { charter: council.id(), decision, reason, issued_at: NOW };
            let motion = Motion::sign(key, &id, &statement);
            motion.map_or_else(|_| Vec::new(), |motion| Act::Motion(motion).encode())
        }
    }
}

/// Returns one of the federation's acts with one byte changed.
fn corrupted_act(script: &mut Script<'_>, federation: &Federation) -> Vec<u8> {
    let acts = federation.acts();
    let mut bytes = script.pick(&acts).map_or_default(Act::encode);
    let index = usize::from(script.byte()) * bytes.len() / 256;
    if let Some(byte) = bytes.get_mut(index) {
        *byte ^= script.byte();
    }
    bytes
}

fn decision(script: &mut Script<'_>, council: &Charter, motions: &[MotionId]) -> Decision {
    let Council { keys, agencies, cards, first, .. } = &*COUNCIL;
    let kind = script.byte();
    let generation = match script.byte() {
        u8::MAX => u32::MAX,
        low => u32::from(low % 4),
    };
    let agency = script.pick(agencies).expect("there are five").id();
    let own_card = cards.iter().find(|card| card.id() == agency);
    let card = own_card.or(cards.first()).expect("there are five").clone();

    match kind % 5 {
        0 => Decision::Admit { card, generation },
        1 => Decision::Suspend { agency, generation },
        2 => {
            let disposition =
                if script.byte() < 128 { Disposition::Hide } else { Disposition::Purge };
            Decision::Revoke { agency, generation, disposition, last_head: None, successor: None }
        }
        3 => {
            let serial = script.byte().into();
            let records_max = script.byte().into();
            Decision::Quota { agency, generation, serial, records_max }
        }
        _ => {
            let seats = seats(agencies, keys, script.byte());
            let statement = CharterStatement {
                number: council.statement().number + u32::from(script.byte() != u8::MAX),
                previous: Some(council.id()),
                thresholds: Thresholds::usual(seats.len()),
                seats,
                founders: Vec::new(),
                carried: script.some(motions).into_iter().copied().collect(),
                review_by: if kind < 128 { NOW } else { NOW.after(LASTING_RULES_MARK) },
                ..council.statement().clone()
            };
            Decision::Amend(Charter::write(&statement).unwrap_or_else(|_| first.clone()))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn run_script(scenario: &[u8]) -> Federation {
        let mut script = Script(scenario);
        let mut federation = COUNCIL.founded.clone();
        while !script.0.is_empty() {
            let bytes = next_act(&mut script, &federation);
            drop(federation.take(&[bytes]));
        }
        federation
    }

    #[derive(Debug, PartialEq)]
    struct Reached {
        members: usize,
        charters: usize,
        rivals: usize,
    }

    fn reached_by(scenario: &[u8]) -> Reached {
        let federation = run_script(scenario);
        Reached {
            members: federation.members().count(),
            charters: federation.charters().count(),
            rivals: federation.rivals().len(),
        }
    }

    /// Otherwise no fuzzer would reach the vote counting.
    #[test]
    fn the_corpus_reaches_members_charters_and_rivals() {
        // Each script starts with three members and one charter.
        let admitted = include_bytes!("../../../testnet/fuzz/corpus/act/admitted-and-suspended");
        let amended = include_bytes!("../../../testnet/fuzz/corpus/act/amended");
        let rivals = include_bytes!("../../../testnet/fuzz/corpus/act/rivals");

        assert_eq!(reached_by(admitted), Reached { members: 4, charters: 1, rivals: 0 });
        assert_eq!(reached_by(amended), Reached { members: 4, charters: 2, rivals: 0 });
        assert_eq!(reached_by(rivals), Reached { members: 3, charters: 2, rivals: 2 });
    }
}
