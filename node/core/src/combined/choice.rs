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

impl Candidate<'_> {
    /// Returns whether both have periods, and those do not overlap.
    fn is_apart_from(&self, other: &Self) -> bool {
        let Some((first, last)) = self.period else { return false };
        let Some((other_first, other_last)) = other.period else { return false };
        last < other_first || other_last < first
    }

    /// Returns whether its period is within that of `other`, or either has none.
    fn may_be_within(&self, other: &Self) -> bool {
        let Some((first, last)) = self.period else { return true };
        let Some((other_first, other_last)) = other.period else { return true };
        other_first <= first && last <= other_last
    }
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

impl<'a> ConformedTable<'a> {
    fn candidate(self) -> Candidate<'a> {
        let Self { file, table, .. } = self;
        Candidate {
            name: &file.name,
            day: file.issued_at.as_millis() / DAY_MILLISECONDS,
            rows: table.report.rows,
            digest: u128::from_le_bytes(table.profile.digest),
            period: table.report.period.as_ref().map(|(first, last)| (&**first, &**last)),
        }
    }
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
        let mut grouped = Self::default();
        for &file in files {
            let is_meant_as_table = plan.own_columns.is_some() || format_rank(&file.name).is_some();
            let reason = match (file.content, outcomes.get(&file.key)) {
                (Content::NoTable, _) if is_meant_as_table => Absence::Unreadable,
                (Content::NoTable, _) => Absence::NoFile,
                (Content::OtherColumns, _) => Absence::OtherColumns,
                _ if !plan.wanted.contains(&file.key) => Absence::TooLarge,
                (Content::Tables(signed_tables), Some(Ok(part))) => {
                    grouped.add_part(file, part, signed_tables);
                    continue;
                }
                (_, Some(Err(reason))) => *reason,
                (_, None) => Absence::Pending,
            };
            grouped.absent.push((file, reason));
        }
        grouped
    }

    /// Returns for each conformed table whether it repeats others. `are_parts` is set if somebody has
    /// said that the files are parts of one table.
    fn repeats(&self, are_parts: bool) -> Vec<Option<Repeated<'a>>> {
        let candidates: Vec<_> = self.conformed.iter().map(|table| table.candidate()).collect();
        let mut verdicts = find_repeats(&candidates);
        mark_contained(self, &mut verdicts);

        // Two months may have the same rents. Equal parts are copies only if their dates show it.
        if are_parts {
            for (table, verdict) in candidates.iter().zip(&mut verdicts) {
                verdict.take_if(|repeated| {
                    may_be_equal_by_chance(table, repeated.same_as, &candidates)
                });
            }
        }
        verdicts
    }

    /// Adds at most `signed_tables` tables, the number by which the plan has applied its limit.
    fn add_part(&mut self, file: &'a PlannedFile, part: &'a Part, signed_tables: usize) {
        let mut has_rows = false;

        let mut conformed = part.conformed_tables();
        for (index, table) in conformed.by_ref().take(signed_tables) {
            self.conformed.push(ConformedTable { file, index, part, table });
            has_rows = true;
        }
        let has_unsigned_tables = conformed.next().is_some();

        if has_unsigned_tables || part.exceeds_limit() {
            self.absent.push((file, Absence::TooLarge));
        } else if part.is_partly_unreadable() {
            self.absent.push((file, Absence::Unreadable));
        } else if !has_rows || file.loses_events {
            self.absent.push((file, Absence::OtherColumns));
        }

        if has_rows && !file.loses_events {
            for (index, table) in part.tables.iter().enumerate() {
                if matches!(table, Err(Absence::OtherColumns)) {
                    self.other_sheets.push((file, index));
                }
            }
        }
    }

    /// Returns all files. One with several tables occurs once for each.
    fn files(&self) -> impl Iterator<Item = &'a PlannedFile> {
        let conformed = self.conformed.iter().map(|conformed| conformed.file);
        conformed.chain(self.absent.iter().map(|(file, _)| *file))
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

        let mut remaining = Vec::new();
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
                None => remaining.push(file),
            }
        }
        remaining
    }

    fn add_dataset(&mut self, participant: &Participant, files: &FilesByOutcome<'_>) {
        let verdicts = self.repeats_among(files);
        for name in partial_files(files, &verdicts) {
            self.add_missing(participant, Some(name), Absence::PartialTable);
        }
        let included_names = self.add_conformed(participant, &files.conformed, verdicts);
        for &(file, sheet) in &files.other_sheets {
            self.skipped
                .push(SkippedFile { table: Some(sheet), ..skipped_file(participant, file) });
        }

        let missing_before = self.missing.len();
        self.add_absent(participant, &files.absent, &included_names);
        let has_missing_files = self.missing.len() > missing_before;

        if included_names.is_empty() && !has_missing_files {
            self.add_missing(participant, None, Absence::NoFile);
        } else if let Some(link) = unshared_link(participant, files) {
            self.add_missing(participant, Some(link), Absence::LinkedOnly);
        }
    }

    /// Returns for each conformed table of a dataset whether it repeats others.
    fn repeats_among<'a>(&self, files: &FilesByOutcome<'a>) -> Vec<Option<Repeated<'a>>> {
        let is_multi_file_table = self.own_columns.is_some();
        let mut verdicts = files.repeats(is_multi_file_table);
        let Some(own_columns) = &self.own_columns else { return verdicts };

        // A snapshot is no copy of another period's, even if no row has changed.
        let table = &own_columns.table;
        for (conformed, verdict) in files.conformed.iter().zip(&mut verdicts) {
            let name = &conformed.file.name;
            verdict
                .take_if(|repeated| table.snapshot_of(name) != table.snapshot_of(repeated.same_as));
        }
        verdicts
    }

    /// Includes each table, or skips it if it repeats others. Returns the names of the included files.
    fn add_conformed<'a>(
        &mut self,
        participant: &Participant,
        tables: &[ConformedTable<'a>],
        verdicts: Vec<Option<Repeated<'_>>>,
    ) -> BTreeSet<&'a str> {
        let mut included_names = BTreeSet::new();
        for (&conformed, verdict) in tables.iter().zip(verdicts) {
            let ConformedTable { file, index, part, .. } = conformed;
            let Some(Repeated { same_as, differs }) = verdict else {
                included_names.insert(file.name.as_str());
                self.included.push(included(participant, conformed));
                continue;
            };

            let has_several_tables = part.tables.len() > 1;
            let skipped = SkippedFile {
                table: has_several_tables.then_some(index),
                same_as: Some(same_as.to_owned()),
                ..skipped_file(participant, file)
            };
            if differs {
                self.differing.push(skipped.clone());
            }
            self.skipped.push(skipped);
        }
        included_names
    }

    /// Lists each absent file as missing if the table may lack rows of it, and otherwise as skipped.
    fn add_absent(
        &mut self,
        participant: &Participant,
        absent: &[(&PlannedFile, Absence)],
        included_names: &BTreeSet<&str>,
    ) {
        let may_have_rows =
            |reason: Absence| !matches!(reason, Absence::NoFile | Absence::OtherColumns);
        let dataset_has_rows =
            !included_names.is_empty() || absent.iter().any(|(_, reason)| may_have_rows(*reason));

        for &(file, reason) in absent {
            let other_format = in_other_format(&file.name, included_names);
            let is_missing = match reason {
                Absence::NoFile => false,
                Absence::Unreadable | Absence::OtherColumns if other_format.is_some() => false,
                // One of twelve monthly files is not a code list because its header is wrong.
                Absence::OtherColumns => {
                    !dataset_has_rows
                        || file.loses_events
                        || is_in_series(&file.name, included_names)
                }
                _ => true,
            };

            if is_missing {
                self.add_missing(participant, Some(&file.name), reason);
            } else {
                let same_as =
                    if reason == Absence::NoFile { None } else { other_format.map(str::to_owned) };
                self.skipped.push(SkippedFile { same_as, ..skipped_file(participant, file) });
            }
        }
    }
}

