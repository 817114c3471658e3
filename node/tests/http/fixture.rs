//! The test fixture: a node without a network. It has a store in a temporary folder, two agencies
//! with fixed keys, and a driver that only signs.

use core::time::Duration;
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::sync::{Arc, Mutex, MutexGuard};

use axum::Router;
use dela_catalogue::import::{self, ImportOptions};
use dela_catalogue::rdf::Format;
use dela_core::federation::own_details::OwnDetails;
use dela_http::access::staff_networks::StaffNetworks;
use dela_node::FullConfig;
use dela_node::belonging::{Belonging, Home};
use dela_node::command::{Command, CommandRefused, PublishRefused, Published};
use dela_node::council::{self, Council, Place};
use dela_node::counting::Counting;
use dela_node::domain::Domains;
use dela_node::fetch::{Limits, Networks};
use dela_node::files::Files;
use dela_node::health::DataFolder;
use dela_node::hidden::Hidden;
use dela_node::history::History;
use dela_node::http::{Access, App, router};
use dela_node::identity::Identity;
use dela_node::inbox::Inbox;
use dela_node::index::{Index, IndexParts, SearchSource, ShownReader};
use dela_node::links::{LinkReach, LinkReader, Links};
use dela_node::live::{Arrival, Live};
use dela_node::publish::{Publisher, Shares, Withdrawals};
use dela_node::reader::Readers;
use dela_node::search::indexer::{Indexer, Source, SourceError};
use dela_node::search::{Document, Search};
use dela_node::site::Site;
use dela_node::source::{Keeper, Reach, Sources};
use dela_node::storage::{Options, SledStore};
use dela_node::telemetry::{Counts, Metrics};
use dela_node::tokens::Tokens;
use dela_node::trace::Trace;
use dela_protocol::agency::{Agency, Keys, Signer, profile_iri};
use dela_protocol::api::{CutOff, KnownNode, Peer, Strike, Throttled};
use dela_protocol::catalogue::Catalogue;
use dela_protocol::dcat::term;
use dela_protocol::description::{Description, Node as Name, Object};
use dela_protocol::federation::Federation;
use dela_protocol::federation::card::Card;
use dela_protocol::head::{Commitment, Head};
use dela_protocol::id::{AgencyId, Digest, EntityId, FederationId, HeadId, NodeId};
use dela_protocol::key::SecretKey;
use dela_protocol::record::{Position, Record, RecordKind, Statement};
use dela_protocol::replica::{GateState, Recovery};
use dela_protocol::store::{Batch, Standing, Store as _};
use dela_protocol::time::Timestamp;
use tempfile::TempDir;
use tokio::sync::{mpsc, watch};
use tokio_util::sync::CancellationToken;

pub(crate) const TOKEN: &str = "hemlig";

/// The timeout for a stalled source, which is longer than any test.
const STALL: Duration = Duration::from_secs(60 * 60);

/// The total size limit for files fetched from links, which is more than any test reaches.
const LINKED_BYTES_MAX: u64 = 1 << 30;

/// Returns the usual timestamp of signatures in the tests.
fn then() -> Timestamp {
    Timestamp::parse_rfc3339("2026-01-01T08:00:00Z").unwrap()
}

/// A test agency, with its key and the state of its catalogue.
struct TestAgency {
    signer: Signer,
    catalogue: Catalogue,
    confirm_by: Timestamp,
}

/// The state that the mock driver owns.
pub(crate) struct World {
    store: SledStore,
    indexer: Indexer,
    own: TestAgency,
    other: TestAgency,
    live: watch::Sender<Live>,
    stalled: bool,
    pub(crate) commands: u64,
    /// The time with which records are signed.
    pub(crate) now: Timestamp,
}

/// A node without a network.
pub(crate) struct Node {
    pub(crate) app: App,
    pub(crate) router: Router,
    pub(crate) world: Arc<Mutex<World>>,
    pub(crate) own: AgencyId,
    pub(crate) other: AgencyId,
    pub(crate) stop: CancellationToken,
    pub(crate) keeper: Keeper,
    pub(crate) link_reader: LinkReader,
    pub(crate) withdrawals: Withdrawals,
    pub(crate) index: Index,
    pub(crate) history: History,
    pub(crate) counting: Counting,
    pub(crate) publisher: Publisher,
    link_reach: LinkReach,
    pub(crate) dir: TempDir,
}

