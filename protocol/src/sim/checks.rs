//! The simulator's invariant checks: at every step nothing is forged, lost or rolled back, and
//! after healing all replicas have converged.

use std::collections::{BTreeMap, BTreeSet};

use super::disk::Disk;
use super::node::{CatalogueHistory, Node, records_of};
use super::tally::Fault;
use super::{Run, Simulation, Violation};
use crate::catalogue::Catalogue;
use crate::fork::Fork;
use crate::head::Head;
use crate::id::{AgencyId, Digest, HeadId, RecordId, hash};
use crate::record::{Position, Record, RecordKind};
use crate::replica::Replica;
use crate::set_digest::SetDigest;
use crate::store::Store as _;

/// The checks' record of everything that was ever signed.
#[derive(Debug, Default)]
pub(super) struct Register {
    /// Records whose signature was checked.
    authentic: BTreeSet<RecordId>,
    /// The record of an honest agency at each position.
    signed: BTreeMap<(AgencyId, Position), RecordId>,
    /// Honest agencies that signed twice for one position. That is allowed after a restore from a
    /// backup, if no peer could report the newer head.
    forked: BTreeSet<AgencyId>,
    /// Honest agencies of which one honest node has held two conflicting heads.
    provable: BTreeSet<AgencyId>,
    /// Agencies for which a fork was reported.
    forks_reported: BTreeSet<AgencyId>,
    /// Whether any honest node's catalogue has changed since the last check.
    pub(super) has_changed: bool,
}

impl Simulation {
    /// Checks the changes that a step made at an honest node.
    pub(super) fn check_step(&mut self, index: usize) -> Run {
        let changed = self.check_writes(index)?;
        changed.iter().try_for_each(|agency| self.check_holding(index, agency))
    }

    /// Checks what must hold after every write, even if the step then fails. Returns the agencies
    /// whose catalogues an honest node has changed.
    pub(super) fn check_writes(&mut self, index: usize) -> Run<BTreeSet<AgencyId>> {
        let Some(node) = self.nodes.get(index) else { return Ok(BTreeSet::new()) };
        let is_honest = node.is_honest();
        let written = node.disk().written();
        for _ in 0..written.refused {
            self.tally.fault(Fault::FullDisk);
        }

        if !is_honest {
            // A dishonest node can also use its own stored records in lies.
            for record in &written.verified {
                self.liars.loot.record(record.clone());
            }
        }
        if !is_honest || written.agencies.is_empty() || !self.is_up(index) {
            return Ok(BTreeSet::new());
        }

        self.register.has_changed = true;
        for record in &written.verified {
            self.check_record(index, record)?;
        }
        for agency in &written.agencies {
            self.check_catalogue(index, agency)?;
        }
        Ok(written.agencies)
    }

    /// Checks that an accepted record was signed by its agency for this federation, and that an
    /// honest agency signs only one for each position.
    fn check_record(&mut self, index: usize, record: &Record) -> Run {
        self.check_authentic(index, record)?;

        let author = self.nodes.iter().position(|node| node.agency.id() == record.agency());
        let Some(author) = author.filter(|author| self.is_honest(*author)) else { return Ok(()) };
        if self.is_key_stolen(&record.agency()) {
            return Ok(()); // A thief may have signed it, and this node may not know yet.
        }
        self.check_not_superseded(index, record)?;
        self.check_signed_once(author, record)
    }

    fn check_authentic(&mut self, index: usize, record: &Record) -> Run {
        if self.register.authentic.contains(&record.id()) {
            return Ok(());
        }
        let author = self.nodes.iter().find(|node| node.agency.id() == record.agency());
        if author.is_none_or(|author| record.verify(&author.agency, &self.federation).is_err()) {
            let what = format!("{index} took in a record that {} did not sign", record.agency());
            return Err(self.failure(Violation::Forged, &what));
        }
        self.register.authentic.insert(record.id());
        Ok(())
    }

    /// Checks that a node takes in no record that is older than what it has shown for the entity.
    fn check_not_superseded(&self, index: usize, record: &Record) -> Run {
        if record.kind() == RecordKind::Withdrawal || self.is_excused(&record.agency()) {
            return Ok(());
        }
        let history = self.nodes.get(index).and_then(|node| node.shown.get(&record.agency()));
        if history.is_some_and(|history| is_superseded(history, record)) {
            let what = format!("{index} takes in {:?}, which was superseded", record.position());
            return Err(self.failure(Violation::Resurrected, &what));
        }
        Ok(())
    }

