//! The URLs of the page, the download and the rows of a dataset, a file or a multi-file table.

use dela_core::query::file_groups::FileGroups;
use dela_protocol::api::DataUrls;
use dela_protocol::edition::DataFile;
use dela_protocol::id::EntityId;

use crate::public_url::PublicAddress;
use crate::url;

/// Builds the URLs of one dataset.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Urls<'a> {
    pub(crate) here: &'a PublicAddress,
    pub(crate) dataset: EntityId,
}

impl Urls<'_> {
    /// A download of one among several tables would pass for the whole dataset, so it has none then.
    pub(crate) fn of_dataset(self, groups: &FileGroups<'_>) -> DataUrls {
        let with_tables: Vec<_> = groups.files().iter().filter(|file| file.has_table()).collect();
        let whole =
            groups.tables().find(|table| with_tables.iter().all(|file| table.has(&file.name)));

        let mut urls = self.page();
        urls.download_url = match (whole, with_tables.as_slice(), groups.files()) {
            (Some(table), ..) => self.of_table(&table.name).download_url,
            (None, &[only], _) | (None, _, [only]) => self.of_file(only).download_url,
            _ => None,
        };
        if !with_tables.is_empty() {
            urls.rows_url = Some(self.here.of(&format!("/api/v1/datasets/{}/rows", self.dataset)));
        }
        urls
    }

    pub(crate) fn of_table(self, name: &str) -> DataUrls {
        let Self { here, dataset } = self;
        let named = |path: String| here.of(&url::with_query(&path, [("_file", name)]));
        let mut urls = DataUrls::default();
        urls.page_url = named(format!("/dataset/{dataset}/table"));
        urls.download_url = Some(named(format!("/api/v1/datasets/{dataset}/rows.csv")));
        urls.rows_url = Some(named(format!("/api/v1/datasets/{dataset}/rows")));
        urls
    }

    pub(crate) fn of_file(self, file: &DataFile) -> DataUrls {
        let mut urls = if file.has_table() { self.of_table(&file.name) } else { self.page() };
        let path = format!("/dataset/{}/file/{}", self.dataset, url::segment(&file.name));
        urls.download_url = Some(self.here.of(&path));
        urls
    }

    fn page(self) -> DataUrls {
        let mut urls = DataUrls::default();
        urls.page_url = self.here.of(&format!("/dataset/{}", self.dataset));
        urls
    }
}
