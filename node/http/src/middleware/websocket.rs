//! Inbound peer connections over WebSocket, on the web UI's URL and through its reverse proxy.
//!
//! Invariant: only nodes may open a WebSocket, never browsers, so that a page on another site
//! cannot use its visitor's browser to reach the node. An open WebSocket counts towards its
//! client's connection limit.

use axum::body::Body;
use axum::extract::{ConnectInfo, Request, State};
use axum::http::header::ORIGIN;
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};
use dela_p2p::ws_inbound::{Call, MESSAGE_BYTES_MAX};
use hyper::upgrade::{OnUpgrade, Upgraded};
use hyper_util::rt::TokioIo;
use soketto::connection::Error;
use soketto::handshake::http::{Server, is_upgrade_request};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, DuplexStream};
use tokio_util::compat::TokioAsyncReadCompatExt as _;

use super::request_context::forwarded_client_ip;
use crate::access::is_trusted_proxy;
use crate::app::App;
use crate::connection::Peer;
use crate::error::ApiError;

/// The size of the buffer between the WebSocket and the peer network.
const PIPE_BYTES: usize = 64 * 1024;

/// Middleware that hands WebSocket connections from peers to the network, and passes other requests
/// on.
pub(crate) async fn accept_peers(
    State(app): State<App>,
    mut request: Request,
    next: Next,
) -> Response {
    if !is_upgrade_request(&request) {
        return next.run(request).await;
    }

    let mut handshake = Server::new();
    let is_browser = request.headers().contains_key(ORIGIN);
    let response = if is_browser { None } else { handshake.receive_request(&request).ok() };
    let upgrade = request.extensions_mut().remove::<OnUpgrade>();
    let peer = request.extensions_mut().remove::<ConnectInfo<Peer>>();
    let (Some(inbound_peers), Some(response), Some(upgrade), Some(ConnectInfo(peer))) =
        (app.inbound_peers.clone(), response, upgrade, peer)
    else {
        let hint = "to follow changes, use /api/v1/events";
        let refusal = ApiError::bad_request("only nodes may open a WebSocket here", hint);
        return refusal.into_response();
    };

    let proxies = app.access.proxies();
    let client_ip =
        forwarded_client_ip(peer.remote.address.ip(), request.headers(), proxies).to_canonical();
    // A proxy's own address says nothing about the peer.
    let from = if is_trusted_proxy(client_ip, proxies) { None } else { Some(client_ip) };
    tokio::spawn(async move {
        let _working = peer.activity.work();
        // The upgrade fails if the client has disconnected.
        let Ok(upgraded) = upgrade.await else { return };
        let (stream, pipe) = tokio::io::duplex(PIPE_BYTES);
        if inbound_peers.send(Call { from, stream }).await.is_ok()
            && let Err(error) = relay(handshake, upgraded, pipe).await
        {
            tracing::debug!(%error, "a peer's WebSocket closed");
        }
    });
    response.map(|()| Body::empty())
}

/// Copies bytes in both directions between a WebSocket and a pipe, until either closes.
async fn relay(handshake: Server, socket: Upgraded, pipe: DuplexStream) -> Result<(), Error> {
    let mut socket = handshake.into_builder(TokioIo::new(socket).compat());
    socket.set_max_message_size(MESSAGE_BYTES_MAX);
    socket.set_max_frame_size(MESSAGE_BYTES_MAX);
    let (mut sender, mut receiver) = socket.finish();
    let (mut from_node, mut to_node) = tokio::io::split(pipe);

    let receiving = async {
        let mut message = Vec::new();
        loop {
            message.clear();
            receiver.receive_data(&mut message).await?;
            to_node.write_all(&message).await?;
        }
    };
    let sending = async {
        let mut buffer = vec![0; PIPE_BYTES];
        loop {
            match from_node.read(&mut buffer).await? {
                0 => return sender.close().await,
                length => sender.send_binary(&buffer[..length]).await?,
            }
            sender.flush().await?;
        }
    };

    tokio::select! {
        ended = receiving => ended,
        ended = sending => ended,
    }
}
