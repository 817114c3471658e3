//! Documentation tests: they run the commands of the README and the tutorials exactly as written,
//! and check the table of settings.
//!
//! Invariant: every command on a page is run, or the test fails because it does not recognise the
//! command. Results that take time to appear are polled.
//!
//! `dela-testnet up` stands in for `dela-demo`, which runs the same code but is another package's
//! program.

#![expect(clippy::unwrap_used, reason = "a failure in a helper should fail the test")]

use std::collections::BTreeMap;
use std::fs;
use std::io::{BufRead as _, BufReader};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::thread::sleep;
use std::time::{Duration, Instant};

use dela_testnet::cluster::free_ports;
use serde_json::Value;

use crate::outcome::{PROGRAM, run};
use crate::tidy::root;

/// How long to poll for an expected result. It allows for a busy machine.
const POLL_TIMEOUT: Duration = Duration::from_secs(60);

fn read_page(path: &str) -> String {
    fs::read_to_string(root().join(path)).unwrap()
}

/// Returns the blocks of a page that are marked with `language`.
fn code_blocks(page: &str, language: &str) -> Vec<String> {
    let mut found = Vec::new();
    let mut rest = page;
    while let Some((_, after)) = rest.split_once(&format!("\n```{language}\n")) {
        let (block, after) = after.split_once("\n```").unwrap();
        found.push(block.to_owned());
        rest = after;
    }
    found
}

/// Returns the commands of a page, each on one line.
fn console_commands(page: &str) -> Vec<String> {
    let mut found: Vec<String> = Vec::new();
    for line in code_blocks(page, "console").join("\n").replace("\\\n", "").lines() {
        match line.strip_prefix("$ ") {
            Some(command) => found.push(command.to_owned()),
            None => panic!("`{line}` is no command: a console block has only what is typed"),
        }
    }
    found
}

/// The result of a command.
#[derive(Debug)]
struct CommandOutput {
    code: Option<i32>,
    /// Its stdout, followed by its stderr.
    text: String,
}

/// A simulated reader of the docs, with a temporary folder and the programs on the `PATH`.
struct Reader {
    folder: tempfile::TempDir,
    up: Option<Child>,
    /// The nodes that were started by commands on the page.
    nodes: Vec<Child>,
    /// The summary that `up` printed when it was ready.
    summary: String,
    /// The placeholders in the pages, such as URLs and ids, with their values in this run.
    words: BTreeMap<&'static str, String>,
}

impl Reader {
    /// Creates a reader who has the programs, without starting any node.
    fn without_nodes() -> Self {
        let folder = tempfile::tempdir().unwrap();
        for (program, verb) in [("dela", "client"), ("delad", "node")] {
            let path = folder.path().join(program);
            // Detach from the terminal of the test run, where `dela` would prompt for confirmation.
            let is_detached = program == "dela" && cfg!(target_os = "linux");
            let detach = if is_detached { "setsid -w " } else { "" };
            let script = format!("#!/bin/sh\nexec {detach}'{PROGRAM}' {verb} -- \"$@\"\n");
            fs::write(&path, script).unwrap();
            let mode = std::os::unix::fs::PermissionsExt::from_mode(0o755);
            fs::set_permissions(&path, mode).unwrap();
        }
        let nodes = Vec::new();
        let summary = String::new();
        Self { folder, up: None, nodes, summary, words: BTreeMap::new() }
    }

    /// Starts a federation by the first command of the first tutorial.
    fn with_sample_federation() -> Self {
        let mut reader = Self::without_nodes();
        let folder = &reader.folder;
        let mut up = Command::new(PROGRAM)
            .args(["up", "--data"])
            .arg(folder.path().join("first-federation"))
            .stdout(Stdio::piped())
            .stderr(fs::File::create(folder.path().join("up.log")).unwrap())
            .spawn()
            .unwrap();
        let mut summary = String::new();
        let mut lines = BufReader::new(up.stdout.take().unwrap());
        // This is in the last line that `up` prints when it is ready.
        while !summary.contains("\nor open ") {
            assert!(lines.read_line(&mut summary).unwrap() > 0, "`up` ended early: {summary}");
        }
        reader.up = Some(up);
        reader.summary = summary;
        let nodes: Vec<&str> =
            reader.summary.lines().filter(|line| line.contains("process")).collect();
        for (line, [address, process]) in
            nodes.iter().zip([["$ONE", "PID1"], ["$TWO", "PID2"], ["$THREE", "PID3"]])
        {
            let mut words = line.split_whitespace().skip_while(|word| !word.starts_with("http"));
            reader.words.insert(address, words.next().unwrap().to_owned());
            reader.words.insert(process, words.last().unwrap().to_owned());
        }
        reader
    }

