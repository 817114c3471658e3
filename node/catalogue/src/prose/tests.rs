//! Tests of sanitising descriptions, with typical and malicious input.

use super::*;

/// Parses a text and renders the result compactly, for comparison.
/// A line break is `/`, and ` | ` separates blocks.
fn read(text: &str) -> String {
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
    assert_eq!(read("<p>R&D &rdquo;Provby&rdquo;&ensp;5&nbsp;&permil;</p>"), "R&D ”Provby” 5 ‰");
}

#[test]
fn html_is_read_as_its_text() {
    for (html, text) in [
        (
            "<p style=\"color:#000; font-family: 'A > B'\">Kart&nbsp;over <b>skred</b>.</p>\r\n\r\n<p>&nbsp;</p><p>To</p>",
            "Kart over skred. | To",
        ),
        (
            "Les <a class=x href='https://www.norrvik.example/a?b=1&amp;c=2'>mer her</a>, eller ring.<br/>Takk<br>\n<br />Slutt",
            "Les [mer her](https://www.norrvik.example/a?b=1&c=2), eller ring./Takk | Slutt",
        ),
        (
            "Har:<ul><li>en</li>\n<li><p>to</p></li></ul>Og<ol><li>tre",
            "Har: | * en * to | Og | * tre",
        ),
        ("<style>p { margin: 0 }</style><!-- x <b> -->Text<script>alert(1)</script>", "Text"),
        ("&lt;p&gt;Två &amp;amp; tre&lt;/p&gt;", "Två & tre"),
        ("<table><tr><td>a</td><td>b</td></tr><tr><td>c</td></tr></table>", "a b | c"),
        ("Cut in the middle <a href=\"https://norrv…", "Cut in the middle"),
    ] {
        assert_eq!(read(html), text);
    }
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
        assert_eq!(read(text), text);
    }
}

#[test]
fn markdown_and_addresses_become_links() {
    for (text, shown) in [
        ("Se [sidan](https://a.example/x \"t\").", "Se [sidan](https://a.example/x)."),
        (
            "Se https://a.example/a?b=1. Eller (www.norrvik.example/å).",
            "Se [https://a.example/a?b=1](https://a.example/a?b=1). Eller \
             ([www.norrvik.example/å](https://www.norrvik.example/å)).",
        ),
        ("Adress:\nStorgatan 1\noch en\nrad\n\nSlut", "Adress:/Storgatan 1 och en rad | Slut"),
        (
            "https://a.example/x_(y), <http://b.example/>",
            "[https://a.example/x_(y)](https://a.example/x_(y)), [http://b.example/](http://b.example/)",
        ),
        (
            "## Innehåll\nOch **mer**:\n- ett\n  två\n- tre\n\nSlut\nhär",
            "Innehåll | Och mer: | * ett två * tre | Slut här",
        ),
    ] {
        assert_eq!(read(text), shown);
    }
}

#[test]
fn links_lead_to_the_web_or_to_one_address_and_nowhere_else() {
    for (to, address) in [
        ("java&#10;script:alert(1)", None),
        ("JAVASCRIPT:alert(1)", None),
        ("data:text/html,x", None),
        ("/relative", None),
        ("ftp://a.example/", None),
        (
            "MAILTO:data@norrvik.example?bcc=all@norrvik.example",
            Some("mailto:data@norrvik.example"),
        ),
        ("mailto:a@b.example,c@d.example", None),
        (" HTTPS://a.example/b c", Some("HTTPS://a.example/b%20c")),
    ] {
        let read = Prose::read(&format!("<a href=\"{to}\">x</a>"));
        let expected = match address {
            Some(address) => Part::Link { text: "x".to_owned(), address: address.to_owned() },
            None => Part::Text("x".to_owned()),
        };
        assert_eq!(read.blocks, [Block::Paragraph(vec![expected])], "{to}");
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
                proptest::prop_assert!(parts.iter().all(is_whole), "{parts:?}");
            }
        }
    }
}

/// Returns whether a part has text and, if it is a link, a web or e-mail address.
fn is_whole(part: &Part) -> bool {
    let leads_out =
        |address: &str| ["http", "mailto:"].iter().any(|scheme| address.starts_with(scheme));
    match part {
        Part::Text(text) => !text.is_empty(),
        Part::Link { text, address } => !text.is_empty() && leads_out(address),
        Part::Break => true,
    }
}
