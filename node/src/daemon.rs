//! The `delad` command line: parses the arguments, loads the settings, runs a subcommand or the
//! node, and returns the exit code. It also handles signals, settings reloads and restarts.
//!
//! The testnet runs the same command in its own processes.

use std::ffi::OsString;
use std::io::{self, IsTerminal as _, Write as _};
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, Instant};

use clap::{CommandFactory as _, Parser, Subcommand};
use clap_complete::Shell;
use dela_core::config::{Flags, FullConfig};
use dela_core::driver::ExitReason;
use dela_core::identity::Identity;
use dela_core::membership::{CurrentFederation, MembershipError};
use dela_core::ops::health::DataFolder;
use dela_core::{config, telemetry};
use dela_os::data_folder;
use dela_os::subprocess::Program;
use rustix::process::{Resource, Rlimit, geteuid, getrlimit, setrlimit};
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio_util::sync::CancellationToken;

use crate::node;
use crate::node::{Beginning, Handover, Node, StartError};
use crate::systemd::Supervisor;

mod backup;
mod host;
mod keys;
mod offline_commands;
mod recovery;
mod sign_in_link;
mod terminal;

use backup::{BackupArgs, RestoreArgs};
use host::HostCommand;
use keys::KeysCommand;
use recovery::RecoveryCommand;

/// Run a node of Dela, the federated open-data catalogue
///
/// Without a command, starts the node. It publishes your agency's datasets, replicates the
/// catalogues of the other agencies in its federation, and serves the web UI and the HTTP API. The
/// first start creates the agency's keys in the data folder. Use `dela` to work with a running
/// node.
///
/// Flags override `DELA_*` environment variables, which override the settings file.
#[derive(Debug, Parser)]
#[command(name = "delad", version = dela_os::VERSION)]
struct Arguments {
    #[command(flatten)]
    flags: Flags,
    /// Read the settings from this file
    ///
    /// The default is `delad.toml` in the data folder. If no data folder is given and
    /// `/etc/dela/delad.toml` exists, that file is used instead.
    #[arg(long, global = true, value_name = "FILE")]
    config: Option<PathBuf>,
    /// Allow publishing again after a restore or data loss, without waiting for other nodes
    ///
    /// A node that may be missing some of your agency's records refuses to publish until other
    /// nodes have returned them or confirmed that none is missing (`dela status` shows `recovering`
    /// or `confirming`). If those nodes are permanently gone, start the node once with this flag.
    /// Later starts then need no peer, until one has responded again.
    ///
    /// Your catalogue then consists of the records that this node has, including those of a
    /// restored backup. It replaces the version on other nodes, so any other records are lost, and
    /// their uploaded files move to the trash. The flag has no effect if the node is not waiting.
    #[arg(long = "reset-catalogue", alias = "begin-anew")]
    begin_anew: bool,
    /// Refuse to start if the data folder contains no agency
    ///
    /// This prevents the node from creating a new agency by mistake when its disk is not mounted.
    #[arg(long)]
    expect_agency: bool,
    #[command(subcommand)]
    command: Option<Command>,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Create the agency and its keys in the data folder, without starting the node
    ///
    /// Does nothing if the folder already contains an agency. The first start also creates the
    /// agency, unless `--expect-agency` is given.
    Init,
    /// Print a one-time link for signing in to the web UI
    ///
    /// The link signs in one person with all permissions. It works once, within 72 hours. The node
    /// may be running or stopped.
    SignInLink,
    /// Print the effective settings in TOML, the format of the settings file
    Config {
        /// Validate the settings instead of printing them; exit with status 2 if they are invalid
        #[arg(long)]
        check: bool,
    },
    /// Print your agency card (its name and public keys), for founding a federation with others
    ///
    /// Send the card to the founder who runs `delad found`. Creates the agency if the data folder
    /// has none. To join an existing federation you need no card: use `delad join`.
    Card,
    /// Create a new federation from the agency cards of its founders, and print its id
    ///
    /// The founders become its first members and each gets a seat on its council. The other
    /// founders sign the charter by starting their nodes with `--federation ID` and running `dela
    /// federation vote charter`. The node must be stopped; for a running node, use `dela federation
    /// found`.
    Found(FoundArgs),
    /// Join a federation with an invitation, the next time the node starts
    ///
    /// The node leaves its current federation, if it has one, and applies for membership.
    /// Everything that your agency has published moves with it. The node must be stopped; for a
    /// running node, use `dela federation join`.
    Join(JoinArgs),
    /// Show the agency's keys, or encrypt or decrypt the key files
    ///
    /// Without a subcommand, lists the key files with their public keys, the history of key
    /// changes, and the recovery keys. Secret keys are never printed.
    Keys {
        #[command(subcommand)]
        what: Option<KeysCommand>,
    },
    Backup(BackupArgs),
    Restore(RestoreArgs),
    /// Tell a stopped node that its machine has returned to a snapshot
    ///
    /// As after a restore, jobs and sources then wait for `dela resume`, and named tokens are
    /// disabled. A node notices a snapshot by itself only if a peer has newer records of the agency.
    /// Run this before the node starts, because an overdue job runs at once.
    WentBack,
    /// Compact the store (the node's database) to free unused disk space
    ///
    /// The node must be stopped. The new store is written next to the old one, so no data is lost
    /// if the command is interrupted.
    Compact,
    /// Create recovery keys, or use them to recover an agency whose keys are lost or stolen
    ///
    /// Create the keys in advance with `key`. A recovery has three steps: `begin` writes a draft,
    /// the holders of the recovery keys `sign` it, and `finish` installs the agency's new keys.
    Recovery {
        #[command(subcommand)]
        what: RecoveryCommand,
    },
    /// Steps of `dela-add-agency` and `dela-agency`, which may change in any release
    #[command(hide = true)]
    Host {
        #[command(subcommand)]
        what: HostCommand,
    },
    /// Write the man pages for delad to a folder
    Man {
        /// The folder to write the man pages to
        #[arg(value_name = "DIR")]
        folder: PathBuf,
    },
    /// Print a tab-completion script for a shell
    Completions {
        /// The shell to generate the script for
        shell: Shell,
    },
}

