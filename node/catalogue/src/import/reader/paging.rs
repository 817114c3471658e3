//! The pagination metadata of a document.

use super::json::Value;
use crate::import::url::Url;

/// The links to other pages, as written, and the number of items on all of them.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(in super::super) struct Paging {
    pub(in super::super) next: Option<String>,
    pub(in super::super) previous: Option<String>,
    pub(in super::super) first: Option<String>,
    pub(in super::super) last: Option<String>,
    /// The URL of this page, if it has a page number or an offset.
    pub(in super::super) current: Option<String>,
    /// How many items all pages together have.
    pub(in super::super) total: Option<u64>,
    /// How many items this page has, if not every item became an entry.
    pub(in super::super) items: Option<u64>,
}

/// The fields in which JSON APIs state the number of items on all pages.
const TOTALS: [&str; 5] = ["totalItems", "numberMatched", "total", "totalCount", "count"];

impl Paging {
    /// Reads the top level of a JSON catalogue that has `items` entries.
    pub(super) fn of_json(file: &Value, items: u64) -> Self {
        let mut paging = Self { items: Some(items), ..Self::default() };
        let links = file.get("links").or_else(|| file.get("_links"));
        for (name, value) in file.members().iter().chain(links.map_or(&[][..], Value::members)) {
            let name = name.strip_prefix("hydra:").unwrap_or(name);
            if TOTALS.contains(&name) {
                paging.total = paging.total.max(value.count());
            } else if let Some(target) = value.text().or_else(|| value.text_of("href")) {
                paging.add_link(name, target);
            }
        }
        for link in links.map_or_default(Value::items) {
            if let Some(relation) = link.text_of("rel")
                && let Some(target) = link.text_of("href")
            {
                paging.add_link(relation, target);
            }
        }

        // Some APIs count only the page itself, so a count that fits does not overrule a link.
        paging.total = paging.total.filter(|total| *total > items);
        paging
    }

    /// Records a link, unless its relation is not about paging or has a link already.
    pub(in super::super) fn add_link(&mut self, relation: &str, target: &str) {
        let link = match relation.to_ascii_lowercase().as_str() {
            "next" | "nextpage" => &mut self.next,
            "prev" | "previous" | "previouspage" => &mut self.previous,
            "first" | "firstpage" => &mut self.first,
            "last" | "lastpage" => &mut self.last,
            _ => return,
        };
        if !target.trim().is_empty() {
            link.get_or_insert_with(|| target.trim().to_owned());
        }
    }

    /// Records a URL of the page itself.
    pub(in super::super) fn add_current(&mut self, address: &str) {
        if Url::new(address).position().is_some() {
            self.current = Some(address.to_owned());
        }
    }

    /// Returns whether the links or the page's own URL show that another page comes before it.
    pub(in super::super) fn has_earlier_page(&self) -> bool {
        let is_later = |current: &str| match &self.first {
            Some(first) if Url::new(first).position().is_some() => !is_same_page(first, current),
            _ => !may_be_first(current),
        };
        let is_only_page = self.first.is_some() && self.first == self.last;
        let links_back = self.previous.is_some() && !is_only_page;
        self.current.as_deref().is_some_and(is_later) || links_back
    }

    /// Returns whether the link to the last page leads past this one.
    pub(in super::super) fn has_later_page(&self) -> bool {
        let position = |link: &Option<String>| Url::new(link.as_deref()?).position();
        match (position(&self.current), position(&self.last)) {
            (Some(current), Some(last)) => current.name == last.name && current.value < last.value,
            _ => false,
        }
    }

    /// Returns whether the links show that the catalogue has more than one page.
    pub(in super::super) fn has_other_pages(&self) -> bool {
        let spans_pages = match (&self.first, &self.last) {
            (Some(first), Some(last)) => !is_same_page(first, last),
            (None, Some(last)) => !may_be_first(last),
            (_, None) => false,
        };
        spans_pages || self.has_earlier_page() || self.has_later_page()
    }
}

fn may_be_first(link: &str) -> bool {
    Url::new(link).position().is_none_or(|position| position.may_be_first())
}

fn is_same_page(one: &str, other: &str) -> bool {
    match (Url::new(one).position(), Url::new(other).position()) {
        (Some(one), Some(other)) => one == other,
        (Some(only), None) | (None, Some(only)) => only.may_be_first(),
        (None, None) => one == other,
    }
}
