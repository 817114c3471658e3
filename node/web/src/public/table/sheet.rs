//! A table with the parameters of its page, and the URLs and form fields that are built from them.
//!
//! Invariant: a link or form starts at the first row, unless it sets `_after` itself.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use dela_core::combined::CombinedTable;
use dela_core::tables::{Conditions, OpenTable};
use dela_http::error::ApiResult;
use dela_http::middleware::security_headers::STREETS;
use dela_http::request::table::{COMPLETE, EDITION, STRICT, TableRequest};
use dela_http::tables::urls::{Extent, download};
use dela_http::url;
use dela_tables::specification::columns;
use dela_tables::{Field, Filter, Kind, Query, Request, Unanswerable, is_grouping_parameter};
use maud::{Html, html};

use super::snapshots::{PERIOD, Snapshots};
use super::{combined, truncate};
use crate::components::aggregate;
use crate::components::layout::Frame;
use crate::components::visualisation::ChartOptions;
use crate::components::visualisation::home::Home;
use crate::i18n::language::Language;
use crate::i18n::specification as msg;
use crate::i18n::{general, multi_file};
use crate::public::dataset::decimals::Decimals;

/// The parameters that select a part of a result.
const PAGING: [&str; 3] = ["_after", "_limit", "_size"];

/// The parameter by which the sort form reverses `_sort`. A form cannot rename it to `_sort_desc`.
const ORDER: &str = "_order";

/// The parameter with the second column to sort by, and the one by which its form reverses it.
pub(super) const THEN_SORT: &str = "_then_sort";
pub(super) const THEN_ORDER: &str = "_then_order";

/// A table, and the query that a visitor has made on it.
pub(crate) struct TableView {
    /// The path of the page.
    path: String,
    /// The keys of the columns that the page neither shows nor offers, unless the URL names them.
    hidden: BTreeSet<String>,
    pub(crate) language: Language,
    pub(crate) table: OpenTable,
    /// The parameters, without the conditions and those of the chart.
    pub(crate) table_request: TableRequest,
    pub(crate) conditions: Conditions,
    pub(crate) chart: ChartOptions,
    /// Set if the table's parts are snapshots.
    pub(crate) snapshots: Option<Snapshots>,
    pub(super) decimals: Decimals,
    /// The position in the result of the row that is opened.
    pub(super) open_row: Option<usize>,
    /// The municipality whose site this is.
    pub(crate) home: Option<Home>,
    /// Whether the visitor has asked for streets. Forms keep that, but links that may be shared do not.
    pub(crate) has_streets: bool,
    /// The values for queries, by the names and values of parameters with numbers that were typed
    /// in the page's notation. Links and forms keep them as typed.
    translated: BTreeMap<(String, String), String>,
}

/// Returns whether a parameter selects columns.
pub(super) fn is_column_choice(name: &str) -> bool {
    matches!(name, "_columns" | "_col")
}

/// Returns whether a parameter sets the sort order.
pub(crate) fn is_sort(name: &str) -> bool {
    matches!(name, "_sort" | "_sort_desc" | THEN_SORT | "_then_sort_desc")
        || name.ends_with("__sort")
}

/// Turns the orders that the sort forms send into the parameters of a descending sort.
fn apply_sort_orders(table_request: &mut TableRequest) {
    for (order, sort) in [(ORDER, "_sort"), (THEN_ORDER, THEN_SORT)] {
        if table_request.take(order).is_some_and(|order| order == "desc") {
            for (name, _) in table_request.rest.iter_mut().filter(|(name, _)| name == sort) {
                name.push_str("_desc");
            }
        }
    }
}

/// Maps each parameter with numbers in the page's notation to its value in the file's notation.
fn translate_numbers(
    decimals: &Decimals,
    table: &OpenTable,
    table_request: &TableRequest,
) -> ApiResult<BTreeMap<(String, String), String>> {
    // Only the last search counts, and each one costs queries.
    let last_search = table_request.non_empty_pairs().filter(|(name, _)| *name == "_search").last();
    let others = table_request.non_empty_pairs().filter(|(name, _)| *name != "_search");

    let mut translated = BTreeMap::new();
    for (name, value) in others.chain(last_search) {
        if let Some(translation) = decimals.translate(table, (name, value))? {
            translated.insert((name.to_owned(), value.to_owned()), translation);
        }
    }
    Ok(translated)
}

