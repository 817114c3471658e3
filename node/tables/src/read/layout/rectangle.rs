//! Checks that a table is one plain rectangle: a header above rows of one kind.
//!
//! Its doubts outlast the publisher's confirmation.

use core::ops::Range;
use std::collections::BTreeSet;

use super::Layout;
use super::header::is_form_row;
use super::sample::{Look, Profile, Row, Sheet};
use super::shape::Shape;
use crate::text::period::year;
use crate::text::sentence::is_blank;

/// How many rows are searched for the headings of sections, and for parts of other rows.
const SEARCHED_ROWS_MAX: usize = 5_000;

/// Numbers that are this close to each other may be the years of a header.
const YEARS_APART_MAX: i64 = 5;

/// Returns the first sign of another shape. If the publisher has picked the cells, the signs that a
/// plain table can have too do not count.
pub(super) fn doubt(sheet: &Sheet<'_>, layout: &Layout, is_picked: bool) -> Option<Shape> {
    let header = layout.header.last().map(|row| sheet.row(*row));
    let repeats_header =
        |row: &Row<'_>| header.as_ref().is_some_and(|names| names.cells == row.cells);
    let rows = sheet.sample(layout.data.clone()).into_iter().skip_while(repeats_header);
    let sample = &rows.collect::<Vec<_>>();
    let profile = &Profile::new(sample);
    table_beside(sheet, layout, sample, profile, is_picked)
        .or_else(|| if is_picked { None } else { touching_table(sheet, sample, profile) })
        .map(Shape::TableBeside)
        .or_else(|| group_names(sheet, layout).map(Shape::Groups))
        .or_else(|| odd_first_row(sample, profile).map(Shape::OddRow))
        .or_else(|| header_above_gap(sample).map(Shape::OddRow))
        .or_else(|| second_header(sheet, layout, sample, profile).map(Shape::OddRow))
        .or_else(|| section_heading(sheet, layout, profile, is_picked).map(Shape::Section))
        .or_else(|| included_row(sheet, layout, profile).map(Shape::Part))
}

/// Finds a row with several names just above a header that repeats its own.
fn group_names(sheet: &Sheet<'_>, layout: &Layout) -> Option<usize> {
    let [header] = *layout.header else { return None };
    let mut above = (sheet.start..header).rev().take(2);
    let has_names = |row: &usize| {
        sheet
            .grid
            .filled(*row)
            .filter(|column| Some(column) > sheet.columns.first())
            .nth(1)
            .is_some()
    };
    let row = above.find(has_names)?;
    sheet.row(header).has_duplicates().then_some(row)
}

/// Finds the first column of a second list of labels and amounts, which is shorter or longer than
/// the first. Two touching tables of the same length cannot be told from one.
fn touching_table(sheet: &Sheet<'_>, sample: &[Row<'_>], profile: &Profile) -> Option<usize> {
    let length = |places: Range<usize>| {
        let is_list = profile.look(places.start) == Look::Words
            && profile.look(places.start + 1) == Look::Number;
        let rows = sample
            .iter()
            .rposition(|row| row.filled().any(|(place, _)| places.contains(&place)))?
            + 1;
        let labels: BTreeSet<&str> =
            sample.iter().take(rows).map(|row| row.cell(places.start).text).collect();
        (is_list && rows > 2 && labels.len() == rows && !labels.contains("")).then_some(rows)
    };
    let width = sheet.columns.len();
    let second = (profile.first() + 2..width).find(|place| profile.look(*place) == Look::Words)?;
    let left = length(profile.first()..second)?;
    let right = length(second..width)?;
    let lengths_differ = right > left || left > right + 1;
    if lengths_differ { sheet.columns.get(second).copied() } else { None }
}

/// Finds a row of amounts that is labelled as a part of another.
fn included_row(sheet: &Sheet<'_>, layout: &Layout, profile: &Profile) -> Option<usize> {
    let column = *sheet.columns.get(profile.first())?;
    let is_part = |row: &usize| {
        let label = sheet.grid.text(*row, column).to_lowercase();
        let mut clauses = label.split([',', '(', '-', '–', ':']).map(str::trim_start);
        clauses.any(|clause| {
            ["varav", "därav", "of which"].iter().any(|word| clause.starts_with(word))
        })
    };
    layout
        .data
        .clone()
        .take(SEARCHED_ROWS_MAX)
        .filter(is_part)
        .find(|row| sheet.row(*row).has(Look::Number))
}

