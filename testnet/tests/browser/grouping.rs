//! Grouping the rows of a table in a browser, with and without JavaScript.

use super::driver::{Browser, DARK_DESK, PHONE, PHONE_WITHOUT_SCRIPTS};
use super::site::Site;
use crate::outcome::assert_contains;

const TEMPERATURE: &str = "Vattentemperatur (°C)";

/// Opens the bathing samples, and requests the highest temperature in each group.
fn show_highest_temperature_by(browser: &Browser, site: &Site, language: &str, by: &str) {
    let id = site.bathing_samples();
    browser.visit(&format!("{}/dataset/{id}/table?lang={language}", site.publisher.url));
    browser.click(".extras summary");
    browser.click(".grouping summary");
    browser.click(&format!("#group_group option[value='{by}']"));
    browser.click("#group_calculate option[value=max]");
    browser.click(&format!("#group_of option[value='{TEMPERATURE}']"));
    browser.follow(".grouping button");
}

#[test]
fn rows_are_grouped_and_found_again_without_scripts() {
    let site = Site::with_samples();
    let browser = Browser::launch(PHONE_WITHOUT_SCRIPTS);

    show_highest_temperature_by(&browser, &site, "sv", ":Badplats");

    assert_contains(&browser.address(), "Badplats__groupby");
    browser.assert_shows("#rows th[aria-sort=descending]", "Största värde av");
    let highest_in_table = browser.text("#rows tbody td");
    let highest_in_chart = browser.text("#picture tbody td span");
    assert_eq!(highest_in_chart, highest_in_table);

    let rows_in_first_group = browser.text("#rows tbody td:last-child");
    browser.follow("#rows tbody a");
    assert_eq!(browser.text("h2.count"), format!("{rows_in_first_group} rader"));
    browser.assert_shows(".chosen", "Badplats = ");
}

#[test]
fn grouped_results_are_accessible_and_fit_the_window() {
    let site = Site::with_samples();

    for (device, language) in [(PHONE, "sv"), (DARK_DESK, "en")] {
        let browser = Browser::launch(device);
        for grouping in [":Badplats", "year:Provdatum"] {
            show_highest_temperature_by(&browser, &site, language, grouping);

            browser.assert_has("#picture figure");
            browser.assert_accessible();
            browser.assert_fits_the_window();
        }
    }
}
