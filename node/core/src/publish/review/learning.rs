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
        let mut next = self.history.contract.clone();
        let hash = self.file.edition.file;
        if self.options.file.schemas.is_some() {
            next.confirmed.clear();
        }
        next.keep_confirmed(self.file.schemas());

        let is_unreviewed = matches!(self.options.submitter, Submitter::Program { .. })
            && self.next_doubtful().is_some_and(|file| file.baseline.is_some());
        let is_empty_failure = self.content.is_failure()
            && !Shape::of(&self.file).has_rows()
            && self.concerns().iter().any(|concern| concern.kind == ConcernKind::FailedExport);
        if self.history.is_same_as(&self.file.edition) {
            if self.file.has_new_schema && next.approved == Some(hash) {
                next.learn(hash, &self.profile, Approval::Reread);
            }
        } else if is_unreviewed {
            next.unreviewed = self.concerns();
        } else if next.approved == Some(hash) {
            next.unreviewed.clear();
        } else if is_empty_failure {
            // Later editions are compared with the last real table.
            next.learn(hash, &Profile::default(), Approval::Reviewed);
        } else {
            self.teach(&mut next);
        }
        next
    }

    /// Makes an accepted edition the one that the next is compared with.
    fn teach(&self, next: &mut FileContract) {
        let is_rewritten = self.file.rules.rewrites.is_some();
        let is_revert = !self.is_submitted && !is_rewritten;
        let is_other_format =
            self.file.edition.tables.is_empty() && self.content != ContentKind::EmptyList;
        // Going back disowns the editions in between.
        if is_revert || is_other_format {
            next.contract.forget_content();
            next.contract.forget_habits();
            next.is_table = false;
        }
        // A person's upload may be the correction that takes personal data out.
        if !self.options.submitter.is_unattended() && !self.is_held {
            next.contract.forget_personal_data();
        }

        let has_new_rules = self.file.rules.hides_more() && next.approved.is_some();
        let has_concerns = self.concerns().iter().any(|it| it.kind != ConcernKind::Redaction);
        let approval = if is_rewritten {
            Approval::Reread
        } else if has_concerns || has_new_rules {
            Approval::Reviewed
        } else {
            Approval::Automatic
        };
        next.learn(self.file.edition.file, &self.profile, approval);
        if self.history.is_next_file {
            next.contract.begin_next_file();
        }
    }
}
