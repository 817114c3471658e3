//! Test fixtures: fictional agencies with fixed keys. They sign anything a test needs, including
//! objects that no honest agency would sign.

use core::time::Duration;

use dela_protocol::agency::{Agency, Keys, Signer};
use dela_protocol::catalogue::Catalogue;
use dela_protocol::description::{Description, Node, Object};
use dela_protocol::head::{Commitment, Head};
use dela_protocol::id::{AgencyId, FederationId, HeadId};
use dela_protocol::key::SecretKey;
use dela_protocol::record::{Position, Record, RecordKind, Statement};
use dela_protocol::time::Timestamp;
use dela_protocol::wire::{Announcement, ForkProof};

/// The start time of all scenarios.
pub(crate) const START: Timestamp = Timestamp::from_millis(1_790_000_000_000);

pub(crate) const DAY: Duration = Duration::from_secs(24 * 60 * 60);

/// Returns the federation of all scenarios.
pub(crate) fn federation() -> FederationId {
    FederationId::open("stories")
}

/// Returns the position in the first epoch.
pub(crate) const fn position(seq: u64) -> Position {
    Position { epoch: 0, seq }
}

/// Returns the IRI of a dataset.
pub(crate) fn iri(name: &str) -> String {
    format!("https://data.example.se/{name}")
}

/// Returns the description of a dataset with this title.
pub(crate) fn description(name: &str, title: &str) -> Description {
    let entity = Node::Iri(iri(name));
    let triples = [
        (
            entity.clone(),
            "http://www.w3.org/1999/02/22-rdf-syntax-ns#type".to_owned(),
            Object::Iri("http://www.w3.org/ns/dcat#Dataset".to_owned()),
        ),
        (entity, "http://purl.org/dc/terms/title".to_owned(), Object::in_language(title, "sv")),
    ];
    Description::new(&iri(name), triples).unwrap()
}

/// Returns the statement of a dataset with this title.
pub(crate) fn dataset(name: &str, title: &str) -> Statement {
    Statement::describe(RecordKind::Dataset, &description(name, title))
}

/// Returns this many datasets, which are named by their numbers and share one title.
pub(crate) fn datasets(count: usize, title: &str) -> Vec<Statement> {
    (0..count).map(|number| dataset(&number.to_string(), title)).collect()
}

/// Returns the statement that withdraws a dataset.
pub(crate) fn withdrawal(name: &str) -> Statement {
    Statement::withdraw(&iri(name), "")
}

/// Returns a statement of a later kind, with a body of this size.
pub(crate) fn statement_of_unknown_kind(name: &str, bytes: usize) -> Statement {
    Statement { iri: iri(name), kind: RecordKind::Later(77), body: vec![7; bytes] }
}

/// An agency and its key.
#[derive(Debug, Clone)]
pub(crate) struct TestAgency {
    pub(crate) agency: Agency,
    pub(crate) signer: Signer,
}

impl TestAgency {
    /// Returns the agency with this number.
    pub(crate) fn new(number: u8) -> Self {
        Self::with_keys([number; 32], [number ^ 0x80; 32])
    }

    /// Returns the agency with this first key and this next key.
    pub(crate) fn with_keys(key: [u8; 32], next: [u8; 32]) -> Self {
        let key = SecretKey::from_bytes(&key);
        let inception = Keys {
            key: key.public(),
            next_key_commitment: SecretKey::from_bytes(&next).public().commitment(),
            recovery_threshold: 0,
            recovery_keys: Vec::new(),
            issued_at: START,
        };
        let agency = Agency::open(vec![inception.sign_inception(&key)]).unwrap();
        let signer = Signer::new(&agency, key).unwrap();
        Self { agency, signer }
    }

    pub(crate) fn id(&self) -> AgencyId {
        self.agency.id()
    }

    pub(crate) fn key_statements(&self) -> Vec<Vec<u8>> {
        self.agency.statements().to_vec()
    }

    pub(crate) fn sign_record(&self, position: Position, statement: &Statement) -> Record {
        Record::sign(&self.signer, &federation(), position, statement, START)
    }

    /// Signs the record of a dataset with this title.
    pub(crate) fn sign_dataset(&self, position: Position, name: &str, title: &str) -> Record {
        self.sign_record(position, &dataset(name, title))
    }

    /// Signs a dataset at each of these positions, and names it by the position's number.
    pub(crate) fn sign_datasets_at(&self, seqs: impl Iterator<Item = u64>) -> Vec<Record> {
        seqs.map(|seq| self.sign_dataset(position(seq), &seq.to_string(), "Skog")).collect()
    }

    /// Signs a head without a predecessor, over exactly these records.
    pub(crate) fn sign_head(&self, position: Position, records: &[Record]) -> Head {
        self.sign_commitment(&self.commitment(position, HeadId::NONE, records))
    }

    /// Signs a successor of a head, over exactly these records.
    pub(crate) fn sign_head_after(
        &self,
        previous: &Head,
        position: Position,
        records: &[Record],
    ) -> Head {
        self.sign_commitment(&self.commitment(position, previous.id(), records))
    }

    pub(crate) fn sign_commitment(&self, commitment: &Commitment) -> Head {
        Head::sign(&self.signer, &federation(), commitment)
    }

    /// Returns the commitment of a head for exactly these records.
    pub(crate) fn commitment(
        &self,
        position: Position,
        previous: HeadId,
        records: &[Record],
    ) -> Commitment {
        let mut catalogue = Catalogue::new(self.agency.clone());
        for record in records {
            catalogue.add(record);
        }
        Commitment {
            position,
            floor: 0,
            live_count: catalogue.live_count,
            withdrawal_count: catalogue.withdrawal_count,
            bytes: catalogue.bytes,
            digest: catalogue.set.digest(),
            previous,
            issued_at: START,
            heartbeat_by: START.after(DAY),
        }
    }

    /// Returns the announcement of a head with these records.
    pub(crate) fn announcement(&self, head: &Head, records: &[Record]) -> Vec<u8> {
        Announcement {
            statements: self.key_statements(),
            head: head.bytes().to_vec(),
            records: encode_records(records),
        }
        .encode()
    }

    /// Returns the announcement of a head without any of its records.
    pub(crate) fn head_only_announcement(&self, head: &Head) -> Vec<u8> {
        self.announcement(head, &[])
    }

    /// Returns the gossip message which claims that two heads are a fork.
    pub(crate) fn fork_proof(&self, first: &Head, second: &Head) -> Vec<u8> {
        let heads = [first, second].map(|head| head.bytes().to_vec());
        ForkProof { statements: self.key_statements(), heads }.encode()
    }
}

pub(crate) fn encode_records(records: &[Record]) -> Vec<Vec<u8>> {
    records.iter().map(|record| record.bytes().to_vec()).collect()
}

/// Returns a signed object with one bit of its signature flipped.
pub(crate) fn corrupt_signature(signed: &[u8]) -> Vec<u8> {
    let mut bytes = signed.to_vec();
    *bytes.last_mut().unwrap() ^= 1;
    bytes
}
