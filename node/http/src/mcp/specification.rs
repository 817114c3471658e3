//! The tools that find specifications, describe their combined tables and query them.
//!
//! Invariant: a result from a combined table states whether it is partial, and who is missing.

use std::sync::Arc;

use dela_core::combined::CombinedTable;
use dela_core::query::IndexError;
use dela_core::query::specifications::Specification;
use dela_core::tables::OpenTable;
use rmcp::model::Tool;
use serde::Deserialize;
use serde_json::{Value, json};

use super::arguments::{index_schema, object_schema, string_schema};
use super::reply::{LIST_BYTES_MAX, Reply, ToolError, excerpt, take_within_bytes};
use super::rows::{self, TableQuery};
use super::server::{Server, read_only_tool};
use super::source::merge_objects;
use super::table;
use crate::error::ApiResult;
use crate::request::{blocking, blocking_query};
use crate::tables::combined_path;

pub(super) const SEARCH: &str = "search_specifications";
pub(super) const GET: &str = "get_specification";
pub(super) const QUERY: &str = "query_combined_table";

/// The maximum number of specifications in a result. Each may have a page of description.
const FOUND_MAX: usize = 20;

/// The maximum size of the list of editions, of missing datasets or of absent municipalities.
const SOURCES_BYTES_MAX: usize = 4 * 1024;

pub(super) fn search_tool() -> Tool {
    let description = "Finds specifications: common formats in which many agencies publish the \
        same kind of data, such as supplier invoices or bathing places. Each has one combined \
        table with the rows of all of them. Use it for questions that compare or span several \
        municipalities or agencies. Titles are mostly in Swedish; omit query to list all.";
    let properties = json!({
        "query": string_schema("Words in the title, description or columns."),
        "offset": index_schema("The number to skip."),
    });
    read_only_tool(SEARCH, "Find specifications", description, object_schema(&[], properties))
}

/// Returns the schema of the arguments that name a specification, and of `more`.
pub(super) fn schema(more: Value) -> Value {
    let name = json!({ "specification": string_schema(
        "The id from search_specifications, its IRI or its page's URL.",
    ) });
    object_schema(&["specification"], merge_objects(name, more))
}

pub(super) fn get_tool() -> Tool {
    let description = "Describes a specification's combined table: its columns and first rows, who \
        is included and who is missing, its licences and its warnings. total is the number of \
        rows. Call it before query_combined_table.";
    let more = json!({ "column_offset": index_schema("To list more columns: the value in next.") });
    read_only_tool(GET, "Describe a combined table", description, schema(more))
}

