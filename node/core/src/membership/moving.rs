//! Switching a node from one federation to another.
//!
//! All state that belongs to a federation by the registry of the data folder, such as the store
//! and the high-water mark, is moved to `elsewhere/<id>`, and restored if the node returns.
//! An agency that lost its high-water mark for a federation would sign two
//! records for the same position there. Keys, sources and settings stay in place. The agency's own
//! records are signed again in the new federation, where the old signatures are not valid.
//!
//! Replicas are deleted, because the node would no longer learn that a publisher has removed one.
//! Pins and exclusions stay. The agency's offer is not carried over: the node signs one that suits
//! the new federation.
//!
//! Invariant: every step can be interrupted and resumes at the next start, and nothing of the
//! agency's own is deleted.
//! The file `moving` names the destination until the switch is complete. The file `carry` names the
//! previous federation until the agency's records have been republished, and stores the position
//! that the agency's catalogue had in the new federation on arrival. Records after that position,
//! whether published here or recovered from peers, are left unchanged.

use std::path::{Path, PathBuf};
use std::{fs, io};

use dela_os::data_folder;
use dela_os::data_folder::{ELSEWHERE, HIGH_WATER, went_back};
use dela_os::transfer::transfer;
use dela_protocol::agency::profile_iri;
use dela_protocol::file_replicas::Offer;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::record::{Position, Record, RecordKind, Statement};
use dela_protocol::store::Store as _;
use dela_store::{Options, Reader, SledStore, StoreError};

use super::{CurrentFederation, Membership, MembershipError, file_error};

pub(crate) mod former;

const MOVING: &str = "moving";
const CARRY: &str = "carry";

/// The file that marks a move without all the agency's records, until a person deletes it.
pub(crate) const INCOMPLETE: &str = "carry-incomplete";

/// Returns the names that belong to a federation rather than to the agency.
fn federation_parts() -> impl Iterator<Item = String> {
    let names = data_folder::REGISTRY.iter().filter(|entry| entry.moves);
    let names = names.map(|entry| entry.pattern.trim_end_matches("/*"));
    // A marker of release 0.4.0 goes first, so that its file is never in place without it.
    names.flat_map(|name| [format!("{name}{}", went_back::OLD_MARKER), name.to_owned()])
}

/// The most bootstrap peers that a data folder keeps, newest first.
const PEERS_KEPT_MAX: usize = 8;

/// Schedules a move for the node's next start. A data folder without a federation joins
/// immediately.
///
/// # Errors
///
/// Fails if the folder is already there, if the `federation` setting prevents the move, or if an
/// earlier move is incomplete.
pub fn ask(
    folder: &Path,
    setting: Option<&str>,
    to: &CurrentFederation,
) -> Result<(), MembershipError> {
    demand_unset(setting, Some(&to.federation))?;
    match CurrentFederation::of(folder)? {
        None => to.note(folder),
        Some(home) if home.federation == to.federation => {
            // The folder is already there, but new bootstrap peers may help it find other nodes.
            if to.peers.iter().all(|peer| home.peers.contains(peer)) {
                return Err(MembershipError::There(home.federation));
            }
            let mut peers = to.peers.clone();
            peers.extend(home.peers.into_iter().filter(|peer| !to.peers.contains(peer)));
            peers.truncate(PEERS_KEPT_MAX);
            CurrentFederation { federation: home.federation, peers }.write(&folder.join(MOVING))
        }
        Some(_) => {
            if let Some(pending) = Carry::pending(folder)?
                && pending.from != to.federation
            {
                return Err(MembershipError::Carrying(pending.from));
            }
            to.write(&folder.join(MOVING))
        }
    }
}

/// Fails if the `federation` setting would prevent the node from starting in `to`.
pub fn demand_unset(setting: Option<&str>, to: Option<&Membership>) -> Result<(), MembershipError> {
    match setting {
        Some(setting) if to != Some(&Membership::parse(setting)) => {
            Err(MembershipError::Set(setting.to_owned()))
        }
        Some(_) | None => Ok(()),
    }
}

