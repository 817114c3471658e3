//! Filters and sort keys that extend a [`Selection`](crate::Selection): the bounding box of an
//! entry, and the time of its creation.
//!
//! They are separate because the released types of a selection cannot grow.
//!
//! Invariant: an entry without a readable geometry intersects no area.

use core::ops::Bound;

use dela_catalogue::geometry::Bounds;
use dela_catalogue::vocabulary;
use dela_protocol::dcat::Resource;
use dela_protocol::time::Timestamp;
use tantivy::query::{BooleanQuery, ConstScoreQuery, Query, RangeQuery};
use tantivy::schema::{FAST, Field, SchemaBuilder};
use tantivy::{TantivyDocument, Term};

use crate::Document;
use crate::selection::{Key, Order};

/// The name of the field with the time of creation, in milliseconds.
pub(crate) const CREATED: &str = "created";

/// Further conditions and sort keys for a selection.
#[derive(Debug, Clone, Default, PartialEq)]
#[non_exhaustive]
pub struct Refinement {
    /// If there are any, the bounding box of a hit must intersect or touch one of these.
    pub areas: Vec<Bounds>,
    /// The time of a hit's creation must lie in all of these ranges.
    pub created: Vec<(Bound<Timestamp>, Bound<Timestamp>)>,
    /// Sort keys that follow those of the selection, each with whether it descends.
    pub order: Vec<(SortKey, bool)>,
}

/// A value by which hits can be sorted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum SortKey {
    /// A key of a selection.
    Basic(Key),
    /// The time of creation; see [`created_at`].
    Created,
}

/// Returns the time of an entry's creation: its own issue date, unless that is missing or later
/// than its signature.
pub fn created_at(resource: &Resource, signed_at: Timestamp) -> Timestamp {
    let issued = resource.issued.as_deref().and_then(vocabulary::moment);
    issued.filter(|issued| *issued <= signed_at).unwrap_or(signed_at)
}

/// Converts the order of a selection to sort keys.
pub(crate) fn sort_keys(order: &[Order]) -> Vec<(SortKey, bool)> {
    order.iter().map(|order| (SortKey::Basic(order.key), order.descending)).collect()
}

/// The index fields that refinements use.
#[derive(Debug, Clone, Copy)]
pub(crate) struct RefinementFields {
    created: Field,
    west: Field,
    south: Field,
    east: Field,
    north: Field,
}

impl RefinementFields {
    pub(crate) fn new(builder: &mut SchemaBuilder) -> Self {
        Self {
            created: builder.add_u64_field(CREATED, FAST),
            west: builder.add_f64_field("west", FAST),
            south: builder.add_f64_field("south", FAST),
            east: builder.add_f64_field("east", FAST),
            north: builder.add_f64_field("north", FAST),
        }
    }

    /// Adds a document's values.
    pub(crate) fn fill(self, index_document: &mut TantivyDocument, document: &Document) {
        let resource = &document.resource;
        index_document.add_u64(self.created, created_at(resource, document.signed_at).as_millis());
        let boxes = resource.geometry.iter().filter_map(|text| Bounds::of(text));
        if let Some(bounds) = boxes.reduce(Bounds::and) {
            // The index sorts -0 before 0. Adding zero makes them equal.
            index_document.add_f64(self.west, bounds.west + 0.0);
            index_document.add_f64(self.south, bounds.south + 0.0);
            index_document.add_f64(self.east, bounds.east + 0.0);
            index_document.add_f64(self.north, bounds.north + 0.0);
        }
    }

    /// Restricts a query to the hits that satisfy a refinement. Scores are unchanged.
    pub(crate) fn restrict(self, query: Box<dyn Query>, refinement: &Refinement) -> Box<dyn Query> {
        let mut filters: Vec<Box<dyn Query>> = Vec::new();
        let created_term = |at: Timestamp| Term::from_field_u64(self.created, at.as_millis());
        for (from, to) in &refinement.created {
            // Tantivy panics on a range without bounds.
            if (*from, *to) != (Bound::Unbounded, Bound::Unbounded) {
                filters
                    .push(Box::new(RangeQuery::new(from.map(created_term), to.map(created_term))));
            }
        }
        if !refinement.areas.is_empty() {
            let per_area = refinement.areas.iter().map(|area| self.intersecting(area));
            filters.push(Box::new(BooleanQuery::union(per_area.collect())));
        }
        if filters.is_empty() {
            return query;
        }
        let filter = ConstScoreQuery::new(Box::new(BooleanQuery::intersection(filters)), 0.0);
        Box::new(BooleanQuery::intersection(vec![query, Box::new(filter)]))
    }

    fn intersecting(self, area: &Bounds) -> Box<dyn Query> {
        let at = |field, degrees: f64| Bound::Included(Term::from_field_f64(field, degrees + 0.0));
        Box::new(BooleanQuery::intersection(vec![
            Box::new(RangeQuery::new(Bound::Unbounded, at(self.west, area.east))),
            Box::new(RangeQuery::new(Bound::Unbounded, at(self.south, area.north))),
            Box::new(RangeQuery::new(at(self.east, area.west), Bound::Unbounded)),
            Box::new(RangeQuery::new(at(self.north, area.south), Bound::Unbounded)),
        ]))
    }
}
