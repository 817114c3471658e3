//! A built multi-file table, and the warnings that name its files.
//!
//! Invariant: a query has the basis that it would have in one file with the same rows, except that
//! stated periods decide its days. Whatever differs between the files adds a warning that names them,
//! if it concerns a column that is used.

use core::ops::Deref;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use dela_tables::basis::{DayRange, DaySet, FileTally, Repeat, Tally};
use dela_tables::specification::multi_file::{Alignment, Layout, Sheet};
use dela_tables::{Chart, QueryError, Request, Sentence, Warning, WarningCode, Wish};

use super::table::{Absence, CombinedTable, IncludedFile, MissingData};
use crate::basis::Basis;
use crate::basis::messages::{append, list_names, sentence, warning_naming, with_row_count};
use crate::query::citation::StateHash;
use crate::query::file_groups::MultiFileTable;

/// The most warnings of single files in one result. One more names the files that have others.
const FILE_WARNINGS_MAX: usize = 10;

/// The doubts from comparing files, in Swedish and English. `{}` stands for the files.
const DOUBTS: [(WarningCode, &str, &str); 3] = [
    (
        WarningCode::OverlappingPeriods,
        "{} verkar gälla samma period, så rader kan finnas med två gånger.",
        "{} appear to cover the same period, so rows may be included twice.",
    ),
    (
        WarningCode::SummaryTable,
        "En av tabellerna i {} verkar vara en sammanställning av andra rader, och alla är med.",
        "One of the tables in {} appears to be a summary of other rows, and all are included.",
    ),
    (
        WarningCode::OppositeSigns,
        "De flesta belopp i {} har omvänt tecken mot de andra filernas. De är inte ändrade.",
        "Most amounts in {} have the opposite sign to the other files. They are not changed.",
    ),
];

/// The files and columns of a multi-file table.
#[derive(Debug)]
pub(super) struct OwnColumns {
    pub(super) table: MultiFileTable,
    pub(super) layout: Layout,
    pub(super) state_hash: StateHash,
}

impl OwnColumns {
    /// Returns each column that some files lack, with the names of those files.
    pub(super) fn incomplete_columns(&self) -> Vec<(String, Vec<String>)> {
        let mut columns = Vec::new();
        for term in &self.layout.definition.columns {
            let lacks_column = |part: &Alignment| part.definition().term(&term.name).is_none();
            let mut lacking_files = Vec::new();
            for (name, sheets) in self.table.files.iter().zip(&self.layout.files) {
                if sheets.iter().filter_map(Sheet::part).any(lacks_column) {
                    lacking_files.push(name.clone());
                }
            }

            if !lacking_files.is_empty() {
                columns.push((term.name.clone(), lacking_files));
            }
        }
        columns
    }
}

/// The rows of a multi-file table. It dereferences to the merged table, for its sources.
#[derive(Debug, Clone)]
pub struct MergedFiles {
    own: Arc<OwnColumns>,
    merged: Arc<CombinedTable>,
}

impl Deref for MergedFiles {
    type Target = Arc<CombinedTable>;

    fn deref(&self) -> &Self::Target {
        &self.merged
    }
}

impl MergedFiles {
    pub(super) fn new(merged: Arc<CombinedTable>) -> Option<Self> {
        Some(Self { own: merged.own_columns.clone()?, merged })
    }

    /// Returns its name, its files and its edition.
    pub fn description(&self) -> &MultiFileTable {
        &self.own.table
    }

    /// Returns the hash by which its state is cited.
    pub(crate) fn state_hash(&self) -> StateHash {
        self.own.state_hash
    }

    /// Returns the default chart of all rows. The first call reads the table.
    pub fn default_chart(&self) -> Result<Option<&Chart>, QueryError> {
        if let Some(known) = self.chart.get() {
            return Ok(known.as_ref());
        }
        let (rows, _) = self.table.tally(&Request::default())?;
        let chart = self.table.chart(&rows, &Wish::default())?;
        Ok(self.chart.get_or_init(|| chart).as_ref())
    }

    /// Describes the rows that a query has met. It reads the disk.
    pub(crate) fn basis(&self, mut tally: Tally) -> Result<Basis, QueryError> {
        let files = self.files_with_rows();
        tally.files.resize(files.len(), FileTally::default());
        for (file, counts) in files.iter().zip(&mut tally.files) {
            counts.repeats.retain(|kind, _| file.repeats_matter(*kind));
        }

        let (mut basis, days) = if let Some(stated) = self.stated_basis(&tally)? {
            stated
        } else {
            let time = self.specification.definition.time_column().unwrap_or_default();
            (Basis::of_file(&self.table, &tally)?, tally.scope.days(time))
        };
        basis.warnings.splice(..0, self.file_warnings(&tally, &days));
        Ok(basis.set_notes_apart())
    }
}

