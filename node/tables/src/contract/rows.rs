//! The rules about whole rows: their number, repeats, age, and the end of the file.

use super::history::{EditionFigures, Habits, RECENT, TableHistory};
use super::periods::{self, day_text};
use super::profile::TableProfile;
use super::structure::warning_hash;
use super::{Deviation, Rule, percent, share};
use crate::text::sentence::{say, sentence};
use crate::text::warning::WarningCode;

/// The fall that is allowed until a table has [`SETTLED_EDITIONS`].
const DEFAULT_FALL: f32 = 0.26;
const SETTLED_EDITIONS: usize = 5;

/// The fall that is allowed in the steadiest table.
const FALL_MIN: f32 = 0.05;

/// A fall may be this many times the largest earlier change.
const SWING_FACTOR: f32 = 1.5;

/// A list with at most this many rows changes by large shares, if it changes at all.
const SHORT_LIST_ROWS: usize = 20;

/// So few rows can leave any table, unless they are half of it.
pub(super) const FEW_ROWS: usize = 3;

/// How far the share of repeated rows may exceed its highest.
const REPEATS_MARGIN: f32 = 0.25;

/// The same in a table whose rows seldom repeat, as a share and as a number of rows.
const REPEATS_MARGIN_MIN: f32 = 0.02;
const REPEATED_ROWS_MIN: usize = 10;

/// A return to one of this many last editions is an ordinary correction.
const CORRECTED_EDITIONS: usize = 3;

/// The English message about a row of totals. Stored holds have no other sign of that finding.
#[doc(hidden)]
pub const TOTAL_ROW: &str = "A row is a total of the others.";

/// The reader's warnings that indicate damage. Their own messages may quote cells.
const DAMAGE: [(WarningCode, &str, &str); 8] = [
    (WarningCode::TotalRow, "En rad är en summa av de andra.", TOTAL_ROW),
    (
        WarningCode::RowsUneven,
        "Raderna har olika många celler.",
        "The rows have different numbers of cells.",
    ),
    (
        WarningCode::QuoteUnclosed,
        "Ett citattecken avslutas aldrig.",
        "A quotation mark is never closed.",
    ),
    (
        WarningCode::DuplicateKey,
        "Nyckeln är inte längre unik.",
        "The primary key is no longer unique.",
    ),
    (WarningCode::RowsLeftOut, "Alla rader gick inte att läsa.", "Not all rows could be read."),
    (WarningCode::SheetCutOff, "Bladet verkar vara avklippt.", "The sheet seems to be cut off."),
    (
        WarningCode::MemberUnreadable,
        "En fil i arkivet går inte att läsa.",
        "A file in the archive cannot be read.",
    ),
    (
        WarningCode::FormulasWithoutResult,
        "Formler saknar sina värden.",
        "Formulas lack their results.",
    ),
];

pub(super) fn check(known: &TableHistory, table: &TableProfile, habits: Habits) -> Vec<Deviation> {
    let mut deviations = Vec::new();
    match periods::restart(known, table) {
        Some(restart) if habits.restart == Some(restart) => {}
        Some(restart) if table.period.is_some() => {
            let before = known.rows();
            let after = table.rows;
            let (swedish, english) = restart.words();
            deviations.push(Rule::Rows.broken(sentence!(
                "Tabellen börjar om för {swedish}, med {after} rader i stället för {before}.",
                "The table starts again for {english}, with {after} rows instead of {before}."
            )));
        }
        _ => {
            deviations.extend(check_count(known, table.rows));
            if !habits.replaces_periods {
                deviations.extend(periods::check_replacement(known, table));
            }
            let has_returned = || if habits.may_return { None } else { check_return(known, table) };
            deviations.extend(periods::check_newest(known, table).or_else(has_returned));
        }
    }

    deviations.extend(check_repeats(known, table));
    deviations.extend(check_ending(known, table).or_else(|| check_warnings(known, table)));
    deviations
}

