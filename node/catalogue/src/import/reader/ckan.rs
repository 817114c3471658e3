//! Maps the packages and resources of CKAN's Action API to DCAT.
//!
//! The mapping follows the DCAT-AP 3 profile of ckanext-dcat, so a portal gives the same datasets
//! through its API as through its RDF. Fields that ckanext-dcat omits are kept as
//! `schema:additionalProperty`, a name and a value like CKAN's extras.
//!
//! Invariants:
//! - The graph contains nothing from a private, draft or deleted package or resource.
//! - It contains every field of a public package, except those that CKAN computes (`DERIVED`).

use dela_protocol::api::NotCarried;
use dela_protocol::dcat::term;

use super::fields::{Done, Field, Mapping, ValueType, is_iri};
use super::json::{Kind, Path, Value};
use super::{Page, Paging, json};
use crate::import::form::Form;
use crate::language::words;
use crate::rdf::{Notice, NoticeKind, Noticed, ParseError, PrivateEntry, Remark, TermId};

mod listing;
mod tables;
mod visibility;

use listing::Listing;
use tables::{AGENT, CONTACT, DATASET, DERIVED, DISTRIBUTION, IN_NODES};
use visibility::{Hidden, LeftOut, hidden};

const ADDITIONAL_PROPERTY: &str = "http://schema.org/additionalProperty";
const PROPERTY_VALUE: &str = "http://schema.org/PropertyValue";
const SCHEMA_NAME: &str = "http://schema.org/name";

const WITHOUT_RESOURCES: NoticeKind = NoticeKind {
    rule: "ckan-resources-missing",
    message: words(
        "paketet har resurser i CKAN, men de finns inte med i filen",
        "the package has resources in CKAN, but the file does not include them",
    ),
    why: words(
        "Datamängden publiceras utan länkar till sina data.",
        "The dataset is published without links to its data.",
    ),
    remedy: words(
        "Importera adressen till organisationens sida i CKAN, eller ett svar från package_search.",
        "Import the URL of the organisation's page in CKAN, or a response of package_search.",
    ),
};

/// The fields that ckanext-fluent translates, and the fields with their translations.
const TRANSLATED: [(&str, &str); 4] = [
    ("title", "title_translated"),
    ("notes", "notes_translated"),
    ("name", "name_translated"),
    ("description", "description_translated"),
];

/// Reads a file: an API response, a list of packages, or a dump with one package per line.
pub(super) fn read(bytes: &[u8], base: Option<&str>) -> Result<Page, ParseError> {
    let mut reader = Reader::new(base)?;
    let documents = match reader.mapping.parse(|remarks| json::parse(bytes, remarks)) {
        Ok(document) => vec![document],
        Err(error) => {
            let lines = reader.mapping.parse(|remarks| json::parse_lines(bytes, remarks));
            // Report the error of the parser that got further.
            lines.map_err(
                |lines_error| if lines_error.line >= error.line { lines_error } else { error },
            )?
        }
    };

    let mut listing = Listing::default();
    documents.iter().try_for_each(|document| listing.add(document))?;
    for (index, package) in listing.packages.iter().enumerate() {
        reader.package(package, &Path::Root.item(index))?;
    }

    listing.refuse_without_packages()?;
    let paging = listing.paging();
    Ok(Page { paging, ..reader.finish() })
}

/// Converts packages to DCAT, one at a time.
pub(in super::super) struct Reader {
    mapping: Mapping,
    /// The site's URL, without a trailing slash.
    site: Option<String>,
    catalogue: Option<TermId>,
    left_out: LeftOut,
    without_resources: Vec<Notice>,
}

impl Reader {
    /// Creates a reader. `site` is the URL of the CKAN site, if known.
    pub(in super::super) fn new(site: Option<&str>) -> Result<Self, ParseError> {
        let site = site.map(|site| site.trim_end_matches('/').to_owned());
        Ok(Self {
            mapping: Mapping::new(site.as_deref())?,
            site,
            catalogue: None,
            left_out: LeftOut::default(),
            without_resources: Vec::new(),
        })
    }

    /// Adds a warning from parsing a response.
    pub(in super::super) fn report(&mut self, remark: Remark) {
        self.mapping.builder.report(remark);
    }

