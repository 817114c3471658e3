//! Finds the packages in a CKAN file, and checks them against the counts that it states.
//!
//! A file has packages, lists of them, API responses, or organisations and groups with their
//! packages; one at its top level or one on each line.

use std::collections::{BTreeMap, BTreeSet};

use super::super::Paging;
use super::super::json::{Kind, Value};
use crate::import::count;
use crate::rdf::ParseError;

/// The packages of a file.
#[derive(Default)]
pub(super) struct Listing<'a> {
    pub(super) packages: Vec<&'a Value>,
    /// The packages of each stated count. Pages of one search state the same count.
    counted: BTreeMap<(Option<&'a str>, u64), Counted<'a>>,
    /// The ids of the packages in organisations and groups. A package can be in several.
    grouped: BTreeSet<&'a str>,
    /// The line of the first organisation, group or bare name.
    first_non_package_line: Option<u64>,
}

#[derive(Default)]
struct Counted<'a> {
    ids: BTreeSet<&'a str>,
    without_id: usize,
}

impl<'a> Listing<'a> {
    /// Adds the packages in a value. The parser has limited its depth.
    pub(super) fn add(&mut self, value: &'a Value) -> Result<(), ParseError> {
        if let Kind::List(items) = &value.kind {
            return items.iter().try_for_each(|item| self.add(item));
        }
        if value.get("success").is_some_and(|success| success.kind == Kind::Bool(false)) {
            let hint = "fix the request and save the response again, or import the site's URL";
            return Err(ParseError::new(Some(value.line), "this is an error from CKAN", hint));
        }

        // A package may have a custom field with the name of a response's field.
        let is_package = value.get("resources").is_some();
        let nested_field = |name| {
            let is_nested = |field: &&Value| matches!(field.kind, Kind::List(_) | Kind::Object(_));
            if is_package { None } else { value.get(name).filter(is_nested) }
        };
        if let Some(result) = nested_field("result") {
            return self.add(result);
        }

        let has_group_field =
            value.get("is_organization").is_some() || value.get("package_count").is_some();
        let has_group_type = matches!(value.text_of("type"), Some("organization" | "group"));
        let is_group = !is_package && (has_group_field || has_group_type);
        if is_group || value.text().is_some() {
            self.first_non_package_line.get_or_insert(value.line);
        }

        if let Some(results) = nested_field("results") {
            self.add_list(results.items(), None, value.get("count"));
        } else if is_group || nested_field("packages").is_some() {
            let packages = nested_field("packages").map_or_default(Value::items);
            self.add_list(packages, value.text_of("name"), value.get("package_count"));
        } else {
            self.packages.push(value);
        }
        Ok(())
    }

    fn add_list(&mut self, packages: &'a [Value], group: Option<&'a str>, total: Option<&Value>) {
        // A package may be listed under several groups, and is added only once.
        let is_new = |package: &&'a Value| {
            group.is_none() || package.text_of("id").is_none_or(|id| self.grouped.insert(id))
        };
        self.packages.extend(packages.iter().filter(is_new));
        let Some(total) = total.and_then(Value::count) else { return };
        let counted = self.counted.entry((group, total)).or_default();
        for package in packages {
            match package.text_of("id") {
                Some(id) => _ = counted.ids.insert(id),
                None => counted.without_id += 1,
            }
        }
    }

    /// Refuses a file that has only organisations, groups or names.
    pub(super) fn refuse_without_packages(&self) -> Result<(), ParseError> {
        let has_package = self.packages.iter().any(|package| !package.members().is_empty());
        if has_package || self.first_non_package_line.is_none() {
            return Ok(());
        }
        Err(ParseError::new(
            self.first_non_package_line,
            "this is a list of CKAN organisations, groups or names, without their packages",
            "import the URL of the organisation's page, or save the response of \
             /api/3/action/package_search?fq=organization:NAME&rows=1000",
        ))
    }

    /// Returns how many packages there are, and how many there should be.
    pub(super) fn paging(&self) -> Paging {
        let items = count(self.packages.len());
        let missing = self.counted.iter().map(|((_, total), counted)| {
            total.saturating_sub(count(counted.ids.len() + counted.without_id))
        });
        let total =
            missing.reduce(u64::saturating_add).map(|missing| items.saturating_add(missing));
        Paging { items: Some(items), total, ..Paging::default() }
    }
}
