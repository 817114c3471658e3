//! Divides a long list of a dataset's files into pages.

use core::ops::Range;

use dela_catalogue::language::{Words, words};
use dela_protocol::limits::FILES_PER_DATASET_MAX;
use maud::{Html, html};

use super::layout::Frame;

/// The parameter that has the number of files on the pages before.
pub(crate) const FROM: &str = "files_from";

/// The files on one page of a long list: two years of months, which keeps it below 100 kB.
const LISTED: usize = 24;

const PAGES: Words = words("Sidor med filer", "Pages of files");
const SHOWN: Words = words("Här visas fil", "This page has files");
const OF: Words = words("av", "of");
const NEXT: Words = words("Fler filer", "More files");
const PREVIOUS: Words = words("Föregående filer", "Previous files");

/// One page of a list of files. A list that earlier releases allowed has only one.
#[derive(Debug, Clone, Default)]
pub(crate) struct FilePage {
    shown: Range<usize>,
    total: usize,
}

impl FilePage {
    /// `from` is the value of [`FROM`]. An invalid one gives the first page.
    pub(crate) fn new(total: usize, from: &str) -> Self {
        if total <= FILES_PER_DATASET_MAX {
            return Self { shown: 0..total, total };
        }
        let first = from.parse().ok().filter(|first| *first < total).unwrap_or(0);
        Self { shown: first..total.min(first + LISTED), total }
    }

    /// Returns the page's part of the whole list.
    pub(crate) fn of<'a, T>(&self, all: &'a [T]) -> &'a [T] {
        all.get(self.shown.clone()).unwrap_or_default()
    }

    /// Returns whether the list has other pages.
    pub(crate) fn is_one_of_several(&self) -> bool {
        self.shown.len() < self.total
    }

    /// Returns whether a reader has turned to it from the first page.
    pub(crate) const fn is_later(&self) -> bool {
        self.shown.start > 0
    }

    /// Shows which files the page has, and links to its neighbours. `url` gets a value of [`FROM`].
    pub(crate) fn links(&self, frame: &Frame, url: impl Fn(&str) -> String) -> Html {
        let Range { start, end } = self.shown;
        let link = |first: usize, label: Words| {
            html! { " " a href={ (url(&first.to_string())) "#files" } { (frame.text(label)) } }
        };
        html! {
            @if self.is_one_of_several() { nav #file-pages aria-label=(frame.text(PAGES)) { p {
                (frame.text(SHOWN)) " " (start + 1) "–" (end) " " (frame.text(OF)) " " (self.total) "."
                @if start > 0 { (link(start.saturating_sub(LISTED), PREVIOUS)) }
                @if end < self.total { (link(end, NEXT)) }
            } } }
        }
    }
}
