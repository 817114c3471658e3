//! Tests of restores in place, of their room, and of rehearsals.

use super::draft::Draft;
use super::tests::{Machine, from, to};
use super::*;

/// Restores `backup.tar` over the existing data folder `data`.
fn replace(machine: &Machine, data: &str) -> Result<Outcome, BackupError> {
    restore(
        &machine.config(data),
        &RestoreArgs { replace: true, ..from(machine.path("backup.tar")) },
    )
}

#[test]
fn a_restore_in_place_sets_the_old_contents_aside_where_no_backup_finds_them() {
    let machine = Machine::sound();
    let data = machine.path("data");
    machine.back_up(None).unwrap();
    fs::write(data.join("files/later"), "3;4").unwrap();
    fs::write(data.join("notes.txt"), "the operator's own").unwrap();

    let outcome = replace(&machine, "data").unwrap();
    let [aside] = data_folder::replaced_contents(&data).try_into().unwrap();
    assert!(outcome.text.contains(&*aside.to_string_lossy()), "{}", outcome.text);
    assert_eq!(names(&data.join("files")).unwrap(), ["one"]);
    assert_eq!(fs::read_to_string(aside.join("files/later")).unwrap(), "3;4");
    assert!(Identity::exists(&aside) && data.join("notes.txt").exists());

    let copies = receipts::kept_since(&data, Timestamp::default());
    assert!(copies.iter().any(|copy| Path::new(&copy.path) == aside));
    let snapshot = Snapshot::take(&data, &|_| false).unwrap();
    assert!(snapshot.items.iter().all(|item| !item.name.ends_with("later")));
}

#[cfg(target_os = "linux")]
#[test]
fn a_folder_on_its_own_volume_keeps_its_old_contents_there() {
    let machine = Machine::sound();
    machine.back_up(None).unwrap();
    // These two folders are expected to be on different file systems.
    let data = tempfile::tempdir_in("/var/tmp").unwrap();
    let volume = tempfile::tempdir_in("/dev/shm").unwrap();
    std::os::unix::fs::symlink(volume.path(), data.path().join("files")).unwrap();
    fs::write(volume.path().join("one"), "later").unwrap();

    replace(&machine, data.path().to_str().unwrap()).unwrap();
    assert!(data.path().join("files").is_symlink());
    assert_eq!(names(volume.path()).unwrap(), ["one"]);
    assert_eq!(fs::read_to_string(volume.path().join("one")).unwrap(), "1;2");
    let aside = data_folder::replaced_contents(data.path());
    assert!(aside.iter().any(|it| fs::read(it.join("one")).is_ok_and(|old| old == b"later")));
}

#[test]
fn a_running_node_or_a_truncated_backup_leaves_the_folder_as_it_is() {
    let machine = Machine::sound();
    let data = machine.path("data");
    machine.back_up(None).unwrap();
    let running = dela_store::hold(&data.join(data_folder::STORE)).unwrap();
    assert!(matches!(replace(&machine, "data"), Err(BackupError::Running(_))));
    drop(running);

    let before = names(&data).unwrap();
    File::options().write(true).open(machine.path("backup.tar")).unwrap().set_len(5_000).unwrap();
    assert!(matches!(replace(&machine, "data"), Err(BackupError::Unreadable { .. })));
    assert_eq!(names(&data).unwrap(), before);
    assert_eq!(data_folder::replaced_contents(&data), [] as [PathBuf; 0]);
}

#[test]
fn too_small_a_disk_is_named_before_anything_is_written() {
    let machine = Machine::sound();
    let draft = Draft::create(&machine.path("new")).unwrap();
    let error = draft.require_room(&BTreeMap::from([("files".to_owned(), u64::MAX)])).unwrap_err();
    assert!(error.to_string().contains("too little space"), "{error}");
}

#[test]
fn a_damaged_backup_is_restored_as_far_as_it_goes_and_fails() {
    let machine = Machine::sound();
    machine.back_up(None).unwrap();
    let mut bytes = fs::read(machine.path("backup.tar")).unwrap();
    // This is the content of `files/one`, followed by the archive's padding.
    let position = bytes.windows(4).position(|text| text == b"1;2\0").unwrap();
    bytes[position] = b'7';
    fs::write(machine.path("backup.tar"), bytes).unwrap();

    let outcome = restore(&machine.config("new"), &from(machine.path("backup.tar"))).unwrap();
    assert!(outcome.failure.is_some() && Identity::exists(&machine.path("new")));
}

#[test]
fn a_rehearsal_is_not_backed_up() {
    let machine = Machine::sound();
    machine.back_up(None).unwrap();
    let args = RestoreArgs { rehearsal: true, ..from(machine.path("backup.tar")) };
    restore(&machine.config("copy"), &args).unwrap();

    let args = to(machine.path("backup.tar"));
    let made = backup(None, &machine.config("copy"), &Surroundings::default(), &args);
    assert!(matches!(made, Err(BackupError::Rehearsal(_))));
}
