//! The parts of messages that carry a cause through a released error type.
//!
//! Invariant: each has a space, so no URL in a message can be taken for one.

#![expect(missing_docs, reason = "each phrase describes itself")]

pub const MAYBE_NOT_PUBLIC: &str = "so the data may not be public";
pub const NO_ROWS: &str = "the inventory has no rows to publish";
pub const NO_ROW_MARKED: &str = "the inventory has no rows to publish. ";
pub const NOT_PUBLIC: &str = "which is not a public address";
pub const ROBOTS: &str = "the site's robots.txt";
pub const RETURNED_STATUS: &str = "returned HTTP";
pub const UNREACHABLE: &str = "cannot be reached";
pub const REFUSED: &str = "refused to fetch";
pub const LARGER_THAN_LIMIT: &str = "larger than the limit";
pub const MORE_THAN_LIMIT: &str = "more than the limit";
pub const EXCEEDS_LIMIT: &str = "exceeds the limit";
pub const ONE_PAGE: &str = "one page of";
pub const FEWER_ENTRIES: &str = "entries but returned";
pub const PAGE_LOOP: &str = "the page links form a loop";
pub const CHANGING: &str = "changed while it was being read";
pub const NOT_AN_INVENTORY: &str = "the file is a table, but not an inventory of datasets";
pub const NO_DATASETS: &str = "no datasets found";
pub const SEVERAL_SHEETS: &str = "both list datasets";
pub const PARTLY_READ: &str = "the inventory cannot be read in full";
pub const CHECK_PROXY: &str = "; check `outbound.proxy`";
pub const NOT_SAVED: &str = "the response cannot be saved on this node";
pub const RULES_UNKNOWN: &str = "so its rules are unknown";
pub const RESPONSE_TIMED_OUT: &str = "the request timed out while waiting for the response";
pub const CLOSED_EARLY: &str = "the connection closed before the response was complete";
pub const SOURCE_RESTORED: &str = "the node has gone back in time, and the source may be outdated";
