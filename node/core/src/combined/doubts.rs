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
    let mut doubts = about_meaning(files);
    doubts.extend(alike(files));
    doubts.extend(about_listings(files));

    let numbered: Vec<_> = files.iter().copied().enumerate().collect();
    for publisher_files in
        numbered.chunk_by(|(_, file), (_, next)| file.publisher() == next.publisher())
    {
        // A calendar knows better than the rows which of its files cover the same days.
        let is_settled = |doubt: &Doubt| {
            let doubted = files[doubt.file];
            let mut others = doubt.beside.iter().map(|other| files[*other]);
            others.all(|other| other.file != doubted.file && doubted.shares_calendar(other))
        };
        doubts.extend(overlapping(publisher_files).into_iter().filter(|doubt| !is_settled(doubt)));
        doubts.extend(summaries(publisher_files).into_iter().filter(|doubt| !is_settled(doubt)));
        doubts.extend(doubled(publisher_files));
    }
    doubts
}

/// Finds the files of listed datasets that another agency has too.
fn about_listings(files: &[&IncludedFile]) -> Vec<Doubt> {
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
        let of_period = |target: DayRange| {
            let covers = |other: DayRange| {
                target
                    .overlap(other)
                    .is_some_and(|overlap| 4 * overlap.length() >= 3 * target.length())
            };
            let parts = files.iter().zip(&periods).filter(|(_, other)| other.is_some_and(covers));
            Self::of(&parts.map(|(file, _)| *file).collect::<Vec<_>>())
        };

        let mut by_period = BTreeMap::new();
        let ledgers = files.iter().zip(&periods).map(|(file, period)| match *period {
            Some(period) => *by_period.entry(period).or_insert_with(|| of_period(period)),
            None => Self::of(&[file]),
        });
        ledgers.collect()
    }

    fn of(parts: &[&IncludedFile]) -> Self {
        let ledgers = parts.iter().filter(|file| file.has_transactions());
        let mut medians: Vec<_> =
            ledgers.filter_map(|file| Some((file.profile.median?, file.report.rows))).collect();
        medians.sort_by(|(median, _), (other, _)| median.total_cmp(other));

        // The median of the files' medians is weighted by their rows.
        let mut rows_to_middle = medians.iter().map(|(_, rows)| rows).sum::<u64>() / 2;
        let middle = medians.into_iter().find(|(_, rows)| {
            let has_middle = *rows > rows_to_middle;
            rows_to_middle = rows_to_middle.saturating_sub(*rows);
            has_middle
        });

        let all_rows: u64 = parts.iter().map(|file| file.report.rows).sum();
        let negative = parts.iter().filter(|file| file.profile.is_negative);
        let negative_rows: u64 = negative.map(|file| file.report.rows).sum();
        Self { median: middle.map(|(median, _)| median), is_negative: 2 * negative_rows > all_rows }
    }
}

/// Returns the months of a file, without those that have only a few late invoices.
fn main_period(file: &IncludedFile) -> Option<DayRange> {
    let most_rows = file.profile.dated.iter().map(|month| month.rows).max()?;
    let months = file.profile.dated.iter().filter(|month| month.rows >= most_rows / STRAY_RATIO);
    months.map(|month| month.days.widened(1)).reduce(DayRange::hull)
}

/// Finds the files that may be misread, or whose amounts may mean something else than the others'.
fn about_meaning(files: &[&IncludedFile]) -> Vec<Doubt> {
    let ledgers: Vec<Ledger> = files
        .chunk_by(|one, next| one.publisher() == next.publisher())
        .flat_map(Ledger::of_each)
        .collect();
    let mut medians: Vec<f64> = ledgers.iter().filter_map(|ledger| ledger.median).collect();
    medians.sort_by(f64::total_cmp);

    // Amounts far below the median of all files may be stated in thousands.
    let usual = medians.get(medians.len() / 2).copied().unwrap_or_default();
    let is_in_thousands = |median: f64| {
        let ratio = if median < THOUSANDS_BELOW { THOUSANDS_BELOW } else { THOUSANDFOLD };
        median * ratio < usual
    };
    let negative = ledgers.iter().filter(|ledger| ledger.is_negative).count();
    let is_usually_negative = 2 * negative > files.len();
    let mut doubts = Vec::new();
    for (index, (file, ledger)) in files.iter().zip(&ledgers).enumerate() {
        let profile = &file.profile;
        let warns = |code| file.report.warnings.iter().any(|warning| warning.is(code));
        let is_contradicted = profile.assumed_unit.as_ref().is_some_and(|assumed| {
            mentioned_units(&file.file).union(&file.participant.units).any(|unit| unit != assumed)
        });
        let has_sign = file.report.rows > 2 && profile.sum.is_normal();
        let may_be_in_thousands =
            profile.assumed_unit.is_some() && ledger.median.is_some_and(is_in_thousands);
        let has_other_warnings = file
            .report
            .warnings
            .iter()
            .any(|warning| !warning.is_any_of(&HARMLESS) && !warning.is_any_of(&LOSSES));

        let checks = [
            (WarningCode::OtherUnit, warns(WarningCode::OtherUnit)),
            (WarningCode::UnitDoubtful, warns(WarningCode::UnitDoubtful) || is_contradicted),
            (WarningCode::UnusualAmounts, may_be_in_thousands),
            (WarningCode::OppositeSigns, has_sign && ledger.is_negative != is_usually_negative),
            (WarningCode::RowsRedacted, warns(WarningCode::RowsRedacted)),
            (WarningCode::RowsLeftOut, LOSSES.into_iter().any(warns)),
            (WarningCode::FileWarnings, has_other_warnings),
        ];
        let failed = checks.into_iter().filter(|(_, applies)| *applies);
        doubts.extend(failed.map(|(code, _)| Doubt::new(code, index, Vec::new())));
    }
    doubts
}

