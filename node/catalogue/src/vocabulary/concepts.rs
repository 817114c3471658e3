//! The EU's controlled vocabularies, with the Publications Office's Swedish and English labels. The
//! data is in `concepts.tsv`.

use std::sync::LazyLock;

use super::written;
use crate::rdf::namespace::AUTHORITY;

/// One value of a closed vocabulary.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Concept {
    /// Its code, the end of its IRI: `ENVI`.
    pub code: &'static str,
    /// Its Swedish label.
    pub swedish: &'static str,
    /// Its English label.
    pub english: &'static str,
    /// Its code in another standard: `sv` for the language `SWE`.
    pub(super) other_code: Option<&'static str>,
    annex_section: Option<u8>,
}

impl Concept {
    /// Returns which of the six high-value categories it is, or is a part of, from 1.
    #[doc(hidden)]
    pub const fn annex_section(&self) -> Option<u8> {
        self.annex_section
    }

    /// Returns the label in a language: English for `en`, else Swedish.
    pub fn label(&self, language: &str) -> &'static str {
        if language.starts_with("en") { self.english } else { self.swedish }
    }
}

/// The values of a vocabulary, in display order.
pub type Concepts = LazyLock<Vec<Concept>>;

const TABLE: &str = include_str!("concepts.tsv");

/// Parses one vocabulary from the table. A test checks that every line is valid.
pub(super) fn read(vocabulary: &str) -> Vec<Concept> {
    let lines = TABLE.lines().filter(|line| !line.starts_with('#'));
    let concept = |line: &'static str| {
        let mut parts = line.split('\t');
        let is_in_vocabulary = parts.next() == Some(vocabulary);
        let code = parts.next()?;
        let swedish = parts.next()?;
        let english = parts.next()?;
        let other_code = parts.next().filter(|code| !code.is_empty());
        let annex_section = parts.next().and_then(|section| section.parse().ok());
        is_in_vocabulary.then_some(Concept { code, swedish, english, other_code, annex_section })
    };
    lines.filter_map(concept).collect()
}

const PUBLISHER_TYPE: &str = "http://purl.org/adms/publishertype/";
const HIGH_VALUE: &str = "http://data.europa.eu/bna/";

/// The data themes of the EU.
pub static THEMES: Concepts = LazyLock::new(|| read("data-theme"));
/// The access rights of the EU.
pub static ACCESS_RIGHTS: Concepts = LazyLock::new(|| read("access-right"));
/// The update frequencies of the EU.
pub static FREQUENCIES: Concepts = LazyLock::new(|| read("frequency"));
/// The languages of the Nordic countries and the EU.
pub static LANGUAGES: Concepts = LazyLock::new(|| read("language"));
/// The planned availabilities of the EU.
pub static AVAILABILITIES: Concepts = LazyLock::new(|| read("planned-availability"));
/// The ADMS publisher types that apply to Swedish public bodies, the most common first.
pub static PUBLISHER_TYPES: Concepts = LazyLock::new(|| read("publishertype"));
/// The six high-value categories of Commission Implementing Regulation (EU) 2023/138.
pub static HIGH_VALUE_CATEGORIES: Concepts = LazyLock::new(|| read("bna"));
/// The parts of these categories, by their English label.
pub static HIGH_VALUE_PARTS: Concepts = LazyLock::new(|| read("bna-part"));

/// Returns the language with this IRI of the EU or of the Library of Congress,
/// with this code or with this tag (BCP 47).
pub fn language(raw: &str) -> Option<&'static Concept> {
    let raw = written(raw);
    let raw = raw.trim_end_matches('/');
    let code_or_tag = match raw.rsplit_once('/') {
        Some((path, code)) if path.ends_with("language") || path.contains("/iso639-") => code,
        Some(_) => return None,
        None => raw,
    };
    let primary_subtag = code_or_tag.split('-').next().unwrap_or(code_or_tag);
    let is_tag = |short: &str| short.eq_ignore_ascii_case(primary_subtag);
    let mut known = LANGUAGES.iter();
    known.find(|concept| is_tag(concept.code) || concept.other_code.is_some_and(is_tag))
}

/// Returns the two-letter BCP 47 tag of the language with this IRI or code, if it has one.
pub fn language_tag(raw: &str) -> Option<&'static str> {
    language(raw)?.other_code
}

/// Returns the planned availability with this IRI or code.
pub fn availability(raw: &str) -> Option<&'static Concept> {
    find(&AVAILABILITIES, "planned-availability", raw)
}

/// Returns the IRI of the planned availability with this IRI or code.
pub(super) fn availability_iri(raw: &str) -> Option<String> {
    availability(raw).map(|found| format!("{AUTHORITY}planned-availability/{}", found.code))
}

/// Returns the IRI of the type of publisher with this code.
pub fn publisher_type_iri(code: &str) -> Option<String> {
    let found = PUBLISHER_TYPES.iter().find(|concept| concept.code == code)?;
    Some(format!("{PUBLISHER_TYPE}{}", found.code))
}

/// Returns the data theme with this IRI or code.
pub fn theme(raw: &str) -> Option<&'static Concept> {
    find(&THEMES, "data-theme", raw)
}

/// Returns the IRI of the data theme with this code.
pub(super) fn theme_iri(code: &str) -> Option<String> {
    theme(code).map(|theme| format!("{AUTHORITY}data-theme/{}", theme.code))
}

/// Returns the access right with this IRI or code.
pub fn access_right(raw: &str) -> Option<&'static Concept> {
    find(&ACCESS_RIGHTS, "access-right", raw)
}

