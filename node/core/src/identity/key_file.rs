//! Secret key files, either unencrypted or encrypted with a passphrase.
//!
//! An encrypted key is PKCS#8 (RFC 5958, and RFC 8410 for Ed25519) in PEM, using PBES2 with scrypt
//! and AES-256-CBC, so `openssl pkey` can open it too. An unencrypted key is written as 64
//! hexadecimal digits; unencrypted PKCS#8 in PEM can also be read.
//!
//! Invariant: the content of a file shows whether it is encrypted. No secret or passphrase appears
//! in an error, a log or `Debug` output. This is the only module that uses the PKCS#8 crate.

use std::fs::{self, File};
use std::io::{self, Read as _, Write as _};
use std::os::unix::fs::{OpenOptionsExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};

use data_encoding::HEXLOWER_PERMISSIVE as HEX;
use dela_os::atomic_file;
use dela_os::atomic_file::unless_missing;
use dela_protocol::key::SecretKey;
use pkcs8::der::asn1::OctetStringRef;
use pkcs8::der::pem::LineEnding;
use pkcs8::der::{Decode as _, Encode as _, SecretDocument};
use pkcs8::pkcs5::EncryptionScheme;
use pkcs8::pkcs5::pbes2::{
    EncryptionScheme as Cipher, Kdf, Parameters, Pbkdf2Prf, Salt, ScryptParams,
};
use pkcs8::{
    AlgorithmIdentifierRef, EncryptedPrivateKeyInfoRef, ObjectIdentifier, PrivateKeyInfoRef,
};
use zeroize::Zeroizing;

mod passphrase;
mod replacing;

pub use passphrase::{Passphrase, is_at_a_terminal};
pub use replacing::{COMING, FileSet, finish, is_replaced_key};

/// Why a key cannot be read or written.
#[derive(Debug, thiserror::Error)]
pub enum KeyFileError {
    /// A file cannot be read or written.
    #[error("{path}: {source}")]
    File {
        /// The file.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// A file has unexpected content.
    #[error("{path} does not contain {what}; restore it from a backup")]
    Content {
        /// The file.
        path: PathBuf,
        /// The expected content.
        what: &'static str,
    },
    /// Other users of this machine can read a secret.
    #[error("{path} is readable by other users; run: chmod 600 {path}")]
    Exposed {
        /// The file.
        path: PathBuf,
    },
    /// A key is encrypted, and no passphrase was given.
    #[error(
        "{path} is encrypted, and no passphrase was given: put the passphrase in a file that only \
         this user can read and pass it with --passphrase-file, or run the command in a terminal \
         to be prompted"
    )]
    Locked {
        /// The file.
        path: PathBuf,
    },
    /// The passphrase is wrong.
    #[error(
        "wrong passphrase for {path}; nothing was changed: use the passphrase that the file was \
         encrypted with"
    )]
    WrongPassphrase {
        /// The file.
        path: PathBuf,
    },
    /// A file's key derivation parameters are unreasonably expensive.
    #[error(
        "{path} was not opened, because its key derivation parameters need too much CPU time or \
         memory; encrypt it again with the defaults: openssl pkcs8 -topk8 -scrypt"
    )]
    TooCostly {
        /// The file.
        path: PathBuf,
    },
    /// The passphrase file cannot be read.
    #[error("cannot read the passphrase from {path}: {source}")]
    PassphraseFile {
        /// The file.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// The passphrase file is empty.
    #[error("the passphrase file {path} is empty")]
    NoPassphrase {
        /// The file.
        path: PathBuf,
    },
    /// There is no terminal to prompt for a passphrase.
    #[error(
        "no passphrase was given, and there is no terminal to prompt on: pass a file that \
         contains it with --passphrase-file, or with --new-passphrase-file for a new passphrase"
    )]
    NoTerminal,
    /// Nothing was typed.
    #[error("no passphrase was entered; nothing was changed")]
    Empty,
    /// The repeated passphrase differs from the first.
    #[error("the passphrases do not match; nothing was changed")]
    Different,
    /// The file already exists.
    #[error("{path} already exists, and keys are never overwritten: choose another name")]
    Exists {
        /// The file.
        path: PathBuf,
    },
    /// The system gave no random bytes.
    #[error("the operating system did not provide random bytes for a key")]
    NoRandomness,
    /// The key could not be encoded, which is a bug.
    #[error("the key could not be encoded: {0}")]
    Encoding(#[from] pkcs8::Error),
}

