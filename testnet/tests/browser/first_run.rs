//! From an empty node to a published file and a federation, without a shell.
//!
//! Invariant: after it has opened the sign-in link, the test reaches the new node only through the
//! browser.

use std::cell::Cell;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::thread::sleep;
use std::time::{Duration, Instant};

use dela_cli::Client;
use dela_testnet::cluster::{Cluster, Member, free_ports};
use dela_testnet::sample;
use tempfile::TempDir;

use super::accessibility::{axe, violations};
use super::driver::{Browser, DESK, PHONE, Reader};
use super::site::sign_in_at;

const PROGRAM: &str = env!("CARGO_BIN_EXE_dela-testnet");

/// The most clicks from the sign-in link to the page of the published dataset.
const CLICKS_MAX: u32 = 10;

/// How long a node may take to start or to receive something, on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(60);
const POLL: Duration = Duration::from_millis(50);

const AGENCY: &str = "Havsviks kommun";
const CONFIRMED: &str = "Utgivaren har bekräftat att tabellen är rätt läst.";

/// A node at its first start, with no name and no settings but its ports.
pub(super) struct NewNode {
    process: Child,
    folder: TempDir,
    http: String,
}

impl NewNode {
    pub(super) fn start() -> Self {
        Self::with_settings("")
    }

    fn with_settings(settings: &str) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let ports = free_ports(2).unwrap();
        let log = folder.path().join("delad.log");
        let config = folder.path().join("delad.toml");
        fs::write(&config, settings).unwrap();
        let process = delad(folder.path())
            .arg("--config")
            .arg(config)
            .args(["--http", &format!("127.0.0.1:{}", ports[0])])
            .args(["--listen", &format!("/ip4/127.0.0.1/tcp/{}", ports[1])])
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(File::create(&log).unwrap())
            .spawn()
            .unwrap();
        let node = Self { process, folder, http: format!("http://127.0.0.1:{}", ports[0]) };
        let client = Client::new(node.http.parse().unwrap());
        let begun = Instant::now();
        while client.status().is_err() {
            assert!(begun.elapsed() < TIMEOUT, "{}", fs::read_to_string(&log).unwrap());
            sleep(POLL);
        }
        node
    }

    /// Returns the URL that `delad sign-in-link` prints.
    pub(super) fn sign_in_link(&self) -> String {
        let mut command = delad(self.folder.path());
        command.arg("sign-in-link").stdin(Stdio::null());
        let output = command.output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        let link = String::from_utf8(output.stdout).unwrap().trim_end().to_owned();
        assert!(link.starts_with(&format!("{}/share/sign-in/link?", self.http)), "{link}");
        link
    }
}

impl Drop for NewNode {
    fn drop(&mut self) {
        self.process.kill().ok();
        self.process.wait().ok();
    }
}

/// Returns the command `delad`, with its data folder in `folder`.
fn delad(folder: &Path) -> Command {
    let mut command = Command::new(PROGRAM);
    for (name, _) in std::env::vars_os() {
        if name.to_string_lossy().starts_with("DELA_") {
            command.env_remove(name);
        }
    }
    command.args(["node", "--", "--data"]).arg(folder.join("data"));
    command
}

/// Returns the path of a workbook with a heading above its table.
pub(super) fn workbook() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("samples/files/biblioteksbesok-2025.xlsx")
}

/// Returns the keystrokes that fill in the agency's name, organisation number and email address.
pub(super) fn agency_details() -> String {
    const TAB: &str = "\u{e004}";
    [AGENCY, "412000-1070", "data@havsvik.example"].join(TAB)
}

/// A user whose clicks are counted, and whose pages are checked.
struct CountingClerk {
    browser: Browser,
    axe: String,
    clicks: Cell<u32>,
}

impl CountingClerk {
    fn count(&self, clicks: u32) {
        self.clicks.set(self.clicks.get() + clicks);
    }

    fn click(&self, selector: &str) {
        self.count(1);
        self.browser.click(selector);
    }

    /// Clicks in a field and types.
    fn fill_in(&self, selector: &str, keys: &str) {
        self.count(1);
        self.browser.type_into(selector, keys);
    }

