//! Adds a dataset's shared files to its exported description, as distributions at a node.

use dela_protocol::dcat::{Resource, term};
use dela_protocol::description::{Description, Node, Object, Triple};
use dela_protocol::edition::DataFile;
use dela_protocol::id::EntityId;

use crate::shared_files::with_files_at;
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

/// Adds the files, and the date of the newest edition, unless that makes the description too large.
pub fn add(description: &mut Description, files: &[DataFile], site: &str, dataset: &EntityId) {
    // Most entries have no files, so their descriptions are not parsed.
    if files.is_empty() {
        return;
    }

    let resource = Resource::of(description);
    let effective = with_files_at(&resource, files, |file| url(site, dataset, file)).into_owned();
    let entity = Node::Iri(description.iri().to_owned());
    let known = description.triples();
    let mut triples: Vec<Triple> = known
        .map(|(subject, predicate, object)| (subject.clone(), predicate.to_owned(), object.clone()))
        .collect();

    if let Some(at) = effective.modified.filter(|at| Some(&**at) != vocabulary::changed(&resource))
    {
        triples.retain(|(subject, predicate, _)| {
            *subject != entity || predicate != term::DCTERMS_MODIFIED
        });
        let at = Object::typed(at, format!("{}dateTime", term::XSD));
        triples.push((entity.clone(), term::DCTERMS_MODIFIED.to_owned(), at));
    }

    for distribution in effective.distribution.into_iter().skip(resource.distribution.len()) {
        let address = distribution.iri.unwrap_or_default();
        let subject = Node::Iri(address.clone());
        let mut add_property = |predicate: &str, object: Object| {
            triples.push((subject.clone(), predicate.to_owned(), object));
        };
        add_property(term::RDF_TYPE, Object::Iri(term::DCAT_CLASS_DISTRIBUTION.to_owned()));

        let bytes = distribution.byte_size.unwrap_or_default();
        let datatype = format!("{}nonNegativeInteger", term::XSD);
        add_property(term::DCAT_BYTE_SIZE, Object::typed(bytes, datatype));
        for law in description.objects(&entity, term::DCATAP_APPLICABLE_LEGISLATION) {
            add_property(term::DCATAP_APPLICABLE_LEGISLATION, law.clone());
        }

        for title in distribution.title {
            add_property(term::DCTERMS_TITLE, Object::plain(title.text));
        }
        for format in distribution.format {
            add_property(term::DCTERMS_FORMAT, format_object(format));
        }
        if let Some(at) = distribution.modified {
            add_property(
                term::DCTERMS_MODIFIED,
                Object::typed(at, format!("{}dateTime", term::XSD)),
            );
        }

        let iri = |name: &String| format!("{MEDIA_TYPES}{}", name.trim_start_matches(MEDIA_TYPES));
        for (predicate, addresses) in [
            (term::DCAT_ACCESS_URL, vec![format!("{site}/dataset/{dataset}")]),
            (term::DCAT_DOWNLOAD_URL, distribution.download_url),
            (term::DCAT_MEDIA_TYPE, distribution.media_type.iter().map(iri).collect()),
            (term::DCTERMS_LICENSE, distribution.license),
        ] {
            for iri in addresses {
                add_property(predicate, Object::Iri(iri));
            }
        }
        triples.push((entity.clone(), term::DCAT_DISTRIBUTION.to_owned(), Object::Iri(address)));
    }

    if let Ok(with_files) = Description::new(description.iri(), triples) {
        *description = with_files;
    }
}
