//! The setting `disk_budget`, and the quotas that follow from it.
//!
//! Invariant: a quota that is set keeps its value, and without a budget every quota has its default.

use dela_files::CacheLimits;
use figment::Figment;
use serde::{Deserialize, Serialize};

use super::FullConfig;
use crate::ops::disk_usage::DiskLimits;

// Each quota's share of the budget. The remaining fifth is for what has no quota: the agency's own
// files, the store and the search index.
const COMBINED_PERCENT: u64 = 30;
const CACHE_PERCENT: u64 = 15;
const MULTI_FILE_PERCENT: u64 = 10;
const REPLICAS_PERCENT: u64 = 10;
const LINKS_PERCENT: u64 = 5;
const LISTING_PERCENT: u64 = 5;
const EXPORTS_PERCENT: u64 = 5;

/// The smallest budget. A smaller number probably lacks its unit.
const BUDGET_BYTES_MIN: u64 = 100_000_000;

const UNITS: [(&str, u64); 6] = [
    ("MB", 1_000_000),
    ("GB", 1_000_000_000),
    ("TB", 1_000_000_000_000),
    ("MiB", 1 << 20),
    ("GiB", 1 << 30),
    ("TiB", 1 << 40),
];

/// The disk space for the whole data folder, in bytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "Written")]
pub struct DiskBudget(u64);

#[derive(Deserialize)]
#[serde(untagged, expecting = "expected a size such as \"50 GB\", or a number of bytes")]
enum Written {
    Bytes(u64),
    Text(String),
}

impl TryFrom<Written> for DiskBudget {
    type Error = &'static str;

    fn try_from(written: Written) -> Result<Self, Self::Error> {
        let bytes = match written {
            Written::Bytes(bytes) => bytes,
            Written::Text(text) => parse_size(&text).ok_or(
                "expected a whole number with MB, GB, TB, MiB, GiB or TiB, such as \"50 GB\"",
            )?,
        };
        if bytes < BUDGET_BYTES_MIN {
            return Err("expected at least 100 MB, written with its unit as in \"50 GB\"");
        }
        Ok(Self(bytes))
    }
}

fn parse_size(text: &str) -> Option<u64> {
    let (number, unit) = text.split_at(text.find(char::is_alphabetic)?);
    let (_, unit_bytes) = UNITS.iter().find(|(name, _)| name.eq_ignore_ascii_case(unit.trim()))?;
    let bytes = number.trim().parse::<u64>().ok()?.checked_mul(*unit_bytes)?;
    // `delad config` prints the bytes, and TOML's integers are signed.
    i64::try_from(bytes).is_ok().then_some(bytes)
}

impl DiskBudget {
    const fn share(self, percent: u64) -> u64 {
        self.0 / 100 * percent
    }
}

impl FullConfig {
    /// Gives each quota that `sources` do not set its share of the budget.
    pub(super) fn apply_disk_budget(&mut self, sources: &Figment) {
        let Some(budget) = self.disk_budget else { return };
        let combined = &mut self.combined;
        for (key, quota, percent) in [
            ("combined.room_bytes", &mut combined.room_bytes, COMBINED_PERCENT),
            (
                "combined.multi_file_room_bytes",
                &mut combined.multi_file_room_bytes,
                MULTI_FILE_PERCENT,
            ),
            ("replicas.room_bytes", &mut self.replicas.room_bytes, REPLICAS_PERCENT),
            ("link_bytes", &mut self.base.link_bytes, LINKS_PERCENT),
            ("listing.disk_bytes", &mut self.listing.disk_bytes, LISTING_PERCENT),
        ] {
            if sources.find_value(key).is_err() {
                *quota = budget.share(percent);
            }
        }
    }

    /// Returns the limits of the caches, which have no settings of their own.
    #[doc(hidden)]
    pub fn cache_limits(&self) -> CacheLimits {
        self.disk_budget.map_or_else(CacheLimits::default, |budget| CacheLimits {
            file_bytes: budget.share(CACHE_PERCENT),
            export_bytes: budget.share(EXPORTS_PERCENT),
        })
    }

    /// Returns the budget and the quotas that the use of the disk is compared with.
    #[doc(hidden)]
    pub fn disk_limits(&self) -> DiskLimits {
        DiskLimits {
            budget_bytes: self.disk_budget.map(|budget| budget.0),
            replica_bytes: self.replicas.room_bytes,
            combined_bytes: self
                .combined
                .room_bytes
                .saturating_add(self.combined.multi_file_room_bytes),
            caches: self.cache_limits(),
        }
    }
}
