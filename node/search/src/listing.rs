//! Lists all matches in id order, for clients that iterate over the complete result.
//!
//! Invariant: ids never change and a commit replaces a document atomically. A client that
//! repeatedly requests the page after the last id therefore sees each entry that existed throughout
//! exactly once, regardless of concurrent changes.

use std::collections::BinaryHeap;
use std::sync::Arc;

use dela_protocol::id::EntityId;
use tantivy::collector::{Collector, SegmentCollector};

use tantivy::query::{AllQuery, BooleanQuery, Query as Clause};
use tantivy::{DocId, Score, SegmentOrdinal, SegmentReader, Term};

use crate::collecting::{IdColumns, keep_smallest};
use crate::schema::specification_key;
use crate::{Query, Search, SearchError, query_parser, schema, with_filters};

/// An entity id as two halves, the way the index stores it.
type Id = (u64, u64);

/// One page of matching ids.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Listing {
    /// The total number of matches on all pages.
    pub total: u64,
    /// The ids of this page, ascending.
    pub ids: Vec<EntityId>,
    /// Whether more follow.
    pub more: bool,
}

/// The part of the matches to list.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Part<'a> {
    /// Restricts the matches to these ids, which must be sorted.
    pub among: Option<&'a [EntityId]>,
    /// Lists only ids greater than this one.
    pub after: Option<EntityId>,
    /// How many of those to skip.
    pub skip: usize,
    /// The maximum number of ids to return.
    pub limit: usize,
}

impl Search {
    /// Lists a query's matches in order of id. Its sort order, paging and facets are ignored.
    pub fn list(&self, query: &Query, part: Part<'_>) -> Result<Listing, SearchError> {
        let inner = &self.inner;
        query.check_filters()?;
        let word_query: Box<dyn Clause> =
            query_parser::query(&query.words, &inner.fields)?.unwrap_or_else(|| Box::new(AllQuery));
        let hit_query = with_filters(&*word_query, &query.filters, &inner.fields);

        let page_end = part.skip.saturating_add(part.limit);
        let collector = Ids {
            among: part.among.map(|ids| ids.iter().map(schema::split_id).collect()),
            after: part.after.as_ref().map(schema::split_id),
            // One extra id shows whether more follow.
            limit: page_end.saturating_add(1),
        };
        let (total, mut ids) =
            inner.check_damage(inner.reader.searcher().search(&hit_query, &collector))?;

        let more = ids.len() > page_end;
        ids.truncate(page_end);
        let ids = ids.into_iter().skip(part.skip).map(schema::join_id).collect();
        Ok(Listing { total, ids, more })
    }

    /// Lists the entries that were indexed with one of these keys of specifications, by id.
    pub fn conforming(&self, keys: &[String]) -> Result<Vec<EntityId>, SearchError> {
        let inner = &self.inner;
        let field = inner.fields.specification;
        let terms = keys.iter().map(|key| Term::from_field_bytes(field, &specification_key(key)));
        let found = BooleanQuery::new_multiterms_query(terms.collect());
        let collector = Ids { among: None, after: None, limit: usize::MAX };
        let (_, ids) = inner.check_damage(inner.reader.searcher().search(&found, &collector))?;
        Ok(ids.into_iter().map(schema::join_id).collect())
    }
}

/// Collects the lowest ids that are greater than `after`.
struct Ids {
    among: Option<Arc<[Id]>>,
    after: Option<Id>,
    limit: usize,
}

impl Collector for Ids {
    type Fruit = (u64, Vec<Id>);
    type Child = IdsOfSegment;

    fn for_segment(
        &self,
        _: SegmentOrdinal,
        segment: &SegmentReader,
    ) -> tantivy::Result<IdsOfSegment> {
        Ok(IdsOfSegment {
            among: self.among.clone(),
            after: self.after,
            limit: self.limit,
            ids: IdColumns::open(segment)?,
            total: 0,
            lowest: BinaryHeap::new(),
        })
    }

    fn requires_scoring(&self) -> bool {
        false
    }

    fn merge_fruits(&self, segments: Vec<(u64, Vec<Id>)>) -> tantivy::Result<(u64, Vec<Id>)> {
        let total = segments.iter().map(|(total, _)| total).sum();
        let mut ids: Vec<Id> = segments.into_iter().flat_map(|(_, ids)| ids).collect();
        ids.sort_unstable();
        ids.truncate(self.limit);
        Ok((total, ids))
    }
}

/// The collector for one segment.
struct IdsOfSegment {
    among: Option<Arc<[Id]>>,
    after: Option<Id>,
    limit: usize,
    ids: IdColumns,
    total: u64,
    /// A max-heap of the lowest ids so far.
    lowest: BinaryHeap<Id>,
}

impl SegmentCollector for IdsOfSegment {
    type Fruit = (u64, Vec<Id>);

    fn collect(&mut self, doc: DocId, _: Score) {
        let id = self.ids.id(doc);
        if self.among.as_ref().is_some_and(|among| among.binary_search(&id).is_err()) {
            return;
        }
        self.total += 1;
        if self.after.is_none_or(|after| id > after) {
            keep_smallest(&mut self.lowest, self.limit, id);
        }
    }

    fn harvest(self) -> Self::Fruit {
        (self.total, self.lowest.into_vec())
    }
}
