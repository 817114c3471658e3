//! The links of listed datasets: their budgets, their order and their progress.
//!
//! Invariants:
//! - Files that follow a specification come first, and a part of each budget is kept for them.
//! - A copied file is checked even when the budgets are used up, so its owner can always take it down.
//! - A copy stays only while its server returns the file, or fails temporarily.

use dela_catalogue::cause::FetchCause;
use dela_catalogue::cause::from_message::fetch_cause;
use dela_catalogue::fetch::FetchError;
use dela_catalogue::vocabulary::{self, Permission};
use dela_protocol::api::{LinkState, ListedFiles};
use dela_protocol::dcat::{Distribution, Resource};
use dela_protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use super::entry::{CheckOutcome, LinkEntry};
use super::{EVERY, Links, State};
use dela_catalogue::links::LeadsTo;

const GIB: u64 = 1024 * 1024 * 1024;

/// The share of each budget that files without a specification may use, in percent.
pub(super) const ORDINARY_PERCENT: u64 = 80;

/// The largest file that is copied unless it follows a specification. One map archive could otherwise
/// take the room of thousands of tables.
const ORDINARY_FILE_BYTES_MAX: u64 = 100 * 1024 * 1024;

/// The reason for not fetching a link without an open licence.
pub(super) const NOT_OPEN: &str = "the file has no open licence, so it is not copied";

/// The `[listing]` settings: the budgets for the files of listed datasets.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct ListingBudget {
    /// The disk space for the files and their stored tables.
    pub disk_bytes: u64,
    /// The most that is downloaded in 24 hours.
    pub daily_bytes: u64,
}

impl Default for ListingBudget {
    fn default() -> Self {
        Self { disk_bytes: 4 * GIB, daily_bytes: 2 * GIB }
    }
}

/// The order in which the files of listed datasets are fetched for the first time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Priority {
    FollowsSpecification,
    /// Its name or its format suggests a table.
    Table,
    Other,
}

/// How a listed dataset's link is treated.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ListedLink {
    pub(crate) priority: Priority,
    /// Whether it is not fetched for now, because its source is gone or comes from a backup.
    pub(crate) is_waiting: bool,
}

/// The most that one download may bring.
#[derive(Debug, Clone, Copy)]
#[expect(clippy::struct_field_names, reason = "a quantity has its unit in its name")]
pub(crate) struct Allowance {
    /// The room on the disk.
    pub(crate) disk_bytes: u64,
    /// The bytes that may still be fetched today.
    pub(crate) traffic_bytes: u64,
    /// The size above which the file is never copied.
    pub(crate) file_bytes: u64,
}

/// The use of the budgets.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Usage {
    disk_bytes: u64,
    daily_bytes: u64,
}

/// Returns whether a distribution may be copied and changed, also commercially. Its own licence comes
/// before that of its dataset.
pub(super) fn has_open_licence(resource: &Resource, distribution: &Distribution) -> bool {
    let stated =
        if distribution.license.is_empty() { &resource.license } else { &distribution.license };
    stated.iter().any(|raw| {
        let permission = Permission::of(&vocabulary::licence(raw).key);
        permission
            .is_some_and(|permission| permission.is_open() || permission == Permission::SameLicence)
    })
}

impl CheckOutcome {
    /// Returns whether the copy of a listed file must go. Servers have many ways to say that a file is
    /// closed, so it stays only after a failure that says nothing about its owner's will.
    pub(crate) fn takes_down(&self) -> bool {
        match self {
            Self::Unchanged(_)
            | Self::Shared(_)
            | Self::Early
            | Self::NotNow(_)
            | Self::NotStored
            | Self::Failed(FetchError::Status { status: 407, .. }) => false,
            Self::Failed(error) => !error.may_pass(),
            Self::Refused(error) => !matches!(
                fetch_cause(error),
                Some(
                    FetchCause::NotPublic | FetchCause::OutboundSetting | FetchCause::RulesUnknown
                )
            ),
            Self::Other(..) | Self::BadResponse(_) | Self::NoTable(_) => true,
        }
    }
}

