//! Forgeries by dishonest peers: invalid objects signed in their own name, and objects falsely
//! attributed to others.

use core::time::Duration;

use oorandom::Rand64;

use super::{below, noise};
use crate::agency::Signer;
use crate::catalogue::Catalogue;
use crate::head::{Commitment, Head};
use crate::id::{Digest, FederationId};
use crate::limits::{AGENCIES_PER_MESSAGE_MAX, HEARTBEAT_WITHIN};
use crate::record::{Position, Record, RecordKind, Statement};
use crate::sim::charter::Theft;
use crate::sim::disk::{Disk, Full};
use crate::sim::loot::Loot;
use crate::sim::node::Node;
use crate::store::{Batch, HighWater, Standing, Store as _};
use crate::time::Timestamp;
use crate::wire::{Announcement, ForkProof, Request};

/// A dishonest node, and an honest one that it tries to impersonate.
#[derive(Debug)]
pub(super) struct Forger<'a> {
    pub(super) node: &'a Node,
    pub(super) victim: &'a Node,
    pub(super) federation: &'a FederationId,
    pub(super) now: Timestamp,
    pub(super) ages: u64,
}

impl Forger<'_> {
    fn now(&self) -> Timestamp {
        self.now.after(Duration::from_millis(self.ages))
    }

    fn elsewhere() -> FederationId {
        FederationId::open("another simulation")
    }

    /// Returns a signer for the victim's agency that uses our own key.
    fn false_signer(&self) -> Signer {
        let agency = self.victim.agency.id();
        Signer { agency, key: self.node.signer.key.clone(), key_index: 0 }
    }

    /// Returns our agency's head in our replica.
    fn own_head(&self) -> Option<Head> {
        let own = self.node.agency.id();
        let replica = self.node.replica()?;
        replica.catalogue(&own)?.head.clone()
    }

    fn announcement(node: &Node, head: &Head, records: &[Record]) -> Vec<u8> {
        let records = records.iter().map(|record| record.bytes().to_vec()).collect();
        let statements = node.agency.statements().to_vec();
        Announcement { statements, head: head.bytes().to_vec(), records }.encode()
    }

    /// Returns a chain of heads that change nothing. All are valid, and all must be verified.
    pub(super) fn heartbeats(&self, count: usize) -> Vec<Vec<u8>> {
        let mut announcements = Vec::new();
        let Some(mut head) = self.own_head() else { return announcements };
        for _ in 0..count {
            let commitment = Commitment {
                position: head.position().next(),
                previous: head.id(),
                issued_at: self.now(),
                heartbeat_by: self.now().after(HEARTBEAT_WITHIN),
                ..head.commitment()
            };
            head = Head::sign(&self.node.signer, self.federation, &commitment);
            announcements.push(Self::announcement(self.node, &head, &[]));
        }
        announcements
    }

    /// Returns a different head for the position of the last one.
    pub(super) fn equivocate(&self, chance: &mut Rand64) -> Option<Vec<u8>> {
        let head = self.own_head()?;
        let digest = if below(chance, 2) == 0 {
            head.commitment().digest
        } else {
            Digest::from_bytes(crate::id::hash("no set has this", &[]))
        };
        let issued_at = Timestamp::from_millis(chance.rand_range(0..self.now().as_millis()));
        let commitment = Commitment { digest, issued_at, ..head.commitment() };
        let head = Head::sign(&self.node.signer, self.federation, &commitment);
        Some(Self::announcement(self.node, &head, &[]))
    }

    /// Returns a head dated far in the future or, rarely, at the key's last position, after which
    /// its agency can sign no more.
    pub(super) fn fast_forward(&self, chance: &mut Rand64) -> Option<Vec<u8>> {
        let mut commitment = self.own_head()?.commitment();
        match below(chance, 8) {
            0 => commitment.position = Position::last_of_key(self.node.signer.key_index),
            1 => {
                commitment.position.seq = Position::last_of_key(self.node.signer.key_index).seq;
            }
            _ => {
                commitment.position = commitment.position.next();
                commitment.issued_at = self.now().after(Duration::from_secs(1 << 30));
            }
        }
        let head = Head::sign(&self.node.signer, self.federation, &commitment);
        Some(Self::announcement(self.node, &head, &[]))
    }

    /// Returns an old announcement, with or without its records.
    pub(super) fn replay(chance: &mut Rand64, loot: &Loot) -> Option<Vec<u8>> {
        let mut announcement = loot.announcement(chance)?;
        match below(chance, 3) {
            0 => {}
            1 => announcement.records.clear(),
            _ => {
                let head = Head::decode(announcement.head).ok()?;
                announcement.head = loot.old_head(&head.agency(), chance)?.bytes().to_vec();
            }
        }
        Some(announcement.encode())
    }

    /// Returns a head and a record that the victim signed for another federation.
    pub(super) fn graft(&self, chance: &mut Rand64, loot: &Loot) -> Option<Vec<u8>> {
        let head = self.grafted_head(chance, loot)?;
        let position = Position { seq: head.position().seq - 1, ..head.position() };
        let record = self.sign_for(&self.victim.signer, &Self::elsewhere(), position);
        Some(Self::announcement(self.victim, &head, &[record]))
    }

    pub(super) fn grafted_head(&self, chance: &mut Rand64, loot: &Loot) -> Option<Head> {
        let commitment = self.next_commitment(chance, loot)?;
        Some(Head::sign(&self.victim.signer, &Self::elsewhere(), &commitment))
    }

    /// Returns a forged head of the victim's agency, a false fork proof, or a forged record under a
    /// genuine head.
    pub(super) fn forge(&self, chance: &mut Rand64, loot: &Loot) -> Option<Vec<u8>> {
        match below(chance, 3) {
            0 => Some(Self::announcement(self.victim, &self.forged_head(chance, loot)?, &[])),
            1 => self.false_fork_proof(chance, loot),
            _ => self.forged_record_under_genuine_head(chance, loot),
        }
    }

    /// Presents two old heads as if the victim had contradicted itself.
    fn false_fork_proof(&self, chance: &mut Rand64, loot: &Loot) -> Option<Vec<u8>> {
        let agency = self.victim.agency.id();
        let heads = [loot.old_head(&agency, chance)?, loot.old_head(&agency, chance)?];
        let heads = heads.map(|head| head.bytes().to_vec());
        let statements = self.victim.agency.statements().to_vec();
        Some(ForkProof { statements, heads }.encode())
    }

    fn forged_record_under_genuine_head(
        &self,
        chance: &mut Rand64,
        loot: &Loot,
    ) -> Option<Vec<u8>> {
        let head = loot.old_head(&self.victim.agency.id(), chance)?;
        let position = Position { seq: head.position().seq.checked_sub(1)?, ..head.position() };
        let record = self.forged_record(position.seq.max(1), position.epoch);
        Some(Self::announcement(self.victim, &head, &[record]))
    }

    pub(super) fn forged_head(&self, chance: &mut Rand64, loot: &Loot) -> Option<Head> {
        let commitment = self.next_commitment(chance, loot)?;
        Some(Head::sign(&self.false_signer(), self.federation, &commitment))
    }

    pub(super) fn forged_record(&self, seq: u64, epoch: u32) -> Record {
        self.sign_for(&self.false_signer(), self.federation, Position { epoch, seq })
    }

    pub(super) fn grafted_record(&self, position: Position) -> Record {
        self.sign_for(&self.victim.signer, &Self::elsewhere(), position)
    }

    fn sign_for(&self, signer: &Signer, federation: &FederationId, position: Position) -> Record {
        let statement = Statement {
            iri: "https://example.org/forged".to_owned(),
            kind: RecordKind::Later(200),
            body: b"not what the agency says".to_vec(),
        };
        Record::sign(signer, federation, position, &statement, self.now())
    }

    fn next_commitment(&self, chance: &mut Rand64, loot: &Loot) -> Option<Commitment> {
        let head = loot.old_head(&self.victim.agency.id(), chance)?;
        let seq = head.position().seq.saturating_add(100);
        Some(Commitment {
            position: Position { seq, ..head.position() },
            previous: head.id(),
            issued_at: self.now(),
            ..head.commitment()
        })
    }

    /// Returns a request that is expensive to serve.
    pub(super) fn question(&self, chance: &mut Rand64, loot: &Loot) -> Request {
        let agencies: Vec<_> = loot.agencies().copied().collect();
        let agency = agencies.get(below(chance, agencies.len())).copied();
        let agency = agency.unwrap_or_else(|| self.victim.agency.id());
        match below(chance, 6) {
            0 => Request::Status { root: Digest::from_bytes([7; 32]) },
            1 => Request::Summaries { buckets: (0..=u8::MAX).collect() },
            2 => Request::Heads { agencies },
            3 => Request::Map { agency, after: Position::START },
            4 => {
                let records = loot.between(&agency, Position::START, LAST);
                Request::Records { agency, positions: records.map(Record::position).collect() }
            }
            _ => Request::Since { agency, after: Position::START },
        }
    }

    /// Returns a request that exceeds the limit on agencies.
    pub(super) fn too_many(&self) -> Vec<u8> {
        let agencies = vec![self.victim.agency.id(); AGENCIES_PER_MESSAGE_MAX + 1];
        Request::Heads { agencies }.encode()
    }

    /// Returns random bytes after a plausible message kind.
    pub(super) fn garbage(chance: &mut Rand64) -> Vec<u8> {
        let mut bytes = noise(chance, 200);
        bytes.insert(0, u8::try_from(below(chance, 12)).unwrap_or(0));
        bytes
    }
}

