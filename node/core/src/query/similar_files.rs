//! Finds files that resemble each other, and the agency's files that an upload may be an update of.
//!
//! Invariant: a match is only ever a question to the publisher, or a warning to a reader.

use core::cmp::Reverse;
use std::cell::LazyCell;
use std::collections::BTreeSet;

use dela_files::Files;
use dela_protocol::dcat::{Resource, Text};
use dela_protocol::edition::{DataFile, Editions, TableOutline};
use dela_protocol::id::EntityId;
use dela_protocol::record::RecordKind;
use dela_tables::About;
use dela_tables::specification::multi_file::{ColumnNames, column_key};

use super::{Index, IndexError};

/// The names of the months in file names. The abbreviations are last, since they begin the others.
pub(crate) const MONTHS: &str = "january januari february februari march mars april may maj june juni july \
    juli augusti august september october oktober november december jan feb mar apr jun jul aug \
    sept sep oct okt nov dec"; // typos: svenska

/// The most datasets that are offered. People do not compare more.
const OFFERED_MAX: usize = 5;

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

fn stem(file: &DataFile) -> Vec<String> {
    lasting_words(file.name.rsplit_once('.').map_or(&file.name, |(stem, _)| stem))
}

fn name_words(file: &DataFile) -> BTreeSet<String> {
    let stem = file.name.rsplit_once('.').map_or(&*file.name, |(stem, _)| stem);
    let words = stem.split(|letter: char| !letter.is_alphanumeric());
    words.filter(|word| !word.is_empty()).map(str::to_lowercase).collect()
}

fn columns(file: &DataFile) -> BTreeSet<String> {
    let table = file.newest().and_then(|edition| edition.tables.first());
    table.iter().flat_map(|table| &table.columns).map(|column| column_key(&column.name)).collect()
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

/// The facts by which two files of a dataset look like parts of one table.
#[derive(Debug)]
pub(super) struct Appearance {
    /// The name without its extension.
    stem: String,
    lasting_words: Vec<String>,
    names_period: bool,
    columns: ColumnNames,
    rows: u64,
}

impl Appearance {
    /// Returns `None` for a file without a table.
    pub(super) fn of(file: &DataFile) -> Option<Self> {
        let table = file.newest()?.tables.first()?;
        let is_year = |digits: &str| {
            digits.len() >= 4 && (digits.starts_with("19") || digits.starts_with("20"))
        };
        let words = name_words(file);
        Some(Self {
            stem: file.name.rsplit_once('.').map_or(&*file.name, |(stem, _)| stem).to_lowercase(),
            lasting_words: stem(file),
            names_period: file.name.split(|letter: char| !letter.is_ascii_digit()).any(is_year)
                || MONTHS.split(' ').any(|month| words.contains(month)),
            columns: column_names(table),
            rows: table.rows,
        })
    }

    /// Columns are renamed over the years, so names that differ only in their period are enough.
    pub(super) fn resembles(&self, other: &Self) -> bool {
        let shared = self.columns.percent_shared(&other.columns);
        let are_periods = self.names_period && other.names_period;
        shared >= LIKE_PERCENT_MIN
            || (self.lasting_words == other.lasting_words && (are_periods || shared > 50))
    }

    /// Returns whether both are the same table, as `a.csv` and `a.xlsx` usually are.
    pub(super) fn is_other_format_of(&self, other: &Self) -> bool {
        self.stem == other.stem && self.rows == other.rows
    }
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
        } else if name_words(published).is_subset(&name_words(upload)) {
            Self::Extended
        } else if stem(upload) == stem(published) {
            Self::OtherPeriod
        } else {
            Self::Different
        }
    }
}

/// How much two files resemble each other. The fields are in order of weight.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Likeness {
    name: NameLikeness,
    has_same_columns: bool,
    shared_columns: usize,
}

impl Likeness {
    fn between(upload: &DataFile, published: &DataFile) -> Option<Self> {
        let [new, old] = [upload, published].map(columns);
        let shared_columns = new.intersection(&old).count();
        let has_same_stem = stem(upload) == stem(published);
        let has_like_name =
            has_same_stem && (shared_columns > 0 || new.is_empty() && old.is_empty());
        // Extra columns in the upload do not count against it, since a redaction may leave them out.
        let has_like_columns = shared_columns >= 2 && shared_columns * 4 >= old.len() * 3;
        (has_like_name || has_like_columns).then_some(Self {
            name: NameLikeness::between(upload, published),
            has_same_columns: shared_columns > 0 && new == old,
            shared_columns,
        })
    }
}

impl Index {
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

        let mut found = Vec::new();
        for record in self.reader().records_of_kind(&own, RecordKind::Editions) {
            let Ok(Editions { dataset, .. }) = Editions::decode(record?.body()) else { continue };
            let ranked = self.public_files(&own, &dataset)?.into_iter().filter_map(|file| {
                Some(((Likeness::between(upload, &file)?, file.newest()?.issued_at), file))
            });
            // Within a series, the dates in a correction tell more than its name.
            let closest = ranked.max_by_key(|(rank, file)| {
                let periods = about.period.as_ref().zip(period_of(file, stored));
                let is_correction = periods.is_some_and(|(own, other)| are_nested(own, &other));
                (rank.0.name != NameLikeness::Different, is_correction, *rank)
            });
            let Some((rank, file)) = closest else { continue };
            let Some(description) = self.visible_dataset(&own, &dataset)? else { continue };
            let title = Resource::of(&description).title;
            found.push((
                rank,
                SimilarFile { dataset, title, file, has_same_columns: rank.0.has_same_columns },
            ));
            found.sort_by_key(|(rank, _)| Reverse((rank.0.has_same_columns, *rank)));
            found.truncate(OFFERED_MAX);
        }
        Ok(found.into_iter().map(|(_, similar)| similar).collect())
    }
}

/// The first and the last date in a file.
type Period = (String, String);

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

/// Returns the tables that resemble `upload`: first the newest with the most columns in common.
pub fn series_of<'a>(upload: &DataFile, files: &'a [DataFile]) -> Vec<&'a DataFile> {
    let rank = |file: &DataFile| {
        let likeness =
            Likeness::between(upload, file).filter(|likeness| likeness.shared_columns > 0)?;
        Some((likeness.has_same_columns, likeness.shared_columns, file.newest()?.issued_at))
    };
    let mut series: Vec<_> = files.iter().filter(|file| rank(file).is_some()).collect();
    series.sort_by_cached_key(|file| Reverse(rank(file)));
    series
}

/// Returns the name of the newest of these files that has the same columns as `upload`.
pub fn predecessor(upload: &DataFile, files: &[DataFile]) -> Option<String> {
    let alike = files.iter().filter(|file| {
        Likeness::between(upload, file).is_some_and(|likeness| likeness.has_same_columns)
    });
    alike
        .max_by_key(|file| file.newest().map(|edition| edition.issued_at))
        .map(|file| file.name.clone())
}
