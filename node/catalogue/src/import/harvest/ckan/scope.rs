//! Splits a CKAN URL into the site and the packages that it selects there.
//!
//! Invariant: every part of the URL that may narrow the selection is either translated for the
//! Action API or refused by name. On a shared portal, a dropped filter would make an agency sign
//! other agencies' datasets.

use crate::import::url::Url;
use crate::vocabulary::{self, unescaped};

/// The facets of every CKAN search page.
pub(super) const FACETS: [&str; 6] =
    ["organization", "owner_org", "groups", "tags", "res_format", "license_id"];

/// The parameters of `package_search`, besides `ext_*`, that change how `q` matches.
const PASSED_ON: [&str; 6] = ["qf", "df", "mm", "tie", "defType", "extras"];

/// The parameters that only page, order or present the results. `include_*` needs a login.
const IGNORED: [&str; 18] = [
    "page",
    "rows",
    "start",
    "limit",
    "offset",
    "sort",
    "bf",
    "boost",
    "fl",
    "wt",
    "facet",
    "callback",
    "use_default_schema",
    "all_fields",
    "lang",
    "locale",
    "fbclid",
    "gclid",
];
const IGNORED_PREFIXES: [&str; 4] = ["_", "facet.", "include_", "utm_"];

/// The tabs of a dataset's, an organisation's or a group's page.
const TABS: [&str; 6] = ["about", "activity", "members", "groups", "resources", "showcases"];

/// The object that a URL is about.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) enum Subject {
    #[default]
    Site,
    Organization(String),
    Group(String),
    Package(String),
    /// Something that is not a set of packages, such as a resource: its path.
    Other(String),
}

/// A URL that may belong to a CKAN site.
#[derive(Debug)]
pub(super) struct Scope {
    /// The site's URL, without a slash at the end.
    site: String,
    pub(super) subject: Subject,
    pub(super) is_api: bool,
    parameters: Vec<(String, String)>,
}

/// The selecting parameters of `package_search`.
#[derive(Debug, Default)]
pub(super) struct Filter {
    q: Vec<String>,
    fq: Vec<String>,
    others: Vec<(String, String)>,
    /// The organisation that every result must belong to.
    pub(super) organization: Option<String>,
}

impl Scope {
    pub(super) fn of(address: &str) -> Option<Self> {
        let url = Url::new(address);
        let (origin, segments) = url.origin_and_segments()?;
        let selecting =
            url.parameters().filter(|(name, value)| !value.trim().is_empty() && !is_ignored(name));
        let mut parameters =
            selecting.map(|(name, value)| (name.into_owned(), value.into_owned())).collect();

        let api_start =
            segments.windows(2).position(|pair| matches!(pair, ["api", "3" | "action"]));
        let (site, subject) = match api_start {
            Some(index) => {
                let (site, api_path) = segments.split_at(index);
                (site, subject_of_action(api_path, &mut parameters))
            }
            None => subject_of_page(&segments),
        };
        let site = [&[origin], site].concat().join("/");
        Some(Self { site, subject, is_api: api_start.is_some(), parameters })
    }

    /// Adds the selection of the URL that redirected here, which the redirect may have dropped.
    pub(super) fn inherit(&mut self, original: Self) {
        if self.subject == Subject::Site {
            self.subject = original.subject;
        }
        for parameter in original.parameters {
            if !self.parameters.contains(&parameter) {
                self.parameters.push(parameter);
            }
        }
    }

    /// Returns the URLs to try for the site: as written, then without a language such as `/sv`.
    pub(super) fn sites(&self) -> impl Iterator<Item = &str> {
        let without_language = self.site.rsplit_once('/').filter(|(rest, last)| {
            let tag = last.split(['_', '-']).next().unwrap_or_default();
            !rest.ends_with('/') && tag.len() == 2 && vocabulary::published::language(tag).is_some()
        });
        core::iter::once(self.site.as_str()).chain(without_language.map(|(rest, _)| rest))
    }

    /// Translates the query, or returns the parameter that cannot be passed on.
    pub(super) fn filter(&self) -> Result<Filter, String> {
        let mut filter = Filter::default();
        for (name, value) in &self.parameters {
            match name.as_str() {
                "q" | "fq" if value.trim() == "*:*" => {}
                "q" => filter.q.push(value.clone()),
                "fq" | "fq_list" => {
                    filter.organization = filter.organization.or_else(|| organization_of(value));
                    filter.fq.push(value.clone());
                }
                _ if name.starts_with("ext_") || PASSED_ON.contains(&name.as_str()) => {
                    filter.others.push((name.clone(), value.clone()));
                }
                // A search page takes any field of the index as a facet; the API takes none.
                _ if FACETS.contains(&name.as_str()) || (!self.is_api && is_field_name(name)) => {
                    filter.require(name, value);
                }
                _ => return Err(format!("{name}={value}")),
            }
        }
        Ok(filter)
    }
}

