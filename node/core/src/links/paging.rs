//! Recognises the URL of an API that returns its rows in pages.

use dela_tables::collect::{Api, FileFormat, PageParameter};

/// Returns whether a response from this URL may be only the first page of a table.
pub(crate) fn is_paged(address: &str) -> bool {
    let address = address.split('#').next().unwrap_or_default().to_lowercase();
    let without_query = address.split('?').next().unwrap_or_default();
    let path: Vec<&str> =
        without_query.split('/').skip(3).filter(|part| !part.is_empty()).collect();
    let last_segment =
        path.last().and_then(|last_segment| last_segment.split('.').next()).unwrap_or_default();

    let is_ogc_features = last_segment == "items" && path.contains(&"collections");
    let is_rowstore =
        last_segment != "export" && path.windows(2).any(|pair| pair == ["rowstore", "dataset"]);
    let is_ckan_datastore = last_segment.starts_with("datastore_search");
    is_ogc_features || is_rowstore || is_ckan_datastore || PageParameter::is_in(&address)
}

/// Returns the format in which a link's pages are joined, unless its file's name promises another.
pub(crate) fn joined_format(file_name: &str) -> Option<FileFormat> {
    // The name begins with the host, whose dots begin no extension.
    let last = file_name.split_once('_').map_or("", |(_, last)| last);
    FileFormat::of_name(last).or((!last.contains('.')).then_some(FileFormat::Json))
}

/// Returns the API and the format of a link whose pages can be joined.
pub(crate) fn joinable(address: &str, file_name: &str) -> Option<(Api, FileFormat)> {
    Api::of_url(address).zip(joined_format(file_name))
}

#[cfg(test)]
mod tests {
    use super::is_paged;

    #[test]
    fn paged_apis_are_distinguished_from_exports() {
        for (path, expected) in [
            ("/ogc/collections/bad/items?f=csv", true),
            ("/collections/bad/items.csv", true),
            ("/rowstore/dataset/b1", true),
            ("/api/3/action/datastore_search?resource_id=b1", true),
            ("/resource/abcd.csv?%24limit=1000", true),
            ("/rowstore/dataset/b1/export", false),
            ("/datastore/dump/b1", false),
            ("/exports/csv?limit=-1", false),
            ("/index.php?page=badplatser", false),
            ("/items.csv", false),
        ] {
            assert_eq!(is_paged(&format!("https://a.example{path}")), expected, "{path}");
        }
    }
}
