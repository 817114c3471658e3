//! The menus, the URLs of released pages, and advice that leads to its control.

use axum::http::StatusCode;

use super::file_distributions::publish_dataset;
use super::fixture::{empty_node, node_with_catalogues};
use super::get;
use super::requests::{assert_contains, assert_contains_all, assert_lacks, get_page, text_between};
use super::share::Browser;
use super::short_form::unfolded;

/// Returns the targets of the links in the menu with this label.
fn menu_links(page: &str, label: &str) -> Vec<String> {
    let menu = text_between(page, &format!("aria-label=\"{label}\""), "</nav>");
    let links = menu.split("href=\"").skip(1);
    links.map(|link| link.split('?').next().unwrap().to_owned()).collect()
}

/// Returns the first page of each section in the menu for staff.
async fn staff_sections(clerk: &Browser<'_>) -> Vec<String> {
    let overview = clerk.page("/share?lang=en").await;
    let label = text_between(&overview, "class=\"tools\"><nav aria-label=\"", "\"");
    menu_links(&overview, label)
}

/// Returns the pages of these sections, except for jobs and replicas, which the fixture lacks.
async fn pages_in_sections(clerk: &Browser<'_>, sections: &[String]) -> Vec<String> {
    let mut paths = Vec::new();
    for section in sections {
        let page = clerk.page(&format!("{}?lang=en", section.replace("jobs", "sources"))).await;
        paths.extend(menu_links(&page, "Pages in this section"));
    }
    paths.retain(|path| !["/share/jobs", "/share/replicas"].contains(&path.as_str()));
    paths
}

/// Returns the words of a page that are not folded away, in lower case.
fn visible_words(page: &str) -> Vec<String> {
    let shown = unfolded(page).to_lowercase();
    let texts = shown.split('<').filter_map(|tag| Some(tag.split_once('>')?.1));
    texts.flat_map(|text| text.split([' ', ',', '.', ':'])).map(str::to_owned).collect()
}

#[tokio::test]
async fn no_page_in_a_menu_shows_jargon_in_swedish() {
    let node = node_with_catalogues();
    let clerk = Browser::sign_in(&node).await;
    let jargon = ["nod", "noden", "noder", "federation", "federationen", "jobb", "gib", "govern"];

    let main_menu = menu_links(&get_page(&node, "/?lang=en").await, "Main menu");
    assert_eq!(main_menu, ["/search", "/notes"]);
    let sections = staff_sections(&clerk).await;
    assert_eq!(sections.len(), 5);
    let staff_menus = pages_in_sections(&clerk, &sections).await;
    let network_menu = menu_links(&get_page(&node, "/report?lang=en").await, "Network");
    let other_pages = ["/specifications", "/report", "/guide"].map(str::to_owned).to_vec();

    for path in [main_menu, staff_menus, network_menu, other_pages].concat() {
        let page = clerk.page(&format!("{path}?lang=sv")).await;
        for word in visible_words(&page) {
            assert!(!jargon.contains(&word.as_str()), "{path} has {word}");
        }
    }
}

#[tokio::test]
async fn urls_of_earlier_releases_redirect_to_their_content() {
    let node = node_with_catalogues();
    let year_in_review = format!("/agency/{}/year?lang=en", node.own);

    for (old_url, heading) in [
        ("/insight/agencies?sort=points&lang=en", "<h1>Members"),
        ("/federation?state=complete&sort=confirmed&lang=en", "<h1>Members"),
        ("/campaigns?lang=en", "<h1>Compare municipalities"),
        (&year_in_review, "Our year"),
    ] {
        let redirect = get(&node, old_url).await;
        assert_eq!(redirect.status, StatusCode::PERMANENT_REDIRECT, "{old_url}");
        let target = get(&node, redirect.header("location")).await;
        assert_contains(&target.text(), heading);
    }
}

#[tokio::test]
async fn advice_leads_to_the_field_of_each_dataset_that_lacks_it() {
    let node = empty_node();
    let link = "dcat:distribution [ dcat:downloadURL <https://provby.example/a.csv> ]";
    let without_keyword = publish_dataset(&node, "a", link).await;
    let with_keyword = publish_dataset(&node, "b", "dcat:keyword \"bad\"@sv").await;
    let clerk = Browser::sign_in(&node).await;

    let overview = clerk.page("/share?lang=en").await;
    assert_contains_all(&overview, &["Read the files that you link to", "/share/datasets?lacks="]);

    let lacking = clerk.page("/share/datasets?lacks=keyword_usage&lang=sv").await;
    assert_contains(&lacking, &format!("of={without_keyword}&amp;open=keywords_sv"));
    assert_lacks(&lacking, &with_keyword);
}
