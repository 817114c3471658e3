//! Tests that one page of several is never taken as the whole catalogue.

use serde_json::json;

use super::*;
use crate::fetch::Validators;
use crate::import::harvest::tests::{
    AT, Server, Site, harvest_from, import_file, number, parameter, titles,
};

const PREFIXES: &str = "@prefix dcat: <http://www.w3.org/ns/dcat#> .
    @prefix hydra: <http://www.w3.org/ns/hydra/core#> .\n";

fn datasets(numbers: impl Iterator<Item = usize>) -> String {
    let each = numbers.map(|n| format!("<https://example.org/d{n}> a dcat:Dataset .\n"));
    core::iter::once(PREFIXES.to_owned()).chain(each).collect()
}

fn data_json(numbers: impl Iterator<Item = usize>) -> serde_json::Value {
    let each = numbers.map(|n| json!({ "identifier": format!("d{n}"), "title": "Same title" }));
    json!({ "dataset": each.collect::<Vec<_>>() })
}

#[test]
fn a_next_link_with_spaces_and_brackets_is_followed() {
    let site = Site::default()
        .turtle(AT, ":a a dcat:Dataset . <> hydra:nextPage \"?q=öppna data&f=[a]&page=2\" .")
        .turtle(&format!("{AT}?q=%C3%B6ppna%20data&f=%5Ba%5D&page=2"), ":b a dcat:Dataset .");
    assert_eq!(site.harvest(AT).unwrap().imported.entries.len(), 2);
}

#[test]
fn a_next_link_that_is_not_a_url_is_an_error() {
    for link in ["\"http://hub:port/2\"", "\"http://[hub/2\"", "\"javascript:next()\"", "[]"] {
        let site =
            Site::default().turtle(AT, &format!(":a a dcat:Dataset . <> hydra:next {link} ."));
        let error = site.harvest(AT).unwrap_err().to_string();
        assert!(error.contains("link to the next page that is not a URL"), "{link}: {error}");
    }

    let feed = "<#feed> a <https://w3id.org/ldes#EventStream> .
        <> <https://w3id.org/tree#relation> [ <https://w3id.org/tree#node> <urn:page:2> ] .";
    let error = Site::default().page(AT, "application/trig", feed).harvest(AT).unwrap_err();
    assert!(error.to_string().contains("not a URL"), "{error}");
}

#[test]
fn a_next_link_in_the_header_is_followed() {
    let second = format!("{AT}?cursor=x");
    for pages in [
        [datasets(0..1), datasets(1..2)],
        [data_json(0..1).to_string(), data_json(1..2).to_string()],
    ] {
        let site = Site::default()
            .page(AT, "text/plain", &pages[0])
            .link_header(AT, "</about>; rel=describedby")
            .link_header(AT, "<?cursor=x>; rel=\"next\"")
            .page(&second, "text/plain", &pages[1])
            .link_header(&second, "</catalogue>; rel=\"prev\"");
        let read = site.harvest(AT).unwrap();
        // A `data.json` also gives an entry for the catalogue itself.
        let catalogues = usize::from(read.imported.format == Form::DcatUs);
        assert_eq!(read.imported.entries.len(), 2 + catalogues);
        assert!(site.harvest(&second).unwrap_err().to_string().contains("not the first"));
    }
}

#[test]
fn a_next_link_that_loses_the_filter_gets_it_back() {
    let first = format!("{AT}?fq=%2Btags:a");
    for link in ["?page=2", "?fq=+tags:a&page=2"] {
        let site = Site::default()
            .turtle(&first, &format!(":a a dcat:Dataset . <> hydra:next \"{link}\" ."))
            .turtle(&format!("{AT}?page=2&fq=%2Btags%3Aa"), ":b a dcat:Dataset .");
        assert_eq!(site.harvest(&first).unwrap().imported.entries.len(), 2);
    }
}

#[test]
fn a_page_without_a_next_link_can_still_be_one_of_several() {
    // The page has one dataset, so only a total of 1 or a single page makes it the whole catalogue.
    for (statements, is_whole) in [
        ("hydra:totalItems 3", false),
        ("hydra:previous <?page=1>", false),
        ("hydra:firstPage \"/c?page=1\" ; hydra:lastPage \"/c?page=4\"", false),
        ("hydra:first </c/a> ; hydra:last </c/z>", false),
        ("hydra:last <?offset=20>", false),
        ("hydra:view <?page=3> . <?page=3> a hydra:PartialCollectionView", false),
        ("hydra:totalItems 1 ; hydra:previous <?page=0>", true),
        ("hydra:first </c> ; hydra:last </c?page=1>", true),
        ("hydra:first <?page=0> ; hydra:last <?page=0> ; hydra:next \"\"", true),
    ] {
        let page = format!("{}<{AT}> {statements} .", datasets(0..1));
        let file = import_file(&page, None, false);
        assert_eq!(
            file.as_ref()
                .is_err_and(|error| error.to_string().starts_with("this is one page of several")),
            !is_whole,
            "{statements}"
        );
        let harvest = Site::default().page(AT, "text/turtle", &page).harvest(AT);
        assert_eq!((file.is_ok(), harvest.is_ok()), (is_whole, is_whole), "{statements}");
    }
}

