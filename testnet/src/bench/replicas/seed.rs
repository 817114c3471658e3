//! Prepares the data folders of stopped nodes with thousands of small files and their replicas.
//!
//! An upload starts a parser process for each file, and replication is rate limited, so 10,000
//! files would take many minutes.
//!
//! Invariant: the publisher's files and records are written by the node's own libraries and signed
//! with its own key, so it treats them as uploads.

use std::fs::{self, File};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::thread;

use anyhow::{Context as _, anyhow};
use dela_node::belonging::Home;
use dela_node::clock::now;
use dela_node::files::Files;
use dela_node::folder;
use dela_node::identity::Identity;
use dela_node::reader::Contents;
use dela_node::storage::SledStore;
use dela_protocol::dcat::term;
use dela_protocol::description::{Description, Node, Object};
use dela_protocol::edition::{DataFile, Edition, Editions};
use dela_protocol::file_replicas::{FileKey, Role};
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::record::{RecordKind, Statement};
use dela_protocol::replica::Replica;

use crate::chance::Chance;

/// The size of each file: four chunks, so that a proof has a path.
pub(super) const FILE_BYTES: usize = 4_096;

pub(super) const FILES_PER_DATASET: usize = 10;

/// The threads that write files. They mostly wait for the disk.
const THREADS: usize = 16;

/// A file of the publisher.
#[derive(Debug)]
pub(super) struct Published {
    key: FileKey,
    dataset: EntityId,
    path: PathBuf,
}

/// Publishes the datasets with these numbers, each with [`FILES_PER_DATASET`] new files.
pub(super) fn publish(data: &Path, datasets: Range<usize>) -> anyhow::Result<Vec<Published>> {
    let identity = Identity::open(data, true, None, now())?;
    let files = &Files::own(data)?;
    let agency = identity.agency.id();

    let mut statements = Vec::new();
    let mut published = Vec::new();
    thread::scope(|scope| {
        let spawn_writer = |first| {
            let numbers = datasets.clone().skip(first).step_by(THREADS);
            scope.spawn(move || {
                numbers
                    .map(|number| store_dataset(files, &agency, number))
                    .collect::<Result<Vec<_>, _>>()
            })
        };
        for writer in (0..THREADS).map(spawn_writer).collect::<Vec<_>>() {
            let stored = writer.join().map_err(|_| anyhow!("a thread panicked"))??;
            for (description, editions) in stored {
                statements.push(Statement::describe(RecordKind::Dataset, &description));
                statements.push(editions.statement());
                for edition in editions.files.iter().flat_map(|file| &file.editions) {
                    let key = FileKey { file: edition.file, agency };
                    let path = files.find(&key.file).context("a stored file is missing")?;
                    published.push(Published { key, dataset: editions.dataset, path });
                }
            }
        }
        anyhow::Ok(())
    })?;

    let membership = Home::of(data)?.context("the node has no federation")?.federation;
    let high_water = data.join(folder::HIGH_WATER);
    let store = SledStore::open(&data.join(folder::STORE), &high_water, membership.id())?.store;
    let own_agency = Some((identity.agency.clone(), identity.signer.clone()));
    let mut replica = Replica::open(store, membership.federation(), own_agency, 1, now())?;
    replica.publish(statements, now())?;
    Ok(published)
}

/// Writes each file to a holder's folder, as a replica if it `is_placed` there and otherwise as a
/// small copy. The node's library would sync every file, which takes too long.
pub(super) fn copy(
    published: &[Published],
    replicas: &Path,
    is_placed: impl Fn(&FileKey) -> bool,
) -> anyhow::Result<()> {
    fs::create_dir_all(replicas)?;
    for Published { key, dataset, path } in published {
        let target = replicas.join(key.file.to_string());
        let role = if is_placed(key) { Role::Replica } else { Role::SmallCopy };
        fs::write(
            target.with_extension("of"),
            format!("{} {} {dataset} 0 0", key.agency, role.word()),
        )?;
        fs::copy(path.with_extension("pieces"), target.with_extension("pieces"))?;
        fs::copy(path, target)?;
    }
    Ok(())
}

/// Stores the files of a dataset, and returns its description and their editions.
fn store_dataset(
    files: &Files,
    agency: &AgencyId,
    number: usize,
) -> anyhow::Result<(Description, Editions)> {
    let iri = format!("https://data.example/dataset/{number}");
    let triple = |predicate: &str, object| (Node::Iri(iri.clone()), predicate.to_owned(), object);
    let triples = [
        triple(term::RDF_TYPE, Object::Iri(term::DCAT_CLASS_DATASET.to_owned())),
        triple(term::DCTERMS_TITLE, Object::in_language(format!("Small files {number}"), "en")),
    ];
    let description = Description::new(&iri, triples)?;
    let mut chance = Chance::new(u64::try_from(number)?);
    let mut editions = Editions { dataset: EntityId::of(agency, &iri), files: Vec::new() };
    for index in 0..FILES_PER_DATASET {
        let edition = store_file(files, &chance.bytes(FILE_BYTES))?;
        editions.files.push(DataFile { name: format!("{index}.bin"), editions: vec![edition] });
    }
    Ok((description, editions))
}

/// Stores a file that has no tables.
fn store_file(files: &Files, content: &[u8]) -> anyhow::Result<Edition> {
    let draft = files.draft();
    let tables = files.draft();
    fs::write(draft.path(), content)?;
    Contents::default().write(&[], &mut File::create(tables.path())?)?;
    let received = Files::received(draft)?;
    files.keep(&received, &tables)?;
    Ok(Edition {
        file: received.file,
        sha256: received.sha256,
        bytes: received.bytes,
        media_type: "application/octet-stream".to_owned(),
        issued_at: now(),
        tables: Vec::new(),
    })
}
