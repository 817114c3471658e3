//! Parses DCAT-US 3, which adds nested catalogues, data services and dataset series.
//!
//! This version is also JSON-LD with an external context. A key has the same meaning wherever it
//! appears, so lookup tables are enough: an object becomes a node of its class, and anything else
//! becomes a value.
//!
//! Invariant: every field of the file is in the graph or in a finding.

use std::collections::{HashMap, HashSet};

use dela_protocol::dcat::term;

use super::Done;
use crate::import::reader::fields::ValueType::{Bytes, Date, Either, Link, Mail, MediaType, Text};
use crate::import::reader::fields::{Mapping, ValueType, geometry, is_iri};
use crate::import::reader::json::{Kind, Path, Value};
use crate::rdf::{self, Noticed, ParseError, TermId};

/// The namespace of DCAT-US, for fields that belong to no other vocabulary.
const DCAT_US: &str = "http://data.resources.gov/ontology/dcat-us#";

/// Fields with the same name as their property: the vocabulary's prefix, the value type and the
/// names. Fields in no table belong to [`DCAT_US`].
const FIELDS: &[(&str, ValueType, &str)] = &[
    ("dcterms", Text, "title description identifier abstract bibliographicCitation"),
    ("dcterms", Date, "issued modified created"),
    ("dcterms", Either, "accessRights accrualPeriodicity conformsTo contributor creator"),
    ("dcterms", Either, "format hasPart isPartOf isReferencedBy language license provenance"),
    ("dcterms", Either, "publisher relation replaces rights rightsHolder source spatial"),
    ("dcterms", Either, "subject temporal"),
    ("dcat", Text, "keyword version spatialResolutionInMeters temporalResolution"),
    ("dcat", Date, "startDate endDate"),
    ("dcat", Link, "accessURL downloadURL endpointURL"),
    ("dcat", MediaType, "mediaType compressFormat packageFormat"),
    ("dcat", Bytes, "byteSize"),
    ("dcat", Either, "accessService bbox catalog centroid contactPoint dataset distribution"),
    ("dcat", Either, "endpointDescription first hadRole hasCurrentVersion hasVersion inSeries"),
    ("dcat", Either, "landingPage last previousVersion qualifiedRelation record seriesMember"),
    ("dcat", Either, "servesDataset service theme themeTaxonomy"),
    ("adms", Either, "representationTechnique sample schemaAgency status supportedSchema"),
    ("foaf", Either, "givenName homepage name page primaryTopic"),
    ("skos", Either, "altLabel definition inScheme notation prefLabel scopeNote"),
    ("prov", Either, "agent qualifiedAttribution wasAttributedTo wasGeneratedBy wasUsedBy"),
    ("vcard", Mail, "hasEmail"),
    ("vcard", Text, "address country-name family-name fn given-name locality"),
    ("vcard", Text, "organization-name postal-code region street-address tel"),
    ("spdx", Either, "algorithm checksum checksumValue licenseText"),
    ("locn", Text, "adminUnitL1 adminUnitL2 geometry postCode postName thoroughfare"),
    ("org", Either, "memberOf subOrganizationOf"),
    ("dcatap", Either, "availability"),
    ("adms", Text, "versionNotes"),
    ("odrs", Text, "attributionText"),
    ("rdfs", Text, "label"),
    ("schema", Either, "image"),
];

/// Fields whose property has another name, or whose vocabulary has no known prefix.
const RENAMED: [(&str, &str); 10] = [
    ("category", term::DCTERMS_TYPE),
    ("otherIdentifier", "http://www.w3.org/ns/adms#identifier"),
    // A catalogue lists a series as a dataset.
    ("datasetSeries", term::DCAT_DATASET),
    ("hasQualityMeasurement", "http://www.w3.org/ns/dqv#hasQualityMeasurement"),
    ("isMeasurementOf", "http://www.w3.org/ns/dqv#isMeasurementOf"),
    ("inDimension", "http://www.w3.org/ns/dqv#inDimension"),
    ("expectedDataType", "http://www.w3.org/ns/dqv#expectedDataType"),
    ("value", "http://www.w3.org/ns/dqv#value"),
    ("unitMeasure", "http://purl.org/linked-data/sdmx/2009/attribute#unitMeasure"),
    ("characterEncoding", "http://www.w3.org/2011/content#characterEncoding"),
];

