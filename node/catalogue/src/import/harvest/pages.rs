//! Follows a catalogue's pagination links, in its documents or in their HTTP headers.
//!
//! A portal behind a reverse proxy may link to its pages by an internal host name that is
//! unreachable from outside. Only the path and query of a link are therefore used, on the host of
//! the original request.

use std::collections::HashSet;

use oxiri::Iri;
use percent_encoding::{AsciiSet, utf8_percent_encode};

use super::error::unreadable;
use crate::cause::phrase::ONE_PAGE;
use crate::fetch::Document;
use crate::import::reader::{self, Page};
use crate::import::url::Url;
use crate::import::{Form, ImportOptions};
use crate::language::words;
use crate::rdf::{Notice, NoticeKind, iri, shorten};

use super::merge::Merger;
use super::{ACCEPT, ATTEMPTS_MAX, HarvestError, HarvestOptions, Response, Session, unlinked};

/// The filters of ckanext-dcat. Its links to the next page omit them or do not encode them.
const FILTERS: [&str; 3] = ["q", "fq", "modified_since"];

/// The number of consecutive empty pages that ends a harvest although the links continue. A portal
/// that filters after paginating can have a few empty pages in the middle.
const EMPTY_PAGES_MAX: u32 = 10;

const EMPTY_PAGES: NoticeKind = NoticeKind {
    rule: "empty-pages",
    message: words(
        "sidorna länkar vidare men är tomma, så läsningen avslutades vid",
        "the pages link onwards but are empty, so reading stopped at",
    ),
    why: words(
        "Källan anger inte hur många poster den har. Poster på senare sidor saknas i så fall.",
        "The source states no total. If later pages have entries, they are missing.",
    ),
    remedy: words(
        "Be portalens förvaltare att ta bort länken till nästa sida från den sista sidan.",
        "Ask the portal's operator to remove the link to the next page from the last page.",
    ),
};

/// Reads all pages, starting with a response to `address`, and starts again if the
/// catalogue changed meanwhile. Returns the first document if it was the only one.
pub(super) fn follow(
    session: &mut Session<'_>,
    address: &str,
    options: &HarvestOptions,
    first: Response,
) -> Result<(Page, Option<Document>), HarvestError> {
    let mut first = Some(first);
    for _ in 0..ATTEMPTS_MAX {
        let response = match first.take() {
            Some(response) => response,
            None => session.response(address, ACCEPT)?,
        };
        let page = response.with_links(super::document_page(&response.document, options)?);
        let starts_after_first_page = page.paging.has_earlier_page();
        if starts_after_first_page && page.paging.total.is_none() {
            return Err(not_first_page_error(address));
        }
        match read_once(session, response.document, page) {
            Ok(Some(catalogue)) => return Ok(catalogue),
            Ok(None) => {}
            Err(HarvestError::Half { .. }) if starts_after_first_page => {
                return Err(not_first_page_error(address));
            }
            Err(error) => return Err(error),
        }
    }
    Err(HarvestError::Changing { address: address.to_owned() })
}

