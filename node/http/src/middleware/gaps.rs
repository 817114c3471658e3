//! The header that names the records which the node lacks, on responses that cover whole catalogues.
//!
//! RDF, CSV and feeds have no place for a warning, so the header is the same for all formats.

use axum::extract::{Request, State};
use axum::http::{HeaderName, StatusCode};
use axum::middleware::Next;
use axum::response::Response;
use dela_core::query::Index;
use dela_core::query::gaps::Gap;
use dela_protocol::id::AgencyId;

use crate::app::App;
use crate::response::set_header;

const HEADER: HeaderName = HeaderName::from_static("x-records-missing");

/// The most gaps in the header. Reverse proxies allow 4 KiB for all headers.
const LISTED_MAX: usize = 10;

/// Middleware that sets the header.
pub(crate) async fn mark(State(app): State<App>, request: Request, next: Next) -> Response {
    let uri = request.uri();
    let agencies = covered_agencies(&app.index, uri.path(), uri.query().unwrap_or_default());
    // Records that arrive during the request may be too late for its response.
    let gaps = agencies.map_or_default(|agencies| app.index.gaps_among(&agencies));
    let mut response = next.run(request).await;
    let status = response.status();
    if !gaps.is_empty() && (status.is_success() || status == StatusCode::NOT_MODIFIED) {
        set_header(&mut response, HEADER, &header_value(&gaps));
    }
    response
}

/// Returns the agencies whose whole catalogues a response covers. An empty list stands for all.
fn covered_agencies(index: &Index, path: &str, query: &str) -> Option<Vec<AgencyId>> {
    // `None` means that the response covers no whole catalogue, and an empty list that it covers all.
    let segments: Vec<&str> = path.split('/').skip(1).collect();
    match *segments {
        ["datasets", "dcat"] | ["data.json"] if query.contains("agency=") => {
            Some(agencies_in_query(query))
        }
        ["datasets", "dcat"] | ["data.json"] | ["api", "v1", "inventory"] => {
            Some(vec![index.own()])
        }
        ["api", "v1", "agencies", agency, "catalogue"] => Some(parse_agency_ids([agency])),
        [
            "api",
            "v1",
            "datasets" | "datasets.csv" | "report" | "report.csv" | "quality" | "notes",
        ]
        | ["api", "v1", "insight" | "campaigns" | "notices" | "members.csv", ..]
        | ["insight", _] => Some(agencies_in_query(query)),
        // Any agency may have counted the use of another's data.
        ["api", "v1", "counts" | "federation" | "specifications"]
        | ["api", "v1", "counts", "searches"]
        | ["feed" | "sitemap" | "sitemap.xml", ..] => Some(Vec::new()),
        ["api", "3", "action", action] | ["api", "action", action] => {
            is_ckan_listing(action).then(Vec::new)
        }
        [name] if name == "catalog" || name.starts_with("catalog.") => {
            Some(agencies_in_query(query))
        }
        _ => None,
    }
}

/// Returns whether a CKAN action lists or counts the datasets of all agencies.
pub(crate) fn is_ckan_listing(action: &str) -> bool {
    matches!(
        action,
        "package_search"
            | "package_list"
            | "current_package_list_with_resources"
            | "resource_search"
            | "organization_list"
            | "organization_show"
            | "group_list"
            | "group_show"
            | "group_package_show"
            | "tag_list"
            | "tag_show"
    )
}

fn agencies_in_query(query: &str) -> Vec<AgencyId> {
    let parameters = form_urlencoded::parse(query.as_bytes());
    parse_agency_ids(parameters.filter(|(name, _)| name == "agency").map(|(_, value)| value))
}

/// Parses full ids. A name or a prefix may mean an agency that is missing altogether, so it gives
/// an empty list, which stands for all.
pub(crate) fn parse_agency_ids(names: impl IntoIterator<Item = impl AsRef<str>>) -> Vec<AgencyId> {
    let parsed: Result<_, _> = names.into_iter().map(|name| name.as_ref().parse()).collect();
    parsed.unwrap_or_default()
}

fn header_value(gaps: &[Gap]) -> String {
    let listed = gaps.iter().take(LISTED_MAX).map(|gap| {
        let agency = gap.agency.map_or_else(|| "*".to_owned(), |agency| agency.to_string());
        format!("{agency}={}", gap.reason.code())
    });
    let more = (gaps.len() > LISTED_MAX).then(|| "...".to_owned());
    listed.chain(more).collect::<Vec<_>>().join(", ")
}
