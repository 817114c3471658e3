//! Agencies that go on publishing while the council disputes their membership.
//!
//! Each publication replaces a record, so a node that follows it can no longer supply an earlier
//! catalogue. A head stands for a complete catalogue here.

use std::collections::{BTreeMap, BTreeSet};

use super::{NODES, ROUNDS_MAX, Run, Simulation};
use crate::federation::decision::{Decision, Disposition, Motion};
use crate::federation::keeping::RENEWAL;
use crate::federation::{Admittance, Standing};
use crate::head::{Head, Rank};
use crate::id::AgencyId;
use crate::key::SecretKey;

/// The number of these agencies. They are few, so that the motions about them meet.
pub(super) const DISPUTED: usize = 2;

/// The catalogues at the nodes.
#[derive(Debug, Default)]
pub(super) struct Records {
    held: BTreeMap<(usize, AgencyId), Head>,
    /// The newest catalogue that each node has received.
    received: BTreeMap<(usize, AgencyId), Head>,
    /// The agencies whose records a node has deleted because it was told to.
    deleted: BTreeSet<AgencyId>,
}

impl Simulation {
    pub(super) fn held(&self, index: usize, agency: &AgencyId) -> Option<&Head> {
        self.lasting.as_ref()?.records.held.get(&(index, *agency))
    }

    fn disputed(&self) -> Vec<AgencyId> {
        self.people.iter().take(DISPUTED).map(super::Person::id).collect()
    }

    /// Sometimes lets an agency publish, whatever its standing. Most nodes hear of it.
    pub(super) fn publish(&mut self) {
        let author = self.index(DISPUTED * 10);
        if author >= DISPUTED {
            return;
        }

        let person = self.people.get(author);
        let Some(head) = person.and_then(|person| person.head(&self.id, self.step, self.now()))
        else {
            return;
        };
        self.note(|_| format!("agency {author} publishes"));
        for index in 0..NODES {
            if !self.is_cut(author, index) && self.per_mille(900) {
                self.receive(index, &head);
            }
        }
    }

    fn receive(&mut self, index: usize, head: &Head) {
        let agency = head.agency();
        let is_allowed = match self.node(index).admittance(&agency) {
            Admittance::Full => true,
            Admittance::Pinned(pin) => pin == head,
            Admittance::Frozen | Admittance::Hidden | Admittance::None => false,
        };
        let is_new = self.held(index, &agency).is_none_or(|held| held.rank() < head.rank());
        // The agency's own node is shut down in the end, so its copy does not count.
        let is_own = self.people.get(index).is_some_and(|person| person.id() == agency);

        if is_allowed
            && is_new
            && !is_own
            && let Some(lasting) = &mut self.lasting
        {
            lasting.records.held.insert((index, agency), head.clone());
            lasting.records.received.insert((index, agency), head.clone());
        }
    }

    pub(super) fn exchange_records(&mut self, one: usize, other: usize) {
        for agency in self.disputed() {
            for (from, to) in [(one, other), (other, one)] {
                let Some(head) = self.held(from, &agency).cloned() else { continue };
                let admittance = self.node(from).admittance(&agency);
                let is_served =
                    admittance == Admittance::Full || admittance == Admittance::Pinned(&head);
                if is_served {
                    self.receive(to, &head);
                }
            }
        }
    }

    /// Drops the catalogues that a node's decisions no longer allow.
    pub(super) fn apply_pins(&mut self, index: usize) {
        let own_agency = self.people.get(index).map(super::Person::id);
        let (Some(lasting), Some(node)) = (self.lasting.as_mut(), self.nodes.get(index)) else {
            return;
        };
        let Records { held, deleted, .. } = &mut lasting.records;
        held.retain(|(holder, agency), head| {
            if *holder != index {
                return true;
            }
            match node.admittance(agency) {
                Admittance::Full | Admittance::Frozen => true,
                Admittance::Pinned(pin) => {
                    head.rank() <= pin.rank() || node.retains(own_agency, head)
                }
                Admittance::Hidden | Admittance::None => {
                    deleted.insert(*agency);
                    false
                }
            }
        });
    }

