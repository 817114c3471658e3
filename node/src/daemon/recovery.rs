//! `delad recovery`: creates recovery keys, and uses them to replace an agency's lost or stolen
//! keys.
//!
//! A recovery draft is passed between machines manually. The node's operator begins the recovery,
//! which creates the new keys. The holders of the recovery keys then sign the draft, and the
//! operator finishes the recovery.
//!
//! Invariants: secret keys never leave the machine that created them, and a draft contains only
//! public data. The data folder changes atomically once there are enough signatures, and the
//! replaced statements are kept next to the new ones. The replaced keys are deleted.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::{fs, io};

use clap::Subcommand;
use data_encoding::{BASE64, HEXLOWER_PERMISSIVE as HEX};
use dela_core::config::{Config, Flags};
use dela_core::identity;
use dela_core::identity::key_check::RECOVERY as FOLDER;
use dela_core::identity::key_file::{FileSet, KeyFileError, Passphrase, is_at_a_terminal};
use dela_core::identity::{AGENCY_KEY, INCEPTION, Identity, IdentityError, NEXT_KEY, key_file};
use dela_os::clock::now;
use dela_os::{atomic_file, data_folder};
use dela_protocol::agency::{Agency, AgencyError, Keys, RecoveryDraft, RecoveryError};
use dela_store::StoreError;
use serde::Deserialize;

use super::keys::statements;
use super::terminal;

/// A step of a recovery.
#[derive(Debug, Subcommand)]
pub(super) enum RecoveryCommand {
    /// Create a recovery key and print its public key
    ///
    /// Run this on the key holder's own machine; it needs no node or data folder. The agency then
    /// registers the public key with `dela federation rotate`. The key file is encrypted with
    /// the passphrase from `--passphrase-file` or, on a terminal, from a prompt.
    Key {
        /// The file to write the key to; it must not exist
        file: PathBuf,
    },
    /// Start a recovery: create new agency keys and a draft for the key holders to sign
    ///
    /// Run this with the data folder that the agency will use from now on, which may be empty. The
    /// node must be stopped.
    Begin {
        /// The file to write the draft to; it must not exist
        draft: PathBuf,
        /// Read the agency's key statements (its signed key history) from this file instead of the
        /// data folder; can be repeated
        ///
        /// Use `inception.cose` and every `rotation-N.cose` from a backup, or the output of `dela
        /// agencies AGENCY --json` on any node.
        #[arg(long, value_name = "FILE")]
        statements: Vec<PathBuf>,
        /// Undo a thief's key changes: keep only the key statements before this number
        ///
        /// Each change of the agency's keys is recorded in a signed key statement. They are
        /// numbered from 0, as `delad keys` lists them. If someone has changed the keys with stolen
        /// ones, give the number of the first statement that is not yours: `--before 2` keeps
        /// statements 0 and 1. Without this flag, all statements are kept.
        #[arg(long, value_name = "NUMBER")]
        before: Option<usize>,
    },
    /// Show a recovery draft and sign it with a recovery key
    ///
    /// Run this on the key holder's own machine.
    Sign {
        /// The draft from `delad recovery begin`; the signature is added to this file
        draft: PathBuf,
        /// Sign with the recovery key in this file
        #[arg(long, value_name = "FILE")]
        key: PathBuf,
        /// Sign without prompting for confirmation
        #[arg(long)]
        yes: bool,
    },
    /// Finish a recovery: install the new keys once enough key holders have signed
    ///
    /// Use the same data folder as for `delad recovery begin`. The node must be stopped.
    Finish {
        /// The signed drafts: one from each key holder, or one that they have all signed
        #[arg(required = true)]
        drafts: Vec<PathBuf>,
    },
}

