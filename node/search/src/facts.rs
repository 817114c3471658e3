//! The facts about each dataset and note that reports count, read from the index's columns.

use dela_catalogue::vocabulary;
use dela_protocol::api::DatasetKind;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::note::NoteKind;
use dela_protocol::time::Timestamp;
use tantivy::columnar::StrColumn;
use tantivy::{DocId, SegmentReader};

use crate::collecting::{first_ordinal, text_at};
use crate::segment_cache::SegmentCache;
use crate::term::note_named;
use crate::{Search, SearchError, Term, schema};

/// The most entries in an index whose facts are kept in memory. Each takes about 100 bytes.
const CACHED_MAX: u64 = 200_000;

pub(crate) type CachedFacts = SegmentCache<Vec<Facts>>;

/// What is indexed beside a [`Document`](crate::Document), which is released and cannot grow.
#[derive(Debug)]
#[non_exhaustive]
pub struct Derived {
    /// The keys of the specifications that a dataset follows.
    pub specifications: Vec<String>,
    pub(crate) overdue_at: Option<Timestamp>,
    /// Whether its agency only lists it. It then counts for no agency.
    pub is_listed: bool,
    /// Whether another entry is shown in its place. Only its specifications then find it.
    pub is_duplicate: bool,
}

impl Derived {
    /// Creates it for a dataset that becomes overdue at this time, if ever.
    pub const fn new(specifications: Vec<String>, overdue_at: Option<Timestamp>) -> Self {
        Self { specifications, overdue_at, is_listed: false, is_duplicate: false }
    }
}

/// The facts about a dataset or a note.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct Facts {
    /// Its id.
    pub id: EntityId,
    /// The agency that signed it.
    pub agency: AgencyId,
    /// When it, or its newest edition, was signed.
    pub signed_at: Timestamp,
    /// The kind of a note, or `None` for a dataset.
    pub note: Option<NoteKind>,
    /// Its quality marks.
    pub marks: u64,
    /// The marks that any of its distributions has.
    pub distribution_marks: u64,
    /// Whether it states a licence.
    pub has_licence: bool,
    /// A bit for each of its high-value categories, numbered from 1.
    pub categories: u8,
    /// When it becomes overdue.
    pub overdue_at: Option<Timestamp>,
}

impl Search {
    /// Passes the facts about every dataset and note to `visit`, in no particular order.
    pub fn visit_facts(&self, visit: &mut dyn FnMut(Facts)) -> Result<(), SearchError> {
        self.visit_facts_caching(CACHED_MAX, visit)
    }

    /// Visits all facts. They are cached by segment, unless the index has over `cached_max`
    /// entries.
    fn visit_facts_caching(
        &self,
        cached_max: u64,
        visit: &mut dyn FnMut(Facts),
    ) -> Result<(), SearchError> {
        let searcher = self.inner.reader.searcher();
        if searcher.num_docs() > cached_max {
            for segment in searcher.segment_readers() {
                self.inner.check_damage(visit_segment(segment, visit))?;
            }
            return Ok(());
        }

        let segments = self.inner.facts.values(&searcher, |_, segment| {
            let mut facts = Vec::new();
            visit_segment(segment, &mut |entry| facts.push(entry))?;
            facts.shrink_to_fit();
            Ok(facts)
        });
        for segment in self.inner.check_damage(segments)? {
            segment.iter().copied().for_each(&mut *visit);
        }
        Ok(())
    }
}

/// A column of terms, each of which is parsed once.
struct ParsedColumn<T>(Option<StrColumn>, Vec<Option<T>>);

impl<T: Copy> ParsedColumn<T> {
    fn new(
        segment: &SegmentReader,
        term: Term,
        parse: fn(&str) -> Option<T>,
    ) -> tantivy::Result<Self> {
        let column = segment.fast_fields().str(term.name())?;
        let mut values = Vec::new();
        for ordinal in 0..column.as_ref().map_or(0, |column| column.num_terms() as u64) {
            values.push(text_at(column.as_ref(), ordinal)?.as_deref().and_then(parse));
        }
        Ok(Self(column, values))
    }

