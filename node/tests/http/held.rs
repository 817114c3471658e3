//! Uploads that look like a failed export or have a sharp change: refused, held, or published with
//! a warning, and the decisions that staff make about them.

use std::fmt::Write as _;

use dela_protocol::api::{DatasetView, Problem, PublishReport};
use serde_json::Value;

use super::files::submit;
use super::fixture::{Node, empty_node};
use super::requests::{
    assert_contains_all, expect_json, request_as_operator, try_put_csv, try_put_file,
};
use super::share::{Browser, hidden_field};
use super::{
    Answer, assert_contains, confirm_inferred_schema, get, post_dataset, publication_count,
    send_as_operator,
};

const JSON: &str = "application/json";
const DESCRIPTION: &str = r#"{"title":[{"text":"Bad"}],"description":[{"text":"Besök."}]}"#;

/// Returns a table with this many rows. Another seed gives other values.
pub(super) fn sample_table(rows: u64, seed: u64) -> String {
    (1..=rows).fold("id;badplats;besok\n".to_owned(), |mut text, row| {
        writeln!(text, "{row};Strand {row};{}", 100 + row + seed).unwrap();
        text
    })
}

/// Returns a table with this many rows. A longer one begins with the rows of a shorter one.
pub(super) fn table_of_rows(rows: u64) -> String {
    sample_table(rows, 0)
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
    async fn with_fifty_rows() -> Self {
        let node = empty_node();
        let id =
            post_dataset(&node, JSON, DESCRIPTION).await.json::<PublishReport>().id.to_string();
        let path = format!("/api/v1/datasets/{id}");
        let nightly = Self { node, path, id };
        assert_eq!(nightly.upload(&table_of_rows(50)).await.status, 200);
        confirm_inferred_schema(&nightly.node, &nightly.id).await;
        nightly
    }

    async fn send(&self, method: &str, path: &str, body: &str) -> Answer {
        send_as_operator(&self.node, method, &format!("{}{path}", self.path), JSON, body).await
    }

    async fn upload(&self, content: &str) -> Answer {
        self.upload_with("", content).await
    }

    /// Uploads an edition of `natt.csv`, with these further parameters.
    async fn upload_with(&self, options: &str, content: &str) -> Answer {
        let query = format!("name=natt.csv&language=en&{options}");
        let query = query.trim_end_matches('&');
        try_put_file(&self.node, &self.id, query, "application/octet-stream", content).await
    }

    async fn held_count(&self) -> usize {
        held_editions(&self.node).await.len()
    }

    /// Accepts the only edition that waits for review.
    async fn accept_held(&self) {
        let (path, _) = only_held_edition(&self.node).await;
        assert_eq!(
            request_as_operator(&self.node, "POST", &format!("{path}/accept")).await.status,
            200
        );
    }

    /// Rejects the only edition that waits for review.
    async fn reject_held(&self) {
        let (path, _) = only_held_edition(&self.node).await;
        assert_eq!(request_as_operator(&self.node, "DELETE", &path).await.status, 200);
    }

    async fn public_rows(&self) -> Option<u64> {
        get(&self.node, &format!("{}/rows", self.path)).await.json::<Value>()["total"].as_u64()
    }

    async fn editions(&self) -> Vec<String> {
        let view: DatasetView = get(&self.node, &self.path).await.json();
        view.files[0].editions.iter().map(|edition| edition.file.to_string()).collect()
    }
}

#[tokio::test]
async fn a_failed_export_is_refused_unless_it_is_forced() {
    let nightly = Nightly::with_fifty_rows().await;
    let empty_file = "";

    for failed_export in [
        empty_file,
        "FEL: anslutningen till databasen bröts\n",
        "Kunde inte ansluta\n",
        "<!DOCTYPE html><form><input name=\"user\"></form>",
        r#"{"error":{"code":500,"message":"Databasen svarar inte"}}"#,
        "<ows:ExceptionReport><ows:Exception>timeout</ows:Exception></ows:ExceptionReport>",
    ] {
        let problem: Problem = nightly.upload(failed_export).await.json();
        assert_eq!(problem.status, 422, "{failed_export}");
        assert_eq!(problem.findings[0].rule, "failed-export", "{failed_export}");
    }
    assert_eq!(nightly.public_rows().await, Some(50));
    assert_eq!(nightly.editions().await.len(), 1);
    assert_eq!(nightly.held_count().await, 0);

    let forced = nightly.upload_with("anyway=true", empty_file).await;
    assert_eq!(forced.status, 200);
    assert_eq!(nightly.editions().await.len(), 2);
}

