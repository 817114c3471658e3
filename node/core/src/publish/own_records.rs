//! The agency's signed records in a backup: exporting them, and restoring them.
//!
//! `delad restore` leaves the records in the data folder, and the node takes them from there in
//! one of two ways:
//!
//! - A node that had no peers, or that is started with `--reset-catalogue`, loads them into its
//!   empty store exactly as they were signed.
//! - Any other node first waits for its catalogue from its peers. It then signs again the records
//!   that nothing at the peers supersedes, by the same rule as any recovery.
//!
//! Invariant: a record from a backup never replaces a newer one, and never revives an entry that
//! was withdrawn after the backup.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufReader, Seek, Write};
use std::path::{Path, PathBuf};

use dela_os::atomic_file::unless_missing;
use dela_os::clock::now;
use dela_os::data_folder::damage;
use dela_os::{data_folder, state_file};
use dela_protocol::agency::Agency;
use dela_protocol::catalogue::Catalogue;
use dela_protocol::description::Description;
use dela_protocol::edition::Editions;
use dela_protocol::head::Head;
use dela_protocol::id::{AgencyId, FederationId, FileId};
use dela_protocol::limits::EPOCH_GAP;
use dela_protocol::record::{Position, Record, RecordKind, Statement};
use dela_protocol::removal::RemovalSet;
use dela_protocol::replica::RecordOrder;
use dela_protocol::store::{Batch, HighWater, Standing, Store as _};
use dela_protocol::time::Timestamp;
use dela_store::{Reader, SledStore, StoreError};

mod format;

use format::{BackupMetadata, read_frame, write_frame};

/// How often an export starts again because the agency published meanwhile.
const EXPORT_TRIES_MAX: usize = 20;

/// Writes the agency's head and the records under it, as of one moment.
pub fn export(
    reader: &Reader,
    own: AgencyId,
    federation: FederationId,
    mut out: impl Write + Seek,
) -> io::Result<()> {
    let current_head = || reader.catalogue(&own).and_then(|catalogue| catalogue.head.clone());
    let had_peers = reader.catalogues().iter().any(|catalogue| catalogue.id() != own);
    let label = serde_json::to_vec(&BackupMetadata { federation: Some(federation), had_peers })?;

    for _ in 0..EXPORT_TRIES_MAX {
        // Bytes of an earlier try may remain after the last frame, where they are never read.
        out.rewind()?;
        write_frame(&mut out, format::LABEL, &label)?;

        let head_before = current_head();
        if let Some(head) = &head_before {
            write_frame(&mut out, format::HEAD, head.bytes())?;
        }
        for record in reader.records(&own) {
            write_frame(&mut out, format::RECORD, record.map_err(io::Error::other)?.bytes())?;
        }
        // The records belong to the head only if nothing was published meanwhile.
        if current_head() == head_before {
            write_frame(&mut out, format::END, &[])?;
            return out.flush();
        }
    }
    Err(io::Error::other("the catalogue kept changing during the export"))
}

/// Writes descriptions that are not signed, which is all that a backup of release 0.1.0 has.
pub fn write_unsigned(statements: &[Statement], out: &mut impl Write) -> io::Result<()> {
    write_frame(out, format::LABEL, &serde_json::to_vec(&BackupMetadata::default())?)?;
    for Statement { kind, body, .. } in statements {
        write_frame(out, format::STATEMENT, &[&[kind.number()], body.as_slice()].concat())?;
    }
    write_frame(out, format::END, &[])
}

/// The catalogue from a backup, with every signature verified.
#[derive(Debug, Default)]
pub struct BackupRecords {
    label: BackupMetadata,
    head: Option<Head>,
    records: Vec<Record>,
    unsigned: Vec<Statement>,
    /// Whether a part of the file was damaged, and is left out.
    pub is_damaged: bool,
}

impl BackupRecords {
    /// Reads everything in a file that is intact and, if signed, signed by `agency`.
    pub fn read(file: &File, agency: &Agency) -> io::Result<Self> {
        let mut input = BufReader::new(file);
        input.rewind()?;
        Self::from_reader(input, agency)
    }

