//! Infers where the notes below a table begin.
//!
//! Invariant: rows are taken for notes without a warning only if they are plainly notes.

use crate::text::sentence::excerpt;
use core::ops::Range;

use super::doubt::Doubt;
use super::sample::{Look, Profile, Row, Sheet};
use crate::limits::FOOT_ROWS;

/// Words that notes begin with.
const NOTE_WORDS: &str = "källa|källor|source|sources|not|noter|note|notes|anm|anmärkning|\
    anmärkningar|fotnot|fotnoter|footnote|footnotes|kommentar|kommentarer|obs|senast|senaste|\
    uppdaterad|last|updated|kilde|quelle|lähde";

const TOTAL_WORDS: &str = "summa|sammanlagt|totalt|total|sum|samtliga|totalsumma|grand total|totaal|totale|\
    gesamt|insgesamt|i alt|yhteensä";

fn begins_with_note_word(text: &str) -> bool {
    let word = text.split([' ', ':', '.', '!', '(']).next().unwrap_or_default().to_lowercase();
    NOTE_WORDS.split('|').any(|note| note == word)
}

/// Returns whether a row begins as only notes do: with `Source:`, a star or a footnote number.
pub(super) fn is_marked_as_note(row: &Row<'_>) -> bool {
    let text = row.label();
    let after_number = text.trim_start_matches(|mark: char| mark.is_ascii_digit());
    let digits = text.len() - after_number.len();
    let is_footnote = (1..=2).contains(&digits) && after_number.starts_with(')');
    let is_symbol = text.starts_with(['*', '©', '¹', '²', '³', '†']) || text.starts_with("# ");
    let is_ruler = text.starts_with("---");
    let has_note_caption = begins_with_note_word(text) && text.contains([':', '!']);
    has_note_caption || (row.count == 1 && (is_footnote || is_symbol || is_ruler))
}

fn is_prose(row: &Row<'_>) -> bool {
    row.label().split_whitespace().nth(2).is_some()
}

/// Returns whether a row is labelled as the sum of the others.
pub(super) fn is_total(row: &Row<'_>) -> bool {
    let label = row.label().trim_end_matches(':').to_lowercase();
    let is_word = |text: &str| TOTAL_WORDS.split('|').any(|word| word == text);
    let has_amount = row.has(Look::Number) || row.has(Look::Period);
    has_amount && (is_word(&label) || label.starts_with("summa ") || label.ends_with(" totalt"))
}

/// Returns whether a row resembles the rows of a table.
pub(super) fn looks_like_data(row: &Row<'_>, profile: &Profile) -> bool {
    if is_marked_as_note(row) {
        return false;
    }
    let is_full = row.count >= profile.usual_count;
    let amount_columns = profile.amount_columns().count();
    if amount_columns == 0 {
        return is_full;
    }
    let has_amount = |column: &usize| row.cell(*column).look.is_amount_or_missing();
    let amounts = profile.amount_columns().filter(has_amount).count();
    let is_half_full = row.count * 2 > profile.usual_count || amounts * 2 >= amount_columns;
    amounts > 0 && (is_full || (row.count > 1 && is_half_full))
}

/// Returns whether a row has the shape of a note: one cell, or text where the table has amounts.
pub(super) fn may_be_note(row: &Row<'_>, profile: &Profile) -> bool {
    let value_columns =
        || profile.amount_columns().filter(|column| *column > profile.first_column());
    let has_value = value_columns().any(|column| row.cell(column).look.is_amount_or_missing());
    let is_labelled = row.label().ends_with(':') && row.count < profile.usual_count;
    let has_shape_of_note = match row.count {
        1 => !has_value,
        2 => is_labelled || (!has_value && value_columns().count() > 0),
        _ => false,
    };
    is_marked_as_note(row) || has_shape_of_note
}

