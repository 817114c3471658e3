//! One node of a cluster: its process, data folder and client.
//!
//! Invariant: the settings file is rewritten at every start, so a scenario's changes to peers or
//! addresses take effect at the next start.

use std::fs::{self, File};
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::thread::sleep;
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail, ensure};
use dela_cli::{Client, TokenSource};

use super::{PATIENCE, POLL};
use crate::sample::Sample;

/// The name of the open federation that nodes join by default.
const OPEN_FEDERATION: &str = "dela-open";

/// The maximum number of peers in a node's settings. It discovers the others through these.
const PEERS_MAX: usize = 8;

/// The timeout for a graceful shutdown, in which a node flushes its store and waits three seconds
/// for its connections.
const STOP_TIMEOUT: Duration = Duration::from_secs(60);

/// The files that hold an agency's identity. They are the only part of a data folder that must be
/// preserved.
pub const KEY_FILES: [&str; 3] = ["agency.key", "agency-next.key", "inception.cose"];

/// The parts of a data folder that a node can recover from its peers.
pub const REPLACEABLE: [&str; 3] = ["store", "search", "high-water"];

/// One node of a cluster.
#[derive(Debug)]
pub struct Member {
    /// The agency it publishes for.
    pub sample: Sample,
    /// Its data folder.
    pub data: PathBuf,
    /// The base URL of its HTTP server.
    pub http: String,
    /// The multiaddress at which it listens for peers.
    /// If it is empty, the node accepts no connections.
    pub p2p: String,
    /// A client with the node's write token.
    pub client: Client,
    /// The peers that it dials after its next start.
    pub peers: Vec<String>,
    /// The open federation that it joins at its next start, `dela-open` by default. With `None`, it
    /// uses the federation recorded in its data folder, or else founds its own.
    pub federation: Option<String>,
    /// Whether it discovers further nodes through its peers after its next start.
    pub discover: bool,
    /// The HTTP proxy through which it reaches peers that are behind a web server.
    pub proxy: Option<String>,
    /// The lines of the `[replicas]` table in its settings, applied at its next start.
    pub replica_settings: Vec<String>,
    /// The lines of the `[search]` table in its settings, applied at its next start.
    pub search_settings: Vec<String>,
    /// A command, with arguments, under which the node runs. If it is empty, the node runs
    /// directly.
    pub wrapper: Vec<String>,
    /// Further lines of its settings, before the first table, applied at its next start.
    #[doc(hidden)]
    pub other_settings: Vec<String>,
    /// The file that it logs to, if that is not in its data folder.
    #[doc(hidden)]
    pub log_file: Option<PathBuf>,
    http_at: SocketAddr,
    process: Option<Child>,
    /// Whether the process is a `delad` that has not been asked to stop. It ignores its stdin.
    needs_stop_signal: bool,
}

impl Member {
    /// Configures a node without starting it.
    pub(super) fn new(
        sample: Sample,
        data: PathBuf,
        http_at: SocketAddr,
        p2p: String,
    ) -> anyhow::Result<Self> {
        fs::create_dir_all(&data).with_context(|| data.display().to_string())?;
        Ok(Self {
            client: client(&data, http_at)?,
            http: base_url(http_at),
            sample,
            data,
            p2p,
            peers: Vec::new(),
            federation: Some(OPEN_FEDERATION.to_owned()),
            discover: true,
            proxy: None,
            replica_settings: Vec::new(),
            search_settings: Vec::new(),
            wrapper: Vec::new(),
            other_settings: Vec::new(),
            log_file: None,
            http_at,
            process: None,
            needs_stop_signal: false,
        })
    }

    /// Changes the addresses that the node uses after its next start.
    pub fn settle(&mut self, http_at: SocketAddr, p2p: String) -> anyhow::Result<()> {
        self.client = client(&self.data, http_at)?;
        self.http = base_url(http_at);
        self.http_at = http_at;
        self.p2p = p2p;
        Ok(())
    }

    /// Returns the port of its HTTP server.
    pub(crate) fn http_port(&self) -> u16 {
        self.http_at.port()
    }

    /// Writes the settings file and starts the node's process on its data folder. The program is
    /// `dela-demo`, `dela-testnet` or `delad`.
    pub fn start(&mut self, program: &Path) -> anyhow::Result<()> {
        ensure!(self.process.is_none(), "the node of {} is already running", self.sample.name);
        fs::create_dir_all(&self.data)?;
        fs::write(self.data.join(dela_node::config::FILE_NAME), self.settings())?;
        let log = File::options().create(true).append(true).open(self.log())?;
        self.needs_stop_signal = program.ends_with("delad");
        let process = self
            .command(program)
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(log)
            .spawn()
            .context("could not start a node")?;
        self.process = Some(process);
        Ok(())
    }

