//! Parses responses from servers of official statistics in a sandboxed worker. The worker receives
//! a response on stdin, and writes either the next request for the server or the resulting file.
//!
//! Invariant: a response that crashes the worker is treated as empty.

use std::ffi::OsString;
use std::fs::File;
use std::io::{self, Read as _, Write};
use std::path::Path;
use std::process::ExitCode;

use dela_os::subprocess::Role;
use dela_tables::pxweb::Plan;

use super::contents::{made_by, serve_file};
use super::{ReadError, Sandbox, on_thread};

/// What is to be made of the words of a server.
#[derive(Debug, Clone)]
pub struct StatisticsTask {
    /// How many numbers may be asked for.
    pub(crate) cells_max: u64,
    /// Where the table is.
    pub(crate) address: String,
    /// How many bytes it said of the table, before it answered; all of them, where it was not
    /// asked for numbers yet.
    pub(crate) metadata_bytes: Option<usize>,
}

impl StatisticsTask {
    fn read(&self, said: &[u8], to: &mut dyn Write) -> io::Result<()> {
        let length = self.metadata_bytes.unwrap_or(said.len());
        let Some((metadata, answer)) = said.split_at_checked(length) else { return Ok(()) };
        let Some(plan) = Plan::new(metadata, self.cells_max) else { return Ok(()) };
        if self.metadata_bytes.is_none() {
            return to.write_all(plan.question().as_bytes());
        }
        to.write_all(&plan.file(answer, &self.address).unwrap_or_default())
    }

    fn arguments(&self) -> [String; 3] {
        let metadata_bytes = self.metadata_bytes.map(|bytes| bytes.to_string());
        [self.cells_max.to_string(), self.address.clone(), metadata_bytes.unwrap_or_default()]
    }
}

/// Does what a reader of statistics is started for.
pub fn serve_statistics(mut arguments: impl Iterator<Item = OsString>) -> ExitCode {
    let mut argument = || arguments.next().unwrap_or_default().to_string_lossy().into_owned();
    let (cells_max, address, metadata_bytes) = (argument(), argument(), argument());
    let Ok(cells_max) = cells_max.parse() else { return ExitCode::FAILURE };
    let said = StatisticsTask { cells_max, address, metadata_bytes: metadata_bytes.parse().ok() };
    serve_file(|file, to| said.read(file, to))
}

impl Sandbox {
    /// Writes to `to` what to ask a server of statistics, or the file that comes of its answer.
    /// Returns whether there is anything.
    pub(crate) async fn statistics(
        &self,
        file: &Path,
        said: StatisticsTask,
        to: &Path,
    ) -> Result<bool, ReadError> {
        let not_started = ReadError::NotStarted;
        let open = || Ok((File::open(file)?, File::create(to)?));
        let (mut input, mut output) = open().map_err(not_started)?;
        if let Some(program) = self.program {
            let arguments = said.arguments();
            let arguments = arguments.each_ref().map(String::as_str);
            let role = Role::StatisticsReader;
            if made_by(program, role, &arguments, (input, output)).await?.is_some() {
                return Ok(false);
            }
        } else {
            let work = on_thread(move || {
                let mut bytes = Vec::new();
                input.read_to_end(&mut bytes)?;
                said.read(&bytes, &mut output)
            });
            work.await.ok_or(ReadError::Stopped)?.map_err(not_started)?;
        }
        Ok(to.metadata().map_err(not_started)?.len() > 0)
    }
}
