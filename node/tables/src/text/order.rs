//! Swedish collation with natural sorting of numbers.
//!
//! Invariants: å, ä and ö sort after z, and case and other accents are ignored. Numbers within text
//! are compared numerically, so "Skola 9" comes before "Skola 10" and codes of equal length keep
//! their order. The order is total.

mod keys;
mod ranks;

use core::cmp::Ordering;

pub(crate) use keys::sort_texts;
pub(crate) use ranks::sort_by_rank;

use crate::text::sentence::{beginning, trim};

/// Compares two texts, ignoring accents, case and surrounding spaces.
pub(crate) fn compare(a: &str, b: &str) -> Ordering {
    let (mut a, mut b) = without_shared_prefix(trim(a), trim(b));
    loop {
        let (Some(a_char), Some(b_char)) = (a.chars().next(), b.chars().next()) else {
            return a.len().cmp(&b.len());
        };
        if a_char.is_ascii_digit() && b_char.is_ascii_digit() {
            // Without leading zeros, the longer number is the greater.
            let (a_digits, a_rest) = split_digits(a);
            let (b_digits, b_rest) = split_digits(b);
            let order = a_digits.len().cmp(&b_digits.len()).then_with(|| a_digits.cmp(b_digits));
            if order.is_ne() {
                return order;
            }
            a = a_rest;
            b = b_rest;
        } else {
            let order = weight(a_char).cmp(&weight(b_char));
            if order.is_ne() {
                return order;
            }
            a = a.get(a_char.len_utf8()..).unwrap_or_default();
            b = b.get(b_char.len_utf8()..).unwrap_or_default();
        }
    }
}

/// Returns a text whose code points sort as `compare` sorts the argument. It has no control
/// characters. Unless `is_natural`, digits sort one by one.
pub fn collation_key(text: &str, is_natural: bool) -> String {
    let printable = |weight: u32| char::from_u32(weight.saturating_add(32)).unwrap_or(char::MAX);
    let mut key = String::new();
    let mut rest = trim(text);
    while let Some(first) = rest.chars().next() {
        if is_natural && first.is_ascii_digit() {
            // A number is preceded by its length, so that longer numbers sort later.
            let (digits, after) = split_digits(rest);
            let length = u32::try_from(digits.len()).unwrap_or(u32::MAX);
            key.extend([weight('0'), length].map(printable));
            key.push_str(digits);
            rest = after;
        } else {
            key.push(printable(weight(first)));
            rest = rest.get(first.len_utf8()..).unwrap_or_default();
        }
    }
    key
}

/// Removes the common prefix of two texts, except for its final digits, which are compared as a
/// number. Most values of a column share a prefix.
fn without_shared_prefix<'a>(a: &'a str, b: &'a str) -> (&'a str, &'a str) {
    let pairs = a.bytes().zip(b.bytes());
    let shared = pairs.take_while(|(one, other)| one == other).count();
    let before = a.as_bytes().get(..shared).unwrap_or_default();
    let digits = before.iter().rev().take_while(|byte| byte.is_ascii_digit()).count();
    let from = beginning(a, shared - digits).len();
    (a.get(from..).unwrap_or_default(), b.get(from..).unwrap_or_default())
}

/// Splits a text after its leading digits, and removes their leading zeros.
#[inline]
fn split_digits(text: &str) -> (&str, &str) {
    let end = text.bytes().position(|byte| !byte.is_ascii_digit()).unwrap_or(text.len());
    let (digits, rest) = text.split_at(end);
    (digits.trim_start_matches('0'), rest)
}

/// Returns the collation weight of a character. The order is symbols, digits, letters, then å, ä, ö
/// and the letters of other alphabets.
#[inline]
fn weight(character: char) -> u32 {
    match character {
        'a'..='z' => letter_weight(character),
        'A'..='Z' => letter_weight(character.to_ascii_lowercase()),
        '\0'..='\u{7f}' => u32::from(character),
        _ => weight_beyond_ascii(character),
    }
}

/// Returns the weight of a letter from a to z.
#[inline]
fn letter_weight(letter: char) -> u32 {
    1_000 + 10 * (u32::from(letter) - u32::from('a'))
}

fn weight_beyond_ascii(character: char) -> u32 {
    match character {
        'å' | 'Å' => 1_300,
        'ä' | 'Ä' | 'æ' | 'Æ' => 1_301,
        'ö' | 'Ö' | 'ø' | 'Ø' => 1_302,
        'à'..='ã' | 'À'..='Ã' | 'ă' | 'Ă' | 'ą' | 'Ą' => letter_weight('a'),
        'ç' | 'Ç' | 'ć' | 'Ć' | 'č' | 'Č' => letter_weight('c'),
        'ð' | 'Ð' | 'đ' | 'Đ' => letter_weight('d'),
        'è'..='ë' | 'È'..='Ë' | 'ę' | 'Ę' | 'ě' | 'Ě' => letter_weight('e'),
        'ì'..='ï' | 'Ì'..='Ï' => letter_weight('i'),
        'ł' | 'Ł' => letter_weight('l'),
        'ñ' | 'Ñ' | 'ń' | 'Ń' | 'ŋ' | 'Ŋ' => letter_weight('n'),
        'ò'..='õ' | 'Ò'..='Õ' | 'ő' | 'Ő' => letter_weight('o'),
        'ř' | 'Ř' => letter_weight('r'),
        'š' | 'Š' | 'ś' | 'Ś' | 'ß' => letter_weight('s'),
        'ŧ' | 'Ŧ' => letter_weight('t'),
        'ù'..='û' | 'Ù'..='Û' | 'ů' | 'Ů' => letter_weight('u'),
        // Swedish sorts `ü` as `y`.
        'ü' | 'Ü' | 'ý' | 'Ý' | 'ÿ' => letter_weight('y'),
        'ž' | 'Ž' | 'ź' | 'Ź' | 'ż' | 'Ż' => letter_weight('z'),
        _ => 2_000 + character.to_lowercase().next().map_or(0, u32::from),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_are_in_swedish_order() {
        let order = [
            "",
            "(okänd)",
            "0114 Väsby",
            "180 Stockholm",
            "1480 Göteborg",
            "Andersson",
            "Skola 9",
            "Skola 10",
            "Zorn",
            "Åmål",
            "Älmhult",
            "Örebro",
            "Ω",
        ];
        for (index, a) in order.iter().enumerate() {
            for (other, b) in order.iter().enumerate() {
                assert_eq!(compare(a, b), index.cmp(&other), "{a} and {b}");
            }
        }
    }

    #[test]
    fn case_accents_and_outer_spaces_do_not_affect_the_order() {
        assert_eq!(compare(" IDÉ", "ide "), Ordering::Equal);
        assert_eq!(compare("Müller", "Myller"), Ordering::Equal);
    }
}
