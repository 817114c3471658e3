//! The operations of the model test, and their text form.
//!
//! Invariant: a printed operation parses to itself, so a failure can be edited and replayed.

use std::fmt;
use std::str::FromStr;

use anyhow::{Context as _, bail, ensure};
use clap::ValueEnum;

/// The names of the nodes. The first is the hub, or the only node.
pub const NODES: [&str; 3] = ["a", "b", "c"];
/// The names of each agency's datasets.
pub const DATASETS: [&str; 2] = ["d1", "d2"];
/// The names of each dataset's files. An agency's job publishes the first file of its first dataset.
pub const FILES: [&str; 2] = ["x", "y"];

/// The nodes of a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Topology {
    /// One node
    Single,
    /// A hub and two leaves
    Network,
}

/// A kind of operation. The comments are the command's help.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
pub enum Kind {
    /// Wait until every invariant holds
    Settle,
    /// Publish a dataset
    Publish,
    /// Change a dataset's title
    Edit,
    /// Change a dataset's title with PATCH, whatever its access rights
    Patch,
    /// State that all of a dataset's present and future files are parts of one table
    Join,
    /// State a month for each file of that table
    Date,
    /// Dissolve that table
    Split,
    /// Run a nightly script that publishes a dataset as JSON, and then uploads an edition
    Nightly,
    /// Make a dataset non-public
    Restrict,
    /// Withdraw a dataset
    Withdraw,
    /// Publish a restricted or withdrawn dataset again, with its files from the trash
    Reopen,
    /// The same, with one request for all the files
    ReopenWhole,
    /// Hand a dataset over to the next node
    HandOver,
    /// Hand the specification over to the next node
    HandOverSpecification,
    /// Empty the trash
    EmptyTrash,
    /// Upload an edition
    Upload,
    /// Upload a login page, as a broken script does
    UploadPage,
    /// Upload an edition under a new name
    Rename,
    /// Make the previous edition the newest
    Revert,
    /// Publish so many editions that all earlier ones expire
    Expire,
    /// Keep a file's newest edition from expiring
    Keep,
    /// Stop keeping a file's oldest kept edition
    StopKeeping,
    /// Remove a file for good
    Remove,
    /// Remove a file with default options, which is to the trash
    Trash,
    /// Undo that removal
    Untrash,
    /// Remove a file as personal data
    Erase,
    /// Remove a file's newest edition as personal data
    EraseEdition,
    /// Erase a file in the trash as personal data, beside any public file of its name
    EraseTrashed,
    /// Give the files of the job's dataset redaction rules, before their first editions
    Redact,
    /// Add a rule that masks another row of those files, once they are public
    MaskMore,
    /// Add or resume the job, and run it on a good export
    Run,
    /// Run the job on an export that has lost most rows
    RunShort,
    /// Run the job on an export that has every row twice, which breaks its contract
    RunDoubled,
    /// Run the job on an export with an identity number that no rule masks
    RunPrivate,
    /// Run the job without an export
    RunMissing,
    /// Point the job at a new export, because the old one gains private rows
    Repoint,
    /// Accept the held edition
    Accept,
    /// Discard the held edition
    Discard,
    /// Add the source if necessary, and harvest a changed catalogue
    Harvest,
    /// Remove the source, and withdraw its dataset
    DropSource,
    /// List the last agency's catalogue
    List,
    /// Remove that source, and with it the listings
    Unlist,
    /// Let the last agency publish its catalogue itself
    OwnerJoins,
    /// Let the last agency upload a listed file to a dataset with another IRI
    OwnerUploads,
    /// Give every dataset in that catalogue a new IRI
    ChangeIris,
    /// Remove one of the catalogue's files from its owner's server and node
    OwnerRemoves,
    /// Confirm that the last agency is the listed organisation
    Confirm,
    /// Publish the IRI of a listed dataset without being its owner
    Claim,
    /// Submit a question through the public form
    Ask,
    /// Post a notice to all members, or correct it
    PostNotice,
    /// Withdraw that notice
    WithdrawNotice,
    /// Make a backup
    BackUp,
    /// Make a backup while the job publishes
    BackUpDuringRun,
    /// Restore the backup in place, which keeps what was taken down, and delete the old contents
    Restore,
    /// Start a rehearsal from the backup, and erase all its files
    Rehearse,
    /// Take a snapshot of a running node's disk
    Snapshot,
    /// Take a snapshot of a leaf's disk and memory
    SnapshotMemory,
    /// Return to the snapshot
    RollBack,
    /// Create a named token, sometimes for one dataset
    AddToken,
    /// Revoke it
    RevokeToken,
    /// Enable it after the node has gone back in time
    EnableToken,
    /// Stop a node
    Stop,
    /// Kill a node
    Kill,
    /// Start a node
    Start,
    /// Suspend a leaf
    Suspend,
    /// Readmit a suspended leaf
    Readmit,
    /// Revoke a leaf's membership
    Revoke,
    /// Let a leaf resign
    Resign,
    /// Admit a leaf that has resigned, with a new card
    Rejoin,
    /// Move to a new federation
    Move,
    /// Rotate the agency's key
    Rotate,
    /// Restart with another name for the agency, which its datasets must follow
    RenameAgency,
    /// Fill a disk until the node stops replicating
    LowDisk,
    /// Fill a disk completely
    FullDisk,
    /// Delete the file that filled the disk
    FreeDisk,
    /// Put the store on a volume of its own
    SeparateStore,
    /// Refuse to swap two folders from now on, as network file systems do
    NoSwap,
    /// Truncate the files that the node can rebuild
    DamageCaches,
    /// Truncate the job's state file
    DamageJob,
    /// Truncate the held edition
    DamageHeld,
    /// Truncate a dataset's state file, try an upload, and put an intact copy back
    DamageState,
    /// Truncate the source's state file
    DamageSource,
    /// Let time pass at all nodes until jobs and sources are due
    NextHour,
    /// Let time pass at all nodes until the next month
    NextMonth,
    /// The same, and wait until every member's summary has reached the others
    CloseMonth,
    /// Run a node in the next month for long enough to sign a summary
    WrongMonth,
    /// Run a node more than a year ahead for some seconds
    WrongYear,
    /// Make a spare backup while the node's clock is more than a year ahead
    BackUpAhead,
}

