//! Listing, recovering and deleting the files in the trash.

use std::path::PathBuf;

use dela_catalogue::language::Language;
use dela_files::{Contents, Instructions, contents_beside, has_hash};
use dela_os::data_folder::restore_point::RestorePoint;
use dela_protocol::api::{EditionReport, Extended, TrashList, TrashedFile, UploadNotices};
use dela_protocol::edition::{DataFile, Edition, Editions};
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::record::{RecordKind, Statement};
use dela_tables::redaction::is_redacted;

use super::own_files::{DatasetVisibility, TrashEntry, TrashOrigin, hashes};
use super::removal::trashed_editions;
use crate::publish::editions::file_warnings;
use crate::publish::editions::{UploadReport, add};
use crate::publish::storage::Storage;
use crate::publish::{PublishError, Publisher, ReadFile, blocking};
use crate::query::{DatasetName, IndexError};

mod earlier;
mod redacted;

/// The shortest prefix that names an entry by its id or by the hash of an edition.
const PREFIX_DIGITS_MIN: usize = 8;

/// Why an operation on the trash failed.
#[derive(Debug, thiserror::Error)]
pub enum TrashError {
    /// No file in the trash has this id or name.
    #[error("the trash has no file \"{0}\"")]
    NotFound(String),
    /// Several files match.
    #[error("several files in the trash match \"{name}\": {}", ids.join(", "))]
    Ambiguous {
        /// The name that was given.
        name: String,
        /// The ids of the matching files.
        ids: Vec<String>,
    },
    /// The request must name the dataset and the file.
    #[error("the name or the dataset of this file is not known")]
    UnknownOrigin,
    /// The dataset has a different file with this name.
    #[error("the dataset already has another file named \"{0}\"")]
    NameTaken(String),
    /// The file does not match its hash.
    #[error("the file in the trash is damaged: {} does not match its hash", .0.display())]
    Damaged(PathBuf),
    /// An edition has the same bytes as one that was removed as personal data.
    #[error("the same content was removed because it contains personal data")]
    PersonalData,
    /// Publishing the file failed.
    #[error(transparent)]
    Publish(#[from] PublishError),
}

/// Where a file is recovered to. By default that is where it came from.
#[derive(Debug, Clone)]
pub struct RecoverRequest {
    /// The dataset to restore the file to.
    pub dataset: Option<DatasetName>,
    /// The name to give the file.
    pub name: Option<String>,
    /// Whether to share it despite privacy findings.
    pub anyway: bool,
    /// The language of the report.
    pub language: Language,
}

impl Publisher {
    /// Lists the trash. Reads the disk.
    pub fn trash(&self) -> Result<TrashList, PublishError> {
        let entries = self.own_files.trash().entries()?;
        let mut views = Vec::new();
        for entry in &entries {
            let mut view = entry.view();
            if view.reason == "unlisted" && self.storage.was_dropped(entry, &view)? {
                "removed".clone_into(&mut view.reason);
            }
            views.push(view);
        }
        Ok(views.into())
    }

    /// Finds an entry by its id, the name of its file, or the hash of an edition.
    async fn trashed(&self, name: &str) -> Result<TrashEntry, TrashError> {
        let trash = self.own_files.trash().clone();
        let mut found = blocking(move || trash.entries().map_err(PublishError::Disk)).await?;
        let begins = |id: &str| name.len() >= PREFIX_DIGITS_MIN && id.starts_with(name);
        if found.iter().any(|entry| begins(&entry.id)) {
            found.retain(|entry| begins(&entry.id));
        } else {
            found.retain(|entry| {
                entry.origin().is_some_and(|origin| origin.file.name == name)
                    || entry.editions.iter().any(|edition| begins(&edition.to_string()))
            });
        }
        if found.len() > 1 {
            let ids = found.into_iter().map(|entry| entry.id).collect();
            return Err(TrashError::Ambiguous { name: name.to_owned(), ids });
        }
        found.pop().ok_or_else(|| TrashError::NotFound(name.to_owned()))
    }

    /// Returns an entry and the verified path of its newest edition.
    pub async fn trashed_file(&self, name: &str) -> Result<(TrashedFile, PathBuf), TrashError> {
        let entry = self.trashed(name).await?;
        let newest =
            *entry.editions.first().ok_or_else(|| TrashError::NotFound(name.to_owned()))?;
        let path = entry.path(&newest);
        let checked = path.clone();
        let view = blocking(move || Ok(has_hash(&checked, &newest).then(|| entry.view()))).await?;
        Ok((view.ok_or_else(|| TrashError::Damaged(path.clone()))?, path))
    }

