//! A seat's list of expected members, for which its node votes without a person.
//!
//! Invariants:
//! - The applicant's card matches the entry, and the entry's domain confirms it over HTTPS.
//! - An entry is used for one agency, which is stored before the vote is signed. The council's acts
//!   are checked too, so a restored or replaced list gives no second vote.
//! - A restored list gives no vote until a person has given it again.
//! - Nobody who is or was a member, or who was refused, gets a vote, not even with new keys.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::PathBuf;
use std::time::Duration;

use dela_catalogue::language::words;
use dela_catalogue::vocabulary::names;
use dela_os::clock::now;
use dela_os::data_folder::{self, went_back};
use dela_os::state_file::StateFile;
use dela_protocol::api::{DomainCheck, DomainOutcome, ExpectedMember, ExpectedMembers};
use dela_protocol::federation::Federation;
use dela_protocol::federation::card::{Card, organisation_number};
use dela_protocol::id::AgencyId;
use dela_protocol::limits::{APPLICATIONS_MAX, CARD_TEXT_BYTES_MAX};
use futures::FutureExt as _;
use tokio::time::{Instant, sleep};

use super::admissions::DOMAIN_CHECKS_MAX;
use super::voting::refused;
use super::{Council, CouncilError, charter_with_seat};
use crate::federation::domain;
use crate::membership::MembershipError;
use crate::tasks::{Backoff, Work, spawn_blocking};

const EXPECTED: StateFile<ExpectedMembers> = StateFile::declared(data_folder::EXPECTED_MEMBERS);

/// The first wait before a domain is checked again. It grows with the applicant's wait.
const RETRY_MIN: Duration = Duration::from_secs(15);

/// The longest such wait.
const RETRY_MAX: Duration = Duration::from_secs(15 * 60);

static VOTING: Work = Work {
    id: "expected-members",
    what: words("rösta på väntade medlemmar", "vote for the expected members"),
    backoff: Backoff::new(RETRY_MIN, RETRY_MAX),
};

/// The public reason of the motions. It has both languages, because it is signed once.
const REASON: &str = "Väntad medlem, bekräftad domän / Expected member, verified domain"; // typos: svenska

/// Returns a domain and an organisation number in their canonical forms. A list is often copied from
/// web addresses, so a leading `www.` makes no difference.
fn canonical_identity(domain: &str, number: &str) -> (Option<String>, String) {
    let host = domain::host(domain).ok();
    let bare = host
        .as_deref()
        .and_then(|host| host.strip_prefix("www."))
        .filter(|rest| rest.contains('.'));
    (bare.map(str::to_owned).or(host), number.trim().replace('-', ""))
}

fn identity_of(card: &Card) -> (Option<String>, String) {
    canonical_identity(&card.statement().domain, &card.statement().organisation_number)
}

fn entry_matches(entry: &ExpectedMember, card: &Card) -> bool {
    names::fold(&entry.name) == names::fold(&card.statement().name)
        && entry.used_for.is_none_or(|agency| agency == card.id())
        && canonical_identity(&entry.domain, &entry.organisation_number) == identity_of(card)
}

/// Validates a list, and normalises its entries.
fn validate(list: &mut ExpectedMembers) -> Result<(), CouncilError> {
    if list.members.len() > APPLICATIONS_MAX {
        return Err(refused(format!("the list has more than {APPLICATIONS_MAX} entries")));
    }

    let mut seen = BTreeSet::new();
    for (entry, number) in list.members.iter_mut().zip(1..) {
        entry.name = entry.name.trim().to_owned();
        let invalid = |fault: &str| refused(format!("entry {number} ({:.80}) {fault}", entry.name));
        if entry.name.is_empty() || entry.name.len() > CARD_TEXT_BYTES_MAX {
            return Err(invalid("needs the name that is on the agency's card"));
        }
        entry.domain = domain::host(&entry.domain)
            .map_err(|_| invalid("needs a domain like exempelby.example, without https://"))?;
        entry.organisation_number = organisation_number(entry.organisation_number.trim())
            .ok_or_else(|| invalid("needs a valid organisation number of ten digits"))?;
        if !seen.insert(entry.organisation_number.clone()) {
            return Err(invalid("repeats the number of an earlier entry"));
        }
    }
    Ok(())
}

