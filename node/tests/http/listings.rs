//! Listed entries: other organisations' catalogues, from the source to every interface.

mod files;
mod harvests;
mod identity;
mod members;
mod pages;

use core::time::Duration;

use dela_protocol::id::EntityId;
use dela_protocol::time::Timestamp;
use serde_json::{Value, json};

use super::combined::{add_specification, field_of_each};
use super::fixture::{Node, node_with_catalogues};
use super::requests::{
    assert_contains_all, expect_json, get_page, request_as_operator, try_put_csv,
};
use super::site::Site;
use super::{Answer, get, send_as_operator};

const SPECIFICATION: &str = "https://spec.example/ledger";
const CC0: &str = "http://creativecommons.org/publicdomain/zero/1.0/";
const PREFIXES: &str = "@prefix dcat: <http://www.w3.org/ns/dcat#> .\n\
    @prefix dct: <http://purl.org/dc/terms/> .\n@prefix foaf: <http://xmlns.com/foaf/0.1/> .\n";

/// The name of the node's own agency.
const OWN_AGENCY: &str = "Sjöviks kommun";
/// An organisation that is no member.
const GRANNBY: &str = "Grannby kommun";

const LEDGER: &str =
    "id;datum;leverantör;belopp\nA1;2025-01-02;Skolmat AB;10\nA2;2025-01-20;Taxi AB;4\n";
const LEDGER_SUM: u64 = 10 + 4;

/// Longer than the interval of a link that is checked daily.
const DAY: Duration = Duration::from_secs(27 * 60 * 60);

/// Returns [`LEDGER`] with the heading `Utbetalt`, where the specification has `belopp`.
fn ledger_with_own_heading() -> String {
    LEDGER.replace("belopp", "Utbetalt")
}

/// Adds to the first amount of a ledger.
fn with_sum_raised_by(ledger: &str, increase: u64) -> String {
    ledger.replace(";10", &format!(";{}", 10 + increase))
}

/// Returns the IRI of the dataset with this key.
fn iri(key: &str) -> String {
    format!("https://{key}.example/reskontra")
}

/// A catalogue with one dataset, "Reskontra {key}". Only the catalogue names the publisher.
#[derive(Clone)]
struct Entry {
    turtle: String,
}

/// Returns a dataset without files. The key gives its IRI.
fn ledger(key: &str, publisher: &str) -> Entry {
    let turtle = format!(
        "<https://{key}.example/katalog> a dcat:Catalog ; dct:title \"Katalog\" ; \
         dct:publisher <https://{key}.example/org> ; dcat:dataset <{iri}> .\n\
         <https://{key}.example/org> foaf:name \"{publisher}\" ; foaf:mbox <mailto:data@{key}.example> .\n\
         <{iri}> a dcat:Dataset ; dct:title \"Reskontra {key}\"@sv",
        iri = iri(key)
    );
    Entry { turtle }
}

impl Entry {
    /// Adds a property, in Turtle, to the dataset.
    fn with_property(self, property: &str) -> Self {
        Self { turtle: format!("{} ; {property}", self.turtle) }
    }

    fn with_file(self, url: &str) -> Self {
        self.with_licensed_file(url, CC0)
    }

    fn with_licensed_file(self, url: &str, licence: &str) -> Self {
        self.with_property(&format!(
            "dcat:distribution [ dcat:downloadURL <{url}> ; dct:license <{licence}> ]"
        ))
    }

    fn with_description(self, text: &str) -> Self {
        self.with_property(&format!("dct:description \"{text}\""))
    }

    fn following_specification(self) -> Self {
        self.with_property(&format!("dct:conformsTo <{SPECIFICATION}>"))
    }
}

fn turtle_of(entries: &[Entry]) -> String {
    let statements = entries.iter().map(|entry| entry.turtle.clone() + " .\n");
    PREFIXES.to_owned() + &statements.collect::<String>()
}

