//! Renders untrusted text from agencies as safe HTML.
//!
//! Invariant: the input is displayed only as text. [`Prose`] has stripped all markup from it, and
//! links point only to the web or to an email address.

use dela_catalogue::prose::{Block, Part, Prose};
use maud::{Html, html};

/// Shows a text with its paragraphs, lists and links.
pub(crate) fn prose(text: &str) -> Html {
    prose_html(&Prose::read(text))
}

/// Shows the leading paragraphs and lists of a text, up to the one that reaches `bytes_max`.
pub(crate) fn beginning(text: &str, bytes_max: usize) -> Html {
    let mut prose = Prose::read(text);
    let mut bytes = 0;
    let mut blocks_shown = 0;
    for block in &prose.blocks {
        // The size is added after the check, so the block that crosses the limit is included.
        if bytes >= bytes_max {
            break;
        }
        bytes += match block {
            Block::Paragraph(parts) => text_bytes(parts),
            Block::List(items) => items.iter().map(|parts| text_bytes(parts)).sum(),
        };
        blocks_shown += 1;
    }

    let is_cut = blocks_shown < prose.blocks.len();
    prose.blocks.truncate(blocks_shown);
    html! {
        (prose_html(&prose))
        @if is_cut { p { "…" } }
    }
}

fn text_bytes(parts: &[Part]) -> usize {
    let bytes = |part: &Part| match part {
        Part::Text(text) | Part::Link { text, .. } => text.len(),
        Part::Break => 1,
    };
    parts.iter().map(bytes).sum()
}

fn prose_html(prose: &Prose) -> Html {
    html! {
        @for block in &prose.blocks {
            @match block {
                Block::Paragraph(parts) => p { (inline_html(parts)) },
                Block::List(items) => ul { @for parts in items { li { (inline_html(parts)) } } },
            }
        }
    }
}

fn inline_html(parts: &[Part]) -> Html {
    html! {
        @for part in parts {
            @match part {
                Part::Text(text) => (text),
                Part::Link { text, address } => a href=(address) rel="external noopener" { (text) },
                Part::Break => br;,
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn agency_html_is_reduced_to_text_and_links() {
        let text = "<p onclick=\"x()\">Se <a href=\"https://data.norrvik.example/a?b=1&amp;c\" \
                    onfocus=\"x()\">här</a> &lt;b&gt;<script>alert(1)</script></p><ul><li>ett";
        assert_eq!(
            prose(text).into_string(),
            "<p>Se <a href=\"https://data.norrvik.example/a?b=1&amp;c\" rel=\"external noopener\">\
             här</a> &lt;b&gt;</p><ul><li>ett</li></ul>"
        );
    }

    #[test]
    fn the_beginning_has_whole_paragraphs() {
        let shown = beginning("Ett.\n\nTvå.\n\nTre.", 5).into_string();
        assert_eq!(shown, "<p>Ett.</p><p>Två.</p><p>…</p>");
    }
}
