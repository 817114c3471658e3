//! Adds a dataset's shared files to its exported description, as distributions at a node.

use dela_protocol::dcat::{Distribution, Resource, term};
use dela_protocol::description::{Description, Node, Object, Triple};
use dela_protocol::edition::DataFile;
use dela_protocol::id::EntityId;

use crate::shared_files::with_files_at;
use crate::triples::DescriptionExt as _;
use crate::vocabulary;

/// The prefix of the IRIs of media types.
const MEDIA_TYPES: &str = "https://www.iana.org/assignments/media-types/";

/// Percent-encodes a text for use as a path segment, or as a file name in a header.
pub fn segment(text: &str) -> String {
    const ESCAPED: &percent_encoding::AsciiSet =
        &percent_encoding::NON_ALPHANUMERIC.remove(b'.').remove(b'-').remove(b'_');
    percent_encoding::utf8_percent_encode(text, ESCAPED).to_string()
}

/// Returns the URL of a file at the node `site`, which is the same for all its editions.
pub fn url(site: &str, dataset: &EntityId, file: &DataFile) -> String {
    format!("{site}/dataset/{dataset}/file/{}", segment(&file.name))
}

/// Returns a format as DCAT-AP-SE writes it: as a media type, if there is one that identifies it.
/// The `dcat-ap` profile converts that to the EU's vocabulary.
fn format_object(format: String) -> Object {
    let is_same = |iri: &String| vocabulary::format(iri).key == vocabulary::format(&format).key;
    match vocabulary::media_type(&format).filter(is_same) {
        Some(iri) => Object::plain(iri.trim_start_matches(MEDIA_TYPES)),
        None if format.contains("://") => Object::Iri(format),
        None => Object::plain(format),
    }
}

fn date_time(text: String) -> Object {
    Object::typed(text, format!("{}dateTime", term::XSD))
}

/// Returns the properties of a shared file as a distribution.
fn file_properties(
    file: Distribution,
    dataset_page: &str,
    legislation: &[Object],
) -> Vec<(&'static str, Object)> {
    let size_datatype = format!("{}nonNegativeInteger", term::XSD);
    let mut properties = vec![
        (term::RDF_TYPE, Object::Iri(term::DCAT_CLASS_DISTRIBUTION.to_owned())),
        (term::DCAT_BYTE_SIZE, Object::typed(file.byte_size.unwrap_or_default(), size_datatype)),
    ];

    for law in legislation {
        properties.push((term::DCATAP_APPLICABLE_LEGISLATION, law.clone()));
    }
    for title in file.title {
        properties.push((term::DCTERMS_TITLE, Object::plain(title.text)));
    }
    for format in file.format {
        properties.push((term::DCTERMS_FORMAT, format_object(format)));
    }
    if let Some(modified) = file.modified {
        properties.push((term::DCTERMS_MODIFIED, date_time(modified)));
    }

    properties.push((term::DCAT_ACCESS_URL, Object::Iri(dataset_page.to_owned())));
    for url in file.download_url {
        properties.push((term::DCAT_DOWNLOAD_URL, Object::Iri(url)));
    }
    for name in file.media_type {
        let iri = format!("{MEDIA_TYPES}{}", name.trim_start_matches(MEDIA_TYPES));
        properties.push((term::DCAT_MEDIA_TYPE, Object::Iri(iri)));
    }
    for licence in file.license {
        properties.push((term::DCTERMS_LICENSE, Object::Iri(licence)));
    }
    properties
}

/// Adds the files, and the date of the newest edition, unless that makes the description too large.
pub fn add(description: &mut Description, files: &[DataFile], site: &str, dataset: &EntityId) {
    // Most entries have no files, so their descriptions are not parsed.
    if files.is_empty() {
        return;
    }

    let resource = Resource::of(description);
    let effective = with_files_at(&resource, files, |file| url(site, dataset, file)).into_owned();
    let entity = Node::Iri(description.iri().to_owned());
    let mut triples: Vec<Triple> = description.owned_triples().collect();

    if let Some(modified) = effective.modified
        && Some(modified.as_str()) != vocabulary::changed(&resource)
    {
        triples.retain(|(subject, predicate, _)| {
            *subject != entity || predicate != term::DCTERMS_MODIFIED
        });
        triples.push((entity.clone(), term::DCTERMS_MODIFIED.to_owned(), date_time(modified)));
    }

    // The files follow the distributions that the description already has.
    let dataset_page = format!("{site}/dataset/{dataset}");
    let legislation = description.objects(&entity, term::DCATAP_APPLICABLE_LEGISLATION);
    for mut file in effective.distribution.into_iter().skip(resource.distribution.len()) {
        let iri = file.iri.take().unwrap_or_default();
        for (predicate, object) in file_properties(file, &dataset_page, legislation) {
            triples.push((Node::Iri(iri.clone()), predicate.to_owned(), object));
        }
        triples.push((entity.clone(), term::DCAT_DISTRIBUTION.to_owned(), Object::Iri(iri)));
    }

    // This fails if the description becomes too large, and it then stays as it is.
    if let Ok(with_files) = Description::new(description.iri(), triples) {
        *description = with_files;
    }
}
