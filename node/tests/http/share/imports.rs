//! Imports and sources in the signed-in part of the web UI.

use axum::http::StatusCode;
use dela_protocol::api::SearchPage;

use super::Browser;
use crate::http::fixture::{OWN, empty_node, node_with_catalogues};
use crate::http::harvest::dataset;
use crate::http::site::Site;
use crate::http::{find_dataset_id, get, send_as_operator};

#[tokio::test]
async fn a_file_is_compared_first_and_then_imported() {
    let node = node_with_catalogues();
    let browser = Browser::sign_in(&node).await;
    let secret = browser.secret().await;
    let new = OWN.replace("Badplatser </script><b>norr</b>", "Lekplatser");
    let sent = browser.upload(&secret, "katalog.ttl", &new).await;
    let page = browser.follow(&sent).await.text();
    assert!(page.contains("What would change") && page.contains("Lekplatser"), "{page}");
    let found: SearchPage = get(&node, "/api/v1/datasets?q=lekplatser").await.json();
    assert_eq!(found.total, 0, "a difference changes nothing");
    let done = browser.post("/share/import/do?lang=en", &[]).await;
    let report = browser.follow(&done).await.text();
    assert!(report.contains("Done.") && report.contains("Lekplatser"), "{report}");
    find_dataset_id(&node, "lekplatser").await;
    // An upload can be imported only once.
    assert_eq!(browser.post("/share/import/do", &[]).await.status, StatusCode::NOT_FOUND);

    let same = browser.upload(&secret, "katalog.ttl", &new).await;
    assert!(browser.follow(&same).await.text().contains("There is nothing to do"));

    let broken = browser.upload(&secret, "katalog.ttl", "<a> <b> .").await;
    let page = browser.follow(&broken).await.text();
    assert!(page.contains("could not be read") && page.contains("line 1"), "{page}");
    let nothing = browser.upload(&secret, "", "").await;
    assert!(browser.follow(&nothing).await.text().contains("Choose a file"));
}

#[tokio::test]
async fn a_shrinking_catalogue_needs_confirmation_and_a_changed_one_is_previewed_again() {
    let node = empty_node();
    let browser = Browser::sign_in(&node).await;
    let secret = browser.secret().await;

    let many: String = (0..10).map(dataset).collect();
    browser.follow(&browser.upload(&secret, "m.ttl", &many).await).await;
    browser.post("/share/import/do", &[]).await;

    let sent = browser.upload(&secret, "m.ttl", &dataset(1)).await;
    assert!(browser.follow(&sent).await.text().contains("withdraw a large part"));
    let refused = browser.post("/share/import/do?lang=en", &[]).await;
    assert!(browser.follow(&refused).await.text().contains("Tick the box to confirm"));
    let total = async || get(&node, "/api/v1/datasets").await.json::<SearchPage>().total;
    assert_eq!(total().await, 10);

    // An add-only import withdraws nothing.
    let sent = browser.upload(&secret, "m.ttl", &dataset(70)).await;
    assert!(browser.follow(&sent).await.text().contains("without withdrawing anything"));
    browser.post("/share/import/do?lang=en", &[("keep", "yes")]).await;
    assert_eq!(total().await, 11);

    browser.upload(&secret, "m.ttl", &dataset(1)).await;
    // Meanwhile, another client publishes a dataset.
    send_as_operator(&node, "POST", "/api/v1/datasets", "text/turtle", &dataset(77)).await;
    let moved = browser.post("/share/import/do?lang=en", &[("allow_shrink", "yes")]).await;
    assert!(browser.follow(&moved).await.text().contains("Your catalogue has changed since"));
    assert_eq!(total().await, 12);

    browser.post("/share/import/do?lang=en", &[("allow_shrink", "yes")]).await;
    assert_eq!(total().await, 1);
}