/// Why a step of a recovery failed.
#[derive(Debug, thiserror::Error)]
pub(super) enum RecoverError {
    /// The agency's identity cannot be read.
    #[error(transparent)]
    Identity(#[from] IdentityError),
    /// A key file or a passphrase is unusable.
    #[error(transparent)]
    Key(#[from] KeyFileError),
    /// The data folder cannot be locked.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// A file cannot be read or written.
    #[error("{path}: {source}")]
    File {
        /// The file.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// The recovery is invalid or incomplete.
    #[error("{0}; nothing was changed")]
    Recovery(#[from] RecoveryError),
    /// A file is not a valid draft.
    #[error("{path} is not a valid recovery draft: {what}")]
    Draft {
        /// The file.
        path: PathBuf,
        /// The reason.
        what: String,
    },
    /// There are no key statements to continue from.
    #[error(
        "there are no key statements in {0}: pass them with --statements; `dela agencies AGENCY \
         --json` prints them on any node"
    )]
    NoStatements(PathBuf),
    /// The key statements do not form one agency's history.
    #[error("the key statements must belong to one agency and include its inception: {0}")]
    Statements(AgencyError),
    /// The number in `--before` is 0, or beyond the last statement.
    #[error(
        "--before {number} is out of range: there are {count} statements, and the first, number \
         0, cannot be discarded"
    )]
    Before {
        /// The given number.
        number: usize,
        /// The number of statements.
        count: usize,
    },
    /// The data folder belongs to another agency.
    #[error(
        "the data folder {folder} belongs to another agency, {agency}: choose another with --data"
    )]
    OtherAgency {
        /// The folder.
        folder: PathBuf,
        /// The agency that is in it.
        agency: dela_protocol::id::AgencyId,
    },
    /// The draft was begun with another data folder.
    #[error(
        "{0} does not contain the new keys for this draft: use the data folder in which `delad \
         recovery begin` was run"
    )]
    OtherKeys(PathBuf),
    /// The data folder has key statements that take precedence over this recovery.
    #[error(
        "{0} already contains key statements that take precedence over this recovery on all \
         nodes; nothing was changed. Run `delad keys` to see them"
    )]
    NotPreferred(PathBuf),
    /// No key holder has signed the draft.
    #[error(
        "the draft has no signatures, and needs {needed}; nothing was changed. Each key holder \
         signs it with `delad recovery sign DRAFT --key FILE`"
    )]
    Unsigned {
        /// The number of signatures that it needs.
        needed: usize,
    },
    /// The key holder did not confirm.
    #[error("the draft was not signed: type yes at the prompt, or pass --yes")]
    NotAgreed,
}

/// The prefix of a draft in text form.
const PREFIX: &str = "dela-recovery:";

/// The line width of a draft in text form.
const LINE_CHARS: usize = 76;

/// The longest file that is read as a draft or as statements.
const FILE_BYTES_MAX: u64 = 4 * 1024 * 1024;

/// Runs the subcommand, and returns the text to print.
pub(super) fn run(
    config: &Config,
    flags: &Flags,
    what: &RecoveryCommand,
) -> Result<String, RecoverError> {
    // A recovery key's passphrase comes only from the flag, never from a local node's settings.
    let holder_passphrase = flags.passphrase_file.as_deref();
    match what {
        RecoveryCommand::Key { file } => create_recovery_key(file, holder_passphrase),
        RecoveryCommand::Begin { draft, statements, before } => {
            begin(config, draft, statements, *before)
        }
        RecoveryCommand::Sign { draft, key, yes } => {
            sign(draft, key, holder_passphrase, (!yes).then_some(prompt_to_sign))
        }
        RecoveryCommand::Finish { drafts } => finish(config, drafts),
    }
}

/// Writes a new recovery key to `file`, and returns its public key as the text to print.
fn create_recovery_key(
    file: &Path,
    passphrase_file: Option<&Path>,
) -> Result<String, RecoverError> {
    if file.exists() {
        return Err(KeyFileError::Exists { path: file.to_owned() }.into());
    }
    let passphrase = match passphrase_file {
        Some(file) => Some(Passphrase::read(file)?),
        None if is_at_a_terminal() => {
            Passphrase::ask_for_new("Passphrase for the recovery key (empty for none): ")?
        }
        None => None,
    };
    let key = key_file::draw()?;
    key_file::write_new(file, &key_file::to_pem(&key, passphrase.as_ref())?)?;
    Ok(format!("{}\n", key.public()))
}

