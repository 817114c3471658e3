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
use crate::basis::messages::{append, counted, listed, naming, sentence};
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
        let files = self.filled();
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
        basis.warnings.splice(..0, self.about_files(&tally, &days));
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
        [self.about_files(&self.tally, &DayRange::ALL.into()), self.about_all_periods()].concat()
    }

    /// `days` are those that the query selects.
    fn about_files(&self, tally: &Tally, days: &DaySet) -> Vec<Warning> {
        let files = self.filled();
        let mut met = Vec::new();
        for (file, counts) in files.iter().zip(&tally.files) {
            if counts.selected > 0 || counts.unjudged.rows > 0 {
                met.push(*file);
            }
        }

        let mut warnings = self.about_missing_files();
        warnings.extend(self.about_columns(&met, &tally.columns));
        warnings.extend(self.about_repeats(&files, tally));
        warnings.extend(self.about_doubts(&files, tally, days));
        warnings.extend(about_units(&met));
        warnings.extend(self.about_skipped_files());
        warnings.extend(self.inherited_warnings(&met, tally));
        warnings
    }

    /// A partial table is partial for every query.
    fn about_missing_files(&self) -> Vec<Warning> {
        let mut by_reason = BTreeMap::<_, Vec<&MissingData>>::new();
        for missing in &self.missing {
            by_reason.entry(missing.reason.code()).or_default().push(missing);
        }
        let warnings = by_reason.into_values().filter_map(|same_reason| {
            let first = same_reason.first()?;
            let files = same_reason.iter().filter_map(|missing| missing.file.as_ref());
            let mut warning = if first.reason.makes_partial() {
                let texts = (
                    "Tabellen är ofullständig: rader från {} saknas.",
                    "The table is partial: rows from {} are missing.",
                );
                naming(WarningCode::Partial, files, texts)
            } else {
                naming(WarningCode::LinkedOnly, files, ("{} är inte med.", "{} is not included."))
            }?;
            append(&mut warning.message, &first.reason_for_part());
            Some(warning)
        });
        warnings.collect()
    }

    fn columns_lacking_in<'a>(
        &'a self,
        files: &[&'a IncludedFile],
        is_used: impl Fn(&str) -> bool,
    ) -> Vec<(&'a str, BTreeSet<&'a str>)> {
        let terms = &self.specification.definition.columns;
        let narrow = files.iter().filter(|file| file.report.mapping.matched.len() < terms.len());
        let mut columns_by_file = Vec::new();
        for file in narrow {
            let columns = file.report.mapping.matched.iter().map(|matched| matched.term.as_str());
            columns_by_file.push((file.file.as_str(), columns.collect::<BTreeSet<_>>()));
        }

        // A column without any value, such as one after a trailing comma, is no loss.
        let has_values =
            |name: &&str| self.table.field(name).is_some_and(dela_tables::Field::has_values);
        let used = terms.iter().map(|term| term.name.as_str()).filter(|name| is_used(name));
        let lacking = used.map(|name| {
            let without = columns_by_file.iter().filter(|(_, columns)| !columns.contains(name));
            (name, without.map(|(file, _)| *file).collect::<BTreeSet<_>>())
        });
        lacking.filter(|(name, files)| !files.is_empty() && has_values(name)).collect()
    }

    /// Returns a warning if files with rows in the result lack columns that it uses.
    fn about_columns(&self, met: &[&IncludedFile], used: &BTreeSet<String>) -> Option<Warning> {
        /// More columns than this are named together, and not each with its own files.
        const DETAILED_MAX: usize = 3;

        let lacking = self.columns_lacking_in(met, |name| used.contains(name));
        let mut message = sentence(
            "Filerna har olika kolumner, och där en kolumn saknas är cellerna tomma.",
            "The files have different columns, and the cells are empty where a column is missing.",
        );

        let columns_per_sentence = if lacking.len() > DETAILED_MAX { lacking.len() } else { 1 };
        for group in lacking.chunks(columns_per_sentence) {
            let columns = listed(group.iter().map(|(name, _)| name))?;
            let files = listed(group.iter().flat_map(|(_, files)| files))?;
            let (swedish, english) =
                if group.len() > 1 { ("någon av ", "some of ") } else { ("", "") };
            let detail = sentence(
                format!("I {} saknas {swedish}{}.", files.swedish, columns.swedish),
                format!("Missing from {}: {english}{}.", files.english, columns.english),
            );
            append(&mut message, &detail);
        }
        Some(Warning::from_code(WarningCode::ColumnsDiffer, message).about(lacking.first()?.0))
    }

    /// Returns a warning if selected rows are equal to selected rows of another file.
    fn about_repeats(&self, files: &[&IncludedFile], tally: &Tally) -> Option<Warning> {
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
            naming(WarningCode::MayCountTwice, copies.iter().map(|(file, _)| file), texts)?;
        Some(counted(warning, &copies, &self.table, tally))
    }

    fn about_doubts(&self, files: &[&IncludedFile], tally: &Tally, days: &DaySet) -> Vec<Warning> {
        let is_selected =
            |index: &usize| tally.files.get(*index).is_some_and(|file| file.selected > 0);
        let warnings = DOUBTS.into_iter().filter_map(|(code, swedish, english)| {
            let mut doubted = Vec::new();
            for doubt in
                self.doubts.iter().filter(|doubt| doubt.code == code && is_selected(&doubt.file))
            {
                // A doubt that compares files applies only if the query selects rows from both
                // sides.
                let other = doubt.beside.iter().copied().find(is_selected);
                let lacks_other_file = other.is_none() && !doubt.beside.is_empty();
                if !lacks_other_file && !doubt.days.intersection(days).is_empty() {
                    doubted.extend(other);
                    doubted.push(doubt.file);
                }
            }
            naming(code, doubted.into_iter().map(|index| &files[index].file), (swedish, english))
        });
        warnings.collect()
    }

    fn about_skipped_files(&self) -> impl Iterator<Item = Warning> {
        let differing: Vec<_> = self.differing.iter().map(|skipped| &skipped.file).collect();
        let equal = self.skipped.iter().filter(|skipped| skipped.same_as.is_some());
        let counted_once = naming(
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
        naming(WarningCode::RepresentationsDiffer, differing, texts).into_iter().chain(counted_once)
    }

    /// Passes on the files' own warnings: one of each kind, with the files that have it.
    fn inherited_warnings(&self, met: &[&IncludedFile], tally: &Tally) -> Vec<Warning> {
        let used = &tally.columns;
        let is_figure = tally.has_totals || tally.has_averages;
        // A sum has a warning of its own, if it includes a total and its parts.
        let is_added = tally.summed.is_some() || tally.has_averages;
        let filled = self.filled();
        let counts = filled.iter().zip(&tally.files);
        let with_last_row: BTreeSet<&str> = counts
            .filter(|(_, counts)| counts.has_last_row_and_more)
            .map(|(file, _)| file.file.as_str())
            .collect();

        let mut kinds = BTreeMap::<_, Vec<(&str, &Warning)>>::new();
        for file in &self.sources {
            let is_met = met.iter().any(|other| core::ptr::eq(*other, file));
            for warning in &file.report.warnings {
                // A figure counts the masked rows that it meets.
                if warning.is(WarningCode::Redacted) && is_figure {
                    continue;
                }
                if warning.is(WarningCode::TotalRow)
                    && (is_added || !with_last_row.contains(file.file.as_str()))
                {
                    continue;
                }

                // A file whose rows or cells are misread or hidden may lack the rows that were asked for.
                let is_about_values =
                    warning.is_any_of(&[WarningCode::OddCells, WarningCode::TypesDiffer]);
                let is_relevant = warning
                    .column
                    .as_ref()
                    .is_none_or(|name| used.contains(name) && (is_met || !is_about_values));
                if is_relevant {
                    let kind = (&warning.code, &warning.column);
                    kinds.entry(kind).or_default().push((&file.file, warning));
                }
            }
        }

        let mut kinds = kinds.into_values();
        let shown =
            kinds.by_ref().take(FILE_WARNINGS_MAX).filter_map(|by_file| join_warnings(&by_file));
        let mut warnings: Vec<_> = shown.collect();
        let texts = (
            "Det finns fler varningar om {}. De visas om filen öppnas för sig.",
            "There are more warnings about {}. Open a file on its own to see them.",
        );
        warnings.extend(naming(
            WarningCode::FileWarnings,
            kinds.flatten().map(|(file, _)| file),
            texts,
        ));
        warnings
    }
}

/// Joins the warnings of one kind from several files. Their numbers may differ, so one is quoted.
fn join_warnings(by_file: &[(&str, &Warning)]) -> Option<Warning> {
    let &(first, warning) = by_file.first()?;
    let mut warning = warning.clone();
    for text in [&mut warning.message.swedish, &mut warning.message.english] {
        *text = format!("{first}: {text}");
    }

    let other_files = by_file.iter().map(|(file, _)| file).filter(|file| **file != first);
    if let Some(others) = listed(other_files) {
        let more = sentence(
            format!("Något liknande gäller {}.", others.swedish),
            format!("Something similar applies to {}.", others.english),
        );
        append(&mut warning.message, &more);
    }
    Some(warning)
}

/// Returns a warning if only some files say that their amounts are in thousands, or the like.
fn about_units(files: &[&IncludedFile]) -> Option<Warning> {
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
    naming(WarningCode::UnitDoubtful, scaled, texts)
}
