//! API types for federation membership and the council's motions and votes.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::domain::DomainCheck;
use super::status::FederationStatus;
use crate::federation::decision::Disposition;
use crate::id::{AgencyId, CharterId, FederationId, MotionId};
use crate::time::Timestamp;

/// `GET /api/v1/federation/council`: the charter, the members, and the council's passed and pending
/// motions. This node counts the votes itself.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct CouncilReport {
    /// The federation.
    pub federation: FederationStatus,
    /// Whether the federation is open. An open federation has no council, and every agency is a
    /// member.
    pub is_open: bool,
    /// The charter in force, or the first charter while it awaits the founders' signatures.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub charter: Option<CharterView>,
    /// Whether a charter is in force.
    pub is_founded: bool,
    /// The status of this node's agency in the federation.
    pub own: OwnSeat,
    /// The current and former members.
    pub members: Vec<MemberView>,
    /// The open and closed motions, in the order they were proposed.
    pub motions: Vec<MotionView>,
    /// The sequence of charters, up to the one in force.
    #[serde(default)]
    pub charters: Vec<CharterView>,
    /// The agencies that have applied for membership.
    pub applications: Vec<ApplicationView>,
    /// Conflicting amendments: motions for two different successors of one charter that both have
    /// enough votes. This means that some seats voted for both.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub rivals: Vec<MotionId>,
}

impl CouncilReport {
    /// Returns whether the other members could not amend the charter without this agency's seat.
    pub fn needs_own_seat(&self) -> bool {
        let is_other =
            |it: &MemberView| it.agency != self.own.agency && it.standing == StandingView::Member;
        self.own.has_seat
            && self.own.is_member
            && self.members.iter().any(is_other)
            && self.charter.as_ref().is_some_and(|it| usize::from(it.amend) == it.seats.len())
    }
}

/// A charter.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct CharterView {
    /// The charter's id.
    pub id: CharterId,
    /// The name of the federation.
    pub name: String,
    /// The purpose of the federation.
    pub purpose: String,
    /// The charter's sequence number, starting at 1.
    pub number: u32,
    /// The seats on the council.
    pub seats: Vec<SeatView>,
    /// The number of votes needed to admit a member.
    pub admit: u16,
    /// The number of votes needed to suspend a member or revoke a membership.
    pub revoke: u16,
    /// The number of votes needed to amend the charter, in both the old and the new council.
    pub amend: u16,
    /// The maximum number of records per member, unless the council has set another quota.
    pub records_max: u64,
    /// Whether nodes that do not belong to a member may read.
    pub guests_read: bool,
    /// When the charter is due for review.
    pub review_by: Timestamp,
    /// When the charter was issued.
    pub issued_at: Timestamp,
}

/// A seat on the council.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SeatView {
    /// The agency that holds the seat.
    pub agency: AgencyId,
    /// The agency's name.
    pub name: String,
    /// The seat's voting key, in hexadecimal.
    pub key: String,
    /// Whether the seat has signed the charter. Only present for the first charter.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub has_founded: Option<bool>,
}

/// The status of this node's agency in the federation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct OwnSeat {
    /// The agency's id.
    pub agency: AgencyId,
    /// The agency's voting key, in hexadecimal.
    pub council_key: String,
    /// Whether the agency has a seat on the council.
    pub has_seat: bool,
    /// Whether the agency is a member.
    pub is_member: bool,
    /// The council's reason for refusing the agency's application, if it was refused. May be empty.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refused: Option<String>,
}

/// The membership status of an agency.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
pub enum StandingView {
    /// The agency is a member and can publish.
    Member,
    /// The agency is suspended: nodes accept no new records from it.
    Suspended,
    /// The agency has resigned, and its records have been removed.
    Resigned,
    /// The council has expelled the agency.
    Revoked,
}

/// A current or former member.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct MemberView {
    /// The agency's id.
    pub agency: AgencyId,
    /// The name in the agency's application.
    pub name: String,
    /// The organisation number in the agency's application. May be empty.
    pub organisation_number: String,
    /// Whether `organisation_number` is a well-formed Swedish organisation number.
    pub organisation_number_is_sound: bool,
    /// The domain that the agency claims. May be empty.
    pub domain: String,
    /// The result of this node's latest verification of the domain.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub domain_check: Option<DomainCheck>,
    /// The current membership status.
    pub standing: StandingView,
    /// How the agency's records are treated, if it is no longer a member.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub disposition: Option<Disposition>,
    /// The time of resignation stated by the agency, if it has resigned.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resigned_at: Option<Timestamp>,
    /// The member that takes over the agency's work.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub successor: Option<AgencyId>,
    /// The number of times that the agency has been admitted. It is 0 for a founder.
    pub generation: u32,
    /// The maximum number of records that the agency may publish.
    pub records_max: u64,
    /// The motion that set the current status. Absent for founders and for agencies that have
    /// resigned.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub by: Option<MotionId>,
}

