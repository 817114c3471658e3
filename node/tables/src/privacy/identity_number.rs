//! Finds numbers that are written like Swedish personal identity numbers.
//!
//! This module looks at one number at a time. Many other numbers have a valid date and check
//! digit by chance, so [`crate::privacy`] also compares each with the numbers around it.
//!
//! Invariant: the time is linear in the length of the text.

use crate::text::bytes::digit_bits;
use crate::text::date;

/// From this year on, a date is more often a timestamp or part of a reference than a birthday.
const RECENT_FROM: u64 = 2015;

/// The last year that a two-digit year or an unpunctuated number is assumed to mean.
const RECENT_TO: u64 = 2039;

/// How a number is written.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Spelling {
    /// With a dash or plus sign before the last four digits, or as a VAT number.
    Distinctive,
    /// With a space, slash or underscore before the last four digits.
    Spaced,
    /// Ten digits.
    Ten,
    /// Twelve digits.
    Twelve,
    /// Nine digits: a spreadsheet dropped the leading zero of a year from 2001 to 2009.
    Nine,
    /// Seven or eight digits: a spreadsheet dropped the leading zeros of the year 2000.
    Short,
}

/// A number that is written like an identity number, whether or not it is a valid one.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Candidate {
    /// The byte offset in the text.
    pub(crate) start: usize,
    /// The ten digits without the century.
    pub(crate) number: u64,
    pub(crate) spelling: Spelling,
    pub(crate) has_date: bool,
    /// The year, if the date is valid and recent.
    pub(crate) recent_year: Option<u64>,
    /// Whether it also reads as something more common: a timestamp, an amount, part of a code.
    pub(crate) is_ambiguous: bool,
}

impl Candidate {
    /// Returns whether the last digit is the Luhn check digit of the others.
    pub(crate) fn has_check_digit(&self) -> bool {
        let mut rest = self.number;
        let mut sum = 0;
        while rest > 0 {
            let doubled = rest / 10 % 10 * 2;
            sum += rest % 10 + doubled / 10 + doubled % 10;
            rest /= 100;
        }
        sum % 10 == 0
    }

    pub(crate) fn is_valid(&self) -> bool {
        self.has_date && self.has_check_digit()
    }

    /// Returns whether the month is 20 or more, as in an organisation number.
    pub(crate) fn has_organisation_month(&self) -> bool {
        self.number / 1_000_000 % 100 >= 20
    }
}

/// Returns whether a text has at least `digits_min` digits, in groups that a candidate can have.
/// This is much quicker than [`candidates`], and rules out most timestamps and amounts.
#[inline]
pub(crate) fn may_have_candidates(text: &str, digits_min: usize) -> bool {
    let Some(digits) = digit_bits(text.as_bytes()) else {
        return text.bytes().filter(u8::is_ascii_digit).count() >= digits_min;
    };
    // Each has a bit wherever so many digits follow each other.
    let runs_of_three = digits & digits >> 1 & digits >> 2;
    let runs_of_four = runs_of_three & runs_of_three >> 1;
    let runs_of_six = runs_of_three & runs_of_three >> 3;
    // The forms without six digits in a row are `80-01-01-1234` and `8 001 011 234`.
    let without_first_run = |bits: u64| bits & bits.wrapping_add(bits.isolate_lowest_one());
    let ends_with_four =
        || runs_of_four & without_first_run(without_first_run(without_first_run(digits))) != 0;
    let has_thousands = || without_first_run(without_first_run(runs_of_three)) != 0;
    (runs_of_six != 0 || ends_with_four() || has_thousands())
        && digits.count_ones() as usize >= digits_min
}

/// Returns all candidates in a text, in order.
pub(crate) fn candidates(text: &str) -> impl Iterator<Item = Candidate> {
    let bytes = text.as_bytes();
    let mut position = 0;
    core::iter::from_fn(move || {
        loop {
            position += bytes.get(position..)?.iter().position(u8::is_ascii_digit)?;
            // A space in a URL is not part of the number that follows it.
            if position > 0 && bytes_from(bytes, position - 1).starts_with(b"%20") {
                position += 2;
                continue;
            }

            let start = position;
            let first_group = Digits::at(bytes, start);
            position += first_group.count;
            // A hash or a UUID has many short groups of digits, which a letter ends.
            if first_group.count < 7 && bytes.get(position).is_none_or(u8::is_ascii_alphabetic) {
                continue;
            }
            let Some(written) = Written::parse(text, start, first_group) else { continue };
            let Some(candidate) = written.candidate(bytes, start) else { continue };
            if candidate.is_valid() {
                position = written.end;
            }
            return Some(candidate);
        }
    })
}

