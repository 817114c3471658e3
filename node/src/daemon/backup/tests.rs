//! Tests that back up a data folder and restore it.

use dela_core::identity::tokens::Tokens;
use dela_os::data_folder::went_back;
use dela_os::data_folder::{Backup, REGISTRY};
use dela_os::state_file;
use dela_protocol::api::{NewToken, Role};
use tar::{Builder, Header};

use super::*;

/// Returns an example of every name that the registry leaves out.
fn left_out_names() -> impl Iterator<Item = String> {
    let entries = REGISTRY.iter().filter(|entry| entry.backup == Backup::LeftOut);
    // A rehearsal is not backed up at all.
    let entries = entries.filter(|entry| entry.pattern != data_folder::REHEARSAL);
    entries.map(|entry| entry.pattern.replace('*', "example"))
}

pub(super) fn backup_to(file: PathBuf) -> BackupArgs {
    BackupArgs { file, ..BackupArgs::default() }
}

pub(super) fn restore_from(file: PathBuf) -> RestoreArgs {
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
            machine.write(&format!("data/{name}"), text);
        }
        // A store and a high-water mark that cannot be read would leave the records out.
        let is_read = |name: &str| [data_folder::STORE, data_folder::HIGH_WATER].contains(&name);
        dela_store::SledStore::begin(&machine.path("data/high-water"), false).unwrap();
        for left_out in left_out_names().filter(|name| !is_read(name)) {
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
    pub(super) fn back_up(&self) -> Result<String, BackupError> {
        self.back_up_folder("data", "backup.tar")
    }

    pub(super) fn back_up_folder(&self, data: &str, file: &str) -> Result<String, BackupError> {
        backup(None, &self.config(data), &Surroundings::default(), &backup_to(self.path(file)))
    }

    fn back_up_encrypted(&self, passphrase_file: PathBuf) -> Result<String, BackupError> {
        let new_passphrase_file = Some(passphrase_file);
        let args = BackupArgs { new_passphrase_file, ..backup_to(self.path("backup.tar")) };
        backup(None, &self.config("data"), &Surroundings::default(), &args)
    }

    /// Writes a file, and creates its folder if needed.
    pub(super) fn write(&self, name: &str, content: impl AsRef<[u8]>) {
        let path = self.path(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, content).unwrap();
    }

    pub(super) fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).unwrap()
    }

    pub(super) fn read_bytes(&self, name: &str) -> Vec<u8> {
        fs::read(self.path(name)).unwrap()
    }

    pub(super) fn truncate(&self, name: &str, bytes: u64) {
        File::options().write(true).open(self.path(name)).unwrap().set_len(bytes).unwrap();
    }

    /// Overwrites the first occurrence of some bytes in `backup.tar`.
    pub(super) fn alter_backup(&self, old: &[u8], new: &[u8]) {
        let mut archive = self.read_bytes("backup.tar");
        let start = archive.windows(old.len()).position(|bytes| bytes == old).unwrap();
        archive[start..start + old.len()].copy_from_slice(new);
        self.write("backup.tar", archive);
    }

    /// Opens the identity in a data folder, or creates one.
    fn identity(&self, data: &str) -> Identity {
        Identity::open(&self.path(data), false, None, now()).unwrap()
    }

    /// Restores `backup.tar` with `--resume`, as when a node moves to another machine.
    fn move_into(&self, data: &str) -> String {
        let args = RestoreArgs { resume: true, ..restore_from(self.path("backup.tar")) };
        restore(&self.config(data), &args).unwrap().text
    }

    /// Makes a daily backup in the folder `dated`, and returns the numbers of those that are left.
    pub(super) fn back_up_keeping_two(&self, data: &str) -> Vec<u32> {
        let args = BackupArgs { keep: Some(2), every: Some(24), ..backup_to(self.path("dated")) };
        backup(None, &self.config(data), &Surroundings::default(), &args).unwrap();
        let names = sorted_names(&self.path("dated")).unwrap();
        names.iter().filter_map(|name| name.split('-').nth(2)?.parse().ok()).collect()
    }

    /// Returns a machine whose data folder has no malformed file.
    pub(super) fn with_one_file() -> Self {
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
    fn restore_into(&self, data: &str) -> Result<String, BackupError> {
        restore(&self.config(data), &restore_from(self.path("backup.tar")))
            .map(|outcome| outcome.text)
    }
}

