//! A node with a real store, driver and replica service, on the in-memory transport.
//!
//! Each node has its own runtime, so that stopping it ends all its tasks and releases its store.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use std::{fs, thread};

use dela_catalogue::check::CheckOptions;
use dela_catalogue::language::Language;
use dela_core::control::command::Command;
use dela_core::control::status::{Arrival, DriverStatus};
use dela_core::driver::startup_publish::StartupPublication;
use dela_core::driver::{Driver, DriverParts};
use dela_core::files::cache::FileCache;
use dela_core::identity::Identity;
use dela_core::links::Links;
use dela_core::membership::{Founding, Membership};
use dela_core::publish::{NewEdition, Publisher, RemovalRequest};
use dela_core::query::hidden::Hidden;
use dela_core::query::statistics::history::History;
use dela_core::query::{DatasetName, Index, IndexParts, SearchSource, VisibleReader};
use dela_core::replicas::{ReplicaSettings, Replicas, ReplicasParts, Rule};
use dela_core::sandbox::Sandbox;
use dela_core::telemetry::Counts;
use dela_files::Files;
use dela_os::clock::now;
use dela_os::data_folder;
use dela_os::disk::Disk;
use dela_p2p::{Network, NetworkConfig, TransportKind};
use dela_protocol::api::NewDataset;
use dela_protocol::dcat::Text;
use dela_protocol::federation::Act;
use dela_protocol::federation::card::{Card, CardStatement};
use dela_protocol::federation::charter::{Guests, Thresholds};
use dela_protocol::federation::decision::Vote;
use dela_protocol::file_replicas::{FileKey, Scope};
use dela_protocol::id::{AgencyId, EntityId, FederationId, MotionId};
use dela_protocol::replica::{Policy, Replica};
use dela_search::Search;
use dela_search::indexer::Indexer;
use dela_store::{Options, SledStore};
use tempfile::TempDir;
use tokio::runtime::Runtime;
use tokio::sync::{mpsc, oneshot, watch};
use tokio_util::sync::CancellationToken;

/// The timeout of every wait. Only a failing test reaches it.
const PATIENCE: Duration = Duration::from_secs(90);

/// An agency's data folder and federation.
pub(super) struct Member {
    pub(super) settings: ReplicaSettings,
    /// Whether its node accepts no connections.
    pub(super) is_leaf: bool,
    folder: TempDir,
    identity: Identity,
    federation: Membership,
    acts: Vec<Vec<u8>>,
}

/// Returns the members of an open federation.
pub(super) fn open_federation<const N: usize>() -> [Member; N] {
    std::array::from_fn(|_| {
        let folder = tempfile::tempdir().unwrap();
        SledStore::begin(&folder.path().join(data_folder::HIGH_WATER), false).unwrap();
        let identity = Identity::open(folder.path(), false, None, now()).unwrap();
        let settings = ReplicaSettings::default();
        let federation = Membership::parse("test");
        Member { settings, is_leaf: false, folder, identity, federation, acts: Vec::new() }
    })
}

/// Returns the founders of a federation with a charter.
pub(super) fn chartered_federation<const N: usize>() -> [Member; N] {
    let mut members = open_federation::<N>();
    let founding = Founding {
        name: "Test".to_owned(),
        purpose: String::new(),
        cards: members.iter().map(Member::card).collect(),
        thresholds: Thresholds::usual(N),
        guests: Guests::Read,
    };
    let (id, mut acts) = founding.acts(&members[0].identity.council, now()).unwrap();
    let mut council = Membership::Chartered(id).federation();
    council.take(&acts).unwrap();
    let motion = MotionId::founding(&council.first_charter().unwrap().id());
    for member in &members[1..] {
        let vote = Vote::sign(&member.identity.council, &id, motion, true, now());
        acts.push(Act::Vote(vote).encode());
    }
    for member in &mut members {
        member.federation = Membership::Chartered(id);
        member.acts = acts.clone();
    }
    members
}

impl Member {
    pub(super) fn id(&self) -> AgencyId {
        self.identity.agency.id()
    }

    pub(super) fn data(&self) -> &Path {
        self.folder.path()
    }

    pub(super) fn replica_path(&self, key: &FileKey) -> PathBuf {
        self.data().join(data_folder::REPLICAS).join(key.file.to_string())
    }

    fn card(&self) -> Card {
        let statement = CardStatement {
            federation: FederationId::ANY,
            name: format!("Agency {}", self.id().short()),
            organisation_number: String::new(),
            domain: String::new(),
            council_key: self.identity.council.public(),
            issued_at: now(),
        };
        Card::sign(&self.identity.agency, &self.identity.key, statement).unwrap()
    }

