//! The `latency` scenario: five nodes are connected by slow links that drop connections. They must
//! converge while the links remain unreliable.

use std::net::{Ipv4Addr, SocketAddr};
use std::time::{Duration, Instant};

use anyhow::Context as _;
use dela_cli::Client;

use super::ledger::Ledger;
use super::publishing::{self, Publishing, wait_until_visible};
use super::{HEALED_WITHIN, Options, Outcome, Report};
use crate::cluster::Cluster;
use crate::proxy::{Proxy, Weather};
use crate::{sample, up};

/// The number of nodes. Each dials every other through a separate proxy.
const NODES: usize = 5;

/// The default number of timed publications.
const ROUNDS: u32 = 20;

/// The latency from Kiruna to Ystad is 20 ms, and to another continent 200 ms. One chunk in 200
/// drops its connection, so a connection lasts from about ten seconds to a minute.
const WEATHER: Weather =
    Weather { delay: (Duration::from_millis(50), Duration::from_millis(200)), cut_one_in: 200 };

pub(super) fn play(options: &Options, report: &mut Report) -> anyhow::Result<Outcome> {
    let rounds = options.rounds.unwrap_or(ROUNDS);
    let folder = options.folder("latency");
    let agencies = sample::agencies(NODES);
    let mut cluster = Cluster::prepare(&options.program, agencies, folder.as_deref())?;
    let proxies = connect_through_proxies(&mut cluster, options)?;
    cluster.start_all()?;
    for index in 0..NODES {
        cluster.wait_for_peers(index)?;
    }
    report.say(format_args!("{NODES} nodes are connected over {} slow links", proxies.len()));

    let importing = Instant::now();
    for member in &cluster.members {
        if let Some(catalogue) = member.sample.catalogue {
            up::import(&member.client, catalogue)?;
        }
    }
    cluster.agree_within(HEALED_WITHIN, 1)?;
    report.measure_time("catalogues_equal", importing.elapsed());

    report.say("all nodes have the three catalogues; publishing more datasets");
    let mut ledger = Ledger::default();
    let clients: Vec<Client> = cluster.members.iter().map(|member| member.client.clone()).collect();
    let (author, readers) = clients.split_first().context("the cluster has too few nodes")?;
    let publishing =
        Publishing::start(clients.get(1..3).context("the cluster has too few nodes")?, 1);
    let mut delays = Vec::new();
    for _ in 0..rounds {
        for publication in publishing::publish(author, 1, HEALED_WITHIN)? {
            let published = Instant::now();
            for reader in readers {
                wait_until_visible(reader, &publication, HEALED_WITHIN)?;
            }
            delays.push(published.elapsed());
            ledger.remember([publication]);
        }
    }
    ledger.remember(publishing.stop()?);
    report.measure_times("visible_on_the_last", delays);

    report.say("stopped publishing; waiting for the nodes to converge");
    let healing = Instant::now();
    cluster.agree_within(HEALED_WITHIN, u64::try_from(ledger.promises())?)?;
    report.measure_time("equal", healing.elapsed());
    let datasets = ledger.audit(&cluster)?;
    let mut connections = 0_u64;
    let mut connections_cut = 0_u64;
    let mut bytes_carried = 0_u64;
    for proxy in &proxies {
        let (forwarded, cut, bytes) = proxy.counts();
        connections += forwarded;
        connections_cut += cut;
        bytes_carried += bytes;
    }
    report.measure("acknowledged", ledger.promises());
    report.measure("lost", 0);
    report.measure("datasets", datasets);
    report.measure("connections", connections);
    report.measure("connections_cut", connections_cut);
    report.measure("bytes_carried", bytes_carried);
    Ok(Outcome::Passed)
}

/// Puts a proxy between each pair of nodes, and makes the nodes dial only the proxies. Discovery is
/// turned off, because it would bypass them.
fn connect_through_proxies(cluster: &mut Cluster, options: &Options) -> anyhow::Result<Vec<Proxy>> {
    let mut chance = options.chance();
    let mut ports = Vec::new();
    for member in &cluster.members {
        let port = member.p2p.rsplit('/').next().context("the address has no port")?;
        ports.push(port.parse::<u16>()?);
    }
    let mut proxies = Vec::new();
    for (dialler, member) in cluster.members.iter_mut().enumerate() {
        member.peers.clear();
        member.discover = false;
        for (_, port) in ports.iter().enumerate().filter(|(other, _)| *other != dialler) {
            let to = SocketAddr::from((Ipv4Addr::LOCALHOST, *port));
            let proxy_chance = crate::chance::Chance::new(chance.number());
            let proxy = Proxy::start(to, WEATHER, proxy_chance)?;
            member.peers.push(proxy.address());
            proxies.push(proxy);
        }
    }
    Ok(proxies)
}
