//! The query parameters by which APIs select a page. Links, jobs and harvests share this list.

use url::Url;

use crate::text::sentence::is_listed;

/// The meaning of a parameter that selects a page.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum PageParameter {
    /// The number of the page.
    Number,
    /// The number of rows to skip.
    Offset,
    /// The most rows on a page.
    Size,
}

impl PageParameter {
    /// Recognises a decoded name, whatever its case and punctuation, such as `$top` or `page[size]`.
    pub fn from_name(name: &str) -> Option<Self> {
        let name = name.replace(|letter: char| !letter.is_alphanumeric(), "").to_lowercase();
        let names = [
            (Self::Number, "page pagenumber pagenum pageno pageindex currentpage sida sidnummer"),
            (Self::Offset, "offset pageoffset resultoffset start startindex skip"),
            (
                Self::Size,
                "limit pagelimit pagesize perpage hitsperpage rows top maxfeatures resultrecordcount \
                 maxresults",
            ),
        ];
        names.into_iter().find(|(_, known)| is_listed(&name, known)).map(|(meaning, _)| meaning)
    }

    /// Returns whether a URL has any such parameter.
    pub fn is_in(url: &str) -> bool {
        let Ok(url) = Url::parse(url) else { return false };
        [Self::Number, Self::Offset, Self::Size].iter().any(|meaning| meaning.find(&url).is_some())
    }

    /// Returns the name and the value of this parameter in a URL.
    pub(super) fn find(self, url: &Url) -> Option<(String, u64)> {
        let mut named = url.query_pairs().filter(|(name, _)| Self::from_name(name) == Some(self));
        // Opendatasoft exports all rows with `limit=-1`.
        let (name, value) = named.find_map(|(name, value)| Some((name, value.parse().ok()?)))?;
        // Without a page size, this is more often the start of a period.
        let is_period = name.eq_ignore_ascii_case("start") && Self::Size.find(url).is_none();
        (!is_period).then(|| (name.into_owned(), value))
    }
}
