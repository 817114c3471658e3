//! The interface to the driver loop: commands go in, and status snapshots come out.

pub mod answer_wait;
pub mod command;
pub mod status;
