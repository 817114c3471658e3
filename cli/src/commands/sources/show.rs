//! Terminal output for harvest sources and their runs.

use std::io;

use dela_protocol::api::{
    DatasetFiles, Outcome, Source, SourceFiles, SourceKind, SourceReport, SourceRun, SourceState,
    Suspicion, Waiting,
};

use crate::commands::import::{show_counts, show_files};
use crate::output::{Cut, Left, Output, Right, Table, Verdict, clean, count, moment, number};
use crate::source::print_findings;

/// The warnings that the report of a harvest shows. `dela check URL` lists all of them.
const SHOWN_RULES: [&str; 8] = [
    "access-unclear",
    "inventory-marked",
    "inventory-unclear-status",
    "personal-identity-number",
    "ckan-not-public",
    "source-incomplete",
    "geodata-several-owners",
    "geodata-unused-owner",
];

/// The most runs shown, which fit on one screen. `--json` has all.
const RUNS_SHOWN_MAX: usize = 10;

/// Prints a table of sources, and their warnings.
pub(super) fn list(sources: &[Source], output: &mut Output) -> io::Result<()> {
    let mut table = Table::new([
        Left("SOURCE"),
        Left("STATE"),
        Right("RECORDS"),
        Left("LAST SUCCESS"),
        Left("NEXT"),
        Cut("URL"),
    ]);
    for source in sources {
        table.row([
            source.id.clone(),
            describe_state(source, output),
            number(source.records),
            source.succeeded_at.map_or_else(|| "never".to_owned(), moment),
            describe_next_run(source),
            source.address.clone(),
        ]);
    }
    output.table(&table)?;
    for source in sources {
        warn_of_problems(source, output);
    }
    Ok(())
}

/// Prints one source with its recent runs.
pub(super) fn source(source: &Source, output: &mut Output) -> io::Result<()> {
    output.heading(&format!("{} is {}", source.id, describe_state(source, output)))?;
    output.field("url", &source.address)?;
    let kind = match source.kind {
        SourceKind::Auto => "detected automatically",
        SourceKind::Rdf => "DCAT as RDF",
        SourceKind::DcatUs => "DCAT-US data.json",
        SourceKind::Ckan => "CKAN site",
        SourceKind::DcatApFeed => "DCAT-AP Feed",
    };
    output.field("kind", &output.enum_label(source, "kind", kind))?;

    output.field("provides", &count(source.records, "record", "records"))?;
    output.field("harvested", &format!("every {}", format_minutes(source.every_minutes)))?;
    output.field("grace period", &format_grace_period(source.grace_hours))?;
    output.field("strict", if source.strict { "rejects a harvest that has errors" } else { "" })?;
    let never = || "never".to_owned();
    output.field("last attempt", &source.attempted_at.map_or_else(never, moment))?;
    output.field("last success", &source.succeeded_at.map_or_else(never, moment))?;
    output.field("next", &describe_next_run(source))?;
    if let Some(waiting) = &source.waiting {
        output.field("waiting", &describe_pending_withdrawals(waiting))?;
    }

    if !source.runs.is_empty() {
        output.line("")?;
        print_runs(&source.runs, output)?;
    }
    if let Some(error) = &source.error
        && !error.findings.is_empty()
    {
        output.line("")?;
        output.heading("To fix in the source")?;
        print_findings(output, &source.address, &error.findings, usize::MAX, Verdict::Refused)?;
    }
    warn_of_problems(source, output);
    Ok(())
}

fn print_runs(runs: &[SourceRun], output: &mut Output) -> io::Result<()> {
    let mut table = Table::new([
        Left("RUN"),
        Left("OUTCOME"),
        Right("CREATED"),
        Right("CHANGED"),
        Right("WITHDRAWN"),
        Right("SECONDS"),
    ]);
    for run in runs.iter().take(RUNS_SHOWN_MAX) {
        let seconds = run.took_ms / 1_000;
        let tenths = run.took_ms % 1_000 / 100;
        table.row([
            moment(run.started_at),
            output.enum_label(run, "outcome", outcome_label(run)),
            number(run.created),
            number(run.changed),
            number(run.withdrawn),
            format!("{seconds}.{tenths}"),
        ]);
    }
    output.table(&table)
}

/// Shows a source's setting for uploaded files, and the datasets that it keeps for them.
pub(super) fn files(id: &str, files: &SourceFiles, output: &mut Output) -> io::Result<()> {
    if files.withdraw_files {
        output.line("vanished datasets are withdrawn even if they have uploaded files")?;
    }
    kept_datasets(id, &files.kept_for_files, output)
}

/// Names the datasets that vanished from a source and are kept for their uploaded files.
pub(super) fn kept_datasets(
    id: &str,
    kept: &[DatasetFiles],
    output: &mut Output,
) -> io::Result<()> {
    show_files(&format!("Vanished from {id}, but kept for their uploaded files"), kept, output)?;
    if !kept.is_empty() {
        output.suggest(&format!("`dela sources run {id} --withdraw-files` withdraws them"));
    }
    Ok(())
}

