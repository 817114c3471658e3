//! Problems with harvest sources.
//!
//! Invariant: a cause names only the host of a source, because its URL may contain an API key.

use core::time::Duration;

use dela_protocol::api::{Source, SourceError};
use dela_protocol::time::Timestamp;

use super::{Problem, quoted};
use crate::harvest::source::Sources;
use crate::ops::health::Localiser;

pub(crate) const KIND: &str = "source";

/// A source is retried with backoff, so a short outage is not urgent. It becomes urgent after this
/// many failures in a row, or after [`URGENT_AFTER`].
const URGENT_FAILURES: u32 = 3;
const URGENT_AFTER: Duration = Duration::from_secs(24 * 60 * 60);

/// Returns the sources that fail or wait for a decision. A paused source is not expected to work.
pub(crate) fn find(sources: &[Source], now: Timestamp, say: Localiser) -> Vec<Problem> {
    let mut found = Vec::new();
    for source in sources {
        if !source.paused
            && let Some(error) = &source.error
        {
            found.push(failing_source_problem(source, error, now, say));
        }
        found.extend(suspicious_loss_problem(source, say));
    }
    found
}

/// Returns the agency's own sources that name published datasets without describing them.
pub(crate) fn cut_off(sources: &Sources, say: Localiser) -> Vec<Problem> {
    let mut found = Vec::new();
    for source in sources.list() {
        let listing = sources.listing(&source.id);
        let count = listing.more.undescribed;
        if count == 0 || listing.base.listed == Some(true) {
            continue;
        }
        let name = id_and_host(&source);
        let cause = say.of(
            format!("Källan {name} räknar upp datamängder ({count}) som den inte längre beskriver. De ligger kvar, men uppdateras inte."),
            format!("The source {name} names datasets ({count}) that it no longer describes. They stay, but are not updated."),
        );
        let remedy = say.of(
            "Exporten kan vara avklippt: be katalogens leverantör höja gränsen. Om datamängderna är borttagna, ta bort dem ur katalogens lista.",
            "The export may be cut off, so ask the catalogue's supplier to raise its limit. If the datasets are deleted, remove them from the catalogue's list.",
        );
        found.push(Problem::new(KIND, &format!("{}-incomplete", source.id), cause, remedy));
    }
    found
}

fn failing_source_problem(
    source: &Source,
    error: &SourceError,
    now: Timestamp,
    say: Localiser,
) -> Problem {
    let id = &source.id;
    let name = id_and_host(source);
    let is_refused = !error.findings.is_empty();
    let cause = if is_refused {
        say.of(
            format!("Katalogen från källan {name} har fel, så dess ändringar publiceras inte."),
            format!(
                "The catalogue from the source {name} has errors, so its changes are not published."
            ),
        )
    } else {
        say.of(
            format!("Källan {name} går inte att läsa, så dess ändringar publiceras inte."),
            format!("The source {name} cannot be read, so its changes are not published."),
        )
    };

    let remedy = say.of(
        format!(
            "Sidan Källor visar felet. Rätta det, eller pausa källan. Se även `dela sources show \
             {id}`."
        ),
        format!(
            "The Sources page shows the error. Correct it, or pause the source. See also `dela \
             sources show {id}`."
        ),
    );

    // The runs are listed newest first, so the last of these began the current series of failures.
    let failed = source.runs.iter().take_while(|run| run.error.is_some());
    let since = failed.last().map(|run| run.started_at);
    let is_lasting = source.failures >= URGENT_FAILURES
        || since.is_some_and(|since| now.since(since) >= URGENT_AFTER);
    let problem = Problem::new(KIND, id, cause, remedy).urgent_if(is_refused || is_lasting);
    problem.since(since).with_detail(error.reason.clone())
}

fn suspicious_loss_problem(source: &Source, say: Localiser) -> Option<Problem> {
    let waiting = source.waiting.as_ref().filter(|waiting| waiting.suspicion.is_some())?;
    let id = &source.id;
    let name = id_and_host(source);
    let count = waiting.datasets;

    let cause = say.of(
        format!("Ovanligt många datamängder har försvunnit från källan {name}: {count}."),
        format!("Unusually many datasets have disappeared from the source {name}: {count}."),
    );
    let remedy = say.of(
        format!(
            "De är fortfarande publicerade. Rätta källan, eller godkänn på sidan Källor att de \
             dras tillbaka. Kommandot är `dela sources accept {id}`."
        ),
        format!(
            "They are still published. Repair the source, or approve their withdrawal on the \
             Sources page. The command is `dela sources accept {id}`."
        ),
    );
    Some(Problem::new(KIND, &format!("{id}-shrunk"), cause, remedy).urgent().since(waiting.since))
}

/// Returns the id and the host of a source.
fn id_and_host(source: &Source) -> String {
    let place = source.address.split_once("://").map_or("", |(_, place)| place);
    let authority = place.split(['/', '?', '#']).next().unwrap_or_default();
    format!("{} ({})", source.id, quoted(authority.rsplit('@').next().unwrap_or_default()))
}