/// An application for membership.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ApplicationView {
    /// The applicant's agency id.
    pub agency: AgencyId,
    /// The applicant's name.
    pub name: String,
    /// The applicant's organisation number. May be empty.
    pub organisation_number: String,
    /// Whether `organisation_number` is a well-formed Swedish organisation number.
    pub organisation_number_is_sound: bool,
    /// The domain that the applicant claims. May be empty.
    pub domain: String,
    /// The result of this node's latest verification of the domain.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub domain_check: Option<DomainCheck>,
    /// When this node first received the application.
    pub since: Timestamp,
    /// The council's reason for refusing the application, if it was refused. May be empty. A
    /// refused applicant can still be admitted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refused: Option<String>,
}

/// The kind of a motion.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
pub enum MotionKind {
    /// Admit an agency as a member.
    Admit,
    /// Refuse an application.
    Refuse,
    /// Suspend a member, so that nodes accept no new records from it.
    Suspend,
    /// Revoke a membership.
    Revoke,
    /// Set the maximum number of records that a member may publish.
    Quota,
    /// Replace the charter.
    Amend,
}

impl core::fmt::Display for MotionKind {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        f.write_str(match self {
            Self::Admit => "admit",
            Self::Refuse => "refuse",
            Self::Suspend => "suspend",
            Self::Revoke => "revoke",
            Self::Quota => "quota of",
            Self::Amend => "amend",
        })
    }
}

/// The status of a motion.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
pub enum MotionProgress {
    /// The motion is waiting for votes.
    Open,
    /// The motion has enough votes.
    Passed,
    /// The motion has closed without an effect. `outcomes` in the council's report has the reason.
    Refused,
}

/// A motion and its votes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct MotionView {
    /// The motion's id.
    pub id: MotionId,
    /// The kind of motion.
    pub kind: MotionKind,
    /// The agency that the motion concerns. Absent for an amendment.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub agency: Option<AgencyId>,
    /// The name in that agency's application. For an amendment, the name of the federation.
    pub name: String,
    /// For a revocation, how the agency's records are treated.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub disposition: Option<Disposition>,
    /// For a revocation, the member that takes over the agency's work.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub successor: Option<AgencyId>,
    /// For a quota, the maximum number of records.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub records_max: Option<u64>,
    /// For an amendment, the proposed charter.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub charter: Option<CharterView>,
    /// For an open amendment by an earlier release, the decisions in force that would end because
    /// it does not carry them over.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub ends: Vec<EndedView>,
    /// The proposer's reason. May be empty.
    pub reason: String,
    /// The number of the charter whose council decides the motion.
    pub charter_number: u32,
    /// The status of the motion.
    pub progress: MotionProgress,
    /// The number of votes in favour needed to pass.
    pub needed: u64,
    /// For an amendment, the number of votes also needed from the next council.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub needed_of_next: Option<u64>,
    /// The votes in favour, including the proposer's.
    pub votes_for: Vec<VoteView>,
    /// For an amendment, the votes in favour from the next council.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub votes_of_next: Vec<VoteView>,
    /// The votes against.
    pub votes_against: Vec<VoteView>,
    /// While the motion is open, the seats that have not voted yet.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub awaited: Vec<AwaitedView>,
    /// When the motion was proposed, according to the proposer.
    pub issued_at: Timestamp,
}

impl MotionView {
    /// Returns the number of votes that it still needs, in the council that needs the most.
    pub fn missing(&self) -> u64 {
        let lacks = |needed: u64, votes: &[VoteView]| {
            needed.saturating_sub(u64::try_from(votes.len()).unwrap_or(u64::MAX))
        };
        let of_next = self.needed_of_next.map_or(0, |needed| lacks(needed, &self.votes_of_next));
        lacks(self.needed, &self.votes_for).max(of_next)
    }

