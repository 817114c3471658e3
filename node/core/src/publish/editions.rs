//! Publishing files as editions, and removing them.
//!
//! Invariants: nothing is signed before its bytes are durable; a file with privacy findings waits
//! for a person's confirmation; and a dataset with restricted access gets no files.

use std::collections::BTreeSet;

use dela_catalogue::language::Language;
use dela_files::{Condition, Draft, Files, Received};
use dela_protocol::api::{EditionReport, Extended, UploadNotices};
use dela_protocol::edition::{DataFile, Edition, Editions};
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::limits::{EDITIONS_PER_FILE_MAX, FILES_PER_DATASET_MAX};
use dela_protocol::record::{Position, RecordKind, Statement};

use super::own_files::{DatasetVisibility, FileIntent, hashes, restricts};
use super::{
    FileOptions, PublishError, PublishGuard, Publisher, ReadFile, blocking, file_warnings,
};
use crate::files::uploads::{UploadId, Uploads};
use crate::query::DatasetName;

/// The full report of an upload.
pub type UploadReport = Extended<EditionReport, UploadNotices>;

/// What a file is to be.
#[derive(Debug, Clone)]
pub struct NewEdition {
    /// The dataset it belongs to.
    pub dataset: DatasetName,
    /// Its name; a file of that name gets a new edition.
    pub name: String,
    /// What it is, as whoever sent it says.
    pub media_type: Option<String>,
    /// Whether what is found in it is meant to be shared.
    pub anyway: bool,
    /// In which language to say what is found.
    pub language: Language,
}

impl Publisher {
    /// Returns the files that the agency shares.
    pub fn files(&self) -> &Files {
        &self.files
    }

    /// Returns the files that are on their way, or wait for somebody's word.
    pub fn uploads(&self) -> &Uploads {
        &self.uploads
    }

    /// Signs an edition of a file that waits here.
    pub async fn put_waiting(
        &self,
        upload: UploadId,
        new: NewEdition,
    ) -> Result<EditionReport, PublishError> {
        let uploads = self.uploads.clone();
        self.put(blocking(move || Ok(uploads.whole(&upload)?)).await?, new).await
    }

    /// Signs an edition of a file that has come.
    pub async fn put(
        &self,
        received: Received,
        new: NewEdition,
    ) -> Result<EditionReport, PublishError> {
        Ok(self.put_or_foresee(received, new, false).await?.base)
    }

    /// Tells what would become of a file that has come, and shares nothing.
    pub async fn foresee(
        &self,
        received: Received,
        new: NewEdition,
    ) -> Result<EditionReport, PublishError> {
        Ok(self.put_or_foresee(received, new, true).await?.base)
    }

    /// Shares a file, or with `dry_run` only reports what would happen.
    pub async fn put_or_foresee(
        &self,
        received: Received,
        new: NewEdition,
        dry_run: bool,
    ) -> Result<UploadReport, PublishError> {
        let language = new.language;
        let (dataset, file) = self.read_edition(received, new, &FileOptions::default()).await?;
        self.put_read(dataset, file, language, dry_run).await
    }

    /// Reads a file for a dataset, and stops it if it has privacy findings that are not meant.
    pub async fn read_edition(
        &self,
        received: Received,
        new: NewEdition,
        options: &FileOptions,
    ) -> Result<(EntityId, ReadFile), PublishError> {
        let NewEdition { dataset, name, media_type, anyway, language } = new;
        let dataset = self.own_dataset(dataset).await?;
        self.refuse_restricted(dataset).await?;
        let kind = (name.as_str(), media_type.as_deref());
        let file = self.read_for(received, kind, Some(dataset), options).await?;
        Ok((dataset, file.meant(anyway, language)?))
    }

    /// Shares a file that was read, with its schema, or with `dry_run` only reports what would
    /// happen.
    pub async fn put_read(
        &self,
        dataset: EntityId,
        file: ReadFile,
        language: Language,
        dry_run: bool,
    ) -> Result<UploadReport, PublishError> {
        let name = file.name.clone();
        let no_table = file.contents.refusal.as_ref();
        let no_table = no_table.map(|refusal| in_language(&refusal.message, language));
        let (edition, mut warnings) = (file.edition.clone(), file.warnings(language));
        let turn = self.turn().await?;
        let mut editions = turn.editions(dataset).await?;
        let is_new = file.enter(&mut editions)?;
        let (files, hash) = (self.files.clone(), edition.file);
        let signed = editions.files.into_iter().find(|file| file.name == name);
        let (was_intact, editions_with_findings) = blocking(move || {
            let flagged = signed.map(|file| earlier_with_findings(&files, &file));
            Ok((files.condition(&hash) == Condition::Intact, flagged.unwrap_or_default()))
        })
        .await?;
        let remains = |one| file_warnings::earlier_findings(dataset, &name, one, language);
        warnings.extend(editions_with_findings.iter().map(remains));
        if !dry_run {
            turn.share(None, dataset, Some(file)).await?;
        }
        let mut more = UploadNotices::default();
        more.repaired = !(is_new || was_intact || dry_run);
        more.editions_with_findings = editions_with_findings;
        more.warnings = warnings;
        Ok(Extended { base: EditionReport { dataset, name, is_new, edition, no_table }, more })
    }

