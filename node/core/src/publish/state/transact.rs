//! Takes events from their proposal to their signature, also after a crash.
//!
//! Invariants:
//! - Nothing is signed before its bytes are durable.
//! - All statements of a transaction are signed in one publication.
//! - An interrupted publication is repeated only on the records that it was made for, and never after
//!   a restore.

use std::io;
use std::path::PathBuf;

use dela_dataset::{Effect, Event, Place, Proposal, State};
use dela_files::Received;
use dela_os::clock::now;
use dela_os::data_folder::restore_point::RestorePoint;
use dela_os::data_folder::went_back::WentBack;
use dela_os::panics::OnPanic;
use dela_protocol::edition::DataFile;
use dela_protocol::id::{EntityId, RecordId};
use dela_protocol::record::{RecordKind, Statement};
use dela_protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use super::store::Journal;
use crate::publish::storage::own_files::OwnFiles;
use crate::publish::{PublishError, PublishGuard, ReadFile};

/// Events for one dataset, with everything that their effects need.
#[derive(Debug)]
pub(crate) struct Change {
    pub(crate) dataset: EntityId,
    pub(crate) events: Vec<Event>,
    /// The editions to store and sign, oldest first.
    pub(crate) files: Vec<ReadFile>,
    /// The path of the bytes to hold.
    pub(crate) held: Option<PathBuf>,
    /// The bytes of the closed periods to hold.
    pub(crate) closed: Vec<Received>,
    /// Other statements about the dataset, which are signed before its list.
    pub(crate) statements: Vec<Statement>,
    /// In a handover, the list that is copied. Its schemas are among the `statements`.
    pub(crate) copied: Option<Vec<DataFile>>,
    /// Whether the `statements` already keep the dataset's tables in step with its files.
    pub(crate) is_placed: bool,
}

impl Change {
    pub(crate) const fn new(dataset: EntityId, events: Vec<Event>) -> Self {
        Self {
            dataset,
            events,
            files: Vec::new(),
            held: None,
            closed: Vec::new(),
            statements: Vec::new(),
            copied: None,
            is_placed: false,
        }
    }

    /// Returns whether it only takes data down.
    pub(in crate::publish) fn takes_away(&self) -> bool {
        let takes_away = |event: &Event| {
            matches!(event, Event::Remove { .. } | Event::EmptyTrash { .. } | Event::Unlink { .. })
        };
        self.events.iter().all(takes_away)
    }
}

/// The stored form of the statements that a proposal signs.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Publication {
    proposed_at: Timestamp,
    /// The records of the dataset's description and of its list, when it was proposed.
    records: [Option<RecordId>; 2],
    /// The IRI, the kind and the body in Base64 of each statement.
    statements: Vec<(String, u8, String)>,
}

impl Publication {
    fn new(records: [Option<RecordId>; 2], statements: &[Statement]) -> Self {
        let encode = |statement: &Statement| {
            let body = data_encoding::BASE64.encode(&statement.body);
            (statement.iri.clone(), statement.kind.number(), body)
        };
        let statements = statements.iter().map(encode).collect();
        Self { proposed_at: now(), records, statements }
    }
    fn statements(&self) -> io::Result<Vec<Statement>> {
        let decode = |(iri, kind, body): &(String, u8, String)| {
            let body = data_encoding::BASE64.decode(body.as_bytes()).map_err(io::Error::other)?;
            Ok(Statement { iri: iri.clone(), kind: RecordKind::from_number(*kind), body })
        };
        self.statements.iter().map(decode).collect()
    }
}

/// The decisive effects that are left for the driver.
#[derive(Debug, Default)]
struct Unsigned {
    has_removals: bool,
    statements: Vec<Statement>,
}

impl PublishGuard {
    /// Applies events, and performs their effects.
    pub(crate) async fn transact(&self, changes: Vec<Change>) -> Result<(), PublishError> {
        self.publisher.refuse_while_held_for_twin()?;
        let datasets: Vec<EntityId> = changes.iter().map(|change| change.dataset).collect();
        let signing_result = Box::pin(self.propose_and_sign(changes)).await;
        self.conclude(datasets, signing_result).await
    }

