//! Scores entries with BM25F: a word's occurrences are weighted by field, and then saturate as in BM25.
//!
//! See Robertson and Zaragoza, "The Probabilistic Relevance Framework: BM25 and Beyond" (2009). tantivy
//! only has BM25 for each field by itself, which takes a word for rare in a title although it is in every
//! description.
//!
//! Invariant: deleted entries count nowhere, so a merge of segments changes no score.

use tantivy::fieldnorm::FieldNormReader;
use tantivy::postings::TermInfo;
use tantivy::query::{EnableScoring, Query};
use tantivy::schema::{Field, IndexRecordOption};
use tantivy::{DocId, Score, Searcher, SegmentReader, Term};

use crate::dismax::{Reach, for_each_term};
use crate::schema::Fields;
use crate::segment_cache::SegmentCache;

/// How slowly repeats saturate. This is twice the usual value, because the weights raise the frequencies.
const K1: f32 = 2.4;

/// How much a long text dilutes a word. This is the usual value.
const B: f32 = 0.75;

/// The position of an entry among those of all segments.
pub(crate) type Entry = usize;

/// The entries that match, each with the strength of its match. That of a text is below 1.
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

fn field_lengths(segment: &SegmentReader, fields: &Fields) -> tantivy::Result<Vec<FieldLength>> {
    let mut lengths = vec![FieldLength::default(); segment.schema().num_fields()];
    for field in Section::ALL.into_iter().flat_map(|section| section.fields(fields)) {
        let Some(norms) = segment.fieldnorms_readers().get_field(field)? else { continue };
        let Some(length) = lengths.get_mut(field.field_id() as usize) else { continue };
        for words in segment.doc_ids_alive().map(|doc| norms.fieldnorm(doc)) {
            length.entries += u64::from(words > 0);
            length.words += u64::from(words);
        }
    }
    Ok(lengths)
}

/// The weighted frequency of a word in one entry, while it is being added up.
#[derive(Debug, Clone, Copy, Default)]
struct Frequency {
    total: f32,
    /// The last section with the word, and that section's share of the total.
    section: Option<Section>,
    in_section: f32,
}

/// Finds and scores matches in one snapshot of the index.
pub(crate) struct Bm25f<'a> {
    searcher: &'a Searcher,
    fields: &'a Fields,
    lengths: Vec<std::sync::Arc<Vec<FieldLength>>>,
    /// All are zero between two words.
    frequencies: Vec<Frequency>,
}

impl<'a> Bm25f<'a> {
    pub(crate) fn new(
        searcher: &'a Searcher,
        fields: &'a Fields,
        cache: &FieldLengthCache,
    ) -> tantivy::Result<Self> {
        let lengths = cache.values(searcher, |_, segment| field_lengths(segment, fields))?;
        let entries =
            searcher.segment_readers().iter().map(|segment| segment.max_doc() as usize).sum();
        Ok(Self { searcher, fields, lengths, frequencies: vec![Frequency::default(); entries] })
    }

    /// Returns the number of positions, including those of deleted entries.
    pub(crate) const fn entries(&self) -> usize {
        self.frequencies.len()
    }

    /// Returns the inverse document frequency of a word that is in this many entries.
    #[expect(clippy::cast_precision_loss, reason = "a score needs few digits")]
    pub(crate) fn rarity(&self, entries: usize) -> Score {
        let without = self.searcher.num_docs() as f32 - entries as f32;
        ((without + 0.5) / (entries as f32 + 0.5)).ln_1p()
    }

    /// Returns the entries with any of the terms by which one word is indexed.
    pub(crate) fn of_terms(&mut self, terms: &[(Term, Reach)]) -> tantivy::Result<Matches> {
        let mut found = Vec::new();
        for section in Section::ALL {
            let fields = section.fields(self.fields);
            for (term, reach) in terms.iter().filter(|(term, _)| fields.contains(&term.field())) {
                self.add(term, *reach, section, &mut found)?;
            }
        }

        let saturate = |entry: Entry| {
            let total =
                self.frequencies.get_mut(entry).map(core::mem::take).unwrap_or_default().total;
            (entry, total / (total + K1))
        };
        Ok(found.into_iter().map(saturate).collect())
    }

    /// Adds a term's frequencies, and appends the entries that had none to `found`.
    fn add(
        &mut self,
        term: &Term,
        reach: Reach,
        section: Section,
        found: &mut Vec<Entry>,
    ) -> tantivy::Result<()> {
        let average = self.average_length(term.field());
        let weight = section.weight();
        for (first, segment) in segments(self.searcher) {
            let index = segment.inverted_index(term.field())?;
            let norms = segment.fieldnorms_readers().get_field(term.field())?;
            let dilution = |norms: &FieldNormReader, doc| {
                1.0 - B + B * as_float(norms.fieldnorm(doc)) / average
            };
            for_each_term(&index, term, reach, |info: &TermInfo| {
                let mut postings =
                    index.read_block_postings_from_terminfo(info, IndexRecordOption::WithFreqs)?;
                while !postings.docs().is_empty() {
                    // A field without frequencies has each term once.
                    let counts = postings.freqs().iter().copied().chain(core::iter::repeat(1));
                    for (doc, count) in postings.docs().iter().copied().zip(counts) {
                        let entry = first + doc as usize;
                        let Some(frequency) = self.frequencies.get_mut(entry) else { continue };
                        if segment.is_deleted(doc) {
                            continue;
                        }
                        if frequency.section.is_none() {
                            found.push(entry);
                        }
                        let dilution = norms.as_ref().map_or(1.0, |norms| dilution(norms, doc));
                        frequency.raise(section, weight * as_float(count) / dilution);
                    }
                    postings.advance();
                }
                Ok(())
            })?;
        }
        Ok(())
    }

    #[expect(clippy::cast_precision_loss, reason = "a score needs few digits")]
    fn average_length(&self, field: Field) -> f32 {
        let lengths = || self.lengths.iter().filter_map(|all| all.get(field.field_id() as usize));
        let words: u64 = lengths().map(|length| length.words).sum();
        let entries: u64 = lengths().map(|length| length.entries).sum();
        words.max(1) as f32 / entries.max(1) as f32
    }

    /// Returns the hits of a query, with its scores as their strengths.
    pub(crate) fn of_query(&self, query: &dyn Query) -> tantivy::Result<Matches> {
        let weight = query.weight(EnableScoring::enabled_from_searcher(self.searcher))?;
        let mut matches = Vec::new();
        for (first, segment) in segments(self.searcher) {
            weight.for_each(segment, &mut |doc: DocId, score| {
                if !segment.is_deleted(doc) {
                    matches.push((first + doc as usize, score));
                }
            })?;
        }
        Ok(matches)
    }
}

impl Frequency {
    fn raise(&mut self, section: Section, frequency: f32) {
        if self.section != Some(section) {
            self.section = Some(section);
            self.in_section = 0.0;
        }
        if frequency > self.in_section {
            self.total += frequency - self.in_section;
            self.in_section = frequency;
        }
    }
}

/// Returns each segment after the position of its first entry.
pub(crate) fn segments(searcher: &Searcher) -> impl Iterator<Item = (Entry, &SegmentReader)> {
    searcher.segment_readers().iter().scan(0, |next, segment| {
        let first = *next;
        *next += segment.max_doc() as usize;
        Some((first, segment))
    })
}

#[expect(clippy::cast_precision_loss, reason = "a score needs few digits")]
const fn as_float(count: u32) -> f32 {
    count as f32
}
