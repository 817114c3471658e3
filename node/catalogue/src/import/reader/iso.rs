//! Maps geodata records (ISO 19139 and ISO 19115-3) to DCAT, following Digg's recommendations for
//! DCAT-AP-SE.
//!
//! Invariants:
//! - An entry's IRI depends only on the record's identifier, wherever the record was read.
//! - No link in a record is followed.
//! - Records and elements that are not imported are reported.

use std::collections::{BTreeSet, HashMap};

use dela_protocol::api::NotCarried;
use dela_protocol::dcat::term;

use super::fields::{self, Mapping};
use super::{Page, Paging};
use crate::import::form::Form;
use crate::import::url::Url;
use crate::rdf::{self, Format, Graph, Notice, ParseError, Remark, TermId};
use crate::text::is_uuid;
use crate::vocabulary;

mod access;
mod codes;
mod describe;
mod online;
mod owners;
mod record;
mod terms;
pub(in crate::import) mod warnings;
pub(in crate::import) mod xml;

use describe::Describer;
use owners::Owners;
use record::Record;
use xml::Element;

/// The maximum length of a record's identifier, which each of its distributions is hashed with. A
/// UUID has 36 bytes, and a URL rarely more than 200.
const IDENTIFIER_BYTES_MAX: usize = 2_048;

/// The paths of the elements that have content for users and are not mapped.
const NOT_MAPPED: [&str; 6] = [
    "contentInfo|spatialRepresentationInfo|acquisitionInformation|portrayalCatalogueInfo|\
     applicationSchemaInfo",
    "identificationInfo/*/purpose|credit|status|graphicOverview|spatialResolution|\
     supplementalInformation|aggregationInfo|associatedResource|resourceSpecificUsage",
    "identificationInfo/*/citation/*/alternateTitle|edition",
    "identificationInfo/*/pointOfContact/*/individualName",
    "identificationInfo/*/extent/*/geographicElement/EX_BoundingPolygon|EX_GeographicDescription",
    "dataQualityInfo/*/report",
];

/// Returns whether an element is an ISO record, including those of national profiles.
pub(in crate::import) fn is_record(element: &Element) -> bool {
    let names = [element.name.as_str(), element.attribute("isoType").unwrap_or_default()];
    names.iter().any(|name| name.ends_with("MD_Metadata") || name.ends_with("MI_Metadata"))
}

/// Returns a record's identifier in the form in which identifiers are compared.
pub(in crate::import) fn key(root: &Element) -> Option<String> {
    record::identifier(root).map(normalised)
}

/// Turns a UUID into its URN, and leaves other identifiers unchanged.
fn normalised(identifier: &str) -> String {
    let bare = identifier.trim_start_matches("urn:uuid:").trim_matches(['{', '}']);
    if is_uuid(bare) { format!("urn:uuid:{}", bare.to_lowercase()) } else { identifier.to_owned() }
}

/// Returns a link as a valid IRI, if it leads to a web or FTP server.
fn web_address(text: &str) -> Option<String> {
    let escaped = rdf::iri::escape(text);
    Some(vocabulary::web_address(&escaped)?.into_owned()).filter(|iri| fields::is_iri(iri))
}

/// Returns the identifier in the URL of a record: its `id` parameter, or else its last segment.
fn record_id_in_url(address: &str) -> Option<String> {
    let url = Url::new(address);
    if let Some((_, id)) = url.parameters().find(|(name, _)| name.eq_ignore_ascii_case("id")) {
        return Some(id.into_owned());
    }
    let (_, segments) = url.origin_and_segments()?;
    Some((*segments.last()?).to_owned())
}

