//! Finds files that resemble each other, and the agency's files that an upload may be an update of.
//!
//! Invariant: likeness never adds files up. It leads to checks, redaction, a question or a warning.

use core::borrow::Borrow;
use core::cmp::Reverse;
use std::cell::LazyCell;
use std::collections::BTreeSet;

use dela_files::{EditionSchema, Files};
use dela_protocol::dcat::{Resource, Text};
use dela_protocol::edition::{DataFile, Editions, TableOutline};
use dela_protocol::id::EntityId;
use dela_protocol::record::RecordKind;
use dela_protocol::time::Timestamp;
use dela_tables::About;
use dela_tables::specification::multi_file::ColumnNames;

use super::listings::columns::header;
use super::{Index, IndexError};

/// The names of the months in file names. The abbreviations are last, since they begin the others.
pub(crate) const MONTHS: &str = "january januari february februari march mars april may maj june juni july \
    juli augusti august september october oktober november december jan feb mar apr jun jul aug \
    sept sep oct okt nov dec"; // typos: svenska

/// The most datasets that are offered. People do not compare more.
const OFFERED_MAX: usize = 5;

/// How many of a dataset's last files are compared by their original headings. Each needs its schema.
const HEADINGS_COMPARED_MAX: usize = 16;

/// A published file that resembles an upload.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct SimilarFile {
    /// Its dataset.
    pub dataset: EntityId,
    /// The dataset's titles.
    pub title: Vec<Text>,
    /// The file.
    pub file: DataFile,
    /// Whether the upload has the same columns.
    pub has_same_columns: bool,
}

/// Returns the words of a name that stay the same from one period to the next.
pub(crate) fn lasting_words(name: &str) -> Vec<String> {
    let words = name.split(|letter: char| !letter.is_alphabetic()).map(str::to_lowercase);
    words.filter(|word| !word.is_empty() && MONTHS.split(' ').all(|month| month != word)).collect()
}

/// Returns a file's name without its extension.
pub(crate) fn stem(name: &str) -> &str {
    name.rsplit_once('.').map_or(name, |(stem, _)| stem)
}

fn name_words(name: &str) -> BTreeSet<String> {
    let words = stem(name).split(|letter: char| !letter.is_alphanumeric());
    words.filter(|word| !word.is_empty()).map(str::to_lowercase).collect()
}

fn column_names(table: &TableOutline) -> ColumnNames {
    ColumnNames::new(table.columns.iter().map(|column| column.name.as_str()))
}

/// Tables are alike if they share this many per cent of their columns.
const LIKE_PERCENT_MIN: usize = 75;

/// Returns the indices of a file's other tables that have the columns of its first.
pub(crate) fn like_sheets(tables: &[TableOutline]) -> Vec<usize> {
    let [first, others @ ..] = tables else { return Vec::new() };
    let first = LazyCell::new(|| column_names(first));
    let is_like = |table: &TableOutline| {
        table.rows > 0 && column_names(table).percent_shared(&first) >= LIKE_PERCENT_MIN
    };
    others.iter().zip(1..).filter(|(table, _)| is_like(table)).map(|(_, index)| index).collect()
}

/// The facts by which two files look like editions or parts of one table.
#[derive(Debug)]
pub struct Appearance {
    /// The name without its extension.
    stem: String,
    lasting_words: Vec<String>,
    names_period: bool,
    columns: ColumnNames,
    rows: u64,
}

impl Appearance {
    /// Describes a file by its name and the columns of its main table.
    pub(crate) fn new<'a>(name: &str, columns: impl IntoIterator<Item = &'a str>) -> Self {
        let is_year = |digits: &str| {
            digits.len() >= 4 && (digits.starts_with("19") || digits.starts_with("20"))
        };
        let words = name_words(name);
        Self {
            stem: stem(name).to_lowercase(),
            lasting_words: lasting_words(stem(name)),
            names_period: name.split(|letter: char| !letter.is_ascii_digit()).any(is_year)
                || MONTHS.split(' ').any(|month| words.contains(month)),
            columns: ColumnNames::new(columns),
            rows: 0,
        }
    }

    /// Returns `None` for a file without a table.
    pub fn of(file: &DataFile) -> Option<Self> {
        let table = file.newest()?.tables.first()?;
        let columns = table.columns.iter().map(|column| column.name.as_str());
        Some(Self { rows: table.rows, ..Self::new(&file.name, columns) })
    }

    /// Returns whether it may be the next file after an earlier one. This is the one definition of
    /// similar files.
    ///
    /// Its further columns do not count against it, because they may be new or about to be left out.
    /// Columns are renamed over the years, so names that differ only in their period are enough.
    pub(crate) fn continues(&self, earlier: &Self) -> bool {
        let percent_kept = earlier.columns.percent_in(&self.columns);
        // A single column in common proves little, unless neither file has another.
        let is_conclusive = earlier.columns.count() > 1 || self.columns == earlier.columns;
        if percent_kept >= LIKE_PERCENT_MIN && is_conclusive {
            return true;
        }

        let has_like_name = self.lasting_words == earlier.lasting_words;
        let both_name_periods = self.names_period && earlier.names_period;
        has_like_name && (both_name_periods || percent_kept > 50)
    }

    /// Returns whether either file may be the next after the other.
    pub(crate) fn resembles(&self, other: &Self) -> bool {
        self.continues(other) && other.continues(self)
    }

    /// Returns whether both are the same table, as `a.csv` and `a.xlsx` usually are.
    pub(super) fn is_other_format_of(&self, other: &Self) -> bool {
        self.stem == other.stem && self.rows == other.rows
    }
}

