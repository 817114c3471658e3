//! Simulated publishers: the statements that they submit and the acknowledgements that they
//! receive.

use std::collections::BTreeMap;

use super::node::{Loss, State, complete_at, records_of};
use super::tally::Fault;
use super::{Run, Simulation};
use crate::federation::Admittance;
use crate::id::EntityId;
use crate::limits::RECOVERY_PATIENCE;
use crate::record::{Position, RecordKind, Statement};
use crate::replica::PublishError;
use crate::store::MemoryStore;

/// The values that replicas may serve for one entity. Each is a body, or `None` if the entity is
/// withdrawn or was never published.
#[derive(Debug)]
pub(super) struct Offer {
    /// Every value ever submitted, in order, starting with `None`. No catalogue from before a
    /// value's position has it.
    stated: Vec<(Position, Option<Vec<u8>>)>,
    /// The index of the oldest acceptable value: the last acknowledged one, unless its only copy
    /// was lost.
    from: usize,
}

impl Default for Offer {
    fn default() -> Self {
        Self { stated: vec![(Position::START, None)], from: 0 }
    }
}

impl Offer {
    fn state(&mut self, position: Position, body: Option<Vec<u8>>, is_acknowledged: bool) {
        self.stated.push((position, body));
        if is_acknowledged {
            self.from = self.stated.len() - 1;
        }
    }

    /// Lowers the expectation to the newest value that some node still has, in a copy at `held`. A
    /// copy from before an entity was published does not have its later withdrawal.
    fn lower(&mut self, held: Position, kept: &[Option<Vec<u8>>]) {
        let is_kept = |(position, body): &(Position, _)| *position <= held && kept.contains(body);
        let newest = self.stated.iter().rposition(is_kept).unwrap_or(0);
        self.from = self.from.min(newest);
    }

    pub(super) fn allows(&self, held: Option<&[u8]>) -> bool {
        self.stated.iter().skip(self.from).any(|(_, body)| body.as_deref() == held)
    }
}

/// Returns the body of each live record of an agency.
pub(super) fn offered<S: crate::store::Store>(
    store: &S,
    agency: &crate::id::AgencyId,
) -> BTreeMap<EntityId, Vec<u8>> {
    records_of(store, agency)
        .into_iter()
        .filter(|record| record.kind() != RecordKind::Withdrawal)
        .map(|record| (record.entity(), record.body().to_vec()))
        .collect()
}

impl Simulation {
    /// Publishes random statements at a node. With `then_crash`, the node crashes before it sends
    /// anything.
    pub(super) fn publish(&mut self, index: usize, then_crash: bool) -> Run {
        let statements = self.statements(index);
        self.crashes_after_publication = then_crash;
        self.publish_these(index, statements)?;
        self.crashes_after_publication = false;
        if self.is_honest(index) { Ok(()) } else { self.commit_to_forged(index) }
    }

    fn statements(&mut self, index: usize) -> Vec<Statement> {
        // Two agencies are large, so that their records are not all verified immediately.
        let is_large = index == 0 || index == self.honest;
        let entities = if is_large { 200 } else { 20 };
        let count = if is_large && self.below(3) == 0 { 100 } else { 1 + self.below(4) };
        (0..count)
            .map(|_| {
                let iri = format!("https://example.org/{index}/{}", self.below(entities));
                if self.below(5) == 0 {
                    return Statement::withdraw(&iri, "no longer kept");
                }
                let size = if self.below(8) == 0 { 20_000 } else { 40 };
                describe_entity(&iri, self.chance.rand_u64(), size)
            })
            .collect()
    }

    /// Publishes statements, and returns whether they were acknowledged.
    pub(super) fn publish_these(&mut self, index: usize, statements: Vec<Statement>) -> Run<bool> {
        let now = self.local(index);
        let Some(node) = self.nodes.get_mut(index) else { return Ok(false) };
        let State::Up(replica) = &mut node.state else { return Ok(false) };
        let result = replica.publish(statements.clone(), now);
        let is_store_failure = matches!(result, Err(PublishError::Store(_)));
        if result.is_ok() || is_store_failure {
            let agency = node.agency.id();
            let position = result.as_ref().map_or(node.published, |(done, _)| done.position);
            // Of several statements about one entity, the last wins.
            let last: BTreeMap<EntityId, Statement> =
                statements.into_iter().map(|one| (one.entity(&agency), one)).collect();
            for (entity, statement) in last {
                let body = (statement.kind != RecordKind::Withdrawal).then_some(statement.body);
                // Withdrawing a forgotten entity signs nothing, so a peer may still bring it back.
                let is_forgotten = node.comeback.is_forgetful
                    && body.is_none()
                    && !records_of(node.disk(), &agency).iter().any(|it| it.entity() == entity);
                let is_acknowledged = result.is_ok() && !is_forgotten;
                node.offers.entry(entity).or_default().state(position, body, is_acknowledged);
            }
        }
        match result {
            Ok((published, outputs)) => {
                node.published = published.position;
                if node.is_honest() {
                    self.tally.acknowledged += 1;
                }
                self.note(|| format!("{index}: published up to {:?}", published.position));
                if self.crashes_after_publication {
                    self.check_step(index)?;
                    self.tally.fault(Fault::SuddenCrash);
                    self.crash(index, Loss::Unflushed)?;
                    return Ok(true);
                }
                self.carry_out(index, outputs)?;
                self.check_step(index)?;
                Ok(true)
            }
            Err(PublishError::Store(_)) => {
                self.fail(index)?;
                Ok(false)
            }
            Err(error) => {
                if self.is_honest(index) {
                    self.tally.refused += 1;
                }
                self.note(|| format!("{index}: not published: {error}"));
                Ok(false)
            }
        }
    }

