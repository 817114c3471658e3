//! Invalid input to each command produces an exit code, an error message and a hint.

use std::io::Write as _;
use std::net::TcpListener;
use std::path::Path;
use std::{fs, thread};

use crate::node::{
    self, CannedResponse, FakeNode, ID, RunResult, TOKEN, closed_port_url, dela, temporary_file,
};

/// Asserts the exit code, that the error contains `message`, and that there is a hint.
#[track_caller]
fn assert_error(result: &RunResult, code: i32, message: &str) {
    assert_eq!(result.code, code, "{result:?}");
    assert!(result.stderr.contains("error: "), "{}", result.stderr);
    assert!(result.stderr.contains(message), "expected {message:?} in:\n{}", result.stderr);
    assert!(result.stderr.contains("\nhint: "), "{}", result.stderr);
    assert!(!result.stderr.contains("panicked"), "{}", result.stderr);
}

/// Invalid arguments, each with a part of the error message.
const INVALID_COMMAND_LINES: &[(&[&str], &str)] = &[
    (&["serch"], "unrecognized subcommand 'serch'"),
    (&["status", "now"], "unexpected argument 'now'"),
    (&["search", "--limit", "0"], "a number of at least 1"),
    (&["search", "--limit", "many"], "a number of at least 1"),
    (&["search", "--all", "--limit", "5"], "cannot be used with"),
    (&["search", "--kind", "map"], "invalid value 'map'"),
    (&["search", "--sort", "size"], "invalid value 'size'"),
    (&["show"], "required arguments were not provided"),
    (&["show", ""], "expected a dataset's id"),
    (&["show", "https://"], "expected a dataset's id"),
    (&["show", ID, "--rdf", "csv"], "invalid value 'csv'"),
    (&["show", ID, "--rdf", "--json"], "cannot be used with"),
    (&["rows"], "required arguments were not provided"),
    (&["rows", ID, "--where", "kommun"], "a column, an operator and a value"),
    (&["rows", ID, "--csv", "--jsonl"], "cannot be used with"),
    (&["rows", ID, "--limit", "0"], "invalid value '0'"),
    (&["check"], "required arguments were not provided"),
    (&["check", "x.ttl", "--format", "csv"], "invalid value 'csv'"),
    (&["check", "x.ttl", "--base", "here"], "an absolute IRI"),
    (&["check", "ftp://data.example.org/x.ttl"], "the ftp scheme is not supported"),
    (&["import"], "required arguments were not provided"),
    (&["import", "a.ttl", "b.ttl"], "unexpected argument 'b.ttl'"),
    (&["import", "x.ttl", "--base", "here"], "an absolute IRI"),
    (&["import", "x.ttl", "--token", "a", "--data", "b"], "cannot be used with"),
    (&["publish"], "at least a title and a description"),
    (&["publish", "--title", "T@sv"], "at least a title and a description"),
    (&["publish", "--title", ""], "the text is empty"),
    (&["publish", "--distribution", "a.csv"], "an http or https URL"),
    (&["publish", "--download", "a.csv"], "an http or https URL"),
    (&["publish", "--landing-page", "www"], "an http or https URL"),
    (&["publish", "--contact-email", "me"], "an e-mail address"),
    (&["publish", "--iri", "d1"], "an absolute IRI"),
    (&["publish", "x.ttl", "--title", "T"], "cannot be used with"),
    (&["publish", "--format", "turtle"], "required arguments were not provided"),
    (&["withdraw", ID], "--reason <TEXT>"),
    (&["withdraw", ID, "--reason", " "], "the reason is empty"),
    (&["withdraw", "", "--reason", "x"], "expected a dataset's id"),
    (&["export", ""], "expected a dataset's id"),
    (&["export", "--signed"], "required arguments were not provided"),
    (&["export", "--proof"], "required arguments were not provided"),
    (&["export", ID, "--signed", "--format", "turtle"], "cannot be used with"),
    (&["export", ID, "--agency", "a"], "cannot be used with"),
    (&["export", ID, "--json"], "--json does not apply"),
    (&["export", "--format", "pdf"], "invalid value 'pdf'"),
    (&["agencies", "a", "b"], "unexpected argument 'b'"),
    (&["peers", "x"], "unexpected argument 'x'"),
    (&["sources", "x"], "unrecognized subcommand 'x'"),
    (&["sources", "add"], "required arguments were not provided"),
    (&["sources", "add", "https://a.example/", "--every", "6"], "30m, 6h or 7d"),
    (&["sources", "add", "https://a.example/", "--grace", "30m"], "0h, 72h or 14d"),
    (&["sources", "set", "5ac2f1d0", "--pause", "--resume"], "cannot be used with"),
    (&["sources", "set", "5ac2f1d0", "--token", "t"], "no setting to change"),
    (&["watch", "--since", "yesterday"], "invalid value 'yesterday'"),
    (&["watch", "--limit", "0"], "invalid value '0'"),
    (&["completions"], "required arguments were not provided"),
    (&["completions", "cmd"], "invalid value 'cmd'"),
    (&["status", "--node", "ftp://127.0.0.1"], "http or https, not ftp"),
    (&["status", "--node", ""], "the URL is empty"),
    (&["status", "--node", "http://127.0.0.1:port"], "is not a port"),
    (&["status", "--node", "http://bad host"], "is not a host name"),
    (&["status", "--color", "red"], "invalid value 'red'"),
];

