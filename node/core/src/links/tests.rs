//! Tests of the stored link state, without network requests.

use dela_catalogue::fetch::{FetchError, Validators};
use dela_catalogue::links::LeadsTo;

use super::entry::{CheckOutcome, SharedLinkFile};
use super::*;

const NOW: Timestamp = Timestamp::from_millis(1_700_000_000_000);
const HOUR: Duration = Duration::from_secs(60 * 60);

/// Returns a link to a file, as a dataset declares it.
fn wanted(address: &str) -> DeclaredLink {
    DeclaredLink {
        dataset: EntityId::from_bytes([1; 16]),
        title: "Badvatten".to_owned(),
        address: address.to_owned(),
        leads_to: LeadsTo::File,
        file_name: "a.example_a.csv".to_owned(),
        access: 1,
        download: 0,
        held: None,
        is_beside_mark: false,
        listed: None,
        identifiers: Vec::new(),
    }
}

impl Links {
    /// Claims the next link that is due, or returns the time until one is.
    fn due(&self, now: Timestamp) -> Result<LinkEntry, Duration> {
        self.claim_due(now).map(|(entry, _)| entry)
    }
}

/// Opens the state in a folder, with checking enabled and these links.
fn open(folder: &Path, addresses: &[&str]) -> Links {
    let links = Links::open(folder, 1_000).unwrap();
    links.turn(true, NOW).unwrap();
    links.follow(addresses.iter().map(|address| wanted(address)).collect(), NOW).unwrap();
    links
}

/// Records `outcome` as the result of checking the next link that is due.
fn see(links: &Links, outcome: CheckOutcome, now: Timestamp) {
    let id = links.due(now).unwrap().id;
    links.update(&id, |entry| entry.record_check(outcome, now, 0)).unwrap();
}

fn unanswered() -> CheckOutcome {
    CheckOutcome::Failed(FetchError::Status {
        address: String::new(),
        status: 404,
        retry_after: None,
    })
}

/// Returns the outcome of a check that shared a file of 400 bytes.
fn shared(is_new: bool) -> CheckOutcome {
    CheckOutcome::Shared(SharedLinkFile {
        is_new,
        bytes: 400,
        warning: None,
        validators: Validators::default(),
    })
}

#[test]
fn after_a_restore_no_link_is_due_until_checking_is_turned_on() {
    let data = tempfile::tempdir().unwrap();
    let folder = data.path().join("links");
    see(&open(&folder, &["https://a.example/a.csv"]), shared(true), NOW);

    // This marks the data folder as restored from a backup.
    went_back::set(data.path(), None).unwrap();
    let later = NOW.after(48 * HOUR);
    let links = Links::open(&folder, 1_000).unwrap();
    assert!(links.is_on() && links.state().is_restored && links.due(later).is_err());
    assert!(links.fetch_now(|_, _| true).links.is_empty());
    assert!(links.due(later).is_err());

    links.turn(true, later).unwrap();
    let links = Links::open(&folder, 1_000).unwrap();
    assert!(!links.state().is_restored && links.due(later).is_ok());
}

#[test]
fn link_state_survives_a_restart_and_a_damaged_file_is_skipped() {
    let folder = tempfile::tempdir().unwrap();
    let links = open(folder.path(), &["https://a.example/a.csv"]);
    see(&links, shared(true), NOW);
    let again = Links::open(folder.path(), 1_000).unwrap();
    assert_eq!(again.list(), links.list());
    // The quota is 1,000 bytes, and the shared file takes 400.
    assert_eq!((again.is_on(), again.room()), (true, 600));

    let id = wanted("https://a.example/a.csv").id();
    std::fs::write(folder.path().join(id), "dela link 1 00\n{}").unwrap();
    assert!(Links::open(folder.path(), 1_000).unwrap().list().links.is_empty());
}

#[test]
fn a_link_is_gone_after_several_tries_over_days() {
    let folder = tempfile::tempdir().unwrap();
    let links = open(folder.path(), &["https://a.example/a.csv"]);
    see(&links, shared(true), NOW);
    let state = || links.list().links[0].state;

    // A link is gone after three failures in a row that span at least two days.
    let first = NOW.after(30 * HOUR);
    for (hours, expected) in
        [(0, LinkState::Failing), (27, LinkState::Failing), (54, LinkState::Gone)]
    {
        see(&links, unanswered(), first.after(HOUR * hours));
        assert_eq!(state(), expected, "after {hours} hours");
    }
    let link = links.list().links.remove(0);
    assert_eq!((link.failing_since, link.shared_at), (Some(first), Some(NOW)), "its file stays");

    see(&links, CheckOutcome::Unchanged(None), first.after(90 * HOUR));
    assert_eq!(state(), LinkState::Shared);
}

