//! Parses the tables in a data file in a sandboxed worker, which receives the file on stdin and
//! writes the tables to stdout.
//!
//! Invariant: there is always a result. If a file crashes the worker, the result has no tables and
//! gives the reason.

use std::fs::File;
use std::io::{self, Read as _, Write};
use std::path::Path;
use std::process::{ExitCode, Stdio};

use dela_files::Contents;
use dela_os::subprocess::{Limits, Program, Role, WorkerExit, confine, limit_output};
use dela_protocol::edition::{ColumnOutline, TableOutline};
use dela_tables::{Column, Hint, PrivacyReport, Refusal, Sentence, Table, about, check_privacy};

use super::{ReadError, Sandbox, on_thread, said, worker};

/// What reading one file may take. Tables take at most four times the longest file, beside
/// the file itself.
const LIMITS: Limits = Limits { memory_bytes: 1536 * 1024 * 1024, processor_seconds: 60 };

/// The most bytes that a reader may write: those of a table are fewer than those of its
/// file, but for the shortest.
const OUTPUT_BYTES_MAX: u64 = 512 * 1024 * 1024;

/// How many rows of a table are signed with its edition.
const FIRST_ROWS: usize = 10;

/// How many bytes these rows and the columns may have together: a record has room for those
/// of 64 files.
const OUTLINE_BYTES_MAX: usize = 6 * 1024;

/// How many letters of a value, a name or a description are signed.
const CELL_CHARS_MAX: usize = 120;

/// How many tables of one file are told of in its edition: the sheets that people look at.
const OUTLINES_MAX: usize = 8;

/// Returns the contents of a file that has no tables.
fn refused(refusal: Refusal, name: &str, privacy: PrivacyReport) -> Contents {
    let PrivacyReport { findings, warnings, .. } = privacy;
    let (refusal, about) = (Some(refusal), about(name, &[]));
    Contents { findings, warnings, about, refusal, ..Contents::default() }
}

/// Reads a file, and writes what stands in it.
fn read(file: &[u8], name: &str, media_type: &str, to: &mut impl Write) -> io::Result<()> {
    let some = |text| Some(text).filter(|text: &&str| !text.is_empty());
    let hint = Hint { name: some(name), media_type: some(media_type) };
    let tables = dela_tables::read(file, hint);
    let privacy = check_privacy(file, name, &tables);
    let tables = match tables {
        Ok(tables) => tables,
        Err(unreadable) => {
            return refused(unreadable.0, name, privacy).write(&[], to);
        }
    };
    let packed: Vec<Vec<u8>> = tables.iter().map(Table::encode).collect();
    let lengths = packed.iter().map(|table| u64::try_from(table.len()).unwrap_or(u64::MAX));
    let contents = Contents {
        tables: outlines(&tables),
        findings: privacy.findings,
        warnings: privacy.warnings,
        about: about(name, &tables),
        refusal: None,
        lengths: lengths.collect(),
    };
    contents.write(&packed, to)
}

/// Returns what is signed of the tables of a file.
fn outlines(tables: &[Table]) -> Vec<TableOutline> {
    let mut room = OUTLINE_BYTES_MAX;
    let mut outlines = Vec::new();
    for table in tables.iter().take(OUTLINES_MAX) {
        let outline = outline(table, room);
        let bytes = bytes_of(&outline);
        if bytes > room {
            break;
        }
        room -= bytes;
        outlines.push(outline);
    }
    outlines
}

fn bytes_of(outline: &TableOutline) -> usize {
    let columns = outline
        .columns
        .iter()
        .map(|one| one.name.len() + one.kind.len() + one.unit.len() + one.description.len());
    let cells = outline.first_rows.iter().flatten().map(String::len);
    outline.title.len() + columns.sum::<usize>() + cells.sum::<usize>()
}

