//! Members that leave the federation by their own vote.

use super::*;

#[test]
fn a_resignation_before_the_admission_is_ignored() {
    let council = Council::of_five_seats();
    let mut federation = council.founded_federation();
    let applicant = Party::new(40);

    let resignation = council.resignation(&applicant, &applicant.card(council.id));
    let taken = federation.take(&[resignation]).unwrap();

    assert_eq!(taken, []);
}

#[test]
fn only_a_members_own_vote_in_favour_is_a_resignation() {
    let council = Council::of_five_seats();
    let mut federation = council.founded_federation();
    let member = Party::new(40);
    let card = member.card(council.id);
    federation.take(&council.pass(council.admit(&member, Generation(1)))).unwrap();
    let digest_before = federation.digest();

    let by_a_seat = council.resignation(&council.seats[0], &card);
    let by_an_outsider = council.resignation(&Party::new(41), &card);
    let own_vote_against = council.vote_against(&member, card.resignation());
    for vote in [by_a_seat, by_an_outsider, own_vote_against] {
        let taken = federation.take(&[vote]).unwrap();
        assert_eq!(taken, []);
    }

    assert_eq!(federation.digest(), digest_before);
}

#[test]
fn a_member_resigns_by_itself_and_comes_back_by_a_new_card_alone() {
    let council = Council::of_five_seats();
    let mut federation = council.founded_federation();
    let party = Party::new(40);
    federation.take(&council.pass(council.admit(&party, Generation(1)))).unwrap();

    let old_card = party.card(council.id);
    let resignation = council.resignation(&party, &old_card);
    let taken = take_one(&mut federation, &resignation);
    assert_eq!(taken, 1);
    assert_eq!(federation.member(&party.id()).unwrap().standing, Standing::Resigned);
    assert_eq!(federation.admittance(&party.id()), Admittance::None);

    federation.take(&council.pass(Decision::Admit { card: old_card, generation: 2 })).unwrap();
    assert_eq!(federation.admittance(&party.id()), Admittance::None);

    let new_card = party.card_issued_at(council.id, NOW.after(Duration::from_secs(1)));
    federation.take(&council.pass(Decision::Admit { card: new_card, generation: 3 })).unwrap();
    assert_eq!(federation.admittance(&party.id()), Admittance::Full);

    let taken_on_replay = take_one(&mut federation, &resignation);
    assert_eq!(taken_on_replay, 0);
    assert_eq!(federation.admittance(&party.id()), Admittance::Full);
}

#[test]
fn a_resignation_after_a_revocation_does_not_delete_the_hidden_records() {
    let council = Council::of_five_seats();
    let mut federation = council.founded_federation();
    let party = Party::new(40);
    federation.take(&council.pass(council.admit(&party, Generation(1)))).unwrap();
    federation.take(&council.pass(revoke(&party, Generation(1), Disposition::Hide))).unwrap();

    // Whoever finds the keys of an agency that was dissolved must not delete its archive.
    federation.take(&[council.resignation(&party, &party.card(council.id))]).unwrap();

    assert_eq!(federation.admittance(&party.id()), Admittance::Hidden);
}

#[test]
fn a_seat_that_resigns_keeps_its_votes_and_is_no_longer_awaited() {
    let council = Council::of_five_seats();
    let mut federation = council.founded_federation();
    let seats = &council.seats;
    let admission = council.admit(&Party::new(40), Generation(1));
    let supported_by_seats_0_and_1 = council.propose(admission, SeatsInFavour(2));
    federation.take(&supported_by_seats_0_and_1).unwrap();

    let resignations = [&seats[0], &seats[2]].map(|seat| council.founders_resignation(seat));
    let taken = federation.take(&resignations).unwrap();

    assert_eq!(taken.len(), 2);
    let motion = federation.motion(&motion_id(&supported_by_seats_0_and_1)).unwrap();
    let awaited: Vec<AgencyId> = motion.awaited.iter().map(|seat| seat.agency).collect();
    assert_eq!(motion.seats_for.len(), 2);
    assert_eq!(awaited, [seats[3].id(), seats[4].id()]);
}

#[test]
fn a_founders_resignation_outlasts_an_amendment() {
    let council = Council::of_five_seats();
    let mut federation = council.founded_federation();
    let seats = &council.seats;
    let resignations = [&seats[0], &seats[2]].map(|seat| council.founders_resignation(seat));
    federation.take(&resignations).unwrap();

    let effective = federation.effective(&council.first_charter);
    let next = council.second_charter_carrying(&seats[3..], effective);
    federation.take(&council.pass_unanimously(Decision::Amend(next.clone()))).unwrap();

    assert_eq!(federation.charter(), Some(&next));
    assert_eq!(federation.admittance(&seats[0].id()), Admittance::None);
    let newcomer = rebuild_from_acts(&federation);
    assert_eq!(evaluated_state(&newcomer), evaluated_state(&federation));
}
