//! Reads a document of geodata records: a CSW response, or ISO records without an envelope.
//!
//! The records of a response may be ISO or DCAT. Only the records that are present are counted,
//! because `numberOfRecordsReturned` and `nextRecord` are often wrong.

use core::fmt::Write as _;
use std::collections::{BTreeMap, HashMap};

use dela_protocol::record::RecordKind;

use super::iso::xml::{self, Element};
use super::iso::{self, Collection, warnings};
use super::{Page, Paging};
use crate::import::count;
use crate::import::split::Entities;
use crate::rdf::{self, Format, Graph, Notice, ParseError};

const RESPONSES: [&str; 2] = ["GetRecordsResponse", "GetRecordByIdResponse"];

/// The maximum size of the namespace declarations that each DCAT record inherits from its
/// envelope. Real envelopes have less than 2 KiB.
const INHERITED_BYTES_MAX: usize = 8_192;

/// The maximum number of records in a document. Servers send at most a few thousand at a time.
const RECORDS_MAX: usize = 50_000;

/// The records of a document.
#[derive(Default)]
pub(in crate::import) struct Records {
    pub(in crate::import) items: Vec<Item>,
    /// The number of records that match the query, on all pages.
    pub(in crate::import) matched: Option<u64>,
}

/// One element of a response.
pub(in crate::import) struct Item {
    /// The identifiers of its records. An `rdf:RDF` element may hold a whole page of them.
    pub(in crate::import) keys: Vec<String>,
    hash: blake3::Hash,
    content: Content,
}

enum Content {
    Iso(Element),
    Dcat(Graph),
    /// A feature catalogue, which describes the columns of a dataset.
    Features,
}

impl Item {
    pub(in crate::import) fn add_to(&self, collection: &mut Collection) -> Result<(), ParseError> {
        match &self.content {
            Content::Iso(root) => collection.add_iso(root),
            Content::Dcat(graph) => collection.add_dcat(graph),
            Content::Features => {
                collection.warn(Notice::new(&warnings::SKIPPED, "FC_FeatureCatalogue"));
                Ok(())
            }
        }
    }
}

/// Returns whether a document with this root element has geodata records.
fn has_records(root: &Element) -> bool {
    iso::is_record(root) || RESPONSES.contains(&root.name.as_str())
}

/// Reads a UTF-8 document if it has geodata records. Fails for other documents of geodata services.
pub(in crate::import) fn page(
    bytes: &[u8],
    base: Option<&str>,
    owners: &[String],
) -> Result<Option<Page>, ParseError> {
    let Some(root) = xml::root(bytes) else { return Ok(None) };
    if !has_records(&root) {
        // Strict validation is several times faster than the lossy conversion.
        let text =
            str::from_utf8(bytes).map_or_else(|_| String::from_utf8_lossy(bytes), Into::into);
        rdf::refuse_geodata(&text, base)?;
        return Ok(None);
    }

    let records = records(&String::from_utf8_lossy(bytes), base)?;
    if records.items.is_empty() {
        let hint = "import the URL of the CSW endpoint instead of a saved response, or request \
                    the records with resultType=results";
        return Err(ParseError::new(None, "the CSW response has no records", hint));
    }

    let mut collection = Collection::new(owners)?;
    let mut seen: HashMap<&str, blake3::Hash> = HashMap::new();
    for item in &records.items {
        let repeated_key = item.keys.iter().find_map(|key| Some((key, *seen.get(key.as_str())?)));
        match repeated_key {
            None => item.add_to(&mut collection)?,
            // The same record twice is harmless.
            Some((_, hash)) if hash == item.hash => {}
            Some((key, _)) => collection.warn(Notice::new(&warnings::REPEATED, key)),
        }
        for key in &item.keys {
            seen.entry(key).or_insert(item.hash);
        }
    }

    let items = Some(count(seen.len()));
    collection.finish(Paging { total: records.matched, items, ..Paging::default() }).map(Some)
}

/// Parses a document that is a CSW response or consists of ISO records.
pub(in crate::import) fn records(text: &str, base: Option<&str>) -> Result<Records, ParseError> {
    let text = text.trim_start_matches('\u{feff}');
    let mut records = Records::default();
    for root in xml::parse(text)? {
        let mut envelope = Envelope { text, base, namespaces: BTreeMap::new(), returned: 1 };
        let elements = if RESPONSES.contains(&root.name.as_str()) {
            let results = envelope.open(root);
            records.matched =
                records.matched.max(number_attribute(&results, "numberOfRecordsMatched"));
            results.children
        } else {
            vec![root]
        };

        if records.items.len() + elements.len() > RECORDS_MAX {
            let message = format!("the document has more than {RECORDS_MAX} records");
            return Err(ParseError::new(None, message, "export fewer records at a time"));
        }
        for element in elements {
            records.items.push(envelope.parse_item(element)?);
        }
    }
    Ok(records)
}

