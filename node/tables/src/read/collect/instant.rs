//! Writes times in UTC as Swedish time, so that a row keeps the day that its publisher sees.
//!
//! Invariant: the instant and its precision are unchanged.

use chrono::{DateTime, Datelike as _};
use serde_json::value::RawValue;

use crate::read::json::esri::{self, Zone};
use crate::read::json::raw;

/// The length of `2025-01-01T00:00:00`.
const WHOLE_SECONDS_BYTES: usize = 19;

/// Returns `None` for a value that stays as it is, such as a time with another offset or with none.
pub(super) fn in_swedish_time(value: &RawValue) -> Option<Box<RawValue>> {
    let text = raw::text(value);
    let time = text.strip_suffix('Z').or(text.strip_suffix("+00:00"))?;
    // OData may leave out the seconds.
    let seconds = if time.len() < WHOLE_SECONDS_BYTES { ":00" } else { "" };
    let instant = DateTime::parse_from_rfc3339(&format!("{time}{seconds}Z")).ok()?;
    // These years stand for a missing start or end.
    if matches!(instant.year(), 0 | 1 | 9999) {
        return None;
    }
    let mut local = esri::format_time(instant.timestamp() * 1_000, Some(Zone::SWEDISH));
    local.insert_str(WHOLE_SECONDS_BYTES, time.get(WHOLE_SECONDS_BYTES..).unwrap_or_default());
    serde_json::value::to_raw_value(&local).ok()
}
