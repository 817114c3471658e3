//! Listed entries: other organisations' datasets, which a member has signed into the catalogue.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The settings of a source that say whose catalogue it is. Omitted fields keep their values.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ListingSettings {
    /// True if it is another organisation's catalogue, or a portal: its entries are then listed under
    /// their own publishers. False if it is the agency's own. If nobody has said, it counts as the
    /// agency's own.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub listed: Option<bool>,
    /// List only these publishers, each by name, organisation number or IRI. An empty list selects all.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub publishers: Option<Vec<String>>,
    /// Leave out these publishers, and the datasets with these IRIs.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub excluded_publishers: Option<Vec<String>>,
    /// Whether the linked files of listed datasets are copied, so that they can be searched and
    /// summed. Defaults to true.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub copy_files: Option<bool>,
}

/// The publishers in a source's last harvest.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct SourcePublishers {
    /// The counts, for a listed source.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub listing: Option<ListingCounts>,
    /// A warning: the largest other publishers whose datasets count as the agency's own, because
    /// nobody has set `listed`.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub other_publishers: Vec<PublisherCount>,
    /// The published entries that the source names, but did not describe whole. They stay as they were.
    #[serde(default, skip_serializing_if = "is_zero")]
    #[doc(hidden)]
    pub undescribed: u64,
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
const fn is_zero(count: &u64) -> bool {
    *count == 0
}

/// The numbers of datasets in a listed source that were listed and left out.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ListingCounts {
    /// The datasets that are listed.
    pub datasets: u64,
    /// Their publishers.
    pub organisations: u64,
    /// The datasets that are left out because they are this agency's, or a member publishes them.
    pub of_members: u64,
    /// The datasets that the choice of publishers leaves out.
    pub excluded: u64,
    /// The datasets that are left out because they are listed under another IRI.
    #[serde(default, skip_serializing_if = "is_zero")]
    #[doc(hidden)]
    pub repeated: u64,
    /// The listed datasets whose publisher has no name. Its number or a host name stands in for it.
    pub unnamed: u64,
    /// The selected or excluded publishers that the source does not have.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub unmatched: Vec<String>,
}

/// A publisher in a catalogue.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct PublisherCount {
    /// Its name.
    pub name: String,
    /// The number of its datasets.
    pub datasets: u64,
}

/// `POST /api/v1/source-previews`: a first look at a catalogue.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct CataloguePreview {
    /// The number of its datasets.
    pub datasets: u64,
    /// The titles of the first few.
    pub titles: Vec<String>,
    /// Its publishers other than the agency, the largest first.
    pub other_publishers: Vec<PublisherCount>,
}

/// The fields of an entry that a member lists for another organisation.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct EntryListing {
    /// The name of the member that lists it. `publisher` names the organisation that it belongs to.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub listed_by: Option<String>,
    /// The IRIs of the specifications that the lister, not the publisher, has attached it to.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub attached_to: Vec<String>,
}

/// `GET /api/v1/organisations`: the organisations whose datasets members list.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct OrganisationList {
    /// The organisations, those with the most datasets first.
    pub organisations: Vec<ListedOrganisation>,
    /// The names that this node's agency has stated to be those of one organisation.
    pub aliases: Vec<OrganisationAlias>,
    /// The members that publish datasets which this node's agency lists, and that await its answer.
    pub claims: Vec<MemberClaim>,
}

/// An organisation whose datasets are listed.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ListedOrganisation {
    /// Its name.
    pub name: String,
    /// Its organisation number.
    pub number: Option<String>,
    /// Its code, if it is a known municipality.
    pub municipality: Option<String>,
    /// The number of its datasets, at the member that lists the most.
    pub datasets: u64,
    /// The names of the members that list it.
    pub listed_by: Vec<String>,
    /// The name of the member that has its number or name, or that a lister has confirmed it to be.
    pub member: Option<String>,
    /// Its e-mail address.
    pub email: Option<String>,
    /// Its home page.
    pub homepage: Option<String>,
}

/// `POST /api/v1/organisations/aliases`: a statement that two names are one organisation.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct OrganisationAlias {
    /// A name that the agency's entries use.
    pub name: String,
    /// The name to show instead. Null takes the statement back.
    pub same_as: Option<String>,
}

/// A member that publishes, as its own, datasets that are listed under an organisation.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct MemberClaim {
    /// The member's id.
    pub member: String,
    /// The member's name.
    pub member_name: String,
    /// The name of the listed organisation.
    pub organisation: String,
    /// The number of those datasets.
    pub datasets: u64,
    /// Whether the member has the organisation's number or name. Members state those themselves.
    pub is_likely: bool,
}

