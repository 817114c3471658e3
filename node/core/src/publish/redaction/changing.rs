//! Changes a file's redaction rules without a new upload.

use dela_protocol::id::EntityId;

use super::rules::StoredRules;
use super::{PlannedRules, lost_rules};
use crate::publish::{
    CommitError, EditionOptions, EditionPlan, EditionSource, PublishError, Publisher, in_language,
    refused,
};

impl Publisher {
    /// Plans the public edition of a file under changed rules. Returns `None` if it has none.
    #[doc(hidden)]
    pub async fn prepare_redaction(
        &self,
        options: EditionOptions,
    ) -> Result<Option<EditionPlan>, CommitError> {
        if self.planned_rules(&options).await?.after.is_lost {
            let hint = "replace the rules instead of adding to them: `dela redact --replace-rules`";
            return Err(refused(in_language(&lost_rules(), options.language), hint).into());
        }
        match Box::pin(self.prepare(EditionSource::Current, options)).await {
            Err(PublishError::NoFile(_)) => Ok(None),
            plan => Ok(Some(plan?)),
        }
    }

    /// Changes the rules for a file that is not shared yet, such as that of a new job. A name that
    /// the node does not know may be mistyped, and is refused unless it `is_meant`.
    #[doc(hidden)]
    pub async fn redact_future_file(
        &self,
        dataset: EntityId,
        options: EditionOptions,
        is_meant: bool,
    ) -> Result<StoredRules, PublishError> {
        let _lock = self.lock().await;
        let PlannedRules { before, after: rules, .. } = self.planned_rules(&options).await?;
        let EditionOptions { name, dry_run, .. } = options;
        self.blocking(move |this| {
            if this.own_files.signed(&dataset)?.iter().any(|file| file.name == name) {
                return Err(refused(format!("\"{name}\" was shared meanwhile"), "repeat the request"));
            }
            if !is_meant && before.are_unset() && !this.review.has_held_edition(&dataset, &name) {
                return Err(refused(
                    format!("the dataset has no file \"{name}\""),
                    "check the name; for a file that is not shared yet, add --future (?future=true)",
                ));
            }
            if !dry_run {
                this.redactor.save_rules(dataset, &name, &rules)?;
            }
            Ok(rules)
        })
        .await
    }
}
