//! The publishing lock, held from reading the published state until the driver responds.
//!
//! Invariant: nothing else is published while the lock is held, so no plan is based on state that
//! is about to change. No publication starts while the node is recovering its own catalogue.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::Arc;

use dela_catalogue::reading::Reading;
use dela_dataset::{Event, State, TrashReason};
use dela_os::panics::OnPanic;
use dela_protocol::api::Extended;
use dela_protocol::edition::Editions;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::listing::{Attachment, ListingBody as _, MarkBatch};
use dela_protocol::record::{Position, RecordKind, Statement};
use dela_protocol::removal::retraction::Retraction;
use tokio::sync::OwnedMutexGuard;

use super::descriptions::identity_numbers;
use super::descriptions::plan::{ImportPlan, ImportScope, PublishedEntries, Withdraw, is_marked};
use super::editions::schemas;
use super::listing::MarkChanges;
use super::storage::own_files::restricts;
use super::storage::removal::whole_dataset::ReplacedLists;
use super::{ImportOutcome, PublishError, Publisher};
use crate::control::command::{Command, PublishRefused, Published, request};
use crate::query::IndexError;

/// A publication with more statements than this is taken to be an import.
const SMALL_PUBLICATION_MAX: usize = 100;

/// Holds the publishing lock until it is dropped.
#[derive(Debug)]
pub(crate) struct PublishGuard {
    pub(super) publisher: Publisher,
    /// Whether no client waits for the publication.
    is_in_background: bool,
    _lock: OwnedMutexGuard<()>,
}

impl PublishError {
    /// Returns whether the disk is full.
    pub(crate) fn is_disk_full(&self) -> bool {
        matches!(self, Self::Disk(error) if error.kind() == io::ErrorKind::StorageFull)
    }

    /// Returns whether the node is stopping, or is not ready to publish yet. Its status shows that,
    /// so background work only waits, and reports no failure.
    pub(crate) const fn is_not_ready(&self) -> bool {
        matches!(
            self,
            Self::Stopped
                | Self::Refused(PublishRefused::Recovering { .. })
                | Self::Index(IndexError::Recovering { .. } | IndexError::Rebuilding { .. })
        )
    }
}

impl Publisher {
    /// Takes the publishing lock. Fails while the agency's catalogue is being recovered.
    pub(crate) async fn lock_for_publishing(&self) -> Result<PublishGuard, PublishError> {
        let locked = self.lock().await;
        self.refuse_while_recovering()?;
        Box::pin(locked.resume_interrupted()).await?;
        if *self.awaits_upkeep.borrow() {
            // If this fails, the upkeep reports it. Further withdrawals must still work meanwhile.
            if self.blocking(|this| this.own_files.finish_all()).await.is_ok() {
                self.awaits_upkeep.send_replace(false);
            }
        }
        Box::pin(self.count_ended_months()).await;
        Ok(locked)
    }

    /// Takes the publishing lock even if the node cannot publish, for changes to its files.
    pub(super) async fn lock(&self) -> PublishGuard {
        let lock = Arc::clone(&self.mutex).lock_owned().await;
        PublishGuard { publisher: self.clone(), is_in_background: false, _lock: lock }
    }
}

impl PublishGuard {
    /// Marks the publication as one that no client waits for, so that searches do not either.
    pub(crate) const fn in_background(mut self) -> Self {
        self.is_in_background = true;
        self
    }

