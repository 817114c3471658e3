//! Cleans a cell, and replaces it with the value that it stands for.

use std::borrow::Cow;
use std::collections::{HashMap, HashSet};

use super::patterns::{Budget, Pattern};
use super::{Term, ValueAliases};
use crate::model::table::fold_name;
use crate::text::sentence::trim;

/// Removes blanks and stray quotation marks around a cell.
pub(super) fn clean(cell: &str) -> &str {
    const QUOTES: [(&str, &str); 5] =
        [("\"", "\""), ("''", "''"), ("'", "'"), ("“", "”"), ("”", "”")];
    let is_plain = |byte: Option<&u8>| byte.is_some_and(u8::is_ascii_alphanumeric);
    if is_plain(cell.as_bytes().first()) && is_plain(cell.as_bytes().last()) {
        return cell;
    }
    let text = cell.trim_matches(|character: char| {
        character.is_whitespace() || "\u{feff}\u{200b}".contains(character)
    });
    let inner = QUOTES.iter().find_map(|(open, close)| {
        let inner = text.strip_prefix(open)?.strip_suffix(close)?;
        (!inner.contains(open) && !inner.contains(close)).then_some(inner)
    });
    inner.map_or(text, trim)
}

/// Returns words without the punctuation between them. Short values and those with digits have no
/// such form, because `A-` is not `A` and `1.2` is not `12`.
fn loose_key(folded: &str) -> Option<String> {
    const LETTERS_MIN: usize = 4;
    let is_kept = |character: &char| !" ,.;:()/_-–'’\"".contains(*character);
    let words: String = folded.chars().filter(is_kept).collect();
    let is_words = words.chars().count() >= LETTERS_MIN && !words.contains(char::is_numeric);
    is_words.then_some(words)
}

/// Compiled aliases of values.
#[derive(Default)]
pub(super) struct Spellings<'d> {
    exact: HashSet<&'d str>,
    folded: HashMap<String, &'d str>,
    /// `None` where several values have the same loose form.
    loose: HashMap<String, Option<&'d str>>,
    patterns: Vec<(Pattern, &'d str)>,
}

impl<'d> Spellings<'d> {
    /// Compiles a term's allowed values and aliases.
    pub(super) fn of_term(term: &'d Term, budget: &mut Budget) -> Self {
        Self::new(&term.allowed, &term.value_aliases, budget)
    }

    pub(super) fn new(
        allowed: &'d [String],
        aliases: &'d ValueAliases,
        budget: &mut Budget,
    ) -> Self {
        let mut compiled =
            Self { exact: allowed.iter().map(String::as_str).collect(), ..Self::default() };

        // An allowed value is also a spelling of itself.
        let identities = allowed.iter().zip(allowed);
        let aliased = aliases
            .spellings
            .iter()
            .flat_map(|(value, spellings)| spellings.iter().map(move |spelling| (spelling, value)));
        for (spelling, value) in identities.chain(aliased) {
            let key = fold_name(spelling);
            let value = value.as_str();
            if let Some(key) = loose_key(&key) {
                // A loose key that fits several values stands for none of them.
                compiled.loose.entry(key).or_insert(Some(value)).take_if(|first| *first != value);
            }
            compiled.folded.entry(key).or_insert(value);
        }

        for (pattern, replacement) in &aliases.patterns {
            match Pattern::new(pattern, true) {
                Some(pattern) => compiled.patterns.push((pattern, replacement.as_str())),
                None => budget.has_skipped = true,
            }
        }
        compiled
    }

    /// Returns whether a value is allowed, if there is a list of values.
    pub(super) fn allows(&self, value: &str) -> bool {
        self.exact.is_empty() || self.exact.contains(value)
    }

    /// Returns the value that a clean cell stands for, if an allowed value or an alias names it.
    pub(super) fn find(&mut self, text: &str, budget: &mut Budget) -> Option<Cow<'d, str>> {
        if let Some(value) = self.exact.get(text) {
            return Some(Cow::Borrowed(value));
        }
        if let Some(value) = self.find_spelling(text) {
            return Some(Cow::Borrowed(value));
        }

        let mut patterns = self.patterns.iter_mut();
        let replaced = patterns
            .find_map(|(pattern, replacement)| pattern.replace(text, replacement, budget))?;
        Some(Cow::Owned(trim(&replaced).to_owned()))
    }

    /// Looks a text up without regard to letter case, and then without its punctuation too.
    fn find_spelling(&self, text: &str) -> Option<&'d str> {
        if self.folded.is_empty() {
            return None;
        }
        let key = fold_name(text);
        match self.folded.get(&key) {
            Some(value) => Some(value),
            None => *self.loose.get(&loose_key(&key)?)?,
        }
    }

    /// Returns the allowed value that differs from a text at most in letter case.
    pub(super) fn allowed_form(&self, text: &str) -> Option<&'d str> {
        let value = self.folded.get(&fold_name(text)).copied();
        value.filter(|value| self.exact.contains(value))
    }
}
