//! The quality indicators, each with its test, its target and its points.
//!
//! Source: the method of data.europa.eu's Metadata Quality Assessment
//! (data.europa.eu/mqa/methodology), with its lists of formats.

use dela_protocol::dcat::{Distribution, Resource, Text, term};
use dela_protocol::description::Description;

use crate::language::{Words, words};
use crate::rdf::iri::TOP_LEVEL_TYPES;
use crate::{check, vocabulary};

/// A category of indicators.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Dimension {
    /// Whether people and programs can find the data: 100 points.
    Findability,
    /// Whether the data can be obtained: 100 points.
    Accessibility,
    /// Whether programs can read the data: 110 points.
    Interoperability,
    /// Whether the terms of reuse are clear: 75 points.
    Reusability,
    /// Whether users can assess the data: 20 points.
    Contextuality,
}

impl Dimension {
    /// Every dimension, in the order of the method.
    pub const ALL: [Self; 5] = [
        Self::Findability,
        Self::Accessibility,
        Self::Interoperability,
        Self::Reusability,
        Self::Contextuality,
    ];

    /// Returns its name in the API.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Findability => "findability",
            Self::Accessibility => "accessibility",
            Self::Interoperability => "interoperability",
            Self::Reusability => "reusability",
            Self::Contextuality => "contextuality",
        }
    }

    /// Returns its display name.
    pub const fn words(self) -> Words {
        match self {
            Self::Findability => words("Sökbarhet", "Findability"),
            Self::Accessibility => words("Tillgänglighet", "Accessibility"),
            Self::Interoperability => words("Interoperabilitet", "Interoperability"),
            Self::Reusability => words("Återanvändbarhet", "Reusability"),
            Self::Contextuality => words("Kontext", "Contextuality"),
        }
    }
}

/// The subject that an indicator applies to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Of {
    /// Each dataset.
    Dataset,
    /// Each distribution. A catalogue is scored by its share of matching distributions.
    Distribution,
    /// The best distribution of each dataset. A catalogue is scored by its share of matching
    /// datasets.
    BestDistribution,
}

/// An indicator of the method.
#[derive(Debug, Clone, Copy)]
pub struct Indicator {
    /// Its name in the API: `keyword_usage`.
    pub name: &'static str,
    /// Its dimension.
    pub dimension: Dimension,
    /// The subject that it applies to.
    pub of: Of,
    /// The points for meeting it.
    pub points: u32,
    /// Whether a node can evaluate it without sending requests.
    pub checked: bool,
    /// Its display name.
    pub label: Words,
    /// Advice on meeting it.
    pub remedy: Words,
}

const fn indicator(
    name: &'static str,
    dimension: Dimension,
    of: Of,
    points: u32,
    label: Words,
    remedy: Words,
) -> Indicator {
    Indicator { name, dimension, of, points, checked: true, label, remedy }
}

impl Indicator {
    const fn unchecked(self) -> Self {
        Self { checked: false, ..self }
    }

    /// Returns the index of the named indicator in [`INDICATORS`], which is also its bit.
    pub fn bit(name: &str) -> Option<u32> {
        let place = INDICATORS.iter().position(|indicator| indicator.name == name)?;
        u32::try_from(place).ok()
    }
}