/// The catalogue that the records of a file or a harvest make up.
pub(in crate::import) struct Collection {
    mapping: Mapping,
    owners: Owners,
    /// The node and the class of each imported record, by its key.
    nodes: HashMap<String, (TermId, &'static str)>,
    /// References to other records: the subject, the property and the other record's key.
    references: Vec<(TermId, &'static str, String)>,
    not_mapped: BTreeSet<String>,
    notices: Vec<Notice>,
}

impl Collection {
    /// Creates a collection that keeps the records of these owners, or all records if there are
    /// none.
    pub(in crate::import) fn new(owners: &[String]) -> Result<Self, ParseError> {
        Ok(Self {
            mapping: Mapping::new(None)?,
            owners: Owners::new(owners),
            nodes: HashMap::new(),
            references: Vec::new(),
            not_mapped: BTreeSet::new(),
            notices: Vec::new(),
        })
    }

    /// Adds a warning about one record.
    pub(in crate::import) fn warn(&mut self, notice: Notice) {
        self.mapping.builder.annotations.notice(notice);
    }

    /// Adds a warning that must be shown however many others there are.
    pub(in crate::import) fn warn_first(&mut self, notice: Notice) {
        self.notices.push(notice);
    }

    /// Adds an ISO record. Each identifier may be added only once.
    pub(in crate::import) fn add_iso(&mut self, root: &Element) -> Result<(), ParseError> {
        let is_iso_19115_3 = !root.all("metadataIdentifier|dateInfo|defaultLocale").is_empty();
        let format = if is_iso_19115_3 { "iso-19115-3" } else { "iso-19139" };
        self.mapping.builder.annotations.format.get_or_insert(format);

        let identifier = record::identifier(root);
        let label = identifier.or_else(|| root.value_at("identificationInfo/*/citation/*/title"));
        let label = label.unwrap_or(&root.name);
        let Some(record) = Record::new(root) else {
            self.warn(Notice::new(&warnings::SKIPPED, label));
            return Ok(());
        };

        let parties = record.parties();
        let owners = record::owners(&parties).into_iter();
        let names: Vec<Vec<&str>> = owners
            .map(|owner| owner.name.iter().map(|(name, _)| name.as_str()).collect())
            .collect();
        if !self.owners.admit(&names) {
            return Ok(());
        }

        let Some(class) = record.class() else {
            self.warn(Notice::new(&warnings::SKIPPED, label).with(record.scope()));
            return Ok(());
        };
        if label.len() > IDENTIFIER_BYTES_MAX {
            let message =
                format!("an identifier has more than {IDENTIFIER_BYTES_MAX} bytes: {label}");
            return Err(ParseError::new(None, message, "use a UUID as the fileIdentifier"));
        }

        // An identifier that is not globally unique leaves a blank node, which is later named
        // after the agency and the identifier.
        let key = key(root);
        let node = self.mapping.node(key.as_deref());
        self.nodes.extend(key.map(|key| (key, (node, class))));
        self.note_references(&record, node, class);

        let unmapped = NOT_MAPPED.iter().flat_map(|path| root.all(path));
        self.not_mapped.extend(
            unmapped
                .filter(|element| element.value().is_some())
                .map(|element| element.name.clone()),
        );
        Describer { mapping: &mut self.mapping, record: &record, node, label }
            .describe(class, &parties)
    }

    fn note_references(&mut self, record: &Record<'_>, node: TermId, class: &str) {
        let parent = record.root.value_at("parentIdentifier").or_else(|| {
            let parent = record.root.all("parentMetadata").into_iter().next()?;
            parent.attribute("uuidref").or_else(|| parent.value_at("*/identifier/*/code"))
        });
        if class == term::DCAT_CLASS_DATASET
            && let Some(parent) = parent
        {
            self.references.push((node, term::DCAT_IN_SERIES, normalised(parent)));
        }

        for served in record.about.all("operatesOn") {
            let linked = served.attribute("href").and_then(record_id_in_url);
            // `uuidref` may hold the identifier of the data instead of that of its record.
            let keys = linked.as_deref().into_iter().chain(served.attribute("uuidref"));
            let best = keys.map(normalised).min_by_key(|key| !key.starts_with("urn:uuid:"));
            if let Some(key) = best {
                self.references.push((node, term::DCAT_SERVES_DATASET, key));
            }
        }
    }

    /// Adds a record that is DCAT already. Its owners are its publishers and rights holders.
    pub(in crate::import) fn add_dcat(&mut self, graph: &Graph) -> Result<(), ParseError> {
        const RIGHTS_HOLDER: &str = "http://purl.org/dc/terms/rightsHolder";
        let triples_with = |property: &'static str| {
            graph
                .ids()
                .iter()
                .filter(move |[_, predicate, _]| graph.iri(*predicate) == Some(property))
        };

        let agents = triples_with(RIGHTS_HOLDER).chain(triples_with(term::DCTERMS_PUBLISHER));
        let mut names: HashMap<TermId, Vec<&str>> =
            agents.map(|[_, _, agent]| (*agent, Vec::new())).collect();
        for [agent, _, name] in triples_with(term::FOAF_NAME) {
            if let Some(names) = names.get_mut(agent) {
                names.extend(graph.term(*name).text());
            }
        }
        if !self.owners.admit(&names.into_values().collect::<Vec<_>>()) {
            return Ok(());
        }

        for remark in graph.warnings() {
            self.mapping.builder.report(Remark { line: None, ..remark.clone() });
        }
        for notice in graph.annotations.notices() {
            self.warn(Notice { line: None, ..notice.clone() });
        }
        self.mapping.builder.append(graph, graph.ids())
    }

    /// Returns the catalogue.
    pub(in crate::import) fn finish(mut self, paging: Paging) -> Result<Page, ParseError> {
        for (subject, property, key) in &self.references {
            match self.nodes.get(key) {
                // A parent that is not a series is ignored.
                Some((_, class))
                    if *property == term::DCAT_IN_SERIES && *class != term::DCAT_DATASET_SERIES => {
                }
                Some((object, _)) => self.mapping.add(*subject, property, *object)?,
                None if fields::is_iri(key) => self.mapping.add_iri(*subject, property, key)?,
                None => {}
            }
        }

        let annotations = &mut self.mapping.builder.annotations;
        // The notices about the catalogue are placed before those taken from single records.
        let of_records = core::mem::take(annotations);
        annotations.format = of_records.format;
        self.notices.into_iter().for_each(|notice| annotations.notice(notice));
        self.owners.report(annotations)?;
        if !self.not_mapped.is_empty() {
            let names: Vec<String> = self.not_mapped.into_iter().collect();
            annotations.notice(Notice::new(&warnings::NOT_CARRIED, "").with(names.join(", ")));
        }
        of_records.notices().iter().for_each(|notice| annotations.notice(notice.clone()));

        let graph = self.mapping.builder.finish();
        Ok(Page { form: Form::Rdf(Format::RdfXml), graph, left_out: NotCarried::default(), paging })
    }
}

#[cfg(test)]
pub(in crate::import) mod tests;
