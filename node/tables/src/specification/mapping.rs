//! Matches the columns of a file to those of a specification.
//!
//! Invariant: a column of the file serves at most one term, and a term has at most one column.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use unicode_normalization::UnicodeNormalization as _;
use unicode_normalization::char::is_combining_mark;

use super::{Definition, Term, units};
use crate::model::table::fold_name;
use crate::schema::{ColumnSchema, TableSchema};

/// Which column of a file serves each column of a specification.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Mapping {
    /// The terms that the file has, in the order of the specification.
    pub matched: Vec<Matched>,
    /// The terms that the file lacks.
    pub absent: Vec<String>,
    /// The columns of the file that serve no term.
    pub unmatched: Vec<String>,
    /// Whether the table is named as the examples of a template, such as a sheet `Example Data`.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    pub is_example: bool,
}

/// A term and its column in a file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Matched {
    /// The name in the specification.
    pub term: String,
    /// The name in the file's schema.
    pub column: String,
    /// Why they match.
    pub by: MatchedBy,
}

/// Why a column serves a term.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum MatchedBy {
    /// The publisher chose it, in [`ColumnSchema::maps_to`].
    Publisher,
    /// It has the term's name.
    Name,
    /// It has the term's title or one of its aliases.
    Alias,
}

/// Returns a name without case, accents and separators.
pub(super) fn name_key(name: &str) -> String {
    let is_kept = |character: &char| {
        (character.is_alphanumeric() && !is_combining_mark(*character)) || *character == '%'
    };
    name.nfkd().flat_map(char::to_lowercase).filter(is_kept).collect()
}

/// A matching that is being made.
struct Matcher<'a> {
    terms: &'a [Term],
    columns: &'a [ColumnSchema],
    /// For each term, the index of its column.
    found: Vec<Option<(usize, MatchedBy)>>,
    is_taken: Vec<bool>,
}