/// The indicators, in the order of the method. The search index stores their positions as bits, so
/// changing the order requires a new index version.
pub const INDICATORS: [Indicator; 23] = [
    indicator(
        "keyword_usage",
        Dimension::Findability,
        Of::Dataset,
        30,
        words("Nyckelord", "Keywords"),
        words("lägg till minst ett dcat:keyword", "add at least one dcat:keyword"),
    ),
    indicator(
        "categories",
        Dimension::Findability,
        Of::Dataset,
        30,
        words("Teman", "Themes"),
        words("lägg till minst ett dcat:theme", "add at least one dcat:theme"),
    ),
    indicator(
        "geo_search",
        Dimension::Findability,
        Of::Dataset,
        20,
        words("Geografiskt område", "Area"),
        words("lägg till dcterms:spatial", "add dcterms:spatial"),
    ),
    indicator(
        "time_based_search",
        Dimension::Findability,
        Of::Dataset,
        20,
        words("Tidsperiod", "Period"),
        words("lägg till dcterms:temporal", "add dcterms:temporal"),
    ),
    indicator(
        "access_url_status",
        Dimension::Accessibility,
        Of::Distribution,
        50,
        words("Åtkomstadressen svarar", "Access URL is reachable"),
        words(
            "ange en dcat:accessURL som svarar när den anropas",
            "use a dcat:accessURL that responds to requests",
        ),
    )
    .unchecked(),
    indicator(
        "download_url",
        Dimension::Accessibility,
        Of::Distribution,
        20,
        words("Nedladdningsadress", "Download URL"),
        words(
            "lägg till dcat:downloadURL med filens egen adress",
            "add dcat:downloadURL with the direct URL of the file",
        ),
    ),
    indicator(
        "download_url_status",
        Dimension::Accessibility,
        Of::Distribution,
        30,
        words("Nedladdningsadressen svarar", "Download URL is reachable"),
        words(
            "ange en dcat:downloadURL som svarar när den anropas",
            "use a dcat:downloadURL that responds to requests",
        ),
    )
    .unchecked(),
    indicator(
        "format",
        Dimension::Interoperability,
        Of::BestDistribution,
        20,
        words("Format", "Format"),
        words("lägg till dcterms:format", "add dcterms:format"),
    ),
    indicator(
        "media_type",
        Dimension::Interoperability,
        Of::BestDistribution,
        10,
        words("Mediatyp", "Media type"),
        words("lägg till dcat:mediaType", "add dcat:mediaType"),
    ),
    indicator(
        "format_vocabulary",
        Dimension::Interoperability,
        Of::BestDistribution,
        10,
        words("Format och mediatyp ur vokabulär", "Format and media type from vocabularies"),
        words(
            "ange formatet ur EU:s filtyper och mediatypen ur IANA:s register, båda som IRI",
            "use IRIs from the EU file type vocabulary for the format and from the IANA registry \
             for the media type",
        ),
    ),
    indicator(
        "non_proprietary",
        Dimension::Interoperability,
        Of::BestDistribution,
        20,
        words("Öppet format", "Non-proprietary format"),
        words(
            "erbjud data också i ett öppet format som CSV, JSON eller XML",
            "also offer the data in an open format such as CSV, JSON or XML",
        ),
    ),
    indicator(
        "machine_readable",
        Dimension::Interoperability,
        Of::BestDistribution,
        20,
        words("Maskinläsbart format", "Machine-readable format"),
        words(
            "erbjud data också i ett format som program läser: CSV, JSON, XML, XLSX",
            "also offer the data in a machine-readable format such as CSV, JSON, XML or XLSX",
        ),
    ),
    indicator(
        "dcat_ap_compliance",
        Dimension::Interoperability,
        Of::Dataset,
        30,
        words("Följer DCAT-AP", "Complies with DCAT-AP"),
        words(
            "åtgärda det som `dela check --profile dcat-ap` listar",
            "fix the problems that `dela check --profile dcat-ap` reports",
        ),
    ),
    indicator(
        "licence",
        Dimension::Reusability,
        Of::Distribution,
        20,
        words("Licens", "Licence"),
        words(
            "lägg till dcterms:license på distributionen",
            "add dcterms:license to the distribution",
        ),
    ),
    indicator(
        "licence_vocabulary",
        Dimension::Reusability,
        Of::Distribution,
        10,
        words("Känd licens", "Known licence"),
        words(
            "ange licensens exakta IRI, till exempel http://creativecommons.org/publicdomain/zero/1.0/",
            "use the exact IRI of the licence, such as \
             http://creativecommons.org/publicdomain/zero/1.0/",
        ),
    ),
    indicator(
        "access_rights",
        Dimension::Reusability,
        Of::Dataset,
        10,
        words("Åtkomsträttigheter", "Access rights"),
        words("lägg till dcterms:accessRights", "add dcterms:accessRights"),
    ),
    indicator(
        "access_rights_vocabulary",
        Dimension::Reusability,
        Of::Dataset,
        5,
        words("Åtkomsträttigheter ur vokabulär", "Access rights from the vocabulary"),
        words(
            "använd PUBLIC, RESTRICTED eller NON_PUBLIC ur EU:s vokabulär",
            "use PUBLIC, RESTRICTED or NON_PUBLIC from the EU vocabulary",
        ),
    ),
    indicator(
        "contact_point",
        Dimension::Reusability,
        Of::Dataset,
        20,
        words("Kontakt", "Contact"),
        words("lägg till dcat:contactPoint", "add dcat:contactPoint"),
    ),
    indicator(
        "publisher",
        Dimension::Reusability,
        Of::Dataset,
        10,
        words("Utgivare", "Publisher"),
        words("lägg till dcterms:publisher", "add dcterms:publisher"),
    ),
    indicator(
        "rights",
        Dimension::Contextuality,
        Of::Distribution,
        5,
        words("Rättigheter", "Rights"),
        words(
            "lägg till dcterms:rights på distributionen",
            "add dcterms:rights to the distribution",
        ),
    ),
    indicator(
        "byte_size",
        Dimension::Contextuality,
        Of::Distribution,
        5,
        words("Filstorlek", "File size"),
        words("lägg till dcat:byteSize", "add dcat:byteSize"),
    ),
    indicator(
        "issued",
        Dimension::Contextuality,
        Of::Dataset,
        5,
        words("Utgivningsdatum", "Release date"),
        words("lägg till dcterms:issued", "add dcterms:issued"),
    ),
    indicator(
        "modified",
        Dimension::Contextuality,
        Of::Dataset,
        5,
        words("Ändringsdatum", "Modification date"),
        words("lägg till dcterms:modified", "add dcterms:modified"),
    ),
];

