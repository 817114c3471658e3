//! Integration with systemd: readiness, status and watchdog notifications (`sd_notify(3)`).
//!
//! Notifications are lines of text sent to the socket in `NOTIFY_SOCKET`. Nothing is sent if that
//! variable is not set.
//!
//! Invariant: a watchdog ping proves that the driver loop is responsive, not just that the process
//! exists, so systemd restarts a node that hangs.

use core::convert::Infallible;
use core::time::Duration;
use std::ffi::{OsStr, OsString};
use std::{env, io};

use dela_core::control::command::{Command, request};
use dela_core::control::status::DriverStatus;
use tokio::sync::watch;

use crate::node::Node;

/// The longest time between two status notifications. A watchdog can require a shorter one.
const STATUS_INTERVAL: Duration = Duration::from_secs(60);

/// The service manager that started this process, if any.
#[derive(Debug, Default)]
pub(crate) struct Supervisor {
    socket: Option<OsString>,
    /// The watchdog timeout, after which it considers the process dead.
    watchdog: Option<Duration>,
}

impl Supervisor {
    /// Reads the environment, as described in `sd_notify(3)` and `sd_watchdog_enabled(3)`.
    pub(crate) fn from_environment() -> Self {
        let number = |name| env::var(name).ok().and_then(|text| text.parse::<u64>().ok());
        let own = u64::from(std::process::id());
        let is_ours = number("WATCHDOG_PID").is_none_or(|id| id == own);
        let watchdog =
            if is_ours { number("WATCHDOG_USEC").map(Duration::from_micros) } else { None };
        Self { socket: env::var_os("NOTIFY_SOCKET"), watchdog }
    }

    /// Sends a watchdog ping with a status text.
    pub(crate) fn report_status(&self, status: &str) {
        self.notify(&format!("WATCHDOG=1\nSTATUS={status}"));
    }

    /// Reports that the node is ready.
    pub(crate) fn ready(&self, node: &Node) {
        let url = node.endpoint().url();
        self.notify(&format!("READY=1\nSTATUS={}", status_line(&url, &node.live())));
    }

    /// Reports that the process is stopping.
    pub(crate) fn stopping(&self) {
        self.notify("STOPPING=1");
    }

    /// Periodically sends the status and a watchdog ping, for as long as the driver loop responds.
    /// Never completes, because the node itself reports why its loop ended.
    pub(crate) fn follow<'a>(&'a self, node: &Node) -> impl Future<Output = Infallible> + use<'a> {
        let ping_interval = self.watchdog.map_or(STATUS_INTERVAL, |watchdog| watchdog / 3);
        let commands = node.commands();
        let url = node.endpoint().url();
        let live = node.live();
        async move {
            while self.socket.is_some() {
                tokio::time::sleep(ping_interval.min(STATUS_INTERVAL)).await;
                // A reply proves that the driver loop still responds.
                let reply = request(&commands, |reply| Command::Turn { reply }).await;
                if reply.is_none() {
                    break;
                }
                self.report_status(&status_line(&url, &live));
            }
            core::future::pending().await
        }
    }

    fn notify(&self, lines: &str) {
        if let Some(socket) = &self.socket
            && let Err(error) = send(socket, lines.as_bytes())
        {
            tracing::warn!(%error, "cannot notify the service manager");
        }
    }
}

/// Returns the node's status in one line.
fn status_line(url: &str, live: &watch::Receiver<DriverStatus>) -> String {
    match live.borrow().troubles.first() {
        Some(trouble) => format!("serving {url}; {}", trouble.message),
        None => format!("serving {url}"),
    }
}

/// Sends lines to a socket, which is a path, or an abstract name if it begins with `@`.
#[cfg(target_os = "linux")]
fn send(socket: &OsStr, lines: &[u8]) -> io::Result<()> {
    use std::os::linux::net::SocketAddrExt as _;
    use std::os::unix::ffi::OsStrExt as _;
    use std::os::unix::net::{self, UnixDatagram};
    let address = match socket.as_bytes().strip_prefix(b"@") {
        Some(name) => net::SocketAddr::from_abstract_name(name)?,
        None => net::SocketAddr::from_pathname(socket)?,
    };
    UnixDatagram::unbound()?.send_to_addr(lines, &address).map(drop)
}

/// Only Linux has this protocol.
#[cfg(not(target_os = "linux"))]
fn send(_: &OsStr, _: &[u8]) -> io::Result<()> {
    Ok(())
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use std::os::linux::net::SocketAddrExt as _;
    use std::os::unix::net::{SocketAddr, UnixDatagram};

    use super::*;

    fn receive_text(socket: &UnixDatagram) -> std::io::Result<String> {
        let mut buffer = [0; 64];
        let length = socket.recv(&mut buffer)?;
        Ok(String::from_utf8_lossy(&buffer[..length]).into_owned())
    }

    #[test]
    fn notifications_reach_a_socket_at_a_path() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("notify");
        let systemd = UnixDatagram::bind(&path).unwrap();

        Supervisor { socket: Some(path.into()), watchdog: None }.report_status("works");

        assert_eq!(receive_text(&systemd).unwrap(), "WATCHDOG=1\nSTATUS=works");
    }

    #[test]
    fn notifications_reach_an_abstract_socket() {
        let name = format!("dela-test-{}", std::process::id());
        let address = SocketAddr::from_abstract_name(&name).unwrap();
        let systemd = UnixDatagram::bind_addr(&address).unwrap();

        Supervisor { socket: Some(format!("@{name}").into()), watchdog: None }
            .report_status("works");

        assert_eq!(receive_text(&systemd).unwrap(), "WATCHDOG=1\nSTATUS=works");
    }
}