#[test]
fn a_restore_has_the_backed_up_files_but_no_drafts() {
    let machine = Machine::new();
    machine.write("data/sources/list", "källor");
    machine.write("data/files/one", "1;2");
    machine.write("data/files/two.draft", "half");

    machine.back_up().unwrap();
    machine.back_up().expect("a backup replaces the one from before");
    machine.restore_into("new").unwrap();

    assert_eq!(machine.read("new/sources/list"), "källor");
    assert_eq!(machine.read("new/files/one"), "1;2");
    assert!(!machine.path("new/files/two.draft").exists());
}

#[test]
fn a_restore_has_nothing_that_the_registry_leaves_out() {
    // Each of those names is a file with the text "left out".
    let machine = Machine::new();

    machine.back_up().unwrap();
    machine.restore_into("new").unwrap();

    let restored = machine.path("new");
    for name in left_out_names().filter(|name| name != data_folder::BACKED_UP) {
        assert!(!restored.join(&name).exists(), "{name}");
    }
    let receipt = fs::read_to_string(restored.join(data_folder::BACKED_UP)).unwrap();
    assert_ne!(receipt, "left out", "the restore writes its own");
}

#[test]
fn a_restored_node_has_the_same_keys_but_a_new_token() {
    let machine = Machine::new();
    let original = machine.identity("data");

    let message = machine.back_up().unwrap();
    assert!(message.contains("not encrypted"), "{message}");
    machine.restore_into("new").unwrap();

    let restored = machine.identity("new");
    assert_eq!(restored.agency, original.agency);
    assert_eq!(restored.node.public(), original.node.public());
    assert_ne!(restored.token, original.token);
}

#[test]
fn the_files_of_other_agencies_are_left_out() {
    let machine = Machine::with_one_file();
    let folders = [data_folder::REPLICAS, data_folder::COPIES];
    for folder in folders {
        machine.write(&format!("data/{folder}/file"), "of another agency");
    }

    machine.back_up().unwrap();
    machine.restore_into("new").unwrap();

    for folder in folders {
        assert!(!machine.path("new").join(folder).exists(), "{folder}");
    }
}

#[test]
fn the_replica_rules_the_removals_and_the_agency_details_are_restored() {
    use data_folder::{AGENCY_DETAILS, AGENCY_LOGO, REMOVALS, REPLICA_RULES};
    let machine = Machine::new();
    let files = [REPLICA_RULES, REMOVALS, AGENCY_DETAILS, AGENCY_LOGO];
    for name in files {
        machine.write(&format!("data/{name}"), name);
    }

    machine.back_up().unwrap();
    machine.restore_into("new").unwrap();

    for name in files {
        assert_eq!(machine.read(&format!("new/{name}")), name);
    }
}

#[test]
fn a_damaged_state_file_does_not_replace_its_good_copy() {
    let machine = Machine::new();
    let job = machine.path("data/jobs/0123");
    state_file::write(&job, "dela job 1", &"nightly").unwrap();
    let good = fs::read(&job).unwrap();
    machine.back_up().unwrap();

    fs::write(&job, &good[..20]).unwrap();
    machine.back_up().unwrap();
    // The node's next start sets it aside.
    fs::rename(&job, job.with_extension("damaged")).unwrap();
    machine.back_up().unwrap();

    let message = machine.restore_into("new").unwrap();
    assert_eq!(machine.read_bytes("new/jobs/0123"), good);
    assert!(message.contains("jobs (1)"), "{message}");
}

#[test]
fn jobs_wait_for_a_person_after_a_restore_but_not_after_a_move() {
    let machine = Machine::new();
    state_file::write(&machine.path("data/jobs/0123"), "dela job 1", &"nightly").unwrap();
    machine.back_up().unwrap();

    let after_restore = machine.restore_into("new").unwrap();
    assert!(after_restore.contains("wait for a person"), "{after_restore}");
    assert!(went_back::waits(&machine.path("new"), "jobs/0123"));

    let after_move = machine.move_into("moved");
    assert!(!after_move.contains("wait for a person"), "{after_move}");
    assert!(!went_back::waits(&machine.path("moved"), "jobs/0123"));
}

