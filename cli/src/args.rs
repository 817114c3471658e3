//! Command-line parsing and the global flags.
//!
//! The help, man pages, shell completions and reference page are all generated from the definitions
//! here and in [`commands`](crate::commands).

mod help;
mod lists;

use std::ffi::OsString;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::error::ErrorKind;
use clap::parser::ValueSource;
use clap::{ArgMatches, Args, CommandFactory as _, FromArgMatches as _, Parser, ValueEnum};
use dela_outbound::{CaFileError, Roots};

use crate::client::{Client, GapLog, NodeAddress, TokenSource, UnknownValueLog, Waiting};
use crate::commands::Command;
use crate::error::Error;
use crate::logins::Logins;
use crate::output::{ListFormat, Output};

/// Search, publish and follow open data in a federated catalogue
///
/// Dela is a catalogue of open data with no central server. Each agency runs a node and signs the
/// records it publishes, and every node holds the whole catalogue. dela is the command-line client
/// of a node; delad is the node itself.
#[derive(Debug, Parser)]
#[command(
    name = "dela",
    version = env!("VERSION_AND_COMMIT"),
    max_term_width = 100,
    after_help = "Exit codes: 0 success · 1 request refused or nothing found · 2 invalid command \
                  line or configuration · 3 node unreachable"
)]
pub(crate) struct Cli {
    #[command(flatten)]
    pub(crate) global: Global,
    #[command(subcommand)]
    pub(crate) command: Command,
}

/// The flags that every subcommand accepts.
#[derive(Debug, Args)]
#[command(next_help_heading = "Global options")]
pub(crate) struct Global {
    // Flags that name an environment variable use `help`, because a doc comment would need
    // backticks around it.
    #[arg(
        help = "The node [env: DELA_NODE]",
        long_help = "Connect to the node at this URL, instead of the one of `dela login` [env: DELA_NODE]",
        long,
        global = true,
        value_name = "URL",
        env = "DELA_NODE",
        hide_env = true,
        default_value = "http://127.0.0.1:4800"
    )]
    pub(crate) node: NodeAddress,
    #[arg(
        help = "Also trust the certificate authorities in this file [env: DELA_CA_FILE]",
        long,
        global = true,
        value_name = "FILE",
        env = "DELA_CA_FILE",
        hide_env = true,
        value_parser = read_ca_file,
        hide_short_help = true
    )]
    ca_file: Option<Roots>,
    /// Print the node's JSON response instead of formatted text
    #[arg(long, global = true)]
    pub(crate) json: bool,
    /// Print an error as one line of JSON, at the end of stderr
    #[arg(long, global = true, hide_short_help = true)]
    pub(crate) json_errors: bool,
    /// Print only data, warnings and errors
    #[arg(long, short, global = true, hide_short_help = true)]
    pub(crate) quiet: bool,
    /// Choose when to colour the output
    #[arg(
        long,
        global = true,
        value_name = "WHEN",
        default_value = "auto",
        hide_short_help = true
    )]
    pub(crate) color: Color,
    /// The format that `--csv` or `--jsonl` selects for a list.
    #[arg(skip)]
    pub(crate) list: Option<ListFormat>,
    /// Shared by the clients that decode responses and the output that shows them.
    #[arg(skip)]
    pub(crate) unknown: UnknownValueLog,
    /// Shared in the same way.
    #[arg(skip)]
    pub(crate) gaps: GapLog,
}

/// Returns the setting that a pair of opposite flags selects, or `None` if neither is given.
pub(crate) fn setting_from_flags(turn_on: bool, turn_off: bool) -> Option<bool> {
    (turn_on || turn_off).then_some(turn_on)
}

/// Reads a CA file. An empty variable means that there is none.
fn read_ca_file(path: &str) -> Result<Roots, CaFileError> {
    if path.is_empty() { Ok(Roots::default()) } else { Roots::with_file(Path::new(path)) }
}

/// The values of `--color`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Color {
    /// On a terminal, unless `NO_COLOR` is set
    #[value(help = "On a terminal, unless NO_COLOR is set")]
    Auto,
    /// Always
    Always,
    /// Never
    Never,
}