impl TableView {
    pub(crate) fn new(
        path: String,
        table: OpenTable,
        mut table_request: TableRequest,
        language: Language,
    ) -> ApiResult<Self> {
        apply_sort_orders(&mut table_request);

        let mut open_row = table_request.take(super::opened::OPEN).and_then(|row| row.parse().ok());
        if table_request.take(super::PAGED_FROM).is_some_and(|pin| pin != super::paging_pin(&table))
        {
            // The rows of the previous page are gone, so the visitor starts from the first page.
            table_request.take("_after");
            open_row = None;
        }

        let conditions = table_request.take_conditions(Some(&table))?;
        table.require(&conditions)?;
        let mut chart = ChartOptions::take(&mut table_request);
        let mut hidden = BTreeSet::new();
        if table.combined().is_some() {
            hidden = combined::hidden_columns(&table)?;
        } else {
            // The measure of a comparison is an aggregate, which stays whole.
            chart.split_measure(&table);
        }

        let decimals = Decimals::of_table(language, &table)?;
        let translated = translate_numbers(&decimals, &table, &table_request)?;
        Ok(Self {
            snapshots: Snapshots::new(&table, &table_request)?,
            path,
            hidden,
            language,
            table,
            table_request,
            conditions,
            chart,
            decimals,
            open_row,
            home: None,
            has_streets: false,
            translated,
        })
    }

    /// Makes the sheet of a dataset's table. It reads the disk.
    pub(crate) fn of_dataset(
        table: OpenTable,
        table_request: TableRequest,
        language: Language,
    ) -> ApiResult<Self> {
        let path = table.dataset().map(|id| format!("/dataset/{id}/table"));
        Self::new(path.unwrap_or_default(), table, table_request, language)
    }

    /// Makes the sheet of a combined table, for the page at `path`. It reads the disk.
    pub(crate) fn of_combined(
        source: Arc<CombinedTable>,
        path: String,
        mut table_request: TableRequest,
        language: Language,
    ) -> ApiResult<Self> {
        // It has no files or editions of its own.
        table_request.file = None;
        table_request.table = None;
        table_request.rest.retain(|(name, _)| name != "_edition");
        Self::new(path, source.into(), table_request, language)
    }

    /// Returns the combined table, if it is one.
    pub(crate) fn combined(&self) -> Option<&CombinedTable> {
        self.table.combined().map(Arc::as_ref)
    }

    /// Returns the name of the file or the title of the specification.
    pub(super) fn name(&self) -> &str {
        self.table.name().unwrap_or(multi_file::LIKE_FILES.text(self.language))
    }

    /// Returns the columns that the page shows and offers.
    pub(crate) fn fields(&self) -> impl Iterator<Item = &Field> {
        self.table.fields().iter().filter(|field| !self.hidden.contains(field.key()))
    }

    /// Returns the specification's columns that are hidden because no row has a value in them.
    pub(super) fn empty_fields(&self) -> impl Iterator<Item = &Field> {
        self.table.fields().iter().filter(|field| {
            self.hidden.contains(field.key()) && !columns::ALL.contains(&field.key())
        })
    }

    /// Returns a column's title, or else its key.
    pub(crate) fn title(&self, field: &Field) -> String {
        let built_in_title = match self.combined() {
            Some(source) => combined::column_title(source, field.key()),
            None if self.table.is_merged() && field.key() == columns::FILE => Some(general::FILE),
            None => None,
        };
        match built_in_title {
            Some(title) => title.text(self.language).to_owned(),
            None => truncate(field.column().title().unwrap_or(field.key())),
        }
    }

    /// Returns the name of a column in filters and captions. A file's columns keep their keys, and
    /// those of a combined table have their titles.
    pub(crate) fn label(&self, key: &str) -> String {
        let has_title = self.combined().is_some() || key == columns::FILE;
        if has_title && let Some(field) = self.table.field(key) {
            return self.title(field);
        }
        key.to_owned()
    }

