//! Prepares the first publication of a starting node: its profile, the records of a restored
//! backup, and the records from a federation that it has left.

use dela_core::config::Config;
use dela_core::driver::startup_publish::StartupPublication;
use dela_core::membership::moving::Carry;
use dela_core::publish::own_records::Restored;
use dela_p2p::NetworkConfig;
use dela_protocol::agency::profile_iri;
use dela_protocol::dcat::term;
use dela_protocol::description::{Description, Node as Subject, Object};
use dela_protocol::id::AgencyId;
use dela_protocol::record::{RecordKind, Statement};
use dela_store::{Reader, SledStore};

use super::{Beginner, Beginning, StartError, system};

/// Returns the first publication, and how the node begins: one that was restored from a backup
/// and has never had peers does not wait for any.
pub(super) fn prepare(
    config: &Config,
    Beginner { identity, home, .. }: &Beginner,
    network: &NetworkConfig,
    store: &mut SledStore,
    mut beginning: Beginning,
) -> Result<(StartupPublication, Beginning), StartError> {
    let restored = Restored::pending(&config.data, &identity.agency, home.federation.id());
    let restored = restored.map_err(system("reading the records of the restored backup"))?;
    if let Some(restored) = &restored {
        if !(restored.may_be_outdated() || network.knows_others()) {
            beginning = Beginning::Anew;
        }
        if beginning == Beginning::Anew {
            restored.load(store)?;
        }
    }
    let (reader, agency, name) = (store.reader(), identity.agency.id(), config.agency.as_deref());
    let profile = profile(&reader, agency, name)?;
    let mut carry = Carry::pending(&config.data)?;
    if let Some(carry) = &mut carry {
        carry.arrive(&reader, agency)?;
    }
    Ok((
        StartupPublication::new(agency, profile, name.is_some(), carry).restoring(restored),
        beginning,
    ))
}

/// Returns who the agency is, as a statement to be published where it is not
/// published already.
fn profile(
    reader: &Reader,
    agency: AgencyId,
    name: Option<&str>,
) -> Result<Option<Statement>, StartError> {
    let iri = profile_iri(&agency);
    let entity = dela_protocol::id::EntityId::of(&agency, &iri);
    if name.is_none() && reader.newest(&entity)?.is_some() {
        return Ok(None);
    }
    let unnamed = format!("Unnamed agency {}", agency.short());
    let subject = Subject::Iri(iri.clone());
    let triples = [
        (subject.clone(), term::RDF_TYPE.to_owned(), Object::Iri(term::FOAF_AGENT.to_owned())),
        (subject, term::FOAF_NAME.to_owned(), Object::plain(name.unwrap_or(&unnamed))),
    ];
    let description =
        Description::new(&iri, triples).map_err(|error| StartError::Profile(error.to_string()))?;
    Ok(Some(Statement::describe(RecordKind::Profile, &description)))
}
