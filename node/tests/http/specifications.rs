//! Specifications through the API: publishing, finding, joining, hiding and withdrawing.

use axum::body::Body;
use axum::http::{Request, StatusCode};
use dela_protocol::edition::Editions;
use dela_protocol::id::EntityId;
use dela_protocol::limits::SPECIFICATIONS_PER_AGENCY_MAX;
use dela_protocol::record::Statement;
use dela_protocol::specification::SpecificationBody;
use dela_tables::specification::Definition;
use serde_json::{Value, json};

use super::file_distributions::{publish_empty_dataset, upload_file};
use super::fixture::{Node, empty_node};
use super::requests::expect_json;
use super::{Answer, get, send, send_as_operator};

const ALL: &str = "/api/v1/specifications";
pub(super) const IRI: &str = "https://www.spec.example/beaches/1.0";
const FILE: &str = "Badplats;depth;extra\nEkudden;2,5;a\nNorra;deep;b\n";

fn schema() -> Value {
    json!({ "fields": [
        { "name": "name", "type": "string", "constraints": { "required": true } },
        { "name": "depth", "type": "number" },
    ] })
}

async fn post(node: &Node, path: &str, body: &Value) -> Answer {
    send_as_operator(node, "POST", path, "application/json", &body.to_string()).await
}

/// Publishes a specification, and returns its id.
pub(super) async fn publish_specification(node: &Node) -> String {
    let aliases = ["alias,column\nBadplats,name\n"];
    let new = json!({ "title": "Beaches", "iris": [IRI], "schema": schema(), "aliases": aliases });
    text(&expect_json(&post(node, ALL, &new).await)["id"])
}

fn text(value: &Value) -> String {
    value.as_str().unwrap().to_owned()
}

/// Returns a text field of each object in a list.
fn each(list: &Value, field: &str) -> Vec<String> {
    list.as_array().into_iter().flatten().map(|one| text(&one[field])).collect()
}

fn by_iri(iri: &str) -> String {
    format!("{ALL}/{}", form_urlencoded::byte_serialize(iri.as_bytes()).collect::<String>())
}

/// Publishes a dataset with these further fields, and returns the report.
async fn dataset(node: &Node, more: Value) -> Value {
    let mut new = json!({ "title": [{ "text": "Bad" }], "description": [{ "text": "Platser" }] });
    new.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    expect_json(&post(node, "/api/v1/datasets", &new).await)
}

/// Returns a specification with this name that claims `IRI`.
pub(super) fn specification_body(name: &str, definition: Vec<u8>) -> SpecificationBody {
    let mut body = SpecificationBody::default();
    body.key = SpecificationBody::key_of(name);
    body.title = name.to_owned();
    body.iris = vec![IRI.to_owned()];
    body.definition = definition;
    body
}

pub(super) fn specification_definition() -> Vec<u8> {
    Definition::import(schema().to_string().as_bytes(), &[]).unwrap().0.encode()
}

/// Signs statements as the fixture's other agency.
pub(super) fn sign_as_other_agency(node: &Node, statements: &[Statement]) {
    node.world().publish(false, statements);
}

