//! `delad backup`: writes the agency's part of a data folder to one tar archive.
//!
//! Invariants: a backup is written completely or not at all; its keys are consistent even during a
//! key rotation; its records and its state are from the same moment; and it never replaces another
//! agency's backup, or one that contains keys, records, files or state which it lacks.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fmt::Write as _;
use std::fs::{self, File};
use std::io::{self, Read as _, Write as _};
use std::path::{Path, PathBuf};

use clap::Args;
use dela_core::config::Config;
use dela_core::identity::key_file::{KeyFileError, Passphrase};
use dela_core::identity::{Identity, key_check, key_file};
use dela_core::ops::backup::{self as receipts, BackupReceipt, Destination};
use dela_core::publish::own_records::BackupRecords;
use dela_core::{config, identity};
use dela_os::atomic_file::unless_missing;
use dela_os::clock::now;
use dela_os::subprocess::Program;
use dela_os::{atomic_file, data_folder};
use dela_protocol::agency::Agency;
use dela_protocol::id::AgencyId;
use dela_protocol::time::Timestamp;
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

mod archive;
mod command;
mod contents;
mod draft;
mod error;
mod generations;
mod inspection;
mod legacy;
mod overwrite;
mod reader;
mod records;
mod restore;
mod snapshot;
mod unpack;
mod verify;

use contents::BackupContents;
use error::BackupError;
use generations::Generations;
use records::ExportedCatalogue;
pub(super) use records::{address_of, connectable};
pub(super) use restore::{RestoreArgs, restore};
use snapshot::{Snapshot, is_left_out};
pub(super) use verify::verify;

/// The first entry of a backup, with its [`BackupMetadata`].
const LABEL: &str = "dela-backup.json";

/// The backup format. Release 0.1.0 restores these backups too, without using their records.
const VERSION: u32 = 1;

/// The agency's catalogue as RDF, for other tools. It is included when the node runs.
const CATALOGUE: &str = "catalogue.ttl";

/// The name that the named tokens have in a backup, so that only a restore which disables them finds
/// them.
const SAVED_TOKENS: &str = "saved-tokens";

const UNPUBLISHED_REMOVAL: &str = "warning: the node has not yet published a removal of personal data, \
    so the backup still has the file's first rows; back up again when `dela status` shows `ready`\n";

/// How often a snapshot is taken again if the agency publishes meanwhile. One takes about a second.
const SNAPSHOTS_MAX: usize = 5;

/// How often the keys are read again if they change during a backup. A rotation takes milliseconds.
const TRIES_MAX: usize = 100;

/// Back up the agency's keys, records, files and settings to a tar archive
///
/// Works whether or not the node is running. The backup contains the agency's signed records
/// (datasets, editions, notes and its name), its files and trash, and its keys, membership, sources
/// and settings. It omits other agencies' records and the replicas of their files, which are
/// fetched from peers again after a restore.
///
/// Name a folder to get a dated backup at each run. The oldest are deleted, unless they have
/// something that the node has lost.
///
/// To keep backups on another machine, add a command: `delad backup FOLDER -- restic backup .`
#[derive(Debug, Default, Args)]
pub(super) struct BackupArgs {
    /// The folder for dated backups; or the archive to write, which replaces this agency's earlier
    /// backup with that name; or `-` for stdout
    #[arg(value_name = "FILE")]
    pub(super) file: PathBuf,
    /// Check the backup FILE, or the newest in a folder, instead of making one; exit with status 1 if
    /// it is damaged
    #[arg(long, conflicts_with_all = ["keep", "every", "new_passphrase_file", "command"])]
    pub(super) verify: bool,
    /// Stop expecting backups at FILE, instead of making one; nothing is deleted
    #[arg(long, conflicts_with_all = ["keep", "every", "new_passphrase_file", "command", "verify"])]
    forget: bool,
    /// Keep this many dated backups in the folder, which is created if necessary [default: 14]
    #[arg(long, value_name = "COUNT", value_parser = clap::value_parser!(u32).range(1..=1000))]
    keep: Option<u32>,
    /// State the hours between scheduled backups, so that the node reports one that is missing
    #[arg(long, value_name = "HOURS", value_parser = clap::value_parser!(u32).range(1..=744))]
    every: Option<u32>,
    /// Encrypt the keys in the backup with the passphrase in this file, unless they are already
    /// encrypted
    #[arg(long, value_name = "FILE")]
    new_passphrase_file: Option<PathBuf>,
    /// Write the backup as separate files below the folder FILE, run this command among them, and
    /// delete them again; the backup fails if the command does
    #[arg(last = true, value_name = "COMMAND", conflicts_with = "keep")]
    command: Vec<OsString>,
}