#[tokio::test]
async fn sources_are_managed_on_the_page() {
    let node = node_with_catalogues();
    let browser = Browser::sign_in(&node).await;

    // The interval is in minutes, and the grace period is in hours.
    let fields = [("address", "https://katalog.example/dcat"), ("every", "360"), ("grace", "72")];
    let added = browser.post("/share/sources?lang=sv", &fields).await;
    let page = browser.follow(&added).await.text();
    assert!(page.contains("https://katalog.example/dcat"), "{page}");
    let id = node.keeper.sources().list()[0].id.clone();

    // Only signed-in users see a source's URL.
    assert!(!get(&node, "/sources").await.text().contains("katalog.example"));

    let change = [("id", id.as_str()), ("every", "1 440"), ("grace", "24"), ("paused", "yes")];
    browser.post("/share/sources/change", &change).await;
    let source = node.keeper.sources().source(&id).unwrap();
    assert_eq!((source.every_minutes, source.grace_hours, source.paused), (1_440, 24, true));

    let wrong = browser
        .post("/share/sources/change?lang=en", &[("id", &id), ("every", "1"), ("grace", "1")])
        .await;
    assert!(browser.follow(&wrong).await.text().contains("within the limits"));

    let bad = browser
        .post(
            "/share/sources?lang=en",
            &[("address", "katalog"), ("every", "360"), ("grace", "72")],
        )
        .await;
    assert!(
        browser.follow(&bad).await.text().contains("value=\"katalog\""),
        "what was typed is kept"
    );

    browser.post("/share/sources/remove", &[("id", &id)]).await;
    assert_eq!(node.keeper.sources().list().len(), 1, "not without the tick");
    browser.post("/share/sources/remove", &[("id", &id), ("sure", "yes")]).await;
    assert_eq!(node.keeper.sources().list().len(), 0);
}

#[tokio::test]
async fn a_url_is_compared_and_a_source_is_harvested_and_its_shrinking_confirmed() {
    let node = empty_node();
    let site = Site::start();
    let serve =
        |count| site.serve("/dcat", "text/turtle", (0..count).map(dataset).collect::<String>());
    serve(10);
    let address = site.address("/dcat");
    let browser = Browser::sign_in(&node).await;

    let sent = browser.post("/share/import/address?lang=en", &[("address", &address)]).await;
    let page = browser.follow(&sent).await.text();
    assert!(page.contains("What would change") && page.contains("Nummer 7"), "{page}");

    let missing = site.address("/nothing");
    let sent = browser.post("/share/import/address?lang=en", &[("address", &missing)]).await;
    assert!(browser.follow(&sent).await.text().contains("could not be read"));

    let fields = [("address", address.as_str()), ("every", "360"), ("grace", "0")];
    browser.post("/share/sources", &fields).await;
    let id = node.keeper.sources().list()[0].id.clone();
    let source = || node.keeper.sources().source(&id).unwrap();

    let ran = browser.post("/share/sources/run?lang=en", &[("id", &id)]).await;
    assert!(browser.follow(&ran).await.text().contains("being read"));
    while source().succeeded_at.is_none() || source().running_since.is_some() {
        tokio::task::yield_now().await;
    }
    let total = async || get(&node, "/api/v1/datasets").await.json::<SearchPage>().total;
    assert_eq!(total().await, 10);

    // So many datasets disappear that a user has to confirm their withdrawal.
    serve(2);
    node.keeper.run(&id, false).await.unwrap();
    assert_eq!(total().await, 10);
    let page = browser.get("/share/sources?lang=en").await.text();
    assert!(page.contains("Yes, withdraw the missing entries"), "{page}");

    browser.post("/share/sources/accept", &[("id", &id)]).await;
    while source().waiting.is_some() || source().running_since.is_some() {
        tokio::task::yield_now().await;
    }
    assert_eq!(total().await, 2);

    let nothing = browser.post("/share/sources/accept", &[("id", &id)]).await;
    assert_eq!(nothing.status, StatusCode::UNPROCESSABLE_ENTITY);
}

#[tokio::test]
async fn a_source_is_removed_with_the_datasets_that_no_other_source_has() {
    let node = empty_node();
    let site = Site::start();
    let browser = Browser::sign_in(&node).await;
    for (path, numbers) in [("/a", [1, 2]), ("/b", [2, 3])] {
        site.serve(path, "text/turtle", numbers.map(dataset).concat());
        let address = site.address(path);
        browser
            .post("/share/sources", &[("address", &address), ("every", "360"), ("grace", "72")])
            .await;
        node.keeper.run(&address, false).await.unwrap();
    }

    let form = [("id", &*site.address("/a")), ("sure", "yes"), ("withdraw", "yes")];
    // The removal ends a harvest that has stalled.
    site.raw("/a", "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n", true);
    let requests = site.asked("/a");
    let address = site.address("/a");
    let (harvest, _) = tokio::join!(node.keeper.run(&address, false), async {
        while site.asked("/a") == requests {
            tokio::task::yield_now().await;
        }
        browser.post("/share/sources/remove", &form).await
    });

    assert_eq!(harvest.unwrap().run.error.unwrap().reason, "the run was cancelled");
    assert!(node.keeper.sources().source(&address).is_err());
    let left = get(&node, "/api/v1/datasets?sort=id").await.text();
    assert_eq!(
        ["Nummer 1", "Nummer 2", "Nummer 3"].map(|title| left.contains(title)),
        [false, true, true]
    );
}
