//! Finds all copies of the agency's keys in a data folder, and checks that the current ones work.

use std::fs;
use std::path::{Path, PathBuf};

use dela_protocol::key::PublicKey;

use super::key_file::{self, KeyFileError, Passphrase};
use super::{AGENCY_KEY, COMING_KEY, COUNCIL_KEY, IdentityError, NEXT_KEY, NODE_KEY, stated};

/// The folder, in the data folder, with the new keys of an unfinished recovery.
pub const RECOVERY: &str = "recovery";

/// Returns the paths, relative to the data folder, of all files that hold a key of the agency.
/// They include the keys of an unfinished change, and copies such as `agency.key.old`.
pub fn key_files(folder: &Path) -> Result<Vec<String>, KeyFileError> {
    let mut files = key_file::names(folder)?;
    files.retain(|name| name != NODE_KEY);
    for subfolder in ["", RECOVERY, key_file::COMING] {
        let entries = fs::read_dir(folder.join(subfolder)).into_iter().flatten().flatten();
        let names = entries.filter_map(|entry| entry.file_name().into_string().ok());
        for name in names.filter(|name| may_be_key_copy(name)) {
            let name = if subfolder.is_empty() { name } else { format!("{subfolder}/{name}") };
            let path = folder.join(&name);
            let is_key = || key_file::is_locked(&path) || key_file::read_plain(&path).is_some();
            if !files.contains(&name) && is_key() {
                files.push(name);
            }
        }
    }

    files.sort();
    Ok(files)
}

fn may_be_key_copy(name: &str) -> bool {
    name.contains(".key") && (name.starts_with("agency") || name.starts_with("council"))
}

/// Checks that the key files are those that the agency's statements name. Without the passphrase,
/// only the form of an encrypted key can be checked.
pub fn verify(folder: &Path, passphrase: Option<&Passphrase>) -> Result<(), IdentityError> {
    // The first check may see the files of both sides of a rotation.
    verify_once(folder, passphrase).or_else(|_| verify_once(folder, passphrase))
}

fn verify_once(folder: &Path, passphrase: Option<&Passphrase>) -> Result<(), IdentityError> {
    // The next start completes this change of keys, whose files are all there.
    if folder.join(key_file::COMING).exists() {
        return Ok(());
    }

    let agency = stated(folder)?;
    let keys = agency.current();
    let is_current = |key: PublicKey| key == keys.key;
    let is_next = |key: PublicKey| key.commitment() == keys.next_key_commitment;

    // During a rotation, each key may still have the name of its successor.
    let is_rotating = folder.join(COMING_KEY).exists();
    let verify_either =
        |name: &str, successor: &str, is_right: &dyn Fn(PublicKey) -> bool| match verify_key_file(
            folder.join(name),
            passphrase,
            is_right,
        ) {
            Err(_)
                if is_rotating
                    && verify_key_file(folder.join(successor), passphrase, is_right).is_ok() =>
            {
                Ok(())
            }
            verified => verified,
        };
    verify_either(AGENCY_KEY, NEXT_KEY, &is_current)?;
    verify_either(NEXT_KEY, COMING_KEY, &is_next)?;

    // A folder that was restored from the keys alone gets its council key at the first start.
    let council_key = folder.join(COUNCIL_KEY);
    if council_key.exists() {
        verify_key_file(council_key, passphrase, &|_| true)?;
    }
    Ok(())
}

fn verify_key_file(
    path: PathBuf,
    passphrase: Option<&Passphrase>,
    is_right: &dyn Fn(PublicKey) -> bool,
) -> Result<(), IdentityError> {
    match key_file::read(&path, passphrase) {
        Ok(key) if is_right(key.public()) => Ok(()),
        Ok(_) => Err(IdentityError::Content { path, what: "the key that the agency has stated" }),
        // Without the passphrase, only the form of an encrypted key can be checked.
        Err(KeyFileError::Locked { .. }) => Ok(()),
        Err(_) if !path.exists() => Err(IdentityError::Incomplete { missing: path }),
        Err(error) => Err(error.into()),
    }
}
