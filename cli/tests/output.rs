//! Output that scripts rely on: stdout and stderr, JSON, and exit codes.

use std::fs;
use std::io::Read as _;
use std::process::{Command, Stdio};

use dela_protocol::api::{NodeState, Status, Trouble, TroubleKind};

use crate::node::{CannedResponse, FakeNode, ID, RECORD, TOKEN, TURTLE, dela, status};

#[test]
fn json_output_keeps_fields_from_later_versions() {
    let plain = FakeNode::start().dela(&["peers", "--json"]).done();
    // The trailing zero would be lost if the client parsed the number and wrote it again.
    let later = plain.trim_end().replacen('{', r#"{"added":1.50,"#, 1);
    let body = later.clone();
    let node =
        FakeNode::answering(move |_| CannedResponse::new(200, "application/json", body.clone()));
    assert_eq!(node.dela(&["peers", "--json"]).done(), format!("{later}\n"));
}

#[test]
fn a_result_from_a_node_that_lacks_records_has_a_warning_on_stderr() {
    let node = FakeNode::answering(|request| {
        let missing = format!("{}=suspended, *=catching-up", "ab".repeat(32));
        crate::node::answer(request).with("x-records-missing", &missing)
    });
    let result = node.dela(&["search", "luft", "--json"]);
    assert_eq!(
        result.stderr,
        "warning: the result may be incomplete, because the node lacks records from abababab \
         (suspended), some agencies (catching-up)\n"
    );
    assert_eq!(result.done(), FakeNode::start().dela(&["search", "luft", "--json"]).done());
}

#[test]
fn piped_json_escapes_terminal_control_characters() {
    // JSON allows these unescaped: a control sequence introducer, a right-to-left override and DEL.
    let name = "Å\u{9b}31m\u{202e}\u{7f}";
    let node = FakeNode::answering(move |request| {
        if request.line.contains("/rows") {
            return CannedResponse::new(
                200,
                "application/x-ndjson",
                format!("{{\"a\":\"{name}\"}}\n"),
            );
        }
        CannedResponse::json(&Status { agency_name: name.to_owned(), ..status() })
    });
    for verb in [&["status", "--json"][..], &["rows", ID, "--jsonl"]] {
        let json = node.dela(verb).done();
        assert!(json.contains(r#""Å\u009b31m\u202e\u007f""#), "{json}");
    }
}

#[test]
fn only_a_check_fails_on_a_node_that_is_not_ready() {
    use NodeState::{CatchingUp, Confirming, Impaired, Ready, Recovering};
    use TroubleKind::{Agencies, Clock, Disk};
    let why = Some("first:\nsecond");
    for (state, reason, alert, code, line) in [
        (Ready, None, None, 0, "ready"),
        (Ready, None, Some(Clock), 0, "ready"),
        (CatchingUp, None, None, 0, "ready (catching up)"),
        (CatchingUp, why, None, 1, "not ready (catching up): first: second"),
        (Confirming, why, Some(Agencies), 0, "ready (confirming)"),
        (Confirming, why, Some(Disk), 1, "not ready (confirming): the alert"),
        (Recovering, why, None, 1, "not ready (recovering): first: second"),
        (Impaired, why, Some(Disk), 1, "not ready (impaired): first: second"),
        (Impaired, None, None, 1, "not ready (impaired): run `dela doctor`"),
    ] {
        let trouble = |kind| Trouble {
            kind,
            message: "the alert".to_owned(),
            hint: "the fix".to_owned(),
            since: status().started_at,
        };
        let troubles = alert.map(trouble).into_iter().collect();
        let body = Status { state, reason: reason.map(str::to_owned), troubles, ..status() };
        let json = serde_json::to_string(&body).unwrap();
        let node = FakeNode::answering(move |_| CannedResponse::json(&body));
        assert_eq!(node.dela(&["status"]).code, 0, "{line}");

        let ended = node.dela(&["status", "--check"]);
        let expected = match code {
            0 => (0, format!("the node is {line}\n"), String::new()),
            _ => (1, String::new(), format!("error: the node is {line}\n")),
        };
        assert_eq!((ended.code, ended.stdout, ended.stderr), expected);
        let ended = node.dela(&["status", "--check", "--json"]);
        assert_eq!((ended.code, ended.stdout.trim_end()), (code, json.as_str()));
    }
}

#[test]
fn a_check_reports_a_missing_node_in_one_line() {
    let proxy =
        FakeNode::answering(|_| CannedResponse::new(502, "text/html", "<p>Bad Gateway</p>"));
    let ended = proxy.dela(&["status", "--check"]);
    assert_eq!((ended.code, ended.stderr.lines().count()), (3, 1), "{ended:?}");
    assert!(ended.stderr.contains("502"), "{ended:?}");
}

#[test]
fn reading_and_writing_subcommands_print_json() {
    let node = FakeNode::start();
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("a.ttl");
    fs::write(&file, "<#d> a <#x> .").unwrap();
    let file = file.to_str().unwrap();

    let verbs: &[&[&str]] = &[
        &["status"],
        &["search"],
        &["search", "--facets"],
        &["search", "--all"],
        &["show", ID],
        &["show", ID, "--proof"],
        &["export", ID, "--proof"],
        &["import", file, "--token", TOKEN],
        &["publish", file, "--token", TOKEN],
        &["withdraw", ID, "--reason", "x", "--token", TOKEN],
        &["agencies"],
        &["agencies", "sjöviks"],
        &["peers"],
        &["peers", "--all"],
    ];

    for verb in verbs {
        let written = node.dela(&[*verb, &["--json"]].concat()).done();
        let value: serde_json::Value = serde_json::from_str(&written).expect(&written);
        assert!(value.is_object(), "{verb:?}");
    }

    let lines = node.dela(&["watch", "--since", "40", "--limit", "2", "--json"]).done();
    assert_eq!(lines.lines().count(), 2);
    for line in lines.lines() {
        serde_json::from_str::<serde_json::Value>(line).unwrap();
    }
}

#[test]
fn a_file_is_checked_without_a_node() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("a.ttl");
    fs::write(&file, "<https://data.example.org/d> a <http://www.w3.org/ns/dcat#Dataset> .")
        .unwrap();
    let file = file.to_str().unwrap();
    let nobody = ["--node", "http://127.0.0.1:1"];
    let ended = dela(&[&nobody[..], &["check", file, "--json"]].concat(), &[]);
    let report: dela_protocol::api::CheckReport = serde_json::from_str(&ended.stdout).unwrap();
    assert_eq!((ended.code, report.datasets, report.findings[0].line), (1, 1, Some(1)));
}

#[test]
fn check_reports_findings_and_warnings_for_files_without_a_table() {
    let folder = tempfile::tempdir().unwrap();
    let check = |name: &str, content: &[u8]| {
        let file = folder.path().join(name);
        fs::write(&file, content).unwrap();
        let ended = dela(&["check", file.to_str().unwrap()], &[]);
        // The output must not repeat the personal identity number that was found.
        assert!(!format!("{}{}", ended.stdout, ended.stderr).contains("1212"), "{}", ended.stdout);
        ended
    };

    for (name, content, code, expected) in [
        ("case.xml", &b"<case>19121212-1212</case>"[..], 1, "1 personal identity number,"),
        // This is an organisation number, which has the same shape but is not personal.
        ("case.md", b"Case 556036-0793", 0, "0 rows in 1 column"),
        ("case.pdf", b"%PDF-1.7", 0, "no table"),
        ("map.png", b"\x89PNG\r\n", 0, "cannot be checked"),
        ("beslut_121212-1212.pdf", b"%PDF-1.7", 1, "The name of the file"),
        ("cut.zip", b"PK\x03\x04", 1, "could not be fully checked"),
    ] {
        let ended = check(name, content);
        assert!(ended.stdout.contains(expected), "{name}: {}{}", ended.stdout, ended.stderr);
        assert_eq!(ended.code, code, "{name}: {}", ended.stdout);
    }

    let dataset = b"<urn:x:d> a <http://www.w3.org/ns/dcat#Dataset>; <urn:x:p> '121212-1212' .";
    assert!(check("a.ttl", dataset).stdout.contains("[personal-identity-number]"));

    let broken = check("catalogue.xml", b"<rdf:RDF xmlns:dcat='http://www.w3.org/ns/dcat#'><");
    assert_eq!((broken.code, broken.stdout.as_str()), (1, ""), "it is still read as a catalogue");

    let unclear = check("case.xml", b"<case>556036-0793</case>");
    assert_eq!(unclear.code, 1, "it may be an error page that was saved as a catalogue");
    assert!(unclear.stderr.contains("privacy check found nothing"), "{}", unclear.stderr);
}

#[test]
fn messages_go_to_stderr_and_quiet_suppresses_them() {
    let node = FakeNode::start();
    let ended = node.dela(&["search"]);
    assert!(ended.stdout.starts_with("ID "), "{}", ended.stdout);
    assert!(ended.stderr.contains("2 found") && ended.stderr.contains("hint: "));
    assert_eq!(node.dela(&["search", "--quiet"]).stderr, "");

    // The title for "evil" has its own control characters, which are replaced even when colour is
    // on.
    let coloured = node.dela(&["search", "evil", "--color", "always"]).done();
    assert!(coloured.contains("\u{1b}[1m"), "{coloured}");
    assert!(coloured.contains("Evil \u{fffd}[31m\u{fffd}title"), "{coloured}");
}

#[test]
fn titles_are_in_the_language_of_the_locale() {
    let node = FakeNode::start();
    let arguments = ["--node", &node.url, "search"];
    assert!(dela(&arguments, &[]).done().contains("Bathing"));
    let swedish = [("LANG", std::path::Path::new("sv_SE.UTF-8"))];
    assert!(dela(&arguments, &swedish).done().contains("Badvatten"));
}

#[test]
fn all_pages_are_joined() {
    let node = FakeNode::start();
    // For the query "paged", the mock node returns two pages with one dataset each.
    let written = node.dela(&["search", "paged", "--all", "--json"]).done();
    let page: serde_json::Value = serde_json::from_str(&written).unwrap();
    assert_eq!(page["datasets"].as_array().unwrap().len(), 2);
    assert!(page.get("next").is_none());

    let lines: Vec<String> = node.received().into_iter().map(|request| request.line).collect();
    assert_eq!(
        lines,
        [
            "GET /api/v1/datasets?q=paged&limit=100",
            "GET /api/v1/datasets?q=paged&limit=100&after=c2"
        ]
    );
}

#[test]
fn filters_go_to_the_node_as_the_api_names_them() {
    let node = FakeNode::start();
    let flags = "search bad vatten --agency fjällboda --theme ENVI --theme TRAN --licence CC0-1.0 \
                 --format CSV --kind data-service --sort modified --limit 7";
    node.dela(&flags.split_whitespace().collect::<Vec<_>>()).done();

    // The name "fjällboda" is resolved to the id of the mock node's agency 2.
    let expected = format!(
        "GET /api/v1/datasets?q=bad%20vatten&agency={}&theme=ENVI&theme=TRAN&licence=CC0-1.0\
         &format=CSV&kind=data_service&sort=modified&limit=7",
        "02".repeat(32)
    );
    assert_eq!(node.received().pop().unwrap().line, expected);
}

#[test]
fn flags_become_a_dataset_of_the_api() {
    let node = FakeNode::start();
    let arguments = [
        "publish",
        "--token",
        TOKEN,
        "--title",
        "Badvatten@sv",
        "--description",
        "Prover",
        "--licence",
        "CC0-1.0",
        "--distribution",
        "https://data.example.org/api",
        "--download",
        "https://data.example.org/1.csv,CSV",
    ];
    node.dela(&arguments).done();

    let sent = node.received().into_iter().find(|sent| sent.line.starts_with("POST ")).unwrap();
    assert_eq!(sent.headers.get("content-type").map(String::as_str), Some("application/json"));
    let dataset: dela_protocol::api::NewDataset = serde_json::from_slice(&sent.body).unwrap();
    assert_eq!(dataset.title[0].language.as_deref(), Some("sv"));
    assert_eq!(dataset.description[0].language, None);
    assert_eq!(dataset.distribution.len(), 2);
    assert_eq!(dataset.distribution[1].format.as_deref(), Some("CSV"));
}

#[test]
fn a_source_is_made_strict_and_lenient_again() {
    let node = FakeNode::start();
    let with_token = |arguments: &[&str]| {
        node.dela(&[arguments, &["--token", TOKEN]].concat()).done();
        // Later requests have no body.
        let mut received = node.received().into_iter().map(|request| request.body);
        String::from_utf8(received.rfind(|body| !body.is_empty()).unwrap()).unwrap()
    };
    let address = "https://data.example.org/1/dcat.rdf";
    let added = with_token(&["sources", "add", address, "--strict"]);
    assert_eq!(added, format!("{{\"address\":\"{address}\",\"strict\":true}}"));
    let set = |flag| with_token(&["sources", "set", "5ac2f1d0", flag]);
    assert_eq!(set("--strict"), "{\"strict\":true}");
    assert_eq!(set("--lenient"), "{\"strict\":false}");
}

#[test]
fn exports_are_the_exact_bytes() {
    let node = FakeNode::start();
    assert_eq!(node.dela(&["export", ID, "--signed"]).bytes, RECORD);
    assert_eq!(node.dela(&["export", "3fa4b21c"]).done(), TURTLE);
    assert_eq!(node.dela(&["show", "3fa4b21c", "--rdf"]).done(), TURTLE);
    assert_eq!(node.dela(&["export"]).done(), TURTLE);

    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("record.cose");
    node.dela(&["export", ID, "--signed", "-o", file.to_str().unwrap()]).done();
    assert_eq!(fs::read(&file).unwrap(), RECORD);
    assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1, "nothing is left beside it");

    // Without a dataset, the command exports the catalogue of the node's own agency.
    let lines: Vec<String> = node.received().into_iter().map(|request| request.line).collect();
    let own = format!("GET /api/v1/agencies/{}/catalogue?format=turtle", "01".repeat(32));
    assert!(lines.contains(&own), "{lines:?}");
}

#[test]
fn a_large_file_is_sent_completely_from_stdin() {
    let node = FakeNode::start();
    let long = format!("# {}\n<#d> a <#x> .\n", "x".repeat(3 * 1024 * 1024));
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("long");
    fs::write(&path, &long).unwrap();
    let ended = Command::new(env!("CARGO_BIN_EXE_dela"))
        .args(["--node", &node.url, "import", "-", "--format", "turtle", "--token", TOKEN])
        .env_clear()
        .stdin(fs::File::open(&path).unwrap())
        .output()
        .unwrap();
    assert!(ended.status.success(), "{ended:?}");
    let sent = node.received().into_iter().find(|sent| sent.line.starts_with("POST ")).unwrap();
    assert_eq!(
        (sent.line.as_str(), sent.body.len()),
        ("POST /api/v1/imports?format=turtle", long.len())
    );
}

#[test]
fn a_closed_pipe_is_success() {
    // The body is far larger than a pipe's buffer, so the command is still writing when the pipe
    // closes.
    let body = "<urn:a> <urn:b> <urn:c> .\n".repeat(200_000);
    let node = FakeNode::answering(move |request| {
        if request.line.contains("/catalogue") {
            return CannedResponse::new(200, "text/turtle", body.clone());
        }
        crate::node::answer(request)
    });
    let mut child = Command::new(env!("CARGO_BIN_EXE_dela"))
        .args(["--node", &node.url, "export"])
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();

    // The reader takes 10 bytes and closes the pipe, as `head` does.
    let mut first = [0; 10];
    child.stdout.take().unwrap().read_exact(&mut first).unwrap();
    let mut stderr_text = String::new();
    child.stderr.take().unwrap().read_to_string(&mut stderr_text).unwrap();
    assert!(child.wait().unwrap().success());
    assert_eq!(stderr_text, "");
}
