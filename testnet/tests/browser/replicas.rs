//! Tests replicas using only the web UI: one agency pins another's files, the publisher sees the
//! holder and follows a removal, and the holder excludes a dataset.

use dela_testnet::{sample, up};

use super::driver::{Browser, PHONE};
use crate::nodes::{Node, prepare_open_federation};

/// Starts two nodes that keep only what they pin. The first shares the sample files.
fn start_publisher_and_holder() -> [Node; 2] {
    let [publisher, holder] = prepare_open_federation();
    for node in [&publisher, &holder] {
        node.member().replica_settings =
            vec!["everyone = false".to_owned(), "replace_after_seconds = 2".to_owned()];
    }
    publisher.cluster().start_connected().unwrap();

    let datasets = publisher.import_sample_catalogue().datasets;
    publisher.wait_until_all_agree_on_datasets(datasets);
    for file in sample::agencies(1)[0].files {
        up::share(&publisher.client, file).unwrap();
    }
    publisher.wait_until_all_agree_on_datasets(datasets);
    [publisher, holder]
}

#[test]
fn a_pin_is_seen_by_the_publisher_and_a_removal_is_confirmed() {
    let [publisher, holder] = start_publisher_and_holder();
    let dataset = publisher.search("badvattenprover").datasets[0].id.to_string();
    let browser = Browser::launch(PHONE);
    open_files_of(&browser, &publisher, &dataset);
    browser.audit_page_and_find("No other agency keeps a copy of this file yet.");

    submit_pin(&browser, &holder, "Ingen sådan kommun");
    browser.audit_page_and_find("This node knows no such agency");
    submit_pin(&browser, &holder, &publisher.name);
    browser.audit_page_and_find("The rule has been saved.");
    wait_until_every_file_has_a_replica(&publisher);
    open_files_of(&browser, &publisher, &dataset);
    browser.audit_page_and_find("Kept by 1 other agency, checked");
    browser.assert_shows("details.holders", &holder.name);

    assert_exclusion_deletes_copies(&browser, &holder, &dataset);

    open_files_of(&browser, &publisher, &dataset);
    browser.audit_page_and_find("This cannot be undone");
    browser.follow("form[action^='/share/files/take-back'] button.danger");
    wait_for_confirmation_of_removal(&publisher);
    browser.follow_text("See who has deleted their copies");
    browser.audit_page_and_find(&format!("Confirmed (1): {}", holder.name));
}

fn open_files_of(browser: &Browser, publisher: &Node, dataset: &str) {
    browser.sign_in(publisher);
    browser.open(publisher, &format!("/share/files?dataset={dataset}&lang=en"));
}

fn submit_pin(browser: &Browser, holder: &Node, agency: &str) {
    browser.sign_in(holder);
    browser.open(holder, "/share/replicas?lang=en");
    browser.type_into("#subject", agency);
    browser.follow("#new-rule button");
}

fn wait_until_every_file_has_a_replica(publisher: &Node) {
    publisher.wait_until("the pinned files to be audited", || {
        publisher.client.replicas().unwrap().value.own.without_replica == 0
    });
}

fn assert_exclusion_deletes_copies(browser: &Browser, holder: &Node, dataset: &str) {
    browser.sign_in(holder);
    for path in ["/share/replicas?lang=sv", "/share/replicas/copies?lang=en"] {
        browser.open(holder, path);
        browser.audit_page();
    }
    let held_before = holder.client.replicas().unwrap().value.files;

    browser.follow(&format!("form:has(input[value='{dataset}']) button"));

    browser.audit_page_and_find("Copies deleted: ");
    assert!(holder.client.replicas().unwrap().value.files < held_before);
}

fn wait_for_confirmation_of_removal(publisher: &Node) {
    publisher.wait_until("the removal to be confirmed", || {
        let removals = publisher.client.replica_removals(&[]).unwrap().value.removals;
        removals.first().is_some_and(|removal| removal.confirmed.len() == 1)
    });
}