impl IncludedFile {
    /// Returns whether its equal rows are unlikely to be equal by chance.
    fn repeats_matter(&self, kind: Repeat) -> bool {
        // Most rows of a snapshot are the same as in the period before.
        if kind == Repeat::AtPublisher && self.is_snapshot() {
            return false;
        }
        let is_mostly_copied = self.equal_rows.at_publisher > self.report.rows / 2;
        let is_wide = self.report.mapping.matched.len() > 3;
        self.has_transactions() || (kind == Repeat::AtPublisher && (is_mostly_copied || is_wide))
    }
}

impl MissingData {
    /// Returns why a multi-file table lacks rows of this file.
    pub fn reason_for_part(&self) -> Sentence {
        match self.reason {
            Absence::OtherColumns => sentence(
                "Ett blad i filen är inte med, eftersom dess kolumner har andra namn.",
                "A sheet of the file is left out, because its columns have other names.",
            ),
            other => other.message(),
        }
    }
}

impl CombinedTable {
    /// Returns the warnings about a list of all rows and columns.
    pub(super) fn about_all_files(&self) -> Vec<Warning> {
        [self.file_warnings(&self.tally, &DayRange::ALL.into()), self.about_all_periods()].concat()
    }

    /// `days` are those that the query selects.
    fn file_warnings(&self, tally: &Tally, days: &DaySet) -> Vec<Warning> {
        let files = self.files_with_rows();
        let mut queried_files = Vec::new();
        for (file, counts) in files.iter().zip(&tally.files) {
            if counts.selected > 0 || counts.unjudged.rows > 0 {
                queried_files.push(*file);
            }
        }

        let mut warnings = self.missing_file_warnings();
        warnings.extend(self.missing_column_warning(&queried_files, &tally.columns));
        warnings.extend(self.repeated_row_warning(&files, tally));
        warnings.extend(self.doubt_warnings(&files, tally, days));
        warnings.extend(unit_warning(&queried_files));
        warnings.extend(self.skipped_file_warnings());
        warnings.extend(self.inherited_warnings(&queried_files, tally));
        warnings
    }

    /// A partial table is partial for every query.
    fn missing_file_warnings(&self) -> Vec<Warning> {
        let mut by_reason = BTreeMap::<_, Vec<&MissingData>>::new();
        for missing in &self.missing {
            by_reason.entry(missing.reason.code()).or_default().push(missing);
        }
        by_reason.values().filter_map(|same_reason| warning_for_same_reason(same_reason)).collect()
    }

    /// Returns each used column that some of the files lack, with the names of those files.
    fn columns_lacking_in<'a>(
        &'a self,
        files: &[&'a IncludedFile],
        used_columns: &BTreeSet<String>,
    ) -> Vec<(&'a str, BTreeSet<&'a str>)> {
        let terms = &self.specification.definition.columns;
        let mut incomplete_files = Vec::new();
        for file in files {
            let matched = &file.report.mapping.matched;
            if matched.len() < terms.len() {
                let columns: BTreeSet<_> =
                    matched.iter().map(|column| column.term.as_str()).collect();
                incomplete_files.push((file.file.as_str(), columns));
            }
        }

        let mut lacking = Vec::new();
        for term in terms.iter().filter(|term| used_columns.contains(&term.name)) {
            let column = term.name.as_str();
            let without_column =
                incomplete_files.iter().filter(|(_, columns)| !columns.contains(column));
            let file_names: BTreeSet<_> = without_column.map(|(name, _)| *name).collect();
            // A column without any value, such as one after a trailing comma, is no loss.
            if !file_names.is_empty()
                && self.table.field(column).is_some_and(dela_tables::Field::has_values)
            {
                lacking.push((column, file_names));
            }
        }
        lacking
    }

    /// Returns a warning if files with rows in the result lack columns that it uses.
    fn missing_column_warning(
        &self,
        queried_files: &[&IncludedFile],
        used_columns: &BTreeSet<String>,
    ) -> Option<Warning> {
        /// More columns than this are named together, and not each with its own files.
        const DETAILED_MAX: usize = 3;

        let lacking = self.columns_lacking_in(queried_files, used_columns);
        let &(first_column, _) = lacking.first()?;
        let mut message = sentence(
            "Filerna har olika kolumner, och där en kolumn saknas är cellerna tomma.",
            "The files have different columns, and the cells are empty where a column is missing.",
        );

        let columns_per_sentence = if lacking.len() > DETAILED_MAX { lacking.len() } else { 1 };
        for group in lacking.chunks(columns_per_sentence) {
            append(&mut message, &missing_columns_sentence(group)?);
        }
        Some(Warning::from_code(WarningCode::ColumnsDiffer, message).about(first_column))
    }