/// Returns a whole file as skipped, without a file that has the same rows.
fn skipped_file(participant: &Participant, file: &PlannedFile) -> SkippedFile {
    SkippedFile {
        participant: participant.clone(),
        file: file.name.clone(),
        table: None,
        same_as: None,
    }
}

/// Returns the first of `names` that differs from `name` only in its extension.
fn in_other_format<'a>(name: &str, names: &BTreeSet<&'a str>) -> Option<&'a str> {
    names.iter().copied().find(|other| *other != name && stem(other) == stem(name))
}

/// Returns whether one of `names` differs from `name` only in its month or year.
fn is_in_series(name: &str, names: &BTreeSet<&str>) -> bool {
    names.iter().any(|other| series_name(other) == series_name(name))
}

/// Returns whether a table that equals one in the file `same_as` may still be no copy of it.
fn may_be_equal_by_chance(
    table: &Candidate<'_>,
    same_as: &str,
    candidates: &[Candidate<'_>],
) -> bool {
    let has_few_dated_rows = table.period.is_none() || table.rows < COPY_ROWS_MIN;
    let is_other_format = same_as != table.name && stem(same_as) == stem(table.name);
    if !has_few_dated_rows || is_other_format {
        return false;
    }

    let mut others = candidates.iter().filter(|other| !core::ptr::eq(*other, table));
    others.any(|other| other.name == same_as && other.digest == table.digest)
}

/// Returns the first linked table that is neither fetched nor uploaded, in any format.
fn unshared_link<'p>(
    participant: &'p Participant,
    files: &FilesByOutcome<'_>,
) -> Option<&'p String> {
    let shared_stems: BTreeSet<String> =
        files.files().map(|file| alphanumeric_stem(&file.name)).collect();
    let is_shared = |name: &str| shared_stems.contains(&alphanumeric_stem(name));

    let mut linked_tables = participant.links.iter().filter(|link| format_rank(link).is_some());
    linked_tables.find(|link| {
        // A link's name begins with its host, which an uploaded copy may lack.
        let without_host = link.split_once('_').map_or("", |(_, name)| name);
        let is_derived = participant.derived.iter().any(|(api, _)| api == *link);
        !is_derived && !is_shared(link) && !is_shared(without_host)
    })
}

