//! Tests of the stored state of sources and its persistence, without harvesting.

use super::*;

fn open_sources(folder: &Path) -> Sources {
    open_with_shares(folder).0
}

/// Opens the sources, and the index of the entries that each of them owns.
fn open_with_shares(folder: &Path) -> (Sources, Shares) {
    let shares = Shares::default();
    (Sources::open(folder, shares.clone()).unwrap(), shares)
}

/// Adds a source, and returns its id.
fn add_source(sources: &Sources, address: &str) -> String {
    sources.add(&source_at(address), NOW).unwrap().id
}

fn source_at(address: &str) -> NewSource {
    NewSource { address: address.to_owned(), ..NewSource::default() }
}

const NOW: Timestamp = Timestamp::from_millis(1_700_000_000_000);

#[test]
fn sources_keep_their_order_across_a_restart() {
    let folder = tempfile::tempdir().unwrap();
    let sources = open_sources(folder.path());
    let addresses = ["https://b.example/dcat", "https://a.example/dcat", "http://c.example/"];
    for address in addresses {
        add_source(&sources, address);
    }

    let listed = sources.list();
    let listed_addresses: Vec<_> = listed.iter().map(|source| &source.address).collect();
    assert_eq!(listed_addresses, addresses);

    let restarted = open_sources(folder.path());
    assert_eq!(restarted.list(), listed);
}

#[test]
fn a_new_source_has_the_default_schedule() {
    let folder = tempfile::tempdir().unwrap();
    let sources = open_sources(folder.path());

    add_source(&sources, "https://b.example/dcat");

    let source = &sources.list()[0];
    assert_eq!(source.state, SourceState::New);
    assert_eq!(source.every_minutes, 360);
    assert_eq!(source.grace_hours, 72);
}

#[test]
fn a_running_source_cannot_be_started_again() {
    let folder = tempfile::tempdir().unwrap();
    let sources = open_sources(folder.path());
    let id = add_source(&sources, "https://a.example/dcat");

    let _run = sources.begin(&id, NOW, &CancellationToken::new()).unwrap();
    assert!(sources.due(NOW).is_empty());

    let second_run = sources.begin(&id, NOW, &CancellationToken::new());
    assert!(matches!(second_run, Err(SourceFault::Busy { .. })));
}

/// Records the start of a run but no result, as when the process dies.
fn crash_during_run(sources: &Sources, id: &str, now: Timestamp) {
    let _run = sources.begin(id, now, &CancellationToken::new()).unwrap();
    sources.record_start(id, now, 0).unwrap();
}

#[test]
fn a_source_that_crashes_the_process_is_retried_with_backoff() {
    let folder = tempfile::tempdir().unwrap();
    let id = add_source(&open_sources(folder.path()), "https://a.example/dcat");
    let mut now = NOW;
    let mut waits = Vec::new();

    for _ in 0..4 {
        let sources = open_sources(folder.path());
        assert_eq!(sources.list()[0].running_since, None);
        assert_eq!(sources.due(now), [id.as_str()]);

        crash_during_run(&sources, &id, now);

        let restarted = open_sources(folder.path());
        assert!(restarted.due(now).is_empty());
        assert_eq!(restarted.list()[0].state, SourceState::Failing);

        let retry_at = sources.next().unwrap();
        waits.push(retry_at.since(now));
        now = retry_at;
    }

    assert!(waits[0] < std::time::Duration::from_mins(10), "{waits:?}");
    assert!(waits.is_sorted_by(|earlier, later| earlier < later), "{waits:?}");
}

#[test]
fn removing_a_source_cancels_its_run() {
    let folder = tempfile::tempdir().unwrap();
    let sources = open_sources(folder.path());
    let id = add_source(&sources, "https://a.example/dcat");
    let run = sources.begin(&id, NOW, &CancellationToken::new()).unwrap();

    sources.remove(&id).unwrap();

    assert!(run.stop.is_cancelled());
    let late_update = sources.update(&id, |_| {});
    assert!(matches!(late_update, Err(SourceFault::NotFound(_))));
    assert!(open_sources(folder.path()).list().is_empty());
}

#[test]
fn a_removed_source_no_longer_owns_its_entries() {
    let folder = tempfile::tempdir().unwrap();
    let (sources, shares) = open_with_shares(folder.path());
    let id = add_source(&sources, "https://a.example/dcat");
    let dataset = dela_protocol::id::EntityId::from_bytes([7; 16]);

    sources.update(&id, |source| source.share.extend([dataset])).unwrap();
    assert_eq!(shares.keeper(&dataset), Some(id.clone()));

    sources.remove(&id).unwrap();
    assert_eq!(shares.keeper(&dataset), None);
}

