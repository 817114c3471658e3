//! Recognises municipalities and counties, in the names of publishers and in questions.
//!
//! A place has a key: its name in lower case without a final `s`, followed by ` län` for a county.
//! An entry is indexed with the keys of its publisher and its spatial coverage. A municipality that
//! is not in Sweden's list is known by its publisher's name, such as `Havsviks kommun`.

use core::ops::Range;
use std::collections::{BTreeSet, HashMap};
use std::sync::LazyLock;

use dela_catalogue::geometry::Bounds;
use dela_catalogue::municipalities::{self, Municipality};
use tantivy::Term;
use tantivy::query::{BooleanQuery, ConstScoreQuery, Occur, Query};
use tantivy::schema::Field;

use crate::Document;
use crate::dismax::Alternative;
use crate::query_parser::any_of;
use crate::schema::Fields;
use crate::vocabulary::{Vocabulary, Word};

/// The key that every entry with a place has.
const LOCAL: &str = "*";

/// Names that are also ordinary words. They are places only with a capital or before `kommun`.
const ORDINARY: [&str; 14] = [
    "ale", "ange", "are", "berg", "boden", "falu", "kil", "kinda", "klippan", "mala", "mark",
    "trosa", "vara", "vindeln",
];

/// The words that follow the name of a municipality, and of a county.
const MUNICIPAL: [&str; 5] = ["kommun", "kommuns", "stad", "stads", "municipality"];
const COUNTY: [&str; 3] = ["län", "läns", "county"];

/// The most words in the name of a place.
const NAME_WORDS_MAX: usize = 2;

/// The most names of an entry that are examined, and the longest. Honest entries have a few.
const NAMES_MAX: usize = 32;
const NAME_BYTES_MAX: usize = 300;

/// The most names in the cache. A catalogue has few publishers.
const CACHED_MAX: usize = 1_024;

/// The strength of a match: from the place or with it in its title; with it in a name, in a cell
/// or in its county; with it in its description; and for a whole county or country.
const OWN: f32 = 0.9;
pub(crate) const RELATED: f32 = 0.75;
const MENTIONED: f32 = 0.5;
const WIDER: f32 = 0.3;

/// The key and code of each county.
static COUNTIES: LazyLock<Vec<(String, &str)>> = LazyLock::new(|| {
    let counties = municipalities::counties().iter();
    counties
        .map(|it| (county_key(&lower_case_words(it.name.trim_end_matches(" län"))), it.code))
        .collect()
});

fn lower_case_words(name: &str) -> Vec<String> {
    let words = name.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty());
    words.map(str::to_lowercase).collect()
}

fn municipality_key(words: &[String]) -> String {
    let name = words.join(" ");
    name.strip_suffix('s').unwrap_or(&name).to_owned()
}

fn county_key(words: &[String]) -> String {
    municipality_key(words) + " län"
}

/// Returns the key of the place that an organisation or an area is named after.
fn key_of_name(name: &str) -> Option<String> {
    if let Some(municipality) = municipalities::named_in(name) {
        return Some(municipality_key(&lower_case_words(municipality.name)));
    }
    let name_words = lower_case_words(name);
    let is_one_of = |word: &String, wanted: &[&str]| wanted.contains(&word.as_str());
    let (name, is_county) = match name_words.as_slice() {
        [name @ .., last] if is_one_of(last, &MUNICIPAL) => (name, false),
        [name @ .., last] if is_one_of(last, &COUNTY) => (name, true),
        [first, name @ ..] if is_one_of(first, &["region", "länsstyrelsen"]) => (name, true),
        _ => return None,
    };

    // As in `Länsstyrelsen i Skåne län`, other words may precede the name itself.
    let prefix_words = name.iter().take_while(|word| is_one_of(word, &["länsstyrelsen", "i"]));
    let name = name.get(prefix_words.count()..)?;
    if name.is_empty() || name.len() > NAME_WORDS_MAX {
        return None;
    }
    Some(if is_county { county_key(name) } else { municipality_key(name) })
}

