//! Multi-file tables: how they are stated, read through each interface, and built.

use axum::body::Body;
use axum::http::{Request, StatusCode};
use dela_protocol::id::EntityId;
use serde_json::{Value, json};

use super::combined::field_of_each;
use super::fixture::{Node, empty_node};
use super::held::{held_editions, only_held_edition};
use super::requests::{assert_contains_all, expect_json, get_page, request_as_operator};
use super::share::Browser;
use super::{Answer, get, mcp, send, send_as_operator};

mod addresses;
mod answers;
mod building;
mod citing;
mod closed_periods;
mod columns;
mod pages;
mod period_warnings;
mod periods;
mod property;
mod reading;
mod stating;
mod unsorted;
mod untidy;

const JANUARY: u32 = 1;
const FEBRUARY: u32 = 2;
const MARCH: u32 = 3;
const APRIL: u32 = 4;
const MAY: u32 = 5;
const JUNE: u32 = 6;
const DECEMBER: u32 = 12;

const HEADER: &str = "Datum;Leverantör;Konto;Belopp\n";

/// The number of rows in [`three_payments`].
const ROWS_PER_MONTH: usize = 3;

/// Returns a file with payments on the 1st, 15th and 28th of a month of 2025. The second is to Taxi
/// AB and the others to Skolmat AB. The amounts are 100.25, 200.25 and 300.25, plus the month.
fn three_payments(month: u32) -> String {
    let row = |(day, supplier, amount): (u32, &str, u32)| {
        format!("2025-{month:02}-{day:02};{supplier};Inköp;{},25\n", amount + month)
    };
    let rows = [(1, "Skolmat AB", 100), (15, "Taxi AB", 200), (28, "Skolmat AB", 300)].map(row);
    format!("{HEADER}{}", rows.concat())
}

/// Returns the sum of the [`three_payments`] of these months.
fn sum_of_payments(months: &[u32]) -> f64 {
    months.iter().map(|month| 600.75 + f64::from(3 * month)).sum()
}

fn without_header(file: &str) -> &str {
    file.split_once('\n').unwrap().1
}

fn dataset_turtle(name: &str, more: &str) -> String {
    format!(
        "@prefix dct: <http://purl.org/dc/terms/> . <https://data.example/{name}> a \
         <http://www.w3.org/ns/dcat#Dataset> ; dct:title \"Fakturor 2025\"@sv {more} ."
    )
}

/// Returns the path and the query of a URL that the node has handed out.
fn path_of(url: &Value) -> String {
    let url = url.as_str().unwrap();
    format!("/{}", url.splitn(4, '/').last().unwrap())
}

async fn get_json(node: &Node, path: &str) -> Value {
    expect_json(&get(node, path).await)
}

/// Returns the causes of the node's problems of a kind.
async fn problems_of_kind(node: &Node, kind: &str) -> Vec<String> {
    let all = expect_json(&request_as_operator(node, "GET", "/api/v1/problems?language=en").await);
    let own = all["problems"].as_array().unwrap().iter().filter(|it| it["kind"] == kind);
    own.map(|problem| problem["cause"].as_str().unwrap().to_owned()).collect()
}

/// Accepts the only held edition, with these answers to its questions.
async fn try_accept_held_with(node: &Node, answers: &str) -> Answer {
    let (held, _) = only_held_edition(node).await;
    request_as_operator(node, "POST", &format!("{held}/accept?{answers}")).await
}

async fn accept_held(node: &Node) {
    expect_json(&try_accept_held_with(node, "").await);
}

/// Returns the API path of an edition in the list of held ones.
fn held_path(edition: &Value) -> String {
    format!("/api/v1/held/{}", edition["id"].as_str().unwrap())
}

/// A dataset at a node, with the title "Fakturor 2025".
#[derive(Clone, Copy)]
struct Dataset<'a> {
    node: &'a Node,
    id: EntityId,
}

