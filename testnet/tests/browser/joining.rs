//! A clerk publishes a specification, and shares a file that follows it, on a phone.

use std::fs;
use std::path::Path;

use dela_testnet::cluster::Cluster;
use dela_testnet::sample::joined::{BATHING_PLACES, neighbour_datasets};
use dela_testnet::{sample, up};

use super::accessibility::{axe, check_expanded};
use super::driver::{Browser, PHONE};
use super::site::{Site, sign_in};

#[test]
fn a_clerk_publishes_a_specification_and_follows_it() {
    let site = Site::start();
    let axe = axe();
    let browser = Browser::of(PHONE);
    let check = || check_expanded(&browser, &axe);
    sign_in(&browser, &site);
    browser.follow(".tools a[href^='/share/federation']");
    browser.follow_text("Specifikationer");
    browser.follow_text("Ny specifikation"); // typos: svenska
    let samples = Path::new(env!("CARGO_MANIFEST_DIR")).join("samples/specifications");
    for (field, name) in [("#schema", "badplatser.json"), ("#aliases", "badplatser-columns.csv")] {
        browser.type_into(field, samples.join(name).to_str().unwrap());
    }
    browser.follow("form[enctype] .buttons button");
    // The form is refused without a title.
    assert!(check().contains("Skriv en titel."));
    browser.type_into("#title", "Badplatser");
    browser.follow("form[enctype] .buttons button");
    assert!(check().contains("Kolumner (9)"));
    browser.follow("form[action^='/share/specifications/publish'] button");
    assert!(check().contains("Specifikationen är publicerad."));

    // The file with swapped coordinates, in which one column has a name that no alias covers.
    let content = String::from_utf8(neighbour_datasets()[1].files[0].bytes.to_vec()).unwrap();
    let file = site.cluster.folder().join("stränder.csv");
    fs::write(&file, content.replace("jetty", "pier")).unwrap();
    browser.go(&format!("{}/share?lang=sv", site.first()));
    assert!(check().contains("Publicera ”Badplatser”"));
    browser.follow("#suggestions a[href^='/share/suggestions/start']");
    assert!(check().contains("Fyll i mallen"));
    browser.choose_file(&file);
    assert!(check().contains("Badplatser"));
    // The clerk maps the renamed column by hand.
    browser.click("#t7 option[value='7']");
    browser.follow("button[value=map]");
    let result = check();
    assert!(result.contains("Kopplade kolumner: 9 av 9."), "{result}");
    assert!(result.contains("vänds rätt på kartan: 8."), "{result}");
    browser.follow("button[value=follow]");
    browser.follow("#publish");
    browser.follow("main a[href^='/specification/']");
    assert!(browser.text("main").contains("Sälhällan"), "{}", browser.text("main"));

    browser.go(&format!("{}/share/specifications?lang=en", site.first()));
    browser.follow("#followed .datasets a");
    assert!(check().contains("Mapped columns: 9 of 9."));
}

#[test]
fn a_clerk_joins_a_campaign_in_seven_clicks() {
    let mut agencies = sample::agencies(2);
    // Only a real municipality has a place on the map.
    "Habo kommun".clone_into(&mut agencies[0].name);
    let cluster =
        Cluster::start(Path::new(env!("CARGO_BIN_EXE_dela-testnet")), agencies, None).unwrap();
    let mut site = Site::of(cluster);
    let axe = axe();
    let browser = Browser::of(PHONE);
    let check = || check_expanded(&browser, &axe);
    // The catalogue is imported without its references to the specification.
    up::import(
        &site.cluster.members[0].client,
        &sample::agencies(1)[0]
            .catalogue
            .unwrap()
            .replace("Havsviks kommun", "Habo kommun")
            .replace(BATHING_PLACES.iri, "urn:example:other"),
    )
    .unwrap();
    up::add_specification(&site.cluster.members[1], &BATHING_PLACES).unwrap();
    site.cluster.wait_for_agreement(1).unwrap();
    sign_in(&browser, &site);
    browser.go(&format!("{}/share/campaigns?lang=sv", site.first()));
    browser.type_into("#title", "Bad i hela landet");
    browser.click("#municipalities");
    browser.follow("main .buttons button");
    // The form is refused without a deadline.
    assert!(check().contains("inte ett kommande datum"));
    browser.type_into("#deadline", "2099-03");
    browser.follow("main .buttons button");
    assert!(check().contains("Habo: Saknas"));
    let file = site.cluster.folder().join("stränder.csv");
    fs::write(&file, neighbour_datasets()[1].files[0].bytes).unwrap();

    browser.go(&format!("{}/share?lang=sv", site.first()));
    assert!(check().contains("Kampanj: Bad i hela landet"));
    browser.follow("#suggestions a[href^='/share/suggestions/start']");
    browser.choose_file(&file);

    browser.follow("button[value=follow]");
    browser.follow("#publish");
    check();
    browser.follow("main a[href^='/campaign/']");
    assert!(check().contains("Habo: Deltar"));
    browser.follow("main a[href^='/specification/']");
    assert!(check().contains("Sälhällan"));

    site.cluster.wait_for_agreement(1).unwrap();
    let [own, other] =
        [0, 1].map(|it| site.cluster.members[it].client.network_report(&[]).unwrap().value);
    assert_eq!(own, other);
}
