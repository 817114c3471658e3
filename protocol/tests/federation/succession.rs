//! The decisions of a replaced council under the lasting rules.

use dela_protocol::federation::charter::LASTING_RULES_MARK;

use super::*;

/// Returns a federation whose second charter follows the lasting rules, and has `heir` as its only seat.
fn hand_over_under_lasting_rules(council: &Council, heir: &Party) -> Federation {
    let plain = council.second_charter(core::slice::from_ref(heir));
    // The two milliseconds in `review_by` mark a charter as following the lasting rules.
    let terms =
        CharterStatement { review_by: NOW.after(LASTING_RULES_MARK), ..plain.statement().clone() };
    let mut amendment = council.pass(Decision::Amend(Charter::write(&terms).unwrap()));
    amendment.push(council.vote_for(heir, motion_id(&amendment)));

    let mut federation = council.founded_federation();
    federation.take(&amendment).unwrap();
    federation
}

/// Returns the closings of the five old seats and the heir. Only the three seats that voted for
/// `admission` have seen it.
fn sign_closings_after(
    admission: &Acts,
    view: &Federation,
    council: &Council,
    heir: &Party,
) -> Acts {
    let mut voters_view = view.clone();
    voters_view.take(admission).unwrap();
    assert_eq!(voters_view.awaited_closings().len(), 6);

    let close = |view: &Federation, seat: &Party| view.sign_due_closing(&seat.council_key).unwrap();
    let (voters, others) = council.seats.split_at(3);
    let mut closings: Acts = voters.iter().map(|seat| close(&voters_view, seat)).collect();
    closings.extend(others.iter().chain([heir]).map(|seat| close(view, seat)));
    closings
}

#[test]
fn a_replaced_councils_decisions_last_only_if_they_precede_its_closings() {
    let council = Council::of_five_seats();
    let [heir, early, late] = [10, 11, 12].map(Party::new);
    let handed_over = hand_over_under_lasting_rules(&council, &heir);

    let early_admission = council.pass(council.admit(&early, Generation(1)));
    let closings = sign_closings_after(&early_admission, &handed_over, &council, &heir);
    let late_admission = council.pass(council.admit(&late, Generation(1)));

    // The result is the same whichever batch arrives first.
    let mut batches = [closings, early_admission, late_admission];
    for _ in 0..batches.len() {
        let mut federation = handed_over.clone();
        for batch in &batches {
            federation.take(batch).unwrap();
        }
        assert!(is_member(&federation, &early));
        assert!(!is_member(&federation, &late));
        assert!(federation.awaited_closings().is_empty());
        assert!(federation.differs_from_earlier_rules());
        batches.rotate_left(1);
    }
}

#[test]
fn the_plain_decoder_takes_a_closing_for_an_act_of_a_later_version() {
    let council = Council::of_five_seats();
    let federation = hand_over_under_lasting_rules(&council, &Party::new(10));

    let closing = federation.sign_due_closing(&council.seats[0].council_key).unwrap();

    assert!(matches!(Act::decode(&closing, &council.id), Err(FederationError::Later)));
}
