//! Named API tokens, which give people and programs other than the operator access to this node.
//!
//! Invariants:
//! - A token is shown once, when it is created. Only its hash is stored, and hashes are compared in
//!   constant time. A token has 256 bits, so the hash needs no salt.
//! - A revoked or expired token stops working immediately, including in web UI sessions, because
//!   every request is checked here.
//! - A token that is created from a work account, directly or through other tokens, expires and can
//!   be traced to that account.
//! - A token for one dataset has no [`Tokens::holder`], so nothing that checks a role accepts it.
//! - The file is written atomically, and the node refuses to start if it is unreadable.

use core::time::Duration;
use dela_os::data_folder::went_back::{self, WentBack};
use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use data_encoding::HEXLOWER;
use dela_catalogue::calendar::Day;
use dela_os::{atomic_file, data_folder, disk};
use dela_protocol::api::{MadeToken, NamedToken, NewToken, Role, TokenList, TokenScope};
use dela_protocol::id::EntityId;
use dela_protocol::time::Timestamp;
use parking_lot::{Mutex, RwLock};
use serde::{Deserialize, Serialize};

use super::actor::Actor;
use super::random_bytes;
use super::sign_in_links::SignInLinks;
use super::token_use::TokenUse;
use crate::policy;
use crate::policy::PolicyFileError;

/// The most named tokens. An agency has a handful of people and programs that publish, and every
/// request is compared with every token.
pub const TOKENS_MAX: usize = 64;

/// The longest name, which must fit in a table column.
pub const NAME_CHARS_MAX: usize = 64;

/// The audit log's name for the operator's own token, the one in the data folder.
pub const OPERATOR: &str = "operator";

/// The longest life of a token from a work account. The node does not learn that an account is
/// closed, and a year lets an agency renew its programs' tokens in an annual review.
const ACCOUNT_TOKEN_LIFETIME_MAX: Duration = Duration::from_secs(365 * 24 * 60 * 60);

/// The holder of a token.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TokenHolder {
    /// The name of the token.
    pub name: String,
    /// The token's role.
    pub role: Role,
}

/// A token that can only upload files to one dataset.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct DatasetToken {
    /// The name of the token.
    pub name: String,
    /// The dataset.
    pub dataset: EntityId,
}

/// A token with an expiry date that has been presented.
#[derive(Debug)]
pub(crate) struct ExpiringToken {
    pub(crate) name: String,
    /// The last day on which it is valid.
    pub(crate) until: String,
    /// A time on the last day on which it was presented, whether or not it was accepted.
    pub(crate) used_at: Timestamp,
}

/// The named tokens. Clones share them.
#[derive(Debug, Clone, Default)]
pub struct Tokens {
    inner: Arc<Inner>,
}

#[derive(Debug, Default)]
struct Inner {
    /// The file, or `None` if nothing is stored, as in tests.
    file: Option<PathBuf>,
    stored: RwLock<Vec<StoredToken>>,
    /// The names of those that may have been revoked before the node went back in time.
    disabled: RwLock<BTreeSet<String>>,
    uses: TokenUse,
    /// Held during a change, so that lookups need not wait for the disk.
    changing: Mutex<()>,
}

/// A token as it is stored.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct StoredToken {
    name: String,
    role: Role,
    made_at: Timestamp,
    #[serde(skip_serializing_if = "Option::is_none", default)]
    until: Option<String>,
    /// Its creator, as named in the audit log, unless that was the operator.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    made_by: Option<String>,
    /// The only dataset that it can upload to. A release that does not know this field refuses the
    /// file, and so never takes the token for an unlimited one.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    dataset: Option<EntityId>,
    #[serde(with = "as_text")]
    hash: blake3::Hash,
}

/// A hash as 64 hexadecimal digits.
mod as_text {
    use serde::de::Error as _;
    use serde::{Deserialize as _, Deserializer, Serializer};

    pub(super) fn serialize<S: Serializer>(hash: &blake3::Hash, to: S) -> Result<S::Ok, S::Error> {
        to.serialize_str(&hash.to_hex())
    }

