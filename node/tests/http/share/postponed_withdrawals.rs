//! Withdrawals that were postponed, so that they can still be undone.

use core::time::Duration;
use std::sync::Arc;

use axum::http::StatusCode;
use dela_node::publish::postponed::UNDO_WITHIN;
use dela_protocol::time::Timestamp;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use super::Browser;
use crate::http::find_dataset_id;
use crate::http::fixture::{Node, node_with_catalogues};
use crate::http::requests::{assert_contains, assert_contains_all, assert_status, get_dataset};

const REQUESTED_AT: Timestamp = Timestamp::from_millis(1_000);
const REASON: &str = "Ersatt";

fn postpone_withdrawal(node: &Node, id: &str) {
    node.withdrawals.postpone(id.parse().unwrap(), "Titel", REASON, REQUESTED_AT).unwrap();
}

/// Undoes a postponed withdrawal, and returns whether there was one.
fn undo_withdrawal(node: &Node, id: &str) -> bool {
    node.withdrawals.undo(&id.parse().unwrap()).unwrap()
}

#[tokio::test]
async fn a_withdrawal_that_an_earlier_release_postponed_waits_for_a_decision() {
    let node = node_with_catalogues();
    let browser = Browser::sign_in(&node).await;
    let id = find_dataset_id(&node, "badplatser").await;

    postpone_withdrawal(&node, &id);
    let page = browser.page("/share/datasets?lang=sv").await;
    assert_contains_all(&page, &["/share/resume", "/share/undo"]);

    browser.submit("/share/undo?lang=sv", &[("id", &id)]).await;
    assert_eq!(node.withdrawals.list(), []);
    assert_status(&get_dataset(&node, &id).await, StatusCode::OK);

    // After a restart, even an overdue withdrawal is neither carried out nor forgotten.
    postpone_withdrawal(&node, &id);
    let after_restart = node.withdrawals_again();
    after_restart.carry_out_due(REQUESTED_AT.after(UNDO_WITHIN * 2)).await;
    assert_eq!(after_restart.list().len(), 1);

    browser.post("/share/resume", &[("id", &id)]).await;
    assert_eq!(node.withdrawals.list(), []);
    let withdrawn = get_dataset(&node, &id).await;
    assert_status(&withdrawn, StatusCode::GONE);
    assert_contains(&withdrawn.text(), REASON);
}

/// A mock clock that returns these times in order and then repeats the last. A test can wait until
/// it has been read a number of times.
struct MockClock {
    times: Vec<Timestamp>,
    reads: watch::Sender<usize>,
}

impl MockClock {
    fn returning_in_turn(times: &[Timestamp]) -> Arc<Self> {
        Arc::new(Self { times: times.to_vec(), reads: watch::Sender::new(0) })
    }

    fn now(&self) -> Timestamp {
        let mut place = 0;
        self.reads.send_modify(|reads| {
            place = (*reads).min(self.times.len() - 1);
            *reads += 1;
        });
        self.times[place]
    }

    async fn wait_for_reads(&self, count: usize) {
        let mut reads = self.reads.subscribe();
        reads.wait_for(|reads| *reads >= count).await.unwrap();
    }
}

/// Starts the task that signs withdrawals when they are due by this clock.
fn start_withdrawal_task(
    node: &Node,
    clock: &Arc<MockClock>,
    stop: &CancellationToken,
) -> JoinHandle<()> {
    let clock = Arc::clone(clock);
    tokio::spawn(node.withdrawals.clone().follow(stop.clone(), move || clock.now()))
}

#[tokio::test]
async fn a_due_withdrawal_is_signed_without_another_request() {
    let node = node_with_catalogues();
    let pending = find_dataset_id(&node, "badplatser").await;
    let undone = find_dataset_id(&node, "realtid").await;
    assert_ne!(pending, undone);
    postpone_withdrawal(&node, &pending);
    postpone_withdrawal(&node, &undone);
    let was_postponed = undo_withdrawal(&node, &undone);
    assert!(was_postponed);

    // The task reads the clock twice in each round, and the changes above cause a second round.
    // The withdrawal is therefore due in the third round, which only the task's own timer starts.
    let due = REQUESTED_AT.after(UNDO_WITHIN);
    let almost_due = REQUESTED_AT.after(UNDO_WITHIN.saturating_sub(Duration::from_millis(1)));
    let clock =
        MockClock::returning_in_turn(&[REQUESTED_AT, almost_due, almost_due, almost_due, due]);
    let stop = CancellationToken::new();
    let task = start_withdrawal_task(&node, &clock, &stop);
    clock.wait_for_reads(5).await;

    // Any change makes the task read the clock again, which it does only after it has signed.
    undo_withdrawal(&node, &undone);
    clock.wait_for_reads(6).await;

    assert_eq!(node.withdrawals.list(), []);
    assert_status(&get_dataset(&node, &pending).await, StatusCode::GONE);
    assert_status(&get_dataset(&node, &undone).await, StatusCode::OK);

    stop.cancel();
    task.await.unwrap();
}
