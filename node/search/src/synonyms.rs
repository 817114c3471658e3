//! Search synonyms: maps everyday words to the terms that catalogues use.
//!
//! The lists are `synonyms.tsv` and the English–Swedish `glossary.tsv`, whose headers describe
//! their formats. They were written for this search; to add a missing word, add a line.
//!
//! Invariant: synonyms only add matches and never remove any, and a word has at most `SYNONYMS_MAX` of
//! them and `TRANSLATIONS_MAX` translations.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use crate::analysis::Analysis;

const LIST: &str = include_str!("synonyms.tsv");
const GLOSSARY: &str = include_str!("glossary.tsv");

/// The maximum number of synonyms for one word. Each costs about ten lookups.
const SYNONYMS_MAX: usize = 12;

/// The same for translations.
const TRANSLATIONS_MAX: usize = 10;

static SYNONYMS: LazyLock<Synonyms> =
    LazyLock::new(|| Synonyms::read(LIST).with_glossary(GLOSSARY));

/// A synonym or translation of a typed word.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Synonym {
    /// Its words, which must all occur in one field.
    pub(crate) words: Vec<String>,
    pub(crate) kinship: Kinship,
}

/// How a synonym relates to the typed word.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Kinship {
    /// It means the same.
    Same,
    /// Its data may answer the question.
    Related,
    /// It is the Swedish for an English word.
    InSwedish,
    /// It is the English for a Swedish word.
    InEnglish,
}

/// The synonym lists, indexed by typed phrase.
#[derive(Debug, Default)]
pub(crate) struct Synonyms {
    lines: Vec<Vec<Synonym>>,
    /// The phrases with their indexes in `lines`, keyed by the stems of their first word.
    typed: BTreeMap<String, Vec<(Vec<Forms>, usize)>>,
    question_words: [BTreeSet<String>; 2],
}

/// A word's Swedish and English stems. Inflections of one word share at least one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Forms {
    swedish: String,
    english: String,
}

impl Forms {
    pub(crate) fn of(word: &str, analysis: &mut Analysis) -> Self {
        Self {
            swedish: analysis.swedish_stem(word).unwrap_or_else(|| word.to_owned()),
            english: analysis.english_stem(word).unwrap_or_else(|| word.to_owned()),
        }
    }

    fn is_like(&self, other: &Self) -> bool {
        self.swedish == other.swedish || self.english == other.english
    }

    /// Returns its distinct stems, for use as lookup keys.
    fn keys(&self) -> BTreeSet<&str> {
        BTreeSet::from([self.swedish.as_str(), self.english.as_str()])
    }
}

/// Returns the position of each word of a phrase in a question, or `None` if one is missing.
fn positions_in_question(phrase: &[Forms], question: &[Forms]) -> Option<Vec<usize>> {
    phrase.iter().map(|wanted| question.iter().position(|typed| typed.is_like(wanted))).collect()
}

/// Keeps the first [`SYNONYMS_MAX`] synonyms and [`TRANSLATIONS_MAX`] translations of a word.
fn within_limits(candidates: BTreeSet<&Synonym>) -> Vec<&Synonym> {
    let (synonyms, translations): (Vec<&Synonym>, Vec<&Synonym>) =
        candidates.into_iter().partition(|synonym| synonym.kinship <= Kinship::Related);
    let translations = translations.into_iter().take(TRANSLATIONS_MAX);
    synonyms.into_iter().take(SYNONYMS_MAX).chain(translations).collect()
}

