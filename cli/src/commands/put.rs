//! `dela put`: uploads or removes a dataset's file.

mod transfer;

use std::io::Read as _;
use std::path::Path;

use clap::{ArgGroup, Args};
use dela_protocol::api::{
    DataUrls, DatasetView, EditionReport, Extended, NewDataset, NewDatasetDetails, UploadNotices,
};
use dela_protocol::dcat::Text;
use dela_protocol::id::EntityId;
use dela_protocol::limits::SHARED_FILE_BYTES_MAX;
use dela_tables::{Hint, about, read};
use tempfile::NamedTempFile;

pub(super) use self::transfer::refuse_oversized;
use self::transfer::{open, send};
use super::federation::confirm::ConfirmArgs;
use super::publish::{self, parse_text};
use super::redact::{self, RuleArgs};
use super::removal::{RemovalArgs, RemovalMode};
use super::spec::joining::{JoiningArgs, show_conformance};
use super::{revert, schema, tables};
use crate::args::{Global, TokenArgs};
use crate::client::{Answer, Client, ClientError, PutOptions, TableNotices, UploadedFile};
use crate::error::Error;
use crate::lookup::DatasetName;
use crate::output::{Output, clean, number, shell_word};

/// The message of the spinner while the node parses an uploaded file.
const READING_MESSAGE: &str = "The node is reading and checking the file";

/// The hint after a dry run.
const DRY_RUN_HINT: &str = "nothing was shared; repeat the command without --dry-run to share the \
    file without uploading it again";

/// How much of a file is read to find a title for a new dataset. The title is at the top of a text
/// file; a larger workbook gets its title from its name.
const TITLE_SEARCH_BYTES_MAX: u64 = 16 * 1024 * 1024;

