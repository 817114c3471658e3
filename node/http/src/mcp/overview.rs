//! The tool that describes the whole catalogue: its agencies, themes and counts.

use dela_core::query::{AgencyRequest, SearchRequest};
use dela_protocol::api::{AgencySort, DatasetKind, Facet, FacetValue};
use dela_protocol::id::AgencyId;
use dela_search::{Filter, Filters, Term, kind_name};
use rmcp::model::Tool;
use serde::Deserialize;
use serde_json::{Value, json};

use super::arguments::{object_schema, string_schema};
use super::reply::{Reply, ToolError, excerpt};
use super::server::{Server, read_only_tool};
use crate::error::ApiError;
use crate::request::blocking;

pub(super) const NAME: &str = "get_overview";

/// The number of agencies on a page, which takes about 5 KiB.
const AGENCIES: usize = 40;

/// The maximum size of a facet. It fits all themes, and the common formats and licences.
const FACET_BYTES_MAX: usize = 1_200;

pub(super) fn tool() -> Tool {
    let description = "Shows what this open-data catalogue holds: the number of datasets (total), \
        how many have tables that query_rows can read, the agencies that publish them (largest \
        first), and the most common themes, formats, licences and languages. Use it for questions \
        about the catalogue itself, and to find filter values for search_datasets.";
    let properties = json!({
        "after": string_schema("To list more agencies: the value in next."),
    });
    read_only_tool(NAME, "Overview of the catalogue", description, object_schema(&[], properties))
}

#[derive(Debug, Deserialize)]
pub(super) struct Arguments {
    after: Option<String>,
}

pub(super) async fn run(server: &Server, arguments: Arguments) -> Result<Reply, ToolError> {
    let after = arguments.after.filter(|after| !after.is_empty());
    let after: Option<AgencyId> = after.map(|after| after.parse()).transpose().map_err(|_| {
        ToolError::invalid("after is not a cursor", "use the value in the previous result's next")
    })?;

    let index = server.app.index.clone();
    let (federation, datasets_page, agency_page) = blocking(move || {
        let filters = Filters::default().with(Term::Kind, [kind_name(DatasetKind::Dataset)]);
        // Only the total and the facets of this search are used.
        let datasets = SearchRequest { filters, limit: 1, ..SearchRequest::default() };
        let agencies =
            AgencyRequest { state: Vec::new(), sort: AgencySort::Datasets, limit: AGENCIES, after };
        Ok::<_, ApiError>((
            index.federation()?,
            index.search(&datasets)?,
            index.agencies(&agencies)?,
        ))
    })
    .await?;

    let agencies = agency_page.agencies.iter().map(|agency| {
        json!({
            "id": agency.id,
            "name": agency.name,
            "datasets": agency.datasets,
            "state": agency.state,
        })
    });

    let with_tables = facet_values(&datasets_page.facets, Filter::HasTable)
        .first()
        .map_or(0, |value| value.count);
    let data = json!({
        "federation": federation.federation.name,
        "agency_count": federation.agencies,
        "datasets_with_tables": with_tables,
        "agencies": agencies.collect::<Vec<_>>(),
        "themes": facet_excerpt(&datasets_page.facets, Term::Theme),
        "formats": facet_excerpt(&datasets_page.facets, Term::Format),
        "licences": facet_excerpt(&datasets_page.facets, Term::Licence),
        "languages": facet_excerpt(&datasets_page.facets, Term::Language),
        "page_url": server.base_url.of("/"),
        "api_url": server.base_url.of("/api/v1/federation"),
    });
    Ok(Reply::new(datasets_page.total, data)
        .with_next(agency_page.next.map(|after| json!({ "after": after }))))
}

fn facet_values(facets: &[Facet], filter: Filter) -> &[FacetValue] {
    let found = facets.iter().find(|facet| facet.name == filter.name());
    found.map_or(&[], |facet| facet.values.as_slice())
}

fn facet_excerpt(facets: &[Facet], term: Term) -> Value {
    let listed = facet_values(facets, Filter::Term(term)).iter().map(|value| {
        let label = Some(&value.label).filter(|label| **label != value.value);
        json!({ "value": value.value, "label": label, "datasets": value.count })
    });
    excerpt(listed, FACET_BYTES_MAX)
}