/// Finds the places of entries, with a cache of names.
#[derive(Debug, Default)]
pub(crate) struct PlaceKeys(HashMap<String, Option<String>>);

impl PlaceKeys {
    pub(crate) fn of(&mut self, document: &Document) -> BTreeSet<String> {
        let resource = &document.resource;
        let publishers = resource.publisher.iter().flat_map(|publisher| &publisher.name);
        let mut names: Vec<&String> = publishers.map(|name| &name.text).collect();
        // Use the agency's name only as a fallback: republishing another body's data does not make
        // it local.
        if names.is_empty() {
            names.push(&document.agency_name);
        }
        names.extend(resource.spatial.iter().filter(|place| !place.contains("://")));

        let mut keys = BTreeSet::new();
        for name in names.into_iter().filter(|name| name.len() <= NAME_BYTES_MAX).take(NAMES_MAX) {
            keys.extend(self.cached_key_of_name(name));
        }

        // Without a named place, the bounding box may show a municipality.
        if keys.is_empty() {
            let boxes = resource.geometry.iter().filter_map(|text| Bounds::of(text));
            let municipality = boxes.reduce(Bounds::and).and_then(municipality_of);
            keys.extend(
                municipality
                    .map(|municipality| municipality_key(&lower_case_words(municipality.name))),
            );
        }
        if !keys.is_empty() {
            keys.insert(LOCAL.to_owned());
        }
        keys
    }

    fn cached_key_of_name(&mut self, name: &str) -> Option<String> {
        if let Some(key) = self.0.get(name) {
            return key.clone();
        }
        if self.0.len() == CACHED_MAX {
            self.0.clear();
        }
        self.0.entry(name.to_owned()).or_insert(key_of_name(name)).clone()
    }
}

/// Returns the municipality in the middle of a box that is not much larger than it.
fn municipality_of(area: Bounds) -> Option<&'static Municipality> {
    const SLACK: f64 = 1.3;
    let municipality =
        municipalities::at((area.west.midpoint(area.east), area.south.midpoint(area.north)))?;
    let Bounds { west, south, east, north } = municipality.bounds;
    let is_narrow = area.east - area.west <= SLACK * (east - west);
    (is_narrow && area.north - area.south <= SLACK * (north - south)).then_some(municipality)
}

/// A place that a question names.
#[derive(Debug)]
pub(crate) struct Place {
    /// The positions of its name.
    pub(crate) name: Range<usize>,
    /// The same with the `kommun`, `län` or `Region` next to it.
    pub(crate) phrase: Range<usize>,
    key: String,
    /// Its name as typed and, if that differs, as it is officially written.
    spellings: BTreeSet<Vec<String>>,
    /// The key of a municipality's county.
    county: Option<&'static str>,
    /// A county's municipalities.
    members: Vec<&'static Municipality>,
}

/// The words next to a name that mark it as a place.
struct NameContext {
    /// As in `Umeå kommun`.
    precedes_municipal: bool,
    /// As in `Skåne län`.
    precedes_county: bool,
    /// As in `Region Skåne`.
    follows_region: bool,
}

impl NameContext {
    fn of(question: &[Word], name: &Range<usize>) -> Self {
        let previous_word = name.start.checked_sub(1).and_then(|position| question.get(position));
        let next_word = question.get(name.end);
        let is_one_of = |word: Option<&Word>, wanted: &[&str]| {
            word.is_some_and(|word| wanted.contains(&word.text.as_str()))
        };

        Self {
            precedes_municipal: is_one_of(next_word, &MUNICIPAL),
            precedes_county: is_one_of(next_word, &COUNTY),
            follows_region: is_one_of(previous_word, &["region"]),
        }
    }

    /// Extends the positions of a name to the words that mark it.
    fn phrase(&self, name: &Range<usize>) -> Range<usize> {
        let start = name.start - usize::from(self.follows_region);
        let end = name.end + usize::from(self.precedes_municipal || self.precedes_county);
        start..end
    }
}

