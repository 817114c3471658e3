//! The tool that searches for datasets, through the API's own handler.

use dela_core::query::Index;
use dela_core::query::file_groups::{Addressed, FileGroups};
use dela_core::query::specifications::DatasetKey;
use dela_protocol::api::{DatasetSummary, Extended};
use dela_protocol::edition::DataFile;
use rmcp::model::Tool;
use serde::Deserialize;
use serde_json::{Value, json};

use super::arguments::{object_schema, string_schema};
use super::reply::{Reply, ToolError, excerpt};
use super::server::{Server, read_only_tool};
use super::source;
use crate::error::ApiResult;
use crate::public_url::PublicAddress;
use crate::request::{Parameters, blocking, lists};
use crate::url;

pub(super) const NAME: &str = "search_datasets";

/// The default number of hits.
const LIMIT: usize = 10;

/// The maximum number of hits. A typical hit takes 1 KiB of the model's context.
const LIMIT_MAX: usize = 25;

/// The maximum size of a hit's column names or formats: about 25 names.
const NAMES_BYTES_MAX: usize = 400;

pub(super) fn tool() -> Tool {
    let description = "Searches the titles, descriptions, keywords and column names of all \
        agencies' datasets, and the names in their tables' cells, such as a supplier or a school. \
        Matching cells are listed in values. Hits with has_table true can be queried with \
        query_rows; the others only link to data elsewhere. Without a query, it lists the datasets \
        that match the filters.";

    let properties = json!({
        "query": string_schema(
            "One to three keywords for the subject, such as \"leverantörsfakturor\". \
            Most descriptions are in Swedish, so try Swedish words first.",
        ),
        "agency": string_schema(
            "Only this agency: its id or full name, as get_overview lists them.",
        ),
        "theme": string_schema("Only this EU data theme, such as ENVI or TRAN."),
        "format": string_schema("Only datasets in this format, such as CSV."),
        "licence": string_schema("Only datasets with this licence, such as CC0-1.0."),
        "has_table": {
            "type": "boolean",
            "description": "If true, only datasets that query_rows can read. Use it if you need \
                figures.",
        },
        "sort": {
            "type": "string",
            "enum": lists::SORTS.map(|(name, _)| name),
            "description": "The order. The default is relevance; modified is newest first.",
        },
        "limit": {
            "type": "integer", "minimum": 1, "maximum": LIMIT_MAX, "default": LIMIT,
            "description": "The number of hits to return.",
        },
        "after": string_schema("To get the next page: the value in next."),
    });
    read_only_tool(NAME, "Search datasets", description, object_schema(&[], properties))
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct Arguments {
    query: String,
    agency: String,
    theme: String,
    format: String,
    licence: String,
    has_table: bool,
    sort: String,
    limit: Option<usize>,
    after: String,
}

impl Arguments {
    /// Returns the parameters that the API and the search page have in common.
    fn parameters(&self) -> impl Iterator<Item = (&str, &str)> {
        let all = [
            ("q", self.query.as_str()),
            ("agency", self.agency.as_str()),
            ("theme", self.theme.as_str()),
            ("format", self.format.as_str()),
            ("licence", self.licence.as_str()),
            ("has_table", if self.has_table { "true" } else { "" }),
            ("sort", self.sort.as_str()),
        ];
        all.into_iter().filter(|(_, value)| !value.is_empty())
    }
}

pub(super) async fn run(server: &Server, arguments: Arguments) -> Result<Reply, ToolError> {
    // The API would list every dataset, as if all of them matched.
    let words = arguments.query.trim();
    let lists_all = ["", "*"].contains(&words);
    if !lists_all && !words.contains(char::is_alphanumeric) {
        let hint = "use keywords, or omit query to list all datasets";
        return Err(ToolError::invalid("query has no words", hint));
    }

    let limit = arguments.limit.unwrap_or(LIMIT).to_string();
    let paging = [("limit", limit.as_str()), ("after", arguments.after.as_str())];
    let paging = paging.into_iter().filter(|(_, value)| !value.is_empty());
    let query = url::query(arguments.parameters().chain(paging));
    let Extended { base: page, more: mut details } =
        crate::search::search(server.app.clone(), Parameters::read(&query)?).await?;
    let matching_values = &mut details.more;
    matching_values.map_urls(|path| server.base_url.of(path));

    let index = server.app.index.clone();
    let base_url = server.base_url.clone();
    let summaries = page.datasets;
    let hits = blocking(move || describe_hits(&index, &base_url, &summaries)).await?;

    let data = json!({
        "datasets": hits,
        "hits_with_all_words": page.with_all_words,
        "corrected_query": page.corrected,
        "page_url": server.base_url.of(&url::with_query("/search", arguments.parameters())),
        "api_url": server.base_url.of(&format!("/api/v1/datasets?{query}")),
    });
    let data = source::merge_objects(data, json!(details));

    let has_unmatched_filter = data.get("unmatched_filters").is_some();
    let has_unmatched_word = data.get("unmatched_words").is_some();
    Ok(Reply::new(page.total, data)
        .note_if(
            page.total == 0,
            "No dataset matches. Try fewer or more general words, Swedish words, or fewer filters.",
        )
        .note_if(has_unmatched_word, "No dataset has the words in unmatched_words.")
        .note_if(has_unmatched_filter, "No dataset has the filter values in unmatched_filters.")
        .note_if(
            page.corrected.is_some(),
            "No dataset has the words as written. These hits are for corrected_query, which may \
             mean something else.",
        )
        .note_if(
            page.with_all_words == Some(0),
            "No dataset has all the words. These hits have only some of them, or synonyms, and may \
             be about something else. Use one only if its description fits the question.",
        )
        .note_if(
            page.with_all_words.is_some_and(|count| count > 0),
            "Only hits_with_all_words of the hits have all the words, and by relevance they come \
             first. The others lack a word or have a synonym, and may be about something else.",
        )
        .with_next(page.next.map(|after| json!({ "after": after }))))
}

fn describe_hits(
    index: &Index,
    base_url: &PublicAddress,
    summaries: &[DatasetSummary],
) -> ApiResult<Vec<Value>> {
    let mut hits = Vec::new();
    for summary in summaries {
        let files = index.public_files(&summary.agency, &summary.id)?;
        let dataset = DatasetKey { agency: summary.agency, dataset: summary.id };
        hits.push(describe_hit(base_url, summary, &index.groups_among(dataset, &files)?));
    }
    Ok(hits)
}

/// Describes the table that `query_rows` reads by default.
fn main_table(groups: &FileGroups<'_>) -> Option<Value> {
    let (first_file, rows, source) = match groups.main_table()? {
        Addressed::File(file) => {
            let edition = file.newest()?;
            let source = source::of_edition(&file.name, edition);
            (file, edition.tables.first()?.rows, source)
        }
        Addressed::Table(table) => {
            let mut parts = table.files.iter().filter_map(|name| groups.file(name));
            let first_file = parts.find(|file| file.has_table())?;
            let source = match table.lone_file() {
                Some(_) => source::of_edition(&first_file.name, first_file.newest()?),
                None => json!({
                    "file": table.name,
                    "file_count": table.files.len(),
                    "edition": table.edition,
                    "edition_date": table.issued_at,
                }),
            };
            (first_file, groups.signed_rows(&table), source)
        }
    };

    let first_table = first_file.newest()?.tables.first()?;
    let columns = first_table.columns.iter().map(|column| column.name.as_str());
    let facts = json!({
        "address": groups.address_of(&first_file.name),
        "rows": rows,
        "columns": excerpt(columns, NAMES_BYTES_MAX),
    });
    Some(source::merge_objects(source, facts))
}

/// Describes a dataset and its main table.
fn describe_hit(
    base_url: &PublicAddress,
    summary: &DatasetSummary,
    groups: &FileGroups<'_>,
) -> Value {
    let main_table = main_table(groups);

    // A multi-file table counts once, and every other file by its sheets.
    let separate_files =
        groups.files().iter().filter(|file| groups.grouping().table_of(&file.name).is_none());
    let sheet_count: usize =
        separate_files.filter_map(DataFile::newest).map(|edition| edition.tables.len()).sum();
    let table_count = groups.tables().count() + sheet_count;
    let facts = json!({
        "kind": summary.kind,
        "description": source::text(&summary.description),
        "formats": excerpt(summary.formats.iter().map(String::as_str), NAMES_BYTES_MAX),
        "has_table": groups.files().iter().any(DataFile::has_table),
        "table_count": (table_count > 1).then_some(table_count),
        "main_table": main_table,
    });
    source::merge_objects(source::of_dataset(base_url, summary), facts)
}