    /// Proposes a decision about one of these agencies, whatever else is open.
    pub(super) fn dispute(&mut self, index: usize, key: &SecretKey) -> Run {
        let disputed_index = self.index(DISPUTED);
        let roll = self.below(8);
        let Some(agency) = self.disputed().get(disputed_index).copied() else { return Ok(()) };
        let member = self.node(index).member(&agency);
        let member = member
            .filter(|member| matches!(member.standing, Standing::Member | Standing::Suspended));
        let Some(generation) = member.map(|member| member.generation) else { return Ok(()) };

        let revoke = |disposition, last_head| Decision::Revoke {
            agency,
            generation,
            disposition,
            last_head,
            successor: None,
        };
        let decision = match (roll, self.held(index, &agency)) {
            (0, _) => revoke(Disposition::Purge, None),
            (1 | 2, _) => Decision::Quota { agency, generation, serial: 1, records_max: self.step },
            (3, _) | (_, None) => Decision::Suspend { agency, generation },
            (_, Some(head)) => revoke(Disposition::Keep, Some(head.clone())),
        };
        self.propose_at(index, key, decision).map(drop)
    }

    /// Lets the seats pass the renewals, and checks that every node then has the kept records.
    pub(super) fn settle_records(&mut self) -> Run {
        if self.lasting.is_none() {
            return Ok(());
        }
        for _ in 0..ROUNDS_MAX {
            let before = self.node(0).digest();
            self.step += 1;
            for index in 0..NODES {
                self.sign_routine_acts(index)?;
            }
            self.heal()?;
            self.pass_renewals()?;
            self.heal()?;
            if self.node(0).digest() == before {
                return self.disputed().iter().try_for_each(|agency| self.check_kept(agency));
            }
        }
        self.require(false, "routine acts end", 0)
    }

    /// Votes for the open renewals with every seat. A council can need its dishonest seats too.
    fn pass_renewals(&mut self) -> Run {
        let node = self.node(0);
        let honest = (0..NODES).filter_map(|index| self.seat_at(index)).map(|(_, key)| key);
        let mut keys: Vec<SecretKey> = honest.chain(self.dishonest_keys()).collect();
        keys.retain(|key| {
            node.charter().is_some_and(|council| node.seat_of(council, &key.public()).is_some())
        });

        let open = node.open_motions().filter(|motion| motion.statement().reason == RENEWAL);
        for motion in open.cloned().collect::<Vec<Motion>>() {
            for key in &keys {
                let objects = self.is_honest(&key.public())
                    && self.node(0).objection(&key.public(), &motion).is_some();
                if !objects {
                    let vote = self.vote_for(key, motion.id());
                    self.submit_acts(0, &[vote])?;
                }
            }
        }
        Ok(())
    }

    fn check_kept(&self, agency: &AgencyId) -> Run {
        let node = self.node(0);
        let Admittance::Pinned(pin) = node.admittance(agency) else { return Ok(()) };
        let Some(newest) = self.newest_head_received_by_seats(agency) else { return Ok(()) };

        for index in self.other_nodes(agency) {
            // A seat can sign its vote twice, so nodes may differ on when the decision passed.
            let holds_pin_or_reports = self
                .held(index, agency)
                .is_some_and(|head| head == pin || self.node(index).is_left_out(head));
            let is_whole = pin.rank() >= newest && holds_pin_or_reports;
            self.require(is_whole, "keep keeps every record", index)?;
        }
        Ok(())
    }

    /// Returns the rank of an agency's newest head that reached a node with a seat on every council, or
    /// `None` if a decision has deleted its records.
    fn newest_head_received_by_seats(&self, agency: &AgencyId) -> Option<Rank> {
        let records = &self.lasting.as_ref()?.records;
        if records.deleted.contains(agency) {
            return None;
        }

        let always_had_seat = |index: &usize| {
            let person = self.people.get(*index);
            self.node(0)
                .charters()
                .all(|(charter, _)| person.is_some_and(|person| person.key_on(charter).is_some()))
        };
        let seats = self.other_nodes(agency).filter(always_had_seat);
        seats.filter_map(|index| records.received.get(&(index, *agency))).map(Head::rank).max()
    }

    /// Returns the nodes that do not belong to an agency.
    fn other_nodes(&self, agency: &AgencyId) -> impl Iterator<Item = usize> {
        let people = self.people.iter().take(NODES).enumerate();
        people.filter(move |(_, person)| person.id() != *agency).map(|(index, _)| index)
    }
}
