//! Files as editions: what of a file is signed, and which files are kept.
//!
//! Invariants: nothing is signed before its bytes are durable; what a person should see
//! before it leaves the agency stops it until that person says that it is meant; and a
//! dataset that is withdrawn takes its files with it.

use std::collections::BTreeSet;
use std::time::Duration;

use dela_protocol::api::EditionReport;
use dela_protocol::edition::{DataFile, Edition, Editions, is_bidi_control, is_file_name};
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::limits::{EDITIONS_PER_FILE_MAX, FILES_PER_DATASET_MAX};
use dela_protocol::record::{Position, RecordKind, Statement};
use tokio_util::sync::CancellationToken;

use super::{PublishError, Publisher, Turn, blocking};
use crate::clock::now;
use crate::files::{Draft, Files, Received};
use crate::index::{DatasetName, Index, IndexError};
use crate::reader::Contents;
use crate::uploads::{UploadId, Uploads};
use dela_catalogue::language::Language;

/// How long until files are looked through again, where that was not possible.
const TIDIED_AGAIN: Duration = Duration::from_secs(60);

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

/// A file that was read, and can be shared.
#[derive(Debug)]
pub struct ReadFile {
    pub(crate) received: Received,
    tables: Draft,
    name: String,
    /// What stands in it.
    pub contents: Contents,
    /// What is said of it in public.
    pub edition: Edition,
    /// How many editions there may be of it.
    pub(super) editions_max: usize,
}

impl ReadFile {
    /// Stops a file with something that a person should see first, until that person has said
    /// that it is meant.
    pub(crate) fn meant(self, anyway: bool, language: Language) -> Result<Self, PublishError> {
        if anyway || self.contents.findings.is_empty() {
            return Ok(self);
        }
        Err(PublishError::Sensitive { findings: self.contents.findings, language })
    }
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

    /// Reads what stands in a file that has come.
    pub async fn read(
        &self,
        received: Received,
        name: &str,
        media_type: Option<&str>,
    ) -> Result<ReadFile, PublishError> {
        if !is_file_name(name) {
            return Err(PublishError::FileName(name.to_owned()));
        }
        if name.contains(is_bidi_control) {
            return Err(PublishError::FileName(name.escape_debug().to_string()));
        }
        let media_type = media_type_of(name, media_type);
        let tables = self.files.draft();
        let kind = (name, media_type.as_str());
        let contents = self.readers.contents(received.draft.path(), kind, tables.path()).await?;
        let edition = Edition {
            file: received.file,
            sha256: received.sha256,
            bytes: received.bytes,
            media_type,
            issued_at: now(),
            tables: contents.tables.clone(),
        };
        let (name, editions_max) = (name.to_owned(), EDITIONS_PER_FILE_MAX);
        Ok(ReadFile { received, tables, name, contents, edition, editions_max })
    }

    /// Reads what stands in a file that waits here.
    pub async fn read_waiting(
        &self,
        upload: UploadId,
        name: &str,
        media_type: Option<&str>,
    ) -> Result<ReadFile, PublishError> {
        let uploads = self.uploads.clone();
        let received = blocking(move || Ok(uploads.whole(&upload)?)).await?;
        self.read(received, name, media_type).await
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
        self.put_or_foresee(received, new, false).await
    }

    /// Tells what would become of a file that has come, and shares nothing.
    pub async fn foresee(
        &self,
        received: Received,
        new: NewEdition,
    ) -> Result<EditionReport, PublishError> {
        self.put_or_foresee(received, new, true).await
    }

    async fn put_or_foresee(
        &self,
        received: Received,
        new: NewEdition,
        dry_run: bool,
    ) -> Result<EditionReport, PublishError> {
        let NewEdition { dataset, name, media_type, anyway, language } = new;
        let dataset = self.own_dataset(dataset).await?;
        let file = self.read(received, &name, media_type.as_deref()).await?;
        let file = file.meant(anyway, language)?;
        let no_table = file.contents.refusal.as_ref();
        let no_table = no_table.map(|refusal| in_language(&refusal.message, language));
        let edition = file.edition.clone();
        let turn = self.turn().await?;
        let is_new = if dry_run {
            add(&mut turn.editions(dataset).await?, &name, edition.clone())?
        } else {
            turn.share(None, dataset, Some(file)).await?.1
        };
        Ok(EditionReport { dataset, name, is_new, edition, no_table })
    }

    /// Withdraws a file with all its editions.
    pub async fn take_back(&self, dataset: DatasetName, name: String) -> Result<(), PublishError> {
        let dataset = self.own_dataset(dataset).await?;
        let turn = self.turn().await?;
        let mut editions = turn.editions(dataset).await?;
        let before = editions.files.len();
        editions.files.retain(|file| file.name != name);
        if editions.files.len() == before {
            return Err(PublishError::NoFile(name));
        }
        turn.send(vec![without_files(&editions)]).await?;
        turn.forget_files().await
    }

    /// Removes the files that no edition names: the node may have ended before one was signed,
    /// or after one was withdrawn. Waits until the agency's catalogue is whole.
    pub async fn tidy(self, stop: CancellationToken) {
        loop {
            let tidied = async { self.turn().await?.forget_files().await };
            match tidied.await {
                Ok(()) => return,
                Err(error) => tracing::debug!(%error, "the files were not looked through"),
            }
            tokio::select! {
                () = stop.cancelled() => return,
                () = tokio::time::sleep(TIDIED_AGAIN) => {}
            }
        }
    }

