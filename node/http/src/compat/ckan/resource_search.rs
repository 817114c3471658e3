//! CKAN's `resource_search` action, which matches substrings of the fields of resources.
//!
//! The search index has no substrings, so the action reads every package.
//!
//! Invariant: a search that exceeds a limit fails, and never returns the matches found so far.

use core::time::Duration;
use std::time::Instant;

use dela_catalogue::vocabulary;
use dela_search::LIMIT_MAX;
use serde_json::Value;

use super::actions::{ActionResult, Context, to_json};
use super::arguments::{Arguments, as_text};
use super::package::{PackageResource, format_time};
use crate::ckan_query::failure::Failure;
use crate::ckan_query::fields::{packages, select};
use crate::request::shown;

/// The maximum number of packages that are read: about twice as many as Sweden's national catalogue
/// has.
const PACKAGES_MAX: u64 = 50_000;

/// The time limit of a search. It ends well before the request times out, however large the
/// packages are.
const DURATION_MAX: Duration = Duration::from_secs(30);

/// The most terms in a query: one for each field.
const TERMS_MAX: usize = 16;

/// The most bytes of resources in a response, some 40,000 of them. Twice as much is held while
/// sorting.
const RESULT_BYTES_MAX: usize = 32 * 1024 * 1024;

const TEXT_FIELDS: [&str; 9] = [
    "name",
    "description",
    "format",
    "url",
    "url_type",
    "resource_type",
    "mimetype",
    "mimetype_inner",
    "cache_url",
];
const TIME_FIELDS: [&str; 4] =
    ["created", "last_modified", "metadata_modified", "cache_last_updated"];

/// A condition on the text of a field.
enum Test {
    /// Ignores case, as does `StartsWith`. Both hold lower-case text.
    Contains(String),
    StartsWith(String),
    Equals(String),
}

/// A field and a condition on it.
struct Term {
    field: String,
    test: Test,
}

impl Term {
    fn parse(pair: &str) -> Result<Self, Failure> {
        let invalid = |why: String| Failure::Validation("query", why);
        let (field, value) = pair
            .split_once(':')
            .ok_or_else(|| invalid("Must be <field>:<value> pair(s)".to_owned()))?;
        let bad_value = || invalid(format!("{} is not a valid value for {field}", shown(value)));
        let test = match field {
            "hash" => Test::StartsWith(value.to_lowercase()),
            "size" => {
                Test::Equals(value.trim().parse::<u64>().map_err(|_| bad_value())?.to_string())
            }
            _ if TEXT_FIELDS.contains(&field) => Test::Contains(value.to_lowercase()),
            _ if TIME_FIELDS.contains(&field) => {
                Test::Equals(format_time(vocabulary::moment(value).ok_or_else(bad_value)?))
            }
            _ => return Err(invalid(unknown_field_message(field))),
        };
        Ok(Self { field: field.to_owned(), test })
    }

    fn matches(&self, resource: &Value) -> bool {
        let text = match resource.get(&self.field) {
            None | Some(Value::Null) => return false,
            Some(value) => as_text(value),
        };
        match &self.test {
            Test::Contains(part) => text.to_lowercase().contains(part.as_str()),
            Test::StartsWith(prefix) => text.to_lowercase().starts_with(prefix.as_str()),
            Test::Equals(expected) => text == *expected,
        }
    }
}

fn is_sortable(field: &str) -> bool {
    TEXT_FIELDS.contains(&field)
        || TIME_FIELDS.contains(&field)
        || ["hash", "size", "id", "package_id", "position"].contains(&field)
}

fn unknown_field_message(field: &str) -> String {
    format!(
        "Field \"{}\" not recognised in resource_search. The fields are {}, {}, hash, size.",
        shown(field),
        TEXT_FIELDS.join(", "),
        TIME_FIELDS.join(", ")
    )
}

/// Whether a value is null, its number, and its text in lower case.
type SortValue = (bool, Option<u64>, String);

/// A search and its matches so far.
struct ResourceSearch {
    terms: Vec<Term>,
    order_by: Option<String>,
    offset: usize,
    limit: usize,
    count: usize,
    /// The matches that may be on the page, as JSON, and their total size.
    candidates: Vec<(SortValue, Vec<u8>)>,
    bytes: usize,
}

