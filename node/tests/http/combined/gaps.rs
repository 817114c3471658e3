//! Answers from a node that knows it lacks records.

use axum::http::StatusCode;
use dela_node::belonging::card_to_text;
use dela_node::live::Live;
use dela_protocol::api::{AgencyThrottled, DatasetView, Trouble, TroubleKind};
use dela_protocol::edition::Editions;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::record::Statement;
use dela_protocol::removal::Removal;
use dela_protocol::replica::Quota;
use dela_protocol::time::Timestamp;
use serde_json::json;

use super::{JOINS, Ledgers, field_of_each, turtle};
use crate::http::council::{agency_card, found_federation, post_to_council};
use crate::http::fixture::{agency_from_seed, agency_profile, council_key};
use crate::http::get;
use crate::http::mcp::{call_tool, has_note};
use crate::http::requests::{assert_contains_all, expect_json};

const HEADER: &str = "x-records-missing";

impl Ledgers {
    fn change_status(&self, change: impl FnOnce(&mut Live)) {
        self.node.world().change_status(change);
    }

    /// Lets the node find that it has the same catalogues as its peer.
    fn catch_up(&self) {
        self.change_status(|live| live.peers[0].same_root = Some(true));
        self.node.index.gaps();
    }

    async fn decide(&self, motion: serde_json::Value) {
        let (status, answer) =
            post_to_council(&self.node, "/api/v1/federation/motions", &motion.to_string()).await;
        assert_eq!(status, StatusCode::CREATED, "{}", answer.text());
    }

    /// Starts in a federation with the member Deby, whose catalogue has not arrived.
    async fn with_absent_member() -> (Self, AgencyId) {
        let Self { node, id } = Self::with_files().await;
        let (node, federation) = found_federation(node, "Provet");
        let ledgers = Self { node, id };
        let card = card_to_text(&agency_card(5, "Deby kommun", federation, &council_key()));
        ledgers.decide(json!({ "kind": "admit", "card": card })).await;
        (ledgers, agency_from_seed(5).0.id())
    }

    async fn assert_whole(&self) {
        let sum = expect_json(&self.get("rows?belopp__sum&_complete=true").await);
        assert_eq!(sum["partial"], false);
        let export = get(&self.node, "/catalog.ttl").await;
        assert_eq!((export.status, export.header(HEADER)), (StatusCode::OK, ""));
        assert!(!get(&self.node, "/api/v1/report").await.text().contains("lacks records"));
    }
}

#[tokio::test]
async fn a_suspended_member_that_never_arrived_is_named_in_every_interface() {
    const NAMED: &str = "lacks records from Deby kommun (suspended member)";
    let (ledgers, deby) = Ledgers::with_absent_member().await;
    let node = &ledgers.node;
    let id = &ledgers.id;

    // While the node agrees with its peer, a member without a catalogue is no gap.
    ledgers.catch_up();
    ledgers.assert_whole().await;
    let tag = get(node, "/catalog.ttl").await.header("etag").to_owned();
    ledgers.decide(json!({ "kind": "suspend", "agency": deby })).await;

    let sum = ledgers.get("rows?belopp__sum").await;
    assert_eq!(
        (&expect_json(&sum)["partial"], sum.header("x-table-partial")),
        (&json!(true), "true")
    );
    for condition in ["_complete", "_strict"] {
        let refused = ledgers.get(&format!("rows?belopp__sum&{condition}=true")).await;
        assert_eq!(refused.status, StatusCode::SERVICE_UNAVAILABLE);
        assert_contains_all(&refused.text(), &[NAMED]);
    }
    let health = crate::http::send_as_operator(node, "GET", "/api/v1/health", "", "").await;
    assert_contains_all(&health.text(), &[NAMED]);
    let coverage = expect_json(&ledgers.get("coverage").await);
    assert_eq!(coverage["missing_records"], json!([{ "agency": deby, "reason": "suspended" }]));
    assert_contains_all(&sum.text(), &[NAMED]);
    assert_contains_all(
        &String::from_utf8_lossy(&ledgers.get("rows.parquet").await.body),
        &[NAMED],
    );

    for path in
        ["/api/v1/report", "/api/v1/report.csv", "/catalog.ttl", "/api/3/action/package_search"]
    {
        let answer = get(node, path).await;
        assert_eq!(answer.header(HEADER), format!("{deby}=suspended"), "{path}");
        assert_contains_all(&answer.text(), &[NAMED]);
    }
    for path in ["/api/v1/datasets", "/api/v1/datasets.csv", "/api/v1/insight", "/feed"] {
        assert_eq!(get(node, path).await.header(HEADER), format!("{deby}=suspended"), "{path}");
    }
    assert_ne!(get(node, "/catalog.ttl").await.header("etag"), tag);
    // The own agency's catalogue is still complete.
    for path in ["/datasets/dcat", &format!("/catalog.ttl?agency={}", node.own)] {
        let own = get(node, path).await;
        assert_eq!((own.status, own.header(HEADER)), (StatusCode::OK, ""), "{path}");
    }

    let page = get(node, &format!("/specification/{id}?lang=en")).await.text();
    assert_contains_all(&page, &[&format!("This table is incomplete.</strong> This site {NAMED}")]);
    assert_contains_all(&get(node, "/insight?lang=en").await.text(), &[NAMED]);
    let rows = call_tool(node, "query_combined_table", json!({ "specification": id })).await;
    assert!(has_note(&rows, "lacks some agencies") && rows.to_string().contains(NAMED), "{rows}");
    assert!(has_note(&call_tool(node, "get_overview", json!({})).await, "lacks some agencies"));
}

