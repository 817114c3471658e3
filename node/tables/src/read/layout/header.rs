//! Infers which rows name the columns, below any titles and lines of facts.

use super::doubt::Doubt;
use super::evidence::{Verdict, is_usual_column_name, judge_as_header};
use super::sample::{Cell, Look, Profile, Row, Sheet, first_block, median, rows_after};
use super::{Layout, names, units};
use crate::limits::{HEAD_ROWS, HEADER_ROWS_MAX, LAYOUT_SAMPLE_ROWS};
use crate::text::date;
use crate::text::sentence::is_listed;

/// Infers the header, the units and the first row of data. The data runs to the end of the sheet.
pub(super) fn infer(sheet: &Sheet<'_>, doubts: &mut Vec<Doubt>) -> Layout {
    let rows = sheet.rows(sheet.start..sheet.start + HEAD_ROWS + LAYOUT_SAMPLE_ROWS);
    let data_from = |position: usize| sheet.start + position..sheet.grid.rows;

    let main_block = below_blocks_of_facts(&rows);
    let mut first = main_block.unwrap_or_else(|| first_row_below_facts(&rows));
    first += form_rows_above_names(&rows, first);
    let is_headed_from_above = first > 0 && heads_numbers_only(&rows, first - 1);
    if is_headed_from_above {
        first -= 1;
    } else if is_page_heading(&rows, first) {
        first += 1;
    }

    let (last, is_plain) = last_header_row(&rows, first);
    let verdict = match rows.get(first) {
        Some(_) if is_headed_from_above => Verdict::Header,
        Some(_) if last > first && is_plain => Verdict::Header,
        Some(_) if last > first => Verdict::Doubtful,
        Some(row) => judge_as_header(row, without_unit_row(rows_after(&rows, first))),
        None => Verdict::Data,
    };
    if verdict == Verdict::Data {
        doubts.push(Doubt::NoHeader(sheet.start + first));
        return Layout { header: Vec::new(), units: None, data: data_from(first) };
    }

    let top = first_header_row(&rows, first, last);
    // Group names above a row confirm that it is a header.
    let verdict = if top < first && is_plain { Verdict::Header } else { verdict };
    let header = rows.get(top..=last).unwrap_or_default();
    let units = units::is_unit_row(rows_after(&rows, last)).then_some(sheet.start + last + 1);
    let data_start = last + 1 + usize::from(units.is_some());
    let data = rows.get(data_start..).unwrap_or_default();

    let chosen = sheet.start + last;
    let above = if main_block.is_none() { rows.get(..top).unwrap_or_default() } else { &[] };
    let rival = rival_above(sheet, above, header, verdict).or_else(|| rival_below(header, data));
    if let Some(rival) = rival {
        doubts.push(Doubt::OtherHeader { chosen, rival });
    } else if verdict == Verdict::Doubtful || (data.is_empty() && top > 1) {
        doubts.push(Doubt::HeaderMayBeData(chosen));
    }
    doubts.extend(units.map(Doubt::Units));
    let header = header.iter().map(|row| row.index).collect();
    Layout { header, units, data: data_from(data_start) }
}

fn without_unit_row<'r, 'a>(rows: &'r [Row<'a>]) -> &'r [Row<'a>] {
    if units::is_unit_row(rows) { rows_after(rows, 0) } else { rows }
}