/// Returns the fewest rows that the next edition may have.
pub(super) fn rows_min(known: &TableHistory) -> usize {
    let is_emptied =
        |edition: &&EditionFigures| edition.rows == 0 && edition.is_reviewed && !edition.is_restart;
    if known.editions.iter().filter(is_emptied).count() >= 2 {
        return 0;
    }

    let last_rows = known.rows();
    let changes = RowChanges::of(known);
    let allowed_fall = changes.allowed_fall(known);

    #[expect(
        clippy::cast_precision_loss,
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "the bound is approximate and not negative"
    )]
    let lost_max = (allowed_fall * last_rows as f32) as usize;

    let by_share = last_rows.saturating_sub(lost_max.max(FEW_ROWS));
    let is_volatile = changes.second_largest_fall() > DEFAULT_FALL;
    let floor = if is_volatile { last_rows / 10 } else { peak_rows(known) / 2 };
    by_share.max(floor + 1).min(last_rows)
}

/// How the number of rows has changed from one edition to the next, as shares.
struct RowChanges {
    /// The largest first. Restarts are left out.
    falls: Vec<f32>,
    largest_rise: f32,
}

impl RowChanges {
    fn of(known: &TableHistory) -> Self {
        let mut falls = Vec::new();
        let mut largest_rise = 0_f32;
        for (later, earlier) in known.editions.iter().zip(known.editions.iter().skip(1)) {
            if later.rows >= earlier.rows {
                largest_rise = largest_rise.max(share(later.rows - earlier.rows, later.rows));
            } else if !later.is_restart {
                falls.push(share(earlier.rows - later.rows, earlier.rows));
            }
        }
        falls.sort_by(|one, other| other.total_cmp(one));
        Self { falls, largest_rise }
    }

    fn second_largest_fall(&self) -> f32 {
        self.falls.get(1).copied().unwrap_or_default()
    }

    /// Returns the share of its rows that the table may lose in its next edition.
    fn allowed_fall(&self, known: &TableHistory) -> f32 {
        let is_settled = known.editions.len() >= SETTLED_EDITIONS;
        let fall_min = if is_settled { FALL_MIN } else { DEFAULT_FALL };

        // Growth and a single accepted fall say little about the next fall, so they are capped.
        let largest_change = self.largest_rise.max(self.falls.first().copied().unwrap_or_default());
        let by_any_change = (SWING_FACTOR * largest_change).clamp(fall_min, DEFAULT_FALL);
        let allowed = by_any_change.max(SWING_FACTOR * self.second_largest_fall());

        let is_changing_short_list = known.rows() <= SHORT_LIST_ROWS && !self.falls.is_empty();
        if is_changing_short_list { allowed.max(0.5) } else { allowed }
    }
}

/// Returns the number of rows when the table last grew or was reviewed, so that small falls add up.
fn peak_rows(known: &TableHistory) -> usize {
    let steps = known.editions.iter().zip(known.editions.iter().skip(1));
    let falling = steps.take_while(|(later, earlier)| {
        later.rows <= earlier.rows && !later.is_reviewed && !later.is_restart
    });
    falling.last().map_or(known.rows(), |(_, earlier)| earlier.rows)
}

pub(super) fn check_count(known: &TableHistory, rows: usize) -> Option<Deviation> {
    let before = known.rows();
    let peak = peak_rows(known);
    if rows >= rows_min(known) {
        return None;
    }

    let is_gradual = rows <= peak / 2 && rows > before / 2;
    Some(Rule::Rows.broken(if is_gradual {
        sentence!(
            "Antalet rader har steg för steg minskat från {peak} till {rows}.",
            "The number of rows has dropped step by step from {peak} to {rows}."
        )
    } else {
        sentence!(
            "Antalet rader har minskat från {before} till {rows}.",
            "The number of rows has dropped from {before} to {rows}."
        )
    }))
}

fn highest_repeats(known: &TableHistory) -> f32 {
    known.editions.iter().map(|edition| edition.repeats).fold(known.earlier_files.repeats, f32::max)
}

