//! Removes the authors of a workbook in a sandboxed worker. The worker receives the file on stdin, and
//! writes the new file, or nothing if no author is named.

use std::ffi::OsString;
use std::fs::{self, File};
use std::io::{self, Read as _, Write};
use std::process::ExitCode;

use dela_files::{Draft, Files, Received};
use dela_os::subprocess::Role;
use dela_tables::redaction::{may_name_authors, without_authors};

use super::allowance::Allowance;
use super::contents::{run_worker, serve_owned};
use super::{ReadError, Sandbox, on_thread};

/// The length of the signature by which a workbook is recognised.
const SIGNATURE_BYTES: u64 = 4;

fn write_without_authors(file: &[u8], to: &mut dyn Write) -> io::Result<()> {
    to.write_all(&without_authors(file)?.unwrap_or_default())
}

/// Runs the worker.
#[doc(hidden)]
pub fn serve_author_removal(mut arguments: impl Iterator<Item = OsString>) -> ExitCode {
    let json = arguments.next().unwrap_or_default();
    let Ok(allowance) = serde_json::from_str(&json.to_string_lossy()) else {
        return ExitCode::FAILURE;
    };
    serve_owned(allowance, |file, to| write_without_authors(&file, to))
}

impl Sandbox {
    /// Returns a workbook without the names of its authors, or `None` if it has none that can be removed.
    #[doc(hidden)]
    pub async fn remove_authors(&self, workbook: &Received) -> Result<Option<Received>, ReadError> {
        let not_started = ReadError::NotStarted;
        let path = workbook.draft.path().to_owned();
        let file = File::open(&path).map_err(not_started)?;
        let mut start = Vec::new();
        (&file).take(SIGNATURE_BYTES).read_to_end(&mut start).map_err(not_started)?;
        if !may_name_authors(&start) {
            return Ok(None);
        }

        let allowance =
            Allowance::of(&File::open(&path).map_err(not_started)?).map_err(not_started)?;
        let _turn = self.turns.wait(allowance).await.ok_or(ReadError::Stopped)?;
        let draft = Draft::beside(&path).map_err(not_started)?;
        let mut output = File::create(draft.path()).map_err(not_started)?;

        if let Some(program) = self.program {
            let json =
                serde_json::to_string(&allowance).map_err(|error| not_started(error.into()))?;
            let input = File::open(&path).map_err(not_started)?;
            let crash = run_worker(program, Role::AuthorRemover, &[json], (input, output)).await?;
            // A file that ends this worker is damaged, which the reader of tables explains.
            if crash.is_some() {
                return Ok(None);
            }
        } else {
            let work = move || write_without_authors(&fs::read(path)?, &mut output);
            on_thread(work).await.ok_or(ReadError::Stopped)?.map_err(not_started)?;
        }

        let hashed = on_thread(move || Files::received(draft)).await.ok_or(ReadError::Stopped)?;
        let cleaned = hashed.map_err(not_started)?;
        // The worker writes nothing if no author is named.
        Ok((cleaned.bytes > 0).then_some(cleaned))
    }
}
