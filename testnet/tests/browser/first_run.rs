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
use dela_testnet::cluster::{Cluster, free_ports};
use dela_testnet::sample;
use tempfile::TempDir;

use super::driver::{Browser, DESK, Device, PHONE};
use crate::nodes::{Node, nodes_of};
use crate::outcome::PROGRAM;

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
    clicks: Cell<u32>,
}

impl CountingClerk {
    fn on(device: Device) -> Self {
        Self { browser: Browser::launch(device), clicks: Cell::new(0) }
    }

    fn sign_in_by_link(&self, node: &NewNode) {
        self.browser.visit(&node.sign_in_link());
        self.follow("main form button");
    }

    fn save_agency_details(&self) {
        self.fill_in("#agency-name", &agency_details());
        self.follow("#save-agency");
    }

    /// Chooses a new file on the overview.
    fn upload(&self, node: &NewNode, name: &str, content: &str) {
        let path = node.folder.path().join(name);
        fs::write(&path, content).unwrap();
        self.browser.visit(&format!("{}/share", node.http));
        self.choose_file(&path);
    }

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
        self.browser.visit(url);
        while !self.browser.has(selector) {
            assert!(begun.elapsed() < TIMEOUT, "no {selector}: {}", self.browser.text("main"));
            sleep(POLL);
            self.browser.visit(url);
        }
        self.check_page();
    }

    #[track_caller]
    fn assert_sees(&self, selector: &str, text: &str) {
        self.browser.assert_shows(selector, text);
    }

    /// Checks that the page is accessible, fits the window and shows no command to run.
    fn check_page(&self) {
        self.browser.assert_accessible();
        self.browser.assert_fits_the_window();
        let text = self.browser.text("main");
        for command in ["delad ", "dela federation", "dela import", "dela put"] {
            assert!(
                !text.contains(command),
                "{} shows {command:?}: {text}",
                self.browser.address()
            );
        }
    }
}

/// Names the agency and publishes the workbook. Returns the dataset's title.
fn name_agency_and_publish_workbook(clerk: &CountingClerk, link: &str) -> String {
    clerk.browser.visit(link);
    clerk.check_page();
    clerk.follow("main form button");
    assert!(clerk.browser.has("#step-agency[data-done=false]"));
    clerk.assert_sees("header", "Öppna data");
    assert!(!clerk.browser.text("header").contains("Unnamed"), "{}", clerk.browser.text("header"));
    clerk.save_agency_details();
    clerk.assert_sees("#step-agency[data-done=true]", AGENCY);

    clerk.choose_file(&workbook());
    let title = clerk.browser.attribute("#title_sv", "value");
    assert!(title.to_lowercase().contains("bibliotek"), "{title}");
    clerk.click("input[name=licence][value='CC0-1.0']");
    clerk.assert_sees("#chart figure.chart", "Besök");
    clerk.follow("#publish");
    clerk.follow("p.done a");

    clerk.assert_sees("h1", &title);
    clerk.assert_sees("figure.chart", "Besök");
    for text in [AGENCY, "CC0", "data@havsvik.example"] {
        clerk.assert_sees("main", text);
    }
    clerk.browser.click("#technical > summary");
    clerk.assert_sees("#technical", CONFIRMED);
    let clicks = clerk.clicks.get();
    assert!(clicks <= CLICKS_MAX, "it took {clicks} clicks");
    title
}

/// Applies to the colleague's federation, with the invitation as the colleague's page shows it.
/// `guide` selects an element that the node's own overview must have first.
fn apply_to_federation(clerk: &CountingClerk, node: &NewNode, colleague: &Node, guide: &str) {
    clerk.browser.sign_in(colleague);
    clerk.follow("#go-invite");
    let page = clerk.browser.text("main");
    assert!(page.contains("dela:"), "{page}");

    clerk.wait_for(&format!("{}/share", node.http), guide);
    clerk.follow("#go-join");
    // The whole page is pasted, because few people select exactly one line.
    let paste = "document.getElementById('invitation').value = arguments[0]";
    clerk.browser.run(paste, &[page.into()]);
    clerk.follow("#check-invitation");
    clerk.assert_sees("h1", &colleague.name);
    // The node restarts in the other federation, and the clerk stays signed in.
    clerk.follow("#confirm");
    assert!(clerk.browser.has("#own-application"), "{}", clerk.browser.text("main"));
    clerk.assert_sees("#refresh-application", "Kontrollera igen");
}

