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
use super::runner::{connected, wait_for_other_peers};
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

impl Schedule {
    /// An agency that has settled the last question gets the unanswered removals at once.
    fn must_wait(&self, has_unanswered: bool) -> bool {
        let is_catching_up = has_unanswered && self.was_settled;
        !is_catching_up && self.retry_at > Instant::now()
    }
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
pub(super) async fn collect_confirmations(shared: Arc<Shared>) {
    let mut inputs = shared.inputs.subscribe();
    let mut live = shared.index.live();
    let mut collector = Collector::new(Arc::clone(&shared));
    let mut peers = BTreeMap::new();
    let mut expire_at = Instant::now();

    loop {
        let earlier_peers = core::mem::replace(&mut peers, connected(&live.borrow_and_update()));
        let has_just_connected = |node: &NodeId| {
            peers.get(node).is_some_and(|since| earlier_peers.get(node) != Some(since))
        };
        if expire_at <= Instant::now() {
            shared.ledger().expire(shared.index.clock().bounds(now()).earliest);
            expire_at = Instant::now() + RETRY_MAX;
        }

        let next_question_at = collector.send_due_questions(has_just_connected);
        let wake_at = next_question_at.unwrap_or(expire_at).min(expire_at);
        if shared.ledger().is_changed {
            shared.ledger_changed.notify_one();
        }
        tokio::select! {
            _ = inputs.changed() => {}
            () = tokio::time::sleep_until(wake_at) => {}
            Some(result) = collector.questions.next() => collector.record_answer(result),
            is_running = wait_for_other_peers(&mut live, &peers) => {
                if !is_running {
                    return;
                }
            }
        }
    }
}

impl Collector {
    fn new(shared: Arc<Shared>) -> Self {
        Self {
            shared,
            backoffs: BTreeMap::new(),
            last_number: 0,
            in_flight: BTreeSet::new(),
            questions: FuturesUnordered::new(),
        }
    }
    /// Sends the questions that are due, and returns when the next one is.
    fn send_due_questions(
        &mut self,
        has_just_connected: impl Fn(&NodeId) -> bool,
    ) -> Option<Instant> {
        let offers = Arc::clone(&self.shared.state().offers);
        let ledger = self.shared.ledger();
        // A new removal may be urgent, while an earlier one waits for the holders' daily rewrite.
        if self.last_number != ledger.last_number() {
            self.last_number = ledger.last_number();
            self.backoffs.clear();
        }

        let mut next_due_at = None::<Instant>;
        for (agency, offer) in offers.iter() {
            let (has_unanswered, keeps_a_file) = ledger.outstanding(agency);
            let is_outstanding = has_unanswered || keeps_a_file;
            if has_just_connected(&offer.node) || !is_outstanding {
                self.backoffs.remove(agency);
            }
            if !is_outstanding || self.in_flight.contains(agency) {
                continue;
            }

            let schedule = self.backoffs.get(agency);
            if let Some(Schedule { retry_at, .. }) =
                schedule.filter(|schedule| schedule.must_wait(has_unanswered))
            {
                next_due_at = Some(next_due_at.unwrap_or(*retry_at).min(*retry_at));
            } else if self.in_flight.len() < QUESTIONS_AT_ONCE {
                let asked_through = schedule.map_or(0, |schedule| schedule.asked_through);
                let question = ledger.question(self.shared.own, agency, asked_through);
                let Some((question, numbers)) = question else { continue };
                let shared = Arc::clone(&self.shared);
                let (agency, node) = (*agency, offer.node);
                let asked = async move { (agency, numbers, shared.ask(node, question).await) };
                self.in_flight.insert(agency);
                self.questions.push(asked.boxed());
            }
        }
        next_due_at
    }

    fn record_answer(&mut self, (agency, numbers, answer): QuestionResult) {
        self.in_flight.remove(&agency);
        let was_settled = match answer {
            Some(answer) if answer.agency == agency && answer.replies.len() == numbers.len() => {
                self.shared.ledger().record(&agency, &numbers, &answer.replies, now())
            }
            _ => false,
        };
        self.shared.steps.send_replace(());

        // The pause grows as long as the outcome stays the same.
        let repeats = match self.backoffs.get(&agency) {
            Some(last) if last.was_settled == was_settled => last.repeats.saturating_add(1),
            _ => 1,
        };
        let pause = Backoff::new(RETRY_MIN, RETRY_MAX).pause(repeats);
        let retry_at = Instant::now() + pause;
        let asked_through = numbers.last().copied().unwrap_or(0);
        self.backoffs.insert(agency, Schedule { repeats, retry_at, was_settled, asked_through });
    }
}

/// Stores the list of removals after each change, and a last time when the node stops.
pub(super) async fn keep_ledger_stored(shared: Arc<Shared>) {
    let reporter = WRITER.reporter();
    loop {
        let change = shared.stop.run_until_cancelled(shared.ledger_changed.notified()).await;
        let is_stopping = change.is_none();

        let begun = Instant::now();
        let Some(written) = shared.blocking(write_ledger_if_changed).await else { return };
        let retry_pause = reporter.record(written);
        if retry_pause.is_some() {
            shared.ledger_changed.notify_one();
        }
        if is_stopping {
            return;
        }

        let pause = retry_pause.unwrap_or_else(|| (begun.elapsed() * WRITE_SHARE).max(WRITE_EVERY));
        shared.stop.run_until_cancelled(tokio::time::sleep(pause)).await;
    }
}

/// Writes the list if it has changed.
fn write_ledger_if_changed(shared: &Shared) -> io::Result<()> {
    let encoded = {
        let mut ledger = shared.ledger();
        if !core::mem::take(&mut ledger.is_changed) {
            return Ok(());
        }
        LEDGER.encode(&ledger)
    };

    let path = shared.data.join(data_folder::REMOVALS);
    let written = encoded.and_then(|bytes| atomic_file::replace_private(&path, &bytes));
    written.inspect_err(|_| shared.ledger().is_changed = true)
}