#[test]
fn the_url_of_a_later_page_is_refused() {
    for (query, statements) in [
        ("page=2", ""),
        ("offset=10", ""),
        ("f=dcat&startIndex=10", ""),
        ("page=1", "<> hydra:first <?page=0> ."),
        ("page=3", "<> hydra:totalItems 3 ."),
    ] {
        let address = format!("{AT}?{query}");
        let site = Site::default().turtle(&address, &format!(":a a dcat:Dataset . {statements}"));
        let error = site.harvest(&address).unwrap_err().to_string();
        assert!(error.ends_with("is one page of several, and not the first"), "{error}");
    }
}

#[test]
fn pages_that_end_before_the_last_are_refused() {
    let site = Site::default()
        .turtle(AT, ":a a dcat:Dataset . <> hydra:next <?page=2> ; hydra:last <?page=3> .")
        .turtle(&format!("{AT}?page=2"), ":b a dcat:Dataset .");
    assert!(site.harvest(AT).unwrap_err().to_string().contains("no link to the next page"));
}

#[test]
fn ogc_api_records_is_read_past_its_default_limit() {
    let items = "https://maps.example/geonetwork/api/collections/main/items?f=dcat";
    // GeoNetwork has `startindex` and ignores other parameters; the standard has `offset`.
    for (name, rejected) in [("startindex", ""), ("offset", "startindex")] {
        let site = Server(|url: Url<'_>| {
            if parameter(url, rejected).is_some() {
                return Err(400);
            }

            // The server has 25 datasets, and returns 10 by default and 12 at most.
            let limit = number(url, "limit", 10).min(12);
            Ok(datasets((0..25).skip(number(url, name, 0)).take(limit)))
        });
        for query in ["", "&limit=5", "&limit=1000", &format!("&{name}=0")] {
            let read = harvest_from(&site, &format!("{items}{query}")).unwrap();
            assert_eq!(read.imported.entries.len(), 25, "{name} {query}");
        }
    }

    // Without paging, only a page that is shorter than its limit shows that nothing is missing.
    let without_pages = Server(|url: Url<'_>| Ok(datasets((0..25).take(number(url, "limit", 10)))));
    let error = harvest_from(&without_pages, items).unwrap_err();
    assert!(error.to_string().contains("a full page (10)"), "{error}");
    let read = harvest_from(&without_pages, &format!("{items}&limit=26")).unwrap();
    assert_eq!(read.imported.entries.len(), 25);
}

#[test]
fn a_data_json_in_pages_is_read_to_its_end() {
    type Respond<'a> = &'a dyn Fn(Url<'_>) -> Result<String, u16>;
    let page = |index: usize| data_json((0..7).skip(index * 3).take(3)).to_string();
    // The servers number their pages from 1, number them from 0, repeat the last page, and return
    // 404 after it.
    let servers: [Respond<'_>; 4] = [
        &|url| Ok(page(number(url, "page", 1) - 1)),
        &|url| Ok(page(number(url, "page", 0))),
        &|url| Ok(page(number(url, "page", 1).min(3) - 1)),
        &|url| Some(number(url, "page", 1) - 1).filter(|index| *index < 3).map(page).ok_or(404),
    ];
    for server in servers {
        let read = harvest_from(&Server(server), AT).unwrap();
        // The eighth entry is the catalogue.
        assert_eq!((read.imported.entries.len(), titles(&read.imported).len()), (8, 7));
        assert_eq!(read.validators, Validators::default());
    }

    let failing =
        Server(|url: Url<'_>| if url.position().is_some() { Err(503) } else { Ok(page(0)) });
    assert!(harvest_from(&failing, AT).unwrap_err().may_pass());
}

#[test]
fn a_static_data_json_keeps_its_validators() {
    let read = harvest_from(&Server(|_: Url<'_>| Ok(data_json(0..3).to_string())), AT).unwrap();
    // The second request tests whether there is a next page.
    assert_eq!((titles(&read.imported).len(), read.documents), (3, 2));
    assert!(read.validators.etag.is_some());
}

#[test]
fn a_data_json_file_that_refers_to_other_pages_is_refused() {
    for (field, value) in [
        ("total", json!(3)),
        ("next", json!("https://example.org/data.json?page=2")),
        ("links", json!([{ "rel": "prev", "href": "https://example.org/data.json?page=1" }])),
    ] {
        let mut file = data_json(0..2);
        file[field] = value;
        let error = import_file(&file.to_string(), None, false).unwrap_err();
        assert!(error.to_string().starts_with("this is one page of several"), "{error}");
    }
}

#[test]
fn links_are_followed_on_the_original_host() {
    let asked = "https://data.example.org/catalogue.ttl";
    let cases = [
        (
            "http://hub-search:8080/catalogue.ttl?page=2",
            "https://data.example.org/catalogue.ttl?page=2",
        ),
        ("?page=2#x", "https://data.example.org/catalogue.ttl?page=2"),
        ("/p/3", "https://data.example.org/p/3"),
    ];
    for (link, address) in cases {
        assert_eq!(rebased(link, asked, asked).unwrap(), address);
    }
}
