//! The webhook: notifies the operator's own service of pending votes, membership applications and
//! the node's problems.
//!
//! Messages are signed according to [Standard Webhooks](https://www.standardwebhooks.com).
//!
//! Invariants:
//! - A delivered message is not sent again, but a held edition gets reminders. A failed delivery is
//!   retried with the same id and exponential backoff.
//! - An announced problem is announced once more when it ends. If it returns within an hour, its
//!   next end is announced only after an hour without it, so a flapping problem sends few messages.
//! - Anyone can apply for membership any number of times, so messages have an hourly rate limit.
//! - Names chosen by untrusted applicants cannot produce chat mentions or disguised links.
//! - The URL may contain a secret, so it is never logged.

use core::time::Duration;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};
use std::time::Instant;

use data_encoding::BASE64;
use dela_catalogue::fetch::FetchError;
use dela_catalogue::language::{Language, Words, words};
use dela_os::clock::now;
use dela_os::data_folder;
use dela_os::state_file::StateFile;
use dela_protocol::api::NodeProblem;
use dela_protocol::bucket::Bucket;
use dela_protocol::time::Timestamp;
use hmac::{Hmac, KeyInit as _, Mac as _};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use sha2::Sha256;
use tokio_util::sync::CancellationToken;
use zeroize::Zeroizing;

use super::problems::is_reminder_due;
use crate::fetch::{Limits, Networks, Outbound, ParseNetworkError, Web, check_address};
use crate::identity::key_file;
use crate::identity::key_file::KeyFileError;
use crate::tasks::{Backoff, Reporter, Work};

/// The type of a message about a failing health check.
pub(crate) const HEALTH: &str = "health";
/// The type of a message about any other problem.
pub(crate) const PROBLEM: &str = "problem";
/// The type of a message about the end of a problem.
const RESOLVED: &str = "resolved";

const DELIVERIES: StateFile<BTreeMap<String, DeliveryState>> =
    StateFile::declared(data_folder::TOLD);

const IS_OVER: Words = words("Inte längre ett problem", "No longer a problem");
const REMINDER: Words = words("Påminnelse", "Reminder");

/// How often the node checks for new notices. Votes take days, so a minute is soon enough.
const POLL_INTERVAL: Duration = Duration::from_secs(60);

const BACKOFF: Backoff = Backoff::new(POLL_INTERVAL, Duration::from_secs(4 * 60 * 60));

static DELIVERY: Work = Work {
    id: "webhook-delivery",
    what: words("skicka meddelanden till sin webhook", "deliver messages to its webhook"), // typos: svenska
    backoff: BACKOFF,
};

static SAVING: Work = Work {
    id: "webhook-state",
    what: words("spara vad som skickats till sin webhook", "save the webhook's delivery state"), // typos: svenska
    backoff: BACKOFF,
};

/// How long a notice must be gone before its return counts as new. A disk that fills up every few
/// minutes is one problem.
const FLAPPING_WINDOW: Duration = Duration::from_secs(60 * 60);

/// The hourly limit on messages, which is more than a council's motions in a month.
const MESSAGES_PER_HOUR: u64 = 30;

/// The most delivery states kept beyond those of pending notices. Those that ended first are
/// evicted first.
const REMEMBERED_MAX: usize = 1_024;

/// The timeouts for one delivery.
const LIMITS: Limits = Limits {
    connect: Duration::from_secs(10),
    pause: Duration::from_secs(15),
    document: Duration::from_secs(30),
};

/// The minimum length of the secret, from Standard Webhooks.
const SECRET_BYTES_MIN: usize = 24;

/// The settings of the webhook.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct WebhookSettings {
    /// The URL that messages are posted to. Without it, nothing is sent.
    pub url: Option<String>,
    /// A file with the secret that signs the messages.
    pub secret_file: Option<PathBuf>,
    /// The private networks and addresses that the URL may resolve to, besides public ones.
    pub networks: Vec<String>,
    /// The language of the messages: `sv`, the default, or `en`.
    pub language: Option<String>,
}

