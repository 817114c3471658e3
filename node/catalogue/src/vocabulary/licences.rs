//! Normalises licences, so that every spelling of a licence maps to the same key.
//!
//! Invariant: a key is the name of a licence, `none`, or [`OTHER`] for an agency's own terms. It is
//! never a URL or free text.

use std::cell::RefCell;
use std::collections::HashMap;
use std::sync::LazyLock;

use super::{Licence, OTHER, ValueCache, comparable_iri, squeezed, unknown_label, written};
use crate::language::{Language, words};

/// A known licence: its key, label, IRI and other spellings, each without a scheme or reduced to
/// letters and digits. The Creative Commons BY licences are parsed instead.
struct Known(&'static str, &'static str, &'static str, &'static [&'static str]);

const KNOWN: &[Known] = &[
    Known(
        "CC0-1.0",
        "CC0 1.0",
        "http://creativecommons.org/publicdomain/zero/1.0/",
        &["cc0", "cc010", "cczero", "creativecommonszero", "publicdomaincc0", "cc0publicdomain"],
    ),
    Known(
        "CC-PDM-1.0",
        "Public Domain Mark 1.0",
        "http://creativecommons.org/publicdomain/mark/1.0/",
        &["pdm", "publicdomainmark", "publicdomain"],
    ),
    Known(
        "ODbL-1.0",
        "ODbL 1.0",
        "http://opendatacommons.org/licenses/odbl/1-0/",
        &[
            "odbl",
            "odbl10",
            "odcodbl",
            "odcbl",
            "opendatacommons.org/licenses/odbl",
            "opendatacommons.org/licenses/odbl/1.0",
        ],
    ),
    Known(
        "ODC-By-1.0",
        "ODC-BY 1.0",
        "http://opendatacommons.org/licenses/by/1-0/",
        &[
            "odcby",
            "odcby10",
            "opendatacommons.org/licenses/by",
            "opendatacommons.org/licenses/by/1.0",
        ],
    ),
    Known(
        "PDDL-1.0",
        "PDDL 1.0",
        "http://opendatacommons.org/licenses/pddl/1-0/",
        &[
            "pddl",
            "odcpddl",
            "opendatacommons.org/licenses/pddl",
            "opendatacommons.org/licenses/pddl/1.0",
        ],
    ),
    Known(
        "NLOD-2.0",
        "NLOD 2.0",
        "http://data.norge.no/nlod/no/2.0",
        &["nlod20", "nlod2", "data.norge.no/nlod/en/2.0", "data.norge.no/nlod"],
    ),
    Known(
        "NLOD-1.0",
        "NLOD 1.0",
        "http://data.norge.no/nlod/no/1.0",
        &["nlod", "nlod10", "data.norge.no/nlod/en/1.0"],
    ),
    Known(
        "OGL-UK-3.0",
        "OGL 3.0",
        "http://www.nationalarchives.gov.uk/doc/open-government-licence/version/3/",
        &["ogl", "ogl3", "ogl30", "ukogl", "nationalarchives.gov.uk/doc/open-government-licence"],
    ),
    Known(
        "OGL-UK-2.0",
        "OGL 2.0",
        "http://www.nationalarchives.gov.uk/doc/open-government-licence/version/2/",
        &["ogl2", "ogl20"],
    ),
    Known(
        "OGL-UK-1.0",
        "OGL 1.0",
        "http://www.nationalarchives.gov.uk/doc/open-government-licence/version/1/",
        &["ogl1", "ogl10"],
    ),
    Known(
        "DL-DE-BY-2.0",
        "Datenlizenz Deutschland 2.0",
        "http://www.govdata.de/dl-de/by-2-0",
        &["dldeby20", "dldeby2", "dcat-ap.de/def/licenses/dl-by-de/2.0"],
    ),
    Known(
        "DL-DE-ZERO-2.0",
        "Datenlizenz Deutschland Zero 2.0",
        "http://www.govdata.de/dl-de/zero-2-0",
        &["dldezero20", "dldezero2", "dcat-ap.de/def/licenses/dl-zero-de/2.0"],
    ),
    Known(
        "etalab-2.0",
        "Licence Ouverte 2.0",
        "https://www.etalab.gouv.fr/licence-ouverte-open-licence",
        &["etalab20", "etalab2", "lov2", "frlo", "licenceouverte"],
    ),
    Known(
        "IODL-2.0",
        "IODL 2.0",
        "http://www.dati.gov.it/iodl/2.0",
        &["iodl", "iodl20", "iodl2", "formez.it/iodl/2.0"],
    ),
    Known(
        "COM-REUSE",
        "Europeiska kommissionens villkor",
        "http://publications.europa.eu/resource/authority/licence/COM_REUSE",
        &["comreuse", "europeancommissionreusenotice"],
    ),
    Known(
        "US-PD",
        "U.S. Public Domain",
        "http://www.usa.gov/publicdomain/label/1.0/",
        &["uspd", "uspublicdomain", "usgov", "usgovernmentwork", "usa.gov/government-works"],
    ),
    Known(
        "EUPL-1.2",
        "EUPL 1.2",
        "https://joinup.ec.europa.eu/collection/eupl/eupl-text-eupl-12",
        &["eupl", "eupl12"],
    ),
    Known("MIT", "MIT", "https://opensource.org/licenses/MIT", &["mit", "mitlicense"]),
    Known(
        "Apache-2.0",
        "Apache 2.0",
        "http://www.apache.org/licenses/LICENSE-2.0",
        &["apache", "apache2", "apache20", "apache.org/licenses/license-2.0.html"],
    ),
    Known(
        OTHER,
        "Egna villkor",
        "https://dataportal.se/concepts/licensecategories/otherlicense",
        &["otherlicense", "annan", "annanlicens", "egnavillkor", "ownterms"],
    ),
    Known(
        "none",
        "Ingen licens angiven",
        "https://dataportal.se/concepts/licensecategories/nolicense",
        &["nolicense", "notspecified", "ingenlicens", "undefined", "null", "unknown", "notset"],
    ),
];

/// The combinations of Creative Commons conditions. Each precedes its own prefixes.
const CONDITIONS: &[&str] = &["by-nc-nd", "by-nc-sa", "by-nc", "by-nd", "by-sa", "by"];

/// Normalises a published licence. An agency's own terms keep their text as the label, unless they
/// are a URL.
pub fn licence(raw: &str) -> Licence {
    if let Some((key, label)) = known_key_and_label(raw) {
        return Licence { key, label };
    }
    let written = written(raw);
    let (key, label) = match &*written {
        "" | "http://" | "https://" => ("", String::new()),
        address if address.contains("://") || address.starts_with("www.") => {
            (OTHER, licence_label(OTHER, Language::Swedish))
        }
        text => (OTHER, unknown_label(text)),
    };
    Licence { key: key.to_owned(), label }
}

/// Returns the display name of the licence with this key.
pub fn licence_label(key: &str, language: Language) -> String {
    let label = match key {
        OTHER => words("Egna villkor", "Own terms"),
        "none" => words("Ingen licens angiven", "No licence stated"),
        "COM-REUSE" => {
            words("Europeiska kommissionens villkor", "Terms of the European Commission")
        }
        _ => return licence(key).label,
    };
    label.text(language).to_owned()
}

/// Returns the key and label of a licence by any of its names.
fn known_key_and_label(raw: &str) -> Option<(String, String)> {
    thread_local! {
        static KNOWN: RefCell<ValueCache<Option<(String, String)>>> = ValueCache::new();
    }
    KNOWN.with(|known| ValueCache::get_or_read(known, raw, parse_key_and_label))
}

fn parse_key_and_label(raw: &str) -> Option<(String, String)> {
    let name = comparable_iri(raw);
    if let Some(found) = parse_creative_commons_url(&name) {
        return Some(found);
    }
    // The EU's vocabulary and others have the licence's name in the last segment.
    let last_segment = name.rsplit(['/', '#']).next().unwrap_or_default();
    let short_name = squeezed(last_segment);
    if let Some(found) = parse_creative_commons_name(&short_name) {
        return Some(found);
    }
    let Known(key, label, ..) = NAMES.get(&name).or_else(|| NAMES.get(&short_name))?;
    Some(((*key).to_owned(), (*label).to_owned()))
}

/// The licences by each of their names; no two share one.
static NAMES: LazyLock<HashMap<String, &Known>> = LazyLock::new(|| {
    let each = |known: &'static Known| {
        let Known(key, _, iri, others) = known;
        let others = others.iter().map(|other| (*other).to_owned());
        others.chain([squeezed(key), comparable_iri(iri)]).map(move |name| (name, known))
    };
    KNOWN.iter().flat_map(each).collect()
});

/// Returns the IRI that Swedish catalogues use for a licence, given any of its names. Returns
/// `None` if it is unknown.
pub fn licence_iri(raw: &str) -> Option<String> {
    let (key, _) = known_key_and_label(raw)?;
    if let Some(Known(_, _, iri, _)) = KNOWN.iter().find(|Known(known, ..)| *known == key) {
        return Some((*iri).to_owned());
    }
    // The other keys are those of Creative Commons, such as `CC-BY-2.5-SE` for `by/2.5/se`.
    let lower = key.to_lowercase();
    let name = lower.strip_prefix("cc-")?;
    let condition = CONDITIONS.iter().find(|condition| name.starts_with(**condition))?;
    let version = name.strip_prefix(condition)?.strip_prefix('-')?;
    let path = version.replacen('-', "/", 1);
    Some(format!("http://creativecommons.org/licenses/{condition}/{path}/"))
}

/// Parses a creativecommons.org URL, for any page of the licence.
fn parse_creative_commons_url(name: &str) -> Option<(String, String)> {
    let path = name.strip_prefix("creativecommons.org/")?;
    let mut parts = path.split('/');
    match (parts.next()?, parts.next()?) {
        ("publicdomain", "zero") => Some(("CC0-1.0".to_owned(), "CC0 1.0".to_owned())),
        ("publicdomain", "mark") => {
            Some(("CC-PDM-1.0".to_owned(), "Public Domain Mark 1.0".to_owned()))
        }
        ("licenses" | "licences", condition) if CONDITIONS.contains(&condition) => {
            // In a URL from a badly filled template, the version comes later.
            let version = parts.find(|part| is_version(part))?;
            let after_version = parts.next();
            // Before 4.0, this is the jurisdiction of a ported licence. From 4.0, it is only the
            // language of the page.
            let country = after_version
                .filter(|part| part.len() == 2 && !version.starts_with('4'))
                .map(str::to_uppercase);
            Some(creative_commons_key_and_label(condition, version, country.as_deref()))
        }
        _ => None,
    }
}

/// Returns whether a text is a version such as `4.0`.
fn is_version(text: &str) -> bool {
    matches!(text.as_bytes(), [b'0'..=b'9', b'.', b'0'..=b'9'])
}

/// Parses a short name that is reduced to letters and digits: `ccby40`, `ccbysa40`, `ccby`.
fn parse_creative_commons_name(squeezed_name: &str) -> Option<(String, String)> {
    let name = squeezed_name
        .strip_prefix("cc")
        .or_else(|| squeezed_name.strip_prefix("creativecommons"))?;
    let condition = CONDITIONS.iter().find(|condition| name.starts_with(&squeezed(condition)))?;
    let rest = name.strip_prefix(&squeezed(condition))?;
    let version_length = rest.find(|c: char| !c.is_ascii_digit()).unwrap_or(rest.len());
    let (digits, country) = rest.split_at_checked(version_length)?;

    let version = match digits {
        // Without a version the newest is meant, as in CKAN's list.
        "" | "40" | "4" => "4.0",
        "30" | "3" => "3.0",
        "25" => "2.5",
        "20" | "2" => "2.0",
        "10" | "1" => "1.0",
        _ => return None,
    };

    // The jurisdiction of a ported licence. There are none from 4.0.
    let country = match country.len() {
        0 => None,
        _ if country == "int" || country == "igo" => None,
        2 if !digits.is_empty() => (version != "4.0").then(|| country.to_uppercase()),
        _ => return None,
    };
    Some(creative_commons_key_and_label(condition, version, country.as_deref()))
}

fn creative_commons_key_and_label(
    condition: &str,
    version: &str,
    country: Option<&str>,
) -> (String, String) {
    let condition = condition.to_uppercase();
    let (dash, space) = match country {
        Some(country) => (format!("-{country}"), format!(" {country}")),
        None => (String::new(), String::new()),
    };
    (format!("CC-{condition}-{version}{dash}"), format!("CC {condition} {version}{space}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_way_of_writing_a_licence_leads_to_one_key() {
        let spellings_by_key = [
            (
                "CC0-1.0",
                &[
                    "http://creativecommons.org/publicdomain/zero/1.0/",
                    "https://creativecommons.org/publicdomain/zero/1.0/deed.sv",
                    "https://www.creativecommons.org/publicdomain/zero/1.0",
                    "http://publications.europa.eu/resource/authority/licence/CC0",
                    "CC0",
                    "cc0 1.0",
                    "cc-zero",
                ][..],
            ),
            (
                "CC-BY-4.0",
                &[
                    "http://creativecommons.org/licenses/by/4.0/",
                    "https://creativecommons.org/licenses/by/4.0/deed.sv",
                    "https://creativecommons.org/licenses/by/4.0/legalcode",
                    "https://creativecommons.org/licenses/by/4.0/no/",
                    "http://creativecommons.org/licenses/by/4.y/4.0/no/",
                    "http://publications.europa.eu/resource/authority/licence/CC_BY_4_0",
                    "CC-BY-4.0",
                    "CC BY",
                    "cc-by",
                ],
            ),
            ("CC-BY-2.5-SE", &["http://creativecommons.org/licenses/by/2.5/se"]),
            (
                "CC-BY-SA-4.0",
                &[
                    "https://creativecommons.org/licenses/by-sa/4.0/deed.sv",
                    "http://publications.europa.eu/resource/authority/licence/CC_BYSA_4_0",
                    "cc-by-sa",
                ],
            ),
            ("ODbL-1.0", &["https://opendatacommons.org/licenses/odbl/", "odc-odbl", "ODbL"]),
            (
                "CC-BY-SA-3.0-NO",
                &["http://creativecommons.org/licenses/by-sa/3.0/no/", "CC-BY-SA-3.0-NO"],
            ),
            ("OGL-UK-2.0", &["http://publications.europa.eu/resource/authority/licence/OGL_2_0"]),
            (
                "NLOD-2.0",
                &["https://data.norge.no/nlod/no/2.0", "http://data.norge.no/nlod/", "NLOD 2.0"],
            ),
            ("none", &["https://dataportal.se/concepts/licensecategories/nolicense"]),
        ];
        for (key, spellings) in spellings_by_key {
            for spelling in spellings {
                assert_eq!(licence(spelling).key, key, "{spelling}");
            }
        }
    }

    #[test]
    fn custom_terms_in_text_are_their_own_label() {
        let text = "Fri användning, ange källa";

        assert_eq!(licence(text), Licence { key: OTHER.to_owned(), label: text.to_owned() });
    }

    #[test]
    fn custom_terms_at_a_url_get_a_generic_label() {
        let own_terms = Licence { key: OTHER.to_owned(), label: "Egna villkor".to_owned() };

        assert_eq!(licence("https://norrvik.example/villkor"), own_terms);
        assert_eq!(licence("http://relative.invalid/www.x.example/v"), own_terms);
        assert_eq!(licence_label(OTHER, Language::English), "Own terms");
    }

    #[test]
    fn an_unknown_licence_counts_as_custom_terms() {
        for raw in ["cc", "ccby99", "http://purl.org/dc/terms/license", "🙂"] {
            assert_eq!(licence(raw).key, OTHER, "{raw}");
        }
    }

    #[test]
    fn a_blank_licence_has_no_key() {
        for raw in ["", "http://", "http://relative.invalid/", " "] {
            assert_eq!(licence(raw).key, "", "{raw}");
        }
    }

    #[test]
    fn names_map_to_the_iris_that_sweden_requires() {
        for (name, iri) in [
            ("CC0-1.0", Some("http://creativecommons.org/publicdomain/zero/1.0/")),
            ("cc by 4.0", Some("http://creativecommons.org/licenses/by/4.0/")),
            ("CC-BY-2.5-SE", Some("http://creativecommons.org/licenses/by/2.5/se/")),
            ("CC-BY-NC-SA-4.0", Some("http://creativecommons.org/licenses/by-nc-sa/4.0/")),
            ("Fri användning", None),
        ] {
            assert_eq!(licence_iri(name).as_deref(), iri, "{name}");
        }
    }

    #[test]
    fn a_key_round_trips_through_its_iri() {
        for key in ["CC0-1.0", "CC-BY-4.0", "ODbL-1.0", "CC-BY-2.5-SE", "NLOD-2.0", "MIT"] {
            assert_eq!(licence(&licence_iri(key).unwrap()).key, key);
        }
    }
}
