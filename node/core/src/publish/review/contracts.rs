//! The stored contract of each of the agency's files.
//!
//! Invariants:
//! - A contract learns only from approved editions: those without a concern, and those that a person
//!   has accepted.
//! - One that is behind its file, as after an upgrade, a restore or a crash, catches up from the kept
//!   editions whenever it is read.
//! - A removal erases everything that it has learnt from the file's content.

use std::collections::BTreeSet;
use std::io;
use std::path::PathBuf;

use dela_os::state_file::{self, StateFile};
use dela_os::{data_folder, disk};
use dela_protocol::edition::{DataFile, Edition};
use dela_protocol::id::{Digest, EntityId, FileId};
use dela_protocol::removal::name_hash;
use dela_protocol::time::Timestamp;
use dela_tables::Sentence;
use dela_tables::contract::{Approval, Contract, Profile, Rule};
use dela_tables::schema::{Status, TableSchema};
use serde::{Deserialize, Serialize};

use crate::publish::dataset_states::{DatasetState, DoubtfulFile};
use crate::publish::review::Review;
use crate::publish::{Concern, PublishError, Publisher, refused};

const CONTRACT: StateFile<FileContract> = StateFile::declared("contracts/*");

/// A contract, with what the node needs to keep it in step with its file.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct FileContract {
    pub(crate) contract: Contract,
    /// The last edition that it has learnt from.
    pub(crate) approved: Option<FileId>,
    /// The last edition from a job, which a later job of the file continues.
    pub(crate) job_edition: Option<FileId>,
    /// When that edition was published.
    pub(crate) job_edition_at: Timestamp,
    /// The hashes that it had before it was redacted, oldest first.
    pub(crate) job_originals: Vec<FileId>,
    /// The schemas that a person last confirmed, which outlive their edition.
    pub(crate) confirmed: Vec<TableSchema>,
    /// The concerns about a public edition that no person has seen.
    pub(crate) unreviewed: Vec<Concern>,
    /// Whether the file is meant to be a table. A removal does not change that.
    pub(crate) is_table: bool,
    /// The time of the last removal that has been applied to it.
    known_removal: Option<Timestamp>,
}

/// One rule of a file's contract, for people.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct ContractTerm {
    /// The rule.
    pub rule: Rule,
    /// Its requirement for the next edition.
    pub text: Sentence,
    /// Whether it is turned off for this file.
    pub is_relaxed: bool,
    /// Whether the dataset's guard turns it off for all its files.
    pub is_relaxed_by_guard: bool,
}

impl FileContract {
    /// Returns the edition that a job's file has become, which is another if it was redacted.
    pub(crate) fn published_form(&self, file: FileId) -> FileId {
        match self.job_edition {
            Some(edition) if self.job_originals.contains(&file) => edition,
            _ => file,
        }
    }

    pub(crate) fn learn(&mut self, edition: FileId, profile: &Profile, approval: Approval) {
        self.contract.learn(profile, approval);
        self.approved = Some(edition);
        self.is_table |= self.contract.has_table();
        self.unreviewed.clear();
    }

    /// Keeps the confirmed ones among an edition's schemas, if there are any.
    pub(crate) fn keep_confirmed(&mut self, schemas: &[TableSchema]) {
        let mut confirmed = schemas.to_vec();
        confirmed.retain(|schema| schema.status == Status::Confirmed);
        // A message may quote a cell.
        for warning in confirmed.iter_mut().flat_map(|schema| &mut schema.warnings) {
            warning.message = Sentence::default();
        }
        if !confirmed.is_empty() {
            self.confirmed = confirmed;
        }
    }
}

