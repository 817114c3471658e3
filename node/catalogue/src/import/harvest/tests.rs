//! Tests of harvesting, against an in-memory site.

use std::cell::RefCell;
use std::collections::BTreeMap;

use dela_protocol::dcat::Resource;
use dela_protocol::record::RecordKind;

use super::*;
use crate::import::reader::tests::{FEED_PREFIXES, create, delete};
use crate::import::url::Url;
use crate::import::{ImportError, read};

/// A site in memory.
#[derive(Default)]
pub(super) struct Site {
    pages: BTreeMap<String, Vec<(String, Vec<u8>)>>,
    link_headers: BTreeMap<String, Vec<String>>,
    requested: RefCell<Vec<String>>,
}

impl Site {
    /// Serves a document at a URL. Several at one URL are served in turn, and the last is repeated.
    pub(super) fn page(mut self, address: &str, media_type: &str, body: &str) -> Self {
        let documents = self.pages.entry(address.to_owned()).or_default();
        documents.push((media_type.to_owned(), body.as_bytes().to_vec()));
        self
    }

    pub(super) fn turtle(self, address: &str, body: &str) -> Self {
        let prefixes = "@prefix dcat: <http://www.w3.org/ns/dcat#> .
            @prefix dct: <http://purl.org/dc/terms/> .
            @prefix foaf: <http://xmlns.com/foaf/0.1/> .
            @prefix hydra: <http://www.w3.org/ns/hydra/core#> .
            @prefix : <https://example.org/> .\n";
        self.page(address, "text/turtle", &format!("{prefixes}{body}"))
    }

    pub(super) fn link_header(mut self, address: &str, header: &str) -> Self {
        self.link_headers.entry(address.to_owned()).or_default().push(header.to_owned());
        self
    }

    pub(super) fn requested(&self) -> Vec<String> {
        self.requested.borrow().clone()
    }

    pub(super) fn harvest(&self, address: &str) -> Result<Harvest, HarvestError> {
        harvest_from(self, address)
    }
}

pub(super) fn harvest_from(fetch: &dyn Fetch, address: &str) -> Result<Harvest, HarvestError> {
    let agency = AgencyId::of_inception(b"a fictional agency");
    match harvest(fetch, address, &HarvestOptions::default(), None, &agency)? {
        Harvested::Read(read) => Ok(*read),
        Harvested::NotModified => panic!("nothing was known"),
    }
}

/// A server that computes a status and a body from the URL.
pub(super) struct Server<F>(pub(super) F);

impl<F: Fn(Url<'_>) -> Result<String, u16>> Fetch for Server<F> {
    fn get(&self, request: &Request<'_>) -> Result<Answer, FetchError> {
        let address = request.address.to_owned();
        match self.0(Url::new(request.address)) {
            Ok(body) => Ok(Answer::Found(Document {
                address,
                media_type: None,
                validators: Validators { etag: Some("\"1\"".to_owned()), last_modified: None },
                body: body.into_bytes(),
            })),
            Err(status) => Err(FetchError::Status { address, status, retry_after: None }),
        }
    }
}

pub(super) fn parameter(url: Url<'_>, name: &str) -> Option<String> {
    url.parameters().find(|(known, _)| known == name).map(|(_, value)| value.into_owned())
}

/// Returns a numeric query parameter, or `default` if the URL does not have it.
pub(super) fn parameter_or(url: Url<'_>, name: &str, default: usize) -> usize {
    parameter(url, name).map_or(default, |value| value.parse().unwrap())
}

/// Returns the sorted titles of the datasets.
pub(super) fn titles(imported: &Imported) -> Vec<String> {
    let datasets = imported.entries.iter().filter(|entry| entry.kind == RecordKind::Dataset);
    let titles = datasets.map(|entry| Resource::of(&entry.description).title.remove(0).text);
    let mut titles: Vec<String> = titles.collect();
    titles.sort_unstable();
    titles
}

/// Imports a file, and detects its format.
pub(super) fn import_file(text: &str) -> Result<Imported, ImportError> {
    import_with(text, &ImportOptions::default())
}

pub(super) fn import_with(text: &str, options: &ImportOptions) -> Result<Imported, ImportError> {
    read(text.as_bytes(), options, &AgencyId::of_inception(b"a fictional agency"))
}