fn begin(
    config: &Config,
    draft_file: &Path,
    files: &[PathBuf],
    before: Option<usize>,
) -> Result<String, RecoverError> {
    let folder = &config.data;
    if draft_file.exists() {
        return Err(KeyFileError::Exists { path: draft_file.to_owned() }.into());
    }

    let (agency, name) = read_agency(folder, files)?;
    let count = agency.statements().len();
    let number = before.unwrap_or(count);
    let kept_statements =
        agency.statements().get(..number).filter(|kept_statements| !kept_statements.is_empty());
    let kept_statements = kept_statements.ok_or(RecoverError::Before { number, count })?.to_vec();
    let agency = Agency::open(kept_statements).map_err(RecoverError::Statements)?;

    let _lock = dela_store::hold(&folder.join(data_folder::STORE))?;
    ensure_same_agency(folder, &agency)?;
    let passphrase = Passphrase::of_folder(folder, config.passphrase_file.as_deref())?;
    let new_keys_folder = folder.join(FOLDER);
    fs::create_dir_all(&new_keys_folder).map_err(file_error(&new_keys_folder))?;
    // A second `begin` reuses the keys, so that an earlier draft can still be finished.
    let key = key_file::read_or_create(&new_keys_folder.join(AGENCY_KEY), passphrase.as_ref())?;
    let next_key = key_file::read_or_create(&new_keys_folder.join(NEXT_KEY), passphrase.as_ref())?;

    let new_keys = Keys {
        key: key.public(),
        next_key_commitment: next_key.public().commitment(),
        issued_at: now(),
        ..agency.current().clone()
    };
    let name = name.or_else(|| config.agency.clone()).unwrap_or_default();
    let draft = RecoveryDraft::begin(agency, name, new_keys)?;
    key_file::write_new(draft_file, &to_text(&draft))?;

    Ok(format!(
        "{}\nSend {} to {} of the key holders. Each of them signs it with\n\n    delad recovery \
         sign DRAFT --key FILE\n\nand sends it back. Then run: delad recovery finish DRAFT …\n",
        describe_draft(&draft),
        draft_file.display(),
        draft.needed()
    ))
}

/// Adds a recovery key's signature to a draft. `confirm` prompts with the draft's description.
fn sign(
    draft_file: &Path,
    key_path: &Path,
    passphrase_file: Option<&Path>,
    confirm: Option<fn(&str) -> bool>,
) -> Result<String, RecoverError> {
    let mut draft = read_draft(draft_file)?;
    let text = describe_draft(&draft);

    let passphrase = match passphrase_file {
        Some(file) => Some(Passphrase::read(file)?),
        None if key_file::is_encrypted(key_path)? => {
            Some(Passphrase::ask_for(key_path, "Passphrase for the recovery key: ")?)
        }
        None => None,
    };
    let key = key_file::read(key_path, passphrase.as_ref())?;

    draft.sign(&key)?;
    if confirm.is_some_and(|prompt_to_sign| !prompt_to_sign(&text)) {
        return Err(RecoverError::NotAgreed);
    }
    atomic_file::replace(draft_file, to_text(&draft).as_bytes()).map_err(file_error(draft_file))?;

    let signed = draft.signers().count();
    let missing = draft.needed().saturating_sub(signed);
    // A prompt has already shown the description.
    let unshown_description = if confirm.is_none() { text } else { String::new() };
    Ok(format!(
        "{unshown_description}signed with {}: the draft has {signed} of {} signatures, {}\nSend {} back.\n",
        key.public(),
        draft.needed(),
        if missing == 0 {
            "which is enough.".to_owned()
        } else {
            format!("and needs {missing} more.")
        },
        draft_file.display()
    ))
}

/// Joins the signed copies of a draft, and installs the recovered identity in the data folder.
fn finish(config: &Config, files: &[PathBuf]) -> Result<String, RecoverError> {
    let folder = &config.data;
    let mut draft: Option<RecoveryDraft> = None;
    for file in files {
        let copy = read_draft(file)?;
        match &mut draft {
            Some(draft) => draft.join(copy)?,
            None => draft = Some(copy),
        }
    }
    let draft = draft.ok_or_else(|| RecoverError::NoStatements(folder.clone()))?;

    if draft.signers().next().is_none() {
        return Err(RecoverError::Unsigned { needed: draft.needed() });
    }
    let agency = draft.finish()?;

    // The lock fails if a node is running, and keeps one from starting.
    let _lock = dela_store::hold(&folder.join(data_folder::STORE))?;
    // A crash may have interrupted an earlier replacement of the keys.
    key_file::finish(folder)?;
    ensure_same_agency(folder, &agency)?;
    // All nodes follow the preferred chain of statements, so the new one must beat the present one.
    if Identity::exists(folder) && agency.preferred(&identity::stated(folder)?).is_le() {
        return Err(RecoverError::NotPreferred(folder.clone()));
    }

    if !Identity::exists(folder) {
        let marker = folder.join(data_folder::RECOVERED);
        atomic_file::replace(&marker, b"").map_err(file_error(&marker))?;
    }
    install(config, &draft, &agency)?;

    Ok(format!(
        "agency {} now uses key number {}: {}\nStart the node with a peer that holds the agency's \
         catalogue. The node announces the new key, and\ncan publish again once it has fetched \
         the catalogue. If a thief has published in the meantime,\nthe catalogue cannot be \
         fetched: start once with --reset-catalogue, and import it again.\nThen back up the data \
         folder.\n",
        agency.id(),
        agency.key_index(),
        agency.current().key
    ))
}