impl Command {
    /// Returns whether the command leaves no files in a data folder that is another user's.
    const fn only_reads(&self) -> bool {
        match self {
            Self::Config { .. } | Self::Man { .. } | Self::Completions { .. } => true,
            Self::Backup(args) => args.verify,
            _ => false,
        }
    }
}

#[derive(Debug, clap::Args)]
struct JoinArgs {
    /// The invitation, or any text that contains it, such as an email; `-` reads it from stdin
    #[arg(value_name = "INVITATION")]
    invitation: String,
}

#[derive(Debug, clap::Args)]
struct FoundArgs {
    /// Set the name of the federation
    #[arg(long, value_name = "NAME")]
    name: String,
    /// Describe the federation's purpose, as text or as the URL of a page
    #[arg(long, value_name = "TEXT", default_value = "", hide_default_value = true)]
    purpose: String,
    /// Files with the other founders' agency cards, from `delad card`; omit to found it alone
    #[arg(value_name = "FILE")]
    cards: Vec<PathBuf>,
    /// Let only members' nodes replicate records and files; each node's web UI and HTTP API stay
    /// public
    #[arg(long)]
    members_only: bool,
    /// Require N council votes to admit a member (default: more than half of the seats)
    #[arg(long, value_name = "N")]
    admit: Option<u16>,
    /// Require N council votes to suspend or revoke a member (default: two thirds of the seats)
    #[arg(long, value_name = "N")]
    revoke: Option<u16>,
    /// Require N council votes to amend the charter (default: two thirds of the seats)
    #[arg(long, value_name = "N")]
    amend: Option<u16>,
}

/// The exit code for an invalid command line or invalid settings.
const EXIT_USAGE: u8 = 2;

const HINT_OWNER: &str = "run delad as its owner: `sudo -u dela delad …`, or `sudo dela-agency NAME \
                          delad …` on a host with several agencies";

/// Runs `delad` with these arguments. A node runs until it receives a signal to stop.
pub fn main(program: Program, arguments: impl IntoIterator<Item = OsString>) -> ExitCode {
    main_until(program, arguments, &CancellationToken::new())
}

