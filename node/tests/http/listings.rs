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
use super::requests::expect_json;
use super::site::Site;
use super::{Answer, get, send_as_operator};

const JSON: &str = "application/json";
const SPECIFICATION: &str = "https://spec.example/ledger";
const FOLLOWS: &str = "; dct:conformsTo <https://spec.example/ledger>";
const CC0: &str = "http://creativecommons.org/publicdomain/zero/1.0/";
const LEDGER: &str =
    "id;datum;leverantör;belopp\nA1;2025-01-02;Skolmat AB;10\nA2;2025-01-20;Taxi AB;4\n";
const PREFIXES: &str = "@prefix dcat: <http://www.w3.org/ns/dcat#> .\n\
    @prefix dct: <http://purl.org/dc/terms/> .\n@prefix foaf: <http://xmlns.com/foaf/0.1/> .\n";

/// Longer than the interval of a link that is checked daily.
const DAY: Duration = Duration::from_secs(27 * 60 * 60);

fn iri(key: &str) -> String {
    format!("https://{key}.example/reskontra")
}

/// Returns a catalogue with one dataset. Only the catalogue names the publisher.
fn catalogue(key: &str, owner: &str, more: &str) -> String {
    format!(
        "<https://{key}.example/katalog> a dcat:Catalog ; dct:title \"Katalog\" ; \
         dct:publisher <https://{key}.example/org> ; dcat:dataset <{iri}> .\n\
         <https://{key}.example/org> foaf:name \"{owner}\" ; foaf:mbox <mailto:data@{key}.example> .\n\
         <{iri}> a dcat:Dataset ; dct:title \"Reskontra {key}\"@sv {more} .\n",
        iri = iri(key)
    )
}

/// A node of Sjöviks kommun, with a specification and a portal that it may list.
struct Lister {
    node: Node,
    site: Site,
    specification: String,
    /// The time of the next round of link checks.
    now: Timestamp,
}

impl Lister {
    async fn new() -> Self {
        let node = node_with_catalogues();
        let specification = add_specification(&node, SPECIFICATION).await;
        let now = Timestamp::parse_rfc3339("2026-01-05T08:00:00Z").unwrap();
        Self { node, site: Site::start(), specification, now }
    }

    /// Lists Grannby's ledger, which follows the specification, and copies its file.
    async fn with_ledger() -> (Self, String) {
        let mut lister = Self::new().await;
        let more = lister.file("grannby", LEDGER, CC0) + FOLLOWS;
        let source = lister.list(&[catalogue("grannby", "Grannby kommun", &more)]).await;
        lister.check_links().await;
        (lister, source)
    }

    /// Serves a file, and returns the properties that link to it.
    fn file(&self, key: &str, content: &str, licence: &str) -> String {
        let path = format!("/{key}.csv");
        self.site.serve(&path, "text/csv", content);
        let url = self.site.address(&path);
        format!("; dcat:distribution [ dcat:downloadURL <{url}> ; dct:license <{licence}> ]")
    }

    /// Serves the catalogues as the portal's file, and returns its URL.
    fn serve(&self, catalogues: &[String]) -> String {
        self.site.serve("/portal.ttl", "text/turtle", PREFIXES.to_owned() + &catalogues.concat());
        self.site.address("/portal.ttl")
    }

    async fn send(&self, method: &str, path: &str, body: Value) -> Answer {
        let body = if body.is_null() { String::new() } else { body.to_string() };
        send_as_operator(&self.node, method, &format!("/api/v1/{path}"), JSON, &body).await
    }

    /// Sends a request that must succeed, and returns its JSON.
    async fn change(&self, method: &str, path: &str, body: Value) -> Value {
        expect_json(&self.send(method, path, body).await)
    }

    async fn read(&self, path: &str) -> Value {
        self.change("GET", path, Value::Null).await
    }

    /// Adds a source and harvests it. Returns its path.
    async fn add(&self, new: Value) -> String {
        let added = self.send("POST", "sources", new).await;
        assert_eq!(added.status, 201, "{}", added.text());
        let source = format!("sources/{}", added.json::<Value>()["id"].as_str().unwrap());
        self.harvest(&source).await;
        source
    }

