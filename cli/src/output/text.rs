//! Sanitises untrusted text and formats numbers for the terminal.
//!
//! Invariant: published text cannot move the cursor, change colours or reverse the text direction,
//! because all of it passes through [`clean`].

use std::borrow::Cow;

use dela_protocol::dcat::Text;
use dela_protocol::edition::is_bidi_control;
use dela_protocol::record::Position;
use dela_protocol::time::Timestamp;
use dela_tables::Sentence;
use indicatif::HumanCount;
use unicode_width::{UnicodeWidthChar as _, UnicodeWidthStr as _};

/// Returns whether a terminal would act on the character instead of showing it.
pub(crate) fn is_terminal_control(character: char) -> bool {
    character.is_control() || is_bidi_control(character)
}

/// Quotes a text for a command that the user may paste into a shell.
pub(crate) fn shell_word(text: &str) -> String {
    format!("'{}'", text.replace('\'', r"'\''"))
}

/// Sanitises text for the terminal: collapses white space onto one line, and replaces control
/// characters with U+FFFD.
pub(crate) fn clean(text: &str) -> Cow<'_, str> {
    const LINE_SEPARATORS: [char; 2] = ['\u{2028}', '\u{2029}'];

    let has_controls = text.contains(|c| is_terminal_control(c) || LINE_SEPARATORS.contains(&c));
    let has_extra_space = text.contains("  ") || text.trim().len() != text.len();
    if !has_controls && !has_extra_space {
        return Cow::Borrowed(text);
    }

    let printable: String = text
        .chars()
        .map(|c| match c {
            c if c.is_whitespace() || LINE_SEPARATORS.contains(&c) => ' ',
            c if is_terminal_control(c) => '\u{FFFD}',
            c => c,
        })
        .collect();
    Cow::Owned(printable.split_whitespace().collect::<Vec<_>>().join(" "))
}

/// Returns the display width of the text, in terminal columns.
pub(crate) fn width(text: &str) -> usize {
    text.width()
}

/// Truncates the text to a display width, ending it with an ellipsis if it was too long.
pub(crate) fn shorten(text: &str, columns: usize) -> Cow<'_, str> {
    if width(text) <= columns {
        return Cow::Borrowed(text);
    }
    let mut columns_left = columns.saturating_sub(1);
    let mut shortened = String::new();
    for character in text.chars() {
        let character_width = character.width().unwrap_or(0);
        if character_width > columns_left {
            break;
        }
        columns_left -= character_width;
        shortened.push(character);
    }
    shortened.truncate(shortened.trim_end().len());
    shortened.push('…');
    Cow::Owned(shortened)
}

/// Wraps the text to a display width. Line breaks are kept, and blank lines are dropped.
pub(crate) fn wrap(text: &str, columns: usize) -> Vec<String> {
    let mut lines = Vec::new();
    for paragraph in text.lines() {
        let mut line = String::new();
        for word in clean(paragraph).split(' ').filter(|word| !word.is_empty()) {
            if !line.is_empty() && width(&line) + 1 + width(word) > columns {
                lines.push(std::mem::take(&mut line));
            }
            if !line.is_empty() {
                line.push(' ');
            }
            line.push_str(word);
        }
        if !line.is_empty() {
            lines.push(line);
        }
    }
    lines
}

/// Formats a number with thousands separators: `1,159`.
pub(crate) fn number(number: u64) -> String {
    HumanCount(number).to_string()
}

/// Formats a number with the singular or plural noun: `1 dataset`, `1,159 datasets`.
pub(crate) fn count(n: u64, one: &str, many: &str) -> String {
    format!("{} {}", number(n), if n == 1 { one } else { many })
}

/// Returns a limit on disk space in GiB or MiB, as the settings are documented: `10 GiB`,
/// `2.8 GiB`.
pub(crate) fn quota(limit_bytes: u64) -> String {
    const MIB: u64 = 1 << 20;
    const GIB: u64 = 1 << 30;

    let (unit_bytes, unit) = match limit_bytes {
        GIB.. => (u128::from(GIB), "GiB"),
        MIB.. => (u128::from(MIB), "MiB"),
        _ => return bytes(limit_bytes),
    };
    let rounded_tenths = (u128::from(limit_bytes) * 10 + unit_bytes / 2) / unit_bytes;
    let whole_units = rounded_tenths / 10;
    match rounded_tenths % 10 {
        0 => format!("{whole_units} {unit}"),
        decimal => format!("{whole_units}.{decimal} {unit}"),
    }
}

