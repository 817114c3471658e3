//! Counters for the faults and lies that actually occurred in a run, so that a run without them is
//! not mistaken for evidence.

use std::collections::BTreeMap;

macro_rules! named {
    ($(#[$doc:meta])* $name:ident { $($(#[$variant_doc:meta])* $variant:ident => $text:literal,)* }) => {
        $(#[$doc])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
        pub enum $name {
            $($(#[$variant_doc])* $variant,)*
        }

        impl $name {
            /// All variants.
            pub const ALL: &[Self] = &[$(Self::$variant),*];
        }

        impl core::fmt::Display for $name {
            fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
                f.pad(match self { $(Self::$variant => $text,)* })
            }
        }
    };
}

pub(super) use named;

named!(
    /// An accidental fault.
    Fault {
        /// A message was lost.
        Loss => "loss",
        /// A message was delayed beyond the request timeout.
        Delay => "delay",
        /// A message arrived twice.
        Duplication => "duplication",
        /// A message was overtaken by a later one.
        Reordering => "reordering",
        /// The network split in two.
        Partition => "partition",
        /// A message was lost on a link that works in the other direction.
        Deafness => "asymmetric partition",
        /// A node started with a clock that is off.
        ClockSkew => "clock skew",
        /// A clock jumped ahead.
        ClockJump => "clock jump",
        /// A quarter of a year passed.
        Ages => "a quarter of a year",
        /// A node crashed.
        Crash => "crash",
        /// A node crashed right after it acknowledged a publication.
        SuddenCrash => "crash after publication",
        /// A crash lost writes that were not flushed.
        UnflushedLoss => "unflushed writes lost",
        /// A disk was lost, all but the high-water mark.
        DiskLoss => "disk loss",
        /// Everything was lost but the keys.
        TotalLoss => "total loss",
        /// An old backup of a disk was restored.
        OldCopy => "old copy restored",
        /// A full disk refused a write.
        FullDisk => "full disk",
    }
);

named!(
    /// An attack by a dishonest peer.
    Lie {
        /// Omits heads that it knows, or claims that there is nothing new.
        WithholdHeads => "withhold heads",
        /// Omits records.
        WithholdRecords => "withhold records",
        /// Ends a page early, as if there were no more.
        TruncatePage => "truncate pages",
        /// Promises more, page after page without records.
        EndlessPages => "endless pages",
        /// Presents an old head as the newest.
        ReplayHead => "replay old heads",
        /// Repeats an earlier announcement.
        ReplayAnnouncement => "replay announcements",
        /// Serves records that were superseded, withdrawn or pruned.
        Resurrect => "resurrect records",
        /// Signs two heads for one position, and sends them to different peers.
        Equivocate => "equivocate",
        /// Sends data that was signed for another federation.
        Graft => "graft between federations",
        /// Signs in the name of another agency.
        Forge => "forge",
        /// Signs a head that commits to a record with an invalid signature.
        CommitToForged => "commit to a forged record",
        /// Sends a false map of positions.
        FalseMap => "false maps",
        /// Advertises heads that do not exist.
        Boast => "boast of heads",
        /// Signs heads in the far future, or at the last possible position.
        FastForward => "fast-forward",
        /// Sends a response of the wrong kind.
        WrongAnswer => "answer another question",
        /// Sends random bytes.
        Garbage => "garbage",
        /// Changes a byte.
        FlipBit => "flip bits",
        /// Sends lists and messages beyond every limit.
        Oversize => "oversize",
        /// Responds at the last moment, too late or never.
        SlowLoris => "slow-loris",
        /// Sends a flood of announcements.
        FloodAnnouncements => "flood announcements",
        /// Sends a flood of requests.
        FloodRequests => "flood requests",
        /// Returns with a new identity after a ban.
        NewName => "come back renamed",
        /// Signs with a key that its agency has replaced.
        StolenKey => "use a stolen key",
    }
);

named!(
    /// A change to an agency's membership or key in a federation with a charter.
    Turn {
        /// The council admitted an agency.
        Admitted => "admitted",
        /// It admitted one that it had suspended or revoked.
        AdmittedAgain => "admitted again",
        /// It suspended one.
        Suspended => "suspended",
        /// An agency resigned.
        Resigned => "resigned",
        /// It revoked one, whose records are kept.
        Kept => "revoked, records kept",
        /// It revoked one, whose records are hidden.
        Hidden => "revoked, records hidden",
        /// It revoked one, whose records are deleted.
        Purged => "revoked, records purged",
        /// An agency replaced its key.
        KeyReplaced => "key replaced",
    }
);

/// The counts of events in one or more runs.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Tally {
    /// How often each fault struck.
    pub faults: BTreeMap<Fault, u64>,
    /// How often each lie was told.
    pub lies: BTreeMap<Lie, u64>,
    /// How often each change of membership occurred.
    pub turns: BTreeMap<Turn, u64>,
    /// How often an honest node gave a dishonest one a strike.
    pub blames: u64,
    /// How often an honest node banned a dishonest one.
    pub cut_offs: u64,
    /// How often an honest node throttled a dishonest one.
    pub throttled: u64,
    /// How often an honest node throttled another.
    pub honest_throttled: u64,
    /// How often an honest node reported a fork.
    pub forks: u64,
    /// How many publications were acknowledged to honest publishers.
    pub acknowledged: u64,
    /// How many were refused because the node's gate was closed.
    pub refused: u64,
}

impl Tally {
    pub(super) fn fault(&mut self, fault: Fault) {
        *self.faults.entry(fault).or_default() += 1;
    }

    pub(super) fn lie(&mut self, lie: Lie) {
        *self.lies.entry(lie).or_default() += 1;
    }

    pub(super) fn turn(&mut self, turn: Turn) {
        *self.turns.entry(turn).or_default() += 1;
    }

    /// Adds the counts of another run.
    pub fn add(&mut self, other: &Self) {
        for (fault, count) in &other.faults {
            *self.faults.entry(*fault).or_default() += count;
        }
        for (lie, count) in &other.lies {
            *self.lies.entry(*lie).or_default() += count;
        }
        for (turn, count) in &other.turns {
            *self.turns.entry(*turn).or_default() += count;
        }

        self.blames += other.blames;
        self.cut_offs += other.cut_offs;
        self.throttled += other.throttled;
        self.honest_throttled += other.honest_throttled;
        self.forks += other.forks;
        self.acknowledged += other.acknowledged;
        self.refused += other.refused;
    }
}
