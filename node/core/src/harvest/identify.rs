//! Finds out whether a URL leads to a catalogue, or to the data of one dataset.

use dela_protocol::description::Description;
use dela_protocol::record::RecordKind;
use dela_tables::collect::Api;

use super::source::{Scheduler, SourceFault};
use crate::fetch::check_address;
use crate::publish::title_of;

/// Enough titles to recognise a catalogue.
const TITLES_MAX: usize = 5;

/// A first look at a catalogue.
#[derive(Debug)]
#[non_exhaustive]
pub struct FoundCatalogue {
    /// The number of its datasets.
    pub datasets: u64,
    /// The titles of the first few.
    pub titles: Vec<String>,
}

impl Scheduler {
    /// Returns the catalogue at a URL, or `None` if none with datasets can be read there.
    #[doc(hidden)]
    pub async fn find_catalogue(
        &self,
        address: &str,
    ) -> Result<Option<FoundCatalogue>, SourceFault> {
        if check_address(address).is_err() || Api::of_url(address).is_some() {
            return Ok(None);
        }
        let Ok(reading) = self.read_once(address, None).await? else { return Ok(None) };
        let datasets = reading.statements.iter().filter(|one| one.kind == RecordKind::Dataset);
        let first =
            datasets.clone().take(TITLES_MAX).filter_map(|one| Description::decode(&one.body).ok());
        let titles: Vec<_> =
            first.map(|description| format!("{:.200}", title_of(&description))).collect();
        Ok((!titles.is_empty())
            .then(|| FoundCatalogue { datasets: datasets.count() as u64, titles }))
    }
}