/// Formats a size in decimal units: `61 kB`, `2.4 MB`.
pub(crate) fn bytes(bytes: u64) -> String {
    let mut unit_bytes = 1;
    let mut unit = "B";
    for larger_unit in ["kB", "MB", "GB", "TB"] {
        if bytes / unit_bytes < 1_000 {
            break;
        }
        unit_bytes *= 1_000;
        unit = larger_unit;
    }

    let whole_units = bytes / unit_bytes;
    let needs_decimal = unit_bytes > 1 && whole_units < 10;
    if needs_decimal {
        let decimal = (bytes % unit_bytes) * 10 / unit_bytes;
        format!("{whole_units}.{decimal} {unit}")
    } else {
        format!("{whole_units} {unit}")
    }
}

/// Formats a timestamp in RFC 3339, without fractional seconds.
pub(crate) fn moment(at: Timestamp) -> String {
    let text = at.to_string();
    match text.split_once('.') {
        Some((seconds, _)) => format!("{seconds}Z"),
        None => text,
    }
}

/// Formats a position in an agency's sequence of records.
pub(crate) fn position(at: Position) -> String {
    format!("epoch {}, number {}", at.epoch, at.seq)
}

/// Returns a sentence in Swedish for `sv` and otherwise in English, sanitised.
pub(crate) fn localised(sentence: &Sentence, language: &str) -> String {
    clean(if language == "sv" { &sentence.swedish } else { &sentence.english }).into_owned()
}

/// Returns the title in the preferred language, or the IRI if there is no title.
pub(crate) fn title(texts: &[Text], languages: &[&str], iri: &str) -> String {
    clean(Text::in_languages(texts, languages).unwrap_or(iri)).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn untrusted_text_cannot_control_the_terminal() {
        assert_eq!(
            clean("Luft \u{1b}[31mröd\u{1b}[0m\r\n\tx"),
            "Luft \u{FFFD}[31mröd\u{FFFD}[0m x"
        );
        assert_eq!(clean("a\u{202E}b\u{9b}c"), "a\u{FFFD}b\u{FFFD}c");
        assert!(matches!(clean("Badvatten i Åre"), Cow::Borrowed(_)));
    }

    #[test]
    fn text_is_truncated_and_wrapped_by_display_width() {
        assert_eq!(shorten("Befolkning", 10), "Befolkning");
        assert_eq!(shorten("Befolkning efter", 12), "Befolkning…");
        assert_eq!(shorten("数据目录", 5), "数据…");
        assert_eq!(wrap("one two three\n\nfour", 8), ["one two", "three", "four"]);
    }

    #[test]
    fn numbers_and_timestamps_are_formatted() {
        assert_eq!([number(0), number(999), number(1_159)], ["0", "999", "1,159"]);
        assert_eq!(count(1, "dataset", "datasets"), "1 dataset");
        assert_eq!(moment(Timestamp::from_millis(1_767_225_600_250)), "2026-01-01T00:00:00Z");
    }

    #[test]
    fn a_quota_is_shown_in_binary_units() {
        let limits = [10 << 30, 3_000_000_000, 512 << 20, 900, u64::MAX];
        assert_eq!(limits.map(quota), ["10 GiB", "2.8 GiB", "512 MiB", "900 B", "17179869184 GiB"]);
    }

    #[test]
    fn bytes_are_shown_in_the_unit_that_suits_them() {
        for (number, shown) in [
            (0, "0 B"),
            (999, "999 B"),
            (1_000, "1.0 kB"),
            (61_440, "61 kB"),
            (2_411_724, "2.4 MB"),
            (u64::MAX, "18446744 TB"),
        ] {
            assert_eq!(bytes(number), shown);
        }
    }
}
