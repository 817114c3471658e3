//! The sandbox for processes that parse untrusted input: resource limits and a seccomp filter.
//!
//! Invariant: the process exits if the resource limits cannot be set. The seccomp filter is applied
//! if the system allows it; otherwise a warning is printed.

use std::io;

/// The resource limits of a sandboxed process.
#[derive(Debug, Clone, Copy)]
pub struct Limits {
    /// Bytes of memory.
    pub memory_bytes: u64,
    /// Seconds of CPU time.
    pub processor_seconds: u64,
}

/// Disables core dumps, which would write the process's memory, including keys, to a file.
pub(super) fn disable_core_dumps() {
    // If one call fails, the other and the systemd unit's limit still apply.
    #[cfg(target_os = "linux")]
    rustix::process::set_dumpable_behavior(rustix::process::DumpableBehavior::NotDumpable).ok();
    #[cfg(target_os = "linux")]
    rustix::process::setrlimit(rustix::process::Resource::Core, NOTHING).ok();
}

#[cfg(target_os = "linux")]
const NOTHING: rustix::process::Rlimit =
    rustix::process::Rlimit { current: Some(0), maximum: Some(0) };

/// Sandboxes this process. It can then not open files or sockets, start processes, or use more
/// memory and CPU time than `limits` allows.
#[cfg(target_os = "linux")]
pub fn confine(limits: Limits) -> io::Result<()> {
    use rustix::process::Resource;
    // Make the out-of-memory killer choose this process before the node.
    drop(std::fs::write("/proc/self/oom_score_adj", "1000"));
    // Lower the priority, so that searches come first.
    rustix::process::nice(10).ok();

    let Limits { memory_bytes, processor_seconds } = limits;
    lower_limit(Resource::Data, memory_bytes, memory_bytes)?;
    // The hard limit is a second later, because its SIGKILL looks like running out of memory.
    lower_limit(Resource::Cpu, processor_seconds, processor_seconds + 1)?;
    // No new file descriptors, so no files or sockets.
    lower_limit(Resource::Nofile, 0, 0)?;

    if let Err(error) = install_filter() {
        use std::io::Write as _;
        drop(writeln!(io::stderr(), "cannot install the seccomp filter: {error}"));
    }
    Ok(())
}

/// Returns a warning for the operator if workers cannot be fully sandboxed on this system.
#[cfg(target_os = "linux")]
pub fn sandbox_warning() -> Option<String> {
    // A filter binds only the thread that installs it, so a short-lived one can try it.
    let probe = std::thread::spawn(|| install_filter().err().map(|error| error.to_string()));
    let error = probe.join().expect("installing the filter does not panic")?;
    Some(format!(
        "the sandbox for untrusted files and SQL has only resource limits, because its seccomp \
         filter cannot be installed ({error}); allow the `seccomp` system call in the service or \
         container"
    ))
}

/// Returns a warning for the operator, because only Linux has the sandbox.
#[cfg(not(target_os = "linux"))]
pub fn sandbox_warning() -> Option<String> {
    Some(format!(
        "there is no sandbox on {}, so untrusted files and SQL are parsed with full access to this \
         account and without a memory limit; use this system only to try Dela, and run a real \
         node on Linux",
        std::env::consts::OS
    ))
}

/// Limits the size of the files that this process writes.
#[cfg(target_os = "linux")]
pub fn limit_output(bytes: u64) -> io::Result<()> {
    lower_limit(rustix::process::Resource::Fsize, bytes, bytes)
}

/// Sets a resource limit. A lower limit that the operator has set is kept, since it cannot be
/// raised.
#[cfg(target_os = "linux")]
fn lower_limit(resource: rustix::process::Resource, soft: u64, hard: u64) -> io::Result<()> {
    let inherited = rustix::process::getrlimit(resource).maximum.unwrap_or(u64::MAX);
    let current = Some(soft.min(inherited));
    let maximum = Some(hard.min(inherited));
    Ok(rustix::process::setrlimit(resource, rustix::process::Rlimit { current, maximum })?)
}

/// Does nothing. Outside Linux, the separate process is the only isolation.
#[cfg(not(target_os = "linux"))]
pub fn limit_output(_: u64) -> io::Result<()> {
    Ok(())
}

/// Does nothing. Outside Linux, the separate process is the only isolation.
#[cfg(not(target_os = "linux"))]
pub fn confine(_: Limits) -> io::Result<()> {
    Ok(())
}

/// Installs a seccomp filter that allows only the system calls for I/O on open descriptors, memory
/// management and exiting. Other calls fail with `EPERM` instead of killing the process, because a
/// future C library may make new ones.
#[cfg(target_os = "linux")]
fn install_filter() -> Result<(), Box<dyn std::error::Error>> {
    use seccompiler::{BpfProgram, SeccompAction, SeccompFilter};
    let allowed_calls = [
        libc::SYS_read,
        libc::SYS_pread64,
        libc::SYS_fadvise64,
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
        // For aborting with a signal, which shows the parent the cause.
        libc::SYS_rt_sigaction,
        libc::SYS_rt_sigprocmask,
        libc::SYS_rt_sigreturn,
        libc::SYS_getpid,
        libc::SYS_gettid,
        libc::SYS_tgkill,
    ];

    let on_other_calls = SeccompAction::Errno(u32::try_from(libc::EPERM)?);
    let allowed = allowed_calls.map(|call| (call, Vec::new())).into();
    let filter = SeccompFilter::new(
        allowed,
        on_other_calls,
        SeccompAction::Allow,
        std::env::consts::ARCH.try_into()?,
    )?;
    seccompiler::apply_filter(&BpfProgram::try_from(filter)?)?;
    Ok(())
}
