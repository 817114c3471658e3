//! The download links of a dataset, and the names of the files that its agency's node fetches from
//! them and shares.
//!
//! Invariants:
//! - A fetched file's name is derived from the description alone. Every node can therefore
//!   determine which URL it came from, without any additional signed or transmitted data.
//! - The name begins with the URL's host, so an uploaded file is never mistaken for a fetched one.

use std::collections::{BTreeMap, BTreeSet};

use dela_protocol::dcat::{Distribution, Resource};
use dela_protocol::edition::is_bidi_control;
use dela_protocol::limits::FILE_NAME_BYTES_MAX;
use serde::{Deserialize, Serialize};

use crate::text::prefix;
use crate::vocabulary::{self, Service};

/// The kind of resource behind a URL, as inferred from the description.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum LeadsTo {
    /// A file, or a web page, which cannot be distinguished without fetching it.
    File,
    /// A table of official statistics, behind an API that can export it as a file.
    Table,
    /// Any other service, which has no file to fetch.
    Service,
}

/// The URL of a distribution.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Link<'a> {
    /// The distribution.
    pub distribution: &'a Distribution,
    /// The download URL, or else the access URL.
    pub address: String,
    /// The kind of resource behind the URL.
    pub leads_to: LeadsTo,
    /// The name that the fetched file gets.
    pub file_name: String,
}

/// Returns the links of a dataset, in the order of its distributions.
pub fn links(resource: &Resource) -> Vec<Link<'_>> {
    let mut links: Vec<Link<'_>> = resource
        .distribution
        .iter()
        .filter_map(|distribution| {
            let (address, leads_to) = destination(distribution)?;
            let file_name = file_name(distribution, &address, "");
            Some(Link { distribution, address, leads_to, file_name })
        })
        .collect();
    let mut named: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for link in &links {
        named.entry(link.file_name.clone()).or_default().insert(link.address.clone());
    }
    for link in &mut links {
        if named.get(&link.file_name).is_some_and(|addresses| addresses.len() > 1) {
            let hash = blake3::hash(link.address.as_bytes()).to_hex();
            let mark: String = ['-'].into_iter().chain(hash.chars().take(8)).collect();
            link.file_name = file_name(link.distribution, &link.address, &mark);
        }
    }
    links
}

/// Returns a distribution's first HTTP or HTTPS URL and the kind of resource behind it.
pub(crate) fn destination(distribution: &Distribution) -> Option<(String, LeadsTo)> {
    let mut addresses = distribution.download_url.iter().chain(&distribution.access_url);
    let address = addresses.find_map(|raw| {
        let address = vocabulary::web_address(raw)?;
        address.get(..4)?.eq_ignore_ascii_case("http").then(|| address.into_owned())
    })?;
    let leads_to = leads_to(distribution, &address);
    Some((address, leads_to))
}

/// Formats that are downloaded as files. JSON and XML are missing because APIs state them too.
const FILE_FORMATS: [&str; 19] = [
    "CSV",
    "TSV",
    "TXT",
    "XLSX",
    "XLS",
    "ODS",
    "Parquet",
    "DBF",
    "SQLite",
    "SAV",
    "GeoPackage",
    "Shapefile",
    "KMZ",
    "ZIP",
    "GZIP",
    "7Z",
    "PDF",
    "DOCX",
    "ODT",
];

fn leads_to(distribution: &Distribution, address: &str) -> LeadsTo {
    let states = |keys: &[&str]| {
        let mut formats = distribution.format.iter().chain(&distribution.media_type);
        formats.any(|raw| keys.contains(&&*vocabulary::format(raw).key))
    };
    let mut downloads = distribution.download_url.iter();
    let is_download = downloads.any(|raw| vocabulary::web_address(raw).as_deref() == Some(address));
    // Other APIs can have the same route as PxWeb.
    let has_only_route = || {
        let lower = address.to_lowercase();
        ![".px", "pxweb", "/doris/", "/table/", "/v2/tables/"].iter().any(|it| lower.contains(it))
    };
    match vocabulary::service(address) {
        Some(Service::PxWeb) if is_download && states(&FILE_FORMATS) && has_only_route() => {
            LeadsTo::File
        }
        Some(Service::PxWeb) => LeadsTo::Table,
        _ if states(&["WMS", "WMTS", "WFS", "SPARQL"]) => LeadsTo::Service,
        // `Api` is only a guess from a word in the URL, so the description takes precedence.
        Some(Service::Api) if is_download || states(&FILE_FORMATS) => LeadsTo::File,
        Some(_) => LeadsTo::Service,
        None => LeadsTo::File,
    }
}

