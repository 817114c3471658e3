//! Sign-in sessions for the web UI, and the rate limit on failed sign-ins.
//!
//! A session starts with a token, a one-time link or single sign-on. The cookie holds a separate
//! secret. A session ends at sign-out, after an idle timeout of a few hours, when its
//! [`Credential`] becomes invalid, when an administrator ends it, or when the process exits.
//!
//! Invariants:
//! - Secrets are stored as hashes, compared as hashes in constant time, and never logged.
//! - The number of sessions, their workspaces and failed sign-in attempts are all limited.
//! - This module never reads a clock.

use core::any::Any;
use core::cmp::Reverse;
use core::fmt;
use core::net::{IpAddr, Ipv6Addr};
use core::time::Duration;
use std::collections::BTreeMap;
use std::sync::Arc;

use data_encoding::HEXLOWER;
use dela_core::identity::tokens::TokenHolder;
use dela_protocol::api::Role;
use dela_protocol::time::Timestamp;
use parking_lot::{Mutex, MutexGuard};

use crate::limits::Client;

/// The maximum number of sessions. An agency has a handful of publishers, some with two browsers.
/// At the limit, a new session evicts the longest idle session of the user who has the most, and
/// readers with single sign-on are evicted first.
pub(crate) const SESSIONS_MAX: usize = 32;

/// The idle timeout of a session. It outlasts a lunch break, but not a night.
pub(crate) const IDLE_MAX: Duration = Duration::from_secs(4 * 60 * 60);

/// The maximum number of failed sign-ins of one client within [`FAILURE_WINDOW`], which allows for a
/// few copying mistakes. A token has 256 bits, so the limit protects the log and the processor and
/// not the token.
pub(crate) const FAILURES_MAX: u32 = 10;

/// The window in which failed sign-ins are counted.
pub(crate) const FAILURE_WINDOW: Duration = Duration::from_secs(10 * 60);

/// The maximum number of clients whose failed sign-ins are tracked. At the limit, the oldest window
/// is evicted.
pub(crate) const CLIENTS_MAX: usize = 1_024;

/// The length of a secret in bytes.
const SECRET_BYTES: usize = 32;

/// The credential that a session was started with.
#[derive(Debug, Clone)]
#[expect(missing_docs, reason = "each variant describes its fields")]
pub enum Credential {
    /// The hash of a token, which is looked up for every request.
    Token(blake3::Hash),
    /// A one-time link or single sign-on. Neither can be checked again, so the access expires.
    Grant { holder: TokenHolder, ends_at: Timestamp },
}

impl Credential {
    fn has_same_user(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Token(one), Self::Token(other)) => one == other,
            (Self::Grant { holder: one, .. }, Self::Grant { holder: other, .. }) => {
                one.name == other.name
            }
            _ => false,
        }
    }

    /// Returns whether this is a reader's work account. All staff may have one, and their sessions
    /// hold no drafts.
    fn is_read_grant(&self) -> bool {
        matches!(self, Self::Grant { holder, .. } if holder.role == Role::Read)
    }

    fn has_ended(&self, now: Timestamp) -> bool {
        matches!(self, Self::Grant { ends_at, .. } if now >= *ends_at)
    }
}

/// The kinds of failed sign-ins. Each has its own rate limit, so that one person's mistyped token
/// does not block single sign-on for the whole office.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Attempt {
    /// A wrong token.
    Token,
    /// An unknown or expired one-time link.
    Link,
    /// A failed single sign-on.
    SignOn,
    /// A refusal by the identity provider. Its limit applies only to the node's log.
    Denied,
}

/// The key of a session within the process: the hash of its secret.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct SessionKey([u8; SECRET_BYTES]);

impl SessionKey {
    fn of(secret: &str) -> Self {
        Self(*blake3::hash(secret.as_bytes()).as_bytes())
    }
}

/// A secret that is sent to a browser. Its `Debug` output is redacted.
#[derive(Clone, PartialEq, Eq)]
pub struct Secret(String);

impl Secret {
    /// Creates a random secret.
    pub fn new() -> Result<Self, getrandom::Error> {
        let mut bytes = [0; SECRET_BYTES];
        getrandom::fill(&mut bytes)?;
        Ok(Self(HEXLOWER.encode(&bytes)))
    }

    /// Wraps an existing secret.
    pub fn of(text: String) -> Self {
        Self(text)
    }

    /// Returns the secret's text, for the response that carries it.
    pub fn reveal(&self) -> &str {
        &self.0
    }

