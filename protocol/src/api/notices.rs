//! Notices to all members.

use serde::{Deserialize, Serialize};

/// `POST /api/v1/notices`: a notice to post.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
#[doc(hidden)]
pub struct NewNotice {
    /// The title.
    pub title: String,
    /// The day that it is about, as in `2027-03-31`. It is shown until that day has ended.
    pub day: String,
    /// The details, such as the time and the place.
    #[serde(default)]
    pub text: String,
}

/// `GET /api/v1/notices`: the notices whose day has not passed.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
#[doc(hidden)]
pub struct NoticeList {
    /// The notices, by day.
    pub notices: Vec<NoticeSummary>,
}

/// A member's message to all others about a day.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
#[doc(hidden)]
pub struct NoticeSummary {
    /// Its id.
    pub id: String,
    /// Its author's id.
    pub agency: String,
    /// Its author's name.
    pub agency_name: String,
    /// The title.
    pub title: String,
    /// The day that it is about.
    pub day: String,
    /// The details.
    pub text: String,
}