pub(super) fn query_tool() -> Tool {
    let description = "Like query_rows, for the rows of all datasets that follow a specification. \
        source_publisher is the municipality or agency of a row, so group by it to compare them. \
        Get the column names from get_specification first. Example, one supplier's payments from \
        each municipality: {\"specification\": \"…\", \"filters\": [{\"column\": \"leverantor\", \
        \"op\": \"contains\", \"value\": \"Skolmat\"}], \"group_by\": [{\"column\": \
        \"source_publisher\"}], \"aggregates\": [{\"function\": \"sum\", \"column\": \"belopp\"}]}";
    let version =
        json!({ "version": string_schema("Fail unless the table still has this version.") });
    let more = merge_objects(rows::query_properties(), version);
    read_only_tool(QUERY, "Query a combined table", description, schema(more))
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct SearchArguments {
    query: String,
    offset: usize,
}

#[derive(Debug, Deserialize)]
pub(super) struct GetArguments {
    specification: String,
    #[serde(default)]
    column_offset: usize,
}

#[derive(Debug, Deserialize)]
pub(super) struct QueryArguments {
    specification: String,
    version: Option<String>,
    #[serde(flatten)]
    query: TableQuery,
}

pub(super) async fn search(
    server: &Server,
    arguments: SearchArguments,
) -> Result<Reply, ToolError> {
    let SearchArguments { query, offset } = arguments;
    let finder = server.clone();
    let (total, hits) = blocking(move || {
        let index = &finder.app.index;
        let lists_all = query.trim().is_empty();
        let matching =
            if lists_all { index.specifications()? } else { index.find_specifications(&query)? };
        let hits = matching.iter().skip(offset).take(FOUND_MAX).map(|specification| {
            let datasets = index.specification_summary(specification)?.datasets;
            Ok(merge_objects(
                identifying_facts(&finder, specification),
                json!({ "description": specification.description, "datasets": datasets }),
            ))
        });
        let hits = hits.collect::<Result<Vec<_>, IndexError>>()?;
        Ok::<_, IndexError>((matching.len(), take_within_bytes(hits, LIST_BYTES_MAX)))
    })
    .await?;

    let end = offset.saturating_add(hits.len());
    Ok(Reply::new(total, json!({ "specifications": hits }))
        .note_if(
            total == 0,
            "No specification matches. Omit query to list all, or use search_datasets.",
        )
        .with_next((end < total).then(|| json!({ "offset": end }))))
}

pub(super) async fn get(server: &Server, arguments: GetArguments) -> Result<Reply, ToolError> {
    let combined = find(server, &arguments.specification).await?;
    let open_table = OpenTable::from(Arc::clone(&combined));
    let row_count = open_table.rows();
    let offset = arguments.column_offset;
    let described = blocking_query(move || table::describe(&open_table, 0, offset)).await?;

    let population = &server.app.population_of(&combined).dataset;
    let absent = combined
        .absent_municipalities()
        .map(|all| excerpt(all.iter().map(|municipality| municipality.name), SOURCES_BYTES_MAX));

    let data = json!({
        "source": source(server, &combined),
        "description": combined.specification.description,
        "table": described.facts,
        "warnings": table::warnings(&combined.warnings),
        "absent_municipalities": absent,
        "population_dataset": Some(population).filter(|name| !name.is_empty()),
    });
    let reply =
        Reply::new(row_count, data).note_if(!combined.warnings.is_empty(), rows::NOTE_WARNINGS);
    Ok(annotate(reply, &combined).with_next(described.next_page()))
}

pub(super) async fn query(server: &Server, arguments: QueryArguments) -> Result<Reply, ToolError> {
    let QueryArguments { specification, version, query } = arguments;
    let mut parameters = super::link::Link::read(&specification)?.filters;
    parameters.extend(query.parameters()?);
    let combined = find(server, &specification).await?;
    let table = OpenTable::from(Arc::clone(&combined));
    let page_path = format!("/specification/{}", combined.specification.id);
    let urls =
        query.urls(server, &table, &page_path, &combined_path(&combined, "rows"), &parameters);
    let (request, conditions) = query.request(&table, parameters, version)?;
    let page = blocking_query(move || rows::read_page(&table, &request, &conditions)).await?;
    // The version is included, so that a change cannot make pages lose or repeat rows.
    let pin = json!({ "version": combined.version });
    let source = merge_objects(source(server, &combined), urls);
    Ok(annotate(page.into_reply(&query, &source, pin), &combined))
}

pub(super) async fn find(server: &Server, name: &str) -> ApiResult<Arc<CombinedTable>> {
    let in_url = name.trim().split_once("/specification/").and_then(|(_, rest)| {
        let id = rest.split(['/', '?', '#']).next()?;
        id.parse::<dela_protocol::id::EntityId>().is_ok().then_some(id)
    });
    Box::pin(server.app.combined(in_url.unwrap_or(name))).await
}

fn identifying_facts(server: &Server, specification: &Specification) -> Value {
    json!({
        "id": specification.id,
        "title": specification.title,
        "iri": specification.iri(),
        "author": specification.agency_name,
        "page_url": server.base_url.of(&format!("/specification/{}", specification.id)),
    })
}

/// Returns the facts for citing a result, and its missing sources.
pub(super) fn source(server: &Server, combined: &CombinedTable) -> Value {
    let editions = combined.sources.iter().map(|source| {
        let participant = &source.participant;
        json!({
            "publisher": participant.publisher,
            "dataset": participant.named.dataset,
            "file": source.file,
            "edition": source.edition,
            "edition_date": source.issued_at,
        })
    });

    // The list may be shortened, so the reasons for a partial table come first.
    let mut missing = Vec::from_iter(&combined.missing);
    missing.sort_by_key(|missing| !missing.reason.makes_partial());
    let missing = missing.into_iter().map(|missing| {
        let participant = &missing.participant;
        let file = &missing.file;
        let reason = missing.reason.message().english;
        let publisher = &participant.publisher;
        let dataset = participant.named.dataset;
        json!({ "publisher": publisher, "dataset": dataset, "file": file, "reason": reason })
    });

    let more = json!({
        "partial": combined.is_partial(),
        "version": combined.version,
        "publishers": combined.publishers(),
        "licences": excerpt(combined.licences(), SOURCES_BYTES_MAX),
        "editions": excerpt(editions, SOURCES_BYTES_MAX),
        "missing": excerpt(missing, SOURCES_BYTES_MAX),
        "coverage_url": server.base_url.of(&combined_path(combined, "coverage")),
    });
    merge_objects(identifying_facts(server, &combined.specification), more)
}

/// Adds the notes on the table's coverage.
pub(super) fn annotate(reply: Reply, combined: &CombinedTable) -> Reply {
    let lacks_licence =
        combined.sources.iter().any(|source| source.participant.licences.is_empty());
    reply
        .note_if(
            !combined.gaps.is_empty(),
            "The table is partial: this node lacks some agencies' records, so counts and sums may \
             be wrong. Say so, and name the agencies in the warnings.",
        )
        .note_if(
            combined.missing.iter().any(|missing| missing.reason.makes_partial()),
            "The table is partial: shared rows are missing, so counts and sums may be too low. Say \
             so, and name the publishers in source.missing.",
        )
        .note(
            "The table covers only the publishers that take part. Say how many they are, and never \
             report a publisher that is not included as zero.",
        )
        .note_if(
            lacks_licence,
            "Some publishers have stated no licence. Do not tell the user that all rows may be \
             reused freely.",
        )
}
