//! Recognises the type of an API from its URL.
//!
//! Many catalogues give only an API's URL and state that it returns JSON.
//!
//! Invariant: the type is derived from the URL alone, without any request.

mod pxweb;

pub use self::pxweb::{PxWebRoute, pxweb_config_address};
use super::web_address;

/// A type of API.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Service {
    /// Statistical tables in `PxWeb`, used by SCB and other statistics offices.
    PxWeb,
    /// Map images (Web Map Service).
    Wms,
    /// Map tiles (Web Map Tile Service).
    Wmts,
    /// Map features (Web Feature Service).
    Wfs,
    /// Layers of `ArcGIS`.
    ArcGis,
    /// A SPARQL endpoint.
    Sparql,
    /// Any other API.
    Api,
}

/// The metadata and data URLs of a `PxWeb` table. They are the same in version 1 of the API, and
/// differ in version 2.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TableAddresses {
    /// The URL that describes the table's variables.
    pub metadata: String,
    /// The URL that returns the table's data.
    pub numbers: String,
}

impl TableAddresses {
    /// Derives both URLs from any URL of a table.
    pub fn of(address: &str) -> Self {
        let Some(table) = table_of_version_2(address) else {
            return Self { metadata: address.to_owned(), numbers: address.to_owned() };
        };
        let query = address.split_once('?').map_or("", |(_, query)| query);
        let language = query.split('&').find(|pair| pair.starts_with("lang="));
        let url_of = |endpoint: &str, parameters: &[&str]| {
            let pairs: Vec<&str> = language.into_iter().chain(parameters.iter().copied()).collect();
            let question_mark = if pairs.is_empty() { "" } else { "?" };
            format!("{table}/{endpoint}{question_mark}{}", pairs.join("&"))
        };
        Self { metadata: url_of("metadata", &[]), numbers: url_of("data", &["outputFormat=px"]) }
    }
}

/// Returns the base URL of a table in version 2 of `PxWeb`'s API, such as `/v2/tables/TAB1`, given
/// that URL or its metadata or data URL. A data URL that selects values is a file, and gives
/// `None`.
pub fn table_of_version_2(address: &str) -> Option<&str> {
    let (without_query, query) = address.split_once('?').unwrap_or((address, ""));
    let (server, rest) = without_query.split_once("/v2/tables/")?;
    let mut parts = rest.trim_end_matches('/').split('/');
    let id = parts.next().filter(|id| !id.is_empty())?;
    let is_table = match (parts.next(), parts.next()) {
        (None, _) | (Some("metadata"), None) => true,
        (Some("data"), None) => !query.to_lowercase().contains("valuecodes"),
        _ => false,
    };
    if !is_table {
        return None;
    }

    let length = server.len() + "/v2/tables/".len() + id.len();
    address.get(..length)
}

/// Returns the type of API at a URL, if it looks like one.
pub fn service(address: &str) -> Option<Service> {
    let address = web_address(address)?;
    if address.contains("/v2/tables/") {
        if table_of_version_2(&address).is_some() {
            return Some(Service::PxWeb);
        }
        // A data URL that selects values is a file.
        if address.contains("/data?") {
            return None;
        }
    }
    if PxWebRoute::of(&address).is_some_and(|route| route.is_likely_table()) {
        return Some(Service::PxWeb);
    }

    let address = address.to_lowercase();
    let (_, after_scheme) = address.split_once("://")?;
    let (location, query) = after_scheme.split_once('?').unwrap_or((after_scheme, ""));
    let location = location.split('#').next().unwrap_or_default().trim_end_matches('/');
    let (host, path) = location.split_once('/').unwrap_or((location, ""));
    service_by_keywords(host, path, query)
}

