//! Operating system services of a node: the clock, atomic file writes, the data folder, free disk
//! space, the page cache, the policy for panics and sandboxed subprocesses.

pub mod atomic_file;
pub mod clock;
pub mod data_folder;
pub mod disk;
pub mod page_cache;
pub mod panics;
pub mod state_file;
#[doc(hidden)]
pub mod stored_file;
pub mod subprocess;
pub mod transfer;

/// The version of this software, with the commit that it was built from.
pub const VERSION: &str = env!("VERSION_AND_COMMIT");
