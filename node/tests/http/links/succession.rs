//! Links that are changed or removed. The node's copy may be the only one.

use super::super::held::{only_held_edition, sample_table};
use super::{CSV, DAY, Node, Site, begin, dataset, empty_node, publish, read, turn};

/// Returns the name of each shared file, and its number of editions.
async fn shared(node: &Node) -> Vec<(String, usize)> {
    let files = dataset(node).await.files.into_iter();
    let mut files: Vec<_> = files.map(|file| (file.name, file.editions.len())).collect();
    files.sort();
    files
}

/// Returns the name of each file in the trash, with the reason.
fn trashed(node: &Node) -> Vec<String> {
    let files = node.publisher.trash().unwrap().files.into_iter();
    files.map(|file| format!("{} {}", file.name.unwrap(), file.reason)).collect()
}

/// Publishes links to these paths, and checks them after `days`.
async fn link_to(node: &Node, site: &Site, paths: &[&str], days: u32) {
    publish(node, &paths.iter().map(|path| site.address(path)).collect::<Vec<_>>()).await;
    read(&node.link_reader, begin().after(DAY * days)).await;
}

fn file(name: &str, editions: usize) -> (String, usize) {
    (format!("127.0.0.1_{name}"), editions)
}

#[tokio::test]
async fn a_changed_link_keeps_its_copy_until_the_new_one_delivers() {
    let node = empty_node();
    let site = Site::start();
    site.serve("/gammal.csv", CSV, sample_table(30, 0));
    turn(&node, true).await;
    link_to(&node, &site, &["/gammal.csv"], 0).await;

    // The new link is misspelt, and the site does not serve it.
    link_to(&node, &site, &["/felstavad.csv"], 1).await;
    read(&node.links_again(1 << 30), begin().after(DAY * 2)).await;
    assert_eq!(shared(&node).await, [file("gammal.csv", 1)]);

    // The next link delivers only 2 rows instead of 30, so its edition is held.
    site.serve("/ny.csv", CSV, sample_table(2, 0));
    link_to(&node, &site, &["/ny.csv"], 3).await;
    assert_eq!(only_held_edition(&node).await.1, "sharp-change");
    assert_eq!(shared(&node).await, [file("gammal.csv", 1)]);

    // A plausible file continues the old one as its second edition.
    site.serve("/ny.csv", CSV, sample_table(31, 0));
    read(&node.link_reader, begin().after(DAY * 4)).await;
    assert_eq!((shared(&node).await, trashed(&node)), (vec![file("ny.csv", 2)], vec![]));

    turn(&node, false).await;
    read(&node.link_reader, begin().after(DAY * 4)).await;
    assert_eq!(trashed(&node), ["127.0.0.1_ny.csv unlinked"]);
    assert!(shared(&node).await.is_empty());
}

#[tokio::test]
async fn several_changed_links_continue_only_where_the_pair_is_clear() {
    let node = empty_node();
    let site = Site::start();
    for (seed, path) in (0..).zip(["/a.csv", "/b.csv", "/c.csv", "/ny/a.csv", "/x.csv", "/y.csv"]) {
        site.serve(path, CSV, sample_table(10, seed));
    }
    turn(&node, true).await;
    link_to(&node, &site, &["/a.csv", "/b.csv", "/c.csv"], 0).await;
    link_to(&node, &site, &["/ny/a.csv", "/x.csv", "/y.csv"], 1).await;
    // Only `a.csv` has a successor with the same name. The other two cannot be paired.
    assert_eq!(shared(&node).await, [file("a.csv", 2), file("x.csv", 1), file("y.csv", 1)]);
    let mut trash = trashed(&node);
    trash.sort();
    assert_eq!(trash, ["127.0.0.1_b.csv unlinked", "127.0.0.1_c.csv unlinked"]);
}
