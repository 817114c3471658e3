//! Simulated publishers: the statements that they submit and the acknowledgements that they
//! receive.

use core::time::Duration;
use std::collections::BTreeMap;

use super::node::{Loss, Node, State, complete_at, records_of};
use super::tally::Fault;
use super::{Run, Simulation};
use crate::federation::Admittance;
use crate::id::EntityId;
use crate::record::{Position, RecordKind, Statement};
use crate::replica::PublishError;

/// How long into healing an operator waits before accepting the risk of missing answers.
const OPERATOR_WAIT: Duration = Duration::from_secs(30);

/// Records what a node has tried to publish. `published_at` is `None` if its store failed, in which
/// case the statements may or may not last.
fn note_offers(node: &mut Node, statements: Vec<Statement>, published_at: Option<Position>) {
    let agency = node.agency.id();
    let position = published_at.unwrap_or(node.published);
    // Of several statements about one entity, the last wins.
    let last_by_entity: BTreeMap<EntityId, Statement> =
        statements.into_iter().map(|statement| (statement.entity(&agency), statement)).collect();

    for (entity, statement) in last_by_entity {
        // Withdrawing a forgotten entity signs nothing, so a peer may still bring it back.
        let is_stored =
            || records_of(node.disk(), &agency).iter().any(|record| record.entity() == entity);
        let is_withdrawal = statement.kind == RecordKind::Withdrawal;
        let is_forgotten = node.comeback.is_forgetful && is_withdrawal && !is_stored();

        let is_acknowledged = published_at.is_some() && !is_forgotten;
        node.offers.entry(entity).or_default().state(position, statement, is_acknowledged);
    }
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
                    // The checks tell withdrawals apart by their reasons.
                    return Statement::withdraw(&iri, &format!("not kept after {}", self.now));
                }
                let size = if self.below(8) == 0 { 20_000 } else { 40 };
                describe_entity(&iri, self.chance.rand_u64(), size)
            })
            .collect()
    }

    /// Publishes statements, and returns whether they were acknowledged.
    pub(super) fn publish_these(&mut self, index: usize, statements: Vec<Statement>) -> Run<bool> {
        let now = self.local_time(index);
        let Some(node) = self.nodes.get_mut(index) else { return Ok(false) };
        let State::Up(replica) = &mut node.state else { return Ok(false) };

        let result = replica.publish(statements.clone(), now);
        let is_store_failure = matches!(result, Err(PublishError::Store(_)));
        if result.is_ok() || is_store_failure {
            let published_at = result.as_ref().ok().map(|(published, _)| published.position);
            note_offers(node, statements, published_at);
        }

        match result {
            Ok((published, outputs)) => {
                node.published = published.position;
                if node.is_honest() {
                    self.tally.acknowledged += 1;
                }
                self.note_publication(index, published.position);
                self.note(|| format!("{index}: published up to {:?}", published.position));
                if self.crashes_after_publication {
                    self.check_step(index)?;
                    self.tally.fault(Fault::SuddenCrash);
                    self.crash(index, Loss::Unflushed)?;
                    return Ok(true);
                }
                self.perform_outputs(index, outputs)?;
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

    /// After a loss, records the publishers of whose newest head no honest node has a complete copy.
    pub(super) fn note_lost_copies(&mut self) {
        for publisher in 0..self.honest {
            self.note_lost_copy(publisher, (0..self.honest).collect());
        }
    }

    pub(super) fn note_lost_copy(&mut self, publisher: usize, mut keepers: Vec<usize>) {
        // Other nodes drop an expelled agency's records once they learn of the decision.
        if self.is_expelled(publisher) {
            keepers.retain(|keeper| *keeper == publisher);
        }
        let Some(agency) = self.nodes.get(publisher).map(|node| node.agency.id()) else { return };
        let disks = keepers.into_iter().filter_map(|keeper| Some(self.nodes.get(keeper)?.disk()));
        let newest = disks.filter_map(|disk| complete_at(&disk.flushed(), &agency)).max();

        if let Some(node) = self.nodes.get_mut(publisher)
            && newest.unwrap_or(Position::START) < node.published
        {
            node.comeback.has_lost_data = true;
        }
    }

    /// Records which peers could correct a node that restarted unaware of a loss.
    pub(super) fn note_unaware_restart(&mut self, index: usize, loss: Loss) {
        if !matches!(loss, Loss::Everything | Loss::OldCopy) {
            return;
        }
        let Some(node) = self.nodes.get(index) else { return };
        let agency = node.agency.id();
        let own_position = complete_at(&node.disk().flushed(), &agency);

        let hear_each_other =
            |other: usize| self.network.hears(index, other) && self.network.hears(other, index);
        let mut peers_in_reach = self.neighbours(index);
        peers_in_reach.retain(|other| self.is_honest(*other) && hear_each_other(*other));

        // The peers that hold a later head than the node itself could correct it.
        let mut knew = BTreeMap::new();
        for peer in &peers_in_reach {
            let catalogue = self.replica_at(*peer).and_then(|replica| replica.catalogue(&agency));
            if let Some(head) = catalogue.and_then(|catalogue| catalogue.head.as_ref())
                && Some(head.position()) > own_position
            {
                knew.insert(*peer, head.position());
            }
        }

        if let Some(node) = self.nodes.get_mut(index) {
            node.comeback.is_forgetful = true;
            node.comeback.knew = knew;
            node.comeback.answered.clear();
        }
        self.note_lost_copy(index, peers_in_reach.into_iter().chain([index]).collect());
    }

    /// Records what an honest peer's heads can tell a restarted node about its own catalogue.
    pub(super) fn note_heads_shown(&mut self, from: usize, to: usize) {
        let Some(restarted) = self.nodes.get(to).filter(|node| node.starts > 1) else { return };
        let agency = restarted.agency.id();
        let peer = self.nodes.get(from).filter(|peer| peer.is_honest());
        let Some(replica) = peer.and_then(super::node::Node::replica) else { return };
        // A peer may have learnt since that the agency is expelled.
        let admittance = replica.federation().admittance(&agency);
        if !matches!(admittance, Admittance::Full | Admittance::Pinned(_)) {
            return;
        }
        let Some(catalogue) = replica.catalogue(&agency) else {
            return;
        };
        let Some(head) = &catalogue.head else { return };
        let position = head.position();

        let Some(comeback) = self.nodes.get_mut(to).map(|node| &mut node.comeback) else { return };
        let still_knows_as_much = comeback.knew.get(&from).is_some_and(|knew| *knew <= position);
        if still_knows_as_much {
            comeback.answered.insert(from);
        }
    }

    /// Records that a node has ended a recovery without its newest head.
    pub(super) fn note_recovery(&mut self, index: usize) {
        let Some(node) = self.nodes.get_mut(index) else { return };
        let shown = node.shown.get(&node.agency.id()).and_then(|history| history.head);
        if shown.map_or(Position::START, |rank| rank.position) < node.published {
            node.comeback.has_lost_data = true;
        }
    }

    /// Plays the operator of a node that still lacks answers well into healing, because too few of its
    /// neighbours are members. A dishonest operator never waits.
    pub(super) fn accept_missing_answers(&mut self, index: usize) {
        let has_waited = !self.chaotic && self.now.since(self.healing_since) >= OPERATOR_WAIT;
        if (has_waited || !self.is_honest(index))
            && let Some(State::Up(replica)) = self.nodes.get_mut(index).map(|node| &mut node.state)
            && replica.missing_answers().is_some()
        {
            replica.accept_missing_answers();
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
                self.expect_own_copy(index);
                if self.publish_these(index, statements)? {
                    continue;
                }
            }
            return Err(self.failure(
                super::Violation::Stuck,
                &format!("{index} cannot publish after healing"),
            ));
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
