//! Lists each user's sessions and tokens, and ends them all at once.
//!
//! Invariants:
//! - A work account is identified by its subject, so a change of name hides nothing.
//! - A name that matches several users selects none of them.

use std::collections::BTreeMap;

use dela_core::identity::actor::Actor;
use dela_os::clock::now;
use dela_protocol::api::{UserAccess, WebSession};

use super::Access;
use crate::error::{ApiError, ApiResult, Kind};
use crate::request::shown;
use crate::session::{AnyWorkspace, Sessions};

/// The users of a node. The node stores none; they are derived from its sessions and tokens.
#[derive(Debug)]
pub struct Users<'a> {
    pub(crate) access: &'a Access,
    pub(crate) sessions: &'a Sessions<AnyWorkspace>,
}

impl Users<'_> {
    /// Returns the users who have a session, and the people whose access goes beyond their own token.
    pub fn list(&self) -> Vec<UserAccess> {
        let mut users = self.all_users();
        users.retain(|user| match Actor::parse(&user.who) {
            Actor::Person { .. } => true,
            // A token's user always has that token, so only a further one counts.
            Actor::Token(_) => !user.sessions.is_empty() || user.tokens.len() > 1,
            Actor::Operator | Actor::Link(_) => !user.sessions.is_empty(),
        });
        users
    }

    /// Finds a user by id, or by a name or subject that matches only one.
    pub fn find(&self, name: &str) -> ApiResult<UserAccess> {
        let mut users = self.all_users();
        // An id takes precedence over a name that is spelt the same.
        let is_id = users.iter().any(|user| user.id == name);
        if is_id {
            users.retain(|user| user.id == name);
        } else {
            users.retain(|user| Actor::parse(&user.who).is_named(name));
        }

        let name = shown(name);
        if users.len() > 1 {
            let ids: Vec<&str> = users.iter().map(|user| user.id.as_str()).collect();
            let detail = format!("{name} is the name of several users");
            let hint = format!("name one at a time by its id: {}", ids.join(", "));
            return Err(ApiError::new(Kind::Ambiguous, detail, hint));
        }
        users.pop().ok_or_else(|| {
            let detail = format!("no user named {name} has a session or a token");
            let hint = "GET /api/v1/sessions (`dela session list`) lists the users";
            ApiError::new(Kind::NotFound, detail, hint)
        })
    }

    /// Ends a user's sessions, and revokes their tokens. Returns the user with the tokens that were
    /// revoked. This writes to the disk.
    pub fn end(&self, mut user: UserAccess) -> ApiResult<UserAccess> {
        // The sessions end first, so that they cannot create another token.
        for session in self.sessions.list(now()) {
            let holder = self.access.user_of(session.credential);
            if holder.is_some_and(|holder| Actor::parse(&holder.name).id() == user.id) {
                self.sessions.end(&session.key);
            }
        }
        let revoked = self.access.tokens().revoke_user(Actor::parse(&user.who));
        user.tokens = revoked.map_err(|error| {
            tracing::error!(%error, "a user's tokens could not be revoked");
            ApiError::new(
                Kind::Internal,
                format!("the sessions have ended, but the tokens still work: {error}"),
                "check that the data folder is writable and its disk is not full, and try again",
            )
        })?;
        Ok(user)
    }

    /// Returns everyone who has a session, holds a token or has created one, sorted by name.
    fn all_users(&self) -> Vec<UserAccess> {
        let token_users = self.token_creators_and_holders().map(|who| (who, None));
        let signed_in = self.sessions.list(now()).into_iter().filter_map(|session| {
            let holder = self.access.user_of(session.credential)?;
            let session = WebSession::new(holder.role, session.started_at, session.used_at);
            Some((holder.name, Some(session)))
        });

        let mut users_by_id = BTreeMap::<String, UserAccess>::new();
        for (who, session) in token_users.chain(signed_in) {
            let actor = Actor::parse(&who);
            let user = users_by_id.entry(actor.id()).or_insert_with_key(|id| {
                let mut user = UserAccess::default();
                user.id.clone_from(id);
                user.tokens = self.access.tokens().names_of_user(actor);
                user
            });
            user.sessions.extend(session);
            // A person's latest name comes last.
            user.who = who;
        }

        let mut users: Vec<_> = users_by_id.into_values().collect();
        users.sort_by(|left, right| left.who.cmp(&right.who));
        users
    }

    /// Returns the creator and the name of each token, the oldest token first.
    fn token_creators_and_holders(&self) -> impl Iterator<Item = String> {
        let tokens = self.access.tokens();
        let mut oldest_first = tokens.list(now()).tokens;
        oldest_first.sort_by_key(|token| token.made_at);
        oldest_first
            .into_iter()
            .flat_map(|token| [tokens.made_by(&token.name), Some(token.name)])
            .flatten()
    }
}
