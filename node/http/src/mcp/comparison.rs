//! The tool that compares the publishers of a combined table.

use std::sync::Arc;

use dela_core::tables::comparison::ComparedAs;
use rmcp::model::Tool;
use serde::Deserialize;
use serde_json::json;

use super::arguments::string_schema;
use super::reply::{LIST_BYTES_MAX, Reply, ToolError, fit};
use super::rows::{self, TableQuery};
use super::server::{Server, read_only_tool};
use super::source::merge;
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
    let mut rest = arguments.query.parameters()?;
    let comparison = [
        (COMPARED_AS, arguments.compared_as),
        (MEASURE, arguments.measure),
        (SIMILAR_TO, arguments.similar_to),
    ];
    for (name, value) in comparison {
        if let Some(value) = value {
            rest.push((name.to_owned(), value));
        }
    }

    let found = specification::find(server, &arguments.specification).await?;
    let link = |path: &str| {
        server.here.of(&url::with_query(path, rest.iter().map(|(name, value)| (&**name, &**value))))
    };
    let urls = json!({
        "page_url": link(&format!("/specification/{}/compare", found.specification.id)),
        "api_url": link(&combined_path(&found, "comparison")),
    });

    if let Some(version) = arguments.version {
        rest.push((VERSION.to_owned(), version));
    }
    let question = TableRequest { rest, ..TableRequest::default() };
    let result = server.app.compare_publishers(Arc::clone(&found), question).await?;

    let total = result.figures.len();
    let figures = fit(
        result.figures.iter().skip(arguments.query.offset).map(|figure| json!(figure)),
        LIST_BYTES_MAX,
    );
    let end = arguments.query.offset.saturating_add(figures.len());

    let data = json!({
        "measure": result.measure,
        "figures": figures,
        "earlier_days": result.earlier_days,
        "population": result.population,
        "basis": rows::basis_of(result.basis),
        "warnings": table::warnings(&result.warnings),
        "source": merge(specification::source(server, &found), urls),
    });
    let reply = Reply::new(total, data)
        .note_if(!result.warnings.is_empty(), rows::NOTE_WARNINGS)
        .with_next((end < total).then(|| json!({ "offset": end, "version": found.version })));
    Ok(specification::annotate(reply, &found))
}
