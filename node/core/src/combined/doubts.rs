//! Finds the files whose rows are doubtful beside the other files of a combined table.
//!
//! Invariant: this only leads to warnings. Anyone can copy a file, so a doubt never removes a row.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use dela_protocol::id::AgencyId;
use dela_tables::WarningCode;
use dela_tables::basis::{DayRange, DaySet};
use dela_tables::combine::MonthProfile;
use dela_tables::specification::mentioned_units;

use super::table::IncludedFile;
use crate::query::calendar::DatedPart;

/// Two tables are alike if this many dates and amounts in their samples agree: about a quarter.
const AGREEING_MIN: usize = 16;

/// The most tables that one is compared with for each month.
const COMPARED_MAX: usize = 32;

/// A table is compared with this many of its publisher's tables on either side, to find out whether
/// it summarises them. The work would otherwise grow with the square of their number.
const NEIGHBOURS_MAX: usize = 1_000;

/// A month is outside a file's own period if its fullest month has this many times more rows.
const STRAY_RATIO: u64 = 10;

/// Amounts may be in thousands if their median is below this, and this many times less than the usual one.
/// Ledgers of only large payments differ as much from others, but upwards.
const THOUSANDS_BELOW: f64 = 100.0;

/// Larger amounts may be in thousands too, if the usual median is this many times theirs.
const THOUSANDFOLD: f64 = 500.0;

/// The warnings that a file's rows or numbers are lost.
const LOSSES: [WarningCode; 8] = [
    WarningCode::ItemsLeftOut,
    WarningCode::MemberUnreadable,
    WarningCode::NumbersSplit,
    WarningCode::PartialTable,
    WarningCode::QuoteUnclosed,
    WarningCode::RowsLeftOut,
    WarningCode::RowsSkipped,
    WarningCode::TablesLeftOut,
];

/// The warnings about a file that do not affect results, or that are reported in their own words.
const HARMLESS: [WarningCode; 8] = [
    WarningCode::OtherUnit,
    WarningCode::RowsRedacted,
    WarningCode::UnitDoubtful,
    WarningCode::AmbiguousDate,
    WarningCode::AmbiguousNumber,
    WarningCode::DuplicateKey,
    WarningCode::PatternsNotApplied,
    WarningCode::TimesLeftOut,
];

/// A doubt about one file. Files are numbered among those that have rows, as in a tally.
#[derive(Debug, Clone)]
pub(super) struct Doubt {
    pub(super) code: WarningCode,
    pub(super) file: usize,
    /// If there are any, the doubt applies only together with rows of one of these files.
    pub(super) beside: Vec<usize>,
    /// The days that it applies to.
    pub(super) days: DaySet,
}

impl Doubt {
    fn new(code: WarningCode, file: usize, beside: Vec<usize>) -> Self {
        Self { code, file, beside, days: DayRange::ALL.into() }
    }
}

pub(super) fn find(files: &[&IncludedFile]) -> Vec<Doubt> {
    let mut doubts = meaning_doubts(files);
    doubts.extend(similar_to_other_publishers(files));
    doubts.extend(listing_doubts(files));

    let numbered: Vec<_> = files.iter().copied().enumerate().collect();
    let by_publisher =
        numbered.chunk_by(|(_, file), (_, next)| file.publisher() == next.publisher());
    for publisher_files in by_publisher {
        let from_rows =
            overlapping_months(publisher_files).into_iter().chain(summary_tables(publisher_files));
        doubts.extend(from_rows.filter(|doubt| !is_settled_by_calendar(doubt, files)));
        doubts.extend(doubled_periods(publisher_files));
    }
    doubts
}

/// A calendar knows better than the rows which of its files cover the same days.
fn is_settled_by_calendar(doubt: &Doubt, files: &[&IncludedFile]) -> bool {
    let doubted = files[doubt.file];
    let mut others = doubt.beside.iter().map(|other| files[*other]);
    others.all(|other| other.file != doubted.file && doubted.shares_calendar(other))
}

/// Finds the files of listed datasets that another agency has too.
fn listing_doubts(files: &[&IncludedFile]) -> Vec<Doubt> {
    let mut by_dataset = BTreeMap::<_, Vec<usize>>::new();
    for (index, file) in files.iter().enumerate() {
        by_dataset.entry(file.participant.named.dataset).or_default().push(index);
    }

    let mut doubts = Vec::new();
    for (index, IncludedFile { participant, .. }) in files.iter().enumerate() {
        if let Some(beside) = participant.rival.and_then(|rival| by_dataset.get(&rival)) {
            doubts.push(Doubt::new(WarningCode::ListedAndPublished, index, beside.clone()));
        }
        if participant.has_other_copy {
            doubts.push(Doubt::new(WarningCode::ListingsDiffer, index, Vec::new()));
        }
    }
    doubts
}

