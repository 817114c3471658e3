//! Validates the form of a value: URL, IRI, typed date, vocabulary term and so on.

use dela_protocol::description::Object;

use crate::language::{Words, words};
use crate::rdf::namespace::AUTHORITY;
use crate::text::is_digits;
use crate::triples::{iri_of, xsd_type_of};
use crate::vocabulary;

/// The regulation on high-value datasets.
pub(crate) const HIGH_VALUE_REGULATION: &str = "http://data.europa.eu/eli/reg_impl/2023/138/oj";

pub(crate) const CC0: &str = "http://creativecommons.org/publicdomain/zero/1.0/";
const PUBLISHER_TYPES: &str = "http://purl.org/adms/publishertype/";
const ORGANISATIONS: [&str; 2] =
    ["http://dataportal.se/organisation/SE", "http://id.kb.se/organisations/SE"];

/// The six Creative Commons licences DCAT-AP-SE lists beside CC0.
const CREATIVE_COMMONS: [&str; 6] = [
    "http://creativecommons.org/licenses/by/4.0/",
    "http://creativecommons.org/licenses/by-nc/4.0/",
    "http://creativecommons.org/licenses/by-nc-nd/4.0/",
    "http://creativecommons.org/licenses/by-nc-sa/4.0/",
    "http://creativecommons.org/licenses/by-nd/4.0/",
    "http://creativecommons.org/licenses/by-sa/4.0/",
];

/// The types of publisher that ADMS lists.
const PUBLISHER_TYPE_WORDS: [&str; 11] = [
    "Academia-ScientificOrganisation",
    "Company",
    "IndustryConsortium",
    "LocalAuthority",
    "NationalAuthority",
    "NonGovernmentalOrganisation",
    "NonProfitOrganisation",
    "PrivateIndividual(s)",
    "RegionalAuthority",
    "StandardisationBody",
    "SupraNationalAuthority",
];

/// A form that values must have.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Form {
    /// An HTTP or HTTPS URL.
    WebAddress,
    /// An HTTP, HTTPS or FTP URL.
    FileAddress,
    /// An IRI of any scheme.
    Iri,
    /// An IRI or a blank node.
    Resource,
    /// A text or number.
    Literal,
    /// An `xsd:date`, `xsd:dateTime`, `xsd:gYear` or `xsd:gYearMonth`.
    Date,
    /// A literal of this XML Schema datatype.
    Datatype(&'static str),
    /// A non-negative integer, with any datatype.
    WholeNumber,
    /// An e-mail address as a `mailto:` IRI.
    Mailto,
    /// CC0 as DCAT-AP-SE writes it.
    Cc0,
    /// A licence as DCAT-AP-SE or the EU vocabulary writes it.
    Licence,
    /// A theme of the EU vocabulary.
    Theme,
    /// An ADMS publisher type.
    PublisherType,
    /// An access right of the EU vocabulary.
    AccessRights,
    /// A frequency of the EU vocabulary.
    Frequency,
    /// A language of the EU vocabulary.
    LanguageCode,
    /// A category of high-value data.
    HighValueCategory,
    /// An IRI that contains an organisation number.
    Organisation,
}

impl Form {
    /// Returns whether a value has this form.
    pub(super) fn fits(self, object: &Object) -> bool {
        match self {
            Self::WebAddress => {
                iri_of(object).is_some_and(|iri| is_web_address(iri, &["http", "https"]))
            }
            Self::FileAddress => {
                iri_of(object).is_some_and(|iri| is_web_address(iri, &["http", "https", "ftp"]))
            }
            Self::Iri => iri_of(object).is_some(),
            Self::Resource => !matches!(object, Object::Literal(_)),
            Self::Literal => matches!(object, Object::Literal(_)),
            Self::Date => is_date(object),
            Self::Datatype(name) => {
                xsd_type_of(object) == Some(name) && is_valid_for_datatype(name, object)
            }
            Self::WholeNumber => match object {
                Object::Literal(literal) => literal.text.trim().parse::<u64>().is_ok(),
                Object::Iri(_) | Object::Blank(_) => false,
            },
            Self::Mailto => is_mailto(object),
            Self::Cc0 => iri_of(object) == Some(CC0),
            Self::Licence => {
                iri_of(object).is_some_and(|iri| iri == CC0 || CREATIVE_COMMONS.contains(&iri))
                    || eu_code(object, "licence/").is_some()
            }
            Self::Theme => eu_code(object, "data-theme/")
                .is_some_and(|code| vocabulary::published::theme(code).is_some()),
            Self::PublisherType => code_after(object, PUBLISHER_TYPES)
                .is_some_and(|word| PUBLISHER_TYPE_WORDS.contains(&word)),
            Self::AccessRights => eu_code(object, "access-right/")
                .is_some_and(|code| vocabulary::published::access_right(code).is_some()),
            Self::Frequency => eu_code(object, "frequency/")
                .is_some_and(|code| vocabulary::published::frequency(code).is_some()),
            Self::LanguageCode => eu_code(object, "language/").is_some_and(|code| {
                code.len() == 3 && code.bytes().all(|byte| byte.is_ascii_uppercase())
            }),
            Self::HighValueCategory => code_after(object, "http://data.europa.eu/bna/")
                .is_some_and(|code| vocabulary::published::high_value_category(code).is_some()),
            Self::Organisation => is_organisation(object),
        }
    }