    /// Stores a proposal for each change, and signs them all in one publication.
    async fn propose_and_sign(&self, mut changes: Vec<Change>) -> Result<(), PublishError> {
        let (unsigned, changes) = self
            .blocking(move |this| {
                let mut unsigned = Unsigned::default();
                for change in &mut changes {
                    let table_statements = this.table_statements(change)?;
                    change.statements.extend(table_statements);
                    this.own_files.begin_proposal(change, &mut unsigned)?;
                    for file in &change.files {
                        this.review.dates.forget(&file.edition.file);
                    }
                }
                Ok((unsigned, changes))
            })
            .await?;
        self.sign_proposed(unsigned).await?;

        // Until now, the uploads were kept for another attempt.
        for file in changes.into_iter().flat_map(|change| change.files) {
            file.into_submitted().draft.forget();
        }
        Ok(())
    }

    async fn sign_proposed(&self, unsigned: Unsigned) -> Result<(), PublishError> {
        if unsigned.has_removals {
            self.publisher.save_removals().await?;
        }
        if !unsigned.statements.is_empty() {
            Box::pin(self.sign(unsigned.statements)).await?;
        }
        Ok(())
    }

    /// Commits or abandons the datasets' proposals, and does their cleanup.
    async fn conclude(
        &self,
        datasets: Vec<EntityId>,
        signing_result: Result<(), PublishError>,
    ) -> Result<(), PublishError> {
        // The driver may have signed before it stopped. The next start finds out.
        if matches!(signing_result, Err(PublishError::Stopped)) {
            return signing_result;
        }

        let has_succeeded = signing_result.is_ok();
        let concluded = self.blocking(move |this| {
            let own_files = &this.own_files;
            for dataset in &datasets {
                let is_signed = has_succeeded || own_files.is_signed(*dataset)?;
                let outcome = if is_signed { Journal::commit } else { Journal::refuse };
                own_files.end_proposal(*dataset, outcome);
                own_files.follow(*dataset)?;
                own_files.drop_recovered(*dataset)?;
            }
            this.finish_or_wait(&datasets)
        });
        // The records are already signed, so the node must not go on with half of this done.
        let concluded = OnPanic::Abort.scope(concluded).await;
        signing_result.and(concluded)
    }

    /// Repeats the publications that a crash has interrupted.
    pub(in crate::publish) async fn resume_interrupted(&self) -> Result<(), PublishError> {
        if self.publisher.own_files.states.is_idle() {
            return Ok(());
        }

        let datasets =
            self.blocking(|this| Ok(this.own_files.states.find(|summary| summary.is_proposing)?));
        for dataset in datasets.await? {
            let unsigned =
                self.blocking(move |this| this.own_files.repeat_proposal(dataset)).await?;
            let signing_result = match unsigned {
                Some(unsigned) => self.sign_proposed(unsigned).await,
                None => Ok(()),
            };
            match self.conclude(vec![dataset], signing_result).await {
                // Its sender has had no confirmation.
                Err(PublishError::Refused(reason)) => {
                    tracing::warn!(%dataset, %reason, "an interrupted publication was given up");
                }
                concluded => concluded?,
            }
        }
        Ok(())
    }
}

impl OwnFiles {
    /// Returns whether a dataset has a proposal.
    pub(in crate::publish) fn is_proposing(&self, dataset: EntityId) -> bool {
        self.states.read(dataset).0.proposal().is_some()
    }

    /// Returns the state that some events would lead to.
    pub(in crate::publish) fn preview(
        &self,
        dataset: EntityId,
        state: &State,
        events: Vec<Event>,
    ) -> Result<State, dela_dataset::Refusal> {
        Ok(Proposal::<()>::new(state, events, &self.context(dataset))?.state)
    }

    /// Stores a proposal, and performs its decisive effects as far as that needs no signature.
    fn begin_proposal(&self, change: &Change, unsigned: &mut Unsigned) -> Result<(), PublishError> {
        let dataset = change.dataset;
        self.follow(dataset)?;
        let context = self.context(dataset);
        let records = self.record_ids(dataset)?;

        let propose = |journal: &mut Journal| {
            let mut proposal: Proposal<Publication> =
                Proposal::new(journal.state(), change.events.clone(), &context)?;
            let mut statements = Vec::new();
            if proposal.effects.contains(&Effect::SignList) {
                statements = self.statements_between(journal.state(), &proposal.state, change)?;
            }

            proposal.publication = Publication::new(records, &statements);
            let effects = proposal.effects.clone();
            journal.propose(proposal);
            Ok::<_, PublishError>((effects, statements))
        };
        let (effects, statements) = self.states.change(dataset, None, propose)?;

        // Taking data down goes on without a stored state. `finish` tries again, and reports a failure.
        let saved = self.states.save(dataset);
        if !change.takes_away() {
            saved?;
        }

        self.store_held_bytes(change, &effects)?;
        // They are stored even if nothing is signed: the bytes on the disk may be lost or damaged.
        for file in &change.files {
            self.files.keep(&file.received, &file.tables)?;
        }
        unsigned.has_removals |= self.add_removals(&effects)?;
        unsigned.statements.extend(statements);
        Ok(())
    }

