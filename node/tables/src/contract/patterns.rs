//! Recognises contact details, garbled letters, and the lasting words of a text.

use std::sync::LazyLock;

use regex::Regex;
use serde::{Deserialize, Serialize};

use crate::text::bytes::digit_bits;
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

/// The patterns that a text may have. Testing the joined text of many cells is much quicker than
/// testing each, and rules out most patterns for all of them.
#[derive(Debug, Clone, Copy)]
pub(super) struct Suspicions {
    pub(super) email: bool,
    pub(super) phone_inside_cell: bool,
    pub(super) garbled: bool,
}

impl Suspicions {
    pub(super) fn of(text: &str) -> Self {
        let bytes = text.as_bytes();
        // Without an early exit, these loops compile to vector instructions.
        let any_pair = |distance: usize, test: fn(u8, u8) -> bool| {
            let pairs = bytes.iter().zip(bytes.get(distance..).unwrap_or_default());
            pairs.fold(false, |found, (first, second)| found | test(*first, *second))
        };

        // In UTF-8, `Ã` and the other first letters of a garbled pair begin with this byte.
        let has_adjacent_letters = any_pair(2, |first, third| first == 0xc3 && third >= 0xc2);
        Self {
            email: memchr::memchr(b'@', bytes).is_some(),
            phone_inside_cell: any_pair(1, |before, first| {
                may_precede_phone(before) & may_begin_phone(first)
            }),
            // The second byte begins the replacement character.
            garbled: has_adjacent_letters || memchr::memchr2(b'?', 0xef, bytes).is_some(),
        }
    }

    /// Returns the kinds of contact detail in one of the cells.
    pub(super) fn contacts(self, cell: &str) -> impl Iterator<Item = Contact> + use<> {
        let has_email = self.email && cell.contains('@') && EMAIL.is_match(cell);
        let has_phone = self.may_have_phone(cell.as_bytes()) && PHONE.is_match(cell);
        has_email.then_some(Contact::Email).into_iter().chain(has_phone.then_some(Contact::Phone))
    }

    fn may_have_phone(self, cell: &[u8]) -> bool {
        const PHONE_DIGITS_MIN: usize = 8;
        let count_digits = || cell.iter().filter(|byte| byte.is_ascii_digit()).count();

        let has_phone_start =
            self.phone_inside_cell || cell.first().copied().is_some_and(may_begin_phone);
        has_phone_start
            && digit_bits(cell).map_or_else(count_digits, |bits| bits.count_ones() as usize)
                >= PHONE_DIGITS_MIN
    }
}

const fn may_begin_phone(byte: u8) -> bool {
    matches!(byte, b'0' | b'+')
}

const fn may_precede_phone(byte: u8) -> bool {
    matches!(byte, b'\n' | b' ' | b'(' | b':' | b';' | b'.' | b',')
}

/// Returns whether a text has an e-mail address or a telephone number.
pub fn has_contact_details(text: &str) -> bool {
    Suspicions::of(text).contacts(text).next().is_some()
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::text::bytes::random_texts;

    #[test]
    fn suspicions_rule_out_no_cell_that_has_a_pattern() {
        let parts = [
            "070-174 06 05",
            "+46701740605",
            "a@b.se",
            "Ã¥",
            "â€",
            "\u{fffd}",
            "?t",
            "å",
            "x",
            " ",
            ",",
            "(",
        ];
        let cells: Vec<String> = random_texts(&parts, 3, 6_000);

        for run in cells.chunks(2) {
            let suspicions = Suspicions::of(&run.concat());
            for cell in run {
                let contacts: Vec<Contact> = suspicions.contacts(cell).collect();
                assert_eq!(contacts.contains(&Contact::Email), EMAIL.is_match(cell), "{cell}");
                assert_eq!(contacts.contains(&Contact::Phone), PHONE.is_match(cell), "{cell}");
                assert!(suspicions.garbled || !is_garbled(cell), "{cell}");
            }
        }
    }
}
