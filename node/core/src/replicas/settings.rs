//! The `replicas` settings: the room that the node offers, and how often it audits holders.

use std::time::Duration;

use dela_protocol::file_replicas::Timing;
use serde::{Deserialize, Serialize};

/// The default room: a hundred of the largest real ledgers, which a small server can spare.
const ROOM_BYTES: u64 = 10 * 1024 * 1024 * 1024;

/// The longest interval of either setting. Beyond a year, the number is probably in another unit.
const SECONDS_MAX: u64 = 365 * 24 * 60 * 60;

/// The settings for replicas of files.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct ReplicaSettings {
    /// The disk space for other agencies' files. With 0, the node holds none.
    pub room_bytes: u64,
    /// Whether the room is for all agencies, or only for pins. By default, it is for all in a
    /// federation with a charter.
    pub everyone: Option<bool>,
    /// How often each holder of a file is audited.
    pub audit_seconds: u64,
    /// How long a holder may be unreachable before it is replaced.
    pub replace_after_seconds: u64,
}

impl Default for ReplicaSettings {
    fn default() -> Self {
        let timing = Timing::default();
        Self {
            room_bytes: ROOM_BYTES,
            everyone: None,
            audit_seconds: timing.audit_every.as_secs(),
            replace_after_seconds: timing.replace_after.as_secs(),
        }
    }
}

impl ReplicaSettings {
    /// Returns a message that names the first invalid setting.
    pub(crate) fn validate(&self) -> Result<(), String> {
        for (name, seconds) in [
            ("audit_seconds", self.audit_seconds),
            ("replace_after_seconds", self.replace_after_seconds),
        ] {
            if !(1..=SECONDS_MAX).contains(&seconds) {
                return Err(format!(
                    "`replicas.{name}` must be between 1 and {SECONDS_MAX} (a year), but is \
                     {seconds}; to hold no replicas, set `replicas.room_bytes` to 0"
                ));
            }
        }
        Ok(())
    }

    pub(super) fn timing(&self) -> Timing {
        let mut timing = Timing::default();
        timing.audit_every = Duration::from_secs(self.audit_seconds);
        timing.replace_after = Duration::from_secs(self.replace_after_seconds);
        // A holder is probed several times before it is replaced.
        let shortest = timing.audit_every.min(timing.replace_after / 4);
        timing.probe_every = timing.probe_every.min(shortest).max(Duration::from_secs(1));
        timing
    }
}
