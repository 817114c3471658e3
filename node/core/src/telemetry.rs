//! Logging and Prometheus metrics.
//!
//! Invariant: neither contains secrets, request or response bodies, or search queries, and
//! untrusted input cannot increase the cardinality of metric labels.

use core::time::Duration;
use std::collections::BTreeMap;
use std::io::{self, IsTerminal as _};
use std::sync::Arc;

use dela_protocol::api::{
    HealthReport, HealthState, NodeState, PartHealth, Source, Status, TroubleKind,
};
use dela_protocol::time::Timestamp;
use parking_lot::Mutex;
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::encoding::text::encode;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::metrics::histogram::{Histogram, exponential_buckets};
use prometheus_client::registry::Registry;
use serde::{Deserialize, Serialize};
use tracing_subscriber::EnvFilter;
use tracing_subscriber::filter::ParseError;
use tracing_subscriber::util::{SubscriberInitExt as _, TryInitError};

pub mod combined;
pub mod disk;
mod log_filter;
mod log_level;
mod moved_modules;
mod problems;
pub mod replicas;
mod samples;

use combined::CombinedFigures;
use disk::{DiskFigures, DiskMetrics};
use problems::ProblemMetrics;
use replicas::{ReplicaFigures, ReplicaMetrics};
use samples::{Sample, SampledMetrics, register};

/// The media type of [`Metrics::encode`].
pub const METRICS_MEDIA_TYPE: &str = "application/openmetrics-text; version=1.0.0; charset=utf-8";

/// The format of log lines.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum LogFormat {
    /// Human-readable text.
    #[default]
    Text,
    /// One JSON object per line.
    Json,
}

