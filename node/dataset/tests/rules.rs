//! Single rules of the state machine.

use std::collections::BTreeSet;

use dela_dataset::{
    Disposal, Event, Origin, OwnEdition, Place, Refusal, SignedFile, Standing, Submission,
    Supplier, TrashReason,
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
fn upload_edition(machine: &mut Machine, name: &str, number: u8) -> Result<bool, Refusal> {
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

/// Returns a machine with `count` files. Each has the editions with these numbers, the newest first.
fn machine_with_files(count: usize, editions: &[u8]) -> Machine {
    let mut machine = Machine::new();
    let file = |number: usize| SignedFile {
        name: format!("{number}.csv"),
        former_names: Vec::new(),
        editions: editions.iter().map(|number| edition(&machine, *number)).collect(),
    };
    let files = (0..count).map(file).collect();
    machine.run(vec![Event::HandOver(files)]).unwrap();
    machine
}

fn erase_file(machine: &mut Machine, name: &str) {
    let disposal = Disposal::Erase;
    let targets = machine.state().targets(name, None, disposal, &machine.removals);
    let whole_file = Some(name.to_owned());
    machine.run(vec![Event::Remove { targets, whole_file, disposal }]).unwrap();
}

#[test]
fn uploading_the_same_bytes_again_makes_no_new_edition() {
    let mut machine = Machine::new();
    for number in 0..20 {
        upload_edition(&mut machine, "a.csv", number).unwrap();
        let before = machine.public();

        upload_edition(&mut machine, "a.csv", number).unwrap();

        assert_eq!(machine.public(), before);
    }
}

#[test]
fn a_file_keeps_its_latest_editions_and_remembers_the_others() {
    let mut machine = Machine::new();

    for number in 0..20 {
        upload_edition(&mut machine, "a.csv", number).unwrap();
    }

    let [file] = &machine.public()[..] else { panic!("{machine:?}") };
    assert_eq!(file.editions.len(), EDITIONS_PER_FILE_MAX);
    assert_eq!(file.editions[0].hash, hash(19));
    // The limit is 12 editions, so the first 8 of the 20 have expired.
    assert_eq!(machine.state().expired_of("a.csv"), (0..8).map(hash).collect());
    assert_eq!(machine.disk.bytes, (8..20).map(|number| (hash(number), Place::Shared)).collect());
}

#[test]
fn the_number_of_files_in_a_dataset_is_limited() {
    let mut machine = machine_with_files(DATASET_FILES_MAX - 1, &[1]);

    let last_that_fits = upload_edition(&mut machine, "last", 1);
    let one_too_many = upload_edition(&mut machine, "x", 1);

    assert_eq!(last_that_fits, Ok(true));
    assert_eq!(one_too_many, Err(Refusal::TooManyFiles));
}

#[test]
fn emptying_the_trash_of_a_large_dataset_signs_a_removal_for_every_file() {
    let file_count = 70;
    let editions_newest_first: Vec<u8> = (0..12).rev().collect();
    let mut machine = machine_with_files(file_count, &editions_newest_first);
    machine.close(
        Standing::Withdrawn,
        Event::Withdraw { reason: TrashReason::Withdrawn, is_listed: false },
    );

    let entries = machine.state().trash.iter().map(|entry| entry.id.clone()).collect();
    machine.run(vec![Event::EmptyTrash { entries }]).unwrap();

    // The 840 editions may use three quarters of an agency's 1,024 removals, the newest first.
    assert_eq!(machine.removals.of_dataset().count(), 768);
    let newest = hash(editions_newest_first[0]);
    let removals_of_newest = machine.removals.of_dataset().filter(|removal| removal.file == newest);
    assert_eq!(removals_of_newest.count(), file_count);
    assert!(machine.disk.bytes.is_empty());
}

#[test]
fn a_dataset_remembers_at_most_256_past_files() {
    let mut machine = Machine::new();

    for name in (0..300).map(|number| format!("{number}.csv")) {
        upload_edition(&mut machine, &name, 1).unwrap();
        erase_file(&mut machine, &name);
    }

    let state = machine.state();
    assert_eq!(state.files.len(), 256);
    let last_erased = state.file("299.csv").unwrap();
    assert_eq!(last_erased.name, "", "an erased file loses its name");
}
