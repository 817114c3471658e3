//! The start page, the agency's branding, and the pages about the site.

use axum::http::StatusCode;
use dela_node::site::{Site, SiteSettings};

use super::fixture::{
    Node, empty_node, node_with_branding, node_with_catalogues, node_with_config,
};
use super::requests::{assert_contains_all, put_csv, text_between};
use super::{
    assert_contains, assert_lacks, confirm_inferred_schema, find_dataset_id, get, withdraw_dataset,
};

/// Writes a logo to a folder, and returns settings that refer to it.
fn write_branding_of_exempelby(folder: &std::path::Path) -> SiteSettings {
    let svg = "<svg xmlns=\"http://www.w3.org/2000/svg\"><script>alert(1)</script></svg>";
    std::fs::write(folder.join("logo.svg"), svg).unwrap();
    std::fs::create_dir(folder.join("texts")).unwrap();
    let own = "# Öppettider\n\nSe https://exempelby.example/hitta. <b>Välkommen</b>";
    std::fs::write(folder.join("texts/about.sv.txt"), own).unwrap();
    let some = |text: &str| Some(text.to_owned());
    SiteSettings {
        name: some("Exempelby i siffror"),
        logo: Some("logo.svg".into()),
        accent: some("#8a1538"),
        email: some("data@exempelby.example"),
        contact: None,
        texts: Some("texts".into()),
        reviewed: some("2026-11-30"),
        reviewer: some("Granskarna AB"),
    }
}

#[tokio::test]
async fn the_start_page_summarises_the_catalogue_instead_of_listing_hits() {
    // Sjöviks kommun and one other agency have published.
    let node = node_with_catalogues();

    let page = get(&node, "/?lang=sv").await.text();

    assert_contains(&page, "<h1>Öppna data från Sjöviks kommun och en annan organisation</h1>");
    assert_contains(&page, "<strong>2</strong> <span>organisationer publicerar data");
    assert_contains(&page, "från 2 organisationer, direkt från källan.");
    assert_contains(&page, "action=\"/search\"");
    assert_lacks(&page, "class=\"hit");
    assert_count_beside_a_theme_equals_its_hits(&node, &page).await;

    for old_search_url in ["/?q=luft", "/?theme=ENVI", "/?sort=title"] {
        assert_contains(&get(&node, old_search_url).await.text(), "class=\"hit\"");
    }
}

async fn assert_count_beside_a_theme_equals_its_hits(node: &Node, start_page: &str) {
    let (_, from_link) = start_page.split_once("theme=ENVI").unwrap();
    let count = text_between(from_link, "<span class=\"number\">", "<");

    let hits = get(node, "/search?lang=sv&theme=ENVI").await.text();
    let heading = text_between(&hits, "<h2 class=\"count\">", "</h2>");
    assert!(heading.starts_with(&format!("{count} träff")), "{count}: {heading}");
}

#[tokio::test]
async fn the_start_page_of_an_empty_node_invites_staff_to_sign_in() {
    let page = get(&empty_node(), "/").await.text();

    assert_contains(&page, "Här finns inga datamängder än");
    assert_contains(&page, "<a class=\"button\" href=\"/share?lang=sv\">Logga in");
    assert_lacks(&page, "<code");
    assert_eq!(page.matches("type=\"search\"").count(), 1, "{page}");
}

/// Returns the start page in Swedish, once the search index, which finds its tables, is current.
async fn start_page(node: &Node) -> String {
    assert!(node.index.wait_for_search(core::time::Duration::from_secs(60)).unwrap());
    get(node, "/?lang=sv").await.text()
}

#[tokio::test]
async fn the_start_page_previews_a_table_until_a_confirmed_schema_allows_a_chart() {
    let node = node_with_catalogues();
    let id = find_dataset_id(&node, "realtid").await;
    assert_lacks(&start_page(&node).await, "Nyligen delade tabeller");

    put_csv(&node, &id, "a.csv", "År;Antal\n2022;137\n2023;414\n2024;520\n").await;
    let with_preview = start_page(&node).await;
    assert_contains(&with_preview, "<strong>1</strong> <span>datamängd med tabell<");
    assert_contains_all(&with_preview, &["De första raderna", ">414<", "(3 rader)"]);
    assert_lacks(&with_preview, "<figure");

    confirm_inferred_schema(&node, &id).await;
    let with_chart = start_page(&node).await;
    assert_contains(&with_chart, "<figure");
    assert_lacks(&with_chart, "De första raderna");

    withdraw_dataset(&node, &id).await;
    assert_lacks(&start_page(&node).await, "Nyligen delade tabeller");
}

#[tokio::test]
async fn the_statement_names_the_configured_authority_and_no_review_that_is_yet_to_come() {
    let node = node_with_config(|config| {
        config.accessibility.authority = Some("Provverket".to_owned());
        config.accessibility.authority_en = Some("The Test Agency".to_owned());
        config.accessibility.complaints = Some("https://tillsyn.example/klaga".to_owned());
        config.base.site.reviewed = Some("2999-01-01".to_owned());
    });
    let default_authority = "digg";

    for (language, authority) in [("sv", "Provverket har tillsyn"), ("en", "The Test Agency is")] {
        let statement = get(&node, &format!("/accessibility?lang={language}")).await.text();

        assert_contains_all(&statement, &[authority, "https://tillsyn.example/klaga"]);
        assert_lacks(&statement.to_lowercase(), default_authority);
        assert_lacks(&statement, "2999");
    }

    // Single sign-on is not configured, so the privacy page does not mention its accounts.
    assert_lacks(&get(&node, "/privacy").await.text(), "organisationens konto");
}

