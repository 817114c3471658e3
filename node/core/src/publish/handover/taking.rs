//! The first step of a handover: the successor copies entries, with all editions and their schemas.
//!
//! Invariants:
//! - Only what is public when the copy is signed is copied, and each file is verified and passes the
//!   privacy check.
//! - A repeated copy replaces nothing that the successor has changed, unless a person insists.

use dela_catalogue::export::handover::taken_over;
use dela_catalogue::vocabulary::is_restricted;
use dela_dataset::{Event, OwnEdition, SignedFile, Supplier};
use dela_files::{Condition, Received};
use dela_protocol::api::{HandoverEntry, HandoverReport, NewHandover};
use dela_protocol::dcat::term;
use dela_protocol::edition::{DataFile, Edition};
use dela_protocol::file_grouping::FileGrouping;
use dela_protocol::handover::Handover;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::record::Statement;
use dela_protocol::specification::SpecificationBody;
use dela_protocol::table_details::TableDetails;
use dela_protocol::table_schema::FileSchemas;

use super::{Entry, explained, new_report};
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
                Ok((former, this.selected(&request, &former)?))
            })
            .await?;

        let taking = Taking { former, cache, anyway, dry_run };
        let mut report = HandoverReport::default();
        for iri in iris {
            let mut entry = new_report(&iri, &former, &self.index.own());
            match Box::pin(self.take_entry(&taking, &mut entry)).await {
                Ok(is_changed) => entry.is_changed = is_changed,
                Err(error) => entry.error = Some(explained(&error)),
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
        if taking.anyway && self.adopt(taking, report).await? {
            return Ok(true);
        }
        let Some(mut read) = self.entry_to_copy(taking, report).await? else { return Ok(false) };

        let iri = report.iri.clone();
        let own_copy = self
            .blocking(move |this| Ok(Entry::read(&this.index, this.index.own(), &iri)?))
            .await?;
        let held = own_copy.map_or_default(|entry| entry.hashes());
        let in_both = &held & &read.hashes();
        if taking.anyway && in_both != held {
            report.warnings.push("editions that only your copy has move to the trash".to_owned());
        }
        if taking.dry_run {
            return Ok(true);
        }

        let version = read.digest();
        let files = self.fetch_files(taking, &mut read, report).await?;
        if !in_both.is_subset(&read.hashes()) {
            return Err(refused(
                "a new copy would lack a file that yours has",
                "try again while its publisher's node runs",
            ));
        }

        // The files were fetched without the lock, so the original is read again under it.
        let locked = self.lock_for_publishing().await?;
        let Some(current) = self.entry_to_copy(taking, report).await? else { return Ok(false) };
        if current.digest() != version {
            return Err(refused(
                "it was changed while its files were fetched",
                "repeat the command",
            ));
        }
        report.files = read.files.len() as u64;
        report.warnings.extend(tasks_left(&read, &files));
        let change = self.blocking(move |this| this.change_of_copy(&read)).await?;
        locked.transact(vec![Change { files, ..change }]).await?;
        Ok(true)
    }

    /// Makes a copy the agency's own dataset, if its original is gone without a consent to this agency.
    async fn adopt(
        &self,
        taking: &Taking,
        report: &mut HandoverEntry,
    ) -> Result<bool, PublishError> {
        let own = self.index.own();
        let id = EntityId::of(&own, &report.iri);
        let former = taking.former;

        let locked = self.lock_for_publishing().await?;
        let orphan = self.blocking(move |this| {
            let stated = this.index.copy_statement(&own, &id)?.filter(|it| it.other == former);
            let Some(stated) = stated else { return Ok(None) };
            let is_orphan = this.index.is_pending(&own, &stated)?
                && (!is_served(&this.index, &former)
                    || Entry::read(&this.index, former, &stated.iri)?.is_none());
            Ok(if is_orphan { Entry::read(&this.index, own, &stated.iri)? } else { None })
        });

        let Some(copy) = orphan.await? else { return Ok(false) };
        copy.describe_in(report);
        report.warnings.push(
            "without a consent, it counts in sums and at portals beside any other copy".to_owned(),
        );
        if !taking.dry_run {
            locked.send(vec![Statement::withdraw(&Handover::copy_iri(&id), "")]).await?;
        }
        Ok(true)
    }

    /// Returns the former publisher's entry, or `None` if the agency's copy is current.
    async fn entry_to_copy(
        &self,
        taking: &Taking,
        report: &mut HandoverEntry,
    ) -> Result<Option<Entry>, PublishError> {
        let Taking { former, anyway, .. } = *taking;
        let iri = report.iri.clone();
        let (shown, result) = self
            .blocking(move |this| {
                this.ensure_whole(&former)?;
                let original = Entry::read(&this.index, former, &iri)?;
                let own = Entry::read(&this.index, this.index.own(), &iri)?;
                let result = this.needs_copy(former, &iri, original.as_ref(), own.as_ref(), anyway);
                Ok((original.or(own), result))
            })
            .await?;

        if let Some(entry) = &shown {
            entry.describe_in(report);
        }
        Ok(if result? { shown } else { None })
    }

    fn needs_copy(
        &self,
        former: AgencyId,
        iri: &str,
        original: Option<&Entry>,
        own: Option<&Entry>,
        anyway: bool,
    ) -> Result<bool, PublishError> {
        let agency = self.index.own();
        let former_id = EntityId::of(&former, iri);
        let id = EntityId::of(&agency, iri);
        let Some(original) = original else {
            if own.is_some() && self.index.successor(&former, &former_id)? == Some(agency) {
                return Ok(false);
            }
            return Err(refused("that agency does not publish it", "check the agency and the id"));
        };
        let is_copied = own.is_some() && self.index.copy_statement(&agency, &id)?.is_some();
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

        let stated =
            self.index.copy_statement(&agency, &id)?.filter(|stated| stated.other == former);
        let fault = match (own, stated.and_then(|stated| stated.copy)) {
            (None, None) => return Ok(true),

            (Some(own), Some((read, published))) if own.digest() == published => {
                return Ok(read != original.digest());
            }
            (Some(_), Some((read, _))) if read == original.digest() && !anyway => return Ok(false),
            (Some(_), Some(_)) => "both your copy and the original have changed",
            (Some(_), None) => "your agency has an entry of its own with the same IRI",
            (None, Some(_)) => "your agency has withdrawn its copy",
        };
        if anyway { Ok(true) } else { Err(refused(fault, "--force replaces it with a new copy")) }
    }

    /// Fetches and reads all editions. With `anyway`, unavailable ones are removed from the entry.
    async fn fetch_files(
        &self,
        taking: &Taking,
        entry: &mut Entry,
        report: &mut HandoverEntry,
    ) -> Result<Vec<ReadFile>, PublishError> {
        let mut read = Vec::new();
        for file in &mut entry.files {
            for edition in core::mem::take(&mut file.editions) {
                let what = format!("{}, edition {}", file.name, edition.file.short());
                match self.fetch_edition(&taking.cache, entry.named, &edition).await? {
                    Ok(received) => {
                        let copy =
                            self.read_copy(received, entry.named, &file.name, &edition).await?;
                        if !copy.contents.findings.is_empty() {
                            let fault = format!("{what}, may contain personal data");
                            if !taking.anyway {
                                return Err(refused(fault, "review the file; --force copies it"));
                            }
                            report.warnings.push(fault);
                        }
                        read.push(copy);
                        file.editions.push(edition);
                    }
                    Err(reason) if !taking.anyway => {
                        let hint =
                            "try again while its publisher's node runs; --force leaves it out";
                        return Err(refused(format!("cannot copy {what}: {reason}"), hint));
                    }
                    // An earlier edition must not pass for the newest.
                    Err(reason) if file.editions.is_empty() => {
                        report.warnings.push(format!("{} is left out: {reason}", file.name));
                        break;
                    }
                    Err(reason) => report.warnings.push(format!("{what}, is left out: {reason}")),
                }
            }
        }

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

        // Editions with the same bytes are stored once, by the schema of the newest.
        read.reverse();
        Ok(read)
    }

    /// Returns the bytes of an edition, or the reason why they are unavailable.
    async fn fetch_edition(
        &self,
        cache: &FileCache,
        named: DatasetRef,
        edition: &Edition,
    ) -> Result<Result<Received, String>, PublishError> {
        let hash = edition.file;
        if let Err(reason) = ensure_served(&self.index, &named.agency) {
            return Ok(Err(reason.to_string()));
        }
        if self.is_removed_as_personal_data(&hash) {
            return Ok(Err("your agency has removed the same content as personal data".to_owned()));
        }

        let mut folder = self.files.clone();
        if self.blocking(move |this| Ok(this.files.condition(&hash))).await? != Condition::Intact {
            folder = cache.files().clone();
            // Each attempt waits for the same download, which fails by itself if it stalls.
            loop {
                match cache.open(named, edition, u64::MAX).await {
                    Ok(_) => break,
                    Err(CacheError::Coming) => {}
                    Err(CacheError::Disk(error)) => return Err(error.into()),
                    Err(CacheError::Stopped) => return Err(PublishError::Stopped),
                    Err(error) => return Ok(Err(error.to_string())),
                }
            }
        }

        let received = self.blocking(move |this| {
            Ok(folder.find(&hash).map(|path| this.files.receive_from(&path)).transpose()?)
        });
        let is_signed = |copy: &Received| {
            copy.file == hash && copy.sha256 == edition.sha256 && copy.bytes == edition.bytes
        };
        Ok(received
            .await?
            .filter(is_signed)
            .ok_or_else(|| "the file is missing or damaged".to_owned()))
    }

    async fn read_copy(
        &self,
        received: Received,
        named: DatasetRef,
        name: &str,
        edition: &Edition,
    ) -> Result<ReadFile, PublishError> {
        let file_name = name.to_owned();
        let signed = edition.clone();
        let how = self
            .blocking(move |this| Ok(instructions(&this.index, named, &file_name, &signed)?))
            .await?;
        self.read_by(received, (name, Some(&edition.media_type)), &how).await
    }

    /// Returns the change that publishes a copy of an entry as the agency's own.
    fn change_of_copy(&self, read: &Entry) -> Result<Change, PublishError> {
        let own = self.index.own();
        let former = read.named.agency;
        let iri = read.description.iri();
        let dataset = EntityId::of(&own, iri);
        let number = self.index.profile_number(&former)?;
        let description = taken_over(
            &self.index.renaming(&former)?.apply(read.description.clone()),
            &former,
            number.as_deref(),
            &as_publisher(&self.index, &former)?,
            &as_publisher(&self.index, &own)?,
        );
        let description = description.map_err(|it| {
            refused(it.to_string(), "ask its publisher to shorten the description")
        })?;
        let mut copy =
            Entry { named: DatasetRef { agency: own, dataset }, description, ..read.clone() };
        for schemas in &mut copy.schemas {
            schemas.dataset = dataset;
        }

        // Other nodes must know that it is a copy before they count its rows.
        let mut statements = vec![
            Handover::copied(iri, former, read.digest(), copy.digest()).statement(&own),
            Statement::describe(copy.kind, &copy.description),
        ];
        statements.extend(copy.schemas.iter().map(FileSchemas::statement));
        let original = DatasetKey { agency: former, dataset: read.named.dataset };
        if !is_restricted(&copy.description) {
            let (mut grouping, mut details) = self.index.groups_among(original, &[])?.records();
            grouping.dataset = dataset;
            details.dataset = dataset;
            if details != TableDetails::new(dataset) {
                statements.push(details.statement());
            }
            if grouping != FileGrouping::new(dataset) {
                statements.push(grouping.statement());
            }
        }

        let event =
            Event::HandOver(copy.files.iter().map(|file| signed_file(&copy, file)).collect());
        Ok(Change { statements, copied: Some(copy.files), ..Change::new(dataset, vec![event]) })
    }
}

fn signed_file(entry: &Entry, file: &DataFile) -> SignedFile {
    let schemas = entry.schemas.iter().find(|schemas| schemas.name == file.name);
    SignedFile {
        name: file.name.clone(),
        former_names: schemas.map_or_default(|schemas| schemas.former_names.clone()),
        editions: file.editions.iter().map(|it| OwnEdition::new(it, Supplier::Upload)).collect(),
    }
}

/// Returns what a copy leaves for the successor's staff to do.
fn tasks_left(entry: &Entry, files: &[ReadFile]) -> Vec<String> {
    let has = |property| !entry.description.entity_objects(property).is_empty();
    let is_redacted = entry
        .schemas
        .iter()
        .flat_map(|schemas| &schemas.editions)
        .filter_map(|(_, json)| dela_files::EditionSchema::decode(json))
        .any(|schema| dela_tables::redaction::is_redacted(&schema.tables));

    let tasks = [
        (
            has(term::DCAT_CONTACT_POINT),
            "the contact is still the former publisher's; `dela edit` changes it",
        ),
        (
            has(term::DCAT_DISTRIBUTION) && files.is_empty(),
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
