//! Parses the limits that a server publishes: at `?config` in version 1, and `/config` in version 2.

use core::time::Duration;

use serde::{Deserialize, Serialize};

use super::description::bounded_json;

/// A server's limits. A limit that is missing or zero is unknown.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ServerLimits {
    #[serde(alias = "maxDataCells")]
    max_cells: Option<u64>,
    max_values: Option<u64>,
    #[serde(alias = "maxCallsPerTimeWindow")]
    max_calls: Option<u64>,
    /// In seconds.
    time_window: Option<u64>,
}

impl ServerLimits {
    /// Parses a configuration. Anything else gives no limits.
    pub fn parse(json: &[u8]) -> Self {
        let object = bounded_json(json).filter(|json| json.trim_ascii_start().starts_with(b"{"));
        object.and_then(|json| serde_json::from_slice(json).ok()).unwrap_or_default()
    }

    /// Returns the maximum number of cells in one response.
    pub fn cells_max(&self) -> Option<u64> {
        self.max_cells.filter(|cells| *cells > 0)
    }

    /// Returns whether the values that a description omits may fit in one response. The server
    /// omits them if there are more than its limit on values.
    pub fn can_list_omitted_values(&self) -> bool {
        self.max_values.zip(self.cells_max()).is_none_or(|(values, cells)| values < cells)
    }

    /// Returns the time between requests that stays within the rate limit.
    pub fn interval(&self) -> Duration {
        let window_millis = self.time_window.unwrap_or_default().saturating_mul(1000);
        let calls = self.max_calls.filter(|calls| *calls > 0);
        Duration::from_millis(calls.map_or(0, |calls| window_millis.div_ceil(calls)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn limits_are_read_from_both_versions() {
        let version_1 = r#"{"maxValues":1000,"maxCells":5000,"maxCalls":30,"timeWindow":10}"#;
        let without_cells = r#"{"maxValues":1000,"maxCalls":10,"timeWindow":10,"CORS":true}"#;
        let version_2 = r#"{"maxDataCells":10000,"maxCallsPerTimeWindow":30,"timeWindow":60}"#;

        // The interval is the window, in seconds, divided by the number of calls.
        for (json, cells_max, interval_millis) in [
            (version_1, Some(5000), 334),
            (without_cells, None, 1000),
            (version_2, Some(10_000), 2000),
        ] {
            let limits = ServerLimits::parse(json.as_bytes());

            assert_eq!(limits.cells_max(), cells_max, "{json}");
            assert_eq!(limits.interval(), Duration::from_millis(interval_millis), "{json}");
            assert!(limits.can_list_omitted_values(), "{json}");
        }
    }

    #[test]
    fn zero_or_malformed_limits_are_no_limits() {
        let zeros = r#"{"maxDataCells":0,"maxCallsPerTimeWindow":0,"timeWindow":0}"#;
        for json in [zeros, r#"{"maxCells":-1}"#, "[1, 2, 3, 4]", "<html>"] {
            let limits = ServerLimits::parse(json.as_bytes());

            assert_eq!(limits.cells_max(), None, "{json}");
            assert_eq!(limits.interval(), Duration::ZERO, "{json}");
            assert!(limits.can_list_omitted_values(), "{json}");
        }
    }

    #[test]
    fn omitted_values_cannot_be_listed_if_a_response_has_no_room_for_more() {
        let tight = ServerLimits::parse(br#"{"maxValues":1000,"maxCells":1000}"#);
        assert!(!tight.can_list_omitted_values());
    }
}
