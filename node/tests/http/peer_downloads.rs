//! Downloads of another agency's files, from mock peers and from local replicas.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::fs;
use std::path::Path;
use std::sync::{Arc, Mutex};

use axum::body::{Body, BodyDataStream};
use axum::http::{Request, StatusCode};
use dela_core::files::availability::{is_served, servable_editions};
use dela_core::files::cache::{DatasetRef, FileCache};
use dela_core::files::download::DownloadError;
use dela_files::Files;
use dela_node::belonging::card_to_text;
use dela_node::command::Command;
use dela_node::http::router;
use dela_node::reader::Readers;
use dela_protocol::api::Problem;
use dela_protocol::edition::{DataFile, Edition, Editions};
use dela_protocol::file_replicas::{FileKey, Offer};
use dela_protocol::id::{AgencyId, EntityId, FederationId, FileId, NodeId, Sha256};
use dela_protocol::pieces::{Leaves, PieceQuestion};
use dela_protocol::record::Statement;
use dela_protocol::time::Timestamp;
use futures::StreamExt as _;
use serde_json::{Value, json};
use tokio::sync::{mpsc, watch};
use tokio_util::sync::CancellationToken;
use tower::ServiceExt as _;

use super::council::{agency_card, node_with_only_seat};
use super::fixture::{Node, council_key, node_with_catalogues};
use super::requests::{
    assert_contains, assert_status, expect_json, request_with_headers, send_json,
};
use super::specifications::sign_as_other_agency;
use super::{Answer, get};

const PIECE_BYTES: usize = 1024 * 1024;
const FLOWS_DATASET: &str = "https://data.alvar.example/floden";
const AIR_DATASET: &str = "https://data.sjovik.example/luft";

/// The fixture's connected peer.
const CONNECTED_PEER: u8 = 8;

/// The fixture's own node.
const OWN_NODE: u8 = 7;

/// The number of rows in the shared file.
const ROWS_IN_FILE: u32 = 3_500;

/// The behaviour of the mock peers, which are named by the byte of their id.
#[derive(Debug, Clone, Default)]
struct Script {
    holders: BTreeSet<u8>,
    liars: BTreeSet<u8>,
    /// Responses wait while their piece has this number or a higher one.
    held_from: Option<u32>,
}

/// A node with a cache, whose other agency shares a table of three and a half pieces.
struct SharedFile {
    node: Node,
    cache: FileCache,
    replicas: Files,
    content: Arc<Vec<u8>>,
    edition: Edition,
    script: watch::Sender<Script>,
    /// The requests for pieces, by peer and number.
    requested: Arc<Mutex<Vec<(u8, u32)>>>,
}

fn leaves_of(content: &[u8]) -> Leaves {
    let mut leaves = Leaves::default();
    content.chunks(PIECE_BYTES).for_each(|piece| leaves.push(piece));
    leaves
}

/// Returns a mock peer's response. A liar flips one bit, and a peer without the file has none.
async fn answer(
    mut script: watch::Receiver<Script>,
    content: &[u8],
    peer: u8,
    question: PieceQuestion,
) -> Option<Vec<u8>> {
    let PieceQuestion::Piece(_, number) = question else {
        return script.borrow().holders.contains(&peer).then(|| leaves_of(content).bytes());
    };
    let is_released = |script: &Script| script.held_from.is_none_or(|held| number < held);
    let script = script.wait_for(is_released).await.ok()?.clone();
    let mut piece = content.chunks(PIECE_BYTES).nth(usize::try_from(number).unwrap())?.to_vec();
    piece[0] ^= u8::from(script.liars.contains(&peer));
    script.holders.contains(&peer).then_some(piece)
}

