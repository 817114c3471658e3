//! The form that describes a dataset: its preview, its errors, and the editing of a published one.

use axum::http::StatusCode;
use dela_protocol::api::SearchPage;

use super::{Browser, bicycle_dataset_form, bicycle_form_with, hidden_field, unmodified_fields};
use crate::http::fixture::{Node, empty_node, node_with_catalogues};
use crate::http::requests::{
    assert_contains, assert_contains_all, assert_in_order, assert_lacks, assert_status, count_hits,
    get_page,
};
use crate::http::sources::corpus;
use crate::http::{find_dataset_id, get};

async fn dataset_as_turtle(node: &Node, id: &str) -> String {
    get_page(node, &format!("/dataset/{id}.ttl")).await
}

/// Returns the first 100 datasets of a search with these further filters.
async fn search_datasets(node: &Node, filters: &str) -> SearchPage {
    get(node, &format!("/api/v1/datasets?kind=dataset&limit=100&{filters}")).await.json()
}

#[track_caller]
fn assert_faultless_preview_of_bicycles(preview: &str) {
    assert_contains(preview, "Så här blir det");
    assert_contains(preview, "&lt;b&gt;&quot;nära&quot;&lt;/b&gt;");
    // 405 is the highest quality score.
    assert_contains(preview, "av 405 poäng");
    assert_lacks(preview, "Måste rättas");
}

#[tokio::test]
async fn a_dataset_is_previewed_and_then_published_exactly_once() {
    // The form is titled "Räknade cyklar", and has a publisher of the type LocalAuthority.
    let form = bicycle_dataset_form();
    let node = node_with_catalogues();
    let browser = Browser::sign_in(&node).await;

    let blank = browser.page("/share/dataset?lang=sv").await;
    assert_contains(&blank, "data-live=\"/share/dataset/check?lang=sv\"");
    assert!(blank.len() < 100_000, "the page has {} bytes", blank.len());

    let preview = browser.submit("/share/dataset?lang=sv", &form).await;
    assert_faultless_preview_of_bicycles(&preview);
    assert_eq!(count_hits(&node, "cyklar").await, 0, "a preview publishes nothing");

    let published = browser.publish_preview(&preview).await;
    assert_contains(&browser.page_after(&published).await, "Publicerad.");
    let id = find_dataset_id(&node, "cyklar").await;
    assert_contains(&dataset_as_turtle(&node, &id).await, "publishertype/LocalAuthority");

    let with_same_title = browser.submit("/share/dataset?lang=sv", &form).await;
    assert_contains(&with_same_title, "har redan den titeln");

    let next_blank = browser.page("/share/dataset?lang=sv").await;
    assert_contains(&next_blank, "value=\"LocalAuthority\" selected");

    let second_click = browser.publish_preview(&preview).await;
    assert_contains(second_click.header("location"), &format!("done=published&id={id}"));
}

/// Checks the fragment that the page's script shows while the user types.
async fn assert_live_check_returns_a_fragment(browser: &Browser<'_>, faulty: &[(&str, &str)]) {
    let errors = browser.post("/share/dataset/check?lang=en", faulty).await;
    assert_status(&errors, StatusCode::OK);
    assert!(errors.text().starts_with("<h2>There is a problem"), "{}", errors.text());

    let score = browser.post("/share/dataset/check?lang=sv", &bicycle_dataset_form()).await.text();
    assert_contains(&score, "av 405");
    assert_lacks(&score, "<html");
}

#[tokio::test]
async fn a_faulty_form_keeps_the_typed_values_beside_its_errors() {
    let node = node_with_catalogues();
    let browser = Browser::sign_in(&node).await;
    let faulty_form_with_button = |button| {
        let mut fields =
            bicycle_form_with(&[("d0.access_url", "javascript:alert(1)"), ("do", button)]);
        fields.retain(|(name, _)| *name != "title_sv");
        fields
    };

    let sent = browser.post("/share/dataset?lang=en", &faulty_form_with_button("preview")).await;
    assert!(sent.header("location").ends_with("#errors"), "{}", sent.header("location"));
    let page = browser.page_after(&sent).await;
    assert_contains(&page, "<title>Error: Describe data");
    assert_contains(&page, "href=\"#title_en\">Enter a title</a>");
    assert_contains(&page, "aria-describedby=\"title_en-hint title_en-error\"");
    assert_contains_all(&page, &["href=\"#d0.access_url\"", "value=\"javascript:alert(1)\""]);
    let typed_description = "Antal cyklar per dygn &lt;b&gt;";
    let typed_email = "value=\"gata@sjovik.example\"";
    assert_contains_all(&page, &[typed_description, typed_email]);

    // The button that adds a distribution works without JavaScript, and reports no errors.
    let added = browser.post("/share/dataset?lang=en", &faulty_form_with_button("add")).await;
    assert!(added.header("location").ends_with("#d1"));
    let longer_form = browser.page_after(&added).await;
    assert_contains(&longer_form, "name=\"d1.access_url\"");
    assert_lacks(&longer_form, "id=\"errors\"");

    assert_live_check_returns_a_fragment(&browser, &faulty_form_with_button("add")).await;
}

