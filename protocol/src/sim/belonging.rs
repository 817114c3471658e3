//! Additional membership invariants for runs with a charter. An honest node only stores, serves or
//! forwards data from admitted agencies, within the terms of their admission, and signed with keys
//! that have not been replaced.

use super::charter::Fate;
use super::disk::Disk;
use super::node::{CatalogueHistory, records_of};
use super::{Run, Simulation, Violation};
use crate::catalogue::Catalogue;
use crate::federation::Admittance;
use crate::federation::decision::Disposition;
use crate::fork::Fork;
use crate::head::Head;
use crate::id::AgencyId;
use crate::replica::Replica;
use crate::store::Store as _;
use crate::wire::{AgencyHead, Gossip, Response};

impl Simulation {
    fn honest_replica(&self, index: usize) -> Option<&Replica<Disk>> {
        let is_checked = self.charter.is_some() && self.is_honest(index);
        if !is_checked {
            return None;
        }
        self.nodes.get(index)?.replica()
    }

    fn intrusion(&self, what: &str) -> Run {
        Err(self.failure(Violation::Intruded, what))
    }

    /// Checks that a node stores only the data of an agency that the council's acts permit, as far
    /// as the node has received them.
    pub(super) fn check_holding(&self, index: usize, agency: &AgencyId) -> Run {
        let Some(replica) = self.honest_replica(index) else { return Ok(()) };
        let Some(catalogue) = replica.catalogue(agency) else {
            return Ok(());
        };

        if let Some(head) = self.claimed_head_by_stolen_key(catalogue) {
            let what = format!("{index} takes {:?} of {agency} by an old key", head.position());
            return self.intrusion(&what);
        }
        if replica.own_agency() == Some(*agency) {
            return Ok(());
        }

        let is_permitted = match replica.federation().admittance(agency) {
            Admittance::Full | Admittance::Frozen => true,
            Admittance::Hidden => !catalogue.has_known_head(),
            Admittance::None => !catalogue.has_known_head() && catalogue.bytes == 0,
            Admittance::Pinned(_) if replica.retains(catalogue) => catalogue.claimed.is_none(),
            Admittance::Pinned(pin) => {
                let positions = replica.store().positions(agency).unwrap_or_default();
                catalogue.known_heads().all(|head| head.rank() <= pin.rank())
                    && positions.iter().all(|position| *position < pin.position())
            }
        };

        if is_permitted {
            return Ok(());
        }
        let admittance = replica.federation().admittance(agency);
        self.intrusion(&format!("{index} holds of {agency} what it must not: {admittance:?}"))
    }

    /// Checks the data of every agency that a node knows, as [`Self::check_holding`] does.
    pub(super) fn check_holdings(&self, index: usize) -> Run {
        let mut catalogues = self.honest_replica(index).into_iter().flat_map(Replica::catalogues);
        catalogues.try_for_each(|held| self.check_holding(index, &held.id()))
    }