    /// Replaces the placeholders and paths in a command with those of this run.
    fn typed(&self, command: &str) -> String {
        // Placeholders come first, because the folder's random name could contain one.
        let mut typed = command.to_owned();
        // In reverse order, so that `PID3` is replaced before the `ID` in it.
        for (word, value) in self.words.iter().rev() {
            typed = typed.replace(word, value);
        }
        for (verb, program) in [("client", "dela"), ("node", "delad")] {
            let prefix = format!("target/debug/dela-demo {verb} ");
            if let Some(rest) = typed.strip_prefix(&prefix) {
                typed = format!("{program} {rest}");
            }
        }
        typed.replace(" target/", &format!(" {}/", self.folder.path().display()))
    }

    /// Runs a command once.
    fn run(&self, command: &str) -> CommandOutput {
        let path = format!("{}:{}", self.folder.path().display(), std::env::var("PATH").unwrap());
        let output = Command::new("sh")
            .args(["-c", &self.typed(command)])
            .current_dir(root())
            .env("PATH", path)
            .env("LC_ALL", "C.UTF-8")
            .output()
            .unwrap();
        let text = [output.stdout, output.stderr].concat();
        CommandOutput { code: output.status.code(), text: String::from_utf8(text).unwrap() }
    }

    /// Runs a command, and expects the exit code `code` and all of `phrases` in its output. A
    /// read-only command is retried until it gives that result.
    fn run_expecting(&self, command: &str, code: i32, phrases: &[&str]) -> String {
        let begun = Instant::now();
        let queries =
            [" status", " agencies", " peers", " search ", " show", " motions", " audit", " rows "];
        loop {
            let done = self.run(command);
            let has_phrases = phrases.iter().all(|phrase| done.text.contains(&self.typed(phrase)));
            if done.code == Some(code) && has_phrases {
                return done.text;
            }
            let is_read_only = queries.iter().any(|verb| command.contains(verb))
                || command.ends_with(" federation");
            assert!(
                is_read_only && begun.elapsed() < POLL_TIMEOUT,
                "`{command}` should end with {code} and say {phrases:?}, and was: {done:#?}\n{}",
                self.logs()
            );
            sleep(Duration::from_millis(50));
        }
    }

    /// Runs a command that must succeed with all of `phrases` in its output, and returns that.
    fn run_and_find(&self, command: &str, phrases: &[&str]) -> String {
        self.run_expecting(command, 0, phrases)
    }

