//! Test fixture: a two-node federation for the browser to visit.

use std::fs;
use std::path::Path;

use dela_cli::SearchQuery;
use dela_testnet::cluster::{Cluster, Member};
use dela_testnet::sample::joined::{BATHING_PLACES, LEDGER};
use dela_testnet::sample::{self, SampleFile};
use dela_testnet::up;

use super::driver::Browser;

/// Two nodes that both have the first one's catalogue.
pub(crate) struct Site {
    pub(crate) cluster: Cluster,
    /// The id of the dataset that has a shared file.
    shared: Option<String>,
}

impl Site {
    /// Starts the nodes with the catalogue of a sample agency, and a file.
    pub(crate) fn start() -> Self {
        let agency = &sample::agencies(1)[0];
        let mut site = Self::with_catalogue(agency.catalogue.unwrap());
        let client = &site.cluster.members[0].client;
        let file = &agency.files[0];
        // An earlier edition without the last row gives the page of changes something to list.
        let end = file.bytes.trim_ascii_end().iter().rposition(|byte| *byte == b'\n').unwrap();
        up::share(client, &SampleFile { bytes: &file.bytes[..=end], ..*file }).unwrap();
        up::share(client, file).unwrap();
        site.shared = Some(site.bathing_samples());
        up::write_notes(&site.cluster, &[0, 1]).unwrap();
        site
    }

    /// Starts the nodes with the catalogue of a sample agency, and all its files.
    pub(crate) fn with_files() -> Self {
        let agency = &sample::agencies(1)[0];
        let mut site = Self::with_catalogue(agency.catalogue.unwrap());
        for file in agency.files {
            up::share(&site.cluster.members[0].client, file).unwrap();
        }
        // The last file's edition replicates like any other record.
        site.cluster.wait_for_agreement(0).unwrap();
        site
    }

    /// Publishes the sample specifications and the datasets that follow them, and returns the paths
    /// of the combined bathing places and ledger.
    pub(crate) fn combine(&mut self) -> [String; 2] {
        let author = &self.cluster.members[0];
        let paths = [BATHING_PLACES, LEDGER].map(|specification| {
            format!("/specification/{}", up::add_specification(author, &specification).unwrap())
        });
        let added = up::publish_specifications(&self.cluster, &[0, 1]).unwrap();
        self.cluster.wait_for_agreement(added).unwrap();
        paths
    }

    /// Starts the nodes with a Turtle catalogue. `https://node.example` is replaced with the first
    /// node's URL, because a test has no other server that a link could lead to.
    pub(crate) fn with_catalogue(turtle: &str) -> Self {
        let program = Path::new(env!("CARGO_BIN_EXE_dela-testnet"));
        let mut cluster = Cluster::start(program, sample::agencies(2), None).unwrap();
        let turtle = turtle.replace("https://node.example", &cluster.members[0].http);
        let imported = up::import(&cluster.members[0].client, &turtle).unwrap();
        cluster.wait_for_agreement(imported.datasets).unwrap();
        Self::of(cluster)
    }

    pub(crate) const fn of(cluster: Cluster) -> Self {
        Self { cluster, shared: None }
    }

    /// Returns the URL of the first node.
    pub(crate) fn first(&self) -> &str {
        &self.cluster.members[0].http
    }

    /// Returns the URL of the second node.
    pub(crate) fn second(&self) -> &str {
        &self.cluster.members[1].http
    }

    /// Returns the id of the first hit for some words.
    pub(crate) fn id_of(&self, words: &str) -> String {
        let query = SearchQuery { words: words.to_owned(), ..SearchQuery::default() };
        let found = self.cluster.members[0].client.search(&query).unwrap().value;
        found.datasets[0].id.to_string()
    }

    /// Returns the id of the dataset with the first sample file.
    pub(crate) fn bathing_samples(&self) -> String {
        let iri = sample::agencies(1)[0].files[0].dataset;
        self.cluster.members[0].client.dataset(iri).unwrap().value.summary.id.to_string()
    }

