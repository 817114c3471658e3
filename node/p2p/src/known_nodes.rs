//! A cached view of the address book for the API, without libp2p types.
//!
//! Invariant: the view is rebuilt when the address book or the connections change, at most once per
//! tick, and is then shared, so reading it is cheap.

use std::collections::BTreeSet;
use std::sync::Arc;

use dela_protocol::api::KnownNode;
use libp2p::PeerId;
use tokio::sync::watch;

use crate::Network;

/// Publishes the view, and remembers the state that it was built from.
#[derive(Debug, Default)]
pub(crate) struct KnownNodesPublisher {
    sender: watch::Sender<Arc<Vec<KnownNode>>>,
    built_from: Option<(u64, BTreeSet<PeerId>)>,
}

impl KnownNodesPublisher {
    /// Has the views rebuilt at the next tick.
    pub(crate) fn invalidate(&mut self) {
        self.built_from = None;
    }
}

impl Network {
    /// Returns a watch channel with the known nodes, sorted by id.
    pub fn known(&self) -> watch::Receiver<Arc<Vec<KnownNode>>> {
        self.known_nodes.sender.subscribe()
    }

    /// Returns whether any other node is configured or in the address book.
    pub fn knows_others(&self) -> bool {
        self.dialler.count() > 0 || !self.book.is_empty()
    }

    /// Rebuilds the view if the address book or the connections have changed.
    pub(crate) fn publish_known_nodes(&mut self) {
        let connected: BTreeSet<PeerId> = self.links.keys().copied().collect();
        let current_state = (self.book.revision(), connected);
        if self.known_nodes.built_from.as_ref() == Some(&current_state) {
            return;
        }

        self.publish_topology();
        let now = self.now();
        let (_, connected) = &current_state;
        let nodes = self.book.nodes().map(|(peer, entry)| {
            entry.to_known_node(
                peer,
                self.dialler.is_configured(peer),
                connected.contains(peer),
                now,
            )
        });
        let mut nodes: Vec<_> = nodes.collect();
        nodes.sort_by_key(|known| known.node);
        self.known_nodes.sender.send_replace(Arc::new(nodes));
        self.known_nodes.built_from = Some(current_state);
    }
}
