//! The change feed, which lists the latest event of every dataset.

use std::collections::BTreeMap;

use dela_catalogue::rdf::{self, Format};

use super::fixture::node_with_short_log;
use super::harvest::{dataset, path_of};
use super::requests::request_with_headers;
use super::*;

const AS: &str = "https://www.w3.org/ns/activitystreams#";
const NODE: &str = "<https://w3id.org/tree#node> <";

/// A client's copy of the feed: the last activity and the statements of each entity.
type Copied = BTreeMap<String, (String, Vec<String>)>;

/// Returns the values of a property in N-Quads, by subject.
fn values<'a>(text: &'a str, property: &str) -> Vec<(&'a str, &'a str)> {
    let infix = format!(" <{property}> ");
    text.lines().filter_map(|line| line.strip_suffix(" .")?.split_once(&infix)).collect()
}

/// Copies the whole feed by following its links from the root.
async fn copy(node: &Node) -> Copied {
    let mut to_do = vec!["/feed".to_owned()];
    let mut seen = Vec::new();
    let mut copied: BTreeMap<String, (String, String, Vec<String>)> = BTreeMap::new();
    while let Some(path) = to_do.pop() {
        if seen.contains(&path) {
            continue;
        }

        let page =
            request_with_headers(node, "GET", &path, &[("accept", "application/n-quads")]).await;
        assert_eq!(page.status, 200, "{path}: {}", page.text());
        let page = page.text();
        let links = page.split(NODE).skip(1).filter_map(|rest| rest.split('>').next());
        to_do.extend(links.map(|link| path_of(link).to_owned()));

        let published: BTreeMap<_, _> =
            values(&page, &format!("{AS}published")).into_iter().collect();
        let types: BTreeMap<_, _> =
            values(&page, "http://www.w3.org/1999/02/22-rdf-syntax-ns#type").into_iter().collect();
        for (activity, object) in values(&page, &format!("{AS}object")) {
            let graph = format!(" {activity} .");
            let said = page.lines().filter_map(|line| line.strip_suffix(&graph));
            let said = said.filter(|line| !line.contains("tree#member"));
            let entry = (
                published[activity].to_owned(),
                types[activity].replace(AS, ""),
                said.map(str::to_owned).collect(),
            );
            let newest = copied.entry(object.to_owned()).or_insert_with(|| entry.clone());
            if newest.0 <= entry.0 {
                *newest = entry;
            }
        }

        seen.push(path);
    }

    copied.into_iter().map(|(iri, (_, done, said))| (iri, (done, said))).collect()
}

/// Returns the type of an entity's last activity, such as `<Create>`.
fn done<'a>(copied: &'a Copied, iri: &str) -> Option<&'a str> {
    copied.get(&format!("<{iri}>")).map(|(done, _)| done.as_str())
}

#[tokio::test]
async fn a_copy_of_the_feed_matches_the_index_and_has_the_withdrawals() {
    let node = empty_node();
    let answer = send_as_operator(&node, "POST", "/api/v1/imports", "text/turtle", OWN).await;
    assert_eq!(answer.status, 200, "{}", answer.text());
    let copied = copy(&node).await;
    assert_eq!(copied.len(), 3, "two datasets and the catalogue");
    assert_eq!(done(&copied, "https://data.sjovik.example/bad"), Some("<Create>"));
    let (_, said) = &copied["<https://data.sjovik.example/luft>"];
    assert!(said.iter().any(|line| line.contains("file-type/CSV")), "{said:#?}");
    assert!(said.iter().any(|line| line.contains("hasEmail")), "the contact is inside: {said:#?}");

    let other = OWN.replace("Var man kan bada", "Var man får bada");
    let answer = send_as_operator(&node, "POST", "/api/v1/imports", "text/turtle", &other).await;
    assert_eq!(answer.status, 200, "{}", answer.text());
    let bad = find_dataset_id(&node, "badplatser").await;
    let copied = copy(&node).await;
    assert_eq!(done(&copied, "https://data.sjovik.example/bad"), Some("<Update>"));

    let path = format!("/api/v1/datasets/{bad}?reason=stängt");
    let answer = send_as_operator(&node, "DELETE", &path, "text/plain", "").await;
    assert!(answer.status.is_success(), "{}", answer.text());
    let copied = copy(&node).await;
    assert_eq!(done(&copied, "https://data.sjovik.example/bad"), Some("<Delete>"));
    assert_eq!(copied["<https://data.sjovik.example/bad>"].1, [] as [String; 0]);
}

