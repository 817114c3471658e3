//! Builds the links of a map: to another view of it, and to the rows of a marker.
//!
//! Invariant: a link keeps the visitor's language, table and filters.

use dela_http::request::table::TableRequest;
use dela_http::url;

use super::content::Target;
use super::view::View;

/// The parameter with the view.
pub(crate) const PARAMETER: &str = "_map";

/// The page of a table, with its current parameters.
#[derive(Debug)]
pub(crate) struct Links {
    /// The URL of the unfiltered table. It has a query.
    table: String,
    kept: Vec<(String, String)>,
    /// The URL of the page with the map, if it has other parameters or another path.
    own: Option<String>,
    /// The `target` of the links that leave the map.
    pub(crate) window: Option<&'static str>,
}

impl Links {
    pub(crate) fn new(language: &str, page: &str, question: &TableRequest) -> Self {
        let number = question.index().to_string();
        let mut pairs = vec![("lang", language)];
        pairs.extend(question.file.as_deref().map(|file| ("_file", file)));
        pairs.extend((question.index() > 0).then_some(("_table", number.as_str())));
        pairs.extend(question.non_empty_pairs().filter(|(name, _)| *name == "_edition"));
        let kept = question
            .non_empty_pairs()
            .filter(|(name, _)| !["lang", "_edition", PARAMETER].contains(name));
        let kept = kept.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
        Self { table: url::with_query(page, pairs), kept, own: None, window: None }
    }

    /// Links to a page whose URL already names the language and the table.
    pub(super) fn to_page(page: &str) -> Self {
        Self { table: page.to_owned(), kept: Vec::new(), own: None, window: None }
    }

    /// Makes other views of the map open at this URL.
    pub(crate) fn at(self, own: String) -> Self {
        Self { own: Some(own), ..self }
    }

    fn with<'a>(&self, pairs: impl Iterator<Item = &'a (String, String)>, anchor: &str) -> String {
        let query = url::query(pairs.map(|(name, value)| (name.as_str(), value.as_str())));
        format!("{}{}{query}#{anchor}", self.table, if query.is_empty() { "" } else { "&" })
    }

    /// Returns the URL of a view, or of the fitted one.
    pub(super) fn view(&self, view: Option<View>) -> String {
        let added = view.map(|view| (PARAMETER.to_owned(), view.parameter()));
        if let Some(own) = &self.own {
            return added.map_or_else(
                || format!("{own}#map"),
                |(name, value)| format!("{own}&{}#map", url::query([(&*name, &*value)])),
            );
        }
        self.with(self.kept.iter().chain(&added), "map")
    }

    pub(super) fn target(&self, target: &Target) -> String {
        match target {
            Target::Closer(view) => self.view(Some(*view)),
            // Nothing identifies the row, so the unfiltered table opens at it.
            Target::Rows { first, filters, .. } if filters.is_empty() => {
                self.with([("_after".to_owned(), first.to_string())].iter(), "rows")
            }
            Target::Rows { filters, .. } => {
                let is_replaced = |name: &str| filters.iter().any(|(own, _)| own == name);
                let kept =
                    self.kept.iter().filter(|(name, _)| name != "_after" && !is_replaced(name));
                self.with(kept.chain(filters), "rows")
            }
        }
    }
}
