//! The driver's status: a snapshot of the node's state after the latest step of the loop.
//!
//! Invariant: the snapshot is replaced atomically, so readers always see a consistent state.

use std::collections::BTreeMap;
use std::sync::Arc;

use dela_protocol::api::{AgencyThrottled, CutOff, Peer, Trouble, TroubleKind};
use dela_protocol::federation::Federation;
use dela_protocol::federation::card::Card;
use dela_protocol::id::{AgencyId, Digest, NodeId};
use dela_protocol::record::Position;
use dela_protocol::replica::{GateState, Policy, Recovery};
use dela_protocol::time::Timestamp;

use crate::telemetry::Counts;

/// The message of the identity alert while a restored or copied node waits for a person.
pub(crate) const HELD_FOR_TWIN: &str = "this node's data folder is a copy, and a second node may \
    have its identity, so it publishes and removes nothing until a person confirms with `dela resume \
    --only-node` that the other is gone";

/// A snapshot of the driver's state.
#[derive(Debug, Clone)]
pub struct DriverStatus {
    /// The digest of all heads.
    pub root: Digest,
    /// The node's network identity.
    pub node: NodeId,
    /// The addresses at which peers reach it, each with its peer id.
    pub addresses: Vec<String>,
    /// The connected peers.
    pub peers: Vec<Peer>,
    /// Nodes cut off since the start, the newest first.
    pub cut_off: Vec<CutOff>,
    /// Agencies over a quota.
    pub throttled: BTreeMap<AgencyId, AgencyThrottled>,
    /// The traffic totals over all peers.
    pub counts: Counts,
    /// The number of agencies whose announced records have not all arrived.
    pub behind: u64,
    /// The agencies that have announced records that no peer delivers.
    pub withheld: Vec<AgencyId>,
    /// The progress of recovering the agency's own catalogue, or `None` if the node may publish.
    pub recovery: Option<Recovery>,
    /// The active alerts.
    pub troubles: Vec<Trouble>,
    /// Whether clock skew prevents the exchange of signed records with peers.
    pub is_out_of_step: bool,
    /// The state of the agency's records from a former federation.
    pub arrival: Arrival,
    /// Whether the agency's files are not served, because the node may lack some of their removals.
    pub withholds_files: bool,
    /// Whether the agency is a member, or the federation is open.
    pub is_member: bool,
    /// The state of the federation's council.
    pub council: Arc<Federation>,
    /// The membership applications, with the time each was first seen.
    pub applications: Arc<Vec<(Card, Timestamp)>>,
    /// The operator's policy on which agencies to replicate.
    pub policy: Arc<Policy>,
    /// The number of known agencies.
    pub catalogues: u64,
    /// The number of the newest change in the store's change log.
    pub last_change: u64,
}

impl DriverStatus {
    /// Returns the reason why the agency's own catalogue is missing from this node, if it is. An
    /// absent record may then simply not have arrived yet.
    pub fn lacks_its_own(&self) -> Option<String> {
        if self.has_lost_own_catalogue() {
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

    /// Returns the reason why the node cannot publish, if it cannot.
    pub fn reason(&self) -> Option<String> {
        if self.is_held_for_twin() {
            return Some(HELD_FOR_TWIN.to_owned());
        }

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
                 backup. If all other nodes are gone for good, start once with `delad \
                 --reset-catalogue` to skip this check until one returns"
                    .to_owned()
            }
            GateState::Recovering if recovery.answers == 0 => {
                "the store lacks records that the agency has published, and no peer that could \
                 have them has been reached yet. If no other node holds them, restore a backup \
                 with `delad restore --replace`. If one does, ask another member for an \
                 invitation and run `dela federation join`. As a last resort, `delad \
                 --reset-catalogue` continues from a restored backup, if there is one, or else \
                 without them; uploaded files that lose their records move to the trash, and \
                 other nodes delete their replicas"
                    .to_owned()
            }
            GateState::Recovering if !self.is_member && recovery.records_wanted.is_none() => {
                "the store lacks records that the agency has published, and peers return them only \
                 to a member. Wait until the council has admitted the agency. `delad \
                 --reset-catalogue` continues at once, but loses whatever no restored backup has"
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

    /// Returns whether a peer reports a second node with this node's identity.
    #[doc(hidden)]
    pub fn has_twin(&self) -> bool {
        self.troubles.iter().any(|trouble| trouble.kind == TroubleKind::Identity)
    }

    /// Returns whether the node signs nothing until a person confirms that it has no twin.
    #[doc(hidden)]
    pub fn is_held_for_twin(&self) -> bool {
        // This struct is released, so it cannot get a field for that.
        self.troubles.iter().any(|trouble| trouble.message == HELD_FOR_TWIN)
    }

    /// Returns whether the agency's catalogue is complete, and confirmed to be the newest.
    pub(crate) fn is_whole(&self) -> bool {
        self.recovery.is_none() && self.lacks_its_own().is_none()
    }

    /// Returns whether the agency has published more than the node holds.
    pub fn is_recovering(&self) -> bool {
        self.recovery.is_some_and(|recovery| recovery.state == GateState::Recovering)
    }

    /// Returns whether the agency's own catalogue is lost and not yet recovered.
    fn has_lost_own_catalogue(&self) -> bool {
        self.recovery.is_some_and(|recovery| {
            recovery.state == GateState::Recovering && recovery.held == Position::START
        })
    }
}

/// The state of the agency's records from a former federation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Arrival {
    /// All are republished here, or there were none.
    Complete,
    /// They will be republished as soon as the agency may publish.
    Waiting,
    /// They were refused for this reason. The node retries after the next council decision or
    /// publication.
    Refused(String),
}
