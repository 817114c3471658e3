//! An earlier version answers while the next is not ready, but never with rows that were taken back.

use dela_protocol::edition::DataFile;
use serde_json::json;

use super::{
    LEDGER_N1, Ledgers, NORRBY, REMOTE_F1, SYDBY, assert_contains, attach_peer, field_of_each, get,
};

/// Changes are merged in batches from `batch_rows` rows on, so these values of the setting turn
/// batching on and off for a small table.
const BATCHED: u64 = 0;
const UNBATCHED: u64 = 1_000;

/// Returns a table with the rows N1, A1, A2 and A3, and F1 from another agency whose next edition
/// is unreachable. Also returns that agency's list of files.
async fn waiting_for_remote_edition(batch_rows: u64) -> (Ledgers, Vec<DataFile>) {
    let mut ledgers = Ledgers::with_sydby_and_norrby().await;
    attach_peer(&mut ledgers.node, REMOTE_F1).send_replace(true);
    ledgers.restart_with(|settings| settings.batch_rows = batch_rows);
    ledgers.add_remote_member();

    let elsewhere = Ledgers::with_sydby_and_norrby().await;
    // The peer has only the first of these editions, so the row F2 never arrives.
    for content in [REMOTE_F1.to_owned(), format!("{REMOTE_F1}F2;2025-01-10;Taxi AB;3,00\n")] {
        elsewhere.upload(NORRBY, "ledger.csv", content).await;
        ledgers.announce_remote_files(elsewhere.files_of(NORRBY).await);
        assert_eq!(ledgers.row_ids().await, ["F1", "N1", "A1", "A2", "A3"]);
    }
    (ledgers, elsewhere.files_of(NORRBY).await)
}

#[tokio::test]
async fn an_unreachable_edition_marks_the_table_outdated_but_holds_up_no_other_publisher() {
    for batching in [BATCHED, UNBATCHED] {
        // Row F1 comes from the earlier edition of the remote file.
        let (ledgers, _) = waiting_for_remote_edition(batching).await;
        assert_is_whole_but_marked_outdated(&ledgers).await;

        ledgers.upload(NORRBY, "ledger.csv", LEDGER_N1.replace("N1", "N2")).await;

        assert_eq!(ledgers.get("rows?_complete=true").await.status, 503);
        assert_eq!(ledgers.row_ids().await, ["F1", "N2", "A1", "A2", "A3"]);
        assert_eq!(ledgers.stored_files("table").len(), 1);
    }
}

async fn assert_is_whole_but_marked_outdated(ledgers: &Ledgers) {
    let table = ledgers.get_json("rows").await;
    assert_eq!(table["partial"], false);
    assert!(table["as_of"].is_string(), "{table}");
    assert_contains(ledgers.get("rows.csv").await.header("x-table-warnings"), "outdated");

    for view in ["", "/embed", "/compare"] {
        let path = format!("/specification/{}{view}?lang=en&id__groupby&belopp__sum", ledgers.id);
        assert_contains(&get(&ledgers.node, &path).await.text(), "is being updated");
    }
}

#[tokio::test]
async fn an_earlier_edition_goes_as_soon_as_it_is_removed() {
    for batching in [BATCHED, UNBATCHED] {
        let (ledgers, mut remote_files) = waiting_for_remote_edition(batching).await;

        // The newest edition comes first, so this removes the earlier one, which has row F1.
        remote_files[0].editions.truncate(1);
        ledgers.announce_remote_files(remote_files);

        let table = ledgers.get_json("rows").await;
        assert_eq!(field_of_each(&table["rows"], "id"), ["N1", "A1", "A2", "A3"]);
        assert_eq!(table["partial"], true);
        assert_eq!(ledgers.stored_files("part").len(), 3, "one for each local file");
    }
}

#[tokio::test]
async fn an_outdated_table_loses_withdrawn_and_restricted_rows_at_once() {
    // Norrby has row N1, Sydby has A1 to A3, and the remote agency has F1.
    let (ledgers, _) = waiting_for_remote_edition(BATCHED).await;

    ledgers.withdraw(NORRBY).await;
    assert_eq!(ledgers.row_ids().await, ["F1", "A1", "A2", "A3"]);

    ledgers.restrict(SYDBY, "Sydby").await;
    assert_eq!(ledgers.row_ids().await, ["F1"]);
}

#[tokio::test]
async fn an_outdated_table_loses_redacted_rows_at_once() {
    let (ledgers, _) = waiting_for_remote_edition(BATCHED).await;
    let drop_a2 = json!({"rules": [{"action": "drop-rows", "filter": {"id": "A2"}}]});

    ledgers.patch_dataset(SYDBY, "redaction?name=2025-01.csv", &drop_a2).await;

    assert_eq!(ledgers.row_ids().await, ["F1", "N1", "A1", "A3"]);
}

#[tokio::test]
async fn without_room_for_two_versions_the_old_one_is_deleted_first() {
    let mut ledgers = Ledgers::with_sydby_and_norrby().await;
    ledgers.build_table().await;
    // A version takes about twice the size of its parts: once for them, and once for their merge.
    let room_for_one_version = 2 * ledgers.stored_bytes("part") + 500;
    ledgers.restart_with(|settings| {
        settings.batch_rows = BATCHED;
        settings.room_bytes = room_for_one_version;
    });
    ledgers.build_table().await;

    ledgers.upload(NORRBY, "ledger.csv", LEDGER_N1.replace("N1", "N2")).await;

    let table = ledgers.get_json("rows?_complete=true").await;
    assert_eq!(field_of_each(&table["rows"], "id"), ["N2", "A1", "A2", "A3"]);
    assert!(ledgers.bytes_in_use() <= room_for_one_version);
}