/// Classes, by the prefix of their vocabulary.
const CLASSES: [(&str, &str); 9] = [
    ("dcat", "Catalog CatalogRecord DataService Dataset DatasetSeries Distribution Relationship"),
    ("dcterms", "LicenseDocument Location MediaType PeriodOfTime ProvenanceStatement"),
    ("dcterms", "RightsStatement Standard"),
    ("foaf", "Agent Document Person"),
    ("vcard", "Address Kind"),
    ("skos", "Concept ConceptScheme"),
    ("prov", "Activity Attribution"),
    ("org", "Organization"),
    ("spdx", "Checksum"),
];

/// The default class of an object without `@type`, by the fields that contain it.
const EXPECTED: [(&str, &str); 12] = [
    ("Dataset", "dataset first hasCurrentVersion hasVersion last previousVersion seriesMember"),
    ("Dataset", "servesDataset"),
    ("DataService", "accessService service"),
    ("DatasetSeries", "datasetSeries inSeries"),
    ("Catalog", "catalog"),
    ("CatalogRecord", "record"),
    ("Distribution", "distribution sample"),
    ("Kind", "contactPoint"),
    ("Agent", "agent contributor creator publisher rightsHolder"),
    ("Concept", "category theme"),
    ("Location", "spatial"),
    ("PeriodOfTime", "temporal"),
];

/// The classes that become records, wherever they appear.
const ENTITIES: [&str; 4] = ["Catalog", "Dataset", "DataService", "DatasetSeries"];

/// The fields in which a catalogue lists its members. They are read first, so that the members have
/// nodes before other fields refer to them.
const LISTS: [&str; 4] = ["dataset", "service", "datasetSeries", "catalog"];

/// Returns whether a `data.json` is version 3. Version 1.1 names its own schema and writes its
/// classes with a prefix.
pub(super) fn is_version(file: &Value) -> bool {
    let names = |field| file.text_of(field).is_some_and(|text| text.contains("dcat-us/3"));
    names("@context") || names("conformsTo") || file.text_of("@type") == Some("Catalog")
}

/// Reads a catalogue.
pub(super) fn read(
    mapping: Mapping,
    file: &Value,
    base: Option<&str>,
) -> Result<Mapping, ParseError> {
    let mut reader = Reader { mapping, known: HashMap::new(), seen: HashSet::new() };
    let catalogue = reader.mapping.node(file.text_of("@id").or(base));
    reader.add_fields(catalogue, "Catalog", file, &Path::Root)?;
    Ok(reader.mapping)
}

struct Reader {
    mapping: Mapping,
    /// The nodes of entities, by their identifiers.
    known: HashMap<String, TermId>,
    /// The objects already added for each entity. A series repeats its first and last members in
    /// full.
    seen: HashSet<(TermId, blake3::Hash)>,
}

impl Reader {
    /// Adds the class and all fields of an object to its node.
    fn add_fields(&mut self, node: TermId, class: &str, object: &Value, path: &Path<'_>) -> Done {
        if !class.is_empty() {
            self.mapping.add_class(node, &expanded(class, &CLASSES))?;
        }
        if class == "Organization" {
            self.mapping.add_class(node, term::FOAF_ORGANIZATION)?;
        }
        if class == "Distribution" {
            super::add_access_url(&mut self.mapping, node, object)?;
        }

        let member_lists =
            LISTS.iter().filter_map(|list| object.get(list).map(|value| (*list, value)));
        let others = object.members().iter().map(|(name, value)| (name.as_str(), value));
        let others = others.filter(|(name, _)| !name.starts_with('@') && !LISTS.contains(name));
        for (name, value) in member_lists.chain(others) {
            let path = path.member(name);
            // A contact's title is a job title.
            let property = if (class, name) == ("Kind", "title") { "vcard:title" } else { name };
            if value.kind == Kind::Null {
                self.mapping.warn(Noticed::Null, value, &path);
            }

            for (index, item) in value.items().iter().enumerate() {
                let path =
                    if matches!(value.kind, Kind::List(_)) { &path.item(index) } else { &path };
                if item.members().is_empty() {
                    self.add_scalar(node, property, item, path)?;
                } else {
                    self.add_object(node, property, item, path)?;
                }
            }
        }
        Ok(())
    }

