//! Imports and sources in the signed-in part of the web UI.

use core::ops::Range;

use axum::http::StatusCode;
use dela_protocol::api::{Source, SourceReport};

use super::Browser;
use crate::http::fixture::{Node, OWN, empty_node, node_with_catalogues};
use crate::http::harvest::dataset;
use crate::http::requests::{
    assert_contains, assert_contains_all, assert_lacks, assert_status, count_datasets, count_hits,
    get_page, post_turtle,
};
use crate::http::site::Site;

const CONFIRM_IMPORT: &str = "/share/import/do?lang=en";

/// Returns a catalogue of datasets with these numbers, whose titles are "Nummer 1" and so on.
fn numbered_datasets(numbers: Range<usize>) -> String {
    numbers.map(dataset).collect()
}

/// Uploads a catalogue, and returns the page that shows what importing it would change.
async fn preview_import(browser: &Browser<'_>, name: &str, catalogue: &str) -> String {
    browser.page_after(&browser.import("en", name, catalogue).await).await
}

/// Submits the form for a new source, which is harvested every six hours.
async fn submit_new_source(browser: &Browser<'_>, address: &str, grace_hours: u32) -> String {
    let fields = [("address", address), ("every", "360"), ("grace", &grace_hours.to_string())];
    browser.submit("/share/sources?lang=en", &fields).await
}

/// Harvests the source with this id or URL.
pub(super) async fn harvest_now(node: &Node, source: &str) -> SourceReport {
    let is_dry_run = false;
    node.keeper.run(source, is_dry_run).await.unwrap()
}

fn sources_of(node: &Node) -> Vec<Source> {
    node.keeper.sources().list()
}

/// Waits until the node's only source is not being harvested and meets the condition.
async fn wait_for_idle_source(node: &Node, condition: impl Fn(&Source) -> bool) {
    let is_done = |source: &Source| condition(source) && source.running_since.is_none();
    while !is_done(&sources_of(node)[0]) {
        tokio::task::yield_now().await;
    }
}

#[tokio::test]
async fn an_uploaded_catalogue_is_previewed_and_imported_only_once_confirmed() {
    let node = node_with_catalogues();
    let browser = Browser::sign_in(&node).await;
    let with_new_title = OWN.replace("Badplatser </script><b>norr</b>", "Lekplatser");

    let preview = preview_import(&browser, "katalog.ttl", &with_new_title).await;
    assert_contains_all(&preview, &["What would change", "Lekplatser"]);
    assert_eq!(count_hits(&node, "lekplatser").await, 0);

    let report = browser.submit(CONFIRM_IMPORT, &[]).await;
    assert_contains_all(&report, &["Done.", "Lekplatser"]);
    assert_eq!(count_hits(&node, "lekplatser").await, 1);

    let second_confirmation = browser.post(CONFIRM_IMPORT, &[]).await;
    assert_status(&second_confirmation, StatusCode::NOT_FOUND);

    // These uploads leave nothing to confirm.
    let unchanged = preview_import(&browser, "katalog.ttl", &with_new_title).await;
    assert_contains(&unchanged, "There is nothing to do");
    let invalid = preview_import(&browser, "katalog.ttl", "<a> <b> .").await;
    assert_contains_all(&invalid, &["could not be read", "line 1"]);
    let no_file_chosen = preview_import(&browser, "", "").await;
    assert_contains(&no_file_chosen, "Choose a file");
}

#[tokio::test]
async fn a_shrinking_catalogue_needs_confirmation_and_a_changed_one_is_previewed_again() {
    let node = empty_node();
    let browser = Browser::sign_in(&node).await;
    preview_import(&browser, "m.ttl", &numbered_datasets(0..10)).await;
    browser.post(CONFIRM_IMPORT, &[]).await;
    let only_one_of_ten = dataset(1);

    let warning = preview_import(&browser, "m.ttl", &only_one_of_ten).await;
    assert_contains(&warning, "withdraw a large part");
    let without_tick = browser.submit(CONFIRM_IMPORT, &[]).await;
    assert_contains(&without_tick, "Tick the box to confirm");
    assert_eq!(count_datasets(&node).await, 10);

    let offer_to_add = preview_import(&browser, "m.ttl", &dataset(70)).await;
    assert_contains(&offer_to_add, "without withdrawing anything");
    browser.post(CONFIRM_IMPORT, &[("keep", "yes")]).await;
    assert_eq!(count_datasets(&node).await, 11);

    // Another client imports a dataset between the preview and the confirmation.
    preview_import(&browser, "m.ttl", &only_one_of_ten).await;
    post_turtle(&node, "/api/v1/imports?add_only", &dataset(77)).await;
    let new_preview = browser.submit(CONFIRM_IMPORT, &[("allow_shrink", "yes")]).await;
    assert_contains(&new_preview, "Your catalogue has changed since");
    assert_eq!(count_datasets(&node).await, 12);

    browser.post(CONFIRM_IMPORT, &[("allow_shrink", "yes")]).await;
    assert_eq!(count_datasets(&node).await, 1);
}

