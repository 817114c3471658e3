//! Tokenises each text once for all its index fields, with a cache of stems.
//!
//! A text is indexed as Swedish stems, English stems, plain words and words without diacritics. The
//! engine would tokenise it again for each field and stem the same words repeatedly. This module
//! splits it once and caches the forms of each word. The engine receives space-terminated terms,
//! and [`SpaceTokenizer`] to tokenise them.
//!
//! Invariant: terms and positions are identical to those from the analyzers in [`analysis`], which
//! process queries.

use std::collections::HashMap;

use tantivy::tokenizer::{Token, TokenStream, Tokenizer, TokenizerManager};

use crate::analysis;
use crate::analysis::{Analysis, WORD_BYTES_MAX};

/// The maximum number of cached words, about 2 MB and more than a catalogue commonly uses. A full
/// cache is cleared.
const CACHED_WORDS_MAX: usize = 14_000;

/// Shorter words are not treated as compounds.
const COMPOUND_CHARS_MIN: usize = 7;

/// The terms of a word or a text, each with a space after it.
#[derive(Debug, Default)]
pub(crate) struct Forms {
    /// The words in lower case. A lone space replaces an overlong word, so that it breaks a phrase.
    pub(crate) words: String,
    /// The words that have diacritics, with those removed.
    pub(crate) folded: String,
    pub(crate) swedish: String,
    pub(crate) english: String,
    /// The reversed Swedish stems of long words.
    pub(crate) endings: String,
}

impl Forms {
    fn of_word(word: &str, analysis: &mut Analysis) -> Self {
        let with_trailing_space = |term: Option<String>| term.map_or_default(|term| term + " ");
        let swedish = analysis.swedish_stem(word);
        let may_be_compound = word.chars().count() >= COMPOUND_CHARS_MIN;
        let compound_stem = if may_be_compound { swedish.as_deref() } else { None };
        let folded = analysis.fold_non_ascii_words(word);
        Self {
            words: with_trailing_space(analysis.words(word).pop()),
            folded: analysis.words(&folded).into_iter().map(|term| term + " ").collect(),
            endings: with_trailing_space(compound_stem.map(analysis::reversed)),
            swedish: with_trailing_space(swedish),
            english: with_trailing_space(analysis.english_stem(word)),
        }
    }

    fn all_mut(&mut self) -> [&mut String; 5] {
        let Self { words, folded, swedish, english, endings } = self;
        [words, folded, swedish, english, endings]
    }

    /// Appends a cached word's terms, which are at these bounds in `terms`.
    fn append(&mut self, terms: &str, [mut begin, ends @ ..]: Bounds) {
        for (form, end) in self.all_mut().into_iter().zip(ends) {
            if begin < end {
                form.push_str(terms.get(begin as usize..end as usize).unwrap_or_default());
            }
            begin = end;
        }
    }

    /// Appends all forms to `terms`, and returns their bounds.
    fn store_in(mut self, terms: &mut String) -> Bounds {
        let [words, folded, swedish, english, endings] = self.all_mut();
        ["", words, folded, swedish, english, endings].map(|form| {
            terms.push_str(form);
            u32::try_from(terms.len()).unwrap_or(u32::MAX)
        })
    }
}

/// The start offset of a word's forms, followed by the end offset of each.
type Bounds = [u32; 6];

/// Tokenises texts, and caches the forms of each word.
pub(crate) struct TokenCache {
    analysis: Analysis,
    bounds_by_word: HashMap<Box<str>, Bounds, foldhash::fast::RandomState>,
    /// The forms of all cached words, stored contiguously because memory access dominates the cost.
    terms: String,
    text_forms: Forms,
}

impl TokenCache {
    pub(crate) fn new() -> Self {
        Self {
            analysis: Analysis::new(),
            bounds_by_word: HashMap::default(),
            terms: String::new(),
            text_forms: Forms::default(),
        }
    }

    /// Returns the terms of a text.
    pub(crate) fn forms(&mut self, text: &str) -> &Forms {
        self.text_forms.all_mut().into_iter().for_each(String::clear);
        // Unicode table lookups are slow, and this range covers most non-ASCII letters.
        let is_separator = |c: char| !(matches!(c, 'à'..='ö') || c.is_alphanumeric());
        for word in text.split(is_separator).filter(|word| !word.is_empty()) {
            if word.len() >= WORD_BYTES_MAX {
                // An overlong word is not indexed, but takes a position, so that it breaks a
                // phrase.
                self.text_forms.words.push(' ');
            } else if let Some(bounds) = self.bounds_by_word.get(word) {
                self.text_forms.append(&self.terms, *bounds);
            } else {
                if self.bounds_by_word.len() >= CACHED_WORDS_MAX {
                    self.bounds_by_word.clear();
                    self.terms.clear();
                }
                let bounds = Forms::of_word(word, &mut self.analysis).store_in(&mut self.terms);
                self.text_forms.append(&self.terms, bounds);
                self.bounds_by_word.insert(word.into(), bounds);
            }
        }
        &self.text_forms
    }
}

