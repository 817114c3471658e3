//! The URLs of the page, the download and the rows of a dataset, a file or a multi-file table.
//!
//! Invariant: every URL of a table's download comes from [`download`].

use dela_core::query::file_groups::FileGroups;
use dela_protocol::api::DataUrls;
use dela_protocol::edition::DataFile;
use dela_protocol::id::EntityId;

use crate::public_url::PublicAddress;
use crate::request::table::{COMPLETE, EDITION, VERSION};
use crate::url;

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

/// Returns the URL of today's figure, if a query names one state of a dataset's table.
pub fn latest_version(path: &str, query: &str) -> Option<String> {
    let mut pairs: Vec<_> = form_urlencoded::parse(query.as_bytes()).collect();
    if pairs.iter().all(|(name, _)| name != EDITION) {
        return None;
    }
    pairs.retain(|(name, _)| ![EDITION, VERSION, "_after"].contains(&&**name));
    Some(url::with_query(path, pairs.iter().map(|(name, value)| (&**name, &**value))))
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
        let rows = format!("/api/v1/datasets/{dataset}/rows");
        urls.download_url =
            Some(here.of(&download(&rows, "csv", &[("_file", name)], Extent::Whole)));
        urls.rows_url = Some(named(rows));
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
