//! Node startup and shutdown: builds every subsystem from the settings, and stops them in order.
//!
//! Invariants:
//! - At startup, HTTP requests wait until the node knows its own peer addresses, for at most a
//!   second.
//! - A damaged store is moved aside at startup, and rebuilt. If the store fails later, the process
//!   exits, and the next start checks the store.
//! - `Node::stop` waits for the driver, the HTTP server and the tasks, in that order.

use std::io::{self, Write as _};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread;

use dela_core::config::{Config, FullConfig, HubSettings, LogFormat};
use dela_core::control::command::Command;
use dela_core::control::status::DriverStatus;
use dela_core::driver::startup_publish::StartupPublication;
use dela_core::driver::{Driver, DriverParts, ExitReason};
use dela_core::federation::council;
use dela_core::federation::council::SwitchSettings;
use dela_core::federation::own_details::OwnDetails;
use dela_core::fetch::{HttpEndpoint, Outbound};
use dela_core::identity::audit_log::AuditLog;
use dela_core::identity::key_file::Passphrase;
use dela_core::identity::tokens::Tokens;
use dela_core::identity::{Identity, IdentityError, retired_keys};
use dela_core::links::Links;
use dela_core::links::listed::ListingBudget;
use dela_core::membership::{CurrentFederation, MembershipError, moving};
use dela_core::ops::mail::Mailer;
use dela_core::policy;
use dela_core::publish::import_old_stores;
use dela_core::query::hidden::Hidden;
use dela_core::query::statistics::daily;
use dela_core::query::statistics::history::History;
use dela_core::query::{Index, IndexParts, SearchSource, VisibleReader};
use dela_core::site::profile;
use dela_core::tasks::Tasks;
use dela_core::telemetry::{Counts, Metrics};
use dela_core::usage::UsageCounter;
use dela_http::access::staff_networks::StaffNetworks;
use dela_http::{Access, App};
use dela_os::clock::now;
use dela_os::data_folder::restore_point::RestorePoint;
use dela_os::data_folder::twin::Provenance;
use dela_os::data_folder::went_back;
use dela_os::disk::Disk;
use dela_os::panics::OnPanic;
use dela_os::subprocess::Program;
use dela_os::{atomic_file, data_folder};
use dela_p2p::ws_inbound::Call;
use dela_p2p::{Network, NetworkConfig, Places, TransportKind};
use dela_protocol::federation::Federation;
use dela_protocol::id::{AgencyId, FederationId};
use dela_protocol::record::Position;
use dela_protocol::replica::{PolicyError, Replica};
use dela_search::Search;
use dela_search::indexer::Indexer;
use dela_store::{Options, Reader, SledStore, StoreError};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

mod error;
mod file_services;
mod first_publication;
mod handover;
mod listener;
mod next_start;
pub(crate) mod rehearsal;
mod wiring;

pub use error::StartError;
use error::system_error;
pub(crate) use handover::Handover;
use listener::Listener;
use wiring::Wiring;

/// The capacity of the driver's command queue. Each command is the request of a waiting client, and
/// publications are handled one at a time.
const COMMANDS_MAX: usize = 16;

/// How a node starts if it holds fewer records than its agency has published.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Beginning {
    /// It waits until its peers have returned the agency's catalogue.
    #[default]
    Usual,
    /// It continues without them. The missing records are given up, and the catalogue on other
    /// nodes is replaced.
    Anew,
}

/// A running node.
#[derive(Debug)]
pub struct Node {
    http: SocketAddr,
    endpoint: HttpEndpoint,
    data: PathBuf,
    agency: AgencyId,
    is_new: bool,
    live: watch::Receiver<DriverStatus>,
    tasks: Tasks,
    driver: oneshot::Receiver<Result<ExitReason, StoreError>>,
    driver_ended: Option<Result<ExitReason, StoreError>>,
    commands: mpsc::Sender<Command>,
    server: JoinHandle<io::Result<()>>,
    indexer: Indexer,
    switch_settings: SwitchSettings,
    usage_counter: UsageCounter,
    is_named: bool,
    handover: Option<Handover>,
}

impl Node {
    /// Starts a node. Must be called within a multi-threaded tokio runtime.
    pub fn start(
        program: Program,
        config: Config,
        beginning: Beginning,
    ) -> Result<Self, StartError> {
        Self::start_with(program, config.into(), beginning)
    }

