//! Reads the links between pages from HTTP `Link` headers (RFC 8288).

use crate::import::reader::paging::Paging;

/// Returns the next page that a response's `Link` headers name, and whether they name an earlier one.
#[doc(hidden)]
pub fn adjacent_pages(headers: &[String]) -> (Option<String>, bool) {
    let mut paging = Paging::default();
    for header in headers {
        add_links(header, &mut paging);
    }
    let has_earlier_page = paging.has_earlier_page();
    (paging.next, has_earlier_page)
}

/// Adds the links of one header. Links that the document itself has take precedence.
pub(super) fn add_links(header: &str, paging: &mut Paging) {
    for link in split_outside_quotes(header, ',') {
        let mut parts = split_outside_quotes(link, ';').into_iter();
        // The angle brackets are required, but a link without them is still not the last page.
        let target = parts.next().unwrap_or_default().trim().trim_matches(['<', '>']);
        let parameters: Vec<(&str, &str)> = parts.filter_map(|part| part.split_once('=')).collect();
        let parameter = |name: &str| {
            let found = parameters.iter().find(|(key, _)| key.trim().eq_ignore_ascii_case(name));
            found.map(|(_, parameter)| parameter.trim().trim_matches(['"', '\'']))
        };
        // An anchor makes it a link of another resource.
        if parameter("anchor").is_none_or(str::is_empty) {
            for relation in parameter("rel").unwrap_or_default().split_whitespace() {
                paging.add_link(relation, target);
            }
        }
    }
}

/// Splits at a separator, except inside `<…>` and `"…"`.
fn split_outside_quotes(text: &str, separator: char) -> Vec<&str> {
    let mut awaited_closing = None;
    let mut is_escaped = false;
    let last_bracket = text.rfind('>');
    let mut parts = Vec::new();
    let mut start = 0;

    for (offset, character) in text.char_indices() {
        match (awaited_closing, character) {
            _ if is_escaped => is_escaped = false,
            (Some('"'), '\\') => is_escaped = true,
            (Some(expected), _) if character == expected => awaited_closing = None,
            // A bracket that is never closed does not start a quotation.
            (None, '<') if last_bracket > Some(offset) => awaited_closing = Some('>'),
            (None, '"') => awaited_closing = Some('"'),
            (None, _) if character == separator => {
                parts.extend(text.get(start..offset));
                start = offset + separator.len_utf8();
            }
            _ => (),
        }
    }
    parts.extend(text.get(start..));
    parts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_next_link_is_found_in_every_spelling() {
        for (header, next) in [
            ("</2>; rel=\"next\"", Some("/2")),
            ("</2>;REL=Next", Some("/2")),
            ("</9>; rel=last, </2?a=b,c;d>; rel=\"alternate next\"", Some("/2?a=b,c;d")),
            ("</2>; title=\"a, \\\"b; rel=prev\"; rel = 'next'", Some("/2")),
            ("/2; rel=next", Some("/2")),
            ("</2; rel=next", Some("/2")),
            ("</2>; rel=next; anchor=\"/other\"", None),
            ("</next>; rel=describedby; title=\"rel=next\"", None),
        ] {
            let mut paging = Paging::default();
            add_links(header, &mut paging);
            assert_eq!(paging.next.as_deref(), next, "{header}");
        }
    }
}
