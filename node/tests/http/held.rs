//! Uploads that look like a failed export or have a sharp change: refused, held, or published with
//! a warning, and the decisions that staff make about them.

use std::fmt::Write as _;

use dela_protocol::api::{DatasetView, Problem, PublishReport};
use serde_json::Value;

use super::fixture::{Node, empty_node};
use super::share::{Browser, hidden_field};
use super::{Answer, get, send_as_operator};

const JSON: &str = "application/json";

/// Returns a table with this many rows. Another seed gives other values.
pub(super) fn sample_table(rows: u64, seed: u64) -> String {
    (1..=rows).fold("id;badplats;besok\n".to_owned(), |mut text, row| {
        writeln!(text, "{row};Strand {row};{}", 100 + row + seed).unwrap();
        text
    })
}

/// Returns the editions that wait for review.
pub(super) async fn held_editions(node: &Node) -> Vec<Value> {
    let listed: Value =
        send_as_operator(node, "GET", "/api/v1/held?language=en", JSON, "").await.json();
    listed["editions"].as_array().unwrap().clone()
}

/// Returns the only edition that waits for review, as its path and the rule of its first finding.
pub(super) async fn only_held_edition(node: &Node) -> (String, String) {
    let all = held_editions(node).await;
    let [one] = all.as_slice() else { panic!("{all:#?}") };
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    (format!("/api/v1/held/{}", text(&one["id"])), text(&one["findings"][0]["rule"]))
}

/// A dataset with a confirmed table of 50 rows.
struct Nightly {
    node: Node,
    path: String,
    id: String,
}

impl Nightly {
    async fn new() -> Self {
        let node = empty_node();
        let new = r#"{"title":[{"text":"Bad"}],"description":[{"text":"Besök."}]}"#;
        let report: PublishReport =
            send_as_operator(&node, "POST", "/api/v1/datasets", JSON, new).await.json();
        let path = format!("/api/v1/datasets/{}", report.id);
        let id = report.id.to_string();
        let this = Self { node, path, id };
        assert_eq!(this.put(&sample_table(50, 0), "").await.status, 200);
        let schema = get(&this.node, &format!("{}/schema", this.path)).await.text();
        assert_eq!(this.send("PUT", "/schema", &schema).await.status, 200);
        this
    }

    async fn send(&self, method: &str, path: &str, body: &str) -> Answer {
        send_as_operator(&self.node, method, &format!("{}{path}", self.path), JSON, body).await
    }

    async fn put(&self, content: &str, query: &str) -> Answer {
        let path = format!("{}/files?name=natt.csv&language=en{query}", self.path);
        send_as_operator(&self.node, "POST", &path, "application/octet-stream", content).await
    }

    async fn rows(&self) -> Option<u64> {
        get(&self.node, &format!("{}/rows", self.path)).await.json::<Value>()["total"].as_u64()
    }

    async fn editions(&self) -> Vec<String> {
        let view: DatasetView = get(&self.node, &self.path).await.json();
        view.files[0].editions.iter().map(|edition| edition.file.to_string()).collect()
    }
}

#[tokio::test]
async fn a_failed_export_is_refused_unless_it_is_forced() {
    let nightly = Nightly::new().await;
    for failed in [
        "",
        "FEL: anslutningen till databasen bröts\n",
        "Kunde inte ansluta\n",
        "<!DOCTYPE html><form><input name=\"user\"></form>",
        r#"{"error":{"code":500,"message":"Databasen svarar inte"}}"#,
        "<ows:ExceptionReport><ows:Exception>timeout</ows:Exception></ows:ExceptionReport>",
    ] {
        let problem: Problem = nightly.put(failed, "").await.json();
        assert_eq!(
            (problem.status, &*problem.findings[0].rule),
            (422, "failed-export"),
            "{failed}"
        );
    }
    assert_eq!((nightly.rows().await, nightly.editions().await.len()), (Some(50), 1));
    assert!(held_editions(&nightly.node).await.is_empty());
    assert_eq!(nightly.put("", "&anyway=true").await.status, 200);
    assert_eq!(nightly.editions().await.len(), 2);
}

