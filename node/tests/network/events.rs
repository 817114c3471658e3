//! Records the events of each network by kind, so that a test can wait for them and then check them.

use dela_node::network::{Network, NetworkEvent};
use dela_protocol::id::NodeId;
use dela_protocol::wire::Request;

use super::poll_until;

/// The events of one network, in the order of their arrival.
#[derive(Debug, Default)]
pub(super) struct Events {
    pub(super) listen_addresses: Vec<String>,
    pub(super) connected: Vec<NodeId>,
    pub(super) disconnected: Vec<NodeId>,
    /// The software that each identified peer runs.
    pub(super) identified: Vec<String>,
    pub(super) foreign_reasons: Vec<String>,
    pub(super) requests: Vec<ReceivedRequest>,
    pub(super) failures: Vec<FailedRequest>,
    pub(super) failed_dials: Vec<FailedDial>,
}

#[derive(Debug)]
pub(super) struct ReceivedRequest {
    pub(super) from: NodeId,
    pub(super) token: u64,
    pub(super) request: Request,
}

#[derive(Debug)]
pub(super) struct FailedRequest {
    pub(super) id: u64,
    pub(super) malformed: bool,
    pub(super) reason: String,
}

#[derive(Debug)]
pub(super) struct FailedDial {
    pub(super) address: String,
    pub(super) reason: String,
}

impl Events {
    fn record(&mut self, event: NetworkEvent) {
        match event {
            NetworkEvent::Listening { address } => self.listen_addresses.push(address),
            NetworkEvent::Connected { node, .. } => self.connected.push(node),
            NetworkEvent::Disconnected { node } => self.disconnected.push(node),
            NetworkEvent::Identified { software, .. } => self.identified.push(software),
            NetworkEvent::Foreign { reason, .. } => self.foreign_reasons.push(reason),
            NetworkEvent::Requested { from, token, request } => {
                self.requests.push(ReceivedRequest { from, token, request });
            }
            NetworkEvent::Failed { id, malformed, reason } => {
                self.failures.push(FailedRequest { id, malformed, reason });
            }
            NetworkEvent::DialFailed { address, reason } => {
                self.failed_dials.push(FailedDial { address, reason });
            }
            _ => {}
        }
    }
}

/// Polls the networks until `is_done` accepts their events so far, and returns those events.
pub(super) async fn record_events_until<const N: usize>(
    mut networks: [&mut Network; N],
    is_done: impl Fn(&[Events; N]) -> bool,
) -> [Events; N] {
    let mut events = std::array::from_fn(|_| Events::default());
    poll_until(&mut networks, |index, event| {
        events[index].record(event);
        is_done(&events).then_some(())
    })
    .await;
    events
}
