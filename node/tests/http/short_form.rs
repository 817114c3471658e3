//! The short form for a dataset with a file: its folded sections, its defaults and its publisher.

use dela_node::site::Site;

use super::find_dataset_id;
use super::fixture::{Node, empty_node, node_with_branding};
use super::requests::{assert_contains, assert_contains_all, assert_lacks, get_page};
use super::share::{Browser, hidden_field, unmodified_fields};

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
pub(super) async fn submit_dataset_form(
    browser: &Browser<'_>,
    page: &str,
    changes: &[(&str, &str)],
) -> String {
    let all = unmodified_fields(page);
    let all = all.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    let kept = all.filter(|(name, _)| changes.iter().all(|(changed, _)| changed != name));
    let fields: Vec<_> = kept.chain(changes.iter().copied()).collect();
    browser.follow(&browser.post_bare("/share/dataset?lang=sv", &fields, &[]).await).await.text()
}

async fn assert_published_with_confirmed_table_and_chart(node: &Node, id: &str) {
    let page = get_page(node, &format!("/dataset/{id}?lang=en")).await;
    assert_contains_all(&page, &["has confirmed", "<figure class=\"chart\""]);
}

async fn assert_link_can_open_a_folded_field(browser: &Browser<'_>, preview: &str, field: &str) {
    let draft = hidden_field(preview, "draft");
    let form = browser.page(&format!("/share/dataset?draft={draft}&open={field}")).await;
    assert!(visible_fields(&form).contains(&field.to_owned()));
}

/// Adds the publisher's type and number to a dataset that was published without them.
async fn assert_publisher_can_be_completed_later(node: &Node, browser: &Browser<'_>, id: &str) {
    let advice = browser.page(&format!("/share/files?dataset={id}&lang=sv")).await;
    assert_contains_all(
        &advice,
        &["Utgivaren saknar typ", "open=publisher_number#publisher_number"],
    );

    let form = browser.page(&format!("/share/dataset?of={id}&lang=sv")).await;
    assert_contains(&unfolded(&form), "besök.csv");
    let typed = [("publisher_number", "999999-9999"), ("publisher_type", "LocalAuthority")];
    let preview = submit_dataset_form(browser, &form, &typed).await;
    assert_lacks(&preview, "#publisher_");
    browser.publish_preview(&preview).await;

    let turtle = get_page(node, &format!("/dataset/{id}.ttl")).await;
    assert_contains_all(&turtle, &["organisation/SE9999999999", "LocalAuthority"]);
    assert_contains_all(&turtle, &["\"bad\"@sv", "mailto:data@sjovik"]);
    let next_form = browser.page("/share/dataset?lang=sv").await;
    assert_contains(&unfolded(&next_form), "Sjöviks kommun, Kommun, 9999999999");
}

async fn assert_withdrawal_page_names_the_file(browser: &Browser<'_>, id: &str, name: &str) {
    let page = browser.page(&format!("/share/withdraw?id={id}&lang=sv")).await;
    assert_contains_all(&page, &["flyttas till papperskorgen", &format!("<li>{name}</li>")]);
}

#[tokio::test]
async fn a_file_needs_three_fields_and_the_publisher_can_be_completed_later() {
    let mut branding = Site::default();
    branding.email = Some("data@sjovik.example".to_owned());
    let node = node_with_branding(branding);
    let browser = Browser::sign_in(&node).await;

    // The style sheet shows `licence_other` only when another licence is chosen.
    let short_fields = ["title_sv", "description_sv", "licence", "licence_other"];
    let form = browser.upload_new_file("besök.csv", VISITS).await;
    assert_eq!(visible_fields(&form), short_fields);
    let defaults = ["Alla kan ladda ner filen", "data@sjovik.example", "Sjöviks kommun"];
    assert_contains_all(&unfolded(&form), &defaults);

    // The invalid number unfolds the publisher's section, and no other.
    let typed = [("licence", "CC-BY-4.0"), ("keywords_sv", "bad"), ("publisher_number", "12")];
    let with_error = submit_dataset_form(&browser, &form, &typed).await;
    let further_fields = &visible_fields(&with_error)[short_fields.len()..];
    assert_eq!(further_fields, ["publisher_name", "publisher_type", "publisher_number"]);

    let preview = submit_dataset_form(&browser, &with_error, &[("publisher_number", "")]).await;
    assert_contains(&unfolded(&preview), "value=\"CC-BY-4.0\" checked");
    assert_link_can_open_a_folded_field(&browser, &preview, "period_start").await;

    let published = browser.publish_preview(&preview).await;
    assert_contains(published.header("location"), "done=published");
    let id = find_dataset_id(&node, "besök").await;
    assert_published_with_confirmed_table_and_chart(&node, &id).await;
    assert_publisher_can_be_completed_later(&node, &browser, &id).await;
    assert_withdrawal_page_names_the_file(&browser, &id, "besök.csv").await;
}

#[tokio::test]
async fn warnings_and_missing_answers_are_never_folded() {
    // The node's agency has no name, and the file has a personal identity number.
    let node = empty_node();
    let browser = Browser::sign_in(&node).await;
    let file = "Namn;Personnummer\nEva Provperson;19121212-1212\n";
    let identity_number_warning = "har personnummer";

    let form = browser.upload_new_file("elever.csv", file).await;
    assert_contains(&unfolded(&form), identity_number_warning);
    assert!(visible_fields(&form).contains(&"licence".to_owned()));
    assert!(visible_fields(&form).contains(&"publisher_name".to_owned()));

    let unnamed = submit_dataset_form(&browser, &form, &[("access_rights", "NON_PUBLIC")]).await;
    let name_prompt = "Skriv organisationens namn";
    assert_contains(&unfolded(&unnamed), name_prompt);

    let restricted = submit_dataset_form(&browser, &unnamed, &[("publisher_name", "Ekby")]).await;
    let files_are_public_warning = "En publicerad fil är öppen för alla";
    assert_contains_all(&unfolded(&restricted), &[files_are_public_warning, "\"access_rights\""]);

    let typed = [("publisher_name", "Ekby"), ("access_rights", "PUBLIC"), ("licence", "")];
    let preview = unfolded(&submit_dataset_form(&browser, &restricted, &typed).await);
    let no_licence_warning = "Du har inte valt någon licens";
    assert_contains_all(
        &preview,
        &[no_licence_warning, identity_number_warning, "name=\"anyway\""],
    );
}
