//! Properties that hold for any order of acts, and for any mutation of their bytes.

use proptest::prelude::*;
use proptest::sample::Index;

use super::*;

/// Returns the acts of a council that admits, suspends, amends twice and then continues. It ends with
/// two members beside the five founders.
fn history_of_three_charters(council: &Council) -> Acts {
    let [readmitted, lapsed, resigning] = [20, 21, 22].map(Party::new);

    let admission = council.pass(council.admit(&readmitted, Generation(1)));
    let suspension = council.pass(suspend(&readmitted, Generation(1)));
    let lapsed_admission = council.pass(council.admit(&lapsed, Generation(1)));
    let carried = vec![motion_id(&admission), motion_id(&suspension)];
    let second = council.second_charter_carrying(&council.seats[..4], carried);
    let first_amendment = council.pass(Decision::Amend(second.clone()));

    let pass_under_second = |decision| council.propose_under(&second, decision, SeatsInFavour(3));
    let readmission = pass_under_second(council.admit(&readmitted, Generation(2)));
    let third = successor(&second, &council.seats[..3], vec![motion_id(&readmission)]);
    let second_amendment = pass_under_second(Decision::Amend(third.clone()));

    let last_admission =
        council.propose_under(&third, council.admit(&resigning, Generation(1)), SeatsInFavour(2));
    let resignations = vec![
        council.resignation(&resigning, &resigning.card(council.id)),
        council.founders_resignation(&council.seats[4]),
        // Its admission lapsed with the council that decided it.
        council.resignation(&lapsed, &lapsed.card(council.id)),
    ];
    let mut pending =
        council.propose_under(&third, suspend(&resigning, Generation(1)), SeatsInFavour(1));
    pending.push(council.vote_against(&council.seats[1], motion_id(&pending)));

    [
        council.founding_acts(),
        admission,
        suspension,
        lapsed_admission,
        first_amendment,
        readmission,
        second_amendment,
        last_admission,
        resignations,
        pending,
    ]
    .concat()
}

fn federation_that_took_one_by_one(council: &Council, acts: &[Vec<u8>]) -> Federation {
    let mut federation = Federation::chartered(council.id);
    take_until_nothing_changes(&mut federation, acts);
    federation
}

#[test]
fn acts_of_one_batch_may_come_in_any_order() {
    let council = Council::of_five_seats();
    let mut acts = history_of_three_charters(&council);
    let in_order = federation_that_took_one_by_one(&council, &acts);

    acts.reverse();
    let mut reversed = Federation::chartered(council.id);
    reversed.take(&acts).unwrap();

    assert_eq!(evaluated_state(&reversed), evaluated_state(&in_order));
}

#[test]
fn the_new_acts_of_a_batch_are_returned_in_an_order_that_can_be_taken_one_by_one() {
    let council = Council::of_five_seats();
    let mut acts = history_of_three_charters(&council);
    let in_order = federation_that_took_one_by_one(&council, &acts);
    acts.reverse();
    let returned = Federation::chartered(council.id).take(&acts).unwrap();

    let mut peer = Federation::chartered(council.id);
    for act in returned {
        let taken = take_one(&mut peer, &act.encode());
        assert_eq!(taken, 1);
    }

    assert_eq!(evaluated_state(&peer), evaluated_state(&in_order));
}

/// Returns a passed admission whose id is below that of every one of these motions.
fn admission_with_lowest_id(council: &Council, motions: &[Vec<u8>]) -> Acts {
    let lowest = motions.chunks(1).map(motion_id).min().unwrap();
    let admit = |number| council.pass(council.admit(&Party::new(number), Generation(1)));
    (20..u16::MAX).map(admit).find(|acts| motion_id(acts) < lowest).unwrap()
}

/// Otherwise a new node would never learn of an admission whose mover also has too many pending
/// motions.
#[test]
fn a_newcomer_finds_what_has_passed_among_a_flood() {
    let council = Council::of_five_seats();
    let flood = council.pending_motions_of_first_seat(&council.first_charter, MOTIONS_PER_SEAT_MAX);
    let admission = admission_with_lowest_id(&council, &flood);
    let mut federation = council.founded_federation();
    federation.take(&flood).unwrap();
    federation.take(&admission).unwrap();

    // In reverse, the admission comes after its mover has reached the limit on pending motions.
    let mut acts = exported_acts(&federation);
    acts.reverse();
    let mut newcomer = Federation::chartered(council.id);
    while !newcomer.take(&acts).unwrap().is_empty() {}

    assert_eq!(evaluated_state(&newcomer), evaluated_state(&federation));
}