/// Like [`main`], but the node also stops when `stop` is cancelled.
pub fn main_until(
    program: Program,
    arguments: impl IntoIterator<Item = OsString>,
    stop: &CancellationToken,
) -> ExitCode {
    dela_os::panics::install_hook();
    let arguments = match Arguments::try_parse_from(arguments) {
        Ok(arguments) => arguments,
        Err(error) => {
            // Clap returns `--help` and `--version` as errors, which print to stdout.
            drop(error.print());
            return ExitCode::from(if error.use_stderr() { EXIT_USAGE } else { 0 });
        }
    };

    if let Some(Command::Host { what: HostCommand::Setup(step) }) = &arguments.command {
        // These steps concern no node, so the default node's settings must not stop them.
        return print_result(step.run());
    }

    let full_config = match load_settings(arguments.config.as_deref(), &arguments.flags) {
        Ok(config) => config,
        Err(error) => return refuse_settings(&arguments, &error),
    };
    let config = &full_config.base;
    let may_write = !arguments.command.as_ref().is_some_and(Command::only_reads);
    if may_write && is_root_in_another_users_folder(&config.data) {
        let data = config.data.display();
        let error = format!("cannot run as root: the data folder {data} belongs to another user");
        return fail(EXIT_USAGE, &error, &[HINT_OWNER]);
    }

    // A running node logs it instead.
    if arguments.command.is_some()
        && let Some(warning) = config::unknown_variables()
    {
        drop(writeln!(io::stderr(), "warning: {warning}"));
    }
    run_command(program, arguments, full_config, stop)
}

/// Runs the subcommand, or the node if there is none.
fn run_command(
    program: Program,
    arguments: Arguments,
    full_config: FullConfig,
    stop: &CancellationToken,
) -> ExitCode {
    let config = &full_config.base;

    match arguments.command {
        Some(Command::Man { folder }) => {
            print_result(offline_commands::manual(Arguments::command(), &folder))
        }
        Some(Command::Completions { shell }) => {
            clap_complete::generate(shell, &mut Arguments::command(), "delad", &mut io::stdout());
            ExitCode::SUCCESS
        }
        Some(Command::Host { .. }) => write_stdout(&host::status_row(config)),
        Some(Command::Init) => print_result(offline_commands::init(config)),
        Some(Command::SignInLink) => print_result(
            sign_in_link::link(&full_config, &backup::address_of(config)).map(|link| link + "\n"),
        ),
        Some(Command::Config { check: true }) => check_config(&full_config),
        Some(Command::Config { check: false }) => print_config(&full_config),
        Some(Command::Card) => print_result(offline_commands::card(config)),
        Some(Command::Found(found)) => print_result(offline_commands::found(config, &found)),
        Some(Command::Join(join)) => print_result(offline_commands::join(config, &join.invitation)),
        Some(Command::Backup(args)) => {
            let places = config::places(arguments.config.as_deref(), &arguments.flags);
            back_up(program, &full_config, places.ok().map(|(_, file)| file), &args)
        }
        Some(Command::Restore(args)) => print_outcome(backup::restore(config, &args)),
        Some(Command::WentBack) => print_result(offline_commands::went_back(config)),
        Some(Command::Compact) => print_result(offline_commands::compact(config)),
        Some(Command::Keys { what }) => print_result(keys::run(config, what.as_ref())),
        Some(Command::Recovery { what }) => {
            print_result(recovery::run(config, &arguments.flags, &what))
        }
        None if arguments.expect_agency && !Identity::exists(&config.data) => {
            if let Err(error) = Identity::refuse_interrupted_restore(&config.data) {
                return fail(EXIT_USAGE, &error, &[]);
            }
            let error = format!("there is no agency in {}", config.data.display());
            let hints = ["check that its disk is mounted, or create an agency with `delad init`"];
            fail(EXIT_USAGE, &error, &hints)
        }
        None => {
            let beginning = if arguments.begin_anew { Beginning::Anew } else { Beginning::Usual };
            let settings = Settings { file: arguments.config, flags: arguments.flags };
            run_node(program, full_config, &settings, beginning, stop)
        }
    }
}

fn back_up(
    program: Program,
    full_config: &FullConfig,
    settings: Option<PathBuf>,
    args: &BackupArgs,
) -> ExitCode {
    if args.verify {
        // Damage is recorded in the data folder, unless root would leave a file there that the node
        // cannot read.
        let data = full_config.base.data.as_path();
        let data = if is_root_in_another_users_folder(data) { None } else { Some(data) };
        return print_outcome(backup::verify(&args.file, data));
    }

    if let Some(warning) = dela_os::subprocess::sandbox_warning() {
        tracing::warn!("{warning}");
    }
    raise_file_limit();
    let settings = settings.filter(|file| file.is_file());
    let surroundings = backup::Surroundings { settings, files: full_config.outside_files() };
    print_result(backup::backup(Some(program), &full_config.base, &surroundings, args))
}