#[tokio::test]
async fn publishing_the_dataset_again_with_a_failed_export_does_not_evade_the_check() {
    let nightly = Nightly::with_fifty_rows().await;
    let login_page = stage_upload(&nightly.node, "<html>Logga in</html>");

    let with_file = format!("/api/v1/datasets?upload={login_page}&name=natt.csv");
    let answer = send_as_operator(&nightly.node, "POST", &with_file, JSON, DESCRIPTION).await;

    assert_eq!(answer.json::<Problem>().findings[0].rule, "failed-export");
    assert_eq!(nightly.public_rows().await, Some(50));
}

/// Stores a finished upload, and returns the id by which a later request can share it.
fn stage_upload(node: &Node, content: &str) -> String {
    let draft = node.publisher.files().draft();
    std::fs::write(draft.path(), content).unwrap();
    let received = dela_node::files::Files::received(draft).unwrap();
    node.publisher.uploads().hold(&received).unwrap().to_string()
}

#[tokio::test]
async fn an_unguarded_sharp_change_is_published_with_a_warning_and_can_be_rejected() {
    let only_headings = table_of_rows(0);
    let other_columns = "ort;antal\nA;1\nB;2\n";
    let no_table = "[]";

    for (content, rows) in [(&*only_headings, Some(0)), (other_columns, Some(2)), (no_table, None)]
    {
        let nightly = Nightly::with_fifty_rows().await;

        let answer = nightly.upload(content).await;
        assert_eq!(answer.status, 200, "{}", answer.text());
        assert_contains(&answer.text(), r#""rule":"sharp-change""#);
        if rows.is_some() {
            assert_eq!(nightly.public_rows().await, rows);
        }

        nightly.reject_held().await;
        assert_eq!(nightly.public_rows().await, Some(50));
        assert_eq!(nightly.held_count().await, 0);
    }
}

#[tokio::test]
async fn the_last_good_edition_outlasts_the_limit_on_editions() {
    let nightly = Nightly::with_fifty_rows().await;
    let good_edition = nightly.editions().await.remove(0);
    let editions_max = 12;

    for night in 1..=14 {
        let three_new_rows = sample_table(3, night);
        let answer = nightly.upload(&three_new_rows).await;
        assert_eq!(answer.status, 200);
    }

    let editions = nightly.editions().await;
    assert_eq!(editions.len(), editions_max);
    assert_eq!(editions.last(), Some(&good_edition));
    let (_, finding) = only_held_edition(&nightly.node).await;
    assert_eq!(finding, "sharp-change");

    nightly.accept_held().await;
    assert_eq!(nightly.public_rows().await, Some(3));
    assert_eq!(nightly.held_count().await, 0);

    let revert = format!("/files/current?name=natt.csv&edition={good_edition}");
    expect_json(&nightly.send("POST", &revert, "").await);
    assert_eq!(nightly.public_rows().await, Some(50));
    let files: Value = get(&nightly.node, &format!("{}/files", nightly.path)).await.json();
    assert_eq!(files["files"][0]["schema_status"], "confirmed");
}

#[tokio::test]
async fn a_guarded_upload_is_held_until_it_is_accepted_discarded_or_superseded() {
    let nightly = Nightly::with_fifty_rows().await;
    let ends_with_error = table_of_rows(40) + "ORA-01555: snapshot too old\n";
    let lacks_a_column =
        table_of_rows(50).replace(";Strand", " Strand").replace("id;badplats", "id");

    assert_is_held_because(&nightly, &table_of_rows(25), "from 50 to 25").await;
    assert_is_held_because(&nightly, &ends_with_error, "ends with an error").await;
    assert_is_held_because(&nightly, &lacks_a_column, "missing: badplats").await;

    assert_a_sound_upload_supersedes_the_hold(&nightly, &table_of_rows(46)).await;

    nightly.upload_with("guard=true", &table_of_rows(1)).await;
    nightly.reject_held().await;
    assert_eq!(nightly.public_rows().await, Some(46));
    assert_eq!(nightly.node.files_in("held"), 0);

    nightly.upload_with("guard=true", &table_of_rows(2)).await;
    let (hold, _) = only_held_edition(&nightly.node).await;
    let review: Value = request_as_operator(&nightly.node, "GET", &hold).await.json();
    assert_eq!(review["difference"]["counts"]["removed"], 46 - 2, "{review}");
    nightly.accept_held().await;
    assert_eq!(nightly.public_rows().await, Some(2));
    assert_eq!(nightly.held_count().await, 0);
}

/// Uploads a file with the guard, and checks that only staff can see it.
async fn assert_is_held_because(nightly: &Nightly, content: &str, reason: &str) {
    let problem: Problem = nightly.upload_with("guard=true&anyway=true", content).await.json();
    assert_eq!(problem.status, 409);
    assert_eq!(problem.problem_type, "/problems/held");
    assert_contains(&problem.findings[0].message, reason);

    let (hold, _) = only_held_edition(&nightly.node).await;
    let held_file = format!("{hold}/file");
    assert_eq!(request_as_operator(&nightly.node, "GET", &held_file).await.text(), content);
    assert_eq!(get(&nightly.node, &held_file).await.status, 401);
    assert_eq!(nightly.public_rows().await, Some(50));
}

async fn assert_a_sound_upload_supersedes_the_hold(nightly: &Nightly, content: &str) {
    let (hold, _) = only_held_edition(&nightly.node).await;

    let upload = nightly.upload_with("guard=true", content).await;

    assert_eq!(upload.status, 200);
    assert_eq!(nightly.held_count().await, 0);
    assert_eq!(nightly.node.files_in("held"), 0);
    let acceptance = request_as_operator(&nightly.node, "POST", &format!("{hold}/accept")).await;
    assert_eq!(acceptance.status, 404);
}

#[tokio::test]
async fn the_guard_of_a_dataset_holds_uploads_and_can_allow_fewer_rows() {
    let nightly = Nightly::with_fifty_rows().await;
    let refused = nightly.upload_with("ask=true", &table_of_rows(1)).await;
    assert_eq!(refused.status, 422, "without the guard, nothing is held");

    nightly.send("PATCH", "/guard", r#"{"hold_uploads":true}"#).await;
    let held = nightly.upload(&table_of_rows(0)).await;
    assert_eq!(held.status, 409);

    let guard = nightly.send("PATCH", "/guard", r#"{"allow_shrink":true}"#).await;
    assert_eq!(guard.text(), r#"{"hold_uploads":true,"allow_shrink":true,"closed_periods":"ask"}"#);
    let allowed = nightly.upload(&table_of_rows(0)).await;
    assert_eq!(allowed.status, 200);
    assert_eq!(nightly.held_count().await, 0);

    let other_columns = nightly.upload("ort;antal\nA;1\n").await;
    assert_eq!(other_columns.status, 409);
}

#[tokio::test]
async fn a_file_that_no_longer_fits_its_specification_is_held() {
    let Nightly { node, id, .. } = Nightly::with_fifty_rows().await;
    let specification = r#"{"title":"Bad","iris":["https://spec.example/bad"],"schema":{"fields":
        [{"name":"strand","constraints":{"required":true}},{"name":"grader"}]}}"#;
    send_as_operator(&node, "POST", "/api/v1/specifications", JSON, specification).await;
    let guarded = "name=b.csv&guard=true&language=en";

    let publications_before = publication_count(&node);
    let conforming = format!("{guarded}&conforms_to=https://spec.example/bad");
    let first = try_put_csv(&node, &id, &conforming, "id;strand;grader\n1;Åviken;17\n").await;
    assert_eq!(first.status, 200);
    assert_eq!(publication_count(&node), publications_before + 1);

    let without_required_column = try_put_csv(&node, &id, guarded, "id;x;y\n1;Åviken;17\n").await;
    let problem: Problem = without_required_column.json();
    assert_contains(&problem.findings[0].message, "specification \"Bad\"");
}

#[tokio::test]
async fn a_clerk_reviews_a_held_edition_and_goes_back_to_an_earlier_one() {
    let nightly = Nightly::with_fifty_rows().await;
    nightly.upload_with("guard=true", &table_of_rows(5)).await;
    let browser = Browser::sign_in(&nightly.node).await;
    let dataset = ("dataset", nightly.id.as_str());

    let list = browser.get("/share/held?lang=en").await.text();
    assert_contains_all(&list, &["dropped from 50 to 5", "natt.csv"]);
    let hold = hidden_field(&list, "id");
    let review = submit(&browser, "/share/held/review?lang=en", &[("id", &hold)]).await;
    assert_contains_all(&review, &["45 rows removed", "The file replaces natt.csv"]);

    let unconfirmed = browser.post("/share/files/share?lang=en", &[dataset]).await;
    assert_contains(unconfirmed.header("location"), "unsaid");
    assert_eq!(nightly.public_rows().await, Some(50));

    let confirmed =
        submit(&browser, "/share/files/share?lang=en", &[dataset, ("anyway", "yes")]).await;
    assert_eq!(nightly.public_rows().await, Some(5));
    assert_eq!(nightly.held_count().await, 0);

    let earlier_edition = hidden_field(&confirmed, "edition");
    let revert = [dataset, ("name", "natt.csv"), ("edition", &earlier_edition)];
    let reverted = submit(&browser, "/share/files/current?lang=en", &revert).await;
    assert_contains(&reverted, "The earlier edition is current again.");
    assert_eq!(nightly.public_rows().await, Some(50));
}
