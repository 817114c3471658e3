//! Repository rules that no linter checks.
//!
//! Every failure names the file, the line and the fix. Only files tracked by git are read, so build
//! output and editor files cannot break these tests.

use std::collections::BTreeSet;
use std::env;
use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// The maximum length of a file, without its tests.
const LINES_MAX: usize = 800;

/// The maximum number of packages in Cargo.lock. libp2p takes some 260, DataFusion 80, tantivy 70,
/// the HTTP server 60, single sign-on 42, table formats and their test oracles 36, encrypted key
/// files 21, MCP 14 and web sockets 6. Pictures of charts take 35.
/// A commit that raises it states the benefit and the cost of
/// the new packages.
const PACKAGES_MAX: usize = 862;

/// The direct and indirect dependencies that the protocol may have, without features. Each was
/// checked for its use of clocks, randomness and files.
const PROTOCOL_DEPENDENCIES: &[&str] = &[
    "arrayvec",
    "blake3",
    "block-buffer",
    "cfg-if",
    "constant_time_eq",
    "cpufeatures",
    "crypto-common",
    "curve25519-dalek",
    "curve25519-dalek-derive",
    "data-encoding",
    "dela-protocol",
    "deranged",
    "digest",
    "ed25519",
    "ed25519-dalek",
    "fiat-crypto",
    "half",
    "hybrid-array",
    "libc",
    "num-conv",
    "powerfmt",
    "proc-macro2",
    "quote",
    "serde",
    "serde_bytes",
    "serde_cbor",
    "serde_core",
    "serde_derive",
    "sha2",
    "signature",
    "simdutf8",
    "smallvec",
    "subtle",
    "syn",
    "thiserror",
    "thiserror-impl",
    "time",
    "time-core",
    "typenum",
    "unicode-ident",
    "zeroize",
];

/// Crates that use a disk, a socket or an event loop, which the catalogue and table libraries must
/// never link.
const NOT_IN_LIBRARIES: &[&str] =
    &["axum", "dela-os", "libp2p", "mimalloc", "sled", "tantivy", "tokio", "tracing", "ureq"];

/// Crates that the client must never link.
const NOT_IN_CLI: &[&str] =
    &["libp2p", "sled", "tantivy", "axum", "tokio", "dela-core", "dela-node"];

/// File names that do not describe their contents.
const EMPTY_NAMES: &[&str] = &["utils", "util", "helpers", "common", "types", "misc", "prelude"];

/// A tracked file.
pub(crate) struct File {
    /// Relative to the root of the repository, with forward slashes.
    pub(crate) path: String,
    /// The contents; empty for a binary file.
    pub(crate) text: String,
}

impl File {
    fn is(&self, extension: &str) -> bool {
        Path::new(&self.path).extension().is_some_and(|found| found == extension)
    }

    fn stem(&self) -> &str {
        Path::new(&self.path).file_stem().and_then(|stem| stem.to_str()).unwrap_or_default()
    }

    /// Lines with their numbers, counted from 1.
    fn lines(&self) -> impl Iterator<Item = (usize, &str)> {
        self.text.lines().enumerate().map(|(index, line)| (index + 1, line))
    }

    /// Lines of Markdown that are not inside a fence.
    fn prose(&self) -> impl Iterator<Item = (usize, &str)> {
        let mut fenced = false;
        self.lines().filter(move |(_, line)| {
            let fence = line.trim_start().starts_with("```");
            fenced ^= fence;
            !fenced && !fence
        })
    }
}

/// Violations of a rule.
#[derive(Default)]
pub(crate) struct Findings(String);

impl Findings {
    pub(crate) fn add(&mut self, path: &str, line: usize, remedy: impl core::fmt::Display) {
        writeln!(self.0, "{path}:{line}: {remedy}").expect("writing to a string works");
    }

    /// Fails the test with all findings, if there are any.
    pub(crate) fn none(self) {
        assert!(self.0.is_empty(), "\n{}", self.0);
    }
}

pub(crate) fn root() -> PathBuf {
    let crate_folder = Path::new(env!("CARGO_MANIFEST_DIR"));
    crate_folder.parent().expect("the crate lies in the repository").to_owned()
}