impl<'a> Dataset<'a> {
    async fn new(node: &'a Node, name: &str) -> Self {
        let turtle = dataset_turtle(name, "");
        expect_json(
            &send_as_operator(node, "POST", "/api/v1/datasets", "text/turtle", &turtle).await,
        );
        Self { node, id: EntityId::of(&node.own, &format!("https://data.example/{name}")) }
    }

    /// Uploads files that belong to no table. Each has the [`three_payments`] of the month that
    /// begins its name, as in `01.csv`. Options may follow a name.
    async fn with_ungrouped_files(node: &'a Node, names: &[&str]) -> Self {
        let dataset = Self::new(node, "ledger").await;
        for name in names {
            dataset.upload(name, three_payments(name[..2].parse().unwrap())).await;
        }
        dataset
    }

    /// Like [`Self::with_ungrouped_files`], but the files are parts of the table `year`.
    async fn with_year_table(node: &'a Node, names: &[&str]) -> Self {
        let dataset = Self::new(node, "ledger").await;
        for name in names {
            dataset.upload_part(name, three_payments(name[..2].parse().unwrap())).await;
        }
        dataset
    }

    fn api_path(self, rest: &str) -> String {
        format!("/api/v1/datasets/{}{rest}", self.id)
    }

    /// Uploads a file. Further query parameters may follow the name, as in `a.csv&guard=true`.
    async fn try_upload(self, name: &str, content: impl Into<Body>) -> Answer {
        let request = Request::post(self.api_path(&format!("/files?name={name}")));
        let request = request.header("authorization", format!("Bearer {}", super::TOKEN));
        send(&self.node.router, request.body(content.into()).unwrap()).await
    }

    async fn upload(self, name: &str, content: impl Into<Body>) -> Value {
        expect_json(&self.try_upload(name, content).await)
    }

    /// Uploads a file as a part of the table `year`.
    async fn upload_part(self, name: &str, content: impl Into<Body>) -> Value {
        self.upload(&format!("{name}&part_of=year"), content).await
    }

    /// Uploads a part that is held for review if it looks doubtful.
    async fn try_upload_guarded_part(self, name: &str, content: impl Into<Body>) -> Answer {
        self.try_upload(&format!("{name}&part_of=year&guard=true"), content).await
    }

    /// Like [`Self::try_upload_guarded_part`], but the part must be published.
    async fn upload_guarded_part(self, name: &str, content: impl Into<Body>) {
        expect_json(&self.try_upload_guarded_part(name, content).await);
    }

    async fn remove_file(self, name: &str) {
        let erase = if name.contains("&trash=") { "" } else { "&trash=false" };
        let path = self.api_path(&format!("/files?name={name}{erase}"));
        let answer = request_as_operator(self.node, "DELETE", &path).await;
        assert!(answer.status.is_success(), "{}", answer.text());
    }

    async fn remove_edition(self, name: &str, edition: &Value) {
        self.remove_file(&format!("{name}&edition={}", edition.as_str().unwrap())).await;
    }

    async fn send_json(self, method: &str, rest: &str, body: &Value) -> Answer {
        let path = self.api_path(rest);
        send_as_operator(self.node, method, &path, "application/json", &body.to_string()).await
    }

    /// Requests a change to how the files are grouped into tables.
    async fn try_change_tables(self, change: Value) -> Answer {
        self.send_json("PATCH", "/tables", &change).await
    }

    async fn change_tables(self, change: Value) -> Value {
        expect_json(&self.try_change_tables(change).await)
    }

    /// Adds a redaction rule to a file or a table.
    async fn add_rule(self, name: &str, rule: Value) {
        let change = json!({ "rules": [rule] });
        expect_json(&self.send_json("PATCH", &format!("/redaction?name={name}"), &change).await);
    }

    /// Masks a supplier's name in a file or a table.
    async fn mask_supplier(self, name: &str, supplier: &str) {
        let filter = json!({ "Leverantör": supplier });
        self.add_rule(
            name,
            json!({ "action": "mask", "columns": ["Leverantör"], "filter": filter }),
        )
        .await;
    }