impl SharedFile {
    fn of_four_pieces_at_one_peer(mut node: Node) -> Self {
        let mut text = String::from("Rad;Text\n");
        for row in 0..ROWS_IN_FILE {
            writeln!(text, "{row};{}", "x".repeat(1_024)).unwrap();
        }
        let content = Arc::new(text.into_bytes());
        let edition = Edition {
            file: FileId::from_bytes(*blake3::hash(&content).as_bytes()),
            sha256: Sha256::from_bytes([0; 32]),
            bytes: u64::try_from(content.len()).unwrap(),
            media_type: "text/csv".to_owned(),
            issued_at: Timestamp::default(),
            tables: Vec::new(),
        };
        let (commands, received) = mpsc::channel(8);
        let copies = Files::copies(node.dir.path()).unwrap();
        let replicas = Files::replicas(node.dir.path()).unwrap();
        let cache =
            FileCache::new(copies, node.index.clone(), Readers::in_this_process(), commands)
                .with_replicas(replicas.clone());
        node.router = router(node.app.clone().with_file_cache(cache.clone()));
        let script =
            watch::Sender::new(Script { holders: [CONNECTED_PEER].into(), ..Script::default() });
        let requested = Arc::default();
        let file = Self { node, cache, replicas, content, edition, script, requested };
        file.start_peers(received);
        file.list_in(FLOWS_DATASET);
        file
    }

    fn start_peers(&self, mut commands: mpsc::Receiver<Command>) {
        let script = self.script.subscribe();
        let content = Arc::clone(&self.content);
        let requested = Arc::clone(&self.requested);
        tokio::spawn(async move {
            while let Some(Command::Piece { node, question, reply }) = commands.recv().await {
                let script = script.clone();
                let content = Arc::clone(&content);
                let peer = node.as_bytes()[0];
                assert_ne!(peer, OWN_NODE, "a node is not its own source");
                if let PieceQuestion::Piece(_, number) = question {
                    requested.lock().unwrap().push((peer, number));
                }
                tokio::spawn(async move {
                    reply.send(answer(script, &content, peer, question).await).ok();
                });
            }
        });
    }

    fn dataset_ref(&self, iri: &str) -> DatasetRef {
        DatasetRef { agency: self.node.other, dataset: EntityId::of(&self.node.other, iri) }
    }

    /// Signs the file as `a.csv` in the other agency's dataset with this IRI.
    fn list_in(&self, iri: &str) {
        let files = vec![DataFile { name: "a.csv".into(), editions: vec![self.edition.clone()] }];
        let editions = Editions { dataset: self.dataset_ref(iri).dataset, files };
        sign_as_other_agency(&self.node, &[editions.statement()]);
    }

    fn withdraw_dataset(&self, iri: &str) {
        sign_as_other_agency(&self.node, &[Statement::withdraw(iri, "")]);
    }

    /// Withdraws a dataset's list of files, but not the dataset.
    fn take_back_from(&self, iri: &str) {
        self.withdraw_dataset(&Editions::iri(&self.dataset_ref(iri).dataset));
    }

    /// Lets these nodes offer room, and so become sources.
    fn add_sources(&self, nodes: impl IntoIterator<Item = u8>) {
        let offer = |byte| Offer::new(NodeId::from_bytes([byte; 32]), 1 << 30, true);
        let offers = nodes.into_iter().map(|byte| (AgencyId::from_bytes([byte; 32]), offer(byte)));
        self.cache.downloader().set_offers(Arc::new(offers.collect()));
    }

    /// Stores `content` as a replica of the file, with the piece hashes of the real content.
    fn store_replica(&self, content: &[u8]) {
        let path = self.replicas.folder().join(self.edition.file.to_string());
        fs::write(path.with_extension("pieces"), leaves_of(&self.content).bytes()).unwrap();
        fs::write(path, content).unwrap();
    }

    fn url(&self, iri: &str) -> String {
        format!("/dataset/{}/file/a.csv", self.dataset_ref(iri).dataset)
    }

    async fn request(&self, method: &str, headers: &[(&str, &str)]) -> Answer {
        request_with_headers(&self.node, method, &self.url(FLOWS_DATASET), headers).await
    }

