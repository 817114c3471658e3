//! Harvests a whole catalogue from a URL.
//!
//! The URL leads to a single document or to the first of many: Hydra pages, a CKAN site, a CSW
//! endpoint or a change feed. The kind is detected from the URL or the response, unless the operator
//! has specified it.
//!
//! Invariants:
//! - A catalogue is read completely or not at all. A missing page, a count mismatch or a loop of
//!   links is an error, because importing half a catalogue would withdraw the other half. The one
//!   exception is a CSW catalogue with a few broken records, which is marked as incomplete.
//! - The number of requests and the memory used are limited, whatever the server returns.

use self::error::unreadable;
use crate::fetch::{Answer, Document, Fetch, FetchError, Request, Validators};
use crate::rdf::{self, Annotations, DOCUMENT_BYTES_MAX, Format, Remark};
use dela_protocol::api::SourceKind;
use dela_protocol::id::AgencyId;

use super::form::Form;
use super::reader::{self, Page};
use super::{ImportOptions, Imported, split_entries};

mod ckan;
mod csw;
mod error;
mod feed;
pub(super) mod link_header;
mod merge;
mod pages;
mod unlinked;

pub use csw::{is_unfiltered_geodata, with_owner};
pub use error::HarvestError;

/// The `Accept` header: all supported formats, in order of preference.
const ACCEPT: &str = "text/turtle, application/trig;q=0.9, application/rdf+xml;q=0.9, \
                      application/ld+json;q=0.8, application/n-triples;q=0.7, \
                      application/json;q=0.5, */*;q=0.1";

/// The maximum number of requests in one harvest. It allows 100,000 datasets in pages of ten, the
/// smallest page size known from portals.
const DOCUMENTS_MAX: u64 = 10_000;

/// The maximum total size of a harvest: two documents of the maximum size. A feed repeats an entity's
/// description each time it changes.
const BYTES_MAX: u64 = 2 * DOCUMENT_BYTES_MAX as u64;

/// The maximum number of attempts if the catalogue changes during the harvest.
const ATTEMPTS_MAX: u32 = 3;

/// Options for harvesting a URL.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct HarvestOptions {
    /// The kind of source. By default it is detected from the URL and the response.
    pub kind: SourceKind,
}

/// The outcome of a harvest.
#[derive(Debug)]
pub enum Harvested {
    /// The source has not changed since the last harvest.
    NotModified,
    /// The source was read.
    Read(Box<Harvest>),
}

/// A complete harvest.
#[derive(Debug)]
pub struct Harvest {
    /// The catalogue.
    pub imported: Imported,
    /// The validators for the next harvest. They are empty if there were several documents, because
    /// an unchanged first page does not imply that the others are unchanged.
    pub validators: Validators,
    /// The document, for locating findings. It is empty if there were several.
    pub body: Vec<u8>,
    /// The number of requests.
    pub documents: u64,
    /// The total size of the responses.
    pub bytes: u64,
}

/// Harvests the catalogue at a URL. Entities without an IRI get one under `agency`.
///
/// `known` holds the validators of the previous harvest. This blocks until all pages are read.
pub fn harvest(
    fetch: &dyn Fetch,
    address: &str,
    options: &HarvestOptions,
    known: Option<&Validators>,
    agency: &AgencyId,
) -> Result<Harvested, HarvestError> {
    let read = harvest_annotated(fetch, address, options, known, agency)?;
    let Some((harvest, annotations)) = read else { return Ok(Harvested::NotModified) };
    if let Some(error) = annotations.skipped.first() {
        return Err(unreadable(address, error.clone()));
    }
    // The result cannot carry the warning, so a partial harvest would be mistaken for a complete
    // one.
    csw::refuse_incomplete(address, &annotations)?;
    let imported = super::refuse_all_private(&harvest.imported)
        .and_then(|()| crate::inventory::as_new(harvest.imported, agency))
        .map_err(|error| unreadable(address, error))?;
    Ok(Harvested::Read(Box::new(Harvest { imported, ..harvest })))
}

