//! Publishes files from the trash again.
//!
//! Invariant: all the files of one request are read and checked before any is published.

use dela_dataset::{
    Event, OwnEdition, Refusal, Return, State, Supplier, TrashEntry, TrashReason, WayBack,
};
use dela_files::{Contents, Instructions, contents_beside, has_hash};
use dela_os::data_folder::restore_point::RestorePoint;
use dela_protocol::api::{EditionReport, Extended, UploadNotices};
use dela_protocol::edition::Editions;
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::record::{RecordKind, Statement};
use dela_protocol::time::Timestamp;
use dela_tables::redaction::{Redaction, Rule, is_redacted};

use super::{PREFIX_DIGITS_MIN, RecoverRequest, TrashError};
use crate::publish::editions::{UploadReport, file_warnings};
use crate::publish::state::Change;
use crate::publish::storage::own_files::{DatasetVisibility, OwnFiles, TrashOrigin, Trashed};
use crate::publish::{
    PublishError, PublishGuard, Publisher, ReadFile, blocking, description_of, refused,
};

/// A file from the trash that has been read and checked.
pub(super) struct Returning {
    pub(super) trashed: Trashed,
    pub(super) way: WayBack,
    /// Its editions, newest first. There is at least one.
    pub(super) files: Vec<ReadFile>,
    /// The rules that the newest was redacted by.
    pub(super) applied: Vec<Rule>,
    /// Today's rules, if it lacks some of them.
    pub(super) missing_rules: Option<Redaction>,
}

impl Publisher {
    /// Shares a file from the trash again, with all its editions. If its dataset is gone, that
    /// is published again from its last description. The id of a dataset names all the files that
    /// left together with it.
    pub async fn recover_trashed(
        &self,
        name: &str,
        request: RecoverRequest,
    ) -> Result<UploadReport, TrashError> {
        if let [found] = &self.entries_to_recover(name, &request).await?[..]
            && found.reason() == TrashReason::Superseded
        {
            return Box::pin(self.recover_superseded(found, request)).await;
        }

        let locked = self.lock_for_publishing().await?;
        self.blocking(|this| this.own_files.purge()).await?;
        let entries = self.entries_to_recover(name, &request).await?;
        let mut editions = entries.iter().flat_map(|trashed| &trashed.editions);
        if !request.anyway && editions.any(|edition| self.is_removed_as_personal_data(edition)) {
            return Err(TrashError::PersonalData);
        }

        let (dataset, description) = self.destination(&request, &entries[0]).await?;
        locked.refuse_restricted(description.as_ref(), dataset).await?;
        let state = self.blocking(move |this| this.own_files.follow(dataset)).await?;
        let mut returning = Vec::new();
        for trashed in entries {
            returning
                .push(Box::pin(self.read_returning(dataset, &state, trashed, &request)).await?);
        }

        let is_dataset_back = description.is_some();
        let names: Vec<String> = returning.iter().map(|file| file.way.name().to_owned()).collect();
        // Files that need further redaction are published one at a time, after the lock is
        // released.
        let (unchanged, to_redact): (Vec<_>, Vec<_>) =
            returning.into_iter().partition(|file| file.missing_rules.is_none());
        let mut reports =
            Box::pin(locked.publish_returning(dataset, description, unchanged, &request)).await?;
        drop(locked);

        for file in to_redact {
            let name = file.way.name().to_owned();
            match Box::pin(self.recover_under_rules(dataset, file, &request)).await {
                Ok(report) => reports.push(report),
                Err(error) if is_dataset_back || !reports.is_empty() => {
                    let reason =
                        format!("the dataset is public, but {name} stays in the trash: {error}");
                    return Err(refused(reason, "restore that file on its own").into());
                }
                Err(error) => return Err(error),
            }
        }
        Ok(self.combine_reports(dataset, reports, names, is_dataset_back, &request).await?)
    }

