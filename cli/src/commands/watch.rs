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
        let mut last = self.since;
        let mut left = self.limit.unwrap_or(u64::MAX);
        let mut events = client.events(last)?;
        output.say(&format!("Following {}; stop with Ctrl-C", client.node()));
        loop {
            while let Some(Ok((event, unknown))) = events.next_of_any_kind() {
                global.unknown.record(&event.event, unknown);
                show(&event, output)?;
                // The stream is endless, so the log must not grow. The printed line already shows
                // the value.
                drop(global.unknown.take());
                left -= 1;
                if left == 0 {
                    return Ok(());
                }
            }
            last = events.resume_after().or(last);
            output.warning(&format!("{} closed the event stream; reconnecting", client.node()));
            events = reconnect(&client, last)?;
        }
    }
}

/// Reopens the event stream, retrying with backoff for as long as a node's restart takes.
fn reconnect(client: &Client, last: Option<u64>) -> Result<Events, ClientError> {
    for pause in RETRY_DELAYS_S {
        thread::sleep(Duration::from_secs(pause));
        match client.events(last) {
            Err(ClientError::Unreachable { .. } | ClientError::BrokenOff { .. }) => {}
            settled => return settled,
        }
    }
    client.events(last)
}

fn show(event: &ServerEvent, output: &mut Output) -> Result<(), Error> {
    if output.is_json() {
        return Ok(output.json_line(&event.json)?);
    }
    // A kind that this version does not know is shown as the node names it.
    let fields: serde_json::Value = serde_json::from_str(&event.json).unwrap_or_default();
    let kind = fields["kind"].as_str().filter(|kind| *kind != "dataset");
    let event = &event.event;
    let what = match event.event {
        EventKind::Published => "published",
        EventKind::Withdrawn => "withdrawn",
    };
    let what = output.label(event, "event", what);
    let title = if event.title.is_empty() { &event.iri } else { &event.title };
    // The kind comes last, so that scripts find the other columns in the same place on each line.
    let kind = kind.map_or_default(|kind| format!("  [{}]", clean(kind).replace('_', " ")));
    Ok(output.line(&format!(
        "{}  {:>6}  {what}  {}  {}  ({}){kind}",
        moment(event.at),
        event.number,
        event.id.short(),
        clean(title),
        clean(&event.agency_name)
    ))?)
}
