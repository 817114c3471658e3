//! Search synonyms: maps everyday words to the terms that catalogues use.
//!
//! The list is `synonyms.tsv`, whose header describes the format. It was written for this search;
//! to add a missing word, add a line.
//!
//! Invariant: synonyms only add matches and never remove any, and a word has at most `MEANT_MAX` of
//! them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use crate::analysis::Analysis;

const LIST: &str = include_str!("synonyms.tsv");

/// How many other names one word is looked for by: each costs some ten look-ups.
const MEANT_MAX: usize = 12;

static SYNONYMS: LazyLock<Synonyms> = LazyLock::new(|| Synonyms::read(LIST));

/// Another name for what somebody typed.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Synonym {
    /// Its words, which stand in one text.
    pub(crate) words: Vec<String>,
    /// Whether it is the same, and not only what may answer.
    pub(crate) is_same: bool,
}

/// The list, by what is typed.
#[derive(Debug, Default)]
pub(crate) struct Synonyms {
    lines: Vec<Vec<Synonym>>,
    /// Which lines a phrase leads to, under the forms of its first word.
    typed: BTreeMap<String, Vec<(Vec<Forms>, usize)>>,
    places: BTreeSet<String>,
    asking: [BTreeSet<String>; 2],
}

/// The forms by which a word is compared: inflections have one in common.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Forms {
    swedish: String,
    english: String,
}

impl Forms {
    /// Returns the forms of a word.
    pub(crate) fn of(word: &str, analysis: &mut Analysis) -> Self {
        Self {
            swedish: analysis.swedish(word).unwrap_or_else(|| word.to_owned()),
            english: analysis.english(word).unwrap_or_else(|| word.to_owned()),
        }
    }

    fn is_like(&self, other: &Self) -> bool {
        self.swedish == other.swedish || self.english == other.english
    }

    /// Returns the names under which it is found.
    fn keys(&self) -> BTreeSet<&str> {
        BTreeSet::from([self.swedish.as_str(), self.english.as_str()])
    }
}

impl Synonyms {
    /// Returns the list.
    pub(crate) fn known() -> &'static Self {
        &SYNONYMS
    }

    fn read(list: &str) -> Self {
        let mut analysis = Analysis::new();
        let mut all = Self::default();
        let mut asking = 0;
        for line in list.lines().filter(|line| !line.starts_with('#')) {
            let Some((typed, meant)) = line.split_once('\t') else { continue };
            let phrases = meant.split(',').map(|phrase| analysis.words(phrase));
            let phrases: Vec<Vec<String>> = phrases.filter(|words| !words.is_empty()).collect();
            match typed.trim() {
                "@" => all.places.extend(phrases.into_iter().map(|words| words.join(" "))),
                "-" => {
                    // One line for each language, Swedish first.
                    if let Some(words) = all.asking.get_mut(asking) {
                        words.extend(phrases.into_iter().flatten());
                    }
                    asking += 1;
                }
                "=" => {
                    for (place, phrase) in phrases.iter().enumerate() {
                        let others =
                            phrases.iter().enumerate().filter(|(other, _)| *other != place);
                        let others = others.map(|(_, words)| words.clone()).collect();
                        all.add(phrase, others, true, &mut analysis);
                    }
                }
                typed => {
                    for phrase in typed.split(',') {
                        let phrase = analysis.words(phrase);
                        all.add(&phrase, phrases.clone(), false, &mut analysis);
                    }
                }
            }
        }
        all
    }

    fn add(
        &mut self,
        typed: &[String],
        meant: Vec<Vec<String>>,
        is_same: bool,
        analysis: &mut Analysis,
    ) {
        let forms: Vec<Forms> = typed.iter().map(|word| Forms::of(word, analysis)).collect();
        let Some(first) = forms.first().cloned() else { return };
        let number = self.lines.len();
        self.lines.push(meant.into_iter().map(|words| Synonym { words, is_same }).collect());
        for key in first.keys() {
            self.typed.entry(key.to_owned()).or_default().push((forms.clone(), number));
        }
    }

    /// Returns, for each word of a question, what else it may be called.
    pub(crate) fn meant(&self, question: &[Forms]) -> Vec<Vec<&Synonym>> {
        let mut meant: Vec<BTreeSet<&Synonym>> = vec![BTreeSet::new(); question.len()];
        for word in question {
            let lines = word.keys().into_iter().filter_map(|key| self.typed.get(key)).flatten();
            for (phrase, line) in lines {
                // Several words are typed together to mean something.
                let places: Option<Vec<usize>> = phrase
                    .iter()
                    .map(|wanted| question.iter().position(|typed| typed.is_like(wanted)))
                    .collect();
                for place in places.into_iter().flatten() {
                    if let Some(meant) = meant.get_mut(place) {
                        meant.extend(self.lines.get(*line).into_iter().flatten());
                    }
                }
            }
        }
        meant.into_iter().map(|all| all.into_iter().take(MEANT_MAX).collect()).collect()
    }

    /// Returns whether a word is a municipality or a county: tables "per region" answer
    /// for it.
    pub(crate) fn is_place(&self, word: &str) -> bool {
        self.places.contains(word)
            || word.strip_suffix('s').is_some_and(|it| self.places.contains(it))
    }

    /// Returns whether a word only asks, in Swedish and in English.
    pub(crate) fn only_asks(&self, word: &str) -> [bool; 2] {
        self.asking.each_ref().map(|words| words.contains(word))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_line_of_the_list_says_something() {
        let known = Synonyms::known();
        for (number, line) in (1..).zip(LIST.lines()).filter(|(_, line)| !line.starts_with('#')) {
            let (typed, meant) = line.split_once('\t').unwrap_or_else(|| panic!("line {number}"));
            assert!(!typed.trim().is_empty() && !meant.trim().is_empty(), "line {number}");
        }
        assert!(known.lines.len() > 1_000 && known.places.len() > 250);
        assert!(known.asking.iter().all(|words| words.len() > 20));
    }

    #[test]
    fn what_is_typed_leads_to_what_catalogues_write() {
        let mut analysis = Analysis::new();
        let mut meant = |question: &str| -> Vec<String> {
            let words = analysis.words(question);
            let forms: Vec<Forms> = words.iter().map(|it| Forms::of(it, &mut analysis)).collect();
            let all = Synonyms::known().meant(&forms).into_iter().flatten();
            all.map(|meant| meant.words.join(" ")).collect()
        };
        assert!(meant("invånare").contains(&"folkmängd".to_owned()));
        assert!(meant("lediga jobb").contains(&"vakanser".to_owned()));
        assert!(!meant("lediga").contains(&"vakanser".to_owned()), "only together");
        assert!(meant("folkmängd").contains(&"befolkning".to_owned()));
        assert!(Synonyms::known().is_place("umeå") && Synonyms::known().is_place("umeås"));
    }
}