    /// Compares in constant time.
    pub fn is(&self, sent: &str) -> bool {
        blake3::hash(self.0.as_bytes()) == blake3::hash(sent.as_bytes())
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secret(…)")
    }
}

/// A session's workspace with its type erased, so that the shared state does not depend on the
/// web UI, which defines the contents.
#[derive(Debug, Default)]
pub struct AnyWorkspace(Option<Box<dyn Any + Send>>);

impl AnyWorkspace {
    /// Returns the contents, which are created on first use. Returns `None` if they were created
    /// with another type.
    pub fn contents<T: Any + Send + Default>(&mut self) -> Option<&mut T> {
        self.0.get_or_insert_with(|| Box::new(T::default())).downcast_mut()
    }
}

/// The open sessions, each with a workspace for the user's drafts. Clones share the same sessions.
#[derive(Debug)]
pub struct Sessions<Workspace> {
    state: Arc<Mutex<State<Workspace>>>,
}

impl<Workspace> Clone for Sessions<Workspace> {
    fn clone(&self) -> Self {
        Self { state: Arc::clone(&self.state) }
    }
}

impl<Workspace> Default for Sessions<Workspace> {
    fn default() -> Self {
        let state = State { open: BTreeMap::new(), failures: BTreeMap::new() };
        Self { state: Arc::new(Mutex::new(state)) }
    }
}

#[derive(Debug)]
struct State<Workspace> {
    open: BTreeMap<SessionKey, Session<Workspace>>,
    failures: BTreeMap<(Attempt, Client), Failures>,
}

impl<Workspace> State<Workspace> {
    fn session_to_evict(&self) -> Option<SessionKey> {
        let session_count_of_user = |credential: &Credential| {
            self.open.values().filter(|other| other.credential.has_same_user(credential)).count()
        };
        // Read grants are evicted first, then the sessions of the user who has the most, and among
        // those the longest idle.
        let (key, _) =
            self.open.iter().min_by_key(|(_, Session { credential, used_at, .. })| {
                (!credential.is_read_grant(), Reverse(session_count_of_user(credential)), *used_at)
            })?;
        Some(*key)
    }
}

#[derive(Debug)]
struct Session<Workspace> {
    csrf_token: Secret,
    credential: Credential,
    started_at: Timestamp,
    used_at: Timestamp,
    workspace: Workspace,
}

/// A session without its secrets and its workspace.
#[derive(Debug)]
pub struct OpenSession {
    pub(crate) key: SessionKey,
    pub(crate) credential: Credential,
    pub(crate) started_at: Timestamp,
    pub(crate) used_at: Timestamp,
}

/// The failed sign-ins of one client in the current window.
#[derive(Debug, Clone, Copy)]
struct Failures {
    since: Timestamp,
    tries: u32,
}

impl<Workspace: Default> Sessions<Workspace> {
    /// Starts a session, and returns the secret for its cookie.
    pub fn begin(
        &self,
        credential: Credential,
        now: Timestamp,
    ) -> Result<Secret, getrandom::Error> {
        let secret = Secret::new()?;
        let csrf_token = Secret::new()?;
        let mut state = self.lock_at(now);

        if state.open.len() >= SESSIONS_MAX
            && let Some(key) = state.session_to_evict()
        {
            state.open.remove(&key);
        }

        let session = Session {
            csrf_token,
            credential,
            started_at: now,
            used_at: now,
            workspace: Workspace::default(),
        };
        state.open.insert(SessionKey::of(secret.reveal()), session);
        Ok(secret)
    }

    /// Finds a session by its cookie's secret, and restarts its idle timeout. Returns its key, its
    /// CSRF token and its credential.
    pub fn find(&self, secret: &str, now: Timestamp) -> Option<(SessionKey, Secret, Credential)> {
        let key = SessionKey::of(secret);
        let mut state = self.lock_at(now);
        let session = state.open.get_mut(&key)?;
        session.used_at = session.used_at.max(now);
        Some((key, session.csrf_token.clone(), session.credential.clone()))
    }

    /// Returns all sessions, oldest first. The token of one may no longer be valid.
    pub fn list(&self, now: Timestamp) -> Vec<OpenSession> {
        let state = self.lock_at(now);
        let open = state.open.iter().map(|(key, session)| OpenSession {
            key: *key,
            credential: session.credential.clone(),
            started_at: session.started_at,
            used_at: session.used_at,
        });
        let mut open: Vec<_> = open.collect();
        open.sort_by_key(|session| session.started_at);
        open
    }

    /// Returns whether a session is still open.
    pub fn is_open(&self, key: &SessionKey) -> bool {
        self.state.lock().open.contains_key(key)
    }