impl BackupArgs {
    fn names_folder(&self) -> bool {
        let ends_with_slash = self.file.to_string_lossy().ends_with('/');
        self.file.is_dir() || ends_with_slash || self.keep.is_some() || !self.command.is_empty()
    }
}

/// The files that the node needs from outside its data folder.
#[derive(Debug, Default)]
pub(super) struct Surroundings {
    /// The settings file, which is backed up wherever it is.
    pub(super) settings: Option<PathBuf>,
    /// The files that the settings name, which are not backed up.
    pub(super) files: Vec<PathBuf>,
}

/// The result of a restore or a verification that has read a whole backup.
#[derive(Debug, Default)]
pub(super) struct Outcome {
    /// The text for stdout.
    pub(super) text: String,
    /// The error, if the backup is damaged.
    pub(super) failure: Option<String>,
}

/// The label of a backup.
#[derive(Debug, Clone, Serialize, Deserialize)]
struct BackupMetadata {
    version: u32,
    agency: AgencyId,
    made_at: Timestamp,
    software: String,
    /// The files outside the data folder that the node needs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    outside: Vec<String>,
    /// About how much room each folder at the top needs. The other files have the empty name.
    #[serde(default)]
    bytes: BTreeMap<String, u64>,
    /// Whether the archive ends with a seal.
    #[serde(default)]
    is_sealed: bool,
}

impl BackupMetadata {
    fn new(agency: AgencyId, surroundings: &Surroundings) -> Self {
        let outside = surroundings.files.iter().map(|file| file.display().to_string()).collect();
        let software = dela_os::VERSION.to_owned();
        Self {
            version: VERSION,
            agency,
            made_at: now(),
            software,
            outside,
            bytes: BTreeMap::new(),
            is_sealed: true,
        }
    }
}

/// Backs up a data folder, and returns the text to print.
pub(super) fn backup(
    program: Option<Program>,
    config: &Config,
    surroundings: &Surroundings,
    args: &BackupArgs,
) -> Result<String, BackupError> {
    let data = &config.data;
    if !Identity::exists(data) {
        return Err(BackupError::NoAgency(data.clone()));
    }
    if data_folder::is_rehearsal(data) {
        return Err(BackupError::Rehearsal(data.clone()));
    }
    if args.forget {
        return forget(data, &args.file);
    }

    let made = make_backup(program, config, surroundings, args);
    if let Err(error) = &made {
        note_failure(data, args, &error.to_string());
    }
    made
}

fn forget(data: &Path, path: &Path) -> Result<String, BackupError> {
    let destination = Destination::open(data, path);
    if !destination.is_known() {
        return Err(BackupError::UnknownDestination(path.to_owned()));
    }
    destination.forget(data).map_err(file_error(data))?;
    Ok(format!("backups to {} are no longer expected\n", path.display()))
}

/// Records a failed attempt for `dela doctor`.
pub(super) fn note_failure(data: &Path, args: &BackupArgs, error: &str) {
    if args.verify || args.forget {
        return;
    }
    let save = || Destination::open(data, &args.file).save_failure(data, now(), error);
    // The first error is the one to report.
    drop(dela_os::disk::with_reserve(data, save));
}