/// A node of [`OWN_AGENCY`], with a specification and a portal that it may list.
struct Lister {
    node: Node,
    site: Site,
    specification: String,
    /// The API path of the source that was added last.
    source: String,
    /// The time of the last round of link checks.
    now: Timestamp,
}

impl Lister {
    async fn new() -> Self {
        let node = node_with_catalogues();
        let specification = add_specification(&node, SPECIFICATION).await;
        let now = Timestamp::parse_rfc3339("2026-01-05T08:00:00Z").unwrap();
        Self { node, site: Site::start(), specification, source: String::new(), now }
    }

    /// Lists the dataset `grannby`, which follows the specification, and copies its [`LEDGER`].
    async fn with_grannbys_ledger() -> Self {
        let mut lister = Self::new().await;
        let file = lister.serve_file("grannby", LEDGER);
        lister.list(&[ledger("grannby", GRANNBY).with_file(&file).following_specification()]).await;
        lister.check_links().await;
        lister
    }

    /// Lists the dataset `grannby`, and attaches it with a mapping for its own heading.
    async fn with_grannbys_ledger_attached() -> Self {
        let mut lister = Self::new().await;
        let file = lister.serve_file("grannby", &ledger_with_own_heading());
        lister.list(&[ledger("grannby", GRANNBY).with_file(&file)]).await;
        lister.check_links().await;
        expect_json(&lister.try_attach("grannby", json!({"Utbetalt": "belopp"})).await);
        lister
    }

    /// Serves the file of the dataset with this key, and returns its URL.
    fn serve_file(&self, key: &str, content: &str) -> String {
        let path = format!("/{key}.csv");
        self.site.serve(&path, "text/csv", content);
        self.site.address(&path)
    }

    /// Makes the file of the dataset with this key respond with this status and no body.
    fn serve_file_error(&self, key: &str, status: u16) {
        let response =
            format!("HTTP/1.1 {status} No\r\nContent-Length: 0\r\nConnection: close\r\n\r\n");
        self.site.raw(&format!("/{key}.csv"), response, false);
    }

    /// Serves the portal's catalogue, and returns its URL.
    fn serve_portal(&self, entries: &[Entry]) -> String {
        self.serve_portal_text(&turtle_of(entries))
    }

    fn serve_portal_text(&self, turtle: &str) -> String {
        self.site.serve("/portal.ttl", "text/turtle", turtle);
        self.site.address("/portal.ttl")
    }

    async fn try_send(&self, method: &str, path: &str, body: Value) -> Answer {
        let path = format!("/api/v1/{path}");
        send_as_operator(&self.node, method, &path, "application/json", &body.to_string()).await
    }

    async fn post_json(&self, path: &str, body: Value) -> Value {
        expect_json(&self.try_send("POST", path, body).await)
    }

    /// Sends a request without a body that must succeed, and returns its JSON.
    async fn request(&self, method: &str, path: &str) -> Value {
        expect_json(&request_as_operator(&self.node, method, &format!("/api/v1/{path}")).await)
    }

    async fn get_json(&self, path: &str) -> Value {
        self.request("GET", path).await
    }

    /// Adds a source with these settings, and harvests it.
    async fn add_source(&mut self, settings: Value) {
        let added = self.try_send("POST", "sources", settings).await;
        assert_eq!(added.status, 201, "{}", added.text());
        self.source = format!("sources/{}", added.json::<Value>()["id"].as_str().unwrap());
        self.harvest().await;
    }

    /// Serves the entries at the portal, and harvests it as a listed source.
    async fn list(&mut self, entries: &[Entry]) {
        self.add_source(json!({"address": self.serve_portal(entries), "listed": true})).await;
    }

    async fn harvest(&self) -> Value {
        let report = self.request("POST", &format!("{}/run", self.source)).await;
        assert!(report["run"]["error"].is_null(), "{report}");
        report
    }

