//! Access marks: the links that they hold, and the datasets that a source makes private.

use dela_protocol::api::{
    DatasetView, ImportReport, LinkList, LinkState, Outcome, Source, SourceReport, TrashList,
};
use dela_protocol::time::Timestamp;
use serde_json::{Value, json};

use super::fixture::{Node, empty_node};
use super::site::Site;
use super::{find_dataset_id, get, send_as_operator};

const JSON: &str = "application/json";
const TABLE: &str = "Brunn;Djup\nÅviken;15\n";

async fn check_links(node: &Node) -> LinkList {
    let now = Timestamp::parse_rfc3339("2026-01-05T08:00:00Z").unwrap();
    while node.link_reader.step(now).await.is_none() {}
    send_as_operator(node, "GET", "/api/v1/links", JSON, "").await.json()
}

#[tokio::test]
async fn a_marked_link_is_not_fetched_and_a_new_mark_takes_its_file_back() {
    let node = empty_node();
    let site = Site::start();
    // The marks are those of `a.csv`, `b.csv`, `c.csv` and the catalogue.
    let publish = async |marks: [&str; 4]| -> ImportReport {
        let each = ["/a.csv", "/b.csv", "/c.csv"].iter().zip(marks).map(|(path, mark)| {
            site.serve(path, "text/csv", format!("{TABLE}{path};1\n"));
            format!("[ dcat:downloadURL <{}> ; dct:accessRights '{mark}' ]", site.address(path))
        });
        let turtle = format!(
            "@prefix dcat: <http://www.w3.org/ns/dcat#> . @prefix dct: <http://purl.org/dc/terms/> .
             <urn:x:all> a dcat:Catalog ; dcat:dataset <urn:x:d> ; dct:accessRights '{}' .
             <urn:x:d> a dcat:Dataset ; dct:title 'Brunnar'@sv ; dcat:distribution {} .",
            marks[3],
            each.collect::<Vec<_>>().join(", ")
        );
        send_as_operator(&node, "POST", "/api/v1/imports", "text/turtle", &turtle).await.json()
    };
    let files = async || -> Vec<String> {
        let path = format!("/api/v1/datasets/{}", find_dataset_id(&node, "Brunnar").await);
        let files = get(&node, &path).await.json::<DatasetView>().files.into_iter();
        files.map(|file| file.name.replace("127.0.0.1_", "")).collect()
    };

    let report = publish(["PUBLIC", "NON_PUBLIC", "Efter prövning", "PUBLIC"]).await;
    assert!(report.warnings.iter().any(|it| it.rule == "access-unclear"));
    send_as_operator(&node, "PUT", "/api/v1/links", JSON, "{\"is_on\": true}").await;
    let links = check_links(&node).await.links;
    let states: Vec<_> = links.iter().map(|link| link.state).collect();
    assert_eq!(states, [LinkState::Sensitive, LinkState::Shared]);
    assert!(links[0].reason.as_ref().unwrap().contains("marked \"Efter prövning\""));
    assert_eq!((site.asked("/b.csv"), site.asked("/c.csv")), (0, 0));
    assert_eq!(files().await, ["a.csv"]);

    // The first file gets an unclear mark, and the third becomes public.
    publish(["Under utredning", "NON_PUBLIC", "PUBLIC", "PUBLIC"]).await;
    check_links(&node).await;
    assert_eq!(files().await, ["c.csv"]);

    // A mark on the catalogue applies to all its files.
    publish(["Under utredning", "NON_PUBLIC", "PUBLIC", "RESTRICTED"]).await;
    check_links(&node).await;
    assert!(files().await.is_empty());
}

/// A source with the default grace period, whose dataset `brunnar` has an uploaded file.
struct Harvested {
    node: Node,
    source: String,
    file: String,
}

