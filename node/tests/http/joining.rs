//! A clerk follows, publishes and withdraws specifications in the web UI.

use axum::http::StatusCode;
use dela_protocol::api::{DatasetView, MadeToken, SpecificationList, Trace};
use serde_json::{Value, json};

use super::fixture::{Node, node_with_catalogues};
use super::requests::{assert_contains_all, put_csv};
use super::share::{Browser, bicycle_dataset_form, hidden_field};
use super::{Answer, get, send_as_operator};

const MAPPING: &str = "/share/files/specification?lang=en";
const SAVE: &str = "/share/files/mapping?lang=en";
const SHARE: &str = "/share/files/share?lang=en";
const DRAFT: &str = "/share/specifications/draft?lang=en";
const IRI: &str = "https://specifications.example/beaches/1.0";
const SUGGESTED: &str = "The file resembles the specification Beaches";
const INFERRED: &str = "The publisher has not confirmed the result.";

const SCHEMA: &str = r#"{"primaryKey": ["id"], "fields": [
    {"name": "id", "type": "string", "constraints": {"required": true}},
    {"name": "name", "type": "string", "constraints": {"required": true}},
    {"name": "latitude", "type": "number"}, {"name": "longitude", "type": "number"},
    {"name": "depth", "type": "number", "dela:unit": "m"}]}"#;

/// Its coordinates are swapped, its depth has another name, and one depth is not a number.
const BEACHES: &str = "ID;Name;Latitude;Longitude;Deepest\n\
    a1;Northwick;11,66;57,96;2,5\na2;Sandpoint;11,60;57,93;<b>deep</b>\na3;Cliffs;11,56;57,97;4,5\n";

const MORE: &str = "ID;Name;Latitude;Longitude;Deepest\nb1;Greyrock;11,60;58,01;7,5\n";

/// A signed-in clerk who fits datasets to a specification.
struct JoiningClerk<'a> {
    node: &'a Node,
    browser: Browser<'a>,
    specification: String,
}

impl<'a> JoiningClerk<'a> {
    /// Signs in at a node that has the specification.
    async fn new(node: &'a Node) -> Self {
        let body = json!({ "title": "Beaches", "iris": [IRI], "schema": SCHEMA });
        let specification = post(node, "/api/v1/specifications", &body).await;
        Self { node, browser: Browser::sign_in(node).await, specification }
    }

    /// Publishes a dataset with these files, as a program does.
    async fn dataset(&self, files: &[(&str, &str)]) -> String {
        let text = json!([{ "text": "Our beaches", "language": "en" }]);
        let body = json!({ "title": text, "description": text });
        let id = post(self.node, "/api/v1/datasets", &body).await;
        for (name, content) in files {
            put_csv(self.node, &id, name, content).await;
        }
        id
    }

    async fn open(&self, path: &str) -> String {
        let page = self.browser.get(path).await;
        assert_eq!(page.status, StatusCode::OK, "{}", page.text());
        page.text()
    }

    /// Follows up to two redirects, and returns the page.
    async fn page(&self, redirect: &Answer) -> String {
        let mut page = self.browser.follow(redirect).await;
        if page.status == StatusCode::SEE_OTHER {
            page = self.browser.follow(&page).await;
        }
        assert_eq!(page.status, StatusCode::OK, "{}", page.text());
        page.text()
    }

    /// Submits a form about the specification and a dataset or a draft.
    async fn submit(&self, path: &str, target: (&str, &str), fields: &[(&str, &str)]) -> String {
        let fields = [&[target, ("specification", self.specification.as_str())], fields].concat();
        self.page(&self.browser.post(path, &fields).await).await
    }

    /// Submits the form for a specification, with files as field names and contents.
    async fn draft(&self, fields: &[(&str, &str)], files: &[(&str, &str)]) -> String {
        self.page(&self.browser.send_files(DRAFT, fields, files).await).await
    }

    async fn publish(&self, preview: &str) -> String {
        let shown = hidden_field(preview, "shown");
        let path = "/share/specifications/publish?lang=en";
        self.page(&self.browser.post(path, &[("shown", &shown)]).await).await
    }

