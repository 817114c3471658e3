//! Tests of crash classification. Each test runs a copy of the test binary that crashes in a
//! particular way.

use std::io::{Read as _, Write as _};
use std::process::Stdio;

use super::*;

/// The environment variable that selects how the child process crashes.
const WAY: &str = "DELA_TEST_WAY_TO_DIE";

/// Enters the sandbox, and crashes in the given way.
#[expect(clippy::exit, reason = "exiting is one of the tested failures")]
fn die(way: &str) {
    let mut output = tempfile::tempfile().unwrap();
    limit_output(1_000).unwrap();
    confine(Limits { memory_bytes: 256 * 1024 * 1024, processor_seconds: 1 }).unwrap();
    match way {
        "memory" => drop(std::hint::black_box(vec![1_u8; 1024 * 1024 * 1024])),
        "depth" => drop(std::hint::black_box(deeper(1))),
        "output" => output.write_all(&[1; 2_000]).unwrap(),
        "work" => while std::hint::black_box(true) {},
        "bug" => std::process::exit(i32::from(EXIT_PANICKED)),
        "open" => {
            assert!(std::fs::File::open("/dev/null").is_err(), "a file was opened");
            assert!(std::net::UdpSocket::bind("127.0.0.1:0").is_err(), "a socket was opened");
            assert!(Command::new("/bin/true").status().is_err(), "a program was started");
            std::process::exit(0);
        }
        "advise" => {
            rustix::fs::fadvise(&output, 0, None, rustix::fs::Advice::DontNeed).unwrap();
            std::process::exit(0);
        }
        // Block until the test kills the process.
        _ => drop(std::io::stdin().read(&mut [0])),
    }
}

#[expect(unconditional_recursion, reason = "the test overflows the stack")]
fn deeper(depth: u64) -> u64 {
    let room = std::hint::black_box([depth; 512]);
    deeper(depth + 1) + room.iter().sum::<u64>()
}

/// Runs a child that crashes in the given way, and returns the classification of its exit.
fn exit_of_child(way: &str) -> Option<WorkerExit> {
    let mut command = Command::new(std::env::current_exe().unwrap());
    command.args(["--exact", "subprocess::tests::each_cause_of_a_workers_death_is_distinguished"]);
    command.args(["--nocapture", "--test-threads=1"]).env(WAY, way);
    command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped());
    let mut child = command.spawn().unwrap();
    if way == "killed" {
        child.kill().unwrap();
    }
    let ended = child.wait_with_output().unwrap();
    let stderr = String::from_utf8_lossy(&ended.stderr);
    (!ended.status.success()).then(|| WorkerExit::of(ended.status, &stderr))
}

#[test]
fn each_cause_of_a_workers_death_is_distinguished() {
    // The child process runs this same test, with the variable set.
    if let Ok(way) = std::env::var(WAY) {
        return die(&way);
    }

    let ways = [
        ("memory", WorkerExit::Memory),
        ("output", WorkerExit::Memory),
        ("depth", WorkerExit::Depth),
        ("work", WorkerExit::Work),
        ("killed", WorkerExit::Killed),
        ("bug", WorkerExit::Bug),
    ];
    for (way, expected) in ways {
        assert_eq!(exit_of_child(way), Some(expected), "{way}");
    }
    assert_eq!(
        exit_of_child("open"),
        None,
        "a child that the sandbox keeps from opening anything exits normally"
    );
}

#[test]
fn a_worker_may_release_its_input_from_the_page_cache() {
    assert_eq!(exit_of_child("advise"), None);
}

/// Imitates a systemd unit whose filter lacks the `seccomp` call.
fn forbid_seccomp_on_this_thread() {
    use seccompiler::{BpfProgram, SeccompAction, SeccompFilter};

    let refuse = SeccompAction::Errno(libc::EPERM.try_into().unwrap());
    let calls = [(libc::SYS_seccomp, Vec::new())].into();
    let architecture = std::env::consts::ARCH.try_into().unwrap();
    let filter = SeccompFilter::new(calls, SeccompAction::Allow, refuse, architecture).unwrap();
    seccompiler::apply_filter(&BpfProgram::try_from(filter).unwrap()).unwrap();
}

#[test]
fn there_is_no_warning_if_the_system_accepts_the_filter() {
    assert_eq!(sandbox_warning(), None);
    assert!(std::fs::File::open("/dev/null").is_ok(), "the probe must not confine its caller");
}

#[test]
fn there_is_a_warning_if_the_system_refuses_the_filter() {
    let restricted_thread = std::thread::spawn(|| {
        forbid_seccomp_on_this_thread();
        sandbox_warning()
    });

    let warning = restricted_thread.join().unwrap().unwrap();

    assert!(warning.contains("allow the `seccomp` system call"), "{warning}");
}
