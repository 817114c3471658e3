//! The geometry of data tables on a phone and on a laptop, with and without JavaScript.

use serde_json::Value;

use super::driver::{Browser, DESK, Device, PHONE, PHONE_WITHOUT_SCRIPTS};
use super::site::Site;

const LAPTOP: Device = Device { window: (1366, 768), ..DESK };

/// A table that fits no window, with a long text and a URL among its numbers.
const THIRTEEN_COLUMNS: &str = "Badplats;Kommunkod;Provdatum;Besökare;Kostnad (kr);Vattentemperatur;Siktdjup;\
    Beskrivning;Webbplats;Tillgänglighetsanpassning;Parkeringsplatser;Enterokocker;Bedömning\n\
    Norrviken;0114;2025-06-02;137;1234567,50;18,5;2,1;Långgrund sandstrand med två bryggor och ett \
    hopptorn. Toaletter och omklädningsrum är öppna från juni till augusti, och bussen stannar vid \
    parkeringen.;https://data.havsvik.example/badplatser/norrviken/provsvar/2025;Ramp;40;39;Tjänligt\n\
    Klippan;0114;2025-06-03;1036;-250,00;9,7;3,4;;;;12;414;Tjänligt med anmärkning\n\
    Sandudden;0115;2025-06-04;414;99000,25;21,0;1,8;Liten strand.;;Ingen;0;70;Otjänligt\n";

/// Lists the tables that cross an edge of the window or are not laid out as tables, the values that
/// are away from their headings, the numbers that wrap, and the rows that are taller than they need.
const FAULTS: &str = "
    const faults = [], range = document.createRange();
    for (const region of document.querySelectorAll('.rows')) {
        const edge = region.getBoundingClientRect();
        if (edge.left < 0 || edge.right > innerWidth) faults.push('too wide');
        const headings = [...region.querySelectorAll('thead th')];
        for (const row of region.querySelectorAll('tbody tr')) {
            const outer = row.getBoundingClientRect();
            let bottom = outer.top;
            for (const cell of [...row.cells].filter((it) => it.textContent && it.offsetHeight > 0)) {
                range.selectNodeContents(cell);
                const box = range.getBoundingClientRect();
                const heading = headings[cell.cellIndex].getBoundingClientRect();
                if (box.width === 0 || box.left < heading.left || box.right > heading.right)
                    faults.push('not under its heading: ' + cell.textContent);
                if (cell.matches('.amount, .brief') && range.getClientRects().length > 1)
                    faults.push('wraps: ' + cell.textContent);
                bottom = Math.max(bottom, box.bottom);
            }
            if (outer.bottom - bottom > 20) faults.push('stretched: ' + row.textContent);
        }
    }
    return faults";

fn scrolls_sideways(browser: &Browser) -> bool {
    let script = "const region = document.querySelector('.rows');
        return region.scrollWidth > region.clientWidth";
    browser.run(script, &[]) == true
}

/// Checks that the page has a table, and that `FAULTS` finds nothing in it.
fn assert_table_layout_is_sound(browser: &Browser) {
    assert!(browser.has(".rows tbody td"), "{}", browser.address());
    assert_eq!(browser.run(FAULTS, &[]), Value::Array(Vec::new()), "{}", browser.address());
}

/// Checks that the page has scrolled, so that the rows begin in the upper half of the window.
fn assert_page_has_scrolled_to_the_rows(browser: &Browser) {
    let script = "const top = document.getElementById('rows').getBoundingClientRect().top;
        return scrollY > 0 && top >= 0 && top < innerHeight / 2";
    assert_eq!(browser.run(script, &[]), true, "{}", browser.address());
}

