//! A resident on a phone: what a supplier was paid, a street map, and an embed that fits.

use std::fmt::Write as _;
use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;
use std::sync::mpsc::{Receiver, channel};

use serde_json::json;

use super::driver::{Browser, ENTER, PHONE, PHONE_WITHOUT_SCRIPTS};
use super::quoting::serve_page_from_another_origin;
use super::site::Site;
use crate::nodes::Node;
use crate::outcome::{assert_contains, assert_lacks};

const PRESCHOOLS: &str = "Namn;Adress;Avdelningar;Lat;Lon\n\
    Ekorren;Skogsvägen 1;3;63,8258;20,2630\nMyran;Ängsgatan 12;4;63,8300;20,2900\n\
    Humlan;Strandvägen 7;2;63,8180;20,2800\n";

/// Returns a ledger of fifteen columns, with the amount last.
fn ledger_of_20_invoices_from_each_of_3_suppliers() -> String {
    let mut text =
        "Köpare;Köpar-id;Löpnummer;Konto;Kontotext;Ansvar;Projekt;Avtal;Kommunkod;Fakturanummer;\
        Nämnd;Leverantörs-id;Leverantör;Datum;Belopp\n"
            .to_owned();
    for row in 0..60 {
        let supplier = ["Provbys Grus AB", "Exempelmat AB", "Testfrakt HB"][row % 3];
        let board = ["Tekniska nämnden", "Barn- och utbildningsnämnden"][row % 2];
        let account = 4010 + row % 4;
        let day = 1 + row % 28;
        writeln!(
            text,
            "Havsviks kommun;K1;V{row};{account};Material och varor {account};A{account};P{day};N{day};9999;\
             F{row};{board};L{};{supplier};2025-03-{day:02};{}00,5",
            row % 3,
            1200 + row
        )
        .unwrap();
    }
    text
}

/// Returns the number of elements that a CSS selector finds and that are wholly in the window.
fn count_in_view(browser: &Browser, selector: &str) -> u64 {
    let script = "return [...document.querySelectorAll(arguments[0])].filter((part) => {
        const { top, bottom, left, right, width } = part.getBoundingClientRect();
        return width > 0 && top >= 0 && bottom <= innerHeight && left >= 0 && right <= innerWidth;
    }).length";
    browser.run(script, &[json!(selector)]).as_u64().unwrap()
}

/// Serves tiles until the test ends. Returns the URL template, and the headers of each request.
fn start_tile_server() -> (String, Receiver<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let template = format!("http://{}/{{z}}/{{x}}/{{y}}.svg", listener.local_addr().unwrap());
    let (sender, requests) = channel();
    std::thread::spawn(move || {
        for mut stream in listener.incoming().map_while(Result::ok) {
            let lines = BufReader::new(&stream).lines().map_while(Result::ok);
            let headers: Vec<_> = lines.take_while(|line| !line.is_empty()).collect();
            if !headers.is_empty() {
                sender.send(headers.join("\n").to_lowercase()).ok();
            }
            let tile = "<svg xmlns='http://www.w3.org/2000/svg' width='256' height='256'/>";
            write!(stream, "HTTP/1.0 200 OK\r\ncontent-type: image/svg+xml\r\n\r\n{tile}").ok();
        }
    });
    (template, requests)
}

#[test]
fn the_first_screen_after_a_hit_has_the_total_and_three_amounts() {
    let site = Site::with_samples();
    site.share_file("reskontra.csv", ledger_of_20_invoices_from_each_of_3_suppliers());
    let second_invoice_of_supplier = "F3";

    for device in [PHONE, PHONE_WITHOUT_SCRIPTS] {
        let browser = Browser::launch(device);
        browser.open(&site.publisher, "/search?lang=sv&q=Provbys+Grus");
        browser.follow("a.value");

        let total = browser.text("#total").replace('\u{a0}', " ");
        assert!(total.starts_with("Belopp: 2 457 010,0 totalt på 20 rader"), "{total}");
        assert_eq!(count_in_view(&browser, "#total"), 1);
        assert!(count_in_view(&browser, "#rows td.amount") >= 3);

        browser.leave(|| browser.type_into("#rows tr:nth-child(2) button", ENTER));
        browser.assert_shows(".opened", second_invoice_of_supplier);
        assert_eq!(count_in_view(&browser, "#open"), 1);
        if device.scripts {
            browser.assert_accessible();
        }
    }
}

