//! Regular expressions for whole cells, within a budget of work.
//!
//! Invariant: the budget counts steps, not time, so every node stops at the same cell.

use regex::{Regex, RegexBuilder};
use regex_automata::hybrid::dfa::{Cache, DFA};
use regex_automata::{Anchored, Input};

use crate::limits::{PATTERN_CELL_BYTES_MAX, PATTERN_COMPILED_BYTES_MAX, PATTERN_WORK_MAX};

/// The work that the patterns may still do for one table.
pub(super) struct Budget {
    steps: u64,
    /// Whether a pattern was not applied to some cell since this was last reset.
    pub(super) has_skipped: bool,
}

impl Budget {
    pub(super) const fn new() -> Self {
        Self { steps: PATTERN_WORK_MAX, has_skipped: false }
    }

    fn spend(&mut self, text: &str, states: usize) -> Option<()> {
        let rest = self.steps.checked_sub((text.len() as u64 + 1).saturating_mul(states as u64));
        self.has_skipped |= rest.is_none();
        self.steps = rest?;
        Some(())
    }
}

/// A compiled pattern. The automaton rejects most cells quickly, and the expression finds groups.
pub(super) struct Pattern {
    expression: Regex,
    automaton: DFA,
    cache: Cache,
}

impl Pattern {
    /// Compiles a pattern, unless it is invalid or too large.
    pub(super) fn new(pattern: &str, ignores_case: bool) -> Option<Self> {
        let whole = format!("^(?{}:{pattern})$", if ignores_case { "i" } else { "" });
        let expression =
            RegexBuilder::new(&whole).size_limit(PATTERN_COMPILED_BYTES_MAX).build().ok()?;
        let config = DFA::config().minimum_cache_clear_count(Some(0)).unicode_word_boundary(true);
        let automaton = DFA::builder().configure(config).build(&whole).ok()?;
        Some(Self { cache: automaton.create_cache(), expression, automaton })
    }

    /// Returns the number of its groups.
    pub(super) fn groups(&self) -> usize {
        self.expression.captures_len().saturating_sub(1)
    }

    /// Returns whether a whole text matches, or `None` if the budget is spent.
    pub(super) fn matches(&mut self, text: &str, budget: &mut Budget) -> Option<bool> {
        budget.spend(text, 1)?;
        let input = Input::new(text).anchored(Anchored::Yes);
        if let Ok(end) = self.automaton.try_search_fwd(&mut self.cache, &input) {
            return Some(end.is_some());
        }
        budget.spend(text, self.automaton.get_nfa().states().len())?;
        Some(self.expression.is_match(text))
    }

    /// Returns the replacement of a short text that matches.
    pub(super) fn replace(
        &mut self,
        text: &str,
        replacement: &str,
        budget: &mut Budget,
    ) -> Option<String> {
        if text.len() > PATTERN_CELL_BYTES_MAX || !self.matches(text, budget)? {
            return None;
        }
        if !replacement.contains('\\') {
            return Some(replacement.to_owned());
        }

        // Finding the groups may try every state for each of them.
        let steps_per_byte = self.automaton.get_nfa().states().len() * (self.groups() + 1);
        budget.spend(text, steps_per_byte)?;
        let groups = self.expression.captures(text)?;
        let mut replaced = String::new();
        for (group, literal) in pieces(replacement) {
            replaced
                .extend(group.and_then(|group| groups.get(group)).map(|capture| capture.as_str()));
            replaced.push_str(literal);
        }
        let fits = replaced.len() <= text.len() + replacement.len();
        budget.has_skipped |= !fits;
        fits.then_some(replaced)
    }
}

/// Splits a replacement into its references to groups, each with the text that follows it.
pub(super) fn pieces(replacement: &str) -> Vec<(Option<usize>, &str)> {
    let mut pieces = Vec::new();
    let mut group = None;
    let mut literal_start = 0;
    for (position, pair) in replacement.as_bytes().windows(2).enumerate() {
        if let [b'\\', digit @ b'0'..=b'9'] = pair {
            pieces.push((group, replacement.get(literal_start..position).unwrap_or_default()));
            group = Some(usize::from(digit - b'0'));
            literal_start = position + 2;
        }
    }
    pieces.push((group, replacement.get(literal_start..).unwrap_or_default()));
    pieces
}
