//! Parses DCAT-US 1.1, the `data.json` format of the United States. Version 3 is in [`third`].
//!
//! The format is JSON-LD with an external context. The context is short and official, so it is
//! built in as a table, supplemented from the schema's documentation where it is unhelpful
//! (`references`, `isPartOf`). People and places become nodes, as in DCAT. A field without a DCAT
//! term keeps its name in the Project Open Data vocabulary, so that exports still include it.
//!
//! Invariant: every field of the file is in the graph or in a finding.

use std::collections::HashMap;

use dela_protocol::api::NotCarried;
use dela_protocol::dcat::term;

use super::fields::{Done, Field, Mapping, ValueType, is_iri};
use super::json::{Kind, Path, Value};
use super::{Page, Paging, json};
use crate::import::count;
use crate::import::form::Form;
use crate::language::words;
use crate::rdf::namespace::AUTHORITY;
use crate::rdf::{Notice, NoticeKind, Noticed, ParseError, TermId};
use crate::vocabulary::dcat_us::{
    ACCESS_LEVELS, DESCRIBED_BY, POD, REFERENCES, SUB_ORGANIZATION_OF,
};

mod third;

const ORG_ORGANIZATION: &str = "http://www.w3.org/ns/org#Organization";

const UNKNOWN_ACCESS: NoticeKind = NoticeKind {
    rule: "json-access-level",
    message: words("åtkomstnivån är okänd", "the access level is unknown"),
    why: words(
        "Datamängden publiceras utan åtkomsträttigheter, och dess länkar kan hållas inne.",
        "The dataset is published without access rights, and its links may be held.",
    ),
    remedy: words(
        "Skriv public, restricted public eller non-public för åtkomstnivån.",
        "Write public, restricted public or non-public.",
    ),
};

/// The fields of datasets and of the catalogue that map directly to a property.
const RESOURCE: [Field<'static>; 13] = [
    ("title", term::DCTERMS_TITLE, ValueType::Text),
    ("description", term::DCTERMS_DESCRIPTION, ValueType::Text),
    ("keyword", term::DCAT_KEYWORD, ValueType::Text),
    ("identifier", term::DCTERMS_IDENTIFIER, ValueType::Text),
    ("modified", term::DCTERMS_MODIFIED, ValueType::Date),
    ("issued", term::DCTERMS_ISSUED, ValueType::Date),
    ("language", term::DCTERMS_LANGUAGE, ValueType::Either),
    ("license", term::DCTERMS_LICENSE, ValueType::Either),
    ("rights", term::DCTERMS_RIGHTS, ValueType::Either),
    ("accrualPeriodicity", term::DCTERMS_ACCRUAL_PERIODICITY, ValueType::Either),
    ("landingPage", term::DCAT_LANDING_PAGE, ValueType::Link),
    ("conformsTo", term::DCTERMS_CONFORMS_TO, ValueType::Link),
    ("references", REFERENCES, ValueType::Link),
];

/// The fields of distributions.
const DISTRIBUTION: [Field<'static>; 9] = [
    ("title", term::DCTERMS_TITLE, ValueType::Text),
    ("description", term::DCTERMS_DESCRIPTION, ValueType::Text),
    ("accessURL", term::DCAT_ACCESS_URL, ValueType::Link),
    ("downloadURL", term::DCAT_DOWNLOAD_URL, ValueType::Link),
    ("mediaType", term::DCAT_MEDIA_TYPE, ValueType::MediaType),
    ("format", term::DCTERMS_FORMAT, ValueType::Either),
    ("license", term::DCTERMS_LICENSE, ValueType::Either),
    ("rights", term::DCTERMS_RIGHTS, ValueType::Either),
    ("conformsTo", term::DCTERMS_CONFORMS_TO, ValueType::Link),
];

