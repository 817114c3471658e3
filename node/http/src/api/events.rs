//! The change stream, as server-sent events (SSE), and the list of latest changes.
//!
//! Invariant: a client that reconnects with the id of its last event receives every later change
//! that is still in the change log, and gets an error if some are no longer there.

use core::convert::Infallible;
use core::time::Duration;

use axum::Json;
use axum::http::HeaderMap;
use axum::response::sse::{Event as Message, KeepAlive, Sse};
use axum::response::{IntoResponse as _, Response};
use dela_core::control::status::DriverStatus;
use dela_core::query::Events;
use dela_os::panics::OnPanic;
use dela_protocol::api::{Event, EventDetails, EventList, Extended};
use futures::stream::{self, Stream, StreamExt as _};
use tokio::sync::watch;

use crate::app::App;
use crate::error::{ApiError, ApiResult};
use crate::limits::{Permit, RequestContext};
use crate::request::openapi::AgencyParameter;
use crate::request::{Parameters, blocking, shown};

/// The number of changes that are read in one batch: about 100 KB of events.
const BATCH: usize = 100;

/// The interval of keep-alive messages. Proxies commonly close a connection that is idle for a
/// minute.
const KEEP_ALIVE: Duration = Duration::from_secs(15);

/// Stream changes as server-sent events
///
/// In each event, `id` is the number to resume after, `event` is `published` or `withdrawn`, and
/// `data` is an `Event` as JSON. Without `after` or `Last-Event-ID`, the stream starts with the
/// next change. With `after=0`, it starts with the oldest retained change.
///
/// A dataset also gets a `published` event when one of its files, editions or schemas changes.
#[utoipa::path(
    get,
    path = "/api/v1/events",
    operation_id = "events",
    tag = "datasets",
    params(
        ("after" = Option<u64>, Query, description = "The number of the last event received"),
        ("Last-Event-ID" = Option<String>, Header,
            description = "The same as `after`; browsers send it when they reconnect"),
    ),
    responses(
        (status = 200, body = Event, content_type = "text/event-stream",
            description = "The event stream"),
        (status = 410, description = "The position has expired, or is from another history"),
    )
)]
pub(crate) async fn events(
    app: App,
    headers: HeaderMap,
    mut parameters: Parameters,
) -> ApiResult<Response> {
    let requested: Option<u64> = parameters.parsed("after", "an event number")?;
    parameters.finish()?;
    let after = last_event_id(&headers)?.or(requested);

    let permit = acquire_stream_permit()?;

    // Subscribing before the first read ensures that no change is missed.
    let live = app.index.live();
    let EventBatch { events, through, more } = EventBatch::read(&app, after).await?;
    let position_header = [("x-last-event-id", after.unwrap_or(through))];
    let messages =
        message_stream(events, Subscription { app, live, through, more, _permit: permit });
    let stream = Sse::new(messages).keep_alive(KeepAlive::new().interval(KEEP_ALIVE));
    Ok((position_header, stream).into_response())
}

/// Counts a stream against the limits, if the request has a context.
fn acquire_stream_permit() -> ApiResult<Option<Permit>> {
    let Some(context) = RequestContext::here() else { return Ok(None) };
    let permit = context.limits.followers.take(context.client, 1).ok_or_else(|| {
        ApiError::unavailable(
            "the node has reached its limit of event streams",
            "subscribe on another node, or retry later",
        )
    })?;
    Ok(Some(permit))
}

/// The next events.
#[derive(Debug, serde::Serialize, utoipa::ToSchema)]
pub(crate) struct EventBatch {
    /// The events, oldest first.
    #[schema(value_type = Vec<Event>)]
    events: Vec<FullEvent>,
    /// The number to send as `after` in the next request.
    through: u64,
    /// Whether further events may be available already.
    more: bool,
}

impl EventBatch {
    async fn read(app: &App, after: Option<u64>) -> ApiResult<Self> {
        let index = app.index.clone();
        blocking(move || {
            let Events { events, through, more } = index.numbered_events(after, BATCH)?;
            index.with_details(events).map(|events| Self { events, through, more })
        })
        .await
    }
}

