//! Terminal sessions with a real node, in `tests/stories/`. Run with `DELA_UPDATE=1` to update them.
//!
//! A real node has random ids that later commands need. A story shows the first as `a1a1a1a1`, the
//! second as `b2b2b2b2`, and so on. The digits of today's dates and of times are shown as `#`.

#![expect(clippy::unwrap_used, reason = "a failure ends the test")]

use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use dela_demo::web_server::{Page, WebServer};
use dela_testnet::cluster::Cluster;
use dela_testnet::sample;
use regex::{Captures, Regex};

use crate::outcome::PROGRAM;
use crate::tidy::root;

struct Terminal {
    cluster: Cluster,
    /// A portal with three publishers, whose URL is in `$PORTAL`.
    portal: WebServer,
    /// The working folder, which jobs know as `folder:export`.
    folder: PathBuf,
    /// The longest form in which each id has been printed.
    ids: Vec<String>,
    id: Regex,
    time: Regex,
}

fn portal() -> WebServer {
    let dataset = |(key, owner)| {
        format!(
            "<https://{key}.example/lekplatser> a <http://www.w3.org/ns/dcat#Dataset> ; \
             <http://purl.org/dc/terms/title> \"Lekplatser i {key}\" ; \
             <http://purl.org/dc/terms/publisher> [ <http://xmlns.com/foaf/0.1/name> \"{owner}\" ] .\n"
        )
    };
    let datasets = [("Aby", "Aby kommun"), ("Beby", "Beby kommun"), ("Hamnen", "Bebyhamnen")];

    let server = WebServer::start(0).unwrap();
    server.serve("/all.ttl", Page::new("text/turtle", datasets.map(dataset).concat()));
    server
}

/// Returns the stand-in for the id at index `number`, such as `a1a1a1a1` for 0 and a `length` of 8.
fn alias(number: usize, length: usize) -> String {
    format!("{:x}{}", 10 + number % 6, number + 1).chars().cycle().take(length).collect()
}

