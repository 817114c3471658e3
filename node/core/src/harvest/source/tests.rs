//! Tests of the stored state of sources and its persistence, without harvesting.

use super::*;

fn open(folder: &Path) -> (Sources, Shares) {
    let shares = Shares::default();
    (Sources::open(folder, shares.clone()).unwrap(), shares)
}

fn new(address: &str) -> NewSource {
    NewSource { address: address.to_owned(), ..NewSource::default() }
}

const NOW: Timestamp = Timestamp::from_millis(1_700_000_000_000);

#[test]
fn sources_survive_the_process_and_keep_their_order() {
    let folder = tempfile::tempdir().unwrap();
    let (sources, _) = open(folder.path());
    let addresses = ["https://b.example/dcat", "https://a.example/dcat", "http://c.example/"];
    for address in addresses {
        sources.add(&new(address), NOW).unwrap();
    }
    let listed = sources.list();
    assert_eq!(listed.iter().map(|source| &*source.address).collect::<Vec<_>>(), addresses);
    let (again, _) = open(folder.path());
    assert_eq!(again.list(), listed);
    assert_eq!(listed[0].state, SourceState::New);
    assert_eq!((listed[0].every_minutes, listed[0].grace_hours), (360, 72));
}

#[test]
fn a_source_that_crashes_the_process_is_retried_with_backoff() {
    let folder = tempfile::tempdir().unwrap();
    let id = open(folder.path()).0.add(&new("https://a.example/dcat"), NOW).unwrap().id;
    let mut now = NOW;
    let mut rests = Vec::new();
    for _ in 0..4 {
        // The previous process died during the run.
        let (sources, _) = open(folder.path());
        assert_eq!(sources.list()[0].running_since, None);
        assert_eq!(sources.due(now), std::slice::from_ref(&id));
        let begun = sources.begin(&id, now, &CancellationToken::new()).unwrap();
        assert!(sources.due(now).is_empty(), "it is being asked");
        let again = sources.begin(&id, now, &CancellationToken::new());
        assert!(matches!(again, Err(SourceFault::Busy { .. })));

        // The start is recorded, but no result, as when the process dies.
        sources.record_start(&id, now, 0).unwrap();
        drop(begun);

        let (again, _) = open(folder.path());
        assert!(again.due(now).is_empty(), "it ended the process a moment ago");
        assert_eq!(again.list()[0].state, SourceState::Failing);
        let next = sources.next().unwrap();
        rests.push(next.since(now));
        now = next;
    }

    assert!(rests.windows(2).all(|pair| pair[0] < pair[1]), "{rests:?}");
    assert!(rests[0] < std::time::Duration::from_secs(10 * 60), "{rests:?}");
}

#[test]
fn a_source_is_cancelled_when_it_is_removed() {
    let folder = tempfile::tempdir().unwrap();
    let (sources, shares) = open(folder.path());
    let id = sources.add(&new("https://a.example/dcat"), NOW).unwrap().id;
    let entity = dela_protocol::id::EntityId::from_bytes([7; 16]);
    // A source's share is the set of entries that it owns.
    sources.update(&id, |entry| entry.share.extend([entity])).unwrap();
    assert_eq!(shares.keeper(&entity), Some(id.clone()));

    let begun = sources.begin(&id, NOW, &CancellationToken::new()).unwrap();
    sources.remove(&id).unwrap();
    assert!(begun.stop.is_cancelled());
    assert_eq!(shares.keeper(&entity), None);
    assert!(matches!(sources.update(&id, |_| {}), Err(SourceFault::NotFound(_))));
    let (again, _) = open(folder.path());
    assert!(again.list().is_empty());
}

#[test]
fn ownership_of_entries_survives_a_restart() {
    let folder = tempfile::tempdir().unwrap();
    let (sources, _) = open(folder.path());
    let id = sources.add(&new("https://a.example/dcat"), NOW).unwrap().id;
    let entity = dela_protocol::id::EntityId::from_bytes([7; 16]);
    sources.update(&id, |entry| entry.share.extend([entity])).unwrap();
    let (_, shares) = open(folder.path());
    assert_eq!(shares.keeper(&entity), Some(id));
}

