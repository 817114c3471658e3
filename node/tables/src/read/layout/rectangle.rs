//! Checks that a table is one plain rectangle: a header above rows of one kind.
//!
//! Its doubts outlast the publisher's confirmation.

use core::ops::Range;
use std::collections::BTreeSet;

use super::Layout;
use super::header::is_form_row;
use super::sample::{Look, Profile, Row, Sheet, rows_after};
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
    let is_after_labels = |column: &usize| Some(column) > sheet.columns.first();
    let has_several_names =
        |row: &usize| sheet.grid.filled(*row).filter(is_after_labels).nth(1).is_some();
    let row = above.find(has_several_names)?;
    sheet.row(header).has_duplicates().then_some(row)
}

/// Finds the first column of a second list of labels and amounts, which is shorter or longer than
/// the first. Two touching tables of the same length cannot be told from one.
fn touching_table(sheet: &Sheet<'_>, sample: &[Row<'_>], profile: &Profile) -> Option<usize> {
    let width = sheet.columns.len();
    let left_start = profile.first_column();
    let right_start = (left_start + 2..width).find(|place| profile.look(*place) == Look::Words)?;
    let left_rows = list_length(sample, profile, left_start..right_start)?;
    let right_rows = list_length(sample, profile, right_start..width)?;
    let lengths_differ = right_rows > left_rows || left_rows > right_rows + 1;
    if lengths_differ { sheet.columns.get(right_start).copied() } else { None }
}

/// Counts the rows that some columns fill, if they are a list of distinct labels with numbers.
fn list_length(sample: &[Row<'_>], profile: &Profile, places: Range<usize>) -> Option<usize> {
    let has_labels_and_numbers =
        profile.look(places.start) == Look::Words && profile.look(places.start + 1) == Look::Number;
    let is_used = |row: &Row<'_>| row.filled_columns().any(|place| places.contains(&place));
    let length = sample.iter().rposition(is_used)? + 1;
    let labels: BTreeSet<&str> =
        sample.iter().take(length).map(|row| row.cell(places.start).text).collect();
    let are_labels_distinct = labels.len() == length && !labels.contains("");
    (has_labels_and_numbers && length > 2 && are_labels_distinct).then_some(length)
}

/// Finds a row of amounts that is labelled as a part of another.
fn included_row(sheet: &Sheet<'_>, layout: &Layout, profile: &Profile) -> Option<usize> {
    let column = *sheet.columns.get(profile.first_column())?;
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

    // A place counts the sampled columns, and a column counts those of the grid.
    let used: Vec<(usize, usize)> =
        sheet.columns.iter().copied().enumerate().filter(|(place, _)| is_used(*place)).collect();
    let [(first_place, _), (second_place, _), ..] = *used else { return None };

    used.array_windows().skip(1).find_map(|&[previous, (place, column), next]| {
        let (_, previous_column) = previous;
        let (next_place, next_column) = next;
        let is_set_off = column > previous_column + 1 && next_column == column + 1;
        let repeats_first_name = !name(first_place).is_empty() && name(place) == name(first_place);
        let repeats_second_name =
            layout.header.len() == 1 && name(next_place) == name(second_place);
        let starts_again = repeats_first_name && (is_set_off || repeats_second_name);
        let has_own_labels = is_set_off && !is_picked && has_labels(sample, profile, place);

        // A wide table may repeat its labels for the reader.
        let is_copy = sample.iter().all(|row| row.cell(place) == row.cell(first_place));
        (!is_copy && (starts_again || has_own_labels)).then_some(column)
    })
}

fn has_labels(sample: &[Row<'_>], profile: &Profile, place: usize) -> bool {
    let labels: BTreeSet<&str> =
        sample.iter().map(|row| row.cell(place).text).filter(|text| !text.is_empty()).collect();
    labels.len() > 1 && matches!(profile.look(place), Look::Words | Look::Period)
}

/// Finds a first row that has only years, or only names, where the other rows have amounts.
fn odd_first_row(sample: &[Row<'_>], profile: &Profile) -> Option<usize> {
    let [first, second, _, ..] = sample else { return None };
    let columns = profile.number_columns();
    let is_full_form_row = || is_form_row(first) && first.count == first.cells.len();
    let is_odd = has_years_for_amounts(first, rows_after(sample, 0), &columns)
        || has_names_for_amounts(first, second, &columns)
        || is_full_form_row();
    is_odd.then_some(first.index)
}

fn texts_in<'a>(row: &Row<'a>, columns: &[usize]) -> Vec<&'a str> {
    columns.iter().map(|column| row.cell(*column).text).filter(|text| !text.is_empty()).collect()
}

fn has_years_for_amounts(row: &Row<'_>, below: &[Row<'_>], columns: &[usize]) -> bool {
    let texts = texts_in(row, columns);
    let recent_year = |text: &&str| year(text).filter(|year| (1950..2060).contains(year));
    let years: Vec<i64> = texts.iter().filter_map(recent_year).collect();
    let (Some(earliest), Some(latest)) = (years.iter().min(), years.iter().max()) else {
        return false;
    };
    let are_all_years = years.len() > 1 && years.len() == texts.len();
    let are_close = latest - earliest <= YEARS_APART_MAX;

    let is_like_year =
        |text: &str| text.parse().is_ok_and(|amount: i64| (1_000..4_000).contains(&amount));
    let has_like_amounts = below.iter().flat_map(|row| texts_in(row, columns)).any(is_like_year);
    are_all_years && (are_close || !has_like_amounts)
}