/// Why the webhook cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum WebhookError {
    /// The URL is invalid.
    #[error("`webhook.url`: {0}")]
    Address(FetchError),
    /// A network is invalid.
    #[error("`webhook.networks`: {0}")]
    Network(#[from] ParseNetworkError),
    /// The language is not supported.
    #[error("`webhook.language` is {0}, but must be sv or en")]
    Language(String),
    /// The secret file cannot be read.
    #[error("`webhook.secret_file`: {0}")]
    Secret(#[from] KeyFileError),
    /// The secret is too short, or is not base64.
    #[error(
        "`webhook.secret_file`: {0} does not contain a valid secret: expected at least \
         {SECRET_BYTES_MIN} bytes in base64, such as the output of `openssl rand -base64 32`"
    )]
    NoSecret(PathBuf),
}

/// A validated webhook configuration.
#[derive(Debug, Clone)]
pub struct Webhook {
    address: String,
    secret: Option<Zeroizing<Vec<u8>>>,
    networks: Networks,
    language: Language,
    outbound: Outbound,
}

/// A motion, application or problem that needs a person's attention.
#[derive(Debug, Clone)]
pub struct Notice {
    /// Its id, which is stable for as long as it is pending.
    pub id: String,
    /// Its type: `motion`, `application`, `health` or `problem`.
    pub kind: &'static str,
    /// A one-line summary.
    pub title: String,
    /// The details, which may be empty.
    pub text: String,
    /// When it became pending.
    pub since: Timestamp,
    /// Its representation in the API.
    pub data: Value,
}

/// Everything that the webhook may have to announce.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Notifications {
    /// The pending motions, applications and problems.
    pub notices: Vec<Notice>,
    /// The ids of problems that cannot be confirmed now, and must not be announced as ended.
    pub(crate) unconfirmed: Vec<String>,
}

impl Webhook {
    /// Validates the settings. Returns `None` if they have no URL. Relative paths are resolved
    /// against `data`.
    ///
    /// # Errors
    ///
    /// Fails if a setting is invalid.
    pub fn read(settings: &WebhookSettings, data: &Path) -> Result<Option<Self>, WebhookError> {
        let Some(address) = settings.url.clone() else { return Ok(None) };
        check_address(&address).map_err(WebhookError::Address)?;
        let languages = [Language::Swedish, Language::English];
        let language = match &settings.language {
            None => Language::Swedish,
            Some(tag) => languages
                .into_iter()
                .find(|known| known.tag() == tag)
                .ok_or_else(|| WebhookError::Language(tag.clone()))?,
        };

        let secret = match &settings.secret_file {
            Some(file) => Some(read_secret(&data.join(file))?),
            None => None,
        };
        Ok(Some(Self {
            address,
            secret,
            networks: Networks::read_setting("webhook.networks", &settings.networks)?,
            language,
            outbound: Outbound::default(),
        }))
    }

    /// Uses the operator's proxy and certificate authorities.
    #[must_use]
    pub fn with_outbound(self, outbound: Outbound) -> Self {
        Self { outbound, ..self }
    }

    /// Returns the language of the messages.
    pub fn language(&self) -> Language {
        self.language
    }

    /// Sends a message.
    fn send(
        &self,
        id: &str,
        notice: &Notice,
        at: Timestamp,
        stop: &CancellationToken,
    ) -> Result<(), FetchError> {
        let Notice { kind, title, text, since, data, .. } = notice;
        let message = if text.is_empty() { title.clone() } else { format!("{title}\n{text}") };
        let message = for_chat(&message);
        let body = json!({ "type": kind, "timestamp": since, "text": message, "data": data });
        let body = body.to_string();

        let seconds = at.as_millis() / 1_000;
        let mut headers = vec![("webhook-id", id.to_owned())];
        headers.push(("webhook-timestamp", seconds.to_string()));
        let signed = self.secret.as_ref().map(|secret| signature(secret, id, seconds, &body));
        headers.extend(signed.map(|signed| ("webhook-signature", signed)));

        let networks = self.networks.clone();
        let deadline = Instant::now() + LIMITS.document;
        let web = Web::new(&self.address, networks, LIMITS, deadline, stop.clone(), None);
        web.with_outbound(&self.outbound).post_json(&self.address, &headers, &body)
    }
}

/// Reads a base64 secret, with or without the standard's `whsec_` prefix.
fn read_secret(file: &Path) -> Result<Zeroizing<Vec<u8>>, WebhookError> {
    let text = key_file::read_secret(file)?;
    let secret = BASE64.decode(text.strip_prefix("whsec_").unwrap_or(&text).as_bytes());
    let secret = secret.ok().filter(|secret| secret.len() >= SECRET_BYTES_MIN);
    secret.map(Zeroizing::new).ok_or_else(|| WebhookError::NoSecret(file.to_owned()))
}

