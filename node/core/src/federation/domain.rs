//! Domain verification: checks that the domain on an agency's card confirms the agency.
//!
//! An agency claims a domain on its signed card. The domain confirms the claim with a document at
//! `https://<domain>/.well-known/dela.json` (RFC 8615), or with a DNS TXT record at
//! `_dela.<domain>`. Either is sufficient, because both require control of the domain.
//!
//! Invariants: each node runs its own checks, on request, and shows each result with its date. A
//! result can decide a seat's own vote, but never replication or the tally, because nodes with
//! different views of the web would diverge.

use core::time::Duration;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Instant;

use dela_catalogue::fetch::{Answer, Fetch, FetchError, Request};
use dela_os::state_file::StateFile;
use dela_protocol::api::{DomainAnswer, DomainCheck, DomainOutcome, DomainProof};
use dela_protocol::id::AgencyId;
use dela_protocol::time::Timestamp;
use parking_lot::Mutex;
use tokio_util::sync::CancellationToken;

use crate::fetch::{Limits, Networks, Outbound, Web};

mod dns;

pub use dns::{Dns, TxtResolver};

/// The file in the data folder with the last check of each agency.
const FILE_NAME: &str = "domains";
const CHECKS: StateFile<BTreeMap<AgencyId, DomainCheck>> = StateFile::declared(FILE_NAME);

/// The size limit of the document, which is enough for a thousand ids.
const BYTES_MAX: usize = 80 * 1024;

/// The most stored checks: twice the number of agencies that a federation is designed for.
const CHECKS_MAX: usize = 4_000;

/// The timeouts for the document, which are short because a person is waiting.
const LIMITS: Limits = Limits {
    connect: Duration::from_secs(10),
    pause: Duration::from_secs(10),
    document: Duration::from_secs(20),
};

/// The prefix of the TXT record.
const TEXT_PREFIX: &str = "dela-agency=";

/// Why a domain was not checked.
#[derive(Debug, thiserror::Error)]
pub enum DomainError {
    /// The agency's card has no domain.
    #[error("{0} has no domain on its agency card")]
    None(String),
    /// The text is not a domain name.
    #[error("{0} is not a domain name: expected a name like exempelby.example")]
    Malformed(String),
}

/// The results of this node's domain checks. Clones share them.
#[derive(Debug, Clone)]
pub struct Domains {
    file: PathBuf,
    networks: Networks,
    outbound: Outbound,
    contact: Option<String>,
    checks: Arc<Mutex<BTreeMap<AgencyId, DomainCheck>>>,
    stop: CancellationToken,
}

impl Domains {
    /// Loads earlier results from a data folder. An unreadable file is ignored, because every check
    /// can be repeated.
    pub fn open(
        folder: &Path,
        networks: Networks,
        contact: Option<String>,
        stop: CancellationToken,
    ) -> Self {
        let file = folder.join(FILE_NAME);
        let checks = Arc::new(Mutex::new(CHECKS.load(&file).unwrap_or_default()));
        Self { file, networks, outbound: Outbound::default(), contact, checks, stop }
    }

    /// Uses the operator's proxy and certificate authorities.
    #[must_use]
    pub fn with_outbound(self, outbound: Outbound) -> Self {
        Self { outbound, ..self }
    }

    /// Returns an agency's latest check, if it was of this domain.
    pub fn last(&self, agency: &AgencyId, domain: &str) -> Option<DomainCheck> {
        let checks = self.checks.lock();
        checks.get(agency).filter(|check| check.domain == domain).cloned()
    }

    /// Checks over HTTPS and DNS whether a domain confirms an agency, and stores the result. Blocks
    /// for up to half a minute.
    ///
    /// # Errors
    ///
    /// Fails only if `domain` is malformed. An unreachable domain is reported in the result.
    pub fn check(
        &self,
        agency: AgencyId,
        domain: &str,
        now: Timestamp,
    ) -> Result<DomainCheck, DomainError> {
        let host = host(domain)?;
        let address = well_known(&host);
        let deadline = Instant::now() + LIMITS.document;
        let networks = self.networks.clone();
        let stop = self.stop.clone();
        let contact = self.contact.as_deref();
        let web = Web::new(&address, networks, LIMITS, deadline, stop, contact);
        let web = web.with_outbound(&self.outbound);

        let check = DomainCheck {
            domain: domain.to_owned(),
            at: now,
            web: check_web(&web, &address, agency),
            dns: check_dns(&Dns, &host, agency),
        };
        self.store(agency, check.clone());
        Ok(check)
    }

