//! Asks every offering node to confirm the agency's removals, and stores the list of removals.
//!
//! Holders delete a removed file because of the signed record. These questions only establish that
//! they have done so.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::Arc;
use std::time::Duration;

use dela_catalogue::language::words;
use dela_os::clock::now;
use dela_os::{atomic_file, data_folder};
use dela_protocol::file_replicas::wire::Answer;
use dela_protocol::id::{AgencyId, NodeId};
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use futures::{FutureExt as _, StreamExt as _};
use tokio::time::Instant;

use super::Shared;
use super::ledger::LEDGER;
use super::runner::connected;
use crate::tasks::{Backoff, Work};

/// The questions in flight at once. Each may need a connection of its own.
const QUESTIONS_AT_ONCE: usize = 8;

/// The wait after a question that left something unconfirmed. It doubles each time.
const RETRY_MIN: Duration = Duration::from_secs(1);

/// The longest such wait. A node that connects is asked at once.
const RETRY_MAX: Duration = Duration::from_secs(6 * 60 * 60);

/// The shortest time between two writes of the list.
const WRITE_EVERY: Duration = Duration::from_millis(200);

/// The pause after a write is at least this many times as long as the write took.
const WRITE_SHARE: u32 = 20;

static WRITER: Work = Work {
    id: "removal-list",
    what: words("spara listan över borttagna filer", "store the list of removals"),
    backoff: Backoff::new(Duration::from_secs(60), Duration::from_secs(10 * 60)),
};

/// The timing of the questions to one agency.
#[derive(Debug, Clone, Copy)]
struct Schedule {
    /// The number of questions in a row with the same outcome.
    repeats: u32,
    retry_at: Instant,
    /// Whether the agency settled every removal in the last question.
    was_settled: bool,
    /// The last removal in that question.
    asked_through: u64,
}

/// A question's agency, the numbers of its removals, and the answer.
type QuestionResult = (AgencyId, Vec<u64>, Option<Answer>);

#[derive(Debug)]
struct Collector {
    shared: Arc<Shared>,
    backoffs: BTreeMap<AgencyId, Schedule>,
    /// The number of the newest removal when the backoffs began.
    last_number: u64,
    in_flight: BTreeSet<AgencyId>,
    questions: FuturesUnordered<BoxFuture<'static, QuestionResult>>,
}

/// Collects confirmations until the driver stops.
pub(super) async fn collect(shared: Arc<Shared>) {
    let mut inputs = shared.inputs.subscribe();
    let mut live = shared.index.live();
    let mut collector = Collector {
        shared: Arc::clone(&shared),
        backoffs: BTreeMap::new(),
        last_number: 0,
        in_flight: BTreeSet::new(),
        questions: FuturesUnordered::new(),
    };
    let mut peers = BTreeMap::new();
    let mut expire_at = Instant::now();

    loop {
        let before = core::mem::replace(&mut peers, connected(&live.borrow_and_update()));
        let has_returned =
            |node: &NodeId| peers.get(node).is_some_and(|at| before.get(node) != Some(at));
        if expire_at <= Instant::now() {
            shared.ledger().expire(shared.index.clock().bounds(now()).earliest);
            expire_at = Instant::now() + RETRY_MAX;
        }

        let wake_at =
            collector.send_due_questions(has_returned).map_or(expire_at, |at| at.min(expire_at));
        if shared.ledger().is_changed {
            shared.ledger_changed.notify_one();
        }
        tokio::select! {
            _ = inputs.changed() => {}
            () = tokio::time::sleep_until(wake_at) => {}
            Some(asked) = collector.questions.next() => collector.record(asked),
            is_running = live.wait_for(|live| connected(live) != peers).map(|waited| waited.is_ok()) => {
                if !is_running {
                    return;
                }
            }
        }
    }
}

impl Collector {
    /// Sends the questions that are due, and returns when the next one is.
    fn send_due_questions(&mut self, has_returned: impl Fn(&NodeId) -> bool) -> Option<Instant> {
        let offers = Arc::clone(&self.shared.state().offers);
        let ledger = self.shared.ledger();
        let mut next = None::<Instant>;
        // A new removal may be urgent, while an earlier one waits for the holders' daily rewrite.
        if core::mem::replace(&mut self.last_number, ledger.last_number()) != self.last_number {
            self.backoffs.clear();
        }

        for (agency, offer) in offers.iter() {
            let (has_new, keeps) = ledger.outstanding(agency);
            let is_outstanding = has_new || keeps;
            if has_returned(&offer.node) || !is_outstanding {
                self.backoffs.remove(agency);
            }
            if !is_outstanding || self.in_flight.contains(agency) {
                continue;
            }

            let backoff = self.backoffs.get(agency);
            if let Some(schedule) = backoff
                && !(has_new && schedule.was_settled)
                && schedule.retry_at > Instant::now()
            {
                let at = schedule.retry_at;
                next = Some(next.map_or(at, |next| next.min(at)));
            } else if self.in_flight.len() < QUESTIONS_AT_ONCE {
                let after = backoff.map_or(0, |schedule| schedule.asked_through);
                let question = ledger.question(self.shared.own, agency, after);
                let Some((question, numbers)) = question else { continue };
                let shared = Arc::clone(&self.shared);
                let agency = *agency;
                let node = offer.node;
                let asked = async move { (agency, numbers, shared.ask(node, question).await) };
                self.in_flight.insert(agency);
                self.questions.push(asked.boxed());
            }
        }
        next
    }

    fn record(&mut self, (agency, numbers, answer): QuestionResult) {
        self.in_flight.remove(&agency);
        let answer = answer
            .filter(|answer| answer.agency == agency && answer.replies.len() == numbers.len());
        let was_settled = answer.is_some_and(|answer| {
            self.shared.ledger().record(&agency, &numbers, &answer.replies, now())
        });
        self.shared.steps.send_replace(());

        let before =
            self.backoffs.get(&agency).filter(|schedule| schedule.was_settled == was_settled);
        let repeats = before.map_or(1, |before| before.repeats.saturating_add(1));
        let wait = Backoff::new(RETRY_MIN, RETRY_MAX).pause(repeats);
        let retry_at = Instant::now() + wait;
        let asked_through = numbers.last().copied().unwrap_or(0);
        self.backoffs.insert(agency, Schedule { repeats, retry_at, was_settled, asked_through });
    }
}

/// Stores the list of removals after each change, and a last time when the node stops.
pub(super) async fn persist(shared: Arc<Shared>) {
    let reporter = WRITER.reporter();
    loop {
        let is_last =
            shared.stop.run_until_cancelled(shared.ledger_changed.notified()).await.is_none();
        let begun = Instant::now();
        let Some(written) = shared.blocking(write).await else { return };
        let retry = reporter.record(written);
        if retry.is_some() {
            shared.ledger_changed.notify_one();
        }

        let pause = retry.unwrap_or_else(|| (begun.elapsed() * WRITE_SHARE).max(WRITE_EVERY));
        if is_last {
            return;
        }
        shared.stop.run_until_cancelled(tokio::time::sleep(pause)).await;
    }
}

/// Writes the list if it has changed.
fn write(shared: &Shared) -> io::Result<()> {
    let sealed = {
        let mut list = shared.ledger();
        if !core::mem::take(&mut list.is_changed) {
            return Ok(());
        }
        LEDGER.encode(&list)
    };

    let path = shared.data.join(data_folder::REMOVALS);
    let written = sealed.and_then(|bytes| atomic_file::replace_private(&path, &bytes));
    written.inspect_err(|_| shared.ledger().is_changed = true)
}
