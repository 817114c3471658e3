//! The first step of a handover: the successor copies entries, with all editions and their schemas.
//!
//! Invariants:
//! - Only what is public when the copy is signed is copied, and each file is verified and passes the
//!   privacy check.
//! - A repeated copy replaces nothing that the successor has changed, unless a person insists.

use std::collections::BTreeSet;

use dela_catalogue::export::handover::taken_over;
use dela_catalogue::vocabulary::is_restricted;
use dela_dataset::{Event, OwnEdition, SignedFile, Supplier};
use dela_files::{Condition, Received};
use dela_protocol::api::{HandoverEntry, HandoverReport, NewHandover};
use dela_protocol::dcat::term;
use dela_protocol::edition::{DataFile, Edition};
use dela_protocol::file_grouping::FileGrouping;
use dela_protocol::handover::Handover;
use dela_protocol::id::{AgencyId, Digest, EntityId};
use dela_protocol::record::Statement;
use dela_protocol::specification::SpecificationBody;
use dela_protocol::table_details::TableDetails;
use dela_protocol::table_schema::FileSchemas;

use super::{Entry, failure_text, new_report};
use crate::files::availability::{ensure_served, is_served};
use crate::files::cache::{CacheError, DatasetRef, FileCache};
use crate::files::tables::instructions;
use crate::publish::state::Change;
use crate::publish::{PublishError, Publisher, ReadFile, as_publisher, refused};
use crate::query::specifications::DatasetKey;

/// The options for copying one agency's entries.
#[derive(Clone)]
struct Taking {
    former: AgencyId,
    cache: FileCache,
    anyway: bool,
    dry_run: bool,
}

impl Publisher {
    /// Publishes copies of another agency's entries.
    #[doc(hidden)]
    pub async fn take_over(
        &self,
        request: NewHandover,
        cache: FileCache,
        dry_run: bool,
    ) -> Result<HandoverReport, PublishError> {
        let anyway = request.anyway;
        let (former, iris) = self
            .blocking(move |this| {
                let former = this.other_party(&request)?;
                Ok((former, this.selected_iris(&request, &former)?))
            })
            .await?;

        let taking = Taking { former, cache, anyway, dry_run };
        let mut report = HandoverReport::default();
        for iri in iris {
            let mut entry = new_report(&iri, &former, &self.index.own());
            match Box::pin(self.take_entry(&taking, &mut entry)).await {
                Ok(is_changed) => entry.is_changed = is_changed,
                Err(error) => entry.error = Some(failure_text(&error)),
            }
            report.datasets.push(entry);
        }
        Ok(report)
    }

    /// Copies one entry, and returns whether that changed anything.
    async fn take_entry(
        &self,
        taking: &Taking,
        report: &mut HandoverEntry,
    ) -> Result<bool, PublishError> {
        if SpecificationBody::key_in(&report.iri, &taking.former).is_some() {
            return self
                .take_specification(taking.former, taking.anyway, taking.dry_run, report)
                .await;
        }
        if taking.anyway && self.adopt_orphaned_copy(taking, report).await? {
            return Ok(true);
        }
        let Some(mut original) = self.entry_to_copy(taking, report).await? else {
            return Ok(false);
        };

        let iri = report.iri.clone();
        let own_copy = self
            .blocking(move |this| Ok(Entry::read(&this.index, this.index.own(), &iri)?))
            .await?;
        let own_hashes = own_copy.map_or_default(|entry| entry.hashes());
        let shared_hashes: BTreeSet<_> =
            own_hashes.intersection(&original.hashes()).copied().collect();
        if taking.anyway && shared_hashes != own_hashes {
            report.warnings.push("editions that only your copy has move to the trash".to_owned());
        }
        if taking.dry_run {
            return Ok(true);
        }

        let original_digest = original.digest();
        let files = self.fetch_files(taking, &mut original, report).await?;
        // Fetching has removed the unavailable editions from `original`.
        if !shared_hashes.is_subset(&original.hashes()) {
            return Err(refused(
                "a new copy would lack a file that yours has",
                "try again while its publisher's node runs",
            ));
        }

        // The files were fetched without the lock, so the original is read again under it.
        let locked = self.lock_for_publishing().await?;
        let Some(current) = self.entry_to_copy(taking, report).await? else { return Ok(false) };
        if current.digest() != original_digest {
            return Err(refused(
                "it was changed while its files were fetched",
                "repeat the command",
            ));
        }
        report.files = original.files.len() as u64;
        report.warnings.extend(remaining_tasks(&original, &files));
        let change = self.blocking(move |this| this.change_of_copy(&original)).await?;
        locked.transact(vec![Change { files, ..change }]).await?;
        Ok(true)
    }