/// Reads all pages once; `None` if the catalogue changed meanwhile.
fn read_once(
    session: &mut Session<'_>,
    first: Document,
    page: Page,
) -> Result<Option<(Page, Option<Document>)>, HarvestError> {
    let requested = first.address.clone();
    let form = page.form;
    let mut total = page.paging.total;
    let mut next_link = next_page_url(&page, &requested, &requested)?;
    if next_link.is_none() {
        return finish_single_page(session, first, page).map(Some);
    }

    let mut seen = Seen::default();
    seen.insert(&requested, &first.body);
    let mut merger = Merger::default();
    merger.add(&page).map_err(|error| unreadable(&requested, error))?;
    let mut progress = Progress::default();
    progress.add(&page);

    let mut stop_notice = None;
    let mut last_link = page.paging.last;
    while let Some(next) = next_link.take() {
        if seen.addresses.contains(&next) {
            return end_at_loop(&requested, merger, form, total, next);
        }

        let response = session.response(&next, ACCEPT)?;
        let document = &response.document;
        let mut page = response.with_links(later_page(document, form, &requested)?);
        total = total.or(page.paging.total);
        // A total that differs between pages shows that the catalogue has changed.
        if page.paging.total.is_some() && page.paging.total != total {
            return Ok(None);
        }

        progress.add(&page);
        // Empty pages may be identical without being a loop.
        let is_new_content = seen.insert(&next, &document.body);
        if !is_new_content && progress.empty_pages == 0 {
            return end_at_loop(&requested, merger, form, total, next);
        }
        merger.add(&page).map_err(|error| unreadable(&document.address, error))?;

        next_link = next_page_url(&page, &document.address, &requested)?;
        // A page without a link to the last page inherits that of an earlier one.
        last_link = page.paging.last.take().or(last_link);
        page.paging.last.clone_from(&last_link);
        let is_before_last_page = page.paging.has_later_page();

        if next_link.is_none() && total.is_none() && is_before_last_page {
            return Err(no_next_link_error(&next));
        }
        // Some portals link to empty pages for ever.
        if next_link.is_some() && progress.has_ended(total) && !is_before_last_page {
            stop_notice = total.is_none().then(|| Notice::new(&EMPTY_PAGES, "").with(next));
            break;
        }
    }

    let mut page = merger.finish(form);
    page.graph.annotations.extend(stop_notice);
    check_complete(&requested, &page, total)?;
    Ok(Some((page, None)))
}

/// Finishes a harvest whose first document has no link to a next page.
fn finish_single_page(
    session: &mut Session<'_>,
    first: Document,
    page: Page,
) -> Result<(Page, Option<Document>), HarvestError> {
    if page.paging.total.is_some() {
        check_complete(&first.address, &page, page.paging.total)?;
    } else if page.paging.has_other_pages() {
        return Err(no_next_link_error(&first.address));
    } else if page.paging.last.is_none()
        && let Some(all) = unlinked::follow(session, &first.address, &page)?
    {
        return Ok((all, None));
    }
    Ok((page, Some(first)))
}

/// Reads a page after the first.
pub(super) fn later_page(
    document: &Document,
    form: Form,
    first: &str,
) -> Result<Page, HarvestError> {
    // Forms other than RDF derive IRIs from the base, which must not differ between pages.
    let base = if matches!(form, Form::Rdf(_)) { &document.address } else { first };
    let options =
        ImportOptions { format: Some(form), base: Some(base.to_owned()), is_whole: false };
    reader::page(&document.body, &options).map_err(|error| unreadable(&document.address, error))
}

fn not_first_page_error(address: &str) -> HarvestError {
    HarvestError::Answer {
        address: address.to_owned(),
        what: format!("is {ONE_PAGE} several, and not the first"),
        hint: "use the URL of the first page, usually the same one without its page number or offset",
    }
}

fn no_next_link_error(address: &str) -> HarvestError {
    HarvestError::Answer {
        address: address.to_owned(),
        what: format!("is {ONE_PAGE} several, but has no link to the next page"),
        hint: "use the URL of the first page or of one file with all datasets, or report the \
               missing link to the portal's operator",
    }
}

/// Handles a link to a page that was already read. This is the end if the stated total has been
/// received, because some portals link the last page to itself.
fn end_at_loop(
    requested: &str,
    merger: Merger,
    form: Form,
    total: Option<u64>,
    next: String,
) -> Result<Option<(Page, Option<Document>)>, HarvestError> {
    let page = merger.finish(form);
    // Some portals link the last page to itself.
    if total.is_some() && check_complete(requested, &page, total).is_ok() {
        return Ok(Some((page, None)));
    }
    Err(HarvestError::Circle { address: next })
}

/// Detects pages that link onwards without adding anything.
#[derive(Default)]
struct Progress {
    items: u64,
    /// The IRIs that the previous page describes. Empty pages still repeat the catalogue.
    subjects: HashSet<String>,
    /// The number of empty pages since the last one with content.
    empty_pages: u32,
}

