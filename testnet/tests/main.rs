//! System tests: repository rules, and clusters of real nodes.

mod access;
mod asking;
#[cfg(unix)]
mod backup;
mod bench;
#[cfg(unix)]
mod browser;
mod builds;
mod combined;
mod compatibility;
#[cfg(unix)]
mod council;
#[cfg(unix)]
mod docs;
mod downloads;
mod governing;
#[cfg(target_os = "linux")]
mod handover;
mod held;
mod hubs;
mod last_peer;
mod layers;
#[cfg(target_os = "linux")]
mod model;
mod nodes;
mod operating;
mod outcome;
mod portability;
mod proxied;
mod questions;
mod recovering;
mod references;
mod removal;
mod replicas;
mod scenarios;
mod schemas;
mod search_index;
#[cfg(test)]
mod single_machine;
mod smoke;
#[cfg(unix)]
mod socket;
mod stories;
mod takedowns;
mod tidy;
mod upgrade;
mod values;