    /// Like [`Self::start`], with all settings.
    pub fn start_with(
        program: Program,
        config: FullConfig,
        beginning: Beginning,
    ) -> Result<Self, StartError> {
        let is_rehearsal = data_folder::is_rehearsal(&config.base.data);
        let config = if is_rehearsal { rehearsal::isolated_settings(config) } else { config };
        Self::start_after(program, &config, beginning, None)
    }

    /// Like [`Self::start_with`], with the socket and the sessions from before a move. The settings
    /// of a rehearsal must already be isolated.
    pub(crate) fn start_after(
        program: Program,
        full: &FullConfig,
        beginning: Beginning,
        earlier: Option<&Handover>,
    ) -> Result<Self, StartError> {
        let outbound = full.outbound()?;
        let room = full.replicas()?;
        let site = full.site()?;
        let oidc = full.oidc()?;

        // Bind first: this fails most often, and a failed start should not create an agency.
        let listener = earlier.map_or_else(|| Listener::bind(full.endpoint()), Handover::resume)?;
        let endpoint = listener.endpoint()?;
        let address = endpoint.tcp_address().unwrap_or(full.base.http);
        let job_access = full.job_access()?;
        let mailer = full.mailer(address)?;
        let FullConfig { hub, listing, base: config, .. } = full.clone();

        let OpenedCatalogue { startup_identity, reader, settings, opening, mut replica } =
            open_catalogue(program, &config, &endpoint, beginning)?;
        let StartupIdentity { identity, home, .. } = startup_identity;
        let agency = identity.agency.id();

        let (mut network, inbound) = start_network(settings, &config, hub, &outbound)?;
        replica.introduce_as(network.node_id());
        let keys = apply_for_membership(&mut replica, council_keys(&config, &identity), &reader)?;
        let (status, live) = watch::channel(initial_status(&replica, &reader, &network, &opening)?);
        let ReadSide { index, indexer, history, links } =
            ReadSide::open(&config, listing, &home, agency, &reader, &network, &live)?;

        let (commands, inbox) = mpsc::channel(COMMANDS_MAX);
        let tasks = Tasks::default();
        // If the start fails from here on, its tasks must end, because they hold the store.
        let stop = tasks.token();
        let on_failure = tasks.token().drop_guard();
        let wiring = Wiring { config: &config, outbound: &outbound, tasks: &tasks };
        let switch_settings = SwitchSettings::new(&config, &home);

        tasks.spawn("daily statistics", daily::follow(index.clone(), history, stop.clone()));
        let council = wiring.open_council(&index, &commands, keys, &switch_settings)?;
        let details = OwnDetails::open(&config, site.clone(), council.clone());
        let (publisher, cache, replicas) =
            file_services::start(program, full, room, &index, &mut network, &commands, &tasks)?;
        wiring.start_link_checker(&links, &index, &publisher)?;
        wiring.start_courier(&index);

        let usage_counter = UsageCounter::start_in(&config, publisher.clone(), &tasks);
        let scheduler = wiring.start_scheduler(publisher.clone(), agency)?;
        let withdrawals = wiring.open_withdrawals(publisher.clone());
        let access = build_access(full, &identity, address)?;

        let app = App::new(index, publisher, access, Metrics::new(), stop.clone()).with_oidc(oidc);
        let app = app.with_inbound_peers(inbound).with_scheduler(scheduler).with_council(council);
        let app = app.with_withdrawals(withdrawals).with_file_cache(cache).with_replicas(replicas);
        let app = app.with_links(links).with_usage_counter(usage_counter.clone()).with_site(site);
        let app = with_settings(app, full, mailer);
        let app = wiring.complete(app, &details, job_access, program, &commands)?;
        let (server, handover) = handover::serve(listener, app, earlier, live.clone(), &stop)?;

        let search = indexer.notifier();
        let disk = Disk::of(&config.data);
        let driver = start_driver(&details, &tasks, |stop| {
            let commands = inbox;
            let live = status;
            DriverParts { replica, reader, network, commands, live, search, opening, disk, stop }
        })?;
        on_failure.disarm();

        Ok(Self {
            http: address,
            endpoint,
            data: config.data,
            agency,
            is_new: identity.is_new,
            live,
            tasks,
            driver,
            driver_ended: None,
            commands,
            server,
            indexer,
            switch_settings,
            usage_counter: usage_counter.unwrap_or_default(),
            is_named: details.is_named(),
            handover: Some(handover),
        })
    }

