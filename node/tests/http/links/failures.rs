//! Links that deliver an error, a part or nothing, with a successful status.

use dela_catalogue::language::Language;
use serde_json::Value;

use super::super::held::{held_editions, only_held_edition, sample_table};
use super::super::notices::Program;
use super::{
    CSV, DAY, JSON, LinkState, Node, Site, begin, dataset, empty_node, get, links, publish, read,
    send_as_operator, turn,
};

const ERROR: &str = r#"{"error":{"code":499,"message":"Token Required","details":[]}}"#;
const LOGIN_PAGE: &str = "<!DOCTYPE html>\n<title>Logga in</title>";

/// Returns the response of the table API.
async fn rows(node: &Node) -> Value {
    get(node, &format!("/api/v1/datasets/{}/rows", dataset(node).await.summary.id)).await.json()
}

/// Returns a node that has fetched `content` from `path`.
async fn linked(path: &str, content: &str) -> (Node, Site) {
    let node = empty_node();
    let site = Site::start();
    site.serve(path, CSV, content);
    publish(&node, &[site.address(path)]).await;
    turn(&node, true).await;
    read(&node.link_reader, begin()).await;
    (node, site)
}

#[tokio::test]
async fn an_error_document_is_not_shared_as_a_first_edition() {
    let (node, _site) = linked("/lekplatser.geojson", ERROR).await;
    assert!(dataset(&node).await.files.is_empty());
    let link = links(&node).await.remove(0);
    assert_eq!(link.state, LinkState::Failing);
    assert!(link.reason.unwrap().contains("an error message instead of data"));
}

#[tokio::test]
async fn a_link_follows_its_file_to_a_new_name() {
    let (node, site) = linked("/a.csv", &sample_table(50, 0)).await;
    let files = format!("/api/v1/datasets/{}/files", dataset(&node).await.summary.id);
    let names = async || -> Vec<String> {
        dataset(&node).await.files.into_iter().map(|file| file.name).collect()
    };
    let name = names().await.remove(0);
    send_as_operator(
        &node,
        "POST",
        &format!("{files}?name=b.csv&replaces={name}"),
        CSV,
        &sample_table(50, 0),
    )
    .await;

    site.serve("/a.csv", CSV, sample_table(51, 0));
    read(&node.link_reader, begin().after(DAY)).await;
    assert_eq!(names().await, ["b.csv"]);
    assert_eq!(rows(&node).await["total"], 51);

    // A person's own edition is not replaced, and the link does not add its file beside it.
    send_as_operator(
        &node,
        "POST",
        &format!("{files}?name=c.csv&replaces=b.csv"),
        CSV,
        &sample_table(52, 1),
    )
    .await;
    site.serve("/a.csv", CSV, sample_table(53, 0));
    for day in [3, 5] {
        read(&node.link_reader, begin().after(DAY * day)).await;
        assert_eq!(links(&node).await[0].state, LinkState::ByHand);
        assert_eq!(names().await, ["c.csv"]);
        turn(&node, true).await;
    }
}

#[tokio::test]
async fn a_link_is_fetched_again_after_its_held_edition_is_accepted_or_discarded() {
    let (node, site) = linked("/a.csv", &sample_table(50, 0)).await;
    // The file shrinks from 50 rows to 10, so the edition is held. It is then discarded.
    site.serve("/a.csv", CSV, sample_table(10, 0));
    read(&node.link_reader, begin().after(DAY)).await;
    assert_eq!(links(&node).await[0].state, LinkState::Sensitive);
    send_as_operator(&node, "DELETE", &only_held_edition(&node).await.0, JSON, "").await;
    assert_eq!(links(&node).await[0].state, LinkState::Shared);

    // The next check holds the same edition again, and this time it is accepted.
    read(&node.link_reader, begin().after(DAY * 2)).await;
    let accept = format!("{}/accept", only_held_edition(&node).await.0);
    assert_eq!(send_as_operator(&node, "POST", &accept, JSON, "").await.status, 200);
    assert_eq!(rows(&node).await["total"], 10);

    site.serve("/a.csv", CSV, sample_table(11, 0));
    read(&node.link_reader, dela_os::clock::now().after(DAY)).await;
    assert_eq!(rows(&node).await["total"], 11);
    assert!(
        node.publisher.own_files().uploaded(&dataset(&node).await.summary.id).unwrap().is_empty()
    );
}

