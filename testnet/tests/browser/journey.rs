//! User journey tests: finding, verifying, downloading and sharing data.

use std::fs;

use super::driver::{Browser, DESK, Device, PHONE, PHONE_WITHOUT_SCRIPTS};
use super::site::Site;

/// Searches, filters, opens a dataset, follows a distribution and goes back.
fn find_a_dataset_on(device: Device) {
    let site = Site::with_catalogue(CATALOGUE);
    let browser = Browser::launch(device);

    // Use the second node, which has replicated the first one's catalogue.
    browser.open(&site.peer, "/search?lang=sv");
    browser.type_into("#q", "badplats");
    if device.scripts {
        browser.wait_until("document.querySelectorAll('.hit').length === 2");
        browser.wait_until("location.search.includes('q=badplats')");
    } else {
        browser.follow("main form.search button");
    }
    assert!(browser.text("#found").contains("2 träffar"), "{}", browser.text("#found"));
    assert_eq!(browser.text(".hit mark"), "Badplatser");

    browser.follow_text("GeoJSON");
    assert!(browser.text(".chosen").contains("GeoJSON"));
    assert!(browser.text("#found").contains("1 träff "), "{}", browser.text("#found"));

    browser.follow(".hit h3 a");
    assert_eq!(browser.text("h1"), "Badplatser i Vikby");
    // The fragment matches "verifierad" with or without a capital letter.
    assert!(!browser.text("main").contains("erifierad"));
    // The structured data for search engines has the same title.
    let read = "return JSON.parse(document.querySelector('script[type=\"application/ld+json\"]').text).name";
    assert_eq!(browser.run(read, &[]), "Badplatser i Vikby");

    browser.follow_text("In English");
    assert_eq!(browser.attribute("html", "lang"), "en");
    assert!(browser.text("main").contains("Technical details"));
    assert_eq!(browser.attribute(".distribution a.button", "rel"), "external noopener");
    browser.assert_console_is_empty();

    browser.follow(".distribution a.button");
    assert_eq!(browser.address(), format!("{}/healthz", site.publisher.url));
    assert_eq!(browser.text("body"), "ok");
}

/// Searches with natural-language questions on a node that published none of the data. A value must
/// be visible after two clicks: one to search, and one on the first hit.
fn reach_a_value_on(device: Device) {
    let site = Site::with_all_sample_files();
    let browser = Browser::launch(device);
    for (question, value) in [
        ("hur är badvattnet", "Norrviken"),
        ("var kan jag ladda elbilen", "Skolgatan"),
        ("hur många bor i havsvik", "Centrum"),
    ] {
        browser.open(&site.peer, "/?lang=sv");
        browser.type_into("main input[name=q]", question);
        browser.follow("main form.search button");
        browser.follow(".hit h3 a");
        let rows = browser.text(".files .rows tbody");
        assert!(rows.contains(value), "{question}: {rows}");
    }
}

#[test]
fn from_the_start_page_to_a_value_in_two_clicks() {
    reach_a_value_on(DESK);
    reach_a_value_on(PHONE_WITHOUT_SCRIPTS);
}

/// Signs in, fills in the form, previews and publishes the dataset, and finds it on the other node.
/// Then withdraws it.
fn share_a_dataset_on(device: Device) {
    let site = Site::with_catalogue(CATALOGUE);
    let browser = Browser::launch(device);
    browser.sign_in(&site.publisher);
    browser.open(&site.publisher, "/share/dataset?lang=sv");
    // An empty form shows its errors beside the fields and in a summary at the top.
    browser.follow(".dataset-form .buttons button");
    browser.assert_has("#errors a[href='#title_sv']");
    fill_in_dataset_form(&browser, &site);
    if device.scripts {
        // The quality check shows a score out of 405 points.
        browser.wait_until("document.querySelector('#check').textContent.includes('405')");
    }
    browser.follow(".dataset-form .buttons button");
    let preview = browser.text("main");
    assert!(preview.contains("Isläget på Storsjöns vikar"), "{preview}");
    assert!(preview.contains("Miljö") && preview.contains("405"), "{preview}");
    browser.follow("form[action^='/share/dataset/publish'] button");
    browser.assert_has("p.done");

    // The catalogue had two datasets before.
    site.publisher.wait_until_all_agree_on_datasets(3);
    browser.open(&site.peer, "/search?lang=sv&q=isläget");
    assert_eq!(browser.text(".hit h3"), "Isläget på Storsjöns vikar");
    browser.follow(".hit h3 a");
    assert!(browser.text("main").contains("CC0"));

    let id = site.first_hit_for("isläget");
    browser.visit(&format!("{}/share/withdraw?lang=sv&id={id}", site.publisher.url));
    browser.follow("form[action^='/share/withdraw'] button");
    browser.assert_has("p.done");
    assert!(site.publisher.client.dataset(&id).is_err());
    browser.assert_console_is_empty();
}

