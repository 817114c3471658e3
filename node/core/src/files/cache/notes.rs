//! The note beside a cached file, which lists the datasets that it was requested for, one on each
//! line. The file stays as long as one of them shares it.

use std::io;

use dela_protocol::id::FileId;

use super::{DatasetRef, FileCache};

/// The datasets in one note, each of which costs a lookup when a peer requests a piece. If the
/// file is removed although a forgotten one shares it, it is only fetched again.
const DATASETS_MAX: usize = 8;

/// Returns the datasets in a note.
pub(super) fn parse(note: &str) -> Vec<DatasetRef> {
    let dataset = |line: &str| {
        let (agency, dataset) = line.split_once(' ')?;
        Some(DatasetRef { agency: agency.parse().ok()?, dataset: dataset.parse().ok()? })
    };
    note.lines().filter_map(dataset).collect()
}

impl FileCache {
    /// Returns the datasets in a file's note.
    pub(super) fn datasets_of(&self, file: &FileId) -> Vec<DatasetRef> {
        self.files.note_of(file).map_or_default(|note| parse(&note))
    }

    /// Adds a dataset to a file's note, unless it is there.
    pub(super) fn add_to_note(&self, named: DatasetRef, file: &FileId) -> io::Result<()> {
        if self.datasets_of(file).contains(&named) {
            return Ok(());
        }

        let _alone = self.limits.notes.lock();
        let others = self.datasets_of(file).into_iter().filter(|other| *other != named);
        let datasets = core::iter::once(named).chain(others).take(DATASETS_MAX);
        let lines: Vec<_> =
            datasets.map(|entry| format!("{} {}", entry.agency, entry.dataset)).collect();
        self.files.note(file, &lines.join("\n"))
    }
}
