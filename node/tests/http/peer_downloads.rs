//! Downloads of another agency's files, from mock peers and from local replicas.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::fs;
use std::sync::{Arc, Mutex};

use axum::body::{Body, BodyDataStream};
use axum::http::request::Builder;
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
use dela_protocol::id::{AgencyId, EntityId, FileId, NodeId, Sha256};
use dela_protocol::pieces::{Leaves, PieceQuestion};
use dela_protocol::record::Statement;
use dela_protocol::time::Timestamp;
use futures::StreamExt as _;
use serde_json::{Value, json};
use tokio::sync::{mpsc, watch};
use tokio_util::sync::CancellationToken;
use tower::ServiceExt as _;

use super::council::{agency_card, node_with_only_seat, post_to_council};
use super::fixture::{Node, council_key, node_with_catalogues};
use super::{Answer, get, send};

const PIECE: usize = 1024 * 1024;
const FLOWS: &str = "https://data.alvar.example/floden";
const AIR: &str = "https://data.sjovik.example/luft";

/// The fixture's connected peer.
const PEER: u8 = 8;

/// The behaviour of the mock peers, which are named by the byte of their id.
#[derive(Debug, Clone, Default)]
struct Script {
    holders: BTreeSet<u8>,
    liars: BTreeSet<u8>,
    /// Responses wait while their piece has this number or a higher one.
    held_from: Option<u32>,
}

/// A node with a cache, whose other agency shares a table of three and a half pieces.
struct Setup {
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
    content.chunks(PIECE).for_each(|piece| leaves.push(piece));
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
    let mut piece = content.chunks(PIECE).nth(usize::try_from(number).unwrap())?.to_vec();
    piece[0] ^= u8::from(script.liars.contains(&peer));
    script.holders.contains(&peer).then_some(piece)
}

impl Setup {
    fn new(mut node: Node) -> Self {
        let mut text = String::from("Rad;Text\n");
        for row in 0..3_500 {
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
        let script = watch::Sender::new(Script { holders: [PEER].into(), ..Script::default() });
        let requested = Arc::default();
        let setup = Self { node, cache, replicas, content, edition, script, requested };
        setup.start_peers(received);
        setup.share(FLOWS);
        setup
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
                assert_ne!(peer, 7, "a node is not its own source");
                if let PieceQuestion::Piece(_, number) = question {
                    requested.lock().unwrap().push((peer, number));
                }
                tokio::spawn(async move {
                    reply.send(answer(script, &content, peer, question).await).ok();
                });
            }
        });
    }

    fn named(&self, iri: &str) -> DatasetRef {
        DatasetRef { agency: self.node.other, dataset: EntityId::of(&self.node.other, iri) }
    }

    /// Signs the file as `a.csv` in the other agency's dataset with this IRI.
    fn share(&self, iri: &str) {
        let files = vec![DataFile { name: "a.csv".into(), editions: vec![self.edition.clone()] }];
        let editions = Editions { dataset: self.named(iri).dataset, files };
        self.node.world().publish(false, &[editions.statement()]);
    }

    fn withdraw(&self, iri: &str) {
        self.node.world().publish(false, &[Statement::withdraw(iri, "")]);
    }

    /// Withdraws a dataset's list of files, but not the dataset.
    fn take_back(&self, iri: &str) {
        self.withdraw(&Editions::iri(&self.named(iri).dataset));
    }

    /// Lets these nodes offer room, and so become sources.
    fn offer(&self, nodes: impl Iterator<Item = u8>) {
        let offer = |byte| Offer::new(NodeId::from_bytes([byte; 32]), 1 << 30, true);
        let offers = nodes.map(|byte| (AgencyId::from_bytes([byte; 32]), offer(byte)));
        self.cache.downloader().set_offers(Arc::new(offers.collect()));
    }

    /// Stores `content` as a replica of the file, with the piece hashes of the real content.
    fn hold_replica(&self, content: &[u8]) {
        let path = self.replicas.folder().join(self.edition.file.to_string());
        fs::write(path.with_extension("pieces"), leaves_of(&self.content).bytes()).unwrap();
        fs::write(path, content).unwrap();
    }

    fn url(&self, iri: &str) -> String {
        format!("/dataset/{}/file/a.csv", self.named(iri).dataset)
    }

    async fn send(&self, request: Builder) -> Answer {
        send(&self.node.router, request.uri(self.url(FLOWS)).body(Body::empty()).unwrap()).await
    }

    async fn assert_downloads(&self, iri: &str) {
        let answer = get(&self.node, &self.url(iri)).await;
        assert_eq!(answer.status, StatusCode::OK, "{}", answer.text());
        assert!(answer.body == *self.content);
    }

    async fn rows(&self) -> Answer {
        let path = format!("/api/v1/datasets/{}/rows?_limit=1", self.named(FLOWS).dataset);
        get(&self.node, &path).await
    }

    /// Starts a download, and reads the first two pieces while the others are held back.
    async fn read_start(&self) -> BodyDataStream {
        self.script.send_modify(|script| script.held_from = Some(2));
        let request = Request::get(self.url(FLOWS)).body(Body::empty()).unwrap();
        let response = self.node.router.clone().oneshot(request).await.unwrap();
        assert_eq!(response.status(), StatusCode::OK);
        assert_eq!(response.headers()["content-length"], self.content.len().to_string());
        let mut body = response.into_body().into_data_stream();
        let mut start = Vec::new();
        while start.len() < 2 * PIECE {
            start.extend_from_slice(&body.next().await.unwrap().unwrap());
        }
        assert!(start == self.content[..2 * PIECE]);
        body
    }

    /// Runs one round of the cache's upkeep, and returns whether the file is still cached.
    async fn stays_cached(&self) -> bool {
        let once = CancellationToken::new();
        once.cancel();
        self.cache.clone().tidy(once).await;
        self.cache.files().find(&self.edition.file).is_some()
    }

    fn requested_pieces(&self) -> BTreeSet<u32> {
        self.requested.lock().unwrap().iter().map(|(_, number)| *number).collect()
    }
}