/// The context of the records in a response.
struct Envelope<'a> {
    text: &'a str,
    base: Option<&'a str>,
    namespaces: BTreeMap<String, String>,
    /// The number of records that each element claims to hold.
    returned: u64,
}

fn number_attribute(element: &Element, name: &str) -> Option<u64> {
    element.attribute(name)?.parse().ok()
}

impl Envelope<'_> {
    /// Reads the envelope of a response, and returns the element whose children are its records.
    fn open(&mut self, response: Element) -> Element {
        self.inherit(&response);
        let mut results = response;
        if results.name == "GetRecordsResponse" {
            let mut children = results.children.into_iter();
            results = children.find(|child| child.name == "SearchResults").unwrap_or_default();
            self.inherit(&results);
        }

        // A single `rdf:RDF` element may hold all records of the page.
        if results.children.len() == 1 {
            self.returned = number_attribute(&results, "numberOfRecordsReturned").unwrap_or(1);
        }
        results
    }

    fn inherit(&mut self, element: &Element) {
        let declared = element.attributes.iter().filter(|(name, _)| name.starts_with("xmlns"));
        self.namespaces.extend(declared.cloned());
    }

    fn parse_item(&self, element: Element) -> Result<Item, ParseError> {
        let source = self.text.get(element.span.clone()).unwrap_or_default();
        let hash = blake3::hash(source.as_bytes());
        let line = || rdf::line_at(self.text.as_bytes(), element.span.start);
        let (mut keys, content) = match element.name.as_str() {
            _ if iso::is_record(&element) => {
                (iso::key(&element).into_iter().collect(), Content::Iso(element))
            }
            "RDF" | "Dataset" | "DatasetSeries" | "DataService" | "Catalog" | "CatalogRecord" => {
                let graph = self.parse_dcat(&element, source).map_err(|error| ParseError {
                    // The parser counts lines from the start of the element, not of the response.
                    line: Some(line().saturating_add(error.line.unwrap_or(1).saturating_sub(1))),
                    ..error
                })?;
                (self.keys(&graph), Content::Dcat(graph))
            }
            "FC_FeatureCatalogue" => (Vec::new(), Content::Features),
            name => {
                let found = if name.ends_with("Record") { "Dublin Core" } else { name };
                return Err(ParseError::new(
                    Some(line()),
                    format!("the CSW response has records in {found}, not in ISO 19139 or DCAT"),
                    "import the URL of the CSW endpoint, or request the records with \
                     outputSchema=http://www.isotc211.org/2005/gmd and ElementSetName=full",
                ));
            }
        };

        if keys.is_empty() {
            keys.push(hash.to_hex().to_string());
        }
        Ok(Item { keys, hash, content })
    }

    /// Parses an element as RDF/XML, with the namespaces that it inherits.
    fn parse_dcat(&self, element: &Element, source: &str) -> Result<Graph, ParseError> {
        let mut inherited = String::new();
        for (name, iri) in &self.namespaces {
            if element.attributes.iter().all(|(own, _)| own != name) {
                write!(inherited, " {name}=\"{}\"", quick_xml::escape::escape(iri))
                    .expect("writing to a string cannot fail");
            }
        }

        if inherited.len() > INHERITED_BYTES_MAX {
            let message = format!(
                "the CSW response declares more than {INHERITED_BYTES_MAX} bytes of namespaces"
            );
            return Err(ParseError::new(
                None,
                message,
                "declare only the namespaces that are used",
            ));
        }

        // The inherited declarations are inserted after the element's name.
        let end = source.find(|c: char| c.is_whitespace() || "/>".contains(c));
        let (name, rest) = source.split_at(end.unwrap_or(0));
        let document = format!("<?xml version=\"1.0\"?>{name}{inherited}{rest}");
        rdf::parse(document.as_bytes(), Format::RdfXml, self.base)
    }

    /// Identifies a DCAT record by the IRIs of its entries.
    fn keys(&self, graph: &Graph) -> Vec<String> {
        let entities = Entities::find(graph);
        let members = entities.iter().filter(|(_, kind)| *kind != RecordKind::Catalogue);
        let iris: Option<Vec<String>> =
            members.map(|(entity, _)| graph.iri(entity).map(str::to_owned)).collect();
        let mut iris = iris.unwrap_or_default();
        iris.sort_unstable();

        // The entries are separate records only if the response counts them so.
        if iris.is_empty() || count(iris.len()) == self.returned {
            iris
        } else {
            vec![iris.join(" ")]
        }
    }
}
