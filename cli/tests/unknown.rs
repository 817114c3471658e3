//! Forward compatibility with newer nodes: unknown enum values and fields are tolerated, shown
//! unchanged, and never mistaken for known ones.

use dela_cli::Client;
use dela_protocol::api::{DatasetKind, NodeState};
use serde_json::{Value, json};

use crate::node::{self, CannedResponse, FakeNode, ID};

const LATER_MARKED_UNKNOWN: &str = "\"later\" (unknown)";

/// Starts the usual mock node, and applies `edit` to its JSON responses.
fn node_with_edited_json(edit: impl Fn(&mut Value) + Send + Sync + 'static) -> FakeNode {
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
fn node_sending_later_at(pointer: &'static str) -> FakeNode {
    node_with_edited_json(move |body| {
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

/// Commands, each with the JSON pointer of an enum value in the response that it shows.
const COMMANDS_AND_ENUM_FIELDS: [(&str, &str); 16] = [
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
];

#[test]
fn an_unknown_value_is_shown_once_with_a_warning() {
    for (command, pointer) in COMMANDS_AND_ENUM_FIELDS {
        let result = node_sending_later_at(pointer).dela_line(command);

        result.assert_stderr_contains("this version of dela does not know");
        let stdout = result.expect_success();
        assert_eq!(stdout.matches(LATER_MARKED_UNKNOWN).count(), 1, "{pointer}:\n{stdout}");
    }
}

#[test]
fn an_unknown_value_is_unchanged_in_json() {
    for (command, pointer) in COMMANDS_AND_ENUM_FIELDS {
        let node = node_sending_later_at(pointer);

        let json = node.dela_line(&format!("{command} --json")).expect_json();

        assert_eq!(json.pointer(pointer), Some(&json!("later")), "{command}");
    }
}

#[test]
fn only_the_entry_with_the_unknown_value_is_marked() {
    // The client parses an unknown state as the placeholder "stale", which the first really has.
    let node = node_with_edited_json(|body| {
        body["agencies"][0]["state"] = json!("stale");
        body["agencies"][0]["name"] = json!("later");
        body["agencies"][1]["state"] = json!("later");
    });

    let table = node.dela(&["agencies"]).expect_success();

    let rows: Vec<&str> = table.lines().skip(1).collect();
    assert!(rows[0].contains("later (this node)"), "{table}");
    assert!(rows[0].contains("stale"), "{table}");
    assert!(rows[1].contains(LATER_MARKED_UNKNOWN), "{table}");
    assert!(!rows[1].contains("stale"), "{table}");
}

/// An unknown value that resembles a part of serde's error message.
const MISLEADING_VALUE: &str = "later `x`, expected `y`";

/// Returns a client of a node that sends [`MISLEADING_VALUE`] in this field and as `agency_name`.
fn client_of_node_with_unknown(field: &'static str) -> Client {
    let node = node_with_edited_json(move |body| {
        body[field] = json!(MISLEADING_VALUE);
        body["agency_name"] = json!(MISLEADING_VALUE);
    });
    Client::new(node.url.parse().unwrap())
}

#[test]
fn the_library_replaces_an_unknown_value_with_a_placeholder_and_reports_it() {
    let status = client_of_node_with_unknown("state").status().unwrap();

    assert_eq!(status.value.state, NodeState::Impaired);
    assert_eq!(status.value.agency_name, MISLEADING_VALUE, "the same text in a name is kept");
    let unknown = status.unknown_values();
    assert_eq!(unknown.len(), 1);
    assert_eq!(unknown[0].pointer, "/state");
    assert_eq!(unknown[0].value, MISLEADING_VALUE);
}

#[test]
fn the_library_finds_an_unknown_value_in_a_flattened_field() {
    let dataset = client_of_node_with_unknown("kind").dataset(ID).unwrap();

    assert_eq!(dataset.value.summary.kind, DatasetKind::Dataset);
    assert_eq!(dataset.unknown_values()[0].pointer, "/kind");
}

#[test]
fn a_response_of_another_shape_is_still_an_error() {
    let node = node_with_edited_json(|body| {
        body["state"] = json!("later");
        body["datasets"] = json!("many");
    });

    let result = node.dela(&["status"]);

    result.assert_exit_code(1);
    result.assert_stderr_contains("invalid type");
    assert_eq!(result.stdout, "");
}

#[test]
fn unknown_fields_do_not_change_the_text_output() {
    let usual_node = FakeNode::start();
    let later_node = node_with_edited_json(add_a_field_everywhere);

    for command in ["agencies", "show 3fa4b21c", "peers", "search paged --all", "note list"] {
        let usual = usual_node.dela_line(command).expect_success();
        let later = later_node.dela_line(command).expect_success();
        assert_eq!(later, usual, "{command}");
    }
}

#[test]
fn unknown_fields_survive_the_joining_of_pages() {
    // Every object gets `"added": {"state": "later"}`.
    let node = node_with_edited_json(add_a_field_everywhere);

    let json = node.dela_line("search paged --all --json").expect_json();

    assert_eq!(json["added"]["state"], "later");
    assert_eq!(json["datasets"][0]["added"]["state"], "later");
    assert_eq!(json["datasets"][1]["added"]["state"], "later");
}

#[test]
fn unknown_fields_reach_the_json_output_of_a_check() {
    let node = node_with_edited_json(add_a_field_everywhere);

    let result = node.dela_line("check https://data.example.org/dcat --token TOKEN --json");

    assert!(result.expect_success().contains("\"added\""));
}

#[test]
fn a_refusal_with_an_unknown_severity_is_still_a_refusal() {
    let node = node_sending_later_at("/findings/0/severity");

    let result = node.dela_line("publish --title T --description D --strict --token TOKEN");

    result.assert_exit_code(1);
    result.assert_stderr_contains("the dataset has no title");
}

#[test]
fn doctor_shows_an_unknown_part_and_state() {
    let node = FakeNode::answering(|_| {
        CannedResponse::json(&json!({"examined_at": "2026-03-01T08:30:00Z", "parts": [
            {"part": "later", "state": "good", "message": "first"},
            {"part": "disk", "state": "later", "message": "second"},
        ]}))
    });

    let table = node.dela_with_token(&["doctor"]).expect_success();

    let words = table.split_whitespace().collect::<Vec<_>>().join(" ");
    assert_eq!(words, r#""later" (unknown) ✓ first disk "later" (unknown) second"#);
}

/// Starts a node with two events: 41 has the kind "later" in place of "published", and 42 is a
/// withdrawal.
fn node_whose_event_41_is_unknown() -> FakeNode {
    FakeNode::answering(|request| {
        let mut response = node::answer(request);
        let stream = String::from_utf8_lossy(&response.body).replace("published", "later");
        response.body = stream.into_bytes();
        response
    })
}

#[test]
fn watch_shows_an_unknown_kind_of_event() {
    let node = node_whose_event_41_is_unknown();

    let text = node.dela_line("watch --limit 2").expect_success();
    let json = node.dela_line("watch --limit 1 --json").expect_success();

    assert!(text.contains(LATER_MARKED_UNKNOWN), "{text}");
    assert!(!text.contains("published"), "{text}");
    assert!(json.contains(r#""event":"later""#), "{json}");
}

#[test]
fn the_library_skips_an_unknown_kind_of_event() {
    let client = Client::new(node_whose_event_41_is_unknown().url.parse().unwrap());

    let events = client.events(None).unwrap();

    let numbers: Vec<_> = events.map(|event| event.unwrap().event.number).collect();
    assert_eq!(numbers, [42]);
}

#[test]
fn changing_the_policy_keeps_its_unknown_fields() {
    let first = "01".repeat(32);
    let second = "02".repeat(32);
    let unknown = json!({"days": 7});
    let policy = json!({"blocked": [first], "allowed": [second], "added": unknown});
    let node = FakeNode::answering(move |_| CannedResponse::json(&policy));

    for (command, expected_policy) in [
        (
            &*format!("block {second}"),
            json!({"blocked": [first, second], "allowed": [second], "added": unknown}),
        ),
        ("unblock 0101", json!({"blocked": [], "allowed": [second], "added": unknown})),
        ("allow --all", json!({"blocked": [first], "added": unknown})),
    ] {
        node.dela_line(&format!("federation {command} --token TOKEN")).expect_success();

        let sent_policy: Value = serde_json::from_str(&node.last_body()).unwrap();
        assert_eq!(sent_policy, expected_policy, "{command}");
    }
}

#[test]
fn the_hidden_list_may_have_unknown_fields() {
    let list = json!({"hidden": [], "next": 1, "total": 0});
    let node = FakeNode::answering(move |_| CannedResponse::json(&list));

    node.dela(&["hide"]).assert_stderr_contains("no datasets are hidden");
    assert!(node.dela(&["hide", "--json"]).expect_success().contains("\"total\""));
}

/// Starts a node that sends "later" as a member's standing, as the kind of a passed motion about
/// Sjövik, and as the progress of a motion to admit Fjällboda.
fn node_with_unknown_council_values() -> FakeNode {
    FakeNode::answering(|_| {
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
    })
}

#[test]
fn the_overview_does_not_take_unknown_values_for_a_suspension_or_an_open_vote() {
    let result = node_with_unknown_council_values().dela(&["federation"]);

    assert!(!result.stderr.contains("for votes"), "{result:?}");
    let overview = result.expect_success();
    assert_eq!(overview.matches(LATER_MARKED_UNKNOWN).count(), 2, "{overview}");
    assert!(!overview.contains("suspended"), "{overview}");
}

#[test]
fn the_audit_shows_the_unknown_kind_and_progress_of_motions() {
    let audit = node_with_unknown_council_values().dela(&["federation", "audit"]).expect_success();

    assert!(audit.contains(&format!("{LATER_MARKED_UNKNOWN} Sjövik: passed")), "{audit}");
    assert!(audit.contains(&format!("admit Fjällboda: {LATER_MARKED_UNKNOWN}")), "{audit}");
}
