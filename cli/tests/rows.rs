//! Grouping and downloads with `dela rows`, also from older nodes that return rows in pages.

use std::fs;

use crate::node::{CannedResponse, FakeNode, ID};

#[test]
fn grouping_flags_become_parameters_that_an_older_node_does_not_ignore() {
    let node = FakeNode::start();
    let flags = "--group-by dag:month -g namn --sum belopp --count --count=namn -w belopp__max";
    let arguments: Vec<&str> = ["rows", ID].into_iter().chain(flags.split(' ')).collect();
    node.dela(&arguments).done();
    let line = node.received().pop().unwrap().line.replace("%5F", "_");
    let expected = "belopp__max=true&dag__groupby=month&namn__groupby=true&belopp__sum=true&\
                    __count=true&namn__count=true";
    assert!(line.contains(expected), "{line}");
}

#[test]
fn the_extension_selects_the_format_and_warnings_go_to_stderr() {
    let node = FakeNode::answering(|request| {
        if let Some((_, format)) = request.line.split_once("format=") {
            // The body is the name of the requested format, so the saved file shows which one it
            // was.
            return CannedResponse::new(200, "application/octet-stream", format)
                .with("x-total-count", "2")
                .with("x-table-warnings", "includes-totals");
        }
        let warning = r#"{"code":"includes-totals","message":{"sv":"Totaler.","en":"has totals"}}"#;
        let page = format!(r#"{{"total":2,"columns":[],"rows":[],"warnings":[{warning}]}}"#);
        CannedResponse::new(200, "application/json", page)
    });

    let folder = tempfile::tempdir().unwrap();
    for (name, format) in [("a.csv", "csv"), ("a.XLSX", "xlsx"), ("a.parquet", "parquet")] {
        let path = folder.path().join(name);
        let ended = node.dela(&["rows", ID, "-o", path.to_str().unwrap()]);
        assert_eq!(ended.code, 0, "{ended:?}");
        assert!(ended.stderr.contains("warning: has totals\nwrote 2 rows to "), "{ended:?}");
        assert_eq!(fs::read_to_string(path).unwrap(), format);
    }

    let unknown = node.dela(&["rows", ID, "-o", "a.pdf"]);
    assert!(unknown.code == 2 && unknown.stderr.contains("--format"), "{unknown:?}");
}

#[test]
fn a_sum_of_no_rows_fails_as_other_queries_without_a_match_do() {
    // An aggregate always has one result row, so only `matching_rows` shows that nothing matched.
    for (matching_rows, code) in [(0, 1), (3, 0)] {
        let node = FakeNode::answering(move |request| {
            if request.line.contains("format=csv") {
                return CannedResponse::new(200, "text/csv", "a__sum\r\n\"\"\r\n")
                    .with("x-total-count", "1");
            }
            let page =
                format!(r#"{{"total":1,"matching_rows":{matching_rows},"columns":[],"rows":[]}}"#);
            CannedResponse::new(200, "application/json", page)
        });
        for form in ["--quiet", "--json", "--csv"] {
            let ended = node.dela(&["rows", ID, "--sum", "a", "-w", "b=c", form]);
            assert_eq!(ended.code, code, "{ended:?}");
        }
    }
}

#[test]
fn a_broken_download_fails_and_leaves_the_earlier_file() {
    let node =
        FakeNode::answering(|_| CannedResponse::new(200, "text/csv", "a\r\n1\r\n").broken_off());
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("a.csv");
    fs::write(&path, "earlier").unwrap();
    assert_ne!(node.dela(&["rows", ID, "-o", path.to_str().unwrap()]).code, 0);
    assert_eq!(fs::read_to_string(&path).unwrap(), "earlier");
    assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1);
    assert_ne!(node.dela(&["rows", ID, "--csv"]).code, 0);
}

/// Starts a node that refuses unlimited CSV and returns one row at a time, of two. The second
/// page reports `later_total`.
fn paging_node(later_total: &'static str) -> FakeNode {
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
fn the_pages_of_an_older_node_are_joined_unless_the_table_changes() {
    let node = paging_node("2");
    assert_eq!(node.dela(&["rows", ID, "--csv"]).done(), "a\r\n1\r\n2\r\n");
    assert_eq!(node.dela(&["rows", ID, "--jsonl"]).done(), "{\"a\":1}\n{\"a\":2}\n");
    assert_eq!(node.dela(&["rows", ID, "--csv", "--limit", "1"]).done(), "a\r\n1\r\n");

    // The total changes from 2 to 3 between the pages.
    let changed = paging_node("3").dela(&["rows", ID, "--csv"]);
    assert!(changed.code != 0 && changed.stderr.contains("the table changed"), "{changed:?}");
}

#[test]
fn an_invalid_query_fails_a_download_with_the_nodes_message() {
    let node =
        FakeNode::answering(|_| CannedResponse::problem(400, "bad-request", "no column b", ""));
    let ended = node.dela(&["rows", ID, "--csv", "-w", "b=c"]);
    assert!(ended.code == 1 && ended.stderr.contains("no column b"), "{ended:?}");
}

/// Starts a node that has no dataset, and a partial combined table.
fn combining_node() -> FakeNode {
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
    for arguments in [&["rows", "ledger"][..], &["rows", "Ledger", "--spec"]] {
        let node = combining_node();
        let ended = node.dela(arguments);
        assert_eq!(ended.code, 0, "{ended:?}");
        let line = node.received().pop().unwrap().line;
        assert!(line.contains(&format!("/specifications/{ID}/rows")), "{line}");
    }

    let ended = combining_node().dela(&["rows", "Ledg"]);
    assert!(ended.stderr.contains("no dataset has the id or title"), "{ended:?}");
}

#[test]
fn a_specification_takes_the_place_of_a_dataset_and_its_gaps_go_to_stderr() {
    let node = combining_node();
    for form in ["--limit=1", "--json", "--csv"] {
        let ended = node.dela(&["rows", ID, form]);
        assert_eq!(ended.code, 0, "{ended:?}");
        assert!(
            ended.stderr.contains("warning: is partial\nmissing: Norrby, a.csv: Down.\n"),
            "{ended:?}"
        );
        assert!(ended.stderr.contains("licence CC0-1.0; version v1"), "{ended:?}");
    }

    // These flags apply only to a specification, so no dataset is looked up first.
    let node = combining_node();
    node.dela(&["rows", ID, "--complete", "--table-version", "v1"]);
    let lines: Vec<String> = node.received().iter().map(|it| it.line.replace("%5F", "_")).collect();
    let [line] = lines.as_slice() else { panic!("{lines:?}") };
    assert!(
        line.contains("/specifications/") && line.contains("_version=v1&_complete=true"),
        "{line}"
    );
}