/// The amounts of a file, together with those of its publisher's other files for the same period. A ledger
/// with a file for each account is judged as a whole, because rents and postage differ a thousandfold.
#[derive(Clone, Copy)]
struct Ledger {
    median: Option<f64>,
    is_negative: bool,
}

impl Ledger {
    /// Returns the ledger of each of one publisher's files.
    fn of_each(files: &[&IncludedFile]) -> Vec<Self> {
        let periods: Vec<Option<DayRange>> = files.iter().map(|file| main_period(file)).collect();

        let mut by_period = BTreeMap::new();
        let ledgers = files.iter().zip(&periods).map(|(file, period)| match *period {
            Some(period) => {
                *by_period.entry(period).or_insert_with(|| Self::of_period(period, files, &periods))
            }
            None => Self::of(&[file]),
        });
        ledgers.collect()
    }

    /// Returns the ledger of the files that cover most of `target`. `periods` has that of each file.
    fn of_period(target: DayRange, files: &[&IncludedFile], periods: &[Option<DayRange>]) -> Self {
        let covers_three_quarters = |period: DayRange| {
            target
                .overlap(period)
                .is_some_and(|overlap| 4 * overlap.length() >= 3 * target.length())
        };
        let covering = files
            .iter()
            .zip(periods)
            .filter(|(_, period)| period.is_some_and(covers_three_quarters));
        let covering_files: Vec<_> = covering.map(|(file, _)| *file).collect();
        Self::of(&covering_files)
    }

    fn of(files: &[&IncludedFile]) -> Self {
        let all_rows: u64 = files.iter().map(|file| file.report.rows).sum();
        let negative_files = files.iter().filter(|file| file.profile.is_negative);
        let negative_rows: u64 = negative_files.map(|file| file.report.rows).sum();
        Self { median: median_amount(files), is_negative: 2 * negative_rows > all_rows }
    }
}

/// Returns the median of the files' medians, weighted by their rows. Only transactions count.
fn median_amount(files: &[&IncludedFile]) -> Option<f64> {
    let ledgers = files.iter().filter(|file| file.has_transactions());
    let mut medians: Vec<_> =
        ledgers.filter_map(|file| Some((file.profile.median?, file.report.rows))).collect();
    medians.sort_by(|(median, _), (other, _)| median.total_cmp(other));

    let mut rows_to_middle = medians.iter().map(|(_, rows)| rows).sum::<u64>() / 2;
    for (median, rows) in medians {
        if rows > rows_to_middle {
            return Some(median);
        }
        rows_to_middle -= rows;
    }
    None
}

/// Returns the months of a file, without those that have only a few late invoices.
fn main_period(file: &IncludedFile) -> Option<DayRange> {
    let most_rows = file.profile.dated.iter().map(|month| month.rows).max()?;
    let months = file.profile.dated.iter().filter(|month| month.rows >= most_rows / STRAY_RATIO);
    months.map(|month| month.days.widened(1)).reduce(DayRange::hull)
}

/// Finds the files that may be misread, or whose amounts may mean something else than the others'.
fn meaning_doubts(files: &[&IncludedFile]) -> Vec<Doubt> {
    let by_publisher = files.chunk_by(|file, next| file.publisher() == next.publisher());
    let ledgers: Vec<Ledger> = by_publisher.flat_map(Ledger::of_each).collect();
    let usual = UsualAmounts::of(&ledgers);

    let mut doubts = Vec::new();
    for (index, (file, ledger)) in files.iter().zip(ledgers).enumerate() {
        let codes = meaning_warnings(file, ledger, usual);
        doubts.extend(codes.map(|code| Doubt::new(code, index, Vec::new())));
    }
    doubts
}

/// The size and sign of the amounts in most files.
#[derive(Clone, Copy)]
struct UsualAmounts {
    median: f64,
    is_negative: bool,
}

impl UsualAmounts {
    fn of(ledgers: &[Ledger]) -> Self {
        let mut medians: Vec<f64> = ledgers.iter().filter_map(|ledger| ledger.median).collect();
        medians.sort_by(f64::total_cmp);
        let negative_ledgers = ledgers.iter().filter(|ledger| ledger.is_negative).count();
        Self {
            median: medians.get(medians.len() / 2).copied().unwrap_or_default(),
            is_negative: 2 * negative_ledgers > ledgers.len(),
        }
    }

    /// Returns whether a median is so far below the usual one that it may be stated in thousands.
    fn suggests_thousands(self, median: f64) -> bool {
        let ratio = if median < THOUSANDS_BELOW { THOUSANDS_BELOW } else { THOUSANDFOLD };
        median * ratio < self.median
    }
}