    async fn schema_of(self, name: &str) -> Value {
        self.get_json(&format!("/schema?_file={name}")).await
    }

    /// Sets the schema of a file or a table. Options may follow its name.
    async fn try_set_schema_of(self, name: &str, schema: &Value) -> Answer {
        self.send_json("PUT", &format!("/schema?_file={name}"), schema).await
    }

    async fn set_schema_of(self, name: &str, schema: &Value) -> Value {
        expect_json(&self.try_set_schema_of(name, schema).await)
    }

    /// Requests a resource of the dataset in the API.
    async fn get(self, rest: &str) -> Answer {
        get(self.node, &self.api_path(&percent_encode(rest))).await
    }

    async fn get_json(self, rest: &str) -> Value {
        expect_json(&self.get(rest).await)
    }

    /// Requests the API's description of the dataset.
    async fn get_description(self) -> Answer {
        self.get("").await
    }

    async fn description(self) -> Value {
        expect_json(&self.get_description().await)
    }

    async fn files_of_first_table(self) -> Value {
        self.get_json("/tables").await["tables"][0]["files"].take()
    }

    async fn query(self, query: &str) -> Value {
        self.get_json(&format!("/rows?{query}")).await
    }

    async fn all_rows(self) -> Value {
        self.query("").await
    }

    async fn query_status(self, query: &str) -> StatusCode {
        self.get(&format!("/rows?{query}")).await.status
    }

    async fn row_count(self) -> Value {
        self.all_rows().await["total"].take()
    }

    /// Returns the sum of the column `Belopp`.
    async fn sum_of_amounts(self) -> Value {
        self.query("Belopp__sum").await["rows"][0]["Belopp__sum"].take()
    }

    /// Returns one of the dataset's pages in English, such as `table` or `embed?_view=map`.
    async fn page(self, view: &str) -> String {
        let separator = if view.contains('?') { '&' } else { '?' };
        let path = format!("/dataset/{}/{}{separator}lang=en", self.id, percent_encode(view));
        get_page(self.node, &path).await
    }

    async fn front_page(self) -> String {
        get_page(self.node, &format!("/dataset/{}?lang=en", self.id)).await
    }

    /// Returns the staff's page for the dataset's files.
    async fn staff_page(self, clerk: &Browser<'_>) -> String {
        clerk.get(&format!("/share/files?dataset={}&lang=en", self.id)).await.text()
    }

    /// Submits one of the staff's forms about the dataset's files, and returns the next page.
    async fn submit_form(self, clerk: &Browser<'_>, form: &str, fields: &[(&str, &str)]) -> String {
        let id = self.id.to_string();
        let fields = [&[("dataset", id.as_str())], fields].concat();
        let submitted = clerk.post(&format!("/share/files/{form}?lang=en"), &fields).await;
        clerk.follow(&submitted).await.text()
    }

    /// Uploads a file in the web UI, and returns the next page.
    async fn upload_in_web_ui(self, clerk: &Browser<'_>, name: &str, content: &str) -> String {
        let sent = clerk.send_file(&self.id.to_string(), name, content).await;
        clerk.follow(&sent).await.text()
    }
}

/// Encodes the Swedish letters in the tests' column names.
fn percent_encode(text: &str) -> String {
    text.replace('å', "%C3%A5").replace('ö', "%C3%B6")
}

fn warning_codes(result: &Value) -> Vec<String> {
    field_of_each(&result["warnings"], "code")
}

#[track_caller]
fn assert_no_warnings(result: &Value) {
    assert_eq!(result["warnings"], json!([]));
}

/// Asserts that a result has a warning with this code, which mentions all of `texts`.
#[track_caller]
fn assert_warns(result: &Value, code: &str, texts: &[&str]) {
    let warnings = &result["warnings"];
    let found = warnings.as_array().unwrap().iter().find(|warning| warning["code"] == code);
    assert_contains_all(
        &found.unwrap_or_else(|| panic!("no {code} in {warnings}")).to_string(),
        texts,
    );
}
