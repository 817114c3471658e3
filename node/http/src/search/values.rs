//! The cell values in a search response, with the URLs of their rows.

use dela_core::values::{CombinedFilter, ValueHit};
use dela_protocol::id::EntityId;
use serde::Serialize;
use utoipa::ToSchema;

use crate::url;

/// The cell values by which the results were found.
#[derive(Debug, Default, Serialize, ToSchema)]
pub(crate) struct MatchingValues {
    /// Up to three values for each result on this page, in the order of the results.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    values: Vec<MatchingValue>,
}

/// A cell value that matches the search terms.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct MatchingValue {
    /// The id of the dataset.
    dataset: EntityId,
    /// The name of the file or of the multi-file table.
    file: String,
    /// The index of the table in the file.
    table: usize,
    /// The name of the column.
    column: String,
    /// The value, as it is written.
    value: String,
    /// The number of rows that have it.
    rows: u32,
    /// Present if this node has not indexed all values of the table's files, so that `rows` is a minimum.
    #[serde(skip_serializing_if = "Option::is_none")]
    may_have_more_rows: Option<bool>,
    /// The URL of those rows in the API, relative to the node.
    rows_url: String,
    /// The URL of the page with those rows, relative to the node.
    page_url: String,
    /// The same value in the combined tables of the specifications that the dataset follows.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    combined: Vec<CombinedValue>,
}

/// A value in the combined table of a specification.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct CombinedValue {
    /// The id of the specification.
    specification: EntityId,
    /// The URL of all agencies' rows with the value in the API, relative to the node.
    rows_url: String,
    /// The URL of the page with those rows, relative to the node.
    page_url: String,
}

impl MatchingValue {
    fn new(hit: ValueHit) -> Self {
        let query = rows_query(&hit);
        let ValueHit { found: cell, combined, may_have_more_rows, .. } = hit;
        let dataset = cell.dataset;
        Self {
            dataset,
            file: cell.file,
            table: cell.table,
            column: cell.column,
            value: cell.value,
            rows: cell.rows,
            may_have_more_rows: may_have_more_rows.then_some(true),
            rows_url: format!("/api/v1/datasets/{dataset}/rows?{query}"),
            page_url: format!("/dataset/{dataset}/table?{query}"),
            combined: combined.iter().map(CombinedValue::new).collect(),
        }
    }
}

impl CombinedValue {
    fn new(filter: &CombinedFilter) -> Self {
        let query = combined_query(filter);
        let id = filter.specification.id;
        Self {
            specification: id,
            rows_url: format!("/api/v1/specifications/{id}/rows?{query}"),
            page_url: format!("/specification/{id}?{query}"),
        }
    }
}

impl MatchingValues {
    pub(crate) fn new(hits: Vec<ValueHit>) -> Self {
        Self { values: hits.into_iter().map(MatchingValue::new).collect() }
    }

    /// Converts every URL.
    pub(crate) fn map_urls(&mut self, convert: impl Fn(&str) -> String) {
        for value in &mut self.values {
            let combined = value.combined.iter_mut();
            let combined = combined.flat_map(|table| [&mut table.rows_url, &mut table.page_url]);
            for url in combined.chain([&mut value.rows_url, &mut value.page_url]) {
                *url = convert(url);
            }
        }
    }
}

/// Returns the query string that selects a value's rows in its dataset.
pub fn rows_query(ValueHit { found, link_name, .. }: &ValueHit) -> String {
    let table = found.table.to_string();
    let name = parameter(&found.column);
    let table = (found.table > 0).then_some(("_table", table.as_str()));
    let file = [("_file", link_name.as_str())].into_iter().chain(table);
    url::query(file.chain([(name.as_str(), found.value.as_str())]))
}

/// Returns the query string that selects a value's rows in a combined table.
pub fn combined_query(filter: &CombinedFilter) -> String {
    url::query([(parameter(&filter.column).as_str(), filter.value.as_str())])
}

/// Returns the parameter that filters on a column, also if its name means something else in a URL.
fn parameter(column: &str) -> String {
    let is_ambiguous = column == "lang" || column.starts_with('_') || column.contains("__");
    if is_ambiguous { format!("{column}__exact") } else { column.to_owned() }
}
