//! Conversion of a dataset to a CKAN package with resources.
//!
//! Invariants:
//! - Every field that CKAN clients rely on is present, even if it is empty. udata rejects a package
//!   with a missing field.
//! - Ids and names are derived from the entry's id, so they are the same on every node and stable
//!   across imports.
//! - A value that is not a usable URL is never returned as a URL.

use std::borrow::Cow;
use std::collections::BTreeMap;

use dela_catalogue::vocabulary;
use dela_catalogue::vocabulary::ckan::{self, LANGUAGES};
use dela_core::query::Agency;
use dela_core::query::Entry;
use dela_protocol::dcat::{Contact, Distribution, Resource, Text};
use dela_protocol::id::EntityId;
use dela_protocol::time::Timestamp;
use dela_search::{created_at, kind_name};
use serde::Serialize;

use super::organization::{Group, OrganizationBrief};
use crate::public_url::PublicAddress;
use crate::url::{data_urls, followable, segment};

/// The maximum number of resources in a package. A dataset may have a file for each of a year's
/// 8,760 hours.
const RESOURCES_MAX: usize = 10_000;

/// The formats that are query services and not files.
const SERVICES: [&str; 7] = ["API", "WMS", "WFS", "WMTS", "WCS", "SPARQL", "SOAP"];

/// A package.
#[derive(Debug, Clone, Default, Serialize)]
pub(super) struct Package {
    pub(super) id: String,
    pub(super) name: String,
    pub(super) title: String,
    notes: String,
    url: Option<String>,
    version: Option<String>,
    author: Option<String>,
    author_email: Option<String>,
    maintainer: Option<String>,
    maintainer_email: Option<String>,
    license_id: String,
    license_title: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    license_url: Option<String>,
    isopen: bool,
    metadata_created: String,
    pub(super) metadata_modified: String,
    owner_org: String,
    organization: OrganizationBrief,
    creator_user_id: Option<String>,
    private: bool,
    state: &'static str,
    #[serde(rename = "type")]
    kind: &'static str,
    num_resources: usize,
    num_tags: usize,
    tags: Vec<Tag>,
    groups: Vec<Group>,
    pub(super) resources: Vec<PackageResource>,
    extras: Vec<Extra>,
    relationships_as_subject: [(); 0],
    relationships_as_object: [(); 0],
}

/// A keyword.
#[derive(Debug, Clone, Serialize)]
pub(super) struct Tag {
    pub(super) id: String,
    pub(super) name: String,
    pub(super) display_name: String,
    pub(super) state: &'static str,
    pub(super) vocabulary_id: Option<String>,
}

impl Tag {
    pub(super) fn new(name: String) -> Self {
        Self {
            id: name.clone(),
            display_name: name.clone(),
            name,
            state: "active",
            vocabulary_id: None,
        }
    }
}

/// A resource, which is CKAN's name for a distribution.
#[derive(Debug, Clone, Default, Serialize)]
pub(super) struct PackageResource {
    pub(super) id: String,
    package_id: String,
    position: usize,
    name: String,
    description: String,
    format: String,
    mimetype: Option<String>,
    mimetype_inner: Option<String>,
    size: Option<u64>,
    hash: String,
    created: String,
    pub(super) last_modified: Option<String>,
    pub(super) metadata_modified: String,
    cache_url: Option<String>,
    cache_last_updated: Option<String>,
    pub(super) url: String,
    url_type: Option<String>,
    resource_type: &'static str,
    /// Whether the datastore API can query its table.
    pub(super) datastore_active: bool,
    state: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    uri: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    license: Option<String>,
}

/// A property for which CKAN has no field.
#[derive(Debug, Clone, Serialize)]
struct Extra {
    key: &'static str,
    value: String,
}

/// Formats a time as CKAN does: in UTC, with microseconds and without an offset. Later times are
/// clamped to the end of the year 9999.
pub(super) fn format_time(at: Timestamp) -> String {
    /// The last millisecond of the year 9999.
    const LAST: u64 = 253_402_300_799_999;
    let text = Timestamp::from_millis(at.as_millis().min(LAST)).to_string();
    let text = text.trim_end_matches('Z');
    let (seconds, fraction) = text.split_once('.').unwrap_or((text, ""));
    format!("{seconds}.{fraction:0<6}")
}