    async fn download(&self) -> Answer {
        self.request("GET", &[]).await
    }

    async fn assert_downloads_whole(&self) {
        self.assert_downloads_from(FLOWS_DATASET).await;
    }

    async fn assert_downloads_from(&self, iri: &str) {
        let answer = get(&self.node, &self.url(iri)).await;
        assert_eq!(answer.status, StatusCode::OK, "{}", answer.text());
        assert!(answer.body == *self.content);
    }

    async fn query_rows(&self) -> Answer {
        let path =
            format!("/api/v1/datasets/{}/rows?_limit=1", self.dataset_ref(FLOWS_DATASET).dataset);
        get(&self.node, &path).await
    }

    /// Starts a download, and reads the first two pieces while the others are held back.
    async fn start_download_stalled_after_two_pieces(&self) -> BodyDataStream {
        self.hold_back_pieces_from(2);
        let request = Request::get(self.url(FLOWS_DATASET)).body(Body::empty()).unwrap();
        let response = self.node.router.clone().oneshot(request).await.unwrap();
        assert_eq!(response.status(), StatusCode::OK);
        assert_eq!(response.headers()["content-length"], self.content.len().to_string());
        let mut body = response.into_body().into_data_stream();
        let mut start = Vec::new();
        while start.len() < 2 * PIECE_BYTES {
            start.extend_from_slice(&body.next().await.unwrap().unwrap());
        }
        assert!(start == self.content[..2 * PIECE_BYTES]);
        body
    }

    /// Runs one round of the cache's upkeep, and returns whether the file is still cached.
    async fn is_cached_after_upkeep(&self) -> bool {
        let once = CancellationToken::new();
        once.cancel();
        self.cache.clone().tidy(once).await;
        self.is_cached()
    }

    fn is_cached(&self) -> bool {
        self.cache.files().find(&self.edition.file).is_some()
    }

    fn may_be_served(&self) -> bool {
        self.cache.may_serve(&self.edition.file)
    }

    /// Makes these peers the only ones that have the file.
    fn set_holders(&self, peers: impl IntoIterator<Item = u8>) {
        self.script.send_modify(|script| script.holders = peers.into_iter().collect());
    }

    /// Makes these peers send wrong pieces.
    fn set_liars(&self, peers: impl IntoIterator<Item = u8>) {
        self.script.send_modify(|script| script.liars = peers.into_iter().collect());
    }

    fn hold_back_pieces_from(&self, number: u32) {
        self.script.send_modify(|script| script.held_from = Some(number));
    }

    fn release_pieces(&self) {
        self.script.send_modify(|script| script.held_from = None);
    }

    /// Downloads the file to a path, as the replica service does.
    async fn fetch_in_background(&self, path: &Path) -> Result<Leaves, DownloadError> {
        let key = FileKey { file: self.edition.file, agency: self.node.other };
        self.cache.downloader().fetch_in_background(key, self.edition.bytes, path).await
    }

    fn piece_request_count(&self) -> usize {
        self.requested.lock().unwrap().len()
    }

    fn requested_peers(&self) -> BTreeSet<u8> {
        self.requested.lock().unwrap().iter().map(|(peer, _)| *peer).collect()
    }

    fn requested_pieces(&self) -> BTreeSet<u32> {
        self.requested.lock().unwrap().iter().map(|(_, number)| *number).collect()
    }
}

async fn read_to_end(body: BodyDataStream) -> Result<Vec<u8>, axum::Error> {
    Ok(axum::body::to_bytes(Body::from_stream(body), usize::MAX).await?.to_vec())
}

