//! A clerk follows, publishes and withdraws specifications in the web UI.

use axum::http::StatusCode;
use dela_protocol::api::{DatasetView, MadeToken, SpecificationList, Trace};
use serde_json::{Value, json};

use super::fixture::{Node, node_with_catalogues};
use super::requests::{assert_contains_all, get_page, put_csv, request_as_operator};
use super::share::{Browser, bicycle_dataset_form, hidden_field};
use super::{Answer, get, send_as_operator};

const MAPPING_FORM: &str = "/share/files/specification?lang=en";
const SAVE_MAPPING: &str = "/share/files/mapping?lang=en";
const PUBLISH_FILE: &str = "/share/files/share?lang=en";
const SPECIFICATION_FORM: &str = "/share/specifications/draft?lang=en";
const BEACHES_IRI: &str = "https://specifications.example/beaches/1.0";
const SUGGESTION: &str = "The file resembles the specification Beaches";
const UNCONFIRMED_SCHEMA_NOTICE: &str = "The publisher has not confirmed the result.";

const BEACHES_SCHEMA: &str = r#"{"primaryKey": ["id"], "fields": [
    {"name": "id", "type": "string", "constraints": {"required": true}},
    {"name": "name", "type": "string", "constraints": {"required": true}},
    {"name": "latitude", "type": "number"}, {"name": "longitude", "type": "number"},
    {"name": "depth", "type": "number", "dela:unit": "m"}]}"#;

/// Its coordinates are swapped, its depth has another name, and one depth is not a number.
const THREE_BEACHES: &str = "ID;Name;Latitude;Longitude;Deepest\n\
    a1;Northwick;11,66;57,96;2,5\na2;Sandpoint;11,60;57,93;<b>deep</b>\na3;Cliffs;11,56;57,97;4,5\n";

const ONE_BEACH: &str = "ID;Name;Latitude;Longitude;Deepest\nb1;Greyrock;11,60;58,01;7,5\n";

/// The field `t4` maps the specification's fifth column, `depth`, here to the file's fifth.
const DEPTH_FROM_DEEPEST: (&str, &str) = ("t4", "4");
const NAME_FROM_DEEPEST: (&str, &str) = ("t1", "4");
const DEPTH_UNMAPPED: (&str, &str) = ("t4", "");
const ALSO_SIMILAR_FILES: (&str, &str) = ("similar", "yes");

/// Only the review of a file has this attribute.
const REVIEW_SECTION: &str = "id=\"review\"";

/// A signed-in clerk who fits datasets to a specification.
struct Clerk<'a> {
    node: &'a Node,
    browser: Browser<'a>,
    specification: String,
}

impl<'a> Clerk<'a> {
    /// Signs in at a node that has the specification.
    async fn with_beaches_specification(node: &'a Node) -> Self {
        let body = json!({ "title": "Beaches", "iris": [BEACHES_IRI], "schema": BEACHES_SCHEMA });
        let specification = post_for_id(node, "/api/v1/specifications", &body).await;
        Self { node, browser: Browser::sign_in(node).await, specification }
    }

