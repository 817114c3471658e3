//! `dela put`: uploads or removes a dataset's file. An interrupted upload is retried with backoff.

use std::fs::File;
use std::io::{Read as _, Seek as _, SeekFrom};
use std::path::Path;
use std::thread;
use std::time::Duration;

use clap::{ArgGroup, Args};
use dela_protocol::api::{
    EditionReport, Extended, Finding, NewDataset, NewDatasetDetails, UploadNotices,
};
use dela_protocol::dcat::Text;
use dela_protocol::id::FileId;
use dela_protocol::limits::SHARED_FILE_BYTES_MAX;
use dela_tables::{Hint, about, read};
use tempfile::NamedTempFile;

use super::federation::confirm::ConfirmArgs;
use super::publish::{self, parse_text};
use super::redact::{self, RuleArgs};
use super::removal::RemovalArgs;
use super::spec::joining::{JoiningArgs, show_conformance};
use super::{schema, tables};
use crate::args::{Global, TokenArgs};
use crate::client::{Answer, Client, ClientError, PutOptions, TableNotices, UploadedFile};
use crate::error::Error;
use crate::lookup::DatasetName;
use crate::output::{DescribedBy, Output, bytes, clean, number};

/// The hint after a dry run.
const DRY_RUN_HINT: &str = "nothing was shared; repeat the command without --dry-run to share the \
    file without uploading it again";

/// The backoff between attempts to resume an upload, in seconds. It starts over whenever the upload
/// progresses. The first delays cover a node's restart, and the total a network outage of a few
/// minutes.
const RETRY_DELAYS_S: [u64; 10] = [1, 2, 4, 8, 15, 30, 30, 30, 60, 60];

/// How much of a file is read to find a title for a new dataset. The title is at the top of a text
/// file; a larger workbook gets its title from its name.
const TITLE_SEARCH_BYTES_MAX: u64 = 16 * 1024 * 1024;

/// Upload a file to a dataset and share it, or remove a shared file
///
/// The node stores the file and signs an edition. Every node shows the columns and first rows of
/// its tables, and fetches the file on request. A file with the same name becomes a new edition,
/// and earlier editions stay available. Uploading a file again repairs it if the node has lost it.
///
/// Each table is read by a schema: its header, column types and units, and what may be summed. The
/// node proposes one, which --dry-run shows with all warnings. Confirm or correct it with --schema,
/// or later with `dela schema`. A confirmed schema carries over to later editions.
///
/// With --part-of, files such as those of twelve months are queried and downloaded as one table.
/// `dela table` changes that later.
///
/// With --conforms-to, the dataset joins a specification, and the node reports how the file
/// conforms. No row is dropped for a cell that deviates.
///
/// A file with personal identity numbers or hidden content, or one that could be checked only in
/// part, is refused unless you mask the numbers with --mask, or pass --force. Files cannot be added to
/// a restricted or non-public dataset.
///
/// An empty file, a web page or an error message does not replace a table unless you pass --force.
/// A sharp change, which is mostly a breach of the file's contract, needs confirmation at
/// a terminal. In a script, it is published with a warning, or with --guard held for review.
///
/// A file can be up to 1 GiB. An interrupted upload resumes automatically, or when you repeat the
/// command.
#[derive(Debug, Args)]
#[command(group = ArgGroup::new("described").args(["description", "dry_run"]).multiple(true))]
#[command(group = ArgGroup::new("shared").args(["remove", "revert"]).conflicts_with("RuleArgs"))]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag")]
pub(crate) struct PutArgs {
    /// The file to upload, or `-` for stdin (requires --name)
    #[arg(value_name = "FILE", required_unless_present_any = ["remove", "revert"])]
    file: Option<String>,
    /// The dataset: its id, id prefix, IRI, exact title or page URL
    #[arg(long, value_name = "DATASET", required_unless_present = "new")]
    #[arg(conflicts_with_all = ["publisher", "publisher_iri", "publisher_type"])]
    dataset: Option<DatasetName>,
    /// Create a new dataset for the file (requires --description, except with --dry-run); repeating
    /// the command adds an edition to that dataset
    #[arg(long, conflicts_with_all = ["dataset", "remove"], requires = "described")]
    new: bool,
    /// Set the new dataset's title [default: derived from the file]
    #[arg(long, value_name = "TEXT[@LANG]", value_parser = parse_text, requires = "new")]
    title: Vec<Text>,
    /// Describe the new dataset in a few sentences
    #[arg(long, value_name = "TEXT[@LANG]", value_parser = parse_text, requires = "new")]
    description: Vec<Text>,
    /// Set the new dataset's licence: CC0-1.0, CC-BY-4.0, or an IRI
    #[arg(long, alias = "license", requires = "new")]
    licence: Option<String>,
    #[command(flatten)]
    joining: JoiningArgs,
    /// Share the file under this name [default: its file name]
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
    /// Make the file a new edition of the dataset's file with this name, instead of adding it
    #[arg(long, value_name = "NAME", conflicts_with_all = ["new", "remove"])]
    replaces: Option<String>,
    /// Make the file a part of the multi-file table with this name, or of one with this other file
    #[arg(long, value_name = "TABLE", conflicts_with_all = ["remove", "revert"])]
    part_of: Option<String>,
    /// Read the file by this Table Schema or CSVW file, and confirm that schema
    #[arg(long, value_name = "FILE", conflicts_with = "remove")]
    schema: Option<String>,
    /// Save the schema that the file is read by to a new file, to edit it and pass it to --schema
    #[arg(long, value_name = "FILE", conflicts_with = "remove")]
    save_schema: Option<String>,
    /// Share the file even if the privacy check finds personal identity numbers or hidden content,
    /// or can check only part of it, or if it looks like a failed export
    #[arg(long, alias = "anyway")]
    force: bool,
    /// Hold the file for review, and exit with 1, if it has a sharp change; see `dela contract`
    #[arg(long, conflicts_with_all = ["new", "remove"])]
    guard: bool,
    /// Make the earlier edition --edition of the shared file with this name current again
    #[arg(long, value_name = "NAME", requires = "edition", conflicts_with_all = [
        "file", "new", "name", "replaces", "schema", "save_schema", "guard", "dry_run",
        "conforms_to",
    ])]
    revert: Option<String>,
    /// Upload the file and show its proposed schema and warnings, without sharing it
    #[arg(long)]
    dry_run: bool,
    /// Remove the shared file with this name, and permanently delete all its editions
    #[arg(
        long,
        alias = "take-back",
        value_name = "NAME",
        conflicts_with_all = ["file", "name", "force", "dry_run", "conforms_to"]
    )]
    remove: Option<String>,
    #[command(flatten)]
    removal: RemovalArgs,
    #[command(flatten)]
    confirm: ConfirmArgs,
    #[command(flatten)]
    token: TokenArgs,
    #[command(flatten)]
    rules: RuleArgs,
}