    /// Permanently deletes one entry, or all of them. Returns the deleted entries. The files of
    /// withdrawn and restricted datasets get signed removals, so that other nodes erase their rows.
    pub async fn delete_trashed(&self, name: Option<&str>) -> Result<TrashList, TrashError> {
        let locked = self.lock().await;
        let only = match name {
            Some(name) => Some(self.trashed(name).await?),
            None => None,
        };

        let deleted = self.blocking(move |Self { own_files, .. }| {
            let entries = only.map_or_else(|| own_files.trash().entries(), |one| Ok(vec![one]));
            let mut views = Vec::new();
            let mut removed = Vec::new();
            for entry in entries? {
                let view = entry.view();
                if let ("withdrawn" | "restricted", Some(dataset)) = (&*view.reason, view.dataset) {
                    // Editions that are shared again must stay.
                    let shared = hashes(&own_files.signed(&dataset)?);
                    let editions = trashed_editions(&entry).into_iter();
                    removed.extend(editions.filter(|(.., one)| !shared.contains(&one.file)));
                }
                entry.delete()?;
                views.push(view);
            }
            own_files.forget_check();
            Ok((views, removed))
        });

        let (views, removed) = deleted.await?;
        // An incomplete catalogue does not show which editions are shared again.
        if self.refuse_while_recovering().is_ok() {
            locked.sign_removals(removed).await?;
        }
        Ok(views.into())
    }

    /// Shares a file from the trash again, with all its editions. If its dataset is gone, that
    /// is published again from its last description.
    pub async fn recover_trashed(
        &self,
        name: &str,
        request: RecoverRequest,
    ) -> Result<UploadReport, TrashError> {
        let found = self.trashed(name).await?;
        if found.is_superseded() {
            return Box::pin(self.recover_superseded(&found, request)).await;
        }

        let locked = self.lock_for_publishing().await?;
        self.blocking(|this| this.storage.purge_trash()).await?;
        let entry = self.trashed(name).await?;
        if !request.anyway
            && entry.editions.iter().any(|edition| self.is_removed_as_personal_data(edition))
        {
            return Err(TrashError::PersonalData);
        }

        let (dataset, description) = self.destination(request.dataset.clone(), &entry).await?;
        locked.refuse_restricted(description.as_ref(), dataset).await?;
        let former_name = entry.origin().map(|origin| origin.file.name.clone());
        let name = request.name.clone().or(former_name).ok_or(TrashError::UnknownOrigin)?;
        let mut editions = locked.editions(dataset).await?;
        if self.is_earlier_edition(&entry, &editions, &name) {
            return Box::pin(locked.recover_earlier(entry, editions, name, &request)).await;
        }

        let is_shared = is_shared(&editions, &name, &entry)?;
        let mut files = self.read_trashed(&entry, &name, &request).await?;
        let newest = files.first_mut().ok_or_else(|| TrashError::NotFound(name.clone()))?;
        if !is_shared
            && let Some(rules) = self.rules_since_removal(dataset, &entry, newest, &request).await?
        {
            drop(locked);
            let is_withdrawn = description.is_some();
            let newest = files.swap_remove(0);
            return Box::pin(self.recover_under(dataset, newest, rules, is_withdrawn, &request))
                .await;
        }

        let mut more = UploadNotices::default();
        more.repaired = is_shared;
        more.warnings = newest.warnings(request.language);
        let origin = entry.origin().map(|origin| origin.dataset);
        if self.blocking(move |this| this.storage.has_missed_changes(origin)).await? {
            more.warnings.insert(0, file_warnings::from_backup(&name, request.language));
        }
        let base = EditionReport {
            dataset,
            name: name.clone(),
            is_new: !is_shared,
            edition: newest.edition.clone(),
            no_table: None,
        };
        files.reverse();
        let new = if is_shared { &[] } else { files.as_slice() };
        for file in new {
            add(&mut editions, &name, file.edition.clone())?;
        }
        let schemas = locked.schemas_statement(&editions, new).await?;
        for file in files {
            drop(locked.store(file).await?);
        }
        let statements = description.into_iter().chain(schemas).chain([editions.statement()]);
        locked.send(statements.collect()).await?;
        self.delete_recovered(entry).await?;
        Ok(Extended { base, more })
    }

    async fn delete_recovered(&self, entry: TrashEntry) -> Result<(), PublishError> {
        self.blocking(move |this| {
            entry.delete()?;
            this.own_files.forget_check();
            Ok(())
        })
        .await
    }

