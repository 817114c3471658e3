//! An index of the cell values of tables, which finds the values that a question names.
//!
//! It is kept in memory and apart from the full-text index. Values therefore leave no trace in that
//! index's files, never affect its word statistics or spelling suggestions, and are gone as soon as
//! they are removed. The caller limits their size.
//!
//! Invariant: a match is always within one value. Words that occur in different cells do not add up.

use core::cmp::Reverse;
use core::fmt;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use dela_protocol::id::{EntityId, FileId};
use parking_lot::RwLock;

use crate::analysis::{self, Analysis};

/// Words that people leave out of a name, without their accents.
const OPTIONAL: [&str; 18] = [
    "ab",
    "aktiebolag",
    "hb",
    "kb",
    "publ",
    "ltd",
    "limited",
    "plc",
    "inc",
    "och",
    "i",
    "av",
    "and",
    "of",
    "the",
    "kommun",
    "stad",
    "lan",
];

/// The endings by which forms of a word differ.
const ENDINGS: [&str; 14] =
    ["", "s", "a", "n", "t", "an", "en", "et", "ar", "er", "or", "ens", "ets", "arna"];

/// Shorter words match only as they are written.
const INFLECTED_BYTES_MIN: usize = 4;

/// The last word of a question may be unfinished if it is at least this long.
const UNFINISHED_BYTES_MIN: usize = 5;

/// How many words of a question are looked up. Each costs three binary searches in every file.
const LOOKUPS_MAX: usize = 12;

/// How many values of a file are compared for one lookup. Exact words sort first.
const CANDIDATES_MAX: usize = 32;

/// How many matches in a file are ranked.
const MATCHES_MAX: usize = 8;

/// A cell value that matches a question.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct ValueMatch {
    /// The dataset.
    pub dataset: EntityId,
    /// The name of the file.
    pub file: String,
    /// The edition that has the value.
    pub edition: FileId,
    /// The index of the table in the file.
    pub table: usize,
    /// The column's name in queries.
    pub column: String,
    /// The value, as it is written.
    pub value: String,
    /// The number of rows that have it.
    pub rows: u32,
}

/// The searchable values of one file.
pub struct FileValues {
    name: String,
    edition: FileId,
    columns: Vec<(usize, String)>,
    entries: Vec<ValueSpan>,
    /// The values as they are written.
    text: String,
    /// Their words in lower case and without accents, with a line for each value.
    words: String,
    /// The start offsets of the words, sorted by the rest of their line, as in a suffix array.
    starts: Vec<u32>,
}

/// One value, with its end offsets in `text` and `words`.
#[derive(Debug, Clone, Copy, Default)]
struct ValueSpan {
    text_end: u32,
    words_end: u32,
    column: u32,
    rows: u32,
}

impl fmt::Debug for FileValues {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("FileValues").field("edition", &self.edition).finish_non_exhaustive()
    }
}

impl FileValues {
    /// Indexes columns, each given by its table's index, its name, and its values with their rows.
    pub fn new<'a>(
        name: &str,
        edition: FileId,
        table_columns: impl IntoIterator<Item = (usize, &'a str, &'a [(String, u32)])>,
    ) -> Self {
        let mut analysis = Analysis::new();
        let mut text = String::new();
        let mut words = String::new();
        let mut columns = Vec::new();
        let mut entries = Vec::new();
        let mut starts = Vec::new();

        for (table, column, values) in table_columns {
            for (value, rows) in values {
                let value_words = analysis.folded_words(&analysis::compose_diacritics(value));
                append_line(&value_words, &mut words, &mut starts);
                text.push_str(value);
                entries.push(ValueSpan {
                    text_end: to_offset(text.len()),
                    words_end: to_offset(words.len()),
                    column: to_offset(columns.len()),
                    rows: *rows,
                });
            }
            columns.push((table, column.to_owned()));
        }

        // Sorting by the rest of the value from each word lets a binary search find a word.
        starts.sort_by_cached_key(|(start, position)| (line_from(&words, *start), *position));
        let mut starts: Vec<u32> = starts.into_iter().map(|(start, _)| start).collect();
        starts.shrink_to_fit();
        entries.shrink_to_fit();
        text.shrink_to_fit();
        words.shrink_to_fit();

        Self { name: name.to_owned(), edition, columns, entries, text, words, starts }
    }

    /// Returns the first values that have words which begin with `prefix`.
    fn candidates(&self, prefix: &str) -> impl Iterator<Item = usize> {
        let line = |start: &u32| line_from(&self.words, *start);
        let first = self.starts.partition_point(|start| line(start) < prefix);
        let starts = self.starts.iter().skip(first).take(CANDIDATES_MAX);
        starts
            .take_while(move |start| line(start).starts_with(prefix))
            .map(move |start| self.entries.partition_point(|entry| entry.words_end <= *start))
    }

    /// Returns the values of one column, each with its index.
    fn spans_in_column(&self, column: u32) -> impl Iterator<Item = (usize, &ValueSpan)> + Clone {
        let first = self.entries.partition_point(|span| span.column < column);
        let from_first = self.entries.iter().enumerate().skip(first);
        from_first.take_while(move |(_, span)| span.column == column)
    }

    /// Returns a value as it is written.
    fn written_value(&self, value: usize) -> Option<&str> {
        let start = self.previous_span(value).text_end as usize;
        let end = self.entries.get(value)?.text_end as usize;
        self.text.get(start..end)
    }

    /// Returns the previous entry, whose end offsets are this value's start offsets.
    fn previous_span(&self, value: usize) -> ValueSpan {
        value.checked_sub(1).and_then(|it| self.entries.get(it)).copied().unwrap_or_default()
    }
}

