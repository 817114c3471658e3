//! Trims the outlines in a dataset's list of files, so that hundreds of files fit in its one record.
//!
//! Invariants:
//! - No file or edition is dropped for room. Release 0.5.0 would take the remaining parts for the whole.
//! - Every table keeps its title and its number of rows.
//! - An edition without a signed schema is read by its outline, and so keeps its columns and first row.

use std::collections::BTreeSet;

use dela_protocol::edition::{DataFile, Editions, TableOutline};
use dela_protocol::limits::{DESCRIPTION_BYTES_MAX, FILES_PER_DATASET_MAX};
use dela_protocol::removal::name_hash;

use crate::publish::storage::own_files::OwnFiles;
use crate::publish::{PublishError, ReadFile, refused};
use crate::query::specifications::DatasetKey;

/// The maximum size of a list after an upload. The rest of the record is for the outlines of earlier
/// editions that a removal makes current.
const LIST_BYTES_MAX: usize = DESCRIPTION_BYTES_MAX - 16 * 1024;

/// How many of the latest files keep their first rows in a long list: a year of monthly files.
const RECENT_FILES: usize = 12;

/// How many files that are tables of their own keep their first rows. A dataset's page shows as many.
const LEADING_FILES: usize = 3;

/// The steps by which an outline gets smaller.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Trim {
    Rows,
    Columns,
}

/// A list that is being trimmed.
struct Trimmer<'a> {
    own_files: &'a OwnFiles,
    editions: &'a mut Editions,
    /// The editions whose schemas are signed together with the list.
    read: &'a [&'a ReadFile],
    bytes: usize,
}

impl OwnFiles {
    /// Trims a list, and refuses it if it is still too large and has grown since it was `signed`.
    pub(in crate::publish) fn fit_list(
        &self,
        editions: &mut Editions,
        signed: &[DataFile],
        read: &[&ReadFile],
    ) -> Result<(), PublishError> {
        let bytes = self.trim_list(editions, read)?;
        let signed_bytes =
            || Editions { dataset: editions.dataset, files: signed.to_vec() }.encode().len();
        if bytes <= LIST_BYTES_MAX || bytes <= signed_bytes() {
            return Ok(());
        }
        Err(refused(
            "the dataset's signed list of files has no room for this edition",
            "nothing was changed; make similar files one table with `dela table`, remove earlier \
             editions that nobody needs, or share the file in another dataset",
        ))
    }

    /// Trims the outlines of a list's older files as far as needed. Returns the size of the list.
    pub(in crate::publish) fn trim_list(
        &self,
        editions: &mut Editions,
        read: &[&ReadFile],
    ) -> Result<usize, PublishError> {
        let is_long = editions.files.len() > FILES_PER_DATASET_MAX;
        let bytes = editions.encode().len();
        if !is_long && bytes <= LIST_BYTES_MAX {
            return Ok(bytes);
        }

        let key = DatasetKey { agency: self.index.own(), dataset: editions.dataset };
        let groups = self.index.groups_among(key, &[])?;
        let tables = groups.grouping().tables.iter();
        let parts: BTreeSet<_> = tables.flat_map(|table| &table.parts).collect();
        let is_part: Vec<bool> =
            editions.files.iter().map(|file| parts.contains(&name_hash(&file.name))).collect();
        let older = older_files(&editions.files, &is_part);

        let mut trimmer = Trimmer { own_files: self, editions, read, bytes };
        for position in &older {
            if is_long || trimmer.bytes > LIST_BYTES_MAX {
                trimmer.trim(*position, Trim::Rows)?;
            }
        }
        // Other files need their columns, by which every release finds the files that are alike.
        for position in older.into_iter().filter(|position| is_part[*position]) {
            if trimmer.bytes > LIST_BYTES_MAX {
                trimmer.trim(position, Trim::Columns)?;
            }
        }
        Ok(trimmer.bytes)
    }
}

/// Returns the positions of the files whose outlines may be trimmed, oldest first.
fn older_files(files: &[DataFile], is_part: &[bool]) -> Vec<usize> {
    let mut positions: Vec<usize> =
        (0..files.len()).filter(|position| files[*position].has_table()).collect();
    let first_part = positions.iter().find(|position| is_part[**position]);
    let leading = positions.iter().filter(|position| !is_part[**position]).take(LEADING_FILES);
    let shown_on_page: Vec<usize> = leading.chain(first_part).copied().collect();

    positions.sort_by_key(|position| files[*position].newest().map(|newest| newest.issued_at));
    positions.truncate(positions.len().saturating_sub(RECENT_FILES));
    positions.retain(|position| !shown_on_page.contains(position));
    positions
}

impl Trimmer<'_> {
    fn trim(&mut self, position: usize, trim: Trim) -> Result<(), PublishError> {
        let file = &self.editions.files[position];
        let tables = &file.editions[0].tables;
        let can_shrink = match (trim, tables.as_slice()) {
            (Trim::Rows, _) => tables.iter().any(|table| !table.first_rows.is_empty()),
            (Trim::Columns, [only]) => !only.columns.is_empty(),
            // The columns of several sheets show whether those belong together.
            (Trim::Columns, _) => false,
        };
        if !can_shrink {
            return Ok(());
        }

        let has_schema = self.has_schema(file)?;
        let bytes_before = self.size_of(position);
        let shorten = |table: &mut TableOutline| match trim {
            Trim::Rows if has_schema => table.first_rows.clear(),
            // Without a schema, an edition is read by its columns and its first row.
            Trim::Rows => table.first_rows.truncate(1),
            Trim::Columns if has_schema => table.columns.clear(),
            Trim::Columns => {}
        };
        self.editions.files[position].editions[0].tables.iter_mut().for_each(shorten);
        self.bytes -= bytes_before - self.size_of(position);
        Ok(())
    }

    fn size_of(&self, position: usize) -> usize {
        let files = vec![self.editions.files[position].clone()];
        Editions { dataset: self.editions.dataset, files }.encode().len()
    }

    /// Returns whether a signed schema has the columns of all tables in a file's newest edition.
    fn has_schema(&self, file: &DataFile) -> Result<bool, PublishError> {
        let newest = &file.editions[0];
        let is_newest = |read: &&&ReadFile| {
            read.has_new_schema && read.name == file.name && read.edition.file == newest.file
        };
        let schemas = match self.read.iter().find(is_newest) {
            Some(read) => read.schemas().to_vec(),
            None => {
                self.own_files.signed_schemas(self.editions.dataset, &file.name, &newest.file)?
            }
        };
        let all_have_columns = schemas.iter().all(|schema| !schema.columns.is_empty());
        Ok(schemas.len() >= newest.tables.len() && all_have_columns)
    }
}