/// Returns the largest share of rows that may repeat another. Doubling a table always exceeds it.
pub(super) fn repeats_max(known: &TableHistory) -> f32 {
    let highest = highest_repeats(known);
    let margin = (4.0 * highest)
        .max(share(REPEATED_ROWS_MIN, known.rows()))
        .clamp(REPEATS_MARGIN_MIN, REPEATS_MARGIN);
    highest + margin * (1.0 - highest)
}

fn check_repeats(known: &TableHistory, table: &TableProfile) -> Option<Deviation> {
    let now = percent(table.repeats);
    let usual = percent(highest_repeats(known));
    let by_chance = share(REPEATED_ROWS_MIN, table.rows).min(REPEATS_MARGIN);
    let has_too_many = table.rows > FEW_ROWS && table.repeats > repeats_max(known).max(by_chance);
    has_too_many.then(|| {
        Rule::Repeats.broken(sentence!(
            "{now} av raderna upprepar en annan rad, mot högst {usual} tidigare.",
            "{now} of the rows repeat another row, compared with at most {usual} before."
        ))
    })
}

/// Finds that an old export has come back.
pub(super) fn check_return(known: &TableHistory, table: &TableProfile) -> Option<Deviation> {
    let day = day_text(resembled_edition(known, table)?.day);
    Some(Rule::Outdated.broken(sentence!(
        "Raderna liknar en äldre utgåva, från {day}, mer än de senaste.",
        "The rows resemble an older edition, of {day}, more than the latest ones."
    )))
}

/// Returns the old edition that a table is clearly closer to than to the last ones.
fn resembled_edition<'a>(
    known: &'a TableHistory,
    table: &TableProfile,
) -> Option<&'a EditionFigures> {
    let (recent, old) = known.editions.split_at_checked(CORRECTED_EDITIONS)?;
    let overlap = |edition: &EditionFigures| edition.sketch.overlap(&table.sketch);
    let is_same = |edition: &EditionFigures| edition.digest == table.digest;
    if table.rows <= FEW_ROWS || recent.iter().any(is_same) {
        return None;
    }

    let differing_from_recent = recent.iter().map(|edition| overlap(edition).differing).min()?;
    let closest =
        old.iter().min_by_key(|edition| (!is_same(edition), overlap(edition).differing))?;
    let with_closest = overlap(closest);
    let is_closer = with_closest.similarity() > 0.5
        && 2 * with_closest.differing + FEW_ROWS <= differing_from_recent;
    (is_same(closest) || is_closer).then_some(closest)
}

fn check_ending(known: &TableHistory, table: &TableProfile) -> Option<Deviation> {
    let endings =
        known.editions.iter().take(RECENT).filter_map(|edition| edition.ends_with_newline);
    // The minimum is `true` only if all of these editions ended with a newline.
    let had_newline = endings.min() == Some(true) && !known.earlier_files.has_open_ending;
    // The last column has always been full, and now lacks only its last cell.
    let lacks_last_cell = table.is_last_cell_empty
        && known.columns.last().is_some_and(|column| column.lowest_fill() >= 1.0)
        && table.columns.last().is_some_and(|column| column.filled + 1 == table.rows);
    let row = table.rows;
    let seems_cut_off =
        table.ends_with_newline == Some(false) && row > 0 && (had_newline || lacks_last_cell);
    seems_cut_off.then(|| {
        Rule::Damage.broken(sentence!(
            "Filen kan vara avklippt: den sista raden, nummer {row}, slutar inte som den brukar.",
            "The file may be cut off: its last row, number {row}, does not end as usual."
        ))
    })
}

fn check_warnings(known: &TableHistory, table: &TableProfile) -> Option<Deviation> {
    let mut new = table.warnings.iter().filter(|warning| {
        let hash = warning_hash(warning);
        !known.earlier_files.warnings.contains(&hash)
            && known.editions.iter().all(|edition| !edition.warnings.contains(&hash))
    });
    let (_, swedish, english) =
        new.find_map(|warning| DAMAGE.iter().find(|(code, ..)| warning.is(*code)))?;
    Some(Rule::Damage.broken(say(*swedish, *english)))
}
