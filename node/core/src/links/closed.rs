//! PxWeb version 1 links that have stopped working, and their tables' URLs in version 2.

use core::time::Duration;

use dela_catalogue::vocabulary::PxWebRoute;
use dela_protocol::id::EntityId;
use dela_protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use super::entry::LinkEntry;
use super::{EVERY, Links};

/// How long a verified URL is offered before it is verified again.
const VERIFIED_FOR: Duration = Duration::from_secs(7 * 24 * 60 * 60);

/// A link to version 1 of a PxWeb API that does not work.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct ClosedLink {
    /// The version 1 URL.
    pub address: String,
    /// The dataset that the link belongs to.
    pub dataset: EntityId,
    /// The table in version 2, if one was found.
    pub successor: Option<Successor>,
    /// Whether the link has failed for long enough to count as broken.
    pub is_gone: bool,
}

/// A table in version 2 that may replace a link.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Successor {
    /// Its URL.
    pub address: String,
    /// Whether it has the identifier and the variables of the link's last edition.
    pub is_verified: bool,
}

/// The stored result of looking for a link's successor.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct SuccessorSearch {
    /// When a search was last completed.
    pub(super) searched_at: Option<Timestamp>,
    successor: Option<Successor>,
}

impl LinkEntry {
    /// Returns whether it is time to look for a successor.
    pub(crate) fn is_search_due(&self, now: Timestamp) -> bool {
        let Some(SuccessorSearch { searched_at: Some(at), successor }) = &self.search else {
            return true;
        };
        let is_verified = successor.as_ref().is_some_and(|found| found.is_verified);
        now < *at || now.since(*at) >= if is_verified { VERIFIED_FOR } else { EVERY }
    }

    /// Returns whether it is a version 1 link whose successor is looked for on another host.
    pub(crate) fn has_successor_elsewhere(&self) -> bool {
        let roots = PxWebRoute::of(&self.wanted.address).map(|route| route.version_2_roots());
        roots.iter().flatten().any(|root| root.split('/').nth(2) != Some(self.host()))
    }

    /// Records a search. An incomplete one keeps the previous result, and is repeated.
    pub(crate) fn record_search(
        &mut self,
        found: Option<Successor>,
        is_incomplete: bool,
        now: Timestamp,
    ) {
        let search = self.search.get_or_insert_default();
        if is_incomplete {
            search.successor = search.successor.take().or(found);
        } else {
            *search = SuccessorSearch { searched_at: Some(now), successor: found };
        }
    }

    fn closed(&self) -> Option<ClosedLink> {
        let successor = self.search.as_ref()?.successor.clone();
        (self.is_failing() || successor.is_some()).then(|| ClosedLink {
            address: self.wanted.address.clone(),
            dataset: self.wanted.dataset,
            successor,
            is_gone: self.is_gone(),
        })
    }
}

impl Links {
    /// Returns the PxWeb version 1 links that do not work, those with a successor first.
    pub fn closed(&self) -> Vec<ClosedLink> {
        let mut closed: Vec<_> = self.state().own().filter_map(LinkEntry::closed).collect();
        closed.sort_by(|a, b| {
            (a.successor.is_none(), &a.address).cmp(&(b.successor.is_none(), &b.address))
        });
        closed
    }
}
