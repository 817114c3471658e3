//! The faults that need the operating system: small volumes, wrong clocks and missing system calls.
//!
//! Invariant: the rest of the machine is unaffected. Volumes are mounted in a private namespace, and
//! only the nodes get the clock and the filter.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;
use std::{env, fs};

use anyhow::Context as _;

use super::require_success;

/// The size of a node's disk. It counts as low below a quarter of this.
const VOLUME_SIZE: &str = "size=256m,mode=700";

/// The arguments with which `unshare` gives a program mounts of its own, without privileges.
const UNSHARE_ARGUMENTS: [&str; 2] = ["--map-root-user", "--mount"];

/// A small file system in memory. Dropping it unmounts it.
#[derive(Debug)]
pub(super) struct Volume(PathBuf);

impl Volume {
    pub(super) fn mount(folder: &Path) -> anyhow::Result<Self> {
        fs::create_dir_all(folder)?;
        run(Command::new("mount").args(["-t", "tmpfs", "-o", VOLUME_SIZE, "tmpfs"]).arg(folder))?;
        Ok(Self(folder.to_owned()))
    }
}

impl Drop for Volume {
    fn drop(&mut self) {
        if let Err(error) = run(Command::new("umount").arg("--lazy").arg(&self.0)) {
            crate::say(&format!("could not unmount {}: {error:#}", self.0.display()));
        }
    }
}

pub(super) fn run(command: &mut Command) -> anyhow::Result<()> {
    let program = command.get_program().display().to_string();
    require_success(&command.output().with_context(|| format!("could not run {program}"))?)
}

/// Replaces this process with the same command in a private mount namespace, with `flag` added.
/// Returns only if that is impossible.
#[cfg(target_os = "linux")]
pub fn restart_with_private_mounts(flag: &str) -> anyhow::Result<()> {
    use std::os::unix::process::CommandExt as _;

    let trial = ["mount", "-t", "tmpfs", "tmpfs"];
    run(Command::new("unshare").args(UNSHARE_ARGUMENTS).args(trial).arg(env::temp_dir()))?;
    let mut command = Command::new("unshare");
    command.args(UNSHARE_ARGUMENTS).arg(env::current_exe()?).args(env::args_os().skip(1));
    Err(command.arg(flag).exec().into())
}

/// Fails, because only Linux has mount namespaces.
#[cfg(not(target_os = "linux"))]
pub fn restart_with_private_mounts(_flag: &str) -> anyhow::Result<()> {
    anyhow::bail!("`unshare {}` needs Linux", UNSHARE_ARGUMENTS.join(" "))
}

/// Returns the path of libfaketime: `FAKETIME_LIB`, or where Debian and Fedora install it.
pub fn faketime_library() -> anyhow::Result<PathBuf> {
    let folders = [format!("/usr/lib/{}-linux-gnu", env::consts::ARCH), "/usr/lib64".to_owned()];
    let usual = folders.map(|folder| Path::new(&folder).join("faketime/libfaketimeMT.so.1"));
    let candidates =
        env::var_os("FAKETIME_LIB").map_or_else(|| usual.to_vec(), |path| vec![path.into()]);
    let found = candidates.into_iter().find(|path| path.is_file());
    found.context("libfaketime is missing; install it, or set FAKETIME_LIB to libfaketimeMT.so.1")
}

/// Returns the command under which a program's clock is `ahead` of the machine's.
pub fn clock_wrapper(ahead: Duration) -> anyhow::Result<Vec<String>> {
    if ahead.is_zero() {
        return Ok(Vec::new());
    }
    Ok(vec![
        "env".to_owned(),
        format!("LD_PRELOAD={}", faketime_library()?.display()),
        format!("FAKETIME=+{}", ahead.as_secs()),
        "FAKETIME_DONT_FAKE_MONOTONIC=1".to_owned(),
        "NO_FAKE_STAT=1".to_owned(),
    ])
}

/// Calls `start` in a thread whose child processes get `EINVAL` for `RENAME_EXCHANGE`, as on NFS.
#[cfg(target_os = "linux")]
pub fn without_swap(start: impl FnOnce() -> anyhow::Result<()> + Send) -> anyhow::Result<()> {
    use seccompiler::{
        BpfProgram, SeccompAction, SeccompCmpArgLen, SeccompCmpOp, SeccompCondition, SeccompFilter,
        SeccompRule,
    };
    const FLAGS_ARGUMENT: u8 = 4;

    let flag = u64::from(libc::RENAME_EXCHANGE);
    let has_flag = SeccompCmpOp::MaskedEq(flag);
    let condition = SeccompCondition::new(FLAGS_ARGUMENT, SeccompCmpArgLen::Dword, has_flag, flag)?;
    let filter = BpfProgram::try_from(SeccompFilter::new(
        [(libc::SYS_renameat2, vec![SeccompRule::new(vec![condition])?])].into(),
        SeccompAction::Allow,
        SeccompAction::Errno(u32::try_from(libc::EINVAL)?),
        env::consts::ARCH.try_into()?,
    )?)?;
    let filtered = || {
        seccompiler::apply_filter(&filter)?;
        start()
    };
    std::thread::scope(|scope| scope.spawn(filtered).join())
        .unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}

/// Fails, because only Linux has seccomp.
#[cfg(not(target_os = "linux"))]
pub fn without_swap(_start: impl FnOnce() -> anyhow::Result<()> + Send) -> anyhow::Result<()> {
    anyhow::bail!("a seccomp filter needs Linux")
}
