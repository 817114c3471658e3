//! A cluster of node processes, with their data folders, ports and clients.
//!
//! Invariant: no process outlives its cluster. Every wait has a timeout, and its error names the
//! condition that was not met and shows the node's log or status.

mod member;

use std::fs;
use std::net::{Ipv4Addr, SocketAddr, TcpListener, UdpSocket};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Mutex, PoisonError};
use std::thread::sleep;
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail};
use dela_protocol::api::{CouncilReport, NodeState, Status};

pub use member::{KEY_FILES, Member, REPLACEABLE, memory};

use crate::sample::Sample;

/// The interval at which a wait polls a node.
#[doc(hidden)]
pub const POLL: Duration = Duration::from_millis(20);

/// The timeout for a node to start responding and for the cluster to converge. It is generous,
/// because the machine may be busy with other work.
#[doc(hidden)]
pub const PATIENCE: Duration = Duration::from_secs(120);

/// A set of nodes that are configured as each other's peers. Dropping it stops them.
#[derive(Debug)]
pub struct Cluster {
    /// The nodes.
    pub members: Vec<Member>,
    program: PathBuf,
    folder: PathBuf,
    keeps_folder: bool,
}

impl Cluster {
    /// Starts a node for each agency, and returns once every node may publish. The data goes in
    /// `folder`, or in a temporary folder that is removed with the cluster. `program` is the binary
    /// that runs each node: `dela-testnet` or `dela-demo`.
    pub fn start(
        program: &Path,
        samples: Vec<Sample>,
        folder: Option<&Path>,
    ) -> anyhow::Result<Self> {
        let mut cluster = Self::prepare(program, samples, folder)?;
        cluster.start_connected()?;
        Ok(cluster)
    }

    /// Starts all nodes, and waits until each has a peer and may publish.
    pub fn start_connected(&mut self) -> anyhow::Result<()> {
        self.start_all()?;
        for index in 0..self.members.len() {
            self.wait_for_peers(index)?;
            // A node with data from an earlier run needs a peer's confirmation first.
            self.wait_for(index, "a node to be allowed to publish", |status| {
                status.recovery.is_none()
            })?;
        }
        Ok(())
    }

    /// Configures a node for each agency as [`Cluster::start`] does, but starts none, so that the
    /// caller can still change how they connect.
    pub fn prepare(
        program: &Path,
        samples: Vec<Sample>,
        folder: Option<&Path>,
    ) -> anyhow::Result<Self> {
        let keeps_folder = folder.is_some();
        let folder = match folder {
            Some(folder) => {
                fs::create_dir_all(folder)?;
                folder.canonicalize().with_context(|| folder.display().to_string())?
            }
            None => temporary_folder()?,
        };
        let program = program.to_owned();
        let mut cluster = Self { members: Vec::new(), program, folder, keeps_folder };
        let ports = free_ports(samples.len() * 2)?;
        let (http, p2p) = ports.split_at(samples.len());
        for (sample, (http, p2p)) in samples.into_iter().zip(http.iter().zip(p2p)) {
            cluster.enrol(sample, *http, *p2p)?;
        }
        let listen_addresses: Vec<String> =
            cluster.members.iter().map(|member| member.p2p.clone()).collect();
        for member in &mut cluster.members {
            member.peers =
                listen_addresses.iter().filter(|peer| **peer != member.p2p).cloned().collect();
        }
        Ok(cluster)
    }

    /// Configures a node for each agency in a temporary folder, without peers, so that each starts
    /// in a federation of its own.
    pub fn prepare_alone(program: &Path, samples: Vec<Sample>) -> anyhow::Result<Self> {
        let mut cluster = Self::prepare(program, samples, None)?;
        for member in &mut cluster.members {
            member.federation = None;
            member.peers.clear();
        }
        Ok(cluster)
    }

    /// Starts every node that is not running.
    pub fn start_all(&mut self) -> anyhow::Result<()> {
        for member in &mut self.members {
            if member.process_id().is_none() {
                member.start(&self.program)?;
            }
        }
        Ok(())
    }

    /// Configures one more node, with the others as its peers, and returns its index.
    pub fn prepare_one(&mut self, sample: Sample) -> anyhow::Result<usize> {
        let peers = self.members.iter().map(|member| member.p2p.clone()).collect();
        match *free_ports(2)? {
            [http, p2p] => self.enrol(sample, http, p2p)?,
            _ => bail!("could not allocate two ports"),
        }
        let index = self.members.len() - 1;
        self.member(index)?.peers = peers;
        Ok(index)
    }

    /// Starts one more node, with the others as its peers, and waits until it has connected to one.
    pub fn add(&mut self, sample: Sample) -> anyhow::Result<()> {
        let index = self.prepare_one(sample)?;
        self.launch(index)?;
        self.wait_for_peers(index)
    }