impl<'a> Matcher<'a> {
    /// Gives each remaining term the first free column that has one of its keys. A key that
    /// several terms have matches none of them.
    fn match_by_keys(
        &mut self,
        by: MatchedBy,
        keys_of_term: impl Fn(&'a Term) -> Vec<String>,
        keys_of_column: impl Fn(&'a ColumnSchema) -> Vec<String>,
    ) {
        let mut columns_by_key = self.free_columns_by_key(keys_of_column);
        let keys_by_term: Vec<Vec<String>> = self.terms.iter().map(keys_of_term).collect();

        // A key that several terms have matches none of them.
        let mut first_term_by_key = BTreeMap::new();
        for (term, keys) in keys_by_term.iter().enumerate() {
            for key in keys {
                if *first_term_by_key.entry(key).or_insert(term) != term {
                    columns_by_key.remove(key);
                }
            }
        }

        for (term_match, keys) in self.found.iter_mut().zip(&keys_by_term) {
            if term_match.is_some() {
                continue;
            }
            let mut candidates =
                keys.iter().filter_map(|key| columns_by_key.get(key)).flatten().copied();
            if let Some(index) = candidates.find(|index| self.is_taken.get(*index) == Some(&false))
                && let Some(is_taken) = self.is_taken.get_mut(index)
            {
                *term_match = Some((index, by));
                *is_taken = true;
            }
        }
    }

    fn free_columns_by_key(
        &self,
        keys_of_column: impl Fn(&'a ColumnSchema) -> Vec<String>,
    ) -> BTreeMap<String, Vec<usize>> {
        let mut columns_by_key: BTreeMap<String, Vec<usize>> = BTreeMap::new();
        for (index, (column, is_taken)) in self.columns.iter().zip(&self.is_taken).enumerate() {
            if *is_taken {
                continue;
            }
            for key in keys_of_column(column).into_iter().filter(|key| !key.is_empty()) {
                columns_by_key.entry(key).or_default().push(index);
            }
        }
        columns_by_key
    }

    fn into_mapping(self) -> Mapping {
        let mut mapping = Mapping::default();
        let mut unused_names: Vec<_> =
            self.columns.iter().map(|column| Some(column.name.clone())).collect();
        for (term, term_match) in self.terms.iter().zip(self.found) {
            let term = term.name.clone();
            if let Some((index, by)) = term_match
                && let Some(column) = unused_names.get_mut(index).and_then(Option::take)
            {
                mapping.matched.push(Matched { term, column, by });
            } else {
                mapping.absent.push(term);
            }
        }
        mapping.unmatched = unused_names.into_iter().flatten().collect();
        mapping
    }
}

impl Definition {
    /// Matches a table's columns: by the publisher's choice, then by name without case, accents
    /// and separators, then by title or alias, and last by those without a unit such as `(kr)`.
    pub fn mapping(&self, table: &TableSchema) -> Mapping {
        let is_excluded = |column: &ColumnSchema| column.maps_to.as_deref() == Some("");
        let mut matcher = Matcher {
            terms: &self.columns,
            columns: &table.columns,
            found: vec![None; self.columns.len()],
            is_taken: table.columns.iter().map(is_excluded).collect(),
        };

        let folded_term_name = |term: &Term| vec![fold_name(&term.name)];
        let term_key = |term: &Term| vec![name_key(&term.name)];
        let alias_keys = |term: &Term| {
            term.title.iter().chain(&term.aliases).map(|alias| name_key(alias)).collect()
        };
        let publishers_choice =
            |column: &ColumnSchema| column.maps_to.iter().map(|name| fold_name(name)).collect();
        let column_keys = |column: &ColumnSchema| names(column).map(name_key).collect();
        let column_keys_without_unit = |column: &ColumnSchema| {
            names(column).filter_map(units::split_name).map(|(name, _)| name_key(name)).collect()
        };
        let term_key_without_unit = |term: &Term| {
            let bare = units::split_name(&term.name).map_or(&*term.name, |(name, _)| name);
            vec![name_key(bare)]
        };

        // The passes go from the strictest to the loosest, and each takes only what is still free.
        matcher.match_by_keys(MatchedBy::Publisher, folded_term_name, publishers_choice);
        matcher.match_by_keys(
            MatchedBy::Name,
            |term| vec![term.name.clone()],
            |column| vec![column.name.clone()],
        );
        matcher.match_by_keys(MatchedBy::Name, folded_term_name, |column| {
            vec![fold_name(&column.name)]
        });
        matcher.match_by_keys(MatchedBy::Name, term_key, column_keys);
        matcher.match_by_keys(MatchedBy::Alias, alias_keys, column_keys);
        matcher.match_by_keys(MatchedBy::Name, term_key_without_unit, column_keys_without_unit);
        matcher.match_by_keys(MatchedBy::Alias, alias_keys, column_keys_without_unit);

        Mapping { is_example: is_example(&table.source), ..matcher.into_mapping() }
    }
}

/// Returns whether a sheet is named as nothing but examples.
fn is_example(source: &str) -> bool {
    let name = name_key(source.rsplit('/').next().unwrap_or(source));
    let rest = ["example", "exempel"].iter().find_map(|word| name.strip_prefix(word)); // typos: svenska
    rest.is_some_and(|rest| ["", "s", "data", "rows", "rader"].contains(&rest))
}

/// Returns a column's name, and its header in the file if it has been renamed.
fn names(column: &ColumnSchema) -> impl Iterator<Item = &str> {
    [column.name.as_str()].into_iter().chain(column.header.as_deref())
}

impl Mapping {
    /// Returns the column of the file that serves a term.
    pub fn column(&self, term: &str) -> Option<&str> {
        self.matched
            .iter()
            .find(|matched| matched.term == term)
            .map(|matched| matched.column.as_str())
    }

    /// Returns whether the table is so like the specification that it is worth suggesting.
    pub fn is_likely(&self, definition: &Definition) -> bool {
        let matched = self.matched.len();
        let terms = definition.columns.len();
        let (present, required) = self.count_required(definition);

        let has_minimum = matched >= terms.clamp(1, 3);
        let has_two_thirds_of_required = required > 2 && 3 * present >= 2 * required;
        let is_most_of_file = matched > 3 && matched > self.unmatched.len();
        let has_most_terms = 2 * matched > terms;
        !self.is_example
            && has_minimum
            && (has_two_thirds_of_required || is_most_of_file || has_most_terms)
    }

    /// Returns whether the table has data of the specification's kind, not notes or examples.
    pub fn is_usable(&self, definition: &Definition) -> bool {
        let matched = self.matched.len();
        let terms = definition.columns.len();
        let (present, required) = self.count_required(definition);

        let has_several = matched > 3 || (matched == 3 && matched > self.unmatched.len());
        let has_minimum = matched >= terms.clamp(1, 2);
        let has_large_share = 3 * matched >= terms || 2 * present > required;
        let has_enough = has_several || (has_minimum && has_large_share);

        let is_mapped_by_publisher =
            self.matched.iter().any(|matched| matched.by == MatchedBy::Publisher);
        is_mapped_by_publisher || (has_enough && !self.is_example)
    }

    /// Counts the required terms that the file has, and all required terms.
    fn count_required(&self, definition: &Definition) -> (usize, usize) {
        let required = || definition.columns.iter().filter(|term| term.is_required);
        (required().filter(|term| self.column(&term.name).is_some()).count(), required().count())
    }
}
