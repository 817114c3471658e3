//! Keeps the headers of a response within the buffer of a reverse proxy.

use axum::http::header::{CONTENT_TYPE, LINK};
use axum::response::Response;

/// nginx reads the whole head into 4 KiB, and otherwise responds with status 502. The rest of that is
/// for the status line, and for the headers that the connection adds.
const HEADER_BYTES_MAX: usize = 3_840;

/// Omits a `Link` that does not fit. It repeats the request's query, and so has no limit of its own.
/// A page of JSON has the same URL in its body. A page of CSV keeps its link to the next one, because it
/// would otherwise look like the last.
pub(crate) fn omit_long_links(mut response: Response) -> Response {
    let headers = response.headers_mut();
    let line_bytes =
        headers.iter().map(|(name, value)| name.as_str().len() + value.len() + ": \r\n".len());
    if line_bytes.sum::<usize>() <= HEADER_BYTES_MAX {
        return response;
    }

    let mut links: Vec<_> = headers.get_all(LINK).iter().cloned().collect();
    links.sort_by_key(axum::http::HeaderValue::len);
    let is_json = headers
        .get(CONTENT_TYPE)
        .is_some_and(|value| value.as_bytes().starts_with(b"application/json"));
    // The longest link goes, unless it is the only way to the next page. JSON has that in its body.
    let is_next_link = |link: &axum::http::HeaderValue| link.as_bytes().ends_with(b"rel=\"next\"");
    links.pop_if(|longest| is_json || !is_next_link(longest));
    headers.remove(LINK);
    for link in links {
        headers.append(LINK, link);
    }
    response
}

#[cfg(test)]
mod tests {
    use axum::response::IntoResponse as _;

    use super::*;

    #[test]
    fn a_long_link_stays_if_it_is_the_only_way_to_the_next_page() {
        let link = format!("</?q={}>; rel=\"next\"", "a".repeat(HEADER_BYTES_MAX));
        for (media_type, is_kept) in [("application/json", false), ("text/csv", true)] {
            let response = [(CONTENT_TYPE, media_type), (LINK, &link)].into_response();
            assert_eq!(omit_long_links(response).headers().contains_key(LINK), is_kept);
        }
    }
}