/// Finds the tables that are like another publisher's, even if their other columns are changed.
fn alike(files: &[&IncludedFile]) -> Vec<Doubt> {
    let mut first_file_by_hash = HashMap::new();
    let mut doubts = Vec::new();
    for (index, file) in files.iter().enumerate() {
        let mut agreeing = BTreeMap::<&str, Vec<usize>>::new();
        for hash in &file.profile.sample {
            let first = *first_file_by_hash.entry(hash).or_insert(index);
            agreeing.entry(files[first].publisher()).or_default().push(first);
        }
        agreeing
            .retain(|other, matches| *other != file.publisher() && matches.len() >= AGREEING_MIN);
        doubts.extend(
            agreeing
                .into_values()
                .map(|matches| Doubt::new(WarningCode::SharedRows, index, matches)),
        );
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
fn overlapping(files: &[(usize, &IncludedFile)]) -> Vec<Doubt> {
    // After a merger, the successor has two ledgers for the same months.
    let mut earlier = BTreeMap::<(Option<AgencyId>, DayRange), Vec<FileMonth<'_>>>::new();
    let mut pairs = BTreeMap::<(usize, usize), Vec<DayRange>>::new();
    for &(index, file) in files {
        let most_rows = file.profile.dated.iter().map(|month| month.rows).fold(0, u64::max);
        for profile in &file.profile.dated {
            let is_stray = profile.rows < most_rows / STRAY_RATIO;
            let month = FileMonth { file: index, profile, is_stray };

            let days = profile.days.widened(1);
            let others = earlier.entry((file.participant.former, days)).or_default();
            let mut compared = others.iter().rev().take(COMPARED_MAX);
            if let Some(similar) = compared.find(|other| month.may_repeat(**other)) {
                pairs.entry((index, similar.file)).or_default().push(days);
            }
            others.push(month);
        }
    }

    let doubts = pairs.into_iter().map(|((file, other), days)| Doubt {
        days: DaySet::from_iter(days),
        ..Doubt::new(WarningCode::OverlappingPeriods, file, vec![other])
    });
    doubts.collect()
}

/// Finds the files whose stated periods a calendar calls doubled.
fn doubled(files: &[(usize, &IncludedFile)]) -> Vec<Doubt> {
    let mut by_table = BTreeMap::<_, Vec<_>>::new();
    for &(index, file) in files {
        if let Some(calendar) = &file.calendar
            && let Some(part) = file.stated_part()
        {
            by_table.entry(Arc::as_ptr(calendar)).or_default().push((index, calendar, part));
        }
    }

    let mut doubts = Vec::new();
    for parts in by_table.values() {
        let (_, calendar, _) = parts[0];
        let doubled = calendar.doubled_days();
        for (place, &(index, _, part)) in parts.iter().enumerate() {
            let days = doubled.intersection(&part.covered.into());
            if days.is_empty() {
                continue;
            }
            let earlier = parts[..place].iter().filter(|(_, _, other)| other.file != part.file);
            let overlaps = earlier.filter_map(|(other, _, other_part)| {
                let days = days.intersection(&other_part.covered.into());
                let doubt = Doubt::new(WarningCode::OverlappingPeriods, index, vec![*other]);
                (!days.is_empty()).then_some(Doubt { days, ..doubt })
            });
            doubts.extend(overlaps.take(COMPARED_MAX));
        }
    }
    doubts.sort_by_key(|doubt| doubt.file);
    doubts
}

/// Finds the tables that summarise a publisher's others: they have the same sum in fewer rows, or
/// are undated sheets beside dated ones.
fn summaries(files: &[(usize, &IncludedFile)]) -> Vec<Doubt> {
    let with_sums = files.iter().enumerate().filter(|(_, (_, file))| file.profile.sum.is_normal());
    let doubts = with_sums.filter_map(|(place, &(index, file))| {
        let start = place.saturating_sub(NEIGHBOURS_MAX);
        let end = files.len().min(place + NEIGHBOURS_MAX + 1);
        let neighbours = &files[start..end];
        // Only tables that have dates in the same calendar years, or no dates, are compared.
        let years = file.days().map(|days| days.widened(12));
        let is_near = |other: &IncludedFile| {
            years.zip(other.days()).is_none_or(|(years, days)| years.overlap(days).is_some())
        };
        let others: Vec<_> = neighbours
            .iter()
            .copied()
            .filter(|(at, other)| *at != index && is_near(other))
            .collect();

        let sheets: Vec<_> =
            others.iter().copied().filter(|(_, other)| other.edition == file.edition).collect();
        let is_undated_sheet =
            years.is_none() && sheets.iter().any(|(_, other)| other.days().is_some());
        // The details may be in one other table, in the same file's other sheets, or in all others.
        let mut candidates = others.chunks(1).chain([&*sheets, &*others]);
        let details = candidates
            .find(|details| adds_up(file, details))
            .or(is_undated_sheet.then_some(&*sheets))?;
        let beside = details.iter().map(|(at, _)| *at).collect();
        Some(Doubt::new(WarningCode::SummaryTable, index, beside))
    });
    doubts.collect()
}

fn adds_up(summary: &IncludedFile, details: &[(usize, &IncludedFile)]) -> bool {
    let rows: u64 = details.iter().map(|(_, file)| file.report.rows).sum();
    let sum: f64 = details.iter().map(|(_, file)| file.profile.sum).sum();
    // Each row of a summary may be rounded to whole units.
    let rounding = f64::from(u32::try_from(summary.report.rows).unwrap_or(u32::MAX)).sqrt();
    summary.report.rows < rows && (summary.profile.sum - sum).abs() <= rounding.min(sum.abs() / 1e4)
}
