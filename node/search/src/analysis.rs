//! Text analysis for search: tokenisation, stemming and Swedish collation.
//!
//! Invariant: documents and queries are analysed by the same functions.

use core::ops::Range;
use std::borrow::Cow;

use tantivy::tokenizer::{
    AsciiFoldingFilter, Language, LowerCaser, RemoveLongFilter, SimpleTokenizer, Stemmer,
    StopWordFilter, TextAnalyzer, TextAnalyzerBuilder, Tokenizer, TokenizerManager,
};

/// The length limit for a word. Swedish words reach 50 letters; anything longer is a URL or a key.
pub(crate) const WORD_BYTES_MAX: usize = 100;

/// How many characters of a title its sort key has.
const SORT_CHARS_MAX: usize = 60;

/// The name of the analyzer that yields Swedish stems.
pub(crate) const SWEDISH: &str = "dela_sv";
/// The name of the analyzer that yields English stems.
pub(crate) const ENGLISH: &str = "dela_en";
/// The name of the analyzer that yields unstemmed words in lower case.
pub(crate) const WORDS: &str = "dela_words";

/// Returns the analyzers by name.
pub(crate) fn analyzers() -> TokenizerManager {
    let manager = TokenizerManager::default();
    manager.register(SWEDISH, stems(Language::Swedish));
    manager.register(ENGLISH, stems(Language::English));
    manager.register(WORDS, lower_case_words().build());
    manager
}

fn lower_case_words() -> TextAnalyzerBuilder<impl Tokenizer> {
    TextAnalyzer::builder(SimpleTokenizer::default())
        .filter(RemoveLongFilter::limit(WORD_BYTES_MAX))
        .filter(LowerCaser)
}

fn stems(language: Language) -> TextAnalyzer {
    let words = lower_case_words();
    match StopWordFilter::new(language) {
        Some(stop_words) => words.filter(stop_words).filter(Stemmer::new(language)).build(),
        None => words.filter(Stemmer::new(language)).build(),
    }
}

/// The analyzers for query text, which match those that documents are indexed with.
pub(crate) struct Analysis {
    words: TextAnalyzer,
    swedish: TextAnalyzer,
    english: TextAnalyzer,
    folded: TextAnalyzer,
}

impl Analysis {
    pub(crate) fn new() -> Self {
        Self {
            words: lower_case_words().build(),
            swedish: stems(Language::Swedish),
            english: stems(Language::English),
            folded: lower_case_words().filter(AsciiFoldingFilter).build(),
        }
    }

    /// Returns the words of a text, in lower case.
    pub(crate) fn words(&mut self, text: &str) -> Vec<String> {
        all(&mut self.words, text)
    }

    /// Returns the words of a text in lower case, each with its byte range.
    pub(crate) fn tokens(&mut self, text: &str) -> Vec<(String, Range<usize>)> {
        let mut words = Vec::new();
        self.words.token_stream(text).process(&mut |token| {
            words.push((token.text.clone(), token.offset_from..token.offset_to));
        });
        words
    }

    /// Returns the Swedish stem of a word, unless it is a stop word.
    pub(crate) fn swedish_stem(&mut self, word: &str) -> Option<String> {
        all(&mut self.swedish, word).pop()
    }

    /// Returns the reversed Swedish stem that a word has at the end of a compound. The stemmer
    /// spares the first syllable, so `brunnar` becomes `brunn`, but `dagvattenbrunnar` ends in `brun`.
    pub(crate) fn reversed_compound_ending(&mut self, word: &str) -> Option<String> {
        const FIRST_PART: &str = "stad";
        Some(reversed(self.swedish_stem(&format!("{FIRST_PART}{word}"))?.strip_prefix(FIRST_PART)?))
    }

    /// Returns the English stem of a word, unless it is a stop word.
    pub(crate) fn english_stem(&mut self, word: &str) -> Option<String> {
        all(&mut self.english, word).pop()
    }

    /// Returns all words of a text, in lower case and without accents.
    pub(crate) fn folded_words(&mut self, text: &str) -> Vec<String> {
        all(&mut self.folded, text)
    }

    /// Returns the non-ASCII words of a text without their diacritics, separated by spaces.
    pub(crate) fn fold_non_ascii_words(&mut self, text: &str) -> String {
        let words = text.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_ascii());
        words.flat_map(|word| all(&mut self.folded, word)).collect::<Vec<_>>().join(" ")
    }
}

