//! A simulated node: its disk, its connections, and the driver that carries out the planner's
//! actions. A dishonest node has no planner; `liar` answers for it.

use std::collections::{BTreeMap, BTreeSet};

use super::catalogue::Catalogue;
use super::chance::Chance;

use super::downloads::Purpose;
use super::liar::Loot;
use super::{AGENCIES, Bug, DAY, Event, Happening, Lie, Run, START, Simulation, TIMEOUT};
use crate::file_replicas::{Action, Deletion, FetchOutcome, FileKey, Planner, Role, Rules};
use crate::id::{AgencyId, EntityId, FileId, NodeId};
use crate::time::Timestamp;

/// The number of peers that a node connects to at startup, for catalogue replication.
const NEIGHBOURS: usize = 3;

/// A file on a disk.
#[derive(Debug, Clone, Copy)]
pub(super) struct Stored {
    pub(super) at: Timestamp,
    pub(super) damaged_piece: Option<u32>,
}

impl Stored {
    pub(super) const fn new(at: Timestamp) -> Self {
        Self { at, damaged_piece: None }
    }
}

/// An agency and its node.
#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent of each other")]
pub(super) struct Node {
    pub(super) agency: AgencyId,
    pub(super) id: NodeId,
    /// The node that the agency's offer names.
    pub(super) offered_id: NodeId,
    pub(super) lie: Option<Lie>,
    pub(super) rules: Rules,
    pub(super) is_member: bool,
    pub(super) is_expelled: bool,
    pub(super) is_dead: bool,
    pub(super) is_up: bool,
    /// The number of starts. An answer to an earlier process is dropped.
    pub(super) starts: u64,
    /// The last time that the node started, or that its view or its rules changed.
    pub(super) changed_at: Timestamp,
    pub(super) planner: Option<Planner>,
    wake_at: Option<Timestamp>,
    pub(super) peers: BTreeSet<usize>,
    pub(super) view: Catalogue,
    /// The agency's own files.
    pub(super) own: BTreeMap<FileId, Stored>,
    /// The bytes held for others.
    pub(super) replicas: BTreeMap<FileId, Stored>,
    /// The publishers that those bytes are held for.
    pub(super) copies: BTreeMap<FileKey, Role>,
    pub(super) fetching: BTreeMap<FileKey, Role>,
    pub(super) disk_full_until: Timestamp,
    /// The files that were deleted while they were being fetched.
    pub(super) abandoned: BTreeSet<FileKey>,
    /// The oracle's record of the agencies that passed this process's last audit of a file.
    pub(super) passed: BTreeSet<(FileKey, AgencyId)>,
    /// The oracle's record of the agencies that did not answer this process's last question.
    pub(super) unanswered: BTreeSet<AgencyId>,
    pub(super) loot: BTreeMap<FileId, Loot>,
}

impl Node {
    pub(super) fn new(chance: &mut Chance, lie: Option<Lie>, rules: Rules) -> Self {
        let id = NodeId::from_bytes(chance.bytes());
        Self {
            agency: AgencyId::from_bytes(chance.bytes()),
            id,
            offered_id: id,
            lie,
            rules,
            is_member: false,
            is_expelled: false,
            is_dead: false,
            is_up: false,
            starts: 0,
            changed_at: START,
            planner: None,
            wake_at: None,
            peers: BTreeSet::new(),
            view: Catalogue::default(),
            own: BTreeMap::new(),
            replicas: BTreeMap::new(),
            copies: BTreeMap::new(),
            fetching: BTreeMap::new(),
            disk_full_until: START,
            abandoned: BTreeSet::new(),
            passed: BTreeSet::new(),
            unanswered: BTreeSet::new(),
            loot: BTreeMap::new(),
        }
    }

    pub(super) const fn is_honest(&self) -> bool {
        self.lie.is_none()
    }

    /// Returns whether the node is an honest member that is running or will run again.
    pub(super) const fn is_sound(&self) -> bool {
        self.is_honest() && self.is_member && !self.is_expelled && !self.is_dead
    }

    /// Returns an undamaged copy of a file, whether it is the agency's own or a replica.
    pub(super) fn intact(&self, file: &FileId) -> Option<&Stored> {
        let copies = self.own.get(file).into_iter().chain(self.replicas.get(file));
        copies.into_iter().find(|stored| stored.damaged_piece.is_none())
    }
}

