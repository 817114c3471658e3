//! Offline subcommands, which need no running node: `init`, `card`, `found`, `join`, `went-back`,
//! `compact` and `man`.

use std::path::{Path, PathBuf};
use std::{fs, io};

use dela_core::config::Config;
use dela_core::federation::council;
use dela_core::identity::key_file::KeyFileError;
use dela_core::identity::{Identity, IdentityError};
use dela_core::membership;
use dela_core::membership::{CurrentFederation, Invitation, Membership, MembershipError, moving};
use dela_os::clock::now;
use dela_os::data_folder;
use dela_os::data_folder::twin::Provenance;
use dela_protocol::api::NewFederation;
use dela_protocol::federation::card::CardError;
use dela_protocol::id::FederationId;
use dela_protocol::record::Position;
use dela_store::{SledStore, StoreError};

use super::FoundArgs;
use crate::node;
use crate::node::{council_keys, high_water, open_identity};

/// Why an offline subcommand failed.
#[derive(Debug, thiserror::Error)]
pub(super) enum CommandError {
    /// The agency's identity cannot be loaded.
    #[error(transparent)]
    Identity(#[from] IdentityError),
    /// A key file or a passphrase is unusable.
    #[error(transparent)]
    Key(#[from] KeyFileError),
    /// The data folder has no agency.
    #[error("there is no agency in {0} yet: start delad or run `delad init` to create one")]
    NoAgency(PathBuf),
    /// The store failed.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The federation cannot be founded or joined.
    #[error(transparent)]
    Belonging(#[from] MembershipError),
    /// A node is running on the data folder.
    #[error(
        "a node is running on this data folder: stop it, or use `dela federation join` or `dela \
         federation found`"
    )]
    Running,
    /// A node is running on the data folder, and the command has no online form.
    #[error("a node is running on this data folder: stop it, and repeat the command")]
    NotStopped,
    /// The agency's card cannot be signed.
    #[error(transparent)]
    Card(#[from] CardError),
    /// A file does not contain a valid card.
    #[error("{path}: {source}")]
    CardFile {
        /// The file.
        path: PathBuf,
        /// The reason.
        source: MembershipError,
    },
    /// A file cannot be read or written.
    #[error("{path}: {source}")]
    File {
        /// The file.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// The agency has no name, which a card needs.
    #[error("the agency has no name: set it in the web UI, with --agency, or in delad.toml")]
    NoName,
}

/// Creates the agency unless it exists, and returns the text to print.
pub(super) fn init(config: &Config) -> Result<String, CommandError> {
    let _lock = lock_data_folder(config)?;
    let identity = load_identity(config)?;
    let agency = identity.agency.id();
    Ok(if identity.is_new {
        node::new_agency_message(&agency, &config.data)
    } else {
        format!("{} already contains agency {agency}\n", config.data.display())
    })
}

/// Writes the man pages of a command and its subcommands, and returns the text to print.
pub(super) fn manual(command: clap::Command, folder: &Path) -> Result<String, CommandError> {
    clap_mangen::generate_to(command, folder).map_err(file_error(folder))?;
    Ok(format!("wrote the man pages to {}\n", folder.display()))
}

/// Returns the agency's card for founding a federation, as text.
pub(super) fn card(config: &Config) -> Result<String, CommandError> {
    let card = load_council_keys(config)?.card(FederationId::ANY, now())?;
    Ok(format!("{}\n", membership::card_to_text(&card)))
}

/// Founds a federation, and returns its id with instructions for the other founders.
pub(super) fn found(config: &Config, args: &FoundArgs) -> Result<String, CommandError> {
    moving::demand_unset(config.federation.as_deref(), None)?;
    let _lock = lock_data_folder(config)?;
    let keys = load_council_keys(config)?;

    let cards = args.cards.iter().map(|path| read_card(path)).collect::<Result<Vec<_>, _>>()?;
    let home = keys.found(
        &NewFederation {
            name: args.name.clone(),
            purpose: args.purpose.clone(),
            admit: args.admit,
            revoke: args.revoke,
            amend: args.amend,
            members_only: args.members_only,
            cards,
        },
        now(),
    )?;
    // This only schedules the move, which happens at the node's next start.
    moving::ask(&config.data, config.federation.as_deref(), &home)?;

    let federation = home.federation;
    // This agency is a founder too.
    let founders = args.cards.len() + 1;
    let instructions =
        if founders > 1 { signing_instructions(&federation, founders) } else { String::new() };
    Ok(format!("{federation}\n{instructions}"))
}

/// Schedules a move to the federation in an invitation, and returns the text to print.
pub(super) fn join(config: &Config, invitation: &str) -> Result<String, CommandError> {
    let text = match invitation {
        "-" => io::read_to_string(io::stdin()).map_err(file_error(Path::new("stdin")))?,
        text => text.to_owned(),
    };
    let invitation = Invitation::parse(&text)?;

    let _lock = lock_data_folder(config)?;
    let has_only_keys = Identity::exists(&config.data)
        && !high_water(config).exists()
        && CurrentFederation::of(&config.data)?.is_none();
    moving::ask(&config.data, config.federation.as_deref(), &invitation.home)?;

    let Invitation { name, home } = invitation;
    let name = if name.is_empty() { home.federation.to_string() } else { name };
    if has_only_keys {
        return Ok(format!(
            "the data folder has the agency's keys but not its data\nstart the node to fetch the \
             catalogue and files from the other nodes of {name}\nthen run `dela status` and `dela \
             doctor` to see the progress\n"
        ));
    }
    Ok(format!(
        "start the node to move it to {name} and apply for membership\nthen run `dela federation` \
         to see the status of the application\n"
    ))
}

/// Sets the flag that the data folder has gone back in time, and returns the text to print.
pub(super) fn went_back(config: &Config) -> Result<String, CommandError> {
    if !Identity::exists(&config.data) {
        return Err(CommandError::NoAgency(config.data.clone()));
    }
    let _lock = lock_data_folder(config).map_err(|error| match error {
        CommandError::Running => CommandError::NotStopped,
        other => other,
    })?;
    data_folder::went_back::set(&config.data, None).map_err(file_error(&config.data))?;
    data_folder::went_back::withhold_files(&config.data, true).map_err(file_error(&config.data))?;
    // A machine that was started from a snapshot may run beside the original.
    if Provenance::read(&config.data).map_err(file_error(&config.data))? == Provenance::Original {
        Provenance::Copy.write(&config.data).map_err(file_error(&config.data))?;
    }
    Ok("files, jobs and sources now wait, and named tokens are disabled\nstart the node, and run `dela \
        doctor` to see what to check\nif the node has run since the snapshot, a job may already have \
        published: see `dela job log`\n"
        .to_owned())
}

/// Compacts the store, and reports how much space that freed.
pub(super) fn compact(config: &Config) -> Result<String, CommandError> {
    const MEGABYTE: u64 = 1_000_000;
    let compacted = match dela_store::compact(&config.data.join(data_folder::STORE)) {
        Err(StoreError::InUse { .. }) => return Err(CommandError::NotStopped),
        result => result?,
    };
    let [before, now] = [compacted.before, compacted.now].map(|bytes| bytes.div_ceil(MEGABYTE));
    if now == before {
        return Ok(format!("the store uses {now} MB; there is no space to free\n"));
    }
    Ok(format!("compacted the store from {before} MB to {now} MB\n"))
}

fn file_error(path: &Path) -> impl FnOnce(io::Error) -> CommandError {
    move |source| CommandError::File { path: path.to_owned(), source }
}

fn store_error(error: StoreError) -> CommandError {
    match error {
        StoreError::InUse { .. } => CommandError::Running,
        other => other.into(),
    }
}

/// Locks the data folder. Fails if a node is running on it.
fn lock_data_folder(config: &Config) -> Result<dela_store::Hold, CommandError> {
    fs::create_dir_all(&config.data).map_err(file_error(&config.data))?;
    dela_store::hold(&config.data.join(data_folder::STORE)).map_err(store_error)
}

fn signing_instructions(federation: &Membership, founders: usize) -> String {
    format!(
        "\nThe federation is founded once all {founders} founders have signed its charter. This \
         node has signed.\nStart it, and ask the other founders to start their nodes with\n\n    \
         delad --federation {federation} --peer ADDRESS-OF-THIS-NODE\n\nThey can then read the \
         charter with `dela federation` and sign it with `dela federation vote charter`.\n"
    )
}

fn load_council_keys(config: &Config) -> Result<council::Keys, CommandError> {
    if config.details().card().name.is_none() {
        return Err(CommandError::NoName);
    }
    Ok(council_keys(config, &load_identity(config)?))
}

fn load_identity(config: &Config) -> Result<Identity, CommandError> {
    let mark = SledStore::begin(&high_water(config), Identity::exists(&config.data))?;
    let has_published = mark.published > Position::START;
    Ok(open_identity(config, has_published)?)
}

/// Reads a card as text. It is validated here, so that an error can name its file.
fn read_card(path: &Path) -> Result<String, CommandError> {
    let text = fs::read_to_string(path).map_err(file_error(path))?;
    membership::card_from_text(&text)
        .map_err(|source| CommandError::CardFile { path: path.to_owned(), source })?;
    Ok(text)
}
