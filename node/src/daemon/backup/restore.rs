//! `delad restore`: unpacks a backup into an empty data folder.
//!
//! Invariant: an existing agency is never overwritten, and a truncated backup restores nothing.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Component, Path, PathBuf};

use clap::Args;
use dela_catalogue::language::Language;
use dela_core::config::Config;
use dela_core::identity;
use dela_core::identity::Identity;
use dela_core::identity::tokens::Tokens;
use dela_core::ops::problems::went_back::describe;
use dela_core::publish::own_records::BackupRecords;
use dela_files::has_hash;
use dela_os::atomic_file;
use dela_os::data_folder::restore_point::RestorePoint;
use dela_os::data_folder::went_back::WentBack;
use dela_os::data_folder::{self, damage, went_back};
use dela_protocol::agency::Agency;
use dela_protocol::id::FileId;
use dela_protocol::record::RecordKind;
use tar::{Archive, Entry};

use super::archive::{END, Hashes, read_hashes};
use super::{
    BackupError, BackupMetadata, CATALOGUE, LABEL, RESTORING, SAVED_TOKENS, VERSION, at,
    is_identity_file, legacy, names,
};

/// The longest label that is read.
const LABEL_BYTES_MAX: u64 = 64 * 1024;

/// Restore a backup into an empty data folder
///
/// Start the node afterwards. A node that had no peers is restored from the backup alone. Any other
/// node first fetches its catalogue from its peers, and their newer records take precedence.
///
/// Jobs, sources, link checks and automatic votes wait until you run `dela resume`, and named tokens are
/// disabled, because staff may have changed them since the backup.
#[derive(Debug, Args)]
pub(crate) struct RestoreArgs {
    /// The archive written by `delad backup`, or `-` for stdin
    #[arg(value_name = "FILE")]
    pub(super) file: PathBuf,
    /// Let jobs, sources, link checks and automatic votes continue at once, and keep the named tokens
    /// valid; use this only if nothing has changed since the backup, as in a planned move to another machine
    #[arg(long)]
    pub(super) resume: bool,
}

/// Restores a backup, and returns the text to print.
pub(crate) fn restore(config: &Config, args: &RestoreArgs) -> Result<String, BackupError> {
    let data = &config.data;
    if Identity::exists(data) {
        return Err(BackupError::Occupied(data.clone()));
    }
    let input: Box<dyn Read> = if args.file == Path::new("-") {
        Box::new(io::stdin().lock())
    } else {
        Box::new(File::open(&args.file).map_err(at(&args.file))?)
    };
    let draft = data.join(RESTORING);
    let clear = || atomic_file::unless_missing(fs::remove_dir_all(&draft)).map(drop);
    clear().and_then(|()| fs::create_dir_all(&draft)).map_err(at(&draft))?;
    let unpacked = unpack(input, &draft).and_then(|(label, hashes)| {
        let agency = identity::stated(&draft).map_err(|error| error.to_string())?;
        if agency.id() != label.agency {
            return Err("its keys belong to another agency".to_owned());
        }
        let warnings = damage_warnings(&draft, hashes);
        let waiting = go_back(&draft, &label, args.resume).map_err(|error| error.to_string())?;
        let contents = prepare(&draft, &label, &agency).map_err(|error| error.to_string())?;
        Ok((label, warnings + &contents + &waiting))
    });
    let (label, contents) = unpacked.map_err(|why| {
        drop(clear());
        BackupError::Unreadable { path: args.file.clone(), why }
    })?;
    let kept = place(&draft, data).map_err(at(data))?;
    let mut text = format!(
        "{} now contains agency {} as of {}\n",
        data.display(),
        label.agency,
        label.made_at
    );
    for name in kept {
        let _ =
            writeln!(text, "{name} was saved under this name because the original name was taken");
    }
    for file in label.outside.iter().filter(|file| !Path::new(file).exists()) {
        let _ = writeln!(
            text,
            "warning: the node needs {file}, which is not in the backup; copy it here"
        );
    }
    Ok(text + &contents + "the operator gets a new token\n")
}

