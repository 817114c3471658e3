//! The limits and headers of responses with rows.

use std::collections::BTreeSet;
use std::io;
use std::io::Write;

use axum::http::{HeaderMap, HeaderName, HeaderValue};
use dela_tables::{TableFile, Warning};

use crate::error::ApiError;

/// The maximum number of rows in a JSON response. The other formats have whole results.
const ROWS_MAX: usize = 1_000;

/// The maximum number of cells in a JSON response, where every row repeats the column names.
const CELLS_MAX: usize = 200_000;

/// The header with the total number of matching rows, for which CSV and JSON Lines have no field.
pub(crate) const TOTAL: HeaderName = HeaderName::from_static("x-total-count");

/// The codes of the warnings about a table, for formats that have no place for them.
pub const WARNINGS: HeaderName = HeaderName::from_static("x-table-warnings");

/// The maximum size of a response that is built in memory, the same as for a whole catalogue. A
/// small file can store a value once and use it in many rows.
pub(crate) const ANSWER_BYTES_MAX: usize = 64 * 1024 * 1024;

/// A response buffer that returns an error when it would exceed the size limit.
#[derive(Debug, Default)]
pub struct Answer(pub Vec<u8>);

impl Write for Answer {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.0.len() + bytes.len() > ANSWER_BYTES_MAX {
            return Err(io::ErrorKind::FileTooLarge.into());
        }
        self.0.extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Returns the maximum number of rows in a response with this many columns.
pub(crate) fn rows_max(columns: usize) -> usize {
    ROWS_MAX.min(CELLS_MAX / columns.max(1)).max(1)
}

/// Returns the error for a response that is too large. `limit` names the paging parameter.
pub(crate) fn too_long(limit: &str) -> ApiError {
    ApiError::bad_request(
        format!("the response is larger than {} MiB", ANSWER_BYTES_MAX >> 20),
        format!("request fewer rows ({limit}) or columns, or download the file instead"),
    )
}

/// Returns the header with the codes of a table's warnings, for APIs that have no place for them.
pub(crate) fn warning_header(table: &TableFile) -> HeaderMap {
    warning_codes(table.outline().warnings()).map(|codes| (WARNINGS, codes)).into_iter().collect()
}

pub(crate) fn warning_codes(warnings: &[Warning]) -> Option<HeaderValue> {
    // Any agency can sign a warning, so its code is checked.
    let is_code = |code: &&str| {
        (1..=40).contains(&code.len())
            && code.bytes().all(|it| it.is_ascii_lowercase() || it == b'-')
    };
    let codes = warnings.iter().map(|warning| warning.code.as_str()).filter(is_code);
    let codes = Vec::from_iter(codes.collect::<BTreeSet<_>>()).join(", ");
    HeaderValue::from_str(&codes).ok().filter(|codes| !codes.is_empty())
}
