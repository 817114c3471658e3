//! A gossip mesh with one task per node, for any node implementation. It makes one node announce,
//! and records when each of the others receives the announcement.

use std::time::{Duration, Instant};

use anyhow::Context as _;
use tokio::sync::mpsc;
use tokio::task::JoinHandle;
use tokio::time::timeout;

/// How long an announcement may take before it counts as lost.
const TIMEOUT: Duration = Duration::from_secs(20);

/// The checks that a plain gossipsub node makes before it forwards an announcement.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Checks {
    /// No checks.
    None,
    /// It verifies the head and the record.
    Signatures,
}

/// A set of gossiping nodes.
pub(super) struct Mesh {
    /// For each node, the channel of announcements to publish.
    pub(super) announcers: Vec<mpsc::Sender<Vec<u8>>>,
    /// The arrival time and size of each announcement that a node received.
    pub(super) received: mpsc::UnboundedReceiver<(Instant, usize)>,
    /// The nodes' tasks.
    pub(super) tasks: Vec<JoinHandle<()>>,
}

impl Mesh {
    /// Announces from one node, and returns the latency to each of the others.
    pub(super) async fn spread(
        &mut self,
        node: usize,
        bytes: Vec<u8>,
    ) -> anyhow::Result<Vec<Duration>> {
        let length = bytes.len();
        let others = self.announcers.len() - 1;
        let announcer = self.announcers.get(node).context("the mesh has no such node")?;
        let begun = Instant::now();
        announcer.send(bytes).await.context("the node is not running")?;
        let mut latencies = Vec::new();
        while latencies.len() < others {
            let received = timeout(TIMEOUT, self.received.recv()).await;
            let received = received.with_context(|| {
                format!(
                    "only {} of {others} nodes received a {length}-byte message",
                    latencies.len()
                )
            })?;
            let (arrived_at, _) = received.context("the nodes have stopped")?;
            latencies.push(arrived_at.saturating_duration_since(begun));
        }
        // Duplicates are still in transit, and must not slow down the next mesh.
        tokio::time::sleep(2 * begun.elapsed()).await;
        Ok(latencies)
    }

    /// Announces from the first node, and returns whether all others received it. Each is given a
    /// second.
    pub(super) async fn reaches_all(&mut self, bytes: Vec<u8>) -> anyhow::Result<bool> {
        let others = self.announcers.len() - 1;
        let length = bytes.len();
        let announcer = self.announcers.first().context("the mesh has no such node")?;
        announcer.send(bytes).await.context("the node is not running")?;
        let mut reached = 0;
        while reached < others
            && let Ok(Some((_, received_length))) =
                timeout(Duration::from_secs(1), self.received.recv()).await
        {
            reached += usize::from(received_length == length);
        }
        Ok(reached >= others)
    }
}

impl Drop for Mesh {
    fn drop(&mut self) {
        for task in &self.tasks {
            task.abort();
        }
    }
}
