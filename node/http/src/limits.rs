//! Rate limits: how much concurrent work and memory each client may use, and all clients together.
//!
//! A global limit alone would let one client shut out the others, and a per-client limit alone
//! would let many clients exhaust the node. Every costly resource therefore has both, and a slow
//! client ties up only its own share.
//!
//! Invariants:
//! - A permit is held until the work ends, even if the client disconnects earlier.
//! - Authenticated requests have their own share and do not compete with anonymous clients.

use core::net::IpAddr;
use core::time::Duration;
use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError, Weak};

use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::error::{ApiError, Kind};

/// Who asks, as far as shares go.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Client {
    /// Whoever has the node's token.
    Agency,
    /// An address; of version 6 the network, in which a machine has as many as it
    /// likes.
    Network(IpAddr),
}

impl Client {
    /// Returns the client at an address.
    pub fn at(address: IpAddr) -> Self {
        Self::Network(match address.to_canonical() {
            IpAddr::V6(address) => {
                let network = u128::from(address) & (u128::MAX << 64);
                IpAddr::V6(network.into())
            }
            v4 @ IpAddr::V4(_) => v4,
        })
    }
}

/// Something of which there is so much.
#[derive(Debug)]
pub(crate) struct ConcurrencyLimit {
    all: Arc<Semaphore>,
    each: u32,
    clients: Arc<Shares>,
}

/// What is left of the share of each client that holds or waits for something.
type Shares = Mutex<HashMap<Client, Weak<Semaphore>>>;

/// Forgets a client's address once nothing uses its share, as the privacy notice promises. It must
/// be dropped after the share.
#[derive(Debug)]
struct Registration {
    clients: Arc<Shares>,
    client: Client,
}

impl Drop for Registration {
    fn drop(&mut self) {
        let mut clients = self.clients.lock().unwrap_or_else(PoisonError::into_inner);
        if clients.get(&self.client).is_some_and(|share| share.strong_count() == 0) {
            clients.remove(&self.client);
        }
    }
}

/// What was taken of it, until this is dropped.
#[derive(Debug)]
pub(crate) struct Permit {
    own: OwnedSemaphorePermit,
    /// Of what all strangers share.
    all: Option<OwnedSemaphorePermit>,
    _registration: Registration,
}

impl Permit {
    /// Joins two things taken by one client.
    pub(crate) fn merge(&mut self, other: Self) {
        self.own.merge(other.own);
        if let (Some(all), Some(other)) = (&mut self.all, other.all) {
            all.merge(other);
        }
    }
}

impl ConcurrencyLimit {
    /// Allows so much in all, and so much of it to each.
    pub(crate) fn new(all: u32, each: u32) -> Self {
        let all = Arc::new(Semaphore::new(usize::try_from(all).unwrap_or(usize::MAX)));
        Self { all, each, clients: Arc::default() }
    }

    /// Returns what is left of a client's share.
    fn share(&self, client: Client) -> (Registration, Arc<Semaphore>) {
        let registration = Registration { clients: Arc::clone(&self.clients), client };
        let mut clients = self.clients.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(share) = clients.get(&client).and_then(Weak::upgrade) {
            return (registration, share);
        }
        let share = Arc::new(Semaphore::new(usize::try_from(self.each).unwrap_or(usize::MAX)));
        clients.insert(client, Arc::downgrade(&share));
        (registration, share)
    }

    /// Waits for one; clients that wait are served in turn.
    pub(crate) async fn wait(&self, client: Client) -> Option<Permit> {
        // First of its own share, so that one client waits for the others only once.
        let (registration, share) = self.share(client);
        let own = share.acquire_owned().await.ok()?;
        if client == Client::Agency {
            return Some(Permit { own, all: None, _registration: registration });
        }
        let all = Arc::clone(&self.all).acquire_owned().await.ok()?;
        Some(Permit { own, all: Some(all), _registration: registration })
    }

    /// Takes so much, if it is there; who wants more than a share gets all of one.
    pub(crate) fn take(&self, client: Client, amount: usize) -> Option<Permit> {
        let amount = u32::try_from(amount).unwrap_or(u32::MAX).min(self.each);
        let (registration, share) = self.share(client);
        let own = share.try_acquire_many_owned(amount).ok()?;
        if client == Client::Agency {
            return Some(Permit { own, all: None, _registration: registration });
        }
        let all = Arc::clone(&self.all).try_acquire_many_owned(amount).ok()?;
        Some(Permit { own, all: Some(all), _registration: registration })
    }
}

/// What the unit of memory is in which bodies are counted.
const KIBIBYTE: usize = 1_024;

/// Returns how many units so many bytes are.
pub(crate) fn kibibytes(bytes: usize) -> usize {
    bytes.div_ceil(KIBIBYTE)
}

/// All that clients share.
#[derive(Debug)]
pub struct Limits {
    /// Threads that read the disk or search: more than there are processors, since
    /// some of them wait, and few enough that each goes on.
    pub(crate) work: ConcurrencyLimit,
    /// Answers that may be as long as a whole catalogue, while they are made: with
    /// its graph, one of the largest Swedish publisher takes a hundred megabytes.
    pub(crate) large: ConcurrencyLimit,
    /// Table queries and small downloads. Most take a few megabytes, and the largest grouping
    /// 50. They use the processor throughout, so more at once would not be faster.
    pub(crate) queries: ConcurrencyLimit,
    /// Files of strangers that are checked: each may take a reader's gigabyte.
    pub(crate) checks: ConcurrencyLimit,
    /// Kibibytes of what clients send, from its first byte until it has been dealt
    /// with: one of the longest files, and half of another.
    pub(crate) sent: ConcurrencyLimit,
    /// Kibibytes of long answers that are on their way; what several clients read
    /// counts once.
    pub(crate) answered: ConcurrencyLimit,
    /// Clients that follow events: each costs a connection and a look at the log of
    /// changes per change.
    pub(crate) followers: ConcurrencyLimit,
    /// Large table downloads, from their start to their last byte. Each holds a cursor and a batch
    /// or a row group: about 50 MB for a ledger, and 90 MB if it is sorted and written as Parquet.
    pub(crate) downloads: ConcurrencyLimit,
}

