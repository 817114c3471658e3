//! Tests of the stored link state, without network requests.

use dela_catalogue::fetch::{FetchError, Validators};
use dela_catalogue::links::LeadsTo;

use super::entry::{CheckOutcome, SharedLinkFile};
use super::*;

const NOW: Timestamp = Timestamp::from_millis(1_700_000_000_000);
const QUOTA_BYTES: u64 = 1_000;
const HOUR: Duration = Duration::from_secs(60 * 60);

/// Returns a link to a file, as a dataset declares it.
fn declared_link(address: &str) -> DeclaredLink {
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
    fn claim_next(&self, now: Timestamp) -> Result<LinkEntry, Duration> {
        self.claim_due(now).map(|(entry, _)| entry)
    }
}

/// Opens the state in a folder, with checking enabled and these links.
fn open_with_links(folder: &Path, addresses: &[&str]) -> Links {
    let links = Links::open(folder, QUOTA_BYTES).unwrap();
    links.turn(true, NOW).unwrap();
    links.follow(addresses.iter().map(|address| declared_link(address)).collect(), NOW).unwrap();
    links
}

/// Records `outcome` as the result of checking the next link that is due.
fn record_next_check(links: &Links, outcome: CheckOutcome, now: Timestamp) {
    let id = links.claim_next(now).unwrap().id;
    links.update(&id, |entry| entry.record_check(outcome, now, 0)).unwrap();
}

fn not_found() -> CheckOutcome {
    CheckOutcome::Failed(FetchError::Status {
        address: String::new(),
        status: 404,
        retry_after: None,
    })
}

/// Returns the outcome of a check that shared a file of 400 bytes.
fn shared_400_bytes() -> CheckOutcome {
    CheckOutcome::Shared(SharedLinkFile {
        is_new: true,
        bytes: 400,
        warning: None,
        validators: Validators::default(),
    })
}

fn reopen(folder: &Path) -> Links {
    Links::open(folder, QUOTA_BYTES).unwrap()
}

fn mark_as_restored(data: &Path) {
    went_back::set(data, None).unwrap();
}

#[test]
fn after_a_restore_no_link_is_due_until_checking_is_turned_on() {
    let data = tempfile::tempdir().unwrap();
    let folder = data.path().join("links");
    let links = open_with_links(&folder, &["https://a.example/a.csv"]);
    record_next_check(&links, shared_400_bytes(), NOW);
    let overdue = NOW.after(48 * HOUR);

    mark_as_restored(data.path());
    let restored = reopen(&folder);
    assert!(restored.is_on());
    assert!(restored.state().is_restored);
    assert!(restored.claim_next(overdue).is_err());

    let requested = restored.fetch_now(|_, _| true);
    assert!(requested.links.is_empty());
    assert!(restored.claim_next(overdue).is_err());

    restored.turn(true, overdue).unwrap();
    let resumed = reopen(&folder);
    assert!(!resumed.state().is_restored);
    assert!(resumed.claim_next(overdue).is_ok());
}

#[test]
fn link_state_survives_a_restart() {
    let folder = tempfile::tempdir().unwrap();
    let links = open_with_links(folder.path(), &["https://a.example/a.csv"]);
    record_next_check(&links, shared_400_bytes(), NOW);

    let restarted = reopen(folder.path());

    assert_eq!(restarted.list(), links.list());
    assert!(restarted.is_on());
    assert_eq!(restarted.room(), QUOTA_BYTES - 400);
}

#[test]
fn a_damaged_link_file_is_skipped() {
    let folder = tempfile::tempdir().unwrap();
    let links = open_with_links(folder.path(), &["https://a.example/a.csv"]);
    record_next_check(&links, shared_400_bytes(), NOW);

    let file = folder.path().join(declared_link("https://a.example/a.csv").id());
    std::fs::write(file, "dela link 1 00\n{}").unwrap();

    assert!(reopen(folder.path()).list().links.is_empty());
}

#[test]
fn a_link_is_gone_after_three_failures_over_two_days_until_it_responds() {
    let folder = tempfile::tempdir().unwrap();
    let links = open_with_links(folder.path(), &["https://a.example/a.csv"]);
    let link = || links.list().links.remove(0);
    record_next_check(&links, shared_400_bytes(), NOW);

    let first_failure = NOW.after(30 * HOUR);
    for (hours, expected) in
        [(0, LinkState::Failing), (27, LinkState::Failing), (54, LinkState::Gone)]
    {
        record_next_check(&links, not_found(), first_failure.after(HOUR * hours));
        assert_eq!(link().state, expected, "after {hours} hours");
    }
    assert_eq!(link().failing_since, Some(first_failure));
    assert_eq!(link().shared_at, Some(NOW), "its file stays");

    record_next_check(&links, CheckOutcome::Unchanged(None), first_failure.after(90 * HOUR));
    assert_eq!(link().state, LinkState::Shared);
}