    /// Runs `work` with the publisher on a blocking thread.
    pub(super) async fn blocking<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Publisher) -> Result<T, PublishError> + Send + 'static,
    ) -> Result<T, PublishError> {
        self.publisher.blocking(work).await
    }

    /// Reads the agency's published entries.
    pub(crate) async fn published_entries(&self) -> Result<PublishedEntries, PublishError> {
        self.blocking(move |this| Ok(PublishedEntries::read(&this.index)?)).await
    }

    /// Plans the changes that make a part of the catalogue match `reading`. An incomplete reading
    /// withdraws nothing.
    pub(crate) async fn plan(
        &self,
        published: Arc<PublishedEntries>,
        reading: Arc<Reading>,
        mut scope: ImportScope,
        dry_run: bool,
    ) -> Result<ImportPlan, PublishError> {
        if reading.account.is_incomplete() {
            scope.withdraw = Withdraw::These(BTreeSet::new());
        }
        self.blocking(move |this| ImportPlan::new(&published, &reading, &scope, this, dry_run))
            .await
    }

    /// Signs a planned publication, unless it is a dry run, and returns its report.
    pub(crate) async fn carry_out(
        &self,
        planned: ImportPlan,
    ) -> Result<ImportOutcome, PublishError> {
        let ImportPlan { statements, marks, mut report, files, .. } = planned;
        if !report.dry_run {
            self.send_if_any(statements, marks).await?;
        }
        report.position = self.position().await?;
        Ok(Extended { base: report, more: files })
    }

    /// Signs statements together with changes to the marks of listed entries, unless nothing changes.
    pub(super) async fn send_if_any(
        &self,
        statements: Vec<Statement>,
        marks: MarkChanges,
    ) -> Result<(), PublishError> {
        let statements = self.blocking(move |this| this.with_marks(statements, marks)).await?;
        if !statements.is_empty() {
            self.send(statements).await?;
        }
        Ok(())
    }

    /// Signs statements that add no edition. Files that lose their record move to the trash.
    pub(super) async fn send(&self, statements: Vec<Statement>) -> Result<Published, PublishError> {
        let states_saved =
            self.blocking(move |this| Ok((this.save_affected_states(&statements)?, statements)));
        let (affected_datasets, statements) = states_saved.await?;
        let published = Box::pin(self.sign(statements)).await?;
        if affected_datasets.is_empty() {
            return Ok(published);
        }

        let update = self.blocking(move |this| {
            for (dataset, withdrawal) in &affected_datasets {
                if let Some(event) = withdrawal {
                    this.own_files.note_in_memory(*dataset, event.clone())?;
                }
                this.own_files.follow(*dataset)?;
            }
            let changed: Vec<_> = affected_datasets.into_keys().collect();
            this.finish_or_wait(&changed)
        });
        // The records are already signed, so the node must not go on with half of this done.
        OnPanic::Abort.scope(update).await?;
        Ok(published)
    }

    /// Signs statements, together with those that must accompany them. The caller updates the states.
    pub(super) async fn sign(&self, statements: Vec<Statement>) -> Result<Published, PublishError> {
        let prepared = self.blocking(move |this| PreparedPublication::new(this, statements));
        let PreparedPublication { statements, lists, retractions, returning, may_change_links } =
            prepared.await?;

        let sent =
            request(&self.publisher.commands, |reply| Command::Publish { statements, reply });
        let published = sent.await.ok_or(PublishError::Stopped)??;
        if self.is_in_background {
            self.publisher.index.record_background_write()?;
        } else {
            self.publisher.index.record_own_write()?;
        }

        if !retractions.is_empty() || !returning.is_empty() {
            self.blocking(move |this| this.follow_entries(&retractions, &returning)).await?;
            self.publisher.save_removals().await?;
        }
        self.retract_lists(lists).await?;
        if may_change_links {
            self.publisher.index.links().refresh();
        }
        Ok(published)
    }

    /// Returns the position of the agency's head, or `None` if it has not published.
    pub(super) async fn position(&self) -> Result<Option<Position>, PublishError> {
        self.blocking(move |this| Ok(this.index.own_position()?)).await
    }
}

impl Publisher {
    /// Stores the states of the datasets that some statements concern, before their records change.
    /// Returns the datasets that have a state, each with the event if it is about to lose its files.
    fn save_affected_states(
        &self,
        statements: &[Statement],
    ) -> Result<BTreeMap<EntityId, Option<Event>>, PublishError> {
        let own = self.index.own();
        let mut datasets = BTreeMap::new();
        for statement in statements {
            let Some((dataset, trash_reason)) = effect_on_files(statement, &own) else { continue };
            let has_state = *self.own_files.follow(dataset)? != State::default();
            if has_state {
                let withdrawal: &mut Option<Event> = datasets.entry(dataset).or_default();
                if let Some(reason) = trash_reason {
                    let is_listed = self.index.own_marks()?.is_listed(&dataset);
                    withdrawal.get_or_insert(Event::Withdraw { reason, is_listed });
                }
            }
        }

        // A restriction that is not stored now may be forgotten with its record.
        for dataset in datasets.keys() {
            self.own_files.remember_restriction(*dataset)?;
        }
        Ok(datasets)
    }
}

