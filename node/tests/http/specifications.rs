//! Specifications through the API: publishing, finding, joining, hiding and withdrawing.

use core::ops::RangeInclusive;

use axum::http::StatusCode;
use dela_protocol::edition::Editions;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::limits::SPECIFICATIONS_PER_AGENCY_MAX;
use dela_protocol::record::Statement;
use dela_protocol::specification::SpecificationBody;
use dela_tables::specification::Definition;
use serde_json::{Value, json};

use super::file_distributions::{publish_empty_dataset, upload_file};
use super::fixture::{Node, empty_node};
use super::requests::{
    assert_contains, assert_lacks, assert_status, expect_json, field_of_each, get_dataset,
    get_json, get_page, put_csv, request_as_operator, request_with_headers, send_json, try_put_csv,
    url_encode,
};
use super::{Answer, get};

const SPECIFICATIONS: &str = "/api/v1/specifications";
pub(super) const IRI: &str = "https://www.spec.example/beaches/1.0";

fn name_and_depth_schema() -> Value {
    json!({ "fields": [
        { "name": "name", "type": "string", "constraints": { "required": true } },
        { "name": "depth", "type": "number" },
    ] })
}

async fn try_post_specification(node: &Node, specification: &Value) -> Answer {
    send_json(node, "POST", SPECIFICATIONS, specification).await
}

/// Publishes a specification, and returns the report.
async fn post_specification(node: &Node, specification: &Value) -> Value {
    expect_json(&try_post_specification(node, specification).await)
}

/// Publishes the specification "Beaches" under [`IRI`], and returns its id.
pub(super) async fn publish_specification(node: &Node) -> String {
    let aliases = ["alias,column\nBadplats,name\n"];
    let schema = name_and_depth_schema();
    let new = json!({ "title": "Beaches", "iris": [IRI], "schema": schema, "aliases": aliases });
    string_of(&post_specification(node, &new).await["id"])
}

fn string_of(value: &Value) -> String {
    value.as_str().unwrap().to_owned()
}

/// Requests a specification by its id, a prefix of its id, or one of its IRIs.
async fn get_specification(node: &Node, reference: &str) -> Answer {
    get(node, &format!("{SPECIFICATIONS}/{}", url_encode(reference))).await
}

async fn listed_titles(node: &Node) -> Vec<String> {
    field_of_each(&get_json(node, SPECIFICATIONS).await["specifications"], "title")
}

/// Publishes a dataset with a fixed title and these further fields, and returns the report.
async fn publish_dataset_with(node: &Node, more: Value) -> Value {
    let mut new = json!({ "title": [{ "text": "Bad" }], "description": [{ "text": "Platser" }] });
    new.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    expect_json(&send_json(node, "POST", "/api/v1/datasets", &new).await)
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
    Definition::import(name_and_depth_schema().to_string().as_bytes(), &[]).unwrap().0.encode()
}

/// Signs statements as the fixture's other agency.
pub(super) fn sign_as_other_agency(node: &Node, statements: &[Statement]) {
    node.world().publish(false, statements);
}

/// Signs statements as the node's own agency, without the checks of the API.
pub(super) fn sign_as_own_agency(node: &Node, statements: &[Statement]) {
    node.world().publish(true, statements);
}

async fn assert_schema_and_template_can_be_downloaded(node: &Node, id: &str) {
    let schema = get_json(node, &format!("{SPECIFICATIONS}/{id}/schema.json")).await;
    assert_eq!(field_of_each(&schema["fields"], "name"), ["name", "depth"]);
    let template = get(node, &format!("{SPECIFICATIONS}/{id}/template.xlsx")).await;
    assert!(template.body.starts_with(b"PK"), "a workbook is a zip file");
}

async fn assert_specification_is_no_dataset(node: &Node, id: &str) {
    assert_eq!(get_json(node, "/api/v1/status").await["datasets"], 0);
    assert_status(&get_dataset(node, &id).await, StatusCode::NOT_FOUND);
    assert_lacks(&get_page(node, "/catalog.ttl").await, "specification");
}