impl PutArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let piped = (self.file.as_deref() == Some("-")).then(|| self.read_stdin()).transpose()?;
        let piped_path = piped.as_ref().map(|file| file.path().to_string_lossy());
        let shown =
            if piped.is_some() { "stdin" } else { self.file.as_deref().unwrap_or_default() };
        let path = piped_path.as_deref().unwrap_or(shown);
        refuse_oversized(path, shown)?;
        let client = global.writing_client(&self.token, output);
        let dataset = match &self.dataset {
            Some(name) if self.remove.is_some() => Some(name.resolve_for_deletion(&client)?),
            name => name.as_ref().map(|name| name.resolve_own(&client)).transpose()?,
        };
        if let (Some(dataset), Some(name)) = (&dataset, &self.remove) {
            return self.removal.run(&client, (dataset, name), false, &self.confirm, output);
        }
        if let (Some(dataset), Some(name), Some(hash)) =
            (&dataset, &self.revert, &self.removal.edition)
        {
            let answer = client.make_current(dataset, name, hash, self.force)?;
            if output.is_json() {
                return Ok(output.json(&answer.json)?);
            }
            output.done(&format!("The earlier edition of {} is current again", clean(name)))?;
            return Ok(tables::outlines(&answer.value.edition, None, output)?);
        }
        let own_name = Path::new(path).file_name().map(|name| name.to_string_lossy().into_owned());
        let name = self.name.clone().or(own_name).unwrap_or_default();
        let new = (self.new && !self.dry_run).then(|| self.new_dataset(path, &name)).transpose()?;
        if let Some(saved) = self.save_schema.as_deref().filter(|saved| Path::new(saved).exists()) {
            return Err(Error::refused(format!("{saved} already exists")).hint(
                "nothing was uploaded; give --save-schema another name, or delete that file",
            ));
        }
        let schema = self.schema.as_deref().map(|path| {
            schema::read(path)?;
            send(&client, path, path, output)
        });
        let schema = schema.transpose()?;
        let redact = self.rules.parameter()?;
        let upload = send(&client, path, &name, output)?;
        let (anyway, dry_run) = (self.force, self.dry_run);
        let file = UploadedFile {
            name: &name,
            upload: &upload,
            schema: schema.as_deref(),
            replaces: self.replaces.as_deref(),
            part_of: self.part_of.as_deref(),
            redact: redact.as_deref(),
            conforms_to: &self.joining.conforms_to,
            options: PutOptions { anyway, dry_run, language: output.request_language() },
            on_change: match (self.guard, !dry_run && self.confirm.can_ask()) {
                (true, _) => Some("guard"),
                (false, is_at_terminal) => is_at_terminal.then_some("ask"),
            },
        };
        match (dataset, new) {
            (Some(dataset), _) => self.share(&client, &dataset, file, output),
            (None, Some(new)) => self.publish(&client, &new, file, output),
            (None, None) => self.preview(&client, file, output),
        }
    }

    /// Saves stdin in a temporary file, because an upload is hashed first and may be resumed.
    fn read_stdin(&self) -> Result<NamedTempFile, Error> {
        if self.name.is_none() {
            return Err(Error::usage("a file from stdin needs a name")
                .hint("add one that stays the same across editions, such as --name prover.csv"));
        }
        let save = || {
            let mut file = NamedTempFile::new()?;
            std::io::copy(&mut std::io::stdin().take(SHARED_FILE_BYTES_MAX + 1), &mut file)?;
            Ok(file)
        };
        save().map_err(|error: std::io::Error| {
            Error::refused(format!("stdin cannot be saved in a temporary file: {error}"))
                .hint("set TMPDIR to a folder with enough free space")
        })
    }

    /// Shares an uploaded file. At a terminal, prompts for confirmation if the node reports
    /// findings.
    fn share_or_ask(
        &self,
        client: &Client,
        dataset: &str,
        mut file: UploadedFile<'_>,
        output: &mut Output,
    ) -> Result<Answer<EditionReport>, Error> {
        let first = self.while_reading(output, || match client.share_uploaded(dataset, file) {
            Err(ClientError::Refused { problem, .. })
                if file.on_change == Some("ask")
                    && (problem.status == 400 || !problem.findings.is_empty()) =>
            {
                Ok(Err(problem))
            }
            other => other.map(Ok),
        })?;
        match first {
            Ok(answer) => return Ok(answer),
            // A node of an earlier release does not know the flag.
            Err(problem) if problem.findings.is_empty() => file.on_change = None,
            Err(problem) => {
                let found: Vec<_> = problem.findings.iter().map(|it| clean(&it.message)).collect();
                if !self.confirm.offer(&found, "share the file anyway?", output)? {
                    return Err(Error::refused("cancelled; nothing was shared"));
                }
                file.options.anyway = true;
            }
        }
        self.while_reading(output, || client.share_uploaded(dataset, file))
    }

    /// Shows a spinner during a request in which the node parses the uploaded file.
    fn while_reading<T>(
        &self,
        output: &Output,
        request: impl FnOnce() -> Result<T, ClientError>,
    ) -> Result<T, Error> {
        let answer = output.with_spinner("The node is reading and checking the file", request);
        answer.map_err(|error| Error::from(error).in_file(self.file.as_deref().unwrap_or_default()))
    }

    /// Saves the schemas of the file's tables if `--save-schema` is set, and returns `notices`.
    fn notices(&self, notices: TableNotices, output: &mut Output) -> Result<TableNotices, Error> {
        if let Some(path) = &self.save_schema {
            schema::save(path, &notices.schemas, output)?;
        }
        Ok(notices)
    }

    fn share(
        &self,
        client: &Client,
        dataset: &str,
        file: UploadedFile<'_>,
        output: &mut Output,
    ) -> Result<(), Error> {
        let answer = self.share_or_ask(client, dataset, file, output)?;
        let notices = self.notices(answer.extension(), output)?;
        if output.is_json() {
            return Ok(output.json(&answer.json)?);
        }
        let report = Extended { more: answer.extension(), base: answer.value };
        show(&report, &notices, file, output)?;
        show_conformance(&notices.conformance, client, output)?;
        self.offer_removal(client, &report, output)
    }

    fn publish(
        &self,
        client: &Client,
        new: &Extended<NewDataset, NewDatasetDetails>,
        file: UploadedFile<'_>,
        output: &mut Output,
    ) -> Result<(), Error> {
        let mut answer = self.while_reading(output, || client.publish_uploaded(new, file))?;
        let notices = self.notices(answer.extension(), output)?;
        if output.is_json() {
            return Ok(output.json(&answer.json)?);
        }
        // The list of findings about the description is truncated, so the findings about the file
        // are printed separately, in full.
        let is_about_file = |one: &Finding| {
            [file.name, "schema"].contains(&one.subject.as_str())
                || one.rule == "unknown-specification"
        };
        let (about_file, others): (Vec<_>, _) =
            core::mem::take(&mut answer.value.warnings).into_iter().partition(is_about_file);
        answer.value.warnings = others;
        publish::show_described(
            &answer.value,
            &answer.extension(),
            Some(DescribedBy::Put),
            output,
        )?;
        redact::show(&notices.redaction, output)?;
        show_conformance(&notices.conformance, client, output)?;
        tables::warn(&about_file, output);
        Ok(())
    }

    fn preview(
        &self,
        client: &Client,
        file: UploadedFile<'_>,
        output: &mut Output,
    ) -> Result<(), Error> {
        let answer = self.while_reading(output, || client.preview(file))?;
        let notices = self.notices(answer.extension(), output)?;
        if output.is_json() {
            return Ok(output.json(&answer.json)?);
        }
        let preview = answer.value;
        output.line(&format!("Public preview of {}:", clean(&preview.name)))?;
        tables::outlines(&preview.edition, preview.no_table.as_deref(), output)?;
        redact::show(&notices.redaction, output)?;
        tables::schemas(&notices.schemas, output)?;
        show_conformance(&notices.conformance, client, output)?;
        tables::warn(&preview.warnings, output);
        output.suggest(DRY_RUN_HINT);
        Ok(())
    }

    /// Offers to delete the earlier editions that had privacy findings: with a question at a
    /// terminal, and otherwise by printing the commands.
    fn offer_removal(
        &self,
        client: &Client,
        report: &Extended<EditionReport, UploadNotices>,
        output: &mut Output,
    ) -> Result<(), Error> {
        let (name, dataset) = (clean(&report.name), report.dataset.to_string());
        for edition in &report.more.editions_with_findings {
            let fact =
                format!("an earlier edition of {name} had privacy findings and is still public");
            if !self.dry_run
                && self.confirm.offer(&[&fact], "permanently delete that edition?", output)?
            {
                client.take_back_edition(&dataset, &report.name, edition)?;
                output.done("Removed the earlier edition")?;
                continue;
            }
            output.line(&fact)?;
            let name = name.replace('\'', r"'\''");
            output.line(&format!(
                "  to delete it: dela put --remove='{name}' --edition {edition} --dataset {dataset}"
            ))?;
        }
        Ok(())
    }

    /// Builds a new dataset from the flags. Without `--title`, the title comes from the file.
    fn new_dataset(
        &self,
        path: &str,
        name: &str,
    ) -> Result<Extended<NewDataset, NewDatasetDetails>, Error> {
        let mut title = self.title.clone();
        if title.is_empty() {
            let (mut start, mut bytes) = (open(path)?.0.take(TITLE_SEARCH_BYTES_MAX), Vec::new());
            start.read_to_end(&mut bytes).map_err(|error| Error::cannot_read(path, &error))?;
            if start.limit() == 0 {
                // A character that is cut in two would change the detected encoding.
                bytes.truncate(bytes.iter().rposition(|byte| *byte == b'\n').unwrap_or_default());
            }
            let hint = Hint { name: Some(name), ..Hint::default() };
            let found = about(name, &read(&bytes, hint).unwrap_or_default());
            let language = found.is_swedish.then(|| "sv".to_owned());
            title.push(Text { text: found.title, language });
        }
        let base = NewDataset {
            title,
            description: self.description.clone(),
            licence: self.licence.clone(),
            ..NewDataset::default()
        };
        Ok(Extended { base, more: self.joining.details() })
    }
}

