//! The agency's files while a restored node does not know which of them have been taken down.

use dela_protocol::api::DatasetFiles;
use dela_protocol::dcat::{Resource, Text};
use dela_protocol::id::AgencyId;
use dela_protocol::record::RecordKind;

use super::datasets::public_editions;
use super::{Index, IndexError, description};

impl Index {
    /// Returns whether this node withholds an agency's files, which can only be its own.
    pub fn withholds_files_of(&self, agency: &AgencyId) -> bool {
        *agency == self.own() && self.driver_status().withholds_files
    }

    /// Fails while this node withholds an agency's files.
    pub(crate) fn ensure_not_withheld(&self, agency: &AgencyId) -> Result<(), IndexError> {
        if self.withholds_files_of(agency) { Err(IndexError::Withheld) } else { Ok(()) }
    }

    /// Returns the files that become public when the withholding ends. Reads the disk.
    pub fn withheld_files(&self) -> Result<Vec<DatasetFiles>, IndexError> {
        let own = self.own();
        if !self.withholds_files_of(&own) {
            return Ok(Vec::new());
        }

        let mut datasets = Vec::new();
        for record in self.reader().records_of_kind(&own, RecordKind::Dataset) {
            let record = record?;
            let id = record.entity();
            let Some(editions) = public_editions(self.reader(), &own, &id)? else { continue };
            let title = description(&record)?.map_or_default(|description| {
                let titles = Resource::of(&description).title;
                Text::in_languages(&titles, &["sv", "en"]).unwrap_or_default().to_owned()
            });
            let names = editions.files.into_iter().map(|file| file.name).collect();
            datasets.push(DatasetFiles::new(id, title, names));
        }
        Ok(datasets)
    }
}
