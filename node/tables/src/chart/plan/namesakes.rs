//! Keeps apart the rows that have one name but different codes, such as the county and the
//! municipality of Stockholm.

use std::collections::BTreeMap;

use super::dimension::Dimension;
use super::{Plan, Planner};
use crate::chart::summary::How;
use crate::limits::TOTALS_SEARCHED_MAX;
use crate::query::group::numbering::Key;
use crate::schema::ColumnRole;
use crate::store::bits::Bits;
use crate::store::scan::Cells;
use crate::text::kind::Kind;

/// A column of names, and the column of codes that takes its place in a chart.
pub(super) struct Namesakes<'t> {
    names: Cells<'t>,
    codes: Cells<'t>,
    /// The name of each code, as the numbers of their values.
    name_of: BTreeMap<u32, u32>,
}

impl<'t> Namesakes<'t> {
    /// Returns `None` unless each code has one name among the rows.
    fn new(
        names: Cells<'t>,
        codes: Cells<'t>,
        rows: &Bits,
        planner: &Planner<'t, '_>,
    ) -> Option<Self> {
        let pairs = planner.measure.group_sums(rows, &[Key::new(codes), Key::new(names)])?;
        let name_of: BTreeMap<u32, u32> = pairs.iter().map(|pair| pair.classes.into()).collect();
        (name_of.len() == pairs.len()).then_some(Self { names, codes, name_of })
    }
}

/// Returns whether a column may have the codes that some names stand for.
fn may_have_codes_of(
    candidate: &Dimension<'_>,
    names: Cells<'_>,
    dimensions: &[Dimension<'_>],
) -> bool {
    let codes = candidate.cells;
    let is_code = candidate.role == ColumnRole::Code
        || codes.column.kind() == Kind::Code
        || codes.column.mentions("kod code");
    let has_slightly_more_values =
        (names.column.ranked + 1..=names.column.ranked * 2).contains(&codes.column.ranked);

    // A closer column of text with as many values is more likely to name these codes.
    let names_them_better = |rival: &Dimension<'_>| {
        rival.is_text()
            && rival.cells.index != codes.index
            && rival.column.ranked == codes.column.ranked
            && rival.cells.index.abs_diff(codes.index) <= names.index.abs_diff(codes.index)
    };

    is_code
        && has_slightly_more_values
        && !dimensions.iter().any(names_them_better)
        && codes.len() <= TOTALS_SEARCHED_MAX
}

impl<'t> Plan<'t> {
    /// Groups the rows by code, if some of its bars or lines would join rows with different codes.
    pub(super) fn separate_namesakes(mut self, planner: &Planner<'t, '_>) -> Self {
        let bars_or_lines =
            if self.axis.is_none() { Some(&mut self.along) } else { self.by.as_mut() };
        let Some(bars_or_lines) = bars_or_lines else { return self };
        let names = *bars_or_lines;
        if names.column.kind() != Kind::Text || planner.how == How::Each {
            return self;
        }

        self.namesakes = planner
            .dimensions
            .iter()
            .filter(|codes| may_have_codes_of(codes, names, &planner.dimensions))
            .find_map(|codes| Namesakes::new(names, codes.cells, &self.rows, planner));
        if let Some(namesakes) = &self.namesakes {
            *bars_or_lines = namesakes.codes;
        }
        self
    }

    /// Returns whether rows with one name are kept apart by their codes.
    pub(crate) const fn has_namesakes(&self) -> bool {
        self.namesakes.is_some()
    }

    fn namesakes_of(&self, cells: Cells<'_>) -> Option<&Namesakes<'t>> {
        self.namesakes.as_ref().filter(|found| found.codes.index == cells.index)
    }

    /// Returns the key by which a reader knows the column of its bars or lines.
    pub(crate) fn key(&self, cells: Cells<'_>) -> String {
        self.namesakes_of(cells).map_or(&cells.column.key, |found| &found.names.column.key).clone()
    }

    /// Returns the name of a bar or a line, with its code if another has the same name.
    pub(crate) fn label(&self, cells: Cells<'_>, code: u32) -> String {
        let value = cells.text(code);
        let Some(namesakes) = self.namesakes_of(cells) else { return value.into_owned() };
        let Some(&name_code) = namesakes.name_of.get(&code) else { return value.into_owned() };

        let name = namesakes.names.text(name_code);
        let is_shared = namesakes.name_of.values().filter(|other| **other == name_code).count() > 1;
        if is_shared { format!("{} ({value})", name.trim()) } else { name.into_owned() }
    }
}
