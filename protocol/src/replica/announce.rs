//! Gossip validation. Announcements that are self-contained are applied directly.

use super::fetch::check_distinct;
use super::heads::{Channel, Judgement};
use super::{Replica, Sabotage, Verdict};
use crate::fork::Fork;
use crate::head::Head;
use crate::id::NodeId;
use crate::record::Record;
use crate::store::{Batch, Standing, Store};
use crate::wire::{Announcement, ForkProof, Gossip};

impl<S: Store> Replica<S> {
    /// Validates a gossip message. Only provably invalid messages are rejected. Outdated, unknown
    /// and unverifiable ones are ignored without a strike.
    pub(super) fn validate_gossip(
        &mut self,
        from: NodeId,
        bytes: &[u8],
    ) -> Result<Verdict, S::Error> {
        match Gossip::decode(bytes) {
            Ok(Gossip::Acts(acts)) => self.validate_acts(from, &acts),
            Ok(_) if !self.is_member(&from) && !self.has(Sabotage::AdmitByGossip) => {
                Ok(Verdict::Ignore)
            }
            Ok(Gossip::Application(card)) => Ok(self.validate_application(from, card)),
            Ok(Gossip::Fork(proof)) => Ok(self.validate_fork(from, proof)),
            Ok(Gossip::Announcement(announcement)) => {
                self.validate_announcement(from, announcement)
            }
            Err(error) => Ok(self.reject(from, format!("an announcement: {error}"))),
        }
    }

    fn validate_announcement(
        &mut self,
        from: NodeId,
        announcement: Announcement,
    ) -> Result<Verdict, S::Error> {
        let head = match Head::decode(announcement.head) {
            Ok(head) => head,
            Err(error) => return Ok(self.reject(from, error.to_string())),
        };
        let judgement =
            match self.receive_head(from, Channel::Gossip, announcement.statements, head.clone()) {
                Ok(judgement) => judgement,
                Err(reason) => return Ok(self.reject(from, reason)),
            };
        if !self.admit_announced_records(&head, judgement) {
            return Ok(Verdict::Ignore);
        }

        self.remove_overrun_records()?;
        let records = match self.read_announced_records(&head, announcement.records) {
            Ok(records) => records,
            Err(reason) => return Ok(self.reject(from, reason)),
        };
        self.apply_announced_records(from, &head, records)?;

        // A head that was already known is not forwarded again.
        Ok(if judgement == Judgement::Newer { Verdict::Accept } else { Verdict::Ignore })
    }

    /// Returns whether to apply the records that came with a head. A new head is charged to its
    /// agency's budget.
    fn admit_announced_records(&mut self, head: &Head, judgement: Judgement) -> bool {
        let agency = head.agency();
        if self.is_blocked(&agency) {
            return false;
        }
        match judgement {
            Judgement::Newer => self.try_spend_head_budget(agency),
            // The head may have arrived earlier without its records.
            Judgement::Known => self.is_claimed(head) && self.may_fetch_at(&agency) <= self.now,
            Judgement::Undecided => false,
        }
    }

    /// Decodes and verifies the records of an announcement, or returns the reason for a strike.
    fn read_announced_records(
        &self,
        head: &Head,
        encoded: Vec<Vec<u8>>,
    ) -> Result<Vec<Record>, String> {
        let mut records = Vec::new();
        for bytes in encoded {
            let record = read_record(head, bytes)?;
            if !self.is_authentic(&record) {
                return Err("a record that its agency did not sign".to_owned());
            }
            records.push(record);
        }
        check_distinct(&records)?;
        Ok(records)
    }

    /// Validates a fork proof. One proof is kept for each agency, so only a newer one is forwarded.
    fn validate_fork(&mut self, from: NodeId, proof: ForkProof) -> Verdict {
        let [first, second] = match proof.heads.map(Head::decode) {
            [Ok(first), Ok(second)] => [first, second],
            [Err(error), _] | [_, Err(error)] => return self.reject(from, error.to_string()),
        };
        let Some(fork) = Fork::between(&first, &second) else {
            return self.reject(from, "two heads that do not contradict each other");
        };

        let catalogue = self.catalogues.get(&fork.agency());
        let known_fork = catalogue.and_then(|catalogue| catalogue.fork.as_ref());
        if known_fork == Some(&fork) {
            return Verdict::Ignore;
        }

        let epoch = fork.position().epoch;
        let is_new_epoch = known_fork.is_none_or(|known| known.position().epoch < epoch);
        // Only a proof that the agency really signed is charged to its budget.
        if is_new_epoch && self.is_signed_fork(&fork) && !self.try_spend_head_budget(fork.agency())
        {
            return Verdict::Ignore;
        }

        for head in [first, second] {
            match self.receive_head(from, Channel::Gossip, proof.statements.clone(), head) {
                Ok(Judgement::Newer | Judgement::Known) => {}
                Ok(Judgement::Undecided) => return Verdict::Ignore,
                Err(reason) => return self.reject(from, reason),
            }
        }

        // Receiving the two heads may already have recorded the fork.
        self.record_fork(fork);
        if is_new_epoch { Verdict::Accept } else { Verdict::Ignore }
    }

    fn is_signed_fork(&self, fork: &Fork) -> bool {
        let Some(catalogue) = self.catalogues.get(&fork.agency()) else { return false };
        fork.verify(&catalogue.agency, &self.federation).is_ok()
    }

    fn is_claimed(&self, head: &Head) -> bool {
        self.catalogues.claimed_head(&head.agency()) == Some(head)
    }

    fn reject(&mut self, from: NodeId, reason: impl Into<String>) -> Verdict {
        self.blame(from, reason);
        Verdict::Reject
    }

    /// Applies an announcement's records if they lead exactly from the held head to the announced
    /// one. A heartbeat needs none. Otherwise the records are left to be fetched.
    fn apply_announced_records(
        &mut self,
        from: NodeId,
        head: &Head,
        records: Vec<Record>,
    ) -> Result<(), S::Error> {
        let agency = head.agency();
        let Some(catalogue) = self.catalogues.get(&agency) else { return Ok(()) };
        let follows_held_head = match &catalogue.head {
            Some(held) => held.id() == head.commitment().previous && catalogue.fulfils(held),
            None => catalogue.record_count() == 0,
        };
        if !follows_held_head {
            return Ok(());
        }

        let mut catalogue = catalogue.clone();
        let remove = self.remove_superseded(&mut catalogue, &records, Some(head))?;
        for record in &records {
            catalogue.add(record);
        }
        if !catalogue.completes(head) {
            return Ok(());
        }

        Self::adopt_head(&mut catalogue, head);
        let put = records.into_iter().map(|record| (record, Standing::Verified)).collect();
        let batch = Batch { remove, put, ..Batch::of(catalogue, self.now) };
        self.commit(batch, Some(from))?;
        self.on_complete(agency);
        Ok(())
    }
}

/// Decodes a record and checks its agency and position against `head`. Does not verify its
/// signature.
pub(super) fn read_record(head: &Head, bytes: Vec<u8>) -> Result<Record, String> {
    let record = Record::decode(bytes).map_err(|error| error.to_string())?;
    if record.agency() != head.agency() {
        return Err("a record of another agency than was asked for".to_owned());
    }
    if record.position() >= head.position() {
        return Err("a record that stands after its head".to_owned());
    }
    Ok(record)
}
