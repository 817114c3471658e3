//! Keeps addresses and periods right when files change without an upload, as in a removal or a return
//! from the trash.

use dela_dataset::{File, State};
use dela_protocol::edition::{DataFile, Editions};
use dela_protocol::record::Statement;

use super::{Arrival, Editor};
use crate::publish::state::{Change, list_files};
use crate::publish::{PublishError, Publisher, ReadFile};

impl Publisher {
    /// Returns the statements about tables that belong with a change of files. Reads the disk.
    pub(in crate::publish) fn table_statements(
        &self,
        change: &Change,
    ) -> Result<Vec<Statement>, PublishError> {
        let dataset = change.dataset;
        let is_copy_or_hold = change.copied.is_some() || change.held.is_some();
        // A removal signs its list later, with [`Self::calendars_after_removal`].
        if change.is_placed || is_copy_or_hold || change.takes_away() {
            return Ok(Vec::new());
        }
        let before = self.own_files.follow(dataset)?;
        let signed = self.own_files.signed(&dataset)?;
        let read_files: Vec<&ReadFile> = change.files.iter().collect();

        // The transaction refuses such a change itself.
        let Ok(after) = self.own_files.preview(dataset, &before, change.events.clone()) else {
            return Ok(Vec::new());
        };
        let Ok(files) = list_files(&before, &after, &signed, &read_files) else {
            return Ok(Vec::new());
        };

        let arrivals: Vec<Arrival> =
            after.public_files().filter_map(|file| arrival_of(file, &before, &signed)).collect();
        if arrivals.is_empty() {
            return Ok(Vec::new());
        }

        let editions = Editions { dataset, files };
        let mut editor = Editor::new(&self.review, &editions)?;
        for file in &editions.files {
            let newest = file.newest().map(|edition| edition.file);
            let read_file = read_files
                .iter()
                .find(|new| new.name == file.name && Some(new.edition.file) == newest);
            if let Some(new) = read_file {
                editor.arriving.push((file.name.clone(), new.row_dates()?));
            }
        }
        for arrival in &arrivals {
            if let Some(former) = &arrival.replaces {
                editor.follow_renaming(former, &arrival.name);
            }
        }
        editor.date_calendar_parts(&arrivals)?;
        editor.statements()
    }

    /// Returns the statements that date the parts whose newest editions a removal has taken. `listed` has
    /// the files before it. Reads the disk.
    pub(in crate::publish) fn calendars_after_removal(
        &self,
        listed: &[DataFile],
        remaining: &Editions,
    ) -> Result<Vec<Statement>, PublishError> {
        let mut arrivals = Vec::new();
        for file in &remaining.files {
            let old = listed.iter().find(|old| old.name == file.name).and_then(DataFile::newest);
            if let Some(old) = old
                && file.newest().is_some_and(|newest| newest.file != old.file)
            {
                arrivals.push(Arrival { previous: Some(old.clone()), ..Arrival::new(&file.name) });
            }
        }
        if arrivals.is_empty() {
            return Ok(Vec::new());
        }

        let mut editor = Editor::new(&self.review, remaining)?;
        editor.date_calendar_parts(&arrivals)?;
        editor.statements()
    }
}

impl Editor<'_> {
    /// Gives periods to the arriving files whose tables have calendars.
    fn date_calendar_parts(&mut self, arrivals: &[Arrival]) -> Result<(), PublishError> {
        for arrival in arrivals {
            if self.groups.has_calendar_for(&arrival.name) {
                self.date(arrival)?;
            }
        }
        Ok(())
    }
}

/// Describes a file that is new, renamed or has another newest edition than it had `before`.
fn arrival_of(file: &File, before: &State, signed: &[DataFile]) -> Option<Arrival> {
    let Some(old) = before.file_by_key(file.key).filter(|old| old.is_public()) else {
        return Some(Arrival::new(&file.name));
    };
    let is_renamed = old.name != file.name;
    if !is_renamed && old.newest() == file.newest() {
        return None;
    }

    let signed_file = signed.iter().find(|signed_file| signed_file.name == old.name);
    Some(Arrival {
        replaces: is_renamed.then(|| old.name.clone()),
        previous: signed_file.and_then(DataFile::newest).cloned(),
        ..Arrival::new(&file.name)
    })
}