    /// Serves the catalogues, and harvests them as a listed source. Returns the source's path.
    async fn list(&self, catalogues: &[String]) -> String {
        self.add(json!({"address": self.serve(catalogues), "listed": true})).await
    }

    async fn harvest(&self, source: &str) -> Value {
        let report = self.change("POST", &format!("{source}/run"), Value::Null).await;
        assert!(report["run"]["error"].is_null(), "{report}");
        report
    }

    /// Checks every link, a day after the last time.
    async fn check_links(&mut self) {
        self.now = self.now.after(DAY);
        while self.node.link_reader.step(self.now).await.is_none() {}
    }

    fn id(&self, key: &str) -> EntityId {
        EntityId::of(&self.node.own, &iri(key))
    }

    async fn hits(&self, query: &str) -> Vec<Value> {
        self.read(&format!("datasets?{query}")).await["datasets"].as_array().unwrap().clone()
    }

    /// Returns each publisher's sum, and the codes of the warnings.
    async fn sums(&self) -> (Vec<String>, Vec<String>) {
        let path = format!(
            "specifications/{}/rows?source_publisher__groupby&belopp__sum&_complete=true",
            self.specification
        );
        let answer = self.read(&path).await;
        let sum = |row: &Value| {
            format!("{} {}", row["source_publisher"], row["belopp__sum"]).replace('"', "")
        };
        let warnings = answer.get("warnings").map_or_default(|all| field_of_each(all, "code"));
        (answer["rows"].as_array().unwrap().iter().map(sum).collect(), warnings)
    }

    async fn problems(&self, kind: &str) -> Vec<Value> {
        let mut problems =
            self.read("problems?language=en").await["problems"].as_array().unwrap().clone();
        problems.retain(|problem| problem["kind"] == kind);
        problems
    }

    /// Returns how many times the node has been asked to sign statements.
    fn commands(&self) -> u64 {
        self.node.world().commands
    }
}

#[tokio::test]
async fn a_listed_dataset_belongs_to_its_publisher_in_every_interface() {
    let (lister, _) = Lister::with_ledger().await;
    let node = &lister.node;
    let id = lister.id("grannby");

    let dataset = lister.read(&format!("datasets/{id}")).await;
    let hit = lister.hits("q=reskontra").await.remove(0);
    for entry in [&dataset, &hit] {
        assert_eq!(
            (&entry["publisher"], &entry["listed_by"]),
            (&json!(["Grannby kommun"]), &json!("Sjöviks kommun"))
        );
    }
    assert!(dataset.to_string().contains("data@grannby.example"), "{dataset}");
    assert_eq!(lister.hits(&format!("q=reskontra&agency={}", node.own)).await.len(), 0);
    assert_eq!(lister.hits(&format!("listed_by={}", node.own)).await.len(), 1);
    assert_eq!(lister.hits("publisher=Grannby+kommun").await.len(), 1);
    // The two amounts in `LEDGER` are 10 and 4.
    assert_eq!(lister.sums().await.0, ["Grannby kommun 14"]);

    let table = get(node, "/api/v1/datasets.csv?q=reskontra").await.text();
    assert!(
        table.contains(",Grannby kommun,") && table.trim_end().ends_with(",Sjöviks kommun"),
        "{table}"
    );
    let feed = get(node, "/feeds/search.atom?q=reskontra").await.text();
    assert!(feed.contains("<name>Grannby kommun</name>"), "{feed}");
}

#[tokio::test]
async fn a_listed_publisher_is_an_organisation_in_the_ckan_api() {
    let (lister, _) = Lister::with_ledger().await;
    let action = async |query: &str| {
        expect_json(&get(&lister.node, &format!("/api/3/action/{query}")).await)["result"].take()
    };

    let package = action(&format!("package_show?id={}", lister.id("grannby"))).await;
    assert_eq!(package["organization"]["title"], "Grannby kommun");
    let name = package["organization"]["name"].as_str().unwrap();
    assert!(action("organization_list").await.as_array().unwrap().contains(&json!(name)));
    assert_eq!(action(&format!("organization_show?id={name}")).await["package_count"], 1);

    let found =
        action(&format!("package_search?fq=organization:{name}&facet.field=organization")).await;
    assert_eq!((&found["count"], &found["facets"]["organization"]), (&json!(1), &json!({name: 1})));
}

