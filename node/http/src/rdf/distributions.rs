//! Adds a dataset's shared files to its description, as distributions with URLs at this node.

use dela_catalogue::shared_files::with_files_at;
use dela_catalogue::vocabulary;
use dela_core::query::{Index, IndexError};
use dela_protocol::dcat::{Distribution, Resource, term};
use dela_protocol::description::{Description, Node, Object, Triple};
use dela_protocol::edition::DataFile;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::note::Note;

use crate::public_url::PublicAddress;
use crate::url;

/// The prefix of the IRIs of media types.
const MEDIA_TYPES: &str = "https://www.iana.org/assignments/media-types/";

/// Returns an entry's id and its shared files.
pub(crate) fn shared_with(
    index: &Index,
    agency: &AgencyId,
    iri: &str,
) -> Result<(EntityId, Vec<DataFile>), IndexError> {
    let dataset = EntityId::of(agency, iri);
    let editions = index.editions(agency, &dataset)?;
    Ok((dataset, editions.map(|editions| editions.files).unwrap_or_default()))
}

/// Returns the URL of a file at this node, which is the same for all its editions.
pub fn address(here: &PublicAddress, dataset: &EntityId, file: &DataFile) -> String {
    here.of(&format!("/dataset/{dataset}/file/{}", url::segment(&file.name)))
}

/// Returns the distributions that a dataset's uploaded files add to its description.
fn distributions(
    here: &PublicAddress,
    dataset: &EntityId,
    files: &[DataFile],
    resource: &Resource,
) -> Vec<Distribution> {
    let effective = with_files_at(resource, files, |file| address(here, dataset, file));
    effective.distribution.iter().skip(resource.distribution.len()).cloned().collect()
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

/// Returns an agency's descriptions with their shared files, for data portals. Notes are left out,
/// because a portal would treat them as data services.
pub(crate) fn descriptions(
    index: &Index,
    here: &PublicAddress,
    agency: &AgencyId,
) -> Result<Vec<Description>, IndexError> {
    let mut all = index.descriptions(agency)?;
    all.retain(|one| Note::of(one).is_none());
    all.iter_mut().try_for_each(|one| add_files(index, here, agency, one))?;
    Ok(all)
}

/// Adds an entry's shared files to its description as distributions, unless that makes the
/// description too large.
pub(crate) fn add_files(
    index: &Index,
    here: &PublicAddress,
    agency: &AgencyId,
    description: &mut Description,
) -> Result<(), IndexError> {
    let (dataset, files) = shared_with(index, agency, description.iri())?;
    // Most entries have no files, so their descriptions are not parsed.
    if files.is_empty() {
        return Ok(());
    }
    let resource = Resource::of(description);
    let shared = distributions(here, &dataset, &files, &resource);
    let entity = Node::Iri(description.iri().to_owned());
    let known = description.triples();
    let mut triples: Vec<Triple> = known
        .map(|(subject, predicate, object)| (subject.clone(), predicate.to_owned(), object.clone()))
        .collect();
    for one in shared {
        let address = one.iri.unwrap_or_default();
        let subject = Node::Iri(address.clone());
        let mut say = |predicate: &str, object: Object| {
            triples.push((subject.clone(), predicate.to_owned(), object));
        };
        say(term::RDF_TYPE, Object::Iri(term::DCAT_CLASS_DISTRIBUTION.to_owned()));
        let bytes = one.byte_size.unwrap_or_default();
        let number = format!("{}nonNegativeInteger", term::XSD);
        say(term::DCAT_BYTE_SIZE, Object::typed(bytes, number));
        for title in one.title {
            say(term::DCTERMS_TITLE, Object::plain(title.text));
        }
        for format in one.format {
            say(term::DCTERMS_FORMAT, format_object(format));
        }
        if let Some(at) = one.modified {
            say(term::DCTERMS_MODIFIED, Object::typed(at, format!("{}dateTime", term::XSD)));
        }
        let iri = |name: &String| format!("{MEDIA_TYPES}{}", name.trim_start_matches(MEDIA_TYPES));
        for (predicate, addresses) in [
            (term::DCAT_ACCESS_URL, vec![here.of(&format!("/dataset/{dataset}"))]),
            (term::DCAT_DOWNLOAD_URL, one.download_url),
            (term::DCAT_MEDIA_TYPE, one.media_type.iter().map(iri).collect()),
            (term::DCTERMS_LICENSE, one.license),
        ] {
            for iri in addresses {
                say(predicate, Object::Iri(iri));
            }
        }
        triples.push((entity.clone(), term::DCAT_DISTRIBUTION.to_owned(), Object::Iri(address)));
    }
    if let Ok(with_files) = Description::new(description.iri(), triples) {
        *description = with_files;
    }
    Ok(())
}