/// Returns the bit set of the named indicators that are true.
fn indicator_bits<const N: usize>(holds: [(&str, bool); N]) -> u64 {
    let met = holds.into_iter().filter(|(_, holds)| *holds);
    met.filter_map(|(name, _)| Indicator::bit(name)).fold(0, |bits, bit| bits | 1 << bit)
}

fn has_value(values: &[String]) -> bool {
    values.iter().any(|value| !value.trim().is_empty())
}

fn has_text(texts: &[Text]) -> bool {
    texts.iter().any(|text| !text.text.trim().is_empty())
}

/// Returns the dataset indicators that a dataset meets.
pub(super) fn met_by_dataset(description: &Description, resource: &Resource) -> u64 {
    let is_stated = |predicate: &str| !description.entity_objects(predicate).is_empty();
    let distributions = &resource.distribution;
    indicator_bits([
        ("keyword_usage", has_text(&resource.keyword)),
        ("categories", is_stated(term::DCAT_THEME)),
        ("geo_search", is_stated(term::DCTERMS_SPATIAL)),
        ("time_based_search", is_stated(term::DCTERMS_TEMPORAL)),
        ("dcat_ap_compliance", check::conforms_to_dcat_ap(description)),
        ("access_rights", is_stated(term::DCTERMS_ACCESS_RIGHTS)),
        (
            "access_rights_vocabulary",
            resource.access_rights.iter().any(|raw| {
                raw.contains("/authority/access-right/")
                    && vocabulary::published::access_right(raw).is_some()
            }),
        ),
        ("contact_point", is_stated(term::DCAT_CONTACT_POINT)),
        ("publisher", is_stated(term::DCTERMS_PUBLISHER)),
        (
            "issued",
            resource.issued.is_some()
                || distributions.iter().any(|distribution| distribution.issued.is_some()),
        ),
        (
            "modified",
            resource.modified.is_some()
                || distributions.iter().any(|distribution| distribution.modified.is_some()),
        ),
    ])
}

