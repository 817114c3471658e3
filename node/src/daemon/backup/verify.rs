//! `delad backup --verify`: reads a whole backup and checks it, without restoring it.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};

use dela_core::identity;
use dela_core::ops::backup::Destination;
use dela_os::atomic_file::folder_of;
use dela_os::clock::now;
use dela_os::disk;

use super::inspection::{Findings, Inspection, count_entries};
use super::reader::{ReadError, Source};
use super::{BackupError, LABEL, Outcome, file_error, generations};

/// Verifies a backup, or each in a folder of dated ones. Damage is recorded in `data`, if that
/// is the data folder whose backups go there.
pub(crate) fn verify(path: &Path, data: Option<&Path>) -> Result<Outcome, BackupError> {
    let mut outcome = Outcome::default();
    for backup in backups_at(path, data)? {
        let mut inspection = Inspection::default();
        let integrity = Source::open(&backup)?.read(&mut inspection);
        let damage = match integrity.and_then(|integrity| inspection.finish(integrity)) {
            Ok(findings) if findings.damage.is_empty() => {
                outcome.text += &summary(&backup, &findings);
                continue;
            }
            Ok(findings) => findings.damage,
            Err(ReadError::Invalid(why)) => vec![why],
            Err(ReadError::Sink(error)) => return Err(error),
        };

        for sentence in &damage {
            let _ = writeln!(outcome.text, "damaged: {sentence}");
        }
        let failure = format!("{} failed its verification: {}", backup.display(), damage[0]);
        if let Some(data) = data {
            record_failure(data, &backup, &failure).map_err(file_error(data))?;
        }
        outcome.failure = Some(failure);
    }
    Ok(outcome)
}

/// Returns the backups that a path stands for. In a folder of dated backups, those are the ones of the
/// node's agency, or else all.
fn backups_at(path: &Path, data: Option<&Path>) -> Result<Vec<PathBuf>, BackupError> {
    if !path.is_dir() || path.join(LABEL).exists() {
        return Ok(vec![path.to_owned()]);
    }

    let mut dated = generations::by_agency(path).map_err(file_error(path))?;
    if let Some(data) = data
        && let Ok(agency) = identity::stated(data)
        && let Some(backups) = dated.remove(&agency.id().short())
    {
        return Ok(backups);
    }
    if dated.is_empty() {
        return Err(BackupError::NoBackup(path.to_owned()));
    }
    Ok(dated.into_values().flatten().collect())
}

fn summary(backup: &Path, findings: &Findings) -> String {
    let Findings { label, records, has_hashes, .. } = findings;
    let verdict = if *has_hashes { "is intact" } else { "is readable" };
    let mut text = format!(
        "{} {verdict}, and has agency {} as of {}\n",
        backup.display(),
        label.agency,
        label.made_at
    );
    text.extend(records.as_ref().map(count_entries));
    if !has_hashes {
        let _ = writeln!(
            text,
            "warning: release {} wrote no checksums, so some changes cannot be detected",
            label.software
        );
    }
    text
}

/// Makes the damage a problem of the backup's destination, until the next backup there.
fn record_failure(data: &Path, backup: &Path, failure: &str) -> std::io::Result<()> {
    let destinations = [backup, folder_of(backup)].map(|path| Destination::open(data, path));
    let Some(destination) = destinations.into_iter().find(Destination::is_known) else {
        return Ok(());
    };
    disk::with_reserve(data, || destination.clone().save_damage(data, now(), failure))
}