    /// Replaces these ports, each with the character before it, with free ones.
    fn use_free_ports_instead_of(&mut self, ports: &[&'static str]) {
        for (shown, port) in ports.iter().zip(free_ports(ports.len()).unwrap()) {
            self.words.insert(shown, format!("{}{port}", &shown[..1]));
        }
    }

    /// Returns the logs of the testnet and its nodes.
    fn logs(&self) -> String {
        if self.up.is_none() {
            return String::new();
        }
        let nodes = ["havsvik", "tallmark", "isfarled"]
            .map(|name| self.folder.path().join("first-federation").join(name).join("delad.log"));
        let all = [self.folder.path().join("up.log")].into_iter().chain(nodes);
        let read = |path: PathBuf| fs::read_to_string(&path).unwrap();
        all.map(read).collect::<Vec<_>>().join("\n\n")
    }

    /// Starts a node that stays in the foreground of another terminal.
    fn start_node(&mut self, command: &str) {
        let command = format!("exec {}", self.typed(command));
        let path = format!("{}:{}", self.folder.path().display(), std::env::var("PATH").unwrap());
        let node = Command::new("sh")
            .args(["-c", &command])
            .env("PATH", path)
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .unwrap();
        self.nodes.push(node);
    }
}

impl Drop for Reader {
    fn drop(&mut self) {
        for node in &mut self.nodes {
            drop(node.stdin.take());
            node.wait().unwrap();
        }
        // Like Ctrl-C, this stops the nodes cleanly.
        if let Some(up) = &mut self.up {
            let stopped = Command::new("kill").arg(up.id().to_string()).status().unwrap();
            assert!(stopped.success());
            up.wait().unwrap();
        }
    }
}

#[test]
fn the_tutorial_works_word_for_word() {
    let mut reader = Reader::with_sample_federation();
    let already_done = ["cargo build", "alias", "ONE=", "cargo run -p dela-demo"];
    let mut dela_commands = Vec::new();

    for command in console_commands(&read_page("docs/tutorial/first-federation.md")) {
        if command.starts_with("target/debug/dela-demo node") {
            reader.start_node(&command);
        } else if starts_with_any(&command, &["kill", "sed"]) {
            reader.run_and_find(&command, &[]);
        } else if !starts_with_any(&command, &already_done) {
            run_step_of_first_tutorial(&mut reader, &command, &dela_commands);
            dela_commands.push(command);
        }
    }

    assert!(dela_commands.len() >= 12, "too few commands were found: {dela_commands:#?}");
    let exported_proof = fs::read_to_string(reader.folder.path().join("proof.json")).unwrap();
    assert!(serde_json::from_str::<Value>(&exported_proof).unwrap().is_object());
    assert_restarted_node_has_the_same_records(&reader);
}

fn starts_with_any(command: &str, beginnings: &[&str]) -> bool {
    beginnings.iter().any(|beginning| command.starts_with(beginning))
}

/// Runs a command of `dela` that follows `earlier`, and checks its result.
fn run_step_of_first_tutorial(reader: &mut Reader, command: &str, earlier: &[String]) {
    let is_withdrawn = earlier.iter().any(|command| command.contains(" withdraw "));
    let (code, phrases) = if is_withdrawn && command.ends_with("show ID") {
        WITHDRAWN
    } else {
        expected_in_first_tutorial(command)
            .unwrap_or_else(|| panic!("say in `expected_in_first_tutorial` what `{command}` does"))
    };

    let output = reader.run_expecting(command, code, phrases);

    if command.ends_with("search badvatten") {
        let first_hit = output.lines().nth(1).unwrap();
        reader.words.insert("ID", first_hit.split_whitespace().next().unwrap().to_owned());
    }
}

fn assert_restarted_node_has_the_same_records(reader: &Reader) {
    let status = reader.run_and_find("dela --node $ONE status", &[]);
    let root = status.lines().find(|line| line.trim_start().starts_with("root")).unwrap();
    reader.run_and_find("dela --node $THREE status", &[root]);
}

/// A command's exit code, and phrases that its output must contain.
type Expected = (i32, &'static [&'static str]);

/// The result of showing a withdrawn dataset.
const WITHDRAWN: Expected = (1, &["was withdrawn", "Ersatt av en bättre mätning"]);

/// Returns the expected result of a command in the tutorial.
fn expected_in_first_tutorial(command: &str) -> Option<Expected> {
    let expected: [(&str, i32, &'static [&'static str]); 19] = [
        ("ONE status", 0, &["is ready", "108 datasets of 3 agencies"]),
        ("TWO status", 0, &["is ready", "108 datasets of 3 agencies"]),
        ("THREE status", 0, &["is ready", "of 3 agencies"]),
        ("ONE agencies", 0, &["Havsviks kommun (this node)", "Tallmarkstrafiken"]),
        ("ONE peers", 0, &["dela/"]),
        ("TWO search badvattenanalyser", 0, &["ID"]),
        ("TWO search badvatten", 0, &["Havsviks kommun", "8 found"]),
        ("THREE spec list", 0, &["Badplatser", "Leverantörsreskontra"]),
        ("THREE campaign list", 0, &["Alla kommuner delar"]),
        ("THREE report", 0, &["for 3 of 3 members", "103 of 107", "101 of 107"]),
        ("THREE rows", 0, &["source_publisher", "Ejderö kommun", "Ejderviken"]),
        ("TWO show ID", 0, &["signature     valid"]),
        ("THREE publish", 0, &["✓ Published \"Is på Lillån\"", "To fix"]),
        ("ONE search lillån", 0, &["Is- och farledsverket"]),
        ("havsviks-kommun.ttl --dry-run", 0, &["nothing would change"]),
        ("import testnet/samples/havsviks-kommun.ttl", 0, &["nothing has changed"]),
        ("import target/changed.ttl", 0, &["changed       1 record"]),
        ("TWO export ID --proof", 0, &["bytes written to"]),
        ("ONE withdraw ID", 0, &["✓ Withdrew"]),
    ];
    let known = expected.into_iter().find(|(part, ..)| command.contains(part));
    known.map(|(_, code, phrases)| (code, phrases))
}

