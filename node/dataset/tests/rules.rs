//! Single rules of the state machine.

use std::collections::BTreeSet;

use dela_dataset::{Event, Origin, OwnEdition, Place, Refusal, Submission, Supplier};
use dela_protocol::id::FileId;
use dela_protocol::limits::{EDITIONS_PER_FILE_MAX, FILES_PER_DATASET_MAX};

use crate::model::machine::Machine;

const fn hash(number: u8) -> FileId {
    FileId::from_bytes([number; 32])
}

fn upload(machine: &mut Machine, name: &str, number: u8) -> Result<bool, Refusal> {
    let edition = OwnEdition {
        hash: hash(number),
        bytes: 1,
        media_type: "text/csv".to_owned(),
        issued_at: machine.now,
        supplier: Supplier::Unknown,
        former_name: None,
    };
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
    assert_eq!(machine.state().expired_of("a.csv"), (0..8).map(hash).collect());
    assert_eq!(machine.disk.bytes, (8..20).map(|it| (hash(it), Place::Shared)).collect());
}

#[test]
fn the_number_of_files_in_a_dataset_is_limited() {
    let mut machine = Machine::new();
    for number in 0..FILES_PER_DATASET_MAX {
        upload(&mut machine, &format!("{number}.csv"), 1).unwrap();
    }
    assert_eq!(upload(&mut machine, "x", 1), Err(Refusal::TooManyFiles));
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
    assert_eq!(machine.state().files.len(), 256);
    assert!(machine.state().file("299.csv").is_some_and(|file| file.name.is_empty()));
}
