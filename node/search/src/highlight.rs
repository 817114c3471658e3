//! Search highlighting: finds the query's words in a text, to show why it matched.

use core::ops::Range;
use std::collections::BTreeSet;

use crate::analysis;
use crate::analysis::Analysis;
use crate::query_parser::{
    ENDING_CHARS_MIN, PREFIX_CHARS_MIN, QUERY_BYTES_MAX, STEM_CHARS_MIN, WORDS_MAX,
};

/// Finds a query's words in texts with the same rules as the search: by stem, by prefix, and by the
/// suffix of a long word.
pub struct Highlighter {
    analysis: Analysis,
    words: Vec<Word>,
}

/// A query word, in the forms by which it matches.
struct Word {
    swedish: Option<String>,
    english: Option<String>,
    beginning: String,
    ending: Option<String>,
}

impl core::fmt::Debug for Highlighter {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        f.debug_struct("Marking").field("words", &self.words.len()).finish_non_exhaustive()
    }
}

impl Highlighter {
    /// Parses a query. One that exceeds the length limit highlights nothing.
    pub fn new(typed: &str) -> Self {
        let mut analysis = Analysis::new();
        let typed = if typed.len() > QUERY_BYTES_MAX { "" } else { typed };
        let words: BTreeSet<String> = analysis
            .words(&analysis::compose_diacritics(typed))
            .into_iter()
            .take(WORDS_MAX)
            .collect();
        let words = words.iter().filter_map(|word| Word::new(word, &mut analysis)).collect();
        Self { analysis, words }
    }

    /// Returns whether there is nothing to mark.
    pub fn is_empty(&self) -> bool {
        self.words.is_empty()
    }

    /// Returns the byte ranges of the matching words in `text`, in order and without overlaps.
    pub fn marks(&mut self, text: &str) -> Vec<Range<usize>> {
        if self.words.is_empty() {
            return Vec::new();
        }
        let tokens = self.analysis.tokens(text);
        let mut marks = Vec::new();
        for (word, range) in tokens {
            let swedish = self.analysis.swedish_stem(&word);
            let english = self.analysis.english_stem(&word);
            let is_match =
                |wanted: &Word| wanted.matches(&word, swedish.as_deref(), english.as_deref());
            if self.words.iter().any(is_match) {
                marks.push(range);
            }
        }
        marks
    }
}

impl Word {
    /// Returns whether this query word matches a word of a text, which has these stems.
    fn matches(&self, word: &str, swedish_stem: Option<&str>, english_stem: Option<&str>) -> bool {
        let has_same_stem = (swedish_stem.is_some() && self.swedish.as_deref() == swedish_stem)
            || (english_stem.is_some() && self.english.as_deref() == english_stem);
        if has_same_stem || word.starts_with(&self.beginning) {
            return true;
        }

        // The query word may be the last part of a compound.
        let (Some(ending), Some(stem)) = (&self.ending, swedish_stem) else { return false };
        stem.len() > ending.len() && stem.ends_with(ending)
    }

    /// Returns the forms of a word; `None` for stop words and single letters,
    /// which would mark half the text.
    fn new(word: &str, analysis: &mut Analysis) -> Option<Self> {
        let swedish = analysis.swedish_stem(word);
        let english = analysis.english_stem(word);
        let is_stop_word = swedish.is_none() || english.is_none();
        if is_stop_word || word.chars().count() < PREFIX_CHARS_MIN {
            return None;
        }

        // The stem finds more compounds than the word does: `väg` of `vägar` begins `vägnät`.
        let stem_as_prefix = swedish.clone().filter(|stem| {
            word.starts_with(stem.as_str()) && stem.chars().count() >= STEM_CHARS_MIN
        });
        let beginning = stem_as_prefix.unwrap_or_else(|| word.to_owned());
        let ending = swedish.clone().filter(|stem| stem.chars().count() >= ENDING_CHARS_MIN);
        Some(Self { swedish, english, beginning, ending })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn highlighted_words(typed: &str, text: &str) -> Vec<String> {
        let marks = Highlighter::new(typed).marks(text);
        marks.into_iter().map(|range| text[range].to_owned()).collect()
    }

    #[test]
    fn words_are_highlighted_in_the_forms_that_the_search_finds() {
        let text = "Vägarna i Åmossa, vägnät och roads; Luftkvaliteten mäts.";

        assert_eq!(highlighted_words("väg", text), ["Vägarna", "vägnät"]);
        assert_eq!(highlighted_words("road", text), ["roads"]);
        assert_eq!(highlighted_words("kvalitet", text), ["Luftkvaliteten"]);
        assert_eq!(highlighted_words("ÅMOSSA", text), ["Åmossa"]);
    }

    #[test]
    fn stop_words_and_empty_or_overlong_queries_highlight_nothing() {
        let text = "Vägarna i Åmossa, vägnät och roads; Luftkvaliteten mäts.";

        for query in ["i och", "", &"väg ".repeat(5_000)] {
            assert!(highlighted_words(query, text).is_empty());
        }
    }
}