#[test]
fn an_invalid_command_line_is_exit_code_2_for_every_subcommand() {
    let node = FakeNode::start();
    let environment = [("DELA_NODE", Path::new(&node.url))];

    for (arguments, message) in INVALID_COMMAND_LINES {
        let result = dela(arguments, &environment);

        assert_error(&result, 2, message);
        assert_eq!(result.stdout, "", "{arguments:?}");
    }
}

#[test]
fn a_node_url_without_a_host_in_the_environment_is_reported() {
    let result = dela(&["status"], &[("DELA_NODE", Path::new("http://:1"))]);
    assert_error(&result, 2, "has no host");
}

#[test]
fn a_search_without_results_is_an_error() {
    // The mock node finds nothing for the word "kattskott" or the filter value "nowhere".
    let node = FakeNode::start();

    for (arguments, message) in [
        (&["search", "kattskott"][..], "no results for \"kattskott\""),
        (&["search", "kattskott", "--theme", "ENVI"], "with these filters"),
        (&["search", "--theme", "nowhere"], "with these filters"),
        (&["rows", ID, "-w", "Kommun=Nowhere"], "no rows found"),
    ] {
        assert_error(&node.dela(arguments), 1, message);
    }
}

#[test]
fn an_unknown_or_ambiguous_agency_is_an_error() {
    // The mock node's agencies are Sjöviks kommun and Fjällboda kommun.
    let node = FakeNode::start();

    for (arguments, message) in [
        (&["search", "--agency", "Ingenstans"][..], "no agency matches \"Ingenstans\""),
        (&["search", "--agency", "kommun"], "\"kommun\" matches 2 agencies"),
        (&["agencies", "ffffffff"], "no agency matches"),
        (&["export", "--agency", "Ingenstans"], "no agency matches"),
    ] {
        assert_error(&node.dela(arguments), 1, message);
    }
}

#[test]
fn an_unknown_dataset_is_an_error() {
    let node = FakeNode::start();
    let unknown_id = "ffffffff";

    for arguments in [
        &["show", unknown_id][..],
        &["rows", unknown_id],
        &["export", unknown_id, "--signed"],
        &["withdraw", unknown_id, "--reason", "x", "--token", TOKEN],
    ] {
        assert_error(&node.dela(arguments), 1, "no dataset has that id");
    }
}

#[test]
fn an_iri_of_two_datasets_is_an_error() {
    // The mock node returns two datasets for an IRI that contains "twice".
    let result = FakeNode::start().dela(&["show", "https://data.example.org/twice"]);

    assert_error(&result, 1, "2 agencies describe");
}

#[test]
fn watching_from_a_forgotten_event_is_an_error() {
    // The mock node has no events before number 40.
    let result = FakeNode::start().dela(&["watch", "--since", "1"]);

    assert_error(&result, 1, "no longer known");
}

