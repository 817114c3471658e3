//! Reads the HTTP headers in which a server describes its paging.

use serde::{Deserialize, Serialize};

const TOTALS: [&str; 5] =
    ["x-total-count", "x-total", "total-count", "x-pagination-total-count", "x-wp-total"];
const PAGE_COUNTS: [&str; 3] = ["x-total-pages", "x-wp-totalpages", "x-pagination-page-count"];
const PAGE_NUMBERS: [&str; 2] = ["x-page", "x-pagination-current-page"];

/// The headers with a token for the next page, each with the name that a body would give it.
const TOKENS: [(&str, &str); 5] = [
    ("x-next-page", "next_page"),
    ("x-next-cursor", "next_cursor"),
    ("x-next-page-token", "nextPageToken"),
    ("x-continuation-token", "continuationToken"),
    ("x-ms-continuation", "continuation"),
];

/// The statements of a response's headers about its other pages, except for links.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct PageHeaders {
    /// The number of rows on all pages.
    pub total: Option<u64>,
    /// The unit of a `Content-Range` that counts rows. It may be empty.
    pub range_unit: Option<String>,
    pub(super) starts_later: bool,
    pub(super) pages: Option<usize>,
    pub(super) has_number: bool,
    pub(super) token: Option<(String, String)>,
}

impl PageHeaders {
    pub(super) const NONE: Self = Self {
        total: None,
        range_unit: None,
        starts_later: false,
        pages: None,
        has_number: false,
        token: None,
    };

    /// Reads them with a function that returns a header by its name in lower case.
    pub fn read<'a>(header: impl Fn(&str) -> Option<&'a str>) -> Self {
        let text = |name: &str| header(name).map(str::trim).filter(|text| !text.is_empty());
        let mut headers = Self {
            total: TOTALS.iter().filter_map(|name| text(name)?.parse().ok()).max(),
            pages: PAGE_COUNTS.iter().find_map(|name| text(name)?.parse().ok()),
            has_number: PAGE_NUMBERS.iter().any(|name| text(name).is_some()),
            token: TOKENS
                .iter()
                .find_map(|(name, member)| Some(((*member).to_owned(), text(name)?.to_owned()))),
            ..Self::default()
        };

        // PostgREST sends `0-99/*`, and others `items 0-99/250`.
        let range =
            text("content-range").filter(|range| !range.to_lowercase().starts_with("bytes"));
        if let Some(range) = range {
            let (unit, rows) = range.split_once([' ', '=']).unwrap_or(("", range));
            let (span, total) = rows.split_once('/').unwrap_or((rows, ""));
            let first_row =
                span.split('-').next().and_then(|first_row| first_row.parse::<u64>().ok());
            headers.range_unit = Some(unit.chars().filter(char::is_ascii_alphabetic).collect());
            headers.starts_later = first_row > Some(0);
            headers.total = headers.total.max(total.parse().ok());
        }
        headers
    }

    /// Returns whether they show any sign of paging.
    pub fn is_paged(&self) -> bool {
        *self != Self::NONE
    }
}