/// The file extension of each format, for URLs that have none.
const ENDS: [(&str, &str); 11] = [
    ("CSV", "csv"),
    ("TSV", "tsv"),
    ("XLSX", "xlsx"),
    ("XLS", "xls"),
    ("ODS", "ods"),
    ("JSON", "json"),
    ("GeoJSON", "geojson"),
    ("XML", "xml"),
    ("PDF", "pdf"),
    ("TXT", "txt"),
    ("ZIP", "zip"),
];

/// Builds a file name from a URL's host and last path segment. `mark` is a suffix that
/// distinguishes URLs which would get the same name.
fn file_name(distribution: &Distribution, address: &str, mark: &str) -> String {
    let is_table = leads_to(distribution, address) == LeadsTo::Table;
    let address = vocabulary::table_of_version_2(address).unwrap_or(address);
    let place = address.split(['?', '#']).next().unwrap_or_default();
    let place = place.split_once("://").map_or(place, |(_, place)| place).trim_end_matches('/');
    let (host, path) = place.split_once('/').unwrap_or((place, ""));
    let host = host.rsplit('@').next().unwrap_or_default().to_lowercase();
    let host = host.split(':').next().unwrap_or_default();
    let last = vocabulary::unescaped(path.rsplit('/').next().unwrap_or_default());
    let is_end =
        |end: &&str| (1..=8).contains(&end.len()) && end.chars().all(char::is_alphanumeric);
    let (stem, end) = match last.rsplit_once('.').filter(|(_, end)| is_end(end)) {
        Some((stem, end)) => (stem, Some(end)),
        None if is_table => (&*last, Some("px")),
        None => {
            let stated = distribution.format.iter().chain(&distribution.media_type);
            let end = |raw| ENDS.iter().find(|(key, _)| *key == vocabulary::format(raw).key);
            (&*last, stated.filter_map(|raw| end(raw)).map(|(_, end)| *end).next())
        }
    };
    let end = end.map(|end| format!(".{end}")).unwrap_or_default();
    let before = [plain(host).as_str(), &plain(stem)].join("_");
    let before = before.trim_matches(['.', '_', ' ']);
    let room = FILE_NAME_BYTES_MAX - mark.len() - end.len();
    format!("{}{mark}{end}", prefix(before, room).trim_end())
}

/// Replaces the characters that are not allowed in a file name.
fn plain(text: &str) -> String {
    let is_bad = |c: char| c.is_control() || is_bidi_control(c) || r#"/\:*?"<>|"#.contains(c);
    text.replace(is_bad, "-")
}

#[cfg(test)]
mod tests {
    use dela_protocol::edition::is_file_name;

    use super::*;

    #[test]
    fn a_name_does_not_change_the_text_direction() {
        let address = "https://a.example/r%E2%80%AEvsc.exe";
        assert_eq!(file_name(&at(address, "CSV"), address, ""), "a.example_r-vsc.exe");
    }

    fn at(address: &str, format: &str) -> Distribution {
        Distribution {
            access_url: vec![address.to_owned()],
            format: vec![format.to_owned()],
            ..Distribution::default()
        }
    }

    fn names(addresses: &[(&str, &str)]) -> Vec<String> {
        let distribution = addresses.iter().map(|(address, format)| at(address, format)).collect();
        let resource = Resource { distribution, ..Resource::default() };
        links(&resource).into_iter().map(|link| link.file_name).collect()
    }