/// Finds the first column of a second table: labels after an empty column, or under the same
/// headings as those of the first table.
fn table_beside(
    sheet: &Sheet<'_>,
    layout: &Layout,
    sample: &[Row<'_>],
    profile: &Profile,
    is_picked: bool,
) -> Option<usize> {
    let header = layout.header.last().map(|row| sheet.row(*row));
    let name = |place: usize| header.as_ref().map_or("", |row| row.cell(place).text);
    let is_used = |place: usize| {
        !name(place).is_empty() || sample.iter().any(|row| row.cell(place).look != Look::Blank)
    };

    let used: Vec<(usize, usize)> =
        sheet.columns.iter().copied().enumerate().filter(|(place, _)| is_used(*place)).collect();
    let [(first, _), (second, _), ..] = *used else { return None };

    used.windows(3).skip(1).find_map(|three| {
        let [(_, before), (place, column), (next, after)] = *three else { return None };
        let is_set_off = column > before + 1 && after == column + 1;
        let starts_again = !name(first).is_empty()
            && (is_set_off || layout.header.len() == 1)
            && name(place) == name(first)
            && (is_set_off || name(next) == name(second));

        let labels: BTreeSet<&str> =
            sample.iter().map(|row| row.cell(place).text).filter(|text| !text.is_empty()).collect();
        let has_labels =
            labels.len() > 1 && matches!(profile.look(place), Look::Words | Look::Period);
        // A wide table may repeat its labels for the reader.
        let is_copy = sample.iter().all(|row| row.cell(place) == row.cell(first));
        (!is_copy && (starts_again || (is_set_off && has_labels && !is_picked))).then_some(column)
    })
}

/// Finds a first row that has only years, or only names, where the other rows have amounts.
fn odd_first_row(sample: &[Row<'_>], profile: &Profile) -> Option<usize> {
    let [first, second, _, ..] = sample else { return None };
    let columns: Vec<usize> =
        profile.amounts().filter(|column| profile.look(*column) == Look::Number).collect();
    let texts = |row: &Row<'_>| -> Vec<String> {
        let texts = columns.iter().map(|column| row.cell(*column).text);
        texts.filter(|text| !text.is_empty()).map(str::to_owned).collect()
    };

    let top = texts(first);
    let years: Vec<i64> = top
        .iter()
        .filter_map(|text| year(text))
        .filter(|year| (1950..2060).contains(year))
        .collect();
    let span = years.iter().max().zip(years.iter().min()).map(|(last, first)| last - first);
    let is_like_year =
        |text: String| text.parse().is_ok_and(|amount: i64| (1_000..4_000).contains(&amount));
    let has_like_amounts = sample.iter().skip(1).flat_map(texts).any(is_like_year);
    let are_years = years.len() > 1
        && years.len() == top.len()
        && (span <= Some(YEARS_APART_MAX) || !has_like_amounts);

    let are_names =
        |texts: &[String]| texts.iter().all(|text| text.starts_with(char::is_alphabetic));
    let next = Some(texts(second)).filter(|texts| are_names(texts));
    // One repeated word stands for a missing value.
    let names: BTreeSet<&String> = top.iter().chain(next.iter().flatten()).collect();
    let is_wordy = top.iter().min() != top.iter().max() && !first.has(Look::Period);
    let has_names =
        (top.len() * 2 > columns.len() || is_wordy) && are_names(&top) && names.len() > 1;
    let is_full_form_row = || is_form_row(first) && first.count == first.cells.len();
    (are_years || has_names || is_full_form_row()).then_some(first.index)
}

/// Finds the rest of a header in a few rows that a blank row separates from the amounts.
fn header_above_gap(sample: &[Row<'_>]) -> Option<usize> {
    let gap = (1..=3).find(|index| sample.get(*index).is_some_and(|row| row.is_below_gap))?;
    odd_first_row(sample, &Profile::new(sample.get(gap..)?))
}

/// Finds a later row that has the header's names, or years close to its years, above the amounts.
fn second_header(
    sheet: &Sheet<'_>,
    layout: &Layout,
    sample: &[Row<'_>],
    profile: &Profile,
) -> Option<usize> {
    let header = sheet.row(*layout.header.last()?);
    let columns: Vec<usize> =
        profile.amounts().filter(|column| profile.look(*column) == Look::Number).collect();

    // Among many single numbers, one is such a year by chance.
    let trusts_years = columns.len() > 1 || sample.len() < 30;
    let is_like = |row: &Row<'_>, column: usize| {
        let [name, cell] = [&header, row].map(|row| row.cell(column));
        let distance = year(name.text).zip(year(cell.text)).map(|(one, other)| (one - other).abs());
        cell.look == Look::Words && cell == name
            || trusts_years && distance.is_some_and(|years| years <= YEARS_APART_MAX)
    };

    // The very same header is a page break, unless the same things are listed again below it.
    let first = sample.first()?;
    let lists_again = |row: &Row<'_>| {
        let next = sheet.row(row.index + 1);
        first.filled().all(|(column, cell)| columns.contains(&column) || next.cell(column) == cell)
            && first.has(Look::Words)
            && sample.get(1).is_some_and(|second| second.label() != first.label())
    };

    let is_header = |row: &&Row<'_>| {
        (row.cells != header.cells || lists_again(row))
            && !columns.is_empty()
            && columns.iter().all(|column| is_like(row, *column))
    };
    sample.iter().find(is_header).map(|row| row.index)
}

