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
    counties.map(|it| (county_key(&words(it.name.trim_end_matches(" län"))), it.code)).collect()
});

fn words(name: &str) -> Vec<String> {
    let words = name.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty());
    words.map(str::to_lowercase).collect()
}

fn key(words: &[String]) -> String {
    let name = words.join(" ");
    name.strip_suffix('s').unwrap_or(&name).to_owned()
}

fn county_key(words: &[String]) -> String {
    key(words) + " län"
}

/// Returns the key of the place that an organisation or an area is named after.
fn key_of_name(name: &str) -> Option<String> {
    if let Some(real) = municipalities::named_in(name) {
        return Some(key(&words(real.name)));
    }
    let name_words = words(name);
    let is_one_of = |word: &String, wanted: &[&str]| wanted.contains(&word.as_str());
    let (name, is_county) = match name_words.as_slice() {
        [name @ .., last] if is_one_of(last, &MUNICIPAL) => (name, false),
        [name @ .., last] if is_one_of(last, &COUNTY) => (name, true),
        [first, name @ ..] if is_one_of(first, &["region", "länsstyrelsen"]) => (name, true),
        _ => return None,
    };
    let skipped = name.iter().take_while(|word| is_one_of(word, &["länsstyrelsen", "i"])).count();
    let name = name.get(skipped..).filter(|name| (1..=NAME_WORDS_MAX).contains(&name.len()))?;
    Some(if is_county { county_key(name) } else { key(name) })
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
            if !self.0.contains_key(name) {
                if self.0.len() == CACHED_MAX {
                    self.0.clear();
                }
                self.0.insert(name.clone(), key_of_name(name));
            }
            keys.extend(self.0.get(name).cloned().flatten());
        }

        if keys.is_empty() {
            let boxes = resource.geometry.iter().filter_map(|text| Bounds::of(text));
            let real = boxes.reduce(Bounds::and).and_then(municipality_of);
            keys.extend(real.map(|real| key(&words(real.name))));
        }
        if !keys.is_empty() {
            keys.insert(LOCAL.to_owned());
        }
        keys
    }
}

/// Returns the municipality in the middle of a box that is not much larger than it.
fn municipality_of(area: Bounds) -> Option<&'static Municipality> {
    const SLACK: f64 = 1.3;
    let real =
        municipalities::at((area.west.midpoint(area.east), area.south.midpoint(area.north)))?;
    let Bounds { west, south, east, north } = real.bounds;
    let is_narrow = area.east - area.west <= SLACK * (east - west);
    (is_narrow && area.north - area.south <= SLACK * (north - south)).then_some(real)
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

/// Finds the places in a question.
pub(crate) fn find(question: &[Word], vocabulary: &Vocabulary<'_>) -> tantivy::Result<Vec<Place>> {
    let mut places = Vec::new();
    let mut start = 0;
    while start < question.len() {
        let mut found = None;
        for length in (1..=NAME_WORDS_MAX).rev() {
            if found.is_none() {
                found = Place::at(question, start..start + length, vocabulary)?;
            }
        }
        start = found.as_ref().map_or(start + 1, |place| place.phrase.end);
        places.extend(found);
    }
    Ok(places)
}

