//! Tests that key files round-trip and that invalid files are rejected.

use super::*;

fn passphrase() -> Passphrase {
    Passphrase::new("rätt häst batteri häftstift").unwrap()
}

fn key() -> SecretKey {
    SecretKey::from_bytes(&[7; 32])
}

/// Writes a file that only its owner may read.
fn write_private_file(folder: &Path, name: &str, text: &str) -> PathBuf {
    let path = folder.join(name);
    write(&path, text.as_bytes(), 0o600).unwrap();
    path
}

#[test]
fn an_encrypted_key_opens_with_its_passphrase_only() {
    let folder = tempfile::tempdir().unwrap();
    let encrypted = to_text(&key(), Some(&passphrase())).unwrap();
    let path = write_private_file(folder.path(), "a.key", &encrypted);
    assert!(is_encrypted(&path).unwrap());

    let opened = read(&path, Some(&passphrase())).unwrap();
    assert_eq!(opened.public(), key().public());

    let without_passphrase = read(&path, None);
    assert!(matches!(without_passphrase, Err(KeyFileError::Locked { .. })));

    let error = read(&path, Some(&Passphrase::new("fel").unwrap())).unwrap_err();
    assert!(matches!(error, KeyFileError::WrongPassphrase { .. }), "{error}");

    let encrypted_again = to_text(&key(), Some(&passphrase())).unwrap();
    assert_ne!(encrypted_again, encrypted, "another salt each time");
}

#[test]
fn a_key_that_is_not_encrypted_is_read_in_both_forms() {
    let folder = tempfile::tempdir().unwrap();
    let hex = write_private_file(folder.path(), "a.key", &to_text(&key(), None).unwrap());
    let pem = write_private_file(folder.path(), "b.key", &to_pem(&key(), None).unwrap());

    for path in [hex, pem] {
        assert!(!is_encrypted(&path).unwrap());
        assert_eq!(read(&path, None).unwrap().public(), key().public());
        assert!(read(&path, Some(&passphrase())).is_ok(), "a needless passphrase is ignored");
    }
}

/// Made with `openssl genpkey -algorithm ed25519`, and `openssl pkcs8 -topk8` with
/// scrypt and with PBKDF2; the passphrase is `prov`.
const OPENSSL_FILES_OF_ONE_KEY: [&str; 2] =
    [include_str!("fixtures/openssl-scrypt.pem"), include_str!("fixtures/openssl-pbkdf2.pem")];

#[test]
fn keys_encrypted_by_openssl_are_opened() {
    let folder = tempfile::tempdir().unwrap();
    let passphrase = Passphrase::new("prov").unwrap();
    let public_key = "c24be27e5420f88e106ed63cbc1fc174e199e7f761a6d187136d8b35d850e2a2";

    for pem in OPENSSL_FILES_OF_ONE_KEY {
        let path = write_private_file(folder.path(), "a.key", pem);
        let key = read(&path, Some(&passphrase)).unwrap();
        assert_eq!(key.public().to_string(), public_key);
    }
}

/// Checks the cost of a key file that has these scrypt parameters.
fn check_scrypt_cost(
    cost_parameter: u64,
    block_size: u16,
    parallelization: u16,
) -> Result<(), KeyFileError> {
    let usual = new_encryption_parameters().unwrap();
    let Kdf::Scrypt(scrypt) = usual.kdf.clone() else { panic!("not scrypt") };
    let kdf = ScryptParams { cost_parameter, block_size, parallelization, ..scrypt };
    let parameters = Parameters { kdf: Kdf::Scrypt(kdf), encryption: usual.encryption };
    ensure_moderate_cost(&EncryptionScheme::from(parameters), Path::new("a.key"))
}

#[test]
fn recommended_scrypt_parameters_are_accepted() {
    assert!(check_scrypt_cost(SCRYPT_N, SCRYPT_R, SCRYPT_P).is_ok());
    assert!(check_scrypt_cost(1 << 17, 8, 1).is_ok(), "the strongest of the recommended ones");
}

#[test]
fn expensive_scrypt_parameters_are_rejected() {
    for (n, r, p) in
        [(1 << 20, 8, 1), (1 << 14, 8, 1_000), (u64::MAX, 65_535, 65_535), (1 << 63, 8, 1)]
    {
        let error = check_scrypt_cost(n, r, p).unwrap_err();
        assert!(matches!(error, KeyFileError::TooCostly { .. }), "{n} {r} {p}");
    }
}

#[test]
fn a_scrypt_cost_must_be_a_power_of_two() {
    // These would cause a panic, or derive a key that does not conform to scrypt.
    assert!(check_scrypt_cost(0, 8, 1).is_err());
    assert!(check_scrypt_cost(12_345, 8, 1).is_err());
}

#[test]
fn an_invalid_key_is_rejected_without_showing_it() {
    let folder = tempfile::tempdir().unwrap();
    let rsa = "-----BEGIN RSA PRIVATE KEY-----\nAAAA\n-----END RSA PRIVATE KEY-----\n";
    let truncated = &to_text(&key(), Some(&passphrase())).unwrap()[..200];

    for text in ["", "07070707", &"zz".repeat(32), rsa, truncated, "-----BEGIN "] {
        let path = write_private_file(folder.path(), "a.key", text);

        let error = read(&path, Some(&passphrase())).unwrap_err();

        assert!(matches!(error, KeyFileError::Content { .. }), "{text:?}: {error}");
        if !text.is_empty() {
            assert!(!format!("{error} {error:?}").contains(text));
        }
    }
}

#[test]
fn a_passphrase_file_is_read_with_modeout_its_line_ending() {
    let folder = tempfile::tempdir().unwrap();
    for text in ["hemlig fras", "hemlig fras\n", "hemlig fras\r\n"] {
        let path = write_private_file(folder.path(), "passphrase", text);
        assert_eq!(Passphrase::read(&path).unwrap(), Passphrase::new("hemlig fras").unwrap());
    }
}

#[test]
fn a_blank_passphrase_file_is_refused() {
    let folder = tempfile::tempdir().unwrap();
    let path = write_private_file(folder.path(), "passphrase", "\n");
    assert!(matches!(Passphrase::read(&path), Err(KeyFileError::NoPassphrase { .. })));
}

#[test]
fn a_passphrase_is_never_printed() {
    let passphrase = Passphrase::new("hemlig fras").unwrap();
    assert!(!format!("{passphrase:?}").contains("hemlig"));
}

#[cfg(unix)]
#[test]
fn a_passphrase_that_others_can_read_is_refused() {
    use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
    let folder = tempfile::tempdir().unwrap();
    let path = write_private_file(folder.path(), "passphrase", "hemlig\n");
    let read_with_mode = |mode| {
        fs::set_permissions(&path, fs::Permissions::from_mode(mode)).unwrap();
        Passphrase::read(&path)
    };

    assert!(read_with_mode(0o400).is_ok());
    assert!(matches!(read_with_mode(0o644), Err(KeyFileError::Exposed { .. })));
    assert!(read_with_mode(0o460).is_err(), "a group must not be able to write the file");

    // A systemd credential is owned by root, and has this mode because of its ACL.
    let is_owned_by_root = fs::metadata(&path).unwrap().uid() == 0;
    assert_eq!(read_with_mode(0o440).is_ok(), is_owned_by_root);
}
