//! Converts backups from release 0.1.0, which contain the catalogue only as Turtle.
//!
//! The Turtle file preserves the IRIs of datasets and notes, and therefore their ids, and usually
//! the agency's name. It does not contain file names.

use std::collections::{BTreeMap, BTreeSet};
use std::error::Error;
use std::fs;
use std::path::Path;

use dela_catalogue::import::{self, ImportError, ImportOptions};
use dela_catalogue::rdf::{self, Format};
use dela_core::publish::own_records;
use dela_os::atomic_file;
use dela_protocol::agency::profile_iri;
use dela_protocol::description::{Description, Node, Triple};
use dela_protocol::id::AgencyId;
use dela_protocol::note::Note;
use dela_protocol::record::{RecordKind, Statement};

/// Converts the Turtle file of a backup to the records file at `to`.
pub(super) fn convert(turtle: &Path, agency: AgencyId, to: &Path) -> Result<(), Box<dyn Error>> {
    let turtle = fs::read(turtle)?;
    let options = ImportOptions { format: Some(Format::Turtle.into()), is_whole: true, base: None };
    let mut statements = notes_and_profile(&turtle, agency)?;
    match import::read(&turtle, &options, &agency) {
        Ok(imported) => {
            let entries = imported.entries.iter();
            statements
                .extend(entries.map(|entry| Statement::describe(entry.kind, &entry.description)));
        }
        // An agency may have notes and no datasets, which the importer does not accept as a
        // catalogue.
        Err(ImportError::NoDatasets { .. }) if !statements.is_empty() => {}
        Err(error) => return Err(error.into()),
    }
    let mut records = Vec::new();
    own_records::write_unsigned(&statements, &mut records)?;
    Ok(atomic_file::replace(to, &records)?)
}

/// Returns the entries that an import leaves out.
fn notes_and_profile(turtle: &[u8], agency: AgencyId) -> Result<Vec<Statement>, rdf::ParseError> {
    let mut subjects: BTreeMap<Node, Vec<Triple>> = BTreeMap::new();
    for triple in rdf::parse(turtle, Format::Turtle, None)?.triples() {
        subjects.entry(triple.0.clone()).or_default().push(triple);
    }
    let profile = profile_iri(&agency);
    let mut statements = Vec::new();
    for iri in subjects.keys().filter_map(Node::iri) {
        let Ok(description) = Description::new(iri, with_blank_nodes(&subjects, iri)) else {
            continue;
        };
        if iri == profile {
            statements.push(Statement::describe(RecordKind::Profile, &description));
        } else if let Some(note) = Note::of(&description) {
            statements.extend(note.statement());
        }
    }
    Ok(statements)
}

/// Returns the triples about a subject and about the blank nodes that it leads to.
fn with_blank_nodes(subjects: &BTreeMap<Node, Vec<Triple>>, iri: &str) -> Vec<Triple> {
    let mut triples = Vec::new();
    let mut seen = BTreeSet::new();
    let mut pending = vec![Node::Iri(iri.to_owned())];
    while let Some(subject) = pending.pop() {
        for triple in subjects.get(&subject).into_iter().flatten() {
            let (_, _, object) = triple;
            let blank = object.as_node().filter(|node| node.iri().is_none());
            if let Some(node) = blank
                && seen.insert(node.clone())
            {
                pending.push(node);
            }
            triples.push(triple.clone());
        }
    }
    triples
}
