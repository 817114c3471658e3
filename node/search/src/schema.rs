//! The search index schema, and the mapping from a dataset to its fields.
//!
//! Text is indexed by weight (title, keywords, other text) and by language: as Swedish stems, as
//! English stems, and unstemmed for prefix matches. Text without a language tag is indexed in both
//! languages. The index stores only the values needed to sort, count and identify hits.

use std::collections::{BTreeMap, BTreeSet};

use dela_catalogue::prose;
use dela_catalogue::vocabulary::{self, ckan, names};
use dela_protocol::api::DatasetKind;
use dela_protocol::dcat::{Resource, Text};
use dela_protocol::id::EntityId;
use tantivy::TantivyDocument;
use tantivy::schema::{
    BytesOptions, FAST, Field, IndexRecordOption, Schema, TextFieldIndexing, TextOptions,
};

use crate::places::PlaceKeys;
use crate::refinement::RefinementFields;
use crate::term::{DUPLICATE, LISTED_BY, TABLE, YES};
use crate::token_cache::{Forms, TokenCache};
use crate::{Document, FILTER_BYTES_MAX, Term, analysis};

/// The schema version. Increase it whenever indexing changes, so that existing indexes are rebuilt.
pub(crate) const VERSION: u32 = 15;

/// How many URL words are indexed per entry, enough for a hundred files.
const ADDRESS_WORDS_MAX: usize = 1_000;

/// The Swedish and English stem fields of one weight.
#[derive(Debug, Clone, Copy)]
pub(crate) struct WeightedFields {
    pub(crate) swedish: Field,
    pub(crate) english: Field,
}

impl WeightedFields {
    /// Returns the Swedish and the English field for a text. Each is `None` if the text is tagged
    /// with the other language.
    fn of(self, text: &Text) -> [Option<Field>; 2] {
        let language = text.language.as_deref().and_then(|tag| tag.split('-').next());
        let is_not = |other| !language.is_some_and(|language| language.eq_ignore_ascii_case(other));
        [is_not("en").then_some(self.swedish), is_not("sv").then_some(self.english)]
    }
}

/// All fields.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Fields {
    pub(crate) id: Field,
    pub(crate) id_high: Field,
    pub(crate) id_low: Field,
    /// The entry's IRI and identifiers, hashed with [`exact_key`].
    pub(crate) exact: Field,
    pub(crate) title: WeightedFields,
    pub(crate) keyword: WeightedFields,
    pub(crate) body: WeightedFields,
    pub(crate) title_words: Field,
    pub(crate) name_words: Field,
    pub(crate) body_words: Field,
    /// The reversed stems of long words in titles and keywords. The head of a Swedish compound
    /// comes last.
    pub(crate) endings: Field,
    /// The keys of the municipalities and counties that it is from or about.
    pub(crate) place: Field,
    /// The specifications that it follows, as [`specification_key`].
    pub(crate) specification: Field,
    pub(crate) modified: Field,
    pub(crate) title_key: Field,
    pub(crate) marks: Field,
    pub(crate) form_marks: Field,
    pub(crate) points: Field,
    /// When the record was signed, in milliseconds.
    pub(crate) signed: Field,
    /// When a dataset becomes overdue, in milliseconds.
    pub(crate) overdue: Field,
    pub(crate) refinement: RefinementFields,
    /// The field of each term, in the order of [`Term::ALL`].
    terms: [Field; Term::ALL.len()],
    /// Licences and formats as published. Filters match them; facets do not count them.
    licence_spelling: Field,
    licence_id_spelling: Field,
    format_spelling: Field,
    /// The organisation numbers of publishers, and their names in other languages.
    publisher_spelling: Field,
}

impl Fields {
    /// Returns the field with the published spellings of a term's values, if it has one.
    pub(crate) const fn spelling(&self, term: Term) -> Option<Field> {
        match term {
            Term::Licence => Some(self.licence_spelling),
            Term::LicenceId => Some(self.licence_id_spelling),
            Term::Format => Some(self.format_spelling),
            Term::Publisher => Some(self.publisher_spelling),
            _ => None,
        }
    }

    /// Returns the fields in which a filter on a term looks for its values.
    pub(crate) fn filtered_by(&self, term: Term) -> impl Iterator<Item = Field> + use<> {
        core::iter::once(self.term(term)).chain(self.spelling(term))
    }