/// Ed25519 (RFC 8410).
const ED25519: ObjectIdentifier = ObjectIdentifier::new_unwrap("1.3.101.112");

/// The scrypt parameters: of the settings that OWASP lists as equally strong, the one that stays
/// below OpenSSL's memory limit of 32 MiB.
const SCRYPT_N: u64 = 1 << 14;
const SCRYPT_R: u16 = 8;
const SCRYPT_P: u16 = 5;

/// The most 128-byte blocks that a file may make scrypt hold in memory: 256 MiB, twice the
/// strongest recommended setting.
const SCRYPT_BLOCKS_MAX: u64 = 1 << 21;

/// The most blocks that a file may make scrypt process: sixteen times the recommendation, or a few
/// seconds of work.
const SCRYPT_WORK_MAX: u64 = 1 << 24;

/// The most rounds of PBKDF2: sixteen times as many as recommended.
const PBKDF2_ROUNDS_MAX: u32 = 10_000_000;

/// The most bytes read from a file with a secret. An encrypted key takes 400.
const FILE_BYTES_MAX: u64 = 16 * 1024;

const KEY_DESCRIPTION: &str = "an Ed25519 key (64 hexadecimal digits, or PKCS#8 in PEM)";
const BEGIN_ENCRYPTED: &str = "-----BEGIN ENCRYPTED PRIVATE KEY-----";
const LABEL_ENCRYPTED: &str = "ENCRYPTED PRIVATE KEY";
const LABEL_PLAIN: &str = "PRIVATE KEY";

/// Reads a key, and decrypts it with `passphrase` if it is encrypted.
pub fn read(path: &Path, passphrase: Option<&Passphrase>) -> Result<SecretKey, KeyFileError> {
    parse(&read_secret(path)?, path, passphrase)
}

/// Reads a key, generating it first if the file is missing.
#[doc(hidden)]
pub fn read_or_create(
    path: &Path,
    passphrase: Option<&Passphrase>,
) -> Result<SecretKey, KeyFileError> {
    if !path.exists() {
        write_key(path, &draw()?, passphrase)?;
    }
    read(path, passphrase)
}

/// Writes a key that only its owner can read, encrypted if there is a passphrase.
pub(super) fn write_key(
    path: &Path,
    key: &SecretKey,
    passphrase: Option<&Passphrase>,
) -> Result<(), KeyFileError> {
    write(path, to_text(key, passphrase)?.as_bytes(), 0o600)
}

/// Returns the key in a file if it is not encrypted, even if other users can read the file.
pub fn read_plain(path: &Path) -> Option<SecretKey> {
    from_plain_text(&read_text(path, |_| false).ok()?)
}

/// Returns whether a file holds an encrypted key, even if other users can read the file.
pub fn is_locked(path: &Path) -> bool {
    read_text(path, |_| false).is_ok_and(|text| text.contains(BEGIN_ENCRYPTED))
}

/// Returns whether a file holds a whole key, as far as that shows without a passphrase.
fn is_whole_key(path: &Path) -> bool {
    let has_end = || read_text(path, |_| false).is_ok_and(|text| text.contains("-----END "));
    read_plain(path).is_some() || (is_locked(path) && has_end())
}

/// Returns the key in the text of a key file, if it is not encrypted.
pub fn from_plain_text(text: &str) -> Option<SecretKey> {
    parse(text.trim(), Path::new(""), None).ok()
}