    /// Changes the source's settings, and harvests it.
    async fn harvest_with_settings(&self, change: Value) {
        expect_json(&self.try_send("PATCH", &self.source, change).await);
        self.harvest().await;
    }

    async fn source_status(&self) -> Value {
        self.get_json(&self.source).await
    }

    /// Checks the links that are due, a day after the last time.
    async fn check_links(&mut self) {
        self.now = self.now.after(DAY);
        while self.node.link_reader.step(self.now).await.is_none() {}
    }

    /// Checks every link, even one that would not be due.
    async fn fetch_all_links(&mut self) {
        self.post_json("links/fetch", json!({})).await;
        self.check_links().await;
    }

    async fn exclude(&self, organisation: &str) -> Value {
        self.post_json("organisations/exclusions", json!({"organisation": organisation})).await
    }

    /// Attaches a dataset to the specification, with a mapping from its headings.
    async fn try_attach(&self, key: &str, columns: Value) -> Answer {
        let dataset = self.dataset_id(key).to_string();
        let new = json!({"dataset": dataset, "specification": SPECIFICATION, "columns": columns});
        self.try_send("POST", "attachments", new).await
    }

    async fn detach(&self, key: &str) {
        let dataset = self.dataset_id(key);
        let path = format!("attachments/{dataset}?specification={}", self.specification);
        self.request("DELETE", &path).await;
    }

    /// Publishes a dataset as the other member of the fixture.
    fn member_publishes(&self, entry: Entry) {
        self.node.world().other_publishes(&turtle_of(&[entry]));
    }

    /// Returns the id of the lister's record of a dataset.
    fn dataset_id(&self, key: &str) -> EntityId {
        EntityId::of(&self.node.own, &iri(key))
    }

    /// Returns the id of the other member's record of a dataset.
    fn members_dataset_id(&self, key: &str) -> EntityId {
        EntityId::of(&self.node.other, &iri(key))
    }

    async fn dataset(&self, key: &str) -> Value {
        self.get_json(&format!("datasets/{}", self.dataset_id(key))).await
    }

    async fn search(&self, query: &str) -> Vec<Value> {
        self.get_json(&format!("datasets?{query}")).await["datasets"].as_array().unwrap().clone()
    }

    /// Returns one field of each hit of a search, sorted.
    async fn search_for_field(&self, query: &str, field: &str) -> Vec<String> {
        let mut values = field_of_each(&json!(self.search(query).await), field);
        values.sort();
        values
    }

    /// Returns the sorted IRIs of the ledgers that a search finds.
    async fn ledger_iris(&self) -> Vec<String> {
        self.search_for_field("q=reskontra", "iri").await
    }

    async fn listed_organisations(&self) -> Vec<String> {
        field_of_each(&self.get_json("organisations").await["organisations"], "name")
    }

    async fn query_sums(&self) -> Value {
        let query = "source_publisher__groupby&belopp__sum&_complete=true";
        self.get_json(&format!("specifications/{}/rows?{query}", self.specification)).await
    }

    /// Returns an object with each publisher's sum in the specification's combined table.
    async fn sums_by_publisher(&self) -> Value {
        let answer = self.query_sums().await;
        let sums = answer["rows"].as_array().unwrap().iter().map(|row| {
            let sum: u64 = row["belopp__sum"].to_string().trim_matches('"').parse().unwrap();
            (row["source_publisher"].as_str().unwrap(), sum)
        });
        sums.collect()
    }

    /// Returns each publisher's sum, without the names.
    async fn sums(&self) -> Vec<Value> {
        self.sums_by_publisher().await.as_object().unwrap().values().cloned().collect()
    }

    async fn sums_have_warning(&self, code: &str) -> bool {
        let answer = self.query_sums().await;
        let codes = answer.get("warnings").map_or_default(|all| field_of_each(all, "code"));
        codes.iter().any(|found| found == code)
    }