#[tokio::test]
async fn a_source_is_added_changed_and_removed_on_the_page() {
    let node = node_with_catalogues();
    let browser = Browser::sign_in(&node).await;
    let grace_hours = 72;

    let added = submit_new_source(&browser, "https://katalog.example/dcat", grace_hours).await;
    assert_contains(&added, "https://katalog.example/dcat");
    assert_lacks(&get_page(&node, "/sources").await, "katalog.example");
    let invalid_url = submit_new_source(&browser, "katalog", grace_hours).await;
    assert!(invalid_url.contains("value=\"katalog\""), "what was typed is kept");

    let id = sources_of(&node).remove(0).id;
    let change = [("id", id.as_str()), ("every", "1 440"), ("grace", "24"), ("paused", "yes")];
    browser.post("/share/sources/change", &change).await;
    let changed = sources_of(&node).remove(0);
    assert_eq!(changed.every_minutes, 1_440);
    assert_eq!(changed.grace_hours, 24);
    assert!(changed.paused);

    let every_minute = [("id", id.as_str()), ("every", "1"), ("grace", "1")];
    let refusal = browser.submit("/share/sources/change?lang=en", &every_minute).await;
    assert_contains(&refusal, "within the limits");

    browser.post("/share/sources/remove", &[("id", &id)]).await;
    assert_eq!(sources_of(&node).len(), 1, "a removal needs the tick");
    browser.post("/share/sources/remove", &[("id", &id), ("sure", "yes")]).await;
    assert_eq!(sources_of(&node).len(), 0);
}

async fn preview_import_of_url(browser: &Browser<'_>, address: &str) -> String {
    browser.submit("/share/import/address?lang=en", &[("address", address)]).await
}

#[tokio::test]
async fn a_catalogue_at_a_url_is_previewed_harvested_and_allowed_to_shrink_on_the_page() {
    let node = empty_node();
    let browser = Browser::sign_in(&node).await;
    let site = Site::start();
    site.serve("/dcat", "text/turtle", numbered_datasets(0..10));

    let preview = preview_import_of_url(&browser, &site.address("/dcat")).await;
    assert_contains_all(&preview, &["What would change", "Nummer 7"]);
    let not_found = preview_import_of_url(&browser, &site.address("/nothing")).await;
    assert_contains(&not_found, "could not be read");

    let grace_hours = 0;
    submit_new_source(&browser, &site.address("/dcat"), grace_hours).await;
    let id = sources_of(&node).remove(0).id;
    let started = browser.submit("/share/sources/run?lang=en", &[("id", &id)]).await;
    assert_contains(&started, "being read");
    wait_for_idle_source(&node, |source| source.succeeded_at.is_some()).await;
    assert_eq!(count_datasets(&node).await, 10);

    // So many datasets disappear that a user has to confirm their withdrawal.
    site.serve("/dcat", "text/turtle", numbered_datasets(0..2));
    harvest_now(&node, &id).await;
    assert_eq!(count_datasets(&node).await, 10);
    let question = browser.page("/share/sources?lang=en").await;
    assert_contains(&question, "Yes, withdraw the missing entries");

    browser.post("/share/sources/accept", &[("id", &id)]).await;
    wait_for_idle_source(&node, |source| source.waiting.is_none()).await;
    assert_eq!(count_datasets(&node).await, 2);

    let second_confirmation = browser.post("/share/sources/accept", &[("id", &id)]).await;
    assert_status(&second_confirmation, StatusCode::UNPROCESSABLE_ENTITY);
}

#[tokio::test]
async fn removing_a_source_cancels_its_harvest_and_withdraws_what_no_other_source_has() {
    let node = empty_node();
    let browser = Browser::sign_in(&node).await;
    let site = Site::start();
    let grace_hours = 72;
    for (path, numbers) in [("/a", [1, 2]), ("/b", [2, 3])] {
        site.serve(path, "text/turtle", numbers.map(dataset).concat());
        submit_new_source(&browser, &site.address(path), grace_hours).await;
        harvest_now(&node, &site.address(path)).await;
    }
    let source_a = site.address("/a");

    site.stall_before_body("/a");
    let earlier_requests = site.asked("/a");
    let remove_during_harvest = async {
        site.wait_for_requests("/a", earlier_requests + 1).await;
        let form = [("id", source_a.as_str()), ("sure", "yes"), ("withdraw", "yes")];
        browser.post("/share/sources/remove", &form).await
    };
    let (harvest, _) = tokio::join!(harvest_now(&node, &source_a), remove_during_harvest);

    assert_eq!(harvest.run.error.unwrap().reason, "the run was cancelled");
    assert!(node.keeper.sources().source(&source_a).is_err());
    let remaining = get_page(&node, "/api/v1/datasets?sort=id").await;
    assert_lacks(&remaining, "Nummer 1");
    assert_contains_all(&remaining, &["Nummer 2", "Nummer 3"]);
}
