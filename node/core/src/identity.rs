//! The identity of the node and its agency: the keys and signed statements in the data folder.
//!
//! - `node.key` identifies the node on the network and can be replaced.
//! - `agency.key` signs for the agency, and `agency-next.key` will succeed it.
//! - `inception.cose` is the statement whose hash is the agency's id.
//! - `rotation-1.cose` and its successors each record a key rotation. The previous key is not kept,
//!   because a thief who had both it and the current key could sign a different rotation.
//! - `retired-keys` has the position at which each earlier key stopped signing ([`retired_keys`]).
//! - `council.key` signs the agency's votes if it has a seat on the federation's council.
//! - `token` gives API clients write access.
//!
//! The keys that sign for the agency can be encrypted ([`key_file`]). `node.key` is
//! replaceable and is never encrypted.
//!
//! Invariant: a file is overwritten only by the same key in another encoding, and secrets are
//! readable only by their owner. An incomplete identity causes an error that names the file to
//! restore; it never causes a new identity to be created.

use std::path::{Path, PathBuf};
use std::{fs, io};

use data_encoding::HEXLOWER as HEX;
use dela_os::data_folder::TOKEN;
use dela_protocol::agency::{Agency, AgencyError, Keys, RecoveryKeys, RecoveryKeysError, Signer};
use dela_protocol::key::SecretKey;
use dela_protocol::time::Timestamp;

use crate::identity::key_file::{KeyFileError, Passphrase};

pub mod actor;
pub mod audit_log;
pub mod key_check;
pub mod key_file;
pub mod retired_keys;
pub mod sign_in_links;
mod token_use;
pub mod tokens;

/// The file with the node's transport key.
pub const NODE_KEY: &str = "node.key";
/// The file with the agency's current publishing key.
pub const AGENCY_KEY: &str = "agency.key";
/// The file with the publishing key that the next rotation switches to.
pub const NEXT_KEY: &str = "agency-next.key";
/// The file with the new next key, while a rotation is in progress.
pub const COMING_KEY: &str = "agency-coming.key";
const COUNCIL_KEY: &str = "council.key";
/// The file with the agency's first key statement.
pub const INCEPTION: &str = "inception.cose";

/// The keys and credentials of this node and its agency.
#[derive(Debug)]
pub struct Identity {
    /// The node's transport key.
    pub node: SecretKey,
    /// The agency it publishes for.
    pub agency: Agency,
    /// The signer for the agency's records.
    pub signer: Signer,
    /// The agency's publishing key.
    pub key: SecretKey,
    /// The key that signs the agency's council votes.
    pub council: SecretKey,
    /// The passphrase that encrypts the keys, if any.
    pub passphrase: Option<Passphrase>,
    /// The absolute path of the file with the operator's token.
    pub token_file: PathBuf,
    /// The operator's API token.
    pub token: String,
    /// Whether the identity was just created.
    pub is_new: bool,
}

/// Why the identity cannot be loaded or changed.
#[derive(Debug, thiserror::Error)]
pub enum IdentityError {
    /// A file cannot be read or written.
    #[error("{path}: {source}")]
    File {
        /// The file.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// A file has unexpected content.
    #[error("{path} does not contain {what}; restore it from a backup")]
    Content {
        /// The file.
        path: PathBuf,
        /// The expected content.
        what: &'static str,
    },
    /// A key file or the passphrase is unusable.
    #[error(transparent)]
    Key(#[from] KeyFileError),
    /// The recovery keys are invalid.
    #[error(transparent)]
    Recovery(#[from] RecoveryKeysError),
    /// A restore was interrupted, so the folder has no agency yet.
    #[error("a restore into {0} was interrupted; run `delad restore` again")]
    Restoring(PathBuf),
    /// Part of the identity is missing.
    #[error(
        "{missing} is missing, but the rest of the agency's identity exists; restore it from a \
         backup (a new identity would be a different agency)"
    )]
    Incomplete {
        /// The missing file.
        missing: PathBuf,
    },
    /// A key statement is invalid.
    #[error(
        "{path} is invalid: {source}; restore it from a backup, or use a new data folder if an \
         earlier version of Dela created it"
    )]
    Statement {
        /// The file.
        path: PathBuf,
        /// The validation error.
        source: AgencyError,
    },
    /// The key is not the agency's current signing key.
    #[error("{path} is not the agency's signing key; restore it from a backup")]
    OtherKey {
        /// The file.
        path: PathBuf,
    },
}

