//! The start page, the agency's branding, and the pages about the site.

use axum::http::StatusCode;
use dela_node::site::{Site, SiteSettings};

use super::fixture::{empty_node, node_with_branding, node_with_catalogues, node_with_config};
use super::{find_dataset_id, get, send_as_operator};

/// Writes a logo to a folder, and returns settings that refer to it.
fn settings(folder: &std::path::Path) -> SiteSettings {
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
async fn the_start_page_summarises_the_catalogue_and_shows_no_hits() {
    let node = node_with_catalogues();
    let page = get(&node, "/?lang=sv").await.text();
    let heading = "<h1>Öppna data från Sjöviks kommun och en annan organisation</h1>";
    assert!(page.contains(heading), "{page}");
    assert!(page.contains("<strong>2</strong> <span>organisationer publicerar data"), "{page}");
    assert!(page.contains("från 2 organisationer, direkt från källan."), "{page}");
    assert!(page.contains("action=\"/search\"") && !page.contains("class=\"hit"), "{page}");

    // The count beside a theme equals the number of hits behind its link.
    let (before, _) = page.split_once("theme=ENVI").unwrap();
    let count = page[before.len()..].split("<span class=\"number\">").nth(1).unwrap();
    let count = count.split('<').next().unwrap();
    let hits = get(&node, "/search?lang=sv&theme=ENVI").await.text();
    let hit_count = hits.split("<h2 class=\"count\">").nth(1).unwrap();
    assert!(hit_count.starts_with(&format!("{count} träff")), "{count}: {hit_count}");

    // Old search URLs on the start page still work.
    for old in ["/?q=luft", "/?theme=ENVI", "/?sort=title"] {
        assert!(get(&node, old).await.text().contains("class=\"hit\""), "{old}");
    }

    let empty = get(&empty_node(), "/").await.text();
    assert!(empty.contains("Här finns inga datamängder än") && !empty.contains("<code"), "{empty}");
    assert!(empty.contains("<a class=\"button\" href=\"/share?lang=sv\">Logga in"), "{empty}");
    assert_eq!(empty.matches("type=\"search\"").count(), 1, "{empty}");
}

#[tokio::test]
async fn the_start_page_previews_tables_and_draws_only_confirmed_charts() {
    let node = node_with_catalogues();
    let dataset = format!("/api/v1/datasets/{}", find_dataset_id(&node, "realtid").await);
    // The search index, which finds the tables, follows the store.
    let start = async || {
        assert!(node.index.wait_for_search(core::time::Duration::from_secs(60)).unwrap());
        get(&node, "/?lang=sv").await.text()
    };
    assert!(!start().await.contains("Nyligen delade tabeller"));

    let file = "År;Antal\n2022;137\n2023;414\n2024;520\n";
    let shared =
        send_as_operator(&node, "POST", &format!("{dataset}/files?name=a.csv"), "text/csv", file)
            .await;
    assert_eq!(shared.status, StatusCode::OK, "{}", shared.text());
    let page = start().await;
    assert!(page.contains("<strong>1</strong> <span>datamängd med tabell<"), "{page}");
    assert!(page.contains("De första raderna") && page.contains(">414<"), "{page}");
    assert!(page.contains("(3 rader)") && !page.contains("<figure"), "{page}");

    // Saving the inferred schema confirms it.
    let schema = get(&node, &format!("{dataset}/schema")).await.text();
    let confirmed =
        send_as_operator(&node, "PUT", &format!("{dataset}/schema"), "application/json", &schema)
            .await;
    assert_eq!(confirmed.status, StatusCode::OK, "{}", confirmed.text());
    let page = start().await;
    assert!(page.contains("<figure") && !page.contains("De första raderna"), "{page}");

    send_as_operator(&node, "DELETE", &dataset, "", "").await;
    assert!(!start().await.contains("Nyligen delade tabeller"));
}

#[tokio::test]
async fn the_statement_names_the_configured_authority_and_no_review_that_is_yet_to_come() {
    let node = node_with_config(|config| {
        config.accessibility.authority = Some("Provverket".to_owned());
        config.accessibility.authority_en = Some("The Test Agency".to_owned());
        config.accessibility.complaints = Some("https://tillsyn.example/klaga".to_owned());
        config.base.site.reviewed = Some("2999-01-01".to_owned());
    });
    for (language, name) in [("sv", "Provverket har tillsyn"), ("en", "The Test Agency is")] {
        let page = get(&node, &format!("/accessibility?lang={language}")).await.text();
        assert!(page.contains(name) && page.contains("https://tillsyn.example/klaga"), "{page}");
        assert!(!page.to_lowercase().contains("digg") && !page.contains("2999"), "{page}");
    }
    assert!(!get(&node, "/privacy").await.text().contains("organisationens konto"));
}

#[tokio::test]
async fn recent_updates_use_the_dates_that_agencies_state() {
    let node = empty_node();
    let dataset = |name: &str, snippet: &str| {
        format!(
            "<urn:x:{name}> a <http://www.w3.org/ns/dcat#Dataset> ; <http://purl.org/dc/terms/title> \
             \"{name}\"@sv {snippet} .\n"
        )
    };
    let modified = "; <http://purl.org/dc/terms/modified> \"2019-05-02\"";
    let issued = "; <http://purl.org/dc/terms/issued> \"2019-04-30\"";
    let turtle = [
        dataset("Odaterad", ""),
        dataset("Cykelstråk", modified),
        dataset("Badplatser", issued),
        dataset("Framtid", "; <http://purl.org/dc/terms/modified> \"2099-01-01\""),
    ];
    node.world().other_publishes(&turtle.concat());
    let page = get(&node, "/?lang=sv").await.text();
    // The datasets were imported just now, but that does not make them new.
    assert!(page.contains("Senast uppdaterat") && !page.contains("Nytt senaste veckan"), "{page}");
    assert!(page.contains("2 maj 2019") && page.contains("Cykelstråk"), "{page}");
    assert!(page.contains(">1 till<"), "{page}");
    assert!(!page.contains("Odaterad") && !page.contains("Framtid"), "{page}");
}

#[tokio::test]
async fn an_agency_can_brand_the_site() {
    let folder = tempfile::tempdir().unwrap();
    let site = Site::read(&settings(folder.path()), None, folder.path()).unwrap();
    let node = node_with_branding(site);
    for path in ["/", "/agencies", "/dataset/0badc0de"] {
        let page = get(&node, path).await.text();
        assert!(page.contains("Exempelby i siffror") && page.contains("src=\"/logo\""), "{page}");
    }

    // The logo contains a script, which must not run.
    let logo = get(&node, "/logo").await;
    assert_eq!(logo.header("content-type"), "image/svg+xml");
    assert_eq!(logo.header("x-content-type-options"), "nosniff");
    assert!(logo.header("content-security-policy").contains("sandbox"));
    assert!(get(&node, "/style.css").await.text().contains("--accent: #8a1538"));
    assert!(get(&node, "/icon.svg").await.text().contains("#8a1538"));

    // The agency's own text exists only in Swedish, so the English page shows that.
    let about = get(&node, "/about?lang=en").await.text();
    assert!(about.contains("<div lang=\"sv\"><h2>Öppettider</h2>"), "{about}");
    assert!(about.contains("href=\"https://exempelby.example/hitta\""), "{about}");
    assert!(
        about.contains("&lt;b&gt;Välkommen") && about.contains("mailto:data@exempelby.example")
    );

    let statement = get(&node, "/accessibility?lang=sv").await.text();
    assert!(statement.contains("30 november 2026") && statement.contains("Granskarna AB"));
    assert_eq!(get(&empty_node(), "/logo").await.status, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn every_page_has_one_search_field_and_leads_to_the_accessibility_statement() {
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

    let statement = get(&node, "/accessibility?lang=sv").await.text();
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
    let page = get(&node, &format!("/dataset/{}?lang=sv&utm_source=x", &id[..12])).await.text();
    for snippet in [
        "<meta name=\"description\" content=\"".to_owned(),
        "<meta property=\"og:site_name\" content=\"Öppna data från Sjöviks kommun\">".to_owned(),
        "<meta property=\"og:title\" content=\"Luftkvalitet i realtid\">".to_owned(),
        format!("<link rel=\"canonical\" href=\"http://localhost/dataset/{id}?lang=sv\">"),
        format!("hreflang=\"en\" href=\"http://localhost/dataset/{id}?lang=en\">"),
    ] {
        assert!(page.contains(&snippet), "{snippet}: {page}");
    }
}