    /// Returns the phrase that describes an invalid value. It follows the property's name.
    pub(super) const fn fault(self) -> Words {
        match self {
            Self::WebAddress => words("som inte är en webbadress", "that is not a web address"),
            Self::FileAddress => {
                words("som inte går att hämta från", "that cannot be used for downloading")
            }
            Self::Iri => words("som inte är en IRI", "that is not an IRI"),
            Self::Resource => {
                words("som text, där en IRI behövs", "given as text where an IRI is required")
            }
            Self::Literal => {
                words("som IRI, där en text behövs", "given as an IRI where text is required")
            }
            Self::Date => words("som inte är ett datum med datatyp", "that is not a typed date"),
            Self::Datatype(_) => words("av en annan datatyp", "with the wrong datatype"),
            Self::WholeNumber => {
                words("som inte är ett antal byte", "that is not a number of bytes")
            }
            Self::Mailto => words("som inte är en mailto:-IRI", "that is not a mailto: IRI"),
            Self::Cc0 => words("som inte är CC0", "that is not CC0"),
            Self::Licence => words("som andra inte känner igen", "with an unrecognised value"),
            Self::Theme | Self::AccessRights | Self::Frequency | Self::LanguageCode => {
                words("som inte finns i EU:s vokabulär", "that is not in the EU vocabulary")
            }
            Self::PublisherType | Self::HighValueCategory => {
                words("som inte finns i vokabulären", "that is not in the vocabulary")
            }
            Self::Organisation => words(
                "som inte anges med sitt organisationsnummer",
                "that is not identified by its organisation number",
            ),
        }
    }

    /// Returns why the form matters, or `None` if the property's own reason applies.
    pub(super) const fn why(self) -> Option<Words> {
        Some(match self {
            Self::WebAddress | Self::FileAddress => {
                words("ingen kan följa länken", "the link cannot be followed")
            }
            Self::Mailto => words(
                "program kan då inte skicka e-post till adressen",
                "software cannot use it to send e-mail",
            ),
            Self::Cc0 => words(
                "katalogens uppgifter skördas och delas vidare; i Sverige kräver det CC0",
                "catalogue metadata is harvested and republished, and Sweden requires CC0 for that",
            ),
            Self::Licence => words(
                "portaler jämför licenser tecken för tecken; en annan stavning räknas som okänd licens",
                "portals compare licence IRIs exactly, so any other spelling counts as an unknown \
                 licence",
            ),
            Self::Theme | Self::AccessRights | Self::Frequency | Self::PublisherType => words(
                "portaler delar in efter vokabulären; andra värden hamnar utanför",
                "portals classify by this vocabulary and leave other values unclassified",
            ),
            Self::HighValueCategory => words(
                "EU räknar med kategorierna i vokabulären; andra räknas inte",
                "the EU's statistics only count the categories in this vocabulary",
            ),
            Self::Organisation => words(
                "samma organisation under flera IRI:er räknas som flera utgivare",
                "an organisation with several IRIs is counted as several publishers",
            ),
            Self::Iri
            | Self::Resource
            | Self::Literal
            | Self::Date
            | Self::Datatype(_)
            | Self::WholeNumber
            | Self::LanguageCode => return None,
        })
    }

