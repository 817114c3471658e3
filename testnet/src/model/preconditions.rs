//! Decides which operations a state allows.
//!
//! Invariant: the manual determines the result of every allowed operation. One whose result would
//! depend on timing, or on data that no node has any more, is not allowed.

use super::edition::Shape;
use super::operation::{Kind, Operation};
use super::state::{
    Access, Catalogue, Dataset, Disk, File, HUB, Held, Job, Model, Node, Process, Rules,
    SPARED_MAX, SavedAs, Source, Standing, Store,
};

/// The most submissions in a run at one node. It accepts five from one network.
const SUBMISSIONS_MAX: usize = 4;

impl Model {
    /// Returns whether an operation can be applied.
    pub fn allows(&self, operation: Operation) -> bool {
        let Some(node) = self.nodes.get(operation.node) else { return false };
        if let Some(is_allowed) = self.allows_listing(operation) {
            return is_allowed;
        }

        let is_usable = node.is_running() && node.standing != Standing::Revoked;
        let has_space = node.disk == Disk::Ample;
        let is_usable_with_space = is_usable && has_space;
        let dataset = &node.catalogue.datasets[operation.dataset];
        let file = &dataset.files[operation.file];

        match operation.kind {
            Kind::Settle => true,
            Kind::Start => !node.is_running(),
            // Which editions had returned by then would depend on timing.
            Kind::Stop | Kind::Kill | Kind::LowDisk | Kind::FullDisk if self.is_fetching_back => {
                false
            }
            Kind::Stop | Kind::Kill => node.is_running(),
            Kind::LowDisk | Kind::FullDisk | Kind::DamageCaches => is_usable_with_space,
            Kind::FreeDisk => !has_space,
            Kind::SeparateStore | Kind::NoSwap => {
                is_usable_with_space && node.store == Store::Ordinary
            }
            Kind::DamageJob => is_usable_with_space && node.local.job == Some(Job::Active),
            Kind::DamageHeld => {
                is_usable_with_space && matches!(node.local.held, Some(Held::Waiting(_)))
            }
            Kind::DamageState => {
                let has_files = dataset.files.iter().any(|file| !file.editions.is_empty());
                is_usable_with_space
                    && self.is_calm()
                    && dataset.access == Access::Public
                    && has_files
            }
            Kind::DamageSource => is_usable_with_space && node.local.source == Some(Source::Intact),
            Kind::Ask => is_usable_with_space && node.local.submissions.len() < SUBMISSIONS_MAX,
            Kind::RenameAgency => self.is_calm() && node.standing == Standing::Member,
            Kind::NextHour => self.is_calm(),
            Kind::Rehearse => node.backup.is_some() && node.saved_as == SavedAs::Backup,
            Kind::HandOver => self.is_calm() && self.allows_handover(operation),
            Kind::HandOverSpecification => self.is_calm() && self.allows_new_author(),
            Kind::NextMonth | Kind::CloseMonth | Kind::WrongMonth => {
                self.is_calm() && !self.has_changed_month
            }
            Kind::WrongYear | Kind::BackUpAhead => self.is_calm() && is_usable,
            Kind::Restore
            | Kind::Suspend
            | Kind::Readmit
            | Kind::Revoke
            | Kind::Resign
            | Kind::Rejoin
            | Kind::Move => self.is_calm() && self.allows_restore_or_membership_change(operation),
            // Both a closed dataset and a removal have put a file of this name into the trash.
            Kind::Remove if dataset.is_closed() && !file.trashed.is_empty() => false,
            Kind::Remove | Kind::Erase => {
                let erases_trash = operation.kind == Kind::Erase && !file.trashed.is_empty();
                is_usable && (erases_trash || !file.editions.is_empty())
            }
            Kind::EraseTrashed => is_usable && !file.trashed.is_empty(),
            Kind::Snapshot | Kind::SnapshotMemory | Kind::RollBack => {
                self.allows_snapshot(operation)
            }
            Kind::AddToken => is_usable_with_space && node.local.token.is_none(),
            Kind::RevokeToken => is_usable && node.local.token.is_some(),
            Kind::EnableToken => {
                is_usable_with_space && node.local.token.is_some_and(|token| !token.is_enabled)
            }
            // Each new edition would be held, and the model holds only those of the job.
            kind if dataset.lacks_rules && needs_rules(kind) => false,
            _ => is_usable && self.can_publish(operation) && self.allows_publishing(operation),
        }
    }