    async fn problems_of_kind(&self, kind: &str) -> Vec<Value> {
        let mut problems =
            self.get_json("problems?language=en").await["problems"].as_array().unwrap().clone();
        problems.retain(|problem| problem["kind"] == kind);
        problems
    }

    fn publication_count(&self) -> u64 {
        self.node.world().commands
    }
}

#[tokio::test]
async fn a_listed_dataset_belongs_to_its_publisher_in_every_interface() {
    let lister = Lister::with_grannbys_ledger().await;
    let own_id = lister.node.own;

    let dataset = lister.dataset("grannby").await;
    let search_hit = lister.search("q=reskontra").await.remove(0);
    for entry in [&dataset, &search_hit] {
        assert_eq!(entry["publisher"], json!([GRANNBY]));
        assert_eq!(entry["listed_by"], OWN_AGENCY);
    }
    assert_contains_all(&dataset.to_string(), &["data@grannby.example"]);

    assert_eq!(lister.search(&format!("q=reskontra&agency={own_id}")).await.len(), 0);
    assert_eq!(lister.search(&format!("listed_by={own_id}")).await.len(), 1);
    assert_eq!(lister.search("publisher=Grannby+kommun").await.len(), 1);
    assert_eq!(lister.sums_by_publisher().await, json!({GRANNBY: LEDGER_SUM}));

    let csv = get_page(&lister.node, "/api/v1/datasets.csv?q=reskontra").await;
    assert_contains_all(&csv, &[&format!(",{GRANNBY},")]);
    assert!(csv.trim_end().ends_with(&format!(",{OWN_AGENCY}")), "{csv}");

    let feed = get_page(&lister.node, "/feeds/search.atom?q=reskontra").await;
    assert_contains_all(&feed, &[&format!("<name>{GRANNBY}</name>")]);
}

impl Lister {
    async fn ckan_action(&self, query: &str) -> Value {
        expect_json(&get(&self.node, &format!("/api/3/action/{query}")).await)["result"].take()
    }
}

#[tokio::test]
async fn a_listed_publisher_is_an_organisation_in_the_ckan_api() {
    let lister = Lister::with_grannbys_ledger().await;

    let package =
        lister.ckan_action(&format!("package_show?id={}", lister.dataset_id("grannby"))).await;
    assert_eq!(package["organization"]["title"], GRANNBY);
    let name = package["organization"]["name"].as_str().unwrap();

    let all_names = lister.ckan_action("organization_list").await;
    assert!(all_names.as_array().unwrap().contains(&json!(name)));

    let organisation = lister.ckan_action(&format!("organization_show?id={name}")).await;
    assert_eq!(organisation["package_count"], 1);

    let search = format!("package_search?fq=organization:{name}&facet.field=organization");
    let found = lister.ckan_action(&search).await;
    assert_eq!(found["count"], 1);
    assert_eq!(found["facets"]["organization"], json!({name: 1}));
}

impl Lister {
    /// Returns the agency's own exported catalogues, its quality report and its dataset count.
    async fn own_exports_and_figures(&self) -> Vec<String> {
        let own = self.node.own;
        let mut texts = Vec::new();
        for path in ["/datasets/dcat", "/data.json", &format!("/api/v1/quality?agency={own}")] {
            texts.push(get(&self.node, path).await.text());
        }
        texts.push(self.get_json(&format!("agencies/{own}")).await["datasets"].to_string());
        texts
    }
}

#[tokio::test]
async fn listing_a_catalogue_leaves_the_listers_own_exports_and_figures_unchanged() {
    let mut lister = Lister::new().await;
    let entries = [ledger("grannby", GRANNBY)];
    let before = lister.own_exports_and_figures().await;

    lister.list(&entries).await;
    assert_eq!(lister.own_exports_and_figures().await, before);

    // A second harvest signs nothing if only a comment in the file has changed.
    let publications_before = lister.publication_count();
    lister.serve_portal_text(&(turtle_of(&entries) + "# Exported again\n"));
    lister.harvest().await;
    assert_eq!(lister.publication_count(), publications_before);
}

