//! Keeps what was taken down when a restored backup replaces a data folder.
//!
//! Invariant: it only adds. Whatever either folder has removed, redacted, hidden or blocked stays so.

use std::io;
use std::path::Path;

use dela_os::data_folder::went_back::WentBack;
use dela_store::Removals;

use crate::publish::carry_over_states;
use crate::query::hidden::Hidden;
use crate::{identity, policy};

/// Adds the removals, redaction rules, hidden entries and blocked agencies of the data folder `replaced`
/// to the backup that is unpacked in `restored`. Returns whether those are all that the agency has made.
pub fn carry_over(replaced: &Path, restored: &Path) -> io::Result<bool> {
    let agency = identity::stated(restored).map_err(io::Error::other)?;
    // The key statements may be the damaged part, and the rest of the folder is then still the agency's.
    let stated = identity::stated(replaced).map(|stated| stated.id()).ok();
    if stated.is_some_and(|stated| stated != agency.id()) {
        return Ok(false);
    }

    let (has_all_rules, superseded) = carry_over_states(replaced, restored)?;
    let has_all_removals = Removals::carry_over(replaced, restored, &agency, &superseded)?;
    let has_all_lists = carry_over_lists(replaced, restored).is_ok();
    // A folder that was itself restored may be waiting for its own removals.
    let knew_all = WentBack::read(replaced).is_ok_and(|flag| !flag.withholds_files);
    Ok(stated.is_some() && has_all_removals && has_all_rules && has_all_lists && knew_all)
}

fn carry_over_lists(replaced: &Path, restored: &Path) -> Result<(), policy::PolicyFileError> {
    let carried_hidden = carry_over_hidden(replaced, restored);

    let mut node_policy = policy::read(restored)?;
    let mut blocked = policy::read(replaced)?.blocked;
    blocked.retain(|agency| !node_policy.blocked.contains(agency));
    if !blocked.is_empty() {
        node_policy.blocked.extend(blocked);
        policy::write(restored, &node_policy)?;
    }
    carried_hidden
}

fn carry_over_hidden(replaced: &Path, restored: &Path) -> Result<(), policy::PolicyFileError> {
    let known = Hidden::open(restored)?;
    let mut added = Hidden::open(replaced)?.list().hidden;
    added.retain(|entry| !known.hides(&entry.id));
    if added.is_empty() {
        return Ok(());
    }

    let mut list = known.list();
    list.hidden.extend(added);
    Hidden::write(restored, &list)
}
