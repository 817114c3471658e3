//! Selects records by owner, and counts the owners of a catalogue.

use std::collections::{BTreeMap, BTreeSet};

use unicode_normalization::UnicodeNormalization as _;

use super::warnings;
use crate::rdf::{Annotations, Notice, ParseError, shorten};
use crate::text::one_line;

/// The maximum number of owners in a message. The national catalogue has a few hundred.
const LISTED_MAX: usize = 30;

/// The owners that are wanted, and those that were seen.
#[derive(Debug, Default)]
pub(super) struct Owners {
    /// The wanted names as given, by their folded form. If there are none, all are wanted.
    wanted: BTreeMap<String, String>,
    matched: BTreeSet<String>,
    /// The name and the number of records of each owner, by its folded name.
    seen: BTreeMap<String, (String, u64)>,
}

/// Removes the differences in case, Unicode form and spacing.
fn fold(name: &str) -> String {
    one_line(&name.nfkc().collect::<String>().to_lowercase())
}

impl Owners {
    pub(super) fn new(wanted: &[String]) -> Self {
        let wanted = wanted.iter().map(|name| (fold(name), name.clone())).collect();
        Self { wanted, ..Self::default() }
    }

    /// Counts a record, given each owner's names in all languages. Returns whether it is wanted.
    pub(super) fn admit(&mut self, owners: &[Vec<&str>]) -> bool {
        let distinct: BTreeMap<String, &str> = owners
            .iter()
            .filter_map(|names| names.first())
            .map(|name| (fold(name), *name))
            .collect();
        for (folded, name) in distinct {
            let (_, records) =
                self.seen.entry(folded).or_insert_with(|| (shorten(name.to_owned()), 0));
            *records += 1;
        }

        // A filter may name an owner in any of its languages.
        let names = owners.iter().flatten().map(|name| fold(name));
        let matching: Vec<String> = names.filter(|name| self.wanted.contains_key(name)).collect();
        let is_wanted = self.wanted.is_empty() || !matching.is_empty();
        self.matched.extend(matching);
        is_wanted
    }

    /// Warns about several owners without a filter, and fails if a filter matched no record.
    pub(super) fn report(&self, annotations: &mut Annotations) -> Result<(), ParseError> {
        if self.wanted.is_empty() {
            if self.seen.len() > 1 {
                annotations.notice(Notice::new(&warnings::SEVERAL_OWNERS, "").with(self.list()));
            }
            return Ok(());
        }

        let unused = self.wanted.iter().filter(|(folded, _)| !self.matched.contains(*folded));
        let unused: Vec<&str> = unused.map(|(_, name)| name.as_str()).collect();
        if self.matched.is_empty() {
            let hint = match self.list() {
                list if list.is_empty() => {
                    "the records name no owners: remove the filter".to_owned()
                }
                list => format!("use one of the owners in the catalogue: {list}"),
            };
            let message = format!("no record has the owner {}", unused.join(" or "));
            return Err(ParseError::new(None, message, hint));
        }
        for name in unused {
            annotations.notice(Notice::new(&warnings::UNUSED_OWNER, name));
        }
        Ok(())
    }

    /// Lists the owners: first those that resemble a wanted name, then the largest.
    fn list(&self) -> String {
        let wanted_words = || self.wanted.keys().flat_map(|name| name.split(' '));
        let mut owners: Vec<_> = self.seen.iter().collect();
        owners.sort_by_cached_key(|(folded, (_, records))| {
            let shared_words = wanted_words().filter(|word| folded.contains(word)).count();
            core::cmp::Reverse((shared_words, *records))
        });
        let listed = owners.iter().take(LISTED_MAX);
        let mut names: Vec<_> =
            listed.map(|(_, (name, count))| format!("{name} ({count})")).collect();
        if owners.len() > LISTED_MAX {
            names.push(format!("… (+{})", owners.len() - LISTED_MAX));
        }
        names.join("; ")
    }
}