    /// Returns a warning if selected rows are equal to selected rows of another file.
    fn repeated_row_warning(&self, files: &[&IncludedFile], tally: &Tally) -> Option<Warning> {
        let mut copies = Vec::new();
        for (file, counts) in files.iter().zip(&tally.files) {
            if let Some(portion) = counts.repeats.get(&Repeat::AtPublisher)
                && file.repeats_matter(Repeat::AtPublisher)
            {
                copies.push((file.file.as_str(), *portion));
            }
        }

        let texts = (
            "{} har rader som också finns i en annan fil eller ett annat blad, och alla är med.",
            "Rows of {} are also in another file or sheet, and all are included.",
        );
        let warning =
            warning_naming(WarningCode::MayCountTwice, copies.iter().map(|(file, _)| file), texts)?;
        Some(with_row_count(warning, &copies, &self.table, tally))
    }

    fn doubt_warnings(
        &self,
        files: &[&IncludedFile],
        tally: &Tally,
        days: &DaySet,
    ) -> Vec<Warning> {
        let mut warnings = Vec::new();
        for (code, swedish, english) in DOUBTS {
            let doubted = self.doubted_files(code, tally, days);
            let names = doubted.into_iter().map(|index| &files[index].file);
            warnings.extend(warning_naming(code, names, (swedish, english)));
        }
        warnings
    }

    /// Returns the numbers of the files that have selected rows, and a doubt of one kind about `days`.
    fn doubted_files(&self, code: WarningCode, tally: &Tally, days: &DaySet) -> Vec<usize> {
        let is_selected =
            |index: &usize| tally.files.get(*index).is_some_and(|file| file.selected > 0);

        let mut doubted = Vec::new();
        for doubt in &self.doubts {
            if doubt.code != code || !is_selected(&doubt.file) {
                continue;
            }
            // A doubt that compares files applies only if the query selects rows from both sides.
            let other_file = doubt.beside.iter().copied().find(is_selected);
            let lacks_other_file = other_file.is_none() && !doubt.beside.is_empty();
            if !lacks_other_file && !doubt.days.intersection(days).is_empty() {
                doubted.extend(other_file);
                doubted.push(doubt.file);
            }
        }
        doubted
    }

    fn skipped_file_warnings(&self) -> impl Iterator<Item = Warning> {
        let differing: Vec<_> = self.differing.iter().map(|skipped| &skipped.file).collect();
        let equal = self.skipped.iter().filter(|skipped| skipped.same_as.is_some());
        let counted_once = warning_naming(
            WarningCode::CountedOnce,
            equal.map(|skipped| &skipped.file).filter(|file| !differing.contains(file)),
            (
                "Raderna i {} finns också i andra filer eller blad, och räknas bara en gång.",
                "The rows of {} are also in other files or sheets, and count only once.",
            ),
        );
        let texts = (
            "{} är utelämnad som ett annat format av samma rader, men innehållet skiljer sig.",
            "{} is left out as another format of the same rows, but their cells differ.",
        );
        warning_naming(WarningCode::RepresentationsDiffer, differing, texts)
            .into_iter()
            .chain(counted_once)
    }

    /// Passes on the files' own warnings: one of each kind, with the files that have it.
    fn inherited_warnings(&self, queried_files: &[&IncludedFile], tally: &Tally) -> Vec<Warning> {
        let mut kinds = self.relevant_warnings_by_kind(queried_files, tally).into_iter();
        let first_kinds = kinds.by_ref().take(FILE_WARNINGS_MAX);
        let mut warnings: Vec<_> =
            first_kinds.filter_map(|by_file| join_warnings(&by_file)).collect();

        let texts = (
            "Det finns fler varningar om {}. De visas om filen öppnas för sig.",
            "There are more warnings about {}. Open a file on its own to see them.",
        );
        let files_with_more = kinds.flatten().map(|(file, _)| file);
        warnings.extend(warning_naming(WarningCode::FileWarnings, files_with_more, texts));
        warnings
    }

    /// Returns the files' own warnings that concern a query, each with the name of its file. Those with
    /// the same code and column are of one kind.
    fn relevant_warnings_by_kind(
        &self,
        queried_files: &[&IncludedFile],
        tally: &Tally,
    ) -> Vec<Vec<(&str, &Warning)>> {
        let with_last_row = self.files_with_last_row_selected(tally);

        let mut by_kind = BTreeMap::<_, Vec<(&str, &Warning)>>::new();
        for file in &self.sources {
            let selection = FileSelection {
                has_rows: queried_files.iter().any(|queried| core::ptr::eq(*queried, file)),
                has_last_row_and_more: with_last_row.contains(file.file.as_str()),
            };
            for warning in &file.report.warnings {
                if concerns_query(warning, selection, tally) {
                    let kind = (&warning.code, &warning.column);
                    by_kind.entry(kind).or_default().push((&file.file, warning));
                }
            }
        }
        by_kind.into_values().collect()
    }

