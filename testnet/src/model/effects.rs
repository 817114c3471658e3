//! The effect of each operation on the model, as the manual describes it.

use std::collections::BTreeSet;

use super::edition::{Edition, EditionId, Shape};
use super::operation::{DATASETS, FILES, Kind, Operation};
use super::state::{
    Access, Catalogue, Disk, EDITIONS_KEPT, File, HUB, Harvested, Held, Job, Model, Node, Process,
    Reason, Rules, SavedAs, Secret, Source, Standing, Store, Token,
};

impl Model {
    /// Applies an operation that the model allows and the node has acknowledged.
    pub fn apply(&mut self, operation: Operation) {
        if operation.kind.settles_first() {
            self.spread();
        }
        let before = self.nodes.clone();
        self.serial += 1;
        self.apply_to_datasets(operation);
        self.apply_to_files(operation);
        self.apply_to_job(operation);
        self.apply_to_node(operation);
        self.apply_to_saved_state(operation);
        self.apply_to_federation(operation);
        self.apply_to_listing(operation);
        self.forget_withdrawals(operation);
        for (index, before) in before.iter().enumerate() {
            self.note_changes(index, before, operation.kind);
        }
    }

    /// Records that a restored job has published the edition in its export.
    pub fn catch_up(&mut self, node: usize) {
        if let Some(Job::Behind { export, .. }) = self.nodes[node].local.job {
            self.make_newest_edition(Operation::new(Kind::Run, [node, 0, 0]), export, false);
            self.nodes[node].local.job = Some(Job::Doubtful);
        }
    }

    fn forget_withdrawals(&mut self, Operation { kind, node, .. }: Operation) {
        for (node_index, agency) in self.nodes.iter().enumerate() {
            let forgets = matches!(kind, Kind::WrongYear | Kind::BackUpAhead)
                || (kind == Kind::Move && node_index == node);
            for (dataset_index, state) in agency.catalogue.datasets.iter().enumerate() {
                if state.is_listed() {
                    self.forgotten.remove(&(node_index, dataset_index));
                } else if forgets {
                    self.forgotten.insert((node_index, dataset_index));
                }
            }
        }
    }

    fn note_changes(&mut self, index: usize, before: &Node, kind: Kind) {
        let node = &mut self.nodes[index];
        // A removal or a mask overrides keeping, but a closed dataset returns with its kept editions.
        let remaining = kept_editions(&node.catalogue);
        node.local.spared.retain(|edition| remaining.contains(edition));

        let has_new_records = node.catalogue.datasets != before.catalogue.datasets
            || node.catalogue.harvested != before.catalogue.harvested
            || node.catalogue.notice != before.catalogue.notice;
        if has_new_records {
            node.current_at = BTreeSet::from([index]);
        }
        // No other node holds replicas of the hub's files, so a restore would lose the later ones.
        let has_new_edition =
            !kept_editions(&node.catalogue).is_subset(&kept_editions(&before.catalogue));
        let is_hub = index == HUB && self.nodes.len() > 1;
        let has_gone_back = matches!(kind, Kind::Restore | Kind::RollBack);
        if is_hub && has_new_edition && !has_gone_back {
            self.nodes[index].backup = None;
        }
    }