    /// Returns whether the agency has just been created, or had no name at startup.
    pub(crate) fn needs_setup(&self) -> bool {
        self.is_new || !self.is_named
    }

    /// Takes the parts that outlast a move to another federation.
    pub(crate) fn handover(&mut self) -> Option<Handover> {
        self.handover.take()
    }

    /// Prints the node's URL, and announces a newly created agency. With JSON logging, both go to
    /// the log instead of plain stderr.
    pub fn greet(&self, format: LogFormat) {
        if format == LogFormat::Json {
            if self.is_new {
                let data = self.data.display();
                tracing::info!(
                    agency = %self.agency, %data,
                    "created a new agency; back it up with `delad backup`"
                );
            }
            tracing::info!(address = %self.endpoint.url(), "serving");
            return;
        }
        let notice =
            if self.is_new { new_agency_message(&self.agency, &self.data) } else { String::new() };
        let kind = if data_folder::is_rehearsal(&self.data) { " as a rehearsal" } else { "" };
        let text = format!("{notice}serving {}{kind}\n", self.endpoint.url());
        // A closed stderr is not an error.
        drop(io::stderr().write_all(text.as_bytes()));
    }

    /// Returns the address of the HTTP server. With `http_socket`, nothing listens there.
    pub fn http(&self) -> SocketAddr {
        self.http
    }

    pub(crate) const fn endpoint(&self) -> &HttpEndpoint {
        &self.endpoint
    }

    /// Returns the agency it publishes for.
    pub fn agency(&self) -> AgencyId {
        self.agency
    }

    /// Returns a channel with the driver's latest status.
    pub fn live(&self) -> watch::Receiver<DriverStatus> {
        self.live.clone()
    }

    /// Returns the channel for commands to the driver.
    pub(crate) fn commands(&self) -> mpsc::Sender<Command> {
        self.commands.clone()
    }

    /// Waits until the node ends by itself: its store failed, or its clock was set back.
    pub async fn ended(&mut self) {
        if self.driver_ended.is_none() {
            let ended = (&mut self.driver).await.unwrap_or(Ok(ExitReason::Stopped));
            self.driver_ended = Some(ended);
        }
    }

    /// Waits until a move to another federation is requested. The move happens at the next start.
    pub fn moves(&self) -> impl Future<Output = ()> + use<> {
        let switch_settings = self.switch_settings.clone();
        async move { switch_settings.left().await }
    }

    /// Stops the node. Waits for the driver, which disconnects the peers and flushes the store,
    /// then for the HTTP server, and then for the background tasks. Last, it saves the usage counts
    /// and stops the search indexer. Returns the reason why the driver ended.
    pub async fn stop(mut self) -> Result<ExitReason, StartError> {
        self.handover = None;
        self.tasks.token().cancel();
        self.ended().await;
        let served = self.server.await;
        self.tasks.shut_down().await;
        self.usage_counter.keep();
        self.indexer.stop();
        let exit_reason = self.driver_ended.unwrap_or(Ok(ExitReason::Stopped))?;
        match served {
            Ok(Err(source)) => Err(StartError::System { what: "serving HTTP".to_owned(), source }),
            Ok(Ok(())) | Err(_) => Ok(exit_reason),
        }
    }
}

/// Gives the application the settings that need no service of their own.
fn with_settings(app: App, full: &FullConfig, mailer: Option<Mailer>) -> App {
    let FullConfig { combined, mut sql, population, .. } = full.clone();
    sql.has_engine = cfg!(feature = "sql");
    let app = app.with_combined_settings(combined).with_analysis(sql, population);
    app.with_mailer(mailer).reporting_on(full).with_start_check(next_start::check(full))
}

/// Returns the message that announces a new agency.
pub(crate) fn new_agency_message(agency: &AgencyId, data: &Path) -> String {
    format!(
        "created a new agency {agency}\n\
         keys and data are in {}: back them up with `delad backup FILE`\n",
        data.display()
    )
}

/// Validates the settings as a start would, without starting.
pub fn check(config: &Config) -> Result<(), StartError> {
    let Config { listen, peers, external_addresses, .. } = config;
    Places::read(listen, peers, external_addresses, TransportKind::Tcp)?;
    let passphrase = config.passphrase_file.as_deref().map(Passphrase::read).transpose();
    passphrase.map_err(IdentityError::from)?;
    config.webhook()?;
    Ok(())
}

