//! Parses the tables in a data file in a sandboxed worker, which receives the file on stdin and
//! writes the tables to stdout.
//!
//! Invariant: there is always a result. If a file crashes the worker, the result has no tables and
//! gives the reason.

use std::ffi::OsStr;
use std::fs::File;
use std::io::{self, Read as _, Write};
use std::os::fd::AsFd as _;
use std::os::unix::fs::FileExt as _;
use std::path::Path;
use std::process::{ExitCode, Stdio};

use dela_files::{CheckedFile, Contents, Draft, EditionSchema, Instructions};
use dela_os::disk::Disk;
use dela_os::page_cache;
use dela_os::subprocess::{Program, Role, WorkerExit, confine, limit_output};
use dela_tables::{
    Encoder, Hint, Input, PrivacyCheck, PrivacyReport, Refusal, Sentence, Storage, about,
};

use super::allowance::Allowance;
use super::outline::outlines;
use super::{ReadError, Sandbox, on_thread, said, schemas, worker};

/// Returns the contents of a file that has no tables.
fn contents_without_tables(
    refusal: Refusal,
    name: &str,
    privacy: PrivacyReport,
    how: &Instructions,
) -> Contents {
    let PrivacyReport { findings, warnings, .. } = privacy;
    let mut schema = EditionSchema::default();
    schema.no_table = Some(refusal.clone());
    let is_complete = true;
    let (key, schema) = schemas::key_and_schema(how, schema, is_complete);
    let refusal = Some(refusal);
    let about = about(name, &[]);
    Contents { findings, warnings, about, refusal, schema, key, ..Contents::default() }
}

/// How much of a parsed file stays in the page cache. The memory of the rest is reused for its table,
/// so that a large upload does not push other tables out of the cache.
const CACHED_BYTES: u64 = 64 * 1024 * 1024;

/// A data file, which is read in parts.
#[derive(Debug)]
pub(super) struct DataFile(pub(super) File);