    fn store(&self, agency: AgencyId, check: DomainCheck) {
        let mut checks = self.checks.lock();
        checks.insert(agency, check);
        while checks.len() > CHECKS_MAX {
            let oldest = checks.iter().min_by_key(|(_, check)| check.at).map(|(id, _)| *id);
            if let Some(agency) = oldest {
                checks.remove(&agency);
            }
        }

        let file = &self.file;
        if let Err(error) = CHECKS.write(file, &checks) {
            tracing::warn!(
                file = %file.display(), %error,
                "could not save the result of a domain check"
            );
        }
    }
}

/// Returns the document and the TXT record with which a domain confirms an agency.
pub fn proof(agency: AgencyId) -> DomainProof {
    DomainProof { agencies: vec![agency.to_string()], text: format!("{TEXT_PREFIX}{agency}") }
}

/// Returns the URL of a domain's proof document.
fn well_known(host: &str) -> String {
    format!("https://{host}/.well-known/dela.json")
}

/// Validates a domain name, and converts it to ASCII.
pub(super) fn host(domain: &str) -> Result<String, DomainError> {
    let malformed = || DomainError::Malformed(domain.to_owned());
    let host = idna::domain_to_ascii_strict(domain.trim()).map_err(|_| malformed())?;

    let labels: Vec<&str> = host.split('.').collect();
    let is_label = |label: &&str| !label.is_empty() && label.len() <= 63;
    let is_address = labels.last().is_none_or(|top| top.starts_with(|c: char| c.is_ascii_digit()));
    let is_well_formed = labels.len() >= 2 && host.len() <= 253 && labels.iter().all(is_label);
    if is_address || !is_well_formed {
        return Err(malformed());
    }
    Ok(host)
}

fn check_web(web: &impl Fetch, address: &str, agency: AgencyId) -> DomainAnswer {
    let accept = "application/json";
    let request = Request { address, accept, bytes_max: BYTES_MAX, known: None };
    let document = match web.get(&request) {
        Ok(Answer::Found(document)) => document,
        Ok(Answer::NotModified) => {
            return answer(DomainOutcome::Failed, "the server sent no document");
        }
        Err(FetchError::Status { status: 404 | 410, .. }) => {
            return answer(DomainOutcome::Missing, &format!("no document was found at {address}"));
        }
        Err(error) => return answer(DomainOutcome::Failed, &error.to_string()),
    };

    if !document.address.starts_with("https://") {
        let reason = format!(
            "{address} redirects to {}, which is not https and could be forged",
            document.address
        );
        return answer(DomainOutcome::Failed, &reason);
    }

    // Some editors begin a file with a byte order mark, which the JSON parser rejects.
    let json = document.body.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&document.body);
    match serde_json::from_slice::<DomainProof>(json) {
        Ok(proof) => match_agency(&proof.agencies, agency, address),
        Err(error) => answer(
            DomainOutcome::Failed,
            &format!("{address} is not a valid domain proof: {error}"),
        ),
    }
}

fn check_dns(names: &impl TxtResolver, host: &str, agency: AgencyId) -> DomainAnswer {
    let name = format!("_dela.{host}.");
    let texts = match names.texts(&name) {
        Ok(texts) => texts,
        Err(reason) => return answer(DomainOutcome::Failed, &format!("{name}: {reason}")),
    };

    let agency_ids: Vec<String> = texts
        .iter()
        .filter_map(|text| text.trim().strip_prefix(TEXT_PREFIX))
        .map(|id| id.trim().to_owned())
        .collect();
    if agency_ids.is_empty() {
        let reason = format!("{name} has no TXT record that begins with {TEXT_PREFIX}");
        return answer(DomainOutcome::Missing, &reason);
    }
    match_agency(&agency_ids, agency, &name)
}

fn match_agency(named: &[String], agency: AgencyId, place: &str) -> DomainAnswer {
    if named.iter().any(|id| id.eq_ignore_ascii_case(&agency.to_string())) {
        return answer(DomainOutcome::Confirmed, "");
    }
    let first: String = named.first().map_or_default(|id| id.chars().take(8).collect());
    answer(DomainOutcome::Other, &format!("{place} lists only other agencies: {first}…"))
}

fn answer(outcome: DomainOutcome, detail: &str) -> DomainAnswer {
    let detail = detail.chars().filter(|c| !c.is_control()).take(400).collect();
    DomainAnswer { outcome, detail }
}

#[cfg(test)]
mod tests;