/// Finds the application on the colleague's overview, and admits the agency.
fn admit_on_colleagues_pages(clerk: &CountingClerk, colleague: &Node) {
    clerk.wait_for(&format!("{}/share?lang=sv", colleague.url), "#applications-waiting");
    clerk.follow("#applications-waiting a");
    clerk.assert_sees("#applications", AGENCY);
    clerk.assert_sees("#applications", "412000-1070");
    clerk.follow("form[action^='/share/federation/admit'] button");
    clerk.follow("#confirm");
    clerk.assert_sees("p.done", &format!("{AGENCY} är nu medlem"));
}

/// Publishes at a new node, joins a colleague's federation, and finds the dataset there.
fn publish_and_join_on(device: Device) {
    let colleague = &start_colleague();
    let node = NewNode::start();
    let clerk = CountingClerk::on(device);

    let title = name_agency_and_publish_workbook(&clerk, &node.sign_in_link());
    apply_to_federation(&clerk, &node, colleague, "#step-data[data-done=true]");
    admit_on_colleagues_pages(&clerk, colleague);

    clerk.wait_for(&format!("{}/share", node.http), "#membership");
    clerk.assert_sees("#membership", &colleague.name);
    clerk.wait_for(&format!("{}/search?lang=sv&q=bibliotek", colleague.url), ".hit");
    clerk.assert_sees(".hit", AGENCY);
    // The file's record and its schema may arrive after the description.
    let dataset = format!("{}{}", colleague.url, clerk.browser.attribute(".hit h3 a", "href"));
    clerk.wait_for(&dataset, "main:has(figure.chart) #technical .confirmed");
    clerk.assert_sees("h1", &title);
    clerk.browser.click("#technical > summary");
    clerk.assert_sees("#technical", CONFIRMED);
    clerk.assert_sees("main", "Stadsbiblioteket");
    clerk.browser.assert_console_is_empty();
}

/// Starts a node of another agency than the clerk's, in a federation of its own.
fn start_colleague() -> Node {
    let agency = sample::agencies(2).split_off(1);
    let [colleague] = nodes_of(Cluster::prepare_alone(Path::new(PROGRAM), agency).unwrap());
    colleague.start();
    colleague
}

fn wait_for_applicant_named(colleague: &Node, name: &str) {
    colleague.wait_for_council(name, |council| {
        council.applications.iter().any(|applicant| applicant.name.starts_with(name))
    });
}

#[test]
fn a_clerk_publishes_and_joins_a_federation_on_a_phone() {
    publish_and_join_on(PHONE);
}

#[test]
fn a_clerk_publishes_and_joins_a_federation_on_a_laptop() {
    publish_and_join_on(Device { window: (1366, 768), ..DESK });
}

#[test]
fn a_name_that_is_entered_while_applying_reaches_the_council() {
    let colleague = start_colleague();
    let node = NewNode::start();
    let clerk = CountingClerk::on(DESK);
    clerk.sign_in_by_link(&node);
    let agency_is_not_named_yet = "#step-agency[data-done=false]";

    apply_to_federation(&clerk, &node, &colleague, agency_is_not_named_yet);
    wait_for_applicant_named(&colleague, "Unnamed agency");

    clerk.browser.visit(&format!("{}/share/setup", node.http));
    clerk.fill_in("#agency-name", AGENCY);
    clerk.follow("#save-agency");
    wait_for_applicant_named(&colleague, AGENCY);
}

