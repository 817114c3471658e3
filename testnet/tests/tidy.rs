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

mod manual;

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
    pub(crate) fn assert_none(self) {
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

fn tracked_files() -> Vec<File> {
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
    tracked_files().into_iter().filter(|file| file.is("rs"))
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
        let first_line = file.text.lines().find(|line| !line.starts_with("#!["));
        if !first_line.is_some_and(|line| line.starts_with("//! ")) {
            findings.add(&file.path, 1, "open with `//!`: why this module exists, its invariant");
        }
    }

    findings.assert_none();
}

/// Counts the lines that are not blank, without the unit tests at the end of a source file.
fn counted_lines(file: &File) -> usize {
    let is_test = file.path.contains("/tests/");
    let lines = file.text.lines().take_while(|line| is_test || line.trim_end() != "#[cfg(test)]");
    lines.filter(|line| !line.trim().is_empty()).count()
}

#[test]
fn no_file_is_too_long() {
    let mut findings = Findings::default();

    for file in rust_files() {
        let lines = counted_lines(&file);
        if lines > LINES_MAX {
            let remedy = format!("{lines} lines without tests: split by noun, at most {LINES_MAX}");
            findings.add(&file.path, LINES_MAX, remedy);
        }
    }

    findings.assert_none();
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
    findings.assert_none();
}

#[test]
fn nothing_is_left_for_later() {
    // The marks are split so that this file does not contain them.
    let marks = [concat!("TO", "DO"), concat!("FIX", "ME"), concat!("XX", "X")];
    let mut findings = Findings::default();

    for file in tracked_files().iter().filter(|file| !file.path.starts_with("testnet/samples/")) {
        for (number, line) in file.lines() {
            let mut words = line.split(|c: char| !c.is_ascii_alphanumeric());
            if let Some(mark) = words.find(|word| marks.contains(word)) {
                findings.add(&file.path, number, format!("do it, or name an issue: {mark}"));
            }
        }
    }

    findings.assert_none();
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
    findings.assert_none();
}

/// Returns whether a path in a text begins with `folder`. Inside a URL or a longer path it is
/// something else.
fn has_path_starting_with(text: &str, folder: &str) -> bool {
    text.match_indices(folder).any(|(at, _)| {
        !text[..at].ends_with(|c: char| c.is_alphanumeric() || "./-_~*}".contains(c))
    })
}

#[test]
fn no_path_of_somebodys_machine_is_named() {
    // The folders are split so that this file does not contain them.
    let folders = [concat!("/wo", "rk/"), concat!("/ho", "me/"), concat!("/ro", "ot/")];
    let mut findings = Findings::default();

    for file in tracked_files() {
        for (number, line) in file.lines() {
            if folders.iter().any(|folder| has_path_starting_with(line, folder)) {
                findings.add(&file.path, number, "use a path relative to the repository");
            }
        }
    }

    findings.assert_none();
}

/// Returns the names of all packages that `package` links in normal use here.
fn linked_packages(package: &str) -> BTreeSet<String> {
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

    for name in linked_packages("dela-protocol") {
        if !PROTOCOL_DEPENDENCIES.contains(&name.as_str()) {
            let remedy =
                format!("{name} is new below the protocol: do without, or list it in {}", file!());
            findings.add("protocol/Cargo.toml", 1, remedy);
        }
    }

    findings.assert_none();
}

#[test]
fn the_client_links_none_of_the_nodes_libraries() {
    let mut findings = Findings::default();

    for name in linked_packages("dela-cli") {
        if NOT_IN_CLI.contains(&name.as_str()) || name.starts_with("libp2p-") {
            let remedy =
                format!("the client must not link {name}: what it needs of a node, the API has");
            findings.add("cli/Cargo.toml", 1, remedy);
        }
    }

    findings.assert_none();
}

#[test]
fn the_libraries_of_catalogues_and_tables_link_no_crate_for_disks_or_sockets() {
    let mut findings = Findings::default();

    for library in ["catalogue", "tables"] {
        let manifest = format!("node/{library}/Cargo.toml");
        for name in linked_packages(&format!("dela-{library}")) {
            if NOT_IN_LIBRARIES.contains(&name.as_str()) {
                let remedy =
                    format!("files come as bytes: do without {name}, or do it in the node");
                findings.add(&manifest, 1, remedy);
            }
        }
    }

    findings.assert_none();
}

/// Tests always unwind, so a profile that aborts would ship a policy that no test has seen.
#[test]
fn every_profile_unwinds_after_a_panic() {
    let manifest = read("Cargo.toml");
    let mut findings = Findings::default();
    for (line, _) in manifest.lines().filter(|(_, text)| text.starts_with("panic")) {
        findings.add(&manifest.path, line, "leave panics to node/os/src/panics.rs");
    }
    findings.assert_none();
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
    for file in tracked_files().iter().filter(|file| file.path.ends_with("/Cargo.toml")) {
        // The fuzzers are a workspace of their own, built with other flags.
        let fuzz = file.path.starts_with("testnet/fuzz/");
        if !fuzz && !file.text.contains("[lints]\nworkspace = true") {
            findings.add(&file.path, 1, "add `[lints]` with `workspace = true`");
        }
    }
    findings.assert_none();
}

