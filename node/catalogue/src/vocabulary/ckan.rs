//! Generates CKAN package names, tags and licence identifiers.
//!
//! Invariants:
//! - Names and tags follow CKAN's rules. A name has 2 to 100 of `a-z`, `0-9`, `-` and `_`. A tag
//!   has 2 to 100 letters, digits, spaces, `-`, `_` and `.`.
//! - A name ends in an identifier, and the words before it are only for readability. An old name
//!   therefore still resolves after the title has changed.

use std::collections::BTreeSet;

use dela_protocol::dcat::Resource;
use dela_protocol::id::{AgencyId, EntityId};

use super::licence;
use crate::text::is_uuid;

/// The maximum length of a name's slug. With the digits after it, it stays within CKAN's 100
/// characters.
const SLUG_CHARS_MAX: usize = 80;

/// The number of hexadecimal digits of the id at the end of a name. With 64 bits, accidental
/// collisions in a federation are negligible.
pub const NAME_DIGITS: usize = 16;

/// CKAN's limits on the length of a tag.
const TAG_CHARS_MAX: usize = 100;
const TAG_CHARS_MIN: usize = 2;

/// The maximum number of tags of one entry. Some list their whole table of contents as keywords.
const TAGS_MAX: usize = 200;

/// The languages of a title, in order of preference.
pub const LANGUAGES: &[&str] = &["sv", "en"];

/// The licence of a CKAN package.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PackageLicence {
    /// CKAN's id, such as `cc-by`, or Dela's key if CKAN has none.
    pub id: String,
    /// The display name: `CC BY 4.0`.
    pub title: String,
    /// The URL of its text.
    pub url: Option<String>,
    /// Whether it is open by the Open Definition.
    pub is_open: bool,
}

/// A licence in CKAN's own list.
#[derive(Debug, Clone, Copy)]
pub struct ListedLicence {
    /// Its id.
    pub id: &'static str,
    /// Its title.
    pub title: &'static str,
    /// The URL of its text, or empty for a group of licences.
    pub url: &'static str,
    /// Whether it is open by the Open Definition.
    pub is_open: bool,
}

const fn listed(
    id: &'static str,
    title: &'static str,
    url: &'static str,
    is_open: bool,
) -> ListedLicence {
    ListedLicence { id, title, url, is_open }
}

/// The licences in CKAN's list that a dataset can map to.
pub const LICENCES: &[ListedLicence] = &[
    listed("notspecified", "License not specified", "", false),
    listed(
        "odc-pddl",
        "Open Data Commons Public Domain Dedication and License (PDDL)",
        "http://www.opendefinition.org/licenses/odc-pddl",
        true,
    ),
    listed(
        "odc-odbl",
        "Open Data Commons Open Database License (ODbL)",
        "http://www.opendefinition.org/licenses/odc-odbl",
        true,
    ),
    listed(
        "odc-by",
        "Open Data Commons Attribution License",
        "http://www.opendefinition.org/licenses/odc-by",
        true,
    ),
    listed(
        "cc-zero",
        "Creative Commons CCZero",
        "http://www.opendefinition.org/licenses/cc-zero",
        true,
    ),
    listed(
        "cc-by",
        "Creative Commons Attribution",
        "http://www.opendefinition.org/licenses/cc-by",
        true,
    ),
    listed(
        "cc-by-sa",
        "Creative Commons Attribution Share-Alike",
        "http://www.opendefinition.org/licenses/cc-by-sa",
        true,
    ),
    listed("other-pd", "Other (Public Domain)", "", true),
    listed(
        "uk-ogl",
        "UK Open Government Licence (OGL)",
        "https://www.nationalarchives.gov.uk/doc/open-government-licence/version/3/",
        true,
    ),
    listed(
        "cc-nc",
        "Creative Commons Non-Commercial (Any)",
        "http://creativecommons.org/licenses/by-nc/2.0/",
        false,
    ),
];

/// Returns a licence of CKAN's list by its id.
pub fn listed_licence(id: &str) -> Option<&'static ListedLicence> {
    LICENCES.iter().find(|licence| licence.id == id)
}

/// Returns CKAN's id of a licence by any of its names.
pub fn licence_id_of(raw: &str) -> String {
    licence_id(&licence(raw).key)
}