    fn enrol(&mut self, sample: Sample, http: u16, p2p: u16) -> anyhow::Result<()> {
        let data = self.folder.join(&sample.folder);
        let http = SocketAddr::from((Ipv4Addr::LOCALHOST, http));
        self.members.push(Member::new(sample, data, http, loopback_multiaddress(p2p))?);
        Ok(())
    }

    /// Returns the node at `index`.
    pub fn member(&mut self, index: usize) -> anyhow::Result<&mut Member> {
        self.members.get_mut(index).context("the cluster has no such node")
    }

    /// Waits until a node responds and has connected to a peer.
    pub fn wait_for_peers(&mut self, index: usize) -> anyhow::Result<()> {
        self.wait_for(index, "a node to respond and connect to a peer", |status| status.peers > 0)?;
        Ok(())
    }

    /// Starts the process of a stopped node.
    pub fn launch(&mut self, index: usize) -> anyhow::Result<()> {
        let member = self.members.get_mut(index).context("the cluster has no such node")?;
        member.start(&self.program)
    }

    /// Kills a node's process and starts it again with the same data folder.
    pub fn restart(&mut self, index: usize) -> anyhow::Result<()> {
        self.member(index)?.kill()?;
        self.launch(index)
    }

    /// Waits until a node's status satisfies `wanted`, and returns it. `what` names the condition
    /// in the timeout error.
    pub fn wait_for(
        &mut self,
        index: usize,
        what: &str,
        wanted: impl Fn(&Status) -> bool,
    ) -> anyhow::Result<Status> {
        self.wait_longer_for(index, PATIENCE, what, wanted)
    }

    /// Waits as [`Cluster::wait_for`] does, with `patience` as the timeout.
    pub fn wait_longer_for(
        &mut self,
        index: usize,
        patience: Duration,
        what: &str,
        wanted: impl Fn(&Status) -> bool,
    ) -> anyhow::Result<Status> {
        let begun = Instant::now();
        loop {
            let member = self.member(index)?;
            member.check_alive()?;
            let response = member.client.status();
            if let Ok(status) = response.map(|answer| answer.value)
                && wanted(&status)
            {
                return Ok(status);
            }
            if begun.elapsed() > patience {
                bail!(
                    "timed out after {} s waiting for {what}; the node's log is {}\n{}",
                    patience.as_secs(),
                    member.log().display(),
                    member.last_words()
                );
            }
            sleep_between_polls(begun);
        }
    }

    /// Waits until a node's council report satisfies `wanted`, and returns it.
    pub fn wait_for_council(
        &mut self,
        index: usize,
        what: &str,
        wanted: impl Fn(&CouncilReport) -> bool,
    ) -> anyhow::Result<CouncilReport> {
        let begun = Instant::now();
        loop {
            let member = self.member(index)?;
            member.check_alive()?;
            let council = member.client.council().map(|answer| answer.value);
            if let Ok(report) = council
                && wanted(&report)
            {
                return Ok(report);
            }
            if begun.elapsed() > PATIENCE {
                let words = member.last_words();
                bail!("timed out after {} s waiting for {what}\n{words}", PATIENCE.as_secs());
            }
            sleep_between_polls(begun);
        }
    }

    /// Waits until all nodes have the same records, can search them, report none of them as missing
    /// and may publish. Returns their status.
    ///
    /// A restarted node has the same records before a peer has confirmed them, and a recovering one
    /// may still have some to republish. A single node needs no confirmation here.
    pub fn wait_for_agreement(&mut self, datasets: u64) -> anyhow::Result<Vec<Status>> {
        self.agree_within(PATIENCE, datasets)
    }

    /// Waits as [`Cluster::wait_for_agreement`] does, with `patience` as the timeout.
    pub fn agree_within(
        &mut self,
        patience: Duration,
        datasets: u64,
    ) -> anyhow::Result<Vec<Status>> {
        let begun = Instant::now();
        loop {
            let statuses: Vec<Status> = self
                .members
                .iter()
                .filter_map(|member| member.client.status().ok())
                .map(|answer| answer.value)
                .collect();
            let all_responded = statuses.len() == self.members.len();
            let obstacle = if all_responded && have_converged(&statuses, datasets) {
                match self.check_no_gaps(&statuses) {
                    Ok(()) => return Ok(statuses),
                    Err(gap) => format!(" {gap:#}"),
                }
            } else {
                describe_statuses(&statuses)
            };

            for member in &mut self.members {
                member.check_alive()?;
            }
            if begun.elapsed() > patience {
                bail!(
                    "timed out after {} s waiting for convergence on {datasets} datasets:{obstacle}",
                    patience.as_secs()
                );
            }
            sleep_between_polls(begun);
        }
    }

