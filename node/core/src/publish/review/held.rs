//! The editions that need a person's review: held editions, and sharp changes that a program
//! published.
//!
//! Invariant: accepting or undoing an edition takes the same path as an upload.

use std::path::PathBuf;

use dela_catalogue::language::Language;
use dela_files::Draft;
use dela_protocol::edition::DataFile;
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::time::Timestamp;

use super::concerns;
use crate::links::entry::LinkEntry;
use crate::publish::dataset_states::{Baseline, GuardSettings};
use crate::publish::review::Review;
use crate::publish::storage::dataset_state;
use crate::publish::{
    CommitError, Concern, EditionOptions, EditionPlan, EditionSource, FileOptions, PublishError,
    Publisher, RedactionChange, Submitter, blocking, refused, title_of,
};
use crate::query::{DatasetName, IndexError};

mod folder;

pub use folder::HeldEdition;
pub(crate) use folder::HeldFolder;

/// A file whose public edition has a sharp change that no person has seen.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct UnreviewedChange {
    /// The dataset.
    pub dataset: EntityId,
    /// The name of the file.
    pub name: String,
    /// The hash of the public edition.
    pub edition: FileId,
    /// The hash of the edition before the change.
    pub previous: FileId,
    /// The changes.
    pub concerns: Vec<Concern>,
    /// When the change was published.
    pub since: Timestamp,
}

/// An edition that needs a person's review.
#[derive(Debug, Clone)]
#[expect(clippy::large_enum_variant, reason = "there are few, and most are held")]
pub enum PendingEdition {
    /// It is private.
    Held(HeldEdition),
    /// It is public.
    Published(UnreviewedChange),
}

impl PendingEdition {
    /// Returns its id. A later edition of the file has a different id, so it cannot be accepted by
    /// mistake.
    pub fn id(&self) -> String {
        let (dataset, name) = self.file();
        folder::id_of(&dataset, name, &self.edition())
    }

    /// Returns its dataset and the name of its file.
    pub fn file(&self) -> (EntityId, &str) {
        match self {
            Self::Held(HeldEdition { dataset, name, .. })
            | Self::Published(UnreviewedChange { dataset, name, .. }) => (*dataset, name),
        }
    }

    /// Returns the hash of its bytes.
    pub const fn edition(&self) -> FileId {
        match self {
            Self::Held(HeldEdition { edition, .. })
            | Self::Published(UnreviewedChange { edition, .. }) => *edition,
        }
    }

    /// Returns the time since which its file has needed review.
    pub const fn since(&self) -> Timestamp {
        match self {
            Self::Held(HeldEdition { since, .. })
            | Self::Published(UnreviewedChange { since, .. }) => *since,
        }
    }

    /// Returns the reasons for the review.
    pub fn concerns(&self) -> &[Concern] {
        match self {
            Self::Held(HeldEdition { concerns, .. })
            | Self::Published(UnreviewedChange { concerns, .. }) => concerns,
        }
    }
}

impl Publisher {
    /// Returns the title of a dataset, or its id if it is withdrawn. Reads the disk.
    #[doc(hidden)]
    pub fn dataset_title(&self, dataset: EntityId) -> String {
        let described = self.index.described(&DatasetName::Id(dataset));
        described.map_or_else(|_| dataset.short(), |described| title_of(&described.description))
    }

    /// Finds a pending edition by its id.
    #[doc(hidden)]
    pub async fn pending_edition(&self, id: &str) -> Result<PendingEdition, CommitError> {
        let all = self.blocking(|this| this.review.pending_editions()).await?;
        let found = all.into_iter().find(|pending| pending.id() == id);
        found.ok_or_else(|| CommitError::NotPending(id.to_owned()))
    }

    /// Finds a held edition by its id, and returns it with the path of its bytes.
    pub(crate) async fn find_held(&self, id: &str) -> Result<(HeldEdition, PathBuf), CommitError> {
        match self.pending_edition(id).await? {
            PendingEdition::Held(held) if held.is_stored => {
                let path = self.held.path(&held);
                Ok((held, path))
            }
            PendingEdition::Held(held) => Err(not_stored(&held.name).into()),
            PendingEdition::Published(change) => Err(CommitError::from(refused(
                format!("this edition of \"{}\" is public, not held", change.name),
                "the dataset's page shows it and its changes",
            ))),
        }
    }

    /// Returns the name and the bytes of a held edition for staff to download, after any redaction.
    #[doc(hidden)]
    pub async fn held_download(&self, id: &str) -> Result<(String, Draft), CommitError> {
        let (held, path) = self.find_held(id).await?;
        if !held.is_original {
            return Ok((held.name, Draft::waiting(path)));
        }
        let plan = Box::pin(self.prepare_held_with(id, false, None, Language::English)).await?;
        match plan.redaction_misfit() {
            Some(_) => Err(plan.refusal()),
            None => Ok((held.name, plan.file.received.draft)),
        }
    }

