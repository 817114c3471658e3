//! Recognises contact details, garbled letters, and the lasting words of a text.

use std::sync::LazyLock;

use regex::Regex;
use serde::{Deserialize, Serialize};

use crate::text::date;
use crate::text::sentence::is_listed;

/// A kind of contact detail.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Contact {
    Email,
    Phone,
}

static EMAIL: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"[0-9A-Za-z]@[-.0-9A-Za-zåäö]+\.[A-Za-z]{2}").expect("the pattern is valid")
});

/// International numbers, Swedish mobile numbers, and other Swedish numbers in their usual groups.
/// Without the groups, those look like account and case numbers.
static PHONE: LazyLock<Regex> = LazyLock::new(|| {
    let international = r"(\+[1-9][0-9]{0,2}|0046)( ?\(0\))?([- ]?[0-9]){8,10}";
    let mobile = r"07[02369]( ?[-–/] ?| )?[0-9]([- ]?[0-9]){6}";
    let landline = r"0[1-9][0-9]{0,2} ?[-–/] ?[0-9]{2,3} [0-9]{2,3}( [0-9]{2,3})?";
    let number = format!("({international}|{mobile}|{landline})");
    Regex::new(&format!(r"(^|[\n (:;]|[A-Za-z][.,]){number}($|[\r\n );]|[.,]($|[^0-9]))"))
        .expect("the pattern is valid")
});

/// Returns the kinds of contact detail in a cell.
pub(super) fn contacts(text: &str) -> impl Iterator<Item = Contact> {
    const PHONE_DIGITS_MIN: usize = 8;
    let has_email = text.contains('@') && EMAIL.is_match(text);
    let has_phone =
        text.bytes().filter(u8::is_ascii_digit).count() >= PHONE_DIGITS_MIN && PHONE.is_match(text);
    has_email.then_some(Contact::Email).into_iter().chain(has_phone.then_some(Contact::Phone))
}

/// Returns whether a text has an e-mail address or a telephone number.
pub fn has_contact_details(text: &str) -> bool {
    contacts(text).next().is_some()
}

/// Returns whether a cell has UTF-8 that was decoded as Windows-1252, or a replacement character.
pub(super) fn is_garbled(text: &str) -> bool {
    /// These also follow a real capital letter.
    const PUNCTUATION: &str = "\u{a0}\u{ad}‘’“”–—…»´®";
    let is_continuation = |next: char| {
        ('\u{80}'..='\u{bf}').contains(&next) || "€‚ƒ„…†‡ˆ‰Š‹ŒŽ‘’“”•–—˜™š›œžŸ".contains(next)
    };
    let is_pair = |(first, next): (char, char)| match first {
        'Ã' | 'Â' => is_continuation(next),
        'Ä' | 'Å' | 'Î' | 'Ð' | 'Ñ' | 'â' => {
            is_continuation(next) && !PUNCTUATION.contains(next)
        }
        _ => false,
    };
    // An encoding that lacks a letter writes a question mark, which a URL has too.
    let has_lost_letter = text.split('?').skip(1).any(|rest| rest.starts_with(char::is_lowercase))
        && !text.contains(['/', '=']);
    has_lost_letter
        || !text.is_ascii()
            && (text.contains('\u{fffd}') || text.chars().zip(text.chars().skip(1)).any(is_pair))
}

/// Returns the first coordinate of a geometry in GeoJSON or well-known text.
pub(super) fn first_coordinate(geometry: &str) -> Option<f64> {
    let start = geometry.find(['[', '('])?;
    geometry.get(start..)?.split(['[', '(', ',', ' ', '\n']).find_map(|part| part.parse().ok())
}

/// Returns the words of a title or a note without its dates and figures. The thousands of a unit
/// such as `1 000 kr` are kept.
pub(crate) fn lasting_words(text: &str) -> Vec<String> {
    const WEEKDAYS: &str = "måndag tisdag onsdag torsdag fredag lördag söndag monday tuesday \
        wednesday thursday friday saturday sunday mon tue wed thu fri sat sun";
    const DATE_PARTS: &str = "st nd rd th am pm cet cest"; // typos: svenska
    let text = text.to_lowercase().replace("1 000", "1000");
    let is_lasting = |word: &&str| {
        !word.is_empty()
            && date::month(word).is_none()
            && !is_listed(word, WEEKDAYS)
            && !is_listed(word, DATE_PARTS)
    };
    let words = text.split(|letter: char| !letter.is_alphabetic() && !"%€$£".contains(letter));
    let thousands = text.split([' ', '(', ')', '-']).filter(|word| *word == "1000");
    words.filter(is_lasting).chain(thousands).map(str::to_owned).collect()
}