#[test]
fn an_empty_search_is_still_json() {
    let result = FakeNode::start().dela(&["search", "kattskott", "--json"]);

    result.assert_exit_code(1);
    assert_eq!(result.stdout.trim(), r#"{"total":0,"datasets":[],"facets":[]}"#);
}

#[test]
fn a_missing_or_empty_input_is_reported_by_every_command_that_reads_one() {
    let node = FakeNode::start();
    let (folder, empty) = temporary_file("empty.ttl", " \n");
    let folder = folder.path().to_str().unwrap();
    let absent = format!("{folder}/absent.ttl");

    for (input, message) in [
        (absent.as_str(), "there is no such file"),
        (folder, "is a folder"),
        (&empty, "is empty"),
        ("-", "stdin is empty"),
    ] {
        assert_error(&node.dela(&["check", input]), 1, message);
        assert_error(&node.dela_with_token(&["import", input]), 1, message);
        assert_error(&node.dela_with_token(&["publish", input]), 1, message);
    }
}

#[test]
fn a_syntax_error_that_the_node_finds_is_shown_with_file_and_line() {
    // The mock node rejects a file that contains "broken", at line 12.
    let (_folder, file) = temporary_file("broken.ttl", "broken");

    let result = FakeNode::start().dela_with_token(&["import", &file]);

    assert_error(&result, 1, &format!("  at {file}:12\n"));
    assert_error(&result, 1, "hint: end the statement with a dot");
}

#[test]
fn a_syntax_error_that_the_check_finds_has_a_hint() {
    let (_folder, file) = temporary_file("broken.ttl", "broken");

    assert_error(&FakeNode::start().dela(&["check", &file]), 1, "look for a missing full stop");
}

#[test]
fn an_import_that_shrinks_the_catalogue_needs_a_flag() {
    // For a file that contains "half", the mock node would withdraw 31 of 62 datasets.
    let (_folder, file) = temporary_file("half.ttl", "half");
    let node = FakeNode::start();

    let without_flag = node.dela_with_token(&["import", &file]);
    let with_flag = node.dela_with_token(&["import", &file, "--allow-shrink"]);

    assert_error(&without_flag, 1, "with `--allow-shrink`");
    with_flag.assert_exit_code(0);
}

#[test]
fn json_with_a_misspelt_field_is_not_a_dataset() {
    let (_folder, file) = temporary_file("dataset.json", r#"{"titel":[]}"#);

    let result = FakeNode::start().dela_with_token(&["publish", &file]);

    assert_error(&result, 1, "does not describe a dataset");
}

#[test]
fn an_output_in_a_missing_folder_is_reported() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("no/such/folder.ttl");
    let path = path.to_str().unwrap();

    assert_error(&FakeNode::start().dela(&["export", "-o", path]), 1, "cannot be written");
    assert_error(&dela(&["man", "-o", path], &[]), 1, "cannot be written to");
}

const PAGE_URL: &str = "https://data.example.org/page";

fn node_that_finds_a_web_page() -> FakeNode {
    FakeNode::answering(|request| {
        if request.line.contains("page") {
            let detail = format!("{PAGE_URL} is a web page, not RDF");
            return CannedResponse::problem(502, "bad-source", &detail, "look for a link to DCAT");
        }
        node::answer(request)
    })
}

#[test]
fn a_url_is_left_to_the_node_whose_error_is_shown() {
    let encoded_url = "https%3A%2F%2Fdata.example.org%2Fpage";
    for (command, endpoint) in [("check", "/api/v1/check"), ("import", "/api/v1/imports")] {
        let node = node_that_finds_a_web_page();

        let result = node.dela_with_token(&[command, PAGE_URL]);

        assert_error(&result, 1, "is a web page, not RDF");
        let request = node.first_request_to(&format!("POST {endpoint}?address={encoded_url}"));
        assert!(request.body.is_empty());
        assert_eq!(request.headers["authorization"], format!("Bearer {TOKEN}"));
    }
}

#[test]
fn flags_for_files_are_refused_with_a_url() {
    let node = node_that_finds_a_web_page();
    for command in ["check", "import"] {
        let with_format = node.dela_with_token(&[command, PAGE_URL, "--format", "turtle"]);
        let with_base =
            node.dela_with_token(&[command, PAGE_URL, "--base", "https://data.example.org/"]);

        assert_error(&with_format, 2, "--format applies only to files");
        assert_error(&with_base, 2, "--base applies only to files");
    }
}

#[test]
fn an_ftp_url_is_refused() {
    let node = FakeNode::start();
    for command in ["check", "import"] {
        let result = node.dela_with_token(&[command, "ftp://data.example.org/a"]);

        assert_error(&result, 2, "the ftp scheme is not supported");
    }
}

#[test]
fn publish_refuses_a_url() {
    let result = FakeNode::start().dela_with_token(&["publish", PAGE_URL]);

    assert_error(&result, 2, "this command needs a file");
}

#[test]
fn a_truncated_export_fails_without_leaving_a_file() {
    let node = FakeNode::answering(|request| {
        if request.line.contains("/catalogue") {
            return CannedResponse::new(200, "text/turtle", "<urn:a> ").broken_off();
        }
        node::answer(request)
    });
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("catalogue.ttl");

    let to_stdout = node.dela(&["export"]);
    let to_file = node.dela(&["export", "-o", file.to_str().unwrap()]);

    assert_error(&to_stdout, 3, "was interrupted");
    assert_error(&to_file, 3, "was interrupted");
    assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 0);
}