/// Returns whether a parameter only pages, orders or presents the results.
fn is_ignored(parameter: &str) -> bool {
    IGNORED.contains(&parameter)
        || IGNORED_PREFIXES.iter().any(|prefix| parameter.starts_with(prefix))
}

fn is_field_name(name: &str) -> bool {
    !name.is_empty()
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-.".contains(&byte))
}

/// Returns the name in a clause that is exactly `organization:NAME`.
fn organization_of(clause: &str) -> Option<String> {
    let name =
        clause.trim().trim_start_matches('+').strip_prefix("organization:")?.trim_matches('"');
    let is_plain = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-".contains(&byte));
    is_plain.then(|| name.to_owned())
}

fn subject_of_action(path: &[&str], parameters: &mut Vec<(String, String)>) -> Subject {
    let action = match path {
        ["api", "3", "action", action] | ["api", "action", action] => *action,
        ["api", _] | ["api", "3", "action"] | ["api", "3", "search", "dataset" | "package"] => "",
        _ => return Subject::Other(path.join("/")),
    };
    let to_subject = match action {
        "package_show" | "dcat_dataset_show" => Subject::Package,
        "organization_show" => Subject::Organization,
        "group_show" | "group_package_show" => Subject::Group,
        _ => return Subject::Site,
    };
    match parameters.iter().position(|(name, _)| name == "id" || name == "name_or_id") {
        Some(index) => {
            let (_, id) = parameters.remove(index);
            to_subject(id)
        }
        None => Subject::Other(action.to_owned()),
    }
}

/// Returns the path of the site, and the subject of a page on it.
fn subject_of_page<'a>(path: &'a [&'a str]) -> (&'a [&'a str], Subject) {
    let subject = |kind: &str, name: &str| match kind {
        "organization" => Subject::Organization(unescaped(name)),
        "group" => Subject::Group(unescaped(name)),
        _ => Subject::Package(unescaped(name)),
    };
    match path {
        [site @ .., "dataset"] => (site, Subject::Site),
        [site @ .., "dataset", _, "resource", id] => {
            (site, Subject::Other(format!("resource/{id}")))
        }
        [site @ .., kind @ ("organization" | "group" | "dataset"), name] => {
            (site, subject(kind, name))
        }
        [site @ .., kind @ ("organization" | "group" | "dataset"), tab, name]
            if TABS.contains(tab) =>
        {
            (site, subject(kind, name))
        }
        _ => (path, Subject::Site),
    }
}

impl Filter {
    /// Requires a field to have a value, in the syntax that CKAN's search page uses.
    pub(super) fn require(&mut self, field: &str, value: &str) {
        let escaped = value.replace('\\', "\\\\").replace('"', "\\\"");
        self.fq.push(format!("{field}:\"{escaped}\""));
        if field == "organization" {
            self.organization = Some(value.to_owned());
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.q.is_empty() && self.fq.is_empty() && self.others.is_empty()
    }

    fn pairs(&self) -> impl Iterator<Item = (&str, String)> {
        let clauses = [("q", &self.q), ("fq", &self.fq)].into_iter();
        let clauses = clauses.filter(|(_, clauses)| !clauses.is_empty());
        let others = self.others.iter().map(|(name, value)| (name.as_str(), value.clone()));
        clauses.map(|(name, clauses)| (name, all_of(clauses))).chain(others)
    }

    /// Returns the filter as the start of a query string.
    pub(super) fn query(&self) -> String {
        let start = if self.q.is_empty() { "q=*:*" } else { "" };
        form_urlencoded::Serializer::new(start.to_owned()).extend_pairs(self.pairs()).finish()
    }

    /// Returns the filter for a message.
    pub(super) fn shown(&self) -> String {
        self.pairs().map(|(name, value)| format!("{name}={value}")).collect::<Vec<_>>().join("&")
    }
}

/// Joins Solr clauses; CKAN's default operator is AND. Only alternatives get parentheses,
/// because a negation alone in parentheses matches nothing.
fn all_of(clauses: &[String]) -> String {
    let grouped = clauses.iter().map(|clause| {
        let has_alternatives = clause.contains(" OR ") || clause.contains("||");
        if has_alternatives && clauses.len() > 1 { format!("({clause})") } else { clause.clone() }
    });
    grouped.collect::<Vec<_>>().join(" ")
}
