//! The cross-table of a result with two groupings.
//!
//! Invariant: each total is the answer to a query of its own, so an average or a median is that of the
//! rows. A total that would add unlike things is left out.

use std::collections::HashMap;

use dela_core::basis::period_names;
use dela_core::tables::{Answer, TableError};
use dela_tables::{
    Aggregate, Field, Function, GroupBy, Kind, Query, Request, Warning, WarningCode,
};
use maud::{Html, html};

use super::caption::selection;
use crate::components::aggregate::{self, plain_number};
use crate::components::data_table::{Cell, Column, DataTable, Flow};
use crate::components::drill::Drill;
use crate::components::layout::Frame;
use crate::components::map::Links;
use crate::i18n::language::{Language, Localised as _};
use crate::i18n::reading::EMPTY;
use crate::i18n::{general, groups as msg, multi_file, picture};
use crate::public::table::cells::aggregate_text;
use crate::public::table::listing::{GROUPS_BYTES_MAX, Listing};
use crate::public::table::sheet::TableView;
use crate::public::table::{keep_refusal, truncate};

/// The most columns: five years of months.
const COLUMNS_MAX: usize = 60;

/// The most cells and rows on a page, which keep it below 100 kB. The download has all.
const CELLS_SHOWN_MAX: usize = 900;
const ROWS_SHOWN_MAX: usize = 50;

/// The most cells of a whole cross-table.
const CELLS_MAX: usize = 500_000;

/// The longest value that a heading links to.
const LINKED_BYTES_MAX: usize = 300;

/// The warnings that a total adds things that do not belong together.
const MEANINGLESS: [WarningCode; 3] =
    [WarningCode::MixedCategories, WarningCode::SumOverPeriods, WarningCode::IncludesTotals];

/// The value of one group.
#[derive(Clone)]
struct Amount {
    shown: String,
    /// The number with all its digits, and a decimal point.
    plain: String,
    is_incomplete: bool,
}

/// A row or a column.
struct Heading {
    value: String,
    label: String,
    drill: Drill,
    total: Option<Amount>,
}

/// The groups of one query, each with its values of the grouping columns.
struct GroupedAmounts {
    groups: Vec<(Vec<String>, Option<Amount>)>,
    is_meaningful: bool,
}

pub(crate) struct CrossTable {
    title: String,
    details: String,
    /// The name of the column that the rows are grouped by.
    corner: String,
    total_name: &'static str,
    rows: Vec<Heading>,
    columns: Vec<Heading>,
    cells: HashMap<(usize, usize), Amount>,
    total: Option<Amount>,
}

/// The request of a cross-table, without its groups.
struct Source<'a> {
    sheet: &'a TableView,
    listing: &'a Listing,
    aggregate: &'a Aggregate,
}