#[test]
fn three_colleagues_found_a_federation_word_for_word() {
    let mut reader = Reader::without_nodes();
    reader.use_free_ports_instead_of(&[":4811", "/4812", ":4821", "/4822", ":4831", "/4832"]);
    let already_done = ["cargo build", "alias"];
    let mut steps = 0;

    for line in console_commands(&read_page("docs/tutorial/with-two-colleagues.md")) {
        // The programs are on the `PATH`.
        let command = line.strip_prefix("target/debug/").unwrap_or(&line);
        if command.starts_with("HAVSVIK=") {
            remember_shell_variables(&mut reader, command);
        } else if command.starts_with("delad ") {
            reader.start_node(command);
        } else if !starts_with_any(command, &already_done) {
            let (exit_code, phrases) = expected_in_colleagues_tutorial(steps);
            let output = reader.run_expecting(command, exit_code, phrases);
            remember_invitation_or_motion(&mut reader, command, &output);
            steps += 1;
        }
    }

    assert_eq!(steps, 17, "say in `expected_in_colleagues_tutorial` what each command does");
}

fn remember_shell_variables(reader: &mut Reader, assignments: &str) {
    for assignment in reader.typed(assignments).split(' ') {
        let (name, address) = assignment.split_once('=').unwrap();
        let names = ["$HAVSVIK", "$TALLMARK", "$ISFARLED"];
        let name = names.into_iter().find(|known| known[1..] == *name).unwrap();
        reader.words.insert(name, address.to_owned());
    }
}

fn remember_invitation_or_motion(reader: &mut Reader, command: &str, output: &str) {
    let last_word = |line: &str| line.split_whitespace().last().unwrap().to_owned();
    if command.ends_with("federation invite") {
        reader.words.insert("INVITATION", last_word(output.lines().next().unwrap()));
    } else if command.contains("--seat") {
        let motion = output.lines().find(|line| line.trim().starts_with("motion")).unwrap();
        // The tutorial refers to a motion by the first eight characters of its id.
        reader.words.insert("MOTION", last_word(motion)[..8].to_owned());
    }
}

/// Returns the expected result of a command in the colleagues' tutorial, by its position.
fn expected_in_colleagues_tutorial(number: usize) -> Expected {
    let all: [Expected; 17] = [
        (0, &["Havsviks kommun", "1 of 1 votes to admit", "has a seat"]),
        (0, &["✓ Imported"]),
        (1, &["no results"]),
        (0, &["amend the charter", "passed"]),
        (0, &["dela:", "norr"]),
        (0, &["✓ the node now belongs to"]),
        (0, &["✓ the node now belongs to"]),
        (0, &["Öppna data i norr", "Tallmarkstrafiken", "Is- och farledsverket", "APPLICANT"]),
        (0, &["admit Tallmarkstrafiken: passed"]),
        (0, &["admit Is- och farledsverket: passed"]),
        (0, &["Stops and quays", "Tallmarkstrafiken"]),
        (0, &["Stops and quays", "Tallmarkstrafiken"]),
        (0, &["waiting for votes"]),
        (0, &["MOTION"]),
        (0, &["passed"]),
        (0, &["charter       number 3", "2 of 3 votes to admit", "has a seat"]),
        (0, &["Vi har talat med dem", "Tallmarkstrafiken"]),
    ];
    all[number]
}

#[test]
fn the_commands_of_the_readme_do_what_it_says() {
    let readme = read_page("README.md");
    let commands = console_commands(&readme);
    let [demo, test, alias, put, rows, install_node, install_client] = &commands[..] else {
        panic!("test the README's new commands: {commands:#?}");
    };
    assert_eq!(demo, "cargo run -p dela-demo -- --port 4810");
    assert_eq!(test, "scripts/test");
    assert_eq!(alias, "alias dela='target/debug/dela-demo client'");
    // `scripts/try-install` runs these, which need a release build.
    assert_eq!(install_node, "cargo install --locked --path node");
    assert_eq!(install_client, "cargo install --locked --path cli");

    let reader = Reader::with_sample_federation();
    assert_suggested_commands_work(&reader);

    // The README's ports may be in use, so the test's nodes have others.
    let shown_sums = code_blocks(&readme, "text").remove(0);
    reader.run_and_find(&put.replace("http://127.0.0.1:4810", "$ONE"), &["✓"]);
    reader.run_and_find(&rows.replace("http://127.0.0.1:4811", "$TWO"), &[&shown_sums]);
}

