//! Keeps chosen editions of a file from expiring, so that their citations last.

use dela_dataset::Event;
use dela_protocol::id::{EntityId, FileId};

use crate::publish::{PublishError, Publisher, refused};

impl Publisher {
    /// Keeps a public edition from expiring, or stops keeping it. Nothing is signed.
    #[doc(hidden)]
    pub async fn keep_edition(
        &self,
        dataset: EntityId,
        name: String,
        hash: FileId,
        is_kept: bool,
    ) -> Result<(), PublishError> {
        // An upload that is being published could let the edition expire meanwhile.
        let locked = self.lock_for_publishing().await?;
        self.blocking(move |this| {
            let _locked = locked;
            this.refuse_listed(&dataset)?;
            this.own_files.follow(dataset)?;

            let file = this.own_files.signed_file(dataset, &name)?;
            let reveals_redacted_data = is_kept
                && this.redactor.revealing_after(dataset, &name, &file, None)?.contains(&hash);
            if reveals_redacted_data {
                return Err(refused(
                    format!("this edition of \"{name}\" may show what the newest one hides"),
                    "keep a later edition, or remove this one",
                ));
            }
            this.own_files.note(dataset, Event::Keep { name, hash, is_kept })
        })
        .await
    }

    /// Returns the kept editions of a dataset, each with the name of its file. It reads the disk.
    #[doc(hidden)]
    pub fn kept_editions(&self, dataset: EntityId) -> Result<Vec<(String, FileId)>, PublishError> {
        let state = self.own_files.state(dataset)?;
        let kept = state
            .public_files()
            .flat_map(|file| file.kept.iter().map(|hash| (file.name.clone(), *hash)));
        Ok(kept.collect())
    }
}
