//! The addresses at which the demo's nodes serve HTTP. Their peer connections stay on loopback.

use std::io::ErrorKind;
use std::net::{IpAddr, SocketAddr, TcpListener};

use anyhow::{Context as _, bail};

use crate::cluster::Cluster;

/// Makes the nodes listen on `address`, on consecutive ports if `first_port` is given.
pub(super) fn assign(
    cluster: &mut Cluster,
    address: IpAddr,
    first_port: Option<u16>,
) -> anyhow::Result<()> {
    for (offset, member) in (0..).zip(&mut cluster.members) {
        let port = match first_port {
            Some(first) => first.checked_add(offset).context(
                "each node needs a port, and the highest is 65535\nhint: choose a lower --port",
            )?,
            None => member.http_port(),
        };

        let http = SocketAddr::new(address, port);
        check_available(http)?;
        member.settle(http, member.p2p.clone())?;
    }
    Ok(())
}

/// Fails if a node could not listen here. The demo might otherwise take a running node for its own.
fn check_available(address: SocketAddr) -> anyhow::Result<()> {
    let Err(error) = TcpListener::bind(address) else { return Ok(()) };
    let hint = match error.kind() {
        ErrorKind::AddrInUse => "choose another --port, or leave it out to get free ports",
        ErrorKind::PermissionDenied => "choose a --port above 1023",
        _ => "give --address one of this machine's IP addresses, or 0.0.0.0 for all of them",
    };
    bail!("cannot listen on {address}: {error}\nhint: {hint}")
}
