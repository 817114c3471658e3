//! The metrics of the room that the data folder takes.

use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;

use super::Label;
use super::samples::register;

/// The use of the disk, in numbers.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct DiskFigures {
    pub(crate) kinds: Vec<KindFigures>,
    pub(crate) budget_bytes: Option<u64>,
}

/// The figures of one kind of content.
#[derive(Debug, Clone)]
pub(crate) struct KindFigures {
    pub(crate) kind: &'static str,
    pub(crate) used_bytes: u64,
    pub(crate) quota_bytes: Option<u64>,
}

/// The registered metrics.
#[derive(Debug, Clone)]
pub(super) struct DiskMetrics {
    used: Family<Label, Gauge>,
    quota: Family<Label, Gauge>,
    budget: Gauge,
}

impl DiskMetrics {
    pub(super) fn register(registry: &mut Registry) -> Self {
        let used = "Space that the data folder takes, by kind of content";
        let quota = "Most space that a kind of content may take";
        let budget = "Budget of the data folder, or 0 if it has none";
        Self {
            used: register(registry, "disk_used_bytes", used),
            quota: register(registry, "disk_quota_bytes", quota),
            budget: register(registry, "disk_budget_bytes", budget),
        }
    }

    pub(super) fn set(&self, figures: &DiskFigures) {
        let value = |bytes: u64| i64::try_from(bytes).unwrap_or(i64::MAX);
        for KindFigures { kind, used_bytes, quota_bytes } in &figures.kinds {
            let label = [("kind", (*kind).to_owned())];
            self.used.get_or_create(&label).set(value(*used_bytes));
            if let Some(quota_bytes) = quota_bytes {
                self.quota.get_or_create(&label).set(value(*quota_bytes));
            }
        }
        self.budget.set(value(figures.budget_bytes.unwrap_or_default()));
    }
}
