//! Listed datasets in the web UI.

use dela_protocol::id::EntityId;

use super::{CC0, LEDGER, Lister, PREFIXES, catalogue, get, iri};
use crate::http::requests::assert_contains_all;
use crate::http::share::Browser;

#[tokio::test]
async fn pages_name_the_publisher_first_and_give_no_badge() {
    let (lister, _) = Lister::with_ledger().await;
    let id = lister.id("grannby");
    let page = async |path: &str| get(&lister.node, &format!("{path}lang=en")).await.text();

    let dataset = page(&format!("/dataset/{id}?")).await;
    assert_contains_all(
        &dataset,
        &["Grannby kommun</a>, listed by ", "mailto:data@grannby.example"],
    );
    // 405 is the highest quality score.
    assert!(!dataset.contains("Verified source") && !dataset.contains("of 405"), "{dataset}");
    assert_contains_all(&page("/search?q=reskontra&").await, &["Grannby kommun, listed by "]);
    assert_contains_all(
        &page(&format!("/search?listed_by={}&", lister.node.own)).await,
        &["listed by Sjöviks kommun"],
    );
    assert_contains_all(
        &page(&format!("/dataset/{id}/embed?")).await,
        &["Grannby kommun, listed by Sjöviks kommun"],
    );

    assert_contains_all(
        &page("/organisations?").await,
        &["Grannby kommun</a>", "Sjöviks kommun</a>"],
    );
    let found = page("/organisations?q=SJOVIK&").await;
    assert!(found.contains("Sjöviks kommun</a>") && !found.contains("Grannby"), "{found}");
    let own_page = page("/organisations?name=Grannby+kommun&").await;
    assert_contains_all(&own_page, &["data@grannby.example", &format!("/dataset/{id}")]);
}

#[tokio::test]
async fn a_question_about_others_data_leads_to_their_publisher() {
    let (lister, _) = Lister::with_ledger().await;
    let node = &lister.node;
    let turtle = PREFIXES.to_owned() + &catalogue("alv", "Myndigheten för älvar", "");
    node.world().other_publishes(&turtle);
    let form = async |id: &str| get(node, &format!("/ask?lang=en&about={id}")).await.text();

    let listed = form(&lister.id("grannby").to_string()).await;
    assert_contains_all(
        &listed,
        &["belongs to <strong>Grannby kommun", "mailto:data@grannby.example", "is not forwarded"],
    );
    let others = form(&EntityId::of(&node.other, &iri("alv")).to_string()).await;
    assert_contains_all(&others, &["belongs to <strong>Myndigheten för älvar"]);
    let own = lister.hits(&format!("agency={}", node.own)).await.remove(0);
    assert!(!form(own["id"].as_str().unwrap()).await.contains("belongs to"));
}

#[tokio::test]
async fn the_page_asks_whose_catalogue_it_is_and_then_manages_it() {
    let mut lister = Lister::new().await;
    let file = lister.file("grannby", LEDGER, CC0);
    let address = lister.serve(&[catalogue("grannby", "Grannby kommun", &file)]);
    let mut fields = vec![("address", &*address), ("every", "360"), ("grace", "72")];
    let browser = Browser::sign_in(&lister.node).await;
    let asked = browser.follow(&browser.post("/share/sources?lang=en", &fields).await).await.text();
    assert_contains_all(&asked, &["Choose whose catalogue it is", "Grannby kommun (1)", &address]);
    assert_eq!(lister.read("sources").await["sources"].as_array().unwrap().len(), 0);

    fields.extend([
        ("whose", "listed"),
        ("publishers", ""),
        ("excluded", ""),
        ("copy_files", "yes"),
    ]);
    browser.post("/share/sources", &fields).await;
    let source = lister.read("sources").await["sources"][0]["id"].take();
    lister.harvest(&format!("sources/{}", source.as_str().unwrap())).await;
    lister.check_links().await;

    let browser = Browser::sign_in(&lister.node).await;
    let id = lister.id("grannby").to_string();
    assert_contains_all(&browser.get("/share/sources?lang=en").await.text(), &["Listed datasets"]);
    assert_contains_all(
        &browser.get("/share/organisations?lang=en").await.text(),
        &["Similar to a specification", "Copied", &id],
    );
    let attach = [("dataset", &*id), ("specification", &*lister.specification)];
    browser.follow(&browser.post("/share/organisations/attach", &attach).await).await;
    assert_eq!(lister.sums().await.0, ["Grannby kommun 14"]);
    assert_contains_all(
        &browser.get(&format!("/share/files?lang=en&dataset={id}")).await.text(),
        &["You only list", "Supplier ledger"],
    );

    // The name is misspelt.
    let refused = browser.post("/share/organisations/exclude", &[("organisation", "Granby")]).await;
    assert_eq!(refused.status, 422);
    assert_contains_all(&refused.text(), &["value=\"Granby\""]);
    browser
        .follow(
            &browser
                .post("/share/organisations/exclude", &[("organisation", "Grannby kommun")])
                .await,
        )
        .await;
    assert_eq!(lister.hits("q=reskontra").await.len(), 0);
}

#[tokio::test]
async fn a_new_dataset_never_starts_with_a_listed_publisher() {
    let lister = Lister::new().await;
    let publisher = "; dct:publisher <https://grannby.example/org> . <https://grannby.example/org> \
                     dct:type <http://purl.org/adms/publishertype/LocalAuthority>";
    lister.list(&[catalogue("grannby", "Grannby kommun", publisher)]).await;
    let form = Browser::sign_in(&lister.node).await.get("/share/dataset").await.text();
    assert!(form.contains("value=\"Sjöviks kommun\"") && !form.contains("Grannby"), "{form}");
}
