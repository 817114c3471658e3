//! The first steps of a new node, and whether the web UI still shows them.
//!
//! Invariants: a step is done if the node's state shows that it is, however that came about. The
//! steps appear only on a node that is unused when its overview is first opened, and never return
//! once they are finished or dismissed.

use std::{fs, io};

use dela_os::{atomic_file, data_folder};
use dela_protocol::federation::Standing;

use super::own_details::OwnDetails;

const OPEN: &str = "open";
const CLOSED: &str = "closed";

/// The progress of the first steps.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "the steps are done in any order")]
pub struct FirstSteps {
    /// The agency has a name.
    pub is_named: bool,
    /// It has published a dataset, or added a source.
    pub has_data: bool,
    /// It takes part in a federation together with others.
    pub has_colleagues: bool,
    /// It has a recovery key. The steps do not wait for that, because a problem takes over.
    pub has_recovery_key: bool,
}

impl OwnDetails {
    /// Returns the first steps, if they are to be shown. Reads and may write the disk.
    pub fn first_steps(&self, has_sources: bool) -> Option<FirstSteps> {
        let state = fs::read_to_string(self.folder().join(data_folder::FIRST_STEPS)).ok();
        // This is `None` until the overview is first opened.
        let were_shown = state.as_deref().map(|state| state.trim() == OPEN);
        let (is_member, is_catalogue_missing) = {
            let status = self.index().driver_status();
            (status.is_member, status.lacks_its_own().is_some())
        };
        if were_shown == Some(false) || is_catalogue_missing {
            return None;
        }

        // Once shown, the steps stay until all are done. A node that is already in use never shows them.
        let steps = self.progress_of_steps(has_sources, is_member);
        let are_all_done = steps.is_named && steps.has_data && steps.has_colleagues;
        let is_in_use = steps.has_data || (steps.is_named && steps.has_colleagues);
        let is_shown = if were_shown.is_some() { !are_all_done } else { !is_in_use };

        let new_state = if is_shown { OPEN } else { CLOSED };
        if were_shown != Some(is_shown)
            && let Err(error) = self.note_first_steps(new_state)
        {
            tracing::warn!(%error, "cannot record the state of the first steps");
        }
        is_shown.then_some(steps)
    }

    fn progress_of_steps(&self, has_sources: bool, is_member: bool) -> FirstSteps {
        let index = self.index();
        let federation = index.live_federation();
        let own_agency = index.own();
        let has_other_members = federation
            .members()
            .any(|(agency, member)| *agency != own_agency && member.standing == Standing::Member);
        let has_dataset =
            index.own_datasets().is_ok_and(|mut records| records.any(|record| record.is_ok()));
        FirstSteps {
            is_named: self.is_named(),
            has_data: has_sources || has_dataset,
            has_colleagues: federation.is_open() || (is_member && has_other_members),
            has_recovery_key: self.recovery_key_count() > 0,
        }
    }

    /// Hides the first steps permanently.
    pub fn dismiss_first_steps(&self) -> io::Result<()> {
        self.note_first_steps(CLOSED)
    }

    fn note_first_steps(&self, state: &str) -> io::Result<()> {
        let path = self.folder().join(data_folder::FIRST_STEPS);
        atomic_file::replace(&path, format!("{state}\n").as_bytes())
    }
}
