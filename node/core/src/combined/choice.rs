//! Chooses the tables of each dataset: all parts of one representation.
//!
//! Twelve monthly files all count, and so do a workbook's sheets. A file is left out if other files
//! of the same dataset have the same rows, or if one has its name with another extension.
//!
//! Invariant: every file is included, listed as missing, or listed as skipped.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::ops::Range;
use std::sync::Arc;

use blake3::Hash;
use dela_tables::combine::EqualRows;
use dela_tables::{Sentence, WarningCode};

use super::folder::SealedFile;
use super::multi_file::OwnColumns;
use super::parts::{Outcome, Part, PartTable};
use super::plan::{Content, Plan, PlannedFile};
use super::table::{Absence, IncludedFile, MissingData, SkippedFile};
use crate::query::gaps::Gap;
use crate::query::similar_files::MONTHS;
use crate::query::specifications::{Participant, Specification};

/// The extensions of formats that are always meant as tables, the preferred one first.
const TABLE_FORMATS: [&str; 6] = ["csv", "tsv", "parquet", "xlsx", "ods", "xls"];

/// How many of a dataset's largest tables are compared with the sum of its others.
const WHOLES_MAX: usize = 64;

/// Two parts with fewer dated rows may be equal by chance.
const COPY_ROWS_MIN: u64 = 3;

const DAY_MILLISECONDS: u64 = 24 * 60 * 60 * 1_000;

/// A chosen table.
#[derive(Debug)]
pub(super) struct Included {
    pub(super) source: IncludedFile,
    /// The key of the instructions that its file is read by.
    pub(super) instructions: String,
    /// Its part, and its place in that.
    pub(super) file: SealedFile,
    pub(super) range: Range<u64>,
}

/// The tables to merge, and those that are left out.
#[derive(Debug)]
pub(super) struct Choice {
    pub(super) specification: Arc<Specification>,
    pub(super) own_columns: Option<Arc<OwnColumns>>,
    pub(super) included: Vec<Included>,
    pub(super) missing: Vec<MissingData>,
    pub(super) skipped: Vec<SkippedFile>,
    /// The skipped files whose cells differ from those of the file that is taken in their place.
    pub(super) differing: Vec<SkippedFile>,
    pub(super) gaps: Vec<Gap>,
    pub(super) gap_message: Option<Sentence>,
}

/// A conformed table of one dataset.
#[derive(Debug, Clone, Copy)]
struct Candidate<'a> {
    name: &'a str,
    /// The day on which its edition was published.
    day: u64,
    rows: u64,
    /// The digest of several tables is the sum of theirs.
    digest: u128,
    period: Option<(&'a str, &'a str)>,
}

/// The reason why a candidate is left out.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Repeated<'a> {
    same_as: &'a str,
    differs: bool,
}

/// Chooses from the files of a plan, given the outcomes of those that are conformed.
pub(super) fn choose(plan: &Plan, outcomes: &HashMap<Hash, Outcome>) -> Choice {
    let mut choice = Choice {
        specification: Arc::clone(&plan.specification),
        own_columns: plan.own_columns.clone(),
        included: Vec::new(),
        missing: Vec::new(),
        skipped: Vec::new(),
        differing: Vec::new(),
        gaps: plan.gaps.clone(),
        gap_message: plan.gap_message.clone(),
    };
    for (participant, files) in &plan.datasets {
        match &**files {
            Ok(files) => {
                let files = choice.skip_derived(participant, files);
                choice.add_dataset(participant, &FilesByOutcome::of(plan, &files, outcomes));
            }
            Err(reason) => choice.add_missing(participant, None, *reason),
        }
    }
    choice
}

/// A table that fits the specification, with the file and the part that it is in.
#[derive(Clone, Copy)]
struct ConformedTable<'a> {
    file: &'a PlannedFile,
    /// The index of the table in the file.
    index: usize,
    part: &'a Part,
    table: &'a PartTable,
}

