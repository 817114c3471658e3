//! Running a node under a container platform or service manager: unrelated environment variables,
//! configuration reloads, and the packaged systemd units.

use std::fs;
use std::path::Path;
use std::process::Command;

use dela_protocol::api::{HealthPart, HealthState};
use dela_testnet::cluster::Cluster;
use dela_testnet::sample;

const PROGRAM: &str = env!("CARGO_BIN_EXE_dela-testnet");

/// The variables that Kubernetes sets for Services named `dela` and `dela-http`.
const KUBERNETES: [&str; 7] = [
    "DELA_HTTP_PORT=tcp://192.0.2.2:80",
    "DELA_HTTP_SERVICE_HOST=192.0.2.2",
    "DELA_PORT=tcp://192.0.2.1:4800",
    "DELA_PORT_4800_TCP_ADDR=192.0.2.1",
    "DELA_SERVICE_HOST=192.0.2.1",
    "DELA_SERVICE_PORT=4800",
    "DELA_SERVICE_PORT_HTTP=4800",
];

#[test]
fn unknown_variables_are_named_in_a_warning_and_stop_nothing() {
    let mut cluster = Cluster::prepare_alone(Path::new(PROGRAM), sample::agencies(1)).unwrap();
    cluster.members[0].wrapper = ["env"].into_iter().chain(KUBERNETES).map(Into::into).collect();
    cluster.launch(0).unwrap();
    cluster.wait_for(0, "the node to answer", |_| true).unwrap();
    let node = &cluster.members[0];
    let names = KUBERNETES.map(|variable| variable.split_once('=').unwrap().0).join(", ");
    let warning = format!("ignoring environment variables that match no setting: {names}\n");
    let log = fs::read_to_string(node.log()).unwrap();
    assert!(log.contains(&warning), "{log}");

    let run = |arguments: &[&str]| {
        let known = ["DELA_AGENCY=Provby", "DELA_SITE={name=\"Provdata\"}", "DELA_TOKEN=secret"];
        let mut command = Command::new("env");
        command.arg("-i").args(KUBERNETES).args(known).arg(PROGRAM).args(arguments);
        let ended = command.output().unwrap();
        assert!(ended.status.success(), "{ended:?}");
        [ended.stdout, ended.stderr].map(|bytes| String::from_utf8(bytes).unwrap())
    };
    let [settings, said] = run(&["node", "--", "--data", node.data.to_str().unwrap(), "config"]);
    assert!(
        settings.contains("agency = \"Provby\"") && settings.contains("Provdata"),
        "{settings}"
    );
    assert_eq!(said, format!("warning: {warning}"));
    run(&["client", "--", "--node", &node.http, "status", "--check"]);
}

#[test]
fn a_failed_reload_is_reported_until_one_succeeds() {
    let mut cluster = Cluster::prepare_alone(Path::new(PROGRAM), sample::agencies(1)).unwrap();
    cluster.launch(0).unwrap();
    cluster.wait_for(0, "the node to answer", |_| true).unwrap();
    let node = &cluster.members[0];
    let client = node.client.clone();
    let process = node.process_id().unwrap().to_string();
    let file = node.data.join(dela_node::config::FILE_NAME);
    let good = fs::read_to_string(&file).unwrap();
    // The misspelt key `htp` makes the first reload fail.
    for (settings, state) in
        [(format!("{good}htp = 1\n"), HealthState::Warning), (good, HealthState::Good)]
    {
        fs::write(&file, settings).unwrap();
        assert!(Command::new("kill").args(["-HUP", &process]).status().unwrap().success());
        let is_reported = || {
            let parts = client.health("en").map_or_default(|report| report.value.parts);
            parts.iter().any(|one| {
                let has_failed = one.message.contains("reload of the settings failed");
                (one.part, one.state, has_failed)
                    == (HealthPart::Service, state, state == HealthState::Warning)
            })
        };
        cluster.wait_for(0, "the outcome of the reload", |_| is_reported()).unwrap();
    }
}

#[test]
fn the_template_unit_has_every_restriction_of_the_plain_unit() {
    // Lines with these keys differ between the two units on purpose.
    let own = ["Description", "Documentation", "RequiresMountsFor", "ExecStart", "User", "State"];
    let template: Vec<&str> = include_str!("../../packaging/dela@.service").lines().collect();
    let missing: Vec<&str> = include_str!("../../packaging/dela.service")
        .lines()
        .filter(|line| !line.starts_with('#') && !own.iter().any(|key| line.starts_with(key)))
        .filter(|line| !template.contains(line))
        .collect();
    assert!(missing.is_empty(), "add these lines to dela@.service: {missing:#?}");
}
