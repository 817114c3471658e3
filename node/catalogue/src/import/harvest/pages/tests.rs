//! Tests that one page of several is never taken as the whole catalogue.

use serde_json::json;

use super::*;
use crate::fetch::Validators;
use crate::import::harvest::tests::{
    CATALOGUE, Server, Site, harvest_from, import_file, page_url, parameter, parameter_or, titles,
};

const PREFIXES: &str = "@prefix dcat: <http://www.w3.org/ns/dcat#> .
    @prefix hydra: <http://www.w3.org/ns/hydra/core#> .\n";

fn turtle_datasets(numbers: impl Iterator<Item = usize>) -> String {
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
        .turtle(CATALOGUE, ":a a dcat:Dataset . <> hydra:nextPage \"?q=öppna data&f=[a]&page=2\" .")
        .turtle(
            &format!("{CATALOGUE}?q=%C3%B6ppna%20data&f=%5Ba%5D&page=2"),
            ":b a dcat:Dataset .",
        );
    assert_eq!(site.harvest(CATALOGUE).unwrap().imported.entries.len(), 2);
}

#[test]
fn a_next_link_that_is_not_a_url_is_an_error() {
    for link in ["\"http://hub:port/2\"", "\"http://[hub/2\"", "\"javascript:next()\"", "[]"] {
        let page = format!(":a a dcat:Dataset . <> hydra:next {link} .");
        let site = Site::default().turtle(CATALOGUE, &page);

        let error = site.harvest(CATALOGUE).unwrap_err().to_string();

        assert!(error.contains("link to the next page that is not a URL"), "{link}: {error}");
    }
}

#[test]
fn a_feed_link_that_is_not_a_url_is_an_error() {
    let feed = "<#feed> a <https://w3id.org/ldes#EventStream> .
        <> <https://w3id.org/tree#relation> [ <https://w3id.org/tree#node> <urn:page:2> ] .";
    let site = Site::default().page(CATALOGUE, "application/trig", feed);

    let error = site.harvest(CATALOGUE).unwrap_err();

    assert!(error.to_string().contains("not a URL"), "{error}");
}

const SECOND_PAGE: &str = "https://data.example.org/catalogue?cursor=x";

fn site_linked_by_headers(first_page: &str, second_page: &str) -> Site {
    Site::default()
        .page(CATALOGUE, "text/plain", first_page)
        .link_header(CATALOGUE, "</about>; rel=describedby")
        .link_header(CATALOGUE, "<?cursor=x>; rel=\"next\"")
        .page(SECOND_PAGE, "text/plain", second_page)
        .link_header(SECOND_PAGE, "</catalogue>; rel=\"prev\"")
}

#[test]
fn a_next_link_in_the_header_of_a_turtle_page_is_followed() {
    let site = site_linked_by_headers(&turtle_datasets(0..1), &turtle_datasets(1..2));

    let harvest = site.harvest(CATALOGUE).unwrap();

    assert_eq!(harvest.imported.entries.len(), 2);
}

#[test]
fn a_next_link_in_the_header_of_a_data_json_is_followed() {
    let site = site_linked_by_headers(&data_json(0..1).to_string(), &data_json(1..2).to_string());

    let harvest = site.harvest(CATALOGUE).unwrap();

    assert_eq!(harvest.imported.entries.len(), 3, "two datasets and the catalogue");
}

#[test]
fn a_page_with_a_previous_link_in_the_header_is_refused() {
    for (first_page, second_page) in [
        (turtle_datasets(0..1), turtle_datasets(1..2)),
        (data_json(0..1).to_string(), data_json(1..2).to_string()),
    ] {
        let site = site_linked_by_headers(&first_page, &second_page);

        let error = site.harvest(SECOND_PAGE).unwrap_err();

        assert!(error.to_string().contains("not the first"), "{error}");
    }
}

#[test]
fn a_next_link_that_loses_the_filter_gets_it_back() {
    let first_url = format!("{CATALOGUE}?fq=%2Btags:a");
    let second_url = format!("{CATALOGUE}?page=2&fq=%2Btags%3Aa");
    let link_without_filter = "?page=2";
    let link_with_unescaped_filter = "?fq=+tags:a&page=2";

    for link in [link_without_filter, link_with_unescaped_filter] {
        let site = Site::default()
            .turtle(&first_url, &format!(":a a dcat:Dataset . <> hydra:next \"{link}\" ."))
            .turtle(&second_url, ":b a dcat:Dataset .");

        let harvest = site.harvest(&first_url).unwrap();

        assert_eq!(harvest.imported.entries.len(), 2, "{link}");
    }
}

