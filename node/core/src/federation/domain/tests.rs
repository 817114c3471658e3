//! Tests of domain verification, against in-memory HTTP and DNS and a real server on loopback.

use std::net::{SocketAddr, UdpSocket};
use std::thread;

use dela_catalogue::fetch::Document;
use hickory_resolver::TokioResolver;
use hickory_resolver::config::{ConnectionConfig, NameServerConfig, ResolverConfig};
use hickory_resolver::net::runtime::TokioRuntimeProvider;
use hickory_resolver::proto::op::{Message, ResponseCode};
use hickory_resolver::proto::rr::rdata::TXT;
use hickory_resolver::proto::rr::{RData, Record};

use super::*;

const AGENCY: AgencyId = AgencyId::from_bytes([7; 32]);

/// A web client with one fixed response.
struct FakeSite(Result<(&'static str, String), u16>);

impl Fetch for FakeSite {
    fn get(&self, request: &Request<'_>) -> Result<Answer, FetchError> {
        assert_eq!(request.address, "https://ekby.example/.well-known/dela.json");
        match &self.0 {
            Ok((address, body)) => Ok(Answer::Found(Document {
                address: (*address).to_owned(),
                media_type: None,
                validators: dela_catalogue::fetch::Validators::default(),
                body: body.clone().into_bytes(),
            })),
            Err(status) => Err(FetchError::Status {
                address: request.address.to_owned(),
                status: *status,
                retry_after: None,
            }),
        }
    }
}

/// A resolver with one fixed response.
struct FakeResolver(Result<Vec<String>, String>);

impl TxtResolver for FakeResolver {
    fn texts(&self, name: &str) -> Result<Vec<String>, String> {
        assert_eq!(name, "_dela.ekby.example.");
        self.0.clone()
    }
}

/// Checks a site that returns `body` from `final_url`, after any redirects.
fn check_document(final_url: &'static str, body: &str) -> DomainAnswer {
    check_web(&FakeSite(Ok((final_url, body.to_owned()))), &well_known("ekby.example"), AGENCY)
}

fn check_failing_site(status: u16) -> DomainAnswer {
    check_web(&FakeSite(Err(status)), &well_known("ekby.example"), AGENCY)
}

const WELL_KNOWN_URL: &str = "https://ekby.example/.well-known/dela.json";

#[test]
fn a_document_that_names_the_agency_confirms_it() {
    let proof = serde_json::to_string(&proof(AGENCY)).unwrap();

    for final_url in [WELL_KNOWN_URL, "https://www.ekby.example/.well-known/dela.json"] {
        assert_eq!(check_document(final_url, &proof).outcome, DomainOutcome::Confirmed);
    }
}

#[test]
fn a_document_that_came_over_plain_http_is_not_trusted() {
    let proof = serde_json::to_string(&proof(AGENCY)).unwrap();

    let answer = check_document("http://ekby.example/", &proof);

    assert_eq!(answer.outcome, DomainOutcome::Failed);
    assert!(answer.detail.contains("forged"), "{}", answer.detail);
}

#[test]
fn a_document_with_other_contents_does_not_verify_the_domain() {
    let other_agency = format!(r#"{{"agencies": ["{}"]}}"#, AgencyId::from_bytes([8; 32]));

    for (body, expected) in [
        (other_agency.as_str(), DomainOutcome::Other),
        (r#"{"agencies": []}"#, DomainOutcome::Other),
        ("<html>", DomainOutcome::Failed),
    ] {
        assert_eq!(check_document(WELL_KNOWN_URL, body).outcome, expected, "{body}");
    }
}

#[test]
fn a_missing_document_is_distinguished_from_a_failing_site() {
    assert_eq!(check_failing_site(404).outcome, DomainOutcome::Missing);
    assert_eq!(check_failing_site(503).outcome, DomainOutcome::Failed);
}

#[test]
fn a_txt_record_confirms_it_as_well() {
    let ask = |texts| check_dns(&FakeResolver(texts), "ekby.example", AGENCY).outcome;
    let right = proof(AGENCY).text;
    assert_eq!(ask(Ok(vec!["v=spf1".to_owned(), right])), DomainOutcome::Confirmed);
    assert_eq!(ask(Ok(vec!["dela-agency=0808".to_owned()])), DomainOutcome::Other);
    assert_eq!(ask(Ok(vec!["v=spf1".to_owned()])), DomainOutcome::Missing);
    assert_eq!(ask(Err("no server".to_owned())), DomainOutcome::Failed);
}

#[test]
fn only_domain_names_are_accepted() {
    assert_eq!(host("Ekby.Example").unwrap(), "ekby.example");
    assert_eq!(host("älvby.example").unwrap(), "xn--lvby-koa.example");
    let long = format!("{}.example", "a".repeat(64));
    for wrong in ["", "ekby", "127.0.0.1", "ekby.example/x", "a b.example", "u@h.example", &long] {
        assert!(host(wrong).is_err(), "{wrong}");
    }
}

#[test]
fn a_stored_check_applies_only_to_its_domain() {
    let folder = tempfile::tempdir().unwrap();
    let open_domains =
        || Domains::open(folder.path(), Networks::default(), None, CancellationToken::new());
    let check = DomainCheck {
        domain: "ekby.example".to_owned(),
        at: Timestamp::from_millis(5),
        web: answer(DomainOutcome::Confirmed, ""),
        dns: answer(DomainOutcome::Missing, "nothing"),
    };
    assert!(check.holds());

    open_domains().store(AGENCY, check.clone());

    let reopened = open_domains();
    assert_eq!(reopened.last(&AGENCY, "ekby.example"), Some(check));
    assert_eq!(reopened.last(&AGENCY, "annan.example"), None);
}

/// Starts a name server on loopback, and returns a resolver for it.
fn resolver_with_txt_records(texts: &'static [&'static str]) -> TokioResolver {
    let socket = UdpSocket::bind("127.0.0.1:0").unwrap();
    let place = socket.local_addr().unwrap();
    thread::spawn(move || {
        let mut buffer = [0; 4_096];
        while let Ok((length, from)) = socket.recv_from(&mut buffer) {
            let asked = Message::from_vec(&buffer[..length]).unwrap();
            let mut answer = Message::response(asked.metadata.id, asked.metadata.op_code);
            for query in &asked.queries {
                answer.add_query(query.clone());
                for text in texts {
                    // Each text is sent as two strings of one record.
                    let (begin, end) = text.split_at(text.len() / 2);
                    let parts =
                        TXT::try_new([begin.as_bytes(), end.as_bytes()].into_iter()).unwrap();
                    let record = Record::from_rdata(query.name().clone(), 60, RData::TXT(parts));
                    answer.add_answer(record);
                }
            }
            if texts.is_empty() {
                answer.metadata.response_code = ResponseCode::NXDomain;
            }
            socket.send_to(&answer.to_vec().unwrap(), from).unwrap();
        }
    });
    resolver_at(place)
}

/// Returns a resolver that uses only the name server at `place`.
fn resolver_at(place: SocketAddr) -> TokioResolver {
    let mut connection = ConnectionConfig::udp();
    connection.port = place.port();
    let server = NameServerConfig::new(place.ip(), true, vec![connection]);
    let config = ResolverConfig::from_parts(None, Vec::new(), vec![server]);
    let provider = TokioRuntimeProvider::default();
    TokioResolver::builder_with_config(config, provider).build().unwrap()
}

#[test]
fn the_parts_of_a_txt_record_are_joined() {
    let within = Duration::from_secs(10);
    let asked =
        |texts| dns::texts(&resolver_with_txt_records(texts), "_dela.ekby.example.", within);
    assert_eq!(asked(&["dela-agency=0707", "v=spf1"]).unwrap(), ["dela-agency=0707", "v=spf1"]);
    assert_eq!(asked(&[]).unwrap(), Vec::<String>::new());
}

#[test]
fn a_lookup_times_out_if_the_server_is_silent() {
    let silent = UdpSocket::bind("127.0.0.1:0").unwrap();
    let resolver = resolver_at(silent.local_addr().unwrap());
    let within = Duration::from_millis(50);
    let error = dns::texts(&resolver, "_dela.ekby.example.", within).unwrap_err();
    assert_eq!(error, "the DNS query timed out after 50ms");
}