    pub(super) fn deserialize<'a, D: Deserializer<'a>>(of: D) -> Result<blake3::Hash, D::Error> {
        blake3::Hash::from_hex(String::deserialize(of)?).map_err(D::Error::custom)
    }
}

/// Why a token was not created or revoked.
#[derive(Debug, thiserror::Error)]
pub enum TokenFault {
    /// The name is invalid, or is reserved for the operator.
    #[error(
        "a token name must have 1 to {NAME_CHARS_MAX} letters, digits, spaces or the characters - \
         _ . @, and cannot be `{OPERATOR}`"
    )]
    BadName,
    /// The expiry date is invalid or in the past.
    #[error("expiry date {0} must be a valid date in the future")]
    BadEnd(String),
    /// The name is already in use.
    #[error("a token named {0} already exists")]
    Known(String),
    /// The limit on tokens is reached.
    #[error("the limit of {TOKENS_MAX} tokens has been reached")]
    TooMany,
    /// No token has this name.
    #[error("there is no token named {0}")]
    NotFound(String),
    /// The system gave no random bytes, or the file cannot be written.
    #[error("cannot save the tokens: {0}")]
    File(#[from] io::Error),
}

impl Tokens {
    /// Reads the tokens of a data folder.
    ///
    /// # Errors
    ///
    /// Fails if the file is unreadable or malformed.
    pub fn open(data: &Path) -> Result<Self, PolicyFileError> {
        let file = data.join(data_folder::TOKENS);
        let stored: Vec<StoredToken> =
            policy::read_list(file.clone(), "to revoke all tokens except the operator's")?;
        let disabled = match WentBack::read(data) {
            Ok(flag) => flag.disabled_tokens,
            Err(_) => stored.iter().map(|token| token.name.clone()).collect(),
        };

        let inner = Inner {
            file: Some(file),
            stored: RwLock::new(stored),
            disabled: RwLock::new(disabled),
            uses: TokenUse::open(data),
            changing: Mutex::default(),
        };
        Ok(Self { inner: Arc::new(inner) })
    }

    /// Returns the one-time sign-in links in the same data folder, if there is one.
    pub fn sign_in_links(&self) -> Option<SignInLinks> {
        self.inner.file.as_deref().map(|file| SignInLinks::new(atomic_file::folder_of(file)))
    }

    /// Returns a token's creator, as named in the audit log, unless that was the operator.
    pub fn made_by(&self, name: &str) -> Option<String> {
        let stored = self.inner.stored.read();
        stored.iter().find(|token| token.name == name)?.made_by.clone()
    }

    /// Returns the latest expiry date of a token that `creator` makes now, if there is a limit.
    #[doc(hidden)]
    pub fn latest_expiry(&self, creator: Actor<'_>, now: Timestamp) -> Option<String> {
        latest_expiry(&self.read(), creator, now)
    }

    /// Returns the sorted names of a user's tokens: their own, those that they created, and those
    /// that were created with any of these.
    #[doc(hidden)]
    pub fn names_of_user(&self, user: Actor<'_>) -> Vec<String> {
        names_of_user(&self.read(), user)
    }

    /// Revokes all of a user's tokens, or none if the file cannot be written. Returns their names.
    #[doc(hidden)]
    pub fn revoke_user(&self, user: Actor<'_>) -> Result<Vec<String>, TokenFault> {
        // A user without tokens can be signed out while the disk is full.
        if self.names_of_user(user).is_empty() {
            return Ok(Vec::new());
        }
        self.change(|stored| {
            let names = names_of_user(stored, user);
            stored.retain(|token| !names.contains(&token.name));
            Ok(names)
        })
    }

    /// Returns the holder of the token with this hash, unless it is unknown, expired, disabled or only
    /// for one dataset.
    pub fn holder(&self, hash: &blake3::Hash, now: Timestamp) -> Option<TokenHolder> {
        let StoredToken { name, role, dataset, .. } = self.valid(hash, now)?;
        dataset.is_none().then_some(TokenHolder { name, role })
    }

