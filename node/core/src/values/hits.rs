//! Runs a search, and returns the cell values that match with the filters that select their rows.
//!
//! Invariant: a value is returned only if its edition may be served now, even if the index has not
//! caught up with a removal. Only a leaf returns the values of an earlier edition.

use std::sync::Arc;
use std::time::Instant;

use dela_protocol::api::SearchPage;
use dela_search::{ValueMatch, WordNotices};
use dela_tables::Kind;
use dela_tables::specification::Definition;

use super::whole_table::{TableValue, in_table};
use crate::files::availability::servable_editions;
use crate::files::cache::DatasetRef;
use crate::files::tables::edition_schema;
use crate::query::specifications::{DatasetKey, Specification};
use crate::query::{Index, IndexError, SearchRequest};

/// The most combined tables that a value links to. Any member can claim a specification's IRI.
const COMBINED_MAX: usize = 2;

/// How many values a hit shows.
const VALUES_MAX: usize = 3;

/// A value by which a dataset was found.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct ValueHit {
    /// The value, and where it is. For a part of a multi-file table, the file, the column and the rows
    /// are those of the whole table.
    pub found: ValueMatch,
    /// The name by which a link selects that table, or that sheet's file.
    pub link_name: String,
    /// Whether the table may have more such rows, in files whose values are not all indexed.
    pub may_have_more_rows: bool,
    /// The same value in the combined tables that the dataset is part of.
    pub combined: Vec<CombinedFilter>,
}

/// A filter on a specification's combined table.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct CombinedFilter {
    /// The specification.
    pub specification: Arc<Specification>,
    /// Its column.
    pub column: String,
    /// The value, as the combined table writes it.
    pub value: String,
}

/// Like [`Index::search`], and also returns the matching values of the page's datasets, and the
/// remarks on the words.
pub fn search(
    index: &Index,
    request: &SearchRequest,
) -> Result<(SearchPage, Vec<ValueHit>, WordNotices), IndexError> {
    *index.values_sought_at() = Some(Instant::now());
    // A leaf may still have the values of an earlier edition. Other nodes accept only the newest.
    let editions_max = if super::is_leaf(index) { usize::MAX } else { 1 };
    let (page, matches, words) = index.search_with_values(request)?;

    let mut hits = Vec::new();
    for of_dataset in matches.chunk_by(|one, next| one.dataset == next.dataset) {
        let dataset = of_dataset.first().map(|found| found.dataset);
        if let Some(summary) = page.datasets.iter().find(|summary| Some(summary.id) == dataset) {
            let dataset_ref = DatasetRef { agency: summary.agency, dataset: summary.id };
            hits.extend(hits_in_dataset(index, dataset_ref, of_dataset, editions_max)?);
        }
    }
    Ok((page, hits, words))
}

/// Returns the first distinct values among one dataset's matches. Each must be in one of the newest
/// `editions_max` editions of a file that may be served.
fn hits_in_dataset(
    index: &Index,
    dataset_ref: DatasetRef,
    matches: &[ValueMatch],
    editions_max: usize,
) -> Result<Vec<ValueHit>, IndexError> {
    let DatasetRef { agency, dataset } = dataset_ref;
    let files = servable_editions(index, dataset_ref).unwrap_or_default();
    let specifications = index.specifications_of(&agency, &dataset)?;
    let groups = index.groups_among(DatasetKey { agency, dataset }, &files)?;

    let mut hits: Vec<ValueHit> = Vec::new();
    for in_file in matches {
        if hits.len() == VALUES_MAX {
            break;
        }
        let Some(file) = groups.file(&in_file.file) else { continue };
        let mut accepted_editions = file.editions.iter().take(editions_max);
        if !accepted_editions.any(|edition| edition.file == in_file.edition) {
            continue;
        }

        let TableValue { found, link_name, may_have_more_rows } =
            in_table(index, dataset_ref, &groups, in_file)?;
        let is_duplicate = hits.iter().any(|ValueHit { found: other, .. }| {
            (&other.file, other.table, &other.column, &other.value)
                == (&found.file, found.table, &found.column, &found.value)
        });
        if !is_duplicate {
            let combined = combined_filters(index, dataset_ref, in_file, &specifications)?;
            hits.push(ValueHit { found, link_name, may_have_more_rows, combined });
        }
    }
    Ok(hits)
}

/// Returns the filters that select a matching value in the combined tables that include its table.
fn combined_filters(
    index: &Index,
    named: DatasetRef,
    found: &ValueMatch,
    specifications: &[Arc<Specification>],
) -> Result<Vec<CombinedFilter>, IndexError> {
    if specifications.is_empty() {
        return Ok(Vec::new());
    }
    let schema = edition_schema(index, named, &found.file, &found.edition)?;
    let Some(table) = schema.as_ref().and_then(|schema| schema.tables.get(found.table)) else {
        return Ok(Vec::new());
    };
    let filters = specifications.iter().take(COMBINED_MAX).filter_map(|specification| {
        let definition = &specification.definition;
        let mapping = definition.mapping(table);
        if !mapping.is_usable(definition) {
            return None;
        }

        let column =
            mapping.matched.into_iter().find(|matched| matched.column == found.column)?.term;
        let value = combined_value(definition, &column, &found.value)?;
        Some(CombinedFilter { specification: Arc::clone(specification), column, value })
    });
    Ok(filters.collect())
}

/// Returns a cell as a column of the combined table has it, or `None` if that is uncertain. A
/// specification's regular expressions run only in the sandbox, so they are not applied here.
fn combined_value(definition: &Definition, column: &str, cell: &str) -> Option<String> {
    let term =
        definition.term(column).filter(|term| matches!(term.kind, Kind::Text | Kind::Code))?;
    let lowercase_cell = cell.to_lowercase();
    let equals_cell = |text: &&String| text.to_lowercase() == lowercase_cell;

    // The cell may be one of the allowed values, or another spelling of one.
    let aliases = term.value_aliases.spellings.iter().chain(&definition.value_aliases.spellings);
    let mut aliased =
        aliases.filter(|(_, spellings)| spellings.iter().any(|text| equals_cell(&text)));
    let canonical =
        term.allowed.iter().find(equals_cell).or_else(|| aliased.next().map(|(value, _)| value));

    // Otherwise it stays as it is only if no rule of the column could change it.
    let is_free_text = term.allowed.is_empty()
        && term.value_aliases.patterns.is_empty()
        && !term.missing_values.iter().any(|missing| missing == cell);
    let value = canonical.map(String::as_str).or(is_free_text.then_some(cell))?;
    (!value.is_empty()).then(|| value.to_owned())
}