#[test]
fn an_unreachable_node_is_exit_code_3_for_every_subcommand() {
    let url = closed_port_url();
    let (_folder, file) = temporary_file("a.ttl", "<#d> a <#x> .");
    let commands: &[&[&str]] = &[
        &["status"],
        &["search", "x"],
        &["search", "--agency", "x"],
        &["show", ID],
        &["show", "https://data.example.org/d/1"],
        &["import", &file],
        &["publish", &file],
        &["publish", "--title", "T", "--description", "D"],
        &["withdraw", ID, "--reason", "x"],
        &["export"],
        &["agencies"],
        &["peers"],
        &["sources"],
        &["sources", "run", "5ac2f1d0"],
        &["watch"],
    ];

    for command in commands {
        let result = dela(&[&["--node", &url], *command].concat(), &[]);

        assert_error(&result, 3, &format!("cannot reach a node at {url}: connection refused"));
        result.assert_stderr_contains("start a node with `delad`");
    }
}

#[test]
fn a_web_server_is_not_taken_for_a_node() {
    let server = FakeNode::answering(|_| CannedResponse::new(200, "text/html", "<!doctype html>"));

    assert_error(
        &server.dela(&["status"]),
        3,
        "is not a Dela node: it returned 200 OK with a web page",
    );
    assert_error(&server.dela(&["export"]), 3, "is not a Dela node");
    assert_error(&server.dela(&["watch"]), 3, "is not a Dela node");
}

#[test]
fn an_error_from_another_api_is_reported_by_its_status() {
    let server = FakeNode::answering(|_| CannedResponse::new(404, "application/json", "{}"));

    assert_error(&server.dela(&["status"]), 3, "it returned 404 Not Found with application/json");
}

#[test]
fn json_of_the_wrong_shape_is_reported() {
    let server = FakeNode::answering(|_| CannedResponse::json(&[1]));

    assert_error(&server.dela(&["status"]), 1, "cannot parse: invalid type");
}

#[test]
fn a_mail_server_is_not_taken_for_a_node() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let mail_server = thread::spawn(move || {
        let (mut stream, _) = listener.accept().unwrap();
        stream.write_all(b"220 mail.example.org ESMTP\r\n\r\n").unwrap();
    });

    let result = dela(&["status", "--node", &address], &[]);

    assert_error(&result, 3, "it does not speak HTTP");
    mail_server.join().unwrap();
}

#[test]
fn a_script_can_get_an_error_as_json() {
    let node =
        FakeNode::answering(|_| CannedResponse::problem(409, "held", "it is held", "review it"));

    for (arguments, exit_code, problem_type) in [
        (&["--json-errors", "status"][..], 1, "/problems/held"),
        (&["--json-errors", "get", "5d2f9a1c", "--edition", "abc"], 2, "/problems/usage"),
    ] {
        let result = node.dela(arguments);

        result.assert_exit_code(exit_code);
        let problem: serde_json::Value = serde_json::from_str(&result.stderr).unwrap();
        assert_eq!(problem["type"], problem_type);
    }
}
