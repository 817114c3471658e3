//! The inbox: submissions from the public through the web UI, waiting for review.
//!
//! Submissions stay on this node. One is published only when the agency signs it as a note.
//!
//! Invariants:
//! - Submissions are limited per sender, in number, in size and in age, including across restarts.
//! - A full inbox evicts spam first: the submissions that look most like spam, from the networks
//!   that sent the most, oldest first. A single genuine question from a separate network is evicted
//!   last.
//! - The only data stored about a sender are the submission and a keyed hash of their network,
//!   which only this node can compute. The hash and the name are deleted once it has been handled.
//! - A clock that is briefly wrong deletes no submission, neither then nor later.
//! - Only the sender knows the URL of the reply.
//! - An answer is private until a person publishes it in a second step.

use core::net::IpAddr;
use core::time::Duration;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::{fs, io};

use data_encoding::HEXLOWER;
use dela_catalogue::language::words;
use dela_os::atomic_file;
use dela_os::clock::{self, SteadyClock};
use dela_os::state_file::StateFile;
use dela_protocol::id::EntityId;
use dela_protocol::note::NoteKind;
use dela_protocol::time::Timestamp;
use parking_lot::{Mutex, MutexGuard};
use serde::{Deserialize, Serialize};
use tokio_util::sync::CancellationToken;

use crate::identity::random_bytes;
use crate::tasks::{Backoff, Work};

/// The maximum number of pending submissions: more than staff read in a week.
const WAITING_MAX: usize = 200;

/// How many of them may come from one network. A school class shares one IP address.
const OF_NETWORK_MAX: usize = 5;

/// How many handled submissions are kept, so that their senders can see the outcome.
const HANDLED_MAX: usize = 1_000;

/// How long a pending submission is kept, and how long its outcome stays visible.
const PENDING_KEPT_FOR: Duration = Duration::from_secs(90 * DAY);
const HANDLED_KEPT_FOR: Duration = Duration::from_secs(365 * DAY);

const DAY: u64 = 24 * 60 * 60;

/// How often expired submissions are deleted. A node that is off every night doubts its clock at
/// each start, so once a day would not be enough.
const TIDIED_EVERY: Duration = Duration::from_secs(10 * 60);

/// A form that is submitted sooner than this was probably not filled in by a person.
const FILL_TIME_MIN: Duration = Duration::from_secs(4);

/// How long a form stays valid after it was served. A sender may take a day to write.
const FORM_VALID: Duration = Duration::from_secs(DAY);

/// The maximum length of a title, name or URL.
pub const LINE_CHARS_MAX: usize = 200;

/// The maximum length of the text: about one page.
pub const TEXT_CHARS_MAX: usize = 3_000;

/// The maximum size of a submission's file. It allows for escaped texts with four bytes per
/// character.
const FILE_BYTES_MAX: u64 = 64 * 1024;

const FILE: StateFile<Received> = StateFile::declared("inbox/*.json").limited_to(FILE_BYTES_MAX);

static TIDYING: Work = Work {
    id: "inbox-cleanup",
    what: words("radera gamla meddelanden från allmänheten", "delete expired submissions"),
    backoff: Backoff::new(Duration::from_secs(60), TIDIED_EVERY),
};

/// The file with the secret key that hashes networks and authenticates forms.
const KEY: &str = "key";

/// The id of a submission. It is also the secret in the URL of the reply.
pub type LetterId = String;

/// The contents of a submission from the public.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Submission {
    /// Whether it is a request for data, a question or a reported use.
    pub kind: NoteKind,
    /// A one-line summary.
    pub title: String,
    /// The full text.
    pub text: String,
    /// The sender's chosen name, which may be empty.
    pub creator: String,
    /// The URL of the sender's work.
    pub page: String,
    /// Its subjects: IRIs of datasets or of existing requests.
    pub about: Vec<String>,
    /// Its language: `sv` or `en`.
    pub language: String,
}

/// The agency's decision on a submission.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Outcome {
    /// The agency published it as this note.
    Published(EntityId),
    /// The agency has not published it, and gave the sender this answer or reason.
    PassedOver(String),
}

