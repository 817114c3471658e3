//! Exports an agency's datasets as DCAT-US 1.1, the `data.json` that data.gov and similar portals
//! harvest.
//!
//! Invariants:
//! - Every dataset and series appears once, with a unique identifier.
//! - Fields imported from a `data.json` are exported under their original names.
//! - No value is invented: a required field without a value is omitted. Two defaults are derived:
//!   the modification date defaults to the release date, and a dataset without access restrictions
//!   is public.
//! - Where DCAT allows several values and DCAT-US allows one, the first is used. The RDF export has
//!   all of them.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use dela_protocol::dcat::{Contact, Distribution, Period, Resource, Text, term};
use dela_protocol::description::{Description, Node, Object};
use serde_json::{Map, Value, json};

use crate::geometry::Bounds;
use crate::links::DOWNLOADS_MAX;
use crate::rdf::MEDIA_TYPES;
use crate::triples::{DescriptionExt as _, datatype_of};
use crate::vocabulary::dcat_us::{
    ACCESS_LEVELS, DESCRIBED_BY, POD, REFERENCES, SUB_ORGANIZATION_OF, interval,
};
use crate::vocabulary::{self, ckan};

const SCHEMA: &str = "https://project-open-data.cio.gov/v1.1/schema";

/// The order of preference: clients of this format expect English, but many agencies have only
/// Swedish.
const LANGUAGES: &[&str] = &["en", "sv"];

/// The maximum depth of parent organisations. Four levels are usual in the United States.
const ORGANIZATIONS_DEPTH_MAX: u8 = 8;

/// Project Open Data fields that are arrays even when they have one value.
const LISTS: [&str; 2] = ["bureauCode", "programCode"];

/// Writes the `data.json` of the agency named `agency`, to be served at the URL `address`.
pub fn data_json(descriptions: &[Description], agency: &str, address: &str) -> Vec<u8> {
    let datasets: Vec<&Description> =
        descriptions.iter().filter(|description| is_data(description)).collect();
    let identifiers = Identifiers::of(&datasets);
    // The datasets are appended to the text one at a time. Holding them all as JSON values would
    // take several times as much memory.
    let mut text = json!({
        "@context": format!("{SCHEMA}/catalog.jsonld"),
        "@id": address,
        "@type": "dcat:Catalog",
        "conformsTo": SCHEMA,
        "describedBy": format!("{SCHEMA}/catalog.json"),
    })
    .to_string();
    // The closing brace is removed, so that the list can follow.
    text.pop();
    text.push_str(",\"dataset\":[");
    for (index, description) in datasets.into_iter().enumerate() {
        text.push_str(if index == 0 { "\n" } else { ",\n" });
        let entity = Entity { description, node: description.entity() };
        text.push_str(&entity.dataset(&identifiers, agency).to_string());
    }
    text.push_str("\n]}\n");
    text.into_bytes()
}

fn is_data(description: &Description) -> bool {
    let mut classes = description.entity_objects(term::RDF_TYPE).iter().filter_map(Object::text);
    classes.any(|class| [term::DCAT_CLASS_DATASET, term::DCAT_DATASET_SERIES].contains(&class))
}

/// The exported identifier of each dataset, by IRI.
struct Identifiers<'a>(HashMap<&'a str, &'a str>);

impl<'a> Identifiers<'a> {
    /// Uses each dataset's own identifier if it is unique, and otherwise its IRI.
    fn of(datasets: &[&'a Description]) -> Self {
        let stated_identifier = |description: &&'a Description| {
            let stated = description.entity_objects(term::DCTERMS_IDENTIFIER);
            stated.iter().find_map(Object::text).filter(|text| !text.trim().is_empty())
        };

        let mut datasets_by_name: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
        for description in datasets {
            for name in stated_identifier(description).into_iter().chain([description.iri()]) {
                datasets_by_name.entry(name).or_default().insert(description.iri());
            }
        }

        let is_unique = |name: &&str| {
            datasets_by_name.get(name).is_some_and(|datasets_by_name| datasets_by_name.len() == 1)
        };
        let named = datasets.iter().map(|description| {
            (description.iri(), stated_identifier(description).filter(is_unique))
        });
        Self(named.map(|(iri, name)| (iri, name.unwrap_or(iri))).collect())
    }

