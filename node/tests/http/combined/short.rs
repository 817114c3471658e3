//! The short form of a combined table's sources.

use serde_json::json;

use super::{
    CONFORMS_TO_SPECIFICATION, Ledgers, NORRBY, dataset_turtle, expect_json, field_of_each,
    missing_reasons, wait_until, zip_archive,
};
use crate::http::import_turtle;

/// Adds the publisher Västby, whose only file is an archive with this many tables of one row.
async fn add_archive_of_tables(ledgers: &Ledgers, tables: usize) {
    ledgers.publish_dataset("west", "Västby", CONFORMS_TO_SPECIFICATION).await;
    let member = |number| {
        let rows =
            format!("id;datum;leverantör;belopp\nV{number};2025-03-01;Taxi AB;{number},00\n");
        (format!("{number:02}.csv"), rows)
    };
    let members: Vec<_> = (0..tables).map(member).collect();
    let members: Vec<_> = members.iter().map(|(name, rows)| (&**name, rows.as_bytes())).collect();
    ledgers.upload("west", "march.zip", zip_archive(&members)).await;
}

async fn add_members_without_files(ledgers: &Ledgers, count: usize) {
    let member = |n| dataset_turtle(&format!("empty-{n}"), "Östby", CONFORMS_TO_SPECIFICATION);
    let members: Vec<String> = (0..count).map(member).collect();
    expect_json(&import_turtle(&ledgers.node, &members.join("\n")).await);
}

async fn wait_until_every_file_is_read(ledgers: &Ledgers) {
    ledgers.get("rows").await;
    wait_until(|| ledgers.node.app.combiner().figures().files_waiting == 0).await;
}

#[tokio::test]
async fn the_short_form_cuts_the_lists_at_a_hundred_and_counts_them() {
    // There are 3 + 99 tables to read, and 101 + 1 missing sources.
    let ledgers = Ledgers::with_sydby_and_norrby().await;
    add_archive_of_tables(&ledgers, 99).await;
    add_members_without_files(&ledgers, 101).await;
    ledgers.upload(NORRBY, "ledger-2.csv", "a;b\n1;2\n").await;
    wait_until_every_file_is_read(&ledgers).await;

    let long = ledgers.get_json("rows?belopp__sum").await;
    let all_files = field_of_each(&long["editions"], "file");
    assert_eq!(all_files.len(), 102);
    assert_eq!(missing_reasons(&long).len(), 102);
    assert_eq!(long.get("counts"), None);

    let short = ledgers.get_json("rows?belopp__sum&_short=true").await;
    let counts = json!({"editions": 102, "files": 4, "publishers": 3, "missing": 102});
    assert_eq!(short["counts"], counts);
    assert_eq!(field_of_each(&short["editions"], "file"), all_files[..100]);
    assert_eq!(missing_reasons(&short).len(), 100);
    assert_eq!(short["missing"][0]["file"], "ledger-2.csv", "it makes the table partial");
    for field in ["rows", "partial", "version", "licences", "warnings", "basis"] {
        assert_eq!(short[field], long[field], "{field}");
    }

    assert_short_coverage_summarises_each_dataset(&ledgers).await;
}

async fn assert_short_coverage_summarises_each_dataset(ledgers: &Ledgers) {
    let short = ledgers.get_json("coverage?_short=true").await;
    assert_eq!(field_of_each(&short["editions"], "file").len(), 100);
    assert_eq!(missing_reasons(&short).len(), 102);
    assert_eq!(field_of_each(&short["datasets"], "publisher"), ["Norrby", "Sydby", "Västby"]);
    assert_eq!(short["datasets"][2]["editions"], 99);
    assert_eq!(short["datasets"][2]["rows"], 99);

    assert_eq!(ledgers.get_json("coverage").await.get("datasets"), None);
}