fn has_names_for_amounts(row: &Row<'_>, next: &Row<'_>, columns: &[usize]) -> bool {
    let are_names = |texts: &[&str]| texts.iter().all(|text| text.starts_with(char::is_alphabetic));
    let texts = texts_in(row, columns);
    let next_texts = texts_in(next, columns);

    // One repeated word stands for a missing value.
    let mut distinct_names: BTreeSet<&str> = texts.iter().copied().collect();
    let is_wordy = distinct_names.len() > 1 && !row.has(Look::Period);
    if are_names(&next_texts) {
        distinct_names.extend(next_texts);
    }
    let fills_most_columns = texts.len() * 2 > columns.len();
    (fills_most_columns || is_wordy) && are_names(&texts) && distinct_names.len() > 1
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
    let number_columns = profile.number_columns();

    // Among many single numbers, one is such a year by chance.
    let trusts_years = number_columns.len() > 1 || sample.len() < 30;
    let is_like_header = |row: &Row<'_>, column: usize| {
        let [name, cell] = [&header, row].map(|row| row.cell(column));
        let is_same_name = cell.look == Look::Words && cell == name;
        let is_close_year = match (year(name.text), year(cell.text)) {
            (Some(header_year), Some(year)) => (header_year - year).abs() <= YEARS_APART_MAX,
            _ => false,
        };
        is_same_name || (trusts_years && is_close_year)
    };

    // The very same header is a page break, unless the same things are listed again below it.
    let first = sample.first()?;
    let lists_again = |row: &Row<'_>| {
        let next = sheet.row(row.index + 1);
        let has_same_labels = first
            .filled()
            .all(|(column, cell)| number_columns.contains(&column) || next.cell(column) == cell);
        let labels_vary = sample.get(1).is_some_and(|second| second.label() != first.label());
        has_same_labels && first.has(Look::Words) && labels_vary
    };

    let is_header = |row: &&Row<'_>| {
        (row.cells != header.cells || lists_again(row))
            && !number_columns.is_empty()
            && number_columns.iter().all(|column| is_like_header(row, *column))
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
    let cells_max = if profile.usual_count >= 8 { 2 } else { 1 };
    let has_only_label = |row: usize| {
        let mut filled = sheet.columns.iter().filter(|column| !is_blank(grid.text(row, **column)));
        filled.nth(cells_max).is_none()
    };
    let lone_rows = rows.clone().filter(|row| {
        has_only_label(*row) && rows.contains(&(row + 1)) && !has_only_label(row + 1)
    });
    let candidates: Vec<Row<'_>> = lone_rows
        .map(|row| sheet.row(row))
        .filter(|row| row.has(Look::Words) || row.has(Look::Period))
        .collect();
    let first_candidate = candidates.first()?;

    // A row whose values are missing also has only a label, so a heading needs one more sign.
    let label_column = *sheet.columns.get(profile.first_column())?;
    let label = |row: usize| grid.text(row, label_column).trim();
    let data_labels: BTreeSet<&str> =
        rows.clone().filter(|row| !has_only_label(*row)).map(label).collect();
    let has_new_label = |row: &Row<'_>| {
        row.filled().last().is_some_and(|(_, cell)| {
            !data_labels.contains(cell.text) && (row.count == 1 || cell.look == Look::Words)
        })
    };
    let restarts_labels = |row: &Row<'_>| {
        let first_data_row = (rows.start..row.index).find(|row| !has_only_label(*row));
        let repeats_first_label = first_data_row.map(label) == Some(label(row.index + 1));
        row.count == 1 && has_new_label(row) && repeats_first_label
    };
    let stands_out = |row: &Row<'_>| {
        let is_misplaced = row
            .filled()
            .any(|(place, cell)| cell.look == Look::Words && profile.look(place) != Look::Words);
        let is_first = !is_picked && row.index == rows.start && row.has(Look::Words);
        let is_repeated = row.count == 1
            && candidates.iter().any(|other| other.index != row.index && other.cells == row.cells);
        let is_set_off = row.is_below_gap && row.index > rows.start;
        has_new_label(row) && (is_misplaced || is_repeated || is_first || is_set_off)
    };
    let is_title = |row: &Row<'_>| {
        let text = row.label();
        has_new_label(row)
            && row.index > rows.start
            && (row.is_below_gap || text.ends_with(':') || super::units::ends_with_unit(text))
    };

    let has_sections = candidates.iter().take(10).any(|row| restarts_labels(row) || is_title(row))
        || (candidates.len() > 1 && candidates.iter().take(10).any(stands_out));
    has_sections.then_some(first_candidate.index)
}
