//! Dataset counts by licence, format and theme.
//!
//! These values are free-form, so their number is limited only by the size of the index. All values
//! are counted, but only the most frequent are cached, until the index changes.

use std::collections::BTreeMap;
use std::sync::Arc;

use dela_protocol::api::DatasetKind;

use crate::{Condition, Search, SearchError, Selection, Term, schema};

/// How many values of a property are cached. It covers all known licences and formats.
const VALUES_MAX: usize = 100;

/// How many agencies' counts are cached between changes of the index, at up to 50 KB each.
const CACHED_AGENCIES_MAX: usize = 64;

/// The dataset counts for one property.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Values {
    /// The number of distinct values.
    pub distinct: u64,
    /// The most frequent values, each with its number of datasets.
    pub most_frequent: Vec<(String, u64)>,
}

/// Dataset counts by licence, format and theme.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Division {
    /// By the keys of their licences.
    pub licence: Values,
    /// By the keys of their formats.
    pub format: Values,
    /// By the codes of their themes.
    pub theme: Values,
}

/// The counts by agency id, or `None` for all agencies, computed from one index generation.
#[derive(Debug, Default)]
pub(crate) struct CachedBreakdowns {
    generation: u64,
    by_agency: BTreeMap<Option<String>, Arc<Division>>,
}

impl Search {
    /// Counts the datasets of the agency with this id, or of all agencies, by licence, format and
    /// theme. The result is cached until the index changes.
    pub fn division(&self, agency: Option<&str>) -> Result<Arc<Division>, SearchError> {
        let generation = self.inner.reader.searcher().generation().generation_id();
        let cache_key = agency.map(str::to_owned);
        {
            let mut cached = self.inner.divisions.lock();
            if cached.generation != generation {
                *cached = CachedBreakdowns { generation, by_agency: BTreeMap::new() };
            }
            if let Some(division) = cached.by_agency.get(&cache_key) {
                return Ok(Arc::clone(division));
            }
        }

        let division = Arc::new(self.count_division(agency)?);
        let mut cached = self.inner.divisions.lock();
        if cached.generation == generation {
            if cached.by_agency.len() > CACHED_AGENCIES_MAX {
                cached.by_agency.clear();
            }
            cached.by_agency.insert(cache_key, Arc::clone(&division));
        }
        Ok(division)
    }

    fn count_division(&self, agency: Option<&str>) -> Result<Division, SearchError> {
        let kind = schema::kind_name(DatasetKind::Dataset).to_owned();
        let is_only_listed = Condition::Is(Term::Refers, crate::LISTED_BY.to_owned());
        let mut conditions =
            vec![Condition::Is(Term::Kind, kind), Condition::Not(Box::new(is_only_listed))];
        conditions.extend(agency.map(|id| Condition::Is(Term::Agency, id.to_owned())));

        let selection = Selection {
            condition: Condition::All(conditions),
            order: Vec::new(),
            offset: 0,
            limit: 0,
            counted: vec![Term::Licence, Term::Format, Term::Theme],
        };

        // The counts come in the order of `counted`.
        let mut counts = self.select(&selection)?.counts.into_iter();
        let mut next_values = || {
            let mut values = counts.next().unwrap_or_default();
            let distinct = u64::try_from(values.len()).unwrap_or(u64::MAX);
            values.truncate(VALUES_MAX);
            Values { distinct, most_frequent: values }
        };
        Ok(Division { licence: next_values(), format: next_values(), theme: next_values() })
    }
}
