//! An earlier version answers while the next is not ready, but never with rows that were taken back.

use dela_protocol::edition::DataFile;

use super::*;

const FAR: &str = "id;datum;leverantör;belopp\nF1;2025-01-09;Taxi AB;9,00\n";

/// A node whose table has one row from another agency. That agency's next edition is unreachable.
struct Waiting {
    ledgers: Ledgers,
    dataset: EntityId,
    files: Vec<DataFile>,
}

impl Waiting {
    /// Changes are merged in batches from `batch_rows` rows on, so 0 turns batching on for this
    /// small table, and 1,000 turns it off.
    async fn new(batch_rows: u64) -> Self {
        let mut ledgers = Ledgers::with_files().await;
        attach_peer(&mut ledgers.node, FAR).send_replace(true);
        let mut settings = CombinedSettings::default();
        settings.batch_rows = batch_rows;
        ledgers.restart(settings);
        ledgers.node.world().other_publishes(&turtle("far", "Bortby", JOINS));
        let dataset = EntityId::of(&ledgers.node.other, "https://data.example/far");
        let mut waiting = Self { ledgers, dataset, files: Vec::new() };

        let elsewhere = Ledgers::with_files().await;
        let path = format!("/api/v1/datasets/{}", elsewhere.dataset("north"));
        // The peer has only the first of these editions, so the row F2 never arrives.
        for content in [FAR.to_owned(), format!("{FAR}F2;2025-01-10;Taxi AB;3,00\n")] {
            elsewhere.put("north", "ledger.csv", content).await;
            waiting.files = get(&elsewhere.node, &path).await.json::<DatasetView>().files;
            waiting.announce();
            assert_eq!(waiting.ledgers.ids().await, ["F1", "N1", "A1", "A2", "A3"]);
        }
        waiting
    }

    fn announce(&self) {
        let editions = Editions { dataset: self.dataset, files: self.files.clone() };
        self.ledgers.node.world().publish(false, &[editions.statement()]);
    }
}

#[tokio::test]
async fn an_earlier_edition_stays_with_its_date_and_holds_up_no_other_publisher() {
    for batch_rows in [0, 1_000] {
        let Waiting { ledgers, .. } = Waiting::new(batch_rows).await;
        let page = expect_json(&ledgers.get("rows").await);
        assert!(page["partial"] == false && page["as_of"].is_string(), "{page}");
        assert!(ledgers.get("rows.csv").await.header("x-table-warnings").contains("outdated"));
        for form in ["", "/embed", "/compare"] {
            let path =
                format!("/specification/{}{form}?lang=en&id__groupby&belopp__sum", ledgers.id);
            assert!(get(&ledgers.node, &path).await.text().contains("is being updated"), "{path}");
        }

        ledgers.put("north", "ledger.csv", NORTH.replace("N1", "N2")).await;
        assert_eq!(ledgers.get("rows?_complete=true").await.status, 503);
        assert_eq!(ledgers.ids().await, ["F1", "N2", "A1", "A2", "A3"]);
        assert_eq!(ledgers.stored("table").len(), 1);
    }
}

#[tokio::test]
async fn an_earlier_edition_goes_as_soon_as_it_is_removed() {
    for batch_rows in [0, 1_000] {
        let mut waiting = Waiting::new(batch_rows).await;
        // The newest edition comes first, so this removes the one whose row is in the table.
        waiting.files[0].editions.truncate(1);
        waiting.announce();
        let page = expect_json(&waiting.ledgers.get("rows").await);
        assert_eq!(field_of_each(&page["rows"], "id"), ["N1", "A1", "A2", "A3"]);
        assert_eq!(page["partial"], true);
        assert_eq!(waiting.ledgers.stored("part").len(), 3);
    }
}

#[tokio::test]
async fn the_last_version_ends_with_a_withdrawal_or_a_restriction() {
    let Waiting { ledgers, .. } = Waiting::new(0).await;
    ledgers.delete(&format!("/api/v1/datasets/{}", ledgers.dataset("north"))).await;
    assert_eq!(ledgers.ids().await, ["F1", "A1", "A2", "A3"]);
    let rights = "<http://publications.europa.eu/resource/authority/access-right/NON_PUBLIC>";
    ledgers.describe("south", "Sydby", &format!("{JOINS} ; dct:accessRights {rights}")).await;
    assert_eq!(ledgers.ids().await, ["F1"]);
}

#[tokio::test]
async fn without_room_for_two_versions_the_old_one_is_deleted_first() {
    let mut ledgers = Ledgers::with_files().await;
    ledgers.ids().await;
    let parts: u64 = ledgers.stored("part").iter().map(|path| path.metadata().unwrap().len()).sum();
    let mut settings = CombinedSettings::default();
    settings.batch_rows = 0;
    settings.room_bytes = 2 * parts + 500;
    ledgers.restart(settings);
    ledgers.ids().await;
    ledgers.put("north", "ledger.csv", NORTH.replace("N1", "N2")).await;
    let page = expect_json(&ledgers.get("rows?_complete=true").await);
    assert_eq!(field_of_each(&page["rows"], "id"), ["N2", "A1", "A2", "A3"]);
    assert!(ledgers.node.app.combiner().figures().bytes <= settings.room_bytes);
}

#[tokio::test]
async fn the_last_version_ends_with_a_redaction() {
    let Waiting { ledgers, .. } = Waiting::new(0).await;
    let path = format!("/api/v1/datasets/{}/redaction?name=2025-01.csv", ledgers.dataset("south"));
    let rules = json!({"rules": [{"action": "drop-rows", "filter": {"id": "A2"}}]});
    expect_json(
        &send_as_operator(&ledgers.node, "PATCH", &path, "application/json", &rules.to_string())
            .await,
    );
    assert_eq!(ledgers.ids().await, ["F1", "N1", "A1", "A3"]);
}