#[test]
fn a_damaged_source_file_is_skipped_but_not_deleted() {
    let folder = tempfile::tempdir().unwrap();
    let (sources, _) = open(folder.path());
    let id = sources.add(&new("https://a.example/dcat"), NOW).unwrap().id;
    let path = folder.path().join(&id);
    let text = std::fs::read_to_string(&path).unwrap();
    for damaged in
        [text.replace("https", "httpz"), text[..text.len() / 2].to_owned(), String::new()]
    {
        std::fs::write(&path, &damaged).unwrap();
        let (again, _) = open(folder.path());
        assert!(again.list().is_empty());
        assert_eq!(std::fs::read_to_string(path.with_extension("damaged")).unwrap(), damaged);
    }
}

#[cfg(unix)]
#[test]
fn only_the_owner_can_read_a_source_file() {
    use std::os::unix::fs::PermissionsExt as _;
    let folder = tempfile::tempdir().unwrap();
    let (sources, _) = open(folder.path());
    let id = sources.add(&new("https://a.example/dcat?key=1"), NOW).unwrap().id;
    let mode = std::fs::metadata(folder.path().join(id)).unwrap().permissions().mode();
    assert_eq!(mode & 0o777, 0o600);
}

#[test]
fn invalid_sources_and_operations_are_rejected() {
    let folder = tempfile::tempdir().unwrap();
    let (sources, _) = open(folder.path());
    for bad in ["", "a.example", "ftp://a.example/", "https://anna:hemlig@a.example/"] {
        assert!(matches!(sources.add(&new(bad), NOW), Err(SourceFault::BadAddress(_))), "{bad}");
    }
    let often = NewSource { every_minutes: Some(1), ..new("https://a.example/") };
    assert!(matches!(sources.add(&often, NOW), Err(SourceFault::OutOfRange { .. })));
    let long = NewSource { grace_hours: Some(100_000), ..new("https://a.example/") };
    assert!(matches!(sources.add(&long, NOW), Err(SourceFault::OutOfRange { .. })));
    sources.add(&new("https://a.example/"), NOW).unwrap();
    assert!(matches!(sources.add(&new("https://a.example/"), NOW), Err(SourceFault::Known(_))));
    assert!(matches!(sources.agree("nothing"), Err(SourceFault::NotFound(_))));
    let id = id_of("https://a.example/");
    assert!(matches!(sources.agree(&id), Err(SourceFault::NothingWaits(_))));
}

#[test]
fn a_restored_source_waits_across_restarts_until_it_is_resumed() {
    let data = tempfile::tempdir().unwrap();
    let reopen = || open(&data.path().join("sources")).0;
    let id = reopen().add(&new("https://a.example/"), NOW).unwrap().id;

    // This marks the data folder as restored from a backup.
    went_back::set(data.path(), None).unwrap();
    let slower = SourceChange { every_minutes: Some(600), ..SourceChange::default() };
    assert!(reopen().change(&id, &slower, NOW).unwrap().paused);
    assert!(reopen().due(NOW).is_empty());
    assert!(reopen().refuse_if_restored(&id).is_err());

    let resume = SourceChange { paused: Some(false), ..SourceChange::default() };
    reopen().change(&id, &resume, NOW).unwrap();
    reopen().refuse_if_restored(&id).unwrap();
    assert_eq!(reopen().due(NOW), [id]);

    // After another restore, all sources are resumed at once.
    went_back::set(data.path(), None).unwrap();
    reopen().stop_waiting().unwrap();
    assert_eq!(reopen().due(NOW).len(), 1);
}

#[test]
fn a_paused_source_is_not_due() {
    let folder = tempfile::tempdir().unwrap();
    let (sources, _) = open(folder.path());
    let id = sources.add(&new("https://a.example/"), NOW).unwrap().id;
    let pause = SourceChange { paused: Some(true), ..SourceChange::default() };
    let source = sources.change(&id, &pause, NOW).unwrap();
    assert_eq!((source.state, source.next_run_at), (SourceState::Paused, None));
    assert!(sources.due(NOW).is_empty());
    assert_eq!(sources.next(), None);
}
