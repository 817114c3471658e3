//! The state of the model: every agency's data, and the condition of its node.
//!
//! Invariant: the model uses no code of the node. Where the manual allows several results, it records
//! a doubt, and the checks accept all of them.

use std::collections::{BTreeMap, BTreeSet};

use super::edition::{Edition, EditionId};
use super::listing::Listing;
use super::operation::{DATASETS, FILES, NODES, Topology};

/// The index of the hub, which has the council's only seat and first publishes the specification.
pub const HUB: usize = 0;

/// The number of editions that a file keeps.
pub const EDITIONS_KEPT: usize = 12;

/// The most editions of a file that a person can keep from expiring.
pub const SPARED_MAX: usize = 6;

/// The expected state of all nodes.
#[derive(Debug, Clone)]
pub struct Model {
    pub nodes: Vec<Node>,
    /// Every edition so far, by its id.
    pub editions: Vec<Edition>,
    /// The number of titles and submissions so far, which makes each unique.
    pub serial: usize,
    pub has_changed_month: bool,
    /// Whether any agency has posted a notice.
    pub has_notices: bool,
    /// The node that publishes the specification.
    pub author: usize,
    /// The datasets, by node and index, whose withdrawal has expired or stayed in another federation.
    pub forgotten: BTreeSet<(usize, usize)>,
    /// Whether a restored node may still be fetching editions that its backup lacks.
    pub is_fetching_back: bool,
    pub listing: Listing,
}

/// An agency and its node.
#[derive(Debug, Clone, Default)]
pub struct Node {
    pub catalogue: Catalogue,
    pub local: LocalState,
    /// The state to which it can go back.
    pub backup: Option<(Catalogue, LocalState)>,
    pub saved_as: SavedAs,
    /// The files that the job can read, of which it should use the last. `None` is a missing file.
    pub exports: Vec<Option<EditionId>>,
    pub accepted_holds: usize,
    pub rules: Rules,
    pub standing: Standing,
    /// Whether it is revoked, and the council keeps its records.
    pub is_kept: bool,
    /// Whether it has ended its membership itself. Its standing is then that of a revoked agency.
    pub has_resigned: bool,
    pub process: Process,
    pub disk: Disk,
    pub store: Store,
    /// The nodes that have its latest records.
    pub current_at: BTreeSet<usize>,
    /// Its newest editions when it was suspended or moved, except those taken away since.
    pub frozen: BTreeSet<EditionId>,
    /// Whether an urgent problem may remain from something that the model no longer tracks.
    pub may_need_person: bool,
}

/// How a node's earlier state was saved.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum SavedAs {
    #[default]
    Backup,
    Snapshot,
    SnapshotWithMemory,
}

/// A named token.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Token {
    /// The serial number of the operation that created it.
    pub serial: usize,
    pub is_enabled: bool,
}

/// The redaction rules of the files in the job's dataset.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Rules {
    #[default]
    None,
    /// Those that were set before the first edition.
    First,
    /// Those, and one that was added later.
    Extended,
}

/// The state that peers return after a restore.
#[derive(Debug, Clone, Default)]
pub struct Catalogue {
    pub datasets: [Dataset; DATASETS.len()],
    /// The editions that must not be served.
    pub secrets: BTreeMap<EditionId, Secret>,
    pub harvested: Harvested,
    /// The serial number in its notice.
    pub notice: Option<usize>,
    /// The number of datasets at the end of last month, if it is known.
    pub last_month: Option<usize>,
}

