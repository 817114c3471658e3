//! Error pages: their language, their specifics, and the API responses that they leave alone.

use axum::body::Body;
use axum::http::{Request, StatusCode};
use dela_protocol::api::Problem;

use super::fixture::{Node, node_with_catalogues, node_without_search};
use super::requests::{
    assert_contains, assert_contains_all, assert_lacks, assert_status, download_file, put_csv,
    request_as_operator,
};
use super::share::Browser;
use super::{Answer, find_dataset_id, get, send};

const BROWSER: &str = "text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8";

async fn send_as_browser(node: &Node, method: &str, address: &str, body: String) -> Answer {
    let request = Request::builder().method(method).uri(address).header("accept", BROWSER);
    send(&node.router, request.body(Body::from(body)).unwrap()).await
}

async fn open_in_browser(node: &Node, address: &str) -> Answer {
    send_as_browser(node, "GET", address, String::new()).await
}

/// Checks what every error page must have, and returns the text that is not folded away.
#[track_caller]
fn expect_error_page(answer: &Answer, status: u16) -> String {
    let page = answer.text();
    assert_eq!(answer.status, status, "{page}");
    assert_eq!(answer.header("content-type"), "text/html; charset=utf-8", "{page}");
    assert!(answer.header("content-security-policy").starts_with("default-src 'none'"));
    assert_eq!(page.matches("type=\"search\"").count(), 1, "{page}");
    let (_, main) = page.split_once("<main").unwrap();
    let open = main.split("</main>").next().unwrap().split("<details").next().unwrap();
    let text: String = open.split(['>', '<']).skip(1).step_by(2).collect();
    assert!(text.contains("Gör så här") || text.contains("What to do"), "{text}");
    for technical in [&status.to_string(), "urn:", "/api/", "problems", "T08:", "node"] {
        assert!(!text.contains(technical), "{technical}: {text}");
    }
    text
}

async fn assert_each_error_is_explained_in_both_languages(node: &Node, dataset: &str) {
    let table = format!("/dataset/{dataset}/table?");
    let file = format!("/dataset/{dataset}/file/saknas.csv?");
    let bad_table = format!("{table}_table=x&");
    let cases = [
        ("GET", "/finns-inte?", 404, "Sidan finns inte", "Page not found"),
        ("GET", "/dataset/0badc0de?", 404, "ingen datamängd", "no dataset"),
        ("GET", "/agency/kattskott?", 404, "ingen organisation", "no agency"),
        ("GET", "/dataset/kort?", 400, "avkortad", "cut short"),
        ("GET", "/search?sort=best&", 400, "sort måste vara något av: relevance", "sort must be"),
        ("GET", "/search?limit=0&", 400, "limit måste vara ett tal från 1 till 100", "1 to 100"),
        ("GET", "/search?q=a&q=b&", 400, "q finns med mer än en gång", "q appears more"),
        ("GET", "/search?after=x&", 400, "Valet after", "The option after"),
        ("GET", bad_table.as_str(), 400, "Valet _table", "The option _table"),
        ("GET", table.as_str(), 404, "Till datamängden", "Go to the dataset"),
        ("GET", file.as_str(), 404, "Filen finns inte", "File not found"),
        ("POST", "/about?", 405, "kan inte öppnas", "cannot be opened"),
        ("GET", "/share/undo?", 405, "Till Att göra", "Go to To do"),
        ("GET", "http://other.example/?", 421, "inte inställd", "not set up"),
    ];

    for (method, address, status, swedish, english) in cases {
        for (language, expected) in [("sv", swedish), ("en", english)] {
            let address = format!("{address}lang={language}");
            let answer = send_as_browser(node, method, &address, String::new()).await;

            assert_contains(&expect_error_page(&answer, status), expected);
            assert_contains(&answer.text(), &format!("<html lang=\"{language}\">"));
            // 421 is the response to a host name that is not the node's.
            assert_eq!(answer.text().contains("Sjöviks kommun"), status != 421, "{address}");
            assert_eq!(answer.header("allow").is_empty(), status != 405, "{address}");
        }
    }
}