fn meaning_warnings(
    file: &IncludedFile,
    ledger: Ledger,
    usual: UsualAmounts,
) -> impl Iterator<Item = WarningCode> {
    let profile = &file.profile;
    let warnings = &file.report.warnings;
    let warns = |code| warnings.iter().any(|warning| warning.is(code));

    let may_be_in_thousands = profile.assumed_unit.is_some()
        && ledger.median.is_some_and(|median| usual.suggests_thousands(median));
    let has_sign = file.report.rows > 2 && profile.sum.is_normal();
    let has_other_warnings =
        warnings.iter().any(|warning| !warning.is_any_of(&HARMLESS) && !warning.is_any_of(&LOSSES));

    let checks = [
        (WarningCode::OtherUnit, warns(WarningCode::OtherUnit)),
        (WarningCode::UnitDoubtful, warns(WarningCode::UnitDoubtful) || mentions_other_unit(file)),
        (WarningCode::UnusualAmounts, may_be_in_thousands),
        (WarningCode::OppositeSigns, has_sign && ledger.is_negative != usual.is_negative),
        (WarningCode::RowsRedacted, warns(WarningCode::RowsRedacted)),
        (WarningCode::RowsLeftOut, LOSSES.into_iter().any(warns)),
        (WarningCode::FileWarnings, has_other_warnings),
    ];
    checks.into_iter().filter(|(_, applies)| *applies).map(|(code, _)| code)
}

/// Returns whether a file's name or description has another unit than the one that is assumed.
fn mentions_other_unit(file: &IncludedFile) -> bool {
    let Some(assumed) = &file.profile.assumed_unit else { return false };
    mentioned_units(&file.file).union(&file.participant.units).any(|unit| unit != assumed)
}

/// Finds the tables that are like another publisher's, even if their other columns are changed.
fn similar_to_other_publishers(files: &[&IncludedFile]) -> Vec<Doubt> {
    let mut first_file_by_hash = HashMap::new();
    let mut doubts = Vec::new();
    for (index, file) in files.iter().enumerate() {
        // For each sampled row, this has the first file with that row.
        let mut matches_by_publisher = BTreeMap::<&str, Vec<usize>>::new();
        for hash in &file.profile.sample {
            let first_file = *first_file_by_hash.entry(hash).or_insert(index);
            matches_by_publisher.entry(files[first_file].publisher()).or_default().push(first_file);
        }

        for (publisher, matches) in matches_by_publisher {
            if publisher != file.publisher() && matches.len() >= AGREEING_MIN {
                doubts.push(Doubt::new(WarningCode::SharedRows, index, matches));
            }
        }
    }
    doubts
}

/// One file's rows for a month.
#[derive(Clone, Copy)]
struct FileMonth<'a> {
    file: usize,
    profile: &'a MonthProfile,
    /// Whether they are only a few rows beside the file's own period, such as late invoices.
    is_stray: bool,
}

impl FileMonth<'_> {
    /// Two files' late invoices often agree by chance. Equal rows have a warning of their own.
    fn may_repeat(self, other: Self) -> bool {
        !(self.is_stray && other.is_stray) && self.profile.resembles(other.profile)
    }
}

/// Finds the months that a publisher appears to have in two files.
fn overlapping_months(files: &[(usize, &IncludedFile)]) -> Vec<Doubt> {
    // After a merger, the successor has two ledgers for the same months.
    let mut seen_months = BTreeMap::<(Option<AgencyId>, DayRange), Vec<FileMonth<'_>>>::new();
    let mut overlaps_by_pair = BTreeMap::<(usize, usize), Vec<DayRange>>::new();
    for &(index, file) in files {
        let most_rows = file.profile.dated.iter().map(|month| month.rows).fold(0, u64::max);
        for profile in &file.profile.dated {
            let is_stray = profile.rows < most_rows / STRAY_RATIO;
            let month = FileMonth { file: index, profile, is_stray };

            let calendar_month = profile.days.widened(1);
            let same_month_in_other_files =
                seen_months.entry((file.participant.former, calendar_month)).or_default();
            let mut compared = same_month_in_other_files.iter().rev().take(COMPARED_MAX);
            if let Some(similar) = compared.find(|other| month.may_repeat(**other)) {
                overlaps_by_pair.entry((index, similar.file)).or_default().push(calendar_month);
            }
            same_month_in_other_files.push(month);
        }
    }

    let doubts = overlaps_by_pair.into_iter().map(|((file, other), days)| Doubt {
        days: DaySet::from_iter(days),
        ..Doubt::new(WarningCode::OverlappingPeriods, file, vec![other])
    });
    doubts.collect()
}

