//! Tests of `delad backup --verify`, and of backups that are handed to a command.

use dela_os::stored_file::StoredFile;
use dela_protocol::id::FileId;

use super::reader::{Discard, Source};
use super::tests::{Machine, backup_to, restore_from};
use super::*;

/// Makes a backup in the folder `staging`, and hands it to a shell script.
fn back_up_with_command(machine: &Machine, script: &str) -> Result<String, BackupError> {
    let command = ["sh", "-c", script].map(OsString::from).to_vec();
    let args = BackupArgs { command, ..backup_to(machine.path("staging")) };
    backup(None, &machine.config("data"), &Surroundings::default(), &args)
}

/// Returns the recorded error of a destination.
fn recorded_failure(machine: &Machine, destination: &str) -> Option<String> {
    let record = Destination::open(&machine.path("data"), &machine.path(destination));
    serde_json::to_value(record).unwrap()["failure"][1].as_str().map(str::to_owned)
}

fn is_intact(archive: &[u8]) -> bool {
    let source = Source::Archive(Box::new(io::Cursor::new(archive.to_vec())));
    source.read(&mut Discard).is_ok_and(|read| read.is_intact())
}

/// Stores a compressed edition in the trash, and returns its path within the data folder.
fn add_compressed_edition(machine: &Machine, rows: &str) -> String {
    let hash = FileId::from_bytes(blake3::hash(rows.as_bytes()).into());
    let name = format!("trash/0123/{hash}");
    machine.write("plain", rows);
    fs::create_dir_all(machine.path("data/trash/0123")).unwrap();
    let compressed = File::create(machine.path("data").join(&name)).unwrap();
    let plain = StoredFile::open(&machine.path("plain"), &hash).unwrap();
    assert!(plain.compress_to(&compressed, &|| true).unwrap());
    name
}

#[test]
fn one_changed_byte_anywhere_in_an_archive_is_detected() {
    let machine = Machine::with_one_file();
    machine.back_up().unwrap();
    let archive = machine.read_bytes("backup.tar");
    assert!(is_intact(&archive));

    for position in 0..archive.len() {
        let mut changed = archive.clone();
        // This bit turns a zero into a space and a letter into its capital, which parsers accept.
        changed[position] ^= 0x20;
        assert!(!is_intact(&changed), "byte {position} of {}", archive.len());
    }

    let without_last_byte = &archive[..archive.len() - 1];
    assert!(!is_intact(without_last_byte));
}

#[test]
fn verifying_a_folder_checks_its_newest_backup() {
    let machine = Machine::with_one_file();
    machine.back_up_keeping_two("data");
    machine.back_up_keeping_two("data");

    let outcome = machine.verify("dated");

    assert!(outcome.text.contains("-000002-"), "{}", outcome.text);
    assert!(outcome.text.contains("is intact"), "{}", outcome.text);
    assert_eq!(outcome.failure, None);
}

#[test]
fn damage_in_the_newest_dated_backup_is_a_failure_of_its_folder_until_the_next_backup() {
    let machine = Machine::with_one_file();
    machine.back_up_keeping_two("data");
    machine.back_up_keeping_two("data");
    let newest = sorted_names(&machine.path("dated")).unwrap().pop().unwrap();

    machine.truncate(&format!("dated/{newest}"), 5_000);
    assert!(machine.verify("dated").failure.is_some());
    assert!(recorded_failure(&machine, "dated").unwrap().contains("failed its verification"));

    machine.back_up_keeping_two("data");
    assert_eq!(recorded_failure(&machine, "dated"), None);
}

#[test]
fn a_faithful_backup_of_a_damaged_node_fails_its_verification() {
    let machine = Machine::with_one_file();
    machine.write("data/jobs/0123", "not a job");
    let wrong_key = "ab".repeat(32);
    fs::write(machine.path("data").join(identity::NEXT_KEY), wrong_key).unwrap();

    // The backup is written, although it is reported as a failure.
    let made = machine.back_up();
    assert!(matches!(made, Err(BackupError::WithoutKeys(_))));

    let outcome = machine.verify("backup.tar");
    assert!(outcome.failure.is_some());
    assert!(outcome.text.contains("jobs/0123 is damaged"), "{}", outcome.text);
    assert!(outcome.text.contains("keys in the backup are unusable"), "{}", outcome.text);
}

#[test]
fn an_archive_with_a_compressed_edition_passes_its_verification() {
    let machine = Machine::with_one_file();
    add_compressed_edition(&machine, &"Plats;Halt\nÅviken;1\n".repeat(10_000));

    machine.back_up().unwrap();

    assert_eq!(machine.verify("backup.tar").failure, None);
}

#[test]
fn a_command_gets_plain_files_that_can_be_verified_and_restored() {
    let machine = Machine::with_one_file();
    machine.write("data/files/one", "1;2");
    let rows = "Plats;Halt\nÅviken;1\n".repeat(10_000);
    let edition = add_compressed_edition(&machine, &rows);

    back_up_with_command(&machine, "cp -a . ../../saved").unwrap();
    assert_eq!(machine.read(&format!("saved/{edition}")), rows);
    assert_eq!(machine.verify("saved").failure, None);

    let restored = restore(&machine.config("new"), &restore_from(machine.path("saved"))).unwrap();
    assert_eq!(restored.failure, None);
    assert_eq!(machine.read("new/files/one"), "1;2");

    fs::remove_file(machine.path("saved/files/one")).unwrap();
    assert!(machine.verify("saved").text.contains("files/one is damaged"));
}

#[test]
fn a_failing_command_fails_the_backup_and_leaves_no_keys() {
    let machine = Machine::with_one_file();

    let error = back_up_with_command(&machine, "exit 3").unwrap_err();

    assert!(matches!(error, BackupError::Command { .. }), "{error}");
    let left_behind = sorted_names(&machine.path("staging")).unwrap();
    assert!(left_behind.iter().all(|name| name.contains(".lock")), "{left_behind:?}");
}

#[test]
fn the_failure_of_a_destination_stays_until_it_is_forgotten() {
    let machine = Machine::with_one_file();
    back_up_with_command(&machine, "exit 3").unwrap_err();

    machine.back_up_folder("data", "elsewhere.tar").unwrap();
    assert!(recorded_failure(&machine, "staging").unwrap().contains("exit status: 3"));

    let forget = BackupArgs { forget: true, ..backup_to(machine.path("staging")) };
    backup(None, &machine.config("data"), &Surroundings::default(), &forget).unwrap();
    assert_eq!(recorded_failure(&machine, "staging"), None);
}
