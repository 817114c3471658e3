//! Everything unsigned that a publisher knows about one dataset's files, and the rules that change it.
//!
//! [`State`] is the value, and [`apply`] the only function that changes it. It takes an [`Event`], and
//! returns the [`Effect`]s that the node must perform. A [`Journal`] keeps those effects beside the
//! state until they are done. Nothing here reads a clock or a disk.
//!
//! Invariants:
//! - Signed records decide what is public. [`Event::Records`] makes the state follow them.
//! - A file keeps its [`FileKey`] through a new name, and so do its hold, rules, trash, job and link.
//! - An uploaded edition is deleted only by an erasure, by emptying the trash, or by a limit on
//!   editions. Otherwise it moves to the trash.

mod apply;
mod carry_over;
mod effect;
mod event;
mod feeds;
mod file;
mod journal;
mod removals;
mod rules;
mod state;
mod trash;

pub use apply::apply;
pub use apply::closing::numbered_names;
pub use apply::keeping::KEPT_EDITIONS_MAX;
pub use apply::removal::Target;
pub use apply::restore::WayBack;
pub use effect::{Effect, Place};
pub use event::{
    Context, Disposal, Event, JobEvent, Origin, Records, Refusal, Return, SignedFile, Standing,
    Submission,
};
pub use feeds::{Delivery, Interruption, JobFeed, JobFile, LinkFeed};
pub use file::{Baseline, ClosedFrom, DoubtfulFile, File, FileKey, Hold, OwnEdition, Supplier};
pub use journal::{Journal, Proposal};
use removals::Fate;
pub use removals::Removals;
pub use rules::{FileRules, RuleList};
pub use state::{ClosedPeriods, ExpiredEdition, GuardSettings, State};
pub use trash::{TrashEntry, TrashReason};