    #[test]
    fn a_file_is_named_after_its_url() {
        for (address, format, name) in [
            (
                "https://data.norrvik.example/oppna/badplatser.csv",
                "",
                "data.norrvik.example_badplatser.csv",
            ),
            (
                "http://norrvik.example:8080/b%C3%A5t%2Fplats.xlsx?v=2#x",
                "",
                "norrvik.example_båt-plats.xlsx",
            ),
            ("https://norrvik.example/hamta/1234/", "text/csv", "norrvik.example_1234.csv"),
            ("https://norrvik.example/hamta/1234", "", "norrvik.example_1234"),
            ("https://norrvik.example", "", "norrvik.example"),
            (
                "https://api.norrvik.example/v1/doris/sv/ssd/BE/Tabell",
                "application/json",
                "api.norrvik.example_Tabell.px",
            ),
            (
                "https://norrvik.example/api/v2/tables/TAB1/metadata?lang=sv",
                "application/json",
                "norrvik.example_TAB1.px",
            ),
        ] {
            assert_eq!(names(&[(address, format)]), [name], "{address}");
        }
        assert!(names(&[("ftp://norrvik.example/a.csv", ""), ("urn:x", "")]).is_empty());
    }

    #[test]
    fn siblings_have_different_names_in_any_order() {
        let (one, other) = ("https://a.example/2023/data.csv", "https://a.example/2024/data.csv");
        let both = names(&[(one, ""), (other, ""), (one, "")]);
        assert_eq!(both[0], both[2]);
        assert_ne!(both[0], both[1]);
        assert!(
            both[0].starts_with("a.example_data-") && both[0].rsplit('.').next() == Some("csv"),
            "{both:?}"
        );
        assert_eq!(names(&[(other, ""), (one, "")]), [both[1].clone(), both[0].clone()]);
        assert_eq!(names(&[(one, ""), (one, "")]), ["a.example_data.csv", "a.example_data.csv"]);
    }

    #[test]
    fn every_name_is_a_valid_file_name() {
        let long = format!("https://{}.example/{}", "a".repeat(300), "å".repeat(300));
        let odd = [
            &long,
            "https://a.example/%00%2F..%2F..%5Cetc",
            "https://a.example/..",
            "https://a.example/ x .csv",
            "https://../.",
            "https://%20/%20",
            "https://a.example/a.b.%3A",
        ];
        for address in odd {
            for name in names(&[(address, ""), (&format!("{address}?x"), "")]) {
                assert!(is_file_name(&name), "{address}: {name:?}");
            }
        }
    }

    #[test]
    fn a_download_url_or_a_file_format_takes_precedence_over_the_guess_api() {
        use LeadsTo::{File, Service, Table};
        for (path, format, as_access, as_download) in [
            ("/api/download/4711", "", Service, File),
            ("/api/download/4711", "application/json", Service, File),
            ("/api/explore/v2.1/catalog/datasets/x/exports/csv", "text/csv", File, File),
            ("/api/karta", "WMS", Service, Service),
            ("/api/sparql", "text/csv", Service, Service),
            ("/api/v1/sv/export/12", "text/csv", Table, File),
            ("/api/v1/sv/db/a.px", "text/csv", Table, Table),
        ] {
            let address = format!("https://a.example{path}");
            let mut distribution = at(&address, format);
            assert_eq!(leads_to(&distribution, &address), as_access, "{path} {format}");
            distribution.download_url.push(address.clone());
            assert_eq!(leads_to(&distribution, &address), as_download, "{path} {format}");
        }
    }

    #[test]
    fn services_are_distinguished_from_files() {
        for (address, format, leads) in [
            ("https://a.example/a.csv", "", LeadsTo::File),
            ("https://a.example/karta", "WMS", LeadsTo::Service),
            ("https://a.example/sparql", "", LeadsTo::Service),
            ("https://a.example/pxweb/api/v1/sv/a/b.px", "", LeadsTo::Table),
        ] {
            assert_eq!(leads_to(&at(address, format), address), leads, "{address}");
        }
    }
}
