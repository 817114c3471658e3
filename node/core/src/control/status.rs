//! The driver's status: a snapshot of the node's state after the latest step of the loop.
//!
//! Invariant: the snapshot is replaced atomically, so readers always see a consistent state.

use std::collections::BTreeMap;
use std::sync::Arc;

use dela_protocol::api::{AgencyThrottled, CutOff, Peer, Trouble};
use dela_protocol::federation::Federation;
use dela_protocol::federation::card::Card;
use dela_protocol::id::{AgencyId, Digest, NodeId};
use dela_protocol::record::Position;
use dela_protocol::replica::{GateState, Policy, Recovery};
use dela_protocol::time::Timestamp;

use crate::telemetry::Counts;

/// What the driver is doing, as of its last step.
#[derive(Debug, Clone)]
pub struct DriverStatus {
    /// The digest of all heads.
    pub root: Digest,
    /// The node's name on the network.
    pub node: NodeId,
    /// The addresses at which peers reach it, each with its peer id.
    pub addresses: Vec<String>,
    /// The peers connected.
    pub peers: Vec<Peer>,
    /// Nodes cut off since the start, the newest first.
    pub cut_off: Vec<CutOff>,
    /// Agencies over a quota.
    pub throttled: BTreeMap<AgencyId, AgencyThrottled>,
    /// What was counted over all peers.
    pub counts: Counts,
    /// How many agencies have announced more than is held yet.
    pub behind: u64,
    /// Agencies that have announced more than anyone delivers.
    pub withheld: Vec<AgencyId>,
    /// How far the way back to the own catalogue is; `None` where the node may
    /// publish.
    pub recovery: Option<Recovery>,
    /// What keeps the node from doing all that it should.
    pub troubles: Vec<Trouble>,
    /// Whether its clock is so far off that it and its peers do not take what the other
    /// signs.
    pub is_out_of_step: bool,
    /// How it is with what the agency published in a federation it has left.
    pub arrival: Arrival,
    /// Whether the agency is a member, or the federation is open.
    pub is_member: bool,
    /// What is known of the federation's council.
    pub council: Arc<Federation>,
    /// The agencies that apply, with when that was first heard of.
    pub applications: Arc<Vec<(Card, Timestamp)>>,
    /// What the operator of this node lets in.
    pub policy: Arc<Policy>,
    /// How many agencies are known.
    pub catalogues: u64,
    /// The number of the newest change in the store's change log.
    pub last_change: u64,
}

impl DriverStatus {
    /// Returns why not all that its own agency offers is here, where that is so:
    /// what is not there may only not be there yet.
    pub fn lacks_its_own(&self) -> Option<String> {
        if self.has_lost_its_own() {
            return self.reason();
        }
        match &self.arrival {
            Arrival::Complete => None,
            Arrival::Waiting => Some(format!(
                "the node has moved from another federation and will republish its agency's \
                 catalogue as soon as it can{}",
                self.reason().map_or_else(String::new, |reason| format!(": {reason}"))
            )),
            Arrival::Refused(reason) => Some(reason.clone()),
        }
    }

    /// Returns why the node may not publish, where it may not.
    pub fn reason(&self) -> Option<String> {
        let recovery = self.recovery?;
        Some(match recovery.state {
            GateState::Open => return None,
            GateState::Confirming
                if !self.council.is_open() && self.council.first_charter().is_none() =>
            {
                "no node of the federation has been reached yet, so its charter is unknown. Ask a \
                 member for an invitation with node addresses, from `dela federation invite`"
                    .to_owned()
            }
            GateState::Confirming if !self.is_member && !self.council.may_read(None) => {
                "the agency is not yet a member of this members-only federation; it can publish \
                 once the council has admitted it"
                    .to_owned()
            }
            GateState::Confirming => {
                "no peer has confirmed yet that the agency's catalogue is complete and not an old \
                 backup. If no other node ever held it, start once with `delad --reset-catalogue` \
                 to skip this check"
                    .to_owned()
            }
            GateState::Recovering if recovery.answers == 0 => {
                "the store lacks records that the agency has published, and no peer that could \
                 have them has been reached yet. If the node knows no working address, ask \
                 another member for an invitation and run `dela federation join`. If no other \
                 node holds the records any more, `delad --reset-catalogue` continues from a \
                 restored backup, if there is one, or else without them; uploaded files that \
                 lose their records move to the trash, and other nodes delete their replicas"
                    .to_owned()
            }
            GateState::Recovering => {
                let records = recovery.records;
                let progress = match recovery.records_wanted {
                    Some(wanted) if wanted == records => format!(
                        "all {records} known records have arrived, but other peers may have more"
                    ),
                    Some(wanted) => format!("{records} of {wanted} records have arrived"),
                    None => format!("{records} records have arrived"),
                };
                format!(
                    "the store lacks records that the agency has published, and is fetching them \
                     from peers: {progress}. If no other node holds the rest any more, `delad \
                     --reset-catalogue` continues without them"
                )
            }
        })
    }

    /// Returns whether the agency has published more than the node holds.
    pub fn is_recovering(&self) -> bool {
        self.recovery.is_some_and(|recovery| recovery.state == GateState::Recovering)
    }

    /// Returns whether the own catalogue is lost and has not come back.
    fn has_lost_its_own(&self) -> bool {
        self.recovery.is_some_and(|recovery| {
            recovery.state == GateState::Recovering && recovery.held == Position::START
        })
    }
}

/// How it is with what the agency published in a federation it has left.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Arrival {
    /// All of it is published here, or there was none.
    Complete,
    /// It is published as soon as the agency may.
    Waiting,
    /// It was refused, and why. It is tried again when the council has decided
    /// something, or the agency has published.
    Refused(String),
}
