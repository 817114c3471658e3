//! Operations: health checks, the list of problems, alerts and webhook notifications.

pub mod alerts;
pub mod backup;
pub mod health;
pub mod problems;
pub mod webhook;