    /// Returns the valid token for one dataset that has this hash.
    #[doc(hidden)]
    pub fn dataset_token(&self, hash: &blake3::Hash, now: Timestamp) -> Option<DatasetToken> {
        let StoredToken { name, dataset, .. } = self.valid(hash, now)?;
        Some(DatasetToken { name, dataset: dataset? })
    }

    fn valid(&self, hash: &blake3::Hash, now: Timestamp) -> Option<StoredToken> {
        let token = self.inner.stored.read().iter().find(|token| token.hash == *hash)?.clone();
        if token.until.is_some() {
            log_unsaved_use(self.inner.uses.record(&token.name, now));
        }
        (!token.has_ended(now) && !self.is_disabled(&token.name)).then_some(token)
    }

    /// Returns the tokens that have an expiry date and have been presented.
    pub(crate) fn expiring(&self) -> Vec<ExpiringToken> {
        let expiring = self.read().into_iter().filter_map(|token| {
            let used_at = self.inner.uses.last(&token.name)?;
            Some(ExpiringToken { name: token.name, until: token.until?, used_at })
        });
        expiring.collect()
    }

    /// Returns the dataset that a token is limited to.
    #[doc(hidden)]
    pub fn dataset_of(&self, name: &str) -> Option<EntityId> {
        self.inner.stored.read().iter().find(|token| token.name == name)?.dataset
    }

    /// Returns whether a token is disabled, because the node has gone back in time.
    #[doc(hidden)]
    pub fn is_disabled(&self, name: &str) -> bool {
        self.inner.disabled.read().contains(name)
    }

    /// Returns whether the token with this hash is disabled.
    #[doc(hidden)]
    pub fn has_disabled(&self, hash: &blake3::Hash) -> bool {
        self.inner
            .stored
            .read()
            .iter()
            .any(|token| token.hash == *hash && self.is_disabled(&token.name))
    }

    /// Makes a disabled token valid again.
    #[doc(hidden)]
    pub fn enable(&self, name: &str, now: Timestamp) -> Result<NamedToken, TokenFault> {
        let _changing = self.inner.changing.lock();
        let found = self.read().into_iter().find(|token| token.name == name);
        let token = found.ok_or_else(|| TokenFault::NotFound(name.to_owned()))?;
        self.release(name)?;
        Ok(token.named(now))
    }

    fn release(&self, name: &str) -> io::Result<()> {
        if let Some(file) = &self.inner.file {
            went_back::release_token(atomic_file::folder_of(file), name)?;
        }
        self.inner.disabled.write().remove(name);
        Ok(())
    }

    /// Lists all tokens by name, including expired ones.
    pub fn list(&self, now: Timestamp) -> TokenList {
        let mut tokens: Vec<_> = self.read().iter().map(|token| token.named(now)).collect();
        tokens.sort_by(|a, b| a.name.cmp(&b.name));
        TokenList { tokens }
    }

    /// Creates a token on behalf of the operator.
    ///
    /// # Errors
    ///
    /// Fails, and changes nothing, if the request is invalid or the file cannot be written.
    pub fn add(&self, new: NewToken, now: Timestamp) -> Result<MadeToken, TokenFault> {
        self.add_by(new, Actor::Operator, now)
    }

    /// Creates a token like [`Self::add`], and stores its creator. A token that stems from a work
    /// account expires within a year, and no later than the token that it is created with.
    pub fn add_by(
        &self,
        new: NewToken,
        creator: Actor<'_>,
        now: Timestamp,
    ) -> Result<MadeToken, TokenFault> {
        self.add_for(None, new, creator, now)
    }