/// Prints the result of a successful harvest.
pub(super) fn run(report: &SourceReport, dry_run: bool, output: &mut Output) -> io::Result<()> {
    let run = &report.run;
    let changes = run.created + run.changed + run.withdrawn;
    let id = &report.source.id;
    match (dry_run, changes) {
        (true, 0) => output.done(&format!("Fetched {id}; nothing would change"))?,
        (true, _) => output.heading(&format!("Fetched {id}; dry run, so nothing was changed"))?,
        (false, 0) => output.done(&format!("Harvested {id}; nothing has changed"))?,
        (false, _) => output.done(&format!("Harvested {id}"))?,
    }
    show_counts([run.created, run.changed, run.withdrawn, run.unchanged], output)?;
    if run.left > 0 {
        let records = count(run.left, "record", "records");
        output.field("skipped", &format!("{records} that an older source also provides"))?;
    }
    if let Some(waiting) = &report.source.waiting {
        output.field("waiting", &describe_pending_withdrawals(waiting))?;
    }

    let warnings = report.report.iter().flat_map(|report| &report.warnings);
    for warning in warnings.filter(|warning| SHOWN_RULES.contains(&&*warning.rule)) {
        output.warning(&clean(&format!("{}: {}", warning.subject, warning.message)));
    }
    warn_of_problems(&report.source, output);
    Ok(())
}

/// Prints the result of a source's first harvest.
pub(super) fn first_harvest(source: &Source, output: &mut Output) -> io::Result<()> {
    if source.succeeded_at.is_some() {
        output.field("provides", &count(source.records, "record", "records"))?;
    }
    warn_of_problems(source, output);
    Ok(())
}

fn warn_of_problems(source: &Source, output: &mut Output) {
    warn_of_failure(source, output);
    warn_of_suspicious_change(source, output);
}

fn warn_of_failure(source: &Source, output: &mut Output) {
    let Some(error) = &source.error else { return };
    let repetitions = match source.failures {
        0 | 1 => String::new(),
        failures => format!(", {failures} times in a row"),
    };
    let failure = match source.state {
        SourceState::Refused => "was rejected",
        _ => "could not be read",
    };
    output.warning(&format!("{} {failure}{repetitions}: {}", source.id, error.reason));
    if let Some(hint) = &error.hint {
        output.suggest(hint);
    }
}

fn warn_of_suspicious_change(source: &Source, output: &mut Output) {
    let Some(suspicion) = source.waiting.as_ref().and_then(|waiting| waiting.suspicion) else {
        return;
    };
    let known_change = match suspicion {
        Suspicion::Emptied => "is now empty",
        Suspicion::Shrunk => "has lost many of its datasets",
        Suspicion::Replaced => "has replaced many of its datasets",
    };
    let change = match output.unknown_variant(&source.waiting, "suspicion") {
        Some(variant) => format!("is suspect: {variant}"),
        None => known_change.to_owned(),
    };
    output.warning(&format!("{} {change}, which may be a mistake at the source", source.id));
    output.suggest(&format!(
        "if this is intended, run `dela sources accept {}`; otherwise fix the source, and \
         nothing is lost",
        source.id
    ));
}

/// Describes the pending withdrawals and when they take effect.
fn describe_pending_withdrawals(waiting: &Waiting) -> String {
    let vanished = if waiting.datasets == waiting.records {
        count(waiting.datasets, "dataset", "datasets")
    } else {
        format!(
            "{}, {} of them datasets,",
            count(waiting.records, "record", "records"),
            number(waiting.datasets)
        )
    };
    let deadline = match waiting.withdrawn_after {
        Some(at) => format!("withdrawn after {} if still missing", moment(at)),
        None => "withdrawn only by `dela sources accept`".to_owned(),
    };
    let held = match waiting.held_back {
        0 => String::new(),
        held => format!("; {} held back with them", count(held, "new record", "new records")),
    };
    format!("{vanished} vanished at {}; {deadline}{held}", moment(waiting.since))
}

fn describe_state(source: &Source, output: &Output) -> String {
    let state = match source.state {
        SourceState::New => "new",
        SourceState::InStep => "in sync",
        SourceState::Waiting => "waiting",
        SourceState::Suspicious => "suspicious",
        SourceState::Failing => "failing",
        SourceState::Refused => "refused",
        SourceState::Paused => "paused",
    };
    let state = output.enum_label(source, "state", state);
    match source.running_since {
        Some(_) => format!("{state}, harvesting now"),
        None => state,
    }
}

fn describe_next_run(source: &Source) -> String {
    source.next_run_at.map_or_else(|| "manual".to_owned(), moment)
}

fn outcome_label(run: &SourceRun) -> &'static str {
    match run.outcome {
        Outcome::NotModified => "not modified",
        Outcome::TakenIn => "imported",
        Outcome::Failed => "failed",
    }
}

/// Formats a duration in the largest unit that divides it exactly.
pub(super) fn format_minutes(minutes: u32) -> String {
    if minutes > 0 && minutes.is_multiple_of(24 * 60) {
        count(u64::from(minutes / (24 * 60)), "day", "days")
    } else if minutes > 0 && minutes.is_multiple_of(60) {
        count(u64::from(minutes / 60), "hour", "hours")
    } else {
        count(u64::from(minutes), "minute", "minutes")
    }
}

/// Formats a grace period.
pub(super) fn format_grace_period(hours: u32) -> String {
    match hours {
        0 => "none".to_owned(),
        hours => format_minutes(hours.saturating_mul(60)),
    }
}
