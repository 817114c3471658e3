//! `dela-demo` and `dela-testnet up`: starts a local federation of sample agencies.

use std::net::{IpAddr, Ipv4Addr};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use std::{fs, thread};

use anyhow::{Context as _, bail, ensure};
use dela_cli::{Client, ImportOptions, InputFormat, SearchQuery, Upload};
use dela_protocol::api::{ImportReport, Status};
use serde::Serialize;

use crate::cluster::Cluster;
use crate::sample::{self, SampleFile};

mod addresses;
mod charts;
mod listed;
mod specifications;

pub use charts::confirm_schemas;
use specifications::{CombinedPage, combined_pages};
pub use specifications::{add_specification, publish_specifications};

/// Arguments of `dela-demo` and `dela-testnet up`.
#[derive(Debug, clap::Args)]
pub struct Arguments {
    /// Start this many nodes; the first three publish a sample catalogue
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u16).range(2..=50))]
    nodes: u16,
    /// Serve HTTP on this IP address; in a container, use 0.0.0.0
    #[arg(long, value_name = "IP", default_value_t = Ipv4Addr::LOCALHOST.into())]
    address: IpAddr,
    /// Serve the first node on this port, and the others on the next ones [default: free ports]
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..))]
    port: Option<u16>,
    /// Exit once the nodes have converged and the result has been verified
    #[arg(long)]
    once: bool,
    /// Keep the data folders in this folder, and reuse any that already exist
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    /// Print one line of JSON when the federation is ready
    #[arg(long)]
    json: bool,
}

/// The output of `--json`.
#[derive(Debug, Serialize)]
struct Ready {
    nodes: Vec<ReadyNode>,
    root: String,
    converged_ms: u64,
    combined_tables: Vec<CombinedPage>,
}

#[derive(Debug, Serialize)]
struct ReadyNode {
    agency: String,
    http: String,
    p2p: String,
    data: PathBuf,
    token_file: PathBuf,
}

/// Starts the federation, and keeps it running until Ctrl-C or SIGTERM unless `--once` is given.
pub fn run(arguments: &Arguments) -> anyhow::Result<()> {
    // The nodes log this too, but only to their files.
    if let Some(warning) = dela_os::subprocess::sandbox_warning() {
        crate::say(&format!("warning: {warning}"));
    }

    let count = usize::from(arguments.nodes);
    crate::say(&format!("starting {count} nodes ..."));
    let begun = Instant::now();
    let program = std::env::current_exe()?;
    let folder = arguments.data.as_deref();
    let mut cluster = Cluster::prepare(&program, sample::agencies(count), folder)?;
    addresses::assign(&mut cluster, arguments.address, arguments.port)?;
    for member in &mut cluster.members {
        // In an open federation such as this one, a node holds no replicas by default.
        member.replica_settings = vec!["everyone = true".to_owned()];
    }
    let site = listed::start_site(&mut cluster)?;
    cluster.start_connected()?;
    crate::say(&format!(
        "all nodes are up after {:.1} s; publishing the sample catalogues ...",
        begun.elapsed().as_secs_f64()
    ));

    let publishing_began = Instant::now();
    let new_members = members_without_datasets(&cluster)?;
    let datasets = publish_samples(&cluster, &new_members)?;
    let time_to_publish = publishing_began.elapsed();
    cluster.wait_for_agreement(datasets)?;
    let time_to_converge = publishing_began.elapsed();
    let datasets = datasets + publish_specifications(&cluster, &new_members)?;
    let datasets = datasets + listed::list(&mut cluster, &site, &new_members)?;
    confirm_schemas(&cluster, &new_members)?;
    write_notes(&cluster, &new_members)?;
    let statuses = cluster.wait_for_agreement(datasets)?;
    check_searches(&cluster, &statuses)?;

    if arguments.json {
        let ready = describe_ready_federation(&cluster, &statuses, time_to_converge)?;
        crate::print(&serde_json::to_string(&ready)?);
    } else {
        print_summary(&cluster, &statuses, arguments.address, time_to_publish, time_to_converge)?;
    }
    if arguments.once {
        return Ok(());
    }
    crate::say("the federation is running; press Ctrl-C to stop it");
    run_until_stopped(&mut cluster)
}

/// Returns the indices of the members that have published no datasets. The others are left alone,
/// because the user may have imported their catalogues.
fn members_without_datasets(cluster: &Cluster) -> anyhow::Result<Vec<usize>> {
    let mut indices = Vec::new();
    for (index, member) in cluster.members.iter().enumerate() {
        let agency = member.client.status()?.value.agency;
        let query = SearchQuery {
            filters: vec![("agency", agency.to_string())],
            limit: Some(1),
            ..SearchQuery::default()
        };
        if member.client.search(&query)?.value.total == 0 {
            indices.push(index);
        }
    }
    Ok(indices)
}