    /// Opens the file chooser and picks a file, which takes two clicks.
    fn choose_file(&self, path: &Path) {
        self.count(2);
        self.browser.choose_file(path);
        self.check_page();
    }

    /// Clicks on a link or button that leads to another page.
    fn follow(&self, selector: &str) {
        assert!(self.browser.has(selector), "no {selector}: {}", self.browser.text("main"));
        self.count(1);
        self.browser.follow(selector);
        self.check_page();
    }

    /// Reloads a page until it has an element.
    fn wait_for(&self, url: &str, selector: &str) {
        let begun = Instant::now();
        self.browser.go(url);
        while !self.browser.has(selector) {
            assert!(begun.elapsed() < TIMEOUT, "no {selector}: {}", self.browser.text("main"));
            sleep(POLL);
            self.browser.go(url);
        }
        self.check_page();
    }

    fn expect(&self, selector: &str, text: &str) {
        assert!(self.browser.has(selector), "no {selector}: {}", self.browser.text("main"));
        let found = self.browser.text(selector);
        assert!(found.contains(text), "{selector} lacks {text:?}: {found}");
    }

    /// Checks that the page is accessible, fits the window and shows no command to run.
    fn check_page(&self) {
        let url = self.browser.address();
        let found = violations(&self.browser, &self.axe);
        assert!(found.is_empty(), "{url}: {}", found.join("\n"));
        let script = "return [document.documentElement.scrollWidth, innerWidth]";
        let widths = self.browser.run(script, &[]);
        assert!(widths[0].as_u64() <= widths[1].as_u64(), "{url}: {widths}");
        let text = self.browser.text("main");
        for command in ["delad ", "dela federation", "dela import", "dela put"] {
            assert!(!text.contains(command), "{url} shows {command:?}: {text}");
        }
    }
}

/// Names the agency and publishes the workbook. Returns the dataset's title.
fn publish(clerk: &CountingClerk, link: &str) -> String {
    clerk.browser.go(link);
    clerk.check_page();
    clerk.follow("main form button");
    assert!(clerk.browser.has("#step-agency[data-done=false]"));
    clerk.expect("header", "Öppna data");
    assert!(!clerk.browser.text("header").contains("Unnamed"), "{}", clerk.browser.text("header"));
    clerk.fill_in("#agency-name", &agency_details());
    clerk.follow("#save-agency");
    clerk.expect("#step-agency[data-done=true]", AGENCY);

    clerk.choose_file(&workbook());
    let title = clerk.browser.attribute("#title_sv", "value");
    assert!(title.to_lowercase().contains("bibliotek"), "{title}");
    clerk.click("input[name=licence][value='CC0-1.0']");
    clerk.expect("#chart figure.chart", "Besök");
    clerk.follow("#publish");
    clerk.follow("p.done a");

    clerk.expect("h1", &title);
    clerk.expect("figure.chart", "Besök");
    for text in [AGENCY, "CC0", "data@havsvik.example"] {
        clerk.expect("main", text);
    }
    clerk.browser.click("#technical > summary");
    clerk.expect("#technical", CONFIRMED);
    let clicks = clerk.clicks.get();
    assert!(clicks <= CLICKS_MAX, "it took {clicks} clicks");
    title
}

/// Applies to the colleague's federation, with the invitation as the colleague's page shows it.
/// `guide` selects an element that the node's own overview must have first.
fn apply(clerk: &CountingClerk, node: &NewNode, colleague: &Member, guide: &str) {
    sign_in_at(&clerk.browser, colleague);
    clerk.follow("#go-invite");
    let page = clerk.browser.text("main");
    assert!(page.contains("dela:"), "{page}");

    clerk.wait_for(&format!("{}/share", node.http), guide);
    clerk.follow("#go-join");
    // The whole page is pasted, because few people select exactly one line.
    let paste = "document.getElementById('invitation').value = arguments[0]";
    clerk.browser.run(paste, &[page.into()]);
    clerk.follow("#check-invitation");
    clerk.expect("h1", &colleague.sample.name);
    // The node restarts in the other federation, and the clerk stays signed in.
    clerk.follow("#confirm");
    assert!(clerk.browser.has("#own-application"), "{}", clerk.browser.text("main"));
    clerk.expect("#refresh-application", "Kontrollera igen");
}