/// Recognises an API by the words in its URL, whose parts must be in lower case.
fn service_by_keywords(host: &str, path: &str, query: &str) -> Option<Service> {
    let segments: Vec<&str> = path.split('/').collect();
    let last = segments.last().copied().unwrap_or_default();
    let has_segment = |segment: &str| segments.contains(&segment);
    let has_parameter = |wanted: &str| query.split('&').any(|pair| pair == wanted);
    let is_file = last.contains('.');

    // `doris` is part of the path of Statistics Sweden's API.
    let is_statistics_office =
        has_segment("doris") || (host == "data.ssb.no" && has_segment("table"));
    if is_statistics_office || (has_segment("pxweb") && has_segment("api")) {
        Some(Service::PxWeb)
    } else if has_parameter("service=wms") || ["wms", "wmsserver"].contains(&last) {
        Some(Service::Wms)
    } else if has_parameter("service=wmts") || last == "wmts" {
        Some(Service::Wmts)
    } else if has_parameter("service=wfs") || ["wfs", "wfsserver"].contains(&last) {
        Some(Service::Wfs)
    } else if has_segment("rest") && (has_segment("mapserver") || has_segment("featureserver")) {
        Some(Service::ArcGis)
    } else if last == "sparql" {
        Some(Service::Sparql)
    } else if !is_file && (host.starts_with("api.") || has_segment("api")) {
        Some(Service::Api)
    } else {
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn services_are_recognised_by_their_url() {
        for (address, kind) in [
            (
                "https://api.scb.se/OV0104/v1/doris/sv/ssd/BE/BE0101/BE0101A/Tabell",
                Some(Service::PxWeb),
            ),
            (
                "https://statistik.norrvik.example/PXWeb/api/v1/sv/Norrvik/tabell.px",
                Some(Service::PxWeb),
            ),
            ("https://statistikdatabasen.scb.se/api/v2/tables/TAB638", Some(Service::PxWeb)),
            (
                "https://norrvik.example/api/v2/tables/TAB1/data?valueCodes[Tid]=top(1)&outputFormat=csv",
                None,
            ),
            ("https://norrvik.example/Halsodata/api/v1/sv/A_Data/halsa.px", Some(Service::PxWeb)),
            ("https://norrvik.example/api/v1/xx/Bank/BE/T1.PX?x=1", Some(Service::PxWeb)),
            ("https://norrvik.example/api/v1/en/stat/RV021", Some(Service::PxWeb)),
            ("https://norrvik.example/api/v1/db/users/12", Some(Service::Api)),
            ("https://norrvik.example/api/v1/sv/export/bad.csv", None),
            ("https://norrvik.example/api/v1/sv/halsa.px", None),
            ("https://norrvik.example/filer/sv/db/halsa.px", None),
            ("https://norrvik.example/api/v2/tables", Some(Service::Api)),
            (
                "http://kartor.norrvik.example/wms?SERVICE=WMS&request=GetCapabilities",
                Some(Service::Wms),
            ),
            ("https://kartor.norrvik.example/geoserver/ows?service=WFS", Some(Service::Wfs)),
            (
                "https://gis.norrvik.example/arcgis/rest/services/Lekplatser/FeatureServer/0",
                Some(Service::ArcGis),
            ),
            ("http://norrvik.example/ksamsok/api", Some(Service::Api)),
            ("http://norrvik.example/api/badplatser.csv", None),
            ("http://norrvik.example/data", None),
            ("api", None),
        ] {
            assert_eq!(service(address), kind, "{address}");
        }
    }

    #[test]
    fn a_version_1_table_has_one_url_for_metadata_and_numbers() {
        let table = "https://api.scb.se/OV0104/v1/doris/sv/ssd/BE/Tabell";

        let urls = TableAddresses::of(table);

        assert_eq!(urls.metadata, table);
        assert_eq!(urls.numbers, table);
    }

    #[test]
    fn a_version_2_table_has_separate_urls_that_keep_the_language() {
        let table = "https://norrvik.example/api/v2/tables/TAB1";
        for (given_suffix, metadata_suffix, numbers_suffix) in [
            ("", "/metadata", "/data?outputFormat=px"),
            ("/", "/metadata", "/data?outputFormat=px"),
            ("?lang=sv", "/metadata?lang=sv", "/data?lang=sv&outputFormat=px"),
            (
                "/data?lang=sv&outputFormat=csv",
                "/metadata?lang=sv",
                "/data?lang=sv&outputFormat=px",
            ),
        ] {
            let urls = TableAddresses::of(&format!("{table}{given_suffix}"));

            assert_eq!(urls.metadata, format!("{table}{metadata_suffix}"), "{given_suffix}");
            assert_eq!(urls.numbers, format!("{table}{numbers_suffix}"), "{given_suffix}");
        }
    }

    #[test]
    fn an_unknown_path_below_a_table_is_not_a_table() {
        assert_eq!(table_of_version_2("https://norrvik.example/api/v2/tables/TAB1/x"), None);
    }
}
