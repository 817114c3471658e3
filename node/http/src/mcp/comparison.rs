//! The tool that compares the publishers of a combined table.

use std::sync::Arc;

use dela_core::tables::comparison::ComparedAs;
use rmcp::model::Tool;
use serde::Deserialize;
use serde_json::json;

use super::arguments::string_schema;
use super::reply::{LIST_BYTES_MAX, Reply, ToolError, take_within_bytes};
use super::rows::{self, TableQuery};
use super::server::{Server, read_only_tool};
use super::source::merge_objects;
use super::{specification, table};
use crate::request::table::{TableRequest, VERSION};
use crate::tables::combined_path;
use crate::tables::comparison::{COMPARED_AS, MEASURE, SIMILAR_TO};
use crate::url;

pub(super) const NAME: &str = "compare_publishers";

const DESCRIPTION: &str = "Gives one figure for each municipality, region or agency in a combined \
    table: a total, that total per inhabitant, its share in per cent, or its change in per cent from \
    the same days a year earlier. Prefer it to a join with a population table. A publisher without \
    a value cannot be compared; never report it as zero. Example: {\"specification\": \"…\", \
    \"as\": \"per-inhabitant\", \"filters\": [{\"column\": \"datum\", \"value\": \"2025\"}]}";

pub(super) fn tool() -> Tool {
    let query = rows::query_properties();
    let properties = json!({
        "as": {
            "type": "string",
            "enum": ComparedAs::NAMED.map(|(name, _)| name),
            "description": "The default is total.",
        },
        "measure": string_schema("Such as belopp__sum or __count. The default is the main sum."),
        "similar_to": string_schema("Keep only this publisher and the ten closest in population."),
        "filters": query["filters"],
        "search": query["search"],
        "offset": query["offset"],
        "complete": query["complete"],
        "strict": query["strict"],
        "version": string_schema("Only for a next page: copy it from next."),
    });
    read_only_tool(NAME, "Compare publishers", DESCRIPTION, specification::schema(properties))
}

#[derive(Debug, Deserialize)]
pub(super) struct Arguments {
    specification: String,
    #[serde(rename = "as")]
    compared_as: Option<String>,
    measure: Option<String>,
    similar_to: Option<String>,
    version: Option<String>,
    #[serde(flatten)]
    query: TableQuery,
}

pub(super) async fn run(server: &Server, arguments: Arguments) -> Result<Reply, ToolError> {
    let mut parameters = super::link::Link::read(&arguments.specification)?.filters;
    parameters.extend(arguments.query.parameters()?);
    let comparison = [
        (COMPARED_AS, arguments.compared_as),
        (MEASURE, arguments.measure),
        (SIMILAR_TO, arguments.similar_to),
    ];
    for (name, value) in comparison {
        if let Some(value) = value {
            parameters.push((name.to_owned(), value));
        }
    }

    let combined = specification::find(server, &arguments.specification).await?;
    let link = |path: &str| {
        server
            .base_url
            .of(&url::with_query(path, parameters.iter().map(|(name, value)| (&**name, &**value))))
    };
    let urls = json!({
        "page_url": link(&format!("/specification/{}/compare", combined.specification.id)),
        "api_url": link(&combined_path(&combined, "comparison")),
    });

    if let Some(version) = arguments.version {
        parameters.push((VERSION.to_owned(), version));
    }
    let table_request = TableRequest { rest: parameters, ..TableRequest::default() };
    let compared = server.app.compare_publishers(Arc::clone(&combined), table_request).await?;

    let total = compared.figures.len();
    let offset = arguments.query.offset;
    let remaining_figures = compared.figures.iter().skip(offset).map(|figure| json!(figure));
    let figures = take_within_bytes(remaining_figures, LIST_BYTES_MAX);
    let end = offset.saturating_add(figures.len());

    let data = json!({
        "measure": compared.measure,
        "figures": figures,
        "earlier_days": compared.earlier_days,
        "population": compared.population,
        "basis": rows::basis_of(compared.basis),
        "warnings": table::warnings(&compared.warnings),
        "source": merge_objects(specification::source(server, &combined), urls),
    });
    let reply = Reply::new(total, data)
        .note_if(!compared.warnings.is_empty(), rows::NOTE_WARNINGS)
        .with_next((end < total).then(|| json!({ "offset": end, "version": combined.version })));
    Ok(specification::annotate(reply, &combined))
}