#[tokio::test]
async fn a_source_is_the_agencys_own_until_somebody_marks_it_as_listed() {
    let mut lister = Lister::new().await;
    let address = lister.serve_portal(&[ledger("grannby", GRANNBY)]);
    let other_publishers = json!([{"name": GRANNBY, "datasets": 1}]);

    let preview = lister.request("POST", &format!("source-previews?address={address}")).await;
    assert_eq!(preview["other_publishers"], other_publishers);
    lister.add_source(json!({"address": address})).await;
    assert_eq!(lister.source_status().await["other_publishers"], other_publishers);

    lister.harvest_with_settings(json!({"listed": null})).await;
    assert_eq!(lister.dataset("grannby").await["listed_by"], Value::Null);

    lister.harvest_with_settings(json!({"listed": true})).await;
    assert_eq!(lister.dataset("grannby").await["listed_by"], OWN_AGENCY);

    lister.harvest_with_settings(json!({"listed": false})).await;
    assert_eq!(lister.dataset("grannby").await["listed_by"], Value::Null);
    assert_eq!(lister.source_status().await["other_publishers"], Value::Null);

    let misspelt = lister.try_send("PATCH", &lister.source, json!({"listd": true})).await;
    assert_contains_all(&misspelt.text(), &["unknown field `listd`"]);
}

#[tokio::test]
async fn a_lister_chooses_which_of_a_portals_publishers_are_listed() {
    let mut lister = Lister::new().await;
    let portal =
        [ledger("aby", "Aby kommun"), ledger("beby", "Beby kommun"), ledger("sjovik", OWN_AGENCY)];

    lister.list(&portal).await;
    assert_eq!(lister.listed_organisations().await, ["Aby kommun", "Beby kommun"]);
    assert_eq!(lister.source_status().await["listing"]["of_members"], 1, "its own is not listed");

    let exclusion = lister.exclude("aby kommun").await;
    assert_eq!(exclusion["withdrawn"], 1);
    lister.harvest().await;
    assert_eq!(lister.listed_organisations().await, ["Beby kommun"]);

    let selection = json!({"excluded_publishers": [], "publishers": ["Aby kommun", "Ceby kommun"]});
    lister.harvest_with_settings(selection).await;
    assert_eq!(lister.listed_organisations().await, ["Aby kommun"]);
    assert_eq!(lister.source_status().await["listing"]["unmatched"], json!(["Ceby kommun"]));

    lister.request("DELETE", &lister.source).await;
    assert!(lister.listed_organisations().await.is_empty());
    assert!(lister.ledger_iris().await.is_empty());
}

#[tokio::test]
async fn an_excluded_organisation_does_not_return_through_another_source() {
    let mut lister = Lister::new().await;
    lister.list(&[ledger("aby", "Aby kommun")]).await;
    lister.site.serve("/other.ttl", "text/turtle", turtle_of(&[ledger("beby", "Beby kommun")]));
    lister.add_source(json!({"address": lister.site.address("/other.ttl"), "listed": true})).await;

    lister.exclude("Aby kommun").await;
    lister.harvest().await;
    let other_sources_counts = lister.source_status().await["listing"].take();
    assert_eq!(other_sources_counts["datasets"], 1);
    assert!(!other_sources_counts.to_string().contains("Aby"), "{other_sources_counts}");

    let with_excluded = [ledger("beby", "Beby kommun"), ledger("ny", "Aby kommun")];
    lister.site.serve("/other.ttl", "text/turtle", turtle_of(&with_excluded));
    lister.harvest().await;
    assert_eq!(lister.listed_organisations().await, ["Beby kommun"]);
}

impl Lister {
    /// Returns a dataset that follows the specification, and serves a [`LEDGER`] with its own ids.
    fn ledger_with_own_file(&self, key: &str, publisher: &str) -> Entry {
        let file = self.serve_file(key, &LEDGER.replace("\nA", &format!("\n{key}")));
        ledger(key, publisher).with_file(&file).following_specification()
    }

