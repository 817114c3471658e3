//! Measures new and shared editions for their contracts.

use std::io;
use std::path::Path;

use dela_files::{Condition, Contents, StoredTable};
use dela_os::stored_file::StoredFile;
use dela_protocol::edition::Edition;
use dela_protocol::id::EntityId;
use dela_protocol::pieces::PIECE_BYTES;
use dela_tables::TableFile;
use dela_tables::contract::Profile;
use dela_tables::limits::COLUMNS_MAX;
use tokio::runtime::Handle;

use crate::files::cache::DatasetRef;
use crate::files::tables::instructions;
use crate::publish::review::Review;
use crate::publish::{PublishError, ReadFile};

/// Enough of a file's end to tell text from compressed bytes.
const ENDING_BYTES: usize = 256;

const DAY_MILLIS: u64 = 24 * 60 * 60 * 1000;

impl ReadFile {
    /// Reads all its tables.
    pub(crate) fn profile(&self) -> io::Result<Profile> {
        let path = self.received.draft.path();
        measure(path, &self.edition, &self.contents, |index| self.table_file(index))
    }
}

impl Review {
    /// Parses an earlier edition again if its tables were dropped. It must run on a blocking thread.
    pub(in crate::publish) fn restore_tables(
        &self,
        dataset: EntityId,
        name: &str,
        edition: &Edition,
    ) -> Result<(), PublishError> {
        if self.files.has_dropped_tables(&edition.file)
            && self.files.condition(&edition.file) == Condition::Intact
        {
            let dataset_ref = DatasetRef { agency: self.index.own(), dataset };
            let how = instructions(&self.index, dataset_ref, name, edition)?;
            let runtime = Handle::try_current().map_err(io::Error::other)?;
            runtime.block_on(self.tables.read_again(&self.files, (name, edition), how, 0))?;
        }
        Ok(())
    }

    /// Returns `None` if the edition or its tables are missing, outdated or damaged. The check of the
    /// agency's files reports and repairs those.
    pub(in crate::publish) fn shared_profile(&self, edition: &Edition) -> Option<Profile> {
        let contents =
            self.files.contents(&edition.file).ok().filter(|contents| !contents.is_interrupted)?;
        let open_table = |index| match self.files.peek_table(&edition.file, &contents.key, index)? {
            StoredTable::Found(open_table) => Ok(Some(open_table)),
            StoredTable::Absent(_) | StoredTable::Outdated => Ok(None),
        };
        measure(&self.files.find(&edition.file)?, edition, &contents, open_table).ok()
    }
}

/// Measures the tables that begin within the first [`COLUMNS_MAX`] columns, which bounds a contract.
fn measure(
    path: &Path,
    edition: &Edition,
    contents: &Contents,
    open_table: impl Fn(usize) -> io::Result<Option<TableFile>>,
) -> io::Result<Profile> {
    let mut tables = Vec::new();
    let mut column_count = 0;
    while tables.len() < contents.lengths.len() && column_count < COLUMNS_MAX {
        let table = open_table(tables.len())?
            .ok_or_else(|| io::Error::other("a stored table is damaged"))?;
        column_count += table.fields().len();
        tables.push(table);
    }

    let file = StoredFile::open(path, &edition.file)?;
    // The ending may lie across two of the pieces in which a file is read.
    let piece = edition.bytes.saturating_sub(ENDING_BYTES as u64) / PIECE_BYTES;
    let mut ending = [file.piece(piece)?, file.piece(piece + 1)?].concat();
    ending.drain(..ending.len().saturating_sub(ENDING_BYTES));

    let day = (edition.issued_at.as_millis() / DAY_MILLIS).cast_signed();
    Profile::measure(&tables, &contents.findings, &ending, day).map_err(io::Error::other)
}