/// Returns the paths of all tracked files; without git, of all files but those
/// that are built or hidden.
pub(crate) fn paths() -> Vec<String> {
    let listed = Command::new("git").args(["ls-files", "-z"]).current_dir(root()).output();
    if let Ok(output) = listed
        && output.status.success()
        && !output.stdout.is_empty()
    {
        let text = String::from_utf8(output.stdout).expect("paths here are UTF-8");
        return text.split('\0').filter(|path| !path.is_empty()).map(str::to_owned).collect();
    }

    let mut found = Vec::new();
    walk(&root(), &mut found);
    found
}

fn walk(folder: &Path, found: &mut Vec<String>) {
    for entry in fs::read_dir(folder).expect("the repository can be read").flatten() {
        let path = entry.path();
        let name = entry.file_name();
        if name == "target" || name == ".git" {
            continue;
        }
        if path.is_dir() {
            walk(&path, found);
        } else if let Ok(relative) = path.strip_prefix(root()) {
            found.push(relative.to_string_lossy().replace('\\', "/"));
        }
    }
}

fn files() -> Vec<File> {
    paths()
        .into_iter()
        .filter(|path| root().join(path).is_file())
        .map(|path| {
            let bytes = fs::read(root().join(&path)).expect("a tracked file can be read");
            File { text: String::from_utf8(bytes).unwrap_or_default(), path }
        })
        .collect()
}

pub(crate) fn rust_files() -> impl Iterator<Item = File> {
    files().into_iter().filter(|file| file.is("rs"))
}

fn markdown_files() -> impl Iterator<Item = File> {
    files().into_iter().filter(|file| file.is("md"))
}

pub(crate) fn read(path: &str) -> File {
    let text = fs::read_to_string(root().join(path));
    let text = text.unwrap_or_else(|error| panic!("{path}: cannot be read: {error}"));
    File { path: path.to_owned(), text }
}

#[test]
fn every_rust_file_says_why_it_exists() {
    let mut findings = Findings::default();
    for file in rust_files() {
        let first = file.lines().find(|(_, line)| !line.starts_with("#!["));
        if !first.is_some_and(|(_, line)| line.starts_with("//! ")) {
            findings.add(&file.path, 1, "open with `//!`: why this module exists, its invariant");
        }
    }
    findings.none();
}

#[test]
fn no_file_is_too_long() {
    let mut findings = Findings::default();
    for file in rust_files() {
        let is_test = file.path.contains("/tests/");
        let code = file
            .lines()
            .take_while(|(_, line)| is_test || line.trim_end() != "#[cfg(test)]")
            .filter(|(_, line)| !line.trim().is_empty())
            .count();
        if code > LINES_MAX {
            findings.add(
                &file.path,
                LINES_MAX,
                format!("{code} lines without tests: split by noun, at most {LINES_MAX}"),
            );
        }
    }
    findings.none();
}

#[test]
fn file_names_say_what_is_inside() {
    let mut findings = Findings::default();
    for file in rust_files() {
        if EMPTY_NAMES.contains(&file.stem()) {
            findings.add(&file.path, 1, "name the file after the one noun it is about");
        }
        if file.stem() == "mod" {
            findings.add(&file.path, 1, "use x.rs beside the folder x/, not x/mod.rs");
        }
    }
    findings.none();
}

#[test]
fn nothing_is_left_for_later() {
    // The marks are split so that this file does not contain them.
    let marks = [concat!("TO", "DO"), concat!("FIX", "ME"), concat!("XX", "X")];
    let mut findings = Findings::default();
    for file in files().iter().filter(|file| !file.path.starts_with("testnet/samples/")) {
        for (line, text) in file.lines() {
            let words = text.split(|c: char| !c.is_ascii_alphanumeric());
            if let Some(mark) = words.into_iter().find(|word| marks.contains(word)) {
                findings.add(&file.path, line, format!("do it, or name an issue: {mark}"));
            }
        }
    }
    findings.none();
}

#[test]
fn no_test_is_ignored() {
    let mut findings = Findings::default();
    let ignore = concat!("#[", "ignore");
    for file in rust_files() {
        for (line, text) in file.lines().filter(|(_, text)| text.trim().starts_with(ignore)) {
            findings.add(&file.path, line, format!("fix or delete the test: {}", text.trim()));
        }
    }
    findings.none();
}