fn make_backup(
    program: Option<Program>,
    config: &Config,
    surroundings: &Surroundings,
    args: &BackupArgs,
) -> Result<String, BackupError> {
    let data = &config.data;
    let keys = read_keys(config, args)?;
    let agency = &keys.agency;
    let label = BackupMetadata::new(keys.agency.id(), surroundings);
    let settings = surroundings.settings.as_deref();

    let mut generations = Generations::open(args, &label)?;
    let target = target_archive(generations.as_ref(), args)?;
    let target = target.as_deref();
    let replaced = backup_to_replace(target, data, agency)?;

    let newest = generations.as_ref().and_then(Generations::newest).map(Path::to_owned);
    let earlier = replaced.or(newest.as_deref());
    // A backup without usable keys or records must not take the place of an earlier one.
    if let (Some(why), Some(path)) = (&keys.fault, earlier) {
        return Err(BackupError::WouldLoseKeys { path: path.to_owned(), why: why.clone() });
    }

    let preferred = [data.as_path()].into_iter().chain(target.map(atomic_file::folder_of));
    let scratch = receipts::scratch_folders(preferred);
    let exported = export_and_snapshot(program, config, &keys, settings.is_some(), &scratch);
    let (exported, snapshot) = exported.map_err(file_error(data))?;
    if let (Err(why), Some(path)) = (&exported.records, earlier) {
        return Err(BackupError::WouldLoseRecords { path: path.to_owned(), why: why.clone() });
    }

    let records = exported.records.as_ref().ok();
    let parsed_records = match records {
        Some(file) => BackupRecords::read(file, agency).map_err(file_error(data))?,
        None => BackupRecords::default(),
    };
    if let Some(path) = replaced {
        overwrite::check_records(path, &parsed_records, agency)?;
    }
    let supersedes = |path: &Path| overwrite::check_all(path, data, &parsed_records, agency);
    let removals = dela_store::Removals::peek(data, &agency.id()).map_err(file_error(data))?;
    let editions = parsed_records.editions_without(removals.as_ref());

    let mut receipt = BackupReceipt::new(data, agency, label.made_at).every(args.every);
    if let Some(generations) = &mut generations {
        generations.set_aside(&supersedes, &mut receipt);
    }
    if let Some(file) = target {
        // The copy of the receipt in the backup then tells a restored node where that backup is.
        receipt.note_kept(file, label.made_at, generations.is_none().then_some(1));
    }

    let contents = BackupContents {
        data,
        settings,
        label: &label,
        receipt: &receipt,
        keys: &keys,
        records,
        catalogue: exported.catalogue.as_ref(),
        earlier,
        editions,
        snapshot,
        is_uncompressed: !args.command.is_empty(),
    };

    if let Some(generations) = &generations {
        generations.make_room(contents.bytes(), data, &supersedes)?;
    }
    let mut warnings = write_backup(&contents, target, args)?;
    // An incomplete backup is kept, but counts as a failure.
    exported.records.map_err(BackupError::WithoutRecords)?;
    if let Some(why) = &keys.fault {
        return Err(BackupError::WithoutKeys(why.clone()));
    }

    if removals.is_some_and(|removals| parsed_records.has_personal_data(&removals)) {
        warnings += UNPUBLISHED_REMOVAL;
    }
    warnings += &passphrase_warnings(config, args);
    if let Some(generations) = &generations {
        warnings += &generations.prune(data, &supersedes, &mut receipt)?;
    }
    warnings += &save_receipt(receipt, data, label.made_at, args);

    // If stderr is closed, `dela doctor` still reports the same files.
    drop(io::stderr().write_all(warnings.as_bytes()));
    Ok(summary(target, args, &keys, &label))
}

/// Writes the backup to the archive `target`, to the command or to stdout. Returns the warnings.
fn write_backup(
    contents: &BackupContents<'_>,
    target: Option<&Path>,
    args: &BackupArgs,
) -> Result<String, BackupError> {
    if let Some(file) = target {
        return contents.write_file(file);
    }
    if let [program, arguments @ ..] = args.command.as_slice() {
        return command::hand_over(contents, &args.file, program, arguments);
    }
    let (mut stdout, warnings) =
        contents.write(io::stdout().lock()).map_err(file_error(&args.file))?;
    stdout.flush().map_err(file_error(&args.file))?;
    Ok(warnings)
}

fn read_keys(config: &Config, args: &BackupArgs) -> Result<Keys, BackupError> {
    let new = args.new_passphrase_file.as_deref().map(Passphrase::read).transpose()?;
    // A service's passphrase file may exist only for the service.
    let current = config.passphrase_file.as_deref().and_then(|file| Passphrase::read(file).ok());
    Keys::read(&config.data, current.as_ref(), new.as_ref())
}

/// Returns the archive to write, or `None` for stdout and for a command.
fn target_archive(
    generations: Option<&Generations>,
    args: &BackupArgs,
) -> Result<Option<PathBuf>, BackupError> {
    let file = args.file.as_path();
    if !args.command.is_empty() {
        return Ok(None);
    }
    if let Some(generations) = generations {
        return Ok(Some(generations.next().to_owned()));
    }
    if file.is_symlink() {
        // A rename would replace the link, and leave its target outdated.
        return follow_link(file).map(Some).map_err(file_error(file));
    }
    Ok((file != Path::new("-")).then(|| file.to_owned()))
}