fn parse(
    text: &str,
    path: &Path,
    passphrase: Option<&Passphrase>,
) -> Result<SecretKey, KeyFileError> {
    let no_key = || KeyFileError::Content { path: path.to_owned(), what: KEY_DESCRIPTION };
    if !text.contains("-----BEGIN ") {
        let decoded = HEX.decode(text.as_bytes()).map(Zeroizing::new).map_err(|_| no_key())?;
        let bytes =
            <[u8; 32]>::try_from(decoded.as_slice()).map(Zeroizing::new).map_err(|_| no_key())?;
        return Ok(SecretKey::from_bytes(&bytes));
    }

    let (label, document) = SecretDocument::from_pem(text).map_err(|_| no_key())?;
    match label {
        LABEL_PLAIN => from_pkcs8(document.as_bytes()).ok_or_else(no_key),
        LABEL_ENCRYPTED => {
            let info = EncryptedPrivateKeyInfoRef::try_from(document.as_bytes());
            let info = info.map_err(|_| no_key())?;
            ensure_moderate_cost(&info.encryption_algorithm, path)?;
            let passphrase =
                passphrase.ok_or_else(|| KeyFileError::Locked { path: path.to_owned() })?;
            let wrong = || KeyFileError::WrongPassphrase { path: path.to_owned() };
            let opened = info.decrypt(passphrase.as_bytes()).map_err(|_| wrong())?;
            // One wrong passphrase in 256 yields valid padding.
            from_pkcs8(opened.as_bytes()).ok_or_else(wrong)
        }
        _ => Err(no_key()),
    }
}

/// Rejects encryption parameters that are too expensive or unsupported.
fn ensure_moderate_cost(scheme: &EncryptionScheme, path: &Path) -> Result<(), KeyFileError> {
    let parameters = scheme.pbes2().ok_or_else(|| KeyFileError::Content {
        path: path.to_owned(),
        what: "a key with a supported encryption scheme (PBES2 with scrypt or PBKDF2)",
    })?;

    let is_moderate = match &parameters.kdf {
        Kdf::Scrypt(scrypt) => {
            let blocks = scrypt.cost_parameter.saturating_mul(u64::from(scrypt.block_size));
            let work = blocks.saturating_mul(u64::from(scrypt.parallelization));
            scrypt.cost_parameter.is_power_of_two()
                && blocks <= SCRYPT_BLOCKS_MAX
                && work <= SCRYPT_WORK_MAX
        }
        Kdf::Pbkdf2(pbkdf2) => {
            pbkdf2.iteration_count <= PBKDF2_ROUNDS_MAX && pbkdf2.prf != Pbkdf2Prf::HmacWithSha1
        }
        _ => false,
    };
    if is_moderate { Ok(()) } else { Err(KeyFileError::TooCostly { path: path.to_owned() }) }
}

fn from_pkcs8(der: &[u8]) -> Option<SecretKey> {
    let info = PrivateKeyInfoRef::try_from(der).ok()?;
    if info.algorithm.oid != ED25519 || info.algorithm.parameters.is_some() {
        return None;
    }
    // An octet string in an octet string (RFC 8410, section 7).
    let inner = <&OctetStringRef>::from_der(info.private_key.as_bytes()).ok()?;
    let bytes: Zeroizing<[u8; 32]> = Zeroizing::new(inner.as_bytes().try_into().ok()?);
    Some(SecretKey::from_bytes(&bytes))
}

/// Encodes a key for the data folder: encrypted PEM with a passphrase, and otherwise hexadecimal.
pub fn to_text(
    key: &SecretKey,
    passphrase: Option<&Passphrase>,
) -> Result<Zeroizing<String>, KeyFileError> {
    match passphrase {
        Some(_) => to_pem(key, passphrase),
        None => Ok(Zeroizing::new(format!("{}\n", HEX.encode(&*Zeroizing::new(key.to_bytes()))))),
    }
}

/// Encodes a key as PKCS#8 in PEM, encrypted if there is a passphrase.
pub fn to_pem(
    key: &SecretKey,
    passphrase: Option<&Passphrase>,
) -> Result<Zeroizing<String>, KeyFileError> {
    let bytes = Zeroizing::new(key.to_bytes());
    // The key is an octet string in an octet string (RFC 8410, section 7).
    let inner = OctetStringRef::new(bytes.as_slice()).map_err(pkcs8::Error::from)?;
    let inner = Zeroizing::new(inner.to_der().map_err(pkcs8::Error::from)?);
    let algorithm = AlgorithmIdentifierRef { oid: ED25519, parameters: None };
    let private = OctetStringRef::new(&inner).map_err(pkcs8::Error::from)?;
    let info = PrivateKeyInfoRef::new(algorithm, private);
    let (label, document) = match passphrase {
        None => (LABEL_PLAIN, SecretDocument::try_from(info)?),
        Some(passphrase) => {
            let encrypted =
                info.encrypt_with_params(new_encryption_parameters()?, passphrase.as_bytes())?;
            (LABEL_ENCRYPTED, encrypted)
        }
    };
    Ok(document.to_pem(label, LineEnding::LF).map_err(pkcs8::Error::from)?)
}