/// Adds a record with an invalid signature to the signer's catalogue, with a validly signed head
/// that commits to it.
pub(super) fn put_forged(
    disk: &mut Disk,
    signer: &Signer,
    federation: &FederationId,
    now: Timestamp,
) -> Result<(), Full> {
    let catalogues = disk.catalogues()?;
    let Some(mut catalogue) =
        catalogues.into_iter().find(|catalogue| catalogue.id() == signer.agency())
    else {
        return Ok(());
    };
    let Some(previous) = catalogue.head.clone().filter(|head| catalogue.fulfils(head)) else {
        return Ok(());
    };

    let high_water = disk.high_water()?;
    let position = high_water.reserved.max(high_water.published).max(catalogue.cursor).next();
    let iri = format!("https://example.org/forged/{}", position.seq);
    let statement = Statement::withdraw(&iri, "never said");
    let statement = Statement { kind: RecordKind::Later(201), ..statement };
    let mut bytes = Record::sign(signer, federation, position, &statement, now).bytes().to_vec();
    // The last byte belongs to the signature.
    if let Some(last) = bytes.last_mut() {
        *last ^= 1;
    }
    let Ok(record) = Record::decode(bytes) else { return Ok(()) };
    catalogue.add(&record);

    let commitment = Commitment {
        position: position.next(),
        live_count: catalogue.live_count,
        withdrawal_count: catalogue.withdrawal_count,
        bytes: catalogue.bytes,
        digest: catalogue.set.digest(),
        previous: previous.id(),
        issued_at: now,
        heartbeat_by: now.after(HEARTBEAT_WITHIN),
        ..previous.commitment()
    };
    catalogue.head = Some(Head::sign(signer, federation, &commitment));
    let is_checked = true;
    catalogue.advance(commitment.position, is_checked);

    disk.set_high_water(HighWater {
        reserved: commitment.position,
        published: commitment.position,
    })?;
    let put = vec![(record, Standing::Quarantined)];
    disk.commit(Batch { put, ..Batch::of(catalogue, now) })?;
    disk.flush()
}

