//! Client methods for the details of the node's agency, and for its suggestions.

use std::collections::BTreeMap;

use dela_protocol::id::EntityId;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use ureq::http::Method;

use super::{ApiResult, Client, flag_parameter};

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct SuggestionList {
    pub(crate) suggestions: Vec<Suggestion>,
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Suggestion {
    pub(crate) id: String,
    pub(crate) title: String,
    pub(crate) reason: String,
    pub(crate) action: String,
    pub(crate) target: Option<EntityId>,
    pub(crate) dismissed: bool,
}

impl Client {
    /// `/api/v1/agency`: returns the agency's details, after any changes.
    pub(crate) fn agency_details(&self, changes: &BTreeMap<&str, &str>) -> ApiResult<Value> {
        if changes.is_empty() {
            return self.call(Method::GET, &["agency"], &[]);
        }
        self.call_with(Method::PATCH, &["agency"], &[], changes)
    }

    /// `GET /api/v1/suggestions`: lists the suggestions.
    pub(crate) fn suggestions(&self, all: bool, language: &str) -> ApiResult<SuggestionList> {
        let mut query = vec![("language", language)];
        query.extend(flag_parameter("all", all));
        self.call(Method::GET, &["suggestions"], &query)
    }

    /// `PATCH /api/v1/suggestions/{id}`: dismisses a suggestion, or brings it back.
    pub(crate) fn set_dismissed(&self, id: &str, dismissed: bool) -> ApiResult<Suggestion> {
        self.call_with(Method::PATCH, &["suggestions", id], &[], &json!({ "dismissed": dismissed }))
    }
}
