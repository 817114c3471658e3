//! Merges parts into one stored table, and opens a table that was merged before.
//!
//! Invariant: a merged table lists its parts in a trailer, so that it can be deleted when one of
//! them is withdrawn, also after a restart.

use std::fs::File;
use std::io::{self, BufWriter};
use std::path::Path;
use std::sync::atomic::Ordering;
use std::sync::{Arc, OnceLock};

use blake3::Hash;
use dela_files::{CheckedFile, ChecksumWriter};
use dela_protocol::time::Timestamp;
use dela_tables::basis::Tally;
use dela_tables::combine::{self, EqualRows, PartList, Source};
use dela_tables::{Request, TableFile};
use serde::{Deserialize, Serialize};

use super::choice::{Choice, Included};
use super::folder::{Folder, MERGED, SealedFile};

use super::table::{Absence, CombinedTable, IncludedFile, MissingData};
use super::{CombineError, Services, coverage, doubts, hash_of};
use crate::query::specifications::Specification;
use crate::sandbox::trailer;

/// The most bytes of a trailer, which has about 200 for each chosen table. A plan has up to 40,960.
const TRAILER_BYTES_MAX: u64 = 16 * 1024 * 1024;

/// The size of the writes.
const WRITE_BYTES: usize = 256 * 1024;

/// The number of hexadecimal digits of a version.
const VERSION_DIGITS: usize = 32;

#[derive(Debug, Serialize, Deserialize)]
struct Trailer {
    /// The key of each chosen table's part.
    parts: Vec<[u8; 32]>,
    /// The duplicate keys and equal rows in each chosen table, or `None` if the table did not fit.
    duplicates: Vec<Option<(u64, EqualRows)>>,
    /// The length of the list of equal rows, which lies between the table and the trailer.
    copies_bytes: u64,
}

/// An open merged table.
#[derive(Debug)]
pub(super) struct Merged {
    pub(super) file: SealedFile,
    table: TableFile,
    /// The tally of all its rows.
    tally: Arc<Tally>,
    duplicates: Vec<Option<(u64, EqualRows)>>,
}

/// Hashes everything that determines the rows of these tables, which is the same on every node.
fn rows_hash<'a>(
    specification: &Specification,
    included: impl Iterator<Item = &'a Included>,
) -> Hash {
    let sources = included.map(|Included { source, instructions, .. }| {
        let IncludedFile { participant, file, table, edition, .. } = source;
        let names = (&participant.publisher, &participant.agency_name);
        (names, participant.named.dataset, file, table, edition, instructions)
    });
    hash_of(&(specification.id, specification.digest, sources.collect::<Vec<_>>()))
}

/// Returns the key that the merged table of a choice is stored under.
pub(super) fn key(choice: &Choice) -> Hash {
    let rows = rows_hash(&choice.specification, choice.included.iter());
    hash_of(&(dela_os::VERSION, super::FORMAT, &choice.specification.title, rows.as_bytes()))
}

/// Returns whether a stored table has only rows from parts that are kept.
pub(super) fn has_only_parts(path: &Path, is_kept: impl Fn(&Hash) -> bool) -> bool {
    let read =
        CheckedFile::open(path).and_then(|file| trailer::read::<Trailer>(&file, TRAILER_BYTES_MAX));
    read.is_ok_and(|(trailer, _)| {
        trailer.parts.into_iter().all(|key| is_kept(&Hash::from_bytes(key)))
    })
}

impl Merged {
    /// Opens a stored table, unless it is damaged. Reads the whole file.
    pub(super) fn open(path: &Path) -> Option<Self> {
        Self::of(SealedFile::verify(path)?).ok()
    }

    fn of(file: SealedFile) -> Result<Self, CombineError> {
        let opened = CheckedFile::open(file.path())?;
        let (Trailer { duplicates, copies_bytes, .. }, end) =
            trailer::read(&opened, TRAILER_BYTES_MAX)?;
        let table_end = end.saturating_sub(copies_bytes);
        let table = TableFile::open(Arc::new(opened), 0..table_end)?.with_copies(table_end..end);
        let (_, tally) = table.tally(&Request::default())?;
        Ok(Self { file, table, tally: tally.into(), duplicates })
    }