    /// Returns the verified bytes of a held edition, and the options that it came with.
    #[doc(hidden)]
    pub async fn reopen_held(
        &self,
        id: &str,
        language: Language,
    ) -> Result<(dela_files::Received, EditionOptions), CommitError> {
        let (held, path) = self.find_held(id).await?;
        let files = self.files.clone();
        let received = blocking(move || Ok(files.receive_from(&path).ok())).await?;
        let received = received.filter(|received| received.file == held.edition);
        let received = received.ok_or_else(|| not_stored(&held.name))?;
        let options = EditionOptions {
            media_type: Some(held.media_type),
            file: FileOptions { schemas: held.schemas, replaces: held.replaces },
            conforms_to: held.conforms_to,
            declared: held.declared,
            series: held.series,
            accepted: Some(held.concerns),
            ..EditionOptions::new(Some(held.dataset), &held.name, Submitter::Reviewer, language)
        };
        Ok((received, options))
    }

    /// Reads a held edition, and compares it with the public one.
    #[doc(hidden)]
    pub async fn prepare_held_with(
        &self,
        id: &str,
        anyway: bool,
        redaction: Option<RedactionChange>,
        language: Language,
    ) -> Result<EditionPlan, CommitError> {
        let (received, options) = self.reopen_held(id, language).await?;
        Ok(self
            .prepare(EditionSource::New(received), EditionOptions { anyway, redaction, ..options })
            .await?)
    }

    /// Publishes a held edition, or keeps a published change. `anyway` is needed for a privacy
    /// finding or a failed export.
    #[doc(hidden)]
    pub async fn accept_edition_with(
        &self,
        id: &str,
        anyway: bool,
        redaction: Option<RedactionChange>,
        language: Language,
    ) -> Result<PendingEdition, CommitError> {
        let pending = self.pending_edition(id).await?;
        match &pending {
            PendingEdition::Held(_) => {
                self.commit(self.prepare_held_with(id, anyway, redaction, language).await?).await?;
            }
            PendingEdition::Published(change) if redaction.is_some() => {
                let message = format!("this edition of \"{}\" is public, not held", change.name);
                return Err(refused(message, "`dela redact` redacts a public edition").into());
            }
            PendingEdition::Published(change) => {
                let change = change.clone();
                let _lock = self.lock().await;
                self.blocking(move |this| this.review.approve(&change)).await?;
            }
        }
        Ok(pending)
    }

    /// Deletes a held edition, or undoes a published change by making the previous edition current.
    #[doc(hidden)]
    pub async fn discard_edition(&self, id: &str) -> Result<PendingEdition, CommitError> {
        let pending = self.pending_edition(id).await?;
        match pending.clone() {
            PendingEdition::Held(held) => {
                self.locked(move |publisher| {
                    let now = publisher.held.find(&held.dataset, &held.name);
                    if now.is_some_and(|now| now.edition == held.edition) {
                        publisher.held.delete(&held.dataset, &held.name)?;
                    }
                    let links = publisher.index.links();
                    links.update_file(&held.dataset, &held.name, LinkEntry::end_hold)
                })
                .await?;
            }
            PendingEdition::Published(UnreviewedChange { dataset, name, previous, .. }) => {
                match self.make_current(dataset, &name, previous, Language::English).await {
                    Err(CommitError::Publish(PublishError::Sensitive { .. })) => {
                        let reason = "the previous edition has rows that this redacted one lacks";
                        let hint = format!(
                            "if they may be public, restore it from the trash: \
                             `dela trash restore {previous} --force`"
                        );
                        return Err(refused(reason, hint).into());
                    }
                    reverted => drop(reverted?),
                }
            }
        }
        Ok(pending)
    }

    /// Deletes the held editions that `is_obsolete` selects.
    pub(crate) async fn drop_held(
        &self,
        is_obsolete: impl Fn(&HeldEdition) -> bool + Send + 'static,
    ) -> Result<(), PublishError> {
        self.locked(move |publisher| {
            let mut obsolete = publisher.held.all()?.into_iter().filter(is_obsolete);
            obsolete.try_for_each(|held| publisher.held.delete(&held.dataset, &held.name))
        })
        .await
    }

    /// Returns how sharp changes in a dataset's files are treated. Reads the disk.
    #[doc(hidden)]
    pub fn guard_settings(&self, dataset: &EntityId) -> Result<GuardSettings, PublishError> {
        Ok(self.states.read(dataset)?.settings)
    }