    /// Returns the field of a term.
    pub(crate) const fn term(&self, term: Term) -> Field {
        self.terms[term as usize]
    }
}

/// Returns the schema and its fields.
pub(crate) fn schema() -> (Schema, Fields) {
    let mut builder = Schema::builder();
    let indexed = |analyzer: &str, option| {
        let indexing =
            TextFieldIndexing::default().set_tokenizer(analyzer).set_index_option(option);
        TextOptions::default().set_indexing_options(indexing)
    };
    let stemmed = |analyzer: &str| indexed(analyzer, IndexRecordOption::WithFreqs);
    // Positions make the index a tenth larger, so only the unstemmed fields, which phrase queries
    // use, have them.
    let unstemmed = || indexed(analysis::WORDS, IndexRecordOption::WithFreqsAndPositions);
    let untokenised = |tokenizer: &str| {
        TextOptions::default().set_indexing_options(
            TextFieldIndexing::default()
                .set_tokenizer(tokenizer)
                .set_fieldnorms(false)
                .set_index_option(IndexRecordOption::Basic),
        )
    };

    let mut weighted = |name: &str| WeightedFields {
        swedish: builder.add_text_field(&format!("{name}_sv"), stemmed(analysis::SWEDISH)),
        english: builder.add_text_field(&format!("{name}_en"), stemmed(analysis::ENGLISH)),
    };
    let title = weighted("title");
    let keyword = weighted("keyword");
    let body = weighted("body");

    let fields = Fields {
        id: builder.add_bytes_field("id", BytesOptions::default().set_indexed()),
        id_high: builder.add_u64_field("id_high", FAST),
        id_low: builder.add_u64_field("id_low", FAST),
        exact: builder.add_bytes_field("exact", BytesOptions::default().set_indexed()),
        title,
        keyword,
        body,
        title_words: builder.add_text_field("title_words", unstemmed()),
        name_words: builder.add_text_field("name_words", unstemmed()),
        body_words: builder.add_text_field("body_words", unstemmed()),
        endings: builder.add_text_field("endings", untokenised("whitespace")),
        place: builder.add_text_field("place", untokenised("raw")),
        specification: builder
            .add_bytes_field("specification", BytesOptions::default().set_indexed()),
        modified: builder.add_u64_field("modified", FAST),
        title_key: builder.add_text_field("title_key", TextOptions::default().set_fast("raw")),
        marks: builder.add_u64_field("marks", FAST),
        form_marks: builder.add_u64_field("form_marks", FAST),
        points: builder.add_u64_field("points", FAST),
        signed: builder.add_u64_field("signed", FAST),
        overdue: builder.add_u64_field("overdue", FAST),
        refinement: RefinementFields::new(&mut builder),
        licence_spelling: builder.add_text_field("licence_spelling", untokenised("raw")),
        licence_id_spelling: builder.add_text_field("licence_id_spelling", untokenised("raw")),
        format_spelling: builder.add_text_field("format_spelling", untokenised("raw")),
        publisher_spelling: builder.add_text_field("publisher_spelling", untokenised("raw")),
        terms: Term::ALL.map(|term| {
            let options = match term {
                // These have the most values and are never counted or sorted by, so they need no
                // fast field.
                Term::Address => untokenised("whitespace"),
                Term::Refers | Term::About => untokenised("raw"),
                _ => untokenised("raw").set_fast("raw"),
            };
            builder.add_text_field(term.name(), options)
        }),
    };
    (builder.build(), fields)
}

/// Returns the two halves of an id, which order hits that are otherwise equal.
pub(crate) fn split_id(id: &EntityId) -> (u64, u64) {
    let id = u128::from_be_bytes(*id.as_bytes());
    #[expect(clippy::cast_possible_truncation, reason = "only the lower half is needed")]
    let low = id as u64;
    ((id >> 64) as u64, low)
}

/// The inverse of [`split_id`].
pub(crate) fn join_id((high, low): (u64, u64)) -> EntityId {
    EntityId::from_bytes(((u128::from(high) << 64) | u128::from(low)).to_be_bytes())
}