/// Loads the settings that apply to the data folder, which for a rehearsal are not all that are set.
fn load_settings(file: Option<&Path>, flags: &Flags) -> Result<FullConfig, config::ConfigError> {
    let mut config = FullConfig::load(file, flags)?;
    if data_folder::is_rehearsal(&config.base.data) {
        config = node::rehearsal::isolated_settings(config);
        config.base.http = flags.http.unwrap_or(node::rehearsal::HTTP);
    }
    Ok(config)
}

/// The sources of the settings, for reloading them while the node runs.
struct Settings {
    file: Option<PathBuf>,
    flags: Flags,
}

impl Settings {
    /// Reloads the settings. Logs an error and returns `None` if they cannot be applied.
    fn reload(&self, present: &FullConfig) -> Option<FullConfig> {
        let new = load_settings(self.file.as_deref(), &self.flags).map_err(StartError::from);
        match new.and_then(|new| node::check_full(&new).map(|()| new)) {
            // Another data folder is another agency, and so another node.
            Ok(new) if new.base.data != present.base.data => {
                tracing::error!("the data folder cannot be changed by a reload; restart delad");
                None
            }
            Ok(new) => Some(new),
            Err(error) => {
                tracing::error!(%error, "cannot reload the settings; keeping the previous ones");
                None
            }
        }
    }
}

/// Returns whether this process runs as root on another user's data folder. It would leave files
/// there that the node cannot read.
fn is_root_in_another_users_folder(data: &Path) -> bool {
    geteuid().is_root() && std::fs::metadata(data).is_ok_and(|folder| folder.uid() != 0)
}

/// Fails for invalid settings. If they prevent a backup, the running node learns of that too.
fn refuse_settings(arguments: &Arguments, error: &config::ConfigError) -> ExitCode {
    if let Some(Command::Backup(args)) = &arguments.command
        && let Ok((data, _)) = config::places(arguments.config.as_deref(), &arguments.flags)
        && Identity::exists(&data)
    {
        // The error itself may quote a secret, and anyone can read the record.
        backup::note_failure(&data, args, "the settings are invalid; see `delad config --check`");
    }
    fail(EXIT_USAGE, error, &["`delad config` prints the settings"])
}

/// Validates the settings, and compares them with the data folder. Unlike a start or a reload, it
/// also refuses the faults that a node can run with.
fn check_config(config: &FullConfig) -> ExitCode {
    if let Err(error) = node::check_full(config) {
        return fail(EXIT_USAGE, &error, error.hint().as_deref().as_slice());
    }
    if let Some(fault) = config.faults().first() {
        return fail(EXIT_USAGE, fault, &[]);
    }

    let base = &config.base;
    match CurrentFederation::check(&base.data, base.federation.as_deref(), !base.peers.is_empty()) {
        Ok(()) => {}
        // Any user may check the settings, but only the node's user can read the data folder.
        Err(MembershipError::File { path, source })
            if source.kind() == io::ErrorKind::PermissionDenied =>
        {
            let path = path.display();
            drop(writeln!(
                io::stderr(),
                "warning: the federation was not checked: {path}: {source}"
            ));
        }
        Err(error) => return fail(EXIT_USAGE, &error, &[]),
    }
    write_stdout("the settings are valid\n")
}

fn print_config(config: &FullConfig) -> ExitCode {
    match toml::to_string(config) {
        Ok(text) => write_stdout(&text),
        Err(error) => fail(1, &error, &[]),
    }
}

/// Prints a subcommand's output or error, and returns the exit code.
fn print_result(result: Result<String, impl core::fmt::Display>) -> ExitCode {
    match result {
        Ok(text) => write_stdout(&text),
        Err(error) => fail(EXIT_USAGE, &error, &[]),
    }
}