/// Fills in the form as a data steward would.
pub(crate) fn fill_in_dataset_form(browser: &Browser, site: &Site) {
    browser.type_into("#title_sv", "Isläget på Storsjöns vikar");
    browser.type_into("#description_sv", "När isen lägger sig och när den går upp.");
    for section in ["about", "access", "when", "who", "issuer"] {
        if !browser.has(&format!("#{section}[open]")) {
            browser.click(&format!("#{section} > summary"));
        }
    }
    browser.type_into("#keywords_sv", "is\nsjöar");
    browser.click("input[name='themes'][value='ENVI']");
    browser.click("input[name='licence'][value='CC0-1.0']");
    browser.click("input[name='access_rights'][value='PUBLIC']");
    browser.type_into("[id='d0.access_url']", &format!("{}/healthz", site.publisher.url));
    browser.click("[id='d0.format'] option[value='CSV']");
    browser.click("#frequency option[value='ANNUAL']");
    browser.type_into("#contact_name", "Havsviks kommun");
    browser.type_into("#contact_email", "data@havsvik.example");
    browser.click("#publisher_type option[value='LocalAuthority']");
}

/// Publishes a dataset from only a spreadsheet: drops the file, checks the preview and publishes.
/// The rows must then be available on the other node.
fn share_a_spreadsheet_on(device: Device) {
    let site = Site::with_catalogue(CATALOGUE);
    let browser = Browser::launch(device);
    browser.sign_in(&site.publisher);
    let workbook = site.publisher.work_folder.join("badplatser.xlsx");
    fs::write(&workbook, include_bytes!("../../../node/tables/tests/fixtures/badplatser.xlsx"))
        .unwrap();
    if device.scripts {
        browser.drop_file(&workbook);
    } else {
        browser.choose_file(&workbook);
    }
    // The file supplies the title, and the node writes no description.
    assert_eq!(browser.attribute("#title_sv", "value"), "Badplatser");
    assert_eq!(browser.text("#description_sv"), "");
    assert!(browser.text("#findings").contains("Löner"), "a sheet is hidden in it");
    assert!(!browser.has(".fold[open]"), "{}", browser.text("main"));
    browser.click("input[name='licence'][value='CC0-1.0']");
    let publish = "#publish";
    browser.follow(publish);
    // The hidden sheet needs a confirmation.
    browser.assert_has("#anyway-error");
    browser.click("#anyway");
    browser.follow(publish);
    browser.assert_has("p.done");

    site.publisher.wait_until_all_agree_on_datasets(3);
    let path = format!("/dataset/{}?lang=sv", site.first_hit_for("badplatser kommun dag"));
    browser.visit(&format!("{}{path}", site.peer.url));
    assert!(browser.text(".files .rows").contains("Kommun"), "{}", browser.text("main"));

    // Drop another file on the dataset's own page, and then discard it.
    browser.visit(&format!("{}{path}", site.publisher.url));
    let list = site.publisher.work_folder.join("lista.csv");
    fs::write(&list, "Namn;Djup\nAlsjön;12\n").unwrap();
    if device.scripts {
        browser.drop_file(&list);
    } else {
        browser.click(".offer summary");
        browser.choose_file(&list);
    }
    assert!(browser.text("#sheet").contains("Alsjön"), "{}", browser.text("main"));
    browser.follow("#cancel");
    assert!(!browser.has("#sheet") && !browser.text("main").contains("lista.csv"));
    browser.assert_console_is_empty();
}

#[test]
fn a_colleague_with_a_spreadsheet_and_no_web_server_shares_it() {
    share_a_spreadsheet_on(DESK);
}

#[test]
fn a_colleague_shares_a_spreadsheet_with_a_phone_and_without_scripts() {
    share_a_spreadsheet_on(PHONE_WITHOUT_SCRIPTS);
}

#[test]
fn a_steward_shares_a_dataset_at_a_desk() {
    share_a_dataset_on(DESK);
}

#[test]
fn a_steward_shares_a_dataset_with_a_phone_and_without_scripts() {
    share_a_dataset_on(PHONE_WITHOUT_SCRIPTS);
}

/// Two datasets that match the same search but differ in format.
const CATALOGUE: &str = r#"
@prefix dcat: <http://www.w3.org/ns/dcat#> . @prefix dcterms: <http://purl.org/dc/terms/> .
<https://data.vikby.example/bad> a dcat:Dataset ; dcterms:title "Badplatser i Vikby"@sv ;
  dcterms:description "Var man kan bada."@sv ;
  dcat:distribution [ a dcat:Distribution ; dcterms:format "GeoJSON" ;
    dcat:accessURL <https://node.example/healthz> ] .
<https://data.vikby.example/prov> a dcat:Dataset ; dcterms:title "Vattenprover"@sv ;
  dcterms:description "Prover från badplatserna."@sv ;
  dcat:distribution [ a dcat:Distribution ; dcterms:format "CSV" ;
    dcat:accessURL <https://data.vikby.example/prov.csv> ] .
"#;

#[test]
fn somebody_finds_a_dataset_at_a_desk() {
    find_a_dataset_on(DESK);
}

#[test]
fn somebody_finds_a_dataset_with_a_phone() {
    find_a_dataset_on(PHONE);
}

#[test]
fn somebody_finds_a_dataset_without_scripts() {
    find_a_dataset_on(Device { scripts: false, ..DESK });
    find_a_dataset_on(PHONE_WITHOUT_SCRIPTS);
}