/// A peer then gets the decisions, wherever the list is truncated.
#[test]
fn passed_motions_are_listed_before_pending_ones() {
    let council = Council::of_five_seats();
    let pending =
        council.pending_motions_of_first_seat(&council.first_charter, MOTIONS_PER_SEAT_MAX);
    let passed = admission_with_lowest_id(&council, &pending);
    let mut federation = council.founded_federation();
    federation.take(&pending).unwrap();
    federation.take(&passed).unwrap();

    let listed = exported_acts(&federation);

    let index_of = |act| listed.iter().position(|candidate| candidate == act).unwrap();
    let last_passed = passed.iter().map(index_of).max().unwrap();
    let first_pending = pending.iter().map(index_of).min().unwrap();
    assert!(last_passed < first_pending);
    let keys_of_listed: Vec<ActKey> = federation.acts().iter().map(Act::key).collect();
    assert_eq!(federation.keys(), keys_of_listed, "the keys have the same order");
}

/// Otherwise the acts that a node keeps would depend on how they are batched.
#[test]
fn motions_that_lapse_in_a_batch_do_not_count_against_later_ones() {
    let council = Council::of_five_seats();
    let up_to_the_limit =
        council.pending_motions_of_first_seat(&council.first_charter, MOTIONS_PER_SEAT_MAX);

    // The batch has an amendment, which ends the pending motions, and then one more motion.
    let next = council.second_charter(&council.seats);
    let amendment = council.motion_by(&council.seats[1], Decision::Amend(next.clone()));
    let mut batch = vec![encode_motion(&amendment)];
    batch.extend(council.seats[2..].iter().map(|seat| council.vote_for(seat, amendment.id())));
    batch.extend(council.pending_motions_of_first_seat(&next, 1));

    let mut batched = council.founded_federation();
    batched.take(&up_to_the_limit).unwrap();
    batched.take(&batch).unwrap();
    let mut one_by_one = council.founded_federation();
    for act in up_to_the_limit.iter().chain(&batch) {
        take_one(&mut one_by_one, act);
    }

    assert_eq!(batched.motions().len(), 2, "the amendment and the last motion");
    assert_eq!(evaluated_state(&batched), evaluated_state(&one_by_one));
}

#[test]
fn acts_survive_a_round_trip() {
    let council = Council::of_five_seats();
    for bytes in history_of_three_charters(&council) {
        let act = Act::decode(&bytes, &council.id).unwrap();
        assert_eq!(act.encode(), bytes);
    }
}

fn shuffled_history() -> impl Strategy<Value = Acts> {
    Just(history_of_three_charters(&Council::of_five_seats())).prop_shuffle()
}

fn take_batches_until_nothing_changes(federation: &mut Federation, acts: &[Vec<u8>], size: usize) {
    loop {
        let before = federation.digest();
        for batch in acts.chunks(size) {
            federation.take(batch).unwrap();
        }
        if federation.digest() == before {
            return;
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 48, ..ProptestConfig::default() })]

    #[test]
    fn any_order_of_acts_evaluates_the_same(
        shuffled in shuffled_history(),
        batch_size in 1..9_usize,
    ) {
        let council = Council::of_five_seats();
        let history = history_of_three_charters(&council);
        let in_order = federation_that_took_one_by_one(&council, &history);
        prop_assert_eq!(in_order.charters().count(), 3);
        prop_assert_eq!(in_order.members().count(), 7, "five founders and two others");

        let mut federation = Federation::chartered(council.id);
        take_batches_until_nothing_changes(&mut federation, &shuffled, batch_size);
        prop_assert_eq!(evaluated_state(&federation), evaluated_state(&in_order));

        // A restarted node needs every stored act, and gets the same state.
        let stored = exported_acts(&federation);
        let mut restarted = Federation::chartered(council.id);
        let taken = restarted.take(&stored).unwrap();
        prop_assert_eq!(taken.len(), stored.len());
        prop_assert_eq!(evaluated_state(&restarted), evaluated_state(&federation));
    }

    #[test]
    fn an_act_with_a_bit_flipped_changes_nothing(act: Index, byte: Index, bit in 0..8_u8) {
        let council = Council::of_five_seats();
        let history = history_of_three_charters(&council);
        let (earlier_acts, rest) = history.split_at(act.index(history.len()));
        let mut federation = Federation::chartered(council.id);
        federation.take(earlier_acts).unwrap();
        let state_before = evaluated_state(&federation);

        let mut damaged = rest[0].clone();
        *byte.get_mut(&mut damaged) ^= 1 << bit;
        let (Ok(taken) | Err((taken, _))) = federation.take(&[damaged]);

        prop_assert!(taken.is_empty());
        prop_assert_eq!(evaluated_state(&federation), state_before);
    }
}
