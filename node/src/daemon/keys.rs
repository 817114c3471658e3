//! `delad keys`: lists, encrypts and decrypts the key files in a data folder.
//!
//! Invariants: secret keys are never printed. All key files are replaced atomically, so a folder
//! never ends up with keys under two different passphrases.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::{Path, PathBuf};

use clap::Subcommand;
use dela_core::config::Config;
use dela_core::identity;
use dela_core::identity::key_file::{FileSet, KeyFileError, Passphrase};
use dela_core::identity::{Identity, key_check, key_file};
use dela_os::data_folder;
use dela_protocol::agency::{Agency, Change};

use super::offline_commands::CommandError;

/// The subcommands of `delad keys`.
#[derive(Debug, Subcommand)]
pub(super) enum KeysCommand {
    /// Encrypt the agency's key files with a passphrase, or change the passphrase
    ///
    /// The node must be stopped. Keys that are already encrypted are first decrypted with their
    /// current passphrase, which is read from `--passphrase-file` or from a prompt.
    Encrypt {
        /// Read the new passphrase from this file
        ///
        /// Without this flag, unencrypted keys are encrypted with the passphrase in
        /// `--passphrase-file`. In all other cases you are prompted for the new passphrase.
        #[arg(long, value_name = "FILE")]
        new_passphrase_file: Option<PathBuf>,
    },
    /// Remove the passphrase from the agency's key files; the node must be stopped
    Decrypt,
}

/// Runs the subcommand, and returns the text to print.
pub(super) fn run(config: &Config, what: Option<&KeysCommand>) -> Result<String, CommandError> {
    if !Identity::exists(&config.data) {
        return Err(CommandError::NoAgency(config.data.clone()));
    }
    match what {
        None => show(config),
        Some(KeysCommand::Encrypt { new_passphrase_file }) => {
            encrypt(config, new_passphrase_file.as_deref())
        }
        Some(KeysCommand::Decrypt) => decrypt(config),
    }
}

/// Lists the keys. Encrypted ones are opened only if that needs no prompt.
fn show(config: &Config) -> Result<String, CommandError> {
    let folder = &config.data;
    let passphrase = config.passphrase_file.as_deref().map(Passphrase::read).transpose()?;
    let agency = identity::stated(folder)?;

    let mut text = format!("agency {}\n", agency.id());
    let node_key = Some(identity::NODE_KEY.to_owned()).filter(|name| folder.join(name).exists());
    for name in key_check::key_files(folder)?.into_iter().chain(node_key) {
        let path = folder.join(&name);
        let protection = if key_file::is_locked(&path) { "encrypted" } else { "not encrypted" };
        let public_key = match key_file::read(&path, passphrase.as_ref()) {
            Ok(key) => key.public().to_string(),
            Err(KeyFileError::Locked { .. }) if name == identity::AGENCY_KEY => {
                format!("{} (from the key statement; not decrypted)", agency.current().key)
            }
            Err(KeyFileError::Locked { .. }) => "not decrypted: no --passphrase-file".to_owned(),
            Err(KeyFileError::WrongPassphrase { .. }) => "wrong passphrase".to_owned(),
            Err(error) => error.to_string(),
        };
        let _ = writeln!(text, "{name:<20} {protection:<13} {public_key}");
    }

    text.push_str(&statements(&agency));
    Ok(text)
}

/// Describes the agency's key history and its recovery keys.
pub(super) fn statements(agency: &Agency) -> String {
    let mut text = String::new();
    for (number, (keys, change)) in agency.history().enumerate() {
        let kind = match change {
            Change::Inception => "inception",
            Change::Rotation => "rotation",
            Change::Recovery => "recovery",
        };
        let issued_at = keys.issued_at;
        let _ = writeln!(text, "statement {number} {kind:<9} {issued_at} key {}", keys.key);
    }

    let current = agency.current();
    if current.recovery_keys.is_empty() {
        text.push_str("no recovery keys: the agency cannot be recovered if its keys are lost\n");
        return text;
    }
    let _ = writeln!(
        text,
        "recovery requires {} of these {} keys:",
        current.recovery_threshold,
        current.recovery_keys.len()
    );
    for key in &current.recovery_keys {
        let _ = writeln!(text, "  {key}");
    }
    text
}