/// Finds a row with nothing but a label, which the rows below it need to be understood.
fn section_heading(
    sheet: &Sheet<'_>,
    layout: &Layout,
    profile: &Profile,
    is_picked: bool,
) -> Option<usize> {
    let grid = sheet.grid;
    let rows = layout.data.start..layout.data.end.min(layout.data.start + SEARCHED_ROWS_MAX);
    // In a wide table, a heading may have a code beside its name.
    let cells_max = if profile.count >= 8 { 2 } else { 1 };
    let is_alone = |row: usize| {
        let mut filled = sheet.columns.iter().filter(|column| !is_blank(grid.text(row, **column)));
        filled.nth(cells_max).is_none()
    };
    let lone_rows = rows
        .clone()
        .filter(|row| is_alone(*row) && rows.contains(&(row + 1)) && !is_alone(row + 1));
    let headings: Vec<Row<'_>> = lone_rows
        .map(|row| sheet.row(row))
        .filter(|row| row.has(Look::Words) || row.has(Look::Period))
        .collect();
    let first = headings.first()?;

    // A row whose values are missing also has only a label, so a heading needs one more sign.
    let label_column = *sheet.columns.get(profile.first())?;
    let label = |row: usize| grid.text(row, label_column).trim();
    let ordinary: BTreeSet<&str> = rows.clone().filter(|row| !is_alone(*row)).map(label).collect();
    let is_new = |row: &Row<'_>| {
        row.filled().last().is_some_and(|(_, cell)| {
            !ordinary.contains(cell.text) && (row.count == 1 || cell.look == Look::Words)
        })
    };
    let starts_again = |row: &Row<'_>| {
        let below = label(row.index + 1);
        row.count == 1
            && is_new(row)
            && (rows.start..row.index).find(|row| !is_alone(*row)).map(label) == Some(below)
    };
    let stands_out = |row: &Row<'_>| {
        let is_misplaced = row
            .filled()
            .any(|(place, cell)| cell.look == Look::Words && profile.look(place) != Look::Words);
        let is_first = !is_picked && row.index == rows.start && row.has(Look::Words);
        let is_repeated = row.count == 1
            && headings.iter().any(|other| other.index != row.index && other.cells == row.cells);
        is_new(row)
            && (is_misplaced
                || is_repeated
                || is_first
                || (row.is_below_gap && row.index > rows.start))
    };
    let is_title = |row: &Row<'_>| {
        let text = row.label();
        is_new(row)
            && row.index > rows.start
            && (row.is_below_gap || text.ends_with(':') || super::units::ends_with_unit(text))
    };

    let has_sections = headings.iter().take(10).any(|row| starts_again(row) || is_title(row))
        || (headings.len() > 1 && headings.iter().take(10).any(stands_out));
    has_sections.then_some(first.index)
}