    /// Like [`Self::add_by`]. With a dataset, the token can only upload files to that.
    #[doc(hidden)]
    pub fn add_for(
        &self,
        dataset: Option<EntityId>,
        new: NewToken,
        creator: Actor<'_>,
        now: Timestamp,
    ) -> Result<MadeToken, TokenFault> {
        let made_by = (creator != Actor::Operator).then(|| creator.to_string());
        let name = validated_name(&new.name)?;
        let until = match new.until {
            Some(typed) if !typed.is_empty() => Some(validated_expiry(&typed, now)?),
            _ => None,
        };

        let prefix = if dataset.is_some() { TokenScope::SECRET_PREFIX } else { "" };
        let token = format!("{prefix}{}", HEXLOWER.encode(&random_bytes::<32>()?));
        let hash = blake3::hash(token.as_bytes());
        let named = self.change(|stored| {
            // The creator's token may have been revoked since the request began.
            if let Actor::Token(creator_name) = creator
                && !stored.iter().any(|other| other.name == creator_name)
            {
                return Err(TokenFault::NotFound(creator_name.to_owned()));
            }

            // The earlier of the requested date and the creator's limit applies.
            let until = until.into_iter().chain(latest_expiry(stored, creator, now)).min();
            let new_token =
                StoredToken { name, role: new.role, made_at: now, until, made_by, dataset, hash };
            let named = new_token.named(now);
            if stored.iter().any(|other| other.name == new_token.name) {
                return Err(TokenFault::Known(new_token.name));
            }
            if stored.len() >= TOKENS_MAX {
                return Err(TokenFault::TooMany);
            }
            stored.push(new_token);
            Ok(named)
        })?;
        Ok(MadeToken { token, named })
    }

    /// Revokes a token, with those that were created with it, or with any of these.
    ///
    /// # Errors
    ///
    /// Fails if no token has that name. If the file cannot be written, the token stays valid.
    pub fn revoke(&self, name: &str, now: Timestamp) -> Result<NamedToken, TokenFault> {
        self.change(|stored| {
            let token = stored.iter().find(|token| token.name == name);
            let revoked = token.ok_or_else(|| TokenFault::NotFound(name.to_owned()))?.named(now);

            let names = names_of_user(stored, Actor::Token(name));
            stored.retain(|token| !names.contains(&token.name));
            Ok(revoked)
        })
    }

    fn read(&self) -> Vec<StoredToken> {
        self.inner.stored.read().clone()
    }

    /// Applies a change to the file first, and then to memory.
    fn change<T>(
        &self,
        change: impl FnOnce(&mut Vec<StoredToken>) -> Result<T, TokenFault>,
    ) -> Result<T, TokenFault> {
        let _changing = self.inner.changing.lock();
        let mut stored = self.read();
        let changed = change(&mut stored)?;
        if let Some(file) = &self.inner.file {
            let text = serde_json::to_vec_pretty(&stored).map_err(io::Error::from)?;
            // A token must be revocable on a full disk.
            disk::with_reserve(atomic_file::folder_of(file), || {
                atomic_file::replace_private(file, &text)
            })?;
        }

        log_unsaved_use(
            self.inner.uses.retain(|name| stored.iter().any(|token| token.name == name)),
        );
        let mut disabled_and_revoked = self.inner.disabled.read().clone();
        disabled_and_revoked.retain(|name| stored.iter().all(|token| token.name != *name));
        *self.inner.stored.write() = stored;
        disabled_and_revoked.iter().try_for_each(|name| self.release(name))?;
        Ok(changed)
    }
}

impl StoredToken {
    fn has_ended(&self, now: Timestamp) -> bool {
        self.until.as_ref().is_some_and(|last| is_over(last, now))
    }

    fn named(&self, now: Timestamp) -> NamedToken {
        NamedToken {
            name: self.name.clone(),
            role: self.role,
            made_at: self.made_at,
            until: self.until.clone(),
            has_ended: self.has_ended(now),
        }
    }
}

fn validated_name(typed: &str) -> Result<String, TokenFault> {
    let name = typed.trim();
    let is_allowed = |c: char| c.is_alphanumeric() || " -_.@".contains(c);
    let has_valid_length = (1..=NAME_CHARS_MAX).contains(&name.chars().count());
    if !has_valid_length || !name.chars().all(is_allowed) || name.eq_ignore_ascii_case(OPERATOR) {
        return Err(TokenFault::BadName);
    }
    Ok(name.to_owned())
}