fn outline(table: &Table, room: usize) -> TableOutline {
    let column = |column: &Column| ColumnOutline {
        name: cut(column.key()),
        kind: kind_name(column).to_owned(),
        unit: cut(column.unit().unwrap_or_default()),
        description: cut(column.description().unwrap_or_default()),
    };
    let mut outline = TableOutline {
        title: cut(table.title().unwrap_or_default()),
        rows: u64::try_from(table.rows()).unwrap_or(u64::MAX),
        columns: Vec::new(),
        first_rows: Vec::new(),
    };
    // Half of the room is for the rows: who has hundreds of columns tells of the first.
    let mut used = outline.title.len();
    for column in table.columns().iter().map(column) {
        used += column.name.len() + column.kind.len() + column.unit.len();
        used += column.description.len();
        if used > room / 2 {
            break;
        }
        outline.columns.push(column);
    }
    for row in 0..table.rows().min(FIRST_ROWS) {
        let cells: Vec<String> = table.row(row).take(outline.columns.len()).map(cut).collect();
        used += cells.iter().map(String::len).sum::<usize>();
        if used > room {
            break;
        }
        outline.first_rows.push(cells);
    }
    outline
}

fn kind_name(column: &Column) -> &'static str {
    use dela_tables::Kind;
    match column.kind() {
        Kind::Text => "text",
        Kind::Number => "number",
        Kind::Date => "date",
        Kind::Boolean => "boolean",
        Kind::Code => "code",
        Kind::Geometry => "geometry",
    }
}

/// Returns a text on one line, or the beginning of it.
fn cut(text: &str) -> String {
    let text = text.trim();
    match text.char_indices().nth(CELL_CHARS_MAX) {
        Some((end, _)) => format!("{}…", text.get(..end).unwrap_or_default()),
        None => text.to_owned(),
    }
}

/// Does what a reader of tables is started for.
pub fn serve_contents(mut arguments: impl Iterator<Item = std::ffi::OsString>) -> ExitCode {
    let mut argument = || arguments.next().unwrap_or_default().to_string_lossy().into_owned();
    let (name, media_type) = (argument(), argument());
    serve_file(|file, mut to| read(file, &name, &media_type, &mut to))
}

/// Reads the file that is this process's input, and writes what is made of it.
pub(super) fn serve_file(make: impl FnOnce(&[u8], &mut dyn Write) -> io::Result<()>) -> ExitCode {
    std::panic::set_hook(Box::new(worker::end));
    let work = || {
        limit_output(OUTPUT_BYTES_MAX)?;
        confine(LIMITS)?;
        let mut file = Vec::new();
        io::stdin().lock().read_to_end(&mut file)?;
        let mut to = io::BufWriter::new(io::stdout().lock());
        make(&file, &mut to)?;
        to.flush()
    };
    work().map_or(ExitCode::FAILURE, |()| ExitCode::SUCCESS)
}

/// Lets this program, started anew, read a file and write what it makes of it. Returns how it
/// died, if it did.
pub(super) async fn made_by(
    program: Program,
    role: Role,
    arguments: &[&str],
    (input, output): (File, File),
) -> Result<Option<WorkerExit>, ReadError> {
    let mut command = program.command(role).map_err(ReadError::NotStarted)?;
    command.args(arguments);
    let mut command = tokio::process::Command::from(command);
    command.kill_on_drop(true);
    command.stdin(input).stdout(output).stderr(Stdio::piped());
    let mut child = command.spawn().map_err(ReadError::NotStarted)?;
    let said = said(&mut child).await;
    let status = child.wait().await.map_err(ReadError::NotStarted)?;
    if status.success() {
        return Ok(None);
    }
    let death = WorkerExit::of(status, &said);
    tracing::warn!(?death, said, "a parser process died on a file; the node is unaffected");
    Ok(Some(death))
}