    fn can_publish(&self, operation: Operation) -> bool {
        let node = &self.nodes[operation.node];
        let is_tried_without_space =
            matches!(operation.kind, Kind::Upload | Kind::Restrict | Kind::Withdraw);
        match node.disk {
            Disk::Full => is_tried_without_space && node.process == Process::Confirmed,
            _ => node.process == Process::Confirmed || self.can_confirm(operation.node),
        }
    }

    /// Only a peer with newer records can show a node that it has returned to a snapshot.
    fn allows_snapshot(&self, operation: Operation) -> bool {
        let node = &self.nodes[operation.node];
        let has_all_peers = !self.is_alone(operation.node)
            && self.is_calm()
            && self.nodes.iter().all(|node| node.standing == Standing::Member);
        let suits_kind = match operation.kind {
            Kind::RollBack => {
                let saved = node.backup.as_ref().map(|(catalogue, _)| catalogue);
                node.saved_as != SavedAs::Backup
                    && saved
                        .is_some_and(|saved| signed_facts(saved) != signed_facts(&node.catalogue))
            }
            // A frozen hub would keep the port that its leaves connect to.
            Kind::SnapshotMemory => operation.node != HUB,
            _ => true,
        };
        has_all_peers && suits_kind && node.store == Store::Ordinary
    }

    fn allows_handover(&self, operation: Operation) -> bool {
        let parties = [
            (operation.node, Access::Public),
            (self.successor(operation.node), Access::Unpublished),
        ];
        parties.into_iter().all(|(index, access)| {
            let node = &self.nodes[index];
            let dataset = &node.catalogue.datasets[operation.dataset];
            node.standing == Standing::Member && dataset.access == access && !has_trash(dataset)
        })
    }

    fn allows_new_author(&self) -> bool {
        let parties = [self.author, self.successor(self.author)];
        self.nodes.len() > 1
            && parties.iter().all(|node| self.nodes[*node].standing == Standing::Member)
    }

    /// Decides on restores and on changes of membership.
    fn allows_restore_or_membership_change(&self, operation: Operation) -> bool {
        let node = &self.nodes[operation.node];
        // The hub keeps one member as its peer, since it could otherwise not publish after a start.
        let is_spare_leaf = operation.node != HUB
            && (1..self.nodes.len()).any(|other| {
                other != operation.node && self.nodes[other].standing == Standing::Member
            });
        match (operation.kind, node.standing) {
            (Kind::Restore, Standing::Member | Standing::Moved) => {
                node.backup.is_some() && node.saved_as == SavedAs::Backup
            }
            (Kind::Move, Standing::Member) => is_spare_leaf || self.nodes.len() == 1,
            (Kind::Suspend | Kind::Revoke | Kind::Resign, Standing::Member) => is_spare_leaf,
            (Kind::Rejoin, Standing::Revoked) => node.has_resigned,
            (Kind::Readmit | Kind::Revoke, Standing::Suspended) => true,
            _ => false,
        }
    }