    fn apply_to_datasets(&mut self, operation: Operation) {
        let node = &mut self.nodes[operation.node];
        let dataset = &mut node.catalogue.datasets[operation.dataset];
        match operation.kind {
            Kind::Publish | Kind::Edit | Kind::Reopen | Kind::ReopenWhole => {
                dataset.access = Access::Public;
                dataset.title = self.serial;
                node.catalogue.secrets.retain(|id, secret| {
                    secret.reason != Reason::Closed
                        || self.editions[*id].dataset != operation.dataset
                });
            }
            Kind::Patch | Kind::Nightly => dataset.title = self.serial,
            Kind::Join => dataset.is_one_table = true,
            Kind::Split => (dataset.is_one_table, dataset.has_calendar) = (false, false),
            Kind::Date => {
                dataset.has_calendar = true;
                dataset.files.iter_mut().for_each(|file| file.has_period = true);
            }
            Kind::HandOver => self.hand_over(operation),
            Kind::Restrict | Kind::Withdraw => {
                let is_restricted = operation.kind == Kind::Restrict;
                dataset.access = if is_restricted { Access::Restricted } else { Access::Withdrawn };
                dataset.restrictions += usize::from(is_restricted);
                dataset.withdrawals += usize::from(!is_restricted);
                for file in 0..FILES.len() {
                    let target = Operation { file, ..operation };
                    let past = self.file_mut(target).past.clone();
                    self.make_secret(target, &past, Reason::Closed);
                }
            }
            Kind::EmptyTrash => {
                let files =
                    node.catalogue.datasets.iter_mut().flat_map(|dataset| &mut dataset.files);
                files.for_each(|file| file.trashed.clear());
                self.empty_trash_of_closed_datasets(operation);
            }
            Kind::Harvest => {
                node.local.source = Some(Source::Intact);
                node.catalogue.harvested = Harvested::Listed(self.serial);
            }
            Kind::DropSource => {
                node.local.source = None;
                node.catalogue.harvested = Harvested::Dropped;
            }
            Kind::Ask => node.local.submissions.push(self.serial),
            Kind::PostNotice => {
                node.catalogue.notice = Some(self.serial);
                self.has_notices = true;
            }
            Kind::WithdrawNotice => node.catalogue.notice = None,
            _ => {}
        }
    }

    fn empty_trash_of_closed_datasets(&mut self, operation: Operation) {
        for dataset in 0..DATASETS.len() {
            if self.nodes[operation.node].catalogue.datasets[dataset].is_closed() {
                for file in 0..FILES.len() {
                    self.empty_trash(Operation { dataset, file, ..operation });
                }
            }
        }
    }

    fn hand_over(&mut self, operation: Operation) {
        let successor = self.successor(operation.node);
        let is_redacted = operation.dataset == 0 && self.nodes[operation.node].redacts();
        let original = &mut self.nodes[operation.node].catalogue.datasets[operation.dataset];
        let mut copy = original.clone();
        copy.origin.get_or_insert(operation.node);
        copy.lacks_rules |= is_redacted;
        original.access = Access::HandedOver;
        for (file, original_file) in copy.files.iter_mut().zip(&mut original.files) {
            file.past = original_file.editions.drain(..).collect();
            file.is_chosen = true;
            file.is_corrected = !file.editions.is_empty();
            for edition in &file.editions {
                self.editions[*edition].publisher = successor;
            }
        }
        self.nodes[successor].catalogue.datasets[operation.dataset] = copy;
        self.nodes[successor].local.may_need_review = true;
        self.make_secret(operation, &BTreeSet::new(), Reason::Closed);
    }

