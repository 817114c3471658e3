//! Tests of the digest and its delivery, with virtual time and an SMTP server on loopback.

use std::io::{self, BufRead as _, BufReader, Write as _};
use std::net::{TcpListener, TcpStream};

use dela_protocol::api::HealthState;
use dela_protocol::time::Timestamp;
use serde_json::{Value, json};
use tempfile::TempDir;

use super::*;

const ENGLISH: Localiser = Localiser(Language::English);
const SITE: &str = "https://provby.example";
const NOTHING: [&str; 0] = [];

#[derive(Default)]
struct Mailboxes {
    messages: Vec<String>,
    /// The recipient whose mailbox is full.
    full: Option<&'static str>,
}

/// Serves one session of RFC 5321, without extensions.
fn serve(mut stream: &TcpStream, mailboxes: &Mutex<Mailboxes>) -> io::Result<()> {
    let mut lines = BufReader::new(stream).lines().map_while(Result::ok);
    stream.write_all(b"220 mail.provby.example\r\n")?;
    while let Some(command) = lines.next() {
        let is_full = mailboxes.lock().full.is_some_and(|name| command.contains(name));
        let reply = match command.get(..4) {
            Some("RCPT") if is_full => "452 the mailbox is full\r\n",
            Some("DATA") => {
                stream.write_all(b"354 go on\r\n")?;
                let message: Vec<_> = lines.by_ref().take_while(|line| line != ".").collect();
                mailboxes.lock().messages.push(message.join("\n"));
                "250 accepted\r\n"
            }
            Some("QUIT") => return stream.write_all(b"221 bye\r\n"),
            _ => "250 ok\r\n",
        };
        stream.write_all(reply.as_bytes())?;
    }
    Ok(())
}

/// Returns the problems with these ids, such as `job-a`.
fn problems(ids: &[&str]) -> CurrentProblems {
    let list = ids.iter().map(|id| {
        let (kind, subject) = id.split_once('-').unwrap();
        let problem = Problem::new(kind, subject, format!("{id} fails."), "Repair it.".to_owned());
        problem.with_detail("an internal URL".to_owned()).view().clone()
    });
    CurrentProblems { list: list.collect(), ..CurrentProblems::default() }
}

/// Returns a mailer with one English recipient, after replacing the settings in `changes`.
fn mailer_with(folder: &Path, changes: &[(&str, Value)]) -> Result<Mailer, String> {
    let mut settings = json!({
        "host": "127.0.0.1",
        "security": "none",
        "from": "dela@provby.example",
        "to": [{ "address": "drift@provby.example", "language": "en" }],
    });
    for (key, value) in changes {
        settings[key] = value.clone();
    }
    let settings = serde_json::from_value(settings).unwrap();
    Ok(Mailer::new(&settings, folder, &format!("{SITE}/"), &Outbound::default())?.unwrap())
}

/// A mailer with the default delay of ten minutes, and its server.
struct Office {
    mailer: Arc<Mailer>,
    state: DigestState,
    mailboxes: Arc<Mutex<Mailboxes>>,
    start: Instant,
    _folder: TempDir,
}

impl Office {
    fn with_ten_minute_delay() -> Self {
        Self::with_settings(&[])
    }

    fn restart(&mut self) {
        self.state = self.mailer.load_state();
    }

    fn with_settings(changes: &[(&str, Value)]) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let port = ("port", json!(listener.local_addr().unwrap().port()));
        let mailboxes = Arc::<Mutex<Mailboxes>>::default();
        let shared = Arc::clone(&mailboxes);
        std::thread::spawn(move || {
            for stream in listener.incoming() {
                // The client may hang up after an error.
                drop(serve(&stream.unwrap(), &shared));
            }
        });
        let folder = tempfile::tempdir().unwrap();
        let mailer = Arc::new(mailer_with(folder.path(), &[changes, &[port]].concat()).unwrap());
        Self {
            state: mailer.load_state(),
            mailer,
            mailboxes,
            start: Instant::now(),
            _folder: folder,
        }
    }

    /// Runs the check of one minute, and returns the subjects of the messages that it sent.
    fn subjects_sent_at_minute(&mut self, minute: u64, ids: &[&str]) -> Vec<String> {
        let now = self.start + Duration::from_secs(60 * minute);
        for recipient in &self.mailer.recipients {
            self.mailer.send_digest_if_due(&mut self.state, recipient, &problems(ids), now);
        }
        self.take_subjects()
    }

    fn take_subjects(&self) -> Vec<String> {
        let messages = std::mem::take(&mut self.mailboxes.lock().messages);
        let subjects = messages.iter().map(|message| {
            assert!(message.contains("Auto-Submitted: auto-generated"), "{message}");
            assert!(
                message.contains("Message-ID: <") && !message.contains("example//"),
                "{message}"
            );
            message
                .lines()
                .find_map(|line| line.strip_prefix("Subject: Dela: "))
                .unwrap()
                .to_owned()
        });
        subjects.collect()
    }
}