#[test]
fn no_path_of_somebodys_machine_is_named() {
    // The roots are split so that this file does not contain them.
    let roots = [concat!("/wo", "rk/"), concat!("/ho", "me/"), concat!("/ro", "ot/")];
    let mut findings = Findings::default();
    for file in files() {
        for (line, text) in file.lines() {
            let named = roots.iter().any(|root| {
                text.match_indices(root).any(|(at, _)| {
                    let before = text.get(..at).and_then(|before| before.chars().next_back());
                    // Inside a URL or a longer path it is something else.
                    !before.is_some_and(|c| c.is_alphanumeric() || "./-_~*}".contains(c))
                })
            });
            if named {
                findings.add(&file.path, line, "use a path relative to the repository");
            }
        }
    }
    findings.none();
}

/// Returns the names of all packages that `package` links in normal use here.
fn dependencies(package: &str) -> BTreeSet<String> {
    let cargo = env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
    let output = Command::new(cargo)
        .args(["tree", "-p", package, "-e", "normal", "--prefix", "none", "--offline", "--locked"])
        .current_dir(root())
        .output()
        .expect("cargo runs");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let text = String::from_utf8_lossy(&output.stdout);
    text.lines().filter_map(|line| line.split(' ').next()).map(str::to_owned).collect()
}

#[test]
fn the_protocol_depends_on_what_is_listed() {
    let mut findings = Findings::default();
    for name in dependencies("dela-protocol") {
        if !PROTOCOL_DEPENDENCIES.contains(&name.as_str()) {
            findings.add(
                "protocol/Cargo.toml",
                1,
                format!("{name} is new below the protocol: do without, or list it in {}", file!()),
            );
        }
    }
    findings.none();
}

#[test]
fn the_client_knows_no_node() {
    let mut findings = Findings::default();
    for name in dependencies("dela-cli") {
        if NOT_IN_CLI.iter().any(|never| name == *never || name.starts_with("libp2p-")) {
            findings.add(
                "cli/Cargo.toml",
                1,
                format!("the client must not link {name}: what it needs of a node, the API has"),
            );
        }
    }
    findings.none();
}

#[test]
fn the_libraries_of_catalogues_and_tables_know_no_node() {
    let mut findings = Findings::default();
    for library in ["catalogue", "tables"] {
        for name in dependencies(&format!("dela-{library}")) {
            if NOT_IN_LIBRARIES.contains(&name.as_str()) {
                findings.add(
                    &format!("node/{library}/Cargo.toml"),
                    1,
                    format!("files come as bytes: do without {name}, or do it in the node"),
                );
            }
        }
    }
    findings.none();
}

/// Checks the paths that ARCHITECTURE.md names.
#[test]
fn every_file_named_in_the_architecture_exists() {
    let page = read("ARCHITECTURE.md");
    let mut findings = Findings::default();
    for (line, text) in page.prose() {
        // Every second piece is the text between a pair of backticks.
        for named in text.split('`').skip(1).step_by(2) {
            let is_path = named.contains('/') && !named.contains([' ', '<', '{', ':', '*']);
            let begins =
                ["protocol/", "node/", "cli/", "testnet/", "docs/", "scripts/", "packaging/"];
            if is_path && begins.iter().any(|root| named.starts_with(root)) {
                let is_there = root().join(named).exists();
                if !is_there {
                    findings.add(&page.path, line, format!("{named} does not exist: fix it"));
                }
            }
        }
    }
    findings.none();
}

/// Tests always unwind, so a profile that aborts would ship a policy that no test has seen.
#[test]
fn every_profile_unwinds_after_a_panic() {
    let manifest = read("Cargo.toml");
    let mut findings = Findings::default();
    for (line, _) in manifest.lines().filter(|(_, text)| text.starts_with("panic")) {
        findings.add(&manifest.path, line, "leave panics to node/os/src/panics.rs");
    }
    findings.none();
}

#[test]
fn the_lock_file_does_not_grow_unnoticed() {
    let lock = read("Cargo.lock");
    let packages = lock.lines().filter(|(_, line)| *line == "[[package]]").count();
    assert!(
        packages <= PACKAGES_MAX,
        "Cargo.lock:1: {packages} packages, at most {PACKAGES_MAX} are agreed: do without the \
         new ones, or raise PACKAGES_MAX in {} and say in the commit what they cost",
        file!()
    );
}

