//! A resident on a phone: what a supplier was paid, a street map, and an embed that fits.

use std::fmt::Write as _;
use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;
use std::sync::mpsc::{Receiver, channel};

use dela_testnet::sample::{self, SampleFile};
use dela_testnet::up;
use serde_json::json;

use super::accessibility::{axe, violations};
use super::driver::{Browser, PHONE, Reader};
use super::quoting::newspaper;
use super::site::{Site, sign_in};

/// The `WebDriver` code of the key.
const ENTER: &str = "\u{e007}";

const PRESCHOOLS: &str = "Namn;Adress;Avdelningar;Lat;Lon\n\
    Ekorren;Skogsvägen 1;3;63,8258;20,2630\nMyran;Ängsgatan 12;4;63,8300;20,2900\n\
    Humlan;Strandvägen 7;2;63,8180;20,2800\n";

/// Returns a ledger of fifteen columns, with the amount last.
fn ledger() -> String {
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

/// Starts a site whose bathing samples have one more file. Returns it with the dataset's URL.
fn start(name: &'static str, content: String) -> (Site, String) {
    let site = Site::start();
    let file =
        SampleFile { name, bytes: content.leak().as_bytes(), ..sample::agencies(1)[0].files[0] };
    up::share(&site.cluster.members[0].client, &file).unwrap();
    let dataset = format!("{}/dataset/{}", site.first(), site.bathing_samples());
    (site, dataset)
}

/// Serves tiles until the test ends. Returns the URL template, and the headers of each request.
fn tile_server() -> (String, Receiver<String>) {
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
    let (site, _) = start("reskontra.csv", ledger());
    for scripts in [true, false] {
        let browser = Browser::of(Reader { scripts, ..PHONE });
        browser.go(&format!("{}/search?lang=sv&q=Provbys+Grus", site.first()));
        browser.follow("a.value");
        // The supplier has every third of the ledger's 60 rows.
        assert!(
            browser
                .text("#total")
                .replace('\u{a0}', " ")
                .starts_with("Belopp: 2 457 010,0 totalt på 20 rader")
        );

        let in_view = "return [...document.querySelectorAll(arguments[0])].filter((part) => {
            const { top, bottom, left, right, width } = part.getBoundingClientRect();
            return width > 0 && top >= 0 && bottom <= innerHeight && left >= 0 && right <= innerWidth;
        }).length";
        assert_eq!(browser.run(in_view, &[json!("#total")]), 1);
        assert!(browser.run(in_view, &[json!("#rows td.amount")]).as_u64().unwrap() >= 3);

        // The supplier's second row is the invoice F3.
        browser.leave(|| browser.type_into("#rows tr:nth-child(2) button", ENTER));
        assert!(browser.text(".opened").contains("F3"));
        assert_eq!(browser.run(in_view, &[json!("#open")]), 1);
        if scripts {
            assert_eq!(violations(&browser, &axe()), [] as [&str; 0]);
        }
    }
}

#[test]
fn streets_are_loaded_only_on_request_and_a_place_opens_on_the_map() {
    let (site, dataset) = start("forskolor.csv", PRESCHOOLS.to_owned());
    let (template, requests) = tile_server();
    let browser = Browser::of(PHONE);
    sign_in(&browser, &site);
    browser.go(&format!("{}/share/setup", site.first()));
    let choose = "const field = document.querySelector('[name=tiles]'), was = field.value;
        field.value = arguments[0]; field.form.elements.attribution.value = '© Provkartan'; return was";
    assert_eq!(browser.run(choose, &[json!(template)]), "OpenStreetMap");
    browser.leave(|| {
        browser.run("document.querySelector('[name=tiles]').form.requestSubmit()", &[]);
    });

    // No tile is requested until the visitor asks for streets.
    browser.go(&format!("{dataset}/table?lang=sv&_file=forskolor.csv"));
    browser.follow(".markers a[aria-label=Myran]");
    assert!(browser.text(".place-card").contains("Ängsgatan 12"));
    assert!(requests.try_recv().is_err() && !browser.has(".map image"));

    browser.follow(".streets a");
    let referrer = format!("referer: {}/\n", site.first());
    assert!(format!("{}\n", requests.recv().unwrap()).contains(&referrer));
    assert!(browser.text(".streets").contains("© Provkartan"));
    browser.follow(".place-card a");
    browser.follow(".markers a[aria-label=Humlan]");
    assert!(browser.has(".map image") && browser.text(".place-card").contains("Strandvägen 7"));
    assert_eq!(violations(&browser, &axe()), [] as [&str; 0]);

    // An embed does not load streets.
    browser.follow("#quote");
    assert!(!browser.text("#latest").contains("_streets"));
}

#[test]
fn an_embedded_cross_table_and_bars_fit_their_frames() {
    let (_site, dataset) = start("reskontra.csv", ledger());
    let browser = Browser::of(PHONE);
    for figure in ["Datum__groupby=day&Nämnd__groupby&_view=cross", "Projekt__groupby"] {
        let query = format!("lang=sv&_file=reskontra.csv&Belopp__sum&{figure}");
        browser.go(&format!("{dataset}/table?{query}"));
        assert_eq!(violations(&browser, &axe()), [] as [&str; 0]);
        browser.follow("#quote");
        let code = browser.run("return document.getElementById('latest').value", &[]);

        browser.go(&newspaper(&code.as_str().unwrap().replace("lazy", "eager")));
        browser.wait_until("document.querySelector('iframe').style.height !== ''");
        browser.post("/frame", &json!({ "id": 0 }));
        browser
            .wait_until("Math.abs(document.querySelector('main').offsetHeight - innerHeight) <= 1");
        browser.wait_until("innerHeight - document.querySelector('main > .credit').getBoundingClientRect().bottom < 2");
        let scrolls = "return document.documentElement.scrollHeight > innerHeight";
        assert_eq!(browser.run(scrolls, &[]), false, "{figure}");
    }
}