/// Finds the first full row that is not a line of facts about the table.
fn first_row_below_facts(rows: &[Row<'_>]) -> usize {
    let mut first = first_full_row(rows);
    for position in first + 1..rows.len().min(HEAD_ROWS) {
        if rows.get(first..position).is_some_and(|facts| are_facts(facts, rows, position)) {
            first = position;
        }
    }
    first
}

/// Counts the rows of a form from `first` on, if a header follows them.
fn form_rows_above_names(rows: &[Row<'_>], first: usize) -> usize {
    let count = rows.iter().skip(first).take(2).take_while(|row| is_form_row(row)).count();
    let Some([form_row, .., names]) = rows.get(first..=first + count) else { return 0 };
    let is_mostly_full = 2 * names.count > form_row.count;
    let is_header = is_mostly_full
        && !names.has(Look::Number)
        && judge_as_header(names, rows_after(rows, first + count)) == Verdict::Header;
    if is_header { count } else { 0 }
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

    let ((_, facts), other_blocks) = blocks.split_first()?;
    let [names, _values] = facts else { return None };
    // `max_by_key` returns the last of equals, so the reversal prefers the first block.
    let (start, largest) = other_blocks.iter().rev().max_by_key(|(_, block)| block.len())?;
    let (header, data) = largest.split_first()?;

    let profile = Profile::new(data);
    let has_header = header.has_only_names(&profile)
        && header.named_amount_columns(&profile).next().is_some()
        && header.count >= profile.usual_count
        && header.cells != names.cells;
    let has_facts = names.count > 1 && names.filled().all(|(_, cell)| cell.look == Look::Words);
    (has_facts && has_header && largest.len() > 2 * facts.len()).then_some(*start)
}

/// Returns whether a row names the columns of numbers below it, and leaves the columns of labels
/// without a heading, as statistics databases do.
fn heads_numbers_only(rows: &[Row<'_>], position: usize) -> bool {
    let Some([row, next, below @ ..]) = rows.get(position..) else { return false };
    let first_named = row.extent() - row.count;
    let is_aligned = !next.is_below_gap && row.extent() == next.extent();
    let has_unnamed_labels = next.filled_columns().any(|column| column < first_named);
    let names_only_values = row
        .filled_columns()
        .all(|column| column >= first_named && next.cell(column).look.is_amount_or_missing());
    let is_next_data = || {
        next.has(Look::Number)
            || next.has(Look::Missing)
            || judge_as_header(next, below) == Verdict::Data
    };
    is_aligned
        && has_unnamed_labels
        && names_only_values
        && !row.has(Look::Number)
        && is_next_data()
}

/// Returns whether a row is the heading of a printed report, with a text in each column, and the
/// next row has the names.
fn is_page_heading(rows: &[Row<'_>], position: usize) -> bool {
    let Some([row, next, below @ ..]) = rows.get(position..) else { return false };
    let usual_names =
        |row: &Row<'_>| row.filled().filter(|(_, cell)| is_usual_column_name(cell.text)).count();
    let has_stamp = row.filled().any(|(_, cell)| is_page_stamp(cell.text));
    let is_next_likelier = usual_names(row) == 0 && (has_stamp || usual_names(next) > 1);
    let are_alike = next.count == row.count && !row.has_duplicates() && !next.has_duplicates();
    let is_name = |(column, cell): (usize, Cell<'_>)| {
        cell.is_words_without_digits() && below.iter().all(|other| other.cell(column) != cell)
    };
    is_next_likelier && are_alike && !below.is_empty() && next.filled().all(is_name)
}

/// Returns whether a text is a page number, as in `Sida 1`, or ends with a date.
fn is_page_stamp(text: &str) -> bool {
    let Some((words, last_word)) = text.rsplit_once(' ') else { return false };
    let first_word = words.split(' ').next().unwrap_or_default().to_lowercase();
    let is_page_number = is_listed(&first_word, "sida sid page")
        && last_word.starts_with(|character: char| character.is_ascii_digit());
    is_page_number || date::value(last_word, false).is_some()
}

/// Finds the first row that is more than half as full as the rows below it.
fn first_full_row(rows: &[Row<'_>]) -> usize {
    /// The most title rows. Further down in a single column of text, one row of two cells is not a
    /// header.
    const TITLES_MAX: usize = 5;
    let is_full = |(position, row): (usize, &Row<'_>)| {
        let below = rows_after(rows, position);
        let usual_count = median(below.iter().map(|row| row.count)).unwrap_or(row.count);
        let is_one_column_below = below.iter().all(|row| row.count < 2);
        let is_stray = is_one_column_below && !row.is_below_gap && position > TITLES_MAX;
        row.count > 1 && row.count * 2 > usual_count && !is_stray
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
            && numbers.is_sorted_by(|number, next| number < next)
            && numbers.last() <= Some(&(row.count + row.count / 4))
    });
    // Swedish adjectives may end in a neuter `t`.
    let is_requirement = |text: &&str| WORDS.contains(&text.to_lowercase().trim_end_matches('t'));
    let states_requirements = || 10 * texts().filter(is_requirement).count() >= 9 * row.count;
    row.count > 3 && (is_numbering || states_requirements())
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

    let facts_width = facts.iter().map(Row::extent).max().unwrap_or(0);
    let have_colons = facts.iter().all(|fact| fact.count == 1 || is_labelled_fact(fact));
    let is_set_off = row.is_below_gap || have_colons || facts_width < row.extent();
    let may_be_header =
        row.count > 1 && !row.has(Look::Number) && row.cells != top.cells && !is_labelled_fact(row);
    if !is_set_off || !may_be_header {
        return false;
    }

    let below = first_block(rows_after(rows, position));
    let profile = Profile::new(below);
    let is_full = profile.usual_count > 1 && row.count * 2 > profile.usual_count;
    if !is_full || !row.has_only_names(&profile) {
        return false;
    }
    if have_colons {
        return true;
    }

    let named_amounts = row.named_amount_columns(&profile).count();
    let are_facts_a_table = heads_column_of_numbers(top, others);
    let is_wider = facts_width < row.extent()
        && median(below.iter().map(Row::extent)).is_some_and(|usual| usual > facts_width);
    let are_pairs = facts_width == 2 && facts.len() <= PAIRS_MAX;
    let names_all_amounts = named_amounts > 0 && named_amounts == profile.amount_columns().count();
    let size_ratio = if facts.len() + 3 < position { 2 } else { 10 };
    // A weather station lists its positions in a small table above its observations.
    let is_dwarfed = row.is_below_gap
        && names_all_amounts
        && facts.len() <= PAIRS_MAX
        && below.len() >= size_ratio * facts.len();
    let begins_wider_table = is_wider && (row.is_below_gap || named_amounts > 0 || facts.len() > 1);
    let begins_main_table =
        row.is_below_gap && names_all_amounts && (are_pairs || below.len() >= 3 * facts.len());

    is_dwarfed || (!are_facts_a_table && (begins_wider_table || begins_main_table))
}

/// Returns whether a row has a name above several adjoining numbers.
fn heads_column_of_numbers(top: &Row<'_>, below: &[Row<'_>]) -> bool {
    let adjoining = || below.iter().take_while(|row| !row.is_below_gap);
    let has_only_numbers = |column| adjoining().all(|row| row.cell(column).look == Look::Number);
    adjoining().count() > 1 && top.filled_columns().any(has_only_numbers)
}

/// Counts the distinct names that some header rows give the columns.
fn distinct_names(header: &[Row<'_>]) -> usize {
    let mut names = joined_names(header);
    names.retain(|name| !name.is_empty());
    names.sort_unstable();
    names.dedup();
    names.len()
}

fn joined_names(header: &[Row<'_>]) -> Vec<String> {
    let texts = header.iter().map(|row| row.cells.iter().map(|cell| cell.text).collect());
    names::join(&texts.collect::<Vec<Vec<&str>>>())
}

/// Returns whether two different rows share a cell, as they do if it is merged across both.
fn share_cell(upper: &Row<'_>, lower: &Row<'_>) -> bool {
    upper.cells != lower.cells && upper.filled().any(|(column, cell)| lower.cell(column) == cell)
}

/// Returns whether a row can be a line of a header that goes on in the next row.
fn may_head(upper: &Row<'_>, lower: &Row<'_>) -> bool {
    let are_joined = !lower.is_below_gap || share_cell(upper, lower);
    are_joined && !upper.has(Look::Number)
}

/// Returns whether two rows have the first and the second lines of the same group names.
fn continues_group_names(upper: &Row<'_>, lower: &Row<'_>) -> bool {
    let start = upper.filled_columns().next().unwrap_or(0);
    let has_holes = upper.count > 1 && start + upper.count < upper.extent();
    let is_sparse = upper.count * 2 <= upper.extent() + 1;
    has_holes && is_sparse && upper.filled_columns().eq(lower.filled_columns())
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
        && may_head(upper, next)
        && next.cells != upper.cells
    {
        let profile = Profile::new(rows_after(rows, last + 1));
        let names = joined_names(header);
        let named_amounts = next.named_amount_columns(&profile).count();
        let is_unnamed = |column: usize| names.get(column).is_none_or(String::is_empty);
        let is_ambiguous = |column: usize| {
            is_unnamed(column)
                || names.iter().filter(|name| Some(*name) == names.get(column)).count() > 1
        };

        let resolves_ambiguity =
            named_amounts > 1 && next.named_amount_columns(&profile).any(is_ambiguous);
        let is_merged_with_upper = named_amounts > 0 && share_cell(upper, next);
        let fills_holes = next.filled_columns().all(is_unnamed)
            && (named_amounts > 0 || is_usual_column_name(next.label()));
        let is_needed = resolves_ambiguity || is_merged_with_upper || fills_holes;
        let is_likely = named_amounts > 1
            && next.cell(profile.first_column()).look == Look::Blank
            && (last > first || !next.has_duplicates())
            && !units::is_unit_row(rows_after(rows, last));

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
    let names_from = |top: usize| distinct_names(rows.get(top..=last).unwrap_or_default());
    while last + 1 - first < HEADER_ROWS_MAX
        && first > 0
        && let Some([upper, lower]) = rows.get(first - 1..=first)
        && may_name_groups(upper, lower)
    {
        let adds_names = names_from(first - 1) > names_from(first);
        let belongs_to_lower = share_cell(upper, lower)
            || names_periods(upper, lower)
            || (first < last && continues_group_names(upper, lower));
        if !adds_names && !belongs_to_lower {
            break;
        }
        first -= 1;
    }

    while last - first > 1
        && let Some([upper, lower]) = rows.get(first..=first + 1)
    {
        let is_needless = upper.count >= lower.count
            && !continues_group_names(upper, lower)
            && names_from(first + 1) == names_from(first);
        if !is_needless {
            break;
        }
        first += 1;
    }
    first
}

fn may_name_groups(upper: &Row<'_>, lower: &Row<'_>) -> bool {
    let is_title = upper.count <= 1 && upper.cell(0).look != Look::Blank;
    may_head(upper, lower) && !is_title && !is_labelled_fact(upper) && !is_form_row(upper)
}

/// Finds a row above the header that is full enough to be the header instead.
fn rival_above(
    sheet: &Sheet<'_>,
    above: &[Row<'_>],
    header: &[Row<'_>],
    verdict: Verdict,
) -> Option<usize> {
    let header_count = header.iter().map(|row| row.count).max()?;
    let is_rival = |row: &&Row<'_>| {
        let is_full = row.count * 2 > header_count || verdict == Verdict::Assumed;
        row.count > 1 && is_full && !is_labelled_fact(row) && !is_form_row(row)
    };
    let rival_comment = sheet.start.checked_sub(1).filter(|row| {
        let is_directly_above = above.is_empty() && verdict != Verdict::Header;
        is_directly_above && header_count > 1 && sheet.row(*row).count == header_count
    });
    above.iter().rev().find(is_rival).map(|row| row.index).or(rival_comment)
}

/// Finds a row at the top of the data that could be the header, or a part of it.
fn rival_below(header: &[Row<'_>], data: &[Row<'_>]) -> Option<usize> {
    const ROWS: usize = 10;
    let names = joined_names(header);
    let profile = Profile::new(data);
    // A title above one column differs from a header only by the blank row below it.
    if names.len() == 1 {
        return data.iter().take(3).find(|row| row.is_below_gap).map(|row| row.index);
    }

    // Group names leave holes in the header, which a row of numbers such as ages may fill.
    if has_holes_above_amounts(&names, header, &profile) {
        return data.first().map(|row| row.index);
    }

    let first_with_number = data.iter().take(ROWS).position(|row| row.has(Look::Number))?;
    let position = first_with_number.checked_sub(1)?;
    let row = data.get(position)?;
    let below = first_block(rows_after(data, position));
    let is_name = |column: usize| {
        row.cell(column).is_words_without_digits()
            && below.iter().all(|other| other.cell(column).look != Look::Words)
    };

    let is_large_enough = row.count > 1 && below.len() > 1;
    let has_new_names =
        !row.has_duplicates() && header.iter().all(|upper| upper.cells != row.cells);
    let names_all_amounts =
        profile.amount_columns().count() > 0 && profile.amount_columns().all(is_name);
    (is_large_enough && has_new_names && names_all_amounts).then_some(row.index)
}

/// Returns whether several columns of amounts lack a name, and one of them is between names.
fn has_holes_above_amounts(names: &[String], header: &[Row<'_>], profile: &Profile) -> bool {
    let first_named = names.iter().position(|name| !name.is_empty()).unwrap_or(0);
    let is_hole =
        |column: &usize| *column > first_named && names.get(*column).is_some_and(String::is_empty);
    let holes: Vec<usize> = profile.amount_columns().filter(is_hole).collect();
    let header_width = header.last().map_or(0, Row::extent);
    holes.len() > 1 && holes.first().is_some_and(|hole| *hole < header_width)
}