#[tokio::test]
async fn a_specification_keeps_its_id_from_its_first_version_to_its_withdrawal() {
    let node = empty_node();
    let events_before = get_json(&node, "/api/v1/events/latest").await;
    let id = publish_specification(&node).await;
    let schema = name_and_depth_schema();

    let respelt_iri = "spec.example/beaches/1.0/";
    let iris = [respelt_iri, "urn:example:beaches"];
    let version_2 =
        json!({ "title": "Bathing places", "version": "2", "schema": schema, "iris": iris });
    let changed = post_specification(&node, &version_2).await;
    assert_eq!(changed["id"], id);
    assert_eq!(changed["change"], "changed");
    let repeated = post_specification(&node, &version_2).await;
    assert_eq!(repeated["change"], Value::Null);

    // The node adds an IRI of its own after the two given ones.
    let own_iri = string_of(&changed["iris"][2]);
    for reference in [&id[..8], IRI, &own_iri] {
        let view = expect_json(&get_specification(&node, reference).await);
        assert_eq!(view["title"], "Bathing places");
        assert_eq!(field_of_each(&view["columns"], "type"), ["text", "number"]);
    }
    let version_3 = json!({ "title": "Renamed", "iris": [own_iri], "schema": schema });
    let renamed = post_specification(&node, &version_3).await;
    assert_eq!(renamed["id"], id);
    assert_schema_and_template_can_be_downloaded(&node, &id).await;
    assert_specification_is_no_dataset(&node, &id).await;

    let withdrawal = format!("{SPECIFICATIONS}/{id}?reason=Replaced");
    expect_json(&request_as_operator(&node, "DELETE", &withdrawal).await);
    let withdrawn = get_specification(&node, &id).await;
    assert_status(&withdrawn, StatusCode::GONE);
    assert_contains(&withdrawn.text(), "Replaced");

    // The four publications and the withdrawal are in the audit log, but are not events.
    let audit_log = request_as_operator(&node, "GET", "/api/v1/trace").await.text();
    assert_eq!(audit_log.matches(&id).count(), 5, "{audit_log}");
    assert_eq!(get_json(&node, "/api/v1/events/latest").await["events"], events_before["events"]);
}

#[tokio::test]
async fn a_specification_that_is_invalid_or_has_an_identity_number_is_refused() {
    let node = empty_node();
    let schema = name_and_depth_schema();

    for (invalid, word_in_error) in [
        (json!({ "title": " ", "schema": schema }), "title"),
        (json!({ "title": "T", "schema": schema, "iris": ["no iri"] }), "absolute IRI"),
        (json!({ "title": "T" }), "either"),
        (json!({ "title": "T", "schema": schema, "iri": IRI }), "iris"),
    ] {
        let refused = try_post_specification(&node, &invalid).await;
        assert_eq!(refused.status, StatusCode::UNPROCESSABLE_ENTITY, "{invalid}");
        assert_contains(&refused.text(), word_in_error);
    }
    let without_token = request_with_headers(&node, "POST", SPECIFICATIONS, &[]).await;
    assert_status(&without_token, StatusCode::UNAUTHORIZED);

    assert_eq!(get_json(&node, SPECIFICATIONS).await["total"], 0);
    let unknown = get_specification(&node, "abababab").await;
    assert_contains(&unknown.text(), "there is no specification abababab");

    let with_number = json!({ "title": "T", "description": "Ring 811218-9876", "schema": schema });
    let refused = try_post_specification(&node, &with_number).await;
    assert_status(&refused, StatusCode::UNPROCESSABLE_ENTITY);
    assert_contains(&refused.text(), "identity number");
}

async fn assert_withdrawing_everything_leaves(node: &Node, query: &str, titles: &[&str]) {
    let path = format!("/api/v1/withdrawals{query}");
    let report = expect_json(&request_as_operator(node, "POST", &path).await);
    assert_eq!(field_of_each(&report["warnings"], "rule"), ["specification-withdrawn"]);
    assert_eq!(listed_titles(node).await, titles);
}

