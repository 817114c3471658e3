//! Tests that back up a data folder and restore it.

use dela_core::identity::tokens::Tokens;
use dela_os::data_folder::went_back;
use dela_os::data_folder::{Backup, REGISTRY};
use dela_os::state_file;
use dela_protocol::api::{NewToken, Role};
use tar::{Builder, Header};

use super::*;

/// Returns an example of every name that the registry leaves out.
fn left_out() -> impl Iterator<Item = String> {
    let entries = REGISTRY.iter().filter(|entry| entry.backup == Backup::LeftOut);
    // A rehearsal is not backed up at all.
    let entries = entries.filter(|entry| entry.pattern != data_folder::REHEARSAL);
    entries.map(|entry| entry.pattern.replace('*', "example"))
}

pub(super) fn to(file: PathBuf) -> BackupArgs {
    BackupArgs { file, ..BackupArgs::default() }
}

pub(super) fn from(file: PathBuf) -> RestoreArgs {
    RestoreArgs { file, ..RestoreArgs::default() }
}

/// A machine with a data folder, and room for a backup beside it.
pub(super) struct Machine(tempfile::TempDir);

impl Machine {
    /// Returns a machine whose data folder has keys, a few files, and an example of each name that
    /// a backup leaves out.
    fn new() -> Self {
        let machine = Self(tempfile::tempdir().unwrap());
        Identity::open(&machine.path("data"), false, None, now()).unwrap();
        for (name, text) in
            [("sources/list", "källor"), ("files/one", "1;2"), ("files/two.draft", "half")]
        {
            let path = machine.path("data").join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }
        // A store and a high-water mark that cannot be read would leave the records out.
        let is_read = |name: &str| [data_folder::STORE, data_folder::HIGH_WATER].contains(&name);
        dela_store::SledStore::begin(&machine.path("data/high-water"), false).unwrap();
        for left_out in left_out().filter(|name| !is_read(name)) {
            fs::write(machine.path("data").join(left_out), "left out").unwrap();
        }
        machine
    }

    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    /// Returns the settings of a node whose data folder has the name `data`.
    pub(super) fn config(&self, data: &str) -> Config {
        // Nothing listens on port 0.
        let http = ([127, 0, 0, 1], 0).into();
        Config { data: self.path(data), http, ..Config::default() }
    }

    /// Backs up the folder `data` to `backup.tar`, and returns the message for the operator.
    pub(super) fn back_up(
        &self,
        new_passphrase_file: Option<PathBuf>,
    ) -> Result<String, BackupError> {
        let args = BackupArgs { new_passphrase_file, ..to(self.path("backup.tar")) };
        backup(None, &self.config("data"), &Surroundings::default(), &args)
    }

    /// Makes a dated backup, and returns the numbers of those that are left.
    /// The policy is to keep two, at intervals of 24 hours.
    pub(super) fn back_up_dated(&self, data: &str) -> Vec<u32> {
        let args = BackupArgs { keep: Some(2), every: Some(24), ..to(self.path("dated")) };
        backup(None, &self.config(data), &Surroundings::default(), &args).unwrap();
        let names = names(&self.path("dated")).unwrap();
        names.iter().filter_map(|name| name.split('-').nth(2)?.parse().ok()).collect()
    }

    /// Returns a machine whose data folder has no malformed file.
    pub(super) fn sound() -> Self {
        let machine = Self(tempfile::tempdir().unwrap());
        Identity::open(&machine.path("data"), false, None, now()).unwrap();
        dela_store::SledStore::begin(&machine.path("data/high-water"), false).unwrap();
        atomic_file::replace(&machine.path("data/files/one"), b"1;2").unwrap();
        machine
    }

    pub(super) fn verify(&self, backup: &str) -> Outcome {
        verify(&self.path(backup), Some(&self.path("data"))).unwrap()
    }

    /// Restores `backup.tar` into the folder that `data` names, and returns the message.
    fn restore(&self, data: &str) -> Result<String, BackupError> {
        restore(&self.config(data), &from(self.path("backup.tar"))).map(|outcome| outcome.text)
    }
}