/// Records a complete backup. Returns a warning if that fails.
fn save_receipt(
    mut receipt: BackupReceipt,
    data: &Path,
    made_at: Timestamp,
    args: &BackupArgs,
) -> String {
    if !args.command.is_empty() {
        // A removal of personal data then names this destination. Only the command knows its backups.
        receipt.note_kept(&args.file, made_at, None);
    }

    let destination = Destination::open(data, &args.file).reached(data, !args.command.is_empty());
    let saved = receipt
        .save(data)
        .and_then(|()| destination.save_success(data, made_at, args.every, args.names_folder()));
    let Err(error) = saved else { return String::new() };
    format!(
        "warning: the backup is complete, but `dela doctor` will not know of it, because {} cannot \
         be written: {error}\n",
        data.display()
    )
}

/// Returns `target` if it has an earlier backup. Fails if what it has must not be overwritten.
fn backup_to_replace<'a>(
    target: Option<&'a Path>,
    data: &Path,
    agency: &Agency,
) -> Result<Option<&'a Path>, BackupError> {
    let Some(path) = target else { return Ok(None) };
    if !overwrite::check(path, agency)? {
        return Ok(None);
    }
    overwrite::check_ancestry(path, data)?;
    Ok(Some(path))
}

/// Exports the records and takes a snapshot of the data folder, with no publication in between. If
/// the agency never pauses, the state may be a moment newer than the records.
fn export_and_snapshot(
    program: Option<Program>,
    config: &Config,
    keys: &Keys,
    has_settings: bool,
    scratch: &[PathBuf],
) -> io::Result<(ExportedCatalogue, Snapshot)> {
    let mut attempts = 1;
    loop {
        let exported = records::export(program, config, keys.agency.id(), scratch);
        // The backup gets these files in other ways, so the snapshot leaves them out.
        let has_other_source = |name: &Path| {
            let is_top = name.components().count() == 1;
            let is_identity =
                keys.contains(name) || (is_top && is_identity_file(&name.to_string_lossy()));
            let is_receipt = name == Path::new(receipts::RECEIPT);
            let is_settings = has_settings && name == Path::new(config::FILE_NAME);
            let is_records =
                exported.records.is_ok() && name == Path::new(data_folder::RESTORED_RECORDS);
            is_identity || is_receipt || is_settings || is_records
        };
        let snapshot = Snapshot::take(&config.data, &has_other_source)?;

        // If the position has moved, the snapshot may not match the exported records.
        let has_published =
            exported.position.is_some() && exported.position != records::position(config);
        if !has_published || attempts == SNAPSHOTS_MAX {
            return Ok((exported, snapshot));
        }
        attempts += 1;
    }
}

/// Warns of a passphrase that is backed up with the keys. Leaving it out could lose its only copy.
fn passphrase_warnings(config: &Config, args: &BackupArgs) -> String {
    let files = config.passphrase_file.iter().chain(&args.new_passphrase_file);
    let data = config.data.canonicalize().unwrap_or_else(|_| config.data.clone());
    let in_data_folder =
        files.filter(|file| file.canonicalize().is_ok_and(|path| path.starts_with(&data)));

    let mut text = String::new();
    for file in in_data_folder {
        let _ = writeln!(
            text,
            "warning: the passphrase file {} is in the data folder, so the backup contains it; \
             move it elsewhere",
            file.display()
        );
    }
    text
}

fn summary(
    target: Option<&Path>,
    args: &BackupArgs,
    keys: &Keys,
    label: &BackupMetadata,
) -> String {
    let mut text = match (target, args.command.first()) {
        (Some(file), _) => format!("wrote a backup of the agency to {}\n", file.display()),
        (None, Some(program)) => format!("gave a backup of the agency to {}\n", program.display()),
        // The backup itself is on stdout.
        (None, None) => return String::new(),
    };

    for outside in &label.outside {
        let _ = writeln!(text, "the node also needs {outside}, which is not in the backup");
    }
    if keys.is_any_unencrypted && target.is_some() {
        text.push_str(
            "the keys are not encrypted, so anyone who can read the file can publish as the \
             agency. Restrict access to it, or use --new-passphrase-file\n",
        );
    }
    text
}

/// File names with their contents.
type Files = Vec<(String, Zeroizing<Vec<u8>>)>;