#[test]
fn a_phone_without_scripts_shows_rows_as_a_table_and_sorts_it() {
    let site = Site::with_samples();
    let dataset = site.share_file("bred.csv", THIRTEEN_COLUMNS);
    let narrow_table = format!("{dataset}/table?lang=sv&_file=badvattenprover.csv");
    let wide_table = format!("{dataset}/table?lang=sv&_file=bred.csv");
    let browser = Browser::launch(PHONE_WITHOUT_SCRIPTS);
    browser.open(&site.publisher, &format!("{dataset}?lang=sv"));
    assert_title_description_and_action_begin_on_the_first_screen(&browser);

    for (path, should_scroll) in [
        (format!("{dataset}?lang=sv"), true),
        (format!("{narrow_table}&Badplats__groupby&__count"), false),
        (narrow_table, false),
        (wide_table.clone(), false),
        (format!("{wide_table}&_wide=on"), true),
    ] {
        browser.open(&site.publisher, &path);
        assert_table_layout_is_sound(&browser);
        assert_eq!(scrolls_sideways(&browser), should_scroll, "{path}");
    }

    let with_most_visitors = "Klippan";
    sort_by_visitors_descending(&browser);
    assert_eq!(browser.text("#rows tbody td"), with_most_visitors);
    assert_page_has_scrolled_to_the_sorted_column(&browser);

    choose_columns(&browser, &["Badplats", "Besökare"]);
    assert!(!scrolls_sideways(&browser));
    assert_table_layout_is_sound(&browser);
    assert_eq!(browser.text("#rows tbody td"), with_most_visitors);
}

fn assert_title_description_and_action_begin_on_the_first_screen(browser: &Browser) {
    for part in ["h1", ".description", ".toolbar a.main"] {
        assert!(browser.box_of(part).top < f64::from(PHONE.window.1 - 50), "{part}");
    }
}

fn sort_by_visitors_descending(browser: &Browser) {
    for _ascending_then_descending in 0..2 {
        browser.follow("#rows thead th:nth-child(4) a");
    }
}

fn assert_page_has_scrolled_to_the_sorted_column(browser: &Browser) {
    let script =
        "const { top, left, right } = document.getElementById('sorted').getBoundingClientRect();
        return scrollY > 0 && top >= 0 && top < innerHeight && left >= 0 && right <= innerWidth";
    assert_eq!(browser.run(script, &[]), true);
}

fn choose_columns(browser: &Browser, columns: &[&str]) {
    browser.click(".extras summary");
    browser.click(".column-choice summary");
    for column in columns {
        browser.click(&format!(".column-choice input[name=_col][value='{column}']"));
    }
    browser.follow(".column-choice button");
}

#[test]
fn a_laptop_keeps_tables_that_fit_and_can_scroll_the_others() {
    let site = Site::with_samples();
    let dataset = site.share_file("bred.csv", THIRTEEN_COLUMNS);
    let browser = Browser::launch(LAPTOP);
    browser.open(&site.publisher, &format!("{dataset}?lang=en"));
    assert_table_layout_is_sound(&browser);

    browser.open(&site.publisher, &format!("{dataset}/table?lang=en&_file=badvattenprover.csv"));
    browser.follow("a[rel=next]");
    assert!(!scrolls_sideways(&browser));
    assert_table_layout_is_sound(&browser);
    assert_page_has_scrolled_to_the_rows(&browser);

    browser.open(&site.publisher, &format!("{dataset}/table?lang=en&_file=bred.csv"));
    assert!(!scrolls_sideways(&browser));
    let show_all_columns = ".on-laptop a";
    browser.follow(show_all_columns);
    assert!(scrolls_sideways(&browser));
    assert_table_layout_is_sound(&browser);
    browser.expand_disclosures();
    browser.assert_accessible();
    assert_partly_hidden_number_is_marked_as_cut(&browser);
}

fn assert_partly_hidden_number_is_marked_as_cut(browser: &Browser) {
    let cell = "document.querySelector('#rows td:nth-child(5)')";
    let scroll = |beyond_edge: i32| {
        let script = format!(
            "const region = document.querySelector('.rows'), text = document.createRange();
             text.selectNodeContents({cell});
             region.scrollLeft += text.getBoundingClientRect().left
                 - region.getBoundingClientRect().left + ({beyond_edge}); return true"
        );
        browser.run(&script, &[]);
    };

    scroll(10);
    browser.wait_until(&format!("{cell}.dataset.cut === 'left'"));
    scroll(-10);
    browser.wait_until(&format!("{cell}.dataset.cut === undefined"));
}