/// A submission in the inbox.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Received {
    /// Its id.
    pub id: LetterId,
    /// When it was received or, once it has an outcome, when it was handled.
    pub at: Timestamp,
    /// Its contents. The sender's name and page are erased once it has been handled.
    pub letter: Submission,
    /// The decision, or `None` while it is pending.
    pub outcome: Option<Outcome>,
    /// Its origin, which is cleared once it has been handled.
    from: Origin,
    /// The private answer of a message that is also published.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    earlier_answer: Option<String>,
}

impl Received {
    /// Returns the answer that only the sender can read.
    #[doc(hidden)]
    pub fn private_answer(&self) -> Option<&str> {
        match &self.outcome {
            Some(Outcome::PassedOver(answer)) => Some(answer),
            _ => self.earlier_answer.as_deref(),
        }
    }

    fn is_pending(&self) -> bool {
        self.outcome.is_none()
    }
}

/// The origin of a submission, as keyed hashes that only this node can compute.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Origin {
    /// The network of one household, school or office.
    network: u64,
    /// The wider address block, whose networks often have one owner.
    region: u64,
    /// The hash of the form token and the contents, which detects a repeated submission.
    form: u64,
    /// The spam score; see [`spam_score`].
    doubts: u8,
}

/// The reason that a submission is rejected.
#[derive(Debug, thiserror::Error)]
pub enum InboxError {
    /// The form token is invalid or has expired.
    #[error("the form has expired or was not served by this node")]
    Form,
    /// The sender's network has reached its limit of pending submissions.
    #[error("{OF_NETWORK_MAX} submissions from the same network are already waiting for review")]
    TooMany,
    /// The inbox is full, and the new submission would be the first to be evicted.
    #[error("the inbox is full")]
    Full,
    /// It cannot be saved.
    #[error("cannot save the submission: {0}")]
    Disk(#[from] io::Error),
}

/// The inbox. Clones share their state.
#[derive(Debug, Clone)]
pub struct Inbox {
    inner: Arc<Inner>,
}

#[derive(Debug)]
struct Inner {
    folder: PathBuf,
    clock: SteadyClock,
    key: [u8; 32],
    /// The number of form tokens issued since startup.
    forms_shown: AtomicU64,
    letters: Mutex<BTreeMap<LetterId, Received>>,
}

impl Inbox {
    /// Opens the inbox in a folder, creating it if needed. Damaged submissions are set aside.
    pub fn open(folder: PathBuf) -> io::Result<Self> {
        let key = load_or_create_key(&folder.join(KEY))?;

        let mut letters = BTreeMap::new();
        for entry in fs::read_dir(&folder)? {
            let path = entry?.path();
            if path.extension().is_some_and(|extension| extension == "json") {
                letters.extend(FILE.load(&path).map(|letter| (letter.id.clone(), letter)));
            }
        }

        let forms_shown = AtomicU64::new(0);
        let letters = Mutex::new(letters);
        let clock = SteadyClock::of(atomic_file::folder_of(&folder));
        Ok(Self { inner: Arc::new(Inner { folder, clock, key, forms_shown, letters }) })
    }

    /// Returns a unique token for a form. It proves that this node served the form, to which
    /// network and when.
    pub fn form(&self, from: IpAddr, now: Timestamp) -> String {
        let seconds = now.as_millis() / 1_000;
        let count = self.inner.forms_shown.fetch_add(1, Ordering::Relaxed);
        let unique = [now.as_millis().to_be_bytes(), count.to_be_bytes()];
        let nonce = self.keyed_hash("nonce", unique.as_flattened());
        format!("{seconds}-{nonce:016x}-{:016x}", self.seal(from, seconds, nonce))
    }