    fn apply_to_files(&mut self, operation: Operation) {
        let access = self.nodes[operation.node].catalogue.datasets[operation.dataset].access;
        match operation.kind {
            Kind::Nightly if access == Access::Restricted => {
                let edition = self.make_edition(operation, Shape::Whole);
                self.keep_private(operation.node, edition, Reason::Unpublished);
            }
            Kind::Upload | Kind::Rename | Kind::Nightly => {
                if operation.kind == Kind::Rename {
                    self.file_mut(operation).name =
                        format!("{}-{}.csv", FILES[operation.file], self.serial);
                }
                let edition = self.make_edition(operation, Shape::Whole);
                self.make_newest_edition(operation, edition, true);
                self.file_mut(operation).is_corrected = true;
            }
            Kind::UploadPage => {
                let edition = self.make_edition(operation, Shape::Page);
                self.keep_private(operation.node, edition, Reason::Unpublished);
            }
            Kind::Revert => {
                let editions = &mut self.file_mut(operation).editions;
                let previous = editions.remove(editions.len() - 2);
                self.make_newest_edition(operation, previous, true);
            }
            Kind::Expire => {
                for _ in 0..EDITIONS_KEPT {
                    let edition = self.make_edition(operation, Shape::Whole);
                    self.make_newest_edition(operation, edition, true);
                }
            }
            Kind::Keep => {
                let newest = self.file_mut(operation).editions.last().copied();
                self.nodes[operation.node].local.spared.extend(newest);
            }
            Kind::StopKeeping => {
                let file = self.file_mut(operation).clone();
                let node = &mut self.nodes[operation.node];
                node.local.spared.remove(&node.spared_in(&file)[0]);
            }
            Kind::Remove => self.remove(operation, Reason::Removed),
            Kind::Trash => {
                let file = self.file_mut(operation);
                file.trashed.clone_from(&file.editions);
                file.trashed_name.clone_from(&file.name);
                self.remove(operation, Reason::Trashed);
            }
            Kind::Untrash => {
                for edition in std::mem::take(&mut self.file_mut(operation).trashed) {
                    self.nodes[operation.node].catalogue.secrets.remove(&edition);
                    self.make_newest_edition(operation, edition, true);
                }
            }
            Kind::Erase => self.erase(operation),
            Kind::EraseTrashed => self.erase_trashed(operation),
            Kind::EraseEdition => {
                let file = self.file_mut(operation);
                let newest = BTreeSet::from_iter(file.editions.pop());
                file.past.retain(|edition| !newest.contains(edition));
                file.is_chosen = true;
                self.make_secret(operation, &newest, Reason::Erased);
            }
            _ => {}
        }
    }

    fn apply_to_job(&mut self, operation: Operation) {
        let index = operation.node;
        match operation.kind {
            Kind::Run | Kind::BackUpDuringRun => {
                if operation.kind == Kind::BackUpDuringRun {
                    self.back_up(index, SavedAs::Backup);
                }
                self.run_job(index);
            }
            Kind::Repoint => {
                let old = self.write_export(index, Shape::Whole);
                self.keep_private(index, old, Reason::Overruled);
                self.nodes[index].exports.push(None);
                self.run_job(index);
                // Without a peer, a restored node cannot know that its job is outdated.
                if self.is_alone(index) {
                    self.nodes[index].backup = None;
                }
            }
            Kind::RunShort | Kind::RunDoubled | Kind::RunPrivate => {
                let shape = match operation.kind {
                    Kind::RunShort => Shape::Short,
                    Kind::RunDoubled => Shape::Doubled,
                    _ => Shape::Private,
                };
                let edition = self.write_export(index, shape);
                self.keep_private(index, edition, Reason::Unpublished);
                self.file_mut(operation).past.insert(edition);
                self.nodes[index].local.held = Some(Held::Waiting(edition));
            }
            Kind::RunMissing => {
                let node = &mut self.nodes[index];
                node.exports.pop();
                node.exports.push(None);
                node.local.job = Some(Job::Failing);
            }
            Kind::Accept => {
                if let Some(Held::Waiting(edition)) = self.nodes[index].local.held {
                    self.nodes[index].catalogue.secrets.remove(&edition);
                    self.nodes[index].accepted_holds += 1;
                    self.make_newest_edition(operation, edition, true);
                }
            }
            Kind::Redact => self.nodes[index].rules = Rules::First,
            Kind::MaskMore => self.mask_more(index),
            Kind::Discard => self.nodes[index].drop_held(),
            Kind::NextHour | Kind::NextMonth | Kind::CloseMonth => {
                (0..self.nodes.len()).for_each(|node| self.run_on_schedule(node));
            }
            _ => {}
        }
    }

