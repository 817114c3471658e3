//! Decides whether a backup can bring its agency back, for a verification and for a restore.
//!
//! Intact bytes are not enough: the node may already have been damaged when they were written.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{self, Read};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use dela_core::identity::{self, key_check, key_file};
use dela_core::publish::own_records::BackupRecords;
use dela_os::data_folder::damage::DAMAGED;
use dela_os::data_folder::{self, OnDamage, declaration_of, went_back};
use dela_os::stored_file::{hash_in_name, stream_has_hash};
use dela_os::{atomic_file, state_file};
use dela_protocol::id::FileId;
use dela_protocol::record::RecordKind;
use zeroize::Zeroizing;

use super::reader::{Entry, Integrity, ReadError, Sink};
use super::{BackupError, BackupMetadata, file_error, is_identity_file};

/// The folder with each agency's signed removals.
const REMOVAL_STATEMENTS: &str = "removal-statements";

/// Collects what the files of a backup show, without keeping them.
#[derive(Default)]
pub(super) struct Inspection {
    /// The start of the names of the agency's own removals.
    own_removals: String,
    /// The keys, the key statements and the removals, which are checked together at the end.
    identity: BTreeMap<PathBuf, Zeroizing<Vec<u8>>>,
    records: Option<File>,
    /// Whether each edition and each state file is well formed.
    is_well_formed: BTreeMap<PathBuf, bool>,
}

/// What a backup has, and what is wrong with it.
pub(super) struct Findings {
    pub(super) label: BackupMetadata,
    /// Backups of release 0.1.0 have none.
    pub(super) records: Option<BackupRecords>,
    /// A sentence for each damaged or missing part.
    pub(super) damage: Vec<String>,
    pub(super) has_hashes: bool,
}

impl Sink for Inspection {
    fn begin(&mut self, label: &BackupMetadata) -> Result<(), BackupError> {
        self.own_removals = format!("{REMOVAL_STATEMENTS}/{}", label.agency);
        Ok(())
    }

    fn file(&mut self, entry: &Entry, content: &mut dyn Read) -> Result<(), BackupError> {
        self.add(&entry.name, content).map_err(file_error(&std::env::temp_dir()))
    }
}

impl Inspection {
    /// Fails only if a temporary file cannot be written.
    fn add(&mut self, name: &Path, content: &mut dyn Read) -> io::Result<()> {
        if name == Path::new(data_folder::RESTORED_RECORDS) {
            let mut file = tempfile::tempfile()?;
            io::copy(content, &mut file)?;
            self.records = Some(file);
            return Ok(());
        }
        if let Some(hash) = edition_in(name) {
            self.is_well_formed.insert(name.to_owned(), stream_has_hash(content, &hash)?);
            return Ok(());
        }

        let encoding = checked_encoding(name);
        let is_identity = self.is_identity(name);
        if encoding.is_none() && !is_identity {
            return Ok(());
        }
        let mut bytes = Zeroizing::new(Vec::new());
        content.take(state_file::BYTES_MAX).read_to_end(&mut bytes)?;
        if let Some(encoding) = encoding {
            self.is_well_formed.insert(name.to_owned(), encoding.verify(&bytes).is_ok());
        }
        if is_identity {
            self.identity.insert(name.to_owned(), bytes);
        }
        Ok(())
    }

    fn is_identity(&self, name: &Path) -> bool {
        let text = name.to_string_lossy();
        let is_top = name.components().count() == 1;
        (is_top && is_identity_file(&text))
            || name.starts_with(key_file::COMING)
            || text.starts_with(&self.own_removals)
    }