    /// Stores a submission, and returns the id with which its sender can look up the reply.
    pub fn receive(
        &self,
        letter: Submission,
        form: &str,
        from: IpAddr,
        now: Timestamp,
    ) -> Result<LetterId, InboxError> {
        let form_age = self.form_age(form, from, now).ok_or(InboxError::Form)?;
        // The hash covers the contents, because two people at one computer may submit the same
        // form.
        let submitted = serde_json::to_vec(&(form, &letter)).map_err(io::Error::from)?;
        let form_hash = self.keyed_hash("form", &submitted);
        let prefixes = AddressPrefixes::of(from);

        let mut letters = self.letters();
        // This must not turn the sender away. The periodic cleanup repeats it, and reports a failure.
        self.delete_expired(&mut letters, now).ok();
        if let Some(duplicate) = letters.values().find(|other| other.from.form == form_hash) {
            return Ok(duplicate.id.clone());
        }

        let origin = Origin {
            network: self.keyed_hash("network", &prefixes.network),
            region: self.keyed_hash("region", &prefixes.region),
            form: form_hash,
            doubts: spam_score(&letter, form_age, letters.values()),
        };
        let pending_from_network = letters
            .values()
            .filter(|other| other.is_pending() && other.from.network == origin.network)
            .count();
        if pending_from_network >= OF_NETWORK_MAX {
            return Err(InboxError::TooMany);
        }

        let id = HEXLOWER.encode(&random_bytes::<16>()?);
        let received = Received {
            id: id.clone(),
            at: self.inner.clock.bounds(now).latest,
            letter,
            outcome: None,
            from: origin,
            earlier_answer: None,
        };
        self.store_within_limit(&mut letters, received)?;
        Ok(id)
    }

    /// Stores a new submission. If the inbox is full, another one is evicted.
    fn store_within_limit(
        &self,
        letters: &mut BTreeMap<LetterId, Received>,
        received: Received,
    ) -> Result<(), InboxError> {
        let id = received.id.clone();
        let pending_count = letters.values().filter(|other| other.is_pending()).count();
        let mut evicted = None;
        if pending_count >= WAITING_MAX {
            match eviction_candidate(letters.values().chain([&received])) {
                Some(candidate) if candidate != id => evicted = Some(candidate),
                _ => return Err(InboxError::Full),
            }
        }

        self.write(&received)?;
        letters.insert(id.clone(), received);
        if let Some(evicted) = evicted
            && let Err(error) = self.remove(letters, &evicted)
        {
            // The inbox must not grow beyond its limit.
            self.remove(letters, &id)?;
            return Err(error.into());
        }
        Ok(())
    }

    /// Returns the pending submissions, ordered by spam score and then oldest first.
    pub fn waiting(&self) -> Vec<Received> {
        let letters = self.letters();
        let mut waiting: Vec<_> =
            letters.values().filter(|letter| letter.outcome.is_none()).cloned().collect();
        waiting.sort_by_key(|letter| (letter.from.doubts, letter.at));
        waiting
    }

    /// Returns the submissions that were answered or published, the latest first.
    #[doc(hidden)]
    pub fn answered(&self) -> Vec<Received> {
        let is_answered = |letter: &&Received| letter.outcome.is_some();
        let mut answered: Vec<_> = self.letters().values().filter(is_answered).cloned().collect();
        answered.sort_by_key(|letter| core::cmp::Reverse(letter.at));
        answered
    }

    /// Finds a submission by its id.
    pub fn find(&self, id: &str) -> Option<Received> {
        self.letters().get(id).cloned()
    }

    /// Records the outcome of a submission, and erases its sender. Its text stays beside a private answer.
    pub fn settle(&self, id: &str, outcome: Outcome, now: Timestamp) -> io::Result<()> {
        let mut letters = self.letters();
        let Some(received) = letters.get_mut(id) else { return Ok(()) };
        let Submission { kind, title, mut text, language, about, .. } = received.letter.clone();
        // A published submission stays published, and keeps a private answer beside that outcome.
        let (outcome, earlier_answer) = match (received.outcome.clone(), outcome) {
            (Some(published @ Outcome::Published(_)), Outcome::PassedOver(answer)) => {
                (published, Some(answer))
            }
            (_, published @ Outcome::Published(_)) => {
                (published, received.private_answer().map(str::to_owned))
            }
            (_, outcome) => (outcome, None),
        };

        // The text stays only where the sender reads it beside a private answer.
        let is_answered_privately =
            matches!(&outcome, Outcome::PassedOver(answer) if !answer.is_empty());
        if !is_answered_privately {
            text.clear();
        }

        let settled = Received {
            id: id.to_owned(),
            at: self.inner.clock.bounds(now).latest,
            letter: Submission {
                kind,
                title,
                text,
                creator: String::new(),
                page: String::new(),
                about,
                language,
            },
            earlier_answer,
            outcome: Some(outcome),
            from: Origin::default(),
        };

        self.write(&settled)?;
        *received = settled;
        Ok(())
    }

