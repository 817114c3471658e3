//! Accessibility tests: runs axe-core on every page, in both languages and both colour schemes.

use super::driver::{Browser, DESK, PHONE};
use super::site::{Site, sign_in_and_prepare_staff_pages};
use crate::nodes::Node;

/// The rules that depend on the colour scheme.
const COLOUR_RULES: &str = "runOnly: ['color-contrast', 'link-in-text-block']";

fn violations_in_language(
    browser: &Browser,
    node: &Node,
    path: &str,
    language: &str,
) -> Vec<String> {
    browser.open_in_language(node, path, language);
    assert_eq!(browser.attribute("html", "lang"), language, "{path}");
    let found = browser.accessibility_violations().into_iter();
    found.map(|violation| format!("{path} in {language}: {violation}")).collect()
}

/// Returns the violations of the open page, which is at `path`, with dark colours.
fn violations_in_dark_colours(browser: &Browser, path: &str) -> Vec<String> {
    let background = || browser.run("return getComputedStyle(document.body).backgroundColor", &[]);
    let light = background();
    browser.prefer_colours("dark");
    assert!(background() != light, "{path} did not become dark");
    let found = browser.run_axe(COLOUR_RULES).into_iter();
    browser.prefer_colours("light");
    found.map(|violation| format!("{path} in dark colours: {violation}")).collect()
}

#[track_caller]
fn assert_no_page_has(find_violations: impl Fn(&Browser, &Node, &str) -> Vec<String>) {
    let site = Site::with_samples();
    let browser = Browser::launch(DESK);
    let mut violations = Vec::new();

    for path in site.public_pages() {
        violations.extend(find_violations(&browser, &site.publisher, &path));
    }
    for path in sign_in_and_prepare_staff_pages(&browser, &site) {
        violations.extend(find_violations(&browser, &site.publisher, &path));
    }

    assert!(violations.is_empty(), "{}", violations.join("\n"));
}

#[test]
fn axe_finds_nothing_wrong_in_swedish() {
    assert_no_page_has(|browser, node, path| violations_in_language(browser, node, path, "sv"));
}

/// The two languages have the same colours, so one of them is enough for the dark scheme.
#[test]
fn axe_finds_nothing_wrong_in_english_or_in_dark_colours() {
    assert_no_page_has(|browser, node, path| {
        let mut violations = violations_in_language(browser, node, path, "en");
        violations.extend(violations_in_dark_colours(browser, path));
        violations
    });
}

fn assert_under_100_kb_and_narrow(browser: &Browser, node: &Node, path: &str) {
    browser.open(node, path);
    let bytes =
        browser.run("return performance.getEntriesByType('navigation')[0].decodedBodySize", &[]);
    assert!((1..100_000).contains(&bytes.as_u64().unwrap()), "{path}: {bytes} bytes");

    // A window of 1280 pixels at 200% zoom has the same room as one of 640.
    for (width, height) in [(640, 450), PHONE.window] {
        browser.resize((width, height));
        assert_eq!(browser.run("return innerWidth", &[]), width, "{path}");
        browser.assert_fits_the_window();
    }
}

#[test]
fn no_page_is_over_100_kb_or_wider_than_a_phone_or_a_window_at_twice_the_size() {
    let site = Site::with_samples();
    let browser = Browser::launch(PHONE);

    for path in site.public_pages() {
        assert_under_100_kb_and_narrow(&browser, &site.publisher, &path);
    }
    for path in sign_in_and_prepare_staff_pages(&browser, &site) {
        assert_under_100_kb_and_narrow(&browser, &site.publisher, &path);
    }
}

fn ask_question(browser: &Browser, node: &Node, title: &str) {
    browser.open(node, "/ask?lang=sv&kind=question");
    browser.type_into("#title", title);
    // The node takes a form that is filled in faster than this for a robot's.
    browser.wait_until(
        "performance.now() > performance.getEntriesByType('navigation')[0].responseEnd + 5000",
    );
    browser.follow("form[action^='/ask'] button");
}

#[test]
fn a_message_is_answered_published_and_taken_down_on_accessible_pages() {
    let site = Site::with_samples();
    let browser = Browser::launch(PHONE);
    ask_question(&browser, &site.publisher, "Vem äger bryggan?");
    browser.audit_page();

    browser.sign_in(&site.publisher);
    browser.follow("#waiting a[href^='/share/notes']");
    browser.type_into("main textarea", "Kommunen.");
    let review = "button[value=review]";
    let publish = "main .buttons button";
    let edit = "a[href^='/share/note/edit']";
    let take_down = "form[action^='/share/note/withdraw'] button";
    for control in [review, publish, edit, take_down] {
        browser.audit_page();
        browser.follow(control);
    }

    let notes = site.publisher.client.notes(&[("q", "bryggan")]).unwrap().value.notes;
    assert_eq!(notes, []);
}

#[test]
fn the_year_of_an_agency_is_one_sheet_of_paper() {
    let site = Site::with_samples();
    let agency_page = format!("/agency/{}", site.publisher.agency_id());

    for language in ["sv", "en"] {
        // Chromium sometimes fails to print in a tab that has printed an earlier page.
        let browser = Browser::launch(DESK);
        browser.open_in_language(&site.publisher, &agency_page, language);

        assert_eq!(browser.printed_sheets(), 1, "{language}");
    }
}
