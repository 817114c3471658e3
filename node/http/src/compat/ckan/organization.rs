//! CKAN organisations (agencies and listed publishers), groups (themes) and licences.

use dela_catalogue::vocabulary::ckan::{self, LICENCES, ListedLicence};
use dela_catalogue::vocabulary::{self, Concept, THEMES};
use dela_core::query::Agency;
use serde::Serialize;

use super::package::format_time;

/// An organisation, as embedded in a package.
///
/// udata's schema requires each of these fields.
#[derive(Debug, Clone, Default, Serialize)]
pub(super) struct OrganizationBrief {
    pub(super) id: String,
    pub(super) name: String,
    pub(super) title: String,
    description: String,
    created: String,
    image_url: String,
    is_organization: bool,
    state: &'static str,
    #[serde(rename = "type")]
    kind: &'static str,
    approval_status: &'static str,
    revision_id: String,
    revision_timestamp: String,
}

impl OrganizationBrief {
    /// Describes an agency as an organisation.
    pub(super) fn new(agency: &Agency) -> Self {
        let id = ckan::uuid(agency.id.as_bytes());
        Self {
            name: agency.package_name(),
            title: agency.profile.name.clone(),
            description: agency.profile.homepage.clone().unwrap_or_default(),
            created: format_time(agency.signed_at),
            image_url: String::new(),
            is_organization: true,
            state: "active",
            kind: "organization",
            approval_status: "approved",
            revision_id: id.clone(),
            revision_timestamp: format_time(agency.signed_at),
            id,
        }
    }
}

/// An organisation with all its fields.
#[derive(Debug, Clone, Default, Serialize)]
pub(super) struct Organization {
    #[serde(flatten)]
    pub(super) brief: OrganizationBrief,
    display_name: String,
    image_display_url: String,
    pub(super) package_count: u64,
    num_followers: u64,
    users: [(); 0],
    groups: [(); 0],
    tags: [(); 0],
    extras: Vec<OrganizationExtra>,
}

/// A property for which CKAN has no field.
#[derive(Debug, Clone, Serialize)]
struct OrganizationExtra {
    key: &'static str,
    value: String,
    state: &'static str,
}

impl Organization {
    /// Describes an agency that has `package_count` packages.
    pub(super) fn new(agency: &Agency, package_count: u64) -> Self {
        let extra = |key, value: Option<String>| {
            value.map(|value| OrganizationExtra { key, value, state: "active" })
        };
        let extras = [
            extra("dela_agency", (!agency.is_listed()).then(|| agency.id.to_string())),
            extra("homepage", agency.profile.homepage.clone()),
            extra("publisher_type", agency.profile.agent_type.clone()),
        ];
        Self {
            brief: OrganizationBrief::new(agency),
            display_name: agency.profile.name.clone(),
            package_count,
            extras: extras.into_iter().flatten().collect(),
            ..Self::default()
        }
    }
}

/// Returns the id of a theme's group. CKAN requires a UUID to create a group. The id is the same on
/// every node, so that a portal that harvests several nodes gets one group for each theme.
fn group_id(theme: &Concept) -> String {
    let iri = vocabulary::theme_iri(theme.code).unwrap_or_default();
    ckan::uuid(blake3::hash(iri.as_bytes()).as_bytes())
}

/// Finds the theme of a group by the group's id or name.
pub(super) fn theme_of(group: &str) -> Option<&'static Concept> {
    vocabulary::theme(group)
        .or_else(|| THEMES.iter().find(|theme| group_id(theme).eq_ignore_ascii_case(group)))
}

/// A group: one of the EU's data themes.
#[derive(Debug, Clone, Default, Serialize)]
pub(super) struct Group {
    pub(super) id: String,
    pub(super) name: String,
    pub(super) title: String,
    display_name: String,
    description: String,
    image_display_url: String,
}

impl Group {
    /// Describes a theme as a group.
    pub(super) fn new(theme: &Concept) -> Self {
        Self {
            id: group_id(theme),
            name: theme.code.to_lowercase(),
            title: theme.swedish.to_owned(),
            display_name: theme.swedish.to_owned(),
            description: theme.english.to_owned(),
            image_display_url: String::new(),
        }
    }
}

/// A group with all its fields.
#[derive(Debug, Clone, Default, Serialize)]
pub(super) struct GroupInFull {
    #[serde(flatten)]
    pub(super) group: Group,
    pub(super) package_count: u64,
    image_url: String,
    is_organization: bool,
    state: &'static str,
    #[serde(rename = "type")]
    kind: &'static str,
    approval_status: &'static str,
    num_followers: u64,
    users: [(); 0],
    groups: [(); 0],
    tags: [(); 0],
    extras: [(); 0],
}

impl GroupInFull {
    /// Describes a theme that has `package_count` packages.
    pub(super) fn new(theme: &Concept, package_count: u64) -> Self {
        Self {
            group: Group::new(theme),
            package_count,
            is_organization: false,
            state: "active",
            kind: "group",
            approval_status: "approved",
            ..Self::default()
        }
    }
}

/// An entry of CKAN's licence list, whose flags are strings.
#[derive(Debug, Clone, Serialize)]
pub(super) struct ListedLicenceBody {
    id: &'static str,
    title: &'static str,
    url: &'static str,
    status: &'static str,
    family: &'static str,
    maintainer: &'static str,
    od_conformance: &'static str,
    osd_conformance: &'static str,
    is_generic: &'static str,
    domain_content: &'static str,
    domain_data: &'static str,
    domain_software: &'static str,
}

/// Returns CKAN's list of licences.
pub(super) fn licences() -> Vec<ListedLicenceBody> {
    let body = |licence: &ListedLicence| ListedLicenceBody {
        id: licence.id,
        title: licence.title,
        url: licence.url,
        status: "active",
        family: "",
        maintainer: "",
        od_conformance: if licence.is_open { "approved" } else { "not reviewed" },
        osd_conformance: "not reviewed",
        is_generic: if licence.url.is_empty() { "True" } else { "False" },
        domain_content: if licence.is_open { "True" } else { "False" },
        domain_data: if licence.is_open { "True" } else { "False" },
        domain_software: "False",
    };
    LICENCES.iter().map(body).collect()
}