fn bytes_from(bytes: &[u8], at: usize) -> &[u8] {
    bytes.get(at..).unwrap_or_default()
}

/// A sequence of digits. The value is only meaningful for up to 19 of them.
#[derive(Debug, Clone, Copy)]
struct Digits {
    value: u64,
    count: usize,
}

impl Digits {
    fn at(bytes: &[u8], at: usize) -> Self {
        let digits = bytes_from(bytes, at).iter().take_while(|byte| byte.is_ascii_digit());
        digits.fold(Self { value: 0, count: 0 }, |sum, digit| Self {
            value: sum.value.wrapping_mul(10).wrapping_add(u64::from(digit - b'0')),
            count: sum.count + 1,
        })
    }

    /// Appends a short group of digits.
    fn then(self, next: Self) -> Self {
        let shifted = (0..next.count).fold(self.value, |value, _| value.wrapping_mul(10));
        Self { value: shifted.wrapping_add(next.value), count: self.count + next.count }
    }
}

fn is_dash(character: char) -> bool {
    matches!(character, '-' | '\u{96}' | '\u{ad}' | '\u{2010}'..='\u{2015}' | '\u{2043}')
        || matches!(character, '\u{2212}' | '\u{fe58}' | '\u{fe63}' | '\u{ff0d}')
}

fn is_space(character: char) -> bool {
    matches!(character, ' ' | '\u{a0}' | '\u{2000}'..='\u{200d}' | '\u{202f}' | '\u{205f}')
        || matches!(character, '\u{2060}' | '\u{3000}' | '\u{feff}')
}

/// Skips up to `chars_max` matching characters and returns the offset after them.
#[inline]
fn skip_chars(text: &str, at: usize, chars_max: usize, matches: impl Fn(char) -> bool) -> usize {
    let characters = text.get(at..).unwrap_or_default().chars().take(chars_max);
    at + characters.take_while(|character| matches(*character)).map(char::len_utf8).sum::<usize>()
}

/// Reads the separator before the last four digits. Returns its spelling and its end.
fn separator(text: &str, at: usize) -> Option<(Spelling, usize)> {
    let after_spaces = skip_chars(text, at, 3, is_space);
    let after_dash =
        skip_chars(text, after_spaces, 2, is_dash)
            .max(skip_chars(text, after_spaces, 1, |sign| sign == '+'));
    if after_dash == after_spaces {
        let end = after_spaces.max(skip_chars(text, at, 1, |sign| sign == '/' || sign == '_'));
        return (end > at).then_some((Spelling::Spaced, end));
    }
    let end =
        skip_chars(text, after_dash, 3, |next| is_space(next) || next == '\r' || next == '\n');
    // In `101010 -1212` the dash may be a minus sign.
    let is_sign = after_spaces > at && end == after_dash;
    Some((if is_sign { Spelling::Spaced } else { Spelling::Distinctive }, end))
}

/// The digits of a number without its punctuation.
#[derive(Debug, Clone, Copy)]
struct Written {
    digits: Digits,
    end: usize,
    /// `None` if the digits are not separated into a date and four more.
    separated: Option<Spelling>,
    is_ambiguous: bool,
}

impl Written {
    /// Reads the number whose first group of digits is `first`.
    fn parse(text: &str, start: usize, first: Digits) -> Option<Self> {
        let end = start + first.count;
        let first_group_only = Self { digits: first, end, separated: None, is_ambiguous: false };
        match first.count {
            1 => first_group_only
                .with_exponent(text.as_bytes())
                .or_else(|| first_group_only.with_thousands(text)),
            3 => first_group_only.with_thousands(text),
            2 | 4 => first_group_only.with_month_and_day(text)?.with_last_four(text),
            6 => first_group_only.with_last_four(text),
            8 => first_group_only.with_last_four(text).or(Some(first_group_only)),
            7 | 9 | 10 | 12 => Some(first_group_only),
            _ => None,
        }
    }

    /// Appends the group of `count` digits at an offset.
    fn with_group(self, text: &str, at: usize, count: usize) -> Option<Self> {
        let group = Digits::at(text.as_bytes(), at);
        (group.count == count).then(|| Self {
            digits: self.digits.then(group),
            end: at + count,
            ..self
        })
    }

