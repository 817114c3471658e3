//! `dela doctor`: prints the node's health checks and problems.

use std::collections::BTreeMap;

use clap::Args;
use dela_protocol::api::{Extended, HealthChecks, HealthReport, HealthState, NodeProblem};

use crate::args::{Global, TokenArgs};
use crate::error::Error;
use crate::output::{Output, clean, moment};

/// The most problems of one kind that are printed, so that one kind does not bury the others.
const SHOWN_PER_KIND_MAX: usize = 10;

/// Check the node's health and suggest fixes
///
/// Checks the clock, disk, peers, replication of your agency's catalogue, sources, keys, backup,
/// version, votes, uploaded files, the trash and replicas, and shows what takes the disk space.
/// Then lists the problems that need a person, such as broken links, failing sources and overdue
/// datasets, each with its remedy and start time. Exits with 1 if a problem is urgent.
#[derive(Debug, Args)]
pub(crate) struct DoctorArgs {
    /// Only send a test e-mail to the recipients in the node's settings
    #[arg(long)]
    test_mail: bool,
    /// Accept for good that the keys or files which exist on this machine only have no other copy
    #[arg(long, conflicts_with = "test_mail")]
    accept_single_copy: bool,
    #[command(flatten)]
    token: TokenArgs,
}

impl DoctorArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.writing_client(&self.token, output);
        if self.test_mail {
            let answer = client.test_mail()?;
            let message = format!("Sent a test e-mail to {}", answer.value.recipients.join(", "));
            return Ok(output.json_or_done(&answer.json, &clean(&message))?);
        }

        if self.accept_single_copy {
            let answer = client.accept_single_copy()?;
            let causes: Vec<_> = answer.value.problems.iter().map(|known| &*known.cause).collect();
            let message = match causes.as_slice() {
                [] => "There is nothing to accept".to_owned(),
                causes => format!("Accepted: {}", causes.join(" ")),
            };
            return Ok(output.json_or_done(&answer.json, &clean(&message))?);
        }

        let answer = client.health(output.language())?;
        let report = Extended::<_, HealthChecks> { more: answer.extension(), base: answer.value };
        if output.is_json() {
            output.json(&answer.json)?;
        } else {
            show_health(&report, output)?;
        }

        let has_failed_check = report.all().any(|check| check.state == HealthState::Bad);
        let has_urgent_problem =
            report.more.problems.iter().any(|problem| problem.state == HealthState::Bad);
        if has_failed_check || has_urgent_problem {
            return Err(Error::refused("the node has an urgent problem"));
        }
        Ok(())
    }
}

const fn state_symbol(state: HealthState) -> &'static str {
    match state {
        HealthState::Good => "✓",
        HealthState::Unknown => "?",
        HealthState::Warning => "!",
        HealthState::Bad => "✗",
    }
}

fn show_health(
    report: &Extended<HealthReport, HealthChecks>,
    output: &mut Output,
) -> Result<(), Error> {
    for check in report.all() {
        let name = if check.part == "reach" { "reachability" } else { &check.part };
        let label = output.enum_label(&check, "part", name);
        let symbol = output.enum_label(&check, "state", state_symbol(check.state));
        output.field(&label, &format!("{symbol} {}", check.message))?;
    }

    let problems = &report.more.problems;
    show_problems(problems, output)?;

    for check in report.all().filter(|check| check.state >= HealthState::Warning) {
        let hint = check.hint.as_deref().unwrap_or_default();
        let is_shown_as_remedy = problems.iter().any(|problem| problem.remedy == hint);
        if !hint.is_empty() && !is_shown_as_remedy {
            output.suggest(hint);
        }
    }
    Ok(())
}

fn show_problems(problems: &[NodeProblem], output: &mut Output) -> Result<(), Error> {
    if problems.is_empty() {
        return Ok(());
    }
    output.line("")?;
    output.heading("Problems")?;

    let mut count_by_kind: BTreeMap<&str, usize> = BTreeMap::new();
    for problem in problems {
        let count = count_by_kind.entry(&problem.kind).or_default();
        *count += 1;
        if *count <= SHOWN_PER_KIND_MAX {
            let kind = clean(&problem.kind);
            output.field(&kind, &format!("{} {}", state_symbol(problem.state), problem.cause))?;
            output.field("  since", &moment(problem.since))?;
            output.field("  error", problem.detail.as_deref().unwrap_or_default())?;
            output.field("  remedy", &problem.remedy)?;
        }
    }

    for (kind, count) in count_by_kind {
        let omitted = count.saturating_sub(SHOWN_PER_KIND_MAX);
        if omitted > 0 {
            let note = format!("and {omitted} more, which `dela doctor --json` lists");
            output.field(&clean(kind), &note)?;
        }
    }
    Ok(())
}
