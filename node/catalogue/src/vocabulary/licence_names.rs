//! Reads the name of a licence as people type it: an SPDX id, a short name, a full name in Swedish
//! or English, or the URL of its text without a scheme.
//!
//! Invariant: a version is never guessed, and a name with a word that is not understood names no
//! licence, because that word may be a further condition.

use super::names::unaccented;
use super::{OTHER, comparable_iri, licence};

/// The result of reading a licence's name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum LicenceName {
    /// One licence, by its key: `CC-BY-4.0`.
    Key(String),
    /// A licence with several versions, by the part of their keys before the version: `CC-BY-`.
    Unversioned(String),
    /// No known licence.
    Unknown,
}

/// The sites whose URLs name a licence. On another site, `/cc0` may be a page of custom terms.
const SITES: [&str; 10] = [
    "creativecommons.org/",
    "opendatacommons.org/",
    "spdx.org/",
    "opensource.org/",
    "opendefinition.org/",
    "publications.europa.eu/",
    "data.norge.no/",
    "nationalarchives.gov.uk/",
    "govdata.de/",
    "apache.org/",
];

/// Words that do not distinguish one licence from another.
const FILLERS: [&str; 13] = [
    "license",
    "licence",
    "licens",
    "licensen",
    "international",
    "internationell",
    "universal",
    "universell",
    "unported",
    "generic",
    "version",
    "v",
    "the",
];

/// Full names, folded and without [`FILLERS`], and their short names. A name comes before any name
/// that it contains.
const PHRASES: [(&str, &str); 25] = [
    ("creativecommons", "cc"),
    ("opendatacommonsopendatabase", "odbl"),
    ("opendatacommonsattribution", "odcby"),
    ("opendatacommonspublicdomaindedicationand", "pddl"),
    ("opendatabase", "odbl"),
    ("odblodbl", "odbl"),
    ("opengovernment", "ogl"),
    ("europeanunionpublic", "eupl"),
    ("publicdomaindedication", ""),
    ("attribution", "by"),
    ("erkannande", "by"),
    ("sharealike", "sa"),
    ("delalika", "sa"),
    ("noncommercial", "nc"),
    ("ickekommersiell", "nc"),
    ("noderivatives", "nd"),
    ("noderivs", "nd"),
    ("ingabearbetningar", "nd"),
    ("sverige", "se"),
    ("sweden", "se"),
    ("cccc", "cc"),
    ("cczero", "cc0"),
    ("ccnoll", "cc0"),
    ("ccpublicdomainmark", "pdm"),
    ("publicdomainmark", "pdm"),
];

/// Licences with one version, which [`licence`] does not know with its number.
const FIRST_VERSIONS: [&str; 5] = ["cc0", "pdm", "odbl", "pddl", "odcby"];

/// Reads the name of a licence.
pub fn licence_name(typed: &str) -> LicenceName {
    let name = comparable_iri(typed);
    if SITES.iter().any(|site| name.starts_with(site)) {
        return match name.strip_prefix("creativecommons.org/licenses/") {
            Some(conditions) if !conditions.contains('/') => {
                from_words(&format!("cc {conditions}"))
            }
            _ => require_stated_version(licence(name.trim_end_matches(".html")).key, &name),
        };
    }
    if name.contains('/') {
        return LicenceName::Unknown;
    }

    // "Attribution 4.0 (CC BY 4.0)" and "CC BY 4.0 (Attribution)" name one licence twice.
    let Some((first, second)) = name.strip_suffix(')').and_then(|rest| rest.split_once('(')) else {
        return from_words(&name);
    };
    match (from_words(first), from_words(second)) {
        (one, other) if one == other => one,
        (LicenceName::Key(key), LicenceName::Unversioned(start))
        | (LicenceName::Unversioned(start), LicenceName::Key(key))
            if is_version_of(&key, &start) =>
        {
            LicenceName::Key(key)
        }
        _ => from_words(&name),
    }
}

/// Returns whether a key is that of a version of a [`LicenceName::Unversioned`] licence.
pub fn is_version_of(key: &str, start: &str) -> bool {
    key.strip_prefix(start).is_some_and(|rest| rest.starts_with(|c: char| c.is_ascii_digit()))
}

fn from_words(text: &str) -> LicenceName {
    let name = abbreviate(text);
    let name = without_only_version(&name);

    // Public domain may mean CC0 or the Public Domain Mark, and the IGO licences have no keys.
    // `licence` would also drop a condition after the version, taking it for a country.
    let has_late_condition = ["sa", "nc", "nd"].iter().any(|condition| {
        name.strip_suffix(condition)
            .is_some_and(|rest| rest.ends_with(|c: char| c.is_ascii_digit()))
    });
    if name == "publicdomain" || name.ends_with("igo") || has_late_condition {
        return LicenceName::Unknown;
    }
    require_stated_version(licence(name).key, name)
}

