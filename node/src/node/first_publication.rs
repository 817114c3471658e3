//! Prepares the first publication of a starting node: its profile, the records of a restored
//! backup, and the records from a federation that it has left.

use dela_core::config::Config;
use dela_core::driver::startup_publish::StartupPublication;
use dela_core::membership::moving::Carry;
use dela_core::publish::own_records::Restored;
use dela_core::site::details::{Details, Field};
use dela_core::site::profile;
use dela_os::data_folder;
use dela_p2p::NetworkConfig;
use dela_protocol::agency::profile_iri;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::record::Statement;
use dela_store::{Reader, SledStore};

use super::{Beginning, StartError, StartupIdentity, system_error};

/// Returns the first publication, and how the node begins: one that was restored from a backup
/// and has never had peers does not wait for any. Nor does a rehearsal.
pub(super) fn prepare(
    config: &Config,
    StartupIdentity { identity, home, .. }: &StartupIdentity,
    network: &NetworkConfig,
    store: &mut SledStore,
    mut beginning: Beginning,
) -> Result<(StartupPublication, Beginning), StartError> {
    let restored = Restored::pending(&config.data, &identity.agency, home.federation.id());
    let restored = restored.map_err(system_error("reading the records of the restored backup"))?;
    if let Some(restored) = &restored {
        // A node that has never had peers waits for none, and nor does a rehearsal.
        let has_had_peers = restored.may_be_outdated() || network.knows_others();
        if !has_had_peers || data_folder::is_rehearsal(&config.data) {
            beginning = Beginning::Anew;
        }
        if beginning == Beginning::Anew {
            restored.load(store)?;
        }
    }

    let reader = store.reader();
    let agency = identity.agency.id();
    let details = config.details();
    let profile = pending_profile(&reader, agency, &details)?;
    let is_named = details.get(Field::Name).is_some();

    let mut carry = Carry::pending(&config.data)?;
    if let Some(carry) = &mut carry {
        carry.arrive(&reader, agency)?;
    }
    Ok((StartupPublication::new(agency, profile, is_named, carry).restoring(restored), beginning))
}

/// Returns the agency's profile. An agency without a name keeps any profile that it has published.
fn pending_profile(
    reader: &Reader,
    agency: AgencyId,
    details: &Details,
) -> Result<Option<Statement>, StartError> {
    let entity = EntityId::of(&agency, &profile_iri(&agency));
    if details.get(Field::Name).is_none() && reader.newest(&entity)?.is_some() {
        return Ok(None);
    }
    let statement = profile::statement(&agency, details);
    statement.map(Some).map_err(|error| StartError::Profile(error.to_string()))
}
