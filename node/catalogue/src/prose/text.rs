//! Converts a description that contains HTML to plain text with line breaks, for terminals.

use std::borrow::Cow;

use super::{Block, Part, Prose, entities, markup};

/// Returns whether a text contains HTML tags or character references.
pub fn has_markup(text: &str) -> bool {
    text.contains(['<', '&']) && (markup::has_tags(text) || entities::decoded(text) != text)
}

/// Returns a text without HTML: one line per paragraph or list item, and each link's URL after its
/// text. A text without HTML is returned unchanged.
pub fn without_markup(text: &str) -> Cow<'_, str> {
    if !has_markup(text) {
        return Cow::Borrowed(text);
    }
    let mut lines = Vec::new();
    for block in Prose::read(text).blocks {
        match block {
            Block::Paragraph(parts) => lines.push(plain_line("", &parts)),
            Block::List(items) => lines.extend(items.iter().map(|parts| plain_line("• ", parts))),
        }
    }
    Cow::Owned(lines.join("\n"))
}

fn plain_line(start: &str, parts: &[Part]) -> String {
    let mut line = start.to_owned();
    for part in parts {
        match part {
            Part::Text(text) => line.push_str(text),
            Part::Link { text, address } if address.ends_with(text) => line.push_str(text),
            Part::Link { text, address } => line.extend([text, " (", address, ")"]),
            Part::Break => line.push('\n'),
        }
    }
    line
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn html_becomes_lines() {
        let html = r#"<p style="font-family:Arial">Sj&ouml;ar</p><ul><li>Se
            <a href="https://aby.example/k">kartan</a></li></ul>"#;

        assert_eq!(without_markup(html), "Sjöar\n• Se kartan (https://aby.example/k)");
        assert_eq!(without_markup("&lt;p&gt;Prover&lt;/p&gt;"), "Prover");
    }

    #[test]
    fn text_without_markup_is_unchanged() {
        let text = "pH < 7 & mer\nän 5 > 3";

        assert_eq!(without_markup(text), text);
    }
}