/// Like [`print_result`], for a command that has read a backup. Damage gives the exit code 1.
fn print_outcome(result: Result<backup::Outcome, impl core::fmt::Display>) -> ExitCode {
    let outcome = match result {
        Ok(outcome) => outcome,
        Err(error) => return fail(EXIT_USAGE, &error, &[]),
    };
    let code = write_stdout(&outcome.text);
    match outcome.failure {
        Some(failure) => fail(1, &failure, &["use an earlier backup, or make a new one"]),
        None => code,
    }
}

fn write_stdout(text: &str) -> ExitCode {
    match std::io::stdout().write_all(text.as_bytes()) {
        Err(error) if error.kind() != io::ErrorKind::BrokenPipe => fail(1, &error, &[]),
        _ => ExitCode::SUCCESS,
    }
}

fn run_node(
    program: Program,
    config: FullConfig,
    settings: &Settings,
    beginning: Beginning,
    stop: &CancellationToken,
) -> ExitCode {
    if let Err(error) = telemetry::start_logging(&config.base.log, config.base.log_format) {
        return fail(EXIT_USAGE, &error, &["check the `log` setting and the --log flag"]);
    }
    if let Some(warning) = config::unknown_variables() {
        tracing::warn!("{warning}");
    }
    raise_file_limit();

    let runtime = match tokio::runtime::Builder::new_multi_thread().enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => return fail(1, &error, &["check the system's limit on threads"]),
    };
    match runtime.block_on(run_with_restarts(program, config, settings, beginning, stop)) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => fail(error.exit_code(), &error, error.hint().as_deref().as_slice()),
    }
}

/// The open-file limit that the node needs: for two hundred peers, the HTTP clients, the store and
/// the search index. Most systems default to 1,024 and allow much more.
const OPEN_FILES: u64 = 8_192;

/// Raises the open-file limit to [`OPEN_FILES`], or as far as the system allows.
fn raise_file_limit() {
    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    let wanted = OPEN_FILES.min(maximum.unwrap_or(OPEN_FILES));
    if current.is_some_and(|current| current < wanted)
        && let Err(error) = setrlimit(Resource::Nofile, Rlimit { current: Some(wanted), maximum })
    {
        tracing::warn!(%error, "could not raise the open-file limit (RLIMIT_NOFILE)");
    }
}

/// Runs the node until it is stopped. Restarts it for a move to another federation, after a reload
/// of the settings, after the clock was set back, and after the disk was full.
async fn run_with_restarts(
    program: Program,
    mut config: FullConfig,
    settings: &Settings,
    mut beginning: Beginning,
    stop: &CancellationToken,
) -> Result<(), StartError> {
    let mut stop_requested = core::pin::pin!(stop_signal());
    let supervisor = Supervisor::from_environment();
    let mut hangup = signal(RELOAD_SIGNAL).ok();

    let mut node = start_first(program, &config, beginning, &supervisor)?;
    let data_folder = DataFolder::new(&config.base.data);
    data_folder.note_reload(true);
    // The settings to return to if the node cannot start with reloaded ones.
    let mut config_before_reload = None;
    node.greet(config.base.log_format);
    offer_sign_in(&node, &config);

    loop {
        let mut handover = None;
        supervisor.ready(&node);
        let mut move_requested = core::pin::pin!(node.moves());
        let mut supervising = core::pin::pin!(supervisor.follow(&node));

        let should_restart = loop {
            tokio::select! {
                () = &mut stop_requested => {
                    supervisor.stopping();
                    break false;
                }
                () = stop.cancelled() => break false,
                () = &mut move_requested => {
                    handover = node.handover();
                    break true;
                }
                () = node.ended() => break false,
                never = &mut supervising => match never {},
                () = reload_requested(hangup.as_mut()) => {
                    let new = settings.reload(&config);
                    data_folder.note_reload(new.is_some());
                    if let Some(new) = new {
                        config_before_reload = Some(core::mem::replace(&mut config, new));
                        break true;
                    }
                }
            }
        };

        if config.base.http.port() == 0 {
            // Keep the port that the system chose, so that clients find the restarted node.
            config.base.http = node.http();
        }
        tracing::info!(begins_anew = should_restart, "stopping");
        match node.stop().await {
            Ok(ExitReason::SetBack) => {
                tracing::warn!("the data folder or the clock was set back; restarting the node");
            }
            Ok(ExitReason::Stopped) if should_restart => {}
            Ok(ExitReason::Stopped) => return Ok(()),
            Err(error) if error.is_full_disk() => tracing::error!("{error}; restarting the node"),
            Err(error) => return Err(error),
        }

        beginning = Beginning::Usual;
        let restarted = restart(program, &config, beginning, &supervisor, handover);
        node = tokio::select! {
            () = &mut stop_requested => return Ok(()),
            () = stop.cancelled() => return Ok(()),
            node = restarted => match (node, config_before_reload.take()) {
                (Err(error), Some(previous_config)) => {
                    tracing::error!(%error, "the new settings failed; using the previous ones");
                    data_folder.note_reload(false);
                    config = previous_config;
                    restart(program, &config, beginning, &supervisor, None).await?
                }
                (node, _) => node?,
            },
        };
        node.greet(config.base.log_format);
    }
}