    /// Makes a copy the agency's own dataset, if its original is gone without a consent to this agency.
    async fn adopt_orphaned_copy(
        &self,
        taking: &Taking,
        report: &mut HandoverEntry,
    ) -> Result<bool, PublishError> {
        let id = EntityId::of(&self.index.own(), &report.iri);
        let former = taking.former;

        let locked = self.lock_for_publishing().await?;
        let orphan = self.blocking(move |this| this.orphaned_copy(&id, former)).await?;
        let Some(copy) = orphan else { return Ok(false) };
        copy.describe_in(report);
        report.warnings.push(
            "without a consent, it counts in sums and at portals beside any other copy".to_owned(),
        );
        if !taking.dry_run {
            locked.send(vec![Statement::withdraw(&Handover::copy_iri(&id), "")]).await?;
        }
        Ok(true)
    }

    /// Returns a copy that awaits the consent of a publisher who no longer has the original.
    fn orphaned_copy(
        &self,
        id: &EntityId,
        former: AgencyId,
    ) -> Result<Option<Entry>, PublishError> {
        let agency = self.index.own();
        let Some(handover) = self.index.copy_statement(&agency, id)? else { return Ok(None) };
        if handover.other != former || !self.index.is_pending(&agency, &handover)? {
            return Ok(None);
        }

        let has_original = is_served(&self.index, &former)
            && Entry::read(&self.index, former, &handover.iri)?.is_some();
        if has_original {
            return Ok(None);
        }
        Ok(Entry::read(&self.index, agency, &handover.iri)?)
    }

    /// Returns the former publisher's entry, or `None` if the agency's copy is current.
    async fn entry_to_copy(
        &self,
        taking: &Taking,
        report: &mut HandoverEntry,
    ) -> Result<Option<Entry>, PublishError> {
        let Taking { former, anyway, .. } = *taking;
        let iri = report.iri.clone();
        let (described_entry, needs_copy) = self
            .blocking(move |this| {
                this.require_whole_catalogue(&former)?;
                let original = Entry::read(&this.index, former, &iri)?;
                let own_copy = Entry::read(&this.index, this.index.own(), &iri)?;
                let needs_copy =
                    this.needs_copy(former, &iri, original.as_ref(), own_copy.as_ref(), anyway);
                Ok((original.or(own_copy), needs_copy))
            })
            .await?;

        // The report names the entry even if it cannot be copied.
        if let Some(entry) = &described_entry {
            entry.describe_in(report);
        }
        Ok(if needs_copy? { described_entry } else { None })
    }

    fn needs_copy(
        &self,
        former: AgencyId,
        iri: &str,
        original: Option<&Entry>,
        own_copy: Option<&Entry>,
        anyway: bool,
    ) -> Result<bool, PublishError> {
        let agency = self.index.own();
        let former_id = EntityId::of(&former, iri);
        let id = EntityId::of(&agency, iri);
        let Some(original) = original else {
            if own_copy.is_some() && self.index.successor(&former, &former_id)? == Some(agency) {
                return Ok(false);
            }
            return Err(refused("that agency does not publish it", "check the agency and the id"));
        };
        let is_copied = own_copy.is_some() && self.index.copy_statement(&agency, &id)?.is_some();
        // A finished handover is not repeated, and a revoked agency has no files to give.
        if is_copied
            && (!is_served(&self.index, &former) || self.index.is_secondary(&former, iri)?)
        {
            return Ok(false);
        }
        if self.index.hidden().hides(&former_id) {
            return Err(refused("it is hidden on this node", "`dela hide --undo` shows it again"));
        }
        if self.index.is_secondary(&former, iri)? {
            return Err(refused("another agency publishes it", "take it from its publisher"));
        }
        if self.shares.keeper(&id).is_some() {
            return Err(refused(
                "one of your sources publishes the same IRI",
                "remove that source until the handover is done",
            ));
        }

        let handover =
            self.index.copy_statement(&agency, &id)?.filter(|handover| handover.other == former);
        let stated_digests = handover.and_then(|handover| handover.copy);
        is_copy_outdated(original, own_copy, stated_digests, anyway)
    }

