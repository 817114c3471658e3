//! The words of a question with their forms, and the weights that these get from their rarity.
//!
//! Invariant: no form counts as rarer than the word itself, so a rare synonym does not outrank the typed
//! word.

use tantivy::query::Query;
use tantivy::{Score, Term};

use crate::bits::Bits;
use crate::bm25f::{Bm25f, Matches};
use crate::dismax::Reach;
use crate::shortlist::{Shortlist, higher};

/// How much a related form gains from being rarer than the commonest of them. They stand for the same
/// word, so `inhabitants` should hardly outrank `population`.
const OWN_RARITY: Score = 0.25;

/// A form is common if more than one in this many entries have it or its word. This affects only the speed.
const COMMON_ONE_IN: u32 = 8;

/// The score of an entry that matches without any weight, as by its place alone.
pub(crate) const SCORE_MIN: Score = 1e-3;

/// The terms by which a word is indexed.
pub(crate) type Terms = Vec<(Term, Reach)>;

/// One way in which a word can match.
#[derive(Debug)]
pub(crate) enum Form {
    /// Text that has all these words, with a weight of at most 1.
    Text(Vec<Terms>, Score),
    /// The hits of a query, whose scores are the strengths of their matches.
    Fixed(Box<dyn Query>),
}

impl Form {
    pub(crate) fn word(terms: Terms, weight: Score) -> Self {
        Self::Text(vec![terms], weight)
    }
}

/// The ways in which one word of a question can match.
pub(crate) struct WordForms {
    /// The word as it is typed. The first form is the whole word, in any inflection.
    pub(crate) typed: Vec<Form>,
    /// Its synonyms and parts, and the values, places and identifiers that it names.
    pub(crate) related: Vec<Form>,
}

/// The clauses that a ranking is made from.
pub(crate) struct Clauses {
    /// The words of the topic.
    pub(crate) words: Vec<WordForms>,
    /// The entries from or about the question's place, and those about a wider area. It is empty if the
    /// question has no place.
    pub(crate) place: Vec<Form>,
    /// The entries that have all words as they were typed.
    pub(crate) as_typed: Box<dyn Query>,
    /// Whether the words are one name, such as `GTFS-RT`, of which a part is no match.
    pub(crate) is_one_name: bool,
}

/// A form that has been looked up, but not scored.
struct FoundForm<'a> {
    strengths: Strengths<'a>,
    /// The number of entries that have it.
    count: u32,
    rarity: Score,
    is_common: bool,
}

enum Strengths<'a> {
    OfText(&'a [Terms], Score),
    Known(Matches),
}

impl<'a> FoundForm<'a> {
    /// Looks up a form, and returns its entries too.
    fn new(form: &'a Form, index: &Bm25f<'_>) -> tantivy::Result<(Self, Bits)> {
        let (strengths, entries) = match form {
            Form::Text(words, weight) => {
                (Strengths::OfText(words, *weight), index.entries_with_all_words(words)?)
            }
            Form::Fixed(query) => {
                let matches = index.run_query(&**query)?;
                let entries = index.entries_of(&matches);
                (Strengths::Known(matches), entries)
            }
        };
        Ok((Self { strengths, count: entries.count(), rarity: 0.0, is_common: false }, entries))
    }

    /// Returns a score that no entry exceeds.
    fn score_max(&self) -> Score {
        self.weigh(match &self.strengths {
            Strengths::OfText(_, weight) => *weight,
            Strengths::Known(matches) => {
                matches.iter().map(|(_, strength)| *strength).fold(0.0, Score::max)
            }
        })
    }

    fn weigh(&self, strength: Score) -> Score {
        higher(self.rarity * strength, SCORE_MIN)
    }

