//! The operator's policy: allowlists and blocklists that limit what this node accepts, regardless
//! of the federation's decisions. Each list is stored in a file.
//!
//! Invariant: the policy in force always matches the files. A rejected policy changes neither.

use std::path::{Path, PathBuf};
use std::{fs, io};

use dela_protocol::api::NodePolicy;
use dela_protocol::replica::Policy;
use serde::Serialize;
use serde::de::DeserializeOwned;

/// The file in the data folder.
const FILE_NAME: &str = "policy.json";

/// Why the policy cannot be read or kept.
#[derive(Debug, thiserror::Error)]
#[error("{path}: {reason}")]
pub struct PolicyFileError {
    /// The file.
    path: PathBuf,
    /// What is wrong.
    reason: String,
}

/// Returns the policy of a data folder; that takes everybody, where there is none.
///
/// # Errors
///
/// When the file holds something else: whom an operator has blocked must not come
/// back by a mistake in a file.
pub fn read(folder: &Path) -> Result<NodePolicy, PolicyFileError> {
    read_list(folder.join(FILE_NAME), "to accept all agencies again")
}

/// Keeps the policy of a data folder.
pub fn write(folder: &Path, policy: &NodePolicy) -> Result<(), PolicyFileError> {
    write_list(folder.join(FILE_NAME), policy)
}

/// Reads a list of the operator's; the empty one, where there is no file. `remedy` says
/// for what one would remove it.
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

/// Keeps a list of the operator's.
pub(crate) fn write_list(path: PathBuf, list: &impl Serialize) -> Result<(), PolicyFileError> {
    let bytes = serde_json::to_vec_pretty(list).map_err(io::Error::from);
    bytes
        .and_then(|bytes| dela_os::atomic_file::replace(&path, &bytes))
        .map_err(|error| PolicyFileError { path, reason: error.to_string() })
}

/// Returns a policy as the replica has it.
pub fn of_replica(policy: &NodePolicy) -> Policy {
    Policy {
        blocked: policy.blocked.iter().copied().collect(),
        allowed: policy.allowed.as_ref().map(|allowed| allowed.iter().copied().collect()),
    }
}

/// Returns the replica's policy as the API has it.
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
    fn a_policy_comes_back_and_what_is_none_blocks_the_start() {
        let folder = tempfile::tempdir().unwrap();
        assert_eq!(read(folder.path()).unwrap(), NodePolicy::default());
        let agency = AgencyId::from_bytes([7; 32]);
        let policy = NodePolicy { blocked: vec![agency], allowed: Some(Vec::new()) };
        write(folder.path(), &policy).unwrap();
        assert_eq!(read(folder.path()).unwrap(), policy);
        assert_eq!(of_node(&of_replica(&policy)), policy);
        fs::write(folder.path().join(FILE_NAME), "{\"barred\": []}").unwrap();
        let error = read(folder.path()).unwrap_err().to_string();
        assert!(error.contains("policy.json") && error.contains("barred"), "{error}");
    }
}