    /// Returns advice on fixing an invalid value.
    pub(super) fn remedy(self) -> Words {
        match self {
            Self::WebAddress | Self::FileAddress => words(
                "ange en adress som börjar med https://, som IRI",
                "use a URL that begins with https://, written as an IRI",
            ),
            Self::Iri => words("ange en IRI", "use an IRI"),
            Self::Resource => words(
                "ange en IRI ur en vokabulär i stället för en text",
                "use an IRI from a vocabulary instead of text",
            ),
            Self::Literal => words("ange en text", "use a text value"),
            Self::Date => words(
                "skriv 2026-05-31 med datatypen xsd:date, eller en xsd:dateTime",
                "write the date as 2026-05-31 with the datatype xsd:date, or use an xsd:dateTime",
            ),
            Self::Datatype(name) => datatype_remedy(name),
            Self::WholeNumber => datatype_remedy("nonNegativeInteger"),
            Self::Mailto => words(
                "skriv mailto: och adressen, som IRI",
                "write mailto: followed by the e-mail address, as an IRI",
            ),
            Self::Cc0 => words(
                "använd exakt <http://creativecommons.org/publicdomain/zero/1.0/>",
                "use exactly <http://creativecommons.org/publicdomain/zero/1.0/>",
            ),
            Self::Licence => words(
                "använd exakt IRI: <http://creativecommons.org/publicdomain/zero/1.0/> eller <http://creativecommons.org/licenses/by/4.0/>, med http och avslutande snedstreck",
                "use the exact IRI: <http://creativecommons.org/publicdomain/zero/1.0/> or \
                 <http://creativecommons.org/licenses/by/4.0/>, with http and the trailing slash",
            ),
            Self::Theme => words(
                "använd http://publications.europa.eu/resource/authority/data-theme/ och en kod som ENVI",
                "use http://publications.europa.eu/resource/authority/data-theme/ followed by a \
                 code such as ENVI",
            ),
            Self::PublisherType => words(
                "använd http://purl.org/adms/publishertype/ och ett ord som NationalAuthority eller LocalAuthority",
                "use http://purl.org/adms/publishertype/ followed by a type such as \
                 NationalAuthority or LocalAuthority",
            ),
            Self::AccessRights => words(
                "använd http://publications.europa.eu/resource/authority/access-right/ och PUBLIC, RESTRICTED eller NON_PUBLIC",
                "use http://publications.europa.eu/resource/authority/access-right/ followed by \
                 PUBLIC, RESTRICTED or NON_PUBLIC",
            ),
            Self::Frequency => words(
                "använd http://publications.europa.eu/resource/authority/frequency/ och en kod som MONTHLY",
                "use http://publications.europa.eu/resource/authority/frequency/ followed by a \
                 code such as MONTHLY",
            ),
            Self::LanguageCode => words(
                "använd http://publications.europa.eu/resource/authority/language/ och en kod som SWE",
                "use http://publications.europa.eu/resource/authority/language/ followed by a \
                 code such as SWE",
            ),
            Self::HighValueCategory => words(
                "använd en kategori ur http://data.europa.eu/bna/, till exempel c_ac64a52d för geospatiala data",
                "use a category from http://data.europa.eu/bna/, such as c_ac64a52d for \
                 geospatial data",
            ),
            Self::Organisation => words(
                "skriv http://dataportal.se/organisation/SE och de tio siffrorna, utan bindestreck",
                "use http://dataportal.se/organisation/SE followed by the ten digits, without the \
                 hyphen",
            ),
        }
    }
}

/// Returns advice on writing a value of an XML Schema datatype.
fn datatype_remedy(name: &str) -> Words {
    match name {
        "decimal" => words(
            "ange ett tal med datatypen xsd:decimal",
            "use a number with the datatype xsd:decimal",
        ),
        "duration" => words(
            "ange en tid som P1D med datatypen xsd:duration",
            "use a duration such as P1D with the datatype xsd:duration",
        ),
        "hexBinary" => words(
            "ange hexadecimala siffror med datatypen xsd:hexBinary",
            "use hexadecimal digits with the datatype xsd:hexBinary",
        ),
        _ => words(
            "ange ett heltal med datatypen xsd:nonNegativeInteger",
            "use a whole number with the datatype xsd:nonNegativeInteger",
        ),
    }
}

/// Returns the rest of an IRI after `start`, if it is a single path segment.
fn code_after<'a>(object: &'a Object, start: &str) -> Option<&'a str> {
    let code = iri_of(object)?.strip_prefix(start)?;
    Some(code).filter(|code| !code.is_empty() && !code.contains(['/', '#', '?']))
}

/// Returns the code of a value of one of the EU's authority tables.
fn eu_code<'a>(object: &'a Object, table: &str) -> Option<&'a str> {
    let path = iri_of(object)?.strip_prefix(AUTHORITY)?;
    let code = path.strip_prefix(table)?;
    Some(code).filter(|code| !code.is_empty() && !code.contains(['/', '#', '?']))
}

fn is_web_address(iri: &str, schemes: &[&str]) -> bool {
    let Some((scheme, rest)) = iri.split_once("://") else { return false };
    let host = rest.split(['/', '?', '#']).next().unwrap_or_default();
    schemes.iter().any(|allowed| scheme.eq_ignore_ascii_case(allowed))
        && !host.is_empty()
        && !iri.starts_with(crate::rdf::FALLBACK_BASE)
}