    /// Returns a value as people read it. A combined table stores yes and no as `true` and `false`.
    pub(crate) fn wording<'a>(&self, field: &Field, value: &'a str) -> &'a str {
        match (self.table.is_merged(), field.column().kind(), value) {
            (true, Kind::Boolean, "true") => msg::YES.text(self.language),
            (true, Kind::Boolean, "false") => msg::NO.text(self.language),
            _ => value,
        }
    }

    /// Gives a filter's column or aggregate its name for people.
    pub(crate) fn labelled(&self, request: &Request, filter: &Filter) -> Filter {
        let field = self.table.field(&filter.column);
        let value = field.map_or(&*filter.value, |it| self.wording(it, &filter.value)).to_owned();
        let filter = Filter { column: self.label(&filter.column), value, ..*filter };
        aggregate::with_name(self.language, &self.table, request, filter)
    }

    /// Returns the query of a request, with names for people in its filters.
    pub(crate) fn labelled_query(&self, request: &Request) -> Query {
        Query {
            filters: request.query.filters.iter().map(|it| self.labelled(request, it)).collect(),
            ..request.query.clone()
        }
    }

    /// Returns the path below which its figure is embedded and downloaded. The result of an SQL query
    /// has none, because a visitor could put any figures in the publisher's name.
    pub(crate) fn quote_path(&self) -> Option<&str> {
        self.table.sql().is_none().then(|| self.path.strip_suffix("/table").unwrap_or(&self.path))
    }

    /// Returns the parameters, without the empty fields that forms submit.
    pub(crate) fn non_empty_pairs(&self) -> impl Iterator<Item = (&str, &str)> {
        self.table_request.non_empty_pairs()
    }

    /// Returns the parameters, with their numbers in the notation of the file, and with the shown
    /// snapshot as a filter.
    fn query_pairs(&self) -> impl Iterator<Item = (&str, &str)> {
        let pairs = self.non_empty_pairs().filter(|(name, _)| !self.chooses_period(name));
        let pairs = pairs.map(|(name, value)| {
            let translated = self.translated.get(&(name.to_owned(), value.to_owned()));
            (name, translated.map_or(value, String::as_str))
        });
        pairs.chain(self.snapshots.as_ref().and_then(Snapshots::filter))
    }

    fn chooses_period(&self, name: &str) -> bool {
        name == PERIOD && self.snapshots.is_some()
    }

    /// Returns the filters and the search that select the rows of a list's chart.
    pub(crate) fn charted(&self, listed: &Query) -> Query {
        let Query { filters, search, .. } = listed.clone();
        let mut query = Query { filters, search, limit: usize::MAX, ..Query::default() };
        if let Some(snapshots) = &self.snapshots {
            snapshots.widen(&mut query, self.chart.wish().along);
        }
        query
    }

    /// Rewrites the URL of this page for the link to the other language, in which a typed `1,250`
    /// would be another number.
    pub(crate) fn for_other_language(&self, here: &str) -> String {
        let (path, query) = here.split_once('?').unwrap_or((here, ""));
        let rewrite = |(name, value): (String, String)| {
            let neutral = self.decimals.neutral_limit((&name, &value));
            let neutral =
                neutral.or_else(|| self.translated.get(&(name.clone(), value.clone())).cloned());
            (name, neutral.unwrap_or(value))
        };
        let pairs: Vec<_> =
            form_urlencoded::parse(query.as_bytes()).into_owned().map(rewrite).collect();
        url::with_query(path, pairs.iter().map(|(name, value)| (name.as_str(), value.as_str())))
    }

    /// Parses the parameters.
    pub(crate) fn request(&self) -> Result<Request, Unanswerable> {
        // A parameter without a value may be an unknown aggregate.
        let without_value = self.table_request.rest.iter().filter(|(name, value)| {
            let tests_for_blanks = name.ends_with("null") || name.ends_with("blank");
            let is_known =
                tests_for_blanks || self.chooses_period(name) || is_grouping_parameter(name);
            value.is_empty() && !is_known
        });
        let without_value = without_value.map(|(name, _)| (name.as_str(), ""));
        self.table.request(
            self.query_pairs().chain(without_value).filter(|(name, _)| *name != "_edition"),
        )
    }

    /// Returns whether a filter tests a column.
    pub(crate) fn filters_by(&self, key: &str) -> bool {
        self.request().is_ok_and(|it| it.query.filters.iter().any(|filter| filter.column == key))
    }

    /// Returns the value of a parameter, or an empty text.
    pub(crate) fn parameter(&self, name: &str) -> &str {
        self.non_empty_pairs().find(|(one, _)| *one == name).map_or("", |(_, value)| value)
    }

    /// Returns whether a parameter names a group or an aggregate.
    pub(super) fn is_grouping(&self, name: &str) -> bool {
        is_grouping_parameter(name) && self.table.fields().iter().all(|field| field.key() != name)
    }

    /// Returns whether a parameter means the same however the rows are grouped: it is the edition,
    /// the search, or a filter on one of the table's own columns.
    pub(crate) fn selects_rows(&self, name: &str) -> bool {
        let is_on_result = name.rsplit_once("__").is_some_and(|(of, _)| self.is_grouping(of));
        let is_layout = is_sort(name) || PAGING.contains(&name) || is_column_choice(name);
        !(is_on_result || is_layout || self.is_grouping(name))
    }

    /// Returns the path of the page, for the action of a form.
    pub(crate) fn path(&self) -> &str {
        &self.path
    }

    /// Returns the parameters that every link keeps: those that choose the table among its dataset's, or
    /// its SQL query, and the conditions.
    fn identifying_parameters(&self) -> Vec<(String, String)> {
        let mut pairs = self.table.sql().map_or_default(|sql| sql.query.parameters());
        if let Some(name) = self.table.link_name() {
            pairs.push(("_file".to_owned(), name.to_owned()));
            pairs.extend(
                self.table_request.table.map(|index| ("_table".to_owned(), index.to_string())),
            );
        }

        let Conditions { is_complete, is_strict, .. } = self.conditions;
        for (name, is_set) in [(COMPLETE, is_complete), (STRICT, is_strict)] {
            if is_set {
                pairs.push((name.to_owned(), "true".to_owned()));
            }
        }
        pairs
    }

    /// Returns the URL of this page with the parameters that `is_kept` accepts, and `added`.
    pub(crate) fn link<'a>(
        &'a self,
        frame: &Frame,
        is_kept: impl Fn(&str, &str) -> bool,
        added: impl IntoIterator<Item = (&'a str, &'a str)>,
    ) -> String {
        self.link_to(&self.path, frame, is_kept, added)
    }

    /// Returns the URL of this page with all its parameters, and `added`.
    pub(crate) fn link_with<'a>(
        &'a self,
        frame: &Frame,
        added: impl IntoIterator<Item = (&'a str, &'a str)>,
    ) -> String {
        self.link(frame, |_, _| true, added)
    }

    /// Like [`Self::link`], for the table's page at `path`.
    pub(crate) fn link_to<'a>(
        &'a self,
        path: &str,
        frame: &Frame,
        is_kept: impl Fn(&str, &str) -> bool,
        added: impl IntoIterator<Item = (&'a str, &'a str)>,
    ) -> String {
        // The options of the comparison would be filters on another page.
        let applies_at_path =
            |name: &str| path.starts_with(&self.path) || !matches!(name, "_as" | "_similar_to");
        let kept = self
            .non_empty_pairs()
            .chain(self.chart.pairs().filter(|(name, _)| applies_at_path(name)));
        let kept = kept.filter(|(name, value)| *name != "_after" && is_kept(name, value));

        let identity = self.identifying_parameters();
        let mut pairs = vec![("lang", frame.language.tag())];
        pairs.extend(identity.iter().map(|(name, value)| (name.as_str(), value.as_str())));
        let page = url::with_query(path, pairs);
        let query = url::query(kept.chain(added));
        if query.is_empty() { page } else { format!("{page}&{query}") }
    }

    /// Returns the URL that cites the result, at a page of its dataset such as `table` or `embed`. The
    /// parameters in `added` replace the page's own.
    pub(super) fn cited_link(
        &self,
        page: &str,
        frame: &Frame,
        added: &[(String, String)],
    ) -> Option<String> {
        let is_kept =
            |name: &str| name != EDITION && added.iter().all(|(replaced, _)| replaced != name);
        let own_pairs = self.non_empty_pairs().chain(self.chart.pairs());
        let mut query: Vec<_> = own_pairs.filter(|(name, _)| is_kept(name)).collect();
        query.extend(added.iter().map(|(name, value)| (name.as_str(), value.as_str())));
        let (dataset, cited) = self.table.cite(query.iter().copied())?;

        let mut identity = Vec::from(cited.parameters());
        identity
            .extend(self.identifying_parameters().into_iter().filter(|(name, _)| name != "_file"));
        let identity = identity.iter().map(|(name, value)| (name.as_str(), value.as_str()));
        let pairs = [("lang", frame.language.tag())].into_iter().chain(identity).chain(query);
        Some(url::with_query(&format!("/dataset/{dataset}/{page}"), pairs))
    }

    /// Returns the hidden fields by which a form comes back to this table, and passes on `more`.
    pub(crate) fn hidden_fields<'a>(
        &'a self,
        frame: &Frame,
        more: impl IntoIterator<Item = (&'a str, &'a str)>,
    ) -> Html {
        let more = more.into_iter().filter(|(name, _)| *name != "_after");
        html! {
            input type="hidden" name="lang" value=(frame.language.tag());
            @for (name, value) in self.identifying_parameters() { input type="hidden" name=(name) value=(value); }
            @if self.has_streets { input type="hidden" name=(STREETS.0) value=(STREETS.1); }
            @for (name, value) in more { input type="hidden" name=(name) value=(value); }
        }
    }

    /// Returns the URL at which the API returns the result in a format, with further `options`.
    pub(crate) fn download(
        &self,
        format: &str,
        options: &[(&str, &str)],
        extent: Extent,
    ) -> String {
        let identity = self.identifying_parameters();
        let mut pairs: Vec<(&str, &str)> =
            identity.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
        pairs.extend(self.query_pairs().filter(|(name, _)| !PAGING.contains(name)));
        pairs.extend(options.iter().copied());

        let rows = match (self.table.dataset(), self.combined()) {
            (Some(dataset), _) => format!("/api/v1/datasets/{dataset}/rows"),
            (_, Some(source)) => format!("/api/v1/specifications/{}/rows", source.specification.id),
            (None, None) => dela_http::paths::SQL.to_owned(),
        };
        download(&rows, format, &pairs, extent)
    }
}