    /// Deletes a submission. If its file cannot be deleted, it stays in the inbox.
    pub fn delete(&self, id: &str) {
        if let Err(error) = self.try_delete(id) {
            tracing::warn!(%error, "could not remove the file of a submission");
        }
    }

    /// Like [`Self::delete`], but returns the error.
    #[doc(hidden)]
    pub fn try_delete(&self, id: &str) -> io::Result<()> {
        self.remove(&mut self.letters(), id)
    }

    /// Deletes expired submissions periodically, until `stop` is cancelled.
    pub async fn tidy(self, stop: CancellationToken) {
        let step =
            move || self.delete_expired(&mut self.letters(), clock::now()).map(|()| TIDIED_EVERY);
        TIDYING.repeat(&stop, step).await;
    }

    fn letters(&self) -> MutexGuard<'_, BTreeMap<LetterId, Received>> {
        self.inner.letters.lock()
    }

    fn path(&self, id: &str) -> PathBuf {
        self.inner.folder.join(format!("{id}.json"))
    }

    fn write(&self, received: &Received) -> io::Result<()> {
        FILE.write(&self.path(&received.id), received)
    }

    fn remove(&self, letters: &mut BTreeMap<LetterId, Received>, id: &str) -> io::Result<()> {
        if letters.contains_key(id) {
            atomic_file::unless_missing(fs::remove_file(self.path(id)))?;
            letters.remove(id);
        }
        Ok(())
    }

    /// Deletes the submissions that have expired, and the oldest handled ones in excess of
    /// [`HANDLED_MAX`].
    fn delete_expired(
        &self,
        letters: &mut BTreeMap<LetterId, Received>,
        now: Timestamp,
    ) -> io::Result<()> {
        let time = self.inner.clock.bounds(now);
        let is_expired = |letter: &&Received| {
            let retention =
                if letter.outcome.is_none() { PENDING_KEPT_FOR } else { HANDLED_KEPT_FOR };
            time.earliest.since(letter.at) > retention
        };
        let mut to_delete: BTreeSet<_> =
            letters.values().filter(is_expired).map(|letter| letter.id.clone()).collect();

        let mut handled: Vec<_> = letters
            .values()
            .filter(|letter| letter.outcome.is_some())
            .map(|letter| (letter.at, &letter.id))
            .collect();
        handled.sort_unstable();
        let excess_count = handled.len().saturating_sub(HANDLED_MAX);
        to_delete.extend(handled.iter().take(excess_count).map(|(_, id)| (*id).clone()));

        // One file that cannot be deleted must not keep the others.
        let results: Vec<_> = to_delete.iter().map(|id| self.remove(letters, id)).collect();
        results.into_iter().collect()
    }

    /// Returns the age of a form token, or `None` if it is forged, expired or for another network.
    fn form_age(&self, form: &str, from: IpAddr, now: Timestamp) -> Option<Duration> {
        let (issued_seconds, nonce_and_seal) = form.split_once('-')?;
        let (nonce, seal) = nonce_and_seal.split_once('-')?;
        let issued_seconds = issued_seconds.parse().ok()?;
        let nonce = u64::from_str_radix(nonce, 16).ok()?;
        let seal = u64::from_str_radix(seal, 16).ok()?;

        let is_authentic = seal == self.seal(from, issued_seconds, nonce);
        let now_seconds = now.as_millis() / 1_000;
        let age = Duration::from_secs(now_seconds.checked_sub(issued_seconds)?);
        (is_authentic && age <= FORM_VALID).then_some(age)
    }

    fn seal(&self, from: IpAddr, seconds: u64, nonce: u64) -> u64 {
        let mut sealed = AddressPrefixes::of(from).network;
        sealed.extend(seconds.to_be_bytes());
        sealed.extend(nonce.to_be_bytes());
        self.keyed_hash("seal", &sealed)
    }