/// Imports the catalogues and files of the members at these indices in parallel, and returns the
/// total number of datasets.
fn publish_samples(cluster: &Cluster, indices: &[usize]) -> anyhow::Result<u64> {
    let mut imports = Vec::new();
    for member in indices.iter().filter_map(|index| cluster.members.get(*index)) {
        let Some(catalogue) = member.sample.catalogue else { continue };
        let client = member.client.clone();
        let files = member.sample.files;
        imports.push(thread::spawn(move || -> anyhow::Result<u64> {
            let report = import(&client, catalogue)?;
            files.iter().try_for_each(|file| share(&client, file))?;
            Ok(report.datasets)
        }));
    }

    let mut datasets = 0;
    for import_thread in imports {
        let Ok(imported) = import_thread.join() else { bail!("an import thread panicked") };
        datasets += imported?;
    }
    Ok(datasets)
}

/// Publishes the sample notes of the members at these indices. The nodes must already have the
/// datasets that the notes refer to.
pub fn write_notes(cluster: &Cluster, indices: &[usize]) -> anyhow::Result<()> {
    for sample::SampleNote { agency, note } in sample::notes() {
        let mut authors = indices.iter().filter_map(|index| cluster.members.get(*index));
        let author = authors.find(|member| member.sample.name == agency);
        if let Some(author) = author {
            author.client.write_note(&note, false)?;
        }
    }
    Ok(())
}

/// Shares a file of a dataset.
pub fn share(client: &Client, file: &SampleFile) -> anyhow::Result<()> {
    let mut body = file.bytes;
    let upload = Upload {
        bytes: u64::try_from(body.len())?,
        body: &mut body,
        // With this media type, the node infers the real one from the file name.
        media_type: "application/octet-stream",
        format: None,
        base: None,
    };
    client.put(file.dataset, file.name, false, None, upload)?;
    Ok(())
}

/// Replaces a node's own catalogue with a Turtle document.
pub fn import(client: &Client, catalogue: &str) -> anyhow::Result<ImportReport> {
    let mut body = catalogue.as_bytes();
    let upload = Upload {
        bytes: u64::try_from(body.len())?,
        body: &mut body,
        media_type: "text/turtle",
        format: Some(InputFormat::Turtle),
        base: None,
    };
    Ok(client.import(upload, ImportOptions::default())?.value)
}

/// Checks that every node's search returns the datasets of every agency, with verified signatures.
fn check_searches(cluster: &Cluster, statuses: &[Status]) -> anyhow::Result<()> {
    for member in &cluster.members {
        for (publisher, status) in cluster.members.iter().zip(statuses) {
            if publisher.sample.catalogue.is_none() {
                continue;
            }
            let query = SearchQuery {
                filters: vec![("agency", status.agency.to_string())],
                limit: Some(100),
                ..SearchQuery::default()
            };
            let page = member.client.search(&query)?.value;
            ensure!(
                page.total > 0 && page.datasets.iter().all(|dataset| dataset.verified),
                "the search at {} does not return verified datasets of {}",
                member.http,
                publisher.sample.name
            );
        }
    }
    Ok(())
}

fn describe_ready_federation(
    cluster: &Cluster,
    statuses: &[Status],
    converged: Duration,
) -> anyhow::Result<Ready> {
    let nodes = cluster.members.iter().zip(statuses).map(|(member, status)| ReadyNode {
        agency: status.agency.to_string(),
        http: member.http.clone(),
        p2p: status.addresses.first().cloned().unwrap_or_default(),
        data: member.data.clone(),
        token_file: member.data.join("token"),
    });
    Ok(Ready {
        nodes: nodes.collect(),
        root: common_root(statuses)?,
        converged_ms: u64::try_from(converged.as_millis())?,
        combined_tables: combined_pages(cluster)?,
    })
}

fn common_root(statuses: &[Status]) -> anyhow::Result<String> {
    Ok(statuses.first().context("the federation has no nodes")?.root.to_string())
}