/// Finds the places in a question.
pub(crate) fn find(question: &[Word], vocabulary: &Vocabulary<'_>) -> tantivy::Result<Vec<Place>> {
    let mut places = Vec::new();
    let mut start = 0;
    while start < question.len() {
        if let Some(place) = Place::longest_at(question, start, vocabulary)? {
            start = place.phrase.end;
            places.push(place);
        } else {
            start += 1;
        }
    }
    Ok(places)
}

impl Place {
    /// Returns the place with the longest name that begins at the word `start`.
    fn longest_at(
        question: &[Word],
        start: usize,
        vocabulary: &Vocabulary<'_>,
    ) -> tantivy::Result<Option<Self>> {
        for length in (1..=NAME_WORDS_MAX).rev() {
            if let Some(place) = Self::at(question, start..start + length, vocabulary)? {
                return Ok(Some(place));
            }
        }
        Ok(None)
    }

    /// Returns the place that the words at the positions `name` are the name of.
    fn at(
        question: &[Word],
        name: Range<usize>,
        vocabulary: &Vocabulary<'_>,
    ) -> tantivy::Result<Option<Self>> {
        let Some(name_words @ [.., last_word]) = question.get(name.clone()) else {
            return Ok(None);
        };
        let typed: Vec<String> = name_words.iter().map(|word| word.text.clone()).collect();
        let key_as_municipality = municipality_key(&typed);
        let key_as_county = county_key(&typed);
        let context = NameContext::of(question, &name);

        let is_capitalised_in_sentence = last_word.is_capitalised && name.start > 0;
        let is_marked_as_place = context.precedes_municipal || is_capitalised_in_sentence;
        let is_ordinary_word =
            !is_marked_as_place && ORDINARY.contains(&key_as_municipality.as_str());
        if is_ordinary_word || MUNICIPAL.contains(&last_word.text.as_str()) {
            return Ok(None);
        }

        // Any agency can choose its name, and must not turn an ordinary word into a place.
        let may_be_name = last_word.is_wanted && last_word.synonyms.is_empty();
        let is_indexed = |key: &str| -> tantivy::Result<bool> {
            Ok(may_be_name && vocabulary.has_term(vocabulary.fields.place, key)?)
        };
        let municipality = municipalities::of_publisher(&typed.join(" "));
        let county_code =
            COUNTIES.iter().find(|(key, _)| *key == key_as_county).map(|(_, code)| *code);
        let names_municipality = municipality.is_some() || is_indexed(&key_as_municipality)?;
        let names_county = county_code.is_some() || is_indexed(&key_as_county)?;
        if !names_municipality && !names_county {
            return Ok(None);
        }

        let mut place = Self {
            phrase: context.phrase(&name),
            name,
            key: key_as_municipality,
            spellings: BTreeSet::from([typed]),
            county: None,
            members: Vec::new(),
        };
        // A name of both, such as `Uppsala`, means the municipality unless it is marked as a
        // county.
        let is_marked_as_county = context.precedes_county || context.follows_region;
        if names_county && (is_marked_as_county || !names_municipality) {
            place.set_county(key_as_county, county_code);
        } else if let Some(municipality) = municipality {
            place.set_municipality(municipality);
        }
        Ok(Some(place))
    }

    fn set_county(&mut self, key: String, code: Option<&str>) {
        let members = municipalities::all().iter().filter(|member| Some(member.county) == code);
        self.key = key;
        self.members = members.collect();
    }

    fn set_municipality(&mut self, municipality: &Municipality) {
        let official_name = lower_case_words(municipality.name);
        let county = COUNTIES.iter().find(|(_, code)| *code == municipality.county);
        self.key = municipality_key(&official_name);
        self.county = county.map(|(key, _)| key.as_str());
        self.spellings.insert(official_name);
    }

