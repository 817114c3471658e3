//! Offset pagination: selects the entries that match a condition, in a given order.
//!
//! This serves clients that page by number. They continue until a page is empty, so the offset has
//! no limit; a page costs as much as all the preceding pages together. Clients that can follow a
//! cursor should use [`Query`](super::Query).

use dela_protocol::id::EntityId;
use tantivy::query::Query;

use crate::facets::Facets;
use crate::refinement::{Refinement, sort_keys};
use crate::sort_keys::{Ranking, Rows};
use crate::{Condition, LIMIT_MAX, Search, SearchError, Term};

/// A request for one page of matching entries.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Selection {
    /// The condition that hits must satisfy.
    pub condition: Condition,
    /// The sort keys, of which the first [`Order::KEYS_MAX`] are used. Ties are broken by id.
    pub order: Vec<Order>,
    /// How many hits to skip.
    pub offset: usize,
    /// How many hits are returned, at most [`LIMIT_MAX`].
    pub limit: usize,
    /// The terms whose values are counted.
    pub counted: Vec<Term>,
}

/// A sort key with its direction.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Order {
    /// The sort key.
    pub key: Key,
    /// Whether the largest comes first.
    pub descending: bool,
}

impl Order {
    /// The maximum number of sort keys. Known clients use at most two.
    pub const KEYS_MAX: usize = 4;
}

/// A value by which hits can be sorted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Key {
    /// Its relevance score.
    Score,
    /// When its record was signed.
    Signed,
    /// Its CKAN package name.
    Package,
    /// Its title.
    Title,
    /// Its id.
    Id,
}

/// The result of a [`Selection`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Selected {
    /// The total number of hits.
    pub total: u64,
    /// The hits from the offset on.
    pub ids: Vec<EntityId>,
    /// For each term in [`Selection::counted`], its values with their hit counts, most frequent
    /// first.
    pub counts: Vec<Vec<(String, u64)>>,
}

impl Search {
    /// Runs a selection.
    pub fn select(&self, selection: &Selection) -> Result<Selected, SearchError> {
        self.select_refined(selection, &Refinement::default())
    }

    /// Finds the hits of a selection that also satisfy a refinement.
    pub fn select_refined(
        &self,
        selection: &Selection,
        refinement: &Refinement,
    ) -> Result<Selected, SearchError> {
        let Selection { condition, order, offset, limit, counted } = selection;
        let limit = (*limit).min(LIMIT_MAX);
        let inner = &self.inner;
        let query = inner.fields.refinement.restrict(condition.query(&inner.fields)?, refinement);

        let mut order = sort_keys(order);
        order.extend(&refinement.order);
        let rows = self.rows(&*query, &Ranking { order: &order, offset: *offset, limit })?;

        let counts = if counted.is_empty() {
            Vec::new()
        } else {
            let no_filter: &[String] = &[];
            let terms = counted.iter().map(|term| (*term, no_filter));
            let searcher = inner.reader.searcher();
            let facets = inner.check_damage(Facets::new(terms, &inner.numberings, &searcher))?;
            let counts = inner.check_damage(searcher.search(&*query, &facets))?;
            inner.check_damage(facets.most_frequent(&counts, usize::MAX))?
        };
        Ok(Selected { total: rows.total, ids: rows.ids(), counts })
    }

    /// Returns the sorted CKAN package names of the entries that match a condition, from `offset`
    /// on.
    pub fn package_names(
        &self,
        condition: &Condition,
        offset: usize,
        limit: usize,
    ) -> Result<Vec<String>, SearchError> {
        let order = sort_keys(&[Order { key: Key::Package, descending: false }]);
        let query = condition.query(&self.inner.fields)?;
        Ok(self.rows(&*query, &Ranking { order: &order, offset, limit })?.first_keys())
    }

    fn rows(&self, query: &dyn Query, ranking: &Ranking<'_>) -> Result<Rows, SearchError> {
        self.inner.check_damage(self.inner.reader.searcher().search(query, ranking))
    }
}
