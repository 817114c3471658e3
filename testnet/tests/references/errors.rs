//! Checks that `docs/reference/http-api.md` lists exactly the problem types of the HTTP server,
//! each with its status.

use std::collections::{BTreeMap, BTreeSet};

use ureq::http::StatusCode;

use super::read;

const PAGE: &str = "docs/reference/http-api.md";
const SOURCE: &str = "node/http/src/error.rs";

/// Maps the pattern of each match arm whose value starts with `prefix` to the word after it.
fn match_arms_with_value<'a>(source: &'a str, prefix: &str) -> BTreeMap<&'a str, &'a str> {
    let mut found = BTreeMap::new();
    for (before, after) in source.split("=>").zip(source.split("=>").skip(1)) {
        let value = after.trim_start_matches([' ', '\n', '{', '(']);
        let Some(value) = value.strip_prefix(prefix) else { continue };
        let word = value.split(['"', ',', '\n']).next().unwrap_or_default();
        let patterns = before.rsplit([',', '{', '}']).next().unwrap_or_default();
        found.extend(patterns.split('|').map(|pattern| (pattern.trim(), word)));
    }
    found
}

/// Converts the name of a status constant, such as `NOT_FOUND`, to its number.
fn status_number(name: &str) -> u16 {
    let words = name.replace('_', " ");
    let mut statuses = (400..600).filter_map(|number| StatusCode::from_u16(number).ok());
    let status = statuses.find(|status| {
        status.canonical_reason().is_some_and(|reason| reason.eq_ignore_ascii_case(&words))
    });
    status.unwrap_or_else(|| panic!("{SOURCE}: unknown status {name}")).as_u16()
}

/// Returns the slug and the status of each problem type in the server's source.
fn implemented_problems(source: &str) -> BTreeSet<(&str, u16)> {
    let slugs = match_arms_with_value(source, "\"/problems/");
    let statuses = match_arms_with_value(source, "StatusCode::");
    assert!(slugs.len() > 20, "{SOURCE}: only {} problem types were found", slugs.len());
    let problems = slugs.iter().map(|(variant, slug)| {
        let status = statuses.get(variant).unwrap_or_else(|| panic!("{slug} has no status"));
        (*slug, status_number(status))
    });
    problems.collect()
}

fn documented_problems(page: &str) -> BTreeSet<(&str, u16)> {
    let problems = page.lines().filter_map(|row| {
        let (slug, rest) = row.strip_prefix("| `/problems/")?.split_once("` | ")?;
        Some((slug, rest.split(' ').next()?.parse().ok()?))
    });
    problems.collect()
}

#[test]
fn the_errors_page_lists_every_problem_type_with_its_status() {
    let (source, page) = (read(SOURCE), read(PAGE));

    let implemented = implemented_problems(&source);
    let documented = documented_problems(&page);

    let missing: Vec<_> = implemented.difference(&documented).collect();
    assert!(missing.is_empty(), "{PAGE}: add {missing:?}");
    let stale: Vec<_> = documented.difference(&implemented).collect();
    assert!(stale.is_empty(), "{PAGE}: remove {stale:?}");
}