fn page_with_one_dataset(paging: &str) -> String {
    format!("{}<{CATALOGUE}> {paging} .", turtle_datasets(0..1))
}

#[test]
fn a_page_without_a_next_link_can_still_be_one_of_several() {
    for paging in [
        "hydra:totalItems 3",
        "hydra:previous <?page=1>",
        "hydra:firstPage \"/c?page=1\" ; hydra:lastPage \"/c?page=4\"",
        "hydra:first </c/a> ; hydra:last </c/z>",
        "hydra:last <?offset=20>",
        "hydra:view <?page=3> . <?page=3> a hydra:PartialCollectionView",
    ] {
        let page = page_with_one_dataset(paging);
        let site = Site::default().page(CATALOGUE, "text/turtle", &page);

        let import_error = import_file(&page).expect_err(paging).to_string();

        assert!(import_error.starts_with("this is one page of several"), "{paging}");
        assert!(site.harvest(CATALOGUE).is_err(), "{paging}");
    }
}

#[test]
fn a_page_that_is_the_only_one_is_the_whole_catalogue() {
    for paging in [
        "hydra:totalItems 1 ; hydra:previous <?page=0>",
        "hydra:first </c> ; hydra:last </c?page=1>",
        "hydra:first <?page=0> ; hydra:last <?page=0> ; hydra:next \"\"",
    ] {
        let page = page_with_one_dataset(paging);
        let site = Site::default().page(CATALOGUE, "text/turtle", &page);

        assert!(import_file(&page).is_ok(), "{paging}");
        assert!(site.harvest(CATALOGUE).is_ok(), "{paging}");
    }
}

#[test]
fn the_url_of_a_later_page_is_refused() {
    for (query, paging) in [
        ("page=2", ""),
        ("offset=10", ""),
        ("f=dcat&startIndex=10", ""),
        ("page=1", "<> hydra:first <?page=0> ."),
        ("page=3", "<> hydra:totalItems 3 ."),
    ] {
        let address = format!("{CATALOGUE}?{query}");
        let site = Site::default().turtle(&address, &format!(":a a dcat:Dataset . {paging}"));

        let error = site.harvest(&address).unwrap_err().to_string();

        assert!(error.ends_with("is one page of several, and not the first"), "{error}");
    }
}

#[test]
fn pages_that_end_before_the_last_are_refused() {
    let site = Site::default()
        .turtle(CATALOGUE, ":a a dcat:Dataset . <> hydra:next <?page=2> ; hydra:last <?page=3> .")
        .turtle(&page_url(2), ":b a dcat:Dataset .");

    let error = site.harvest(CATALOGUE).unwrap_err();

    assert!(error.to_string().contains("no link to the next page"), "{error}");
}

const OGC_ITEMS: &str = "https://maps.example/geonetwork/api/collections/main/items?f=dcat";
const OGC_DATASETS: usize = 25;

/// Returns 10 datasets by default and 12 at most, from the position in `offset_parameter`.
fn ogc_page(url: Url<'_>, offset_parameter: &str) -> String {
    let offset = parameter_or(url, offset_parameter, 0);
    let limit = parameter_or(url, "limit", 10).min(12);
    turtle_datasets((0..OGC_DATASETS).skip(offset).take(limit))
}

#[test]
fn geonetwork_is_read_past_its_limit_with_startindex() {
    let server = Server(|url: Url<'_>| Ok(ogc_page(url, "startindex")));

    for query in ["", "&limit=5", "&limit=1000", "&startindex=0"] {
        let harvest = harvest_from(&server, &format!("{OGC_ITEMS}{query}")).unwrap();
        assert_eq!(harvest.imported.entries.len(), OGC_DATASETS, "{query}");
    }
}

#[test]
fn an_ogc_api_that_rejects_startindex_is_read_past_its_limit_with_offset() {
    let server = Server(|url: Url<'_>| match parameter(url, "startindex") {
        Some(_) => Err(400),
        None => Ok(ogc_page(url, "offset")),
    });

    for query in ["", "&limit=5", "&limit=1000", "&offset=0"] {
        let harvest = harvest_from(&server, &format!("{OGC_ITEMS}{query}")).unwrap();
        assert_eq!(harvest.imported.entries.len(), OGC_DATASETS, "{query}");
    }
}