impl Storage for DataFile {
    fn read_at(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()> {
        self.0.read_exact_at(buffer, offset)
    }

    fn release_before(&self, end: u64) {
        page_cache::release(&self.0, CACHED_BYTES..end);
    }
}

/// Reads a file, and writes its contents and tables.
fn read(
    (file, bytes): (&dyn Storage, u64),
    (name, media_type): (&str, &str),
    how: &Instructions,
    to: &mut impl Write,
) -> io::Result<()> {
    let non_empty = |text| Some(text).filter(|text: &&str| !text.is_empty());
    let hint = Hint { name: non_empty(name), media_type: non_empty(media_type) };
    let input = Input::new(file, usize::try_from(bytes).unwrap_or(usize::MAX));
    let known_schemas = match how {
        Instructions::Supplied(schemas)
        | Instructions::Carried(schemas)
        | Instructions::Signed(schemas) => Some(&schemas[..]),
        Instructions::Outlined(_) => None,
    };

    let privacy_check = PrivacyCheck::start(&input, name, known_schemas);
    let tables = schemas::read(&input, hint, how);
    let privacy = privacy_check.finish(&tables);
    input.finish()?;
    let tables = match tables {
        Ok(tables) => tables,
        Err(unreadable) => {
            return contents_without_tables(unreadable.0, name, privacy, how).write(&[], to);
        }
    };

    let (schema, is_complete) = schemas::describe(&tables);
    let (key, schema) = schemas::key_and_schema(how, schema, is_complete);
    let outlines = outlines(&tables);
    let about = about(name, &tables);
    let encoders: Vec<_> = tables.into_iter().map(Encoder::owning).collect();
    let contents = Contents {
        tables: outlines,
        findings: privacy.findings,
        warnings: privacy.warnings,
        about,
        refusal: None,
        is_interrupted: false,
        schema,
        key,
        lengths: encoders.iter().map(Encoder::bytes).collect(),
    };
    contents.write_with(to, |to| {
        encoders.into_iter().try_for_each(|encoder| encoder.write_and_free(to))
    })
}

/// Runs the worker that parses tables.
pub fn serve_contents(mut arguments: impl Iterator<Item = std::ffi::OsString>) -> ExitCode {
    let mut next_text = || arguments.next().unwrap_or_default().to_string_lossy().into_owned();
    let name = next_text();
    let media_type = next_text();
    // Before the process is confined, after which it can open no file.
    let Some(how) = read_instructions(arguments.next()) else { return ExitCode::FAILURE };
    let allowance = match arguments.next() {
        Some(json) => serde_json::from_str(&json.to_string_lossy()),
        None => Ok(Allowance::SMALL),
    };
    let Ok(allowance) = allowance else { return ExitCode::FAILURE };

    let Ok(file) = stdin_as_file() else { return ExitCode::FAILURE };
    let Ok(metadata) = file.metadata() else { return ExitCode::FAILURE };
    let file = DataFile(file);
    serve_confined(allowance, |mut to| {
        read((&file, metadata.len()), (&name, &media_type), &how, &mut to)
    })
}

/// Reads the instructions in a file. Without a path, the tables are inferred.
fn read_instructions(path: Option<std::ffi::OsString>) -> Option<Instructions> {
    let Some(path) = path else { return Some(Instructions::INFER) };
    let json = std::fs::read(path).ok()?;
    serde_json::from_slice(&json).ok()
}

pub(super) fn stdin_as_file() -> io::Result<File> {
    Ok(File::from(io::stdin().as_fd().try_clone_to_owned()?))
}

/// Writes a worker's task to a temporary file beside `output`, because it can be longer than an
/// argument may be.
pub(super) fn write_task_file(task: &impl serde::Serialize, output: &Path) -> io::Result<Draft> {
    let task_file = Draft::beside(output)?;
    std::fs::write(task_file.path(), serde_json::to_vec(task)?)?;
    Ok(task_file)
}

/// Reads the small file that is this process's input, and writes the result of `make`.
pub(super) fn serve_file(make: impl FnOnce(&[u8], &mut dyn Write) -> io::Result<()>) -> ExitCode {
    serve_owned(Allowance::SMALL, |file, to| make(&file, to))
}

/// Confines this process, reads its input, and writes the result of `make`.
pub(super) fn serve_owned(
    allowance: Allowance,
    make: impl FnOnce(Vec<u8>, &mut dyn Write) -> io::Result<()>,
) -> ExitCode {
    serve_confined(allowance, |to| {
        // A buffer that grows would need the memory twice.
        let mut file =
            Vec::with_capacity(usize::try_from(allowance.file_bytes).unwrap_or_default());
        io::stdin().lock().read_to_end(&mut file)?;
        make(file, to)
    })
}

/// Confines this worker to its allowance, and then lets `make` write the result to stdout.
pub(super) fn serve_confined(
    allowance: Allowance,
    make: impl FnOnce(&mut dyn Write) -> io::Result<()>,
) -> ExitCode {
    std::panic::set_hook(Box::new(worker::exit_on_panic));
    let work = || {
        limit_output(allowance.output_bytes())?;
        confine(allowance.limits())?;
        let mut to = io::BufWriter::new(io::stdout().lock());
        make(&mut to)?;
        to.flush()
    };
    work().map_or(ExitCode::FAILURE, |()| ExitCode::SUCCESS)
}

/// Runs a worker process from `input` to `output`. Returns how it died, if it did.
pub(super) async fn run_worker(
    program: Program,
    role: Role,
    arguments: &[impl AsRef<OsStr> + Sync],
    (input, output): (File, File),
) -> Result<Option<WorkerExit>, ReadError> {
    let mut command = program.command(role).map_err(ReadError::NotStarted)?;
    command.args(arguments);
    let mut command = tokio::process::Command::from(command);
    command.kill_on_drop(true);
    command.stdin(input).stdout(output).stderr(Stdio::piped());

    let mut child = command.spawn().map_err(ReadError::NotStarted)?;
    let stderr = said(&mut child).await;
    let status = child.wait().await.map_err(ReadError::NotStarted)?;
    if status.success() {
        return Ok(None);
    }
    let death = WorkerExit::of(status, &stderr);
    tracing::warn!(
        ?death,
        said = stderr,
        "a parser process died on a file; the node is unaffected"
    );
    Ok(Some(death))
}

/// Passes the content of `input` to `work` on a thread, in place of a worker process.
pub(super) async fn run_on_thread(
    mut input: File,
    work: impl FnOnce(Vec<u8>) -> io::Result<()> + Send + 'static,
) -> Result<(), ReadError> {
    let done = on_thread(move || {
        let mut bytes = Vec::new();
        input.read_to_end(&mut bytes)?;
        work(bytes)
    });
    done.await.ok_or(ReadError::Stopped)?.map_err(ReadError::NotStarted)
}

impl Sandbox {
    /// Parses a data file, and writes its tables to `to`. `kind` is its name and media type.
    ///
    /// # Errors
    ///
    /// Fails if no worker can be started. An unreadable file is reported in the result.
    pub async fn contents(
        &self,
        file: &Path,
        kind: (&str, &str),
        to: &Path,
    ) -> Result<Contents, ReadError> {
        self.contents_by(file, kind, &Instructions::INFER, to).await
    }