/// Get the next changes
///
/// Returns up to 100 events of the event stream as JSON, for clients that poll. Without `after`, it
/// returns only the current position.
#[utoipa::path(
    get,
    path = "/api/v1/events/batch",
    operation_id = "event_batch",
    tag = "datasets",
    params(("after" = Option<u64>, Query, description = "The `through` of the previous response")),
    responses(
        (status = 200, body = EventBatch, description = "The events"),
        (status = 410, description = "The position has expired, or is from another history"),
    )
)]
pub(crate) async fn batch(app: App, mut parameters: Parameters) -> ApiResult<Json<EventBatch>> {
    let after = parameters.parsed("after", "an event number")?;
    parameters.finish()?;
    EventBatch::read(&app, after).await.map(Json)
}

/// An event with all its fields.
type FullEvent = Extended<Event, EventDetails>;

/// An [`EventList`] with all fields of its events.
#[derive(Debug, serde::Serialize)]
pub(crate) struct FullEventList {
    events: Vec<FullEvent>,
    through: u64,
}

/// The default and the maximum number of latest events. Each takes a read from the store.
const LATEST: usize = 20;
const LATEST_MAX: usize = 100;

/// List the latest changes, newest first
///
/// Returns only the newest event for each entry. Only the last 2,000 changes are searched, so the
/// list may be shorter than `limit`.
#[utoipa::path(
    get,
    path = "/api/v1/events/latest",
    operation_id = "latest",
    tag = "datasets",
    params(
        AgencyParameter,
        ("limit" = Option<u64>, Query, minimum = 1, maximum = 100,
            description = "The maximum number of events to return (default: 20)"),
    ),
    responses((status = 200, body = EventList, description = "The events"))
)]
pub(crate) async fn latest(app: App, mut parameters: Parameters) -> ApiResult<Json<FullEventList>> {
    let agency = parameters.one("agency")?;
    let limit = parameters.limit(LATEST, LATEST_MAX)?;
    parameters.finish()?;
    blocking(move || {
        let agency = agency.map(|name| app.index.agency_named(&name)).transpose()?;
        let EventList { events, through } =
            app.index.latest_numbered_events(agency.as_ref(), limit)?;
        app.index.with_details(events).map(|events| FullEventList { events, through })
    })
    .await
    .map(Json)
}

fn last_event_id(headers: &HeaderMap) -> ApiResult<Option<u64>> {
    let Some(value) = headers.get("last-event-id") else { return Ok(None) };
    let text = value.to_str().unwrap_or("?");
    text.parse().map(Some).map_err(|_| {
        ApiError::bad_request(
            format!("invalid Last-Event-ID {}", shown(text)),
            "expected an event number",
        )
    })
}

/// The state of one client's event stream.
struct Subscription {
    app: App,
    live: watch::Receiver<DriverStatus>,
    through: u64,
    more: bool,
    _permit: Option<Permit>,
}

impl Subscription {
    /// Waits for the next events. Returns `None` if the node stops, or if the change log no longer
    /// reaches back to the client's position.
    async fn next_batch(&mut self) -> Option<Vec<FullEvent>> {
        loop {
            // A client that has caught up waits for the next change.
            if !self.more {
                tokio::select! {
                    () = self.app.stop.cancelled() => return None,
                    changed = self.live.changed() => changed.ok()?,
                }
                let last_change = self.live.borrow_and_update().last_change;
                let newest_event = self.app.index.reader().event_number(last_change);
                if newest_event <= self.through {
                    continue;
                }
            }
            // A response's body is read outside the middleware that recovers from panics.
            let read = OnPanic::Unwind.scope(EventBatch::read(&self.app, Some(self.through)));
            let EventBatch { events, through, more } = read.await.ok()?;
            self.through = through;
            self.more = more;
            if !events.is_empty() {
                return Some(events);
            }
        }
    }
}

/// Streams the events in `first_batch`, and then each later batch of the subscription.
fn message_stream(
    first_batch: Vec<FullEvent>,
    subscription: Subscription,
) -> impl Stream<Item = Result<Message, Infallible>> {
    let later_batches = stream::unfold(subscription, |mut subscription| async {
        let events = subscription.next_batch().await?;
        Some((events, subscription))
    });
    let batches = stream::iter([first_batch]).chain(later_batches);
    batches.flat_map(stream::iter).map(|event| Ok(to_message(&event)))
}

fn to_message(event: &FullEvent) -> Message {
    let name = match event.event {
        dela_protocol::api::EventKind::Published => "published",
        dela_protocol::api::EventKind::Withdrawn => "withdrawn",
    };
    let data = serde_json::to_string(event).unwrap_or_default();
    Message::default().id(event.number.to_string()).event(name).data(data)
}