/// Groups items whose appearances resemble exactly the same others, as the months of a ledger do. Each
/// group has the appearance of its first item.
pub(crate) fn by_look<A: Borrow<Appearance>, T>(
    items: impl IntoIterator<Item = (A, T)>,
) -> Vec<(A, Vec<T>)> {
    let mut groups: Vec<(A, Vec<T>)> = Vec::new();
    for (appearance, item) in items {
        let new: &Appearance = appearance.borrow();
        let has_same_look = |old: &Appearance| {
            old.names_period == new.names_period
                && old.lasting_words == new.lasting_words
                && old.columns == new.columns
        };
        match groups.iter_mut().rfind(|(old, _)| has_same_look(old.borrow())) {
            Some((_, members)) => members.push(item),
            None => groups.push((appearance, vec![item])),
        }
    }
    groups
}

/// Returns the files that a new one continues. The first is its predecessor: the last that was added
/// among those that have the most in common with it.
pub fn like_files<'a>(new: &Appearance, files: &'a [DataFile]) -> Vec<&'a DataFile> {
    let ranked = files.iter().rev().filter_map(|file| {
        let earlier = Appearance::of(file).filter(|earlier| new.continues(earlier))?;
        Some((earlier.columns.percent_shared(&new.columns), file))
    });
    let mut ranked: Vec<_> = ranked.collect();
    ranked.sort_by_key(|(shared, _)| Reverse(*shared));
    ranked.into_iter().map(|(_, file)| file).collect()
}

/// Returns the name of an upload's predecessor, if one schema reads both.
pub fn with_same_columns(upload: &DataFile, files: &[DataFile]) -> Option<String> {
    let new = Appearance::of(upload)?;
    let predecessor = *like_files(&new, files).first()?;
    (Appearance::of(predecessor)?.columns == new.columns).then(|| predecessor.name.clone())
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum NameLikeness {
    Different,
    OtherPeriod,
    /// The upload only adds to the name, as "april corrected" does to "april".
    Extended,
    Same,
}

impl NameLikeness {
    fn between(upload: &DataFile, published: &DataFile) -> Self {
        if upload.name == published.name {
            Self::Same
        } else if name_words(&published.name).is_subset(&name_words(&upload.name)) {
            Self::Extended
        } else if lasting_words(stem(&upload.name)) == lasting_words(stem(&published.name)) {
            Self::OtherPeriod
        } else {
            Self::Different
        }
    }
}

/// The rank of a file among those that an upload may update. The fields are in order of weight.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Likeness {
    name: NameLikeness,
    has_same_columns: bool,
    percent_shared: usize,
}

impl Likeness {
    fn between(upload: &DataFile, published: &DataFile) -> Option<Self> {
        let name = NameLikeness::between(upload, published);
        match (Appearance::of(upload), Appearance::of(published)) {
            (Some(new), Some(old)) if new.continues(&old) => Some(Self {
                name,
                has_same_columns: new.columns == old.columns,
                percent_shared: new.columns.percent_shared(&old.columns),
            }),
            // Documents have only their names.
            (None, None)
                if lasting_words(stem(&upload.name)) == lasting_words(stem(&published.name)) =>
            {
                Some(Self { name, has_same_columns: false, percent_shared: 0 })
            }
            _ => None,
        }
    }
}

