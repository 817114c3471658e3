//! Finds the editions of a dataset whose hashes begin with some digits.

use std::collections::BTreeSet;

use dela_protocol::id::FileId;

use super::{DatasetName, Index, IndexError};

impl Index {
    /// Returns the public editions that begin with these lower-case digits, among those of the file
    /// or multi-file table `name`, or else of the whole dataset.
    #[doc(hidden)]
    pub fn editions_with_prefix(
        &self,
        dataset: &DatasetName,
        name: Option<&str>,
        digits: &str,
    ) -> Result<BTreeSet<FileId>, IndexError> {
        let view = self.dataset(dataset)?;
        let groups = self.file_groups(&view)?;
        let tables: Vec<_> = match name {
            Some(name) => groups.find_table(name).into_iter().collect(),
            None => groups.tables().collect(),
        };

        let mut hashes: BTreeSet<FileId> = tables.iter().map(|table| table.edition).collect();
        let named_file = name.and_then(|name| groups.find_file(name));
        for file in groups.files() {
            let is_named =
                name.is_none() || named_file.is_some_and(|named_file| named_file.name == file.name);
            if is_named || tables.iter().any(|table| table.has(&file.name)) {
                hashes.extend(file.editions.iter().map(|edition| edition.file));
            }
        }

        hashes.retain(|hash| hash.to_string().starts_with(digits));
        Ok(hashes)
    }
}
