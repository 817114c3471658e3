//! Converts single values between the words in a cell and RDF terms.
//!
//! Invariant: a word that is not recognised is an error, except for formats and places, whose
//! vocabularies are open.

use std::collections::BTreeSet;

use dela_protocol::dcat::term;
use dela_protocol::description::{LiteralKind, Node, Object};

use super::cells::{fold, tidy, yes_or_no};
use super::columns::Field;
use super::dates;
use super::graph::Graph;
use crate::cause::CellFault;
use crate::compose;
use crate::compose::draft::{LICENCES_OFFERED, LINE_CHARS_MAX, values as form};
use crate::language::Language;
use crate::rdf::namespace::LANGUAGE;
use crate::vocabulary::{self, Concept, LicenceName};

/// The formats that the template suggests.
const FORMATS: [&str; 9] = ["CSV", "JSON", "XLSX", "XML", "GeoJSON", "WMS", "WFS", "HTML", "PDF"];

/// Words that an inventory uses for non-public data, besides the vocabulary's, in the form of [`fold`].
const NON_PUBLIC: [&str; 10] = [
    "ejoppen",
    "intern",
    "internt",
    "privat",
    "stangd",
    "sekretess",
    "sekretessbelagd",
    "internal",
    "private",
    "closed",
];

/// Returns the predicates of a field. New values get the first.
pub(super) const fn predicates(field: Field) -> &'static [&'static str] {
    match field {
        Field::Identifier => &[term::DCTERMS_IDENTIFIER],
        Field::Title | Field::TitleEn => &[term::DCTERMS_TITLE],
        Field::Description | Field::DescriptionEn => &[term::DCTERMS_DESCRIPTION],
        Field::Keywords | Field::KeywordsEn => &[term::DCAT_KEYWORD],
        Field::Theme => &[term::DCAT_THEME],
        Field::Access => &[term::DCTERMS_ACCESS_RIGHTS],
        Field::Licence => &[term::DCTERMS_LICENSE],
        Field::AccessUrl => &[term::DCAT_ACCESS_URL],
        Field::DownloadUrl => &[term::DCAT_DOWNLOAD_URL],
        Field::Format => &[term::DCTERMS_FORMAT, term::DCAT_MEDIA_TYPE],
        Field::Frequency => &[term::DCTERMS_ACCRUAL_PERIODICITY],
        Field::Issued => &[term::DCTERMS_ISSUED],
        Field::Modified => &[term::DCTERMS_MODIFIED],
        Field::Start => &[term::DCAT_START_DATE, term::SCHEMA_START_DATE],
        Field::End => &[term::DCAT_END_DATE, term::SCHEMA_END_DATE],
        Field::Place => &[term::DCTERMS_SPATIAL],
        Field::Languages => &[term::DCTERMS_LANGUAGE],
        Field::LandingPage => &[term::DCAT_LANDING_PAGE],
        Field::ConformsTo => &[term::DCTERMS_CONFORMS_TO],
        Field::HighValue => &[term::DCATAP_HVD_CATEGORY],
        Field::Publisher => &[term::DCTERMS_PUBLISHER],
        Field::ContactName => &[term::VCARD_FN],
        Field::ContactEmail => &[term::VCARD_HAS_EMAIL],
        Field::ContactPhone => &[term::VCARD_HAS_TELEPHONE],
        Field::Iri | Field::Publish | Field::Confidential => &[],
    }
}

/// The controlled vocabulary of a field.
struct Vocabulary {
    concepts: &'static [Concept],
    /// Finds the concept of a published value.
    find: fn(&str) -> Option<&'static Concept>,
    /// Finds the IRI for a typed value.
    iri: fn(&str) -> Option<String>,
}

impl Vocabulary {
    fn of(field: Field) -> Option<Self> {
        use vocabulary as v;
        let new = |concepts: &'static v::Concepts, find, iri| Self { concepts, find, iri };
        let language = |text: &str| Some(format!("{LANGUAGE}{}", v::language(text)?.code));
        Some(match field {
            Field::Theme => new(&v::THEMES, v::published::theme, v::theme_iri),
            Field::Access => {
                new(&v::ACCESS_RIGHTS, v::published::access_right, v::access_right_iri)
            }
            Field::Frequency => new(&v::FREQUENCIES, v::published::frequency, v::frequency_iri),
            Field::Place => new(&v::PLACES, v::place, v::place_iri),
            Field::Languages => new(&v::LANGUAGES, v::published::language, language),
            Field::HighValue => {
                new(&v::HIGH_VALUE_CATEGORIES, v::published::high_value_category, v::high_value_iri)
            }
            _ => return None,
        })
    }

