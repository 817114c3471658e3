//! The error responses of the trash, sources, jobs, replicas, the council, tokens and withdrawals.

use dela_catalogue::cause::from_message;
use dela_catalogue::language::Language;
use dela_catalogue::reading::Unreadable;
use dela_core::control::command::CommandRefused;
use dela_core::federation::council::CouncilError;
use dela_core::harvest::source::SourceFault;
use dela_core::identity::IdentityError;
use dela_core::identity::tokens::TokenFault;
use dela_core::jobs::{JobError, Reason};
use dela_core::membership::MembershipError;
use dela_core::publish::TrashError;
use dela_core::publish::descriptions::postponed::PostponeError;
use dela_core::replicas::ReplicasError;
use dela_core::reports::replicas::rules::RuleError;
use dela_core::sandbox::NOT_STARTED_HINT;

use crate::error::{ApiError, HINT_API, HINT_LOG, Kind};

const HINT_COUNCIL: &str = "`dela federation` (GET /api/v1/federation/council) shows the council, \
    its members and its motions";

const HINT_ANYWAY: &str = "to proceed regardless, repeat with --force (`anyway` in the API)";

const HINT_INVITATION: &str =
    "`dela federation` (GET /api/v1/federation/invitation) shows the node's current federation";

const HINT_RESEND_INVITATION: &str =
    "the sender can print the invitation with `dela federation invite`";

const HINT_DOMAIN: &str =
    "the agency must set its domain in its configuration and apply with a new card";

const HINT_HIDDEN: &str = "`dela hide` (GET /api/v1/hidden) lists the hidden entries";

const HINT_STATUS: &str = "`dela status` (GET /api/v1/status) shows what the node is waiting for";

impl From<TrashError> for ApiError {
    fn from(error: TrashError) -> Self {
        let detail = error.to_string();
        let (kind, hint) = match error {
            TrashError::Publish(error) => return error.into(),
            TrashError::NotFound(_) => {
                (Kind::NotFound, "`dela trash` lists the files in the trash")
            }
            TrashError::Ambiguous { .. } => (Kind::Ambiguous, "name one of them by its id"),
            TrashError::UnknownOrigin => (
                Kind::BadContent,
                "give --dataset and --name (?dataset= and ?name=), or look at the file first with \
                 `dela trash save`",
            ),
            TrashError::NameTaken(_) => {
                (Kind::Exists, "restore it under another name with --name (?name=)")
            }
            TrashError::PersonalData => (
                Kind::BadContent,
                "delete it with `dela trash empty`, or pass --force (?anyway=true) if it has none",
            ),
            TrashError::Damaged(_) => (
                Kind::BadContent,
                "restore that edition from a backup, or move it out of the trash folder to \
                 continue without it",
            ),
        };
        Self::new(kind, detail, hint)
    }
}

impl From<SourceFault> for ApiError {
    fn from(fault: SourceFault) -> Self {
        let detail = fault.to_string();
        let (kind, hint) = match fault {
            SourceFault::NotFound(_) => {
                (Kind::NotFound, "GET /api/v1/sources (`dela sources`) lists the sources")
            }
            SourceFault::Known(id) => {
                let hint = format!("change it with PATCH /api/v1/sources/{id}, or remove it first");
                return Self::new(Kind::Exists, detail, hint);
            }
            SourceFault::BadAddress(why) if from_message::is_source_restored(&why) => {
                (Kind::BadContent, "check it, and resume it with `dela sources set ID --resume`")
            }
            SourceFault::BadAddress(_) => {
                (Kind::BadContent, "use a URL such as https://data.example.org/catalogue.rdf")
            }
            SourceFault::OutOfRange { .. } => (Kind::BadContent, "choose a number in that range"),
            SourceFault::TooMany => (
                Kind::BadContent,
                "remove a source that is no longer needed: DELETE /api/v1/sources/{id}",
            ),
            SourceFault::Busy { .. } => (
                Kind::Busy,
                "wait for the run to finish, or cancel it: DELETE /api/v1/sources/{id}/run",
            ),
            SourceFault::NothingWaits(_) => (
                Kind::BadContent,
                "there is nothing to accept; GET /api/v1/sources/{id} shows the source's state",
            ),
            SourceFault::File(ref error) => return Self::internal(error),
            SourceFault::Reader(_) => (Kind::Unavailable, NOT_STARTED_HINT),
            SourceFault::Cancelled => (Kind::Busy, "if that was not intended, start the run again"),
            SourceFault::Stopped => (Kind::Unavailable, "retry when the node has started"),
        };
        Self::new(kind, detail, hint)
    }
}

impl From<Unreadable> for ApiError {
    fn from(error: Unreadable) -> Self {
        // A refused URL is the client's error, and not the remote server's.
        let kind = if error.is_refused { Kind::BadContent } else { Kind::BadSource };
        Self::new(kind, error.message, error.hint).at_line(error.line)
    }
}

