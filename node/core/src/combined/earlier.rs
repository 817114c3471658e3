//! Builds the earlier states of multi-file tables, which citations ask for.
//!
//! Anybody can ask for any state that a table has had, so there are far more of them than tables.
//!
//! Invariants:
//! - They are built one at a time, with a pause after each, and only a few are kept.
//! - They use the disk space of multi-file tables, and are evicted before those.
//! - A part that another state of the dataset has is linked, and not made again.

use std::collections::HashMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use blake3::Hash;
use dela_os::panics::OnPanic;
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep, timeout};

use super::entry::TableEntry;
use super::plan::Plan;
use super::{CombineError, CombinedTable, REQUEST_MAX, Services, TableId};
use crate::query::file_groups::MultiFileTable;
use crate::tasks::blocking;

/// The most earlier states that a node keeps. That leaves half of the tables in use to the present ones.
const STATES_MAX: usize = 8;

/// The longest pause after a state. Otherwise the pause is as long as the work, so that earlier states
/// take at most half of one core.
const PAUSE_MAX: Duration = Duration::from_secs(30);

impl Services {
    /// Returns an earlier state of a multi-file table. The work goes on if the caller gives up.
    pub(super) async fn earlier_state(
        self: &Arc<Self>,
        state: &MultiFileTable,
    ) -> Result<Arc<CombinedTable>, CombineError> {
        match timeout(REQUEST_MAX, self.find_or_build_state(state)).await {
            Err(_elapsed) => Err(CombineError::Building),
            // It was evicted, or has just lost an edition. The next request finds out which.
            Ok(Err(CombineError::Gone)) => Err(CombineError::Building),
            Ok(result) => result,
        }
    }

    async fn find_or_build_state(
        self: &Arc<Self>,
        state: &MultiFileTable,
    ) -> Result<Arc<CombinedTable>, CombineError> {
        let id = TableId::from(state);
        if self.has_state(id) {
            return self.table(id).await;
        }
        let turn = Arc::clone(&self.earlier_turn).lock_owned().await;
        // Another request may have built it during the wait.
        if self.has_state(id) {
            drop(turn);
            return self.table(id).await;
        }

        let (reply, result) = oneshot::channel();
        let services = Arc::clone(self);
        let state = state.clone();
        let build_and_pause = async move {
            let began = Instant::now();
            reply.send(services.add_state(state).await).ok();
            sleep(began.elapsed().min(PAUSE_MAX)).await;
            drop(turn);
        };
        self.tasks().spawn_cancellable("earlier table", OnPanic::current().scope(build_and_pause));
        result.await.unwrap_or(Err(CombineError::Building))
    }

    fn has_state(&self, id: TableId) -> bool {
        self.entries.lock().get(&id).is_some_and(|entry| entry.earlier.lock().is_some())
    }

    /// Builds a state, in place of the least recently used one if there are too many.
    async fn add_state(
        self: &Arc<Self>,
        state: MultiFileTable,
    ) -> Result<Arc<CombinedTable>, CombineError> {
        let earlier_states =
            self.tables_by_last_use().into_iter().filter(|entry| entry.earlier.lock().is_some());
        let surplus: Vec<_> = earlier_states.skip(STATES_MAX - 1).collect();
        for evicted in surplus {
            let mut locked = Arc::clone(&evicted.state).lock_owned().await;
            blocking(move || evicted.clear(&mut locked)).await?;
        }

        let entry = self.entry(TableId::from(&state));
        {
            // An update that has found no state must not clear this one.
            let _locked = entry.state.lock().await;
            *entry.earlier.lock() = Some(state);
            entry.mark_used();
        }
        self.table(entry.id).await
    }

    /// Adds to `stored` the parts of a plan that other states of the same dataset have. Reads the disk.
    pub(super) fn link_parts(
        &self,
        entry: &TableEntry,
        plan: &Plan,
        stored: &mut HashMap<Hash, PathBuf>,
    ) {
        let mut others = self.tables_by_last_use();
        others.retain(|other| other.id != entry.id && other.id.shares_parts_with(entry.id));
        if others.is_empty() {
            return;
        }

        let (started, _) = entry.parts.outcomes();
        for key in &plan.wanted {
            if !stored.contains_key(key) && !started.contains_key(key) {
                let linked =
                    others.iter().find_map(|other| entry.folder.link_part(&other.folder, key));
                stored.extend(linked.map(|path| (*key, path)));
            }
        }
    }
}
