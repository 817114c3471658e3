//! The effect on the model of going back to a backup or a snapshot.

use std::collections::{BTreeMap, BTreeSet};

use super::edition::EditionId;
use super::effects::kept_editions;
use super::state::{Access, Catalogue, File, Harvested, Job, Model, Reason, Secret, Store};

impl Model {
    pub(super) fn restore(&mut self, index: usize) {
        let is_alone = self.is_alone(index);
        let node = &mut self.nodes[index];
        let Some((catalogue, local)) = node.backup.clone() else { return };

        node.local = local;
        node.set_token_enabled(false);
        node.local.may_need_review = true;
        node.drop_held();
        node.may_need_person |= node.local.job.is_some() || node.local.source.is_some();
        let has_lost_folder = node.store == Store::Separate;
        if has_lost_folder {
            node.store = Store::Ordinary;
        }
        node.catalogue.return_removed_bytes_of(&catalogue);

        if is_alone {
            let replaced = std::mem::replace(&mut node.catalogue, catalogue);
            if !has_lost_folder {
                node.catalogue.keep_takedowns_of(&replaced, index);
            }
            if node.local.source.is_some() {
                node.catalogue.harvested = Harvested::Unknown;
            }
            let unread_export =
                node.export().filter(|export| Some(*export) != node.local.last_export);
            match (node.local.job, unread_export) {
                (None | Some(Job::Stopped), _) => {}
                (_, Some(export)) => node.local.job = Some(Job::Behind { export, is_due: false }),
                (_, None) => node.doubt_job(),
            }
            return;
        }

        node.local.job = node.local.job.map(|_| Job::Doubtful);
        self.is_fetching_back =
            !kept_editions(&node.catalogue).is_subset(&kept_editions(&catalogue));
        node.catalogue.keep_only_files_of(&catalogue);
    }
}

impl Catalogue {
    /// A removal that meets a backup's edition only moves it to the trash, unless it is personal data.
    fn return_removed_bytes_of(&mut self, backup: &Self) {
        let files = backup.datasets.iter().flat_map(|dataset| &dataset.files);
        for edition in files.flat_map(|file| file.editions.iter().chain(&file.trashed)) {
            if let Some(Secret { reason: reason @ Reason::Removed, .. }) =
                self.secrets.get_mut(edition)
            {
                *reason = Reason::Trashed;
            }
        }
    }

    /// Takes down again what was taken down in the folder that this backup replaces.
    fn keep_takedowns_of(&mut self, replaced: &Self, node: usize) {
        let removed =
            replaced.secrets.iter().filter(|(_, secret)| secret.reason >= Reason::Trashed);
        self.secrets.extend(removed.map(|(edition, secret)| (*edition, secret.clone())));

        for (dataset, later) in self.datasets.iter_mut().zip(&replaced.datasets) {
            // What was published again later is in the replaced store, so the backup's version is down.
            let is_withdrawn = dataset.is_listed() && later.withdrawals > dataset.withdrawals;
            let loses_files = later.restrictions > dataset.restrictions && !dataset.is_closed();
            if is_withdrawn {
                dataset.access = Access::Withdrawn;
            }

            for file in &mut dataset.files {
                let reason_of =
                    |edition: &EditionId| self.secrets.get(edition).map(|known| known.reason);
                file.editions.retain(|edition| reason_of(edition) < Some(Reason::Trashed));
                file.past.retain(|edition| reason_of(edition) < Some(Reason::Trashed));
                file.trashed.retain(|edition| reason_of(edition) < Some(Reason::Erased));

                let reason = if is_withdrawn { Reason::Closed } else { Reason::Trashed };
                for edition in file.past.iter().filter(|_| is_withdrawn || loses_files) {
                    let secret = Secret { reason, reached: BTreeSet::from([node]) };
                    self.secrets.entry(*edition).or_insert(secret);
                }
                if loses_files && !is_withdrawn && !file.editions.is_empty() {
                    file.trashed = std::mem::take(&mut file.editions);
                    file.trashed_name.clone_from(&file.name);
                    file.past.clear();
                }
            }
        }
    }

    /// Leaves in the trash what a restored backup had, in public or in its own trash, and what nobody
    /// has erased since. Peers return only the public files.
    fn keep_only_files_of(&mut self, backup: &Self) {
        let reason_of = |edition: &EditionId| self.secrets.get(edition).map(|secret| secret.reason);
        let mut closed_editions = Vec::new();

        for (dataset, saved) in self.datasets.iter_mut().zip(&backup.datasets) {
            let was_closed_since = dataset.is_closed() && dataset != saved;
            for (file, saved) in dataset.files.iter_mut().zip(&saved.files) {
                if file.trashed != saved.trashed {
                    file.restore_trash_from(saved, &self.secrets);
                }
                if was_closed_since {
                    file.editions.clone_from(&saved.editions);
                    file.editions.retain(|edition| reason_of(edition) < Some(Reason::Trashed));
                    file.past = file.editions.iter().copied().collect();
                    closed_editions.extend(file.editions.iter().copied());
                }
                // Only a public file tells its new name.
                if was_closed_since || file.editions.is_empty() {
                    file.name.clone_from(&saved.name);
                }
            }
        }

        for edition in closed_editions {
            self.secrets.entry(edition).and_modify(|secret| secret.reason = Reason::Closed);
        }
    }
}

impl File {
    /// Replaces the trashed editions with the backup's, except those that have left the trash since.
    fn restore_trash_from(&mut self, saved: &Self, secrets: &BTreeMap<EditionId, Secret>) {
        let was_public = self.trashed.iter().any(|edition| saved.editions.contains(edition));
        let (saved_editions, saved_name) = if was_public {
            (&saved.editions, &saved.name)
        } else {
            (&saved.trashed, &saved.trashed_name)
        };
        let is_still_in_trash = saved_editions.iter().any(|edition| self.trashed.contains(edition));
        let is_only_trashed = |edition: &EditionId| {
            secrets.get(edition).is_some_and(|secret| secret.reason == Reason::Trashed)
        };

        self.trashed.clone_from(saved_editions);
        self.trashed.retain(|edition| is_still_in_trash && is_only_trashed(edition));
        self.trashed_name.clone_from(saved_name);
    }
}