/// Returns CKAN's id for a licence key. The id has no version, but the licence's URL keeps it.
fn licence_id(key: &str) -> String {
    let lower = key.to_lowercase();
    let id = match lower.as_str() {
        "none" | "" => "notspecified",
        "cc0-1.0" => "cc-zero",
        "cc-pdm-1.0" => "other-pd",
        "odbl-1.0" => "odc-odbl",
        "odc-by-1.0" => "odc-by",
        "pddl-1.0" => "odc-pddl",
        "ogl-uk-3.0" => "uk-ogl",
        nc if nc.starts_with("cc-by-nc") => "cc-nc",
        sa if sa.starts_with("cc-by-sa-") => "cc-by-sa",
        by if by.starts_with("cc-by-") && !by.starts_with("cc-by-nd") => "cc-by",
        _ => key,
    };
    id.to_owned()
}

/// Returns an entry's own licence, or else the first of its distributions, because a CKAN package
/// has only one.
pub fn licence_of(resource: &Resource) -> PackageLicence {
    let of_distributions =
        resource.distribution.iter().flat_map(|distribution| &distribution.license);
    let raw = resource.license.iter().chain(of_distributions).find(|raw| !raw.trim().is_empty());
    let normalised = raw.map(|raw| licence(raw));
    let id = licence_id(normalised.as_ref().map_or("", |normalised| &normalised.key));
    let listed = listed_licence(&id);
    let url = raw.and_then(|raw| {
        let is_address = raw.starts_with("http://") || raw.starts_with("https://");
        if is_address { Some(raw.clone()) } else { super::licence_iri(raw) }
    });

    PackageLicence {
        title: match (normalised, listed) {
            (Some(normalised), _) if id != "notspecified" => normalised.label,
            (_, Some(listed)) => listed.title.to_owned(),
            (_, None) => id.clone(),
        },
        is_open: listed.is_some_and(|listed| listed.is_open),
        url,
        id,
    }
}

/// Returns the name of an entry.
pub fn package_name(id: &EntityId, resource: &Resource) -> String {
    let title = resource.title_in(LANGUAGES).unwrap_or_default();
    slug_with_id(title, &id.to_string())
}

/// Returns the name of an agency.
pub fn organization_name(id: &AgencyId, title: &str) -> String {
    slug_with_id(title, &id.to_string())
}

fn slug_with_id(title: &str, digits: &str) -> String {
    let digits = digits.get(..NAME_DIGITS).unwrap_or(digits);
    let slug = slug(title);
    if slug.is_empty() { digits.to_owned() } else { format!("{slug}-{digits}") }
}

/// Extracts the id's hexadecimal digits from a name. An id, with or without dashes, is also
/// accepted as a name.
pub fn digits_of(name: &str) -> Option<String> {
    let lower = name.to_ascii_lowercase();
    let is_hex = |text: &str| text.bytes().all(|byte| byte.is_ascii_hexdigit());
    if [EntityId::BYTES * 2, AgencyId::BYTES * 2].contains(&lower.len()) && is_hex(&lower) {
        return Some(lower);
    }
    if is_uuid(&lower) {
        return Some(lower.replace('-', ""));
    }
    let last_part = lower.rsplit('-').next().unwrap_or_default();
    (last_part.len() == NAME_DIGITS && is_hex(last_part)).then(|| last_part.to_owned())
}

/// Formats the first 128 bits of an id as a UUID, as CKAN writes ids.
pub fn uuid(id: &[u8]) -> String {
    let digits = data_encoding::HEXLOWER.encode(id.get(..16).unwrap_or(id));
    let part = |range: core::ops::Range<usize>| digits.get(range).unwrap_or_default();
    [part(0..8), part(8..12), part(12..16), part(16..20), part(20..32)].join("-")
}

/// Converts a title to a URL slug.
fn slug(title: &str) -> String {
    let mut slug = String::new();
    for c in title.chars().flat_map(char::to_lowercase) {
        let plain = match c {
            'a'..='z' | '0'..='9' => c,
            'å' | 'ä' | 'à' | 'á' | 'â' | 'æ' => 'a',
            'ö' | 'ø' | 'ó' | 'ô' => 'o',
            'é' | 'è' | 'ê' | 'ë' => 'e',
            'ü' | 'ú' => 'u',
            'í' | 'ï' => 'i',
            // Combining accents, from text in decomposed form.
            '\u{300}'..='\u{36f}' => continue,
            _ => '-',
        };
        let is_needless_hyphen = plain == '-' && (slug.is_empty() || slug.ends_with('-'));
        if !is_needless_hyphen {
            slug.push(plain);
        }
        if slug.len() >= SLUG_CHARS_MAX {
            break;
        }
    }
    slug.trim_end_matches('-').to_owned()
}

