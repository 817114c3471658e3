//! The operator's policy: allowlists and blocklists that limit the records that this node accepts,
//! regardless of the federation's decisions. Each list is stored in a file.
//!
//! Invariant: the policy in force always matches the files. A rejected policy changes neither.

use std::path::{Path, PathBuf};
use std::{fs, io};

use dela_os::{atomic_file, disk};
use dela_protocol::api::NodePolicy;
use dela_protocol::replica::Policy;
use serde::Serialize;
use serde::de::DeserializeOwned;

/// The file in the data folder.
const FILE_NAME: &str = "policy.json";

/// Why one of the operator's lists cannot be read or saved.
#[derive(Debug, thiserror::Error)]
#[error("{path}: {reason}")]
pub struct PolicyFileError {
    /// The file.
    path: PathBuf,
    /// The reason.
    reason: String,
}

/// Reads the policy of a data folder. Without a file, it accepts every agency.
///
/// # Errors
///
/// Fails if the file is malformed, so that a mistake in it cannot unblock an agency.
pub fn read(folder: &Path) -> Result<NodePolicy, PolicyFileError> {
    read_list(folder.join(FILE_NAME), "to accept all agencies again")
}

/// Saves the policy in a data folder.
pub fn write(folder: &Path, policy: &NodePolicy) -> Result<(), PolicyFileError> {
    write_list(folder.join(FILE_NAME), policy)
}

/// Reads one of the operator's lists, which is empty if there is no file. `remedy` completes the
/// hint "remove it …" in the error.
pub(crate) fn read_list<T: Default + DeserializeOwned>(
    path: PathBuf,
    remedy: &str,
) -> Result<T, PolicyFileError> {
    let bytes = match fs::read(&path) {
        Ok(bytes) => bytes,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(T::default()),
        Err(error) => return Err(PolicyFileError { path, reason: error.to_string() }),
    };
    serde_json::from_slice(&bytes).map_err(|error| {
        let reason = format!("cannot be parsed: {error}; fix the file, or remove it {remedy}");
        PolicyFileError { path, reason }
    })
}

/// Saves one of the operator's lists, also on a full disk.
pub(crate) fn write_list(path: PathBuf, list: &impl Serialize) -> Result<(), PolicyFileError> {
    let save = || -> io::Result<()> {
        let bytes = serde_json::to_vec_pretty(list)?;
        disk::with_reserve(atomic_file::folder_of(&path), || atomic_file::replace(&path, &bytes))
    };
    let saved = save();
    saved.map_err(|error| PolicyFileError { path, reason: error.to_string() })
}

/// Converts a policy from the API's form to the replica's.
pub fn of_replica(policy: &NodePolicy) -> Policy {
    Policy {
        blocked: policy.blocked.iter().copied().collect(),
        allowed: policy.allowed.as_ref().map(|allowed| allowed.iter().copied().collect()),
    }
}

/// Converts a policy from the replica's form to the API's.
pub fn of_node(policy: &Policy) -> NodePolicy {
    NodePolicy {
        blocked: policy.blocked.iter().copied().collect(),
        allowed: policy.allowed.as_ref().map(|allowed| allowed.iter().copied().collect()),
    }
}

#[cfg(test)]
mod tests {
    use dela_protocol::id::AgencyId;

    use super::*;

    #[test]
    fn a_folder_without_a_file_has_the_default_policy() {
        let folder = tempfile::tempdir().unwrap();
        assert_eq!(read(folder.path()).unwrap(), NodePolicy::default());
    }

    #[test]
    fn a_policy_round_trips() {
        let folder = tempfile::tempdir().unwrap();
        let agency = AgencyId::from_bytes([7; 32]);
        let policy = NodePolicy { blocked: vec![agency], allowed: Some(Vec::new()) };

        write(folder.path(), &policy).unwrap();

        assert_eq!(read(folder.path()).unwrap(), policy);
        assert_eq!(of_node(&of_replica(&policy)), policy);
    }

    #[test]
    fn an_unknown_key_is_named_with_its_file() {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join(FILE_NAME), "{\"barred\": []}").unwrap();

        let error = read(folder.path()).unwrap_err().to_string();

        assert!(error.contains("policy.json"), "{error}");
        assert!(error.contains("barred"), "{error}");
    }
}
