//! E-mail about problems: one digest of those that have begun and ended, for each recipient.
//!
//! Invariants: a problem counts as reported only once the server has accepted the message. A message
//! has no technical details, which may be internal. A password is sent only over TLS.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use dela_catalogue::language::Language;
use dela_os::state_file;
use lettre::message::header::{HeaderName, HeaderValue};
use lettre::message::{Mailbox, SinglePart};
use lettre::{Message, SmtpTransport, Transport as _};
use parking_lot::Mutex;

use super::health::Localiser;
use super::problems::{CurrentProblems, Problem, remedy_page};
use crate::fetch::Outbound;
use crate::sandbox::on_thread;
use crate::tasks::spawn_blocking;

mod settings;

pub use settings::MailSettings;

pub(crate) const KIND: &str = "mail";

/// The file with the problems that each recipient knows of.
const FILE_NAME: &str = "mailed";
const FORM: &str = "dela mailed 1";

/// The causes of reported problems, by their ids.
type Reported = BTreeMap<String, String>;

/// Sends e-mail.
#[derive(Debug)]
pub struct Mailer {
    transport: SmtpTransport,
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
        let Some(transport) = settings.transport(data, outbound)? else { return Ok(None) };
        Ok(Some(Self {
            transport,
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

    /// Sends a test message to every recipient. Blocks, and returns the first error.
    pub fn test(&self) -> Result<(), String> {
        self.recipients.iter().try_for_each(|(to, language)| {
            let (say, site) = (Localiser(*language), &self.site);
            let text = say.of(
                format!("E-posten fungerar. Du får ett meddelande när {site} behöver dig."),
                format!("E-mail works. You will get a message when {site} needs you."),
            );
            self.send(to, say.of("Dela: testmeddelande", "Dela: test message"), text)
        })
    }

    fn send(&self, to: &Mailbox, subject: String, text: String) -> Result<(), String> {
        let id =
            format!("<{:x}@{}>", getrandom::u64().unwrap_or_default(), self.from.email.domain());
        // This header stops out-of-office replies.
        let automatic = HeaderValue::new(
            HeaderName::new_from_ascii_str("Auto-Submitted"),
            "auto-generated".to_owned(),
        );
        let message = Message::builder().from(self.from.clone()).to(to.clone()).subject(subject);
        let message = message.message_id(Some(id)).raw_header(automatic);
        let message = message.singlepart(SinglePart::plain(text)).map_err(|it| it.to_string())?;
        let sent = self.transport.send(&message).map(drop);
        let sent = sent.map_err(|error| {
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
        let cause = say.of("Noden kan inte skicka e-post.", "The node cannot send e-mail.");
        let remedy = say.of(
            "Skicka ett testmeddelande när felet är rättat. Se inställningarna i `[mail]`.",
            "Send a test message once the fault is corrected. Check the settings in `[mail]`.",
        );
        Some(Problem::new(KIND, "delivery", cause, remedy).with_detail(error))
    }

    /// Returns the subject and the text about the changes since `known`, and updates that.
    fn digest(
        &self,
        known: &mut Reported,
        current: &CurrentProblems,
        say: Localiser,
    ) -> Option<(String, String)> {
        let (mut begun, mut ended, site) = (Vec::new(), Vec::new(), &self.site);
        known.retain(|id, cause| {
            let lasts =
                current.unconfirmed.contains(id) || current.list.iter().any(|it| it.id == *id);
            ended.extend((!lasts).then(|| format!("* {cause}\n")));
            lasts
        });
        for problem in current.list.iter().filter(|it| it.kind != KIND) {
            if known.insert(problem.id.clone(), problem.cause.clone()).is_none() {
                let page = remedy_page(problem).unwrap_or("/share/health");
                let link = format!("{site}{page}?lang={}", say.0.tag());
                begun.push(format!("* {}\n  {}\n  {link}\n", problem.cause, problem.remedy));
            }
        }
        let sections = [
            (say.of("Nya problem", "New problems"), begun),
            (say.of("Lösta problem", "Resolved problems"), ended),
        ];
        let sections = sections.into_iter().filter(|(_, items)| !items.is_empty());
        let (counts, texts): (Vec<_>, Vec<_>) = sections
            .map(|(name, items)| {
                (format!("{name} ({})", items.len()), format!("{name}\n\n{}", items.join("\n")))
            })
            .unzip();
        let text = format!("{}\n-- \n{site}/share\n", texts.join("\n"));
        (!texts.is_empty()).then(|| (format!("Dela: {}", counts.join(", ")), text))
    }

    /// Sends each recipient a digest once there have been changes for the delay. Never returns.
    pub async fn follow(
        self: Arc<Self>,
        examine: impl Fn(Language) -> Option<CurrentProblems> + Clone + Send + 'static,
    ) {
        // If the file is damaged, the current problems are reported again.
        let mut reported: BTreeMap<String, Reported> =
            state_file::read(&self.file, FORM).unwrap_or_default();
        let mut changed_since = BTreeMap::new();
        let interval = (self.delay / 10).clamp(Duration::from_secs(1), Duration::from_secs(60));
        loop {
            tokio::time::sleep(interval).await;
            for (to, language) in self.recipients.clone() {
                let (key, examine) = (to.email.to_string(), examine.clone());
                let current = spawn_blocking(move || examine(language)).await;
                let Ok(Some(current)) = current else { continue };
                let (mut after, since) =
                    (reported.clone(), changed_since.remove(&key).unwrap_or_else(Instant::now));
                let known = after.entry(key.clone()).or_default();
                let Some((subject, text)) = self.digest(known, &current, Localiser(language))
                else {
                    continue;
                };
                if since.elapsed() < self.delay {
                    changed_since.insert(key, since);
                    continue;
                }
                let mailer = Arc::clone(&self);
                let sent = on_thread(move || {
                    let sent = mailer.send(&to, subject, text);
                    sent.inspect_err(|error| tracing::warn!("{error}; will retry")).ok()?;
                    if let Err(error) = state_file::write(&mailer.file, FORM, &after) {
                        tracing::warn!(%error, "could not record an e-mail; a restart repeats it");
                    }
                    Some(after)
                });
                reported = sent.await.flatten().unwrap_or(reported);
            }
        }
    }
}