impl Node {
    /// Locks and returns the state of the mock driver.
    pub(crate) fn world(&self) -> MutexGuard<'_, World> {
        self.world.lock().unwrap()
    }

    /// Replaces the node's federation state.
    pub(crate) fn govern(&self, federation: Federation) {
        let world = self.world.lock().unwrap();
        world.live.send_modify(|live| live.council = Arc::new(federation));
    }

    /// Gives the node a new problem tracker, which knows only what is in the data folder.
    pub(crate) fn reopen_data_folder(&mut self) {
        self.app = self.app.clone().with_data_folder(DataFolder::new(self.dir.path()));
        self.router = router(self.app.clone());
    }

    /// Makes the API and the pages use these jobs.
    pub(crate) fn use_jobs(&mut self, jobs: dela_core::jobs::Jobs) {
        self.app = self.app.clone().with_jobs(jobs);
        self.router = router(self.app.clone());
    }

    /// Returns the number of files in a subfolder of the data folder.
    pub(crate) fn files_in(&self, folder: &str) -> usize {
        std::fs::read_dir(self.dir.path().join(folder)).unwrap().count()
    }

    /// Delivers an agency's application for membership.
    pub(crate) fn hears_of(&self, card: Card) {
        self.hears_of_all(&[card]);
    }

    /// Replaces the applications for membership.
    pub(crate) fn hears_of_all(&self, cards: &[Card]) {
        let applications = cards.iter().map(|card| (card.clone(), then())).collect();
        let world = self.world.lock().unwrap();
        world.live.send_modify(|live| live.applications = Arc::new(applications));
    }

    /// Creates keys in the data folder, and returns the names of its files.
    pub(crate) fn make_keys(&self) -> Vec<OsString> {
        Identity::open(self.dir.path(), false, None, then()).unwrap();
        self.files()
    }

    /// Returns the sorted names of the entries in the data folder.
    pub(crate) fn files(&self) -> Vec<OsString> {
        let entries = std::fs::read_dir(self.dir.path()).unwrap();
        let mut names: Vec<OsString> = entries.map(|entry| entry.unwrap().file_name()).collect();
        names.sort();
        names
    }

    /// Reopens the sources, as after a restart.
    pub(crate) fn sources_again(&self) -> Sources {
        Sources::open(&self.dir.path().join("sources"), Shares::default()).unwrap()
    }

    /// Reopens the link reader with this size limit, as after a restart.
    pub(crate) fn links_again(&self, bytes_max: u64) -> LinkReader {
        let links = Links::open(&self.dir.path().join("links"), bytes_max).unwrap();
        let index = self.index.clone();
        let publisher = self.publisher.clone();
        LinkReader::new(links, index, publisher, self.link_reach.clone(), self.stop.clone())
    }

    /// Runs one round of signing the usage counts, with `now` as the clock.
    pub(crate) async fn sign_counts(&self, now: fn() -> Timestamp) {
        let once = CancellationToken::new();
        once.cancel();
        self.counting.clone().follow(self.publisher.clone(), once, now).await;
    }

    /// Reopens the pending withdrawals, as after a restart.
    pub(crate) fn withdrawals_again(&self) -> Withdrawals {
        Withdrawals::open(self.dir.path().join("withdrawals"), self.publisher.clone())
    }
}

fn federation() -> FederationId {
    FederationId::open("test")
}

impl TestAgency {
    /// Derives the keys from `seed`. The agency's heads promise a new confirmation by `confirm_by`.
    fn new(seed: u8, confirm_by: &str) -> Self {
        let key = SecretKey::from_bytes(&[seed; 32]);
        let inception = Keys {
            key: key.public(),
            next_key_commitment: SecretKey::from_bytes(&[seed + 1; 32]).public().commitment(),
            recovery_threshold: 0,
            recovery_keys: Vec::new(),
            issued_at: then(),
        };
        let statement = inception.sign_inception(&key);
        let agency = Agency::open(vec![statement]).unwrap();
        Self {
            signer: Signer::new(&agency, key).unwrap(),
            catalogue: Catalogue::new(agency),
            confirm_by: Timestamp::parse_rfc3339(confirm_by).unwrap(),
        }
    }