/// `POST /api/v1/organisations/confirmations`: whether a member is a listed organisation.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct MemberConfirmation {
    /// The member's id or name.
    pub member: String,
    /// The listed organisation. It is needed only if the member publishes datasets of several.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub organisation: Option<String>,
    /// True if the member is not that organisation. The listings then stay.
    #[serde(default)]
    pub deny: bool,
}

/// `POST /api/v1/organisations/exclusions`: an organisation to stop listing.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct OrganisationExclusion {
    /// Its name, organisation number or IRI. The id or the IRI of a dataset excludes only that.
    pub organisation: String,
}

/// `POST /api/v1/organisations/takeovers`: takes over the datasets that others list for the agency.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
#[doc(hidden)]
pub struct Takeover {
    /// The URL of the catalogue that has them, unless the agency publishes them already.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address: Option<String>,
}

/// The result of a takeover.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
#[doc(hidden)]
pub struct TakeoverReport {
    /// The id of the source, if a URL was given.
    pub source: Option<String>,
    /// The number of listed datasets that the agency now publishes itself.
    pub datasets: u64,
    /// Those that have got specifications or mappings from their listings.
    pub attached: u64,
    /// Those whose files are yet to be fetched. Link checking is turned on for them.
    pub without_files: u64,
    /// The number of its listed datasets that the agency does not publish.
    pub unmatched: u64,
    /// The names of the listers that have yet to confirm the agency.
    pub awaited_listers: Vec<String>,
}

/// The result of a confirmation or an exclusion.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct OrganisationReport {
    /// The name of the organisation.
    pub organisation: String,
    /// The number of listed datasets that were withdrawn.
    pub withdrawn: u64,
    /// Those of them that had files, and that lead to a member's dataset which has none.
    pub without_rows: u64,
    /// The listings that stay until the member's datasets have files and follow the same specifications.
    pub waiting: u64,
    /// The other listings that stay, because the member has no dataset with their IRI, identifier or
    /// download URL.
    pub unmatched: u64,
    /// After an exclusion, the names of the other members that still list the organisation.
    pub also_listed_by: Vec<String>,
}

/// The progress of copying the files of the datasets that the agency lists.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ListedFiles {
    /// The links that may lead to files. Each is in one of the next six counts.
    pub links: u64,
    /// The links whose files are copied.
    pub copied: u64,
    /// The links that have not been fetched yet.
    pub waiting: u64,
    /// The links that failed, or whose files the publisher has taken down.
    pub broken: u64,
    /// The links without an open licence, or with an unclear access mark. They are not fetched.
    pub not_open: u64,
    /// The links whose files do not fit the disk budget or the quota of records.
    pub no_room: u64,
    /// The links that lead to web pages, or to files that may be private, failed or too large.
    pub not_copied: u64,
    /// The copied files whose cell values can be searched on this node.
    pub searchable: u64,
    /// The disk space of the copied files, in bytes.
    pub bytes: u64,
    /// The budget for that.
    pub bytes_max: u64,
    /// The bytes that were downloaded in the last 24 hours.
    pub daily_bytes: u64,
    /// The budget for that.
    pub daily_bytes_max: u64,
}

/// `GET /api/v1/attachment-candidates`: listed datasets that resemble a specification.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct CandidateList {
    /// The candidates, the closest first.
    pub candidates: Vec<AttachmentCandidate>,
}

/// A dataset that the agency lists, with a specification that its columns resemble.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct AttachmentCandidate {
    /// The dataset's id.
    pub dataset: String,
    /// Its title.
    pub title: String,
    /// Its publisher.
    pub publisher: String,
    /// The specification's id.
    pub specification: String,
    /// The specification's title.
    pub specification_title: String,
    /// How many of the specification's columns the dataset has.
    pub matched: u64,
    /// How many columns the specification has.
    pub columns: u64,
}

/// `POST /api/v1/attachments`: attaches a listed dataset to a specification.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct NewAttachment {
    /// The dataset's id or IRI.
    pub dataset: String,
    /// The specification's id or IRI.
    pub specification: String,
    /// Headings in the dataset's files, each with the column of the specification that it serves.
    /// Columns with matching names need none.
    #[serde(skip_serializing_if = "BTreeMap::is_empty", default)]
    pub columns: BTreeMap<String, String>,
}

/// The result of attaching or detaching a listed dataset.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct AttachmentReport {
    /// The dataset's id.
    pub dataset: String,
    /// The IRIs of the specifications that it is now attached to.
    pub attached_to: Vec<String>,
    /// The number of its files whose columns fit the specification.
    pub fitting_files: u64,
    /// The specification's columns that none of its files has.
    pub missing_columns: Vec<String>,
}