/// Like [`check`], with all settings.
pub fn check_full(config: &FullConfig) -> Result<(), StartError> {
    config.staff_networks()?;
    config.outbound()?;
    config.replicas()?;
    config.site()?;
    config.oidc()?;
    config.check_job_secrets()?;
    config.mailer(config.base.http)?;
    check(&config.base)
}

/// Records the HTTP address in the data folder, where `delad backup` looks for it.
fn record_address(data: &Path, address: &HttpEndpoint) {
    let path = data.join(data_folder::HTTP_ADDRESS);
    // A full disk must not keep the node from starting.
    if let Err(error) = atomic_file::replace(&path, format!("{address}\n").as_bytes()) {
        tracing::warn!(path = %path.display(), %error, "cannot record the HTTP address");
    }
}

/// Builds the access control for the HTTP server.
fn build_access(
    full: &FullConfig,
    identity: &Identity,
    address: SocketAddr,
) -> Result<Access, StartError> {
    let config = &full.base;
    // Peers that dial a WebSocket address send its host name.
    let origins =
        config.external_addresses.iter().filter_map(|external| dela_p2p::web_origin(external));
    let websocket_hosts = origins.filter_map(|origin| {
        let authority = origin.strip_prefix("https://")?;
        authority.split(':').next().map(str::to_owned)
    });
    let hosts = config
        .hosts
        .iter()
        .cloned()
        .chain(websocket_hosts)
        .chain([address.ip().to_string()])
        .collect();

    let access = Access::new(&identity.token, identity.token_file.clone(), hosts);
    let audit_log = AuditLog::open(&config.data).map_err(system_error("opening the audit log"))?;
    let access = access.shared_by(Tokens::open(&config.data)?, audit_log);
    let staff_networks =
        full.staff_networks()?.map(|listed| StaffNetworks::new(listed, address.ip()));
    Ok(access
        .at_public_url(config.public_url.clone())
        .behind(config.proxies()?)
        .confined_to(staff_networks))
}

/// The parts of a node that are opened before its network starts.
struct OpenedCatalogue {
    startup_identity: StartupIdentity,
    reader: Reader,
    settings: NetworkConfig,
    opening: StartupPublication,
    replica: Replica<SledStore>,
}

/// Opens the identity, the store and the replica, and runs the startup publication.
fn open_catalogue(
    program: Program,
    config: &Config,
    endpoint: &HttpEndpoint,
    beginning: Beginning,
) -> Result<OpenedCatalogue, StartError> {
    let startup_identity = load_startup_identity(config)?;
    let mut store = open_store(program, config, startup_identity.home.federation.id())?;
    record_address(&config.data, endpoint);
    let reader = store.reader();
    let settings = network_config(config, &startup_identity.identity, &startup_identity.home)?;

    let (mut opening, beginning) =
        first_publication::prepare(config, &startup_identity, &settings, &mut store, beginning)?;
    let mut replica =
        open_replica(config, store, &startup_identity, &opening, &settings, beginning)?;
    opening.publish(&mut replica, &reader, now())?;
    Ok(OpenedCatalogue { startup_identity, reader, settings, opening, replica })
}

/// The identity and the federation with which a node starts.
struct StartupIdentity {
    identity: Identity,
    home: CurrentFederation,
    has_published: bool,
    provenance: Provenance,
}

/// Carries out a scheduled move, and loads the identity and the federation, creating any that is
/// missing.
fn load_startup_identity(config: &Config) -> Result<StartupIdentity, StartError> {
    Disk::of(&config.data).make_room();
    moving::carry_out(&config.data)?;
    // Reading the flag also stops a node whose flag is damaged.
    let flag =
        went_back::WentBack::read(&config.data).and_then(|_| went_back::migrate(&config.data));
    flag.map_err(system_error("reading what waits after a restore"))?;

    let has_peers = !config.peers.is_empty();
    let home = CurrentFederation::settled(&config.data, config.federation.as_deref(), has_peers)?;
    let mark = SledStore::begin(&high_water(config), Identity::exists(&config.data))?;
    let has_published = mark.published > Position::START;
    let identity = open_identity(config, has_published)?;
    let home = match home {
        Some(home) => home,
        None => found_alone(config, &identity)?,
    };
    let provenance = record_provenance(&config.data)?;
    Ok(StartupIdentity { identity, home, has_published, provenance })
}

