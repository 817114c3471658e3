//! Imports run one way: between the crates, and between the subsystems inside a crate.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use regex::Regex;

use crate::tidy::{File, Findings, read, rust_files};

/// Each crate below `node/`, and the workspace crates that it may depend on.
const CRATES: &[(&str, &[&str])] = &[
    ("tables", &[]),
    ("sql", &["tables"]),
    ("catalogue", &["protocol", "tables"]),
    ("dataset", &["protocol", "tables"]),
    ("outbound", &[]),
    ("os", &["protocol"]),
    ("files", &["protocol", "tables", "os"]),
    ("store", &["protocol", "os"]),
    ("search", &["protocol", "catalogue"]),
    ("p2p", &["protocol", "os", "outbound", "files"]),
    (
        "core",
        &[
            "protocol",
            "catalogue",
            "tables",
            "dataset",
            "os",
            "outbound",
            "files",
            "store",
            "search",
            "p2p",
        ],
    ),
    ("http", &["protocol", "catalogue", "tables", "os", "files", "search", "p2p", "core"]),
    ("web", &["protocol", "catalogue", "tables", "os", "files", "search", "p2p", "core", "http"]),
];

/// The top-level modules of `dela-tables`. Each may import only those before it.
const TABLES: &str = "limits text schema model store read query chart map write sql exchange \
                      specification combine diff privacy contract redaction about fuzz lib";

/// The subsystems of `dela-core`. Each may import only those before it.
const CORE: &str = "erased tasks telemetry control policy identity fetch oidc sandbox membership \
                    links query files values publish replicas basis combined tables link_checker harvest \
                    jobs site ops config usage federation driver reports resume carry_over lib";

/// The top-level modules of `dela-http`. Each may import only those before it.
const HTTP: &str = "error url paths limits connection request response session access app \
                    public_url middleware tables search rdf inventory ckan_query api compat mcp \
                    feeds router fuzz lib";

/// The interfaces in `dela-http`. None may import another, and they are private, so that the web UI
/// cannot import them either.
const INTERFACES: [&str; 4] = ["api", "compat", "mcp", "feeds"];

/// Libraries that only one part of the node may use, so that their types go no further.
const CONFINED: &[(&str, &str)] = &[
    ("axum", "node/http/ node/web/"),
    ("datafusion", "node/sql/"),
    ("hickory_resolver", "node/core/src/federation/domain"),
    ("lettre", "node/core/src/ops/mail"),
    ("tokio_postgres", "node/core/src/jobs/postgres"),
    ("libp2p", "node/p2p/"),
    ("openidconnect", "node/core/src/oidc"),
    ("pkcs8", "node/core/src/identity/key_file"),
    ("rmcp", "node/http/src/mcp"),
    ("sled", "node/store/"),
    ("soketto", "node/http/src/middleware/websocket"),
    ("tantivy", "node/search/"),
    ("ureq", "node/core/src/fetch node/outbound/"),
];

/// Returns source code without its comments and inline tests.
fn without_comments_and_tests(text: &str) -> String {
    let text = text.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
    text.lines().filter(|line| !line.trim_start().starts_with("//")).collect::<Vec<_>>().join("\n")
}

/// Returns the first segment of each path that starts with `prefix`, also inside braces.
fn names_imported_after(code: &str, prefix: &str) -> BTreeSet<String> {
    static PATTERNS: LazyLock<[Regex; 3]> = LazyLock::new(|| {
        let paths = r"(?:^|[^:\w])(crate::|(?:super::)+)(\w+|\{[^;]*\};)";
        [paths, r"(?:^|[{,])\s*(\w+)", r"::\{[^{}]*\}"]
            .map(|pattern| Regex::new(pattern).expect("the pattern is valid"))
    });
    let [paths, segments, nested] = &*PATTERNS;
    let mut names = BTreeSet::new();
    for path in paths.captures_iter(code).filter(|path| path[1].starts_with(prefix)) {
        let flat = nested.replace_all(&path[2], "");
        names.extend(segments.captures_iter(&flat).map(|segment| segment[1].to_owned()));
    }
    names
}

/// Returns the top-level modules and items that a file imports. `path` is relative to `src/`.
fn imported_from_root(text: &str, path: &str) -> BTreeSet<String> {
    let code = without_comments_and_tests(text);
    let mut names = names_imported_after(&code, "crate::");
    // From a file at depth `n`, the crate root is `n` times `super` away.
    names.extend(names_imported_after(&code, &"super::".repeat(path.split('/').count())));
    names
}

