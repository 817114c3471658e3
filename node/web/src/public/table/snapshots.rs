//! The period that a page shows of a table whose parts are snapshots.
//!
//! Invariant: a page, map or embed has the rows of one period, unless its URL asks for others.

use dela_core::tables::OpenTable;
use dela_http::request::table::TableRequest;
use dela_tables::specification::columns::FILE;
use dela_tables::{Comparison, Filter, Query, QueryError, Request};
use maud::{Html, html};

use super::sheet::TableView;
use crate::components::layout::Frame;
use crate::i18n::{general, multi_file as msg};

/// The parameter with the period to show, or with [`ALL`].
pub(super) const PERIOD: &str = "_period";
const ALL: &str = "all";

/// The periods of a table, and the one that is shown.
pub(crate) struct Snapshots {
    /// The key of the column with the periods.
    column: String,
    /// The parameter that selects one of its values.
    parameter: String,
    /// The latest is last.
    periods: Vec<String>,
    shown: Shown,
}

#[derive(PartialEq, Eq)]
enum Shown {
    /// The latest period, because the URL chooses none.
    Latest,
    Chosen(String),
    All,
    /// Those that the URL's own filters and groups select.
    Queried,
}

impl Snapshots {
    /// Returns `None` unless the table's parts are snapshots. It reads the disk.
    pub(super) fn new(
        table: &OpenTable,
        table_request: &TableRequest,
    ) -> Result<Option<Self>, QueryError> {
        let Some(field) = table.snapshot_column() else { return Ok(None) };
        let (period_parameters, others): (Vec<_>, Vec<_>) =
            table_request.rest.iter().partition(|(name, _)| name == PERIOD);

        // A query that filters or groups by period or by file is not limited to the latest period.
        let is_period_or_file = |column: &str| {
            table.field(column).is_some_and(|named| [field.key(), FILE].contains(&named.key()))
        };
        let uses_periods = |(name, value): &&(String, String)| {
            table.request([(name.as_str(), value.as_str())]).is_ok_and(|request: Request| {
                request.query.filters.iter().any(|filter| is_period_or_file(&filter.column))
                    || request.groups.iter().any(|group| is_period_or_file(&group.column))
            })
        };
        let shown = match period_parameters.last().map(|(_, period)| period.as_str()) {
            Some(ALL) => Shown::All,
            Some(period) if !period.is_empty() => Shown::Chosen(period.to_owned()),
            _ if others.iter().any(uses_periods) => Shown::Queried,
            _ => Shown::Latest,
        };
        Ok(Some(Self {
            column: field.key().to_owned(),
            parameter: format!("{}__exact", field.key()),
            periods: table.snapshot_periods()?,
            shown,
        }))
    }

    fn period(&self) -> Option<&str> {
        match &self.shown {
            Shown::Latest => self.periods.last().map(String::as_str),
            Shown::Chosen(period) => Some(period),
            Shown::All | Shown::Queried => None,
        }
    }

    /// Returns the name and the value of the filter that selects the shown period.
    pub(super) fn filter(&self) -> Option<(&str, &str)> {
        Some((&self.parameter, self.period()?))
    }

    /// Removes the shown period from the query of a chart, so that a line can cover all periods. Any
    /// other chart takes the latest by itself. `along` is the axis that the reader has chosen.
    pub(super) fn widen(&self, query: &mut Query, along: Option<&str>) {
        if self.shown == Shown::Latest || along == Some(&self.column) {
            let selects_shown_period = |filter: &Filter| {
                filter.column == self.column
                    && filter.comparison == Comparison::Exact
                    && Some(filter.value.as_str()) == self.period()
            };
            query.filters.retain(|filter| !selects_shown_period(filter));
        }
    }

    /// States which period is shown, in a form that chooses another at `action`.
    pub(crate) fn form(&self, frame: &Frame, sheet: &TableView, action: &str) -> Html {
        let is_replaced = |name: &str| {
            let suffix = name.strip_prefix(&self.column);
            let names_column = suffix.is_some_and(|rest| rest.is_empty() || rest.starts_with("__"));
            name == PERIOD || (names_column && !sheet.is_grouping(name))
        };
        let kept = sheet.non_empty_pairs().filter(|(name, _)| !is_replaced(name));
        let selected = self.period().unwrap_or(sheet.parameter(&self.parameter));

        html! {
            form.periods method="get" action=(action) {
                (sheet.hidden_fields(frame, kept.chain(sheet.chart.pairs())))
                p {
                    (frame.text(msg::SNAPSHOTS)) " "
                    @match &self.shown {
                        Shown::Latest => { (frame.text(msg::LATEST_SHOWN)) " " strong { (selected) } "." }
                        Shown::Chosen(period) => { (frame.text(msg::ONLY)) " " strong { (super::truncate(period)) } "." }
                        Shown::All => { (frame.text(msg::ALL_SHOWN)) }
                        Shown::Queried => {}
                    }
                }
                label for="period" { (frame.text(msg::PERIOD)) }
                select #period name=(PERIOD) {
                    option value=(ALL) { (frame.text(msg::ALL_PERIODS)) }
                    @for period in self.periods.iter().rev() {
                        option value=(period) selected[period == selected] { (period) }
                    }
                }
                button.button.second type="submit" { (frame.text(general::SHOW)) }
            }
        }
    }
}
