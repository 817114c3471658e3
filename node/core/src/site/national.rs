//! Gathers an agency's details, descriptions and files for the export to the national portal.

use dela_catalogue::export::national::Export;
use dela_catalogue::export::portal::Agency;
use dela_catalogue::vocabulary;
use dela_protocol::agency::profile_iri;
use dela_protocol::description::Description;
use dela_protocol::edition::DataFile;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::note::Note;

use super::details::{Details, Field};
use crate::files::availability::is_served;
use crate::query::{Index, IndexError};

/// The value of [`Field::Licence`] that releases the catalogue under CC0, as the portal requires.
pub const CC0: &str = "CC0-1.0";

/// The value of [`Field::Licence`] for an agency that does not deliver to the portal.
pub const NO_PORTAL: &str = "none";

const PATH: &str = "/datasets/dcat";

/// Returns the URLs at which hubs export this agency's catalogue, if its own node is a leaf. The web
/// address of a hub is known only if peers reach it through its web server.
pub fn urls_at_hubs(index: &Index) -> Option<Vec<String>> {
    let path = path_at_hub(&index.own());
    let views = index.member_nodes().into_iter().map(|(.., view)| view);
    let hubs = views.filter(|view| view.is_proven && !view.is_down);
    let origins = hubs.filter_map(|hub| dela_p2p::web_origin(&hub.address?));
    let mut urls: Vec<String> = origins.map(|origin| format!("{origin}{path}")).collect();
    urls.sort();
    if urls.is_empty() {
        // A placeholder, since no hub's web address is known.
        urls.push(format!("https://HUB{path}"));
    }
    let is_leaf = index.topology().is_hub == Some(false);
    is_leaf.then_some(urls)
}

fn path_at_hub(agency: &AgencyId) -> String {
    format!("{PATH}?agency={agency}")
}

/// Returns an agency as the node at the URL `site` presents it. `own` has the details of this node's
/// agency, and those of any other come from its signed profile.
pub fn export(
    index: &Index,
    id: AgencyId,
    own: &Details,
    site: String,
) -> Result<Export, IndexError> {
    let is_own = id == index.own();
    let details = if is_own { own.clone() } else { super::profile::signed_details(index, &id)? };
    let address =
        if is_own { format!("{site}{PATH}") } else { format!("{site}{}", path_at_hub(&id)) };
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

/// Returns an agency's descriptions, and the files of each. A portal would take notes for services,
/// and must not get one IRI from two agencies during a handover.
pub fn entries(
    index: &Index,
    agency: &AgencyId,
) -> Result<(Vec<Description>, Vec<Vec<DataFile>>), IndexError> {
    let secondary = index.secondary_iris(agency)?;
    let renaming = index.renaming(agency)?;
    let are_files_served = is_served(index, agency);
    let with_files = |description: Description| {
        let files = index.public_files(agency, &EntityId::of(agency, description.iri()))?;
        Ok((renaming.apply(description), if are_files_served { files } else { Vec::new() }))
    };

    let descriptions = index.descriptions(agency)?.into_iter();
    descriptions
        .filter(|description| {
            Note::of(description).is_none() && !secondary.contains(description.iri())
        })
        .map(with_files)
        .collect()
}

/// Returns what those entries depend on, besides the agency's own records.
pub fn version(index: &Index, agency: &AgencyId) -> Result<String, IndexError> {
    Ok(format!("{} {:?}", is_served(index, agency), index.secondary_iris(agency)?))
}