    /// Returns a keyed hash of `bytes`. `domain` separates hashes with different purposes.
    fn keyed_hash(&self, domain: &str, bytes: &[u8]) -> u64 {
        let mut hasher = blake3::Hasher::new_keyed(&self.inner.key);
        hasher.update(domain.as_bytes()).update(&[0]).update(bytes);
        hasher.finalize().as_bytes().first_chunk().map_or(0, |bytes| u64::from_be_bytes(*bytes))
    }
}

/// Reads the secret key, or stores a new one if it is missing or damaged.
fn load_or_create_key(path: &Path) -> io::Result<[u8; 32]> {
    if let Ok(bytes) = fs::read(path)
        && let Ok(key) = <[u8; 32]>::try_from(bytes)
    {
        return Ok(key);
    }

    let key = random_bytes()?;
    atomic_file::replace_private(path, &key)?;
    Ok(key)
}

/// The leading bytes of an IP address.
struct AddressPrefixes {
    /// The /24 or /48 prefix.
    network: Vec<u8>,
    /// The /16 or /32 prefix.
    region: Vec<u8>,
}

impl AddressPrefixes {
    fn of(address: IpAddr) -> Self {
        let (bytes, network_bytes, region_bytes) = match address.to_canonical() {
            IpAddr::V4(address) => (address.octets().to_vec(), 3, 2),
            IpAddr::V6(address) => (address.octets().to_vec(), 6, 4),
        };
        let prefix = |length: usize| bytes.iter().take(length).copied().collect();
        Self { network: prefix(network_bytes), region: prefix(region_bytes) }
    }
}

/// Counts the signs of spam: a form filled in too quickly, a URL in the text, and the same text as
/// a pending submission.
fn spam_score<'a>(
    letter: &Submission,
    age: Duration,
    others: impl Iterator<Item = &'a Received>,
) -> u8 {
    let words = normalised_text(letter);
    let mut pending = others.filter(|other| other.outcome.is_none());
    let texts = [&letter.title, &letter.text, &letter.creator];

    let is_too_quick = age < FILL_TIME_MIN;
    let has_url = texts.iter().any(|text| text.contains("://") || text.contains("www."));
    let is_duplicate = pending.any(|other| normalised_text(&other.letter) == words);
    let signs = [is_too_quick, has_url, is_duplicate];
    signs.into_iter().map(u8::from).sum()
}

/// Returns a submission's title and text as lower-case letters only, so that trivial variations
/// compare equal.
fn normalised_text(letter: &Submission) -> String {
    let text = letter.title.chars().chain(letter.text.chars());
    text.filter(|c| c.is_alphabetic()).flat_map(char::to_lowercase).collect()
}

