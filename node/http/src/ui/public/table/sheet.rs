//! A table with the parameters of its page, and the URLs and form fields that are built from them.
//!
//! Invariant: a link or form starts at the first row, unless it sets `_after` itself.

use dela_protocol::api::DatasetView;
use dela_tables::{Request, TableFile, Unanswerable, is_grouping_parameter};
use maud::{Markup, html};

use crate::api::files::Shared;
use crate::api::rows::Question;
use crate::ui::components::layout::Frame;
use crate::ui::components::visualisation::ChartOptions;
use crate::ui::public::dataset::files::table_page;
use crate::url;

/// The parameters that select a part of a result.
const PAGING: [&str; 3] = ["_after", "_limit", "_size"];

/// A table, and the query that a visitor has made on it.
pub(crate) struct Sheet {
    pub(crate) view: DatasetView,
    pub(crate) shared: Shared,
    pub(crate) table: TableFile,
    /// The parameters, without those of the chart.
    pub(crate) question: Question,
    pub(crate) chart: ChartOptions,
}

/// Returns whether a parameter sets the sort order.
pub(super) fn is_sort(name: &str) -> bool {
    matches!(name, "_sort" | "_sort_desc") || name.ends_with("__sort")
}

impl Sheet {
    /// Takes the chart's parameters out of a question.
    pub(crate) fn new(
        view: DatasetView,
        shared: Shared,
        table: TableFile,
        mut question: Question,
    ) -> Self {
        let chart = ChartOptions::take(&mut question);
        Self { view, shared, table, question, chart }
    }

    /// Returns the parameters, without the empty fields that forms submit.
    pub(super) fn asked(&self) -> impl Iterator<Item = (&str, &str)> {
        self.question.asked()
    }

    /// Parses the parameters.
    pub(crate) fn request(&self) -> Result<Request, Unanswerable> {
        self.table.request(self.asked().filter(|(name, _)| *name != "_edition"))
    }

    /// Returns the value of a parameter, or an empty text.
    pub(super) fn given(&self, name: &str) -> &str {
        self.asked().find(|(one, _)| *one == name).map_or("", |(_, value)| value)
    }

    /// Returns whether a parameter names a group or an aggregate.
    pub(super) fn is_grouping(&self, name: &str) -> bool {
        is_grouping_parameter(name) && self.table.fields().iter().all(|field| field.key() != name)
    }

    /// Returns whether a parameter means the same however the rows are grouped: it is the edition,
    /// the search, or a filter on one of the table's own columns.
    pub(super) fn selects_rows(&self, name: &str) -> bool {
        let is_on_result = name.rsplit_once("__").is_some_and(|(of, _)| self.is_grouping(of));
        let is_layout =
            is_sort(name) || PAGING.contains(&name) || name == "_columns" || name == "_col";
        !(is_on_result || is_layout || self.is_grouping(name))
    }

    /// Returns the path of the page, for the action of a form.
    pub(super) fn path(&self) -> String {
        format!("/dataset/{}/table", self.view.summary.id)
    }

    /// Returns the URL of this page with the parameters that `is_kept` accepts, and `added`.
    pub(super) fn link<'a>(
        &'a self,
        frame: &Frame,
        is_kept: impl Fn(&str, &str) -> bool,
        added: impl IntoIterator<Item = (&'a str, &'a str)>,
    ) -> String {
        let kept = self.asked().chain(self.chart.pairs());
        let kept = kept.filter(|(name, value)| *name != "_after" && is_kept(name, value));
        let page = table_page(frame, &self.view, &self.shared.name, self.question.table);
        let rest = url::query(kept.chain(added));
        if rest.is_empty() { page } else { format!("{page}&{rest}") }
    }

    /// Returns the hidden fields by which a form comes back to this table, and passes on `more`.
    pub(super) fn hidden_fields<'a>(
        &'a self,
        frame: &Frame,
        more: impl IntoIterator<Item = (&'a str, &'a str)>,
    ) -> Markup {
        let more = more.into_iter().filter(|(name, _)| *name != "_after");
        html! {
            input type="hidden" name="lang" value=(frame.language.tag());
            input type="hidden" name="_file" value=(self.shared.name);
            @if self.question.table > 0 { input type="hidden" name="_table" value=(self.question.table); }
            @for (name, value) in more { input type="hidden" name=(name) value=(value); }
        }
    }

    /// Returns the URL at which the API returns the whole result in a format.
    pub(super) fn api(&self, format: &str) -> String {
        self.api_with(format, &[])
    }

    /// The same with further options of the format.
    pub(super) fn api_with(&self, format: &str, options: &[(&str, &str)]) -> String {
        let number = self.question.table.to_string();
        let mut pairs = vec![("_file", self.shared.name.as_str())];
        if self.question.table > 0 {
            pairs.push(("_table", &number));
        }
        pairs.extend(self.asked().filter(|(name, _)| !PAGING.contains(name)));
        pairs.extend(options.iter().copied().chain([("_format", format)]));
        url::with_query(&format!("/api/v1/datasets/{}/rows", self.view.summary.id), pairs)
    }
}
