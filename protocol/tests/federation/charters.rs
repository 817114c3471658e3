//! Which charters are valid, and how an amendment replaces one.

use super::*;

#[test]
fn an_amendment_takes_both_councils() {
    // The old council needs four of its five seats, and the new one two of its three.
    let council = Council::of_five_seats();
    let new_seats = [5, 6, 7].map(Party::new);
    let next = council.second_charter(&new_seats);
    let by_three_old_seats = council.propose(Decision::Amend(next.clone()), SeatsInFavour(3));
    let by_four_old_seats = council.propose(Decision::Amend(next.clone()), SeatsInFavour(4));
    let amendment = motion_id(&by_four_old_seats);
    let new_votes = new_seats.map(|seat| council.vote_for(&seat, amendment));

    let mut old_agrees = council.founded_federation();
    old_agrees.take(&by_four_old_seats).unwrap();
    assert_eq!(old_agrees.charter(), Some(&council.first_charter));
    assert_eq!(old_agrees.motion(&amendment).unwrap().progress, Progress::Open);
    take_one(&mut old_agrees, &new_votes[0]);
    assert_eq!(old_agrees.charter(), Some(&council.first_charter));
    take_one(&mut old_agrees, &new_votes[1]);
    assert_eq!(old_agrees.charter(), Some(&next));

    let mut only_new_agrees = council.founded_federation();
    only_new_agrees.take(&by_three_old_seats).unwrap();
    only_new_agrees.take(&new_votes[..2]).unwrap();
    assert_eq!(only_new_agrees.charter(), Some(&council.first_charter));
}

#[test]
fn a_lapsed_motion_ends_and_no_late_vote_revives_it() {
    let council = Council::of_five_seats();
    let mut federation = council.founded_federation();
    let parties @ [carried, lapsed, pending] = &[9, 10, 11].map(Party::new);
    let membership = |federation: &_| parties.each_ref().map(|party| is_member(federation, party));
    let carried_admission = council.pass(council.admit(carried, Generation(1)));
    let lapsed_admission = council.pass(council.admit(lapsed, Generation(1)));
    let pending_admission = council.pass(council.admit(pending, Generation(1)));
    let (_late_vote, one_vote_short) = pending_admission.split_last().unwrap();
    federation.take(&carried_admission).unwrap();
    federation.take(&lapsed_admission).unwrap();
    federation.take(one_vote_short).unwrap();
    assert_eq!(membership(&federation), [true, true, false]);

    let carried_over = vec![motion_id(&carried_admission)];
    let next = council.second_charter_carrying(&council.seats[..4], carried_over);
    federation.take(&council.pass(Decision::Amend(next.clone()))).unwrap();
    assert_eq!(federation.charter(), Some(&next));
    assert_eq!(membership(&federation), [true, false, false]);

    let digest_before = federation.digest();
    for late_acts in [lapsed_admission, pending_admission] {
        let taken = federation.take(&late_acts).unwrap();
        assert_eq!(taken, []);
    }
    assert_eq!(membership(&federation), [true, false, false]);
    assert_eq!(federation.digest(), digest_before);
}

/// Returns seven decisions that still have an effect, and seven that those have superseded.
fn seven_effective_and_seven_superseded_decisions(council: &Council) -> [Decision; 14] {
    let [readmitted, suspended, purged] = [9, 10, 11].map(Party::new);
    let founder = &council.seats[1];
    [
        // The last admission and the last quota are effective.
        council.admit(&readmitted, Generation(1)),
        quota(&readmitted, Generation(1), Serial(1), 50),
        suspend(&readmitted, Generation(1)),
        revoke(&readmitted, Generation(1), Disposition::Hide),
        council.admit(&readmitted, Generation(2)),
        quota(&readmitted, Generation(2), Serial(1), 60),
        quota(&readmitted, Generation(2), Serial(2), 70),
        // Both are effective.
        council.admit(&suspended, Generation(1)),
        suspend(&suspended, Generation(1)),
        // The admission and the revocation are effective.
        council.admit(&purged, Generation(1)),
        suspend(&purged, Generation(1)),
        revoke(&purged, Generation(1), Disposition::Purge),
        // The last quota is effective.
        quota(founder, Generation(0), Serial(1), 80),
        quota(founder, Generation(0), Serial(2), 90),
    ]
}

/// Otherwise a council with more decisions than fit in a charter could never be amended.
#[test]
fn superseded_decisions_need_not_be_carried_over() {
    let council = Council::of_five_seats();
    let mut federation = council.founded_federation();
    for decision in seven_effective_and_seven_superseded_decisions(&council) {
        federation.take(&council.propose(decision, SeatsInFavour(4))).unwrap();
    }
    let effective = federation.effective(&council.first_charter);
    assert_eq!(federation.in_force(&council.first_charter).len(), 14);
    assert_eq!(effective.len(), 7);

    let carries_nothing = council.second_charter(&council.seats);
    let carries_effective = council.second_charter_carrying(&council.seats, effective.clone());
    assert_eq!(federation.ended_by(&effective, &carries_nothing).len(), 7);
    assert_eq!(federation.ended_by(&effective, &carries_effective).len(), 0);

    let members_before = members(&federation);
    federation.take(&council.pass_unanimously(Decision::Amend(carries_effective.clone()))).unwrap();
    assert_eq!(federation.charter(), Some(&carries_effective));
    assert_eq!(members(&federation), members_before);
}