    /// Checks that an honest author signs one record for a position, unless it could not know of the first.
    fn check_signed_once(&mut self, author: usize, record: &Record) -> Run {
        let key = (record.agency(), record.position());
        let first_signed = *self.register.signed.entry(key).or_insert(record.id());
        if first_signed == record.id() || self.register.forked.contains(&record.agency()) {
            return Ok(());
        }

        if self
            .nodes
            .get(author)
            .is_none_or(|node| could_know_of_epoch(node, record.position().epoch))
        {
            let what = format!("{author} signed two records for {:?}", record.position());
            return Err(self.failure(Violation::SignedTwice, &what));
        }
        self.register.forked.insert(record.agency());
        Ok(())
    }

    /// Checks that a held head matches its set exactly and is not lower than an earlier one, and
    /// that no removed record reappears.
    fn check_catalogue(&mut self, index: usize, agency: &AgencyId) -> Run {
        let Some(replica) = self.replica_at(index) else { return Ok(()) };
        let Some(catalogue) = replica.catalogue(agency) else { return Ok(()) };
        self.check_verified_range(index, replica, catalogue)?;

        let Some(head) = catalogue.head.clone() else { return Ok(()) };
        let is_new_head = self.note_shown_head(index, &head)?;
        if !is_new_head {
            return Ok(());
        }

        let Some(replica) = self.replica_at(index) else { return Ok(()) };
        let records = records_of(replica.store(), agency);
        if digest_of(&records) != head.commitment().digest {
            let what = format!("{index} calls a set complete that {agency} did not sign");
            return Err(self.failure(Violation::Omission, &what));
        }
        if self.is_honest_agency(agency) {
            self.check_history(index, head, &records)
        } else {
            Ok(())
        }
    }

    /// Checks that the first unverified record that a catalogue counts as checked is not a forgery.
    fn check_verified_range(
        &self,
        index: usize,
        replica: &Replica<Disk>,
        catalogue: &Catalogue,
    ) -> Run {
        let unverified =
            replica.store().unverified_after(&catalogue.id(), Position::START, usize::MAX);
        let passed_over = unverified
            .unwrap_or_default()
            .into_iter()
            .find(|record| record.position() <= catalogue.checked);
        if let Some(record) = passed_over
            && record.verify(&catalogue.agency, &self.federation).is_err()
        {
            let what =
                format!("{index} counts {:?} as checked, which is forged", record.position());
            return Err(self.failure(Violation::Forged, &what));
        }
        Ok(())
    }

    /// Records the head that a node shows, and returns whether it is new. Fails if it is a lower one.
    fn note_shown_head(&mut self, index: usize, head: &Head) -> Run<bool> {
        let Some(node) = self.nodes.get_mut(index) else { return Ok(false) };
        let history = node.shown.entry(head.agency()).or_default();
        let rank = head.rank();
        if history.head == Some(rank) {
            return Ok(false);
        }
        if history.head.is_some_and(|last| last > rank) {
            let what = format!("{index} went back from {:?} to {rank:?}", history.head);
            return Err(self.failure(Violation::RolledBack, &what));
        }
        history.head = Some(rank);
        Ok(true)
    }

    /// Compares an honest agency's new head and records with those that a node has shown before.
    fn check_history(&mut self, index: usize, head: Head, records: &[Record]) -> Run {
        let agency = head.agency();
        let position = head.position();
        let is_key_stolen = self.is_key_stolen(&agency);
        let is_excused = self.is_excused(&agency);
        let Some(node) = self.nodes.get_mut(index) else { return Ok(()) };
        let history = node.shown.entry(agency).or_default();

        if !is_key_stolen {
            if history.heads.iter().any(|former| Fork::between(former, &head).is_some()) {
                self.register.provable.insert(agency);
            }
            // There is one list for each pair of nodes.
            history.heads.reserve_exact(1);
            history.heads.push(head);
        }
        if !is_excused && let Some(what) = find_resurrected(history, position, records) {
            return Err(self.failure(Violation::Resurrected, &format!("{index} {what}")));
        }
        Ok(())
    }

    /// Records that a node has reported a fork.
    pub(super) fn on_fork_reported(&mut self, index: usize, agency: AgencyId) -> Run {
        if !self.is_honest(index) {
            return Ok(());
        }
        self.tally.forks += 1;
        self.register.forks_reported.insert(agency);
        let author = self.nodes.iter().take(self.honest).find(|node| node.agency.id() == agency);
        if author.is_some_and(|author| !author.comeback.is_forgetful && !author.is_key_stolen) {
            let what = format!("{index} says that {agency} forked, which is honest");
            return Err(self.failure(Violation::Fork, &what));
        }
        Ok(())
    }

