//! Who may do what at a node: tokens with a name and a role, and what was done with them.

use core::fmt;
use core::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::time::Timestamp;

/// `GET /api/v1/token-file`: where on this machine the node keeps the operator's own token.
///
/// Only answered to clients on the node's own machine. It is no secret: who may
/// read the file, its permissions say.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct TokenFile {
    /// The absolute path of the file; its name is `token`.
    pub path: String,
}

/// What a token lets do. Each role may also do what those before it may.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
pub enum Role {
    /// See what is not for everybody: how the node is, sources, links.
    Read,
    /// Change what the agency publishes.
    Publish,
    /// Everything else: votes, keys, moving, blocking, hiding, tokens.
    Govern,
}

impl Role {
    /// All there are, what may least first.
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
        Self::ALL.into_iter().find(|role| role.name() == text).ok_or("read, publish or govern")
    }
}

/// `POST /api/v1/tokens`: a token to be made.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct NewToken {
    /// Who or what it is for: one name for each person and each program.
    pub name: String,
    /// What it lets do.
    pub role: Role,
    /// The last day on which it opens anything, in UTC: `2027-03-31`. Without it the token has
    /// no end.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub until: Option<String>,
}

/// A token with a name, without the secret in it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NamedToken {
    /// Who or what it is for.
    pub name: String,
    /// What it lets do.
    pub role: Role,
    /// When it was made.
    pub made_at: Timestamp,
    /// The last day on which it opens anything, in UTC; empty where it has no end.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub until: Option<String>,
    /// Whether that day is over.
    pub has_ended: bool,
}

/// A token that was just made.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct MadeToken {
    /// What is sent as `Authorization: Bearer TOKEN`. It is told here and never again.
    pub token: String,
    /// What is known of it from now on.
    pub named: NamedToken,
}

/// `GET /api/v1/tokens`: the tokens with a name. The operator's own, in the data folder, is
/// none of them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct TokenList {
    /// The tokens, by name.
    pub tokens: Vec<NamedToken>,
}

/// `GET /api/v1/trace`: what was done with tokens, the last first.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Trace {
    /// The entries of the audit log.
    pub deeds: Vec<Deed>,
    /// What to send as `after` for those before; empty where there are none.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub next: Option<u64>,
}

/// Something that somebody did, or was refused.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Deed {
    /// Counted from 1: a number that is missing was taken out.
    pub number: u64,
    /// When it ended.
    pub at: Timestamp,
    /// The name of the token, or `operator` for the one in the data folder.
    pub who: String,
    /// The method: `DELETE`.
    pub method: String,
    /// The path, with the names of parameters in the place of what they were:
    /// `/api/v1/datasets/{id}`. What begins with `/share` was done on the page.
    pub path: String,
    /// What it was done to, as far as it has a name.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub about: Option<String>,
    /// Whether it was only asked what would follow.
    #[serde(skip_serializing_if = "core::ops::Not::not", default)]
    pub dry_run: bool,
    /// The status of the answer; empty where the client went away before there was one.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub status: Option<u16>,
}
