//! Load generator: agencies that publish continuously while faults are injected into their nodes.
//!
//! Invariant: only an acknowledged publication counts as published. An interrupted request is
//! retried until it is acknowledged or the scenario ends, because a real client would not know its
//! outcome either.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::{self, JoinHandle, sleep};
use std::time::{Duration, Instant};

use anyhow::{anyhow, bail};
use dela_cli::{Client, ClientError, PublishOptions};
use dela_protocol::api::{NewDataset, PublishReport};
use dela_protocol::dcat::Text;

use super::ledger::Acknowledged;

/// The delay before a failed request is retried.
const RETRY: Duration = Duration::from_millis(20);

/// A counter that makes the datasets of this process unique.
static NUMBER: AtomicU64 = AtomicU64::new(0);

/// A set of running publisher threads.
#[derive(Debug)]
pub struct Publishing {
    stop: Arc<AtomicBool>,
    shared: Arc<Shared>,
    threads: Vec<JoinHandle<anyhow::Result<()>>>,
}

#[derive(Debug, Default)]
struct Shared {
    /// Whether the publishers of each client are paused.
    held: Vec<AtomicBool>,
    /// The number of publications in flight for each client.
    under_way: Vec<AtomicU64>,
    /// The acknowledged publications, each with the index of its client.
    acknowledged: Mutex<Vec<(usize, Acknowledged)>>,
    broken_off: AtomicU64,
    refused: AtomicU64,
}

impl Publishing {
    /// Starts `threads_per_client` publisher threads for every client.
    pub fn start(clients: &[Client], threads_per_client: usize) -> Self {
        let stop = Arc::new(AtomicBool::new(false));
        let shared = Arc::new(Shared {
            held: clients.iter().map(|_| AtomicBool::new(false)).collect(),
            under_way: clients.iter().map(|_| AtomicU64::new(0)).collect(),
            ..Shared::default()
        });
        let publishers = clients
            .iter()
            .enumerate()
            .flat_map(|indexed_client| vec![indexed_client; threads_per_client]);
        let threads = publishers.map(|(index, client)| {
            let client = client.clone();
            let stop = Arc::clone(&stop);
            let shared = Arc::clone(&shared);
            thread::spawn(move || publish_until_stopped(index, &client, &stop, &shared))
        });
        let threads = threads.collect();
        Self { stop, shared, threads }
    }

    /// Returns the publications acknowledged since the last call, each with the index of its
    /// client.
    pub fn take(&self) -> Vec<(usize, Acknowledged)> {
        core::mem::take(&mut *locked(&self.shared.acknowledged))
    }

    /// Returns the numbers of interrupted requests and of temporary refusals.
    pub fn setbacks(&self) -> (u64, u64) {
        let load = |count: &AtomicU64| count.load(Ordering::Relaxed);
        (load(&self.shared.broken_off), load(&self.shared.refused))
    }

    /// Pauses the publishers of one client, and waits for their publications in flight.
    pub fn hold(&self, index: usize) {
        if let Some(held) = self.shared.held.get(index) {
            held.store(true, Ordering::SeqCst);
        }
        let under_way = self.shared.under_way.get(index);
        while under_way.is_some_and(|count| count.load(Ordering::SeqCst) > 0) {
            sleep(RETRY);
        }
    }

    /// Resumes the publishers of one client.
    pub fn release(&self, index: usize) {
        if let Some(held) = self.shared.held.get(index) {
            held.store(false, Ordering::SeqCst);
        }
    }

    /// Stops the publishers after their current requests, and returns the acknowledged publications
    /// that [`Self::take`] has not returned.
    pub fn stop(mut self) -> anyhow::Result<Vec<Acknowledged>> {
        self.stop.store(true, Ordering::Relaxed);
        for thread in self.threads.drain(..) {
            thread.join().map_err(|_| anyhow!("a publisher thread panicked"))??;
        }
        Ok(self.take().into_iter().map(|(_, one)| one).collect())
    }
}

impl Drop for Publishing {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
    }
}

fn locked<T>(mutex: &Mutex<T>) -> std::sync::MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