    /// Like [`Self::contents`], with instructions for reading the tables.
    pub async fn contents_by(
        &self,
        file: &Path,
        kind: (&str, &str),
        how: &Instructions,
        to: &Path,
    ) -> Result<Contents, ReadError> {
        Ok(self.parse(file, kind, how, to, |full| full).await?.0)
    }

    /// Like [`Self::contents_by`], with the small allowance for a file that no user has requested.
    /// Returns `None` if the worker died within it. That reveals nothing about the file's tables,
    /// so `to` must then be discarded.
    pub(crate) async fn contents_unasked(
        &self,
        file: &Path,
        kind: (&str, &str),
        how: &Instructions,
        to: &Path,
    ) -> Result<Option<Contents>, ReadError> {
        let (contents, death) = self.parse(file, kind, how, to, Allowance::unasked).await?;
        Ok((death.is_none() || contents.is_interrupted).then_some(contents))
    }

    /// Parses a file with the part of its allowance that `grant` returns. Also returns how the
    /// worker died, if it did.
    async fn parse(
        &self,
        file: &Path,
        (name, media_type): (&str, &str),
        how: &Instructions,
        to: &Path,
        grant: fn(Allowance) -> Allowance,
    ) -> Result<(Contents, Option<WorkerExit>), ReadError> {
        let not_started = ReadError::NotStarted;
        let input = File::open(file).map_err(not_started)?;
        let mut output = File::create(to).map_err(not_started)?;
        let allowance = grant(Allowance::of(&input).map_err(not_started)?);
        let _turn = self.turns.wait(allowance).await.ok_or(ReadError::Stopped)?;

        let Some(program) = self.program else {
            let name = name.to_owned();
            let media_type = media_type.to_owned();
            let how = how.clone();
            let work = move || {
                read(
                    (&DataFile(input), allowance.file_bytes),
                    (&name, &media_type),
                    &how,
                    &mut output,
                )
            };
            on_thread(work).await.ok_or(ReadError::Stopped)?.map_err(not_started)?;
            return Ok((read_written_contents(to).map_err(not_started)?, None));
        };

        let instructions_file = write_task_file(how, to).map_err(not_started)?;
        let allowance_json =
            serde_json::to_string(&allowance).map_err(|error| not_started(error.into()))?;
        let arguments = [
            OsStr::new(name),
            OsStr::new(media_type),
            instructions_file.path().as_os_str(),
            OsStr::new(&allowance_json),
        ];

        let memory_mib = allowance.limits().memory_bytes >> 20;
        tracing::debug!(name, memory_mib, "parsing a data file");
        let crash = run_worker(program, Role::TableReader, &arguments, (input, output)).await?;
        let Some(death) = crash else {
            return Ok((read_written_contents(to).map_err(not_started)?, None));
        };
        // A worker also fails if it cannot write, which is not the file's fault.
        if death == WorkerExit::Bug && !Disk::of(to).takes(0) {
            return Err(not_started(io::ErrorKind::StorageFull.into()));
        }

        let contents = contents_after_crash(death, allowance, name, how);
        let mut output = File::create(to).map_err(not_started)?;
        contents.write(&[], &mut output).map_err(not_started)?;
        Ok((contents, Some(death)))
    }
}

fn read_written_contents(path: &Path) -> io::Result<Contents> {
    Contents::read(&mut CheckedFile::open(path)?.reader())
}

/// Returns the contents of a file whose worker died.
fn contents_after_crash(
    death: WorkerExit,
    allowance: Allowance,
    name: &str,
    how: &Instructions,
) -> Contents {
    // The publisher reviews and signs the result for an upload, so that result must stay.
    let is_signed = matches!(how, Instructions::Signed(_) | Instructions::Outlined(_));
    let is_interrupted = is_signed && death == WorkerExit::Killed;
    let mut refusal = crash_refusal(death, allowance);
    if is_interrupted {
        let minutes = Contents::RETRY_AFTER.as_secs() / 60;
        refusal.hint = Some(Sentence {
            swedish: format!("Försök igen om {minutes} minuter, eller hämta filen som den är."),
            english: format!("retry in {minutes} minutes, use another node, or download the file"),
        });
    }
    Contents {
        is_interrupted,
        ..contents_without_tables(refusal, name, PrivacyReport::aborted(), how)
    }
}

/// Returns the reason that a file has no tables after its worker died.
pub(super) fn crash_refusal(death: WorkerExit, allowance: Allowance) -> Refusal {
    let limits = allowance.limits();
    let memory = limits.memory_bytes >> 20;
    let seconds = limits.processor_seconds;
    let (swedish, english) = match death {
        WorkerExit::Memory => (
            format!("den kräver mer än {memory} MiB minne"),
            format!("it needs more than {memory} MiB of memory"),
        ),
        WorkerExit::Work => (
            format!("den kräver mer än {seconds} s processortid"),
            format!("it needs more than {seconds} s of processor time"),
        ),
        WorkerExit::Depth => {
            ("den har för många nivåer".to_owned(), "it is nested too deeply".to_owned())
        }
        WorkerExit::Killed => (
            "serverns minne tog slut när den lästes".to_owned(),
            "the node's machine ran out of memory while reading it".to_owned(),
        ),
        WorkerExit::Bug => (
            "ett fel i programmet avbröt läsningen".to_owned(),
            "a bug in Dela stopped the parser".to_owned(),
        ),
    };

    let message = Sentence {
        swedish: format!("Filen kan inte visas som tabell: {swedish}."),
        english: format!("the file cannot be shown as a table: {english}"),
    };
    let hint = Sentence {
        swedish: "Den kan hämtas som den är. Mindre filer kan visas som tabeller.".to_owned(),
        english: "it can still be downloaded; smaller files may be shown as tables".to_owned(),
    };
    Refusal { message, hint: Some(hint) }
}

#[cfg(test)]
mod tests {
    use super::super::outline::{FIRST_ROWS, OUTLINE_BYTES_MAX, bytes_of};
    use super::*;

