//! The acts that a seat's node signs on its own.
//!
//! Invariant: none of them is a new opinion. Each completes something that a person has decided.

use std::time::Duration;

use dela_catalogue::language::words;
use dela_os::clock::now;

use dela_protocol::federation::{Act, Federation};

use super::voting::not_proposed;
use super::{Council, CouncilError};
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

    /// Submits the acts that are due whenever the council's state changes, except during recovery.
    async fn follow_acts(self) {
        let mut live = self.index.live();
        let mut seen_digest = None;
        let reporter = ROUTINE_ACTS.reporter();
        while live
            .wait_for(|status| {
                status.recovery.is_none() && Some(status.council.digest()) != seen_digest
            })
            .await
            .is_ok()
        {
            self.wait_for_acts().await;
            let turn = self.acting.lock().await;
            let federation = self.index.live_federation();
            seen_digest = Some(federation.digest());
            let submitted = self.submit_due_acts(&federation).await;
            drop(turn);

            // After a failure, forgetting the digest makes the loop retry even if nothing has
            // changed.
            if let Some(pause) = reporter.record(submitted) {
                let changed = live.wait_for(|live| Some(live.council.digest()) != seen_digest);
                tokio::time::timeout(pause, changed).await.ok();
                seen_digest = None;
            }
        }
    }

    async fn submit_due_acts(&self, federation: &Federation) -> Result<(), CouncilError> {
        let key = self.council_key();
        let mut acts = Vec::from_iter(federation.sign_due_closing(&key));
        if !self.has_seat() {
            let card = self.keys().card(federation.id(), now());
            acts.extend(card.ok().and_then(|card| federation.reclaim_seat(&card)));
        }
        for vote in federation.sign_due_votes(&key, now()) {
            acts.push(Act::Vote(vote).encode());
        }
        let renewals = self.due_renewals(federation);
        acts.extend(renewals.iter().flatten().map(Act::encode));

        if !acts.is_empty() {
            self.submit(acts).await?;
        }
        // A failure to sign the renewals is reported last, so that it does not hold up the other
        // acts.
        renewals.map(drop)
    }

    /// Signs the acts that keep the records which a revoked agency published during the vote.
    pub(super) fn due_renewals(&self, federation: &Federation) -> Result<Vec<Act>, CouncilError> {
        let held = |agency: &_| {
            let catalogue = self.index.reader().catalogue(agency)?;
            catalogue.head.clone().filter(|head| catalogue.fulfils(head))
        };
        federation.sign_due_renewals(&self.council_key(), held, now()).map_err(not_proposed)
    }
}
