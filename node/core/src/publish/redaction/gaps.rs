//! Finds what a dataset still shows although one of its redaction rules hides it elsewhere.
//!
//! Invariant: nothing is redacted or deleted here. A person decides, since a rule may be meant for
//! one file.

use std::collections::BTreeSet;

use dela_os::atomic_file::list_folder;
use dela_protocol::id::EntityId;
use dela_protocol::time::Timestamp;
use dela_tables::redaction::{Rule, SourceTable};

use crate::publish::redaction::Redactor;
use crate::publish::{PublishError, Publisher};

/// The public data that a dataset's rules have not reached.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct RedactionGaps {
    /// The names of the files that lack rules of a file with the same columns, with those rules.
    pub files: Vec<(String, Vec<Rule>)>,
    /// Whether some file has public editions from before one of its rules.
    pub has_earlier_editions: bool,
    /// When the dataset last got a rule.
    tightened_at: Option<Timestamp>,
}

impl RedactionGaps {
    /// Returns whether there are none.
    pub const fn is_empty(&self) -> bool {
        self.files.is_empty() && !self.has_earlier_editions
    }
}

impl Publisher {
    /// Records that a dataset's gaps are intended.
    #[doc(hidden)]
    pub async fn accept_redaction_gaps(&self, dataset: EntityId) -> Result<(), PublishError> {
        let _turn = self.lock().await;
        self.blocking(move |this| {
            let through = this.redactor.redaction_gaps(dataset)?.tightened_at;
            Ok(this.guards.update(&dataset, |guard| guard.gaps_accepted_through = through)?)
        })
        .await
    }
}

impl Redactor {
    /// Returns the datasets that have stored rules. Reads the disk.
    pub(crate) fn redacted_datasets(&self) -> Result<BTreeSet<EntityId>, PublishError> {
        let paths = list_folder(&self.rules_folder())?;
        let names = paths.iter().filter_map(|path| path.file_name()?.to_str());
        Ok(names.filter_map(|name| name.split_once('-')?.0.parse().ok()).collect())
    }

    /// Returns a dataset's gaps, unless a person has accepted them since it last got a rule. Reads
    /// the disk.
    pub fn redaction_gaps(&self, dataset: EntityId) -> Result<RedactionGaps, PublishError> {
        let files = self.index.public_files(&self.index.own(), &dataset)?;
        let all = files.iter().map(|file| self.redaction_rules(dataset, &file.name));
        let all = all.collect::<Result<Vec<_>, _>>()?;
        let tightened_at = all.iter().filter_map(|rules| rules.tightened_at).max();
        let mut gaps = RedactionGaps { tightened_at, ..RedactionGaps::default() };
        if tightened_at <= self.guards.read(&dataset)?.gaps_accepted_through {
            return Ok(gaps);
        }
        for (file, own) in files.iter().zip(&all) {
            gaps.has_earlier_editions |= !self.less_redacted_editions(dataset, file)?.is_empty();
            let Some(newest) = file.newest().filter(|_| !own.is_lost) else { continue };
            let schemas = self.own_files.signed_schemas(dataset, &file.name, &newest.file)?;
            let tables: Vec<_> = schemas.iter().map(SourceTable::from_schema).collect();
            let others = all.iter().filter(|other| {
                other.tightened_at > own.merged_at && other.redaction.is_made_for(&tables)
            });
            let mut missing: Vec<Rule> = Vec::new();
            for rule in others.flat_map(|other| &other.redaction.rules) {
                if !own.redaction.rules.iter().chain(&missing).any(|known| known.covers(rule)) {
                    missing.push(rule.clone());
                }
            }
            if !missing.is_empty() {
                gaps.files.push((file.name.clone(), missing));
            }
        }
        Ok(gaps)
    }
}