pub(super) fn page_url(number: u32) -> String {
    format!("{CATALOGUE}?page={number}")
}

impl Fetch for Site {
    fn get_with_links(&self, request: &Request<'_>) -> Result<(Answer, Vec<String>), FetchError> {
        let links = self.link_headers.get(request.address).cloned().unwrap_or_default();
        Ok((self.get(request)?, links))
    }

    fn get(&self, request: &Request<'_>) -> Result<Answer, FetchError> {
        let address = request.address.to_owned();
        let before =
            self.requested.borrow().iter().filter(|requested| **requested == address).count();
        self.requested.borrow_mut().push(address.clone());
        let Some(documents) = self.pages.get(&address) else {
            return Err(FetchError::Status { address, status: 404, retry_after: None });
        };
        let (media_type, body) = &documents[before.min(documents.len() - 1)];
        let validators = Validators { etag: Some("\"1\"".to_owned()), last_modified: None };
        if request.known == Some(&validators) {
            return Ok(Answer::NotModified);
        }
        let media_type = Some(media_type.clone());
        Ok(Answer::Found(Document { address, media_type, validators, body: body.clone() }))
    }
}

pub(super) fn iris(harvest: &Harvest) -> Vec<&str> {
    harvest.imported.entries.iter().map(|entry| entry.description.iri()).collect()
}

pub(super) const CATALOGUE: &str = "https://data.example.org/catalogue";

#[test]
fn a_single_document_is_harvested_with_its_url_as_base() {
    let site = Site::default().turtle(CATALOGUE, "<a> a dcat:Dataset .");

    let harvest = site.harvest(CATALOGUE).unwrap();

    assert_eq!(iris(&harvest), ["https://data.example.org/a"]);
    assert_eq!(harvest.documents, 1);
    assert!(!harvest.body.is_empty());
}

#[test]
fn a_harvest_returns_validators_for_the_next() {
    let agency = AgencyId::of_inception(b"a fictional agency");
    let site = Site::default().turtle(CATALOGUE, "<a> a dcat:Dataset .");
    let validators = site.harvest(CATALOGUE).unwrap().validators;

    let second = harvest(&site, CATALOGUE, &HarvestOptions::default(), Some(&validators), &agency);

    assert!(matches!(second, Ok(Harvested::NotModified)));
}

#[test]
fn a_wrong_media_type_does_not_matter_where_the_content_is_clear() {
    let xml = "<rdf:RDF xmlns:rdf=\"http://www.w3.org/1999/02/22-rdf-syntax-ns#\" \
               xmlns:dcat=\"http://www.w3.org/ns/dcat#\">\
               <dcat:Dataset rdf:about=\"https://example.org/a\"/></rdf:RDF>";
    for media_type in ["text/plain", "text/turtle", "text/html; charset=utf-8"] {
        let site = Site::default().page(CATALOGUE, media_type, xml);
        assert_eq!(iris(&site.harvest(CATALOGUE).unwrap()), ["https://example.org/a"]);
    }
}

