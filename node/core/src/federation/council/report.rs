//! Converts the council's state to API response bodies.

use data_encoding::HEXLOWER;
use dela_protocol::api::{
    ActKind, ActList, ApplicationView, AwaitedView, CharterView, CouncilReport, DomainCheck,
    EndedView, MemberView, MotionKind, MotionOutcomes, MotionProgress, MotionView, OwnSeat,
    SeatView, SignedAct, StandingView, VoteView, Voted,
};
use dela_protocol::federation::card::organisation_number;
use dela_protocol::federation::charter::{Charter, Guests, Seat};
use dela_protocol::federation::decision::{Decision, Motion};
use dela_protocol::federation::{
    Act, Admittance, Federation, Member, MotionState, Progress, Standing,
};
use dela_protocol::id::{AgencyId, MotionId};
use dela_protocol::time::Timestamp;

use super::Council;

impl Council {
    /// Returns the charter, the members, the applications and all motions.
    pub fn report(&self) -> CouncilReport {
        let federation = self.index.live_federation();
        let (own_agency, council_key) = {
            let keys = self.keys();
            (keys.agency.id(), keys.council.public())
        };
        let charter = federation.charter().or(federation.first_charter());

        let applications = self.index.applications();
        let application = |(card, since): &(super::Card, Timestamp)| {
            self.application_view(&federation, card, *since)
        };
        let view_of_member = |(id, member): (&AgencyId, &Member)| {
            let domain = &member.card.statement().domain;
            member_view(&federation, id, member, self.domains.last(id, domain))
        };
        let mut motions = motions(&federation, &federation.motions());
        for motion in &mut motions {
            self.name_refused_agency(motion);
        }

        CouncilReport {
            federation: self.index.federation_status(),
            is_open: federation.is_open(),
            charter: charter.map(|charter| charter_view(&federation, charter)),
            is_founded: federation.charter().is_some(),
            own: OwnSeat {
                agency: own_agency,
                council_key: council_key.to_string(),
                has_seat: charter
                    .is_some_and(|charter| federation.seat_of(charter, &council_key).is_some()),
                is_member: federation.admittance(&own_agency) == Admittance::Full,
                refused: refusal_reason(&federation, &own_agency),
            },
            members: federation.members().map(view_of_member).collect(),
            motions,
            applications: applications.iter().map(application).collect(),
            charters: federation
                .charters()
                .map(|(charter, _)| charter_view(&federation, charter))
                .collect(),
            rivals: federation.rivals().iter().copied().collect(),
        }
    }

    fn application_view(
        &self,
        federation: &Federation,
        card: &super::Card,
        since: Timestamp,
    ) -> ApplicationView {
        let statement = card.statement();
        ApplicationView {
            agency: card.id(),
            name: statement.name.clone(),
            organisation_number: statement.organisation_number.clone(),
            organisation_number_is_sound: organisation_number(&statement.organisation_number)
                .is_some(),
            domain: statement.domain.clone(),
            domain_check: self.domains.last(&card.id(), &statement.domain),
            since,
            refused: refusal_reason(federation, &card.id()),
        }
    }

    /// Returns the outcomes of these motions.
    #[doc(hidden)]
    pub fn outcomes(&self, motions: &[MotionView]) -> MotionOutcomes {
        let federation = self.index.live_federation();
        let mut all = MotionOutcomes::default();
        let id_and_outcome = |motion: &MotionView| {
            Some((motion.id.to_string(), federation.outcome(&motion.id)?.name().to_owned()))
        };
        all.outcomes = motions.iter().filter_map(id_and_outcome).collect();
        all
    }

    /// Names a refused agency after its application, because the council has no card for it.
    fn name_refused_agency(&self, motion: &mut MotionView) {
        let applications = self.index.applications();
        let card = applications.iter().find(|(card, _)| Some(card.id()) == motion.agency);
        if motion.kind == MotionKind::Refuse
            && let Some((card, _)) = card
        {
            motion.name.clone_from(&card.statement().name);
        }
    }

