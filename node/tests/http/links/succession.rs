//! Links that are changed or removed. The node's copy may be the only one.

use super::*;
use crate::http::held::only_held_edition;

/// Describes each shared file by its name without the host, and its number of editions.
async fn shared_files(node: &Node) -> Vec<String> {
    let files = dataset_view(node).await.files.into_iter().map(|file| {
        let name = file.name.strip_prefix("127.0.0.1_").unwrap();
        format!("{name}, editions: {}", file.editions.len())
    });
    let mut files: Vec<_> = files.collect();
    files.sort();
    files
}

/// Returns the name of each file in the trash, with the reason.
fn trashed_files(node: &Node) -> Vec<String> {
    let files = node.publisher.trash().unwrap().files.into_iter();
    let mut files: Vec<_> =
        files.map(|file| format!("{} {}", file.name.unwrap(), file.reason)).collect();
    files.sort();
    files
}

#[tokio::test]
async fn a_changed_link_keeps_its_copy_until_the_new_one_delivers() {
    let node = empty_node();
    let site = Site::start();
    site.serve("/gammal.csv", CSV, table_with_rows(30));
    turn_fetching_on(&node).await;
    publish_links_to(&node, &site, &["/gammal.csv"]).await;
    check_links(&node, day(0)).await;

    // The new link is misspelt, and the site does not serve it.
    publish_links_to(&node, &site, &["/felstavad.csv"]).await;
    check_links(&node, day(1)).await;
    check_links_with(&restarted_link_reader(&node), day(2)).await;
    assert_eq!(shared_files(&node).await, ["gammal.csv, editions: 1"]);

    // The next link delivers too few rows, so its edition is held.
    site.serve("/ny.csv", CSV, table_with_rows(2));
    publish_links_to(&node, &site, &["/ny.csv"]).await;
    check_links(&node, day(3)).await;
    let (_path, rule) = only_held_edition(&node).await;
    assert_eq!(rule, "sharp-change");
    assert_eq!(shared_files(&node).await, ["gammal.csv, editions: 1"]);

    // A plausible file continues the old one as its second edition.
    site.serve("/ny.csv", CSV, table_with_rows(31));
    check_links(&node, day(4)).await;
    assert_eq!(shared_files(&node).await, ["ny.csv, editions: 2"]);
    assert!(trashed_files(&node).is_empty());

    turn_fetching_off(&node).await;
    check_links(&node, day(4)).await;
    assert_eq!(trashed_files(&node), ["127.0.0.1_ny.csv unlinked"]);
    assert!(shared_files(&node).await.is_empty());
}

#[tokio::test]
async fn of_several_changed_links_only_one_with_the_same_file_name_continues() {
    let node = empty_node();
    let site = Site::start();
    let old_paths = ["/a.csv", "/b.csv", "/c.csv"];
    let new_paths = ["/ny/a.csv", "/x.csv", "/y.csv"];
    for (seed, path) in (0..).zip([old_paths, new_paths].concat()) {
        site.serve(path, CSV, sample_table(10, seed));
    }
    turn_fetching_on(&node).await;
    publish_links_to(&node, &site, &old_paths).await;
    check_links(&node, day(0)).await;

    publish_links_to(&node, &site, &new_paths).await;
    check_links(&node, day(1)).await;

    let shared = shared_files(&node).await;
    assert_eq!(shared, ["a.csv, editions: 2", "x.csv, editions: 1", "y.csv, editions: 1"]);
    assert_eq!(trashed_files(&node), ["127.0.0.1_b.csv unlinked", "127.0.0.1_c.csv unlinked"]);
}
