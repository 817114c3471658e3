//! `dela watch`: follows the node's event stream, and reconnects with backoff if it ends.

use std::thread;
use std::time::Duration;

use clap::Args;
use dela_protocol::api::EventKind;

use crate::args::Global;
use crate::client::{Client, ClientError, Events, ServerEvent};
use crate::error::Error;
use crate::output::{Output, clean, moment};

/// The delays before each attempt to reconnect, in seconds. They total half a minute, which is
/// enough for a node to restart.
const RETRY_DELAYS_S: [u64; 5] = [1, 2, 4, 8, 16];

/// Print publications and withdrawals as they happen
///
/// Prints one line per change until you stop it. If the node restarts, reconnects and resumes where
/// it left off.
#[derive(Debug, Args)]
pub(crate) struct WatchArgs {
    /// Start with the past changes after the one with this number, which each line shows after the
    /// time; 0 starts with the oldest change that the node has kept [default: only new changes]
    #[arg(long, value_name = "NUMBER")]
    since: Option<u64>,
    /// Exit after this many changes
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    limit: Option<u64>,
}

impl WatchArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.client();
        let mut last_seen = self.since;
        let mut remaining = self.limit.unwrap_or(u64::MAX);
        let mut events = client.events(last_seen)?;
        output.say(&format!("Following {}; stop with Ctrl-C", client.node()));
        loop {
            while let Some(Ok((event, unknown_values))) = events.next_of_any_kind() {
                global.unknown.record(&event.event, unknown_values);
                show(&event, output)?;
                // The stream is endless, so the log must not grow. The printed line already shows
                // the value.
                drop(global.unknown.take());
                remaining -= 1;
                if remaining == 0 {
                    return Ok(());
                }
            }
            last_seen = events.resume_after().or(last_seen);
            output.warning(&format!("{} closed the event stream; reconnecting", client.node()));
            events = reconnect(&client, last_seen)?;
        }
    }
}

/// Reopens the event stream, retrying with backoff for as long as a node's restart takes.
fn reconnect(client: &Client, last_seen: Option<u64>) -> Result<Events, ClientError> {
    for delay_s in RETRY_DELAYS_S {
        thread::sleep(Duration::from_secs(delay_s));
        match client.events(last_seen) {
            Err(ClientError::Unreachable { .. } | ClientError::BrokenOff { .. }) => {}
            result => return result,
        }
    }
    client.events(last_seen)
}

fn show(server_event: &ServerEvent, output: &mut Output) -> Result<(), Error> {
    let ServerEvent { event, json } = server_event;
    if output.is_json() {
        return Ok(output.json_line(json)?);
    }
    let action = match event.event {
        EventKind::Published => "published",
        EventKind::Withdrawn => "withdrawn",
    };
    let action = output.enum_label(event, "event", action);
    let title = if event.title.is_empty() { &event.iri } else { &event.title };
    // The kind comes last, so that scripts find the other columns in the same place on each line.
    Ok(output.line(&format!(
        "{}  {:>6}  {action}  {}  {}  ({}){}",
        moment(event.at),
        event.number,
        event.id.short(),
        clean(title),
        clean(&event.agency_name),
        entry_kind_suffix(json)
    ))?)
}

/// Returns the kind of entry in brackets, unless it is a dataset.
fn entry_kind_suffix(event_json: &str) -> String {
    // A kind that this version does not know is shown as the node names it.
    let fields: serde_json::Value = serde_json::from_str(event_json).unwrap_or_default();
    match fields["kind"].as_str() {
        None | Some("dataset") => String::new(),
        Some(kind) => format!("  [{}]", clean(kind).replace('_', " ")),
    }
}