/// The fields of a contact point.
const CONTACT: [Field<'static>; 2] =
    [("fn", term::VCARD_FN, ValueType::Text), ("hasEmail", term::VCARD_HAS_EMAIL, ValueType::Mail)];

/// Reads a `data.json`.
pub(super) fn read(bytes: &[u8], base: Option<&str>) -> Result<Page, ParseError> {
    let mut mapping = Mapping::new(base)?;
    let file = mapping.parse(|remarks| json::parse(bytes, remarks))?;
    let mapping = if third::is_version(&file) {
        third::read(mapping, &file, base)?
    } else if datasets(&file).is_some() {
        let mut reader = Reader { mapping, datasets: HashMap::new(), unknown_levels: Vec::new() };
        reader.add_catalogue(&file, base)?;
        reader
            .mapping
            .builder
            .annotations
            .extend(Notice::first_of_each_kind(reader.unknown_levels));
        reader.mapping
    } else {
        return Err(ParseError::new(
            Some(file.line),
            "this is not a DCAT-US data.json: it has no top-level list of datasets",
            "use a file with a top-level `dataset` field",
        ));
    };
    Ok(Page {
        form: Form::DcatUs,
        graph: mapping.builder.finish(),
        left_out: NotCarried::default(),
        paging: Paging::of_json(&file, count(datasets(&file).map_or(0, <[Value]>::len))),
    })
}

/// Returns the datasets of a catalogue. In version 1.0, the file is the list itself.
fn datasets(file: &Value) -> Option<&[Value]> {
    let list = file.get("dataset").unwrap_or(file);
    let is_object = |value: &Value| !value.members().is_empty();
    let is_list = match (&file.kind, &list.kind) {
        (Kind::List(items), _) => items.is_empty() || items.iter().any(is_object),
        (_, Kind::List(_)) => true,
        // A list of one dataset may be written without its brackets.
        _ => file.get("dataset").is_some_and(|dataset| dataset.get("title").is_some()),
    };
    is_list.then(|| list.items())
}

/// Returns the name of a distribution's field, with `URL` in capitals.
fn distribution_field(name: &str) -> &str {
    let links = ["accessURL", "downloadURL"];
    links.into_iter().find(|link| link.eq_ignore_ascii_case(name)).unwrap_or(name)
}

/// Adds the download URL of a distribution as its access URL, if it has none. DCAT-US requires
/// either, but DCAT-AP requires the access URL.
fn add_access_url(mapping: &mut Mapping, node: TermId, distribution: &Value) -> Done {
    let links = |wanted: &'static str| {
        let fields = distribution.members().iter();
        let fields = fields.filter(move |(name, _)| distribution_field(name) == wanted);
        fields.flat_map(|(_, value)| value.items()).filter_map(Value::text)
    };
    if links("accessURL").next().is_some() {
        return Ok(());
    }
    links("downloadURL").try_for_each(|link| mapping.add_iri(node, term::DCAT_ACCESS_URL, link))
}

struct Reader {
    mapping: Mapping,
    /// The nodes of datasets, by their identifiers.
    datasets: HashMap<String, TermId>,
    unknown_levels: Vec<Notice>,
}

impl Reader {
    fn add_catalogue(&mut self, file: &Value, base: Option<&str>) -> Done {
        let catalogue = self.mapping.node(file.text_of("@id").or(base));
        self.mapping.add_class(catalogue, term::DCAT_CLASS_CATALOG)?;

        let root = Path::Root;
        let list_path = if file.members().is_empty() { root } else { root.member("dataset") };
        let datasets = datasets(file).unwrap_or_default();
        // All datasets are named first, because `isPartOf` may refer to a later one.
        let named = datasets.iter().enumerate();
        let nodes: Vec<TermId> = named
            .map(|(index, dataset)| self.dataset_node(dataset, &list_path.item(index)))
            .collect();

        for (index, (dataset, node)) in datasets.iter().zip(nodes).enumerate() {
            let path = list_path.item(index);
            if dataset.members().is_empty() {
                self.mapping.warn(Noticed::EmptyDataset, dataset, &path);
                continue;
            }
            self.mapping.add(catalogue, term::DCAT_DATASET, node)?;
            self.add_dataset(node, dataset, &path)?;
        }

        for (name, value) in file.members() {
            match name.as_str() {
                "dataset" | "@id" | "@context" | "@type" => (),
                _ => self.add_common_field(catalogue, name, value, &root.member(name))?,
            }
        }
        Ok(())
    }

    /// Returns the node of a dataset: its IRI, or its identifier if that is one.
    fn dataset_node(&mut self, dataset: &Value, path: &Path<'_>) -> TermId {
        let identifier = dataset.text_of("identifier");
        let iri = dataset.text_of("@id").filter(|id| is_iri(id)).or(identifier);
        let mut node = self.mapping.node(iri);
        // If a different dataset already has the node, this one gets a blank node.
        if !self.mapping.claim(node, dataset, path) {
            node = self.mapping.node(None);
        }
        if let Some(identifier) = identifier {
            self.datasets.entry(identifier.to_owned()).or_insert(node);
        }
        node
    }

