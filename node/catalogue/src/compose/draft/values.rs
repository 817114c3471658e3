//! Converts single values between form input and DCAT terms.
//!
//! Invariant: every input becomes an RDF object, even if it is invalid, so that two drafts can be
//! compared by their triples.

use dela_protocol::dcat::term::XSD;
use dela_protocol::description::Object;
use dela_protocol::federation::card;

use super::{ADDRESS_CHARS_MAX, Fault, LINE_CHARS_MAX};
use crate::calendar::Day;
use crate::compose::{LICENCES, address_meant, mailto, require_web_url};
use crate::text::is_digits;
use crate::vocabulary;

/// Converts input with `read`. Invalid input becomes a plain literal, returned with its fault.
pub(super) fn parse_or_plain(
    text: &str,
    read: impl Fn(&str) -> Result<Object, Fault>,
) -> (Object, Option<Fault>) {
    match read(text) {
        Ok(object) => (object, None),
        Err(fault) => (Object::plain(text), Some(fault)),
    }
}

/// Returns a parser for text in `language` of at most `chars_max` characters.
pub(super) fn text_in(
    language: &str,
    chars_max: usize,
) -> impl Fn(&str) -> Result<Object, Fault> + Copy + '_ {
    move |text| require_length(text, chars_max).map(|text| Object::in_language(text, language))
}

/// Parses a name, which has no language tag.
pub(super) fn name(text: &str) -> Result<Object, Fault> {
    require_length(text, LINE_CHARS_MAX).map(Object::plain)
}

fn require_length(text: &str, chars_max: usize) -> Result<&str, Fault> {
    if text.chars().count() > chars_max { Err(Fault::TooLong(chars_max)) } else { Ok(text) }
}

/// Parses an HTTP or HTTPS URL. The scheme may be omitted.
pub(crate) fn address(text: &str) -> Result<Object, Fault> {
    let text = require_length(text, ADDRESS_CHARS_MAX)?;
    require_web_url("address", &address_meant(text)).map(Object::Iri).map_err(|_| Fault::WebAddress)
}

/// Parses an e-mail address.
pub(crate) fn email(text: &str) -> Result<Object, Fault> {
    mailto(require_length(text, ADDRESS_CHARS_MAX)?).map(Object::Iri).map_err(|_| Fault::Email)
}

/// Parses a licence: the key of an offered licence, or a URL.
pub(super) fn licence(text: &str) -> Result<Object, Fault> {
    match LICENCES.iter().find(|(key, _)| *key == text) {
        Some((_, iri)) => Ok(Object::Iri((*iri).to_owned())),
        None => address(text),
    }
}

/// Returns a parser for a vocabulary code, which `iri` looks up.
pub(super) fn code_parser(
    iri: impl Fn(&str) -> Option<String>,
) -> impl Fn(&str) -> Result<Object, Fault> {
    move |text| iri(text).map(Object::Iri).ok_or(Fault::Unknown)
}

/// Normalises line endings and removes control characters other than newlines and tabs. They are
/// invisible, and some RDF formats cannot represent them.
pub(super) fn cleaned(text: &str) -> String {
    let unix = text.replace("\r\n", "\n").replace('\r', "\n");
    let plain = |c: &char| !c.is_control() || matches!(c, '\n' | '\t');
    unix.chars().filter(plain).collect()
}

/// Trims the input, and returns `None` if it is empty.
pub(super) fn non_empty(text: &str) -> Option<&str> {
    Some(text.trim()).filter(|text| !text.is_empty())
}

/// Parses a year, a month, a date, or a date and time as a literal of the matching datatype.
pub(crate) fn date(text: &str) -> Result<Object, Fault> {
    let kind = match text.split_once('T') {
        Some((day, time)) if is_day(day) && is_time(time) => "dateTime",
        None if is_year(text) => "gYear",
        None if is_month(text) => "gYearMonth",
        None if is_day(text) => "date",
        Some(_) | None => return Err(Fault::Date),
    };
    Ok(Object::typed(text, format!("{XSD}{kind}")))
}

