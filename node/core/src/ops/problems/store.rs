//! The problem of a store whose files are damaged while the node runs.

use std::sync::Arc;
use std::time::{Duration, Instant};

use dela_catalogue::language::words;
use parking_lot::{Condvar, Mutex};
use tokio::sync::{Notify, mpsc};
use tokio::time::timeout;

use super::{Problem, state};
use crate::control::command::{Command, StoreDamage, request};
use crate::ops::health::Localiser;
use crate::publish::storage::own_files::Depth;
use crate::tasks::{Backoff, Work};

const CHECK_EVERY: Duration = Duration::from_hours(24);

/// A check delays publishing, so the next one waits for this many times its duration.
const REST_FACTOR: u32 = 10;

/// How long a person waits for a check. The result of a longer one is in the next report.
const WAIT_MAX: Duration = Duration::from_secs(3);

static CHECKING: Work = Work {
    id: "store-check",
    what: words("kontrollera databasen", "check the store"),
    backoff: Backoff::new(Duration::from_hours(1), CHECK_EVERY),
};

/// The checks of the store's files. Clones share them.
#[derive(Debug, Clone, Default)]
pub struct StoreCheck(Arc<Shared>);

#[derive(Debug, Default)]
struct Shared {
    state: Mutex<State>,
    wanted: Notify,
    finished: Condvar,
}

#[derive(Debug, Default)]
struct State {
    /// The latest damage since the node started.
    damage: Option<StoreDamage>,
    /// The earliest time of the next check, or `None` during one.
    ready_at: Option<Instant>,
}

impl StoreCheck {
    /// Checks the store daily, and when a person examines the node. Ends with the driver.
    pub async fn follow(self, commands: mpsc::Sender<Command>) {
        let Shared { state, wanted, finished } = &*self.0;
        let reporter = CHECKING.reporter();
        let mut pause = CHECK_EVERY;
        state.lock().ready_at = Some(Instant::now());
        loop {
            timeout(pause, wanted.notified()).await.ok();
            let begun = Instant::now();
            let Some(found) = request(&commands, |reply| Command::CheckStore { reply }).await
            else {
                return;
            };

            let mut state = state.lock();
            state.ready_at = Some(Instant::now() + begun.elapsed() * REST_FACTOR);
            pause = match found {
                Ok(found) => {
                    let earlier = state.damage.take();
                    state.damage =
                        found.or(earlier.map(|old| StoreDamage { is_repaired: true, ..old }));
                    reporter.succeeded();
                    CHECK_EVERY
                }
                Err(error) => reporter.failed(&error),
            };
            drop(state);
            finished.notify_all();
        }
    }

    /// Returns the problem, if there is damage. A thorough look begins a check, and waits for it.
    pub(crate) fn find(&self, depth: Depth, say: Localiser) -> Option<Problem> {
        let mut state = self.0.state.lock();
        if depth == Depth::Thorough && state.ready_at.take_if(|at| *at <= Instant::now()).is_some()
        {
            self.0.wanted.notify_one();
            self.0.finished.wait_for(&mut state, WAIT_MAX);
        }
        state.damage.clone().map(|damage| problem(damage, say))
    }
}

fn problem(StoreDamage { what, is_repaired }: StoreDamage, say: Localiser) -> Problem {
    let (cause, remedy) = if is_repaired {
        let cause = say.of(
            "Webbplatsens databas var skadad på disken, och har skrivits om utan förlust.",
            "The node's store was damaged on the disk, and has been written again without loss.",
        );
        let remedy = say.of(
            "Be IT att kontrollera disken och göra en säkerhetskopia. Starta sedan om webbplatsen.",
            "Ask the operator to check the disk and make a backup. Then restart the node.",
        );
        (cause, remedy)
    } else {
        let cause = say.of(
            "Webbplatsens databas är skadad på disken, och går förlorad vid nästa start.",
            "The node's store is damaged on the disk, and will be lost at the next start.",
        );
        let remedy = say.of(
            "Be IT att göra en säkerhetskopia innan webbplatsen stoppas, och att kontrollera \
             disken. Kör `delad backup MAPP`, och sedan `delad restore --replace`.",
            "Ask the operator to make a backup before the node stops, and to check the disk. Run \
             `delad backup FOLDER`, and then `delad restore --replace`.",
        );
        (cause, remedy)
    };
    Problem::new(state::KIND, "store", cause, remedy).urgent_if(!is_repaired).with_detail(what)
}
