//! Table schemas end to end: the command line on one node, and the rows and chart on another.

#![expect(clippy::unwrap_used, reason = "a failure in a helper ends the test")]

use std::fs;
use std::path::Path;
use std::process::Command;

use dela_testnet::cluster::Cluster;
use dela_testnet::sample;

const PROGRAM: &str = env!("CARGO_BIN_EXE_dela-testnet");

const FILE: &str = "Badplats,Halt\nÅviken,\"1,250\"\nAlsjön,\"2,500\"\nEkudden,\"3,125\"\n";

/// Runs `dela` against a node, in the cluster's folder. Returns its exit code and all its output.
fn dela(cluster: &Cluster, node: usize, arguments: &str) -> (i32, String) {
    let member = &cluster.members[node];
    let output = Command::new(PROGRAM)
        .args(["client", "--", "--node", &member.http])
        .args(arguments.split(' '))
        .env("DELA_TOKEN_FILE", member.data.join("token"))
        .env("LC_ALL", "C.UTF-8")
        .current_dir(cluster.folder())
        .output()
        .unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    (output.status.code().unwrap(), text)
}

/// Checks that a command has exited with `wanted` and printed all `parts`. Returns its output.
#[track_caller]
fn expect((code, text): (i32, String), wanted: i32, parts: &[&str]) -> String {
    assert_eq!(code, wanted, "{text}");
    assert!(parts.iter().all(|part| text.contains(part)), "{parts:?} in:\n{text}");
    text
}

#[test]
fn a_schema_is_proposed_corrected_and_used_by_another_node() {
    let mut cluster = Cluster::start(Path::new(PROGRAM), sample::agencies(2), None).unwrap();
    let folder = cluster.folder().to_owned();
    fs::write(folder.join("nov.csv"), FILE).unwrap();
    let doubt = "“1,250” can mean 1.25 or 1250";
    let preview = "put nov.csv --new --dry-run --save-schema schema.json";
    expect(dela(&cluster, 0, preview), 0, &["Schema (inferred)", "undecided", doubt]);
    expect(dela(&cluster, 0, preview), 1, &["schema.json already exists"]);
    let published =
        expect(dela(&cluster, 0, "put nov.csv --new --description Prover"), 0, &[doubt]);
    let id = published.split_whitespace().skip_while(|word| *word != "id").nth(1).unwrap();
    cluster.wait_for_agreement(1).unwrap();
    for command in ["show ID", "rows ID", "rows ID --csv"] {
        expect(dela(&cluster, 1, &command.replace("ID", id)), 0, &[doubt]);
    }

    // The publisher declares the comma as the decimal separator.
    let saved = fs::read_to_string(folder.join("schema.json")).unwrap();
    let edited = saved.replace(r#""type": "any""#, r#""type": "number", "decimalChar": ",""#);
    fs::write(folder.join("schema.json"), edited).unwrap();
    // The table itself is not a schema.
    expect(dela(&cluster, 0, &format!("schema {id} --set nov.csv")), 1, &["nov.csv: "]);
    expect(dela(&cluster, 0, &format!("schema {id} --set schema.json")), 0, &["(confirmed)"]);
    cluster.wait_for_agreement(1).unwrap();
    let rows = expect(dela(&cluster, 1, &format!("rows {id} --csv -w Halt<2")), 0, &[]);
    assert_eq!(rows, "Badplats,Halt\r\nÅviken,1.250\r\n");

    fs::write(folder.join("dec.csv"), FILE.replace("1,250", "1,750")).unwrap();
    let replace = format!("put dec.csv --dataset {id} --replaces nov.csv");
    expect(dela(&cluster, 0, &replace), 0, &["0 removed, 1 changed", "Halt: 1,250 → 1,750"]);
    cluster.wait_for_agreement(1).unwrap();
    // The other node has never fetched this edition, and now cannot.
    cluster.members[0].kill().unwrap();
    let url = format!("{}/dataset/{id}?lang=en", cluster.members[1].http);
    let page = ureq::get(url).call().unwrap().body_mut().read_to_string().unwrap();
    let (_, chart) = page.split_once("<figure").expect("the signed chart is shown");
    assert!(chart.contains("1.75"), "{chart}");
}

/// The database library makes its own system calls, which only a real reader process can refuse.
#[test]
fn a_geopackage_is_read_in_the_sandbox() {
    let cluster = Cluster::start(Path::new(PROGRAM), sample::agencies(2), None).unwrap();
    let file = include_bytes!("../fuzz/tables/corpus/table_geopackage/layers");
    fs::write(cluster.folder().join("bad.gpkg"), file).unwrap();
    expect(dela(&cluster, 0, "check bad.gpkg"), 0, &["Åviken"]);
    let published = expect(dela(&cluster, 0, "put bad.gpkg --new --description Badvatten"), 0, &[]);
    let id = published.split_whitespace().skip_while(|word| *word != "id").nth(1).unwrap();
    let rows = ["fid,namn,kod,geometry\r\n", "1,Åviken,0164,", "[17.5,59.25]", "2,Alsjön,1480,"];
    expect(dela(&cluster, 0, &format!("rows {id} --csv")), 0, &rows);
}