/// Names the unpacked files that differ from their hashes, or that were damaged when they were
/// backed up. The rest of such a backup is still worth restoring.
fn damage_warnings(draft: &Path, hashes: Option<Hashes>) -> String {
    let mut text = String::new();
    if hashes.is_none() {
        text.push_str("warning: the backup's list of checksums is damaged\n");
    }
    let mut changed = hashes.unwrap_or_default();
    // The label is not unpacked.
    changed.retain(|name, hash| {
        name != Path::new(LABEL) && !(is_inside(name) && has_hash(&draft.join(name), hash))
    });
    let malformed = damage::find(draft).into_iter().filter(|damage| damage.error.is_some());
    let names: BTreeSet<_> =
        changed.into_keys().chain(malformed.map(|damage| damage.path)).collect();
    for name in names {
        let _ = writeln!(text, "warning: {} is damaged in the backup", name.display());
    }
    text
}

fn is_inside(path: &Path) -> bool {
    path.components().all(|part| matches!(part, Component::Normal(_)))
}

/// Puts the named tokens in place, and sets the flag that the node has gone back in time, unless it
/// only moves. Returns what the operator must know about that.
fn go_back(draft: &Path, label: &BackupMetadata, is_move: bool) -> io::Result<String> {
    let tokens = draft.join(data_folder::TOKENS);
    atomic_file::unless_missing(fs::rename(draft.join(SAVED_TOKENS), &tokens))?;
    let mut text = String::new();
    if Tokens::open(draft).is_err() {
        fs::remove_file(tokens)?;
        text.push_str("warning: the named tokens are damaged; create them again\n");
    }
    went_back::migrate(draft)?;
    if !is_move {
        went_back::set(draft, Some(label.made_at))?;
    }
    let (flag, mut valid) = (WentBack::read(draft)?, went_back::token_names(draft)?);
    valid.retain(|name| !flag.disabled_tokens.contains(name));
    if !valid.is_empty() {
        let _ = writeln!(text, "these named tokens are valid: {}", valid.join(", "));
    }
    if flag.since.is_some() {
        let _ = writeln!(text, "{}", describe(&flag, Language::English).join("\n"));
    }
    Ok(text)
}

/// Readies an unpacked backup for the node's next start. Returns a description of its contents
/// and of the next step.
fn prepare(draft: &Path, label: &BackupMetadata, agency: &Agency) -> io::Result<String> {
    atomic_file::replace(
        &draft.join(data_folder::BACKED_UP),
        format!("{}\n", label.made_at).as_bytes(),
    )?;
    RestorePoint::record(draft, label.made_at)?;
    let (path, mut text) = (draft.join(data_folder::RESTORED_RECORDS), String::new());
    if !path.exists() {
        text.push_str(
            "this backup contains no signed records. Files for which no peer has a record move to \
             the trash and lose their names; share them again with `dela trash restore`\n",
        );
        if let Err(error) = legacy::convert(&draft.join(CATALOGUE), agency.id(), &path) {
            let _ = writeln!(
                text,
                "the backup has no usable catalogue either ({error})\nto finish, start delad. It \
                 fetches the catalogue from its peers. If it has no peers, start it once with \
                 --reset-catalogue"
            );
            return Ok(text);
        }
    }
    let records = BackupRecords::read(&File::open(&path)?, agency)?;
    let (datasets, notes) = (records.count(RecordKind::Dataset), records.count(RecordKind::Note));
    let _ = writeln!(text, "datasets: {datasets}, notes: {notes}");
    if records.is_damaged {
        text.push_str("warning: some records in the backup are damaged and are left out\n");
    }
    for name in unusable_editions(draft, &records).values() {
        let _ = writeln!(text, "warning: the backup has no intact copy of an edition of {name}");
    }
    text.push_str(if records.had_peers() {
        "to finish, start delad. It fetches the catalogue from its peers, whose newer records \
         replace the backup's. If no peer is left, start it once with --reset-catalogue\n"
    } else {
        "to finish, start delad. If it knows other nodes, it waits for them before it publishes. \
         If they are gone, start it once with --reset-catalogue\n"
    });
    Ok(text)
}