fn print_summary(
    cluster: &Cluster,
    statuses: &[Status],
    address: IpAddr,
    time_to_publish: Duration,
    time_to_converge: Duration,
) -> anyhow::Result<()> {
    let records: u64 = statuses.first().map_or(0, |status| status.records);
    let datasets: u64 = statuses.first().map_or(0, |status| status.datasets);

    let mut text = String::new();
    for (member, status) in cluster.members.iter().zip(statuses) {
        let process = member.process_id().map_or(String::new(), |id| format!("process {id}"));
        let line = format!(
            "\n{:<24} {}   {}\n{:<24} data {}   root {}\n",
            member.sample.name,
            member.http,
            process,
            format!("agency {}", status.agency.short()),
            member.data.display(),
            status.root.short(),
        );
        text.push_str(&line);
    }

    let program = this_program();
    let first = cluster.members.first().context("the federation has no nodes")?;
    let last = cluster.members.last().context("the federation has no nodes")?;
    let import = prepare_import_example(cluster, address)?;
    let line = |page: &CombinedPage| format!("  {:<22} {}\n", page.title, page.url);
    let mut combined = combined_pages(cluster)?.iter().map(line).collect::<Vec<_>>().concat();
    if !combined.is_empty() {
        combined = format!("The same data from several municipalities:\n{combined}\n");
    }

    let summary = format!(
        "\n{} nodes have converged on {records} records ({datasets} datasets), root {}\n\
         published in {:.2} s; searchable on all nodes {:.2} s after publishing started\n\
         \n\
         {combined}Try:\n  \
         {program} client --node {} search badvatten\n  \
         {program} client --node {} agencies\n  \
         {program} client --node {} {import}\n\
         or open {} in a browser\n",
        cluster.members.len(),
        common_root(statuses)?,
        time_to_publish.as_secs_f64(),
        time_to_converge.as_secs_f64(),
        last.http,
        last.http,
        first.http,
        last.http,
    );

    text.push_str(&summary);
    crate::print(&text);
    Ok(())
}

/// Saves the first agency's catalogue, and returns the client's arguments for a trial import of it.
/// A downloaded demo has no source tree with the samples.
fn prepare_import_example(cluster: &Cluster, address: IpAddr) -> anyhow::Result<String> {
    let first = cluster.members.first().context("the federation has no nodes")?;
    let catalogue = first.sample.catalogue.context("the first agency has no catalogue")?;
    let file = cluster.folder().join("sample.ttl");
    // The user may have edited it in a folder that is reused.
    if !file.exists() {
        fs::write(&file, catalogue).with_context(|| file.display().to_string())?;
    }

    let example = format!("import {} --dry-run", file.display());
    if address.is_loopback() || address.is_unspecified() {
        return Ok(example);
    }
    // The client looks for a token by itself only on loopback.
    Ok(format!("{example} --data {}", first.data.display()))
}

/// Returns the path of this program, relative to the current folder if it is inside it. The
/// suggested commands use it so that they need no further build.
fn this_program() -> String {
    let Ok(program) = std::env::current_exe() else { return "dela-testnet".to_owned() };
    let here = std::env::current_dir().ok();
    let relative = here.and_then(|here| program.strip_prefix(here).ok().map(Path::to_owned));
    match relative {
        // A shell would look for a bare name on the `PATH`.
        Some(name) if name.components().count() == 1 => format!("./{}", name.display()),
        Some(path) => path.display().to_string(),
        None => program.display().to_string(),
    }
}

/// Keeps the federation running until a stop signal arrives, and reports any node that exits.
fn run_until_stopped(cluster: &mut Cluster) -> anyhow::Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    runtime.block_on(async {
        let mut poll = tokio::time::interval(Duration::from_secs(1));
        let stop = stop_signal();
        tokio::pin!(stop);
        loop {
            tokio::select! {
                signalled = &mut stop => return signalled.context("could not listen for Ctrl-C"),
                _ = poll.tick() => report_exited_nodes(cluster),
            }
        }
    })?;
    crate::say("stopping ...");
    Ok(())
}

fn report_exited_nodes(cluster: &mut Cluster) {
    for member in &mut cluster.members {
        if let Some(exit_status) = member.ended() {
            crate::say(&format!(
                "the node of {} exited ({exit_status}); restart it with:\n  \
                 {} node --data {}",
                member.sample.name,
                this_program(),
                member.data.display()
            ));
        }
    }
}

async fn stop_signal() -> std::io::Result<()> {
    #[cfg(unix)]
    {
        use tokio::signal::unix::{SignalKind, signal};
        let mut terminate = signal(SignalKind::terminate())?;
        tokio::select! {
            signalled = tokio::signal::ctrl_c() => signalled,
            _ = terminate.recv() => Ok(()),
        }
    }
    #[cfg(not(unix))]
    tokio::signal::ctrl_c().await
}