/// The files of one dataset, grouped by their outcome.
#[derive(Default)]
struct FilesByOutcome<'a> {
    conformed: Vec<ConformedTable<'a>>,
    absent: Vec<(&'a PlannedFile, Absence)>,
    /// The tables of other kinds in files that also have conformed ones.
    other_sheets: Vec<(&'a PlannedFile, usize)>,
}

impl<'a> FilesByOutcome<'a> {
    /// Divides a dataset's files into conformed tables and absent files, each with its reason.
    fn of(plan: &Plan, files: &[&'a PlannedFile], outcomes: &'a HashMap<Hash, Outcome>) -> Self {
        let mut sorted = Self::default();
        for &file in files {
            let is_meant_as_table = plan.own_columns.is_some() || format_rank(&file.name).is_some();
            let reason = match (file.content, outcomes.get(&file.key)) {
                (Content::NoTable, _) if is_meant_as_table => Absence::Unreadable,
                (Content::NoTable, _) => Absence::NoFile,
                (Content::OtherColumns, _) => Absence::OtherColumns,
                _ if !plan.wanted.contains(&file.key) => Absence::TooLarge,
                (Content::Tables(signed), Some(Ok(part))) => {
                    sorted.add_part(file, part, signed);
                    continue;
                }
                (_, Some(Err(reason))) => *reason,
                (_, None) => Absence::Pending,
            };
            sorted.absent.push((file, reason));
        }
        sorted
    }

    /// Returns for each conformed table whether it repeats others. `are_parts` is set if somebody has
    /// said that the files are parts of one table.
    fn repeated(&self, are_parts: bool) -> Vec<Option<Repeated<'a>>> {
        let candidates =
            self.conformed.iter().map(|&ConformedTable { file, table, .. }| Candidate {
                name: &file.name,
                day: file.issued_at.as_millis() / DAY_MILLISECONDS,
                rows: table.report.rows,
                digest: u128::from_le_bytes(table.profile.digest),
                period: table.report.period.as_ref().map(|(first, last)| (&**first, &**last)),
            });
        let candidates: Vec<_> = candidates.collect();
        let mut verdicts = repeated(&candidates);
        mark_contained(self, &mut verdicts);

        // Two months may have the same rents. Equal parts are copies only if their dates show it.
        for (table, verdict) in candidates.iter().zip(&mut verdicts) {
            let may_be_chance = are_parts && (table.period.is_none() || table.rows < COPY_ROWS_MIN);
            verdict.take_if(|Repeated { same_as, .. }| {
                let is_other_format = *same_as != table.name && stem(same_as) == stem(table.name);
                let is_equal =
                    |other: &Candidate<'_>| other.name == *same_as && other.digest == table.digest;
                may_be_chance
                    && !is_other_format
                    && candidates.iter().filter(|other| !core::ptr::eq(*other, table)).any(is_equal)
            });
        }
        verdicts
    }

    /// Adds at most the `signed` number of tables, by which the plan has applied its limit.
    fn add_part(&mut self, file: &'a PlannedFile, part: &'a Part, signed: usize) {
        let tables = || part.tables.iter().enumerate();
        let mut conformed =
            tables().filter_map(|(index, table)| Some((index, table.as_ref().ok()?)));
        let before = self.conformed.len();
        for (index, table) in conformed.by_ref().take(signed) {
            self.conformed.push(ConformedTable { file, index, part, table });
        }
        let has_rows = self.conformed.len() > before;
        let is_too_large = |table: &Result<PartTable, Absence>| match table {
            Ok(table) => {
                table.report.warnings.iter().any(|warning| warning.is(WarningCode::RowsLeftOut))
            }
            Err(reason) => *reason == Absence::TooLarge,
        };
        let lacks_member =
            part.tables.iter().any(|table| matches!(table, Err(Absence::Unreadable)));
        let has_unsigned_tables = conformed.next().is_some();

        if has_unsigned_tables || part.tables.iter().any(is_too_large) {
            self.absent.push((file, Absence::TooLarge));
        } else if part.tables.is_empty() || lacks_member {
            self.absent.push((file, Absence::Unreadable));
        } else if !has_rows || file.loses_events {
            self.absent.push((file, Absence::OtherColumns));
        }

        if has_rows && !file.loses_events {
            let others = tables().filter(|(_, table)| matches!(table, Err(Absence::OtherColumns)));
            self.other_sheets.extend(others.map(|(index, _)| (file, index)));
        }
    }
}

impl Choice {
    /// Returns the size of the chosen tables, which is about that of the merged one.
    pub(super) fn part_bytes(&self) -> u64 {
        let lengths =
            self.included.iter().map(|file| file.range.end.saturating_sub(file.range.start));
        lengths.fold(0, u64::saturating_add)
    }

    fn add_missing(&mut self, participant: &Participant, file: Option<&str>, reason: Absence) {
        let participant = participant.clone();
        let file = file.map(str::to_owned);
        self.missing.push(MissingData { participant, file, reason });
    }

    /// Leaves out the file of an API that is made from another of the files. Returns the rest.
    fn skip_derived<'a>(
        &mut self,
        participant: &Participant,
        files: &'a [PlannedFile],
    ) -> Vec<&'a PlannedFile> {
        let has_rows = |name: &String| {
            files
                .iter()
                .any(|file| file.name == *name && matches!(file.content, Content::Tables(_)))
        };

        let mut rest = Vec::new();
        for file in files {
            let derivation = participant
                .derived
                .iter()
                .find(|(api, download)| *api == file.name && has_rows(download));
            match derivation {
                Some((api, download)) => self.skipped.push(SkippedFile {
                    participant: participant.clone(),
                    file: api.clone(),
                    table: None,
                    same_as: Some(download.clone()),
                }),
                None => rest.push(file),
            }
        }
        rest
    }

    fn add_dataset(&mut self, participant: &Participant, sorted: &FilesByOutcome<'_>) {
        let skipped = |file: &PlannedFile, table, same_as: Option<&str>| SkippedFile {
            participant: participant.clone(),
            file: file.name.clone(),
            table,
            same_as: same_as.map(str::to_owned),
        };

        let mut verdicts = sorted.repeated(self.own_columns.is_some());
        if let Some(own_columns) = &self.own_columns {
            // A snapshot is no copy of another period's, even if no row has changed.
            for (ConformedTable { file, .. }, verdict) in sorted.conformed.iter().zip(&mut verdicts)
            {
                verdict.take_if(|repeated| {
                    own_columns.table.snapshot_of(&file.name)
                        != own_columns.table.snapshot_of(repeated.same_as)
                });
            }
        }

        let mut included_names = BTreeSet::new();
        for file in partial_files(sorted, &verdicts) {
            self.add_missing(participant, Some(file), Absence::PartialTable);
        }
        for (&conformed, verdict) in sorted.conformed.iter().zip(verdicts) {
            let ConformedTable { file, index, part, .. } = conformed;
            let Some(Repeated { same_as, differs }) = verdict else {
                included_names.insert(file.name.as_str());
                self.included.push(included(participant, conformed));
                continue;
            };
            let repeat = skipped(file, (part.tables.len() > 1).then_some(index), Some(same_as));
            if differs {
                self.differing.push(repeat.clone());
            }
            self.skipped.push(repeat);
        }
        let sheets = sorted.other_sheets.iter().map(|(file, at)| skipped(file, Some(*at), None));
        self.skipped.extend(sheets);

        let may_have_rows =
            |reason: &Absence| !matches!(reason, Absence::NoFile | Absence::OtherColumns);
        let has_no_rows = included_names.is_empty()
            && !sorted.absent.iter().any(|(_, reason)| may_have_rows(reason));
        let missing_before = self.missing.len();
        for &(file, reason) in &sorted.absent {
            let mut others = included_names.iter().copied().filter(|name| *name != file.name);
            let twin = others.find(|name| stem(name) == stem(&file.name));
            let is_missing = match reason {
                Absence::NoFile => false,
                Absence::Unreadable | Absence::OtherColumns if twin.is_some() => false,
                // One of twelve monthly files is not a code list because its header is wrong.
                Absence::OtherColumns => {
                    has_no_rows
                        || file.loses_events
                        || included_names.iter().any(|name| series(name) == series(&file.name))
                }
                _ => true,
            };
            if is_missing {
                self.add_missing(participant, Some(&file.name), reason);
            } else {
                let twin = if reason == Absence::NoFile { None } else { twin };
                self.skipped.push(skipped(file, None, twin));
            }
        }

        if included_names.is_empty() && self.missing.len() == missing_before {
            self.add_missing(participant, None, Absence::NoFile);
        } else if let Some(link) = unshared_link(participant, sorted) {
            self.add_missing(participant, Some(link), Absence::LinkedOnly);
        }
    }
}

