//! The tool that describes one dataset: its metadata, its files, and the schema of one table.

use core::time::Duration;

use dela_catalogue::vocabulary;
use dela_core::files::tables::table_list;
use dela_core::publish::storage::edition_files::SharedEdition;
use dela_core::tables::{Selection, Target};
use dela_protocol::api::DatasetView;
use dela_protocol::dcat::Distribution;
use dela_protocol::edition::DataFile;
use rmcp::model::Tool;
use serde::Deserialize;
use serde_json::{Value, json};

use super::arguments::{index_schema, object_schema};
use super::reply::{Reply, ToolError, excerpt};
use super::server::{Server, read_only_tool};
use super::source::{self, merge_objects};
use super::table::{self, Location};
use crate::error::ApiResult;
use crate::request::{blocking, blocking_query, with_timeout};
use crate::url;

pub(super) const NAME: &str = "get_dataset";

/// How long the tool waits for a file from another node. It then returns the signed outline of the
/// table, and the download continues.
const TABLE_WAIT: Duration = Duration::from_secs(15);

/// The maximum size of the list of files. It fits 64 files, if each has one table.
const FILES_BYTES_MAX: usize = 8 * 1024;

/// The maximum number of files that are listed with their editions. More would not fit in the list.
const DETAILED_FILES_MAX: usize = 3;

/// The maximum size of a file's tables, or of the distributions: about 40 tables or 10 links.
const SECTION_BYTES_MAX: usize = 3 * 1024;

/// The maximum size of a list of keywords, periods, places or the like: about 30 words.
const WORDS_BYTES_MAX: usize = 500;

pub(super) fn tool() -> Tool {
    let description = "Describes one dataset: its publisher, licence, links and files (total is \
        the number of files). For one table it also returns the columns with their types, units \
        and category values, whether each number may be summed, which values are totals, the first \
        rows, and any warnings. Call it before query_rows.";
    let more = json!({
        "column_offset": index_schema(
            "For a very wide table: the number of columns to skip, from next.",
        ),
    });
    let schema = object_schema(&["dataset"], merge_objects(Location::properties(), more));
    read_only_tool(NAME, "Describe a dataset", description, schema)
}

#[derive(Debug, Deserialize)]
pub(super) struct Arguments {
    #[serde(flatten)]
    location: Location,
    #[serde(default)]
    column_offset: usize,
}

pub(super) async fn run(server: &Server, arguments: Arguments) -> Result<Reply, ToolError> {
    let Arguments { mut location, column_offset } = arguments;
    // A description is that of the whole table.
    location.follow_link()?;
    let view = location.view(&server.app).await?;
    let has_table = view.files.iter().any(DataFile::has_table);
    let files = view.files.iter().map(|file| describe_file(server, &view, file));
    let mut data = json!({
        "dataset": metadata(&view),
        "files": excerpt(files, FILES_BYTES_MAX),
        "source": source::of_dataset(&server.base_url, &view.summary),
    });

    let mut described_table = None;
    let mut multi_file_parts = Vec::new();
    if has_table || location.names_a_table() {
        let selection = location.find(&server.app, &view).await?;
        let table = describe_table(server, &selection, location.index(), column_offset).await?;
        data["source"] = table_source(server, &view, &location, &selection).await?;
        data["table"] = table.facts.clone();
        described_table = Some(table);

        match selection.target {
            Target::File(shared, _) => {
                if let Some(tables) = tables_without_outline(server, *shared).await? {
                    data["more_tables"] = tables;
                }
            }
            Target::MultiFile(table) => multi_file_parts = table.files,
        }
    }

    let reply = reply_with_notes(&view, data, &multi_file_parts);
    Ok(match described_table {
        Some(table) => table.annotate(reply),
        None => reply,
    })
}

/// Returns the facts for citing a selected table, and its lasting address.
async fn table_source(
    server: &Server,
    view: &DatasetView,
    location: &Location,
    selection: &Selection,
) -> ApiResult<Value> {
    let tables = server.app.tables.clone();
    let selected = selection.clone();
    let citation = blocking(move || tables.cite(&selected)).await?;
    let parameters = citation.map(|citation| location.with_index(citation.parameters().into()));

    let facts = source::of_table(&server.base_url, view, &selection.target, parameters.as_deref());
    Ok(merge_objects(facts, source::of_address(&server.base_url, selection)))
}

/// Creates the result. `multi_file_parts` are the files of the described table, if it has several.
fn reply_with_notes(view: &DatasetView, data: Value, multi_file_parts: &[String]) -> Reply {
    let has_table = view.files.iter().any(DataFile::has_table);
    let is_part = data["source"]["part_of"].is_object();
    let is_multi_file = !multi_file_parts.is_empty();
    let other_files = view.files.iter().filter(|file| !multi_file_parts.contains(&file.name));
    let other_tables = other_files.filter_map(DataFile::newest).flat_map(|edition| &edition.tables);
    let table_count = other_tables.count() + usize::from(is_multi_file);

    Reply::new(view.files.len(), data)
        .note_if(is_part, source::NOTE_PART)
        .note_if(view.summary.licences.is_empty(), source::NOTE_NO_LICENCE)
        .note_if(view.summary.licences.len() > 1, source::NOTE_LICENCES)
        .note_if(
            !has_table,
            "This dataset has no table that query_rows can read. Give the user page_url or a link \
             from distributions.",
        )
        .note_if(
            is_multi_file,
            "The table has the rows of several files, and source_file names each row's file. Omit \
             file in query_rows, or use source.file, to query them all.",
        )
        .note_if(
            table_count > 1,
            "The dataset has several tables, and only one is described. Choose another with file \
             and table.",
        )
}

