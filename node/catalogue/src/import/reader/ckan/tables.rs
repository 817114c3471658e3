//! The mapping tables from CKAN fields to DCAT properties, following ckanext-dcat.
//!
//! Alternative fields for one property are listed consecutively, and the first one present in a
//! package is used.

use dela_protocol::dcat::term;

use crate::import::reader::fields::{Field, ValueType};

const OWL_VERSION_INFO: &str = "http://www.w3.org/2002/07/owl#versionInfo";

/// The fields of a package.
pub(super) const DATASET: [Field<'static>; 33] = [
    ("title", term::DCTERMS_TITLE, ValueType::Text),
    ("name", term::DCTERMS_TITLE, ValueType::Text),
    ("notes", term::DCTERMS_DESCRIPTION, ValueType::Text),
    ("identifier", term::DCTERMS_IDENTIFIER, ValueType::Text),
    ("guid", term::DCTERMS_IDENTIFIER, ValueType::Text),
    ("id", term::DCTERMS_IDENTIFIER, ValueType::Text),
    ("alternate_identifier", "http://www.w3.org/ns/adms#identifier", ValueType::Either),
    ("issued", term::DCTERMS_ISSUED, ValueType::Date),
    ("metadata_created", term::DCTERMS_ISSUED, ValueType::Date),
    ("modified", term::DCTERMS_MODIFIED, ValueType::Date),
    ("metadata_modified", term::DCTERMS_MODIFIED, ValueType::Date),
    ("version", OWL_VERSION_INFO, ValueType::Text),
    ("dcat_version", OWL_VERSION_INFO, ValueType::Text),
    ("version_notes", "http://www.w3.org/ns/adms#versionNotes", ValueType::Text),
    ("url", term::DCAT_LANDING_PAGE, ValueType::Either),
    ("frequency", term::DCTERMS_ACCRUAL_PERIODICITY, ValueType::Either),
    ("dcat_type", term::DCTERMS_TYPE, ValueType::Either),
    ("access_rights", term::DCTERMS_ACCESS_RIGHTS, ValueType::Either),
    ("provenance", "http://purl.org/dc/terms/provenance", ValueType::Either),
    ("language", term::DCTERMS_LANGUAGE, ValueType::Either),
    ("conforms_to", term::DCTERMS_CONFORMS_TO, ValueType::Either),
    ("documentation", term::FOAF_PAGE, ValueType::Either),
    ("related_resource", "http://purl.org/dc/terms/relation", ValueType::Either),
    ("has_version", "http://purl.org/dc/terms/hasVersion", ValueType::Either),
    ("is_version_of", "http://purl.org/dc/terms/isVersionOf", ValueType::Either),
    ("source", "http://purl.org/dc/terms/source", ValueType::Either),
    ("sample", "http://www.w3.org/ns/adms#sample", ValueType::Either),
    ("is_referenced_by", "http://purl.org/dc/terms/isReferencedBy", ValueType::Either),
    ("hvd_category", term::DCATAP_HVD_CATEGORY, ValueType::Either),
    ("applicable_legislation", term::DCATAP_APPLICABLE_LEGISLATION, ValueType::Either),
    ("in_series", term::DCAT_IN_SERIES, ValueType::Either),
    ("temporal_resolution", "http://www.w3.org/ns/dcat#temporalResolution", ValueType::Text),
    (
        "spatial_resolution_in_meters",
        "http://www.w3.org/ns/dcat#spatialResolutionInMeters",
        ValueType::Text,
    ),
];