    /// Adds a field whose value is a scalar or an empty object.
    fn add_scalar(&mut self, node: TermId, name: &str, value: &Value, path: &Path<'_>) -> Done {
        let (property, value_type) = property_of(name);
        if LISTS.contains(&name) && matches!(value.kind, Kind::Object(_)) {
            self.mapping.warn(Noticed::EmptyDataset, value, path);
            return Ok(());
        }
        let plain_text = value.text().filter(|text| !is_iri(text));
        match (name, plain_text) {
            ("spatial", _) => self.mapping.add_place(node, value, path),
            ("theme", Some(text)) => self.mapping.add_theme(node, text),
            ("bbox" | "centroid" | "geometry", Some(_)) => match geometry(value) {
                Some(place) => self.add_geometry(node, &property, place),
                None => self.mapping.add_field(node, (name, &property, value_type), value, path),
            },
            (_, Some(text)) if default_class(name) == "Agent" => {
                let agent = self.mapping.add_nested(node, &property, term::FOAF_AGENT, None)?;
                self.mapping.add_text(agent, term::FOAF_NAME, text)
            }
            _ => self.mapping.add_field(node, (name, &property, value_type), value, path),
        }
    }

    fn add_geometry(&mut self, node: TermId, property: &str, place: (String, &str)) -> Done {
        let place = self.mapping.builder.typed(place.0, place.1);
        self.mapping.add(node, property, place)
    }

    /// Adds a field whose value is an object, and that object's own fields.
    fn add_object(&mut self, node: TermId, name: &str, object: &Value, path: &Path<'_>) -> Done {
        if name == "identifier" {
            // Everywhere else in DCAT, an identifier is a literal.
            if let Some(notation) = object.text_of("notation") {
                self.mapping.add_text(node, term::DCTERMS_IDENTIFIER, notation)?;
            }
            return self.add_object(node, "otherIdentifier", object, path);
        }

        let (property, _) = property_of(name);
        if let Some(place) = geometry(object) {
            return self.add_geometry(node, &property, place);
        }

        let class = object.text_of("@type").unwrap_or_else(|| default_class(name));
        let class = class.strip_prefix("dcat:").unwrap_or(class);
        if !ENTITIES.contains(&class) {
            let value = self.mapping.node(object.text_of("@id"));
            self.mapping.add(node, &property, value)?;
            return self.add_fields(value, class, object, path);
        }

        let entity = self.entity_node(object, LISTS.contains(&name), path);
        self.mapping.add(node, &property, entity)?;
        let is_mere_reference = object.members().iter().all(|(name, _)| name.starts_with('@'));
        let is_new = self.seen.insert((entity, blake3::hash(object.to_string().as_bytes())));
        if is_mere_reference || !is_new {
            Ok(())
        } else {
            self.add_fields(entity, class, object, path)
        }
    }

    /// Returns the node of an entity: by its IRI, or its identifier.
    fn entity_node(&mut self, entity: &Value, is_listed: bool, path: &Path<'_>) -> TermId {
        let identifier = entity.get("identifier");
        let identifier =
            identifier.and_then(|value| value.text().or_else(|| value.text_of("notation")));
        let iri = entity.text_of("@id").filter(|iri| is_iri(iri));
        let known_node = identifier.and_then(|identifier| self.known.get(identifier)).copied();
        let mut node = match known_node {
            Some(node) if iri.is_none() => node,
            _ => self.mapping.node(iri.or(identifier)),
        };

        // If a different entry already has the node, this one gets a blank node.
        if is_listed && !self.mapping.claim(node, entity, path) {
            node = self.mapping.node(None);
        }
        if let Some(identifier) = identifier {
            self.known.entry(identifier.to_owned()).or_insert(node);
        } else if is_listed && iri.is_none() {
            self.mapping.warn(Noticed::NoIdentifier, entity, path);
        }
        node
    }
}

/// Returns the property and the value type of a field.
fn property_of(name: &str) -> (String, ValueType) {
    if let Some((_, property)) = RENAMED.iter().find(|(known, _)| *known == name) {
        return ((*property).to_owned(), Either);
    }
    match FIELDS.iter().find(|(.., names)| has_name(names, name)) {
        Some((prefix, value_type, _)) => (rdf::expanded(&format!("{prefix}:{name}")), *value_type),
        None => (expanded(name, &[]), Either),
    }
}

/// Returns the IRI of a name, which may have a prefix of its own.
fn expanded(name: &str, vocabularies: &[(&str, &str)]) -> String {
    let known = vocabularies.iter().find(|(_, names)| has_name(names, name));
    let curie = known.map_or_else(|| name.to_owned(), |(prefix, _)| format!("{prefix}:{name}"));
    let iri = rdf::expanded(&curie);
    if iri.contains(':') { iri } else { format!("{DCAT_US}{iri}") }
}

fn default_class(field: &str) -> &'static str {
    EXPECTED.iter().find(|(_, fields)| has_name(fields, field)).map_or("", |(class, _)| class)
}

fn has_name(names: &str, name: &str) -> bool {
    names.split(' ').any(|known| known == name)
}