impl Identity {
    /// Returns whether there is an agency in `folder`.
    pub fn exists(folder: &Path) -> bool {
        folder.join(INCEPTION).exists() || folder.join(key_file::COMING).join(INCEPTION).exists()
    }

    /// Fails if a restore into a folder without an agency has begun.
    pub fn refuse_interrupted_restore(folder: &Path) -> Result<(), IdentityError> {
        if folder.join(dela_os::data_folder::RESTORING).exists() {
            return Err(IdentityError::Restoring(folder.to_owned()));
        }
        Ok(())
    }

    /// Loads the identity in `folder`, or creates one if there is none. With `has_published`, an
    /// identity must already exist, so a missing one is an error.
    ///
    /// Encrypted keys are opened with the passphrase in `passphrase_file`, or else with a prompt.
    /// If that file is given, new keys are encrypted.
    pub fn open(
        folder: &Path,
        has_published: bool,
        passphrase_file: Option<&Path>,
        now: Timestamp,
    ) -> Result<Self, IdentityError> {
        fs::create_dir_all(folder).map_err(file_error(folder))?;
        key_file::finish(folder)?;
        let passphrase = Passphrase::of_folder(folder, passphrase_file)?;
        let key_passphrase = passphrase.as_ref();

        let inception = folder.join(INCEPTION);
        let is_new = !Self::exists(folder);
        if is_new {
            Self::refuse_interrupted_restore(folder)?;
            // Keys without a statement come from an interrupted first start, unless the agency has
            // published.
            if has_published {
                return Err(IdentityError::Incomplete { missing: inception });
            }
            create(folder, key_passphrase, now)?;
        }

        let agency = stated(folder)?;
        finish_rotation(folder, &agency, key_passphrase)?;
        for name in [AGENCY_KEY, NEXT_KEY] {
            if !folder.join(name).exists() {
                return Err(IdentityError::Incomplete { missing: folder.join(name) });
            }
        }

        let path = folder.join(AGENCY_KEY);
        let publishing = key_file::read(&path, key_passphrase)?;
        let signer = Signer::new(&agency, publishing.clone());
        let signer = signer.ok_or(IdentityError::OtherKey { path })?;
        let node = key_file::read_or_create(&folder.join(NODE_KEY), None)?;
        let council = key_file::read_or_create(&folder.join(COUNCIL_KEY), key_passphrase)?;

        // Clients receive this path, and have other working directories.
        let token_file = folder.join(TOKEN);
        let token_file = std::path::absolute(&token_file).unwrap_or(token_file);
        let token = read_or_create_token(&token_file)?;

        let key = publishing;
        Ok(Self { node, agency, signer, key, council, passphrase, token_file, token, is_new })
    }
}

fn read_or_create_token(path: &Path) -> Result<String, IdentityError> {
    if !path.exists() {
        let token = format!("{}\n", HEX.encode(&key_file::random::<32>()?));
        key_file::write(path, token.as_bytes(), 0o600)?;
    }
    let token = key_file::read_secret(path)?.to_string();
    if token.is_empty() {
        return Err(IdentityError::Content { path: path.to_owned(), what: "a token" });
    }
    Ok(token)
}

/// Returns the agency whose statements are in `folder`.
pub fn stated(folder: &Path) -> Result<Agency, IdentityError> {
    let statements = statements(folder)?;
    Agency::open(statements.clone()).map_err(|source| {
        // The error names the file of the first statement that breaks the chain.
        let is_invalid = |last: &usize| Agency::open(statements[..=*last].to_vec()).is_err();
        let path = match (0..statements.len()).find(is_invalid) {
            None | Some(0) => folder.join(INCEPTION),
            Some(number) => rotation_file(folder, number),
        };
        IdentityError::Statement { path, source }
    })
}

/// Reads the agency's key statements, in order.
fn statements(folder: &Path) -> Result<Vec<Vec<u8>>, IdentityError> {
    let inception = folder.join(INCEPTION);
    let mut statements = vec![fs::read(&inception).map_err(file_error(&inception))?];
    loop {
        let path = rotation_file(folder, statements.len());
        if !path.exists() {
            return Ok(statements);
        }
        statements.push(fs::read(&path).map_err(file_error(&path))?);
    }
}

fn rotation_file(folder: &Path, number: usize) -> PathBuf {
    folder.join(rotation_name(number))
}

/// Returns the name of the file with the statement of that number.
pub fn rotation_name(number: usize) -> String {
    format!("rotation-{number}.cose")
}

