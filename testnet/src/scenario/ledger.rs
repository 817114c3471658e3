//! A ledger of the publications that nodes acknowledged, and of the records and heads observed on
//! any node.
//!
//! Invariant: once observed, a position keeps its id. If any node ever returns another record or
//! head at that position, the agency has signed it twice, and [`Ledger::note`] fails with both ids.

use std::collections::BTreeMap;
use std::thread::sleep;
use std::time::Instant;

use anyhow::{bail, ensure};
use dela_cli::{Client, SearchQuery};
use dela_protocol::api::{AgencySummary, DatasetSummary};
use dela_protocol::id::{AgencyId, EntityId, RecordId};
use dela_protocol::record::{Position, Record};

use super::missing;
use crate::cluster::{Cluster, Member, PATIENCE, POLL};

/// The page size of searches, which is the API's maximum.
const PAGE: usize = 100;

/// The maximum number of lost publications that an error lists.
const NAMED_MAX: usize = 5;

/// A publication that a node has acknowledged.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Acknowledged {
    /// The published entity.
    pub entity: EntityId,
    /// Its IRI.
    pub iri: String,
    /// The position of the agency's catalogue after the publication.
    pub position: Position,
}

/// The newest record of each entity on one node.
pub type Holdings = BTreeMap<EntityId, (AgencyId, RecordId, Position)>;

/// The acknowledged publications, and the id observed at each position.
#[derive(Debug, Default)]
pub struct Ledger {
    acknowledged: BTreeMap<EntityId, Acknowledged>,
    seen: BTreeMap<(AgencyId, Position), String>,
}

impl Ledger {
    /// Records acknowledged publications.
    pub fn remember(&mut self, acknowledged: impl IntoIterator<Item = Acknowledged>) {
        self.acknowledged.extend(acknowledged.into_iter().map(|one| (one.entity, one)));
    }

    /// Returns how many publications were acknowledged.
    pub fn promises(&self) -> usize {
        self.acknowledged.len()
    }

    /// Returns all acknowledged publications.
    pub fn promised(&self) -> Vec<Acknowledged> {
        self.acknowledged.values().cloned().collect()
    }

    /// Returns the number of observed positions.
    pub fn positions(&self) -> usize {
        self.seen.len()
    }

    /// Returns the highest observed position of an agency.
    pub fn last(&self, agency: &AgencyId) -> Option<Position> {
        let of_agency = self.seen.keys().filter(|(one, _)| one == agency);
        of_agency.map(|(_, position)| *position).max()
    }

    /// Records the id of the record or head at a position. Fails if another id was observed there.
    pub fn note(&mut self, agency: AgencyId, position: Position, id: String) -> anyhow::Result<()> {
        match self.seen.get(&(agency, position)) {
            Some(known) if *known != id => bail!(
                "agency {} used position {}:{} twice: for {known} and for {id}",
                agency.short(),
                position.epoch,
                position.seq
            ),
            Some(_) => {}
            None => {
                self.seen.insert((agency, position), id);
            }
        }
        Ok(())
    }

    /// Records the heads that a node currently has.
    pub fn note_heads(&mut self, client: &Client) -> anyhow::Result<()> {
        for agency in agencies(client)? {
            if let Some(head) = agency.head {
                self.note(agency.id, agency.position, format!("head {head}"))?;
            }
        }
        Ok(())
    }

    /// Fetches acknowledged publications from a node's store, bypassing its search index, and
    /// records their positions. Fails if one is missing.
    pub fn look_up(&mut self, client: &Client, promised: &[Acknowledged]) -> anyhow::Result<()> {
        for publication in promised {
            let id = publication.entity.to_string();
            let bytes = client.record(&id).map_err(|error| {
                missing(format_args!("{} was acknowledged but is lost: {error}", publication.iri))
            })?;
            let record = Record::decode(bytes)?;
            ensure!(
                record.entity() == publication.entity,
                "the request for {id} returned a different record"
            );
            let record_label = format!("record {}", record.id());
            self.note(record.agency(), record.position(), record_label)?;
        }
        Ok(())
    }

    /// Lists all datasets of a node, and records their positions and the node's heads.
    pub fn survey(&mut self, client: &Client) -> anyhow::Result<Holdings> {
        let mut holdings = Holdings::new();
        let mut after = None;
        loop {
            let query = SearchQuery { limit: Some(PAGE), after, ..SearchQuery::default() };
            let page = client.search(&query)?.value;
            for dataset in page.datasets {
                self.note_dataset(&mut holdings, &dataset)?;
            }
            match page.next {
                Some(next) => after = Some(next),
                None => break,
            }
        }
        self.note_heads(client)?;
        Ok(holdings)
    }