    /// Merges the chosen tables that fit the limits of a stored table.
    pub(super) fn write(
        services: &Services,
        folder: &Folder,
        choice: &Choice,
    ) -> Result<Self, CombineError> {
        let Specification { definition, title, .. } = &*choice.specification;
        let parts = choice.included.iter().map(|included| open_part(services, included));
        let mut parts = parts.collect::<io::Result<PartList>>()?;
        let fits_by_part = parts.retain_fitting(definition);

        let draft = folder.draft()?;
        let out = BufWriter::with_capacity(WRITE_BYTES, File::create(draft.path())?);
        let mut out = ChecksumWriter::new(out);
        let scratch = tempfile::tempfile_in(draft.path().with_file_name(""))?;
        let combined = match &choice.own_columns {
            Some(own_columns) => {
                parts.date_snapshots(|file| own_columns.table.snapshot_of(file));
                parts.combine_files(&own_columns.layout, scratch, &mut out)?
            }
            None => parts.combine(definition, title, scratch, &mut out)?,
        };

        // There are counts only for the merged parts. `None` marks a part that did not fit.
        let mut counts = combined.duplicates.into_iter().zip(combined.equal_rows);
        let counts_by_part = fits_by_part
            .iter()
            .map(|is_merged| is_merged.then(|| counts.next().unwrap_or_default()));
        let trailer = Trailer {
            copies_bytes: combined.copies_bytes,
            parts: choice.included.iter().map(|included| included.file.key.into()).collect(),
            duplicates: counts_by_part.collect(),
        };
        trailer::write(&trailer, out)?;
        services.merges.fetch_add(1, Ordering::Relaxed);
        Self::of(folder.seal(&draft, &key(choice), MERGED)?)
    }

    /// Returns the table with its sources. `choice` must have the table's key.
    pub(super) fn describe(&self, choice: Choice, as_of: Option<Timestamp>) -> Arc<CombinedTable> {
        let Choice {
            specification,
            own_columns,
            included: chosen,
            mut missing,
            skipped,
            differing,
            gaps,
            gap_message,
        } = choice;

        let mut included = Vec::new();
        for (mut table, duplicates) in chosen.into_iter().zip(&self.duplicates) {
            // Only a table that has fitted in the merged one has counts.
            if let Some((duplicate_keys, equal_rows)) = *duplicates {
                table.source.duplicates = duplicate_keys;
                table.source.equal_rows = equal_rows;
                included.push(table);
            } else {
                let IncludedFile { participant, file, .. } = table.source;
                missing.push(MissingData {
                    participant,
                    file: Some(file),
                    reason: Absence::TooLarge,
                });
            }
        }

        let mut version = rows_hash(&specification, included.iter()).to_string();
        version.truncate(VERSION_DIGITS);
        let sources: Vec<_> = included.into_iter().map(|table| table.source).collect();
        let coverage = match own_columns {
            Some(_) => coverage::of_parts(&sources, &missing),
            None => coverage::of_publishers(&sources, &missing),
        };

        let mut table = CombinedTable {
            coverage,
            specification,
            own_columns,
            chart: OnceLock::new(),
            period_columns: OnceLock::new(),
            table: self.table.clone(),
            version,
            sources,
            missing,
            gaps,
            gap_message,
            skipped,
            differing,
            warnings: Vec::new(),
            doubts: Vec::new(),
            file: self.file.clone(),
            sources_json: OnceLock::new(),
            short_sources_json: OnceLock::new(),
            as_of,
            tally: Arc::clone(&self.tally),
            fingerprint: OnceLock::new(),
        };
        table.doubts = doubts::find(&table.files_with_rows());
        table.finish()
    }
}

fn open_part(services: &Services, included: &Included) -> io::Result<combine::Part> {
    let storage = Arc::new(included.file.closed(&services.stop));
    let IncludedFile { participant, file, edition, .. } = &included.source;
    let source = Source {
        publisher: participant.publisher.clone(),
        agency: participant.agency_name.clone(),
        agency_id: participant.named.agency.to_string(),
        dataset: participant.named.dataset.to_string(),
        file: file.clone(),
        edition: edition.to_string(),
    };
    Ok(combine::Part { table: TableFile::open(storage, included.range.clone())?, source })
}