/// Returns the setting for two recipients: `drift` reads English, and `kansli` the default,
/// Swedish.
fn english_and_swedish_recipients() -> (&'static str, Value) {
    let english = json!({ "address": "drift@provby.example", "language": "en" });
    ("to", json!([english, { "address": "kansli@provby.example" }]))
}

#[test]
fn a_digest_links_to_pages_in_its_language() {
    let current = problems(&["job-a"]);
    let digest = Digest::new(&Reported::new(), &current, SITE, Language::Swedish).unwrap();
    assert!(digest.text.contains("/share/jobs?lang=sv"), "{}", digest.text);
}

/// Returns what is stored after a digest of these problems.
fn already_reported(ids: &[&str]) -> Reported {
    Digest::new(&Reported::new(), &problems(ids), SITE, Language::Swedish).unwrap().reported
}

#[test]
fn a_digest_lists_new_and_resolved_problems() {
    let reported = already_reported(&["job-a", "job-b", "job-c"]);
    // Job c is resolved, the state of job b is unknown, and a problem with mail is not mailed.
    let mut current = problems(&["job-a", "job-d", "backup-old", "mail-delivery"]);
    current.unconfirmed.push("job-b".to_owned());

    let digest = Digest::new(&reported, &current, SITE, Language::English).unwrap();

    assert_eq!(digest.subject, "Dela: New problems (2), Resolved problems (1)");
    assert_eq!(
        digest.text,
        "New problems\n\n\
            * job-d fails.\n  Repair it.\n  https://provby.example/share/jobs?lang=en\n\n\
            * backup-old fails.\n  Repair it.\n  https://provby.example/share/health?lang=en\n\n\
            Resolved problems\n\n\
            * job-c fails.\n\n\
            -- \nhttps://provby.example/share\n"
    );
    let still_open: Vec<_> = digest.reported.keys().collect();
    assert_eq!(still_open, ["backup-old", "job-a", "job-b", "job-d"]);
}

#[test]
fn a_reworded_problem_is_not_reported_again() {
    let reported = already_reported(&["job-a", "job-b"]);
    let mut current = problems(&["job-a", "mail-delivery"]);
    current.unconfirmed.push("job-b".to_owned());

    current.list[0].cause = "The same problem in other words.".to_owned();

    assert!(Digest::new(&reported, &current, SITE, Language::English).is_none());
}

#[test]
fn changes_are_gathered_for_the_delay_and_reported_once() {
    let mut office = Office::with_ten_minute_delay();

    assert_eq!(office.subjects_sent_at_minute(0, &["job-a"]), NOTHING);
    assert_eq!(office.subjects_sent_at_minute(9, &["job-a", "job-b"]), NOTHING);
    assert_eq!(office.subjects_sent_at_minute(10, &["job-a", "job-b"]), ["New problems (2)"]);

    assert_eq!(office.subjects_sent_at_minute(11, &["job-a"]), NOTHING);
    assert_eq!(office.subjects_sent_at_minute(21, &["job-a"]), ["Resolved problems (1)"]);
    assert_eq!(office.subjects_sent_at_minute(40, &["job-a"]), NOTHING);

    assert_eq!(office.subjects_sent_at_minute(60, &["job-a", "job-b"]), NOTHING);
    assert_eq!(office.subjects_sent_at_minute(70, &["job-a", "job-b"]), ["New problems (1)"]);
}

#[test]
fn only_a_held_edition_gets_a_weekly_reminder() {
    let mut current = problems(&["edition-a", "job-a"]);
    for problem in &mut current.list {
        problem.state = HealthState::Bad;
        problem.since = Timestamp::default();
    }
    // Both have been reported, and are stored in the format of release 0.3.0.
    let mut stored = json!({ "edition-a": "It is held.", "job-a": "It fails." });

    let mut reminder_days = Vec::new();
    for day in 0..20 {
        current.examined_at = Timestamp::default().after(Duration::from_hours(24 * day));
        let reported = serde_json::from_value(stored.clone()).unwrap();
        if let Some(digest) = Digest::new(&reported, &current, SITE, Language::English) {
            assert_eq!(digest.subject, "Dela: Reminders (1)");
            stored = json!(digest.reported);
            reminder_days.push(day);
        }
    }

    assert_eq!(reminder_days, [7, 14]);
}

#[test]
fn short_outages_send_nothing() {
    let mut office = Office::with_ten_minute_delay();

    for start in [0, 20] {
        assert_eq!(office.subjects_sent_at_minute(start, &["job-a"]), NOTHING);
        assert_eq!(office.subjects_sent_at_minute(start + 6, &[]), NOTHING);
    }
}

