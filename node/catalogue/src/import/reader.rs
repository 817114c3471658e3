//! Parses a document in any supported format into a DCAT graph.
//!
//! Each format has its own file. Metadata that is not part of the catalogue, such as page links and
//! feed activities, is removed from the graph here, and the relevant parts are returned separately.
//!
//! Invariant: the result is either a whole catalogue or is marked as partial.

use dela_protocol::api::NotCarried;

use super::form::Form;
use super::split::Entities;
use super::{ImportError, ImportOptions};
use crate::rdf::decode::{Decoded, decode};
use crate::rdf::{self, FALLBACK_BASE, Format, Graph, NamedGraphs, Noticed, ParseError, Remark};

pub(super) mod ckan;
pub(super) mod csw;
mod dcat_us;
pub(super) mod feed;
mod fields;
mod hydra;
pub(super) mod iso;
pub(super) mod json;
pub(super) mod paging;

use paging::Paging;

/// A parsed document.
#[derive(Debug)]
pub(super) struct Page {
    pub(super) form: Form,
    pub(super) graph: Graph,
    /// The triples that were removed from the graph, such as page links.
    pub(super) left_out: NotCarried,
    /// Its pagination metadata.
    pub(super) paging: Paging,
}

impl Page {
    /// Returns how many of the catalogue's items are on this page.
    pub(super) fn items(&self) -> u64 {
        self.paging.items.unwrap_or_else(|| Entities::find(&self.graph).members())
    }
}

/// Reads a document in any encoding.
pub(super) fn page(bytes: &[u8], options: &ImportOptions) -> Result<Page, ImportError> {
    if let Some(page) = inventory_page(bytes, options)? {
        return Ok(page);
    }
    let Decoded { text, notice } = decode(bytes, None)?;
    let parsed = text_page(&text, options);
    // A server's error can parse as an empty catalogue, or as a package.
    let may_be_error = match &parsed {
        Ok(page) => {
            text.trim_start().starts_with('{') && (page.form == Form::Ckan || page.items() == 0)
        }
        Err(_) => true,
    };
    if may_be_error && let Some(error) = rdf::server_error(&text) {
        return Err(error.into());
    }
    let mut page = parsed?;
    page.graph.annotations.extend(notice);
    Ok(page)
}

/// Reads a spreadsheet, whose encoding the table reader detects. Returns `None` for other files.
fn inventory_page(bytes: &[u8], options: &ImportOptions) -> Result<Option<Page>, ImportError> {
    let form @ Form::Rdf(_) = options.format.unwrap_or(Form::Rdf(Format::Turtle)) else {
        return Ok(None);
    };
    let left_out = NotCarried::default();
    let paging = Paging::default();
    let graph = crate::inventory::parse(bytes).transpose()?;
    Ok(graph.map(|graph| Page { form, graph, left_out, paging }))
}

/// Reads a decoded document.
///
/// A stated RDF syntax comes from a file name or a media type and may be wrong. If parsing fails,
/// the syntax detected from the content is tried.
fn text_page(text: &str, options: &ImportOptions) -> Result<Page, ImportError> {
    let bytes = text.as_bytes();
    let base = options.base.as_deref();
    if let Some(page) = csw::page(bytes, base, &[])? {
        return Ok(page);
    }

    let detected = Format::sniff(bytes);
    let format = match options.format {
        Some(Form::DcatUs) => return Ok(dcat_us::read(bytes, base)?),
        Some(Form::Ckan) => return Ok(ckan::read(bytes, base)?),
        Some(Form::Feed) => {
            return feed::whole(&named(bytes, detected, base.unwrap_or(FALLBACK_BASE))?);
        }
        Some(Form::Rdf(format)) => format,
        None => detected,
    };

    if detected == Format::JsonLd {
        match json::shape(bytes) {
            json::Shape::DcatUs => return Ok(dcat_us::read(bytes, base)?),
            json::Shape::Ckan => return Ok(ckan::read(bytes, base)?),
            // TriG may begin with a brace too.
            json::Shape::Broken(error) if format != Format::TriG => return Err(error.into()),
            json::Shape::Broken(_) | json::Shape::Other => {}
        }
    }

    let (format, named) = parse_as_stated_or_detected(bytes, format, detected, base)?;
    if feed::is_feed(&named.graph) {
        return feed::whole(&named);
    }
    let mut graph = named.merged();
    let (paging, left_out) = hydra::extract_paging(&mut graph);
    Ok(Page { form: format.into(), graph, left_out, paging })
}

/// Parses RDF in its stated syntax, or else in the detected one. Returns the syntax that worked.
fn parse_as_stated_or_detected(
    bytes: &[u8],
    stated: Format,
    detected: Format,
    base: Option<&str>,
) -> Result<(Format, NamedGraphs), ParseError> {
    let stated_error = match rdf::parse_named(bytes, stated, base) {
        Ok(graphs) => return Ok((stated, graphs)),
        Err(error) if stated == detected => return Err(error),
        Err(error) => error,
    };

    match rdf::parse_named(bytes, detected, base) {
        Ok(graphs) => Ok((detected, graphs)),
        // Turtle is the fallback for unrecognised content, so its error counts only if it is
        // further into the file.
        Err(error) if detected == Format::Turtle && error.line <= stated_error.line => {
            Err(stated_error)
        }
        Err(error) => Err(error),
    }
}

/// Reads a document with named graphs.
pub(super) fn named(bytes: &[u8], format: Format, base: &str) -> Result<NamedGraphs, ParseError> {
    rdf::parse_named(bytes, format, Some(base))
}

/// Returns whether a document mentions a namespace that every feed uses. This is a cheap test
/// before parsing.
pub(super) fn mentions_feed(bytes: &[u8]) -> bool {
    let names: [&[u8]; 2] = [b"w3id.org/ldes#", b"w3id.org/tree#"];
    names.iter().any(|name| bytes.windows(name.len()).any(|window| window == *name))
}

/// Reads a document as the whole catalogue. One page of several is an error, or a warning if
/// `options.is_whole` is set.
pub(super) fn whole(bytes: &[u8], options: &ImportOptions) -> Result<Page, ImportError> {
    let mut page = page(bytes, options)?;
    // One page of several is an error, or a warning if the caller accepts it as the whole.
    let (error, remark) = if let Some(next) = page.paging.next.take() {
        (ImportError::OnePage { next: next.clone() }, Remark::new(Noticed::OnePage { next }, ""))
    } else {
        let items = page.items();
        let total = page.paging.total;
        let is_partial = match total {
            Some(total) => items < total,
            None => page.paging.has_other_pages(),
        };
        if !is_partial {
            return Ok(page);
        }
        let fraction = total.map_or_default(|total| format!("{items}/{total}"));
        (
            ImportError::incomplete(items, total),
            Remark::new(Noticed::OnePage { next: String::new() }, fraction),
        )
    };

    if !options.is_whole {
        return Err(error);
    }
    page.graph.warn_first(remark);
    Ok(page)
}

#[cfg(test)]
pub(super) mod tests;