    /// Continues a session with another credential.
    pub fn set_credential(&self, key: &SessionKey, credential: Credential) {
        if let Some(session) = self.state.lock().open.get_mut(key) {
            session.credential = credential;
        }
    }

    /// Ends a session.
    pub fn end(&self, key: &SessionKey) {
        self.state.lock().open.remove(key);
    }

    /// Calls `visit` with a session's workspace. Returns `None` if the session has ended.
    pub fn with_workspace<T>(
        &self,
        key: &SessionKey,
        visit: impl FnOnce(&mut Workspace) -> T,
    ) -> Option<T> {
        self.state.lock().open.get_mut(key).map(|session| visit(&mut session.workspace))
    }

    /// Calls `visit` with every workspace, for example to enforce a limit on their total size.
    pub fn for_each_workspace(&self, mut visit: impl FnMut(&mut Workspace)) {
        for session in self.state.lock().open.values_mut() {
            visit(&mut session.workspace);
        }
    }

    /// Checks the rate limit on failed sign-ins. The error is the time until the client may try
    /// again.
    pub fn check_rate_limit(
        &self,
        attempt: Attempt,
        client: Option<IpAddr>,
        now: Timestamp,
    ) -> Result<(), Duration> {
        let state = self.state.lock();
        let Some(failures) = state.failures.get(&(attempt, client_at(client))) else {
            return Ok(());
        };
        let wait = FAILURE_WINDOW.saturating_sub(now.since(failures.since));
        if failures.tries < FAILURES_MAX || wait.is_zero() { Ok(()) } else { Err(wait) }
    }

    /// Counts a failed sign-in.
    pub fn record_failure(&self, attempt: Attempt, client: Option<IpAddr>, now: Timestamp) {
        let mut state = self.state.lock();
        state.failures.retain(|_, failures| now.since(failures.since) < FAILURE_WINDOW);

        let key = (attempt, client_at(client));
        let needs_room = !state.failures.contains_key(&key) && state.failures.len() >= CLIENTS_MAX;
        if needs_room {
            let oldest = state.failures.iter().min_by_key(|(_, failures)| failures.since);
            if let Some(evicted) = oldest.map(|(key, _)| *key) {
                state.failures.remove(&evicted);
            }
        }
        let failures = state.failures.entry(key).or_insert(Failures { since: now, tries: 0 });
        failures.tries = failures.tries.saturating_add(1);
    }

    /// Locks the state, and removes the sessions that have expired by `now`.
    fn lock_at(&self, now: Timestamp) -> MutexGuard<'_, State<Workspace>> {
        let mut state = self.state.lock();
        state.open.retain(|_, session| {
            now.since(session.used_at) < IDLE_MAX && !session.credential.has_ended(now)
        });
        state
    }
}

/// Returns the client at an address. All clients whose address is unknown count as one.
fn client_at(address: Option<IpAddr>) -> Client {
    Client::at(address.unwrap_or(Ipv6Addr::UNSPECIFIED.into()))
}

#[cfg(test)]
mod tests {
    use super::*;

    const TOKEN: Credential = Credential::Token(blake3::Hash::from_bytes([7; 32]));

    /// Returns a time that is `seconds` after an arbitrary start.
    fn at_second(seconds: u64) -> Timestamp {
        Timestamp::from_millis(1_700_000_000_000).after(Duration::from_secs(seconds))
    }

    fn is_open(sessions: &Sessions<()>, secret: &Secret, now: Timestamp) -> bool {
        sessions.find(secret.reveal(), now).is_some()
    }

    #[test]
    fn a_session_is_found_only_by_its_own_secret() {
        let sessions = Sessions::<()>::default();
        let secret = sessions.begin(TOKEN, at_second(0)).unwrap();
        assert_eq!(secret.reveal().len(), 64);

        let (_, csrf_token, _) = sessions.find(secret.reveal(), at_second(1)).unwrap();

        assert!(sessions.find("", at_second(1)).is_none());
        assert!(sessions.find(csrf_token.reveal(), at_second(1)).is_none());
    }

    #[test]
    fn a_csrf_token_matches_only_itself() {
        let sessions = Sessions::<()>::default();
        let secret = sessions.begin(TOKEN, at_second(0)).unwrap();

        let (_, csrf_token, _) = sessions.find(secret.reveal(), at_second(1)).unwrap();

        assert!(csrf_token.is(csrf_token.reveal()));
        assert!(!csrf_token.is(secret.reveal()));
        assert!(!csrf_token.is(""));
    }

