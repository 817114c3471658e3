//! Middleware for every request: client identification, the CSRF check and body limits.
//!
//! It identifies the client, also behind a trusted reverse proxy, and applies the timeout for
//! request bodies and the memory limits for request and response bodies.
//!
//! Invariant: handlers do not need to know about any of this.

use core::net::IpAddr;
use core::pin::Pin;
use core::task::{Context, Poll};
use std::sync::Arc;

use axum::body::{Body, Bytes, HttpBody};
use axum::extract::{ConnectInfo, Request, State};
use axum::http::HeaderMap;
use axum::http::header::HOST;
use axum::http::request::Parts;
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};
use dela_core::fetch::Networks;
use futures::{StreamExt as _, TryStreamExt as _};
use http_body::{Frame, SizeHint};
use parking_lot::Mutex;

use super::auth::is_same_origin;
use super::signed_in::signed_in_user;
use crate::access::{ClientAddress, is_trusted_proxy, reported_client_ip};
use crate::app::App;
use crate::connection::{Activity, Paced, Peer};
use crate::error::{ApiError, Kind};
use crate::limits::{Client, Permit, RequestContext, busy, kibibytes};
use crate::paths;
use crate::request::{BodyError, CHUNK_TIMEOUT};
use crate::response::Accounted;

/// Smaller responses do not count against the memory limit, because the connection limit bounds
/// their total.
const LARGE_RESPONSE_BYTES: u64 = 64 * 1024;

/// Middleware that identifies a request's client, and serves the request within that client's
/// limits.
pub(crate) async fn limit_per_client(
    State(app): State<App>,
    mut request: Request,
    next: Next,
) -> Response {
    let peer =
        request.extensions().get::<ConnectInfo<Peer>>().map(|ConnectInfo(peer)| peer.clone());
    if let Some(peer) = &peer {
        request.extensions_mut().insert(ClientAddress(peer.remote.address));
    }

    let headers = request.headers();
    if headers.get_all(HOST).iter().count() > 1 {
        return repeated_host_error().into_response();
    }

    let has_token =
        app.access.authenticate(headers).is_ok() || app.access.dataset_token(headers).is_some();
    // An assistant is always anonymous, so that it cannot use up the agency's own share.
    let is_of_agency = request.uri().path() != paths::MCP
        && (has_token || signed_in_user(&app, headers).is_some());

    let (mut parts, body) = request.into_parts();
    if !has_token && needs_csrf_check(&parts) && !is_same_origin(&mut parts, &app).await {
        return cross_site_error().into_response();
    }
    let request = Request::from_parts(parts, body);

    let Some(ClientAddress(address)) = request.extensions().get::<ClientAddress>().copied() else {
        // There is no connection when the router is called directly, as in tests.
        return next.run(request).await;
    };
    let client = if is_of_agency {
        Client::Agency
    } else {
        Client::at(forwarded_client_ip(address.ip(), request.headers(), app.access.proxies()))
    };
    let context = RequestContext { client, limits: Arc::clone(&app.limits) };
    let activity = peer.map(|peer| peer.activity);

    // The body's memory is reserved until the response starts, by which time the body has been
    // processed.
    let body_permit = Arc::new(Mutex::new(None));
    let request = if request.body().is_end_stream() {
        request
    } else {
        // An uploaded file is streamed to the disk, so it reserves no memory.
        let is_upload = is_of_agency && paths::takes_files(request.uri().path());
        let permit = if is_upload { None } else { Some(Arc::clone(&body_permit)) };
        request.map(|body| metered_body(body, context.clone(), permit, activity.clone()))
    };

    let working = activity.as_ref().map(Activity::work);
    let response = context.clone().serve(next.run(request)).await;
    drop((working, body_permit));
    let response = metered_response(response, &context);

    let is_paced = response.extensions().get::<Paced>().is_some();
    if is_paced && let Some(activity) = activity {
        return response.map(|body| Body::new(GuardedBody { body, _guard: activity.pace() }));
    }
    response
}

fn repeated_host_error() -> ApiError {
    ApiError::bad_request("the request has more than one Host header", "send `Host` once")
}

fn cross_site_error() -> ApiError {
    ApiError::new(
        Kind::Forbidden,
        "cross-site requests that can change data are not allowed",
        "other sites can only read open data; to publish, use the node's web UI, `dela`, or the \
         API with a token",
    )
}

/// Returns whether a request needs the CSRF check, because it may change data or make the node read
/// a file. The web UI's forms and the MCP endpoint check the origin themselves.
fn needs_csrf_check(request: &Parts) -> bool {
    let path = request.uri.path();
    let is_exempt = paths::only_reads(path) || paths::is_admin_path(path) || path == paths::MCP;
    !request.method.is_safe() && !is_exempt
}

/// Returns the client's IP address. Behind trusted reverse proxies, that is the last address in
/// `X-Forwarded-For` that is not one of them.
pub fn forwarded_client_ip(peer: IpAddr, headers: &HeaderMap, proxies: &Networks) -> IpAddr {
    if !is_trusted_proxy(peer, proxies) {
        return peer;
    }
    reported_client_ip(headers, proxies).filter(|client| !proxies.contains(*client)).unwrap_or(peer)
}

/// The memory permit for the part of a request body that has arrived.
type BodyPermit = Arc<Mutex<Option<Permit>>>;