/// The fields of a resource.
pub(super) const DISTRIBUTION: [Field<'static>; 24] = [
    ("name", term::DCTERMS_TITLE, ValueType::Text),
    ("title", term::DCTERMS_TITLE, ValueType::Text),
    ("description", term::DCTERMS_DESCRIPTION, ValueType::Text),
    ("access_url", term::DCAT_ACCESS_URL, ValueType::Link),
    ("url", term::DCAT_ACCESS_URL, ValueType::Link),
    ("download_url", term::DCAT_DOWNLOAD_URL, ValueType::Link),
    ("mimetype", term::DCAT_MEDIA_TYPE, ValueType::MediaType),
    ("format", term::DCTERMS_FORMAT, ValueType::Either),
    ("license", term::DCTERMS_LICENSE, ValueType::Either),
    ("status", "http://www.w3.org/ns/adms#status", ValueType::Either),
    ("size", term::DCAT_BYTE_SIZE, ValueType::Bytes),
    ("issued", term::DCTERMS_ISSUED, ValueType::Date),
    ("created", term::DCTERMS_ISSUED, ValueType::Date),
    ("modified", term::DCTERMS_MODIFIED, ValueType::Date),
    ("last_modified", term::DCTERMS_MODIFIED, ValueType::Date),
    ("metadata_modified", term::DCTERMS_MODIFIED, ValueType::Date),
    ("rights", term::DCTERMS_RIGHTS, ValueType::Either),
    ("documentation", term::FOAF_PAGE, ValueType::Either),
    ("language", term::DCTERMS_LANGUAGE, ValueType::Either),
    ("conforms_to", term::DCTERMS_CONFORMS_TO, ValueType::Either),
    ("availability", term::DCATAP_AVAILABILITY, ValueType::Either),
    ("applicable_legislation", term::DCATAP_APPLICABLE_LEGISLATION, ValueType::Either),
    ("compress_format", "http://www.w3.org/ns/dcat#compressFormat", ValueType::MediaType),
    ("package_format", "http://www.w3.org/ns/dcat#packageFormat", ValueType::MediaType),
];

/// The fields of the contact point.
pub(super) const CONTACT: [Field<'static>; 6] = [
    ("contact_name", term::VCARD_FN, ValueType::Text),
    ("maintainer", term::VCARD_FN, ValueType::Text),
    ("author", term::VCARD_FN, ValueType::Text),
    ("contact_email", term::VCARD_HAS_EMAIL, ValueType::Mail),
    ("maintainer_email", term::VCARD_HAS_EMAIL, ValueType::Mail),
    ("author_email", term::VCARD_HAS_EMAIL, ValueType::Mail),
];

/// The fields of an explicit publisher, which take precedence over the organisation.
pub(super) const AGENT: [Field<'static>; 5] = [
    ("publisher_name", term::FOAF_NAME, ValueType::Text),
    ("publisher_email", term::FOAF_MBOX, ValueType::Mail),
    ("publisher_url", term::FOAF_HOMEPAGE, ValueType::Either),
    ("publisher_type", term::DCTERMS_TYPE, ValueType::Either),
    ("publisher_identifier", term::DCTERMS_IDENTIFIER, ValueType::Either),
];

/// The fields that the reader handles in code instead of through a table.
pub(super) const IN_NODES: [&str; 17] = [
    "uri",
    "type",
    "tags",
    "theme",
    "groups",
    "organization",
    "resources",
    "contact_uri",
    "publisher_uri",
    "temporal_start",
    "temporal_end",
    "spatial_uri",
    "spatial_text",
    "spatial",
    "license_url",
    "hash",
    "hash_algorithm",
];

/// The fields that CKAN derives, counts or uses internally. They are dropped, because they do not
/// describe the data or change by themselves.
pub(super) const DERIVED: [&str; 24] = [
    "num_resources",
    "num_tags",
    "isopen",
    "state",
    "private",
    "creator_user_id",
    "owner_org",
    "revision_id",
    "revision_timestamp",
    "relationships_as_object",
    "relationships_as_subject",
    "tracking_summary",
    "license_title",
    "score",
    "package_id",
    "position",
    "cache_url",
    "cache_last_updated",
    "mimetype_inner",
    "url_type",
    "datastore_active",
    "resource_group_id",
    "webstore_url",
    "webstore_last_updated",
];
