//! Checks the content of the main pages, and takes screenshots of them on request.
//! `DELA_UPDATE_DOCS=1` writes the screenshots to docs/images.

use dela_testnet::{sample, up};

use super::driver::{Browser, DESK, PHONE, Reader};
use super::first_run::{NewNode, agency_details, workbook};
use super::site::{Site, sign_in};

/// The greatest height of a screenshot within a text, in CSS pixels. More would push the text
/// around it out of sight.
const SHORT: u32 = 1_400;

/// The screenshots that are shown side by side at half their size, and so need no cropping.
const GALLERY: [&str; 4] = ["start", "agency", "notes", "year"];

/// Opens a page in Swedish, and checks it as [`check_open`] does.
fn check(browser: &Browser, name: &str, url: &str, expected: [&str; 2]) {
    let separator = if url.contains('?') { '&' } else { '?' };
    browser.go(&format!("{url}{separator}lang=sv"));
    check_open(browser, name, expected);
}

/// Checks the heading and content of the open page. Saves a screenshot as `name` if
/// `DELA_UPDATE_DOCS` is set, except in dark mode and on a phone, which the docs do not show.
fn check_open(browser: &Browser, name: &str, [heading, content]: [&str; 2]) {
    let main = browser.text("main");
    assert!(browser.text("h1").contains(heading), "{name} lacks the heading {heading:?}: {main}");
    assert!(main.contains(content), "{name} lacks {content:?}: {main}");
    let is_variant = name.ends_with("-dark") || name.ends_with("-phone");
    if is_variant || std::env::var_os("DELA_UPDATE_DOCS").is_none() {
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

#[test]
fn the_main_pages_show_their_content() {
    let mut site = Site::with_files();
    up::confirm_schemas(&site.cluster, &[0]).unwrap();
    up::write_notes(&site.cluster, &[0, 1]).unwrap();
    let second = sample::agencies(2)[1].catalogue.unwrap();
    up::import(&site.cluster.members[1].client, second).unwrap();
    site.cluster.wait_for_agreement(64).unwrap();

    let dataset = site.bathing_samples();
    let agency = site.agency();
    let query = dela_cli::SearchQuery::default();
    let found = site.cluster.members[0].client.search(&query).unwrap().value;
    let agency_name = found.datasets[0].agency_name.as_str();
    let table = format!("/dataset/{dataset}/table?Badplats=Klippan");
    let pages = [
        ("search", "/search?q=vatten".to_owned(), ["Sök öppna data", "Badvattenprover"]),
        ("dataset", format!("/dataset/{dataset}"), ["Badvattenprover", "Norrviken"]),
        ("table", table, ["Badvattenprover", "Klippan"]),
        ("agency", format!("/agency/{agency}"), [agency_name, "Senast uppdaterade"]),
        ("federation", "/federation".to_owned(), ["Driftläge", "Hela katalogen finns här: 2"]),
        ("statistics", "/insight".to_owned(), ["Katalogens innehåll", "Öppen licens"]),
        ("quality", "/quality".to_owned(), ["Kvalitet", "av 405 poäng"]),
        ("notes", "/notes".to_owned(), ["Frågor och önskemål", "Väntar på svar"]),
        ("report", "/report".to_owned(), ["Nätverkets rapport", "Uppdaterade i tid"]),
    ];

    let dark = Reader { dark: true, ..DESK };
    // Dark mode and phones cover only the pages that differ most.
    for (kind, reader, only) in [
        ("", DESK, None),
        ("-dark", dark, Some(["search", "dataset", "statistics"])),
        ("-phone", PHONE, Some(["search", "dataset", "table"])),
    ] {
        let browser = Browser::of(reader);
        let wanted = |name: &str| only.is_none_or(|only| only.contains(&name));
        let url = |path: &str| format!("{}{path}", site.first());
        for (name, path, expected) in pages.iter().filter(|(name, ..)| wanted(name)) {
            check(&browser, &format!("{name}{kind}"), &url(path), *expected);
        }
        if wanted("share") {
            sign_in(&browser, &site);
            check(
                &browser,
                "share",
                &url("/share"),
                ["Att göra", "Publicera eller uppdatera data"],
            );
        }
    }
}

#[test]
fn the_combined_pages_show_their_content() {
    let mut site = Site::with_files();
    up::confirm_schemas(&site.cluster, &[0]).unwrap();
    let [places, ledger] = site.combine();
    let browser = Browser::of(DESK);
    let url = |path: &str| format!("{}{path}", site.second());
    check(&browser, "combined", &url(&places), ["Badplatser", "från 5 kommuner"]);
    let comparison = url(&format!("{ledger}/compare?leverantor=Skolmat+Nord+AB"));
    check(&browser, "comparison", &comparison, ["Leverantörsreskontra", "(kr) per kommun"]);
    check(&browser, "sql", &url(&super::combined::sql_path(&ledger)), ["SQL", "1–5 av 5"]);
    check(&browser, "start", site.first(), ["Havsviks kommun", "Våra senaste data"]);
    assert!(browser.text("#specifications").contains("Badplatser"));
}

#[test]
fn the_pages_of_a_new_node_show_their_content() {
    let node = NewNode::start();
    let browser = Browser::of(DESK);
    browser.go(&node.sign_in_link());
    browser.follow("main form button");
    check_open(&browser, "first-steps", ["Att göra", "Berätta vilka ni är"]);
    browser.type_into("#agency-name", &agency_details());
    browser.follow("#save-agency");
    browser.choose_file(&workbook());
    check_open(&browser, "review", ["Granska biblioteksbesok-2025.xlsx", "Stadsbiblioteket"]);
}
