//! Test fixture: a two-node federation for the browser to visit.

use std::fs;

use dela_testnet::sample::joined::{BATHING_PLACES, LEDGER};
use dela_testnet::sample::{self, SampleFile};
use dela_testnet::up;

use super::driver::Browser;
use crate::nodes::{Node, start_open_federation};

/// Two nodes that both have the publisher's catalogue.
pub(crate) struct Site {
    pub(crate) publisher: Node,
    pub(crate) peer: Node,
    /// The id of the dataset that has a shared file.
    shared: Option<String>,
}

/// The paths of the samples' combined tables.
pub(crate) struct CombinedTables {
    pub(crate) bathing_places: String,
    pub(crate) ledger: String,
}

impl Site {
    /// Starts the nodes with the catalogue of a sample agency, a file and some notes.
    pub(crate) fn with_samples() -> Self {
        let mut site = Self::with_sample_catalogue();
        let client = &site.publisher.client;
        let file = &sample::agencies(1)[0].files[0];
        // An earlier edition without the last row gives the page of changes something to list.
        let end = file.bytes.trim_ascii_end().iter().rposition(|byte| *byte == b'\n').unwrap();
        up::share(client, &SampleFile { bytes: &file.bytes[..=end], ..*file }).unwrap();
        up::share(client, file).unwrap();
        site.shared = Some(site.bathing_samples());
        site.write_sample_notes();
        site
    }

    /// Starts the nodes with the catalogue of a sample agency, and all its files.
    pub(crate) fn with_all_sample_files() -> Self {
        let site = Self::with_sample_catalogue();
        for file in sample::agencies(1)[0].files {
            up::share(&site.publisher.client, file).unwrap();
        }
        // The last file's edition replicates like any other record.
        site.publisher.wait_until_all_agree();
        site
    }

    pub(crate) fn with_sample_catalogue() -> Self {
        Self::with_catalogue(sample::agencies(1)[0].catalogue.unwrap())
    }

    /// Starts the nodes with a Turtle catalogue. `https://node.example` is replaced with the
    /// publisher's URL, because a test has no other server that a link could lead to.
    pub(crate) fn with_catalogue(turtle: &str) -> Self {
        let [publisher, peer] = start_open_federation();
        let turtle = turtle.replace("https://node.example", &publisher.url);
        let imported = up::import(&publisher.client, &turtle).unwrap();
        publisher.wait_until_all_agree_on_datasets(imported.datasets);
        Self { publisher, peer, shared: None }
    }

    /// Publishes the sample specifications and the datasets that follow them.
    pub(crate) fn publish_combined_tables(&self) -> CombinedTables {
        let [bathing_places, ledger] = [BATHING_PLACES, LEDGER].map(|specification| {
            let id = up::add_specification(&self.publisher.member(), &specification).unwrap();
            format!("/specification/{id}")
        });
        let added = up::publish_specifications(&self.publisher.cluster(), &[0, 1]).unwrap();
        self.publisher.wait_until_all_agree_on_datasets(added);
        CombinedTables { bathing_places, ledger }
    }

    pub(crate) fn write_sample_notes(&self) {
        up::write_notes(&self.publisher.cluster(), &[0, 1]).unwrap();
    }

    pub(crate) fn confirm_sample_schemas(&self) {
        up::confirm_schemas(&self.publisher.cluster(), &[0]).unwrap();
    }

    /// Adds a file to the dataset of bathing samples, and returns the dataset's path.
    pub(crate) fn share_file(&self, name: &'static str, content: impl Into<String>) -> String {
        let bytes = content.into().leak().as_bytes();
        let file = SampleFile { name, bytes, ..sample::agencies(1)[0].files[0] };
        up::share(&self.publisher.client, &file).unwrap();
        format!("/dataset/{}", self.bathing_samples())
    }

    /// Returns the id of the first hit for some words.
    pub(crate) fn first_hit_for(&self, words: &str) -> String {
        self.publisher.search(words).datasets[0].id.to_string()
    }

    pub(crate) fn any_dataset(&self) -> String {
        self.first_hit_for("")
    }

    pub(crate) fn dataset_with_iri(&self, iri: &str) -> String {
        self.publisher.client.datasets_with_iri(iri).unwrap().value.datasets[0].id.to_string()
    }

    /// Returns the id of the dataset with the first sample file.
    pub(crate) fn bathing_samples(&self) -> String {
        let iri = sample::agencies(1)[0].files[0].dataset;
        self.publisher.client.dataset(iri).unwrap().value.summary.id.to_string()
    }