    fn id(&self) -> AgencyId {
        self.signer.agency()
    }
}

impl World {
    /// Signs and stores one agency's statements, as the real driver does.
    pub(crate) fn publish(&mut self, of_own: bool, statements: &[Statement]) -> Position {
        let now = self.now;
        let agency = if of_own { &mut self.own } else { &mut self.other };
        let id = agency.id();

        let mut batch = Batch::of(agency.catalogue.clone(), now);
        for statement in statements {
            let position = batch.catalogue.cursor.next();
            let record = Record::sign(&agency.signer, &federation(), position, statement, now);
            if let Some(old) = self.store.position(&id, &record.entity()).unwrap() {
                batch.catalogue.remove(&self.store.record(&id, old).unwrap().unwrap());
                batch.remove.push(old);
            }
            batch.catalogue.add(&record);
            batch.catalogue.cursor = position;
            batch.put.push((record, Standing::Verified));
        }

        let catalogue = &mut batch.catalogue;
        let position = catalogue.cursor.next();
        let commitment = Commitment {
            position,
            floor: 0,
            live_count: catalogue.live_count,
            withdrawal_count: catalogue.withdrawal_count,
            bytes: catalogue.bytes,
            digest: catalogue.set.digest(),
            previous: catalogue.head.as_ref().map_or(HeadId::NONE, Head::id),
            issued_at: now,
            heartbeat_by: agency.confirm_by,
        };
        catalogue.head = Some(Head::sign(&agency.signer, &federation(), &commitment));
        catalogue.cursor = position;
        catalogue.checked = position;

        agency.catalogue = batch.catalogue.clone();
        self.store.commit(batch).unwrap();
        self.notify_indexer();
        position
    }

    /// Signs and stores statements of the node's own agency.
    pub(crate) fn publish_as_own(&mut self, statements: &[Statement]) {
        self.publish(true, statements);
    }

    /// Signs and stores statements of the other agency.
    pub(crate) fn publish_as_other(&mut self, statements: &[Statement]) {
        self.publish(false, statements);
    }

    /// Notifies the indexer of the changes, and waits until they are searchable.
    fn notify_indexer(&self) {
        let last = self.store.reader().last_change().unwrap();
        if self.stalled {
            return;
        }
        let notifier = self.indexer.notifier();
        notifier.notify();
        assert!(notifier.wait_for(last, Duration::from_secs(60)), "the search does not follow");
        self.live.send_modify(|live| live.last_change = last);
    }

    /// Adds an entry to the change log, as the driver does if it changes without a new record.
    pub(crate) fn log_change(&mut self, agency: &AgencyId, entity: EntityId) {
        self.store.note(agency, entity, then()).unwrap();
        self.notify_indexer();
    }

    /// Publishes the entities in a Turtle document as the other agency.
    pub(crate) fn other_publishes(&mut self, turtle: &str) {
        let statements = statements(turtle, &self.other.id());
        self.publish(false, &statements);
    }

    /// Sets the state of a move from another federation.
    pub(crate) fn arrive(&self, arrival: Arrival) {
        self.live.send_modify(|live| live.arrival = arrival);
    }

    /// Changes the driver's status.
    pub(crate) fn change_status(&self, change: impl FnOnce(&mut Live)) {
        self.live.send_modify(change);
    }

    /// Erases a record of the other agency without a replacement, as a removal does.
    pub(crate) fn erase(&mut self, iri: &str) {
        let id = self.other.id();
        let position = self.store.position(&id, &EntityId::of(&id, iri)).unwrap().unwrap();
        self.other.catalogue.remove(&self.store.record(&id, position).unwrap().unwrap());
        let batch = Batch::of(self.other.catalogue.clone(), then());
        self.store.commit(Batch { remove: vec![position], ..batch }).unwrap();
        self.notify_indexer();
    }

    /// Publishes the entities in a Turtle document as the own agency, without waiting for search.
    pub(crate) fn publish_unindexed(&mut self, turtle: &str) {
        let was_stalled = core::mem::replace(&mut self.stalled, true);
        self.publish(true, &statements(turtle, &self.own.id()));
        self.stalled = was_stalled;
        self.indexer.notifier().notify();
    }

    /// Stops waking the indexer and waiting for it, so that writes return before they are searchable.
    pub(crate) const fn stop_notifying_indexer(&mut self) {
        self.stalled = true;
    }

