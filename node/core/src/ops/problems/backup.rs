//! Problems with the latest backup, and with each destination.

use core::time::Duration;
use std::path::Path;

use dela_os::clock::SteadyClock;
use dela_protocol::agency::Agency;
use dela_protocol::time::Timestamp;

use super::{Problem, day, quoted};
use crate::identity;
use crate::membership::CurrentFederation;
use crate::ops::backup::{self, BackupReceipt, Destination};
use crate::ops::health::Localiser;

pub(crate) const KIND: &str = "backup";

/// The age at which a backup lacks too many changes to sources, files and settings.
const AGE_MAX: Duration = Duration::from_secs(30 * 24 * 60 * 60);

/// The time that a new agency has to set up its backups.
const FIRST_BACKUP_WITHIN: Duration = Duration::from_secs(7 * 24 * 60 * 60);

/// Returns the usual remedy.
pub(crate) fn remedy(say: Localiser) -> String {
    say.of(
        "Kör `delad backup MAPP` varje natt, och spara kopiorna på en annan maskin. I paketet gör \
         dela-backup.timer det.",
        "Run `delad backup FOLDER` every night, and keep the backups on another machine. In the \
         package, dela-backup.timer does that.",
    )
}

/// Returns the message for a data folder without a backup.
pub(crate) fn never(say: Localiser) -> String {
    say.of("Datamappen har aldrig säkerhetskopierats.", "The data folder has never been backed up.")
}

/// Returns a sentence for each destination with a schedule, if there are several.
pub(crate) fn ages(folder: &Path, now: Timestamp, say: Localiser) -> String {
    let describe = |destination: &Destination| {
        destination.overdue_at()?;
        let ago = say.ago(now.since(destination.made_at()?));
        let path = quoted(&destination.path);
        Some(say.of(format!(" {path}: för {ago} sedan."), format!(" {path}: {ago} ago.")))
    };
    let ages: Vec<String> = Destination::all(folder, now).iter().filter_map(describe).collect();
    if ages.len() > 1 { ages.concat() } else { String::new() }
}

/// Returns the reasons why the latest backup is useless or out of date. `known` has the key
/// statements in the store, which may be newer than those in the data folder.
pub(crate) fn find(
    folder: &Path,
    known: Option<&Agency>,
    now: Timestamp,
    say: Localiser,
) -> Vec<Problem> {
    let local = identity::stated(folder).ok();
    let agency = local.iter().chain(known).max_by(|agency, other| agency.preferred(other));
    let mut problems = destination_problems(folder, now, say);

    let Some(made_at) = backup::made_at(folder) else {
        problems.extend(agency.and_then(|agency| never_backed_up_problem(agency, now, say)));
        return problems;
    };

    let receipt = BackupReceipt::read(folder).filter(|receipt| receipt.made_at == made_at);
    problems
        .extend(agency.and_then(|agency| old_keys_problem(agency, made_at, receipt.as_ref(), say)));
    let interval = receipt.as_ref().and_then(BackupReceipt::interval);
    let age_max = interval.map_or(AGE_MAX, |interval| backup::grace(interval).min(AGE_MAX));
    problems.extend(receipt.as_ref().and_then(|receipt| newer_backups_problem(receipt, say)));
    problems.extend(receipt.and_then(|receipt| other_federation_problem(folder, &receipt, say)));

    problems.extend(age_problem(folder, made_at, age_max, now, say));
    problems
}

fn never_backed_up_problem(agency: &Agency, now: Timestamp, say: Localiser) -> Option<Problem> {
    let (first_statement, ..) = agency.history().next()?;
    let due = first_statement.issued_at.after(FIRST_BACKUP_WITHIN);
    (now > due).then(|| Problem::new(KIND, "missing", never(say), remedy(say)).since(due))
}

/// Returns a problem if the latest backup is too old, or its age is unknown.
fn age_problem(
    folder: &Path,
    made_at: Timestamp,
    age_max: Duration,
    now: Timestamp,
    say: Localiser,
) -> Option<Problem> {
    // A future date is recorded, so that the problem remains after the clock has passed that date.
    let is_marked = backup::is_misdated(folder, made_at);
    if is_marked || SteadyClock::of(folder).bounds(now).is_future(made_at) {
        let marked = if is_marked { Ok(()) } else { backup::mark_misdated(folder, made_at) };
        let cause = say.of(
            format!(
                "Den senaste säkerhetskopian daterades i framtiden ({}), så det är okänt hur \
                 gammal den är. Klockan gick fel när den gjordes, eller går fel nu.",
                day(made_at)
            ),
            format!(
                "The latest backup was dated in the future ({}), so its age is unknown. The clock \
                 was wrong when it was made, or is wrong now.",
                day(made_at)
            ),
        );
        let detail = marked.err().map(|error| format!("cannot record the wrong date: {error}"));
        Some(Problem::new(KIND, "future", cause, remedy(say)).with_detail(detail))
    } else if now.since(made_at) > age_max {
        let ago = say.ago(now.since(made_at));
        let cause = say.of(
            format!("Den senaste säkerhetskopian gjordes för {ago} sedan."),
            format!("The latest backup was made {ago} ago."),
        );
        let stale_since = made_at.after(age_max);
        Some(Problem::new(KIND, "stale", cause, remedy(say)).since(stale_since))
    } else {
        None
    }
}

