//! Counters for the faults, lies and events that occurred in a run, so that a run without them is
//! not mistaken for evidence.

use std::collections::BTreeMap;

use crate::sim::tally::named;

named!(
    /// An accident, or a change by an operator or the council.
    #[non_exhaustive]
    Fault {
        /// A question or its answer was lost.
        Loss => "lost message",
        /// A connection closed although both nodes kept running.
        Disconnection => "closed connection",
        /// A node restarted at once.
        Restart => "restart",
        /// A node was away for less than a day.
        ShortAbsence => "short absence",
        /// A node was away for more than a day.
        LongAbsence => "long absence",
        /// An agency joined the federation.
        Arrival => "agency joined",
        /// An agency's node stopped for good, and its offer remained.
        Departure => "agency left for good",
        /// A publisher's node stopped for good.
        PublisherDeath => "publisher died",
        /// An agency was expelled, and its node kept running.
        Expulsion => "agency expelled",
        /// A download failed because the disk was full.
        FullDisk => "full disk",
        /// An operator lowered the room, often below the bytes held.
        LoweredRoom => "room lowered",
        /// An operator excluded an agency or a dataset.
        Exclusion => "exclusion",
        /// An operator pinned an agency or a dataset.
        Pin => "pin",
        /// A stored file was damaged.
        BitRot => "bit rot",
        /// A node lost its files and its catalogue.
        DiskLoss => "lost disk",
        /// A publisher added an edition or a dataset.
        Publication => "publication",
        /// A publisher removed an edition or a dataset.
        Removal => "removal",
        /// A holder received a removal more than a day late.
        LateRemoval => "removal heard a day late",
    }
);

named!(
    /// The behaviour of a dishonest agency. Each has one.
    #[non_exhaustive]
    Lie {
        /// It answers audits with proofs of other bytes.
        Forge => "forge proofs",
        /// It keeps one proof of each file, and answers every audit with it.
        Replay => "replay a proof",
        /// It passes audits, and serves wrong bytes.
        Corrupt => "serve wrong bytes",
        /// It passes audits, and never answers a request for a piece.
        Stall => "stall downloads",
        /// It always claims to be fetching.
        Promise => "promise for ever",
        /// It deletes a file after passing one audit.
        Discard => "delete after an audit",
        /// It asks other nodes to hold every file, and publishes more than its share.
        Push => "ask others to hold everything",
        /// Its offer names another agency's node.
        Impersonate => "name another agency's node",
    }
);

named!(
    /// Something that an honest node did.
    #[non_exhaustive]
    Event {
        /// It sent an audit or a probe.
        Question => "question",
        /// It received a true proof.
        PassedAudit => "audit passed",
        /// It received a false proof.
        FailedAudit => "false proof received",
        /// It stored a replica.
        Replica => "replica stored",
        /// It stored a pinned file.
        Pinned => "pinned file stored",
        /// It stored a small copy.
        SmallCopy => "small copy stored",
        /// It stored a file of several pieces.
        LargeFile => "file of several pieces stored",
        /// It stored a file whose bytes it already had for another publisher.
        SharedBytes => "bytes shared by two publishers",
        /// It changed the role of a copy.
        Reassignment => "copy reassigned",
        /// It found a copy on disk at startup.
        Restoration => "copy restored at startup",
        /// It refused a file because its room was full.
        Full => "refused: full",
        /// It refused a file because the publisher had used its share.
        OverShare => "refused: over share",
        /// It refused a file because of its operator's rules.
        Declined => "refused: declined",
        /// It deleted a removed file.
        Removed => "deleted: removed",
        /// It deleted an excluded file.
        Excluded => "deleted: excluded",
        /// It deleted a surplus copy.
        Released => "deleted: released",
        /// It found a damaged copy.
        Damaged => "damage found",
        /// It fetched one of its own files from a holder.
        Recovery => "own file recovered",
        /// It downloaded a file for a visitor.
        Visit => "download for a visitor",
        /// It did so while the publisher's node was down.
        VisitWithoutPublisher => "download without the publisher",
        /// It detected a wrong piece.
        WrongPiece => "wrong piece detected",
    }
);

/// How often each fault, lie and event occurred.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
#[non_exhaustive]
pub struct Tally {
    /// The faults.
    pub faults: BTreeMap<Fault, u64>,
    /// The lies that reached an honest node.
    pub lies: BTreeMap<Lie, u64>,
    /// The actions of honest nodes.
    pub events: BTreeMap<Event, u64>,
}

impl Tally {
    pub(super) fn fault(&mut self, fault: Fault) {
        *self.faults.entry(fault).or_default() += 1;
    }

    pub(super) fn lie(&mut self, lie: Lie) {
        *self.lies.entry(lie).or_default() += 1;
    }

    pub(super) fn event(&mut self, event: Event) {
        *self.events.entry(event).or_default() += 1;
    }

    /// Adds the counts of another run.
    pub fn add(&mut self, other: &Self) {
        add(&mut self.faults, &other.faults);
        add(&mut self.lies, &other.lies);
        add(&mut self.events, &other.events);
    }

    /// Returns a label and a count for every fault, lie and event, including the zeros.
    pub fn rows(&self) -> Vec<(String, u64)> {
        let count = |count: Option<&u64>| count.copied().unwrap_or(0);
        let faults =
            Fault::ALL.iter().map(|one| (format!("fault: {one}"), count(self.faults.get(one))));
        let lies = Lie::ALL.iter().map(|one| (format!("lie: {one}"), count(self.lies.get(one))));
        let events = Event::ALL.iter().map(|one| (one.to_string(), count(self.events.get(one))));
        faults.chain(lies).chain(events).collect()
    }
}

fn add<K: Ord + Copy>(sum: &mut BTreeMap<K, u64>, counts: &BTreeMap<K, u64>) {
    for (key, count) in counts {
        *sum.entry(*key).or_default() += count;
    }
}
