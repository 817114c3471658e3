//! JSON pretty-printing for terminals.
//!
//! Invariant: the output has every name, number and string of the node's response, in the original
//! order. Only white space is added, and terminal control characters are escaped, which does not
//! change the JSON value.

use core::fmt::Write as _;
use std::borrow::Cow;

use super::text::is_terminal_control;

/// Returns equal JSON in which the characters that a terminal would act on are escaped. Piped
/// output often ends up on a terminal too.
pub(crate) fn escape(json: &str) -> Cow<'_, str> {
    // Valid JSON has these only inside strings, and the controls below the space already escaped.
    let needs_escape = |c: char| c > ' ' && is_terminal_control(c);
    if !json.contains(needs_escape) {
        return Cow::Borrowed(json);
    }
    let mut text = String::with_capacity(json.len());
    for character in json.chars() {
        if needs_escape(character) {
            write!(text, "\\u{:04x}", u32::from(character))
                .expect("writing to a String cannot fail");
        } else {
            text.push(character);
        }
    }
    Cow::Owned(text)
}

/// Returns the JSON with line breaks and indentation.
pub(crate) fn pretty_print(json: &str) -> String {
    let mut text = String::with_capacity(json.len() * 2);
    let mut depth = 0_usize;
    let mut characters = json.chars().peekable();

    while let Some(character) = characters.next() {
        match character {
            c if c.is_whitespace() => {}
            '"' => {
                text.push(character);
                copy_rest_of_string(&mut characters, &mut text);
            }
            '{' | '[' => {
                text.push(character);
                while characters.next_if(|next| next.is_whitespace()).is_some() {}
                // An empty object or array stays on one line.
                if let Some(closing) = characters.next_if(|next| matches!(next, '}' | ']')) {
                    text.push(closing);
                } else {
                    depth += 1;
                    new_line(&mut text, depth);
                }
            }
            '}' | ']' => {
                depth = depth.saturating_sub(1);
                new_line(&mut text, depth);
                text.push(character);
            }
            ',' => {
                text.push(character);
                new_line(&mut text, depth);
            }
            ':' => text.push_str(": "),
            c => text.push(c),
        }
    }
    text
}

/// Copies a JSON string from after its opening quote, and escapes terminal control characters.
fn copy_rest_of_string(characters: &mut impl Iterator<Item = char>, text: &mut String) {
    while let Some(character) = characters.next() {
        match character {
            '"' => {
                text.push(character);
                return;
            }
            '\\' => {
                let escaped = characters.next();
                text.push(character);
                text.extend(escaped);
            }
            c if is_terminal_control(c) => {
                write!(text, "\\u{:04x}", u32::from(c)).expect("writing to a String cannot fail");
            }
            c => text.push(c),
        }
    }
}

fn new_line(text: &mut String, depth: usize) {
    text.push('\n');
    text.push_str(&"  ".repeat(depth));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pretty_printing_keeps_order_numbers_and_strings() {
        let json = r#"{"b":1.50,"a":[{},[ ],"x: {\"y\", \\"],"later":null}"#;
        assert_eq!(
            pretty_print(json),
            "{\n  \"b\": 1.50,\n  \"a\": [\n    {},\n    [],\n    \"x: {\\\"y\\\", \\\\\"\n  ],\n  \"later\": null\n}"
        );
    }

    #[test]
    fn terminal_control_characters_are_escaped() {
        assert_eq!(pretty_print("\"a\u{9b}\u{202e}\""), r#""a\u009b\u202e""#);
    }
}
