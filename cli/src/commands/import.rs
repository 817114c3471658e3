//! `dela import`: replaces the agency's catalogue with the contents of a file or URL.

use clap::Args;
use dela_protocol::api::{ChangeKind, DatasetFiles, ImportFiles, ImportReport};

use crate::args::{Global, TokenArgs};
use crate::client::{Answer, Client, ImportOptions, Withdrawing};
use crate::error::Error;
use crate::format::InputFormat;
use crate::lookup;
use crate::output::{Output, Verdict, clean, count, number};
use crate::source::{self, Source};

/// The most changes that a dry run lists, about two screens. `--json` has more.
const CHANGES_SHOWN_MAX: usize = 50;

/// The most warnings and subjects shown. The first few reveal the pattern.
const WARNINGS_SHOWN_MAX: usize = 5;

/// Replace your agency's catalogue with the contents of a file or URL
///
/// Publishes new entries, updates changed ones, and withdraws those that the file no longer has.
/// Importing the same file twice changes nothing. An import that would withdraw a large part of the
/// catalogue is refused unless you pass --allow-shrink. Entries that come from a harvest source are
/// not changed. The node fetches a URL only once; use `dela sources add` to harvest it regularly.
///
/// A spreadsheet (xlsx, ods, xls or CSV) has one dataset per row. It changes only the properties
/// that it has columns for. `dela export --template -o inventory.xlsx` writes one to fill in.
///
/// A dataset that has uploaded files stays published even if the file lacks it, unless you pass
/// --withdraw-files.
#[expect(clippy::struct_excessive_bools, reason = "each is a command-line flag")]
#[derive(Debug, Args)]
pub(crate) struct ImportArgs {
    /// A file, an http or https URL, or - for stdin
    #[arg(value_name = "FILE|URL|-")]
    file: String,
    /// Show the changes without applying them
    #[arg(long)]
    dry_run: bool,
    /// Import even if a large part of the catalogue would be withdrawn
    #[arg(long)]
    allow_shrink: bool,
    /// Only add and change entries; withdraw nothing
    #[arg(long, alias = "add", conflicts_with = "withdraw_files")]
    add_only: bool,
    /// Also withdraw missing datasets that have uploaded files; the files move to the trash
    #[arg(long)]
    withdraw_files: bool,
    /// Refuse the import if `dela check` reports errors
    #[arg(long)]
    strict: bool,
    /// Parse the input in this format instead of detecting it from the name or content
    #[arg(long)]
    format: Option<InputFormat>,
    /// Resolve relative IRIs against this base IRI
    #[arg(long, value_name = "IRI", value_parser = parse_base)]
    base: Option<String>,
    #[command(flatten)]
    token: TokenArgs,
}

/// Parses the argument of `--base`.
pub(super) fn parse_base(text: &str) -> Result<String, String> {
    lookup::parse_iri(text, "https://data.example.org/")
}

impl ImportArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let (input_name, answer) = self.import(global, output)?;
        if output.is_json() {
            return Ok(output.json(&answer.json)?);
        }

        let is_replicated = are_own_records_accepted(&global.client());
        let files: ImportFiles = answer.extension();
        let mut report = answer.value;
        // These are shown in full from `files`.
        report
            .warnings
            .retain(|warning| !["kept-for-files", "files-trashed"].contains(&&*warning.rule));

        show(&input_name, &report, &files, output)?;
        let has_only_imported_entries = !self.add_only && files.kept_for_files.is_empty();
        suggest_next_steps(&report, is_replicated, has_only_imported_entries, output);
        super::status::warn_of_alerts(global, output);
        Ok(())
    }

    /// Imports the file or the URL, and returns its name for messages with the node's report.
    fn import(
        &self,
        global: &Global,
        output: &mut Output,
    ) -> Result<(String, Answer<ImportReport>), Error> {
        let options = ImportOptions {
            dry_run: self.dry_run,
            allow_shrink: self.allow_shrink,
            strict: self.strict,
            language: output.request_language(),
        };
        let withdrawing = self.withdrawing();
        let base = self.base.as_deref();

        if let Some(url) = source::as_web_url(&self.file) {
            source::reject_file_flags(self.format, base)?;
            let client = global.writing_client(&self.token, output);
            let answer = output
                .with_spinner(&format!("The node is fetching {url}"), || {
                    client.import_from_with(url, options, withdrawing)
                })
                .map_err(|error| Error::from(error).in_file(url))?;
            return Ok((url.to_owned(), answer));
        }

        let source = Source::read(&self.file)?;
        let client = global.writing_client(&self.token, output);
        let answer = source.send(output, self.format, base, |upload| {
            client.import_with(upload, options, withdrawing)
        })?;
        Ok((source.name, answer))
    }

    const fn withdrawing(&self) -> Withdrawing {
        if self.add_only {
            Withdrawing::Nothing
        } else if self.withdraw_files {
            Withdrawing::All
        } else {
            Withdrawing::WithoutFiles
        }
    }
}