/// Does the same as [`harvest`]. Returns `None` if the source has not changed.
pub(crate) fn harvest_annotated(
    fetch: &dyn Fetch,
    address: &str,
    options: &HarvestOptions,
    known: Option<&Validators>,
    agency: &AgencyId,
) -> Result<Option<(Harvest, Annotations)>, HarvestError> {
    let mut session = Session::new(fetch);
    let Some(catalogue) = read_whole_catalogue(&mut session, address, options, known)? else {
        return Ok(None);
    };
    let to_error = |error| unreadable(address, error);
    let (imported, mut annotations) =
        split_entries(catalogue.page, agency, |entry| entry).map_err(to_error)?;
    annotations.extend(session.encoding_notice.take());
    super::inspect::locate(&mut annotations, &catalogue.body);

    // EntryStore dates a recursive export by its newest entry, so a deletion takes the date back.
    let mut validators = catalogue.validators;
    if address.contains("recursive=") {
        validators = Validators::default();
    }
    let harvest = Harvest {
        imported,
        validators,
        body: catalogue.body,
        documents: session.documents,
        bytes: session.bytes,
    };
    Ok(Some((harvest, annotations)))
}

/// A whole catalogue, not yet split into entries.
struct WholeCatalogue {
    page: Page,
    validators: Validators,
    body: Vec<u8>,
}

/// Detects the kind of source and reads all of it. Returns `None` if it has not changed.
fn read_whole_catalogue(
    session: &mut Session<'_>,
    address: &str,
    options: &HarvestOptions,
    known: Option<&Validators>,
) -> Result<Option<WholeCatalogue>, HarvestError> {
    let from_pages =
        |page| WholeCatalogue { page, validators: Validators::default(), body: Vec::new() };
    let is_auto = options.kind == SourceKind::Auto;
    if let Some(page) = harvest_by_address(session, address, options.kind)? {
        return Ok(Some(from_pages(page)));
    }

    let accept = if options.kind == SourceKind::DcatApFeed { feed::ACCEPT } else { ACCEPT };
    let mut response = match session.get(address, accept, known) {
        Ok(Some(response)) => response,
        Ok(None) => return Ok(None),
        Err(error) if is_auto => {
            return Ok(Some(from_pages(csw::after_error(session, address, error)?)));
        }
        Err(error) => return Err(error),
    };

    let document = &mut response.document;
    if is_auto && let Some(page) = harvest_by_response(session, address, document)? {
        return Ok(Some(from_pages(page)));
    }
    if is_feed(session, document, options)? {
        return Ok(Some(from_pages(feed::follow(session, response.document)?)));
    }

    let (page, only_document) = pages::follow(session, address, options, response)?;
    Ok(Some(match only_document {
        Some(first) => WholeCatalogue { page, validators: first.validators, body: first.body },
        None => from_pages(page),
    }))
}

/// Harvests a source whose URL or stated kind shows that it is a CSW endpoint or a CKAN site.
fn harvest_by_address(
    session: &mut Session<'_>,
    address: &str,
    kind: SourceKind,
) -> Result<Option<Page>, HarvestError> {
    if let Some(page) = csw::by_address(session, address, kind)? {
        return Ok(Some(page));
    }

    let is_auto = kind == SourceKind::Auto;
    if kind == SourceKind::Ckan || (is_auto && ckan::is_api(address)) {
        let page = ckan::harvest(session, address, address)?;
        return page.map(Some).ok_or_else(|| HarvestError::Answer {
            address: address.to_owned(),
            what: "is not a CKAN site: there is no API at /api/3/action/status_show".to_owned(),
            hint: "use the URL of the site's front page",
        });
    }

    ckan::refuse_ignored_filter(session, address)?;
    // With content negotiation, CKAN answers its front page with DCAT and ignores the facets.
    if is_auto && ckan::has_facet(address) {
        return ckan::harvest(session, address, address);
    }
    Ok(None)
}

/// Harvests a source whose first response shows that it is a CSW endpoint or a CKAN site.
fn harvest_by_response(
    session: &mut Session<'_>,
    address: &str,
    document: &Document,
) -> Result<Option<Page>, HarvestError> {
    if let Some(page) = csw::by_response(session, address, document)? {
        return Ok(Some(page));
    }
    let may_be_ckan = rdf::is_web_page(&document.body) || ckan::is_api(&document.address);
    if may_be_ckan { ckan::harvest(session, address, &document.address) } else { Ok(None) }
}

/// Returns whether a document is a feed. One that arrived in a format without named graphs is
/// fetched again in a format that has them.
fn is_feed(
    session: &mut Session<'_>,
    document: &mut Document,
    options: &HarvestOptions,
) -> Result<bool, HarvestError> {
    if options.kind != SourceKind::Auto {
        return Ok(options.kind == SourceKind::DcatApFeed);
    }
    if !reader::mentions_feed(&document.body) {
        return Ok(false);
    }

    // A feed needs named graphs, so a document in a format without them is requested again.
    let may_have_named_graphs =
        matches!(stated_form(document), None | Some(Form::Rdf(Format::TriG | Format::NQuads)))
            && Format::sniff(&document.body) != Format::RdfXml;
    if !may_have_named_graphs {
        let address = document.address.clone();
        *document = session.document(&address, feed::ACCEPT)?;
    }

    let format = feed::format(document);
    let page = reader::named(&document.body, format, &document.address);
    Ok(page.is_ok_and(|page| reader::feed::is_feed(&page.graph)))
}

