//! The state of one link: its description, the result of the last check, and its schedule.
//!
//! Invariant: the last result is reported until a new response arrives. If the link stops
//! responding, that is reported as well, with the time when it began.

use core::time::Duration;

use dela_catalogue::cause::FetchCause;
use dela_catalogue::cause::from_message::fetch_cause;
use dela_catalogue::fetch::{FetchError, Validators};
use dela_catalogue::links::LeadsTo;
use dela_protocol::api::{Link, LinkState};
use dela_protocol::dcat::Resource;
use dela_protocol::id::EntityId;
use dela_protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use super::EVERY;
use super::closed::SuccessorSearch;
use super::listed::ListedLink;
use super::succession::FormerFile;
use crate::fetch::backoff;
use crate::fetch::backoff::RunResult;

/// The number of consecutive failures after which a link is reported as broken.
const GONE_TRIES: u32 = 3;

/// How long those failures must span. A short outage is tolerated, but one that lasts into a third
/// day is reported.
const GONE_AFTER: Duration = Duration::from_secs(2 * 24 * 60 * 60);

/// The maximum random delay that is added to the daily interval. It spreads the checks over the
/// day, and keeps a link's editions at least a day apart.
const SPREAD_MILLIS: u64 = 2 * 60 * 60 * 1000;

/// The minimum delay of a check that could not be made, for example because the proxy is down.
pub(super) const LATER: Duration = Duration::from_secs(60 * 60);

/// How many of a dataset's identifiers are tried as its table's identifier, at one request each.
const IDENTIFIERS_MAX: usize = 2;

/// The longest identifier that is kept. Those of tables have about ten characters.
const IDENTIFIER_BYTES_MAX: usize = 64;

/// A link as its dataset's description declares it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct DeclaredLink {
    pub(crate) dataset: EntityId,
    pub(crate) title: String,
    pub(crate) address: String,
    pub(crate) leads_to: LeadsTo,
    /// The name under which its file is shared.
    pub(crate) file_name: String,
    /// The number of distributions that have it as their access URL.
    pub(crate) access: u64,
    /// The number that have it as their download URL.
    pub(crate) download: u64,
    /// The dataset's identifiers. Statistics Sweden uses those of its tables in PxWeb version 2.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) identifiers: Vec<String>,
    /// Why it is not fetched, if it has a mark that needs a review.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) held: Option<String>,
    /// Whether a link of its dataset is marked as not public. It then serves no earlier link's file,
    /// which may be the marked one.
    #[serde(skip)]
    pub(crate) is_beside_mark: bool,
    /// Set if its dataset is only listed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) listed: Option<ListedLink>,
}

/// The stored state of a link.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct LinkEntry {
    pub(crate) id: String,
    pub(crate) wanted: DeclaredLink,
    pub(super) state: LinkState,
    reason: Option<String>,
    asked_at: Option<Timestamp>,
    pub(super) next_at: Timestamp,
    failures: u32,
    failing_since: Option<Timestamp>,
    /// The error of the last check, if it failed.
    error: Option<String>,
    /// The validators of the last response, and when it was received.
    known: Option<(Validators, Timestamp)>,
    /// When it last shared an edition.
    pub(crate) shared_at: Option<Timestamp>,
    /// When it last delivered the shared file again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) unchanged_at: Option<Timestamp>,
    /// The size of its file on the disk, with all editions.
    pub(super) bytes: u64,
    /// Present while a PxWeb version 1 link does not work.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) search: Option<SuccessorSearch>,
    /// The file of the link that this one replaced.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) former: Option<FormerFile>,
    /// Whether it has shared nothing since a restore. An edition that is newer than the backup may
    /// then be its own, although it counts as an upload.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    pub(super) is_restored: bool,
    /// Whether a person has asked for the next check, which may share a second edition in a day.
    #[serde(skip)]
    pub(super) is_requested: bool,
    /// Whether the node failed to store the result of its last check.
    #[serde(skip)]
    was_not_stored: bool,
    /// For a listed link: the first of its downloads in the last day, and their total size.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) traffic: Option<(Timestamp, u64)>,
}

