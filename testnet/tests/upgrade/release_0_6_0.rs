//! The data folder and the backup of release 0.6.0. The fixture's README describes their contents.

use std::fs;

use serde_json::Value;

use super::{Source, fixture, has_set_store_aside, launch_from, uploaded_input};
use crate::nodes::Node;
use crate::outcome::{assert_contains, assert_contains_all};

const RELEASE: &str = "0.6.0";

const PURCHASES: &str = "de303e5485a3c4ac9cdb072a0cbae6de";
const PLAYGROUNDS: &str = "be02a0a2fa792089c3b10f4289d24c24";
const JOURNEYS: &str = "354c7e9dc229350e2b1aa4b1f5094235";
const PUPILS: &str = "29e8633ff9358c0f0fe8bcb426c1da41";
const LIBRARIES: &str = "dff086935805bf3c7fc5078d75ef5a58";

/// The state of the table of purchases before its last month was added.
const CITED_EDITION: &str = "20270108T171922.546Z-2a6915f0c6df61369f53d5da4ce4933ecc5e35fb7f68d054";

/// The first edition of `lekplatser.csv`.
const KEPT_EDITION: &str = "096df3b8904107c4a543c6a4476fde4e2f63424abd4c346ad41fca04c693aeaf";

/// The ids of the specification after and before its handover.
const SPECIFICATION: &str = "597c37f53c4a1e7c0cdc2ba611811565";
const FORMER_SPECIFICATION: &str = "7d59a27471a273dc19df7fc3bec31efb";

#[test]
fn the_data_folder_and_the_backup_of_0_6_0_open_whole() {
    for source in [Source::DataFolder, Source::Backup] {
        let node = launch_from(RELEASE, source);
        node.wait_for_searchable_datasets(7);

        assert_monthly_table_has_its_sum_and_calendar(&node);
        assert_citation_gives_the_earlier_sum(&node);
        assert_printed_links_give_the_same_figures(&node);
        assert_snapshots_and_closed_year_are_there(&node);
        assert_kept_and_held_editions_are_there(&node);
        assert_trash_has_the_removed_and_the_withdrawn_file(&node);
        assert_job_has_its_history(&node);
        assert_specification_is_handed_over(&node, source);
        assert_finished_month_has_its_revisions(&node);

        assert_contains_all(&node.dela(&["notice", "list"]), &["Nätverksträff", "2099-03-11"]);
        assert_contains_all(&node.dela(&["token", "list"]), &["ekonomi", "2099-12-31"]);
        assert!(!has_set_store_aside(&node));
    }
}

/// The sum includes June, whose column of amounts has another heading.
fn assert_monthly_table_has_its_sum_and_calendar(node: &Node) {
    let result = node.get_json(&format!("/api/v1/datasets/{PURCHASES}/rows?Belopp__sum"));
    assert_eq!(result["rows"][0]["Belopp__sum"], 242_063);
    assert_contains_all(&result["warnings"].to_string(), &["missing-months", "partial-period"]);

    assert_contains_all(
        &node.dela(&["table", PURCHASES]),
        &["01 02 03 [04 missing] [05 partial] 06", "Summa → Belopp"],
    );
    assert_contains(
        &node.dela(&["redact", PURCHASES, "inkop-2026-06.csv"]),
        "Leave out the column Anteckning",
    );
}

fn assert_citation_gives_the_earlier_sum(node: &Node) {
    let query = format!("Belopp__sum=&_file=inkop&_edition={CITED_EDITION}");
    let result = node.get_json(&format!("/api/v1/datasets/{PURCHASES}/rows?{query}"));
    assert_eq!(result["rows"][0]["Belopp__sum"], 186_668);
}

fn assert_printed_links_give_the_same_figures(node: &Node) {
    let printed: Value =
        serde_json::from_slice(&fs::read(fixture(RELEASE, "printed.json")).unwrap()).unwrap();
    let citations = printed["citations"].as_object().unwrap();
    let embeds = printed["embeds"].as_object().unwrap();
    assert_eq!((citations.len(), embeds.len()), (7, 4));

    for (link, rows) in citations {
        assert_eq!(node.get_json(link)["rows"], *rows, "{link}");
    }
    for (link, figures) in embeds {
        assert_contains(&node.get_text(link), "<svg");
        assert_eq!(node.get_text(&link.replace("/embed?", "/chart.csv?")), *figures, "{link}");
    }
}

fn assert_snapshots_and_closed_year_are_there(node: &Node) {
    assert_contains_all(&node.dela(&["table", PUPILS]), &["snapshots", "2025 2026"]);

    assert_contains_all(&node.dela(&["table", JOURNEYS]), &["resor-2025.csv", "2025 2026"]);
    assert_contains(&node.dela(&["held", "guard", JOURNEYS]), "when closed   publish");
    let closed_year = node.try_get(&format!("/dataset/{JOURNEYS}/file/resor-2025.csv"));
    assert_eq!(closed_year.unwrap(), uploaded_input(RELEASE, "resor-2025.csv"));
}

fn assert_kept_and_held_editions_are_there(node: &Node) {
    assert_contains(&node.dela(&["files", PLAYGROUNDS, "--kept"]), KEPT_EDITION);
    let path = format!("/dataset/{PLAYGROUNDS}/file/lekplatser.csv?edition={KEPT_EDITION}");
    assert_eq!(node.try_get(&path).unwrap(), uploaded_input(RELEASE, "lekplatser-1.csv"));

    assert_contains_all(&node.dela(&["held"]), &["skolor.csv", "from 30 to 2"]);
    assert_contains(&node.dela(&["held", "show", "a57963c863fb"]), "28 removed");
}

/// The withdrawal's own record is not checked, because the node drops it after 90 days.
fn assert_trash_has_the_removed_and_the_withdrawn_file(node: &Node) {
    assert_contains_all(&node.dela(&["trash"]), &["removed", "withdrawn"]);
    for name in ["utkast.csv", "grillplatser.csv"] {
        assert_eq!(node.download_from_trash(name), uploaded_input(RELEASE, name), "{name}");
    }
}

/// The job's state is not checked, because it changes once the job is due.
fn assert_job_has_its_history(node: &Node) {
    assert_contains(&node.dela(&["job", "list"]), "folder:export/bibliotek.csv");
    assert_contains_all(&node.dela(&["job", "log", "47b376a273ca"]), &["published", "unchanged"]);
    assert_contains(&node.dela(&["rows", LIBRARIES, "--csv"]), "Centrum,1250");
}

fn assert_specification_is_handed_over(node: &Node, source: Source) {
    let count_rows =
        |id: &str| node.get_json(&format!("/api/v1/specifications/{id}/rows"))["total"].take();

    let specification = node.get_json(&format!("/api/v1/specifications/{SPECIFICATION}"));
    assert_eq!(specification["agency"], node.agency_id());
    assert_eq!(count_rows(SPECIFICATION), 2);
    // A backup has no other agency's records, and so no redirect from the former author.
    if source == Source::DataFolder {
        assert_eq!(count_rows(FORMER_SPECIFICATION), 2);
    }
}

/// A backup lacks the neighbour's signed summary, so its figures come from `finished-months`.
fn assert_finished_month_has_its_revisions(node: &Node) {
    assert_contains_all(
        &node.dela(&["report", "2026-12"]),
        &["signed monthly summaries, for 2 of 2 members", "Grannby kommun (2027-01-08)"],
    );
}
