//! Grouping the rows of a table in a browser, with and without JavaScript.

use super::accessibility::{axe, violations};
use super::driver::{Browser, DESK, PHONE, Reader};
use super::site::Site;

const TEMPERATURE: &str = "Vattentemperatur (°C)";

/// Opens the bathing samples, and requests the highest temperature in each group.
fn group(browser: &Browser, site: &Site, language: &str, by: &str) {
    let id = site.bathing_samples();
    browser.go(&format!("{}/dataset/{id}/table?lang={language}", site.first()));
    browser.click(".extras summary");
    browser.click(".grouping summary");
    browser.click(&format!("#group_group option[value='{by}']"));
    browser.click("#group_calculate option[value=max]");
    browser.click(&format!("#group_of option[value='{TEMPERATURE}']"));
    browser.follow(".grouping button");
}

#[test]
fn rows_are_grouped_and_found_again_without_scripts() {
    let site = Site::start();
    let browser = Browser::of(Reader { scripts: false, ..PHONE });
    group(&browser, &site, "sv", ":Badplats");
    assert!(browser.address().contains("Badplats__groupby"), "{}", browser.address());
    assert!(browser.text("#rows th[aria-sort=descending]").contains("Största värde av"));
    let highest = browser.text("#rows tbody td");
    assert_eq!(browser.text("#picture tbody td span"), highest);

    // A group's link leads to as many rows as the group has counted.
    let count = browser.text("#rows tbody td:last-child");
    browser.follow("#rows tbody a");
    assert_eq!(browser.text("h2.count"), format!("{count} rader"));
    assert!(browser.text(".chosen").contains("Badplats = "));
}

#[test]
fn grouped_results_are_accessible_and_fit_the_window() {
    let site = Site::start();
    let axe = axe();
    for (reader, language) in [(PHONE, "sv"), (Reader { dark: true, ..DESK }, "en")] {
        let browser = Browser::of(reader);
        for by in [":Badplats", "year:Provdatum"] {
            group(&browser, &site, language, by);
            assert!(browser.has("#picture figure"), "{by}");
            assert_eq!(violations(&browser, &axe), [] as [&str; 0], "{by} in {language}");
            let script = "return document.documentElement.scrollWidth <= innerWidth";
            assert_eq!(browser.run(script, &[]), true, "{by} in {language}");
        }
    }
}
