//! `dela job add` and `dela job copy`, and the dry run that shows a job's file before it is public.

use clap::Args;
use dela_protocol::api::NewJob;

use super::Settings;
use crate::args::TokenArgs;
use crate::client::{Client, TableNotices, build_query};
use crate::commands::federation::confirm::ConfirmArgs;
use crate::commands::redact::{self, RuleArgs};
use crate::commands::tables;
use crate::error::Error;
use crate::lookup::DatasetName;
use crate::output::{Output, clean};

#[derive(Debug, Args)]
pub(super) struct AddArgs {
    /// The dataset: its id, id prefix, IRI, exact title or page URL
    #[arg(long, value_name = "DATASET")]
    dataset: DatasetName,
    /// The name of the file; for a database or an API, end it with .csv, .json or .geojson
    #[arg(long, value_name = "NAME", required_unless_present = "every_file")]
    file: Option<String>,
    /// Publish every matching file of a folder under its own name, instead of only the newest
    #[arg(long, conflicts_with = "file")]
    every_file: bool,
    /// An HTTP or PostgreSQL URL, `database:NAME`, `folder:NAME/PATTERN` or `command:NAME`
    #[arg(long, value_name = "SOURCE")]
    from: String,
    #[command(flatten)]
    pub(super) adding: Adding,
    #[command(flatten)]
    rules: RuleArgs,
}

#[derive(Debug, Args)]
pub(super) struct CopyArgs {
    /// The id of the job to copy
    #[arg(value_name = "ID")]
    id: String,
    /// The new job's dataset: its id, id prefix, IRI, exact title or page URL
    #[arg(long, value_name = "DATASET")]
    dataset: DatasetName,
    /// Give the file this name instead
    #[arg(long, value_name = "NAME")]
    file: Option<String>,
    /// Fetch from this source instead, such as the folder of the new year
    #[arg(long, value_name = "SOURCE")]
    from: Option<String>,
    #[command(flatten)]
    pub(super) adding: Adding,
}

const PERIOD_LENGTHS: [&str; 5] = ["day", "week", "month", "quarter", "year"];

/// The options of both commands.
#[derive(Debug, Args)]
pub(super) struct Adding {
    /// Make its files parts of the multi-file table with this name; `dela table` changes that later
    #[arg(long, value_name = "TABLE")]
    part_of: Option<String>,
    /// Make its files one table, in which each file is a period of this length
    #[arg(long, value_name = "LENGTH", value_parser = PERIOD_LENGTHS)]
    periods: Option<String>,
    /// Each file is a snapshot, such as one year's pupils, which must not be added to the others
    #[arg(long, requires = "periods")]
    snapshots: bool,
    #[command(flatten)]
    settings: Settings,
    /// Fetch the file and show its first rows and findings, without adding the job
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    confirm: ConfirmArgs,
    #[command(flatten)]
    pub(super) token: TokenArgs,
}

impl AddArgs {
    pub(super) fn run(self, client: &Client, output: &mut Output) -> Result<(), Error> {
        let mut job = NewJob::default();
        job.dataset = self.dataset.resolve_own(client)?;
        job.file = self.file.unwrap_or_else(|| NewJob::EVERY_FILE.to_owned());
        job.from = self.from;
        self.adding.apply_settings(&mut job);

        let rules = self.rules.parameter()?;
        let preview_query = build_query(&[("redact", rules.as_deref())]);
        let should_add = self.adding.preview_and_confirm(client, &job, &preview_query, output)?;
        if !should_add {
            return Ok(());
        }

        // The rules come first, because a job runs as soon as it is added.
        self.rules.set_for_job(client, &job, output)?;
        let copy_rules_of = None;
        self.adding.add(client, &job, copy_rules_of, output)
    }
}

impl CopyArgs {
    pub(super) fn run(self, client: &Client, output: &mut Output) -> Result<(), Error> {
        let mut new = client.job(&self.id)?.value.definition;
        new.dataset = self.dataset.resolve_own(client)?;
        new.file = self.file.unwrap_or(new.file);
        new.from = self.from.unwrap_or(new.from);
        self.adding.apply_settings(&mut new);

        if self.adding.preview_and_confirm(client, &new, &[("rules_of", &self.id)], output)? {
            self.adding.add(client, &new, Some(&self.id), output)?;
        }
        Ok(())
    }
}