#[test]
fn no_test_file_is_forgotten() {
    let files: Vec<File> = rust_files().collect();
    let mut findings = Findings::default();

    for file in &files {
        let Some(parent) = parent_module_of_test_file(&file.path) else { continue };
        let declaration = format!("mod {};", file.stem());
        let parent_text =
            files.iter().find(|other| other.path == parent).map_or("", |other| &other.text);
        if !parent_text.lines().any(|line| line.trim().ends_with(&declaration)) {
            findings.add(&file.path, 1, format!("it is not run: add `{declaration}` to {parent}"));
        }
    }

    findings.assert_none();
}

/// Cargo builds only `main.rs`, so any other file under `tests/` runs only if its parent declares it.
fn parent_module_of_test_file(path: &str) -> Option<String> {
    let (package, inner) = path.split_once("/tests/")?;
    if inner == "main.rs" || inner.contains("/fixtures/") {
        return None;
    }
    let module = inner.rsplit_once('/').map_or("main", |(folder, _)| folder);
    Some(format!("{package}/tests/{module}.rs"))
}

#[test]
fn a_crate_has_one_test_program() {
    let mut findings = Findings::default();

    for package in paths().iter().filter_map(|path| path.strip_suffix("/tests/main.rs")) {
        let manifest = read(&format!("{package}/Cargo.toml"));
        if !manifest.text.contains("autotests = false") {
            findings.add(&manifest.path, 1, "set `autotests = false`: one test binary a crate");
        }
    }

    findings.assert_none();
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
    let crates_with_folders = [
        ("protocol", "protocol"),
        ("catalogue", "node/catalogue"),
        ("node", "node"),
        ("sql", "node/sql"),
    ];
    let runner = "bounded";

    check_fuzz_package("testnet/fuzz", runner, &crates_with_folders);
}

#[test]
fn every_fuzz_target_of_tables_has_a_fuzzer_and_a_corpus() {
    check_fuzz_package("testnet/fuzz/tables", "bounded_table", &[("tables", "node/tables")]);
}

/// Checks that the folder `package` has a fuzzer and a corpus for each target, and no others. Each
/// fuzzer must call `runner`, which limits its memory. `crates` pairs names with folders.
fn check_fuzz_package(package: &str, runner: &str, crates: &[(&str, &str)]) {
    let files = tracked_files();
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
    findings.assert_none();
}

/// The most bytes of all corpora together: they are in every clone.
const CORPORA_BYTES_MAX: u64 = 512 * 1024;

#[test]
fn the_corpora_are_small() {
    let is_corpus_file =
        |path: &String| path.starts_with("testnet/fuzz/") && path.contains("/corpus/");
    let size_of = |path: String| fs::metadata(root().join(path)).map_or(0, |file| file.len());

    let total: u64 = paths().into_iter().filter(is_corpus_file).map(size_of).sum();

    assert!(
        total <= CORPORA_BYTES_MAX,
        "testnet/fuzz/corpus/: {total} bytes, at most {CORPORA_BYTES_MAX} are kept: run \
         `cargo fuzz cmin --fuzz-dir testnet/fuzz -s none <target>` and delete the largest"
    );
}

fn sample_files() -> Vec<File> {
    tracked_files().into_iter().filter(|file| file.path.starts_with("testnet/samples/")).collect()
}

#[test]
fn every_sample_catalogue_has_at_least_30_datasets() {
    let samples = sample_files();
    assert!(samples.len() >= 3, "testnet/samples: three catalogues are needed, one for each node");
    let mut findings = Findings::default();

    for catalogue in samples.iter().filter(|sample| sample.is("ttl")) {
        let datasets =
            catalogue.text.lines().filter(|line| line.ends_with(" a dcat:Dataset ;")).count();
        if datasets < 30 {
            findings.add(&catalogue.path, 1, format!("{datasets} datasets: have 30 or more"));
        }
    }

    findings.assert_none();
}

/// Returns the hosts of the URLs in a text that begin with `https://data.`.
fn data_hosts(text: &str) -> impl Iterator<Item = &str> {
    let urls = text.match_indices("https://data.").map(|(at, _)| &text[at..]);
    urls.filter_map(|url| url.trim_start_matches("https://").split(['/', '>']).next())
}

#[test]
fn the_samples_are_catalogues_of_agencies_that_cannot_exist() {
    let mut findings = Findings::default();

    for sample in sample_files() {
        for (number, line) in sample.lines() {
            if data_hosts(line).any(|host| !host.ends_with(".example")) {
                findings.add(&sample.path, number, "use a name under .example");
            }
        }
    }

    findings.assert_none();
}