/// Completes a rotation whose statement is written, but whose key files are not renamed yet.
fn finish_rotation(
    folder: &Path,
    agency: &Agency,
    key_passphrase: Option<&Passphrase>,
) -> Result<(), IdentityError> {
    let current = folder.join(AGENCY_KEY);
    let next = folder.join(NEXT_KEY);
    let has_current_key = |path: &Path| -> Result<bool, IdentityError> {
        Ok(path.exists() && key_file::read(path, key_passphrase)?.public() == agency.current().key)
    };
    let rename = |from: &Path, to: &Path| fs::rename(from, to).map_err(file_error(from));

    // A power cut may have come before either step.
    if has_current_key(&next)? {
        rename(&next, &current)?;
        dela_os::atomic_file::sync_folder(folder).map_err(file_error(folder))?;
    }

    let coming = folder.join(COMING_KEY);
    if !next.exists() && coming.exists() && has_current_key(&current)? {
        rename(&coming, &next)?;
    }
    Ok(())
}

/// A key rotation whose statement is on disk. It takes effect when the replica accepts it.
#[derive(Debug)]
pub struct Rotation {
    folder: PathBuf,
    path: PathBuf,
    agency: Agency,
    passphrase: Option<Passphrase>,
    /// The signed rotation statement.
    pub statement: Vec<u8>,
    /// The new publishing key.
    pub key: SecretKey,
}

impl Rotation {
    /// Signs and stores a statement that rotates to the committed next key, and commits to a new
    /// one. The old key is void as soon as any node sees the statement. `recovery`, if given,
    /// replaces the recovery keys.
    pub fn state(
        folder: &Path,
        passphrase: Option<&Passphrase>,
        recovery: Option<RecoveryKeys>,
        now: Timestamp,
    ) -> Result<Self, IdentityError> {
        let mut agency = stated(folder)?;
        // After an interrupted rotation, the current key is still in the next key's file.
        finish_rotation(folder, &agency, passphrase)?;
        let present = key_file::read(&folder.join(AGENCY_KEY), passphrase)?;
        let key = key_file::read(&folder.join(NEXT_KEY), passphrase)?;

        let coming = folder.join(COMING_KEY);
        if coming.exists() {
            fs::remove_file(&coming).map_err(file_error(&coming))?;
        }

        let next_key = key_file::draw()?;
        let mut keys = Keys {
            key: key.public(),
            next_key_commitment: next_key.public().commitment(),
            issued_at: now,
            ..agency.current().clone()
        };
        if let Some(recovery) = recovery {
            recovery.name_in(&mut keys)?;
        }
        key_file::write_key(&coming, &next_key, passphrase)?;

        let statement = agency.sign_rotation(&keys, &present, &key);
        let path = rotation_file(folder, agency.statements().len());
        agency
            .follow(statement.clone())
            .map_err(|source| IdentityError::Statement { path: path.clone(), source })?;
        key_file::write(&path, &statement, 0o644)?;

        let folder = folder.to_owned();
        let passphrase = passphrase.cloned();
        Ok(Self { folder, path, agency, passphrase, statement, key })
    }

    /// Moves the keys into place, and returns the agency with its new key.
    pub fn complete(self) -> Result<(Agency, SecretKey), IdentityError> {
        finish_rotation(&self.folder, &self.agency, self.passphrase.as_ref())?;
        Ok((self.agency, self.key))
    }

    /// Cancels a rotation that was never announced. The statement is deleted first: without it, the
    /// leftover key is harmless and is generated again.
    pub fn undo(self) -> Result<(), IdentityError> {
        fs::remove_file(&self.path).map_err(file_error(&self.path))?;
        dela_os::atomic_file::sync_folder(&self.folder).map_err(file_error(&self.folder))?;
        let coming = self.folder.join(COMING_KEY);
        fs::remove_file(&coming).map_err(file_error(&coming))
    }
}

/// Creates the keys and the inception statement. The statement is written last: until then the
/// agency does not exist, and a retry can reuse the keys.
fn create(
    folder: &Path,
    passphrase: Option<&Passphrase>,
    now: Timestamp,
) -> Result<(), IdentityError> {
    let agency = key_file::read_or_create(&folder.join(AGENCY_KEY), passphrase)?;
    let next = key_file::read_or_create(&folder.join(NEXT_KEY), passphrase)?;
    let inception = Keys {
        key: agency.public(),
        next_key_commitment: next.public().commitment(),
        recovery_threshold: 0,
        recovery_keys: Vec::new(),
        issued_at: now,
    };
    let statement = inception.sign_inception(&agency);
    Ok(key_file::write(&folder.join(INCEPTION), &statement, 0o644)?)
}