#[test]
fn a_damaged_edition_in_the_trash_does_not_replace_its_good_copy() {
    let machine = Machine::new();
    let edition = format!("trash/0123/{}", blake3::hash(b"1;2"));
    machine.write(&format!("data/{edition}"), "1;2");
    machine.back_up().unwrap();

    machine.write(&format!("data/{edition}"), "1;3");
    machine.back_up().unwrap();

    machine.restore_into("new").unwrap();
    assert_eq!(machine.read(&format!("new/{edition}")), "1;2");
}

#[test]
fn a_changed_byte_in_the_archive_is_detected() {
    let machine = Machine::new();
    machine.write("data/hidden.json", r#"{"reason": "beslut 17"}"#);
    machine.back_up().unwrap();
    let while_intact = machine.restore_into("intact").unwrap();
    assert!(!while_intact.contains("hidden.json"));

    machine.alter_backup(b"beslut 17", b"beslut 18");

    assert!(machine.verify("backup.tar").text.contains("hidden.json is damaged"));
    let message = machine.restore_into("new").unwrap();
    assert!(message.contains("warning: hidden.json is damaged in the backup"), "{message}");
}

#[test]
fn a_former_federation_is_backed_up_without_its_store() {
    let machine = Machine::new();
    for name in ["departure", "address-book", "store/db", "high-water"] {
        machine.write(&format!("data/elsewhere/ab/{name}"), "x");
    }

    machine.back_up().unwrap();
    machine.restore_into("new").unwrap();

    let former_federation = machine.path("new/elsewhere/ab");
    assert!(former_federation.join("departure").exists());
    assert!(former_federation.join("address-book").exists());
    assert!(!former_federation.join("store/db").exists());
    assert!(!former_federation.join("high-water").exists());
}

fn text_in_snapshot(snapshot: &Snapshot, name: &str) -> String {
    let item = snapshot.items.iter().find(|item| item.name == Path::new(name)).unwrap();
    match &item.content {
        snapshot::Content::Read(bytes) => String::from_utf8(bytes.clone()).unwrap(),
        snapshot::Content::Open(file) => io::read_to_string(file).unwrap(),
        snapshot::Content::Folder | snapshot::Content::Closed => panic!("{name} is not held"),
    }
}

#[test]
fn a_snapshot_is_not_affected_by_later_changes() {
    let machine = Machine::new();
    machine.write("data/files/one", "1;2");
    machine.write("data/sources/list", "källor");
    let snapshot = Snapshot::take(&machine.path("data"), &|_| false).unwrap();

    fs::remove_file(machine.path("data/files/one")).unwrap();
    machine.write("data/sources/list", "later");

    assert_eq!(text_in_snapshot(&snapshot, "files/one"), "1;2");
    assert_eq!(text_in_snapshot(&snapshot, "sources/list"), "källor");
}

#[test]
fn a_passphrase_encrypts_the_keys_in_the_backup_only() {
    let machine = Machine::new();
    let passphrase_file = machine.path("passphrase");
    key_file::write(&passphrase_file, b"hemlig\n", 0o600).unwrap();

    let message = machine.back_up_encrypted(passphrase_file.clone()).unwrap();
    assert!(!message.contains("not encrypted"), "{message}");
    assert!(!key_file::is_encrypted(&machine.path("data/agency.key")).unwrap());

    machine.restore_into("new").unwrap();
    for name in ["agency.key", "agency-next.key", "council.key"] {
        assert!(key_file::is_encrypted(&machine.path("new").join(name)).unwrap(), "{name}");
    }
    Identity::open(&machine.path("new"), false, Some(&passphrase_file), now()).unwrap();
}

#[test]
fn a_backup_does_not_overwrite_another_kind_of_file() {
    let machine = Machine::new();
    machine.write("backup.tar", "an important letter to the council");
    assert!(matches!(machine.back_up(), Err(BackupError::Taken(_))));
}

#[test]
fn a_restore_does_not_overwrite_a_node() {
    let machine = Machine::new();
    machine.back_up().unwrap();
    assert!(matches!(machine.restore_into("data"), Err(BackupError::Occupied(_))));
}

#[test]
fn a_name_that_is_taken_is_restored_beside_the_existing_file() {
    let machine = Machine::new();
    machine.back_up().unwrap();
    machine.write("new/sources", "typed before");

    let message = machine.restore_into("new").unwrap();

    assert!(message.contains("sources.restored"), "{message}");
    assert_eq!(machine.read("new/sources"), "typed before");
}

#[test]
fn a_backup_of_another_agency_is_not_replaced() {
    let machine = Machine::new();
    machine.identity("other-agency");
    machine.back_up().unwrap();
    let original = machine.read_bytes("backup.tar");

    let refused = machine.back_up_folder("other-agency", "backup.tar");

    assert!(matches!(refused, Err(BackupError::OtherAgency { .. })));
    assert!(machine.read_bytes("backup.tar") == original);
}

#[test]
fn a_backup_with_newer_keys_is_not_replaced() {
    let machine = Machine::new();
    machine.back_up().unwrap();
    machine.restore_into("with-old-keys").unwrap();
    let rotation = identity::Rotation::state(&machine.path("data"), None, None, now());
    rotation.unwrap().complete().unwrap();
    machine.back_up().unwrap();
    let with_new_keys = machine.read_bytes("backup.tar");

    let refused = machine.back_up_folder("with-old-keys", "backup.tar");

    assert!(matches!(refused, Err(BackupError::NewerKeys(_))));
    assert!(machine.read_bytes("backup.tar") == with_new_keys);
}

#[test]
fn a_temporary_file_does_not_replace_the_backup_of_another_agency() {
    let (machine, other) = (Machine::new(), Machine::new());
    other.back_up().unwrap();
    let of_other_agency = other.read_bytes("backup.tar");
    machine.write("b.new", &of_other_agency);

    machine.back_up_folder("data", "b").unwrap();

    assert!(machine.read_bytes("b.new") == of_other_agency);
}

#[test]
fn a_backup_whose_owner_is_unreadable_is_not_replaced() {
    let (machine, other) = (Machine::new(), Machine::new());
    other.back_up().unwrap();
    let mut archive = other.read_bytes("backup.tar");
    // Byte 512 follows the first tar header, and is in the entry that identifies the owner.
    archive[512] = b'?';
    machine.write("backup.tar", archive);

    let refused = machine.back_up();

    assert!(matches!(refused, Err(BackupError::UnknownOwner(_))));
}

#[test]
fn a_backup_is_not_replaced_by_one_with_unusable_keys() {
    let machine = Machine::new();
    machine.back_up().unwrap();
    let good = machine.read_bytes("backup.tar");
    let next_key = machine.path("data").join(identity::NEXT_KEY);

    for wrong_key in [&"ab".repeat(32), "damaged"] {
        fs::write(&next_key, wrong_key).unwrap();
        assert!(matches!(machine.back_up(), Err(BackupError::WouldLoseKeys { .. })));
    }
    fs::remove_file(&next_key).unwrap();
    assert!(matches!(machine.back_up(), Err(BackupError::WouldLoseKeys { .. })));

    assert!(machine.read_bytes("backup.tar") == good);
}

#[test]
fn a_first_backup_reports_a_missing_key() {
    let machine = Machine::new();
    fs::remove_file(machine.path("data").join(identity::NEXT_KEY)).unwrap();
    assert!(matches!(machine.back_up(), Err(BackupError::WithoutKeys(_))));
}

#[test]
fn no_copy_of_a_key_is_unencrypted_in_a_backup_with_a_passphrase() {
    let machine = Machine::new();
    let key = fs::read_to_string(machine.path("data/agency.key")).unwrap();
    for copy in ["agency.key.replaced", "agency.key.old", "agency.key.new", "recovery/agency.key"] {
        key_file::write(&machine.path("data").join(copy), key.as_bytes(), 0o600).unwrap();
    }
    key_file::write(&machine.path("passphrase"), b"hemlig\n", 0o600).unwrap();

    machine.back_up_encrypted(machine.path("passphrase")).unwrap();

    let archive = machine.read_bytes("backup.tar");
    assert!(!String::from_utf8_lossy(&archive).contains(key.trim()));
    machine.restore_into("new").unwrap();
    assert!(key_file::is_encrypted(&machine.path("new/recovery/agency.key")).unwrap());
}

#[cfg(target_os = "linux")]
#[test]
fn a_full_data_disk_does_not_stop_a_backup() {
    let machine = Machine::new();
    // Every write to this device fails as on a full disk.
    let draft = machine.path("data").join(format!("{}.new", receipts::RECEIPT));
    std::os::unix::fs::symlink("/dev/full", draft).unwrap();

    machine.back_up().unwrap();
    machine.restore_into("new").unwrap();
}

#[test]
fn a_spool_file_is_written_again_in_the_next_folder_if_the_first_is_full() {
    let (first, second) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let folders = [first.path().to_owned(), second.path().to_owned()];
    let mut attempts = 0;

    let spooled = receipts::spool(&folders, |file| {
        attempts += 1;
        file.write_all(b"records")?;
        if attempts == 1 { Err(io::ErrorKind::StorageFull.into()) } else { Ok(()) }
    });

    assert_eq!(spooled.unwrap().metadata().unwrap().len(), "records".len() as u64);
}

/// Returns an archive that begins as `valid` does, and then has an empty file at `../escape`.
fn with_path_outside_the_folder(valid: &[u8]) -> Vec<u8> {
    let mut header = Header::new_gnu();
    header.set_size(0);
    header.set_mode(0o644);
    header.as_gnu_mut().unwrap().name[..9].copy_from_slice(b"../escape");
    header.set_cksum();
    let mut rest = Builder::new(Vec::new());
    rest.append(&header, io::empty()).unwrap();
    [&valid[..512 * 2], &rest.into_inner().unwrap()].concat()
}

#[test]
fn an_invalid_backup_restores_nothing() {
    let machine = Machine::new();
    machine.back_up().unwrap();
    let valid = machine.read_bytes("backup.tar");

    for (case, bytes) in [
        ("empty", Vec::new()),
        ("plain text", b"Hej!".to_vec()),
        ("truncated", valid[..valid.len() / 2].to_vec()),
        ("with ../escape", with_path_outside_the_folder(&valid)),
    ] {
        machine.write("backup.tar", bytes);

        let error = machine.restore_into("new").unwrap_err();

        assert!(matches!(error, BackupError::Unreadable { .. }), "{case}: {error}");
        assert!(sorted_names(&machine.path("new")).unwrap().is_empty(), "{case}");
        assert!(!machine.path("escape").exists());
    }
}

#[cfg(target_os = "linux")]
#[test]
fn a_trash_on_its_own_volume_is_restored_in_place() {
    let machine = Machine::new();
    atomic_file::replace(&machine.path("data/trash/entry/label"), b"origin").unwrap();
    fs::create_dir(machine.path("data/trash/lost+found")).unwrap();
    machine.back_up().unwrap();
    // These two folders are expected to be on different file systems.
    let new = tempfile::tempdir_in("/var/tmp").unwrap();
    let volume = tempfile::tempdir_in("/dev/shm").unwrap();
    std::os::unix::fs::symlink(volume.path(), new.path().join("trash")).unwrap();

    machine.restore_into(new.path().to_str().unwrap()).unwrap();

    assert_eq!(fs::read(volume.path().join("entry/label")).unwrap(), b"origin");
    assert!(!new.path().join("trash.restored").exists());
    assert!(!volume.path().join("lost+found").exists());
}

#[test]
fn the_intact_copy_of_a_log_that_was_started_again_outlasts_later_backups() {
    let machine = Machine::new();
    let (old_log, new_log) = ("{\"old\":1}\n", "{\"new\":1}\n");
    machine.write("data/trace", old_log);
    machine.back_up().unwrap();

    // The node finds its audit log damaged, sets it aside, and starts a new one.
    machine.write("data/trace.damaged", "\0");
    machine.write("data/trace", new_log);
    machine.back_up().unwrap();
    machine.back_up().unwrap();

    machine.restore_into("new").unwrap();
    assert_eq!(machine.read("new/before-damage/trace"), old_log);
    assert_eq!(machine.read("new/trace"), new_log);
}

#[test]
fn a_backup_in_the_data_folder_is_not_backed_up() {
    let machine = Machine::new();
    machine.back_up().unwrap();
    machine.write("data/backups/old.tar", machine.read_bytes("backup.tar"));

    machine.back_up().unwrap();
    machine.restore_into("new").unwrap();

    assert!(!machine.path("new/backups/old.tar").exists());
}

#[test]
fn a_backup_does_not_disturb_one_that_is_running() {
    let machine = Machine::new();
    let agency = identity::stated(&machine.path("data")).unwrap().id();
    let temporary_file = format!("backup.tar.{}.new", agency.short());
    machine.write(&temporary_file, "half");
    let running_backup = File::open(machine.path(&temporary_file)).unwrap();
    running_backup.lock().unwrap();

    let error = machine.back_up().unwrap_err();

    assert!(error.to_string().contains("another backup"));
    assert_eq!(machine.read(&temporary_file), "half");
}

fn is_reported_as_damaged(machine: &Machine, name: &str) -> bool {
    let found = data_folder::damage::find(&machine.path("data"));
    found.iter().any(|damage| damage.path == Path::new(name))
}

#[test]
fn an_edition_that_is_missing_from_the_trash_is_reported_and_stays_in_the_backup() {
    let machine = Machine::new();
    let edition = format!("trash/0123/{}", blake3::hash(b"1;2"));
    machine.write(&format!("data/{edition}"), "1;2");
    machine.write(&format!("data/{edition}.tables"), "");
    machine.back_up().unwrap();
    assert!(!is_reported_as_damaged(&machine, &edition));

    fs::remove_file(machine.path("data").join(&edition)).unwrap();
    assert!(is_reported_as_damaged(&machine, &edition));

    machine.back_up().unwrap();
    machine.restore_into("new").unwrap();
    assert_eq!(machine.read(&format!("new/{edition}")), "1;2");
}

#[test]
fn a_restored_node_may_replace_its_own_backup_but_not_a_newer_one() {
    let machine = Machine::new();
    machine.back_up_folder("data", "backup.tar").unwrap();
    machine.restore_into("restored").unwrap();
    machine.back_up_folder("data", "newer.tar").unwrap();

    let over_newer = machine.back_up_folder("restored", "newer.tar");
    assert!(matches!(over_newer, Err(BackupError::NotRestored(_))));

    for _ in 0..2 {
        machine.back_up_folder("restored", "backup.tar").unwrap();
    }
}

#[test]
fn a_backup_is_written_through_a_link() {
    let machine = Machine::new();
    std::os::unix::fs::symlink("real.tar", machine.path("backup.tar")).unwrap();

    // The first backup creates the link's target, and the second replaces it.
    for _ in 0..2 {
        machine.back_up().unwrap();
        assert!(machine.path("backup.tar").is_symlink());
        assert!(is_backup(&machine.path("real.tar")));
    }
}

#[test]
fn a_broken_link_is_not_taken_for_an_empty_folder() {
    let machine = Machine::new();
    std::os::unix::fs::symlink("absent", machine.path("data/trash")).unwrap();

    let error = machine.back_up().unwrap_err();

    assert!(error.to_string().contains("trash is a broken link"));
    assert_eq!(data_folder::damage::unwritable_folders(&machine.path("data")).len(), 1);
}

#[test]
fn dated_backups_are_pruned_to_the_newest_two() {
    let machine = Machine::new();

    assert_eq!(machine.back_up_keeping_two("data"), [1]);
    assert_eq!(machine.back_up_keeping_two("data"), [1, 2]);
    assert_eq!(machine.back_up_keeping_two("data"), [2, 3]);

    let kept = receipts::kept_since(&machine.path("data"), Timestamp::default());
    let days_until_pruned: Vec<_> = kept
        .iter()
        .map(|backup| backup.until.unwrap().since(backup.made_at).as_secs() / 86_400)
        .collect();
    assert_eq!(days_until_pruned, [1, 2]);
}

#[test]
fn after_a_restore_the_backups_that_may_have_more_are_not_pruned() {
    let machine = Machine::new();
    for _ in 1..=3 {
        machine.back_up_keeping_two("data");
    }
    let kept = receipts::kept_since(&machine.path("data"), Timestamp::default());
    let second = &kept[0];

    restore(&machine.config("new"), &restore_from(PathBuf::from(&second.path))).unwrap();
    assert_eq!(receipts::kept_since(&machine.path("new"), second.made_at).len(), 2);

    // Nothing is pruned while the folder is marked as restored.
    assert_eq!(machine.back_up_keeping_two("new"), [2, 3, 4]);

    // The third is newer than the one that was restored, so it stays even after that.
    went_back::clear(&machine.path("new")).unwrap();
    assert_eq!(machine.back_up_keeping_two("new"), [3, 4, 5]);
}

#[test]
fn a_backup_that_the_node_has_forgotten_is_never_pruned() {
    let machine = Machine::new();
    let receipt = machine.path("data").join(receipts::RECEIPT);
    machine.back_up_keeping_two("data");
    let receipt_of_first = fs::read(&receipt).unwrap();
    machine.back_up_keeping_two("data");

    // The node forgets backup 2, as it does when its disk is rolled back to a snapshot.
    fs::write(&receipt, receipt_of_first).unwrap();

    assert_eq!(machine.back_up_keeping_two("data"), [1, 2, 3]);
    assert_eq!(machine.back_up_keeping_two("data"), [2, 3, 4]);
    assert_eq!(machine.back_up_keeping_two("data"), [2, 4, 5]);
    let kept = receipts::kept_since(&machine.path("data"), Timestamp::default());
    let has_end_date: Vec<_> = kept.iter().map(|backup| backup.until.is_some()).collect();
    assert_eq!(has_end_date, [false, true, true]);
}

#[test]
fn a_backup_that_ends_within_a_file_is_called_truncated() {
    let machine = Machine::new();
    machine.write("data/sources/large", vec![b' '; 400_000]);
    machine.back_up().unwrap();
    machine.truncate("backup.tar", 200_000);

    let error = machine.restore_into("new").unwrap_err().to_string();

    assert!(error.contains("it is truncated"), "{error}");
}

#[test]
fn files_outside_the_data_folder_are_named_by_backup_and_restore() {
    let machine = Machine::new();
    let surroundings = Surroundings { settings: None, files: vec![machine.path("logo.svg")] };
    let args = backup_to(machine.path("backup.tar"));

    let after_backup = backup(None, &machine.config("data"), &surroundings, &args).unwrap();
    let after_restore = machine.restore_into("new").unwrap();

    assert!(after_backup.contains("logo.svg"));
    assert!(after_restore.contains("logo.svg"));
}

fn tokens_in(machine: &Machine, data: &str) -> Tokens {
    Tokens::open(&machine.path(data)).unwrap()
}

#[test]
fn named_tokens_are_disabled_by_a_restore_and_kept_by_a_move() {
    let machine = Machine::with_one_file();
    let new_token = NewToken { name: "script".to_owned(), role: Role::Publish, until: None };
    let secret = tokens_in(&machine, "data").add(new_token, now()).unwrap().token;
    let hash = blake3::hash(secret.as_bytes());
    let is_valid_in = |data| tokens_in(&machine, data).holder(&hash, now()).is_some();
    machine.back_up().unwrap();

    machine.restore_into("restored").unwrap();
    went_back::clear(&machine.path("restored")).unwrap();
    assert!(!is_valid_in("restored"));

    tokens_in(&machine, "restored").enable("script", now()).unwrap();
    assert!(is_valid_in("restored"));

    let message = machine.move_into("moved");
    assert!(message.contains("valid: script"));
    assert!(is_valid_in("moved"));
}