/// Replaces the characters that chat services use for mentions and for disguised links.
fn for_chat(text: &str) -> String {
    let plain = |sign| match sign {
        '@' => '＠',
        '<' | '[' => '(',
        '>' | ']' => ')',
        other => other,
    };
    text.chars().map(plain).collect()
}

fn signature(secret: &[u8], id: &str, seconds: u64, body: &str) -> String {
    let mut mac = Hmac::<Sha256>::new_from_slice(secret).expect("HMAC accepts keys of any length");
    mac.update(format!("{id}.{seconds}.{body}").as_bytes());
    format!("v1,{}", BASE64.encode(&mac.finalize().into_bytes()))
}

/// The delivery state of a pending or recently ended notice.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct DeliveryState {
    /// When its latest message became due. This and the notice's id form the message id.
    at: Timestamp,
    is_sent: bool,
    /// When it stopped being pending.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    gone_at: Option<Timestamp>,
    /// The data of the message that announced a problem, until its end is announced too.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    announced: Option<Value>,
    /// Whether the end was announced.
    #[serde(skip_serializing_if = "core::ops::Not::not", default)]
    is_resolved: bool,
    /// Whether the problem began within [`FLAPPING_WINDOW`] of its previous end.
    #[serde(skip_serializing_if = "core::ops::Not::not", default)]
    is_flapping: bool,
}

impl DeliveryState {
    const fn new(at: Timestamp, is_flapping: bool) -> Self {
        Self { at, is_sent: false, gone_at: None, announced: None, is_resolved: false, is_flapping }
    }

    /// Records that the notice is pending.
    fn observe(&mut self, notice: &Notice, now: Timestamp) {
        let gone_at = self.gone_at.take();
        if self.is_resolved {
            let is_flapping = gone_at.is_some_and(|at| now.since(at) < FLAPPING_WINDOW);
            *self = Self::new(now, is_flapping);
        } else if self.is_sent && self.needs_new_message(notice, now) {
            self.at = now;
            self.is_sent = false;
        }
    }

    /// Returns whether a notice that was sent has become urgent, or is due for a reminder.
    fn needs_new_message(&self, notice: &Notice, now: Timestamp) -> bool {
        let is_urgent = |data: &Value| data["state"] == "bad";
        if notice.kind == HEALTH && is_urgent(&notice.data) {
            // A check that becomes urgent is announced even if its warning was.
            return self.announced.as_ref().is_some_and(|data| !is_urgent(data));
        }
        NodeProblem::deserialize(&notice.data)
            .is_ok_and(|problem| is_reminder_due(&problem, self.at, now))
    }

    /// Returns when it ended, unless the end of its problem has yet to be announced.
    const fn finished_at(&self) -> Option<Timestamp> {
        if self.announced.is_none() { self.gone_at } else { None }
    }

    /// Returns a notice as a reminder, if it has been announced before.
    fn reminder(&self, notice: &Notice, language: Language) -> Option<Notice> {
        (notice.kind == PROBLEM && self.announced.is_some()).then(|| Notice {
            title: format!("{}: {}", REMINDER.text(language), notice.title),
            ..notice.clone()
        })
    }

    /// Returns the message about the end of a problem, if it is due.
    fn resolution(&self, id: &str, language: Language, now: Timestamp) -> Option<Notice> {
        let since =
            self.gone_at.filter(|at| !self.is_flapping || now.since(*at) >= FLAPPING_WINDOW)?;
        let data = self.announced.clone()?;
        let cause = data["cause"].as_str().unwrap_or(id);
        let title = format!("{}: {cause}", IS_OVER.text(language));
        let id = format!("{id}-{RESOLVED}");
        Some(Notice { id, kind: RESOLVED, title, text: String::new(), since, data })
    }
}

/// Sends each new notice to the webhook once.
#[derive(Debug)]
pub struct Dispatcher {
    webhook: Webhook,
    file: PathBuf,
    known: BTreeMap<String, DeliveryState>,
    budget: Bucket,
    deliveries: Reporter,
    next_try: Timestamp,
    stop: CancellationToken,
}