    fn apply_to_node(&mut self, operation: Operation) {
        let index = operation.node;
        let node = &mut self.nodes[index];
        match operation.kind {
            Kind::Stop | Kind::Kill => node.process = Process::Stopped,
            Kind::LowDisk => node.disk = Disk::Low,
            Kind::FullDisk => node.disk = Disk::Full,
            Kind::FreeDisk => node.disk = Disk::Ample,
            Kind::SeparateStore => node.store = Store::Separate,
            Kind::NoSwap => node.store = Store::WithoutSwap,
            Kind::DamageJob => node.local.job = Some(Job::Damaged),
            Kind::DamageHeld => node.local.held = Some(Held::Damaged),
            Kind::DamageSource => node.local.source = Some(Source::Damaged),
            Kind::Rotate => {
                node.backup = None;
                node.may_need_person = true;
            }
            Kind::AddToken => {
                node.local.token = Some(Token { serial: self.serial, is_enabled: true });
            }
            Kind::RevokeToken => node.local.token = None,
            Kind::EnableToken => node.set_token_enabled(true),
            _ => {}
        }

        if operation.kind.restarts() {
            self.nodes[index].process = Process::Started;
        }

        // Records of others that were not flushed may be lost.
        let loses_writes = operation.kind == Kind::Kill
            || (operation.kind == Kind::Stop && self.nodes[index].disk == Disk::Full);
        if loses_writes {
            self.lose_unflushed_records(index);
        }
    }

    fn lose_unflushed_records(&mut self, index: usize) {
        for publisher in (0..self.nodes.len()).filter(|publisher| *publisher != index) {
            let agency = &mut self.nodes[publisher];
            agency.current_at.remove(&index);

            let secrets = agency.catalogue.secrets.values_mut();
            for secret in secrets.filter(|secret| secret.reason >= Reason::Superseded) {
                secret.reached.remove(&index);
            }
        }
    }

    fn apply_to_saved_state(&mut self, Operation { kind, node, .. }: Operation) {
        match kind {
            Kind::BackUp => self.back_up(node, SavedAs::Backup),
            Kind::Snapshot => self.back_up(node, SavedAs::Snapshot),
            Kind::SnapshotMemory => self.back_up(node, SavedAs::SnapshotWithMemory),
            Kind::Restore | Kind::RollBack => self.restore(node),
            _ => {}
        }

        // A frozen process can continue only once, and has its old clock and settings.
        let ends_process = matches!(kind, Kind::RollBack | Kind::RenameAgency);
        for (index, agency) in self.nodes.iter_mut().enumerate() {
            let is_outdated = kind.shifts_clock() || (ends_process && index == node);
            if is_outdated && agency.saved_as == SavedAs::SnapshotWithMemory {
                agency.backup = None;
            }
        }
    }

    fn apply_to_federation(&mut self, operation: Operation) {
        let is_single = self.nodes.len() == 1;
        let is_kept = self.disposition() == "keep";
        let node = &mut self.nodes[operation.node];
        match operation.kind {
            Kind::Settle => self.spread(),
            Kind::Suspend => node.freeze(Standing::Suspended),
            Kind::Readmit => node.standing = Standing::Member,
            Kind::Revoke => {
                node.is_kept = is_kept && node.standing == Standing::Member;
                node.standing = Standing::Revoked;
                if !is_kept {
                    self.replace_author(operation.node);
                }
            }
            Kind::Resign => {
                node.standing = Standing::Revoked;
                node.has_resigned = true;
                self.replace_author(operation.node);
            }
            Kind::Rejoin => {
                node.standing = Standing::Member;
                node.has_resigned = false;
                node.current_at = BTreeSet::from([operation.node]);
            }
            Kind::HandOverSpecification => self.author = self.successor(self.author),
            Kind::Move => {
                node.backup = None;
                if !is_single {
                    node.freeze(Standing::Moved);
                }
            }
            Kind::NextMonth | Kind::CloseMonth => self.end_month(),
            _ => {}
        }
    }

    /// Records how many datasets each agency has at the end of the month.
    fn end_month(&mut self) {
        self.has_changed_month = true;
        for index in 0..self.nodes.len() {
            let claimed = self.claimed_datasets(index);
            let catalogue = &mut self.nodes[index].catalogue;
            let listed = catalogue.datasets.iter().filter(|dataset| dataset.is_listed()).count();

            catalogue.last_month = match catalogue.harvested {
                Harvested::Never | Harvested::Dropped => Some(claimed + listed),
                Harvested::Listed(_) => Some(claimed + listed + 1),
                Harvested::Unknown => None,
            };
        }
    }

    /// Gives the hub the specification of an agency that leaves.
    const fn replace_author(&mut self, leaver: usize) {
        if self.author == leaver {
            self.author = HUB;
        }
    }

