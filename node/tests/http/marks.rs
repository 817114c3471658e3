//! Access marks: the links that they hold, and the datasets that a source makes private.

use dela_protocol::api::{
    DatasetView, ImportReport, LinkList, LinkState, Outcome, Source, SourceReport, TrashList,
};
use dela_protocol::time::Timestamp;
use serde_json::{Value, json};

use super::fixture::{Node, empty_node};
use super::requests::{assert_contains_all, expect_json, put_csv, request_as_operator};
use super::site::Site;
use super::{find_dataset_id, get, send_as_operator};

const JSON: &str = "application/json";
const TABLE: &str = "Brunn;Djup\nÅviken;15\n";
const PACKAGE_LIST: &str = "/package.json";

/// The access rights of a catalogue, and of the links to `a.csv`, `b.csv` and `c.csv` in it.
#[derive(Clone, Copy)]
struct Marks {
    catalogue: &'static str,
    a: &'static str,
    b: &'static str,
    c: &'static str,
}

/// Serves the three files, and publishes a dataset that links to them.
async fn publish_marked_links(node: &Node, site: &Site, marks: Marks) -> ImportReport {
    let links = [("/a.csv", marks.a), ("/b.csv", marks.b), ("/c.csv", marks.c)];
    let distributions = links.map(|(path, mark)| {
        site.serve(path, "text/csv", format!("{TABLE}{path};1\n"));
        format!("[ dcat:downloadURL <{}> ; dct:accessRights '{mark}' ]", site.address(path))
    });
    let turtle = format!(
        "@prefix dcat: <http://www.w3.org/ns/dcat#> . @prefix dct: <http://purl.org/dc/terms/> .
         <urn:x:all> a dcat:Catalog ; dcat:dataset <urn:x:d> ; dct:accessRights '{}' .
         <urn:x:d> a dcat:Dataset ; dct:title 'Brunnar'@sv ; dcat:distribution {} .",
        marks.catalogue,
        distributions.join(", ")
    );
    send_as_operator(node, "POST", "/api/v1/imports", "text/turtle", &turtle).await.json()
}

async fn turn_link_fetching_on(node: &Node) {
    send_as_operator(node, "PUT", "/api/v1/links", JSON, "{\"is_on\": true}").await;
}

async fn check_links(node: &Node) -> LinkList {
    let now = Timestamp::parse_rfc3339("2026-01-05T08:00:00Z").unwrap();
    while node.link_reader.step(now).await.is_none() {}
    request_as_operator(node, "GET", "/api/v1/links").await.json()
}

async fn shared_file_names(node: &Node) -> Vec<String> {
    let path = format!("/api/v1/datasets/{}", find_dataset_id(node, "Brunnar").await);
    let files = get(node, &path).await.json::<DatasetView>().files.into_iter();
    files.map(|file| file.name.replace("127.0.0.1_", "")).collect()
}

#[tokio::test]
async fn a_linked_file_is_shared_only_while_it_is_marked_as_public() {
    let node = empty_node();
    let site = Site::start();
    let mut marks =
        Marks { catalogue: "PUBLIC", a: "PUBLIC", b: "NON_PUBLIC", c: "Efter prövning" };
    let report = publish_marked_links(&node, &site, marks).await;
    assert!(report.warnings.iter().any(|warning| warning.rule == "access-unclear"));

    // The unclear link waits for a person, and the non-public one is not even listed.
    turn_link_fetching_on(&node).await;
    let [unclear, public] = check_links(&node).await.links.try_into().unwrap();
    assert_eq!(unclear.state, LinkState::Sensitive);
    assert_contains_all(&unclear.reason.unwrap(), &["marked \"Efter prövning\""]);
    assert_eq!(public.state, LinkState::Shared);
    assert_eq!(site.asked("/b.csv"), 0);
    assert_eq!(site.asked("/c.csv"), 0);
    assert_eq!(shared_file_names(&node).await, ["a.csv"]);

    marks.a = "Under utredning";
    marks.c = "PUBLIC";
    publish_marked_links(&node, &site, marks).await;
    check_links(&node).await;
    assert_eq!(shared_file_names(&node).await, ["c.csv"]);

    marks.catalogue = "RESTRICTED";
    publish_marked_links(&node, &site, marks).await;
    check_links(&node).await;
    assert!(shared_file_names(&node).await.is_empty());
}

/// A source with the default grace period, one of whose datasets has an uploaded file.
struct HarvestedSource {
    node: Node,
    path: String,
    file_path: String,
}

