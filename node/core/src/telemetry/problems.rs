//! The metric of the list of problems.

use std::collections::BTreeMap;

use dela_protocol::api::HealthState;
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;

/// The labels of a series. The kinds are fixed in the code, so their number is bounded.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct ProblemLabels {
    kind: String,
    state: &'static str,
}

/// The registered metric.
#[derive(Debug, Clone, Default)]
pub(super) struct ProblemMetrics(Family<ProblemLabels, Gauge>);

impl ProblemMetrics {
    pub(super) fn register(registry: &mut Registry) -> Self {
        let help = "Problems that need a person, by kind and state (warning or bad)";
        Self(super::samples::register(registry, "problems", help))
    }

    /// Sets the counts. Each of `kinds` gets its series even if it has no problems.
    pub(super) fn set(&self, kinds: &[&str], counts: &BTreeMap<(String, HealthState), u64>) {
        self.0.clear();
        for kind in kinds.iter().copied().chain(counts.keys().map(|(kind, _)| kind.as_str())) {
            for (state, name) in [(HealthState::Warning, "warning"), (HealthState::Bad, "bad")] {
                let count = counts.get(&(kind.to_owned(), state)).copied().unwrap_or_default();
                let labels = ProblemLabels { kind: kind.to_owned(), state: name };
                self.0.get_or_create(&labels).set(i64::try_from(count).unwrap_or(i64::MAX));
            }
        }
    }
}