fn to_offset(length: usize) -> u32 {
    u32::try_from(length).unwrap_or(u32::MAX)
}

/// Appends a value's words to `lines`. Each searchable word is added to `starts`, as its offset in
/// `lines` and its position in the value.
fn append_line(value_words: &[String], lines: &mut String, starts: &mut Vec<(u32, usize)>) {
    for (position, word) in value_words.iter().enumerate() {
        if position > 0 {
            lines.push(' ');
        }
        if !OPTIONAL.contains(&word.as_str()) {
            starts.push((to_offset(lines.len()), position));
        }
        lines.push_str(word);
    }
    lines.push('\n');
}

fn line_from(words: &str, start: u32) -> &str {
    let rest = words.get(start as usize..).unwrap_or_default();
    rest.split_once('\n').map_or(rest, |(line, _)| line)
}

/// A word of a question, in the forms in which values are compared with it.
#[derive(Debug)]
pub(crate) struct Probe {
    folded: String,
    stem: String,
    is_wanted: bool,
    is_last: bool,
}

/// How closely a word of a value matches a word of the question, the closest first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Fit {
    Exact,
    Inflected,
    Unfinished,
}

impl Probe {
    /// Prepares a word. One that is not wanted, such as `hur`, finds no value by itself.
    pub(crate) fn new(word: &str, is_wanted: bool, is_last: bool, analysis: &mut Analysis) -> Self {
        let folded = analysis.folded_words(word).concat();
        let stem = analysis.swedish_stem(word).map(|stem| analysis.folded_words(&stem).concat());
        let stem = stem.filter(|stem| stem.len() >= INFLECTED_BYTES_MIN);
        Self { stem: stem.unwrap_or_else(|| folded.clone()), folded, is_wanted, is_last }
    }

    fn fit(&self, word: &str) -> Option<Fit> {
        let is_inflection_of = |form: &str, base: &str| {
            base.len() >= INFLECTED_BYTES_MIN
                && form.strip_prefix(base).is_some_and(|ending| ENDINGS.contains(&ending))
        };
        let may_be_unfinished = self.is_last && self.folded.len() >= UNFINISHED_BYTES_MIN;
        if word == self.folded {
            Some(Fit::Exact)
        } else if is_inflection_of(word, &self.folded)
            || is_inflection_of(word, &self.stem)
            || is_inflection_of(&self.folded, word)
        {
            Some(Fit::Inflected)
        } else {
            (may_be_unfinished && word.starts_with(&self.folded)).then_some(Fit::Unfinished)
        }
    }
}

/// A word of a question that matches a word of a value. The closest and earliest sorts first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct ProbeMatch {
    fit: Fit,
    position: u32,
    is_wanted: bool,
}

/// Returns the word of a question that matches a word of a value best.
fn closest_probe(word: &str, probes: &[Probe]) -> Option<ProbeMatch> {
    let matches = (0..u64::BITS).zip(probes).filter_map(|(position, probe)| {
        Some(ProbeMatch { fit: probe.fit(word)?, position, is_wanted: probe.is_wanted })
    });
    matches.min()
}

/// How much of a value a question has, the most first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Extent {
    /// All words but the optional ones, as they are written.
    Exact,
    /// The same, some in another form.
    Inflected,
    /// Some words.
    Part,
}

/// A value that shares words with a question. Sets of words have a bit for each position.
#[derive(Debug, Clone)]
pub(crate) struct Overlap {
    pub(crate) dataset: EntityId,
    pub(crate) extent: Extent,
    /// The question's words that the value has.
    pub(crate) words: u64,
    /// The subset that is searched for and is not optional in the value.
    pub(crate) names: u64,
    pub(crate) rows: u32,
    file: Arc<FileValues>,
    value: usize,
}