/// Returns the applicants whose domains are checked now, the longest overdue first. Removes those
/// that are no longer eligible from `next_checks`.
fn due_for_check(
    mut eligible: Vec<Card>,
    next_checks: &mut BTreeMap<AgencyId, (Instant, u32)>,
) -> Vec<Card> {
    next_checks.retain(|agency, _| eligible.iter().any(|card| card.id() == *agency));
    eligible.retain(|card| {
        next_checks.get(&card.id()).is_none_or(|(due_at, _)| *due_at <= Instant::now())
    });
    eligible.sort_by_key(|card| next_checks.get(&card.id()).copied());
    eligible.truncate(DOMAIN_CHECKS_MAX);
    eligible
}

impl Council {
    fn expected_file(&self) -> PathBuf {
        self.keys().folder.join(data_folder::EXPECTED_MEMBERS)
    }

    fn file_error(&self, source: io::Error) -> CouncilError {
        MembershipError::File { path: self.expected_file(), source }.into()
    }

    /// Returns the list of expected members. Reads the disk.
    #[doc(hidden)]
    pub fn expected(&self) -> Result<ExpectedMembers, CouncilError> {
        let stored =
            EXPECTED.read(&self.expected_file()).map_err(|error| self.file_error(error))?;
        Ok(stored.present().unwrap_or_default())
    }

    /// Looks for expected members at once, as when the list has stopped waiting.
    pub(crate) fn look_for_expected(&self) {
        self.expecting.notify_one();
    }

    fn save_expected(&self, list: &ExpectedMembers) -> Result<(), CouncilError> {
        EXPECTED.write(&self.expected_file(), list).map_err(|error| self.file_error(error))
    }

    /// Replaces the list of expected members. Entries that have been used stay used.
    #[doc(hidden)]
    pub async fn set_expected(
        &self,
        mut list: ExpectedMembers,
    ) -> Result<ExpectedMembers, CouncilError> {
        validate(&mut list)?;
        if !list.members.is_empty() {
            charter_with_seat(&self.index.live_federation(), &self.council_key())?;
        }

        let _turn = self.acting.lock().await;
        let before = self.expected()?.members;
        for entry in &mut list.members {
            let same_entry = before.iter().find(|old| {
                old.organisation_number == entry.organisation_number
                    || (old.domain == entry.domain && old.name == entry.name)
            });
            entry.used_for = same_entry.and_then(|old| old.used_for);
        }

        self.save_expected(&list)?;
        went_back::release(&self.keys().folder, data_folder::EXPECTED_MEMBERS)
            .map_err(|error| self.file_error(error))?;
        self.expecting.notify_one();
        Ok(list)
    }

    /// Returns the applicants that match an entry and may get this seat's vote.
    fn eligible_applicants(&self, federation: &Federation, list: &ExpectedMembers) -> Vec<Card> {
        let key = self.council_key();
        let is_restored = went_back::waits(&self.keys().folder, data_folder::EXPECTED_MEMBERS);
        if list.members.is_empty() || is_restored || charter_with_seat(federation, &key).is_err() {
            return Vec::new();
        }

        let applicants = self.applicants(federation);
        let mut decided = self.decided_identities(federation, &applicants);

        // An agency that has been decided on gets no vote under new keys.
        let decided_numbers: BTreeSet<String> =
            decided.iter().map(|(_, number)| number.clone()).collect();
        // Agencies may share a domain if the list has each of them.
        for entry in &list.members {
            decided.remove(&canonical_identity(&entry.domain, &entry.organisation_number));
        }
        let decided_domains: BTreeSet<_> = decided.into_iter().map(|(domain, _)| domain).collect();

        let is_eligible = |card: &Card| {
            let (domain, number) = identity_of(card);
            !decided_domains.contains(&domain)
                && !decided_numbers.contains(&number)
                && list.members.iter().any(|entry| entry_matches(entry, card))
        };
        applicants.into_values().filter(is_eligible).collect()
    }

