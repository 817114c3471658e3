//! Redaction of the agency's files.
//!
//! A dataset's state has its rules, each with the files that it applies to, and `rules` finds those of
//! one file. `reading` applies them to a new edition, and `changing` to files that are already shared.
//! `exposure` finds the public editions that still show what is hidden.
//!
//! Invariants:
//! - An original is never signed, served or backed up. It is deleted when its edition is signed.
//! - No submitter can override rules that are lost or do not fit.
//! - An edition is signed only under the rules that its file has at that moment.
//! - An earlier edition of a redacted file stays public only while the newest has all its rows and
//!   columns.

use dela_files::Received;
use dela_protocol::id::FileId;
use dela_protocol::time::Timestamp;
use dela_tables::Sentence;
use dela_tables::redaction::{Redaction, Report, Rule};

use self::rules::StoredRules;
use super::storage::own_files::OwnFiles;
use crate::query::Index;

pub(super) mod changing;
pub(super) mod exposure;
mod reading;
pub(super) mod rules;

/// Finds the redaction rules. Its methods use the disk, and sign nothing.
#[derive(Debug)]
pub struct Redactor {
    pub(super) index: Index,
    pub(super) own_files: OwnFiles,
}

/// A change to a file's redaction rules.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub enum RedactionChange {
    /// Adds rules to those that the file has.
    Add(Vec<Rule>),
    /// Replaces all rules. An empty list ends the redaction.
    Replace(Vec<Rule>),
    /// Gives columns a second name in all rules, and then adds rules.
    Rename {
        /// Each old name with its new one.
        columns: Vec<(String, String)>,
        /// The rules to add.
        added: Vec<Rule>,
    },
    /// Makes any rules follow a reviewer's answers, and then adds rules.
    #[doc(hidden)]
    Answered {
        /// Each known column with its new heading.
        columns: Vec<(String, String)>,
        /// The dialect that ends the main table before its row of totals.
        footer: Option<dela_tables::schema::Dialect>,
        /// The rules to add.
        added: Vec<Rule>,
    },
    /// Adds the rules of another file, with the facts about its originals.
    Copy(Box<Redaction>),
    /// Replaces the rules during a review. Rules that somebody else has stored meanwhile are kept.
    Reviewed {
        /// The rules, and the layout that an earlier reading has recorded.
        redaction: Box<Redaction>,
        /// The time of the stored or inherited rules that the reviewer has seen.
        seen: Option<Timestamp>,
    },
}

/// How a file was redacted.
#[derive(Debug)]
#[non_exhaustive]
pub struct Redacted {
    /// The file as it was submitted.
    pub original: Received,
    /// The result of applying the rules.
    pub report: Report,
    /// The file whose rules it has taken over, if it is new in its dataset.
    pub inherited_from: Option<String>,
}

/// The rules under which an edition was prepared.
#[derive(Debug, Clone, Default)]
pub(crate) struct PlannedRules {
    /// The file's own rules at that time.
    pub(crate) before: StoredRules,
    /// Its rules once the edition is signed.
    pub(crate) after: StoredRules,
    /// The time of the rules that the submitter starts from, which may be another file's.
    pub(crate) seen: Option<Timestamp>,
    /// Whether the submitter has changed them.
    pub(crate) is_changed: bool,
    /// The rules with a filter that the submitter has left out of a replacement.
    pub(crate) ended: Vec<Rule>,
    /// The public edition that was redacted, if no new file was submitted.
    pub(crate) rewrites: Option<FileId>,
}

impl PlannedRules {
    /// Returns whether it has a rule that has not been applied to the public edition.
    pub(crate) fn hides_more(&self) -> bool {
        !self.before.is_lost && self.before.unapplied(&self.after.redaction.rules).next().is_some()
    }
}

/// Returns the reason that a file with lost rules cannot be published.
pub fn lost_rules() -> Sentence {
    Sentence {
        swedish: "Filen ska maskeras, men dess regler saknas på webbplatsen eller är \
                  inaktuella. Ange alla regler på nytt."
            .to_owned(),
        english:
            "The file must be redacted, but its rules are missing from this node or are outdated. \
                  State all rules again."
                .to_owned(),
    }
}
