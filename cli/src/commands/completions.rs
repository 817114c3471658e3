//! `dela completions`: generates shell completion scripts.

use clap::Args;
use clap_complete::Shell;

use crate::args::definition;
use crate::error::Error;
use crate::output::Output;

/// Print a shell completion script
#[derive(Debug, Args)]
pub(crate) struct CompletionsArgs {
    /// The shell to generate the script for
    shell: Shell,
}

impl CompletionsArgs {
    pub(crate) fn run(&self, output: &mut Output) -> Result<(), Error> {
        let mut script = Vec::new();
        clap_complete::generate(self.shell, &mut definition(), "dela", &mut script);
        Ok(output.stream(script.as_slice())?)
    }
}