    /// Returns the domain and the number of each agency that is or was a member, or that this seat has
    /// supported or opposes.
    fn decided_identities(
        &self,
        federation: &Federation,
        applicants: &BTreeMap<AgencyId, Card>,
    ) -> BTreeSet<(Option<String>, String)> {
        let key = self.council_key().public();
        let motions = federation.motions();
        let supported = motions.iter().filter(|state| {
            // A motion that expired with its council is made again.
            let is_current = Some(state.council) == federation.charter();
            is_current && federation.signed_at(state.motion, &key, true).is_some()
        });
        let opposed = self.opposed(federation);

        let member_cards = federation.members().map(|(_, member)| &member.card);
        let supported_cards = supported.filter_map(|state| state.motion.admitted());
        let opposed_cards = opposed.iter().filter_map(|agency| applicants.get(agency));
        member_cards.chain(supported_cards).chain(opposed_cards).map(identity_of).collect()
    }

    /// Votes for expected members as they apply, until the driver stops.
    pub(super) async fn follow_expected(self) {
        let mut live = self.index.live();
        let mut next_checks = BTreeMap::new();
        let reporter = VOTING.reporter();
        let domains = self.domains.clone();
        let check_domain =
            move |card: &Card| domains.check(card.id(), &card.statement().domain, now()).ok();
        while live.wait_for(|status| status.recovery.is_none()).await.is_ok() {
            self.wait_for_acts().await;
            let seen_applications = self.index.applications();
            let checked = self.admit_expected(&mut next_checks, check_domain.clone()).await;
            let pause = reporter.record(checked.as_ref()).unwrap_or(RETRY_MIN);
            let may_have_more = matches!(checked, Ok(true));
            if may_have_more {
                continue;
            }

            tokio::select! {
                () = self.expecting.notified() => next_checks.clear(),
                () = live.wait_for(|status| status.applications != seen_applications).map(drop) => {
                    // Applications come in bursts.
                    sleep(Duration::from_secs(1)).await;
                }
                () = sleep(pause) => {}
            }
        }
    }

    /// Checks the next applicants that are due, and returns whether there were any. `tried` has the
    /// time of each applicant's next check, and the number of its checks. `check_domain` may block.
    #[doc(hidden)]
    pub async fn admit_expected(
        &self,
        tried: &mut BTreeMap<AgencyId, (Instant, u32)>,
        check_domain: impl Fn(&Card) -> Option<DomainCheck> + Clone + Send + 'static,
    ) -> Result<bool, CouncilError> {
        let eligible = self.eligible_applicants(&self.index.live_federation(), &self.expected()?);
        let due = due_for_check(eligible, tried);
        if due.is_empty() {
            return Ok(false);
        }

        let mut checks = Vec::new();
        for card in due {
            let attempts =
                tried.get(&card.id()).map_or(1, |(_, attempts)| attempts.saturating_add(1));
            let next_check_at = Instant::now() + VOTING.backoff.pause(attempts);
            tried.insert(card.id(), (next_check_at, attempts));

            let check_domain = check_domain.clone();
            checks.push(spawn_blocking(move || {
                let check = check_domain(&card)?;
                (check.web.outcome == DomainOutcome::Confirmed).then_some(card)
            }));
        }
        let confirmed: Vec<Card> =
            futures::future::try_join_all(checks).await?.into_iter().flatten().collect();

        self.vote_for_confirmed(&confirmed).await?;
        Ok(true)
    }

    /// Votes for the applicants whose domains have confirmed them, if they are still eligible.
    async fn vote_for_confirmed(&self, confirmed: &[Card]) -> Result<(), CouncilError> {
        // The list and the council may have changed during the domain checks, so both are read again.
        let _turn = self.acting.lock().await;
        let federation = self.index.live_federation();
        let mut list = self.expected()?;

        let mut cards = Vec::new();
        for card in self.eligible_applicants(&federation, &list) {
            let is_confirmed = confirmed.iter().any(|checked| checked.has_same_details(&card));
            if is_confirmed
                && let Some(entry) =
                    list.members.iter_mut().find(|entry| entry_matches(entry, &card))
            {
                entry.used_for = Some(card.id());
                cards.push(card);
            }
        }
        if cards.is_empty() {
            return Ok(());
        }

        // The entries are saved as used before the votes, so that a crash cannot let one be used twice.
        self.save_expected(&list)?;
        tracing::info!(applicants = cards.len(), "voting for expected members");
        let (_, acts) = self.sign_admissions(&federation, cards, REASON, now())?;
        self.submit_all_or_none(&acts).await
    }
}
