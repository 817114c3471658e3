//! Swedish collation with natural sorting of numbers.
//!
//! Invariants: å, ä and ö sort after z, and case and other accents are ignored. Numbers within text
//! are compared numerically, so "Skola 9" comes before "Skola 10" and codes of equal length keep
//! their order. The order is total.

mod keys;

use core::cmp::Ordering;

pub(crate) use keys::{Keyed, by_rank, sort_texts};

use crate::text::sentence::{beginning, trim};

/// Compares two texts, ignoring accents, case and surrounding spaces.
pub(crate) fn compare(a: &str, b: &str) -> Ordering {
    let (mut a, mut b) = after_shared(trim(a), trim(b));
    loop {
        let (Some(first), Some(second)) = (a.chars().next(), b.chars().next()) else {
            return a.len().cmp(&b.len());
        };
        if first.is_ascii_digit() && second.is_ascii_digit() {
            let (one, rest) = split_digits(a);
            let (two, other) = split_digits(b);
            let order = one.len().cmp(&two.len()).then_with(|| one.cmp(two));
            if order.is_ne() {
                return order;
            }
            a = rest;
            b = other;
        } else {
            let order = weight(first).cmp(&weight(second));
            if order.is_ne() {
                return order;
            }
            a = a.get(first.len_utf8()..).unwrap_or_default();
            b = b.get(second.len_utf8()..).unwrap_or_default();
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
            let digits;
            (digits, rest) = split_digits(rest);
            key.extend(
                [weight('0'), u32::try_from(digits.len()).unwrap_or(u32::MAX)].map(printable),
            );
            key.push_str(digits);
        } else {
            key.push(printable(weight(first)));
            rest = rest.get(first.len_utf8()..).unwrap_or_default();
        }
    }
    key
}

/// Removes the common prefix of two texts, except for its final digits, which are compared as a
/// number. Most values of a column share a prefix.
fn after_shared<'a>(a: &'a str, b: &'a str) -> (&'a str, &'a str) {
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
        'a'..='z' => letter(character),
        'A'..='Z' => letter(character.to_ascii_lowercase()),
        '\0'..='\u{7f}' => u32::from(character),
        _ => weight_beyond_ascii(character),
    }
}

/// Returns the weight of a letter from a to z.
#[inline]
fn letter(letter: char) -> u32 {
    1_000 + 10 * (u32::from(letter) - u32::from('a'))
}

fn weight_beyond_ascii(character: char) -> u32 {
    match character {
        'å' | 'Å' => 1_300,
        'ä' | 'Ä' | 'æ' | 'Æ' => 1_301,
        'ö' | 'Ö' | 'ø' | 'Ø' => 1_302,
        'à'..='ã' | 'À'..='Ã' | 'ă' | 'Ă' | 'ą' | 'Ą' => letter('a'),
        'ç' | 'Ç' | 'ć' | 'Ć' | 'č' | 'Č' => letter('c'),
        'ð' | 'Ð' | 'đ' | 'Đ' => letter('d'),
        'è'..='ë' | 'È'..='Ë' | 'ę' | 'Ę' | 'ě' | 'Ě' => letter('e'),
        'ì'..='ï' | 'Ì'..='Ï' => letter('i'),
        'ł' | 'Ł' => letter('l'),
        'ñ' | 'Ñ' | 'ń' | 'Ń' | 'ŋ' | 'Ŋ' => letter('n'),
        'ò'..='õ' | 'Ò'..='Õ' | 'ő' | 'Ő' => letter('o'),
        'ř' | 'Ř' => letter('r'),
        'š' | 'Š' | 'ś' | 'Ś' | 'ß' => letter('s'),
        'ŧ' | 'Ŧ' => letter('t'),
        'ù'..='û' | 'Ù'..='Û' | 'ů' | 'Ů' => letter('u'),
        // Swedish sorts `ü` as `y`.
        'ü' | 'Ü' | 'ý' | 'Ý' | 'ÿ' => letter('y'),
        'ž' | 'Ž' | 'ź' | 'Ź' | 'ż' | 'Ż' => letter('z'),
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