    fn open_replica(&self) -> Replica<SledStore> {
        let data = self.data();
        let id = self.federation.id();
        let store = data.join(data_folder::STORE);
        let mark = data.join(data_folder::HIGH_WATER);
        let store = SledStore::open_with(&store, &mark, id, Options::default()).unwrap().store;
        let own = Some((self.identity.agency.clone(), self.identity.signer.clone()));
        let mut replica =
            Replica::open(store, self.federation.federation(), own, 1, now()).unwrap();
        if !self.acts.is_empty() {
            assert!(replica.take_acts(&self.acts, now()).unwrap().0.is_ok());
        }
        replica
    }

    /// Starts the node without any peers.
    pub(super) fn start_alone(&self) -> Running {
        self.start_with_peers(&[])
    }

    /// Starts the node, with these nodes as its peers.
    pub(super) fn start_with_peers(&self, peers: &[&Running]) -> Running {
        let runtime =
            tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build();
        let runtime = runtime.unwrap();
        let data = self.data();
        let peers = peers.iter().map(|peer| peer.address()).collect();
        let entered = runtime.enter();

        let mut replica = self.open_replica();
        let config = NetworkConfig {
            agency: Some(self.id()),
            transport: TransportKind::Memory,
            listen: Vec::from_iter((!self.is_leaf).then(|| "/memory/0".to_owned())),
            peers,
            ..NetworkConfig::new(self.identity.node.to_bytes(), self.federation.id())
        };
        let mut network = Network::start(config).unwrap();
        if self.is_leaf {
            network.decline_hub_role();
        }
        replica.introduce_as(network.node_id());

        let reader = replica.store().reader();
        let (live, watched) = watch::channel(status(&replica, &network));
        let search = Search::open(&data.join(data_folder::SEARCH)).unwrap();
        let visible = VisibleReader::new(reader.clone(), Hidden::default());
        let indexer = Indexer::start(SearchSource::new(visible.clone()), &search).unwrap();
        let index = Index::new(IndexParts {
            own: self.id(),
            federation: self.federation.clone(),
            reader: visible,
            search,
            indexer: indexer.notifier(),
            live: watched,
            known: network.known(),
            history: History::default(),
            links: Links::open(&data.join(data_folder::LINKS), 0).unwrap(),
            started_at: now(),
        });

        let (commands, inbox) = mpsc::channel(16);
        let stop = CancellationToken::new();
        let (publisher, replicas) = self.start_services(&index, &network, &commands, &stop);
        network.serve_files(replicas.service());
        let driver = Driver::new(DriverParts {
            replica,
            reader,
            network,
            commands: inbox,
            live,
            search: indexer.notifier(),
            opening: StartupPublication::new(self.id(), None, false, None),
            disk: Disk::of(data),
            stop: stop.clone(),
        });

        drop(entered);
        let handle = runtime.handle().clone();
        let driver = thread::spawn(move || assert!(handle.block_on(driver.run()).is_ok()));
        Running { replicas, index, publisher, commands, stop, driver, indexer, runtime }
    }

    fn start_services(
        &self,
        index: &Index,
        network: &Network,
        commands: &mpsc::Sender<Command>,
        stop: &CancellationToken,
    ) -> (Publisher, Replicas) {
        let data = self.data();
        let sandbox = Sandbox::in_this_process();
        let own = Files::own(data).unwrap();
        let copies = Files::copies(data).unwrap();
        let publisher = Publisher::new(index.clone(), sandbox.clone(), own, commands.clone());
        let parts = ReplicasParts {
            settings: self.settings,
            files: Files::replicas(data).unwrap(),
            index: index.clone(),
            publisher: publisher.clone(),
            cache: FileCache::new(copies, index.clone(), sandbox, commands.clone()),
            commands: commands.clone(),
            requests: network.replica_requests(),
        };
        (publisher, Replicas::start(data, parts, stop.clone()).unwrap())
    }
}

/// Returns the driver's status before its first step.
fn status(replica: &Replica<SledStore>, network: &Network) -> DriverStatus {
    DriverStatus {
        withholds_files: false,
        root: replica.root(),
        node: network.node_id(),
        addresses: Vec::new(),
        peers: Vec::new(),
        cut_off: Vec::new(),
        throttled: std::collections::BTreeMap::new(),
        counts: Counts::default(),
        behind: 0,
        withheld: Vec::new(),
        recovery: replica.recovery(),
        troubles: Vec::new(),
        is_out_of_step: false,
        arrival: Arrival::Complete,
        is_member: replica.belongs(),
        council: Arc::new(replica.federation().clone()),
        applications: Arc::default(),
        policy: Arc::default(),
        catalogues: 0,
        last_change: 0,
    }
}

