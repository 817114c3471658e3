//! `dela status`: prints the node's state and alerts.

use clap::Args;
use dela_protocol::api::{NodeState, RecoveryStatus, SourcesStatus, Status, Trouble, TroubleKind};

use crate::args::Global;
use crate::client::Client;
use crate::error::Error;
use crate::output::{Output, clean, count, moment, number, position};

/// Show the status of the node
///
/// Shows the node's state, its agency, the size of its index, and its root hash. Two nodes with the
/// same root hash hold the same records, except for agencies that one of them blocks.
#[derive(Debug, Args)]
pub(crate) struct StatusArgs {
    /// Print one line, and exit with 1 unless the node is ready: it is not while it is impaired,
    /// recovering or building its search index
    #[arg(long)]
    check: bool,
}

impl StatusArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.client();
        if self.check {
            return Self::check(&client, output).map_err(Error::without_hints);
        }
        output.json_or(&client.status()?, |status, output| Self::show(status, &client, output))
    }

    /// Reports readiness in one line, because a container runtime keeps little of a probe's output.
    fn check(client: &Client, output: &mut Output) -> Result<(), Error> {
        let answer = client.status()?;
        let status = &answer.value;
        let state = output.enum_label(status, "state", state_label(status.state));
        if output.is_json() {
            output.json(&answer.json)?;
        }
        if let Some(reason) = why_not_ready(status) {
            return Err(Error::refused(format!(
                "the node is not ready ({state}): {}",
                clean(reason)
            )));
        }
        if !output.is_json() {
            output.line(&if status.state == NodeState::Ready {
                "the node is ready".to_owned()
            } else {
                format!("the node is ready ({state})")
            })?;
        }
        Ok(())
    }

    fn show(status: &Status, client: &Client, output: &mut Output) -> Result<(), Error> {
        let state = output.enum_label(&status, "state", state_label(status.state));
        output.heading(&format!(
            "{} at {} is {state}",
            clean(&status.agency_name),
            client.node()
        ))?;
        output.field("reason", status.reason.as_deref().unwrap_or_default())?;
        let is_shown_as_reason =
            |trouble: &&Trouble| Some(&trouble.message) == status.reason.as_ref();
        for trouble in status.troubles.iter().filter(|trouble| !is_shown_as_reason(trouble)) {
            output.field("alert", &trouble.message)?;
        }
        if let Some(recovery) = status.recovery {
            output.field("own catalogue", &describe_recovery(&recovery))?;
        }

        output.field("federation", &status.federation.name)?;
        let datasets = count(status.datasets, "dataset", "datasets");
        let agencies = count(status.agencies, "agency", "agencies");
        output.field("index", &format!("{datasets} of {agencies}"))?;
        output.field("records", &number(status.records))?;
        output.field("root", &status.root.to_string())?;
        output.field("agency", &status.agency.to_string())?;
        let position = status.position.map(position);
        let is_recovering = status.state == NodeState::Recovering;
        let without_position =
            if is_recovering { "not recovered yet" } else { "nothing published yet" };
        output.field("position", position.as_deref().unwrap_or(without_position))?;
        output.field("peers", &number(status.peers))?;

        if status.behind > 0 {
            output.field("behind on", &count(status.behind, "agency", "agencies"))?;
        }
        if status.search_behind > 0 {
            let changes = count(status.search_behind, "change", "changes");
            output.field("search", &format!("{changes} not indexed yet"))?;
        }
        if status.sources.total > 0 {
            output.field("sources", &describe_sources(status.sources))?;
        }

        for address in &status.addresses {
            output.field("address", address)?;
        }
        output.field("version", &status.version)?;
        output.field("started", &moment(status.started_at))?;
        let backed_up = status.backed_up_at.map(moment);
        output.field("backed up", backed_up.as_deref().unwrap_or_default())?;

        for trouble in &status.troubles {
            output.suggest(&trouble.hint);
        }
        if let Some(advice) = advice_for_state(status.state) {
            output.suggest(advice);
        } else if status.peers == 0 {
            output.suggest("no peer is connected; start `delad` with `--peer ADDRESS`");
        }
        Ok(())
    }
}

/// Returns the reason why a probe should fail, if there is one.
///
/// A node that only waits for its peers is ready: it serves requests, and its operator cannot
/// repair other nodes.
fn why_not_ready(status: &Status) -> Option<&str> {
    let reason = status.reason.as_deref();
    match status.state {
        NodeState::Ready => None,
        // This state has a reason only while the search index is being built.
        NodeState::CatchingUp => reason,
        // The node reports this state instead of `impaired` when both apply.
        NodeState::Confirming => status
            .troubles
            .iter()
            .find(|trouble| trouble.kind != TroubleKind::Agencies)
            .map(|trouble| trouble.message.as_str()),
        NodeState::Recovering | NodeState::Impaired => reason.or(Some("run `dela doctor`")),
    }
}

/// After a publication, prints the node's clock and identity alerts, which can stop the change from
/// reaching other nodes.
pub(super) fn warn_of_alerts(global: &Global, output: &mut Output) {
    // The publication has already succeeded, so a failure here is ignored.
    let Ok(answer) = global.client().status() else { return };
    let blocks_replication = |kind| matches!(kind, TroubleKind::Clock | TroubleKind::Identity);
    for trouble in answer.value.troubles.iter().filter(|trouble| blocks_replication(trouble.kind)) {
        output.warning(&trouble.message);
        output.suggest(&trouble.hint);
    }
}

const fn state_label(state: NodeState) -> &'static str {
    match state {
        NodeState::Ready => "ready",
        NodeState::CatchingUp => "catching up",
        NodeState::Confirming => "confirming",
        NodeState::Recovering => "recovering",
        NodeState::Impaired => "impaired",
    }
}

const fn advice_for_state(state: NodeState) -> Option<&'static str> {
    match state {
        NodeState::Ready | NodeState::Impaired => None,
        NodeState::CatchingUp => {
            Some("search already works; the node is still fetching records that peers announced")
        }
        NodeState::Confirming => Some(
            "the node serves requests, and will publish once a peer has confirmed your agency's \
             catalogue",
        ),
        NodeState::Recovering => Some(
            "search works; the node will publish again once it has recovered your agency's \
             catalogue",
        ),
    }
}

/// Formats the number of sources, and how many of them need attention.
fn describe_sources(sources: SourcesStatus) -> String {
    let counts_by_trouble = [
        (sources.failing, "failing"),
        (sources.refused, "rejected for errors"),
        (sources.suspicious, "missing many datasets"),
    ];
    let mut parts = vec![number(sources.total)];
    let mut advice = "";
    for (count, trouble) in counts_by_trouble {
        if count > 0 {
            parts.push(format!("{} {trouble}", number(count)));
            advice = ": see `dela sources`";
        }
    }
    format!("{}{advice}", parts.join(", "))
}

/// Formats the progress of recovering the agency's own catalogue.
fn describe_recovery(recovery: &RecoveryStatus) -> String {
    format!(
        "{} of {} records; epoch {}, number {} of {}; {}",
        number(recovery.records),
        recovery.records_wanted.map_or("?".to_owned(), number),
        recovery.newest.epoch,
        recovery.held.seq,
        recovery.newest.seq,
        count(recovery.answers, "peer has responded", "peers have responded"),
    )
}