impl Default for Limits {
    fn default() -> Self {
        let mebibytes = |number: u32| number * 1_024;
        Self {
            work: ConcurrencyLimit::new(32, 16),
            large: ConcurrencyLimit::new(1, 1),
            queries: ConcurrencyLimit::new(4, 2),
            checks: ConcurrencyLimit::new(2, 1),
            sent: ConcurrencyLimit::new(mebibytes(96), mebibytes(65)),
            answered: ConcurrencyLimit::new(mebibytes(96), mebibytes(65)),
            followers: ConcurrencyLimit::new(256, 64),
            downloads: ConcurrencyLimit::new(8, 3),
        }
    }
}

/// How long a request waits for its turn: whoever waits longer is told, and can come
/// back.
const TURN_WITHIN: Duration = Duration::from_secs(20);

/// Whose request a task works on.
#[derive(Debug, Clone)]
pub struct RequestContext {
    /// The client that sent the request.
    pub client: Client,
    /// The limits that its work counts against.
    pub limits: Arc<Limits>,
}

tokio::task_local! {
    /// Known to all that is done for a request, so that no handler has to hand it on.
    static CONTEXT: RequestContext;
}

impl RequestContext {
    /// Works on a request for it.
    pub async fn serve<T>(self, work: impl Future<Output = T>) -> T {
        CONTEXT.scope(self, work).await
    }

    /// Returns whose request this task works on, if it does.
    pub fn here() -> Option<Self> {
        CONTEXT.try_with(Clone::clone).ok()
    }
}

/// Waits for this task's turn at something; there is none to wait for where no
/// client asked.
pub(crate) async fn turn(
    of: impl Fn(&Limits) -> &ConcurrencyLimit,
) -> Result<Option<Permit>, ApiError> {
    let Some(context) = RequestContext::here() else { return Ok(None) };
    let waiting = of(&context.limits).wait(context.client);
    match tokio::time::timeout(TURN_WITHIN, waiting).await {
        Ok(taken) => Ok(taken),
        Err(_) => Err(busy("the node is busy with other requests")),
    }
}

/// Waits until this client may start a large download.
pub(crate) async fn wait_for_download() -> Result<Option<Permit>, ApiError> {
    turn(|all| &all.downloads).await.map_err(|_| {
        let hint = "retry when one has finished, and run at most three at a time";
        ApiError::new(Kind::Unavailable, "too many large downloads are in progress", hint)
    })
}

/// Says that there is no room now.
pub fn busy(detail: &str) -> ApiError {
    ApiError::new(Kind::Unavailable, detail, "retry in a few seconds, and request less at a time")
}

/// How long an import of what a client sends may take: a million records are
/// parsed and signed in some minutes.
pub(crate) const IMPORT_TIMEOUT: Duration = Duration::from_secs(10 * 60);

/// The longest JSON body: a dataset with a thousand distributions.
pub(crate) const JSON_BYTES_MAX: usize = 1024 * 1024;

#[cfg(test)]
mod tests {
    use super::*;

    fn client(address: &str) -> Client {
        Client::at(address.parse().unwrap())
    }

    #[test]
    fn a_machine_is_one_client_whichever_address_it_takes() {
        assert_eq!(client("2001:db8::1"), client("2001:db8::ffff:1:2:3"));
        assert_ne!(client("2001:db8::1"), client("2001:db8:0:1::1"));
        assert_eq!(client("192.0.2.1"), client("::ffff:192.0.2.1"));
        assert_ne!(client("192.0.2.1"), client("192.0.2.2"));
    }

    #[tokio::test]
    async fn who_takes_its_share_leaves_the_others_theirs() {
        let allowance = ConcurrencyLimit::new(4, 2);
        let (greedy, other) = (client("192.0.2.1"), client("192.0.2.2"));
        let held = [allowance.take(greedy, 1).unwrap(), allowance.take(greedy, 1).unwrap()];
        assert!(allowance.take(greedy, 1).is_none());
        // More than a share is all of one, or a long answer could never be given.
        let all = allowance.take(other, 100).unwrap();
        assert!(allowance.take(client("192.0.2.3"), 1).is_none(), "there is no more");
        assert!(allowance.take(Client::Agency, 1).is_some(), "the agency has its own");
        drop(held);
        assert!(allowance.wait(greedy).await.is_some());
        drop(all);
    }

    #[test]
    fn clients_that_hold_nothing_are_forgotten() {
        let allowance = ConcurrencyLimit::new(4, 2);
        let held = allowance.take(client("198.51.100.1"), 1);
        for number in 0..5_000_u32 {
            drop(allowance.take(Client::at(core::net::Ipv4Addr::from(number).into()), 1));
        }
        let all = allowance.take(client("198.51.100.2"), 2);
        assert!(allowance.take(client("198.51.100.3"), 2).is_none());
        assert_eq!(allowance.clients.lock().unwrap().len(), 2);
        drop((held, all));
        assert!(allowance.clients.lock().unwrap().is_empty());
    }
}