/// Returns the first linked table that is neither fetched nor uploaded, in any format.
fn unshared_link<'p>(
    participant: &'p Participant,
    sorted: &FilesByOutcome<'_>,
) -> Option<&'p String> {
    let conformed = sorted.conformed.iter().map(|conformed| conformed.file);
    let files = conformed.chain(sorted.absent.iter().map(|(file, _)| *file));
    let key = |name: &str| stem(name).replace(|character: char| !character.is_alphanumeric(), "");
    let shared: BTreeSet<String> = files.map(|file| key(&file.name)).collect();

    participant.links.iter().filter(|link| format_rank(link).is_some()).find(|link| {
        let without_host = link.split_once('_').map_or("", |(_, name)| name);
        let is_derived = participant.derived.iter().any(|(api, _)| api == *link);
        !is_derived && !shared.contains(&key(link)) && !shared.contains(&key(without_host))
    })
}

/// Leaves out a table whose months are all in a larger one, such as a quarter beside its year.
fn mark_contained<'a>(sorted: &FilesByOutcome<'a>, verdicts: &mut [Option<Repeated<'a>>]) {
    let mut order: Vec<usize> = (0..verdicts.len()).filter(|at| verdicts[*at].is_none()).collect();
    order.sort_by_key(|at| Reverse(sorted.conformed[*at].table.report.rows));
    let mut larger: Vec<(&str, &PartTable)> = Vec::new();
    for at in order {
        let ConformedTable { file, table, .. } = sorted.conformed[at];
        let container = larger
            .iter()
            .take(WHOLES_MAX)
            .find(|(_, whole)| table.profile.is_within(&whole.profile));
        match container {
            Some(&(same_as, _)) => verdicts[at] = Some(Repeated { same_as, differs: false }),
            None => larger.push((&file.name, table)),
        }
    }
}