/// Finds the application on the colleague's overview, and admits the agency.
fn admit(clerk: &CountingClerk, colleague: &Member) {
    clerk.wait_for(&format!("{}/share?lang=sv", colleague.http), "#applications-waiting");
    clerk.follow("#applications-waiting a");
    clerk.expect("#applications", AGENCY);
    clerk.expect("#applications", "412000-1070");
    clerk.follow("form[action^='/share/federation/admit'] button");
    clerk.follow("#confirm");
    clerk.expect("p.done", &format!("{AGENCY} är nu medlem"));
}

/// Publishes at a new node, joins a colleague's federation, and finds the dataset there.
fn first_day(reader: Reader) {
    let colleague = sample::agencies(2).split_off(1);
    let mut cluster = Cluster::prepare_alone(Path::new(PROGRAM), colleague).unwrap();
    cluster.launch(0).unwrap();
    let node = NewNode::start();
    let clerk = CountingClerk { browser: Browser::of(reader), axe: axe(), clicks: Cell::new(0) };
    cluster.wait_for(0, "the node to respond", |_| true).unwrap();
    let colleague = &cluster.members[0];

    let title = publish(&clerk, &node.sign_in_link());
    apply(&clerk, &node, colleague, "#step-data[data-done=true]");
    admit(&clerk, colleague);

    clerk.wait_for(&format!("{}/share", node.http), "#membership");
    clerk.expect("#membership", &colleague.sample.name);
    clerk.wait_for(&format!("{}/search?lang=sv&q=bibliotek", colleague.http), ".hit");
    clerk.expect(".hit", AGENCY);
    // The file's record and its schema may arrive after the description.
    let dataset = format!("{}{}", colleague.http, clerk.browser.attribute(".hit h3 a", "href"));
    clerk.wait_for(&dataset, "main:has(figure.chart) #technical .confirmed");
    clerk.expect("h1", &title);
    clerk.browser.click("#technical > summary");
    clerk.expect("#technical", CONFIRMED);
    clerk.expect("main", "Stadsbiblioteket");
    assert_eq!(clerk.browser.console(), [] as [&str; 0]);
}

#[test]
fn a_clerk_publishes_and_joins_a_federation_on_a_phone() {
    first_day(PHONE);
}

#[test]
fn a_clerk_publishes_and_joins_a_federation_on_a_laptop() {
    first_day(Reader { window: (1366, 768), ..DESK });
}

#[test]
fn a_name_that_is_entered_while_applying_reaches_the_council() {
    let colleague = sample::agencies(2).split_off(1);
    let mut cluster = Cluster::prepare_alone(Path::new(PROGRAM), colleague).unwrap();
    cluster.launch(0).unwrap();
    let node = NewNode::start();
    let clerk = CountingClerk { browser: Browser::of(DESK), axe: axe(), clicks: Cell::new(0) };
    cluster.wait_for(0, "the node to respond", |_| true).unwrap();
    let client = cluster.members[0].client.clone();
    let has_applicant = |name: &str| {
        let applications = client.council().unwrap().value.applications;
        applications.iter().any(|one| one.name.starts_with(name))
    };

    clerk.browser.go(&node.sign_in_link());
    clerk.follow("main form button");
    apply(&clerk, &node, &cluster.members[0], "#step-agency[data-done=false]");
    cluster.wait_for(0, "the first application", |_| has_applicant("Unnamed agency")).unwrap();

    clerk.browser.go(&format!("{}/share/setup", node.http));
    clerk.fill_in("#agency-name", AGENCY);
    clerk.follow("#save-agency");
    cluster.wait_for(0, "the application with the name", |_| has_applicant(AGENCY)).unwrap();
}