#[test]
fn a_clerk_schedules_a_dataset_from_a_configured_source() {
    let node = start_node_with_sample_files_as_job_source();
    let clerk = CountingClerk::on(PHONE);
    clerk.sign_in_by_link(&node);
    clerk.save_agency_details();

    clerk.follow("a[href^='/share/jobs/new']");
    clerk.fill_in("#from", "biblioteksbesok-*.xlsx");
    submit_job_and_wait_for_its_file(&clerk);
    clerk.click("input[name=licence][value='CC0-1.0']");
    clerk.assert_sees("main", "varje morgon");
    clerk.follow("#publish");
    assert!(clerk.clicks.get() <= CLICKS_MAX, "it took {} clicks", clerk.clicks.get());

    clerk.wait_for(&format!("{}/share/jobs", node.http), "ul.own");
    clerk.assert_sees("ul.own", "Varje morgon");

    // A run by hand finds the file unchanged.
    clerk.follow("ul.own a[href^='/share/jobs?']");
    clerk.follow("form[action^='/share/jobs/run'] button");
    clerk.wait_for(&clerk.browser.address(), "main li time");
    clerk.assert_sees("main", "Oförändrad");
}

fn start_node_with_sample_files_as_job_source() -> NewNode {
    let folder = workbook().with_file_name("");
    NewNode::with_settings(&format!(
        "[jobs]\nsettle_seconds = 0\nfolders.ut = '{}'",
        folder.display()
    ))
}

fn submit_job_and_wait_for_its_file(clerk: &CountingClerk) {
    clerk.count(1);
    clerk.browser.follow("form[action^='/share/jobs/new'] button");

    // On a busy machine, a page with the progress comes first, and reloads itself.
    let begun = Instant::now();
    while clerk.browser.address().contains("/fetching") {
        assert!(begun.elapsed() < TIMEOUT, "the file is not fetched");
        sleep(POLL);
    }
}

fn csv_with_a_row_for_each_of(months: u32) -> String {
    let rows = (1..=months).map(|month| format!("2025-{month:02}-01;{}\n", 300 + month));
    format!("Dag;Badande\n{}", rows.collect::<Vec<_>>().concat())
}

#[test]
fn next_months_file_is_published_with_two_clicks_after_it_is_dropped() {
    let node = NewNode::start();
    let clerk = CountingClerk::on(PHONE);
    name_agency_and_publish_workbook(&clerk, &node.sign_in_link());
    clerk.upload(&node, "bad okt.csv", &csv_with_a_row_for_each_of(10));
    clerk.follow("#publish");

    clerk.upload(&node, "bad nov.csv", &csv_with_a_row_for_each_of(11));
    clerk.follow("button[name=replaces][value='bad okt.csv']");
    clerk.follow("#publish");

    clerk.browser.assert_has("p.done");
    clerk.assert_sees("main", "Bad nov");
}

#[test]
fn a_clerk_adds_a_month_to_a_table_and_can_undo_that() {
    let node = NewNode::start();
    let clerk = CountingClerk::on(PHONE);
    name_agency_and_publish_workbook(&clerk, &node.sign_in_link());
    clerk.upload(&node, "bad-2025-10.csv", "Dag;Badande\n2025-10-01;310\n2025-10-30;210\n");
    clerk.follow("#publish");

    clerk.upload(&node, "bad-2025-11.csv", "Dag;Badande\n2025-11-01;310\n2025-11-30;211\n");
    clerk.follow("button[name=joins]");
    clerk.follow("#publish");

    split_table_into_its_files(&clerk);
    join_similar_files_into_a_table(&clerk);

    let (link_to_table, link_to_dataset) =
        ("main a[href*='/table?']", "main a[href^='/dataset/']:not([href*='/table'])");
    clerk.follow(link_to_table);
    clerk.assert_sees("main", "4 rader");
    clerk.follow(link_to_dataset);
    clerk.assert_sees("main", "En tabell med raderna från 2 filer");
}

fn split_table_into_its_files(clerk: &CountingClerk) {
    clerk.follow("#tables");
    clerk.follow("button[value=dissolve]");
}

fn join_similar_files_into_a_table(clerk: &CountingClerk) {
    clerk.follow("main .by a");
    clerk.follow("#like-files button[value=parts]");
}
