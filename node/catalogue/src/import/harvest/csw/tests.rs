//! Tests of harvesting CSW, against an in-memory server with the faults of real ones.

use std::cell::RefCell;

use dela_protocol::id::AgencyId;

use super::*;
use crate::fetch::{Answer, Fetch, Request, Validators};
use crate::import::harvest::tests::harvest_from;
use crate::import::reader::iso::tests::{csw_response, record};
use crate::language::Language;
use crate::reading::{self, Place, Reading, Task, Unreadable};

const ENDPOINT: &str = "https://geo.example/geonetwork/srv/eng/csw";
const EXCEPTION: &str = include_str!("../../../../../../testnet/fuzz/corpus/csw/exception.xml");
const RECORDS: u64 = 30;

#[derive(Clone, Copy, PartialEq)]
enum Fault {
    None,
    CannotSort,
    /// Fails every page with this record, with HTTP 200.
    BrokenRecord(u64),
    /// Sends record 1 in place of this one.
    LosesRecord(u64),
    /// Times out on pages larger than this.
    TimesOutOnPagesOver(u64),
    StopsAfterRecord(u64),
    IgnoresPosition,
    Grows,
}

/// Sends at most seven records at a time. Every third belongs to Åby.
struct Server {
    fault: Fault,
    requested: RefCell<Vec<String>>,
}

impl Server {
    fn new(fault: Fault) -> Self {
        Self { fault, requested: RefCell::default() }
    }

    /// Returns the response to a URL, or `None` for a timeout.
    fn body(&self, url: &str) -> Option<String> {
        let number = |name| address::parameter(url, name).and_then(|it| it.parse::<u64>().ok());
        let (Some(start), Some(size)) = (number("startPosition"), number("maxRecords")) else {
            let capabilities = "<Capabilities xmlns='http://www.opengis.net/cat/csw/2.0.2'/>";
            let is_page = url.contains("catalog.search");
            return Some(if is_page { "<!DOCTYPE html>" } else { capabilities }.to_owned());
        };
        let mut page: Vec<u64> = (start..=RECORDS).take(size.min(7).try_into().unwrap()).collect();
        let mut matched = RECORDS;
        match self.fault {
            Fault::CannotSort if url.contains("sortBy") => return Some(EXCEPTION.to_owned()),
            Fault::BrokenRecord(bad) if page.contains(&bad) => return Some(EXCEPTION.to_owned()),
            Fault::LosesRecord(lost) => {
                page = page.iter().map(|n| if *n == lost { 1 } else { *n }).collect();
            }
            Fault::TimesOutOnPagesOver(limit) if size > limit => return None,
            Fault::StopsAfterRecord(last) if start > last => return None,
            Fault::IgnoresPosition => page = (1..=7).collect(),
            Fault::Grows => matched += start,
            _ => {}
        }
        let owner = |n: u64| if n.is_multiple_of(3) { "Åby kommun" } else { "Lowland" };
        Some(csw_response(
            matched,
            &page.into_iter().map(|n| record(n, owner(n))).collect::<String>(),
        ))
    }

    fn read(&self, address: &str) -> Result<Reading, Unreadable> {
        let task = Task {
            agency: AgencyId::of_inception(b"a fictional agency"),
            place: Place::Address {
                address: address.to_owned(),
                kind: SourceKind::Auto,
                known: None,
            },
            language: Language::English,
            check: None,
            is_wanted: true,
        };
        reading::read(&task, &[], self).map(Option::unwrap)
    }
}

impl Fetch for Server {
    fn get(&self, request: &Request<'_>) -> Result<Answer, FetchError> {
        let address = request.address.to_owned();
        self.requested.borrow_mut().push(address.clone());
        let Some(body) = self.body(&address) else {
            return Err(FetchError::Unreachable { address, reason: "timeout".to_owned() });
        };
        let validators = Validators::default();
        let body = body.into_bytes();
        Ok(Answer::Found(Document { address, media_type: None, validators, body }))
    }
}

/// Asserts that a harvest is complete and has every record.
#[track_caller]
fn assert_read_in_full(server: &Server, address: &str) {
    let account = server.read(address).unwrap().account;
    assert_eq!(account.report.datasets, RECORDS, "{address}");
    assert!(!account.is_incomplete(), "{address}");
}

#[test]
fn every_form_of_the_url_gives_the_whole_catalogue() {
    for address in [
        ENDPOINT,
        "https://geo.example/api",
        "https://geo.example/ows?SERVICE=CSW&REQUEST=GetCapabilities",
        "https://geo.example/ows?service=CSW&request=GetRecords&startPosition=11&maxRecords=2",
        "https://geo.example/geonetwork/srv/swe/catalog.search#/home",
    ] {
        assert_read_in_full(&Server::new(Fault::None), address);
    }
}

#[test]
fn the_owner_filter_ignores_how_the_name_is_typed() {
    let records_of_aby_kommun = RECORDS / 3;
    // The name has a decomposed Å, other capitals and extra spaces.
    let address = with_owner(ENDPOINT, " A\u{30a}BY  kommun");

    let reading = Server::new(Fault::None).read(&address).unwrap();

    assert_eq!(reading.account.report.datasets, records_of_aby_kommun);
}

#[test]
fn a_constraint_is_sent_but_the_owner_is_not() {
    let server = Server::new(Fault::None);
    let constrained = format!("{ENDPOINT}?request=GetRecords&CONSTRAINT=AnyText+like+'%25a%25'");

    server.read(&with_owner(&constrained, "Åby kommun")).unwrap();

    for url in server.requested.take() {
        assert!(url.starts_with(ENDPOINT), "{url}");
        assert!(url.contains("sortBy"), "{url}");
        assert_eq!(address::parameter(&url, "constraint").unwrap(), "AnyText like '%a%'");
        assert!(!url.contains("owner"), "{url}");
    }
}

#[test]
fn an_unknown_owner_gives_the_list_of_owners() {
    let error = Server::new(Fault::None).read(&with_owner(ENDPOINT, "Åby")).unwrap_err();
    assert!(error.hint.ends_with("Åby kommun (10); Lowland (20)"), "{}", error.hint);
}

#[test]
fn a_server_that_cannot_sort_or_is_slow_is_read_in_full() {
    assert_read_in_full(&Server::new(Fault::CannotSort), ENDPOINT);
    assert_read_in_full(&Server::new(Fault::TimesOutOnPagesOver(4)), ENDPOINT);
}

#[test]
fn a_missing_record_makes_the_harvest_incomplete() {
    for fault in [
        Fault::BrokenRecord(1),
        Fault::BrokenRecord(17),
        Fault::BrokenRecord(RECORDS),
        Fault::LosesRecord(9),
    ] {
        let account = Server::new(fault).read(ENDPOINT).unwrap().account;

        assert_eq!(account.report.datasets, RECORDS - 1);
        assert!(account.is_incomplete());
    }
}

#[test]
fn the_error_for_a_broken_record_names_its_position() {
    let error = harvest_from(&Server::new(Fault::BrokenRecord(17)), ENDPOINT).unwrap_err();

    assert!(error.to_string().ends_with("29/30, startPosition=17"), "{error}");
}

#[test]
fn a_failing_server_gives_a_temporary_error() {
    for (fault, cause) in [
        (Fault::StopsAfterRecord(15), "cannot be reached"),
        (Fault::IgnoresPosition, "reports 30 entries but returned 7"),
        (Fault::Grows, "changed while"),
    ] {
        let error = Server::new(fault).read(ENDPOINT).unwrap_err();

        assert!(error.message.contains(cause), "{error}");
        assert!(error.may_pass, "{error}");
    }
}
