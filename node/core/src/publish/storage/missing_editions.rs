//! Protects uploaded editions that this node lacks, as after a restore, when their dataset is
//! withdrawn or restricted.
//!
//! Other nodes delete their replicas then, and those may be the only copies. The publication is
//! therefore refused while the editions can be expected back, and warns of those that cannot.

use std::time::Duration;

use dela_catalogue::language::Language;
use dela_dataset::Supplier;
use dela_os::clock::now;
use dela_os::data_folder::restore_point::RestorePoint;
use dela_protocol::api::Finding;
use dela_protocol::id::{EntityId, FileId};

use super::own_files::{OwnFiles, RecoveryState};
use crate::control::command::PublishRefused;
use crate::publish::editions::file_warnings;
use crate::publish::{PublishError, Publisher};

/// How long after a restore a failed fetch is not final. The node has yet to find the holders.
const EXPECTED_AFTER_RESTORE: Duration = Duration::from_secs(60 * 60);

impl Publisher {
    /// Returns a warning for each of these datasets that has editions which cannot reach the trash.
    pub(in crate::publish) async fn missing_warnings(
        &self,
        datasets: Vec<EntityId>,
        language: Language,
    ) -> Result<Vec<Finding>, PublishError> {
        self.blocking(move |this| {
            let mut warnings = Vec::new();
            for dataset in datasets {
                let missing = this.own_files.missing_editions(&dataset)?;
                let mut names: Vec<String> = missing.into_iter().map(|(name, _)| name).collect();
                names.dedup();
                if !names.is_empty() {
                    warnings.push(file_warnings::not_trashed(dataset, &names, language));
                }
            }
            Ok(warnings)
        })
        .await
    }
}

impl OwnFiles {
    /// Returns the uploaded editions of a public dataset that are not on the disk, with their names.
    fn missing_editions(&self, dataset: &EntityId) -> Result<Vec<(String, FileId)>, PublishError> {
        let mut missing = Vec::new();
        for file in self.state(*dataset)?.public_files() {
            for edition in file.editions.iter().filter(|edition| edition.supplier != Supplier::Link)
            {
                if self.files.find(&edition.hash).is_none() {
                    missing.push((file.name.clone(), edition.hash));
                }
            }
        }
        Ok(missing)
    }

    /// Fails if another node may still return one of a dataset's missing editions.
    pub(in crate::publish) fn refuse_while_fetching(
        &self,
        dataset: &EntityId,
    ) -> Result<(), PublishError> {
        let missing = self.missing_editions(dataset)?;
        let reader = self.index.reader();
        let is_alone =
            || self.index.driver_status().peers.is_empty() && reader.catalogues().len() <= 1;
        if missing.is_empty() || is_alone() {
            return Ok(());
        }

        // Just after a restore, an edition is still expected even if an attempt to fetch it has
        // failed.
        let restore = RestorePoint::read(reader.removals().data_folder())?;
        let is_just_restored = restore.is_some_and(|RestorePoint { restored_at, .. }| {
            (restored_at..restored_at.after(EXPECTED_AFTER_RESTORE)).contains(&now())
        });

        let damage = self.damage();
        for (name, hash) in missing {
            match damage.recovery_of(&hash) {
                RecoveryState::InProgress => {}
                RecoveryState::Failed(_) if is_just_restored => {}
                RecoveryState::Failed(_) | RecoveryState::Off => continue,
            }
            damage.track([hash]);
            damage.report(&hash);
            let reason = format!(
                "\"{name}\" in dataset {dataset} is being fetched back from other nodes, which \
                 would delete what may be its only copy; try again shortly, or give the edition up \
                 with `dela put --remove --edition {hash}`"
            );
            return Err(PublishRefused::Recovering { reason }.into());
        }
        Ok(())
    }
}