/// Returns the index key for a name that is only matched as a whole. It is a short hash, because
/// each byte of a unique term costs more than a whole common word. A crafted collision gains
/// nothing, since a publisher could use the other name directly.
pub(crate) fn exact_key(name: &str) -> [u8; 7] {
    let hash = blake3::hash(name.trim().to_lowercase().as_bytes());
    hash.as_bytes().first_chunk().copied().unwrap_or_default()
}

/// Returns the term for a specification's key, which may be longer than a term can be.
pub(crate) fn specification_key(key: &str) -> [u8; 32] {
    *blake3::hash(key.as_bytes()).as_bytes()
}

/// Returns the name of a kind in queries and in the API.
pub const fn kind_name(kind: DatasetKind) -> &'static str {
    match kind {
        DatasetKind::Dataset => "dataset",
        DatasetKind::DataService => "data_service",
        DatasetKind::DatasetSeries => "dataset_series",
        DatasetKind::Catalogue => "catalogue",
        DatasetKind::Note => "note",
    }
}

/// The inverse of [`kind_name`].
pub(crate) fn kind_named(name: &str) -> Option<DatasetKind> {
    let kinds = [
        DatasetKind::Dataset,
        DatasetKind::DataService,
        DatasetKind::DatasetSeries,
        DatasetKind::Catalogue,
        DatasetKind::Note,
    ];
    kinds.into_iter().find(|kind| kind_name(*kind) == name)
}

/// Converts entries to tantivy documents.
pub(crate) struct DocumentBuilder {
    fields: Fields,
    tokens: TokenCache,
    places: PlaceKeys,
    /// Whether texts are passed on unprocessed, for the engine's own analyzers.
    is_verbatim: bool,
    /// The terms of all texts, concatenated by field, because the engine has a fixed cost per
    /// value.
    gathered: BTreeMap<Field, String>,
}

/// The initial capacity of a document. It fits most, and saves three reallocations.
const DOCUMENT_BYTES: usize = 4 * 1024;

/// The stem fields of a text that is indexed only as it is written.
const WITHOUT_STEMS: [Option<Field>; 2] = [None; 2];

impl DocumentBuilder {
    pub(crate) fn new(fields: Fields) -> Self {
        let tokens = TokenCache::new();
        let places = PlaceKeys::default();
        Self { fields, tokens, places, is_verbatim: false, gathered: BTreeMap::new() }
    }

    /// Creates a builder that leaves tokenisation to the engine.
    pub(crate) fn verbatim(fields: Fields) -> Self {
        Self { is_verbatim: true, ..Self::new(fields) }
    }

    /// Builds a document that has only the entry's id and the kind [`DUPLICATE`], and so matches no word
    /// and no other filter.
    pub(crate) fn build_duplicate(&self, id: &EntityId) -> TantivyDocument {
        let mut index_document = TantivyDocument::new();
        self.add_id(&mut index_document, id);
        index_document.add_text(self.fields.term(Term::Kind), DUPLICATE);
        index_document
    }

    fn add_id(&self, index_document: &mut TantivyDocument, id: &EntityId) {
        let (high, low) = split_id(id);
        index_document.add_bytes(self.fields.id, id.as_bytes());
        index_document.add_u64(self.fields.id_high, high);
        index_document.add_u64(self.fields.id_low, low);
    }

    /// Builds the tantivy document for an entry, which its agency publishes or only lists.
    pub(crate) fn fill(&mut self, document: &Document, is_listed: bool) -> TantivyDocument {
        let resource = &document.resource;
        let mut index_document = TantivyDocument::with_capacity(DOCUMENT_BYTES);
        self.add_identifiers(&mut index_document, document);

        let endings = self.add_titles_and_keywords(&mut index_document, resource);
        self.add_body(&mut index_document, document);
        self.add_publisher_names(&mut index_document, document, is_listed);
        index_document.add_text(self.fields.endings, endings);
        for key in self.places.of(document) {
            index_document.add_text(self.fields.place, key);
        }
        self.flush_gathered_terms(&mut index_document);

        let prefix = if is_listed { LISTED_BY } else { "" };
        index_document
            .add_text(self.fields.term(Term::Agency), format!("{prefix}{}", document.agency));
        if is_listed {
            // No IRI looks like this, so the term can also select all listed entries.
            index_document.add_text(self.fields.term(Term::Refers), LISTED_BY);
        }

        self.add_facet_values(&mut index_document, document);
        self.add_spellings(&mut index_document, resource);
        self.add_publisher_spellings(&mut index_document, resource);
        self.add_ckan_fields(&mut index_document, document);
        index_document
    }