impl Publisher {
    /// Turns the named rules off and on for some shared files. Later files of their series follow.
    #[doc(hidden)]
    pub async fn change_contract(
        &self,
        dataset: EntityId,
        names: Vec<String>,
        relax: &[String],
        enforce: &[String],
    ) -> Result<(), PublishError> {
        let relax = parse_rules(relax)?;
        let enforce = parse_rules(enforce)?;
        if let Some(both) = relax.intersection(&enforce).next() {
            let message = format!("the rule `{}` is to be both relaxed and enforced", both.name());
            return Err(refused(message, "name each rule once"));
        }
        let lock = self.lock().await;
        self.blocking(move |this| {
            let _lock = lock;
            let state = this.states.read(&dataset)?;
            for name in names {
                let file = this.own_files.signed_file(dataset, &name)?;
                let mut stored = this.review.current_contract(dataset, &file, &state)?;
                stored.contract.relaxed = &(&stored.contract.relaxed | &relax) - &enforce;
                this.review.save_contract(dataset, &name, stored)?;
            }
            Ok(())
        })
        .await
    }
}

/// The unsigned state of a file after its edition was signed.
#[derive(Debug)]
pub(crate) struct PublishedFile {
    pub(crate) dataset: EntityId,
    pub(crate) name: String,
    pub(crate) former_name: Option<String>,
    /// Whether the edition is new, and did not come from a script.
    pub(crate) is_seen: bool,
    pub(crate) is_submitted: bool,
    pub(crate) contract: FileContract,
    pub(crate) doubtful: Option<DoubtfulFile>,
}

impl Review {
    /// Stores the state of a file whose edition was signed. The caller holds the publishing lock.
    pub(crate) fn record(&self, published: &PublishedFile) -> Result<(), PublishError> {
        let PublishedFile { dataset, name, former_name, contract, doubtful, .. } = published;
        let files = self.own_files.signed(dataset)?;
        self.states.update(dataset, |state| {
            // A script goes on using the new name, so only a person's renaming is undone later.
            let undone_name = if published.is_seen { former_name.as_ref() } else { None };
            state.note_names(&files, name, undone_name);
            state.doubtful.remove(former_name.as_ref().unwrap_or(name));
            state.doubtful.extend(doubtful.clone().map(|doubtful| (name.clone(), doubtful)));
        })?;

        self.save_contract(*dataset, name, contract.clone())?;
        if let Some(former) = former_name {
            self.delete_contract(*dataset, former)?;
        }
        if published.is_submitted {
            self.held.delete(dataset, name)?;
        }
        Ok(())
    }

    fn contract_path(&self, dataset: EntityId, name: Digest) -> PathBuf {
        let folder = self.index.reader().removals().data_folder().join(data_folder::CONTRACTS);
        folder.join(format!("{dataset}-{name}"))
    }

    /// Reads a file's contract, without catching up.
    pub(crate) fn stored_contract(
        &self,
        dataset: EntityId,
        name: &str,
    ) -> Result<FileContract, PublishError> {
        let path = self.contract_path(dataset, name_hash(name));
        let mut stored = CONTRACT.read(&path)?.present().unwrap_or_default();
        self.apply_removals(&mut stored, dataset, name_hash(name))?;
        Ok(stored)
    }

    /// Applies the removals that a contract does not know yet. Returns whether there were any.
    fn apply_removals(
        &self,
        stored: &mut FileContract,
        dataset: EntityId,
        name: Digest,
    ) -> Result<bool, PublishError> {
        let set = self.index.reader().removals().of(&self.index.own());
        let removals = set.iter().flat_map(|set| set.removals()).filter(|removal| {
            (removal.dataset, removal.name) == (dataset, name)
                && Some(removal.removed_at) > stored.known_removal
        });
        let removals: Vec<_> = removals.collect();
        if removals.is_empty() {
            return Ok(false);
        }
        let remains =
            self.own_files.signed(&dataset)?.iter().any(|file| name_hash(&file.name) == name);
        if !remains || removals.iter().any(|removal| removal.is_personal_data) {
            stored.confirmed.clear();
        }
        stored.contract.forget_content();
        stored.approved = None;
        stored.unreviewed.clear();
        stored.known_removal = removals.iter().map(|removal| removal.removed_at).max();
        Ok(true)
    }

