//! Listed datasets in the web UI.

use super::*;
use crate::http::share::Browser;

#[tokio::test]
async fn every_page_names_the_publisher_before_the_lister() {
    let lister = Lister::with_grannbys_ledger().await;
    let node = &lister.node;
    let dataset_path = format!("/dataset/{}", lister.dataset_id("grannby"));

    let dataset = get_page(node, &format!("{dataset_path}?lang=en")).await;
    assert_contains_all(
        &dataset,
        &["Grannby kommun</a>, listed by ", "mailto:data@grannby.example"],
    );
    assert!(!dataset.contains("Verified source"), "{dataset}");
    assert!(!dataset.contains("of 405"), "it has a quality score: {dataset}");

    let search = get_page(node, "/search?q=reskontra&lang=en").await;
    assert_contains_all(&search, &["Grannby kommun, listed by "]);
    let search_by_lister = get_page(node, &format!("/search?listed_by={}&lang=en", node.own)).await;
    assert_contains_all(&search_by_lister, &["listed by Sjöviks kommun"]);
    let embedded = get_page(node, &format!("{dataset_path}/embed?lang=en")).await;
    assert_contains_all(&embedded, &["Grannby kommun, listed by Sjöviks kommun"]);

    assert_grannby_is_among_the_organisations(node, &dataset_path).await;
}

async fn assert_grannby_is_among_the_organisations(node: &Node, dataset_path: &str) {
    let all = get_page(node, "/organisations?lang=en").await;
    assert_contains_all(&all, &["Grannby kommun</a>", "Sjöviks kommun</a>"]);

    let filtered = get_page(node, "/organisations?q=SJOVIK&lang=en").await;
    assert_contains_all(&filtered, &["Sjöviks kommun</a>"]);
    assert!(!filtered.contains("Grannby"), "{filtered}");

    let grannbys_page = get_page(node, "/organisations?name=Grannby+kommun&lang=en").await;
    assert_contains_all(&grannbys_page, &["data@grannby.example", dataset_path]);
}

async fn question_form_about(node: &Node, dataset: impl std::fmt::Display) -> String {
    get_page(node, &format!("/ask?lang=en&about={dataset}")).await
}

#[tokio::test]
async fn a_question_about_others_data_leads_to_their_publisher() {
    let lister = Lister::with_grannbys_ledger().await;
    let node = &lister.node;
    lister.member_publishes(ledger("alv", "Myndigheten för älvar"));
    let own_datasets = lister.search_for_field(&format!("agency={}", node.own), "id").await;

    let about_listed = question_form_about(node, lister.dataset_id("grannby")).await;
    let about_members = question_form_about(node, lister.members_dataset_id("alv")).await;
    let about_own = question_form_about(node, &own_datasets[0]).await;

    assert_contains_all(
        &about_listed,
        &["belongs to <strong>Grannby kommun", "mailto:data@grannby.example", "is not forwarded"],
    );
    assert_contains_all(&about_members, &["belongs to <strong>Myndigheten för älvar"]);
    assert!(!about_own.contains("belongs to"));
}

/// Adds a listed source with the form, which first has to ask whose catalogue it is.
async fn add_source_in_web_ui(lister: &mut Lister, address: &str) {
    let clerk = Browser::sign_in(&lister.node).await;
    let mut fields = vec![("address", address), ("every", "360"), ("grace", "72")];

    let submitted = clerk.post("/share/sources?lang=en", &fields).await;
    let question = clerk.follow(&submitted).await.text();
    assert_contains_all(
        &question,
        &["Choose whose catalogue it is", "Grannby kommun (1)", address],
    );
    assert_eq!(lister.get_json("sources").await["sources"], json!([]));

    fields.extend([
        ("whose", "listed"),
        ("publishers", ""),
        ("excluded", ""),
        ("copy_files", "yes"),
    ]);
    clerk.post("/share/sources", &fields).await;
    let sources = lister.get_json("sources").await;
    lister.source = format!("sources/{}", sources["sources"][0]["id"].as_str().unwrap());
}

async fn assert_clerk_can_attach_the_dataset(lister: &Lister, clerk: &Browser<'_>) {
    let id = lister.dataset_id("grannby").to_string();
    let organisations = clerk.get("/share/organisations?lang=en").await.text();
    assert_contains_all(&organisations, &["Similar to a specification", "Copied", &id]);

    let fields = [("dataset", &*id), ("specification", &*lister.specification)];
    let attached = clerk.post("/share/organisations/attach", &fields).await;
    clerk.follow(&attached).await;

    assert_eq!(lister.sums_by_publisher().await, json!({GRANNBY: LEDGER_SUM}));
    let files_page = clerk.get(&format!("/share/files?lang=en&dataset={id}")).await.text();
    assert_contains_all(&files_page, &["You only list", "Supplier ledger"]);
}

async fn assert_clerk_can_exclude_the_publisher(lister: &Lister, clerk: &Browser<'_>) {
    let misspelt = clerk.post("/share/organisations/exclude", &[("organisation", "Granby")]).await;
    assert_eq!(misspelt.status, 422);
    assert_contains_all(&misspelt.text(), &["value=\"Granby\""]);

    let excluded = clerk.post("/share/organisations/exclude", &[("organisation", GRANNBY)]).await;
    clerk.follow(&excluded).await;
    assert!(lister.ledger_iris().await.is_empty());
}

#[tokio::test]
async fn a_clerk_manages_a_listed_catalogue_in_the_web_ui() {
    let mut lister = Lister::new().await;
    let file = lister.serve_file("grannby", LEDGER);
    let address = lister.serve_portal(&[ledger("grannby", GRANNBY).with_file(&file)]);

    add_source_in_web_ui(&mut lister, &address).await;
    lister.harvest().await;
    lister.check_links().await;

    let clerk = Browser::sign_in(&lister.node).await;
    let sources_page = clerk.get("/share/sources?lang=en").await.text();
    assert_contains_all(&sources_page, &["Listed datasets"]);
    assert_clerk_can_attach_the_dataset(&lister, &clerk).await;
    assert_clerk_can_exclude_the_publisher(&lister, &clerk).await;
}

#[tokio::test]
async fn a_new_dataset_never_starts_with_a_listed_publisher() {
    let mut lister = Lister::new().await;
    let full_publisher = "dct:publisher <https://grannby.example/org> . \
        <https://grannby.example/org> dct:type <http://purl.org/adms/publishertype/LocalAuthority>";
    lister.list(&[ledger("grannby", GRANNBY).with_property(full_publisher)]).await;
    let clerk = Browser::sign_in(&lister.node).await;

    let form = clerk.get("/share/dataset").await.text();

    assert_contains_all(&form, &[&format!("value=\"{OWN_AGENCY}\"")]);
    assert!(!form.contains("Grannby"), "{form}");
}