    /// Adds the titles and the keywords, and returns the terms for the field of compound endings.
    fn add_titles_and_keywords(
        &mut self,
        index_document: &mut TantivyDocument,
        resource: &Resource,
    ) -> String {
        let Fields { title, keyword, title_words, body_words, .. } = self.fields;
        let mut endings = String::new();
        for value in &resource.title {
            let forms =
                self.add_analysed_text(index_document, &value.text, title_words, title.of(value));
            endings.push_str(&forms.endings);
        }
        for value in &resource.keyword {
            let forms =
                self.add_analysed_text(index_document, &value.text, body_words, keyword.of(value));
            endings.push_str(&forms.endings);
        }
        endings
    }

    /// Adds the descriptions, the texts of distributions and tables, and the names of places.
    fn add_body(&mut self, index_document: &mut TantivyDocument, document: &Document) {
        let Fields { body, body_words, .. } = self.fields;
        let resource = &document.resource;

        let distributions = resource.distribution.iter();
        let distribution_texts = distributions
            .flat_map(|distribution| distribution.title.iter().chain(&distribution.description));
        for value in resource.description.iter().chain(distribution_texts) {
            let without_markup = prose::has_markup(&value.text).then(|| prose::plain(&value.text));
            let text = without_markup.as_deref().unwrap_or(&value.text);
            self.add_analysed_text(index_document, text, body_words, body.of(value));
        }

        let in_both_languages = [Some(body.swedish), Some(body.english)];
        for table in &document.tables {
            let columns =
                table.columns.iter().flat_map(|column| [&column.name, &column.description]);
            for text in columns.chain([&table.title]).filter(|text| !text.is_empty()) {
                self.add_analysed_text(index_document, text, body_words, in_both_languages);
            }
        }

        for place_name in resource.spatial.iter().filter(|place| !place.contains("://")) {
            self.add_analysed_text(index_document, place_name, body_words, WITHOUT_STEMS);
        }
    }

    /// Adds the names of the publishers, and that of the agency unless it only lists the entry.
    fn add_publisher_names(
        &mut self,
        index_document: &mut TantivyDocument,
        document: &Document,
        is_listed: bool,
    ) {
        let publishers = document.resource.publisher.iter().flat_map(|publisher| &publisher.name);
        let mut names: BTreeSet<&str> = publishers.map(|name| name.text.as_str()).collect();
        if !is_listed {
            names.insert(document.agency_name.as_str());
        }
        for name in names {
            self.add_analysed_text(index_document, name, self.fields.name_words, WITHOUT_STEMS);
        }
    }

    /// Adds the gathered terms of each field as one value.
    fn flush_gathered_terms(&mut self, index_document: &mut TantivyDocument) {
        for (field, terms) in self.gathered.iter_mut().filter(|(_, terms)| !terms.is_empty()) {
            index_document.add_text(*field, &terms);
            terms.clear();
        }
    }

    /// Adds the entry's identifiers and sort keys.
    fn add_identifiers(&self, index_document: &mut TantivyDocument, document: &Document) {
        let Fields { exact, modified, title_key, .. } = self.fields;
        self.add_id(index_document, &document.id);
        index_document.add_bytes(exact, &exact_key(&document.resource.iri));
        for identifier in &document.resource.identifier {
            index_document.add_bytes(exact, &exact_key(identifier));
        }
        index_document.add_u64(modified, unix_seconds(&document.modified));
        let title = document.resource.title_in(&["sv", "en"]).unwrap_or_default();
        index_document.add_text(title_key, analysis::sort_key(title));
    }