    /// Sets the active alerts.
    pub(crate) fn alert(&self, troubles: Vec<dela_protocol::api::Trouble>) {
        self.live.send_modify(|live| live.troubles = troubles);
    }

    /// Puts the node into recovery, where it waits for its own catalogue.
    pub(crate) fn recover(&self) {
        self.live.send_modify(|live| {
            live.recovery = Some(Recovery {
                state: GateState::Recovering,
                answers: 0,
                held: Position::START,
                newest: Position { epoch: 0, seq: 7 },
                records: 0,
                records_wanted: None,
            });
        });
    }
}

/// Parses Turtle into an agency's statements.
fn statements(turtle: &str, agency: &AgencyId) -> Vec<Statement> {
    let options = ImportOptions { format: Some(Format::Turtle.into()), ..ImportOptions::default() };
    let imported = import::read(turtle.as_bytes(), &options, agency).unwrap();
    let entries = imported.entries.iter();
    entries.map(|entry| Statement::describe(entry.kind, &entry.description)).collect()
}

/// Returns an agency and its initial key.
pub(crate) fn agency_from_seed(seed: u8) -> (Agency, SecretKey) {
    let agency = TestAgency::new(seed, "2100-01-01T00:00:00Z").catalogue.agency;
    (agency, SecretKey::from_bytes(&[seed; 32]))
}

/// Returns the keys with which the node's own agency signs council acts.
fn council_keys(own: &TestAgency, folder: &std::path::Path) -> council::Keys {
    council::Keys {
        folder: folder.to_owned(),
        agency: own.catalogue.agency.clone(),
        publishing: SecretKey::from_bytes(&[1; 32]),
        council: council_key(),
        passphrase: None,
        card: council::CardTexts { name: Some("Älvars kommun".to_owned()), ..Default::default() },
    }
}

/// Returns the key with which the node's own agency votes.
pub(crate) fn council_key() -> SecretKey {
    SecretKey::from_bytes(&[31; 32])
}

pub(crate) fn agency_profile(agency: &AgencyId, name: &str) -> Statement {
    let iri = profile_iri(agency);
    let subject = Name::Iri(iri.clone());
    let homepage = Object::Iri("https://example.org/".to_owned());
    let triples = [
        (subject.clone(), term::FOAF_NAME.to_owned(), Object::in_language(name, "sv")),
        (subject, term::FOAF_HOMEPAGE.to_owned(), homepage),
    ];
    Statement::describe(RecordKind::Profile, &Description::new(&iri, triples).unwrap())
}

/// Returns the initial status: one connected peer, and one node that has been cut off.
fn live() -> Live {
    let peer = Peer {
        node: NodeId::from_bytes([8; 32]),
        peer_id: "12D3KooWExample".to_owned(),
        address: "/ip4/192.0.2.7/tcp/4801".to_owned(),
        outbound: true,
        software: None,
        connected_at: then(),
        reconciled_at: None,
        same_root: None,
        knew_own_at: None,
        bytes_received: 4_096,
        bytes_sent: 512,
        records_received: 3,
        records_sent: 0,
        announcements: 2,
        requests: 5,
        throttled: Some(Throttled { count: 7, since: None }),
        strikes: 0,
        last_strikes: Vec::new(),
    };

    Live {
        withholds_files: false,
        root: Digest::from_bytes([5; 32]),
        node: NodeId::from_bytes([7; 32]),
        addresses: vec!["/ip4/192.0.2.1/tcp/4801/p2p/12D3KooWSelf".to_owned()],
        peers: vec![peer],
        cut_off: vec![CutOff {
            node: NodeId::from_bytes([9; 32]),
            at: then(),
            strikes: vec![Strike {
                at: then(),
                reason: "a head whose signature is wrong".to_owned(),
            }],
        }],
        throttled: BTreeMap::new(),
        counts: Counts::default(),
        council: Arc::new(Federation::open(federation())),
        applications: Arc::default(),
        policy: Arc::default(),
        behind: 0,
        withheld: Vec::new(),
        recovery: None,
        troubles: Vec::new(),
        is_out_of_step: false,
        arrival: Arrival::Complete,
        is_member: true,
        catalogues: 2,
        last_change: 0,
    }
}