/// Returns whether `end` is earlier than `start`.
pub(crate) fn ends_before_it_begins(start: &str, end: &str) -> bool {
    // Compare at the lower precision: a period that begins in 2024 may end in 2024-03.
    let shared = start.len().min(end.len());
    match (start.get(..shared), end.get(..shared)) {
        (Some(start), Some(end)) => end < start,
        _ => false,
    }
}

fn parse_digits(text: &str, count: usize) -> Option<u32> {
    let all = text.len() == count && text.bytes().all(|byte| byte.is_ascii_digit());
    if all { text.parse().ok() } else { None }
}

fn is_year(text: &str) -> bool {
    parse_digits(text, 4).is_some_and(|year| year > 0)
}

fn is_month(text: &str) -> bool {
    text.split_once('-').is_some_and(|(year, month)| {
        is_year(year) && parse_digits(month, 2).is_some_and(|month| (1..=12).contains(&month))
    })
}

fn is_day(text: &str) -> bool {
    let has_form = |(month, day)| is_month(month) && parse_digits(day, 2).is_some();
    text.rsplit_once('-').is_some_and(has_form) && Day::parse(text).is_some()
}

/// Returns whether text is an XML Schema time: `08:30:00`, with an optional fraction and time zone.
fn is_time(text: &str) -> bool {
    let (clock, zone) = match text.find(['Z', '+', '-']) {
        Some(zone_start) => text.split_at(zone_start),
        None => (text, ""),
    };
    let is_hour_and_minute = |text: &str, last_hour: u32| {
        text.split_once(':').is_some_and(|(hour, minute)| {
            parse_digits(hour, 2).is_some_and(|hour| hour <= last_hour)
                && parse_digits(minute, 2).is_some_and(|minute| minute < 60)
        })
    };

    let is_valid_zone = match zone.strip_prefix(['+', '-']) {
        Some(offset) => is_hour_and_minute(offset, 14),
        None => zone.is_empty() || zone == "Z",
    };

    let Some((hours_and_minutes, seconds)) = clock.rsplit_once(':') else { return false };
    let (whole_seconds, fraction) = seconds.split_once('.').unwrap_or((seconds, "0"));
    is_valid_zone
        && is_digits(fraction)
        && is_hour_and_minute(hours_and_minutes, 23)
        && parse_digits(whole_seconds, 2).is_some_and(|second| second < 60)
}

/// Parses a telephone number as a `tel:` IRI. A number that begins with a single zero is Swedish.
pub(crate) fn telephone(text: &str) -> Result<Object, Fault> {
    /// The plausible number of digits. ITU-T E.164 allows at most 15.
    const DIGITS: core::ops::RangeInclusive<usize> = 5..=15;
    // Remove the trunk prefix, as in +46 (0)8.
    let bare = text.trim().replace("(0)", "");
    let mut number: String =
        bare.chars().filter(|c| !c.is_whitespace() && !"-()./".contains(*c)).collect();
    if let Some(rest) = number.strip_prefix("00") {
        number = format!("+{rest}");
    } else if let Some(rest) = number.strip_prefix('0') {
        number = format!("+46{rest}");
    }

    let digits = number.strip_prefix('+').unwrap_or(&number);
    if DIGITS.contains(&digits.len()) && digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return Ok(Object::Iri(format!("tel:{number}")));
    }
    Err(Fault::Telephone)
}

/// Reads an organisation number, typed with or without spaces.
pub(super) fn organisation_number(text: &str) -> Result<String, Fault> {
    let typed: String = text.chars().filter(|c| !c.is_whitespace()).collect();
    card::organisation_number(&typed).ok_or(Fault::OrganisationNumber)
}