#[test]
fn every_crate_takes_the_lints_of_the_workspace() {
    let mut findings = Findings::default();
    for file in files().iter().filter(|file| file.path.ends_with("/Cargo.toml")) {
        // The fuzzers are a workspace of their own, built with other flags.
        let fuzz = file.path.starts_with("testnet/fuzz/");
        if !fuzz && !file.text.contains("[lints]\nworkspace = true") {
            findings.add(&file.path, 1, "add `[lints]` with `workspace = true`");
        }
    }
    findings.none();
}

/// Returns the targets of the links in a line of Markdown.
fn links(line: &str) -> impl Iterator<Item = &str> {
    line.split("](").skip(1).filter_map(|rest| rest.split([')', ' ']).next())
}

/// Returns the anchor of a heading.
fn anchor(heading: &str) -> String {
    heading
        .trim()
        .to_lowercase()
        .chars()
        .filter_map(|c| match c {
            ' ' => Some('-'),
            c if c.is_alphanumeric() || c == '-' || c == '_' => Some(c),
            _ => None,
        })
        .collect()
}

fn has_anchor(file: &File, wanted: &str) -> bool {
    file.prose().any(|(_, line)| {
        let heading = line.trim_start_matches('#');
        heading.len() < line.len() && heading.starts_with(' ') && anchor(heading) == wanted
    })
}

#[test]
fn every_relative_link_leads_somewhere() {
    let mut findings = Findings::default();
    for file in markdown_files() {
        let folder = root().join(&file.path);
        let folder = folder.parent().expect("a file lies in a folder");
        for (line, text) in file.prose() {
            for link in links(text).filter(|link| !link.contains("://")) {
                if link.starts_with("mailto:") {
                    continue;
                }

                let (path, heading) = link.split_once('#').unwrap_or((link, ""));
                let target =
                    if path.is_empty() { root().join(&file.path) } else { folder.join(path) };
                if !target.exists() {
                    findings.add(&file.path, line, format!("{link} does not exist: fix the link"));
                } else if !heading.is_empty() {
                    let text = fs::read_to_string(&target).unwrap_or_default();
                    if !has_anchor(&File { path: link.to_owned(), text }, heading) {
                        findings.add(&file.path, line, format!("no heading for {link}: fix it"));
                    }
                }
            }
        }
    }
    findings.none();
}

#[test]
fn every_page_named_in_code_exists() {
    let mut findings = Findings::default();
    for file in files().iter().filter(|file| !file.is("md") && !file.is("lock")) {
        for (line, text) in file.lines() {
            for (at, _) in text.match_indices("docs/") {
                // A match inside a URL or a longer path does not name a page of this repository.
                let inside = text[..at].ends_with(|c: char| c.is_alphanumeric() || c == '/');
                let rest = &text[at..];
                let end = rest.find(|c: char| !(c.is_ascii_alphanumeric() || "/-_.".contains(c)));
                let page = rest[..end.unwrap_or(rest.len())].trim_end_matches('.');
                let is_page = Path::new(page).extension().is_some_and(|found| found == "md");
                if !inside && is_page && !root().join(page).is_file() {
                    findings.add(&file.path, line, format!("{page} does not exist: fix the name"));
                }
            }
        }
    }
    findings.none();
}

/// Every claim in the threat model must cite a test.
#[test]
fn every_row_of_the_threat_model_names_tests_that_exist() {
    let page = read("docs/explanation/threat-model.md");
    let sources: String = rust_files().map(|file| file.text).collect();
    let mut findings = Findings::default();
    let mut rows = 0;
    for (line, text) in page.prose().filter(|(_, text)| text.starts_with("| ")) {
        // The last column of each table names the tests, in backticks.
        let last = text.trim_end_matches([' ', '|']).rsplit(" | ").next().unwrap_or_default();
        if text.starts_with("| ---") || last == "Tests" {
            continue;
        }

        rows += 1;
        let tests: Vec<&str> = last.split('`').skip(1).step_by(2).collect();
        if tests.is_empty() {
            findings.add(&page.path, line, "name the test that shows it");
        }
        for test in tests {
            if !sources.contains(&format!("fn {test}(")) && !sources.contains(&format!("{test}:")) {
                findings.add(&page.path, line, format!("there is no test {test}"));
            }
        }
    }

    // A change in the tables' format must not let the test pass without checking anything.
    assert!(rows > 30, "only {rows} rows were found");
    findings.none();
}