    /// Returns whether it waits for the vote of an agency.
    pub fn awaits(&self, agency: &AgencyId) -> bool {
        self.awaited.iter().any(|one| one.agency == *agency)
    }
}

/// A seat that has not voted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct AwaitedView {
    /// The agency that holds the seat.
    pub agency: AgencyId,
    /// The agency's name.
    pub name: String,
}

/// A decision that an amendment would end.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct EndedView {
    /// The id of the motion that made the decision.
    pub id: MotionId,
    /// The kind of motion.
    pub kind: MotionKind,
    /// The name of the agency that the decision concerns.
    pub name: String,
}

/// A vote.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct VoteView {
    /// The agency that holds the seat.
    pub agency: AgencyId,
    /// The agency's name.
    pub name: String,
    /// When the vote was cast, according to the voter.
    pub at: Timestamp,
}

/// `POST /api/v1/federation/motions`: a motion for this node's seat to propose.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(tag = "kind", rename_all = "lowercase", deny_unknown_fields)]
pub enum NewMotion {
    /// Admit an applicant, or the agency whose card is given. This also readmits a former member,
    /// unless the card has another name, number, domain or key: then only the card is replaced.
    Admit {
        /// The applicant's id, or a prefix of it.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        agency: Option<String>,
        /// The agency card, as text.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        card: Option<String>,
        /// The reason for the motion.
        #[serde(default)]
        reason: String,
    },
    /// Refuse an application. The applicant can read the reason, and can still be admitted later.
    Refuse {
        /// The applicant's id, or a prefix of it.
        agency: String,
        /// The reason for the motion.
        #[serde(default)]
        reason: String,
    },
    /// Suspend a member, so that nodes accept no new records from it.
    Suspend {
        /// The member's id, or a prefix of it.
        agency: String,
        /// The reason for the motion.
        #[serde(default)]
        reason: String,
    },
    /// Revoke a membership.
    Revoke {
        /// The member's id, or a prefix of it.
        agency: String,
        /// How to treat the member's records: keep them as they are, hide them or delete them.
        disposition: Disposition,
        /// The member that takes over its work.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        successor: Option<String>,
        /// The reason for the motion.
        #[serde(default)]
        reason: String,
    },
    /// Set the maximum number of records that a member may publish.
    Quota {
        /// The member's id, or a prefix of it.
        agency: String,
        /// The maximum number of records.
        records_max: u64,
        /// The reason for the motion.
        #[serde(default)]
        reason: String,
    },
    /// Amend the charter. Omitted fields keep their values, and all decisions in force at that
    /// point are carried over.
    Amend {
        /// The members of the new council, as ids or id prefixes. Each seat uses the council key on
        /// the member's newest card.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        seats: Option<Vec<String>>,
        /// The name of the federation.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        name: Option<String>,
        /// The purpose of the federation.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        purpose: Option<String>,
        /// The number of votes needed to admit a member. If omitted while the current charter uses
        /// the default, it becomes the default for the new number of seats.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        admit: Option<u16>,
        /// The number of votes needed to suspend a member or revoke a membership.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        revoke: Option<u16>,
        /// The number of votes needed to amend the charter.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        amend: Option<u16>,
        /// Propose the amendment even if this seat has voted for another one that can still pass.
        #[serde(default)]
        anyway: bool,
        /// Whether nodes that do not belong to a member may read.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        guests_read: Option<bool>,
        /// The reason for the motion.
        #[serde(default)]
        reason: String,
    },
}

/// `POST /api/v1/federation/votes`: a vote for this node's seat to cast.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct NewVote {
    /// The motion's id or a prefix of it, or `charter` to sign the first charter.
    pub motion: String,
    /// Whether the vote is in favour.
    #[serde(rename = "for")]
    pub is_for: bool,
    /// Vote for an amendment even if it would end decisions in force, or if this seat has voted for
    /// another one that can still pass. Vote for any motion even if the node has not reached a peer,
    /// or an older motion could undo a newer one.
    #[serde(default)]
    pub anyway: bool,
}

/// The result of proposing a motion or casting a vote.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Voted {
    /// The current state of the motion. Absent for a vote on the first charter.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub motion: Option<MotionView>,
    /// Whether the first charter is now in force.
    pub is_founded: bool,
    /// The expected impact. Only returned for a dry run, which changes nothing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub foresight: Option<Foresight>,
}