    /// Returns the id of the agency that has datasets.
    pub(crate) fn agency(&self) -> String {
        let query = SearchQuery::default();
        let found = self.cluster.members[0].client.search(&query).unwrap().value;
        found.datasets[0].agency.to_string()
    }

    /// Returns the paths of the public pages.
    pub(crate) fn open_pages(&self) -> Vec<String> {
        let dataset = self.id_of("");
        let agency = self.agency();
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

        let notes = self.cluster.members[0].client.notes(&[("limit", "1")]).unwrap().value.notes;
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
pub(crate) fn closed_pages(browser: &Browser, site: &Site) -> Vec<String> {
    sign_in(browser, site);
    let mut paths: Vec<String> = TASKS.map(str::to_owned).into();
    paths.push(format!("/share/withdraw?id={}", site.id_of("")));

    // Only the agency's own notes can be edited.
    let notes =
        site.cluster.members[0].client.notes(&[("agency", &site.agency())]).unwrap().value.notes;
    paths.push(format!("/share/note/edit?id={}", notes[0].id));
    paths.push(format!("/share/files?dataset={}", site.id_of("")));

    browser.go(&format!("{}/share/dataset?lang=sv", site.first()));
    super::journey::fill_in(browser, site);
    browser.follow(".dataset-form .buttons button");
    paths.push(path_of(browser, site, "/share/dataset/preview"));

    let file = site.cluster.folder().join("badplatser.xlsx");
    fs::write(&file, include_bytes!("../../../node/tables/tests/fixtures/badplatser.xlsx"))
        .unwrap();
    browser.go(&format!("{}/share?lang=sv", site.first()));
    browser.choose_file(&file);
    let review = path_of(browser, site, "/share/files/review");
    paths.extend(
        ["layout", "redaction", "column-0", "chart"].map(|it| format!("{review}&view={it}")),
    );

    browser.go(&format!("{}/share/files?lang=sv&dataset={}", site.first(), site.id_of("")));
    browser.choose_file(&file);
    paths.push(format!("/share/files/review?dataset={}", site.id_of("")));

    let file = site.cluster.folder().join("katalog.ttl");
    fs::write(&file, sample::agencies(2)[1].catalogue.unwrap()).unwrap();
    browser.go(&format!("{}/share/import?lang=sv", site.first()));
    browser.type_into("input[type=file]", file.to_str().unwrap());
    browser.follow("form[action^='/share/import/file'] button[type=submit]");
    paths.push(path_of(browser, site, "/share/import/difference"));
    paths
}

/// Returns the path of the current page, without its language parameter.
fn path_of(browser: &Browser, site: &Site, expected: &str) -> String {
    let address = browser.address();
    let path = address.strip_prefix(site.first()).unwrap();
    assert!(path.starts_with(expected), "{path}: {}", browser.text("main"));
    let (path, query) = path.split_once('?').unwrap_or((path, ""));
    let query: Vec<&str> = query.split('&').filter(|part| !part.starts_with("lang=")).collect();
    if query.join("").is_empty() { path.to_owned() } else { format!("{path}?{}", query.join("&")) }
}

/// Signs in at the first node.
pub(crate) fn sign_in(browser: &Browser, site: &Site) {
    sign_in_at(browser, &site.cluster.members[0]);
}

/// Signs in at a node, unless the browser is signed in there already.
pub(crate) fn sign_in_at(browser: &Browser, node: &Member) {
    let token = fs::read_to_string(node.data.join("token")).unwrap();
    browser.go(&format!("{}/share?lang=sv", node.http));
    if !browser.has("input[type=password]") {
        return;
    }
    browser.type_into("input[type=password]", token.trim());
    browser.follow("main form button[type=submit]");
    assert!(!browser.has("input[type=password]"), "{}", browser.text("main"));
}
