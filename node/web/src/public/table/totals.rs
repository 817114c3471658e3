//! The line of totals below groups, and below rows that a reader has filtered.
//!
//! Invariant: a total covers all matching rows, and not only those on the page.

use dela_core::tables::TableError;
use dela_tables::schema::Summing;
use dela_tables::{Aggregate, Field, Function, Query, Request, Warning, WarningCode};
use maud::{Markup, html};

use super::listing::Listing;
use super::sheet::TableView;
use super::{cells, filters, keep_refusal};
use crate::components::aggregate;
use crate::components::layout::Frame;
use crate::i18n::groups as msg;
use crate::public::dataset::files::rows;
use crate::public::dataset::reading;

/// The most columns that are summed without being asked for.
const SUMMED_MAX: usize = 4;

/// The warnings that a sum has no meaning, so that it is not shown unasked.
const MEANINGLESS: [WarningCode; 2] = [WarningCode::MixedCategories, WarningCode::SumOverPeriods];

/// The totals of a result.
#[derive(Default)]
pub(crate) struct Totals {
    cells: Vec<(Field, String)>,
    /// The warnings that only they have.
    warnings: Vec<Warning>,
}

impl Totals {
    /// Takes those of a grouped result, or sums the amounts in filtered rows. It reads the disk.
    pub(super) fn new(sheet: &TableView, listing: &Listing) -> Result<Self, TableError> {
        if listing.request.is_grouped() {
            return Ok(Self { cells: listing.totals.clone(), warnings: Vec::new() });
        }
        let Query { filters, search, .. } = listing.request.query.clone();
        let is_filtered = !filters.is_empty() || !search.trim().is_empty();
        if !is_filtered || listing.total < 2 || sheet.table.sql().is_some() {
            return Ok(Self::default());
        }
        let status = sheet.table.outline().status();
        let is_summed = |field: &&Field| match field.column().meaning().stated_summing(status) {
            Some(summing) => summing != Summing::Never,
            None => field.has_payments(),
        };
        let summed = listing.fields.iter().filter(is_summed).take(SUMMED_MAX);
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
        let cells = sums.rows.into_iter().flatten().map(|cell| cell.text);
        Ok(Self { cells: sums.fields.into_iter().zip(cells).collect(), warnings: sums.warnings })
    }

    /// Shows them below a result of this many matching rows.
    pub(super) fn show(&self, frame: &Frame, sheet: &TableView, matching_rows: usize) -> Markup {
        let figures = self.cells.iter().filter_map(|(field, cell)| {
            // The line itself states the number of rows.
            let computed = field.aggregate().filter(|one| !one.column.is_empty())?;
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
                (reading::warnings(frame, &self.warnings))
                (filters::remedies(frame, sheet, &self.warnings))
            }
        }
    }
}