fn pages() -> impl Iterator<Item = File> {
    markdown_files().filter(|file| file.path.starts_with("docs/"))
}

#[test]
fn every_page_has_one_title() {
    let mut findings = Findings::default();
    for page in pages() {
        let titles: Vec<_> = page.prose().filter(|(_, line)| line.starts_with("# ")).collect();
        match titles.as_slice() {
            [] => findings.add(&page.path, 1, "begin with a title: `# ...`"),
            [_] => {}
            [_, (line, _), ..] => findings.add(&page.path, *line, "one title a page: use `##`"),
        }
    }
    findings.none();
}

#[test]
fn an_index_lists_every_page() {
    let mut linked = BTreeSet::new();
    for folder in ["docs/", "docs/internals/"] {
        let index = read(&format!("{folder}README.md"));
        linked.extend(index.prose().flat_map(|(_, line)| links(line)).map(|link| {
            link.strip_prefix("../").map_or(format!("{folder}{link}"), |it| format!("docs/{it}"))
        }));
    }

    let mut findings = Findings::default();
    for page in pages().filter(|page| page.path != "docs/README.md") {
        if !linked.contains(&page.path) {
            findings.add(
                "docs/README.md",
                1,
                format!("list {}, or do so under internals", page.path),
            );
        }
    }
    findings.none();
}

#[test]
fn every_decision_is_whole() {
    let sections =
        ["## Context", "## Decision", "## Consequences", "## What would change our mind"];
    let mut findings = Findings::default();
    let mut decisions: Vec<_> =
        pages().filter(|page| page.path.starts_with("docs/decisions/")).collect();
    decisions.sort_by(|a, b| a.path.cmp(&b.path));
    for (number, decision) in (1..).zip(&decisions) {
        if !decision.stem().starts_with(&format!("{number:04}-")) {
            findings.add(&decision.path, 1, format!("number it {number:04}: none may be missing"));
        }
        for section in sections {
            if !decision.prose().any(|(_, line)| line == section) {
                findings.add(&decision.path, 1, format!("add the section `{section}`"));
            }
        }
    }
    findings.none();
}

#[test]
fn no_test_file_is_forgotten() {
    let files = files();
    let mut findings = Findings::default();
    for file in files.iter().filter(|file| file.is("rs")) {
        let Some((package, inner)) = file.path.split_once("/tests/") else { continue };
        if inner == "main.rs" {
            let manifest = format!("{package}/Cargo.toml");
            if !files.iter().any(|f| f.path == manifest && f.text.contains("autotests = false")) {
                findings.add(&manifest, 1, "set `autotests = false`: one test binary a crate");
            }
            continue;
        }
        if inner.contains("/fixtures/") {
            continue;
        }

        // Cargo builds only `main.rs`, so any other file runs only if its parent declares it.
        let parent = match inner.rsplit_once('/') {
            Some((folder, _)) => format!("{package}/tests/{folder}.rs"),
            None => format!("{package}/tests/main.rs"),
        };
        let declaration = format!("mod {};", file.stem());
        let is_declared = files.iter().any(|other| {
            other.path == parent
                && other.lines().any(|(_, line)| line.trim().ends_with(&declaration))
        });
        if !is_declared {
            findings.add(&file.path, 1, format!("it is not run: add `{declaration}` to {parent}"));
        }
    }
    findings.none();
}

/// Returns the crate and the name of each function that is fuzzed in these crates and folders.
fn fuzz_targets(crates: &[(&str, &str)]) -> Vec<(String, String)> {
    let mut targets = Vec::new();
    for &(krate, folder) in crates {
        let code = read(&format!("{folder}/src/fuzz.rs"));
        // Each entry of the list has the form `("name", function)`.
        let list = code.text.split("pub const TARGETS").nth(1).unwrap_or_default();
        let list = list.split("];").next().unwrap_or_default();
        let names = list.split("(\"").skip(1).filter_map(|entry| entry.split('"').next());
        targets.extend(names.map(|name| (krate.to_owned(), name.to_owned())));
    }
    assert!(!targets.is_empty(), "{crates:?}: no fuzz targets are listed");
    targets
}