/// Returns the pending submission to evict: the one with the highest spam score, then from the
/// region with the most submissions, then the oldest.
fn eviction_candidate<'a>(letters: impl Iterator<Item = &'a Received>) -> Option<LetterId> {
    let pending: Vec<_> = letters.filter(|letter| letter.outcome.is_none()).collect();
    let mut count_by_region: BTreeMap<u64, usize> = BTreeMap::new();
    for letter in &pending {
        *count_by_region.entry(letter.from.region).or_default() += 1;
    }

    let region_count =
        |letter: &Received| count_by_region.get(&letter.from.region).copied().unwrap_or_default();
    let worst = pending.iter().max_by_key(|letter| {
        (letter.from.doubts, region_count(letter), core::cmp::Reverse(letter.at))
    });
    worst.map(|letter| letter.id.clone())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at_second(seconds: u64) -> Timestamp {
        Timestamp::from_millis(1_800_000_000_000 + seconds * 1_000)
    }

    fn question_titled(title: &str) -> Submission {
        Submission {
            kind: NoteKind::Question,
            title: title.to_owned(),
            text: "Hur ofta uppdateras proverna?".to_owned(),
            creator: String::new(),
            page: String::new(),
            about: Vec::new(),
            language: "sv".to_owned(),
        }
    }

    /// Fetches a form and submits it a minute later.
    fn submit_form(
        inbox: &Inbox,
        from: [u8; 4],
        title: &str,
        seconds: u64,
    ) -> Result<LetterId, InboxError> {
        let from = IpAddr::from(from);
        let form = inbox.form(from, at_second(seconds));
        inbox.receive(question_titled(title), &form, from, at_second(seconds + 60))
    }

    /// Returns a title of letters that is unique to the number.
    fn unique_title(number: u64) -> String {
        number.to_string().bytes().map(|digit| char::from(digit - b'0' + b'a')).collect()
    }

    fn open_inbox(data: &tempfile::TempDir) -> Inbox {
        Inbox::open(data.path().join("inbox")).unwrap()
    }

    const VISITOR: [u8; 4] = [192, 0, 2, 1];

    #[test]
    fn a_waiting_submission_survives_a_restart() {
        let data = tempfile::tempdir().unwrap();
        let inbox = open_inbox(&data);
        submit_form(&inbox, VISITOR, "Badvatten", 0).unwrap();

        assert_eq!(open_inbox(&data).waiting(), inbox.waiting());
    }

    #[test]
    fn a_handled_submission_is_kept_without_its_origin() {
        let data = tempfile::tempdir().unwrap();
        let inbox = open_inbox(&data);
        let id = submit_form(&inbox, VISITOR, "Badvatten", 0).unwrap();
        let outcome = Outcome::PassedOver("Finns redan".to_owned());

        inbox.settle(&id, outcome.clone(), at_second(100)).unwrap();

        assert!(inbox.waiting().is_empty());
        let stored = open_inbox(&data).find(&id).unwrap();
        assert_eq!(stored.outcome, Some(outcome));
        assert_eq!(stored.letter.text, question_titled("Badvatten").text);
        assert_eq!(stored.from, Origin::default());
    }

    #[test]
    fn a_deleted_submission_stays_deleted_after_a_restart() {
        let data = tempfile::tempdir().unwrap();
        let inbox = open_inbox(&data);
        let id = submit_form(&inbox, VISITOR, "Badvatten", 0).unwrap();
        inbox.settle(&id, Outcome::PassedOver("Finns redan".to_owned()), at_second(100)).unwrap();

        inbox.delete(&id);

        assert_eq!(open_inbox(&data).find(&id), None);
    }

    #[test]
    fn a_form_is_accepted_once_and_only_from_the_client_that_got_it() {
        let data = tempfile::tempdir().unwrap();
        let inbox = open_inbox(&data);
        let client = IpAddr::from([192, 0, 2, 1]);
        let other_client = IpAddr::from([198, 51, 100, 1]);
        let form = inbox.form(client, at_second(0));

        for (case, form, from, time) in [
            ("no form", "", client, at_second(60)),
            ("a forged form", "1800000000-0-0", client, at_second(60)),
            ("another client", &form, other_client, at_second(60)),
            ("an expired form", &form, client, at_second(90_000)),
        ] {
            let refused = inbox.receive(question_titled("Skräp"), form, from, time);
            assert!(matches!(refused, Err(InboxError::Form)), "{case}");
        }

        let submit_at = |time| inbox.receive(question_titled("Badvatten"), &form, client, time);
        let first_id = submit_at(at_second(60)).unwrap();
        let repeated_id = submit_at(at_second(61)).unwrap();
        assert_eq!(repeated_id, first_id);
        assert_eq!(inbox.waiting().len(), 1);
    }

    #[test]
    fn two_visitors_behind_one_address_get_separate_submissions() {
        let data = tempfile::tempdir().unwrap();
        let inbox = open_inbox(&data);
        let school = IpAddr::from([192, 0, 2, 1]);
        let first_form = inbox.form(school, at_second(0));
        let second_form = inbox.form(school, at_second(0));
        let submit = |form, title| {
            inbox.receive(question_titled(title), form, school, at_second(60)).unwrap()
        };

        let ids = [
            submit(&first_form, "Skolmat"),
            submit(&second_form, "Skolmat"),
            submit(&first_form, "Färdtjänst"),
        ];

        let titles = ids.each_ref().map(|id| inbox.find(id).unwrap().letter.title);
        assert_eq!(titles, ["Skolmat", "Skolmat", "Färdtjänst"]);
        assert_eq!(BTreeSet::from(ids).len(), 3);
    }

    /// Submits a form at second `number`, from a network that is unique to that number.
    fn submit_from_network(inbox: &Inbox, number: u64, title: &str) {
        let [.., high, low] = number.to_be_bytes();
        drop(submit_form(inbox, [10 + high, low, 1, 1], title, number));
    }

    #[test]
    fn rubbish_from_many_networks_neither_fills_the_inbox_nor_keeps_a_question_out() {
        let data = tempfile::tempdir().unwrap();
        let inbox = open_inbox(&data);

        let early_question =
            submit_form(&inbox, [203, 0, 113, 9], "Varför saknas juli?", 0).unwrap();
        for network in 0..300 {
            submit_from_network(&inbox, network, "Köp nu");
        }
        let late_question = submit_form(&inbox, [203, 0, 113, 77], "Finns sjödjup?", 300).unwrap();
        for network in 300..600 {
            submit_from_network(
                &inbox,
                network,
                &format!("Se www.{}.example", unique_title(network)),
            );
        }

        let waiting = inbox.waiting();
        assert_eq!(waiting.len(), WAITING_MAX);
        let file_count = fs::read_dir(data.path().join("inbox")).unwrap().count();
        assert_eq!(file_count, WAITING_MAX + 1, "the letters and the key");

        // The third is the first spam submission, which had no sign of spam yet.
        let top_three: Vec<_> = waiting[..3].iter().map(|entry| entry.id.clone()).collect();
        assert!(top_three.contains(&early_question), "{waiting:?}");
        assert!(top_three.contains(&late_question), "{waiting:?}");
    }

    #[test]
    fn a_damaged_submission_is_reported_and_the_others_are_kept() {
        let data = tempfile::tempdir().unwrap();
        let inbox = open_inbox(&data);
        let damaged = submit_form(&inbox, VISITOR, "Badvatten", 0).unwrap();
        let intact = submit_form(&inbox, VISITOR, "Skolmat", 0).unwrap();
        fs::write(inbox.path(&damaged), "{").unwrap();

        let restarted = open_inbox(&data);

        assert_eq!(restarted.waiting(), [inbox.find(&intact).unwrap()]);
        assert_eq!(dela_os::data_folder::damage::find(data.path()).len(), 1);
    }

    fn restart_and_submit(data: &tempfile::TempDir, title: &str, now: Timestamp) {
        let inbox = open_inbox(data);
        let from = IpAddr::from(VISITOR);
        inbox.receive(question_titled(title), &inbox.form(from, now), from, now).unwrap();
    }

    #[test]
    fn a_wrong_clock_deletes_no_submission() {
        let system_time = clock::now();
        let much_earlier = Timestamp::from_millis(system_time.as_millis() - 400 * DAY * 1_000);
        let much_later = system_time.after(Duration::from_secs(400 * DAY));

        for real_time in [much_earlier, much_later] {
            let data = tempfile::tempdir().unwrap();
            restart_and_submit(&data, "Före", real_time);

            // The node last ran at the real time, and now finds the system clock 400 days off.
            let jumped_clock = SteadyClock::open(data.path(), Some(real_time));
            restart_and_submit(&data, "Under", system_time);
            drop(jumped_clock);

            restart_and_submit(&data, "Efter", real_time);
            assert_eq!(open_inbox(&data).waiting().len(), 3);
        }
    }

    #[test]
    fn each_network_has_a_quota_that_expired_submissions_free() {
        let data = tempfile::tempdir().unwrap();
        let inbox = open_inbox(&data);
        let (visitor, neighbour) = ([192, 0, 2, 1], [192, 0, 2, 200]);
        for second in 0..OF_NETWORK_MAX as u64 {
            submit_form(&inbox, visitor, &unique_title(second), second).unwrap();
        }

        let over_quota = submit_form(&inbox, neighbour, "En till", 10);
        assert!(matches!(over_quota, Err(InboxError::TooMany)));

        submit_form(&inbox, visitor, "Efter nittio dagar", 91 * DAY).unwrap();
        assert_eq!(inbox.waiting().len(), 1);
    }
}
