//! Operating system resources for scenarios: small file systems and network namespaces.
//!
//! Invariant: everything is created inside the testnet's own namespaces or folders, and is removed
//! with them. If the machine does not permit an operation, the error gives the reason before
//! anything is changed.

use std::fs::{self, File};
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context as _, bail, ensure};

/// Runs a system command and discards its output. If it fails, the error contains its stderr.
pub fn run(words: &[&str]) -> anyhow::Result<()> {
    let (program, arguments) = words.split_first().context("the command is empty")?;
    let output = Command::new(program)
        .args(arguments)
        .stdin(Stdio::null())
        .output()
        .with_context(|| format!("could not run {program}"))?;
    if output.status.success() {
        return Ok(());
    }
    let stderr_text = String::from_utf8_lossy(&output.stderr);
    bail!("`{}` failed: {}", words.join(" "), stderr_text.trim())
}

/// A tmpfs of a fixed size.
#[derive(Debug)]
pub struct SmallDisk {
    at: PathBuf,
}

impl SmallDisk {
    /// Mounts a tmpfs over a folder. This needs root privileges.
    pub fn mount(at: &Path, mebibytes: u32) -> anyhow::Result<Self> {
        fs::create_dir_all(at)?;
        let size = format!("size={mebibytes}m,mode=700");
        run(&["mount", "-t", "tmpfs", "-o", &size, "tmpfs", &at.display().to_string()])?;
        Ok(Self { at: at.to_owned() })
    }

    /// Fills the file system completely, and returns the number of bytes written.
    pub fn fill(&self) -> anyhow::Result<u64> {
        let mut file = File::create(self.filler())?;
        let mut written = 0;
        // The writes get smaller, so that not even a small file fits afterwards.
        for bytes in [1024 * 1024, 4096, 1] {
            let piece = vec![0; bytes];
            while file.write_all(&piece).is_ok() {
                written += u64::try_from(bytes)?;
            }
        }
        ensure!(written > 0, "{} is already full", self.at.display());
        Ok(written)
    }

    /// Frees the space that [`Self::fill`] took.
    pub fn free(&self) -> anyhow::Result<()> {
        Ok(fs::remove_file(self.filler())?)
    }

    fn filler(&self) -> PathBuf {
        self.at.join("filler")
    }
}

impl Drop for SmallDisk {
    fn drop(&mut self) {
        // A lazy unmount releases the mount point even while a process has files open in it.
        if let Err(error) = run(&["umount", "--lazy", &self.at.display().to_string()]) {
            crate::say(&format!("{error:#}"));
        }
    }
}

/// A network of two halves, with a namespace for each node. A node has one address for its peers,
/// and another that only the testnet can reach.
///
/// Each half is a bridge, and a veth pair connects the two.
#[derive(Debug)]
pub struct SplitNetwork {
    names: Vec<String>,
}

/// The folder of named network namespaces.
const NAMESPACES: &str = "/run/netns";

impl SplitNetwork {
    /// Returns the reason why this machine cannot create the network, if there is one.
    pub fn obstacle() -> Option<String> {
        let attempts: [&[&str]; 3] = [
            &["ip", "-Version"],
            &["nsenter", "--version"],
            &["unshare", "--net", "--mount", "true"],
        ];
        attempts.iter().find_map(|attempt| run(attempt).err()).map(|error| format!("{error:#}"))
    }

    /// Creates the network for this many nodes, with the even-numbered ones in the left half. It
    /// must run inside `unshare --net --mount`.
    pub fn make(nodes: usize) -> anyhow::Result<Self> {
        fs::create_dir_all(NAMESPACES)?;
        run(&["mount", "-t", "tmpfs", "tmpfs", NAMESPACES])?;
        run(&["ip", "link", "set", "lo", "up"])?;
        // Without forwarding, the veth pair is the only path between the halves.
        fs::write("/proc/sys/net/ipv4/ip_forward", "0")?;
        for bridge in ["left", "right"] {
            run(&["ip", "link", "add", "name", bridge, "type", "bridge"])?;
            run(&["ip", "link", "set", bridge, "up"])?;
        }
        run(&["ip", "link", "add", "name", "cable-l", "type", "veth", "peer", "name", "cable-r"])?;
        for (end, bridge) in [("cable-l", "left"), ("cable-r", "right")] {
            run(&["ip", "link", "set", end, "master", bridge, "up"])?;
        }
        let names: Vec<String> = (0..nodes).map(|number| format!("node-{number}")).collect();
        for (number, name) in names.iter().enumerate() {
            connect_node_namespace(number, name)?;
        }
        Ok(Self { names })
    }

    /// Returns the command prefix that runs a program in a node's namespace.
    pub fn wrapper(&self, number: usize) -> anyhow::Result<Vec<String>> {
        let name = self.names.get(number).context("the network has no such node")?;
        let place = format!("--net={NAMESPACES}/{name}");
        Ok(vec!["nsenter".to_owned(), place, "--".to_owned()])
    }

    /// Brings the link between the halves up or down.
    pub fn connect_halves(&self, connected: bool) -> anyhow::Result<()> {
        run(&["ip", "link", "set", "cable-l", if connected { "up" } else { "down" }])
    }
}

/// Returns the IP address at which a node's peers reach it.
pub fn peer_address(number: usize) -> String {
    format!("10.77.0.{}", number + 1)
}

/// Returns the IP address at which the testnet reaches a node.
pub fn own_address(number: usize) -> String {
    format!("10.78.{number}.2")
}

fn connect_node_namespace(number: usize, name: &str) -> anyhow::Result<()> {
    let half = if number.is_multiple_of(2) { "left" } else { "right" };
    let peer_link = format!("port-{number}");
    let testnet_link = format!("aside-{number}");
    run(&["ip", "netns", "add", name])?;
    for (outer_end, inner_end) in [(&peer_link, "eth0"), (&testnet_link, "eth1")] {
        let add_veth =
            ["ip", "link", "add", "name", outer_end, "type", "veth", "peer", "name", inner_end];
        run(&[&add_veth[..], &["netns", name]].concat())?;
        run(&["ip", "link", "set", outer_end, "up"])?;
    }
    run(&["ip", "link", "set", &peer_link, "master", half])?;
    run(&["ip", "addr", "add", &format!("10.78.{number}.1/30"), "dev", &testnet_link])?;
    let ip_in_namespace = ["ip", "-netns", name];
    let addresses = [
        ("eth0", format!("{}/24", peer_address(number))),
        ("eth1", format!("{}/30", own_address(number))),
    ];
    run(&[&ip_in_namespace[..], &["link", "set", "lo", "up"]].concat())?;
    for (link, address) in &addresses {
        run(&[&ip_in_namespace[..], &["addr", "add", address, "dev", link]].concat())?;
        run(&[&ip_in_namespace[..], &["link", "set", link, "up"]].concat())?;
    }
    let namespace_option = format!("--net={NAMESPACES}/{name}");
    let disable_forwarding = "echo 0 > /proc/sys/net/ipv4/ip_forward";
    run(&["nsenter", &namespace_option, "--", "sh", "-c", disable_forwarding])
}
