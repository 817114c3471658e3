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
    let rows: Vec<Vec<&str>> = layout.header.iter().map(texts).collect();
    let mut names = join(&rows);
    names.resize(grid.drafts.len(), String::new());
    let aligned = join(&with_aligned_groups(rows));
    let heading = |(column, name): (usize, String)| {
        let unit = layout.units.map(|row| excerpt(grid.text(row, column)));
        let unit = unit.filter(|unit| !units::is_placeholder(unit));
        let corrected = aligned
            .get(column)
            .map(|aligned_name| without_byte_order_mark(aligned_name))
            .filter(|aligned_name| *aligned_name != name);
        Heading { corrected_name: corrected.map(str::to_owned), name, unit, ..Heading::default() }
    };
    names.into_iter().enumerate().map(heading).collect()
}

/// Removes a byte order mark that was quoted, or decoded as Windows-1252.
fn without_byte_order_mark(name: &str) -> &str {
    let rest = name.strip_prefix('\u{feff}').or_else(|| name.strip_prefix("ï»¿"));
    rest.map_or(name, |rest| rest.trim_matches('"'))
}

/// Moves each group name that was typed above the middle of its columns to the first of them. The
/// names below it repeat for each group, and so show where the groups begin.
fn with_aligned_groups(mut rows: Vec<Vec<&str>>) -> Vec<Vec<&str>> {
    for level in (1..rows.len()).rev() {
        let Some([upper, lower]) = rows.get_mut(level - 1..=level) else { continue };
        let mut places: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
        for (column, name) in lower.iter().enumerate().filter(|(_, name)| !is_blank(name)) {
            places.entry(name.trim()).or_default().push(column);
        }

        let repeated = places.into_values().filter(|columns| columns.len() > 1);
        let Some(starts) = repeated.min() else { continue };
        let widths = starts.iter().zip(starts.iter().skip(1)).map(|(start, next)| next - start);
        let width = widths.min().unwrap_or(0);

        let only_name = |start: &usize| {
            let has_name = |column: &usize| upper.get(*column).is_some_and(|name| !is_blank(name));
            let mut filled = (*start..start + width).filter(has_name);
            let first = filled.next()?;
            filled.next().is_none().then_some(first)
        };
        let names: Option<Vec<usize>> = starts.iter().map(only_name).collect();

        let is_centred = |(name, start): (&usize, &usize)| name - start <= width / 2;
        if let Some(names) = names
            && names.iter().zip(&starts).all(is_centred)
        {
            for (name, start) in names.into_iter().zip(starts) {
                upper.swap(start, name);
            }
        }
    }
    rows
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