    fn name<'b>(&'b self, iri: &'b str) -> &'b str {
        self.0.get(iri).copied().unwrap_or(iri)
    }
}

/// A JSON object under construction, which omits empty values.
struct Fields(Map<String, Value>);

impl Fields {
    fn new(class: &str) -> Self {
        Self(Map::from_iter([("@type".to_owned(), Value::from(class))]))
    }

    fn insert(&mut self, name: &str, value: Option<impl Into<Value>>) {
        let value = value.map(Into::into).filter(|value: &Value| value.as_str() != Some(""));
        self.0.extend(value.map(|value| (name.to_owned(), value)));
    }

    fn insert_list(&mut self, name: &str, values: Vec<impl Into<Value>>) {
        self.insert(name, Some(values).filter(|values| !values.is_empty()));
    }
}

/// A node and the description that contains it.
struct Entity<'a> {
    description: &'a Description,
    node: Node,
}

impl Entity<'_> {
    fn dataset(&self, identifiers: &Identifiers<'_>, agency: &str) -> Value {
        let resource = Resource::of(self.description);
        let mut fields = Fields::new("dcat:Dataset");
        fields.insert("identifier", Some(identifiers.name(&resource.iri)));
        fields.insert("title", self.text(term::DCTERMS_TITLE));
        fields.insert("description", self.text(term::DCTERMS_DESCRIPTION));

        let keywords: BTreeSet<String> =
            resource.keyword.iter().map(|keyword| keyword.text.clone()).collect();
        fields.insert_list("keyword", keywords.into_iter().collect());
        fields.insert("modified", resource.modified.clone().or_else(|| resource.issued.clone()));
        fields.insert("issued", resource.issued.clone());

        let publisher = self.children(term::DCTERMS_PUBLISHER).next();
        let publisher = publisher.and_then(|publisher| publisher.organization(0));
        fields.insert("publisher", Some(publisher.unwrap_or_else(|| organization(agency))));
        fields.insert("contactPoint", contact(&resource.contact_point));
        fields.insert("accessLevel", Some(self.access_level(&resource)));
        fields.insert("license", licence(&resource));
        fields.insert("spatial", spatial_coverage(&resource));
        fields.insert("temporal", self.temporal(&resource.temporal));

        let frequency = resource.accrual_periodicity.first();
        fields.insert("accrualPeriodicity", frequency.map(|raw| interval(raw)));
        fields.insert_list("language", resource.language.iter().map(|raw| language(raw)).collect());
        fields.insert("landingPage", resource.landing_page.first().cloned());
        fields.insert_list("references", self.texts_of(REFERENCES));

        let theme_label = |raw: String| {
            vocabulary::published::theme(&raw)
                .map_or(raw, |theme_label| theme_label.english.to_owned())
        };
        fields.insert_list(
            "theme",
            self.texts_of(term::DCAT_THEME).into_iter().map(theme_label).collect(),
        );
        let parent_properties = [term::DCTERMS_IS_PART_OF, term::DCAT_IN_SERIES];
        let parent = parent_properties.iter().flat_map(|property| self.texts_of(property)).next();
        fields.insert("isPartOf", parent.map(|parent| identifiers.name(&parent).to_owned()));

        let distributions = self.children(term::DCAT_DISTRIBUTION).zip(&resource.distribution);
        let is_imported = !self.texts_of(&format!("{POD}accessLevel")).is_empty();
        let distributions = distributions.flat_map(|(node, distribution)| {
            // This format has one download URL for each distribution.
            (0..distribution.download_url.len().clamp(1, DOWNLOADS_MAX))
                .map(move |index| node.distribution(distribution, index, is_imported))
        });
        fields.insert_list("distribution", distributions.collect());

        self.add_common_fields(&mut fields);
        Value::Object(fields.0)
    }

    /// Writes a distribution. The import of a `data.json` copies the download URL to the access URL,
    /// so the copy is left out again if the dataset `is_imported` from one.
    fn distribution(
        &self,
        distribution: &Distribution,
        download_index: usize,
        is_imported: bool,
    ) -> Value {
        let mut fields = Fields::new("dcat:Distribution");
        fields.insert("title", self.text(term::DCTERMS_TITLE));
        fields.insert("description", self.text(term::DCTERMS_DESCRIPTION));

        let is_copy = is_imported && distribution.access_url == distribution.download_url;
        let access_url = if is_copy { None } else { distribution.access_url.first() };
        fields.insert("accessURL", access_url.cloned());
        fields.insert("downloadURL", distribution.download_url.get(download_index).cloned());

        let formats = || distribution.media_type.iter().chain(&distribution.format);
        let media_type = formats().find_map(|raw| vocabulary::media_type(raw));
        fields.insert("mediaType", media_type.map(|iri| iri.replacen(MEDIA_TYPES, "", 1)));
        let format = distribution.format.iter().chain(&distribution.media_type).next();
        // A format that is not an IRI or a media type is kept as written.
        let format_label = |raw: &String| {
            if raw.contains('/') { vocabulary::format(raw).label } else { raw.clone() }
        };
        fields.insert("format", format.map(format_label));

        fields.insert("license", distribution.license.first().cloned());
        self.add_common_fields(&mut fields);
        Value::Object(fields.0)
    }

    /// Adds the fields common to datasets and distributions, and the Project Open Data properties.
    fn add_common_fields(&self, fields: &mut Fields) {
        fields.insert("rights", self.texts_of(term::DCTERMS_RIGHTS).into_iter().next());
        fields.insert("conformsTo", self.texts_of(term::DCTERMS_CONFORMS_TO).into_iter().next());
        fields.insert("describedBy", self.texts_of(DESCRIBED_BY).into_iter().next());
        let subject = self.description.subject(&self.node);
        for property in subject.map_or_default(|subject| subject.properties.as_slice()) {
            let Some(name) = property.predicate.strip_prefix(POD) else { continue };
            let mut values: Vec<Value> =
                property.objects.iter().filter_map(to_json_value).collect();
            if name == "accessLevel" || values.is_empty() {
                continue;
            }
            let is_list = values.len() > 1 || LISTS.contains(&name);
            fields.insert(name, if is_list { Some(Value::from(values)) } else { values.pop() });
        }
    }

    /// Returns this organisation with its parent organisations.
    fn organization(&self, depth: u8) -> Option<Value> {
        let mut found = organization(&self.text(term::FOAF_NAME)?);
        if depth < ORGANIZATIONS_DEPTH_MAX
            && let Some(parent) = self.children(SUB_ORGANIZATION_OF).next()
            && let Some(parent) = parent.organization(depth + 1)
        {
            found["subOrganizationOf"] = parent;
        }
        Some(found)
    }

    fn access_level(&self, resource: &Resource) -> String {
        if let Some(level) = self.texts_of(&format!("{POD}accessLevel")).into_iter().next() {
            return level;
        }
        let rights = vocabulary::access_rights_of(resource);
        let level = match rights.first() {
            None => Some("public"),
            Some(right) => {
                let known = ACCESS_LEVELS.iter().find(|(_, code)| code == right);
                known.map(|(level, _)| *level)
            }
        };
        // An access right that is not recognised is treated as the strictest.
        level.unwrap_or("non-public").to_owned()
    }

    fn temporal(&self, periods: &[Period]) -> Option<String> {
        let period = periods.iter().find(|period| period.start.is_some() || period.end.is_some());
        let Some(Period { start, end }) = period else {
            let values = self.description.objects(&self.node, term::DCTERMS_TEMPORAL);
            let literal = values.iter().find(|value| matches!(value, Object::Literal(_)));
            return literal.and_then(Object::text).map(str::to_owned);
        };
        let or_open = |day: &Option<String>| day.clone().unwrap_or_default();
        Some(format!("{}/{}", or_open(start), or_open(end)))
    }

    /// Returns the nodes that a property leads to.
    fn children(&self, property: &str) -> impl Iterator<Item = Self> {
        let objects = self.description.objects(&self.node, property).iter();
        objects.filter_map(|object| {
            Some(Self { description: self.description, node: object.as_node()? })
        })
    }

    /// Returns the values of a property as text. A blank node gives its label.
    fn texts_of(&self, property: &str) -> Vec<String> {
        let objects = self.description.objects(&self.node, property).iter();
        let texts_of = objects.filter_map(|object| match object {
            Object::Iri(_) | Object::Literal(_) => object.text().map(str::to_owned),
            Object::Blank(blank) => {
                let node = Self { description: self.description, node: Node::Blank(*blank) };
                [term::SKOS_PREF_LABEL, term::RDFS_LABEL].iter().find_map(|label| node.text(label))
            }
        });
        texts_of.collect()
    }

    /// Returns a property's text in the preferred language.
    fn text(&self, property: &str) -> Option<String> {
        let texts = self.description.objects(&self.node, property).iter();
        let texts: Vec<Text> = texts.filter_map(Text::of).collect();
        Text::in_languages(&texts, LANGUAGES).map(str::to_owned)
    }
}