/// Starts the node for the first time in this process, after compacting a store that has grown.
fn start_first(
    program: Program,
    config: &FullConfig,
    beginning: Beginning,
    supervisor: &Supervisor,
) -> Result<Node, StartError> {
    supervisor.report_status("opening the store");
    dela_store::compact_grown(program, &config.base.data.join(data_folder::STORE));
    Node::start_with(program, config.clone(), beginning)
}

/// Prints a one-time sign-in link for a node that has yet to be set up. The link is a secret, so it
/// goes only to a terminal.
fn offer_sign_in(node: &Node, config: &FullConfig) {
    if !node.needs_setup() || !io::stderr().is_terminal() {
        return;
    }
    match sign_in_link::link(config, node.endpoint()) {
        Ok(link) => {
            drop(writeln!(io::stderr(), "to get started, open this one-time link:\n{link}"));
        }
        Err(error) => tracing::warn!(%error, "cannot create a sign-in link"),
    }
}

/// The signal that requests a reload of the settings.
const RELOAD_SIGNAL: SignalKind = SignalKind::hangup();

/// Waits for [`RELOAD_SIGNAL`]. Without a handler, it never returns.
async fn reload_requested(hangup: Option<&mut Signal>) {
    if let Some(hangup) = hangup
        && hangup.recv().await.is_some()
    {
        return;
    }
    core::future::pending::<()>().await;
}

/// Restarts the node. Retries while a request from before the stop still holds the store, and while
/// the disk is full.
async fn restart(
    program: Program,
    config: &FullConfig,
    beginning: Beginning,
    supervisor: &Supervisor,
    mut handover: Option<Handover>,
) -> Result<Node, StartError> {
    let begun = Instant::now();
    loop {
        match Node::start_after(program, config, beginning, handover.as_ref()) {
            Err(error) if error.is_held() && begun.elapsed() < STORE_RELEASE_TIMEOUT => {
                tokio::time::sleep(STORE_RELEASE_POLL).await;
            }
            Err(error) if error.is_full_disk() => {
                tracing::error!("{error}");
                // Close the socket, so that clients are refused instead of waiting until there is
                // room.
                handover = None;
                supervisor.report_status("waiting for free disk space");
                tokio::time::sleep(DISK_SPACE_POLL).await;
            }
            other => return other,
        }
    }
}

/// How long the store may stay locked after its node has stopped: the duration of the longest
/// request.
const STORE_RELEASE_TIMEOUT: Duration = Duration::from_secs(60);

/// How often to retry while the disk is full.
const DISK_SPACE_POLL: Duration = Duration::from_secs(10);

/// How often to retry while the store is locked.
const STORE_RELEASE_POLL: Duration = Duration::from_millis(50);

/// Waits for SIGTERM or Ctrl-C.
async fn stop_signal() {
    if let Ok(mut terminate) = signal(SignalKind::terminate()) {
        tokio::select! {
            _ = tokio::signal::ctrl_c() => {}
            _ = terminate.recv() => {}
        }
        return;
    }
    // If no handler can be installed, this returns at once.
    drop(tokio::signal::ctrl_c().await);
}

#[expect(clippy::print_stderr, reason = "command-line errors go to stderr")]
fn fail(code: u8, error: &impl core::fmt::Display, hints: &[&str]) -> ExitCode {
    eprintln!("error: {error}");
    for hint in hints {
        eprintln!("hint: {hint}");
    }
    ExitCode::from(code)
}