#[test]
fn ownership_of_entries_survives_a_restart() {
    let folder = tempfile::tempdir().unwrap();
    let sources = open_sources(folder.path());
    let id = add_source(&sources, "https://a.example/dcat");
    let dataset = dela_protocol::id::EntityId::from_bytes([7; 16]);
    sources.update(&id, |source| source.share.extend([dataset])).unwrap();

    let (_, shares_after_restart) = open_with_shares(folder.path());

    assert_eq!(shares_after_restart.keeper(&dataset), Some(id));
}

#[test]
fn a_damaged_source_file_is_skipped_but_not_deleted() {
    let folder = tempfile::tempdir().unwrap();
    let id = add_source(&open_sources(folder.path()), "https://a.example/dcat");
    let path = folder.path().join(&id);
    let intact = std::fs::read_to_string(&path).unwrap();
    let altered = intact.replace("https", "httpz");
    let truncated = &intact[..intact.len() / 2];

    for damaged in [&altered, truncated, ""] {
        std::fs::write(&path, damaged).unwrap();

        let restarted = open_sources(folder.path());

        assert!(restarted.list().is_empty());
        assert_eq!(std::fs::read_to_string(path.with_extension("damaged")).unwrap(), damaged);
    }
}

#[cfg(unix)]
#[test]
fn only_the_owner_can_read_a_source_file() {
    use std::os::unix::fs::PermissionsExt as _;
    let folder = tempfile::tempdir().unwrap();

    let id = add_source(&open_sources(folder.path()), "https://a.example/dcat?key=1");

    let mode = std::fs::metadata(folder.path().join(id)).unwrap().permissions().mode();
    assert_eq!(mode & 0o777, 0o600);
}

#[test]
fn a_source_with_an_invalid_url_is_rejected() {
    let folder = tempfile::tempdir().unwrap();
    let sources = open_sources(folder.path());

    for bad in ["", "a.example", "ftp://a.example/", "https://anna:hemlig@a.example/"] {
        let refused = sources.add(&source_at(bad), NOW);
        assert!(matches!(refused, Err(SourceFault::BadAddress(_))), "{bad}");
    }
}

#[test]
fn a_schedule_out_of_range_is_rejected() {
    let folder = tempfile::tempdir().unwrap();
    let sources = open_sources(folder.path());
    let too_often = NewSource { every_minutes: Some(1), ..source_at("https://a.example/") };
    let too_patient = NewSource { grace_hours: Some(100_000), ..source_at("https://a.example/") };

    for source in [too_often, too_patient] {
        let refused = sources.add(&source, NOW);
        assert!(matches!(refused, Err(SourceFault::OutOfRange { .. })));
    }
}

#[test]
fn a_source_cannot_be_added_twice() {
    let folder = tempfile::tempdir().unwrap();
    let sources = open_sources(folder.path());
    add_source(&sources, "https://a.example/");

    let again = sources.add(&source_at("https://a.example/"), NOW);

    assert!(matches!(again, Err(SourceFault::Known(_))));
}

#[test]
fn agreeing_needs_a_source_with_a_waiting_change() {
    let folder = tempfile::tempdir().unwrap();
    let sources = open_sources(folder.path());
    add_source(&sources, "https://a.example/");
    let id = id_of("https://a.example/");

    assert!(matches!(sources.agree("nothing"), Err(SourceFault::NotFound(_))));
    assert!(matches!(sources.agree(&id), Err(SourceFault::NothingWaits(_))));
}

fn mark_as_restored(data: &Path) {
    went_back::set(data, None).unwrap();
}

#[test]
fn a_restored_source_waits_across_restarts_until_it_is_resumed() {
    let data = tempfile::tempdir().unwrap();
    let restart = || open_sources(&data.path().join("sources"));
    let id = add_source(&restart(), "https://a.example/");

    mark_as_restored(data.path());
    let unrelated_change = SourceChange { every_minutes: Some(600), ..SourceChange::default() };
    let changed = restart().change(&id, &unrelated_change, NOW).unwrap();
    assert!(changed.paused);
    assert!(restart().due(NOW).is_empty());
    assert!(restart().refuse_if_restored(&id).is_err());

    let resume = SourceChange { paused: Some(false), ..SourceChange::default() };
    restart().change(&id, &resume, NOW).unwrap();
    assert!(restart().refuse_if_restored(&id).is_ok());
    assert_eq!(restart().due(NOW), [id]);

    // After another restore, all sources are resumed at once.
    mark_as_restored(data.path());
    restart().stop_waiting().unwrap();
    assert_eq!(restart().due(NOW).len(), 1);
}

#[test]
fn a_paused_source_is_not_due() {
    let folder = tempfile::tempdir().unwrap();
    let sources = open_sources(folder.path());
    let id = add_source(&sources, "https://a.example/");

    let pause = SourceChange { paused: Some(true), ..SourceChange::default() };
    let source = sources.change(&id, &pause, NOW).unwrap();

    assert_eq!(source.state, SourceState::Paused);
    assert_eq!(source.next_run_at, None);
    assert!(sources.due(NOW).is_empty());
    assert_eq!(sources.next(), None);
}
