//! Benchmark of gossip propagation: the p99 time for one announcement to reach each of fifty nodes,
//! relative to plain gossipsub on the same machine in the same minute.
//!
//! All meshes have the same links, gossipsub settings and encryption, use TCP on loopback, and run
//! one task per node in one process. They take turns, so that other load on the machine affects
//! them equally. Dela's nodes verify signatures before they forward a message, as real nodes do. A
//! third mesh, of plain gossipsub with `verify_strict`, shows how much of the difference is due to
//! verification.

mod bare;
mod mesh;
mod ours;

use std::time::Duration;

use anyhow::Context as _;
use dela_protocol::agency::{Agency, Keys, Signer};
use dela_protocol::catalogue::Catalogue;
use dela_protocol::head::{Commitment, Head};
use dela_protocol::id::HeadId;
use dela_protocol::key::SecretKey;
use dela_protocol::limits::{HEADS_PER_AGENCY_BURST, HEARTBEAT_WITHIN};
use dela_protocol::record::Record;
use dela_protocol::time::Timestamp;
use dela_protocol::wire::Announcement;

use super::population::{federation, statement};
use super::table::{P99, Row, Unit, quantile};
use super::written::Dice;
use super::{Settings, progress, runtime};
use mesh::{Checks, Mesh};

/// The name of this benchmark.
pub(super) const NAME: &str = "propagation";

/// The number of nodes in each mesh.
const NODES: usize = 50;

/// The number of connections that each node dials. On average it accepts as many.
const LINKS_PER_NODE: usize = 4;

/// The time that the meshes get to stabilise. Gossipsub's first heartbeat comes after five seconds.
const SETTLE: Duration = Duration::from_secs(8);

/// The timestamp of all signatures.
const START: Timestamp = Timestamp::from_millis(1_000_000);

/// The maximum number of attempts to reach every node of a new mesh with an announcement.
const TRIES_MAX: u64 = 50;

/// Runs the benchmark.
pub(super) fn measure(settings: &Settings) -> anyhow::Result<Vec<Row>> {
    let nodes = if settings.quick { 4 } else { NODES };
    progress(&format!("{NAME}: connecting three meshes of {nodes} nodes ..."));
    let links = links(nodes);
    runtime()?.block_on(async {
        let mut meshes = [
            ours::start(nodes, &links).await?,
            bare::start(nodes, &links, Checks::None).await?,
            bare::start(nodes, &links, Checks::Signatures).await?,
        ];
        for mesh in &mut meshes {
            wait_until_connected(mesh).await?;
        }
        if !settings.quick {
            tokio::time::sleep(SETTLE).await;
        }
        let mut figures = Figures::default();
        let mut sequence = Sequence::of(TRIES_MAX)?;
        for repeat in 0..settings.repeats {
            progress(&format!("{NAME}: repeat {} of {} ...", repeat + 1, settings.repeats));
            figures.add_repeat(&mut meshes, nodes, &mut sequence).await?;
        }
        anyhow::Ok(figures.rows(nodes))
    })
}

/// Waits until an announcement reaches every node of a mesh. Each attempt uses another agency, so
/// that no node waits for a missed announcement.
async fn wait_until_connected(mesh: &mut Mesh) -> anyhow::Result<()> {
    for number in 0..TRIES_MAX {
        if mesh.reaches_all(Sequence::of(number)?.next()?).await? {
            return Ok(());
        }
    }
    anyhow::bail!("announcements do not reach every node of a mesh")
}

/// Returns the connections as pairs of dialler and listener. Each node dials some earlier ones, so
/// the graph is connected.
fn links(nodes: usize) -> Vec<(usize, usize)> {
    let mut dice = Dice::numbered(50);
    let mut links = Vec::new();
    for node in 1..nodes {
        let earlier_nodes = u64::try_from(node).unwrap_or(u64::MAX);
        let mut chosen = std::collections::BTreeSet::new();
        while chosen.len() < LINKS_PER_NODE.min(node) {
            chosen.insert(usize::try_from(dice.below(earlier_nodes)).unwrap_or_default());
        }
        links.extend(chosen.into_iter().map(|other| (node, other)));
    }
    links
}

/// A series of announcements with one new record each. It switches to a new agency whenever the
/// current one has used up its burst of heads.
struct Sequence {
    number: u64,
    agency: Agency,
    signer: Signer,
    catalogue: Catalogue,
}

impl Sequence {
    /// Starts the series with the agency of this number.
    fn of(number: u64) -> anyhow::Result<Self> {
        let key = SecretKey::from_bytes(number.to_be_bytes().repeat(4).as_slice().try_into()?);
        let inception = Keys {
            key: key.public(),
            next_key_commitment: key.public().commitment(),
            recovery_threshold: 0,
            recovery_keys: Vec::new(),
            issued_at: START,
        };
        let agency = Agency::open(vec![inception.sign_inception(&key)])?;
        let signer = Signer::new(&agency, key).context("the key does not belong to the agency")?;
        let catalogue = Catalogue::new(agency.clone());
        Ok(Self { number, agency, signer, catalogue })
    }

    /// Returns whether the next announcement is the first of its agency.
    fn starts_new_agency(&self) -> bool {
        self.catalogue.live_count.is_multiple_of(HEADS_PER_AGENCY_BURST)
    }