impl LinkEntry {
    pub(crate) const fn is_listed(&self) -> bool {
        self.wanted.listed.is_some()
    }

    pub(crate) const fn has_file(&self) -> bool {
        self.shared_at.is_some() || self.former.is_some()
    }

    fn daily_bytes(&self, now: Timestamp) -> u64 {
        self.traffic
            .filter(|(since, _)| *since <= now && now.since(*since) < EVERY)
            .map_or(0, |(_, bytes)| bytes)
    }

    /// Counts a download towards the budget for traffic.
    pub(crate) fn count_traffic(&mut self, bytes: u64, now: Timestamp) {
        if self.is_listed() && bytes > 0 {
            let earlier = self.daily_bytes(now);
            let since = match self.traffic {
                Some((since, _)) if earlier > 0 => since,
                _ => now,
            };
            self.traffic = Some((since, earlier.saturating_add(bytes)));
        }
    }
}

impl State {
    pub(super) fn listed_usage(&self, now: Timestamp) -> Usage {
        let mut usage = Usage::default();
        for entry in self.entries.values().filter(|entry| entry.is_listed()) {
            usage.disk_bytes += entry.bytes;
            usage.daily_bytes += entry.daily_bytes(now);
        }
        usage
    }
}

impl ListingBudget {
    /// Returns what a listed link may download. Its present copy would be replaced, and so takes no room.
    pub(super) fn allowance(self, usage: Usage, entry: &LinkEntry) -> Allowance {
        let follows_specification =
            entry.wanted.listed.is_some_and(|link| link.priority == Priority::FollowsSpecification);
        // A part of each budget is reserved for files that follow a specification.
        let usable = |budget: u64| {
            if follows_specification { budget } else { budget / 100 * ORDINARY_PERCENT }
        };

        // A file that is already copied may stay, also if others have since used the reserve.
        let disk_budget = if entry.has_file() { self.disk_bytes } else { usable(self.disk_bytes) };
        let daily_budget = usable(self.daily_bytes);
        let file_bytes_max = if follows_specification { u64::MAX } else { ORDINARY_FILE_BYTES_MAX };
        Allowance {
            disk_bytes: disk_budget.saturating_sub(usage.disk_bytes).saturating_add(entry.bytes),
            traffic_bytes: daily_budget.saturating_sub(usage.daily_bytes),
            file_bytes: daily_budget.min(file_bytes_max),
        }
    }
}

impl Links {
    /// Sets the budgets for the files of listed datasets.
    #[doc(hidden)]
    #[must_use]
    pub fn with_listing_budget(self, budget: ListingBudget) -> Self {
        self.state().budget = budget;
        self
    }

    /// Returns what a link may download now.
    pub(crate) fn allowance(&self, entry: &LinkEntry, now: Timestamp) -> Allowance {
        if !entry.is_listed() {
            return Allowance {
                disk_bytes: self.room(),
                traffic_bytes: u64::MAX,
                file_bytes: u64::MAX,
            };
        }
        let state = self.state();
        state.budget.allowance(state.listed_usage(now), entry)
    }

    /// Counts the listed links by their results. It does not know how many files are searchable.
    pub(crate) fn listed_files(&self, now: Timestamp) -> ListedFiles {
        let state = self.state();
        let usage = state.listed_usage(now);
        let mut files = ListedFiles::default();
        files.bytes = usage.disk_bytes;
        files.bytes_max = state.budget.disk_bytes;
        files.daily_bytes = usage.daily_bytes;
        files.daily_bytes_max = state.budget.daily_bytes;

        let listed = state.entries.values().filter(|entry| entry.is_listed());
        for entry in listed.filter(|entry| entry.wanted.leads_to != LeadsTo::Service) {
            files.links += 1;
            let counter = match entry.state {
                _ if entry.wanted.held.is_some() => &mut files.not_open,
                _ if entry.has_file() => &mut files.copied,
                _ if entry.is_failing() => &mut files.broken,
                LinkState::New | LinkState::Shared => &mut files.waiting,
                LinkState::NoRoom => &mut files.no_room,
                _ => &mut files.not_copied,
            };
            *counter += 1;
        }
        files
    }
}