impl Terminal {
    /// Starts a node without datasets, in a federation of its own, and the portal.
    fn open() -> Self {
        let mut cluster = Cluster::prepare_alone(Path::new(PROGRAM), sample::agencies(1)).unwrap();
        let folder = cluster.folder().join("export");
        fs::create_dir(&folder).unwrap();

        cluster.members[0].wrapper = vec![
            "env".to_owned(),
            // A job takes a new file at once, instead of waiting until it is 30 seconds old.
            format!("DELA_JOBS={{settle_seconds=0,folders={{export=\"{}\"}}}}", folder.display()),
            // No story may reach the time limit because its machine is slow.
            "DELA_SQL={seconds=120}".to_owned(),
        ];
        // The portal is on a loopback address, which sources may not use by default.
        cluster.members[0].other_settings = vec![r#"source_networks = ["127.0.0.1"]"#.to_owned()];
        cluster.start_all().unwrap();
        cluster.wait_for_agreement(0).unwrap();

        let id = Regex::new(r"\b[0-9a-f]{8,}\b").unwrap();
        // The data in the stories are from 2025, and their deadlines are in 2099.
        let time = Regex::new(r"\b20(2[6-9]|[3-8]\d)-\d\d(-\d\d)?(T[\d:.]+Z)?").unwrap();
        Self { cluster, portal: portal(), folder, ids: Vec::new(), id, time }
    }

    /// Runs a command in a shell, and returns its output and any exit code other than 0.
    fn run(&mut self, command: &str) -> String {
        // The story has aliases, but the node needs the real ids, cut to the same length.
        let command = self.id.replace_all(command, |found: &Captures<'_>| {
            let length = found[0].len();
            let number = (0..self.ids.len()).find(|number| alias(*number, length) == found[0]);
            number.map_or(found[0].to_owned(), |number| format!("{:.length$}", self.ids[number]))
        });

        // Reports count what the search index has.
        self.cluster.wait_for(0, "the search index", |status| status.search_behind == 0).unwrap();

        let member = &self.cluster.members[0];
        // Without a controlling terminal, `dela` asks no questions.
        let detach = if cfg!(target_os = "linux") { "setsid -w" } else { "" };
        let script =
            format!(r#"exec 2>&1; dela() {{ {detach} "$DELA" client -- "$@"; }}; {command}"#);
        let output = Command::new("sh")
            .args(["-c", &script])
            .current_dir(&self.folder)
            .env_clear()
            .env("PATH", env::var_os("PATH").unwrap())
            .envs([("DELA", PROGRAM), ("DELA_NODE", &member.http), ("LC_ALL", "C")])
            .env("DELA_DATA", &member.data)
            .env("PORTAL", self.portal.url("/all.ttl"))
            .output()
            .unwrap();

        let text = String::from_utf8(output.stdout).unwrap().replace(&member.http, "[NODE]");
        let mut text = self.mask(&text.replace(&self.portal.url("/all.ttl"), "[PORTAL]"));
        if !output.status.success() {
            writeln!(text, "? {}", output.status.code().unwrap()).unwrap();
        }
        text
    }

    /// Replaces the digits of times with `#` and ids with their aliases, and remembers new ids.
    fn mask(&mut self, text: &str) -> String {
        let text = self.time.replace_all(text, |found: &Captures<'_>| {
            let masked = found[0].replace(|character: char| character.is_ascii_digit(), "#");
            // A fraction of a second has no trailing zeros, so its length varies, down to none.
            masked.split_once('.').map_or(masked.clone(), |(seconds, _)| format!("{seconds}Z"))
        });

        let masked = self.id.replace_all(&text, |found: &Captures<'_>| {
            let id = &found[0];
            // An id may be printed shortened or in full, so its first 8 digits identify it.
            let known = self.ids.iter().position(|known| known[..8] == id[..8]);
            let number = known.unwrap_or_else(|| {
                self.ids.push(String::new());
                self.ids.len() - 1
            });
            if id.len() > self.ids[number].len() {
                id.clone_into(&mut self.ids[number]);
            }
            alias(number, id.len())
        });
        masked.into_owned()
    }
}

/// Runs the commands of the story `name`, and compares their output with the story's.
fn play(name: &str) {
    let path = root().join(format!("testnet/tests/stories/{name}.md"));
    let expected = fs::read_to_string(&path).unwrap();
    assert!(expected.contains(&format!("\n$ dela {name}")), "the story lacks its command");

    let mut terminal = Terminal::open();
    let mut actual = String::new();
    let mut is_in_session = false;
    // The prose and the commands are copied, and the recorded output is replaced with the new.
    for line in expected.lines() {
        let is_fence = line.starts_with("```");
        is_in_session ^= is_fence;
        if let Some(command) = line.strip_prefix("$ ") {
            write!(actual, "{line}\n{}", terminal.run(command)).unwrap();
        } else if is_fence || !is_in_session {
            writeln!(actual, "{line}").unwrap();
        }
    }

    if env::var_os("DELA_UPDATE").is_some() {
        fs::write(&path, &actual).unwrap();
    } else {
        assert!(actual == expected, "{} differs from this session:\n{actual}", path.display());
    }
}

#[test]
fn job() {
    play("job");
}

#[test]
fn held() {
    play("held");
}

#[test]
fn sql() {
    play("sql");
}

#[test]
fn campaign() {
    play("campaign");
}

#[test]
fn report() {
    play("report");
}

#[test]
fn redact() {
    play("redact");
}

#[test]
fn edit() {
    play("edit");
}

#[test]
fn files() {
    play("files");
}

#[test]
fn agency() {
    play("agency");
}

#[test]
fn table() {
    play("table");
}

#[test]
fn organisations() {
    play("organisations");
}

#[test]
fn note() {
    play("note");
}