/// Records where the data folder is now, so that a copy of it will know that it is one.
fn record_provenance(data: &Path) -> Result<Provenance, StartError> {
    let provenance =
        Provenance::read(data).map_err(system_error("reading the folder's provenance"))?;
    match provenance.write(data) {
        // A full disk must not keep the node from starting. It is reported as a problem of its own.
        Err(error) if error.kind() == io::ErrorKind::StorageFull => {}
        written => written.map_err(system_error("recording the folder's provenance"))?,
    }
    Ok(provenance)
}

/// Founds a federation of this agency alone. A node with no configured federation starts in its
/// own, and can join another later.
fn found_alone(config: &Config, identity: &Identity) -> Result<CurrentFederation, MembershipError> {
    let home = council_keys(config, identity).found_alone(now())?;
    home.note(&config.data)?;
    Ok(home)
}

/// Loads or creates the identity, with the configured passphrase file. A new agency gets the default details.
pub(crate) fn open_identity(
    config: &Config,
    has_published: bool,
) -> Result<Identity, IdentityError> {
    let folder = &config.data;
    let identity = Identity::open(folder, has_published, config.passphrase_file.as_deref(), now())?;
    if identity.is_new {
        dela_core::site::details::Details::save_defaults(folder)
            .map_err(|source| IdentityError::File { path: folder.clone(), source })?;
    }
    Ok(identity)
}

/// Returns the path of the high-water mark, which records how far the agency has published.
pub(crate) fn high_water(config: &Config) -> PathBuf {
    config.data.join(data_folder::HIGH_WATER)
}

/// The services that answer queries, and keep their data current with the store.
struct ReadSide {
    index: Index,
    indexer: Indexer,
    history: History,
    links: Links,
}

impl ReadSide {
    fn open(
        config: &Config,
        listing: ListingBudget,
        home: &CurrentFederation,
        own: AgencyId,
        reader: &Reader,
        network: &Network,
        live: &watch::Receiver<DriverStatus>,
    ) -> Result<Self, StartError> {
        import_old_stores(&config.data, reader.removals().of(&own).as_deref())
            .map_err(system_error("importing the data folder of an earlier release"))?;

        // Some damage makes the engine panic. `open` catches that, and the index is rebuilt.
        let search =
            OnPanic::Unwind.run(|| Search::open(&config.data.join(data_folder::SEARCH)))?;
        let reader = VisibleReader::new(reader.clone(), Hidden::open(&config.data)?);
        let indexer = Indexer::start(SearchSource::new(reader.clone()), &search)?;
        let history = History::open(&config.data.join(data_folder::HISTORY));
        let links = Links::open(&config.data.join(data_folder::LINKS), config.link_bytes)
            .map_err(system_error("opening the link checker's data"))?
            .with_listing_budget(listing);
        let index = Index::new(IndexParts {
            own,
            federation: home.federation.clone(),
            reader,
            search,
            indexer: indexer.notifier(),
            live: live.clone(),
            known: network.known(),
            history: history.clone(),
            links: links.clone(),
            started_at: now(),
        });
        index.follow_topology(network.topology());
        Ok(Self { index, indexer, history, links })
    }
}

fn open_store(
    program: Program,
    config: &Config,
    federation: FederationId,
) -> Result<SledStore, StartError> {
    let opened = SledStore::open_with(
        &config.data.join(data_folder::STORE),
        &high_water(config),
        federation,
        Options { cache_bytes: config.cache_bytes, examiner: Some(program), ..Options::default() },
    )?;
    if let Some(folder) = opened.set_aside {
        tracing::error!(
            folder = %folder.display(),
            "the store was damaged and has been moved aside; fetching the catalogues from peers \
             again"
        );
    }
    Ok(opened.store)
}

fn start_network(
    settings: NetworkConfig,
    config: &Config,
    hub: HubSettings,
    outbound: &Outbound,
) -> Result<(Network, mpsc::Sender<Call>), StartError> {
    // The peers that are not in the settings came from an invitation.
    let mut invited = settings.peers.clone();
    invited.retain(|peer| !config.peers.contains(peer));
    let (mut network, inbound_peers) = Network::start_with_policy(settings, outbound.peers())?;
    network.use_for_bootstrap(&invited);
    if hub.decline {
        network.decline_hub_role();
    }
    Ok((network, inbound_peers))
}