/// The outcome of a link check.
#[derive(Debug)]
pub(crate) enum CheckOutcome {
    /// The content is unchanged. New validators are included if it was downloaded.
    Unchanged(Option<Validators>),
    /// Content that is not shared, with the resulting state and the reason.
    Other(LinkState, Option<String>, Validators),
    /// A file that was shared.
    Shared(SharedLinkFile),
    /// The file changed again less than a day after the last edition.
    Early,
    /// The node may not make the request.
    Refused(FetchError),
    /// The request failed.
    Failed(FetchError),
    /// The server returned an error document or an incomplete table, with a successful status.
    BadResponse(String),
    /// A PxWeb server did not return a table, for this reason.
    NoTable(&'static str),
    /// The check is postponed, because of a local problem or the server's rate limit.
    NotNow(Duration),
    /// The node failed to store the file, for example because its disk was full.
    NotStored,
}

impl CheckOutcome {
    /// Returns the message of a failure, whether it is transient, and the server's `Retry-After`.
    fn failure(&self, has_shared: bool) -> Option<(String, bool, Option<u64>)> {
        match self {
            Self::Failed(error) => Some((error.to_string(), error.may_pass(), error.retry_after())),
            Self::BadResponse(reason) => Some((reason.clone(), true, None)),
            // A closed API often returns a notice where its tables were.
            Self::NoTable(reason) if has_shared => Some(((*reason).to_owned(), false, None)),
            _ => None,
        }
    }

    /// Returns whether a closed API can give this outcome, although it is not a failure.
    fn may_mean_closed(&self) -> bool {
        match self {
            Self::NoTable(_) => true,
            Self::Refused(error) => fetch_cause(error) == Some(FetchCause::RulesUnknown),
            _ => false,
        }
    }
}

/// A file that was shared from a link.
#[derive(Debug)]
pub(crate) struct SharedLinkFile {
    /// Whether it is a new edition.
    pub(crate) is_new: bool,
    /// Its size on the disk, with all editions.
    pub(crate) bytes: u64,
    pub(crate) validators: Validators,
    /// The findings that it was shared despite.
    pub(crate) warning: Option<String>,
}

/// Derives the id of a link from its dataset and URL.
pub(super) fn id_of(dataset: &EntityId, address: &str) -> String {
    let hash = blake3::hash(format!("{dataset} {address}").as_bytes()).to_hex();
    hash.chars().take(16).collect()
}

impl DeclaredLink {
    /// Returns the identifiers of a dataset that could be a table's, without any URL before them.
    pub(crate) fn identifiers_of(resource: &Resource) -> Vec<String> {
        let ends = resource.identifier.iter().filter_map(|id| id.trim().rsplit('/').next());
        let ends = ends.filter(|id| (1..=IDENTIFIER_BYTES_MAX).contains(&id.len()));
        ends.take(IDENTIFIERS_MAX).map(str::to_owned).collect()
    }

    pub(super) fn id(&self) -> String {
        id_of(&self.dataset, &self.address)
    }
}

impl LinkEntry {
    /// Creates the state of a new link. It is due at once, unless it is a service or is held.
    pub(super) fn new(id: String, wanted: DeclaredLink, now: Timestamp) -> Self {
        let (state, reason) = match &wanted.held {
            _ if wanted.leads_to == LeadsTo::Service => (LinkState::Service, None),
            Some(reason) if wanted.listed.is_some() => (LinkState::Refused, Some(reason.clone())),
            Some(reason) => (LinkState::Sensitive, Some(reason.clone())),
            None => (LinkState::New, None),
        };
        Self {
            id,
            wanted,
            state,
            reason,
            asked_at: None,
            next_at: now,
            failures: 0,
            failing_since: None,
            error: None,
            known: None,
            shared_at: None,
            unchanged_at: None,
            bytes: 0,
            search: None,
            former: None,
            is_restored: false,
            is_requested: false,
            was_not_stored: false,
            traffic: None,
        }
    }

    /// Makes the link due at once, and clears any result that kept its file from being shared.
    pub(super) fn make_due(&mut self, now: Timestamp) {
        self.next_at = now;
        if let Some(search) = &mut self.search {
            search.searched_at = None;
        }
        if self.state != LinkState::Shared {
            self.known = None;
        }
        if self.state == LinkState::ByHand {
            self.is_restored = false;
            self.shared_at = None;
        }
    }