    /// Returns the ids of the records of a dataset's description and of its list of files.
    fn record_ids(&self, dataset: EntityId) -> Result<[Option<RecordId>; 2], PublishError> {
        let (stamp, _) = self.stamp(dataset)?;
        Ok(stamp.records)
    }

    /// Stores the bytes of the editions and the closed periods that a change holds.
    fn store_held_bytes(&self, change: &Change, effects: &[Effect]) -> io::Result<()> {
        for effect in effects {
            let Effect::Store { hash, place: Place::Held } = effect else { continue };
            let closed_period = change.closed.iter().find(|received| received.file == *hash);
            let path =
                closed_period.map(|received| received.draft.path()).or(change.held.as_deref());
            if let Some(path) = path {
                self.store_held(change.dataset, *hash, path)?;
            }
        }
        Ok(())
    }

    /// Stops serving removed editions at once. Returns whether there were any.
    fn add_removals(&self, effects: &[Effect]) -> Result<bool, PublishError> {
        let mut has_removals = false;
        for effect in effects {
            let Effect::SignRemovals { removals, retractions, at } = effect else { continue };
            has_removals = true;
            self.change_removals(|set| {
                for removal in removals {
                    set.add_own(*removal);
                }
                set.retract(retractions, *at);
            })?;
        }
        Ok(has_removals)
    }

    /// Repeats the decisive effects of an interrupted proposal, and returns those that are left. A
    /// proposal that must not be repeated is ended.
    fn repeat_proposal(&self, dataset: EntityId) -> Result<Option<Unsigned>, PublishError> {
        let state = self.states.read(dataset);
        let Some(Proposal { effects, publication, .. }) = state.0.proposal() else {
            return Ok(None);
        };

        let is_stored = |effect: &Effect| match effect {
            Effect::Store { hash, place: Place::Held } => self.held_path(dataset, *hash).exists(),
            Effect::Store { hash, .. } => self.files.find(hash).is_some(),
            _ => true,
        };
        let restored_at = RestorePoint::read(&self.data)?.map(|point| point.restored_at);
        let went_back_at = restored_at.max(WentBack::read(&self.data)?.since);
        // A proposal is repeated only if the node has not gone back in time since it was made, its
        // records are unchanged, and its files are still there.
        let is_repeatable = went_back_at < Some(publication.proposed_at)
            && self.record_ids(dataset)? == publication.records
            && effects.iter().all(is_stored);
        if !is_repeatable {
            let end = if self.is_signed(dataset)? { Journal::commit } else { Journal::abandon };
            self.end_proposal(dataset, end);
            return Ok(None);
        }

        let has_removals = self.add_removals(effects)?;
        Ok(Some(Unsigned { has_removals, statements: publication.statements()? }))
    }

    /// Ends an interrupted proposal while the node cannot sign records.
    pub(super) fn end_interrupted_proposal(&self, dataset: EntityId) -> Result<(), PublishError> {
        if let Some(unsigned) = self.repeat_proposal(dataset)? {
            let is_done = unsigned.statements.is_empty();
            self.end_proposal(dataset, if is_done { Journal::commit } else { Journal::abandon });
        }
        Ok(())
    }

    /// Returns whether the signed records show that a dataset's proposal has been published.
    fn is_signed(&self, dataset: EntityId) -> Result<bool, PublishError> {
        let state = self.states.read(dataset);
        let Some(proposal) = state.0.proposal() else { return Ok(false) };
        let signed = self.signed(&dataset)?;
        Ok(proposal.state.agrees_with(&signed) && !state.agrees_with(&signed))
    }

    fn end_proposal(&self, dataset: EntityId, end: fn(&mut Journal)) {
        let change = |journal: &mut Journal| {
            end(journal);
            Ok::<_, core::convert::Infallible>(())
        };
        let Ok(()) = self.states.change(dataset, None, change);
        self.states.forget_records(dataset);
    }
}