/// Refuses a file that no node accepts, without reading it. `shown` is its name in the message.
pub(super) fn refuse_oversized(path: &str, shown: &str) -> Result<(), Error> {
    let length = Path::new(path).metadata().map_or(0, |metadata| metadata.len());
    if length <= SHARED_FILE_BYTES_MAX {
        return Ok(());
    }
    let (length, limit) = (number(length), SHARED_FILE_BYTES_MAX >> 30);
    let message =
        format!("{shown} has {length} bytes, more than the limit of {limit} GiB for shared files");
    Err(Error::refused(message).hint(
        "split it into several files, for example one for each year; or host it on a web server \
         and link to it with `dela publish --download URL`",
    ))
}

fn open(path: &str) -> Result<(File, u64), Error> {
    let opened = File::open(path).and_then(|file| Ok((file.metadata()?, file)));
    match opened {
        Ok((is, file)) if is.is_file() => Ok((file, is.len())),
        Ok(_) => Err(Error::refused(format!("{path} is not a regular file"))
            .hint("upload one file at a time")),
        Err(error) => Err(Error::cannot_read(path, &error)),
    }
}

/// Uploads a file, or the part that the node lacks, and returns the upload's id. Resumes with
/// backoff if the connection breaks.
fn send(client: &Client, path: &str, name: &str, output: &mut Output) -> Result<String, Error> {
    let (mut file, length) = open(path)?;
    let mut hasher = blake3::Hasher::new();
    let bar = output.progress(length, &format!("Hashing {}", clean(name)), true);
    let hashed = hasher.update_reader(bar.wrap_read(&file)).map(drop);
    bar.finish_and_clear();
    hashed.map_err(|error| Error::cannot_read(path, &error))?;
    let hash = FileId::from_bytes(*hasher.finalize().as_bytes());
    let mut begun =
        client.begin_upload(&hash, length).map_err(|error| Error::from(error).in_file(path))?;
    if begun.offset > 0 {
        output.say(&format!("resuming: {} already uploaded", bytes(begun.offset)));
    }
    let bar = output.progress(length, &format!("Uploading {}", clean(name)), true);
    let mut pauses = RETRY_DELAYS_S.iter();
    while begun.offset < length {
        bar.set_position(begun.offset);
        file.seek(SeekFrom::Start(begun.offset))
            .map_err(|error| Error::cannot_read(path, &error))?;
        let sent = client.go_on(&begun, &mut bar.wrap_read(&file), length - begun.offset);
        let Err(mut error) = sent else { break };
        // Retry until the node responds or the delays run out. Progress resets the backoff.
        begun = loop {
            let pause = pauses.next().filter(|_| is_transient(&error));
            let Some(pause) = pause else { return Err(Error::from(error).in_file(path)) };
            thread::sleep(Duration::from_secs(*pause));
            match client.begin_upload(&hash, length) {
                Ok(again) => {
                    if again.offset > begun.offset {
                        pauses = RETRY_DELAYS_S.iter();
                    }
                    break again;
                }
                Err(again) => error = again,
            }
        };
    }
    bar.finish_and_clear();
    Ok(begun.id)
}