impl Overlap {
    fn of(
        dataset: EntityId,
        file: &Arc<FileValues>,
        value: usize,
        probes: &[Probe],
    ) -> Option<Self> {
        let mut extent = Extent::Exact;
        // Both sets have a bit for each position in the question.
        let mut words = 0;
        let mut names = 0;

        let line = line_from(&file.words, file.previous_span(value).words_end);
        for (position, word) in line.split(' ').enumerate() {
            let closest = closest_probe(word, probes);
            let question_bit = closest.map_or(0, |closest| 1_u64 << closest.position);
            words |= question_bit;

            // Statistics put a code before a name: `2480 Umeå`.
            let is_code = position == 0 && word.bytes().all(|byte| byte.is_ascii_digit());
            if is_code || OPTIONAL.contains(&word) {
                continue;
            }

            if closest.is_some_and(|closest| closest.is_wanted) {
                names |= question_bit;
            }
            // The word that fits worst determines the extent.
            extent = extent.max(match closest.map(|closest| closest.fit) {
                Some(Fit::Exact) => Extent::Exact,
                Some(Fit::Inflected) => Extent::Inflected,
                Some(Fit::Unfinished) | None => Extent::Part,
            });
        }

        let rows = file.entries.get(value)?.rows;
        if names == 0 {
            return None;
        }
        Some(Self { dataset, extent, words, names, rows, file: Arc::clone(file), value })
    }

    pub(crate) fn to_match(&self) -> Option<ValueMatch> {
        let file = &self.file;
        let entry = self.file.entries.get(self.value)?;
        let (table, column) = file.columns.get(entry.column as usize)?;
        Some(ValueMatch {
            dataset: self.dataset,
            file: file.name.clone(),
            edition: file.edition,
            table: *table,
            column: column.clone(),
            value: file.written_value(self.value)?.to_owned(),
            rows: entry.rows,
        })
    }
}

/// Returns the prefixes by which the values that share words with a question are looked up.
fn lookup_prefixes(question: &[Probe]) -> BTreeSet<String> {
    let mut prefixes = BTreeSet::new();
    let wanted = question.iter().enumerate().filter(|(_, probe)| probe.is_wanted);
    for (position, Probe { folded, stem, .. }) in wanted.take(LOOKUPS_MAX) {
        if folded.is_empty() || OPTIONAL.contains(&folded.as_str()) {
            continue;
        }
        // Two common words together are often rare.
        if let Some(next) = question.get(position + 1) {
            prefixes.insert(format!("{folded} {}", next.stem));
        }
        prefixes.extend([folded.clone(), stem.clone()]);
    }
    prefixes
}

/// The values of all files.
#[derive(Debug, Default)]
pub struct ValueIndex(RwLock<BTreeMap<(EntityId, String), Arc<FileValues>>>);

impl ValueIndex {
    /// Adds the values of a dataset's file, replacing those of a file with the same name.
    pub fn insert(&self, dataset: EntityId, values: FileValues) {
        let mut files = self.0.write();
        files.insert((dataset, values.name.clone()), Arc::new(values));
    }

    /// Removes the values of a dataset's file.
    pub fn remove(&self, dataset: EntityId, name: &str) {
        self.0.write().remove(&(dataset, name.to_owned()));
    }

    /// Counts the files whose datasets `is_counted` selects.
    pub fn count(&self, is_counted: impl Fn(&EntityId) -> bool) -> usize {
        self.0.read().keys().filter(|(dataset, _)| is_counted(dataset)).count()
    }

    /// Counts the rows of an edition that have a value, in the columns that `is_column` selects by their
    /// table and their name. Returns `None` if no such column is in the index, or if the value may be
    /// one that the index lacks. `table_rows` gives the number of rows of a table.
    pub fn count_rows(
        &self,
        dataset: EntityId,
        (name, edition): (&str, FileId),
        is_column: impl Fn(usize, &str) -> bool,
        table_rows: impl Fn(usize) -> u64,
        value: &str,
    ) -> Option<u32> {
        let file = self.0.read().get(&(dataset, name.to_owned())).cloned();
        let file = file.filter(|file| file.edition == edition)?;

        let mut total = None;
        for (column, (table, name)) in (0..).zip(&file.columns) {
            if !is_column(*table, name) {
                continue;
            }
            let spans = file.spans_in_column(column);
            let found = spans.clone().find(|(index, _)| file.written_value(*index) == Some(value));
            let rows = if let Some((_, span)) = found {
                span.rows
            } else {
                // If the column has rows that are not in the index, they may have the value.
                let indexed_rows: u64 = spans.map(|(_, span)| u64::from(span.rows)).sum();
                if indexed_rows < table_rows(*table) {
                    return None;
                }
                0
            };
            total = Some(rows.saturating_add(total.unwrap_or_default()));
        }
        total
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.read().is_empty()
    }

    /// Returns the values of each file that share the most with a question.
    pub(crate) fn overlaps(&self, question: &[Probe]) -> Vec<Overlap> {
        let prefixes = lookup_prefixes(question);
        let mut overlaps = Vec::new();
        for ((dataset, _), file) in &*self.0.read() {
            let candidates: BTreeSet<usize> =
                prefixes.iter().flat_map(|prefix| file.candidates(prefix)).collect();
            let to_overlap = |value| Overlap::of(*dataset, file, value, question);
            let mut in_file: Vec<Overlap> = candidates.into_iter().filter_map(to_overlap).collect();

            in_file.sort_by_key(|overlap| {
                (overlap.extent, Reverse(overlap.names.count_ones()), Reverse(overlap.rows))
            });
            overlaps.extend(in_file.into_iter().take(MATCHES_MAX));
        }
        overlaps
    }
}