fn organization(name: &str) -> Value {
    json!({ "@type": "org:Organization", "name": name })
}

/// Returns a dataset's licence, or `None` unless it and its distributions have exactly one.
fn licence(resource: &Resource) -> Option<String> {
    let is_one = vocabulary::licences_of(resource).len() == 1;
    if !is_one {
        return None;
    }
    let licence = ckan::licence_of(resource);
    Some(licence.url.unwrap_or(licence.title))
}

/// Returns the tag of a language. A tag with a region is kept unchanged.
fn language(raw: &str) -> String {
    let has_region = raw.contains('-') && !raw.contains('/');
    if has_region {
        return raw.to_owned();
    }
    vocabulary::language_tag(raw).unwrap_or(raw).to_owned()
}

/// Returns the first contact with an e-mail address, or else the first contact.
fn contact(contacts: &[Contact]) -> Option<Value> {
    let contact = contacts.iter().find(|contact| !contact.email.is_empty());
    let contact = contact.or_else(|| contacts.first())?;
    let mut fields = Fields::new("vcard:Contact");
    fields.insert("fn", contact.name.first().cloned());
    fields.insert("hasEmail", contact.email.first().map(|email| format!("mailto:{email}")));
    (fields.0.len() > 1).then_some(Value::Object(fields.0))
}

/// Returns the spatial coverage: a name, an IRI or a bounding box.
fn spatial_coverage(resource: &Resource) -> Option<String> {
    let corners = |text: &String| {
        let Bounds { west, south, east, north } = Bounds::of(text)?;
        Some(format!("{west},{south},{east},{north}"))
    };
    let named = resource.spatial.first().cloned();
    named.or_else(|| resource.geometry.iter().find_map(corners))
}

/// Converts an RDF value to JSON, according to its datatype.
fn to_json_value(object: &Object) -> Option<Value> {
    let text = object.text()?;
    let datatype = datatype_of(object).and_then(|iri| iri.rsplit('#').next()).unwrap_or_default();
    let is_json = ["boolean", "integer", "double", "JSON"].contains(&datatype);
    let read = is_json.then(|| serde_json::from_str(text).ok()).flatten();
    Some(read.unwrap_or_else(|| Value::from(text)))
}