/// Returns a site whose page links are written by `next`. Each page has one dataset, and repeats
/// the catalogue `:c` with its publisher.
fn site_with_three_pages(next: fn(u32) -> String) -> Site {
    let page = |number: u32, next: String| {
        format!(
            ":c a dcat:Catalog ; dct:title \"C\" ; dcat:dataset :d{number} ;
                dct:publisher [ foaf:name \"P\" ; foaf:member [ foaf:name \"Q\" ] ] .
             :d{number} a dcat:Dataset ; dct:title \"D\" . {next}"
        )
    };
    Site::default()
        .turtle(CATALOGUE, &page(1, next(2)))
        .turtle(&format!("{CATALOGUE}?page=2"), &page(2, next(3)))
        .turtle(
            &format!("{CATALOGUE}?page=3"),
            &page(3, "<?page=3> a hydra:PagedCollection .".to_owned()),
        )
}

const HYDRA_LINK_STYLES: [fn(u32) -> String; 4] = [
    |page| {
        format!(
            "<> a hydra:PagedCollection ; hydra:totalItems 3 ; hydra:itemsPerPage 1 ;
                hydra:nextPage \"http://hub:8080/catalogue?page={page}\" ."
        )
    },
    |page| {
        format!("<> a hydra:PartialCollectionView ; hydra:next <?page={page}> ; hydra:first <> .")
    },
    |page| format!("<> a hydra:PartialCollection ; hydra:nextPage <?page={page}> ."),
    |page| format!("[] a hydra:PartialCollectionView ; hydra:next \"?page={page}\" ."),
];

#[test]
fn pages_are_followed_in_either_hydra_vocabulary() {
    for link_style in HYDRA_LINK_STYLES {
        let harvest = site_with_three_pages(link_style).harvest(CATALOGUE).unwrap();

        let catalogue_and_datasets =
            ["c", "d1", "d2", "d3"].map(|name| format!("https://example.org/{name}"));
        assert_eq!(iris(&harvest), catalogue_and_datasets);
        assert_eq!(harvest.documents, 3);
    }
}

#[test]
fn a_paged_catalogue_has_no_validators() {
    for link_style in HYDRA_LINK_STYLES {
        let harvest = site_with_three_pages(link_style).harvest(CATALOGUE).unwrap();

        assert_eq!(harvest.validators, Validators::default());
    }
}

#[test]
fn a_publisher_that_every_page_repeats_is_stored_once() {
    let catalogue_triples_on_one_page = 6;
    for link_style in HYDRA_LINK_STYLES {
        let harvest = site_with_three_pages(link_style).harvest(CATALOGUE).unwrap();

        let catalogue = &harvest.imported.entries[0].description;
        assert_eq!(catalogue.triples().count(), catalogue_triples_on_one_page);
    }
}

#[test]
fn page_links_are_not_imported() {
    for link_style in HYDRA_LINK_STYLES {
        let imported = site_with_three_pages(link_style).harvest(CATALOGUE).unwrap().imported;

        for entry in &imported.entries {
            for (_, predicate, _) in entry.description.triples() {
                assert!(!predicate.contains("hydra"), "{predicate}");
            }
        }
        assert!(imported.not_carried.triples > 0);
    }
}

#[test]
fn pages_that_lead_back_are_refused() {
    let site = Site::default()
        .turtle(
            CATALOGUE,
            ":a a dcat:Dataset . <> a hydra:PagedCollection ; hydra:next <?page=2> .",
        )
        .turtle(&page_url(2), ":b a dcat:Dataset . <> hydra:next <?page=1> .")
        .turtle(&page_url(1), ":c a dcat:Dataset . <> hydra:next <?page=2> .");

    let error = site.harvest(CATALOGUE).unwrap_err();

    let expected = format!("the page links form a loop: {} was already read", page_url(2));
    assert_eq!(error.to_string(), expected);
    assert_eq!(site.requested().len(), 3);
}

#[test]
fn the_same_page_under_new_urls_is_a_loop() {
    let first = ":a a dcat:Dataset . <> hydra:next \"?page=1\" .";
    let repeated = format!(":b a dcat:Dataset . <{CATALOGUE}> hydra:next \"?page=2\" .");
    let mut site = Site::default().turtle(CATALOGUE, first);
    for number in 1..5 {
        site = site.turtle(&page_url(number), &repeated);
    }

    let error = site.harvest(CATALOGUE).unwrap_err();

    assert!(matches!(error, HarvestError::Circle { .. }), "{error}");
}

#[test]
fn a_last_page_that_links_to_itself_is_the_end_only_if_all_datasets_came() {
    let two_datasets_with_total = |total: u32| {
        let paging =
            format!("<> a hydra:PagedCollection ; hydra:totalItems {total} ; hydra:next <?page=2>");
        Site::default()
            .turtle(CATALOGUE, &format!(":a a dcat:Dataset . {paging} ."))
            .turtle(&page_url(2), &format!(":b a dcat:Dataset . {paging} ."))
    };

    let complete = two_datasets_with_total(2).harvest(CATALOGUE);
    let incomplete = two_datasets_with_total(3).harvest(CATALOGUE);

    assert_eq!(complete.unwrap().imported.entries.len(), 2);
    assert!(matches!(incomplete, Err(HarvestError::Circle { .. })));
}

#[test]
fn fewer_than_promised_is_an_error() {
    let site = Site::default().turtle(
        CATALOGUE,
        ":a a dcat:Dataset . <> a hydra:PagedCollection ; hydra:totalItems \"5\" .",
    );
    let error = site.harvest(CATALOGUE).unwrap_err();
    assert_eq!(error.to_string(), format!("{CATALOGUE} reports 5 entries but returned 1"));
    assert!(error.may_pass());
}

#[test]
fn a_page_that_is_missing_is_an_error() {
    let site = Site::default().turtle(CATALOGUE, ":a a dcat:Dataset . <> hydra:next <?page=2> .");
    let error = site.harvest(CATALOGUE).unwrap_err();
    assert_eq!(error.to_string(), format!("{CATALOGUE}?page=2 returned HTTP 404"));
    assert!(!error.may_pass());
}

#[test]
fn a_catalogue_that_changes_between_pages_is_read_again() {
    let first_page = ":a a dcat:Dataset . <> hydra:totalItems 1 ; hydra:next <?page=2> .";
    let first_page_later = ":a a dcat:Dataset . <> hydra:totalItems 2 ; hydra:next <?page=2> .";
    let site = Site::default()
        .turtle(CATALOGUE, first_page)
        .turtle(CATALOGUE, first_page_later)
        .turtle(&page_url(2), ":b a dcat:Dataset . <> hydra:totalItems 2 .");

    let harvest = site.harvest(CATALOGUE).unwrap();

    assert_eq!(harvest.documents, 4, "both pages are fetched twice");
}

#[test]
fn pages_whose_totals_never_agree_are_an_error() {
    let site = Site::default()
        .turtle(CATALOGUE, ":a a dcat:Dataset . <> hydra:totalItems 1 ; hydra:next <?page=2> .")
        .turtle(&page_url(2), ":b a dcat:Dataset . <> hydra:totalItems 2 .");

    let error = site.harvest(CATALOGUE).unwrap_err();

    assert!(matches!(error, HarvestError::Changing { .. }), "{error}");
}

// Other forms.

#[test]
fn a_data_json_is_harvested() {
    let body = r#"{"dataset": [{"identifier": "a", "title": "A"}]}"#;
    let site = Site::default().page(CATALOGUE, "application/json", body);

    let harvest = site.harvest(CATALOGUE).unwrap();

    assert_eq!(harvest.imported.format, Form::DcatUs);
    assert_eq!(harvest.imported.entries.len(), 2, "the dataset and the catalogue");
    assert!(iris(&harvest).contains(&CATALOGUE), "the catalogue is known by its address");
}

impl Site {
    /// Serves a feed page with one activity, and with links to the pages with these numbers.
    fn feed_page(self, address: &str, activity: &str, linked_pages: &[u32]) -> Self {
        let link = |page: &u32| {
            format!(
                "<> tree:relation [ a tree:GreaterThanRelation ; tree:node <http://hub/catalogue?page={page}> ] .\n"
            )
        };
        let links: String = linked_pages.iter().map(link).collect();
        let stream = format!("<#feed> a ldes:EventStream ; tree:view <{CATALOGUE}> .\n");
        self.page(address, "application/trig", &[FEED_PREFIXES, &stream, &links, activity].concat())
    }
}

#[test]
fn all_pages_of_a_feed_are_read_although_their_links_form_a_cycle() {
    let create_a = create(":a", "2024-05-01", "a dcat:Dataset ; dct:title \"A\"");
    let create_b = create(":b", "2024-05-01", "a dcat:Dataset ; dct:title \"B\"");
    let create_c = create(":c", "2024-05-01", "a dcat:Dataset ; dct:title \"C\"");
    let delete_a = delete(":a", "2024-05-02");
    // The last argument lists the pages that each one links to.
    let site = Site::default()
        .feed_page(CATALOGUE, &create_a, &[2, 3])
        .feed_page(&page_url(1), &create_c, &[2])
        .feed_page(&page_url(2), &delete_a, &[1, 3])
        .feed_page(&page_url(3), &create_b, &[]);

    let harvest = site.harvest(CATALOGUE).unwrap();

    assert_eq!(iris(&harvest), ["https://example.org/b", "https://example.org/c"]);
    assert_eq!(harvest.documents, 4);
    assert_eq!(harvest.imported.format, Form::Feed);
}

#[test]
fn a_missing_page_of_a_feed_fails_the_harvest() {
    let missing_page = 2;
    let activity = create(":a", "2024-05-01", "a dcat:Dataset ; dct:title \"A\"");
    let site = Site::default().feed_page(CATALOGUE, &activity, &[missing_page]);

    let error = site.harvest(CATALOGUE).unwrap_err();

    assert!(matches!(error, HarvestError::Fetch(_)), "{error}");
}

const CKAN_ROOT: &str = "https://ckan.example.org/";

/// Returns a CKAN site that reports `count` packages and returns `pages` from its search.
fn ckan_site(count: u32, pages: &[&[u32]]) -> Site {
    let package = |id: &u32| format!("{{\"id\": \"p{id}\", \"title\": \"P{id}\"}}");
    let answer =
        |result: &str| format!("{{\"help\": \"\", \"success\": true, \"result\": {result}}}");
    let action = "https://ckan.example.org/api/3/action/";
    let status = answer("{\"site_title\": \"Exempelby\", \"ckan_version\": \"2.11.5\"}");
    let mut site = Site::default()
        .page(CKAN_ROOT, "text/html", "<!DOCTYPE html><html></html>")
        .page(&format!("{action}status_show"), "application/json", &status);
    let mut start = 0;
    for ids in pages {
        let results = ids.iter().map(package).collect::<Vec<_>>().join(",");
        let body = answer(&format!("{{\"count\": {count}, \"results\": [{results}]}}"));
        let query = format!("package_search?q=*:*&rows=1000&start={start}&sort=id+asc");
        site = site.page(&format!("{action}{query}"), "application/json", &body);
        start += ids.len();
        // Each page begins with the last package of the one before.
        start -= usize::from(ids.len() > 1 && start < count as usize);
    }
    site
}

#[test]
fn a_ckan_site_is_read_to_its_end_from_its_root_or_its_api() {
    let package_count = 3;
    let package_ids_by_page: &[&[u32]] = &[&[1, 2], &[2, 3], &[]];
    let expected = ["", "/dataset/p1", "/dataset/p2", "/dataset/p3"]
        .map(|path| format!("https://ckan.example.org{path}"));

    for address in [CKAN_ROOT, "https://ckan.example.org/api/3/action/package_list"] {
        let harvest = ckan_site(package_count, package_ids_by_page).harvest(address).unwrap();

        assert_eq!(iris(&harvest), expected);
        assert_eq!(harvest.imported.format, Form::Ckan);
    }
}

#[test]
fn a_ckan_site_with_fewer_packages_than_it_counts_is_an_error() {
    let package_count = 5;
    let site = ckan_site(package_count, &[&[1, 2], &[]]);

    let error = site.harvest(CKAN_ROOT).unwrap_err();

    assert!(matches!(error, HarvestError::Half { came: 2, total: 5, .. }), "{error}");
}

#[test]
fn a_ckan_site_that_repeats_a_page_is_an_error() {
    let package_count = 4;
    let site = ckan_site(package_count, &[&[1, 2], &[1, 2]]);

    let error = site.harvest(CKAN_ROOT).unwrap_err();

    assert!(error.to_string().contains("its paging does not work"), "{error}");
}

#[test]
fn a_ckan_list_that_shifts_between_pages_is_an_error() {
    let package_count = 4;
    let first_page = &[1, 2];
    // Pages overlap by one package, so the second should begin with package 2.
    for second_page in [&[1, 2, 3], &[3, 4, 5]] {
        let site = ckan_site(package_count, &[first_page, second_page]);

        let error = site.harvest(CKAN_ROOT).unwrap_err();

        assert!(matches!(error, HarvestError::Changing { .. }), "{error}");
    }
}

#[test]
fn a_ckan_site_without_its_second_page_is_an_error() {
    let package_count = 4;
    let site = ckan_site(package_count, &[&[1, 2]]);

    let error = site.harvest(CKAN_ROOT).unwrap_err();

    assert_ne!(error.to_string(), "");
}

#[test]
fn a_web_page_is_reported_as_html() {
    let site = Site::default().page(CATALOGUE, "text/html", "<!DOCTYPE html><html></html>");
    let error = site.harvest(CATALOGUE).unwrap_err();
    assert!(error.to_string().contains("this is an HTML page"), "{error}");
}