impl Place {
    fn at(
        question: &[Word],
        name: Range<usize>,
        vocabulary: &Vocabulary<'_>,
    ) -> tantivy::Result<Option<Self>> {
        let Some(name_words @ [.., last]) = question.get(name.clone()) else { return Ok(None) };
        let typed: Vec<String> = name_words.iter().map(|word| word.text.clone()).collect();

        let has_word_at = |at: Option<usize>, wanted: &[&str]| {
            at.and_then(|at| question.get(at))
                .is_some_and(|word| wanted.contains(&word.text.as_str()))
        };
        let is_municipal = has_word_at(Some(name.end), &MUNICIPAL);
        let is_county = has_word_at(Some(name.end), &COUNTY);
        let is_region = has_word_at(name.start.checked_sub(1), &["region"]);
        let is_marked = is_municipal || (last.is_capitalised && name.start > 0);

        let own_key = key(&typed);
        let wider_key = county_key(&typed);
        if MUNICIPAL.contains(&last.text.as_str())
            || (!is_marked && ORDINARY.contains(&own_key.as_str()))
        {
            return Ok(None);
        }

        // Any agency can choose its name, and must not turn an ordinary word into a place.
        let may_be_name = last.is_wanted && last.meant.is_empty();
        let is_indexed = |key: &str| -> tantivy::Result<bool> {
            Ok(may_be_name && vocabulary.has_term(vocabulary.fields.place, key)?)
        };

        let real = municipalities::of_publisher(&typed.join(" "));
        let code = COUNTIES.iter().find(|(key, _)| *key == wider_key).map(|(_, code)| *code);
        let has_own = real.is_some() || is_indexed(&own_key)?;
        let has_wider = code.is_some() || is_indexed(&wider_key)?;

        let end = name.end + usize::from(is_municipal || is_county);
        let mut place = Self {
            phrase: name.start - usize::from(is_region)..end,
            name,
            key: own_key,
            spellings: BTreeSet::from([typed]),
            county: None,
            members: Vec::new(),
        };

        if has_wider && (is_county || is_region || !has_own) {
            let members = municipalities::all().iter().filter(|member| Some(member.county) == code);
            place.key = wider_key;
            place.members = members.collect();
        } else if let Some(real) = real {
            let county = COUNTIES.iter().find(|(_, code)| *code == real.county);
            place.key = key(&words(real.name));
            place.county = county.map(|(key, _)| key.as_str());
            place.spellings.insert(words(real.name));
        }
        Ok((has_own || has_wider).then_some(place))
    }

    /// Returns the alternatives that match entries from or about this place.
    pub(crate) fn ways(&self, fields: &Fields) -> Vec<Alternative> {
        let term = |key: &str| Term::from_field_text(fields.place, key);
        let mut ways = vec![Alternative::any_of([term(&self.key)], OWN)];
        for spelling in &self.spellings {
            for (field, score) in word_fields(fields).into_iter().zip([OWN, RELATED, MENTIONED]) {
                ways.push(with_all(spelling, field, score));
            }
        }

        let mut members = Vec::new();
        for member in &self.members {
            let name = words(member.name);
            members.push(term(&key(&name)));
            if let [only] = name.as_slice()
                && !ORDINARY.contains(&only.as_str())
            {
                members.extend(with_genitive(fields.title_words, only));
            }
        }
        if !members.is_empty() {
            ways.push(Alternative::any_of(members, RELATED));
        }
        ways
    }

    /// Returns the alternatives that match entries about a wider area: its county's entries, and
    /// national tables by region.
    pub(crate) fn wider_ways(&self, vocabulary: &mut Vocabulary<'_>) -> Vec<Alternative> {
        let fields = vocabulary.fields;
        let term = |key: &str| Term::from_field_text(fields.place, key);
        let stems = ["region", "kommun", "län"].map(|word| vocabulary.analysis.swedish(word));
        let stems =
            stems.iter().flatten().map(|stem| Term::from_field_text(fields.title.swedish, stem));
        let national: Box<dyn Query> = Box::new(BooleanQuery::new(vec![
            (Occur::Must, any_of(stems, WIDER)),
            (Occur::MustNot, any_of([term(LOCAL)], 0.0)),
        ]));
        let county = self.county.map(|key| Alternative::any_of([term(key)], WIDER));
        county.into_iter().chain([Alternative::Scored(national)]).collect()
    }
}

/// Returns the alternative that matches a word of a place's name, but no longer word that begins
/// with it.
pub(crate) fn as_typed(word: &str, fields: &Fields) -> Alternative {
    let terms = word_fields(fields).into_iter().flat_map(|field| with_genitive(field, word));
    Alternative::any_of(terms, 0.0)
}

/// Returns the alternative that matches all words of a name in one field.
fn with_all(name: &[String], field: Field, score: f32) -> Alternative {
    if let [only] = name {
        return Alternative::any_of(with_genitive(field, only), score);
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
