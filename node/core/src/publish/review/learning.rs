//! Works out what a file's checks remember once an edition is published.

use dela_dataset::DoubtfulFile;
use dela_tables::contract::{Approval, Profile};

use super::concerns::Shape;
use super::content_kind::ContentKind;
use super::contracts::FileContract;
use super::verdict::Doubt;
use crate::publish::{ConcernKind, EditionPlan, Submitter};

impl EditionPlan {
    /// Returns the file's last good edition, if this one is published despite a concern.
    pub(crate) fn next_doubtful(&self) -> Option<DoubtfulFile> {
        // The owner's corrections are final, so no earlier edition of a listed file is kept.
        if self.options.submitter == Submitter::ListedLink {
            return None;
        }
        let public = self.history.public.as_ref()?;
        if !self.is_submitted || self.history.is_same_as(&self.file.edition) {
            return public.doubtful.clone();
        }

        let is_doubtful = self.shown_findings().any(|finding| {
            let doubts_content = matches!(
                finding.doubt,
                Doubt::MovedCells | Doubt::FailedExport | Doubt::Change | Doubt::Restated
            );
            doubts_content && Some(&finding.concern) != self.interruption.as_ref()
        });
        is_doubtful.then(|| public.next_doubtful.clone())
    }

    /// Returns the file's contract once this edition is published.
    pub(crate) fn next_contract(&self) -> FileContract {
        let mut stored = self.history.contract.clone();
        let hash = self.file.edition.file;
        if self.options.file.schemas.is_some() {
            stored.confirmed.clear();
        }
        stored.keep_confirmed(self.file.schemas());

        let is_approved = stored.approved == Some(hash);
        if self.history.is_same_as(&self.file.edition) {
            if self.file.has_new_schema && is_approved {
                stored.learn(hash, &self.profile, Approval::Reread);
            }
        } else if self.is_unreviewed_change() {
            stored.unreviewed = self.concerns();
        } else if is_approved {
            stored.unreviewed.clear();
        } else if self.is_empty_failed_export() {
            // Later editions are compared with the last real table.
            stored.learn(hash, &Profile::default(), Approval::Reviewed);
        } else {
            self.learn_as_accepted(&mut stored);
        }
        stored
    }

    /// Returns whether a program publishes it with a change that awaits a person's review.
    fn is_unreviewed_change(&self) -> bool {
        matches!(self.options.submitter, Submitter::Program { .. })
            && self.next_doubtful().is_some_and(|file| file.baseline.is_some())
    }

    fn is_empty_failed_export(&self) -> bool {
        self.content.is_failure()
            && !Shape::of(&self.file).has_rows()
            && self.concerns().iter().any(|concern| concern.kind == ConcernKind::FailedExport)
    }

    /// Makes an accepted edition the one that the next is compared with.
    fn learn_as_accepted(&self, stored: &mut FileContract) {
        let is_rewritten = self.file.rules.rewrites.is_some();
        let is_revert = !self.is_submitted && !is_rewritten;
        let is_other_format =
            self.file.edition.tables.is_empty() && self.content != ContentKind::EmptyList;
        // Going back disowns the editions in between.
        if is_revert || is_other_format {
            stored.contract.forget_content();
            stored.contract.forget_habits();
            stored.is_table = false;
        }
        // A person's upload may be the correction that takes personal data out.
        if !self.options.submitter.is_unattended() && !self.is_held {
            stored.contract.forget_personal_data();
        }

        let has_new_rules = self.file.rules.hides_more() && stored.approved.is_some();
        let has_concerns =
            self.concerns().iter().any(|concern| concern.kind != ConcernKind::Redaction);
        let approval = if is_rewritten {
            Approval::Reread
        } else if has_concerns || has_new_rules {
            Approval::Reviewed
        } else {
            Approval::Automatic
        };
        stored.learn(self.file.edition.file, &self.profile, approval);
        if self.history.is_next_file {
            stored.contract.begin_next_file();
        }
    }
}