/// Returns the problems of the places to which backups are written.
fn destination_problems(folder: &Path, now: Timestamp, say: Localiser) -> Vec<Problem> {
    let destinations = Destination::all(folder, now);
    let latest = destinations.iter().filter_map(Destination::made_at).max();
    let mut found = Vec::new();

    for destination in &destinations {
        if let Some((at, error)) = &destination.failure {
            // Programs know the id that a node with one destination has always given.
            let subject = match destinations.len() {
                1 => "failed".to_owned(),
                _ => format!("failed {}", destination.key()),
            };
            let problem = if destination.has_damage { damage_problem } else { failure_problem };
            found.push(problem(&subject, &destination.path, *at, say).with_detail(error.clone()));
        } else if destination.made_at() != latest {
            // The age of the latest backup has a problem of its own.
            found.extend(overdue_problem(destination, now, say));
        }
    }

    if let Some((at, error)) = backup::last_failure(folder)
        && found.is_empty()
    {
        found.push(failure_problem("failed", "…", at, say).with_detail(error));
    }
    found
}

fn failure_problem(subject: &str, path: &str, at: Timestamp, say: Localiser) -> Problem {
    let path = quoted(path);
    let cause = say.of(
        format!(
            "Det senaste försöket att säkerhetskopiera till {path} misslyckades ({}).",
            day(at)
        ),
        format!("The latest attempt to make a backup to {path} failed ({}).", day(at)),
    );
    Problem::new(KIND, subject, cause, destination_remedy(say)).since(at)
}

fn damage_problem(subject: &str, path: &str, at: Timestamp, say: Localiser) -> Problem {
    let path = quoted(path);
    let cause = say.of(
        format!("En säkerhetskopia i {path} är skadad."),
        format!("A backup in {path} is damaged."),
    );
    let remedy = say.of(
        "Be IT att kontrollera disken, radera den skadade kopian och göra en ny. `delad backup \
         --verify PLATS` visar vilken det är.",
        "Ask the operator to check the disk, delete the damaged backup and make a new one. `delad \
         backup --verify DESTINATION` names it.",
    );
    Problem::new(KIND, subject, cause, remedy).since(at)
}

fn overdue_problem(destination: &Destination, now: Timestamp, say: Localiser) -> Option<Problem> {
    let overdue_at = destination.overdue_at().filter(|at| *at < now)?;
    let ago = say.ago(now.since(destination.made_at()?));
    let path = quoted(&destination.path);
    let cause = say.of(
        format!("Den senaste säkerhetskopian till {path} gjordes för {ago} sedan."),
        format!("The latest backup to {path} was made {ago} ago."),
    );
    let subject = format!("stale {}", destination.key());
    Some(Problem::new(KIND, &subject, cause, destination_remedy(say)).since(overdue_at))
}

fn destination_remedy(say: Localiser) -> String {
    say.of(
        "Rätta felet och säkerhetskopiera dit igen. Om platsen inte används längre: kör `delad \
         backup --forget PLATS`.",
        "Fix the error, and make a backup there again. If the destination is no longer used, run \
         `delad backup --forget DESTINATION`.",
    )
}

/// Returns a problem if some backups are newer than the state that the node has gone back to.
fn newer_backups_problem(receipt: &BackupReceipt, say: Localiser) -> Option<Problem> {
    let paths: Vec<&str> = receipt.ahead().map(|backup| backup.path.as_str()).collect();
    if paths.is_empty() {
        return None;
    }

    let count = paths.len();
    let cause = say.of(
        format!(
            "Webbplatsen har gått tillbaka i tiden. Nyare säkerhetskopior ({count}) kan ha sådant \
             som den saknar, så de raderas aldrig automatiskt."
        ),
        format!(
            "The node has gone back in time. Newer backups ({count}) may have something that it \
             lacks, so they are never deleted automatically."
        ),
    );
    let remedy = say.of(
        "Flytta bort dem från mappen, och spara dem så länge de kan behövas. Om ingen har \
         kontrollerat webbplatsen sedan den gick tillbaka: stoppa den och kör `delad went-back`.",
        "Move them out of the folder, and keep them as long as they may be needed. If nobody has \
         checked the node since it went back, stop it and run `delad went-back`.",
    );
    Some(Problem::new(KIND, "ahead", cause, remedy).with_detail(paths.join(", ")))
}