    /// Applies [`Self::name_refused_agency`] to the result of a vote.
    pub(super) fn with_refused_name(&self, mut voted: Voted) -> Voted {
        if let Some(motion) = &mut voted.motion {
            self.name_refused_agency(motion);
        }
        voted
    }

    /// Returns the council's signed acts that still have an effect.
    pub fn acts(&self) -> ActList {
        let federation = self.index.live_federation();
        let signed = |act: &Act| {
            let (kind, bytes) = match act {
                Act::Charter(charter) => (ActKind::Charter, charter.bytes()),
                Act::Motion(motion) => (ActKind::Motion, motion.bytes()),
                Act::Vote(vote) => (ActKind::Vote, vote.bytes()),
            };
            SignedAct { kind, bytes: HEXLOWER.encode(bytes) }
        };
        let acts = federation.acts().iter().map(signed).collect();
        ActList { federation: federation.id(), acts }
    }
}

/// Returns why the council has refused an agency, if it has.
fn refusal_reason(federation: &Federation, agency: &AgencyId) -> Option<String> {
    federation.refusal(agency).map(|motion| motion.statement().reason.clone())
}

fn charter_view(federation: &Federation, charter: &Charter) -> CharterView {
    let statement = charter.statement();
    let is_first = statement.number == 1;
    let founding = federation.founding_votes();
    let has_voted_to_found = |seat: &Seat| {
        founding.iter().any(|(voter, vote)| voter.agency == seat.agency && vote.is_for())
    };
    let seat = |seat: &Seat| SeatView {
        agency: seat.agency,
        name: seat.name.clone(),
        key: seat.key.to_string(),
        has_founded: is_first.then(|| has_voted_to_found(seat)),
    };

    CharterView {
        id: charter.id(),
        name: statement.name.clone(),
        purpose: statement.purpose.clone(),
        number: statement.number,
        seats: statement.seats.iter().map(seat).collect(),
        admit: statement.thresholds.admit,
        revoke: statement.thresholds.revoke,
        amend: statement.thresholds.amend,
        records_max: statement.records_max,
        guests_read: statement.guests == Guests::Read,
        review_by: statement.review_by,
        issued_at: statement.issued_at,
    }
}

fn member_view(
    federation: &Federation,
    agency: &AgencyId,
    member: &Member,
    domain_check: Option<DomainCheck>,
) -> MemberView {
    let statement = member.card.statement();
    let (standing, disposition, successor) = match &member.standing {
        Standing::Member => (StandingView::Member, None, None),
        Standing::Suspended => (StandingView::Suspended, None, None),
        Standing::Resigned => (StandingView::Resigned, None, None),
        Standing::Revoked { disposition, successor, .. } => {
            (StandingView::Revoked, Some(*disposition), *successor)
        }
    };

    MemberView {
        agency: *agency,
        name: statement.name.clone(),
        organisation_number: statement.organisation_number.clone(),
        organisation_number_is_sound: organisation_number(&statement.organisation_number).is_some(),
        domain: statement.domain.clone(),
        domain_check,
        standing,
        disposition,
        resigned_at: if member.standing == Standing::Resigned {
            federation.resigned_at(&member.card)
        } else {
            None
        },
        successor,
        generation: member.generation,
        records_max: member.records_max,
        by: member.by,
    }
}

/// Returns the result of a vote on a motion, or on the first charter if `motion` is `None`.
pub(super) fn voted(federation: &Federation, motion: Option<MotionId>) -> Voted {
    let state = motion.and_then(|motion| federation.motion(&motion));
    let view = state.and_then(|state| motions(federation, &[state]).pop());
    Voted { motion: view, is_founded: federation.charter().is_some(), foresight: None }
}