/// Stores a new federation's founding acts where the node will find them after its move, and
/// returns that federation.
pub fn prepare(
    folder: &Path,
    federation: Membership,
    acts: &[Vec<u8>],
) -> Result<CurrentFederation, MembershipError> {
    let destination_folder = if CurrentFederation::of(folder)?.is_some() {
        let destination_folder = archive_folder(folder, &federation);
        fs::create_dir_all(&destination_folder).map_err(file_error(&destination_folder))?;
        destination_folder
    } else {
        folder.to_owned()
    };
    SledStore::begin_acts(&destination_folder.join(HIGH_WATER), acts)?;
    Ok(CurrentFederation::new(federation))
}

/// Returns the destination of the scheduled move, if there is one.
pub(super) fn destination(folder: &Path) -> Result<Option<CurrentFederation>, MembershipError> {
    CurrentFederation::read(&folder.join(MOVING))
}

/// Carries out a scheduled move, if there is one. The store must not be open.
pub fn carry_out(folder: &Path) -> Result<(), MembershipError> {
    let marker_file = folder.join(MOVING);
    let Some(to) = CurrentFederation::read(&marker_file)? else { return Ok(()) };
    let _store_lock = dela_store::hold(&folder.join(data_folder::STORE))?;
    if let Some(from) = CurrentFederation::of(folder)?
        && from.federation != to.federation
    {
        archive_federation(folder, &from)?;
    }
    to.note(folder)?;
    restore_federation(folder, &to.federation)?;

    // A new mark records that nothing was published. Peers must confirm that before anything is
    // signed.
    SledStore::begin(&folder.join(HIGH_WATER), false)?;
    if let Some(carry_from_here) =
        Carry::pending(folder)?.filter(|carry| carry.from == to.federation)
    {
        carry_from_here.done();
    }
    fs::remove_file(&marker_file).map_err(file_error(&marker_file))
}

/// Moves the state of the federation that the node leaves to its archive, and deletes the replicas.
fn archive_federation(folder: &Path, from: &CurrentFederation) -> Result<(), MembershipError> {
    // If an earlier move is still pending, its source remains the one to carry records from.
    if Carry::pending(folder)?.is_none() {
        CurrentFederation::new(from.federation.clone()).write(&folder.join(CARRY))?;
    }

    let archive = archive_folder(folder, &from.federation);
    move_parts(folder, &archive)?;
    former::record(&archive, from).map_err(file_error(&archive))?;

    let replicas = folder.join(data_folder::REPLICAS);
    if replicas.is_dir() {
        delete_replicas(&replicas).map_err(file_error(&replicas))?;
    }
    Ok(())
}

/// Moves a federation's state back from its archive, if the node has been there before.
fn restore_federation(folder: &Path, federation: &Membership) -> Result<(), MembershipError> {
    let archive = archive_folder(folder, federation);
    move_parts(&archive, folder)?;
    drop(fs::remove_file(archive.join(former::FILE_NAME)));
    // This fails, as intended, if other files are left in it.
    drop(fs::remove_dir(archive));
    Ok(())
}

/// Deletes the content of a folder. The folder stays, because it may be a mount point or a link.
fn delete_replicas(folder: &Path) -> io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        if entry.file_type()?.is_file() {
            fs::remove_file(entry.path())?;
        } else if entry.file_name() == data_folder::PARTIAL_REPLICAS {
            fs::remove_dir_all(entry.path())?;
        }
    }
    Ok(())
}

/// Moves all parts of a federation from one folder to another.
fn move_parts(from: &Path, to: &Path) -> Result<(), MembershipError> {
    if !from.is_dir() {
        return Ok(());
    }
    fs::create_dir_all(to).map_err(file_error(to))?;
    for part in federation_parts() {
        let here = from.join(&part);
        transfer(&here, &to.join(&part)).map_err(file_error(&here))?;
    }
    Ok(())
}

