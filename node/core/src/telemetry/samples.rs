//! Registers and updates groups of metrics that have no labels.

use std::sync::atomic::Ordering;

use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::{Metric, Registry};

/// A metric's name, help text and value.
pub(super) type Sample = (&'static str, &'static str, u64);

/// The registered gauges and counters of one subsystem.
#[derive(Debug, Clone)]
pub(super) struct SampledMetrics {
    gauges: Vec<Gauge>,
    counters: Vec<Counter>,
}

impl SampledMetrics {
    /// Registers a metric for each sample, at zero.
    pub(super) fn register(
        registry: &mut Registry,
        gauges: &[Sample],
        counters: &[Sample],
    ) -> Self {
        Self {
            gauges: register_each(registry, gauges),
            counters: register_each(registry, counters),
        }
    }

    /// Sets the values. The samples must be in the order of their registration.
    pub(super) fn set(&self, gauges: &[Sample], counters: &[Sample]) {
        for (gauge, (_, _, value)) in self.gauges.iter().zip(gauges) {
            gauge.set(i64::try_from(*value).unwrap_or(i64::MAX));
        }
        for (counter, (_, _, value)) in self.counters.iter().zip(counters) {
            counter.inner().store(*value, Ordering::Relaxed);
        }
    }
}

fn register_each<M: Metric + Clone + Default>(
    registry: &mut Registry,
    samples: &[Sample],
) -> Vec<M> {
    samples.iter().map(|(name, help, _)| register(registry, name, help)).collect()
}

/// Registers a new metric, and returns a handle to it.
pub(super) fn register<M: Metric + Clone + Default>(
    registry: &mut Registry,
    name: &str,
    help: &str,
) -> M {
    let metric = M::default();
    registry.register(name, help, metric.clone());
    metric
}