    /// After a loss, lowers each publisher's expectations to the complete, flushed copies that
    /// honest nodes still have.
    pub(super) fn lower_expectations(&mut self) {
        for publisher in 0..self.honest {
            self.lower_expectations_of(publisher, (0..self.honest).collect());
        }
    }

    pub(super) fn lower_expectations_of(&mut self, publisher: usize, keepers: Vec<usize>) {
        // Other nodes drop an expelled agency's records once they learn of the decision.
        let is_expelled = self.is_expelled(publisher);
        let keepers = keepers.into_iter().filter(|keeper| !is_expelled || *keeper == publisher);
        let copies: Vec<MemoryStore> =
            keepers.filter_map(|keeper| Some(self.nodes.get(keeper)?.disk().flushed())).collect();
        let Some(node) = self.nodes.get_mut(publisher) else { return };
        let agency = node.agency.id();
        let complete: Vec<(Position, BTreeMap<EntityId, Vec<u8>>)> = copies
            .iter()
            .filter_map(|copy| Some((complete_at(copy, &agency)?, offered(copy, &agency))))
            .collect();
        let newest = complete.iter().map(|(position, _)| *position).max();
        if newest.unwrap_or(Position::START) < node.published {
            node.comeback.has_lost_data = true;
        }
        for (entity, offer) in &mut node.offers {
            // Use only the newest copies, because a value in an older one may be older than it
            // looks.
            let kept = complete.iter().filter(|(position, _)| Some(*position) == newest);
            let kept: Vec<Option<Vec<u8>>> =
                kept.map(|(_, bodies)| bodies.get(entity).cloned()).collect();
            offer.lower(newest.unwrap_or(Position::START), &kept);
        }
    }

    /// Records which peers could correct a node that restarted unaware of a loss.
    pub(super) fn note_unaware_restart(&mut self, index: usize, loss: Loss) {
        if !matches!(loss, Loss::Everything | Loss::OldCopy) {
            return;
        }
        let Some(node) = self.nodes.get(index) else { return };
        let agency = node.agency.id();
        let own = complete_at(&node.disk().flushed(), &agency);
        let reach: Vec<usize> = self
            .neighbours(index)
            .into_iter()
            .filter(|other| self.is_honest(*other))
            .filter(|other| self.network.hears(index, *other) && self.network.hears(*other, index))
            .collect();
        let held_by = |other: usize| {
            let replica = self.nodes.get(other).and_then(super::node::Node::replica)?;
            let mut catalogues = replica.catalogues();
            let catalogue = catalogues.find(|one| one.id() == agency)?;
            Some(catalogue.head.as_ref()?.position())
        };
        let held = reach.iter().filter_map(|other| Some((*other, held_by(*other)?)));
        let knew = held.filter(|(_, held)| Some(*held) > own).collect();
        if let Some(node) = self.nodes.get_mut(index) {
            node.comeback.is_forgetful = true;
            node.comeback.knew = knew;
            node.comeback.answered.clear();
        }
        self.lower_expectations_of(index, reach.into_iter().chain([index]).collect());
    }

    /// Lowers the expectations of a node that is about to replace its key, if it is unaware of a loss and
    /// no peer has told it. What the old key signed beyond its copy cannot be told from a thief's records.
    pub(super) fn note_unaware_rotation(&mut self, index: usize) {
        let Some(node) = self.nodes.get(index) else { return };
        let may_sign = node.replica().is_some_and(|replica| replica.recovery().is_none());
        let back = &node.comeback;
        if may_sign && back.is_forgetful && !back.knew.is_empty() && back.answered.is_empty() {
            self.lower_expectations_of(index, vec![index]);
        }
    }

