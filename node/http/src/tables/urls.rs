//! The URLs of the page, the download and the rows of a dataset, a file or a multi-file table.
//!
//! Invariants:
//! - Every URL of a table's download comes from [`download`].
//! - A URL of the latest data names its table by the lasting address.

use dela_core::query::file_groups::{Addressed, FileGroups};
use dela_protocol::api::DataUrls;
use dela_protocol::edition::DataFile;
use dela_protocol::id::EntityId;

use crate::public_url::PublicAddress;
use crate::request::table::COMPLETE;
use crate::url;

/// The parameter by which the URL of a file follows the table with an address.
pub(crate) const FOLLOWED_TABLE: &str = "table";

/// What the URL of a download asks for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Extent {
    /// All rows of the table's sources, or an error. Programs such as pandas cannot show a warning.
    Whole,
    /// The rows that the table has now. Its link must be labelled as partial.
    Available,
}

impl Extent {
    /// Returns the extent of a download that works now.
    pub const fn offered(is_partial: bool) -> Self {
        if is_partial { Self::Available } else { Self::Whole }
    }
}

/// Returns the URL of a download from the endpoint `rows`, or from that of SQL.
///
/// DuckDB and GDAL choose a reader by the extension or by the end of a URL. The path therefore has the
/// extension of the format, and the query never ends with the name of a file.
pub fn download(rows: &str, format: &str, parameters: &[(&str, &str)], extent: Extent) -> String {
    // DuckDB and GDAL choose a reader by the extension, which only the endpoint `rows` can have.
    let extension = match format {
        _ if !rows.ends_with("/rows") => None,
        "csv" | "csv-semicolon" => Some("csv"),
        "geojson" | "json" | "parquet" | "xlsx" => Some(format),
        _ => None,
    };
    let path = extension.map_or_else(|| rows.to_owned(), |extension| format!("{rows}.{extension}"));

    let mut pairs = parameters.to_vec();
    // They also look at the end of the URL, so the query must not end with the name of a file.
    if extension != Some(format) || extent == Extent::Available {
        pairs.push(("_format", format));
    }
    if extent == Extent::Whole {
        pairs.retain(|(name, _)| *name != COMPLETE);
        pairs.push((COMPLETE, "true"));
    }
    url::with_query(&path, pairs)
}

/// Builds the URLs of one dataset.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Urls<'a> {
    pub(crate) base_url: &'a PublicAddress,
    pub(crate) dataset: EntityId,
}

impl Urls<'_> {
    /// Returns the URLs of the dataset's page, of its main table's rows, and of its download.
    pub(crate) fn of_dataset(self, groups: &FileGroups<'_>) -> DataUrls {
        let address = groups.main_table().map(|main| match main {
            Addressed::File(file) => groups.address_of(&file.name),
            Addressed::Table(table) => table.address,
        });

        let mut urls = self.page();
        urls.download_url = self.whole_dataset_download(groups);
        urls.rows_url = address.as_ref().and_then(|address| self.of_table(address).rows_url);
        urls.address = address;
        urls
    }

    /// A download of one among several tables would pass for the whole dataset, so it has none then.
    fn whole_dataset_download(self, groups: &FileGroups<'_>) -> Option<String> {
        let table_files: Vec<_> = groups.files().iter().filter(|file| file.has_table()).collect();
        let table_of_all_files =
            groups.tables().find(|table| table_files.iter().all(|file| table.has(&file.name)));
        if let Some(table) = table_of_all_files {
            return self.of_table(&table.address).download_url;
        }

        if let [only_table_file] = table_files.as_slice() {
            // The URL follows the table, so that it still has all rows when more files are added.
            let address = groups.address_of(&only_table_file.name);
            let file_url = self.file_url(only_table_file);
            return Some(url::with_query(&file_url, [(FOLLOWED_TABLE, address.as_str())]));
        }
        match groups.files() {
            [only_file] => Some(self.file_url(only_file)),
            _ => None,
        }
    }

    /// Returns the URLs of the table with this address.
    pub(crate) fn of_table(self, address: &str) -> DataUrls {
        let Self { base_url, dataset } = self;
        let url_with_file =
            |path: String| base_url.of(&url::with_query(&path, [("_file", address)]));
        let mut urls = DataUrls::default();
        urls.page_url = url_with_file(format!("/dataset/{dataset}/table"));
        let rows = format!("/api/v1/datasets/{dataset}/rows");
        urls.download_url =
            Some(base_url.of(&download(&rows, "csv", &[("_file", address)], Extent::Whole)));
        urls.rows_url = Some(url_with_file(rows));
        urls.address = Some(address.to_owned());
        urls
    }

    /// The URLs of a file mean that file, also after it has become a part of a table.
    pub(crate) fn of_file(self, groups: &FileGroups<'_>, file: &DataFile) -> DataUrls {
        let mut urls = if file.has_table() { self.of_table(&file.name) } else { self.page() };
        urls.download_url = Some(self.file_url(file));
        urls.address = file.has_table().then(|| groups.address_of(&file.name));
        urls
    }

    fn file_url(self, file: &DataFile) -> String {
        self.base_url.of(&format!("/dataset/{}/file/{}", self.dataset, url::segment(&file.name)))
    }

    fn page(self) -> DataUrls {
        let mut urls = DataUrls::default();
        urls.page_url = self.base_url.of(&format!("/dataset/{}", self.dataset));
        urls
    }
}