/// `POST /api/v1/federation/resignation`: a request for this node's agency to leave the federation.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct NewResignation {
    /// Resign even if nobody would be left to make decisions, or if this seat has voted for another
    /// amendment that can still pass.
    #[serde(default)]
    pub anyway: bool,
}

/// An agency's resignation and its consequences.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Resignation {
    /// The agency's id.
    pub agency: AgencyId,
    /// The agency's name.
    pub name: String,
    /// The number of the agency's datasets, which all other nodes will delete. Absent if the search
    /// index cannot currently provide it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub datasets: Option<u64>,
    /// The amendment that the agency proposes before leaving, which removes its seat from the
    /// charter. Absent if it has no seat on the council.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub amendment: Option<MotionView>,
}

/// The expected impact of a motion, to show before a user proposes it or votes for it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Foresight {
    /// The number of datasets that this node shows from the affected agency. Absent if the motion
    /// concerns no agency, or if the search index cannot currently provide it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub datasets: Option<u64>,
    /// The name of the agency that would lose its membership or its council seat, which it cannot
    /// regain on its own. Clients have the user type this name to confirm.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub loses: Option<String>,
}

/// Returns whether a user has typed a name, ignoring case and spacing. Clients require this
/// confirmation before an irreversible action.
pub fn is_typed(name: &str, typed: &str) -> bool {
    let plain = |text: &str| text.split_whitespace().collect::<Vec<_>>().join(" ").to_lowercase();
    plain(name) == plain(typed)
}

/// `GET /api/v1/federation/acts`: the exact bytes of every signed council act that still has an
/// effect, for independent verification.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ActList {
    /// The federation id, which the signatures cover.
    pub federation: FederationId,
    /// The acts. Each comes after the act that it refers to. Empty in an open federation.
    pub acts: Vec<SignedAct>,
}

/// A signed council act.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SignedAct {
    /// The kind of act.
    pub kind: ActKind,
    /// The exact bytes, in hexadecimal. A motion or vote is a `COSE_Sign1` whose external data is
    /// `dela/motion/1` or `dela/vote/1` and the federation id. The first charter is the CBOR whose
    /// hash is that id.
    pub bytes: String,
}

/// The kind of a council act.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
pub enum ActKind {
    /// The first charter. Later charters are contained in the motions that proposed them.
    Charter,
    /// A motion.
    Motion,
    /// A vote.
    Vote,
}

/// `GET /api/v1/federation/card`: the agency card with which this node's agency applies for
/// membership.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct CardText {
    /// The card, as text.
    pub card: String,
}

/// `POST /api/v1/federation/key`: options for rotating the agency's key. The recovery keys stay
/// unchanged unless they are given.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct NewKey {
    /// The complete new list of recovery keys, in hexadecimal. An empty list disables recovery.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub recovery_keys: Option<Vec<String>>,
    /// The number of recovery keys needed to recover the agency. Defaults to more than half.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub recovery_threshold: Option<u8>,
}

/// The result of a key rotation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct KeyChange {
    /// The agency's id.
    pub agency: AgencyId,
    /// The index of the new key, starting at 0.
    pub key_index: u32,
    /// The new key, in hexadecimal.
    pub key: String,
    /// The number of recovery keys needed to recover the agency, or 0 if it has none.
    pub recovery_threshold: u8,
    /// The keys that can recover the agency, in hexadecimal.
    pub recovery_keys: Vec<String>,
}

/// The field of [`CouncilReport`] and [`Voted`] with the exact state of their motions.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
#[serde(default)]
pub struct MotionOutcomes {
    /// For each motion id: `open`, `passed`, `rejected`, `superseded` by another decision,
    /// `withdrawn` by its proposer, or `expired` with its council.
    pub outcomes: BTreeMap<String, String>,
    /// For a proposal or a vote, the consequences that are easy to overlook.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

impl MotionOutcomes {
    /// Returns the outcome of a motion.
    pub fn of(&self, motion: &MotionView) -> Option<&str> {
        self.outcomes.get(&motion.id.to_string()).map(String::as_str)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_typed_name_may_differ_only_in_case_and_spacing() {
        assert!(is_typed("Ekby  kommun", " ekby KOMMUN\n"));
        for other in ["", "Ekby", "Ekby kommuns"] {
            assert!(!is_typed("Ekby kommun", other), "{other}");
        }
    }
}
