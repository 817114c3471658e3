//! Answers from a node that knows it lacks records.

use std::collections::BTreeMap;

use axum::http::StatusCode;
use dela_node::belonging::card_to_text;
use dela_node::live::Live;
use dela_protocol::api::{AgencyThrottled, Trouble, TroubleKind};
use dela_protocol::edition::Editions;
use dela_protocol::id::AgencyId;
use dela_protocol::record::Statement;
use dela_protocol::removal::Removal;
use dela_protocol::replica::Quota;
use dela_protocol::time::Timestamp;
use serde_json::json;

use super::{
    CONFORMS_TO_SPECIFICATION, Ledgers, NORRBY, Work, dataset_turtle, field_of_each,
    missing_reasons,
};
use crate::http::council::{agency_card, found_federation, post_to_council};
use crate::http::fixture::{Node, agency_from_seed, agency_profile, council_key};
use crate::http::mcp::{call_tool, has_note};
use crate::http::requests::{expect_json, request_as_operator};
use crate::http::{assert_contains, assert_lacks, get};

const LACKS_DEBY: &str = "lacks records from Deby kommun (suspended member)";

impl Ledgers {
    fn change_status(&self, change: impl FnOnce(&mut Live)) {
        self.node.world().change_status(change);
    }

    /// Lets the node find that it has the same catalogues as its peer.
    fn catch_up_with_peer(&self) {
        self.change_status(|live| live.peers[0].same_root = Some(true));
        self.node.index.gaps();
    }

    async fn pass_motion(&self, motion: serde_json::Value) {
        let (status, answer) =
            post_to_council(&self.node, "/api/v1/federation/motions", &motion.to_string()).await;
        assert_eq!(status, StatusCode::CREATED, "{}", answer.text());
    }

    /// Starts in a federation with the member Deby, whose catalogue has not arrived.
    async fn with_absent_member() -> (Self, AgencyId) {
        let Self { node, id } = Self::with_sydby_and_norrby().await;
        let (node, federation) = found_federation(node, "Provet");
        let ledgers = Self { node, id };
        let card = card_to_text(&agency_card(5, "Deby kommun", federation, &council_key()));
        ledgers.pass_motion(json!({ "kind": "admit", "card": card })).await;
        (ledgers, agency_from_seed(5).0.id())
    }

    /// Delivers a removal that the other agency has signed.
    fn receive_removal(&self, removal: Removal) {
        let (other_agency, _) = agency_from_seed(3);
        self.node.index.reader().removals().change(&other_agency, |set| set.add_own(removal));
    }

    async fn assert_nothing_is_missing(&self) {
        let sum = self.get_json("rows?belopp__sum&_complete=true").await;
        assert_eq!(sum["partial"], false);
        let export = get(&self.node, "/catalog.ttl").await;
        assert_eq!(export.status, StatusCode::OK);
        assert_eq!(export.header("x-records-missing"), "");
        assert_lacks(&get(&self.node, "/api/v1/report").await.text(), "lacks records");
    }
}

#[tokio::test]
async fn a_suspended_member_that_never_arrived_is_named_in_every_interface() {
    let (ledgers, deby) = Ledgers::with_absent_member().await;
    // While the node agrees with its peer, a member without a catalogue is no gap.
    ledgers.catch_up_with_peer();
    ledgers.assert_nothing_is_missing().await;
    let export_before = get(&ledgers.node, "/catalog.ttl").await;

    ledgers.pass_motion(json!({ "kind": "suspend", "agency": deby })).await;

    assert_the_table_names_the_gap(&ledgers, deby).await;
    assert_reports_and_exports_name_the_gap(&ledgers.node, deby).await;
    assert_pages_and_assistants_name_the_gap(&ledgers).await;
    assert_the_own_catalogue_is_still_complete(&ledgers.node).await;
    let export_after = get(&ledgers.node, "/catalog.ttl").await;
    assert_ne!(export_after.header("etag"), export_before.header("etag"));
}