/// Returns the address book: a node that was reached, and one that can only dial out.
fn known() -> Vec<KnownNode> {
    let bare = KnownNode {
        node: NodeId::from_bytes([9; 32]),
        peer_id: "12D3KooWOther".to_owned(),
        addresses: Vec::new(),
        agency: None,
        configured: false,
        connected: false,
        reached_at: None,
        failed_at: None,
        failures: 0,
        next_try_at: None,
        issued_at: Some(then()),
        expires_at: Some(then()),
    };
    let reached = KnownNode {
        node: NodeId::from_bytes([8; 32]),
        peer_id: "12D3KooWExample".to_owned(),
        addresses: vec!["/ip4/192.0.2.7/tcp/4801".to_owned()],
        agency: Some(AgencyId::from_bytes([3; 32])),
        configured: true,
        reached_at: Some(then()),
        failed_at: Some(then()),
        failures: 2,
        next_try_at: Some(then()),
        ..bare.clone()
    };
    vec![reached, bare]
}

/// The catalogue of the node's own agency.
pub(crate) const OWN: &str = include_str!("own.ttl");

/// The catalogue of another agency.
pub(crate) const OTHER: &str = include_str!("other.ttl");

/// Starts a node with both catalogues.
pub(crate) fn node_with_catalogues() -> Node {
    with_catalogues(empty_node())
}

fn with_catalogues(node: Node) -> Node {
    {
        let mut world = node.world.lock().unwrap();
        let mut own = vec![agency_profile(&node.own, "Sjöviks kommun")];
        own.extend(statements(OWN, &node.own));
        world.publish(true, &own);
        let mut other = vec![agency_profile(&node.other, "Myndigheten för älvar")];
        other.extend(statements(OTHER, &node.other));
        world.publish(false, &other);
    }
    node
}

/// Starts an empty node.
pub(crate) fn empty_node() -> Node {
    start(false, Options::default(), STALL)
}

/// Starts an empty node whose change log keeps at most `changes_max` entries.
pub(crate) fn node_with_short_log(changes_max: u64) -> Node {
    start(false, Options { changes_max, ..Options::default() }, STALL)
}

/// Starts an empty node that soon gives up on a stalled source. The timeout is still a thousand
/// times as long as a mock server needs for a response.
pub(crate) fn impatient_node() -> Node {
    start(false, Options::default(), Duration::from_secs(3))
}

/// Starts a node with this many datasets, none of which is indexed yet.
pub(crate) fn node_without_search(datasets: usize) -> Node {
    let node = start(true, Options::default(), STALL);
    let each = |n| format!("<urn:x:{n}> a <http://www.w3.org/ns/dcat#Dataset> .\n");
    let turtle: String = (0..datasets).map(each).collect();
    if datasets > 0 {
        node.world.lock().unwrap().other_publishes(&turtle);
    }
    node
}

/// A change log that is always empty.
struct EmptyLog;

impl Source for EmptyLog {
    fn origin(&self) -> u64 {
        1
    }

    fn first_change(&self) -> Result<u64, SourceError> {
        Ok(1)
    }

    fn last_change(&self) -> Result<u64, SourceError> {
        Ok(0)
    }

    fn changes_after(&self, _: u64, _: usize) -> Result<Vec<(u64, EntityId)>, SourceError> {
        Ok(Vec::new())
    }

    fn entities(&self) -> Box<dyn Iterator<Item = EntityId> + '_> {
        Box::new(core::iter::empty())
    }

    fn document(&self, _: &EntityId) -> Result<Option<Document>, SourceError> {
        Ok(None)
    }
}

/// Starts an empty node. If `stalled` is set, its search index never follows the store. `pause` is
/// the timeout for a stalled source.
fn start(stalled: bool, options: Options, pause: Duration) -> Node {
    start_at(stalled, options, pause, |_| (), None)
}

/// Starts a node with both catalogues and an agency's branding.
pub(crate) fn node_with_branding(site: Site) -> Node {
    with_catalogues(start_at(false, Options::default(), STALL, |_| (), Some(site)))
}

/// Starts an empty node with a public URL.
pub(crate) fn node_with_public_url(public_url: &str) -> Node {
    node_with_config(|config| config.base.public_url = Some(public_url.to_owned()))
}