/// Returns a typed date in its ISO form, unless it is invalid or has passed.
fn validated_expiry(typed: &str, now: Timestamp) -> Result<String, TokenFault> {
    match Day::from_typed(typed).map(|day| day.to_string()) {
        Some(day) if !is_over(&day, now) => Ok(day),
        _ => Err(TokenFault::BadEnd(typed.chars().take(NAME_CHARS_MAX).collect())),
    }
}

/// A full disk must not lock anybody out, and is a problem of its own.
fn log_unsaved_use(saved: io::Result<()>) {
    if let Err(error) = saved {
        tracing::warn!(%error, "cannot save when tokens were last used; will retry");
    }
}

/// Returns an actor, its creator if it is a token, that creator's creator, and so on.
fn lineage<'a>(tokens: &'a [StoredToken], actor: Actor<'a>) -> impl Iterator<Item = Actor<'a>> {
    let creator = move |actor: &Actor<'a>| {
        let token = tokens.iter().find(|token| Actor::Token(&token.name) == *actor)?;
        token.made_by.as_deref().map(Actor::parse)
    };
    // An edited file could have a cycle.
    core::iter::successors(Some(actor), creator).take(tokens.len() + 1)
}

/// Returns the work account that an actor is, or that its token stems from.
fn work_account<'a>(tokens: &'a [StoredToken], actor: Actor<'a>) -> Option<Actor<'a>> {
    lineage(tokens, actor).find(|ancestor| matches!(ancestor, Actor::Person { .. }))
}

fn latest_expiry(tokens: &[StoredToken], creator: Actor<'_>, now: Timestamp) -> Option<String> {
    work_account(tokens, creator)?;
    let creating_token = tokens.iter().find(|token| Actor::Token(&token.name) == creator);
    let limit = Day::of(now.after(ACCOUNT_TOKEN_LIFETIME_MAX)).to_string();
    creating_token
        .and_then(|creating_token| creating_token.until.clone())
        .into_iter()
        .chain([limit])
        .min()
}

fn names_of_user(tokens: &[StoredToken], user: Actor<'_>) -> Vec<String> {
    let id = user.id();
    let users_tokens = tokens
        .iter()
        .filter(|token| lineage(tokens, Actor::Token(&token.name)).any(|actor| actor.id() == id));
    let mut names: Vec<String> = users_tokens.map(|token| token.name.clone()).collect();
    names.sort();
    names
}

