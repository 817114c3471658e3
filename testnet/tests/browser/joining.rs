//! A clerk publishes a specification, and shares a file that follows it, on a phone.

use std::path::{Path, PathBuf};

use dela_testnet::cluster::Cluster;
use dela_testnet::sample::joined::{BATHING_PLACES, neighbour_datasets};
use dela_testnet::{sample, up};

use super::driver::{Browser, PHONE};
use super::site::Site;
use crate::nodes::{Node, nodes_of};
use crate::outcome::PROGRAM;

/// Returns a sample file of beaches, among them Sälhällan, whose coordinates are swapped.
fn beaches_csv() -> String {
    String::from_utf8(neighbour_datasets()[1].files[0].bytes.to_vec()).unwrap()
}

fn write_beaches(node: &Node, content: &str) -> PathBuf {
    node.write_work_file("stränder.csv", content).into()
}

const FIRST_SUGGESTION: &str = "#suggestions a[href^='/share/suggestions/start']";

#[test]
fn a_clerk_publishes_a_specification_and_follows_it() {
    let site = Site::with_samples();
    let browser = Browser::launch(PHONE);
    browser.sign_in(&site.publisher);
    publish_specification_of_nine_columns(&browser, "Badplatser");
    let with_unknown_column =
        write_beaches(&site.publisher, &beaches_csv().replace("jetty", "pier"));

    browser.open(&site.publisher, "/share?lang=sv");
    browser.audit_page_and_find("Publicera ”Badplatser”");
    browser.follow(FIRST_SUGGESTION);
    browser.audit_page_and_find("Fyll i mallen");
    browser.choose_file(&with_unknown_column);
    browser.audit_page_and_find("Badplatser");
    map_the_renamed_column_by_hand(&browser);

    browser.follow("button[value=follow]");
    browser.follow("#publish");
    browser.follow("main a[href^='/specification/']");
    browser.assert_shows("main", "Sälhällan");

    browser.open(&site.publisher, "/share/specifications?lang=en");
    browser.follow("#followed .datasets a");
    browser.audit_page_and_find("Mapped columns: 9 of 9.");
}

fn publish_specification_of_nine_columns(browser: &Browser, title: &str) {
    browser.follow(".tools a[href^='/share/federation']");
    browser.follow_text("Specifikationer");
    browser.follow_text("Ny specifikation"); // typos: svenska
    let samples = Path::new(env!("CARGO_MANIFEST_DIR")).join("samples/specifications");
    for (field, name) in [("#schema", "badplatser.json"), ("#aliases", "badplatser-columns.csv")] {
        browser.type_into(field, samples.join(name).to_str().unwrap());
    }

    // The form is refused without a title.
    browser.follow("form[enctype] .buttons button");
    browser.audit_page_and_find("Skriv en titel.");

    browser.type_into("#title", title);
    browser.follow("form[enctype] .buttons button");
    browser.audit_page_and_find("Kolumner (9)");
    browser.follow("form[action^='/share/specifications/publish'] button");
    browser.audit_page_and_find("Specifikationen är publicerad.");
}

fn map_the_renamed_column_by_hand(browser: &Browser) {
    browser.click("#t7 option[value='7']");
    browser.follow("button[value=map]");
    browser.audit_page_and_find("Kopplade kolumner: 9 av 9.");
    browser.assert_shows("main", "vänds rätt på kartan: 8.");
}

/// Starts Habo kommun, which has a place on the map, and a peer with a specification of bathing
/// places. Habo's catalogue has no references to that specification.
fn start_habo_and_author_of_specification() -> [Node; 2] {
    let mut agencies = sample::agencies(2);
    "Habo kommun".clone_into(&mut agencies[0].name);
    let catalogue = agencies[0].catalogue.unwrap().replace("Havsviks kommun", "Habo kommun");
    let [habo, author] = nodes_of(Cluster::start(Path::new(PROGRAM), agencies, None).unwrap());

    up::import(&habo.client, &catalogue.replace(BATHING_PLACES.iri, "urn:example:other")).unwrap();
    up::add_specification(&author.member(), &BATHING_PLACES).unwrap();
    habo.wait_until_all_agree_on_datasets(1);
    [habo, author]
}

fn start_campaign_for_municipalities(browser: &Browser, node: &Node, title: &str) {
    browser.open(node, "/share/campaigns?lang=sv");
    browser.type_into("#title", title);
    browser.click("#municipalities");

    // The form is refused without a deadline.
    browser.follow("main .buttons button");
    browser.audit_page_and_find("inte ett kommande datum");

    browser.type_into("#deadline", "2099-03");
    browser.follow("main .buttons button");
}

#[test]
fn a_clerk_joins_a_campaign_in_seven_clicks() {
    let [habo, peer] = start_habo_and_author_of_specification();
    let browser = Browser::launch(PHONE);
    browser.sign_in(&habo);
    start_campaign_for_municipalities(&browser, &habo, "Bad i hela landet");
    browser.audit_page_and_find("Habo: Saknas");

    browser.open(&habo, "/share?lang=sv");
    browser.audit_page_and_find("Kampanj: Bad i hela landet");
    browser.follow(FIRST_SUGGESTION);
    browser.choose_file(&write_beaches(&habo, &beaches_csv()));
    browser.follow("button[value=follow]");
    browser.follow("#publish");
    browser.audit_page();

    browser.follow("main a[href^='/campaign/']");
    browser.audit_page_and_find("Habo: Deltar");
    browser.follow("main a[href^='/specification/']");
    browser.audit_page_and_find("Sälhällan");

    habo.wait_until_all_agree_on_datasets(1);
    let report_at = |node: &Node| node.client.network_report(&[]).unwrap().value;
    assert_eq!(report_at(&habo), report_at(&peer));
}