/// Splits input into keywords, without duplicates.
pub(super) fn keywords(text: &str) -> Vec<&str> {
    let mut found: Vec<&str> = Vec::new();
    for word in text.split(['\n', ',', ';']).filter_map(non_empty) {
        if !found.contains(&word) {
            found.push(word);
        }
    }
    found
}

/// Returns whether a keyword survives a round trip through the form as one keyword.
pub(super) fn is_single_keyword(word: &str) -> bool {
    non_empty(word) == Some(word) && !word.contains(['\n', ',', ';']) && cleaned(word) == word
}

/// Converts a format. A vocabulary key becomes its media type, as in DCAT-AP-SE, an IRI stays an
/// IRI, and other text is kept as typed.
pub(crate) fn format(text: &str) -> Object {
    if text.contains("://") && oxiri::Iri::parse(text).is_ok() {
        return Object::Iri(text.to_owned());
    }
    let known = vocabulary::format(text);
    let is_key = known.key == text;
    let media_type = if is_key { vocabulary::media_type(text) } else { None };
    let name = media_type.as_deref().and_then(|iri| iri.split_once("media-types/"));
    Object::plain(name.map_or(text, |(_, name)| name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dates_get_the_datatype_of_their_precision() {
        for (text, datatype) in [
            ("2024", "gYear"),
            ("2024-02", "gYearMonth"),
            ("2024-02-29", "date"),
            ("2024-02-29T08:00:00Z", "dateTime"),
            ("2024-02-29T08:00:00.5+01:00", "dateTime"),
        ] {
            assert_eq!(date(text), Ok(Object::typed(text, format!("{XSD}{datatype}"))), "{text}");
        }
    }

    #[test]
    fn invalid_dates_are_rejected() {
        for text in [
            "",
            "0000",
            "24",
            "2023-02-29",
            "2024-13",
            "2024-1-1",
            "2024-04-31",
            "i går",
            "2024-02-29T8",
            "2024-02-29T24:00:00",
            "29/2 2024",
            "2024-01-01T08:00:00+25:00",
        ] {
            assert_eq!(date(text), Err(Fault::Date), "{text}");
        }
    }

    #[test]
    fn the_ends_of_a_period_are_compared_at_the_coarser_precision() {
        assert!(ends_before_it_begins("2024-03", "2023"));
        assert!(!ends_before_it_begins("2024-03-01", "2024"));
    }

    #[test]
    fn phone_numbers_are_read_as_people_write_them() {
        let number = Ok(Object::Iri("tel:+46846500400".to_owned()));

        assert_eq!(telephone("08-465 004 00"), number);
        assert_eq!(telephone("0046 8 465 004 00"), number);
        assert_eq!(telephone("+46 (0)8-465 004 00"), number);
        assert_eq!(telephone("+46846500400"), number);
    }

    #[test]
    fn invalid_phone_numbers_are_rejected() {
        for text in ["", "12", "ring mig", "+46 8 465 004 00 99 99 99"] {
            assert_eq!(telephone(text), Err(Fault::Telephone), "{text}");
        }
    }

    #[test]
    fn only_a_valid_organisation_number_is_accepted() {
        assert_eq!(organisation_number("999999-9999").as_deref(), Ok("9999999999"));
        for text in ["", "999999-9998", "99999999999", "0000000000", "811218-9876", "sexton"] {
            assert_eq!(organisation_number(text), Err(Fault::OrganisationNumber), "{text}");
        }
    }

    #[test]
    fn keywords_are_separated_by_commas_and_lines() {
        assert_eq!(keywords("luft, miljö\n\nluft;hav "), ["luft", "miljö", "hav"]);
        assert!(is_single_keyword("god luft") && !is_single_keyword("luft, vatten"));
    }

    #[test]
    fn formats_are_media_types_where_there_is_one() {
        assert_eq!(format("CSV"), Object::plain("text/csv"));
        assert_eq!(format("Shapefile"), Object::plain("application/vnd.shp"));
        assert_eq!(format("Eget format"), Object::plain("Eget format"));
    }
}