#[test]
fn every_fuzz_target_has_a_fuzzer_and_a_corpus() {
    let crates = [
        ("protocol", "protocol"),
        ("catalogue", "node/catalogue"),
        ("node", "node"),
        ("sql", "node/sql"),
    ];
    check_fuzz_package("testnet/fuzz", "bounded", &crates);
    check_fuzz_package("testnet/fuzz/tables", "bounded_table", &[("tables", "node/tables")]);
}

/// Checks that the folder `package` has a fuzzer and a corpus for each target, and no others. Each
/// fuzzer must call `runner`, which limits its memory. `crates` pairs names with folders.
fn check_fuzz_package(package: &str, runner: &str, crates: &[(&str, &str)]) {
    let files = files();
    let manifest = read(&format!("{package}/Cargo.toml"));
    let targets = fuzz_targets(crates);

    let mut findings = Findings::default();
    for (krate, name) in &targets {
        let fuzzer = format!("{package}/fuzz_targets/{name}.rs");
        let call = format!("dela_fuzz::{runner}(dela_{krate}::fuzz::{name}, data)");
        if !files.iter().any(|file| file.path == fuzzer && file.text.contains(&call)) {
            findings.add(&fuzzer, 1, format!("call {call}"));
        }
        if !manifest.text.contains(&format!("name = \"{name}\"\npath = \"fuzz_targets/{name}.rs\""))
        {
            findings.add(&manifest.path, 1, format!("add a [[bin]] for {name}"));
        }
        let corpus = format!("{package}/corpus/{name}/");
        if !files.iter().any(|file| file.path.starts_with(&corpus)) {
            findings.add(&corpus, 1, "give it a corpus: files that begin where decoding does");
        }
    }

    // No fuzzer or corpus may remain without a target.
    for file in &files {
        let Some(inner) = file.path.strip_prefix(package) else { continue };
        let rest = ["/fuzz_targets/", "/corpus/"].iter().find_map(|at| inner.strip_prefix(at));
        let name = rest.map(|rest| rest.split(['/', '.']).next().unwrap_or_default());
        if name.is_some_and(|name| !targets.iter().any(|(_, target)| target == name)) {
            findings.add(&file.path, 1, "list it under TARGETS, or delete it");
        }
    }
    findings.none();
}

/// The most bytes of all corpora together: they are in every clone.
const CORPORA_BYTES_MAX: u64 = 512 * 1024;

#[test]
fn the_corpora_are_small() {
    let is_seed = |path: &String| path.starts_with("testnet/fuzz/") && path.contains("/corpus/");
    let corpora = paths().into_iter().filter(is_seed);
    let length = |path: String| fs::metadata(root().join(path)).map_or(0, |file| file.len());
    let total: u64 = corpora.map(length).sum();
    assert!(
        total <= CORPORA_BYTES_MAX,
        "testnet/fuzz/corpus/: {total} bytes, at most {CORPORA_BYTES_MAX} are kept: run \
         `cargo fuzz cmin --fuzz-dir testnet/fuzz -s none <target>` and delete the largest"
    );
}

#[test]
fn every_record_kind_is_documented() {
    let code = read("protocol/src/record.rs");
    let page = read("docs/reference/protocol.md");
    let start = code.text.find("pub enum RecordKind {").expect("record.rs has RecordKind");
    let body = code.text[start..].split("\n}").next().unwrap_or_default();
    let mut findings = Findings::default();
    for line in body.lines().skip(1).map(str::trim).filter(|line| !line.starts_with("//")) {
        let kind = line.split(['(', ',']).next().unwrap_or_default();
        if !kind.is_empty() && !page.text.contains(&format!("`{kind}`")) {
            findings.add(&page.path, 1, format!("describe the record kind `{kind}`"));
        }
    }
    findings.none();
}