/// The agency's records that remain to be republished from a former federation.
#[derive(Debug)]
pub struct Carry {
    mark: PathBuf,
    store: PathBuf,
    from: Membership,
    /// The position of the agency's catalogue in this federation on arrival, once it is recorded.
    since: Option<Position>,
}

impl Carry {
    /// Returns a data folder's pending carry-over, if it has one.
    pub fn pending(folder: &Path) -> Result<Option<Self>, MembershipError> {
        let mark = folder.join(CARRY);
        Ok(CurrentFederation::read(&mark)?.map(|home| Self {
            mark,
            store: archive_folder(folder, &home.federation),
            since: home.peers.first().and_then(|line| parse_position(line)),
            from: home.federation,
        }))
    }

    /// Records the position of the agency's catalogue in this federation, unless that is already
    /// done.
    pub fn arrive(&mut self, here: &Reader, agency: AgencyId) -> Result<(), MembershipError> {
        if self.since.is_some() {
            return Ok(());
        }
        let since = here.position_of(&agency).unwrap_or(Position::START);
        // The file has the format of a federation, with the position in place of its peers.
        let line = format!("{} {}", since.epoch, since.seq);
        CurrentFederation { federation: self.from.clone(), peers: vec![line] }.write(&self.mark)?;
        self.since = Some(since);
        Ok(())
    }

    /// Returns the former federation.
    pub fn from(&self) -> &Membership {
        &self.from
    }

    /// Returns the statements that make the agency's catalogue here match the former one: its live
    /// records, and withdrawals of records that were here on arrival and are withdrawn there. The
    /// profile is published separately.
    pub fn statements(
        &self,
        agency: AgencyId,
        here: &Reader,
    ) -> Result<Vec<Statement>, StoreError> {
        let high_water = self.store.join(HIGH_WATER);
        let folder = self.store.join(data_folder::STORE);
        let options = Options::default();
        let opened = SledStore::open_with(&folder, &high_water, self.from.id(), options)?;
        let former = opened.store.reader();
        let published = opened.store.high_water()?.published;
        let stored = former.position_of(&agency).unwrap_or(Position::START);
        if opened.set_aside.is_some() || stored < published {
            self.mark_incomplete()?;
        }

        // Records that were signed here after the arrival are left as they are.
        let arrival = self.since.unwrap_or(Position::START);
        let profile = profile_iri(&agency);
        let carried = |record: &Record| {
            carried_statement(record).filter(|statement| statement.iri != profile)
        };

        let mut statements = Vec::new();
        for record in former.records(&agency) {
            let Some(statement) = carried(&record?) else { continue };
            let newest_here = here.newest(&EntityId::of(&agency, &statement.iri))?;
            if newest_here.is_none_or(|newest| newest.position() <= arrival) {
                statements.push(statement);
            }
        }

        for record in here.records(&agency) {
            let record = record?;
            let Some(statement) = carried(&record) else { continue };
            let newest_there = former.newest(&EntityId::of(&agency, &statement.iri))?;
            // Absence there proves nothing, because the record may never have been carried there.
            let is_withdrawn_there = newest_there.is_some_and(|newest| !is_live(&newest));
            if record.position() <= arrival && is_withdrawn_there {
                statements.push(Statement::withdraw(&statement.iri, ""));
            }
        }
        Ok(statements)
    }

    /// Records that the former store lacks some of the agency's records.
    fn mark_incomplete(&self) -> Result<(), StoreError> {
        let marker = self.mark.with_file_name(INCOMPLETE);
        dela_os::atomic_file::replace(&marker, &[]).map_err(|error| StoreError::io(&marker, error))
    }

    /// Records that the carry-over is complete.
    pub fn done(self) {
        if let Err(error) = fs::remove_file(&self.mark) {
            // The next start then compares again, and finds the records here.
            tracing::warn!(path = %self.mark.display(), %error, "could not remove the file");
        }
    }
}

fn is_live(record: &Record) -> bool {
    record.kind() != RecordKind::Withdrawal
}