/// Returns the end of the data among some rows.
pub(super) fn infer(sheet: &Sheet<'_>, rows: Range<usize>, doubts: &mut Vec<Doubt>) -> usize {
    let sample = sheet.sample(rows.clone());
    let profile = Profile::new(&sample);
    let is_one_column = sample.iter().all(|row| row.count < 2);

    let possible_notes =
        (rows.start + 1..rows.end).rev().take(FOOT_ROWS).map(|index| sheet.row(index));
    let mut possible_notes: Vec<Row<'_>> =
        possible_notes.take_while(|row| may_be_note(row, &profile)).collect();
    possible_notes.reverse();
    let body_end = possible_notes.first().map_or(rows.end, |row| row.index);
    let has_headings = sample.iter().any(|row| row.index < body_end && row.count == 1);

    let begins_notes = |row: &&Row<'_>| {
        let is_sentence = is_prose(row) && row.label().ends_with('.') && !has_headings;
        let is_hinted = row.count == 1 && (is_sentence || begins_with_note_word(row.label()));
        if is_one_column {
            row.is_below_gap && is_marked_as_note(row)
        } else {
            row.is_below_gap || is_marked_as_note(row) || is_hinted
        }
    };

    let first_note = possible_notes.iter().find(begins_notes);
    let end = first_note.map_or(rows.end, |row| row.index);
    if first_note.is_some_and(|row| !is_plainly_note(row)) {
        doubts.push(Doubt::NotesMayBeData(end));
    }

    let is_lone_text = |row: &&Row<'_>| {
        let are_lone_cells_usual = has_headings || is_one_column;
        row.index < end && row.count == 1 && is_prose(row) && !are_lone_cells_usual
    };
    let doubtful_row = possible_notes.iter().find(is_lone_text).map(|row| row.index);
    let doubtful_row = doubtful_row.or_else(|| odd_last_block(sheet, rows.start..end, &profile));
    doubts.extend(doubtful_row.map(Doubt::DataMayBeNotes));
    end
}

fn is_plainly_note(row: &Row<'_>) -> bool {
    let is_text = row.count == 1 && (is_prose(row) || row.label().ends_with(':'));
    is_marked_as_note(row) || (row.is_below_gap && is_text)
}

/// Returns the first row after the last blank row, if nothing from there on resembles the table.
fn odd_last_block(sheet: &Sheet<'_>, rows: Range<usize>, profile: &Profile) -> Option<usize> {
    let first =
        *sheet.gaps().iter().rfind(|row| **row < rows.end).filter(|row| **row > rows.start)?;
    let is_odd =
        |row: &Row<'_>| !looks_like_data(row, profile) || (row.count == 1 && is_prose(row));
    sheet.sample(first..rows.end).iter().all(is_odd).then_some(first)
}

/// Returns the label of a row without its figures, so that `Total 2024` matches `Total 2025`.
fn wording(row: &Row<'_>) -> String {
    excerpt(&row.label().to_lowercase().matches(char::is_alphabetic).collect::<String>())
}

/// Returns the label of the first row below the data, if that row looks like data.
pub(super) fn label(sheet: &Sheet<'_>, data: Range<usize>) -> Option<String> {
    let row = (data.end < sheet.grid.rows).then(|| sheet.row(data.end))?;
    looks_like_data(&row, &Profile::new(&sheet.sample(data))).then(|| wording(&row))
}

/// Finds the row with a stated label: `count` rows from the end, or else below all other data.
pub(super) fn find(
    sheet: &Sheet<'_>,
    rows: Range<usize>,
    label: &str,
    count: usize,
) -> Option<usize> {
    let has_label = |row: &usize| *row > rows.start && wording(&sheet.row(*row)) == label;
    let profile = Profile::new(&sheet.sample(rows.clone()));
    let is_data = |row: &usize| looks_like_data(&sheet.row(*row), &profile);
    if let Some(stated_row) = rows.end.checked_sub(count).filter(has_label) {
        return Some(stated_row);
    }
    let labelled_row = rows.clone().rev().take(FOOT_ROWS).find(has_label)?;
    let has_data_below = (labelled_row + 1..rows.end).any(|row| is_data(&row));
    (!has_data_below).then_some(labelled_row)
}
