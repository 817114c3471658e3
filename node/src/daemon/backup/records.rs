//! Exports the agency's signed records for a backup, from the running node or else from a copy of
//! its store. The store itself is never opened, because opening may migrate or repair it.

use std::error::Error;
use std::fs::{self, File};
use std::io::{self, BufWriter};
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::{Path, PathBuf};

use dela_core::config::Config;
use dela_core::fetch::{HttpEndpoint, ask_own};
use dela_core::identity::key_file;
use dela_core::membership::CurrentFederation;
use dela_core::membership::moving::Carry;
use dela_core::ops::backup::spool;
use dela_core::publish::own_records;
use dela_os::disk::folder_bytes;
use dela_os::subprocess::Program;
use dela_os::{atomic_file, data_folder, disk};
use dela_protocol::api::Status;
use dela_protocol::id::{AgencyId, FederationId};
use dela_protocol::limits::BYTES_PER_AGENCY_MAX;
use dela_protocol::record::Position;
use dela_store::{Options, SledStore, StoreError};

type Failure = Box<dyn Error>;

/// The space that opening a store takes beyond its size: as much as a node reserves for its start.
const OPENING_BYTES: u64 = 16 * 1024 * 1024;

/// The size limit of the node's status, which takes a few kilobytes.
const STATUS_BYTES_MAX: u64 = 1024 * 1024;

/// The agency's catalogue, in temporary files.
pub(super) struct ExportedCatalogue {
    /// The signed records, or why they are unavailable.
    pub(super) records: Result<File, String>,
    /// The descriptions as Turtle, if the node runs.
    pub(super) catalogue: Option<File>,
    /// The catalogue's position before the export, if the node runs.
    pub(super) position: Option<Position>,
}

/// Exports the agency's catalogue, to the first of the `scratch` folders that has room.
pub(super) fn export(
    program: Option<Program>,
    config: &Config,
    agency: AgencyId,
    scratch: &[PathBuf],
) -> ExportedCatalogue {
    let data = &config.data;
    let mut position_before = None;
    let (records, catalogue) = match dela_store::hold(&data.join(data_folder::STORE)) {
        Ok(hold) => (export_from_store(program, data, agency, hold, scratch), None),
        Err(StoreError::InUse { .. }) => {
            position_before = position(config);
            let address = address_of(config);
            let turtle = format!("/api/v1/agencies/{agency}/catalogue?format=turtle");
            (
                export_from_node(data, &address, scratch),
                download(scratch, &address, &turtle, None).ok(),
            )
        }
        Err(error) => (Err(error.into()), None),
    };

    // A node that is still being restored has its records in the file from that backup.
    let restored = File::open(data.join(data_folder::RESTORED_RECORDS));
    ExportedCatalogue {
        records: restored.or(records).map_err(|error| error.to_string()),
        catalogue,
        position: position_before,
    }
}

/// Returns the position of the agency's catalogue, if the node runs and responds.
pub(super) fn position(config: &Config) -> Option<Position> {
    let response = ask_own(&address_of(config), "/api/v1/status", None, STATUS_BYTES_MAX).ok()?;
    serde_json::from_reader::<_, Status>(response).ok()?.position
}

/// Returns the address at which the running node can be reached from this machine.
pub(in crate::daemon) fn address_of(config: &Config) -> HttpEndpoint {
    let noted = fs::read_to_string(config.data.join(data_folder::HTTP_ADDRESS)).ok();
    match noted.and_then(|text| HttpEndpoint::parse(text.trim())) {
        Some(HttpEndpoint::Tcp(address)) => HttpEndpoint::Tcp(connectable(address)),
        Some(socket) => socket,
        None => HttpEndpoint::Tcp(connectable(config.http)),
    }
}

/// Replaces an unspecified IP address, to which nothing can connect, with loopback.
pub(in crate::daemon) fn connectable(mut address: SocketAddr) -> SocketAddr {
    if address.ip().is_unspecified() {
        let is_v4 = address.is_ipv4();
        address.set_ip(if is_v4 { Ipv4Addr::LOCALHOST.into() } else { Ipv6Addr::LOCALHOST.into() });
    }
    address
}

