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
    let node = Some(identity::NODE_KEY.to_owned()).filter(|name| folder.join(name).exists());
    for name in key_check::key_files(folder)?.into_iter().chain(node) {
        let path = folder.join(&name);
        let protection = if key_file::is_locked(&path) { "encrypted" } else { "not encrypted" };
        let public = match key_file::read(&path, passphrase.as_ref()) {
            Ok(key) => key.public().to_string(),
            Err(KeyFileError::Locked { .. }) if name == identity::AGENCY_KEY => {
                format!("{} (from the key statement; not decrypted)", agency.current().key)
            }
            Err(KeyFileError::Locked { .. }) => "not decrypted: no --passphrase-file".to_owned(),
            Err(KeyFileError::WrongPassphrase { .. }) => "wrong passphrase".to_owned(),
            Err(error) => error.to_string(),
        };
        let _ = writeln!(text, "{name:<20} {protection:<13} {public}");
    }

    text.push_str(&statements(&agency));
    Ok(text)
}

/// Describes the agency's key history and its recovery keys.
pub(super) fn statements(agency: &Agency) -> String {
    let mut text = String::new();
    for (number, (keys, change)) in agency.history().enumerate() {
        let what = match change {
            Change::Inception => "inception",
            Change::Rotation => "rotation",
            Change::Recovery => "recovery",
        };
        let at = keys.issued_at;
        let _ = writeln!(text, "statement {number} {what:<9} {at} key {}", keys.key);
    }

    let now = agency.current();
    if now.recovery_keys.is_empty() {
        text.push_str("no recovery keys: the agency cannot be recovered if its keys are lost\n");
        return text;
    }
    let _ = writeln!(
        text,
        "recovery requires {} of these {} keys:",
        now.recovery_threshold,
        now.recovery_keys.len()
    );
    for key in &now.recovery_keys {
        let _ = writeln!(text, "  {key}");
    }
    text
}

/// Encrypts the keys, with the passphrase in `new_file` if one is given.
fn encrypt(config: &Config, new_file: Option<&Path>) -> Result<String, CommandError> {
    let folder = &config.data;
    // The lock fails if a node is running, and keeps one from starting.
    let _alone = dela_store::hold(&folder.join(data_folder::STORE))?;
    // A crash may have interrupted an earlier replacement of the keys.
    key_file::finish(folder)?;

    let before = Passphrase::of_folder(folder, config.passphrase_file.as_deref())?;
    let names = key_check::key_files(folder)?;
    let is_any_plain = names.iter().any(|name| !key_file::is_locked(&folder.join(name)));
    let after = match (new_file, &before) {
        (Some(file), _) => Passphrase::read(file)?,
        // Plain keys get the passphrase that the settings already name.
        (None, Some(given)) if config.passphrase_file.is_some() && is_any_plain => given.clone(),
        (None, _) => {
            Passphrase::ask_for_new("New passphrase for the keys: ")?.ok_or(KeyFileError::Empty)?
        }
    };

    let count = rewrite(folder, &names, before.as_ref(), Some(&after))?;
    Ok(format!(
        "Encrypted {count} keys. They are unusable without the passphrase, so keep a copy of it away \
         from this machine.\nEarlier copies of the data folder still contain the keys as they \
         were.\n"
    ))
}

fn decrypt(config: &Config) -> Result<String, CommandError> {
    let folder = &config.data;
    // The lock fails if a node is running, and keeps one from starting.
    let _alone = dela_store::hold(&folder.join(data_folder::STORE))?;
    // A crash may have interrupted an earlier replacement of the keys.
    key_file::finish(folder)?;
    let before = Passphrase::of_folder(folder, config.passphrase_file.as_deref())?;
    let names = key_check::key_files(folder)?;
    let count = rewrite(folder, &names, before.as_ref(), None)?;
    let is_set = config.passphrase_file.is_some();
    let new = "New keys will still be encrypted as long as `passphrase_file` is set.\n";
    let set = if is_set { new } else { "" };
    Ok(format!("Decrypted {count} keys.\n{set}"))
}

