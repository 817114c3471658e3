//! The requests that a newcomer writes without reading the reference.

use super::*;

/// Sends a body with the media type that `curl -d` uses.
async fn send_like_curl(node: &Node, method: &str, path: &str, body: impl ToString) -> Answer {
    let form = ("content-type", "application/x-www-form-urlencoded");
    send_with_headers(node, method, path, &[form], body).await
}

#[tokio::test]
async fn a_plain_string_is_a_text_and_json_needs_no_media_type() {
    let node = node_with_catalogues();
    let fields = json!({
        "title": "Bilagor",
        "description": {"text": "Alla bilagor.", "language": "sv"},
        "keyword": ["bilaga", {"text": "appendix", "language": "en"}],
        "theme": "GOVE",
        "license": "CC0-1.0",
        "accrual_periodicity": "daily",
    });

    let dataset = path_in(&expect_json(&send_like_curl(&node, "POST", DATASETS, fields).await));
    let edit = json!({"description": "Några bilagor."});
    expect_json(&send_like_curl(&node, "PATCH", &dataset, edit).await);

    let view = get_json(&node, &dataset).await;
    assert_eq!(view["resource"]["title"], json!([{"text": "Bilagor"}]));
    assert_eq!(view["resource"]["description"], swedish("Några bilagor."));
    assert_eq!(field_of_each(&view["resource"]["keyword"], "text").len(), 2);
    assert_contains(&view.to_string(), "DAILY");
}

#[tokio::test]
async fn json_ld_without_a_media_type_is_still_rdf() {
    let json_ld = json!({
        "@id": IRI,
        "@type": "http://www.w3.org/ns/dcat#Dataset",
        "http://purl.org/dc/terms/title": "Fakturor",
    });

    let answer = send_like_curl(&node_with_catalogues(), "POST", DATASETS, json_ld).await;

    assert_eq!(expect_json(&answer)["iri"], IRI);
}

#[tokio::test]
async fn an_error_names_the_field_and_shows_a_right_value() {
    let node = node_with_catalogues();

    for (body, in_detail, in_hint) in [
        (r#"{"title": 5, "description": "b"}"#, "`title`", r#""Badplatser""#),
        (r#"{"title": "a"}"#, "`description`", r#""Badplatser""#),
        (r#"{"title": "a", "description": "b", "licence": ["x"]}"#, "`licence`", "CC0-1.0"),
        (r#"{"title": "a", "description": "b", "frequency": 7}"#, "`frequency`", "monthly"),
        (r#"{"title": "a", "description": "b", "contact_name": 7}"#, "`contact_name`", r#""text""#),
        (
            r#"{"title": "a", "description": "b", "distribution": ["x"]}"#,
            "`distribution[0]`",
            "access_url",
        ),
        ("{'title': 'a'}", "key must be a string", "double quotes"),
    ] {
        let problem: Value = send_like_curl(&node, "POST", DATASETS, body).await.json();
        assert!(problem["detail"].as_str().unwrap().contains(in_detail), "{problem}");
        assert!(problem["hint"].as_str().unwrap().contains(in_hint), "{problem}");
    }
}

/// Returns a node with booleans, dates and numbers as people type them, and the path of their rows.
async fn node_with_typed_cells() -> (Node, String) {
    let node = node_with_catalogues();
    let dataset = publish(&node, &invoice_dataset_fields()).await;
    let table = format!(
        "kod;pdf;dag;halt\n0180;False;13/03/2024;<0,5\n{}",
        "0181;True;14/03/2024;1 200,5\n".repeat(30)
    );
    upload(&node, &dataset, &table).await;
    (node, format!("{dataset}/rows"))
}

#[tokio::test]
async fn typed_rows_agree_with_their_columns_in_every_text_format() {
    // The file has "0180;False;13/03/2024;<0,5", and then "0181;True;14/03/2024;1 200,5" repeated.
    let (node, rows) = node_with_typed_cells().await;
    let typed = json!([
        {"kod": "0180", "pdf": false, "dag": "2024-03-13", "halt": null, "halt__text": "<0,5"},
        {"kod": "0181", "pdf": true, "dag": "2024-03-14", "halt": 1200.5},
    ]);

    let json = get_json(&node, &format!("{rows}.json?_typed=true&_limit=2")).await;
    assert_eq!(json["rows"], typed);

    let json_lines = get(&node, &format!("{rows}?_typed&_limit=2&_format=jsonl")).await.text();
    let parsed: Value = json_lines.lines().map(|line| line.parse::<Value>().unwrap()).collect();
    assert_eq!(parsed, typed);

    let csv = get(&node, &format!("{rows}.csv?_typed&_limit=2")).await.text();
    assert_eq!(
        csv,
        "kod,pdf,dag,halt\r\n0180,false,2024-03-13,\"<0,5\"\r\n0181,true,2024-03-14,1200.5\r\n"
    );

    let groups =
        get_json(&node, &format!("{rows}?_typed&pdf__groupby&__count&_sort=pdf&_limit=1")).await;
    assert_eq!(groups["rows"], json!([{"pdf": false, "__count": 1}]));
    assert_contains(groups["next"].as_str().unwrap(), "_typed");

    let untyped = get_json(&node, &rows).await;
    assert_eq!(untyped["rows"][0]["pdf"], "False");
    let workbook = get(&node, &format!("{rows}.xlsx")).await;
    assert!(workbook.body.starts_with(b"PK"));
}

#[tokio::test]
async fn a_parameter_from_another_api_suggests_the_right_one() {
    let (node, rows) = node_with_typed_cells().await;

    for (query, hint) in [
        ("limit=5", "use _limit=5"),
        ("_offset=5", "use _after=5"),
        ("format=csv", "use _format=csv"),
        ("_sort=-dag", "_sort_desc=dag"),
        ("order_by=-dag", "_sort_desc=dag"),
        ("page=2", "follow `next`"),
        ("_max=5", "_limit, _after"),
        ("kodd=5&limit=5", "the columns are"),
    ] {
        let problem: Value = get(&node, &format!("{rows}?{query}")).await.json();
        assert!(problem["hint"].as_str().unwrap().contains(hint), "{query}: {problem}");
    }
}
