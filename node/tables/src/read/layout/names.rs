//! Builds the names and units of columns from the header rows.
//!
//! Invariant: a group name such as `2024` is added only to the columns below it.

use std::collections::BTreeMap;

use super::{Layout, units};
use crate::model::column::Heading;
use crate::model::grid::Grid;
use crate::text::sentence::{excerpt, is_blank};

pub(super) fn headings(grid: &Grid, layout: &Layout) -> Vec<Heading> {
    let texts =
        |row: &usize| (0..grid.drafts.len()).map(|column| grid.text(*row, column)).collect();
    let mut names = join(&layout.header.iter().map(texts).collect::<Vec<Vec<&str>>>());
    names.resize(grid.drafts.len(), String::new());
    let heading = |(column, name)| {
        let unit = layout.units.map(|row| excerpt(grid.text(row, column)));
        let unit = unit.filter(|unit| !units::is_placeholder(unit));
        Heading { name, unit, ..Heading::default() }
    };
    names.into_iter().enumerate().map(heading).collect()
}

/// Joins header rows of equal length into one name for each column.
pub(super) fn join(rows: &[Vec<&str>]) -> Vec<String> {
    let Some(bottom) = rows.last() else { return Vec::new() };
    let mut names: Vec<String> = bottom.iter().map(|name| (*name).to_owned()).collect();
    for (level, pair) in rows.windows(2).enumerate().rev() {
        let [upper, lower] = pair else { continue };
        let higher = rows.get(..=level).unwrap_or_default();
        for (start, end) in groups(upper, higher, &names) {
            let group = excerpt(upper.get(start).copied().unwrap_or_default());
            // A cell that is merged across both rows is a name, not a group.
            if lower.get(start).map(|text| excerpt(text)).as_ref() == Some(&group) {
                continue;
            }
            for name in names.get_mut(start..end).unwrap_or_default() {
                *name =
                    if is_blank(name) { group.clone() } else { format!("{group} {}", name.trim()) };
            }
        }
    }
    names
}

/// Returns the range of columns that each cell of a row spans. `higher` has this row and those
/// above.
fn groups(row: &[&str], higher: &[Vec<&str>], names: &[String]) -> Vec<(usize, usize)> {
    let is_named = |column: usize| names.get(column).is_some_and(|name| !is_blank(name));
    let is_free =
        |column: usize| higher.iter().all(|row| row.get(column).is_some_and(|text| is_blank(text)));
    let starts = row.iter().enumerate().filter(|(_, text)| !is_blank(text));
    let span = |(start, _)| {
        let more =
            (start + 1..).take_while(|next| is_named(start) && is_named(*next) && is_free(*next));
        (start, start + 1 + more.count())
    };
    let mut groups: Vec<(usize, usize)> = starts.map(span).collect();
    // No later cell ends the last group. Beyond the width of the others, it keeps only the columns
    // whose names need it, so that a final `Total` stays alone.
    if let Some(((start, end), others)) = groups.split_last_mut()
        && let Some(widest @ 2..) = others.iter().map(|(start, end)| end - start).max()
    {
        let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
        for name in names {
            *counts.entry(name.trim()).or_default() += 1;
        }
        let is_unique = |column: &usize| {
            names.get(*column).is_some_and(|name| counts.get(name.trim()) == Some(&1))
        };
        *end = (*start + widest..*end).find(is_unique).unwrap_or(*end);
    }
    groups
}
