//! Forward compatibility with newer nodes: unknown enum values and fields are tolerated, shown
//! unchanged, and never mistaken for known ones.

use dela_cli::Client;
use dela_protocol::api::{DatasetKind, NodeState};
use serde_json::{Value, json};

use crate::node::{self, CannedResponse, FakeNode, ID, TOKEN};

const SHOWN: &str = "\"later\" (unknown)";

/// Starts the usual mock node, and applies `edit` to its JSON responses.
fn node_with(edit: impl Fn(&mut Value) + Send + Sync + 'static) -> FakeNode {
    FakeNode::answering(move |request| {
        let mut response = node::answer(request);
        if let Ok(mut body) = serde_json::from_slice(&response.body) {
            edit(&mut body);
            response.body = body.to_string().into_bytes();
        }
        response
    })
}

/// Starts a node that sends the value `later` at `pointer`.
fn later_at(pointer: &'static str) -> FakeNode {
    node_with(move |body| {
        if let Some(value) = body.pointer_mut(pointer) {
            *value = json!("later");
        }
    })
}

fn add_a_field_everywhere(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            fields.values_mut().for_each(add_a_field_everywhere);
            fields.insert("added".to_owned(), json!({"state": "later"}));
        }
        Value::Array(elements) => elements.iter_mut().for_each(add_a_field_everywhere),
        _ => {}
    }
}

fn run(node: &FakeNode, line: &str) -> node::RunResult {
    node.dela(&line.replace("TOKEN", TOKEN).split(' ').collect::<Vec<_>>())
}

#[test]
fn an_unknown_value_is_shown_unchanged() {
    for (line, pointer) in [
        ("status", "/state"),
        ("agencies", "/agencies/1/state"),
        ("agencies Sjöviks", "/state"),
        ("show 3fa4b21c", "/kind"),
        ("sources --token TOKEN", "/sources/0/state"),
        ("sources show 77b3e09a --token TOKEN", "/kind"),
        ("sources show 77b3e09a --token TOKEN", "/runs/0/outcome"),
        ("sources run 5ac2f1d0 --token TOKEN", "/run/outcome"),
        ("links --token TOKEN", "/links/1/state"),
        ("note list", "/notes/0/note/kind"),
        ("note list", "/notes/0/state"),
        ("note show 55555555", "/state"),
        ("note show 55555555", "/answers/0/note/state"),
        ("publish --title T --description D --token TOKEN", "/change"),
        ("import https://data.example.org/dcat --dry-run --token TOKEN", "/changes/1/change"),
        ("import https://data.example.org/dcat --token TOKEN", "/warnings/0/severity"),
    ] {
        let node = later_at(pointer);
        let ended = run(&node, line);
        assert!(ended.stderr.contains("this version of dela does not know"), "{line}: {ended:?}");
        let shown = ended.done();
        assert_eq!(shown.matches(SHOWN).count(), 1, "{line}: {pointer}:\n{shown}");
        let json: Value =
            serde_json::from_str(&run(&node, &format!("{line} --json")).done()).unwrap();
        assert_eq!(json.pointer(pointer), Some(&json!("later")), "{line}");
    }
}

#[test]
fn only_the_entry_with_the_unknown_value_is_marked() {
    let node = node_with(|body| {
        // The placeholder's own value, and the unknown value as ordinary text.
        body["agencies"][0]["state"] = json!("stale");
        body["agencies"][0]["name"] = json!("later");
        body["agencies"][1]["state"] = json!("later");
    });
    let shown = run(&node, "agencies").done();
    let lines: Vec<&str> = shown.lines().collect();
    assert!(lines[1].contains("later (this node)") && lines[1].contains("stale"), "{shown}");
    assert!(lines[2].contains(SHOWN) && !lines[2].contains("stale"), "{shown}");
}

#[test]
fn the_library_reports_which_values_are_placeholders() {
    let node = node_with(|body| {
        let field = if body.get("state").is_some() { "state" } else { "kind" };
        body[field] = json!("later `x`, expected `y`");
        body["agency_name"] = body[field].clone();
    });
    let client = Client::new(node.url.parse().unwrap());
    let status = client.status().unwrap();
    // `Impaired` is the placeholder for an unknown state. The same text in a name is left alone.
    assert_eq!(status.value.state, NodeState::Impaired);
    assert_eq!(status.value.agency_name, "later `x`, expected `y`");
    let unknown = status.unknown_values();
    let unknown: Vec<_> = unknown.iter().map(|one| (&*one.pointer, &*one.value)).collect();
    assert_eq!(unknown, [("/state", "later `x`, expected `y`")]);

    // The summary is flattened into this response.
    let dataset = client.dataset(ID).unwrap();
    assert_eq!(dataset.value.summary.kind, DatasetKind::Dataset);
    assert_eq!(dataset.unknown_values()[0].pointer, "/kind");
}

#[test]
fn a_response_of_another_shape_is_still_an_error() {
    let node = node_with(|body| {
        body["state"] = json!("later");
        body["datasets"] = json!("many");
    });
    let ended = run(&node, "status");
    assert_eq!((ended.code, ended.stdout.as_str()), (1, ""), "{ended:?}");
    assert!(ended.stderr.contains("invalid type"), "{ended:?}");
}