    /// Adds the site itself, as the catalogue of all packages.
    pub(in super::super) fn site(&mut self, title: Option<&str>, about: Option<&str>) -> Done {
        let Some(site) = self.site.clone() else { return Ok(()) };
        let catalogue = self.mapping.node(Some(&site));
        self.mapping.add_class(catalogue, term::DCAT_CLASS_CATALOG)?;
        self.mapping.add_iri(catalogue, term::FOAF_HOMEPAGE, &site)?;
        for (property, text) in [(term::DCTERMS_TITLE, title), (term::DCTERMS_DESCRIPTION, about)] {
            if let Some(text) = text {
                self.mapping.add_text(catalogue, property, text)?;
            }
        }
        self.catalogue = Some(catalogue);
        Ok(())
    }

    /// Returns all packages that were added.
    pub(in super::super) fn finish(self) -> Page {
        let mut graph = self.mapping.builder.finish();
        graph.annotations.extend(Notice::first_of_each_kind(self.without_resources));
        if let Some(remark) = self.left_out.remark() {
            graph.warn_first(remark);
        }
        Page { form: Form::Ckan, graph, left_out: NotCarried::default(), paging: Paging::default() }
    }

    /// Adds a package, if it is public.
    pub(in super::super) fn package(&mut self, package: &Value, path: &Path<'_>) -> Done {
        if package.members().is_empty() {
            self.mapping.warn(Noticed::EmptyDataset, package, path);
            return Ok(());
        }
        if let Some(reason) = hidden(package) {
            self.left_out.add_package(reason);
            self.note_private(&Fields::of(package));
            return Ok(());
        }

        let fields = Fields::of(package);
        let address = self.page_url(&fields);
        let stated_uri = fields.text("uri").filter(|uri| is_iri(uri));
        let mut iri = stated_uri.map(str::to_owned).or_else(|| address.clone());
        let mut dataset = self.mapping.node(iri.as_deref());

        // If another package has claimed the URI, this one is named by its address instead.
        if let Some(uri) = stated_uri
            && !self.mapping.claim(dataset, package, path)
        {
            iri = address.filter(|address| address != uri);
            dataset = self.mapping.node(iri.as_deref());
            self.add_extra(dataset, "uri", fields.get("uri").unwrap_or(package))?;
        }

        let class = match fields.text("type") {
            Some("dataset_series") => term::DCAT_DATASET_SERIES,
            Some("dataservice" | "data-service") => term::DCAT_DATA_SERVICE,
            _ => term::DCAT_CLASS_DATASET,
        };
        self.mapping.add_class(dataset, class)?;

        if let Some(catalogue) = self.catalogue {
            let membership = if class == term::DCAT_DATA_SERVICE {
                term::DCAT_SERVICE
            } else {
                term::DCAT_DATASET
            };
            self.mapping.add(catalogue, membership, dataset)?;
        }

        self.add_mapped_fields(dataset, &DATASET, &fields, path)?;
        self.add_themes_and_tags(dataset, &fields, path)?;
        self.add_contact(dataset, &fields, path)?;
        self.add_publisher(dataset, &fields, path)?;
        self.add_coverage(dataset, &fields, path)?;
        self.add_unmapped_fields(dataset, &fields, &DATASET)?;
        self.add_resources(dataset, iri.as_deref(), package, licence(&fields), path)
    }

    /// Records the IRIs and the identifier under which a non-public package may have been
    /// published.
    fn note_private(&mut self, fields: &Fields<'_>) {
        let own = fields.text("uri").filter(|uri| is_iri(uri)).map(str::to_owned);
        let iris = own.into_iter().chain(self.page_url(fields)).map(PrivateEntry::Iri);
        let identifier =
            ["identifier", "guid", "id"].into_iter().find_map(|name| fields.text(name));
        let identifier = identifier.map(|text| PrivateEntry::Identifier(text.to_owned()));
        self.mapping.builder.annotations.private.extend(iris.chain(identifier));
    }

    /// Returns the URL of a package's page on the site.
    fn page_url(&self, fields: &Fields<'_>) -> Option<String> {
        Some(format!("{}/dataset/{}", self.site.as_ref()?, fields.text("id")?))
    }

