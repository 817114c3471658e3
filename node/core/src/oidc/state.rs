//! Pending sign-ins, which are stored in the `state` parameter and not on the node.
//!
//! A state holds a random id, its time and the page to return to. Its MAC also covers a secret in
//! the browser's cookie. The nonce and the PKCE verifier are derived from it with the same key,
//! which never leaves the process.
//!
//! Invariant: beginning a sign-in takes no memory, so strangers cannot push out anyone else's.

use core::fmt;
use core::time::Duration;
use std::collections::VecDeque;
use std::io;

use data_encoding::{BASE64URL_NOPAD, HEXLOWER};
use dela_protocol::time::Timestamp;
use parking_lot::Mutex;

use super::SignInError;
use crate::identity::random_bytes;

/// How long a person has to sign in at the provider, including a second factor.
pub const STATE_LIFETIME: Duration = Duration::from_secs(10 * 60);

/// How many used states are remembered, in 128 kB. Replaying a forgotten one would still take the
/// browser's cookie and a code that the provider has not yet redeemed.
const USED_MAX: usize = 4_096;

/// The values that belong to one sign-in.
pub(super) struct PendingSignIn {
    pub(super) state: String,
    pub(super) nonce: String,
    pub(super) pkce_verifier: String,
}

/// Issues and redeems states.
pub(super) struct States {
    key: [u8; 32],
    used: Mutex<VecDeque<blake3::Hash>>,
}

impl fmt::Debug for States {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("States").finish_non_exhaustive()
    }
}

impl States {
    pub(super) fn new() -> io::Result<Self> {
        Ok(Self { key: random_bytes()?, used: Mutex::default() })
    }

    /// Begins a sign-in for the browser with this secret.
    pub(super) fn issue(
        &self,
        browser: &str,
        return_to: &str,
        now: Timestamp,
    ) -> io::Result<PendingSignIn> {
        let id = HEXLOWER.encode(&random_bytes::<16>()?);
        let page = BASE64URL_NOPAD.encode(return_to.as_bytes());
        Ok(self.pending(browser, &format!("{id}.{}.{page}", now.as_millis())))
    }

    /// Verifies a state and marks it as used.
    pub(super) fn redeem(
        &self,
        browser: &str,
        state: &str,
        now: Timestamp,
    ) -> Result<PendingSignIn, SignInError> {
        let (body, mac) = state.rsplit_once('.').ok_or(SignInError::UnknownState)?;
        let expected = self.derive("state", browser, body);
        // Hashes are compared in constant time.
        let is_authentic = blake3::Hash::from_hex(mac).is_ok_and(|mac| mac == expected);
        if browser.is_empty() || !is_authentic {
            return Err(SignInError::UnknownState);
        }

        // The body is `ID.MILLISECONDS.PAGE`.
        let issued_at = body.split('.').nth(1).and_then(|millis| millis.parse().ok());
        if now.since(Timestamp::from_millis(issued_at.unwrap_or_default())) >= STATE_LIFETIME {
            return Err(SignInError::ExpiredState);
        }

        let mut used = self.used.lock();
        if used.iter().any(|earlier| earlier.as_bytes() == expected.as_bytes()) {
            return Err(SignInError::UsedState);
        }
        if used.len() >= USED_MAX {
            used.pop_front();
        }
        used.push_back(expected);
        Ok(self.pending(browser, body))
    }

    fn pending(&self, browser: &str, body: &str) -> PendingSignIn {
        let derive = |purpose: &str| self.derive(purpose, browser, body).to_hex().to_string();
        PendingSignIn {
            state: format!("{body}.{}", derive("state")),
            nonce: derive("nonce"),
            pkce_verifier: derive("pkce"),
        }
    }

    fn derive(&self, purpose: &str, browser: &str, body: &str) -> blake3::Hash {
        let browser = blake3::hash(browser.as_bytes());
        blake3::keyed_hash(&self.key, format!("{purpose} {browser} {body}").as_bytes())
    }
}

/// Returns the page that a state was issued with. The state is not verified, so the caller must
/// treat the result like any other parameter.
pub fn return_to(state: &str) -> Option<String> {
    let bytes = BASE64URL_NOPAD.decode(state.split('.').nth(2)?.as_bytes()).ok()?;
    String::from_utf8(bytes).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Timestamp = Timestamp::from_millis(1_800_000_000_000);

    #[test]
    fn a_state_holds_the_return_path_but_no_secret() {
        let issued = States::new().unwrap().issue("mine", "/share?lang=sv", NOW).unwrap();

        assert_eq!(return_to(&issued.state).as_deref(), Some("/share?lang=sv"));
        assert!(!issued.state.contains(&issued.nonce));
        assert!(!issued.state.contains(&issued.pkce_verifier));
    }

    #[test]
    fn an_altered_state_is_unknown() {
        let states = States::new().unwrap();
        let issued = states.issue("mine", "/share?lang=sv", NOW).unwrap();

        for altered in [&format!("0{}", issued.state), ""] {
            let refused = states.redeem("mine", altered, NOW);
            assert_eq!(refused.err(), Some(SignInError::UnknownState));
        }
    }

    #[test]
    fn a_state_is_valid_once_briefly_and_in_one_browser() {
        let states = States::new().unwrap();
        let browser = "mine";
        let issued = states.issue(browser, "/share?lang=sv", NOW).unwrap();

        for other_browser in ["other", ""] {
            let refused = states.redeem(other_browser, &issued.state, NOW);
            assert_eq!(refused.err(), Some(SignInError::UnknownState));
        }

        let too_late = states.redeem(browser, &issued.state, NOW.after(STATE_LIFETIME));
        assert_eq!(too_late.err(), Some(SignInError::ExpiredState));

        let redeemed = states.redeem(browser, &issued.state, NOW).unwrap();
        assert_eq!(redeemed.nonce, issued.nonce);
        assert_eq!(redeemed.pkce_verifier, issued.pkce_verifier);

        let replayed = states.redeem(browser, &issued.state, NOW);
        assert_eq!(replayed.err(), Some(SignInError::UsedState));
    }

    #[test]
    fn strangers_neither_fill_memory_nor_push_out_a_pending_sign_in() {
        let states = States::new().unwrap();
        let return_path = "";
        let pending = states.issue("mine", return_path, NOW).unwrap();

        for _ in 0..=USED_MAX {
            let other = states.issue("stranger", return_path, NOW).unwrap();
            states.redeem("stranger", &other.state, NOW).unwrap();
        }

        assert_eq!(states.used.lock().len(), USED_MAX);
        assert!(states.redeem("mine", &pending.state, NOW).is_ok());
    }
}
