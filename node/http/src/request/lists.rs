//! The URL parameters that search, filter and sort datasets, agencies and notes.

use dela_catalogue::quality::Rating;
use dela_core::query::{AgencyRequest, Index, IndexError, NotesRequest, SearchRequest};
use dela_protocol::api::{AgencySort, AgencyState, DatasetKind, InsightSort, Sort};
use dela_protocol::note::{NoteKind, RequestState};
use dela_search::{Filter, Filters, LISTED_BY, Matching, Term};

use crate::error::ApiResult;
use crate::request::{Parameters, word};

/// The default number of results on a page.
pub(crate) const LIMIT: usize = 20;

/// The maximum number of results on a page. Each takes a read from the store.
pub(crate) const LIMIT_MAX: usize = 100;

/// The values of `match`.
const MATCHINGS: [(&str, Matching); 2] = [("all", Matching::All), ("most", Matching::Most)];

/// The sort orders of datasets.
pub const SORTS: [(&str, Sort); 3] =
    [("relevance", Sort::Relevance), ("modified", Sort::Modified), ("title", Sort::Title)];

pub(crate) const KINDS: [(&str, DatasetKind); 5] = [
    ("dataset", DatasetKind::Dataset),
    ("data_service", DatasetKind::DataService),
    ("dataset_series", DatasetKind::DatasetSeries),
    ("catalogue", DatasetKind::Catalogue),
    ("note", DatasetKind::Note),
];

/// The sort orders of agencies.
pub const AGENCY_SORTS: [(&str, AgencySort); 4] = [
    ("name", AgencySort::Name),
    ("datasets", AgencySort::Datasets),
    ("confirmed", AgencySort::Confirmed),
    ("state", AgencySort::State),
];

/// The states of agencies, the healthy one first.
pub const AGENCY_STATES: [(&str, AgencyState); 5] = [
    ("complete", AgencyState::Complete),
    ("catching_up", AgencyState::CatchingUp),
    ("stale", AgencyState::Stale),
    ("withheld", AgencyState::Withheld),
    ("conflicting", AgencyState::Conflicting),
];

/// The sort orders of the statistics per agency.
pub const INSIGHT_SORTS: [(&str, InsightSort); 5] = [
    ("datasets", InsightSort::Datasets),
    ("name", InsightSort::Name),
    ("points", InsightSort::Points),
    ("high_value", InsightSort::HighValue),
    ("changes", InsightSort::Changes),
];

/// Parses a search: its terms, filters, sort order and paging.
pub fn search_request(parameters: &mut Parameters) -> ApiResult<SearchRequest> {
    let filters = filters(parameters)?;
    Ok(SearchRequest {
        matching: parameters.word("match", &MATCHINGS)?.unwrap_or(Matching::Most),
        sort: parameters.word("sort", &SORTS)?.unwrap_or_default(),
        limit: parameters.limit(LIMIT, LIMIT_MAX)?,
        after: parameters.one("after")?,
        ..filters
    })
}

/// Parses the terms and filters of a search, without its paging.
pub fn filters(parameters: &mut Parameters) -> ApiResult<SearchRequest> {
    let mut filters = Filters::default();
    for term in Term::FACETS.into_iter().chain(Term::BESIDE) {
        let mut values = parameters.many(term.name());
        if matches!(term, Term::Address | Term::Kind | Term::Quality | Term::Api | Term::Note) {
            values = values.iter().map(|word| word.to_lowercase()).collect();
        }
        for value in &values {
            check_filter_value(term, value)?;
        }

        // The index keeps the agency that lists an entry among its agencies, with a prefix.
        if term == Term::Agency {
            values.extend(
                parameters.many("listed_by").iter().map(|name| format!("{LISTED_BY}{name}")),
            );
        }
        filters = filters.with(term, values);
    }

    let has_table = parameters.word(Filter::HasTable.name(), &[("true", ())])?;
    let filters = filters.with_table(has_table.is_some());
    let words = parameters.one("q")?.unwrap_or_default();
    Ok(SearchRequest { words, filters, ..SearchRequest::default() })
}

