//! Starts the services that store and transfer files: the publisher, the cache, the replicas and
//! the searchable values.

use dela_core::config::FullConfig;
use dela_core::control::command::Command;
use dela_core::files::cache::FileCache;
use dela_core::publish::Publisher;
use dela_core::query::Index;
use dela_core::replicas::{self, ReplicaSettings, Replicas, ReplicasParts};
use dela_core::sandbox::Sandbox;
use dela_core::tasks::Tasks;
use dela_core::values;
use dela_files::Files;
use dela_os::subprocess::Program;
use dela_p2p::Network;
use tokio::sync::mpsc;

use super::{StartError, system_error};

/// Opens the three folders of files, serves them to peers, and starts their background tasks.
pub(super) fn start(
    program: Program,
    config: &FullConfig,
    settings: ReplicaSettings,
    index: &Index,
    network: &mut Network,
    commands: &mpsc::Sender<Command>,
    tasks: &Tasks,
) -> Result<(Publisher, FileCache, Replicas), StartError> {
    let data = config.base.data.as_path();
    let open = || Ok((Files::own(data)?, Files::copies(data)?, Files::replicas(data)?));
    let (own_files, cached_files, replica_files) =
        open().map_err(system_error("opening the shared files"))?;
    let own_files = own_files.with_cache_limits(config.cache_limits());
    let cached_files = cached_files.with_cache_limits(config.cache_limits());

    let sandbox = Sandbox::new(program);
    let cache = FileCache::new(cached_files, index.clone(), sandbox.clone(), commands.clone());
    let cache = cache.with_replicas(replica_files.clone()).with_tasks(tasks);
    let sources = (index.clone(), own_files.clone(), cache.clone());
    values::start(data, config.search, sources, sandbox.clone(), tasks)
        .map_err(system_error("deleting the searchable values"))?;

    let publisher =
        Publisher::new(index.clone(), sandbox, own_files, commands.clone()).with_tasks(tasks);
    let parts = ReplicasParts {
        settings,
        files: replica_files,
        index: index.clone(),
        publisher: publisher.clone(),
        cache: cache.clone(),
        commands: commands.clone(),
        requests: network.replica_requests(),
    };
    let replicas = Replicas::start(data, parts, tasks.clone());
    let replicas = replicas.map_err(system_error("opening the replicas"))?;

    network.serve_files(replicas.service());
    replicas::exchange::start(index, network, tasks);

    tasks.spawn("file cache upkeep", cache.clone().tidy(tasks.token()));
    tasks.spawn("upload cleanup", publisher.uploads().clone().tidy(tasks.token()));
    tasks.spawn("own file upkeep", publisher.clone().tidy_with(cache.clone(), tasks.token()));
    Ok((publisher, cache, replicas))
}