    /// Fetches and reads all editions. With `anyway`, unavailable ones are removed from the entry.
    async fn fetch_files(
        &self,
        taking: &Taking,
        entry: &mut Entry,
        report: &mut HandoverEntry,
    ) -> Result<Vec<ReadFile>, PublishError> {
        let mut copies = Vec::new();
        for file in &mut entry.files {
            for edition in core::mem::take(&mut file.editions) {
                let label = format!("{}, edition {}", file.name, edition.file.short());
                match self.fetch_edition(&taking.cache, entry.named, &edition).await? {
                    Ok(received) => {
                        let copy =
                            self.read_copy(received, entry.named, &file.name, &edition).await?;
                        if !copy.contents.findings.is_empty() {
                            let fault = format!("{label}, may contain personal data");
                            if !taking.anyway {
                                return Err(refused(fault, "review the file; --force copies it"));
                            }
                            report.warnings.push(fault);
                        }
                        copies.push(copy);
                        file.editions.push(edition);
                    }
                    Err(reason) if !taking.anyway => {
                        let hint =
                            "try again while its publisher's node runs; --force leaves it out";
                        return Err(refused(format!("cannot copy {label}: {reason}"), hint));
                    }
                    // An earlier edition must not pass for the newest.
                    Err(reason) if file.editions.is_empty() => {
                        report.warnings.push(format!("{} is left out: {reason}", file.name));
                        break;
                    }
                    Err(reason) => report.warnings.push(format!("{label}, is left out: {reason}")),
                }
            }
        }
        prune_unavailable(entry);

        // Editions with the same bytes are stored once, by the schema of the newest.
        copies.reverse();
        Ok(copies)
    }

    /// Returns the bytes of an edition, or the reason why they are unavailable.
    async fn fetch_edition(
        &self,
        cache: &FileCache,
        dataset: DatasetRef,
        edition: &Edition,
    ) -> Result<Result<Received, String>, PublishError> {
        let hash = edition.file;
        if let Err(reason) = ensure_served(&self.index, &dataset.agency) {
            return Ok(Err(reason.to_string()));
        }
        if self.is_removed_as_personal_data(&hash) {
            return Ok(Err("your agency has removed the same content as personal data".to_owned()));
        }

        let mut store = self.files.clone();
        let local_condition = self.blocking(move |this| Ok(this.files.condition(&hash))).await?;
        if local_condition != Condition::Intact {
            store = cache.files().clone();
            // Each attempt waits for the same download, which fails by itself if it stalls.
            loop {
                match cache.open(dataset, edition, u64::MAX).await {
                    Ok(_) => break,
                    Err(CacheError::Coming) => {}
                    Err(CacheError::Disk(error)) => return Err(error.into()),
                    Err(CacheError::Stopped) => return Err(PublishError::Stopped),
                    Err(error) => return Ok(Err(error.to_string())),
                }
            }
        }

        let received = self.blocking(move |this| {
            Ok(store.find(&hash).map(|path| this.files.receive_from(&path)).transpose()?)
        });
        let matches_edition = |copy: &Received| {
            copy.file == hash && copy.sha256 == edition.sha256 && copy.bytes == edition.bytes
        };
        match received.await? {
            Some(copy) if matches_edition(&copy) => Ok(Ok(copy)),
            _ => Ok(Err("the file is missing or damaged".to_owned())),
        }
    }

    async fn read_copy(
        &self,
        received: Received,
        dataset: DatasetRef,
        name: &str,
        edition: &Edition,
    ) -> Result<ReadFile, PublishError> {
        let file_name = name.to_owned();
        let signed = edition.clone();
        let how = self
            .blocking(move |this| Ok(instructions(&this.index, dataset, &file_name, &signed)?))
            .await?;
        self.read_by(received, (name, Some(&edition.media_type)), &how).await
    }

    /// Returns the change that publishes a copy of an entry as the agency's own.
    fn change_of_copy(&self, original: &Entry) -> Result<Change, PublishError> {
        let agency = self.index.own();
        let former = original.named.agency;
        let iri = original.description.iri();
        let dataset = EntityId::of(&agency, iri);
        let organisation_number = self.index.profile_number(&former)?;
        let description = taken_over(
            &self.index.renaming(&former)?.apply(original.description.clone()),
            &former,
            organisation_number.as_deref(),
            &as_publisher(&self.index, &former)?,
            &as_publisher(&self.index, &agency)?,
        );
        let description = description.map_err(|error| {
            refused(error.to_string(), "ask its publisher to shorten the description")
        })?;
        let mut copy =
            Entry { named: DatasetRef { agency, dataset }, description, ..original.clone() };
        for schemas in &mut copy.schemas {
            schemas.dataset = dataset;
        }

        // Other nodes must know that it is a copy before they count its rows.
        let mut statements = vec![
            Handover::copied(iri, former, original.digest(), copy.digest()).statement(&agency),
            Statement::describe(copy.kind, &copy.description),
        ];
        statements.extend(copy.schemas.iter().map(FileSchemas::statement));
        if !is_restricted(&copy.description) {
            let original_key = DatasetKey { agency: former, dataset: original.named.dataset };
            statements.extend(self.copied_grouping(original_key, dataset)?);
        }

        let event =
            Event::HandOver(copy.files.iter().map(|file| signed_file(&copy, file)).collect());
        Ok(Change { statements, copied: Some(copy.files), ..Change::new(dataset, vec![event]) })
    }