#[tokio::test]
async fn the_same_main_iri_is_a_new_version_and_no_dataset() {
    let node = empty_node();
    let before = expect_json(&get(&node, "/api/v1/events/latest").await);
    let id = publish_specification(&node).await;
    // The first IRI is another spelling of `IRI`.
    let new = json!({ "title": "Bathing places", "version": "2", "schema": schema(),
        "iris": ["spec.example/beaches/1.0/", "urn:example:beaches"] });
    let second = expect_json(&post(&node, ALL, &new).await);
    assert_eq!((text(&second["id"]), text(&second["change"])), (id.clone(), "changed".into()));
    assert_eq!(expect_json(&post(&node, ALL, &new).await)["change"], Value::Null);

    // The specification also has an IRI of its own, which comes last.
    let own_iri = text(&second["iris"][2]);
    for path in [format!("{ALL}/{}", &id[..8]), by_iri(IRI), by_iri(&own_iri)] {
        let view = expect_json(&get(&node, &path).await);
        assert_eq!(view["title"], "Bathing places");
        assert_eq!(each(&view["columns"], "type"), ["text", "number"]);
    }
    let renamed = json!({ "title": "Renamed", "iris": [own_iri], "schema": schema() });
    assert_eq!(text(&expect_json(&post(&node, ALL, &renamed).await)["id"]), id);
    let exported = expect_json(&get(&node, &format!("{ALL}/{id}/schema.json")).await);
    assert_eq!(each(&exported["fields"], "name"), ["name", "depth"]);
    assert!(get(&node, &format!("{ALL}/{id}/template.xlsx")).await.body.starts_with(b"PK"));

    assert_eq!(expect_json(&get(&node, "/api/v1/status").await)["datasets"], 0);
    assert_eq!(get(&node, &format!("/api/v1/datasets/{id}")).await.status, StatusCode::NOT_FOUND);
    assert!(!get(&node, "/catalog.ttl").await.text().contains("specification"));
    expect_json(
        &send_as_operator(
            &node,
            "DELETE",
            &format!("{ALL}/{id}?reason=Replaced"),
            "text/plain",
            "",
        )
        .await,
    );
    let gone = get(&node, &format!("{ALL}/{id}")).await;
    assert!(gone.status == StatusCode::GONE && gone.text().contains("Replaced"), "{}", gone.text());
    assert_eq!(expect_json(&get(&node, "/api/v1/events/latest").await)["events"], before["events"]);
    let log = expect_json(&send_as_operator(&node, "GET", "/api/v1/trace", "text/plain", "").await)
        .to_string();
    // The log has the four publications and the withdrawal.
    assert_eq!(log.matches(&id).count(), 5, "{log}");
}

#[tokio::test]
async fn an_invalid_request_publishes_nothing() {
    let node = empty_node();
    for (new, problem) in [
        (json!({ "title": " ", "schema": schema() }), "title"),
        (json!({ "title": "T", "schema": schema(), "iris": ["no iri"] }), "absolute IRI"),
        (json!({ "title": "T" }), "either"),
        (json!({ "title": "T", "schema": schema(), "iri": IRI }), "iris"),
    ] {
        let answer = post(&node, ALL, &new).await;
        assert_eq!(answer.status, StatusCode::UNPROCESSABLE_ENTITY, "{new}");
        assert!(answer.text().contains(problem), "{}", answer.text());
    }
    let anonymous = send(&node.router, Request::post(ALL).body(Body::empty()).unwrap()).await;
    assert_eq!(anonymous.status, StatusCode::UNAUTHORIZED);
    assert_eq!(expect_json(&get(&node, ALL).await)["total"], 0);
    let unknown = get(&node, &format!("{ALL}/abababab")).await;
    assert!(unknown.text().contains("there is no specification abababab"), "{}", unknown.text());

    // A personal identity number only gives a warning.
    let private = json!({ "title": "T", "description": "Ring 811218-9876", "schema": schema() });
    let warnings = &expect_json(&post(&node, ALL, &private).await)["warnings"];
    assert_eq!(each(warnings, "rule"), ["personal-identity-number"]);
}