    /// Adds the public resources of a package. Without any, the dataset gets the licence.
    fn add_resources(
        &mut self,
        dataset: TermId,
        iri: Option<&str>,
        package: &Value,
        licence: Option<&str>,
        path: &Path<'_>,
    ) -> Done {
        let stated_count = package.get("num_resources").and_then(Value::count);
        if package.get("resources").is_none() && stated_count > Some(0) {
            let name = package.text_of("name").map_or_else(|| path.to_string(), str::to_owned);
            self.without_resources.push(Notice::new(&WITHOUT_RESOURCES, name));
        }

        let list_path = path.member("resources");
        let resources = package.get("resources").map_or_default(Value::items);
        let mut has_resources = false;
        for (index, resource) in resources.iter().enumerate() {
            if hidden(resource).is_some() {
                self.left_out.add_resource();
            } else {
                has_resources = true;
                self.add_distribution(dataset, iri, resource, licence, &list_path.item(index))?;
            }
        }

        if !has_resources && let Some(licence) = licence {
            self.mapping.add_typed(dataset, term::DCTERMS_LICENSE, ValueType::Either, licence)?;
        }
        Ok(())
    }

    /// Adds the fields in a mapping table. If several map to one property, the first one present is
    /// used, and [`Self::add_unmapped_fields`] keeps the others as extras.
    fn add_mapped_fields(
        &mut self,
        node: TermId,
        table: &[Field],
        fields: &Fields<'_>,
        path: &Path<'_>,
    ) -> Done {
        let mut previous_property = "";
        for field in table {
            let (name, property, _) = *field;
            // Alternative fields for one property are consecutive, and the first one present
            // counts.
            if property == previous_property {
                continue;
            }
            let Some(value) = fields.get(name) else { continue };
            previous_property = property;
            let embedded = parse_embedded_json(value);
            self.mapping.add_field(
                node,
                *field,
                embedded.as_ref().unwrap_or(value),
                &path.member(name),
            )?;
        }
        Ok(())
    }

    fn add_themes_and_tags(
        &mut self,
        dataset: TermId,
        fields: &Fields<'_>,
        path: &Path<'_>,
    ) -> Done {
        for tag in fields.items("tags") {
            let name = tag.text_of("display_name").or_else(|| tag.text_of("name")).or(tag.text());
            if let Some(name) = name {
                self.mapping.add_text(dataset, term::DCAT_KEYWORD, name)?;
            }
        }

        let path = path.member("theme");
        if let Some(theme) = fields.get("theme") {
            for theme in parse_embedded_json(theme).as_ref().unwrap_or(theme).items() {
                if let Some(theme) = self.mapping.scalar_text(theme, ValueType::Either, &path) {
                    self.mapping.add_theme(dataset, &theme)?;
                }
            }
        }

        for group in fields.items("groups") {
            let Some(name) = group.text_of("name") else { continue };
            let title = group.text_of("title").or_else(|| group.text_of("display_name"));
            let iri = self.site.as_ref().map(|site| format!("{site}/group/{name}"));
            let class = "http://www.w3.org/2004/02/skos/core#Concept";
            let theme =
                self.mapping.add_nested(dataset, term::DCAT_THEME, class, iri.as_deref())?;
            self.mapping.add_text(theme, term::SKOS_PREF_LABEL, title.unwrap_or(name))?;
        }
        Ok(())
    }

    fn add_contact(&mut self, dataset: TermId, fields: &Fields<'_>, path: &Path<'_>) -> Done {
        if !CONTACT.iter().any(|(name, ..)| fields.get(name).is_some()) {
            return Ok(());
        }
        let iri = fields.text("contact_uri");
        let class = term::VCARD_ORGANIZATION;
        let contact = self.mapping.add_nested(dataset, term::DCAT_CONTACT_POINT, class, iri)?;
        self.add_mapped_fields(contact, &CONTACT, fields, path)
    }