impl Source<'_> {
    fn is_time(&self, group: &GroupBy) -> bool {
        self.sheet.table.field(&group.column).is_some_and(Field::is_time)
    }

    /// Returns `None` if the groups are too many. Those by one column that is no time come largest first.
    fn grouped_amounts(&self, groups: &[&GroupBy]) -> Result<Option<GroupedAmounts>, TableError> {
        let Query { filters, search, .. } = self.listing.request.query.clone();
        let is_ranked = matches!(groups, [only] if !self.is_time(only));
        let descends = true;
        let sort = is_ranked.then(|| (self.aggregate.key(), descends));
        let mut request =
            Request::from(Query { filters, search, sort, limit: usize::MAX, ..Query::default() });
        request.groups = groups.iter().copied().cloned().collect();
        request.aggregates = vec![self.aggregate.clone()];
        let answer = keep_refusal(self.sheet.table.answer(&request, &self.sheet.conditions))?;
        let Ok(answer) = answer else { return Ok(None) };

        // Totals are hidden if this query gets a warning against them that the page's own query
        // lacks.
        let is_new_doubt = |warning: &Warning| {
            warning.is_any_of(&MEANINGLESS) && !self.listing.warns_like(warning)
        };
        let is_meaningful = !answer.warnings().iter().any(is_new_doubt);
        let Answer { cursor, .. } = answer;
        let Some(measure) = cursor.fields().get(groups.len()).cloned() else { return Ok(None) };
        let Some(batch) = cursor.into_batch(GROUPS_BYTES_MAX)? else { return Ok(None) };

        // A row has the values of the grouping columns, and then the aggregate.
        let read_group = |row: usize| {
            let mut values: Vec<String> = batch.table().row(row).map(str::to_owned).collect();
            let cell = values.pop().unwrap_or_default();
            let is_incomplete =
                batch.places().get(row).is_some_and(|place| measure.is_incomplete_at(*place));
            let amount = match (
                aggregate_text(self.sheet, &measure, &cell),
                plain_number(&measure, &cell),
            ) {
                (Some(shown), Some(plain)) => Some(Amount { shown, plain, is_incomplete }),
                _ => None,
            };
            (values, amount)
        };
        let groups = (0..batch.table().rows()).map(read_group).collect();
        Ok(Some(GroupedAmounts { groups, is_meaningful }))
    }

    fn headings(&self, group: &GroupBy) -> Result<Option<Vec<Heading>>, TableError> {
        let Some(field) = self.sheet.table.field(&group.column) else { return Ok(None) };
        let Some(GroupedAmounts { groups, is_meaningful }) = self.grouped_amounts(&[group])? else {
            return Ok(None);
        };
        let heading = |(values, total): (Vec<String>, Option<Amount>)| {
            let value = values.concat();
            let label = match value.trim() {
                "" => EMPTY.text(self.sheet.language),
                filled => self.sheet.wording(field, filled),
            };
            let is_linked = value.len() <= LINKED_BYTES_MAX;
            Heading {
                label: label.to_owned(),
                drill: if is_linked {
                    aggregate::drill(field, group, &value)
                } else {
                    Drill::default()
                },
                total: if is_meaningful { total } else { None },
                value,
            }
        };
        Ok(Some(groups.into_iter().map(heading).collect()))
    }

    fn group_name(&self, group: &GroupBy) -> String {
        match (group.period, self.sheet.table.field(&group.column)) {
            (Some(period), _) => {
                aggregate::period_name(period).text(self.sheet.language).to_owned()
            }
            (None, Some(field)) => self.sheet.title(field),
            (None, None) => truncate(&group.column),
        }
    }

    fn details(&self) -> String {
        let Self { sheet, listing, .. } = *self;
        let language = sheet.language;
        let query = sheet.labelled_query(&listing.request);
        let mut sentences = Vec::from_iter(selection(language, &[], Some(&query)));
        if !listing.days.is_empty() {
            let label = multi_file::PERIODS.text(language);
            sentences.push(format!("{label} {}.", period_names(&listing.days)));
        }
        let rows = language.number(listing.matching_rows as u64);
        let label = picture::RESTS_ON.text(language);
        sentences.push(format!("{label} {rows} {}.", general::ROWS.text(language)));
        sentences.join(" ")
    }
}

/// Returns the column of a result that its cross-table would show, if it can have one.
pub(crate) fn measure(listing: &Listing) -> Option<&Field> {
    let Request { query, groups, aggregates, .. } = &listing.request;
    // A filter on an aggregate would leave out cells that the totals include.
    let filters_groups = query
        .filters
        .iter()
        .any(|filter| aggregates.iter().any(|aggregate| aggregate.key() == filter.column));
    if groups.len() != 2 || filters_groups {
        return None;
    }
    let sorted_by = query.sort.as_ref().map(|(column, _)| column.as_str());
    let is_amount =
        |field: &&Field| field.aggregate().is_some() && field.column().kind() == Kind::Number;
    // The amount that the result is sorted by goes before the first.
    listing.fields.iter().filter(is_amount).min_by_key(|field| Some(field.key()) != sorted_by)
}