impl Package {
    /// The names of its fields in JSON, separated by spaces.
    pub(super) const FIELDS: &str = "id name title notes url version author author_email \
        maintainer maintainer_email license_id license_title license_url isopen metadata_created \
        metadata_modified owner_org organization creator_user_id private state type num_resources \
        num_tags tags groups resources extras relationships_as_subject relationships_as_object";

    /// Converts an entry to a package.
    pub(super) fn new(entry: &Entry, owner: &Agency, address: &PublicAddress) -> Self {
        let resource = &entry.resource;
        let licence = ckan::licence_of(resource);
        let organization = OrganizationBrief::new(owner);
        let created = created_at(resource, entry.signed_at);
        let contact = resource.contact_point.first();
        let tags: Vec<Tag> = ckan::tags_of(resource).into_iter().map(Tag::new).collect();
        let groups = vocabulary::themes_of(resource).into_iter().filter_map(vocabulary::theme);
        let resources = resources(entry);
        let landing_page = resource.landing_page.iter().find_map(|page| followable(page));

        Self {
            id: ckan::uuid(entry.id.as_bytes()),
            name: ckan::package_name(&entry.id, resource),
            title: preferred_text(&resource.title).unwrap_or_else(|| resource.iri.clone()),
            notes: preferred_text(&resource.description).unwrap_or_default(),
            url: landing_page.map(Cow::into_owned),
            author: publisher_name(resource).or_else(|| Some(entry.agency.profile.name.clone())),
            maintainer: contact.and_then(|contact| contact.name.first().cloned()),
            maintainer_email: contact.and_then(first_valid_email),
            license_id: licence.id,
            license_title: licence.title,
            license_url: licence.url,
            isopen: licence.is_open,
            metadata_created: format_time(created),
            metadata_modified: format_time(entry.signed_at),
            owner_org: organization.id.clone(),
            organization,
            state: "active",
            kind: "dataset",
            num_resources: resources.len(),
            num_tags: tags.len(),
            tags,
            groups: groups.map(Group::new).collect(),
            resources,
            extras: extras(entry, owner, address),
            ..Self::default()
        }
    }
}

impl PackageResource {
    fn new(
        entry: &Entry,
        position: usize,
        distribution: &Distribution,
        url: &str,
        id: String,
    ) -> Self {
        let formats = distribution.format.iter().chain(&distribution.media_type);
        let format = formats.map(|raw| vocabulary::format(raw)).find(|found| !found.key.is_empty());
        let format = format.map_or_default(|format| format.label);
        let is_service =
            !distribution.access_service.is_empty() || SERVICES.contains(&format.as_str());
        let issued = distribution.issued.as_deref().and_then(vocabulary::moment);
        let created = issued.unwrap_or_else(|| created_at(&entry.resource, entry.signed_at));
        let modified = distribution.modified.as_deref().and_then(vocabulary::moment);

        Self {
            id,
            package_id: ckan::uuid(entry.id.as_bytes()),
            position,
            name: preferred_text(&distribution.title).unwrap_or_else(|| format.clone()),
            description: preferred_text(&distribution.description).unwrap_or_default(),
            mimetype: distribution
                .media_type
                .iter()
                .chain(&distribution.format)
                .find_map(|raw| media_type(raw)),
            size: distribution.byte_size.as_deref().and_then(parse_byte_size),
            created: format_time(created),
            last_modified: modified.map(format_time),
            metadata_modified: format_time(entry.signed_at),
            url: url.to_owned(),
            resource_type: if is_service { "api" } else { "file" },
            state: "active",
            uri: distribution.iri.clone(),
            license: distribution.license.first().cloned(),
            format,
            ..Self::default()
        }
    }
}

/// Returns a resource for each download URL, or else for the access URL of a distribution.
fn resources(entry: &Entry) -> Vec<PackageResource> {
    let mut occurrences = BTreeMap::new();
    let mut resources = Vec::new();
    let distributions = entry.resource.distribution.iter();
    let urls = distributions.flat_map(|distribution| {
        let urls = data_urls(distribution).into_iter().enumerate();
        urls.map(move |(url_index, url)| (distribution, url_index, url))
    });

    let shared_file_prefix = format!("/dataset/{}/file/", entry.id);
    for (distribution, url_index, url) in urls.take(RESOURCES_MAX) {
        // The id comes from the distribution's IRI, which only its first URL can use.
        let name = if url_index == 0 { distribution.iri.as_deref().unwrap_or(&url) } else { &url };
        // The URL of a shared file differs between nodes, so its id is derived from the file name
        // alone.
        let name = name.split_once(&shared_file_prefix).map_or(name, |(_, file_name)| file_name);

        // Distributions with the same name are distinguished by their order.
        let occurrence: &mut u64 = occurrences.entry(name.to_owned()).or_default();
        let id = resource_id(&entry.id, name, *occurrence);
        *occurrence += 1;

        let position = resources.len();
        resources.push(PackageResource::new(entry, position, distribution, &url, id));
    }
    resources
}