/// Encrypts the keys, with the passphrase in `new_file` if one is given.
fn encrypt(config: &Config, new_file: Option<&Path>) -> Result<String, CommandError> {
    let folder = &config.data;
    // The lock fails if a node is running, and keeps one from starting.
    let _lock = dela_store::hold(&folder.join(data_folder::STORE))?;
    // A crash may have interrupted an earlier replacement of the keys.
    key_file::finish(folder)?;

    let old_passphrase = Passphrase::of_folder(folder, config.passphrase_file.as_deref())?;
    let names = key_check::key_files(folder)?;
    let is_any_plain = names.iter().any(|name| !key_file::is_locked(&folder.join(name)));
    let new_passphrase = match (new_file, &old_passphrase) {
        (Some(file), _) => Passphrase::read(file)?,
        // Plain keys get the passphrase that the settings already name.
        (None, Some(given)) if config.passphrase_file.is_some() && is_any_plain => given.clone(),
        (None, _) => {
            Passphrase::ask_for_new("New passphrase for the keys: ")?.ok_or(KeyFileError::Empty)?
        }
    };

    let count = rewrite_keys(folder, &names, old_passphrase.as_ref(), Some(&new_passphrase))?;
    Ok(format!(
        "Encrypted {count} keys. They are unusable without the passphrase, so keep a copy of it away \
         from this machine.\nEarlier copies of the data folder still contain the keys as they \
         were.\n"
    ))
}

fn decrypt(config: &Config) -> Result<String, CommandError> {
    let folder = &config.data;
    // The lock fails if a node is running, and keeps one from starting.
    let _lock = dela_store::hold(&folder.join(data_folder::STORE))?;
    // A crash may have interrupted an earlier replacement of the keys.
    key_file::finish(folder)?;
    let old_passphrase = Passphrase::of_folder(folder, config.passphrase_file.as_deref())?;
    let names = key_check::key_files(folder)?;
    let count = rewrite_keys(folder, &names, old_passphrase.as_ref(), None)?;

    let reminder = if config.passphrase_file.is_some() {
        "New keys will still be encrypted as long as `passphrase_file` is set.\n"
    } else {
        ""
    };
    Ok(format!("Decrypted {count} keys.\n{reminder}"))
}

/// Writes the keys again, and returns how many. Nothing is written unless all keys in use can be
/// opened. A copy under another passphrase stays as it is.
fn rewrite_keys(
    folder: &Path,
    names: &[String],
    old_passphrase: Option<&Passphrase>,
    new_passphrase: Option<&Passphrase>,
) -> Result<usize, CommandError> {
    let mut files_by_subfolder = BTreeMap::<&str, FileSet>::new();
    let mut count = 0;
    for name in names {
        let path = folder.join(name);
        let is_copy = path.extension().is_none_or(|extension| extension != "key");
        let opened =
            key_file::read_plain(&path).map_or_else(|| key_file::read(&path, old_passphrase), Ok);
        let key = match opened {
            // A copy under another passphrase stays as it is.
            Err(_) if is_copy => continue,
            read => read?,
        };

        // The keys are grouped by subfolder, and each group is replaced together.
        let (subfolder, name) = name.split_once('/').unwrap_or(("", name));
        files_by_subfolder
            .entry(subfolder)
            .or_default()
            .add_secret(name, key_file::to_text(&key, new_passphrase)?.as_bytes());
        count += 1;
    }

    for (subfolder, files) in files_by_subfolder {
        files.put(&folder.join(subfolder))?;
    }
    Ok(count)
}

#[cfg(test)]
mod tests {
    use dela_core::identity::IdentityError;
    use dela_protocol::time::Timestamp;

    use super::*;

    /// A data folder with an agency, and files with two passphrases.
    struct Machine {
        folder: tempfile::TempDir,
    }

    impl Machine {
        fn new() -> Self {
            let machine = Self { folder: tempfile::tempdir().unwrap() };
            for name in ["one", "two"] {
                key_file::write(&machine.file(name), format!("{name}\n").as_bytes(), 0o600)
                    .unwrap();
            }
            machine.open_with_passphrase(None).unwrap();
            machine
        }

        fn file(&self, name: &str) -> PathBuf {
            self.folder.path().join(name)
        }

        fn data(&self) -> PathBuf {
            self.file("data")
        }

        fn config(&self, passphrase: Option<&str>) -> Config {
            let passphrase_file = passphrase.map(|name| self.file(name));
            Config { data: self.data(), passphrase_file, ..Config::default() }
        }

        fn open_with_passphrase(
            &self,
            passphrase: Option<&str>,
        ) -> Result<Identity, IdentityError> {
            let file = passphrase.map(|name| self.file(name));
            Identity::open(&self.data(), false, file.as_deref(), Timestamp::default())
        }