fn replace_default_tile_server(browser: &Browser, node: &Node, template: &str, attribution: &str) {
    browser.sign_in(node);
    browser.open(node, "/share/setup");
    let choose = "const field = document.querySelector('[name=tiles]'), was = field.value;
        field.value = arguments[0]; field.form.elements.attribution.value = arguments[1]; return was";
    assert_eq!(browser.run(choose, &[json!(template), json!(attribution)]), "OpenStreetMap");
    browser.leave(|| {
        browser.run("document.querySelector('[name=tiles]').form.requestSubmit()", &[]);
    });
}

#[test]
fn streets_are_loaded_only_on_request_and_a_place_opens_on_the_map() {
    let site = Site::with_samples();
    let dataset = site.share_file("forskolor.csv", PRESCHOOLS);
    let (tile_template, tile_requests) = start_tile_server();
    let browser = Browser::launch(PHONE);
    replace_default_tile_server(&browser, &site.publisher, &tile_template, "© Provkartan");

    browser.open(&site.publisher, &format!("{dataset}/table?lang=sv&_file=forskolor.csv"));
    browser.follow(".markers a[aria-label=Myran]");
    browser.assert_shows(".place-card", "Ängsgatan 12");
    assert!(tile_requests.try_recv().is_err());
    assert!(!browser.has(".map image"));

    browser.follow(".streets a");
    let headers = tile_requests.recv().unwrap() + "\n";
    assert_contains(&headers, &format!("referer: {}/\n", site.publisher.url));
    browser.assert_shows(".streets", "© Provkartan");

    // The streets stay while the visitor opens another place.
    browser.follow(".place-card a");
    browser.follow(".markers a[aria-label=Humlan]");
    browser.assert_has(".map image");
    browser.assert_shows(".place-card", "Strandvägen 7");
    browser.assert_accessible();

    // An embed does not load streets.
    browser.follow("#quote");
    assert_lacks(&browser.text("#latest"), "_streets");
}

#[test]
fn an_embedded_cross_table_and_bars_fit_their_frames() {
    let site = Site::with_samples();
    let dataset =
        site.share_file("reskontra.csv", ledger_of_20_invoices_from_each_of_3_suppliers());
    let sums = format!("{dataset}/table?lang=sv&_file=reskontra.csv&Belopp__sum");
    let cross_table = format!("{sums}&Datum__groupby=day&Nämnd__groupby&_view=cross");
    let bars = format!("{sums}&Projekt__groupby");
    let browser = Browser::launch(PHONE);

    for figure in [cross_table, bars] {
        browser.open(&site.publisher, &figure);
        browser.assert_accessible();
        browser.follow("#quote");

        browser.visit(&serve_page_from_another_origin(&browser.embed_code()));

        assert_frame_takes_the_height_of_its_content(&browser, &figure);
    }
}

fn assert_frame_takes_the_height_of_its_content(browser: &Browser, figure: &str) {
    browser.wait_until("document.querySelector('iframe').style.height !== ''");
    browser.switch_to_first_frame();
    browser.wait_until("Math.abs(document.querySelector('main').offsetHeight - innerHeight) <= 1");
    browser.wait_until(
        "innerHeight - document.querySelector('main > .credit').getBoundingClientRect().bottom < 2",
    );
    let scrolls = "return document.documentElement.scrollHeight > innerHeight";
    assert_eq!(browser.run(scrolls, &[]), false, "{figure}");
}
