//! Hubs and leaves: the message with which nodes establish their roles, and a leaf's choice of hubs.
//!
//! A hub is a node that others can dial, and a leaf is one that they cannot. A role gives no
//! authority, because all data is signed.

use core::time::Duration;

use crate::codec::{self, CodecError};
use crate::id::{NodeId, first_eight, hash};
use crate::limits::{NODE_ADDRESSES_MAX, ROLE_MESSAGE_BYTES_MAX};

/// The name and version of the protocol, followed on the network by the federation id. A node is
/// not penalised for lacking it.
pub const PROTOCOL: &str = "/dela/roles/1";

/// The number of hubs that a leaf stays connected to.
pub const HUBS_PER_LEAF: usize = 2;

/// The age at which a head should have arrived through any honest hub: two reconciliation periods.
pub const OVERDUE_AFTER: Duration = Duration::from_secs(2 * 60);

/// A node's report to a peer. The request and the response have the same format.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RoleMessage {
    /// Whether the sender is a hub, if it knows.
    pub is_hub: Option<bool>,
    /// The addresses at which the receiver may try to reach the sender.
    pub addresses: Vec<String>,
    /// Whether the sender could dial the receiver, if it has tried.
    pub has_reached: Option<bool>,
    /// A number that is the same for all nodes on the sender's machine.
    pub machine: Option<u64>,
}

impl RoleMessage {
    /// Returns the bytes to send.
    pub fn encode(&self) -> Vec<u8> {
        codec::encode(&(self.is_hub, &self.addresses, self.has_reached, self.machine))
    }

    /// Decodes a message.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let (is_hub, addresses, has_reached, machine): (_, Vec<String>, _, _) =
            codec::decode(bytes, ROLE_MESSAGE_BYTES_MAX)?;
        if addresses.len() > NODE_ADDRESSES_MAX {
            return Err(CodecError::Invalid("too many addresses"));
        }
        Ok(Self { is_hub, addresses, has_reached, machine })
    }
}

/// A leaf's choice of hubs.
///
/// Each leaf has a secret order of all hubs, so leaves spread evenly, return to a hub that comes
/// back, and cannot be targeted by the choice of a node id. The first hub stays, and the second
/// moves through the order. A leaf therefore meets an honest hub even if both of its own withhold.
#[derive(Debug, Clone)]
pub struct HubChoice {
    secret: [u8; 32],
    /// The place in the order from which the second hub is taken.
    cursor: u64,
    /// The hub that has replaced the first, by delivering records that the first withheld.
    preferred: Option<NodeId>,
}

impl HubChoice {
    /// Creates the choice of the leaf that has this secret.
    pub fn new(secret: &[u8]) -> Self {
        Self { secret: hash("dela 1 hub choice", &[secret]), cursor: 0, preferred: None }
    }

    fn place(&self, hub: &NodeId) -> u64 {
        u64::from_be_bytes(first_eight(&hash("dela 1 hub order", &[&self.secret, hub.as_bytes()])))
    }

    /// Returns the hubs to be connected to, out of those available: the lasting one first.
    pub fn choose(&self, hubs: &[NodeId]) -> Vec<NodeId> {
        let first = hubs.iter().min_by_key(|hub| (Some(**hub) != self.preferred, self.place(hub)));
        let others = hubs.iter().filter(|hub| Some(*hub) != first);
        let second = others.min_by_key(|hub| self.place(hub).wrapping_sub(self.cursor));
        first.into_iter().chain(second).copied().collect()
    }

    /// Replaces the second of these hubs with the next in the order.
    pub fn rotate(&mut self, hubs: &[NodeId]) {
        if let Some(second) = self.choose(hubs).get(1) {
            self.cursor = self.place(second).wrapping_add(1);
        }
    }

    /// Makes a hub the lasting one, because it has delivered an [overdue](OVERDUE_AFTER) head.
    pub const fn prefer(&mut self, hub: NodeId) {
        self.preferred = Some(hub);
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    fn six_hubs() -> Vec<NodeId> {
        (0..6).map(|number| NodeId::from_bytes([number; 32])).collect()
    }

    #[test]
    fn leaves_spread_evenly_at_every_rotation() {
        let hubs = six_hubs();
        let mut leaves: Vec<_> =
            (0..300_u32).map(|seed| HubChoice::new(&seed.to_be_bytes())).collect();

        for _rotation in 0..6 {
            for hub in &hubs {
                // Each leaf chooses two hubs, so the mean load is 100.
                let load = leaves.iter().filter(|leaf| leaf.choose(&hubs).contains(hub)).count();
                assert!((70..=130).contains(&load), "{load}");
            }
            for leaf in &mut leaves {
                leaf.rotate(&hubs);
            }
        }
    }

    #[test]
    fn a_leaf_keeps_its_first_hub_and_visits_all_others() {
        let hubs = six_hubs();
        let mut leaf = HubChoice::new(b"leaf");
        let first_hub = leaf.choose(&hubs)[0];

        let mut visited = BTreeSet::new();
        for _rotation in 0..5 {
            let chosen = leaf.choose(&hubs);
            assert_eq!(chosen[0], first_hub);
            visited.extend(chosen);
            leaf.rotate(&hubs);
        }

        assert_eq!(Vec::from_iter(visited), hubs);
    }

    #[test]
    fn a_role_message_keeps_its_bytes() {
        let addresses = vec!["a".to_owned()];
        let message =
            RoleMessage { is_hub: Some(false), addresses, has_reached: None, machine: Some(7) };

        assert_eq!(message.encode(), [0x84, 0xf4, 0x81, 0x61, b'a', 0xf6, 7]);
        assert_eq!(RoleMessage::decode(&message.encode()), Ok(message));
    }

    #[test]
    fn a_role_message_with_too_many_addresses_is_refused() {
        let addresses = vec![String::new(); NODE_ADDRESSES_MAX + 1];
        let message =
            RoleMessage { is_hub: Some(false), addresses, has_reached: None, machine: Some(7) };

        assert!(RoleMessage::decode(&message.encode()).is_err());
    }
}