/// Returns whether the date `last` has passed. ISO dates sort correctly as text.
fn is_over(last: &str, now: Timestamp) -> bool {
    now.to_string().get(..last.len()).is_none_or(|today| today > last)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The beginning of 2026-11-30.
    fn today() -> Timestamp {
        Timestamp::parse_rfc3339("2026-11-30T00:00:00Z").unwrap()
    }

    fn new_token(name: &str, role: Role, until: Option<&str>) -> NewToken {
        NewToken { name: name.to_owned(), role, until: until.map(str::to_owned) }
    }

    fn name_and_role(tokens: &Tokens, token: &str, now: Timestamp) -> Option<(String, Role)> {
        let holder = tokens.holder(&blake3::hash(token.as_bytes()), now);
        holder.map(|holder| (holder.name, holder.role))
    }

    fn at(time: &str) -> Timestamp {
        Timestamp::parse_rfc3339(time).unwrap()
    }

    #[test]
    fn a_token_is_stored_as_a_hash_and_is_valid_until_it_expires_or_is_revoked() {
        let folder = tempfile::tempdir().unwrap();
        let tokens = Tokens::open(folder.path()).unwrap();
        let expiring =
            tokens.add(new_token(" Åsa ", Role::Publish, Some("2026-12-01")), today()).unwrap();
        let permanent = tokens.add(new_token("import", Role::Read, None), today()).unwrap();

        let stored = std::fs::read_to_string(folder.path().join(data_folder::TOKENS)).unwrap();
        assert!(stored.contains("Åsa"), "{stored}");
        assert!(!stored.contains(&expiring.token), "{stored}");

        // A token is valid until the end of its last day, also after a restart.
        let restarted = Tokens::open(folder.path()).unwrap();
        let (last_hour, next_day) = (at("2026-12-01T23:00:00Z"), at("2026-12-02T00:00:00Z"));
        let holder = Some(("Åsa".to_owned(), Role::Publish));
        assert_eq!(name_and_role(&restarted, &expiring.token, today()), holder);
        assert_eq!(name_and_role(&restarted, &expiring.token, last_hour), holder);
        assert_eq!(name_and_role(&restarted, &expiring.token, next_day), None);
        assert!(restarted.list(next_day).tokens[1].has_ended);

        // A token without an expiry date is valid until it is revoked.
        assert!(name_and_role(&restarted, &permanent.token, at("2141-01-01T00:00:00Z")).is_some());
        restarted.revoke("import", today()).unwrap();
        assert_eq!(name_and_role(&restarted, &permanent.token, today()), None);
        assert_eq!(Tokens::open(folder.path()).unwrap().list(today()).tokens.len(), 1);
    }

    #[test]
    fn an_empty_token_has_no_holder() {
        let tokens = Tokens::default();
        tokens.add(new_token("import", Role::Read, None), today()).unwrap();
        assert_eq!(name_and_role(&tokens, "", today()), None);
    }

    #[test]
    fn a_token_cannot_be_revoked_twice() {
        let tokens = Tokens::default();
        tokens.add(new_token("import", Role::Read, None), today()).unwrap();
        tokens.revoke("import", today()).unwrap();

        let again = tokens.revoke("import", today());

        assert!(matches!(again, Err(TokenFault::NotFound(_))));
    }

    #[test]
    fn an_invalid_name_is_refused() {
        let tokens = Tokens::default();
        let too_long = "a".repeat(65);

        for name in
            ["", " ", "Operator", "a\nb", "a/b", "link:1", "a (sso:1)", "\u{202e}x", &too_long]
        {
            let refused = tokens.add(new_token(name, Role::Read, None), today());
            assert!(matches!(refused, Err(TokenFault::BadName)), "{name:?}");
        }

        assert!(tokens.list(today()).tokens.is_empty());
    }

    #[test]
    fn an_expiry_date_must_be_a_day_that_has_not_passed() {
        let tokens = Tokens::default();
        let now = at("2026-11-30T00:00:00Z");

        for day in ["2026-11-29", "2026-13-01", "2027", "i morgon", "2027-01-01T00:00:00Z"] {
            let refused = tokens.add(new_token("a", Role::Read, Some(day)), now);
            assert!(matches!(refused, Err(TokenFault::BadEnd(_))), "{day}");
        }

        let until_today = tokens.add(new_token("a", Role::Read, Some("2026-11-30")), now);
        assert!(until_today.is_ok());
    }

    #[test]
    fn an_expiry_date_is_stored_with_leading_zeros() {
        let tokens = Tokens::default();
        let added = tokens.add(new_token("kort", Role::Read, Some("2027-1-5")), today()).unwrap();
        assert_eq!(added.named.until.as_deref(), Some("2027-01-05"));
    }

    #[test]
    fn a_name_cannot_be_used_twice() {
        let tokens = Tokens::default();
        tokens.add(new_token("a", Role::Read, None), today()).unwrap();

        let again = tokens.add(new_token("a", Role::Govern, None), today());

        assert!(matches!(again, Err(TokenFault::Known(_))));
        assert_eq!(tokens.list(today()).tokens.len(), 1);
    }

    #[test]
    fn the_number_of_tokens_is_limited() {
        let tokens = Tokens::default();
        for number in 0..TOKENS_MAX {
            tokens.add(new_token(&number.to_string(), Role::Read, None), today()).unwrap();
        }

        let one_more = tokens.add(new_token("b", Role::Read, None), today());

        assert!(matches!(one_more, Err(TokenFault::TooMany)));
        assert_eq!(tokens.list(today()).tokens.len(), TOKENS_MAX);
    }
}
