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

/// More different words than a catalogue uses often, in 2 MB; what comes then, begins anew.
const KNOWN_MAX: usize = 14_000;

/// Words shorter than this are not made of others that somebody would look for.
const COMPOUND_CHARS_MIN: usize = 7;

/// The terms of a word or a text, each with a space after it.
#[derive(Debug, Default)]
pub(crate) struct Forms {
    /// In lower case. A space alone stands for what is too long to be a word: it parts a phrase.
    pub(crate) words: String,
    /// Those that lose dots or accents, without them.
    pub(crate) folded: String,
    pub(crate) swedish: String,
    pub(crate) english: String,
    /// The Swedish stems of long words, from their ends.
    pub(crate) endings: String,
}

impl Forms {
    fn of_word(word: &str, analysis: &mut Analysis) -> Self {
        let spaced = |term: Option<String>| term.map(|term| term + " ").unwrap_or_default();
        let swedish = analysis.swedish(word);
        let compound = swedish.as_deref().filter(|_| word.chars().count() >= COMPOUND_CHARS_MIN);
        let folded = analysis.folded(word);
        Self {
            words: spaced(analysis.words(word).pop()),
            folded: analysis.words(&folded).into_iter().map(|term| term + " ").collect(),
            endings: spaced(compound.map(analysis::reversed)),
            swedish: spaced(swedish),
            english: spaced(analysis.english(word)),
        }
    }

    fn each(&mut self) -> [&mut String; 5] {
        let Self { words, folded, swedish, english, endings } = self;
        [words, folded, swedish, english, endings]
    }

    /// Adds the terms of a word, which lie in `terms`.
    fn append(&mut self, terms: &str, [mut begin, ends @ ..]: Bounds) {
        for (form, end) in self.each().into_iter().zip(ends) {
            if begin < end {
                form.push_str(terms.get(begin as usize..end as usize).unwrap_or_default());
            }
            begin = end;
        }
    }

    /// Puts its terms at the end of `terms`.
    fn lay_down(mut self, terms: &mut String) -> Bounds {
        let [words, folded, swedish, english, endings] = self.each();
        ["", words, folded, swedish, english, endings].map(|form| {
            terms.push_str(form);
            u32::try_from(terms.len()).unwrap_or(u32::MAX)
        })
    }
}

/// Where the forms of a word begin, and where each of them ends.
type Bounds = [u32; 6];

/// Takes texts apart, and remembers their words.
pub(crate) struct TokenCache {
    analysis: Analysis,
    known: HashMap<Box<str>, Bounds, foldhash::fast::RandomState>,
    /// The terms of all that are known, close together: to fetch them from memory is most of the work.
    terms: String,
    of_text: Forms,
}

impl TokenCache {
    pub(crate) fn new() -> Self {
        Self {
            analysis: Analysis::new(),
            known: HashMap::default(),
            terms: String::new(),
            of_text: Forms::default(),
        }
    }

    /// Returns the terms of a text.
    pub(crate) fn forms(&mut self, text: &str) -> &Forms {
        self.of_text.each().into_iter().for_each(String::clear);
        // The tables of Unicode are slow, and these are most of what is not ASCII.
        let parts = |c: char| !(matches!(c, 'à'..='ö') || c.is_alphanumeric());
        for word in text.split(parts).filter(|word| !word.is_empty()) {
            if word.len() >= WORD_BYTES_MAX {
                self.of_text.words.push(' ');
            } else if let Some(bounds) = self.known.get(word) {
                self.of_text.append(&self.terms, *bounds);
            } else {
                if self.known.len() >= KNOWN_MAX {
                    self.known.clear();
                    self.terms.clear();
                }
                let bounds = Forms::of_word(word, &mut self.analysis).lay_down(&mut self.terms);
                self.of_text.append(&self.terms, bounds);
                self.known.insert(word.into(), bounds);
            }
        }
        &self.of_text
    }
}

/// Returns what reads [`Forms`], under the names that the fields have for their analyzers.
pub(crate) fn tokenizers() -> TokenizerManager {
    let manager = TokenizerManager::default();
    for name in [analysis::SWEDISH, analysis::ENGLISH, analysis::WORDS] {
        manager.register(name, SpaceTokenizer::default());
    }
    manager
}

/// Reads terms with a space after each.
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

    fn read(by: &TokenizerManager, name: &str, text: &str) -> (Vec<String>, Vec<usize>) {
        let mut read = Vec::new();
        let mut analyzer = by.get(name).unwrap();
        analyzer
            .token_stream(text)
            .process(&mut |token| read.push((token.text.clone(), token.position)));
        read.into_iter().unzip()
    }

    #[test]
    fn terms_are_those_of_the_analyzers_also_when_they_are_remembered() {
        let (ours, theirs, mut lexicon) = (tokenizers(), analysis::analyzers(), TokenCache::new());
        let long = format!(
            "före {} efter {}",
            "ö".repeat(WORD_BYTES_MAX / 2),
            "a".repeat(WORD_BYTES_MAX - 1)
        );
        let texts =
            ["", " – ", "Vägarna och the Roads, GTFS-RT!", "İZMİR ΟΔΟΣ Straße ½ ⑴ m² 東京", &long];
        for said in texts.iter().chain(&texts) {
            let forms = lexicon.forms(said);
            let both = |name, terms, said| (read(&ours, name, terms), read(&theirs, name, said));
            let folded = Analysis::new().folded(said);
            for (found, expected) in [
                both(analysis::WORDS, &forms.words, said),
                both(analysis::WORDS, &forms.folded, &folded),
            ] {
                assert_eq!(found, expected);
            }
            // Stems have no positions in the index.
            for (name, terms) in
                [(analysis::SWEDISH, &forms.swedish), (analysis::ENGLISH, &forms.english)]
            {
                let ((found, _), (expected, _)) = both(name, terms, said);
                assert_eq!(found, expected);
            }
        }
    }

    #[test]
    fn what_is_remembered_is_bounded() {
        let mut lexicon = TokenCache::new();
        lexicon.forms(&"ö".repeat(WORD_BYTES_MAX));
        assert!(lexicon.known.is_empty());
        for number in 0..=KNOWN_MAX {
            lexicon.forms(&number.to_string());
        }
        assert_eq!((lexicon.known.len(), lexicon.terms), (1, format!("{KNOWN_MAX} ").repeat(3)));
    }
}