/// Returns the distribution indicators that a distribution meets. The unchecked ones are set if
/// there is a URL to check.
pub(super) fn met_by_distribution(distribution: &Distribution) -> u64 {
    let format_keys: Vec<String> = distribution
        .format
        .iter()
        .chain(&distribution.media_type)
        .map(|raw| vocabulary::format(raw).key)
        .collect();
    let has_format_among =
        |list: &[&str]| format_keys.iter().any(|key| list.contains(&key.as_str()));
    indicator_bits([
        ("access_url_status", has_value(&distribution.access_url)),
        ("download_url", has_value(&distribution.download_url)),
        ("download_url_status", has_value(&distribution.download_url)),
        ("format", has_value(&distribution.format)),
        ("media_type", has_value(&distribution.media_type)),
        (
            "format_vocabulary",
            distribution.format.iter().any(|raw| is_file_type(raw))
                && distribution.media_type.iter().any(|raw| is_media_type(raw)),
        ),
        ("non_proprietary", has_format_among(NON_PROPRIETARY)),
        ("machine_readable", has_format_among(MACHINE_READABLE)),
        ("licence", has_value(&distribution.license)),
        ("licence_vocabulary", distribution.license.iter().any(|raw| is_known_licence(raw))),
        ("rights", has_value(&distribution.rights)),
        ("byte_size", distribution.byte_size.is_some()),
    ])
}

/// Returns the indicators that a shared table meets in any format, because nodes also serve it as
/// CSV and JSON.
pub(super) fn met_by_table() -> u64 {
    indicator_bits([("non_proprietary", true), ("machine_readable", true)])
}

fn is_file_type(raw: &str) -> bool {
    let code = raw.split_once("/resource/authority/file-type/").map(|(_, code)| code);
    code.is_some_and(|code| !code.is_empty() && !code.contains('/'))
}

fn is_media_type(raw: &str) -> bool {
    let name = raw.split_once("/assignments/media-types/").map_or(raw, |(_, name)| name);
    name.split_once('/')
        .is_some_and(|(top, rest)| TOP_LEVEL_TYPES.contains(&top) && !rest.is_empty())
}

/// Whether a licence is written as an IRI that the vocabularies know, in any of
/// their spellings.
fn is_known_licence(raw: &str) -> bool {
    raw.contains("://") && vocabulary::licence_iri(raw).is_some()
}

/// The formats the EU calls machine-readable, by our keys.
const MACHINE_READABLE: &[&str] = &[
    "CSV",
    "GeoJSON",
    "iCalendar",
    "JSON",
    "JSON-LD",
    "KML",
    "KMZ",
    "NetCDF",
    "ODS",
    "RDFa",
    "N-Quads",
    "N-Triples",
    "TriG",
    "Turtle",
    "RDF/XML",
    "RSS",
    "Shapefile",
    "XLS",
    "XLSX",
    "XML",
];

/// The formats the EU calls non-proprietary, by our keys.
const NON_PROPRIETARY: &[&str] = &[
    "BMP",
    "CSV",
    "DBF",
    "GeoJSON",
    "GZIP",
    "HTML",
    "iCalendar",
    "JPEG",
    "JSON",
    "JSON-LD",
    "KML",
    "KMZ",
    "NetCDF",
    "ODS",
    "PNG",
    "N-Quads",
    "N-Triples",
    "Turtle",
    "RDF/XML",
    "RSS",
    "RTF",
    "TAR",
    "TIFF",
    "TSV",
    "TXT",
    "WMS",
    "XML",
    "ZIP",
];