#[tokio::test]
async fn a_browser_gets_error_pages_and_a_program_gets_problem_documents() {
    let node = node_with_catalogues();
    let dataset = find_dataset_id(&node, "realtid").await;

    assert_each_error_is_explained_in_both_languages(&node, &dataset).await;

    // The pages, which are Swedish by default, name the limit or the option at fault.
    let too_large = send_as_browser(&node, "POST", "/ask", "a".repeat(600 * 1024)).await;
    assert_contains(&expect_error_page(&too_large, 413), "Gränsen är 512 kB.");
    let bad_sort = get(&node, "/search?q=luft&sort=best").await.text();
    assert_contains(&bad_sort, "href=\"/search?q=luft&amp;lang=sv\">Visa sidan utan");
    assert_contains(&bad_sort, "<p lang=\"en\">Unknown value in sort=best.</p>");

    let missing_file = download_file(&node, &dataset, "saknas.csv").await;
    assert_eq!(missing_file.json::<Problem>().status, 404);

    // The API gives a browser the same response as a program.
    let api = "/api/v1/datasets?sort=best";
    assert_eq!(open_in_browser(&node, api).await.body, get(&node, api).await.body);
}

#[tokio::test]
async fn a_node_that_is_not_ready_says_why_and_offers_a_retry() {
    let unindexed_datasets = 3;
    let node = node_without_search(unindexed_datasets);

    let answer = get(&node, "/search?q=luft").await;

    let text = expect_error_page(&answer, 503);
    assert_contains_all(&text, &["Sökningen byggs upp", "Försök igen"]);
    assert_eq!(answer.header("retry-after"), "5");
}

async fn withdraw_with_reason(node: &Node, dataset: &str, reason: &str) {
    let path = format!("/api/v1/datasets/{dataset}?reason={reason}");
    assert_status(&request_as_operator(node, "DELETE", &path).await, StatusCode::OK);
}

#[tokio::test]
async fn a_withdrawn_dataset_names_its_agency_and_date_and_only_to_staff_its_title() {
    // The fixture's agency is Sjöviks kommun, which signs everything on 1 January 2026.
    let node = node_with_catalogues();
    let air_quality = find_dataset_id(&node, "realtid").await;
    let beaches = find_dataset_id(&node, "badplatser").await;
    put_csv(&node, &air_quality, "halt.csv", "Plats;Halt\nTorget;4\nHamnen;7\n").await;
    withdraw_with_reason(&node, &air_quality, "Ersatt").await;
    withdraw_with_reason(&node, &beaches, "Ersatt").await;

    for subpage in ["", "/table", "/file/halt.csv"] {
        let public = open_in_browser(&node, &format!("/dataset/{air_quality}{subpage}")).await;
        let text = expect_error_page(&public, 410);
        assert_contains(&text, "Sjöviks kommun avpublicerade datamängden den 1 januari 2026.");
        assert_contains(&text, "Orsak: Ersatt");
        assert_contains(&public.text(), &format!("href=\"/agency/{}?lang=sv\"", node.own));
        assert_lacks(&public.text(), "Luftkvalitet");
    }

    let staff = Browser::sign_in(&node).await;
    let for_staff = staff.get(&format!("/dataset/{air_quality}")).await;
    let text = expect_error_page(&for_staff, 410);
    assert_contains(&text, "avpublicerade Luftkvalitet i realtid den");
    assert_contains(&for_staff.text(), "name=\"q\" value=\"Luftkvalitet i realtid\"");
    assert_eq!(for_staff.header("cache-control"), "no-store");

    let without_files = get(&node, &format!("/dataset/{beaches}?lang=en")).await;
    let text = expect_error_page(&without_files, 410);
    assert_contains(&text, "Sjöviks kommun withdrew this dataset on 1 January 2026.");
}
