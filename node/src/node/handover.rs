//! The parts of the HTTP server that outlast a move to another federation.
//!
//! Invariants: the listening socket stays open during the move, so requests wait for the restarted
//! node instead of failing. Sign-in sessions continue, but their unfinished work does not.

use std::io;

use dela_core::control::status::DriverStatus;
use dela_http::{App, SignIns};
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use super::listener::Listener;
use super::{StartError, system_error};

/// A second handle to the listening socket, and the sign-in sessions.
#[derive(Debug)]
pub(crate) struct Handover {
    listener: Listener,
    sign_ins: SignIns,
}

impl Handover {
    /// Returns the socket for the restarted node.
    pub(super) fn resume(&self) -> Result<Listener, StartError> {
        self.sign_ins.discard_work();
        self.listener.try_clone().map_err(system_error("resuming the HTTP listener"))
    }
}

/// Starts the HTTP server, with the sessions from `before` a move. Requests wait for the driver's
/// first status, since the one before it lacks the node's addresses, alerts and counts.
pub(super) fn serve(
    listener: Listener,
    app: App,
    before: Option<&Handover>,
    mut live: watch::Receiver<DriverStatus>,
    stop: &CancellationToken,
) -> Result<(JoinHandle<io::Result<()>>, Handover), StartError> {
    let app = app.with_sign_ins(before.map(|before| before.sign_ins.clone()));
    let server_listener =
        listener.try_clone().map_err(system_error("keeping the HTTP listener"))?;
    let handover = Handover { listener, sign_ins: app.sign_ins() };

    let stop = stop.clone();
    let server = tokio::spawn(async move {
        // Requests wait for the driver's first status, which has the node's addresses.
        if live.changed().await.is_err() {
            // The driver has ended, and reports why.
            return Ok(());
        }
        server_listener.serve(app, stop).await
    });
    Ok((server, handover))
}