impl CrossTable {
    /// Returns `None` unless a result has two groupings, of which one has few values. It reads the disk.
    pub(crate) fn new(sheet: &TableView, listing: &Listing) -> Result<Option<Self>, TableError> {
        let Some(measure) = measure(listing) else { return Ok(None) };
        let (Some(aggregate), [first, second]) = (measure.aggregate(), &*listing.request.groups)
        else {
            return Ok(None);
        };
        let source = Source { sheet, listing, aggregate };
        let (Some(mut rows), Some(mut columns)) =
            (source.headings(first)?, source.headings(second)?)
        else {
            return Ok(None);
        };

        // Time runs across, if it fits.
        let mut row_group = first;
        let mut column_group = second;
        let has_time_down = source.is_time(first) && !source.is_time(second);
        if columns.len() > COLUMNS_MAX || (has_time_down && rows.len() <= COLUMNS_MAX) {
            core::mem::swap(&mut rows, &mut columns);
            core::mem::swap(&mut row_group, &mut column_group);
        }
        if columns.len() > COLUMNS_MAX || rows.len() * columns.len() > CELLS_MAX {
            return Ok(None);
        }
        let Some(amounts) = source.grouped_amounts(&[row_group, column_group])? else {
            return Ok(None);
        };
        let ungrouped = source.grouped_amounts(&[])?.filter(|amounts| amounts.is_meaningful);
        let total =
            ungrouped.and_then(|mut amounts| amounts.groups.pop()).and_then(|(_, total)| total);

        let language = sheet.language;
        let name = aggregate::name(language, &sheet.table, aggregate);
        let unit = measure.column().unit().map(|unit| format!(" ({})", truncate(unit)));
        let adds_up = matches!(aggregate.function, Function::Sum | Function::Count);
        Ok(Some(Self {
            title: format!(
                "{name}{} {} {} {} {}",
                unit.filter(|unit| !name.contains(unit)).unwrap_or_default(),
                picture::BY.text(language),
                source.group_name(row_group),
                general::AND.text(language),
                source.group_name(column_group)
            ),
            details: source.details(),
            corner: source.group_name(row_group),
            total_name: if adds_up { msg::TOTAL } else { msg::ALL }.text(language),
            cells: cells_by_position(amounts, &rows, &columns),
            total,
            rows,
            columns,
        }))
    }

    fn rows_shown(&self) -> usize {
        (CELLS_SHOWN_MAX / self.columns.len().max(1)).min(ROWS_SHOWN_MAX).min(self.rows.len())
    }

    /// Returns how many rows it takes on a page, with its headings and totals.
    pub(crate) fn height_in_rows(&self) -> usize {
        self.rows_shown() + 2
    }

    /// Returns its title and the sentences below it.
    pub(crate) fn texts(&self, language: Language) -> (String, String) {
        let mut details = self.details.clone();
        if self.rows_shown() < self.rows.len() {
            details = format!(
                "{details} {} {} {} {}. {}",
                msg::ROWS_SHOWN.text(language),
                self.rows_shown(),
                general::OF.text(language),
                language.number(self.rows.len() as u64),
                msg::TOTALS_HAVE_ALL.text(language)
            );
        }
        (self.title.clone(), details)
    }

    fn has_row_totals(&self) -> bool {
        self.rows.iter().any(|row| row.total.is_some())
    }

    /// Returns the amounts of a row, with its total first.
    fn row_amounts(&self, row: usize) -> Vec<Option<&Amount>> {
        let total = self.rows.get(row).and_then(|heading| heading.total.as_ref());
        let cells = (0..self.columns.len()).map(|column| self.cells.get(&(row, column)));
        self.has_row_totals().then_some(total).into_iter().chain(cells).collect()
    }

    fn column_totals(&self) -> Option<Vec<Option<&Amount>>> {
        if self.columns.iter().all(|column| column.total.is_none()) {
            return None;
        }
        let totals = self.columns.iter().map(|column| column.total.as_ref());
        let corner = self.has_row_totals().then_some(self.total.as_ref());
        Some(corner.into_iter().chain(totals).collect())
    }

