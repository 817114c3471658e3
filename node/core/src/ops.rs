//! Operations: health checks, the list of problems, alerts and webhook notifications.

pub mod alerts;
pub mod disk_usage;
pub mod freshness;
pub mod health;
#[doc(hidden)]
pub mod mail;
pub mod problems;
pub mod webhook;

pub use crate::publish::backup_receipt as backup;
