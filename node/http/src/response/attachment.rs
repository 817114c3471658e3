//! Files that a browser saves instead of showing them.

use axum::extract::Request;
use axum::http::header::CONTENT_DISPOSITION;
use axum::response::Response;
use dela_protocol::edition::is_bidi_control;

use crate::error::ApiResult;
use crate::response::{Accounted, set_header};
use crate::url;

/// Returns the `Content-Disposition` value that makes a browser save a file under this name (RFC
/// 6266). Some clients, such as curl, read only the plain `filename`.
pub fn attachment_disposition(name: &str) -> String {
    let name = name.replace(is_bidi_control, "_");
    let plain: String = name.chars().map(plain_character).collect();
    format!("attachment; filename=\"{plain}\"; filename*=UTF-8''{}", url::segment(&name))
}

/// Returns an ASCII character that no client takes for a quote, an escape or a path.
const fn plain_character(character: char) -> char {
    match character {
        'a'..='z' | 'A'..='Z' | '0'..='9' | ' ' | '-' | '.' | '(' | ')' => character,
        'å' | 'ä' => 'a',
        'Å' | 'Ä' => 'A',
        'ö' => 'o',
        'Ö' => 'O',
        'é' => 'e',
        _ => '_',
    }
}

/// Responds with a file that is not public, as an attachment.
pub(crate) async fn send_private(
    path: &std::path::Path,
    name: &str,
    request: Request,
) -> ApiResult<Response> {
    let media_type = mime_guess::mime::APPLICATION_OCTET_STREAM;
    let mut response = Box::pin(super::stored_file::send(path, &media_type, request)).await?;
    set_header(&mut response, CONTENT_DISPOSITION, &attachment_disposition(name));
    // It is streamed from the disk, so it does not count against the client's memory.
    response.extensions_mut().insert(Accounted);
    Ok(response)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_is_saved_under_its_name() {
        assert_eq!(
            attachment_disposition("a b\"å.csv"),
            "attachment; filename=\"a b_a.csv\"; filename*=UTF-8''a%20b%22%C3%A5.csv"
        );
        assert_eq!(
            attachment_disposition("r\u{202e}vsc.exe"),
            "attachment; filename=\"r_vsc.exe\"; filename*=UTF-8''r_vsc.exe"
        );
    }
}