/// Converts a keyword to a valid CKAN tag. Returns `None` if too little of it remains.
pub fn tag(keyword: &str) -> Option<String> {
    let allowed = |c: char| c.is_alphanumeric() || matches!(c, '-' | '_' | '.');
    let words = keyword.split(|c: char| !allowed(c)).filter(|word| !word.is_empty());
    let joined = words.collect::<Vec<_>>().join(" ");
    let tag: String = joined.chars().take(TAG_CHARS_MAX).collect();
    let tag = tag.trim_end();
    (tag.chars().count() >= TAG_CHARS_MIN).then(|| tag.to_owned())
}

/// Returns the tags of an entry: its keywords in all languages, each once.
pub fn tags_of(resource: &Resource) -> BTreeSet<String> {
    resource.keyword.iter().filter_map(|keyword| tag(&keyword.text)).take(TAGS_MAX).collect()
}

#[cfg(test)]
mod tests {
    use dela_protocol::dcat::{Distribution, Text};

    use super::*;

    const ID: EntityId = EntityId::from_bytes([0xab; 16]);

    fn dataset_titled(title: &str) -> Resource {
        Resource {
            title: vec![Text { text: title.to_owned(), language: None }],
            ..Resource::default()
        }
    }

    #[test]
    fn a_package_name_is_a_slug_that_ends_with_the_digits_of_the_id() {
        let id = EntityId::from_bytes([0xab; 16]);
        for (title, name) in [
            ("Luftkvalitet i realtid", "luftkvalitet-i-realtid-abababababababab"),
            ("  Åsa & Östens \"vägar\" (2024)! ", "asa-ostens-vagar-2024-abababababababab"),
            ("fo\u{308}rskolor", "forskolor-abababababababab"),
            ("数据", "abababababababab"),
            ("", "abababababababab"),
        ] {
            assert_eq!(package_name(&id, &dataset_titled(title)), name);
            assert_eq!(digits_of(name).as_deref(), Some("abababababababab"));
        }
    }

    #[test]
    fn a_package_name_has_at_most_100_bytes() {
        let name = package_name(&ID, &dataset_titled(&"å-".repeat(500)));

        assert!(name.len() <= 100, "{name}");
    }

    #[test]
    fn a_uuid_resolves_to_its_id() {
        let uuid = uuid(ID.as_bytes());

        assert_eq!(uuid, "abababab-abab-abab-abab-abababababab");
        assert_eq!(digits_of(&uuid), Some(ID.to_string()));
    }

    #[test]
    fn a_name_without_sixteen_hex_digits_has_no_id() {
        for name in ["", "luft", "luft-2024", "luft-abababababababa", "å-abababababababå"] {
            assert_eq!(digits_of(name), None, "{name}");
        }
    }

    #[test]
    fn keywords_become_tags() {
        assert_eq!(tag("luft"), Some("luft".to_owned()));
        assert_eq!(tag(" luft, vatten (och) mark "), Some("luft vatten och mark".to_owned()));
        assert_eq!(tag("c"), None);
        assert_eq!(tag("<>"), None);
        assert_eq!(tag(&"å".repeat(500)).unwrap().chars().count(), TAG_CHARS_MAX);
    }

    fn dataset_licensed(licence: &str) -> Resource {
        let distribution =
            Distribution { license: vec![licence.to_owned()], ..Distribution::default() };
        Resource { distribution: vec![distribution], ..Resource::default() }
    }

    #[test]
    fn a_licence_keeps_its_version_in_its_title_and_url() {
        let licence = licence_of(&dataset_licensed("http://creativecommons.org/licenses/by/4.0/"));

        assert_eq!(licence.id, "cc-by");
        assert_eq!(licence.title, "CC BY 4.0");
        assert_eq!(licence.url.as_deref(), Some("http://creativecommons.org/licenses/by/4.0/"));
        assert!(licence.is_open);
    }

    #[test]
    fn licences_have_the_ids_of_ckan() {
        assert_eq!(licence_of(&dataset_licensed("CC0")).id, "cc-zero");
        assert_eq!(licence_of(&dataset_licensed("cc-by-nc-sa")).id, "cc-nc");
        assert_eq!(licence_of(&dataset_licensed("cc-by-nd")).id, "CC-BY-ND-4.0");
        assert_eq!(licence_of(&dataset_licensed("odbl")).id, "odc-odbl");
    }

    #[test]
    fn a_missing_licence_is_not_specified() {
        let licence = licence_of(&Resource::default());

        assert_eq!(licence.id, "notspecified");
        assert_eq!(licence.url, None);
        assert!(!licence.is_open);
    }

    #[test]
    fn custom_terms_are_not_open() {
        assert!(!licence_of(&dataset_licensed("Fri användning")).is_open);
    }
}
