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
    fn pass(
        &mut self,
        by: MatchedBy,
        of_term: impl Fn(&'a Term) -> Vec<String>,
        of_column: impl Fn(&'a ColumnSchema) -> Vec<String>,
    ) {
        let mut free: BTreeMap<String, Vec<usize>> = BTreeMap::new();
        let columns = self.columns.iter().zip(&self.is_taken).enumerate();
        for (index, (column, _)) in columns.filter(|(_, (_, is_taken))| !**is_taken) {
            for key in of_column(column).into_iter().filter(|key| !key.is_empty()) {
                free.entry(key).or_default().push(index);
            }
        }

        let keys: Vec<Vec<String>> = self.terms.iter().map(of_term).collect();
        let mut owners = BTreeMap::new();
        for (term, keys) in keys.iter().enumerate() {
            for key in keys {
                if *owners.entry(key).or_insert(term) != term {
                    free.remove(key);
                }
            }
        }

        for (found, keys) in self.found.iter_mut().zip(&keys).filter(|(it, _)| it.is_none()) {
            let mut candidates = keys.iter().filter_map(|key| free.get(key)).flatten().copied();
            let index = candidates.find(|index| self.is_taken.get(*index) == Some(&false));
            if let Some(is_taken) = index.and_then(|index| self.is_taken.get_mut(index)) {
                *found = index.map(|index| (index, by));
                *is_taken = true;
            }
        }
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

        let folded = |term: &Term| vec![fold_name(&term.name)];
        let name = |term: &Term| vec![name_key(&term.name)];
        let aliases = |term: &Term| {
            term.title.iter().chain(&term.aliases).map(|alias| name_key(alias)).collect()
        };
        let chosen =
            |column: &ColumnSchema| column.maps_to.iter().map(|name| fold_name(name)).collect();
        let keys = |column: &ColumnSchema| names(column).map(name_key).collect();
        let bare = |column: &ColumnSchema| {
            names(column).filter_map(units::split_name).map(|(name, _)| name_key(name)).collect()
        };
        let bare_name = |term: &Term| {
            let bare = units::split_name(&term.name).map_or(&*term.name, |(name, _)| name);
            vec![name_key(bare)]
        };

        matcher.pass(MatchedBy::Publisher, folded, chosen);
        matcher.pass(
            MatchedBy::Name,
            |term| vec![term.name.clone()],
            |column| vec![column.name.clone()],
        );
        matcher.pass(MatchedBy::Name, folded, |column| vec![fold_name(&column.name)]);
        matcher.pass(MatchedBy::Name, name, keys);
        matcher.pass(MatchedBy::Alias, aliases, keys);
        matcher.pass(MatchedBy::Name, bare_name, bare);
        matcher.pass(MatchedBy::Alias, aliases, bare);

        let mut mapping = Mapping { is_example: is_example(&table.source), ..Mapping::default() };
        let mut unused: Vec<_> =
            table.columns.iter().map(|column| Some(column.name.clone())).collect();
        for (term, found) in self.columns.iter().zip(matcher.found) {
            let term = term.name.clone();
            match found.and_then(|(index, by)| Some((unused.get_mut(index)?.take()?, by))) {
                Some((column, by)) => mapping.matched.push(Matched { term, column, by }),
                None => mapping.absent.push(term),
            }
        }
        mapping.unmatched = unused.into_iter().flatten().collect();
        mapping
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
        let (present, required) = self.required(definition);
        let has_core = required > 2 && 3 * present >= 2 * required;
        let has_most_of_file = matched > 3 && matched > self.unmatched.len();
        !self.is_example
            && matched >= terms.clamp(1, 3)
            && (has_core || has_most_of_file || 2 * matched > terms)
    }

    /// Returns whether the table has data of the specification's kind, not notes or examples.
    pub fn is_usable(&self, definition: &Definition) -> bool {
        let matched = self.matched.len();
        let terms = definition.columns.len();
        let (present, required) = self.required(definition);
        let has_enough = matched > 3
            || (matched == 3 && matched > self.unmatched.len())
            || (matched >= terms.clamp(1, 2) && (3 * matched >= terms || 2 * present > required));
        self.matched.iter().any(|matched| matched.by == MatchedBy::Publisher)
            || (has_enough && !self.is_example)
    }

    /// Counts the required terms that the file has, and all required terms.
    fn required(&self, definition: &Definition) -> (usize, usize) {
        let required = || definition.columns.iter().filter(|term| term.is_required);
        (required().filter(|term| self.column(&term.name).is_some()).count(), required().count())
    }
}
