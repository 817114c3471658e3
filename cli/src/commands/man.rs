//! `dela man`: generates the man pages.

use std::path::PathBuf;

use clap::Args;

use crate::args::definition;
use crate::error::Error;
use crate::output::Output;

/// Print the man page, or write the man pages of all commands to a folder
#[derive(Debug, Args)]
pub(crate) struct ManArgs {
    /// Write one man page per command to this folder
    #[arg(long, short, value_name = "DIR")]
    output: Option<PathBuf>,
}

impl ManArgs {
    pub(crate) fn run(&self, output: &mut Output) -> Result<(), Error> {
        let Some(folder) = &self.output else {
            let mut page = Vec::new();
            clap_mangen::Man::new(definition()).render(&mut page)?;
            return Ok(output.stream(page.as_slice())?);
        };
        clap_mangen::generate_to(definition(), folder).map_err(|error| {
            Error::refused(format!("{} cannot be written to: {error}", folder.display()))
                .hint("choose an existing folder that you can write to")
        })?;
        output.say(&format!("Wrote the man pages to {}", folder.display()));
        Ok(())
    }
}