/// Returns whether other nodes accept the agency's records, and assumes so if that is unknown.
fn are_own_records_accepted(client: &Client) -> bool {
    let Ok(council) = client.council() else { return true };
    council.value.is_open || council.value.own.is_member
}

const fn change_count(report: &ImportReport) -> u64 {
    report.created + report.changed + report.withdrawn
}

fn show(
    name: &str,
    report: &ImportReport,
    files: &ImportFiles,
    output: &mut Output,
) -> Result<(), Error> {
    let datasets = count(report.datasets, "dataset", "datasets");
    match (report.dry_run, change_count(report)) {
        (true, 0) => output.done(&format!("{name} has {datasets}, and nothing would change"))?,
        (true, _) => {
            output.heading(&format!("{name} has {datasets}; dry run, so nothing was changed"))?;
        }
        (false, 0) => output.done(&format!("{name} has {datasets}, and nothing has changed"))?,
        (false, _) => output.done(&format!("Imported {datasets} from {name}"))?,
    }

    show_counts([report.created, report.changed, report.withdrawn, report.unchanged], output)?;
    let other_entries = [
        count(report.distributions, "distribution", "distributions"),
        count(report.data_services, "data service", "data services"),
        count(report.dataset_series, "series", "series"),
        count(report.catalogues, "catalogue", "catalogues"),
    ];
    output.field("including", &other_entries.join(", "))?;
    let triples = count(report.triples, "triple", "triples");
    output.field("parsed", &format!("{triples} as {}", report.format))?;

    if report.dry_run {
        show_changes(report, output)?;
    }
    show_trashed(files, report.dry_run, output)?;
    show_kept(files, output)?;
    show_not_carried(report, output)?;
    show_warnings(name, report, output)
}

fn suggest_next_steps(
    report: &ImportReport,
    is_replicated: bool,
    has_only_imported_entries: bool,
    output: &mut Output,
) {
    let shrinks_too_much = report.warnings.iter().any(|warning| warning.rule == "shrink");
    let is_unchanged = change_count(report) == 0;
    let next_step = if report.dry_run && shrinks_too_much {
        "this import would be refused without `--allow-shrink`; check that the file is complete"
    } else if is_unchanged && has_only_imported_entries {
        "your agency's catalogue already matches the file"
    } else if is_unchanged {
        "everything in the file is published"
    } else if report.dry_run {
        "repeat the command without `--dry-run` to publish"
    } else if is_replicated {
        "`dela search` will find the datasets on this node within a second, and on other nodes \
         within seconds"
    } else {
        "other nodes do not accept records from your agency at present; `dela federation` shows why"
    };
    output.suggest(next_step);

    if report.unread_links > 0 && !report.dry_run {
        let links = count(report.unread_links, "link leads", "links lead");
        output.suggest(&format!(
            "{links} to files or tables: `dela links on` makes the node fetch them and show their \
             contents"
        ));
    }
}

/// Prints the numbers of created, changed, withdrawn and unchanged records.
pub(super) fn show_counts(counts: [u64; 4], output: &mut Output) -> std::io::Result<()> {
    let mut fields = ["created", "changed", "withdrawn", "unchanged"].into_iter().zip(counts);
    fields.try_for_each(|(name, records)| output.field(name, &count(records, "record", "records")))
}