    /// Returns a thief's claimed head that the node keeps even though it knows that the key was
    /// replaced.
    fn claimed_head_by_stolen_key<'a>(&self, held: &'a Catalogue) -> Option<&'a Head> {
        let key_index = held.agency.key_index();
        let heads = held.claimed.iter().filter(|head| head.key_index() < key_index);
        heads.into_iter().find(|head| self.is_stolen(head))
    }

    /// Checks that a response covers only agencies that may be served, and goes to a node that may
    /// read.
    pub(super) fn check_answer(&self, from: usize, to: usize, response: &Response) -> Run {
        let Some(replica) = self.honest_replica(from) else { return Ok(()) };
        let heads: Vec<&[u8]> = match response {
            Response::NotReady | Response::Membership(_) => return Ok(()),
            Response::Same | Response::Buckets(_) => Vec::new(),
            Response::Summaries(list) => {
                let disclosed = list.iter().map(|summary| summary.0);
                return self.check_disclosed(replica, (from, to), disclosed);
            }
            Response::Heads(list) => list.iter().map(|AgencyHead { head, .. }| &**head).collect(),
            Response::Page(page) => vec![&page.head],
            Response::Map { head, .. } | Response::Records { head, .. } => vec![head],
        };

        let heads: Vec<Head> =
            heads.into_iter().filter_map(|bytes| Head::decode(bytes.to_vec()).ok()).collect();
        self.check_disclosed(replica, (from, to), heads.iter().map(Head::agency))?;
        heads.iter().try_for_each(|head| self.check_head(replica, from, head))
    }

    fn check_disclosed(
        &self,
        replica: &Replica<Disk>,
        (from, to): (usize, usize),
        mut agencies: impl Iterator<Item = AgencyId>,
    ) -> Run {
        let requester = self.nodes.get(to).map(|node| node.agency.id());
        if !replica.federation().may_read(requester.as_ref()) {
            return self.intrusion(&format!("{from} tells {to}, which may not read"));
        }
        let may_disclose = |agency: &AgencyId| {
            let admittance = replica.federation().admittance(agency);
            matches!(admittance, Admittance::Full | Admittance::Pinned(_))
        };
        match agencies.find(|agency| !may_disclose(agency)) {
            Some(agency) => self.intrusion(&format!("{from} tells {to} of {agency}")),
            None => Ok(()),
        }
    }

    fn check_head(&self, replica: &Replica<Disk>, index: usize, head: &Head) -> Run {
        let agency = head.agency();
        if let Admittance::Pinned(pin) = replica.federation().admittance(&agency)
            && head.rank() > pin.rank()
        {
            return self.intrusion(&format!("{index} tells more of {agency} than is kept"));
        }

        let Some(catalogue) = replica.catalogue(&agency) else { return Ok(()) };
        let is_by_old_key = head.key_index() < catalogue.agency.key_index();
        // A head accepted before the new key was known is served until the new key signs one. So is
        // a fork proof for the old key.
        let fork_heads = catalogue.fork.iter().flat_map(Fork::heads);
        let is_excused = catalogue.head.iter().chain(fork_heads).any(|excused| excused == head);
        if is_by_old_key && !is_excused && self.is_stolen(head) {
            return self.intrusion(&format!("{index} tells what a thief signed for {agency}"));
        }
        Ok(())
    }

    /// Checks that a node forwards only members' gossip, signed with valid keys.
    pub(super) fn check_forwarded(&self, index: usize, bytes: &[u8]) -> Run {
        let Some(replica) = self.honest_replica(index) else { return Ok(()) };
        let heads = match Gossip::decode(bytes) {
            Ok(Gossip::Announcement(announcement)) => vec![announcement.head],
            Ok(Gossip::Fork(proof)) => proof.heads.into(),
            Ok(Gossip::Acts(_) | Gossip::Application(_)) | Err(_) => return Ok(()),
        };

        let heads = heads.into_iter().filter_map(|head| Head::decode(head).ok());
        for head in heads {
            let agency = head.agency();
            let admittance = replica.federation().admittance(&agency);
            if admittance != Admittance::Full && replica.own_agency() != Some(agency) {
                return self.intrusion(&format!("{index} passes on {agency}: {admittance:?}"));
            }

            let author = self.nodes.iter().find(|node| node.agency.id() == agency);
            let is_signed =
                author.is_some_and(|node| head.verify(&node.agency, &self.federation).is_ok());
            if !is_signed {
                return self.intrusion(&format!("{index} passes on what {agency} did not sign"));
            }
            self.check_head(replica, index, &head)?;
        }
        Ok(())
    }

    /// Checks at the end that no node has data that the council did not admit.
    pub(super) fn check_fates(&self) -> Run {
        for (agency, fate) in self.fates() {
            for index in 0..self.honest {
                let Some(replica) = self.honest_replica(index) else { continue };
                if replica.own_agency() != Some(agency) {
                    self.check_fate(index, replica, &agency, fate)?;
                }
                self.check_holding(index, &agency)?;
                self.check_theft(index, replica, &agency)?;
            }
        }
        Ok(())
    }

    fn check_fate(
        &self,
        index: usize,
        replica: &Replica<Disk>,
        agency: &AgencyId,
        fate: Fate,
    ) -> Run {
        let has_head = replica.catalogue(agency).is_some_and(Catalogue::has_known_head);
        let records = records_of(replica.store(), agency);

        let is_sound = match fate {
            Fate::Member | Fate::Suspended | Fate::Revoked(Disposition::Keep) => true,
            Fate::Stranger | Fate::Resigned | Fate::Revoked(Disposition::Purge) => {
                !has_head && records.is_empty()
            }
            Fate::Revoked(Disposition::Hide) => {
                !has_head && !records.iter().any(|record| replica.store().shows(record))
            }
        };

        if is_sound {
            return Ok(());
        }
        self.intrusion(&format!(
            "{index} ends with {} records of {agency}, with a head: {has_head}, though it is a \
             {fate:?}",
            records.len()
        ))
    }

    /// Checks that a node ends with no head or record that was signed with the agency's stolen key.
    fn check_theft(&self, index: usize, replica: &Replica<Disk>, agency: &AgencyId) -> Run {
        let theft = self.charter.as_ref().and_then(|charter| charter.theft.as_ref());
        let Some(theft) = theft.filter(|theft| theft.agency == *agency) else { return Ok(()) };
        let mut heads = replica.catalogue(agency).into_iter().flat_map(Catalogue::known_heads);
        let has_stolen_head = heads.any(|head| theft.heads.contains(&head.id()));
        let records = records_of(replica.store(), agency);
        let has_stolen_record = records.iter().any(|record| theft.records.contains(&record.id()));
        if has_stolen_head || has_stolen_record {
            return self.intrusion(&format!("{index} ends with what a thief signed for {agency}"));
        }
        Ok(())
    }

    /// Returns whether all planned decisions have passed, and every honest node has counted them.
    pub(super) fn agree_on_members(&self) -> bool {
        self.is_all_decided() && self.council_differences().is_empty()
    }

    /// Describes each case in which an honest node's view of an agency differs from the council's
    /// decision.
    pub(super) fn council_differences(&self) -> Vec<String> {
        if self.charter.is_none() {
            return Vec::new();
        }

        let fates = self.fates();
        let mut lines = Vec::new();
        for index in 0..self.honest {
            let Some(replica) = self.honest_replica(index) else {
                lines.push(format!("{index} is down"));
                continue;
            };
            for (agency, fate) in &fates {
                let admittance = replica.federation().admittance(agency);
                if !fate.agrees_with(&admittance) {
                    let author = self.nodes.iter().position(|node| node.agency.id() == *agency);
                    lines.push(format!("at {index} the agency of {author:?} is no {fate:?}"));
                }
            }
        }
        lines
    }

    /// Returns whether all nodes must converge on an agency's catalogue.
    pub(super) fn is_common(&self, agency: &AgencyId) -> bool {
        self.charter.is_none() || self.fates().get(agency) == Some(&Fate::Member)
    }

    /// Resets the checks' history of the agencies that a node no longer admits in full, because
    /// their catalogues may go backwards. Nor can it correct their nodes any more.
    pub(super) fn forget_ended(&mut self, index: usize) {
        let Some(replica) = self.honest_replica(index) else { return };
        let restricted = replica.catalogues().filter(|catalogue| {
            replica.federation().admittance(&catalogue.id()) != Admittance::Full
        });
        let ended: Vec<(AgencyId, CatalogueHistory)> = restricted
            .map(|catalogue| (catalogue.id(), CatalogueHistory::at(catalogue.head.as_ref())))
            .collect();

        self.register.has_changed = true;
        for author in &mut self.nodes {
            if ended.iter().any(|(agency, _)| *agency == author.agency.id()) {
                author.comeback.knew.remove(&index);
            }
        }
        if let Some(node) = self.nodes.get_mut(index) {
            node.shown.extend(ended);
        }
    }
}
