//! The sentence with the totals of rows that a reader has filtered, and the line of totals below groups.
//!
//! Invariant: a total covers all matching rows, and not only those on the page.

use dela_core::basis::period_names;
use dela_core::tables::TableError;
use dela_tables::basis::DaySet;
use dela_tables::{
    Aggregate, Comparison, Field, Filter, Function, Kind, Query, Request, Warning, WarningCode,
};
use maud::{Html, html};

use super::listing::Listing;
use super::sheet::TableView;
use super::{amounts, cells, keep_refusal};
use crate::components::aggregate;
use crate::components::drill::{Drill, Parameter};
use crate::components::layout::Frame;
use crate::i18n::groups as msg;
use crate::public::dataset::files::rows;

/// The warnings that a sum has no meaning, so that it is not shown unasked.
const MEANINGLESS: [WarningCode; 2] = [WarningCode::MixedCategories, WarningCode::SumOverPeriods];

/// The totals of a result.
#[derive(Default)]
pub(crate) struct Totals {
    cells: Vec<(Field, String)>,
    /// The warnings that only they have.
    pub(super) warnings: Vec<Warning>,
    /// The days that filtered rows cover. Groups have `None`.
    days: Option<DaySet>,
    spelling: Option<Spelling>,
}

/// The rows that have a filter's name in other letter case.
struct Spelling {
    column: String,
    rows: usize,
    /// The first sum, with those rows.
    sum: String,
    /// The filter that selects all spellings.
    any_case: Parameter,
}

impl Spelling {
    fn show(&self, frame: &Frame, sheet: &TableView) -> Html {
        let exact_filters = [self.column.clone(), format!("{}__exact", self.column)];
        let (name, pattern) = &self.any_case;
        let link = sheet.link(
            frame,
            |parameter, _| exact_filters.iter().all(|replaced| replaced != parameter),
            [(&**name, &**pattern)],
        );
        html! { p.rests #spellings {
            (frame.text(msg::OTHER_SPELLING)) " " (rows(frame, self.rows as u64)) ". "
            (frame.text(msg::WITH_THEM)) " " strong { (self.sum) } ". "
            a href={ (link) "#result" } rel="nofollow" { (frame.text(msg::COUNT_THEM)) }
        } }
    }
}

/// Counts the rows that a filter on a name misses only because of their letter case.
fn other_spelling(sheet: &TableView, sums: &Listing) -> Result<Option<Spelling>, TableError> {
    let Query { mut filters, search, .. } = sums.request.query.clone();
    let is_exact_text_filter = |filter: &&mut Filter| {
        let field = sheet.table.field(&filter.column);
        filter.comparison == Comparison::Exact
            && field.is_some_and(|field| field.column().kind() == Kind::Text)
    };
    let Some(filter) = filters.iter_mut().rfind(is_exact_text_filter) else { return Ok(None) };
    let column = filter.column.clone();
    let Some(any_case) = Drill::of_any_case(&column, &filter.value).selecting.pop() else {
        return Ok(None);
    };
    // The same query is run with that filter in any letter case.
    filter.comparison = Comparison::Matches;
    let (_, pattern) = &any_case;
    filter.value.clone_from(pattern);

    let mut request = Request::from(Query { filters, search, ..Query::default() });
    request.aggregates.extend(sums.request.aggregates.first().cloned());
    // A very long name is refused as a pattern.
    let Ok(all_spellings) = keep_refusal(Listing::of(sheet, request))? else { return Ok(None) };
    let rows = all_spellings.matching_rows.saturating_sub(sums.matching_rows);
    if rows == 0 {
        return Ok(None);
    }

    let (Some(field), Some(row)) = (all_spellings.fields.first(), all_spellings.rows.first())
    else {
        return Ok(None);
    };
    let sum = row.first().and_then(|cell| cells::aggregate_text(sheet, field, &cell.text));
    Ok(sum.map(|sum| Spelling { column, rows, sum, any_case }))
}