/// Returns the dataset whose files a statement concerns, with the reason if it takes them away.
fn effect_on_files(
    statement: &Statement,
    agency: &AgencyId,
) -> Option<(EntityId, Option<TrashReason>)> {
    if let Some(dataset) = Editions::dataset_of(&statement.iri) {
        return Some((dataset, None));
    }
    let trash_reason = match statement.kind {
        RecordKind::Dataset => ends_files(statement).then_some(TrashReason::Restricted),
        RecordKind::Withdrawal | RecordKind::DatasetSeries | RecordKind::DataService => {
            Some(TrashReason::Withdrawn)
        }
        _ => return None,
    };
    Some((statement.entity(agency), trash_reason))
}

/// A publication, completed with its effects on files.
struct PreparedPublication {
    statements: Vec<Statement>,
    lists: ReplacedLists,
    /// The retractions of the entries that it withdraws.
    retractions: Vec<Retraction>,
    /// The retracted entries that it publishes again.
    returning: Vec<EntityId>,
    /// Whether the description of a dataset with files, or of an entry that holds links, changes.
    may_change_links: bool,
}

impl PreparedPublication {
    /// Adds a withdrawal of the editions of each dataset that is withdrawn or restricted, and of
    /// the schemas of all editions that are dropped.
    fn new(publisher: &Publisher, mut statements: Vec<Statement>) -> Result<Self, PublishError> {
        let own = publisher.index.own();
        let own_files = &publisher.own_files;
        identity_numbers::refuse(&statements, &publisher.index)?;
        if statements.iter().all(|statement| statement.kind != MarkBatch::KIND) {
            statements = publisher.with_marks(statements, MarkChanges::default())?;
        }

        let concerns_listings = |statement: &Statement| {
            [MarkBatch::KIND, Attachment::KIND].contains(&statement.kind) || is_marked(statement)
        };
        // After an import the links are listed anyway, which spares decoding every description.
        let is_import = statements.len() > SMALL_PUBLICATION_MAX;
        let mut may_change_links = is_import || statements.iter().any(concerns_listings);

        let mut withdrawals = Vec::new();
        let entries =
            statements.iter().filter(|statement| Editions::dataset_of(&statement.iri).is_none());
        for statement in entries {
            let dataset = statement.entity(&own);
            if own_files.signed(&dataset)?.is_empty() {
                continue;
            }
            may_change_links = true;
            if ends_files(statement) {
                own_files.refuse_while_fetching(&dataset)?;
                withdrawals.push(withdraw_editions(&dataset));
            }
        }

        publisher.update_filled_in_descriptions(&mut statements)?;
        statements.extend(withdrawals);
        statements.extend(schemas::removals(publisher, &statements)?);

        let listed = statements.iter().filter_map(|statement| Editions::dataset_of(&statement.iri));
        let lists = own_files.replaced_lists(listed)?;
        let retractions = publisher.entry_retractions(&statements)?;
        let returning = publisher.returning_entries(&statements);
        Ok(Self { statements, lists, retractions, returning, may_change_links })
    }
}

/// Returns whether a statement leaves its entity unable to have files.
pub(super) fn ends_files(statement: &Statement) -> bool {
    statement.kind != RecordKind::Dataset || restricts(&statement.body)
}

/// Returns whether a publication only withdraws entries and restricts datasets.
pub(crate) fn takes_away(statements: &[Statement]) -> bool {
    let withdraws = |statement: &Statement| statement.kind == RecordKind::Withdrawal;
    let is_restriction =
        |statement: &Statement| statement.kind == RecordKind::Dataset && restricts(&statement.body);
    // Withdrawn entries lose their marks in the same publication.
    let mut others =
        statements.iter().filter(|statement| statement.kind != MarkBatch::KIND).peekable();
    others.peek().is_some()
        && others.all(|statement| withdraws(statement) || is_restriction(statement))
}

/// Returns the withdrawal of all files of a dataset.
pub(super) fn withdraw_editions(dataset: &EntityId) -> Statement {
    Statement::withdraw(&Editions::iri(dataset), "its dataset was withdrawn or is not public")
}