#[test]
fn of_two_charters_in_one_place_the_one_in_force_stays_and_both_are_named() {
    let council = Council::of_five_seats();
    let without_last_seat = council.second_charter(&council.seats[..4]);
    let without_first_seat = council.second_charter(&council.seats[1..]);

    for (earlier, later) in
        [(&without_last_seat, &without_first_seat), (&without_first_seat, &without_last_seat)]
    {
        let mut federation = council.founded_federation();
        let earlier_amendment = council.pass_unanimously(Decision::Amend(earlier.clone()));
        federation.take(&earlier_amendment).unwrap();
        assert_eq!(federation.charter(), Some(earlier));
        assert!(federation.rivals().is_empty());

        let later_amendment = council.pass_unanimously(Decision::Amend(later.clone()));
        federation.take(&later_amendment).unwrap();
        assert_eq!(federation.charter(), Some(earlier));
        assert_eq!(federation.rivals().len(), 2);
        assert!(federation.rivals().contains(&motion_id(&earlier_amendment)));
        assert!(federation.rivals().contains(&motion_id(&later_amendment)));

        let restarted = rebuild_from_acts(&federation);
        assert_eq!(evaluated_state(&restarted), evaluated_state(&federation));
        assert_eq!(restarted.rivals(), federation.rivals());
    }
}

#[test]
fn the_first_charter_of_another_federation_is_refused() {
    let council = Council::of_five_seats();
    let mut federation = council.founded_federation();
    let mut statement = first_charter_statement(&council.seats);
    statement.name = "Another".to_owned();

    let other_charter = Act::Charter(Charter::write(&statement).unwrap()).encode();

    assert_eq!(refusal_of(&mut federation, &[other_charter]), FederationError::OtherFederation);
}

#[test]
fn an_open_federation_refuses_a_charter() {
    let mut open = Federation::open(FederationId::open("test"));
    let charter = Act::Charter(Council::of_five_seats().first_charter).encode();

    assert_eq!(refusal_of(&mut open, &[charter]), FederationError::Open);
}

#[test]
fn unsound_charters_are_refused_with_the_reason() {
    type Defect = fn(&mut CharterStatement);
    let reasons_and_defects: [(&str, Defect); 17] = [
        ("has no name", |charter| charter.name = " ".to_owned()),
        ("longer than anybody reads", |charter| charter.purpose = "x".repeat(1025)),
        ("control characters", |charter| charter.seats[0].name = "a\u{7}".to_owned()),
        ("has no council", |charter| charter.seats.clear()),
        ("two seats to one key", |charter| charter.seats[1].key = charter.seats[0].key),
        ("or one agency", |charter| charter.seats[1].agency = charter.seats[0].agency),
        ("cannot reach", |charter| charter.thresholds.admit = 6),
        ("cannot reach", |charter| charter.thresholds.revoke = 0),
        ("two ways at once", |charter| charter.thresholds.amend = 2),
        ("publish nothing", |charter| charter.records_max = 0),
        ("than any node keeps", |charter| charter.records_max = RECORDS_PER_AGENCY_MAX + 1),
        ("names none before it", |charter| charter.number = 2),
        ("names no founders", |charter| charter.founders.clear()),
        ("or decisions before it", |charter| {
            charter.carried = vec![MotionId::from_bytes([1; 32])];
        }),
        ("who is no founder", |charter| drop(charter.founders.pop())),
        ("made for another federation", |charter| {
            charter.founders.push(Party::new(9).card(FederationId::open("x")));
        }),
        ("names a founder twice", |charter| charter.founders.push(charter.founders[0].clone())),
    ];

    let five_seats = Council::of_five_seats().seats;
    for (reason, add_defect) in reasons_and_defects {
        let mut statement = first_charter_statement(&five_seats);
        add_defect(&mut statement);

        let refused = Charter::write(&statement).unwrap_err();

        assert!(matches!(refused, CharterError::Unsound(_)), "{reason}: {refused:?}");
        assert!(refused.to_string().contains(reason), "{reason}: {refused}");
    }
}

#[test]
fn only_the_first_charter_may_name_founders() {
    let second_with_founders = CharterStatement {
        number: 2,
        previous: Some(CharterId::from_bytes([1; 32])),
        ..first_charter_statement(&Council::of_five_seats().seats)
    };

    let refused = Charter::write(&second_with_founders).unwrap_err();

    assert_eq!(refused, CharterError::Unsound("names founders and is not the first"));
}

#[test]
fn an_amendment_must_propose_the_direct_successor_of_its_charter() {
    let council = Council::of_five_seats();
    let mut federation = council.founded_federation();
    let first = council.first_charter.clone();
    let second = council.second_charter(&council.seats);
    let third = successor(&second, &council.seats, Vec::new());

    for out_of_place in [third, first] {
        let motion = council.propose(Decision::Amend(out_of_place), SeatsInFavour(1));
        assert_eq!(refusal_of(&mut federation, &motion), FederationError::OutOfPlace);
    }
}