/// Returns a resource's id. Its first half is that of the package's id, so that the package can be
/// found from it.
fn resource_id(entity: &EntityId, name: &str, occurrence: u64) -> String {
    let mut hasher = blake3::Hasher::new();
    hasher.update(entity.as_bytes());
    hasher.update(&occurrence.to_be_bytes());
    hasher.update(name.as_bytes());
    let hash = hasher.finalize();

    // The first half of the UUID is that of the package's, so that the package can be found from it.
    let package_half = entity.as_bytes().iter().take(8);
    let resource_half = hash.as_bytes().iter().take(8);
    let bytes: Vec<u8> = package_half.chain(resource_half).copied().collect();
    ckan::uuid(&bytes)
}

/// Returns the resource id that is derived from the name of a shared file.
pub(super) fn file_resource_id(entity: &EntityId, name: &str) -> String {
    resource_id(entity, &segment(name), 0)
}

/// Returns the id prefix of the package that a resource id belongs to.
pub(super) fn package_of(resource_id: &str) -> Option<String> {
    let digits = ckan::digits_of(resource_id)?;
    digits.get(..ckan::NAME_DIGITS).map(str::to_owned)
}

fn preferred_text(texts: &[Text]) -> Option<String> {
    let found = Text::in_languages(texts, LANGUAGES).map(str::trim);
    found.filter(|text| !text.is_empty()).map(str::to_owned)
}

fn publisher_name(resource: &Resource) -> Option<String> {
    resource.publisher.iter().find_map(|publisher| preferred_text(&publisher.name))
}

/// Returns a contact's first well-formed email address. Clients reject a whole package that has a
/// malformed one.
fn first_valid_email(contact: &Contact) -> Option<String> {
    contact.email.iter().find(|address| is_valid_email(address)).cloned()
}

fn is_valid_email(address: &str) -> bool {
    let Some((user, host)) = address.split_once('@') else { return false };
    let has_inner_dot = host.contains('.') && !host.starts_with('.') && !host.ends_with('.');
    let is_host_valid = has_inner_dot && !host.contains('@');

    let is_forbidden = |c: char| c.is_whitespace() || "<>,;:()\"".contains(c);
    let has_valid_characters = address.is_ascii() && !address.contains(is_forbidden);
    !user.is_empty() && is_host_valid && has_valid_characters
}

/// Extracts a media type from an IANA IRI or from a literal.
fn media_type(raw: &str) -> Option<String> {
    let name = raw.split_once("/assignments/media-types/").map_or(raw, |(_, name)| name).trim();
    let name = name.split(';').next().unwrap_or_default().trim().to_ascii_lowercase();
    let (kind, subtype) = name.split_once('/')?;
    let kinds =
        ["application", "audio", "font", "image", "message", "model", "multipart", "text", "video"];
    let is_subtype_character = |c: char| c.is_ascii_alphanumeric() || "!#$&-^_.+".contains(c);
    let is_subtype_valid = !subtype.is_empty() && subtype.chars().all(is_subtype_character);
    (kinds.contains(&kind) && is_subtype_valid).then_some(name)
}

/// Parses a size in bytes, which some publishers write as a decimal number.
fn parse_byte_size(raw: &str) -> Option<u64> {
    let whole = raw.trim().split('.').next().unwrap_or_default();
    whole.parse().ok().filter(|size| i64::try_from(*size).is_ok())
}

