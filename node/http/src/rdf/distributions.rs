//! Adds a dataset's shared files to its description, as distributions with URLs at this node.

use dela_catalogue::export::files;
use dela_core::query::{Index, IndexError};
use dela_protocol::description::Description;
use dela_protocol::edition::DataFile;
use dela_protocol::id::{AgencyId, EntityId};

use crate::public_url::PublicAddress;

/// Returns an entry's id and its shared files.
pub(crate) fn shared_with(
    index: &Index,
    agency: &AgencyId,
    iri: &str,
) -> Result<(EntityId, Vec<DataFile>), IndexError> {
    let dataset = EntityId::of(agency, iri);
    let editions = index.editions(agency, &dataset)?;
    Ok((dataset, editions.map_or_default(|editions| editions.files)))
}

/// Returns the URL of a file at this node, which is the same for all its editions.
pub fn address(base_url: &PublicAddress, dataset: &EntityId, file: &DataFile) -> String {
    files::url(&base_url.of(""), dataset, file)
}

/// Returns an agency's descriptions with their shared files, for data portals. Notes are left out,
/// because a portal would treat them as data services.
pub(crate) fn descriptions(
    index: &Index,
    base_url: &PublicAddress,
    agency: &AgencyId,
) -> Result<Vec<Description>, IndexError> {
    let (mut descriptions, shared) = dela_core::site::national::entries(index, agency)?;
    for (description, shared) in descriptions.iter_mut().zip(&shared) {
        let dataset = EntityId::of(agency, description.iri());
        files::add(description, shared, &base_url.of(""), &dataset);
    }
    Ok(descriptions)
}

/// Adds an entry's shared files to its description.
pub(crate) fn add_files(
    index: &Index,
    base_url: &PublicAddress,
    agency: &AgencyId,
    description: &mut Description,
) -> Result<(), IndexError> {
    let (dataset, files) = shared_with(index, agency, description.iri())?;
    files::add(description, &files, &base_url.of(""), &dataset);
    Ok(())
}