async fn rest_of(body: BodyDataStream) -> Result<Vec<u8>, axum::Error> {
    Ok(axum::body::to_bytes(Body::from_stream(body), usize::MAX).await?.to_vec())
}

#[tokio::test]
async fn visitors_share_a_download_and_read_it_while_it_arrives() {
    let setup = Setup::new(node_with_catalogues());
    let bodies = [setup.read_start().await, setup.read_start().await];
    assert_eq!(setup.cache.files().find(&setup.edition.file), None);
    setup.script.send_modify(|script| script.held_from = None);
    for body in bodies {
        assert!(rest_of(body).await.unwrap() == setup.content[2 * PIECE..]);
    }
    assert_eq!(setup.requested.lock().unwrap().len(), 4, "each piece is requested once");
    assert_eq!(setup.cache.downloader().counters().visitor_bytes, setup.edition.bytes);

    let files = setup.cache.files();
    let file = setup.edition.file;
    assert_eq!(files.table_bytes(&file), None, "a download parses nothing");
    assert!(files.answer(&PieceQuestion::Piece(file, 3)).is_some(), "peers can fetch it");
    setup.script.send_modify(|script| script.holders.clear());
    setup.assert_downloads(FLOWS).await;
    assert_eq!(setup.rows().await.json::<Value>()["total"], 3_500);
}

#[tokio::test]
async fn head_ranges_and_conditions_are_answered_during_the_download() {
    let setup = Setup::new(node_with_catalogues());
    let tag = format!("\"{}\"", setup.edition.file);
    let bytes = setup.content.len();
    let with = |name: &str, value: &str| Request::builder().header(name, value);
    let body = setup.read_start().await;

    let check = async || {
        let head = setup.send(Request::builder().method("HEAD")).await;
        assert_eq!((head.status, head.body.len()), (StatusCode::OK, 0));
        assert_eq!(head.header("content-length"), bytes.to_string());
        assert_eq!((head.header("etag"), head.header("content-type")), (&*tag, "text/csv"));
        assert!(head.header("content-disposition").starts_with("attachment"));

        for condition in ["if-range", "if-match"] {
            // The range crosses the end of the first piece.
            let part = setup.send(with("range", "bytes=1048570-1048580").header(condition, &tag));
            let part = part.await;
            assert_eq!(part.status, StatusCode::PARTIAL_CONTENT);
            assert_eq!(part.header("content-range"), format!("bytes 1048570-1048580/{bytes}"));
            assert_eq!(part.body, setup.content[1_048_570..=1_048_580]);
        }

        let stale = with("range", "bytes=0-1").header("if-range", "\"old\"").method("HEAD");
        assert_eq!(setup.send(stale).await.status, StatusCode::OK);
        for (name, value, status) in [
            ("range", format!("bytes={bytes}-"), 416),
            ("if-none-match", format!("\"old\", {tag}"), 304),
            ("if-match", "\"old\"".to_owned(), 412),
        ] {
            assert_eq!(setup.send(with(name, &value)).await.status, status, "{name}");
        }
    };

    // The checks run while the last two pieces are held back, and again when the file is whole.
    check().await;
    let release = async { setup.script.send_modify(|script| script.held_from = None) };
    let (end, ()) = tokio::join!(setup.send(with("range", "bytes=-5")), release);
    assert_eq!(end.body, setup.content[bytes - 5..]);
    rest_of(body).await.unwrap();

    check().await;
}