/// Returns the statement of a live record, if this version knows its kind and carries it over.
fn carried_statement(record: &Record) -> Option<Statement> {
    if !is_live(record) || record.kind() == Offer::KIND {
        return None;
    }
    let iri = record.iri().ok().flatten()?;
    Some(Statement { iri, kind: record.kind(), body: record.body().to_vec() })
}

fn parse_position(line: &str) -> Option<Position> {
    let (epoch, seq) = line.split_once(' ')?;
    Some(Position { epoch: epoch.parse().ok()?, seq: seq.parse().ok()? })
}

fn archive_folder(folder: &Path, federation: &Membership) -> PathBuf {
    folder.join(ELSEWHERE).join(federation.id().to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn federation(name: &str) -> CurrentFederation {
        CurrentFederation::new(Membership::Open(name.to_owned()))
    }

    /// Returns a data folder in an open federation, whose store holds that federation's name.
    fn folder_in_federation(name: &str) -> tempfile::TempDir {
        let folder = tempfile::tempdir().unwrap();
        federation(name).note(folder.path()).unwrap();
        write_store(folder.path(), name);
        SledStore::begin(&folder.path().join(HIGH_WATER), true).unwrap();
        folder
    }

    fn write_store(data: &Path, content: &str) {
        fs::create_dir_all(data.join(data_folder::STORE)).unwrap();
        fs::write(data.join("store/db"), content).unwrap();
    }

    fn read_store(data: &Path) -> String {
        fs::read_to_string(data.join("store/db")).unwrap_or_default()
    }

    /// Schedules a move for a node that has no `federation` setting.
    fn schedule_move(data: &Path, to: &CurrentFederation) -> Result<(), MembershipError> {
        ask(data, None, to)
    }

    fn move_to(data: &Path, to: &CurrentFederation) {
        schedule_move(data, to).unwrap();
        carry_out(data).unwrap();
    }

    #[test]
    fn a_move_deletes_the_replicas_and_keeps_the_rules() {
        let folder = folder_in_federation("ett");
        let data = folder.path();
        let replicas = data.join(data_folder::REPLICAS);
        fs::create_dir_all(replicas.join(data_folder::PARTIAL_REPLICAS)).unwrap();
        for name in ["replicas/file", data_folder::REPLICA_RULES, data_folder::REMOVALS] {
            fs::write(data.join(name), "").unwrap();
        }

        move_to(data, &federation("annat"));

        assert_eq!(fs::read_dir(replicas).unwrap().count(), 0);
        assert!(data.join(data_folder::REPLICA_RULES).exists());
        let archive = archive_folder(data, &federation("ett").federation);
        assert!(archive.join(data_folder::REMOVALS).exists());
    }

    #[test]
    fn a_scheduled_move_waits_for_the_next_start() {
        let folder = folder_in_federation("ett");
        schedule_move(folder.path(), &federation("två")).unwrap();
        assert_eq!(CurrentFederation::of(folder.path()).unwrap(), Some(federation("ett")));
    }

    #[test]
    fn a_folder_that_moves_starts_afresh() {
        let folder = folder_in_federation("ett");
        let data = folder.path();
        let old_high_water_mark = fs::read(data.join(HIGH_WATER)).unwrap();

        move_to(data, &federation("två"));

        assert_eq!(CurrentFederation::of(data).unwrap(), Some(federation("två")));
        assert_eq!(read_store(data), "");
        assert_ne!(fs::read(data.join(HIGH_WATER)).unwrap(), old_high_water_mark);
    }

    #[test]
    fn a_folder_cannot_move_on_before_its_catalogue_is_carried_over() {
        let folder = folder_in_federation("ett");
        move_to(folder.path(), &federation("två"));
        let carry = Carry::pending(folder.path()).unwrap().unwrap();
        assert_eq!(carry.from().to_string(), "ett");

        let error = schedule_move(folder.path(), &federation("fyra")).unwrap_err().to_string();

        assert!(error.contains("ett"), "{error}");
    }

    #[test]
    fn a_folder_that_moves_back_finds_its_data_again() {
        let folder = folder_in_federation("ett");
        let data = folder.path();
        let high_water_mark = fs::read(data.join(HIGH_WATER)).unwrap();
        write_store(data, "ett");
        move_to(data, &federation("två"));
        write_store(data, "två");

        move_to(data, &federation("ett"));
        carry_out(data).expect("there is nothing more to do");

        assert_eq!(read_store(data), "ett");
        assert_eq!(fs::read(data.join(HIGH_WATER)).unwrap(), high_water_mark);
        assert!(!archive_folder(data, &federation("ett").federation).exists());
        assert!(Carry::pending(data).unwrap().is_none(), "it took nothing there to bring back");
    }

    /// Leaves a folder as a move from `from` does if it stops after archiving so many parts.
    fn interrupt_move(data: &Path, from: &CurrentFederation, archived_parts: usize) {
        from.write(&data.join(CARRY)).unwrap();
        let archive = archive_folder(data, &from.federation);
        fs::create_dir_all(&archive).unwrap();
        for part in federation_parts().take(archived_parts) {
            drop(fs::rename(data.join(&part), archive.join(&part)));
        }
    }

    #[test]
    fn an_interrupted_move_resumes_from_any_step() {
        let (old, new) = (federation("ett"), federation("två"));
        for archived_parts in 0..=federation_parts().count() {
            let folder = folder_in_federation("ett");
            let data = folder.path();
            write_store(data, "old records");
            schedule_move(data, &new).unwrap();

            interrupt_move(data, &old, archived_parts);
            carry_out(data).unwrap();
            let archive = archive_folder(data, &old.federation);
            assert_eq!(read_store(data), "", "{archived_parts}");
            assert_eq!(read_store(&archive), "old records", "{archived_parts}");

            // An interruption in the last step leaves the request for the move behind.
            new.write(&data.join(MOVING)).unwrap();
            carry_out(data).unwrap();
            assert_eq!(CurrentFederation::of(data).unwrap(), Some(new.clone()), "{archived_parts}");
        }
    }

    #[test]
    fn a_move_must_agree_with_the_federation_setting() {
        let folder = folder_in_federation("ett");
        let move_with_setting = |setting| ask(folder.path(), Some(setting), &federation("två"));

        let error = move_with_setting("ett").unwrap_err().to_string();
        assert!(error.contains("`federation` is ett"), "{error}");

        move_with_setting("två").unwrap();
        let error = schedule_move(folder.path(), &federation("ett")).unwrap_err().to_string();
        assert!(error.contains("already"), "the folder has not left yet: {error}");
    }

    #[test]
    fn an_invitation_to_the_current_federation_adds_peers() {
        let folder = folder_in_federation("ett");
        let data = folder.path();
        write_store(data, "records");
        let invitation_from =
            |peer: &str| CurrentFederation { peers: vec![peer.to_owned()], ..federation("ett") };
        let (first_peer, second_peer) = ("/ip4/192.0.2.7/tcp/4801", "/ip4/192.0.2.8/tcp/4801");

        move_to(data, &invitation_from(first_peer));
        move_to(data, &invitation_from(second_peer));

        let current = CurrentFederation::of(data).unwrap().unwrap();
        assert_eq!(current.peers, [second_peer, first_peer]);
        assert_eq!(read_store(data), "records", "nothing was moved");
        assert!(Carry::pending(data).unwrap().is_none());

        let with_known_peer = schedule_move(data, &invitation_from(first_peer));
        assert!(with_known_peer.is_err());
    }

    #[test]
    fn a_folder_that_is_in_use_is_not_moved() {
        let folder = folder_in_federation("ett");
        schedule_move(folder.path(), &federation("två")).unwrap();
        let _lock = dela_store::hold(&folder.path().join(data_folder::STORE)).unwrap();

        assert!(carry_out(folder.path()).is_err());
        assert_eq!(read_store(folder.path()), "ett");
    }
}