/// Why logging could not be started.
#[derive(Debug, thiserror::Error)]
pub enum LogError {
    /// The filter is invalid.
    #[error("{filter} is not a valid log filter: {source}")]
    Filter {
        /// The filter.
        filter: String,
        /// The parse error.
        source: ParseError,
    },
    /// Logging has already been started.
    #[error("cannot start logging: {0}")]
    Begun(#[from] TryInitError),
}

fn parse_filter(filter: &str) -> Result<EnvFilter, ParseError> {
    EnvFilter::try_new(log_filter::with_current_paths(&log_level::with_level(filter)))
}

/// Returns whether a log filter can be parsed, and has no unknown level.
pub(crate) fn is_valid_filter(filter: &str) -> bool {
    log_level::unknown_level(filter).is_none() && parse_filter(filter).is_ok()
}

/// Starts logging to stderr with a filter such as `info` or `info,dela_p2p=debug`.
pub fn start_logging(filter: &str, format: LogFormat) -> Result<(), LogError> {
    let parsed = parse_filter(filter)
        .map_err(|source| LogError::Filter { filter: filter.to_owned(), source })?;
    // At `trace`, this module prints the bytes of requests, with the credentials for sources.
    let parsed = parsed.add_directive("ureq_proto::util=off".parse().expect("a valid directive"));
    // rmcp logs several lines for each MCP request, with text from the client.
    let parsed = if filter.contains("rmcp") {
        parsed
    } else {
        parsed.add_directive("rmcp=off".parse().expect("a valid directive"))
    };

    // Colours would be noise in a file or a journal.
    let colours = io::stderr().is_terminal() && std::env::var_os("NO_COLOR").is_none();
    let log = tracing_subscriber::fmt()
        .with_env_filter(parsed)
        .with_ansi(colours)
        .with_writer(io::stderr);
    match format {
        LogFormat::Text => log.with_target(false).finish().try_init()?,
        LogFormat::Json => log.json().flatten_event(true).finish().try_init()?,
    }
    Ok(())
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct RequestLabels {
    method: String,
    path: String,
    status: u16,
}

/// A single label, as its name and value. Each has few values: alert kinds, health checks, routes,
/// kinds of use, reasons for a shortfall, or sources.
type Label = [(&'static str, String); 1];

type Seconds = Family<Label, Histogram, fn() -> Histogram>;

/// Returns a histogram of response times, with buckets from a millisecond to a minute.
fn histogram() -> Histogram {
    Histogram::new(exponential_buckets(0.001, 4.0, 9))
}

/// The traffic totals over all peers since the start. They are never labelled by peer, because
/// strangers could then create any number of labels.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Counts {
    /// The replica's counters.
    pub replica: dela_protocol::replica::Totals,
    /// The bytes sent and received.
    pub bytes: dela_p2p::Bytes,
    /// The messages that the network dropped or rejected.
    pub dropped: dela_p2p::Dropped,
}

impl Counts {
    /// Returns each counter's name, help text and value.
    fn all(&self) -> [Sample; 13] {
        let Self { replica, bytes, dropped } = self;
        [
            (
                "peer_bytes_received",
                "Bytes received from peers, over all protocols",
                bytes.received,
            ),
            ("peer_bytes_sent", "Bytes sent to peers, over all protocols", bytes.sent),
            ("peer_records_received", "Records accepted from peers", replica.records_received),
            ("peer_records_sent", "Records sent to peers", replica.records_sent),
            ("peer_announcements", "Announcements received from peers", replica.announcements),
            ("peer_requests", "Requests received from peers", replica.requests),
            ("peer_throttled", "Peer messages that exceeded a rate limit", replica.throttled),
            ("peer_strikes", "Protocol violations (strikes) by peers", replica.strikes),
            ("peer_cut_offs", "Peers blocked after repeated protocol violations", replica.cut_offs),
            (
                "peer_hushed",
                "Times a peer's gossip was muted for exceeding a rate limit",
                dropped.hushed,
            ),
            (
                "dropped_questions",
                "Peer requests dropped because too many were pending",
                dropped.questions,
            ),
            (
                "dropped_announcements",
                "Announcements dropped before validation because too many were pending",
                dropped.announcements,
            ),
            (
                "malformed_messages",
                "Peer messages rejected as oversized or malformed",
                dropped.malformed,
            ),
        ]
    }
}

/// The node's metrics. Cloning shares them.
#[derive(Debug, Clone)]
pub struct Metrics {
    registry: Arc<Mutex<Registry>>,
    requests: Family<RequestLabels, Counter>,
    seconds: Seconds,
    uses: Family<Label, Counter>,
    status: SampledMetrics,
    alerts: Family<Label, Gauge>,
    health: Family<Label, Gauge>,
    traffic: SampledMetrics,
    sources: SourceGauges,
    replicas: ReplicaMetrics,
    combined: SampledMetrics,
    disk: DiskMetrics,
    problems: ProblemMetrics,
}

/// The gauges of the harvest sources, which are set at each scrape.
#[derive(Debug, Clone)]
struct SourceGauges {
    age: Family<Label, Gauge>,
    failures: Family<Label, Gauge>,
    missing: Family<Label, Gauge>,
    suspicious: Family<Label, Gauge>,
}

impl SourceGauges {
    fn register(registry: &mut Registry) -> Self {
        let age =
            "Seconds since the source was last harvested successfully, or else since it was added";
        let failures = "Consecutive failed harvests of the source";
        let missing = "Records that have disappeared from the source but are still published";
        let suspicious =
            "1 if so many records disappeared from the source that withdrawing them needs approval";
        Self {
            age: register(registry, "source_age_seconds", age),
            failures: register(registry, "source_failures", failures),
            missing: register(registry, "source_missing", missing),
            suspicious: register(registry, "source_suspicious", suspicious),
        }
    }

    fn set(&self, sources: &[Source], now: Timestamp) {
        for family in [&self.age, &self.failures, &self.missing, &self.suspicious] {
            // This removes the series of deleted sources.
            family.clear();
        }
        for source in sources {
            let labels = [("source", source.id.clone())];
            let set = |family: &Family<Label, Gauge>, value: u64| {
                family.get_or_create(&labels).set(i64::try_from(value).unwrap_or(i64::MAX));
            };

            let read_at = source.succeeded_at.unwrap_or(source.added_at);
            set(&self.age, now.since(read_at).as_secs());
            set(&self.failures, u64::from(source.failures));
            let waiting = source.waiting.as_ref();
            set(&self.missing, waiting.map_or(0, |waiting| waiting.records));
            let suspicion = waiting.and_then(|waiting| waiting.suspicion);
            set(&self.suspicious, u64::from(suspicion.is_some()));
        }
    }
}

/// Returns the gauges of the node's status, which are all zero without one.
fn status_gauges(status: Option<&Status>) -> [Sample; 9] {
    let value_or_zero = |value: fn(&Status) -> u64| status.map_or(0, value);
    let is_in_state = |state| u64::from(status.is_some_and(|status| status.state == state));
    let sequence = value_or_zero(|status| status.position.map_or(0, |position| position.seq));
    [
        (
            "ready",
            "1 if the node holds every record that has been announced",
            is_in_state(NodeState::Ready),
        ),
        (
            "recovering",
            "1 if the node is recovering its own catalogue",
            is_in_state(NodeState::Recovering),
        ),
        ("agencies", "Agencies in the index", value_or_zero(|status| status.agencies)),
        (
            "datasets",
            "Datasets in the index, excluding withdrawn ones",
            value_or_zero(|status| status.datasets),
        ),
        (
            "records",
            "Records of all kinds in the index, excluding withdrawals",
            value_or_zero(|status| status.records),
        ),
        ("peers", "Connected peers", value_or_zero(|status| status.peers)),
        (
            "behind",
            "Agencies with announced records that are not fetched yet",
            value_or_zero(|status| status.behind),
        ),
        (
            "search_behind",
            "Changes waiting to be added to the search index",
            value_or_zero(|status| status.search_behind),
        ),
        ("own_sequence", "Sequence number of this agency's catalogue", sequence),
    ]
}

impl Default for Metrics {
    fn default() -> Self {
        Self::new()
    }
}

impl Metrics {
    /// Registers all metrics, at zero.
    pub fn new() -> Self {
        let mut registry = Registry::with_prefix("dela");
        let help = "HTTP requests, by method, route and status";
        let requests = register(&mut registry, "http_requests", help);
        let seconds: Seconds = Family::new_with_constructor(histogram);
        let help = "HTTP response time in seconds, by route";
        registry.register("http_request_seconds", help, seconds.clone());
        let help = "Dataset page views (opened), file downloads (files) and table queries (tables)";
        let uses = register(&mut registry, "data_uses", help);

        let status = SampledMetrics::register(&mut registry, &status_gauges(None), &[]);
        let alerts = register(&mut registry, "trouble", "1 while an alert of this kind is active");
        let zero = CombinedFigures::default();
        let help = "Result of each health check: 0 good, 1 unknown, 2 warning, 3 bad";

        // The fields are registered, and so exported, in this order.
        Self {
            requests,
            seconds,
            uses,
            status,
            alerts,
            health: register(&mut registry, "health", help),
            traffic: SampledMetrics::register(&mut registry, &[], &Counts::default().all()),
            sources: SourceGauges::register(&mut registry),
            replicas: ReplicaMetrics::register(&mut registry),
            combined: SampledMetrics::register(&mut registry, &zero.gauges(), &zero.counters()),
            disk: DiskMetrics::register(&mut registry),
            problems: ProblemMetrics::register(&mut registry),
            registry: Arc::new(Mutex::new(registry)),
        }
    }

    /// Sets the number of problems by kind and state. Each of `kinds` is exported even at zero.
    #[doc(hidden)]
    pub fn set_problems(&self, kinds: &[&str], counts: &BTreeMap<(String, HealthState), u64>) {
        self.problems.set(kinds, counts);
    }

    /// Sets the metrics of combined tables.
    pub fn set_combined(&self, figures: &CombinedFigures) {
        self.combined.set(&figures.gauges(), &figures.counters());
    }

    /// Sets the metrics of the data folder's size.
    #[doc(hidden)]
    pub fn set_disk(&self, figures: &DiskFigures) {
        self.disk.set(figures);
    }

    /// Sets the metrics of replicas.
    pub fn set_replicas(&self, figures: &ReplicaFigures) {
        self.replicas.set(figures);
    }

    /// Sets the result of one health check.
    pub fn set_health(&self, part: &str, state: HealthState) {
        let gauge = self.health.get_or_create(&[("part", part.to_owned())]);
        gauge.set(match state {
            HealthState::Good => 0,
            HealthState::Unknown => 1,
            HealthState::Warning => 2,
            HealthState::Bad => 3,
        });
    }

    /// Removes the result of a health check that is reported only while it has a problem.
    pub fn remove_health(&self, part: &str) {
        self.health.remove(&[("part", part.to_owned())]);
    }

    /// Lets another part of the node register metrics of its own.
    pub fn register(&self, register: impl FnOnce(&mut Registry)) {
        register(&mut self.registry.lock());
    }

    /// Counts an HTTP response, and records its duration.
    pub fn answered(&self, method: &str, path: &str, status: u16, took: Duration) {
        let path = path.to_owned();
        let request = RequestLabels { method: method.to_owned(), path: path.clone(), status };
        self.requests.get_or_create(&request).inc();
        self.seconds.get_or_create(&[("path", path)]).observe(took.as_secs_f64());
    }

    /// Counts a use of data.
    pub fn used(&self, way: &'static str) {
        self.uses.get_or_create(&[("way", way.to_owned())]).inc();
    }

    /// Updates the metrics from the node's current state, and encodes them as text.
    pub fn encode(
        &self,
        status: &Status,
        counts: &Counts,
        sources: &[Source],
        health: &HealthReport,
    ) -> String {
        self.status.set(&status_gauges(Some(status)), &[]);
        for kind in TroubleKind::ALL {
            let is_active = status.troubles.iter().any(|trouble| trouble.kind == kind);
            let gauge = self.alerts.get_or_create(&[("kind", kind.name().to_owned())]);
            gauge.set(i64::from(is_active));
        }
        for PartHealth { part, state, .. } in &health.parts {
            self.set_health(part.name(), *state);
        }
        self.traffic.set(&[], &counts.all());
        self.sources.set(sources, health.examined_at);

        let registry = self.registry.lock();
        let mut text = String::new();
        if encode(&mut text, &registry).is_err() {
            text.clear();
        }
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_invalid_filter_is_refused_before_logging_begins() {
        let error = start_logging("dela=loud", LogFormat::Text).unwrap_err();
        assert!(error.to_string().starts_with("dela=loud is not a valid log filter"), "{error}");
    }
}