    fn add_publisher(&mut self, dataset: TermId, fields: &Fields<'_>, path: &Path<'_>) -> Done {
        if AGENT.iter().any(|(name, ..)| fields.get(name).is_some()) {
            let iri = fields.text("publisher_uri");
            let class = term::FOAF_AGENT;
            let agent = self.mapping.add_nested(dataset, term::DCTERMS_PUBLISHER, class, iri)?;
            return self.add_mapped_fields(agent, &AGENT, fields, path);
        }

        let Some(organization) = fields.get("organization") else { return Ok(()) };
        let Some(id) = organization.text_of("id").or_else(|| organization.text_of("name")) else {
            return Ok(());
        };
        let iri = self.site.as_ref().map(|site| format!("{site}/organization/{id}"));
        let class = term::FOAF_ORGANIZATION;
        let agent =
            self.mapping.add_nested(dataset, term::DCTERMS_PUBLISHER, class, iri.as_deref())?;
        let title = organization.text_of("title").or_else(|| organization.text_of("name"));
        self.mapping.add_text(agent, term::FOAF_NAME, title.unwrap_or(id))?;
        if let Some(about) = organization.text_of("description") {
            self.mapping.add_text(agent, term::DCTERMS_DESCRIPTION, about)?;
        }
        Ok(())
    }

    fn add_coverage(&mut self, dataset: TermId, fields: &Fields<'_>, path: &Path<'_>) -> Done {
        let start = fields.text("temporal_start");
        let end = fields.text("temporal_end");
        if start.is_some() || end.is_some() {
            self.mapping.add_period(dataset, start, end)?;
        }
        for name in ["spatial_uri", "spatial_text", "spatial"] {
            if let Some(place) = fields.get(name) {
                self.mapping.add_place(dataset, place, &path.member(name))?;
            }
        }
        Ok(())
    }

    fn add_distribution(
        &mut self,
        dataset: TermId,
        parent: Option<&str>,
        resource: &Value,
        licence: Option<&str>,
        path: &Path<'_>,
    ) -> Done {
        let fields = Fields::of(resource);
        let iri = fields.text("uri").filter(|uri| is_iri(uri)).map(str::to_owned);
        let iri = iri.or_else(|| Some(format!("{}/resource/{}", parent?, fields.text("id")?)));
        let class = term::DCAT_CLASS_DISTRIBUTION;
        let node =
            self.mapping.add_nested(dataset, term::DCAT_DISTRIBUTION, class, iri.as_deref())?;
        self.add_mapped_fields(node, &DISTRIBUTION, &fields, path)?;

        let has_access_url = fields.get("access_url").is_some() || fields.get("url").is_some();
        if !has_access_url && let Some(link) = fields.text("download_url") {
            self.mapping.add_iri(node, term::DCAT_ACCESS_URL, link)?;
        }
        if fields.get("license").is_none()
            && let Some(licence) = licence
        {
            self.mapping.add_typed(node, term::DCTERMS_LICENSE, ValueType::Either, licence)?;
        }

        if let Some(hash) = fields.text("hash") {
            let class = "http://spdx.org/rdf/terms#Checksum";
            let checksum = self.mapping.add_nested(node, term::SPDX_CHECKSUM, class, None)?;
            self.mapping.add_text(checksum, term::SPDX_CHECKSUM_VALUE, hash)?;
            if let Some(algorithm) = fields.text("hash_algorithm") {
                self.mapping.add_typed(
                    checksum,
                    term::SPDX_ALGORITHM,
                    ValueType::Either,
                    algorithm,
                )?;
            }
        }
        self.add_unmapped_fields(node, &fields, &DISTRIBUTION)
    }

    /// Adds each unmapped field as a name and a value.
    fn add_unmapped_fields(&mut self, node: TermId, fields: &Fields<'_>, table: &[Field]) -> Done {
        for (name, value) in fields.own.iter().chain(&fields.extras) {
            let is_mapped = [table, &CONTACT, &AGENT].iter().any(|table| {
                table.iter().any(|(mapped_name, property, _)| {
                    mapped_name == name && fields.is_first_present(table, mapped_name, property)
                })
            });
            let is_handled_or_dropped = DERIVED.contains(name) || IN_NODES.contains(name);
            if is_mapped || is_handled_or_dropped || is_empty_value(value) {
                continue;
            }
            self.add_extra(node, name, value)?;
        }
        Ok(())
    }

    /// Adds a name and a value.
    fn add_extra(&mut self, node: TermId, name: &str, value: &Value) -> Done {
        let extra = self.mapping.add_nested(node, ADDITIONAL_PROPERTY, PROPERTY_VALUE, None)?;
        self.mapping.add_text(extra, SCHEMA_NAME, name)?;
        self.mapping.add_unmapped(extra, term::SCHEMA_VALUE, value)
    }
}

