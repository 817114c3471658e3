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
    /// Nothing.
    None,
    /// It verifies the head and the record.
    Signatures,
}

/// Nodes that gossip.
pub(super) struct Mesh {
    /// What each node is told to announce.
    pub(super) voices: Vec<mpsc::Sender<Vec<u8>>>,
    /// When a node had an announcement, and how many bytes it has.
    pub(super) heard: mpsc::UnboundedReceiver<(Instant, usize)>,
    /// The nodes.
    pub(super) tasks: Vec<JoinHandle<()>>,
}

impl Mesh {
    /// Has a node announce, and returns how long each of the others waited.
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
        // All have it, but duplicates are on their way: the next mesh is not to pay for them.
        tokio::time::sleep(2 * begun.elapsed()).await;
        Ok(times)
    }

    /// Has the first node announce, and returns whether all others heard it
    /// within a second.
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
