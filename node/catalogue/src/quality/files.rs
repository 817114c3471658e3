//! Shared files count as distributions, as they do in the DCAT that a node serves.

use std::borrow::Cow;

use dela_protocol::dcat::{Distribution, Resource};
use dela_protocol::edition::DataFile;

use crate::links::links;

/// Returns a dataset as it is scored: with a distribution for each file that it shares.
///
/// The addresses are relative, because every node serves the files at its own.
pub fn with_files<'a>(resource: &'a Resource, files: &[DataFile]) -> Cow<'a, Resource> {
    if files.is_empty() {
        return Cow::Borrowed(resource);
    }
    let stated = resource.distribution.iter().flat_map(|one| &one.license);
    let mut licences: Vec<String> = resource.license.iter().chain(stated).cloned().collect();
    licences.dedup();
    // Of several licences it is unknown which applies to a file.
    if licences.len() > 1 {
        licences.clear();
    }
    // A file that was read from a distribution's link is counted with that distribution.
    let links = links(resource);
    let uploaded = files.iter().filter(|file| links.iter().all(|link| link.file_name != file.name));
    let mut scored = resource.clone();
    scored.distribution.extend(uploaded.filter_map(DataFile::newest).map(|edition| {
        let address = format!("/file/{}", edition.file);
        Distribution {
            access_url: vec![address.clone()],
            download_url: vec![address],
            media_type: vec![edition.media_type.clone()],
            byte_size: Some(edition.bytes.to_string()),
            license: licences.clone(),
            ..Distribution::default()
        }
    }));
    Cow::Owned(scored)
}
