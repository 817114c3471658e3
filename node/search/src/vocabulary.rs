//! The words of a question, and lookups of whether the catalogue's titles have them.

use tantivy::collector::Count;
use tantivy::query::{BooleanQuery, Query};
use tantivy::schema::Field;
use tantivy::{Searcher, Term};

use crate::analysis::{self, Analysis};
use crate::dismax::{Alternative, BlockDisMax, Reach};
use crate::query_parser::ENDING_CHARS_MIN;
use crate::schema::Fields;
use crate::synonyms::Synonym;
use crate::word_forms::terms_in_fields;

/// A word of a question.
#[derive(Debug)]
pub(crate) struct Word {
    /// The word in lower case.
    pub(crate) text: String,
    /// Its synonyms and translations.
    pub(crate) synonyms: Vec<&'static Synonym>,
    /// Whether it is searched for. Question words and stop words are not.
    pub(crate) is_wanted: bool,
    /// Whether it was typed with a capital letter.
    pub(crate) is_capitalised: bool,
    /// Whether it is part of the name of a municipality or county.
    pub(crate) is_place: bool,
}

/// How well the catalogue knows some words.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Familiarity {
    /// They have synonyms, or one title has them as they are typed.
    Ordinary,
    /// One entry has them in its title or keywords, in other forms.
    Inflected,
    /// No entry has them in its title or keywords.
    Unknown,
}

/// Word lookups in one snapshot of the index.
pub(crate) struct Vocabulary<'a> {
    pub(crate) searcher: &'a Searcher,
    pub(crate) fields: &'a Fields,
    pub(crate) analysis: Analysis,
}

impl Vocabulary<'_> {
    pub(crate) fn has_term(&self, field: Field, text: &str) -> tantivy::Result<bool> {
        Ok(self.searcher.doc_freq(&Term::from_field_text(field, text))? > 0)
    }

    /// Returns whether a title has a word, in any form.
    pub(crate) fn is_in_titles(&mut self, word: &str) -> tantivy::Result<bool> {
        let title = self.fields.title;
        for (field, stem) in [
            (title.swedish, self.analysis.swedish_stem(word)),
            (title.english, self.analysis.english_stem(word)),
        ] {
            if let Some(stem) = stem
                && self.has_term(field, &stem)?
            {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Estimates how many entries have a word, in any inflection.
    pub(crate) fn document_frequency(&mut self, word: &str) -> tantivy::Result<u64> {
        let Fields { title, keyword, body, name_words, .. } = *self.fields;
        let swedish = self.analysis.swedish_stem(word);
        let english = self.analysis.english_stem(word);
        let swedish_fields = [title.swedish, keyword.swedish, body.swedish];
        let english_fields = [title.english, keyword.english, body.english];
        let forms = [
            terms_in_fields(&swedish_fields, swedish.as_deref(), Reach::Exact),
            terms_in_fields(&english_fields, english.as_deref(), Reach::Exact),
            terms_in_fields(&[name_words], Some(word), Reach::Exact),
        ];

        // An entry may have several of the terms, so the commonest one gives the estimate.
        let mut highest = 0;
        for (term, _) in forms.iter().flatten() {
            highest = self.searcher.doc_freq(term)?.max(highest);
        }
        Ok(highest)
    }

    /// Returns whether a term of a field begins with `prefix`.
    pub(crate) fn has_prefix(&self, field: Field, prefix: &str) -> tantivy::Result<bool> {
        for segment in self.searcher.segment_readers() {
            let index = segment.inverted_index(field)?;
            let mut terms = index.terms().range().ge(prefix.as_bytes()).into_stream()?;
            if terms.advance() && terms.key().starts_with(prefix.as_bytes()) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    pub(crate) fn familiarity(&mut self, words: &[&Word]) -> tantivy::Result<Familiarity> {
        let mut as_typed: Vec<Box<dyn Query>> = Vec::new();
        let mut in_any_form: Vec<Box<dyn Query>> = Vec::new();
        for word in words {
            let title_prefix = Alternative::prefix(self.fields.title_words, &word.text, 1.0);
            as_typed.push(Box::new(BlockDisMax::of([title_prefix])));
            in_any_form.push(Box::new(BlockDisMax::of(self.in_title_or_keywords(&word.text))));
        }

        let count_entries =
            |queries| self.searcher.search(&BooleanQuery::intersection(queries), &Count);
        let all_have_synonyms = words.iter().all(|word| !word.synonyms.is_empty());
        Ok(if all_have_synonyms || count_entries(as_typed)? > 0 {
            Familiarity::Ordinary
        } else if count_entries(in_any_form)? > 0 {
            Familiarity::Inflected
        } else {
            Familiarity::Unknown
        })
    }

    /// Returns the alternatives that match any form of a word in titles and keywords.
    fn in_title_or_keywords(&mut self, word: &str) -> Vec<Alternative> {
        let Fields { title, keyword, title_words, endings, .. } = *self.fields;
        let mut alternatives = vec![Alternative::prefix(title_words, word, 1.0)];

        if let Some(stem) = self.analysis.swedish_stem(word) {
            let fields = [title.swedish, keyword.swedish];
            alternatives.extend(fields.map(|field| Alternative::term(field, &stem, 1.0)));
            // `endings` has reversed stems, so a prefix there finds the compounds that end in the
            // word.
            if stem.chars().count() >= ENDING_CHARS_MIN {
                alternatives.push(Alternative::prefix(endings, &analysis::reversed(&stem), 1.0));
            }
        }
        if let Some(stem) = self.analysis.english_stem(word) {
            let fields = [title.english, keyword.english];
            alternatives.extend(fields.map(|field| Alternative::term(field, &stem, 1.0)));
        }
        alternatives
    }
}