impl Kind {
    /// Returns every kind.
    pub fn all() -> impl Iterator<Item = Self> {
        Self::value_variants().iter().copied()
    }

    /// Returns how many of the node, the dataset and the file an operation names.
    pub const fn arguments(self) -> usize {
        match self {
            Self::Settle
            | Self::NextHour
            | Self::NextMonth
            | Self::CloseMonth
            | Self::HandOverSpecification
            | Self::OwnerRemoves
            | Self::ChangeIris => 0,
            Self::Publish
            | Self::Edit
            | Self::Patch
            | Self::Join
            | Self::Date
            | Self::Split
            | Self::Restrict
            | Self::Withdraw
            | Self::HandOver
            | Self::Reopen
            | Self::ReopenWhole
            | Self::DamageState => 2,
            Self::Upload
            | Self::Nightly
            | Self::UploadPage
            | Self::Rename
            | Self::Revert
            | Self::Expire
            | Self::Keep
            | Self::StopKeeping
            | Self::Remove
            | Self::Trash
            | Self::Untrash
            | Self::Erase
            | Self::EraseEdition
            | Self::EraseTrashed => 3,
            _ => 1,
        }
    }

    /// Returns whether the nodes must settle first, because the right result would otherwise depend
    /// on which records had arrived.
    pub const fn settles_first(self) -> bool {
        self.shifts_clock()
            || matches!(
                self,
                Self::Restore
                    | Self::Snapshot
                    | Self::SnapshotMemory
                    | Self::RollBack
                    | Self::HandOver
                    | Self::HandOverSpecification
                    | Self::Suspend
                    | Self::Revoke
                    | Self::Resign
                    | Self::Rejoin
                    | Self::Move
                    | Self::OwnerJoins
                    | Self::OwnerUploads
                    | Self::ChangeIris
                    | Self::OwnerRemoves
                    | Self::Confirm
                    | Self::Claim
            )
    }