    /// Fails if a node reports missing records that may belong to an agency of the cluster. An
    /// attacker from outside it may really withhold its own.
    fn check_no_gaps(&self, statuses: &[Status]) -> anyhow::Result<()> {
        for member in &self.members {
            let gaps = member.reported_gaps()?;
            let is_named = |status: &Status| gaps.contains(&status.agency.to_string());
            if gaps.contains("*=") || statuses.iter().any(is_named) {
                bail!("the node of {} reports missing records: {gaps}", member.sample.name);
            }
        }
        Ok(())
    }

    /// Returns the folder that holds the data folders.
    pub fn folder(&self) -> &Path {
        &self.folder
    }

    /// Keeps the data folders after the cluster is dropped, so that they can be inspected.
    pub fn keep_folder(&mut self) {
        self.keeps_folder = true;
    }
}

/// Returns whether the nodes have the same root, may publish, and can search this many datasets.
fn have_converged(statuses: &[Status], datasets: u64) -> bool {
    let have_same_root =
        statuses.iter().zip(statuses.iter().skip(1)).all(|(status, next)| status.root == next.root);
    let is_any_recovering = statuses.iter().any(|status| status.state == NodeState::Recovering);
    // A single node has no peer that could confirm its records.
    let are_confirmed =
        statuses.len() == 1 || statuses.iter().all(|status| status.recovery.is_none());
    let have_caught_up = statuses.iter().all(|status| {
        status.behind == 0 && status.search_behind == 0 && status.datasets >= datasets
    });

    have_same_root && !is_any_recovering && are_confirmed && have_caught_up
}

/// Sleeps between two polls of a wait, and for longer as time passes. Each request costs the node
/// CPU time, which the benchmarks count.
fn sleep_between_polls(begun: Instant) {
    let backoff = if cfg!(debug_assertions) {
        // Requests cost an unoptimised node much more, and nobody measures its times.
        (begun.elapsed() / 8).min(Duration::from_millis(250))
    } else {
        // This keeps a measured time accurate to 1%.
        begun.elapsed() / 100
    };
    sleep(POLL.max(backoff));
}

/// Formats one line for each node, for the error when the nodes do not converge.
fn describe_statuses(statuses: &[Status]) -> String {
    let line = |status: &Status| {
        format!(
            "\n  {}: root {}, {} datasets, {} records, {} peers, {} behind, search {} behind, {:?}",
            status.agency_name,
            status.root.short(),
            status.datasets,
            status.records,
            status.peers,
            status.behind,
            status.search_behind,
            status.state
        )
    };
    statuses.iter().map(line).collect()
}

impl Drop for Cluster {
    fn drop(&mut self) {
        for member in &mut self.members {
            // A paused process would never notice the request to stop.
            member.resume().ok();
            member.close_stdin();
        }
        for member in &mut self.members {
            if let Err(error) = member.stop() {
                crate::say(&format!("{error:#}"));
            }
        }
        if !self.keeps_folder && fs::remove_dir_all(&self.folder).is_err() {
            crate::say(&format!("could not remove {}", self.folder.display()));
        }
    }
}

fn loopback_multiaddress(port: u16) -> String {
    format!("/ip4/127.0.0.1/tcp/{port}")
}

/// The start and size of the port range for nodes. It is below the ephemeral range, because an
/// outgoing connection could otherwise take a node's port while the node is down.
const FIRST_PORT: u32 = 12_000;
const PORTS: u32 = 18_000;

/// Returns unused TCP ports. They stay reserved against other testnet processes until this one
/// exits, even while their node is down. Another program could still take one.
pub fn free_ports(count: usize) -> anyhow::Result<Vec<u16>> {
    static NEXT_OFFSET: AtomicU32 = AtomicU32::new(0);
    // A reservation is the UDP port with the same number, which nodes do not use.
    static RESERVED: Mutex<Vec<UdpSocket>> = Mutex::new(Vec::new());
    // Each process starts at another port, so that parallel tests seldom try the same ones.
    let start = std::process::id().wrapping_mul(97);
    let mut ports = Vec::new();
    for _ in 0..PORTS {
        if ports.len() == count {
            return Ok(ports);
        }
        let offset = start.wrapping_add(NEXT_OFFSET.fetch_add(1, Ordering::Relaxed)) % PORTS;
        let port = u16::try_from(FIRST_PORT + offset)?;
        let address = (Ipv4Addr::LOCALHOST, port);
        if let Ok(reservation) = UdpSocket::bind(address)
            && TcpListener::bind(address).is_ok()
        {
            RESERVED.lock().unwrap_or_else(PoisonError::into_inner).push(reservation);
            ports.push(port);
        }
    }
    bail!("could not find {count} free ports")
}

fn temporary_folder() -> anyhow::Result<PathBuf> {
    static NEXT_NUMBER: AtomicU32 = AtomicU32::new(0);
    let number = NEXT_NUMBER.fetch_add(1, Ordering::Relaxed);
    let folder = std::env::temp_dir().join(format!("dela-testnet-{}-{number}", std::process::id()));
    fs::create_dir_all(&folder).with_context(|| folder.display().to_string())?;
    Ok(folder)
}