#[test]
fn an_ogc_api_without_paging_is_complete_only_if_its_page_is_not_full() {
    let default_limit = 10;
    let server = Server(|url: Url<'_>| {
        let limit = parameter_or(url, "limit", default_limit);
        Ok(turtle_datasets((0..25).take(limit)))
    });

    let error = harvest_from(&server, OGC_ITEMS).unwrap_err();
    let with_room = harvest_from(&server, &format!("{OGC_ITEMS}&limit=26")).unwrap();

    assert!(error.to_string().contains("a full page (10)"), "{error}");
    assert_eq!(with_room.imported.entries.len(), 25);
}

/// Returns one of three pages of a `data.json` with seven datasets. The index starts at 0.
fn data_json_page(index: usize) -> String {
    data_json((0..7).skip(index * 3).take(3)).to_string()
}

#[track_caller]
fn assert_all_pages_are_read(server: &dyn crate::fetch::Fetch) {
    let harvest = harvest_from(server, CATALOGUE).unwrap();
    assert_eq!(titles(&harvest.imported).len(), 7);
    assert_eq!(harvest.imported.entries.len(), 8, "seven datasets and the catalogue");
    assert_eq!(harvest.validators, Validators::default());
}

#[test]
fn a_data_json_with_pages_from_one_is_read_to_its_end() {
    let server = Server(|url: Url<'_>| Ok(data_json_page(parameter_or(url, "page", 1) - 1)));

    assert_all_pages_are_read(&server);
}

#[test]
fn a_data_json_with_pages_from_zero_is_read_to_its_end() {
    let server = Server(|url: Url<'_>| Ok(data_json_page(parameter_or(url, "page", 0))));

    assert_all_pages_are_read(&server);
}

#[test]
fn a_data_json_that_repeats_its_last_page_is_read_to_its_end() {
    let last_page = 3;
    let server = Server(|url: Url<'_>| {
        let page = parameter_or(url, "page", 1).min(last_page);
        Ok(data_json_page(page - 1))
    });

    assert_all_pages_are_read(&server);
}

#[test]
fn a_data_json_that_returns_404_after_its_last_page_is_read_to_its_end() {
    let last_page = 3;
    let server = Server(|url: Url<'_>| {
        let page = parameter_or(url, "page", 1);
        if page > last_page { Err(404) } else { Ok(data_json_page(page - 1)) }
    });

    assert_all_pages_are_read(&server);
}

#[test]
fn a_server_error_on_a_later_page_of_a_data_json_is_a_temporary_failure() {
    let server = Server(|url: Url<'_>| match url.position() {
        None => Ok(data_json_page(0)),
        Some(_later_page) => Err(503),
    });

    let error = harvest_from(&server, CATALOGUE).unwrap_err();

    assert!(error.may_pass(), "{error}");
}

#[test]
fn a_static_data_json_keeps_its_validators() {
    let server = Server(|_: Url<'_>| Ok(data_json(0..3).to_string()));

    let harvest = harvest_from(&server, CATALOGUE).unwrap();

    assert_eq!(titles(&harvest.imported).len(), 3);
    assert_eq!(harvest.documents, 2, "the second request tests whether there is a next page");
    assert!(harvest.validators.etag.is_some());
}

#[test]
fn a_data_json_file_that_refers_to_other_pages_is_refused() {
    for (field, value) in [
        ("total", json!(3)),
        ("next", json!("https://example.org/data.json?page=2")),
        ("links", json!([{ "rel": "prev", "href": "https://example.org/data.json?page=1" }])),
    ] {
        let mut two_datasets = data_json(0..2);
        two_datasets[field] = value;

        let error = import_file(&two_datasets.to_string()).unwrap_err();

        assert!(error.to_string().starts_with("this is one page of several"), "{error}");
    }
}

#[test]
fn links_are_followed_on_the_original_host() {
    let requested_url = "https://data.example.org/catalogue.ttl";
    let current_page = requested_url;

    for (link, expected) in [
        (
            "http://hub-search:8080/catalogue.ttl?page=2",
            "https://data.example.org/catalogue.ttl?page=2",
        ),
        ("?page=2#x", "https://data.example.org/catalogue.ttl?page=2"),
        ("/p/3", "https://data.example.org/p/3"),
    ] {
        assert_eq!(rebased(link, current_page, requested_url).unwrap(), expected);
    }
}