#[tokio::test]
async fn an_imported_dataset_is_edited_without_losing_its_publisher() {
    // The fixture's dataset has markup in its title, and Sjöviks kommun as its publisher.
    let node = node_with_catalogues();
    let browser = Browser::sign_in(&node).await;
    let id = find_dataset_id(&node, "badplatser").await;
    let form = browser.page(&format!("/share/dataset?of={id}&lang=sv")).await;
    assert_contains(&form, "value=\"Badplatser &lt;/script&gt;");

    let edit = [
        ("of", &*hidden_field(&form, "of")),
        ("record", &*hidden_field(&form, "record")),
        ("title_sv", "Badplatser"),
        ("description_sv", "Var man kan bada."),
        ("themes", "ENVI"),
        ("do", "preview"),
    ];
    let preview = browser.submit("/share/dataset?lang=sv", &edit).await;
    let published = browser.publish_preview(&preview).await;

    assert_status(&published, StatusCode::SEE_OTHER);
    assert_eq!(find_dataset_id(&node, "badplatser").await, id);
    let turtle = dataset_as_turtle(&node, &id).await;
    assert_contains_all(&turtle, &["\"Badplatser\"@sv", "sjovik.example/> ", "Sjöviks kommun"]);

    // Neither an outdated form nor another agency's dataset can be edited.
    let outdated = browser.post("/share/dataset?lang=sv", &edit).await;
    assert_status(&outdated, StatusCode::CONFLICT);
    let foreign = search_datasets(&node, &format!("agency={}", node.other)).await.datasets[0].id;
    let foreign_form = browser.get(&format!("/share/dataset?of={foreign}")).await;
    assert_status(&foreign_form, StatusCode::NOT_FOUND);
}

/// Opens a dataset's form, saves it unchanged, and returns the URL of the resulting page.
async fn save_form_untouched(browser: &Browser<'_>, id: &str, language: &str) -> String {
    let page = browser.page(&format!("/share/dataset?of={id}&lang={language}")).await;
    let fields = unmodified_fields(&page);
    let fields: Vec<_> = fields.iter().map(|(name, text)| (name.as_str(), text.as_str())).collect();
    let preview =
        browser.page_after(&browser.post_bare("/share/dataset", &fields, &[]).await).await;
    browser.publish_preview(&preview).await.header("location").to_owned()
}

/// Replaces the agency's catalogue with a file of the test corpus.
async fn import_from_corpus(browser: &Browser<'_>, file: &str) {
    let catalogue = std::fs::read_to_string(corpus::folders()[0].join(file)).unwrap();
    browser.import("en", file, &catalogue).await;
    browser.post("/share/import/do", &[("allow_shrink", "yes")]).await;
}

#[tokio::test]
async fn saving_an_imported_datasets_form_untouched_changes_nothing() {
    let node = empty_node();
    let browser = Browser::sign_in(&node).await;

    let mut datasets_tried = 0;
    for catalogue in [
        "swedish/oppna-nordkusten.rdf",
        "swedish/raknebyran.rdf",
        "european/lowland-survey.ttl",
        "norwegian/felles-dugnad.jsonld",
        "us/saltmarsh-county.data.json",
    ] {
        import_from_corpus(&browser, catalogue).await;
        for dataset in search_datasets(&node, "").await.datasets {
            for language in ["sv", "en"] {
                let redirect =
                    save_form_untouched(&browser, &dataset.id.to_string(), language).await;
                assert!(redirect.contains("done=unchanged"), "{}: {redirect}", dataset.iri);
            }
            datasets_tried += 1;
        }
    }

    assert!(datasets_tried > 20, "only {datasets_tried} datasets");
}

fn selected_licences(form: &str) -> Vec<String> {
    let fields = unmodified_fields(form).into_iter();
    fields.filter(|(name, _)| name == "licence").map(|(_, key)| key).collect()
}

#[tokio::test]
async fn the_english_form_publishes_english_text_and_remembers_choices_for_the_next_dataset() {
    let node = empty_node();
    let browser = Browser::sign_in(&node).await;
    let english_form = "/share/dataset?lang=en";

    let blank = browser.page(english_form).await;
    assert_eq!(selected_licences(&blank), ["CC0-1.0"]);
    assert_contains(&blank, "Title in English");
    assert_in_order(&blank, ["name=\"title_en\"", "name=\"title_sv\""]);

    let fields = [
        ("title_en", "Counted bicycles"),
        ("description_en", "Bicycles per day."),
        ("licence", "CC-BY-4.0"),
        ("publisher_name", "Sjöviks kommun"),
        ("publisher_type", "LocalAuthority"),
        ("contact_email", "gata@sjovik.example"),
        ("d0.access_url", "sjovik.example/cykel.csv"),
        ("do", "preview"),
    ];
    let preview = browser.submit(english_form, &fields).await;
    assert_contains(&preview, "https://sjovik.example/cykel.csv");
    // The missing format blocks reuse, so it is listed before the advice on a specification.
    assert_in_order(&preview, ["#where\">Format", "#conforms_to"]);

    browser.publish_preview(&preview).await;
    let id = find_dataset_id(&node, "bicycles").await;
    assert_contains(&dataset_as_turtle(&node, &id).await, "\"Counted bicycles\"@en");

    // The next dataset gets the same licence, and the same publisher, which still lacks a number.
    assert_eq!(selected_licences(&browser.page(english_form).await), ["CC-BY-4.0"]);
    let next = [("title_en", "Bicycles"), ("description_en", "Bicycles."), ("do", "preview")];
    let next_preview = browser.submit(english_form, &next).await;
    assert_contains(&next_preview, "open=publisher_number#publisher_number");
}
