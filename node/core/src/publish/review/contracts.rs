//! The stored contract of each of the agency's files, under the file's key.
//!
//! Invariants:
//! - A contract learns only from approved editions: those without a concern, and those that a person
//!   has accepted.
//! - One that is behind its file, as after an upgrade, a restore or a crash, catches up from the kept
//!   editions whenever it is read.
//! - A removal erases everything that it has learnt from the file's content.

use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};

use dela_dataset::{File, FileKey, State};
use dela_os::atomic_file::list_folder;
use dela_os::state_file::{self, StateFile};
use dela_os::{data_folder, disk};
use dela_protocol::edition::{DataFile, Edition};
use dela_protocol::id::{EntityId, FileId};
use dela_tables::Sentence;
use dela_tables::contract::{Approval, Contract, Profile, Rule};
use dela_tables::schema::{Status, TableSchema};
use serde::{Deserialize, Serialize};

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
    /// The schemas that a person last confirmed, which outlive their edition.
    pub(crate) confirmed: Vec<TableSchema>,
    /// The concerns about a public edition that no person has seen.
    pub(crate) unreviewed: Vec<Concern>,
    /// Whether the file is meant to be a table. A removal does not change that.
    pub(crate) is_table: bool,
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
        if let Some(conflicting_rule) = relax.intersection(&enforce).next() {
            let message = format!(
                "the rule `{}` is to be both relaxed and enforced",
                conflicting_rule.name()
            );
            return Err(refused(message, "name each rule once"));
        }

        let lock = self.lock().await;
        self.blocking(move |this| {
            let _lock = lock;
            let state = this.own_files.follow(dataset)?;
            this.own_files.finish(&[dataset])?;
            for name in names {
                let file = this.own_files.signed_file(dataset, &name)?;
                let mut stored = this.review.current_contract(dataset, &file, &state)?;
                stored.contract.relaxed.extend(&relax);
                stored.contract.relaxed.retain(|rule| !enforce.contains(rule));
                let key = state.file(&name).ok_or(PublishError::NoFile(name.clone()))?.key;
                this.review.save_contract(dataset, key, &stored)?;
            }
            Ok(())
        })
        .await
    }
}

fn contract_path(data: &Path, dataset: EntityId, file: FileKey) -> PathBuf {
    data.join(data_folder::CONTRACTS).join(format!("{dataset}-{file}"))
}

/// Erases from a contract what it has learnt from its file's content.
pub(in crate::publish) fn forget_content(
    data: &Path,
    dataset: EntityId,
    file: FileKey,
    with_schemas: bool,
) -> io::Result<()> {
    let path = contract_path(data, dataset, file);
    let Some(mut stored) = CONTRACT.read(&path)?.present() else { return Ok(()) };
    if with_schemas {
        stored.confirmed.clear();
    }
    stored.contract.forget_content();
    stored.approved = None;
    stored.unreviewed.clear();

    match disk::with_spare_reserve(data, || CONTRACT.write(&path, &stored)) {
        // Erasing matters more than the relaxed rules.
        Err(error) if error.kind() == io::ErrorKind::StorageFull => state_file::remove(&path),
        written => written,
    }
}

/// Deletes a file's contract, if it has one.
pub(in crate::publish) fn delete(data: &Path, dataset: EntityId, file: FileKey) -> io::Result<()> {
    let path = contract_path(data, dataset, file);
    if path.exists() { state_file::remove(&path) } else { Ok(()) }
}

/// Deletes the contracts of a dataset that belong to none of its files.
pub(in crate::publish) fn delete_strays(
    data: &Path,
    dataset: EntityId,
    state: &State,
) -> io::Result<()> {
    let prefix = dataset.to_string();
    let paths_in_use: BTreeSet<PathBuf> =
        state.files.iter().map(|file| contract_path(data, dataset, file.key)).collect();
    for path in list_folder(&data.join(data_folder::CONTRACTS))? {
        let is_of_dataset =
            path.file_name().is_some_and(|name| name.to_string_lossy().starts_with(&prefix));
        if is_of_dataset && path.extension().is_none() && !paths_in_use.contains(&path) {
            state_file::remove(&path)?;
        }
    }
    Ok(())
}

/// Returns a file's editions without those that await a review, newest first.
pub(super) fn approved_editions<'a>(state: &State, signed: &'a DataFile) -> &'a [Edition] {
    let Some(baseline) = state.file(&signed.name).and_then(File::baseline) else {
        return &signed.editions;
    };
    let first = signed.editions.iter().position(|edition| edition.file == baseline.edition);
    first.map_or(&[], |first| &signed.editions[first..])
}

impl Review {
    /// Reads the contract of the file with a name, without catching up.
    pub(crate) fn stored_contract(
        &self,
        dataset: EntityId,
        state: &State,
        name: &str,
    ) -> io::Result<FileContract> {
        let Some(file) = state.file(name) else { return Ok(FileContract::default()) };
        let stored = CONTRACT.read(&contract_path(&self.own_files.data, dataset, file.key))?;
        Ok(stored.present().unwrap_or_default())
    }

    /// Returns the contract of a shared file, after it has learnt from all approved editions.
    pub(crate) fn current_contract(
        &self,
        dataset: EntityId,
        file: &DataFile,
        state: &State,
    ) -> Result<FileContract, PublishError> {
        let mut stored = self.stored_contract(dataset, state, &file.name)?;
        let approved = approved_editions(state, file).iter();
        let not_yet_learnt: Vec<_> =
            approved.take_while(|edition| Some(edition.file) != stored.approved).collect();
        for edition in not_yet_learnt.into_iter().rev() {
            self.learn_from_edition(&mut stored, dataset, &file.name, edition)?;
        }
        Ok(stored)
    }

    /// Learns from a shared edition, unless its tables are missing.
    pub(super) fn learn_from_edition(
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
        file: FileKey,
        contract: &FileContract,
    ) -> io::Result<()> {
        CONTRACT.write(&contract_path(&self.own_files.data, dataset, file), contract)
    }

    /// Returns the rules of a shared file's contract. Reads the disk.
    pub fn contract_terms(
        &self,
        dataset: EntityId,
        name: &str,
    ) -> Result<Vec<ContractTerm>, PublishError> {
        let state = self.own_files.state(dataset)?;
        let file = self.own_files.signed_file(dataset, name)?;
        let contract = self.current_contract(dataset, &file, &state)?.contract;

        let term = |(rule, text)| ContractTerm {
            rule,
            text,
            is_relaxed: contract.relaxed.contains(&rule),
            is_relaxed_by_guard: state.guard.relaxes(rule),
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
