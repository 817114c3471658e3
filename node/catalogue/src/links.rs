//! The download links of a dataset, and the names of the files that its agency's node fetches from
//! them and shares.
//!
//! Invariants:
//! - A fetched file's name is derived from the description alone. Every node can therefore
//!   determine which URL it came from, without any additional signed or transmitted data.
//! - The name begins with the URL's host, so an uploaded file is never mistaken for a fetched one.

use std::collections::{BTreeMap, BTreeSet};

use dela_protocol::dcat::{Distribution, Resource, term};
use dela_protocol::description::{Description, Object};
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

/// One URL of a distribution.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Link<'a> {
    /// The distribution.
    pub distribution: &'a Distribution,
    /// A download URL, or else the access URL.
    pub address: String,
    /// The kind of resource behind the URL.
    pub leads_to: LeadsTo,
    /// The name that the fetched file gets.
    pub file_name: String,
}

/// The most download URLs of one distribution that are followed: a file a month for fifty years.
pub(crate) const DOWNLOADS_MAX: usize = 600;

/// Returns the links of a dataset, in the order of its distributions.
pub fn links(resource: &Resource) -> Vec<Link<'_>> {
    let mut links = Vec::new();
    for distribution in &resource.distribution {
        for (index, (address, leads_to)) in destinations(distribution).into_iter().enumerate() {
            let mut link = Link { distribution, address, leads_to, file_name: String::new() };
            link.file_name = file_name(&link, "");
            links.push((link, index == 0));
        }
    }

    // Releases up to 0.4.0 followed only each distribution's first URL. Its file keeps its name, by
    // which programs and removals know it, so only other first URLs can make that name ambiguous.
    let mut all_urls_by_name = BTreeMap::<String, BTreeSet<String>>::new();
    let mut first_urls_by_name = all_urls_by_name.clone();
    for (link, is_first) in &links {
        all_urls_by_name.entry(link.file_name.clone()).or_default().insert(link.address.clone());
        if *is_first {
            first_urls_by_name
                .entry(link.file_name.clone())
                .or_default()
                .insert(link.address.clone());
        }
    }

    for (link, _) in &mut links {
        let rivals = match first_urls_by_name.get(&link.file_name) {
            Some(first_urls) if first_urls.contains(&link.address) => Some(first_urls),
            _ => all_urls_by_name.get(&link.file_name),
        };
        if rivals.is_some_and(|addresses| addresses.len() > 1) {
            let hash = blake3::hash(link.address.as_bytes()).to_hex();
            link.file_name = file_name(link, &format!("-{:.8}", hash.as_str()));
        }
    }
    links.into_iter().map(|(link, _)| link).collect()
}

/// Returns a distribution's HTTP and HTTPS download URLs, or else its first such access URL, each
/// with the kind of resource behind it.
pub(crate) fn destinations(distribution: &Distribution) -> Vec<(String, LeadsTo)> {
    let destination = |raw: &String, is_download| {
        let address = vocabulary::web_address(raw)?;
        let leads_to = leads_to(distribution, &address, is_download);
        address.get(..4)?.eq_ignore_ascii_case("http").then(|| (address.into_owned(), leads_to))
    };

    let downloads = distribution.download_url.iter().filter_map(|raw| destination(raw, true));
    let downloads: Vec<_> = downloads.take(DOWNLOADS_MAX).collect();
    if downloads.is_empty() {
        Vec::from_iter(distribution.access_url.iter().find_map(|raw| destination(raw, false)))
    } else {
        downloads
    }
}