impl HarvestedSource {
    /// Harvests the source, and uploads a file to the dataset with this name.
    async fn with_file_in(dataset: &str, address: &str) -> Self {
        let node = empty_node();
        let body = json!({ "address": address }).to_string();
        let added: Source =
            send_as_operator(&node, "POST", "/api/v1/sources", JSON, &body).await.json();
        let path = format!("/api/v1/sources/{}", added.id);
        let mut source = Self { node, path, file_path: String::new() };
        assert_eq!(source.harvest().await.run.outcome, Outcome::TakenIn);

        let id = find_dataset_id(&source.node, dataset).await;
        put_csv(&source.node, &id, "b.csv", TABLE).await;
        source.file_path = format!("/dataset/{id}/file/b.csv");
        source
    }

    async fn harvest(&self) -> SourceReport {
        request_as_operator(&self.node, "POST", &format!("{}/run", self.path)).await.json()
    }

    async fn set_strict(&self, is_strict: bool) {
        let change = json!({ "strict": is_strict }).to_string();
        expect_json(&send_as_operator(&self.node, "PATCH", &self.path, JSON, &change).await);
    }

    async fn trash(&self) -> TrashList {
        request_as_operator(&self.node, "GET", "/api/v1/trash").await.json()
    }

    async fn assert_file_is_served(&self) {
        assert_eq!(get(&self.node, &self.file_path).await.status, 200);
        assert!(self.trash().await.files.is_empty());
    }

    async fn assert_file_is_in_trash(&self) {
        assert_ne!(get(&self.node, &self.file_path).await.status, 200);
        assert!(!self.trash().await.files.is_empty());
    }
}

fn public_package(name: &str) -> Value {
    json!({ "id": name, "name": name, "private": false, "resources": [] })
}

fn private_package(name: &str) -> Value {
    json!({ "id": name, "name": name, "private": true, "resources": [] })
}

/// Serves a CKAN search result at [`PACKAGE_LIST`].
fn serve_packages(site: &Site, packages: &[Value]) {
    let result = json!({ "count": packages.len(), "results": packages });
    site.serve(PACKAGE_LIST, JSON, json!({ "success": true, "result": result }).to_string());
}

fn package_show_path(name: &str) -> String {
    format!("{PACKAGE_LIST}/api/3/action/package_show?id={name}")
}

fn forbid_showing_package(site: &Site, name: &str) {
    let forbidden = "HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";
    site.raw(&package_show_path(name), forbidden, false);
}

#[tokio::test]
async fn a_private_package_is_withdrawn_at_the_next_harvest_even_if_it_is_the_last() {
    let site = Site::start();
    serve_packages(&site, &[public_package("brunnar"), public_package("skolor")]);
    let source = HarvestedSource::with_file_in("brunnar", &site.address(PACKAGE_LIST)).await;

    // A package that is only missing has a grace period.
    serve_packages(&site, &[public_package("skolor")]);
    source.harvest().await;
    source.assert_file_is_served().await;

    // A private one has none, even if validation errors make a strict harvest fail.
    source.set_strict(true).await;
    serve_packages(&site, &[private_package("brunnar"), public_package("skolor")]);
    source.harvest().await;
    source.assert_file_is_in_trash().await;
    let strict_harvest = source.harvest().await;
    assert_eq!(strict_harvest.run.outcome, Outcome::Failed);

    source.set_strict(false).await;
    serve_packages(&site, &[private_package("brunnar"), private_package("skolor")]);
    let last_harvest = source.harvest().await;
    assert_eq!(last_harvest.run.withdrawn, 1);
    assert_eq!(last_harvest.source.waiting, None);
}

#[tokio::test]
async fn a_missing_package_is_private_if_its_site_refuses_to_show_only_that_one() {
    let site = Site::start();
    serve_packages(&site, &[public_package("brunnar"), public_package("skolor")]);
    let source = HarvestedSource::with_file_in("brunnar", &site.address(PACKAGE_LIST)).await;
    serve_packages(&site, &[public_package("skolor")]);

    // The site refuses to show any package, which says nothing about the missing one.
    forbid_showing_package(&site, "brunnar");
    forbid_showing_package(&site, "skolor");
    source.harvest().await;
    source.assert_file_is_served().await;

    site.serve(&package_show_path("skolor"), JSON, "{}");
    source.harvest().await;
    source.assert_file_is_in_trash().await;
}

#[tokio::test]
async fn a_row_that_is_marked_as_secret_is_withdrawn_at_the_next_harvest() {
    let site = Site::start();
    let inventory = "Titel;Beskrivning;Licens;Status\nbrunnar;Text;CC0;Publicerad\n";
    site.serve("/lista.csv", "text/csv", inventory);
    let source = HarvestedSource::with_file_in("brunnar", &site.address("/lista.csv")).await;

    site.serve("/lista.csv", "text/csv", inventory.replace("Publicerad", "Sekretess"));
    source.harvest().await;

    source.assert_file_is_in_trash().await;
}