#[tokio::test]
async fn two_agencies_may_claim_one_iri_and_unreadable_records_are_left_out() {
    // The node's own specification is "Beaches". All four claim `IRI`.
    let node = empty_node();
    let own_id = publish_specification(&node).await;
    let rival = specification_body("Rival", specification_definition()).statement(&node.other);
    let rival_id = rival.entity(&node.other).to_string();
    let misplaced = Statement { iri: "urn:x".to_owned(), ..rival.clone() };
    let unreadable = specification_body("Unreadable", b"[".to_vec()).statement(&node.other);
    sign_as_other_agency(&node, &[rival, misplaced, unreadable]);

    assert_eq!(listed_titles(&node).await, ["Beaches", "Rival"]);
    let found = get_json(&node, &format!("{SPECIFICATIONS}?q=beach")).await;
    assert_eq!(field_of_each(&found["specifications"], "id"), [own_id.as_str()]);
    assert_status(&get_specification(&node, IRI).await, StatusCode::CONFLICT);

    // The node cannot withdraw the rival, but it can hide it, which settles the conflict.
    let refused =
        request_as_operator(&node, "DELETE", &format!("{SPECIFICATIONS}/{rival_id}")).await;
    assert_status(&refused, StatusCode::FORBIDDEN);
    let hidden = format!("/api/v1/hidden/{rival_id}");
    expect_json(&send_json(&node, "PUT", &hidden, &json!({ "reason": "Spam" })).await);
    assert_status(&get_specification(&node, &rival_id).await, StatusCode::GONE);
    assert_eq!(expect_json(&get_specification(&node, IRI).await)["id"], own_id);
    expect_json(&request_as_operator(&node, "DELETE", &hidden).await);

    assert_withdrawing_everything_leaves(&node, "?dry_run=true", &["Beaches", "Rival"]).await;
    assert_withdrawing_everything_leaves(&node, "", &["Rival"]).await;
}

/// Returns an agency's statements of specifications that have these numbers as their names.
fn numbered_specifications(agency: &AgencyId, numbers: RangeInclusive<usize>) -> Vec<Statement> {
    let body = |number: usize| specification_body(&number.to_string(), specification_definition());
    numbers.map(|number| body(number).statement(agency)).collect()
}

#[tokio::test]
async fn an_agency_has_at_most_100_specifications_in_the_paged_list() {
    let node = empty_node();
    let limit = SPECIFICATIONS_PER_AGENCY_MAX;
    let one_too_many = numbered_specifications(&node.other, 0..=limit);
    let as_many_as_allowed = numbered_specifications(&node.own, 1..=limit);
    sign_as_other_agency(&node, &one_too_many);
    sign_as_own_agency(&node, &as_many_as_allowed);

    let first_page = get_json(&node, &format!("{SPECIFICATIONS}?limit=150")).await;
    assert_eq!(first_page["total"], 2 * limit);
    let cursor = string_of(&first_page["next"]);
    let last_page = get_json(&node, &format!("{SPECIFICATIONS}?after={cursor}")).await;
    assert_eq!(field_of_each(&last_page["specifications"], "id").len(), 50);
    assert_eq!(last_page["next"], Value::Null);

    let one_more = json!({ "title": "One more", "schema": name_and_depth_schema() });
    let refused = try_post_specification(&node, &one_more).await;
    assert_contains(&refused.text(), "at most 100 specifications");
}

fn participating_publishers(node: &Node, specification: &str) -> Vec<String> {
    let specification = node.index.specification(specification).unwrap();
    let participants = node.index.participants(&specification).unwrap();
    participants.iter().map(|participant| participant.publisher.clone()).collect()
}

#[tokio::test]
async fn datasets_of_several_publishers_join_by_iri_or_id() {
    let node = empty_node();

    // Provby joins by another spelling of the IRI, before the specification exists.
    let by_iri =
        json!({ "conforms_to": ["http://spec.example/beaches/1.0/"], "publisher": "Provby" });
    let provby = publish_dataset_with(&node, by_iri).await;
    assert_eq!(provby["warnings"][0]["rule"], "unknown-specification");
    let specification = publish_specification(&node).await;

    let id_prefix = &specification[..8];
    let by_id =
        json!({ "conforms_to": [id_prefix], "publisher": "Ekby", "publisher_type": "company" });
    let ekby = publish_dataset_with(&node, by_id).await;
    assert_ne!(provby["id"], ekby["id"], "the same title, for another publisher");
    let view = expect_json(&get_dataset(&node, &string_of(&ekby["id"])).await);
    assert_eq!(field_of_each(&view["specifications"], "id"), [specification.as_str()]);
    assert_eq!(view["specifications"][0]["datasets"], 2);
    let publisher = &view["resource"]["publisher"][0];
    assert_eq!(publisher["type"][0], "http://purl.org/adms/publishertype/Company");

    // Sjöby, at another agency, names the specification on a distribution.
    node.world().other_publishes(&format!(
        "@prefix dcat: <http://www.w3.org/ns/dcat#> . @prefix dct: <http://purl.org/dc/terms/> . \
         <urn:example:1> a dcat:Dataset ; dct:title \"Bad\" ; \
         dct:publisher [ <http://xmlns.com/foaf/0.1/name> \"Sjöby\" ] ; \
         dcat:distribution [ a dcat:Distribution ; dct:conformsTo <{IRI}> ] ."
    ));
    assert_eq!(participating_publishers(&node, &specification), ["Ekby", "Provby", "Sjöby"]);
}