fn show_warnings(name: &str, report: &ImportReport, output: &mut Output) -> Result<(), Error> {
    if report.warnings.is_empty() {
        return Ok(());
    }
    output.line("")?;
    let findings = count(report.warnings.len() as u64, "finding", "findings");
    output.heading(&format!("{findings} to fix"))?;
    // The limit is raised, so that each column that is not imported is named.
    let unknown_columns =
        report.warnings.iter().filter(|warning| warning.rule == "inventory-unknown-column");
    let shown_max = WARNINGS_SHOWN_MAX + unknown_columns.count();
    source::print_findings(output, name, &report.warnings, shown_max, Verdict::Accepted)?;
    if report.warnings.len() > shown_max {
        output.suggest(&format!("`dela check {name}` lists all findings"));
    }
    Ok(())
}

fn show_changes(report: &ImportReport, output: &mut Output) -> Result<(), Error> {
    if report.changes.is_empty() {
        return Ok(());
    }
    output.line("")?;
    output.heading("Planned changes")?;
    for change in report.changes.iter().take(CHANGES_SHOWN_MAX) {
        let verb = match change.change {
            ChangeKind::Created => "create",
            ChangeKind::Changed => "change",
            ChangeKind::Withdrawn => "withdraw",
        };
        let verb = output.enum_label(change, "change", verb);
        let title = if change.title.is_empty() { &change.iri } else { &change.title };
        output.line(&format!("  {verb:<9} {}  {}", change.id.short(), clean(title)))?;
    }

    let total = change_count(report);
    let shown = u64::try_from(report.changes.len().min(CHANGES_SHOWN_MAX)).unwrap_or(u64::MAX);
    if total > shown {
        output.line(&format!(
            "  and {} more; `--json` lists the first 1,000",
            number(total - shown)
        ))?;
    }
    Ok(())
}

/// Formats a dataset and its file names as one line.
fn line_with_files(dataset: &DatasetFiles) -> String {
    let title = clean(&dataset.title);
    let files = dataset.files.join(", ");
    format!("{}  {title}: {}", dataset.id.short(), clean(&files))
}

/// Lists the uploaded files that move to the trash.
pub(super) fn show_trashed(
    report: &ImportFiles,
    dry_run: bool,
    output: &mut Output,
) -> std::io::Result<()> {
    let heading = if dry_run {
        "Uploaded files that would move to the trash"
    } else {
        "Uploaded files that were moved to the trash"
    };
    show_files(heading, &report.trashed_files, output)
}

fn show_kept(report: &ImportFiles, output: &mut Output) -> std::io::Result<()> {
    show_files(
        "Not in the file, but kept for their uploaded files",
        &report.kept_for_files,
        output,
    )?;
    if !report.kept_for_files.is_empty() {
        output.suggest("`--withdraw-files` withdraws them too, and moves their files to the trash");
    }
    Ok(())
}

/// Lists datasets with their files under a heading, if there are any.
pub(super) fn show_files(
    heading: &str,
    datasets: &[DatasetFiles],
    output: &mut Output,
) -> std::io::Result<()> {
    if !datasets.is_empty() {
        output.line("")?;
        output.heading(heading)?;
    }
    datasets.iter().try_for_each(|dataset| output.line(&format!("  {}", line_with_files(dataset))))
}

fn show_not_carried(report: &ImportReport, output: &mut Output) -> Result<(), Error> {
    let not_carried = &report.not_carried;
    if not_carried.triples == 0 {
        return Ok(());
    }
    output.line("")?;
    output.heading(&format!(
        "{} not imported",
        count(not_carried.triples, "triple is", "triples are")
    ))?;
    for subject in not_carried.subjects.iter().take(WARNINGS_SHOWN_MAX) {
        output.line(&format!("  {}", clean(subject)))?;
    }
    let more = not_carried.subjects.len().saturating_sub(WARNINGS_SHOWN_MAX);
    if more > 0 {
        output.line(&format!("  and {more} more; `--json` lists them"))?;
    }
    Ok(())
}