/// Wraps a request body, so that its chunks count against the client's memory limit and each must
/// arrive in time.
fn metered_body(
    body: Body,
    context: RequestContext,
    body_permit: Option<BodyPermit>,
    activity: Option<Arc<Activity>>,
) -> Body {
    let chunks = body.into_data_stream().map_err(BodyError::from);
    let metered = futures::stream::try_unfold(Box::pin(chunks), move |mut chunks| {
        let context = context.clone();
        let body_permit = body_permit.clone();
        let activity = activity.clone();
        async move {
            let waiting = activity.as_ref().map(Activity::wait);
            let next = tokio::time::timeout(CHUNK_TIMEOUT, chunks.next()).await;
            drop(waiting);
            let Some(chunk) = next.map_err(|_| BodyError::Slow)? else {
                return Ok::<_, BodyError>(None);
            };
            let chunk: Bytes = chunk?;

            if let Some(body_permit) = body_permit {
                reserve_memory(&context, &body_permit, chunk.len())?;
            }
            Ok(Some((chunk, chunks)))
        }
    });
    Body::from_stream(metered)
}

/// Counts a chunk against the client's memory limit, for as long as `body_permit` lives.
fn reserve_memory(
    context: &RequestContext,
    body_permit: &BodyPermit,
    bytes: usize,
) -> Result<(), BodyError> {
    let chunk_permit = context.limits.request_memory.take(context.client, kibibytes(bytes));
    let chunk_permit = chunk_permit.ok_or(BodyError::NoRoom)?;
    match &mut *body_permit.lock() {
        Some(earlier_chunks) => earlier_chunks.merge(chunk_permit),
        empty => *empty = Some(chunk_permit),
    }
    Ok(())
}

/// Counts a large response against the memory limit until it is sent, or replaces it with status
/// 503 if the limit is reached.
fn metered_response(response: Response, context: &RequestContext) -> Response {
    let length = response.body().size_hint().lower();
    if length < LARGE_RESPONSE_BYTES || response.extensions().get::<Accounted>().is_some() {
        return response;
    }
    let length = usize::try_from(length).unwrap_or(usize::MAX);
    match context.limits.response_memory.take(context.client, kibibytes(length)) {
        Some(taken) => response.map(|body| Body::new(GuardedBody { body, _guard: taken })),
        None => busy("too many large responses are still being downloaded").into_response(),
    }
}

/// A body that holds a guard until it is sent or dropped.
struct GuardedBody<T> {
    body: Body,
    _guard: T,
}

impl<T: Unpin> HttpBody for GuardedBody<T> {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        Pin::new(&mut self.body).poll_frame(context)
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the client of a request from `peer` with these `X-Forwarded-For` lines. The trusted
    /// proxies are 127.0.0.1 and 10.0.0.0/8.
    fn client_ip(peer: &str, forwarded_for: &[&str]) -> String {
        let proxies = Networks::read(&["127.0.0.1".to_owned(), "10.0.0.0/8".to_owned()]).unwrap();
        let mut headers = HeaderMap::new();
        for line in forwarded_for {
            headers.append("x-forwarded-for", line.parse().unwrap());
        }
        forwarded_client_ip(peer.parse().unwrap(), &headers, &proxies).to_string()
    }

    #[test]
    fn only_trusted_proxies_can_report_the_client_address() {
        let (trusted_proxy, stranger) = ("127.0.0.1", "198.51.100.1");
        let unix_socket = crate::connection::SOCKET_PEER.to_string();
        let forwarded_for = ["192.0.2.1"];

        assert_eq!(client_ip(trusted_proxy, &forwarded_for), "192.0.2.1");
        assert_eq!(client_ip(&unix_socket, &forwarded_for), "192.0.2.1");
        assert_eq!(client_ip(stranger, &forwarded_for), stranger);
    }

    #[test]
    fn addresses_that_the_client_may_have_forged_are_ignored() {
        // The client put 1.1.1.1 in the header, and 10.1.1.1 is another trusted proxy.
        let proxy = "127.0.0.1";
        assert_eq!(client_ip(proxy, &["1.1.1.1, 192.0.2.1, 10.1.1.1"]), "192.0.2.1");
        assert_eq!(client_ip(proxy, &["1.1.1.1", "192.0.2.1"]), "192.0.2.1");
    }

    #[test]
    fn a_proxy_that_reports_no_valid_address_is_the_client() {
        let proxy = "127.0.0.1";
        assert_eq!(client_ip(proxy, &[]), proxy);
        assert_eq!(client_ip(proxy, &["1.1.1.1, nonsense"]), proxy);
    }

    #[tokio::test]
    async fn a_large_response_holds_its_memory_until_it_is_sent() {
        let limits = Arc::new(crate::limits::Limits::default());
        let context = RequestContext { client: Client::at("192.0.2.1".parse().unwrap()), limits };
        // One client has room for only one response of this size.
        let bytes = 60 * 1024 * 1024;
        let respond = || metered_response(Response::new(Body::from(vec![0; bytes])), &context);

        let unsent = respond();
        assert_eq!(unsent.body().size_hint().exact(), Some(bytes as u64));
        assert_eq!(respond().status(), 503);

        drop(unsent);
        assert_eq!(respond().status(), 200);
    }
}
