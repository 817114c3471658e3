//! Builds the names and units of columns from the header rows.
//!
//! Invariant: a group name such as `2024` is added only to the columns below it.

use core::ops::Range;
use std::collections::BTreeMap;

use super::{Layout, units};
use crate::model::column::Heading;
use crate::model::grid::Grid;
use crate::text::sentence::{excerpt, is_blank};

pub(super) fn headings(grid: &Grid, layout: &Layout) -> Vec<Heading> {
    let row_texts =
        |row: &usize| (0..grid.drafts.len()).map(|column| grid.text(*row, column)).collect();
    let rows: Vec<Vec<&str>> = layout.header.iter().map(row_texts).collect();
    let mut names = join(&rows);
    names.resize(grid.drafts.len(), String::new());
    let aligned_names = join(&with_aligned_groups(rows));
    let heading = |(column, name): (usize, String)| {
        let unit = layout.units.map(|row| excerpt(grid.text(row, column)));
        let unit = unit.filter(|unit| !units::is_placeholder(unit));
        let corrected = aligned_names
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
        if let Some([upper, lower]) = rows.get_mut(level - 1..=level)
            && let Some(starts) = group_starts(lower)
            && let Some(name_columns) = group_name_columns(upper, &starts)
        {
            for (name_column, start) in name_columns.into_iter().zip(starts) {
                upper.swap(start, name_column);
            }
        }
    }
    rows
}

/// Returns the columns of the first name that a row repeats.
fn group_starts(row: &[&str]) -> Option<Vec<usize>> {
    let mut columns_by_name: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
    for (column, name) in row.iter().enumerate().filter(|(_, name)| !is_blank(name)) {
        columns_by_name.entry(name.trim()).or_default().push(column);
    }
    columns_by_name.into_values().filter(|columns| columns.len() > 1).min()
}

/// Returns the column of each group's name, if each has exactly one, in its first half.
fn group_name_columns(row: &[&str], starts: &[usize]) -> Option<Vec<usize>> {
    let width = starts.array_windows().map(|[start, next]| next - start).min().unwrap_or(0);
    let has_name = |column: &usize| row.get(*column).is_some_and(|name| !is_blank(name));
    let name_column = |start: &usize| {
        let mut named = (*start..start + width).filter(has_name);
        match (named.next(), named.next()) {
            (Some(only), None) if only - start <= width / 2 => Some(only),
            _ => None,
        }
    };
    starts.iter().map(name_column).collect()
}

/// Joins header rows of equal length into one name for each column.
pub(super) fn join(rows: &[Vec<&str>]) -> Vec<String> {
    let Some(bottom) = rows.last() else { return Vec::new() };
    let mut names: Vec<String> = bottom.iter().map(|name| (*name).to_owned()).collect();
    for (level, pair) in rows.windows(2).enumerate().rev() {
        let [upper, lower] = pair else { continue };
        let higher = rows.get(..=level).unwrap_or_default();
        for columns in group_spans(upper, higher, &names) {
            let group = excerpt(upper.get(columns.start).copied().unwrap_or_default());
            // A cell that is merged across both rows is a name, not a group.
            if lower.get(columns.start).is_some_and(|text| excerpt(text) == group) {
                continue;
            }
            for name in names.get_mut(columns).unwrap_or_default() {
                *name =
                    if is_blank(name) { group.clone() } else { format!("{group} {}", name.trim()) };
            }
        }
    }
    names
}

/// Returns the range of columns that each cell of a row spans. `higher` has this row and those
/// above.
fn group_spans(row: &[&str], higher: &[Vec<&str>], names: &[String]) -> Vec<Range<usize>> {
    let is_named = |column: usize| names.get(column).is_some_and(|name| !is_blank(name));
    let is_blank_above =
        |column: usize| higher.iter().all(|row| row.get(column).is_some_and(|text| is_blank(text)));
    let span_from = |start: usize| {
        let joins_group =
            |next: &usize| is_named(start) && is_named(*next) && is_blank_above(*next);
        start..start + 1 + (start + 1..names.len()).take_while(joins_group).count()
    };
    let filled = row.iter().enumerate().filter(|(_, text)| !is_blank(text));
    let mut spans: Vec<Range<usize>> = filled.map(|(start, _)| span_from(start)).collect();
    shorten_last_span(&mut spans, names);
    spans
}

fn shorten_last_span(spans: &mut [Range<usize>], names: &[String]) {
    let Some((last, others)) = spans.split_last_mut() else { return };
    let Some(widest @ 2..) = others.iter().map(Range::len).max() else { return };

    // No later cell ends the last group. Beyond the width of the others, it keeps only the columns
    // whose names need it, so that a final `Total` stays alone.
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    for name in names {
        *counts.entry(name.trim()).or_default() += 1;
    }
    let is_unique =
        |column: &usize| names.get(*column).is_some_and(|name| counts.get(name.trim()) == Some(&1));
    last.end = (last.start + widest..last.end).find(is_unique).unwrap_or(last.end);
}