#[tokio::test]
async fn publishing_the_dataset_again_does_not_evade_the_check() {
    let nightly = Nightly::new().await;
    let draft = nightly.node.publisher.files().draft();
    std::fs::write(draft.path(), "<html>Logga in</html>").unwrap();
    let received = dela_node::files::Files::received(draft).unwrap();
    let upload = nightly.node.publisher.uploads().hold(&received).unwrap();
    let path = format!("/api/v1/datasets?upload={upload}&name=natt.csv");
    let same = r#"{"title":[{"text":"Bad"}],"description":[{"text":"Besök."}]}"#;
    let problem: Problem = send_as_operator(&nightly.node, "POST", &path, JSON, same).await.json();
    assert_eq!((&*problem.findings[0].rule, nightly.rows().await), ("failed-export", Some(50)));
}

#[tokio::test]
async fn a_released_script_may_empty_a_table_or_change_its_columns() {
    for (content, rows) in
        [(&*sample_table(0, 0), Some(0)), ("ort;antal\nA;1\nB;2\n", Some(2)), ("[]", None)]
    {
        let nightly = Nightly::new().await;
        let answer = nightly.put(content, "").await;
        assert_eq!(answer.status, 200, "{}", answer.text());
        assert!(answer.text().contains(r#""rule":"sharp-change""#), "{}", answer.text());
        let public_rows = nightly.rows().await;
        if rows.is_some() {
            assert_eq!(public_rows, rows);
        }

        // Rejecting the published change brings back the last good edition.
        let (path, _) = only_held_edition(&nightly.node).await;
        assert_eq!(send_as_operator(&nightly.node, "DELETE", &path, JSON, "").await.status, 200);
        assert_eq!((nightly.rows().await, held_editions(&nightly.node).await.len()), (Some(50), 0));
    }
}

#[tokio::test]
async fn the_last_good_edition_outlasts_the_limit_on_editions() {
    let nightly = Nightly::new().await;
    let good = nightly.editions().await.remove(0);
    // A file keeps 12 editions, so 14 nights would normally push the good one out.
    for night in 1..=14 {
        assert_eq!(nightly.put(&sample_table(3, night), "").await.status, 200);
    }
    let editions = nightly.editions().await;
    assert_eq!((editions.len(), editions.last()), (12, Some(&good)));
    let (path, rule) = only_held_edition(&nightly.node).await;
    assert_eq!(rule, "sharp-change");

    assert_eq!(
        send_as_operator(&nightly.node, "POST", &format!("{path}/accept"), JSON, "").await.status,
        200
    );
    assert_eq!((nightly.rows().await, held_editions(&nightly.node).await.len()), (Some(3), 0));
    let back =
        nightly.send("POST", &format!("/files/current?name=natt.csv&edition={good}"), "").await;
    assert_eq!((back.status.as_u16(), nightly.rows().await), (200, Some(50)), "{}", back.text());
    let files: Value = get(&nightly.node, &format!("{}/files", nightly.path)).await.json();
    assert_eq!(files["files"][0]["schema_status"], "confirmed");
}

#[tokio::test]
async fn a_guarded_upload_is_held_until_it_is_accepted_discarded_or_superseded() {
    let nightly = Nightly::new().await;
    let node = &nightly.node;
    let fewer_columns =
        sample_table(50, 0).replace(";Strand", " Strand").replace("id;badplats", "id");
    for (content, reason) in [
        (sample_table(25, 0), "from 50 to 25"),
        (sample_table(40, 0) + "ORA-01555: snapshot too old\n", "ends with an error"),
        (fewer_columns, "missing: badplats"),
    ] {
        let problem: Problem = nightly.put(&content, "&guard=true&anyway=true").await.json();
        assert_eq!((problem.status, &*problem.problem_type), (409, "/problems/held"));
        assert!(problem.findings[0].message.contains(reason), "{problem:?}");
        let (path, _) = only_held_edition(node).await;
        assert_eq!(
            send_as_operator(node, "GET", &format!("{path}/file"), JSON, "").await.text(),
            content
        );
        assert_eq!(get(node, &format!("{path}/file")).await.status, 401);
        assert_eq!(nightly.rows().await, Some(50));
    }

    // A sound upload supersedes the held one.
    let (superseded, _) = only_held_edition(node).await;
    assert_eq!(nightly.put(&sample_table(46, 0), "&guard=true").await.status, 200);
    assert_eq!((held_editions(node).await.len(), node.files_in("held")), (0, 0));
    assert_eq!(
        send_as_operator(node, "POST", &format!("{superseded}/accept"), JSON, "").await.status,
        404
    );

    // The next one is discarded.
    nightly.put(&sample_table(1, 0), "&guard=true").await;
    assert_eq!(
        send_as_operator(node, "DELETE", &only_held_edition(node).await.0, JSON, "").await.status,
        200
    );
    assert_eq!((nightly.rows().await, node.files_in("held")), (Some(46), 0));

    // The last one is accepted, with 2 of the 46 rows left.
    nightly.put(&sample_table(2, 0), "&guard=true").await;
    let (path, _) = only_held_edition(node).await;
    let compared: Value = send_as_operator(node, "GET", &path, JSON, "").await.json();
    assert_eq!(compared["difference"]["counts"]["removed"], 44, "{compared}");
    assert_eq!(
        send_as_operator(node, "POST", &format!("{path}/accept"), JSON, "").await.status,
        200
    );
    assert_eq!((nightly.rows().await, held_editions(node).await.len()), (Some(2), 0));
}

#[tokio::test]
async fn the_guard_of_a_dataset_holds_uploads_and_can_allow_fewer_rows() {
    let nightly = Nightly::new().await;
    // With `ask`, a sharp change is refused (422). With the guard, it is held (409).
    assert_eq!(nightly.put(&sample_table(1, 0), "&ask=true").await.status, 422);
    nightly.send("PATCH", "/guard", r#"{"hold_uploads":true}"#).await;
    assert_eq!(nightly.put(&sample_table(0, 0), "").await.status, 409);

    let guard = nightly.send("PATCH", "/guard", r#"{"allow_shrink":true}"#).await;
    assert_eq!(guard.text(), r#"{"hold_uploads":true,"allow_shrink":true,"closed_periods":"ask"}"#);
    assert_eq!(nightly.put(&sample_table(0, 0), "").await.status, 200);
    assert!(held_editions(&nightly.node).await.is_empty());
    // Other columns are still held.
    assert_eq!(nightly.put("ort;antal\nA;1\n", "").await.status, 409);
}

#[tokio::test]
async fn a_file_that_no_longer_fits_its_specification_is_held() {
    let nightly = Nightly::new().await;
    let specification = r#"{"title":"Bad","iris":["https://spec.example/bad"],"schema":{"fields":
        [{"name":"strand","constraints":{"required":true}},{"name":"grader"}]}}"#;
    send_as_operator(&nightly.node, "POST", "/api/v1/specifications", JSON, specification).await;
    let path = format!("{}/files?name=b.csv&guard=true&language=en", nightly.path);
    let joining = format!("{path}&conforms_to=https://spec.example/bad");
    let fits = "id;strand;grader\n1;Åviken;17\n";
    let commands = nightly.node.world().commands;
    assert_eq!(
        send_as_operator(&nightly.node, "POST", &joining, "text/csv", fits).await.status,
        200
    );
    assert_eq!(nightly.node.world().commands, commands + 1, "one publication");
    let answer =
        send_as_operator(&nightly.node, "POST", &path, "text/csv", "id;x;y\n1;Åviken;17\n").await;
    assert!(answer.json::<Problem>().findings[0].message.contains("specification \"Bad\""));
}

#[tokio::test]
async fn a_clerk_reviews_a_held_edition_and_goes_back_to_an_earlier_one() {
    let nightly = Nightly::new().await;
    let browser = Browser::sign_in(&nightly.node).await;
    let dataset = ("dataset", &*nightly.id);
    nightly.put(&sample_table(5, 0), "&guard=true").await;
    let list = browser.get("/share/held?lang=en").await.text();
    assert!(list.contains("dropped from 50 to 5") && list.contains("natt.csv"), "{list}");
    let id = hidden_field(&list, "id");
    let review =
        browser.follow(&browser.post("/share/held/review?lang=en", &[("id", &id)]).await).await;
    assert!(review.text().contains("45 rows removed"), "{}", review.text());
    assert!(review.text().contains("The file replaces natt.csv"), "{}", review.text());

    // Without `anyway`, the form returns with a request for confirmation.
    let unanswered = browser.post("/share/files/share?lang=en", &[dataset]).await;
    assert!(unanswered.header("location").contains("unsaid"));
    assert_eq!(nightly.rows().await, Some(50));
    let shared = browser.post("/share/files/share?lang=en", &[dataset, ("anyway", "yes")]).await;
    assert_eq!((nightly.rows().await, held_editions(&nightly.node).await.len()), (Some(5), 0));

    let edition = hidden_field(&browser.follow(&shared).await.text(), "edition");
    let fields = [dataset, ("name", "natt.csv"), ("edition", &edition)];
    let page = browser.follow(&browser.post("/share/files/current?lang=en", &fields).await).await;
    assert!(page.text().contains("The earlier edition is current again."));
    assert_eq!(nightly.rows().await, Some(50));
}