/// Returns encryption parameters with a fresh salt and IV.
fn new_encryption_parameters() -> Result<Parameters, KeyFileError> {
    let salt: [u8; 16] = random()?;
    let kdf = ScryptParams {
        salt: Salt::new(salt).map_err(pkcs8::Error::from)?,
        cost_parameter: SCRYPT_N,
        block_size: SCRYPT_R,
        parallelization: SCRYPT_P,
        key_length: None,
    };
    Ok(Parameters { kdf: Kdf::Scrypt(kdf), encryption: Cipher::Aes256Cbc { iv: random()? } })
}

/// Generates a new key.
pub fn draw() -> Result<SecretKey, KeyFileError> {
    Ok(SecretKey::from_bytes(&Zeroizing::new(random()?)))
}

/// Returns random bytes from the operating system.
pub(crate) fn random<const N: usize>() -> Result<[u8; N], KeyFileError> {
    super::random_bytes().map_err(|_| KeyFileError::NoRandomness)
}

/// Returns whether the key in a file is encrypted.
pub fn is_encrypted(path: &Path) -> Result<bool, KeyFileError> {
    Ok(read_secret(path)?.contains(BEGIN_ENCRYPTED))
}

/// Returns the sorted names of the `.key` files in a folder.
pub fn names(folder: &Path) -> Result<Vec<String>, KeyFileError> {
    let entries =
        unless_missing(fs::read_dir(folder)).map_err(file_error(folder))?.into_iter().flatten();
    let names = entries.filter_map(|entry| entry.ok()?.file_name().into_string().ok());
    let is_key =
        |name: &String| Path::new(name).extension().is_some_and(|extension| extension == "key");
    let mut names: Vec<String> = names.filter(is_key).collect();
    names.sort();
    Ok(names)
}

/// Reads and trims a secret. Fails if other users can read the file.
pub fn read_secret(path: &Path) -> Result<Zeroizing<String>, KeyFileError> {
    let text = read_text(path, is_exposed)?;
    Ok(Zeroizing::new(text.trim().to_owned()))
}

fn read_text(
    path: &Path,
    is_exposed: impl FnOnce(&fs::Metadata) -> bool,
) -> Result<Zeroizing<String>, KeyFileError> {
    let file = File::open(path).map_err(file_error(path))?;
    if is_exposed(&file.metadata().map_err(file_error(path))?) {
        return Err(KeyFileError::Exposed { path: path.to_owned() });
    }

    let mut text = Zeroizing::new(String::new());
    match file.take(FILE_BYTES_MAX).read_to_string(&mut text) {
        Err(error) if error.kind() == io::ErrorKind::InvalidData => {
            let message = "it is not UTF-8 text; restore it from a backup, or remove it \
                           if it can be created again, as a token can";
            Err(file_error(path)(io::Error::new(error.kind(), message)))
        }
        read => read.map(|_| text).map_err(file_error(path)),
    }
}

fn is_exposed(metadata: &fs::Metadata) -> bool {
    metadata.permissions().mode() & 0o077 != 0
}

/// Writes a file atomically and durably.
pub fn write(path: &Path, bytes: &[u8], mode: u32) -> Result<(), KeyFileError> {
    atomic_file::replace_as(path, bytes, mode).map_err(file_error(path))
}

/// Writes a key to a new file, for storage outside the data folder. Never overwrites.
pub fn write_new(path: &Path, text: &str) -> Result<(), KeyFileError> {
    let created = File::options().write(true).create_new(true).mode(0o600).open(path);
    let mut file = created.map_err(|source| match source.kind() {
        io::ErrorKind::AlreadyExists => KeyFileError::Exists { path: path.to_owned() },
        _ => KeyFileError::File { path: path.to_owned(), source },
    })?;
    file.write_all(text.as_bytes()).and_then(|()| file.sync_all()).map_err(file_error(path))
}

fn file_error(path: &Path) -> impl FnOnce(io::Error) -> KeyFileError {
    move |source| KeyFileError::File { path: path.to_owned(), source }
}

#[cfg(test)]
mod tests;
