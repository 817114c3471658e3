//! Tests of sanitising descriptions, with typical and malicious input.

use super::*;

/// Parses a text and renders the result compactly, for comparison.
/// A line break is `/`, and ` | ` separates blocks.
fn outline(text: &str) -> String {
    let line = |parts: &[Part]| -> String {
        let part = |part: &Part| match part {
            Part::Text(text) => text.clone(),
            Part::Link { text, address } => format!("[{text}]({address})"),
            Part::Break => "/".to_owned(),
        };
        parts.iter().map(part).collect()
    };
    let blocks = Prose::read(text).blocks.into_iter().map(|block| match block {
        Block::Paragraph(parts) => line(&parts),
        Block::List(items) => {
            items.iter().map(|item| format!("* {}", line(item))).collect::<Vec<_>>().join(" ")
        }
    });
    blocks.collect::<Vec<_>>().join(" | ")
}

#[test]
fn named_entities_are_decoded_in_descriptions() {
    assert_eq!(outline("<p>R&D &rdquo;Provby&rdquo;&ensp;5&nbsp;&permil;</p>"), "R&D ”Provby” 5 ‰");
}

#[test]
fn html_paragraphs_lists_and_table_rows_become_blocks() {
    let paragraphs = "<p style=\"color:#000; font-family: 'A > B'\">Kart&nbsp;over <b>skred</b>.</p>\
                      \r\n\r\n<p>&nbsp;</p><p>To</p>";
    let lists = "Har:<ul><li>en</li>\n<li><p>to</p></li></ul>Og<ol><li>tre";
    let table = "<table><tr><td>a</td><td>b</td></tr><tr><td>c</td></tr></table>";

    // An outline has ` | ` between blocks.
    assert_eq!(outline(paragraphs), "Kart over skred. | To");
    assert_eq!(outline(lists), "Har: | * en * to | Og | * tre");
    assert_eq!(outline(table), "a b | c");
}

#[test]
fn html_links_and_line_breaks_are_kept() {
    let html = "Les <a class=x href='https://www.norrvik.example/a?b=1&amp;c=2'>mer her</a>, \
                eller ring.<br/>Takk<br>\n<br />Slutt";

    // An outline has `/` for a line break and ` | ` between blocks.
    let expected = "Les [mer her](https://www.norrvik.example/a?b=1&c=2), eller ring./Takk | Slutt";
    assert_eq!(outline(html), expected);
}

#[test]
fn styles_comments_and_scripts_are_dropped() {
    let html = "<style>p { margin: 0 }</style><!-- x <b> -->Text<script>alert(1)</script>";

    assert_eq!(outline(html), "Text");
}

#[test]
fn escaped_html_is_read_as_html() {
    assert_eq!(outline("&lt;p&gt;Två &amp;amp; tre&lt;/p&gt;"), "Två & tre");
}

#[test]
fn a_truncated_tag_is_dropped() {
    assert_eq!(outline("Cut in the middle <a href=\"https://norrv…"), "Cut in the middle");
}

#[test]
fn text_without_markup_is_unchanged() {
    for text in [
        "pH < 7 och > 5, a<b",
        "GET /v1/<kommun>/<time>",
        "AT&T & 3 * 4 ** 2",
        "<title",
        "[1] och (2) [tomt]()",
        "5 - 6",
    ] {
        assert_eq!(outline(text), text);
    }
}

#[test]
fn markdown_links_and_bare_urls_become_links() {
    for (text, expected) in [
        ("Se [sidan](https://a.example/x \"t\").", "Se [sidan](https://a.example/x)."),
        (
            "Se https://a.example/a?b=1. Eller (www.norrvik.example/å).",
            "Se [https://a.example/a?b=1](https://a.example/a?b=1). Eller \
             ([www.norrvik.example/å](https://www.norrvik.example/å)).",
        ),
        (
            "https://a.example/x_(y), <http://b.example/>",
            "[https://a.example/x_(y)](https://a.example/x_(y)), [http://b.example/](http://b.example/)",
        ),
    ] {
        assert_eq!(outline(text), expected);
    }
}

#[test]
fn wrapped_lines_are_joined_but_intended_breaks_are_kept() {
    let text = "Adress:\nStorgatan 1\noch en\nrad\n\nSlut";

    assert_eq!(outline(text), "Adress:/Storgatan 1 och en rad | Slut");
}

#[test]
fn markdown_headings_and_lists_become_blocks() {
    let text = "## Innehåll\nOch **mer**:\n- ett\n  två\n- tre\n\nSlut\nhär";

    assert_eq!(outline(text), "Innehåll | Och mer: | * ett två * tre | Slut här");
}

#[test]
fn a_link_to_anything_but_the_web_or_one_mailbox_becomes_text() {
    for target in [
        "java&#10;script:alert(1)",
        "JAVASCRIPT:alert(1)",
        "data:text/html,x",
        "/relative",
        "ftp://a.example/",
        "mailto:a@b.example,c@d.example",
    ] {
        let prose = Prose::read(&format!("<a href=\"{target}\">x</a>"));

        assert_eq!(prose.blocks, [Block::Paragraph(vec![Part::Text("x".to_owned())])], "{target}");
    }
}

#[test]
fn the_target_of_a_link_is_cleaned() {
    for (target, cleaned) in [
        ("MAILTO:data@norrvik.example?bcc=all@norrvik.example", "mailto:data@norrvik.example"),
        (" HTTPS://a.example/b c", "HTTPS://a.example/b%20c"),
    ] {
        let prose = Prose::read(&format!("<a href=\"{target}\">x</a>"));

        let link = Part::Link { text: "x".to_owned(), address: cleaned.to_owned() };
        assert_eq!(prose.blocks, [Block::Paragraph(vec![link])], "{target}");
    }
}

#[test]
fn a_text_fits_on_one_line() {
    let text =
        "<p>Ett.</p><ul><li>två</li><li><a href=\"https://a.example\">tre</a></li></ul>fyra<br>fem";
    assert_eq!(plain(text), "Ett. • två • tre fyra fem");
    assert_eq!(plain(" \n "), "");
}

proptest::proptest! {
    #[test]
    fn any_input_parses_without_empty_parts(
        text in "([<>&;=\"'/ \n\\[\\]()*#-]|br|p|a href|https://|li|style|!--|å|x){0,60}"
    ) {
        for block in Prose::read(&text).blocks {
            let lines = match block {
                Block::Paragraph(parts) => vec![parts],
                Block::List(items) => items,
            };
            for parts in lines {
                proptest::prop_assert!(!parts.is_empty());
                proptest::prop_assert!(parts.iter().all(is_well_formed), "{parts:?}");
            }
        }
    }
}

/// Returns whether a part has text and, if it is a link, a web or e-mail address.
fn is_well_formed(part: &Part) -> bool {
    let leads_out =
        |address: &str| ["http", "mailto:"].iter().any(|scheme| address.starts_with(scheme));
    match part {
        Part::Text(text) => !text.is_empty(),
        Part::Link { text, address } => !text.is_empty() && leads_out(address),
        Part::Break => true,
    }
}
