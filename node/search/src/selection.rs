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

/// What is selected.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Selection {
    /// What hits must fulfil.
    pub condition: Condition,
    /// In which order; by id, where that leaves them equal. At most
    /// [`Order::KEYS_MAX`] count.
    pub order: Vec<Order>,
    /// How many hits are passed over.
    pub offset: usize,
    /// How many hits are returned, at most [`LIMIT_MAX`].
    pub limit: usize,
    /// By what the hits are counted.
    pub counted: Vec<Term>,
}

/// One thing to order by.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Order {
    /// What.
    pub key: Key,
    /// Whether the largest comes first.
    pub descending: bool,
}

impl Order {
    /// How many keys count: the longest order that clients are known to ask for
    /// has two.
    pub const KEYS_MAX: usize = 4;
}

/// What hits can be ordered by.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Key {
    /// How well it fits the words.
    Score,
    /// When its record was signed.
    Signed,
    /// What CKAN calls it.
    Package,
    /// Its title.
    Title,
    /// Its id.
    Id,
}

/// What was selected.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Selected {
    /// How many hits there are in all.
    pub total: u64,
    /// The hits from the offset on.
    pub ids: Vec<EntityId>,
    /// How many hits have which values, the most frequent first, in the order
    /// that was asked for.
    pub counts: Vec<Vec<(String, u64)>>,
}

impl Search {
    /// Finds what is selected.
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
            let terms = counted.iter().map(|term| (*term, &[][..]));
            let searcher = inner.reader.searcher();
            let facets = inner.check_damage(Facets::new(terms, &inner.numberings, &searcher))?;
            let counts = inner.check_damage(searcher.search(&*query, &facets))?;
            inner.check_damage(facets.most_frequent(&counts, usize::MAX))?
        };
        Ok(Selected { total: rows.total, ids: rows.ids(), counts })
    }

    /// Returns what CKAN calls everything that fulfils a condition, in order,
    /// after passing over `offset` of them.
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