    /// Returns whether a restriction keeps a file in the trash from its dataset.
    #[doc(hidden)]
    pub async fn is_closed_to(&self, name: &str, request: &RecoverRequest) -> bool {
        let Ok(entries) = self.entries_to_recover(name, request).await else { return false };
        let Ok((dataset, description)) = self.destination(request, &entries[0]).await else {
            return false;
        };
        let description = description.as_ref().map(description_of);
        let openness = self.blocking(move |this| this.require_open(&dataset, description.as_ref()));
        matches!(openness.await, Err(PublishError::Dataset { .. }))
    }

    /// Finds the entry with a name, or else the entries of the dataset with that id.
    async fn entries_to_recover(
        &self,
        name: &str,
        request: &RecoverRequest,
    ) -> Result<Vec<Trashed>, TrashError> {
        // A name that matches no entry may be the id of a dataset.
        let not_found = match self.trashed(name).await {
            Err(error @ TrashError::NotFound(_)) if name.len() >= PREFIX_DIGITS_MIN => error,
            found => return Ok(vec![found?]),
        };
        let Ok(dataset) = name.parse() else { return Err(not_found) };
        let entries = self.blocking(move |Self { own_files, .. }| {
            let dataset = own_files.trashed_dataset(&dataset)?;
            Ok(dataset.map_or_default(|dataset| own_files.last_withdrawal(dataset)))
        });
        let entries = entries.await?;

        if entries.is_empty() {
            Err(not_found)
        } else if request.name.is_some() || request.dataset.is_some() {
            let reason = "a dataset's files return to that dataset, under their own names";
            Err(refused(reason, "restore them one at a time to rename or move them").into())
        } else {
            Ok(entries)
        }
    }

    /// Returns the dataset to recover a file to, and its description if that must be published.
    async fn destination(
        &self,
        request: &RecoverRequest,
        trashed: &Trashed,
    ) -> Result<(EntityId, Option<Statement>), TrashError> {
        if let Some(named) = request.dataset.clone() {
            return Ok((self.own_dataset(named).await?, None));
        }

        let origin = trashed.origin.as_ref().ok_or(TrashError::UnknownOrigin)?;
        let dataset = origin.dataset;
        match self.blocking(move |this| Ok(this.own_files.standing(&dataset)?)).await? {
            DatasetVisibility::Public | DatasetVisibility::Restricted => Ok((dataset, None)),
            DatasetVisibility::Withdrawn | DatasetVisibility::Unknown => {
                let description = origin.description().ok_or(TrashError::UnknownOrigin)?;
                Ok((dataset, Some(Statement::describe(RecordKind::Dataset, &description))))
            }
        }
    }

    async fn read_returning(
        &self,
        dataset: EntityId,
        state: &State,
        trashed: Trashed,
        request: &RecoverRequest,
    ) -> Result<Returning, TrashError> {
        let editions: Vec<_> = trashed.editions.iter().map(|hash| trashed.edition(*hash)).collect();
        let name = trashed.chosen_name(dataset, request)?;
        let way = match state.way_back(trashed.entry_in(dataset), name.as_deref(), &editions) {
            Err(Refusal::NameTaken(name)) => return Err(TrashError::NameTaken(name)),
            way => way.map_err(PublishError::from)?,
        };

        // A repair only brings back bytes, so it signs no schema and needs no rules.
        let is_repair = matches!(way, WayBack::AsRepair(_));
        let mut files = Vec::new();
        for edition in &editions {
            let mut file = self.read_trashed(&trashed, edition, way.name()).await?;
            file.has_new_schema &= !is_repair;
            files.push(file.meant(request.anyway, request.language)?);
        }

        let mut returning =
            Returning { trashed, way, files, applied: Vec::new(), missing_rules: None };
        if !is_repair {
            self.compare_rules(dataset, &mut returning, request).await?;
        }
        // The difference between two editions of a redacted file could show what is hidden.
        if let WayBack::AsEarlier(name) = &returning.way
            && (returning.missing_rules.is_some() || is_redacted(returning.files[0].schemas()))
        {
            return Err(TrashError::NameTaken(name.clone()));
        }
        Ok(returning)
    }