async fn assert_the_table_names_the_gap(ledgers: &Ledgers, deby: AgencyId) {
    let sum = ledgers.get("rows?belopp__sum").await;
    assert_eq!(expect_json(&sum)["partial"], true);
    assert_eq!(sum.header("x-table-partial"), "true");
    assert_contains(&sum.text(), LACKS_DEBY);

    for condition in ["_complete", "_strict"] {
        let refused = ledgers.get(&format!("rows?belopp__sum&{condition}=true")).await;
        assert_eq!(refused.status, StatusCode::SERVICE_UNAVAILABLE);
        assert_contains(&refused.text(), LACKS_DEBY);
    }

    let coverage = ledgers.get_json("coverage").await;
    assert_eq!(coverage["missing_records"], json!([{ "agency": deby, "reason": "suspended" }]));
    let parquet = ledgers.get("rows.parquet").await.body;
    assert_contains(&String::from_utf8_lossy(&parquet), LACKS_DEBY);
}

async fn assert_reports_and_exports_name_the_gap(node: &Node, deby: AgencyId) {
    let health = request_as_operator(node, "GET", "/api/v1/health").await;
    assert_contains(&health.text(), LACKS_DEBY);

    let gap = format!("{deby}=suspended");
    for path in
        ["/api/v1/report", "/api/v1/report.csv", "/catalog.ttl", "/api/3/action/package_search"]
    {
        let answer = get(node, path).await;
        assert_eq!(answer.header("x-records-missing"), gap, "{path}");
        assert_contains(&answer.text(), LACKS_DEBY);
    }
    for path in ["/api/v1/datasets", "/api/v1/datasets.csv", "/api/v1/insight", "/feed"] {
        assert_eq!(get(node, path).await.header("x-records-missing"), gap, "{path}");
    }
}

async fn assert_pages_and_assistants_name_the_gap(ledgers: &Ledgers) {
    let Ledgers { node, id } = ledgers;
    let page = get(node, &format!("/specification/{id}?lang=en")).await.text();
    assert_contains(&page, &format!("This table is incomplete.</strong> This site {LACKS_DEBY}"));
    assert_contains(&get(node, "/insight?lang=en").await.text(), LACKS_DEBY);

    let rows = call_tool(node, "query_combined_table", json!({ "specification": id })).await;
    assert!(has_note(&rows, "lacks some agencies"), "{rows}");
    assert_contains(&rows.to_string(), LACKS_DEBY);
    let overview = call_tool(node, "get_overview", json!({})).await;
    assert!(has_note(&overview, "lacks some agencies"), "{overview}");
}

async fn assert_the_own_catalogue_is_still_complete(node: &Node) {
    for path in ["/datasets/dcat", &format!("/catalog.ttl?agency={}", node.own)] {
        let catalogue = get(node, path).await;
        assert_eq!(catalogue.status, StatusCode::OK, "{path}");
        assert_eq!(catalogue.header("x-records-missing"), "", "{path}");
    }
}

#[tokio::test]
async fn a_node_that_lacks_a_member_refuses_harvesters_until_it_has_met_a_peer() {
    let (ledgers, absent_member) = Ledgers::with_absent_member().await;

    let export = get(&ledgers.node, "/catalog.ttl").await;
    assert_eq!(export.status, StatusCode::SERVICE_UNAVAILABLE);
    let search = get(&ledgers.node, "/api/v1/datasets").await;
    assert_eq!(search.header("x-records-missing"), format!("{absent_member}=not-received"));
    assert_eq!(ledgers.get_json("rows").await["partial"], true);

    ledgers.catch_up_with_peer();
    ledgers.assert_nothing_is_missing().await;
}

fn throttled_by(agency: AgencyId, quota: Quota) -> BTreeMap<AgencyId, AgencyThrottled> {
    let since = Timestamp::default();
    [(agency, AgencyThrottled { reason: quota.to_string(), since, until: None })].into()
}

fn low_disk_alert() -> Trouble {
    let since = Timestamp::default();
    Trouble { kind: TroubleKind::Disk, message: String::new(), hint: String::new(), since }
}

