//! The state of a file's replicas and of a node's room, as reported to people and programs.

use super::{FileKey, Role};
use crate::id::{AgencyId, EntityId};
use crate::time::Timestamp;

/// The holders of a file, as audited by one node.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct FileStatus {
    /// The agencies that passed their last audit of the file, and when. They were reachable at the
    /// last attempt. This node may be one of them, but the publisher is not.
    pub holders: Vec<(AgencyId, Timestamp)>,
    /// The agencies that were asked, and are not counted.
    pub others: Vec<(AgencyId, HolderState)>,
    /// The time of the oldest check that the count rests on. `None` if there was no check yet.
    pub checked_at: Option<Timestamp>,
    /// Whether some agency's first answer is still awaited.
    pub is_checking: bool,
    /// Whether every agency that might hold the file was asked. Otherwise there may be more.
    pub is_exhaustive: bool,
    /// The reason why there are fewer holders than the target.
    pub shortfall: Option<Shortfall>,
}

/// Why an agency is not counted as a holder.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum HolderState {
    /// It has not answered yet.
    Unchecked,
    /// It is fetching the file.
    Fetching,
    /// Its node does not answer.
    Unreachable,
    /// It has sent a wrong proof or wrong bytes, for this file or another.
    FailedAudit,
    /// Its room or its disk is full.
    Full,
    /// The publisher has used its share of the room.
    OverShare,
    /// Its operator does not want to hold the file.
    Declined,
    /// It does not have the file.
    Absent,
    /// It has not been able to fetch the file.
    Unobtainable,
}

impl HolderState {
    /// Returns its name in the API.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Unchecked => "unchecked",
            Self::Fetching => "fetching",
            Self::Unreachable => "unreachable",
            Self::FailedAudit => "failed-audit",
            Self::Full => "full",
            Self::OverShare => "over-share",
            Self::Declined => "declined",
            Self::Absent => "absent",
            Self::Unobtainable => "unobtainable",
        }
    }
}

/// The main reason why a file has fewer holders than the target.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Shortfall {
    /// It is being checked or copied.
    InProgress,
    /// Too few agencies offer room for it, and all of them hold it.
    TooFewOffers,
    /// The other nodes are full, or the publisher has used its share of them.
    NoRoom,
    /// The other agencies do not take it.
    Declined,
    /// Nodes that should hold it do not answer.
    Unreachable,
    /// Nodes that should hold it have failed audits.
    FailedAudit,
    /// Nodes that should hold it have not been able to fetch it.
    NoSource,
}

impl Shortfall {
    /// All reasons.
    pub const ALL: [Self; 7] = [
        Self::InProgress,
        Self::TooFewOffers,
        Self::NoRoom,
        Self::Declined,
        Self::Unreachable,
        Self::FailedAudit,
        Self::NoSource,
    ];

    /// Returns its name in the API and in metrics.
    pub const fn word(self) -> &'static str {
        match self {
            Self::InProgress => "in-progress",
            Self::TooFewOffers => "too-few-offers",
            Self::NoRoom => "no-room",
            Self::Declined => "declined",
            Self::Unreachable => "unreachable",
            Self::FailedAudit => "failed-audit",
            Self::NoSource => "no-source",
        }
    }

    /// Returns the commonest reason among the agencies that are not counted. Work in progress is
    /// the reason only if it can make up for the missing holders, or if nothing else is wrong.
    pub(super) fn of(missing: usize, others: &[(AgencyId, HolderState)]) -> Self {
        let count =
            |reason: Self| others.iter().filter(|(_, state)| Self::from(*state) == reason).count();
        let in_progress = count(Self::InProgress);
        let faults = Self::ALL
            .into_iter()
            .filter(|reason| *reason != Self::InProgress && count(*reason) > 0);
        // Work in progress is the reason only if it can make up for the missing holders, or if nothing
        // else is wrong.
        let commonest_fault = faults.max_by_key(|reason| count(*reason));
        match commonest_fault {
            Some(fault) if in_progress < missing => fault,
            _ if in_progress > 0 => Self::InProgress,
            _ => Self::TooFewOffers,
        }
    }
}

impl From<HolderState> for Shortfall {
    fn from(state: HolderState) -> Self {
        match state {
            HolderState::Unchecked | HolderState::Fetching => Self::InProgress,
            HolderState::Unreachable => Self::Unreachable,
            HolderState::FailedAudit => Self::FailedAudit,
            HolderState::Full | HolderState::OverShare => Self::NoRoom,
            HolderState::Declined | HolderState::Absent => Self::Declined,
            HolderState::Unobtainable => Self::NoSource,
        }
    }
}

/// A copy of another agency's file on this node's disk.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct HeldCopy {
    /// The file and its publisher.
    pub key: FileKey,
    /// A dataset that shares it. `None` until the publisher's catalogue is loaded.
    pub dataset: Option<EntityId>,
    /// The size of the file.
    pub bytes: u64,
    /// The reason for holding it.
    pub role: Role,
    /// Whether it no longer fits the rules, and is kept only until other copies are verified.
    pub is_leaving: bool,
}

/// The use of a node's room.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Usage {
    /// The offered space.
    pub room_bytes: u64,
    /// The disk space of the copies, including those being fetched.
    pub used_bytes: u64,
    /// The most that one agency's files can take without a pin.
    pub share_bytes: u64,
    /// The number of copies on the disk.
    pub files: u64,
    /// The number of files that are still to be fetched.
    pub waiting: u64,
    /// Whether fetching is paused because the disk is full.
    pub is_disk_full: bool,
}