    /// Returns the dataset to recover a file to, and its description if that must be published.
    async fn destination(
        &self,
        named: Option<DatasetName>,
        entry: &TrashEntry,
    ) -> Result<(EntityId, Option<Statement>), TrashError> {
        if let Some(named) = named {
            return Ok((self.own_dataset(named).await?, None));
        }
        let dataset = entry.origin().ok_or(TrashError::UnknownOrigin)?.dataset;
        match self.blocking(move |this| Ok(this.own_files.standing(&dataset)?)).await? {
            DatasetVisibility::Public(_) | DatasetVisibility::Restricted => Ok((dataset, None)),
            DatasetVisibility::Withdrawn | DatasetVisibility::Unknown => {
                let description = entry.origin().and_then(TrashOrigin::description);
                let description = description.ok_or(TrashError::UnknownOrigin)?;
                Ok((dataset, Some(Statement::describe(RecordKind::Dataset, &description))))
            }
        }
    }

    /// Reads and checks the editions of an entry, newest first.
    async fn read_trashed(
        &self,
        entry: &TrashEntry,
        name: &str,
        request: &RecoverRequest,
    ) -> Result<Vec<ReadFile>, TrashError> {
        let mut all = Vec::new();
        for hash in &entry.editions {
            let path = entry.path(hash);
            let checked = path.clone();
            let edition = *hash;
            if !blocking(move || Ok(has_hash(&checked, &edition))).await? {
                return Err(TrashError::Damaged(path));
            }
            let received = self.blocking(move |this| Ok(this.files.receive_from(&path)?)).await?;
            if received.file != *hash {
                return Err(TrashError::Damaged(entry.path(hash)));
            }
            let signed = entry.origin().map(|origin| origin.file.editions.as_slice());
            let signed = signed.unwrap_or_default().iter().find(|one| one.file == *hash);
            let kind = (name, signed.map(|edition| &*edition.media_type));
            let how = as_before(entry, hash);
            let mut file = self.read_by(received, kind, &how).await?;
            if let Some(signed) = signed {
                file.edition.issued_at = signed.issued_at;
            }
            all.push(file.meant(request.anyway, request.language)?);
        }
        Ok(all)
    }
}

impl Storage {
    /// Returns whether the agency had signed a later list of the dataset's files without this one,
    /// as after a restore. Release 0.2.0 leaves no other trace of a removal.
    fn was_dropped(&self, entry: &TrashEntry, view: &TrashedFile) -> Result<bool, IndexError> {
        let (own, Some(origin)) = (self.index.own(), entry.origin()) else { return Ok(false) };
        let entity = EntityId::of(&own, &Editions::iri(&origin.dataset));
        Ok(self.index.reader().newest_of(&own, &entity)?.is_some_and(|record| {
            let is_earlier = |edition: &Edition| edition.issued_at < record.issued_at();
            record.issued_at() <= view.trashed_at && origin.file.editions.iter().all(is_earlier)
        }))
    }

    /// Returns whether a dataset or its files last changed between a restored backup and its restore.
    fn has_missed_changes(&self, dataset: Option<EntityId>) -> Result<bool, PublishError> {
        let reader = self.index.reader();
        let point = RestorePoint::read(reader.removals().data_folder())?;
        let Some((dataset, point)) = dataset.zip(point) else { return Ok(false) };
        let own = self.index.own();
        let list = EntityId::of(&own, &Editions::iri(&dataset));
        let records = [reader.newest_of(&own, &dataset)?, reader.newest_of(&own, &list)?];
        let missed = point.state_at..=point.restored_at;
        Ok(records.iter().flatten().any(|record| missed.contains(&record.issued_at())))
    }
}

/// Returns whether an entry's editions are shared under a name already. Fails if the name
/// belongs to another file.
fn is_shared(editions: &Editions, name: &str, entry: &TrashEntry) -> Result<bool, TrashError> {
    let Some(file) = editions.files.iter().find(|file| file.name == name) else { return Ok(false) };
    let time_of = |file: &DataFile| file.newest().map(|newest| newest.issued_at);
    // A removed edition that was the newest becomes the newest again.
    if entry.is_kept_by_removal() && time_of(file) < entry.origin().and_then(|it| time_of(&it.file))
    {
        return Ok(false);
    }
    let shared = hashes(core::slice::from_ref(file));
    if entry.editions.iter().all(|edition| shared.contains(edition)) {
        Ok(true)
    } else {
        Err(TrashError::NameTaken(name.to_owned()))
    }
}

/// Returns the instructions by which an edition in the trash was last read.
fn as_before(entry: &TrashEntry, edition: &FileId) -> Instructions {
    match contents_beside(&entry.path(edition)) {
        Ok(Contents { schema: Some(schema), .. }) if is_redacted(&schema.tables) => {
            Instructions::Supplied(schema.tables)
        }
        Ok(Contents { schema: Some(schema), .. }) => Instructions::Carried(schema.confirmed()),
        Ok(contents) => Instructions::Outlined(contents.tables),
        Err(_) => Instructions::INFER,
    }
}
