//! Keeps apart the rows that have one name but different codes, such as the county and the
//! municipality of Stockholm.

use std::collections::BTreeMap;

use super::dimension::Dimension;
use super::{Plan, Planner};
use crate::chart::summary::How;
use crate::limits::TOTALS_SEARCHED_MAX;
use crate::query::group::numbering::Key;
use crate::schema::ColumnRole;
use crate::store::scan::Cells;
use crate::text::kind::Kind;

/// A column of names, and the column of codes that takes its place in a chart.
pub(super) struct Namesakes<'t> {
    names: Cells<'t>,
    codes: Cells<'t>,
    /// The name of each code, as the numbers of their values.
    name_of: BTreeMap<u32, u32>,
}

impl<'t> Plan<'t> {
    /// Groups the rows by code, if some of its bars or lines would join rows with different codes.
    pub(super) fn separate_namesakes(mut self, planner: &Planner<'t, '_>) -> Self {
        let named = if self.axis.is_none() { Some(&mut self.along) } else { self.by.as_mut() };
        let Some(named) =
            named.filter(|cells| cells.column.kind() == Kind::Text && planner.how != How::Each)
        else {
            return self;
        };
        let names = *named;

        let has_closer_names = |codes: Cells<'t>| {
            planner.dimensions.iter().any(|rival| {
                rival.is_text()
                    && rival.cells.index != codes.index
                    && rival.column.ranked == codes.column.ranked
                    && rival.cells.index.abs_diff(codes.index) <= names.index.abs_diff(codes.index)
            })
        };
        // A code that stands for a name has about as many values, and no closer column of names.
        let is_candidate = |other: &&Dimension<'t>| {
            let is_code = other.role == ColumnRole::Code
                || other.column.kind() == Kind::Code
                || other.column.mentions("kod code");
            is_code
                && (names.column.ranked + 1..=names.column.ranked * 2)
                    .contains(&other.column.ranked)
                && !has_closer_names(other.cells)
                && other.cells.len() <= TOTALS_SEARCHED_MAX
        };

        self.namesakes = planner.dimensions.iter().filter(is_candidate).find_map(|other| {
            let keys = [Key::new(other.cells), Key::new(names)];
            let pairs = planner.measure.group(&self.rows, &keys, false)?;
            let name_of: BTreeMap<u32, u32> =
                pairs.iter().map(|pair| pair.classes.into()).collect();
            (name_of.len() == pairs.len()).then_some(Namesakes {
                names,
                codes: other.cells,
                name_of,
            })
        });

        if let Some(namesakes) = &self.namesakes {
            *named = namesakes.codes;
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
        let own = cells.text(code);
        let found =
            self.namesakes_of(cells).and_then(|found| Some((found, *found.name_of.get(&code)?)));
        match found {
            None => own.into_owned(),
            Some((found, name))
                if found.name_of.values().filter(|other| **other == name).count() > 1 =>
            {
                format!("{} ({own})", found.names.text(name).trim())
            }
            Some((found, name)) => found.names.text(name).into_owned(),
        }
    }
}