#[test]
fn a_restart_repeats_nothing_unless_the_state_is_damaged() {
    let mut office = Office::with_settings(&[("delay_seconds", json!(0))]);
    assert_eq!(office.subjects_sent_at_minute(0, &["job-a"]), ["New problems (1)"]);

    office.restart();
    assert_eq!(office.subjects_sent_at_minute(1, &["job-a"]), NOTHING);

    std::fs::write(&office.mailer.file, "damaged").unwrap();
    office.restart();
    assert_eq!(office.subjects_sent_at_minute(2, &["job-a"]), ["New problems (1)"]);
}

#[test]
fn a_refused_message_is_a_problem_until_it_reaches_that_recipient() {
    let mut office = Office::with_settings(&[english_and_swedish_recipients()]);
    let english_recipient = "drift";

    office.mailboxes.lock().full = Some(english_recipient);
    assert_eq!(office.subjects_sent_at_minute(0, &["job-a"]), NOTHING);
    assert_eq!(office.subjects_sent_at_minute(10, &["job-a"]), ["Nya problem (1)"]);
    let problem = office.mailer.problem(ENGLISH).unwrap();
    assert!(problem.view().detail.as_ref().unwrap().contains("the mailbox is full"));

    office.mailboxes.lock().full = None;
    assert_eq!(office.subjects_sent_at_minute(11, &["job-a"]), NOTHING);
    assert_eq!(office.subjects_sent_at_minute(21, &["job-a"]), ["New problems (1)"]);
    assert!(office.mailer.problem(ENGLISH).is_none());
}

#[test]
fn a_test_message_reaches_every_recipient_whose_mailbox_accepts_it() {
    let office = Office::with_settings(&[english_and_swedish_recipients()]);
    let english_recipient = "drift";

    office.mailboxes.lock().full = Some(english_recipient);
    let error = office.mailer.test().unwrap_err();
    assert!(error.contains("drift@provby.example"));
    assert_eq!(office.take_subjects(), ["testmeddelande"]);

    office.mailboxes.lock().full = None;
    office.mailer.test().unwrap();
    assert_eq!(office.take_subjects(), ["test message", "testmeddelande"]);
}

#[tokio::test(start_paused = true)]
async fn the_background_task_writes_to_each_recipient_in_their_language() {
    let office =
        Office::with_settings(&[english_and_swedish_recipients(), ("delay_seconds", json!(0))]);
    let (sender, mut requested_languages) = tokio::sync::mpsc::channel(1);
    let find_problems = move |language| {
        sender.blocking_send(language).ok()?;
        Some(problems(&["job-a"]))
    };

    tokio::spawn(Arc::clone(&office.mailer).follow(find_problems));
    for _round in 0..3 {
        assert_eq!(requested_languages.recv().await, Some(Language::English));
        assert_eq!(requested_languages.recv().await, Some(Language::Swedish));
    }

    assert_eq!(office.take_subjects(), ["New problems (1)", "Nya problem (1)"]);
}

#[test]
fn nothing_is_sent_to_a_server_that_lacks_the_required_tls() {
    let office = Office::with_settings(&[("security", json!("starttls"))]);
    assert!(office.mailer.test().unwrap_err().contains("STARTTLS"));
    assert_eq!(office.take_subjects(), NOTHING);
}

#[test]
fn unsafe_and_incomplete_settings_are_refused() {
    let folder = tempfile::tempdir().unwrap();
    let german = json!([{ "address": "a@provby.example", "language": "de" }]);

    for (changed_settings, expected) in [
        (vec![("user", json!("dela")), ("password_file", json!("secret"))], "and TLS"),
        (vec![("to", json!([]))], "both `host` and `to`"),
        (vec![("host", Value::Null)], "both `host` and `to`"),
        (vec![("from", json!("dela"))], "not an e-mail address"),
        (vec![("to", german)], "neither sv nor en"),
    ] {
        let error = mailer_with(folder.path(), &changed_settings).unwrap_err();
        assert!(error.contains(expected), "{error}");
    }
}

fn hello_name(configured: Option<&str>, site: &str) -> Option<String> {
    let settings = json!({ "from": "dela@provby.example", "hello_name": configured });
    serde_json::from_value::<MailSettings>(settings).unwrap().hello_name(site).ok()
}

#[test]
fn the_hello_name_is_the_host_of_the_site_or_else_the_domain_of_the_sender() {
    let for_site = |site| hello_name(None, site).unwrap();
    assert_eq!(for_site("https://data.provby.example:8443/"), "data.provby.example");
    assert_eq!(for_site("http://127.0.0.1:8080"), "provby.example");
}

#[test]
fn a_configured_hello_name_must_be_a_host_name() {
    assert_eq!(hello_name(Some("nod.provby.example"), SITE).unwrap(), "nod.provby.example");
    assert_eq!(hello_name(Some("a.example\r\nQUIT"), SITE), None);
}