    /// Puts the link before all others, for a download that is not conditional.
    pub(super) fn request(&mut self) {
        self.next_at = Timestamp::default();
        self.known = None;
        self.is_requested = true;
    }

    /// Returns whether the link is checked. Services and held links are not.
    pub(super) fn is_checked(&self) -> bool {
        self.wanted.leads_to != LeadsTo::Service && self.wanted.held.is_none()
    }

    /// Returns the host of its URL, with any port.
    pub(crate) fn host(&self) -> &str {
        let place = self.wanted.address.split_once("://").map_or("", |(_, place)| place);
        place.split(['/', '?', '#']).next().unwrap_or_default()
    }

    /// Returns the validators of the last response, unless they are older than `for_at_most`.
    pub(crate) fn known(&self, now: Timestamp, for_at_most: Duration) -> Option<&Validators> {
        let (known, at) = self.known.as_ref()?;
        (now >= *at && now.since(*at) < for_at_most).then_some(known)
    }

    /// Returns whether a day has passed since its last edition was shared.
    pub(crate) fn may_share(&self, now: Timestamp) -> bool {
        self.is_requested || self.shared_at.is_none_or(|at| at > now || now.since(at) >= EVERY)
    }

    /// Returns whether its state and its file still apply to the link as it is now declared.
    pub(super) fn continues_as(&self, now: &DeclaredLink) -> bool {
        let serves_former = self.former.is_some() && self.shared_at.is_none();
        now.file_name == self.wanted.file_name
            && now.held == self.wanted.held
            && !(serves_former && now.is_beside_mark)
    }

    /// Returns the file that is shared for it: its own, or else that of the link that it replaced.
    pub(crate) fn file(&self) -> Option<FormerFile> {
        match self.shared_at {
            Some(_) => Some(FormerFile { name: self.wanted.file_name.clone(), continues: true }),
            None => self.former.clone(),
        }
    }

    /// Returns the name of its file, and that of the file that it is yet to continue.
    pub(crate) fn file_names(&self) -> impl Iterator<Item = &String> {
        let former = if self.shared_at.is_none() { self.former.as_ref() } else { None };
        former.map(|former| &former.name).into_iter().chain([&self.wanted.file_name])
    }

    /// Makes it deliver its file at once, as if for the first time.
    pub(crate) fn resume(&mut self, now: Timestamp) {
        self.next_at = now;
        self.known = None;
        self.shared_at = None;
    }

    /// Forgets its file, which has been taken down. The link shares it anew when it returns.
    pub(crate) fn forget_file(&mut self) {
        self.shared_at = None;
        self.former = None;
        self.known = None;
        self.bytes = 0;
    }

    /// Records that a person has published its held edition.
    pub(crate) fn accept(&mut self, bytes: u64, now: Timestamp) {
        let validators = self.known.take().map_or_default(|(known, _)| known);
        let shared = SharedLinkFile { is_new: true, bytes, validators, warning: None };
        self.record_check(CheckOutcome::Shared(shared), now, 0);
    }

    /// Records that its held edition is gone. The next check downloads the file again.
    pub(crate) fn end_hold(&mut self) {
        if self.is_held() {
            self.state = if self.shared_at.is_some() { LinkState::Shared } else { LinkState::New };
            self.reason = None;
            self.known = None;
        }
    }

    /// Returns whether it is not fetched because of an edition whose origin a restore has lost.
    pub(super) fn is_stopped_by_restore(&self) -> bool {
        self.is_restored && self.state == LinkState::ByHand
    }

    /// Returns whether the last file that it delivered was held.
    pub(crate) fn is_held(&self) -> bool {
        self.state == LinkState::Sensitive
    }

