//! The sandbox for processes that parse untrusted input: resource limits and a seccomp filter.
//!
//! Invariant: the process exits if the resource limits cannot be set. The seccomp filter is applied
//! if the system allows it; otherwise a warning is printed.

use std::io;

/// What a process may take.
#[derive(Debug, Clone, Copy)]
pub struct Limits {
    /// Bytes of memory.
    pub memory_bytes: u64,
    /// Seconds of a processor's time.
    pub processor_seconds: u64,
}

/// Keeps what the process has in memory, keys among it, out of files that the system
/// would write when it dies.
pub(super) fn leave_no_core() {
    // Where the system refuses one of them there is the other, and the unit's own
    // limit.
    #[cfg(target_os = "linux")]
    rustix::process::set_dumpable_behavior(rustix::process::DumpableBehavior::NotDumpable).ok();
    #[cfg(target_os = "linux")]
    rustix::process::setrlimit(rustix::process::Resource::Core, NOTHING).ok();
}

#[cfg(target_os = "linux")]
const NOTHING: rustix::process::Rlimit =
    rustix::process::Rlimit { current: Some(0), maximum: Some(0) };

/// Gives up all that reading does not need: files, sockets, other processes, and
/// more memory and time than `limits` has.
#[cfg(target_os = "linux")]
pub fn confine(limits: Limits) -> io::Result<()> {
    use rustix::process::Resource;
    // On a full machine the system is to end this process, and not the node.
    drop(std::fs::write("/proc/self/oom_score_adj", "1000"));
    // It works when nobody else wants to: searches go before.
    rustix::process::nice(10).ok();
    let Limits { memory_bytes, processor_seconds } = limits;
    for (what, soft, hard) in [
        (Resource::Data, memory_bytes, memory_bytes),
        // A second more, or it ends as on a machine whose memory is full.
        (Resource::Cpu, processor_seconds, processor_seconds + 1),
        // None beyond those that are open: no file, and no socket.
        (Resource::Nofile, 0, 0),
    ] {
        lower_limit(what, soft, hard)?;
    }
    if let Err(error) = filter() {
        use std::io::Write as _;
        drop(writeln!(io::stderr(), "cannot install the seccomp filter: {error}"));
    }
    Ok(())
}

/// Lets the process write no more than so many bytes into a file.
#[cfg(target_os = "linux")]
pub fn limit_output(bytes: u64) -> io::Result<()> {
    lower_limit(rustix::process::Resource::Fsize, bytes, bytes)
}

/// Sets a resource limit. A lower one that the operator has set stays, since it cannot be raised.
#[cfg(target_os = "linux")]
fn lower_limit(resource: rustix::process::Resource, soft: u64, hard: u64) -> io::Result<()> {
    let inherited = rustix::process::getrlimit(resource).maximum.unwrap_or(u64::MAX);
    let (current, maximum) = (Some(soft.min(inherited)), Some(hard.min(inherited)));
    Ok(rustix::process::setrlimit(resource, rustix::process::Rlimit { current, maximum })?)
}

/// Elsewhere a process of its own is all there is.
#[cfg(not(target_os = "linux"))]
pub fn limit_output(_: u64) -> io::Result<()> {
    Ok(())
}

/// Elsewhere a process of its own is all there is.
#[cfg(not(target_os = "linux"))]
pub fn confine(_: Limits) -> io::Result<()> {
    Ok(())
}

/// Lets the process make those system calls alone with which it reads what it was
/// given, takes memory and ends. Others are refused and not punished: the next C
/// library makes others.
#[cfg(target_os = "linux")]
fn filter() -> Result<(), Box<dyn std::error::Error>> {
    use seccompiler::{BpfProgram, SeccompAction, SeccompFilter};
    let calls = [
        libc::SYS_read,
        libc::SYS_write,
        libc::SYS_writev,
        libc::SYS_mmap,
        libc::SYS_munmap,
        libc::SYS_mremap,
        libc::SYS_mprotect,
        libc::SYS_madvise,
        libc::SYS_brk,
        libc::SYS_futex,
        libc::SYS_getrandom,
        libc::SYS_clock_gettime,
        libc::SYS_sched_yield,
        libc::SYS_exit,
        libc::SYS_exit_group,
        libc::SYS_sigaltstack,
        // To end by a signal, which tells how.
        libc::SYS_rt_sigaction,
        libc::SYS_rt_sigprocmask,
        libc::SYS_rt_sigreturn,
        libc::SYS_getpid,
        libc::SYS_gettid,
        libc::SYS_tgkill,
    ];
    let refuse = SeccompAction::Errno(u32::try_from(libc::EPERM)?);
    let allowed = calls.map(|call| (call, Vec::new())).into();
    let filter = SeccompFilter::new(
        allowed,
        refuse,
        SeccompAction::Allow,
        std::env::consts::ARCH.try_into()?,
    )?;
    seccompiler::apply_filter(&BpfProgram::try_from(filter)?)?;
    Ok(())
}