    /// Publishes a dataset with these files, as a program does.
    async fn publish_dataset(&self, files: &[(&str, &str)]) -> String {
        let text = json!([{ "text": "Our beaches", "language": "en" }]);
        let body = json!({ "title": text, "description": text });
        let id = post_for_id(self.node, "/api/v1/datasets", &body).await;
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
    async fn follow_redirects(&self, redirect: &Answer) -> String {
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
        self.follow_redirects(&self.browser.post(path, &fields).await).await
    }

    /// Submits the form for a specification, with files as field names and contents.
    async fn preview_specification(
        &self,
        fields: &[(&str, &str)],
        files: &[(&str, &str)],
    ) -> String {
        self.follow_redirects(&self.browser.send_files(SPECIFICATION_FORM, fields, files).await)
            .await
    }

    async fn publish_specification(&self, preview: &str) -> String {
        let shown = hidden_field(preview, "shown");
        let path = "/share/specifications/publish?lang=en";
        self.follow_redirects(&self.browser.post(path, &[("shown", &shown)]).await).await
    }

    /// Returns the id and the depth in each row of the combined table.
    async fn combined_depths(&self) -> Vec<String> {
        let path = format!("/api/v1/specifications/{}/rows?_format=csv", self.specification);
        let csv = get(self.node, &path).await.text();
        let cells = csv.lines().skip(1).map(|line| line.split(',').collect::<Vec<_>>());
        cells.map(|cells| format!("{}={}", cells[1], cells[5])).collect()
    }

    async fn dataset_follows_specification(&self, dataset: &str) -> bool {
        let view = get(self.node, &format!("/api/v1/datasets/{dataset}")).await;
        view.json::<DatasetView>().resource.conforms_to.iter().any(|iri| iri == BEACHES_IRI)
    }

    /// Uploads a file to a dataset, and returns its review.
    async fn upload(&self, dataset: &str, name: &str, content: &str) -> String {
        self.follow_redirects(&self.browser.send_file(dataset, name, content).await).await
    }

    /// Uploads the first file of a new dataset, and returns the dataset's form.
    async fn start_draft(&self, name: &str, content: &str) -> String {
        self.follow_redirects(&self.browser.begin_with_file("", name, content).await).await
    }

    /// Fills in a draft's form, and presses the button for the suggested specification.
    async fn fill_in_form_and_take_suggestion(&self, draft: &str) -> String {
        let button = format!("specification:{}", self.specification);
        let mut fields = bicycle_dataset_form();
        fields.retain(|(name, _)| *name != "do");
        fields.push(("do", &button));
        self.submit("/share/dataset?lang=en", ("draft", draft), &fields).await
    }

    async fn preview_draft(&self, draft: &str) -> String {
        self.open(&format!("/share/dataset/preview?lang=en&draft={draft}")).await
    }

    async fn publish_draft(&self, draft: &str) -> String {
        let shown = hidden_field(&self.preview_draft(draft).await, "shown");
        self.submit("/share/dataset/publish?lang=en", ("draft", draft), &[("shown", &shown)]).await
    }

    /// Opens the mapping of a published file.
    async fn begin_mapping(&self, dataset: &str, name: &str) -> String {
        self.submit(MAPPING_FORM, ("dataset", dataset), &[("name", name), ("do", "begin")]).await
    }

    async fn save_mapping(&self, dataset: &str, fields: &[(&str, &str)]) -> String {
        self.submit(SAVE_MAPPING, ("dataset", dataset), fields).await
    }

    /// Maps the depth of the file under review, and decides to follow the specification.
    async fn map_depth_and_follow(&self, dataset: &str) {
        self.submit(MAPPING_FORM, ("dataset", dataset), &[DEPTH_FROM_DEEPEST, ("do", "follow")])
            .await;
    }

    async fn publish_reviewed_file(&self, dataset: &str) -> String {
        self.submit(PUBLISH_FILE, ("dataset", dataset), &[]).await
    }

    async fn join_without_mapping(&self, dataset: &str) -> String {
        self.submit("/share/files/join?lang=en", ("dataset", dataset), &[]).await
    }

    async fn assert_schema_is_unconfirmed(&self, dataset: &str) {
        let table_page = get_page(self.node, &format!("/dataset/{dataset}/table?lang=en")).await;
        assert_contains_all(&table_page, &[UNCONFIRMED_SCHEMA_NOTICE]);
    }

    async fn specifications(&self) -> SpecificationList {
        get(self.node, "/api/v1/specifications").await.json()
    }
}

/// Posts JSON with the operator's token, and returns the `id` in the response.
async fn post_for_id(node: &Node, path: &str, body: &Value) -> String {
    let answer = send_as_operator(node, "POST", path, "application/json", &body.to_string()).await;
    assert_eq!(answer.status, StatusCode::OK, "{}", answer.text());
    answer.json::<Value>()["id"].as_str().unwrap().to_owned()
}

#[tokio::test]
async fn a_new_dataset_follows_a_suggested_specification_despite_its_deviations() {
    let node = node_with_catalogues();
    let clerk = Clerk::with_beaches_specification(&node).await;
    // The file's depth is called "Deepest", its coordinates are swapped, and one depth is text.
    let form = clerk.start_draft("beaches.csv", THREE_BEACHES).await;
    assert_contains_all(
        &form,
        &["Filen liknar specifikationen Beaches", "Kopplade kolumner: 4 av 5."],
    );
    let draft = hidden_field(&form, "draft");

    let mapping = clerk.fill_in_form_and_take_suggestion(&draft).await;
    assert_contains_all(
        &mapping,
        &["Map columns to Beaches", "combined table leaves out: Deepest."],
    );

    let trial =
        clerk.submit(MAPPING_FORM, ("draft", &draft), &[DEPTH_FROM_DEEPEST, ("do", "map")]).await;
    assert_contains_all(&trial, &["Row 2: ", "&lt;b&gt;deep&lt;/b&gt;"]);
    assert_contains_all(&trial, &["corrected on the map: 3.", "on the map: 3 of 3."]);
    let preview = clerk.preview_draft(&draft).await;
    assert!(!preview.contains(BEACHES_IRI), "trying a mapping joins nothing");

    let joined_form = clerk.submit(MAPPING_FORM, ("draft", &draft), &[("do", "follow")]).await;
    let typed_title = "Räknade cyklar";
    assert_contains_all(&joined_form, &["Follows the specification Beaches", typed_title]);

    let receipt = clerk.publish_draft(&draft).await;
    assert_contains_all(&receipt, &[&format!("/specification/{}", clerk.specification)]);
    assert_eq!(clerk.combined_depths().await, ["a1=2.5", "a2=<b>deep</b>", "a3=4.5"]);
}

#[tokio::test]
async fn a_dataset_does_not_follow_a_suggestion_that_the_clerk_has_declined() {
    let node = node_with_catalogues();
    let clerk = Clerk::with_beaches_specification(&node).await;
    let dataset = clerk.publish_dataset(&[]).await;

    let review_of_unrelated_file = clerk.upload(&dataset, "b.csv", "Year;Visits\n2025;4\n").await;
    assert!(!review_of_unrelated_file.contains(SUGGESTION));
    assert_contains_all(&review_of_unrelated_file, &["Choose a specification yourself"]);

    let review = clerk.upload(&dataset, "b.csv", THREE_BEACHES).await;
    assert_contains_all(&review, &[SUGGESTION]);

    // A form from before the decision to follow must not publish that decision unseen.
    clerk.map_depth_and_follow(&dataset).await;
    let stale_form = [("shown", &*hidden_field(&review, "shown"))];
    let review_again = clerk.submit(PUBLISH_FILE, ("dataset", &dataset), &stale_form).await;
    assert_contains_all(&review_again, &[REVIEW_SECTION, "Follows the specification Beaches"]);

    let declined = clerk.submit(MAPPING_FORM, ("dataset", &dataset), &[("do", "decline")]).await;
    assert_contains_all(&declined, &[SUGGESTION, "Mapped columns: 4 of 5."]);
    clerk.publish_reviewed_file(&dataset).await;
    assert!(!clerk.dataset_follows_specification(&dataset).await);
}

#[tokio::test]
async fn the_mapping_of_an_accepted_file_applies_to_later_files() {
    let node = node_with_catalogues();
    let clerk = Clerk::with_beaches_specification(&node).await;
    let dataset = clerk.publish_dataset(&[]).await;
    clerk.upload(&dataset, "may.csv", THREE_BEACHES).await;
    clerk.map_depth_and_follow(&dataset).await;
    assert!(!clerk.dataset_follows_specification(&dataset).await, "the file is not yet accepted");

    let receipt = clerk.publish_reviewed_file(&dataset).await;
    assert_contains_all(&receipt, &["See the combined table: Beaches"]);

    let with_bad_third_row =
        THREE_BEACHES.replace("<b>deep</b>", "3,5").replace("4,5", "unknown depth");
    let next_review = clerk.upload(&dataset, "may.csv", &with_bad_third_row).await;
    assert_contains_all(&next_review, &["Mapped columns: 5 of 5.", "Row 3: "]);

    // Files from the API get the mapping too, even with one more column.
    let june = "ID;Name;Latitude;Longitude;Deepest\nb1;Greyrock;11,60;58,01;7,5\n";
    put_csv(&node, &dataset, "june.csv", june).await;
    assert!(clerk.combined_depths().await.contains(&"b1=7.5".to_owned()));
    let wider_july = june.replace("b1", "c1").replace('\n', ";Extra\n");
    put_csv(&node, &dataset, "july.csv", &wider_july).await;
    assert!(clerk.combined_depths().await.contains(&"c1=7.5".to_owned()));
}

async fn assert_published_files_join_with_one_mapping(clerk: &Clerk<'_>, dataset: &str) {
    let files_page = clerk.open(&format!("/share/files?lang=en&dataset={dataset}")).await;
    assert_contains_all(&files_page, &[SUGGESTION]);
    let mapping_form = clerk.begin_mapping(dataset, "a.csv").await;
    assert_contains_all(&mapping_form, &["with the same columns (1)"]);

    let refused = clerk.save_mapping(dataset, &[NAME_FROM_DEEPEST, DEPTH_FROM_DEEPEST]).await;
    assert_contains_all(&refused, &["The same column was chosen in two lists"]);
    assert!(!clerk.dataset_follows_specification(dataset).await);

    let receipt = clerk.save_mapping(dataset, &[DEPTH_FROM_DEEPEST, ALSO_SIMILAR_FILES]).await;
    assert_contains_all(
        &receipt,
        &["The dataset follows the specification.", "See the combined table"],
    );
    assert_eq!(clerk.combined_depths().await, ["a1=2.5", "a2=<b>deep</b>", "a3=4.5", "b1=7.5"]);
    assert_contains_all(&clerk.open("/share/specifications?lang=en").await, &["Our beaches"]);
}

#[tokio::test]
async fn a_mapping_is_managed_without_confirming_the_schema() {
    let node = node_with_catalogues();
    let clerk = Clerk::with_beaches_specification(&node).await;
    let dataset = clerk.publish_dataset(&[("a.csv", THREE_BEACHES), ("b.csv", ONE_BEACH)]).await;

    assert_published_files_join_with_one_mapping(&clerk, &dataset).await;
    clerk.assert_schema_is_unconfirmed(&dataset).await;

    // A new edition keeps the mapping. `ONE_BEACH` has the id b1 and the depth 7.5.
    put_csv(&node, &dataset, "a.csv", &ONE_BEACH.replace("b1", "a9")).await;
    assert_eq!(clerk.combined_depths().await, ["a9=7.5", "b1=7.5"]);
    clerk.assert_schema_is_unconfirmed(&dataset).await;

    // Unmapping the depth in one file leaves the other as it is.
    clerk.begin_mapping(&dataset, "a.csv").await;
    clerk.save_mapping(&dataset, &[DEPTH_UNMAPPED]).await;
    assert_eq!(clerk.combined_depths().await, ["a9=", "b1=7.5"]);

    let receipt = clerk.submit("/share/files/leave?lang=en", ("dataset", &dataset), &[]).await;
    assert_contains_all(&receipt, &["no longer follows"]);
    assert!(!clerk.dataset_follows_specification(&dataset).await);
    assert!(clerk.combined_depths().await.is_empty());
}

#[tokio::test]
async fn saving_a_mapping_does_not_sign_corrections_that_were_not_accepted() {
    let node = node_with_catalogues();
    let clerk = Clerk::with_beaches_specification(&node).await;
    let dataset = clerk.publish_dataset(&[("a.csv", THREE_BEACHES)]).await;
    clerk.begin_mapping(&dataset, "a.csv").await;
    let rename_a_column = [("c4-name", "Bottom"), ("do", "columns")];
    clerk.submit("/share/files/review?lang=en", ("dataset", &dataset), &rename_a_column).await;

    let next_page = clerk.save_mapping(&dataset, &[DEPTH_FROM_DEEPEST]).await;

    assert_contains_all(&next_page, &[REVIEW_SECTION]);
    assert!(!clerk.dataset_follows_specification(&dataset).await);
    clerk.assert_schema_is_unconfirmed(&dataset).await;
}

#[tokio::test]
async fn a_dataset_without_a_table_can_join() {
    let node = node_with_catalogues();
    let clerk = Clerk::with_beaches_specification(&node).await;
    let dataset = clerk.publish_dataset(&[]).await;

    let receipt = clerk.join_without_mapping(&dataset).await;

    assert_contains_all(&receipt, &["The dataset has no table yet."]);
    assert!(clerk.dataset_follows_specification(&dataset).await);
}

/// Previews the specification "Lakes" after a faulty first attempt, and returns the preview.
async fn preview_lakes_after_correcting_the_form(clerk: &Clerk<'_>) -> String {
    let files = [("schema", BEACHES_SCHEMA), ("aliases", "column,alias\ndepth,Deepest\n")];
    let faulty =
        clerk.preview_specification(&[("title", " "), ("iris", "no address")], &files).await;
    assert_contains_all(&faulty, &["Enter a title.", "one complete web address", ">no address<"]);

    // The files need not be chosen again.
    let shown = hidden_field(&faulty, "shown");
    let preview =
        clerk.preview_specification(&[("title", "Lakes <i>"), ("shown", &shown)], &[]).await;
    assert_contains_all(
        &preview,
        &["Lakes &lt;i&gt;", "Columns (5)", "May also be called: Deepest"],
    );
    preview
}

async fn preview_revision_of_lakes_as_ponds(clerk: &Clerk<'_>, id: &str) -> String {
    let form = clerk.open(&format!("{SPECIFICATION_FORM}&of={id}")).await;
    assert_contains_all(&form, &["value=\"Lakes &lt;i&gt;\""]);

    let schema = BEACHES_SCHEMA.replace("depth", "width");
    let fields = [("of", id), ("title", "Ponds"), ("version", "2")];
    let preview = clerk.preview_specification(&fields, &[("schema", &schema)]).await;
    assert_contains_all(
        &preview,
        &["Replaces Lakes", "New columns:</strong> width", "are removed: 1."],
    );
    preview
}

async fn withdraw_unused_specification(clerk: &Clerk<'_>, id: &str) {
    let path = "/share/specifications/withdraw?lang=en";
    let question = clerk.open(&format!("{path}&id={id}")).await;
    assert_contains_all(&question, &["No dataset follows it."]);

    let receipt = clerk.submit(path, ("id", id), &[]).await;
    assert_contains_all(&receipt, &["has been withdrawn"]);
}

/// Returns the forms in the audit log that are about this id, newest first.
async fn logged_forms_about(node: &Node, id: &str) -> Vec<String> {
    let trace: Trace = request_as_operator(node, "GET", "/api/v1/trace").await.json();
    let about_id = trace.deeds.iter().filter(|deed| deed.about.as_deref() == Some(id));
    about_id.map(|deed| deed.path.trim_start_matches("/share/").to_owned()).collect()
}

#[tokio::test]
async fn a_clerk_takes_a_specification_from_preview_to_withdrawal() {
    let node = node_with_catalogues();
    let clerk = Clerk::with_beaches_specification(&node).await;

    let first_preview = preview_lakes_after_correcting_the_form(&clerk).await;
    assert_eq!(clerk.specifications().await.total, 1, "only Beaches, as a preview signs nothing");
    let receipt = clerk.publish_specification(&first_preview).await;
    assert_contains_all(&receipt, &["has been published", "template.xlsx"]);
    let id = clerk.specifications().await.specifications[1].id.to_string();

    let second_preview = preview_revision_of_lakes_as_ponds(&clerk, &id).await;
    let from_outdated_preview = clerk.publish_specification(&first_preview).await;
    assert_contains_all(&from_outdated_preview, &["The draft was changed in another window."]);
    clerk.publish_specification(&second_preview).await;
    let revised = clerk.specifications().await.specifications.remove(1);
    assert_eq!(revised.id.to_string(), id);
    assert_eq!(revised.title, "Ponds");

    withdraw_unused_specification(&clerk, &id).await;
    assert_eq!(clerk.specifications().await.total, 1);
    assert_eq!(
        logged_forms_about(&node, &id).await,
        ["specifications/withdraw", "specifications/publish", "specifications/publish"]
    );
}

#[tokio::test]
async fn a_specification_is_made_from_either_a_table_or_a_schema_file() {
    let node = node_with_catalogues();
    let clerk = Clerk::with_beaches_specification(&node).await;
    let lamps = "Street;Lamps\nHigh Street;4\nMill Lane;9\n";
    let dataset = clerk.publish_dataset(&[("a.csv", lamps)]).await;
    let title = ("title", "Lamps");
    let table = ("table", &*format!("{dataset}:a.csv"));

    let from_neither = clerk.preview_specification(&[title], &[]).await;
    assert_contains_all(&from_neither, &["Choose a table or a schema file"]);

    let from_csv_as_schema =
        clerk.preview_specification(&[title], &[("schema", THREE_BEACHES)]).await;
    assert_contains_all(&from_csv_as_schema, &["id=\"schema-error\""]);

    let from_both =
        clerk.preview_specification(&[title, table], &[("schema", BEACHES_SCHEMA)]).await;
    assert_contains_all(&from_both, &["not both"]);

    let from_table = clerk.preview_specification(&[title, table], &[]).await;
    assert_contains_all(&from_table, &["Columns (2)", "Street"]);

    // A new specification with the address of an existing one replaces it, and says so.
    clerk.join_without_mapping(&dataset).await;
    let replacement =
        clerk.preview_specification(&[title, table, ("iris", BEACHES_IRI)], &[]).await;
    assert_contains_all(&replacement, &["Replaces Beaches", "Datasets that follow it: 1."]);
}

async fn sign_in_as_reader(node: &Node) -> Browser<'_> {
    let body = r#"{"name": "reader", "role": "read"}"#;
    let made = send_as_operator(node, "POST", "/api/v1/tokens", "application/json", body).await;
    Browser::sign_in_with(node, &made.json::<MadeToken>().token).await
}