#[tokio::test]
async fn a_restored_node_refuses_harvesters_until_it_has_met_a_peer() {
    let (ledgers, deby) = Ledgers::with_absent_member().await;
    assert_eq!(get(&ledgers.node, "/catalog.ttl").await.status, StatusCode::SERVICE_UNAVAILABLE);
    let search = get(&ledgers.node, "/api/v1/datasets").await;
    assert_eq!(search.header(HEADER), format!("{deby}=not-received"));
    assert_eq!(expect_json(&ledgers.get("rows").await)["partial"], true);
    ledgers.catch_up();
    ledgers.assert_whole().await;
}

#[tokio::test]
async fn a_table_is_partial_exactly_while_records_are_held_up() {
    let ledgers = Ledgers::with_files().await;
    let other = ledgers.node.other;
    ledgers.node.world().publish(false, &[agency_profile(&other, "Bortby")]);
    ledgers.catch_up();
    let since = Timestamp::default();
    let throttled = |quota: Quota| {
        [(other, AgencyThrottled { reason: quota.to_string(), since, until: None })].into()
    };
    let disk =
        Trouble { kind: TroubleKind::Disk, message: String::new(), hint: String::new(), since };
    let whole = ledgers.node.index.live().borrow().clone();
    for (status, reason) in [
        (Live { throttled: throttled(Quota::Disk), ..whole.clone() }, "low-disk"),
        (Live { throttled: throttled(Quota::Bytes(1)), ..whole.clone() }, "over-quota"),
        (Live { withheld: vec![other], ..whole.clone() }, "withheld"),
        (Live { is_out_of_step: true, ..whole.clone() }, "clock"),
    ] {
        ledgers.change_status(|live| *live = status);
        let coverage = expect_json(&ledgers.get("coverage").await);
        assert_eq!(field_of_each(&coverage["missing_records"], "reason"), [reason]);
        assert_eq!(coverage["partial"], true);
        ledgers.change_status(|live| *live = whole.clone());
        ledgers.assert_whole().await;
    }
    assert_eq!(ledgers.work(), (3, 1), "a gap rebuilds nothing");

    // A low disk that has held nothing up, and a publication in flight.
    ledgers.change_status(|live| live.troubles = vec![disk]);
    ledgers.assert_whole().await;
    ledgers.change_status(|live| live.behind = 1);
    assert_eq!(ledgers.node.index.gaps(), []);
}

#[tokio::test]
async fn a_table_is_partial_while_a_removal_has_erased_a_list_of_files() {
    let ledgers = Ledgers::with_files().await;
    let node = &ledgers.node;
    let path = format!("/api/v1/datasets/{}", ledgers.dataset("north"));
    let files = get(node, &path).await.json::<DatasetView>().files;
    let dataset = EntityId::of(&node.other, "https://data.example/far");
    let removal = Removal::new(dataset, "bilaga.bin", &files[0].editions[0], Timestamp::default());
    {
        let mut world = node.world();
        world.other_publishes(
            &[turtle("far", "Bortby", JOINS), turtle("link", "Länkby", JOINS)].join("\n"),
        );
        world.publish(false, &[Editions { dataset, files }.statement()]);
        // Seed 3 is the fixture's other agency.
        node.index.reader().removals().change(&agency_from_seed(3).0, |set| set.add_own(removal));
        world.erase(&Editions::iri(&dataset));
    }
    let page = expect_json(&ledgers.get("rows").await);
    assert_eq!(field_of_each(&page["missing"], "reason"), ["no-file-list", "no-file"]);
    assert_eq!(page["partial"], true);
    assert_eq!(ledgers.get("rows?_complete=true").await.status, StatusCode::SERVICE_UNAVAILABLE);
    let export = get(node, "/catalog.ttl").await;
    assert_eq!(export.header(HEADER), format!("{}=file-lists", node.other));

    let withdrawal = Statement::withdraw(&Editions::iri(&dataset), "no files are left");
    node.world().publish(false, &[withdrawal]);
    ledgers.assert_whole().await;
}

#[tokio::test]
async fn bytes_that_are_shared_again_count_as_removed_only_with_their_second_removal() {
    let ledgers = Ledgers::with_files().await;
    let node = &ledgers.node;
    let path = format!("/api/v1/datasets/{}", ledgers.dataset("north"));
    let mut files = get(node, &path).await.json::<DatasetView>().files;
    let dataset = EntityId::of(&node.other, "https://data.example/far");
    let removals = node.index.reader().removals();
    for at in [1_000, 2_000].map(Timestamp::from_millis) {
        files[0].editions[0].issued_at = at;
        let list = Editions { dataset, files: files.clone() };
        node.world().publish(false, &[list.statement()]);
        let removal = Removal::new(dataset, &files[0].name, &files[0].editions[0], at);
        assert!(!removals.is_removed(&node.other, &removal.file));
        removals.change(&agency_from_seed(3).0, |set| set.add_own(removal));
        assert!(removals.is_removed(&node.other, &removal.file));
    }
}