    /// Reads an edition as it was last read.
    async fn read_trashed(
        &self,
        trashed: &Trashed,
        edition: &OwnEdition,
        name: &str,
    ) -> Result<ReadFile, TrashError> {
        let hash = edition.hash;
        let path = trashed.path(&hash);
        let files = self.files.clone();
        let stored = blocking(move || {
            if !has_hash(&path, &hash) {
                return Ok(None);
            }
            let received = files.receive_from(&path)?;
            if received.file != hash {
                return Ok(None);
            }
            Ok(Some((received, instructions_of(contents_beside(&path).ok()))))
        });
        let (received, how) =
            stored.await?.ok_or_else(|| TrashError::Damaged(trashed.path(&hash)))?;

        let has_known_origin = trashed.origin.is_some();
        let media_type = has_known_origin.then_some(edition.media_type.as_str());
        let mut file = self.read_by(received, (name, media_type), &how).await?;
        if has_known_origin {
            file.edition.issued_at = edition.issued_at;
        }
        Ok(file)
    }

    /// Returns the report of the last file, with the warnings of all.
    async fn combine_reports(
        &self,
        dataset: EntityId,
        reports: Vec<UploadReport>,
        restored_names: Vec<String>,
        is_dataset_back: bool,
        request: &RecoverRequest,
    ) -> Result<UploadReport, PublishError> {
        let mut report = reports
            .into_iter()
            .reduce(|earlier, mut last| {
                last.more.warnings.splice(..0, earlier.more.warnings);
                last
            })
            .ok_or(PublishError::Stopped)?;

        if is_dataset_back {
            let withdrawn =
                self.blocking(move |this| Ok(this.own_files.last_withdrawal(dataset))).await?;
            let withdrawn_names =
                withdrawn.into_iter().filter_map(|trashed| Some(trashed.origin?.entry.name));
            let still_in_trash: Vec<String> =
                withdrawn_names.filter(|name| !restored_names.contains(name)).collect();
            if restored_names.len() == 1 && !still_in_trash.is_empty() {
                let warning =
                    file_warnings::left_in_trash(dataset, &still_in_trash, request.language);
                report.more.warnings.push(warning);
            }
        }
        report.more.restored_files = restored_names;
        Ok(report)
    }
}

impl PublishGuard {
    /// Publishes files as they were, and perhaps the description of their dataset, all at once.
    async fn publish_returning(
        &self,
        dataset: EntityId,
        description: Option<Statement>,
        returning: Vec<Returning>,
        request: &RecoverRequest,
    ) -> Result<Vec<UploadReport>, TrashError> {
        if returning.is_empty() {
            if let Some(description) = description {
                self.send(vec![description]).await?;
            }
            return Ok(Vec::new());
        }

        let mut change = Change::new(dataset, Vec::new());
        change.statements.extend(description);
        let mut reports = Vec::new();
        let mut from_other_datasets = Vec::new();
        for Returning { trashed, way, files, applied, .. } in returning {
            let origin_dataset = trashed.origin.as_ref().map(|origin| origin.dataset);
            let mut report = restore_report(dataset, &way, &files[0], request);
            if self.blocking(move |this| this.own_files.has_missed_changes(origin_dataset)).await? {
                let warning = file_warnings::from_backup(way.name(), request.language);
                report.more.warnings.insert(0, warning);
            }
            reports.push(report);

            let edition = |file: &ReadFile| {
                OwnEdition::new(&file.edition, trashed.edition(file.edition.file).supplier)
            };
            change.events.push(Event::Restore(Return {
                entry: trashed.entry_in(dataset).map(|entry| entry.id.clone()),
                name: trashed.chosen_name(dataset, request)?,
                editions: files.iter().map(edition).collect(),
                rules: applied,
            }));
            change.files.extend(files.into_iter().rev());
            if origin_dataset != Some(dataset) {
                from_other_datasets.push(trashed);
            }
        }

        self.transact(vec![change]).await?;
        self.blocking(move |this| {
            from_other_datasets.iter().try_for_each(|trashed| this.own_files.drop_moved(trashed))
        })
        .await?;
        Ok(reports)
    }
}