#[tokio::test]
async fn two_visitors_share_one_download_which_then_stays_in_the_cache() {
    let file = SharedFile::of_four_pieces_at_one_peer(node_with_catalogues());
    let first_visitor = file.start_download_stalled_after_two_pieces().await;
    let second_visitor = file.start_download_stalled_after_two_pieces().await;
    assert!(!file.is_cached());

    file.release_pieces();
    for visitor in [first_visitor, second_visitor] {
        let rest = read_to_end(visitor).await.unwrap();
        assert!(rest == file.content[2 * PIECE_BYTES..]);
    }
    assert_eq!(file.piece_request_count(), 4, "each piece is requested once");
    assert_eq!(file.cache.downloader().counters().visitor_bytes, file.edition.bytes);

    let cached = file.cache.files();
    let last_piece = PieceQuestion::Piece(file.edition.file, 3);
    assert_eq!(cached.table_bytes(&file.edition.file), None, "a download parses nothing");
    assert!(cached.answer(&last_piece).is_some(), "peers can fetch it");

    file.set_holders([]);
    file.assert_downloads_whole().await;
    assert_eq!(expect_json(&file.query_rows().await)["total"], ROWS_IN_FILE);
}

async fn assert_head_describes_the_file(file: &SharedFile) {
    let head = file.request("HEAD", &[]).await;
    assert_status(&head, StatusCode::OK);
    assert!(head.body.is_empty());
    assert_eq!(head.header("content-length"), file.content.len().to_string());
    assert_eq!(head.header("etag"), format!("\"{}\"", file.edition.file));
    assert_eq!(head.header("content-type"), "text/csv");
    assert!(head.header("content-disposition").starts_with("attachment"));
}

async fn assert_ranges_and_conditions_are_answered(file: &SharedFile) {
    let etag = format!("\"{}\"", file.edition.file);
    let length = file.content.len();

    let across_first_two_pieces = ("range", "bytes=1048570-1048580");
    for condition in ["if-range", "if-match"] {
        let part = file.request("GET", &[across_first_two_pieces, (condition, &etag)]).await;
        assert_status(&part, StatusCode::PARTIAL_CONTENT);
        assert_eq!(part.header("content-range"), format!("bytes 1048570-1048580/{length}"));
        assert_eq!(part.body, file.content[1_048_570..=1_048_580]);
    }

    let stale = file.request("HEAD", &[("range", "bytes=0-1"), ("if-range", "\"old\"")]).await;
    assert_status(&stale, StatusCode::OK);

    for (name, value, status) in [
        ("range", format!("bytes={length}-"), 416),
        ("if-none-match", format!("\"old\", {etag}"), 304),
        ("if-match", "\"old\"".to_owned(), 412),
    ] {
        assert_eq!(file.request("GET", &[(name, &value)]).await.status, status, "{name}");
    }
}

#[tokio::test]
async fn head_and_range_requests_work_both_during_and_after_the_download() {
    let file = SharedFile::of_four_pieces_at_one_peer(node_with_catalogues());
    let download = file.start_download_stalled_after_two_pieces().await;

    assert_head_describes_the_file(&file).await;
    assert_ranges_and_conditions_are_answered(&file).await;

    // A range that has not arrived yet waits for its piece.
    let last_five_bytes = file.request("GET", &[("range", "bytes=-5")]);
    let (tail, ()) = tokio::join!(last_five_bytes, async { file.release_pieces() });
    assert_eq!(tail.body, file.content[file.content.len() - 5..]);

    read_to_end(download).await.unwrap();
    assert_head_describes_the_file(&file).await;
    assert_ranges_and_conditions_are_answered(&file).await;
}

#[tokio::test]
async fn a_failed_transfer_is_an_error_status_or_an_aborted_body() {
    let file = SharedFile::of_four_pieces_at_one_peer(node_with_catalogues());

    let lied_midway = file.start_download_stalled_after_two_pieces().await;
    file.set_liars([CONNECTED_PEER]);
    file.release_pieces();
    assert!(read_to_end(lied_midway).await.is_err());

    let lied_from_the_start = file.download().await;
    file.set_holders([]);
    let without_holder = file.download().await;
    for failed in [lied_from_the_start, without_holder] {
        assert_status(&failed, StatusCode::SERVICE_UNAVAILABLE);
        assert_contains(&failed.json::<Problem>().detail, "no node has the file");
    }

    assert!(!file.is_cached_after_upkeep().await);
}