/// Returns the files that are only a page of their source, unless other rows are taken instead.
fn partial_files<'a>(
    sorted: &FilesByOutcome<'a>,
    verdicts: &[Option<Repeated<'_>>],
) -> BTreeSet<&'a str> {
    let mut names = BTreeSet::new();
    for (&ConformedTable { file, table, .. }, verdict) in sorted.conformed.iter().zip(verdicts) {
        let is_replaced = verdict.is_some_and(|repeated| repeated.differs);
        let warnings = &table.report.warnings;
        if !is_replaced && warnings.iter().any(|warning| warning.is(WarningCode::PartialTable)) {
            names.insert(file.name.as_str());
        }
    }
    names
}

fn included(participant: &Participant, conformed: ConformedTable<'_>) -> Included {
    let ConformedTable { file, index, part, table } = conformed;
    let source = IncludedFile {
        participant: participant.clone(),
        file: file.name.clone(),
        table: index,
        edition: file.edition,
        bytes: file.bytes,
        issued_at: file.issued_at,
        report: Arc::clone(&table.report),
        duplicates: 0,
        calendar: file.calendar.clone(),
        profile: Arc::clone(&table.profile),
        equal_rows: EqualRows::default(),
    };
    let instructions = file.instructions.clone();
    let range = table.range.clone();
    Included { source, instructions, file: part.file.clone(), range }
}

fn format_rank(name: &str) -> Option<usize> {
    let (_, extension) = name.rsplit_once('.')?;
    TABLE_FORMATS.iter().position(|format| extension.eq_ignore_ascii_case(format))
}

/// Returns a name without its extension: `a` for `A.csv`, `a.xlsx` and `a.csv.zip`.
fn stem(name: &str) -> String {
    let stem = name.rsplit_once('.').map_or(name, |(stem, _)| stem);
    let has_inner_extension = format_rank(stem).is_some();
    let inner = if has_inner_extension { stem.rsplit_once('.') } else { None };
    inner.map_or(stem, |(inner, _)| inner).to_lowercase()
}

fn extension(name: &str) -> String {
    name.rsplit_once('.').map_or("", |(_, extension)| extension).to_lowercase()
}

/// Returns the part of a name that is the same for every month or year.
fn series(name: &str) -> String {
    let undated = MONTHS.split(' ').fold(stem(name), |rest, month| rest.replace(month, ""));
    undated.chars().filter(|character| character.is_alphabetic()).collect()
}

/// Returns several tables as one, with the name of the first.
fn sum<'a>(tables: impl IntoIterator<Item = Candidate<'a>>) -> Option<Candidate<'a>> {
    tables.into_iter().reduce(|sum, one| Candidate {
        rows: sum.rows.saturating_add(one.rows),
        digest: sum.digest.wrapping_add(one.digest),
        period: sum.period.zip(one.period).map(|(a, b)| (a.0.min(b.0), a.1.max(b.1))),
        ..sum
    })
}

