//! A federation of real nodes in the shape of a national one: three seats, a few hubs on separate
//! loopback addresses, and leaves that accept no connections.

use std::ops::Range;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use dela_cli::{Client, PublishOptions, Upload};
use dela_protocol::api::{NetworkRoles, NewAdmissions, NewDataset, NewFederation, NewVote};
use dela_protocol::dcat::Text;

use crate::cluster::{Cluster, PATIENCE};
use crate::sample;

/// The number of seats, which the first hubs hold.
pub const SEATS: usize = 3;

/// The size of a federation.
#[derive(Debug, Clone, Copy, clap::Args)]
pub struct Shape {
    /// Run this many nodes in hubs
    #[arg(long, value_name = "N", default_value_t = 100)]
    pub nodes: usize,
    /// Let this many of those nodes accept no inbound connection (default: all but six)
    #[arg(long, value_name = "N")]
    pub outbound_only: Option<usize>,
}

/// The running nodes, with the hubs first.
#[derive(Debug)]
pub struct National {
    /// The nodes.
    pub cluster: Cluster,
    /// The number of hubs.
    pub hubs: usize,
}

/// Has the first nodes of a cluster found a federation together, and returns an invitation.
pub fn found(
    cluster: &mut Cluster,
    founders: usize,
    mut new: NewFederation,
) -> anyhow::Result<String> {
    for index in 0..founders {
        cluster.wait_for(index, "a node to respond", |_| true)?;
        new.cards.push(cluster.member(index)?.client.card(true)?.value.card);
    }
    cluster.member(0)?.client.found(&new)?;

    let wait_for_charter = |cluster: &mut Cluster, index| {
        cluster.wait_for_council(index, "the new charter", |report| {
            report.charter.is_some() && report.federation.name == new.name
        })
    };
    wait_for_charter(cluster, 0)?;

    let invitation = cluster.member(0)?.client.invitation()?.value.invitation;
    for index in 1..founders {
        cluster.member(index)?.client.join(&invitation)?;
    }

    let vote = NewVote { motion: "charter".to_owned(), is_for: true, anyway: false };
    for index in 1..founders {
        wait_for_charter(cluster, index)?;
        cluster.member(index)?.client.vote(&vote)?;
    }
    for index in 0..founders {
        cluster.wait_for_council(index, "the founding", |report| report.is_founded)?;
    }

    Ok(cluster.member(0)?.client.invitation()?.value.invitation)
}

/// Publishes a dataset with this title, and returns its id.
pub fn publish(client: &Client, title: &str) -> anyhow::Result<String> {
    let text = vec![Text { text: title.to_owned(), language: Some("en".to_owned()) }];
    let dataset = NewDataset { title: text.clone(), description: text, ..NewDataset::default() };
    Ok(client.publish(&dataset, PublishOptions::default())?.value.id.to_string())
}

/// Shares bytes as the file `prov.bin` of a new dataset, and returns the dataset's id.
pub fn share(client: &Client, title: &str, mut body: &[u8]) -> anyhow::Result<String> {
    let dataset = publish(client, title)?;
    let bytes = u64::try_from(body.len())?;
    let media_type = "application/octet-stream";
    let upload = Upload { bytes, body: &mut body, media_type, format: None, base: None };
    client.put(&dataset, "prov.bin", true, None, upload)?;
    Ok(dataset)
}

/// Returns the body of a successful response.
pub fn get(url: &str) -> anyhow::Result<Vec<u8>> {
    let agent = ureq::Agent::config_builder().proxy(None).timeout_global(Some(PATIENCE)).build();
    let mut response = agent.new_agent().get(url).call().with_context(|| url.to_owned())?;
    Ok(response.body_mut().read_to_vec()?)
}

