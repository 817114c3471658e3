//! Parses a JSON text, and repairs the deviations that have only one meaning: comments, trailing
//! commas, `NaN`, `Infinity` and a Markdown fence.
//!
//! Invariant: a repair keeps every value on its line, so that errors name the right line.

use serde_json::value::RawValue;

use crate::text::sentence::{Refusal, Sentence, say, sentence};

/// Returns whether a text is meant as JSON.
pub(crate) fn is_json(text: &str) -> bool {
    let mut rest = text.trim_start();
    if rest.starts_with(['{', '[']) {
        return true;
    }
    while let Some(length) = comment_length(rest) {
        rest = rest.get(length..).unwrap_or_default().trim_start();
    }
    // Delimited files have comments too, and may go on with a section such as `[Data]`.
    let after = |bracket| rest.strip_prefix(bracket).unwrap_or_default().trim_start();
    let begins_object = after('{').starts_with(['"', '/']);
    let begins_array = after('[').starts_with(['{', '[', '/']);
    begins_object || begins_array
}

/// Parses one value, or several in a row as in JSON Lines.
pub(super) fn values(text: &str) -> serde_json::Result<Vec<&RawValue>> {
    serde_json::Deserializer::from_str(text).into_iter().collect()
}

/// Returns the length of the comment or fence that a text begins with.
fn comment_length(text: &str) -> Option<usize> {
    if let Some(inside) = text.strip_prefix("/*") {
        Some(inside.find("*/").map_or(text.len(), |length| length + "/**/".len()))
    } else if let Some(after) = text.strip_prefix("```") {
        // A fence may name a language.
        Some(text.len() - after.trim_start_matches(char::is_alphanumeric).len())
    } else if text.starts_with("//") || text.starts_with('#') {
        Some(text.find(['\r', '\n']).unwrap_or(text.len()))
    } else {
        None
    }
}

/// Returns the length of the string that a text begins with.
fn string_length(text: &str) -> usize {
    let mut bytes = text.bytes().enumerate().skip(1);
    while let Some((position, byte)) = bytes.next() {
        match byte {
            b'\\' => {
                let _escaped = bytes.next();
            }
            b'"' => return position + 1,
            _ => {}
        }
    }
    text.len()
}

/// Returns the length of the string, word or single character that a text begins with.
fn token_length(text: &str, first: char) -> usize {
    if first == '"' {
        return string_length(text);
    }
    let after_word =
        text.trim_start_matches(|mark: char| mark.is_ascii_alphabetic() || mark == '-');
    (text.len() - after_word.len()).max(first.len_utf8())
}

/// Returns a text without the deviations. `NaN` becomes null, and `Infinity` a string.
pub(super) fn repaired(text: &str) -> String {
    let mut output = String::with_capacity(text.len());
    let mut rest = text;
    // The position in `output` of a comma that no value has followed yet.
    let mut pending_comma = None;
    while let Some(first) = rest.chars().next() {
        let comment = comment_length(rest);
        let length = comment.unwrap_or_else(|| token_length(rest, first));
        let (token, after) = rest.split_at(length);
        rest = after;

        let is_spacing = comment.is_some() || first.is_whitespace() || first == '\0';
        if is_spacing {
            // Line breaks stay, so that errors name the right line.
            output.extend(token.chars().map(|mark| if mark == '\n' { mark } else { ' ' }));
            continue;
        }

        if let Some(trailing_comma) = pending_comma.take()
            && matches!(first, ']' | '}')
        {
            output.replace_range(trailing_comma..=trailing_comma, " ");
        }
        pending_comma = (first == ',').then_some(output.len());
        output.push_str(match token {
            "NaN" | "nan" | "-nan" => "null",
            "Infinity" | "inf" | "Inf" => "\"Infinity\"",
            "-Infinity" | "-inf" | "-Inf" => "\"-Infinity\"",
            _ => token,
        });
    }

    // JSON Lines may end with a comma too.
    output.truncate(pending_comma.unwrap_or(output.len()));
    output
}

/// Returns the remark on a file that was repaired.
pub(super) fn remark(first_error: &serde_json::Error) -> Sentence {
    let line = first_error.line();
    sentence!(
        "Filen är inte strikt JSON (se rad {line}). Kommentarer, kodstaket och överflödiga \
         kommatecken hoppas över, och NaN läses som ett tomt värde.",
        "The file is not strict JSON (see line {line}). Comments, code fences and trailing commas \
         are skipped, and NaN is read as an empty value."
    )
}

/// Explains an error in a text.
pub(super) fn refusal(text: &str, error: &serde_json::Error) -> Refusal {
    let line = error.line();
    let column = error.column();
    let line_text = text.split('\n').nth(line.saturating_sub(1)).unwrap_or_default();
    let byte_at_error = line_text.as_bytes().get(column.saturating_sub(1));
    let reason = error.to_string();

    // `serde_json` does not expose the exact cause, so it is recognised by its message.
    let (swedish, english) = match byte_at_error {
        _ if error.is_eof() => ("filen är avkortad", "the file is cut off"),
        Some(b'\'') => ("text står inom enkla citattecken", "a text has single quotation marks"),
        _ if reason.starts_with("key must") => {
            ("ett namn saknar citattecken", "a name lacks quotation marks")
        }
        _ if reason.starts_with("expected `") => (
            "ett kommatecken, ett kolon eller en parentes saknas",
            "a comma, colon or bracket is missing",
        ),
        _ if reason.starts_with("control") => {
            ("en text har en radbrytning eller tabb", "a text contains a line break or a tab")
        }
        _ if reason.contains("escape") => {
            ("en text har ett ensamt omvänt snedstreck", "a text contains a lone backslash")
        }
        _ if reason.contains("number") => ("ett tal är felskrivet", "a number is malformed"),
        _ => ("där står något som inte är ett värde", "this is not a JSON value"),
    };

    Refusal::with_hint(
        sentence!(
            "Filen är skadad JSON på rad {line}, tecken {column}: {swedish}.",
            "the file has invalid JSON at line {line}, column {column}: {english}"
        ),
        say("Rätta filen eller skapa den på nytt.", "correct the file or export it again"),
    )
}