    /// Returns the id and the depth in each row of the combined table.
    async fn depths(&self) -> Vec<String> {
        let path = format!("/api/v1/specifications/{}/rows?_format=csv", self.specification);
        let csv = get(self.node, &path).await.text();
        let cells = csv.lines().skip(1).map(|line| line.split(',').collect::<Vec<_>>());
        cells.map(|cells| format!("{}={}", cells[1], cells[5])).collect()
    }

    async fn follows(&self, dataset: &str) -> bool {
        let view = get(self.node, &format!("/api/v1/datasets/{dataset}")).await;
        view.json::<DatasetView>().resource.conforms_to.iter().any(|iri| iri == IRI)
    }

    async fn specifications(&self) -> SpecificationList {
        get(self.node, "/api/v1/specifications").await.json()
    }
}

/// Posts JSON with the operator's token, and returns the `id` in the response.
async fn post(node: &Node, path: &str, body: &Value) -> String {
    let answer = send_as_operator(node, "POST", path, "application/json", &body.to_string()).await;
    assert_eq!(answer.status, StatusCode::OK, "{}", answer.text());
    answer.json::<Value>()["id"].as_str().unwrap().to_owned()
}

#[tokio::test]
async fn a_new_dataset_follows_a_suggested_specification_despite_its_deviations() {
    let node = node_with_catalogues();
    let clerk = JoiningClerk::new(&node).await;
    let form = clerk.page(&clerk.browser.begin_with_file("", "beaches.csv", BEACHES).await).await;
    assert_contains_all(
        &form,
        &["Filen liknar specifikationen Beaches", "Kopplade kolumner: 4 av 5."],
    );

    let draft = hidden_field(&form, "draft");
    let choice = format!("specification:{}", clerk.specification);
    let target = ("draft", draft.as_str());
    let mut typed = bicycle_dataset_form();
    typed.retain(|(name, _)| *name != "do");
    typed.push(("do", &choice));
    let mapping = clerk.submit("/share/dataset?lang=en", target, &typed).await;
    assert_contains_all(
        &mapping,
        &["Map columns to Beaches", "combined table leaves out: Deepest."],
    );

    // The field `t4` maps the specification's fifth column, `depth`, here to the file's fifth.
    let result = clerk.submit(MAPPING, target, &[("t4", "4"), ("do", "map")]).await;
    assert_contains_all(
        &result,
        &["Row 2: ", "&lt;b&gt;deep&lt;/b&gt;", "corrected on the map: 3.", "on the map: 3 of 3."],
    );
    let preview = format!("/share/dataset/preview?lang=en&draft={draft}");
    assert!(!clerk.open(&preview).await.contains(IRI), "looking at the result joins nothing");

    let form = clerk.submit(MAPPING, target, &[("do", "follow")]).await;
    assert_contains_all(&form, &["Follows the specification Beaches", "Räknade cyklar"]);
    let shown = hidden_field(&clerk.open(&preview).await, "shown");
    let done = clerk.submit("/share/dataset/publish?lang=en", target, &[("shown", &shown)]).await;
    assert_contains_all(&done, &[&format!("/specification/{}", clerk.specification)]);
    assert_eq!(clerk.depths().await, ["a1=2.5", "a2=<b>deep</b>", "a3=4.5"]);
}

#[tokio::test]
async fn a_suggestion_that_is_ignored_or_declined_joins_nothing() {
    let node = node_with_catalogues();
    let clerk = JoiningClerk::new(&node).await;
    let id = clerk.dataset(&[]).await;
    let target = ("dataset", id.as_str());
    let sent = clerk.browser.send_file(&id, "b.csv", "Year;Visits\n2025;4\n").await;
    let other = clerk.page(&sent).await;
    assert!(!other.contains(SUGGESTED) && other.contains("Choose a specification yourself"));

    let review = clerk.page(&clerk.browser.send_file(&id, "b.csv", BEACHES).await).await;
    assert_contains_all(&review, &[SUGGESTED]);
    clerk.submit(MAPPING, target, &[("t4", "4"), ("do", "follow")]).await;
    // The form was made before the decision to follow, and must not publish it unseen.
    let stale = clerk.submit(SHARE, target, &[("shown", &hidden_field(&review, "shown"))]).await;
    assert_contains_all(&stale, &["id=\"review\"", "Follows the specification Beaches"]);
    let declined = clerk.submit(MAPPING, target, &[("do", "decline")]).await;
    assert_contains_all(&declined, &[SUGGESTED, "Mapped columns: 4 of 5."]);
    clerk.submit(SHARE, target, &[]).await;
    assert!(!clerk.follows(&id).await);
}

