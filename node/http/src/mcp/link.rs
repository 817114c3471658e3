//! The selection in the URL of a page, which a user may have pasted in place of an id.
//!
//! Invariant: a parameter that selects rows is applied, or the link is refused.

use dela_tables::is_grouping_parameter;
use percent_encoding::percent_decode_str;

use super::reply::ToolError;
use crate::request::shown;
use crate::request::table::{EDITION, TableRequest};

/// The parameters that only say how a page shows its rows, which the tool's own arguments decide.
const PRESENTATION: [&str; 24] = [
    "lang",
    "_view",
    "_along",
    "_measure",
    "_how",
    "_as",
    "_per",
    "_calculate",
    "_map",
    "_open",
    "_title",
    "_total",
    "_wide",
    "_order",
    "_then_order",
    "_sort",
    "_sort_desc",
    "_then_sort",
    "_then_sort_desc",
    "_columns",
    "_limit",
    "_after",
    "_paged_from",
    "_complete",
];

/// The reserved parameters that select rows as filters do.
const SELECTING: [&str; 2] = ["_search", "_any_case"];

/// What a link says about a table and its rows.
#[derive(Debug, Default)]
pub(super) struct Link {
    pub(super) file: Option<String>,
    pub(super) table: Option<usize>,
    pub(super) edition: Option<String>,
    pub(super) filters: Vec<(String, String)>,
}

impl Link {
    /// Reads the URL of a dataset's or a specification's page on any node. Other text selects nothing.
    pub(super) fn read(text: &str) -> Result<Self, ToolError> {
        let url = text.trim().split('#').next().unwrap_or_default();
        let (path, query) = url.split_once('?').unwrap_or((url, ""));
        let Some(page) = page_below_id(path) else { return Ok(Self::default()) };

        let mut request = TableRequest::read(query)?;
        let mut link =
            Self { table: request.table, edition: request.take(EDITION), ..Self::default() };
        if let Some(name) = page.strip_prefix("file/") {
            link.file = Some(percent_decode_str(name).decode_utf8_lossy().into_owned());
            link.edition = request.take("edition");
            return Ok(link);
        }

        link.file = request.file;
        for (name, value) in request.rest {
            // A page's form sends its unused fields empty.
            let is_unused = value.is_empty() && !name.ends_with("null") && !name.ends_with("blank");
            let is_presentation = PRESENTATION.contains(&name.as_str())
                || name.ends_with("__sort")
                || is_grouping_parameter(&name);
            if is_unused || is_presentation {
                continue;
            }
            if name.starts_with('_') && !SELECTING.contains(&name.as_str()) {
                return Err(ToolError::invalid(
                    format!("the link's parameter {} cannot be applied", shown(&name)),
                    "give the id instead of the link, and state the selection as filters",
                ));
            }
            link.filters.push((name, value));
        }
        Ok(link)
    }
}

/// Returns the rest of a page's path, after the id of its dataset or specification.
fn page_below_id(path: &str) -> Option<&str> {
    let (_, rest) = path.split_once("/dataset/").or_else(|| path.split_once("/specification/"))?;
    let (id, page) = rest.split_once('/').unwrap_or((rest, ""));
    id.parse::<dela_protocol::id::EntityId>().is_ok().then_some(page)
}