    /// Returns the names of the files whose last row is selected together with others.
    fn files_with_last_row_selected(&self, tally: &Tally) -> BTreeSet<&str> {
        let files = self.files_with_rows().into_iter().zip(&tally.files);
        files
            .filter(|(_, counts)| counts.has_last_row_and_more)
            .map(|(file, _)| file.file.as_str())
            .collect()
    }
}

/// Which rows of one file a query has met.
#[derive(Clone, Copy)]
struct FileSelection {
    has_rows: bool,
    has_last_row_and_more: bool,
}

/// Returns whether a file's own warning belongs in the result of a query.
fn concerns_query(warning: &Warning, selection: FileSelection, tally: &Tally) -> bool {
    // A figure counts the masked rows that it meets.
    let is_figure = tally.has_totals || tally.has_averages;
    if warning.is(WarningCode::Redacted) && is_figure {
        return false;
    }

    // A sum has a warning of its own, if it includes a total and its parts.
    let adds_values = tally.summed.is_some() || tally.has_averages;
    let lists_total_row = selection.has_last_row_and_more && !adds_values;
    if warning.is(WarningCode::TotalRow) && !lists_total_row {
        return false;
    }

    // A file whose rows or cells are misread or hidden may lack the rows that were asked for.
    let Some(column) = &warning.column else { return true };
    let is_about_values = warning.is_any_of(&[WarningCode::OddCells, WarningCode::TypesDiffer]);
    tally.columns.contains(column) && (selection.has_rows || !is_about_values)
}

/// Returns one warning about the files that are missing for the same reason.
fn warning_for_same_reason(missing: &[&MissingData]) -> Option<Warning> {
    let first = missing.first()?;
    let files = missing.iter().filter_map(|missing| missing.file.as_ref());
    let mut warning = if first.reason.makes_partial() {
        let texts = (
            "Tabellen är ofullständig: rader från {} saknas.",
            "The table is partial: rows from {} are missing.",
        );
        warning_naming(WarningCode::Partial, files, texts)?
    } else {
        warning_naming(WarningCode::LinkedOnly, files, ("{} är inte med.", "{} is not included."))?
    };
    append(&mut warning.message, &first.reason_for_part());
    Some(warning)
}

/// Returns a sentence that names some columns, and the files that lack any of them.
fn missing_columns_sentence(lacking: &[(&str, BTreeSet<&str>)]) -> Option<Sentence> {
    let columns = list_names(lacking.iter().map(|(column, _)| column))?;
    let files = list_names(lacking.iter().flat_map(|(_, files)| files))?;
    let (swedish, english) = if lacking.len() > 1 { ("någon av ", "some of ") } else { ("", "") };
    Some(sentence(
        format!("I {} saknas {swedish}{}.", files.swedish, columns.swedish),
        format!("Missing from {}: {english}{}.", files.english, columns.english),
    ))
}

/// Joins the warnings of one kind from several files. Their numbers may differ, so one is quoted.
fn join_warnings(by_file: &[(&str, &Warning)]) -> Option<Warning> {
    let &(first, warning) = by_file.first()?;
    let mut warning = warning.clone();
    for text in [&mut warning.message.swedish, &mut warning.message.english] {
        *text = format!("{first}: {text}");
    }

    let other_files = by_file.iter().map(|(file, _)| file).filter(|file| **file != first);
    if let Some(others) = list_names(other_files) {
        let more = sentence(
            format!("Något liknande gäller {}.", others.swedish),
            format!("Something similar applies to {}.", others.english),
        );
        append(&mut warning.message, &more);
    }
    Some(warning)
}

/// Returns a warning if only some files say that their amounts are in thousands, or the like.
fn unit_warning(files: &[&IncludedFile]) -> Option<Warning> {
    let first = &files.first()?.profile.assumed_unit;
    if files.iter().all(|file| file.profile.assumed_unit == *first) {
        return None;
    }
    let scaled = files.iter().filter_map(|file| {
        Some(format!("{} ({})", file.file, file.profile.assumed_unit.as_ref()?))
    });
    let texts = (
        "Bara vissa filer nämner en enhet: {}. Beloppen är inte omräknade.",
        "Only some files mention a unit: {}. The amounts are not converted.",
    );
    warning_naming(WarningCode::UnitDoubtful, scaled, texts)
}