impl Sandbox {
    /// Reads what stands in a file of that name, and writes its tables to `to`.
    ///
    /// # Errors
    ///
    /// When no reader can be started. A file that cannot be read is told of in what is
    /// returned.
    pub async fn contents(
        &self,
        file: &Path,
        (name, media_type): (&str, &str),
        to: &Path,
    ) -> Result<Contents, ReadError> {
        let not_started = ReadError::NotStarted;
        let open = || Ok((File::open(file)?, File::create(to)?));
        let (input, mut output) = open().map_err(not_started)?;
        let Some(program) = self.program else {
            let (name, media_type) = (name.to_owned(), media_type.to_owned());
            let work = on_thread(move || {
                let mut bytes = Vec::new();
                (&input).read_to_end(&mut bytes)?;
                read(&bytes, &name, &media_type, &mut output)
            });
            work.await.ok_or(ReadError::Stopped)?.map_err(not_started)?;
            return written(to).map_err(not_started);
        };
        let arguments = [name, media_type];
        let made = made_by(program, Role::TableReader, &arguments, (input, output)).await?;
        let Some(death) = made else { return written(to).map_err(not_started) };
        let contents = refused(too_much(death), name, PrivacyReport::aborted());
        let write = || contents.write(&[], &mut File::create(to)?);
        write().map_err(not_started)?;
        Ok(contents)
    }
}

fn written(path: &Path) -> io::Result<Contents> {
    Contents::read(&mut File::open(path)?)
}

/// Says why a file that has ended its reader has no tables.
fn too_much(death: WorkerExit) -> Refusal {
    let (swedish, english) = match death {
        WorkerExit::Memory | WorkerExit::Work | WorkerExit::Depth | WorkerExit::Killed => (
            "Filen är för stor eller för invecklad för att visas som tabell.",
            "the file is too large or too complex to be shown as a table",
        ),
        WorkerExit::Bug => (
            "Filen kan inte visas som tabell på grund av ett fel i programmet.",
            "the file cannot be shown as a table because of a bug in Dela",
        ),
    };
    let hint = Sentence {
        swedish: "Den kan hämtas som den är.".to_owned(),
        english: "it can still be downloaded".to_owned(),
    };
    let message = Sentence { swedish: swedish.to_owned(), english: english.to_owned() };
    Refusal { message, hint: Some(hint) }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn contents(file: &[u8], name: &str) -> Contents {
        let mut written = Vec::new();
        read(file, name, "", &mut written).unwrap();
        Contents::read(&mut written.as_slice()).unwrap()
    }

    #[test]
    fn a_table_is_told_of_with_its_columns_and_first_rows() {
        let rows: Vec<String> = (0..40).map(|n| format!("0{n:03};{n},5;Åviken\n")).collect();
        let file = format!("Kod;Halt;Plats\n{}", rows.concat());
        let contents = contents(file.as_bytes(), "prover.csv");
        let [table] = contents.tables.as_slice() else { panic!("{contents:?}") };
        assert_eq!((table.rows, table.first_rows.len()), (40, FIRST_ROWS));
        assert_eq!(table.first_rows[1], ["0001", "1,5", "Åviken"]);
        let kinds: Vec<&str> = table.columns.iter().map(|one| one.kind.as_str()).collect();
        assert_eq!(kinds, ["code", "number", "text"]);
    }

    #[test]
    fn a_file_without_a_table_says_why() {
        let contents = contents(b"%PDF-1.7 \x00\x01", "rapport.pdf");
        assert!(contents.tables.is_empty() && contents.refusal.is_some(), "{contents:?}");
    }

    #[test]
    fn what_is_signed_of_the_widest_tables_is_bounded() {
        let names: Vec<String> = (0..2_000).map(|n| format!("En ganska lång kolumn {n}")).collect();
        let cells = vec!["x".repeat(5_000); 2_000].join(";");
        let contents = contents(format!("{}\n{cells}\n", names.join(";")).as_bytes(), "bred.csv");
        let [table] = contents.tables.as_slice() else { panic!("{contents:?}") };
        assert!(bytes_of(table) <= OUTLINE_BYTES_MAX && table.columns.len() > 10);
    }
}
