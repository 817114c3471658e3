//! Keeps the headers of a response within the buffer of a reverse proxy.

use axum::http::header::LINK;
use axum::response::Response;

/// nginx reads the whole head into 4 KiB, and otherwise responds with status 502. The rest of that is
/// for the status line, and for the headers that the connection adds.
const HEADER_BYTES_MAX: usize = 3_840;

/// Omits a `Link` that does not fit. It repeats the request's query, and so has no limit of its own.
/// A page of JSON has the same URL in its body.
pub(crate) fn omit_long_links(mut response: Response) -> Response {
    let headers = response.headers_mut();
    let line_bytes =
        headers.iter().map(|(name, value)| name.as_str().len() + value.len() + ": \r\n".len());
    if line_bytes.sum::<usize>() <= HEADER_BYTES_MAX {
        return response;
    }

    let mut links: Vec<_> = headers.get_all(LINK).iter().cloned().collect();
    links.sort_by_key(axum::http::HeaderValue::len);
    links.pop();
    headers.remove(LINK);
    for link in links {
        headers.append(LINK, link);
    }
    response
}
