//! Rules for the manual: its links, its structure, and that it describes what the code has.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::path::Path;
use std::{env, fs};

use super::{File, Findings, read, root, rust_files, tracked_files};

fn markdown_files() -> impl Iterator<Item = File> {
    tracked_files().into_iter().filter(|file| file.is("md"))
}

/// Returns the texts between pairs of backticks.
fn code_spans(text: &str) -> impl Iterator<Item = &str> {
    text.split('`').skip(1).step_by(2)
}

fn is_repository_path(text: &str) -> bool {
    let folders = ["protocol/", "node/", "cli/", "testnet/", "docs/", "scripts/", "packaging/"];
    folders.iter().any(|folder| text.starts_with(folder))
        && !text.contains([' ', '<', '{', ':', '*'])
}

#[test]
fn every_file_named_in_the_architecture_exists() {
    let page = read("ARCHITECTURE.md");
    let mut findings = Findings::default();

    for (number, line) in page.prose() {
        for path in code_spans(line).filter(|span| is_repository_path(span)) {
            if !root().join(path).exists() {
                findings.add(&page.path, number, format!("{path} does not exist: fix it"));
            }
        }
    }

    findings.assert_none();
}

/// Returns the targets of the links in a line of Markdown.
fn link_targets(line: &str) -> impl Iterator<Item = &str> {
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

/// Returns what is wrong with a relative link in a file, if anything.
fn fault_of_link(file: &File, link: &str) -> Option<String> {
    let (path, heading) = link.split_once('#').unwrap_or((link, ""));
    let source = root().join(&file.path);
    let target = if path.is_empty() { source } else { source.with_file_name("").join(path) };
    if !target.exists() {
        return Some(format!("{link} does not exist: fix the link"));
    }
    if heading.is_empty() {
        return None;
    }

    let text = fs::read_to_string(&target).unwrap_or_default();
    let has_heading = has_anchor(&File { path: link.to_owned(), text }, heading);
    (!has_heading).then(|| format!("no heading for {link}: fix it"))
}

#[test]
fn every_relative_link_leads_somewhere() {
    let is_relative = |link: &&str| !link.contains("://") && !link.starts_with("mailto:");
    let mut findings = Findings::default();

    for file in markdown_files() {
        for (number, line) in file.prose() {
            for link in link_targets(line).filter(is_relative) {
                if let Some(fault) = fault_of_link(&file, link) {
                    findings.add(&file.path, number, fault);
                }
            }
        }
    }

    findings.assert_none();
}

/// Returns the paths of the manual's pages that a text names.
fn named_pages(text: &str) -> impl Iterator<Item = &str> {
    text.match_indices("docs/").filter_map(|(at, _)| {
        // A match inside a URL or a longer path does not name a page of this repository.
        let is_inside = text[..at].ends_with(|c: char| c.is_alphanumeric() || c == '/');
        let rest = &text[at..];
        let end = rest.find(|c: char| !(c.is_ascii_alphanumeric() || "/-_.".contains(c)));
        let page = rest[..end.unwrap_or(rest.len())].trim_end_matches('.');
        let is_page = Path::new(page).extension().is_some_and(|found| found == "md");
        (is_page && !is_inside).then_some(page)
    })
}

#[test]
fn every_page_named_in_code_exists() {
    let mut findings = Findings::default();

    for file in tracked_files().iter().filter(|file| !file.is("md") && !file.is("lock")) {
        for (number, line) in file.lines() {
            for page in named_pages(line) {
                if !root().join(page).is_file() {
                    findings.add(
                        &file.path,
                        number,
                        format!("{page} does not exist: fix the name"),
                    );
                }
            }
        }
    }

    findings.assert_none();
}

/// Returns the line number and the last cell of each row in the threat model's tables.
fn test_cells(page: &File) -> Vec<(usize, &str)> {
    let rows =
        page.prose().filter(|(_, line)| line.starts_with("| ") && !line.starts_with("| ---"));
    rows.filter_map(|(number, row)| {
        Some((number, row.trim_end_matches([' ', '|']).rsplit(" | ").next()?))
    })
    .filter(|(_, cell)| *cell != "Tests")
    .collect()
}

/// A test is a function, or an entry in a macro's list of tests.
fn defines_test(sources: &str, name: &str) -> bool {
    sources.contains(&format!("fn {name}(")) || sources.contains(&format!("{name}:"))
}

/// Every claim in the threat model must cite a test.
#[test]
fn every_row_of_the_threat_model_names_tests_that_exist() {
    let page = read("docs/explanation/threat-model.md");
    let sources: String = rust_files().map(|file| file.text).collect();
    let cells = test_cells(&page);
    assert!(cells.len() > 30, "only {} rows were found", cells.len());
    let mut findings = Findings::default();

    for (number, cell) in cells {
        let tests: Vec<&str> = code_spans(cell).collect();
        if tests.is_empty() {
            findings.add(&page.path, number, "name the test that shows it");
        }
        for test in tests.iter().filter(|test| !defines_test(&sources, test)) {
            findings.add(&page.path, number, format!("there is no test {test}"));
        }
    }

    findings.assert_none();
}

fn manual_pages() -> impl Iterator<Item = File> {
    markdown_files().filter(|file| file.path.starts_with("docs/"))
}

#[test]
fn every_page_has_one_title() {
    let mut findings = Findings::default();
    for page in manual_pages() {
        let titles: Vec<_> = page.prose().filter(|(_, line)| line.starts_with("# ")).collect();
        match titles.as_slice() {
            [] => findings.add(&page.path, 1, "begin with a title: `# ...`"),
            [_] => {}
            [_, (line, _), ..] => findings.add(&page.path, *line, "one title a page: use `##`"),
        }
    }
    findings.assert_none();
}

/// Returns the paths of the pages to which the README of a folder links.
fn pages_in_index_of(folder: &str) -> BTreeSet<String> {
    let index = read(&format!("{folder}README.md"));
    let links = index.prose().flat_map(|(_, line)| link_targets(line));
    links
        .map(|link| {
            link.strip_prefix("../")
                .map_or(format!("{folder}{link}"), |rest| format!("docs/{rest}"))
        })
        .collect()
}

#[test]
fn an_index_lists_every_page() {
    let mut listed = pages_in_index_of("docs/");
    listed.extend(pages_in_index_of("docs/internals/"));
    let mut findings = Findings::default();

    for page in manual_pages().filter(|page| page.path != "docs/README.md") {
        if !listed.contains(&page.path) {
            let remedy = format!("list {}, or do so under internals", page.path);
            findings.add("docs/README.md", 1, remedy);
        }
    }

    findings.assert_none();
}

fn decisions_in_order() -> Vec<File> {
    let mut decisions: Vec<_> =
        manual_pages().filter(|page| page.path.starts_with("docs/decisions/")).collect();
    decisions.sort_by(|a, b| a.path.cmp(&b.path));
    decisions
}

#[test]
fn the_decisions_are_numbered_without_a_gap() {
    let mut findings = Findings::default();

    for (number, decision) in (1..).zip(decisions_in_order()) {
        if !decision.stem().starts_with(&format!("{number:04}-")) {
            findings.add(&decision.path, 1, format!("number it {number:04}: none may be missing"));
        }
    }

    findings.assert_none();
}

#[test]
fn every_decision_has_all_sections() {
    let sections =
        ["## Context", "## Decision", "## Consequences", "## What would change our mind"];
    let mut findings = Findings::default();

    for decision in decisions_in_order() {
        for section in sections {
            if !decision.prose().any(|(_, line)| line == section) {
                findings.add(&decision.path, 1, format!("add the section `{section}`"));
            }
        }
    }

    findings.assert_none();
}

fn variants_of_record_kind() -> Vec<String> {
    let code = read("protocol/src/record.rs").text;
    let start = code.find("pub enum RecordKind {").expect("record.rs has RecordKind");
    let body = code[start..].split("\n}").next().unwrap_or_default();
    let lines = body.lines().skip(1).map(str::trim).filter(|line| !line.starts_with("//"));
    let names = lines.filter_map(|line| line.split(['(', ',']).next());
    names.filter(|name| !name.is_empty()).map(str::to_owned).collect()
}

#[test]
fn every_record_kind_is_documented() {
    let page = read("docs/reference/protocol.md");
    let mut findings = Findings::default();

    for kind in variants_of_record_kind() {
        if !page.text.contains(&format!("`{kind}`")) {
            findings.add(&page.path, 1, format!("describe the record kind `{kind}`"));
        }
    }

    findings.assert_none();
}

#[test]
fn every_warning_code_is_documented() {
    let manual: String = manual_pages().map(|page| page.text).collect();
    let mut findings = Findings::default();

    for code in dela_tables::WarningCode::ALL.iter().map(|code| code.as_str()) {
        if !manual.contains(&format!("`{code}`")) {
            findings.add("docs/reference/tables.md", 1, format!("describe the warning `{code}`"));
        }
    }

    findings.assert_none();
}

#[test]
fn every_warning_is_made_from_a_listed_code() {
    let mut findings = Findings::default();

    for file in rust_files().filter(|file| !file.path.contains("tests")) {
        for (number, line) in file.lines().take_while(|(_, line)| *line != "mod tests {") {
            if line.contains("Warning::new(") {
                findings.add(&file.path, number, "use `Warning::from_code`, which rules out typos");
            }
        }
    }

    findings.assert_none();
}

/// A constant of limits.rs: its name, its value as written, its reason.
struct Limit {
    name: String,
    value: String,
    reason: String,
}

/// Parses the protocol's limits, and adds a finding for each one that lacks a reason.
fn parse_limits_and_find_missing_reasons(findings: &mut Findings) -> Vec<Limit> {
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
        } else if !line.starts_with("#[") {
            reason.clear();
        }
    }
    limits
}

