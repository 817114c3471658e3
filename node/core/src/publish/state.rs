//! Stores each dataset's state, and performs the effects of its events.
//!
//! `dela_dataset::apply` has the rules. Here, `store` keeps the state files, `records` makes a state
//! follow the signed records, `transact` takes events from their proposal to their signature, `list`
//! writes the statements for that, `outlines` makes them fit, and `cleanup` moves and deletes bytes. `import` reads the data
//! folders of earlier releases.
//!
//! Invariant: effects are stored before they are performed, and are repeated after a crash. Only taking
//! data down goes on if they cannot be stored, because the signed records then lead to the same state.

use dela_dataset::Refusal;

use super::{PublishError, refused};

mod cleanup;
pub(super) mod import;
mod list;
mod outlines;
mod records;
mod store;
mod transact;

pub(in crate::publish) use cleanup::link_privately;
pub(in crate::publish) use list::list_files;
pub(crate) use store::{DatasetState, StateStore, carry_over, peek};
pub(crate) use transact::Change;

impl From<Refusal> for PublishError {
    fn from(refusal: Refusal) -> Self {
        let hint = match refusal {
            Refusal::NoFile(name) => return Self::NoFile(name),
            Refusal::TooManyFiles => return Self::TooManyFiles,
            Refusal::Damaged => {
                "nothing was shared; ask the operator to follow the remedy in `dela doctor`"
            }
            Refusal::NameTaken(_) => {
                "share the file under another name, or remove one of the two first"
            }
            Refusal::NoEdition(..) => "`dela files DATASET` lists the editions",
            Refusal::TooManyKept(_) => {
                "stop keeping another one, or share this edition as a file of its own"
            }
            Refusal::Outdated(_) | Refusal::NotRedacted(_) => {
                "nothing was changed; look at the file again"
            }
        };
        refused(refusal.to_string(), hint)
    }
}
