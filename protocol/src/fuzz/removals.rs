//! The fuzz harness for removals, retractions and their confirmations.
//!
//! A fuzzer cannot guess a signature, so the harness signs the payloads in its input.
//!
//! Invariant: sets that have received the same statements are equal, whatever their order.

use serde_bytes::ByteBuf;

use super::replica::Script;
use super::{FIXTURE, NOW};
use crate::codec;
use crate::cose::{self, Domain};
use crate::file_replicas::wire::{Answer, Question};
use crate::id::{FederationId, NodeId};
use crate::removal::RemovalSet;
use crate::removal::confirmation::{CONFIRMATION_BYTES_MAX, Confirmation, Inquiry};
use crate::removal::wire::{Bundle, Kind, Message};

/// The maximum number of payloads in one run, because signing is slow.
const PAYLOADS_MAX: usize = 4;

/// Checks the input as a stored set, and as parts with two-byte length prefixes. The parts are
/// either an inquiry and its answer, or the payloads of removals and retractions.
pub fn removals(data: &[u8]) {
    for set in [RemovalSet::decode(data), RemovalSet::decode_retractions(data, None)] {
        set.iter().for_each(assert_storable);
    }
    let mut script = Script(data);
    let parts = core::iter::from_fn(|| (!script.0.is_empty()).then(|| script.chunk()));
    let parts: Vec<_> = parts.take(PAYLOADS_MAX).collect();
    if let [inquiry, answer] = &*parts
        && let Ok(inquiry) = Inquiry::decode(inquiry)
    {
        return check_confirmation(inquiry, answer);
    }
    check_merging(Kind::Removals, Domain::Removal, &parts);
    check_merging(Kind::Retractions, Domain::Retraction, &parts);
}

fn assert_storable(set: &RemovalSet) {
    let removals = RemovalSet::decode(&set.encode()).expect("stored removals can be read");
    let stored = RemovalSet::decode_retractions(&set.encode_retractions(), Some(&removals));
    assert_eq!(stored.as_ref(), Ok(set), "another set after a restart");
}

fn check_merging(kind: Kind, domain: Domain, payloads: &[Vec<u8>]) {
    let empty = RemovalSet::new(FIXTURE.agency.clone());
    let bundle = |removals| Bundle { removals, ..empty.bundle() };
    let mut set = empty.clone();
    let mut accepted = Vec::new();

    for payload in payloads {
        let sign = |key, domain| cose::sign(key, domain, &FederationId::ANY, payload);
        let signed = sign(&FIXTURE.key, domain);
        let before = set.clone();
        if set.merge_kind(kind, &bundle(vec![signed.clone()]), false).is_err() {
            assert_eq!(set, before, "a rejected statement changed the set");
            continue;
        }

        // The peer below receives them in the opposite order.
        accepted.insert(0, signed);
        for forged in [sign(&FIXTURE.foreign_key, domain), sign(&FIXTURE.key, Domain::Card)] {
            let merged = set.merge_kind(kind, &bundle(vec![forged]), false);
            assert!(merged.is_err(), "a forged statement was accepted");
        }
    }
    if accepted.is_empty() {
        return;
    }

    let message = Message::new(Vec::new(), Some((FIXTURE.agency.id(), set.bundle_of(kind))));
    assert_eq!(Message::decode(&message.encode()), Ok(message));
    for received in [bundle(accepted), set.bundle_of(kind)] {
        let mut peer = empty.clone();
        assert_eq!(peer.merge_kind(kind, &received, false), Ok(()));
        assert_eq!(peer, set, "two nodes disagree");
    }

    // The time of the next statement is computed from those that were received.
    set.retract(&[], NOW);
    assert_storable(&set);
}

/// Checks that an answer counts only if its holder has signed it, for this question and federation.
fn check_confirmation(mut inquiry: Inquiry, answer: &[u8]) {
    let federation = &FIXTURE.federation;
    inquiry.holder = NodeId::from_bytes(*FIXTURE.key.public().as_bytes());
    let unsigned = Confirmation::decode(&codec::encode(&ByteBuf::from(answer)));
    assert_eq!(inquiry.answer_in(&unsigned.unwrap_or_default(), &FIXTURE.elsewhere), None);
    let Ok(answer) = Answer::decode(answer) else { return };
    let forged = inquiry.confirm(&answer, &FIXTURE.foreign_key, federation);
    assert_eq!(inquiry.answer_in(&forged, federation), None);
    let sent = inquiry.confirm(&answer, &FIXTURE.key, federation).encode();
    let Ok(signed) = Confirmation::decode(&sent) else {
        return assert!(sent.len() > CONFIRMATION_BYTES_MAX, "a confirmation cannot be read");
    };
    assert_eq!(inquiry.answer_in(&signed, federation), Some(answer));
    assert_eq!(inquiry.answer_in(&signed, &FIXTURE.elsewhere), None);
    inquiry.question = Question::Audit(Vec::new());
    assert_eq!(inquiry.answer_in(&signed, federation), None);
}
