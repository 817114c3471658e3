//! The combined tables of the samples, in a browser: the shortest ways to them, and accessibility.

use dela_testnet::sample;

use super::accessibility::{axe, violations};
use super::driver::{Browser, DESK, PHONE, Reader};
use super::site::Site;

/// The sample whose bathing places have bad cells, a duplicate and missing columns.
const MUSSELFJORD: &str = "https://data.musselfjord.example/dataset/badplatser";

/// Starts two nodes with the samples, and returns the paths of the bathing places and the ledger.
fn start() -> (Site, [String; 2]) {
    let mut site = Site::with_catalogue(sample::agencies(1)[0].catalogue.unwrap());
    let paths = site.combine();
    (site, paths)
}

/// Returns the number of elements that a CSS selector finds.
fn count(browser: &Browser, selector: &str) -> u64 {
    let script = "return document.querySelectorAll(arguments[0]).length";
    browser.run(script, &[selector.into()]).as_u64().unwrap()
}

/// Returns the path of an SQL query on the combined ledger, whose own path is given.
pub(super) fn sql_path(ledger: &str) -> String {
    let sql = "SELECT+source_publisher+AS+kommun,+median(belopp)+AS+median%0AFROM+reskontra%0A\
               GROUP+BY+1+ORDER+BY+2+DESC";
    format!("/sql?sql={sql}&{}", ledger.replace("/specification/", "reskontra.specification="))
}

fn compare_municipalities(browser: &Browser, site: &Site, ledger: &str) {
    browser.go(&format!("{}/?lang=sv", site.second()));
    browser.follow(&format!("a[href^='{ledger}/compare']"));
    assert_eq!(browser.text("#result > h2"), "Summa av Belopp (kr) per kommun");
    assert_eq!(count(browser, ".comparison tbody tr"), 4);

    // A search for one supplier changes the sums.
    let all = browser.text(".comparison td");
    browser.type_into("#row-search", "Skolmat");
    browser.follow("form.search button");
    assert_ne!(browser.text(".comparison td"), all);

    // A municipality's link leads to the rows behind its sum.
    let name = browser.text(".comparison a");
    let rows = browser.text(".comparison small");
    browser.follow(".comparison a");
    assert!(rows.starts_with(&browser.text("h2.count")), "{rows}: {}", browser.text("main"));
    let first = browser.text("#rows tbody tr");
    assert!(first.contains(&name) && first.contains("Skolmat Nord AB"), "{first}");
}

fn find_a_beach(browser: &Browser, site: &Site) {
    browser.go(&format!("{}/search?lang=sv&q=Musselstranden", site.second()));
    browser.follow(".hit a.value");
    assert_eq!(browser.text("h2.count"), "1 rad");
    assert!(browser.text("#rows").contains("Musselstranden"));
}

fn zoom_the_map(browser: &Browser, site: &Site, places: &str) {
    browser.go(&format!("{}{places}?lang=sv&underlag=sand", site.second()));
    let zoom = || -> f64 {
        browser.follow(".map-controls a[aria-label='Zooma in']");
        let address = browser.address();
        assert!(address.contains("underlag=sand"), "{address}");
        // The zoom is the first of the comma-separated parts of `_map`.
        let (_, view) = address.split_once("_map=").unwrap();
        view.split_once("%2C").unwrap().0.parse().unwrap()
    };
    let first = zoom();
    assert!(zoom() > first);
}

#[test]
fn a_phone_reaches_comparisons_beaches_and_maps_with_and_without_scripts() {
    let (site, [places, ledger]) = start();
    // The second node has this beach's file, and indexes its values in the background.
    let search = format!("{}/search?q=Musselstranden", site.second());
    for scripts in [true, false] {
        let browser = Browser::of(Reader { scripts, ..PHONE });
        if scripts {
            browser.go(&search);
            browser.run_to_end(
                "const done = arguments[arguments.length - 1];
                 const look = async () => (await (await fetch(location.href)).text())
                     .includes('class=\"value\"') ? done(true) : setTimeout(look, 100);
                 look();",
            );
        }
        compare_municipalities(&browser, &site, &ledger);
        find_a_beach(&browser, &site);
        zoom_the_map(&browser, &site, &places);
    }
}

#[test]
fn the_pages_of_specifications_are_accessible_and_fit_the_window() {
    let (site, [places, ledger]) = start();
    let axe = axe();
    let dataset =
        site.cluster.members[0].client.datasets_with_iri(MUSSELFJORD).unwrap().value.datasets[0].id;
    let paths = [
        "/?".to_owned(),
        "/search?q=badplatser&".to_owned(),
        "/specifications?".to_owned(),
        format!("{places}?"),
        format!("{places}/coverage?"),
        format!("{places}/coverage/{dataset}?"),
        format!("{places}/columns?"),
        format!("{ledger}/compare?"),
        format!("{}&", sql_path(&ledger)),
        format!("/dataset/{dataset}?"),
    ];

    for (reader, language) in [(PHONE, "sv"), (Reader { dark: true, ..DESK }, "en")] {
        let browser = Browser::of(reader);
        for path in &paths {
            browser.go(&format!("{}{path}lang={language}", site.second()));
            assert!(
                browser.has("main a[href^='/specification/']"),
                "{path}: {}",
                browser.text("main")
            );
            browser.run(
                "document.querySelectorAll('details').forEach((it) => { it.name = ``; it.open = true })",
                &[],
            );
            assert_eq!(violations(&browser, &axe), [] as [&str; 0], "{path} in {language}");
            let script = "return document.documentElement.scrollWidth <= innerWidth";
            assert_eq!(browser.run(script, &[]), true, "{path} in {language}");
        }
    }
}