#[tokio::test]
async fn the_listers_exports_and_figures_are_unchanged_and_a_second_harvest_signs_nothing() {
    let lister = Lister::new().await;
    let own = lister.node.own;
    let paths = [
        "/datasets/dcat".to_owned(),
        "/data.json".to_owned(),
        format!("/api/v1/quality?agency={own}"),
    ];
    let read = async || {
        let mut texts = Vec::new();
        for path in &paths {
            texts.push(get(&lister.node, path).await.text());
        }
        texts.push(lister.read(&format!("agencies/{own}")).await["datasets"].to_string());
        texts
    };
    let before = read().await;
    let source = lister.list(&[catalogue("grannby", "Grannby kommun", "")]).await;
    assert_eq!(read().await, before);

    let signed = lister.commands();
    // The file changes, but none of its entries does.
    lister.serve(&[catalogue("grannby", "Grannby kommun", "") + "# Exported again\n"]);
    lister.harvest(&source).await;
    assert_eq!(lister.commands(), signed);
}

#[tokio::test]
async fn a_source_is_the_agencys_own_until_somebody_marks_it() {
    let lister = Lister::new().await;
    let address = lister.serve(&[catalogue("grannby", "Grannby kommun", "")]);
    let others = json!([{"name": "Grannby kommun", "datasets": 1}]);
    let preview =
        lister.change("POST", &format!("source-previews?address={address}"), Value::Null).await;
    assert_eq!(preview["other_publishers"], others);

    let source = lister.add(json!({"address": address})).await;
    let dataset = format!("datasets/{}", lister.id("grannby"));
    assert_eq!(lister.read(&source).await["other_publishers"], others);
    for (listed, lister_name) in
        [(None, None), (Some(true), Some("Sjöviks kommun")), (Some(false), None)]
    {
        lister.change("PATCH", &source, json!({"listed": listed})).await;
        lister.harvest(&source).await;
        assert_eq!(lister.read(&dataset).await["listed_by"].as_str(), lister_name, "{listed:?}");
    }
    assert!(lister.read(&source).await["other_publishers"].is_null());

    let refused = lister.send("PATCH", &source, json!({"listd": true})).await;
    assert!(refused.text().contains("unknown field `listd`"), "{}", refused.text());
}

#[tokio::test]
async fn a_portals_publishers_are_selected_excluded_and_taken_out() {
    let lister = Lister::new().await;
    // Sjöviks kommun is the node's own agency.
    let all = [("aby", "Aby kommun"), ("beby", "Beby kommun"), ("sjovik", "Sjöviks kommun")];
    let source = lister.list(&all.map(|(key, owner)| catalogue(key, owner, ""))).await;
    let listed =
        async || field_of_each(&lister.read("organisations").await["organisations"], "name");
    assert_eq!(listed().await, ["Aby kommun", "Beby kommun"]);
    assert_eq!(lister.read(&source).await["listing"]["of_members"], 1, "its own are not listed");

    let report = lister
        .change("POST", "organisations/exclusions", json!({"organisation": "aby kommun"}))
        .await;
    assert_eq!(report["withdrawn"], 1);
    lister.harvest(&source).await;
    assert_eq!(listed().await, ["Beby kommun"]);

    // The portal has no Ceby kommun.
    let change = json!({"excluded_publishers": [], "publishers": ["Aby kommun", "Ceby kommun"]});
    lister.change("PATCH", &source, change).await;
    lister.harvest(&source).await;
    assert_eq!(listed().await, ["Aby kommun"]);
    assert_eq!(lister.read(&source).await["listing"]["unmatched"], json!(["Ceby kommun"]));

    lister.change("DELETE", &source, Value::Null).await;
    assert_eq!((listed().await.len(), lister.hits("q=reskontra").await.len()), (0, 0));
}

