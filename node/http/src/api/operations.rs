//! Endpoints for monitoring: the liveness probe, the readiness probe and Prometheus metrics.

use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse as _, Response};
use dela_catalogue::language::Language;
use dela_core::ops::problems::KINDS;
use dela_core::telemetry::METRICS_MEDIA_TYPE;

use crate::app::App;
use crate::error::{ApiError, ApiResult};
use crate::request::blocking;

/// Check that the process is alive
#[utoipa::path(
    get,
    path = "/healthz",
    operation_id = "healthz",
    tag = "operations",
    responses(
        (status = 200, body = String, content_type = "text/plain",
            description = "The process is alive"),
    )
)]
pub(crate) async fn healthz() -> &'static str {
    "ok\n"
}

/// Check that the node is ready for requests
///
/// The node is ready when its search index has caught up with its store and its clock agrees with
/// its peers' clocks.
#[utoipa::path(
    get,
    path = "/readyz",
    operation_id = "readyz",
    tag = "operations",
    responses(
        (status = 200, body = String, content_type = "text/plain",
            description = "The node is ready"),
        (status = 503, description = "The node is not ready"),
    )
)]
pub(crate) async fn readyz(app: App) -> ApiResult<&'static str> {
    blocking(move || app.index.demand_in_step().and_then(|()| app.index.demand_ready())).await?;
    Ok("ready\n")
}

/// Get metrics in the Prometheus text format
#[utoipa::path(
    get,
    path = "/metrics",
    operation_id = "metrics",
    tag = "operations",
    responses(
        (status = 200, body = String, content_type = "application/openmetrics-text",
            description = "The metrics"),
    )
)]
pub(crate) async fn metrics(app: App) -> ApiResult<Response> {
    let text = blocking(move || {
        let status = app.reporter().status()?;
        let sources = app.scheduler.as_ref().map_or_default(|scheduler| scheduler.sources().list());
        let (health, problems) = app.reporter().health_with(&status, Language::English);

        app.metrics.set_problems(&KINDS, &problems.counts);
        // Link checking can be turned off, and its last state must not stay in the metrics.
        let checks_links = health.more.checks.iter().any(|check| check.part == "links");
        if !checks_links {
            app.metrics.remove_health("links");
        }
        for check in &health.more.checks {
            app.metrics.set_health(&check.part, check.state);
        }

        if let Some(figures) = app.reporter().replica_figures() {
            app.metrics.set_replicas(&figures);
        }
        if let Some(disk) = &app.disk {
            app.metrics.set_disk(&disk.figures());
        }
        app.metrics.set_combined(&app.combiner().figures());
        Ok::<_, ApiError>(app.metrics.encode(&status, &app.index.counts(), &sources, &health))
    });
    Ok(([(CONTENT_TYPE, METRICS_MEDIA_TYPE)], text.await?).into_response())
}
