//! A real node rebuilds a damaged search index, also if the damage makes the search engine panic.

use std::fs;
use std::path::Path;

use dela_testnet::cluster::Cluster;
use dela_testnet::national::get;
use dela_testnet::sample;

use crate::governing::dela;

#[test]
fn a_search_index_with_truncated_files_is_rebuilt() {
    let program = Path::new(env!("CARGO_BIN_EXE_dela-testnet"));
    let mut cluster = Cluster::prepare_alone(program, sample::agencies(1)).unwrap();
    cluster.start_all().unwrap();
    cluster.wait_for_agreement(0).unwrap();
    dela(&cluster, 0, &["publish", "--title", "Badplatser", "--description", "Prov"]);
    let url = format!("{}/api/v1/datasets?q=prov", cluster.members[0].http);
    let is_found =
        || get(&url).is_ok_and(|body| String::from_utf8_lossy(&body).contains("Badplatser"));
    cluster.wait_for(0, "the dataset", |_| is_found()).unwrap();

    for extension in ["idx", "term", "fast", "store", "json"] {
        cluster.members[0].stop().unwrap();
        let files: Vec<_> = fs::read_dir(cluster.members[0].data.join("search"))
            .unwrap()
            .map(|entry| entry.unwrap().path())
            .filter(|path| path.extension().is_some_and(|found| found == extension))
            .collect();
        assert!(!files.is_empty(), "the index has no .{extension} file");
        for path in files {
            fs::File::options().write(true).open(path).unwrap().set_len(6).unwrap();
        }
        cluster.launch(0).unwrap();
        cluster.wait_for(0, "the rebuilt index", |_| is_found()).unwrap();
    }
}
