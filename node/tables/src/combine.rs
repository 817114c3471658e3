//! Merges the conformed tables of many publishers into one stored table.
//!
//! Each [`Part`] is a file that [`Definition::conform`] has rewritten. [`combine`] merges their
//! sorted dictionaries and renumbers their codes, one column at a time, and adds the source of each
//! row. [`TableFile::open`] reads the result, and every query works on it as on any other table.
//!
//! Invariants:
//! - The same parts in the same order give the same bytes.
//! - Parts come from a process that has parsed malicious files. Only their cells are used, and a
//!   damaged part gives an error.
//! - With a temporary file, memory use is a few bytes for each row of one publisher. No whole
//!   dictionary is held.

mod dictionary;
mod digest;
mod duplicates;
mod headings;
mod merger;
mod multi_file;
mod part_list;
mod profile;
mod repeats;
mod snapshots;
mod survey;
#[cfg(test)]
mod tests;

use crate::store::spool::Scratch;
use std::io::{BufWriter, Cursor, Read, Seek, Write};

use self::duplicates::Keys;
use self::headings::{Origin, outline};
use self::merger::Merger;
use crate::specification::Definition;
use crate::store::bits::Bits;
use crate::store::format::Damaged;
use crate::store::format::stream::TableWriter;
use crate::store::{QueryError, TableFile};
use crate::text::sentence::{Refusal, say};
use part_list::ListedPart;

pub use digest::rows_digest;
#[doc(hidden)]
pub use {
    part_list::PartList,
    profile::{MonthProfile, Profile},
    repeats::EqualRows,
};

/// The size of the writes.
const WRITE_BYTES: usize = 256 * 1024;

/// One file's share of a combined table.
#[derive(Debug, Clone)]
pub struct Part {
    /// The stored form of [`Conformed::part`](crate::specification::Conformed::part).
    pub table: TableFile,
    /// The origin of its rows.
    pub source: Source,
}

/// The origin of a part, as each of its rows states it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Source {
    /// The name of the dataset's publisher.
    pub publisher: String,
    /// The name of the agency that signed the dataset.
    pub agency: String,
    /// The id of that agency.
    pub agency_id: String,
    /// The id of the dataset.
    pub dataset: String,
    /// The name of the file.
    pub file: String,
    /// The hash of the file's edition.
    pub edition: String,
}

/// The counts of a combined table.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Combined {
    /// The number of rows.
    pub rows: u64,
    /// For each part, how many of its rows repeat the key of an earlier row from the same agency
    /// and publisher.
    pub duplicates: Vec<u64>,
    /// For each part, how many of its rows are equal to another.
    #[doc(hidden)]
    pub equal_rows: Vec<EqualRows>,
    /// The length of the list of equal rows, which only [`combine_with_copies`] writes.
    #[doc(hidden)]
    pub copies_bytes: u64,
}

/// Writes the rows of all parts, in their order, as one stored table.
///
/// It is refused unless all parts are [`fitting`]. After an error, `out` holds no valid table.
pub fn combine(
    definition: &Definition,
    title: &str,
    parts: &[Part],
    out: &mut impl Write,
) -> Result<Combined, QueryError> {
    combine_on_disk(definition, title, parts, Cursor::new(Vec::new()), out)
}

/// Like [`combine`], with a temporary file, which takes up to 20 bytes for each row.
#[doc(hidden)]
pub fn combine_on_disk(
    definition: &Definition,
    title: &str,
    parts: &[Part],
    scratch: impl Read + Write + Seek + 'static,
    out: &mut impl Write,
) -> Result<Combined, QueryError> {
    let parts = PartList::of(parts);
    let scratch = Scratch::new(scratch, parts.0.len());
    let table = write_table(definition, title, &parts, &scratch, &mut BufWriter::new(out))?;
    let (equal_rows, _) = repeats::find(&parts.0, &scratch, &mut std::io::sink())?;
    Ok(Combined { equal_rows, ..table })
}