/// Unpacks a backup into a folder, and returns its label and the hashes of its files. The error is the reason why it is not a valid backup.
fn unpack(input: impl Read, draft: &Path) -> Result<(BackupMetadata, Option<Hashes>), String> {
    let mut archive = Archive::new(input);
    let mut entries = archive.entries().map_err(|error| error.to_string())?;
    let first = entries.next().ok_or("it is empty")?.map_err(|error| error.to_string())?;
    let label = read_label(first)?;
    for entry in entries {
        let mut entry = entry.map_err(|error| error.to_string())?;
        let path = entry.path().map_err(|error| error.to_string())?.into_owned();
        if path == Path::new(END) {
            let hashes = atomic_file::sync_all(draft).and_then(|()| read_hashes(entry));
            return Ok((label, hashes.map_err(|error| error.to_string())?));
        }
        let kind = entry.header().entry_type();
        if !is_inside(&path) || !(kind.is_file() || kind.is_dir()) {
            return Err(format!(
                "it contains an entry that is not a regular file or folder within the data \
                 folder: {}",
                path.display()
            ));
        }
        let target = draft.join(&path);
        let written = fs::create_dir_all(atomic_file::folder_of(&target))
            .and_then(|()| entry.unpack(&target));
        if let Err(error) = written {
            let has_ended = entry.read(&mut [0]).is_ok_and(|count| count == 0);
            let is_short = target.metadata().is_ok_and(|file| file.len() < entry.size());
            let why = if has_ended && is_short { TRUNCATED } else { &error.to_string() };
            return Err(format!("{why} ({})", path.display()));
        }
    }
    Err(TRUNCATED.to_owned())
}

const TRUNCATED: &str = "it is truncated, so copy it again or choose another backup";

fn read_label(first: Entry<'_, impl Read>) -> Result<BackupMetadata, String> {
    let is_label = first.path().is_ok_and(|path| path == Path::new(LABEL));
    let mut text = Vec::new();
    first.take(LABEL_BYTES_MAX).read_to_end(&mut text).map_err(|error| error.to_string())?;
    let label = serde_json::from_slice::<BackupMetadata>(&text).ok().filter(|_| is_label);
    let label = label.ok_or("it does not start with a Dela backup label")?;
    if label.version > VERSION {
        return Err(format!("it was created by a later version, {}", label.software));
    }
    Ok(label)
}

/// Moves the unpacked files into the data folder. The inception statement comes last, because it
/// makes the folder an agency. Returns the names given to files whose own names were taken.
fn place(draft: &Path, data: &Path) -> io::Result<Vec<String>> {
    let mut kept = Vec::new();
    let mut all = names(draft)?;
    all.sort_by_key(|name| name == identity::INCEPTION);
    for name in all {
        let mut target = data.join(&name);
        // An existing folder, such as a mounted disk, receives the backup's files.
        if target.is_dir() && draft.join(&name).is_dir() && merge(&draft.join(&name), &target)? {
            continue;
        }
        if target.exists() && !is_identity_file(&name) {
            let beside = format!("{name}.restored");
            target = data.join(&beside);
            kept.push(beside);
        }
        fs::rename(draft.join(&name), target)?;
        atomic_file::sync_folder(data)?;
    }
    fs::remove_dir(draft)?;
    Ok(kept)
}

/// Moves into `target` the entries of a folder that it lacks. Returns whether that was all.
fn merge(folder: &Path, target: &Path) -> io::Result<bool> {
    for name in names(folder)?.into_iter().filter(|name| !target.join(name).exists()) {
        let (from, to) = (folder.join(&name), target.join(&name));
        match fs::rename(&from, &to) {
            Err(error) if error.kind() == io::ErrorKind::CrossesDevices && from.is_file() => {
                fs::copy(&from, &to)?;
                File::open(&to)?.sync_all()?;
                fs::remove_file(&from)?;
            }
            Err(error) if error.kind() == io::ErrorKind::CrossesDevices => {
                fs::create_dir(&to)?;
                fs::set_permissions(&to, from.metadata()?.permissions())?;
                merge(&from, &to)?;
            }
            moved => moved?,
        }
    }
    atomic_file::sync_folder(target)?;
    Ok(fs::remove_dir(folder).is_ok())
}

/// Returns the signed editions that a data folder has no intact bytes of, with their file names.
fn unusable_editions(data: &Path, records: &BackupRecords) -> BTreeMap<FileId, String> {
    let trashed = fs::read_dir(data.join(data_folder::TRASH)).into_iter().flatten().flatten();
    let places: Vec<PathBuf> = core::iter::once(data.join(data_folder::FILES))
        .chain(trashed.map(|it| it.path()))
        .collect();
    let mut editions = records.editions();
    editions.retain(|hash, _| !places.iter().any(|it| has_hash(&it.join(hash.to_string()), hash)));
    editions
}
