//! A request for a chart, and its result as references into the table.
//!
//! [`Chart`](crate::Chart) is the owned form, which also has everything that a caption needs.

use crate::chart::axis::Step;
use crate::chart::marks::Marks;
use crate::limits::SUMMARY_STEPS_MAX;
use crate::model::column::Column;
use crate::model::table::Table;
use crate::store::bits::Bits;
use crate::store::scan::{Cells, Scan};

/// How the rows of one mark become its value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum How {
    /// No arithmetic: each mark is one cell.
    Each,
    /// The number of rows.
    Count,
    /// The sum.
    Sum,
    /// The mean.
    Mean,
    /// The median.
    Median,
}

/// A reader's choices for a chart, by the keys of columns. Omitted choices are made automatically,
/// and a key that no column has means no column. With no choices, it asks for the default chart.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Wish<'a> {
    /// The column along the axis.
    pub along: Option<&'a str>,
    /// The measure. Naming anything other than a measure counts rows.
    pub measure: Option<&'a str>,
    /// The operation. If omitted, values are summed only where the table's schema allows it.
    pub how: Option<How>,
    /// The column that has one line for each value.
    pub by: Option<&'a str>,
}

/// The contents of a chart.
#[derive(Debug, Clone, PartialEq)]
pub struct Summary<'t> {
    /// The column along the axis.
    pub along: &'t Column,
    /// The unit of the axis, whose positions are evenly spaced; `None` for bars.
    pub step: Option<Step>,
    /// Whether a position joins several values of its column, as a month joins days.
    pub is_coarser: bool,
    /// The measure; `None` if rows are counted.
    pub measure: Option<&'t Column>,
    /// The operation.
    pub how: How,
    /// The column that has one line for each value.
    pub by: Option<&'t Column>,
    /// The name of each position: a value of the column, or a period such as `2024-03`.
    pub labels: Vec<String>,
    /// The lines, or the one series of bars.
    pub series: Vec<Series<'t>>,
    /// The number of rows that the values come from.
    pub rows: usize,
    /// The number of bars or lines that could be shown, which may be more than are.
    pub found: usize,
    /// Columns that are fixed at one value, such as a total or the latest year.
    pub only: Vec<(&'t Column, &'t str)>,
}

/// A line, or the one series of bars.
#[derive(Debug, Clone, PartialEq)]
pub struct Series<'t> {
    /// Its name; `None` for the only series, and for the line of all others.
    pub name: Option<&'t str>,
    /// The value at each label, or `None` for a gap.
    pub values: Vec<Option<f64>>,
}

impl Table {
    /// Computes the same chart as [`Table::chart`], with evenly spaced positions. Returns `None`
    /// also if irregular dates would need more than [`SUMMARY_STEPS_MAX`] of them. It refers to the
    /// table's own columns, so it neither joins periods nor reads them from headings.
    pub fn summary(&self, rows: &[u32], wish: &Wish<'_>) -> Option<Summary<'_>> {
        let scan = Scan::in_memory(self);
        let mut marks = Marks::new(&scan, &Bits::of(self.rows, rows), wish)?;
        let column = |cells: Cells<'_>| self.columns.get(cells.index);
        let by = marks.plan.by.and_then(column);
        let steps = marks.plan.axis.as_ref().map(|axis| axis.steps);

        if steps.is_some() {
            if marks.span() > SUMMARY_STEPS_MAX {
                return None;
            }
            marks.fill_steps();
        }

        let series = marks.names.iter().enumerate();
        let series = series.map(|(line, name)| Series {
            name: by.zip(*name).map(|(by, code)| by.values.text(code)),
            values: marks.values(line),
        });
        let only =
            marks.plan.only.iter().filter_map(|(cells, code)| Some((column(*cells)?, *code)));

        Some(Summary {
            along: column(marks.plan.along)?,
            step: steps.map(|steps| steps.step),
            is_coarser: steps.is_some_and(|steps| steps.is_coarser),
            measure: marks.measure.and_then(column),
            how: marks.how,
            by,
            labels: marks.labels(),
            series: series.collect(),
            rows: marks.rows(),
            found: marks.found,
            only: only.map(|(column, code)| (column, column.values.text(code))).collect(),
        })
    }
}