    /// Like [`Self::read`], from the present position of any reader.
    #[doc(hidden)]
    pub fn from_reader(mut input: impl io::BufRead, agency: &Agency) -> io::Result<Self> {
        let mut backup = Self::default();
        while let Some((tag, content)) = read_frame(&mut input)? {
            if tag == format::END {
                return Ok(backup);
            }
            backup.is_damaged |= backup.add_frame(tag, content, agency).is_none();
        }
        Ok(Self { is_damaged: true, ..backup })
    }

    /// Adds one item of an export. Returns `None` if it is malformed or its signature is invalid.
    fn add_frame(&mut self, tag: u8, content: Vec<u8>, agency: &Agency) -> Option<()> {
        match tag {
            format::LABEL => self.label = serde_json::from_slice(&content).ok()?,
            format::HEAD => {
                let head = Head::decode(content).ok()?;
                head.verify(agency, &self.label.federation?).ok()?;
                self.head = Some(head);
            }
            format::RECORD => {
                let record = Record::decode(content).ok()?;
                record.verify(agency, &self.label.federation?).ok()?;
                self.records.push(record);
            }
            format::STATEMENT => {
                let (kind, body) = content.split_first()?;
                let description = Description::decode(body).ok()?;
                self.unsigned
                    .push(Statement::describe(RecordKind::from_number(*kind), &description));
            }
            _ => return None,
        }
        Some(())
    }

    /// Returns whether the node had replicated with others when it was backed up.
    pub const fn had_peers(&self) -> bool {
        self.label.had_peers
    }

    /// Returns how many entries of a kind there are.
    pub fn count(&self, kind: RecordKind) -> usize {
        let signed = self.records.iter().map(Record::kind);
        signed
            .chain(self.unsigned.iter().map(|statement| statement.kind))
            .filter(|found| *found == kind)
            .count()
    }

    /// Counts the datasets, notes and lists of files that an `earlier` backup has, and that this one
    /// lacks or has an older version of. Withdrawn entries do not count.
    #[doc(hidden)]
    pub fn lost_since(&self, earlier: &Self) -> usize {
        // A move carries no withdrawals over, and the positions start again.
        if self.label.federation != earlier.label.federation {
            return 0;
        }

        let floor = self.head.as_ref().map_or(0, |head| head.commitment().floor);
        let positions: BTreeMap<_, _> =
            self.records.iter().map(|record| (record.entity(), record.position())).collect();
        let is_lost = |record: &&Record| match positions.get(&record.entity()) {
            Some(position) => *position < record.position(),
            // Files without a list are in the trash, and old withdrawals are pruned.
            None => record.kind() != RecordKind::Editions && record.position().seq > floor,
        };

        let kinds = [RecordKind::Dataset, RecordKind::Note, RecordKind::Editions];
        earlier
            .records
            .iter()
            .filter(|record| kinds.contains(&record.kind()))
            .filter(is_lost)
            .count()
    }

    /// Returns the hash and the file name of every edition.
    pub fn editions(&self) -> BTreeMap<FileId, String> {
        self.editions_without(None)
    }

    /// Returns whether a record has the first rows of a file that was removed as personal data.
    #[doc(hidden)]
    pub fn has_personal_data(&self, removals: &RemovalSet) -> bool {
        let mut lists = self.records.iter().filter(|record| record.kind() == RecordKind::Editions);
        lists.any(|list| removals.exposure(list).is_personal_data)
    }

    /// Like [`Self::editions`], without the removed ones that the records still list.
    #[doc(hidden)]
    pub fn editions_without(&self, removals: Option<&RemovalSet>) -> BTreeMap<FileId, String> {
        let records = self.records.iter().filter(|record| record.kind() == RecordKind::Editions);
        let lists = records.filter_map(|record| Editions::decode(record.body()).ok());

        let mut names = BTreeMap::new();
        for mut list in lists {
            if let Some(removals) = removals {
                removals.strip(&mut list);
            }
            for file in list.files {
                names.extend(file.editions.iter().map(|edition| (edition.file, file.name.clone())));
            }
        }
        names
    }
}

/// Records that `delad restore` has left in a data folder.
#[derive(Debug)]
pub struct Restored {
    path: PathBuf,
    agency: Agency,
    federation: FederationId,
    backup: BackupRecords,
}