/// Returns the properties for which CKAN has no field, under ckanext-dcat's names, and the entry's
/// provenance.
fn extras(entry: &Entry, owner: &Agency, address: &PublicAddress) -> Vec<Extra> {
    let resource = &entry.resource;
    let mut extras = Vec::new();
    let mut add = |key, value: Option<&String>| {
        let value = value.map_or("", |value| value.trim());
        if !value.is_empty() {
            extras.push(Extra { key, value: value.to_owned() });
        }
    };

    let publisher = resource.publisher.first();
    let contact = resource.contact_point.first();
    let period = resource.temporal.first();
    let is_address = |place: &&String| place.contains("://");

    add("uri", Some(&resource.iri));
    add("guid", Some(&resource.iri));
    add("identifier", resource.identifier.first());
    add("issued", resource.issued.as_ref());
    add("modified", resource.modified.as_ref());
    add("publisher_uri", publisher.and_then(|publisher| publisher.iri.as_ref()));
    add("publisher_name", publisher.and_then(|publisher| preferred_text(&publisher.name)).as_ref());
    add("publisher_url", publisher.and_then(|publisher| publisher.homepage.first()));
    add("publisher_type", publisher.and_then(|publisher| publisher.agent_type.first()));
    add("contact_name", contact.and_then(|contact| contact.name.first()));
    add("contact_email", contact.and_then(|contact| contact.email.first()));
    add("access_rights", resource.access_rights.first());
    add("frequency", resource.accrual_periodicity.first());
    add("spatial_uri", resource.spatial.iter().find(is_address));
    add("spatial_text", resource.spatial.iter().find(|place| !is_address(place)));
    add("temporal_start", period.and_then(|period| period.start.as_ref()));
    add("temporal_end", period.and_then(|period| period.end.as_ref()));
    add("dcat_kind", Some(&kind_name(entry.kind).to_owned()));
    add("dela_agency", Some(&entry.agency.id.to_string()));
    add("dela_listed_by", owner.is_listed().then_some(&entry.agency.profile.name));
    add("dela_record", Some(&entry.record.to_string()));
    add("dela_signed_at", Some(&entry.signed_at.to_string()));
    add("dela_page", Some(&address.of(&format!("/dataset/{}", entry.id))));

    let lists = [
        ("theme", &resource.theme),
        ("language", &resource.language),
        ("conforms_to", &resource.conforms_to),
        ("hvd_category", &resource.hvd_category),
        ("in_series", &resource.in_series),
        ("alternate_identifier", &resource.identifier.get(1..).unwrap_or_default().to_vec()),
    ];
    for (key, values) in lists {
        // As in ckanext-dcat, a list is JSON in a string.
        if !values.is_empty() {
            extras.push(Extra { key, value: serde_json::json!(values).to_string() });
        }
    }
    extras
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_have_microseconds_and_no_offset() {
        let at = |text| format_time(Timestamp::parse_rfc3339(text).unwrap());
        assert_eq!(at("2026-08-20T10:11:12Z"), "2026-08-20T10:11:12.000000");
        assert_eq!(at("2026-08-20T10:11:12.12Z"), "2026-08-20T10:11:12.120000");
        assert_eq!(format_time(Timestamp::from_millis(u64::MAX)), "9999-12-31T23:59:59.999000");
    }

    #[test]
    fn an_invalid_email_address_is_left_out() {
        let email_of = |text: &str| {
            first_valid_email(&Contact { email: vec![text.to_owned()], ..Contact::default() })
        };

        assert!(email_of("miljo@provkoping.example").is_some());
        for bad in ["", "miljo", "a b@c.example", "a@b@c.example", "a@example", "<a@b.example>"] {
            assert_eq!(email_of(bad), None, "{bad}");
        }
    }

    #[test]
    fn a_media_type_is_reduced_to_its_name_or_left_out() {
        let iana_url = "https://www.iana.org/assignments/media-types/text/csv";
        assert_eq!(media_type(iana_url).as_deref(), Some("text/csv"));
        assert_eq!(media_type("text/csv; charset=utf-8").as_deref(), Some("text/csv"));
        assert_eq!(media_type("CSV"), None);
        assert_eq!(media_type("http://example.org/csv"), None);
    }

    #[test]
    fn a_size_is_a_whole_number_or_left_out() {
        assert_eq!(parse_byte_size("1234"), Some(1234));
        assert_eq!(parse_byte_size("12.0"), Some(12));
        assert_eq!(parse_byte_size("stor"), None);
    }

    #[test]
    fn the_id_of_a_resource_leads_to_its_package() {
        let entity = EntityId::from_bytes([7; 16]);
        let id = resource_id(&entity, "https://data.provkoping.example/1.csv", 0);
        assert_eq!(id.len(), 36);
        assert_eq!(package_of(&id).as_deref(), Some("0707070707070707"));
        assert_ne!(id, resource_id(&entity, "https://data.provkoping.example/1.csv", 1));
    }
}
