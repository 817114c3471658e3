//! API types for the link checker, which fetches the URLs of the agency's own distributions.

use serde::{Deserialize, Serialize};

use crate::id::EntityId;
use crate::time::Timestamp;

/// `GET /api/v1/links`: the links in the agency's datasets.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct LinkList {
    /// Whether the node checks the links and shares the files that it downloads.
    pub is_on: bool,
    /// The disk space used by those files, in bytes.
    pub bytes: u64,
    /// The maximum disk space for those files, in bytes.
    pub bytes_max: u64,
    /// The links. Those that need attention come first.
    pub links: Vec<Link>,
}

/// `PUT /api/v1/links`: a request to turn link checking on or off.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct LinksChange {
    /// Whether to check links. `true` checks all links now, even if checking was already on.
    pub is_on: bool,
}

/// The URL of a distribution, and the result of checking it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Link {
    /// The URL.
    pub address: String,
    /// The dataset that the link belongs to.
    pub dataset: EntityId,
    /// The title of that dataset.
    pub title: String,
    /// The result of the check.
    pub state: LinkState,
    /// When the link started failing, if it is failing.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub failing_since: Option<Timestamp>,
    /// A human-readable explanation of the state, if there is one.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub reason: Option<String>,
    /// When the link was last checked.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub asked_at: Option<Timestamp>,
    /// When the link will next be checked.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub next_at: Option<Timestamp>,
    /// The name under which the downloaded file is shared, if it is shared.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub file_name: Option<String>,
    /// When the shared content was downloaded.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub shared_at: Option<Timestamp>,
}

/// The result of checking a link.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum LinkState {
    /// The link is broken: it failed at least three times over at least two days.
    Gone,
    /// The file is not shared because it needs review, for example because it contains personal
    /// identity numbers.
    Sensitive,
    /// The latest check failed.
    Failing,
    /// The URL is not fetched, or its content cannot be shared. See `reason`.
    Refused,
    /// The file is not shared because the disk space for linked files is used up.
    NoRoom,
    /// The file exceeds the size limit for shared files.
    TooLarge,
    /// A user has uploaded another file with the same name, or has removed this one.
    ByHand,
    /// The link leads to a file or table, which is shared.
    Shared,
    /// The link leads to a web page or other content that is not a data file.
    Page,
    /// The link leads to a service, which is not checked.
    Service,
    /// The link has not been checked yet.
    New,
}