#[tokio::test]
async fn the_mapping_of_an_accepted_file_applies_to_the_next_edition_and_to_similar_files() {
    let node = node_with_catalogues();
    let clerk = JoiningClerk::new(&node).await;
    let id = clerk.dataset(&[]).await;
    let target = ("dataset", id.as_str());
    clerk.browser.send_file(&id, "may.csv", BEACHES).await;
    clerk.submit(MAPPING, target, &[("t4", "4"), ("do", "follow")]).await;
    assert!(!clerk.follows(&id).await, "nothing is published before the file is accepted");
    assert_contains_all(
        &clerk.submit(SHARE, target, &[]).await,
        &["See the combined table: Beaches"],
    );

    let next = BEACHES.replace("<b>deep</b>", "3,5").replace("4,5", "unknown depth");
    let review = clerk.page(&clerk.browser.send_file(&id, "may.csv", &next).await).await;
    assert_contains_all(&review, &["Mapped columns: 5 of 5.", "Row 3: "]);

    // Files that a program uploads get the mapping too.
    put_csv(&node, &id, "june.csv", MORE).await;
    assert!(clerk.depths().await.contains(&"b1=7.5".to_owned()));
    let wider = MORE.replace("b1", "c1").replace('\n', ";Extra\n");
    put_csv(&node, &id, "july.csv", &wider).await;
    assert!(
        clerk.depths().await.contains(&"c1=7.5".to_owned()),
        "one more column keeps the mapping"
    );
}

#[tokio::test]
async fn a_published_dataset_joins_remaps_and_leaves_without_confirming_its_schema() {
    let node = node_with_catalogues();
    let clerk = JoiningClerk::new(&node).await;
    let id = clerk.dataset(&[("a.csv", BEACHES), ("b.csv", MORE)]).await;
    let target = ("dataset", id.as_str());
    let begin = [("name", "a.csv"), ("do", "begin")];
    assert_contains_all(
        &clerk.open(&format!("/share/files?lang=en&dataset={id}")).await,
        &[SUGGESTED],
    );
    assert_contains_all(
        &clerk.submit(MAPPING, target, &begin).await,
        &["with the same columns (1)"],
    );
    let twice = clerk.submit(SAVE, target, &[("t1", "4"), ("t4", "4")]).await;
    assert_contains_all(&twice, &["The same column was chosen in two lists"]);
    assert!(!clerk.follows(&id).await);

    let done = clerk.submit(SAVE, target, &[("t4", "4"), ("similar", "yes")]).await;
    assert_contains_all(
        &done,
        &["The dataset follows the specification.", "See the combined table"],
    );
    assert_eq!(clerk.depths().await, ["a1=2.5", "a2=<b>deep</b>", "a3=4.5", "b1=7.5"]);
    assert_contains_all(
        &get(&node, &format!("/dataset/{id}/table?lang=en")).await.text(),
        &[INFERRED],
    );
    assert_contains_all(&clerk.open("/share/specifications?lang=en").await, &["Our beaches"]);

    put_csv(&node, &id, "a.csv", &MORE.replace("b1", "a9")).await;
    assert_eq!(clerk.depths().await, ["a9=7.5", "b1=7.5"], "an inferred schema keeps it too");
    assert_contains_all(
        &get(&node, &format!("/dataset/{id}/table?lang=en")).await.text(),
        &[INFERRED],
    );

    // An empty choice unmaps the depth. Without `similar`, the other file keeps its mapping.
    clerk.submit(MAPPING, target, &begin).await;
    clerk.submit(SAVE, target, &[("t4", "")]).await;
    assert_eq!(clerk.depths().await, ["a9=", "b1=7.5"]);

    let left = clerk.submit("/share/files/leave?lang=en", target, &[]).await;
    assert_contains_all(&left, &["no longer follows"]);
    assert!(!clerk.follows(&id).await && clerk.depths().await.is_empty());
}

