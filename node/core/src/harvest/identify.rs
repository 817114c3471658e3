//! Finds out whether a URL leads to a catalogue, or to the data of one dataset.

use std::io;

use dela_catalogue::reading::Unreadable;
use dela_protocol::api::CataloguePreview;
use dela_protocol::description::Description;
use dela_protocol::record::RecordKind;
use dela_tables::collect::Api;

use super::source::listing::CataloguePublishers;
use super::source::{Scheduler, SourceFault};
use crate::fetch::check_address;
use crate::publish::title_of;
use crate::tasks::blocking;

/// Enough titles to recognise a catalogue.
const TITLES_MAX: usize = 5;

impl Scheduler {
    /// Returns the catalogue at a URL, or `None` if none with datasets can be read there.
    #[doc(hidden)]
    pub async fn find_catalogue(
        &self,
        address: &str,
    ) -> Result<Option<CataloguePreview>, SourceFault> {
        if check_address(address).is_err() || Api::of_url(address).is_some() {
            return Ok(None);
        }
        let preview = self.preview(address).await?.ok();
        Ok(preview.filter(|preview| preview.datasets > 0))
    }

    /// Reads the catalogue at a URL, and tells whose datasets it has. Nothing is published.
    #[doc(hidden)]
    pub async fn preview(
        &self,
        address: &str,
    ) -> Result<Result<CataloguePreview, Unreadable>, SourceFault> {
        let reading = match self.read_skipping(address, None).await? {
            Ok(reading) => reading,
            Err(error) => return Ok(Err(error)),
        };

        let index = self.publisher().index().clone();
        let address = address.to_owned();
        blocking(move || {
            let entries = &reading.statements;
            let datasets = entries.iter().filter(|entry| entry.kind == RecordKind::Dataset);
            let first_descriptions = datasets
                .clone()
                .take(TITLES_MAX)
                .filter_map(|entry| Description::decode(&entry.body).ok());
            let publishers =
                CataloguePublishers::find(&index, entries, &address).map_err(io::Error::other)?;

            let mut preview = CataloguePreview::default();
            preview.datasets = datasets.count() as u64;
            preview.titles = first_descriptions
                .map(|description| format!("{:.200}", title_of(&description)))
                .collect();
            preview.other_publishers = publishers.others(entries, |_| true);
            Ok(Ok(preview))
        })
        .await
    }
}