#[test]
fn a_clerk_schedules_a_dataset_from_a_configured_source() {
    let folder = workbook().with_file_name("");
    let settings = format!("[jobs]\nsettle_seconds = 0\nfolders.ut = '{}'", folder.display());
    let node = NewNode::with_settings(&settings);
    let clerk = CountingClerk { browser: Browser::of(PHONE), axe: axe(), clicks: Cell::new(0) };
    clerk.browser.go(&node.sign_in_link());
    clerk.follow("main form button");
    clerk.fill_in("#agency-name", &agency_details());
    clerk.follow("#save-agency");
    clerk.follow("a[href^='/share/jobs/new']");
    clerk.fill_in("#from", "biblioteksbesok-*.xlsx");
    clerk.count(1);
    clerk.browser.follow("form[action^='/share/jobs/new'] button");
    // On a busy machine, a page with the progress comes first, and reloads itself.
    let begun = Instant::now();
    while clerk.browser.address().contains("/fetching") {
        assert!(begun.elapsed() < TIMEOUT, "the file is not fetched");
        sleep(POLL);
    }
    clerk.click("input[name=licence][value='CC0-1.0']");
    clerk.expect("main", "varje morgon");
    clerk.follow("#publish");
    assert!(clerk.clicks.get() <= CLICKS_MAX, "it took {} clicks", clerk.clicks.get());

    // A run by hand finds the same file again.
    clerk.wait_for(&format!("{}/share/jobs", node.http), "ul.own");
    clerk.expect("ul.own", "Varje morgon");
    clerk.follow("ul.own a[href^='/share/jobs?']");
    clerk.follow("form[action^='/share/jobs/run'] button");
    clerk.wait_for(&clerk.browser.address(), "main li time");
    clerk.expect("main", "Oförändrad");
}

#[test]
fn next_months_file_is_published_with_two_clicks_after_it_is_dropped() {
    let node = NewNode::start();
    let clerk = CountingClerk { browser: Browser::of(PHONE), axe: axe(), clicks: Cell::new(0) };
    publish(&clerk, &node.sign_in_link());
    let drop_file = |name: &str, months: u32| {
        let rows = (1..=months).map(|month| format!("2025-{month:02}-01;{}\n", 300 + month));
        let path = node.folder.path().join(name);
        fs::write(&path, format!("Dag;Badande\n{}", rows.collect::<Vec<_>>().concat())).unwrap();
        clerk.browser.go(&format!("{}/share", node.http));
        clerk.choose_file(&path);
    };
    drop_file("bad okt.csv", 10);
    clerk.follow("#publish");

    drop_file("bad nov.csv", 11);
    clerk.follow("button[name=replaces][value='bad okt.csv']");
    clerk.follow("#publish");
    assert!(clerk.browser.has("p.done"), "{}", clerk.browser.text("main"));
    clerk.expect("main", "Bad nov");
}

#[test]
fn a_clerk_adds_a_month_to_a_table_and_can_undo_that() {
    let node = NewNode::start();
    let clerk = CountingClerk { browser: Browser::of(PHONE), axe: axe(), clicks: Cell::new(0) };
    publish(&clerk, &node.sign_in_link());
    let drop_month = |month: u32| {
        let path = node.folder.path().join(format!("bad-2025-{month}.csv"));
        fs::write(&path, format!("Dag;Badande\n2025-{month}-01;310\n2025-{month}-30;2{month}\n"))
            .unwrap();
        clerk.browser.go(&format!("{}/share", node.http));
        clerk.choose_file(&path);
    };
    drop_month(10);
    clerk.follow("#publish");
    drop_month(11);
    clerk.follow("button[name=joins]");
    clerk.follow("#publish");

    // The clerk splits the table into its files, and then joins them again.
    clerk.follow("#tables");
    clerk.follow("button[value=dissolve]");
    clerk.follow("main .by a");
    clerk.follow("#like-files button[value=parts]");
    clerk.follow("main a[href*='/table?']");
    // Each of the two files has two rows.
    clerk.expect("main", "4 rader");
    clerk.follow("main a[href^='/dataset/']:not([href*='/table'])");
    clerk.expect("main", "En tabell med raderna från 2 filer");
}
