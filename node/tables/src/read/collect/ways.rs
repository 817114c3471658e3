//! The ways to request the next page from an API of no known kind, when a page has no link.

use url::Url;

use super::PageParameter;
use super::api::{parameter, with_parameters};
use super::linked::LinkedPage;

/// The parameters that only ever have a token.
const TOKEN_PARAMETERS: [&str; 6] =
    ["cursor", "pageToken", "page_token", "continuationToken", "nextToken", "next_token"];

/// The parameters that are tried for a token, after those that its own name suggests.
const USUAL_TOKEN_PARAMETERS: [&str; 3] = ["cursor", "after", "pageToken"];

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Way {
    /// The parameter with the page's number.
    Number(String),
    /// The parameter with the page's first row.
    Offset(String),
    /// The header `Range`, with this unit.
    Range(String),
    /// The parameter that takes the token of the page before.
    Token(String),
}

/// The request for a page.
pub(super) struct Position {
    pub(super) url: Url,
    pub(super) range: Option<String>,
}

impl From<Url> for Position {
    fn from(url: Url) -> Self {
        Self { url, range: None }
    }
}

fn number_in(url: &Url, name: &str) -> Option<u64> {
    parameter(url, name)?.parse().ok()
}

pub(super) fn is_token_parameter(name: &str) -> bool {
    TOKEN_PARAMETERS.contains(&name)
}

/// Returns whether a URL selects a page after the first.
pub(super) fn is_later_page(url: &Url) -> bool {
    let is_later = |meaning: PageParameter| meaning.find(url).is_some_and(|(_, value)| value > 1);
    let mut tokens = TOKEN_PARAMETERS.iter().filter_map(|name| parameter(url, name));
    is_later(PageParameter::Number)
        || is_later(PageParameter::Offset)
        || tokens.any(|token| !["", "*", "0"].contains(&&*token))
}

impl Way {
    /// Returns the page number or the offset that a URL has.
    pub(super) fn of_url(url: &Url) -> Option<Self> {
        let number = PageParameter::Number.find(url).map(|(name, _)| Self::Number(name));
        number.or_else(|| PageParameter::Offset.find(url).map(|(name, _)| Self::Offset(name)))
    }

    /// Returns the ways that a first page suggests, the likeliest first. None is known to work.
    pub(super) fn guess(page: &LinkedPage) -> Vec<Self> {
        let mut ways = match &page.others.token {
            Some((member, token)) => for_token(&page.url, member, token),
            None => Vec::new(),
        };
        if ways.is_empty() {
            ways = for_numbers(page);
        }

        // A parameter that the URL already has is a filter or a key, unless it is for tokens.
        ways.retain(|way| match way {
            Self::Token(name) if is_token_parameter(name) => true,
            Self::Number(name) | Self::Offset(name) | Self::Token(name) => {
                parameter(&page.url, name).is_none_or(|value| value.is_empty())
            }
            Self::Range(_) => true,
        });
        ways
    }

    /// Returns the number or the offset in a URL.
    pub(super) fn value_in(&self, url: &Url) -> Option<u64> {
        match self {
            Self::Number(name) | Self::Offset(name) => number_in(url, name),
            Self::Range(_) | Self::Token(_) => None,
        }
    }

    /// Returns the request for the page after one, which has ended the first `rows` rows.
    pub(super) fn after(&self, page: &LinkedPage, rows: u64) -> Option<Position> {
        let value = self.value_in(&page.url).unwrap_or(0);
        Some(match self {
            Self::Number(_) => self.at(&page.url, value.saturating_add(1)),
            Self::Offset(_) => self.at(&page.url, value.saturating_add(page.rows)),
            Self::Range(_) => self.at(&page.url, rows),
            Self::Token(name) => {
                with_parameters(&page.url, &[(name, &page.others.token.as_ref()?.1)]).into()
            }
        })
    }

    /// Returns the request for the page with this number, or from this row.
    pub(super) fn at(&self, url: &Url, value: u64) -> Position {
        match self {
            Self::Number(name) | Self::Token(name) => {
                with_parameters(url, &[(name, &value.to_string())]).into()
            }
            Self::Offset(name) => {
                let moved = with_parameters(url, &[(name, &value.to_string())]);
                // The end of a slice, as in json-server's `_start=0&_end=100`, moves with its start.
                let end_name = name.replace("start", "end");
                let slice = number_in(url, name).zip(number_in(url, &end_name));
                match slice.filter(|(start, end)| end_name != *name && end > start) {
                    Some((start, end)) => {
                        let end = value.saturating_add(end - start).to_string();
                        with_parameters(&moved, &[(&end_name, &end)]).into()
                    }
                    None => moved.into(),
                }
            }
            Self::Range(unit) => {
                let prefix = if unit.is_empty() { String::new() } else { format!("{unit}=") };
                let last = value.saturating_add(super::api::PAGE_ROWS - 1);
                Position { url: url.clone(), range: Some(format!("{prefix}{value}-{last}")) }
            }
        }
    }
}

/// Returns the usual ways to page by offsets and numbers, the likeliest first.
fn for_numbers(page: &LinkedPage) -> Vec<Way> {
    // The name of the page size shows which family the other parameters belong to.
    let size = PageParameter::Size.find(&page.url).map(|(name, _)| name);
    let (number, offset) = match size.as_deref() {
        Some("_limit" | "_per_page") => ("_page", "_start"),
        Some("$limit") => ("page", "$offset"),
        Some("$top") => ("page", "$skip"),
        Some("rows") => ("page", "start"),
        _ => ("page", "offset"),
    };
    let by_number = Way::Number(number.to_owned());
    let by_offset = Way::Offset(offset.to_owned());
    let by_range = page.range_unit.clone().map(Way::Range);

    let is_numbered = page.others.has_number || page.others.pages.is_some();
    let (first, second) = if is_numbered { (by_number, by_offset) } else { (by_offset, by_number) };
    let mut ways = vec![first];
    ways.extend(by_range);
    ways.push(second);
    if is_numbered {
        ways.push(Way::Number("pageNumber".to_owned()));
    }
    ways.push(Way::Offset("skip".to_owned()));
    ways
}

/// Returns the ways to send the token that a response has in `member`.
fn for_token(url: &Url, member: &str, token: &str) -> Vec<Way> {
    // The member `nextPageToken` suggests the parameter `pageToken`.
    let after_next = member.strip_prefix("next").or_else(|| member.strip_prefix("Next"));
    let mut letters = after_next.unwrap_or(member).trim_start_matches(['_', '-']).chars();
    let suggested: String =
        letters.next().iter().flat_map(|initial| initial.to_lowercase()).chain(letters).collect();

    let is_position = ["page", "offset", ""].contains(&&*suggested.to_lowercase());
    if is_position && token.parse::<u64>().is_ok() {
        return Vec::new();
    }

    let in_url = TOKEN_PARAMETERS.into_iter().filter(|name| parameter(url, name).is_some());
    let mut ways = Vec::new();
    for name in in_url.chain([&*suggested, member]).chain(USUAL_TOKEN_PARAMETERS) {
        let is_name = !name.is_empty()
            && name.chars().all(|letter| letter.is_ascii_alphanumeric() || letter == '_');
        let way = Way::Token(name.to_owned());
        if is_name && !ways.contains(&way) {
            ways.push(way);
        }
    }
    ways
}
