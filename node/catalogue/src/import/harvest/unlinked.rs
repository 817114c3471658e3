//! Reads the pages of a catalogue that has neither links between them nor a total.
//!
//! `GeoNetwork`'s OGC API Records returns ten records by default, and some portals split their
//! `data.json`. Nothing in the first response shows this, so the only test is to request a second
//! page and compare: a server that has no pages rejects the parameter or ignores it.

use std::collections::{BTreeMap, BTreeSet};

use dela_protocol::dcat::term;
use dela_protocol::record::RecordKind;

use super::error::unreadable;
use crate::fetch::FetchError;
use crate::import::Form;
use crate::import::reader::Page;
use crate::import::split::Entities;
use crate::import::url::{Position, Url};

use super::merge::Merger;
use super::{ACCEPT, HarvestError, Session, pages};

/// The page size of OGC API Records when the URL has no `limit`.
const OGC_LIMIT: u64 = 10;

/// The identifying keys of a page's entries.
type Keys = BTreeSet<String>;

/// Returns all pages merged, or `None` if the document at `address` is the only one.
pub(super) fn follow(
    session: &mut Session<'_>,
    address: &str,
    first: &Page,
) -> Result<Option<Page>, HarvestError> {
    let url = Url::new(address);
    let is_ogc = url
        .origin_and_segments()
        .is_some_and(|(_, segments)| matches!(segments[..], [.., "collections", _, "items"]));
    let limit = url.limit().or(is_ogc.then_some(OGC_LIMIT));

    let candidates = candidate_parameters(url, is_ogc, limit.is_some(), first.form);
    if candidates.is_empty() || first.items() == 0 {
        return Ok(None);
    }

    for position in candidates {
        let pager = Pager { address, first, limit, position };
        if let Some(all) = pager.read(session)? {
            return Ok(Some(all));
        }
    }

    // No parameter gave more pages, but a full first page may still be only a part.
    if limit == Some(first.items()) {
        return Err(HarvestError::Answer {
            address: address.to_owned(),
            what: format!("returned a full page ({}) with no link to the next", first.items()),
            hint: "set the URL's limit higher than the number of datasets",
        });
    }
    Ok(None)
}

/// Returns the query parameters that may select a page, each with its value for the first one.
fn candidate_parameters(url: Url<'_>, is_ogc: bool, has_limit: bool, form: Form) -> Vec<Position> {
    // Offsets count from 0, and page numbers from 1.
    let offset = |name: &str| Position { name: name.to_owned(), value: 0, is_offset: true };
    let page_number = Position { name: "page".to_owned(), value: 1, is_offset: false };

    let mut candidates = Vec::from_iter(url.position());
    let mut add_unless_present = |position: Position| {
        if candidates.iter().all(|known| known.name != position.name) {
            candidates.push(position);
        }
    };
    if is_ogc {
        add_unless_present(offset("startindex"));
    }
    if has_limit {
        add_unless_present(offset("offset"));
    }
    if has_limit || form == Form::DcatUs {
        add_unless_present(page_number);
    }
    candidates
}

/// Requests pages by one query parameter.
struct Pager<'a> {
    address: &'a str,
    first: &'a Page,
    limit: Option<u64>,
    /// The parameter, with its value for the first page.
    position: Position,
}

impl Pager<'_> {
    /// Returns all pages merged, or `None` if the server does not use this parameter.
    fn read(&self, session: &mut Session<'_>) -> Result<Option<Page>, HarvestError> {
        let mut value = self.next_value(self.position.value, self.first);
        // A server without pages rejects the parameter, or ignores it and repeats the first page.
        let mut page = match self.fetch_page(session, value) {
            Ok(page) => page,
            Err(HarvestError::Fetch(error)) if is_rejection(&error) => return Ok(None),
            Err(HarvestError::Import { .. }) => return Ok(None),
            Err(error) => return Err(error),
        };

        let first_keys = keys(self.first);
        if page.as_ref().is_some_and(|second| self.is_repeated(&first_keys, &keys(second))) {
            return Ok(None);
        }

        let mut merger = Merger::default();
        let mut seen = BTreeSet::new();
        let mut add_if_new = |page: &Page| {
            let keys = keys(page);
            // Some servers return the last page again for every number after it.
            let is_new = !keys.is_empty() && seen.insert(keys);
            if is_new {
                merger.add(page).map_err(|error| unreadable(self.address, error))?;
            }
            Ok::<_, HarvestError>(is_new)
        };

        add_if_new(self.first)?;
        // If the numbers start at 0, then page 1 is the second.
        let may_count_from_zero =
            !self.position.is_offset && Url::new(self.address).position().is_none();
        if may_count_from_zero && let Some(page) = self.fetch_page(session, 1)? {
            add_if_new(&page)?;
        }

        while let Some(current) = page.take() {
            if !add_if_new(&current)? {
                break;
            }
            value = self.next_value(value, &current);
            page = match self.fetch_page(session, value) {
                Err(HarvestError::Fetch(FetchError::Status { status: 404, .. })) => None,
                other => other?,
            };
        }
        Ok(Some(merger.finish(self.first.form)))
    }

    /// Returns the parameter's value for the page after this one. One record may describe several
    /// entries, so an offset never advances by more than the limit.
    fn next_value(&self, value: u64, page: &Page) -> u64 {
        let items = page.items().min(self.limit.unwrap_or(u64::MAX)).max(1);
        value.saturating_add(if self.position.is_offset { items } else { 1 })
    }

    /// Returns whether the second page is the first again. Numbered pages do not overlap, so a
    /// mostly equal one is the same document after an edit.
    fn is_repeated(&self, first: &Keys, second: &Keys) -> bool {
        first == second
            || (!self.position.is_offset && first.intersection(second).count() * 2 > first.len())
    }

    /// Fetches a page; `None` if the response is empty.
    fn fetch_page(
        &self,
        session: &mut Session<'_>,
        value: u64,
    ) -> Result<Option<Page>, HarvestError> {
        let address = Url::new(self.address).with(&self.position.name, &value.to_string());
        let document = session.document(&address, ACCEPT)?;
        if document.body.trim_ascii().is_empty() {
            return Ok(None);
        }
        pages::later_page(&document, self.first.form, self.address).map(Some)
    }
}

/// Returns whether the server refused the parameter, as opposed to failing.
fn is_rejection(error: &FetchError) -> bool {
    matches!(error, FetchError::Status { status: 400..=499, .. }) && !error.may_pass()
}

/// Identifies each entry by its IRI, or else by its identifiers and titles.
fn keys(page: &Page) -> Keys {
    let graph = &page.graph;
    let entities = Entities::find(graph);
    let members = entities.iter().filter(|(_, kind)| *kind != RecordKind::Catalogue);
    let mut names: BTreeMap<_, BTreeSet<&str>> =
        members.map(|(entity, _)| (entity, graph.iri(entity).into_iter().collect())).collect();

    // An entry without an IRI is recognised by its identifiers and titles.
    let is_naming = |predicate| {
        matches!(graph.iri(predicate), Some(term::DCTERMS_IDENTIFIER | term::DCTERMS_TITLE))
    };
    for [subject, predicate, object] in graph.ids() {
        if graph.is_blank(*subject)
            && is_naming(*predicate)
            && let Some(names) = names.get_mut(subject)
        {
            names.extend(graph.term(*object).text());
        }
    }
    names.into_values().map(|names| Vec::from_iter(names).join("\n")).collect()
}
