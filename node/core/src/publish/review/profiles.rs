//! Measures new and shared editions for their contracts.

use std::fs::File;
use std::io::{self, Read as _, Seek as _, SeekFrom};
use std::path::Path;

use dela_files::{Contents, StoredTable};
use dela_protocol::edition::Edition;
use dela_tables::TableFile;
use dela_tables::contract::Profile;
use dela_tables::limits::COLUMNS_MAX;

use crate::publish::{Publisher, ReadFile};

/// Enough of a file's end to tell text from compressed bytes.
const ENDING_BYTES: u64 = 256;

const DAY_MILLIS: u64 = 24 * 60 * 60 * 1000;

impl ReadFile {
    /// Reads all its tables.
    pub(crate) fn profile(&self) -> io::Result<Profile> {
        let path = self.received.draft.path();
        measure(path, &self.edition, &self.contents, |index| self.table_file(index))
    }
}

impl Publisher {
    /// Returns `None` if the edition or its tables are missing, outdated or damaged. The check of the
    /// agency's files reports and repairs those.
    pub(super) fn shared_profile(&self, edition: &Edition) -> Option<Profile> {
        let contents =
            self.files.contents(&edition.file).ok().filter(|read| !read.is_interrupted)?;
        let table = |index| match self.files.peek_table(&edition.file, &contents.key, index)? {
            StoredTable::Found(table) => Ok(Some(table)),
            StoredTable::Absent(_) | StoredTable::Outdated => Ok(None),
        };
        measure(&self.files.find(&edition.file)?, edition, &contents, table).ok()
    }
}

/// Measures the tables that begin within the first [`COLUMNS_MAX`] columns, which bounds a contract.
fn measure(
    path: &Path,
    edition: &Edition,
    contents: &Contents,
    table: impl Fn(usize) -> io::Result<Option<TableFile>>,
) -> io::Result<Profile> {
    let mut tables = Vec::new();
    let mut columns = 0;
    while tables.len() < contents.lengths.len() && columns < COLUMNS_MAX {
        let next =
            table(tables.len())?.ok_or_else(|| io::Error::other("a stored table is damaged"))?;
        columns += next.fields().len();
        tables.push(next);
    }
    let mut file = File::open(path)?;
    file.seek(SeekFrom::Start(edition.bytes.saturating_sub(ENDING_BYTES)))?;
    let mut ending = Vec::new();
    file.take(ENDING_BYTES).read_to_end(&mut ending)?;
    let day = (edition.issued_at.as_millis() / DAY_MILLIS).cast_signed();
    Profile::measure(&tables, &contents.findings, &ending, day).map_err(io::Error::other)
}