/// Returns the tokenizers for [`Forms`], registered under the analyzer names in the schema.
pub(crate) fn tokenizers() -> TokenizerManager {
    let manager = TokenizerManager::default();
    for name in [analysis::SWEDISH, analysis::ENGLISH, analysis::WORDS] {
        manager.register(name, SpaceTokenizer::default());
    }
    manager
}

/// A tokenizer for space-terminated terms.
#[derive(Clone, Default)]
struct SpaceTokenizer(Token);

struct Terms<'a> {
    rest: &'a str,
    token: &'a mut Token,
}

impl Tokenizer for SpaceTokenizer {
    type TokenStream<'a> = Terms<'a>;

    fn token_stream<'a>(&'a mut self, text: &'a str) -> Terms<'a> {
        self.0.reset();
        Terms { rest: text, token: &mut self.0 }
    }
}

impl TokenStream for Terms<'_> {
    fn advance(&mut self) -> bool {
        while let Some(length) = self.rest.bytes().position(|byte| byte == b' ') {
            let (term, rest) = self.rest.split_at(length);
            self.rest = rest.get(1..).unwrap_or_default();
            // An empty term gives no token, but still takes up a position.
            self.token.position = self.token.position.wrapping_add(1);
            if !term.is_empty() {
                term.clone_into(&mut self.token.text);
                return true;
            }
        }
        false
    }

    fn token(&self) -> &Token {
        self.token
    }

    fn token_mut(&mut self) -> &mut Token {
        self.token
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the text and the position of each token.
    fn tokenize(
        tokenizers: &TokenizerManager,
        name: &str,
        text: &str,
    ) -> (Vec<String>, Vec<usize>) {
        let mut tokens = Vec::new();
        let mut analyzer = tokenizers.get(name).unwrap();
        analyzer
            .token_stream(text)
            .process(&mut |token| tokens.push((token.text.clone(), token.position)));
        tokens.into_iter().unzip()
    }

    /// Asserts that indexing the forms gives the tokens that the analyzers make of the text.
    fn assert_forms_match_the_analyzers(forms: &Forms, text: &str) {
        let (for_forms, for_texts) = (tokenizers(), analysis::analyzers());
        let indexed = |name, terms| tokenize(&for_forms, name, terms);
        let analysed = |name, text| tokenize(&for_texts, name, text);
        let folded = Analysis::new().fold_non_ascii_words(text);

        assert_eq!(indexed(analysis::WORDS, &forms.words), analysed(analysis::WORDS, text));
        assert_eq!(indexed(analysis::WORDS, &forms.folded), analysed(analysis::WORDS, &folded));
        // Stems have no positions in the index.
        assert_eq!(
            indexed(analysis::SWEDISH, &forms.swedish).0,
            analysed(analysis::SWEDISH, text).0
        );
        assert_eq!(
            indexed(analysis::ENGLISH, &forms.english).0,
            analysed(analysis::ENGLISH, text).0
        );
    }

    #[test]
    fn fresh_and_cached_terms_match_the_analyzers() {
        let too_long = "ö".repeat(WORD_BYTES_MAX / 2);
        let just_short_enough = "a".repeat(WORD_BYTES_MAX - 1);
        let with_long_words = format!("före {too_long} efter {just_short_enough}");
        let texts = [
            "",
            " – ",
            "Vägarna och the Roads, GTFS-RT!",
            "İZMİR ΟΔΟΣ Straße ½ ⑴ m² 東京",
            &with_long_words,
        ];
        let mut cache = TokenCache::new();

        for _pass in ["fresh", "cached"] {
            for text in texts {
                assert_forms_match_the_analyzers(cache.forms(text), text);
            }
        }
    }

    #[test]
    fn an_overlong_word_is_not_cached() {
        let mut cache = TokenCache::new();

        cache.forms(&"ö".repeat(WORD_BYTES_MAX));

        assert!(cache.bounds_by_word.is_empty());
    }

    #[test]
    fn a_full_cache_starts_again_with_the_next_word() {
        let mut cache = TokenCache::new();
        for number in 0..CACHED_WORDS_MAX {
            cache.forms(&number.to_string());
        }

        let next_word = CACHED_WORDS_MAX.to_string();
        cache.forms(&next_word);

        assert_eq!(cache.bounds_by_word.len(), 1);
        assert_eq!(cache.terms, format!("{next_word} ").repeat(3), "the word and its two stems");
    }
}