    fn values_of(&self, doc: DocId) -> impl Iterator<Item = T> {
        let ordinals = self.0.iter().flat_map(move |it| it.term_ords(doc));
        ordinals.filter_map(|it| *self.1.get(usize::try_from(it).ok()?)?)
    }
}

fn visit_segment(segment: &SegmentReader, visit: &mut dyn FnMut(Facts)) -> tantivy::Result<()> {
    let agencies = ParsedColumn::new(segment, Term::Agency, |text| text.parse().ok())?;
    let kinds = ParsedColumn::new(segment, Term::Kind, schema::kind_named)?;
    let notes = ParsedColumn::new(segment, Term::Note, note_named)?;
    let categories = ParsedColumn::new(segment, Term::HighValue, |text| {
        vocabulary::high_value_category(text)?.annex_section()
    })?;

    let columns = segment.fast_fields();
    let id_high = columns.u64("id_high")?;
    let id_low = columns.u64("id_low")?;
    let marks = columns.u64("marks")?;
    let distribution_marks = columns.u64("form_marks")?;
    let signed = columns.u64("signed")?;
    let overdue = columns.u64("overdue")?;
    let licences = columns.str(Term::Licence.name())?;

    for doc in segment.doc_ids_alive() {
        let note = notes.values_of(doc).next();
        let is_dataset = || kinds.values_of(doc).next() == Some(DatasetKind::Dataset);
        if note.is_none() && !is_dataset() {
            continue;
        }
        let Some(agency) = agencies.values_of(doc).next() else { continue };
        let (Some(high), Some(low)) = (id_high.first(doc), id_low.first(doc)) else { continue };

        visit(Facts {
            id: schema::join_id((high, low)),
            agency,
            note,
            signed_at: Timestamp::from_millis(signed.first(doc).unwrap_or_default()),
            marks: marks.first(doc).unwrap_or_default(),
            distribution_marks: distribution_marks
                .values_for_doc(doc)
                .fold(0, |bits, marks| bits | marks),
            has_licence: first_ordinal(licences.as_ref(), doc).is_some(),
            categories: categories.values_of(doc).fold(0, |bits, section| bits | 1 << section),
            overdue_at: overdue.first(doc).map(Timestamp::from_millis),
        });
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use dela_catalogue::quality::Marks;
    use dela_protocol::dcat::Resource;

    use super::*;
    use crate::Document;

    fn document(id: u8, signed_at_ms: u64) -> Document {
        Document {
            id: EntityId::from_bytes([id; 16]),
            agency: AgencyId::from_bytes([1; 32]),
            kind: DatasetKind::Dataset,
            resource: Resource::default(),
            agency_name: String::new(),
            modified: String::new(),
            marks: Marks::default(),
            signed_at: Timestamp::from_millis(signed_at_ms),
            tables: Vec::new(),
            note: None,
        }
    }

    /// Returns the sorted signing times of all entries, in milliseconds.
    fn signing_times(search: &Search, cache_size: u64) -> Vec<u64> {
        let mut times = Vec::new();
        let mut visit = |entry: Facts| times.push(entry.signed_at.as_millis());
        search.visit_facts_caching(cache_size, &mut visit).unwrap();
        times.sort_unstable();
        times
    }

    #[test]
    fn an_index_that_is_too_large_for_the_cache_gives_the_same_facts() {
        let dir = tempfile::tempdir().unwrap();
        let search = Search::open(dir.path()).unwrap();
        let mut writer = search.writer().unwrap();
        // The last document replaces the first.
        for (id, signed_at) in [(1, 1), (2, 2), (1, 3)] {
            writer.put(&document(id, signed_at)).unwrap();
            writer.commit(signed_at).unwrap();
        }

        for cache_size in [1, CACHED_MAX] {
            assert_eq!(signing_times(&search, cache_size), [2, 3], "{cache_size}");
        }
    }
}
