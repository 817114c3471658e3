//! Tests of `delad backup --verify`, and of backups that are handed to a command.

use dela_os::stored_file::StoredFile;
use dela_protocol::id::FileId;

use super::reader::{Discard, Source};
use super::tests::{Machine, from, to};
use super::*;

/// Makes a backup in the folder `staging`, and hands it to a shell script.
fn with_command(machine: &Machine, script: &str) -> Result<String, BackupError> {
    let command = ["sh", "-c", script].map(OsString::from).to_vec();
    let args = BackupArgs { command, ..to(machine.path("staging")) };
    backup(None, &machine.config("data"), &Surroundings::default(), &args)
}

/// Returns the recorded error of a destination.
fn failure_at(machine: &Machine, destination: &str) -> Option<String> {
    let record = Destination::open(&machine.path("data"), &machine.path(destination));
    serde_json::to_value(record).unwrap()["failure"][1].as_str().map(str::to_owned)
}

#[test]
fn one_changed_byte_anywhere_in_an_archive_is_detected() {
    let machine = Machine::sound();
    machine.back_up(None).unwrap();
    let archive = fs::read(machine.path("backup.tar")).unwrap();
    let is_intact = |bytes: Vec<u8>| {
        let source = Source::Archive(Box::new(io::Cursor::new(bytes)));
        source.read(&mut Discard).is_ok_and(|read| read.is_intact())
    };
    assert!(is_intact(archive.clone()));

    for position in 0..archive.len() {
        let mut changed = archive.clone();
        // This bit turns a zero into a space and a letter into its capital, which parsers accept.
        changed[position] ^= 0x20;
        assert!(!is_intact(changed), "byte {position} of {}", archive.len());
    }
    assert!(!is_intact(archive[..archive.len() - 1].to_vec()));
}

#[test]
fn damage_in_the_newest_dated_backup_is_a_failure_of_its_folder_until_the_next_backup() {
    let machine = Machine::sound();
    machine.back_up_dated("data");
    machine.back_up_dated("data");
    let outcome = machine.verify("dated");
    assert!(outcome.text.contains("-000002-") && outcome.text.contains("is intact"));
    assert_eq!(outcome.failure, None);

    let newest = machine.path("dated").join(names(&machine.path("dated")).unwrap().pop().unwrap());
    File::options().write(true).open(newest).unwrap().set_len(5_000).unwrap();
    assert!(machine.verify("dated").failure.is_some());
    assert!(failure_at(&machine, "dated").unwrap().contains("failed its verification"));

    machine.back_up_dated("data");
    assert_eq!(failure_at(&machine, "dated"), None);
}

#[test]
fn a_faithful_backup_of_a_damaged_node_fails_its_verification() {
    let machine = Machine::sound();
    atomic_file::replace(&machine.path("data/jobs/0123"), b"not a job").unwrap();
    fs::write(machine.path("data").join(identity::NEXT_KEY), "ab".repeat(32)).unwrap();
    assert!(matches!(machine.back_up(None), Err(BackupError::WithoutKeys(_))));

    let outcome = machine.verify("backup.tar");
    assert!(outcome.failure.is_some());
    assert!(outcome.text.contains("jobs/0123 is damaged"), "{}", outcome.text);
    assert!(outcome.text.contains("keys in the backup are unusable"), "{}", outcome.text);
}

#[test]
fn a_command_gets_separate_files_with_plain_editions_that_verify_and_restore() {
    let machine = Machine::sound();
    let rows = "Plats;Halt\nÅviken;1\n".repeat(10_000);
    let hash = FileId::from_bytes(blake3::hash(rows.as_bytes()).into());
    let name = format!("trash/0123/{hash}");
    fs::write(machine.path("plain"), &rows).unwrap();
    fs::create_dir_all(machine.path("data/trash/0123")).unwrap();
    let compressed = File::create(machine.path("data").join(&name)).unwrap();
    let plain = StoredFile::open(&machine.path("plain"), &hash).unwrap();
    assert!(plain.compress_to(&compressed, &|| true).unwrap());

    machine.back_up(None).unwrap();
    assert_eq!(machine.verify("backup.tar").failure, None);

    with_command(&machine, "cp -a . ../../saved").unwrap();
    assert_eq!(fs::read_to_string(machine.path("saved").join(&name)).unwrap(), rows);
    assert_eq!(machine.verify("saved").failure, None);
    let restored = restore(&machine.config("new"), &from(machine.path("saved"))).unwrap();
    assert_eq!(restored.failure, None);
    assert_eq!(fs::read_to_string(machine.path("new/files/one")).unwrap(), "1;2");

    fs::remove_file(machine.path("saved/files/one")).unwrap();
    assert!(machine.verify("saved").text.contains("files/one is damaged"));
}

#[test]
fn a_failing_command_fails_the_backup_and_leaves_no_keys() {
    let machine = Machine::sound();
    let error = with_command(&machine, "exit 3").unwrap_err();
    assert!(matches!(error, BackupError::Command { .. }), "{error}");
    let left = names(&machine.path("staging")).unwrap();
    assert!(left.iter().all(|name| name.contains(".lock")), "{left:?}");

    // A successful backup to another destination does not clear the failure.
    machine.back_up(None).unwrap();
    assert!(failure_at(&machine, "staging").unwrap().contains("exit status: 3"));

    let forget = BackupArgs { forget: true, ..to(machine.path("staging")) };
    backup(None, &machine.config("data"), &Surroundings::default(), &forget).unwrap();
    assert_eq!(failure_at(&machine, "staging"), None);
}