    /// Adds the filter and facet values.
    fn add_facet_values(&self, index_document: &mut TantivyDocument, document: &Document) {
        let resource = &document.resource;
        let mut add =
            |term: Term, value: &str| index_document.add_text(self.fields.term(term), value);

        for code in vocabulary::themes_of(resource) {
            add(Term::Theme, code);
        }
        for known in vocabulary::licences_of(resource) {
            add(Term::Licence, &known.key);
        }
        for known in vocabulary::formats_of(resource) {
            add(Term::Format, &known.key);
        }
        for (term, concepts) in [
            (Term::AccessRights, vocabulary::access_rights_of(resource)),
            (Term::Frequency, vocabulary::frequencies_of(resource)),
            (Term::HighValue, vocabulary::high_value_categories_of(resource)),
            (Term::Language, vocabulary::languages_of(resource)),
        ] {
            for code in concepts {
                add(term, code);
            }
        }
        if document.kind == DatasetKind::DataService || vocabulary::has_api(resource) {
            add(Term::Api, YES);
        }
        if !document.tables.is_empty() {
            add(Term::Api, TABLE);
        }
        if document.kind == DatasetKind::Dataset {
            add(Term::Quality, document.marks.score().rating().name());
        }
        add(Term::Kind, kind_name(document.kind));
        for iri in resource.in_series.iter().chain(&resource.serves_dataset) {
            add(Term::Refers, iri);
        }
        for name in publishers_of(resource) {
            add(Term::Publisher, name);
        }
        for iri in &resource.conforms_to {
            add(Term::ConformsTo, iri);
        }
        add(Term::Address, &address_words(resource).join(" ").to_lowercase());
        if let Some(note) = &document.note {
            add(Term::Note, note.kind.name());
            for iri in note.about.iter().chain(&note.dataset) {
                add(Term::About, iri);
            }
        }
        let Fields { marks, form_marks, points, .. } = self.fields;
        index_document.add_u64(marks, document.marks.dataset);
        index_document.add_u64(points, document.marks.score().points.into());
        for distribution_marks in &document.marks.distributions {
            index_document.add_u64(form_marks, *distribution_marks);
        }
    }

    /// Adds licences and formats as they were published.
    fn add_spellings(&self, index_document: &mut TantivyDocument, resource: &Resource) {
        let distributions = || resource.distribution.iter();
        let licences = || {
            resource
                .license
                .iter()
                .chain(distributions().flat_map(|distribution| &distribution.license))
        };
        let formats = distributions()
            .flat_map(|distribution| distribution.format.iter().chain(&distribution.media_type));
        let mut add_spellings_of =
            |field, published: BTreeSet<&String>, spellings_of: fn(&str) -> BTreeSet<String>| {
                let spellings = published.into_iter().flat_map(|raw| spellings_of(raw));
                for spelling in spellings.filter(|spelling| spelling.len() <= FILTER_BYTES_MAX) {
                    index_document.add_text(field, spelling);
                }
            };
        // A CKAN package has one licence: the first.
        let first_licence = licences().filter(|raw| !raw.trim().is_empty()).take(1);
        add_spellings_of(
            self.fields.licence_id_spelling,
            first_licence.collect(),
            vocabulary::licence_spellings,
        );
        add_spellings_of(
            self.fields.licence_spelling,
            licences().collect(),
            vocabulary::licence_spellings,
        );
        add_spellings_of(
            self.fields.format_spelling,
            formats.collect(),
            vocabulary::format_spellings,
        );
    }

    /// Adds the publishers' other names and their organisation numbers. A search for a number also
    /// finds the entry.
    fn add_publisher_spellings(&self, index_document: &mut TantivyDocument, resource: &Resource) {
        let Fields { publisher_spelling, exact, .. } = self.fields;
        let main_names = publishers_of(resource);
        for publisher in &resource.publisher {
            let names = publisher.name.iter().map(|name| name.text.trim());
            let is_other_name =
                |name: &&str| !main_names.contains(name) && name.len() <= FILTER_BYTES_MAX;
            for name in names.filter(is_other_name) {
                index_document.add_text(publisher_spelling, name);
            }
            if let Some(number) = publisher.iri.as_deref().and_then(names::organisation_number) {
                index_document.add_text(publisher_spelling, &number);
                index_document.add_bytes(exact, &exact_key(&number));
            }
        }
    }

