//! The tool that runs SQL.

use dela_core::tables::sql::TABLES_MAX;
use dela_protocol::api::{SqlQuery, SqlSource};
use rmcp::model::{JsonObject, Tool};
use serde::Deserialize;
use serde_json::{Value, json};

use super::arguments::{object_schema, string_schema};
use super::reply::{Reply, ToolError, excerpt};
use super::rows::{self, TableQuery};
use super::server::{Server, read_only_tool};
use super::source::merge_objects;
use super::table::Location;
use crate::error::ApiError;
use crate::paths;
use crate::request::blocking_query;
use crate::tables::sql::link;

pub(super) const NAME: &str = "query_sql";

/// The most bytes of the files that are listed for one table.
const FILES_BYTES_MAX: usize = 1024;

const DESCRIPTION: &str = "Runs one SELECT statement on tables of any publishers, for joins, ratios, \
    medians and ranks. Get the column names from get_dataset or get_specification first. The dialect \
    is Apache DataFusion's, which is close to PostgreSQL's; / never truncates, and sums are exact. \
    Example: {\"sql\": \"SELECT p.kommun, sum(l.belopp) / p.invanare AS kr FROM ledger l JOIN \
    population p ON p.kommunkod = l.kommun_id AND p.ar = year(l.datum) WHERE p.ar = 2025 GROUP BY \
    p.kommun, p.invanare ORDER BY kr DESC\", \"tables\": [{\"name\": \"ledger\", \
    \"specification\": \"…\"}, {\"name\": \"population\", \"dataset\": \"…\"}]}";

pub(super) fn tool() -> Tool {
    let table = json!({
        "name": string_schema("The table's name in the statement."),
        "dataset": string_schema("The dataset's id from search_datasets, or its IRI."),
        "specification": string_schema("In place of dataset: the id of a specification."),
        "version": string_schema("The version that the specification's table must have."),
    });
    let table = object_schema(&["name"], merge_objects(Location::properties(), table));
    let paging = rows::query_properties();
    let properties = json!({
        "sql": string_schema("One SELECT statement."),
        "tables": {
            "type": "array", "items": table, "maxItems": TABLES_MAX,
            "description": "The tables that it reads.",
        },
        "limit": paging["limit"],
        "offset": paging["offset"],
        "complete": paging["complete"],
        "strict": paging["strict"],
    });
    read_only_tool(NAME, "Run SQL", DESCRIPTION, object_schema(&["sql", "tables"], properties))
}

#[derive(Debug, Deserialize)]
pub(super) struct Arguments {
    sql: String,
    tables: Vec<NamedTable>,
    #[serde(flatten)]
    page: TableQuery,
}

#[derive(Debug, Deserialize)]
struct NamedTable {
    name: String,
    #[serde(flatten)]
    fields: JsonObject,
}

pub(super) async fn run(
    server: &Server,
    Arguments { sql, tables, page }: Arguments,
) -> Result<Reply, ToolError> {
    let mut query = SqlQuery::default();
    query.sql = sql;
    for NamedTable { name, fields } in tables {
        let table = serde_json::from_value(fields.into()).map_err(|error| {
            ApiError::bad_request(error.to_string(), "see the tool's input schema")
        })?;
        if query.tables.insert(name, table).is_some() {
            return Err(ToolError::invalid("two tables have the same name", "rename one"));
        }
    }

    let result = server.app.sql_result(query.clone(), page.needs_all_rows()).await?;
    let sources = result.sql().map_or(&[][..], |sql| &sql.sources);
    let source = json!({
        "tables": sources.iter().map(describe).collect::<Vec<_>>(),
        "page_url": server.base_url.of(&link("/sql", &query, &[])),
        "api_url": server.base_url.of(&link(paths::SQL, &query, &[])),
    });
    let source =
        merge_objects(source, rows::csv_urls(server, &result, paths::SQL, &query.parameters()));

    let (request, conditions) = page.request(&result, page.parameters()?, None)?;
    let is_partial = result.is_partial();
    let reply = blocking_query(move || rows::read_page(&result, &request, &conditions))
        .await?
        .into_reply(&page, &source, json!({}));
    Ok(reply.note_if(is_partial, "A table is partial, so counts and sums may be too low. Say so."))
}

fn describe(SqlSource { name, title, rows, .. }: &SqlSource) -> Value {
    let files = rows.editions.iter().map(|edition| {
        json!({
            "publisher": edition.origin.publisher,
            "file": edition.file,
            "edition_date": edition.issued_at,
        })
    });
    json!({
        "name": name,
        "title": title,
        "partial": rows.partial,
        "version": rows.version,
        "licences": rows.licences,
        "files": excerpt(files, FILES_BYTES_MAX),
    })
}