    /// Records what an honest peer's heads can tell a restarted node about its own catalogue.
    pub(super) fn note_heads_shown(&mut self, from: usize, to: usize) {
        let Some(agency) = self.nodes.get(to).filter(|it| it.starts > 1).map(|it| it.agency.id())
        else {
            return;
        };
        let peer = self.nodes.get(from).filter(|peer| peer.is_honest());
        let Some(replica) = peer.and_then(super::node::Node::replica) else { return };
        // A peer may have learnt since that the agency is expelled.
        let admittance = replica.federation().admittance(&agency);
        if !matches!(admittance, Admittance::Full | Admittance::Pinned(_)) {
            return;
        }
        let Some(held) = replica.catalogues().find(|one| one.id() == agency) else { return };
        let Some(head) = &held.head else { return };
        let position = head.position();
        let is_served = held.fulfils(head);

        let Some(back) = self.nodes.get_mut(to).map(|node| &mut node.comeback) else { return };
        if back.knew.get(&from).is_some_and(|knew| *knew <= position) {
            back.answered.insert(from);
        }
        if is_served {
            back.within_reach = back.within_reach.max(position);
        }
    }

    /// Lowers the expectations of a node that has stopped waiting for records that another honest node
    /// has, if it may have had no way to get them: messages are still being lost, or no honest peer
    /// offered them. Records that no node has are excused only by the loss of a disk.
    pub(super) fn note_recovery(&mut self, index: usize) {
        let Some(node) = self.nodes.get(index).filter(|node| node.is_honest()) else { return };
        let agency = node.agency.id();
        let shown = node.shown.get(&agency).and_then(|history| history.head);
        let held = shown.map_or(Position::START, |rank| rank.position);
        let is_cut_off = self.chaotic || node.comeback.within_reach <= held;
        let has_waited = self.now.since(node.comeback.started_at) >= RECOVERY_PATIENCE;
        if !(is_cut_off && has_waited) || held >= node.published {
            return;
        }

        let mut others = (0..self.honest).filter(|other| *other != index);
        let has_more = |other: usize| {
            let copy = self.nodes.get(other).map(|other| other.disk().flushed());
            copy.is_some_and(|copy| complete_at(&copy, &agency) > Some(held))
        };
        if others.any(has_more)
            && let Some(node) = self.nodes.get_mut(index)
        {
            node.comeback.has_lost_data = true;
            self.lower_expectations_of(index, vec![index]);
        }
    }

    /// Returns whether every honest node may publish again. A node whose newest records no peer has
    /// eventually stops waiting for them.
    pub(super) fn gates_are_open(&self) -> bool {
        let mut honest = self.nodes.iter().take(self.honest);
        honest.all(|node| node.replica().is_some_and(|replica| replica.recovery().is_none()))
    }

    /// Makes every honest node publish once more, to check that none is stuck after healing.
    pub(super) fn publish_once_more(&mut self) -> Run {
        for index in 0..self.honest {
            let statements = self.statements(index);
            if self.publish_these(index, statements.clone())? {
                continue;
            }
            let Some(node) = self.nodes.get_mut(index) else { continue };
            let has_lost_data = node.comeback.has_lost_data;
            if let State::Up(replica) = &mut node.state
                && has_lost_data
            {
                // This is the operator's remedy when no peer has the catalogue any more.
                let begun = replica.begin_anew();
                self.note(|| format!("{index}: begins anew: {begun:?}"));
                if self.publish_these(index, statements)? {
                    continue;
                }
            }
            return Err(self.broken(
                super::Violation::Stuck,
                &format!("{index} cannot publish after healing"),
            ));
        }
        Ok(())
    }

    /// Checks that every replica serves exactly the data that was acknowledged to each publisher.
    pub(super) fn check_offers(&self) -> Run {
        for (number, publisher) in self.nodes.iter().take(self.honest).enumerate() {
            let agency = publisher.agency.id();
            for (index, node) in self.nodes.iter().take(self.honest).enumerate() {
                let held = offered(node.disk(), &agency);
                let is_right = |(entity, offer): (&EntityId, &Offer)| {
                    offer.allows(held.get(entity).map(Vec::as_slice))
                };
                let is_known = held.keys().all(|entity| publisher.offers.contains_key(entity));
                if !is_known || !publisher.offers.iter().all(is_right) {
                    return Err(self.broken(
                        super::Violation::Omission,
                        &format!("{index} does not offer what was acknowledged to {number}"),
                    ));
                }
            }
        }
        Ok(())
    }

    /// Returns how many live records the first replica holds.
    pub(super) fn live_records(&self) -> usize {
        let Some(replica) = self.nodes.first().and_then(super::node::Node::replica) else {
            return 0;
        };
        let live: u64 = replica.catalogues().map(|catalogue| catalogue.live_count).sum();
        usize::try_from(live).unwrap_or(usize::MAX)
    }
}

fn describe_entity(iri: &str, number: u64, size: usize) -> Statement {
    use crate::description::{Description, Node, Object};
    let title = format!("{number} {}", "x".repeat(size));
    let triple = (Node::Iri(iri.to_owned()), "urn:title".to_owned(), Object::plain(title));
    let description = Description::new(iri, [triple]).expect("one small triple");
    Statement::describe(RecordKind::Dataset, &description)
}
