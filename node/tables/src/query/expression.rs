//! Finds the values of a column that match a regular expression.
//!
//! In the worst case, every state of an expression is tried at every byte. Where that would take
//! too long, the expression must run as a deterministic automaton, which takes one step per byte.

use regex::RegexBuilder;
use regex_automata::Input;
use regex_automata::hybrid::dfa::DFA;

use crate::limits::EXPRESSION_BYTES_MAX;
use crate::store::Unanswerable;
use crate::store::bits::Bits;
use crate::store::scan::Cells;
use crate::text::sentence::{Refusal, Sentence, excerpt, say, sentence};

/// How often the automaton may outgrow its 2 MiB of states before the expression is refused.
const RESTARTS_MAX: usize = 2;

/// Marks the values that match. An expression of more than `bytes_max` runs only as an automaton.
pub(super) fn mark(
    cells: Cells<'_>,
    pattern: &str,
    bytes_max: usize,
    matching_codes: &mut Bits,
) -> Result<(), Unanswerable> {
    let is_complete = match compile(pattern, bytes_max) {
        Ok(expression) => {
            mark_matching(cells, matching_codes, &mut |value| Some(expression.is_match(value)))
        }
        // An automaton takes one step for each byte, however large the expression is.
        Err(regex::Error::CompiledTooBig(_)) => {
            let automaton = build_automaton(pattern).ok_or_else(|| too_complex(pattern))?;
            let mut states = automaton.create_cache();
            mark_matching(cells, matching_codes, &mut |value| {
                let input = Input::new(value).earliest(true);
                let match_end = automaton.try_search_fwd(&mut states, &input).ok()?;
                Some(match_end.is_some())
            })
        }
        Err(_) => return Err(invalid(pattern)),
    };
    if is_complete { Ok(()) } else { Err(too_complex(pattern)) }
}

fn compile(pattern: &str, bytes_max: usize) -> Result<regex::Regex, regex::Error> {
    RegexBuilder::new(pattern).size_limit(bytes_max).build()
}

/// Returns `None` if the expression is too large even for an automaton.
fn build_automaton(pattern: &str) -> Option<DFA> {
    compile(pattern, EXPRESSION_BYTES_MAX).ok()?;
    let config =
        DFA::config().minimum_cache_clear_count(Some(RESTARTS_MAX)).unicode_word_boundary(true);
    DFA::builder().configure(config).build(pattern).ok()
}

/// Marks the values that match, until `try_match` gives up. Returns whether all were tried.
fn mark_matching(
    cells: Cells<'_>,
    matching_codes: &mut Bits,
    try_match: &mut dyn FnMut(&str) -> Option<bool>,
) -> bool {
    let mut has_given_up = false;
    cells.each(0..cells.len(), |code, value| {
        if has_given_up {
            return;
        }
        match try_match(value) {
            Some(true) => matching_codes.insert(code),
            Some(false) => {}
            None => has_given_up = true,
        }
    });
    !has_given_up
}

fn too_complex(pattern: &str) -> Unanswerable {
    let value = excerpt(pattern);
    refusal(sentence!(
        "”{value}” är ett för stort reguljärt uttryck för så många värden.",
        "the regular expression “{value}” is too large for a column with this many values"
    ))
}

fn invalid(pattern: &str) -> Unanswerable {
    let value = excerpt(pattern);
    refusal(sentence!(
        "”{value}” är inte ett giltigt reguljärt uttryck.",
        "“{value}” is not a valid regular expression"
    ))
}

fn refusal(message: Sentence) -> Unanswerable {
    let hint = say(
        "Skriv till exempel ^Å eller ^(2024|2025)$, och \\ före specialtecken som ska tolkas \
         bokstavligt.",
        "for example, use ^Å or ^(2024|2025)$; put \\ before a special character to match it \
         literally",
    );
    Unanswerable(Refusal::with_hint(message, hint))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::scan::Scan;
    use crate::{Hint, read};

    /// A limit on the size of an expression that leaves only the automaton to run it.
    const ONLY_AUTOMATON: usize = 0;

    /// Returns the codes of the first column's values that match, or `None` for a refusal.
    fn matching_values(file: &str, pattern: &str, bytes_max: usize) -> Option<Vec<u32>> {
        let tables = read(file.as_bytes(), Hint::default()).unwrap();
        let scan = Scan::in_memory(&tables[0]);
        let cells = scan.column(0).unwrap();
        let mut wanted = Bits::none(cells.len() as usize);
        mark(cells, pattern, bytes_max, &mut wanted).ok().map(|()| wanted.iter_from(0).collect())
    }

    #[test]
    fn the_automaton_finds_the_same_values() {
        let file = "Text;Antal\nF12x;1\nÅby 2024;2\n2025;3\nfax;4\n";
        for pattern in [r"\d{2}$", "(?i)F.*x", "^(2024|2025)$", "^Å"] {
            let expected = matching_values(file, pattern, EXPRESSION_BYTES_MAX).unwrap();
            assert!((1..4).contains(&expected.len()), "some but not all values match {pattern}");

            assert_eq!(matching_values(file, pattern, ONLY_AUTOMATON), Some(expected), "{pattern}");
        }
    }

    #[test]
    fn an_expression_with_too_many_states_is_refused() {
        let random_bits = |row: u64| format!("x{:b};1\n", row.wrapping_mul(0x9e37_79b9_7f4a_7c15));
        let file = format!("Text;Antal\n{}", (0..5_000).map(random_bits).collect::<String>());

        assert_eq!(matching_values(&file, "1[01]{30}y", ONLY_AUTOMATON), None);
        assert_eq!(matching_values(&file, "1[01]{3}y", ONLY_AUTOMATON), Some(Vec::new()));
    }
}