/// Returns the IRI of the access right with this IRI or code.
pub fn access_right_iri(raw: &str) -> Option<String> {
    access_right(raw).map(|right| format!("{AUTHORITY}access-right/{}", right.code))
}

/// Returns the IRI of the frequency with this IRI or code.
pub fn frequency_iri(raw: &str) -> Option<String> {
    frequency(raw).map(|frequency| format!("{AUTHORITY}frequency/{}", frequency.code))
}

/// Returns the frequency with this IRI, of the EU or of Dublin Core, or with this
/// code of the EU.
pub fn frequency(raw: &str) -> Option<&'static Concept> {
    let older = raw.trim().rsplit_once("purl.org/cld/freq/").and_then(|(_, name)| {
        let mut known = FREQUENCIES.iter();
        Some(known.find(|frequency| frequency.other_code == Some(name))?.code)
    });
    find(&FREQUENCIES, "frequency", older.unwrap_or(raw))
}

/// Returns the IRI of the category of high-value data, or part of one, with this code.
pub(super) fn high_value_iri(code: &str) -> Option<String> {
    let iri = format!("{HIGH_VALUE}{code}");
    high_value_category(&iri).map(|_| iri)
}

/// Returns the category of high-value data, or part of one, with this IRI or code.
pub fn high_value_category(raw: &str) -> Option<&'static Concept> {
    let raw = written(raw);
    let code = raw.strip_prefix(HIGH_VALUE).unwrap_or(&raw);
    HIGH_VALUE_CATEGORIES.iter().chain(&*HIGH_VALUE_PARTS).find(|category| category.code == code)
}

/// Finds a concept by its code, alone or at the end of an IRI of its
/// vocabulary.
fn find(concepts: &'static [Concept], vocabulary: &str, raw: &str) -> Option<&'static Concept> {
    let raw = written(raw);
    let raw = raw.trim_end_matches('/');
    let code = match raw.rsplit_once('/') {
        Some((path, code)) if path.ends_with(vocabulary) => code,
        Some(_) => return None,
        None => raw,
    };
    concepts.iter().find(|concept| concept.code.eq_ignore_ascii_case(code))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_theme_is_found_by_its_eu_iri_or_code() {
        let iri = theme_iri("ENVI").unwrap();

        assert_eq!(theme(&iri).unwrap().swedish, "Miljö");
        assert_eq!(theme(&iri.replace("http:", "https:")).unwrap().label("en-GB"), "Environment");
        assert_eq!(theme("tran").unwrap().label("sv"), "Transport");
        assert_eq!(theme("http://inspire.ec.europa.eu/theme/ENVI"), None);
        assert_eq!(theme("X"), None);
    }

    #[test]
    fn a_frequency_is_found_by_its_eu_or_dublin_core_iri() {
        let annual = "http://publications.europa.eu/resource/authority/frequency/ANNUAL";

        assert_eq!(frequency(annual).unwrap().swedish, "Varje år");
        assert_eq!(frequency("http://purl.org/cld/freq/semiannual").unwrap().code, "ANNUAL_2");
        assert_eq!(frequency("http://purl.org/cld/freq/continuous").unwrap().code, "CONT");
    }

    #[test]
    fn a_language_is_found_by_a_known_iri_or_code() {
        for swedish in [
            "http://publications.europa.eu/resource/authority/language/SWE",
            "http://id.loc.gov/vocabulary/iso639-1/sv",
            "sv-SE",
            "http://relative.invalid/SWE",
            "swe",
        ] {
            assert_eq!(language(swedish).unwrap().code, "SWE", "{swedish}");
        }
        assert_eq!(language("https://språk.example/svenska"), None);
    }

    #[test]
    fn an_access_right_is_found_by_its_code() {
        assert_eq!(access_right("NON_PUBLIC").unwrap().english, "Non-public");
    }

    fn all_vocabularies() -> [&'static [Concept]; 9] {
        [
            &THEMES,
            &ACCESS_RIGHTS,
            &FREQUENCIES,
            &LANGUAGES,
            &AVAILABILITIES,
            &PUBLISHER_TYPES,
            &HIGH_VALUE_CATEGORIES,
            &super::super::PLACES,
            &HIGH_VALUE_PARTS,
        ]
    }

    #[test]
    fn every_line_of_the_table_is_a_concept() {
        let lines = TABLE.lines().filter(|line| !line.starts_with('#'));

        assert_eq!(all_vocabularies().into_iter().flatten().count(), lines.count());
    }

    #[test]
    fn no_code_is_used_twice_in_a_vocabulary() {
        for vocabulary in all_vocabularies() {
            let codes = vocabulary.iter().map(|concept| concept.code);
            let other_codes = vocabulary.iter().filter_map(|concept| concept.other_code);

            let mut seen = std::collections::BTreeSet::new();
            for code in codes.chain(other_codes) {
                let is_new = seen.insert(code);
                assert!(is_new, "{code} is used twice");
            }
        }
    }

    #[test]
    fn short_names_lead_to_languages() {
        for short in LANGUAGES.iter().filter_map(|language| language.other_code) {
            assert_eq!(language_tag(short), Some(short));
        }
        assert_eq!(language_tag("SWE"), Some("sv"));
        assert_eq!(language_tag("MUL"), None);
    }

    #[test]
    fn categories_of_high_value_data_are_found_by_iri_and_by_code() {
        let found = high_value_category("http://data.europa.eu/bna/c_e1da4e07").unwrap();
        assert_eq!((found.swedish, found.english), ("Statistik", "Statistics"));
        assert_eq!(high_value_category("c_e1da4e07"), Some(found));
        assert_eq!(high_value_category("http://example.org/c_e1da4e07"), None);
    }
}