fn network_config(
    config: &Config,
    identity: &Identity,
    home: &CurrentFederation,
) -> Result<NetworkConfig, StartError> {
    if data_folder::is_rehearsal(&config.data) {
        return Ok(rehearsal::isolated_network().map_err(IdentityError::from)?);
    }

    let mut peers = config.peers.clone();
    peers.extend(home.peers.iter().filter(|peer| !config.peers.contains(peer)).cloned());
    Ok(NetworkConfig {
        agency: Some(identity.agency.id()),
        book: Some(config.data.join(data_folder::ADDRESS_BOOK)),
        listen: config.listen.clone(),
        peers,
        proxy: config.proxy()?,
        external: config.external_addresses.clone(),
        mdns: config.mdns,
        discover: config.discover,
        ..NetworkConfig::new(identity.node.to_bytes(), home.federation.id())
    })
}

/// Returns the status before the driver's first step.
fn initial_status(
    replica: &Replica<SledStore>,
    reader: &Reader,
    network: &Network,
    opening: &StartupPublication,
) -> Result<DriverStatus, StoreError> {
    let data = reader.removals().data_folder();
    Ok(DriverStatus {
        cut_off: Vec::new(),
        throttled: std::collections::BTreeMap::new(),
        counts: Counts::default(),
        root: replica.root(),
        node: network.node_id(),
        addresses: Vec::new(),
        peers: Vec::new(),
        council: Arc::new(replica.federation().clone()),
        applications: Arc::default(),
        policy: Arc::new(replica.policy().clone()),
        behind: 0,
        withheld: Vec::new(),
        recovery: replica.recovery(),
        arrival: opening.arrival(),
        troubles: Vec::new(),
        is_out_of_step: false,
        withholds_files: went_back::WentBack::read(data)
            .map_err(|error| StoreError::io(data, error))?
            .withholds_files,
        is_member: replica.belongs(),
        catalogues: 0,
        last_change: reader.last_change()?,
    })
}

/// Runs the driver on a thread of its own; see [`dela_core::driver`].
fn start_driver(
    details: &OwnDetails,
    tasks: &Tasks,
    parts: impl FnOnce(CancellationToken) -> DriverParts,
) -> Result<oneshot::Receiver<Result<ExitReason, StoreError>>, StartError> {
    let stop = tasks.token();
    let driver = Driver::new(parts(stop.clone()))
        .with_introductions(details.introductions())
        .reporting_acts(details.index().lacks_acts())
        .reporting_answers(details.index().answer_wait())
        .with_listings(details.index().listings())
        .with_task_monitor(tasks.monitor().clone());

    let (sender, receiver) = oneshot::channel();
    let runtime = tokio::runtime::Handle::current();
    thread::Builder::new()
        .name("driver".to_owned())
        .spawn(move || {
            let ended = runtime.block_on(driver.run());
            stop.cancel();
            // The `Node` may have been dropped.
            drop(sender.send(ended));
        })
        .map_err(system_error("starting the driver thread"))?;
    Ok(receiver)
}

fn open_replica(
    config: &Config,
    store: SledStore,
    StartupIdentity { identity, home, has_published, provenance }: &StartupIdentity,
    opening: &StartupPublication,
    network: &NetworkConfig,
    beginning: Beginning,
) -> Result<Replica<SledStore>, StartError> {
    let own = (identity.agency.clone(), identity.signer.clone());
    let mut replica =
        Replica::open(store, home.federation.federation(), Some(own), seed()?, now())?;
    let retired = retired_keys::read(&config.data, &identity.agency, replica.federation().id())
        .map_err(system_error("reading the positions of the retired keys"))?;
    replica.set_retired_keys(retired)?;

    apply_policy(&mut replica, &config.data)?;

    // The node has just moved to a federation without bootstrap peers, in which this folder has
    // published nothing.
    let has_founded = opening.has_moved() && !has_published && home.peers.is_empty();
    let is_first = has_founded && is_alone(replica.federation(), &identity.agency.id());
    // Another node may have more of the agency's catalogue, so a peer must confirm it. After a
    // move, these keys may have published here before, from another folder.
    let may_have_published = *has_published || opening.has_moved();
    if may_have_published && network.knows_others() && !is_first {
        replica.confirm();
    }

    // A lone node whose store is complete has nothing to recover, and nobody to wait for.
    let may_lack_records = replica.is_recovering() || network.knows_others();
    if opening.has_backup() && beginning != Beginning::Anew && may_lack_records {
        replica.recover_from_backup();
    } else if is_old_copy(&config.data) {
        replica.note_old_copy();
    }

    if beginning == Beginning::Anew {
        reset_catalogue(&mut replica, &config.data, network)?;
    }

    if *provenance == Provenance::Held {
        replica.pause_signing();
    }
    Ok(replica)
}

