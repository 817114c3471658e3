//! `dela job`: files that the node fetches and publishes on a schedule.

mod adding;

use core::time::Duration;

use clap::{Args, Subcommand};
use dela_protocol::api::{Job, JobChange, JobList, JobLog, JobOutcome, JobRun, JobState, NewJob};

use self::adding::{AddArgs, CopyArgs};
use super::sources::parse_minutes;
use crate::args::{Global, TokenArgs, setting_from_flags};
use crate::client::Client;
use crate::error::Error;
use crate::output::{Cut, Left, Output, Table, bytes, clean, count, moment, number};

/// Publish a file on a schedule, from a URL, database, folder or command
///
/// A run that fails or looks wrong leaves the previous edition public, and `dela doctor` reports it.
#[derive(Debug, Args)]
pub(crate) struct JobArgs {
    #[command(subcommand)]
    subcommand: JobSubcommand,
}

#[derive(Debug, Subcommand)]
enum JobSubcommand {
    /// List the jobs, and the sources that the operator has defined
    List(TokenArgs),
    /// Add a job; at a terminal, it first shows the file and asks
    Add(Box<AddArgs>),
    /// Add a job like another, with its redaction rules, for another dataset or source
    Copy(Box<CopyArgs>),
    /// Run a job now and wait; exits with 1 if the run fails or its file is held
    Run {
        #[command(flatten)]
        job: OneJob,
        /// Fetch the file and show its first rows and findings, without publishing it
        #[arg(long)]
        dry_run: bool,
    },
    /// Show a job's latest runs
    Log(OneJob),
    /// List the files of a job that publishes every matching file
    Files(OneJob),
    /// Change, pause or resume a job
    Set {
        /// Fetch from this source instead
        #[arg(long, value_name = "SOURCE")]
        from: Option<String>,
        #[command(flatten)]
        settings: Settings,
        /// Cancel the current run, and stop the scheduled ones
        #[arg(long, conflicts_with = "resume")]
        pause: bool,
        /// Resume the job after a pause, or after its file was removed
        #[arg(long)]
        resume: bool,
        #[command(flatten)]
        job: OneJob,
    },
    /// Remove a job; its file stays published
    Remove(OneJob),
}

#[derive(Debug, Args)]
struct OneJob {
    /// The job's id
    #[arg(value_name = "ID")]
    id: String,
    #[command(flatten)]
    token: TokenArgs,
}

#[derive(Debug, Args)]
struct Settings {
    /// The SELECT statement, for a database
    #[arg(long, value_name = "SQL", allow_hyphen_values = true)]
    query: Option<String>,
    /// The interval between runs, such as 15m, 1h or 7d (default: 1d)
    #[arg(long, value_name = "TIME", value_parser = parse_minutes)]
    every: Option<u32>,
    /// The time of day in UTC, for an interval of whole days (default: between 03:00 and 04:00)
    #[arg(long, value_name = "HH:MM")]
    at: Option<String>,
}

impl JobArgs {
    pub(crate) fn run(self, global: &Global, output: &mut Output) -> Result<(), Error> {
        use JobSubcommand::{Add, Copy, Files, List, Log, Remove, Run, Set};
        let client = match &self.subcommand {
            List(token) => global.writing_client(token, output),
            Add(args) => global.writing_client(&args.adding.token, output),
            Copy(args) => global.writing_client(&args.adding.token, output),
            Run { job, .. } | Log(job) | Files(job) | Remove(job) | Set { job, .. } => {
                global.writing_client(&job.token, output)
            }
        };

        let explain_if_too_old = |error| Error::or_too_old(error, "run jobs");
        let (verb, answer) = match self.subcommand {
            List(_) => return output.json_or(&client.jobs().map_err(explain_if_too_old)?, list),
            Log(job) => return output.json_or(&client.job_log(&job.id)?, log),
            Files(job) => return output.json_or(&client.job(&job.id)?, files),
            Run { job, dry_run: false } => return run_and_wait(&client, &job.id, output),
            Run { job, dry_run: true } => {
                let definition = client.job(&job.id)?.value.definition;
                return adding::dry_run(&client, &definition, &[], output);
            }
            Add(args) => return args.run(&client, output),
            Copy(args) => return args.run(&client, output),
            Set { from, settings: Settings { query, every, at }, pause, resume, job } => {
                let mut change = JobChange::default();
                change.from = from;
                change.is_paused = setting_from_flags(pause, resume);
                change.query = query;
                change.every_minutes = every;
                change.at = at;
                if change == JobChange::default() {
                    return Err(Error::usage("nothing to change").hint("see `dela job set --help`"));
                }
                ("Changed", client.change_job(&job.id, &change)?)
            }
            Remove(job) => ("Removed", client.remove_job(&job.id)?),
        };

        let id = clean(&answer.value.id);
        Ok(output.json_or_done(&answer.json, &format!("{verb} job {id}"))?)
    }
}