    fn file_mut(&mut self, target: Operation) -> &mut File {
        &mut self.nodes[target.node].catalogue.datasets[target.dataset].files[target.file]
    }

    fn make_edition(&mut self, target: Operation, shape: Shape) -> EditionId {
        let id = self.editions.len();
        let name = self.file_mut(target).name.clone();
        let Operation { node: publisher, dataset, file, .. } = target;
        let is_redacted = self.nodes[publisher].redacts() && dataset == 0;
        let masks_more = is_redacted && self.nodes[publisher].rules == Rules::Extended;
        let edition =
            Edition { id, shape, publisher, dataset, file, name, is_redacted, masks_more };
        self.editions.push(edition);
        id
    }

    /// Makes an edition the newest of its file, which supersedes a held one.
    fn make_newest_edition(&mut self, target: Operation, edition: EditionId, is_chosen: bool) {
        // Every edition has other rows, so a redacted file keeps only its newest in public.
        if self.editions[edition].is_redacted {
            for earlier in std::mem::take(&mut self.file_mut(target).editions) {
                let secret =
                    Secret { reason: Reason::Superseded, reached: BTreeSet::from([target.node]) };
                self.nodes[target.node].catalogue.secrets.insert(earlier, secret);
            }
        }

        let spared = self.nodes[target.node].local.spared.clone();
        let file = self.file_mut(target);
        file.is_chosen = is_chosen;
        file.is_corrected = false;
        file.past.insert(edition);
        file.editions.push(edition);
        if file.editions.len() > EDITIONS_KEPT
            && let Some(oldest) = file.editions.iter().position(|id| !spared.contains(id))
        {
            file.editions.remove(oldest);
        }
        if is_job_file(target) {
            self.nodes[target.node].drop_held();
            self.nodes[target.node].local.may_need_review = is_chosen;
        }
    }

    /// The rewritten editions keep their markers and their sums, and so their ids.
    fn mask_more(&mut self, index: usize) {
        let node = &mut self.nodes[index];
        node.rules = Rules::Extended;
        node.current_at = BTreeSet::from([index]);
        let rewritten = node.catalogue.datasets[0].files.iter().flat_map(|file| &file.editions);
        for edition in rewritten {
            node.local.spared.remove(edition);
        }
        // Its rules would be outdated.
        node.backup = None;
        for edition in node.catalogue.datasets[0].files.iter().flat_map(|file| &file.editions) {
            self.editions[*edition].masks_more = true;
        }
    }

    fn keep_private(&mut self, node: usize, edition: EditionId, reason: Reason) {
        let secret = Secret { reason, reached: (0..self.nodes.len()).collect() };
        self.nodes[node].catalogue.secrets.insert(edition, secret);
    }

    fn make_secret(&mut self, target: Operation, editions: &BTreeSet<EditionId>, reason: Reason) {
        let past = self.file_mut(target).past.clone();
        let node = &mut self.nodes[target.node];
        node.frozen.retain(|edition| !past.contains(edition) && !editions.contains(edition));
        for edition in editions {
            let is_secret_already = node.catalogue.secrets.contains_key(edition);
            if !is_secret_already || reason > Reason::Closed {
                let secret = Secret { reason, reached: BTreeSet::from([target.node]) };
                node.catalogue.secrets.insert(*edition, secret);
            }
        }
        if is_job_file(target) {
            node.drop_held();
            node.doubt_job();
            node.local.may_need_review = true;
        }
        // A former federation may or may not return the removal to a restored node.
        if node.standing == Standing::Moved {
            node.backup = None;
        }
    }

    fn remove(&mut self, target: Operation, reason: Reason) {
        let file = self.file_mut(target);
        file.editions.clear();
        file.has_period = false;
        let past = std::mem::take(&mut file.past);
        self.make_secret(target, &past, reason);
        let job = &mut self.nodes[target.node].local.job;
        if is_job_file(target) && job.is_some_and(|job| job != Job::Damaged) {
            *job = Some(Job::Stopped);
        }
    }

