//! Converts typed filter values to indexed ones, and suggests values for those that match nothing.
//!
//! Invariants:
//! - A key, a code or a publisher's exact name is never replaced, so a facet's link finds as many
//!   entries as the facet counts.
//! - Only values of live entries are returned. The engine's dictionaries also hold those of
//!   withdrawn and hidden entries until segments are merged.

use std::collections::BTreeSet;

use dela_catalogue::language::Language;
use dela_catalogue::vocabulary::{self, LicenceName, names};

use crate::{Filters, Search, SearchError, Term, check_filter};

/// The terms whose values people type in several ways.
const TERMS_WITH_SPELLINGS: [Term; 9] = [
    Term::Publisher,
    Term::Theme,
    Term::Format,
    Term::Licence,
    Term::AccessRights,
    Term::Frequency,
    Term::HighValue,
    Term::Language,
    Term::ConformsTo,
];

/// How many indexed values of a term are compared with a typed one. Sweden has fewer than a
/// thousand public bodies; values beyond the limit are still found by their exact spelling.
const COMPARED_MAX: usize = 10_000;

/// How many unmatched values are reported. Each is compared with all indexed values of its term.
const UNMATCHED_MAX: usize = 5;

/// A filter value that no entry has.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Unmatched {
    /// The filter.
    pub term: Term,
    /// The value.
    pub value: String,
    /// Similar values that entries have, the closest first.
    pub suggestions: Vec<String>,
}

impl Search {
    /// Replaces each filter value with the indexed values that it is a spelling of. A value that is
    /// not recognised is kept.
    pub fn resolve(&self, filters: &Filters) -> Result<Filters, SearchError> {
        let mut resolved = filters.clone();
        for term in TERMS_WITH_SPELLINGS {
            let typed_values = filters.of(term);
            check_filter(term, typed_values)?;

            let mut indexed_values = None;
            let mut values = Vec::new();
            for typed in typed_values {
                let mut keys = self.resolve_value(term, typed, &mut indexed_values)?;
                keys.retain(|key| !values.contains(key));
                values.extend(keys);
            }
            resolved = resolved.with(term, values);
        }
        Ok(resolved)
    }

    /// Returns the keys that a typed value stands for, or else the value itself. `indexed_values`
    /// caches the term's [`Self::comparable_values`].
    fn resolve_value(
        &self,
        term: Term,
        typed: &str,
        indexed_values: &mut Option<Vec<(String, String)>>,
    ) -> Result<Vec<String>, SearchError> {
        if let Some(key) = known_key(term, typed) {
            return Ok(vec![key]);
        }
        if !is_family(term, typed) && self.has_value(term, typed)? {
            return Ok(vec![typed.to_owned()]);
        }

        let indexed_values = match indexed_values {
            Some(values) => values,
            None => indexed_values.insert(self.comparable_values(term)?),
        };
        let keys = self.spelled_like(term, typed, indexed_values)?;
        Ok(if keys.is_empty() { vec![typed.to_owned()] } else { keys })
    }

    /// Returns the values of [resolved](Self::resolve) filters that no entry has.
    pub fn unmatched(&self, filters: &Filters) -> Result<Vec<Unmatched>, SearchError> {
        let mut unmatched = Vec::new();
        for (term, value) in filters.pairs().filter(|(term, _)| TERMS_WITH_SPELLINGS.contains(term))
        {
            if unmatched.len() == UNMATCHED_MAX {
                break;
            }
            if self.has_value(term, value)? {
                continue;
            }

            let suggestions = self.similar_values(term, value)?;
            unmatched.push(Unmatched { term, value: value.to_owned(), suggestions });
        }
        Ok(unmatched)
    }

    /// Returns the values of live entries whose key or label resembles `value`, the closest first.
    fn similar_values(&self, term: Term, value: &str) -> Result<Vec<String>, SearchError> {
        let keys = self.indexed_values(self.inner.fields.term(term))?;
        let keys_by_name = keys.iter().flat_map(|key| {
            let swedish_label = term.label(key, Language::Swedish);
            let english_label = term.label(key, Language::English);
            [swedish_label, english_label, key.clone()].map(|name| (name, key))
        });

        let mut suggestions = Vec::new();
        for similar in names::similar(value, keys_by_name) {
            // The dictionary may still have values whose entries are deleted.
            if self.has_value(term, similar)? {
                suggestions.push(similar.clone());
            }
        }
        Ok(suggestions)
    }