#[tokio::test]
async fn only_a_clerk_with_the_csrf_token_can_use_the_specification_forms() {
    let node = node_with_catalogues();
    let clerk = Clerk::with_beaches_specification(&node).await;
    let reader = sign_in_as_reader(&node).await;

    let readers_list = reader.get("/share/specifications?lang=en").await.text();
    assert_contains_all(&readers_list, &["Beaches"]);
    assert!(!readers_list.contains("New version"), "{readers_list}");
    assert_eq!(reader.get(SPECIFICATION_FORM).await.status, StatusCode::FORBIDDEN);

    let fields = [("id", clerk.specification.as_str())];
    for form in [
        MAPPING_FORM,
        SAVE_MAPPING,
        SPECIFICATION_FORM,
        "/share/files/join",
        "/share/files/leave",
        "/share/specifications/publish",
        "/share/specifications/withdraw",
    ] {
        let by_reader = reader.post(form, &fields).await;
        let without_csrf_token = clerk.browser.post_bare(form, &fields, &[]).await;
        assert_eq!(by_reader.status, StatusCode::FORBIDDEN, "{form}");
        assert_eq!(without_csrf_token.status, StatusCode::FORBIDDEN, "{form}");
    }
    assert_eq!(clerk.specifications().await.total, 1);
}

