//! Gathers the agency's details, descriptions and files for the export to the national portal.

use dela_catalogue::export::national::Export;
use dela_catalogue::export::portal::Agency;
use dela_catalogue::vocabulary;
use dela_protocol::agency::profile_iri;
use dela_protocol::description::Description;
use dela_protocol::edition::DataFile;
use dela_protocol::id::EntityId;
use dela_protocol::note::Note;

use super::details::{Details, Field};
use crate::query::{Index, IndexError};

/// The value of [`Field::Licence`] that releases the catalogue under CC0, as the portal requires.
pub const CC0: &str = "CC0-1.0";

/// The value of [`Field::Licence`] for an agency that does not deliver to the portal.
pub const NO_PORTAL: &str = "none";

/// Returns the agency as the node at the URL `site` presents it.
pub fn export(index: &Index, details: &Details, site: String) -> Result<Export, IndexError> {
    let (id, address) = (index.own(), format!("{site}/datasets/dcat"));
    let profile = index.profile(&id)?;
    let kind =
        profile.agent_type.or_else(|| vocabulary::publisher_type_iri(details.implied_kind()?));
    Ok(Export {
        agency: Agency { id, iri: profile_iri(&id), name: profile.names, kind, address },
        site,
        number: index.profile_number(&id)?,
        email: details.get(Field::Email).map(str::to_owned),
        is_cc0: details.get(Field::Licence) == Some(CC0),
    })
}

/// Returns the agency's descriptions, and the files of each. A portal would take notes for services.
pub fn entries(index: &Index) -> Result<(Vec<Description>, Vec<Vec<DataFile>>), IndexError> {
    let own = index.own();
    let with_files = |description: Description| {
        let editions = index.editions(&own, &EntityId::of(&own, description.iri()))?;
        Ok((description, editions.map(|it| it.files).unwrap_or_default()))
    };
    index
        .descriptions(&own)?
        .into_iter()
        .filter(|it| Note::of(it).is_none())
        .map(with_files)
        .collect()
}
