//! Grouping and downloads with `dela rows`, also from older nodes that return rows in pages.

use std::fs;

use crate::node::{CannedResponse, FakeNode, ID, temporary_file};

/// Returns the line of the last request, with underscores decoded.
fn last_query(node: &FakeNode) -> String {
    node.last_request().line.replace("%5F", "_")
}

#[test]
fn grouping_flags_become_parameters_that_an_older_node_does_not_ignore() {
    let node = FakeNode::start();
    let flags = "--group-by dag:month -g namn --sum belopp --count --count=namn -w belopp__max";

    node.dela_line(&format!("rows {ID} {flags}")).expect_success();

    let query = last_query(&node);
    let expected = "belopp__max=true&dag__groupby=month&namn__groupby=true&belopp__sum=true&\
                    __count=true&namn__count=true";
    assert!(query.contains(expected), "{query}");
}

/// Starts a node whose table has two rows and the warning "has totals". The content of a download
/// is the name of the requested format.
fn node_that_echoes_the_format() -> FakeNode {
    FakeNode::answering(|request| {
        if let Some((_, format)) = request.line.split_once("format=") {
            return CannedResponse::new(200, "application/octet-stream", format)
                .with("x-total-count", "2")
                .with("x-table-warnings", "includes-totals");
        }
        let warning = r#"{"code":"includes-totals","message":{"sv":"Totaler.","en":"has totals"}}"#;
        let page = format!(r#"{{"total":2,"columns":[],"rows":[],"warnings":[{warning}]}}"#);
        CannedResponse::new(200, "application/json", page)
    })
}

#[test]
fn a_download_has_the_format_of_its_extension() {
    let node = node_that_echoes_the_format();
    let folder = tempfile::tempdir().unwrap();

    for (name, format) in [("a.csv", "csv"), ("a.XLSX", "xlsx"), ("a.parquet", "parquet")] {
        let path = folder.path().join(name);

        let result = node.dela(&["rows", ID, "-o", path.to_str().unwrap()]);

        result.assert_exit_code(0);
        result.assert_stderr_contains("warning: has totals\nwrote 2 rows to ");
        assert_eq!(fs::read_to_string(path).unwrap(), format);
    }
}

#[test]
fn an_unknown_extension_needs_a_format() {
    let result = node_that_echoes_the_format().dela(&["rows", ID, "-o", "a.pdf"]);

    result.assert_exit_code(2);
    result.assert_stderr_contains("--format");
}

/// An aggregate always has one result row, so only `matching_rows` shows that nothing matched.
fn node_with_sum_of(matching_rows: u32) -> FakeNode {
    FakeNode::answering(move |request| {
        if request.line.contains("format=csv") {
            return CannedResponse::new(200, "text/csv", "a__sum\r\n\"\"\r\n")
                .with("x-total-count", "1");
        }
        let page =
            format!(r#"{{"total":1,"matching_rows":{matching_rows},"columns":[],"rows":[]}}"#);
        CannedResponse::new(200, "application/json", page)
    })
}

#[test]
fn a_sum_of_no_rows_fails_as_other_queries_without_a_match_do() {
    for (matching_rows, exit_code) in [(0, 1), (3, 0)] {
        let node = node_with_sum_of(matching_rows);

        for output_flag in ["--quiet", "--json", "--csv"] {
            let result = node.dela(&["rows", ID, "--sum", "a", "-w", "b=c", output_flag]);
            result.assert_exit_code(exit_code);
        }
    }
}

#[test]
fn a_broken_download_fails_without_touching_the_earlier_file() {
    let node =
        FakeNode::answering(|_| CannedResponse::new(200, "text/csv", "a\r\n1\r\n").broken_off());
    let (folder, file) = temporary_file("a.csv", "earlier");

    let to_file = node.dela(&["rows", ID, "-o", &file]);
    let to_stdout = node.dela(&["rows", ID, "--csv"]);

    assert_ne!(to_file.code, 0);
    assert_ne!(to_stdout.code, 0);
    assert_eq!(fs::read_to_string(&file).unwrap(), "earlier");
    assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1);
}

/// Starts a node that refuses unlimited CSV and returns one row at a time, of two. The second
/// page reports `later_total`.
fn older_node_with_two_pages(later_total: &'static str) -> FakeNode {
    FakeNode::answering(move |request| {
        let is_csv = request.line.contains("=csv");
        let is_first = !request.line.contains("after=1");
        if is_csv && !request.line.contains("limit=") {
            return CannedResponse::problem(
                400,
                "bad-request",
                "the answer is longer than 64 MiB",
                "",
            );
        }
        let row = if is_first { 1 } else { 2 };
        let body = if is_csv { format!("a\r\n{row}\r\n") } else { format!("{{\"a\":{row}}}\n") };
        let page = CannedResponse::new(200, "text/plain", body);
        if is_first {
            page.with("x-total-count", "2").with("link", "</rows?_after=1>; rel=\"next\"")
        } else {
            page.with("x-total-count", later_total)
        }
    })
}

#[test]
fn the_pages_of_an_older_node_are_joined() {
    let unchanged_total = "2";
    let node = older_node_with_two_pages(unchanged_total);

    assert_eq!(node.dela(&["rows", ID, "--csv"]).expect_success(), "a\r\n1\r\n2\r\n");
    assert_eq!(node.dela(&["rows", ID, "--jsonl"]).expect_success(), "{\"a\":1}\n{\"a\":2}\n");
    assert_eq!(node.dela(&["rows", ID, "--csv", "--limit", "1"]).expect_success(), "a\r\n1\r\n");
}

#[test]
fn a_table_that_changes_between_pages_is_an_error() {
    let changed_total = "3";

    let result = older_node_with_two_pages(changed_total).dela(&["rows", ID, "--csv"]);

    assert_ne!(result.code, 0);
    result.assert_stderr_contains("the table changed");
}

#[test]
fn an_invalid_query_fails_a_download_with_the_nodes_message() {
    let node =
        FakeNode::answering(|_| CannedResponse::problem(400, "bad-request", "no column b", ""));

    let result = node.dela(&["rows", ID, "--csv", "-w", "b=c"]);

    result.assert_exit_code(1);
    result.assert_stderr_contains("no column b");
}

/// Starts a node that has no dataset, but the specification "Ledger". Its combined table lacks a
/// file from Norrby.
fn node_with_partial_specification() -> FakeNode {
    FakeNode::answering(|request| {
        let agency = "ab".repeat(32);
        if request.line.contains("/datasets?") {
            let page = serde_json::json!({ "total": 0, "datasets": [], "facets": [] });
            return CannedResponse::json(&page);
        }

        if request.line.contains("/specifications?") {
            let ledger = serde_json::json!({
                "id": ID, "iri": "urn:x:1", "iris": [], "title": "Ledger", "agency": agency,
                "agency_name": "Sydby", "issued_at": "2026-01-01T00:00:00Z",
            });
            let page = serde_json::json!({ "total": 1, "specifications": [ledger] });
            return CannedResponse::json(&page);
        }

        if request.line.contains("/datasets/") {
            return CannedResponse::problem(404, "not-found", "there is no dataset", "");
        }

        if request.line.contains("format=csv") {
            let rows =
                CannedResponse::new(200, "text/csv", "a\r\n1\r\n").with("x-total-count", "1");
            return rows.with("x-table-version", "v1").with("x-table-partial", "true");
        }

        // One body serves as the specification and as its rows.
        let body = serde_json::json!({
            "id": ID, "iri": "urn:x:1", "iris": [], "title": "Ledger", "agency": agency,
            "agency_name": "Sydby", "issued_at": "2026-01-01T00:00:00Z", "key": [],
            "total": 1, "columns": [], "rows": [],
            "warnings": if request.line.contains("/rows") {
                serde_json::json!([{ "code": "partial", "message": { "sv": "", "en": "is partial" } }])
            } else {
                serde_json::json!([])
            },
            "partial": true, "version": "v1", "editions": [], "licences": ["CC0-1.0"],
            "missing": [{
                "publisher": "Norrby", "agency_name": "Norrby", "agency": agency, "dataset": ID,
                "file": "a.csv", "reason": "unreachable", "message": "Down.", "partial": true,
            }],
        });
        CannedResponse::json(&body)
    })
}

#[test]
fn a_specification_is_named_by_its_whole_title() {
    for command in ["rows ledger", "rows Ledger --spec"] {
        let node = node_with_partial_specification();

        node.dela_line(command).expect_success();

        let query = last_query(&node);
        assert!(query.contains(&format!("/specifications/{ID}/rows")), "{query}");
    }
}

#[test]
fn a_part_of_a_title_names_no_specification() {
    let result = node_with_partial_specification().dela(&["rows", "Ledg"]);

    result.assert_stderr_contains("no dataset has the id or title");
}

#[test]
fn the_gaps_of_a_combined_table_go_to_stderr_in_every_output_format() {
    let node = node_with_partial_specification();
    for output_flag in ["--limit=1", "--json", "--csv"] {
        let result = node.dela(&["rows", ID, output_flag]);

        result.assert_exit_code(0);
        result.assert_stderr_contains("warning: is partial\nmissing: Norrby, a.csv: Down.\n");
        result.assert_stderr_contains("licence CC0-1.0; version v1");
    }
}

#[test]
fn flags_for_specifications_skip_the_lookup_of_a_dataset() {
    let node = node_with_partial_specification();

    node.dela(&["rows", ID, "--complete", "--table-version", "v1"]);

    assert_eq!(node.received().len(), 1);
    let query = last_query(&node);
    assert!(query.contains("/specifications/"), "{query}");
    assert!(query.contains("_version=v1&_complete=true"), "{query}");
}