    /// Withdraws a file with all its editions, and deletes them.
    pub async fn take_back(&self, dataset: DatasetName, name: String) -> Result<(), PublishError> {
        self.take_back_editions(dataset, name, None).await
    }

    /// Withdraws one edition of a file, or all of them, and deletes the bytes.
    pub async fn take_back_editions(
        &self,
        dataset: DatasetName,
        name: String,
        only: Option<FileId>,
    ) -> Result<(), PublishError> {
        let dataset = self.own_dataset(dataset).await?;
        let turn = self.turn().await?;
        let mut editions = turn.editions(dataset).await?;
        let file = editions.files.iter_mut().find(|file| file.name == name);
        let file = file.ok_or_else(|| PublishError::NoFile(name.clone()))?;
        let mut released = hashes(core::slice::from_ref(file));
        released.retain(|hash| only.is_none_or(|only| *hash == only));
        if let Some(only) = only.filter(|_| released.is_empty()) {
            return Err(PublishError::NoFile(format!("{name}, edition {only}")));
        }
        file.editions.retain(|edition| !released.contains(&edition.file));
        // Only the newest edition is signed with its tables, and that may be another one now.
        if let Some(newest) = file.editions.first_mut().filter(|one| one.tables.is_empty()) {
            let (files, hash) = (self.files.clone(), newest.file);
            let contents = blocking(move || Ok(files.contents(&hash).unwrap_or_default()));
            newest.tables = contents.await?.tables;
        }
        editions.files.retain(|file| !file.editions.is_empty());
        let intent = FileIntent { released, ..FileIntent::default() };
        turn.send_with(vec![without_files(&editions)], intent).await.map(drop)
    }

    /// Returns whether access to one of the agency's datasets is restricted.
    pub async fn is_restricted(&self, dataset: EntityId) -> Result<bool, PublishError> {
        let own_files = self.own_files.clone();
        blocking(move || Ok(matches!(own_files.standing(&dataset)?, DatasetVisibility::Restricted)))
            .await
    }

    async fn refuse_restricted(&self, dataset: EntityId) -> Result<(), PublishError> {
        if self.is_restricted(dataset).await? { Err(restricted()) } else { Ok(()) }
    }

    /// Returns the id of a dataset of the own agency.
    pub async fn own_dataset(&self, name: DatasetName) -> Result<EntityId, PublishError> {
        let index = self.index.clone();
        let record = blocking(move || Ok(index.record(&index.own_first(name)?)?)).await?;
        if record.agency() != self.index.own() {
            return Err(PublishError::NotOwn(record.entity()));
        }
        if record.kind() != RecordKind::Dataset {
            return Err(PublishError::NoDataset(record.entity()));
        }
        Ok(record.entity())
    }
}

impl PublishGuard {
    /// Publishes the description of a dataset, a file of it, or both. Returns the position of
    /// the agency's catalogue, and whether the file was a new edition.
    pub(super) async fn share(
        &self,
        entry: Option<Statement>,
        dataset: EntityId,
        file: Option<ReadFile>,
    ) -> Result<(Option<Position>, bool), PublishError> {
        let Some(file) = file else {
            let Some(entry) = entry else { return Ok((self.position().await?, false)) };
            return Ok((Some(self.send(vec![entry]).await?.position), false));
        };
        self.refuse_restricted(entry.as_ref(), dataset).await?;
        let mut editions = self.editions(dataset).await?;
        let (before, signed) = (hashes(&editions.files), editions.clone());
        let is_new = file.enter(&mut editions)?;
        if let Some(one) = editions.files.iter_mut().find(|one| one.name == file.name) {
            one.editions.truncate(file.editions_max);
        }
        let expired: BTreeSet<FileId> = &before - &hashes(&editions.files);
        let uploaded = Some(file.edition.file).filter(|_| file.is_uploaded);
        let intent = FileIntent { released: expired, uploaded };
        let schemas = self.schemas_statement(&editions, core::slice::from_ref(&file)).await?;
        // Stored even if nothing is signed: the bytes on the disk may be lost or damaged.
        let upload = self.store(file).await?;
        let editions = (editions != signed).then(|| editions.statement());
        // The schemas come first, so that no node reads the new edition without them.
        let statements: Vec<_> = entry.into_iter().chain(schemas).chain(editions).collect();
        let own_files = self.publisher.own_files.clone();
        let position = if statements.is_empty() {
            let own_files = own_files.clone();
            blocking(move || own_files.delete_unused(&own_files.update(&dataset, &intent)?))
                .await?;
            self.position().await?
        } else {
            Some(self.send_with(statements, intent).await?.position)
        };
        upload.forget();
        blocking(move || own_files.drop_recovered(&dataset)).await?;
        Ok((position, is_new))
    }