/// Returns for each table of a dataset whether it repeats others.
fn repeated<'a>(tables: &[Candidate<'a>]) -> Vec<Option<Repeated<'a>>> {
    let mut verdicts = vec![None; tables.len()];
    mark_other_formats(tables, &mut verdicts);

    // Of equal tables, the one in the preferred format is kept.
    let mut order: Vec<usize> = (0..tables.len()).filter(|at| tables[*at].rows > 0).collect();
    order.sort_by_key(|at| format_rank(tables[*at].name).unwrap_or(usize::MAX));
    let mut seen = HashMap::new();
    for at in order {
        let Candidate { name, rows, digest, .. } = tables[at];
        if verdicts[at].is_none() {
            let (first, same_as) = *seen.entry((rows, digest)).or_insert((at, name));
            verdicts[at] = (first != at).then_some(Repeated { same_as, differs: false });
        }
    }

    mark_wholes(tables, &mut verdicts);
    verdicts
}

/// Of the files that differ only in their extension, takes the one with the most rows.
fn mark_other_formats<'a>(tables: &[Candidate<'a>], verdicts: &mut [Option<Repeated<'a>>]) {
    let mut stems: BTreeMap<String, BTreeMap<&str, Vec<usize>>> = BTreeMap::new();
    for (at, table) in tables.iter().enumerate() {
        stems.entry(stem(table.name)).or_default().entry(table.name).or_default().push(at);
    }

    for files in stems.values() {
        let whole = |places: &Vec<usize>| sum(places.iter().map(|at| tables[*at]));
        let files: Vec<_> = files.values().filter_map(|at| Some((whole(at)?, at))).collect();
        let rank = |file: &Candidate<'_>| format_rank(file.name).unwrap_or(usize::MAX);
        let best = files.iter().max_by_key(|(file, _)| (file.rows, file.day, Reverse(rank(file))));
        let Some((best, best_places)) = best else { continue };

        let digests: BTreeSet<u128> = best_places.iter().map(|at| tables[*at].digest).collect();
        for (file, places) in &files {
            let is_apart = match (file.period, best.period) {
                (Some((first, last)), Some((best_first, best_last))) => {
                    last < best_first || best_last < first
                }
                _ => false,
            };
            // Files with the same stem are not copies if their periods do not overlap.
            if is_apart || extension(file.name) == extension(best.name) {
                continue;
            }
            for &at in *places {
                let is_same = file.digest == best.digest || digests.contains(&tables[at].digest);
                let differs = !is_same && tables[at].rows > 0;
                verdicts[at] = Some(Repeated { same_as: best.name, differs });
            }
        }
    }
}