    /// Returns the next announcement, encoded as a node would send it.
    fn next(&mut self) -> anyhow::Result<Vec<u8>> {
        if self.catalogue.live_count == HEADS_PER_AGENCY_BURST {
            *self = Self::of(self.number + 1)?;
        }
        let record_position = self.catalogue.cursor.next();
        let record = Record::sign(
            &self.signer,
            &federation(),
            record_position,
            &statement(record_position.seq),
            START,
        );
        self.catalogue.add(&record);
        let previous = self.catalogue.head.as_ref();
        let commitment = Commitment {
            position: record_position.next(),
            floor: 0,
            live_count: self.catalogue.live_count,
            withdrawal_count: 0,
            bytes: self.catalogue.bytes,
            digest: self.catalogue.set.digest(),
            previous: previous.map_or(HeadId::NONE, Head::id),
            issued_at: START,
            heartbeat_by: START.after(HEARTBEAT_WITHIN),
        };
        let head = Head::sign(&self.signer, &federation(), &commitment);
        self.catalogue.cursor = head.position();
        self.catalogue.head = Some(head.clone());
        let announcement = Announcement {
            statements: self.agency.statements().to_vec(),
            head: head.bytes().to_vec(),
            records: vec![record.bytes().to_vec()],
        };
        Ok(announcement.encode())
    }
}

/// The p99 of each repeat, for each mesh.
#[derive(Default)]
struct Figures([Vec<f64>; 3]);

impl Figures {
    /// Sends one announcement from every node in each mesh, and records the p99.
    async fn add_repeat(
        &mut self,
        meshes: &mut [Mesh; 3],
        nodes: usize,
        sequence: &mut Sequence,
    ) -> anyhow::Result<()> {
        let mut times: [Vec<f64>; 3] = Default::default();
        let mut turns: Vec<_> = meshes.iter_mut().zip(&mut times).collect();
        for node in 0..nodes {
            // A node verifies an agency's keys when it first sees the agency. New agencies are so
            // frequent here that they would dominate the p99, so their first announcement is not
            // timed.
            if sequence.starts_new_agency() {
                let bytes = sequence.next()?;
                for (mesh, _) in &mut turns {
                    mesh.spread(node, bytes.clone()).await?;
                }
            }

            let bytes = sequence.next()?;
            for (mesh, times) in &mut turns {
                let latencies = mesh.spread(node, bytes.clone()).await?;
                times.extend(latencies.iter().map(|time| time.as_secs_f64() * 1_000.0));
            }
            // The meshes take turns to go first.
            turns.rotate_left(1);
        }

        for (figures, times) in self.0.iter_mut().zip(&mut times) {
            figures.push(quantile(times, P99));
        }
        Ok(())
    }

    fn rows(self, nodes: usize) -> Vec<Row> {
        let [dela, plain, plain_verifying] = self.0;
        let row = |what: &str, unit, values| {
            Row::new(NAME, format!("{what}, {nodes} nodes"), unit, values)
        };
        let ratio_to_plain = |what: &str, times: &[f64]| {
            row(
                what,
                Unit::Ratio,
                times.iter().zip(&plain).map(|(time, plain)| time / plain).collect(),
            )
        };
        vec![
            ratio_to_plain("p99 / plain gossipsub's p99", &dela).at_most(1.5),
            ratio_to_plain(
                "p99 of gossipsub with `verify_strict` / plain gossipsub's p99",
                &plain_verifying,
            ),
            row("p99", Unit::Milliseconds, dela),
            row("plain gossipsub's p99", Unit::Milliseconds, plain),
        ]
    }
}

#[cfg(test)]
mod tests {
    use dela_protocol::federation::Federation;
    use dela_protocol::id::NodeId;
    use dela_protocol::replica::{Event, Input, Output, Replica, Verdict};
    use dela_protocol::store::MemoryStore;

    use super::*;

    #[test]
    fn the_links_connect_every_node() {
        let mut reached = std::collections::BTreeSet::from([0]);

        for (node, earlier_node) in links(NODES) {
            assert!(earlier_node < node);
            assert!(reached.contains(&earlier_node));
            reached.insert(node);
        }

        assert_eq!(reached.len(), NODES);
    }

    fn replica_without_an_agency(now: Timestamp) -> Replica<MemoryStore> {
        Replica::open(MemoryStore::default(), Federation::open(federation()), None, 3, now).unwrap()
    }

    #[test]
    fn every_announcement_is_new_to_a_replica_that_received_the_earlier_ones() {
        let now = START.after(Duration::from_secs(1));
        let from = NodeId::from_bytes([2; 32]);
        let mut listener = replica_without_an_agency(now);
        let mut announcements = Sequence::of(1).unwrap();
        let is_change = |output: &Output| matches!(output, Output::Event(Event::Changed { .. }));

        for token in 0..3 * NODES as u64 {
            let bytes = announcements.next().unwrap();

            let outputs = listener.handle(Input::Announced { from, token, bytes }, now).unwrap();

            let accepted = Output::Judge { token, verdict: Verdict::Accept };
            assert!(outputs.contains(&accepted), "{token}: {outputs:?}");
            assert!(outputs.iter().any(is_change), "{outputs:?}");
        }
    }
}