#[tokio::test]
async fn a_file_that_is_taken_back_midway_aborts_the_body() {
    let file = SharedFile::of_four_pieces_at_one_peer(node_with_catalogues());
    let download = file.start_download_stalled_after_two_pieces().await;

    file.take_back_from(FLOWS_DATASET);

    let error = read_to_end(download).await.unwrap_err();
    assert_contains(&error.to_string(), "removed the file");
    assert!(!file.is_cached_after_upkeep().await);
}

#[tokio::test]
async fn a_file_that_is_taken_back_after_it_has_arrived_aborts_a_slow_readers_body() {
    let file = SharedFile::of_four_pieces_at_one_peer(node_with_catalogues());
    let half_read = file.start_download_stalled_after_two_pieces().await;
    file.release_pieces();
    file.assert_downloads_whole().await;

    file.take_back_from(FLOWS_DATASET);

    let error = read_to_end(half_read).await.unwrap_err();
    assert_contains(&error.to_string(), "removed the file");
    assert!(!file.is_cached_after_upkeep().await);
}

#[tokio::test]
async fn one_honest_holder_among_liars_and_empty_nodes_is_enough() {
    let file = SharedFile::of_four_pieces_at_one_peer(node_with_catalogues());
    let liars = 20..40;
    let empty_nodes = 40..60;
    // The honest peer is not among the added sources, so it is tried last.
    file.add_sources(liars.clone().chain(empty_nodes).chain([OWN_NODE]));
    file.set_holders(liars.clone().chain([CONNECTED_PEER]));
    file.set_liars(liars.clone());
    let mut reported_liars = file.cache.downloader().liars();

    file.assert_downloads_whole().await;

    let first_reported = reported_liars.recv().await.unwrap().as_bytes()[0];
    assert!(liars.contains(&first_reported));
    assert!(file.cache.downloader().counters().wrong_pieces > 0);
}

#[tokio::test]
async fn pieces_are_requested_from_several_holders_at_once() {
    let file = SharedFile::of_four_pieces_at_one_peer(node_with_catalogues());
    let second_peer = 20;
    file.add_sources([second_peer]);
    file.set_holders([CONNECTED_PEER, second_peer]);
    file.hold_back_pieces_from(0);

    let release_once_all_are_requested = async {
        while file.requested_pieces().len() < 4 {
            tokio::task::yield_now().await;
        }
        file.release_pieces();
    };
    tokio::join!(file.assert_downloads_whole(), release_once_all_are_requested);

    assert_eq!(file.requested_peers(), BTreeSet::from([CONNECTED_PEER, second_peer]));
}

#[tokio::test]
async fn a_background_download_resumes_from_its_verified_pieces() {
    let file = SharedFile::of_four_pieces_at_one_peer(node_with_catalogues());
    // An earlier attempt has left piece 1 damaged and piece 3 unfinished.
    let mut leftover = file.content[..3 * PIECE_BYTES + 10].to_vec();
    leftover[PIECE_BYTES + 1] ^= 1;
    let path = file.node.dir.path().join("part");
    fs::write(&path, &leftover).unwrap();

    file.set_holders([]);
    let failed = file.fetch_in_background(&path).await;
    assert!(matches!(failed, Err(DownloadError::NoSource)));

    file.set_holders([CONNECTED_PEER]);
    let piece_hashes = file.fetch_in_background(&path).await.unwrap();
    assert_eq!(piece_hashes, leaves_of(&file.content));
    assert!(fs::read(&path).unwrap() == *file.content);
    assert_eq!(file.requested_pieces(), BTreeSet::from([1, 3]));
}