    fn add_dataset(&mut self, node: TermId, dataset: &Value, path: &Path<'_>) -> Done {
        self.mapping.add_class(node, term::DCAT_CLASS_DATASET)?;
        if dataset.text_of("identifier").is_none() {
            self.mapping.warn(Noticed::NoIdentifier, dataset, path);
        }

        for (name, value) in dataset.members() {
            let path = path.member(name);
            match name.as_str() {
                "@id" | "@type" => (),
                "distribution" => self.add_distributions(node, value, &path)?,
                "isPartOf" => self.add_is_part_of(node, value, &path)?,
                "temporal" => self.add_temporal(node, value, &path)?,
                "spatial" => {
                    for place in value.items() {
                        self.mapping.add_place(node, place, &path)?;
                    }
                    if value.kind == Kind::Null {
                        self.mapping.warn(Noticed::Null, value, &path);
                    }
                }
                "theme" => {
                    for theme in value.items() {
                        if let Some(theme) =
                            self.mapping.scalar_text(theme, ValueType::Either, &path)
                        {
                            self.mapping.add_theme(node, &theme)?;
                        }
                    }
                }
                "accessLevel" => self.add_access_level(node, value, &path)?,
                _ => self.add_common_field(node, name, value, &path)?,
            }
        }
        Ok(())
    }

    /// Adds a field that datasets and the catalogue share.
    fn add_common_field(
        &mut self,
        node: TermId,
        name: &str,
        value: &Value,
        path: &Path<'_>,
    ) -> Done {
        match name {
            "publisher" => value
                .items()
                .iter()
                .try_for_each(|item| self.add_publisher(node, term::DCTERMS_PUBLISHER, item, path)),
            "contactPoint" => {
                value.items().iter().try_for_each(|item| self.add_contact(node, item, path))
            }
            _ => self.add_by_table(node, &RESOURCE, name, value, path),
        }
    }

    /// Adds a field as `table` maps it, or else under its own name.
    fn add_by_table(
        &mut self,
        node: TermId,
        table: &[Field],
        name: &str,
        value: &Value,
        path: &Path<'_>,
    ) -> Done {
        if let Some(field) = table.iter().find(|(known, ..)| *known == name) {
            return self.mapping.add_field(node, *field, value, path);
        }
        if name == "describedBy" {
            return self.mapping.add_field(
                node,
                ("describedBy", DESCRIBED_BY, ValueType::Link),
                value,
                path,
            );
        }
        let name = name.strip_prefix("pod:").unwrap_or(name);
        self.mapping.add_unmapped(node, &format!("{POD}{name}"), value)
    }

    fn add_access_level(&mut self, node: TermId, value: &Value, path: &Path<'_>) -> Done {
        let letters_only = |text: &str| {
            text.to_lowercase().replace(|character: char| !character.is_alphabetic(), "")
        };
        let level = value.text().map_or_default(letters_only);
        let level = if level == "private" { "nonpublic" } else { &level };
        let mut levels = ACCESS_LEVELS.iter();
        if let Some((_, right)) =
            levels.find(|(name, code)| letters_only(name) == level || letters_only(code) == level)
        {
            let iri = format!("{AUTHORITY}access-right/{right}");
            self.mapping.add_iri(node, term::DCTERMS_ACCESS_RIGHTS, &iri)?;
        } else if let Some(text) = value.text() {
            let notice = Notice::new(&UNKNOWN_ACCESS, path.to_string()).with(text);
            self.unknown_levels.push(notice.at_line(value.line));
        }

        let property = format!("{POD}accessLevel");
        if let Some(text) = self.mapping.scalar_text(value, ValueType::Text, path) {
            self.mapping.add_text(node, &property, &text)?;
        }
        Ok(())
    }

    fn add_is_part_of(&mut self, node: TermId, value: &Value, path: &Path<'_>) -> Done {
        for item in value.items() {
            let Some(identifier) = self.mapping.scalar_text(item, ValueType::Either, path) else {
                continue;
            };
            if let Some(collection) = self.datasets.get(&identifier) {
                let collection = *collection;
                self.mapping.add(node, term::DCTERMS_IS_PART_OF, collection)?;
                continue;
            }
            self.mapping.add_typed(
                node,
                term::DCTERMS_IS_PART_OF,
                ValueType::Either,
                &identifier,
            )?;
            self.mapping.warn(Noticed::PartOfNothing, item, path);
        }
        Ok(())
    }

