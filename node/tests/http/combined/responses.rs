//! Snapshots of whole responses: the same tables, read through every interface.

use std::fmt::Write as _;

use regex::Regex;
use serde_json::json;

use super::{Ledgers, SYDBY, expect_json};
use crate::http::{Answer, get, send_as_operator};

/// The values that differ between runs, and their placeholders. The files have dates of 2025.
const VARIABLE: [(&str, &str); 8] = [
    (r"\d{8}T[\d.]+Z-[0-9a-f]{48}", "[CITATION]"),
    (r"request \d+<", "request [ID]<"),
    (r#""queryTime": \d+"#, r#""queryTime": [TIME]"#),
    (r"20(2[6-9]|[3-9]\d)-\d\d-\d\d(T[\d:.]+(Z|\+00:00)?)?", "[DATE]"),
    (r"\(20(2[6-9]|[3-9]\d)\)", "([YEAR])"),
    (r"[0-9a-f]{64}", "[HASH]"),
    (r#"(version"?[:=] ?"?|has version )[0-9a-f]{16,}"#, "${1}[VERSION]"),
    (r"(?s)<!DOCTYPE.*?(<main.*?</main>).*?</html>", "$1"),
];

/// The headers that describe a table or a download.
const HEADERS: [&str; 6] =
    ["content-disposition", "link", "retry-after", "x-table", "x-total", "x-file"];

/// Requests to one node, with their responses.
struct Transcript {
    ledgers: Ledgers,
    text: String,
}

impl Transcript {
    /// Starts with the sample ledgers. Sydby's January file has a second edition.
    async fn of_sample_ledgers() -> Self {
        let ledgers = Ledgers::with_sydby_and_norrby().await;
        let corrected = format!("{}A4;2025-01-31;Taxi AB;0,10\n", super::JANUARY_A1_A2);
        ledgers.upload(SYDBY, "2025-01.csv", corrected).await;
        Self { ledgers, text: String::new() }
    }

    fn expand(&self, text: &str) -> String {
        let dataset = self.ledgers.dataset_id(SYDBY).to_string();
        text.replace("DATASET", &dataset).replace("SPECIFICATION", &self.ledgers.id)
    }

    async fn ckan_resource_id(&self) -> String {
        let path = self.expand("/api/3/action/package_show?id=DATASET");
        let package = expect_json(&get(&self.ledgers.node, &path).await);
        package["result"]["resources"][0]["id"].as_str().unwrap().to_owned()
    }

    fn add(&mut self, request: &str, answer: &Answer) {
        writeln!(self.text, "> {request}").unwrap();
        let names = answer.headers.iter().map(|(name, value)| (name.as_str(), value));
        for (name, value) in names.filter(|(name, _)| HEADERS.iter().any(|it| name.starts_with(it)))
        {
            writeln!(self.text, "{name}: {}", value.to_str().unwrap()).unwrap();
        }
        writeln!(self.text, "{}\n", answer.shown().replace("\r\n", "\n")).unwrap();
    }

    async fn record_responses(&mut self, paths: &[&str]) {
        for path in paths {
            let answer = get(&self.ledgers.node, &self.expand(path)).await;
            self.add(path, &answer);
        }
    }

    async fn record_tool_call(&mut self, tool: &str, arguments: serde_json::Value) {
        let params = json!({ "name": tool, "arguments": arguments });
        let call = json!({ "jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": params });
        let body = self.expand(&call.to_string());
        let answer =
            send_as_operator(&self.ledgers.node, "POST", "/mcp", "application/json", &body).await;
        let result = expect_json(&answer)["result"]["structuredContent"].take();
        writeln!(self.text, "> {tool} {arguments}\n{result:#}\n").unwrap();
    }

    fn into_snapshot_text(self) -> String {
        let dataset = self.ledgers.dataset_id(SYDBY).to_string();
        let text =
            self.text.replace(&dataset, "DATASET").replace(&self.ledgers.id, "SPECIFICATION");
        let text = VARIABLE.iter().fold(text, |text, (pattern, placeholder)| {
            Regex::new(pattern).unwrap().replace_all(&text, *placeholder).into_owned()
        });
        // Line breaks before block elements make a page's snapshot readable.
        Regex::new("<(h[1-3]|p|tr|li|form|g|figure|details)[ >]")
            .unwrap()
            .replace_all(&text, "\n$0")
            .into()
    }
}

#[tokio::test]
async fn the_api_serves_a_table() {
    let mut transcript = Transcript::of_sample_ledgers().await;
    let paths = [
        "/api/v1/datasets/DATASET/rows?_limit=1&_sort_desc=belopp",
        "/api/v1/datasets/DATASET/rows?leverant%C3%B6r__groupby&belopp__sum",
        "/api/v1/datasets/DATASET/rows?_file=2025-02.csv&_format=csv-semicolon",
        "/api/v1/datasets/DATASET/rows?_format=jsonl&_limit=1",
        "/api/v1/datasets/DATASET/changes",
        "/api/v1/datasets/DATASET/changes?_file=2025-02.csv",
        "/api/v1/datasets/DATASET/rows?_file=other.csv",
        "/api/v1/datasets/DATASET/rows?_table=x",
        "/api/v1/datasets/DATASET/rows?_table=3",
        "/api/v1/datasets/DATASET/rows?_edition=x",
        &format!("/api/v1/datasets/DATASET/rows?_edition={}", "a".repeat(64)),
        "/api/v1/datasets/DATASET/rows?amount=1",
        "/api/v1/datasets/DATASET/rows?_limit=many",
        "/api/v1/datasets/DATASET/rows?_format=pdf",
        "/dataset/DATASET/file/2025-02.csv",
    ];

    transcript.record_responses(&paths).await;

    insta::assert_snapshot!(transcript.into_snapshot_text());
}

#[tokio::test]
async fn the_api_serves_a_combined_table() {
    let mut transcript = Transcript::of_sample_ledgers().await;
    let paths = [
        "/api/v1/specifications/SPECIFICATION/rows?_limit=1&_complete=true",
        "/api/v1/specifications/SPECIFICATION/rows?source_publisher__groupby&belopp__sum&_format=csv",
        "/api/v1/specifications/SPECIFICATION/rows?_version=0",
        "/api/v1/specifications/SPECIFICATION/rows?_complete=perhaps",
        "/api/v1/specifications/SPECIFICATION/rows?_file=a.csv",
        "/api/v1/specifications/00000000/rows",
    ];

    transcript.record_responses(&paths).await;

    insta::assert_snapshot!(transcript.into_snapshot_text());
}

#[tokio::test]
async fn the_compatibility_apis_and_feeds_serve_a_table() {
    let mut transcript = Transcript::of_sample_ledgers().await;
    let resource = transcript.ckan_resource_id().await;
    let paths = [
        &format!("/api/3/action/datastore_search?resource_id={resource}&limit=2&sort=belopp"),
        &format!("/api/3/action/datastore_search?resource_id={resource}&fields=amount"),
        &format!("/datastore/dump/{resource}"),
        "/rowstore/dataset/DATASET?_limit=1",
        "/rowstore/dataset/DATASET/export",
        "/feeds/custom.atom?q=title:(",
        "/feeds/custom.atom?q=title:south",
    ];

    transcript.record_responses(&paths).await;

    insta::assert_snapshot!(transcript.into_snapshot_text());
}

#[tokio::test]
async fn assistants_get_a_table() {
    let mut transcript = Transcript::of_sample_ledgers().await;
    let sum = json!([{ "function": "sum", "column": "belopp" }]);
    let calls = [
        ("search_datasets", json!({ "query": "south" })),
        ("get_dataset", json!({ "dataset": "DATASET" })),
        ("query_rows", json!({ "dataset": "DATASET", "aggregates": sum })),
        ("query_rows", json!({ "dataset": "DATASET", "file": "other.csv" })),
        ("query_combined_table", json!({ "specification": "SPECIFICATION", "aggregates": sum })),
        ("query_combined_table", json!({ "specification": "SPECIFICATION", "version": "0" })),
    ];

    for (tool, arguments) in calls {
        transcript.record_tool_call(tool, arguments).await;
    }

    insta::assert_snapshot!(transcript.into_snapshot_text());
}

#[tokio::test]
async fn the_web_ui_shows_a_table() {
    let mut transcript = Transcript::of_sample_ledgers().await;
    let paths = [
        "/dataset/DATASET/table?lang=en",
        "/dataset/DATASET/table?lang=en&leverant%C3%B6r__groupby&belopp__sum",
        "/dataset/DATASET/table?lang=en&_file=other.csv",
        "/dataset/DATASET/changes?lang=en&_file=2025-02.csv",
        "/specification/SPECIFICATION/compare?lang=en",
    ];

    transcript.record_responses(&paths).await;

    insta::assert_snapshot!(transcript.into_snapshot_text());
}
