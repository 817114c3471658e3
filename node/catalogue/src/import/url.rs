//! The parts of a URL that select datasets or pages.
//!
//! People and portals write URLs with spaces and brackets in them, so nothing here requires a
//! valid IRI.

use std::borrow::Cow;

use dela_tables::collect::PageParameter;

/// An absolute or relative URL, without its fragment.
#[derive(Debug, Clone, Copy)]
pub(super) struct Url<'a> {
    /// Everything before the query.
    pub(super) base: &'a str,
    query: &'a str,
}

/// The query parameter by which a URL selects a page.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Position {
    pub(super) name: String,
    pub(super) value: u64,
    /// Whether the value counts items instead of pages.
    pub(super) is_offset: bool,
}

impl Position {
    /// Returns whether this can be the first page. Page numbers start at 0 or at 1.
    pub(super) fn may_be_first(&self) -> bool {
        self.value <= u64::from(!self.is_offset)
    }
}

impl<'a> Url<'a> {
    pub(super) fn new(text: &'a str) -> Self {
        let text = text.split('#').next().unwrap_or_default();
        let (base, query) = text.split_once('?').unwrap_or((text, ""));
        Self { base, query }
    }

    /// Returns the scheme with the authority, and the segments of the path.
    pub(super) fn origin_and_segments(self) -> Option<(&'a str, Vec<&'a str>)> {
        let (_, rest) = self.base.split_once("://")?;
        let path = rest.find('/').and_then(|at| rest.get(at..)).unwrap_or_default();
        let segments = path.split('/').filter(|segment| !segment.is_empty());
        Some((self.base.strip_suffix(path)?, segments.collect()))
    }

    /// Returns the decoded names and values of the query.
    pub(super) fn parameters(self) -> impl Iterator<Item = (Cow<'a, str>, Cow<'a, str>)> {
        form_urlencoded::parse(self.query.as_bytes())
    }

    pub(super) fn position(self) -> Option<Position> {
        let find = |meaning, is_offset| {
            self.number(meaning).map(|(name, value)| Position { name, value, is_offset })
        };
        find(PageParameter::Number, false).or_else(|| find(PageParameter::Offset, true))
    }

    /// Returns the page size that the URL requests.
    pub(super) fn limit(self) -> Option<u64> {
        self.number(PageParameter::Size).map(|(_, value)| value)
    }

    fn number(self, meaning: PageParameter) -> Option<(String, u64)> {
        let mut named =
            self.parameters().filter(|(name, _)| PageParameter::from_name(name) == Some(meaning));
        named.find_map(|(name, value)| Some((name.into_owned(), value.trim().parse().ok()?)))
    }

    /// Returns the URL with one parameter set, and all others exactly as they were written.
    pub(super) fn with(self, name: &str, value: &str) -> String {
        let is_other = |pair: &&str| {
            form_urlencoded::parse(pair.as_bytes()).next().is_some_and(|(other, _)| other != name)
        };
        let pair =
            form_urlencoded::Serializer::new(String::new()).append_pair(name, value).finish();
        let pairs: Vec<&str> = self.query.split('&').filter(is_other).chain([&*pair]).collect();
        format!("{}?{}", self.base, pairs.join("&"))
    }
}