    /// Returns the id of a dataset of the own agency.
    pub(super) async fn own_dataset(&self, name: DatasetName) -> Result<EntityId, PublishError> {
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

impl Turn {
    /// Says something of a dataset, and that it has a file; returns where the agency's
    /// catalogue stands then, and whether the file was new.
    pub(super) async fn share(
        &self,
        entry: Option<Statement>,
        dataset: EntityId,
        file: Option<ReadFile>,
    ) -> Result<(Option<Position>, bool), PublishError> {
        let (mut statements, mut ends_one) = (Vec::from_iter(entry), None);
        let mut shared = None;
        if let Some(file) = file {
            let mut editions = self.editions(dataset).await?;
            let before = files_of(&editions);
            let is_new = add(&mut editions, &file.name, file.edition.clone())?;
            if let Some(one) = editions.files.iter_mut().find(|one| one.name == file.name) {
                one.editions.truncate(file.editions_max);
            }
            if is_new {
                statements.push(editions.statement());
                ends_one = Some(!before.is_subset(&files_of(&editions)));
            }
            let files = self.publisher.files.clone();
            let keep = move || {
                if is_new {
                    files.keep(&file.received, &file.tables)?;
                }
                Ok(file.received.draft)
            };
            shared = Some(blocking(move || keep().map_err(PublishError::Disk)).await?);
        }
        let position = if statements.is_empty() {
            self.position().await?
        } else {
            Some(self.send(statements).await?.position)
        };
        shared.into_iter().for_each(Draft::forget);
        // All of the agency's records are read for that.
        if ends_one == Some(true) {
            self.forget_files().await?;
        }
        Ok((position, ends_one.is_some()))
    }

    /// Returns the editions that are published of a dataset's files.
    pub(super) async fn editions(&self, dataset: EntityId) -> Result<Editions, PublishError> {
        let index = self.publisher.index.clone();
        blocking(move || Ok(of_dataset(&index, dataset)?)).await
    }

    /// Adds to what is withdrawn the files of datasets among it.
    pub(super) async fn with_files(
        &self,
        statements: Vec<Statement>,
    ) -> Result<Vec<Statement>, PublishError> {
        if statements.iter().all(|statement| statement.kind != RecordKind::Withdrawal) {
            return Ok(statements);
        }
        let index = self.publisher.index.clone();
        blocking(move || {
            let own = index.own();
            let mut all = statements;
            let withdrawn = all.iter().filter(|one| one.kind == RecordKind::Withdrawal);
            let mut files = Vec::new();
            for dataset in withdrawn.map(|one| one.entity(&own)) {
                if !of_dataset(&index, dataset)?.files.is_empty() {
                    let iri = Editions::iri(&dataset);
                    files.push(Statement::withdraw(&iri, "its dataset was withdrawn"));
                }
            }
            all.extend(files);
            Ok(all)
        })
        .await
    }

    /// Removes the files that nothing names any more.
    pub(super) async fn forget_files(&self) -> Result<(), PublishError> {
        let (index, files) = (self.publisher.index.clone(), self.publisher.files.clone());
        blocking(move || {
            let all = files.all().map_err(PublishError::Disk)?;
            let gone = if all.is_empty() { all } else { &all - &named(&index)? };
            files.remove(&gone).map_err(PublishError::Disk)
        })
        .await
    }
}

/// Returns what the own agency says of the files of a dataset.
fn of_dataset(index: &Index, dataset: EntityId) -> Result<Editions, IndexError> {
    let editions = index.signed_editions(&index.own(), &dataset)?;
    Ok(editions.unwrap_or(Editions { dataset, files: Vec::new() }))
}

/// Says what is left where files were taken back.
pub(super) fn without_files(editions: &Editions) -> Statement {
    if editions.files.is_empty() {
        let iri = Editions::iri(&editions.dataset);
        return Statement::withdraw(&iri, "its last file was taken back");
    }
    editions.statement()
}

/// Returns the files of all editions.
fn files_of(editions: &Editions) -> BTreeSet<FileId> {
    editions.files.iter().flat_map(|file| &file.editions).map(|edition| edition.file).collect()
}

/// Returns all files that the own agency shares.
fn named(index: &Index) -> Result<BTreeSet<FileId>, IndexError> {
    let mut named = BTreeSet::new();
    for record in index.reader().records(&index.own()) {
        let record = record?;
        if record.kind() == RecordKind::Editions {
            let editions = Editions::decode(record.body())
                .map_err(|source| IndexError::Unreadable { entity: record.entity(), source })?;
            named.extend(files_of(&editions));
        }
    }
    Ok(named)
}

/// Adds an edition; returns whether it is another than the newest.
fn add(editions: &mut Editions, name: &str, new: Edition) -> Result<bool, PublishError> {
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

/// Returns what a file is: what its sender says, or else what its name does.
fn media_type_of(name: &str, said: Option<&str>) -> String {
    const UNTOLD: [&str; 2] = ["application/octet-stream", "application/x-www-form-urlencoded"];
    let by_name = mime_guess::from_path(name).first_or_octet_stream();
    let said = said.filter(|said| !UNTOLD.contains(said));
    said.map_or_else(|| by_name.essence_str().to_owned(), str::to_owned)
}

/// Returns a sentence in a language.
pub(crate) fn in_language(sentence: &dela_tables::Sentence, language: Language) -> String {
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