    fn has_value(&self, term: Term, value: &str) -> Result<bool, SearchError> {
        Ok(self.count(&Filters::default().with(term, [value]))? > 0)
    }

    /// Returns the indexed values that differ from `typed` only in spelling, or the members of its
    /// [family](is_family).
    fn spelled_like(
        &self,
        term: Term,
        typed: &str,
        indexed: &[(String, String)],
    ) -> Result<Vec<String>, SearchError> {
        let organisation_number =
            if term == Term::Publisher { names::organisation_number(typed) } else { None };
        let wanted = organisation_number.unwrap_or_else(|| comparable(typed));
        let licence = (term == Term::Licence).then(|| vocabulary::licence_name(typed));
        let is_excel = term == Term::Format && is_excel(typed);

        let mut matches = Vec::new();
        for (comparable_value, value) in indexed {
            // A licence without a version, and Excel, each stand for several keys.
            let is_meant = match &licence {
                Some(LicenceName::Unversioned(family)) => vocabulary::is_version_of(value, family),
                _ if is_excel => ["XLS", "XLSX"].contains(&value.as_str()),
                _ => *comparable_value == wanted && !wanted.is_empty(),
            };
            if is_meant && self.has_value(term, value)? {
                matches.push(value.clone());
            }
        }
        Ok(matches)
    }

    /// Returns the keys and published spellings of a term, each paired with its [`comparable`]
    /// form.
    fn comparable_values(&self, term: Term) -> Result<Vec<(String, String)>, SearchError> {
        let mut values = BTreeSet::new();
        for field in self.inner.fields.filtered_by(term) {
            values.extend(self.indexed_values(field)?);
        }
        Ok(values.into_iter().map(|value| (comparable(&value), value)).collect())
    }

    fn indexed_values(
        &self,
        field: tantivy::schema::Field,
    ) -> Result<BTreeSet<String>, SearchError> {
        let searcher = self.inner.reader.searcher();
        let read = || -> tantivy::Result<BTreeSet<String>> {
            let mut values = BTreeSet::new();
            for segment in searcher.segment_readers() {
                let index = segment.inverted_index(field)?;
                let mut stream = index.terms().stream()?;
                while values.len() < COMPARED_MAX && stream.advance() {
                    values.insert(String::from_utf8_lossy(stream.key()).into_owned());
                }
            }
            Ok(values)
        };
        self.inner.check_damage(read())
    }
}

/// Returns the key or code that a value is a name of.
fn known_key(term: Term, typed: &str) -> Option<String> {
    match term {
        Term::Format if is_excel(typed) => None,
        Term::Format => vocabulary::format_key(typed).map(str::to_owned),
        Term::Licence if vocabulary::licence(typed).key == typed => Some(typed.to_owned()),
        Term::Licence => match vocabulary::licence_name(typed) {
            LicenceName::Key(key) => Some(key),
            LicenceName::Unversioned(_) | LicenceName::Unknown => None,
        },
        other => other.concept(typed).map(|concept| concept.code.to_owned()),
    }
}

/// Returns whether a value stands for several keys: a licence without a version, or Excel.
fn is_family(term: Term, typed: &str) -> bool {
    match term {
        Term::Format => is_excel(typed),
        Term::Licence => matches!(vocabulary::licence_name(typed), LicenceName::Unversioned(_)),
        _ => false,
    }
}

fn is_excel(typed: &str) -> bool {
    ["excel", "msexcel", "excelfil"].contains(&names::fold(typed).as_str())
}

/// Returns the form in which values are compared: folded, and a URL without its scheme or `www.`.
fn comparable(value: &str) -> String {
    let value = value.trim();
    let rest = value.split_once("://").map_or(value, |(_, rest)| rest);
    names::fold(rest.strip_prefix("www.").unwrap_or(rest))
}