impl ResourceSearch {
    fn read(arguments: &Arguments) -> Result<Self, Failure> {
        let pairs = arguments.texts("query")?;
        if pairs.is_empty() {
            return Err(Failure::missing("query"));
        }
        if pairs.len() > TERMS_MAX {
            return Err(Failure::Validation("query", format!("More than {TERMS_MAX} terms")));
        }

        let order_by = arguments.text("order_by")?;
        if let Some(field) = order_by.as_deref()
            && !is_sortable(field)
        {
            return Err(Failure::Validation("order_by", unknown_field_message(field)));
        }

        Ok(Self {
            terms: pairs.iter().map(|pair| Term::parse(pair)).collect::<Result<_, _>>()?,
            order_by,
            offset: arguments.natural_number("offset")?.unwrap_or(0),
            limit: arguments.natural_number("limit")?.unwrap_or(usize::MAX),
            count: 0,
            candidates: Vec::new(),
            bytes: 0,
        })
    }

    /// Counts a resource if it matches, and keeps it if it may be on the requested page.
    fn consider(&mut self, resource: &PackageResource) -> Result<(), Failure> {
        let fields = serde_json::to_value(resource).unwrap_or_default();
        if !self.terms.iter().all(|term| term.matches(&fields)) {
            return Ok(());
        }

        self.count += 1;
        let key = match &self.order_by {
            Some(field) => {
                let value = &fields[field.as_str()];
                // Nulls sort last, numbers by their value, and texts without regard to case.
                (value.is_null(), value.as_u64(), value.as_str().unwrap_or("").to_lowercase())
            }
            // Without an order, a resource outside the page is only counted.
            None if self.count <= self.offset || self.candidates.len() >= self.limit => {
                return Ok(());
            }
            None => SortValue::default(),
        };

        let json = to_json(resource)?;
        self.bytes += json.len();
        self.candidates.push((key, json));

        // Pruning only at twice the limit avoids a sort for every further match.
        if self.bytes > 2 * RESULT_BYTES_MAX { self.prune() } else { Ok(()) }
    }

    /// Sorts the matches, and drops those after the page.
    fn prune(&mut self) -> Result<(), Failure> {
        self.candidates.sort_by(|(a, _), (b, _)| a.cmp(b));
        self.candidates.truncate(self.offset.saturating_add(self.limit));
        self.bytes = self.candidates.iter().map(|(_, json)| json.len()).sum();
        if self.bytes > RESULT_BYTES_MAX {
            let why = format!(
                "the result is larger than {} MiB; set a lower limit, or narrow the query",
                RESULT_BYTES_MAX >> 20
            );
            return Err(Failure::Server(409, why));
        }
        Ok(())
    }

    fn finish(mut self) -> ActionResult {
        self.prune()?;
        // Without an order, the matches before the page were never kept.
        let skipped = if self.order_by.is_some() { self.offset } else { 0 };
        let page: Vec<Vec<u8>> =
            self.candidates.into_iter().skip(skipped).map(|(_, json)| json).collect();
        let mut answer = format!("{{\"count\":{},\"results\":[", self.count).into_bytes();
        answer.extend(page.join(&b','));
        answer.extend_from_slice(b"]}");
        Ok(answer)
    }
}

impl Context<'_> {
    /// Runs `resource_search`.
    pub(super) fn resource_search(&self, arguments: &Arguments) -> ActionResult {
        let mut search = ResourceSearch::read(arguments)?;
        let began = Instant::now();
        let mut selection = select(packages(), 0, LIMIT_MAX);
        loop {
            let visited = self.index.visit_entries(&selection, |entry| {
                if began.elapsed() > DURATION_MAX {
                    return Err(too_much_work());
                }
                self.package(&entry)
                    .resources
                    .iter()
                    .try_for_each(|resource| search.consider(resource))
            })?;
            if visited.total > PACKAGES_MAX {
                return Err(too_much_work());
            }
            selection.offset += LIMIT_MAX;
            if selection.offset as u64 >= visited.total {
                return search.finish();
            }
        }
    }
}

fn too_much_work() -> Failure {
    let why = format!(
        "resource_search reads at most {PACKAGES_MAX} packages in {} seconds, and this node has \
         more; use package_search, for example with fq=res_format:CSV",
        DURATION_MAX.as_secs()
    );
    Failure::Server(409, why)
}
