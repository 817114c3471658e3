//! Reads a JSON response as a page for the pager, by the same rules as a file.

use serde_json::json;
use serde_json::value::RawValue;

use super::{Paging, Sign, has_usual_name, partial_list};
use crate::limits::JSON_DEPTH_MAX;
use crate::read::json::raw::{self, Members};
use crate::read::json::{ABOUT, List, cells, lists, syntax};

/// The names of lists that are about the request.
const REMARKS: [&str; 3] = ["errors", "messages", "warnings"];

/// What a response states about the table's other rows.
#[derive(Debug, Default)]
pub(in crate::read) struct OtherRows {
    /// The number of rows on all pages.
    pub(in crate::read) total: Option<u64>,
    pub(in crate::read) pages: Option<usize>,
    /// The URL of the next page.
    pub(in crate::read) next: Option<String>,
    pub(in crate::read) has_later: bool,
    pub(in crate::read) has_earlier: bool,
    /// Whether the response would get the warning `partial-table` as a file.
    pub(in crate::read) is_partial_file: bool,
}

/// The rows of a response.
pub(in crate::read) struct JsonPage {
    /// The keys that lead to them.
    pub(in crate::read) path: Vec<String>,
    /// Each row as an object.
    pub(in crate::read) rows: Vec<String>,
    pub(in crate::read) others: OtherRows,
}

impl JsonPage {
    /// Finds the rows at `path`, or else in the one list that can have them.
    pub(in crate::read) fn read(json: &str, path: Option<&[String]>) -> Option<Self> {
        let values = syntax::values(json).ok()?;
        let root = match values[..] {
            [only] => Members::of(only).unwrap_or_default(),
            _ => Members::default(),
        };
        let mut all = lists(values, &root);
        let is_partial_file = partial_list(&root, &all).is_some();
        add_empty_lists(&root, &[], &mut all);
        let list = match path {
            Some(path) => all.iter().find(|list| list.path == path)?,
            None => main_list(&all)?,
        };

        let paging = Paging::around(&root, list);
        let others = OtherRows {
            total: paging.stated_total(list).map(|total| total as u64),
            pages: paging.pages,
            has_later: [Sign::Next, Sign::More, Sign::Incomplete]
                .iter()
                .any(|sign| paging.has(*sign)),
            has_earlier: paging.has(Sign::Previous) || paging.offset > 0,
            next: paging.next,
            is_partial_file,
        };
        let rows = list.items.iter().map(|item| as_object(item, &list.names));
        Some(Self { path: list.path.clone(), rows: rows.collect::<Option<_>>()?, others })
    }
}

/// A file's empty list is no table, but a page may have no rows.
fn add_empty_lists<'a>(object: &Members<'a>, path: &[String], lists: &mut Vec<List<'a>>) {
    for (key, value) in &object.0 {
        let path = [path, &[key.to_string()]].concat();
        if raw::items(value).is_some_and(|items| items.is_empty()) {
            lists.push(List { path, ..List::default() });
        } else if path.len() < JSON_DEPTH_MAX
            && let Some(inner) = Members::of(value)
        {
            add_empty_lists(&inner, &path, lists);
        }
    }
}

fn main_list<'l, 'a>(lists: &'l [List<'a>]) -> Option<&'l List<'a>> {
    let is_data = |list: &&List<'_>| {
        list.path.iter().all(|key| !ABOUT.contains(&&**key) && !REMARKS.contains(&&**key))
    };
    let mut candidates: Vec<_> = lists.iter().filter(is_data).collect();
    if candidates.iter().any(|list| has_usual_name(list)) {
        candidates.retain(|list| has_usual_name(list));
        // Facets have lists of such names too, further down.
        let depth = candidates.iter().map(|list| list.path.len()).min()?;
        candidates.retain(|list| list.path.len() == depth);
    }
    if candidates.len() > 1 {
        candidates.retain(|list| !list.items.is_empty());
    }
    match candidates[..] {
        [only] => Some(only),
        _ => None,
    }
}

/// Gives the cells of a row that is an array the `names` that the response lists beside it.
fn as_object(row: &RawValue, names: &[String]) -> Option<String> {
    if names.is_empty() {
        return row.get().starts_with('{').then(|| row.get().to_owned());
    }
    let cells = cells(row).filter(|cells| cells.len() == names.len())?;
    let members = names.iter().zip(cells).map(|(name, cell)| format!("{}:{cell}", json!(name)));
    Some(format!("{{{}}}", members.collect::<Vec<_>>().join(",")))
}
