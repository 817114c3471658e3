//! A gossip mesh with one task per node, for any node implementation. It makes one node announce,
//! and records when each of the others receives the announcement.

use std::time::{Duration, Instant};

use anyhow::Context as _;
use tokio::sync::mpsc;
use tokio::task::JoinHandle;
use tokio::time::timeout;

/// How long an announcement may take before it counts as lost.
const PATIENCE: Duration = Duration::from_secs(20);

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
    pub(super) voices: Vec<mpsc::Sender<Vec<u8>>>,
    /// The arrival time and size of each announcement that a node received.
    pub(super) heard: mpsc::UnboundedReceiver<(Instant, usize)>,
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
        let others = self.voices.len() - 1;
        let voice = self.voices.get(node).context("the mesh has no such node")?;
        let begun = Instant::now();
        voice.send(bytes).await.context("the node is not running")?;
        let mut times = Vec::new();
        while times.len() < others {
            let heard = timeout(PATIENCE, self.heard.recv()).await;
            let heard = heard.with_context(|| {
                format!("only {} of {others} nodes received a {length}-byte message", times.len())
            })?;
            let (at, _) = heard.context("the nodes have stopped")?;
            times.push(at.saturating_duration_since(begun));
        }
        // Duplicates are still in transit, and must not slow down the next mesh.
        tokio::time::sleep(2 * begun.elapsed()).await;
        Ok(times)
    }

    /// Announces from the first node, and returns whether all others received it. Each is given a
    /// second.
    pub(super) async fn reaches_all(&mut self, bytes: Vec<u8>) -> anyhow::Result<bool> {
        let others = self.voices.len() - 1;
        let length = bytes.len();
        let voice = self.voices.first().context("the mesh has no such node")?;
        voice.send(bytes).await.context("the node is not running")?;
        let mut count = 0;
        while count < others
            && let Ok(Some((_, heard))) = timeout(Duration::from_secs(1), self.heard.recv()).await
        {
            count += usize::from(heard == length);
        }
        Ok(count >= others)
    }
}

impl Drop for Mesh {
    fn drop(&mut self) {
        for task in &self.tasks {
            task.abort();
        }
    }
}