/// The flags that select the API token, for subcommands that need one.
///
/// Without any of them, the token comes from the environment (`DELA_TOKEN`, `DELA_TOKEN_FILE`,
/// `DELA_DATA`), or else from `dela login`, or else from the token file of a node on this machine.
#[derive(Debug, Args)]
#[command(
    next_help_heading = "API token (found automatically after `dela login`, or if you run the node)"
)]
pub(crate) struct TokenArgs {
    #[arg(
        help = "Use this token; prefer --token-file, since other users can see command lines [env: \
                DELA_TOKEN]",
        long, conflicts_with_all = ["token_file", "data"])]
    token: Option<String>,
    #[arg(
        help = "Read the token from this file [env: DELA_TOKEN_FILE]",
        long,
        value_name = "FILE",
        conflicts_with = "data"
    )]
    token_file: Option<PathBuf>,
    #[arg(
        help = "Read the token from the file `token` in this node data folder [env: DELA_DATA]",
        long,
        value_name = "DIR"
    )]
    data: Option<PathBuf>,
}

impl TokenArgs {
    /// Returns the token source from the flags, or from the environment if no flag is set.
    fn source(&self) -> TokenSource {
        let flags = TokenSource {
            token: self.token.clone(),
            file: self.token_file.clone(),
            data: self.data.clone(),
        };
        if flags.is_empty() { TokenSource::of_environment() } else { flags }
    }
}

impl Global {
    /// Returns a client for requests that need no token.
    pub(crate) fn client(&self) -> Client {
        self.client_of(self.node.clone())
    }

    fn client_of(&self, node: NodeAddress) -> Client {
        Client::with_roots(node, self.ca_file.clone().unwrap_or_default())
            .with_unknown_value_log(self.unknown.clone())
            .with_gap_log(self.gaps.clone())
            .with_waiting(if self.quiet { Waiting::Silently } else { Waiting::WithMessage })
    }

    /// Returns a client that sends the API token.
    pub(crate) fn writing_client(&self, token: &TokenArgs, output: &mut Output) -> Client {
        let mut source = token.source();
        if source.is_empty() {
            source.file = Logins::of_user()
                .map(|logins| logins.token_file(&self.node))
                .filter(|file| file.exists());
        }
        self.client_with_token(self.node.clone(), source, output)
    }

    /// Returns a client with this token, and warns if that would leave this machine unencrypted.
    pub(crate) fn client_with_token(
        &self,
        node: NodeAddress,
        token: TokenSource,
        output: &mut Output,
    ) -> Client {
        if !node.is_encrypted() && !node.is_loopback() {
            output
                .warning("the token is sent unencrypted; use https for a node on another machine");
        }
        self.client_of(node).with_token(token)
    }
}

/// The result of parsing the command line.
pub(crate) enum Invocation {
    /// A valid command to run.
    Run(Box<Cli>),
    /// The help, the version or a usage error has been printed; exit with this code.
    Exit(ExitCode),
}

/// Returns the whole definition of the command line.
pub(crate) fn definition() -> clap::Command {
    help::with_overview(Cli::command().mut_subcommands(|command| with_common_features(command, "")))
}

/// Adds what all commands have in common: examples, the flags of lists, and synonyms of verbs.
fn with_common_features(command: clap::Command, parent_path: &str) -> clap::Command {
    let path = format!("{parent_path}{}", command.get_name());
    let is_top_level = parent_path.is_empty();
    let synonyms = if is_top_level { &[] } else { synonyms_of_verb(command.get_name()) };

    let command = help::with_examples(command, &path);
    let command = lists::with_flags(command, &path).aliases(synonyms);
    let command = help::with_short_form(command, &path);
    command.mut_subcommands(|subcommand| with_common_features(subcommand, &format!("{path} ")))
}

fn synonyms_of_verb(verb: &str) -> &'static [&'static str] {
    match verb {
        "list" => &["ls"],
        "show" => &["view"],
        "add" => &["create"],
        "set" => &["edit"],
        "remove" => &["rm", "delete"],
        _ => &[],
    }
}

fn try_parse(arguments: &[OsString]) -> Result<Cli, clap::Error> {
    let matches = definition().try_get_matches_from(arguments)?;
    let mut cli = Cli::from_arg_matches(&matches)?;
    cli.global.list = lists::selected_format(&matches)?;
    if uses_saved_node(&matches)
        && let Some(logins) = Logins::of_user()
    {
        let saved = logins.default_node().map_err(|error| {
            let message = format!(
                "the saved node in {} cannot be read: {error}; delete that file",
                logins.node_file().display()
            );
            clap::Error::raw(ErrorKind::Io, message)
        })?;
        cli.global.node = saved.unwrap_or(cli.global.node);
    }
    Ok(cli)
}

/// Returns whether a command names neither a node nor a token. A token that is given without a node is
/// for the node on this machine, and must not go to another one because of a login.
fn uses_saved_node(matches: &ArgMatches) -> bool {
    let mut levels = core::iter::successors(Some(matches), |level| Some(level.subcommand()?.1));
    let names_token = levels
        .any(|level| level.ids().any(|id| ["token", "token_file", "data"].contains(&id.as_str())));
    matches.value_source("node") == Some(ValueSource::DefaultValue)
        && !names_token
        && TokenSource::of_environment().is_empty()
}

