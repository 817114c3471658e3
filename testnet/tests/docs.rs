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
use std::io::{BufRead as _, BufReader, Read as _};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::thread::sleep;
use std::time::{Duration, Instant};

use dela_testnet::cluster::free_ports;

use crate::tidy::root;

const PROGRAM: &str = env!("CARGO_BIN_EXE_dela-testnet");

/// How long to poll for an expected result. It allows for a busy machine.
const POLL_TIMEOUT: Duration = Duration::from_secs(60);

fn page(path: &str) -> String {
    fs::read_to_string(root().join(path)).unwrap()
}

/// Returns the blocks of a page that are marked with `language`.
fn blocks(page: &str, language: &str) -> Vec<String> {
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
fn commands(page: &str) -> Vec<String> {
    let mut found: Vec<String> = Vec::new();
    for line in blocks(page, "console").join("\n").replace("\\\n", "").lines() {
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
    fn alone() -> Self {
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
    fn new() -> Self {
        let mut reader = Self::alone();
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
    fn expect(&self, command: &str, code: i32, phrases: &[&str]) -> String {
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
    let mut reader = Reader::new();
    let page = page("docs/tutorial/first-federation.md");
    let mut typed = 0;
    let mut is_withdrawn = false;
    for command in commands(&page) {
        let reads = |beginning: &str| command.starts_with(beginning);
        if reads("cargo build")
            || reads("alias")
            || reads("ONE=")
            || reads("cargo run -p dela-demo")
        {
            // `Reader::new` has already done these steps.
        } else if reads("target/debug/dela-demo node") {
            reader.start_node(&command);
        } else if reads("kill") || reads("sed") {
            reader.expect(&command, 0, &[]);
        } else {
            let expected = if is_withdrawn && command.ends_with("show ID") {
                Some(WITHDRAWN)
            } else {
                expected(&command)
            };
            let (code, phrases) =
                expected.unwrap_or_else(|| panic!("say in `expected` what `{command}` does"));
            let text = reader.expect(&command, code, phrases);
            typed += 1;
            is_withdrawn |= command.contains(" withdraw ");
            if command.ends_with("search badvatten") {
                // The first word of the table's first row.
                let row = text.lines().nth(1).unwrap();
                reader.words.insert("ID", row.split_whitespace().next().unwrap().to_owned());
            }
        }
    }
    assert!(typed >= 12, "only {typed} commands of dela were found in the tutorial");
    let proof = fs::read_to_string(reader.folder.path().join("proof.json")).unwrap();
    assert!(serde_json::from_str::<serde_json::Value>(&proof).unwrap().is_object());

    // The restarted node has the same records as the others.
    let status = reader.expect("dela --node $ONE status", 0, &[]);
    let root = status.lines().find(|line| line.trim_start().starts_with("root")).unwrap();
    reader.expect("dela --node $THREE status", 0, &[root]);
}

/// A command's exit code, and phrases that its output must contain.
type Expected = (i32, &'static [&'static str]);

/// The result of showing a withdrawn dataset.
const WITHDRAWN: Expected = (1, &["was withdrawn", "Ersatt av en bättre mätning"]);

/// Returns the expected result of a command in the tutorial.
fn expected(command: &str) -> Option<Expected> {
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
    let mut reader = Reader::alone();
    // The tutorial's ports may be in use, so they are replaced with free ones.
    let shown = [":4811", "/4812", ":4821", "/4822", ":4831", "/4832"];
    for (shown, port) in shown.into_iter().zip(free_ports(6).unwrap()) {
        reader.words.insert(shown, format!("{}{port}", &shown[..1]));
    }

    let mut typed = 0;
    for command in commands(&page("docs/tutorial/with-two-colleagues.md")) {
        // The programs are on the `PATH`.
        let command = command.strip_prefix("target/debug/").unwrap_or(&command).to_owned();
        if command.starts_with("cargo build") || command.starts_with("alias") {
            // They are built.
        } else if command.starts_with("HAVSVIK=") {
            for setting in reader.typed(&command).split(' ') {
                let (name, address) = setting.split_once('=').unwrap();
                let names = ["$HAVSVIK", "$TALLMARK", "$ISFARLED"];
                let name = names.into_iter().find(|known| known[1..] == *name).unwrap();
                reader.words.insert(name, address.to_owned());
            }
        } else if command.starts_with("delad ") {
            reader.start_node(&command);
        } else {
            let (code, phrases) = decided(typed);
            let text = reader.expect(&command, code, phrases);
            typed += 1;
            let word = |line: &str| line.split_whitespace().last().unwrap().to_owned();
            if command.ends_with("federation invite") {
                reader.words.insert("INVITATION", word(text.lines().next().unwrap()));
            } else if command.contains("--seat") {
                let motion = text.lines().find(|line| line.trim().starts_with("motion")).unwrap();
                // The tutorial refers to a motion by the first eight characters of its id.
                reader.words.insert("MOTION", word(motion)[..8].to_owned());
            }
        }
    }

    assert_eq!(typed, 17, "say in `decided` what each command does");
}

/// Returns the expected result of a command in the colleagues' tutorial, by its position.
fn decided(number: usize) -> Expected {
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
    let readme = page("README.md");
    let all = commands(&readme);
    let [demo, test, alias, put, rows, install_node, install_client] = &all[..] else {
        panic!("test the README's new commands: {all:#?}");
    };
    assert_eq!([demo, test], ["cargo run -p dela-demo -- --port 4810", "scripts/test"]);
    assert_eq!(alias, "alias dela='target/debug/dela-demo client'");
    // `scripts/try-install` runs these, which need a release build.
    assert_eq!(install_node, "cargo install --locked --path node");
    assert_eq!(install_client, "cargo install --locked --path cli");

    let reader = Reader::new();
    let tries: Vec<&str> =
        reader.summary.lines().filter(|line| line.contains(" client --node ")).collect();
    assert_eq!(tries.len(), 3, "{}", reader.summary);
    reader.expect(tries[0].trim(), 0, &["Havsviks kommun"]);
    reader.expect(tries[1].trim(), 0, &["Is- och farledsverket (this node)"]);
    reader.expect(tries[2].trim(), 0, &["nothing would change"]);

    // The README's ports may be in use, so the test's nodes have others.
    reader.expect(&put.replace("http://127.0.0.1:4810", "$ONE"), 0, &["✓"]);
    let sums = blocks(&readme, "text").remove(0);
    reader.expect(&rows.replace("http://127.0.0.1:4811", "$TWO"), 0, &[&sums]);
}

#[test]
fn the_tutorial_shows_the_output_of_the_sample_federation() {
    let mut child = Command::new(PROGRAM)
        .args(["up", "--once"])
        .env("TMPDIR", "/tmp")
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let mut stderr = String::new();
    let mut data = String::new();
    child.stderr.take().unwrap().read_to_string(&mut stderr).unwrap();
    child.stdout.take().unwrap().read_to_string(&mut data).unwrap();
    assert!(child.wait().unwrap().success(), "{stderr}");
    let shown = blocks(&page("docs/tutorial/first-federation.md"), "text").remove(0);
    let data = data.replace(PROGRAM, "target/debug/dela-demo");
    assert_eq!(masked(&shown), masked((stderr + &data).trim_end()), "update the tutorial");
}

/// Masks the numbers and ids in a text, which differ from run to run.
fn masked(text: &str) -> String {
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
    let guide = page("docs/how-to/reverse-proxy.md");
    for (language, file) in
        [("nginx", "packaging/nginx.conf"), ("caddyfile", "packaging/Caddyfile")]
    {
        assert_eq!(blocks(&guide, language), [page(file).trim_end()], "{file}");
    }
}

#[test]
fn the_page_about_settings_has_every_key_with_its_default() {
    let page = page("docs/reference/configuration.md");
    let config = serde_json::to_value(dela_node::FullConfig::default()).unwrap();

    let mut described: BTreeMap<&str, &str> = BTreeMap::new();
    let table = page.split("## ").next().unwrap();
    for row in table.lines().filter(|line| line.starts_with("| `")) {
        let cells: Vec<&str> = row.split('|').map(str::trim).collect();
        described.insert(cells[1].trim_matches('`'), cells[3]);
    }

    let mut settings = config.as_object().unwrap().clone();
    // The settings of a table are named with it.
    let tables = "site webhook mail jobs outbound hub replicas search combined sql population map \
                  oidc accessibility listing";
    for name in tables.split(' ') {
        if let Some(serde_json::Value::Object(table)) = settings.remove(name) {
            settings.extend(table.into_iter().map(|(key, value)| (format!("{name}.{key}"), value)));
        }
    }

    for (key, value) in &settings {
        let default = match value {
            serde_json::Value::Null => "none".to_owned(),
            serde_json::Value::Object(table) if table.is_empty() => "none".to_owned(),
            serde_json::Value::Array(list) if list.is_empty() => "none".to_owned(),
            serde_json::Value::Array(list) => {
                let each = list.iter().map(|one| format!("`{}`", one.as_str().unwrap()));
                each.collect::<Vec<_>>().join(", ")
            }
            serde_json::Value::String(_) if key == "data" => {
                "the platform's data folder".to_owned()
            }
            serde_json::Value::String(text) if text.is_empty() => "none".to_owned(),
            serde_json::Value::String(text) => format!("`{text}`"),
            other => format!("`{other}`"),
        };
        let found = described.remove(key.as_str());
        assert_eq!(found, Some(&*default), "docs/reference/configuration.md: the key `{key}`");
    }
    assert!(described.is_empty(), "docs/reference/configuration.md: no such keys: {described:?}");
}
