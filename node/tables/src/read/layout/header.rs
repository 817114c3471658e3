//! Infers which rows name the columns, below any titles and lines of facts.

use super::doubt::Doubt;
use super::evidence::{Verdict, is_label, judge};
use super::sample::{Cell, Look, Profile, Row, Sheet, after, block, median};
use super::{Layout, names, units};
use crate::limits::{HEAD_ROWS, HEADER_ROWS_MAX, LAYOUT_SAMPLE_ROWS};
use crate::text::date;
use crate::text::sentence::is_listed;

/// Infers the header, the units and the first row of data. The data runs to the end of the sheet.
pub(super) fn infer(sheet: &Sheet<'_>, doubts: &mut Vec<Doubt>) -> Layout {
    let rows = sheet.rows(sheet.start..sheet.start + HEAD_ROWS + LAYOUT_SAMPLE_ROWS);
    let layout = |header: Vec<usize>, units, first: usize| Layout {
        header,
        units,
        data: sheet.start + first..sheet.grid.rows,
    };

    let mut first = first_full_row(&rows);
    for position in first + 1..rows.len().min(HEAD_ROWS) {
        if rows.get(first..position).is_some_and(|facts| are_facts(facts, &rows, position)) {
            first = position;
        }
    }
    let largest = below_blocks_of_facts(&rows);
    first = largest.unwrap_or(first);

    let marks = rows.iter().skip(first).take(2).take_while(|row| is_form_row(row)).count();
    if marks > 0
        && let Some(names) = rows.get(first + marks)
        && !names.has(Look::Number)
        && rows.get(first).is_some_and(|row| 2 * names.count > row.count)
        && judge(names, after(&rows, first + marks)) == Verdict::Header
    {
        first += marks;
    }

    let has_stub = first > 0 && heads_numbers_only(&rows, first - 1);
    if has_stub {
        first -= 1;
    } else if is_page_heading(&rows, first) {
        first += 1;
    }

    let (last, is_plain) = last_header_row(&rows, first);
    let verdict = match rows.get(first) {
        Some(_) if has_stub => Verdict::Header,
        Some(_) if last > first && is_plain => Verdict::Header,
        Some(_) if last > first => Verdict::Doubtful,
        Some(row) if units::is_unit_row(after(&rows, first)) => judge(row, after(&rows, first + 1)),
        Some(row) => judge(row, after(&rows, first)),
        None => Verdict::Data,
    };
    if verdict == Verdict::Data {
        doubts.push(Doubt::NoHeader(sheet.start + first));
        return layout(Vec::new(), None, first);
    }

    let top = first_header_row(&rows, first, last);
    // Group names above a row confirm that it is a header.
    let verdict = if top < first && is_plain { Verdict::Header } else { verdict };
    let first = top;
    let header = rows.get(first..=last).unwrap_or_default();
    let units = units::is_unit_row(after(&rows, last)).then_some(sheet.start + last + 1);
    let begin = last + 1 + usize::from(units.is_some());
    let data = rows.get(begin..).unwrap_or_default();

    let chosen = sheet.start + last;
    let above = if largest.is_none() { rows.get(..first).unwrap_or_default() } else { &[] };
    let rival = rival_above(sheet, above, header, verdict).or_else(|| rival_below(header, data));
    match rival {
        Some(rival) => doubts.push(Doubt::OtherHeader { chosen, rival }),
        None if verdict == Verdict::Doubtful || (data.is_empty() && first > 1) => {
            doubts.push(Doubt::HeaderMayBeData(chosen));
        }
        None => {}
    }

    doubts.extend(units.map(Doubt::Units));
    layout(header.iter().map(|row| row.index).collect(), units, begin)
}

