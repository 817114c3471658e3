//! A file's contract: the structure that a person approved, and the behaviour of accepted editions.
//!
//! [`Profile::measure`] summarises an edition, [`Contract::check`] lists how it deviates, and
//! [`Contract::learn`] records an edition that was published. The rules are few and wide, because
//! statistical bounds hold many healthy editions; decision 0031 has the figures.
//!
//! Invariants:
//! - A contract and its findings have column names, units and figures. Other text is only hashed.
//! - No rule depends on the order of rows, except the one about a file's last row.

mod cells;
mod closing;
mod history;
pub(crate) mod patterns;
mod periods;
pub(crate) mod profile;
mod rows;
mod rule;
mod series;
pub(crate) mod sketch;
mod structure;
mod terms;

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

#[doc(hidden)]
pub use self::closing::Closing;
use self::history::{Habits, TableHistory};
#[doc(hidden)]
pub use self::patterns::has_contact_details;
pub use self::profile::{Profile, ends_with_total};
#[doc(hidden)]
pub use self::rows::TOTAL_ROW;
pub use self::rule::Rule;
use crate::limits::{ACCEPTED_FINDINGS_MAX, NOTES_MAX};
use crate::text::sentence::{Sentence, say};

/// A difference between an edition and its contract.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Deviation {
    /// The rule that it breaks.
    pub rule: Rule,
    /// One sentence with the figures.
    pub message: Sentence,
    /// For new or missing columns, their names.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub columns: Vec<String>,
}

/// How an edition came to be published.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Approval {
    /// It had no deviation.
    Automatic,
    /// A person accepted it, with any deviations.
    Reviewed,
    /// It is the last edition again, read by another schema.
    Reread,
}

/// The baseline for the editions of one file. The default accepts any first edition.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Contract {
    /// The rules that a person has turned off.
    pub relaxed: BTreeSet<Rule>,
    tables: Vec<TableHistory>,
    habits: Habits,
    /// The hashes of the privacy findings that were published.
    accepted_findings: BTreeSet<u64>,
}

impl Contract {
    /// Returns how an edition deviates from the rules that are not relaxed.
    pub fn check(&self, edition: &Profile) -> Vec<Deviation> {
        if self.tables.is_empty() {
            return Vec::new();
        }

        let history_indices = structure::pair_tables(&self.tables, &edition.tables);
        let mut deviations = structure::check_tables(&self.tables, edition, &history_indices);
        if edition.tables.is_empty() {
            deviations.extend(self.tables.first().and_then(|main| rows::check_count(main, 0)));
        }

        for (table, history_index) in edition.tables.iter().zip(history_indices) {
            let Some(known) = history_index.and_then(|index| self.tables.get(index)) else {
                continue;
            };
            let mut of_table = structure::check(known, table);
            of_table.extend(rows::check(known, table, self.habits));
            of_table.extend(cells::check(known, table));

            // With several tables, each message must say which one it is about.
            if edition.tables.len() > 1 {
                for Deviation { message, .. } in &mut of_table {
                    let prefixed = |text: &str| format!("{}: {text}", table.source);
                    *message = say(prefixed(&message.swedish), prefixed(&message.english));
                }
            }
            deviations.extend(of_table);
        }

        deviations.retain(|deviation| !self.relaxed.contains(&deviation.rule));
        deviations.sort_by_key(|deviation| deviation.rule);
        deviations.truncate(NOTES_MAX);
        deviations
    }

    /// Records a published edition. One without a table leaves the approved structure as it is.
    pub fn learn(&mut self, edition: &Profile, approval: Approval) {
        if self.accepted_findings.len() > ACCEPTED_FINDINGS_MAX {
            self.accepted_findings.clear();
        }
        self.accepted_findings.extend(edition.privacy_findings.iter().flatten());
        if edition.tables.is_empty() {
            self.tables.iter_mut().for_each(TableHistory::learn_absence);
            return;
        }

        let history_indices = structure::pair_tables(&self.tables, &edition.tables);
        let mut old_histories = core::mem::take(&mut self.tables);
        for (table, history_index) in edition.tables.iter().zip(history_indices) {
            let history = history_index.and_then(|index| old_histories.get_mut(index));
            let mut history = history.map_or_default(core::mem::take);
            if approval == Approval::Reviewed {
                self.habits.learn(&history, table);
            }
            history.learn(table, approval);
            self.tables.push(history);
        }
    }

    /// Returns whether it is from a release that did not learn nested fields.
    #[doc(hidden)]
    pub fn lacks_nested_fields(&self) -> bool {
        self.tables.iter().flat_map(|table| &table.columns).any(|column| column.nested.is_none())
    }

    /// Learns only the nested fields of an edition that it has otherwise learnt from.
    #[doc(hidden)]
    pub fn learn_nested_fields(&mut self, edition: &Profile) {
        let history_indices = structure::pair_tables(&self.tables, &edition.tables);
        for (table, history_index) in edition.tables.iter().zip(history_indices) {
            let Some(known) = history_index.and_then(|index| self.tables.get_mut(index)) else {
                continue;
            };
            for old in &mut known.columns {
                if let Some(new) = table.columns.iter().find(|new| new.name == old.name) {
                    old.learn_nested(new);
                }
            }
        }
    }

    /// Returns whether all of an edition's privacy findings were in editions that were published.
    pub fn accepts_privacy_findings(&self, edition: &Profile) -> bool {
        let findings = edition.privacy_findings.as_ref();
        findings.is_some_and(|findings| findings.is_subset(&self.accepted_findings))
    }

    /// Forgets which personal data were accepted, because a person may just have taken them out.
    pub fn forget_personal_data(&mut self) {
        self.accepted_findings.clear();
        for column in self.tables.iter_mut().flat_map(|table| &mut table.columns) {
            column.contacts.clear();
        }
    }

    /// Forgets everything that came from the content of editions.
    pub fn forget_content(&mut self) {
        self.tables.clear();
        self.accepted_findings.clear();
    }

    /// Forgets the recurring changes that were accepted, because one may have been a mistake.
    pub fn forget_habits(&mut self) {
        self.habits = Habits::default();
    }

    /// Returns whether a table has been approved.
    pub const fn has_table(&self) -> bool {
        !self.tables.is_empty()
    }

    /// Returns the names that the main table's columns have in the file.
    pub fn column_names(&self) -> impl Iterator<Item = &str> {
        self.tables.iter().take(1).flat_map(|main| &main.columns).map(|column| &*column.name)
    }
}

/// Returns `part` as a share of `whole`, or zero if that is zero.
#[expect(clippy::cast_precision_loss, reason = "a share needs few digits")]
fn share(part: usize, whole: usize) -> f32 {
    part as f32 / whole.max(1) as f32
}

fn percent(share: f32) -> String {
    format!("{:.0} %", share * 100.0)
}

/// Joins the first few names.
fn list<'a>(names: impl IntoIterator<Item = &'a str>) -> String {
    const NAMED_MAX: usize = 8;
    let mut names = names.into_iter();
    let mut named: Vec<&str> = names.by_ref().take(NAMED_MAX).collect();
    named.extend(names.next().map(|_| "…"));
    named.join(", ")
}
