//! Runs `dela-demo` as the README describes it, and checks that its build stays small.

use std::env;
use std::path::Path;
use std::process::Command;

const PROGRAM: &str = env!("CARGO_BIN_EXE_dela-demo");

/// Returns a command that runs in the repository root, without the user's own Dela settings.
fn command(program: &str) -> Command {
    let mut command = Command::new(program);
    command.current_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("../.."));
    for (name, _) in env::vars_os().filter(|(name, _)| name.to_string_lossy().starts_with("DELA_"))
    {
        command.env_remove(name);
    }
    command
}

/// Runs a command that must succeed, and returns its stdout.
fn stdout(command: &mut Command) -> String {
    let output = command.output().expect("the program starts");
    assert!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).into_owned()
}

#[test]
fn once_exits_after_the_nodes_have_converged() {
    let text = stdout(command(PROGRAM).args(["--once", "--nodes", "2"]));
    assert!(text.contains("2 nodes have converged"), "{text}");
}

#[cfg(unix)]
#[test]
fn the_suggested_commands_need_only_the_demo() {
    use std::io::{BufRead as _, BufReader};
    use std::process::{Child, Stdio};

    /// Stops the demo with SIGTERM, also after a failed assertion, so that it removes its data.
    struct Running(Child);

    impl Drop for Running {
        fn drop(&mut self) {
            Command::new("kill").arg(self.0.id().to_string()).status().ok();
            self.0.wait().ok();
        }
    }

    let mut demo = Running(command(PROGRAM).stdout(Stdio::piped()).spawn().unwrap());
    let lines = BufReader::new(demo.0.stdout.take().unwrap()).lines().map(Result::unwrap);
    let suggestions: Vec<String> = lines
        .skip_while(|line| line != "Try:")
        .skip(1)
        .take_while(|line| line.starts_with("  "))
        .collect();
    assert_eq!(suggestions.len(), 3, "{suggestions:?}");
    for suggestion in &suggestions {
        let (program, arguments) = suggestion.trim().rsplit_once(" client ").unwrap();
        assert!(Path::new(program).ends_with("dela-demo"), "{suggestion}");
        stdout(command(PROGRAM).arg("client").args(arguments.split(' ')));
    }
}

#[test]
fn the_build_leaves_out_test_tools() {
    let mut cargo = command(&env::var("CARGO").unwrap_or_else(|_| "cargo".to_owned()));
    cargo.args(["tree", "-p", "dela-demo", "-e", "normal,build", "--offline", "--locked"]);
    let tree = stdout(cargo.args(["--prefix=none", "-f", "{lib} {f}"]));
    assert!(tree.contains("dela_node"), "{tree}");
    for line in tree.lines() {
        let mut words = line.split([' ', ',']);
        let unwanted = ["dela_testnet", "fuzz", "sim"];
        assert!(!words.any(|word| unwanted.contains(&word)), "the demo must not build {line}");
    }
}
