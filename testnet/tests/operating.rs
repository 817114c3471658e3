//! Running a node under a container platform or service manager: unrelated environment variables,
//! configuration reloads, and the packaged systemd units.

use std::fs;
use std::process::Command;

use dela_protocol::api::{HealthPart, HealthState};

use crate::nodes::{Node, prepare_single_node, start_single_node};
use crate::outcome::{Outcome, PROGRAM, assert_contains, assert_contains_all, run};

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

/// Runs `dela-testnet` with only the variables of Kubernetes and these.
fn run_in_kubernetes(variables: &[&str], arguments: &[&str]) -> Outcome {
    run(Command::new("env").arg("-i").args(KUBERNETES).args(variables).arg(PROGRAM).args(arguments))
}

#[test]
fn unknown_variables_are_named_in_a_warning_and_stop_nothing() {
    let names = KUBERNETES.map(|variable| variable.split_once('=').unwrap().0).join(", ");
    let warning = format!("ignoring environment variables that match no setting: {names}\n");
    let known = ["DELA_AGENCY=Provby", "DELA_SITE={name=\"Provdata\"}", "DELA_TOKEN=secret"];
    let node = prepare_single_node();

    node.set_environment(&KUBERNETES);
    node.start();
    assert_contains(&node.log(), &warning);

    let print_settings = ["node", "--", "--data", node.data.to_str().unwrap(), "config"];
    let settings = run_in_kubernetes(&known, &print_settings).expect_success();
    assert_contains_all(&settings.stdout, &["agency = \"Provby\"", "Provdata"]);
    assert_eq!(settings.stderr, format!("warning: {warning}"));

    let check_status = ["client", "--", "--node", &node.url, "status", "--check"];
    run_in_kubernetes(&known, &check_status).expect_success();
}

#[test]
fn a_failed_reload_is_reported_until_one_succeeds() {
    let node = start_single_node();
    let settings_file = node.data.join(dela_node::config::FILE_NAME);
    let valid_settings = fs::read_to_string(&settings_file).unwrap();
    let failure = "reload of the settings failed";

    fs::write(&settings_file, format!("{valid_settings}htp = 1\n")).unwrap();
    send_reload_signal(&node);
    wait_for_service_health(&node, HealthState::Warning, |message| message.contains(failure));

    fs::write(&settings_file, valid_settings).unwrap();
    send_reload_signal(&node);
    wait_for_service_health(&node, HealthState::Good, |message| !message.contains(failure));
}

fn send_reload_signal(node: &Node) {
    let process = node.member().process_id().expect("the node runs").to_string();
    run(Command::new("kill").args(["-HUP", &process])).expect_success();
}

fn wait_for_service_health(node: &Node, state: HealthState, has_message: impl Fn(&str) -> bool) {
    node.wait_until("the outcome of the reload", || {
        let parts = node.client.health("en").map_or_default(|report| report.value.parts);
        let mut service = parts.iter().filter(|health| health.part == HealthPart::Service);
        service.any(|health| health.state == state && has_message(&health.message))
    });
}

#[test]
fn the_template_unit_has_every_restriction_of_the_plain_unit() {
    let plain_unit = include_str!("../../packaging/dela.service");
    let template: Vec<&str> = include_str!("../../packaging/dela@.service").lines().collect();
    let keys_that_may_differ =
        ["Description", "Documentation", "RequiresMountsFor", "ExecStart", "User", "State"];

    let missing: Vec<&str> = plain_unit
        .lines()
        .filter(|line| !line.starts_with('#'))
        .filter(|line| !keys_that_may_differ.iter().any(|key| line.starts_with(key)))
        .filter(|line| !template.contains(line))
        .collect();

    assert!(missing.is_empty(), "add these lines to dela@.service: {missing:#?}");
}
