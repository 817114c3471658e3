//! The decisions of a replaced council under the lasting rules.

use dela_protocol::federation::charter::LASTING_RULES_MARK;

use super::*;

#[test]
fn a_new_council_keeps_the_unlisted_decisions_of_the_old_one_and_no_later_ones() {
    let hall = Hall::new();
    let [heir, early, late] = [10, 11, 12].map(Party::new);
    let plain = successor(&hall.first, core::slice::from_ref(&heir), Vec::new());
    // The two milliseconds in `review_by` mark a charter as following the lasting rules.
    let terms =
        CharterStatement { review_by: NOW.after(LASTING_RULES_MARK), ..plain.statement().clone() };
    let mut amendment =
        hall.decided(&hall.first, Decision::Amend(Charter::write(&terms).unwrap()), 4);
    amendment.push(hall.cast(&heir, id_of(&amendment), true));

    let admit = |party| hall.decided(&hall.first, hall.admit(party, 1), 3);
    let mut unaware = hall.founded();
    unaware.take(&amendment).unwrap();
    let mut aware = unaware.clone();
    aware.take(&admit(&early)).unwrap();
    // The five old seats and the heir each owe a closing.
    assert_eq!(aware.awaited_closings().len(), 6);

    // Only the three seats that voted for the admission have seen it.
    let close = |(number, seat): (usize, &Party)| {
        if number < 3 { &aware } else { &unaware }.sign_due_closing(&seat.council_key).unwrap()
    };
    let closings: Vec<_> = hall.seats.iter().chain([&heir]).enumerate().map(close).collect();
    assert!(matches!(Act::decode(&closings[0], &hall.id), Err(FederationError::Later)));

    // The result is the same whichever batch arrives first.
    let mut batches = [closings, admit(&early), admit(&late)];
    for _ in 0..batches.len() {
        let mut node = unaware.clone();
        for batch in &batches {
            node.take(batch).unwrap();
        }
        assert!(node.member(&early.id()).is_some() && node.member(&late.id()).is_none());
        assert!(node.awaited_closings().is_empty() && node.differs_from_earlier_rules());
        batches.rotate_left(1);
    }
}
