//! E-mail about problems: one digest of those that have begun and ended, for each recipient.
//!
//! Invariants: a problem counts as reported only once the server has accepted the message. A message
//! has no technical details, which may be internal. A password is sent only over TLS.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use dela_catalogue::language::Language;
use dela_os::state_file::StateFile;
use lettre::message::header::{HeaderName, HeaderValue};
use lettre::message::{Mailbox, SinglePart};
use lettre::{Message, SmtpTransport, Transport as _};
use parking_lot::Mutex;

use self::digest::{Digest, Reported};
use super::health::Localiser;
use super::problems::{CurrentProblems, Problem};
use crate::fetch::Outbound;
use crate::sandbox::on_thread;
use crate::tasks::spawn_blocking;

mod digest;
mod settings;
#[cfg(test)]
mod tests;

pub use settings::MailSettings;

pub(crate) const KIND: &str = "mail";

/// How long a relay may take to acknowledge a message (RFC 5321, section 4.5.3.2.6). A client that gives
/// up earlier sends the message again, although it was delivered.
const REPLY_TIMEOUT: Duration = Duration::from_secs(10 * 60);

/// The same for a test message, for which a person is waiting.
const TEST_TIMEOUT: Duration = Duration::from_secs(20);

/// The file with the problems that each recipient knows of.
const FILE_NAME: &str = "mailed";
const MAILED: StateFile<BTreeMap<String, Reported>> = StateFile::declared(FILE_NAME);

/// The state of the digests, by each recipient's address.
#[derive(Debug, Default)]
struct DigestState {
    reported: BTreeMap<String, Reported>,
    /// Since when the problems have differed from the reported ones.
    changed_since: BTreeMap<String, Instant>,
}

/// Sends e-mail.
#[derive(Debug)]
pub struct Mailer {
    transport: SmtpTransport,
    test_transport: SmtpTransport,
    from: Mailbox,
    recipients: Vec<(Mailbox, Language)>,
    delay: Duration,
    /// The URL of the node, for links.
    site: String,
    file: PathBuf,
    /// The error of the last message to each recipient, if it failed.
    errors: Mutex<BTreeMap<String, String>>,
}

impl Mailer {
    /// Validates the settings. Returns `None` if they name no server.
    pub(crate) fn new(
        settings: &MailSettings,
        data: &Path,
        site: &str,
        outbound: &Outbound,
    ) -> Result<Option<Self>, String> {
        let connect = |timeout| settings.transport(data, site, outbound, timeout);
        let (Some(transport), Some(test_transport)) =
            (connect(REPLY_TIMEOUT)?, connect(TEST_TIMEOUT)?)
        else {
            return Ok(None);
        };
        Ok(Some(Self {
            transport,
            test_transport,
            from: settings.sender()?,
            recipients: settings.recipients()?,
            delay: Duration::from_secs(settings.delay_seconds.into()),
            site: site.trim_end_matches('/').to_owned(),
            file: data.join(FILE_NAME),
            errors: Mutex::default(),
        }))
    }

    /// Returns the addresses of the recipients.
    pub fn recipients(&self) -> Vec<String> {
        self.recipients.iter().map(|(to, _)| to.email.to_string()).collect()
    }

    /// Sends a test message to every recipient. Blocks, and returns all errors.
    pub fn test(&self) -> Result<(), String> {
        let sent = self.recipients.iter().map(|(to, language)| {
            let say = Localiser(*language);
            let site = &self.site;
            let text = say.of(
                format!("E-posten fungerar. Du får ett meddelande när {site} behöver dig."),
                format!("E-mail works. You will get a message when {site} needs you."),
            );
            self.send(
                &self.test_transport,
                to,
                say.of("Dela: testmeddelande", "Dela: test message"),
                text,
            )
        });
        let errors: Vec<String> = sent.filter_map(Result::err).collect();
        if errors.is_empty() { Ok(()) } else { Err(errors.join("; ")) }
    }

