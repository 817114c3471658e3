//! `dela doctor`.

use clap::Args;
use dela_protocol::api::{HealthPart, HealthState};

use crate::args::{Global, TokenArgs};
use crate::error::Error;
use crate::output::Output;

/// Examine the node, and tell what to do
///
/// Looks at all that somebody has to look after: clock, disk, peers, who else holds what the
/// agency has published, sources, keys, backup, version, votes. Exits with 1 where something
/// cannot wait.
#[derive(Debug, Args)]
pub(crate) struct DoctorArgs {
    #[command(flatten)]
    token: TokenArgs,
}

impl DoctorArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.writing_client(&self.token, output);
        let answer = client.health(output.language())?;
        let report = answer.value;
        if output.is_json() {
            output.json(&answer.json)?;
        } else {
            for part in &report.parts {
                let mark = match part.state {
                    HealthState::Good => '✓',
                    HealthState::Unknown => '?',
                    HealthState::Warning => '!',
                    HealthState::Bad => '✗',
                };
                let label =
                    if part.part == HealthPart::Reach { "reachability" } else { part.part.name() };
                let label = output.label(part, "part", label);
                let mark = output.label(part, "state", &mark.to_string());
                output.field(&label, &format!("{mark} {}", part.message))?;
            }
            for part in report.parts.iter().filter(|part| part.state >= HealthState::Warning) {
                output.suggest(part.hint.as_deref().unwrap_or_default());
            }
        }
        if report.worst() == HealthState::Bad {
            return Err(Error::refused("something at the node cannot wait"));
        }
        Ok(())
    }
}