impl Synonyms {
    /// Returns the built-in lists.
    pub(crate) fn known() -> &'static Self {
        &SYNONYMS
    }

    fn read(list: &str) -> Self {
        let mut analysis = Analysis::new();
        let mut synonyms = Self::default();
        let mut language_index = 0;

        for line in list.lines().filter(|line| !line.starts_with('#')) {
            let Some((typed, right_column)) = line.split_once('\t') else { continue };
            let phrases = right_column.split(',').map(|phrase| analysis.words(phrase));
            let phrases: Vec<Vec<String>> = phrases.filter(|words| !words.is_empty()).collect();

            // The first column is `-` for question words, `=` for equivalents, or the typed
            // phrases.
            match typed.trim() {
                "-" => {
                    // One line for each language, Swedish first.
                    if let Some(words) = synonyms.question_words.get_mut(language_index) {
                        words.extend(phrases.into_iter().flatten());
                    }
                    language_index += 1;
                }
                "=" => {
                    synonyms.add_equivalents(&phrases, &mut analysis);
                }
                typed => {
                    for phrase in typed.split(',') {
                        let phrase = analysis.words(phrase);
                        synonyms.add(&phrase, phrases.clone(), Kinship::Related, &mut analysis);
                    }
                }
            }
        }
        synonyms
    }

    /// Makes each phrase a synonym of all the others.
    fn add_equivalents(&mut self, phrases: &[Vec<String>], analysis: &mut Analysis) {
        for (index, phrase) in phrases.iter().enumerate() {
            let mut others = phrases.to_vec();
            others.remove(index);
            self.add(phrase, others, Kinship::Same, analysis);
        }
    }

    fn with_glossary(mut self, glossary: &str) -> Self {
        let mut analysis = Analysis::new();
        for line in glossary.lines().filter(|line| !line.starts_with('#')) {
            let Some((english, swedish)) = line.split_once('\t') else { continue };
            let english: Vec<_> = english.split(',').map(|phrase| analysis.words(phrase)).collect();
            let swedish: Vec<_> = swedish.split(',').map(|phrase| analysis.words(phrase)).collect();

            for phrase in &english {
                self.add(phrase, swedish.clone(), Kinship::InSwedish, &mut analysis);
            }
            for phrase in &swedish {
                self.add(phrase, english.clone(), Kinship::InEnglish, &mut analysis);
                // The stemmer gives `badplatser` and `förskolan` other stems than their base forms.
                let inflected = match phrase.as_slice() {
                    [word] if word.ends_with('s') => format!("{word}er"),
                    [word] if word.ends_with('a') => format!("{word}n"),
                    _ => continue,
                };
                self.add(&[inflected], english.clone(), Kinship::InEnglish, &mut analysis);
            }
        }
        self
    }

    fn add(
        &mut self,
        typed: &[String],
        synonyms: Vec<Vec<String>>,
        kinship: Kinship,
        analysis: &mut Analysis,
    ) {
        let mut forms: Vec<Forms> = typed.iter().map(|word| Forms::of(word, analysis)).collect();
        // A glossary's word has a known language. The Swedish stem of `care` is `car`.
        for form in &mut forms {
            match kinship {
                Kinship::InSwedish => form.swedish.clear(),
                Kinship::InEnglish => form.english.clear(),
                Kinship::Same | Kinship::Related => {}
            }
        }

        let Some(first_word) = forms.first().cloned() else { return };
        let line_index = self.lines.len();
        self.lines.push(synonyms.into_iter().map(|words| Synonym { words, kinship }).collect());
        for key in first_word.keys() {
            self.typed.entry(key.to_owned()).or_default().push((forms.clone(), line_index));
        }
    }

    /// Returns the synonyms and translations of each word of a query.
    pub(crate) fn synonyms_by_word(&self, question: &[Forms]) -> Vec<Vec<&Synonym>> {
        let mut by_word: Vec<BTreeSet<&Synonym>> = vec![BTreeSet::new(); question.len()];
        for word in question {
            let phrases = word.keys().into_iter().filter_map(|key| self.typed.get(key)).flatten();
            for (phrase, line_index) in phrases {
                // A phrase applies only if the query has all its words.
                let Some(positions) = positions_in_question(phrase, question) else { continue };
                let Some(line) = self.lines.get(*line_index) else { continue };
                for position in positions {
                    if let Some(synonyms) = by_word.get_mut(position) {
                        synonyms.extend(line);
                    }
                }
            }
        }
        by_word.into_iter().map(within_limits).collect()
    }

    /// Returns whether the lists have a single-word entry with this Swedish stem.
    pub(crate) fn is_listed(&self, stem: &str) -> bool {
        let mut phrases = self.typed.get(stem).into_iter().flatten();
        phrases.any(|(phrase, _)| matches!(phrase.as_slice(), [only] if only.swedish == stem))
    }

    /// Returns whether a word is listed as a question word, in Swedish and in English.
    pub(crate) fn is_question_word(&self, word: &str) -> [bool; 2] {
        self.question_words.each_ref().map(|words| words.contains(word))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_line_of_the_lists_has_both_sides() {
        let lines = LIST.lines().chain(GLOSSARY.lines());

        for line in lines.filter(|line| !line.starts_with('#')) {
            let (typed, meant) = line.split_once('\t').expect(line);
            assert_ne!(typed.trim(), "", "{line}");
            assert_ne!(meant.trim(), "", "{line}");
        }
    }

    #[test]
    fn the_lists_are_loaded_in_full() {
        let known = Synonyms::known();

        assert!(known.lines.len() > 1_000);
        assert!(known.question_words.iter().all(|words| words.len() > 20));
    }

    fn has_synonym(query: &str, synonym: &str) -> bool {
        let mut analysis = Analysis::new();
        let words = analysis.words(query);
        let forms: Vec<Forms> = words.iter().map(|word| Forms::of(word, &mut analysis)).collect();
        Synonyms::known()
            .synonyms_by_word(&forms)
            .into_iter()
            .flatten()
            .any(|meant| meant.words.join(" ") == synonym)
    }

    #[test]
    fn everyday_words_map_to_catalogue_terms() {
        assert!(has_synonym("invånare", "folkmängd"));
        assert!(has_synonym("folkmängd", "befolkning"));
        assert!(has_synonym("playground", "lekplats"));
        assert!(has_synonym("förskolan", "preschool"));
    }

    #[test]
    fn the_synonym_of_a_phrase_needs_all_its_words() {
        assert!(has_synonym("lediga jobb", "vakanser"));
        assert!(!has_synonym("lediga", "vakanser"));
    }
}
