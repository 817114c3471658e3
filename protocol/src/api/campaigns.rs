//! Campaigns, and who has joined them.

use serde::{Deserialize, Serialize};

/// `POST /api/v1/campaigns`: a campaign to announce.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct NewCampaign {
    /// The specification's id or IRI.
    pub specification: String,
    /// The title.
    pub title: String,
    /// Why the data are wanted.
    #[serde(default)]
    pub description: String,
    /// The last day, as in `2027-03-31`, or a month, which stands for its last day.
    pub deadline: String,
    /// Whether it concerns municipalities only, and not all members.
    #[serde(default)]
    pub municipalities: bool,
}

/// `GET /api/v1/campaigns`: all campaigns.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct CampaignList {
    /// The running ones by deadline, and then those that have ended.
    pub campaigns: Vec<CampaignSummary>,
}

/// A member's call on others to follow a specification by a date.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct CampaignSummary {
    /// Its id.
    pub id: String,
    /// Its author's id.
    pub agency: String,
    /// Its author's name.
    pub agency_name: String,
    /// The specification's id.
    pub specification: String,
    /// The title.
    pub title: String,
    /// Why the data are wanted.
    pub description: String,
    /// The last day.
    pub deadline: String,
    /// Whether it concerns municipalities only, and not all members.
    pub municipalities: bool,
}

/// `GET /api/v1/campaigns/{id}`: who has joined a campaign, and who is missing.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct CampaignProgress {
    /// The campaign.
    pub campaign: CampaignSummary,
    /// Those that share a table that follows the specification, the newest first.
    pub joined: Vec<CampaignParty>,
    /// The members that it concerns, and that have not joined.
    pub missing: Vec<CampaignParty>,
    /// The missing municipalities that are neither members nor listed.
    pub outside: Vec<CampaignParty>,
    /// Those that have a dataset for the specification, but share no rows. They have not joined.
    #[serde(default)]
    pub describing: Vec<CampaignParty>,
    /// The organisations that are not members, but whose tables a member lists. They have not joined.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub listed: Vec<CampaignParty>,
}

/// An organisation that a campaign concerns.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct CampaignParty {
    /// Its name.
    pub name: String,
    /// Its municipality code, if the name is that of a known one.
    pub municipality: Option<String>,
    /// The month by which signed records show that it had joined.
    pub since: Option<String>,
    /// The id of a dataset with which it joined.
    pub dataset: Option<String>,
    /// The member that signed the dataset, if that is another organisation.
    pub via: Option<String>,
    /// Its id, if it is a member that has not joined.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[doc(hidden)]
    pub agency: Option<String>,
    /// Its e-mail address, if it is such a member and has published one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[doc(hidden)]
    pub email: Option<String>,
}
