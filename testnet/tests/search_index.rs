//! A real node rebuilds a damaged search index, also if the damage makes the search engine panic.

#![expect(clippy::unwrap_used, reason = "a failure ends the test")]

use std::fs;
use std::path::Path;

use crate::nodes::{Node, start_single_node};

#[test]
fn a_search_index_with_truncated_files_is_rebuilt() {
    let node = start_single_node();
    node.wait_until_all_agree();
    node.dela(&["publish", "--title", "Badplatser", "--description", "Prov"]);
    wait_until_search_finds(&node, "prov", "Badplatser");

    for extension in ["idx", "term", "fast", "store", "json"] {
        node.stop();
        truncate_files_with_extension(&node.data.join("search"), extension);

        node.launch();

        wait_until_search_finds(&node, "prov", "Badplatser");
    }
}

fn wait_until_search_finds(node: &Node, word: &str, title: &str) {
    node.wait_until("the dataset", || {
        let body = node.try_get(&format!("/api/v1/datasets?q={word}")).unwrap_or_default();
        String::from_utf8_lossy(&body).contains(title)
    });
}

fn truncate_files_with_extension(folder: &Path, extension: &str) {
    let files: Vec<_> = fs::read_dir(folder)
        .unwrap()
        .map(|entry| entry.unwrap().path())
        .filter(|path| path.extension().is_some_and(|found| found == extension))
        .collect();
    assert!(!files.is_empty(), "the index has no .{extension} file");

    for path in files {
        fs::File::options().write(true).open(path).unwrap().set_len(6).unwrap();
    }
}