impl OwnFiles {
    /// Deletes an entry whose editions another dataset has published.
    fn drop_moved(&self, trashed: &Trashed) -> Result<(), PublishError> {
        let Some(TrashOrigin { dataset, .. }) = trashed.origin else {
            return Ok(self.trash.delete(&trashed.id)?);
        };
        for hash in &trashed.editions {
            self.note_in_memory(
                dataset,
                Event::DropFromTrash { entry: trashed.id.clone(), hash: *hash },
            )?;
        }
        self.finish(&[dataset])
    }

    /// Returns whether a dataset or its files last changed between a restored backup and its restore.
    fn has_missed_changes(&self, dataset: Option<EntityId>) -> Result<bool, PublishError> {
        let restore_point = RestorePoint::read(&self.data)?;
        let (Some(dataset), Some(restore_point)) = (dataset, restore_point) else {
            return Ok(false);
        };

        let reader = self.index.reader();
        let own = self.index.own();
        let list = EntityId::of(&own, &Editions::iri(&dataset));
        let records = [reader.newest_of(&own, &dataset)?, reader.newest_of(&own, &list)?];
        let backup_to_restore = restore_point.state_at..=restore_point.restored_at;
        Ok(records.iter().flatten().any(|record| backup_to_restore.contains(&record.issued_at())))
    }
}

impl Trashed {
    /// Returns its entry, if it belongs to this dataset.
    fn entry_in(&self, dataset: EntityId) -> Option<&TrashEntry> {
        self.origin.as_ref().filter(|origin| origin.dataset == dataset).map(|origin| &origin.entry)
    }

    /// Returns the name to give it in a dataset, or `None` if it returns to its own file.
    fn chosen_name(
        &self,
        dataset: EntityId,
        request: &RecoverRequest,
    ) -> Result<Option<String>, TrashError> {
        if request.name.is_some() || self.entry_in(dataset).is_some() {
            return Ok(request.name.clone());
        }
        Ok(Some(self.origin.as_ref().ok_or(TrashError::UnknownOrigin)?.entry.name.clone()))
    }

    /// Returns what is known about one of its editions.
    fn edition(&self, hash: FileId) -> OwnEdition {
        let mut known = self.origin.iter().flat_map(|origin| &origin.entry.editions);
        known.find(|edition| edition.hash == hash).cloned().unwrap_or(OwnEdition {
            hash,
            bytes: 0,
            media_type: String::new(),
            issued_at: Timestamp::default(),
            supplier: Supplier::Unknown,
            former_name: None,
        })
    }
}

fn restore_report(
    dataset: EntityId,
    way: &WayBack,
    newest: &ReadFile,
    request: &RecoverRequest,
) -> UploadReport {
    let mut notices = UploadNotices::default();
    notices.repaired = matches!(way, WayBack::AsRepair(_));
    notices.warnings = newest.warnings(request.language);
    let base = EditionReport {
        dataset,
        name: way.name().to_owned(),
        is_new: matches!(way, WayBack::AsFile(_) | WayBack::AsNewest { .. }),
        edition: newest.edition.clone(),
        no_table: None,
    };
    Extended { base, more: notices }
}

/// Returns the instructions by which an edition with these stored contents was read.
fn instructions_of(contents: Option<Contents>) -> Instructions {
    match contents {
        Some(Contents { schema: Some(schema), .. }) if is_redacted(&schema.tables) => {
            Instructions::Supplied(schema.tables)
        }
        Some(Contents { schema: Some(schema), .. }) => Instructions::Carried(schema.confirmed()),
        Some(contents) => Instructions::Outlined(contents.tables),
        None => Instructions::INFER,
    }
}