#[tokio::test]
async fn saving_a_mapping_does_not_sign_corrections_that_were_not_accepted() {
    let node = node_with_catalogues();
    let clerk = JoiningClerk::new(&node).await;
    let id = clerk.dataset(&[("a.csv", BEACHES)]).await;
    let target = ("dataset", id.as_str());
    clerk.submit(MAPPING, target, &[("name", "a.csv"), ("do", "begin")]).await;

    // The review now has a renamed column, which the clerk has not accepted.
    let rename = [("c4-name", "Bottom"), ("do", "columns")];
    clerk.submit("/share/files/review?lang=en", target, &rename).await;
    assert_contains_all(&clerk.submit(SAVE, target, &[("t4", "4")]).await, &["id=\"review\""]);
    assert!(!clerk.follows(&id).await);
    assert_contains_all(
        &get(&node, &format!("/dataset/{id}/table?lang=en")).await.text(),
        &[INFERRED],
    );
}

#[tokio::test]
async fn a_dataset_without_a_table_can_join() {
    let node = node_with_catalogues();
    let clerk = JoiningClerk::new(&node).await;
    let id = clerk.dataset(&[]).await;
    let done = clerk.submit("/share/files/join?lang=en", ("dataset", &id), &[]).await;
    assert_contains_all(&done, &["The dataset has no table yet."]);
    assert!(clerk.follows(&id).await);
}

#[tokio::test]
async fn a_specification_is_previewed_published_revised_and_withdrawn() {
    let node = node_with_catalogues();
    let clerk = JoiningClerk::new(&node).await;
    let files = [("schema", SCHEMA), ("aliases", "column,alias\ndepth,Deepest\n")];
    let faulty = clerk.draft(&[("title", " "), ("iris", "no address")], &files).await;
    assert_contains_all(&faulty, &["Enter a title.", "one complete web address", ">no address<"]);
    // The files need not be chosen again.
    let shown = hidden_field(&faulty, "shown");
    let preview = clerk.draft(&[("title", "Lakes <i>"), ("shown", &shown)], &[]).await;
    assert_contains_all(
        &preview,
        &["Lakes &lt;i&gt;", "Columns (5)", "May also be called: Deepest"],
    );
    // The one specification is the clerk's own, Beaches.
    assert_eq!(clerk.specifications().await.total, 1, "a preview signs nothing");
    assert_contains_all(&clerk.publish(&preview).await, &["has been published", "template.xlsx"]);
    let id = clerk.specifications().await.specifications[1].id.to_string();

    assert_contains_all(
        &clerk.open(&format!("{DRAFT}&of={id}")).await,
        &["value=\"Lakes &lt;i&gt;\""],
    );
    let schema = SCHEMA.replace("depth", "width");
    let fields = [("of", id.as_str()), ("title", "Ponds"), ("version", "2")];
    let revised = clerk.draft(&fields, &[("schema", &schema)]).await;
    assert_contains_all(
        &revised,
        &["Replaces Lakes", "New columns:</strong> width", "are removed: 1."],
    );
    // The first preview is out of date by now.
    assert_contains_all(
        &clerk.publish(&preview).await,
        &["The draft was changed in another window."],
    );
    clerk.publish(&revised).await;
    let listed = clerk.specifications().await.specifications.remove(1);
    assert_eq!((listed.id.to_string(), &*listed.title), (id.clone(), "Ponds"));

    let path = "/share/specifications/withdraw?lang=en";
    assert_contains_all(&clerk.open(&format!("{path}&id={id}")).await, &["No dataset follows it."]);
    assert_contains_all(&clerk.submit(path, ("id", &id), &[]).await, &["has been withdrawn"]);
    assert_eq!(clerk.specifications().await.total, 1);

    let trace: Trace =
        send_as_operator(&node, "GET", "/api/v1/trace", "text/plain", "").await.json();
    let logged = trace.deeds.iter().filter(|deed| deed.about.as_ref() == Some(&id));
    let paths: Vec<&str> = logged.map(|deed| deed.path.trim_start_matches("/share/")).collect();
    let expected = ["specifications/withdraw", "specifications/publish", "specifications/publish"];
    assert_eq!(paths, expected);
}