/// Gives the replica the operator's policy.
fn apply_policy(replica: &mut Replica<SledStore>, data: &Path) -> Result<(), StartError> {
    let mut policy = policy::of_replica(&policy::read(data)?);
    if !replica.federation().is_open() && policy.allowed.take().is_some() {
        // The allowlist is left over from an open federation.
        tracing::warn!("ignoring the list of allowed agencies: the council decides membership");
    }
    match replica.set_policy(policy, now()) {
        // There are no peers yet, so the outputs can be dropped.
        Ok(_) => {}
        Err(PolicyError::Store(error)) => return Err(error.into()),
        Err(error) => tracing::warn!(%error, "cannot apply this node's policy"),
    }
    Ok(())
}

/// Continues with the records that the node has, and notes in the data folder what that gives up.
fn reset_catalogue(
    replica: &mut Replica<SledStore>,
    data: &Path,
    network: &NetworkConfig,
) -> Result<(), StartError> {
    let has_backup = || data.join(data_folder::RESTORED_RECORDS).exists();
    if replica.is_recovering() && !has_backup() {
        // The earliest time makes every earlier backup count as newer, so that none is overwritten.
        RestorePoint::record(data, dela_protocol::time::Timestamp::default())
            .map_err(system_error("recording the reset of the catalogue"))?;
    }
    if replica.recovery().is_some() && network.knows_others() {
        atomic_file::replace(&data.join(data_folder::PEERS_GONE), &[])
            .map_err(system_error("recording that the other nodes are gone"))?;
    }
    replica.begin_anew()?;
    Ok(())
}

/// Returns whether the data folder is known to be a snapshot that nobody has checked yet.
fn is_old_copy(data: &std::path::Path) -> bool {
    // If the flag cannot be read, everything waits.
    let flag = went_back::WentBack::read(data);
    flag.map_or(true, |flag| flag.since.is_some() && flag.restored_to.is_none())
}

/// Returns whether the agency founded the federation and is its only member, so that no other node
/// can have its records.
fn is_alone(federation: &Federation, own: &AgencyId) -> bool {
    let has_signed =
        federation.founding_votes().iter().any(|(seat, vote)| seat.agency == *own && vote.is_for());
    has_signed && federation.members().all(|(member, _)| member == own)
}

/// Returns the keys and details with which the agency signs cards and council acts.
pub(crate) fn council_keys(config: &Config, identity: &Identity) -> council::Keys {
    council::Keys {
        folder: config.data.clone(),
        agency: identity.agency.clone(),
        publishing: identity.key.clone(),
        council: identity.council.clone(),
        passphrase: identity.passphrase.clone(),
        card: config.details().card(),
    }
}

/// Applies for membership, if the federation has a council that has not admitted the agency.
/// Returns `keys`, with the published name if they had none.
fn apply_for_membership(
    replica: &mut Replica<SledStore>,
    mut keys: council::Keys,
    reader: &Reader,
) -> Result<council::Keys, StartError> {
    if keys.card.name.is_none() {
        keys.card.name = profile::chosen_name(reader, &keys.agency.id())?;
    }
    let federation = replica.federation();
    if federation.is_open() || federation.member(&keys.agency.id()).is_some() {
        return Ok(keys);
    }
    let card = keys.card(federation.id(), now());
    replica.apply_with(card.map_err(|error| StartError::Profile(error.to_string()))?);
    Ok(keys)
}

fn seed() -> Result<u64, StartError> {
    getrandom::u64().map_err(|_| StartError::System {
        what: "getting random bytes from the system".to_owned(),
        source: io::Error::other("none are available"),
    })
}