async fn publish_population_table(node: &Node, title: &str) -> String {
    let text = json!([{ "text": title, "language": "sv" }]);
    let form = json!({ "title": text, "description": text });
    let dataset = post_for_id(node, "/api/v1/datasets", &form).await;
    put_csv(node, &dataset, "folk.csv", "kommun;folkmängd\nHabo;13000\nHjo;9000\n").await;
    dataset
}

#[tokio::test]
async fn the_population_table_is_chosen_in_the_form() {
    let node = node_with_catalogues();
    let clerk = Clerk::with_beaches_specification(&node).await;
    let beaches = clerk.specification.as_str();
    let population = publish_population_table(&node, "Folkmängd per kommun").await;
    let form_path = format!("{SPECIFICATION_FORM}&of={beaches}");

    let form_before = clerk.open(&form_path).await;
    assert_contains_all(&form_before, &[&format!("value=\"{population}\">Folkmängd per kommun")]);

    let fields =
        [("of", beaches), ("title", "Beaches"), ("iris", BEACHES_IRI), ("population", &population)];
    let preview = clerk.preview_specification(&fields, &[]).await;
    assert_contains_all(&preview, &["Population table: ", "Folkmängd per kommun"]);

    clerk.publish_specification(&preview).await;
    let stored = node.index.specification(beaches).unwrap();
    assert_eq!(stored.definition.population.dataset, population);
    let form_after = clerk.open(&form_path).await;
    assert_contains_all(&form_after, &[&format!("value=\"{population}\" selected")]);
}