#[tokio::test]
async fn a_failed_transfer_is_an_error_status_or_an_aborted_body() {
    let setup = Setup::new(node_with_catalogues());
    let body = setup.read_start().await;
    setup.script.send_modify(|script| (script.liars, script.held_from) = ([PEER].into(), None));
    assert!(rest_of(body).await.is_err());

    // Now the only holder lies from the start, and then there is no holder at all.
    for holders in [[PEER].into(), BTreeSet::new()] {
        setup.script.send_modify(|script| script.holders = holders);
        let answer = setup.send(Request::builder()).await;
        assert_eq!(answer.status, StatusCode::SERVICE_UNAVAILABLE);
        assert!(answer.json::<Problem>().detail.contains("no node has the file"));
    }
    assert!(!setup.stays_cached().await);
}

#[tokio::test]
async fn a_file_that_is_taken_back_midway_aborts_the_body() {
    for has_arrived in [false, true] {
        let setup = Setup::new(node_with_catalogues());
        let body = setup.read_start().await;
        if has_arrived {
            setup.script.send_modify(|script| script.held_from = None);
            setup.assert_downloads(FLOWS).await;
        }
        setup.take_back(FLOWS);
        let error = rest_of(body).await.unwrap_err();
        assert!(error.to_string().contains("removed the file"), "{error}");
        assert!(!setup.stays_cached().await);
    }
}

#[tokio::test]
async fn one_honest_holder_among_liars_and_empty_nodes_is_enough() {
    let setup = Setup::new(node_with_catalogues());
    // The honest holder has no offer, so it is the last source. Node 7 is this node.
    setup.offer((20..60).chain([7]));
    setup.script.send_modify(|script| {
        script.liars = (20..40).collect();
        script.holders.extend(20..40);
    });
    let mut liars = setup.cache.downloader().liars();
    setup.assert_downloads(FLOWS).await;
    assert!((20..40).contains(&liars.recv().await.unwrap().as_bytes()[0]));
    assert!(setup.cache.downloader().counters().wrong_pieces > 0);
}

#[tokio::test]
async fn pieces_are_requested_from_several_holders_at_once() {
    let setup = Setup::new(node_with_catalogues());
    setup.offer(20..21);
    setup.script.send_modify(|script| {
        script.holders.insert(20);
        script.held_from = Some(0);
    });
    let release = async {
        while setup.requested_pieces().len() < 4 {
            tokio::task::yield_now().await;
        }
        setup.script.send_modify(|script| script.held_from = None);
    };
    tokio::join!(setup.assert_downloads(FLOWS), release);
    let peers: BTreeSet<u8> = setup.requested.lock().unwrap().iter().map(|it| it.0).collect();
    assert_eq!(peers, BTreeSet::from([PEER, 20]));
}

