//! User journey tests: finding, verifying, downloading and sharing data.

use std::fs;

use super::driver::{Browser, DESK, PHONE, Reader};
use super::site::{Site, sign_in};

/// Searches, filters, opens a dataset, follows a distribution and goes back.
fn find(reader: Reader) {
    let site = Site::with_catalogue(CATALOGUE);
    let browser = Browser::of(reader);

    // Use the second node, which has replicated the first one's catalogue.
    browser.go(&format!("{}/search?lang=sv", site.second()));
    browser.type_into("#q", "badplats");
    if reader.scripts {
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
    assert_eq!(browser.console(), [] as [&str; 0]);

    browser.follow(".distribution a.button");
    assert_eq!(browser.address(), format!("{}/healthz", site.first()));
    assert_eq!(browser.text("body"), "ok");
}

/// Searches with natural-language questions on a node that published none of the data. A value must
/// be visible after two clicks: one to search, and one on the first hit.
fn reach_a_value(reader: Reader) {
    let site = Site::with_files();
    let browser = Browser::of(reader);
    for (question, value) in [
        ("hur är badvattnet", "Norrviken"),
        ("var kan jag ladda elbilen", "Skolgatan"),
        ("hur många bor i havsvik", "Centrum"),
    ] {
        browser.go(&format!("{}/?lang=sv", site.second()));
        browser.type_into("main input[name=q]", question);
        browser.follow("main form.search button");
        browser.follow(".hit h3 a");
        let rows = browser.text(".files .rows tbody");
        assert!(rows.contains(value), "{question}: {rows}");
    }
}

#[test]
fn from_the_start_page_to_a_value_in_two_clicks() {
    reach_a_value(DESK);
    reach_a_value(Reader { scripts: false, ..PHONE });
}

/// Signs in, fills in the form, previews and publishes the dataset, and finds it on the other node.
/// Then withdraws it.
fn share(reader: Reader) {
    let mut site = Site::with_catalogue(CATALOGUE);
    let browser = Browser::of(reader);
    sign_in(&browser, &site);
    browser.go(&format!("{}/share/dataset?lang=sv", site.first()));
    // An empty form shows its errors beside the fields and in a summary at the top.
    browser.follow(".dataset-form .buttons button");
    assert!(browser.has("#errors a[href='#title_sv']"), "{}", browser.text("main"));
    fill_in(&browser, &site);
    if reader.scripts {
        // The quality check shows a score out of 405 points.
        browser.wait_until("document.querySelector('#check').textContent.includes('405')");
    }
    browser.follow(".dataset-form .buttons button");
    let preview = browser.text("main");
    assert!(preview.contains("Isläget på Storsjöns vikar"), "{preview}");
    assert!(preview.contains("Miljö") && preview.contains("405"), "{preview}");
    browser.follow("form[action^='/share/dataset/publish'] button");
    assert!(browser.has("p.done"), "{}", browser.text("main"));

    // The catalogue had two datasets before.
    site.cluster.wait_for_agreement(3).unwrap();
    browser.go(&format!("{}/search?lang=sv&q=isläget", site.second()));
    assert_eq!(browser.text(".hit h3"), "Isläget på Storsjöns vikar");
    browser.follow(".hit h3 a");
    assert!(browser.text("main").contains("CC0"));

    let id = site.id_of("isläget");
    browser.go(&format!("{}/share/withdraw?lang=sv&id={id}", site.first()));
    browser.follow("form[action^='/share/withdraw'] button");
    assert!(browser.has("p.done"), "{}", browser.text("main"));
    assert!(site.cluster.members[0].client.dataset(&id).is_err());
    assert_eq!(browser.console(), [] as [&str; 0]);
}

/// Fills in the form as a data steward would.
pub(crate) fn fill_in(browser: &Browser, site: &Site) {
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
    browser.type_into("[id='d0.access_url']", &format!("{}/healthz", site.first()));
    browser.click("[id='d0.format'] option[value='CSV']");
    browser.click("#frequency option[value='ANNUAL']");
    browser.type_into("#contact_name", "Havsviks kommun");
    browser.type_into("#contact_email", "data@havsvik.example");
    browser.click("#publisher_type option[value='LocalAuthority']");
}

/// Publishes a dataset from only a spreadsheet: drops the file, checks the preview and publishes.
/// The rows must then be available on the other node.
fn share_a_spreadsheet(reader: Reader) {
    let mut site = Site::with_catalogue(CATALOGUE);
    let browser = Browser::of(reader);
    sign_in(&browser, &site);
    let workbook = site.cluster.folder().join("badplatser.xlsx");
    fs::write(&workbook, include_bytes!("../../../node/tables/tests/fixtures/badplatser.xlsx"))
        .unwrap();
    if reader.scripts {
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
    assert!(browser.has("#anyway-error"), "{}", browser.text("main"));
    browser.click("#anyway");
    browser.follow(publish);
    assert!(browser.has("p.done"), "{}", browser.text("main"));

    site.cluster.wait_for_agreement(3).unwrap();
    let path = format!("/dataset/{}?lang=sv", site.id_of("badplatser kommun dag"));
    browser.go(&format!("{}{path}", site.second()));
    assert!(browser.text(".files .rows").contains("Kommun"), "{}", browser.text("main"));

    // Drop another file on the dataset's own page, and then discard it.
    browser.go(&format!("{}{path}", site.first()));
    let list = site.cluster.folder().join("lista.csv");
    fs::write(&list, "Namn;Djup\nAlsjön;12\n").unwrap();
    if reader.scripts {
        browser.drop_file(&list);
    } else {
        browser.click(".offer summary");
        browser.choose_file(&list);
    }
    assert!(browser.text("#sheet").contains("Alsjön"), "{}", browser.text("main"));
    browser.follow("#cancel");
    assert!(!browser.has("#sheet") && !browser.text("main").contains("lista.csv"));
    assert_eq!(browser.console(), [] as [&str; 0]);
}

#[test]
fn a_colleague_with_a_spreadsheet_and_no_web_server_shares_it() {
    share_a_spreadsheet(DESK);
}

#[test]
fn a_colleague_shares_a_spreadsheet_with_a_phone_and_without_scripts() {
    share_a_spreadsheet(Reader { scripts: false, ..PHONE });
}

#[test]
fn a_steward_shares_a_dataset_at_a_desk() {
    share(DESK);
}

#[test]
fn a_steward_shares_a_dataset_with_a_phone_and_without_scripts() {
    share(Reader { scripts: false, ..PHONE });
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
    find(DESK);
}

#[test]
fn somebody_finds_a_dataset_with_a_phone() {
    find(PHONE);
}

#[test]
fn somebody_finds_a_dataset_without_scripts() {
    find(Reader { scripts: false, ..DESK });
    find(Reader { scripts: false, ..PHONE });
}
