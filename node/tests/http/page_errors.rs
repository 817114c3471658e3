//! Error pages: their language, their specifics, and the API responses that they leave alone.

use axum::body::Body;
use axum::http::{Request, StatusCode};
use dela_protocol::api::Problem;

use super::fixture::{Node, node_with_catalogues, node_without_search};
use super::share::Browser;
use super::{Answer, find_dataset_id, get, send, send_as_operator};

const BROWSER: &str = "text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8";

async fn visit(node: &Node, method: &str, address: &str, body: String) -> Answer {
    let request = Request::builder().method(method).uri(address).header("accept", BROWSER);
    send(&node.router, request.body(Body::from(body)).unwrap()).await
}

/// Checks what every error page must have, and returns the text that is not folded away.
fn visible_text(answer: &Answer, status: u16) -> String {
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

#[tokio::test]
async fn errors_from_every_layer_are_explained_in_the_language_of_the_page() {
    let node = node_with_catalogues();
    let dataset = format!("/dataset/{}", find_dataset_id(&node, "realtid").await);
    let table = format!("{dataset}/table?");
    let file = format!("{dataset}/file/saknas.csv?");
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
            let answer = visit(&node, method, &address, String::new()).await;
            let text = visible_text(&answer, status);
            assert!(text.contains(expected), "{address}: {text}");
            assert!(answer.text().contains(&format!("<html lang=\"{language}\">")));
            // 421 is the response to a host name that is not the node's.
            assert_eq!(answer.text().contains("Sjöviks kommun"), status != 421, "{address}");
            assert_eq!(answer.header("allow").is_empty(), status != 405, "{address}");
        }
    }

    let long = visit(&node, "POST", "/ask", "a".repeat(600 * 1024)).await;
    assert!(visible_text(&long, 413).contains("Gränsen är 512 kB."));
    let sorted = get(&node, "/search?q=luft&sort=best").await.text();
    assert!(sorted.contains("href=\"/search?q=luft&amp;lang=sv\">Visa sidan utan"), "{sorted}");
    assert!(sorted.contains("<p lang=\"en\">Unknown value in sort=best.</p>"), "{sorted}");

    // Programs still get problem documents, and so does a browser that calls the API.
    assert_eq!(get(&node, &file).await.json::<Problem>().status, 404);
    let api = "/api/v1/datasets?sort=best";
    assert_eq!(visit(&node, "GET", api, String::new()).await.body, get(&node, api).await.body);
}

#[tokio::test]
async fn a_node_that_is_not_ready_says_why_and_offers_a_retry() {
    // None of the three datasets is indexed yet.
    let node = node_without_search(3);
    let answer = get(&node, "/search?q=luft").await;
    let text = visible_text(&answer, 503);
    assert!(text.contains("Sökningen byggs upp") && text.contains("Försök igen"), "{text}");
    assert_eq!(answer.header("retry-after"), "5");
}

#[tokio::test]
async fn a_withdrawn_dataset_names_its_agency_and_date_and_only_to_staff_its_title() {
    let node = node_with_catalogues();
    let id = find_dataset_id(&node, "realtid").await;
    let without_files = find_dataset_id(&node, "badplatser").await;
    let upload = format!("/api/v1/datasets/{id}/files?name=halt.csv");
    send_as_operator(&node, "POST", &upload, "text/csv", "Plats;Halt\nTorget;4\nHamnen;7\n").await;
    for id in [&id, &without_files] {
        let path = format!("/api/v1/datasets/{id}?reason=Ersatt");
        assert_eq!(send_as_operator(&node, "DELETE", &path, "", "").await.status, StatusCode::OK);
    }
    for page in ["", "/table", "/file/halt.csv"] {
        let answer = visit(&node, "GET", &format!("/dataset/{id}{page}"), String::new()).await;
        let text = visible_text(&answer, 410);
        // The fixture signs everything on this date.
        let expected = "Sjöviks kommun avpublicerade datamängden den 1 januari 2026.";
        assert!(text.contains(expected) && text.contains("Orsak: Ersatt"), "{text}");
        let page = answer.text();
        assert!(!page.contains("Luftkvalitet"), "{page}");
        assert!(page.contains(&format!("href=\"/agency/{}?lang=sv\"", node.own)), "{page}");
    }

    let for_staff = Browser::sign_in(&node).await.get(&format!("/dataset/{id}")).await;
    assert!(visible_text(&for_staff, 410).contains("avpublicerade Luftkvalitet i realtid den"));
    assert!(for_staff.text().contains("name=\"q\" value=\"Luftkvalitet i realtid\""));
    assert_eq!(for_staff.header("cache-control"), "no-store");
    let text = visible_text(&get(&node, &format!("/dataset/{without_files}?lang=en")).await, 410);
    assert!(text.contains("Sjöviks kommun withdrew this dataset on 1 January 2026."), "{text}");
}
