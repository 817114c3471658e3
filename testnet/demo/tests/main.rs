//! Runs `dela-demo` as the README describes it.

use std::net::TcpListener;
use std::path::Path;
use std::process::Command;
use std::{env, fs};

use dela_demo::cluster::free_ports;
use dela_demo::sample;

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
fn stdout_of_success(command: &mut Command) -> String {
    let output = command.output().expect("the program starts");
    assert!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).into_owned()
}

fn two_consecutive_free_ports() -> [u16; 2] {
    let ports = free_ports(20).expect("ports are free");
    let pair = ports.windows(2).find(|pair| pair[0] + 1 == pair[1]).expect("two are consecutive");
    [pair[0], pair[1]]
}

#[test]
fn once_exits_after_the_nodes_have_converged_at_the_given_address() {
    // Only Linux has more than one loopback address.
    let address = if cfg!(target_os = "linux") { "127.0.0.2" } else { "127.0.0.1" };
    let [first_port, second_port] = two_consecutive_free_ports();
    let mut demo = command(PROGRAM);
    demo.args(["--once", "--nodes", "2", "--address", address, "--port", &first_port.to_string()]);

    let summary = stdout_of_success(&mut demo);

    assert!(summary.contains("2 nodes have converged"), "{summary}");
    assert!(summary.contains(&format!("http://{address}:{first_port} ")), "{summary}");
    assert!(summary.contains(&format!("http://{address}:{second_port} ")), "{summary}");
}

#[test]
fn a_port_that_cannot_be_used_is_an_error_with_a_hint() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let taken = listener.local_addr().unwrap().port();

    // The nodes need consecutive ports, and none follows 65,535.
    for (port, hint) in [(taken, "hint: choose another --port"), (65_535, "hint: choose a lower")] {
        let output =
            command(PROGRAM).args(["--once", "--port", &port.to_string()]).output().unwrap();

        let stderr = String::from_utf8_lossy(&output.stderr);
        assert!(!output.status.success(), "{stderr}");
        assert!(stderr.contains(hint), "{stderr}");
    }
}

/// A running demo. Dropping it sends SIGTERM, also after a failed assertion, so that the demo
/// removes its data.
#[cfg(unix)]
struct RunningDemo(std::process::Child);

#[cfg(unix)]
impl RunningDemo {
    fn start() -> Self {
        Self(
            command(PROGRAM).stdout(std::process::Stdio::piped()).spawn().expect("the demo starts"),
        )
    }

    /// Waits until the demo is ready, and returns the commands that it suggests.
    fn suggestions(&mut self) -> Vec<String> {
        use std::io::{BufRead as _, BufReader};

        let stdout = self.0.stdout.take().expect("stdout is a pipe");
        let lines = BufReader::new(stdout).lines().map_while(Result::ok);
        lines
            .skip_while(|line| line != "Try:")
            .skip(1)
            .take_while(|line| line.starts_with("  "))
            .collect()
    }
}

#[cfg(unix)]
impl Drop for RunningDemo {
    fn drop(&mut self) {
        Command::new("kill").arg(self.0.id().to_string()).status().ok();
        self.0.wait().ok();
    }
}

#[cfg(unix)]
#[test]
fn the_demo_runs_its_suggested_commands_and_shows_the_main_features() {
    let mut demo = RunningDemo::start();
    let suggestions = demo.suggestions();
    assert_eq!(suggestions.len(), 3, "{suggestions:?}");

    for suggestion in &suggestions {
        let (program, arguments) = suggestion.trim().rsplit_once(" client ").unwrap();
        assert!(Path::new(program).ends_with("dela-demo"), "{suggestion}");
        // A downloaded demo runs outside the repository.
        stdout_of_success(
            command(PROGRAM).current_dir("/").arg("client").args(arguments.split(' ')),
        );
    }

    let node_url = suggestions[0].split(' ').find(|word| word.starts_with("http://")).unwrap();
    showcase::check_chart_title(node_url);
    showcase::check_masked_ledger(node_url);
    showcase::check_comparison(node_url);
    showcase::check_compliance(node_url);
}

#[test]
fn every_description_passes_the_checks_of_both_profiles() {
    let catalogues = sample::agencies(3).into_iter().filter_map(|agency| agency.catalogue);
    let neighbours = sample::joined::neighbour_datasets().into_iter().map(|dataset| dataset.turtle);
    let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join("sample-description.ttl");

    for turtle in catalogues.map(str::to_owned).chain(neighbours) {
        fs::write(&file, turtle).unwrap();

        for profile in ["dcat-ap-se", "dcat-ap"] {
            stdout_of_success(
                command(PROGRAM).args(["client", "check", "--profile", profile]).arg(&file),
            );
        }
    }
}

/// The features that the samples are meant to show.
#[cfg(unix)]
mod showcase {
    use dela_demo::sample::joined::LEDGER;
    use serde_json::Value;

    fn fetch(url: &str) -> String {
        let agent = ureq::Agent::config_builder().proxy(None).build().new_agent();
        agent.get(url).call().expect(url).body_mut().read_to_string().expect(url)
    }

    fn fetch_json(url: &str) -> Value {
        serde_json::from_str(&fetch(url)).expect(url)
    }

    pub(super) fn check_compliance(node: &str) {
        let listed = fetch_json(&format!("{node}/api/v1/organisations"))["organisations"].take();
        assert_eq!(listed[0]["name"], "Skarvö kommun", "{listed}");
        // The report counts the one listed dataset apart.
        let all = fetch_json(&format!("{node}/api/v1/status"))["datasets"].as_u64();
        let total = all.expect("the status counts the datasets") - 1;
        let report = fetch(&format!("{node}/api/v1/report"));
        let expected = format!(r#""With all that DCAT-AP requires","value":{total},"of":{total},"#);
        assert!(report.contains(&expected), "{report}");
    }

    fn dataset_url(node: &str, iri: &str) -> String {
        let found = fetch_json(&format!("{node}/api/v1/datasets?iri={iri}"));
        format!("{node}/dataset/{}", found["datasets"][0]["id"].as_str().expect(iri))
    }

    pub(super) fn check_chart_title(node: &str) {
        let url = dataset_url(node, "https://data.havsvik.example/dataset/befolkning-omraden");
        let page = fetch(&format!("{url}/table"));
        assert!(page.contains("<figcaption>Invånare i Havsvik"), "{page}");
    }

    pub(super) fn check_masked_ledger(node: &str) {
        let url = dataset_url(node, "https://data.salskar.example/dataset/fakturor-2025");
        let file = fetch(&format!("{url}/file/fakturor-2025.csv"));
        assert_eq!(file.lines().filter(|line| line.contains("***")).count(), 6, "{file}");
        for private in ["121212-1212", "Tolvansson", "Provsson"] {
            assert!(!file.contains(private), "{file}");
        }
    }

    pub(super) fn check_comparison(node: &str) {
        let found = fetch_json(&format!("{node}/api/v1/specifications?q={}", LEDGER.iri));
        let id = found["specifications"][0]["id"].as_str().expect("the ledger is published");
        let comparison = fetch_json(&format!(
            "{node}/api/v1/specifications/{id}/comparison?_as=per-inhabitant&_complete=true"
        ));
        let figures = comparison["figures"].as_array().expect("a comparison has figures");
        assert_eq!(figures.len(), 5, "{comparison}");
        for figure in figures {
            assert!(figure["inhabitants"].is_number() && figure["value"].is_number(), "{figure}");
        }
        let page = fetch(&format!("{node}/specification/{id}/compare"));
        assert!(page.contains(r#"<option value="per-inhabitant">"#), "{page}");
    }
}
