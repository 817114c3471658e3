//! The menus, the URLs of released pages, and advice that leads to its control.

use axum::http::StatusCode;

use super::file_distributions::publish_dataset;
use super::fixture::{empty_node, node_with_catalogues};
use super::get;
use super::requests::{assert_contains_all, text_between};
use super::share::Browser;
use super::short_form::unfolded;

/// Returns the targets of the links in the menu with this label.
fn menu(page: &str, label: &str) -> Vec<String> {
    let links =
        text_between(page, &format!("aria-label=\"{label}\""), "</nav>").split("href=\"").skip(1);
    links.map(|link| link.split('?').next().unwrap().to_owned()).collect()
}

#[tokio::test]
async fn the_pages_of_the_five_and_the_four_places_use_a_clerks_words() {
    let node = node_with_catalogues();
    let clerk = Browser::sign_in(&node).await;
    let first = clerk.get("/share?lang=en").await.text();

    let mut paths = menu(&get(&node, "/?lang=en").await.text(), "Main menu");
    // The network is in the footer, and there is nothing to compare.
    assert_eq!(paths, ["/search", "/notes"]);
    paths.extend(["/specifications", "/report"].map(str::to_owned));

    let places = menu(&first, text_between(&first, "class=\"tools\"><nav aria-label=\"", "\""));
    assert_eq!(places.len(), 5);
    // This node runs no jobs, and holds no replicas.
    for place in places.iter().map(|place| place.replace("jobs", "sources")) {
        paths.extend(menu(
            &clerk.get(&format!("{place}?lang=en")).await.text(),
            "Pages in this section",
        ));
    }

    paths.extend(menu(&get(&node, "/report?lang=en").await.text(), "Network"));
    paths.push("/guide".to_owned());

    for path in
        paths.iter().filter(|path| !["/share/jobs", "/share/replicas"].contains(&path.as_str()))
    {
        let page = clerk.get(&format!("{path}?lang=sv")).await;
        assert_eq!(page.status, StatusCode::OK, "{path}");
        let shown = unfolded(&page.text()).to_lowercase();
        let texts = shown.split('<').filter_map(|tag| Some(tag.split_once('>')?.1));
        for word in texts.flat_map(|text| text.split([' ', ',', '.', ':'])) {
            let jargon =
                ["nod", "noden", "noder", "federation", "federationen", "jobb", "gib", "govern"];
            assert!(!jargon.contains(&word), "{path} has {word}");
        }
    }
}

#[tokio::test]
async fn released_urls_lead_to_their_content() {
    let node = node_with_catalogues();
    let year = format!("/agency/{}/year?lang=en", node.own);
    for (url, text) in [
        ("/insight/agencies?sort=points&lang=en", "<h1>Members"),
        ("/federation?state=complete&sort=confirmed&lang=en", "<h1>Members"),
        ("/campaigns?lang=en", "<h1>Compare municipalities"),
        (&year, "Our year"),
    ] {
        let moved = get(&node, url).await;
        assert_eq!(moved.status, StatusCode::PERMANENT_REDIRECT, "{url}");
        assert_contains_all(&get(&node, moved.header("location")).await.text(), &[text]);
    }
}

#[tokio::test]
async fn advice_leads_to_the_field_of_each_dataset_that_lacks_it() {
    let node = empty_node();
    let linked = "dcat:distribution [ dcat:downloadURL <https://provby.example/a.csv> ]";
    let lacking = publish_dataset(&node, "a", linked).await;
    let complete = publish_dataset(&node, "b", "dcat:keyword \"bad\"@sv").await;
    let clerk = Browser::sign_in(&node).await;
    let first = clerk.get("/share?lang=en").await.text();
    assert_contains_all(&first, &["Read the files that you link to", "/share/datasets?lacks="]);
    let page = clerk.get("/share/datasets?lacks=keyword_usage&lang=sv").await.text();
    assert_contains_all(&page, &[&format!("of={lacking}&amp;open=keywords_sv")]);
    assert!(!page.contains(&complete));
}