    /// Refuses a file if the dataset is restricted, or `entry` is about to make it so.
    pub(super) async fn refuse_restricted(
        &self,
        entry: Option<&Statement>,
        dataset: EntityId,
    ) -> Result<(), PublishError> {
        match entry {
            Some(entry) if restricts(&entry.body) => Err(restricted()),
            Some(_) => Ok(()),
            None => self.publisher.refuse_restricted(dataset).await,
        }
    }

    /// Stores a file among the agency's own, and returns the upload that it came from.
    pub(super) async fn store(&self, file: ReadFile) -> Result<Draft, PublishError> {
        let files = self.publisher.files.clone();
        blocking(move || {
            files.keep(&file.received, &file.tables).map_err(PublishError::Disk)?;
            Ok(file.received.draft)
        })
        .await
    }

    /// Returns the editions that are published of a dataset's files.
    pub(super) async fn editions(&self, dataset: EntityId) -> Result<Editions, PublishError> {
        let own_files = self.publisher.own_files.clone();
        blocking(move || Ok(Editions { dataset, files: own_files.signed(&dataset)? })).await
    }
}

/// The error for a file of a dataset with restricted access.
fn restricted() -> PublishError {
    PublishError::Dataset {
        message:
            "the dataset's access rights are restricted or non-public, but shared files are public"
                .to_owned(),
        hint: "nothing was shared; if the data are open, set the access rights to PUBLIC first"
            .to_owned(),
    }
}

/// Returns the earlier editions of a file that had privacy findings when they were shared.
pub fn earlier_with_findings(files: &Files, file: &DataFile) -> Vec<FileId> {
    let newest = file.newest().map(|newest| newest.file);
    let mut earlier = hashes(core::slice::from_ref(file));
    earlier.retain(|hash| {
        Some(*hash) != newest && files.contents(hash).is_ok_and(|it| !it.findings.is_empty())
    });
    earlier.into_iter().collect()
}

/// Says what is left where files were taken back.
pub(super) fn without_files(editions: &Editions) -> Statement {
    if editions.files.is_empty() {
        let iri = Editions::iri(&editions.dataset);
        return Statement::withdraw(&iri, "its last file was taken back");
    }
    editions.statement()
}

/// Adds an edition; returns whether it is another than the newest.
pub(super) fn add(editions: &mut Editions, name: &str, new: Edition) -> Result<bool, PublishError> {
    let Some(file) = editions.files.iter_mut().find(|file| file.name == name) else {
        if editions.files.len() >= FILES_PER_DATASET_MAX {
            return Err(PublishError::TooManyFiles);
        }
        editions.files.push(DataFile { name: name.to_owned(), editions: vec![new] });
        return Ok(true);
    };
    if file.newest().is_some_and(|newest| newest.file == new.file) {
        return Ok(false);
    }
    for former in &mut file.editions {
        former.tables.clear();
    }
    file.editions.insert(0, new);
    file.editions.truncate(EDITIONS_PER_FILE_MAX);
    Ok(true)
}

/// Returns a sentence in a language.
pub fn in_language(sentence: &dela_tables::Sentence, language: Language) -> String {
    match language {
        Language::Swedish => sentence.swedish.clone(),
        Language::English => sentence.english.clone(),
    }
}

#[cfg(test)]
mod tests {
    use dela_protocol::id::Sha256;
    use dela_protocol::time::Timestamp;

    use super::*;

    fn edition(number: u8) -> Edition {
        Edition {
            file: FileId::from_bytes([number; 32]),
            sha256: Sha256::from_bytes([number; 32]),
            bytes: 1,
            media_type: "text/csv".to_owned(),
            issued_at: Timestamp::default(),
            tables: vec![dela_protocol::edition::TableOutline::default()],
        }
    }

    #[test]
    fn a_file_keeps_its_newest_editions_and_tells_of_the_tables_in_the_last() {
        let mut editions = Editions { dataset: EntityId::from_bytes([1; 16]), files: Vec::new() };
        for number in 0..20 {
            assert!(add(&mut editions, "a.csv", edition(number)).unwrap());
            assert!(!add(&mut editions, "a.csv", edition(number)).unwrap(), "as it was");
        }
        let [file] = editions.files.as_slice() else { panic!("{editions:?}") };
        assert_eq!(file.editions.len(), EDITIONS_PER_FILE_MAX);
        assert_eq!(file.newest().unwrap().file, edition(19).file);
        assert_eq!(file.editions.iter().map(|one| one.tables.len()).sum::<usize>(), 1);
    }

    #[test]
    fn a_dataset_has_so_many_files() {
        let mut editions = Editions { dataset: EntityId::from_bytes([1; 16]), files: Vec::new() };
        for number in 0..FILES_PER_DATASET_MAX {
            add(&mut editions, &format!("{number}.csv"), edition(1)).unwrap();
        }
        assert!(matches!(add(&mut editions, "x", edition(1)), Err(PublishError::TooManyFiles)));
    }
}
