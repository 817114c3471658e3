//! `dela`, the command-line client of a Dela node, and the HTTP client library behind it.
//!
//! Invariant: the client uses only the node's HTTP API, so any program can do the same. It does not
//! link the node, read its store or use libp2p. The only node file that it reads is the API token.
//!
//! [`Client`] can be used on its own, and has one blocking method per endpoint.
//!
//! ```no_run
//! use dela_cli::{Client, SearchQuery};
//!
//! let client = Client::new("http://127.0.0.1:4800".parse()?);
//! let query = SearchQuery { words: "befolkning".to_owned(), ..SearchQuery::default() };
//! println!("{} datasets", client.search(&query)?.value.total);
//! # Ok::<(), dela_cli::ClientError>(())
//! ```

use std::ffi::OsString;
use std::process::ExitCode;

mod args;
mod client;
mod commands;
mod error;
mod format;
mod logins;
mod lookup;
mod output;
mod source;

use args::Invocation;
pub use client::{
    Answer, ApiResult, Begun, CheckOptions, Client, ClientError, Events, ImportOptions,
    NodeAddress, PublishOptions, PutOptions, Rdf, RestoreOptions, RowColumn, RowFormat, RowPage,
    RowStream, RuleSubject, SearchQuery, ServerEvent, TokenError, TokenSource, UnknownValue,
    Upload, Withdrawing,
};
use error::Error;
pub use format::{InputFormat, OutputFormat, Profile};
use output::Output;

/// Runs `dela` with these arguments, the first being the program's name, and
/// returns its exit code.
pub fn run(arguments: impl IntoIterator<Item = OsString>) -> ExitCode {
    let cli = match args::parse(arguments) {
        Invocation::Run(cli) => cli,
        Invocation::Exit(exit_code) => return exit_code,
    };
    let mut output = Output::new(&cli.global);
    if let Err(error) = client::proxy_for(&cli.global.node) {
        output.warning(&format!("ignoring the proxy in the environment: {error}"));
    }

    let gap_log = cli.global.gaps.clone();
    let result =
        commands::run(*cli, &mut output).and_then(|()| output.finish().map_err(Error::from));

    output.warn_of_unknown_values();
    if let Some(warning) = gap_log.take_warning() {
        output.warning(&warning);
    }
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            error.report(&mut output);
            ExitCode::from(error.kind.exit_code())
        }
    }
}