    fn note_dataset(
        &mut self,
        holdings: &mut Holdings,
        dataset: &DatasetSummary,
    ) -> anyhow::Result<()> {
        let provenance = &dataset.provenance;
        ensure!(dataset.verified, "{} is listed as unverified", dataset.iri);
        let id = format!("record {}", provenance.record);
        self.note(dataset.agency, provenance.position, id)?;
        let held = (dataset.agency, provenance.record, provenance.position);
        holdings.insert(dataset.id, held);
        Ok(())
    }

    /// Checks that a node's holdings include every acknowledged publication.
    pub fn check_promises(&self, member: &Member, holdings: &Holdings) -> anyhow::Result<()> {
        let lost: Vec<&Acknowledged> = self
            .acknowledged
            .values()
            .filter(|publication| !holdings.contains_key(&publication.entity))
            .collect();
        let examples: Vec<String> = lost
            .iter()
            .take(NAMED_MAX)
            .map(|publication| {
                format!(
                    "{} (before {}:{})",
                    publication.iri, publication.position.epoch, publication.position.seq
                )
            })
            .collect();
        ensure!(
            lost.is_empty(),
            "{} of {} acknowledged publications are lost on the node of {}: {} ...",
            lost.len(),
            self.acknowledged.len(),
            member.sample.name,
            examples.join(", ")
        );
        Ok(())
    }

    /// Surveys all nodes, and checks that they have the same records, that no acknowledged
    /// publication is lost, and that no position was used twice. Returns the number of datasets on
    /// each node.
    pub fn audit(&mut self, cluster: &Cluster) -> anyhow::Result<usize> {
        let mut first_node: Option<(String, Holdings)> = None;
        for member in &cluster.members {
            let holdings = self.survey(&member.client)?;
            self.check_promises(member, &holdings)?;
            let name = &member.sample.name;
            match &first_node {
                Some((first_name, expected)) => ensure!(
                    *expected == holdings,
                    "the nodes of {first_name} and {name} hold different records: {} and {} of \
                     them, {} in common",
                    expected.len(),
                    holdings.len(),
                    expected.iter().filter(|(id, held)| holdings.get(id) == Some(held)).count()
                ),
                None => first_node = Some((name.clone(), holdings)),
            }
        }
        check_digests(cluster)?;
        Ok(first_node.map_or(0, |(_, holdings)| holdings.len()))
    }
}

/// Returns the agencies that a node knows. It retries on 503, which the node returns while it
/// rebuilds its search index.
fn agencies(client: &Client) -> anyhow::Result<Vec<AgencySummary>> {
    let begun = Instant::now();
    loop {
        match client.agencies(None) {
            Ok(answer) => return Ok(answer.value.agencies),
            Err(error) if error.status() == Some(503) && begun.elapsed() < PATIENCE => sleep(POLL),
            Err(error) => return Err(error.into()),
        }
    }
}

/// Checks that all nodes have the same root, and the same digest and head for each agency.
fn check_digests(cluster: &Cluster) -> anyhow::Result<()> {
    let mut expected = None;
    for member in &cluster.members {
        let root = member.client.status()?.value.root;
        let agency_digests: BTreeMap<_, _> = agencies(&member.client)?
            .into_iter()
            .map(|agency| {
                (agency.id, (agency.position, agency.head, agency.digest, agency.records))
            })
            .collect();
        let digests = (root, agency_digests);
        match &expected {
            None => expected = Some(digests),
            Some(expected) => ensure!(
                *expected == digests,
                "the node of {} has different digests from the first node",
                member.sample.name
            ),
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_position_used_twice_is_detected() {
        let mut ledger = Ledger::default();
        let (agency, other_agency) = (AgencyId::of_inception(b"a"), AgencyId::of_inception(b"b"));
        let position = Position { epoch: 1, seq: 5 };
        ledger.note(agency, position, "record a".to_owned()).unwrap();

        let same_again = ledger.note(agency, position, "record a".to_owned());
        let by_other_agency = ledger.note(other_agency, position, "record b".to_owned());
        let for_something_else = ledger.note(agency, position, "head b".to_owned());

        assert!(same_again.is_ok());
        assert!(by_other_agency.is_ok());
        let error = for_something_else.unwrap_err().to_string();
        assert!(error.contains("1:5 twice: for record a and for head b"), "{error}");
        assert_eq!(ledger.last(&agency), Some(position));
    }
}