/// Reduces a name to its short form in letters and digits, such as `ccby40`.
fn abbreviate(text: &str) -> String {
    let mut name = String::new();
    let words = text.split([' ', '\u{a0}', '-', '_', '(', ')', ',']).map(unaccented);
    for word in words.filter(|word| !FILLERS.contains(&word.as_str())) {
        let version = word.strip_prefix('v').filter(|digits| digits.parse::<u8>().is_ok());
        name.push_str(version.unwrap_or(&word));
    }

    for (phrase, abbreviation) in PHRASES {
        name = name.replace(phrase, abbreviation);
    }
    if name.starts_with("by") {
        name.insert_str(0, "cc");
    }
    name
}

/// Removes the version from the short name of one of the [`FIRST_VERSIONS`].
fn without_only_version(name: &str) -> &str {
    let is_version_1 = |licence: &&str| {
        name.strip_prefix(*licence).is_some_and(|version| ["1", "10"].contains(&version))
    };
    FIRST_VERSIONS.into_iter().find(is_version_1).unwrap_or(name)
}

/// Checks that `name` states the version in `key`, which [`licence`] assumes if it is missing.
fn require_stated_version(key: String, name: &str) -> LicenceName {
    if ["", "none", OTHER].contains(&key.as_str()) {
        return LicenceName::Unknown;
    }
    let has_versions = ["CC-BY-", "NLOD-", "OGL-UK-", "IODL-", "EUPL-", "Apache-"]
        .iter()
        .any(|start| key.starts_with(start));
    if has_versions && !name.contains(|c: char| c.is_ascii_digit()) {
        return LicenceName::Unversioned(key.chars().take_while(|c| !c.is_ascii_digit()).collect());
    }
    LicenceName::Key(key)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_licence_is_read_by_any_common_name() {
        let names_by_key: [(&str, &[&str]); 7] = [
            (
                "CC-BY-4.0",
                &[
                    "CC BY 4.0",
                    "cc-by 4",
                    "CC\u{2011}BY\u{a0}4,0",
                    "CC_BY_4_0",
                    "CC BY v4.0",
                    "Creative Commons Attribution 4.0 International",
                    "Creative Commons CC BY 4.0",
                    "Creative Commons Erka\u{308}nnande 4.0 Internationell (CC BY 4.0)",
                    "CC BY 4.0 (Attribution)",
                    "www.creativecommons.org/licenses/by/4.0/deed.sv",
                    "https://spdx.org/licenses/CC-BY-4.0.html",
                ],
            ),
            ("CC-BY-SA-4.0", &["cc by-sa 4.0", "Erkännande-DelaLika 4.0"]),
            ("CC-BY-NC-ND-4.0", &["Attribution-NonCommercial-NoDerivatives 4.0 International"]),
            ("CC-BY-2.5-SE", &["CC BY 2.5 SE", "Erkännande 2.5 Sverige"]),
            (
                "CC0-1.0",
                &[
                    "cc0",
                    "CC 0",
                    "CC0 1.0 Universal",
                    "Creative Commons Zero v1.0 Universal",
                    "Creative Commons CCZero",
                    "CC0 1.0 (Public Domain Dedication)",
                ],
            ),
            ("ODbL-1.0", &["odbl", "Open Database License (ODbL) v1.0", "Open Database License"]),
            ("Apache-2.0", &["Apache License, Version 2.0"]),
        ];
        for (key, names) in names_by_key {
            for name in names {
                assert_eq!(licence_name(name), LicenceName::Key(key.to_owned()), "{name}");
            }
        }
    }

    #[test]
    fn a_version_is_not_guessed() {
        for (name, key_prefix) in [
            ("CC BY", "CC-BY-"),
            ("Creative Commons Attribution Share-Alike", "CC-BY-SA-"),
            ("creativecommons.org/licenses/by/", "CC-BY-"),
            ("NLOD", "NLOD-"),
        ] {
            assert_eq!(
                licence_name(name),
                LicenceName::Unversioned(key_prefix.to_owned()),
                "{name}"
            );
        }
    }

    #[test]
    fn a_licence_with_more_conditions_is_not_a_version() {
        assert!(is_version_of("CC-BY-2.5-SE", "CC-BY-"));
        assert!(!is_version_of("CC-BY-SA-4.0", "CC-BY-"));
    }

    #[test]
    fn other_terms_are_not_taken_for_a_known_licence() {
        for name in [
            "",
            "Creative Commons",
            "public domain",
            "CC BY 5.0",
            "CC BY 4.0 SA",
            "CC BY 4.0 (endast forskning)",
            "CC BY 4.0 (CC0)",
            "CC0/CC BY 4.0",
            "aby.example/villkor/cc0",
            "unknown",
        ] {
            assert_eq!(licence_name(name), LicenceName::Unknown, "{name}");
        }
    }
}
