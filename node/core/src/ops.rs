//! Operations: health checks, alerts and webhook notifications.

pub mod alerts;
pub mod health;
pub mod webhook;