#[tokio::test]
async fn recent_updates_use_the_dates_that_agencies_state() {
    let node = empty_node();
    node.world().other_publishes(
        r#"@prefix dcat: <http://www.w3.org/ns/dcat#> . @prefix dct: <http://purl.org/dc/terms/> .
        <urn:x:Odaterad> a dcat:Dataset ; dct:title "Odaterad"@sv .
        <urn:x:Cykelstråk> a dcat:Dataset ; dct:title "Cykelstråk"@sv ; dct:modified "2019-05-02" .
        <urn:x:Badplatser> a dcat:Dataset ; dct:title "Badplatser"@sv ; dct:issued "2019-04-30" .
        <urn:x:Framtid> a dcat:Dataset ; dct:title "Framtid"@sv ; dct:modified "2099-01-01" ."#,
    );

    let page = get(&node, "/?lang=sv").await.text();

    // The newest dataset is named, and the other one with a past date is "1 more".
    assert_contains_all(&page, &["Senast uppdaterat", "Cykelstråk", "2 maj 2019", ">1 till<"]);
    assert_lacks(&page, "Odaterad");
    assert_lacks(&page, "Framtid");
    // The datasets were imported just now, but that does not make them new.
    assert_lacks(&page, "Nytt senaste veckan");
}

#[tokio::test]
async fn an_agency_can_brand_the_site() {
    let folder = tempfile::tempdir().unwrap();
    let settings = write_branding_of_exempelby(folder.path());
    let node = node_with_branding(Site::read(&settings, None, folder.path()).unwrap());

    for path in ["/", "/agencies", "/dataset/0badc0de"] {
        let page = get(&node, path).await.text();
        assert_contains_all(&page, &["Exempelby i siffror", "src=\"/logo\""]);
    }
    assert_a_script_in_the_logo_cannot_run(&node).await;
    assert_style_and_icon_have_the_accent_colour(&node).await;
    assert_about_page_falls_back_to_the_swedish_text(&node).await;
    assert_statement_names_the_review(&node).await;
}

async fn assert_a_script_in_the_logo_cannot_run(node: &Node) {
    let logo = get(node, "/logo").await;
    assert_eq!(logo.header("content-type"), "image/svg+xml");
    assert_eq!(logo.header("x-content-type-options"), "nosniff");
    assert_contains(logo.header("content-security-policy"), "sandbox");
}

async fn assert_style_and_icon_have_the_accent_colour(node: &Node) {
    assert_contains(&get(node, "/style.css").await.text(), "--accent: #8a1538");
    assert_contains(&get(node, "/icon.svg").await.text(), "#8a1538");
}

async fn assert_about_page_falls_back_to_the_swedish_text(node: &Node) {
    let about = get(node, "/about?lang=en").await.text();
    assert_contains(&about, "<div lang=\"sv\"><h2>Öppettider</h2>");
    assert_contains(&about, "href=\"https://exempelby.example/hitta\"");
    assert_contains(&about, "&lt;b&gt;Välkommen");
    assert_contains(&about, "mailto:data@exempelby.example");
}

async fn assert_statement_names_the_review(node: &Node) {
    let statement = get(node, "/accessibility?lang=sv").await.text();
    assert_contains_all(&statement, &["30 november 2026", "Granskarna AB"]);
}

#[tokio::test]
async fn a_site_without_branding_has_no_logo() {
    assert_eq!(get(&empty_node(), "/logo").await.status, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn every_page_is_small_with_one_search_field_and_a_link_to_the_accessibility_statement() {
    let node = node_with_catalogues();
    let dataset = format!("/dataset/{}", find_dataset_id(&node, "realtid").await);
    let agency = format!("/agency/{}", node.own);
    let paths = [
        "/",
        "/search",
        "/search?q=finnsinte",
        &dataset,
        "/dataset/0badc0de",
        "/agencies",
        &agency,
        "/federation",
        "/federation/council",
        "/insight",
        "/quality",
        "/sources",
        "/notes",
        "/share",
        "/about",
        "/accessibility",
        "/privacy",
    ];

    for path in paths {
        let page = get(&node, path).await.text();
        assert!(page.contains("href=\"/accessibility?lang=sv\""), "{path}");
        assert!(page.len() < 100_000, "{path}: {}", page.len());
        assert_eq!(page.matches("type=\"search\"").count(), 1, "{path}");
    }
    assert_default_accessibility_statement_is_complete(&node).await;
}

async fn assert_default_accessibility_statement_is_complete(node: &Node) {
    let statement = get(node, "/accessibility?lang=sv").await.text();
    for snippet in [
        "2018:1937",
        "delvis förenlig",
        "https://www.digg.se/tdosanmalan",
        "Sjöviks kommun",
        "Ingen har än granskat",
        "uppskattad utan granskning",
        "Den bedömningen gjordes den <time",
        "Redogörelsen uppdaterades senast den <time",
        "href=\"/ask?kind=question&amp;lang=sv\"",
    ] {
        assert!(statement.contains(snippet), "{snippet}: {statement}");
    }
}

#[tokio::test]
async fn a_shared_link_describes_its_page() {
    let node = node_with_catalogues();
    let id = find_dataset_id(&node, "realtid").await;
    let shortened_link = format!("/dataset/{}?lang=sv&utm_source=x", &id[..12]);

    let page = get(&node, &shortened_link).await.text();

    assert_contains(&page, r#"<meta name="description" content=""#);
    assert_contains(
        &page,
        r#"<meta property="og:site_name" content="Öppna data från Sjöviks kommun">"#,
    );
    assert_contains(&page, r#"<meta property="og:title" content="Luftkvalitet i realtid">"#);
    let url = format!("http://localhost/dataset/{id}");
    assert_contains(&page, &format!(r#"<link rel="canonical" href="{url}?lang=sv">"#));
    assert_contains(&page, &format!(r#"hreflang="en" href="{url}?lang=en">"#));
}
