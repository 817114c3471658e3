//! `dela doctor`: prints the node's health checks.

use clap::Args;
use dela_protocol::api::{Extended, HealthChecks, HealthState};

use crate::args::{Global, TokenArgs};
use crate::error::Error;
use crate::output::Output;

/// Check the node's health and suggest fixes
///
/// Checks the clock, disk, peers, replication of your agency's catalogue, sources, keys, backup,
/// version, votes, uploaded files, the trash and replicas. Exits with 1 if a problem is urgent.
#[derive(Debug, Args)]
pub(crate) struct DoctorArgs {
    #[command(flatten)]
    token: TokenArgs,
}

impl DoctorArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.writing_client(&self.token, output);
        let answer = client.health(output.language())?;
        let report = Extended::<_, HealthChecks> { more: answer.extension(), base: answer.value };
        if output.is_json() {
            output.json(&answer.json)?;
        } else {
            for part in report.all() {
                let mark = match part.state {
                    HealthState::Good => '✓',
                    HealthState::Unknown => '?',
                    HealthState::Warning => '!',
                    HealthState::Bad => '✗',
                };
                let label = if part.part == "reach" { "reachability" } else { &part.part };
                let label = output.label(&part, "part", label);
                let mark = output.label(&part, "state", &mark.to_string());
                output.field(&label, &format!("{mark} {}", part.message))?;
            }
            for part in report.all().filter(|part| part.state >= HealthState::Warning) {
                output.suggest(part.hint.as_deref().unwrap_or_default());
            }
        }
        if report.all().any(|part| part.state == HealthState::Bad) {
            return Err(Error::refused("the node has an urgent problem"));
        }
        Ok(())
    }
}
