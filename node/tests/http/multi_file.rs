//! Multi-file tables: how they are stated, read through each interface, and built.

use axum::body::Body;
use axum::http::{Request, StatusCode};
use dela_protocol::id::EntityId;
use serde_json::{Value, json};

use super::combined::field_of_each;
use super::fixture::{Node, empty_node};
use super::requests::{assert_contains_all, expect_json, request_as_operator};
use super::{Answer, get, send, send_as_operator};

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
mod untidy;

const HEADER: &str = "Datum;Leverantör;Konto;Belopp\n";

/// Returns three payments. Those of month `n` have the sum `600.75 + 3n`.
fn payments(month: u32) -> String {
    let row = |(day, supplier, amount): (u32, &str, u32)| {
        format!("2025-{month:02}-{day:02};{supplier};Inköp;{},25\n", amount + month)
    };
    [(1, "Skolmat AB", 100), (15, "Taxi AB", 200), (28, "Skolmat AB", 300)].map(row).concat()
}

fn month(number: u32) -> String {
    format!("{HEADER}{}", payments(number))
}

fn turtle(name: &str, more: &str) -> String {
    format!(
        "@prefix dct: <http://purl.org/dc/terms/> . <https://data.example/{name}> a \
         <http://www.w3.org/ns/dcat#Dataset> ; dct:title \"Fakturor 2025\"@sv {more} ."
    )
}

/// A dataset at a node.
#[derive(Clone, Copy)]
struct Dataset<'a> {
    node: &'a Node,
    id: EntityId,
}

impl<'a> Dataset<'a> {
    async fn new(node: &'a Node, name: &str) -> Self {
        expect_json(
            &send_as_operator(node, "POST", "/api/v1/datasets", "text/turtle", &turtle(name, ""))
                .await,
        );
        Self { node, id: EntityId::of(&node.own, &format!("https://data.example/{name}")) }
    }

    /// Shares the first months as `01.csv` and so on, with further parameters.
    async fn with_months(node: &'a Node, count: u32, parameters: &str) -> Self {
        let dataset = Self::new(node, "ledger").await;
        for number in 1..=count {
            dataset.put(&format!("{number:02}.csv{parameters}"), month(number)).await;
        }
        dataset
    }

    /// Shares the first months as parts of the table `year`.
    async fn year(node: &'a Node, count: u32) -> Self {
        Self::with_months(node, count, "&part_of=year").await
    }

    fn path(self, rest: &str) -> String {
        format!("/api/v1/datasets/{}{rest}", self.id)
    }

    /// Uploads a file. Further query parameters may follow the name, as in `a.csv&guard=true`.
    async fn try_put(self, name: &str, content: impl Into<Body>) -> Answer {
        let request = Request::post(self.path(&format!("/files?name={name}")));
        let request = request.header("authorization", format!("Bearer {}", super::TOKEN));
        send(&self.node.router, request.body(content.into()).unwrap()).await
    }

    async fn put(self, name: &str, content: impl Into<Body>) -> Value {
        expect_json(&self.try_put(name, content).await)
    }

    /// Uploads a file as a part of the table `year`.
    async fn add(self, name: &str, content: impl Into<Body>) {
        self.put(&format!("{name}&part_of=year"), content).await;
    }

    async fn remove(self, name: &str) {
        let answer =
            request_as_operator(self.node, "DELETE", &self.path(&format!("/files?name={name}")))
                .await;
        assert!(answer.status.is_success(), "{}", answer.text());
    }

    /// Requests a change to how the files are grouped into tables.
    async fn try_change(self, change: Value) -> Answer {
        send_as_operator(
            self.node,
            "PATCH",
            &self.path("/tables"),
            "application/json",
            &change.to_string(),
        )
        .await
    }

    async fn change(self, change: Value) -> Value {
        expect_json(&self.try_change(change).await)
    }

    /// Masks a supplier's name in a file or a table.
    async fn mask_supplier(self, name: &str, supplier: &str) {
        let rule = json!({ "action": "mask", "columns": ["Leverantör"], "filter": { "Leverantör": supplier } });
        let path = self.path(&format!("/redaction?name={name}"));
        let change = json!({ "rules": [rule] }).to_string();
        expect_json(
            &send_as_operator(self.node, "PATCH", &path, "application/json", &change).await,
        );
    }

    async fn get(self, rest: &str) -> Answer {
        get(self.node, &self.path(&rest.replace('ö', "%C3%B6"))).await
    }

    async fn rows(self, query: &str) -> Value {
        expect_json(&self.get(&format!("/rows?{query}")).await)
    }

    async fn status(self, query: &str) -> StatusCode {
        self.get(&format!("/rows?{query}")).await.status
    }

    async fn count(self) -> Value {
        self.rows("").await["total"].take()
    }

    /// Returns the sum of the column `Belopp`.
    async fn sum(self) -> Value {
        self.rows("Belopp__sum").await["rows"][0]["Belopp__sum"].take()
    }
}

/// Returns the codes of a result's warnings.
fn codes(result: &Value) -> Vec<String> {
    field_of_each(&result["warnings"], "code")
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