    fn allows_publishing(&self, operation: Operation) -> bool {
        let node = &self.nodes[operation.node];
        let dataset = &node.catalogue.datasets[operation.dataset];
        let file = &dataset.files[operation.file];
        let is_public = dataset.access == Access::Public;
        let is_job_file = operation.dataset == 0 && operation.file == 0;
        let is_job_behind = is_job_file && matches!(node.local.job, Some(Job::Behind { .. }));
        let is_job_busy = is_job_behind || (is_job_file && node.local.held.is_some());
        let has_source = node.local.source == Some(Source::Intact);

        match operation.kind {
            Kind::Publish => dataset.access == Access::Unpublished,
            Kind::Edit | Kind::Restrict => is_public,
            Kind::Join => is_public && !dataset.is_one_table,
            Kind::Split => is_public && dataset.is_one_table,
            Kind::Date => {
                let has_all_files = dataset.files.iter().all(|file| !file.editions.is_empty());
                is_public && dataset.is_one_table && has_all_files
            }
            Kind::Withdraw | Kind::Patch => dataset.is_listed(),
            Kind::Nightly => dataset.is_listed() && !is_job_busy,
            Kind::Reopen | Kind::ReopenWhole => dataset.is_closed(),
            Kind::EmptyTrash => node.catalogue.datasets.iter().any(has_trash),
            Kind::Upload => is_public && !is_job_behind,
            Kind::Rename => is_public && !is_job_behind && !file.editions.is_empty(),
            Kind::UploadPage => is_public && !is_job_busy && !node.catalogue.secrets.is_empty(),
            Kind::Expire => is_public && !is_job_busy && !file.editions.is_empty(),
            Kind::Keep => is_public && !is_job_behind && can_spare_newest(node, file),
            Kind::StopKeeping => is_public && !node.spared_in(file).is_empty(),
            Kind::Trash => is_public && !file.editions.is_empty() && file.trashed.is_empty(),
            Kind::Untrash => {
                // A later rule would rewrite the file.
                let has_same_rules = node.rules != Rules::Extended;
                is_public
                    && !is_job_busy
                    && has_same_rules
                    && file.editions.is_empty()
                    && !file.trashed.is_empty()
            }
            Kind::Revert | Kind::EraseEdition => {
                is_public && !is_job_busy && file.editions.len() > 1
            }
            Kind::Redact => {
                let is_unused =
                    self.editions.iter().all(|edition| edition.publisher != operation.node);
                is_public && is_unused && !node.redacts() && node.backup.is_none()
            }
            Kind::MaskMore => {
                node.rules == Rules::First
                    && node.standing == Standing::Member
                    && is_public
                    && self.is_calm()
                    && self.has_whole_job_file(node)
            }
            // An edition without a period would be held, which the model does only for its shape.
            Kind::Run if dataset.has_calendar && !file.has_period => false,
            Kind::Run => is_public && node.local.job != Some(Job::Damaged),
            // A contract learns that a table often shrinks.
            Kind::RunShort if node.accepted_holds > 1 => false,
            Kind::RunShort | Kind::RunDoubled | Kind::RunPrivate => self.has_whole_job_file(node),
            Kind::RunMissing | Kind::Repoint => has_working_job(node),
            Kind::BackUpDuringRun => has_working_job(node) && !node.is_damaged() && !file.is_chosen,
            Kind::Accept => matches!(node.local.held, Some(Held::Waiting(edition))
                if self.editions[edition].shape == Shape::Short),
            Kind::Discard => matches!(node.local.held, Some(Held::Waiting(_))),
            Kind::Harvest => has_source || node.local.source.is_none(),
            Kind::DropSource => has_source,
            Kind::BackUp | Kind::PostNotice => true,
            Kind::WithdrawNotice => node.catalogue.notice.is_some(),
            Kind::Rotate => node.standing != Standing::Suspended,
            _ => false,
        }
    }

    fn has_whole_job_file(&self, node: &Node) -> bool {
        let newest = node.job_file().editions.last();
        has_working_job(node) && newest.is_some_and(|id| self.editions[*id].shape == Shape::Whole)
    }
}

/// Returns whether the result of an operation depends on the dataset's redaction rules.
fn needs_rules(kind: Kind) -> bool {
    let adds_edition =
        matches!(kind, Kind::Upload | Kind::UploadPage | Kind::Nightly | Kind::Expire | Kind::Run);
    adds_edition || matches!(kind, Kind::Redact | Kind::Rename | Kind::Untrash)
}

/// Returns whether a person can keep a file's newest edition from expiring.
fn can_spare_newest(node: &Node, file: &File) -> bool {
    let Some(newest) = file.editions.last() else { return false };
    let has_room = node.spared_in(file).len() < SPARED_MAX;
    has_room && !node.local.spared.contains(newest)
}

fn has_working_job(node: &Node) -> bool {
    node.local.job == Some(Job::Active) && node.local.held.is_none()
}

/// Returns some of the facts that cannot change without a new signed record.
fn signed_facts(catalogue: &Catalogue) -> impl PartialEq {
    let datasets = catalogue.datasets.each_ref().map(|dataset| (dataset.access, dataset.title));
    (datasets, catalogue.newest_editions())
}

fn has_trash(dataset: &Dataset) -> bool {
    dataset.access == Access::HandedOver
        || dataset.files.iter().any(|file| !file.trashed.is_empty())
        || (dataset.is_closed() && dataset.files.iter().any(|file| !file.editions.is_empty()))
}