/// Finds the files whose stated periods a calendar calls doubled.
fn doubled_periods(files: &[(usize, &IncludedFile)]) -> Vec<Doubt> {
    // The parts of one table share one allocation of its calendar.
    let mut parts_by_table = BTreeMap::new();
    for &(index, file) in files {
        if let Some(calendar) = &file.calendar
            && let Some(part) = file.stated_part()
        {
            let (_, parts) =
                parts_by_table.entry(Arc::as_ptr(calendar)).or_insert((calendar, Vec::new()));
            parts.push((index, part));
        }
    }

    let mut doubts = Vec::new();
    for (calendar, parts) in parts_by_table.values() {
        doubts.extend(overlapping_parts(parts, &calendar.doubled_days()));
    }
    doubts.sort_by_key(|doubt| doubt.file);
    doubts
}

/// Finds the pairs of one table's parts that both cover some of `doubled_days`. Each part comes with
/// the number of its file.
fn overlapping_parts(parts: &[(usize, &DatedPart)], doubled_days: &DaySet) -> Vec<Doubt> {
    let mut doubts = Vec::new();
    for (position, &(index, part)) in parts.iter().enumerate() {
        let doubled_in_part = doubled_days.intersection(&part.covered.into());
        if doubled_in_part.is_empty() {
            continue;
        }

        let earlier_parts =
            parts[..position].iter().filter(|(_, earlier)| earlier.file != part.file);
        let overlaps = earlier_parts.map(|&(earlier_index, earlier)| Doubt {
            days: doubled_in_part.intersection(&earlier.covered.into()),
            ..Doubt::new(WarningCode::OverlappingPeriods, index, vec![earlier_index])
        });
        doubts.extend(overlaps.filter(|doubt| !doubt.days.is_empty()).take(COMPARED_MAX));
    }
    doubts
}

/// Finds the tables that summarise a publisher's others: they have the same sum in fewer rows, or
/// are undated sheets beside dated ones.
fn summary_tables(files: &[(usize, &IncludedFile)]) -> Vec<Doubt> {
    let mut doubts = Vec::new();
    for (position, &(index, file)) in files.iter().enumerate() {
        if !file.profile.sum.is_normal() {
            continue;
        }

        let start = position.saturating_sub(NEIGHBOURS_MAX);
        let end = files.len().min(position + NEIGHBOURS_MAX + 1);
        let mut neighbours = in_same_years(file, &files[start..end]);
        neighbours.retain(|(other_index, _)| *other_index != index);
        if let Some(details) = summarised_tables(file, &neighbours) {
            doubts.push(Doubt::new(WarningCode::SummaryTable, index, details));
        }
    }
    doubts
}

/// Returns the tables that have dates in the same calendar years as `file`, or no dates.
fn in_same_years<'f>(
    file: &IncludedFile,
    others: &[(usize, &'f IncludedFile)],
) -> Vec<(usize, &'f IncludedFile)> {
    let Some(days) = file.days() else { return others.to_vec() };
    let years = days.widened(12);
    let is_near =
        |other: &IncludedFile| other.days().is_none_or(|days| years.overlap(days).is_some());
    others.iter().copied().filter(|(_, other)| is_near(other)).collect()
}

/// Returns the numbers of the tables among `others` that `summary` appears to summarise.
fn summarised_tables(
    summary: &IncludedFile,
    others: &[(usize, &IncludedFile)],
) -> Option<Vec<usize>> {
    let sibling_sheets: Vec<_> =
        others.iter().copied().filter(|(_, other)| other.edition == summary.edition).collect();
    let is_undated_among_dated =
        summary.days().is_none() && sibling_sheets.iter().any(|(_, sheet)| sheet.days().is_some());

    // The details may be in one other table, in the same file's other sheets, or in all others.
    let mut candidates = others.chunks(1).chain([&*sibling_sheets, others]);
    let details = match candidates.find(|details| adds_up(summary, details)) {
        Some(details) => details,
        None if is_undated_among_dated => &sibling_sheets,
        None => return None,
    };
    Some(details.iter().map(|(index, _)| *index).collect())
}

fn adds_up(summary: &IncludedFile, details: &[(usize, &IncludedFile)]) -> bool {
    let rows: u64 = details.iter().map(|(_, file)| file.report.rows).sum();
    let sum: f64 = details.iter().map(|(_, file)| file.profile.sum).sum();
    // Each row of a summary may be rounded to whole units.
    let rounding = f64::from(u32::try_from(summary.report.rows).unwrap_or(u32::MAX)).sqrt();
    summary.report.rows < rows && (summary.profile.sum - sum).abs() <= rounding.min(sum.abs() / 1e4)
}