#[test]
fn every_warning_has_a_documented_code() {
    let manual: String = pages().map(|page| page.text).collect();
    let mut findings = Findings::default();
    for code in dela_tables::WarningCode::ALL.iter().map(|code| code.as_str()) {
        if !manual.contains(&format!("`{code}`")) {
            findings.add("docs/reference/tables.md", 1, format!("describe the warning `{code}`"));
        }
    }

    for file in rust_files().filter(|file| !file.path.contains("tests")) {
        let code = file.lines().take_while(|(_, text)| *text != "mod tests {");
        for (line, _) in code.filter(|(_, text)| text.contains("Warning::new(")) {
            findings.add(&file.path, line, "use `Warning::from_code`, which rules out typos");
        }
    }
    findings.none();
}

/// A constant of limits.rs: its name, its value as written, its reason.
struct Limit {
    name: String,
    value: String,
    reason: String,
}

/// Parses the protocol's limits, and adds a finding for each one that lacks a reason.
fn limits(findings: &mut Findings) -> Vec<Limit> {
    let file = read("protocol/src/limits.rs");
    let mut limits = Vec::new();
    let mut reason = String::new();
    for (number, line) in file.lines() {
        if let Some(comment) = line.strip_prefix("///") {
            if !reason.is_empty() {
                reason.push(' ');
            }
            reason.push_str(comment.trim());
        } else if let Some(constant) = line.strip_prefix("pub const ") {
            let (name, rest) = constant.split_once(':').unwrap_or((constant, ""));
            let (_, value) = rest.split_once('=').unwrap_or(("", ""));
            // A short comment of one clause is taken to describe the limit without justifying it.
            if !reason.contains(". ") && !reason.contains(": ") && reason.len() < 40 {
                findings.add(&file.path, number, format!("say why {name} has this value"));
            }
            limits.push(Limit {
                name: name.to_owned(),
                value: value.trim().trim_end_matches(';').to_owned(),
                reason: core::mem::take(&mut reason),
            });
        } else {
            reason.clear();
        }
    }
    limits
}

#[test]
fn every_limit_has_a_reason_and_the_page_about_them_is_current() {
    let mut findings = Findings::default();
    let limits = limits(&mut findings);

    let mut page = String::from(
        "# Limits\n\n\
         Every limit of the protocol, with its reason. This page is generated from\n\
         `protocol/src/limits.rs`; a test fails when the two differ.\n\n\
         | limit | value | reason |\n| --- | --- | --- |\n",
    );
    for Limit { name, value, reason } in &limits {
        let seconds =
            value.strip_prefix("Duration::from_secs(").and_then(|rest| rest.strip_suffix(')'));
        let value = seconds.map_or_else(|| value.clone(), |seconds| format!("{seconds} s"));
        let reason = reason.replace('|', "\\|");
        writeln!(page, "| `{name}` | `{value}` | {reason} |").expect("writing to a string works");
    }

    let path = "docs/reference/limits.md";
    if env::var_os("DELA_UPDATE_DOCS").is_some() {
        fs::write(root().join(path), &page).expect("the page can be written");
    }
    if fs::read_to_string(root().join(path)).unwrap_or_default() != page {
        let command = "DELA_UPDATE_DOCS=1 scripts/test -p dela-testnet tidy";
        findings.add(path, 1, format!("out of date, run `{command}`"));
    }
    findings.none();
}

#[test]
fn the_samples_are_catalogues_of_agencies_that_cannot_exist() {
    let mut findings = Findings::default();
    let samples: Vec<_> =
        files().into_iter().filter(|file| file.path.starts_with("testnet/samples/")).collect();
    assert!(samples.len() >= 3, "testnet/samples: three catalogues are needed, one for each node");
    for sample in &samples {
        let datasets =
            sample.lines().filter(|(_, line)| line.ends_with(" a dcat:Dataset ;")).count();
        if sample.is("ttl") && datasets < 30 {
            findings.add(&sample.path, 1, format!("{datasets} datasets: have 30 or more"));
        }

        for (line, text) in sample.lines() {
            let hosts = text.match_indices("https://data.").map(|(at, _)| &text[at..]);
            for url in hosts {
                let host = url.trim_start_matches("https://").split(['/', '>']).next();
                if !host.is_some_and(|host| host.ends_with(".example")) {
                    findings.add(&sample.path, line, "use a name under .example");
                }
            }
        }
    }
    findings.none();
}