impl Dispatcher {
    /// Loads the delivery state from a data folder. If it is unreadable, all pending notices are
    /// sent again.
    pub fn open(webhook: Webhook, data: &Path, stop: CancellationToken) -> Self {
        let file = data.join(data_folder::TOLD);
        let known = DELIVERIES.load(&file).unwrap_or_default();
        let budget =
            Bucket::new(MESSAGES_PER_HOUR, MESSAGES_PER_HOUR, Duration::from_secs(60 * 60));
        let deliveries = DELIVERY.reporter();
        Self { webhook, file, known, budget, deliveries, next_try: Timestamp::default(), stop }
    }

    /// Sends the notices that are not delivered yet. Blocks during delivery.
    ///
    /// # Errors
    ///
    /// Fails if the delivery state cannot be saved. Nothing more is sent in that call.
    pub fn tell(&mut self, notices: &[Notice], now: Timestamp) -> io::Result<()> {
        self.dispatch(&Notifications { notices: notices.to_vec(), unconfirmed: Vec::new() }, now)
    }

    /// Like [`Self::tell`], for notifications that include unconfirmed problems.
    #[doc(hidden)]
    pub fn dispatch(&mut self, pending: &Notifications, now: Timestamp) -> io::Result<()> {
        if self.record_pending(pending, now) {
            self.save()?;
        }

        let language = self.webhook.language;
        let resolution = |(id, delivery): (&String, &DeliveryState)| {
            Some((id.clone(), delivery.resolution(id, language, now)?))
        };
        let resolutions: Vec<(String, Notice)> = self.known.iter().filter_map(resolution).collect();
        let resolved_notices = resolutions.iter().map(|(id, notice)| (id, notice));

        let pending_notices = pending.notices.iter().map(|notice| (&notice.id, notice));
        for (id, notice) in resolved_notices.chain(pending_notices) {
            let is_resolution = notice.kind == RESOLVED;
            let Some(state) = self.known.get(id) else { continue };
            if state.is_sent && !is_resolution {
                continue;
            }

            let due_at = state.at;
            let reminder = state.reminder(notice, language);
            if !self.deliver(reminder.as_ref().unwrap_or(notice), due_at, now) {
                break;
            }

            if let Some(delivery) = self.known.get_mut(id) {
                delivery.is_sent = true;
                delivery.is_resolved = is_resolution;
                let is_problem = [HEALTH, PROBLEM].contains(&notice.kind);
                delivery.announced = is_problem.then(|| notice.data.clone());
            }
            self.save()?;
        }
        Ok(())
    }

    /// Sends a message unless the backoff or the rate limit forbids it. Returns whether it arrived.
    fn deliver(&mut self, notice: &Notice, first_seen: Timestamp, now: Timestamp) -> bool {
        // A later time was set while the clock was ahead.
        let is_paused = now < self.next_try && self.next_try.since(now) <= BACKOFF.pause(u32::MAX);
        if is_paused || !self.budget.take(1, now) {
            return false;
        }
        let id = format!("{}-{}", notice.id, first_seen.as_millis());
        let sent = self.webhook.send(&id, notice, now, &self.stop);
        // The reporter returns a pause only after a failure.
        let pause = self.deliveries.record(sent.map_err(|error| failure_reason(&error)));
        self.next_try = pause.map_or_default(|pause| now.after(pause));
        pause.is_none()
    }

    /// Records which notices are pending and which are gone. Returns whether anything changed.
    fn record_pending(&mut self, pending: &Notifications, now: Timestamp) -> bool {
        let before = self.known.clone();
        let Notifications { notices, unconfirmed } = pending;
        for notice in notices {
            let delivery = self.known.entry(notice.id.clone());
            delivery.or_insert(DeliveryState::new(now, false)).observe(notice, now);
        }

        let waiting: BTreeSet<&String> =
            notices.iter().map(|notice| &notice.id).chain(unconfirmed).collect();
        for (_, delivery) in self.known.iter_mut().filter(|(id, _)| !waiting.contains(id)) {
            delivery.gone_at.get_or_insert(now);
        }

        self.forget_finished(notices.len().saturating_add(REMEMBERED_MAX), now);
        self.known != before
    }