/// The state that only a backup returns.
#[derive(Debug, Clone, Default)]
pub struct LocalState {
    /// Whether a person has changed the job's file since one of the job's editions was published.
    pub may_need_review: bool,
    pub job: Option<Job>,
    pub held: Option<Held>,
    pub source: Option<Source>,
    pub token: Option<Token>,
    /// The serial numbers of the waiting submissions.
    pub submissions: Vec<usize>,
    /// The content of the job's export when the job last read it.
    pub last_export: Option<EditionId>,
    /// The editions that a person keeps from expiring.
    pub spared: BTreeSet<EditionId>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Dataset {
    pub access: Access,
    /// The serial number in its title.
    pub title: usize,
    /// The node that first published it, if it was handed over.
    pub origin: Option<usize>,
    /// Whether it was redacted before a handover, which does not copy the rules.
    pub lacks_rules: bool,
    /// How often it has been restricted.
    pub restrictions: usize,
    /// How often it has been withdrawn.
    pub withdrawals: usize,
    /// Whether its files are parts of one table.
    pub is_one_table: bool,
    /// Whether that table has periods.
    pub has_calendar: bool,
    pub files: [File; FILES.len()],
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Access {
    #[default]
    Unpublished,
    Public,
    Restricted,
    Withdrawn,
    /// It has moved to the next node, and its files to the trash.
    HandedOver,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct File {
    pub name: String,
    /// The editions that are kept, oldest first. They are in the trash unless the dataset is public.
    pub editions: Vec<EditionId>,
    /// The editions that a removal has put into the trash, oldest first.
    pub trashed: Vec<EditionId>,
    /// The name that those editions had. A later file can take it, and then get another.
    pub trashed_name: String,
    /// All editions since the file was last removed, including expired and held ones.
    pub past: BTreeSet<EditionId>,
    /// Whether a person, and not the job, chose the newest edition.
    pub is_chosen: bool,
    /// Whether its newest edition is an upload, which a job must not replace unasked.
    pub is_corrected: bool,
    /// Whether a person has stated its period since it was last removed.
    pub has_period: bool,
}

#[derive(Debug, Clone)]
pub struct Secret {
    pub reason: Reason,
    /// The nodes that must know of it by now.
    pub reached: BTreeSet<usize>,
}

/// Why an edition must not be served.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Reason {
    /// It was held or refused.
    Unpublished,
    /// It is in an export that a person has told the job not to publish.
    Overruled,
    /// Its file is redacted, and a later edition lacks its rows.
    Superseded,
    /// Its dataset is restricted or withdrawn.
    Closed,
    /// Its agency is revoked, which affects only the other nodes.
    Revoked,
    /// It was removed, but its publisher may keep it in the trash.
    Trashed,
    Removed,
    /// It was removed as personal data.
    Erased,
}

/// The dataset from the agency's source.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Harvested {
    #[default]
    Never,
    /// It has the title with this serial number.
    Listed(usize),
    /// A person has withdrawn it, and removed the source.
    Dropped,
    /// A restored source may or may not have been harvested again.
    Unknown,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Job {
    /// It must publish each good export.
    Active,
    /// Its last run failed.
    Failing,
    /// Its file was removed, so it must not publish.
    Stopped,
    /// It may run or wait for a person, so its export is left unchanged.
    Doubtful,
    /// It was restored with a catalogue that lacks the edition in its export. Once it is due, it must
    /// publish that or raise a problem.
    Behind {
        export: EditionId,
        is_due: bool,
    },
    Damaged,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Held {
    Waiting(EditionId),
    Damaged,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Source {
    Intact,
    Damaged,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Standing {
    #[default]
    Member,
    Suspended,
    Revoked,
    Moved,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Process {
    /// It runs, and has reached a peer or needs none.
    #[default]
    Confirmed,
    /// It runs, but may refuse to publish until it reaches a peer.
    Started,
    Stopped,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Disk {
    #[default]
    Ample,
    Low,
    Full,
}

/// The file system of the store.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Store {
    #[default]
    Ordinary,
    Separate,
    WithoutSwap,
}

impl Model {
    /// Returns the state of new nodes.
    pub fn new(topology: Topology) -> Self {
        let count = if topology == Topology::Single { 1 } else { NODES.len() };
        let mut node = Node { exports: vec![None], ..Node::default() };
        for dataset in &mut node.catalogue.datasets {
            for (file, name) in dataset.files.iter_mut().zip(FILES) {
                file.name = format!("{name}.csv");
            }
        }
        Self {
            nodes: vec![node; count],
            editions: Vec::new(),
            serial: 0,
            has_changed_month: false,
            has_notices: false,
            author: HUB,
            forgotten: BTreeSet::new(),
            is_fetching_back: false,
            listing: Listing::default(),
        }
    }

    /// Returns whether a node is the only one in its federation.
    pub fn is_alone(&self, node: usize) -> bool {
        self.nodes.len() == 1 || self.nodes[node].standing == Standing::Moved
    }

    /// Returns the node that takes over a node's datasets.
    pub const fn successor(&self, node: usize) -> usize {
        (node + 1) % self.nodes.len()
    }

    /// Returns what happens to the records of an agency that the latest operation has revoked.
    pub const fn disposition(&self) -> &'static str {
        ["keep", "hide", "purge"][self.serial % 3]
    }

    /// Returns whether all nodes run and have disk space.
    pub fn is_calm(&self) -> bool {
        self.nodes.iter().all(|node| node.is_running() && node.disk == Disk::Ample)
    }

    /// Returns whether a node can reach a peer that knows its catalogue, or needs none.
    pub fn can_confirm(&self, node: usize) -> bool {
        let is_peer = |other: &Node| {
            other.is_running() && other.standing == Standing::Member && other.disk == Disk::Ample
        };
        let peers = if node == HUB { &self.nodes[HUB + 1..] } else { &self.nodes[..=HUB] };
        self.is_alone(node) || peers.iter().any(is_peer)
    }

    /// Returns whether a node gets a publisher's data, directly or from the hub, given the nodes that
    /// have it.
    pub fn is_supplied(&self, node: usize, publisher: usize, holders: &BTreeSet<usize>) -> bool {
        let sender = if node == HUB { publisher } else { HUB };
        holders.contains(&sender)
            && self.nodes[sender].is_running()
            && self.nodes[sender].disk != Disk::Full
            && self.nodes[node].is_running()
            && self.nodes[node].is_in_federation()
    }

    /// Records what must have arrived once the nodes have settled.
    pub fn spread(&mut self) {
        self.is_fetching_back = false;
        // The hub comes first, so that the leaves get what it has just received.
        for node in 0..self.nodes.len() {
            if self.nodes[node].is_running() && self.can_confirm(node) {
                self.nodes[node].process = Process::Confirmed;
            }

            for publisher in 0..self.nodes.len() {
                self.deliver_records(publisher, node);
            }
        }
    }

    /// Records which of a publisher's records and secrets must have reached a node.
    fn deliver_records(&mut self, publisher: usize, node: usize) {
        let mut agency = self.nodes[publisher].clone();
        agency.current_at.insert(publisher);

        let is_replicated = agency.standing == Standing::Member || agency.is_kept;
        let has_space = self.nodes[node].disk == Disk::Ample;
        if is_replicated && has_space && self.is_supplied(node, publisher, &agency.current_at) {
            agency.current_at.insert(node);
        }

        for secret in agency.catalogue.secrets.values_mut() {
            // Only the new list of editions ends a superseded one.
            let has_heard = if secret.reason == Reason::Superseded {
                agency.current_at.contains(&node)
            } else {
                self.is_supplied(node, publisher, &secret.reached)
            };
            if has_heard {
                secret.reached.insert(node);
            }
        }
        self.nodes[publisher] = agency;
    }
}

impl Node {
    pub fn redacts(&self) -> bool {
        self.rules != Rules::None
    }

    pub fn is_running(&self) -> bool {
        self.process != Process::Stopped
    }

    /// Returns whether the node still follows the hub's federation.
    pub const fn is_in_federation(&self) -> bool {
        matches!(self.standing, Standing::Member | Standing::Suspended)
    }

    /// Returns the file that the job publishes.
    pub const fn job_file(&self) -> &File {
        &self.catalogue.datasets[0].files[0]
    }

    /// Returns the editions of a file that are kept from expiring, oldest first.
    pub fn spared_in(&self, file: &File) -> Vec<EditionId> {
        file.editions.iter().copied().filter(|id| self.local.spared.contains(id)).collect()
    }

    /// Returns the content of the export that the job should read.
    pub fn export(&self) -> Option<EditionId> {
        self.exports.last().copied().flatten()
    }

    /// Returns whether a state file is damaged that the node cannot rebuild.
    pub fn is_damaged(&self) -> bool {
        self.local.job == Some(Job::Damaged)
            || self.local.held == Some(Held::Damaged)
            || self.local.source == Some(Source::Damaged)
    }
}

impl Catalogue {
    /// Returns the newest edition of each public file.
    pub fn newest_editions(&self) -> BTreeSet<EditionId> {
        let public = self.datasets.iter().filter(|dataset| dataset.access == Access::Public);
        let files = public.flat_map(|dataset| &dataset.files);
        files.filter_map(|file| file.editions.last().copied()).collect()
    }
}

impl File {
    /// Returns its name, or that of its editions in the trash if it has no others.
    pub fn name_to_erase(&self) -> &str {
        if self.editions.is_empty() && !self.trashed.is_empty() {
            &self.trashed_name
        } else {
            &self.name
        }
    }
}

impl Dataset {
    /// Returns whether its files belong in the trash.
    pub const fn is_closed(&self) -> bool {
        matches!(self.access, Access::Restricted | Access::Withdrawn)
    }

    /// Returns whether its description is published.
    pub const fn is_listed(&self) -> bool {
        matches!(self.access, Access::Public | Access::Restricted)
    }
}
