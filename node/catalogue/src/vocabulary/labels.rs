//! Looks up concepts as people type them: by code, IRI, Swedish or English label, or a common name
//! from `aliases.tsv`. Letter case, accents, punctuation and Unicode form are ignored.
//!
//! Invariant: a name that fits two concepts finds neither.

use std::collections::HashMap;
use std::sync::LazyLock;

use super::concepts::{
    self, ACCESS_RIGHTS, AVAILABILITIES, Concept, FREQUENCIES, HIGH_VALUE_CATEGORIES,
    HIGH_VALUE_PARTS, LANGUAGES, THEMES,
};
use super::names::unaccented;

const ALIASES: &str = include_str!("aliases.tsv");

/// The concepts of one vocabulary by name. An ambiguous name has `None`.
struct Names(HashMap<String, Option<&'static Concept>>);

static THEME_NAMES: LazyLock<Names> = LazyLock::new(|| {
    let mut names = Names::new("data-theme", &THEMES);
    // Most labels list several subjects, and people name one: "Ekonomi".
    for theme in THEMES.iter() {
        for label in [theme.swedish, theme.english] {
            let listed = label.replace(" och ", ",").replace(" and ", ",");
            listed.split(',').for_each(|subject| names.add(subject, theme));
        }
    }
    names
});
static ACCESS_NAMES: LazyLock<Names> = LazyLock::new(|| Names::new("access-right", &ACCESS_RIGHTS));
static FREQUENCY_NAMES: LazyLock<Names> = LazyLock::new(|| Names::new("frequency", &FREQUENCIES));
static LANGUAGE_NAMES: LazyLock<Names> = LazyLock::new(|| Names::new("language", &LANGUAGES));
static AVAILABILITY_NAMES: LazyLock<Names> =
    LazyLock::new(|| Names::new("planned-availability", &AVAILABILITIES));
static CATEGORY_NAMES: LazyLock<Names> =
    LazyLock::new(|| Names::new("bna", &HIGH_VALUE_CATEGORIES));
static PART_NAMES: LazyLock<Names> = LazyLock::new(|| Names::new("bna-part", &HIGH_VALUE_PARTS));

impl Names {
    fn new(vocabulary: &str, concepts: &'static [Concept]) -> Self {
        let mut names = Self(HashMap::new());
        for concept in concepts {
            let code = concept.code;
            for name in [code].into_iter().chain(concept.other_code) {
                names.add(name, concept);
            }
            for label in [concept.swedish, concept.english] {
                for name in [label, &format!("{code} {label}"), &format!("{label} {code}")] {
                    names.add(name, concept);
                }
            }
            let line_prefix = format!("{vocabulary}\t{code}\t");
            let aliases = ALIASES.lines().filter_map(|line| line.strip_prefix(&line_prefix));
            for name in aliases.flat_map(|list| list.split(',')) {
                names.add(name, concept);
            }
        }
        names
    }

    fn add(&mut self, name: &str, concept: &'static Concept) {
        let known = self.0.entry(comparable_name(name)).or_insert(Some(concept));
        *known = known.filter(|known| *known == concept);
    }

    /// Finds a concept by `exact`, which reads codes and IRIs, or else by name.
    fn find(
        &self,
        typed: &str,
        exact: fn(&str) -> Option<&'static Concept>,
    ) -> Option<&'static Concept> {
        exact(typed)
            .or_else(|| exact(&typed.to_lowercase().replacen("https://", "http://", 1)))
            .or_else(|| self.0.get(&comparable_name(typed)).copied().flatten())
    }
}

/// Returns the form in which names are compared. "Och", "and" and "&" do not count.
fn comparable_name(name: &str) -> String {
    let words = name.split_whitespace().map(unaccented);
    words.filter(|word| word != "och" && word != "and").collect()
}

/// Returns the data theme with this code, IRI or name.
pub fn theme(typed: &str) -> Option<&'static Concept> {
    THEME_NAMES.find(typed, concepts::theme)
}

/// Returns the IRI of the data theme with this code, IRI or name.
pub fn theme_iri(typed: &str) -> Option<String> {
    concepts::theme_iri(theme(typed)?.code)
}

/// Returns the access right with this code, IRI or name.
pub fn access_right(typed: &str) -> Option<&'static Concept> {
    ACCESS_NAMES.find(typed, concepts::access_right)
}

/// Returns the IRI of the access right with this code, IRI or name.
pub fn access_right_iri(typed: &str) -> Option<String> {
    concepts::access_right_iri(access_right(typed)?.code)
}

/// Returns the frequency with this code, IRI, name or ISO 8601 period.
pub fn frequency(typed: &str) -> Option<&'static Concept> {
    FREQUENCY_NAMES.find(typed, concepts::frequency)
}

/// Returns the IRI of the frequency with this code, IRI, name or ISO 8601 period.
pub fn frequency_iri(typed: &str) -> Option<String> {
    concepts::frequency_iri(frequency(typed)?.code)
}

