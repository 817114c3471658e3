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
use std::sync::{Arc, Weak};

use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::error::{ApiError, ApiResult};

/// A client, as the limits identify it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Client {
    /// Any request with a valid token or session.
    Agency,
    /// An IPv4 address, or an IPv6 /64 network, within which one machine can use any number of
    /// addresses.
    Network(IpAddr),
}

impl Client {
    /// Returns the client that an IP address belongs to.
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

/// A resource with a global limit and a limit per client.
#[derive(Debug)]
pub(crate) struct ConcurrencyLimit {
    all: Arc<Semaphore>,
    per_client: u32,
    clients: Arc<Shares>,
}

/// The semaphore of each client that holds a permit or is waiting for one.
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
        let mut clients = self.clients.lock();
        if clients.get(&self.client).is_some_and(|share| share.strong_count() == 0) {
            clients.remove(&self.client);
        }
    }
}

/// An amount of a limited resource, which is released when this is dropped.
#[derive(Debug)]
pub(crate) struct Permit {
    client_share: OwnedSemaphorePermit,
    /// The permit of the global limit, which applies only to anonymous clients.
    all: Option<OwnedSemaphorePermit>,
    _registration: Registration,
}

impl Permit {
    /// Merges another permit of the same client into this one.
    pub(crate) fn merge(&mut self, other: Self) {
        self.client_share.merge(other.client_share);
        if let (Some(all), Some(other)) = (&mut self.all, other.all) {
            all.merge(other);
        }
    }
}

impl ConcurrencyLimit {
    /// Creates a limit of `all` units in total, and `per_client` units per client.
    pub(crate) fn new(all: u32, per_client: u32) -> Self {
        let all = Arc::new(Semaphore::new(usize::try_from(all).unwrap_or(usize::MAX)));
        Self { all, per_client, clients: Arc::default() }
    }

    /// Returns a client's semaphore, and creates it if necessary.
    fn share(&self, client: Client) -> (Registration, Arc<Semaphore>) {
        let registration = Registration { clients: Arc::clone(&self.clients), client };
        let mut clients = self.clients.lock();
        if let Some(share) = clients.get(&client).and_then(Weak::upgrade) {
            return (registration, share);
        }
        let share =
            Arc::new(Semaphore::new(usize::try_from(self.per_client).unwrap_or(usize::MAX)));
        clients.insert(client, Arc::downgrade(&share));
        (registration, share)
    }

    /// Waits for one unit. Waiting clients are served in order.
    pub(crate) async fn wait(&self, client: Client) -> Option<Permit> {
        // The client's own permit comes first, so that one client cannot fill the global queue.
        let (registration, share) = self.share(client);
        let client_share = share.acquire_owned().await.ok()?;
        if client == Client::Agency {
            return Some(Permit { client_share, all: None, _registration: registration });
        }
        let all = Arc::clone(&self.all).acquire_owned().await.ok()?;
        Some(Permit { client_share, all: Some(all), _registration: registration })
    }

    /// Takes `amount` units if they are available now. A request for more than a client's limit
    /// takes the whole limit.
    pub(crate) fn take(&self, client: Client, amount: usize) -> Option<Permit> {
        let amount = u32::try_from(amount).unwrap_or(u32::MAX).min(self.per_client);
        let (registration, share) = self.share(client);
        let client_share = share.try_acquire_many_owned(amount).ok()?;
        if client == Client::Agency {
            return Some(Permit { client_share, all: None, _registration: registration });
        }
        let all = Arc::clone(&self.all).try_acquire_many_owned(amount).ok()?;
        Some(Permit { client_share, all: Some(all), _registration: registration })
    }
}

/// The unit in which the memory of bodies is counted.
const KIBIBYTE: usize = 1_024;

/// Converts bytes to kibibytes, rounding up.
pub(crate) fn kibibytes(bytes: usize) -> usize {
    bytes.div_ceil(KIBIBYTE)
}

/// The limits on the resources that clients share.
#[derive(Debug)]
pub struct Limits {
    /// Threads that read the disk or search. There are more than processors because some of them
    /// wait, but few enough that each makes progress.
    pub(crate) work: ConcurrencyLimit,
    /// Responses up to the size of a whole catalogue, while they are built. The catalogue of the
    /// largest Swedish publisher takes 100 MB with its graph.
    pub(crate) large: ConcurrencyLimit,
    /// The charts and maps of large tables.
    pub(crate) charts: ConcurrencyLimit,
    /// Table queries and small downloads. Most take a few megabytes, and the largest grouping takes
    /// 50 MB. They are CPU-bound, so running more at once would not be faster.
    pub(crate) queries: ConcurrencyLimit,
    /// Validations of untrusted files. Each may use a gigabyte in the sandboxed parser.
    pub(crate) checks: ConcurrencyLimit,
    /// SQL queries, each in a worker process with the memory of the `[sql]` settings.
    pub(crate) sql: ConcurrencyLimit,
    /// Charts that are rendered as PNG, each with up to 40 MB of pixels.
    pub(crate) pictures: ConcurrencyLimit,
    /// Kibibytes of request bodies, from the first byte until the request is handled. The limit is
    /// one and a half files of the maximum size.
    pub(crate) request_memory: ConcurrencyLimit,
    /// Kibibytes of large responses that are being sent. A response that several clients share
    /// counts once.
    pub(crate) response_memory: ConcurrencyLimit,
    /// Event streams. Each costs a connection, and one read of the change log for each change.
    pub(crate) followers: ConcurrencyLimit,
    /// Large table downloads, from their start to their last byte. Each holds a cursor and a batch
    /// or a row group: about 50 MB for a ledger, and 90 MB if it is sorted and written as Parquet.
    pub(crate) downloads: ConcurrencyLimit,
}

