//! The HTTP server's listening socket: a TCP port, or a Unix socket.

use std::fs::{self, Permissions};
use std::io;
use std::net::{SocketAddr, TcpListener};
use std::os::unix::fs::{FileTypeExt as _, PermissionsExt as _};
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::{Path, PathBuf};

use dela_core::fetch::HttpEndpoint;
use dela_http::App;
use tokio::net::TcpSocket;
use tokio_util::sync::CancellationToken;

use super::{StartError, system_error};

/// The listen backlog. A flood would fill a shorter one, and other clients would then have to retry
/// a second later.
const BACKLOG: u32 = 4_096;

/// Only the node's user and the socket's group may connect, because a client can state any address.
const SOCKET_MODE: u32 = 0o660;

#[derive(Debug)]
pub(super) enum Listener {
    Tcp(TcpListener),
    Socket { listener: UnixListener, path: PathBuf },
}

impl Listener {
    pub(super) fn bind(endpoint: HttpEndpoint) -> Result<Self, StartError> {
        match endpoint {
            HttpEndpoint::Tcp(address) => bind_port(address)
                .map(Self::Tcp)
                .map_err(|source| StartError::Http { address, source }),
            HttpEndpoint::Socket(path) => match bind_socket(&path) {
                Ok(listener) => Ok(Self::Socket { listener, path }),
                Err(source) => {
                    let what = format!("cannot serve HTTP on the socket {}", path.display());
                    Err(StartError::System { what, source })
                }
            },
        }
    }

    /// Returns where it listens, with the port that the system has chosen.
    pub(super) fn endpoint(&self) -> Result<HttpEndpoint, StartError> {
        match self {
            Self::Tcp(listener) => listener
                .local_addr()
                .map(HttpEndpoint::Tcp)
                .map_err(system_error("reading the HTTP listener's address")),
            Self::Socket { path, .. } => Ok(HttpEndpoint::Socket(path.clone())),
        }
    }

    /// Returns a second handle to the same socket.
    pub(super) fn try_clone(&self) -> io::Result<Self> {
        Ok(match self {
            Self::Tcp(listener) => Self::Tcp(listener.try_clone()?),
            Self::Socket { listener, path } => {
                Self::Socket { listener: listener.try_clone()?, path: path.clone() }
            }
        })
    }

    /// Serves the API and the web UI until `stop` is cancelled.
    pub(super) async fn serve(self, app: App, stop: CancellationToken) -> io::Result<()> {
        let router = dela_web::router(app);
        match self {
            Self::Tcp(listener) => {
                listener.set_nonblocking(true)?;
                dela_http::serve(tokio::net::TcpListener::from_std(listener)?, router, stop).await
            }
            Self::Socket { listener, .. } => {
                listener.set_nonblocking(true)?;
                let listener = tokio::net::UnixListener::from_std(listener)?;
                let own_user = rustix::process::geteuid().as_raw();
                dela_http::serve_socket(listener, own_user, router, stop).await
            }
        }
    }
}

fn bind_port(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    // On Windows this would let others take the address.
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    socket.listen(BACKLOG)?.into_std()
}

fn bind_socket(path: &Path) -> io::Result<UnixListener> {
    if is_abandoned_socket(path) {
        fs::remove_file(path)?;
    }
    let listener = UnixListener::bind(path)?;
    fs::set_permissions(path, Permissions::from_mode(SOCKET_MODE))?;
    Ok(listener)
}

/// Returns whether the path is a socket on which no process listens, as after every stop.
fn is_abandoned_socket(path: &Path) -> bool {
    fs::symlink_metadata(path).is_ok_and(|file| file.file_type().is_socket())
        && UnixStream::connect(path)
            .is_err_and(|error| error.kind() == io::ErrorKind::ConnectionRefused)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_abandoned_socket_is_replaced() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("http.sock");
        let running = bind_socket(&path).unwrap();
        assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o777, SOCKET_MODE);

        let while_in_use = bind_socket(&path).unwrap_err();
        assert_eq!(while_in_use.kind(), io::ErrorKind::AddrInUse);

        drop(running);
        bind_socket(&path).unwrap();
    }

    #[test]
    fn an_ordinary_file_is_not_replaced_by_a_socket() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("agency.key");
        fs::write(&path, "secret").unwrap();

        let error = bind_socket(&path).unwrap_err();

        assert_eq!(error.kind(), io::ErrorKind::AddrInUse);
        assert_eq!(fs::read_to_string(&path).unwrap(), "secret");
    }
}