fn alphanumeric_stem(name: &str) -> String {
    stem(name).replace(|character: char| !character.is_alphanumeric(), "")
}

/// Returns the indices of the tables that are not yet known to repeat others.
fn unmarked(verdicts: &[Option<Repeated<'_>>]) -> Vec<usize> {
    (0..verdicts.len()).filter(|index| verdicts[*index].is_none()).collect()
}

/// Leaves out a table whose months are all in a larger one, such as a quarter beside its year.
fn mark_contained<'a>(files: &FilesByOutcome<'a>, verdicts: &mut [Option<Repeated<'a>>]) {
    let mut largest_first = unmarked(verdicts);
    largest_first.sort_by_key(|index| Reverse(files.conformed[*index].table.report.rows));

    let mut larger_tables: Vec<ConformedTable<'a>> = Vec::new();
    for index in largest_first {
        let conformed = files.conformed[index];
        let mut compared = larger_tables.iter().take(WHOLES_MAX);
        match compared.find(|larger| conformed.table.profile.is_within(&larger.table.profile)) {
            Some(container) => {
                verdicts[index] = Some(Repeated { same_as: &container.file.name, differs: false });
            }
            None => larger_tables.push(conformed),
        }
    }
}

/// Returns the files that are only a page of their source, unless other rows are taken instead.
fn partial_files<'a>(
    files: &FilesByOutcome<'a>,
    verdicts: &[Option<Repeated<'_>>],
) -> BTreeSet<&'a str> {
    let mut names = BTreeSet::new();
    for (&ConformedTable { file, table, .. }, verdict) in files.conformed.iter().zip(verdicts) {
        let is_replaced = verdict.is_some_and(|repeated| repeated.differs);
        if !is_replaced && table.has_warning(WarningCode::PartialTable) {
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
fn series_name(name: &str) -> String {
    let undated = MONTHS.split(' ').fold(stem(name), |rest, month| rest.replace(month, ""));
    undated.chars().filter(|character| character.is_alphabetic()).collect()
}

/// Returns several tables as one, with the name of the first.
fn concatenate<'a>(tables: impl IntoIterator<Item = Candidate<'a>>) -> Option<Candidate<'a>> {
    tables.into_iter().reduce(|total, table| Candidate {
        rows: total.rows.saturating_add(table.rows),
        digest: total.digest.wrapping_add(table.digest),
        period: match (total.period, table.period) {
            (Some((first, last)), Some((other_first, other_last))) => {
                Some((first.min(other_first), last.max(other_last)))
            }
            _ => None,
        },
        ..total
    })
}

/// Returns for each table of a dataset whether it repeats others.
fn find_repeats<'a>(tables: &[Candidate<'a>]) -> Vec<Option<Repeated<'a>>> {
    let mut verdicts = vec![None; tables.len()];
    mark_other_formats(tables, &mut verdicts);
    mark_equal_tables(tables, &mut verdicts);
    mark_sums_of_others(tables, &mut verdicts);
    verdicts
}

/// Returns the rank of a file's format. The lowest is preferred, and an unknown format comes last.
fn preference_rank(name: &str) -> usize {
    format_rank(name).unwrap_or(usize::MAX)
}

/// Of equal tables, takes the one in the preferred format.
fn mark_equal_tables<'a>(tables: &[Candidate<'a>], verdicts: &mut [Option<Repeated<'a>>]) {
    let mut preferred_first = unmarked(verdicts);
    preferred_first.retain(|index| tables[*index].rows > 0);
    preferred_first.sort_by_key(|index| preference_rank(tables[*index].name));

    let mut first_by_content = HashMap::new();
    for index in preferred_first {
        let Candidate { rows, digest, .. } = tables[index];
        let first = *first_by_content.entry((rows, digest)).or_insert(index);
        if first != index {
            verdicts[index] = Some(Repeated { same_as: tables[first].name, differs: false });
        }
    }
}