/// A consistent snapshot of the agency's keys and key statements.
struct Keys {
    agency: Agency,
    files: Files,
    is_any_unencrypted: bool,
    /// The reason why a node could not start with them, if there is one.
    fault: Option<String>,
}

impl Keys {
    /// Reads the keys, verifies them with the passphrase `current`, and encrypts the unencrypted
    /// ones with `new`.
    fn read(
        data: &Path,
        current: Option<&Passphrase>,
        new: Option<&Passphrase>,
    ) -> Result<Self, BackupError> {
        for _ in 0..TRIES_MAX {
            let files = read_identity(data)?;
            let keys = Self::with_encryption(data, files.clone(), current, new);
            // The result, or error, counts only if no rotation happened meanwhile.
            if read_identity(data)? == files {
                return keys;
            }
        }
        Err(BackupError::Changing)
    }

    fn with_encryption(
        data: &Path,
        mut files: Files,
        current: Option<&Passphrase>,
        new: Option<&Passphrase>,
    ) -> Result<Self, BackupError> {
        let mut is_any_unencrypted = false;
        let agency_key_names = key_check::key_files(data)?;
        for (name, content) in files.iter_mut().filter(|(name, _)| agency_key_names.contains(name))
        {
            let path = data.join(&*name);
            match (key_file::read_plain(&path), new) {
                (Some(key), Some(new)) => {
                    *content = key_file::to_text(&key, Some(new))?.as_bytes().to_vec().into();
                }
                // A damaged file may still reveal most of an unencrypted key.
                (None, Some(_)) if !key_file::is_locked(&path) => {
                    return Err(KeyFileError::Content { path, what: "a key" }.into());
                }
                (Some(_), None) => is_any_unencrypted = true,
                (None, _) => {}
            }
        }

        let fault = key_check::verify(data, current).err().map(|error| error.to_string());
        Ok(Self { agency: identity::stated(data)?, files, is_any_unencrypted, fault })
    }

    fn contains(&self, name: &Path) -> bool {
        self.files.iter().any(|(known, _)| Path::new(known) == name)
    }
}

/// Returns the target of a symbolic link, which need not exist yet.
fn follow_link(link: &Path) -> io::Result<PathBuf> {
    link.canonicalize().or_else(|_| Ok(atomic_file::folder_of(link).join(link.read_link()?)))
}

fn is_key(name: &str) -> bool {
    Path::new(name).extension().is_some_and(|extension| extension == "key")
}

fn is_identity_file(name: &str) -> bool {
    is_key(name) || Path::new(name).extension().is_some_and(|extension| extension == "cose")
}

/// Reads the keys and the key statements, followed by any further copies of keys.
fn read_identity(data: &Path) -> Result<Files, BackupError> {
    let mut identity_files = sorted_names(data).map_err(file_error(data))?;
    identity_files.retain(|name| is_identity_file(name));
    let mut copies = key_check::key_files(data)?;
    copies.retain(|name| !identity_files.contains(name) && !is_left_out(Path::new(name)));

    let mut files = Vec::new();
    for name in identity_files.into_iter().chain(copies) {
        let path = data.join(&name);
        // If a rotation has renamed the file, the next attempt finds it.
        if let Some(content) = unless_missing(fs::read(&path)).map_err(file_error(&path))? {
            files.push((name, content.into()));
        }
    }
    Ok(files)
}

/// Returns the sorted names in a folder, leaving out any that are not UTF-8.
fn sorted_names(folder: &Path) -> io::Result<Vec<String>> {
    let paths = atomic_file::list_folder(folder)?.into_iter();
    let mut names: Vec<String> =
        paths.filter_map(|path| Some(path.file_name()?.to_str()?.to_owned())).collect();
    names.sort();
    Ok(names)
}

/// Returns whether a file is a backup, judging by its first bytes.
fn is_backup(file: &Path) -> bool {
    let mut begin = vec![0; LABEL.len()];
    let read = File::open(file).and_then(|mut file| file.read_exact(&mut begin));
    read.is_ok() && begin == LABEL.as_bytes()
}

fn file_error(path: &Path) -> impl FnOnce(io::Error) -> BackupError {
    move |source| BackupError::File { path: path.to_owned(), source }
}

#[cfg(test)]
mod restore_tests;
#[cfg(test)]
mod tests;
#[cfg(test)]
mod verify_tests;