    /// Checks the keys and the records, and that every signed edition has its bytes.
    pub(super) fn finish(self, integrity: Integrity) -> Result<Findings, ReadError> {
        let Integrity { label, mut changed, fault, has_hashes } = integrity;
        let scratch = self.write_identity().map_err(file_error(&std::env::temp_dir()))?;
        let agency = identity::stated(scratch.path()).map_err(|_| {
            ReadError::Invalid("its key statements are damaged or missing".to_owned())
        })?;
        if agency.id() != label.agency {
            return Err(ReadError::Invalid("its keys belong to another agency".to_owned()));
        }

        // A shared edition is reported by its file's name below, unless the trash has a copy.
        let malformed = self.is_well_formed.iter().filter(|(_, is_well_formed)| !**is_well_formed);
        let malformed = malformed.map(|(name, _)| name.clone());
        changed.extend(malformed.filter(|name| !name.starts_with(data_folder::FILES)));
        let mut damage: Vec<String> = fault.into_iter().map(str::to_owned).collect();
        for name in &changed {
            damage.push(format!("{} is damaged in the backup", name.display()));
        }

        if let Err(error) = key_check::verify(scratch.path(), None) {
            // The temporary folder's path would mean nothing to the operator.
            let error = error.to_string().replace(&format!("{}/", scratch.path().display()), "");
            damage.push(format!("the keys in the backup are unusable: {error}"));
        }

        let records = self.records.as_ref().map(|file| BackupRecords::read(file, &agency));
        let records = records.transpose()?;
        if let Some(records) = &records {
            let removals = dela_store::Removals::peek(scratch.path(), &label.agency)?;
            let editions = records.editions_without(removals.as_ref());
            damage.extend(self.missing_editions(editions));
            if records.is_damaged {
                damage.push("some records in the backup are damaged and are left out".to_owned());
            }
        } else if label.is_sealed {
            damage.push("the backup lacks the agency's records".to_owned());
        }
        Ok(Findings { label, records, damage, has_hashes })
    }

    /// Writes the keys to a private folder for the moment of their check, in memory if possible.
    fn write_identity(&self) -> io::Result<tempfile::TempDir> {
        let mut builder = tempfile::Builder::new();
        builder.permissions(std::fs::Permissions::from_mode(0o700));
        let folder = builder.tempdir_in("/dev/shm").or_else(|_| builder.tempdir())?;
        for (name, bytes) in &self.identity {
            atomic_file::replace_private(&folder.path().join(name), bytes)?;
        }
        Ok(folder)
    }

    fn missing_editions(&self, signed: BTreeMap<FileId, String>) -> Vec<String> {
        let well_formed = self
            .is_well_formed
            .iter()
            .filter(|(_, is_well_formed)| **is_well_formed)
            .map(|(name, _)| name);
        let shared = well_formed.filter(|name| !name.starts_with(data_folder::HELD));
        let intact: BTreeSet<FileId> = shared.filter_map(|name| edition_in(name)).collect();

        let missing = signed.into_iter().filter(|(hash, _)| !intact.contains(hash));
        missing
            .map(|(_, name)| format!("the backup has no intact copy of an edition of {name}"))
            .collect()
    }
}

/// Returns a line that counts the agency's entries.
pub(super) fn count_entries(records: &BackupRecords) -> String {
    let datasets = records.count(RecordKind::Dataset);
    let notes = records.count(RecordKind::Note);
    format!("datasets: {datasets}, notes: {notes}\n")
}

/// Returns the hash of the edition that is stored under this name, if one is.
fn edition_in(name: &Path) -> Option<FileId> {
    let folders = [data_folder::FILES, data_folder::TRASH, data_folder::HELD];
    if folders.iter().any(|folder| name.starts_with(folder)) { hash_in_name(name) } else { None }
}

/// Returns the encoding of a state file that a node could not rebuild.
fn checked_encoding(name: &Path) -> Option<state_file::Encoding> {
    let text = name.to_string_lossy();
    let declaration = declaration_of(name)?;
    let is_set_aside = text.ends_with(DAMAGED) || text.ends_with(went_back::OLD_MARKER);
    if is_set_aside || declaration.on_damage == OnDamage::Rebuild {
        return None;
    }
    Some(declaration.encoding).filter(|encoding| encoding.is_verified_in_memory())
}