/// Of the files that differ only in their extension, takes the one with the most rows.
fn mark_other_formats<'a>(tables: &[Candidate<'a>], verdicts: &mut [Option<Repeated<'a>>]) {
    let mut files_by_stem: BTreeMap<String, BTreeMap<&str, Vec<usize>>> = BTreeMap::new();
    for (index, table) in tables.iter().enumerate() {
        let sheets_by_file = files_by_stem.entry(stem(table.name)).or_default();
        sheets_by_file.entry(table.name).or_default().push(index);
    }

    for sheets_by_file in files_by_stem.values() {
        let files: Vec<_> =
            sheets_by_file.values().filter_map(|sheets| WholeFile::of(tables, sheets)).collect();
        mark_all_but_best(&files, tables, verdicts);
    }
}

/// The tables of one file, taken together.
struct WholeFile<'a, 's> {
    total: Candidate<'a>,
    /// The indices of its tables among the candidates.
    sheets: &'s [usize],
}

impl<'a, 's> WholeFile<'a, 's> {
    fn of(tables: &[Candidate<'a>], sheets: &'s [usize]) -> Option<Self> {
        let total = concatenate(sheets.iter().map(|index| tables[*index]))?;
        Some(Self { total, sheets })
    }
}

/// Chooses among files with the same stem: the most rows win, then the latest day, then the format.
fn mark_all_but_best<'a>(
    files: &[WholeFile<'a, '_>],
    tables: &[Candidate<'a>],
    verdicts: &mut [Option<Repeated<'a>>],
) {
    let merit = |file: Candidate<'_>| (file.rows, file.day, Reverse(preference_rank(file.name)));
    let Some(best) = files.iter().max_by_key(|file| merit(file.total)) else { return };
    let best_digests: BTreeSet<u128> =
        best.sheets.iter().map(|index| tables[*index].digest).collect();

    for file in files {
        // Files with the same stem are not copies if their periods do not overlap.
        let is_same_format = extension(file.total.name) == extension(best.total.name);
        if is_same_format || file.total.is_apart_from(&best.total) {
            continue;
        }

        let is_same_file = file.total.digest == best.total.digest;
        for &index in file.sheets {
            let is_same_table = is_same_file || best_digests.contains(&tables[index].digest);
            let differs = !is_same_table && tables[index].rows > 0;
            verdicts[index] = Some(Repeated { same_as: best.total.name, differs });
        }
    }
}

/// Leaves out a table that is the sum of others, such as a year beside its twelve months.
fn mark_sums_of_others<'a>(tables: &[Candidate<'a>], verdicts: &mut [Option<Repeated<'a>>]) {
    let formats: Vec<String> = tables.iter().map(|table| extension(table.name)).collect();
    let mut largest_first = unmarked(verdicts);
    largest_first.sort_by_key(|index| Reverse(tables[*index].rows));

    for index in largest_first.into_iter().take(WHOLES_MAX) {
        let large = tables[index];
        let mut pieces_by_format = BTreeMap::<&str, Vec<Candidate<'a>>>::new();
        for (other, table) in tables.iter().enumerate() {
            let may_be_piece = (1..large.rows).contains(&table.rows) && table.may_be_within(&large);
            if may_be_piece && verdicts[other].is_none() {
                pieces_by_format.entry(&formats[other]).or_default().push(*table);
            }
        }

        verdicts[index] = pieces_by_format.into_iter().find_map(|(format, pieces)| {
            let is_other_format = format != formats[index];
            repeat_of_pieces(large, pieces, is_other_format)
        });
    }
}

/// Returns the verdict on a table, if `pieces` together have its rows.
fn repeat_of_pieces<'a>(
    table: Candidate<'a>,
    pieces: Vec<Candidate<'a>>,
    is_other_format: bool,
) -> Option<Repeated<'a>> {
    let total = concatenate(pieces)?;
    if total.rows != table.rows {
        return None;
    }

    // Another format may write the same cells differently, so an equal period is enough there.
    let has_same_cells = total.digest == table.digest;
    let has_same_period = table.period.is_some() && total.period == table.period;
    let is_repeat = has_same_cells || (is_other_format && has_same_period);
    is_repeat.then_some(Repeated { same_as: total.name, differs: !has_same_cells })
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
        let shown = find_repeats(tables).into_iter().map(|verdict| match verdict {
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
            assert_eq!(series_name(name), series_name("fakturor-augusti.csv"), "{name}");
        }
        assert_eq!(series_name("January.csv"), series_name("02.csv"));
        assert_ne!(series_name("konton-2025.csv"), series_name("fakturor-2025.csv"));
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