/// Converts motions to their API form. The decisions in force are computed once, because that scans
/// all decisions.
pub(super) fn motions(federation: &Federation, states: &[MotionState<'_>]) -> Vec<MotionView> {
    let present = federation.charter();
    let effective = present.map_or_default(|charter| federation.effective(charter));
    let view = |state: &MotionState<'_>| {
        let ends = match &state.motion.statement().decision {
            Decision::Amend(next)
                if state.progress == Progress::Open && !federation.has_lasting_rules(next) =>
            {
                decisions_ended_by(federation, &effective, next)
            }
            _ => Vec::new(),
        };
        motion_view(federation, state, ends)
    };
    states.iter().map(view).collect()
}

/// Returns the decisions in force that an amendment would end.
pub(super) fn decisions_ended_by(
    federation: &Federation,
    effective: &[MotionId],
    next: &Charter,
) -> Vec<EndedView> {
    let view = |motion: &Motion| {
        let (kind, name) = kind_and_subject(federation, &motion.statement().decision);
        EndedView { id: motion.id(), kind, name }
    };
    federation.ended_by(effective, next).into_iter().map(view).collect()
}

/// Returns a decision's kind and the name of its subject.
fn kind_and_subject(federation: &Federation, decision: &Decision) -> (MotionKind, String) {
    let name_of = |agency: &AgencyId| {
        let member = federation.member(agency);
        member.map_or_default(|member| member.card.statement().name.clone())
    };
    if let Some(agency) = federation.refused_by(decision) {
        return (MotionKind::Refuse, agency.short());
    }
    match decision {
        Decision::Admit { card, .. } => (MotionKind::Admit, card.statement().name.clone()),
        Decision::Suspend { agency, .. } => (MotionKind::Suspend, name_of(agency)),
        Decision::Revoke { agency, .. } => (MotionKind::Revoke, name_of(agency)),
        Decision::Quota { agency, .. } => (MotionKind::Quota, name_of(agency)),
        Decision::Amend(next) => (MotionKind::Amend, next.statement().name.clone()),
    }
}

/// Converts a motion to its API form.
fn motion_view(
    federation: &Federation,
    state: &MotionState<'_>,
    ends: Vec<EndedView>,
) -> MotionView {
    let statement = state.motion.statement();
    let decision = &statement.decision;
    let (kind, name) = kind_and_subject(federation, decision);
    // A refusal is signed as a revocation, but has none of its details.
    let (disposition, successor) = match decision {
        Decision::Revoke { disposition, successor, .. } if kind != MotionKind::Refuse => {
            (Some(*disposition), *successor)
        }
        _ => (None, None),
    };
    let records_max = match decision {
        Decision::Quota { records_max, .. } => Some(*records_max),
        _ => None,
    };
    let proposed = match decision {
        Decision::Amend(next) => Some(charter_view(federation, next)),
        _ => None,
    };

    let count = |count: usize| u64::try_from(count).unwrap_or(u64::MAX);
    let awaited = |seat: &&Seat| AwaitedView { agency: seat.agency, name: seat.name.clone() };
    MotionView {
        id: state.motion.id(),
        kind,
        agency: decision.agency(),
        name,
        disposition,
        successor,
        records_max,
        charter: proposed,
        ends,
        reason: statement.reason.clone(),
        charter_number: state.council.statement().number,
        progress: match state.progress {
            Progress::Open => MotionProgress::Open,
            Progress::Passed => MotionProgress::Passed,
            Progress::Refused => MotionProgress::Refused,
        },
        needed: count(state.needed),
        needed_of_next: state.needed_of_next.map(count),
        votes_for: vote_views(&state.seats_for),
        votes_of_next: vote_views(&state.next_for),
        votes_against: vote_views(&state.seats_against),
        awaited: state.awaited.iter().map(awaited).collect(),
        issued_at: statement.issued_at,
    }
}

fn vote_views(seats: &[(&Seat, Timestamp)]) -> Vec<VoteView> {
    let vote = |(seat, at): &(&Seat, Timestamp)| VoteView {
        agency: seat.agency,
        name: seat.name.clone(),
        at: *at,
    };
    seats.iter().map(vote).collect()
}
