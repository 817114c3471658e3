//! The settings that can be given on the command line.

use std::net::SocketAddr;
use std::path::PathBuf;

use clap::Args;
use serde::Serialize;

/// The settings that have a flag.
#[derive(Debug, Clone, Default, PartialEq, Eq, Args, Serialize)]
pub struct Flags {
    /// Use this data folder for the keys, the store and the search index
    ///
    /// The default is `~/.local/share/dela` (or `$XDG_DATA_HOME/dela`), and `~/Library/Application
    /// Support/dela` on macOS.
    #[arg(long, global = true, value_name = "DIR")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub data: Option<PathBuf>,
    /// Read the passphrase that encrypts the agency's keys from this file
    #[arg(long, global = true, value_name = "FILE")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub passphrase_file: Option<PathBuf>,
    /// Serve the web UI and the HTTP API on this IP address and port (default: 127.0.0.1:4800)
    #[arg(long, global = true, value_name = "ADDR")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub http: Option<SocketAddr>,
    /// Listen for other nodes on this libp2p address; can be repeated (default:
    /// /ip4/0.0.0.0/tcp/4801)
    #[arg(long, global = true, value_name = "MULTIADDR")]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub listen: Vec<String>,
    /// Stay connected to the node at this libp2p address, such as /dns4/node.example/tcp/4801; can
    /// be repeated
    #[arg(long = "peer", global = true, value_name = "MULTIADDR")]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub peers: Vec<String>,
    /// Set your agency's public name, which is shown with its datasets
    #[arg(long, global = true, value_name = "NAME")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub agency: Option<String>,
    /// Take part in this federation: the id of one with a charter, or the name of an open one,
    /// which any agency may join
    #[arg(long, global = true, value_name = "ID|NAME")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub federation: Option<String>,
    /// Set the log level or filter, such as `debug` or `info,dela_p2p=debug`
    #[arg(long, global = true, value_name = "FILTER")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub log: Option<String>,
}