/// Rejects an unknown value of a filter that has a fixed set of values.
fn check_filter_value(term: Term, value: &str) -> ApiResult<()> {
    match term {
        Term::Kind => word("kind", value, &KINDS).map(|_| ()),
        Term::Quality => word("quality", value, &Rating::ALL.map(|rating| (rating.name(), ()))),
        Term::Api => word("api", value, &[("true", ())]),
        Term::Note => word("note", value, &NoteKind::ALL.map(|kind| (kind.name(), ()))),
        _ => Ok(()),
    }
}

/// The parameters that [`filters`] parses, for the OpenAPI document.
#[derive(utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[expect(dead_code, reason = "the fields exist only for the OpenAPI document")]
pub(crate) struct FilterParameters {
    /// The search terms
    #[param(required = false)]
    q: String,
    /// Filter by agency id, id prefix, name or organisation number (repeatable)
    #[param(required = false)]
    agency: Vec<String>,
    /// Filter by the agency that lists other organisations' entries (repeatable). `agency` finds
    /// only its own
    #[param(required = false)]
    listed_by: Vec<String>,
    /// Filter by EU theme code, such as ENVI (repeatable)
    #[param(required = false)]
    theme: Vec<String>,
    /// Filter by licence, such as CC-BY-4.0 (repeatable)
    #[param(required = false)]
    licence: Vec<String>,
    /// Filter by data format, such as CSV (repeatable)
    #[param(required = false)]
    format: Vec<String>,
    /// Filter by kind of entry (repeatable)
    #[param(required = false)]
    kind: Vec<DatasetKind>,
    /// If true, only entries that are available through an API
    #[param(required = false)]
    api: bool,
    /// If true, only datasets that have a table in a shared file
    #[param(required = false)]
    has_table: bool,
    /// Filter by EU access rights code, such as PUBLIC (repeatable)
    #[param(required = false)]
    access_rights: Vec<String>,
    /// Filter by EU update frequency code, such as MONTHLY (repeatable)
    #[param(required = false)]
    frequency: Vec<String>,
    /// Filter by high-value dataset category code (repeatable)
    #[param(required = false)]
    high_value: Vec<String>,
    /// Filter by EU language code of the data, such as SWE (repeatable)
    #[param(required = false)]
    language: Vec<String>,
    /// Filter by metadata quality: excellent, good, sufficient or bad (repeatable)
    #[param(required = false)]
    quality: Vec<String>,
}

/// Parses the filter, sort order and cursor of a list of agencies.
pub fn agency_request(parameters: &mut Parameters, limit: usize) -> ApiResult<AgencyRequest> {
    let states = parameters.many("state");
    let states = states.iter().map(|state| word("state", state, &AGENCY_STATES));
    Ok(AgencyRequest {
        state: states.collect::<Result<_, _>>()?,
        sort: parameters.word("sort", &AGENCY_SORTS)?.unwrap_or_default(),
        limit,
        after: parameters.parsed("after", "the `next` value of the previous page")?,
    })
}

/// A search for notes whose subjects have not been resolved yet.
#[derive(Debug, Clone, Default)]
pub struct NotesQuery {
    notes: NotesRequest,
    /// The subjects, as the client named them.
    pub about: Vec<String>,
}

impl NotesQuery {
    /// Parses the search from query parameters.
    pub fn read(parameters: &mut Parameters) -> ApiResult<Self> {
        let kinds = parameters.many("kind");
        for kind in &kinds {
            word("kind", kind, &NoteKind::ALL.map(|kind| (kind.name(), ())))?;
        }

        let search = SearchRequest {
            words: parameters.one("q")?.unwrap_or_default(),
            matching: Matching::Most,
            filters: Filters::default()
                .with(Term::Note, kinds)
                .with(Term::Agency, parameters.many("agency")),
            limit: parameters.limit(LIMIT, LIMIT_MAX)?,
            after: parameters.one("after")?,
            ..SearchRequest::default()
        };

        let states = RequestState::ALL.map(|state| (state.name(), state));
        let state = parameters.word("state", &states)?;
        let is_unanswered = parameters.flag("unanswered")?;
        let notes = NotesRequest { search, state, is_unanswered };
        Ok(Self { notes, about: parameters.many("about") })
    }

    /// Resolves the subjects, and returns the request for the index.
    pub fn request(self, index: &Index) -> Result<NotesRequest, IndexError> {
        let about = self.about.iter().map(|name| index.subject_named(name));
        Ok(self.notes.about(about.collect::<Result<Vec<_>, _>>()?))
    }
}