/// Lists the tables of a file that have no outline, if it has any.
async fn tables_without_outline(
    server: &Server,
    shared: SharedEdition,
) -> ApiResult<Option<Value>> {
    let service = server.app.tables.clone();
    blocking(move || -> ApiResult<_> {
        let schema = service.schema(&shared)?;
        let tables = table_list(&shared.edition, schema.as_ref()).into_iter().enumerate();
        let without_outline = tables.skip(shared.edition.tables.len());
        let listed =
            without_outline.map(|(index, (title, _))| json!({ "table": index, "title": title }));
        Ok((listed.len() > 0).then(|| excerpt(listed, SECTION_BYTES_MAX)))
    })
    .await
}

/// Describes a table. If its file is not available in time, the signed outline is used instead.
async fn describe_table(
    server: &Server,
    selection: &Selection,
    index: usize,
    column_offset: usize,
) -> ApiResult<table::Description> {
    match with_timeout(TABLE_WAIT, Box::pin(server.app.open(selection.clone()))).await {
        Ok(file) => blocking_query(move || table::describe(&file, index, column_offset)).await,
        // The file has not arrived yet, so its signed outline is described instead.
        Err(error) if table::is_temporary(&error) => {
            let Target::File(shared, _) = &selection.target else { return Err(error) };
            let app = server.app.clone();
            let shared = shared.clone();
            let outline = blocking(move || table::outline(&app, &shared, index, column_offset));
            outline.await?.ok_or(error)
        }
        Err(error) => Err(error),
    }
}

fn text_excerpt(texts: &[String]) -> Value {
    excerpt(texts.iter().map(String::as_str), WORDS_BYTES_MAX)
}

fn metadata(view: &DatasetView) -> Value {
    let summary = &view.summary;
    let resource = &view.resource;
    let keywords = summary.keyword.iter().map(|keyword| keyword.text.as_str());
    let periods =
        resource.temporal.iter().map(|period| json!({ "from": period.start, "to": period.end }));
    let related = view.related.iter().map(|other| {
        json!({ "relation": other.relation, "id": other.id, "title": source::text(&other.title) })
    });
    let emails: Vec<String> =
        resource.contact_point.iter().flat_map(|contact| contact.email.clone()).collect();

    json!({
        "kind": summary.kind,
        "description": source::text(&summary.description),
        "keywords": excerpt(keywords, WORDS_BYTES_MAX),
        "themes": summary.themes,
        "periods": excerpt(periods, WORDS_BYTES_MAX),
        "places": text_excerpt(&resource.spatial),
        "issued": resource.issued,
        "update_frequency": vocabulary::frequencies_of(resource),
        "access_rights": vocabulary::access_rights_of(resource),
        "contact_emails": text_excerpt(&emails),
        "landing_page_url": resource.landing_page.first(),
        "endpoint_url": resource.endpoint_url.first(),
        "distributions": excerpt(resource.distribution.iter().map(distribution), SECTION_BYTES_MAX),
        "related": excerpt(related, SECTION_BYTES_MAX),
    })
}

fn distribution(distribution: &Distribution) -> Value {
    let format = distribution.format.first().or(distribution.media_type.first());
    let urls = match distribution.download_url.as_slice() {
        [] => &distribution.access_url,
        _ => &distribution.download_url,
    };
    json!({
        "title": source::text(&distribution.title),
        "format": format.map(|raw| vocabulary::format(raw).key),
        "licence": distribution.license.first().map(|raw| vocabulary::licence(raw).key),
        "urls": text_excerpt(urls),
    })
}

fn describe_file(server: &Server, view: &DatasetView, file: &DataFile) -> Value {
    let Some(edition) = file.newest() else { return json!({ "file": file.name }) };
    let tables =
        edition.tables.iter().enumerate().map(
            |(index, table)| json!({ "table": index, "title": table.title, "rows": table.rows }),
        );
    if view.files.len() > DETAILED_FILES_MAX {
        return json!({ "file": file.name, "tables": excerpt(tables, SECTION_BYTES_MAX) });
    }

    let earlier = file
        .editions
        .iter()
        .skip(1)
        .map(|older| json!({ "edition": older.file, "edition_date": older.issued_at }));
    let path = format!("/dataset/{}/file/{}", view.summary.id, url::segment(&file.name));
    let facts = json!({
        "bytes": edition.bytes,
        "download_url": server.base_url.of(&path),
        "tables": excerpt(tables, SECTION_BYTES_MAX),
        "earlier_editions": excerpt(earlier, SECTION_BYTES_MAX),
    });
    merge_objects(source::of_edition(&file.name, edition), facts)
}