/// Returns whether the error is temporary, so that a retry may succeed.
fn is_transient(error: &ClientError) -> bool {
    match error {
        ClientError::Unreachable { .. } | ClientError::BrokenOff { .. } => true,
        // The request timed out, another client is uploading the same file, or the node is
        // starting.
        other => matches!(other.status(), Some(408 | 409 | 503)),
    }
}

fn show(
    report: &Extended<EditionReport, UploadNotices>,
    notices: &TableNotices,
    file: UploadedFile<'_>,
    output: &mut Output,
) -> Result<(), Error> {
    let (name, dry_run) = (clean(&report.name), file.options.dry_run);
    if report.more.repaired {
        output.done(&format!("Repaired {name}: the node had lost or damaged its bytes"))?;
    } else if !report.is_new && file.schema.is_none() && file.replaces.is_none() {
        output.done(&format!("{name} is already shared and has not changed"))?;
    } else if dry_run {
        output.line(&format!("Public preview of {name}:"))?;
    } else {
        output.done(&format!("Shared {name}"))?;
    }
    output.field("replaces", &clean(file.replaces.unwrap_or_default()))?;
    output.field("part of", &clean(report.more.part_of.as_deref().unwrap_or_default()))?;
    tables::outlines(&report.edition, report.no_table.as_deref(), output)?;
    redact::show(&notices.redaction, output)?;
    output.field("bytes", &number(report.edition.bytes))?;
    output.field("blake3", &report.edition.file.to_string())?;
    if let Some(difference) = &notices.difference {
        tables::difference(difference, output)?;
    }
    if dry_run {
        tables::schemas(&notices.schemas, output)?;
    }
    // Earlier editions are dealt with by `offer_removal`.
    let warnings = report.more.warnings.iter();
    tables::warn(warnings.filter(|one| one.rule != "earlier-edition-has-findings"), output);
    if !dry_run && report.more.warnings.iter().any(|one| one.rule == "sharp-change") {
        output.suggest("--guard holds such a change for review instead of publishing it");
    }
    if report.more.warnings.iter().any(|one| one.rule == "like-files") {
        output.suggest(&format!(
            "`dela table {}` shows how to join them or keep them apart",
            report.dataset.short()
        ));
    }
    output.suggest(if dry_run {
        DRY_RUN_HINT
    } else {
        "the file is on the dataset's page now, and will be on other nodes within seconds"
    });
    Ok(())
}