    /// Erases everything that has the name which the operation gives.
    fn erase(&mut self, target: Operation) {
        let file = self.file_mut(target);
        let name = file.name_to_erase().to_owned();
        if file.trashed_name == name {
            file.past.extend(file.trashed.drain(..));
        }
        self.remove(target, Reason::Erased);
    }

    fn erase_trashed(&mut self, target: Operation) {
        let trashed = std::mem::take(&mut self.file_mut(target).trashed);
        let node = &mut self.nodes[target.node];
        for edition in trashed {
            let secret = Secret { reason: Reason::Erased, reached: BTreeSet::from([target.node]) };
            node.catalogue.secrets.insert(edition, secret);
        }
        if node.standing == Standing::Moved {
            node.backup = None;
        }
    }

    /// Removes a file's editions from the trash. Held and expired ones are not there.
    fn empty_trash(&mut self, target: Operation) {
        let file = self.file_mut(target);
        let trashed: BTreeSet<EditionId> = file.editions.drain(..).collect();
        let past = std::mem::take(&mut file.past);
        self.make_secret(target, &trashed, Reason::Removed);
        let secrets = &mut self.nodes[target.node].catalogue.secrets;
        secrets.retain(|edition, _| trashed.contains(edition) || !past.contains(edition));
    }

    fn write_export(&mut self, index: usize, shape: Shape) -> EditionId {
        let edition = self.make_edition(Operation::new(Kind::Run, [index, 0, 0]), shape);
        let node = &mut self.nodes[index];
        node.exports.pop();
        node.exports.push(Some(edition));
        node.local.last_export = Some(edition);
        edition
    }

    fn run_job(&mut self, index: usize) {
        let edition = self.write_export(index, Shape::Whole);
        self.make_newest_edition(Operation::new(Kind::Run, [index, 0, 0]), edition, false);
        self.nodes[index].local.job = Some(Job::Active);
    }

    /// Changes the export where the job's reaction is certain, and applies that reaction.
    fn run_on_schedule(&mut self, index: usize) {
        let node = &mut self.nodes[index];
        match &mut node.local.job {
            _ if node.standing == Standing::Revoked => {}
            Some(Job::Active) if !node.catalogue.datasets[0].files[0].is_chosen => {
                self.run_job(index);
            }
            Some(Job::Stopped) => {
                let edition = self.write_export(index, Shape::Whole);
                self.keep_private(index, edition, Reason::Overruled);
            }
            Some(Job::Behind { is_due, .. }) => *is_due = true,
            _ => {}
        }
    }

    fn back_up(&mut self, index: usize, saved_as: SavedAs) {
        let node = &mut self.nodes[index];
        node.saved_as = saved_as;
        node.backup = (!node.is_damaged()).then(|| (node.catalogue.clone(), node.local.clone()));
    }
}

impl Node {
    /// Forgets the held edition. The job may hold it again, since its export is unchanged.
    pub(super) fn drop_held(&mut self) {
        if self.local.held.take().is_some() {
            self.may_need_person = true;
            self.doubt_job();
        }
    }

    pub(super) fn set_token_enabled(&mut self, is_enabled: bool) {
        if let Some(token) = &mut self.local.token {
            token.is_enabled = is_enabled;
        }
    }

    pub(super) fn doubt_job(&mut self) {
        if let Some(job @ (Job::Active | Job::Failing | Job::Behind { .. })) = &mut self.local.job {
            *job = Job::Doubtful;
        }
    }

    fn freeze(&mut self, standing: Standing) {
        self.standing = standing;
        self.frozen = self.catalogue.newest_editions();
    }
}

/// Returns whether an operation concerns the file that the job publishes.
const fn is_job_file(target: Operation) -> bool {
    target.dataset == 0 && target.file == 0
}

pub(super) fn kept_editions(catalogue: &Catalogue) -> BTreeSet<EditionId> {
    let files = catalogue.datasets.iter().flat_map(|dataset| &dataset.files);
    files.flat_map(|file| file.editions.iter().copied()).collect()
}