/// Returns the file of each API that is made from a download (`dcterms:source`), together with the
/// file of that download. Both have the same rows.
#[doc(hidden)]
pub fn derived_files(description: &Description, links: &[Link<'_>]) -> Vec<(String, String)> {
    // The rowstore of `EntryScape` is an API whose URLs look like those of files.
    let is_api =
        |link: &&Link<'_>| link.leads_to != LeadsTo::File || link.address.contains("/rowstore/");
    let (apis, downloads): (Vec<_>, Vec<_>) = links.iter().partition(is_api);

    let mut pairs = BTreeSet::new();
    let distributions = description.entity_objects(term::DCAT_DISTRIBUTION).iter();
    for node in distributions.filter_map(Object::as_node).take(DOWNLOADS_MAX) {
        let values_of =
            |property| description.objects(&node, property).iter().filter_map(Object::text);
        let sources: BTreeSet<&str> = values_of(term::DCTERMS_SOURCE).collect();
        let urls = values_of(term::DCAT_DOWNLOAD_URL).chain(values_of(term::DCAT_ACCESS_URL));
        let urls: BTreeSet<_> = urls.filter_map(vocabulary::web_address).collect();
        let Some(api) = apis.iter().find(|link| urls.contains(&*link.address)) else { continue };

        for download in &downloads {
            let mut names = download.distribution.iri.iter().chain([&download.address]);
            if names.any(|name| sources.contains(name.as_str())) && pairs.len() < DOWNLOADS_MAX {
                pairs.insert((api.file_name.clone(), download.file_name.clone()));
            }
        }
    }
    Vec::from_iter(pairs)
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

fn leads_to(distribution: &Distribution, address: &str, is_download: bool) -> LeadsTo {
    let has_format_among = |keys: &[&str]| {
        let mut formats = distribution.format.iter().chain(&distribution.media_type);
        formats.any(|raw| keys.contains(&&*vocabulary::format(raw).key))
    };
    // Other APIs can have the same route as PxWeb.
    let lacks_pxweb_marker = || {
        let lower = address.to_lowercase();
        ![".px", "pxweb", "/doris/", "/table/", "/v2/tables/"]
            .iter()
            .any(|marker| lower.contains(marker))
    };
    match vocabulary::service(address) {
        Some(Service::PxWeb)
            if is_download && has_format_among(&FILE_FORMATS) && lacks_pxweb_marker() =>
        {
            LeadsTo::File
        }
        Some(Service::PxWeb) => LeadsTo::Table,
        _ if has_format_among(&["WMS", "WMTS", "WFS", "SPARQL"]) => LeadsTo::Service,
        // `Api` is only a guess from a word in the URL, so the description takes precedence.
        Some(Service::Api) if is_download || has_format_among(&FILE_FORMATS) => LeadsTo::File,
        Some(_) => LeadsTo::Service,
        None => LeadsTo::File,
    }
}

/// The file extension of each format, for URLs that have none.
const EXTENSIONS: [(&str, &str); 11] = [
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

/// Builds a file name from a URL's host and last path segment. `suffix` distinguishes URLs
/// which would get the same name.
fn file_name(link: &Link<'_>, suffix: &str) -> String {
    let address = vocabulary::table_of_version_2(&link.address).unwrap_or(&link.address);
    let (host, path) = host_and_path(address);
    let last_segment = vocabulary::unescaped(path.rsplit('/').next().unwrap_or_default());
    let (stem, extension) = match last_segment.rsplit_once('.') {
        Some((stem, extension)) if is_extension(extension) => (stem, Some(extension)),
        _ if link.leads_to == LeadsTo::Table => (&*last_segment, Some("px")),
        _ => (&*last_segment, extension_of_format(link.distribution)),
    };
    let extension = extension.map_or_default(|extension| format!(".{extension}"));

    let name = [safe_in_file_name(&host), safe_in_file_name(stem)].join("_");
    let name = name.trim_matches(['.', '_', ' ']);
    let name_bytes_max = FILE_NAME_BYTES_MAX - suffix.len() - extension.len();
    format!("{}{suffix}{extension}", prefix(name, name_bytes_max).trim_end())
}

/// Returns a URL's host in lower case, without a user name or a port, and its path.
fn host_and_path(url: &str) -> (String, &str) {
    let url = url.split(['?', '#']).next().unwrap_or_default();
    let without_scheme = url.split_once("://").map_or(url, |(_, rest)| rest).trim_end_matches('/');
    let (authority, path) = without_scheme.split_once('/').unwrap_or((without_scheme, ""));
    let mut host = authority.rsplit('@').next().unwrap_or_default().to_lowercase();
    host.truncate(host.find(':').unwrap_or(host.len()));
    (host, path)
}

fn is_extension(text: &str) -> bool {
    (1..=8).contains(&text.len()) && text.chars().all(char::is_alphanumeric)
}

fn extension_of_format(distribution: &Distribution) -> Option<&'static str> {
    distribution.format.iter().chain(&distribution.media_type).find_map(|raw| {
        let format = vocabulary::format(raw);
        EXTENSIONS.iter().find(|(key, _)| *key == format.key).map(|(_, extension)| *extension)
    })
}

/// Replaces the characters that are not allowed in a file name.
fn safe_in_file_name(text: &str) -> String {
    let is_bad = |c: char| c.is_control() || is_bidi_control(c) || r#"/\:*?"<>|"#.contains(c);
    text.replace(is_bad, "-")
}

#[cfg(test)]
mod tests {
    use dela_protocol::edition::is_file_name;

    use super::*;

    const NO_FORMAT: &str = "";

    #[test]
    fn a_name_does_not_change_the_text_direction() {
        let with_right_to_left_override = "https://a.example/r%E2%80%AEvsc.exe";

        assert_eq!(file_names(&[with_right_to_left_override], "CSV"), ["a.example_r-vsc.exe"]);
    }

    #[test]
    fn further_download_urls_do_not_rename_the_file_of_the_first() {
        let urls = (0..=DOWNLOADS_MAX).map(|month| format!("https://a.example/{month}/rows.csv"));
        let distribution = Distribution { download_url: urls.collect(), ..Distribution::default() };
        let resource = Resource { distribution: vec![distribution], ..Resource::default() };

        let links = links(&resource);

        assert_eq!(links[0].file_name, "a.example_rows.csv");
        let distinct_names: BTreeSet<_> = links.iter().map(|link| &link.file_name).collect();
        assert_eq!(distinct_names.len(), DOWNLOADS_MAX);
    }

    fn distribution_at(address: &str, format: &str) -> Distribution {
        Distribution {
            access_url: vec![address.to_owned()],
            format: vec![format.to_owned()],
            ..Distribution::default()
        }
    }

    /// Returns the file names in a dataset that has one distribution for each URL.
    fn file_names(urls: &[&str], format: &str) -> Vec<String> {
        let distribution = urls.iter().map(|url| distribution_at(url, format)).collect();
        let resource = Resource { distribution, ..Resource::default() };
        links(&resource).into_iter().map(|link| link.file_name).collect()
    }

    #[test]
    fn a_file_is_named_after_its_url() {
        for (url, name) in [
            (
                "https://data.norrvik.example/oppna/badplatser.csv",
                "data.norrvik.example_badplatser.csv",
            ),
            (
                "http://norrvik.example:8080/b%C3%A5t%2Fplats.xlsx?v=2#x",
                "norrvik.example_båt-plats.xlsx",
            ),
            ("https://norrvik.example/hamta/1234", "norrvik.example_1234"),
            ("https://norrvik.example", "norrvik.example"),
        ] {
            assert_eq!(file_names(&[url], NO_FORMAT), [name], "{url}");
        }
    }

    #[test]
    fn a_missing_extension_is_taken_from_the_format() {
        let url = "https://norrvik.example/hamta/1234/";

        assert_eq!(file_names(&[url], "text/csv"), ["norrvik.example_1234.csv"]);
    }

    #[test]
    fn a_pxweb_table_is_named_as_a_px_file() {
        let version_1 = "https://api.norrvik.example/v1/doris/sv/ssd/BE/Tabell";
        let version_2 = "https://norrvik.example/api/v2/tables/TAB1/metadata?lang=sv";

        assert_eq!(file_names(&[version_1], "application/json"), ["api.norrvik.example_Tabell.px"]);
        assert_eq!(file_names(&[version_2], "application/json"), ["norrvik.example_TAB1.px"]);
    }

    #[test]
    fn only_web_urls_are_links() {
        assert!(file_names(&["ftp://norrvik.example/a.csv", "urn:x"], NO_FORMAT).is_empty());
    }

    #[test]
    fn urls_that_end_alike_get_different_names_in_any_order() {
        let older = "https://a.example/2023/data.csv";
        let newer = "https://a.example/2024/data.csv";

        let names = file_names(&[older, newer, older], NO_FORMAT);
        let reordered = file_names(&[newer, older], NO_FORMAT);

        let [older_name, newer_name, older_name_again] = names.try_into().unwrap();
        assert_ne!(older_name, newer_name);
        assert_eq!(older_name, older_name_again);
        assert!(older_name.starts_with("a.example_data-"), "{older_name}");
        assert_eq!(older_name.rsplit('.').next(), Some("csv"));
        assert_eq!(reordered, [newer_name, older_name]);
    }

    #[test]
    fn a_repeated_url_keeps_its_plain_name() {
        let url = "https://a.example/2023/data.csv";

        assert_eq!(
            file_names(&[url, url], NO_FORMAT),
            ["a.example_data.csv", "a.example_data.csv"]
        );
    }

    #[test]
    fn every_name_is_a_valid_file_name() {
        let long = format!("https://{}.example/{}", "a".repeat(300), "å".repeat(300));
        for url in [
            &long,
            "https://a.example/%00%2F..%2F..%5Cetc",
            "https://a.example/..",
            "https://a.example/ x .csv",
            "https://../.",
            "https://%20/%20",
            "https://a.example/a.b.%3A",
        ] {
            let url_that_ends_alike = format!("{url}?x");
            for name in file_names(&[url, &url_that_ends_alike], NO_FORMAT) {
                assert!(is_file_name(&name), "{url}: {name:?}");
            }
        }
    }

    fn destination_of(distribution: &Distribution) -> LeadsTo {
        destinations(distribution)[0].1
    }

    #[test]
    fn a_url_that_looks_like_an_api_is_a_file_if_it_is_listed_as_a_download() {
        use LeadsTo::{File, Service, Table};
        for (path, format, as_access_url, as_download_url) in [
            ("/api/download/4711", "", Service, File),
            ("/api/download/4711", "application/json", Service, File),
            ("/api/explore/v2.1/catalog/datasets/x/exports/csv", "text/csv", File, File),
            ("/api/v1/sv/export/12", "text/csv", Table, File),
            // These are certainly not files.
            ("/api/karta", "WMS", Service, Service),
            ("/api/sparql", "text/csv", Service, Service),
            ("/api/v1/sv/db/a.px", "text/csv", Table, Table),
        ] {
            let url = format!("https://a.example{path}");
            let access_only = distribution_at(&url, format);
            let with_download = Distribution { download_url: vec![url], ..access_only.clone() };

            assert_eq!(destination_of(&access_only), as_access_url, "{path} {format}");
            assert_eq!(destination_of(&with_download), as_download_url, "{path} {format}");
        }
    }

    #[test]
    fn services_are_distinguished_from_files() {
        let is_download = false;
        for (url, format, expected) in [
            ("https://a.example/a.csv", NO_FORMAT, LeadsTo::File),
            ("https://a.example/karta", "WMS", LeadsTo::Service),
            ("https://a.example/sparql", NO_FORMAT, LeadsTo::Service),
            ("https://a.example/pxweb/api/v1/sv/a/b.px", NO_FORMAT, LeadsTo::Table),
        ] {
            assert_eq!(
                leads_to(&distribution_at(url, format), url, is_download),
                expected,
                "{url}"
            );
        }
    }
}
