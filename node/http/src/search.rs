//! The results of a dataset search as JSON, for the API and for assistants.

use dela_protocol::api::{Extended, SearchPage};
use dela_search::{Unmatched, WordNotices};
use serde::Serialize;
use utoipa::ToSchema;

use self::values::MatchingValues;
use crate::app::App;
use crate::error::{ApiError, ApiResult};
use crate::request::lists::search_request;
use crate::request::{Parameters, blocking};

pub mod values;

/// The fields that a page of results has gained since its release.
pub(crate) type SearchDetails = Extended<SearchNotices, MatchingValues>;

/// Remarks on the words and the filters of a search.
#[derive(Debug, Default, Serialize, ToSchema)]
pub(crate) struct SearchNotices {
    /// The first five filter values that no entry on this node has.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    unmatched_filters: Vec<UnmatchedFilter>,
    /// The words of the query that no entry on this node matches.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    unmatched_words: Vec<String>,
    /// Another query, with the nearest known words. Unlike `corrected`, it was not searched for.
    #[serde(skip_serializing_if = "Option::is_none")]
    did_you_mean: Option<String>,
}

/// A filter value that no entry has.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct UnmatchedFilter {
    /// The name of the filter's parameter.
    filter: String,
    /// The value, as its key or code if it has one.
    value: String,
    /// Up to three similar values that entries have, the closest first.
    suggestions: Vec<String>,
}

impl From<Unmatched> for UnmatchedFilter {
    fn from(Unmatched { term, value, suggestions, .. }: Unmatched) -> Self {
        Self { filter: term.name().to_owned(), value, suggestions }
    }
}

/// Runs the search in `parameters`.
pub(crate) async fn search(
    app: App,
    mut parameters: Parameters,
) -> ApiResult<Extended<SearchPage, SearchDetails>> {
    // The released enum of sort orders cannot grow, so `sort=id` is taken out before the rest is parsed.
    let is_by_id = parameters.clone().one("sort")?.as_deref() == Some("id");
    if is_by_id {
        parameters.many("sort");
    }
    let request = search_request(&mut parameters)?;
    parameters.finish()?;
    blocking(move || {
        let (page, values, words) = if is_by_id {
            (app.index.search_by_id(&request)?, Vec::new(), WordNotices::default())
        } else {
            dela_core::values::search(&app.index, &request)?
        };
        let unmatched = app.index.unmatched_filters(&request.filters, page.total)?;
        let unmatched_filters = unmatched.into_iter().map(UnmatchedFilter::from).collect();
        let notices = SearchNotices {
            unmatched_filters,
            unmatched_words: words.unmatched,
            did_you_mean: words.suggested,
        };
        let details = Extended { base: notices, more: MatchingValues::new(values) };
        Ok::<_, ApiError>(Extended { base: page, more: details })
    })
    .await
}
