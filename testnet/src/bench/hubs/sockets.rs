//! Counts the TCP traffic of processes with packet headers, from the kernel's counters in `ss`.

use std::collections::BTreeMap;
use std::process::Command;
use std::thread::sleep;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};

use crate::bench::table::{MEDIAN, quantile};

/// How often the sockets are read. A connection between nodes lasts at least twice as long.
const SAMPLE_EVERY: Duration = Duration::from_secs(10);

/// The age at which a connection has cost at least as much as one that is made for an audit.
const VISIT: Duration = Duration::from_secs(20);

/// Ethernet, IPv4 and TCP with timestamps.
const HEADER_BYTES: f64 = 66.0;

/// The payload of a full packet on Ethernet. Loopback has larger ones.
const PAYLOAD_BYTES: f64 = 1_448.0;

/// The packets that close a connection after its last sample.
const CLOSING_PACKETS: f64 = 6.0;

/// A process, and the two addresses of one of its sockets.
type Key = (u32, String);

/// The traffic of all sockets since [`Sockets::open`].
#[derive(Debug)]
pub(super) struct Sockets {
    before: BTreeMap<Key, f64>,
    latest: BTreeMap<Key, f64>,
    /// When each new socket was first seen, and its traffic during a [`VISIT`] from then.
    opened: BTreeMap<Key, (Instant, f64)>,
}

fn parse(line: &str) -> Option<(Key, f64)> {
    let process = line.split_once("pid=")?.1.split(',').next()?.parse().ok()?;
    let sum_of_fields = |names: [&str; 2]| -> f64 {
        let fields = line.split_whitespace().filter_map(|word| word.split_once(':'));
        fields
            .filter(|(name, _)| names.contains(name))
            .filter_map(|(_, value)| value.parse::<f64>().ok())
            .sum()
    };
    let bytes = sum_of_fields(["bytes_sent", "bytes_received"]);
    let packets = sum_of_fields(["segs_out", "segs_in"]) + bytes / PAYLOAD_BYTES + CLOSING_PACKETS;

    // The local and the remote address follow the state and the two queue lengths.
    let addresses: String = line.split_whitespace().skip(3).take(2).collect();
    Some(((process, addresses), bytes + packets * HEADER_BYTES))
}

fn read() -> anyhow::Result<BTreeMap<Key, f64>> {
    let output =
        Command::new("ss").arg("-tinpHO").output().context("cannot run `ss`; install iproute2")?;
    let sockets: BTreeMap<_, _> =
        String::from_utf8_lossy(&output.stdout).lines().filter_map(parse).collect();
    ensure!(!sockets.is_empty(), "`ss` lists no sockets");
    Ok(sockets)
}

impl Sockets {
    pub(super) fn open() -> anyhow::Result<Self> {
        Ok(Self { before: read()?, latest: BTreeMap::new(), opened: BTreeMap::new() })
    }

    pub(super) fn watch(&mut self, window: Duration) -> anyhow::Result<()> {
        let begun = Instant::now();
        while let Some(remaining) = window.checked_sub(begun.elapsed()) {
            sleep(remaining.min(SAMPLE_EVERY));
            for (key, bytes) in read()? {
                if !self.before.contains_key(&key) {
                    let (first_seen, visit_bytes) =
                        self.opened.entry(key.clone()).or_insert((Instant::now(), bytes));
                    if first_seen.elapsed() < VISIT + SAMPLE_EVERY {
                        *visit_bytes = bytes;
                    }
                }
                self.latest.insert(key, bytes);
            }
        }
        Ok(())
    }

    /// Returns the traffic of a process in both directions.
    pub(super) fn bytes_of(&self, process: u32) -> f64 {
        let own = self.latest.iter().filter(|(key, _)| key.0 == process);
        own.map(|(key, bytes)| bytes - self.before.get(key).unwrap_or(&0.0)).sum()
    }

    /// Returns the median cost of a short connection by these processes.
    pub(super) fn visit_bytes(&self, processes: &[u32]) -> anyhow::Result<f64> {
        let own = self.opened.iter().filter(|(key, _)| processes.contains(&key.0));
        let mut costs: Vec<f64> = own.map(|(_, (_, bytes))| *bytes).collect();
        ensure!(!costs.is_empty(), "no leaf changed its hub: --idle-seconds must cover 15 minutes");
        Ok(quantile(&mut costs, MEDIAN))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_socket_costs_its_bytes_and_the_headers_of_its_packets() {
        let line = "ESTAB 0 0 127.0.0.1:5 127.0.0.2:6 users:((\"delad\",pid=7,fd=9)) cubic \
                bytes_sent:1000 bytes_acked:1001 bytes_received:448 segs_out:2 segs_in:1 data_segs_in:1";
        let payload = 1_000 + 448;
        // The line counts 3 packets. The payload fills 1 more, and closing takes 6.
        let headers = (3 + 1 + 6) * 66;

        let ((process, _), bytes) = parse(line).unwrap();

        assert_eq!(process, 7);
        assert_eq!(bytes.to_string(), (payload + headers).to_string());
    }
}