fn export_from_node(
    data: &Path,
    address: &HttpEndpoint,
    scratch: &[PathBuf],
) -> Result<File, Failure> {
    if !data.join(data_folder::HTTP_ADDRESS).exists() {
        return Err("the running node is an earlier version; stop it or restart it".into());
    }
    let token = key_file::read_secret(&data.join(data_folder::TOKEN))?;
    download(scratch, address, "/api/v1/backup/records", Some(&token))
        .map_err(|error| format!("the node at {address} did not return them ({error})").into())
}

fn download(
    scratch: &[PathBuf],
    address: &HttpEndpoint,
    path: &str,
    token: Option<&str>,
) -> io::Result<File> {
    spool(scratch, |file| {
        // Turtle takes more room than the signed records.
        let mut response = ask_own(address, path, token, 4 * BYTES_PER_AGENCY_MAX)?;
        io::copy(&mut response, file).map(drop)
    })
}

fn export_from_store(
    program: Option<Program>,
    data: &Path,
    agency: AgencyId,
    hold: dela_store::Hold,
    scratch: &[PathBuf],
) -> Result<File, Failure> {
    if Carry::pending(data)?.is_some() {
        return Err("the node is moving to another federation; start it first".into());
    }

    let copy = folder_for_copy(&data.join(data_folder::STORE), scratch)?;
    let store_copy = copy.path().join(data_folder::STORE);
    let high_water_copy = copy.path().join(data_folder::HIGH_WATER);
    copy_folder(&data.join(data_folder::STORE), &store_copy)?;
    if data.join(data_folder::HIGH_WATER).exists() {
        fs::copy(data.join(data_folder::HIGH_WATER), &high_water_copy)?;
    }
    // The copy is complete, so the node may start again.
    drop(hold);

    let published = SledStore::begin(&high_water_copy, true)?.published;
    // A folder that has never started has no federation, and no records that need one.
    let federation =
        CurrentFederation::of(data)?.map_or(FederationId::open(""), |home| home.federation.id());
    let options = Options { examiner: program, ..Options::default() };
    let reader =
        SledStore::open_with(&store_copy, &high_water_copy, federation, options)?.store.reader();

    if reader.position_of(&agency).unwrap_or(Position::START) < published {
        return Err("the store lacks records that the agency has published; start the node, and \
                    wait until it is ready"
            .into());
    }
    Ok(spool(scratch, |file| {
        own_records::export(&reader, agency, federation, BufWriter::new(file))
    })?)
}

/// Creates a private temporary folder on a disk with room to copy the store and open the copy.
fn folder_for_copy(store: &Path, scratch: &[PathBuf]) -> Result<tempfile::TempDir, Failure> {
    let bytes = folder_bytes(store)?.saturating_add(OPENING_BYTES);
    let mut builder = tempfile::Builder::new();
    // The name is in the registry, so a removal erases the copy that a killed backup leaves.
    builder.prefix("backup-store-");
    builder.permissions(std::os::unix::fs::PermissionsExt::from_mode(0o700));
    let is_full = |folder: &Path| disk::space(folder).is_ok_and(|(free, _)| free < bytes);
    let mut with_room = scratch.iter().filter(|folder| !is_full(folder));
    with_room.find_map(|folder| builder.tempdir_in(folder).ok()).ok_or_else(|| {
        format!(
            "no disk has {bytes} bytes free for a copy of the store; set TMPDIR to one that has"
        )
        .into()
    })
}

/// Copies a folder recursively, without the file that only reserves disk space.
fn copy_folder(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir_all(to)?;
    for path in atomic_file::list_folder(from)? {
        let target = to.join(path.file_name().unwrap_or_default());
        if path.is_dir() {
            copy_folder(&path, &target)?;
        } else if !path.ends_with(data_folder::RESERVE) {
            fs::copy(path, target)?;
        }
    }
    Ok(())
}
