//! Ends the wait for peers if no peer is expected to answer.
//!
//! That is so when all other members have left, or when the operator has declared with
//! `--reset-catalogue` that the other nodes are gone. After a loss of data, a person can also let the
//! node continue without the members that are silent.
//!
//! Invariant: the operator's declaration lasts through restarts, until a peer responds again.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use dela_os::{data_folder, state_file};
use dela_protocol::federation::Standing;
use dela_protocol::replica::{GateState, Input};
use dela_store::StoreError;

use super::Driver;

/// How long even a lone node waits. Its data folder may be an old copy from a time when it was
/// alone, which a running peer reveals within this time.
const LONE_WAIT: Duration = Duration::from_secs(10);

/// The state for deciding that the node is alone.
#[derive(Debug)]
pub(super) struct LoneStart {
    started_at: Instant,
    /// The file that records the operator's declaration, if there is one.
    declaration: Option<PathBuf>,
}

impl LoneStart {
    pub(super) fn new(data: &Path) -> Self {
        let path = data.join(data_folder::PEERS_GONE);
        Self { started_at: Instant::now(), declaration: path.exists().then_some(path) }
    }
}

impl Driver {
    /// Lets a lone node publish once it has waited for [`LONE_WAIT`].
    pub(super) fn end_lone_wait(&mut self) {
        let state = self.replica.recovery().map(|recovery| recovery.state);
        if state != Some(GateState::Confirming) || self.lone.started_at.elapsed() < LONE_WAIT {
            return;
        }

        if self.lone.declaration.is_some() || self.have_all_others_left() {
            tracing::info!("no other node is left to confirm the catalogue; publishing resumes");
            self.replica.skip_confirmation();
            self.is_status_stale = true;
        }
    }

    /// Tells a waiting replica which agencies the address book has, and whether a person has accepted
    /// the risk of continuing without their answers.
    pub(super) fn follow_answer_wait(&mut self) -> Result<(), StoreError> {
        let is_accepted = self.answer_wait.take_acceptance();
        if self.replica.recovery().is_none() {
            return Ok(());
        }

        let topology = self.network.topology().borrow().clone();
        self.replica.expect_answers_from(topology.nodes.values().filter_map(|node| node.agency));

        if is_accepted {
            tracing::warn!("continuing without the members that have not answered");
            self.replica.accept_missing_answers();
            self.is_status_stale = true;
            self.handle_input(Input::Wake)?;
        }
        Ok(())
    }

    /// Ends the operator's declaration, because a peer has responded.
    pub(super) fn expect_peers_again(&mut self) -> Result<(), StoreError> {
        let Some(path) = self.lone.declaration.take() else { return Ok(()) };
        state_file::remove(&path).map_err(|error| StoreError::io(&path, error))
    }

    /// Returns whether the council lists this agency, and no other whose node should be running.
    fn have_all_others_left(&self) -> bool {
        let Some(own_agency) = self.replica.own_agency() else { return false };
        let council = self.replica.federation();

        // An open federation lists nobody, and neither does one whose charter is still unknown.
        let is_listed = council.member(&own_agency).is_some();
        let mut others = council.members().filter(|(agency, _)| **agency != own_agency);
        is_listed
            && others.all(|(_, member)| {
                matches!(member.standing, Standing::Resigned | Standing::Revoked { .. })
            })
    }
}