    fn named(&self, text: &str) -> Option<&'static Concept> {
        let name = fold(text);
        let has_name =
            |concept: &&Concept| fold(concept.swedish) == name || fold(concept.english) == name;
        self.concepts.iter().find(has_name)
    }
}

/// Returns whether a text is the label of one of a field's concepts.
pub(super) fn is_label(field: Field, text: &str) -> bool {
    text.len() < LINE_CHARS_MAX
        && Vocabulary::of(field).is_some_and(|vocabulary| vocabulary.named(text).is_some())
}

/// Splits `CSV/JSON` and `CSV and JSON`, if each part is another known format.
pub(super) fn joined_formats(text: &str) -> Vec<&str> {
    /// The first parts of media types, and of `RDF/XML`.
    const QUALIFIERS: [&str; 6] = ["application", "text", "image", "audio", "video", "rdf"];

    let mut phrases = vec![text];
    for word in [" och ", " samt ", " and ", " & "] {
        phrases = phrases.into_iter().flat_map(|part| part.split(word)).collect();
    }

    let mut parts = Vec::new();
    for phrase in phrases {
        match phrase.split_once('/') {
            Some((first, _)) if QUALIFIERS.contains(&fold(first).as_str()) => {
                parts.push(phrase.trim());
            }
            _ => parts.extend(phrase.split('/').map(str::trim)),
        }
    }

    // `Excel/XLSX` names one format twice.
    let format_key =
        |part: &str| vocabulary::format_key(if fold(part) == "excel" { "xlsx" } else { part });
    let keys: Option<BTreeSet<_>> = parts.iter().copied().map(format_key).collect();
    let are_distinct_formats = keys.is_some_and(|keys| keys.len() == parts.len());
    if are_distinct_formats { parts } else { vec![text] }
}

/// Returns the values that the template suggests.
pub(super) fn choices(field: Field, language: Language) -> Vec<String> {
    match (field, Vocabulary::of(field)) {
        (Field::Licence, _) => LICENCES_OFFERED.map(|key| vocabulary::licence(key).label).to_vec(),
        (Field::Format, _) => FORMATS.map(str::to_owned).to_vec(),
        (_, Some(all)) => {
            all.concepts.iter().map(|concept| concept.label(language.tag()).into()).collect()
        }
        (_, None) => Vec::new(),
    }
}

pub(super) fn is_public(access: &str) -> bool {
    concept_iri(Field::Access, access) == vocabulary::access_right_iri("PUBLIC")
}

fn concept_iri(field: Field, text: &str) -> Option<String> {
    let vocabulary = Vocabulary::of(field)?;
    if field == Field::Access {
        let means_non_public = NON_PUBLIC.contains(&fold(text).as_str());
        let is_open = yes_or_no(text).or(means_non_public.then_some(false));
        if let Some(is_open) = is_open {
            return (vocabulary.iri)(if is_open { "PUBLIC" } else { "NON_PUBLIC" });
        }
    }
    (vocabulary.iri)(vocabulary.named(text).map_or(text, |concept| concept.code))
}

/// Returns whether a text without a scheme begins with a host, and not a file name or a number.
fn has_top_level_domain(text: &str) -> bool {
    let host = text.split(['/', '?', '#', ':']).next().unwrap_or_default();
    host.rsplit_once('.').is_some_and(|(_, last)| {
        last.len() > 1
            && last.chars().all(char::is_alphabetic)
            && vocabulary::format_key(last).is_none()
    })
}

fn parse_licence(text: &str) -> Result<Object, CellFault> {
    // A remark with a colon, such as `Licens:CC0`, has the syntax of an IRI.
    let is_link = |iri: &String| iri.contains("://") || iri.starts_with("urn:");
    match (compose::licence_iri(text).ok().filter(is_link), vocabulary::licence_name(text)) {
        (Some(iri), _) => Ok(Object::Iri(iri)),
        (None, LicenceName::Unversioned(_)) => Err(CellFault::LicenceWithoutVersion),
        (None, _) => Err(CellFault::UnknownLicence),
    }
}

fn parse_url(text: &str) -> Option<Object> {
    // Spaces are part of a URL only in the name of a file. Others separate it from a remark.
    let extension = text.rsplit_once('.').map_or("", |(_, extension)| extension);
    let is_file = text.contains('/') && extension.chars().all(|c| c.is_ascii_alphanumeric());
    if text.contains(char::is_whitespace) && !is_file {
        return None;
    }
    if !text.contains("://") && !has_top_level_domain(text) {
        return None;
    }
    let is_ftp = text.starts_with("ftp://") && oxiri::Iri::parse(text).is_ok();
    if is_ftp { Some(Object::Iri(text.to_owned())) } else { form::address(text).ok() }
}