/// A running node.
pub(super) struct Running {
    pub(super) replicas: Replicas,
    pub(super) index: Index,
    publisher: Publisher,
    commands: mpsc::Sender<Command>,
    stop: CancellationToken,
    driver: thread::JoinHandle<()>,
    indexer: Indexer,
    runtime: Runtime,
}

impl Running {
    #[track_caller]
    fn run<T>(&self, work: impl Future<Output = T>) -> T {
        let ended = self.runtime.block_on(async { tokio::time::timeout(PATIENCE, work).await });
        ended.expect("the node gets there in time")
    }

    fn address(&self) -> String {
        let mut live = self.index.live();
        self.run(live.wait_for(|live| !live.addresses.is_empty())).unwrap().addresses[0].clone()
    }

    /// Waits until a condition holds for the replica service.
    #[track_caller]
    pub(super) fn wait_until(&self, holds: impl Fn(&Replicas) -> bool) {
        let mut changes = self.replicas.changes();
        self.run(async {
            while !holds(&self.replicas) {
                changes.changed().await.unwrap();
            }
        });
    }

    /// Waits until the node holds this many replicas, and has finished that step.
    #[track_caller]
    pub(super) fn wait_for_replica_count(&self, count: usize) {
        self.wait_until(|replicas| replicas.copies().len() == count);
        self.wait_until_idle();
    }

    /// Waits until the node's catalogue lists a file.
    #[track_caller]
    pub(super) fn wait_until_listed(&self, key: &FileKey) {
        self.wait_until(|replicas| replicas.status(key).is_some());
    }

    /// Waits until the service has acted on the store as it is now.
    pub(super) fn wait_until_idle(&self) {
        // Clearing a rule that does not exist changes nothing, but waits for the service.
        self.set_rule(Scope::Dataset(EntityId::from_bytes([0; 16])), None);
    }

    pub(super) fn set_rule(&self, scope: Scope, rule: Option<Rule>) {
        self.run(self.replicas.set_rule(scope, rule)).unwrap();
    }

    pub(super) fn block(&self, agency: AgencyId) {
        let (reply, answer) = oneshot::channel();
        let policy = Policy { blocked: [agency].into(), allowed: None };
        self.run(self.commands.send(Command::Policy { policy, reply })).unwrap();
        self.run(answer).unwrap().unwrap();
    }

    /// Publishes a dataset with one file, which is named after it.
    pub(super) fn publish_dataset_with_file(
        &self,
        name: &str,
        content: &[u8],
    ) -> (EntityId, FileKey) {
        let title = vec![Text { text: name.to_owned(), language: None }];
        let iri = Some(format!("https://data.example/{name}"));
        let dataset =
            NewDataset { iri, description: title.clone(), title, ..NewDataset::default() };
        let published =
            Box::pin(self.publisher.publish(dataset, CheckOptions::default(), false, None));
        let dataset = self.run(published).unwrap().id;
        (dataset, self.upload_edition(dataset, name, content))
    }

    /// Shares an edition of a file.
    pub(super) fn upload_edition(&self, dataset: EntityId, name: &str, content: &[u8]) -> FileKey {
        let draft = self.publisher.files().draft();
        fs::write(draft.path(), content).unwrap();
        let received = Files::received(draft).unwrap();
        let key = FileKey { file: received.file, agency: self.index.own() };
        let edition = NewEdition {
            dataset: DatasetName::Id(dataset),
            name: name.to_owned(),
            media_type: None,
            anyway: true,
            language: Language::English,
        };
        self.run(Box::pin(self.publisher.put(received, edition))).unwrap();
        key
    }

    pub(super) fn remove(&self, dataset: EntityId, name: &str) {
        let removed = self.publisher.take_back(DatasetName::Id(dataset), name.to_owned());
        self.run(Box::pin(removed)).unwrap();
    }

    pub(super) fn remove_as_personal_data(&self, dataset: EntityId, name: &str) {
        let request = RemovalRequest {
            dataset: DatasetName::Id(dataset),
            name: name.to_owned(),
            edition: None,
            is_personal_data: true,
        };
        self.run(Box::pin(self.publisher.remove(request))).unwrap();
    }

    pub(super) fn stop(self) {
        self.stop.cancel();
        self.driver.join().unwrap();
        self.indexer.stop();
    }
}