    /// Returns the paths of the public pages.
    pub(crate) fn public_pages(&self) -> Vec<String> {
        let dataset = self.any_dataset();
        let agency = self.publisher.agency_id();
        let shared = self.shared.iter().flat_map(|id| {
            [
                format!("/dataset/{id}"),
                format!("/dataset/{id}/table?_sort=Badplats&Badplats=Klippan"),
                format!("/dataset/{id}/changes"),
            ]
        });

        let pages = vec![
            "/".to_owned(),
            "/about".to_owned(),
            "/api".to_owned(),
            "/api?operation=make_edition_current".to_owned(),
            "/api?type=Job".to_owned(),
            "/accessibility".to_owned(),
            "/privacy".to_owned(),
            "/search?q=data".to_owned(),
            "/search?q=finnsinte".to_owned(),
            format!("/dataset/{dataset}"),
            "/agencies".to_owned(),
            "/organisations".to_owned(),
            format!("/agency/{agency}"),
            "/federation".to_owned(),
            "/federation/council".to_owned(),
            "/insight".to_owned(),
            format!("/insight?agency={agency}"),
            "/guide".to_owned(),
            "/insight/uses".to_owned(),
            "/insight/sought".to_owned(),
            "/report".to_owned(),
            "/report/open".to_owned(),
            "/notes".to_owned(),
            "/ask".to_owned(),
            "/quality".to_owned(),
            "/sources".to_owned(),
            "/share".to_owned(),
            "/finns-inte".to_owned(),
            "/search?sort=best".to_owned(),
        ];

        let notes = self.publisher.client.notes(&[("limit", "1")]).unwrap().value.notes;
        let notes = notes.into_iter().map(|one| format!("/note/{}", one.id));
        pages.into_iter().chain(shared).chain(notes).collect()
    }
}

/// The paths of the signed-in pages.
const TASKS: [&str; 25] = [
    "/share",
    "/share/jobs",
    "/share/campaigns",
    "/share/notices",
    "/share/setup",
    "/share/federation/invite",
    "/share/dataset",
    "/share/dataset/new",
    "/share/import",
    "/share/sources",
    "/share/datasets",
    "/share/federation",
    "/share/links",
    "/share/organisations",
    "/share/health",
    "/share/went-back",
    "/share/trash",
    "/share/suggestions",
    "/share/specifications",
    "/share/specifications/draft",
    "/share/replicas",
    "/share/replicas/copies",
    "/share/access",
    "/share/notes",
    "/share/note",
];

/// Signs in, and returns the paths of the signed-in pages. It starts some tasks, so that their
/// intermediate pages are included.
pub(crate) fn sign_in_and_prepare_staff_pages(browser: &Browser, site: &Site) -> Vec<String> {
    browser.sign_in(&site.publisher);
    let mut paths: Vec<String> = TASKS.map(str::to_owned).into();
    paths.push(format!("/share/withdraw?id={}", site.any_dataset()));

    // Only the agency's own notes can be edited.
    let notes = site
        .publisher
        .client
        .notes(&[("agency", &site.publisher.agency_id())])
        .unwrap()
        .value
        .notes;
    paths.push(format!("/share/note/edit?id={}", notes[0].id));
    paths.push(format!("/share/files?dataset={}", site.any_dataset()));

    browser.open(&site.publisher, "/share/dataset?lang=sv");
    super::journey::fill_in_dataset_form(browser, site);
    browser.follow(".dataset-form .buttons button");
    paths.push(path_of(browser, site, "/share/dataset/preview"));

    let file = site.publisher.work_folder.join("badplatser.xlsx");
    fs::write(&file, include_bytes!("../../../node/tables/tests/fixtures/badplatser.xlsx"))
        .unwrap();
    browser.open(&site.publisher, "/share?lang=sv");
    browser.choose_file(&file);
    let review = path_of(browser, site, "/share/files/review");
    paths.extend(
        ["layout", "redaction", "column-0", "chart"].map(|it| format!("{review}&view={it}")),
    );

    browser.visit(&format!(
        "{}/share/files?lang=sv&dataset={}",
        site.publisher.url,
        site.any_dataset()
    ));
    browser.choose_file(&file);
    paths.push(format!("/share/files/review?dataset={}", site.any_dataset()));

    let file = site.publisher.work_folder.join("katalog.ttl");
    fs::write(&file, sample::agencies(2)[1].catalogue.unwrap()).unwrap();
    browser.open(&site.publisher, "/share/import?lang=sv");
    browser.type_into("input[type=file]", file.to_str().unwrap());
    browser.follow("form[action^='/share/import/file'] button[type=submit]");
    paths.push(path_of(browser, site, "/share/import/difference"));
    paths
}

/// Returns the path of the current page, without its language parameter.
fn path_of(browser: &Browser, site: &Site, expected: &str) -> String {
    let address = browser.address();
    let path = address.strip_prefix(&site.publisher.url).unwrap();
    assert!(path.starts_with(expected), "{path}: {}", browser.text("main"));
    let (path, query) = path.split_once('?').unwrap_or((path, ""));
    let query: Vec<&str> = query.split('&').filter(|part| !part.starts_with("lang=")).collect();
    if query.join("").is_empty() { path.to_owned() } else { format!("{path}?{}", query.join("&")) }
}