/// Signs a record and a head with a stolen key that the agency has replaced, and returns them with
/// their announcement. They come right after the known head or far ahead, and are dated before the
/// rotation. The announcement may include the statement of the new key.
pub(in crate::sim) fn stolen(
    theft: &Theft,
    catalogue: &Catalogue,
    federation: &FederationId,
    chance: &mut Rand64,
) -> Option<(Vec<u8>, Head, Record)> {
    let last_commitment = catalogue.head.as_ref()?.commitment();
    let mut position = last_commitment.position.next();
    // The record comes far ahead, in a later epoch, or right after the known head.
    match below(chance, 3) {
        0 => position.seq = position.seq.saturating_add(1_000_000),
        1 => position.epoch = position.epoch.saturating_add(9),
        _ => {}
    }

    let number = chance.rand_u64();
    let statement = Statement {
        iri: format!("https://example.org/stolen/{number}"),
        kind: RecordKind::Later(202),
        body: b"not what the agency says".to_vec(),
    };
    let record =
        Record::sign(&theft.signer, federation, position, &statement, last_commitment.issued_at);

    let mut extended = catalogue.clone();
    extended.add(&record);
    let commitment = Commitment {
        position: position.next(),
        live_count: extended.live_count,
        bytes: extended.bytes,
        digest: extended.set.digest(),
        previous: catalogue.head.as_ref()?.id(),
        ..last_commitment
    };
    let head = Head::sign(&theft.signer, federation, &commitment);

    let [old_chain, new_chain] = &theft.statements;
    let statements = if below(chance, 2) == 0 { old_chain.clone() } else { new_chain.clone() };
    let records = vec![record.bytes().to_vec()];
    let announcement = Announcement { statements, head: head.bytes().to_vec(), records };
    Some((announcement.encode(), head, record))
}

/// The highest possible position.
pub(super) const LAST: Position = Position { epoch: u32::MAX, seq: u64::MAX };