    /// Forgets the notices that finished long ago, and then the oldest others until `count_max` remain.
    fn forget_finished(&mut self, count_max: usize, now: Timestamp) {
        self.known.retain(|_, delivery| {
            delivery.finished_at().is_none_or(|at| now.since(at) < FLAPPING_WINDOW)
        });
        while self.known.len() > count_max {
            let finished =
                self.known.iter().filter_map(|(id, delivery)| Some((delivery.finished_at()?, id)));
            let Some(oldest) = finished.min().map(|(_, id)| id.clone()) else { break };
            self.known.remove(&oldest);
        }
    }

    fn save(&self) -> io::Result<()> {
        DELIVERIES.write(&self.file, &self.known)
    }
}

/// Describes a failed delivery without revealing the URL.
fn failure_reason(error: &FetchError) -> String {
    match error {
        FetchError::Status { status, .. } => format!("the server returned status {status}"),
        FetchError::Refused { reason, .. } | FetchError::Unreachable { reason, .. } => {
            reason.clone()
        }
        FetchError::TooLong { .. } => "the response is too large".to_owned(),
    }
}

/// Sends new notices until the node stops. `pending_notices` returns `None` if they cannot be
/// determined at the moment.
pub async fn follow(
    dispatcher: Dispatcher,
    pending_notices: impl Fn() -> Option<Vec<Notice>> + Clone + Send + 'static,
) {
    let pending_notices =
        move || Some(Notifications { notices: pending_notices()?, unconfirmed: Vec::new() });
    follow_notifications(dispatcher, pending_notices).await;
}

/// Like [`follow`], for notifications that include unconfirmed problems.
pub async fn follow_notifications(
    mut dispatcher: Dispatcher,
    pending_notices: impl Fn() -> Option<Notifications> + Send + 'static,
) {
    let stop = dispatcher.stop.clone();
    // It was opened outside this task.
    dispatcher.deliveries = DELIVERY.reporter();
    let step = move || {
        let Some(pending) = pending_notices() else { return Ok(POLL_INTERVAL) };
        dispatcher.dispatch(&pending, now()).map(|()| POLL_INTERVAL)
    };
    SAVING.repeat(&stop, step).await;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_are_signed_as_the_standard_signs_its_example() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("secret");
        key_file::write(&file, b"whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw\n", 0o600).unwrap();
        let secret = read_secret(&file).unwrap();
        let id = "msg_p5jXN8AQM9LWM0D4loKWxJek";
        let signed = signature(&secret, id, 1_614_265_330, r#"{"test": 2432232314}"#);
        assert_eq!(signed, "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=");
    }

    #[test]
    fn a_name_cannot_mention_anyone_in_a_chat() {
        let name = "@all <!channel> [Ekby](https://evil.example)";
        assert_eq!(for_chat(name), "＠all (!channel) (Ekby)(https://evil.example)");
    }

    fn valid_settings() -> WebhookSettings {
        let url = Some("https://hook.example/x".to_owned());
        WebhookSettings { url, ..WebhookSettings::default() }
    }

    #[test]
    fn a_webhook_is_on_only_if_it_has_a_url() {
        let folder = tempfile::tempdir().unwrap();
        let without_url = WebhookSettings { url: None, ..valid_settings() };

        assert!(Webhook::read(&valid_settings(), folder.path()).unwrap().is_some());
        assert!(Webhook::read(&without_url, folder.path()).unwrap().is_none());
    }

    #[test]
    fn an_invalid_setting_is_named() {
        let folder = tempfile::tempdir().unwrap();
        key_file::write(&folder.path().join("short"), b"aGVq", 0o600).unwrap();
        let valid = valid_settings;

        for (name, settings) in [
            ("url", WebhookSettings { url: Some("ftp://hook.example".to_owned()), ..valid() }),
            ("networks", WebhookSettings { networks: vec!["inside".to_owned()], ..valid() }),
            ("language", WebhookSettings { language: Some("fi".to_owned()), ..valid() }),
            ("secret_file", WebhookSettings { secret_file: Some("none".into()), ..valid() }),
            ("secret_file", WebhookSettings { secret_file: Some("short".into()), ..valid() }),
        ] {
            let error = Webhook::read(&settings, folder.path()).unwrap_err().to_string();
            assert!(error.starts_with(&format!("`webhook.{name}`")), "{error}");
        }
    }
}
