//! The acts that a seat's node signs on its own.
//!
//! Invariant: none of them is a new opinion. Each completes something that a person has decided.

use std::time::Duration;

use dela_catalogue::language::words;
use dela_os::clock::now;
use dela_protocol::federation::decision::{Motion, Vote};
use dela_protocol::federation::{Act, Federation, Outcome};

use super::Council;
use super::voting::{open_motions, proposed, same_admission};
use crate::tasks::{Backoff, Tasks, Work};

static ROUTINE_ACTS: Work = Work {
    id: "council-acts",
    what: words("lämna sina rutinmässiga röster i rådet", "submit its seat's routine acts"),
    backoff: Backoff::new(Duration::from_secs(10), Duration::from_secs(60 * 60)),
};

impl Council {
    /// Starts the tasks that sign routine acts and vote for expected members.
    #[doc(hidden)]
    pub fn start_in(&self, tasks: &Tasks) {
        tasks.spawn_cancellable("council upkeep", self.clone().follow_acts());
        tasks.spawn_cancellable("expected members", self.clone().follow_expected());
    }

    async fn follow_acts(self) {
        let (mut live, mut seen) = (self.index.live(), None);
        let reporter = ROUTINE_ACTS.reporter();
        while live
            .wait_for(|it| it.recovery.is_none() && Some(it.council.digest()) != seen)
            .await
            .is_ok()
        {
            let turn = self.acting.lock().await;
            let federation = self.index.live_federation();
            seen = Some(federation.digest());
            let acts = self.due_acts(&federation);
            let submitted =
                if acts.is_empty() { Ok(()) } else { self.submit(acts).await.map(drop) };
            drop(turn);
            if let Some(pause) = reporter.record(submitted) {
                let changed = live.wait_for(|live| Some(live.council.digest()) != seen);
                tokio::time::timeout(pause, changed).await.ok();
                seen = None;
            }
        }
    }

    fn due_acts(&self, federation: &Federation) -> Vec<Vec<u8>> {
        let secret = self.council_key();
        let (key, mut acts) =
            (secret.public(), Vec::from_iter(federation.sign_due_closing(&secret)));
        let Some(charter) = federation.charter() else { return acts };
        let has_seat = |council| federation.seat_of(council, &key).is_some();
        if !has_seat(charter) {
            let card = self.keys().card(federation.id(), now());
            acts.extend(card.ok().and_then(|card| federation.reclaim_seat(&card)));
        }
        let has_signed =
            |motion: &Motion, is_for| federation.signed_at(motion, &key, is_for).is_some();
        let mut vote = |motion: &Motion, is_for| {
            if !has_signed(motion, true) && !has_signed(motion, false) {
                let vote = Vote::sign(&secret, &federation.id(), motion.id(), is_for, now());
                acts.push(Act::Vote(vote).encode());
            }
        };
        // Seats that have proposed the same admission at the same time gather on one motion.
        let open = open_motions(federation);
        let supported = open.iter().filter(|motion| has_signed(motion, true));
        for motion in supported.filter_map(|it| same_admission(&open, &it.statement().decision)) {
            vote(motion, true);
        }
        // Confirming a withdrawal frees the supporters of an amendment to vote for another.
        for state in federation.motions().iter().filter(|it| it.council.id() == charter.id()) {
            let is_withdrawn = federation.outcome(&state.motion.id()) == Some(Outcome::Withdrawn);
            if is_withdrawn
                && proposed(state.motion).is_some_and(|it| has_seat(charter) || has_seat(it))
            {
                vote(state.motion, false);
            }
        }
        acts
    }
}