#[test]
fn other_hosts_are_checked_while_one_is_paused() {
    let folder = tempfile::tempdir().unwrap();
    let addresses =
        ["https://a.example/a.csv", "https://a.example/b.csv", "https://b.example/c.csv"];
    let links = open(folder.path(), &addresses);
    let mut asked = Vec::new();
    for _ in 0..2 {
        let entry = links.due(NOW).unwrap();
        links.rest(entry.host(), NOW.after(HOUR));
        see_entry(&links, &entry, NOW);
        asked.push(entry.host().to_owned());
    }
    asked.sort();
    assert_eq!(asked, ["a.example", "b.example"]);

    // The remaining link waits until its host's pause is over.
    assert_eq!(links.due(NOW).unwrap_err(), HOUR);
    assert_eq!(links.due(NOW.after(HOUR)).unwrap().host(), "a.example");
}

fn see_entry(links: &Links, entry: &LinkEntry, now: Timestamp) {
    links
        .update(&entry.id, |entry| entry.record_check(CheckOutcome::Unchanged(None), now, 0))
        .unwrap();
}

#[test]
fn a_link_has_a_file_once_it_has_shared_one_and_then_waits_a_day() {
    let mut entry = LinkEntry::new(String::new(), wanted("https://a.example/a.csv"), NOW);
    assert_eq!(entry.file(), None);
    entry.record_check(shared(true), NOW, 0);
    assert_eq!(entry.file().unwrap().name, entry.wanted.file_name);
    assert!(!entry.may_share(NOW.after(HOUR)) && entry.may_share(NOW.after(HOUR * 24)));
}

#[test]
fn only_known_offices_have_version_2_on_another_host() {
    for (address, expected) in [
        ("https://api.scb.se/OV0104/v1/doris/sv/ssd/BE/Folk", true),
        ("https://api.scb.se/a.csv", false),
        ("https://a.example/Stat/api/v1/sv/db/a.px", false),
        ("https://a.example:8443/api/v1/sv/db/a.px", false),
    ] {
        let entry = LinkEntry::new(String::new(), wanted(address), NOW);
        assert_eq!(entry.has_successor_elsewhere(), expected, "{address}");
    }
}

#[test]
fn a_successor_is_kept_while_the_server_fails_to_give_its_rules() {
    for (reason, kept) in [("HTTP 503, so its rules are unknown", 1), ("it is disallowed", 0)] {
        let folder = tempfile::tempdir().unwrap();
        let links = open(folder.path(), &["https://a.example/api/v1/sv/db/a.px"]);
        let address = "https://a.example/api/v2/tables/a".to_owned();
        let found = super::closed::Successor { address, is_verified: true };
        let id = links.due(NOW).unwrap().id;
        links.update(&id, |entry| entry.record_search(Some(found), false, NOW)).unwrap();
        let error = FetchError::Refused { address: String::new(), reason: reason.to_owned() };
        see(&links, CheckOutcome::Refused(error), NOW);
        assert_eq!(links.closed().len(), kept);
    }
}

#[test]
fn a_link_that_meets_an_unknown_edition_after_a_restore_is_listed_until_a_person_decides() {
    let data = tempfile::tempdir().unwrap();
    let folder = data.path().join("links");
    let addresses = ["https://a.example/a.csv"];
    see(&open(&folder, &addresses), shared(true), NOW);
    went_back::set(data.path(), None).unwrap();

    // The second round turns checking on for a link that has been stopped, which is the decision.
    for expected in [1, 0] {
        let links = open(&folder, &addresses);
        see(&links, CheckOutcome::Other(LinkState::ByHand, None, Validators::default()), NOW);
        assert_eq!(Links::open(&folder, 1_000).unwrap().stopped_by_restore().len(), expected);
    }
}

#[test]
fn a_file_that_could_not_be_stored_is_fetched_again_at_once_but_only_once() {
    let folder = tempfile::tempdir().unwrap();
    let links = open(folder.path(), &["https://a.example/a.csv"]);
    see(&links, CheckOutcome::NotStored, NOW);
    assert!(!links.due(NOW).unwrap().is_failing());

    see(&links, CheckOutcome::NotStored, NOW);
    assert_eq!(links.due(NOW).unwrap_err(), HOUR);
}