#[tokio::test]
async fn a_table_is_partial_exactly_while_records_are_held_up() {
    let ledgers = Ledgers::with_sydby_and_norrby().await;
    let other = ledgers.node.other;
    ledgers.node.world().publish_as_other(&[agency_profile(&other, "Bortby")]);
    ledgers.catch_up_with_peer();
    let healthy = ledgers.node.index.live().borrow().clone();

    for (status, reason) in [
        (Live { throttled: throttled_by(other, Quota::Disk), ..healthy.clone() }, "low-disk"),
        (Live { throttled: throttled_by(other, Quota::Bytes(1)), ..healthy.clone() }, "over-quota"),
        (Live { withheld: vec![other], ..healthy.clone() }, "withheld"),
        (Live { is_out_of_step: true, ..healthy.clone() }, "clock"),
    ] {
        ledgers.change_status(|live| *live = status);
        let coverage = ledgers.get_json("coverage").await;
        assert_eq!(field_of_each(&coverage["missing_records"], "reason"), [reason]);
        assert_eq!(coverage["partial"], true);

        ledgers.change_status(|live| *live = healthy.clone());
        ledgers.assert_nothing_is_missing().await;
    }
    assert_eq!(ledgers.work_done(), Work { files_read: 3, merges: 1 }, "only the first build");

    // Neither a low disk that has held nothing up nor a publication in flight is a gap.
    ledgers.change_status(|live| live.troubles = vec![low_disk_alert()]);
    ledgers.assert_nothing_is_missing().await;
    ledgers.change_status(|live| live.behind = 1);
    assert_eq!(ledgers.node.index.gaps(), []);
}

#[tokio::test]
async fn a_table_is_partial_while_a_removal_has_erased_a_list_of_files() {
    let ledgers = Ledgers::with_sydby_and_norrby().await;
    let node = &ledgers.node;
    let dataset = ledgers.remote_dataset_id();
    let files = ledgers.files_of(NORRBY).await;
    let removal = Removal::new(dataset, "bilaga.bin", &files[0].editions[0], Timestamp::default());
    let member_without_files = dataset_turtle("link", "Länkby", CONFORMS_TO_SPECIFICATION);
    node.world().other_publishes(&member_without_files);
    ledgers.add_remote_member();
    ledgers.announce_remote_files(files);

    ledgers.receive_removal(removal);
    node.world().erase(&Editions::iri(&dataset));

    let table = ledgers.get_json("rows").await;
    assert_eq!(missing_reasons(&table), ["no-file-list", "no-file"]);
    assert_eq!(table["partial"], true);
    assert_eq!(ledgers.get("rows?_complete=true").await.status, StatusCode::SERVICE_UNAVAILABLE);
    let export = get(node, "/catalog.ttl").await;
    assert_eq!(export.header("x-records-missing"), format!("{}=file-lists", node.other));

    let withdrawal_of_list = Statement::withdraw(&Editions::iri(&dataset), "no files are left");
    node.world().publish_as_other(&[withdrawal_of_list]);
    ledgers.assert_nothing_is_missing().await;
}

#[tokio::test]
async fn bytes_that_are_shared_again_count_as_removed_only_with_their_second_removal() {
    let ledgers = Ledgers::with_sydby_and_norrby().await;
    let dataset = ledgers.remote_dataset_id();
    let mut file = ledgers.files_of(NORRBY).await.remove(0);
    let bytes = file.editions[0].file;
    let is_removed =
        || ledgers.node.index.reader().removals().is_removed(&ledgers.node.other, &bytes);

    for time in [1_000, 2_000].map(Timestamp::from_millis) {
        file.editions[0].issued_at = time;
        ledgers.announce_remote_files(vec![file.clone()]);
        assert!(!is_removed(), "shared at {time}");

        ledgers.receive_removal(Removal::new(dataset, &file.name, &file.editions[0], time));
        assert!(is_removed(), "removed at {time}");
    }
}
