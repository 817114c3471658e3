//! Tests of restores in place, of their room, and of rehearsals.

use super::draft::Draft;
use super::tests::{Machine, restore_from};
use super::*;

/// Restores `backup.tar` over the existing data folder `data`.
fn restore_over(machine: &Machine, data: &str) -> Result<Outcome, BackupError> {
    restore(
        &machine.config(data),
        &RestoreArgs { replace: true, ..restore_from(machine.path("backup.tar")) },
    )
}

#[test]
fn a_restore_in_place_sets_the_old_contents_aside() {
    let machine = Machine::with_one_file();
    let data = machine.path("data");
    machine.back_up().unwrap();
    machine.write("data/files/later", "3;4");
    machine.write("data/notes.txt", "the operator's own");

    let outcome = restore_over(&machine, "data").unwrap();

    assert_eq!(sorted_names(&data.join("files")).unwrap(), ["one"]);
    assert!(data.join("notes.txt").exists());
    let [aside] = data_folder::replaced_contents(&data).try_into().unwrap();
    assert!(outcome.text.contains(&*aside.to_string_lossy()), "{}", outcome.text);
    assert_eq!(fs::read_to_string(aside.join("files/later")).unwrap(), "3;4");
    assert!(Identity::exists(&aside));
}

#[test]
fn contents_that_were_set_aside_are_listed_as_a_copy_but_not_backed_up() {
    let machine = Machine::with_one_file();
    let data = machine.path("data");
    machine.back_up().unwrap();
    machine.write("data/files/later", "3;4");
    restore_over(&machine, "data").unwrap();
    let [aside] = data_folder::replaced_contents(&data).try_into().unwrap();

    let copies = receipts::kept_since(&data, Timestamp::default());
    assert!(copies.iter().any(|copy| Path::new(&copy.path) == aside));

    let next_backup = Snapshot::take(&data, &|_| false).unwrap();
    assert!(!next_backup.items.iter().any(|item| item.name.ends_with("later")));
}

#[cfg(target_os = "linux")]
#[test]
fn a_folder_on_its_own_volume_is_restored_in_place() {
    let machine = Machine::with_one_file();
    machine.write("data/files/one", "1;2");
    machine.back_up().unwrap();
    // These two folders are expected to be on different file systems.
    let data = tempfile::tempdir_in("/var/tmp").unwrap();
    let volume = tempfile::tempdir_in("/dev/shm").unwrap();
    std::os::unix::fs::symlink(volume.path(), data.path().join("files")).unwrap();
    fs::write(volume.path().join("one"), "later").unwrap();

    restore_over(&machine, data.path().to_str().unwrap()).unwrap();

    assert!(data.path().join("files").is_symlink());
    assert_eq!(sorted_names(volume.path()).unwrap(), ["one"]);
    assert_eq!(fs::read_to_string(volume.path().join("one")).unwrap(), "1;2");
    let set_aside = data_folder::replaced_contents(data.path());
    let old_file = set_aside.iter().find_map(|folder| fs::read_to_string(folder.join("one")).ok());
    assert_eq!(old_file.unwrap(), "later");
}

#[test]
fn the_folder_of_a_running_node_is_not_replaced() {
    let machine = Machine::with_one_file();
    let data = machine.path("data");
    machine.back_up().unwrap();
    let _running_node = dela_store::hold(&data.join(data_folder::STORE)).unwrap();

    let refused = restore_over(&machine, "data");

    assert!(matches!(refused, Err(BackupError::Running(_))));
    assert!(data_folder::replaced_contents(&data).is_empty());
}

#[test]
fn a_truncated_backup_leaves_the_folder_as_it_is() {
    let machine = Machine::with_one_file();
    let data = machine.path("data");
    machine.back_up().unwrap();
    machine.truncate("backup.tar", 5_000);
    // A node that has run leaves its store behind.
    drop(dela_store::hold(&data.join(data_folder::STORE)).unwrap());
    let names_before = sorted_names(&data).unwrap();

    let refused = restore_over(&machine, "data");

    assert!(matches!(refused, Err(BackupError::Unreadable { .. })));
    assert_eq!(sorted_names(&data).unwrap(), names_before);
    assert!(data_folder::replaced_contents(&data).is_empty());
}

#[test]
fn too_small_a_disk_is_named_before_anything_is_written() {
    let machine = Machine::with_one_file();
    let draft = Draft::create(&machine.path("new")).unwrap();
    let error = draft.require_room(&BTreeMap::from([("files".to_owned(), u64::MAX)])).unwrap_err();
    assert!(error.to_string().contains("too little space"), "{error}");
}

#[test]
fn a_damaged_backup_is_restored_as_far_as_it_goes_and_fails() {
    let machine = Machine::with_one_file();
    machine.back_up().unwrap();
    // This is the content of the one file, followed by the archive's padding.
    machine.alter_backup(b"1;2\0", b"7;2\0");

    let args = restore_from(machine.path("backup.tar"));
    let outcome = restore(&machine.config("new"), &args).unwrap();

    assert!(outcome.failure.is_some());
    assert!(Identity::exists(&machine.path("new")));
}

#[test]
fn a_rehearsal_is_not_backed_up() {
    let machine = Machine::with_one_file();
    machine.back_up().unwrap();
    let rehearsal = RestoreArgs { rehearsal: true, ..restore_from(machine.path("backup.tar")) };
    restore(&machine.config("copy"), &rehearsal).unwrap();

    let refused = machine.back_up_folder("copy", "backup.tar");

    assert!(matches!(refused, Err(BackupError::Rehearsal(_))));
}