    /// Checks that every unavoidable fork of an honest agency was reported, if a node had the
    /// proof.
    pub(super) fn check_forks(&self) -> Run {
        match self.register.provable.difference(&self.register.forks_reported).next() {
            None => Ok(()),
            Some(agency) => {
                Err(self.failure(Violation::Fork, &format!("nobody said that {agency} forked")))
            }
        }
    }

    /// Returns whether a publisher waits for a catalogue of which no honest node has a complete copy.
    /// Parts are not served, so the nodes differ until its operator starts a new catalogue.
    fn is_beyond_recovery(&self, publisher: &Node) -> bool {
        let is_recovering = publisher.replica().is_some_and(Replica::is_recovering);
        if !publisher.comeback.has_lost_data || !is_recovering {
            return false;
        }

        let replicas = self.nodes.iter().take(self.honest).filter_map(Node::replica);
        let mut copies = replicas.filter_map(|replica| replica.catalogue(&publisher.agency.id()));
        !copies.any(|copy| copy.head.as_ref().is_some_and(|head| copy.fulfils(head)))
    }

    /// Returns the root over the honest agencies, if all honest nodes are up and agree on them.
    pub(super) fn common_root(&self) -> Option<Digest> {
        let publishers = self.nodes.iter().take(self.honest);
        let recoverable = publishers.filter(|node| !self.is_beyond_recovery(node));
        let agencies: BTreeSet<AgencyId> = recoverable.map(|node| node.agency.id()).collect();
        let heads_at = |index: usize| -> Option<Vec<(AgencyId, HeadId)>> {
            let replica = self.replica_at(index)?;
            let head_id =
                |agency: &AgencyId| Some((*agency, replica.catalogue(agency)?.head.as_ref()?.id()));
            Some(agencies.iter().filter_map(head_id).collect())
        };

        let first_heads = heads_at(0)?;
        let is_common =
            (1..self.honest).all(|index| heads_at(index).as_ref() == Some(&first_heads));
        if !is_common {
            return None;
        }

        let mut hash_input: Vec<u8> = Vec::new();
        for (agency, head) in &first_heads {
            hash_input.extend_from_slice(agency.as_bytes());
            hash_input.extend_from_slice(head.as_bytes());
        }
        Some(Digest::from_bytes(hash("dela 1 root", &[&hash_input])))
    }

    /// Returns whether all honest nodes know the same newest head of every dishonest agency, and
    /// either all or none of them hold its set.
    ///
    /// An agency can announce records that it never delivers, in which case no node holds them.
    pub(super) fn agree_on_dishonest(&self) -> bool {
        let dishonest = self.nodes.iter().skip(self.honest).map(|node| node.agency.id());
        dishonest.filter(|agency| self.is_common(agency)).all(|agency| {
            let newest_at = |index: usize| {
                let catalogue = self.replica_at(index)?.catalogue(&agency)?;
                let newest_rank = catalogue.newest_rank()?;
                let holds_its_set = catalogue.head.as_ref().map(Head::rank) == Some(newest_rank);
                Some((newest_rank, holds_its_set))
            };
            let first = newest_at(0);
            (1..self.honest).all(|index| newest_at(index) == first)
        })
    }

    /// Returns whether every record's own signature was checked everywhere.
    pub(super) fn is_all_checked(&self) -> bool {
        let mut replicas = self.nodes.iter().take(self.honest).filter_map(|node| node.replica());
        replicas.all(|replica| replica.catalogues().all(Catalogue::is_checked))
    }

    /// Checks that no honest node's store shows a gap in a catalogue that its replica has complete
    /// and verified. A node takes its warnings about missing records from the store.
    pub(super) fn check_no_gaps(&self) -> Run {
        let is_whole = |catalogue: &&Catalogue| catalogue.is_complete() && catalogue.is_checked();
        for (index, node) in self.nodes.iter().take(self.honest).enumerate() {
            let Some(replica) = node.replica() else { continue };
            let stored = replica.store().catalogues().unwrap_or_default();
            let whole_in_store: BTreeSet<AgencyId> =
                stored.iter().filter(is_whole).map(Catalogue::id).collect();

            let mut whole = replica.catalogues().filter(is_whole).map(Catalogue::id);
            if let Some(agency) = whole.find(|agency| !whole_in_store.contains(agency)) {
                let what = format!("{index} has all records of {agency}, but reports a gap");
                return Err(self.failure(Violation::Diverged, &what));
            }
        }
        Ok(())
    }