/// Writes the keys again, and returns how many. Nothing is written unless all keys in use can be
/// opened. A copy under another passphrase stays as it is.
fn rewrite(
    folder: &Path,
    names: &[String],
    before: Option<&Passphrase>,
    after: Option<&Passphrase>,
) -> Result<usize, CommandError> {
    let mut sets = BTreeMap::<&str, FileSet>::new();
    let mut count = 0;
    for name in names {
        let path = folder.join(name);
        let is_copy = path.extension().is_none_or(|extension| extension != "key");
        let opened = key_file::read_plain(&path).map_or_else(|| key_file::read(&path, before), Ok);
        let key = match opened {
            Err(_) if is_copy => continue,
            read => read?,
        };

        // The keys are grouped by subfolder, and each group is replaced together.
        let (inside, name) = name.split_once('/').unwrap_or(("", name));
        sets.entry(inside)
            .or_default()
            .add_secret(name, key_file::to_text(&key, after)?.as_bytes());
        count += 1;
    }

    for (inside, files) in sets {
        files.put(&folder.join(inside))?;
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
            machine.open(None).unwrap();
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

        fn open(&self, passphrase: Option<&str>) -> Result<Identity, IdentityError> {
            let file = passphrase.map(|name| self.file(name));
            Identity::open(&self.data(), false, file.as_deref(), Timestamp::default())
        }

        fn encrypt(
            &self,
            passphrase: Option<&str>,
            new: Option<&str>,
        ) -> Result<String, CommandError> {
            let new_passphrase_file = new.map(|name| self.file(name));
            run(&self.config(passphrase), Some(&KeysCommand::Encrypt { new_passphrase_file }))
        }

        fn state(&self) -> Vec<(String, Vec<u8>)> {
            let names = key_file::names(&self.data()).unwrap();
            names
                .into_iter()
                .map(|name| (name.clone(), std::fs::read(self.data().join(name)).unwrap()))
                .collect()
        }
    }

    #[test]
    fn keys_are_encrypted_get_another_passphrase_and_are_decrypted() {
        let machine = Machine::new();
        let first = machine.open(None).unwrap();
        machine.encrypt(Some("one"), None).unwrap();
        assert!(machine.open(Some("two")).is_err());
        assert_eq!(machine.open(Some("one")).unwrap().agency, first.agency);
        machine.encrypt(Some("one"), Some("two")).unwrap();
        assert!(machine.open(Some("one")).is_err());
        let opened = machine.open(Some("two")).unwrap();
        assert_eq!(opened.council.public(), first.council.public());
        run(&machine.config(Some("two")), Some(&KeysCommand::Decrypt)).unwrap();
        assert_eq!(machine.open(None).unwrap().key.public(), first.key.public());
    }

    #[test]
    fn no_copy_of_a_key_stays_unencrypted() {
        let machine = Machine::new();
        let key = std::fs::read(machine.data().join(identity::AGENCY_KEY)).unwrap();
        let copies = ["agency.key.replaced", "agency.key.old", "recovery/agency.key"];
        for copy in copies {
            key_file::write(&machine.data().join(copy), &key, 0o600).unwrap();
        }
        let listed = run(&machine.config(None), None).unwrap();
        assert!(copies.iter().all(|copy| listed.contains(copy)), "{listed}");
        machine.encrypt(None, Some("one")).unwrap();
        let [replaced, kept @ ..] = copies.map(|copy| machine.data().join(copy));
        assert!(!replaced.exists());
        assert!(kept.iter().all(|copy| key_file::is_encrypted(copy).unwrap()));
    }

    #[test]
    fn with_a_wrong_passphrase_nothing_is_changed() {
        let machine = Machine::new();
        machine.encrypt(None, Some("one")).unwrap();
        let before = machine.state();
        for refused in [
            machine.encrypt(Some("two"), Some("one")),
            run(&machine.config(Some("two")), Some(&KeysCommand::Decrypt)),
            machine.encrypt(Some("none"), Some("one")),
            machine.encrypt(Some("one"), Some("none")),
        ] {
            refused.unwrap_err();
            assert_eq!(machine.state(), before);
        }
    }

    #[test]
    fn the_listing_shows_no_secret_keys() {
        let machine = Machine::new();
        let identity = machine.open(None).unwrap();
        machine.encrypt(Some("one"), None).unwrap();
        for passphrase in [None, Some("one"), Some("two")] {
            let text = run(&machine.config(passphrase), None).unwrap();
            assert!(text.contains(&identity.agency.id().to_string()), "{text}");
            for key in [&identity.key, &identity.council, &identity.node] {
                let secret = data_encoding::HEXLOWER.encode(&key.to_bytes());
                assert!(!text.contains(&secret));
            }
            let is_open = text.contains(&identity.council.public().to_string());
            assert_eq!(is_open, passphrase == Some("one"), "{text}");
            assert!(text.contains("no recovery keys"), "{text}");
        }
    }
}