/// Parses a noun without a verb, such as `dela job`, as its `list`.
fn parse_as_list(arguments: &[OsString], error: &clap::Error) -> Option<Cli> {
    let (path, path_end) = command_path(arguments);
    let is_bare_noun = matches!(path.as_str(), "job" | "token" | "session");
    let has_unknown_verb = error.kind() == ErrorKind::InvalidSubcommand;
    if !is_bare_noun || has_unknown_verb {
        return None;
    }

    let (command, options) = arguments.split_at_checked(path_end)?;
    let with_list_verb = [command, &["list".into()], options].concat();
    try_parse(&with_list_verb).ok()
}

/// Parses the command line, and prints the help, the version or a usage error if there is one.
pub(crate) fn parse(arguments: impl IntoIterator<Item = OsString>) -> Invocation {
    let arguments: Vec<OsString> = arguments.into_iter().collect();
    let error = match try_parse(&arguments) {
        Ok(cli) => return Invocation::Run(Box::new(cli)),
        Err(error) => error,
    };
    match parse_as_list(&arguments, &error) {
        Some(cli) => Invocation::Run(Box::new(cli)),
        None => Invocation::Exit(print_help_or_error(&arguments, &error)),
    }
}

fn print_help_or_error(arguments: &[OsString], error: &clap::Error) -> ExitCode {
    const USAGE_EXIT_CODE: u8 = 2;

    let wants_json = arguments.iter().any(|argument| argument == "--json-errors");
    // The results of printing are dropped, because a closed stream is not an error.
    match error.kind() {
        ErrorKind::DisplayHelp | ErrorKind::DisplayVersion => {
            drop(error.print());
            return ExitCode::SUCCESS;
        }
        ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand => drop(error.print()),
        ErrorKind::MissingSubcommand => {
            drop(write!(anstream::stderr(), "{}", definition().render_help().ansi()));
        }
        _ if wants_json => print_usage_error_as_json(error),
        _ => print_usage_error(arguments, error),
    }
    ExitCode::from(USAGE_EXIT_CODE)
}

fn print_usage_error_as_json(error: &clap::Error) {
    let rendered = error.render().to_string();
    let first_paragraph = rendered.split("\n\n").next().unwrap_or_default();
    let message = first_paragraph.trim_start_matches("error: ");
    drop(writeln!(anstream::stderr(), "{}", Error::usage(message).to_json()));
}

fn print_usage_error(arguments: &[OsString], error: &clap::Error) {
    // The command's examples and a hint replace clap's last line.
    let rendered = error.render().ansi().to_string();
    let message = rendered.split("\n\nFor more information").next().unwrap_or_default().trim_end();

    let (path, _) = command_path(arguments);
    let examples = help::examples(&path).map_or_default(|text| format!("\n{text}\n\n"));

    let command = if path.is_empty() { "dela".to_owned() } else { format!("dela {path}") };
    let style = anstyle::AnsiColor::Cyan.on_default().bold();
    let hint = format!("{style}hint:{style:#} run `{command} --help` for usage");
    drop(writeln!(anstream::stderr(), "{message}\n{examples}{hint}"));
}

/// Returns the subcommands among the arguments, such as `job add`, and the position after the last.
fn command_path(arguments: &[OsString]) -> (String, usize) {
    let root = definition();
    let mut command = &root;
    let mut names = Vec::new();
    let mut end = 0;
    for (position, word) in arguments.iter().enumerate().skip(1) {
        if let Some(nested) = command.find_subcommand(word) {
            names.push(nested.get_name());
            command = nested;
            end = position + 1;
        }
    }
    (names.join(" "), end)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_command_line_is_consistent() {
        definition().debug_assert();
    }

    #[test]
    fn every_subcommand_has_help_without_a_full_stop() {
        for subcommand in Cli::command().get_subcommands() {
            let about = subcommand.get_about().map_or_default(ToString::to_string);

            assert_ne!(about, "", "{}", subcommand.get_name());
            assert!(!about.ends_with('.'), "{about}");
        }
    }

    #[test]
    fn every_flag_has_help_without_a_full_stop() {
        for subcommand in Cli::command().get_subcommands() {
            for argument in subcommand.get_arguments() {
                let help = argument.get_help().map_or_default(ToString::to_string);

                assert_ne!(help, "", "{} {}", subcommand.get_name(), argument.get_id());
                assert!(!help.ends_with('.'), "{help}");
            }
        }
    }
}