    /// Changes the settings that are given, and returns all.
    #[doc(hidden)]
    pub async fn set_guard(
        &self,
        dataset: EntityId,
        holds_uploads: Option<bool>,
        may_shrink: Option<bool>,
    ) -> Result<GuardSettings, PublishError> {
        self.locked(move |publisher| {
            publisher.states.update(&dataset, |state| {
                let settings = &mut state.settings;
                settings.holds_uploads = holds_uploads.unwrap_or(settings.holds_uploads);
                settings.may_shrink = may_shrink.unwrap_or(settings.may_shrink);
            })?;
            Ok(publisher.states.read(&dataset)?.settings)
        })
        .await
    }

    /// Changes unsigned state under the publishing lock. That works while the node cannot sign.
    async fn locked<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Self) -> std::io::Result<T> + Send + 'static,
    ) -> Result<T, PublishError> {
        let _lock = self.lock().await;
        self.blocking(move |this| work(this).map_err(PublishError::Disk)).await
    }
}

impl Review {
    /// Lists the held editions, and then the unreviewed changes. Reads the disk.
    pub fn pending_editions(&self) -> Result<Vec<PendingEdition>, PublishError> {
        let held = self.held.all()?;
        let mut all: Vec<_> = held.into_iter().map(PendingEdition::Held).collect();
        for dataset in dataset_state::datasets(&self.states.0)? {
            let state = self.states.read(&dataset)?;
            for file in self.own_files.signed(&dataset)? {
                if let Some(baseline) = state.baseline(&file) {
                    let change = self.unreviewed(dataset, &file, baseline, state.settings)?;
                    all.extend(change.map(PendingEdition::Published));
                }
            }
        }
        Ok(all)
    }

    /// Returns how the newest edition of a file differs from its baseline.
    fn unreviewed(
        &self,
        dataset: EntityId,
        file: &DataFile,
        baseline: &Baseline,
        settings: GuardSettings,
    ) -> Result<Option<UnreviewedChange>, PublishError> {
        let Some(newest) = file.newest().filter(|newest| newest.file != baseline.edition) else {
            return Ok(None);
        };
        let stored = self.stored_contract(dataset, &file.name)?;
        let mut concerns = stored.unreviewed;
        if concerns.is_empty() {
            concerns.push(concerns::unspecified_change());
        }
        let is_relaxed = |rule| settings.relaxes(rule) || stored.contract.relaxed.contains(&rule);
        concerns.retain(|concern| !concern.rule.is_some_and(is_relaxed));
        Ok((!concerns.is_empty()).then(|| UnreviewedChange {
            dataset,
            name: file.name.clone(),
            edition: newest.file,
            previous: baseline.edition,
            concerns,
            since: baseline.since,
        }))
    }

    /// Makes a published change part of its file's contract, unless another edition has come since.
    fn approve(&self, change: &UnreviewedChange) -> Result<(), PublishError> {
        let UnreviewedChange { dataset, name, edition, .. } = change;
        let file = self.own_files.signed_file(*dataset, name)?;
        let newest = file.newest().filter(|newest| newest.file == *edition).ok_or_else(|| {
            refused(format!("\"{name}\" was replaced meanwhile"), "look at the file again")
        })?;
        let mut stored = self.current_contract(*dataset, &file, &self.states.read(dataset)?)?;
        self.learn_shared(&mut stored, *dataset, name, newest)?;
        self.save_contract(*dataset, name, stored)?;
        Ok(self.states.update(dataset, |state| {
            state.doubtful.entry(name.clone()).and_modify(|file| file.baseline = None);
        })?)
    }

    /// Returns whether a file has a held edition. Reads the disk.
    pub(crate) fn has_held_edition(&self, dataset: &EntityId, name: &str) -> bool {
        self.held.find(dataset, name).is_some()
    }

    /// Returns the shared editions of a held edition's file.
    pub(crate) fn shared_editions(&self, held: &HeldEdition) -> Result<Vec<FileId>, IndexError> {
        let files = self.own_files.signed(&held.dataset)?.into_iter();
        let editions = files.filter(|file| file.name == held.name).flat_map(|file| file.editions);
        Ok(editions.map(|edition| edition.file).collect())
    }

    /// Deletes the held editions that a later one has superseded, and that a restore has brought back.
    pub(crate) fn drop_superseded_holds(&self) -> Result<(), PublishError> {
        for held in self.held.all()? {
            let known = &held.known_editions;
            if !known.is_empty()
                && self.shared_editions(&held)?.iter().any(|file| !known.contains(file))
            {
                self.held.delete(&held.dataset, &held.name)?;
            }
        }
        Ok(())
    }
}

fn not_stored(name: &str) -> PublishError {
    refused(
        format!(
            "the held edition of \"{name}\" is damaged, had no room, or was left out of a backup"
        ),
        "discard it; then upload the file again, run its job, or check the links again",
    )
}
