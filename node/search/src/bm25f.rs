//! Scores entries with BM25F: a word's occurrences are weighted by field, and then saturate as in BM25.
//!
//! See Robertson and Zaragoza, "The Probabilistic Relevance Framework: BM25 and Beyond" (2009). tantivy
//! only has BM25 for each field by itself, which takes a word for rare in a title although it is in every
//! description.
//!
//! Invariant: deleted entries count nowhere, so a merge of segments changes no score.

use tantivy::query::{EnableScoring, Query};
use tantivy::schema::{Field, IndexRecordOption};
use tantivy::{DocId, Score, Searcher, SegmentReader, Term};

use crate::bits::Bits;
use crate::clauses::Terms;
use crate::dismax::{Reach, for_each_block};
use crate::schema::Fields;
use crate::segment_cache::SegmentCache;
use crate::shortlist::{Entry, Shortlist, add_weighted};

/// How slowly repeats saturate. This is twice the usual value, because the weights raise the frequencies.
const K1: f32 = 2.4;

/// How much a long text dilutes a word. This is the usual value.
const B: f32 = 0.75;

/// The hits of a query, each with the strength of its match.
pub(crate) type Matches = Vec<(Entry, Score)>;

/// The parts of an entry's text. Each is indexed in several fields, of which only the best counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Section {
    Title,
    Keywords,
    Publisher,
    Body,
}

impl Section {
    const ALL: [Self; 4] = [Self::Title, Self::Keywords, Self::Publisher, Self::Body];

    fn weight(self) -> f32 {
        match self {
            Self::Title => 3.0,
            Self::Keywords => 1.5,
            Self::Publisher | Self::Body => 1.0,
        }
    }

    fn fields(self, all: &Fields) -> Vec<Field> {
        match self {
            Self::Title => vec![all.title.swedish, all.title.english, all.title_words, all.endings],
            Self::Keywords => vec![all.keyword.swedish, all.keyword.english],
            Self::Publisher => vec![all.name_words],
            Self::Body => vec![all.body.swedish, all.body.english, all.body_words],
        }
    }
}

/// The lengths of one field in the entries that have it.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct FieldLength {
    entries: u64,
    words: u64,
}

/// The lengths in each segment, by the number of the field.
pub(crate) type FieldLengthCache = SegmentCache<Vec<FieldLength>>;

/// Counts each field's words in a segment, and the entries that have any, by field id.
fn field_lengths(segment: &SegmentReader, fields: &Fields) -> tantivy::Result<Vec<FieldLength>> {
    let mut lengths = vec![FieldLength::default(); segment.schema().num_fields()];
    for field in Section::ALL.into_iter().flat_map(|section| section.fields(fields)) {
        let Some(norms) = segment.fieldnorms_readers().get_field(field)? else { continue };
        let Some(length) = lengths.get_mut(field.field_id() as usize) else { continue };
        for word_count in segment.doc_ids_alive().map(|doc| norms.fieldnorm(doc)) {
            length.entries += u64::from(word_count > 0);
            length.words += u64::from(word_count);
        }
    }
    Ok(lengths)
}

/// Finds and scores matches in one snapshot of the index.
pub(crate) struct Bm25f<'a> {
    pub(crate) searcher: &'a Searcher,
    fields: &'a Fields,
    lengths: Vec<std::sync::Arc<Vec<FieldLength>>>,
}

impl<'a> Bm25f<'a> {
    pub(crate) fn new(
        searcher: &'a Searcher,
        fields: &'a Fields,
        cache: &FieldLengthCache,
    ) -> tantivy::Result<Self> {
        let lengths = cache.values(searcher, |_, segment| field_lengths(segment, fields))?;
        Ok(Self { searcher, fields, lengths })
    }

    /// Returns the number of positions, including those of deleted entries.
    pub(crate) fn entries(&self) -> Entry {
        self.searcher.segment_readers().iter().map(SegmentReader::max_doc).sum()
    }

    /// Returns the inverse document frequency of a word that is in this many entries.
    #[expect(clippy::cast_precision_loss, reason = "a score needs few digits")]
    pub(crate) fn inverse_document_frequency(&self, entries: u32) -> Score {
        let without = self.searcher.num_docs() as f32 - entries as f32;
        ((without + 0.5) / (entries as f32 + 0.5)).ln_1p()
    }

    /// Returns the entries that have all these words. This is much faster than scoring them.
    pub(crate) fn entries_with_all_words(&self, words: &[Terms]) -> tantivy::Result<Bits> {
        let mut with_all_words: Option<Bits> = None;
        for terms in words {
            let mut with_word = self.entries_with_any_term(terms)?;
            if let Some(with_all_words) = &with_all_words {
                with_word.intersect_with(with_all_words);
            }
            with_all_words = Some(with_word);
        }
        Ok(with_all_words.unwrap_or_default())
    }

