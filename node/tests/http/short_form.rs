//! The short form for a dataset with a file: its folded sections, its defaults and its publisher.

use dela_node::site::Site;

use super::fixture::{empty_node, node_with_branding};
use super::share::{Browser, hidden_field, unmodified_fields};
use super::{Answer, find_dataset_id, get};

const VISITS: &str = "Bad;Besök\nÅviken;120\nAlsjön;45\nBergtjärn;80\n";

/// Returns the markup that is not inside a closed `details` element, apart from its summary.
pub(super) fn unfolded(page: &str) -> String {
    let mut shown = String::new();
    let mut folds = Vec::new();
    let mut in_summary = false;
    for part in page.split('<').skip(1) {
        let tag = part.split('>').next().unwrap();
        match tag.split(' ').next().unwrap() {
            "details" => folds.push(tag.split(' ').any(|word| word == "open")),
            "/details" => drop(folds.pop()),
            "summary" => in_summary = true,
            "/summary" => in_summary = false,
            _ => {}
        }
        if folds[..folds.len() - usize::from(in_summary)].iter().all(|is_open| *is_open) {
            shown.push('<');
            shown.push_str(part);
        }
    }
    shown
}

/// Returns the names of the fields of the description that a clerk sees.
fn visible_fields(page: &str) -> Vec<String> {
    let shown = unfolded(page);
    let (_, form) = shown.split_once("<div class=\"describe\"").unwrap();
    let tags = form.split("</form>").next().unwrap().split('<');
    let tags = tags.filter(|tag| !tag.starts_with("button") && !tag.contains("type=\"hidden\""));
    let names = tags.filter_map(|tag| tag.split_once(" name=\"")?.1.split('"').next());
    let names = names.filter(|name| !["candidate", "chart_title"].contains(name));
    let mut names: Vec<String> = names.map(str::to_owned).collect();
    names.dedup();
    names
}

/// Submits the form of a page as a browser would, with some fields changed.
pub(super) async fn submit(browser: &Browser<'_>, page: &str, changes: &[(&str, &str)]) -> String {
    let all = unmodified_fields(page);
    let all = all.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    let kept = all.filter(|(name, _)| changes.iter().all(|(changed, _)| changed != name));
    let fields: Vec<_> = kept.chain(changes.iter().copied()).collect();
    browser.follow(&browser.post_bare("/share/dataset?lang=sv", &fields, &[]).await).await.text()
}

async fn publish(browser: &Browser<'_>, preview: &str) -> Answer {
    let draft = hidden_field(preview, "draft");
    browser.post("/share/dataset/publish?lang=sv", &[("draft", &draft)]).await
}

#[tokio::test]
async fn a_file_needs_three_fields_and_the_publisher_can_be_completed_later() {
    let mut site = Site::default();
    site.email = Some("data@sjovik.example".to_owned());
    let node = node_with_branding(site);
    let browser = Browser::sign_in(&node).await;
    let form = browser.follow(&browser.begin_with_file("", "besök.csv", VISITS).await).await.text();
    // The style sheet shows `licence_other` only when another licence is chosen.
    assert_eq!(visible_fields(&form), ["title_sv", "description_sv", "licence", "licence_other"]);
    for text in ["Alla kan ladda ner filen", "data@sjovik.example", "Sjöviks kommun"] {
        assert!(unfolded(&form).contains(text), "{text}: {form}");
    }

    // A fault opens its section and no other, and folded values survive.
    let typed = [("licence", "CC-BY-4.0"), ("keywords_sv", "bad"), ("publisher_number", "12")];
    let form = submit(&browser, &form, &typed).await;
    assert_eq!(
        visible_fields(&form)[4..],
        ["publisher_name", "publisher_type", "publisher_number"]
    );
    let preview = submit(&browser, &form, &[("publisher_number", "")]).await;
    let shown = unfolded(&preview);
    assert!(shown.contains("value=\"CC-BY-4.0\" checked"), "{preview}");
    let draft = hidden_field(&preview, "draft");
    let linked = browser.get(&format!("/share/dataset?draft={draft}&open=period_start")).await;
    assert!(visible_fields(&linked.text()).contains(&"period_start".to_owned()));
    assert!(publish(&browser, &preview).await.header("location").contains("done=published"));
    let id = find_dataset_id(&node, "besök").await;
    let page = get(&node, &format!("/dataset/{id}?lang=en")).await.text();
    assert!(page.contains("has confirmed") && page.contains("<figure class=\"chart\""), "{page}");

    let page = browser.get(&format!("/share/files?dataset={id}&lang=sv")).await.text();
    assert!(page.contains("Utgivaren saknar typ"), "{page}");
    assert!(page.contains("open=publisher_number#publisher_number"), "{page}");

    // The number and the type that were skipped are still there when the dataset is edited.
    let form = browser.get(&format!("/share/dataset?of={id}&lang=sv")).await.text();
    assert!(unfolded(&form).contains("besök.csv"), "{form}");
    let typed = [("publisher_number", "999999-9999"), ("publisher_type", "LocalAuthority")];
    let preview = submit(&browser, &form, &typed).await;
    assert!(!preview.contains("#publisher_"), "{preview}");
    publish(&browser, &preview).await;
    let turtle = get(&node, &format!("/dataset/{id}.ttl")).await.text();
    for text in ["organisation/SE9999999999", "LocalAuthority", "\"bad\"@sv", "mailto:data@sjovik"]
    {
        assert!(turtle.contains(text), "{text}: {turtle}");
    }
    let next = browser.get("/share/dataset?lang=sv").await.text();
    assert!(unfolded(&next).contains("Sjöviks kommun, Kommun, 9999999999"), "{next}");
    let page = browser.get(&format!("/share/withdraw?id={id}&lang=sv")).await.text();
    assert!(page.contains("flyttas till papperskorgen") && page.contains("<li>besök.csv</li>"));
}

#[tokio::test]
async fn privacy_findings_the_access_rule_and_missing_answers_are_never_folded() {
    let node = empty_node();
    let browser = Browser::sign_in(&node).await;
    let file = "Namn;Personnummer\nEva Provperson;19121212-1212\n";
    let form = browser.follow(&browser.begin_with_file("", "elever.csv", file).await).await.text();
    assert!(unfolded(&form).contains("har personnummer"), "{form}");
    assert!(visible_fields(&form).contains(&"licence".to_owned()));
    // An agency without a name is prompted for one.
    assert!(visible_fields(&form).contains(&"publisher_name".to_owned()));
    let form = submit(&browser, &form, &[("access_rights", "NON_PUBLIC")]).await;
    assert!(unfolded(&form).contains("Skriv organisationens namn"), "{form}");
    let form = submit(&browser, &form, &[("publisher_name", "Ekby")]).await;
    for text in ["En publicerad fil är öppen för alla", "\"access_rights\""] {
        assert!(unfolded(&form).contains(text), "{text}: {form}");
    }
    let typed = [("publisher_name", "Ekby"), ("access_rights", "PUBLIC"), ("licence", "")];
    let preview = unfolded(&submit(&browser, &form, &typed).await);
    for text in ["Du har inte valt någon licens", "har personnummer", "name=\"anyway\""] {
        assert!(preview.contains(text), "{text}: {preview}");
    }
}