        /// Encrypts the keys with the passphrase in the settings.
        fn encrypt_with(&self, passphrase: &str) -> Result<String, CommandError> {
            let command = KeysCommand::Encrypt { new_passphrase_file: None };
            run(&self.config(Some(passphrase)), Some(&command))
        }

        fn change_passphrase(
            &self,
            current: Option<&str>,
            new: &str,
        ) -> Result<String, CommandError> {
            let new_passphrase_file = Some(self.file(new));
            run(&self.config(current), Some(&KeysCommand::Encrypt { new_passphrase_file }))
        }

        fn decrypt_with(&self, passphrase: &str) -> Result<String, CommandError> {
            run(&self.config(Some(passphrase)), Some(&KeysCommand::Decrypt))
        }

        fn list_keys(&self, passphrase: Option<&str>) -> String {
            run(&self.config(passphrase), None).unwrap()
        }

        fn key_file_contents(&self) -> Vec<(String, Vec<u8>)> {
            let names = key_file::names(&self.data()).unwrap();
            names
                .into_iter()
                .map(|name| (name.clone(), std::fs::read(self.data().join(name)).unwrap()))
                .collect()
        }
    }

    #[test]
    fn keys_survive_encryption_a_new_passphrase_and_decryption() {
        let machine = Machine::new();
        let original = machine.open_with_passphrase(None).unwrap();

        machine.encrypt_with("one").unwrap();
        assert!(machine.open_with_passphrase(Some("two")).is_err());
        let encrypted = machine.open_with_passphrase(Some("one")).unwrap();
        assert_eq!(encrypted.agency, original.agency);

        machine.change_passphrase(Some("one"), "two").unwrap();
        assert!(machine.open_with_passphrase(Some("one")).is_err());
        let encrypted_again = machine.open_with_passphrase(Some("two")).unwrap();
        assert_eq!(encrypted_again.council.public(), original.council.public());

        machine.decrypt_with("two").unwrap();
        let decrypted = machine.open_with_passphrase(None).unwrap();
        assert_eq!(decrypted.key.public(), original.key.public());
    }

    #[test]
    fn no_copy_of_a_key_stays_unencrypted() {
        let machine = Machine::new();
        let data = machine.data();
        let key = std::fs::read(data.join(identity::AGENCY_KEY)).unwrap();
        let copies = ["agency.key.replaced", "agency.key.old", "recovery/agency.key"];
        for copy in copies {
            key_file::write(&data.join(copy), &key, 0o600).unwrap();
        }
        let listing = machine.list_keys(None);
        assert!(copies.iter().all(|copy| listing.contains(copy)), "{listing}");

        machine.change_passphrase(None, "one").unwrap();

        assert!(!data.join("agency.key.replaced").exists());
        assert!(key_file::is_encrypted(&data.join("agency.key.old")).unwrap());
        assert!(key_file::is_encrypted(&data.join("recovery/agency.key")).unwrap());
    }

    #[test]
    fn with_a_wrong_passphrase_nothing_is_changed() {
        let machine = Machine::new();
        let (right, wrong, missing_file) = ("one", "two", "none");
        machine.change_passphrase(None, right).unwrap();
        let before = machine.key_file_contents();

        machine.change_passphrase(Some(wrong), right).unwrap_err();
        machine.decrypt_with(wrong).unwrap_err();
        machine.change_passphrase(Some(missing_file), right).unwrap_err();
        machine.change_passphrase(Some(right), missing_file).unwrap_err();

        assert_eq!(machine.key_file_contents(), before);
    }

    #[test]
    fn the_listing_shows_no_secret_keys() {
        let machine = Machine::new();
        let identity = machine.open_with_passphrase(None).unwrap();
        let secrets = [&identity.key, &identity.council, &identity.node]
            .map(|key| data_encoding::HEXLOWER.encode(&key.to_bytes()));
        machine.encrypt_with("one").unwrap();

        for (passphrase, opens_the_keys) in
            [(None, false), (Some("one"), true), (Some("two"), false)]
        {
            let listing = machine.list_keys(passphrase);

            assert!(!secrets.iter().any(|secret| listing.contains(secret)));
            assert!(listing.contains(&identity.agency.id().to_string()), "{listing}");
            assert!(listing.contains("no recovery keys"), "{listing}");
            let shows_council_key = listing.contains(&identity.council.public().to_string());
            assert_eq!(shows_council_key, opens_the_keys, "{listing}");
        }
    }
}
