//! The mapping tables from CKAN fields to DCAT properties, following ckanext-dcat.
//!
//! Alternative fields for one property are listed consecutively, and the first one present in a
//! package is used.

use dela_protocol::dcat::term;

use crate::import::reader::fields::Field;
use crate::import::reader::fields::ValueType::{Bytes, Date, Either, Link, Mail, MediaType, Text};

const OWL_VERSION_INFO: &str = "http://www.w3.org/2002/07/owl#versionInfo";

/// The fields of a package.
pub(super) const DATASET: [Field<'static>; 33] = [
    ("title", term::DCTERMS_TITLE, Text),
    ("name", term::DCTERMS_TITLE, Text),
    ("notes", term::DCTERMS_DESCRIPTION, Text),
    ("identifier", term::DCTERMS_IDENTIFIER, Text),
    ("guid", term::DCTERMS_IDENTIFIER, Text),
    ("id", term::DCTERMS_IDENTIFIER, Text),
    ("alternate_identifier", "http://www.w3.org/ns/adms#identifier", Either),
    ("issued", term::DCTERMS_ISSUED, Date),
    ("metadata_created", term::DCTERMS_ISSUED, Date),
    ("modified", term::DCTERMS_MODIFIED, Date),
    ("metadata_modified", term::DCTERMS_MODIFIED, Date),
    ("version", OWL_VERSION_INFO, Text),
    ("dcat_version", OWL_VERSION_INFO, Text),
    ("version_notes", "http://www.w3.org/ns/adms#versionNotes", Text),
    ("url", term::DCAT_LANDING_PAGE, Either),
    ("frequency", term::DCTERMS_ACCRUAL_PERIODICITY, Either),
    ("dcat_type", term::DCTERMS_TYPE, Either),
    ("access_rights", term::DCTERMS_ACCESS_RIGHTS, Either),
    ("provenance", "http://purl.org/dc/terms/provenance", Either),
    ("language", term::DCTERMS_LANGUAGE, Either),
    ("conforms_to", term::DCTERMS_CONFORMS_TO, Either),
    ("documentation", term::FOAF_PAGE, Either),
    ("related_resource", "http://purl.org/dc/terms/relation", Either),
    ("has_version", "http://purl.org/dc/terms/hasVersion", Either),
    ("is_version_of", "http://purl.org/dc/terms/isVersionOf", Either),
    ("source", "http://purl.org/dc/terms/source", Either),
    ("sample", "http://www.w3.org/ns/adms#sample", Either),
    ("is_referenced_by", "http://purl.org/dc/terms/isReferencedBy", Either),
    ("hvd_category", term::DCATAP_HVD_CATEGORY, Either),
    ("applicable_legislation", term::DCATAP_APPLICABLE_LEGISLATION, Either),
    ("in_series", term::DCAT_IN_SERIES, Either),
    ("temporal_resolution", "http://www.w3.org/ns/dcat#temporalResolution", Text),
    ("spatial_resolution_in_meters", "http://www.w3.org/ns/dcat#spatialResolutionInMeters", Text),
];

/// The fields of a resource.
pub(super) const DISTRIBUTION: [Field<'static>; 24] = [
    ("name", term::DCTERMS_TITLE, Text),
    ("title", term::DCTERMS_TITLE, Text),
    ("description", term::DCTERMS_DESCRIPTION, Text),
    ("access_url", term::DCAT_ACCESS_URL, Link),
    ("url", term::DCAT_ACCESS_URL, Link),
    ("download_url", term::DCAT_DOWNLOAD_URL, Link),
    ("mimetype", term::DCAT_MEDIA_TYPE, MediaType),
    ("format", term::DCTERMS_FORMAT, Either),
    ("license", term::DCTERMS_LICENSE, Either),
    ("status", "http://www.w3.org/ns/adms#status", Either),
    ("size", term::DCAT_BYTE_SIZE, Bytes),
    ("issued", term::DCTERMS_ISSUED, Date),
    ("created", term::DCTERMS_ISSUED, Date),
    ("modified", term::DCTERMS_MODIFIED, Date),
    ("last_modified", term::DCTERMS_MODIFIED, Date),
    ("metadata_modified", term::DCTERMS_MODIFIED, Date),
    ("rights", term::DCTERMS_RIGHTS, Either),
    ("documentation", term::FOAF_PAGE, Either),
    ("language", term::DCTERMS_LANGUAGE, Either),
    ("conforms_to", term::DCTERMS_CONFORMS_TO, Either),
    ("availability", term::DCATAP_AVAILABILITY, Either),
    ("applicable_legislation", term::DCATAP_APPLICABLE_LEGISLATION, Either),
    ("compress_format", "http://www.w3.org/ns/dcat#compressFormat", MediaType),
    ("package_format", "http://www.w3.org/ns/dcat#packageFormat", MediaType),
];

/// The fields of the contact point.
pub(super) const CONTACT: [Field<'static>; 6] = [
    ("contact_name", term::VCARD_FN, Text),
    ("maintainer", term::VCARD_FN, Text),
    ("author", term::VCARD_FN, Text),
    ("contact_email", term::VCARD_HAS_EMAIL, Mail),
    ("maintainer_email", term::VCARD_HAS_EMAIL, Mail),
    ("author_email", term::VCARD_HAS_EMAIL, Mail),
];

/// The fields of an explicit publisher, which take precedence over the organisation.
pub(super) const AGENT: [Field<'static>; 5] = [
    ("publisher_name", term::FOAF_NAME, Text),
    ("publisher_email", term::FOAF_MBOX, Mail),
    ("publisher_url", term::FOAF_HOMEPAGE, Either),
    ("publisher_type", term::DCTERMS_TYPE, Either),
    ("publisher_identifier", term::DCTERMS_IDENTIFIER, Either),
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
