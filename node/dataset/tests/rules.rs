//! Single rules of the state machine.

use std::collections::BTreeSet;

use dela_dataset::{
    Event, Origin, OwnEdition, Place, Refusal, SignedFile, Standing, Submission, Supplier,
    TrashReason,
};
use dela_protocol::id::FileId;
use dela_protocol::limits::{DATASET_FILES_MAX, EDITIONS_PER_FILE_MAX};

use crate::model::machine::Machine;

const fn hash(number: u8) -> FileId {
    FileId::from_bytes([number; 32])
}

fn edition(machine: &Machine, number: u8) -> OwnEdition {
    OwnEdition {
        hash: hash(number),
        bytes: 1,
        media_type: "text/csv".to_owned(),
        issued_at: machine.now,
        supplier: Supplier::Unknown,
        former_name: None,
    }
}

/// Uploads an edition whose hash is made from `number`.
fn upload(machine: &mut Machine, name: &str, number: u8) -> Result<bool, Refusal> {
    let edition = edition(machine, number);
    let submission = Submission {
        name: name.to_owned(),
        submitted: edition.hash,
        edition,
        rules: Vec::new(),
        doubtful: None,
        superseded: BTreeSet::new(),
        editions_max: EDITIONS_PER_FILE_MAX,
    };
    machine.run(vec![Event::Submit { submission, origin: Origin::Upload }])
}

#[test]
fn a_file_keeps_its_latest_editions_and_remembers_the_others() {
    let mut machine = Machine::new();
    for number in 0..20 {
        upload(&mut machine, "a.csv", number).unwrap();
        let before = machine.public();
        upload(&mut machine, "a.csv", number).unwrap();
        assert_eq!(machine.public(), before, "the same bytes are no new edition");
    }

    let [file] = &machine.public()[..] else { panic!("{machine:?}") };
    assert_eq!(file.editions.len(), EDITIONS_PER_FILE_MAX);
    assert_eq!(file.editions[0].hash, hash(19));
    // The limit is 12 editions, so the first 8 of the 20 have expired.
    assert_eq!(machine.state().expired_of("a.csv"), (0..8).map(hash).collect());
    assert_eq!(machine.disk.bytes, (8..20).map(|it| (hash(it), Place::Shared)).collect());
}

#[test]
fn the_number_of_files_in_a_dataset_is_limited() {
    let mut machine = Machine::new();
    let file = |number: usize| SignedFile {
        name: format!("{number}.csv"),
        former_names: Vec::new(),
        editions: vec![edition(&machine, 1)],
    };
    // This leaves room for exactly one more file.
    let files = (1..DATASET_FILES_MAX).map(file).collect();
    machine.run(vec![Event::HandOver(files)]).unwrap();
    assert_eq!(upload(&mut machine, "last", 1), Ok(true));
    assert_eq!(upload(&mut machine, "x", 1), Err(Refusal::TooManyFiles));
}

#[test]
fn emptying_the_trash_of_a_large_dataset_signs_a_removal_for_every_file() {
    const FILES: usize = 70;
    let mut machine = Machine::new();
    let file = |number: usize| {
        let editions = (0..12).rev().map(|it| edition(&machine, it)).collect();
        SignedFile { name: format!("{number}.csv"), former_names: Vec::new(), editions }
    };
    let files = (0..FILES).map(file).collect();
    machine.run(vec![Event::HandOver(files)]).unwrap();
    machine.close(Standing::Withdrawn, Event::Withdraw(TrashReason::Withdrawn));

    let entries = machine.state().trash.iter().map(|entry| entry.id.clone()).collect();
    machine.run(vec![Event::EmptyTrash { entries }]).unwrap();
    // Of the 840 editions, 768 get a removal: three quarters of the limit, and newest first.
    assert_eq!(machine.removals.of_dataset().count(), 768, "an agency keeps 1,024");
    assert_eq!(machine.removals.of_dataset().filter(|it| it.file == hash(11)).count(), FILES);
    assert!(machine.disk.bytes.is_empty());
}

#[test]
fn the_number_of_past_files_is_limited() {
    let mut machine = Machine::new();
    for number in 0..300 {
        let name = format!("{number}.csv");
        upload(&mut machine, &name, 1).unwrap();
        let disposal = dela_dataset::Disposal::Erase;
        let targets = machine.state().targets(&name, None, disposal, &machine.removals);
        machine.run(vec![Event::Remove { targets, whole_file: Some(name), disposal }]).unwrap();
    }

    // A dataset remembers 256 past files, and an erased one loses its name.
    assert_eq!(machine.state().files.len(), 256);
    assert!(machine.state().file("299.csv").is_some_and(|file| file.name.is_empty()));
}