fn page_about(limits: &[Limit]) -> String {
    let mut page = String::from(
        "# Limits\n\n\
         Every limit of the protocol, with its reason. This page is generated from\n\
         `protocol/src/limits.rs`; a test fails when the two differ.\n\n\
         | limit | value | reason |\n| --- | --- | --- |\n",
    );
    for Limit { name, value, reason } in limits {
        let seconds =
            value.strip_prefix("Duration::from_secs(").and_then(|rest| rest.strip_suffix(')'));
        let value = seconds.map_or_else(|| value.clone(), |seconds| format!("{seconds} s"));
        let reason = reason.replace('|', "\\|");
        writeln!(page, "| `{name}` | `{value}` | {reason} |").expect("writing to a string works");
    }
    page
}

#[test]
fn every_limit_has_a_reason_and_the_page_about_them_is_current() {
    let path = "docs/reference/limits.md";
    let mut findings = Findings::default();

    let limits = parse_limits_and_find_missing_reasons(&mut findings);
    let generated = page_about(&limits);

    if env::var_os("DELA_UPDATE_DOCS").is_some() {
        fs::write(root().join(path), &generated).expect("the page can be written");
    }
    if fs::read_to_string(root().join(path)).unwrap_or_default() != generated {
        let command = "DELA_UPDATE_DOCS=1 scripts/test -p dela-testnet tidy";
        findings.add(path, 1, format!("out of date, run `{command}`"));
    }
    findings.assert_none();
}