impl Index {
    /// Returns files of one of the agency's datasets for comparison with an upload. A file whose columns
    /// were renamed gets its original headings, if the upload has more of those. Reads the disk.
    #[doc(hidden)]
    pub fn with_headings(
        &self,
        dataset: EntityId,
        mut files: Vec<DataFile>,
        upload: &Appearance,
    ) -> Result<Vec<DataFile>, IndexError> {
        for DataFile { name, editions } in files.iter_mut().rev().take(HEADINGS_COMPARED_MAX) {
            let Some(edition) = editions.first_mut() else { continue };
            let Some(outline) = edition.tables.first_mut() else { continue };
            let percent_shared = column_names(outline).percent_shared(&upload.columns);
            if percent_shared == 100 {
                continue;
            }

            let signed = self.file_schemas((&self.own(), &dataset), name)?;
            let schema = signed.and_then(|signed| EditionSchema::decode(signed.of(&edition.file)?));
            let Some(main) = schema.as_ref().and_then(|schema| schema.tables.first()) else {
                continue;
            };
            let mut original = outline.clone();
            for (column, stated) in original.columns.iter_mut().zip(&main.columns) {
                header(stated).clone_into(&mut column.name);
            }
            if column_names(&original).percent_shared(&upload.columns) > percent_shared {
                *outline = original;
            }
        }
        Ok(files)
    }

    /// Like [`Self::with_headings`], for an upload that may have no table.
    #[doc(hidden)]
    pub fn comparable_files(
        &self,
        dataset: EntityId,
        upload: &DataFile,
    ) -> Result<Vec<DataFile>, IndexError> {
        let files = self.public_files(&self.own(), &dataset)?;
        match Appearance::of(upload) {
            Some(upload) => self.with_headings(dataset, files, &upload),
            None => Ok(files),
        }
    }

    /// Returns the closest file of each of the agency's datasets that has one like `upload`, the
    /// closest first. Reads the disk.
    #[doc(hidden)]
    pub fn similar_files(
        &self,
        upload: &DataFile,
        about: &About,
        stored: &Files,
    ) -> Result<Vec<SimilarFile>, IndexError> {
        let own = self.own();
        let marks = self.own_marks()?;

        let mut offered = Vec::new();
        for record in self.reader().records_of_kind(&own, RecordKind::Editions) {
            let Ok(Editions { dataset, .. }) = Editions::decode(record?.body()) else { continue };
            if marks.is_listed(&dataset) {
                continue;
            }
            let files = self.comparable_files(dataset, upload)?;
            let Some((rank, file)) = closest_file(upload, about, files, stored) else { continue };
            let Some(description) = self.visible_dataset(&own, &dataset)? else { continue };
            let title = Resource::of(&description).title;
            let (Likeness { has_same_columns, .. }, _) = rank;

            offered.push((rank, SimilarFile { dataset, title, file, has_same_columns }));
            offered.sort_by_key(|(rank, similar)| Reverse((similar.has_same_columns, *rank)));
            offered.truncate(OFFERED_MAX);
        }
        Ok(offered.into_iter().map(|(_, similar)| similar).collect())
    }
}

/// Returns the file that an upload most likely updates, with its likeness and its newest edition's time.
fn closest_file(
    upload: &DataFile,
    about: &About,
    files: Vec<DataFile>,
    stored: &Files,
) -> Option<((Likeness, Timestamp), DataFile)> {
    let ranked = files.into_iter().filter_map(|file| {
        let rank = (Likeness::between(upload, &file)?, file.newest()?.issued_at);
        Some((rank, file))
    });

    // Within a series, the dates in a correction tell more than its name.
    ranked.max_by_key(|(rank, file)| {
        let (likeness, _) = rank;
        let is_in_series = likeness.name != NameLikeness::Different;
        let is_correction = match (&about.period, period_of(file, stored)) {
            (Some(upload_period), Some(file_period)) => are_nested(upload_period, &file_period),
            _ => false,
        };
        (is_in_series, is_correction, *rank)
    })
}

/// The first and the last date in a file.
pub(crate) type Period = (String, String);

/// Returns the period of a shared file, if it has one and has been read here. Reads the disk.
pub(crate) fn period_of(file: &DataFile, stored: &Files) -> Option<Period> {
    stored.contents(&file.newest()?.file).ok()?.about.period
}

/// Returns whether one period lies within the other.
pub(crate) fn are_nested(one: &Period, other: &Period) -> bool {
    let contains = |outer: &Period, inner: &Period| outer.0 <= inner.0 && inner.1 <= outer.1;
    contains(one, other) || contains(other, one)
}

/// Returns whether two periods have a day in common.
pub(crate) fn intersect(one: &Period, other: &Period) -> bool {
    one.0 <= other.1 && other.0 <= one.1
}
