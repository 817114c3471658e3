//! One agency's row in the table of `dela-agency --status`.

use std::error::Error;

use dela_core::config::Config;
use dela_core::fetch::ask_own;
use dela_core::identity::key_file;
use dela_os::data_folder;
use dela_protocol::api::{HealthState, NodeProblem, NodeProblemList, Status};
use dela_protocol::time::Timestamp;
use serde::de::DeserializeOwned;

use super::line;
use crate::daemon::backup::address_of;

/// The kind of the problems with backups.
const BACKUP: &str = "backup";

/// The size limit of a status or a list of problems, which take a few kilobytes.
const RESPONSE_BYTES_MAX: u64 = 16 * 1024 * 1024;

/// Returns the node's health, version, latest backup and most serious problem, as one line.
pub(in crate::daemon) fn status_row(config: &Config) -> String {
    read_row(config)
        .unwrap_or_else(|error| line(&["down", "-", "-", &format!("no answer: {error}")]))
}

fn read_row(config: &Config) -> Result<String, Box<dyn Error>> {
    let status: Status = get(config, "/api/v1/status")?;
    let problems: NodeProblemList = get(config, "/api/v1/problems?language=en")?;
    Ok(row(&status.version, status.backed_up_at, &problems.problems))
}

fn row(version: &str, backed_up_at: Option<Timestamp>, problems: &[NodeProblem]) -> String {
    // Backups are the host's own task, so they come first among equally urgent problems.
    let most_urgent = problems
        .iter()
        .min_by_key(|problem| (problem.state != HealthState::Bad, problem.kind != BACKUP));
    let health = match most_urgent {
        Some(problem) if problem.state == HealthState::Bad => "bad",
        Some(_) => "warning",
        None => "good",
    };
    let mut note = most_urgent.map_or_default(|problem| problem.cause.clone());
    if problems.len() > 1 {
        note = format!("{note} (and {} more)", problems.len() - 1);
    }

    // The time is that of the latest backup to any destination, and would hide another's failure.
    let backup = match backed_up_at {
        _ if problems.iter().any(|problem| problem.kind == BACKUP) => "FAULTY".to_owned(),
        Some(at) => format!("{:.16}", at.to_string().replace('T', " ")),
        None => "never".to_owned(),
    };
    line(&[health, version, &backup, &note])
}

fn get<T: DeserializeOwned>(config: &Config, path: &str) -> Result<T, Box<dyn Error>> {
    let token = key_file::read_secret(&config.data.join(data_folder::TOKEN))?;
    let response = ask_own(&address_of(config), path, Some(&token), RESPONSE_BYTES_MAX)?;
    Ok(serde_json::from_reader(response)?)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn problem(kind: &str) -> NodeProblem {
        let fields = json!({"id": kind, "kind": kind, "state": "warning", "cause": kind,
            "remedy": "", "since": "2027-01-05T05:12:00Z"});
        serde_json::from_value(fields).unwrap()
    }

    #[test]
    fn a_failed_destination_is_shown_instead_of_the_time_of_another_backup() {
        let at = Timestamp::parse_rfc3339("2027-01-05T05:12:00Z");
        assert_eq!(row("1", at, &[]), line(&["good", "1", "2027-01-05 05:12", ""]));
        assert_eq!(
            row("1", at, &[problem("link"), problem(BACKUP)]),
            line(&["warning", "1", "FAULTY", "backup (and 1 more)"])
        );
    }
}
