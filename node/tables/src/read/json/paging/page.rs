//! Reads a JSON response as a page for the pager, by the same rules as a file.

use serde_json::json;
use serde_json::value::RawValue;

use super::{Paging, Sign, has_usual_name};
use crate::limits::JSON_DEPTH_MAX;
use crate::read::json::raw::{self, Members};
use crate::read::json::{ABOUT, List, cells, lists, syntax};

/// The names of lists that are about the request.
const REMARKS: [&str; 3] = ["errors", "messages", "warnings"];

/// The statements of a response about the table's other rows.
#[derive(Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent signs")]
pub(in crate::read) struct OtherRows {
    /// The number of rows on all pages.
    pub(in crate::read) total: Option<u64>,
    pub(in crate::read) pages: Option<usize>,
    /// The URL of the next page.
    pub(in crate::read) next: Option<String>,
    pub(in crate::read) has_later: bool,
    /// Whether a flag states that rows are left out.
    pub(in crate::read) is_cut: bool,
    pub(in crate::read) has_earlier: bool,
    /// The name and the value of a token for the next page.
    pub(in crate::read) token: Option<(String, String)>,
    /// The most rows on a page.
    pub(in crate::read) limit: Option<u64>,
    /// Whether it states its own number.
    pub(in crate::read) has_number: bool,
    /// Whether it has any member that only paged responses have.
    pub(in crate::read) is_paged: bool,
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
        let mut all_lists = lists(values, &root);
        add_empty_lists(&root, &[], &mut all_lists);
        let list = match path {
            Some(path) if is_null(&root, path) => {
                let others = OtherRows::default();
                return Some(Self { path: path.to_vec(), rows: Vec::new(), others });
            }
            Some(path) => all_lists.iter().find(|list| list.path == path)?,
            None => main_list(&all_lists)?,
        };

        let paging = Paging::around(&root, list);
        let is_cut = paging.has(Sign::More) || paging.has(Sign::Incomplete);
        let others = OtherRows {
            total: paging.stated_total(list).map(|total| total as u64),
            pages: paging.pages,
            has_later: is_cut || paging.has(Sign::Next),
            is_cut,
            has_earlier: paging.has(Sign::Previous) || paging.offset > 0,
            limit: paging.limit.map(|rows| rows as u64),
            has_number: paging.has(Sign::Paged),
            is_paged: paging.is_paged() || paging.has(Sign::Offset) || paging.token.is_some(),
            token: paging.token,
            next: paging.next,
        };
        let rows = list.items.iter().map(|item| as_object(item, &list.names));
        Some(Self { path: list.path.clone(), rows: rows.collect::<Option<_>>()?, others })
    }
}

/// Returns whether a page has `null` in place of its list, as servers in Go write an empty one.
fn is_null(object: &Members<'_>, path: &[String]) -> bool {
    match path {
        [] => false,
        [name] => object.find(name).is_some_and(|value| value.get() == "null"),
        [name, rest @ ..] => is_null(&object.object(name), rest),
    }
}

/// A file's empty list is no table, but a page may have no rows.
fn add_empty_lists<'a>(object: &Members<'a>, path: &[String], lists: &mut Vec<List<'a>>) {
    for (key, value) in &object.entries {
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