#[tokio::test]
async fn a_replica_is_downloaded_and_queried_without_any_peer() {
    let file = SharedFile::of_four_pieces_at_one_peer(node_with_catalogues());
    file.set_holders([]);
    file.store_replica(&file.content);

    file.assert_downloads_whole().await;
    assert_eq!(file.node.files_in("copies"), 0, "the cache needs no copy of a replica");
    assert_eq!(expect_json(&file.query_rows().await)["total"], ROWS_IN_FILE);

    // Emptying the cache does not touch the replica.
    file.cache.files().shrink(0).unwrap();
    file.assert_downloads_whole().await;
}

#[tokio::test]
async fn a_damaged_replica_falls_back_to_the_network() {
    let file = SharedFile::of_four_pieces_at_one_peer(node_with_catalogues());
    let wrong_bytes = vec![b'y'; file.content.len()];
    file.store_replica(&wrong_bytes);

    file.assert_downloads_whole().await;

    assert_eq!(file.requested_pieces().len(), 4);
}

#[tokio::test]
async fn bytes_that_two_datasets_share_stay_until_both_have_withdrawn_them() {
    // The file is in `FLOWS_DATASET` from the start.
    let file = SharedFile::of_four_pieces_at_one_peer(node_with_catalogues());
    file.list_in(AIR_DATASET);
    file.assert_downloads_from(FLOWS_DATASET).await;
    file.set_holders([]);
    file.assert_downloads_from(AIR_DATASET).await;

    file.take_back_from(AIR_DATASET);
    assert!(file.may_be_served());
    assert!(file.is_cached_after_upkeep().await);
    assert_status(&get(&file.node, &file.url(AIR_DATASET)).await, StatusCode::NOT_FOUND);
    file.assert_downloads_from(FLOWS_DATASET).await;

    file.withdraw_dataset(FLOWS_DATASET);
    assert!(!file.may_be_served());
    assert!(!file.is_cached_after_upkeep().await);
}

/// Proposes a motion, which passes at once if the node has the only seat.
async fn pass_motion(node: &Node, motion: Value) {
    let answer = send_json(node, "POST", "/api/v1/federation/motions", &motion).await;
    assert_status(&answer, StatusCode::CREATED);
}

async fn admit_other_agency(node: &Node, federation: FederationId) {
    let seed_of_other_agency = 3;
    let card = agency_card(seed_of_other_agency, "Ekby", federation, &council_key());
    pass_motion(node, json!({ "kind": "admit", "card": card_to_text(&card) })).await;
}

#[tokio::test]
async fn a_suspended_members_files_are_served_and_an_expelled_members_are_not() {
    for disposition in ["keep", "hide", "purge"] {
        let (node, federation) = node_with_only_seat();
        let file = SharedFile::of_four_pieces_at_one_peer(node);
        let node = &file.node;
        let owner = node.other.to_string();
        let dataset = file.dataset_ref(FLOWS_DATASET);
        assert_eq!(servable_editions(&node.index, dataset), None, "its admission is not known");

        admit_other_agency(node, federation).await;
        pass_motion(node, json!({ "kind": "suspend", "agency": owner })).await;
        file.assert_downloads_whole().await;
        assert!(file.may_be_served());
        assert!(file.is_cached_after_upkeep().await);

        file.store_replica(&file.content);
        let expulsion = json!({ "kind": "revoke", "agency": owner, "disposition": disposition });
        pass_motion(node, expulsion).await;
        assert!(!is_served(&node.index, &node.other));
        assert!(!file.may_be_served());
        assert_eq!(servable_editions(&node.index, dataset), Some(Vec::new()));
        for refused in [file.download().await, file.query_rows().await] {
            assert!(refused.status.is_client_error(), "{disposition}: {}", refused.status);
            if disposition == "keep" {
                assert_status(&refused, StatusCode::GONE);
                assert_contains(&refused.json::<Problem>().detail, "revoked its membership");
            }
        }
        assert!(!file.is_cached_after_upkeep().await);
    }
}
