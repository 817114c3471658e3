//! `dela doctor`: prints the node's health checks and problems.

use std::collections::BTreeMap;

use clap::Args;
use dela_protocol::api::{Extended, HealthChecks, HealthState, NodeProblem};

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
    #[command(flatten)]
    token: TokenArgs,
}

impl DoctorArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.writing_client(&self.token, output);
        if self.test_mail {
            let answer = client.test_mail()?;
            let sent = format!("Sent a test e-mail to {}", answer.value.recipients.join(", "));
            return Ok(output.json_or_done(&answer.json, &clean(&sent))?);
        }

        let answer = client.health(output.language())?;
        let report = Extended::<_, HealthChecks> { more: answer.extension(), base: answer.value };
        let problems = &report.more.problems;
        if output.is_json() {
            output.json(&answer.json)?;
        } else {
            for part in report.all() {
                let label = if part.part == "reach" { "reachability" } else { &part.part };
                let label = output.label(&part, "part", label);
                let mark = output.label(&part, "state", mark(part.state));
                output.field(&label, &format!("{mark} {}", part.message))?;
            }
            show_problems(problems, output)?;
            for part in report.all().filter(|part| part.state >= HealthState::Warning) {
                let hint = part.hint.as_deref().unwrap_or_default();
                if !hint.is_empty() && !problems.iter().any(|problem| problem.remedy == hint) {
                    output.suggest(hint);
                }
            }
        }

        let part_states = report.all().map(|part| part.state);
        let mut states = part_states.chain(problems.iter().map(|problem| problem.state));
        if states.any(|state| state == HealthState::Bad) {
            return Err(Error::refused("the node has an urgent problem"));
        }
        Ok(())
    }
}

const fn mark(state: HealthState) -> &'static str {
    match state {
        HealthState::Good => "✓",
        HealthState::Unknown => "?",
        HealthState::Warning => "!",
        HealthState::Bad => "✗",
    }
}

fn show_problems(problems: &[NodeProblem], output: &mut Output) -> Result<(), Error> {
    if problems.is_empty() {
        return Ok(());
    }
    output.line("")?;
    output.heading("Problems")?;
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    for problem in problems {
        let count = counts.entry(&problem.kind).or_default();
        *count += 1;
        if *count <= SHOWN_PER_KIND_MAX {
            let kind = clean(&problem.kind);
            output.field(&kind, &format!("{} {}", mark(problem.state), problem.cause))?;
            output.field("  since", &moment(problem.since))?;
            output.field("  error", problem.detail.as_deref().unwrap_or_default())?;
            output.field("  remedy", &problem.remedy)?;
        }
    }

    for (kind, count) in counts.into_iter().filter(|(_, count)| *count > SHOWN_PER_KIND_MAX) {
        let rest = count - SHOWN_PER_KIND_MAX;
        output
            .field(&clean(kind), &format!("and {rest} more, which `dela doctor --json` lists"))?;
    }
    Ok(())
}
