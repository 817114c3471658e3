//! End-to-end tests of key recovery across several machines.

use dela_core::identity::Rotation;
use dela_protocol::agency::RecoveryKeys;
use dela_protocol::key::PublicKey;
use dela_protocol::time::Timestamp;

use super::*;

/// An agency's data folder, and three holders of recovery keys, of whom two must sign.
struct Scene {
    folder: tempfile::TempDir,
}

const HOLDERS: [&str; 3] = ["astrid.key", "birgit.key", "cecilia.key"];

impl Scene {
    fn with_two_of_three_holders() -> Self {
        let scene = Self { folder: tempfile::tempdir().unwrap() };
        let public = |name| {
            let made = create_recovery_key(&scene.path(name), None).unwrap();
            let bytes = HEX.decode(made.trim().as_bytes()).unwrap();
            PublicKey::from_bytes(&bytes.try_into().unwrap()).unwrap()
        };
        let keys = HOLDERS.map(public).to_vec();
        scene.identity("data");
        let recovery = RecoveryKeys::new(2, keys).unwrap();
        // The recovery keys are added by rotation 1.
        scene.rotate(Some(recovery));
        scene
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    fn identity(&self, folder: &str) -> Identity {
        Identity::open(&self.path(folder), false, None, Timestamp::from_millis(1)).unwrap()
    }

    fn rotate(&self, recovery: Option<RecoveryKeys>) {
        let now = Timestamp::from_millis(2);
        let rotation = Rotation::state(&self.path("data"), None, recovery, now).unwrap();
        rotation.complete().unwrap();
    }

    fn config(&self, folder: &str) -> Config {
        Config { data: self.path(folder), ..Config::default() }
    }

    /// Returns the paths of these key statements.
    fn statements(&self, names: &[&str]) -> Vec<PathBuf> {
        names.iter().map(|name| self.path("data").join(name)).collect()
    }

    /// Begins a recovery in a data folder, from the key statements there. It is saved as `draft`.
    fn begin_draft(&self, folder: &str) -> Result<String, RecoverError> {
        begin(&self.config(folder), &self.path("draft"), &[], None)
    }

    /// Begins a recovery in the folder `data` that replaces the rotations from this number on.
    fn begin_draft_replacing(&self, rotation: usize) -> Result<String, RecoverError> {
        begin(&self.config("data"), &self.path("draft"), &[], Some(rotation))
    }

    /// Signs a copy of the draft with a holder's key, and returns the copy's path.
    fn draft_signed_by(&self, holder: &str) -> PathBuf {
        let copy = self.path(&format!("draft-{holder}"));
        fs::copy(self.path("draft"), &copy).unwrap();
        sign(&copy, &self.path(holder), None, None).unwrap();
        copy
    }

    fn drafts_signed_by_two_holders(&self) -> [PathBuf; 2] {
        [self.draft_signed_by(HOLDERS[0]), self.draft_signed_by(HOLDERS[1])]
    }
}

#[test]
fn an_agency_whose_keys_are_lost_is_recovered_by_two_of_three() {
    let scene = Scene::with_two_of_three_holders();
    let lost = scene.identity("data");
    let new_node = scene.config("new");

    let statements_in_any_order = scene.statements(&["rotation-1.cose", "inception.cose"]);
    let message = begin(&new_node, &scene.path("draft"), &statements_in_any_order, None).unwrap();
    assert!(message.contains(&lost.agency.id().to_string()), "{message}");
    assert!(message.contains("recovery requires 2 of these 3 keys"), "{message}");

    let with_none = finish(&new_node, &[scene.path("draft")]).unwrap_err().to_string();
    assert!(with_none.contains("has no signatures, and needs 2"), "{with_none}");

    let signed = [scene.draft_signed_by(HOLDERS[0]), scene.draft_signed_by(HOLDERS[2])];
    let with_one = finish(&new_node, &signed[..1]).unwrap_err().to_string();
    assert!(with_one.contains("1 of the 2"), "{with_one}");
    assert!(with_one.contains("nothing was changed"), "{with_one}");
    assert!(!Identity::exists(&new_node.data));

    finish(&new_node, &signed).unwrap();
    let recovered = scene.identity("new");
    assert_eq!(recovered.agency.id(), lost.agency.id());
    assert_eq!(recovered.agency.key_index(), 2, "the recovery follows rotation 1");
    assert_ne!(recovered.key.public(), lost.key.public());
    assert_eq!(recovered.agency.current().recovery_keys, lost.agency.current().recovery_keys);
}

#[test]
fn a_finished_recovery_cannot_be_repeated_and_the_agency_rotates_as_usual() {
    let scene = Scene::with_two_of_three_holders();
    let new_node = scene.config("new");
    let statements = scene.statements(&["rotation-1.cose", "inception.cose"]);
    begin(&new_node, &scene.path("draft"), &statements, None).unwrap();
    let signed = scene.drafts_signed_by_two_holders();

    finish(&new_node, &signed).unwrap();
    assert!(!new_node.data.join(FOLDER).exists(), "its working folder is removed");
    assert!(new_node.data.join(data_folder::RECOVERED).exists());

    let again = finish(&new_node, &signed).unwrap_err();
    assert!(matches!(again, RecoverError::NotPreferred(_)), "{again}");

    let rotation = Rotation::state(&new_node.data, None, None, Timestamp::from_millis(3)).unwrap();
    let (rotated, _) = rotation.complete().unwrap();
    assert_eq!(rotated.key_index(), 3, "after rotation 1 and the recovery");
}

#[test]
fn a_recovery_must_replace_the_rotation_that_removed_the_recovery_keys() {
    let scene = Scene::with_two_of_three_holders();
    // Rotation 1 added the recovery keys, and a thief removes them with rotation 2.
    scene.rotate(Some(RecoveryKeys::none()));

    let after_the_thief = scene.begin_draft("data").unwrap_err();
    assert!(matches!(after_the_thief, RecoverError::Recovery(RecoveryError::NoRecoveryKeys)));

    for no_such_rotation in [0, 4] {
        let error = scene.begin_draft_replacing(no_such_rotation).unwrap_err();
        assert!(matches!(error, RecoverError::Before { .. }), "{error}");
    }
}

#[test]
fn a_recovery_overrides_the_rotation_of_a_thief() {
    let scene = Scene::with_two_of_three_holders();
    let node = scene.config("data");
    // A thief removes the recovery keys with rotation 2.
    scene.rotate(Some(RecoveryKeys::none()));
    let stolen = scene.identity("data").agency;

    scene.begin_draft_replacing(2).unwrap();
    finish(&node, &scene.drafts_signed_by_two_holders()).unwrap();

    let recovered = scene.identity("data").agency;
    assert_eq!(recovered.id(), stolen.id());
    assert_eq!(recovered.key_index(), 2);
    assert!(recovered.preferred(&stolen).is_gt());
    assert!(!recovered.continues(&stolen));

    let replaced_statement = fs::read(node.data.join("rotation-2.cose.replaced")).unwrap();
    assert_eq!(Some(&replaced_statement), stolen.statements().last());
    let keys = identity::key_check::key_files(&node.data).unwrap();
    assert_eq!(keys, [NEXT_KEY, AGENCY_KEY, "council.key"], "no replaced key is kept");
}

#[test]
fn a_recovery_removes_the_statements_after_the_one_that_it_replaces() {
    let scene = Scene::with_two_of_three_holders();
    scene.rotate(None); // Rotation 2.
    scene.rotate(None); // Rotation 3.

    scene.begin_draft_replacing(2).unwrap();
    finish(&scene.config("data"), &scene.drafts_signed_by_two_holders()).unwrap();

    assert_eq!(scene.identity("data").agency.key_index(), 2);
    assert!(!scene.path("data/rotation-3.cose").exists());
}

#[test]
fn only_a_key_holder_who_confirms_can_sign() {
    let scene = Scene::with_two_of_three_holders();
    scene.begin_draft("data").unwrap();
    let draft = scene.path("draft");
    let unsigned = fs::read(&draft).unwrap();

    let strangers_key = scene.path("stranger.key");
    create_recovery_key(&strangers_key, None).unwrap();
    let by_stranger = sign(&draft, &strangers_key, None, None).unwrap_err();
    assert!(matches!(by_stranger, RecoverError::Recovery(RecoveryError::NotAHolder(_))));

    let answer_no: fn(&str) -> bool = |_| false;
    let unconfirmed = sign(&draft, &scene.path(HOLDERS[0]), None, Some(answer_no)).unwrap_err();
    assert!(matches!(unconfirmed, RecoverError::NotAgreed));

    assert_eq!(fs::read(&draft).unwrap(), unsigned);
}

#[test]
fn neither_a_draft_nor_a_recovery_key_is_overwritten() {
    let scene = Scene::with_two_of_three_holders();
    scene.begin_draft("data").unwrap();

    let second_draft = scene.begin_draft("data").unwrap_err();
    assert!(second_draft.to_string().contains("never overwritten"), "{second_draft}");

    let second_key = create_recovery_key(&scene.path(HOLDERS[0]), None).unwrap_err();
    assert!(second_key.to_string().contains("never overwritten"), "{second_key}");
}

#[test]
fn a_draft_is_finished_only_where_it_was_begun() {
    let scene = Scene::with_two_of_three_holders();
    scene.begin_draft("data").unwrap();
    let signed = scene.drafts_signed_by_two_holders();

    let in_empty_folder = finish(&scene.config("elsewhere"), &signed).unwrap_err();
    assert!(matches!(in_empty_folder, RecoverError::OtherKeys(_)), "{in_empty_folder}");

    scene.identity("others"); // This creates another agency.
    let at_other_agency = finish(&scene.config("others"), &signed).unwrap_err();
    assert!(matches!(at_other_agency, RecoverError::OtherAgency { .. }), "{at_other_agency}");
}

#[test]
fn a_recovery_cannot_begin_without_key_statements() {
    let error = Scene::with_two_of_three_holders().begin_draft("nothing").unwrap_err();
    assert!(matches!(error, RecoverError::NoStatements(_)), "{error}");
}

#[test]
fn a_truncated_draft_is_refused() {
    let scene = Scene::with_two_of_three_holders();
    scene.begin_draft("data").unwrap();
    let draft = fs::read(scene.path("draft")).unwrap();
    fs::write(scene.path("cut"), &draft[..300]).unwrap();

    let error = finish(&scene.config("data"), &[scene.path("cut")]).unwrap_err();

    assert!(error.to_string().contains("not a valid recovery draft"), "{error}");
}

#[test]
fn a_recovery_begins_from_the_agency_json_of_any_node_without_printing_its_escapes() {
    let scene = Scene::with_two_of_three_holders();
    let agency = scene.identity("data").agency;
    let statements: Vec<_> = agency.statements().iter().map(|bytes| HEX.encode(bytes)).collect();
    let json = serde_json::json!({
        "id": agency.id(), "name": "Ekby \u{1b}[31m", "own": false,
        "keys": { "statements": statements },
    });
    let json_file = scene.path("agency.json");
    fs::write(&json_file, json.to_string()).unwrap();

    let message = begin(&scene.config("new"), &scene.path("draft"), &[json_file], None).unwrap();

    assert!(message.contains("\"Ekby [31m\""), "{message}");
    assert!(!message.contains('\u{1b}'), "{message}");
}