impl From<RuleError> for ApiError {
    fn from(error: RuleError) -> Self {
        let detail = error.to_string();
        let (kind, hint) = match error {
            RuleError::Index(error) => return error.into(),
            RuleError::Own => (
                Kind::BadContent,
                "to remove a file of your own from every node, use `dela remove`",
            ),
            RuleError::NoRule { .. } => {
                (Kind::NotFound, "`dela replicas` (GET /api/v1/replicas) lists the rules")
            }
            RuleError::Replicas(ReplicasError::TooManyRules) => (
                Kind::NoSay,
                "remove some rules, or use one rule for an agency instead of one for each dataset",
            ),
            RuleError::Replicas(ReplicasError::Stopped) => {
                (Kind::Unavailable, "retry when the node has started again")
            }
            RuleError::Replicas(error) => return Self::internal(&error),
        };
        Self::new(kind, detail, hint)
    }
}

impl From<CouncilError> for ApiError {
    fn from(error: CouncilError) -> Self {
        let detail = error.to_string();
        let (kind, hint) = match error {
            CouncilError::Index(error) => return error.into(),
            CouncilError::HidesTooMany => (Kind::NoSay, HINT_HIDDEN),
            CouncilError::Open
            | CouncilError::NotFounded { .. }
            | CouncilError::NoSeat
            | CouncilError::NewCardNeeded(_)
            | CouncilError::NothingToLeave(_)
            | CouncilError::OtherKey
            | CouncilError::NothingToKeep(_)
            | CouncilError::VotedFor
            | CouncilError::SoAlready(..)
            | CouncilError::OnlySigned => (Kind::NoSay, HINT_COUNCIL),
            CouncilError::Ends(_) | CouncilError::VotedOther(_) | CouncilError::LastSeat => {
                (Kind::NoSay, HINT_ANYWAY)
            }
            CouncilError::Ambiguous { .. } | CouncilError::NotMember(_) => {
                (Kind::NotFound, HINT_COUNCIL)
            }
            CouncilError::Unknown => (Kind::Unavailable, "wait until a peer is connected"),
            CouncilError::NotWhole(_) | CouncilError::Refused(CommandRefused::NotYet(_)) => {
                (Kind::Recovering, HINT_STATUS)
            }
            CouncilError::Belonging(MembershipError::File { .. } | MembershipError::Store(_)) => {
                return Self::internal_for_operator(&error);
            }
            CouncilError::Belonging(
                MembershipError::There(_) | MembershipError::Set(_) | MembershipError::Carrying(_),
            ) => (Kind::NoSay, HINT_INVITATION),
            CouncilError::Belonging(
                MembershipError::CutInvitation { .. } | MembershipError::NoInvitation { .. },
            ) => (Kind::BadContent, HINT_RESEND_INVITATION),
            CouncilError::Domain(_) => (Kind::BadContent, HINT_DOMAIN),
            CouncilError::Card(_)
            | CouncilError::Belonging(_)
            | CouncilError::Charter(_)
            | CouncilError::Decision(_)
            | CouncilError::NotAKey(_)
            | CouncilError::NoReason
            | CouncilError::ThresholdAlone
            | CouncilError::OwnSuccessor(_)
            | CouncilError::Identity(IdentityError::Recovery(_)) => (Kind::BadContent, HINT_API),
            CouncilError::Refused(CommandRefused::Refused(_)) => (Kind::BadContent, HINT_COUNCIL),
            CouncilError::Policy(ref error) => return Self::internal_for_operator(error),
            CouncilError::Identity(ref error) => return Self::internal_for_operator(error),
            CouncilError::Stopped => (Kind::Unavailable, HINT_LOG),
        };
        Self::new(kind, detail, hint)
    }
}

impl From<TokenFault> for ApiError {
    fn from(fault: TokenFault) -> Self {
        let detail = fault.to_string();
        let (kind, hint) = match fault {
            TokenFault::BadName => {
                (Kind::BadContent, "name the token after the person or program that uses it")
            }
            TokenFault::BadEnd(_) => {
                (Kind::BadContent, "give the last valid day in the form 2027-03-31, or omit it")
            }
            TokenFault::Known(_) => (
                Kind::Exists,
                "choose another name, or revoke the existing token first: DELETE \
                 /api/v1/tokens/{name} (`dela token revoke`)",
            ),
            TokenFault::TooMany => (Kind::BadContent, "revoke expired or unused tokens"),
            TokenFault::NotFound(_) => {
                (Kind::NotFound, "GET /api/v1/tokens (`dela token list`) lists the tokens")
            }
            TokenFault::File(ref error) => return Self::internal(error),
        };
        Self::new(kind, detail, hint)
    }
}

impl From<PostponeError> for ApiError {
    fn from(error: PostponeError) -> Self {
        match error {
            PostponeError::TooMany => Self::new(
                Kind::Busy,
                error.to_string(),
                "wait 30 seconds for the pending withdrawals to be sent",
            ),
            PostponeError::File(ref source) => Self::internal(source),
        }
    }
}

impl From<JobError> for ApiError {
    fn from(error: JobError) -> Self {
        let kind = match error.reason {
            Reason::NotFound => Kind::NotFound,
            Reason::Exists => Kind::Exists,
            Reason::Node => Kind::Unavailable,
            _ => Kind::BadContent,
        };
        Self::new(kind, error.message, error.reason.remedy().text(Language::English))
    }
}
