//! Lists the columns that a chart could show, if nobody has chosen one.
//!
//! Invariant: a column that may be a code, a year or a row number is not listed.

use core::cmp::Reverse;

use crate::model::role::{Contents as _, Role};
use crate::schema::{ColumnRole, Status, Summing};
use crate::store::scan::{Cells, Scan};
use crate::text::kind::Kind;
use crate::text::sentence::is_blank;

/// Returns the measures among the first columns. Those that may be summed come first, then named amounts,
/// and then those whose values vary most.
pub(crate) fn measures<'t>(scan: &'t Scan<'t>, columns: usize) -> Vec<Cells<'t>> {
    let is_measure = |cells: &Cells<'_>| {
        cells.column.kind() == Kind::Number
            && cells.column.proposed_role_with(cells) == ColumnRole::Measure
            && cells.role() == Role::Measure
            && !may_be_label(*cells)
    };
    let mut measures: Vec<_> = scan.columns().take(columns).filter(is_measure).collect();

    let values_max = measures.iter().map(|cells| cells.column.ranked).max().unwrap_or_default();
    measures.sort_by_key(|cells| {
        let column = cells.column;
        // A number that describes a name, as an industry describes a factory, repeats with that name.
        let varies = column.ranked > values_max / 2;
        Reverse((
            may_be_summed(*cells, scan.table.status),
            column.is_named_amount(),
            column.named_period(),
            varies,
        ))
    });
    measures
}

/// Returns whether there is only one of these measures, or only one that the schema allows sums of.
pub(super) fn is_one(measures: &[Cells<'_>], status: Status) -> bool {
    measures.len() == 1
        || measures.iter().filter(|cells| may_be_summed(**cells, status)).count() == 1
}

fn may_be_summed(cells: Cells<'_>, status: Status) -> bool {
    cells.column.meaning().stated_summing(status).is_some_and(|summing| summing != Summing::Never)
}

/// Returns whether nothing states that a column is a measure, and it may name something instead. A column
/// without a name cannot be captioned.
fn may_be_label(cells: Cells<'_>) -> bool {
    let column = cells.column;
    if column.meaning().role.is_some() || column.meaning().summing != Summing::Never {
        return false;
    }
    let may_be_key = || cells.index == 0 && cells.are_whole();
    let may_be_years = || {
        let is_within =
            |(least, greatest): (f64, f64)| least >= 1500.0 && (1900.0..2100.0).contains(&greatest);
        cells.range().is_some_and(is_within) && cells.are_whole()
    };
    let looks_like_label = || {
        column.number_kind().is_identifier()
            || may_be_key()
            || may_be_years()
            || is_numbering(cells)
    };

    is_blank(column.name()) || (!column.is_named_quantity() && looks_like_label())
}

/// Returns whether a column has every whole number from 0 or 1 up to its greatest, as zones,
/// classes and sort orders do.
fn is_numbering(cells: Cells<'_>) -> bool {
    let count = f64::from(cells.column.ranked);
    let is_dense =
        |(least, greatest): (f64, f64)| (0.0..=1.0).contains(&least) && greatest - least < count;
    cells.column.unit().is_none()
        && count > 2.0
        && cells.range().is_some_and(is_dense)
        && cells.are_whole()
}