    /// Reads the rest of `1980-01-01`.
    fn with_month_and_day(self, text: &str) -> Option<Self> {
        let is_separator = |sign| is_dash(sign) || is_space(sign) || sign == '.' || sign == '/';
        let next = |so_far: Self| {
            let at = skip_chars(text, so_far.end, 1, is_separator);
            so_far.with_group(text, at, 2)
        };
        // After such a date, a plus sign begins a time zone.
        next(next(self)?).filter(|date| text.as_bytes().get(date.end) != Some(&b'+'))
    }

    fn with_last_four(self, text: &str) -> Option<Self> {
        let (spelling, at) = separator(text, self.end)?;
        if let Some(written) = self.with_group(text, at, 4) {
            return Some(Self { separated: Some(spelling), ..written });
        }
        // A VAT number with a dash looks like the identifier of a body of water.
        let vat = self.with_group(text, at, 6).filter(|vat| vat.digits.count == 12)?;
        (vat.digits.value % 100 == 1).then_some(Self { is_ambiguous: true, ..vat })
    }

    /// Reads the rest of `8 001 011 234`, as a spreadsheet formats a large number.
    fn with_thousands(self, text: &str) -> Option<Self> {
        let next =
            |so_far: Self| so_far.with_group(text, skip_chars(text, so_far.end, 1, is_space), 3);
        Some(Self { is_ambiguous: true, ..next(next(next(self)?)?)? })
    }

    /// Reads the rest of `1.98001011234E+11`, if no digit was rounded away.
    fn with_exponent(self, bytes: &[u8]) -> Option<Self> {
        if !matches!(bytes.get(self.end), Some(b'.' | b',')) {
            return None;
        }
        let fraction = Digits::at(bytes, self.end + 1);
        let mut position = self.end + 1 + fraction.count;
        if !matches!(bytes.get(position), Some(b'e' | b'E')) {
            return None;
        }
        position += 1 + usize::from(bytes.get(position + 1) == Some(&b'+'));
        let exponent = Digits::at(bytes, position);
        let decimal_places =
            usize::try_from(exponent.value).ok().filter(|n| [8, 9, 11].contains(n))?;
        // Trailing zeros are not written.
        let zeros = decimal_places.checked_sub(fraction.count).filter(|zeros| *zeros <= 1)?;
        let digits = self.digits.then(fraction).then(Digits { value: 0, count: zeros });
        Some(Self { digits, end: position + exponent.count, ..self })
    }

    /// Interprets the digits, unless their surroundings make them part of something else.
    fn candidate(self, bytes: &[u8], start: usize) -> Option<Candidate> {
        let before = bytes.get(..start)?;
        let after = bytes_from(bytes, self.end);
        let Digits { mut value, mut count } = self.digits;
        let mut spelling = self.separated.unwrap_or(match count {
            12 => Spelling::Twelve,
            10 => Spelling::Ten,
            9 => Spelling::Nine,
            _ => Spelling::Short,
        });
        let mut is_ambiguous = self.is_ambiguous || spelling >= Spelling::Nine;

        let has_century = |value: u64| [16, 18, 19, 20].contains(&(value / 10_000_000_000));
        if spelling == Spelling::Twelve && value % 100 == 1 {
            let is_vat = ends_with_country(before);
            if is_vat || !has_century(value) {
                value /= 100;
                count = 10;
                spelling = if is_vat && !is_ambiguous { Spelling::Distinctive } else { spelling };
                is_ambiguous = spelling != Spelling::Distinctive;
            }
        }

        let number = value % 10_000_000_000;
        let year = match value / 100_000_000 {
            // Authorities write 16 before an organisation number, also a sole trader's.
            year if count == 12 && year / 100 != 16 => year,
            year if 2000 + year % 100 <= RECENT_TO => 2000 + year % 100,
            year => 1900 + year % 100,
        };

        let has_date = (count < 12 || has_century(value)) && is_birthday(year, number);
        if is_fragment(before, after, spelling) {
            return None;
        }

        let recent_year = Some(year).filter(|year| has_date && *year >= RECENT_FROM);
        if spelling != Spelling::Distinctive {
            let is_time = number / 100 % 100 < 24 && number % 100 < 60;
            is_ambiguous |= !(1900..=RECENT_TO).contains(&year)
                || (recent_year.is_some() && (is_time || spelling == Spelling::Spaced))
                || touches_letters(before, after)
                || (spelling == Spelling::Spaced && is_among_numbers(before, after));
        }
        Some(Candidate { start, number, spelling, has_date, recent_year, is_ambiguous })
    }
}

