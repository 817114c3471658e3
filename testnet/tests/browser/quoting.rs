//! Charts on a phone: data first, exploring by touch and keyboard, and embedding in another site.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;

use dela_testnet::{sample, up};
use serde_json::json;

use super::accessibility::{axe, check_expanded};
use super::driver::{Browser, PHONE, Reader};
use super::site::Site;

/// The `WebDriver` codes of keys.
const ENTER: &str = "\u{e007}";
const LEFT: &str = "\u{e012}";

/// Starts the samples. Returns the URLs of the population, the values by municipality, and the
/// combined bathing places and ledger.
fn start() -> (Site, [String; 4]) {
    let mut site = Site::with_files();
    up::confirm_schemas(&site.cluster, &[0]).unwrap();
    let client = &site.cluster.members[0].client;
    let agencies = sample::agencies(3);
    let population = agencies[0].files[4].dataset;
    // The population's dataset also gets a file with a value for each municipality.
    up::share(client, &sample::SampleFile { dataset: population, ..agencies[2].files[1] }).unwrap();
    let population = format!("/dataset/{}", client.dataset(population).unwrap().value.summary.id);
    let ice = format!("{population}/table?_file=isdygn-per-kommun.csv&_view=map");
    let [places, ledger] = site.combine();
    let urls = [population, ice, places, ledger].map(|path| format!("{}{path}", site.first()));
    (site, urls)
}

/// Serves a page from another origin until the test ends, and returns its URL.
pub(crate) fn newspaper(body: &str) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://localhost:{}/", listener.local_addr().unwrap().port());
    let response =
        format!("HTTP/1.0 200 OK\r\ncontent-type: text/html; charset=utf-8\r\n\r\n{body}");
    std::thread::spawn(move || {
        for mut stream in listener.incoming().map_while(Result::ok) {
            BufReader::new(&stream).lines().map_while(Result::ok).find(String::is_empty);
            stream.write_all(response.as_bytes()).ok();
        }
    });
    url
}

#[test]
fn data_comes_first_and_one_line_is_embedded_in_five_taps() {
    let (site, urls) = start();
    let ledger = urls[3].strip_prefix(site.first()).unwrap();
    for scripts in [true, false] {
        let browser = Browser::of(Reader { scripts, ..PHONE });
        let tables = [format!("{}/table", urls[0]), format!("{}/table?_view=table", urls[0])];
        for url in urls.iter().chain(&tables) {
            browser.go(url);
            let top = browser.run("return document.querySelector('.plot, .map-box, .rows').getBoundingClientRect().top", &[]);
            // At least 200 pixels of the data are within the phone's height of 844.
            assert!(top.as_f64().unwrap() + 200.0 < 844.0, "{url}: {top}");
        }

        browser.go(&format!("{}/?lang=sv", site.first()));
        assert!(browser.has(".previews .plot") && browser.has(".previews .map"));
        browser.follow(&format!(".previews a[href^='{ledger}']"));
        browser.click(".picker summary");
        browser.click(".picker [value='Ejderö kommun']");
        browser.follow(".picker button");
        browser.follow("#quote");
        let code = browser.run("return document.getElementById('latest').value", &[]);
        browser.follow("#report button");
        assert!(browser.text("main").contains("Ejderö kommun"));

        // The copied code is embedded in another site, and shows only the chosen line.
        browser.go(&newspaper(&code.as_str().unwrap().replace("lazy", "eager")));
        browser.post("/frame", &json!({ "id": 0 }));
        assert!(browser.has(".plot .s1") && !browser.has(".plot .s2"));
        assert!(browser.text("main > .credit").starts_with("Källa: Ejderö kommun. "));
    }
}

#[test]
fn bars_fit_a_narrow_embed_and_a_map_fills_a_wide_page() {
    let (_site, [_, _, places, ledger]) = start();
    let browser = Browser::of(PHONE);
    let width = |selector: &str| {
        let script =
            format!("return document.querySelector('{selector}').getBoundingClientRect().width");
        browser.run(&script, &[]).as_f64().unwrap()
    };
    browser.go(&format!("{ledger}/compare/embed?_view=chart"));
    assert!(width(".bars rect") >= 100.0, "{}", width(".bars rect"));
    browser.resize((1280, 800));
    browser.go(&places);
    assert!(width(".map-box") >= 1000.0, "{}", width(".map-box"));
    check_expanded(&browser, &axe());
}

#[test]
fn figures_are_accessible_and_follow_keys_and_fingers() {
    let (_site, [population, ice, places, ledger]) = start();
    let axe = axe();
    let browser = Browser::of(PHONE);
    for url in [
        &ice,
        &ledger,
        &format!("{population}/quote"),
        &format!("{places}/embed"),
        &format!("{ledger}/compare/embed"),
        &format!("{ledger}/compare/quote"),
    ] {
        browser.go(url);
        assert!(browser.has("figure"), "{url}");
        check_expanded(&browser, &axe);
    }

    // With the keyboard alone, a line is chosen and one of its values is read.
    browser.go(&format!("{population}/table?lang=en"));
    browser.type_into(".picker summary", ENTER);
    browser.type_into(".picker [value=Centrum]", " ");
    browser.leave(|| browser.type_into(".picker button", ENTER));
    browser.type_into(".plot .drawing", LEFT);
    let listed = browser.run("return document.querySelectorAll('.numbers td')[1].textContent", &[]);
    assert_eq!(
        browser.text(".readout"),
        format!("2024\nSum of Antal: {}", listed.as_str().unwrap())
    );

    // `_map` is the zoom, the latitude and the longitude. A gesture returns the new three.
    browser.go(&format!("{ice}&_map=5,60,15"));
    let gesture = |from: &[(u32, u32)], to: &[(u32, u32)]| -> Vec<f64> {
        let before = browser.address();
        for (kind, points) in [("touchStart", from), ("touchMove", to), ("touchEnd", &[])] {
            let points: Vec<_> = points
                .iter()
                .zip(0..)
                .map(|((x, y), id)| json!({ "x": x, "y": y, "id": id }))
                .collect();
            browser.devtools(
                "Input.dispatchTouchEvent",
                &json!({ "type": kind, "touchPoints": points }),
            );
        }
        browser.wait_until(&format!("location.href !== '{before}'"));
        let view = browser.run("return new URL(location).searchParams.get('_map')", &[]);
        view.as_str().unwrap().split(',').map(|it| it.parse().unwrap()).collect()
    };
    let dragged = gesture(&[(150, 600)], &[(250, 650)]);
    assert!(dragged[1] > 60.5 && dragged[2] < 12.0, "{dragged:?}");
    // Doubling the distance between the fingers zooms in by one level.
    let pinched = gesture(&[(150, 600), (250, 600)], &[(100, 600), (300, 600)]);
    assert!((pinched[0] - 6.0).abs() < 0.05, "{pinched:?}");
    assert!(browser.attribute("#quote", "href").contains("_map=6"));
}
