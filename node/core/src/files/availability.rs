//! The rule for which shared files a node may serve, to visitors and to peers.
//!
//! A file is served while a public dataset that is not hidden here lists it, unless its agency was
//! expelled, has resigned or is blocked. A suspended member's files stay, as its records do.

use dela_protocol::edition::DataFile;
use dela_protocol::federation::{Federation, Standing};
use dela_protocol::id::AgencyId;
use dela_protocol::record::RecordKind;
use dela_protocol::replica::Policy;

use super::cache::DatasetRef;
use crate::query::Index;

/// The reason why none of an agency's files is served.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum NotServed {
    /// The council has revoked its membership, even if its records are kept.
    #[error("the agency's files are not served, because the council has revoked its membership")]
    Expelled,
    /// It has left the federation.
    #[error("the agency's files are not served, because it has left the federation")]
    Resigned,
    /// This node's operator has blocked it.
    #[error("the agency's files are not served, because it is blocked on this node")]
    Blocked,
}

/// Fails if none of an agency's files may be served. A node always serves its own agency's files.
///
/// An agency that the council has not decided on passes, because a node that is catching up may
/// lack the admission. [`servable_editions`] returns `None` for it.
pub fn ensure_served(index: &Index, agency: &AgencyId) -> Result<(), NotServed> {
    if *agency == index.own() {
        return Ok(());
    }
    ensure_served_under(&index.live_federation(), &index.policy(), agency)
}

/// Like [`ensure_served`], for another agency under these rules.
pub(crate) fn ensure_served_under(
    council: &Federation,
    policy: &Policy,
    agency: &AgencyId,
) -> Result<(), NotServed> {
    match council.member(agency).map(|member| &member.standing) {
        Some(Standing::Revoked { .. }) => Err(NotServed::Expelled),
        Some(Standing::Resigned) => Err(NotServed::Resigned),
        _ if policy.blocks(agency) => Err(NotServed::Blocked),
        Some(Standing::Member | Standing::Suspended) | None => Ok(()),
    }
}

/// Returns whether [`ensure_served`] passes.
pub fn is_served(index: &Index, agency: &AgencyId) -> bool {
    ensure_served(index, agency).is_ok()
}

/// Returns the files of a dataset that may be served, with their editions. Reads the store.
///
/// Returns `None` if that is not known, because the agency's catalogue has not arrived or cannot be
/// read, or its files are withheld after a restore. A copy is then neither served nor deleted.
pub fn servable_editions(index: &Index, named: DatasetRef) -> Option<Vec<DataFile>> {
    let DatasetRef { agency, dataset } = &named;
    if !is_served(index, agency) {
        return Some(Vec::new());
    }
    index.ensure_not_withheld(agency).ok()?;
    index.whole_catalogue(agency).ok()?;
    let files = index.public_files(agency, dataset).ok()?;
    if files.is_empty() {
        return Some(files);
    }
    // An agency may withdraw a dataset and leave its editions.
    let record = index.reader().newest_of(agency, dataset).ok()?;
    let is_live = record.is_some_and(|record| record.kind() != RecordKind::Withdrawal);
    Some(if is_live { files } else { Vec::new() })
}
