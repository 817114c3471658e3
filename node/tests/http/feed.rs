//! The change feed, which lists the latest event of every dataset.

use std::collections::BTreeMap;

use dela_catalogue::rdf::{self, Format};
use dela_protocol::id::EntityId;

use super::fixture::{Node, OWN, empty_node, node_with_catalogues, node_with_short_log};
use super::harvest::{dataset, numbered_datasets, path_of};
use super::requests::{assert_contains_all, expect_json, get_with_headers, request_as_operator};
use super::{assert_contains, assert_lacks, find_dataset_id, get, import_turtle, withdraw_dataset};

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
async fn copy_feed(node: &Node) -> Copied {
    let mut to_do = vec!["/feed".to_owned()];
    let mut seen = Vec::new();
    let mut copied: BTreeMap<String, (String, String, Vec<String>)> = BTreeMap::new();
    while let Some(path) = to_do.pop() {
        if seen.contains(&path) {
            continue;
        }

        let page = get_with_headers(node, &path, &[("accept", "application/n-quads")]).await;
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
fn last_activity<'a>(copied: &'a Copied, iri: &str) -> Option<&'a str> {
    copied.get(&format!("<{iri}>")).map(|(activity, _)| activity.as_str())
}

/// Returns the statements of an entity's last activity, one on each line.
fn statements_about(copied: &Copied, iri: &str) -> String {
    copied[&format!("<{iri}>")].1.join("\n")
}

#[tokio::test]
async fn a_copy_of_the_feed_follows_a_dataset_from_creation_to_withdrawal() {
    let node = empty_node();
    let baths = "https://data.sjovik.example/bad";

    expect_json(&import_turtle(&node, OWN).await);
    let created = copy_feed(&node).await;
    assert_eq!(created.len(), 3, "two datasets and the catalogue");
    assert_eq!(last_activity(&created, baths), Some("<Create>"));
    // An entry includes its distributions and its contact point.
    let air = statements_about(&created, "https://data.sjovik.example/luft");
    assert_contains_all(&air, &["file-type/CSV", "hasEmail"]);

    let baths_reworded = OWN.replace("Var man kan bada", "Var man får bada");
    expect_json(&import_turtle(&node, &baths_reworded).await);
    assert_eq!(last_activity(&copy_feed(&node).await, baths), Some("<Update>"));

    let id = find_dataset_id(&node, "badplatser").await;
    let with_reason = format!("/api/v1/datasets/{id}?reason=stängt");
    expect_json(&request_as_operator(&node, "DELETE", &with_reason).await);
    let withdrawn = copy_feed(&node).await;
    assert_eq!(last_activity(&withdrawn, baths), Some("<Delete>"));
    assert_eq!(statements_about(&withdrawn, baths), "");
}

#[tokio::test]
async fn a_long_feed_is_split_into_pages_that_are_always_revalidated() {
    let node = empty_node();
    node.world().other_publishes(&numbered_datasets(0..250));

    // The root links to stretches, and those to pages of 100 changes each.
    let stretches = linked_paths(&get(&node, "/feed").await.text());
    let pages = linked_paths(&get(&node, &stretches[0]).await.text());
    assert_eq!(pages.len(), 3, "{pages:?}");
    assert_eq!(copy_feed(&node).await.len(), 250);

    // A withdrawal can change even a full page.
    for page in &pages {
        assert_eq!(get(&node, page).await.header("cache-control"), "no-cache");
    }

    let future_page = pages[2].replace(".p2", ".p3");
    assert_eq!(get(&node, &future_page).await.status, 404);
    let page_of_another_log = "/feed/0123456789abcdef.p0";
    assert_eq!(get(&node, page_of_another_log).await.status, 410);
}

/// Returns the sorted, distinct paths that a `TriG` page's relations link to.
fn linked_paths(page: &str) -> Vec<String> {
    let links = page.split("tree:node <").skip(1).filter_map(|rest| rest.split('>').next());
    let mut paths: Vec<String> = links.map(|link| path_of(link).to_owned()).collect();
    paths.sort();
    paths.dedup();
    paths
}

#[tokio::test]
async fn the_feed_includes_changes_from_before_the_log() {
    let changes_in_log = 50;
    let node = node_with_short_log(changes_in_log);
    node.world().other_publishes(&numbered_datasets(0..60));
    for round in 1..5 {
        let sixty_new = numbered_datasets(round * 60..(round + 1) * 60);
        let one_retitled = dataset(round).replace("Nummer", "Ny");
        node.world().other_publishes(&(sixty_new + &one_retitled));
    }

    assert_eq!(copy_feed(&node).await.len(), 5 * 60);

    // The page `{log}.b` has the entries from before the log.
    let root = get(&node, "/feed").await.text();
    assert_eq!(root.matches("LessThanRelation").count(), 1, "{root}");
    let is_page_b = |path: &String| path.split_once('.').is_some_and(|(_, page)| page == "b");
    assert!(linked_paths(&root).iter().any(is_page_b), "{root}");
}

#[tokio::test]
async fn the_feed_is_offered_only_in_formats_with_named_graphs() {
    let node = node_with_catalogues();

    for (accept, format) in [
        ("*/*", Format::TriG),
        ("application/ld+json", Format::JsonLd),
        ("text/turtle, application/ld+json;q=0.5", Format::JsonLd),
    ] {
        let answer = get_with_headers(&node, "/feed", &[("accept", accept)]).await;
        assert_eq!(answer.header("content-type"), format.media_type(), "{accept}");
        let statements = rdf::parse(&answer.body, format, None).unwrap();
        assert!(statements.len() > 5);
    }

    let turtle = get_with_headers(&node, "/feed", &[("accept", "text/turtle")]).await;
    assert_eq!(turtle.status, 406);
    assert_contains(&turtle.text(), "application/trig, application/ld+json");
}

#[tokio::test]
async fn a_dataset_that_another_agency_still_publishes_is_not_listed_as_deleted() {
    let node = empty_node();
    let dataset = "<urn:x:1> a <http://www.w3.org/ns/dcat#Dataset> ;
        <http://purl.org/dc/terms/title> \"Samma\"@sv .";
    node.world().other_publishes(dataset);
    expect_json(&import_turtle(&node, dataset).await);

    let own_copy = EntityId::of(&node.own, "urn:x:1");
    withdraw_dataset(&node, &own_copy.to_string()).await;

    assert_eq!(last_activity(&copy_feed(&node).await, "urn:x:1"), Some("<Update>"));
}

#[tokio::test]
async fn an_empty_node_has_an_empty_feed_unless_it_is_recovering() {
    let node = empty_node();

    let feed = get(&node, "/feed").await;
    assert_eq!(feed.status, 200);
    assert_lacks(&feed.text(), "relation");

    node.world().recover();
    assert_eq!(get(&node, "/feed").await.status, 503);
}