/// Upload a file to a dataset, and share it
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
    /// Create a dataset for the file, with --description
    ///
    /// Repeating the command adds an edition to that dataset. With --dry-run, no description is needed.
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
    /// The file's period in its table, such as 2025-03 [default: the one that its dates or name show]
    #[arg(long, value_name = "PERIOD", conflicts_with_all = ["new", "remove", "revert"])]
    period: Option<String>,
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
    /// Hold a file with a sharp change for review, and exit with 1
    #[arg(long, conflicts_with_all = ["new", "remove"])]
    guard: bool,
    /// The same as `dela revert`
    #[arg(long, hide = true, value_name = "NAME", requires = "edition", conflicts_with_all = [
        "file", "new", "name", "replaces", "schema", "save_schema", "guard", "dry_run",
        "conforms_to",
    ])]
    revert: Option<String>,
    /// Show the proposed schema and the warnings, without sharing the file
    #[arg(long)]
    dry_run: bool,
    /// Remove the shared file with this name, and permanently delete all its editions
    #[arg(
        long,
        hide = true,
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
        let file_argument = self.file.as_deref().unwrap_or_default();
        let stdin_copy = if file_argument == "-" { Some(self.read_stdin()?) } else { None };
        let (path, display_name) = match &stdin_copy {
            Some(copy) => (copy.path().to_string_lossy(), "stdin"),
            None => (file_argument.into(), file_argument),
        };
        refuse_oversized(&path, display_name)?;

        let client = global.writing_client(&self.token, output);
        let dataset = match &self.dataset {
            Some(name) if self.remove.is_some() => Some(name.resolve_for_deletion(&client)?),
            Some(name) => Some(name.resolve_own(&client)?),
            None => None,
        };

        if let Some(dataset) = &dataset {
            if let Some(name) = &self.remove {
                return self.removal.run(
                    &client,
                    dataset,
                    name,
                    RemovalMode::Permanent,
                    &self.confirm,
                    output,
                );
            }
            if let Some(name) = &self.revert
                && let Some(edition) = &self.removal.edition
            {
                let edition = edition.resolve(&client, dataset, Some(name))?;
                return revert::revert(&client, dataset, name, &edition, self.force, output);
            }
        }
        self.upload(&client, dataset.as_deref(), &path, output)
    }

    /// Uploads a file, and shares it in an existing or a new dataset, or only previews it.
    fn upload(
        &self,
        client: &Client,
        dataset: Option<&str>,
        path: &str,
        output: &mut Output,
    ) -> Result<(), Error> {
        let name = self.shared_name(path);
        let creates_dataset = self.new && !self.dry_run;
        let new_dataset = if creates_dataset { Some(self.new_dataset(path, &name)?) } else { None };
        self.refuse_to_overwrite_schema()?;

        // A token for one dataset cannot start resumable uploads, and sends the file with the request.
        let is_resumable = dataset.is_none() || !client.has_dataset_token();
        let schema_upload_id = self.upload_schema(client, output)?;
        let redaction_rules = self.rules.parameter()?;
        let upload_id =
            if is_resumable { send(client, path, &name, output)? } else { String::new() };

        let file = UploadedFile {
            name: &name,
            upload: &upload_id,
            schema: schema_upload_id.as_deref(),
            replaces: self.replaces.as_deref(),
            part_of: self.part_of.as_deref(),
            period: self.period.as_deref(),
            redact: redaction_rules.as_deref(),
            conforms_to: &self.joining.conforms_to,
            options: PutOptions {
                anyway: self.force,
                dry_run: self.dry_run,
                language: output.request_language(),
            },
            on_change: self.reaction_to_sharp_change(is_resumable),
        };
        let unsent_path = if is_resumable { None } else { Some(path) };
        match (dataset, new_dataset) {
            (Some(dataset), _) => self.share(client, dataset, file, unsent_path, output),
            (None, Some(new_dataset)) => self.publish(client, &new_dataset, file, output),
            (None, None) => self.preview(client, file, output),
        }
    }

    /// Returns `--name`, or else the name of the file.
    fn shared_name(&self, path: &str) -> String {
        let file_name = Path::new(path).file_name().unwrap_or_default();
        self.name.clone().unwrap_or_else(|| file_name.to_string_lossy().into_owned())
    }

    fn refuse_to_overwrite_schema(&self) -> Result<(), Error> {
        match &self.save_schema {
            Some(path) if Path::new(path).exists() => Err(Error::refused(format!(
                "{path} already exists"
            ))
            .hint("nothing was uploaded; give --save-schema another name, or delete that file")),
            _ => Ok(()),
        }
    }

    /// Validates and uploads the file of `--schema`, and returns the upload's id.
    fn upload_schema(&self, client: &Client, output: &mut Output) -> Result<Option<String>, Error> {
        let Some(path) = &self.schema else { return Ok(None) };
        schema::read(path)?;
        send(client, path, path, output).map(Some)
    }

    /// Returns the query flag that selects how the node handles a sharp change.
    fn reaction_to_sharp_change(&self, is_resumable: bool) -> Option<&'static str> {
        let can_ask = !self.dry_run && is_resumable && self.confirm.can_ask();
        if self.guard { Some("guard") } else { can_ask.then_some("ask") }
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
    fn share_with_confirmation(
        &self,
        client: &Client,
        dataset: &str,
        mut file: UploadedFile<'_>,
        output: &mut Output,
    ) -> Result<Answer<EditionReport>, Error> {
        let may_ask = file.on_change == Some("ask");
        let first_attempt =
            output.with_spinner(READING_MESSAGE, || client.share_uploaded(dataset, file));
        match first_attempt {
            Err(ClientError::Refused { problem, .. })
                if may_ask && !problem.findings.is_empty() =>
            {
                let messages: Vec<_> =
                    problem.findings.iter().map(|finding| clean(&finding.message)).collect();
                if !self.confirm.offer(&messages, "share the file anyway?", output)? {
                    return Err(Error::refused("cancelled; nothing was shared"));
                }
                file.options.anyway = true;
            }
            // A node of an earlier release does not know the flag `ask`.
            Err(error) if may_ask && error.status() == Some(400) => file.on_change = None,
            result => return result.map_err(|error| self.error_about_file(error)),
        }
        self.while_reading(output, || client.share_uploaded(dataset, file))
    }

    /// Shows a spinner during a request in which the node parses the uploaded file.
    fn while_reading<T>(
        &self,
        output: &Output,
        request: impl FnOnce() -> Result<T, ClientError>,
    ) -> Result<T, Error> {
        output.with_spinner(READING_MESSAGE, request).map_err(|error| self.error_about_file(error))
    }

    fn error_about_file(&self, error: ClientError) -> Error {
        Error::from(error).in_file(self.file.as_deref().unwrap_or_default())
    }

    /// Saves the schemas of the file's tables if `--save-schema` is set.
    fn save_schema_if_requested(
        &self,
        notices: &TableNotices,
        output: &mut Output,
    ) -> Result<(), Error> {
        let Some(path) = &self.save_schema else { return Ok(()) };
        schema::save(path, &notices.schemas, output)
    }

    /// Shares a file in an existing dataset. `unsent_path` is its path, if it has not been uploaded.
    fn share(
        &self,
        client: &Client,
        dataset: &str,
        file: UploadedFile<'_>,
        unsent_path: Option<&str>,
        output: &mut Output,
    ) -> Result<(), Error> {
        let answer = match unsent_path {
            Some(path) => {
                let (mut content, length) = open(path)?;
                self.while_reading(output, || {
                    client.share_content(dataset, file, &mut content, length)
                })?
            }
            None => self.share_with_confirmation(client, dataset, file, output)?,
        };
        let notices: TableNotices = answer.extension();
        self.save_schema_if_requested(&notices, output)?;
        if output.is_json() {
            return Ok(output.json(&answer.json)?);
        }
        let report = Extended { more: answer.extension(), base: answer.value };
        show(client, &report, &notices, file, output)?;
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
        let answer = self.while_reading(output, || client.publish_uploaded(new, file))?;
        let notices: TableNotices = answer.extension();
        self.save_schema_if_requested(&notices, output)?;
        if output.is_json() {
            return Ok(output.json(&answer.json)?);
        }

        let report = &answer.value;
        publish::show_outcome(report, &answer.extension(), output)?;
        let dataset = fetch_dataset_if_possible(client, report.id);
        if let Some(dataset) = &dataset
            && let Some(shared) = dataset.files.iter().find(|shared| shared.name == file.name)
            && let Some(edition) = shared.newest()
        {
            tables::print_outlines(edition, output)?;
        }
        output.field("page", &page_url(client, report.id, dataset.as_ref()))?;
        redact::show_rules(&notices.redaction, output)?;
        show_conformance(&notices.conformance, client, output)?;
        output.summarise_findings(report);
        Ok(())
    }

    fn preview(
        &self,
        client: &Client,
        file: UploadedFile<'_>,
        output: &mut Output,
    ) -> Result<(), Error> {
        let answer = self.while_reading(output, || client.preview(file))?;
        let notices: TableNotices = answer.extension();
        self.save_schema_if_requested(&notices, output)?;
        if output.is_json() {
            return Ok(output.json(&answer.json)?);
        }
        let preview = answer.value;
        output.line(&format!("Public preview of {}:", clean(&preview.name)))?;
        tables::print_outlines_or_reason(&preview.edition, preview.no_table.as_deref(), output)?;
        redact::show_rules(&notices.redaction, output)?;
        tables::print_schemas(&notices.schemas, output)?;
        show_conformance(&notices.conformance, client, output)?;
        tables::print_warnings(&preview.warnings, output);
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
        let name = clean(&report.name);
        let dataset = report.dataset.to_string();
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
            let name = shell_word(&name);
            output.line(&format!(
                "  to delete it: dela put --remove={name} --edition {edition} --dataset {dataset}"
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
        let title = if self.title.is_empty() {
            vec![title_from_file(path, name)?]
        } else {
            self.title.clone()
        };
        let base = NewDataset {
            title,
            description: self.description.clone(),
            licence: self.licence.clone(),
            ..NewDataset::default()
        };
        Ok(Extended { base, more: self.joining.details() })
    }
}

/// Fetches a dataset for its details in a report. The write has succeeded, so a failure is no error.
fn fetch_dataset_if_possible(
    client: &Client,
    id: EntityId,
) -> Option<Extended<DatasetView, DataUrls>> {
    let answer = client.dataset(&id.to_string()).ok()?;
    Some(Extended { more: answer.extension(), base: answer.value })
}

/// Returns the public URL of a dataset's page. An older node does not state it.
fn page_url(
    client: &Client,
    id: EntityId,
    dataset: Option<&Extended<DatasetView, DataUrls>>,
) -> String {
    match dataset {
        Some(dataset) if !dataset.more.page_url.is_empty() => dataset.more.page_url.clone(),
        _ => client.node().url(&["dataset", &id.to_string()], &[]),
    }
}

fn title_from_file(path: &str, name: &str) -> Result<Text, Error> {
    let (file, _) = open(path)?;
    let mut reader = file.take(TITLE_SEARCH_BYTES_MAX);
    let mut bytes = Vec::new();
    reader.read_to_end(&mut bytes).map_err(|error| Error::cannot_read(path, &error))?;

    let is_truncated = reader.limit() == 0;
    if is_truncated {
        // A character that is cut in two would change the detected encoding.
        let last_line_end = bytes.iter().rposition(|byte| *byte == b'\n').unwrap_or_default();
        bytes.truncate(last_line_end);
    }

    let tables = read(&bytes, Hint { name: Some(name), ..Hint::default() }).unwrap_or_default();
    let description = about(name, &tables);
    Ok(Text { text: description.title, language: description.is_swedish.then(|| "sv".to_owned()) })
}

fn show(
    client: &Client,
    report: &Extended<EditionReport, UploadNotices>,
    notices: &TableNotices,
    file: UploadedFile<'_>,
    output: &mut Output,
) -> Result<(), Error> {
    show_headline(report, file, output)?;
    output.field("replaces", &clean(file.replaces.unwrap_or_default()))?;
    output.field("part of", &clean(report.more.part_of.as_deref().unwrap_or_default()))?;
    output.field("period", &clean(report.more.period.as_deref().unwrap_or_default()))?;
    tables::print_outlines_or_reason(&report.edition, report.no_table.as_deref(), output)?;
    redact::show_rules(&notices.redaction, output)?;
    output.field("bytes", &number(report.edition.bytes))?;
    output.field("blake3", &report.edition.file.to_string())?;
    if let Some(difference) = &notices.difference {
        tables::print_difference(difference, output)?;
    }

    if file.options.dry_run {
        tables::print_schemas(&notices.schemas, output)?;
    } else {
        let dataset = fetch_dataset_if_possible(client, report.dataset);
        output.field("page", &page_url(client, report.dataset, dataset.as_ref()))?;
    }
    show_warnings_and_hint(report, file.options.dry_run, output);
    Ok(())
}

fn show_headline(
    report: &Extended<EditionReport, UploadNotices>,
    file: UploadedFile<'_>,
    output: &mut Output,
) -> std::io::Result<()> {
    let name = clean(&report.name);
    let is_unchanged = !report.is_new && file.schema.is_none() && file.replaces.is_none();
    if report.more.repaired {
        output.done(&format!("Repaired {name}: the node had lost or damaged its bytes"))
    } else if is_unchanged {
        output.done(&format!("{name} is already shared and has not changed"))
    } else if file.options.dry_run {
        output.line(&format!("Public preview of {name}:"))
    } else {
        output.done(&format!("Shared {name}"))
    }
}

fn show_warnings_and_hint(
    report: &Extended<EditionReport, UploadNotices>,
    dry_run: bool,
    output: &mut Output,
) {
    let warnings = &report.more.warnings;
    // Earlier editions are dealt with by `offer_removal`.
    let about_this_edition =
        warnings.iter().filter(|warning| warning.rule != "earlier-edition-has-findings");
    tables::print_warnings(about_this_edition, output);

    let has_warning = |rule| warnings.iter().any(|warning| warning.rule == rule);
    if dry_run {
        output.suggest(DRY_RUN_HINT);
    } else if has_warning("like-files") {
        output.suggest(&format!(
            "`dela table {}` shows how to join them or keep them apart",
            report.dataset.short()
        ));
    } else if has_warning("sharp-change") {
        output.suggest("--guard holds such a change for review instead of publishing it");
    }
}