#[tokio::test]
async fn even_a_full_page_is_revalidated_because_a_withdrawal_changes_it() {
    let node = empty_node();
    let many: String = (0..250).map(dataset).collect();
    node.world().other_publishes(&many);
    // The root links to stretches, and those to pages of 100 changes each.
    let stretch = follow(&get(&node, "/feed").await.text()).remove(0);
    let pages = follow(&get(&node, &stretch).await.text());
    assert_eq!(pages.len(), 3, "{pages:?}");
    for page in &pages {
        assert_eq!(get(&node, page).await.header("cache-control"), "no-cache");
    }
    assert_eq!(copy(&node).await.len(), 250);

    // A page that does not exist yet, and a page of another log.
    let next = pages[2].replace(".p2", ".p3");
    assert_eq!(get(&node, &next).await.status, 404);
    assert_eq!(get(&node, "/feed/0123456789abcdef.p0").await.status, 410);
}

/// Returns the sorted, distinct paths that a `TriG` page's relations link to.
fn follow(page: &str) -> Vec<String> {
    let links = page.split("tree:node <").skip(1).filter_map(|rest| rest.split('>').next());
    let mut paths: Vec<String> = links.map(|link| path_of(link).to_owned()).collect();
    paths.sort();
    paths.dedup();
    paths
}

#[tokio::test]
async fn the_feed_includes_changes_from_before_the_log() {
    let node = node_with_short_log(50);
    for turn in 0..5 {
        let new: String = (turn * 60..(turn + 1) * 60).map(dataset).collect();
        // Change an older dataset, so that it is still in the log.
        let again = if turn > 0 { dataset(turn) } else { String::new() };
        let turtle = format!("{new}{}", again.replace("Nummer", "Ny"));
        node.world().other_publishes(&turtle);
    }

    // The log keeps only the last 50 changes. The page `b` has the entries from before them.
    let root = get(&node, "/feed").await.text();
    assert_eq!(root.matches("LessThanRelation").count(), 1, "{root}");
    assert_eq!(copy(&node).await.len(), 300);
    assert!(
        follow(&root).iter().any(|path| path.split_once('.').is_some_and(|(_, part)| part == "b")),
        "{root}"
    );
}

#[tokio::test]
async fn the_feed_is_offered_only_in_formats_with_named_graphs() {
    let node = node_with_catalogues();
    for (accept, format) in [
        ("*/*", Format::TriG),
        ("application/ld+json", Format::JsonLd),
        ("text/turtle, application/ld+json;q=0.5", Format::JsonLd),
    ] {
        let answer = request_with_headers(&node, "GET", "/feed", &[("accept", accept)]).await;
        assert_eq!(answer.header("content-type"), format.media_type(), "{accept}");
        assert!(rdf::parse(&answer.body, format, None).unwrap().len() > 5);
    }
    let refused = request_with_headers(&node, "GET", "/feed", &[("accept", "text/turtle")]).await;
    assert_eq!(refused.status, 406);
    assert!(refused.text().contains("application/trig, application/ld+json"), "{}", refused.text());
}

#[tokio::test]
async fn a_dataset_that_another_agency_still_publishes_is_not_listed_as_deleted() {
    let node = empty_node();
    let dataset = "<urn:x:1> a <http://www.w3.org/ns/dcat#Dataset> ;
        <http://purl.org/dc/terms/title> \"Samma\"@sv .";
    node.world().other_publishes(dataset);
    let answer = send_as_operator(&node, "POST", "/api/v1/imports", "text/turtle", dataset).await;
    assert_eq!(answer.status, 200, "{}", answer.text());
    let page: SearchPage = get(&node, "/api/v1/datasets?q=samma").await.json();
    let own = page.datasets.iter().find(|found| found.agency == node.own).unwrap().id;
    let answer =
        send_as_operator(&node, "DELETE", &format!("/api/v1/datasets/{own}"), "text/plain", "")
            .await;
    assert!(answer.status.is_success(), "{}", answer.text());
    assert_eq!(done(&copy(&node).await, "urn:x:1"), Some("<Update>"));
}

#[tokio::test]
async fn an_empty_node_has_an_empty_feed() {
    let node = empty_node();
    let answer = get(&node, "/feed").await;
    assert_eq!(answer.status, 200);
    assert!(!answer.text().contains("relation"), "{}", answer.text());
    node.world().recover();
    assert_eq!(get(&node, "/feed").await.status, 503);
}