#[test]
fn unknown_fields_change_nothing_and_reach_json_output() {
    let usual = FakeNode::start();
    let later = node_with(add_a_field_everywhere);
    for line in ["agencies", "show 3fa4b21c", "peers", "search paged --all", "note list"] {
        assert_eq!(run(&later, line).done(), run(&usual, line).done(), "{line}");
    }
    let json: Value =
        serde_json::from_str(&run(&later, "search paged --all --json").done()).unwrap();
    for pointer in ["/added/state", "/datasets/0/added/state", "/datasets/1/added/state"] {
        assert_eq!(json.pointer(pointer), Some(&json!("later")), "{pointer}");
    }
    let line = "check https://data.example.org/dcat --token TOKEN --json";
    assert!(run(&later, line).done().contains("\"added\""));
}

#[test]
fn a_refusal_with_an_unknown_severity_is_still_a_refusal() {
    let line = "publish --title T --description D --strict --token TOKEN";
    let ended = run(&later_at("/findings/0/severity"), line);
    assert_eq!(ended.code, 1, "{ended:?}");
    assert!(ended.stderr.contains("the dataset has no title"), "{ended:?}");
}

#[test]
fn doctor_shows_an_unknown_part_and_state() {
    let node = FakeNode::answering(|_| {
        CannedResponse::json(&json!({"examined_at": "2026-03-01T08:30:00Z", "parts": [
            {"part": "later", "state": "good", "message": "first"},
            {"part": "disk", "state": "later", "message": "second"},
        ]}))
    });
    let shown = run(&node, "doctor --token TOKEN").done();
    let words: Vec<&str> = shown.split_whitespace().collect();
    assert_eq!(words.join(" "), format!("{SHOWN} ✓ first disk {SHOWN} second"));
}

#[test]
fn watch_shows_an_unknown_kind_of_event_and_the_library_skips_it() {
    let node = FakeNode::answering(|request| {
        let mut response = node::answer(request);
        let stream = String::from_utf8_lossy(&response.body).replace("published", "later");
        response.body = stream.into_bytes();
        response
    });
    let shown = run(&node, "watch --limit 2").done();
    assert!(shown.contains(SHOWN) && !shown.contains("published"), "{shown}");
    assert!(run(&node, "watch --limit 1 --json").done().contains(r#""event":"later""#));

    // The mock node has two events, and number 41 is the one whose kind was replaced.
    let events = Client::new(node.url.parse().unwrap()).events(None).unwrap();
    assert_eq!(events.map(|event| event.unwrap().event.number).collect::<Vec<_>>(), [42]);
}

#[test]
fn changing_the_policy_keeps_its_unknown_fields() {
    let blocked = "01".repeat(32);
    let other = "02".repeat(32);
    let policy = json!({"blocked": [blocked], "allowed": [other], "added": {"days": 7}});
    let current = policy.clone();
    let node = FakeNode::answering(move |_| CannedResponse::json(&current));
    for (line, expected) in [
        (format!("block {other}"), json!({"blocked": [blocked, other], "allowed": [other]})),
        ("unblock 0101".to_owned(), json!({"blocked": [], "allowed": [other]})),
        ("allow --all".to_owned(), json!({"blocked": [blocked]})),
    ] {
        run(&node, &format!("federation {line} --token TOKEN")).done();
        let mut puts = node.received();
        puts.retain(|request| request.line.starts_with("PUT"));
        let mut sent: Value = serde_json::from_slice(&puts.last().unwrap().body).unwrap();
        let kept = sent.as_object_mut().unwrap().remove("added");
        assert_eq!((sent, kept.as_ref()), (expected, policy.get("added")), "{line}");
    }
}

#[test]
fn the_hidden_list_may_have_unknown_fields() {
    let node = FakeNode::answering(|_| {
        CannedResponse::json(&json!({"hidden": [], "next": 1, "total": 0}))
    });
    assert!(run(&node, "hide").stderr.contains("no datasets are hidden"));
    assert!(run(&node, "hide --json").done().contains("\"total\""));
}

#[test]
fn the_council_is_shown_with_unknown_standings_and_motions() {
    let node = FakeNode::answering(|_| {
        let id = "01".repeat(32);
        let at = "2026-03-01T08:30:00Z";
        let motion = |name: &str, kind: &str, progress: &str| {
            json!({"id": id, "kind": kind, "name": name, "reason": "", "charter_number": 1,
                "progress": progress, "needed": 1, "votes_for": [], "votes_against": [],
                "votes_of_next": [], "awaited": [], "issued_at": at})
        };
        CannedResponse::json(&json!({
            "federation": {"id": id, "name": "Provet"}, "is_open": false, "is_founded": true,
            "charter": {"id": id, "name": "Provet", "purpose": "", "number": 1, "seats": [],
                "admit": 1, "revoke": 1, "amend": 1, "records_max": 9, "guests_read": true,
                "review_by": at, "issued_at": at},
            "own": {"agency": id, "council_key": "", "has_seat": false, "is_member": true},
            "members": [{"agency": id, "name": "Sjövik", "organisation_number": "",
                "organisation_number_is_sound": false, "domain": "", "standing": "later",
                "generation": 0, "records_max": 9}],
            "motions": [motion("Sjövik", "later", "passed"), motion("Fjällboda", "admit", "later")],
            "applications": [],
        }))
    });

    let overview = run(&node, "federation");
    assert!(!overview.stderr.contains("for votes"), "{overview:?}");
    let shown = overview.done();
    assert!(shown.matches(SHOWN).count() == 2 && !shown.contains("suspended"), "{shown}");

    let shown = run(&node, "federation audit").done();
    assert!(shown.contains(&format!("{SHOWN} Sjövik: passed")), "{shown}");
    assert!(shown.contains(&format!("admit Fjällboda: {SHOWN}")), "{shown}");
}
