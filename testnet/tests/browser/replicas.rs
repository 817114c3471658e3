//! Tests replicas using only the web UI: one agency pins another's files, the publisher sees the
//! holder and follows a removal, and the holder excludes a dataset.

use std::path::Path;

use dela_cli::SearchQuery;
use dela_testnet::cluster::Cluster;
use dela_testnet::{sample, up};

use super::accessibility::{axe, check_expanded};
use super::driver::{Browser, PHONE};
use super::site::sign_in_at;

/// Two nodes, of which the first shares files. Returns them with the id of a dataset that has one.
fn publisher_and_holder() -> (Cluster, String) {
    let program = Path::new(env!("CARGO_BIN_EXE_dela-testnet"));
    let mut cluster = Cluster::prepare(program, sample::agencies(2), None).unwrap();
    for member in &mut cluster.members {
        // The nodes keep only what they pin.
        member.replica_settings =
            vec!["everyone = false".to_owned(), "replace_after_seconds = 2".to_owned()];
    }
    cluster.start_connected().unwrap();
    let agency = &sample::agencies(1)[0];
    let client = cluster.members[0].client.clone();
    let imported = up::import(&client, agency.catalogue.unwrap()).unwrap();
    cluster.wait_for_agreement(imported.datasets).unwrap();
    for file in agency.files {
        up::share(&client, file).unwrap();
    }
    cluster.wait_for_agreement(imported.datasets).unwrap();
    let query = SearchQuery { words: "badvattenprover".to_owned(), ..SearchQuery::default() };
    let dataset = client.search(&query).unwrap().value.datasets[0].id.to_string();
    (cluster, dataset)
}

#[test]
fn a_pin_is_seen_by_the_publisher_and_a_removal_is_confirmed() {
    let (mut cluster, dataset) = publisher_and_holder();
    let [publisher, holder] = [0, 1].map(|index| cluster.members[index].http.clone());
    let [asks_publisher, asks_holder] = [0, 1].map(|index| cluster.members[index].client.clone());
    let axe = axe();
    let browser = Browser::of(PHONE);
    let check = || check_expanded(&browser, &axe);
    let open = |address: &str| {
        browser.go(address);
        check()
    };
    let page = format!("{publisher}/share/files?dataset={dataset}&lang=en");
    sign_in_at(&browser, &cluster.members[0]);
    assert!(open(&page).contains("No other agency keeps a copy of this file yet."));

    // The holder pins the publisher's files, after a first attempt with an unknown name.
    sign_in_at(&browser, &cluster.members[1]);
    browser.go(&format!("{holder}/share/replicas?lang=en"));
    browser.type_into("#subject", "Ingen sådan kommun");
    browser.follow("#new-rule button");
    assert!(check().contains("This node knows no such agency"));
    browser.go(&format!("{holder}/share/replicas?lang=en"));
    browser.type_into("#subject", &sample::agencies(1)[0].name);
    browser.follow("#new-rule button");
    assert!(check().contains("The rule has been saved."));
    let all_held = |_: &_| asks_publisher.replicas().unwrap().value.own.without_replica == 0;
    cluster.wait_for(0, "the pinned files to be audited", all_held).unwrap();
    sign_in_at(&browser, &cluster.members[0]);
    let text = open(&page);
    assert!(text.contains("Kept by 1 other agency, checked"), "{text}");
    assert!(browser.text("details.holders").contains(&sample::agencies(2)[1].name));

    // The holder excludes one dataset.
    sign_in_at(&browser, &cluster.members[1]);
    open(&format!("{holder}/share/replicas?lang=sv"));
    open(&format!("{holder}/share/replicas/copies?lang=en"));
    let held = asks_holder.replicas().unwrap().value.files;
    browser.follow(&format!("form:has(input[value='{dataset}']) button"));
    assert!(check().contains("Copies deleted: "));
    assert!(asks_holder.replicas().unwrap().value.files < held);

    // The publisher removes a file, and the holder confirms it.
    sign_in_at(&browser, &cluster.members[0]);
    assert!(open(&page).contains("This cannot be undone"));
    browser.follow("form[action^='/share/files/take-back'] button.danger");
    let is_confirmed = |_: &_| {
        let removals = asks_publisher.replica_removals(&[]).unwrap().value.removals;
        removals.first().is_some_and(|removal| removal.confirmed.len() == 1)
    };
    cluster.wait_for(0, "the removal to be confirmed", is_confirmed).unwrap();
    browser.follow_text("See who has deleted their copies");
    let confirmed = format!("Confirmed (1): {}", sample::agencies(2)[1].name);
    assert!(check().contains(&confirmed), "{}", browser.text("#removals"));
}
