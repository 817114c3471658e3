//! The geometry of data tables on a phone and on a laptop, with and without JavaScript.

use dela_testnet::sample::{self, SampleFile};
use dela_testnet::up;
use serde_json::Value;

use super::accessibility::{axe, violations};
use super::driver::{Browser, DESK, PHONE, Reader};
use super::site::Site;

const LAPTOP: Reader = Reader { window: (1366, 768), ..DESK };

/// A table that fits no window, with a long text and a URL among its numbers.
const WIDE: &str = "Badplats;Kommunkod;Provdatum;Besökare;Kostnad (kr);Vattentemperatur;Siktdjup;\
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

/// Starts a site whose bathing samples also have [`WIDE`]. Returns it with the dataset's URL.
fn start() -> (Site, String) {
    let site = Site::start();
    let samples = &sample::agencies(1)[0].files[0];
    let wide = SampleFile { name: "bred.csv", bytes: WIDE.as_bytes(), ..*samples };
    up::share(&site.cluster.members[0].client, &wide).unwrap();
    let dataset = format!("{}/dataset/{}", site.first(), site.bathing_samples());
    (site, dataset)
}

fn scrolls_sideways(browser: &Browser) -> bool {
    let script = "const region = document.querySelector('.rows');
        return region.scrollWidth > region.clientWidth";
    browser.run(script, &[]) == true
}

/// Checks that the page has a table, and that `FAULTS` finds nothing in it.
fn assert_whole(browser: &Browser) {
    assert!(browser.has(".rows tbody td"), "{}", browser.address());
    assert_eq!(browser.run(FAULTS, &[]), Value::Array(Vec::new()), "{}", browser.address());
}

/// Checks that the page has scrolled, so that the rows begin in the upper half of the window.
fn assert_at_the_rows(browser: &Browser) {
    let script = "const top = document.getElementById('rows').getBoundingClientRect().top;
        return scrollY > 0 && top >= 0 && top < innerHeight / 2";
    assert_eq!(browser.run(script, &[]), true, "{}", browser.address());
}

#[test]
fn a_phone_without_scripts_shows_rows_as_a_table_and_sorts_it() {
    let (_site, dataset) = start();
    let browser = Browser::of(Reader { scripts: false, ..PHONE });
    browser.go(&format!("{dataset}?lang=sv"));
    // The title, the description and the main action all begin on the first screen.
    let lowest = "return Math.max(...['h1', '.description', '.toolbar a.main']
        .map((part) => document.querySelector(part).getBoundingClientRect().top))";
    assert!(browser.run(lowest, &[]).as_f64().unwrap() < f64::from(PHONE.window.1 - 50));

    let samples = "/table?lang=sv&_file=badvattenprover.csv";
    for (path, scrolls) in [
        ("?lang=sv".to_owned(), true),
        (format!("{samples}&Badplats__groupby&__count"), false),
        (samples.to_owned(), false),
        ("/table?lang=sv&_file=bred.csv".to_owned(), false),
        ("/table?lang=sv&_file=bred.csv&_wide=on".to_owned(), true),
    ] {
        browser.go(&format!("{dataset}{path}"));
        assert_whole(&browser);
        assert_eq!(scrolls_sideways(&browser), scrolls, "{path}");
    }

    for _ascending_then_descending in 0..2 {
        browser.follow("#rows thead th:nth-child(4) a");
    }
    // Klippan has the most visitors.
    assert_eq!(browser.text("#rows tbody td"), "Klippan");
    let sorted =
        "const { top, left, right } = document.getElementById('sorted').getBoundingClientRect();
        return scrollY > 0 && top >= 0 && top < innerHeight && left >= 0 && right <= innerWidth";
    assert_eq!(browser.run(sorted, &[]), true);

    browser.click(".extras summary");
    browser.click(".column-choice summary");
    browser.click(".column-choice input[name=_col][value=Badplats]");
    browser.click(".column-choice input[name=_col][value='Besökare']");
    browser.follow(".column-choice button");
    assert!(!scrolls_sideways(&browser));
    assert_whole(&browser);
    assert_eq!(browser.text("#rows tbody td"), "Klippan");
}

#[test]
fn a_laptop_keeps_tables_that_fit_and_can_scroll_the_others() {
    let (_site, dataset) = start();
    let axe = axe();
    let browser = Browser::of(LAPTOP);
    browser.go(&format!("{dataset}?lang=en"));
    assert_whole(&browser);
    browser.go(&format!("{dataset}/table?lang=en&_file=badvattenprover.csv"));
    browser.follow("a[rel=next]");
    assert!(!scrolls_sideways(&browser));
    assert_whole(&browser);
    assert_at_the_rows(&browser);

    browser.go(&format!("{dataset}/table?lang=en&_file=bred.csv"));
    assert!(!scrolls_sideways(&browser));
    browser.follow(".on-laptop a");
    assert!(scrolls_sideways(&browser));
    assert_whole(&browser);
    browser.run("document.querySelectorAll('details').forEach((it) => { it.open = true })", &[]);
    assert_eq!(violations(&browser, &axe), [] as [&str; 0]);

    // A number that is partly scrolled out of view is marked as cut.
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
