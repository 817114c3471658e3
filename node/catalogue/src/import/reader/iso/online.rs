//! Reads a record's online resources, and finds the format of each.

use std::collections::BTreeSet;

use super::record::{Record, Text};
use super::xml::Element;
use crate::import::url::Url;
use crate::vocabulary;

const HTML: &str = "text/html";

/// The words in a protocol that name a service, and the format for each.
const SERVICES: [(&str, &str); 7] = [
    ("wms", "application/vnd.ogc.wms_xml"),
    ("wmts", "application/vnd.ogc.wmts_xml"),
    ("wfs", "application/vnd.ogc.wfs_xml"),
    ("wcs", "application/vnd.ogc.wcs_xml"),
    ("atom", "application/atom+xml"),
    ("features", "OGC API"),
    ("esri", "ArcGIS"),
];

/// A link to the data, to a service or to information about them.
pub(super) struct Link {
    pub(super) url: String,
    pub(super) title: Vec<Text>,
    pub(super) description: Vec<Text>,
    pub(super) format: Option<String>,
    /// Whether it leads directly to a data file.
    pub(super) is_file: bool,
    /// Whether it leads to a web page or a document about the data.
    pub(super) is_information: bool,
}

/// Returns the record's links, each once, and the values that are not URLs.
pub(super) fn links<'a>(record: &Record<'a>) -> (Vec<Link>, Vec<&'a str>) {
    let root = record.root;
    let mut resources = root.all("distributionInfo/*/transferOptions/*/onLine/*");
    // Swedish records repeat their links under the distributor, often with other names.
    let transfer_urls: BTreeSet<&str> =
        resources.iter().filter_map(|element| element.value_at("linkage")).collect();
    let distributor_resources =
        root.all("distributionInfo/*/distributor/*/distributorTransferOptions/*/onLine/*");
    resources.extend(distributor_resources.into_iter().filter(|element| {
        element.value_at("linkage").is_some_and(|url| !transfer_urls.contains(url))
    }));

    let formats = root.all("distributionInfo/*/distributionFormat/*").into_iter();
    let formats: BTreeSet<_> = formats
        .filter_map(|element| {
            element.value_at("name").or(element.value_at("formatSpecificationCitation/*/title"))
        })
        .map(media_type)
        .collect();
    // With several formats, it is unknown which one a link has.
    let stated_format = if formats.len() == 1 { formats.first().cloned().flatten() } else { None };

    let mut links = Vec::new();
    let mut invalid = Vec::new();
    let mut seen = BTreeSet::new();
    for resource in resources {
        let Some(linkage) = resource.value_at("linkage") else { continue };
        let Some(url) = super::web_address(linkage) else {
            invalid.push(linkage);
            continue;
        };
        let link = classify_link(record, resource, url, stated_format.as_deref());
        if seen.insert((link.url.clone(), link.title.clone(), link.format.clone())) {
            links.push(link);
        }
    }
    (links, invalid)
}

fn classify_link(
    record: &Record<'_>,
    resource: &Element,
    url: String,
    stated_format: Option<&str>,
) -> Link {
    let protocol = resource.value_at("protocol").unwrap_or_default().to_lowercase();
    let protocol_has =
        |word: &str| protocol.split(|c: char| !c.is_alphanumeric()).any(|part| part == word);
    let function = resource.value_at("function").unwrap_or_default();

    let url_parts = Url::new(&url);
    let service_parameter =
        url_parts.parameters().find(|(name, _)| name.eq_ignore_ascii_case("service"));
    let is_requested = |word: &str| {
        service_parameter.as_ref().is_some_and(|(_, value)| value.eq_ignore_ascii_case(word))
    };
    let service = SERVICES.iter().find(|(word, _)| protocol_has(word) || is_requested(word));

    let is_download =
        protocol_has("nedladdning") || protocol_has("download") || function == "download";
    let exported_format = if is_download { export_format(&url_parts) } else { None };
    // A request that exports a file is a download, although it goes to a service.
    let service = if exported_format.is_some() { None } else { service };
    let file_format = exported_format.or_else(|| format_by_extension(&url_parts));
    let is_data_format =
        file_format.as_deref().is_some_and(|format| ![HTML, "application/pdf"].contains(&format));

    // `WWW:LINK` is the default of many editors, so it does not overrule a data file's extension.
    let is_page = ["link", "doi", "html"].into_iter().any(protocol_has)
        || (protocol.is_empty() && function == "information");
    let is_plain_page = is_page && !is_download && !is_data_format;
    let is_information =
        service.is_none() && (protocol_has("information") || protocol_has("gui") || is_plain_page);

    let is_api = protocol_has("api") || protocol_has("stac");
    let looks_like_file = match file_format.as_deref() {
        Some(format) => format != HTML,
        None => is_download && !is_api,
    };
    let is_file = service.is_none() && !is_information && looks_like_file;

    let format = match service {
        Some((_, format)) => Some((*format).to_owned()),
        None if is_information => file_format.or_else(|| Some(HTML.to_owned())),
        None if is_file && file_format.is_some() => file_format,
        None if is_api => Some("API".to_owned()),
        None if is_download => stated_format.map(str::to_owned),
        None => None,
    };

    let title = record.texts_at(resource, "name");
    let description = record.texts_at(resource, "description");
    Link { url, title, description, format, is_file, is_information }
}

fn format_by_extension(url: &Url<'_>) -> Option<String> {
    let (_, segments) = url.origin_and_segments()?;
    let (_, extension) = segments.last()?.rsplit_once('.')?;
    media_type(extension)
}

/// Returns the media type of the file that a WFS request for features asks for.
fn export_format(url: &Url<'_>) -> Option<String> {
    let parameter = |wanted: &str| {
        let found = url.parameters().find(|(name, _)| name.eq_ignore_ascii_case(wanted));
        found.map(|(_, value)| value.to_lowercase())
    };
    if parameter("request")? != "getfeature" {
        return None;
    }

    let format = parameter("outputFormat")?;
    let extension =
        ["csv", "geojson", "json", "zip", "gpkg"].into_iter().find(|name| format.contains(name))?;
    media_type(extension)
}

/// Returns the media type for the name or the extension of a file format.
fn media_type(name: &str) -> Option<String> {
    /// The longest media type (RFC 6838, 4.2). A record's format is repeated for each link.
    const BYTES_MAX: usize = 255;
    if name.len() > BYTES_MAX {
        return None;
    }
    let iri = vocabulary::media_type(name)?;
    iri.split_once("/media-types/").map(|(_, media_type)| media_type.to_owned())
}