    fn add_temporal(&mut self, node: TermId, value: &Value, path: &Path<'_>) -> Done {
        for item in value.items() {
            let Some(text) = self.mapping.scalar_text(item, ValueType::Either, path) else {
                continue;
            };
            match text.split_once('/') {
                // In ISO 8601, `R` begins a repeating interval, which is not a single period.
                Some((start, end)) if !start.starts_with('R') && !end.contains('/') => {
                    let non_empty =
                        |text: &str| Some(text.trim().to_owned()).filter(|text| !text.is_empty());
                    self.mapping.add_period(
                        node,
                        non_empty(start).as_deref(),
                        non_empty(end).as_deref(),
                    )?;
                }
                _ => {
                    self.mapping.add_text(node, term::DCTERMS_TEMPORAL, &text)?;
                    self.mapping.warn(Noticed::NoPeriod, item, path);
                }
            }
        }
        Ok(())
    }

    fn add_publisher(
        &mut self,
        node: TermId,
        property: &str,
        value: &Value,
        path: &Path<'_>,
    ) -> Done {
        if !matches!(value.kind, Kind::Object(_)) {
            let Some(name) = self.mapping.scalar_text(value, ValueType::Text, path) else {
                return Ok(());
            };
            let agent = self.mapping.add_nested(node, property, term::FOAF_ORGANIZATION, None)?;
            return self.mapping.add_text(agent, term::FOAF_NAME, &name);
        }
        let agent = self.mapping.add_nested(
            node,
            property,
            term::FOAF_ORGANIZATION,
            value.text_of("@id"),
        )?;
        self.mapping.add_class(agent, ORG_ORGANIZATION)?;
        for (name, value) in value.members() {
            let path = path.member(name);
            match name.as_str() {
                "@id" | "@type" => (),
                "name" => {
                    self.mapping.add_field(
                        agent,
                        ("name", term::FOAF_NAME, ValueType::Text),
                        value,
                        &path,
                    )?;
                }
                // The parser has limited the nesting depth.
                "subOrganizationOf" => {
                    self.add_publisher(agent, SUB_ORGANIZATION_OF, value, &path)?;
                }
                _ => self.add_by_table(agent, &[], name, value, &path)?,
            }
        }
        Ok(())
    }

    fn add_contact(&mut self, node: TermId, value: &Value, path: &Path<'_>) -> Done {
        let contact = self.mapping.add_nested(
            node,
            term::DCAT_CONTACT_POINT,
            term::VCARD_KIND,
            value.text_of("@id"),
        )?;
        if !matches!(value.kind, Kind::Object(_)) {
            return self.mapping.add_field(
                contact,
                ("fn", term::VCARD_FN, ValueType::Text),
                value,
                path,
            );
        }
        for (name, value) in value.members() {
            if !["@id", "@type"].contains(&name.as_str()) {
                self.add_by_table(contact, &CONTACT, name, value, &path.member(name))?;
            }
        }
        Ok(())
    }

    fn add_distributions(&mut self, node: TermId, value: &Value, path: &Path<'_>) -> Done {
        if value.kind == Kind::Null {
            self.mapping.warn(Noticed::Null, value, path);
        }
        for (index, item) in value.items().iter().enumerate() {
            let path = path.item(index);
            if !matches!(item.kind, Kind::Object(_)) {
                self.mapping.add_field(
                    node,
                    ("", term::DCAT_DISTRIBUTION, ValueType::Either),
                    item,
                    &path,
                )?;
                continue;
            }
            let iri = item.text_of("@id");
            let class = term::DCAT_CLASS_DISTRIBUTION;
            let distribution =
                self.mapping.add_nested(node, term::DCAT_DISTRIBUTION, class, iri)?;
            for (name, value) in item.members() {
                if !["@id", "@type"].contains(&name.as_str()) {
                    let field = distribution_field(name);
                    self.add_by_table(
                        distribution,
                        &DISTRIBUTION,
                        field,
                        value,
                        &path.member(name),
                    )?;
                }
            }
            add_access_url(&mut self.mapping, distribution, item)?;
        }
        Ok(())
    }
}
