//! The editions that need a person's review: held editions, and sharp changes that a program
//! published.
//!
//! Invariant: accepting or undoing an edition takes the same path as an upload.

use std::path::PathBuf;

use dela_catalogue::language::Language;
use dela_dataset::{ClosedPeriods, Event, File, GuardSettings, State};
use dela_files::Draft;
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::time::Timestamp;

use super::concerns;
use crate::links::entry::LinkEntry;
use crate::publish::review::Review;
use crate::publish::{
    CommitError, Concern, EditionOptions, EditionPlan, FileOptions, PublishError, Publisher,
    RedactionChange, Submitter, blocking, refused, title_of,
};
use crate::query::DatasetName;

mod answers;
pub(crate) mod edition;
mod questions;

pub use answers::Answers;
pub use edition::HeldEdition;
pub(crate) use edition::HoldDetails;
pub use questions::Question;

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
        edition::id_of(&dataset, name, &self.edition())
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
                let path = self.own_files.held_path(held.dataset, held.edition);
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
        let plan =
            Box::pin(self.prepare_answered(id, Answers::default(), Language::English)).await?;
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

        let is_closed_period = held.closed_file.is_some();
        let options = EditionOptions {
            media_type: Some(held.media_type),
            file: FileOptions { schemas: held.details.schemas, replaces: held.replaces },
            conforms_to: held.details.conforms_to,
            declared: held.details.declared,
            series: held.details.series,
            membership: if is_closed_period { None } else { held.details.membership },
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
        let answers = Answers { anyway, redaction, ..Answers::default() };
        Box::pin(self.prepare_answered(id, answers, language)).await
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
        let answers = Answers { anyway, redaction, ..Answers::default() };
        Box::pin(self.accept_answered(id, answers, language)).await
    }

    /// Like [`Self::accept_edition_with`], with all of a reviewer's answers.
    #[doc(hidden)]
    pub async fn accept_answered(
        &self,
        id: &str,
        answers: Answers,
        language: Language,
    ) -> Result<PendingEdition, CommitError> {
        let pending = self.pending_edition(id).await?;
        match &pending {
            PendingEdition::Held(held) if answers.replaces.is_some() => {
                let plan = Box::pin(self.prepare_answered(id, answers, language)).await?;
                Box::pin(self.accept_as_replacement(held, plan)).await?;
            }
            PendingEdition::Held(_) => {
                let plan = Box::pin(self.prepare_answered(id, answers, language)).await?;
                self.commit(plan).await?;
            }
            PendingEdition::Published(change) if answers.are_given() => {
                let message = format!("this edition of \"{}\" is public, not held", change.name);
                let hint = "`dela redact`, `dela schema` and `dela table` correct a public edition";
                return Err(refused(message, hint).into());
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
                self.discard_held(held.dataset, &held.name, held.edition).await?;
            }
            PendingEdition::Published(UnreviewedChange { dataset, name, previous, .. }) => {
                self.undo_change(dataset, &name, previous).await?;
            }
        }
        Ok(pending)
    }

    /// Undoes a published change by making the `previous` edition current.
    async fn undo_change(
        &self,
        dataset: EntityId,
        name: &str,
        previous: FileId,
    ) -> Result<(), CommitError> {
        match self.make_current(dataset, name, previous, Language::English).await {
            Ok(_) => Ok(()),
            Err(CommitError::Publish(PublishError::Sensitive { .. })) => {
                let reason = "the previous edition has rows that this redacted one lacks";
                let hint = format!(
                    "if they may be public, restore it from the trash: \
                     `dela trash restore {previous} --force`"
                );
                Err(refused(reason, hint).into())
            }
            Err(error) => Err(error),
        }
    }

    /// Deletes a held edition, if the file still has it. That works while the node cannot sign.
    pub(crate) async fn discard_held(
        &self,
        dataset: EntityId,
        name: &str,
        hash: FileId,
    ) -> Result<(), PublishError> {
        let name = name.to_owned();
        let _lock = self.lock().await;
        self.blocking(move |this| {
            let state = this.own_files.follow(dataset)?;
            this.own_files.discard(dataset, &name, hash)?;

            // The link checker knows the file by its link's name, which a renaming does not change.
            let file = state.hold_named(&name).map(|(file, _)| file).or(state.file(&name));
            let link = file.and_then(|file| file.link.as_ref());
            let link_name = link.map_or(&name, |link| &link.name);
            Ok(this.index.links().update_file(&dataset, link_name, LinkEntry::end_hold)?)
        })
        .await
    }

    /// Returns how sharp changes in a dataset's files are treated. Reads the disk.
    #[doc(hidden)]
    pub fn guard_settings(&self, dataset: &EntityId) -> Result<GuardSettings, PublishError> {
        Ok(self.own_files.states.read(*dataset).guard)
    }

    /// Changes the settings that are given, and returns all.
    #[doc(hidden)]
    pub async fn set_guard(
        &self,
        dataset: EntityId,
        holds_uploads: Option<bool>,
        may_shrink: Option<bool>,
    ) -> Result<GuardSettings, PublishError> {
        self.blocking(move |this| {
            this.own_files.note(dataset, Event::SetGuard { holds_uploads, may_shrink })?;
            this.guard_settings(&dataset)
        })
        .await
    }

    /// States what happens to a dataset's future closed periods.
    #[doc(hidden)]
    pub async fn answer_closed_periods(
        &self,
        dataset: EntityId,
        answer: ClosedPeriods,
    ) -> Result<(), PublishError> {
        self.blocking(move |this| this.own_files.note(dataset, Event::AnswerClosedPeriods(answer)))
            .await
    }
}

