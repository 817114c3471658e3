//! Finds the values of an ISO record: its texts, languages, dates and responsible parties.
//!
//! Each path covers both ISO 19139 and ISO 19115-3.

use std::collections::{BTreeSet, HashMap};

use dela_protocol::dcat::term;

use super::xml::Element;
use crate::calendar::Day;
use crate::{rdf, vocabulary};

/// The bibliographic language codes of ISO 639-2 that differ from the terminological ones.
const BIBLIOGRAPHIC: [(&str, &str); 9] = [
    ("cze", "ces"),
    ("dut", "nld"),
    ("fre", "fra"), // typos: svenska
    ("ger", "deu"),
    ("gre", "ell"),
    ("ice", "isl"),
    ("per", "pes"),
    ("rum", "ron"),
    ("slo", "slk"),
];

/// The scopes that describe data. The others are software, documents, attributes and the like.
const DATA_SCOPES: [&str; 8] = [
    "dataset",
    "nongeographicdataset",
    "tile",
    "coverage",
    "product",
    "collection",
    "aggregate",
    "model",
];

/// The roles from which the publisher is taken, in order of preference.
const PUBLISHING_ROLES: [&str; 5] =
    ["owner", "publisher", "custodian", "originator", "pointOfContact"];

/// The maximum length of a language code or tag (RFC 5646, 4.4.1). Every text repeats it.
const LANGUAGE_BYTES_MAX: usize = 35;

/// A text and its language tag.
pub(super) type Text = (String, Option<String>);

/// A metadata record.
pub(super) struct Record<'a> {
    pub(super) root: &'a Element,
    /// The identification section.
    pub(super) about: &'a Element,
    language: Option<String>,
    locales: HashMap<&'a str, String>,
}

/// An organisation in a role.
pub(super) struct Party<'a> {
    pub(super) role: &'a str,
    pub(super) name: Vec<Text>,
    pub(super) anchor: Option<&'a str>,
    pub(super) email: Option<&'a str>,
    pub(super) telephone: Option<&'a str>,
    /// Whether it is responsible for the metadata instead of the resource.
    pub(super) is_for_metadata: bool,
}

/// Returns the identifier of a record.
pub(super) fn identifier(root: &Element) -> Option<&str> {
    root.value_at("fileIdentifier").or_else(|| root.value_at("metadataIdentifier/*/code"))
}

impl<'a> Record<'a> {
    /// Returns `None` if the record has no identification section.
    pub(super) fn new(root: &'a Element) -> Option<Self> {
        let about = root.all("identificationInfo/*").into_iter().next()?;
        let code = root.value_at("language").or_else(|| root.value_at("defaultLocale/*/language"));
        let id_and_tag = |element: &'a Element| {
            let id = element.attribute("id")?;
            Some((id, language_tag_of(element.value_at("languageCode|language")?)?))
        };
        let locales = root.all("locale|defaultLocale|otherLocale/*");
        let locales = locales.into_iter().filter_map(id_and_tag).collect();
        Some(Self { root, about, language: code.and_then(language_tag_of), locales })
    }

    pub(super) fn scope(&self) -> &'a str {
        let scope = self.root.value_at("hierarchyLevel");
        scope.or_else(|| self.root.value_at("metadataScope/*/resourceScope")).unwrap_or("dataset")
    }

    /// Returns the DCAT class of the resource, if it has one.
    pub(super) fn class(&self) -> Option<&'static str> {
        let scope = self.scope().to_lowercase();
        if scope == "service" || self.about.name.ends_with("ServiceIdentification") {
            Some(term::DCAT_DATA_SERVICE)
        } else if scope == "series" {
            Some(term::DCAT_DATASET_SERIES)
        } else {
            DATA_SCOPES.contains(&&*scope).then_some(term::DCAT_CLASS_DATASET)
        }
    }

    /// Returns the text of a property, once in each language.
    pub(super) fn texts(&self, property: &Element) -> Vec<Text> {
        let main = property.children.iter().map(|child| (child.text(), self.language.clone()));
        let translations = property.all("PT_FreeText/textGroup/*").into_iter().map(|translation| {
            let locale =
                translation.attribute("locale").unwrap_or_default().trim_start_matches('#');
            let stated = self.locales.get(locale).cloned();
            (
                translation.text(),
                stated.or_else(|| language_tag_of(locale.trim_start_matches("locale-"))),
            )
        });

        let mut languages = BTreeSet::new();
        let cleaned = main.chain(translations).map(|(text, language)| (clean(text), language));
        cleaned
            .filter(|(text, language)| !text.is_empty() && languages.insert(language.clone()))
            .collect()
    }

    /// Returns the first text at a path, once in each language.
    pub(super) fn texts_at(&self, from: &Element, path: &str) -> Vec<Text> {
        let mut all = from.all(path).into_iter().map(|property| self.texts(property));
        all.find(|texts| !texts.is_empty()).unwrap_or_default()
    }

    /// Returns the organisations that are named, those responsible for the resource first.
    pub(super) fn parties(&self) -> Vec<Party<'a>> {
        let mut parties = Vec::new();
        for (parent, path, is_for_metadata) in [
            (self.about, "pointOfContact/*", false),
            (self.about, "citation/*/citedResponsibleParty/*", false),
            (self.root, "contact/*", true),
        ] {
            for responsibility in parent.all(path) {
                let role = responsibility.value_at("role").unwrap_or_default();
                // ISO 19115-3 nests the organisations, whereas ISO 19139 names one in place.
                let nested = responsibility.all("party/*").into_iter();
                let nested = nested.filter(|party| !party.name.ends_with("Individual"));
                for party in nested.chain([responsibility]) {
                    let names = party.all("organisationName|name");
                    let name = self.texts_at(party, "organisationName|name");
                    let emails = party.values_at("contactInfo/*/address/*/electronicMailAddress");
                    if name.is_empty() {
                        continue;
                    }

                    parties.push(Party {
                        role,
                        name,
                        anchor: names.into_iter().find_map(Element::anchor),
                        email: emails.into_iter().find_map(email),
                        telephone: party.value_at("contactInfo/*/phone/*/voice"),
                        is_for_metadata,
                    });
                }
            }
        }
        parties
    }

    /// Returns the dates of the resource with this type, the earliest first.
    pub(super) fn dates(&self, kind: &str) -> BTreeSet<String> {
        let all = self.about.all("citation/*/date/*").into_iter();
        all.filter(|element| {
            element.value_at("dateType").is_some_and(|stated| stated.eq_ignore_ascii_case(kind))
        })
        .filter_map(|element| date(element.value_at("date")?))
        .collect()
    }
}