#[tokio::test]
async fn an_excluded_organisation_does_not_return_through_another_source() {
    let lister = Lister::new().await;
    lister.list(&[catalogue("aby", "Aby kommun", "")]).await;
    let serve = |catalogues: &[String]| {
        lister.site.serve("/other.ttl", "text/turtle", PREFIXES.to_owned() + &catalogues.concat());
    };
    serve(&[catalogue("beby", "Beby kommun", "")]);
    let other =
        lister.add(json!({"address": lister.site.address("/other.ttl"), "listed": true})).await;
    lister.change("POST", "organisations/exclusions", json!({"organisation": "Aby kommun"})).await;
    lister.harvest(&other).await;
    let counts = lister.read(&other).await["listing"].clone();
    assert!(counts["datasets"] == 1 && !counts.to_string().contains("Aby"), "{counts}");

    // The other source now has a dataset of the excluded organisation too.
    serve(&[catalogue("beby", "Beby kommun", ""), catalogue("ny", "Aby kommun", "")]);
    lister.harvest(&other).await;
    assert_eq!(
        field_of_each(&lister.read("organisations").await["organisations"], "name"),
        ["Beby kommun"]
    );
}

#[tokio::test]
async fn two_names_can_be_merged_and_departments_of_two_municipalities_stay_apart() {
    let mut lister = Lister::new().await;
    let department = "; dct:publisher [ foaf:name \"Ekonomikontoret\" ]";
    let all = [
        ("aby", "Aby kommun", department),
        ("beby", "Beby kommun", department),
        ("hamn", "Provhamnen", ""),
        ("port", "Port of Prov", ""),
    ];
    let all = all.map(|(key, owner, more)| {
        // Each publisher gets its own ids, and amounts that add up to 14.
        let file = lister.file(key, &LEDGER.replace("\nA", &format!("\n{key}")), CC0);
        catalogue(key, owner, &format!("{file} {FOLLOWS} {more}"))
    });
    lister.list(&all).await;
    lister.check_links().await;
    let sums = async || {
        let mut sums = lister.sums().await.0;
        sums.sort();
        sums
    };
    let departments = ["Ekonomikontoret (Aby kommun) 14", "Ekonomikontoret (Beby kommun) 14"];
    let apart = [&departments[..], &["Port of Prov 14", "Provhamnen 14"]].concat();
    assert_eq!(sums().await, apart);

    let path = "organisations/aliases";
    lister.change("POST", path, json!({"name": "Port of Prov", "same_as": "Provhamnen"})).await;
    assert_eq!(sums().await, [&departments[..], &["Provhamnen 28"]].concat());
    lister.change("POST", path, json!({"name": "Port of Prov", "same_as": null})).await;
    assert_eq!(sums().await, apart);

    let refused = lister.send("POST", path, json!({"name": "Provhamnan", "same_as": "X"})).await;
    assert!(refused.text().contains("did you mean"), "{}", refused.text());
}

#[tokio::test]
async fn the_report_and_a_campaign_count_a_listed_organisation_apart() {
    let (lister, _) = Lister::with_ledger().await;
    let new = json!({"specification": SPECIFICATION, "title": "Reskontra", "deadline": "2099-03"});
    let campaign = lister.change("POST", "campaigns", new).await;
    let progress = lister.read(&format!("campaigns/{}", campaign["id"].as_str().unwrap())).await;
    assert_eq!(field_of_each(&progress["listed"], "name"), ["Grannby kommun"]);
    assert_eq!(progress["joined"], json!([]));
    assert!(
        field_of_each(&progress["missing"], "name").contains(&"Sjöviks kommun".to_owned()),
        "{progress}"
    );

    let report = lister.read("report").await;
    let figures = |name: &str| {
        let mut sections = report["sections"].as_array().unwrap().iter();
        sections.find(|section| section["name"] == name).unwrap()["figures"].clone()
    };
    assert_eq!(field_of_each(&figures("invite"), "label"), ["Grannby kommun"]);
    assert_eq!(
        (&figures("listed")[0]["value"], &figures("participants")[0]["value"]),
        (&json!(1), &json!(0))
    );
}

#[tokio::test]
async fn a_listed_dataset_cannot_be_edited_or_get_an_upload() {
    let (lister, _) = Lister::with_ledger().await;
    let path = format!("datasets/{}", lister.id("grannby"));
    let edit = lister.send("PATCH", &path, json!({"title": [{"text": "Min"}]})).await;
    let upload = send_as_operator(
        &lister.node,
        "POST",
        &format!("/api/v1/{path}/files?name=a.csv"),
        "text/csv",
        LEDGER,
    )
    .await;
    for refused in [edit, upload] {
        assert!(refused.status.is_client_error(), "{}", refused.text());
    }
}
