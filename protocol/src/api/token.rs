//! API types for access control: named API tokens, their roles, sessions and the audit log.

use core::fmt;
use core::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::time::Timestamp;

/// `GET /api/v1/token-file`: the location of the operator's token on the node's machine.
///
/// Only clients on that machine get a response. The path is not secret, because file permissions
/// control who can read the token.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct TokenFile {
    /// The absolute path of the file; its name is `token`.
    pub path: String,
}

/// The role of a token. Each role includes the permissions of the roles before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
pub enum Role {
    /// Read non-public information, such as the node's health, sources and links.
    Read,
    /// Change the agency's published data.
    Publish,
    /// Do everything else: vote, manage keys and tokens, change federation, block agencies and hide
    /// entries.
    Govern,
}

impl Role {
    /// All roles, from least to most privileged.
    pub const ALL: [Self; 3] = [Self::Read, Self::Publish, Self::Govern];

    /// Returns its name in the API.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Read => "read",
            Self::Publish => "publish",
            Self::Govern => "govern",
        }
    }
}

impl fmt::Display for Role {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl FromStr for Role {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        Self::ALL
            .into_iter()
            .find(|role| role.name() == text)
            .ok_or("expected read, publish or govern")
    }
}

/// `POST /api/v1/tokens`: a request to create a token.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct NewToken {
    /// The name of the token's user. Use a separate name for each person and each program.
    pub name: String,
    /// The token's role.
    pub role: Role,
    /// The last day on which the token is valid, in UTC, such as `2027-03-31`. If omitted, the
    /// token never expires. A token that stems from a work account always expires: within a year,
    /// and no later than the token that it is created with.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub until: Option<String>,
}

/// A named token, without its secret.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NamedToken {
    /// The name of the person or program that uses the token.
    pub name: String,
    /// The token's role.
    pub role: Role,
    /// When the token was created.
    pub made_at: Timestamp,
    /// The last day on which the token is valid, in UTC. Not set if the token never expires.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub until: Option<String>,
    /// Whether the token has expired.
    pub has_ended: bool,
}

/// The limit of a token to one dataset, in addition to [`NewToken`] and [`NamedToken`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct TokenScope {
    /// The id of the only dataset that the token can upload files to. Such a token has the role
    /// `publish`, and can do nothing else.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub dataset: Option<String>,
}

impl TokenScope {
    /// The start of the secret of a token for one dataset, by which a client recognises one.
    pub const SECRET_PREFIX: &str = "dataset-";

    /// Creates the limit to a dataset, or no limit.
    pub const fn new(dataset: Option<String>) -> Self {
        Self { dataset }
    }
}

/// `GET /api/v1/token`: the token that the request has.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct CurrentToken {
    /// Its name.
    pub name: String,
    /// Its role.
    pub role: Role,
    /// Its limit to one dataset.
    #[serde(flatten)]
    pub scope: TokenScope,
}

impl CurrentToken {
    /// Describes a token.
    pub const fn new(name: String, role: Role, scope: TokenScope) -> Self {
        Self { name, role, scope }
    }
}

/// `POST /api/v1/resume`: the result.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Resumed {
    /// Whether the node was waiting, because it had gone back in time.
    pub had_gone_back: bool,
    /// The names of the tokens that stay disabled until each is enabled.
    pub disabled_tokens: Vec<String>,
    /// The members whose answers the node needs before it publishes, because it has lost data. With
    /// `accept_loss`, those that it continues without.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    #[doc(hidden)]
    pub silent_members: Vec<String>,
    /// The files that were withheld, and are now served.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub withheld: Vec<super::DatasetFiles>,
}

/// A newly created token.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct MadeToken {
    /// The secret to send as `Authorization: Bearer TOKEN`. It is returned only once.
    pub token: String,
    /// The token's details, as they appear in the token list.
    pub named: NamedToken,
}

/// `GET /api/v1/tokens`: the named tokens. The operator's token in the data folder is not included.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct TokenList {
    /// The tokens, sorted by name.
    pub tokens: Vec<NamedToken>,
}

/// `GET /api/v1/sessions`: the users who are signed in to the web UI, or who have created tokens.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct SessionList {
    /// The users, sorted by `who`.
    pub users: Vec<UserAccess>,
}

/// The sessions and tokens of one user.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct UserAccess {
    /// The user's unique id: `sso:SUBJECT`, `token:NAME`, `link:ID` or `operator`.
    pub id: String,
    /// The user's name in the audit log.
    pub who: String,
    /// The user's sessions, oldest first.
    pub sessions: Vec<WebSession>,
    /// The names of the user's own token, of the tokens that the user created, and of the tokens
    /// that were created with those. The operator has none.
    pub tokens: Vec<String>,
}

/// A session in the web UI.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct WebSession {
    /// The session's role.
    pub role: Role,
    /// When the user signed in.
    pub started_at: Timestamp,
    /// When the session was last used.
    pub used_at: Timestamp,
}

impl WebSession {
    /// Describes a session.
    pub const fn new(role: Role, started_at: Timestamp, used_at: Timestamp) -> Self {
        Self { role, started_at, used_at }
    }
}

/// `GET /api/v1/trace`: the audit log of actions performed with tokens, newest first.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Trace {
    /// The entries of the audit log.
    pub deeds: Vec<Deed>,
    /// The cursor to pass as `after` for older entries. Not set if there are none.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub next: Option<u64>,
}

/// An audit log entry: an action that was performed or denied.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Deed {
    /// The sequence number, starting at 1. A gap means that an entry was removed.
    pub number: u64,
    /// When the action finished.
    pub at: Timestamp,
    /// The name of the token, or `operator` for the one in the data folder.
    pub who: String,
    /// The HTTP method, such as `DELETE`.
    pub method: String,
    /// The route, with parameter names in place of their values, such as `/api/v1/datasets/{id}`.
    /// Routes that start with `/share` are actions in the web UI.
    pub path: String,
    /// The target of the action, if it has a name.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub about: Option<String>,
    /// Whether the request was a dry run.
    #[serde(skip_serializing_if = "core::ops::Not::not", default)]
    pub dry_run: bool,
    /// The HTTP status of the response. Not set if the client disconnected before the response.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub status: Option<u16>,
}