impl Simulation {
    pub(super) fn start(&mut self, index: usize) -> Run {
        let seed = self.chance.bytes();
        let node = &mut self.nodes[index];
        if node.is_up || node.is_dead || node.is_expelled {
            return Ok(());
        }

        node.is_up = true;
        node.starts += 1;
        node.changed_at = self.now;

        if node.is_honest() {
            self.start_planner(index, seed);
        }

        let Node { agency, lie, ref rules, .. } = self.nodes[index];
        let rules = rules.clone();
        self.note(index, || format!("starts: {agency:?}, lie {lie:?}, {rules:?}"));

        for _ in 0..NEIGHBOURS {
            let peer = self.chance.index(AGENCIES);
            if peer != index && self.nodes[peer].is_up {
                self.connect(index, peer)?;
            }
        }
        self.step(index)
    }

    /// Gives a node a new planner, with the copies on its disk and the catalogue in its view.
    fn start_planner(&mut self, index: usize, seed: [u8; 32]) {
        let node = &mut self.nodes[index];
        let mut planner =
            Planner::new(node.agency, node.rules.clone(), self.timing, seed, self.now);
        if let Some(Bug::Planner(flaw)) = self.bug {
            planner.plant(flaw);
        }
        for (key, role) in &node.copies {
            planner.restore(*key, self.contents[&key.file].length(), *role);
            self.tally.event(Event::Restoration);
        }
        node.planner = Some(planner);

        self.load_roster(index);
        for dataset in self.nodes[index].view.datasets.clone().values() {
            self.load_dataset(index, dataset);
        }
        self.catch_up(index);
    }

    pub(super) fn stop(&mut self, index: usize) {
        self.note(index, || "stops".to_owned());
        let node = &mut self.nodes[index];
        node.is_up = false;
        node.planner = None;
        node.wake_at = None;
        node.fetching.clear();
        node.abandoned.clear();
        node.passed.clear();
        node.unanswered.clear();

        // Bytes that were kept only for an unfinished download belong to no copy.
        node.replicas.retain(|file, _| node.copies.keys().any(|key| key.file == *file));
        for peer in core::mem::take(&mut node.peers) {
            self.schedule_within(TIMEOUT, Happening::Closed { node: peer, peer: index });
        }
        self.downloads.retain(|_, download| download.node != index);
    }

    /// Opens a connection between two running nodes, unless they have one.
    pub(super) fn connect(&mut self, one: usize, other: usize) -> Run {
        for (node, peer) in [(one, other), (other, one)] {
            let id = self.nodes[peer].id;
            let is_new_peer = node != peer && self.nodes[node].peers.insert(peer);
            if is_new_peer && let Some(planner) = &mut self.nodes[node].planner {
                planner.peer_joined(&id, self.now);
                self.step(node)?;
            }
        }
        Ok(())
    }

    pub(super) fn notice_closed(&mut self, node: usize, peer: usize) -> Run {
        let id = self.nodes[peer].id;
        let is_connected_again = self.nodes[peer].peers.contains(&node);
        let has_lost_peer = !is_connected_again && self.nodes[node].peers.remove(&peer);
        if has_lost_peer && let Some(planner) = &mut self.nodes[node].planner {
            planner.peer_left(&id, self.now);
            self.step(node)?;
        }
        Ok(())
    }

    pub(super) fn wake(&mut self, node: usize) -> Run {
        if self.nodes[node].wake_at != Some(self.now) {
            return Ok(());
        }
        self.nodes[node].wake_at = None;
        self.step(node)
    }

    /// Lets the planner decide, carries out its actions and sets its timer.
    pub(super) fn step(&mut self, index: usize) -> Run {
        let Node { planner: Some(planner), view, wake_at, .. } = &mut self.nodes[index] else {
            return Ok(());
        };
        let actions = planner.step(self.now, |agency| view.is_complete(agency, &self.catalogue));
        let next = planner.next_wake().map(|next| next.max(self.now));
        if let Some(next) = next
            && wake_at.is_none_or(|planned| next < planned)
        {
            *wake_at = Some(next);
            self.schedule_at(next, Happening::Wake { node: index });
        }
        actions.into_iter().try_for_each(|action| self.perform(index, action))
    }

    fn perform(&mut self, node: usize, action: Action) -> Run {
        match action {
            Action::Ask { agency, node: to, challenges } => {
                self.ask(node, agency, &to, challenges);
                Ok(())
            }
            Action::Fetch { key, dataset, role, .. } => self.fetch(node, key, dataset, role),
            Action::Reassign { key, role } => {
                self.note(node, || format!("reassigns {key:?} as {role:?}"));
                self.tally.event(Event::Reassignment);
                self.activity.changed(node, key);
                self.nodes[node].copies.entry(key).and_modify(|old| *old = role);
                Ok(())
            }
            Action::Delete { key, reason, is_last } => self.delete(node, key, reason, is_last),
        }
    }