/// Finds the largest block of rows, if it has a header and the file begins with a block of facts: a
/// row of names above a single row of values. A weather station's file has several such blocks.
fn below_blocks_of_facts(rows: &[Row<'_>]) -> Option<usize> {
    let mut blocks = Vec::new();
    let mut start = 0;
    for block in rows.chunk_by(|_, next| !next.is_below_gap) {
        if start < HEAD_ROWS && block.iter().any(|row| row.count > 1) {
            blocks.push((start, block));
        }
        start += block.len();
    }

    let [(_, facts @ [names, _]), others @ ..] = blocks.as_slice() else { return None };
    // `max_by_key` returns the last of equals, so the reversal prefers the first block.
    let (start, largest @ [header, data @ ..]) =
        others.iter().rev().max_by_key(|(_, block)| block.len())?
    else {
        return None;
    };

    let profile = Profile::new(data);
    let has_header = header.has_only_names(&profile)
        && header.contrasts(&profile).next().is_some()
        && header.count >= profile.count
        && header.cells != names.cells;
    let has_facts = names.count > 1 && names.filled().all(|(_, cell)| cell.look == Look::Words);
    (has_facts && has_header && largest.len() > 2 * facts.len()).then_some(*start)
}

/// Returns whether a row names the columns of numbers below it, and leaves the columns of labels
/// without a heading, as statistics databases do.
fn heads_numbers_only(rows: &[Row<'_>], position: usize) -> bool {
    let (Some(row), below @ [next, ..]) = (rows.get(position), after(rows, position)) else {
        return false;
    };
    let start = row.extent() - row.count;
    let is_value = |column| !matches!(next.cell(column).look, Look::Words | Look::Blank);
    !next.is_below_gap
        && !row.has(Look::Number)
        && row.extent() == next.extent()
        && next.filled().any(|(column, _)| column < start)
        && row.filled().all(|(column, _)| column >= start && is_value(column))
        && (next.has(Look::Number)
            || next.has(Look::Missing)
            || judge(next, after(below, 0)) == Verdict::Data)
}

/// Returns whether a row is the heading of a printed report, with a text in each column, and the
/// next row has the names.
fn is_page_heading(rows: &[Row<'_>], position: usize) -> bool {
    let (Some(row), [next, below @ ..]) = (rows.get(position), after(rows, position)) else {
        return false;
    };

    // A stamp is a page number, as in `Sida 1`, or a text that ends with a date.
    let has_stamp = row.filled().any(|(_, cell)| {
        let Some((words, last)) = cell.text.rsplit_once(' ') else { return false };
        let is_page =
            is_listed(&words.split(' ').next().unwrap_or_default().to_lowercase(), "sida sid page");
        (is_page && last.starts_with(|character: char| character.is_ascii_digit()))
            || date::value(last, false).is_some()
    });
    let is_name = |(column, cell): (usize, Cell<'_>)| {
        cell.look == Look::Words
            && !cell.text.contains(|character: char| character.is_ascii_digit())
            && below.iter().all(|row_below| row_below.cell(column) != cell)
    };

    !row.filled().any(|(_, cell)| is_label(cell.text))
        && (has_stamp || next.filled().filter(|(_, cell)| is_label(cell.text)).count() > 1)
        && next.count == row.count
        && !row.has_duplicates()
        && !next.has_duplicates()
        && !below.is_empty()
        && next.filled().all(is_name)
}

/// Finds the first row that is more than half as full as the rows below it.
fn first_full_row(rows: &[Row<'_>]) -> usize {
    /// The most title rows. Further down in a single column of text, one row of two cells is not a
    /// header.
    const TITLES_MAX: usize = 5;
    let is_full = |(position, row): (usize, &Row<'_>)| {
        let below = after(rows, position);
        let usual = median(below.iter().map(|row| row.count)).unwrap_or(row.count);
        let is_alone = below.iter().all(|row| row.count < 2);
        let is_stray = is_alone && !row.is_below_gap && position > TITLES_MAX;
        row.count > 1 && row.count * 2 > usual && !is_stray
    };
    rows.iter().take(HEAD_ROWS).enumerate().position(is_full).unwrap_or(0)
}

/// Returns whether a row only numbers the columns from 1, or states which of them are required, as
/// the rows above the header of a form do.
pub(super) fn is_form_row(row: &Row<'_>) -> bool {
    const WORDS: [&str; 7] = [
        "mandatory",
        "required",
        "optional",
        "obligatorisk",
        "valfri",
        "frivillig",
        "rekommenderad",
    ]; // typos: svenska
    let texts = || row.filled().map(|(_, cell)| cell.text);
    let numbers: Option<Vec<usize>> = texts().map(|text| text.parse().ok()).collect();
    // A few columns may have been removed from the form.
    let is_numbering = numbers.is_some_and(|numbers| {
        numbers.first() == Some(&1)
            && numbers.is_sorted_by(|one, next| one < next)
            && numbers.last() <= Some(&(row.count + row.count / 4))
    });
    let is_word = |text: &&str| WORDS.contains(&text.to_lowercase().trim_end_matches('t'));
    row.count > 3 && (is_numbering || 10 * texts().filter(is_word).count() >= 9 * row.count)
}

/// Returns whether a row is a label with a colon and its value.
fn is_labelled_fact(row: &Row<'_>) -> bool {
    let colons = row.filled().filter(|(_, cell)| cell.text.ends_with(':')).count();
    row.count == 2 && colons == 1 && row.label().ends_with(':')
}

/// Returns whether some rows are facts about the table whose header follows them, at `position`.
fn are_facts(facts: &[Row<'_>], rows: &[Row<'_>], position: usize) -> bool {
    /// More pairs of name and value than this are a table of their own.
    const PAIRS_MAX: usize = 12;
    let (Some(row), Some((top, others))) = (rows.get(position), facts.split_first()) else {
        return false;
    };

    let widest = facts.iter().map(Row::extent).max().unwrap_or(0);
    let have_colons = facts.iter().all(|fact| fact.count == 1 || is_labelled_fact(fact));
    let is_set_off = row.is_below_gap || have_colons || widest < row.extent();
    if !is_set_off
        || row.count < 2
        || row.has(Look::Number)
        || row.cells == top.cells
        || is_labelled_fact(row)
    {
        return false;
    }

    let below = block(after(rows, position));
    let profile = Profile::new(below);
    if !row.has_only_names(&profile) || row.count * 2 <= profile.count || profile.count < 2 {
        return false;
    }
    let contrasts = row.contrasts(&profile).count();
    if have_colons {
        return true;
    }

    // Names above a column of numbers are a table already.
    let adjoining = || others.iter().take_while(|other| !other.is_below_gap);
    let is_table = adjoining().count() > 1
        && top
            .filled()
            .any(|(column, _)| adjoining().all(|row| row.cell(column).look == Look::Number));
    let is_wider =
        widest < row.extent() && median(below.iter().map(Row::extent)).is_some_and(|n| n > widest);
    let are_pairs = widest == 2 && facts.len() <= PAIRS_MAX;
    let names_all = contrasts > 0 && contrasts == profile.amounts().count();
    let size_ratio = if facts.len() + 3 < position { 2 } else { 10 };
    // A weather station lists its positions in a small table above its observations.
    let is_dwarfed = row.is_below_gap
        && names_all
        && facts.len() <= PAIRS_MAX
        && below.len() >= size_ratio * facts.len();
    let begins_wider_table = is_wider && (row.is_below_gap || contrasts > 0 || facts.len() > 1);
    let begins_main_table =
        row.is_below_gap && names_all && (are_pairs || below.len() >= 3 * facts.len());

    is_dwarfed || (!is_table && (begins_wider_table || begins_main_table))
}

/// Counts the distinct names that some header rows give the columns.
fn distinct_names(header: &[Row<'_>]) -> usize {
    let mut names = joined(header);
    names.retain(|name| !name.is_empty());
    names.sort_unstable();
    names.dedup();
    names.len()
}

fn joined(header: &[Row<'_>]) -> Vec<String> {
    let texts = header.iter().map(|row| row.cells.iter().map(|cell| cell.text).collect());
    names::join(&texts.collect::<Vec<Vec<&str>>>())
}

/// Returns whether two different rows share a cell, as they do if it is merged across both.
fn share_cell(upper: &Row<'_>, lower: &Row<'_>) -> bool {
    upper.cells != lower.cells && upper.filled().any(|(column, cell)| lower.cell(column) == cell)
}

/// Returns whether two rows have the first and the second lines of the same group names.
fn continues(upper: &Row<'_>, lower: &Row<'_>) -> bool {
    let start = upper.filled().next().map_or(0, |it| it.0);
    upper.count > 1
        && start + upper.count < upper.extent()
        && upper.count * 2 <= upper.extent() + 1
        && upper.filled().map(|it| it.0).eq(lower.filled().map(|it| it.0))
}

/// Returns whether a row states what was measured in the periods below it.
fn names_periods(upper: &Row<'_>, lower: &Row<'_>) -> bool {
    let start = |row: &Row<'_>| row.filled().next().map(|(column, _)| column);
    start(upper) == start(lower) && start(lower) > Some(0) && !lower.has(Look::Words)
}

/// Follows a header downwards. Returns its last row, and whether each added row was clearly needed.
fn last_header_row(rows: &[Row<'_>], first: usize) -> (usize, bool) {
    let mut last = first;
    let mut is_plain = true;
    while last + 1 - first < HEADER_ROWS_MAX
        && let Some([.., upper, next]) = rows.get(first..=last + 1)
        && let Some(header) = rows.get(first..=last)
        && !((next.is_below_gap && !share_cell(upper, next))
            || upper.has(Look::Number)
            || next.cells == upper.cells)
    {
        let profile = Profile::new(after(rows, last + 1));
        let names = joined(header);
        let contrasts = next.contrasts(&profile).count();
        let is_unnamed = |column: usize| names.get(column).is_none_or(String::is_empty);
        let is_ambiguous = |column: usize| {
            is_unnamed(column)
                || names.iter().filter(|name| Some(*name) == names.get(column)).count() > 1
        };

        let is_needed = (contrasts > 1 && next.contrasts(&profile).any(is_ambiguous))
            || (contrasts > 0 && share_cell(upper, next))
            || (next.filled().all(|(column, _)| is_unnamed(column))
                && (contrasts > 0 || is_label(next.label())));
        let is_likely = contrasts > 1
            && next.cell(profile.first()).look == Look::Blank
            && (last > first || !next.has_duplicates())
            && !units::is_unit_row(after(rows, last));

        if !next.has_only_names(&profile) || !(is_needed || is_likely) {
            break;
        }
        last += 1;
        is_plain = is_plain && is_needed;
    }
    (last, is_plain)
}

/// Adds the rows of group names above a header, and drops full rows that a tall header does not
/// need.
fn first_header_row(rows: &[Row<'_>], mut first: usize, last: usize) -> usize {
    let distinct = |first: usize| distinct_names(rows.get(first..=last).unwrap_or_default());
    while last + 1 - first < HEADER_ROWS_MAX
        && let Some([upper, lower]) = first.checked_sub(1).and_then(|above| rows.get(above..=first))
        && !((lower.is_below_gap && !share_cell(upper, lower))
            || upper.has(Look::Number)
            || is_labelled_fact(upper))
        && !is_form_row(upper)
        && (upper.count > 1 || upper.cell(0).look == Look::Blank)
        && (distinct(first - 1) > distinct(first)
            || share_cell(upper, lower)
            || names_periods(upper, lower)
            || (first < last && continues(upper, lower)))
    {
        first -= 1;
    }

    while last - first > 1
        && let Some([upper, lower]) = rows.get(first..=first + 1)
        && upper.count >= lower.count
        && !continues(upper, lower)
        && distinct(first + 1) == distinct(first)
    {
        first += 1;
    }
    first
}

/// Finds a row above the header that is full enough to be the header instead.
fn rival_above(
    sheet: &Sheet<'_>,
    above: &[Row<'_>],
    header: &[Row<'_>],
    verdict: Verdict,
) -> Option<usize> {
    let count = header.iter().map(|row| row.count).max()?;
    let is_rival = |row: &&Row<'_>| {
        let is_full = row.count * 2 > count || verdict == Verdict::Assumed;
        row.count > 1 && is_full && !is_labelled_fact(row) && !is_form_row(row)
    };
    let comment = sheet.start.checked_sub(1).filter(|row| {
        let is_directly_above = above.is_empty() && verdict != Verdict::Header;
        is_directly_above && count > 1 && sheet.row(*row).count == count
    });
    above.iter().rev().find(is_rival).map(|row| row.index).or(comment)
}

/// Finds a row at the top of the data that could be the header, or a part of it.
fn rival_below(header: &[Row<'_>], data: &[Row<'_>]) -> Option<usize> {
    const ROWS: usize = 10;
    let names = joined(header);
    let profile = Profile::new(data);
    // A title above one column differs from a header only by the blank row below it.
    if names.len() == 1 {
        return data.iter().take(3).find(|row| row.is_below_gap).map(|row| row.index);
    }

    // Group names leave holes in the header, which a row of numbers such as ages may fill.
    let named = names.iter().position(|name| !name.is_empty()).unwrap_or(0);
    let holes = profile
        .amounts()
        .filter(|column| *column > named && names.get(*column).is_some_and(String::is_empty));
    let holes: Vec<usize> = holes.collect();
    if holes.len() > 1 && holes.first() < header.last().map(Row::extent).as_ref() {
        return data.first().map(|row| row.index);
    }

    let position = data.iter().take(ROWS).position(|row| row.has(Look::Number))?.checked_sub(1)?;
    let row = data.get(position)?;
    let below = block(after(data, position));
    let is_name = |column: usize| {
        let cell = row.cell(column);
        cell.look == Look::Words
            && !cell.text.contains(|mark: char| mark.is_ascii_digit())
            && below.iter().all(|other| other.cell(column).look != Look::Words)
    };

    let is_header = row.count > 1
        && below.len() > 1
        && !row.has_duplicates()
        && header.iter().all(|upper| upper.cells != row.cells)
        && profile.amounts().count() > 0
        && profile.amounts().all(is_name);
    is_header.then_some(row.index)
}