fn assert_suggested_commands_work(reader: &Reader) {
    let lines = reader.summary.lines().map(str::trim);
    let suggested: Vec<&str> = lines.filter(|line| line.contains(" client --node ")).collect();
    assert_eq!(suggested.len(), 3, "{}", reader.summary);

    reader.run_and_find(suggested[0], &["Havsviks kommun"]);
    reader.run_and_find(suggested[1], &["Is- och farledsverket (this node)"]);
    reader.run_and_find(suggested[2], &["nothing would change"]);
}

#[test]
fn the_tutorial_shows_the_output_of_the_sample_federation() {
    let shown = code_blocks(&read_page("docs/tutorial/first-federation.md"), "text").remove(0);

    let up =
        run(Command::new(PROGRAM).args(["up", "--once"]).env("TMPDIR", "/tmp")).expect_success();

    let printed = up.stderr + &up.stdout.replace(PROGRAM, "target/debug/dela-demo");
    assert_eq!(
        without_numbers_and_ids(&shown),
        without_numbers_and_ids(printed.trim_end()),
        "update the tutorial"
    );
}

/// Masks the numbers and ids in a text, which differ from run to run.
fn without_numbers_and_ids(text: &str) -> String {
    let mut masked = String::new();
    let mut run = String::new();
    for c in text.chars().chain(['\n']) {
        if c.is_ascii_digit() || ('a'..='f').contains(&c) {
            run.push(c);
            continue;
        }
        // Words have no digits, and no eight of these letters in a row.
        let is_number = run.len() >= 8 || run.contains(|c: char| c.is_ascii_digit());
        masked.push_str(if is_number { "#" } else { &run });
        run.clear();
        masked.push(c);
    }
    masked.trim_end().to_owned()
}

#[test]
fn the_guide_has_the_packaged_proxy_configurations() {
    let guide = read_page("docs/how-to/reverse-proxy.md");
    for (language, file) in
        [("nginx", "packaging/nginx.conf"), ("caddyfile", "packaging/Caddyfile")]
    {
        assert_eq!(code_blocks(&guide, language), [read_page(file).trim_end()], "{file}");
    }
}

/// Returns the key and the default of each row in the first table of a page.
fn documented_defaults(page: &str) -> BTreeMap<&str, &str> {
    let table = page.split("## ").next().unwrap();
    let rows = table.lines().filter(|line| line.starts_with("| `"));
    let defaults = rows.map(|row| {
        let cells: Vec<&str> = row.split('|').map(str::trim).collect();
        (cells[1].trim_matches('`'), cells[3])
    });
    defaults.collect()
}

/// Returns the default settings. Those of a table have its name before theirs.
fn default_settings() -> serde_json::Map<String, Value> {
    let config = serde_json::to_value(dela_node::FullConfig::default()).unwrap();
    let mut settings = config.as_object().unwrap().clone();
    let tables = "site webhook mail jobs outbound hub replicas search combined sql population map \
                  oidc accessibility listing";
    for name in tables.split(' ') {
        if let Some(Value::Object(table)) = settings.remove(name) {
            settings.extend(table.into_iter().map(|(key, value)| (format!("{name}.{key}"), value)));
        }
    }
    settings
}

/// Returns a default as the page writes it.
fn describe_default(key: &str, value: &Value) -> String {
    match value {
        Value::Null => "none".to_owned(),
        Value::Object(table) if table.is_empty() => "none".to_owned(),
        Value::Array(list) if list.is_empty() => "none".to_owned(),
        Value::Array(list) => {
            let items = list.iter().map(|item| format!("`{}`", item.as_str().unwrap()));
            items.collect::<Vec<_>>().join(", ")
        }
        Value::String(_) if key == "data" => "the platform's data folder".to_owned(),
        Value::String(text) if text.is_empty() => "none".to_owned(),
        Value::String(text) => format!("`{text}`"),
        other => format!("`{other}`"),
    }
}

#[test]
fn the_page_about_settings_has_every_key_with_its_default() {
    let path = "docs/reference/configuration.md";
    let page = read_page(path);
    let mut documented = documented_defaults(&page);

    for (key, value) in &default_settings() {
        let row = documented.remove(key.as_str());
        assert_eq!(row, Some(&*describe_default(key, value)), "{path}: the key `{key}`");
    }

    assert!(documented.is_empty(), "{path}: no such keys: {documented:?}");
}
