//! Checks that `docs/reference/http-api.md` lists exactly the problem types of the HTTP server,
//! each with its status.

use std::collections::{BTreeMap, BTreeSet};

use ureq::http::StatusCode;

use super::read;

const PAGE: &str = "docs/reference/http-api.md";
const SOURCE: &str = "node/http/src/error.rs";

/// Maps the pattern of each match arm whose value starts with `prefix` to the word after it.
fn arms<'a>(source: &'a str, prefix: &str) -> BTreeMap<&'a str, &'a str> {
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

#[test]
fn the_errors_page_lists_every_problem_type_with_its_status() {
    let source = read(SOURCE);
    let slugs = arms(&source, "\"/problems/");
    let statuses = arms(&source, "StatusCode::");
    assert!(slugs.len() > 20, "{SOURCE}: only {} problem types were found", slugs.len());
    let implemented = slugs.iter().map(|(variant, slug)| {
        let status = statuses.get(variant).unwrap_or_else(|| panic!("{slug} has no status"));
        (*slug, status_number(status))
    });
    let implemented: BTreeSet<_> = implemented.collect();

    let page = read(PAGE);
    let documented = page.lines().filter_map(|row| {
        let (slug, rest) = row.strip_prefix("| `/problems/")?.split_once("` | ")?;
        Some((slug, rest.split(' ').next()?.parse::<u16>().ok()?))
    });
    let documented: BTreeSet<_> = documented.collect();

    let missing: Vec<_> = implemented.difference(&documented).collect();
    let stale: Vec<_> = documented.difference(&implemented).collect();
    assert!(missing.is_empty() && stale.is_empty(), "{PAGE}: add {missing:?}, remove {stale:?}");
}