#[tokio::test]
async fn a_background_download_resumes_from_its_verified_pieces() {
    let setup = Setup::new(node_with_catalogues());
    let path = setup.node.dir.path().join("part");
    let downloader = setup.cache.downloader();
    let key = FileKey { file: setup.edition.file, agency: setup.node.other };

    // An earlier attempt has left piece 1 damaged and piece 3 unfinished.
    let mut part = setup.content[..3 * PIECE + 10].to_vec();
    part[PIECE + 1] ^= 1;
    fs::write(&path, &part).unwrap();
    setup.script.send_modify(|script| script.holders.clear());
    let failed = downloader.fetch_in_background(key, setup.edition.bytes, &path).await;
    assert!(matches!(failed, Err(DownloadError::NoSource)));

    setup.script.send_modify(|script| script.holders = [PEER].into());
    let leaves = downloader.fetch_in_background(key, setup.edition.bytes, &path).await.unwrap();
    assert_eq!(leaves, leaves_of(&setup.content));
    assert!(fs::read(&path).unwrap() == *setup.content);
    assert_eq!(setup.requested_pieces(), BTreeSet::from([1, 3]));
}

#[tokio::test]
async fn a_replica_is_downloaded_and_queried_without_any_peer() {
    let setup = Setup::new(node_with_catalogues());
    setup.script.send_modify(|script| script.holders.clear());
    setup.hold_replica(&setup.content);
    setup.assert_downloads(FLOWS).await;
    assert_eq!(setup.node.files_in("copies"), 0);
    assert_eq!(setup.rows().await.json::<Value>()["total"], 3_500);
    // Emptying the cache does not touch the replica.
    setup.cache.files().shrink(0).unwrap();
    setup.assert_downloads(FLOWS).await;
}

#[tokio::test]
async fn a_damaged_replica_falls_back_to_the_network() {
    let setup = Setup::new(node_with_catalogues());
    setup.hold_replica(&vec![b'y'; setup.content.len()]);
    setup.assert_downloads(FLOWS).await;
    assert_eq!(setup.requested_pieces().len(), 4);
}

#[tokio::test]
async fn bytes_that_two_datasets_share_stay_until_both_have_withdrawn_them() {
    let setup = Setup::new(node_with_catalogues());
    setup.share(AIR);
    setup.assert_downloads(FLOWS).await;
    setup.script.send_modify(|script| script.holders.clear());
    setup.assert_downloads(AIR).await;
    setup.take_back(AIR);
    assert!(setup.cache.may_serve(&setup.edition.file) && setup.stays_cached().await);
    assert_eq!(get(&setup.node, &setup.url(AIR)).await.status, StatusCode::NOT_FOUND);
    setup.assert_downloads(FLOWS).await;
    // The dataset is withdrawn, but its editions are not.
    setup.withdraw(FLOWS);
    assert!(!setup.cache.may_serve(&setup.edition.file) && !setup.stays_cached().await);
}

#[tokio::test]
async fn a_suspended_members_files_are_served_and_an_expelled_members_are_not() {
    for disposition in ["keep", "hide", "purge"] {
        let (node, id) = node_with_only_seat();
        let setup = Setup::new(node);
        let node = &setup.node;
        let named = setup.named(FLOWS);
        let file = setup.edition.file;
        let decide = async |motion: Value| {
            let (status, answer) =
                post_to_council(node, "/api/v1/federation/motions", &motion.to_string()).await;
            assert_eq!(status, StatusCode::CREATED, "{}", answer.text());
        };
        assert_eq!(servable_editions(&node.index, named), None, "its admission is not known");
        // 3 is the seed of the fixture's other agency.
        let ekby = card_to_text(&agency_card(3, "Ekby", id, &council_key()));
        decide(json!({ "kind": "admit", "card": ekby })).await;
        let agency = node.other.to_string();
        decide(json!({ "kind": "suspend", "agency": agency })).await;
        setup.assert_downloads(FLOWS).await;
        assert!(setup.cache.may_serve(&file) && setup.stays_cached().await);

        setup.hold_replica(&setup.content);
        decide(json!({ "kind": "revoke", "agency": agency, "disposition": disposition })).await;
        assert!(!is_served(&node.index, &node.other) && !setup.cache.may_serve(&file));
        assert_eq!(servable_editions(&node.index, named), Some(Vec::new()));
        for answer in [setup.send(Request::builder()).await, setup.rows().await] {
            assert!(answer.status.is_client_error(), "{disposition}: {}", answer.status);
            if disposition == "keep" {
                assert_eq!(answer.status, StatusCode::GONE);
                assert!(answer.json::<Problem>().detail.contains("revoked its membership"));
            }
        }
        assert!(!setup.stays_cached().await);
    }
}