    fn contents_of(file: &[u8], name: &str) -> Contents {
        let mut written = Vec::new();
        read((&file, file.len() as u64), (name, ""), &Instructions::INFER, &mut written).unwrap();
        Contents::read(&mut written.as_slice()).unwrap()
    }

    #[test]
    fn a_table_is_outlined_with_its_columns_and_first_rows() {
        let rows: Vec<String> = (0..40).map(|n| format!("0{n:03};{n},5;Åviken\n")).collect();
        let csv = format!("Kod;Halt;Plats\n{}", rows.concat());

        let contents = contents_of(csv.as_bytes(), "prover.csv");

        let [table] = contents.tables.as_slice() else { panic!("{contents:?}") };
        assert_eq!(table.rows, 40);
        assert_eq!(table.first_rows.len(), FIRST_ROWS);
        assert_eq!(table.first_rows[1], ["0001", "1,5", "Åviken"]);
        let kinds: Vec<&str> = table.columns.iter().map(|column| column.kind.as_str()).collect();
        assert_eq!(kinds, ["code", "number", "text"]);
    }

    #[test]
    fn a_file_without_a_table_says_why() {
        let contents = contents_of(b"%PDF-1.7 \x00\x01", "rapport.pdf");
        assert!(contents.tables.is_empty(), "{contents:?}");
        assert!(contents.refusal.is_some(), "{contents:?}");
    }

    #[test]
    fn a_signed_edition_is_read_again_only_if_the_system_killed_its_worker() {
        let is_retried = |exit, instructions: &Instructions| {
            contents_after_crash(exit, Allowance::SMALL, "a.csv", instructions).is_interrupted
        };

        for signed in [Instructions::Signed(Vec::new()), Instructions::Outlined(Vec::new())] {
            assert!(is_retried(WorkerExit::Killed, &signed));
            assert!(!is_retried(WorkerExit::Memory, &signed));
        }

        let unsigned = Instructions::INFER;
        assert!(!is_retried(WorkerExit::Killed, &unsigned));
    }

    #[test]
    fn the_outline_of_the_widest_table_is_bounded() {
        let names: Vec<String> = (0..2_000).map(|n| format!("En ganska lång kolumn {n}")).collect();
        let long_cells = vec!["x".repeat(5_000); 2_000];
        let csv = format!("{}\n{}\n", names.join(";"), long_cells.join(";"));

        let contents = contents_of(csv.as_bytes(), "bred.csv");

        let [table] = contents.tables.as_slice() else { panic!("{contents:?}") };
        assert!(bytes_of(table) <= OUTLINE_BYTES_MAX);
        assert!(table.columns.len() > 10);
    }
}