fn old_keys_problem(
    agency: &Agency,
    made_at: Timestamp,
    receipt: Option<&BackupReceipt>,
    say: Localiser,
) -> Option<Problem> {
    let keys = agency.current();
    let has_old_key = match receipt {
        Some(receipt) => receipt.key != keys.key.to_string(),
        // Earlier releases recorded only the time of a backup.
        None => agency.key_index() > 0 && made_at < keys.issued_at,
    };
    if !has_old_key {
        return None;
    }

    let cause = say.of(
        "Den senaste säkerhetskopian gjordes före nyckelbytet. En webbplats som återställs från \
         den kan inte publicera.",
        "The latest backup was made before the key was replaced. A node that is restored from it \
         cannot publish.",
    );
    let remedy = say.of(
        "Kör `delad backup FIL` nu, på webbplatsen som har den nya nyckeln. Förstör sedan äldre kopior.",
        "Run `delad backup FILE` now, on the node that has the new key. Then destroy older backups.",
    );
    Some(Problem::new(KIND, "old-keys", cause, remedy).urgent().since(keys.issued_at.max(made_at)))
}

fn other_federation_problem(
    folder: &Path,
    receipt: &BackupReceipt,
    say: Localiser,
) -> Option<Problem> {
    let current = CurrentFederation::of(folder).ok()??.federation.id();
    let cause = say.of(
        "Den senaste säkerhetskopian gjordes innan webbplatsen bytte nätverk.",
        "The latest backup was made before the node moved to another federation.",
    );
    (receipt.federation? != current).then(|| Problem::new(KIND, "moved", cause, remedy(say)))
}

#[cfg(test)]
mod tests {
    use dela_catalogue::language::Language;
    use dela_os::clock::now;

    use super::*;

    const ENGLISH: Localiser = Localiser(Language::English);

    fn record_success(data: &Path, destination: &str, at: Timestamp, every_hours: Option<u32>) {
        let destination = Destination::open(data, Path::new(destination));
        destination.save_success(data, at, every_hours, true).unwrap();
    }

    fn causes_at(data: &Path, now: Timestamp) -> Vec<String> {
        let found = destination_problems(data, now, ENGLISH);
        found.iter().map(|problem| problem.view().cause.clone()).collect()
    }

    #[test]
    fn a_daily_backup_is_missed_within_two_days() {
        let data = tempfile::tempdir().unwrap();
        let made_at = now();
        let agency = identity::Identity::open(data.path(), false, None, made_at).unwrap().agency;
        let receipt = BackupReceipt::new(data.path(), &agency, made_at).every(Some(24));
        receipt.save(data.path()).unwrap();

        let problems_after_hours =
            |hours| find(data.path(), None, made_at.after(Duration::from_hours(hours)), ENGLISH);

        assert_eq!(problems_after_hours(30).len(), 0);
        assert_eq!(problems_after_hours(47).len(), 1);
    }

    #[test]
    fn a_good_destination_hides_neither_a_failing_nor_a_silent_one() {
        let folder = tempfile::tempdir().unwrap();
        let data = folder.path();
        let destination = |path: &str| Destination::open(data, Path::new(path));
        let (daily, unscheduled) = (Some(24), None);
        let first_night = now();
        let third_night = first_night.after(Duration::from_hours(48));
        for path in ["/local", "/share/", "/tape"] {
            record_success(data, path, first_night, daily);
        }

        destination("/share").save_failure(data, third_night, "not mounted").unwrap();
        record_success(data, "/local", third_night, daily);
        let [failing, silent] = causes_at(data, third_night).try_into().unwrap();
        assert!(failing.contains("backup to /share failed"), "{failing}");
        assert!(silent.starts_with("The latest backup to /tape was made"), "{silent}");

        record_success(data, "/share", third_night, unscheduled);
        destination("/tape").forget(data).unwrap();
        assert!(causes_at(data, third_night).is_empty());
    }

    #[test]
    fn a_misdated_backup_does_not_look_new_when_its_date_comes() {
        let data = tempfile::tempdir().unwrap();
        let made_at = now().after(AGE_MAX * 3);
        std::fs::write(data.path().join("backed-up"), made_at.to_string()).unwrap();

        for time in [now(), made_at] {
            let found = find(data.path(), None, time, ENGLISH);
            assert_eq!(found[0].view().id, "backup-future");
        }
    }
}