async fn assert_conformance_counts_every_matching_list_of_a_json_file(node: &Node, id: &str) {
    // The two lists of beaches count, and the code list does not.
    let lists = json!({
        "north": [{ "name": "Ekudden", "depth": "deep" }, { "name": "Norra", "depth": "2" }],
        "south": [{ "name": "Södra", "depth": "shallow", "extra": "a" }],
        "codes": [{ "code": "a", "text": "A" }, { "code": "b", "text": "B" }, { "code": "c" }],
    });
    let path = format!("/api/v1/datasets/{id}/files?name=all.json&dry_run=true");
    let report = expect_json(&send_json(node, "POST", &path, &lists).await);

    let conformance = &report["conformance"][0];
    assert_eq!(conformance["rows"], 3, "{conformance}");
    assert_eq!(conformance["deviating_rows"], 2, "{conformance}");
    assert_eq!(conformance["unmatched"], json!(["extra"]));
    assert_eq!(conformance["deviations"][0]["cells"], 2);
}

async fn assert_specification_can_be_made_from(node: &Node, dataset: &str, columns: &[&str]) {
    let request = json!({ "title": "Copy", "from": { "dataset": dataset } });
    let copy = post_specification(node, &request).await;
    assert_eq!(field_of_each(&copy["columns"], "name"), columns);
    assert_eq!(copy["id"], EntityId::of(&node.own, &string_of(&copy["iri"])).to_string());
}

#[tokio::test]
async fn an_upload_joins_its_dataset_to_a_specification_and_reports_how_it_conforms() {
    // The specification has the columns `name`, with the alias Badplats, and `depth`, a number.
    let node = empty_node();
    let specification = publish_specification(&node).await;
    let published = publish_dataset_with(&node, json!({ "keyword": [{ "text": "bad" }] })).await;
    let id = string_of(&published["id"]);
    let file = "Badplats;depth;extra\nEkudden;2,5;a\nNorra;deep;b\n";
    let joining = format!("name=bad.csv&conforms_to={specification}");

    let unknown = try_put_csv(&node, &id, "name=bad.csv&conforms_to=abababab", file).await;
    assert_status(&unknown, StatusCode::UNPROCESSABLE_ENTITY);

    let dry_run =
        expect_json(&try_put_csv(&node, &id, &format!("{joining}&dry_run=true"), file).await);
    let conformance = &dry_run["conformance"][0];
    assert_eq!(conformance["rows"], 2, "{conformance}");
    assert_eq!(conformance["deviating_rows"], 1, "{conformance}");
    assert_eq!(conformance["unmatched"], json!(["extra"]));
    assert_eq!(field_of_each(&conformance["deviations"], "column"), ["depth"]);
    assert_eq!(expect_json(&get_dataset(&node, &id).await)["specifications"], Value::Null);

    expect_json(&try_put_csv(&node, &id, &joining, file).await);
    let joined = expect_json(&get_dataset(&node, &id).await);
    assert_eq!(field_of_each(&joined["specifications"], "id"), [specification.as_str()]);
    assert_eq!(field_of_each(&joined["resource"]["keyword"], "text"), ["bad"]);

    // Later uploads are checked without naming the specification.
    let later = expect_json(&put_csv(&node, &id, "bad.csv", file).await);
    assert_eq!(later["conformance"], dry_run["conformance"]);
    assert_conformance_counts_every_matching_list_of_a_json_file(&node, &id).await;
    assert_specification_can_be_made_from(&node, &id, &["Badplats", "depth", "extra"]).await;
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