impl National {
    /// Starts all nodes for the first time. The seats found the federation, and the others then
    /// apply at once. Returns when every seat lists every application.
    pub fn apply(program: &Path, shape: Shape, folder: Option<&Path>) -> anyhow::Result<Self> {
        let hubs = shape.outbound_only.map_or(6, |leaves| shape.nodes.saturating_sub(leaves));
        ensure!(
            (SEATS..=250).contains(&hubs) && hubs < shape.nodes,
            "{SEATS} to 250 of the nodes must be hubs, and at least one a leaf"
        );
        let mut cluster = Cluster::prepare(program, sample::agencies(shape.nodes), folder)?;
        for (index, member) in cluster.members.iter_mut().enumerate() {
            let address = member.p2p.replace("127.0.0.1", &format!("127.0.0.{}", index + 2));
            member.p2p = if index < hubs { address } else { String::new() };
            member.federation = None;
            member.peers = Vec::new();
        }
        cluster.start_all()?;
        let invitation = found(&mut cluster, SEATS, NewFederation::named("Exempelnätet"))?;
        for index in SEATS..shape.nodes {
            cluster.wait_for(index, "a node to respond", |_| true)?;
            cluster.member(index)?.client.join(&invitation)?;
        }
        for seat in 0..SEATS {
            cluster.wait_for_council(seat, "all applications", |report| {
                report.applications.len() == shape.nodes - SEATS
            })?;
        }
        Ok(Self { cluster, hubs })
    }

    /// Has each seat admit all applicants in one action, and waits for one root at all nodes.
    pub fn admit(&mut self) -> anyhow::Result<()> {
        let mut admissions = NewAdmissions::default();
        let nodes = self.cluster.members.len();
        admissions.all = true;
        for seat in 0..SEATS {
            self.client(seat)?.admit(&admissions, false)?;
        }
        // The nodes share the machine, and each fetches from all others.
        let patience = PATIENCE * u32::try_from(nodes.div_ceil(25))?;
        for index in 0..nodes {
            self.cluster.wait_longer_for(index, patience, "all catalogues", |status| {
                status.agencies == nodes as u64
            })?;
            self.cluster
                .wait_for_council(index, "all members", |council| council.members.len() == nodes)?;
        }
        self.cluster.wait_for_agreement(0).map(drop)
    }

    /// Returns the indices of the leaves.
    pub fn leaves(&self) -> Range<usize> {
        self.hubs..self.cluster.members.len()
    }

    /// Returns the indices of the nodes that are running.
    pub fn running(&self) -> Vec<usize> {
        let members = self.cluster.members.iter().enumerate();
        members.filter_map(|(index, member)| member.process_id().map(|_| index)).collect()
    }

    /// Returns the client of a node.
    pub fn client(&mut self, index: usize) -> anyhow::Result<Client> {
        Ok(self.cluster.member(index)?.client.clone())
    }

    /// Waits until every running leaf knows all running hubs and is connected to just two. Returns
    /// the number of leaves at each of those hubs.
    pub fn settle(&mut self) -> anyhow::Result<Vec<usize>> {
        let (hubs, leaves): (Vec<_>, Vec<_>) =
            self.running().into_iter().partition(|index| *index < self.hubs);
        let fetch_roles =
            |client: &Client| client.peers().map(|answer| answer.extension::<NetworkRoles>());
        // A leaf that has just learnt of a hub moves to it a moment later, so check twice.
        for leaf in [leaves.clone(), leaves].concat() {
            let client = self.client(leaf)?;
            self.cluster.wait_longer_for(
                leaf,
                2 * PATIENCE,
                "a leaf to keep two hubs",
                |status| {
                    let knows_all_hubs = |network: NetworkRoles| {
                        network.role.as_deref() == Some("leaf") && network.hub_hosts >= hubs.len()
                    };
                    status.peers == 2 && fetch_roles(&client).is_ok_and(knows_all_hubs)
                },
            )?;
        }
        let count_leaves_at = |hub| {
            Ok(fetch_roles(&self.client(hub)?)?
                .peer_roles
                .values()
                .filter(|role| *role == "leaf")
                .count())
        };
        hubs.into_iter().map(count_leaves_at).collect()
    }

    /// Publishes at a node, and returns the time until every running node's search has found it.
    pub fn propagate(&mut self, publisher: usize, word: &str) -> anyhow::Result<Duration> {
        let begun = Instant::now();
        let dataset = publish(&self.client(publisher)?, word)?;
        for index in self.running() {
            let url = format!("{}/api/v1/datasets?q={word}", self.cluster.member(index)?.http);
            self.cluster.wait_for(index, "a publication", |_| {
                get(&url).is_ok_and(|body| String::from_utf8_lossy(&body).contains(&dataset))
            })?;
        }
        Ok(begun.elapsed())
    }
}
