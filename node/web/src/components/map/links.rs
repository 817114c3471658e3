//! Builds the links of a figure: to another view of a map, and to the rows of a marker or a bar.
//!
//! Invariant: a link keeps the visitor's language, table and filters.

use dela_http::middleware::security_headers::STREETS;
use dela_http::request::table::TableRequest;
use dela_http::url;

use super::content::Target;
use super::view::View;
use crate::components::drill::{Drill, Parameter};

/// The parameter with the view.
pub(crate) const PARAMETER: &str = "_map";

/// The parameter with the row whose card is open.
pub(super) const PLACE: &str = "_place";

/// The page of a table, with its current parameters.
#[derive(Debug, Default)]
pub(crate) struct Links {
    /// The URL of the unfiltered table. It has a query.
    table: String,
    other_parameters: Vec<(String, String)>,
    /// The URL of the page with the map, if it has other parameters or another path.
    own: Option<String>,
    /// The URL of the same rows without grouping, if it is not `table`.
    rows: Option<String>,
    /// Whether the visitor has asked for streets.
    pub(crate) has_streets: bool,
    /// The `target` of the links that leave the figure.
    pub(crate) window: Option<&'static str>,
}

impl Links {
    pub(crate) fn new(language: &str, page: &str, table_request: &TableRequest) -> Self {
        let table_number = table_request.index().to_string();
        let mut table_pairs = vec![("lang", language)];
        if let Some(file) = table_request.file.as_deref() {
            table_pairs.push(("_file", file));
        }
        if table_request.index() > 0 {
            table_pairs.push(("_table", table_number.as_str()));
        }
        table_pairs.extend(table_request.non_empty_pairs().filter(|(name, _)| *name == "_edition"));

        let others = table_request
            .non_empty_pairs()
            .filter(|(name, _)| !["lang", "_edition", PARAMETER].contains(name));
        let other_parameters =
            others.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
        Self { table: url::with_query(page, table_pairs), other_parameters, ..Self::default() }
    }

    /// Links to a page whose URL already names the language and the table.
    pub(crate) fn to_page(page: &str) -> Self {
        Self { table: page.to_owned(), ..Self::default() }
    }

    /// Makes other views of the map open at this URL.
    pub(crate) fn at(self, own: String) -> Self {
        Self { own: Some(own), ..self }
    }

    fn table_url<'a>(
        &self,
        pairs: impl Iterator<Item = &'a (String, String)>,
        anchor: &str,
    ) -> String {
        append(&self.table, pairs, anchor)
    }

    /// Makes marks lead to the rows at this URL.
    pub(crate) fn with_rows_at(self, rows: String) -> Self {
        Self { rows: Some(rows), ..self }
    }

    /// Returns the URL of the figure with further parameters.
    fn figure_url(&self, added: &[Parameter], anchor: &str) -> String {
        match &self.own {
            Some(own) => append(own, added.iter(), anchor),
            None => self.table_url(self.other_parameters.iter().chain(added), anchor),
        }
    }

    fn map_url(
        &self,
        view: Option<View>,
        has_streets: bool,
        place: Option<u32>,
        anchor: &str,
    ) -> String {
        let mut added = Vec::new();
        if let Some(view) = view {
            added.push((PARAMETER.to_owned(), view.parameter()));
        }
        if has_streets {
            let (name, value) = STREETS;
            added.push((name.to_owned(), value.to_owned()));
        }
        if let Some(place) = place {
            added.push((PLACE.to_owned(), place.to_string()));
        }
        self.figure_url(&added, anchor)
    }

    /// Returns the URL of a view, or of the fitted one.
    pub(super) fn view(&self, view: Option<View>) -> String {
        self.map_url(view, self.has_streets, None, "map")
    }

    /// Like [`Self::view`], with the card of a row open, or with none.
    pub(super) fn card(&self, view: Option<View>, place: Option<u32>) -> String {
        self.map_url(view, self.has_streets, place, "map-view")
    }

    /// Returns the URL that shows the streets, or hides them if they are shown.
    pub(super) fn other_background(&self, view: Option<View>, place: Option<u32>) -> String {
        self.map_url(view, !self.has_streets, place, "map")
    }

    /// Returns the URL of the rows behind a mark.
    pub(crate) fn rows(&self, drill: &Drill) -> Option<String> {
        (!drill.selecting.is_empty()).then(|| self.rows_with(&drill.selecting))
    }

    pub(super) fn rows_with(&self, filters: &[Parameter]) -> String {
        append(self.rows.as_ref().unwrap_or(&self.table), filters.iter(), "result")
    }

    /// Returns the URL of the figure without a mark. An embed shows what its author chose.
    pub(crate) fn without(&self, drill: &Drill) -> Option<String> {
        if self.window.is_some() {
            return None;
        }
        let filter = drill.excluding.clone()?;
        Some(self.figure_url(&[filter], "result"))
    }

    pub(super) fn target(&self, target: &Target) -> String {
        match target {
            Target::Closer(view) => self.view(Some(*view)),
            // Nothing identifies the row, so the unfiltered table opens at it.
            Target::Rows { first, filters, .. } if filters.is_empty() => {
                self.table_url([("_after".to_owned(), first.to_string())].iter(), "rows")
            }
            Target::Rows { filters, .. } => {
                let is_replaced = |name: &str| filters.iter().any(|(filtered, _)| filtered == name);
                let unchanged = self
                    .other_parameters
                    .iter()
                    .filter(|(name, _)| name != "_after" && !is_replaced(name));
                self.table_url(unchanged.chain(filters), "rows")
            }
        }
    }
}

/// Adds parameters and an anchor to a URL that has a query.
fn append<'a>(page: &str, pairs: impl Iterator<Item = &'a Parameter>, anchor: &str) -> String {
    let query = url::query(pairs.map(|(name, value)| (name.as_str(), value.as_str())));
    format!("{page}{}{query}#{anchor}", if query.is_empty() { "" } else { "&" })
}
