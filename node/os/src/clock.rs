//! The system clock. Every timestamp that is signed, displayed or stored is read here.

use std::time::{SystemTime, UNIX_EPOCH};

use dela_protocol::time::Timestamp;

/// Returns the current system time.
pub fn now() -> Timestamp {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    Timestamp::from_millis(u64::try_from(since.as_millis()).unwrap_or(u64::MAX))
}