    /// Returns the alternatives that match entries from or about this place.
    pub(crate) fn alternatives(&self, fields: &Fields) -> Vec<Alternative> {
        let place_term = |key: &str| Term::from_field_text(fields.place, key);
        let mut alternatives = vec![Alternative::any_of([place_term(&self.key)], OWN)];
        for spelling in &self.spellings {
            for (field, score) in word_fields(fields).into_iter().zip([OWN, RELATED, MENTIONED]) {
                alternatives.push(matching_whole_name(spelling, field, score));
            }
        }

        // A county also matches the entries of its municipalities.
        let mut member_terms = Vec::new();
        for member in &self.members {
            let name = lower_case_words(member.name);
            member_terms.push(place_term(&municipality_key(&name)));
            if let [single_word] = name.as_slice()
                && !ORDINARY.contains(&single_word.as_str())
            {
                member_terms.extend(with_genitive(fields.title_words, single_word));
            }
        }
        if !member_terms.is_empty() {
            alternatives.push(Alternative::any_of(member_terms, RELATED));
        }
        alternatives
    }

    /// Returns the alternatives that match entries about a wider area: its county's entries, and
    /// national tables by region.
    pub(crate) fn wider_alternatives(&self, vocabulary: &mut Vocabulary<'_>) -> Vec<Alternative> {
        let fields = vocabulary.fields;
        let place_term = |key: &str| Term::from_field_text(fields.place, key);

        // A national table by region has such a word in its title, and no place of its own.
        let stems = ["region", "kommun", "län"].map(|word| vocabulary.analysis.swedish_stem(word));
        let by_region_terms =
            stems.iter().flatten().map(|stem| Term::from_field_text(fields.title.swedish, stem));
        let national_tables: Box<dyn Query> = Box::new(BooleanQuery::new(vec![
            (Occur::Must, any_of(by_region_terms, WIDER)),
            (Occur::MustNot, any_of([place_term(LOCAL)], 0.0)),
        ]));

        let in_county = self.county.map(|key| Alternative::any_of([place_term(key)], WIDER));
        in_county.into_iter().chain([Alternative::Scored(national_tables)]).collect()
    }
}

/// Returns the alternative that matches a word of a place's name, but no longer word that begins
/// with it.
pub(crate) fn as_typed(word: &str, fields: &Fields) -> Alternative {
    let terms = word_fields(fields).into_iter().flat_map(|field| with_genitive(field, word));
    Alternative::any_of(terms, 0.0)
}

/// Returns the alternative that matches all words of a name in one field.
fn matching_whole_name(name: &[String], field: Field, score: f32) -> Alternative {
    if let [single_word] = name {
        return Alternative::any_of(with_genitive(field, single_word), score);
    }
    let each = name.iter().map(|word| any_of(with_genitive(field, word), 0.0));
    let all = Box::new(BooleanQuery::intersection(each.collect()));
    Alternative::Scored(Box::new(ConstScoreQuery::new(all, score)))
}

const fn word_fields(fields: &Fields) -> [Field; 3] {
    [fields.title_words, fields.name_words, fields.body_words]
}

fn with_genitive(field: Field, word: &str) -> [Term; 2] {
    let bare = word.strip_suffix('s').unwrap_or(word);
    [Term::from_field_text(field, bare), Term::from_field_text(field, &format!("{bare}s"))]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn publishers_and_areas_have_the_keys_of_their_places() {
        for (name, expected) in [
            ("Umeå Kommun", Some("umeå")),
            ("Borås Stad", Some("borå")),
            ("Falu kommun", Some("falun")),
            ("Övre Tallmarks kommun", Some("övre tallmark")),
            ("Region Västerbotten", Some("västerbotten län")),
            ("Länsstyrelsen i Västra Götalands län", Some("västra götaland län")),
            ("Umeå universitet", None),
            ("kommun", None),
        ] {
            assert_eq!(key_of_name(name).as_deref(), expected, "{name}");
        }
    }

    #[test]
    fn counties_are_listed_by_key_with_their_codes() {
        assert!(COUNTIES.contains(&("dalarna län".to_owned(), "20")));
    }

    #[test]
    fn a_box_is_a_place_only_if_it_is_about_as_small() {
        let town = Bounds { west: 20.2, south: 63.8, east: 20.35, north: 63.86 };
        assert_eq!(municipality_of(town).map(|it| it.name), Some("Umeå"));
        assert!(
            municipality_of(Bounds { west: 11.0, south: 55.0, east: 24.0, north: 69.0 }).is_none()
        );
    }
}