impl Review {
    /// Lists the held editions, oldest first, and then the unreviewed changes. Reads the disk.
    pub fn pending_editions(&self) -> Result<Vec<PendingEdition>, PublishError> {
        let mut held = Vec::new();
        let mut published = Vec::new();
        for dataset in self.own_files.states.find(|summary| summary.needs_review)? {
            let state = self.own_files.state(dataset)?;
            for (file, hold) in state.holds() {
                let mut edition = HeldEdition::new(dataset, &state, file, hold)?;
                // A backup may have left the bytes out.
                edition.is_stored &= self.own_files.held_path(dataset, hold.hash).exists();
                held.push(edition);
            }
            for file in state.public_files() {
                published.extend(self.unreviewed_change(dataset, &state, file)?);
            }
        }

        held.sort_by(|a, b| (a.since, &a.name).cmp(&(b.since, &b.name)));
        let published = published.into_iter().map(PendingEdition::Published);
        Ok(held.into_iter().map(PendingEdition::Held).chain(published).collect())
    }

    /// Returns how the newest edition of a file differs from its baseline.
    fn unreviewed_change(
        &self,
        dataset: EntityId,
        state: &State,
        file: &File,
    ) -> Result<Option<UnreviewedChange>, PublishError> {
        let (Some(baseline), Some(newest)) = (file.baseline(), file.newest()) else {
            return Ok(None);
        };
        if newest == baseline.edition {
            return Ok(None);
        }

        let stored = self.stored_contract(dataset, state, &file.name)?;
        let mut concerns = stored.unreviewed;
        if concerns.is_empty() {
            concerns.push(concerns::unspecified_change());
        }
        let is_relaxed =
            |rule| state.guard.relaxes(rule) || stored.contract.relaxed.contains(&rule);
        concerns.retain(|concern| !concern.rule.is_some_and(is_relaxed));
        if concerns.is_empty() {
            return Ok(None);
        }

        Ok(Some(UnreviewedChange {
            dataset,
            name: file.name.clone(),
            edition: newest,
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

        let state = self.own_files.follow(*dataset)?;
        let key = state.file(name).ok_or_else(|| PublishError::NoFile(name.clone()))?.key;
        let mut stored = self.current_contract(*dataset, &file, &state)?;
        self.learn_from_edition(&mut stored, *dataset, name, newest)?;
        self.save_contract(*dataset, key, &stored)?;
        self.own_files.note(*dataset, Event::Approve { name: name.clone() })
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