    /// Erases removed content from the stored contracts. The caller holds the publishing lock.
    pub(in crate::publish) fn purge_contracts(&self) -> Result<(), PublishError> {
        let removals = self.index.reader().removals();
        let Some(set) = removals.of(&self.index.own()) else { return Ok(()) };
        let files: BTreeSet<_> =
            set.removals().map(|removal| (removal.dataset, removal.name)).collect();
        for (dataset, name) in files {
            let path = self.contract_path(dataset, name);
            let Some(mut stored) = CONTRACT.read(&path)?.present() else { continue };
            if self.apply_removals(&mut stored, dataset, name)? {
                match disk::with_spare_reserve(removals.data_folder(), || {
                    CONTRACT.write(&path, &stored)
                }) {
                    // Erasing matters more than the relaxed rules.
                    Err(error) if error.kind() == io::ErrorKind::StorageFull => {
                        state_file::remove(&path)?;
                    }
                    written => written?,
                }
            }
        }
        Ok(())
    }

    /// Returns the contract of a shared file, after it has learnt from all approved editions.
    pub(crate) fn current_contract(
        &self,
        dataset: EntityId,
        file: &DataFile,
        state: &DatasetState,
    ) -> Result<FileContract, PublishError> {
        let mut stored = self.stored_contract(dataset, &file.name)?;
        let approved = state.approved_editions(file).iter();
        let missed: Vec<_> =
            approved.take_while(|edition| Some(edition.file) != stored.approved).collect();
        for edition in missed.into_iter().rev() {
            self.learn_shared(&mut stored, dataset, &file.name, edition)?;
        }
        Ok(stored)
    }

    /// Learns from a shared edition, unless its tables are missing.
    pub(super) fn learn_shared(
        &self,
        stored: &mut FileContract,
        dataset: EntityId,
        name: &str,
        edition: &Edition,
    ) -> Result<(), PublishError> {
        stored.keep_confirmed(&self.own_files.signed_schemas(dataset, name, &edition.file)?);
        self.restore_tables(dataset, name, edition)?;
        if let Some(profile) = self.shared_profile(edition) {
            // The edition may have been a correction.
            stored.contract.forget_personal_data();
            stored.learn(edition.file, &profile, Approval::Reviewed);
        }
        Ok(())
    }

    /// Stores a contract. The caller holds the publishing lock, and has done so since it was read.
    pub(crate) fn save_contract(
        &self,
        dataset: EntityId,
        name: &str,
        mut contract: FileContract,
    ) -> io::Result<()> {
        contract.known_removal = self.own_files.last_removal(dataset, name);
        CONTRACT.write(&self.contract_path(dataset, name_hash(name)), &contract)
    }

    /// Deletes the contract under a file's former name.
    pub(crate) fn delete_contract(&self, dataset: EntityId, name: &str) -> io::Result<()> {
        state_file::remove(&self.contract_path(dataset, name_hash(name)))
    }

    /// Returns the rules of a shared file's contract. Reads the disk.
    pub fn contract_terms(
        &self,
        dataset: EntityId,
        name: &str,
    ) -> Result<Vec<ContractTerm>, PublishError> {
        let state = self.states.read(&dataset)?;
        let contract = self
            .current_contract(dataset, &self.own_files.signed_file(dataset, name)?, &state)?
            .contract;
        let term = |(rule, text)| ContractTerm {
            rule,
            text,
            is_relaxed: contract.relaxed.contains(&rule),
            is_relaxed_by_guard: state.settings.relaxes(rule),
        };
        Ok(contract.terms().into_iter().map(term).collect())
    }
}

fn parse_rules(names: &[String]) -> Result<BTreeSet<Rule>, PublishError> {
    let unknown = |name: &str| {
        let all: Vec<_> = Rule::ALL.iter().map(|rule| rule.name()).collect();
        refused(
            format!("a contract has no rule `{name:.40}`"),
            format!("the rules are {}", all.join(", ")),
        )
    };
    names.iter().map(|name| Rule::from_name(name).ok_or_else(|| unknown(name))).collect()
}
