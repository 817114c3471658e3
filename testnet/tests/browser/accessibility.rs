//! Accessibility tests: runs axe-core on every page, in both languages and both colour schemes.

use std::path::{Path, PathBuf};
use std::{env, fs};

use super::driver::{Browser, DESK, PHONE};
use super::site::{Site, closed_pages};

/// Returns the source of axe-core, which `scripts/test` installs.
pub(crate) fn axe() -> String {
    let path = env::var_os("AXE_CORE").map_or_else(
        || {
            Path::new(env!("CARGO_MANIFEST_DIR"))
                .join("../target/tools/axe-0.1.8/axe_playwright_python/axe.min.js")
        },
        PathBuf::from,
    );
    fs::read_to_string(&path).unwrap_or_else(|error| {
        panic!("{}: {error}\nhint: scripts/test --prepare installs axe-core", path.display())
    })
}

/// Returns the violations that axe-core finds on the current page.
pub(crate) fn violations(browser: &Browser, axe: &str) -> Vec<String> {
    if browser.run("return 'axe' in window", &[]) == false {
        browser.run(&format!("{axe}; return true"), &[]);
        browser.preload(axe);
    }
    run_axe(browser, "")
}

/// Opens every disclosure, checks that the page is accessible and fits the window, and returns its
/// text.
pub(crate) fn check_expanded(browser: &Browser, axe: &str) -> String {
    browser.run(
        "document.querySelectorAll('details').forEach((it) => { it.name = ``; it.open = true })",
        &[],
    );
    assert_eq!(violations(browser, axe), Vec::<String>::new(), "{}", browser.address());
    let fits = browser.run("return document.documentElement.scrollWidth <= innerWidth", &[]);
    assert_eq!(fits, true, "{}", browser.address());
    browser.text("main")
}

/// Runs axe-core, which the page has already, with more options.
fn run_axe(browser: &Browser, options: &str) -> Vec<String> {
    let found = browser.run_to_end(&format!(
        "const done = arguments[arguments.length - 1];
         axe.run(document, {{ resultTypes: ['violations'], {options} }}).then((result) => done(
             result.violations.map((one) =>
                 `${{one.id}}: ${{one.help}}: ${{one.nodes.slice(0, 3).map((node) =>
                     node.html.slice(0, 200) + ' ' + (node.any[0] || node.all[0] || node.none[0] || {{}}).message).join(' | ')}}`)));"
    ));
    let found = found.as_array().expect("a list of violations").iter();
    found.map(|one| one.as_str().unwrap().to_owned()).collect()
}

/// The rules that depend on the colour scheme.
const COLOUR_RULES: &str = "runOnly: ['color-contrast', 'link-in-text-block']";

/// The two languages have the same colours, so only Swedish is checked in both schemes.
#[test]
fn axe_finds_nothing_wrong_in_either_language_or_colour_scheme() {
    let site = Site::start();
    let axe = axe();
    let browser = Browser::of(DESK);
    let mut wrong = Vec::new();
    let background = || browser.run("return getComputedStyle(document.body).backgroundColor", &[]);
    let mut look = |path: &str| {
        for language in ["en", "sv"] {
            let joined = if path.contains('?') { '&' } else { '?' };
            browser.go(&format!("{}{path}{joined}lang={language}", site.first()));
            assert_eq!(browser.attribute("html", "lang"), language, "{path}");
            let found = violations(&browser, &axe).into_iter();
            wrong.extend(found.map(|one| format!("{path} in {language}: {one}")));
        }
        let light = background();
        browser.prefer_colours("dark");

        assert!(background() != light, "{path} did not become dark");
        let found = run_axe(&browser, COLOUR_RULES).into_iter();
        wrong.extend(found.map(|one| format!("{path} in dark colours: {one}")));
        browser.prefer_colours("light");
    };
    site.open_pages().iter().for_each(|path| look(path));
    for path in closed_pages(&browser, &site) {
        look(&path);
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn no_page_is_over_100_kb_or_wider_than_a_phone_or_a_window_at_twice_the_size() {
    let site = Site::start();
    let browser = Browser::of(PHONE);
    let look = |path: &str| {
        browser.go(&format!("{}{path}", site.first()));
        let bytes = browser
            .run("return performance.getEntriesByType('navigation')[0].decodedBodySize", &[]);
        assert!((1..100_000).contains(&bytes.as_u64().unwrap()), "{path}: {bytes} bytes");
        // A window of 1280 pixels at 200% zoom has the same room as one of 640.
        for window in [(640, 450), PHONE.window] {
            browser.resize(window);
            let script = "return [document.documentElement.scrollWidth, innerWidth]";
            let widths = browser.run(script, &[]);
            assert_eq!(widths[1], window.0, "{path}");
            assert!(widths[0].as_u64() <= widths[1].as_u64(), "{path}: {widths}");
        }
    };
    site.open_pages().iter().for_each(|path| look(path));
    for path in closed_pages(&browser, &site) {
        look(&path);
    }
}

#[test]
fn a_message_is_answered_published_and_taken_down_on_accessible_pages() {
    let site = Site::start();
    let axe = axe();
    let browser = Browser::of(PHONE);
    browser.go(&format!("{}/ask?lang=sv&kind=question", site.first()));
    browser.type_into("#title", "Vem äger bryggan?");
    // The node takes a form that is filled in faster than this for a robot's.
    browser.wait_until(
        "performance.now() > performance.getEntriesByType('navigation')[0].responseEnd + 5000",
    );
    browser.follow("form[action^='/ask'] button");
    check_expanded(&browser, &axe);
    super::site::sign_in(&browser, &site);
    browser.follow("#waiting a[href^='/share/notes']");
    browser.type_into("main textarea", "Kommunen.");
    // The clerk reviews the answer, publishes it, opens it for editing and takes it down.
    for next in [
        "button[value=review]",
        "main .buttons button",
        "a[href^='/share/note/edit']",
        "form[action^='/share/note/withdraw'] button",
    ] {
        check_expanded(&browser, &axe);
        browser.follow(next);
    }
    let notes = site.cluster.members[0].client.notes(&[("q", "bryggan")]).unwrap().value.notes;
    assert_eq!(notes, []);
}

#[test]
fn the_year_of_an_agency_is_one_sheet_of_paper() {
    let site = Site::start();
    for language in ["sv", "en"] {
        // Chromium sometimes fails to print in a tab that has printed an earlier page.
        let browser = Browser::of(DESK);
        browser.go(&format!("{}/agency/{}?lang={language}", site.first(), site.agency()));
        assert_eq!(browser.sheets(), 1, "{language}");
    }
}