/// Returns whether ten digits begin with a date and go on with a birth number.
fn is_birthday(year: u64, number: u64) -> bool {
    let month = number / 1_000_000 % 100;
    let day = number / 10_000 % 100;
    // A coordination number has 60 added to the day.
    let day = if day > 60 { day - 60 } else { day };
    let [year, month, day] = [year, month, day].map(u64::cast_signed);
    number % 10_000 >= 10 && date::days(year, month, day).is_some()
}

/// Returns whether a text ends with the `SE` of a VAT number.
fn ends_with_country(before: &[u8]) -> bool {
    let before = before.strip_suffix(b" ").or(before.strip_suffix(b"-")).unwrap_or(before);
    match before {
        [.., letter, _, _] if letter.is_ascii_alphanumeric() => false,
        [.., s, e] => [*s, *e].eq_ignore_ascii_case(b"se"),
        _ => false,
    }
}

/// Returns whether the digits are part of a decimal number, a hash or a UUID.
fn is_fragment(before: &[u8], after: &[u8], spelling: Spelling) -> bool {
    /// How far to look for more digits in the same word: a hash has one every few letters.
    const REACH: usize = 12;
    let has_digit = |word: &mut dyn Iterator<Item = &u8>| {
        word.take(REACH).take_while(|byte| byte.is_ascii_alphanumeric()).any(u8::is_ascii_digit)
    };

    let is_hex = |bytes: &[u8]| bytes.iter().all(u8::is_ascii_hexdigit);
    let is_uuid_group = |group: &[u8]| matches!(group, [b'-', hex @ .., b'-'] if is_hex(hex));
    let ends_uuid = before.last_chunk::<6>().is_some_and(|group| is_uuid_group(group))
        && before.len().checked_sub(11).and_then(|at| before.get(at)) == Some(&b'-');
    let begins_uuid = || {
        after.first_chunk::<6>().is_some_and(|group| is_uuid_group(group))
            && after.get(10) == Some(&b'-')
    };
    if ends_uuid || begins_uuid() {
        return true;
    }

    if spelling == Spelling::Distinctive {
        let is_decimal = |pair: &[u8]| matches!(pair, [b'0'..=b'9', b'.']);
        return before.last_chunk::<2>().is_some_and(|pair| is_decimal(pair))
            && matches!(after, [b'.', b'0'..=b'9', ..]);
    }

    // A comma between two long numbers separates the items of a list.
    let is_fraction = match before {
        [.., b'0'..=b'9', b'.'] => true,
        [whole @ .., b','] => {
            (1..9).contains(&whole.iter().rev().take(9).take_while(|b| b.is_ascii_digit()).count())
        }
        _ => false,
    };
    let has_fraction = match after {
        [point @ (b'.' | b','), rest @ ..] => {
            let fraction = Digits::at(rest, 0);
            fraction.value != 0 && (*point == b'.' || fraction.count < 6)
        }
        _ => false,
    };

    let has_digit_before = || !before.ends_with(b"%20") && has_digit(&mut before.iter().rev());
    is_fraction || has_fraction || has_digit_before() || has_digit(&mut after.iter())
}

fn touches_letters(before: &[u8], after: &[u8]) -> bool {
    // `&L`, `&C` and `&R` align the text of a sheet's header or footer.
    let is_alignment = matches!(before, [.., b'&', b'L' | b'C' | b'R']);
    (before.last().is_some_and(u8::is_ascii_alphabetic) && !is_alignment)
        || after.first().is_some_and(u8::is_ascii_alphabetic)
}

fn is_among_numbers(before: &[u8], after: &[u8]) -> bool {
    matches!(before, [.., b'0'..=b'9', b' ' | b'/' | b'_'])
        || matches!(after, [b' ' | b'/' | b'_', b'0'..=b'9', ..])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_quick_test_passes_every_text_that_has_a_candidate() {
        let mut parts = vec!["1", "12", "12", "121", "1212", "121212", "12-12-12", " 121 212"];
        parts.extend(["-", "-", " ", " ", "–", "+", ".", "/", "E+", "9", "%20", "x", "\n"]);
        let digits_min = 7;

        let mut found = 0;
        let mut ruled_out = 0;
        for text in crate::text::bytes::random_texts(&parts, 9, 100_000) {
            let passes = may_have_candidates(&text, digits_min);
            if candidates(&text).next().is_some() {
                assert!(passes, "{text:?}");
                found += 1;
            }
            ruled_out += usize::from(!passes);
        }

        // Both outcomes must be common, or the test would prove little.
        assert!(found > 10_000, "{found}");
        assert!(ruled_out > 10_000, "{ruled_out}");
    }
}