#[tokio::test]
async fn two_agencies_may_claim_one_iri_and_unreadable_records_are_left_out() {
    let node = empty_node();
    let own = publish_specification(&node).await;
    let rival = specification_body("Rival", specification_definition()).statement(&node.other);
    let misplaced = Statement { iri: "urn:x".to_owned(), ..rival.clone() };
    let unreadable = specification_body("Unreadable", b"[".to_vec()).statement(&node.other);
    sign_as_other_agency(&node, &[rival.clone(), misplaced, unreadable]);
    assert_eq!(
        each(&expect_json(&get(&node, ALL).await)["specifications"], "title"),
        ["Beaches", "Rival"]
    );
    let found = expect_json(&get(&node, &format!("{ALL}?q=beach")).await);
    assert_eq!(each(&found["specifications"], "id"), [own.as_str()]);
    assert_eq!(get(&node, &by_iri(IRI)).await.status, StatusCode::CONFLICT);
    let rival = rival.entity(&node.other);
    let refused =
        send_as_operator(&node, "DELETE", &format!("{ALL}/{rival}"), "text/plain", "").await;
    assert_eq!(refused.status, StatusCode::FORBIDDEN);

    let hide = format!("/api/v1/hidden/{rival}");
    expect_json(
        &send_as_operator(&node, "PUT", &hide, "application/json", r#"{"reason": "Spam"}"#).await,
    );
    assert_eq!(get(&node, &format!("{ALL}/{rival}")).await.status, StatusCode::GONE);
    assert_eq!(text(&expect_json(&get(&node, &by_iri(IRI)).await)["id"]), own);
    expect_json(&send_as_operator(&node, "DELETE", &hide, "text/plain", "").await);

    let everything = async |query: &str| {
        let path = format!("/api/v1/withdrawals{query}");
        let report = expect_json(&send_as_operator(&node, "POST", &path, "text/plain", "").await);
        assert_eq!(each(&report["warnings"], "rule"), ["specification-withdrawn"]);
        each(&expect_json(&get(&node, ALL).await)["specifications"], "title")
    };
    assert_eq!(everything("?dry_run=true").await, ["Beaches", "Rival"]);
    assert_eq!(everything("").await, ["Rival"]);
}

#[tokio::test]
async fn an_agency_has_a_limited_number_and_the_list_has_pages() {
    let node = empty_node();
    // The other agency signs one more than the limit of 100, and the node's own reaches it.
    let bodies = (0..=SPECIFICATIONS_PER_AGENCY_MAX)
        .map(|n| specification_body(&n.to_string(), specification_definition()));
    let bodies: Vec<_> = bodies.collect();
    let theirs: Vec<_> = bodies.iter().map(|one| one.statement(&node.other)).collect();
    let ours: Vec<_> = bodies.iter().skip(1).map(|one| one.statement(&node.own)).collect();
    sign_as_other_agency(&node, &theirs);
    node.world().publish(true, &ours);
    let first = expect_json(&get(&node, &format!("{ALL}?limit=150")).await);
    assert_eq!(first["total"], 2 * SPECIFICATIONS_PER_AGENCY_MAX);
    let rest = expect_json(&get(&node, &format!("{ALL}?after={}", text(&first["next"]))).await);
    assert_eq!((each(&rest["specifications"], "id").len(), &rest["next"]), (50, &Value::Null));
    let refused = post(&node, ALL, &json!({ "title": "One more", "schema": schema() })).await;
    assert!(refused.text().contains("at most 100 specifications"), "{}", refused.text());
}

#[tokio::test]
async fn datasets_of_several_publishers_join_by_iri_or_id() {
    let node = empty_node();
    let early =
        json!({ "conforms_to": ["http://spec.example/beaches/1.0/"], "publisher": "Provby" });
    let early = dataset(&node, early).await;
    assert_eq!(early["warnings"][0]["rule"], "unknown-specification");
    let id = publish_specification(&node).await;
    let late =
        json!({ "conforms_to": [&id[..8]], "publisher": "Ekby", "publisher_type": "company" });
    let late = dataset(&node, late).await;
    assert_ne!(early["id"], late["id"], "the same title, for another publisher");
    let view = expect_json(&get(&node, &format!("/api/v1/datasets/{}", text(&late["id"]))).await);
    assert_eq!(each(&view["specifications"], "id"), [id.as_str()]);
    assert_eq!(view["specifications"][0]["datasets"], 2);
    let kind = &view["resource"]["publisher"][0]["type"][0];
    assert_eq!(kind, "http://purl.org/adms/publishertype/Company");

    // Another agency's dataset names the specification on its distribution.
    let turtle = format!(
        "@prefix dcat: <http://www.w3.org/ns/dcat#> . @prefix dct: <http://purl.org/dc/terms/> . \
         <urn:example:1> a dcat:Dataset ; dct:title \"Bad\" ; \
         dct:publisher [ <http://xmlns.com/foaf/0.1/name> \"Sjöby\" ] ; \
         dcat:distribution [ a dcat:Distribution ; dct:conformsTo <{IRI}> ] ."
    );
    node.world().other_publishes(&turtle);
    let participants = node.index.participants(&node.index.specification(&id).unwrap()).unwrap();
    let publishers: Vec<&str> = participants.iter().map(|one| one.publisher.as_str()).collect();
    assert_eq!(publishers, ["Ekby", "Provby", "Sjöby"]);
}

#[tokio::test]
async fn an_upload_joins_an_existing_dataset_and_reports_how_it_conforms() {
    let node = empty_node();
    let specification = publish_specification(&node).await;
    let id = text(&dataset(&node, json!({ "keyword": [{ "text": "bad" }] })).await["id"]);
    let put = async |query: &str| {
        let path = format!("/api/v1/datasets/{id}/files?name=bad.csv&{query}");
        send_as_operator(&node, "POST", &path, "text/csv", FILE).await
    };
    let view = async || expect_json(&get(&node, &format!("/api/v1/datasets/{id}")).await);
    assert_eq!(put("conforms_to=abababab").await.status, StatusCode::UNPROCESSABLE_ENTITY);
    let preview = expect_json(&put(&format!("dry_run=true&conforms_to={specification}")).await);
    let report = &preview["conformance"][0];
    // In `FILE`, one depth is not a number, and the specification has no column `extra`.
    assert_eq!((&report["rows"], &report["deviating_rows"]), (&json!(2), &json!(1)), "{report}");
    assert_eq!(report["unmatched"], json!(["extra"]));
    assert_eq!(each(&report["deviations"], "column"), ["depth"]);
    assert_eq!(view().await["specifications"], Value::Null);

    expect_json(&put(&format!("conforms_to={specification}")).await);
    let joined = view().await;
    assert_eq!(each(&joined["specifications"], "id"), [specification.as_str()]);
    assert_eq!(each(&joined["resource"]["keyword"], "text"), ["bad"]);
    assert_eq!(expect_json(&put("").await)["conformance"], preview["conformance"]);

    // The two lists of beaches count, and the code list does not.
    let sheets = json!({
        "north": [{ "name": "Ekudden", "depth": "deep" }, { "name": "Norra", "depth": "2" }],
        "south": [{ "name": "Södra", "depth": "shallow", "extra": "a" }],
        "codes": [{ "code": "a", "text": "A" }, { "code": "b", "text": "B" }, { "code": "c" }],
    });
    let path = format!("/api/v1/datasets/{id}/files?name=all.json&dry_run=true");
    let report = &expect_json(&post(&node, &path, &sheets).await)["conformance"][0];
    assert_eq!((&report["rows"], &report["deviating_rows"]), (&json!(3), &json!(2)), "{report}");
    assert_eq!(report["unmatched"], json!(["extra"]));
    assert_eq!(report["deviations"][0]["cells"], 2);

    let copy = expect_json(
        &post(&node, ALL, &json!({ "title": "Copy", "from": { "dataset": id } })).await,
    );
    assert_eq!(each(&copy["columns"], "name"), ["Badplats", "depth", "extra"]);
    assert_eq!(EntityId::of(&node.own, &text(&copy["iri"])).to_string(), text(&copy["id"]));
}

/// Lets the other agency announce a table for each of its datasets that follow a specification.
pub(super) async fn other_shares_tables(node: &Node) {
    let own = publish_empty_dataset(node, "template").await;
    upload_file(node, &own, "a.csv", "text/csv", "name;depth\nNorth;2\nSouth;3\n").await;
    let files = node.index.public_files(&node.own, &own.parse().unwrap()).unwrap();
    for specification in node.index.specifications().unwrap() {
        for participant in node.index.participants(&specification).unwrap() {
            let files = files.clone();
            sign_as_other_agency(
                node,
                &[Editions { dataset: participant.named.dataset, files }.statement()],
            );
        }
    }
}