    fn send(
        &self,
        transport: &SmtpTransport,
        to: &Mailbox,
        subject: String,
        text: String,
    ) -> Result<(), String> {
        let id =
            format!("<{:x}@{}>", getrandom::u64().unwrap_or_default(), self.from.email.domain());
        // This header stops out-of-office replies.
        let automatic = HeaderValue::new(
            HeaderName::new_from_ascii_str("Auto-Submitted"),
            "auto-generated".to_owned(),
        );
        let message = Message::builder()
            .from(self.from.clone())
            .to(to.clone())
            .subject(subject)
            .message_id(Some(id))
            .raw_header(automatic)
            .singlepart(SinglePart::plain(text))
            .map_err(|error| error.to_string())?;

        let sent = transport.send(&message).map(drop).map_err(|error| {
            format!("cannot send e-mail to {}: {:.300}", to.email, error.to_string())
        });
        match &sent {
            Ok(()) => self.errors.lock().remove(&to.to_string()),
            Err(error) => self.errors.lock().insert(to.to_string(), error.clone()),
        };
        sent
    }

    /// Returns a problem if the last message to some recipient failed.
    pub(crate) fn problem(&self, say: Localiser) -> Option<Problem> {
        let error = self.errors.lock().values().next()?.clone();
        let cause = say.of("Webbplatsen kan inte skicka e-post.", "The node cannot send e-mail.");
        let remedy = say.of(
            "Skicka ett testmeddelande när felet är rättat. Se inställningarna i `[mail]`.",
            "Send a test message once the fault is corrected. Check the settings in `[mail]`.",
        );
        Some(Problem::new(KIND, "delivery", cause, remedy).with_detail(error))
    }

    fn load_state(&self) -> DigestState {
        // If the file is damaged, the current problems are reported again.
        let reported = MAILED.load(&self.file).unwrap_or_default();
        DigestState { reported, ..DigestState::default() }
    }

    /// Sends a recipient a digest, if there have been changes for the delay. Blocks.
    fn send_digest_if_due(
        &self,
        state: &mut DigestState,
        (to, language): &(Mailbox, Language),
        current: &CurrentProblems,
        now: Instant,
    ) {
        let address = to.email.to_string();
        let changed_since = state.changed_since.remove(&address).unwrap_or(now);
        let reported = state.reported.entry(address.clone()).or_default();
        let Some(digest) = Digest::new(reported, current, &self.site, *language) else { return };
        if now.duration_since(changed_since) < self.delay {
            state.changed_since.insert(address, changed_since);
            return;
        }

        // `send` turns a failure into a problem.
        if let Err(error) = self.send(&self.transport, to, digest.subject, digest.text) {
            tracing::warn!("{error}; will retry");
            return;
        }
        *reported = digest.reported;
        if let Err(error) = MAILED.write(&self.file, &state.reported) {
            tracing::warn!(%error, "could not record an e-mail; a restart repeats it");
        }
    }

    /// Checks for problems at intervals, and sends the digests. Never returns.
    pub async fn follow(
        self: Arc<Self>,
        examine: impl Fn(Language) -> Option<CurrentProblems> + Clone + Send + 'static,
    ) {
        let state = Arc::new(Mutex::new(self.load_state()));
        let interval = (self.delay / 10).clamp(Duration::from_secs(1), Duration::from_secs(60));
        loop {
            tokio::time::sleep(interval).await;
            for (to, language) in self.recipients.clone() {
                let examine = examine.clone();
                let current = spawn_blocking(move || examine(language)).await;
                let Ok(Some(current)) = current else { continue };
                let mailer = Arc::clone(&self);
                let state = Arc::clone(&state);
                on_thread(move || {
                    mailer.send_digest_if_due(
                        &mut state.lock(),
                        &(to, language),
                        &current,
                        Instant::now(),
                    );
                })
                .await;
            }
        }
    }
}