/// Checks the next link that is due, pauses its host for an hour, and returns that host.
fn check_next_and_pause_its_host_for_an_hour(links: &Links) -> String {
    let entry = links.claim_next(NOW).unwrap();
    links.rest(entry.host(), NOW.after(HOUR));
    links
        .update(&entry.id, |entry| entry.record_check(CheckOutcome::Unchanged(None), NOW, 0))
        .unwrap();
    entry.host().to_owned()
}

#[test]
fn other_hosts_are_checked_while_one_is_paused() {
    let folder = tempfile::tempdir().unwrap();
    let urls = ["https://a.example/a.csv", "https://a.example/b.csv", "https://b.example/c.csv"];
    let links = open_with_links(folder.path(), &urls);

    let mut checked_hosts = [
        check_next_and_pause_its_host_for_an_hour(&links),
        check_next_and_pause_its_host_for_an_hour(&links),
    ];
    checked_hosts.sort();
    assert_eq!(checked_hosts, ["a.example", "b.example"]);

    let wait = links.claim_next(NOW).unwrap_err();
    assert_eq!(wait, HOUR);

    let remaining_link = links.claim_next(NOW.after(HOUR)).unwrap();
    assert_eq!(remaining_link.host(), "a.example");
}

#[test]
fn a_link_has_a_file_once_it_has_shared_one_and_then_waits_a_day() {
    let mut entry = LinkEntry::new(String::new(), declared_link("https://a.example/a.csv"), NOW);
    assert_eq!(entry.file(), None);

    entry.record_check(shared_400_bytes(), NOW, 0);
    assert_eq!(entry.file().unwrap().name, entry.wanted.file_name);
    assert!(!entry.may_share(NOW.after(HOUR)));
    assert!(entry.may_share(NOW.after(HOUR * 24)));
}

#[test]
fn only_the_pxweb_api_of_a_known_office_has_a_successor_on_another_host() {
    let has_successor_elsewhere =
        |url| LinkEntry::new(String::new(), declared_link(url), NOW).has_successor_elsewhere();

    assert!(has_successor_elsewhere("https://api.scb.se/OV0104/v1/doris/sv/ssd/BE/Folk"));
    assert!(!has_successor_elsewhere("https://api.scb.se/a.csv"));
    assert!(!has_successor_elsewhere("https://a.example/Stat/api/v1/sv/db/a.px"));
    assert!(!has_successor_elsewhere("https://a.example:8443/api/v1/sv/db/a.px"));
}

/// Records a complete search that found a successor for the next link that is due.
fn record_successor(links: &Links, url: &str) {
    let found = super::closed::Successor { address: url.to_owned(), is_verified: true };
    let id = links.claim_next(NOW).unwrap().id;
    links.update(&id, |entry| entry.record_search(Some(found), false, NOW)).unwrap();
}

#[test]
fn a_successor_survives_unknown_robots_rules_but_not_a_ban() {
    for (reason, is_kept) in
        [("HTTP 503, so its rules are unknown", true), ("it is disallowed", false)]
    {
        let folder = tempfile::tempdir().unwrap();
        let links = open_with_links(folder.path(), &["https://a.example/api/v1/sv/db/a.px"]);
        record_successor(&links, "https://a.example/api/v2/tables/a");

        let error = FetchError::Refused { address: String::new(), reason: reason.to_owned() };
        record_next_check(&links, CheckOutcome::Refused(error), NOW);

        let links_with_successor = links.closed();
        assert_eq!(links_with_successor.len(), usize::from(is_kept), "{reason}");
    }
}

#[test]
fn a_link_that_meets_an_unknown_edition_after_a_restore_is_listed_until_a_person_decides() {
    let data = tempfile::tempdir().unwrap();
    let folder = data.path().join("links");
    let turn_checking_on = || open_with_links(&folder, &["https://a.example/a.csv"]);
    let unknown_edition = || CheckOutcome::Other(LinkState::ByHand, None, Validators::default());
    record_next_check(&turn_checking_on(), shared_400_bytes(), NOW);

    mark_as_restored(data.path());
    record_next_check(&turn_checking_on(), unknown_edition(), NOW);
    assert_eq!(reopen(&folder).stopped_by_restore().len(), 1);

    // Turning checking on for a link that has been stopped is the person's decision.
    record_next_check(&turn_checking_on(), unknown_edition(), NOW);
    assert_eq!(reopen(&folder).stopped_by_restore().len(), 0);
}

#[test]
fn a_file_that_could_not_be_stored_is_fetched_again_at_once_but_only_once() {
    let folder = tempfile::tempdir().unwrap();
    let links = open_with_links(folder.path(), &["https://a.example/a.csv"]);

    record_next_check(&links, CheckOutcome::NotStored, NOW);
    let due_again = links.claim_next(NOW).unwrap();
    assert!(!due_again.is_failing());

    record_next_check(&links, CheckOutcome::NotStored, NOW);
    let wait = links.claim_next(NOW).unwrap_err();
    assert_eq!(wait, HOUR);
}
