//! Strict validation: the input that `strict` rejects, and that the same input is accepted without
//! it.

use axum::http::StatusCode;
use dela_protocol::api::{CheckReport, ImportReport, Problem, PublishReport, Severity};
use serde_json::json;

use super::Answer;
use super::fixture::{Node, OWN, empty_node};
use super::requests::{
    assert_contains, assert_status, post_turtle, request_as_operator, rules_of, send_json,
};
use super::site::Site;

/// The statements that `OWN` lacks to be valid, apart from a usable URL.
const MISSING_STATEMENTS: &str = "
<https://data.sjovik.example/> dcterms:publisher <https://sjovik.example/> ;
  dcterms:license <http://creativecommons.org/publicdomain/zero/1.0/> .
<https://sjovik.example/> dcterms:type <http://purl.org/adms/publishertype/LocalAuthority> .
";

/// Asserts that nothing was published, and returns the problem.
#[track_caller]
fn expect_refusal(node: &Node, answer: &Answer) -> Problem {
    assert_eq!(answer.status, StatusCode::UNPROCESSABLE_ENTITY, "{}", answer.text());
    assert_eq!(node.world().commands, 0, "nothing was sent to be signed");
    let problem: Problem = answer.json();
    assert_eq!(problem.problem_type, "/problems/faulty");
    assert!(problem.findings.iter().all(|finding| finding.severity == Severity::Error));
    problem
}

#[tokio::test]
async fn a_strict_import_refuses_a_catalogue_until_its_errors_are_mended() {
    // The fixture's catalogue has a record for itself and two datasets, and several errors.
    let faulty = OWN;
    let node = empty_node();
    let validation: CheckReport = post_turtle(&node, "/api/v1/check", faulty).await.json();
    let error_count = usize::try_from(validation.errors).unwrap();
    assert!(error_count > 0);

    let strict = post_turtle(&node, "/api/v1/imports?strict=true", faulty).await;
    let problem = expect_refusal(&node, &strict);
    let listed_max = 10;
    assert_eq!(problem.findings, validation.findings[..error_count.min(listed_max)]);
    assert_contains(&problem.detail, &format!("{error_count} errors"));
    assert!(problem.findings.iter().any(|finding| finding.line.is_some()));

    let dry_run = post_turtle(&node, "/api/v1/imports?strict=true&dry_run=true", faulty).await;
    expect_refusal(&node, &dry_run);

    let mended = faulty.replace("javascript:alert(1)", "https://sjovik.example/luft.json")
        + MISSING_STATEMENTS;
    let accepted = post_turtle(&node, "/api/v1/imports?strict=true", &mended).await;
    assert_eq!(accepted.json::<ImportReport>().created, 3, "{}", accepted.text());

    let lenient = post_turtle(&node, "/api/v1/imports", faulty).await;
    assert_status(&lenient, StatusCode::OK);
}

#[tokio::test]
async fn a_refusal_lists_the_first_ten_errors_for_the_requested_language_and_profile() {
    let node = empty_node();
    let bare_dataset =
        |n| format!("<https://data.example.org/{n}> a <http://www.w3.org/ns/dcat#Dataset> .");
    let twenty_datasets: String = (0..20).map(bare_dataset).collect();

    // The Swedish profile, which is the default, requires a title, a description and a publisher.
    let swedish =
        post_turtle(&node, "/api/v1/imports?strict=true&language=sv", &twenty_datasets).await;
    let problem = expect_refusal(&node, &swedish);
    assert_eq!(problem.findings.len(), 10);
    assert_contains(&problem.detail, "60 errors");
    assert_eq!(problem.findings[0].message, "datamängden saknar beskrivning");

    // DCAT-AP requires only two of them.
    let european =
        post_turtle(&node, "/api/v1/imports?strict=true&profile=dcat-ap", &twenty_datasets).await;
    assert_contains(&expect_refusal(&node, &european).detail, "40 errors against dcat-ap");
}

#[tokio::test]
async fn a_strict_import_of_a_url_refuses_validation_errors() {
    let node = empty_node();
    let site = Site::start();
    let faulty = OWN;
    site.serve("/dcat", "text/turtle", faulty);
    let import = format!("/api/v1/imports?address={}", site.address("/dcat"));

    let strict = request_as_operator(&node, "POST", &format!("{import}&strict=true")).await;
    let problem = expect_refusal(&node, &strict);
    assert!(problem.findings.iter().any(|finding| finding.line.is_some()));

    let lenient = request_as_operator(&node, "POST", &import).await;
    assert_status(&lenient, StatusCode::OK);
}

#[tokio::test]
async fn a_strict_publication_refuses_validation_errors() {
    let node = empty_node();
    let only_a_title = "<https://data.example.org/1> a <http://www.w3.org/ns/dcat#Dataset> ;\n\
                        <http://purl.org/dc/terms/title> \"Räkning\"@sv .\n";
    // The node's agency has no name, so no publisher can be filled in.
    let without_publisher = json!({
        "title": [{ "text": "Räkning", "language": "sv" }],
        "description": [{ "text": "Bilar", "language": "sv" }],
    });

    let as_turtle = post_turtle(&node, "/api/v1/datasets?strict=true", only_a_title).await;
    let findings = expect_refusal(&node, &as_turtle).findings;
    assert_eq!(rules_of(&findings), ["dataset-description", "dataset-publisher"]);
    assert_eq!(findings[0].line, Some(1));

    let as_json =
        send_json(&node, "POST", "/api/v1/datasets?strict=true", &without_publisher).await;
    assert_eq!(rules_of(&expect_refusal(&node, &as_json).findings), ["dataset-publisher"]);

    let lenient = send_json(&node, "POST", "/api/v1/datasets", &without_publisher).await;
    assert_status(&lenient, StatusCode::OK);
    let warnings = lenient.json::<PublishReport>().warnings;
    assert!(rules_of(&warnings).contains(&"dataset-publisher"));
}