/// Returns the state of a job, with the progress of its run.
fn describe_state(job: &Job) -> String {
    let Some(progress) = &job.progress else { return clean(&job.state).into_owned() };
    match (progress.rows, progress.rows_total) {
        (0, _) => format!("running: {}", bytes(progress.bytes)),
        (rows, Some(total)) => format!("running: {} of {} rows", number(rows), number(total)),
        (rows, None) => format!("running: {}", count(rows, "row", "rows")),
    }
}

fn run_and_wait(client: &Client, id: &str, output: &mut Output) -> Result<(), Error> {
    const POLL_INTERVAL: Duration = Duration::from_millis(500);

    let previous_run = client.job(id)?.value.last_run;
    let spinner = output.spinner("running");
    let mut answer = client.run_job(id)?;
    while answer.value.is(JobState::Running) {
        spinner.set_message(describe_state(&answer.value));
        std::thread::sleep(POLL_INTERVAL);
        answer = client.job(id)?;
    }
    spinner.finish_and_clear();

    if output.is_json() {
        output.json(&answer.json)?;
    }
    let job = &answer.value;
    // If the last run is still the previous one, this run left no result.
    let Some(run) = job.last_run.as_ref().filter(|run| Some(*run) != previous_run.as_ref()) else {
        return Err(Error::refused("the run was cancelled"));
    };
    let success_message = describe_outcome(id, job, run)?;
    if !output.is_json() {
        output.done(&success_message)?;
    }
    Ok(())
}

/// Returns the message for a successful run, or the error for one that failed or was held.
fn describe_outcome(id: &str, job: &Job, run: &JobRun) -> Result<String, Error> {
    let file = clean(job.label());
    let is_every_file = job.definition.is_every_file();
    let details = clean(run.message.as_deref().unwrap_or_default());
    let with_rows = run.rows.map_or_default(|rows| format!(" with {}", count(rows, "row", "rows")));
    let failure = |message: String| Error::refused(message).hints(run.hint.clone());

    match run.known_outcome() {
        Some(JobOutcome::Published) if is_every_file => {
            Ok(format!("Published {details}{with_rows}"))
        }
        Some(JobOutcome::Published) => Ok(format!("Published {file}{with_rows}")),
        Some(JobOutcome::Unchanged) => Ok(format!("{file} is up to date")),
        Some(JobOutcome::Held | JobOutcome::Failed) if is_every_file => {
            let error = failure(format!("not every file was published: {details}"));
            Err(error.hint(format!("`dela job files {}` lists all files", clean(id))))
        }
        Some(JobOutcome::Held) => Err(failure(format!("{file} is held for review: {details}"))),
        Some(JobOutcome::Failed) | None => {
            Err(failure(format!("{file} was not updated: {details}")))
        }
    }
}

fn list(list: &JobList, output: &mut Output) -> Result<(), Error> {
    let mut table = Table::new([
        Left("ID"),
        Left("STATE"),
        Left("NEW DATA"),
        Left("NEXT RUN"),
        Left("DATASET"),
        Left("FILE"),
        Cut("SOURCE"),
    ]);
    for job in &list.jobs {
        let NewJob { dataset, file, from, .. } = job.definition.clone();
        let file = job.published_as.clone().unwrap_or(file);
        let next_run = job.next_at.map_or_default(moment);
        // The first 10 characters are the date.
        let changed_on = job.changed_at.map_or_default(|at| format!("{:.10}", moment(at)));
        table.row([
            job.id.clone(),
            describe_state(job),
            changed_on,
            next_run,
            format!("{dataset:.8}"),
            file,
            from,
        ]);
    }
    if list.jobs.is_empty() {
        output.say("there are no jobs; `dela job add` adds one");
    } else {
        output.table(&table)?;
    }
    if !list.sources.is_empty() {
        output.say(&format!("the operator has defined {}", clean(&list.sources.join(", "))));
    }
    Ok(())
}

fn files(job: &Job, output: &mut Output) -> Result<(), Error> {
    if !job.definition.is_every_file() {
        output.say(&format!("the job publishes only {}", clean(job.label())));
        return Ok(());
    }
    let mut table = Table::new([Left("FILE"), Left("STATE"), Left("MESSAGE")]);
    for file in job.files.iter().cloned() {
        let needs_attention = file.known_state().is_some_and(JobState::needs_attention);
        let message =
            if needs_attention { file.last_run.and_then(|run| run.message) } else { None };
        table.row([file.name, file.state, message.unwrap_or_default()]);
    }
    Ok(output.table(&table)?)
}

fn log(log: &JobLog, output: &mut Output) -> Result<(), Error> {
    let mut table = Table::new([
        Left("STARTED"),
        Left("SECONDS"),
        Left("OUTCOME"),
        Left("ROWS"),
        Left("MESSAGE"),
    ]);
    for run in log.runs.iter().cloned() {
        let seconds = run.ended_at.since(run.started_at).as_secs();
        let rows = run.rows.map_or_default(number);
        table.row([
            moment(run.started_at),
            number(seconds),
            run.outcome,
            rows,
            run.message.unwrap_or_default(),
        ]);
    }
    Ok(output.table(&table)?)
}