/// Installs the new keys and statements in the data folder, atomically.
fn install(config: &Config, draft: &RecoveryDraft, agency: &Agency) -> Result<(), RecoverError> {
    let folder = &config.data;
    let new_keys_folder = folder.join(FOLDER);
    let wrong_folder = || RecoverError::OtherKeys(folder.clone());
    if ![AGENCY_KEY, NEXT_KEY].iter().all(|name| new_keys_folder.join(name).exists()) {
        return Err(wrong_folder());
    }

    let passphrase = Passphrase::of_folder(&new_keys_folder, config.passphrase_file.as_deref())?;
    let read = |name| key_file::read(&new_keys_folder.join(name), passphrase.as_ref());
    let key = read(AGENCY_KEY)?;
    let next_key = read(NEXT_KEY)?;
    let matches_draft = key.public() == draft.keys().key
        && next_key.public().commitment() == draft.keys().next_key_commitment;
    if !matches_draft {
        return Err(wrong_folder());
    }

    let mut files = FileSet::default();
    for (name, key) in [(AGENCY_KEY, &key), (NEXT_KEY, &next_key)] {
        files.add_secret(name, key_file::to_text(key, passphrase.as_ref())?.as_bytes());
    }
    for (number, statement) in agency.statements().iter().enumerate() {
        let name = if number == 0 { INCEPTION.to_owned() } else { identity::rotation_name(number) };
        // A new file with the inception would make the folder look like a copy.
        if number > 0 || !fs::read(folder.join(&name)).is_ok_and(|stored| stored == *statement) {
            files.add(&name, statement);
        }
    }

    // The statements that the recovery discards are removed.
    let later_names = (agency.statements().len()..).map(identity::rotation_name);
    for name in later_names.take_while(|name| folder.join(name).exists()) {
        files.remove(&name);
    }
    if folder.join(identity::COMING_KEY).exists() {
        files.remove(identity::COMING_KEY);
    }

    files.keeping_what_they_replace(folder)?.put(folder)?;
    // The keys are installed, so these copies are no longer needed.
    fs::remove_dir_all(&new_keys_folder).map_err(file_error(&new_keys_folder))
}

/// Describes a draft for the key holders who are to sign it.
fn describe_draft(draft: &RecoveryDraft) -> String {
    let agency = draft.agency();
    let keys = draft.keys();
    let mut text = format!("Recovery of agency {}\n", agency.id());
    if !draft.name().is_empty() {
        // The name is untrusted, and is printed to a terminal.
        let name: String =
            draft.name().chars().filter(|character| !character.is_control()).take(200).collect();
        let _ = writeln!(text, "name, according to the draft: \"{name}\"");
    }

    let _ = writeln!(text, "new key: {}", keys.key);
    let _ = writeln!(text, "key number: {}, drafted {}", draft.key_index(), keys.issued_at);

    let current = agency.current();
    let changes_recovery_keys = current.recovery_threshold != keys.recovery_threshold
        || current.recovery_keys != keys.recovery_keys;
    if changes_recovery_keys {
        let count = keys.recovery_keys.len();
        let _ = writeln!(
            text,
            "the recovery keys CHANGE to {} of these {count}:",
            keys.recovery_threshold
        );
        for key in &keys.recovery_keys {
            let _ = writeln!(text, "  {key}");
        }
    }

    text.push_str("Key history before this recovery:\n");
    text.push_str(&statements(agency));
    let signed = draft.signers().count();
    let _ = writeln!(text, "{signed} of {} required key holders have signed", draft.needed());
    text
}

/// Shows the draft's description, and prompts for confirmation.
#[expect(clippy::print_stderr, reason = "the prompt goes to stderr without a terminal")]
fn prompt_to_sign(text: &str) -> bool {
    let question = format!(
        "{text}\nIs this the right agency, and have its staff confirmed to you that this is their \
         new key?\n"
    );
    let Some(reply) = terminal::prompt(&format!("{question}Type yes to sign: ")) else {
        eprint!("{question}");
        return false;
    };
    reply.trim() == "yes"
}

