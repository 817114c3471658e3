//! The short form of a combined table's sources.

use std::fmt::Write as _;

use serde_json::json;

use super::{JOINS, Ledgers, expect_json, field_of_each, until, zip_archive};
use crate::http::send_as_operator;

/// Adds a dataset with more tables than the short form lists.
async fn many_tables() -> Ledgers {
    let ledgers = Ledgers::with_files().await;
    ledgers.describe("west", "Västby", JOINS).await;
    let member = |number| {
        let rows =
            format!("id;datum;leverantör;belopp\nV{number};2025-03-01;Taxi AB;{number},00\n");
        (format!("{number:02}.csv"), rows)
    };
    let members: Vec<_> = (0..99).map(member).collect();
    let members: Vec<_> = members.iter().map(|(name, rows)| (&**name, rows.as_bytes())).collect();
    ledgers.put("west", "march.zip", zip_archive(&members)).await;
    ledgers
}

#[tokio::test]
async fn the_short_form_cuts_the_lists_and_counts_them() {
    let ledgers = many_tables().await;
    let mut empty = String::new();
    for number in 0..101 {
        writeln!(empty, "{}", super::turtle(&format!("empty-{number}"), "Östby", JOINS)).unwrap();
    }
    expect_json(
        &send_as_operator(&ledgers.node, "POST", "/api/v1/imports", "text/turtle", &empty).await,
    );
    // This file has other columns, and is missing along with the 101 datasets without a file.
    ledgers.put("north", "ledger-2.csv", "a;b\n1;2\n").await;

    ledgers.get("rows").await;
    until(|| ledgers.node.app.combiner().figures().files_waiting == 0).await;

    let whole = expect_json(&ledgers.get("rows?belopp__sum").await);
    // The archive has 99 tables, and the fixture has 3 other files.
    assert_eq!(field_of_each(&whole["editions"], "file").len(), 102);
    assert_eq!(field_of_each(&whole["missing"], "reason").len(), 102);
    assert_eq!(whole.get("counts"), None);

    // The short form lists at most 100 of each.
    let counts = json!({"editions": 102, "files": 4, "publishers": 3, "missing": 102});
    let short = expect_json(&ledgers.get("rows?belopp__sum&_short=true").await);
    assert_eq!(short["counts"], counts);
    assert_eq!(
        field_of_each(&short["editions"], "file"),
        field_of_each(&whole["editions"], "file")[..100]
    );
    assert_eq!(field_of_each(&short["missing"], "reason").len(), 100);
    assert_eq!(short["missing"][0]["file"], "ledger-2.csv", "it makes the table partial");
    for field in ["rows", "partial", "version", "licences", "warnings", "basis"] {
        assert_eq!(short[field], whole[field], "{field}");
    }

    let coverage = expect_json(&ledgers.get("coverage?_short=true").await);
    assert_eq!(field_of_each(&coverage["editions"], "file").len(), 100);
    assert_eq!(field_of_each(&coverage["missing"], "reason").len(), 102);
    assert_eq!(field_of_each(&coverage["datasets"], "publisher"), ["Norrby", "Sydby", "Västby"]);
    let west = &coverage["datasets"][2];
    assert_eq!([&west["editions"], &west["rows"]], [99, 99]);
    assert_eq!(expect_json(&ledgers.get("coverage").await).get("datasets"), None);
}
