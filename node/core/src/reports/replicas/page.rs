//! Cursor pagination for the lists of copies, shortfalls and removals.
//!
//! Invariant: an item that is in the list from the first request to the last appears exactly once,
//! whatever else is added or deleted between pages.

use core::fmt;
use core::str::FromStr;

use dela_protocol::file_replicas::FileKey;
use dela_protocol::id::{AgencyId, EntityId, FileId};

use super::figures::count;
use crate::query::IndexError;

/// The position of an item in a list. Lists are sorted by these fields, in this order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Cursor {
    rank: u64,
    agency: AgencyId,
    dataset: EntityId,
    file: FileId,
}

impl Cursor {
    pub(super) fn new(rank: u64, dataset: Option<EntityId>, key: FileKey) -> Self {
        let dataset = dataset.unwrap_or(EntityId::from_bytes([0; EntityId::BYTES]));
        Self { rank, agency: key.agency, dataset, file: key.file }
    }

    fn parse(text: &str) -> Option<Self> {
        let mut parts = text.split('-');
        let cursor = Self {
            rank: parts.next()?.parse().ok()?,
            agency: parts.next()?.parse().ok()?,
            dataset: parts.next()?.parse().ok()?,
            file: parts.next()?.parse().ok()?,
        };
        parts.next().is_none().then_some(cursor)
    }
}

impl fmt::Display for Cursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}-{}-{}", self.rank, self.agency, self.dataset, self.file)
    }
}

impl FromStr for Cursor {
    type Err = IndexError;

    fn from_str(text: &str) -> Result<Self, IndexError> {
        Self::parse(text).ok_or(IndexError::BadCursor)
    }
}

/// A request for one page of a list.
#[derive(Debug, Clone, Copy)]
pub struct PageRequest {
    /// The position of the last item of the previous page.
    pub after: Option<Cursor>,
    /// The maximum number of items.
    pub limit: usize,
}

/// One page of a list.
pub(super) struct Page<T> {
    /// The number of items on all pages.
    pub(super) total: u64,
    pub(super) items: Vec<T>,
    pub(super) next: Option<String>,
}

impl PageRequest {
    pub(super) fn page<T>(&self, mut items: Vec<T>, cursor: impl Fn(&T) -> Cursor) -> Page<T> {
        let total = count(items.len());
        items.retain(|item| self.after.is_none_or(|after| cursor(item) > after));
        items.sort_by_cached_key(&cursor);
        let has_more = items.len() > self.limit;
        items.truncate(self.limit);
        let next = if has_more { items.last().map(|last| cursor(last).to_string()) } else { None };
        Page { total, items, next }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cursor(number: u8) -> Cursor {
        let file = FileId::from_bytes([number; 32]);
        let agency = AgencyId::from_bytes([1; 32]);
        Cursor::new(0, None, FileKey { file, agency })
    }

    #[test]
    fn paging_continues_after_an_item_that_was_deleted() {
        let page_of =
            |items, after| PageRequest { after, limit: 2 }.page(items, |item: &u8| cursor(*item));

        let first = page_of(vec![5, 3, 1, 4], None);
        assert_eq!(first.total, 4);
        assert_eq!(first.items, [1, 3]);

        let after_first = Some(first.next.unwrap().parse().unwrap());
        let second = page_of(vec![5, 4], after_first);
        assert_eq!(second.items, [4, 5]);
        assert_eq!(second.next, None);
    }

    #[test]
    fn an_invalid_cursor_is_rejected() {
        for text in ["", "7", "0-a-b-c", &format!("{}-0", cursor(1))] {
            assert!(text.parse::<Cursor>().is_err(), "{text}");
        }
    }
}