impl Default for Limits {
    fn default() -> Self {
        // The memory limits count in kibibytes.
        let mebibytes = |number: u32| number * 1_024;
        // Each limit has a total for all clients, and then the most for one client.
        Self {
            work: ConcurrencyLimit::new(32, 16),
            large: ConcurrencyLimit::new(1, 1),
            charts: ConcurrencyLimit::new(1, 1),
            queries: ConcurrencyLimit::new(4, 2),
            checks: ConcurrencyLimit::new(2, 1),
            sql: ConcurrencyLimit::new(2, 1),
            pictures: ConcurrencyLimit::new(2, 1),
            request_memory: ConcurrencyLimit::new(mebibytes(96), mebibytes(65)),
            response_memory: ConcurrencyLimit::new(mebibytes(96), mebibytes(65)),
            followers: ConcurrencyLimit::new(256, 64),
            downloads: ConcurrencyLimit::new(8, 3),
        }
    }
}

/// How long a request waits for a permit. After that it gets status 503, and can be retried.
const PERMIT_TIMEOUT: Duration = Duration::from_secs(20);

/// The client of the request that a task is handling.
#[derive(Debug, Clone)]
pub struct RequestContext {
    /// The client that sent the request.
    pub client: Client,
    /// The limits that its work counts against.
    pub limits: Arc<Limits>,
}

tokio::task_local! {
    /// Task-local, so that handlers need not pass it on.
    static CONTEXT: RequestContext;
}

impl RequestContext {
    /// Runs `work` with this as the current context.
    pub async fn serve<T>(self, work: impl Future<Output = T>) -> T {
        CONTEXT.scope(self, work).await
    }

    /// Returns the current task's context, if it is handling a request.
    pub fn here() -> Option<Self> {
        CONTEXT.try_with(Clone::clone).ok()
    }
}

/// Waits for a permit of the limit that `select_limit` returns. Returns `None` outside a request, where no
/// limit applies.
pub(crate) async fn acquire_permit(
    select_limit: impl Fn(&Limits) -> &ConcurrencyLimit,
) -> ApiResult<Option<Permit>> {
    let Some(context) = RequestContext::here() else { return Ok(None) };
    let waiting = select_limit(&context.limits).wait(context.client);
    let permit = tokio::time::timeout(PERMIT_TIMEOUT, waiting).await;
    permit.map_err(|_| busy("the node is busy with other requests"))
}

/// Waits until this client may start a large download.
pub(crate) async fn wait_for_download() -> ApiResult<Option<Permit>> {
    acquire_permit(|all| &all.downloads).await.map_err(|_| {
        let hint = "retry when one has finished, and run at most three at a time";
        ApiError::unavailable("too many large downloads are in progress", hint)
    })
}

/// Returns the 503 error for an exhausted limit.
pub fn busy(detail: &str) -> ApiError {
    ApiError::unavailable(detail, "retry in a few seconds, and request less at a time")
}

/// The timeout for importing a request body. Parsing and signing a million records takes a few
/// minutes.
pub(crate) const IMPORT_TIMEOUT: Duration = Duration::from_secs(10 * 60);

/// The maximum size of a JSON body: a dataset with a thousand distributions.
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
    async fn a_client_that_uses_its_share_leaves_the_others_theirs() {
        let (total, per_client) = (4, 2);
        let limit = ConcurrencyLimit::new(total, per_client);
        let [greedy, second, third] = ["192.0.2.1", "192.0.2.2", "192.0.2.3"].map(client);

        let greedy_permits = [limit.take(greedy, 1).unwrap(), limit.take(greedy, 1).unwrap()];
        assert!(limit.take(greedy, 1).is_none());

        // A request above the client's limit takes its whole share, so that it can still be served.
        let _second_share = limit.take(second, 100).unwrap();
        assert!(limit.take(third, 1).is_none(), "there is no more");
        assert!(limit.take(Client::Agency, 1).is_some(), "the agency has its own");

        drop(greedy_permits);
        assert!(limit.wait(greedy).await.is_some());
    }

    #[tokio::test(start_paused = true)]
    async fn a_client_gets_two_pictures_a_second_and_delays_nobody_else() {
        let limits = Arc::new(Limits::default());
        let (eager, other) = (client("192.0.2.1"), client("192.0.2.2"));
        let start = tokio::time::Instant::now();

        for (client, served_at_millis) in [(eager, 0), (other, 0), (eager, 500), (eager, 1_000)] {
            let context = RequestContext { client, limits: Arc::clone(&limits) };
            context.serve(crate::request::blocking_picture(|| Ok(()))).await.unwrap();
            assert_eq!(start.elapsed().as_millis(), served_at_millis, "{client:?}");
        }
    }

    #[test]
    fn clients_that_hold_nothing_are_forgotten() {
        let (total, per_client) = (4, 2);
        let limit = ConcurrencyLimit::new(total, per_client);
        let first_permit = limit.take(client("198.51.100.1"), 1);

        for number in 0..5_000 {
            let passer_by = Client::at(core::net::Ipv4Addr::from_bits(number).into());
            drop(limit.take(passer_by, 1));
        }
        let second_permit = limit.take(client("198.51.100.2"), 2);
        let refused = limit.take(client("198.51.100.3"), 2);
        assert!(refused.is_none());
        assert_eq!(limit.clients.lock().len(), 2);

        drop((first_permit, second_permit));
        assert!(limit.clients.lock().is_empty());
    }
}
