//! Output that scripts rely on: stdout and stderr, JSON, and exit codes.

use std::fs;
use std::io::Read as _;
use std::process::{Command, Stdio};

use dela_protocol::api::{NodeState, Status, Trouble, TroubleKind};

use crate::node::{
    CannedResponse, FakeNode, ID, RECORD, RunResult, TOKEN, TURTLE, closed_port_url, dela, status,
    temporary_file,
};

#[test]
fn json_output_keeps_fields_from_later_versions() {
    let usual = FakeNode::start().dela(&["peers", "--json"]).expect_success();
    // The trailing zero would be lost if the client parsed the number and wrote it again.
    let with_new_field = usual.trim_end().replacen('{', r#"{"added":1.50,"#, 1);
    let body = with_new_field.clone();
    let later_node =
        FakeNode::answering(move |_| CannedResponse::new(200, "application/json", body.clone()));

    let stdout = later_node.dela(&["peers", "--json"]).expect_success();

    assert_eq!(stdout, format!("{with_new_field}\n"));
}

#[test]
fn a_result_from_a_node_that_lacks_records_has_a_warning_only_on_stderr() {
    let missing = format!("{}=suspended, *=catching-up", "ab".repeat(32));
    let incomplete_node = FakeNode::answering(move |request| {
        crate::node::answer(request).with("x-records-missing", &missing)
    });
    let search = ["search", "luft", "--json"];

    let incomplete = incomplete_node.dela(&search);
    let complete = FakeNode::start().dela(&search);

    assert_eq!(
        incomplete.stderr,
        "warning: the result may be incomplete, because the node lacks records from abababab \
         (suspended), some agencies (catching-up)\n"
    );
    assert_eq!(incomplete.expect_success(), complete.expect_success());
}

#[test]
fn piped_json_escapes_terminal_control_characters() {
    // JSON allows these unescaped: a control sequence introducer, a right-to-left override and DEL.
    let text = "Å\u{9b}31m\u{202e}\u{7f}";
    let escaped = r#""Å\u009b31m\u202e\u007f""#;
    let node = FakeNode::answering(move |request| {
        if request.line.contains("/rows") {
            let row = format!("{{\"a\":\"{text}\"}}\n");
            return CannedResponse::new(200, "application/x-ndjson", row);
        }
        CannedResponse::json(&Status { agency_name: text.to_owned(), ..status() })
    });

    let status = node.dela(&["status", "--json"]).expect_success();
    let rows = node.dela(&["rows", ID, "--jsonl"]).expect_success();

    assert!(status.contains(escaped), "{status}");
    assert!(rows.contains(escaped), "{rows}");
}

const TWO_LINE_REASON: Option<&str> = Some("first:\nsecond");

/// Returns a status. An alert has the message "the alert".
fn status_with(state: NodeState, reason: Option<&str>, alert: Option<TroubleKind>) -> Status {
    let trouble = |kind| Trouble {
        kind,
        message: "the alert".to_owned(),
        hint: "the fix".to_owned(),
        since: status().started_at,
    };
    let troubles = alert.map(trouble).into_iter().collect();
    Status { state, reason: reason.map(str::to_owned), troubles, ..status() }
}

/// Runs `dela status --check` against a node with this status. Asserts that `--json` gives the same
/// exit code and the node's own JSON, and that the command succeeds without `--check`.
fn check_status(status: Status) -> RunResult {
    let json = serde_json::to_string(&status).unwrap();
    let node = FakeNode::answering(move |_| CannedResponse::json(&status));
    node.dela(&["status"]).assert_exit_code(0);

    let result = node.dela(&["status", "--check"]);
    let as_json = node.dela(&["status", "--check", "--json"]);
    as_json.assert_exit_code(result.code);
    assert_eq!(as_json.stdout.trim_end(), json);
    result
}

#[test]
fn the_status_check_passes_for_a_node_that_is_ready() {
    use NodeState::{CatchingUp, Confirming, Ready};
    for (state, reason, alert, expected) in [
        (Ready, None, None, "ready"),
        (Ready, None, Some(TroubleKind::Clock), "ready"),
        (CatchingUp, None, None, "ready (catching up)"),
        (Confirming, TWO_LINE_REASON, Some(TroubleKind::Agencies), "ready (confirming)"),
    ] {
        let result = check_status(status_with(state, reason, alert));

        result.assert_exit_code(0);
        assert_eq!(result.stdout, format!("the node is {expected}\n"));
        assert_eq!(result.stderr, "");
    }
}

#[test]
fn the_status_check_fails_in_one_line_for_a_node_that_is_not_ready() {
    use NodeState::{CatchingUp, Confirming, Impaired, Recovering};
    let reason = Some("first:\nsecond");
    let disk_alert = Some(TroubleKind::Disk);
    for (state, reason, alert, expected) in [
        (CatchingUp, reason, None, "not ready (catching up): first: second"),
        (Confirming, reason, disk_alert, "not ready (confirming): the alert"),
        (Recovering, reason, None, "not ready (recovering): first: second"),
        (Impaired, reason, disk_alert, "not ready (impaired): first: second"),
        (Impaired, None, None, "not ready (impaired): run `dela doctor`"),
    ] {
        let result = check_status(status_with(state, reason, alert));

        result.assert_exit_code(1);
        assert_eq!(result.stdout, "");
        assert_eq!(result.stderr, format!("error: the node is {expected}\n"));
    }
}

#[test]
fn a_check_reports_a_missing_node_in_one_line() {
    let proxy =
        FakeNode::answering(|_| CannedResponse::new(502, "text/html", "<p>Bad Gateway</p>"));

    let result = proxy.dela(&["status", "--check"]);

    result.assert_exit_code(3);
    result.assert_stderr_contains("502");
    assert_eq!(result.stderr.lines().count(), 1, "{result:?}");
}

#[test]
fn reading_and_writing_subcommands_print_a_json_object() {
    let node = FakeNode::start();
    let (_folder, file) = temporary_file("a.ttl", "<#d> a <#x> .");
    let commands: &[&[&str]] = &[
        &["status"],
        &["search"],
        &["search", "--facets"],
        &["search", "--all"],
        &["show", ID],
        &["show", ID, "--proof"],
        &["export", ID, "--proof"],
        &["import", &file, "--token", TOKEN],
        &["publish", &file, "--token", TOKEN],
        &["withdraw", ID, "--reason", "x", "--token", TOKEN],
        &["agencies"],
        &["agencies", "sjöviks"],
        &["peers"],
        &["peers", "--all"],
    ];

    for command in commands {
        let json = node.dela(&[*command, &["--json"]].concat()).expect_json();
        assert!(json.is_object(), "{command:?}");
    }
}

#[test]
fn watch_prints_one_line_of_json_for_each_event() {
    let arguments = ["watch", "--since", "40", "--limit", "2", "--json"];

    let stdout = FakeNode::start().dela(&arguments).expect_success();

    assert_eq!(stdout.lines().count(), 2);
    for line in stdout.lines() {
        serde_json::from_str::<serde_json::Value>(line).unwrap();
    }
}

#[test]
fn a_file_is_checked_without_a_node() {
    let bare_dataset = "<https://data.example.org/d> a <http://www.w3.org/ns/dcat#Dataset> .";
    let (_folder, file) = temporary_file("a.ttl", bare_dataset);

    let result = dela(&["--node", &closed_port_url(), "check", &file, "--json"], &[]);

    result.assert_exit_code(1);
    let report: dela_protocol::api::CheckReport = serde_json::from_str(&result.stdout).unwrap();
    assert_eq!(report.datasets, 1);
    assert_eq!(report.findings[0].line, Some(1));
}

/// Checks a file, and asserts that the output does not repeat a personal identity number in it.
fn check_file(name: &str, content: &[u8]) -> RunResult {
    let (_folder, file) = temporary_file(name, content);
    let result = dela(&["check", &file], &[]);
    assert!(!result.stdout.contains("1212"), "{result:?}");
    assert!(!result.stderr.contains("1212"), "{result:?}");
    result
}

#[test]
fn a_file_without_a_table_gets_a_privacy_check() {
    for (name, content, exit_code, message) in [
        ("case.xml", &b"<case>19121212-1212</case>"[..], 1, "1 personal identity number,"),
        // This is an organisation number, which has the same shape but is not personal.
        ("case.md", b"Case 556036-0793", 0, "0 rows in 1 column"),
        ("case.pdf", b"%PDF-1.7", 0, "no table"),
        ("map.png", b"\x89PNG\r\n", 0, "cannot be checked"),
        ("beslut_121212-1212.pdf", b"%PDF-1.7", 1, "The name of the file"),
        ("cut.zip", b"PK\x03\x04", 1, "could not be fully checked"),
    ] {
        let result = check_file(name, content);

        result.assert_stdout_contains(message);
        result.assert_exit_code(exit_code);
    }
}

#[test]
fn a_personal_identity_number_in_a_catalogue_is_a_finding() {
    let dataset = b"<urn:x:d> a <http://www.w3.org/ns/dcat#Dataset>; <urn:x:p> '121212-1212' .";

    check_file("a.ttl", dataset).assert_stdout_contains("[personal-identity-number]");
}

#[test]
fn broken_rdf_xml_is_still_checked_as_a_catalogue() {
    let result = check_file("catalogue.xml", b"<rdf:RDF xmlns:dcat='http://www.w3.org/ns/dcat#'><");

    result.assert_exit_code(1);
    assert_eq!(result.stdout, "");
}

#[test]
fn other_xml_fails_the_check_because_it_may_be_a_saved_error_page() {
    let result = check_file("case.xml", b"<case>556036-0793</case>");

    result.assert_exit_code(1);
    result.assert_stderr_contains("privacy check found nothing");
}

#[test]
fn data_goes_to_stdout_and_messages_to_stderr() {
    let result = FakeNode::start().dela(&["search"]);

    assert!(result.stdout.starts_with("ID "), "{result:?}");
    result.assert_stderr_contains("2 found");
    result.assert_stderr_contains("hint: ");
}

#[test]
fn quiet_suppresses_messages() {
    assert_eq!(FakeNode::start().dela(&["search", "--quiet"]).stderr, "");
}

#[test]
fn control_characters_in_a_title_are_replaced_even_when_colour_is_on() {
    let bold = "\u{1b}[1m";

    // For "evil", the mock node returns a title with a colour code and a right-to-left override.
    let stdout = FakeNode::start().dela(&["search", "evil", "--color", "always"]).expect_success();

    assert!(stdout.contains(bold), "{stdout}");
    assert!(stdout.contains("Evil \u{fffd}[31m\u{fffd}title"), "{stdout}");
}

#[test]
fn titles_are_in_the_language_of_the_locale() {
    let node = FakeNode::start();
    let arguments = ["--node", &node.url, "search"];
    assert!(dela(&arguments, &[]).expect_success().contains("Bathing"));
    let swedish = [("LANG", std::path::Path::new("sv_SE.UTF-8"))];
    assert!(dela(&arguments, &swedish).expect_success().contains("Badvatten"));
}

#[test]
fn all_pages_are_joined() {
    // For the query "paged", the mock node returns two pages with one dataset each.
    let node = FakeNode::start();

    let json = node.dela(&["search", "paged", "--all", "--json"]).expect_json();

    assert_eq!(json["datasets"].as_array().unwrap().len(), 2);
    assert_eq!(json.get("next"), None);
    let expected_requests = [
        "GET /api/v1/datasets?q=paged&limit=100",
        "GET /api/v1/datasets?q=paged&limit=100&after=c2",
    ];
    assert_eq!(node.request_lines(), expected_requests);
}

#[test]
fn filters_go_to_the_node_as_the_api_names_them() {
    let node = FakeNode::start();
    let id_of_fjallboda = "02".repeat(32);

    node.dela_line(
        "search bad vatten --agency fjällboda --theme ENVI --theme TRAN --licence CC0-1.0 \
         --format CSV --kind data-service --sort modified --limit 7",
    )
    .expect_success();

    let expected = format!(
        "GET /api/v1/datasets?q=bad%20vatten&agency={id_of_fjallboda}&theme=ENVI&theme=TRAN\
         &licence=CC0-1.0&format=CSV&kind=data_service&sort=modified&limit=7"
    );
    assert_eq!(node.last_request().line, expected);
}

#[test]
fn flags_become_a_dataset_of_the_api() {
    let node = FakeNode::start();

    node.dela_line(
        "publish --token TOKEN --title Badvatten@sv --description Prover --licence CC0-1.0 \
         --distribution https://data.example.org/api --download https://data.example.org/1.csv,CSV",
    )
    .expect_success();

    let request = node.first_request_to("POST ");
    assert_eq!(request.headers["content-type"], "application/json");
    let dataset: dela_protocol::api::NewDataset = serde_json::from_slice(&request.body).unwrap();
    assert_eq!(dataset.title[0].language.as_deref(), Some("sv"));
    assert_eq!(dataset.description[0].language, None);
    assert_eq!(dataset.distribution.len(), 2);
    assert_eq!(dataset.distribution[1].format.as_deref(), Some("CSV"));
}

#[test]
fn a_source_is_added_as_strict() {
    let node = FakeNode::start();
    let url = "https://data.example.org/1/dcat.rdf";

    node.dela_with_token(&["sources", "add", url, "--strict"]).expect_success();

    assert_eq!(node.last_body(), format!(r#"{{"address":"{url}","strict":true}}"#));
}

#[test]
fn a_source_is_made_strict_or_lenient() {
    let node = FakeNode::start();
    for (flag, body) in [("--strict", r#"{"strict":true}"#), ("--lenient", r#"{"strict":false}"#)] {
        node.dela_with_token(&["sources", "set", "5ac2f1d0", flag]).expect_success();

        assert_eq!(node.last_body(), body);
    }
}

#[test]
fn an_export_to_stdout_is_the_exact_bytes() {
    let node = FakeNode::start();

    assert_eq!(node.dela(&["export", ID, "--signed"]).bytes, RECORD);
    assert_eq!(node.dela(&["export", "3fa4b21c"]).expect_success(), TURTLE);
    assert_eq!(node.dela(&["show", "3fa4b21c", "--rdf"]).expect_success(), TURTLE);
}

#[test]
fn an_export_to_a_file_is_the_exact_bytes() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("record.cose");

    FakeNode::start()
        .dela(&["export", ID, "--signed", "-o", file.to_str().unwrap()])
        .expect_success();

    assert_eq!(fs::read(&file).unwrap(), RECORD);
    assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1, "nothing is left beside it");
}

#[test]
fn an_export_without_a_dataset_is_the_catalogue_of_the_nodes_own_agency() {
    let node = FakeNode::start();
    let own_agency = "01".repeat(32);

    let stdout = node.dela(&["export"]).expect_success();

    assert_eq!(stdout, TURTLE);
    let expected = format!("GET /api/v1/agencies/{own_agency}/catalogue?format=turtle");
    assert_eq!(node.last_request().line, expected);
}

#[test]
fn a_large_file_is_sent_completely_from_stdin() {
    let node = FakeNode::start();
    let turtle = format!("# {}\n<#d> a <#x> .\n", "x".repeat(3 * 1024 * 1024));
    let (_folder, file) = temporary_file("long", &turtle);

    let output = Command::new(env!("CARGO_BIN_EXE_dela"))
        .args(["--node", &node.url, "import", "-", "--format", "turtle", "--token", TOKEN])
        .env_clear()
        .stdin(fs::File::open(file).unwrap())
        .output()
        .unwrap();

    assert!(output.status.success(), "{output:?}");
    let request = node.first_request_to("POST ");
    assert_eq!(request.line, "POST /api/v1/imports?format=turtle");
    assert_eq!(request.body.len(), turtle.len());
}

fn node_with_catalogue(turtle: String) -> FakeNode {
    FakeNode::answering(move |request| {
        if request.line.contains("/catalogue") {
            return CannedResponse::new(200, "text/turtle", turtle.clone());
        }
        crate::node::answer(request)
    })
}

#[test]
fn a_closed_pipe_is_success() {
    let larger_than_a_pipe_buffer = "<urn:a> <urn:b> <urn:c> .\n".repeat(200_000);
    let node = node_with_catalogue(larger_than_a_pipe_buffer);
    let mut export = Command::new(env!("CARGO_BIN_EXE_dela"))
        .args(["--node", &node.url, "export"])
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();

    // Read a little and close the pipe, as `head` does.
    let mut pipe = export.stdout.take().unwrap();
    pipe.read_exact(&mut [0; 10]).unwrap();
    drop(pipe);

    let result = RunResult::from(export.wait_with_output().unwrap());
    result.assert_exit_code(0);
    assert_eq!(result.stderr, "");
}