    /// Returns a command that runs `delad` on the node's data folder, under its wrapper.
    #[doc(hidden)]
    pub fn command(&self, program: &Path) -> Command {
        let mut command = match self.wrapper.split_first() {
            Some((wrapper, arguments)) => {
                let mut command = Command::new(wrapper);
                command.args(arguments).arg(program);
                command
            }
            None => Command::new(program),
        };
        // Settings for the user's own node must not affect these nodes.
        for (name, _) in std::env::vars_os() {
            if name.to_string_lossy().starts_with("DELA_") {
                command.env_remove(name);
            }
        }
        if !program.ends_with("delad") {
            command.args(["node", "--"]);
        }
        command.arg("--data").arg(&self.data);
        command
    }

    fn settings(&self) -> String {
        let peers: Vec<String> =
            self.peers.iter().take(PEERS_MAX).map(|peer| format!("\"{peer}\"")).collect();
        let federation = self.federation.as_ref().map(|name| format!("federation = \"{name}\"\n"));
        let proxy = self.proxy.as_ref().map(|proxy| format!("proxy = \"{proxy}\"\n"));
        let tables = [("replicas", &self.replica_settings), ("search", &self.search_settings)];
        let mut table_sections = Vec::new();
        for (name, lines) in tables {
            if !lines.is_empty() {
                table_sections.push(format!("\n[{name}]\n{}\n", lines.join("\n")));
            }
        }

        let listen = if self.p2p.is_empty() { String::new() } else { format!("\"{}\"", self.p2p) };
        let other_lines: String =
            self.other_settings.iter().flat_map(|line| [line, "\n"]).collect();
        format!(
            "# Written by dela-testnet.\n{}{}agency = \"{}\"\nhttp = \"{}\"\nlisten = [{}]\n\
             peers = [{}]\ndiscover = {}\n{}{}",
            federation.unwrap_or_default(),
            proxy.unwrap_or_default(),
            self.sample.name,
            self.http_at,
            listen,
            peers.join(", "),
            self.discover,
            other_lines,
            table_sections.concat()
        )
    }

    /// Returns the node's header `X-Records-Missing`, or an empty text if it lacks no records.
    pub(super) fn reported_gaps(&self) -> anyhow::Result<String> {
        // This list covers all agencies. Unlike a search, it does not count as a use of the node.
        let request = ureq::get(format!("{}/api/v1/specifications?limit=1", self.http));
        let response =
            request.config().proxy(None).timeout_global(Some(PATIENCE)).build().call()?;

        match response.headers().get("x-records-missing") {
            Some(gaps) => Ok(gaps.to_str()?.to_owned()),
            None => Ok(String::new()),
        }
    }

    /// Returns the process id, while the node runs.
    pub fn process_id(&self) -> Option<u32> {
        self.process.as_ref().map(Child::id)
    }

    /// Kills the process without a graceful shutdown, to simulate a power cut.
    pub fn kill(&mut self) -> anyhow::Result<()> {
        if let Some(mut process) = self.process.take() {
            process.kill()?;
            process.wait()?;
        }
        Ok(())
    }

    /// Closes the node's stdin, which makes it shut down.
    pub(super) fn close_stdin(&mut self) {
        if let Some(process) = &mut self.process {
            drop(process.stdin.take());
        }
    }

    /// Shuts the node down gracefully, and waits until it has exited.
    pub fn stop(&mut self) -> anyhow::Result<()> {
        self.close_stdin();
        if std::mem::take(&mut self.needs_stop_signal) {
            self.signal("-TERM")?;
        }
        let Some(mut process) = self.process.take() else { return Ok(()) };
        let begun = Instant::now();
        while begun.elapsed() < STOP_TIMEOUT {
            if let Some(status) = process.try_wait()? {
                ensure!(
                    status.success(),
                    "the node of {} stopped with {status}\n{}",
                    self.sample.name,
                    self.last_words()
                );
                return Ok(());
            }
            sleep(POLL);
        }
        process.kill()?;
        process.wait()?;
        bail!("the node of {} did not stop within {} s", self.sample.name, STOP_TIMEOUT.as_secs())
    }

    /// Pauses the process with SIGSTOP, to simulate a suspended machine.
    pub fn pause(&self) -> anyhow::Result<()> {
        self.signal("-STOP")
    }

    /// Resumes a paused process with SIGCONT.
    pub fn resume(&self) -> anyhow::Result<()> {
        self.signal("-CONT")
    }

    /// Sends a signal with the `kill` program, because the standard library cannot send one and the
    /// workspace forbids unsafe code.
    fn signal(&self, signal: &str) -> anyhow::Result<()> {
        let Some(id) = self.process_id() else { return Ok(()) };
        let sent = Command::new("kill").args([signal, &id.to_string()]).status();
        ensure!(sent.context("could not run `kill`")?.success(), "`kill {signal} {id}` failed");
        Ok(())
    }

    /// Returns the exit status as text, if the process has exited.
    pub fn ended(&mut self) -> Option<String> {
        let ended = self.process.as_mut()?.try_wait().ok().flatten()?;
        self.process = None;
        Some(ended.to_string())
    }

