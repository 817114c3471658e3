//! Extracts a server's own explanation from an error response.
//!
//! Invariant: it repeats no long value from the request's URL, because that may be a key.

use std::io::Read as _;

use ureq::Body;
use ureq::http::Response;

/// Enough for the namespaces and the text of an OGC exception report.
const READ_BYTES_MAX: u64 = 4_096;

const QUOTED_CHARS_MAX: usize = 300;

/// Keys have at least this many characters.
const KEY_CHARS_MIN: usize = 8;

/// Reads a response that refuses a request's parameters or fails on them. Other statuses speak for
/// themselves, and the refusal of a login may repeat it.
pub(super) fn read(response: &mut Response<Body>, url: &str) -> Option<String> {
    if !matches!(response.status().as_u16(), 400 | 422 | 500 | 501) {
        return None;
    }
    let mut body = Vec::new();
    response.body_mut().as_reader().take(READ_BYTES_MAX).read_to_end(&mut body).ok()?;
    summarise(&String::from_utf8_lossy(&body), url)
}

/// A long query value may be an API key, which the server may repeat encoded or decoded.
fn without_query_values(mut text: String, url: &str) -> String {
    let query = url.split_once('?').map_or("", |(_, query)| query);
    let decoded_values = form_urlencoded::parse(query.as_bytes()).map(|(_, value)| value);
    let raw_values =
        query.split('&').filter_map(|pair| pair.split_once('=')).map(|(_, value)| value.into());
    for value in decoded_values.chain(raw_values) {
        if value.len() >= KEY_CHARS_MIN {
            text = text.replace(&*value, "…");
        }
    }
    text
}

/// Reduces a response body to one short line without tags. Returns `None` for an HTML page.
fn summarise(body: &str, url: &str) -> Option<String> {
    if body.to_ascii_lowercase().contains("<html") {
        return None;
    }

    let mut text = body.replace("<![CDATA[", "").replace("]]>", "");
    if text.trim_start().starts_with('<') {
        let between_tags =
            text.split('<').filter_map(|part| part.split_once('>')).map(|(_tag, after)| after);
        text = between_tags.collect::<Vec<_>>().join(" ");
    }

    let text = without_query_values(text, url);

    let words = text.split(|letter: char| letter.is_whitespace() || letter.is_control());
    let line = words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ");
    (!line.is_empty()).then(|| format!("{line:.QUOTED_CHARS_MAX$}"))
}

#[cfg(test)]
mod tests {
    use super::summarise;

    #[test]
    fn the_text_is_quoted_without_markup_and_keys() {
        let url = "https://provby.example/wfs?typeName=bad&key=hemlig%2Bnyckel";
        let report = "<?xml?><Report a='b'>\n <Text>No layer bad for hemlig+nyckel</Text></Report>";
        assert_eq!(summarise(report, url).unwrap(), "No layer bad for …");
        assert_eq!(summarise("<!doctype html><HTML>Fel</HTML>", url), None);
    }
}