    /// Returns whether the operation starts its node's process.
    pub const fn restarts(self) -> bool {
        matches!(
            self,
            Self::Start
                | Self::RenameAgency
                | Self::SeparateStore
                | Self::NoSwap
                | Self::DamageCaches
                | Self::DamageJob
                | Self::DamageHeld
                | Self::DamageState
                | Self::DamageSource
        )
    }

    /// Returns whether the operation needs libfaketime.
    pub const fn shifts_clock(self) -> bool {
        matches!(
            self,
            Self::NextHour
                | Self::NextMonth
                | Self::CloseMonth
                | Self::WrongMonth
                | Self::WrongYear
                | Self::BackUpAhead
        )
    }

    /// Returns whether the operation needs to mount a file system.
    pub const fn mounts(self) -> bool {
        matches!(self, Self::LowDisk | Self::FullDisk | Self::SeparateStore)
    }
}

impl fmt::Display for Kind {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.pad(self.to_possible_value().ok_or(fmt::Error)?.get_name())
    }
}

/// One step of a run. The indices that its kind does not name are 0.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Operation {
    pub kind: Kind,
    pub node: usize,
    pub dataset: usize,
    pub file: usize,
}

impl Operation {
    /// Creates an operation, and ignores the indices that its kind does not name.
    pub fn new(kind: Kind, mut indices: [usize; 3]) -> Self {
        indices[kind.arguments()..].fill(0);
        let [node, dataset, file] = indices;
        Self { kind, node, dataset, file }
    }
}

impl fmt::Display for Operation {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}", self.kind)?;
        let names = [NODES[self.node], DATASETS[self.dataset], FILES[self.file]];
        names[..self.kind.arguments()].iter().try_for_each(|name| write!(formatter, " {name}"))
    }
}

impl FromStr for Operation {
    type Err = anyhow::Error;

    fn from_str(line: &str) -> anyhow::Result<Self> {
        let words: Vec<&str> = line.split_whitespace().collect();
        let (name, arguments) = words.split_first().context("the operation is missing")?;
        let Ok(kind) = <Kind as ValueEnum>::from_str(name, false) else {
            bail!("there is no operation {name}; `dela-testnet model --help` lists them");
        };
        ensure!(arguments.len() == kind.arguments(), "{name} takes {} arguments", kind.arguments());
        let names_by_argument: [&[&str]; 3] = [&NODES, &DATASETS, &FILES];
        let mut indices = [0; 3];
        for ((index, argument), names) in indices.iter_mut().zip(arguments).zip(names_by_argument) {
            let position = names.iter().position(|name| name == argument);
            *index =
                position.with_context(|| format!("{argument} is not {}", names.join(" or ")))?;
        }
        Ok(Self::new(kind, indices))
    }
}

/// A topology and its operations. As text, each has a line, and `#` starts a comment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Sequence {
    pub topology: Topology,
    pub operations: Vec<Operation>,
}

impl fmt::Display for Sequence {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let topology = self.topology.to_possible_value().ok_or(fmt::Error)?;
        writeln!(formatter, "{}", topology.get_name())?;
        self.operations.iter().try_for_each(|operation| writeln!(formatter, "{operation}"))
    }
}

impl FromStr for Sequence {
    type Err = anyhow::Error;

    fn from_str(text: &str) -> anyhow::Result<Self> {
        let lines = text.lines().map(|line| line.split('#').next().unwrap_or_default().trim());
        let mut lines = (1..).zip(lines).filter(|(_, line)| !line.is_empty());
        let topology = lines.next().and_then(|(_, line)| Topology::from_str(line, false).ok());
        let topology = topology.context("the first line must be `single` or `network`")?;
        let operations = lines
            .map(|(number, line): (usize, _)| line.parse().context(format!("line {number}")))
            .collect::<anyhow::Result<_>>()?;
        Ok(Self { topology, operations })
    }
}