/// Returns the language with this code, tag, IRI or name. `SE` finds none: it is the tag of
/// Northern Sami, but is more often typed for Swedish.
pub fn language(typed: &str) -> Option<&'static Concept> {
    if comparable_name(typed) == "se" {
        return None;
    }
    LANGUAGE_NAMES.find(&typed.replace('_', "-"), concepts::language)
}

/// Returns the planned availability with this code, IRI or name.
pub fn availability(typed: &str) -> Option<&'static Concept> {
    AVAILABILITY_NAMES.find(typed, concepts::availability)
}

/// Returns the IRI of the planned availability with this code, IRI or name.
pub fn availability_iri(typed: &str) -> Option<String> {
    concepts::availability_iri(availability(typed)?.code)
}

/// Returns the category of high-value data, or else the part of one, with this code, IRI or name.
pub fn high_value_category(typed: &str) -> Option<&'static Concept> {
    let exact = concepts::high_value_category;
    CATEGORY_NAMES.find(typed, exact).or_else(|| PART_NAMES.find(typed, exact))
}

/// Returns the IRI of the category of high-value data, or part of one, with this code, IRI or name.
pub fn high_value_iri(typed: &str) -> Option<String> {
    concepts::high_value_iri(high_value_category(typed)?.code)
}

#[cfg(test)]
mod tests {
    use super::*;

    type Lookup = fn(&str) -> Option<&'static Concept>;

    #[track_caller]
    fn assert_all_find(lookup: Lookup, code: &str, names: &[&str]) {
        for name in names {
            assert_eq!(lookup(name).map(|concept| concept.code), Some(code), "{name}");
        }
    }

    #[test]
    fn themes_are_found_as_people_type_them() {
        assert_all_find(theme, "ENVI", &["Miljö", "MILJO\u{308}", "miljo", " environment "]);
        assert_all_find(theme, "ENVI", &["Miljö (ENVI)"]);
        assert_all_find(
            theme,
            "ENVI",
            &["publications.europa.eu/resource/authority/DATA-THEME/envi/"],
        );
        assert_all_find(theme, "ECON", &["Ekonomi & finans", "ekonomi", "Economy and Finance"]);
    }

    #[test]
    fn access_rights_are_found_as_people_type_them() {
        assert_all_find(access_right, "NON_PUBLIC", &["Non-Public", "non public", "Ej offentlig"]);
    }

    #[test]
    fn frequencies_are_found_as_people_type_them() {
        assert_all_find(frequency, "MONTHLY", &["monthly", "Månadsvis", "varje månad", "R/P1M"]);
        assert_all_find(frequency, "AS_NEEDED", &["asNeeded", "Vid behov"]);
    }

    #[test]
    fn languages_are_found_as_people_type_them() {
        assert_all_find(language, "SWE", &["swe", "SV", "sv_SE", "Svenska", "swedish"]);
        assert_all_find(language, "DEU", &["ger", "tyska"]);
    }

    #[test]
    fn high_value_categories_are_found_as_people_type_them() {
        let names = ["statistik", "https://data.europa.eu/bna/C_E1DA4E07"];

        assert_all_find(high_value_category, "c_e1da4e07", &names);
    }

    #[test]
    fn unknown_and_ambiguous_names_find_nothing() {
        for name in ["", "och", "cyklar", "http://inspire.ec.europa.eu/theme/ENVI"] {
            assert_eq!(theme(name), None, "{name}");
        }
        assert_eq!(language("SE"), None);
        assert_eq!(language("samiska"), None);
        assert_eq!(frequency("biannual"), None);
    }

    #[test]
    fn published_values_are_not_read_by_label() {
        assert_eq!(super::super::published::theme("Miljö"), None);
    }

    #[test]
    fn every_label_finds_its_concept() {
        let vocabularies: [(&[Concept], Lookup); 4] = [
            (&THEMES, theme),
            (&ACCESS_RIGHTS, access_right),
            (&FREQUENCIES, frequency),
            (&LANGUAGES, language),
        ];

        for (concepts, lookup) in vocabularies {
            for concept in concepts {
                for name in [concept.code, concept.swedish, concept.english] {
                    assert_eq!(lookup(name), Some(concept), "{name}");
                }
            }
        }
    }

    #[test]
    fn every_alias_finds_its_concept() {
        for line in ALIASES.lines().filter(|line| !line.starts_with('#')) {
            let columns: Vec<_> = line.split('\t').collect();
            let [vocabulary, code, aliases] = columns.try_into().unwrap();
            let lookup: Lookup = match vocabulary {
                "data-theme" => theme,
                "access-right" => access_right,
                "frequency" => frequency,
                "language" => language,
                unknown => panic!("{unknown}"),
            };

            assert_all_find(lookup, code, &aliases.split(',').collect::<Vec<_>>());
        }
    }
}