/// Reads one value. `tag` is the language of a text.
/// A place that is not in the vocabulary is returned as its name.
pub(super) fn parse(field: Field, text: &str, tag: &LiteralKind) -> Result<Object, CellFault> {
    let concept = || concept_iri(field, text).map(Object::Iri);
    let url = || if text.contains("://") { parse_url(text) } else { None };
    let literal = |kind: &LiteralKind| {
        let mut object = Object::plain(text);
        if let Object::Literal(literal) = &mut object {
            literal.kind = kind.clone();
        }
        Ok(object)
    };

    let is_description = matches!(field, Field::Description | Field::DescriptionEn);
    if !is_description && text.chars().count() > compose::draft::ADDRESS_CHARS_MAX {
        return Err(CellFault::ValueTooLong);
    }

    match field {
        Field::Title | Field::Description | Field::Keywords => literal(tag),
        Field::TitleEn | Field::DescriptionEn | Field::KeywordsEn => {
            Ok(Object::in_language(text, "en"))
        }
        Field::Theme => concept().or_else(url).ok_or(CellFault::UnknownTheme),
        Field::Access => concept().ok_or(CellFault::UnknownAccessRight),
        Field::Frequency => concept().ok_or(CellFault::UnknownFrequency),
        Field::Languages => concept().or_else(url).ok_or(CellFault::UnknownLanguage),
        Field::HighValue => concept().ok_or(CellFault::UnknownCategory),
        Field::Place => Ok(concept().or_else(url).unwrap_or_else(|| Object::plain(text))),
        Field::Licence => parse_licence(text),
        Field::Format => Ok(form::format(vocabulary::format_key(text).unwrap_or(text))),
        Field::AccessUrl | Field::DownloadUrl | Field::LandingPage | Field::ConformsTo => {
            parse_url(text).ok_or(CellFault::InvalidUrl)
        }
        Field::Issued | Field::Modified | Field::Start | Field::End => dates::parse(text),
        Field::ContactEmail => form::email(text).map_err(|_| CellFault::InvalidEmail),
        // A spreadsheet that takes the number for a quantity drops its first character.
        Field::ContactPhone if !text.starts_with(['0', '+', '(']) => {
            Err(CellFault::PhoneWithoutPrefix)
        }
        Field::ContactPhone => form::telephone(text).map_err(|_| CellFault::InvalidPhone),
        _ => literal(&LiteralKind::Plain),
    }
}

/// Returns the name of a resource, preferably in Swedish.
pub(super) fn name_of<'a>(graph: &'a Graph, node: &Node) -> Option<&'a str> {
    let predicates = [
        term::FOAF_NAME,
        term::SKOS_PREF_LABEL,
        term::RDFS_LABEL,
        term::DCTERMS_TITLE,
        term::RDF_VALUE,
    ];
    let names = predicates.into_iter().flat_map(|predicate| graph.objects(node, predicate));
    let is_not_swedish = |name: &&Object| match name {
        Object::Literal(literal) => literal.kind != LiteralKind::Language("sv".to_owned()),
        Object::Iri(_) | Object::Blank(_) => true,
    };
    names.min_by_key(is_not_swedish)?.text()
}

/// Returns a value in words, or `None` if it has none, as for a place that is only a geometry.
pub(super) fn display_text(
    graph: &Graph,
    field: Field,
    value: &Object,
    language: Language,
) -> Option<String> {
    let node = value.as_node();
    let name = || name_of(graph, node.as_ref()?);
    let vcard_value = || graph.objects(node.as_ref()?, term::VCARD_HAS_VALUE).first()?.text();
    let raw = match field {
        Field::Publisher => name().or_else(|| value.text()),
        Field::ContactPhone | Field::ContactEmail => vcard_value().or_else(|| value.text()),
        _ => value.text().or_else(name),
    }?;

    let text = tidy(readable_form(field, raw, language).as_deref().unwrap_or(raw));
    (!text.is_empty()).then_some(text)
}

/// Returns the words for a published value, if there are any that are read back as that value.
fn readable_form(field: Field, raw: &str, language: Language) -> Option<String> {
    match field {
        Field::Licence => {
            let iri = vocabulary::licence_iri(raw)?;
            let label = vocabulary::licence(raw).label;
            let is_read_back = compose::licence_iri(&label).is_ok_and(|parsed| parsed == iri);
            is_read_back.then_some(label)
        }
        Field::Format => {
            let key = vocabulary::format(raw).key;
            (!key.is_empty() && key != vocabulary::OTHER).then_some(key)
        }
        Field::ContactEmail => raw.strip_prefix("mailto:").map(str::to_owned),
        Field::ContactPhone => raw.strip_prefix("tel:").map(str::to_owned),
        _ => {
            let concept = (Vocabulary::of(field)?.find)(raw)?;
            Some(concept.label(language.tag()).to_owned())
        }
    }
}