#[test]
fn a_restore_has_the_backed_up_files_and_no_others() {
    let machine = Machine::new();
    let before = Identity::open(&machine.path("data"), false, None, now()).unwrap();
    let told = machine.back_up(None).unwrap();
    assert!(told.contains("not encrypted"), "{told}");

    // A backup replaces the one from before.
    machine.back_up(None).unwrap();
    machine.restore("new").unwrap();
    let new = machine.path("new");
    assert_eq!(fs::read_to_string(new.join("sources/list")).unwrap(), "källor");
    assert_eq!(fs::read_to_string(new.join("files/one")).unwrap(), "1;2");
    assert!(!new.join("files/two.draft").exists());
    assert_ne!(fs::read_to_string(new.join(data_folder::BACKED_UP)).unwrap(), "left out");
    for left_out in left_out().filter(|name| name != data_folder::BACKED_UP) {
        assert!(!new.join(&left_out).exists(), "{left_out}");
    }

    let after = Identity::open(&new, false, None, now()).unwrap();
    assert_eq!(after.agency, before.agency);
    assert_eq!(after.node.public(), before.node.public());
    assert_ne!(after.token, before.token);
}

#[test]
fn replicas_are_left_out_but_their_rules_the_removals_and_the_details_are_kept() {
    let machine = Machine::new();
    let data = machine.path("data");
    let new = machine.path("new");
    for folder in [data_folder::REPLICAS, data_folder::COPIES] {
        fs::remove_file(data.join(folder)).unwrap();
        fs::create_dir(data.join(folder)).unwrap();
        fs::write(data.join(folder).join("file"), "of another agency").unwrap();
    }
    let kept = [
        data_folder::REPLICA_RULES,
        data_folder::REMOVALS,
        data_folder::AGENCY_DETAILS,
        data_folder::AGENCY_LOGO,
    ];
    for name in kept {
        fs::write(data.join(name), name).unwrap();
    }
    machine.back_up(None).unwrap();
    machine.restore("new").unwrap();
    assert!(!new.join(data_folder::REPLICAS).exists());
    assert!(!new.join(data_folder::COPIES).exists());
    for name in kept {
        assert_eq!(fs::read_to_string(new.join(name)).unwrap(), name);
    }
}

#[test]
fn a_damaged_state_file_does_not_replace_its_good_copy() {
    let machine = Machine::new();
    let job = machine.path("data/jobs/0123");
    state_file::write(&job, "dela job 1", &"nightly").unwrap();
    let good = fs::read(&job).unwrap();
    machine.back_up(None).unwrap();

    fs::write(&job, &good[..20]).unwrap();
    machine.back_up(None).unwrap();
    // The node's next start sets it aside.
    fs::rename(&job, job.with_extension("damaged")).unwrap();
    machine.back_up(None).unwrap();

    let told = machine.restore("new").unwrap();
    assert_eq!(fs::read(machine.path("new/jobs/0123")).unwrap(), good);
    assert!(told.contains("wait for a person") && told.contains("jobs (1)"), "{told}");
    assert!(went_back::waits(&machine.path("new"), "jobs/0123"));

    let args = RestoreArgs { resume: true, ..from(machine.path("backup.tar")) };
    assert!(!restore(&machine.config("moved"), &args).unwrap().text.contains("wait for a person"));
    assert!(!went_back::waits(&machine.path("moved"), "jobs/0123"));
}

#[test]
fn a_damaged_edition_in_the_trash_does_not_replace_its_good_copy() {
    let machine = Machine::new();
    let name = format!("trash/0123/{}", blake3::hash(b"1;2"));
    atomic_file::replace(&machine.path("data").join(&name), b"1;2").unwrap();
    machine.back_up(None).unwrap();
    fs::write(machine.path("data").join(&name), "1;3").unwrap();
    machine.back_up(None).unwrap();
    machine.restore("new").unwrap();
    assert_eq!(fs::read_to_string(machine.path("new").join(&name)).unwrap(), "1;2");
}