/// Reads a document that may be one of several.
fn document_page(document: &Document, options: &HarvestOptions) -> Result<Page, HarvestError> {
    let form = match options.kind {
        SourceKind::DcatUs => Some(Form::DcatUs),
        SourceKind::Auto | SourceKind::Rdf | SourceKind::Ckan | SourceKind::DcatApFeed => {
            stated_form(document)
        }
    };
    let base = Some(document.address.clone());
    let options = ImportOptions { format: form, base, is_whole: false };
    reader::page(&document.body, &options).map_err(|error| unreadable(&document.address, error))
}

/// Returns the format that a document's media type or file name states. Returns `None` for XML and
/// JSON, which servers often mislabel and which are reliably detected from the content.
fn stated_form(document: &Document) -> Option<Form> {
    // Servers often mislabel XML and JSON, which are reliably detected from the content.
    let is_xml_or_json = |format| matches!(format, Format::RdfXml | Format::JsonLd);
    if is_xml_or_json(Format::sniff(&document.body)) {
        return None;
    }

    let path = document.address.split(['?', '#']).next().unwrap_or_default();
    let by_media_type = document.media_type.as_deref().and_then(Format::from_media_type);
    let stated = by_media_type.or_else(|| Format::from_file_name(path))?;
    (!is_xml_or_json(stated)).then_some(Form::Rdf(stated))
}

/// A document and its `Link` headers.
struct Response {
    document: Document,
    links: Vec<String>,
}

impl Response {
    /// Adds the paging information of the URL and the headers to the document's page.
    fn with_links(&self, mut page: Page) -> Page {
        page.paging.add_current(&self.document.address);
        for header in &self.links {
            link_header::add_links(header, &mut page.paging);
        }
        page
    }
}

/// Sends the requests of one harvest and enforces its limits.
struct Session<'a> {
    fetch: &'a dyn Fetch,
    documents: u64,
    bytes: u64,
    /// Warnings about characters that were replaced in API responses.
    remarks: Vec<Remark>,
    /// The warning about the first response whose encoding was guessed.
    encoding_notice: Option<rdf::Notice>,
}

impl<'a> Session<'a> {
    fn new(fetch: &'a dyn Fetch) -> Self {
        Self { fetch, documents: 0, bytes: 0, remarks: Vec::new(), encoding_notice: None }
    }

    /// Fetches a document. Returns `None` if it matches the validators in `known`.
    fn get(
        &mut self,
        address: &str,
        accept: &str,
        known: Option<&Validators>,
    ) -> Result<Option<Response>, HarvestError> {
        if self.documents >= DOCUMENTS_MAX || self.bytes > BYTES_MAX {
            return Err(HarvestError::TooManyDocuments { address: address.to_owned() });
        }

        self.documents += 1;
        let request = Request { address, accept, bytes_max: DOCUMENT_BYTES_MAX, known };
        let (answer, links) = self.fetch.get_with_links(&request)?;
        match answer {
            Answer::Found(mut document) => {
                self.bytes = self.bytes.saturating_add(super::count(document.body.len()));
                let encoding_notice =
                    rdf::decode::to_utf_8(&mut document.body, document.media_type.as_deref());
                self.encoding_notice = self.encoding_notice.take().or(encoding_notice);
                Ok(Some(Response { document, links }))
            }
            Answer::NotModified if known.is_some() => Ok(None),
            Answer::NotModified => Err(unexpected_not_modified(address)),
        }
    }

    /// Fetches a document unconditionally.
    fn document(&mut self, address: &str, accept: &str) -> Result<Document, HarvestError> {
        Ok(self.response(address, accept)?.document)
    }

    /// Fetches a document unconditionally, with its `Link` headers.
    fn response(&mut self, address: &str, accept: &str) -> Result<Response, HarvestError> {
        self.get(address, accept, None)?.ok_or_else(|| unexpected_not_modified(address))
    }
}

/// Returns the error for a 304 response to an unconditional request.
fn unexpected_not_modified(address: &str) -> HarvestError {
    FetchError::Status { address: address.to_owned(), status: 304, retry_after: None }.into()
}

#[cfg(test)]
mod tests;