    /// Returns all its numbers below their headings, with the decimal mark of a language.
    pub(crate) fn numbers(&self, language: Language) -> Vec<Vec<String>> {
        let decimal_mark = language.decimal_mark().to_string();
        let to_line = |label: &str, amounts: Vec<Option<&Amount>>| {
            let number = |amount: Option<&Amount>| {
                amount.map(|amount| amount.plain.replace('.', &decimal_mark))
            };
            let numbers = amounts.into_iter().map(|amount| number(amount).unwrap_or_default());
            [label.to_owned()].into_iter().chain(numbers).collect()
        };

        let mut headings = vec![self.corner.clone()];
        if self.has_row_totals() {
            headings.push(self.total_name.to_owned());
        }
        headings.extend(self.columns.iter().map(|column| column.label.clone()));

        let mut lines = vec![headings];
        lines.extend(
            self.rows
                .iter()
                .enumerate()
                .map(|(index, row)| to_line(&row.label, self.row_amounts(index))),
        );
        lines.extend(self.column_totals().map(|totals| to_line(self.total_name, totals)));
        lines
    }

    /// Draws it for a page. With `links`, the headings lead to their rows.
    pub(crate) fn show(&self, frame: &Frame, links: Option<&Links>) -> Html {
        let linked_label = |heading: &Heading| {
            let link = links.and_then(|links| Some((links.rows(&heading.drill)?, links.window)));
            html! { @match link {
                Some((link, window)) => a href=(link) target=[window] rel="nofollow" { (truncate(&heading.label)) },
                None => (truncate(&heading.label)),
            } }
        };
        let to_cells = |linked_label: Html, amounts: Vec<Option<&Amount>>| -> Vec<Cell> {
            let cell = |amount: Option<&Amount>| {
                Cell::new(
                    html! { @if let Some(amount) = amount { (amount.shown) @if amount.is_incomplete { "*" } } },
                )
            };
            [Cell::new(linked_label).heading()]
                .into_iter()
                .chain(amounts.into_iter().map(cell))
                .collect()
        };

        let mut columns = vec![Column::new(&self.corner, Flow::Text)];
        if self.has_row_totals() {
            columns.push(Column::new(self.total_name, Flow::Amount));
        }
        columns.extend(
            self.columns.iter().map(|column| Column::new(linked_label(column), Flow::Amount)),
        );

        let shown_rows = self.rows.iter().enumerate().take(self.rows_shown());
        let mut rows: Vec<_> = shown_rows
            .map(|(index, row)| to_cells(linked_label(row), self.row_amounts(index)))
            .collect();
        let totals =
            self.column_totals().map(|totals| to_cells(html! { (self.total_name) }, totals));
        let has_column_totals = totals.is_some();
        rows.extend(totals);

        let (title, details) = self.texts(frame.language);
        html! {
            figure.chart.cross.row-totals[self.has_row_totals()].column-totals[has_column_totals] {
                figcaption { (title) p.quiet.rests { (details) } }
                (DataTable::new(&title, columns, rows).show())
                @if self.cells.values().any(|amount| amount.is_incomplete) {
                    p.quiet.rests { "* " (frame.text(picture::INCOMPLETE)) }
                }
            }
        }
    }
}

/// Finds the row and the column of each group.
fn cells_by_position(
    amounts: GroupedAmounts,
    rows: &[Heading],
    columns: &[Heading],
) -> HashMap<(usize, usize), Amount> {
    let index_by_value = |headings: &[Heading]| -> HashMap<String, usize> {
        headings.iter().enumerate().map(|(index, heading)| (heading.value.clone(), index)).collect()
    };
    let rows = index_by_value(rows);
    let columns = index_by_value(columns);

    let mut cells = HashMap::new();
    for (values, amount) in amounts.groups {
        if let [row_value, column_value, ..] = values.as_slice()
            && let Some(row) = rows.get(row_value)
            && let Some(column) = columns.get(column_value)
            && let Some(amount) = amount
        {
            cells.insert((*row, *column), amount);
        }
    }
    cells
}
