//! The schema.org (JSON-LD) description of a dataset, for search engines.

use dela_catalogue::prose::plain;
use dela_catalogue::shared_files::with_files;
use dela_catalogue::vocabulary;
use dela_http::url::{data_urls, followable};
use dela_protocol::api::DatasetView;
use dela_protocol::dcat::{Distribution, Text};
use serde_json::{Map, Value, json};

use super::dataset::schema_type;
use crate::i18n::language::Language;

/// The longest description that search engines accept.
const DESCRIPTION_CHARS_MAX: usize = 5_000;

/// Returns the JSON-LD for a `script` element. Every `<` is escaped, so it cannot close the
/// element.
pub(crate) fn dataset(view: &DatasetView, language: Language) -> String {
    let text = Value::Object(fields(view, language)).to_string();
    text.replace('<', "\\u003c")
}

fn fields(view: &DatasetView, language: Language) -> Map<String, Value> {
    let resource = &view.resource;
    let preferred = language.preferred();
    let mut fields = Map::new();
    let mut set_unless_empty = |name: &str, value: Value| {
        let is_empty = value.is_null() || value.as_array().is_some_and(Vec::is_empty);
        if !is_empty {
            fields.insert(name.to_owned(), value);
        }
    };

    set_unless_empty("@context", json!("https://schema.org/"));
    set_unless_empty("@type", json!(schema_type(view.summary.kind)));
    set_unless_empty("@id", json!(resource.iri));
    set_unless_empty("name", json!(Text::in_languages(&resource.title, &preferred)));
    let description = Text::in_languages(&resource.description, &preferred).map(plain);
    let description =
        description.map(|text| text.chars().take(DESCRIPTION_CHARS_MAX).collect::<String>());
    set_unless_empty("description", json!(description));

    let landing = resource.landing_page.iter().find_map(|url| followable(url));
    set_unless_empty("url", json!(landing));
    // Every node has a page for the dataset. This lets search engines merge them.
    set_unless_empty("sameAs", json!(followable(&resource.iri).or(landing.clone())));

    set_unless_empty("identifier", json!(resource.identifier));
    set_unless_empty("keywords", resource.keyword.iter().map(|word| json!(word.text)).collect());
    set_unless_empty(
        "dateModified",
        json!(vocabulary::changed(&with_files(resource, &view.files))),
    );
    set_unless_empty("datePublished", json!(vocabulary::issued(resource)));
    set_unless_empty("inLanguage", json!(resource.language));
    let mut licences = super::dataset::licences(language, resource).into_iter();
    set_unless_empty("license", json!(licences.find_map(|licence| licence.address)));

    let organisation = |name: &str| json!({ "@type": "Organization", "name": name });
    let other_publisher = super::dataset::other_publisher(language, view);
    let publisher =
        organisation(other_publisher.map_or(&view.summary.agency_name, |(name, _)| name));
    set_unless_empty("creator", publisher.clone());
    set_unless_empty("publisher", publisher);
    // The signing agency, if it is not the publisher.
    set_unless_empty(
        "provider",
        other_publisher.map_or(Value::Null, |_| organisation(&view.summary.agency_name)),
    );
    let catalogue = json!({ "@type": "DataCatalog", "name": view.summary.agency_name });
    set_unless_empty("includedInDataCatalog", catalogue);

    let places = resource.spatial.iter().map(|place| vocabulary::written(place));
    set_unless_empty(
        "spatialCoverage",
        places.filter(|place| !place.is_empty()).map(|place| json!(place)).collect(),
    );
    let period =
        resource.temporal.iter().find(|period| period.start.is_some() || period.end.is_some());
    let day_or_open = |day: &Option<String>| day.clone().unwrap_or_else(|| "..".to_owned());
    let interval =
        period.map(|period| format!("{}/{}", day_or_open(&period.start), day_or_open(&period.end)));
    set_unless_empty("temporalCoverage", json!(interval));

    let downloads = resource.distribution.iter().flat_map(|distribution| {
        data_urls(distribution).into_iter().map(move |address| download(distribution, &address))
    });
    set_unless_empty("distribution", downloads.collect());
    fields
}

fn download(distribution: &Distribution, address: &str) -> Value {
    let mut fields = Map::new();
    fields.insert("@type".to_owned(), json!("DataDownload"));
    fields.insert("contentUrl".to_owned(), json!(address));
    let mut formats =
        distribution.media_type.iter().chain(&distribution.format).map(|format| encoding(format));
    if let Some(format) = formats.find(|format| !format.is_empty()) {
        fields.insert("encodingFormat".to_owned(), json!(format));
    }
    if let Some(title) = distribution.title.first() {
        fields.insert("name".to_owned(), json!(title.text));
    }
    let is_number = |size: &&String| size.bytes().all(|byte| byte.is_ascii_digit());
    if let Some(size) = distribution.byte_size.as_ref().filter(is_number) {
        fields.insert("contentSize".to_owned(), json!(format!("{size} B")));
    }
    Value::Object(fields)
}

/// Returns a format as search engines expect it: its media type, or its name.
fn encoding(raw: &str) -> String {
    let media_type = vocabulary::media_type(raw);
    let name = media_type.as_deref().and_then(|iri| iri.split_once("/media-types/"));
    name.map_or_else(|| vocabulary::format(raw).label, |(_, name)| name.to_owned())
}