#[tokio::test]
async fn a_held_failed_export_needs_force() {
    let (node, site) = linked("/a.csv", &sample_table(50, 0)).await;
    site.serve("/a.csv", CSV, LOGIN_PAGE);
    read(&node.link_reader, begin().after(DAY)).await;
    let (path, rule) = only_held_edition(&node).await;
    assert_eq!(rule, "failed-export");
    assert_eq!(
        send_as_operator(&node, "POST", &format!("{path}/accept"), JSON, "").await.status,
        422
    );

    publish(&node, &[]).await;
    read(&node.link_reader, begin().after(DAY)).await;
    assert_eq!(node.files_in("held"), 0, "its link is gone");
}

#[tokio::test]
async fn a_page_of_an_api_is_held_and_stays_marked_once_it_is_accepted() {
    const ITEMS: &str = "/collections/bad/items";
    let (node, site) = linked(ITEMS, &sample_table(10, 0)).await;
    assert!(dataset(&node).await.files.is_empty());
    let (path, rule) = only_held_edition(&node).await;
    assert_eq!(rule, "partial-table");
    send_as_operator(&node, "POST", &format!("{path}/accept"), JSON, "").await;
    let is_marked = async || rows(&node).await["warnings"].to_string().contains("partial-table");
    assert!(is_marked().await, "{}", rows(&node).await);

    let schema = format!("/api/v1/datasets/{}/schema", dataset(&node).await.summary.id);
    let confirmed =
        send_as_operator(&node, "PUT", &schema, JSON, &get(&node, &schema).await.text()).await;
    assert!(confirmed.status == 200 && is_marked().await);

    // The next edition is not held.
    site.serve(ITEMS, CSV, sample_table(10, 1));
    read(&node.link_reader, dela_os::clock::now().after(DAY)).await;
    assert!(held_editions(&node).await.is_empty() && is_marked().await);
    assert_eq!(dataset(&node).await.files[0].editions.len(), 2);
}

#[tokio::test]
async fn a_month_of_nights_serves_the_newest_good_edition_and_announces_each_incident_once() {
    for seed in 1..=3 {
        let mut random = oorandom::Rand32::new(seed);
        let (node, site) = linked("/natt.csv", &sample_table(40, 0)).await;
        let program = Program::start(&[]);
        // The number of rows and the seed of the newest good edition.
        let mut good = (40, 0);
        let mut is_broken = false;
        let mut expected = Vec::new();
        for night in 1..=30 {
            let content = random.rand_range(0..8);
            let was_broken = is_broken;
            is_broken = content < 5;
            if !is_broken {
                good = (good.0 + u64::from(random.rand_range(0..3)), u64::from(night));
            }
            let body = match content {
                0 => ERROR.to_owned(),
                1 => LOGIN_PAGE.to_owned(),
                2 => sample_table(0, 0),
                3 => sample_table(good.0 / 2, u64::from(night)),
                4 => String::new(),
                _ => sample_table(good.0, good.1),
            };
            site.serve("/natt.csv", CSV, body);
            // Each night is a new start of the link checker and of the webhook.
            let at = begin().after(DAY * night);
            read(&node.links_again(1 << 30), at).await;
            let pending = node.app.notifications(Language::English).unwrap();
            program.teller(node.dir.path()).dispatch(&pending, at).unwrap();

            let served = rows(&node).await;
            let place = format!("seed {seed}, night {night}");
            assert_eq!(served["total"], good.0, "{place}");
            // The first row of `table` has 101 visits plus the seed.
            assert_eq!(served["rows"][0]["besok"], 101 + good.1, "{place}");
            assert_eq!(held_editions(&node).await.len(), usize::from(is_broken), "{place}");
            if is_broken != was_broken {
                expected.push(if is_broken { "problem" } else { "resolved" });
            }
            let bodies = program.bodies();
            let about_it =
                bodies.iter().filter(|it| it["text"].as_str().unwrap().contains("natt.csv"));
            assert_eq!(
                about_it.map(|it| it["type"].as_str().unwrap()).collect::<Vec<_>>(),
                expected,
                "{place}"
            );
        }
        assert!(expected.len() > 6, "seed {seed} has too few incidents");
    }
}