/// Returns bytes from the operating system's secure random number generator.
pub(crate) fn random_bytes<const N: usize>() -> io::Result<[u8; N]> {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes).map(|()| bytes).map_err(io::Error::other)
}

fn file_error(path: &Path) -> impl FnOnce(io::Error) -> IdentityError {
    move |source| IdentityError::File { path: path.to_owned(), source }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn open_identity(folder: &Path) -> Result<Identity, IdentityError> {
        Identity::open(folder, false, None, Timestamp::from_millis(1))
    }

    fn begin_rotation(folder: &Path) -> Result<Rotation, IdentityError> {
        Rotation::state(folder, None, None, Timestamp::from_millis(2))
    }

    fn rotate(folder: &Path, recovery: Option<RecoveryKeys>) -> Result<Agency, IdentityError> {
        let rotation = Rotation::state(folder, None, recovery, Timestamp::from_millis(2))?;
        Ok(rotation.complete().unwrap().0)
    }

    #[test]
    fn an_identity_is_made_once_and_then_kept() {
        let folder = tempfile::tempdir().unwrap();

        let first = open_identity(folder.path()).unwrap();
        let second = open_identity(folder.path()).unwrap();

        assert!(first.is_new);
        assert!(!second.is_new);
        assert_eq!(first.agency.id(), second.agency.id());
        assert_eq!(first.token, second.token);
    }

    #[test]
    fn clients_in_any_folder_find_the_token() {
        let folder = tempfile::tempdir_in(".").unwrap();
        let relative = folder.path().strip_prefix(std::env::current_dir().unwrap());
        let identity = open_identity(relative.unwrap_or(folder.path())).unwrap();
        assert!(identity.token_file.is_absolute(), "{}", identity.token_file.display());
        assert_eq!(fs::read_to_string(identity.token_file).unwrap().trim(), identity.token.trim());
    }

    #[test]
    fn an_interrupted_rotation_is_finished_at_the_next_start() {
        let folder = tempfile::tempdir().unwrap();
        let before = open_identity(folder.path()).unwrap();
        let rotation = begin_rotation(folder.path()).unwrap();
        let new_key = rotation.key.public();
        drop(rotation); // A crash before the keys are moved into place.

        let after = open_identity(folder.path()).unwrap();

        assert_eq!(after.agency.id(), before.agency.id());
        assert_eq!(after.agency.key_index(), 1);
        assert_eq!(after.key.public(), new_key);
    }

    #[test]
    fn an_interrupted_rotation_is_finished_before_the_next_rotation() {
        let folder = tempfile::tempdir().unwrap();
        open_identity(folder.path()).unwrap();
        let interrupted = begin_rotation(folder.path()).unwrap();
        drop(interrupted);

        let (agency, _) = begin_rotation(folder.path()).unwrap().complete().unwrap();

        assert_eq!(agency.key_index(), 2, "both rotations count");
        assert_eq!(open_identity(folder.path()).unwrap().agency, agency);
    }

    #[test]
    fn an_undone_rotation_changes_nothing() {
        let folder = tempfile::tempdir().unwrap();
        open_identity(folder.path()).unwrap();
        let (agency, _) = begin_rotation(folder.path()).unwrap().complete().unwrap();

        begin_rotation(folder.path()).unwrap().undo().unwrap();

        assert_eq!(open_identity(folder.path()).unwrap().agency, agency);
    }

    #[test]
    fn half_an_identity_is_an_error_and_not_a_new_one() {
        let folder = tempfile::tempdir().unwrap();
        open_identity(folder.path()).unwrap();
        fs::remove_file(folder.path().join(AGENCY_KEY)).unwrap();
        assert!(matches!(open_identity(folder.path()), Err(IdentityError::Incomplete { .. })));
    }

    #[test]
    fn an_agency_that_has_published_is_not_replaced_by_a_new_one() {
        let folder = tempfile::tempdir().unwrap();
        open_identity(folder.path()).unwrap();
        fs::remove_file(folder.path().join(INCEPTION)).unwrap();

        let has_published = true;
        let opened = Identity::open(folder.path(), has_published, None, Timestamp::default());
        assert!(matches!(opened, Err(IdentityError::Incomplete { .. })));
    }

    #[cfg(unix)]
    #[test]
    fn a_secret_that_others_can_read_is_refused() {
        use std::os::unix::fs::PermissionsExt as _;
        let folder = tempfile::tempdir().unwrap();
        open_identity(folder.path()).unwrap();
        let path = folder.path().join(NODE_KEY);
        fs::set_permissions(&path, fs::Permissions::from_mode(0o644)).unwrap();
        let exposed = open_identity(folder.path()).unwrap_err();
        assert!(matches!(exposed, IdentityError::Key(KeyFileError::Exposed { .. })));
    }

    /// Writes a passphrase file with `text` in a folder of its own.
    fn passphrase_file(text: &str) -> (tempfile::TempDir, PathBuf) {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("passphrase");
        key_file::write(&path, text.as_bytes(), 0o600).unwrap();
        (folder, path)
    }

    fn open_with_passphrase(folder: &Path, file: &Path) -> Result<Identity, IdentityError> {
        Identity::open(folder, false, Some(file), Timestamp::from_millis(1))
    }

    fn file_names_beginning_with(folder: &Path, prefix: &str) -> Vec<String> {
        let names = fs::read_dir(folder)
            .unwrap()
            .map(|entry| entry.unwrap().file_name().into_string().unwrap());
        names.filter(|name| name.starts_with(prefix)).collect()
    }

    #[test]
    fn a_passphrase_protects_the_agency_keys_across_a_rotation() {
        let data = tempfile::tempdir().unwrap();
        let folder = data.path();
        let is_encrypted = |name: &str| key_file::is_encrypted(&folder.join(name)).unwrap();
        let (_outside, passphrase) = passphrase_file("hemlig");

        let identity = open_with_passphrase(folder, &passphrase).unwrap();
        assert!(is_encrypted(AGENCY_KEY));
        assert!(is_encrypted(NEXT_KEY));
        assert!(is_encrypted(COUNCIL_KEY));
        assert!(!is_encrypted(NODE_KEY));
        assert!(!format!("{identity:?}").contains("hemlig"));

        let rotation =
            Rotation::state(folder, identity.passphrase.as_ref(), None, Timestamp::default());
        let (rotated, _) = rotation.unwrap().complete().unwrap();
        assert!(is_encrypted(AGENCY_KEY));
        assert!(is_encrypted(NEXT_KEY));
        assert_eq!(file_names_beginning_with(folder, "agency-"), [NEXT_KEY], "no old key is left");
        assert_eq!(open_with_passphrase(folder, &passphrase).unwrap().agency, rotated);

        let key_before = fs::read(folder.join(AGENCY_KEY)).unwrap();
        let (_outside, wrong_passphrase) = passphrase_file("en annan");
        let error = open_with_passphrase(folder, &wrong_passphrase).unwrap_err();
        assert!(
            matches!(error, IdentityError::Key(KeyFileError::WrongPassphrase { .. })),
            "{error}"
        );
        assert_eq!(fs::read(folder.join(AGENCY_KEY)).unwrap(), key_before);
    }

    #[test]
    fn recovery_keys_stay_until_a_rotation_replaces_them() {
        let folder = tempfile::tempdir().unwrap();
        open_identity(folder.path()).unwrap();
        let keys = [1, 2, 3].map(|seed| SecretKey::from_bytes(&[seed; 32]).public());
        let threshold = 2;

        let recovery = RecoveryKeys::new(threshold, keys.to_vec()).unwrap();
        let with_keys = rotate(folder.path(), Some(recovery)).unwrap();
        assert_eq!(with_keys.current().recovery_threshold, threshold);
        assert_eq!(with_keys.current().recovery_keys, keys);

        let unchanged = rotate(folder.path(), None).unwrap();
        assert_eq!(unchanged.current().recovery_keys, keys);

        let cleared = rotate(folder.path(), Some(RecoveryKeys::none())).unwrap();
        assert!(cleared.current().recovery_keys.is_empty());
    }

    #[test]
    fn the_key_that_a_rotation_retires_may_become_a_recovery_key() {
        let folder = tempfile::tempdir().unwrap();
        let current_key = open_identity(folder.path()).unwrap().key.public();
        let recovery = RecoveryKeys::new(1, vec![current_key]).unwrap();

        let rotated = rotate(folder.path(), Some(recovery));

        assert!(rotated.is_ok());
    }

    #[test]
    fn the_key_that_a_rotation_activates_cannot_be_a_recovery_key() {
        let folder = tempfile::tempdir().unwrap();
        open_identity(folder.path()).unwrap();
        let next_key = key_file::read(&folder.path().join(NEXT_KEY), None).unwrap().public();
        let recovery = RecoveryKeys::new(1, vec![next_key]).unwrap();

        let refused = rotate(folder.path(), Some(recovery));

        assert!(matches!(refused, Err(IdentityError::Recovery(_))));
        let agency = open_identity(folder.path()).unwrap().agency;
        assert_eq!(agency.key_index(), 0, "nothing was rotated");
    }
}