    /// Adds the fields that CKAN clients search and sort by.
    fn add_ckan_fields(&self, index_document: &mut TantivyDocument, document: &Document) {
        let fields = &self.fields;
        index_document.add_u64(fields.signed, document.signed_at.as_millis());
        fields.refinement.fill(index_document, document);
        let name = ckan::package_name(&document.id, &document.resource);
        index_document.add_text(fields.term(Term::Package), name);
        for name in ckan::tags_of(&document.resource) {
            index_document.add_text(fields.term(Term::Tag), name);
        }
        let licence = ckan::licence_of(&document.resource);
        index_document.add_text(fields.term(Term::LicenceId), licence.id);
    }

    /// Adds a text's words, with and without diacritics, and its Swedish and English stems if their
    /// fields are given.
    fn add_analysed_text(
        &mut self,
        index_document: &mut TantivyDocument,
        text: &str,
        words_field: Field,
        [swedish, english]: [Option<Field>; 2],
    ) -> &Forms {
        let text = analysis::compose_diacritics(text);
        let forms = self.tokens.forms(&text);
        let values_by_field = [
            (swedish, &forms.swedish, &*text),
            (english, &forms.english, &*text),
            (Some(words_field), &forms.words, &*text),
            (Some(words_field), &forms.folded, &*forms.folded),
        ];

        for (field, terms, verbatim) in values_by_field {
            let Some(field) = field else { continue };
            if terms.is_empty() {
                continue;
            }
            if self.is_verbatim {
                index_document.add_text(field, verbatim);
            } else {
                // The extra space leaves a gap in the positions, so that no phrase spans two texts.
                self.gathered.entry(field).or_default().extend([terms, " "]);
            }
        }
        forms
    }
}

/// Returns one name for each publisher of an entry, in Swedish if available.
pub fn publishers_of(resource: &Resource) -> Vec<&str> {
    let names = resource.publisher.iter();
    let names = names.filter_map(|publisher| Text::in_languages(&publisher.name, &["sv", "en"]));
    names.map(str::trim).filter(|name| !name.is_empty() && name.len() <= FILTER_BYTES_MAX).collect()
}

/// Returns the distinct words in the URLs of an entry's files and services.
fn address_words(resource: &Resource) -> Vec<&str> {
    let distributions = resource.distribution.iter();
    let file_urls = distributions
        .flat_map(|distribution| distribution.access_url.iter().chain(&distribution.download_url));
    // Uploaded files have placeholder URLs, which are relative.
    let absolute = file_urls.filter(|address| !address.starts_with('/'));
    let urls = absolute.chain(&resource.endpoint_url).chain(&resource.landing_page);

    let words = urls.flat_map(|address| address.split(|c: char| !c.is_alphanumeric()));
    let words = words.filter(|word| word.len() >= 2 && word.len() <= FILTER_BYTES_MAX);
    let mut words: Vec<&str> = words.take(ADDRESS_WORDS_MAX).collect();
    words.sort_unstable_by_key(|word| (word.len(), *word));
    words.dedup();
    words
}

/// Parses a published date into Unix seconds. Returns 0 if it is unreadable or before 1970.
fn unix_seconds(modified: &str) -> u64 {
    vocabulary::moment(modified).map_or(0, |moment| moment.as_millis() / 1_000)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_term_has_the_field_with_its_name() {
        let (schema, fields) = schema();
        for term in Term::ALL {
            assert_eq!(schema.get_field_name(fields.term(term)), term.name());
        }
    }

    #[test]
    fn a_date_without_a_time_or_zone_is_in_utc() {
        let midnight = unix_seconds("2024-05-06");

        assert_eq!(unix_seconds("2024-05-06T00:00:00Z"), midnight);
        assert_eq!(unix_seconds("2024-05-06T02:00:00+02:00"), midnight);
        assert_eq!(unix_seconds("2024-05-06T10:00:00"), midnight + 10 * 60 * 60);
    }

    #[test]
    fn a_year_or_a_month_sorts_at_its_start() {
        assert!(unix_seconds("2024") < unix_seconds("2024-02"));
        assert!(unix_seconds("2024-02") < unix_seconds("2024-05-06"));
    }

    #[test]
    fn a_text_that_is_not_a_date_counts_as_zero() {
        assert_eq!(unix_seconds("förra veckan"), 0);
        assert_eq!(unix_seconds(""), 0);
    }
}