/// Returns whether a value is a `mailto:` IRI, or a blank node, which may hold the address.
fn is_mailto(object: &Object) -> bool {
    match object {
        Object::Iri(iri) => iri
            .strip_prefix("mailto:")
            .and_then(|address| address.split_once('@'))
            .is_some_and(|(name, host)| !name.is_empty() && host.contains('.')),
        Object::Blank(_) => true,
        Object::Literal(_) => false,
    }
}

/// Returns whether a literal's text is valid for its datatype, as SHACL requires.
fn is_valid_for_datatype(datatype: &str, object: &Object) -> bool {
    let text = object.text().unwrap_or_default().trim();
    match datatype {
        "nonNegativeInteger" => is_digits(text.strip_prefix('+').unwrap_or(text)),
        "decimal" => {
            let number = text.strip_prefix(['+', '-']).unwrap_or(text);
            let (integer, fraction) = number.split_once('.').unwrap_or((number, ""));
            is_digits(&format!("{integer}{fraction}"))
        }
        "hexBinary" => {
            text.len().is_multiple_of(2) && text.bytes().all(|byte| byte.is_ascii_hexdigit())
        }
        "duration" => {
            text.trim_start_matches('-').starts_with('P') && text.ends_with(char::is_uppercase)
        }
        _ => is_valid_date_text(datatype, text),
    }
}

/// Returns whether a text is a year, month or date with an optional time zone, or a date and time.
fn is_valid_date_text(datatype: &str, text: &str) -> bool {
    let mut parts = text.trim_start_matches('-').splitn(2, 'T');
    let date = parts.next().unwrap_or_default();
    let year = date.split('-').next().unwrap_or_default();

    let has_year = is_digits(year.trim_end_matches('Z'));
    let lacks_required_time = datatype == "dateTime" && parts.next().is_none();
    has_year
        && !lacks_required_time
        && (datatype == "gYear" || crate::calendar::is_possible_date(text))
}

fn is_date(object: &Object) -> bool {
    xsd_type_of(object).is_some_and(|name| {
        ["date", "dateTime", "gYear", "gYearMonth"].contains(&name)
            && is_valid_for_datatype(name, object)
    })
}

/// Returns whether a value is an organisation IRI of the national portal or, formerly, the national
/// library. A unit may follow the ten digits after a hyphen.
fn is_organisation(object: &Object) -> bool {
    let Some(iri) = iri_of(object) else { return false };

    ORGANISATIONS.iter().filter_map(|prefix| iri.strip_prefix(prefix)).any(|rest| {
        let (number, unit) = rest.split_at_checked(10).unwrap_or_default();
        let is_number = number.len() == 10 && number.bytes().all(|byte| byte.is_ascii_digit());
        is_number && (unit.is_empty() || unit.starts_with('-'))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn iri_object(iri: &str) -> Object {
        Object::Iri(iri.to_owned())
    }

    #[test]
    fn a_theme_must_be_in_the_eu_vocabulary() {
        assert!(Form::Theme.fits(&iri_object(&format!("{AUTHORITY}data-theme/ENVI"))));
        assert!(!Form::Theme.fits(&iri_object(&format!("{AUTHORITY}data-theme/MILJO"))));
    }

    #[test]
    fn a_language_must_be_in_the_eu_vocabulary() {
        assert!(Form::LanguageCode.fits(&iri_object(&format!("{AUTHORITY}language/SWE"))));
        assert!(!Form::LanguageCode.fits(&iri_object("http://id.loc.gov/vocabulary/iso639-1/sv")));
    }

    #[test]
    fn a_publisher_type_must_be_in_its_vocabulary() {
        assert!(Form::PublisherType.fits(&iri_object(&format!("{PUBLISHER_TYPES}LocalAuthority"))));
        assert!(!Form::PublisherType.fits(&iri_object(&format!("{PUBLISHER_TYPES}Kommun"))));
    }

    #[test]
    fn a_high_value_category_must_be_in_its_vocabulary() {
        assert!(Form::HighValueCategory.fits(&iri_object("http://data.europa.eu/bna/c_e1da4e07")));
        assert!(!Form::HighValueCategory.fits(&iri_object("http://data.europa.eu/bna/c_00000000")));
    }

    #[test]
    fn an_organisation_has_ten_digits_and_perhaps_a_unit() {
        let organisation =
            |number| iri_object(&format!("http://dataportal.se/organisation/SE{number}"));

        for valid in ["2021000000", "2021000000-miljo"] {
            assert!(Form::Organisation.fits(&organisation(valid)), "{valid}");
        }
        for invalid in ["202100-0000", "20210000001", "202100000", ""] {
            assert!(!Form::Organisation.fits(&organisation(invalid)), "{invalid}");
        }
    }
}