/// Like [`combine_on_disk`], and appends the list of equal rows for [`TableFile::with_copies`].
#[doc(hidden)]
pub fn combine_with_copies(
    definition: &Definition,
    title: &str,
    parts: &[Part],
    scratch: impl Read + Write + Seek + 'static,
    out: &mut impl Write,
) -> Result<Combined, QueryError> {
    PartList::of(parts).combine(definition, title, scratch, out)
}

impl PartList {
    /// Does the same as [`combine_with_copies`].
    pub fn combine(
        &self,
        definition: &Definition,
        title: &str,
        scratch: impl Read + Write + Seek + 'static,
        out: &mut dyn Write,
    ) -> Result<Combined, QueryError> {
        let scratch = Scratch::new(scratch, self.0.len());
        let mut out = BufWriter::with_capacity(WRITE_BYTES, out);
        let table = write_table(definition, title, self, &scratch, &mut out)?;
        let (equal_rows, copies_bytes) = repeats::find(&self.0, &scratch, &mut out)?;
        out.flush()?;
        Ok(Combined { equal_rows, copies_bytes, ..table })
    }
}

/// Does the work of [`combine`]. It is not generic, so it is optimised with this crate.
fn write_table(
    definition: &Definition,
    title: &str,
    list: &PartList,
    scratch: &Scratch,
    out: &mut dyn Write,
) -> Result<Combined, QueryError> {
    let blank = headings::blank_part(definition)?;
    let parts = &list.0;
    for part in parts {
        if !headings::has_columns_of(&part.open()?, &blank) {
            return Err(QueryError::Storage(Damaged::Content.into()));
        }
    }
    if list.fitting(definition).contains(&false) {
        return Err(too_large());
    }

    let filled = list.with_rows();
    let mut merger = Merger::new(&filled, TableWriter::new(out, scratch)?, scratch);
    let mut keys = Keys::new(&filled, definition.key.len(), scratch);
    let mut duplicates = vec![0; parts.len()];
    let same_in_every_part = |index| vec![index; filled.len()];

    for (column, origin) in headings::plan(definition, &blank) {
        match origin {
            Origin::Term(index) => {
                let is_key = definition.key.iter().any(|name| name == column.name());
                let keys = is_key.then_some(&mut keys);
                merger.merge_term(&column, &same_in_every_part(index), keys)?;
            }
            Origin::Added(index) => merger.merge_added(&column, &same_in_every_part(index))?,
            Origin::Source(text_of) => {
                merger.write_text_per_part(&column, |part| text_of(&part.source))?;
            }
            Origin::Duplicate => {
                let duplicate_rows = keys.take_duplicates()?;
                merger.write_flags(&column, &duplicate_rows)?;
                duplicates = count_per_part(&duplicate_rows, parts);
            }
        }
    }

    let mut outline = outline(title, &blank);
    outline.rows = merger.rows();
    outline.is_cut = list.is_cut();

    merger.finish(&outline)?;
    Ok(Combined { rows: outline.rows as u64, duplicates, ..Combined::default() })
}

/// Counts how many of some rows of the combined table belong to each part.
fn count_per_part(rows: &Bits, parts: &[ListedPart]) -> Vec<u64> {
    // The parts' rows are consecutive, so one pass is enough.
    let mut rows = rows.iter_from(0).peekable();
    let mut counts = vec![0; parts.len()];
    let mut part_end = 0;
    for (part, count) in parts.iter().zip(&mut counts) {
        part_end += part.rows;
        while rows.next_if(|row| (*row as usize) < part_end).is_some() {
            *count += 1;
        }
    }
    counts
}

/// Returns which parts fit within the limits of a combined table together. The parts that take the
/// largest share of a limit are left out first.
pub fn fitting(definition: &Definition, parts: &[Part]) -> Vec<bool> {
    PartList::of(parts).fitting(definition)
}

fn too_large() -> QueryError {
    QueryError::Refused(Refusal::with_hint(
        say(
            "Filerna är tillsammans för stora för en tabell.",
            "the files are too large or too many for one table",
        ),
        say("Hämta filerna var för sig.", "download the files one by one"),
    ))
}