    pub(super) fn check_alive(&mut self) -> anyhow::Result<()> {
        match self.ended() {
            Some(exit_status) => bail!(
                "the node of {} exited ({exit_status}); its log is {}\n{}",
                self.sample.name,
                self.log().display(),
                self.last_words()
            ),
            None => Ok(()),
        }
    }

    /// Returns the file the node logs to.
    pub fn log(&self) -> PathBuf {
        self.log_file.clone().unwrap_or_else(|| self.data.join("delad.log"))
    }

    /// Returns the last lines of the node's log.
    pub fn last_words(&self) -> String {
        let log = fs::read_to_string(self.log()).unwrap_or_default();
        let lines: Vec<&str> = log.lines().collect();
        lines.get(lines.len().saturating_sub(5)..).unwrap_or_default().join("\n")
    }

    /// Removes the named files and folders from the data folder, if they exist.
    pub fn wipe(&self, names: &[&str]) -> anyhow::Result<()> {
        ensure!(self.process.is_none(), "the node of {} is still running", self.sample.name);
        for name in names {
            remove(&self.data.join(name))?;
        }
        Ok(())
    }

    /// Removes everything from the data folder except the named files and the log.
    pub fn wipe_all_but(&self, kept: &[&str]) -> anyhow::Result<()> {
        ensure!(self.process.is_none(), "the node of {} is still running", self.sample.name);
        for entry in fs::read_dir(&self.data)? {
            let entry = entry?;
            let name = entry.file_name();
            let name = name.to_string_lossy();
            if !kept.contains(&&*name) && name != "delad.log" {
                remove(&entry.path())?;
            }
        }
        Ok(())
    }

    /// Takes a snapshot of the data folder, which unlike a copy leaves no sign in it. The node must be
    /// stopped, because one taken during a transaction would have a damaged store.
    pub fn back_up(&self, to: &Path) -> anyhow::Result<()> {
        ensure!(self.process.is_none(), "the node of {} is still running", self.sample.name);
        copy(&self.data, to)?;
        Ok(fs::remove_file(to.join("provenance"))?)
    }

    /// Replaces the data folder with a copy, but keeps the current log.
    pub fn restore(&self, from: &Path) -> anyhow::Result<()> {
        self.wipe_all_but(&[])?;
        let log = fs::read(self.log()).unwrap_or_default();
        copy(from, &self.data)?;
        Ok(fs::write(self.log(), log)?)
    }

    /// Returns the current and peak resident memory of the process in bytes, on systems with
    /// `/proc`.
    pub fn memory(&self) -> Option<(u64, u64)> {
        memory(self.process_id()?)
    }
}

/// Returns the current and peak resident memory of a process in bytes, on systems with `/proc`.
pub fn memory(process: u32) -> Option<(u64, u64)> {
    let status = fs::read_to_string(format!("/proc/{process}/status")).ok()?;
    let kibibytes = |name: &str| {
        let line = status.lines().find_map(|line| line.strip_prefix(name))?;
        line.trim().split(' ').next()?.parse::<u64>().ok()
    };
    Some((kibibytes("VmRSS:")? * 1024, kibibytes("VmHWM:")? * 1024))
}

/// Returns the URL at which this machine reaches a server that listens on `address`.
fn base_url(mut address: SocketAddr) -> String {
    match address.ip() {
        IpAddr::V4(Ipv4Addr::UNSPECIFIED) => address.set_ip(Ipv4Addr::LOCALHOST.into()),
        IpAddr::V6(Ipv6Addr::UNSPECIFIED) => address.set_ip(Ipv6Addr::LOCALHOST.into()),
        _ => {}
    }
    format!("http://{address}")
}

fn client(data: &Path, http_at: SocketAddr) -> anyhow::Result<Client> {
    let token = TokenSource { file: Some(data.join("token")), ..TokenSource::default() };
    Ok(Client::new(base_url(http_at).parse()?).with_token(token))
}

fn remove(path: &Path) -> anyhow::Result<()> {
    let removed = if path.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) };
    match removed {
        Err(error) if error.kind() != io::ErrorKind::NotFound => {
            Err(error).with_context(|| path.display().to_string())
        }
        _ => Ok(()),
    }
}

/// Copies a folder recursively. File modes are preserved, because a node refuses key files that
/// other users can read.
fn copy(from: &Path, to: &Path) -> anyhow::Result<()> {
    fs::create_dir_all(to).with_context(|| to.display().to_string())?;
    for entry in fs::read_dir(from).with_context(|| from.display().to_string())? {
        let entry = entry?;
        let target = to.join(entry.file_name());
        if entry.file_type()?.is_dir() {
            copy(&entry.path(), &target)?;
        } else {
            fs::copy(entry.path(), &target).with_context(|| target.display().to_string())?;
        }
    }
    Ok(())
}