/// Checks that each module in `folder` imports only those before it in `order`.
fn check_layers(folder: &str, order: &str) {
    let order: Vec<&str> = order.split_whitespace().collect();
    let rank = |name: &str| order.iter().position(|layer| *layer == name);
    let mut findings = Findings::default();
    let mut seen = BTreeSet::new();
    for file in rust_files().filter(|file| !file.path.ends_with("/tests.rs")) {
        let Some(inside) = file.path.strip_prefix(folder) else { continue };
        // The link checker publishes files, so it is higher than the results that `links` stores.
        let path = inside.replace("links/checker", "link_checker");
        let text = file.text.replace("links::checker", "link_checker");
        let layer = path.split(['/', '.']).next().unwrap_or_default();
        let Some(own) = rank(layer) else {
            findings.add(&file.path, 1, format!("add {layer} to the order in {}", file!()));
            continue;
        };
        seen.insert(own);
        let names = imported_from_root(&text, inside);
        // An item of the crate root counts as part of `lib`.
        for name in names.iter().filter(|name| rank(name).unwrap_or(order.len() - 1) > own) {
            findings.add(&file.path, 1, format!("{layer} must not import {name}, which is higher"));
        }
    }
    findings.assert_none();
    assert_eq!(seen.len(), order.len(), "a layer in {order:?} does not exist in {folder}");
}

#[test]
fn imports_are_found_in_every_form() {
    let code = "use crate::a::b;\nuse crate::{c::{x, y},\n d};\nfn f() { crate::e::g(other::h) }";
    assert_eq!(Vec::from_iter(names_imported_after(code, "crate::")), ["a", "c", "d", "e"]);
    assert_eq!(
        Vec::from_iter(names_imported_after("mod m { use super::super::a; }", "super::")),
        ["a"]
    );
}

#[test]
fn imports_in_the_table_library_run_one_way() {
    check_layers("node/tables/src/", TABLES);
}

#[test]
fn imports_in_the_core_run_one_way() {
    check_layers("node/core/src/", CORE);
}

#[test]
fn imports_in_the_http_server_run_one_way() {
    check_layers("node/http/src/", HTTP);
}

/// Returns the interface to which a file belongs, if any, and the top-level names that it imports.
fn interface_and_imports(file: &File) -> Option<(&'static str, BTreeSet<String>)> {
    let inside = file.path.strip_prefix("node/http/src/")?;
    let module = inside.split(['/', '.']).next()?;
    let interface = INTERFACES.into_iter().find(|name| *name == module)?;
    Some((interface, imported_from_root(&file.text, inside)))
}

#[test]
fn no_interface_imports_another() {
    let mut findings = Findings::default();
    let mut checked = BTreeSet::new();

    for file in rust_files() {
        let Some((interface, imports)) = interface_and_imports(&file) else { continue };
        checked.insert(interface);
        for other in INTERFACES {
            if other != interface && imports.contains(other) {
                findings.add(&file.path, 1, format!("{interface} must not import {other}"));
            }
        }
    }

    findings.assert_none();
    assert_eq!(checked.len(), INTERFACES.len());
}

#[test]
fn the_interfaces_are_private() {
    let root = read("node/http/src/lib.rs").text;
    for name in INTERFACES {
        assert!(root.contains(&format!("\nmod {name};")), "{name}");
    }
}

/// Returns the workspace crates on which a manifest depends, without their prefix.
fn workspace_dependencies(manifest: &File) -> impl Iterator<Item = &str> {
    let lines = manifest.text.lines().filter_map(|line| line.strip_prefix("dela-"));
    lines.filter_map(|line| line.split(['.', ' ']).next())
}

#[test]
fn crates_depend_only_on_those_below_them() {
    let mut findings = Findings::default();

    for (name, allowed) in CRATES {
        let manifest = read(&format!("node/{name}/Cargo.toml"));
        for dependency in workspace_dependencies(&manifest) {
            if !allowed.contains(&dependency) {
                findings.add(&manifest.path, 1, format!("must not depend on dela-{dependency}"));
            }
        }
    }

    findings.assert_none();
}

fn files_that_use<'a>(library: &str, files: &'a [File]) -> Vec<&'a File> {
    let usage = Regex::new(&format!(r"(?:^|[^:\w]){library}::")).expect("the pattern is valid");
    let candidates = files.iter().filter(|file| file.text.contains(library));
    candidates.filter(|file| usage.is_match(&without_comments_and_tests(&file.text))).collect()
}

#[test]
fn large_libraries_stay_in_one_place() {
    let is_node_source =
        |file: &File| file.path.starts_with("node/") && file.path.contains("/src/");
    let sources: Vec<File> = rust_files().filter(is_node_source).collect();
    let mut findings = Findings::default();

    for (library, allowed_paths) in CONFINED {
        let users = files_that_use(library, &sources);
        assert!(!users.is_empty(), "nothing uses {library}");
        for file in users {
            if !allowed_paths.split(' ').any(|allowed| file.path.starts_with(allowed)) {
                findings.add(&file.path, 1, format!("only {allowed_paths} may use {library}"));
            }
        }
    }

    findings.assert_none();
}