/// Starts an empty node with changed settings for its agency, site, public URL and sign-on.
pub(crate) fn node_with_config(change: impl FnOnce(&mut FullConfig)) -> Node {
    start_at(false, Options::default(), STALL, change, None)
}

/// Returns a new data folder, and the settings for it.
fn settings(change: impl FnOnce(&mut FullConfig)) -> (TempDir, FullConfig) {
    let dir = tempfile::tempdir().unwrap();
    let mut config = FullConfig::default();
    dir.path().clone_into(&mut config.base.data);
    change(&mut config);
    (dir, config)
}

/// Adds the services that follow from the settings. `site` replaces the one that they describe.
fn configured(app: App, config: &FullConfig, site: Option<Site>, council: Council) -> App {
    let site = site.unwrap_or_else(|| config.site().unwrap());
    let details = OwnDetails::open(&config.base, site.clone(), council.clone());
    let app = app.governing(council).looking_like(site);
    app.with_own_details(details).with_oidc(config.oidc().unwrap())
}

/// Returns the outbound policies for sources and links, which allow loopback.
fn reaches(pause: Duration) -> (Reach, LinkReach) {
    let networks = |setting| Networks::read_setting(setting, &["127.0.0.1".to_owned()]).unwrap();
    let limits = Limits { pause, ..Limits::default() };
    let sources = Reach { networks: networks("source_networks"), limits, contact: None };
    let networks = networks("link_networks");
    (sources, LinkReach { networks, limits, pause: Duration::ZERO, contact: None })
}

/// Returns the access rules: [`TOKEN`] for the operator, plus the named tokens in the data folder.
fn access(config: &FullConfig) -> Access {
    let data = &config.base.data;
    let own_address = config.base.http.ip();
    let staff = config.staff_networks().unwrap().map(|it| StaffNetworks::new(it, own_address));
    Access::new(TOKEN, "/var/lib/dela/token".into(), vec!["data.example.org".into()])
        .shared_by(Tokens::open(data).unwrap(), Trace::open(data).unwrap())
        .at_public_url(config.base.public_url.clone())
        .behind(config.base.proxies().unwrap())
        .confined_to(staff)
}

fn inbox(dir: &TempDir) -> Inbox {
    Inbox::open(dir.path().join("inbox")).unwrap()
}

fn link_reader(
    links: &Links,
    index: &Index,
    publisher: &Publisher,
    reach: &LinkReach,
    stop: &CancellationToken,
) -> LinkReader {
    let links = links.clone();
    let index = index.clone();
    let publisher = publisher.clone();
    LinkReader::new(links, index, publisher, reach.clone(), stop.clone())
}

fn start_at(
    stalled: bool,
    options: Options,
    pause: Duration,
    change: impl FnOnce(&mut FullConfig),
    site: Option<Site>,
) -> Node {
    let (dir, config) = settings(change);
    let store = open_store(dir.path(), options);
    let search = Search::open(&dir.path().join("search")).unwrap();
    let shown = ShownReader::new(store.reader(), Hidden::default());
    let indexer = if stalled {
        Indexer::start(EmptyLog, &search).unwrap()
    } else {
        Indexer::start(SearchSource::new(shown.clone()), &search).unwrap()
    };

    // The other agency's deadline has passed, so its catalogue counts as stale.
    let own = TestAgency::new(1, "2100-01-01T00:00:00Z");
    let other = TestAgency::new(3, "2026-01-02T00:00:00Z");
    let own_id = own.id();
    let other_id = other.id();

    let (live, watched) = watch::channel(live());
    let history = History::default();
    let counting = Counting::default();
    let links = Links::open(&dir.path().join("links"), LINKED_BYTES_MAX).unwrap();
    let index = Index::new(IndexParts {
        own: own_id,
        federation: Belonging::Open("test".to_owned()),
        reader: shown,
        search,
        indexer: indexer.notifier(),
        live: watched,
        known: watch::channel(Arc::new(known())).1,
        history: history.clone(),
        links: links.clone(),
        started_at: then(),
    });

    let keys = council_keys(&own, dir.path());
    let world = World { store, indexer, own, other, live, stalled, commands: 0, now: then() };
    let world = Arc::new(Mutex::new(world));
    let (commands, received) = mpsc::channel(8);
    tokio::spawn(drive(world.clone(), received));

    let access = access(&config);
    let stop = CancellationToken::new();
    let home = Home::new(Belonging::Open("test".to_owned()));
    home.note(dir.path()).unwrap();
    let place = Place::new(&config.base, &home);
    let domains = Domains::open(dir.path(), Networks::default(), None, stop.clone());
    let council = Council::new(index.clone(), commands.clone(), keys, place, domains);

    let files = Files::own(dir.path()).unwrap();
    let publisher = Publisher::new(index.clone(), Readers::in_this_process(), files, commands);
    let sources = Sources::open(&dir.path().join("sources"), publisher.shares().clone()).unwrap();
    let (source_reach, link_reach) = reaches(pause);
    let link_reader = link_reader(&links, &index, &publisher, &link_reach, &stop);
    let keeper = Keeper::new(sources, publisher.clone(), own_id, source_reach, stop.clone());
    let withdrawals = Withdrawals::open(dir.path().join("withdrawals"), publisher.clone());

    let app = App::new(index.clone(), publisher.clone(), access, Metrics::new(), stop.clone());
    let app = app.keeping(keeper.clone()).withdrawing(withdrawals.clone());
    let app = app.linking(links).receiving(inbox(&dir)).counting(Some(counting.clone()));
    let app = configured(app, &config, site, council);

    Node {
        router: router(app.clone()),
        app,
        world,
        own: own_id,
        other: other_id,
        stop,
        keeper,
        link_reader,
        link_reach,
        withdrawals,
        index,
        history,
        counting,
        publisher,
        dir,
    }
}