/// Reads the agency from the key statements in `files`, or else in the data folder. Also returns
/// its name, if a file has it.
fn read_agency(folder: &Path, files: &[PathBuf]) -> Result<(Agency, Option<String>), RecoverError> {
    if files.is_empty() {
        if !Identity::exists(folder) {
            return Err(RecoverError::NoStatements(folder.to_owned()));
        }
        return Ok((identity::stated(folder)?, None));
    }

    let mut signed_statements = Vec::new();
    let mut name = None;
    for path in files {
        let bytes = read(path)?;
        if let Ok(agency) = serde_json::from_slice::<AgencyResponse>(&bytes) {
            let statements = agency.keys.statements.iter();
            signed_statements.extend(statements.filter_map(|hex| HEX.decode(hex.as_bytes()).ok()));
            name = Some(agency.name);
        } else {
            signed_statements.push(bytes);
        }
    }
    Ok((order_statements(signed_statements)?, name))
}

/// The fields of `dela agencies AGENCY --json` that a recovery needs.
#[derive(Debug, Deserialize)]
struct AgencyResponse {
    name: String,
    keys: AgencyKeysResponse,
}

#[derive(Debug, Deserialize)]
struct AgencyKeysResponse {
    statements: Vec<String>,
}

/// Builds the agency from key statements in any order.
fn order_statements(mut unplaced: Vec<Vec<u8>>) -> Result<Agency, RecoverError> {
    unplaced.sort();
    unplaced.dedup();

    // Only the inception statement can open an agency on its own.
    let open = |statement| Agency::open(vec![statement]);
    let mut agency = take_first_accepted(&mut unplaced, AgencyError::NoInception, open)?;

    // Each round appends the statement that follows the chain so far.
    while !unplaced.is_empty() {
        let follow = |statement| agency.follow(statement);
        take_first_accepted(&mut unplaced, AgencyError::OutOfPlace, follow)?;
    }
    Ok(agency)
}

/// Removes the first statement that `accept` succeeds with. Otherwise it fails with the last error, or
/// with `if_empty` if there are no statements.
fn take_first_accepted<T>(
    statements: &mut Vec<Vec<u8>>,
    if_empty: AgencyError,
    mut accept: impl FnMut(Vec<u8>) -> Result<T, AgencyError>,
) -> Result<T, RecoverError> {
    let mut last_error = if_empty;
    for (index, statement) in statements.iter().enumerate() {
        match accept(statement.clone()) {
            Ok(accepted) => {
                statements.swap_remove(index);
                return Ok(accepted);
            }
            Err(error) => last_error = error,
        }
    }
    Err(RecoverError::Statements(last_error))
}

fn ensure_same_agency(folder: &Path, agency: &Agency) -> Result<(), RecoverError> {
    if !Identity::exists(folder) {
        return Ok(());
    }
    let there = identity::stated(folder)?.id();
    if there == agency.id() {
        return Ok(());
    }
    Err(RecoverError::OtherAgency { folder: folder.to_owned(), agency: there })
}

fn to_text(draft: &RecoveryDraft) -> String {
    let mut text = PREFIX.to_owned();
    for (index, character) in BASE64.encode(&draft.encode()).chars().enumerate() {
        if index % LINE_CHARS == 0 {
            text.push('\n');
        }
        text.push(character);
    }
    text.push('\n');
    text
}

fn read_draft(path: &Path) -> Result<RecoveryDraft, RecoverError> {
    let invalid = |what: String| RecoverError::Draft { path: path.to_owned(), what };
    let text = String::from_utf8(read(path)?).map_err(|error| invalid(error.to_string()))?;
    let text: String = text.split_whitespace().collect();
    let bytes = text.strip_prefix(PREFIX).and_then(|base64| BASE64.decode(base64.as_bytes()).ok());
    let bytes =
        bytes.ok_or_else(|| invalid(format!("it does not start with {PREFIX} or is truncated")))?;
    RecoveryDraft::decode(&bytes).map_err(|error| invalid(error.to_string()))
}

fn read(path: &Path) -> Result<Vec<u8>, RecoverError> {
    atomic_file::read_prefix(path, FILE_BYTES_MAX).map_err(file_error(path))
}

fn file_error(path: &Path) -> impl FnOnce(io::Error) -> RecoverError {
    move |source| RecoverError::File { path: path.to_owned(), source }
}

#[cfg(test)]
mod tests;