    fn fetch(&mut self, node: usize, key: FileKey, dataset: EntityId, role: Role) -> Run {
        self.note(node, || format!("fetches {key:?} of {dataset:?} as {role:?}"));
        self.nodes[node].fetching.insert(key, role);
        self.nodes[node].abandoned.remove(&key);
        self.check_room(node, key, role)?;
        self.download(node, key, Purpose::Replica);
        Ok(())
    }

    /// Stores the result of a background download, and reports it to the planner.
    pub(super) fn finish_fetch(
        &mut self,
        index: usize,
        key: FileKey,
        outcome: FetchOutcome,
    ) -> Run {
        self.note(index, || format!("fetched {key:?}: {outcome:?}"));
        let node = &mut self.nodes[index];
        let (Some(role), Some(planner)) = (node.fetching.remove(&key), &mut node.planner) else {
            return Ok(());
        };

        planner.fetched(&key, outcome, self.now);
        if matches!(outcome, FetchOutcome::Stored) {
            node.replicas.entry(key.file).or_insert(Stored::new(self.now));
            node.copies.insert(key, role);
            self.activity.changed(index, key);
            self.tally.event(match role {
                Role::Replica => Event::Replica,
                Role::Pinned => Event::Pinned,
                Role::SmallCopy => Event::SmallCopy,
            });
            if self.contents[&key.file].pieces() > 1 {
                self.tally.event(Event::LargeFile);
            }
        } else {
            self.activity.failed_fetch(index, key);
        }

        self.step(index)?;
        self.check_deletions(index)
    }

    fn delete(&mut self, node: usize, key: FileKey, reason: Deletion, is_last: bool) -> Run {
        self.note(node, || format!("deletes {key:?}: {reason:?}, last: {is_last}"));
        self.check_deletion(node, key, reason, is_last)?;

        if self.nodes[node].fetching.contains_key(&key) {
            self.nodes[node].abandoned.insert(key);
        }
        if self.nodes[node].copies.remove(&key).is_some() {
            self.activity.changed(node, key);
            self.tally.event(match reason {
                Deletion::Removed => Event::Removed,
                Deletion::Excluded => Event::Excluded,
                Deletion::Released => Event::Released,
            });
        }
        if is_last {
            self.nodes[node].replicas.remove(&key.file);
        }
        Ok(())
    }

    /// Reads a piece from an honest node's disk. A copy whose piece is damaged is deleted.
    pub(super) fn read(&mut self, node: usize, file: &FileId, piece: Option<u32>) -> bool {
        self.discard_damaged(node, file, |damaged| Some(damaged) == piece);
        self.nodes[node].own.contains_key(file) || self.nodes[node].replicas.contains_key(file)
    }

    /// Discards a node's copies of a file whose damaged piece is among those that `is_read`
    /// selects.
    fn discard_damaged(&mut self, index: usize, file: &FileId, is_read: impl Fn(u32) -> bool) {
        let is_damage_noticed = |stored: &Stored| stored.damaged_piece.is_some_and(&is_read);
        if self.nodes[index].own.get(file).is_some_and(is_damage_noticed) {
            self.nodes[index].own.remove(file);
            self.tally.event(Event::Damaged);
            self.note(index, || format!("finds its own {file:?} damaged"));
        }

        let node = &mut self.nodes[index];
        if node.replicas.get(file).is_some_and(is_damage_noticed) {
            node.replicas.remove(file);
            node.copies.retain(|key, _| key.file != *file);
            if let Some(planner) = &mut node.planner {
                planner.lost(file, self.now);
            }
            self.tally.event(Event::Damaged);
            self.note(index, || format!("finds its copy of {file:?} damaged"));
        }
    }

    /// Scrubs the disk, fetches the agency's missing files, and checks the node's counts.
    pub(super) fn upkeep(&mut self, index: usize) -> Run {
        self.schedule(DAY, Happening::Upkeep { node: index });
        let node = &self.nodes[index];
        if !node.is_up || node.is_expelled {
            return Ok(());
        }

        let files: Vec<FileId> = node.own.keys().chain(node.replicas.keys()).copied().collect();
        for file in &files {
            self.discard_damaged(index, file, |_| true);
        }
        self.step(index)?;

        for key in self.listed_files() {
            let node = &self.nodes[index];
            if key.agency == node.agency && !node.own.contains_key(&key.file) {
                self.download(index, key, Purpose::Recovery);
            }
            self.check_count(index, key)?;
        }
        Ok(())
    }
}