impl Adding {
    fn apply_settings(&self, job: &mut NewJob) {
        let Settings { query, every, at } = &self.settings;
        job.query = query.clone().or(job.query.take());
        job.every_minutes = every.or(job.every_minutes);
        job.at = at.clone().or(job.at.take());
    }

    /// Shows the job's file in a dry run or at a terminal. Returns whether to add the job.
    fn preview_and_confirm(
        &self,
        client: &Client,
        job: &NewJob,
        query: &[(&str, &str)],
        output: &mut Output,
    ) -> Result<bool, Error> {
        if self.dry_run {
            dry_run(client, job, query, output)?;
            return Ok(false);
        }
        let is_interactive = self.confirm.can_ask() && !output.is_json();
        if !is_interactive {
            return Ok(true);
        }

        let consequence = match show_preview(client, job, query, output) {
            Ok(would_publish) if would_publish => {
                "the job publishes this file at once, and then on its schedule".to_owned()
            }
            Ok(_) => "the job's first file will be held for review".to_owned(),
            // A source that is empty or down now may still be the right one for tonight.
            Err(error) => {
                let reason = error.message();
                format!("the file cannot be shown, and would be published unseen: {reason}")
            }
        };
        self.confirm.ask(&[consequence], output)?;
        Ok(true)
    }

    fn add(
        &self,
        client: &Client,
        job: &NewJob,
        rules_of: Option<&str>,
        output: &mut Output,
    ) -> Result<(), Error> {
        let query = build_query(&[
            ("part_of", self.part_of.as_deref()),
            ("periods", self.periods.as_deref()),
            ("snapshots", self.snapshots.then_some("true")),
            ("rules_of", rules_of),
        ]);
        let answer = client
            .add_job_with(job, &query)
            .map_err(|error| Error::or_too_old(error, "run jobs"))?;

        let id = clean(&answer.value.id);
        output.json_or_done(&answer.json, &format!("Added job {id}"))?;
        if !output.is_json() {
            output.suggest(&format!("`dela job run {id}` waits for a run, and shows its result"));
        }
        Ok(())
    }
}

/// Shows what a run of a job would do.
pub(super) fn dry_run(
    client: &Client,
    job: &NewJob,
    query: &[(&str, &str)],
    output: &mut Output,
) -> Result<(), Error> {
    let would_publish = show_preview(client, job, query, output)?;
    let verdict = if would_publish { "publish" } else { "hold" };
    output.say(&format!("nothing was changed; a run would {verdict} this file"));
    Ok(())
}

/// Prints the file that a job would fetch. Returns whether it would be published without a review.
fn show_preview(
    client: &Client,
    job: &NewJob,
    query: &[(&str, &str)],
    output: &mut Output,
) -> Result<bool, Error> {
    let query = [query, &[("language", output.language())]].concat();
    let spinner = output.spinner("fetching");
    let answer = client.preview_job(job, &query);
    spinner.finish_and_clear();
    let answer = answer.map_err(|error| Error::or_too_old(error, "preview jobs"))?;
    if output.is_json() {
        output.json(&answer.json)?;
        return Ok(answer.value.would_publish);
    }

    let notices: TableNotices = answer.extension();
    let file = &answer.value.file;
    output.line(&format!("Public preview of {}:", clean(&file.name)))?;
    tables::print_outlines_or_reason(&file.edition, file.no_table.as_deref(), output)?;
    redact::show_rules(&notices.redaction, output)?;
    tables::print_first_rows(&file.edition, output)?;
    if let Some(ending) = &answer.value.ending {
        output.line(&clean(ending))?;
    }
    tables::print_warnings(&file.warnings, output);
    if job.is_every_file() {
        output.warning(
            "this is only the folder's newest file; the job also publishes the others, unless \
             their own checks hold them",
        );
    }
    Ok(answer.value.would_publish)
}