/// Returns the owners, or else the one party that comes closest to being the publisher.
pub(super) fn owners<'p, 'a>(parties: &'p [Party<'a>]) -> Vec<&'p Party<'a>> {
    // The lowest rank wins: an owner, then a party for the resource, then the preferred role.
    let rank = |party: &&Party<'_>| {
        let role = PUBLISHING_ROLES.iter().position(|role| party.has_role(role));
        (!party.has_role("owner"), party.is_for_metadata, role.unwrap_or(usize::MAX))
    };
    let Some(best) = parties.iter().min_by_key(rank) else { return Vec::new() };
    if !best.has_role("owner") {
        return vec![best];
    }
    parties.iter().filter(|party| rank(party) == rank(&best)).collect()
}

impl Party<'_> {
    pub(super) fn has_role(&self, role: &str) -> bool {
        self.role.eq_ignore_ascii_case(role)
    }
}

/// Returns the first address in a field, which may have `mailto:` or several addresses.
fn email(text: &str) -> Option<&str> {
    let mut words = text.split(|c: char| c.is_whitespace() || ";,:<>".contains(c));
    words.find(|word| {
        word.split_once('@').is_some_and(|(name, host)| !name.is_empty() && host.contains('.'))
    })
}

/// Turns the rows of `#` that Swedish records use as separators into paragraph breaks, and drops
/// the unfilled placeholders of GeoNetwork's editor.
fn clean(text: &str) -> String {
    if text.starts_with("{{") && text.ends_with("}}") {
        return String::new();
    }
    let parts = text.split("#####").enumerate();
    let parts =
        parts.map(|(index, part)| if index > 0 { part.trim_start_matches('#') } else { part });
    parts.map(str::trim).filter(|part| !part.is_empty()).collect::<Vec<_>>().join("\n\n")
}

/// Returns the terminological code in a value such as `ger` or `eng; USA`.
pub(super) fn language_code(value: &str) -> String {
    let code = value.split([';', ',', ' ']).next().unwrap_or_default().to_lowercase();
    let known = BIBLIOGRAPHIC.iter().find(|(bibliographic, _)| *bibliographic == code);
    known.map_or(code, |(_, terminological)| (*terminological).to_owned())
}

fn language_tag_of(value: &str) -> Option<String> {
    let code = language_code(value.get(..LANGUAGE_BYTES_MAX).unwrap_or(value));
    let known = vocabulary::language_tag(&code).map(str::to_owned);
    known.or_else(|| rdf::language_tag(&code).filter(|tag| matches!(tag.len(), 2 | 3)))
}

/// Returns a year, a month or a day. The time of day is dropped, because records rarely give its
/// zone and editors fill in midnight.
pub(super) fn date(value: &str) -> Option<String> {
    let without_time = value.split(['T', ' ', 'Z', '+']).next()?;

    // `20260531` is the compact form of `2026-05-31`.
    let is_compact = without_time.len() == 8 && !without_time.contains('-');
    let date = match (without_time.get(..4), without_time.get(4..6), without_time.get(6..)) {
        (Some(year), Some(month), Some(day)) if is_compact => format!("{year}-{month}-{day}"),
        _ => without_time.get(..10).unwrap_or(without_time).to_owned(),
    };

    // A year or a month is valid if its first day is.
    let to_first_day = match date.len() {
        4 => "-01-01",
        7 => "-01",
        10 => "",
        _ => return None,
    };
    Day::parse(&format!("{date}{to_first_day}")).is_some().then_some(date)
}
