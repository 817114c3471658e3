//! The mock node's responses about replicas.

use dela_protocol::api::{
    DatasetReplicas, RemovalList, ReplicaCopyList, ReplicaOverview, ReplicaRuleReport,
    ShortfallList,
};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::{CannedResponse, ID, ReceivedRequest, agency, at, is_authorised};

/// Responds with a body that has been through the API's own type.
fn typed<T: Serialize + DeserializeOwned>(body: Value) -> CannedResponse {
    CannedResponse::json(&serde_json::from_value::<T>(body).unwrap())
}

fn party(number: u8, name: &str) -> Value {
    json!({"agency": format!("{number:02x}").repeat(32), "name": name})
}

/// A file with one holder, and one agency that has no space for it.
fn file() -> Value {
    let mut holder = party(2, "Fjällboda kommun");
    let mut other = party(3, "Älvmyndigheten");
    holder["checked_at"] = json!(at());
    other["state"] = json!("over-share");
    json!({
        "dataset": ID, "title": "Badvatten", "name": "prover.csv", "edition": "ab".repeat(32),
        "is_newest": true, "bytes": 61_000, "replicas": 1, "holders": [holder], "others": [other],
        "checked_at": at(), "is_checking": false, "is_exhaustive": true, "shortfall": "no-room",
        "reason": "Other agencies do not have enough free space.",
    })
}

fn overview() -> Value {
    json!({
        "target": 3, "room_bytes": 10_u64 << 30, "used_bytes": 2_400_000,
        "share_bytes": 3_000_000_000_u64, "is_for_everyone": true, "is_disk_full": false,
        "files": 2, "waiting": 1, "leaving": 0,
        "agencies": [
            {"agency": agency(2).id, "name": agency(2).name, "files": 2, "bytes": 2_380_000},
        ],
        "pins": [],
        "exclusions": [{"scope": "agency", "id": "09".repeat(32), "name": "Nedlagda verket"}],
        "own": {
            "files": 4, "below_target": 1, "without_replica": 0, "shortfalls": {"no-room": 1},
            "unconfirmed_removals": 1,
        },
    })
}

/// Two copies, on a page each.
fn copies(query: &str) -> Value {
    let is_first = !query.contains("after=");
    let (name, hash, bytes, role) = if is_first {
        ("leder.gpkg", "cd", 2_300_000, "replica")
    } else {
        ("stugor.csv", "ef", 80_000, "small-copy")
    };
    let copy = json!({
        "agency": agency(2).id, "agency_name": agency(2).name, "dataset": "4".repeat(32),
        "title": "Fjälleder", "name": name, "edition": hash.repeat(32), "bytes": bytes,
        "role": role, "is_leaving": false,
    });
    json!({"total": 2, "copies": [copy], "next": is_first.then_some("0-a-b-c")})
}

fn removals() -> Value {
    json!({"total": 1, "removals": [{
        "dataset": ID, "title": "Badvatten", "name": "provtagare.csv", "edition": "12".repeat(32),
        "bytes": 900, "removed_at": at(), "confirmed": [party(2, "Fjällboda kommun")], "kept": [],
        "waiting": [party(3, "Älvmyndigheten")],
    }]})
}

/// Returns the report on a changed rule. Only an exclusion deletes files.
fn rule(path: &str, body: &[u8]) -> Value {
    let rule = serde_json::from_slice::<Value>(body).unwrap_or_default()["rule"].clone();
    let (scope, name) = match path {
        _ if path.contains("/datasets/") => ("dataset", "Fjälleder"),
        _ if path.ends_with(&"09".repeat(32)) => ("agency", "Nedlagda verket"),
        _ => ("agency", "Fjällboda kommun"),
    };
    let (files, bytes) = if rule == "exclude" { (2, 2_380_000) } else { (0, 0) };
    json!({
        "subject": {"scope": scope, "id": "", "name": name}, "rule": rule,
        "deleted_files": files, "deleted_bytes": bytes, "warnings": [],
    })
}

pub(super) fn answer(request: &ReceivedRequest, path: &str, query: &str) -> CannedResponse {
    match path {
        _ if path.starts_with("GET /api/v1/datasets/") => {
            typed::<DatasetReplicas>(json!({"target": 3, "files": [file()]}))
        }
        _ if !is_authorised(request) => {
            CannedResponse::problem(401, "unauthorized", "the token is not this node's", "send it")
        }
        "GET /api/v1/replicas" => typed::<ReplicaOverview>(overview()),
        "GET /api/v1/replicas/copies" => typed::<ReplicaCopyList>(copies(query)),
        "GET /api/v1/replicas/shortfalls" => {
            typed::<ShortfallList>(json!({"target": 3, "total": 1, "files": [file()]}))
        }
        "GET /api/v1/replicas/removals" => typed::<RemovalList>(removals()),
        _ => typed::<ReplicaRuleReport>(rule(path, &request.body)),
    }
}