    #[test]
    fn a_session_keeps_its_workspace_until_it_ends() {
        let sessions = Sessions::<Vec<u8>>::default();
        let secret = sessions.begin(TOKEN, at_second(0)).unwrap();
        let (key, _, _) = sessions.find(secret.reveal(), at_second(1)).unwrap();
        let workspace = || sessions.with_workspace(&key, |workspace| workspace.clone());

        sessions.with_workspace(&key, |workspace| workspace.push(7)).unwrap();
        assert_eq!(workspace(), Some(vec![7]));

        sessions.end(&key);
        assert!(sessions.find(secret.reveal(), at_second(1)).is_none());
        assert_eq!(workspace(), None);
    }

    #[test]
    fn an_idle_session_ends_and_an_active_one_does_not() {
        let sessions = Sessions::<()>::default();
        let timeout = IDLE_MAX.as_secs();
        let idle = sessions.begin(TOKEN, at_second(0)).unwrap();
        let active = sessions.begin(TOKEN, at_second(0)).unwrap();

        // Finding a session counts as activity.
        sessions.find(active.reveal(), at_second(timeout - 1)).unwrap();

        assert!(!is_open(&sessions, &idle, at_second(timeout)));
        assert!(is_open(&sessions, &active, at_second(timeout)));
        assert!(is_open(&sessions, &active, at_second(5)), "also if the clock is set back");
    }

    #[test]
    fn one_session_too_many_ends_the_one_idle_longest() {
        let sessions = Sessions::<()>::default();
        let count = u64::try_from(SESSIONS_MAX).unwrap();
        let all: Vec<Secret> =
            (0..=count).map(|n| sessions.begin(TOKEN, at_second(n)).unwrap()).collect();
        let open = all.iter().filter(|one| sessions.find(one.reveal(), at_second(count)).is_some());
        assert_eq!(open.count(), SESSIONS_MAX);
        assert!(sessions.find(all[0].reveal(), at_second(count)).is_none());
    }

    #[test]
    fn a_granted_session_ends_on_time_and_no_other_user_pushes_it_out() {
        let sessions = Sessions::<()>::default();
        let grant_for_a_minute = |name: String, role| Credential::Grant {
            holder: TokenHolder { name, role },
            ends_at: at_second(60),
        };
        let publisher = grant_for_a_minute("a".to_owned(), Role::Publish);
        let secret = sessions.begin(publisher, at_second(0)).unwrap();

        for number in 0..2 * SESSIONS_MAX {
            let reader = grant_for_a_minute(number.to_string(), Role::Read);
            sessions.begin(reader, at_second(1)).unwrap();
        }
        for _ in 0..2 * SESSIONS_MAX {
            sessions.begin(TOKEN, at_second(1)).unwrap();
        }

        assert!(is_open(&sessions, &secret, at_second(59)));
        assert!(!is_open(&sessions, &secret, at_second(60)));
    }

    #[test]
    fn failed_sign_ins_are_limited_per_client_and_the_limit_recovers() {
        let sessions = Sessions::<()>::default();
        let client = |address: &str| Some(address.parse().unwrap());
        let guesser = client("2001:db8::1");
        let may_try_token =
            |client, second| sessions.check_rate_limit(Attempt::Token, client, at_second(second));

        for _ in 0..FAILURES_MAX {
            assert_eq!(may_try_token(guesser, 0), Ok(()));
            sessions.record_failure(Attempt::Token, guesser, at_second(0));
        }

        let remaining_wait = FAILURE_WINDOW.saturating_sub(Duration::from_secs(60));
        assert_eq!(may_try_token(guesser, 60), Err(remaining_wait));
        assert!(may_try_token(client("2001:db8::2"), 60).is_err(), "it is in the same network");

        for other_client in [client("2001:db8:0:1::1"), client("192.0.2.1"), None] {
            assert_eq!(may_try_token(other_client, 60), Ok(()), "{other_client:?}");
        }
        assert_eq!(sessions.check_rate_limit(Attempt::SignOn, guesser, at_second(60)), Ok(()));

        assert_eq!(may_try_token(guesser, FAILURE_WINDOW.as_secs()), Ok(()));
    }

    #[test]
    fn the_number_of_tracked_clients_is_bounded() {
        let sessions = Sessions::<()>::default();
        for number in 0..u32::try_from(CLIENTS_MAX).unwrap() + 5 {
            let client = core::net::Ipv4Addr::from_bits(number).into();
            sessions.record_failure(
                Attempt::Token,
                Some(client),
                at_second(u64::from(number) / 10),
            );
        }
        assert!(sessions.state.lock().failures.len() <= CLIENTS_MAX);
    }
}