impl Harvested {
    async fn new(address: &str) -> Self {
        let node = empty_node();
        let body = json!({ "address": address }).to_string();
        let source = send_as_operator(&node, "POST", "/api/v1/sources", JSON, &body)
            .await
            .json::<Source>()
            .id;
        let mut harvested = Self { node, source, file: String::new() };
        assert_eq!(harvested.run().await.run.outcome, Outcome::TakenIn);
        let id = find_dataset_id(&harvested.node, "brunnar").await;
        let path = format!("/api/v1/datasets/{id}/files?name=b.csv");
        assert_eq!(
            send_as_operator(&harvested.node, "POST", &path, "text/csv", TABLE).await.status,
            200
        );
        harvested.file = format!("/dataset/{id}/file/b.csv");
        harvested
    }

    async fn run(&self) -> SourceReport {
        let path = format!("/api/v1/sources/{}/run", self.source);
        send_as_operator(&self.node, "POST", &path, JSON, "").await.json()
    }

    /// Harvests, and returns whether the file is served and whether it is in the trash.
    async fn file_after_run(&self) -> (bool, bool) {
        self.run().await;
        let trash: TrashList =
            send_as_operator(&self.node, "GET", "/api/v1/trash", JSON, "").await.json();
        (get(&self.node, &self.file).await.status == 200, !trash.files.is_empty())
    }
}

fn package(name: &str, is_private: bool) -> Value {
    json!({ "id": name, "name": name, "private": is_private, "resources": [] })
}

fn response(packages: &[Value]) -> String {
    json!({ "success": true, "result": { "count": packages.len(), "results": packages } })
        .to_string()
}

#[tokio::test]
async fn a_private_package_is_withdrawn_at_the_next_harvest_even_if_it_is_the_last() {
    let site = Site::start();
    let serve = |packages: &[Value]| site.serve("/package.json", JSON, response(packages));
    serve(&[package("brunnar", false), package("skolor", false)]);
    let harvested = Harvested::new(&site.address("/package.json")).await;
    serve(&[package("skolor", false)]);
    assert_eq!(harvested.file_after_run().await, (true, false), "absence has a grace period");

    // The withdrawal takes effect even if the strict harvest fails.
    let strict = |is_strict: bool| json!({ "strict": is_strict }).to_string();
    let path = format!("/api/v1/sources/{}", harvested.source);
    assert_eq!(
        send_as_operator(&harvested.node, "PATCH", &path, JSON, &strict(true)).await.status,
        200
    );
    serve(&[package("brunnar", true), package("skolor", false)]);
    assert_eq!(harvested.file_after_run().await, (false, true));
    assert_eq!(harvested.run().await.run.outcome, Outcome::Failed, "it has validation errors");

    send_as_operator(&harvested.node, "PATCH", &path, JSON, &strict(false)).await;
    serve(&[package("brunnar", true), package("skolor", true)]);
    let report = harvested.run().await;
    assert_eq!((report.run.withdrawn, report.source.waiting), (1, None));
}

#[tokio::test]
async fn a_missing_package_is_private_if_its_site_refuses_to_show_only_that_one() {
    let site = Site::start();
    let serve = |packages: &[Value]| site.serve("/package.json", JSON, response(packages));
    let show = |name: &str| format!("/package.json/api/3/action/package_show?id={name}");
    let forbidden = "HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";
    serve(&[package("brunnar", false), package("skolor", false)]);
    let harvested = Harvested::new(&site.address("/package.json")).await;
    serve(&[package("skolor", false)]);

    // The site refuses to show any package, which says nothing about this one.
    site.raw(&show("brunnar"), forbidden, false);
    site.raw(&show("skolor"), forbidden, false);
    assert_eq!(harvested.file_after_run().await, (true, false));

    // Now it shows the other package, but still not the missing one.
    site.serve(&show("skolor"), JSON, "{}");
    assert_eq!(harvested.file_after_run().await, (false, true));
}

#[tokio::test]
async fn a_row_that_is_marked_as_secret_is_withdrawn_at_the_next_harvest() {
    let site = Site::start();
    let serve = |status: &str| {
        let file = format!("Titel;Beskrivning;Licens;Status\nbrunnar;Text;CC0;{status}\n");
        site.serve("/lista.csv", "text/csv", file);
    };
    serve("Publicerad");
    let harvested = Harvested::new(&site.address("/lista.csv")).await;
    serve("Sekretess");
    assert_eq!(harvested.file_after_run().await, (false, true));
}