fn all(analyzer: &mut TextAnalyzer, text: &str) -> Vec<String> {
    let mut words = Vec::new();
    analyzer.token_stream(text).process(&mut |token| words.push(token.text.clone()));
    words
}

/// Reverses a word, so that suffixes can be searched as prefixes.
pub(crate) fn reversed(word: &str) -> String {
    word.chars().rev().collect()
}

/// Composes letters with the combining diacritics that follow them, as found in the file names of
/// some systems. The tokenizer would otherwise split words there.
pub(crate) fn compose_diacritics(text: &str) -> Cow<'_, str> {
    // In UTF-8, all these combining marks begin with this byte.
    if !text.as_bytes().contains(&0xcc) {
        return Cow::Borrowed(text);
    }

    let mut composed = String::with_capacity(text.len());
    for c in text.chars() {
        let base = composed.chars().next_back();
        let letter = match (base, c) {
            (Some('a'), '\u{30a}') => 'å',
            (Some('A'), '\u{30a}') => 'Å',
            (Some('a'), '\u{308}') => 'ä',
            (Some('A'), '\u{308}') => 'Ä',
            (Some('o'), '\u{308}') => 'ö',
            (Some('O'), '\u{308}') => 'Ö',
            (Some('u'), '\u{308}') => 'ü',
            (Some('U'), '\u{308}') => 'Ü',
            (Some('e'), '\u{301}') => 'é',
            (Some('E'), '\u{301}') => 'É',
            (Some('a'), '\u{300}') => 'à',
            (Some('A'), '\u{300}') => 'À',
            (_, other) => {
                composed.push(other);
                continue;
            }
        };
        composed.pop();
        composed.push(letter);
    }
    Cow::Owned(composed)
}

/// Returns a key that sorts titles in Swedish alphabetical order: å, ä and ö come after z, and
/// other accents, case and punctuation are ignored. A title without a letter or digit comes last.
pub(crate) fn sort_key(title: &str) -> String {
    let mut key = String::new();
    let lower = compose_diacritics(title).to_lowercase();
    for word in lower.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty()) {
        if !key.is_empty() {
            key.push(' ');
        }
        // In ASCII, {, | and } follow z.
        key.extend(word.chars().map(|c| match c {
            'å' => '{',
            'ä' | 'æ' => '|',
            'ö' | 'ø' => '}',
            'é' | 'è' | 'ê' | 'ë' => 'e',
            'ü' => 'y',
            'à' | 'á' => 'a',
            other => other,
        }));
    }
    if key.is_empty() { "~".to_owned() } else { key.chars().take(SORT_CHARS_MAX).collect() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn titles_sort_in_swedish_alphabetical_order() {
        let mut titles =
            ["Örter", "zink", "Älvar", "Ångfartyg", "\"Allmänning\"", "idé", "Ideon", "2024", "…"];
        titles.sort_by_key(|title| sort_key(title));
        assert_eq!(
            titles,
            ["2024", "\"Allmänning\"", "idé", "Ideon", "zink", "Ångfartyg", "Älvar", "Örter", "…"]
        );
    }

    #[test]
    fn a_text_is_split_into_lower_case_words() {
        assert_eq!(Analysis::new().words("Vägnät, GTFS-RT!"), ["vägnät", "gtfs", "rt"]);
    }

    #[test]
    fn inflected_words_have_the_same_stem() {
        let mut analysis = Analysis::new();

        assert_eq!(analysis.swedish_stem("vägarna"), analysis.swedish_stem("väg"));
        assert_eq!(analysis.english_stem("roads"), Some("road".to_owned()));
    }

    #[test]
    fn folding_removes_diacritics() {
        assert_eq!(Analysis::new().fold_non_ascii_words("Förskolor i Åmossa"), "forskolor amossa");
    }

    #[test]
    fn stop_words_and_overlong_words_are_dropped() {
        let mut analysis = Analysis::new();

        assert_eq!(analysis.swedish_stem("och"), None);
        assert_eq!(analysis.fold_non_ascii_words("data"), "");
        assert_eq!(analysis.fold_non_ascii_words(&"ö".repeat(WORD_BYTES_MAX)), "");
    }

    #[test]
    fn decomposed_letters_are_composed() {
        assert_eq!(compose_diacritics("fo\u{308}rskola i A\u{30a}mossa"), "förskola i Åmossa");
    }
}
