//! Parses one section of a number format code. The sections of `0.0%;-0.0%;"-"` apply to positive
//! numbers, negative numbers and zero, unless they have conditions such as `[>=1000]`.

use super::{Format, Scale};
use crate::limits::CODE_PATTERN_CHARS_MAX;

/// In a pattern: a digit that is always shown, an optional digit, and the decimal point. They are
/// control characters, so that they differ from a literal `0`, `#` or `.`.
pub(super) const DIGIT: char = '\u{1}';
pub(super) const OPTIONAL_DIGIT: char = '\u{2}';
pub(super) const POINT: char = '\u{3}';

/// The marks that stand for digits in a format code.
const PLACEHOLDERS: [char; 3] = ['0', '#', '?'];

/// One section of a format code.
#[derive(Debug, Default)]
pub(super) struct Section {
    /// The unquoted characters, in lower case.
    marks: String,
    /// The displayed text, with placeholders for the digits.
    pattern: String,
    pub(super) has_condition: bool,
    is_duration: bool,
}

impl Section {
    /// Returns the sections for numbers, of which there are one to three.
    pub(super) fn parse_all(code: &str) -> Vec<Self> {
        let mut sections = Vec::new();
        let mut section = Self::default();
        let mut characters = code.chars().filter(|character| !character.is_control());

        while let Some(character) = characters.next() {
            match character {
                // A fourth section is for text.
                ';' if sections.len() == 2 => break,
                ';' => sections.push(core::mem::take(&mut section)),
                '"' => section.pattern.extend(characters.by_ref().take_while(|end| *end != '"')),
                '\\' => section.pattern.extend(characters.next()),
                // These pad the cell with the next character, or with its width.
                '_' | '*' => _ = characters.next(),
                '[' => {
                    let inside = characters.by_ref().take_while(|end| *end != ']');
                    let inside = inside.collect::<String>().to_ascii_lowercase();
                    // Other brackets hold a colour, a currency or a language.
                    section.is_duration |= ["h", "hh", "m", "mm", "s", "ss"].contains(&&*inside);
                    section.has_condition |= inside.starts_with(['<', '>', '=']);
                }
                _ => {
                    section.marks.push(character.to_ascii_lowercase());
                    section.pattern.push(match character {
                        '0' => DIGIT,
                        '#' => OPTIONAL_DIGIT,
                        '.' => POINT,
                        other => other,
                    });
                }
            }
        }

        sections.push(section);
        sections
    }

    /// Returns the format if the section shows a date, a time or a duration.
    pub(super) fn time_format(&self) -> Option<Format> {
        let marks = &self.marks;
        // Other letters belong to a name, such as General or Standard.
        let is_of_time = |mark: char| !mark.is_alphabetic() || "ymdhsapeg".contains(mark);
        if self.is_duration {
            Some(Format::Hours)
        } else if marks.contains(['y', 'd', 'm', 'h', 's']) && marks.chars().all(is_of_time) {
            let has_day = marks.contains(['y', 'd']) || !marks.contains(['h', 's']);
            Some(if has_day { Format::Moment } else { Format::Time })
        } else {
            None
        }
    }

    /// Returns how the section scales a number, or `None` if it shows only fixed text.
    pub(super) fn scale(&self) -> Option<Scale> {
        if !self.marks.contains(PLACEHOLDERS) && !self.marks.contains("general") {
            return None;
        }

        let capped = |count: usize| i32::from(u8::try_from(count).unwrap_or(u8::MAX));
        let percents = capped(self.marks.matches('%').count());
        let commas = capped(self.scaling_commas());
        let has_unit = self.pattern.contains(char::is_alphabetic);
        Some(Scale {
            exponent: 2 * percents - 3 * commas,
            is_percent: percents > 0 || (self.pattern.contains('%') && !has_unit),
            has_unit,
        })
    }

    /// Counts the commas that divide a number by 1,000.
    fn scaling_commas(&self) -> usize {
        // A comma between placeholders groups digits, unless it is next to the decimal point.
        let mut runs = self.marks.split(PLACEHOLDERS).skip(1).peekable();
        let mut commas = 0;
        while let Some(run) = runs.next() {
            let follows_last_digit = runs.peek().is_none();
            if follows_last_digit || run.contains('.') {
                let run = run.strip_prefix('.').unwrap_or(run);
                commas += run.chars().take_while(|mark| *mark == ',').count();
            }
        }
        commas
    }

    /// Returns the pattern if it adds digits to a number, as `0000`, `00.000` and `"0"#` do.
    pub(super) fn code_pattern(&self) -> Option<String> {
        let pattern = self.pattern.trim();
        let (prefix, digits) = pattern.split_at(pattern.find([DIGIT, OPTIONAL_DIGIT])?);
        let (whole, decimals) = digits.split_once(POINT).unwrap_or((digits, ""));
        let is_padded = whole.matches(DIGIT).count() > 1 && !whole.contains(OPTIONAL_DIGIT);
        let is_allowed = |mark: char| {
            mark.is_ascii_digit() || [DIGIT, OPTIONAL_DIGIT].contains(&mark) || is_separator(mark)
        };
        let adds_digits = is_padded || pattern.contains(|mark: char| mark.is_ascii_digit());
        let has_only_marks_of_codes =
            prefix.chars().all(|mark| mark.is_alphanumeric() || is_separator(mark))
                && whole.chars().all(is_allowed)
                && decimals.chars().all(|mark| mark == DIGIT);
        let is_fraction = self.marks.contains('/');
        let is_short = pattern.chars().count() <= CODE_PATTERN_CHARS_MAX;
        (adds_digits && has_only_marks_of_codes && !is_fraction && is_short)
            .then(|| pattern.to_owned())
    }
}

fn is_separator(mark: char) -> bool {
    [' ', '\u{a0}', '-', '.', '/', ':'].contains(&mark)
}