    /// Raises the scores of the listed entries that have this form.
    fn score(
        &self,
        shortlist: &Shortlist,
        index: &Bm25f<'_>,
        scores: &mut [Score],
    ) -> tantivy::Result<()> {
        match &self.strengths {
            Strengths::OfText(words, weight) => {
                let strengths = index.weakest_word_strengths(words, shortlist)?;
                for (score, strength) in scores.iter_mut().zip(strengths) {
                    let form_score =
                        if strength > 0.0 { self.weigh(strength * weight) } else { 0.0 };
                    *score = higher(*score, form_score);
                }
            }
            Strengths::Known(matches) => {
                for (entry, strength) in matches {
                    shortlist.raise(scores, *entry, || self.weigh(*strength));
                }
            }
        }
        Ok(())
    }
}

/// A word or a place whose forms have been looked up, but not scored.
pub(crate) struct FoundWord<'a> {
    forms: Vec<FoundForm<'a>>,
    /// The entries with the first form that any entry has. For a place, those with the place itself.
    pub(crate) with_first_form: Bits,
    pub(crate) with_rare_form: Bits,
    pub(crate) with_any_form: Bits,
}

impl<'a> FoundWord<'a> {
    pub(crate) fn new(word: &'a WordForms, index: &Bm25f<'_>) -> tantivy::Result<Self> {
        let mut found = Self::look_up_forms(word.typed.iter().chain(&word.related), index)?;
        let related = found.forms.get_mut(word.typed.len()..).unwrap_or_default();
        let commonest = related.iter().map(|form| form.rarity).fold(Score::MAX, Score::min);
        for form in related {
            form.rarity = commonest + (form.rarity - commonest) * OWN_RARITY;
        }
        Ok(found)
    }

    /// Looks up a place and its wider areas, which all count as rare as the place.
    pub(crate) fn place(forms: &'a [Form], index: &Bm25f<'_>) -> tantivy::Result<Self> {
        let mut found = Self::look_up_forms(forms, index)?;
        // The first form is the place itself. Its wider areas count as equally rare.
        let entries_in_place = found.forms.first().map_or(0, |place| place.count);
        for form in &mut found.forms {
            form.rarity = index.inverse_document_frequency(entries_in_place);
        }
        if entries_in_place == 0 {
            found.with_first_form.clear();
        }
        Ok(found)
    }

    fn look_up_forms(
        forms: impl IntoIterator<Item = &'a Form>,
        index: &Bm25f<'_>,
    ) -> tantivy::Result<Self> {
        let empty_set = || Bits::with_capacity(index.entries());
        let mut word = Self {
            forms: Vec::new(),
            with_first_form: empty_set(),
            with_rare_form: empty_set(),
            with_any_form: empty_set(),
        };

        for form in forms {
            let (mut form, entries) = FoundForm::new(form, index)?;
            // The first form is the word itself, and no other form may count as rarer.
            let first_form_count = word.forms.first().map_or(0, |first| first.count);
            let count = form.count.max(first_form_count);
            form.rarity = index.inverse_document_frequency(count);
            form.is_common = count > index.entries() / COMMON_ONE_IN;

            if !form.is_common {
                word.with_rare_form.union_with(&entries);
            }
            word.with_any_form.union_with(&entries);
            let no_earlier_form_matches = word.is_unmatched();
            if no_earlier_form_matches {
                word.with_first_form = entries;
            }
            word.forms.push(form);
        }
        Ok(word)
    }

    /// Returns the forms that any entry has.
    fn matched(&self) -> impl Iterator<Item = &FoundForm<'a>> {
        self.forms.iter().filter(|form| form.count > 0)
    }

    pub(crate) fn is_unmatched(&self) -> bool {
        self.matched().next().is_none()
    }

    /// Returns the score of each listed entry, which is that of its best form.
    pub(crate) fn scores(
        &self,
        shortlist: &Shortlist,
        index: &Bm25f<'_>,
    ) -> tantivy::Result<Vec<Score>> {
        let mut scores = shortlist.zero_scores();
        for form in self.matched() {
            form.score(shortlist, index, &mut scores)?;
        }
        Ok(scores)
    }

    /// Returns a score that no entry exceeds by a common form.
    pub(crate) fn common_score_max(&self) -> Score {
        let common = self.matched().filter(|form| form.is_common);
        common.map(FoundForm::score_max).fold(0.0, Score::max)
    }
}