    /// Describes the agencies on which the honest nodes differ.
    pub(super) fn differences(&self) -> String {
        let mut lines = self.council_differences();
        if !self.is_all_decided() {
            lines.push("not all is decided".to_owned());
        }
        for (author, agency) in self.nodes.iter().map(|node| node.agency.id()).enumerate() {
            let view_at = |index: usize| {
                let replica = self.replica_at(index)?;
                let catalogue = replica.catalogue(&agency)?;
                let describe = |head: &Option<Head>| {
                    head.as_ref()
                        .map(|head| (head.position().epoch, head.position().seq, head.id().short()))
                };
                Some((describe(&catalogue.head), describe(&catalogue.claimed)))
            };
            let views: Vec<_> = (0..self.honest).map(view_at).collect();
            if views.iter().any(|view| *view != view_at(0)) {
                let kind = if author < self.honest { "honest" } else { "dishonest" };
                lines.push(format!("{kind} agency of {author}: {views:?}"));
            }
        }
        lines.join("; ")
    }

    /// Checks that all honest nodes hold the same records of every agency.
    pub(super) fn check_equality(&self) -> Run {
        for agency in self.nodes.iter().map(|node| node.agency.id()) {
            let records_at = |index: usize| -> Option<Vec<(RecordId, bool)>> {
                let disk = self.replica_at(index)?.store();
                let records = records_of(disk, &agency);
                Some(records.iter().map(|record| (record.id(), disk.shows(record))).collect())
            };
            let is_complete_at = |index: usize| {
                let catalogue =
                    self.replica_at(index).and_then(|replica| replica.catalogue(&agency));
                catalogue.is_some_and(Catalogue::is_complete)
            };

            let is_withheld =
                !self.is_honest_agency(&agency) && !(0..self.honest).all(is_complete_at);
            if is_withheld || !self.is_common(&agency) {
                // The agency withholds its records, or is not a member.
                continue;
            }

            if let Some(other) = (1..self.honest).find(|index| records_at(*index) != records_at(0))
            {
                let [at_first, at_other] =
                    [records_at(0), records_at(other)].map(Option::unwrap_or_default);
                let differing = at_first.iter().filter(|record| !at_other.contains(record));
                let what = format!(
                    "0 and {other} hold or show different records under one head of {agency}: {:?}",
                    differing.collect::<Vec<_>>()
                );
                return Err(self.failure(Violation::Diverged, &what));
            }
        }
        Ok(())
    }

    /// Returns whether an honest agency may contradict itself, because its node restarted unaware
    /// of a loss, its only copies are gone, or its key was stolen.
    fn is_excused(&self, agency: &AgencyId) -> bool {
        let author = self.nodes.iter().find(|node| node.agency.id() == *agency);
        let is_excused = |node: &Node| {
            node.comeback.is_forgetful || node.comeback.has_lost_data || node.is_key_stolen
        };
        author.is_some_and(is_excused)
    }

    /// Returns whether a thief signs in the name of an agency.
    fn is_key_stolen(&self, agency: &AgencyId) -> bool {
        self.nodes.iter().any(|node| node.is_key_stolen && node.agency.id() == *agency)
    }

    fn is_honest_agency(&self, agency: &AgencyId) -> bool {
        self.nodes.iter().take(self.honest).any(|node| node.agency.id() == *agency)
    }
}

/// Returns whether a node has shown a later record or a withdrawal for this record's entity.
fn is_superseded(history: &CatalogueHistory, record: &Record) -> bool {
    let entity = record.entity();
    let newest = history.gone.get(&entity).max(history.live.get(&entity));
    newest.is_some_and(|newest| record.position() < *newest)
}

/// Returns whether a node could know that it had used an epoch. Any responding peer with data from
/// that epoch would have made it start the next.
fn could_know_of_epoch(node: &Node, epoch: u32) -> bool {
    let comeback = &node.comeback;
    let knew_epoch =
        |peer: &usize| comeback.knew.get(peer).is_some_and(|known| known.epoch >= epoch);
    !comeback.is_forgetful || comeback.answered.iter().any(knew_epoch)
}

fn digest_of(records: &[Record]) -> Digest {
    let mut set = SetDigest::empty();
    for record in records {
        set.add(&record.id());
    }
    set.digest()
}

/// Compares the records at a head with those shown before, and describes any superseded record that
/// has reappeared.
fn find_resurrected(
    history: &mut CatalogueHistory,
    head_position: Position,
    records: &[Record],
) -> Option<String> {
    let live: BTreeMap<_, _> = records
        .iter()
        .filter(|record| record.kind() != RecordKind::Withdrawal)
        .map(|record| (record.entity(), record))
        .collect();

    for (entity, record) in &live {
        if is_superseded(history, record) {
            return Some(format!("shows {:?} again, which was superseded", record.position()));
        }
        history.gone.remove(entity);
    }

    for entity in history.live.keys().filter(|entity| !live.contains_key(*entity)) {
        history.gone.insert(*entity, head_position);
    }
    history.live = live.into_iter().map(|(entity, record)| (entity, record.position())).collect();
    None
}