    /// Returns the statements that group a copy's files into tables as the original's are grouped.
    fn copied_grouping(
        &self,
        original: DatasetKey,
        copy: EntityId,
    ) -> Result<Vec<Statement>, PublishError> {
        let (mut grouping, mut details) = self.index.groups_among(original, &[])?.records();
        grouping.dataset = copy;
        details.dataset = copy;

        let mut statements = Vec::new();
        if details != TableDetails::new(copy) {
            statements.push(details.statement());
        }
        if grouping != FileGrouping::new(copy) {
            statements.push(grouping.statement());
        }
        Ok(statements)
    }
}

/// Compares both entries with the digests that they had when the copy was made. Fails if a new copy
/// would undo something that the agency has done, unless `anyway`.
fn is_copy_outdated(
    original: &Entry,
    own_copy: Option<&Entry>,
    stated_digests: Option<(Digest, Digest)>,
    anyway: bool,
) -> Result<bool, PublishError> {
    let conflict = match (own_copy, stated_digests) {
        (None, None) => return Ok(true),
        (None, Some(_)) => "your agency has withdrawn its copy",
        (Some(_), None) => "your agency has an entry of its own with the same IRI",
        (Some(own_copy), Some((original_digest, copy_digest))) => {
            let has_original_changed = original.digest() != original_digest;
            let has_copy_changed = own_copy.digest() != copy_digest;
            if !has_copy_changed {
                return Ok(has_original_changed);
            }
            if !has_original_changed && !anyway {
                return Ok(false);
            }
            "both your copy and the original have changed"
        }
    };
    if anyway { Ok(true) } else { Err(refused(conflict, "--force replaces it with a new copy")) }
}

/// Removes the files that have no edition left, and the schemas of the editions that are gone.
fn prune_unavailable(entry: &mut Entry) {
    entry.files.retain(|file| !file.editions.is_empty());
    entry.schemas.retain_mut(|schemas| {
        let Some(file) = entry.files.iter().find(|file| file.name == schemas.name) else {
            return false;
        };
        schemas
            .editions
            .retain(|(hash, _)| file.editions.iter().any(|edition| edition.file == *hash));
        true
    });
}

fn signed_file(entry: &Entry, file: &DataFile) -> SignedFile {
    let schemas = entry.schemas.iter().find(|schemas| schemas.name == file.name);
    SignedFile {
        name: file.name.clone(),
        former_names: schemas.map_or_default(|schemas| schemas.former_names.clone()),
        editions: file
            .editions
            .iter()
            .map(|edition| OwnEdition::new(edition, Supplier::Upload))
            .collect(),
    }
}

/// Returns what a copy leaves for the successor's staff to do.
fn remaining_tasks(entry: &Entry, files: &[ReadFile]) -> Vec<String> {
    let has_property = |property| !entry.description.entity_objects(property).is_empty();
    let is_redacted = entry
        .schemas
        .iter()
        .flat_map(|schemas| &schemas.editions)
        .filter_map(|(_, json)| dela_files::EditionSchema::decode(json))
        .any(|schema| dela_tables::redaction::is_redacted(&schema.tables));

    let tasks = [
        (
            has_property(term::DCAT_CONTACT_POINT),
            "the contact is still the former publisher's; `dela edit` changes it",
        ),
        (
            has_property(term::DCAT_DISTRIBUTION) && files.is_empty(),
            "only links were copied, and not the data that they lead to",
        ),
        (
            is_restricted(&entry.description),
            "access is restricted, so only the description was copied",
        ),
        (
            is_redacted,
            "redaction rules are not copied; set them with `dela redact` before the next edition",
        ),
    ];
    tasks.into_iter().filter(|(applies, _)| *applies).map(|(_, task)| task.to_owned()).collect()
}