fn open_store(folder: &std::path::Path, options: Options) -> SledStore {
    let high_water = folder.join("high-water");
    let opened = SledStore::open_with(&folder.join("store"), &high_water, federation(), options);
    opened.unwrap().store
}

/// Handles commands as the real driver does.
async fn drive(world: Arc<Mutex<World>>, mut commands: mpsc::Receiver<Command>) {
    while let Some(command) = commands.recv().await {
        let mut world = world.lock().unwrap();
        let (statements, reply) = match command {
            Command::Publish { statements, reply } => (statements, reply),
            Command::Turn { reply } => {
                reply.send(()).expect("the caller waits for the reply");
                continue;
            }
            Command::Act { acts, reply } => {
                let mut council = Federation::clone(&world.live.borrow().council);
                let taken = council.take(&acts);
                world.live.send_modify(|live| live.council = Arc::new(council));
                let answer = taken
                    .map(drop)
                    .map_err(|(_, error)| CommandRefused::Refused(error.to_string()));
                assert!(reply.send(answer).is_ok(), "the caller waits for the reply");
                continue;
            }
            Command::Policy { policy, reply } => {
                let own = world.own.id();
                let answer = if policy.blocked.contains(&own) {
                    Err(CommandRefused::Refused("a node cannot block its own agency".to_owned()))
                } else {
                    world.live.send_modify(|live| live.policy = Arc::new(policy));
                    Ok(())
                };
                assert!(reply.send(answer).is_ok(), "the caller waits for the reply");
                continue;
            }
            Command::Shown { agency, entity, reply } => {
                world.log_change(&agency, entity);
                assert!(reply.send(Ok(())).is_ok(), "the caller waits for the reply");
                continue;
            }
            Command::CheckStore { reply } => {
                assert!(reply.send(Ok(None)).is_ok(), "the caller waits for the reply");
                continue;
            }
            Command::Piece { reply, .. } => {
                // There is no other node.
                assert!(reply.send(None).is_ok(), "the caller waits for the reply");
                continue;
            }
            Command::ChangeKey { reply, .. } => {
                let refused = Err(CommandRefused::NotYet("no peer has confirmed it".to_owned()));
                assert!(reply.send(refused).is_ok(), "the caller waits for the reply");
                continue;
            }
        };

        world.commands += 1;
        // An IRI with this word lets a test exceed the quota without a million records.
        let answer = if statements.iter().any(|said| said.iri.contains("too-many")) {
            Err(PublishRefused::TooMany { records: 1_000_001, records_max: 1_000_000 })
        } else {
            Ok(Published { position: world.publish(true, &statements) })
        };
        assert!(reply.send(answer).is_ok(), "the caller waits for the reply");
    }
}