impl Totals {
    /// Takes those of a grouped result, or sums the amounts in filtered rows. It reads the disk.
    pub(super) fn new(sheet: &TableView, listing: &Listing) -> Result<Self, TableError> {
        if listing.request.is_grouped() {
            return Ok(Self { cells: listing.totals.clone(), ..Self::default() });
        }
        let Query { filters, search, .. } = listing.request.query.clone();
        let is_filtered = !filters.is_empty() || !search.trim().is_empty();
        if !is_filtered || listing.total == 0 || sheet.table.sql().is_some() {
            return Ok(Self::default());
        }

        let summed = amounts::summed(sheet, &listing.fields).into_iter();
        let mut request = Request::from(Query { filters, search, ..Query::default() });
        request.aggregates =
            summed.map(|field| Aggregate::new(field.key(), Function::Sum)).collect();
        if request.aggregates.is_empty() {
            return Ok(Self::default());
        }

        // The rows are still shown if their sum is refused, as one that is too large is.
        let Ok(mut sums) = keep_refusal(Listing::of(sheet, request))? else {
            return Ok(Self::default());
        };
        if sums.warnings.iter().any(|warning| warning.is_any_of(&MEANINGLESS)) {
            return Ok(Self::default());
        }
        sums.warnings.retain(|warning| !listing.warns_like(warning));
        sums.warnings.retain(|warning| !listing.notes.contains(warning));

        let spelling = other_spelling(sheet, &sums)?;
        let cells = sums.rows.into_iter().flatten().map(|cell| cell.text);
        let cells = sums.fields.into_iter().zip(cells).filter(|(_, sum)| !sum.trim().is_empty());
        Ok(Self {
            cells: cells.collect(),
            warnings: sums.warnings,
            days: Some(sums.days),
            spelling,
        })
    }

    /// Returns whether they are the sums of filtered rows, which open the result.
    pub(super) const fn is_answer(&self) -> bool {
        self.days.is_some() && !self.cells.is_empty()
    }

    /// States the sums, the number of rows and the period in one sentence.
    pub(super) fn answer(&self, frame: &Frame, sheet: &TableView, matching_rows: usize) -> Html {
        let sums = self.cells.iter().filter_map(|(field, cell)| {
            let summed = sheet.table.field(&field.aggregate()?.column)?;
            Some((
                sheet.title(summed),
                cells::aggregate_text(sheet, field, cell)?,
                field.column().unit(),
            ))
        });
        let days = self.days.as_ref().filter(|days| !days.is_empty());
        html! {
            p.total.answer #total {
                @for (index, (name, number, unit)) in sums.enumerate() {
                    @if index > 0 { "; " }
                    span { (name) ": " strong { (number) @if let Some(unit) = unit { " " (unit) } } }
                }
                " " (frame.text(msg::IN_ALL_ON)) " " (rows(frame, matching_rows as u64))
                @if let Some(days) = days { ", " span { (period_names(days)) } }
                "."
            }
            @if let Some(spelling) = &self.spelling { (spelling.show(frame, sheet)) }
        }
    }

    /// Shows them below the groups of this many matching rows.
    pub(super) fn show(&self, frame: &Frame, sheet: &TableView, matching_rows: usize) -> Html {
        let figures = self.cells.iter().filter_map(|(field, cell)| {
            // The line itself states the number of rows.
            let computed = field.aggregate().filter(|aggregate| !aggregate.column.is_empty())?;
            let name = aggregate::name(frame.language, &sheet.table, computed);
            Some((name, cells::aggregate_text(sheet, field, cell)?, field.column().unit()))
        });
        let figures: Vec<_> = figures.collect();
        html! {
            @if !figures.is_empty() {
                p.total #total {
                    (frame.text(msg::TOTAL_OF)) " " (rows(frame, matching_rows as u64)) "."
                    @for (name, number, unit) in figures {
                        " " (name) ": " strong { (number) @if let Some(unit) = unit { " " (unit) } } "."
                    }
                }
            }
        }
    }
}