impl Progress {
    fn add(&mut self, page: &Page) {
        let graph = &page.graph;
        let items = page.items();
        let by_subject = graph.ids().chunk_by(|[left, ..], [right, ..]| left == right);
        let subject_ids = by_subject.filter_map(<[_]>::first).map(|[subject, ..]| *subject);
        let subjects: HashSet<String> =
            subject_ids.filter_map(|id| graph.iri(id)).map(str::to_owned).collect();

        // An empty page still repeats the catalogue and its publisher.
        let is_empty = items == 0 && subjects.is_subset(&self.subjects);
        self.empty_pages = if is_empty { self.empty_pages + 1 } else { 0 };
        self.items = self.items.saturating_add(items);
        self.subjects = subjects;
    }

    fn has_ended(&self, total: Option<u64>) -> bool {
        self.empty_pages >= EMPTY_PAGES_MAX
            || (self.empty_pages > 0 && total.is_some_and(|total| self.items >= total))
    }
}

/// The URLs and content hashes of the pages received.
#[derive(Default)]
struct Seen {
    addresses: HashSet<String>,
    contents: HashSet<[u8; 32]>,
}

impl Seen {
    /// Records a page, and returns whether its content is new.
    fn insert(&mut self, address: &str, body: &[u8]) -> bool {
        self.addresses.insert(address.to_owned());
        self.contents.insert(*blake3::hash(body).as_bytes())
    }
}

/// Returns the URL of the next page, with the host and filters of the original request.
fn next_page_url(
    page: &Page,
    address: &str,
    requested: &str,
) -> Result<Option<String>, HarvestError> {
    let Some(next) = &page.paging.next else { return Ok(None) };
    let mut next = rebased(next, address, requested)?;

    // The page links of ckanext-dcat lose the request's filters, so those are put back.
    if Url::new(&next).position().is_some() {
        for (name, value) in Url::new(requested).parameters() {
            let is_kept = Url::new(&next)
                .parameters()
                .any(|(next_name, next_value)| next_name == name && next_value == value);
            if FILTERS.contains(&&*name) && !is_kept {
                next = Url::new(&next).with(&name, &value);
            }
        }
    }
    Ok(Some(next))
}

/// Resolves a page's link onto the host of the original request. Characters that a URL cannot have
/// are percent-encoded. A link that is still invalid is an error, never the last page.
pub(super) fn rebased(link: &str, page: &str, requested: &str) -> Result<String, HarvestError> {
    // A portal behind a reverse proxy may link to its internal host name, so only the path and
    // the query of a link are used.
    let resolve = || {
        let link = Iri::parse(iri::escape(page)).ok()?.resolve(&iri::escape(link)).ok()?;
        let (origin, _) = Url::new(requested).origin_and_segments()?;
        let query = link.query().map_or_default(|query| format!("?{query}"));
        let target = percent_encode_non_ascii(&format!("{}{query}", link.path()));
        link.authority().map(|_| format!("{origin}{target}"))
    };
    resolve().ok_or_else(|| HarvestError::Answer {
        address: page.to_owned(),
        what: format!("has a link to the next page that is not a URL: {}", shorten(link.to_owned())),
        hint: "report the link to the portal's operator, or use the URL of one file with all datasets",
    })
}

/// Percent-encodes the characters outside ASCII.
fn percent_encode_non_ascii(text: &str) -> String {
    utf8_percent_encode(text, &AsciiSet::EMPTY).to_string()
}

/// Fails if the merged pages have fewer entries than the stated total.
fn check_complete(address: &str, page: &Page, total: Option<u64>) -> Result<(), HarvestError> {
    let Some(total) = total else { return Ok(()) };
    let came = page.items();
    if came < total {
        return Err(HarvestError::Half { address: address.to_owned(), came, total });
    }
    Ok(())
}

#[cfg(test)]
mod tests;