#[test]
fn a_changed_byte_in_the_archive_is_detected() {
    let machine = Machine::new();
    fs::write(machine.path("data/hidden.json"), r#"{"reason": "beslut 17"}"#).unwrap();
    machine.back_up(None).unwrap();
    assert!(!machine.restore("intact").unwrap().contains("hidden.json"));

    let mut bytes = fs::read(machine.path("backup.tar")).unwrap();
    let at = bytes.windows(9).position(|text| text == b"beslut 17").unwrap();
    bytes[at + 8] = b'8';
    fs::write(machine.path("backup.tar"), bytes).unwrap();
    assert!(machine.verify("backup.tar").text.contains("hidden.json is damaged"));
    let told = machine.restore("new").unwrap();
    assert!(told.contains("warning: hidden.json is damaged in the backup"), "{told}");
}

#[test]
fn a_former_federation_is_backed_up_without_its_store() {
    let machine = Machine::new();
    let names =
        [("departure", true), ("address-book", true), ("store/db", false), ("high-water", false)];
    for (name, _) in names {
        atomic_file::replace(&machine.path("data/elsewhere/ab").join(name), b"x").unwrap();
    }
    machine.back_up(None).unwrap();
    machine.restore("new").unwrap();
    for (name, is_included) in names {
        assert_eq!(machine.path("new/elsewhere/ab").join(name).exists(), is_included, "{name}");
    }
}

#[test]
fn a_snapshot_is_not_affected_by_later_changes() {
    let machine = Machine::new();
    let snapshot = Snapshot::take(&machine.path("data"), &|_| false).unwrap();
    fs::remove_file(machine.path("data/files/one")).unwrap();
    fs::write(machine.path("data/sources/list"), "later").unwrap();
    let content = |name: &str| match &snapshot
        .items
        .iter()
        .find(|item| item.name == Path::new(name))
        .unwrap()
        .content
    {
        snapshot::Content::Read(bytes) => String::from_utf8(bytes.clone()).unwrap(),
        snapshot::Content::Open(file) => io::read_to_string(file).unwrap(),
        snapshot::Content::Folder | snapshot::Content::Closed => panic!("{name} is not held"),
    };
    assert_eq!([content("files/one"), content("sources/list")], ["1;2", "källor"]);
}

#[test]
fn keys_in_a_backup_are_encrypted_where_a_passphrase_is_given() {
    let machine = Machine::new();
    let file = machine.path("passphrase");
    key_file::write(&file, b"hemlig\n", 0o600).unwrap();
    let told = machine.back_up(Some(file.clone())).unwrap();
    assert!(!told.contains("not encrypted"), "{told}");
    assert!(!key_file::is_encrypted(&machine.path("data").join("agency.key")).unwrap());
    machine.restore("new").unwrap();
    for name in ["agency.key", "agency-next.key", "council.key"] {
        assert!(key_file::is_encrypted(&machine.path("new").join(name)).unwrap(), "{name}");
    }
    Identity::open(&machine.path("new"), false, Some(&file), now()).unwrap();
}

#[test]
fn nothing_is_overwritten() {
    let machine = Machine::new();
    fs::write(machine.path("backup.tar"), "an important letter to the council").unwrap();
    assert!(matches!(machine.back_up(None), Err(BackupError::Taken(_))));

    fs::remove_file(machine.path("backup.tar")).unwrap();
    machine.back_up(None).unwrap();
    assert!(matches!(machine.restore("data"), Err(BackupError::Occupied(_))));

    // In a folder without a node, a name that is taken is restored beside the existing file.
    fs::create_dir(machine.path("new")).unwrap();
    fs::write(machine.path("new/sources"), "typed before").unwrap();
    let told = machine.restore("new").unwrap();
    assert!(told.contains("sources.restored"), "{told}");
    assert_eq!(fs::read_to_string(machine.path("new/sources")).unwrap(), "typed before");
}

#[test]
fn a_backup_of_another_agency_or_with_newer_keys_is_not_replaced() {
    let machine = Machine::new();
    let other = Machine::new();
    machine.back_up(None).unwrap();
    machine.restore("old").unwrap();
    // The folder `old` keeps the keys from before this rotation.
    let rotation = identity::Rotation::state(&machine.path("data"), None, None, now());
    rotation.unwrap().complete().unwrap();
    machine.back_up(None).unwrap();

    let args = to(machine.path("backup.tar"));
    let mut good = fs::read(&args.file).unwrap();
    let refusal =
        |config: Config| backup(None, &config, &Surroundings::default(), &args).unwrap_err();
    assert!(matches!(refusal(other.config("data")), BackupError::OtherAgency { .. }));
    assert!(matches!(refusal(machine.config("old")), BackupError::NewerKeys(_)));
    assert!(fs::read(&args.file).unwrap() == good);

    // Nor does the temporary file take the place of one.
    let beside = to(machine.path("b"));
    fs::write(machine.path("b.new"), &good).unwrap();
    backup(None, &other.config("data"), &Surroundings::default(), &beside).unwrap();
    assert!(fs::read(machine.path("b.new")).unwrap() == good);

    // Byte 512 follows the first tar header, and is in the entry that identifies the owner.
    good[512] = b'?';
    fs::write(&args.file, good).unwrap();
    assert!(matches!(refusal(other.config("data")), BackupError::UnknownOwner(_)));
}

#[test]
fn a_backup_is_not_replaced_by_one_with_unusable_keys() {
    let machine = Machine::new();
    machine.back_up(None).unwrap();
    let good = fs::read(machine.path("backup.tar")).unwrap();
    let next = machine.path("data").join(identity::NEXT_KEY);
    // The next key is the wrong one, malformed, and missing.
    for content in [Some("ab".repeat(32)), Some("damaged".to_owned()), None] {
        match content {
            Some(content) => fs::write(&next, content).unwrap(),
            None => fs::remove_file(&next).unwrap(),
        }
        assert!(matches!(machine.back_up(None), Err(BackupError::WouldLoseKeys { .. })));
    }
    assert!(fs::read(machine.path("backup.tar")).unwrap() == good);

    // Without an earlier backup to protect, the error is another one.
    fs::remove_file(machine.path("backup.tar")).unwrap();
    assert!(matches!(machine.back_up(None), Err(BackupError::WithoutKeys(_))));
}

#[test]
fn no_copy_of_a_key_is_unencrypted_in_a_backup_with_a_passphrase() {
    let machine = Machine::new();
    let key = fs::read_to_string(machine.path("data/agency.key")).unwrap();
    for copy in ["agency.key.replaced", "agency.key.old", "agency.key.new", "recovery/agency.key"] {
        key_file::write(&machine.path("data").join(copy), key.as_bytes(), 0o600).unwrap();
    }
    key_file::write(&machine.path("passphrase"), b"hemlig\n", 0o600).unwrap();
    machine.back_up(Some(machine.path("passphrase"))).unwrap();
    let archive = fs::read(machine.path("backup.tar")).unwrap();
    assert!(!String::from_utf8_lossy(&archive).contains(key.trim()));
    machine.restore("new").unwrap();
    assert!(key_file::is_encrypted(&machine.path("new/recovery/agency.key")).unwrap());
}

#[cfg(target_os = "linux")]
#[test]
fn a_full_data_disk_does_not_stop_a_backup() {
    let machine = Machine::new();
    // Every write to this device fails as on a full disk.
    let draft = machine.path("data").join(format!("{}.new", receipts::RECEIPT));
    std::os::unix::fs::symlink("/dev/full", draft).unwrap();
    machine.back_up(None).unwrap();
    machine.restore("new").unwrap();

    // The first folder is full, so the 7 bytes are written again to the second.
    let folders = ["data", "new"].map(|name| machine.path(name));
    let mut is_full = true;
    let spooled = receipts::spool(&folders, |file| {
        file.write_all(b"records")?;
        if core::mem::take(&mut is_full) { Err(io::ErrorKind::StorageFull.into()) } else { Ok(()) }
    });
    assert_eq!(spooled.unwrap().metadata().unwrap().len(), 7);
}

#[test]
fn an_invalid_backup_restores_nothing() {
    let machine = Machine::new();
    machine.back_up(None).unwrap();
    let whole = fs::read(machine.path("backup.tar")).unwrap();

    // This archive begins as the real one does, and then has a path that leaves the folder.
    let mut climbing = Builder::new(Vec::new());
    let mut header = Header::new_gnu();
    header.set_size(0);
    header.set_mode(0o644);
    header.as_gnu_mut().unwrap().name[..9].copy_from_slice(b"../escape");
    header.set_cksum();
    climbing.append(&header, io::empty()).unwrap();
    let climbing = [&whole[..512 * 2], &climbing.into_inner().unwrap()].concat();

    for (what, bytes) in [
        ("nothing", &b""[..]),
        ("a letter", b"Hej!"),
        ("a half", &whole[..whole.len() / 2]),
        ("a climber", &climbing),
    ] {
        fs::write(machine.path("backup.tar"), bytes).unwrap();
        let error = machine.restore("new").unwrap_err();
        assert!(matches!(error, BackupError::Unreadable { .. }), "{what}: {error}");
        assert_eq!(names(&machine.path("new")).unwrap(), Vec::<String>::new(), "{what}");
        assert!(!machine.path("escape").exists());
    }
}

#[cfg(target_os = "linux")]
#[test]
fn a_trash_on_its_own_volume_is_restored_in_place() {
    let machine = Machine::new();
    atomic_file::replace(&machine.path("data/trash/entry/label"), b"origin").unwrap();
    fs::create_dir(machine.path("data/trash/lost+found")).unwrap();
    machine.back_up(None).unwrap();
    let new = tempfile::tempdir_in("/var/tmp").unwrap();
    let volume = tempfile::tempdir_in("/dev/shm").unwrap();
    std::os::unix::fs::symlink(volume.path(), new.path().join("trash")).unwrap();
    machine.restore(new.path().to_str().unwrap()).unwrap();
    assert_eq!(fs::read(volume.path().join("entry/label")).unwrap(), b"origin");
    assert!(!new.path().join("trash.restored").exists());
    assert!(!volume.path().join("lost+found").exists());
}

#[test]
fn the_intact_copy_of_a_log_that_was_started_again_outlasts_later_backups() {
    let machine = Machine::new();
    fs::write(machine.path("data/trace"), "{\"old\":1}\n").unwrap();
    machine.back_up(None).unwrap();

    fs::write(machine.path("data/trace.damaged"), "\0").unwrap();
    fs::write(machine.path("data/trace"), "{\"new\":1}\n").unwrap();
    for _ in 0..2 {
        machine.back_up(None).unwrap();
    }
    machine.restore("new").unwrap();
    assert_eq!(fs::read(machine.path("new/before-damage/trace")).unwrap(), b"{\"old\":1}\n");
    assert_eq!(fs::read(machine.path("new/trace")).unwrap(), b"{\"new\":1}\n");
}

#[test]
fn a_backup_leaves_other_backups_alone() {
    let machine = Machine::new();
    machine.back_up(None).unwrap();
    fs::create_dir(machine.path("data/backups")).unwrap();
    fs::copy(machine.path("backup.tar"), machine.path("data/backups/old.tar")).unwrap();
    machine.back_up(None).unwrap();
    machine.restore("new").unwrap();
    assert!(!machine.path("new/backups/old.tar").exists());

    // The temporary file of a running backup is locked.
    let agency = identity::stated(&machine.path("data")).unwrap().id();
    let draft = machine.path(&format!("backup.tar.{}.new", agency.short()));
    fs::write(&draft, "half").unwrap();
    let running = File::open(&draft).unwrap();
    running.lock().unwrap();
    assert!(machine.back_up(None).unwrap_err().to_string().contains("another backup"));
    assert_eq!(fs::read(&draft).unwrap(), b"half");
}

#[test]
fn an_edition_that_is_missing_from_the_trash_is_reported_and_stays_in_the_backup() {
    let machine = Machine::new();
    let data = machine.path("data");
    let name = format!("trash/0123/{}", blake3::hash(b"1;2"));
    atomic_file::replace(&data.join(&name), b"1;2").unwrap();
    fs::write(data.join(format!("{name}.tables")), "").unwrap();
    machine.back_up(None).unwrap();
    let is_reported =
        || data_folder::damage::find(&data).iter().any(|damage| damage.path == Path::new(&name));
    assert!(!is_reported());

    fs::remove_file(data.join(&name)).unwrap();
    assert!(is_reported());
    machine.back_up(None).unwrap();
    machine.restore("new").unwrap();
    assert_eq!(fs::read(machine.path("new").join(&name)).unwrap(), b"1;2");
}

#[test]
fn after_a_restore_a_newer_backup_from_before_it_is_not_replaced() {
    let machine = Machine::new();
    let back_up = |data: &str, name: &str| {
        let args = to(machine.path(name));
        backup(None, &machine.config(data), &Surroundings::default(), &args)
    };
    machine.back_up(None).unwrap();
    machine.restore("new").unwrap();
    back_up("data", "newer.tar").unwrap();
    assert!(matches!(back_up("new", "newer.tar"), Err(BackupError::NotRestored(_))));
    for _ in 0..2 {
        back_up("new", "backup.tar").unwrap();
    }
}

#[test]
fn links_are_followed_and_a_broken_one_is_not_taken_for_an_empty_folder() {
    let machine = Machine::new();
    std::os::unix::fs::symlink("real.tar", machine.path("backup.tar")).unwrap();
    for _ in 0..2 {
        machine.back_up(None).unwrap();
        assert!(machine.path("backup.tar").is_symlink() && is_backup(&machine.path("real.tar")));
    }

    std::os::unix::fs::symlink("absent", machine.path("data/trash")).unwrap();
    assert!(machine.back_up(None).unwrap_err().to_string().contains("trash is a broken link"));
    assert_eq!(data_folder::damage::unwritable_folders(&machine.path("data")).len(), 1);
}

#[test]
fn dated_backups_are_pruned_unless_the_node_has_gone_back_or_one_has_more() {
    let machine = Machine::new();
    let kept: Vec<_> = (0..3).map(|_| machine.back_up_dated("data")).collect();
    assert_eq!(kept, [vec![1], vec![1, 2], vec![2, 3]]);
    let listed = receipts::kept_since(&machine.path("data"), Timestamp::default());
    let days = |kept: &dela_protocol::api::KeptBackup| {
        kept.until.unwrap().since(kept.made_at).as_secs() / 86_400
    };
    assert_eq!(listed.iter().map(days).collect::<Vec<_>>(), [1, 2]);

    // Backup 2 is restored, and nothing is pruned while the folder is marked as restored.
    let older = from(PathBuf::from(&listed[0].path));
    restore(&machine.config("new"), &older).unwrap();
    assert_eq!(receipts::kept_since(&machine.path("new"), listed[0].made_at).len(), 2);
    assert_eq!(machine.back_up_dated("new"), [2, 3, 4]);
    went_back::clear(&machine.path("new")).unwrap();
    // The third is newer than the one that was restored, so it may have what the node lacks.
    assert_eq!(machine.back_up_dated("new"), [3, 4, 5]);
}

#[test]
fn backups_from_after_a_snapshot_are_kept_without_an_end_date() {
    let machine = Machine::new();
    let receipt = machine.path("data").join(receipts::RECEIPT);
    machine.back_up_dated("data");
    let snapshot = fs::read(&receipt).unwrap();
    machine.back_up_dated("data");
    // The node forgets backup 2, as it does when its disk is rolled back to a snapshot.
    fs::write(&receipt, snapshot).unwrap();

    let kept: Vec<_> = (0..3).map(|_| machine.back_up_dated("data")).collect();
    assert_eq!(kept, [[1, 2, 3], [2, 3, 4], [2, 4, 5]]);
    let listed = receipts::kept_since(&machine.path("data"), Timestamp::default());
    let has_end: Vec<_> = listed.iter().map(|backup| backup.until.is_some()).collect();
    assert_eq!(has_end, [false, true, true]);
}

#[test]
fn a_backup_that_ends_within_a_file_is_called_truncated() {
    let machine = Machine::new();
    fs::write(machine.path("data/sources/large"), vec![b' '; 400_000]).unwrap();
    machine.back_up(None).unwrap();
    let file = File::options().write(true).open(machine.path("backup.tar")).unwrap();
    file.set_len(200_000).unwrap();
    let error = machine.restore("new").unwrap_err().to_string();
    assert!(error.contains("it is truncated"), "{error}");
}

#[test]
fn named_tokens_are_disabled_by_a_restore_and_kept_by_a_move() {
    let machine = Machine::new();
    fs::remove_file(machine.path("data/tokens")).unwrap();
    let new = NewToken { name: "script".to_owned(), role: Role::Publish, until: None };
    let secret = Tokens::open(&machine.path("data")).unwrap().add(new, now()).unwrap().token;
    let works = |data: &str| {
        let tokens = Tokens::open(&machine.path(data)).unwrap();
        tokens.holder(&blake3::hash(secret.as_bytes()), now()).is_some()
    };
    let surroundings = Surroundings { settings: None, files: vec![machine.path("logo.svg")] };
    let told =
        backup(None, &machine.config("data"), &surroundings, &to(machine.path("backup.tar")));
    assert!(told.unwrap().contains("logo.svg"));

    assert!(machine.restore("new").unwrap().contains("logo.svg"));
    went_back::clear(&machine.path("new")).unwrap();
    assert!(!works("new"));
    Tokens::open(&machine.path("new")).unwrap().enable("script", now()).unwrap();
    assert!(works("new"));

    // A restore with `resume` is a move to another machine.
    let args = RestoreArgs { resume: true, ..from(machine.path("backup.tar")) };
    assert!(restore(&machine.config("moved"), &args).unwrap().text.contains("valid: script"));
    assert!(works("moved"));
}
