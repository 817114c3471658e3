//! The simulator's invariant checks: at every step nothing is forged, lost or rolled back, and
//! after healing all replicas have converged.

use std::collections::{BTreeMap, BTreeSet};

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
        if !self.register.authentic.contains(&record.id()) {
            let agency = self.nodes.iter().find(|node| node.agency.id() == record.agency());
            let is_signed =
                agency.is_some_and(|node| record.verify(&node.agency, &self.federation).is_ok());
            if !is_signed {
                return Err(self.broken(
                    Violation::Forged,
                    &format!("{index} took in a record that {} did not sign", record.agency()),
                ));
            }
            self.register.authentic.insert(record.id());
        }

        let author = self.nodes.iter().position(|node| node.agency.id() == record.agency());
        let Some(author) = author.filter(|author| *author < self.honest) else { return Ok(()) };
        if self.is_key_stolen(&record.agency()) {
            return Ok(()); // A thief may have signed it, and this node may not know yet.
        }

        let seen = self.nodes.get(index).and_then(|node| node.shown.get(&record.agency()));
        let gone = seen.and_then(|seen| seen.gone.get(&record.entity()));
        let live = seen.and_then(|seen| seen.live.get(&record.entity()));
        let is_superseded = gone.max(live).is_some_and(|newest| record.position() < *newest);
        if record.kind() != RecordKind::Withdrawal
            && !self.is_excused(&record.agency())
            && is_superseded
        {
            let what = format!("{index} takes in {:?}, which was superseded", record.position());
            return Err(self.broken(Violation::Resurrected, &what));
        }

        let key = (record.agency(), record.position());
        let first_signed = *self.register.signed.entry(key).or_insert(record.id());
        if first_signed != record.id() && !self.register.forked.contains(&record.agency()) {
            // Any responding peer with data from that epoch would have made it start the next.
            let could_know = self.nodes.get(author).is_none_or(|node| {
                let comeback = &node.comeback;
                let knew_epoch = |peer: &usize| {
                    let knew = comeback.knew.get(peer);
                    knew.is_some_and(|knew| knew.epoch >= record.position().epoch)
                };
                !comeback.is_forgetful || comeback.answered.iter().any(knew_epoch)
            });
            if could_know {
                return Err(self.broken(
                    Violation::SignedTwice,
                    &format!("{author} signed two records for {:?}", record.position()),
                ));
            }
            self.register.forked.insert(record.agency());
        }
        Ok(())
    }

    /// Checks that a held head matches its set exactly and is not lower than an earlier one, and
    /// that no removed record reappears.
    fn check_catalogue(&mut self, index: usize, agency: &AgencyId) -> Run {
        let is_author_honest = self.is_honest_agency(agency);
        let is_excused = self.is_excused(agency);
        let is_key_stolen = self.is_key_stolen(agency);
        let Some(replica) = self.nodes.get(index).and_then(super::node::Node::replica) else {
            return Ok(());
        };
        let Some(catalogue) = replica.catalogues().find(|catalogue| catalogue.id() == *agency)
        else {
            return Ok(());
        };

        let checked = catalogue.checked;
        let unverified = replica.store().unverified_after(agency, Position::START, usize::MAX);
        let passed_over =
            unverified.unwrap_or_default().into_iter().find(|record| record.position() <= checked);
        let head = catalogue.head.clone();
        if let Some(record) = passed_over
            && record.verify(&catalogue.agency, &self.federation).is_err()
        {
            let what =
                format!("{index} counts {:?} as checked, which is forged", record.position());
            return Err(self.broken(Violation::Forged, &what));
        }

        let Some(head) = head else { return Ok(()) };
        let Some(node) = self.nodes.get_mut(index) else { return Ok(()) };
        let super::node::State::Up(replica) = &node.state else { return Ok(()) };
        let seen = node.shown.entry(*agency).or_default();
        let rank = head.rank();
        if seen.head == Some(rank) {
            return Ok(());
        }
        if seen.head.is_some_and(|last| last > rank) {
            let what = format!("{index} went back from {:?} to {rank:?}", seen.head);
            return Err(self.broken(Violation::RolledBack, &what));
        }
        seen.head = Some(rank);

        let records = records_of(replica.store(), agency);
        let mut set = SetDigest::empty();
        for record in &records {
            set.add(&record.id());
        }
        if set.digest() != head.commitment().digest {
            let what = format!("{index} calls a set complete that {agency} did not sign");
            return Err(self.broken(Violation::Omission, &what));
        }

        if is_author_honest && !is_key_stolen {
            if seen.heads.iter().any(|former| Fork::between(former, &head).is_some()) {
                self.register.provable.insert(*agency);
            }
            // There is one list for each pair of nodes.
            seen.heads.reserve_exact(1);
            seen.heads.push(head);
        }
        if is_author_honest
            && !is_excused
            && let Some(what) = resurrected(seen, rank.position, &records)
        {
            return Err(self.broken(Violation::Resurrected, &format!("{index} {what}")));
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
            return Err(self.broken(Violation::Fork, &what));
        }
        Ok(())
    }

    /// Checks that every unavoidable fork of an honest agency was reported, if a node had the
    /// proof.
    pub(super) fn check_forks(&self) -> Run {
        match self.register.provable.difference(&self.register.forks_reported).next() {
            None => Ok(()),
            Some(agency) => {
                Err(self.broken(Violation::Fork, &format!("nobody said that {agency} forked")))
            }
        }
    }

    /// Returns whether a publisher waits for a catalogue of which no honest node has a complete copy.
    /// Parts are not served, so the nodes differ until its operator starts a new catalogue.
    fn is_beyond_recovery(&self, publisher: &Node) -> bool {
        let is_whole = |held: &Catalogue| {
            held.id() == publisher.agency.id()
                && held.head.as_ref().is_some_and(|head| held.fulfils(head))
        };
        let mut replicas = self.nodes.iter().take(self.honest).filter_map(Node::replica);
        publisher.comeback.has_lost_data
            && publisher.replica().is_some_and(Replica::is_recovering)
            && !replicas.any(|replica| replica.catalogues().any(is_whole))
    }

    /// Returns the root over the honest agencies, if all honest nodes are up and agree on them.
    pub(super) fn common_root(&self) -> Option<Digest> {
        let publishers = self.nodes.iter().take(self.honest);
        let recoverable = publishers.filter(|node| !self.is_beyond_recovery(node));
        let agencies: BTreeSet<AgencyId> = recoverable.map(|node| node.agency.id()).collect();
        let heads = |index: usize| -> Option<Vec<(AgencyId, HeadId)>> {
            let replica = self.nodes.get(index)?.replica()?;
            let held = replica.catalogues().filter(|catalogue| agencies.contains(&catalogue.id()));
            Some(
                held.filter_map(|catalogue| Some((catalogue.id(), catalogue.head.as_ref()?.id())))
                    .collect(),
            )
        };

        let first = heads(0)?;
        let is_common = (1..self.honest).all(|index| heads(index).as_ref() == Some(&first));
        if !is_common {
            return None;
        }

        let mut bytes: Vec<u8> = Vec::new();
        for (agency, head) in &first {
            bytes.extend_from_slice(agency.as_bytes());
            bytes.extend_from_slice(head.as_bytes());
        }
        Some(Digest::from_bytes(hash("dela 1 root", &[&bytes])))
    }

    /// Returns whether all honest nodes know the same newest head of every dishonest agency, and
    /// either all or none of them hold its set.
    ///
    /// An agency can announce records that it never delivers, in which case no node holds them.
    pub(super) fn agree_on_dishonest(&self) -> bool {
        let dishonest = self.nodes.iter().skip(self.honest).map(|node| node.agency.id());
        dishonest.filter(|agency| self.is_common(agency)).all(|agency| {
            let newest_at = |index: usize| {
                let replica = self.nodes.get(index)?.replica()?;
                let catalogue = replica.catalogues().find(|catalogue| catalogue.id() == agency)?;
                let newest =
                    catalogue.head.iter().chain(&catalogue.claimed).map(Head::rank).max()?;
                Some((newest, catalogue.head.as_ref().map(Head::rank) == Some(newest)))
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
                return Err(self.broken(Violation::Diverged, &what));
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
            let held = |index: usize| {
                let replica = self.nodes.get(index)?.replica()?;
                let catalogue = replica.catalogues().find(|catalogue| catalogue.id() == agency)?;
                let position = |head: &Option<Head>| {
                    head.as_ref()
                        .map(|head| (head.position().epoch, head.position().seq, head.id().short()))
                };
                Some((position(&catalogue.head), position(&catalogue.claimed)))
            };
            let views: Vec<_> = (0..self.honest).map(held).collect();
            if views.iter().any(|view| *view != held(0)) {
                let kind = if author < self.honest { "honest" } else { "dishonest" };
                lines.push(format!("{kind} agency of {author}: {views:?}"));
            }
        }
        lines.join("; ")
    }

    /// Checks that all honest nodes hold the same records of every agency.
    pub(super) fn check_equality(&self) -> Run {
        for agency in self.nodes.iter().map(|node| node.agency.id()) {
            let held = |index: usize| -> Option<Vec<(RecordId, bool)>> {
                let disk = self.nodes.get(index)?.replica()?.store();
                let records = records_of(disk, &agency);
                Some(records.iter().map(|record| (record.id(), disk.shows(record))).collect())
            };
            let complete = |index: usize| {
                let replica = self.nodes.get(index).and_then(super::node::Node::replica);
                replica.is_some_and(|replica| {
                    replica
                        .catalogues()
                        .any(|catalogue| catalogue.id() == agency && catalogue.is_complete())
                })
            };

            let is_withheld =
                (0..self.honest).any(|index| !complete(index)) && !self.is_honest_agency(&agency);
            if is_withheld || !self.is_common(&agency) {
                // The agency withholds its records, or is not a member.
                continue;
            }

            if let Some(other) = (1..self.honest).find(|index| held(*index) != held(0)) {
                let [at_first, at_other] = [held(0), held(other)].map(Option::unwrap_or_default);
                let differing = at_first.iter().filter(|record| !at_other.contains(record));
                let what = format!(
                    "0 and {other} hold or show different records under one head of {agency}: {:?}",
                    differing.collect::<Vec<_>>()
                );
                return Err(self.broken(Violation::Diverged, &what));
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

/// Compares the records at a head with those shown before, and describes any superseded record that
/// has reappeared.
fn resurrected(seen: &mut CatalogueHistory, head: Position, records: &[Record]) -> Option<String> {
    let live: BTreeMap<_, _> = records
        .iter()
        .filter(|record| record.kind() != RecordKind::Withdrawal)
        .map(|record| (record.entity(), record))
        .collect();

    for (entity, record) in &live {
        let newer = seen.gone.get(entity).max(seen.live.get(entity));
        if newer.is_some_and(|newer| record.position() < *newer) {
            return Some(format!("shows {:?} again, which was superseded", record.position()));
        }
        seen.gone.remove(entity);
    }

    for entity in seen.live.keys().filter(|entity| !live.contains_key(*entity)) {
        seen.gone.insert(*entity, head);
    }
    seen.live = live.into_iter().map(|(entity, record)| (entity, record.position())).collect();
    None
}