    fn entries_with_any_term(&self, terms: &Terms) -> tantivy::Result<Bits> {
        let mut entries = Bits::with_capacity(self.entries());
        for (first_entry, segment) in segments(self.searcher) {
            let alive = segment.alive_bitset();
            let is_alive = move |doc: &&DocId| alive.is_none_or(|alive| alive.is_alive(**doc));
            for (term, reach) in terms {
                for_each_block(segment, term, *reach, IndexRecordOption::Basic, |docs, _| {
                    entries.extend(docs.iter().filter(is_alive).map(move |doc| first_entry + doc));
                })?;
            }
        }
        Ok(entries)
    }

    /// Returns the entries of some matches.
    pub(crate) fn entries_of(&self, matches: &Matches) -> Bits {
        let mut entries = Bits::with_capacity(self.entries());
        entries.extend(matches.iter().map(|(entry, _)| *entry));
        entries
    }

    /// Returns the strength of each listed entry's weakest word. It is below 1, and zero if one is missing.
    pub(crate) fn weakest_word_strengths(
        &self,
        words: &[Terms],
        shortlist: &Shortlist,
    ) -> tantivy::Result<Vec<Score>> {
        let Some((first_word, other_words)) = words.split_first() else { return Ok(Vec::new()) };

        let mut lowest_frequencies = self.weighted_frequencies(first_word, shortlist)?;
        for word in other_words {
            let frequencies = self.weighted_frequencies(word, shortlist)?;
            for (lowest, frequency) in lowest_frequencies.iter_mut().zip(frequencies) {
                *lowest = frequency.min(*lowest);
            }
        }

        let saturate = |frequency: f32| frequency / (frequency + K1);
        Ok(lowest_frequencies.into_iter().map(saturate).collect())
    }

    /// Returns the weighted frequency of one word in each listed entry.
    fn weighted_frequencies(
        &self,
        terms: &Terms,
        shortlist: &Shortlist,
    ) -> tantivy::Result<Vec<f32>> {
        let mut totals = shortlist.zero_scores();
        let mut in_section = shortlist.zero_scores();
        // Within a section only the best term counts, and the sections add up by weight.
        for section in Section::ALL {
            let fields = section.fields(self.fields);
            let mut is_found = false;
            for (term, reach) in terms.iter().filter(|(term, _)| fields.contains(&term.field())) {
                is_found |= self.raise_to_term(term, *reach, shortlist, &mut in_section)?;
            }
            if is_found {
                add_weighted(&mut totals, &in_section, section.weight());
                in_section.fill(0.0);
            }
        }
        Ok(totals)
    }

    /// Raises the frequencies of the listed entries to those of a term, relative to the field's length.
    /// Returns whether the index has the term.
    fn raise_to_term(
        &self,
        term: &Term,
        reach: Reach,
        shortlist: &Shortlist,
        frequencies: &mut [f32],
    ) -> tantivy::Result<bool> {
        let mut is_indexed = false;
        let dilution_per_word = B / self.average_length(term.field());
        for (first_entry, segment) in segments(self.searcher) {
            let norms = segment.fieldnorms_readers().get_field(term.field())?;
            // This is BM25's length normalisation: a word counts less in a long field.
            let dilution = |doc: DocId| match &norms {
                Some(norms) => 1.0 - B + as_float(norms.fieldnorm(doc)) * dilution_per_word,
                None => 1.0,
            };

            for_each_block(segment, term, reach, IndexRecordOption::WithFreqs, |docs, counts| {
                is_indexed = true;
                // A local slice stays in registers during the loop.
                let frequencies = &mut *frequencies;
                for (position, doc) in docs.iter().enumerate() {
                    // A field without frequencies has each term once.
                    let count = || counts.get(position).copied().unwrap_or(1);
                    shortlist.raise(frequencies, first_entry + doc, || {
                        as_float(count()) / dilution(*doc)
                    });
                }
            })?;
        }
        Ok(is_indexed)
    }

    #[expect(clippy::cast_precision_loss, reason = "a score needs few digits")]
    fn average_length(&self, field: Field) -> f32 {
        let lengths = || self.lengths.iter().filter_map(|all| all.get(field.field_id() as usize));
        let words: u64 = lengths().map(|length| length.words).sum();
        let entries: u64 = lengths().map(|length| length.entries).sum();
        words.max(1) as f32 / entries.max(1) as f32
    }

    /// Returns the hits of a query, with its scores as their strengths.
    pub(crate) fn run_query(&self, query: &dyn Query) -> tantivy::Result<Matches> {
        let weight = query.weight(EnableScoring::enabled_from_searcher(self.searcher))?;
        let mut matches = Vec::new();
        for (first_entry, segment) in segments(self.searcher) {
            weight.for_each(segment, &mut |doc: DocId, score| {
                if !segment.is_deleted(doc) {
                    matches.push((first_entry + doc, score));
                }
            })?;
        }
        Ok(matches)
    }
}

/// Returns each segment after the position of its first entry.
pub(crate) fn segments(searcher: &Searcher) -> impl Iterator<Item = (Entry, &SegmentReader)> {
    searcher.segment_readers().iter().scan(0, |next, segment| {
        let first = *next;
        *next += segment.max_doc();
        Some((first, segment))
    })
}

#[expect(clippy::cast_precision_loss, reason = "a score needs few digits")]
const fn as_float(count: u32) -> f32 {
    count as f32
}