fn publish_until_stopped(
    index: usize,
    client: &Client,
    stop: &AtomicBool,
    shared: &Shared,
) -> anyhow::Result<()> {
    let (Some(is_held), Some(under_way)) = (shared.held.get(index), shared.under_way.get(index))
    else {
        bail!("a publisher has no client")
    };

    while !stop.load(Ordering::Relaxed) {
        // Increment before checking the flag, because `hold` sets the flag and then waits for the
        // count to reach zero.
        under_way.fetch_add(1, Ordering::SeqCst);
        if is_held.load(Ordering::SeqCst) {
            under_way.fetch_sub(1, Ordering::SeqCst);
            sleep(RETRY);
            continue;
        }

        let dataset = dataset("");
        while !stop.load(Ordering::Relaxed) {
            match client.publish(&dataset, PublishOptions::default()) {
                Ok(answer) => {
                    locked(&shared.acknowledged).push((index, acknowledged(answer.value)));
                    break;
                }
                Err(error) => {
                    let count = match passing(&error) {
                        Some(Setback::Refused) => &shared.refused,
                        Some(Setback::BrokenOff) => &shared.broken_off,
                        None => bail!("publishing {:?} failed: {error}", dataset.iri),
                    };
                    count.fetch_add(1, Ordering::Relaxed);
                    sleep(RETRY);
                }
            }
        }
        under_way.fetch_sub(1, Ordering::SeqCst);
    }
    Ok(())
}

/// The reason why a publication must be retried.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Setback {
    /// The node returned a server error.
    Refused,
    /// The node was unreachable, or the connection broke.
    BrokenOff,
}

/// Classifies a transient error, or returns `None` if a retry would not help.
pub fn passing(error: &ClientError) -> Option<Setback> {
    match error {
        ClientError::Refused { problem, .. } => (problem.status >= 500).then_some(Setback::Refused),
        // A node that has lost its data folder writes a new token file.
        ClientError::Unreachable { .. }
        | ClientError::BrokenOff { .. }
        | ClientError::NotANode { .. }
        | ClientError::Token(_) => Some(Setback::BrokenOff),
        ClientError::Address(_) | ClientError::Unknown { .. } => None,
    }
}

/// Returns a unique dataset with `word` in its title.
pub fn dataset(word: &str) -> NewDataset {
    let number = NUMBER.fetch_add(1, Ordering::Relaxed);
    let swedish = |text: String| vec![Text { text, language: Some("sv".to_owned()) }];
    NewDataset {
        iri: Some(format!("https://data.prov.example/dataset/{}-{number}", std::process::id())),
        title: swedish(format!("Mätserie {number} {word}")),
        description: swedish(format!("Värden från mätserie {number}, upprepade en gång i timmen.")),
        ..NewDataset::default()
    }
}

/// Converts a publish response to a ledger entry.
pub fn acknowledged(report: PublishReport) -> Acknowledged {
    Acknowledged { entity: report.id, iri: report.iri, position: report.position }
}

/// Publishes `count` datasets in sequence, and returns them as acknowledged. Transient errors are
/// retried for up to `patience` per dataset.
pub fn publish(
    client: &Client,
    count: u32,
    patience: Duration,
) -> anyhow::Result<Vec<Acknowledged>> {
    let mut publications = Vec::new();
    for _ in 0..count {
        let dataset = dataset("");
        let begun = Instant::now();
        loop {
            match client.publish(&dataset, PublishOptions::default()) {
                Ok(answer) => break publications.push(acknowledged(answer.value)),
                Err(error) if passing(&error).is_some() && begun.elapsed() < patience => {
                    sleep(RETRY);
                }
                Err(error) => {
                    bail!("publishing failed after {:.0} s: {error}", begun.elapsed().as_secs_f64())
                }
            }
        }
    }
    Ok(publications)
}

/// Waits until a node has an acknowledged publication, and returns the time that it took.
pub fn wait_until_visible(
    client: &Client,
    publication: &Acknowledged,
    patience: Duration,
) -> anyhow::Result<Duration> {
    let begun = Instant::now();
    while !is_visible(client, publication) {
        if begun.elapsed() > patience {
            bail!(
                "{} has not reached {} after {} s",
                publication.iri,
                client.node(),
                patience.as_secs()
            );
        }
        sleep(Duration::from_millis(5));
    }
    Ok(begun.elapsed())
}

/// Returns whether a node has an acknowledged publication.
pub fn is_visible(client: &Client, one: &Acknowledged) -> bool {
    client.record(&one.entity.to_string()).is_ok()
}