/// Returns a package's licence: its URL, its id if that is an IRI, its title, or else its id.
fn licence<'a>(fields: &Fields<'a>) -> Option<&'a str> {
    let url = fields.text("license_url");
    let id = fields.text("license_id").filter(|id| is_iri(id));
    url.or(id).or_else(|| fields.text("license_title")).or_else(|| fields.text("license_id"))
}

/// Returns whether a tag, a group or an extra has not been deleted.
fn is_current(entry: &Value) -> bool {
    hidden(entry) != Some(Hidden::Deleted)
}

/// Returns whether a value is null, blank or an empty collection.
fn is_empty_value(value: &Value) -> bool {
    match &value.kind {
        Kind::Null => true,
        Kind::Text(text) => text.trim().is_empty(),
        Kind::List(items) => items.is_empty(),
        Kind::Object(members) => members.is_empty(),
        Kind::Bool(_) | Kind::Number(_) => false,
    }
}

/// Returns the list or the translations in a text: CKAN stores them in extras as JSON.
fn parse_embedded_json(value: &Value) -> Option<Value> {
    let text =
        value.text().filter(|text| text.starts_with(['[', '{']) && text.ends_with([']', '}']))?;
    let list = json::parse(text.as_bytes(), &mut Vec::new()).ok()?;
    (matches!(list.kind, Kind::List(_)) || !list.translations().is_empty()).then_some(list)
}

/// The fields of a package or resource: its own, and those in its extras.
struct Fields<'a> {
    own: Vec<(&'a str, &'a Value)>,
    extras: Vec<(&'a str, &'a Value)>,
}

impl<'a> Fields<'a> {
    fn of(object: &'a Value) -> Self {
        let own = object.members().iter().filter(|(name, _)| name != "extras");
        let mut fields = Self {
            own: own.map(|(name, value)| (name.as_str(), value)).collect(),
            extras: Vec::new(),
        };

        let extras = object.get("extras").map_or_default(Value::items);
        for extra in extras.iter().filter(|extra| is_current(extra)) {
            let key = extra.text_of("key").or_else(|| extra.text_of("name"));
            match (key, extra.get("value")) {
                (Some(key), Some(value)) => fields.extras.push((key, value)),
                _ if extra.get("key").is_some() => {}
                _ if extra.members().is_empty() => fields.extras.push(("extras", extra)),
                // Version 2 of the API, and many scripts, write the extras as one object.
                _ => {
                    let members = extra.members().iter();
                    fields.extras.extend(members.map(|(name, value)| (name.as_str(), value)));
                }
            }
        }

        for (name, translated) in TRANSLATED {
            fields.translate(name, translated);
        }
        fields
    }

    /// Replaces a field with its translations, unless it has a text that they lack.
    fn translate(&mut self, name: &'static str, translated: &str) {
        let Some(value) = self.get(translated) else { return };
        let parsed = parse_embedded_json(value);
        let translations = parsed.as_ref().unwrap_or(value).translations();
        // CKAN fills in an empty title with the package's name.
        let untranslated =
            self.text(name).filter(|text| name != "title" || Some(*text) != self.text("name"));
        let is_among_translations = untranslated
            .is_none_or(|untranslated| translations.iter().any(|(_, text)| *text == untranslated));
        if is_among_translations && !translations.is_empty() {
            for fields in [&mut self.own, &mut self.extras] {
                fields.retain(|(known, _)| *known != name && *known != translated);
            }
            self.own.push((name, value));
        }
    }

    /// Returns a field, unless it is empty.
    fn get(&self, name: &str) -> Option<&'a Value> {
        let mut all = self.own.iter().chain(&self.extras);
        all.find(|(known, value)| *known == name && !is_empty_value(value)).map(|(_, value)| *value)
    }

    fn text(&self, name: &str) -> Option<&'a str> {
        self.get(name)?.text()
    }

    fn items(&self, name: &str) -> impl Iterator<Item = &'a Value> + use<'a> {
        self.get(name).map_or_default(Value::items).iter().filter(|item| is_current(item))
    }

    /// Returns whether `name` is the first field present among those that map to `property`.
    fn is_first_present(&self, table: &[Field], name: &str, property: &str) -> bool {
        let mut same = table.iter().filter(|(_, other, _)| *other == property);
        same.find(|(known, ..)| self.get(known).is_some()).is_some_and(|(known, ..)| *known == name)
    }
}