#[tokio::test]
async fn a_specification_is_made_from_a_table_and_a_wrong_source_is_explained() {
    let node = node_with_catalogues();
    let clerk = JoiningClerk::new(&node).await;
    let id = clerk.dataset(&[("a.csv", "Street;Lamps\nHigh Street;4\nMill Lane;9\n")]).await;
    let table = format!("{id}:a.csv");
    let title = ("title", "Lamps");
    assert_contains_all(&clerk.draft(&[title], &[]).await, &["Choose a table or a schema file"]);
    assert_contains_all(
        &clerk.draft(&[title], &[("schema", BEACHES)]).await,
        &["id=\"schema-error\""],
    );
    let both = clerk.draft(&[title, ("table", &table)], &[("schema", SCHEMA)]).await;
    assert_contains_all(&both, &["not both"]);
    assert_contains_all(
        &clerk.draft(&[title, ("table", &table)], &[]).await,
        &["Columns (2)", "Street"],
    );

    // A new specification with the address of an existing one replaces it, and says so.
    clerk.submit("/share/files/join?lang=en", ("dataset", &id), &[]).await;
    let preview = clerk.draft(&[title, ("table", &table), ("iris", IRI)], &[]).await;
    assert_contains_all(&preview, &["Replaces Beaches", "Datasets that follow it: 1."]);
}

#[tokio::test]
async fn a_reader_sees_the_list_and_no_form_works_without_its_role_and_secret() {
    let node = node_with_catalogues();
    let clerk = JoiningClerk::new(&node).await;
    let body = r#"{"name": "reader", "role": "read"}"#;
    let token = send_as_operator(&node, "POST", "/api/v1/tokens", "application/json", body).await;
    let reader = Browser::sign_in_with(&node, &token.json::<MadeToken>().token).await;
    let list = reader.get("/share/specifications?lang=en").await.text();
    assert!(list.contains("Beaches") && !list.contains("New version"), "{list}");
    assert_eq!(reader.get(DRAFT).await.status, StatusCode::FORBIDDEN);

    let fields = [("id", clerk.specification.as_str())];
    for path in [
        MAPPING,
        SAVE,
        DRAFT,
        "/share/files/join",
        "/share/files/leave",
        "/share/specifications/publish",
        "/share/specifications/withdraw",
    ] {
        assert_eq!(reader.post(path, &fields).await.status, StatusCode::FORBIDDEN, "{path}");
        let forged = clerk.browser.post_bare(path, &fields, &[]).await;
        assert_eq!(forged.status, StatusCode::FORBIDDEN, "{path}");
    }
    assert_eq!(clerk.specifications().await.total, 1);
}

#[tokio::test]
async fn the_population_table_is_chosen_in_the_form() {
    let node = node_with_catalogues();
    let clerk = JoiningClerk::new(&node).await;
    let text = json!([{ "text": "Folkmängd per kommun", "language": "sv" }]);
    let table =
        post(&node, "/api/v1/datasets", &json!({ "title": text, "description": text })).await;
    put_csv(&node, &table, "folk.csv", "kommun;folkmängd\nHabo;13000\nHjo;9000\n").await;
    let of = clerk.specification.as_str();
    let form = format!("/share/specifications/draft?lang=en&of={of}");
    assert_contains_all(
        &clerk.open(&form).await,
        &[&format!("value=\"{table}\">Folkmängd per kommun")],
    );

    let fields = [("of", of), ("title", "Beaches"), ("iris", IRI), ("population", &table)];
    let review = clerk.draft(&fields, &[]).await;
    assert_contains_all(&review, &["Population table: ", "Folkmängd per kommun"]);
    clerk.publish(&review).await;
    assert_eq!(node.index.specification(of).unwrap().definition.population.dataset, table);
    assert_contains_all(&clerk.open(&form).await, &[&format!("value=\"{table}\" selected")]);
}
