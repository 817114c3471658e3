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
    let extension = match format {
        _ if !rows.ends_with("/rows") => None,
        "csv" | "csv-semicolon" => Some("csv"),
        "geojson" | "json" | "parquet" | "xlsx" => Some(format),
        _ => None,
    };
    let path = extension.map_or_else(|| rows.to_owned(), |extension| format!("{rows}.{extension}"));

    let mut pairs = parameters.to_vec();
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
            (Some(table), ..) => self.of_table(&table.address).download_url,
            (None, &[only], _) => {
                let address = groups.address_of(&only.name);
                Some(url::with_query(&self.file_url(only), [(FOLLOWED_TABLE, address.as_str())]))
            }
            (None, _, [only]) => Some(self.file_url(only)),
            _ => None,
        };
        let address = groups.main_table().map(|main| match main {
            Addressed::File(file) => groups.address_of(&file.name),
            Addressed::Table(table) => table.address,
        });
        urls.rows_url = address.as_ref().and_then(|address| self.of_table(address).rows_url);
        urls.address = address;
        urls
    }

    /// Returns the URLs of the table with this address.
    pub(crate) fn of_table(self, address: &str) -> DataUrls {
        let Self { here, dataset } = self;
        let named = |path: String| here.of(&url::with_query(&path, [("_file", address)]));
        let mut urls = DataUrls::default();
        urls.page_url = named(format!("/dataset/{dataset}/table"));
        let rows = format!("/api/v1/datasets/{dataset}/rows");
        urls.download_url =
            Some(here.of(&download(&rows, "csv", &[("_file", address)], Extent::Whole)));
        urls.rows_url = Some(named(rows));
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
        self.here.of(&format!("/dataset/{}/file/{}", self.dataset, url::segment(&file.name)))
    }

    fn page(self) -> DataUrls {
        let mut urls = DataUrls::default();
        urls.page_url = self.here.of(&format!("/dataset/{}", self.dataset));
        urls
    }
}