    async fn try_set_alias(&self, name: &str, same_as: Value) -> Answer {
        self.try_send("POST", "organisations/aliases", json!({"name": name, "same_as": same_as}))
            .await
    }
}

#[tokio::test]
async fn publishers_are_merged_only_by_an_alias_and_not_by_a_shared_department_name() {
    let mut lister = Lister::new().await;
    let department = "dct:publisher [ foaf:name \"Ekonomikontoret\" ]";
    let portal = [
        lister.ledger_with_own_file("aby", "Aby kommun").with_property(department),
        lister.ledger_with_own_file("beby", "Beby kommun").with_property(department),
        lister.ledger_with_own_file("hamn", "Provhamnen"),
        lister.ledger_with_own_file("port", "Port of Prov"),
    ];
    lister.list(&portal).await;
    lister.check_links().await;
    let all_apart = json!({
        "Ekonomikontoret (Aby kommun)": LEDGER_SUM,
        "Ekonomikontoret (Beby kommun)": LEDGER_SUM,
        "Port of Prov": LEDGER_SUM,
        "Provhamnen": LEDGER_SUM,
    });
    assert_eq!(lister.sums_by_publisher().await, all_apart);

    expect_json(&lister.try_set_alias("Port of Prov", json!("Provhamnen")).await);
    let merged = json!({
        "Ekonomikontoret (Aby kommun)": LEDGER_SUM,
        "Ekonomikontoret (Beby kommun)": LEDGER_SUM,
        "Provhamnen": 2 * LEDGER_SUM,
    });
    assert_eq!(lister.sums_by_publisher().await, merged);

    expect_json(&lister.try_set_alias("Port of Prov", Value::Null).await);
    assert_eq!(lister.sums_by_publisher().await, all_apart);

    let misspelt = lister.try_set_alias("Provhamnan", json!("X")).await;
    assert_contains_all(&misspelt.text(), &["did you mean"]);
}

fn figures_in_section<'a>(report: &'a Value, name: &str) -> &'a Value {
    let mut sections = report["sections"].as_array().unwrap().iter();
    &sections.find(|section| section["name"] == name).unwrap()["figures"]
}

#[tokio::test]
async fn a_listed_organisation_does_not_count_as_a_participant_in_a_campaign_or_the_report() {
    let lister = Lister::with_grannbys_ledger().await;
    let new = json!({"specification": SPECIFICATION, "title": "Reskontra", "deadline": "2099-03"});
    let campaign = lister.post_json("campaigns", new).await;

    let progress =
        lister.get_json(&format!("campaigns/{}", campaign["id"].as_str().unwrap())).await;
    assert_eq!(field_of_each(&progress["listed"], "name"), [GRANNBY]);
    assert_eq!(progress["joined"], json!([]));
    let missing = field_of_each(&progress["missing"], "name");
    assert!(missing.contains(&OWN_AGENCY.to_owned()), "{progress}");

    let report = lister.get_json("report").await;
    assert_eq!(field_of_each(figures_in_section(&report, "invite"), "label"), [GRANNBY]);
    assert_eq!(figures_in_section(&report, "listed")[0]["value"], 1);
    assert_eq!(figures_in_section(&report, "participants")[0]["value"], 0);
}

#[tokio::test]
async fn a_listed_dataset_cannot_be_edited_or_get_an_upload() {
    let lister = Lister::with_grannbys_ledger().await;
    let id = lister.dataset_id("grannby");
    let new_title = json!({"title": [{"text": "Min"}]});

    let edit = lister.try_send("PATCH", &format!("datasets/{id}"), new_title).await;
    let upload = try_put_csv(&lister.node, &id, "name=a.csv", LEDGER).await;

    assert!(edit.status.is_client_error(), "{}", edit.text());
    assert!(upload.status.is_client_error(), "{}", upload.text());
}
