//! Checks the content of the main pages, and takes screenshots of them on request.
//! `DELA_UPDATE_DOCS=1` writes the screenshots to docs/images.

use super::combined::sql_path;
use super::driver::{Browser, DARK_DESK, DESK, Device, PHONE};
use super::first_run::{NewNode, agency_details, workbook};
use super::site::{CombinedTables, Site};
use crate::nodes::Node;

/// The greatest height of a screenshot within a text, in CSS pixels. More would push the text
/// around it out of sight.
const SHORT: u32 = 1_400;

/// The screenshots that are shown side by side at half their size, and so need no cropping.
const GALLERY: [&str; 4] = ["start", "agency", "notes", "year"];

/// Opens a page in Swedish, and checks its heading and content.
fn assert_page_shows(browser: &Browser, node: &Node, path: &str, heading: &str, content: &str) {
    browser.open_in_language(node, path, "sv");
    browser.assert_shows("h1", heading);
    browser.assert_shows("main", content);
}

/// Saves a screenshot of the open page as `name`, if `DELA_UPDATE_DOCS` is set.
fn save_screenshot_on_request(browser: &Browser, name: &str) {
    if std::env::var_os("DELA_UPDATE_DOCS").is_none() {
        return;
    }
    let set_style = |style: &str| {
        browser.run("document.body.style.cssText = arguments[0]", &[style.into()]);
    };
    if !GALLERY.contains(&name) {
        set_style(&format!("max-height: {SHORT}px; contain: paint"));
    }
    browser.picture(name);
    set_style("");
}

fn site_with_two_catalogues_files_and_notes() -> Site {
    let site = Site::with_all_sample_files();
    site.confirm_sample_schemas();
    site.write_sample_notes();
    site.peer.import_sample_catalogue();
    site.publisher.wait_until_all_agree_on_datasets(64);
    site
}

/// Returns the name, the path, the heading and a text of each main page.
fn main_pages(site: &Site) -> [[String; 4]; 9] {
    let dataset = format!("/dataset/{}", site.bathing_samples());
    let table = format!("{dataset}/table?Badplats=Klippan");
    let newest = site.publisher.search("").datasets.remove(0);
    let agency = format!("/agency/{}", newest.agency);
    let pages = [
        ["search", "/search?q=vatten", "Sök öppna data", "Badvattenprover"],
        ["dataset", &dataset, "Badvattenprover", "Norrviken"],
        ["table", &table, "Badvattenprover", "Klippan"],
        ["agency", &agency, &newest.agency_name, "Senast uppdaterade"],
        ["federation", "/federation", "Driftläge", "Hela katalogen finns här: 2"],
        ["statistics", "/insight", "Katalogens innehåll", "Öppen licens"],
        ["quality", "/quality", "Kvalitet", "av 405 poäng"],
        ["notes", "/notes", "Frågor och önskemål", "Väntar på svar"],
        ["report", "/report", "Nätverkets rapport", "Uppdaterade i tid"],
    ];
    pages.map(|page| page.map(str::to_owned))
}

fn assert_main_pages_show_their_content_on(device: Device, site: &Site, names: [&str; 3]) {
    let browser = Browser::launch(device);
    for [name, path, heading, text] in main_pages(site) {
        if names.contains(&name.as_str()) {
            assert_page_shows(&browser, &site.publisher, &path, &heading, &text);
        }
    }
}

#[test]
fn the_main_pages_show_their_content() {
    let site = site_with_two_catalogues_files_and_notes();
    let desk = Browser::launch(DESK);

    for [name, path, heading, text] in main_pages(&site) {
        assert_page_shows(&desk, &site.publisher, &path, &heading, &text);
        save_screenshot_on_request(&desk, &name);
    }

    desk.sign_in(&site.publisher);
    assert_page_shows(
        &desk,
        &site.publisher,
        "/share",
        "Att göra",
        "Publicera eller uppdatera data",
    );
    save_screenshot_on_request(&desk, "share");
    drop(desk);

    // Dark mode and phones cover only the pages that differ most.
    assert_main_pages_show_their_content_on(DARK_DESK, &site, ["search", "dataset", "statistics"]);
    assert_main_pages_show_their_content_on(PHONE, &site, ["search", "dataset", "table"]);
}

#[test]
fn the_combined_pages_show_their_content() {
    let site = Site::with_all_sample_files();
    site.confirm_sample_schemas();
    let CombinedTables { bathing_places, ledger } = site.publish_combined_tables();
    let comparison = format!("{ledger}/compare?leverantor=Skolmat+Nord+AB");
    let browser = Browser::launch(DESK);

    for (screenshot, node, path, heading, text) in [
        ("combined", &site.peer, &*bathing_places, "Badplatser", "från 5 kommuner"),
        ("comparison", &site.peer, &comparison, "Leverantörsreskontra", "(kr) per kommun"),
        ("sql", &site.peer, &sql_path(&ledger), "SQL", "1–5 av 5"),
        ("start", &site.publisher, "/", "Havsviks kommun", "Våra senaste data"),
    ] {
        assert_page_shows(&browser, node, path, heading, text);
        save_screenshot_on_request(&browser, screenshot);
    }

    // The start page is still open.
    browser.assert_shows("#specifications", "Badplatser");
}

#[test]
fn the_pages_of_a_new_node_show_their_content() {
    let node = NewNode::start();
    let browser = Browser::launch(DESK);

    browser.visit(&node.sign_in_link());
    browser.follow("main form button");
    browser.assert_shows("h1", "Att göra");
    browser.assert_shows("main", "Berätta vilka ni är");
    save_screenshot_on_request(&browser, "first-steps");

    browser.type_into("#agency-name", &agency_details());
    browser.follow("#save-agency");
    browser.choose_file(&workbook());
    browser.assert_shows("h1", "Granska biblioteksbesok-2025.xlsx");
    browser.assert_shows("main", "Stadsbiblioteket");
    save_screenshot_on_request(&browser, "review");
}
