//! Parses the limits that a server publishes: at `?config` in version 1, and `/config` in version 2.

use core::time::Duration;

use serde::{Deserialize, Serialize};

use super::description::bounded;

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
        let object = bounded(json).filter(|json| json.trim_ascii_start().starts_with(b"{"));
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
        for (json, cells, millis) in [
            (
                r#"{"maxValues":1000,"maxCells":5000,"maxCalls":30,"timeWindow":10}"#,
                Some(5000),
                334,
            ),
            (r#"{"maxValues":1000,"maxCalls":10,"timeWindow":10,"CORS":true}"#, None, 1000),
            (
                r#"{"maxDataCells":10000,"maxCallsPerTimeWindow":30,"timeWindow":60}"#,
                Some(10_000),
                2000,
            ),
            (r#"{"maxDataCells":0,"maxCallsPerTimeWindow":0,"timeWindow":0}"#, None, 0),
            (r#"{"maxCells":-1}"#, None, 0),
            ("[1, 2, 3, 4]", None, 0),
            ("<html>", None, 0),
        ] {
            let limits = ServerLimits::parse(json.as_bytes());
            assert_eq!(limits.cells_max(), cells, "{json}");
            assert_eq!(limits.interval(), Duration::from_millis(millis), "{json}");
            assert!(limits.can_list_omitted_values(), "{json}");
        }
        let tight = ServerLimits::parse(br#"{"maxValues":1000,"maxCells":1000}"#);
        assert!(!tight.can_list_omitted_values());
    }
}