    /// Records the outcome of a check, and schedules the next one. `jitter` is a random number.
    pub(crate) fn record_check(&mut self, outcome: CheckOutcome, now: Timestamp, jitter: u64) {
        let is_not_stored = matches!(outcome, CheckOutcome::NotStored);
        let was_not_stored_before = core::mem::replace(&mut self.was_not_stored, is_not_stored);
        if is_not_stored {
            // The checker waits while the disk is full, so a second failure has another cause.
            self.next_at = if was_not_stored_before { now.after(LATER) } else { now };
            return;
        }
        if let CheckOutcome::NotNow(wait) = outcome {
            self.next_at = now.after(wait.max(LATER));
            return;
        }

        self.asked_at = Some(now);
        self.is_requested = false;
        let failure = outcome.failure(self.shared_at.is_some());
        if let Some((error, is_transient, retry_after)) = failure {
            self.failures = self.failures.saturating_add(1);
            self.failing_since.get_or_insert(now);
            self.error = Some(error);
            let retry_after = retry_after.map(Duration::from_secs);
            let result = RunResult::Failure { failures: self.failures, is_transient, retry_after };
            self.next_at = backoff::next(now, EVERY, result, jitter);
            return;
        }

        if !outcome.may_mean_closed() {
            self.search = None;
        }
        self.failures = 0;
        self.failing_since = None;
        self.error = None;
        self.next_at = now.after(EVERY + Duration::from_millis(jitter % SPREAD_MILLIS));
        self.record_result(outcome, now);
    }

    /// Updates the state and the validators after a check that did not fail.
    fn record_result(&mut self, outcome: CheckOutcome, now: Timestamp) {
        let is_unchanged = matches!(
            outcome,
            CheckOutcome::Unchanged(_) | CheckOutcome::Shared(SharedLinkFile { is_new: false, .. })
        );
        match outcome {
            CheckOutcome::Other(state, reason, validators) => {
                self.state = state;
                self.reason = reason;
                self.known = Some((validators, now));
            }
            CheckOutcome::Refused(error) => {
                self.state = LinkState::Refused;
                self.reason = Some(error.to_string());
                self.known = Some((Validators::default(), now));
            }
            CheckOutcome::NoTable(reason) => {
                self.state = LinkState::Page;
                self.reason = Some(reason.to_owned());
                self.known = None;
            }
            CheckOutcome::Shared(SharedLinkFile { is_new, bytes, validators, warning }) => {
                self.state = LinkState::Shared;
                self.reason = warning;
                self.known = Some((validators, now));
                if is_new || self.shared_at.is_none() {
                    self.shared_at = Some(now);
                }
                self.bytes = bytes;
                self.is_restored = false;
            }
            CheckOutcome::Early => self.next_at = self.shared_at.unwrap_or(now).after(EVERY),
            CheckOutcome::Unchanged(Some(validators)) => {
                self.end_hold();
                self.known = Some((validators, now));
            }
            CheckOutcome::Unchanged(None)
            | CheckOutcome::Failed(_)
            | CheckOutcome::BadResponse(_)
            | CheckOutcome::NotNow(_)
            | CheckOutcome::NotStored => {}
        }

        if is_unchanged && self.state == LinkState::Shared {
            self.unchanged_at = Some(now);
        }
    }

    pub(super) const fn is_failing(&self) -> bool {
        self.failures > 0
    }

    pub(super) fn is_gone(&self) -> bool {
        let over = self.asked_at.zip(self.failing_since).map(|(last, since)| last.since(since));
        self.failures >= GONE_TRIES && over.is_some_and(|over| over >= GONE_AFTER)
    }

    /// Returns whether the link works, or `None` if that is not known.
    pub(super) fn answers(&self) -> Option<bool> {
        match self.state {
            _ if self.is_gone() => Some(false),
            _ if self.is_failing() || !self.is_checked() => None,
            LinkState::New | LinkState::Service | LinkState::Refused => None,
            _ => Some(true),
        }
    }

    /// Returns the API's view of the link.
    pub(super) fn view(&self) -> Link {
        let is_shared = self.shared_at.is_some() && self.state != LinkState::ByHand;
        Link {
            address: self.wanted.address.clone(),
            dataset: self.wanted.dataset,
            title: self.wanted.title.clone(),
            state: match self.state {
                _ if self.is_gone() => LinkState::Gone,
                _ if self.is_failing() => LinkState::Failing,
                state => state,
            },
            failing_since: self.failing_since,
            reason: self.error.clone().or_else(|| self.reason.clone()),
            asked_at: self.asked_at,
            next_at: self.is_checked().then_some(self.next_at),
            file_name: is_shared.then(|| self.wanted.file_name.clone()),
            shared_at: if is_shared { self.shared_at } else { None },
        }
    }
}