impl Restored {
    /// Returns the records that wait in a data folder, whose node runs in `federation`.
    pub fn pending(
        data: &Path,
        agency: &Agency,
        federation: FederationId,
    ) -> io::Result<Option<Self>> {
        let path = data.join(data_folder::RESTORED_RECORDS);
        let Some(file) = unless_missing(File::open(&path))? else { return Ok(None) };
        let backup = BackupRecords::read(&file, agency)?;
        if backup.is_damaged {
            tracing::error!("skipped damaged records in the restored backup");
        }
        Ok(Some(Self { path, agency: agency.clone(), federation, backup }))
    }

    /// Returns whether peers may hold newer records than these. A backup whose label is damaged
    /// counts as one of a node with peers.
    pub const fn may_be_outdated(&self) -> bool {
        self.backup.had_peers() || (self.backup.is_damaged && self.backup.head.is_none())
    }

    fn is_signed_here(&self) -> bool {
        self.backup.label.federation == Some(self.federation)
    }

    /// Loads the records into the store unchanged, if they are whole and valid here and the
    /// store has nothing of the agency. Otherwise `statements` signs them again.
    pub fn load(&self, store: &mut SledStore) -> Result<(), StoreError> {
        let stored = store.reader().catalogue(&self.agency.id());
        let is_store_empty = stored.is_none_or(|catalogue| {
            catalogue.cursor == Position::START && catalogue.claimed.is_none()
        });
        let Some(head) = &self.backup.head else { return Ok(()) };
        if head.key_index() != self.agency.key_index() {
            return Ok(());
        }

        let mut catalogue = Catalogue::new(self.agency.clone());
        for record in &self.backup.records {
            catalogue.add(record);
        }
        let can_load_unchanged = is_store_empty && self.is_signed_here() && catalogue.fulfils(head);
        if !can_load_unchanged {
            return Ok(());
        }

        // Positions after the head may have been used since the backup, so a new epoch begins.
        let high_water = store.high_water()?;
        let last_used = high_water.reserved.max(head.position());
        let epoch = last_used.epoch.saturating_add(1);
        let seq = last_used.seq.saturating_add(EPOCH_GAP);
        store.set_high_water(HighWater { reserved: Position { epoch, seq }, ..high_water })?;

        catalogue.advance(head.position(), true);
        catalogue.head = Some(head.clone());
        let records =
            self.backup.records.iter().map(|record| (record.clone(), Standing::Verified)).collect();
        store.commit(Batch { put: records, ..Batch::of(catalogue, now()) })?;
        store.flush()
    }

    /// Returns the entries of the backup that the store lacks, and that nothing newer overrides.
    pub(crate) fn statements(
        &self,
        store: &Reader,
        now: Timestamp,
    ) -> Result<Vec<Statement>, StoreError> {
        let agency = self.agency.id();
        let head = store.catalogue(&agency).and_then(|catalogue| catalogue.head.clone());
        let order = RecordOrder::new(self.agency.key_index(), now);
        let removals = store.removals().of(&agency);
        // Peers drop a record that has removed cells, and leave no withdrawal in its place.
        let is_erased = |record: &Record| {
            head.is_some()
                && removals.as_ref().is_some_and(|set| !set.exposure(record).files.is_empty())
        };

        let mut statements = Vec::new();
        for record in &self.backup.records {
            let stored = store.newest_of(&agency, &record.entity())?;
            let is_missing = if store.is_retracted(record) {
                false
            } else if !self.is_signed_here() {
                // Positions in different federations cannot be compared.
                stored.is_none()
            } else if stored.is_none() && is_erased(record) {
                false
            } else {
                order.is_missing(record, stored.as_ref(), head.as_ref())
            };

            if is_missing && let Ok(Some(iri)) = record.iri() {
                let body = record.body().to_vec();
                statements.push(Statement { iri, kind: record.kind(), body });
            }
        }

        // Unsigned entries have no position, so any complete catalogue counts as newer.
        if head.is_none() {
            for statement in &self.backup.unsigned {
                if store.newest_of(&agency, &statement.entity(&agency))?.is_none() {
                    statements.push(statement.clone());
                }
            }
        }
        Ok(statements)
    }

    /// Removes the file, once its records are in the store.
    pub(crate) fn done(self) {
        if self.backup.is_damaged {
            return damage::set_aside(&self.path, &"some of its records are damaged");
        }
        // If the file stays, the next start compares it again and finds nothing to do.
        if let Err(error) = state_file::remove(&self.path) {
            tracing::warn!(path = %self.path.display(), %error, "could not remove the file");
        }
    }
}
