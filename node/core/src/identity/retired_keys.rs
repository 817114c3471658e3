//! The file with the position at which the node retired each of its agency's earlier keys.
//!
//! It is kept beside the keys, because the replica needs it after the store has been lost.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;

use dela_os::disk;
use dela_os::state_file::StateFile;
use dela_protocol::agency::Agency;
use dela_protocol::id::{FederationId, HeadId};
use dela_protocol::record::Position;
use dela_protocol::replica::Retirement;
use serde::{Deserialize, Serialize};

const NAME: &str = "retired-keys";
const FILE: StateFile<Vec<RetiredKey>> = StateFile::declared(NAME);

#[derive(Debug, Serialize, Deserialize)]
struct RetiredKey {
    /// An agency has separate positions in each federation.
    federation: FederationId,
    key_index: u32,
    /// The public key, because a key recovery can give the index to another one.
    key: String,
    position: Position,
    head: HeadId,
}

/// Returns the known retirements of an agency's keys in a federation, by key index.
pub fn read(
    folder: &Path,
    agency: &Agency,
    federation: FederationId,
) -> io::Result<BTreeMap<u32, Retirement>> {
    let is_relevant = |retired: &RetiredKey| {
        let key = agency.key(retired.key_index);
        retired.federation == federation && key.is_some_and(|key| key.to_string() == retired.key)
    };
    let all = FILE.read(&folder.join(NAME))?.present().unwrap_or_default();
    let relevant = all.into_iter().filter(is_relevant);
    Ok(relevant
        .map(|retired| (retired.key_index, Retirement::new(retired.position, retired.head)))
        .collect())
}

/// Replaces the retirements for a federation, and keeps those for others.
pub fn write(
    folder: &Path,
    agency: &Agency,
    federation: FederationId,
    retirements: &BTreeMap<u32, Retirement>,
) -> io::Result<()> {
    let path = folder.join(NAME);
    let mut retired_keys = FILE.read(&path)?.present().unwrap_or_default();
    retired_keys.retain(|retired| retired.federation != federation);

    for (&key_index, last) in retirements {
        let Some(key) = agency.key(key_index) else { continue };
        let key = key.to_string();
        retired_keys.push(RetiredKey {
            federation,
            key_index,
            key,
            position: last.position,
            head: last.head,
        });
    }
    disk::with_reserve(folder, || FILE.write(&path, &retired_keys))
}

#[cfg(test)]
mod tests {
    use dela_protocol::time::Timestamp;

    use super::*;
    use crate::identity::Identity;

    fn new_agency(folder: &Path) -> Agency {
        Identity::open(folder, false, None, Timestamp::from_millis(1)).unwrap().agency
    }

    /// Returns the retirement of the first key at a sequence number.
    fn retired_at(seq: u64) -> BTreeMap<u32, Retirement> {
        BTreeMap::from([(0, Retirement::new(Position { epoch: 0, seq }, HeadId::NONE))])
    }

    #[test]
    fn each_federation_has_its_own_retirements() {
        let folder = tempfile::tempdir().unwrap();
        let data = folder.path();
        let agency = new_agency(data);
        let [here, elsewhere] = [1, 2].map(|byte| FederationId::from_bytes([byte; 32]));

        write(data, &agency, here, &retired_at(69)).unwrap();
        assert!(read(data, &agency, elsewhere).unwrap().is_empty());

        write(data, &agency, elsewhere, &retired_at(5)).unwrap();
        assert_eq!(read(data, &agency, here).unwrap(), retired_at(69));
    }

    #[test]
    fn a_retirement_does_not_apply_to_other_keys() {
        let folder = tempfile::tempdir().unwrap();
        let data = folder.path();
        let federation = FederationId::from_bytes([1; 32]);
        write(data, &new_agency(data), federation, &retired_at(69)).unwrap();

        let other_agency = new_agency(&data.join("other"));

        assert!(read(data, &other_agency, federation).unwrap().is_empty());
    }
}