/// Leaves out a table that is the sum of others, such as a year beside its twelve months.
fn mark_wholes<'a>(tables: &[Candidate<'a>], verdicts: &mut [Option<Repeated<'a>>]) {
    let formats: Vec<String> = tables.iter().map(|table| extension(table.name)).collect();
    let mut largest: Vec<usize> = (0..tables.len()).filter(|at| verdicts[*at].is_none()).collect();
    largest.sort_by_key(|at| Reverse(tables[*at].rows));

    for at in largest.into_iter().take(WHOLES_MAX) {
        let whole = tables[at];
        let mut groups = BTreeMap::<&str, Vec<Candidate<'a>>>::new();
        for ((table, format), verdict) in tables.iter().zip(&formats).zip(&*verdicts) {
            let is_within = match (table.period, whole.period) {
                (Some((first, last)), Some((whole_first, whole_last))) => {
                    whole_first <= first && last <= whole_last
                }
                _ => true,
            };
            if verdict.is_none() && is_within && (1..whole.rows).contains(&table.rows) {
                groups.entry(format).or_default().push(*table);
            }
        }

        verdicts[at] = groups.into_iter().find_map(|(format, pieces)| {
            let pieces = sum(pieces).filter(|pieces| pieces.rows == whole.rows)?;
            let differs = pieces.digest != whole.digest;
            // Another format may write the same cells differently, so an equal period is enough
            // there.
            let is_alike =
                format != formats[at] && whole.period.is_some() && pieces.period == whole.period;
            (!differs || is_alike).then_some(Repeated { same_as: pieces.name, differs })
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a table from day 1. Tables with the same `digest` have the same rows.
    fn table(name: &str, Rows(rows): Rows, Digest(digest): Digest) -> Candidate<'_> {
        Candidate { name, day: 1, rows, digest, period: None }
    }

    struct Rows(u64);
    struct Digest(u128);

    fn dated<'a>(table: Candidate<'a>, first: &'a str, last: &'a str) -> Candidate<'a> {
        Candidate { period: Some((first, last)), ..table }
    }

    /// Describes for each table whether it is taken, or which file is taken in its place.
    fn verdicts(tables: &[Candidate<'_>]) -> Vec<String> {
        let shown = repeated(tables).into_iter().map(|verdict| match verdict {
            None => "taken".to_owned(),
            Some(Repeated { same_as, differs: false }) => format!("copy of {same_as}"),
            Some(Repeated { same_as, differs: true }) => format!("variant of {same_as}"),
        });
        shown.collect()
    }

    #[test]
    fn tables_with_different_rows_are_all_taken() {
        let months = [
            table("01.csv", Rows(5), Digest(1)),
            table("02.csv", Rows(5), Digest(2)),
            table("03.csv", Rows(0), Digest(0)),
        ];
        let sheets = [table("a.xlsx", Rows(5), Digest(1)), table("a.xlsx", Rows(5), Digest(2))];

        assert_eq!(verdicts(&months), ["taken", "taken", "taken"]);
        assert_eq!(verdicts(&sheets), ["taken", "taken"]);
    }

    #[test]
    fn the_same_rows_are_taken_once() {
        let tables = [table("a.xlsx", Rows(5), Digest(1)), table("b.csv", Rows(5), Digest(1))];
        assert_eq!(verdicts(&tables), ["copy of b.csv", "taken"]);
    }

    #[test]
    fn months_are_one_series_by_number_and_by_name() {
        for name in ["Fakturor-2025-03.csv", "fakturor_mars_2025.xlsx", "fakturor okt.csv"] {
            assert_eq!(series(name), series("fakturor-augusti.csv"), "{name}");
        }
        assert_eq!(series("January.csv"), series("02.csv"));
        assert_ne!(series("konton-2025.csv"), series("fakturor-2025.csv"));
    }

    #[test]
    fn a_name_with_another_extension_is_a_variant_of_the_same_table() {
        let csv = table("a.csv", Rows(5), Digest(1));
        let workbook = table("A.xlsx", Rows(5), Digest(2));
        let longer_archive = table("a.csv.zip", Rows(6), Digest(2));

        assert_eq!(verdicts(&[csv, workbook]), ["taken", "variant of a.csv"]);
        assert_eq!(verdicts(&[csv, longer_archive]), ["variant of a.csv.zip", "taken"]);
    }

    #[test]
    fn a_csv_file_that_repeats_one_sheet_of_a_workbook_is_left_out() {
        let csv = table("a.csv", Rows(5), Digest(1));
        let same_sheet = table("a.xlsx", Rows(5), Digest(1));
        let other_sheet = table("a.xlsx", Rows(3), Digest(2));

        assert_eq!(verdicts(&[csv, same_sheet, other_sheet]), ["copy of a.xlsx", "taken", "taken"]);
    }

    #[test]
    fn the_newer_of_two_formats_is_taken() {
        let older = table("a.csv", Rows(5), Digest(1));
        let newer = Candidate { day: 32, ..table("a.xlsx", Rows(5), Digest(2)) };

        assert_eq!(verdicts(&[older, newer]), ["variant of a.xlsx", "taken"]);
    }

    #[test]
    fn two_formats_that_cover_different_years_are_both_taken() {
        let years = [
            dated(table("a.csv", Rows(5), Digest(1)), "2024-01-01", "2024-12-31"),
            dated(table("a.xlsx", Rows(5), Digest(2)), "2025-01-01", "2025-12-31"),
        ];

        assert_eq!(verdicts(&years), ["taken", "taken"]);
    }

    #[test]
    fn a_year_beside_its_months_is_left_out() {
        let january = dated(table("01.csv", Rows(2), Digest(1)), "2025-01-02", "2025-01-30");
        let february =
            dated(table("02.csv", Rows(3), Digest(u128::MAX)), "2025-02-01", "2025-02-27");
        let next_year = dated(table("next.csv", Rows(1), Digest(9)), "2026-01-01", "2026-01-01");
        // The digest of two tables together is the wrapping sum of theirs.
        let same_rows = Digest(january.digest.wrapping_add(february.digest));

        for (name, digest, expected) in [
            ("year.csv", same_rows, "copy of 01.csv"),
            ("year.xlsx", Digest(7), "variant of 01.csv"),
            // Other rows in the months' own format are other data.
            ("company.csv", Digest(7), "taken"),
        ] {
            let both_months = dated(table(name, Rows(5), digest), "2025-01-02", "2025-02-27");
            let tables = [january, february, next_year, both_months];
            assert_eq!(verdicts(&tables), ["taken", "taken", "taken", expected]);
        }
    }
}
